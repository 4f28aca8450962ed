//! Tests that golden scripts cannot express: extreme numbers, damaged rows, and watchers (which report changes to
//! subscribers, see `live`).

use rotunda_booking::catalogue::{self, ProductDefinition, ProductKind, UnitDefinition, VenueDefinition};
use rotunda_booking::command::{
    Channel, Command, Entry, HoldRequest, LineRequest, Operation, Rules, SlotChange, SlotPlan, SlotSpec,
};
use rotunda_booking::ids::{BookingId, CommandKey, SlotRef, VenueNo};
use rotunda_booking::outcome::{BookingView, Outcome, RefusalCode, Reply};
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::audit::{Counted, audit};
use crate::keys::Key;
use crate::live::{PollResult, Watcher};
use crate::rows::{MapRows, ReadRows, Rows, RowsError};
use crate::slots::{Slot, SlotId};
use crate::values::{encode_row, read_row};
use crate::{Inventory, Limits, bookings};

const VENUE: VenueNo = VenueNo(1);
const NOON: Timestamp = Timestamp(20_000 * 24 * 3_600_000 + 12 * 3_600_000);
const SLOT: SlotId = SlotId {
    venue: VENUE,
    product: 0,
    start: NOON,
};

fn definition() -> VenueDefinition {
    let unit = |slug: &str, pax| UnitDefinition {
        slug: slug.to_owned(),
        kind: "ADULT".to_owned(),
        price: 1_000_000_000_000,
        pax,
        ..Default::default()
    };
    VenueDefinition {
        slug: "lisbon-tides".to_owned(),
        name: "Tides".to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "UTC".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: u32::MAX,
        void_minutes: 15,
        products: vec![ProductDefinition {
            slug: "general".to_owned(),
            name: "General".to_owned(),
            kind: ProductKind::Timed,
            slot_minutes: 30,
            visit_minutes: 60,
            capacity: u32::MAX,
            book_ahead_days: 90,
            hold_minutes: 10,
            min_units_per_booking: 0,
            max_units_per_booking: u32::MAX,
            cutoff_minutes: 60,
            early_entry_minutes: 15,
            units: vec![unit("adult", 1), unit("coach", 100)],
            ..Default::default()
        }],
        ..Default::default()
    }
}

struct Shard {
    rows: MapRows,
    inventory: Inventory,
    index: u64,
}

impl Shard {
    fn new() -> Self {
        let mut shard = Self {
            rows: MapRows::new(),
            inventory: Inventory::new(Limits::default()),
            index: 0,
        };
        shard.apply(Operation::ImportVenue(Box::new(definition())));
        shard.plan(ServiceDay(20_000), NOON);
        shard
    }

    /// Plans a day with one slot.
    fn plan(&mut self, day: ServiceDay, start: Timestamp) {
        let slot = SlotSpec {
            start,
            end: start.plus_minutes(30),
            occupies_until: start.plus_minutes(60),
            offset_minutes: 0,
            capacity: u32::MAX,
        };
        let plan = SlotPlan {
            revision: catalogue::revision(&definition()),
            product: "general".to_owned(),
            day,
            release: Vec::new(),
            slots: vec![slot],
        };
        self.apply(Operation::SetSlots(plan));
    }

    fn try_apply(&mut self, stamp: Timestamp, operation: Operation) -> Result<Reply, RowsError> {
        self.index += 1;
        let mut key = [0; 16];
        key[..8].copy_from_slice(&self.index.to_be_bytes());
        let command = Command {
            key: Some(CommandKey(key)),
            fingerprint: 0,
            venue: VENUE,
            actor: None,
            operation,
        };
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp,
            commands: vec![command],
        };
        let mut replies = self.inventory.apply(&mut self.rows, self.index, &entry)?;
        self.rows.commit();
        Ok(replies.remove(0))
    }

    fn apply(&mut self, operation: Operation) -> Outcome {
        self.try_apply(Timestamp(0), operation).unwrap().outcome
    }

    fn hold(&mut self, lines: &[(&str, u32)]) -> Outcome {
        self.apply(hold(lines))
    }
}

