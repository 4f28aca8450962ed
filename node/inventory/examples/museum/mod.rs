//! A large museum on rows in memory, which count how often they are read. The example `reports` measures the time of its
//! queries, and the test `bounded_queries` their reads.

mod definition;

use std::cell::Cell;
use std::ops::ControlFlow;

use bytes::Bytes;
use rotunda_booking::admission::{Admit, Direction};
use rotunda_booking::catalogue::{ProductDefinition, UnitDefinition, VenueDefinition, revision};
use rotunda_booking::command::{
    Channel, Command, Entry, HoldRequest, LineRequest, Operation, Payment, Rules, SlotPlan, SlotSpec,
};
use rotunda_booking::ids::{CommandKey, SlotRef, VenueNo};
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};
use rotunda_inventory::rows::{MapRows, ReadRows, Rows, RowsError};
use rotunda_inventory::{Inventory, Limits, queries};

pub(crate) const VENUE: VenueNo = VenueNo(1);
/// 1 January 2027.
const FIRST_DAY: i32 = 20_819;
/// Slots of each product on a day: one every quarter of an hour, from 09:00 on.
const SLOTS: i64 = 48;
const PRODUCTS: [&str; 5] = ["general", "exhibition", "garden", "tower", "crypt"];
/// Ids and persons. The last one is only for [`Museum::sell_to_5000`].
const UNITS: [(&str, u32); 6] = [
    ("adult", 1),
    ("child", 1),
    ("youth", 1),
    ("senior", 1),
    ("student", 1),
    ("group", 10),
];
const CHANNELS: [Channel; 4] = [Channel::Web, Channel::Kiosk, Channel::Counter, Channel::Phone];
/// The tables of records, deadlines and events.
const UNREPORTED: [u8; 3] = [0x30, 0x31, 0x41];

/// The service day with this number, from 0.
pub(crate) const fn day(number: i32) -> ServiceDay {
    ServiceDay(FIRST_DAY + number)
}

/// The start of that day.
pub(crate) const fn midnight(number: i32) -> Timestamp {
    Timestamp(day(number).0 as i64 * DAY)
}

/// The start of a slot of that day.
pub(crate) fn start(number: i32, slot: i64) -> Timestamp {
    midnight(number).plus_minutes(9 * 60 + 15 * slot)
}

/// All slots of that day, by product.
pub(crate) fn slots(number: i32) -> Vec<(String, Vec<Timestamp>)> {
    let starts: Vec<_> = (0..SLOTS).map(|slot| start(number, slot)).collect();
    PRODUCTS.map(|product| (product.to_owned(), starts.clone())).into()
}

/// The work that a query has made for the store.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reads {
    /// Rows that were looked up or scanned.
    pub(crate) rows: u64,
    /// Scans that were begun.
    pub(crate) seeks: u64,
}

#[derive(Default)]
pub(crate) struct Store {
    map: MapRows,
    reads: Cell<Reads>,
    /// Saves memory: new rows of the large tables that no report reads are removed after each slot.
    pub(crate) discards_bookings: bool,
    /// The keys of these rows.
    discarded: Vec<Vec<u8>>,
}

impl Store {
    fn count(&self, rows: u64, seeks: u64) {
        self.reads.update(|reads| Reads {
            rows: reads.rows + rows,
            seeks: reads.seeks + seeks,
        });
    }
}

impl ReadRows for Store {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
        self.count(1, 0);
        self.map.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), RowsError> {
        self.count(0, 1);
        self.map.scan(from, to, &mut |key, value| {
            self.count(1, 0);
            visit(key, value)
        })
    }
}

impl Rows for Store {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        if self.discards_bookings && UNREPORTED.contains(&key[0]) {
            self.discarded.push(key.to_vec());
        }
        self.map.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.map.delete(key);
    }
}

pub(crate) struct Museum {
    pub(crate) inventory: Inventory,
    /// The entries so far, unless bookings are discarded.
    pub(crate) log: Vec<Entry>,
    pub(crate) store: Store,
    /// The rules and the time of the next entries.
    pub(crate) rules: Rules,
    pub(crate) now: Timestamp,
    index: u64,
    revision: u64,
    /// Number of bookings so far.
    pub(crate) sold: usize,
}

fn catalogue() -> VenueDefinition {
    let mut venue = definition::venue();
    let product = venue.products.remove(0);
    let units = (1..).zip(UNITS).map(|(number, (slug, pax))| UnitDefinition {
        slug: slug.to_owned(),
        price: 350 * number,
        pax,
        ..product.units[0].clone()
    });
    let products = PRODUCTS.map(|slug| ProductDefinition {
        slug: slug.to_owned(),
        max_units_per_booking: 500,
        units: units.clone().collect(),
        ..product.clone()
    });
    venue.products = products.into();
    venue
}

fn hold(channel: Channel, product: &str, start: Timestamp, units: &[(&str, u32)]) -> Operation {
    let line = |(unit, quantity): &(&str, u32)| LineRequest {
        slot: SlotRef {
            product: product.to_owned(),
            start,
            offset_minutes: 0,
        },
        unit: (*unit).to_owned(),
        quantity: *quantity,
        claim: None,
    };
    Operation::Hold(HoldRequest {
        secret: 7,
        channel,
        lines: units.iter().map(line).collect(),
    })
}

