//! Random walks: sequences of random commands, with all invariants checked after every entry. A second replica with
//! tiny caches, which is restarted again and again, must produce the same rows and replies, and so must a third one
//! that defers its writes. At the end, all orders must have settled, and releasing and cancelling everything must reset
//! all counters.

mod batches;
mod checks;
mod commands;
mod commerce;
mod doors;
mod museum;
mod orders;
mod relays;
mod replicas;
mod steps;
mod terms;
mod waivers;

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use rotunda_booking::catalogue::{self, VenueDefinition};
use rotunda_booking::codec;
use rotunda_booking::command::{Command, Entry, Operation, Rules};
use rotunda_booking::ids::{BookingId, CommandKey, TicketId, VenueNo};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, Reply};
use rotunda_booking::time::{MINUTE, ServiceDay, Timestamp};

use self::museum::{definition, plan};
use self::orders::Orders;
use self::orders::settle::Ending;
use self::replicas::{DeferredReplica, Replica, Subscriber};
use self::steps::{Step, commerce, orders, sales, steps, visits};
use super::audit::{Counted, audit, bookings, table};
use crate::bookings::Booking;
use crate::idempotency::KeyWindow;
use crate::keys::Table;
use crate::relay::script::is_of_relay;
use crate::slots::Slot;
use crate::{Limits, invariants};

const VENUE: VenueNo = VenueNo(3);
/// A second venue, which only orders use. Its catalogue and slots never change.
const OTHER: VenueNo = VenueNo(4);
const DAY: ServiceDay = ServiceDay(20_000);

/// Tiny, so that walks cover all branches of evicting cached rows.
const TINY: Limits = Limits {
    slots: 3,
    hours: 3,
    records: 4,
    catalogue_bytes: 1,
    filter_bytes: 8,
};
/// Large enough to defer the rows of some entries, and small enough to evict unused ones.
const SMALL: Limits = Limits {
    slots: 12,
    hours: 48,
    records: 32,
    ..TINY
};
const WINDOW: KeyWindow = KeyWindow { recent: 5, spill: 3 };

struct Walk {
    first: Replica,
    second: Replica,
    deferred: DeferredReplica,
    index: u64,
    now: i64,
    pending: Vec<Command>,
    /// Every command with a key, and its first reply.
    first_replies: BTreeMap<CommandKey, (Command, Reply)>,
    /// All commands so far, to be repeated by [`Step::Again`] and [`Step::Reused`].
    sent: Vec<Command>,
    bookings: Vec<BookingId>,
    orders: Orders,
    tickets: Vec<TicketId>,
    /// Whether any catalogue had a tour with a minimum size.
    tours_may_fail: bool,
    /// Each booking as the last reply showed it.
    latest: BTreeMap<BookingId, BookingView>,
    revision: u64,
    building_capacity: u32,
    counted: Counted,
    /// Cash that moved through drawers that were closed, including the differences of their counts.
    cash_counted: i64,
    /// People in the building, by scans.
    inside: i64,
    subscriber: Subscriber,
    /// Polls so rarely that it has to read many new bookings at once.
    rare_subscriber: Subscriber,
    /// Polls the caches of the deferred replica.
    cache_subscriber: Subscriber,
    /// The next deadline, as a leader last read it. The leader reads it again when it has passed, or when an entry adds
    /// an earlier one.
    due: Option<Timestamp>,
}

impl Walk {
    /// Runs all steps, then releases and cancels everything. Returns what the orders have gone through.
    fn run(steps: &[Step]) -> BTreeSet<Ending> {
        let mut walk = Self::new();
        for step in steps {
            walk.step(step);
        }
        walk.settle_orders();
        walk.exchange_orders();
        walk.check_vouchers();
        walk.cancel_everything();
        walk.check_vouchers();
        walk.check_documents();
        walk.check_feeds();
        walk.orders.reached
    }

    fn new() -> Self {
        let mut walk = Self {
            first: Replica::new(Limits::default()),
            second: Replica::new(TINY),
            deferred: DeferredReplica {
                replica: Replica::new(SMALL),
                waiting: Vec::new(),
            },
            index: 0,
            now: (i64::from(DAY.0) - 1) * 24 * 60 * MINUTE,
            pending: Vec::new(),
            first_replies: BTreeMap::new(),
            sent: Vec::new(),
            bookings: Vec::new(),
            orders: Orders::default(),
            tickets: Vec::new(),
            tours_may_fail: false,
            latest: BTreeMap::new(),
            revision: 0,
            building_capacity: 0,
            counted: Counted::default(),
            cash_counted: 0,
            inside: 0,
            subscriber: Subscriber::new(),
            rare_subscriber: Subscriber::new(),
            cache_subscriber: Subscriber::new(),
            due: None,
        };
        walk.step(&Step::Import(0));
        walk.step(&Step::Plan(0, 0));
        walk.step(&Step::Plan(1, 0));
        walk.step(&Step::OpenDrawer(0, 5_000));
        walk.step(&Step::OpenDrawer(1, 0));
        walk.end(false);
        walk
    }

