//! Finds bookings for a cashier or manager, newest first, and says how each was paid.

use std::ops::ControlFlow;

use rotunda_booking::command::Visits;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::query::MAX_BOOKINGS;
use rotunda_booking::reference::{self, Reference};
use rotunda_booking::staff::{BookingFilter, FoundBooking, PaidBy, StaffAnswer};
use rotunda_booking::time::{DAY, Timestamp};

use super::{Venue, newest_first};
use crate::admission;
use crate::bookings::{
    Booking, OtherParts, Record, first_held_since, first_with_visits, matches_visits, slot_of, views,
};
use crate::keys::Key;
use crate::ledger::{JournalEntry, first_line_since, last_line};
use crate::machine::Counters;
use crate::orders::ContactRow;
use crate::rows::{RowsError, try_scan};
use crate::slots::Slot;
use crate::values::{decode_row, read_row};

/// Maximum number of journal lines of the same millisecond among which a sale is looked for. There are more only if log
/// time stands still, after a clock was set back.
const MAX_SIMULTANEOUS_LINES: u64 = 4_096;

pub(super) fn search(
    venue: &Venue<'_>,
    filter: &BookingFilter,
    before: Option<u64>,
    limit: u32,
) -> Result<StaffAnswer, RowsError> {
    let next_seq = read_row::<Counters>(venue.rows, venue.number)?
        .unwrap_or_default()
        .next_seq;
    let since = |time| first_held_since(venue.rows, venue.number, time, next_seq);
    let (mut first, mut end) = (1, before.map_or(next_seq, |before| before.min(next_seq)));
    if let Some(visits) = &filter.visits {
        first = first_with_visits(venue.rows, venue.number, visits, venue.time, next_seq)?;
    }
    if let Some((from, to)) = filter.made {
        (first, end) = (first.max(since(from)?.start), end.min(since(to)?.end));
    }
    let limit = limit.clamp(1, MAX_BOOKINGS) as usize;
    let mut bookings = Vec::new();
    let next = newest_first(venue, first..end, |seq, booking| {
        if !matches(venue, filter, seq, &booking)? {
            return Ok(ControlFlow::Continue(()));
        }
        if !filter.with_contact {
            bookings.push(found(venue, seq, &booking)?);
        } else if let Some(ContactRow(contact)) = read_row(venue.rows, venue.record(seq))? {
            bookings.push(FoundBooking {
                contact: Some(contact),
                ..found(venue, seq, &booking)?
            });
        }
        Ok(if bookings.len() < limit {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        })
    })?;
    Ok(StaffAnswer::Bookings { bookings, next })
}

pub(super) fn by_numbers(venue: &Venue<'_>, seqs: &[u64]) -> Result<StaffAnswer, RowsError> {
    let mut bookings = Vec::new();
    for seq in seqs.iter().take(MAX_BOOKINGS as usize) {
        if let Some(Record::Booking(booking)) = read_row(venue.rows, venue.record(*seq))? {
            bookings.push(found(venue, *seq, &booking)?);
        }
    }
    Ok(StaffAnswer::Bookings { bookings, next: None })
}

/// Checks the conditions, as far as they need no contact.
fn matches(venue: &Venue<'_>, filter: &BookingFilter, seq: u64, booking: &Booking) -> Result<bool, RowsError> {
    let has_fragment = |fragment: &String| {
        let whole = reference::fragment(&Reference::new(&venue.catalogue.row.slug, seq));
        whole.is_some_and(|whole| whole.contains(fragment))
    };
    if matches!(booking.status, BookingStatus::Expired | BookingStatus::Released)
        || filter
            .made
            .is_some_and(|(from, to)| !(from..to).contains(&booking.created_at))
        || filter.with_contact && booking.order.is_none()
        || !filter.reference.as_ref().is_none_or(has_fragment)
    {
        return Ok(false);
    }
    let Some(visits) = &filter.visits else { return Ok(true) };
    for line in &booking.lines {
        // Reading a slot is slow, and a service day's slots begin within three days of its midnight in UTC.
        let is_candidate = match visits {
            Visits::Day(day) => line.start.0.abs_diff(i64::from(day.0) * DAY) < 3 * DAY.unsigned_abs(),
            Visits::Slot(slot) => slot.start == line.start,
            Visits::Dropped => line.start >= venue.time,
        };
        if is_candidate {
            let slot = read_row::<Slot>(venue.rows, slot_of(venue.number, line))?;
            if matches_visits(venue.catalogue, visits, line, slot.as_ref()) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

fn found(venue: &Venue<'_>, seq: u64, booking: &Booking) -> Result<FoundBooking, RowsError> {
    let id = venue.record(seq);
    let mut view = views::booking(&venue.catalogue.row, id, booking);
    admission::apply_scans(venue.rows, venue.catalogue, id, booking, &mut view)?;
    venue.rows.charge(view.tickets.len() as u64);
    view.tickets.clear();
    view.hide_gift_cards();
    let paid_by = match (booking.confirmed_at, &booking.order, &booking.cash) {
        (None, ..) => None,
        (_, Some(_), _) => Some(PaidBy::Order),
        (_, _, Some(cash)) if !cash.drawer.is_empty() => {
            let drawer = cash.drawer.clone();
            Some(match read_row::<OtherParts>(venue.rows, id)? {
                Some(parts) if parts.by_card > 0 => {
                    let card = (view.total - cash.amount).max(0);
                    PaidBy::Split { drawer, card }
                }
                _ => PaidBy::Cash(Some(drawer)),
            })
        }
        (Some(at), ..) => paid_by_journal(venue, seq, at)?,
    };
    Ok(FoundBooking {
        booking: view,
        people: booking
            .remaining_lines()
            .map(|(_, line)| u64::from(line.places()))
            .sum(),
        paid_by,
        order: booking.order.as_ref().map(|link| (link.order.venue, link.order.seq)),
        contact: None,
    })
}

/// A booking does not record a payment by card, but the journal line of its sale does. `None` if that is not found.
fn paid_by_journal(venue: &Venue<'_>, seq: u64, sold_at: Timestamp) -> Result<Option<PaidBy>, RowsError> {
    let lines = 1..=last_line(venue.rows, venue.number)?;
    let first = first_line_since(venue.rows, venue.number, sold_at, lines)?;
    let [from, to] = [first, first + MAX_SIMULTANEOUS_LINES].map(|number| Key::ledger(venue.number, number));
    let mut paid_by = None;
    try_scan(venue.rows, &from, &to, |key, value| {
        let entry: JournalEntry = decode_row(key, value)?;
        if (entry.booking, entry.reason) == (seq, Reason::Sale) {
            let mut accounts = entry.postings.iter().map(|posting| posting.account);
            let account = accounts.find(|account| matches!(account, Account::Card | Account::Cash));
            paid_by = Some(match account {
                Some(Account::Card) => PaidBy::Card,
                Some(_) => PaidBy::Cash(None),
                None => PaidBy::Nothing,
            });
        }
        Ok(if paid_by.is_some() || entry.at > sold_at {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        })
    })?;
    Ok(paid_by)
}
