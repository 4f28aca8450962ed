//! Builds the log of one shard by hand, with its venue, half-hour slots, holds and tickets.

use rotunda_booking::catalogue::{self, ProductDefinition, ProductKind, VenueDefinition};
use rotunda_booking::codec;
use rotunda_booking::command::{
    Channel, Command, Entry, HoldRequest, LineRequest, Operation, Rules, SlotPlan, SlotSpec,
};
use rotunda_booking::ids::{BookingId, CommandKey, SlotRef, TicketId, VenueNo};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, Outcome, Reply, TicketStatus, TicketView};
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::invariants::{Evidence, check_all, registry};
use crate::lines::LogLine;
use crate::reader::SavedHistory;
use crate::samples::unit;
use crate::text::Bytes;

pub(super) const VENUE: VenueNo = VenueNo(3);
/// Start of the first slot, in Unix milliseconds.
pub(super) const START: Timestamp = Timestamp(1_800_000_000_000);
/// Time limit of a hold, in milliseconds.
pub(super) const HOLD_FOR: i64 = 600_000;

/// A venue whose building has room for `building` persons, with guided tours by `guides` guides; `None` for no limit.
pub(super) fn definition(building: u32, guides: Option<u32>) -> VenueDefinition {
    VenueDefinition {
        slug: "house".to_owned(),
        name: "House".to_owned(),
        city: "Town".to_owned(),
        time_zone: "UTC".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 0,
        building_capacity: building,
        void_minutes: 15,
        products: vec![ProductDefinition {
            slug: "tour".to_owned(),
            name: "Tour".to_owned(),
            kind: ProductKind::Guided,
            slot_minutes: 30,
            visit_minutes: 60,
            capacity: 4,
            book_ahead_days: 90,
            hold_minutes: 10,
            min_units_per_booking: 1,
            max_units_per_booking: 10,
            cutoff_minutes: 60,
            guides,
            early_entry_minutes: 15,
            units: vec![unit("adult", 100, 1)],
            ..Default::default()
        }],
        ..Default::default()
    }
}

/// The handwritten log of one shard.
#[derive(Default)]
pub(super) struct LogBuilder {
    pub(super) saved: SavedHistory,
    /// Index of the last entry.
    pub(super) index: u64,
    /// The last serial number of a ticket.
    serial: u64,
}

impl LogBuilder {
    /// Begins the log with the import of the venue and its three slots, which start half an hour apart. Visitors stay
    /// for an hour, so the visits of neighbouring slots overlap.
    pub(super) fn new(building: u32, guides: Option<u32>) -> Self {
        Self::of(definition(building, guides), Vec::new())
    }

    /// Like [`LogBuilder::new`], with a changed [`definition`] and the instants of its release.
    pub(super) fn of(venue: VenueDefinition, release: Vec<Timestamp>) -> Self {
        let mut log = LogBuilder::default();
        let revision = catalogue::revision(&venue);
        let import = Operation::ImportVenue(Box::new(venue));
        log.append(
            0,
            import,
            Outcome::Imported {
                revision,
                changed: true,
            },
        );
        let slots = (0..3)
            .map(|n| SlotSpec {
                start: Timestamp(START.0 + n * 1_800_000),
                end: Timestamp(START.0 + n * 1_800_000 + 1_800_000),
                occupies_until: Timestamp(START.0 + n * 1_800_000 + 3_600_000),
                offset_minutes: 0,
                capacity: 4,
            })
            .collect();
        let plan = SlotPlan {
            revision,
            product: "tour".to_owned(),
            day: ServiceDay(20833),
            release,
            slots,
        };
        log.append(
            0,
            Operation::SetSlots(plan),
            Outcome::SlotsSet {
                added: 3,
                removed: 0,
                kept: 0,
            },
        );
        log
    }

    /// Appends a command with its reply. `at` is the log time in milliseconds.
    pub(super) fn append(&mut self, at: i64, operation: Operation, outcome: Outcome) {
        self.append_with_key(None, at, operation, outcome);
    }

