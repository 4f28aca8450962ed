//! Finds bookings by their visits: on a service day, in a slot, or in dropped slots (slots with sales that the
//! catalogue no longer has, because the day was closed or the opening hours changed).
//!
//! There is no index from slots to bookings. This query is rare, and every sale would have to maintain the index on
//! every replica. Instead, the query examines bookings in the order in which they were made. It starts with the first
//! one that can contain such a visit, and examines a limited number for each page.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use rotunda_booking::catalogue::bounds::MAX_BOOK_AHEAD_DAYS;
use rotunda_booking::command::Visits;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::query::{Answer, BookedLine, BookedVisits, MAX_BOOKINGS};
use rotunda_booking::time::{DAY, Timestamp};

use crate::admission;
use crate::bookings::line_visit::{day_of, matches_visits, slot_of};
use crate::bookings::rows::{Booking, Record, RecordId};
use crate::bookings::views;
use crate::catalogue::{Catalogue, read_catalogue};
use crate::keys::{self, Key, Table};
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::slots::{Slot, SlotId};
use crate::values::{checked_row, read_clock, read_row, scan_rows};

/// Maximum number of records to examine for one page, which takes about a tenth of a second.
const MAX_EXAMINED: u32 = 65_536;

/// A service day's slots begin within this many days of its midnight in UTC.
const SLACK_DAYS: i64 = 3;

pub(crate) fn bookings(
    rows: &dyn ReadRows,
    venue: VenueNo,
    visits: &Visits,
    after: u64,
    limit: u32,
) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let time = read_clock(rows)?.unwrap_or_default();
    let end = read_row::<Counters>(rows, venue)?.unwrap_or_default().next_seq;
    let limit = limit.clamp(1, MAX_BOOKINGS) as usize;
    let mut found: Vec<(RecordId, Booking, Vec<BookedLine>)> = Vec::new();
    let mut next = None;
    // For dropped slots, only future visits matter.
    let visit_time = match visits {
        Visits::Day(day) => Some(Timestamp(i64::from(day.0) * DAY)),
        Visits::Slot(slot) => Some(slot.start),
        Visits::Dropped => (after > 0 || any_dropped(rows, venue, &catalogue, time)?).then_some(time),
    };
    if let Some(visit_time) = visit_time {
        let first = if after == 0 {
            first_held_since(rows, venue, earliest_hold(visit_time), end)?
        } else {
            after.saturating_add(1)
        };
        let mut slots: BTreeMap<SlotId, Option<Slot>> = BTreeMap::new();
        let mut examined = 0;
        let record = |seq| Key::record(RecordId { venue, seq });
        let visit = |key: &[u8], value: &[u8]| -> Result<ControlFlow<()>, RowsError> {
            let Some(seq) = keys::last_number(key) else {
                return Ok(ControlFlow::Continue(()));
            };
            examined += 1;
            if let Record::Booking(booking) = checked_row::<Record>(key, value)?
                && matches!(booking.status, BookingStatus::Held | BookingStatus::Confirmed)
            {
                let mut lines = Vec::new();
                for (number, line) in booking.remaining_lines() {
                    let id = slot_of(venue, line);
                    if *visits == Visits::Dropped && id.start < time {
                        continue;
                    }
                    let slot = match slots.get(&id) {
                        Some(slot) => *slot,
                        None => *slots.entry(id).or_insert(read_row::<Slot>(rows, id)?),
                    };
                    if matches_visits(&catalogue, visits, line, slot.as_ref()) {
                        let day = day_of(line, slot.as_ref());
                        lines.push(BookedLine { line: number, day });
                    }
                }
                if !lines.is_empty() {
                    found.push((RecordId { venue, seq }, booking, lines));
                }
            }
            if found.len() < limit && examined < MAX_EXAMINED {
                return Ok(ControlFlow::Continue(()));
            }
            next = Some(seq).filter(|seq| seq.saturating_add(1) < end);
            Ok(ControlFlow::Break(()))
        };
        if first < end {
            try_scan(rows, &record(first), &record(end), visit)?;
        }
    }
    let mut results = Vec::with_capacity(found.len());
    for (id, booking, lines) in found {
        let mut view = views::booking(&catalogue.row, id, &booking);
        admission::apply_scans(rows, &catalogue, id, &booking, &mut view)?;
        view.tickets.clear();
        view.hide_gift_cards();
        results.push(BookedVisits { booking: view, lines });
    }
    Ok(Some(Answer::Bookings {
        bookings: results,
        next,
        time,
    }))
}

/// No booking for a visit at this time was made earlier than the result.
pub(crate) const fn earliest_hold(visit: Timestamp) -> Timestamp {
    Timestamp(visit.0.saturating_sub((MAX_BOOK_AHEAD_DAYS + SLACK_DAYS) * DAY))
}

/// Whether the catalogue no longer has some future slot that has sales.
fn any_dropped(rows: &dyn ReadRows, venue: VenueNo, catalogue: &Catalogue, now: Timestamp) -> Result<bool, RowsError> {
    let (from, to) = Key::of_venue(Table::Slot, venue);
    let mut any = false;
    scan_rows::<Slot>(rows, &from, &to, |key, slot| {
        let is_in_catalogue =
            || keys::product_of(key).is_some_and(|product| catalogue.product_numbers.contains(&product));
        any |= slot.used() > 0
            && keys::last_time(key).is_some_and(|start| start >= now.0)
            && (slot.dropped || !is_in_catalogue());
    })?;
    Ok(any)
}

/// Finds the first booking made at or after `earliest`, by binary search: log time never goes back, so bookings are
/// sorted by it.
pub(crate) fn first_held_since(
    rows: &dyn ReadRows,
    venue: VenueNo,
    earliest: Timestamp,
    end: u64,
) -> Result<u64, RowsError> {
    let (mut low, mut high) = (1, end);
    while low < high {
        let middle = low + (high - low) / 2;
        match next_booking(rows, venue, middle, high)? {
            Some((seq, created_at)) if created_at < earliest => low = seq + 1,
            _ => high = middle,
        }
    }
    Ok(low)
}

/// The first booking in `from..to`, and when it was made. Records of stored replies, which have no time, are skipped.
fn next_booking(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: u64,
    to: u64,
) -> Result<Option<(u64, Timestamp)>, RowsError> {
    let record = |seq| Key::record(RecordId { venue, seq });
    let mut found = None;
    try_scan(rows, &record(from), &record(to), |key, value| {
        let Record::Booking(booking) = checked_row(key, value)? else {
            return Ok(ControlFlow::Continue(()));
        };
        found = keys::last_number(key).map(|seq| (seq, booking.created_at));
        Ok(ControlFlow::Break(()))
    })?;
    Ok(found)
}
