//! Tickets with their status and signed payload, and the bundle for offline gates.
//!
//! [`verdicts::judge`] decides which scans of a ticket count as entries and exits, from all its scans and its *terms*:
//! when it is valid, and how often. The first scan stores the terms, so that a later catalogue does not change them.

use std::fmt::Write as _;

use rotunda_booking::admission::TicketScans;
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::{BookingStatus, BookingView, TicketStatus};
use rotunda_booking::query::Answer;
use rotunda_booking::ticket_key::{Claims, sign_bundle, unit_tag_of};
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::rows::void_tickets::VoidTickets;
use super::rows::{ScanHistory, TicketNo};
use super::{doors, verdicts};
use crate::bookings::{Booking, Record, RecordId, slot_of, ticket_terms, views};
use crate::catalogue::{Catalogue, VenueRow, read_catalogue};
use crate::keys::{self, Key};
use crate::passes;
use crate::rows::{ReadRows, RowsError};
use crate::slots::Slot;
use crate::ticket_key::TicketKeys;
use crate::values::{read_clock, read_row, scan_rows};

pub(crate) fn ticket(rows: &dyn ReadRows, id: TicketId) -> Result<Option<Answer>, RowsError> {
    let venue = id.venue;
    let record = RecordId { venue, seq: id.seq };
    let Some(Record::Booking(booking)) = read_row::<Record>(rows, record)? else {
        return Ok(None);
    };
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let Some((mut view, line)) = views::ticket(&catalogue.row, id, &booking) else {
        return Ok(None);
    };
    let time = read_clock(rows)?.unwrap_or_default();
    let slot = read_row::<Slot>(rows, slot_of(venue, line))?;
    let history = read_row::<ScanHistory>(rows, TicketNo::from(id))?;
    let void = view.status == TicketStatus::Void;
    let terms = match &history {
        Some(history) => history.terms(void),
        None => ticket_terms(&catalogue, line, slot.as_ref(), void),
    };
    let scans = history.map(|history| history.scans).unwrap_or_default();
    let judgement = verdicts::judge(terms, &scans);
    view.status = verdicts::status(terms, &judgement, time);
    doors::extend_validity(&mut view, catalogue.product_of(line.product), time);
    let ticket_keys = read_row::<TicketKeys>(rows, venue)?.unwrap_or_default();
    let payload = ticket_keys.signing().filter(|_| !void).map(|key| {
        let claims = Claims {
            key: key.key,
            ticket: id,
            from: terms.from,
            until: terms.until,
            unit_tag: unit_tag_of(&view),
            serial: view.serial,
        };
        claims.sign(&key.seed)
    });
    let admits = views::admits(&catalogue, line, view.clone());
    Ok(Some(Answer::Ticket(Box::new(TicketScans {
        venue: catalogue.row.slug.clone(),
        from: terms.from,
        until: terms.until,
        re_entry: terms.re_entry,
        scans: judgement
            .scans
            .iter()
            .map(|judged| super::views::admission(id, Some(admits.clone()), &scans, *judged))
            .collect(),
        payload,
        time,
        ticket: view,
    }))))
}

/// Updates the view of a confirmed booking with the scans of its tickets.
pub(crate) fn apply_scans(
    rows: &dyn ReadRows,
    catalogue: &Catalogue,
    id: RecordId,
    booking: &Booking,
    view: &mut BookingView,
) -> Result<(), RowsError> {
    if booking.status != BookingStatus::Confirmed {
        return Ok(());
    }
    let time = read_clock(rows)?.unwrap_or_default();
    let ticket_no = |number| TicketNo {
        venue: id.venue,
        seq: id.seq,
        number,
    };
    let mut scanned: Vec<(u16, ScanHistory)> = Vec::new();
    scan_rows::<ScanHistory>(
        rows,
        &Key::scans(ticket_no(0)),
        &Key::scans(ticket_no(u16::MAX)),
        |key, scans| {
            scanned.extend(keys::ticket_number(key).map(|number| (number, scans)));
        },
    )?;
    let mut slots: Vec<(crate::slots::SlotId, Option<Slot>)> = Vec::new();
    for (issued, ticket) in booking.tickets().zip(&mut view.tickets) {
        let (number, line) = (issued.number, issued.line);
        let slot_id = slot_of(id.venue, line);
        if slots.iter().all(|(known, _)| *known != slot_id) {
            slots.push((slot_id, read_row::<Slot>(rows, slot_id)?));
        }
        let slot = slots
            .iter()
            .find(|(known, _)| *known == slot_id)
            .and_then(|(_, slot)| slot.as_ref());
        let void = ticket.status == TicketStatus::Void;
        let found = scanned.binary_search_by_key(&number, |(known, _)| *known);
        let scans = found.ok().map(|position| &scanned[position].1);
        ticket.status = match scans {
            Some(scans) => verdicts::status(scans.terms(void), &scans.judge(void), time),
            None => verdicts::status(ticket_terms(catalogue, line, slot, void), &Default::default(), time),
        };
        doors::extend_validity(ticket, catalogue.product_of(line.product), time);
    }
    passes::apply_entries(rows, id, booking, time, view)?;
    let was_admitted = |status| {
        matches!(
            status,
            TicketStatus::Inside | TicketStatus::Outside | TicketStatus::Used
        )
    };
    let tickets = view
        .tickets
        .iter()
        .map(|ticket| (ticket.status, was_admitted(ticket.status)));
    let passes = view.passes().map(|(_, good, pass)| (pass.status, good.has_used_pass()));
    let valid = tickets
        .chain(passes)
        .filter(|(status, _)| *status != TicketStatus::Void);
    if valid.map(|(_, is_used)| is_used).reduce(|all, is_used| all && is_used) == Some(true) {
        view.status = BookingStatus::Redeemed;
    }
    Ok(())
}

/// Builds the signed text for offline gates; see [`rotunda_booking::ticket_key`] for its format.
pub(crate) fn gate_bundle(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<Answer>, RowsError> {
    let Some(row) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let keys = read_row::<TicketKeys>(rows, venue)?.unwrap_or_default();
    let Some(signing) = keys.signing() else {
        return Ok(None);
    };
    let time: Timestamp = read_clock(rows)?.unwrap_or_default();
    let mut text = String::with_capacity(1024);
    // Writing to a `String` never fails.
    let _ = writeln!(text, "rotunda-gate-bundle 1");
    let _ = writeln!(text, "venue {} {venue}", row.slug);
    let _ = writeln!(text, "as-of {}", time.to_rfc3339(0));
    let _ = writeln!(text, "days {from} {to}");
    for key in crate::ticket_key::views::ticket_keys(&keys)
        .iter()
        .filter(|key| key.retired_at.is_none())
    {
        let public = key.public.iter().fold(String::new(), |mut hex, byte| {
            let _ = write!(hex, "{byte:02x}");
            hex
        });
        let _ = writeln!(text, "key {} {public}", key.key);
    }
    let first = Key::void(venue, from, 0);
    let last = Key::void(venue, ServiceDay(to.0.saturating_add(1)), 0);
    scan_rows::<VoidTickets>(rows, &first, &last, |key, tickets| {
        // The booking's number, then the numbers of its void tickets.
        let _ = write!(text, "void {}", keys::last_number(key).unwrap_or_default());
        for number in tickets.0 {
            let _ = write!(text, " {number}");
        }
        text.push('\n');
    })?;
    let signature = sign_bundle(&text, &signing.seed);
    Ok(Some(Answer::GateBundle {
        text,
        key: signing.key,
        signature,
    }))
}