    /// Adds the catalogue and the slots of the other venue to the pending entry.
    fn open_other_venue(&mut self) {
        let definition = VenueDefinition {
            slug: "lisbon-azulejo".to_owned(),
            ..definition(2)
        };
        let revision = catalogue::revision(&definition);
        let commands = [
            Operation::ImportVenue(Box::new(definition)),
            Operation::SetSlots(plan(revision, 0, 0)),
            Operation::SetSlots(plan(revision, 1, 0)),
        ];
        for operation in commands {
            self.pending.push(Command {
                key: None,
                fingerprint: 0,
                venue: OTHER,
                actor: None,
                operation,
            });
        }
    }

    /// Adds a command to the pending entry.
    fn queue(&mut self, operation: Operation) {
        let command = self.new_command(VENUE, operation);
        self.pending.push(command);
    }

    fn new_command(&mut self, venue: VenueNo, operation: Operation) -> Command {
        let number = self.sent.len() as u64;
        let has_no_key = match &operation {
            Operation::ImportVenue(_)
            | Operation::SetSlots(_)
            | Operation::Expire { .. }
            | Operation::CancelVisits { .. } => true,
            // All other commands of orders come from workers. Orders and legs recognize a repeated step by their state.
            Operation::Order(command) => !matches!(
                **command,
                OrderCommand::Place(_) | OrderCommand::HoldLeg(_) | OrderCommand::SellOnAccount { .. }
            ),
            Operation::Relay(command) => is_of_relay(command),
            _ => false,
        };
        let mut key = [7; 16];
        // Spread, so that keys are not in order.
        key[..8].copy_from_slice(&number.wrapping_mul(0x9E37_79B9_7F4A_7C15).to_be_bytes());
        let key = (!has_no_key).then_some(CommandKey(key));
        let command = Command {
            key,
            fingerprint: number,
            venue,
            actor: None,
            operation,
        };
        self.sent.push(command.clone());
        command
    }

