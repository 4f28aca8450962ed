//! What a walk checks after each entry, besides the audit of the rows: replies, drawers, the building and the views.

use rotunda_booking::command::{Command, Entry, Operation};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, RefusalCode, Reply, TicketStatus, TicketView};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::{catalogue, codec};

use super::Walk;
use crate::drawers::Drawer;
use crate::keys::Table;
use crate::queries;
use crate::tests::audit::{cash_moved, inside, table};

impl Walk {
    pub(super) fn check_reply(&mut self, command: &Command, reply: &Reply) {
        if let Some((first, original)) = command.key.and_then(|key| self.first_replies.get(&key)) {
            if first.fingerprint == command.fingerprint {
                let expected = Reply {
                    replayed: true,
                    ..original.clone()
                };
                assert_eq!(
                    codec::encode_reply(reply),
                    codec::encode_reply(&expected),
                    "a retry gets the stored reply"
                );
            } else {
                let code = match &reply.outcome {
                    Outcome::Refused(refusal) => Some(refusal.code),
                    _ => None,
                };
                assert_eq!(code, Some(RefusalCode::IdempotencyKeyReused));
            }
            return;
        }
        assert!(!reply.replayed);
        assert_eq!(reply.index, self.index);
        if let Some(key) = command.key {
            self.first_replies.insert(key, (command.clone(), reply.clone()));
        }
        match &command.operation {
            Operation::EditCatalogue(edit) if matches!(reply.outcome, Outcome::Imported { .. }) => {
                self.revision = catalogue::revision(&edit.definition);
                self.building_capacity = edit.definition.building_capacity;
            }
            Operation::Order(order) if !matches!(**order, OrderCommand::SellOnAccount { .. }) => {
                return self.continue_order(order, &reply.outcome);
            }
            _ => {}
        }
        if let Outcome::Drawer(view) = &reply.outcome
            && let Some(counted) = view.counted
        {
            self.cash_counted += counted - view.float;
        }
        self.check_terms(command, &reply.outcome);
        if let Outcome::Rebooked { booking, .. } = &reply.outcome
            && !matches!(command.operation, Operation::Overrule(_))
            && !self.tours_may_fail
        {
            check_kept_tickets(&self.latest[&booking.id], booking);
        }
        if let Outcome::Booking(view) | Outcome::Rebooked { booking: view, .. } = &reply.outcome {
            self.tickets.extend(view.tickets.iter().map(|ticket| ticket.id));
            if matches!(command.operation, Operation::Hold(_) | Operation::HoldWith(..)) {
                self.bookings.push(view.id);
            }
            self.latest.insert(view.id, view.clone());
        }
    }

    /// The expected cash in drawers matches the movements in the journal.
    pub(super) fn check_drawers(&self) {
        let drawers = table::<Drawer>(&self.first.rows, Table::Drawer).into_iter();
        let open = drawers.filter(|(_, drawer)| drawer.closed_at.is_none());
        let moved: i64 = open.map(|(_, drawer)| drawer.expected() - drawer.float).sum();
        assert_eq!(
            moved + self.cash_counted,
            cash_moved(&self.first.rows),
            "the drawers and the journal agree about the cash"
        );
    }

    /// Online gates never exceed the building's capacity. Offline gates and staff may have done so.
    pub(super) fn check_building(&mut self, entry: &Entry) {
        let before = std::mem::replace(&mut self.inside, inside(&self.first.rows));
        let respects_capacity = |command: &Command| {
            !matches!(
                command.operation,
                Operation::MergeScans { .. }
                    | Operation::MergeScansAt { .. }
                    | Operation::AdmitAt { let_in: true, .. }
                    | Operation::LetIn(_)
                    | Operation::Waive { .. }
                    | Operation::Annul { .. }
                    | Operation::ImportVenue(_)
                    | Operation::EditCatalogue(_)
            )
        };
        if entry.commands.iter().all(respects_capacity) {
            let max = before.max(i64::from(self.building_capacity));
            assert!(
                self.inside <= max,
                "{} people are in the building, but at most {max} may be",
                self.inside
            );
        }
    }

    /// Queries return each booking as its last command left it, except for holds that have expired since.
    pub(super) fn check_views(&self) {
        for (id, latest) in &self.latest {
            let answer = queries::answer(&self.first.rows, &Query::Booking { booking: *id }).unwrap();
            let Answer::Booking(mut view) = answer else {
                panic!("{id:?} is missing")
            };
            // Replies to booking commands do not include admissions.
            if view.status == BookingStatus::Redeemed {
                view.status = BookingStatus::Confirmed;
            }
            for ticket in view
                .tickets
                .iter_mut()
                .filter(|ticket| ticket.status != TicketStatus::Void)
            {
                ticket.status = TicketStatus::Valid;
            }
            if self.tours_may_fail && latest.lines.iter().any(|line| line.slot.product == "tour") {
                continue;
            }
            if view.status == BookingStatus::Expired {
                assert_eq!(latest.status, BookingStatus::Held);
                assert!(view.ended_at >= latest.expires_at, "a hold expired before its deadline");
            } else {
                assert_eq!(&view, latest);
            }
        }
    }
}

/// Checks that visitors whose slot and unit stay the same in an exchange keep their tickets.
fn check_kept_tickets(before: &BookingView, after: &BookingView) {
    let valid_tickets = |view: &BookingView| -> Vec<TicketView> {
        let tickets = view.tickets.iter();
        tickets
            .filter(|ticket| ticket.status == TicketStatus::Valid)
            .cloned()
            .collect()
    };
    let (before, after) = (valid_tickets(before), valid_tickets(after));
    for ticket in &before {
        let same = |other: &&TicketView| (&other.slot, &other.unit) == (&ticket.slot, &ticket.unit);
        let (had, has) = (before.iter().filter(same).count(), after.iter().filter(same).count());
        let kept = after
            .iter()
            .filter(same)
            .filter(|ticket| before.contains(ticket))
            .count();
        assert_eq!(kept, had.min(has), "tickets before: {before:?}, after: {after:?}");
    }
}
