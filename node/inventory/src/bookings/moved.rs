//! Bookings that an exchange has moved to a day that was not on sale when they were made. A search for the bookings of a
//! day begins a year before that day, and learns here whether it must begin earlier. Such exchanges are rare, so the
//! table is small and no sale has to maintain it.

use std::ops::RangeInclusive;

use rotunda_booking::catalogue::bounds::MAX_BOOK_AHEAD_DAYS;
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Rules;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::{DAY, Timestamp};

use super::rows::{Booking, RecordId};
use crate::keys::{Key, Table};
use crate::machine::Transaction;
use crate::rows::{ReadRows, RowsError};
use crate::values::{Row, scan_rows};

/// The lowest sequence number among the bookings that were moved far to a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct OldestMoved(u64);

impl Row for OldestMoved {
    /// The venue, and the date in UTC as days since 1970.
    type Id = (VenueNo, u64);

    fn key((venue, date): Self::Id) -> Key {
        Key::numbered(Table::OldestMoved, venue, date)
    }
}

fn date_of(time: Timestamp) -> u64 {
    u64::try_from(time.0 / DAY).unwrap_or(0)
}

/// Records the new lines of an exchanged booking, as far as they are beyond the reach of a hold.
pub(super) fn remember(transaction: &mut Transaction<'_>, id: RecordId, booking: &Booking) -> Result<(), RowsError> {
    if transaction.rules < Rules::V4 {
        return Ok(());
    }
    let reach = booking.created_at.0.saturating_add(MAX_BOOK_AHEAD_DAYS * DAY);
    for line in booking.lines.iter().filter(|line| line.start.0 > reach) {
        let row = transaction.row_mut::<OldestMoved>((id.venue, date_of(line.start)))?;
        *row = Some(OldestMoved(row.map_or(id.seq, |known| known.0.min(id.seq))));
    }
    Ok(())
}

/// No recorded booking with a slot that starts in this period has a lower sequence number than the result.
pub(super) fn oldest(rows: &dyn ReadRows, venue: VenueNo, starts: RangeInclusive<Timestamp>) -> Result<u64, RowsError> {
    let [from, to] = [date_of(*starts.start()), date_of(*starts.end()) + 1].map(|date| OldestMoved::key((venue, date)));
    let mut oldest = u64::MAX;
    scan_rows::<OldestMoved>(rows, &from, &to, |_, moved| oldest = oldest.min(moved.0))?;
    Ok(oldest)
}