fn hold(lines: &[(&str, u32)]) -> Operation {
    hold_at(NOON, lines)
}

fn hold_at(start: Timestamp, lines: &[(&str, u32)]) -> Operation {
    let slot = SlotRef {
        product: "general".to_owned(),
        start,
        offset_minutes: 0,
    };
    let lines = lines
        .iter()
        .map(|(unit, quantity)| LineRequest {
            slot: slot.clone(),
            unit: (*unit).to_owned(),
            quantity: *quantity,
            claim: None,
        })
        .collect();
    Operation::Hold(HoldRequest {
        secret: 5,
        channel: Channel::Web,
        lines,
    })
}

fn code(outcome: &Outcome) -> Option<RefusalCode> {
    match outcome {
        Outcome::Refused(refusal) => Some(refusal.code),
        _ => None,
    }
}

fn view(outcome: Outcome) -> BookingView {
    match outcome {
        Outcome::Booking(view) => view,
        other => panic!("{other:?}"),
    }
}

#[test]
fn overflowing_quantities_are_refused_and_take_no_places() {
    let mut shard = Shard::new();
    assert_eq!(
        code(&shard.hold(&[("coach", u32::MAX); 64])),
        Some(RefusalCode::QuantityOutOfRange)
    );
    let overflowing = shard.hold(&[("adult", u32::MAX), ("adult", 1)]);
    assert_eq!(code(&overflowing), Some(RefusalCode::QuantityOutOfRange));
    assert_eq!(code(&shard.hold(&[("coach", u32::MAX)])), Some(RefusalCode::TooLarge));
    assert_eq!(code(&shard.hold(&[("adult", 5001)])), Some(RefusalCode::TooLarge));
    assert_eq!(code(&shard.hold(&[("adult", 1); 65])), Some(RefusalCode::TooLarge));
    audit(&shard.rows, &shard.inventory, &Counted::default());
}

#[test]
fn the_largest_booking_gets_a_ticket_for_each_person() {
    let mut shard = Shard::new();
    let held = view(shard.hold(&[("coach", 49), ("adult", 100)]));
    assert_eq!(held.total, 149 * 1_000_000_000_000);
    let confirmed = view(shard.apply(Operation::Confirm {
        booking: held.id,
        nonce: 1,
        payment: None,
    }));
    assert_eq!(confirmed.tickets.len(), 5000);
    let mut secrets: Vec<u64> = confirmed.tickets.iter().map(|ticket| ticket.id.secret).collect();
    secrets.sort_unstable();
    secrets.dedup();
    assert_eq!(secrets.len(), 5000, "every ticket has a secret of its own");
    assert!(!secrets.contains(&held.id.secret));
    let serials: Vec<u64> = confirmed.tickets.iter().map(|ticket| ticket.serial).collect();
    assert_eq!(serials, (1..=5000).collect::<Vec<_>>());
    audit(&shard.rows, &shard.inventory, &Counted::default());
}

#[test]
fn sequence_numbers_do_not_reveal_how_many_bookings_were_made() {
    let differences = |others: u32| {
        let mut shard = Shard::new();
        let day = ServiceDay(20_600);
        let start = Timestamp(i64::from(day.0) * 24 * 3_600_000 + 12 * 3_600_000);
        shard.plan(day, start);
        let mut buy = |minutes_before: i64| {
            let now = start.plus_minutes(-minutes_before);
            let held = view(shard.try_apply(now, hold_at(start, &[("adult", 1)])).unwrap().outcome);
            let confirm = Operation::Confirm {
                booking: held.id,
                nonce: 1,
                payment: None,
            };
            let confirmed = view(shard.try_apply(now, confirm).unwrap().outcome);
            (held.id.seq, confirmed.tickets[0].serial)
        };
        let first = buy(120);
        for _ in 0..others {
            buy(90);
        }
        let last = buy(60);
        (last.0 - first.0, last.1 - first.1)
    };
    assert_eq!(differences(0), differences(100));
}

