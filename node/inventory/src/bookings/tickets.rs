//! Checks and changes of tickets that several commands share: whether a visitor was admitted, and voiding tickets.

use std::collections::BTreeMap;

use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode};
use rotunda_booking::time::ServiceDay;

use super::line_visit::{day_of, slot_of};
use super::rows::{Booking, RecordId};
use super::ticket_issue::IssuedTicket;
use crate::admission::{ScanHistory, TicketNo, VoidId, VoidTickets};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;

/// Refuses if a visitor of a selected line has been admitted, since used tickets cannot be refunded.
pub(super) fn must_not_be_admitted(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
) -> Result<(), CommandError> {
    let mut problems: Vec<LineProblem> = Vec::new();
    for ticket in booking.tickets() {
        if selected(ticket.position)
            && problems.last().is_none_or(|problem| problem.line != ticket.position)
            && is_admitted(transaction, id, ticket.number)?
        {
            problems.push(LineProblem {
                line: ticket.position,
                left: None,
                detail: "a visitor was admitted".to_owned(),
            });
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    let detail = "a visitor of the booking has been admitted; what was used cannot be given back";
    Err(Refusal::about(RefusalCode::AlreadyAdmitted, detail, problems).into())
}

fn is_admitted(transaction: &mut Transaction<'_>, id: RecordId, number: u16) -> Result<bool, RowsError> {
    let ticket = TicketNo {
        venue: id.venue,
        seq: id.seq,
        number,
    };
    let history = transaction.row::<ScanHistory>(ticket)?;
    Ok(history.is_some_and(|history| history.judge(false).admitted))
}

/// Adds the selected tickets of a booking to the list of void tickets for offline gates. Tickets of cancelled lines are
/// on it already.
pub(super) fn void_tickets(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    selected: impl Fn(&IssuedTicket<'_>) -> bool,
) -> Result<(), CommandError> {
    let mut by_day: BTreeMap<ServiceDay, Vec<u16>> = BTreeMap::new();
    for ticket in booking.tickets() {
        if selected(&ticket) && !ticket.line.cancelled {
            let slot = transaction.slot(slot_of(id.venue, ticket.line))?;
            let day = day_of(ticket.line, slot.as_ref());
            by_day.entry(day).or_default().push(ticket.number);
        }
    }
    for (day, numbers) in by_day {
        let row = VoidId {
            venue: id.venue,
            day,
            seq: id.seq,
        };
        let tickets = transaction.row_mut::<VoidTickets>(row)?.get_or_insert_default();
        tickets.0.extend(numbers);
        tickets.0.sort_unstable();
        tickets.0.dedup();
    }
    Ok(())
}
