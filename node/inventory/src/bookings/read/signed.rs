//! A booking together with the signed payloads of all its tickets, so that showing an order's QR codes takes one query
//! for each museum. Each payload equals that of a query for the single ticket.

use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::query::Answer;
use rotunda_booking::ticket_key::{Claims, unit_tag_of};

use crate::admission::{ScanHistory, TicketNo, apply_scans};
use crate::bookings::line_visit::{slot_of, ticket_terms};
use crate::bookings::rows::{Record, RecordId};
use crate::bookings::views;
use crate::catalogue::read_catalogue;
use crate::rows::{ReadRows, RowsError};
use crate::slots::Slot;
use crate::ticket_key::TicketKeys;
use crate::values::read_row;

/// A wrong secret counts as an unknown booking.
pub(crate) fn signed_booking(rows: &dyn ReadRows, booking: BookingId) -> Result<Option<Answer>, RowsError> {
    let BookingId { venue, seq, secret } = booking;
    let id = RecordId { venue, seq };
    let stored = match read_row::<Record>(rows, id)? {
        Some(Record::Booking(stored)) if stored.secret == secret => stored,
        _ => return Ok(None),
    };
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let mut booking = views::booking(&catalogue.row, id, &stored);
    apply_scans(rows, &catalogue, id, &stored, &mut booking)?;
    let keys = read_row::<TicketKeys>(rows, venue)?.unwrap_or_default();
    let mut payloads = Vec::with_capacity(booking.tickets.len());
    for (issued, ticket) in stored.tickets().zip(&booking.tickets) {
        let Some(key) = keys.signing().filter(|_| ticket.status != TicketStatus::Void) else {
            payloads.push(None);
            continue;
        };
        // The first scan stores the terms, so that a later catalogue does not change them.
        let terms = match read_row::<ScanHistory>(rows, TicketNo::from(ticket.id))? {
            Some(history) => history.terms(false),
            None => {
                let slot = read_row::<Slot>(rows, slot_of(venue, issued.line))?;
                ticket_terms(&catalogue, issued.line, slot.as_ref(), false)
            }
        };
        let claims = Claims {
            key: key.key,
            ticket: ticket.id,
            from: terms.from,
            until: terms.until,
            unit_tag: unit_tag_of(ticket),
            serial: ticket.serial,
        };
        payloads.push(Some(claims.sign(&key.seed)));
    }
    Ok(Some(Answer::SignedBooking { booking, payloads }))
}
