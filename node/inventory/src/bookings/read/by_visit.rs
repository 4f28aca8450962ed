//! Finds bookings by their visits: on a service day, in a slot, or in dropped slots (slots with sales that the
//! catalogue no longer has, because the day was closed or the opening hours changed).
//!
//! There is no index from slots to bookings. This query is rare, and every sale would have to maintain the index on
//! every replica. Instead, the query examines bookings in the order in which they were made. It starts with the first
//! one that can contain such a visit, and ends a page when its budget is spent.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use rotunda_booking::command::Visits;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::query::{Answer, BookedLine, BookedVisits, MAX_BOOKINGS};
use rotunda_booking::time::Timestamp;

use super::by_age::first_with_visits;
use crate::admission;
use crate::bookings::line_visit::{day_of, matches_visits, slot_of};
use crate::bookings::rows::{Booking, Record, RecordId};
use crate::bookings::views;
use crate::catalogue::{Catalogue, read_catalogue};
use crate::keys::{self, Key};
use crate::machine::Counters;
use crate::rows::{MeteredRows, PAGE_BUDGET, ReadRows, RowsError, try_scan};
use crate::slots::{Slot, SlotId};
use crate::values::{checked_row, read_clock, read_row};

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
    if *visits != Visits::Dropped || after > 0 || any_dropped(rows, venue, &catalogue, time)? {
        let first = match after {
            0 => first_with_visits(rows, venue, visits, time, end)?,
            _ => after.saturating_add(1),
        };
        let rows = &MeteredRows::new(rows, PAGE_BUDGET);
        let mut slots: BTreeMap<SlotId, Option<Slot>> = BTreeMap::new();
        let record = |seq| Key::record(RecordId { venue, seq });
        let visit = |key: &[u8], value: &[u8]| -> Result<ControlFlow<()>, RowsError> {
            let Some(seq) = keys::last_number(key) else {
                return Ok(ControlFlow::Continue(()));
            };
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
                    // The view below derives each ticket.
                    rows.charge(booking.lines.iter().map(|line| u64::from(line.places())).sum());
                    found.push((RecordId { venue, seq }, booking, lines));
                }
            }
            if found.len() < limit && !rows.is_spent() {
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

/// Whether the catalogue no longer has some future slot that has sales.
fn any_dropped(rows: &dyn ReadRows, venue: VenueNo, catalogue: &Catalogue, now: Timestamp) -> Result<bool, RowsError> {
    // The names do not say which of them were products, so each is tried.
    for (product, _) in (0..=u16::MAX).zip(&catalogue.row.names) {
        let key = |start| Key::slot(SlotId { venue, product, start });
        let (is_in_catalogue, mut any) = (catalogue.product_numbers.contains(&product), false);
        try_scan(rows, &key(now), &key(Timestamp(i64::MAX)), |key, value| {
            let slot = checked_row::<Slot>(key, value)?;
            any = slot.used() > 0 && (slot.dropped || !is_in_catalogue);
            Ok(if any {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            })
        })?;
        if any {
            return Ok(true);
        }
    }
    Ok(false)
}