fn booking(outcome: Outcome) -> BookingView {
    match outcome {
        Outcome::Booking(booking) => booking,
        other => panic!("{other:?}"),
    }
}

impl Museum {
    pub(crate) fn new(rules: Rules) -> Self {
        let definition = catalogue();
        let mut museum = Self {
            inventory: Inventory::new(Limits::default()),
            log: Vec::new(),
            store: Store::default(),
            rules,
            now: midnight(0),
            index: 0,
            revision: revision(&definition),
            sold: 0,
        };
        let key = Operation::AddTicketKey {
            seed: [7; 32],
            first_only: true,
        };
        museum.apply([Operation::ImportVenue(Box::new(definition)), key]);
        museum
    }

    /// Applies the operations as one entry.
    pub(crate) fn apply(&mut self, operations: impl IntoIterator<Item = Operation>) -> Vec<Outcome> {
        self.apply_with_keys(operations.into_iter().map(|operation| (None, operation)))
    }

    pub(crate) fn apply_with_keys(
        &mut self,
        operations: impl Iterator<Item = (Option<CommandKey>, Operation)>,
    ) -> Vec<Outcome> {
        let commands = operations.map(|(key, operation)| Command {
            key,
            fingerprint: 0,
            venue: VENUE,
            actor: None,
            operation,
        });
        let entry = Entry {
            rules: self.rules,
            stamp: self.now,
            commands: commands.collect(),
        };
        self.index += 1;
        let replies = self.inventory.apply(&mut self.store, self.index, &entry);
        self.store.map.commit();
        if !self.store.discards_bookings {
            self.log.push(entry);
        }
        let replies = replies.expect("an applied entry");
        replies.into_iter().map(|reply| reply.outcome).collect()
    }

    pub(crate) fn answer(&self, query: &Query) -> (Answer, Reads) {
        self.store.reads.take();
        let answer = queries::answer(&self.store, query).expect("an answer");
        (answer, self.store.reads.take())
    }

    /// Puts the slots of a day on sale.
    pub(crate) fn plan(&mut self, number: i32) {
        let spec = |start: Timestamp| SlotSpec {
            start,
            end: start.plus_minutes(15),
            occupies_until: start.plus_minutes(15),
            offset_minutes: 0,
            capacity: 1_000_000,
        };
        let revision = self.revision;
        self.apply(slots(number).into_iter().map(|(product, starts)| {
            Operation::SetSlots(SlotPlan {
                revision,
                product,
                day: day(number),
                release: Vec::new(),
                slots: starts.into_iter().map(spec).collect(),
            })
        }));
    }

    /// Sells bookings of four tickets each, with two units, in turn for all products and through all channels.
    pub(crate) fn sell(&mut self, start: Timestamp, bookings: usize) -> Vec<BookingView> {
        let numbers = self.sold..self.sold + bookings;
        self.sold = numbers.end;
        let holds = numbers.map(|number| {
            let units = [("adult", 2), (UNITS[1 + number / 20 % 4].0, 2)];
            hold(CHANNELS[number % 4], PRODUCTS[number % 5], start, &units)
        });
        self.confirm(holds.collect())
    }

    /// Sells the largest booking that the rules allow.
    pub(crate) fn sell_to_5000(&mut self, start: Timestamp) -> BookingView {
        let holds = vec![hold(Channel::Web, "general", start, &[("group", 500)])];
        self.confirm(holds).remove(0)
    }

    fn confirm(&mut self, holds: Vec<Operation>) -> Vec<BookingView> {
        let held = self.apply(holds).into_iter().map(booking);
        let confirmations = held.map(|held| Operation::Confirm {
            booking: held.id,
            nonce: 1,
            payment: (held.channel == Channel::Counter).then_some(Payment::Card),
        });
        self.apply(confirmations).into_iter().map(booking).collect()
    }

    /// Admits the first visitor of each booking.
    pub(crate) fn admit(&mut self, bookings: &[BookingView]) {
        self.apply(bookings.iter().map(|booking| {
            Operation::Admit(Admit {
                ticket: booking.tickets[0].id,
                gate: "north".to_owned(),
                device: "scanner".to_owned(),
                device_seq: booking.id.seq,
                direction: Direction::Entry,
            })
        }));
    }

    /// A day of business. Shortly before each slot it sells `bookings`, cancels one more, and admits one visitor of
    /// each product.
    pub(crate) fn open(&mut self, number: i32, bookings: usize) {
        self.plan(number);
        for start in (0..SLOTS).map(|slot| start(number, slot)) {
            self.now = start.plus_minutes(-10);
            let sold = self.sell(start, bookings + 1);
            let cancel = Operation::Cancel {
                booking: sold[bookings].id,
                lines: Vec::new(),
                payment: None,
            };
            booking(self.apply([cancel]).remove(0));
            self.admit(&sold[..bookings.min(PRODUCTS.len())]);
            for key in self.store.discarded.drain(..) {
                self.store.map.delete(&key);
            }
        }
    }
}
