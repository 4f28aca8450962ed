//! What the issuer decides after a sale: it records the first entry at each venue, and cancels passes. Its log orders
//! the two, so a pass is either used or cancelled first.

use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode};
use rotunda_booking::passes::{FirstEntry, PassRecord};
use rotunda_booking::time::Timestamp;

use super::rows::{PassEdition, PassState};
use super::sale::{IssuedPass, issued};
use crate::bookings::{Booking, Record, RecordId};
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};
use crate::rows::RowsError;

pub(super) fn record(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    ticket: TicketId,
    entry: FirstEntry,
) -> Result<PassRecord, CommandError> {
    let unknown = || Refusal::new(RefusalCode::UnknownBooking, "the venue has sold no such pass");
    let (id, now) = (RecordId { venue, seq: ticket.seq }, transaction.now);
    let Some(Record::Booking(booking)) = transaction.record(id)?.cloned() else {
        return Err(unknown().into());
    };
    let pass = issued(id, &booking)
        .find(|pass| pass.view.id == ticket)
        .ok_or_else(unknown)?;
    let edition = transaction.row::<PassEdition>((venue, pass.row.edition))?;
    let edition = edition.cloned().ok_or_else(unknown)?;
    let mut state = transaction.row::<PassState>(pass.row)?.cloned().unwrap_or_default();
    if view(&pass, &edition, &state, now).is_news(entry) {
        let known = state.entries.iter().position(|known| known.venue == entry.venue);
        let before = known.and_then(|position| state.entries.remove(position).day);
        state.entries.push(entry);
        *transaction.row_mut::<PassState>(pass.row)? = Some(state.clone());
        if before != entry.day {
            let event = if before.is_none() {
                Event::Admitted
            } else {
                Event::AdmissionChanged
            };
            outbox::emit(transaction, venue, event(ticket.seq, ticket.number));
        }
    }
    Ok(view(&pass, &edition, &state, now))
}

/// Combines the rows of a pass.
pub(super) fn view(pass: &IssuedPass<'_>, edition: &PassEdition, state: &PassState, now: Timestamp) -> PassRecord {
    PassRecord {
        pass: pass.view_at(state, now),
        good: edition.good.clone(),
        name: pass.good.name.clone(),
        terms: edition.terms.clone(),
        sold_at: pass.sold_at,
        entries: state.entries.clone(),
    }
}

/// Refuses if a selected pass has admitted its visitor at any venue.
pub(crate) fn must_be_unused(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
) -> Result<(), CommandError> {
    let mut problems = Vec::new();
    for pass in issued(id, booking).filter(|pass| selected(pass.line) && !pass.good.cancelled) {
        if let Some(day) = transaction.row::<PassState>(pass.row)?.and_then(PassState::first_entry) {
            problems.push(LineProblem {
                line: pass.line,
                left: None,
                detail: format!("this pass was used on {day}"),
            });
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    let detail = "a pass has admitted its visitor; leave it out, or ask a manager to refund it with a reason";
    Err(Refusal::about(RefusalCode::AlreadyAdmitted, detail, problems).into())
}

/// Lists the selected passes as void for offline gates.
pub(crate) fn void(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
) -> Result<(), RowsError> {
    for pass in issued(id, booking).filter(|pass| selected(pass.line)) {
        transaction.row_mut::<PassState>(pass.row)?.get_or_insert_default().void = true;
    }
    Ok(())
}