#[test]
fn a_booking_id_of_another_venue_is_unknown() {
    let mut shard = Shard::new();
    let held = view(shard.hold(&[("adult", 1)]));
    let elsewhere = BookingId {
        venue: VenueNo(2),
        ..held.id
    };
    let outcome = shard.apply(Operation::Release { booking: elsewhere });
    assert_eq!(code(&outcome), Some(RefusalCode::UnknownBooking));
}

#[test]
fn log_time_never_goes_back() {
    let mut shard = Shard::new();
    shard.try_apply(Timestamp(5_000_000), hold(&[("adult", 1)])).unwrap();
    let held = view(
        shard
            .try_apply(Timestamp(1_000), hold(&[("adult", 1)]))
            .unwrap()
            .outcome,
    );
    assert_eq!(held.created_at, Timestamp(5_000_000));
    assert_eq!(shard.inventory.now(), Timestamp(5_000_000));
}

#[test]
fn the_latest_possible_timestamp_does_not_overflow() {
    let mut shard = Shard::new();
    let held = view(shard.hold(&[("adult", 1)]));
    let late = shard
        .try_apply(Timestamp(i64::MAX), Operation::Extend { booking: held.id })
        .unwrap();
    assert_eq!(view(late.outcome).expires_at, Some(Timestamp(i64::MAX)));
    shard
        .try_apply(Timestamp(i64::MAX), Operation::Expire { limit: 9 })
        .unwrap();
}

/// Changes the slot's stored row directly, as damage would, and reloads the inventory.
fn tamper(shard: &mut Shard, change: impl FnOnce(&mut Slot)) {
    let mut slot = read_row::<Slot>(&shard.rows, SLOT).unwrap().unwrap();
    change(&mut slot);
    shard.rows.put(&Key::slot(SLOT), &encode_row(&slot));
    shard.rows.commit();
    shard.inventory.load(&shard.rows).unwrap();
}

#[test]
fn a_hold_of_a_slot_whose_stored_row_is_overbooked_is_an_error() {
    let mut shard = Shard::new();
    tamper(&mut shard, |slot| {
        slot.planned = 3;
        slot.held = 4;
    });
    let error = shard.try_apply(Timestamp(0), hold(&[("adult", 1)])).unwrap_err();
    assert!(error.to_string().contains("overbooked"), "{error}");
}

#[test]
fn releasing_more_places_than_are_held_is_an_error() {
    let mut shard = Shard::new();
    let held = view(shard.hold(&[("adult", 2)]));
    tamper(&mut shard, |slot| slot.held = 1);
    let error = shard
        .try_apply(Timestamp(0), Operation::Release { booking: held.id })
        .unwrap_err();
    assert!(error.to_string().contains("does not add up"), "{error}");
}

#[test]
fn a_row_of_an_unknown_version_is_an_error() {
    let mut shard = Shard::new();
    let mut bytes = shard.rows.get(&Key::slot(SLOT)).unwrap().unwrap().to_vec();
    bytes[0] = 200;
    shard.rows.put(&Key::slot(SLOT), &bytes);
    shard.rows.commit();
    shard.inventory.load(&shard.rows).unwrap();
    let error = shard.try_apply(Timestamp(0), hold(&[("adult", 1)])).unwrap_err();
    assert!(error.to_string().contains("version 200"), "{error}");
}

#[test]
fn an_expiry_stops_after_its_limit_of_reminders_and_the_next_one_continues() {
    let mut shard = Shard::new();
    // One hold more than a single `Expire` examines (`MAX_REMINDED`), each with its own deadline. A released hold is
    // examined too, because its reminder (the row that lists it under its deadline) remains.
    let holds = 16_384 + 1;
    for number in 0..holds {
        let held = shard.try_apply(Timestamp(number), hold(&[("adult", 1)])).unwrap();
        if number + 1 < holds {
            let booking = view(held.outcome).id;
            shard
                .try_apply(Timestamp(number), Operation::Release { booking })
                .unwrap();
        }
    }
    let later = Timestamp(holds).plus_minutes(10);
    let mut expire = || shard.try_apply(later, Operation::Expire { limit: 9 }).unwrap().outcome;
    assert_eq!(expire(), Outcome::Expired { count: 0, more: true });
    assert_eq!(expire(), Outcome::Expired { count: 1, more: false });
    assert_eq!(bookings::next_deadline(&shard.rows).unwrap(), None);
    audit(&shard.rows, &shard.inventory, &Counted::default());
}

