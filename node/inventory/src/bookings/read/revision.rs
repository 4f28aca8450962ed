//! A booking together with the number of its changes, by which a calendar tells the newer of two entries.

use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::query::Answer;

use crate::bookings::rows::{Record, RecordId};
use crate::bookings::views;
use crate::catalogue::VenueRow;
use crate::rows::{ReadRows, RowsError};
use crate::values::read_row;

/// A wrong secret counts as an unknown booking.
pub(crate) fn booking_revision(rows: &dyn ReadRows, booking: BookingId) -> Result<Option<Answer>, RowsError> {
    let BookingId { venue, seq, secret } = booking;
    let id = RecordId { venue, seq };
    let (Some(Record::Booking(stored)), Some(names)) =
        (read_row::<Record>(rows, id)?, read_row::<VenueRow>(rows, venue)?)
    else {
        return Ok(None);
    };
    // Former lines count too, so that a rebooking after a cancellation does not lower the number.
    let lines = stored.past.iter().flat_map(|issue| &issue.lines).chain(&stored.lines);
    let cancellations =
        lines.filter(|line| line.cancelled).count() + usize::from(stored.status == BookingStatus::Cancelled);
    Ok((stored.secret == secret).then(|| Answer::BookingRevision {
        booking: views::booking(&names, id, &stored),
        revision: (stored.past.len() + cancellations) as u32,
    }))
}
