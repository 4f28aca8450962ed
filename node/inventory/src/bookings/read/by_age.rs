//! Finds the sequence numbers at which a search for bookings can begin or end. Log time never goes back, so bookings are
//! sorted by the time of their hold.

use std::ops::{ControlFlow, Range};

use rotunda_booking::catalogue::bounds::MAX_BOOK_AHEAD_DAYS;
use rotunda_booking::command::Visits;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::{DAY, Timestamp};

use crate::bookings::moved;
use crate::bookings::rows::{Record, RecordId};
use crate::keys::{self, Key};
use crate::ledger::SumsStart;
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::{checked_row, read_row};

/// A service day's slots begin within this time of its midnight in UTC.
const SLACK: i64 = 3 * DAY;

/// Maximum number of probes of one search. Without long runs of stored replies, it needs at most 48.
const MAX_PROBES: u32 = 128;

/// Maximum number of stored replies that one probe skips.
const MAX_SKIPPED: u32 = 64;

/// No booking with one of these visits has a lower sequence number than the result. Of dropped slots, only those from
/// `now` on count. `end` is the venue's next sequence number.
pub(crate) fn first_with_visits(
    rows: &dyn ReadRows,
    venue: VenueNo,
    visits: &Visits,
    now: Timestamp,
    end: u64,
) -> Result<u64, RowsError> {
    let (from, to) = match visits {
        Visits::Day(day) => {
            let midnight = i64::from(day.0) * DAY;
            (midnight - SLACK, midnight + SLACK)
        }
        Visits::Slot(slot) => (slot.start.0.saturating_sub(SLACK), slot.start.0),
        Visits::Dropped => (now.0.saturating_sub(SLACK), i64::MAX),
    };
    let earliest = Timestamp(from.saturating_sub(MAX_BOOK_AHEAD_DAYS * DAY));
    // Older rules did not record exchanges, which can have moved any booking to these visits. Every exchange posts a
    // journal line, so those without a record happened before the sums of the journal began.
    if read_row::<SumsStart>(rows, venue)?.is_none_or(|start| earliest <= start.at) {
        return Ok(1);
    }
    let oldest_moved = moved::oldest(rows, venue, Timestamp(from)..=Timestamp(to))?;
    Ok(first_held_since(rows, venue, earliest, end)?.start.min(oldest_moved))
}

/// A binary search for the first booking made at or after `earliest`. Bookings before the result are older, and those
/// after it are not. The range is empty, unless the search ended in a long run of stored replies, which have no time.
pub(crate) fn first_held_since(
    rows: &dyn ReadRows,
    venue: VenueNo,
    earliest: Timestamp,
    end: u64,
) -> Result<Range<u64>, RowsError> {
    let (mut low, mut high, mut attempt) = (1, end, 1_u32);
    for _ in 0..MAX_PROBES {
        if low >= high {
            break;
        }
        // The middle first. After probes that found only replies: a quarter, three quarters, an eighth, and so on.
        let from = low + ((u128::from(high - low) * u128::from(attempt.reverse_bits())) >> 32) as u64;
        (low, high, attempt) = match probe(rows, venue, from..high)? {
            Probe::Booking(seq, created_at) if created_at < earliest => (seq + 1, high, 1),
            Probe::Booking(..) | Probe::NoBooking => (low, from, 1),
            Probe::TooManyReplies => (low, high, attempt + 1),
        };
    }
    Ok(low..high)
}

/// The first booking in a range of sequence numbers.
enum Probe {
    /// Its number, and when it was made.
    Booking(u64, Timestamp),
    NoBooking,
    TooManyReplies,
}

fn probe(rows: &dyn ReadRows, venue: VenueNo, seqs: Range<u64>) -> Result<Probe, RowsError> {
    let record = |seq| Key::record(RecordId { venue, seq });
    let (mut found, mut skipped) = (Probe::NoBooking, 0);
    try_scan(rows, &record(seqs.start), &record(seqs.end), |key, value| {
        found = match (checked_row::<Record>(key, value)?, keys::last_number(key)) {
            (Record::Booking(booking), Some(seq)) => Probe::Booking(seq, booking.created_at),
            _ if skipped == MAX_SKIPPED => Probe::TooManyReplies,
            _ => {
                skipped += 1;
                return Ok(ControlFlow::Continue(()));
            }
        };
        Ok(ControlFlow::Break(()))
    })?;
    Ok(found)
}
