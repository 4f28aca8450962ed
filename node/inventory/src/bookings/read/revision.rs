//! What a calendar file needs of a booking: the number of its changes, by which a calendar tells the newer of two
//! entries, and the visits that it has or had.

use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, LineView};
use rotunda_booking::query::Answer;

use crate::bookings::rows::{Booking, Lines, Record, RecordId};
use crate::bookings::views;
use crate::catalogue::VenueRow;
use crate::rows::{ReadRows, RowsError};
use crate::values::read_row;

pub(crate) fn booking_revision(rows: &dyn ReadRows, booking: BookingId) -> Result<Option<Answer>, RowsError> {
    answer(rows, booking, |names, id, stored| {
        // Former lines count too, so that a rebooking after a cancellation does not lower the number.
        let lines = sets_of_lines(stored).flatten();
        let cancellations =
            lines.filter(|line| line.cancelled).count() + usize::from(stored.status == BookingStatus::Cancelled);
        Answer::BookingRevision {
            booking: views::booking(names, id, stored),
            revision: (stored.past.len() + cancellations) as u32,
        }
    })
}

pub(crate) fn calendar_entries(rows: &dyn ReadRows, booking: BookingId) -> Result<Option<Answer>, RowsError> {
    answer(rows, booking, |names, _, stored| {
        let view =
            |lines: &Lines| -> Vec<LineView> { lines.iter().map(|line| views::line_view(names, line)).collect() };
        Answer::CalendarEntries(CalendarEntry::after(sets_of_lines(stored).map(view), stored.status))
    })
}

/// The lines before each exchange, and the current ones.
fn sets_of_lines(booking: &Booking) -> impl Iterator<Item = &Lines> {
    booking.past.iter().map(|issue| &issue.lines).chain([&booking.lines])
}

/// A wrong secret counts as an unknown booking.
fn answer(
    rows: &dyn ReadRows,
    BookingId { venue, seq, secret }: BookingId,
    of: impl FnOnce(&VenueRow, RecordId, &Booking) -> Answer,
) -> Result<Option<Answer>, RowsError> {
    let id = RecordId { venue, seq };
    let (Some(Record::Booking(stored)), Some(names)) =
        (read_row::<Record>(rows, id)?, read_row::<VenueRow>(rows, venue)?)
    else {
        return Ok(None);
    };
    Ok((stored.secret == secret).then(|| of(&names, id, &stored)))
}
