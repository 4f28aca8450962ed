//! Adds a line to the audit log for a command with an actor. A feature with its own type of commands has the text about
//! them in its `audit.rs`.

use rotunda_booking::audit_log::{AuditLine, MAX_ABOUT, MAX_ABOUT_EDIT};
use rotunda_booking::command::{Actor, Command, Operation, SlotChange, Visits};
use rotunda_booking::ids::{BookingId, TicketId};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::reference::Reference;

use crate::answers::about_answers;
use crate::bookings::RecordId;
use crate::keys::Key;
use crate::machine::Transaction;
use crate::orders::about_order;
use crate::owed::about_owed;
use crate::passes::about_pass;
use crate::relay::about_relay;
use crate::rows::RowsError;
use crate::vouchers::about_voucher;

/// Records a command that made a booking.
pub(crate) fn append_hold(transaction: &mut Transaction<'_>, command: &Command, id: RecordId) -> Result<(), RowsError> {
    let Some(actor) = &command.actor else { return Ok(()) };
    let about = reference(&slug(transaction, command)?, id.seq);
    append(transaction, command, actor, about, None);
    Ok(())
}

/// Records a command that made no new booking, with its outcome.
pub(crate) fn append_outcome(
    transaction: &mut Transaction<'_>,
    command: &Command,
    outcome: &Outcome,
) -> Result<(), RowsError> {
    let Some(actor) = &command.actor else { return Ok(()) };
    // These commands have no idempotency key, but must be recorded. Except for imports, a retry of one adds another
    // line.
    let is_about_order = |command: &OrderCommand| {
        matches!(
            command,
            OrderCommand::SettleRefund { .. } | OrderCommand::EraseContact { .. } | OrderCommand::ReplaceContact { .. }
        )
    };
    let is_recorded = command.key.is_some()
        || matches!(outcome, Outcome::Imported { changed: true, .. })
        || matches!(
            command.operation,
            Operation::Annul { .. }
                | Operation::RetireTicketKey { .. }
                | Operation::CancelVisits { .. }
                | Operation::Relay(_)
                | Operation::Answers(_)
        )
        || matches!(&command.operation, Operation::Order(order) if is_about_order(order));
    if !is_recorded {
        return Ok(());
    }
    let about = about(&slug(transaction, command)?, command, outcome);
    let refused = match outcome {
        Outcome::Refused(refusal) => Some(refusal.code),
        _ => None,
    };
    append(transaction, command, actor, about, refused);
    Ok(())
}

fn append(
    transaction: &mut Transaction<'_>,
    command: &Command,
    actor: &Actor,
    mut about: String,
    refused: Option<RefusalCode>,
) {
    let max = match command.operation {
        Operation::EditCatalogue(_) | Operation::Overrule(_) => MAX_ABOUT_EDIT,
        _ => MAX_ABOUT,
    };
    let end = (0..=max.min(about.len()))
        .rev()
        .find(|end| about.is_char_boundary(*end));
    about.truncate(end.unwrap_or(0));
    let counters = transaction.counters_mut(command.venue);
    let number = counters.next_audit;
    counters.next_audit += 1;
    let line = AuditLine {
        number,
        index: transaction.index,
        at: transaction.now,
        actor: actor.clone(),
        operation: command.operation.name().to_owned(),
        about,
        refused,
    };
    transaction.append(Key::audit(command.venue, number), &line);
}

/// The venue's id; empty if the venue has no catalogue.
fn slug(transaction: &mut Transaction<'_>, command: &Command) -> Result<String, RowsError> {
    let catalogue = transaction.catalogue(command.venue)?;
    Ok(catalogue.map_or_else(String::new, |catalogue| catalogue.row.slug.clone()))
}

fn reference(slug: &str, seq: u64) -> String {
    Reference::new(slug, seq).to_owned()
}

/// The text of [`AuditLine::about`].
fn about(slug: &str, command: &Command, outcome: &Outcome) -> String {
    let booking = |id: &BookingId| reference(slug, id.seq);
    let ticket = |id: &TicketId| format!("{}#{}", reference(slug, id.seq), id.number);
    match &command.operation {
        Operation::ImportVenue(definition) => definition.slug.clone(),
        Operation::EditCatalogue(edit) => edit.summary.clone(),
        Operation::SetSlots(plan) => format!("{} {}", plan.product, plan.day),
        Operation::ChangeSlot { slot, change } => match change {
            SlotChange::Capacity(capacity) => format!("{slot} capacity {capacity}"),
            SlotChange::Closed(true) => format!("{slot} closed"),
            SlotChange::Closed(false) => format!("{slot} open"),
        },
        Operation::HoldWith(request, extras) if request.lines.is_empty() => {
            let first = extras.goods.first();
            first.map_or_else(String::new, |good| good.good.chars().take(40).collect())
        }
        Operation::Hold(request) | Operation::HoldWith(request, _) => match request.lines.as_slice() {
            [] => String::new(),
            [line] => line.slot.to_text(),
            [line, more @ ..] => format!("{} and {} more", line.slot, more.len()),
        },
        Operation::Extend { booking: id }
        | Operation::Confirm { booking: id, .. }
        | Operation::Release { booking: id }
        | Operation::Rebook { booking: id, .. } => booking(id),
        Operation::Cancel { booking: id, lines, .. } if lines.is_empty() => booking(id),
        Operation::Cancel { booking: id, lines, .. } => format!("{} lines {lines:?}", booking(id)),
        Operation::Overrule(overrule) => crate::terms::about_overrule(slug, overrule),
        Operation::Expire { .. } | Operation::Probe(_) => String::new(),
        Operation::Order(order) => about_order(slug, order, outcome),
        Operation::Pass(pass) => about_pass(pass),
        Operation::Answers(change) => about_answers(slug, change),
        Operation::Voucher(voucher) => about_voucher(voucher, outcome),
        Operation::Relay(relay) => about_relay(command.venue, relay, outcome),
        Operation::Admit(admit) | Operation::LetIn(admit) | Operation::Waive { admit, .. } => ticket(&admit.ticket),
        Operation::AdmitAt { admit, .. } => ticket(&admit.ticket),
        Operation::MergeScansAt { scans } => format!("{} scans", scans.len()),
        Operation::MergeScans { scans } => format!("{} scans", scans.len()),
        Operation::Annul { device, device_seq } => format!("{device}/{device_seq}"),
        Operation::AddTicketKey { .. } => match outcome {
            Outcome::TicketKeys(keys) => keys.last().map_or_else(String::new, |key| format!("key {}", key.key)),
            _ => String::new(),
        },
        Operation::RetireTicketKey { key } => format!("key {key}"),
        Operation::CancelVisits { visits, .. } => {
            let visits = match visits {
                Visits::Day(day) => day.to_string(),
                Visits::Slot(slot) => slot.to_text(),
                Visits::Dropped => "slots that the catalogue dropped".to_owned(),
            };
            match outcome {
                Outcome::VisitsCancelled {
                    cancelled, released, ..
                } => format!("{visits}: {cancelled} bookings, {released} holds"),
                _ => visits,
            }
        }
        Operation::OpenDrawer { drawer, float } => format!("{drawer} float {float}"),
        Operation::CloseDrawer { drawer, counted } => format!("{drawer} counted {counted}"),
        Operation::MoveCash { drawer, amount, note } => format!("{drawer} {amount:+} {note}").trim_end().to_owned(),
        Operation::Owed(owed) => about_owed(slug, owed, outcome),
    }
}