    /// Appends a command with a key. `key` is a byte, which is repeated to fill the 16 bytes of the idempotency key,
    /// and the fingerprint of the request's body.
    pub(super) fn append_with_key(&mut self, key: Option<(u8, u64)>, at: i64, operation: Operation, outcome: Outcome) {
        self.index += 1;
        let command = Command {
            key: key.map(|(key, _)| CommandKey([key; 16])),
            fingerprint: key.map_or(0, |(_, fingerprint)| fingerprint),
            venue: VENUE,
            actor: None,
            operation,
        };
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: Timestamp(at),
            commands: vec![command],
        };
        let reply = Reply {
            index: self.index,
            replayed: false,
            outcome,
        };
        self.saved.entries.push(LogLine {
            line: 0,
            shard: 1,
            index: self.index,
            term: 1,
            node: None,
            payload: Bytes(codec::encode_entry(&entry).to_vec()),
            replies: Some(Bytes(codec::encode_replies(&[reply]).to_vec())),
        });
        self.saved.renumber();
    }

    /// Checks all invariants except I11, and returns the findings.
    pub(super) fn findings(&self) -> Vec<String> {
        let evidence = Evidence::new(&self.saved).unwrap();
        let by_hand = registry().into_iter().filter(|invariant| invariant.id() != "I11");
        let verdicts = check_all(&evidence, &by_hand.collect::<Vec<_>>());
        let findings = verdicts.into_iter().flat_map(|verdict| verdict.findings);
        findings.map(|finding| finding.text).collect()
    }

    /// Appends a successful hold of places in a slot. `seq` is the number of the booking.
    pub(super) fn hold(&mut self, at: i64, seq: u64, slot: i64, quantity: u32) -> BookingId {
        let (request, view) = held(at, seq, slot, quantity);
        let id = view.id;
        self.append(at, request, Outcome::Booking(view));
        id
    }

    /// Appends a successful command that gives a booking in the first slot a new status.
    pub(super) fn change(&mut self, at: i64, id: BookingId, persons: u32, operation: Operation, status: BookingStatus) {
        let (_, mut view) = held(at, id.seq, 0, persons);
        view.status = status;
        if status == BookingStatus::Confirmed {
            for number in 0..persons {
                self.serial += 1;
                view.tickets.push(ticket(id, number, self.serial));
            }
        }
        self.append(at, operation, Outcome::Booking(view));
    }
}

/// The slot with this number, from 0.
pub(super) fn slot(n: i64) -> SlotRef {
    SlotRef {
        product: "tour".to_owned(),
        start: Timestamp(START.0 + n * 1_800_000),
        offset_minutes: 0,
    }
}

/// The request for a hold, and the booking that it creates.
pub(super) fn held(at: i64, seq: u64, n: i64, quantity: u32) -> (Operation, BookingView) {
    let request = HoldRequest {
        secret: 0,
        channel: Channel::Web,
        lines: vec![LineRequest {
            slot: slot(n),
            unit: "adult".to_owned(),
            quantity,
            claim: None,
        }],
    };
    let view = BookingView {
        id: BookingId {
            venue: VENUE,
            seq,
            secret: 0,
        },
        reference: "HOUSE-0".to_owned(),
        status: BookingStatus::Held,
        venue: "house".to_owned(),
        channel: Channel::Web,
        terms: Vec::new(),
        currency: "EUR".to_owned(),
        lines: vec![LineView {
            slot: slot(n),
            unit: "adult".to_owned(),
            quantity,
            unit_price: 100,
            tax: 0,
            total: 100 * i64::from(quantity),
            choice: Default::default(),
            cancelled: false,
        }],
        total: 100 * i64::from(quantity),
        created_at: Timestamp(at),
        expires_at: Some(Timestamp(at + HOLD_FOR)),
        confirmed_at: None,
        ended_at: None,
        offset_minutes: 0,
        tickets: Vec::new(),
        goods: Vec::new(),
    };
    (Operation::Hold(request), view)
}

pub(super) fn ticket(id: BookingId, n: u32, serial: u64) -> TicketView {
    let number = u16::try_from(n).unwrap();
    TicketView {
        id: TicketId {
            venue: id.venue,
            seq: id.seq,
            number,
            secret: 0,
        },
        serial,
        unit: "adult".to_owned(),
        slot: slot(0),
        status: TicketStatus::Valid,
    }
}

#[track_caller]
pub(super) fn assert_finds(log: &LogBuilder, what: &str) {
    let wrong = log.findings();
    assert!(
        wrong.iter().any(|text| text.contains(what)),
        "{what:?} is not among {wrong:#?}"
    );
}
