//! Applies commands: calls the feature that has the rules of an operation, records the result in the audit log, and
//! stores the reply, so that retries get the same one.

use rotunda_booking::codec::{OUTCOME_BOOKING, RepliesBuilder};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::outcome::{Outcome, Reply};
use rotunda_booking::terms::Requester;

use crate::admission::{self, Occupancy};
use crate::bookings::{Record, RecordId, cancel, cancel_visits, confirm, expire, extend, hold, rebook, release, views};
use crate::catalogue::{edit_catalogue, import_venue};
use crate::idempotency::{missing_record, replay, store_reply};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;
use crate::slots::{change_slot, set_slots};
use crate::{audit_log, drawers, orders, owed, passes, probes, relay, ticket_key, vouchers};

/// The result of applying a command.
#[expect(clippy::large_enum_variant, reason = "it lives for a moment, on the stack")]
pub(crate) enum CommandResult {
    /// The command made this booking. The reply is built from the booking's record, now and for every retry.
    Held(RecordId),
    /// Any other result, with its reply.
    Replied(Reply),
}

/// Applies a command and returns the reply.
pub(crate) fn apply(transaction: &mut Transaction<'_>, command: &Command) -> Result<Reply, RowsError> {
    match execute(transaction, command)? {
        CommandResult::Held(id) => Ok(Reply {
            replayed: false,
            ..replay::stored_reply(transaction, id)?
        }),
        CommandResult::Replied(reply) => Ok(reply),
    }
}

/// Like [`apply`], but writes the reply in its encoded form, without building a [`Reply`] for holds.
pub(crate) fn apply_encoded(
    transaction: &mut Transaction<'_>,
    command: &Command,
    replies: &mut RepliesBuilder,
) -> Result<(), RowsError> {
    match execute(transaction, command)? {
        CommandResult::Held(id) => {
            let catalogue = transaction
                .catalogue(id.venue)?
                .ok_or_else(|| views::without_catalogue(id))?;
            let index = transaction.index;
            match transaction.cached_record(id) {
                Some(Record::Booking(booking)) => replies.add(|writer| {
                    writer.put(&index);
                    writer.put(&false);
                    writer.put(&OUTCOME_BOOKING);
                    views::write_booking(writer, &catalogue.row, id, booking);
                    Ok(())
                })?,
                _ => return Err(missing_record(id)),
            }
            transaction.return_catalogue(id.venue, catalogue);
            Ok(())
        }
        CommandResult::Replied(reply) => replies.add(|writer| {
            writer.put(&reply);
            Ok(())
        }),
    }
}

/// Applies a command and stores its reply. A retry gets the stored reply instead.
pub(crate) fn execute(transaction: &mut Transaction<'_>, command: &Command) -> Result<CommandResult, RowsError> {
    if let Some(key) = command.key
        && let Some(reply) = replay::replay(transaction, command, key)?
    {
        return Ok(CommandResult::Replied(reply));
    }
    let outcome = match dispatch(transaction, command) {
        // `hold` has already stored the booking's record and indexed the command's key.
        Ok(Decision::Held(id)) => {
            audit_log::append_hold(transaction, command, id)?;
            return Ok(CommandResult::Held(id));
        }
        Ok(Decision::Outcome(outcome)) => outcome,
        Err(CommandError::Refused(refusal)) => Outcome::Refused(refusal),
        Err(CommandError::Failed(error)) => return Err(error),
    };
    audit_log::append_outcome(transaction, command, &outcome)?;
    let reply = Reply {
        index: transaction.index,
        replayed: false,
        outcome,
    };
    store_reply(transaction, command, &reply);
    Ok(CommandResult::Replied(reply))
}

/// The result of one operation, before its reply is stored.
#[expect(clippy::large_enum_variant, reason = "it lives for a moment, on the stack")]
enum Decision {
    Held(RecordId),
    Outcome(Outcome),
}

fn dispatch(transaction: &mut Transaction<'_>, command: &Command) -> Result<Decision, CommandError> {
    let venue = command.venue;
    let by = || Requester::of(command.is_by_staff(), None);
    let outcome = match &command.operation {
        Operation::ImportVenue(definition) => import_venue::import_venue(transaction, venue, definition),
        Operation::EditCatalogue(edit) => edit_catalogue::edit_catalogue(transaction, venue, edit),
        Operation::SetSlots(plan) => set_slots::set_slots(transaction, venue, plan),
        Operation::ChangeSlot { slot, change } => change_slot::change_slot(transaction, venue, slot, *change),
        Operation::Hold(request) => return hold::hold(transaction, command, request, None).map(Decision::Held),
        Operation::HoldWith(request, extras) => {
            return hold::hold(transaction, command, request, Some(extras)).map(Decision::Held);
        }
        Operation::Extend { booking } => extend::extend(transaction, venue, *booking),
        Operation::Confirm {
            booking,
            nonce,
            payment,
        } => confirm::confirm(transaction, command, *booking, *nonce, payment.as_ref()),
        Operation::Release { booking } => release::release(transaction, venue, *booking),
        Operation::Cancel {
            booking,
            lines,
            payment,
        } => cancel::cancel(transaction, venue, &by(), *booking, lines, payment.as_ref()),
        Operation::Overrule(overrule) => crate::terms::overrule(transaction, command, overrule),
        Operation::Expire { limit } => expire::expire(transaction, venue, *limit),
        Operation::Rebook {
            booking,
            nonce,
            lines,
            payment,
        } => rebook::rebook(transaction, venue, &by(), *booking, *nonce, lines, payment.as_ref()),
        Operation::Admit(admit) => admission::admit(transaction, venue, admit, Occupancy::Full),
        Operation::LetIn(admit) => admission::admit(transaction, venue, admit, Occupancy::Overruled),
        Operation::Waive { admit, scanned_at } => admission::waive(transaction, venue, admit, *scanned_at),
        Operation::MergeScans { scans } => admission::merge(transaction, venue, scans),
        Operation::AdmitAt {
            admit,
            checkpoint,
            let_in,
            scanned_at,
        } => {
            let overrule = if *let_in { Occupancy::Waived } else { Occupancy::Full };
            admission::check(transaction, venue, admit, checkpoint, overrule, *scanned_at)
        }
        Operation::MergeScansAt { scans } => admission::merge_at(transaction, venue, scans),
        Operation::Annul { device, device_seq } => admission::annul(transaction, venue, device, *device_seq),
        Operation::AddTicketKey { seed, first_only } => ticket_key::add(transaction, venue, seed, *first_only),
        Operation::RetireTicketKey { key } => ticket_key::retire(transaction, venue, *key),
        Operation::OpenDrawer { drawer, float } => drawers::open(transaction, venue, drawer, *float),
        Operation::CloseDrawer { drawer, counted } => drawers::close(transaction, venue, drawer, *counted),
        Operation::MoveCash { drawer, amount, .. } => drawers::move_cash(transaction, venue, drawer, *amount),
        Operation::Pass(command) => passes::apply(transaction, venue, command),
        Operation::Owed(command) => owed::apply(transaction, venue, command),
        Operation::CancelVisits { visits, bookings } => {
            cancel_visits::cancel_visits(transaction, venue, visits, bookings)
        }
        Operation::Probe(probe) => probes::probe(transaction, *probe),
        Operation::Answers(change) => crate::answers::apply(transaction, command, change),
        Operation::Order(order) => orders::apply(transaction, command, order),
        Operation::Voucher(command) => vouchers::apply(transaction, venue, command),
        Operation::Relay(command) => relay::apply(transaction, venue, command),
    };
    outcome.map(Decision::Outcome)
}