    /// Applies the pending commands as one entry on all replicas, and checks the invariants. If `restart`, some
    /// replicas are restarted before.
    fn end(&mut self, restart: bool) {
        if restart {
            self.second.inventory.load(&self.second.rows).unwrap();
            self.deferred.restart();
        }
        if self.pending.is_empty() {
            return;
        }
        self.index += 1;
        let commands = std::mem::take(&mut self.pending);
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: Timestamp(self.now),
            commands,
        };
        let replies = self.first.apply(self.index, &entry);
        // The second replica gets the entry as decoded from the log.
        let decoded = codec::decode_entry(&codec::encode_entry(&entry)).unwrap();
        assert_eq!(decoded, entry);
        assert_eq!(
            self.second.lead(self.index, &decoded),
            codec::encode_replies(&replies),
            "replicas return the same replies, whether encoded directly or afterwards"
        );
        assert_eq!(self.second.rows, self.first.rows, "replicas store the same rows");
        assert_eq!(self.second.inventory.state_hash(), self.first.inventory.state_hash());
        assert_eq!(
            self.deferred.lead(self.index, &decoded),
            codec::encode_replies(&replies),
            "a replica that defers its writes returns the same replies"
        );
        // Now and then a query requires the rows to be written.
        if self.index.is_multiple_of(8) {
            self.deferred.write();
        }
        if self.deferred.waiting.is_empty() {
            assert_eq!(
                self.deferred.replica.rows, self.first.rows,
                "a replica that defers its writes stores the same rows"
            );
            assert_eq!(
                self.deferred.replica.inventory.state_hash(),
                self.first.inventory.state_hash()
            );
        }
        for (command, reply) in entry.commands.iter().zip(&replies) {
            self.check_reply(command, reply);
        }
        self.counted = audit(&self.first.rows, &self.first.inventory, &self.counted);
        self.check_drawers();
        self.check_building(&entry);
        for venue in [VENUE, OTHER] {
            assert_eq!(invariants::check_venue(&self.first.rows, venue).unwrap(), []);
        }
        self.check_views();
        // Not after every entry, so that one poll covers several.
        if !self.index.is_multiple_of(3) {
            self.subscriber.poll_rows(&self.first.rows);
        }
        if self.index.is_multiple_of(16) {
            self.rare_subscriber.poll_rows(&self.first.rows);
        }
        if !self.index.is_multiple_of(5) {
            self.cache_subscriber.poll_cache(&mut self.deferred, &self.first.rows);
        }
        let earliest_due = self.first.inventory.take_earliest_due();
        let next_expiry = self.due.into_iter().chain(earliest_due).min();
        self.due = crate::bookings::next_deadline(&self.first.rows)
            .unwrap()
            .map(|(_, due)| due);
        if let Some(due) = self.due {
            assert!(
                next_expiry.is_some_and(|at| at <= due),
                "no `Expire` is proposed at {due:?}"
            );
        }
        if let Some(Outcome::Expired { more: false, .. }) = replies.last().map(|reply| &reply.outcome) {
            let now = self.first.inventory.now();
            let expired = entry.commands.last().map(|command| command.venue.0);
            let due = |booking: &Booking| {
                booking.status == BookingStatus::Held && booking.deadline <= now && !booking.is_pinned()
            };
            let overdue = bookings(&self.first.rows)
                .into_iter()
                .find(|(venue, _, booking)| Some(*venue) == expired && due(booking));
            assert_eq!(overdue, None, "no hold is due after an expiry that reports no more");
        }
    }

    /// Releases and cancels all bookings.
    fn cancel_everything(&mut self) {
        self.end(false);
        for device in 0..3u8 {
            for number in 0..40u8 {
                self.step(&Step::Annul(device, number));
            }
        }
        self.end(false);
        self.overrule_all_terms();
        self.cancel_orders();
        let own_bookings = bookings(&self.first.rows).into_iter();
        for (_, seq, booking) in own_bookings.filter(|(.., booking)| booking.order.is_none()) {
            let id = BookingId {
                venue: VENUE,
                seq,
                secret: booking.secret,
            };
            match booking.status {
                BookingStatus::Held => self.queue(Operation::Release { booking: id }),
                // Goods stay sold, because a gift card may be spent.
                BookingStatus::Confirmed => self.queue(Operation::Cancel {
                    booking: id,
                    lines: booking.remaining_lines().map(|(number, _)| number).collect(),
                    payment: None,
                }),
                _ => {}
            }
        }
        self.end(false);
        assert_eq!(
            self.counted,
            Counted::default(),
            "no place is taken after everything was cancelled"
        );
        for (_, slot) in table::<Slot>(&self.first.rows, Table::Slot) {
            assert_eq!(slot.used(), 0);
            assert!(!slot.lowered);
        }
        self.first.check_archived_replies(self.first_replies.values());
        self.second.check_archived_replies(self.first_replies.values());
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, ..ProptestConfig::default() })]

    #[test]
    fn any_order_of_commands_keeps_all_invariants(steps in steps()) {
        Walk::run(&steps);
    }

    #[test]
    fn deferred_rows_are_visible_to_commands_that_read_ranges(steps in sales()) {
        Walk::run(&steps);
    }

    #[test]
    fn orders_get_all_their_tickets_or_none(steps in orders()) {
        Walk::run(&steps);
    }

    #[test]
    fn online_gates_never_overfill_the_building(steps in visits()) {
        Walk::run(&steps);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn vouchers_are_never_overspent_and_invoices_have_no_gaps(steps in commerce()) {
        Walk::run(&steps);
    }
}

/// Without this test, the walks above would also pass if no order reached its end.
#[test]
fn walks_reach_every_end_of_an_order() {
    let mut runner = TestRunner::deterministic();
    let mut reached = BTreeSet::new();
    for _ in 0..256 {
        reached.extend(Walk::run(&orders().new_tree(&mut runner).unwrap().current()));
        reached.extend(Walk::run(&commerce().new_tree(&mut runner).unwrap().current()));
        if reached.len() == Ending::ALL.len() {
            break;
        }
    }
    assert_eq!(reached, BTreeSet::from(Ending::ALL));
}

#[test]
fn importing_the_same_catalogue_again_changes_no_row() {
    let mut walk = Walk::new();
    let before = walk.first.rows.clone();
    walk.step(&Step::Import(0));
    assert_eq!(walk.first.rows, before);
}

#[test]
fn a_watcher_reports_a_catalogue_changed_before_the_first_sale() {
    Walk::run(&[Step::Import(2), Step::Import(1), Step::Extend(0), Step::Import(0)]);
}
