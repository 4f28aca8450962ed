//! Checks and changes of tickets that several commands share: whether a visitor was admitted, and voiding tickets.

use std::collections::BTreeMap;

use rotunda_booking::ids::TicketId;
use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode, TicketStatus};
use rotunda_booking::time::ServiceDay;

use super::line_visit::{day_of, slot_of};
use super::rows::{Booking, RecordId};
use super::ticket_issue::IssuedTicket;
use super::views;
use crate::admission::{ScanHistory, TicketNo, VoidId, VoidTickets};
use crate::catalogue::Catalogue;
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

/// The numbers of the tickets that a manager names, by their line. Refuses void tickets, and a part of the persons whom
/// one unit admits.
pub(super) fn named_tickets(
    catalogue: &Catalogue,
    booking: &Booking,
    named: &[TicketId],
) -> Result<BTreeMap<u16, Vec<u16>>, Refusal> {
    let mut by_line: BTreeMap<u16, Vec<u16>> = BTreeMap::new();
    let is_valid =
        |id| views::ticket(&catalogue.row, id, booking).is_some_and(|(view, _)| view.status == TicketStatus::Valid);
    if !named.iter().copied().all(is_valid) {
        let detail = "a ticket is unknown, or was cancelled or exchanged already; read the booking for its tickets";
        return Err(Refusal::new(RefusalCode::UnknownLine, detail));
    }
    for ticket in booking
        .tickets()
        .filter(|ticket| named.iter().any(|id| id.number == ticket.number))
    {
        by_line.entry(ticket.position).or_default().push(ticket.number);
    }
    for (line, numbers) in &by_line {
        let pax = booking.lines[usize::from(*line)].pax;
        if !(numbers.len() as u32).is_multiple_of(pax) {
            let detail = format!("one price was paid for {pax} persons together; name the tickets of all of them");
            return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail));
        }
    }
    Ok(by_line)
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