#[test]
fn a_watcher_reports_sold_days_and_the_days_they_overlap() {
    let mut shard = Shard::new();
    let late = NOON.plus_minutes(24 * 60 + 11 * 60 + 30);
    shard.plan(ServiceDay(20_001), late);
    shard.plan(ServiceDay(20_002), late.plus_minutes(30));
    shard.try_apply(NOON.plus_minutes(-60), hold(&[("adult", 1)])).unwrap();
    let mut watcher = Watcher::new(VENUE);
    let mut poll = |shard: &Shard| match watcher.poll_rows(&shard.rows).unwrap() {
        PollResult::Changed { news, .. } => news.days.iter().map(|day| day.0).collect(),
        PollResult::Unchanged { .. } => Vec::new(),
        PollResult::NoVenue => panic!("no venue"),
    };
    assert_eq!(poll(&shard), [20_000, 20_001, 20_002]);
    assert!(poll(&shard).is_empty());
    // The counts cover both ways in which the watcher reads bookings: a few one by one, many with a range scan.
    for count in [1, 7, 8, 250] {
        for (start, days) in [(NOON, vec![20_000]), (late, vec![20_001, 20_002])] {
            for _ in 0..count {
                view(shard.apply(hold_at(start, &[("adult", 1)])));
            }
            assert_eq!(poll(&shard), days, "{count} bookings");
        }
    }
    assert!(poll(&shard).is_empty());
}

#[test]
fn a_watcher_reports_further_sales_of_a_known_day_from_memory() {
    let mut shard = Shard::new();
    shard.plan(ServiceDay(20_001), NOON.plus_minutes(24 * 60));
    shard.try_apply(NOON.plus_minutes(-60), hold(&[("adult", 1)])).unwrap();
    let mut watcher = Watcher::new(VENUE);
    // Returns whether the caches were sufficient, and the reported days.
    let mut poll = |shard: &mut Shard| {
        let cached = watcher.poll_cache(&mut shard.inventory, &shard.rows).unwrap();
        let from_memory = cached.is_some();
        match cached.unwrap_or_else(|| watcher.poll_rows(&shard.rows).unwrap()) {
            PollResult::Changed { news, .. } => (from_memory, news.days.iter().map(|day| day.0).collect()),
            PollResult::Unchanged { .. } => (from_memory, Vec::new()),
            PollResult::NoVenue => panic!("no venue"),
        }
    };
    let all = vec![20_000, 20_001];
    assert_eq!(poll(&mut shard), (false, all.clone()));
    let first = view(shard.hold(&[("adult", 1)])).id;
    assert_eq!(
        poll(&mut shard),
        (false, vec![20_000]),
        "the first sale of a day is read from the rows"
    );
    view(shard.hold(&[("adult", 2)]));
    assert_eq!(poll(&mut shard), (true, vec![20_000]));
    assert_eq!(poll(&mut shard), (true, Vec::new()));
    // A hold that is made and released between two polls is not reported.
    let second = view(shard.hold(&[("adult", 3)])).id;
    shard.apply(Operation::Release { booking: second });
    assert_eq!(poll(&mut shard), (true, Vec::new()));
    shard.apply(Operation::Release { booking: first });
    assert_eq!(poll(&mut shard), (true, vec![20_000]));
    // A change other than a sale.
    shard.apply(Operation::ChangeSlot {
        slot: SlotRef {
            product: "general".to_owned(),
            start: NOON,
            offset_minutes: 0,
        },
        change: SlotChange::Capacity(7),
    });
    assert_eq!(poll(&mut shard), (false, vec![20_000]));
    // The slot has ended, which changes its status without an event.
    shard
        .try_apply(NOON.plus_minutes(30), Operation::Expire { limit: 1 })
        .unwrap();
    assert_eq!(poll(&mut shard), (false, all));
}
