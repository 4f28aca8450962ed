//! A booking together with the signed payloads of all its tickets, so that showing an order's QR codes takes one query
//! for each museum. Each payload equals that of a query for the single ticket.
//!
//! A booking can have 5,000 tickets, so each costs only its signature: the key is derived once, and no row is read for
//! a single ticket.

use std::collections::BTreeMap;

use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::query::Answer;
use rotunda_booking::ticket_key::{Claims, TicketSigner, unit_tag_of};

use crate::admission::{ScanHistory, TicketNo, apply_scans};
use crate::bookings::line_visit::{slot_of, ticket_terms};
use crate::bookings::rows::{Record, RecordId};
use crate::bookings::views;
use crate::catalogue::read_catalogue;
use crate::keys::{self, Key};
use crate::passes;
use crate::rows::{ReadRows, RowsError};
use crate::slots::Slot;
use crate::ticket_key::TicketKeys;
use crate::values::{read_row, scan_rows};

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
    crate::terms::omit_lapsed(rows, &catalogue, &stored, &mut booking)?;
    let ticket_keys = read_row::<TicketKeys>(rows, venue)?.unwrap_or_default();
    let Some(key) = ticket_keys.signing() else {
        let payloads = vec![None; booking.tickets.len() + booking.passes().count()];
        return Ok(Some(Answer::SignedBooking { booking, payloads }));
    };
    let signer = TicketSigner::new(&key.seed);
    // The first scan stores a ticket's terms, so that a later catalogue does not change them.
    let mut stored_terms = BTreeMap::new();
    let [first, end] = [0, u16::MAX].map(|number| Key::scans(TicketNo { venue, seq, number }));
    scan_rows::<ScanHistory>(rows, &first, &end, |key, history| {
        stored_terms.extend(keys::ticket_number(key).map(|number| (number, history.terms(false))));
    })?;
    let mut line_terms = Vec::with_capacity(stored.lines.len());
    for line in &stored.lines {
        let slot = read_row::<Slot>(rows, slot_of(venue, line))?;
        line_terms.push(ticket_terms(&catalogue, line, slot.as_ref(), false));
    }
    let mut payloads = Vec::with_capacity(booking.tickets.len());
    for (issued, ticket) in stored.tickets().zip(&booking.tickets) {
        if ticket.status == TicketStatus::Void {
            payloads.push(None);
            continue;
        }
        let terms = stored_terms.get(&issued.number);
        let terms = terms.unwrap_or(&line_terms[usize::from(issued.position)]);
        let claims = Claims {
            key: key.key,
            ticket: ticket.id,
            from: terms.from,
            until: terms.until,
            unit_tag: unit_tag_of(ticket),
            serial: ticket.serial,
        };
        payloads.push(Some(signer.sign(&claims)));
    }
    payloads.extend(passes::payloads(id, &stored, &ticket_keys));
    Ok(Some(Answer::SignedBooking { booking, payloads }))
}
