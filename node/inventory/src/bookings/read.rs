//! Finds a booking by its id or its reference.

pub(super) mod by_age;
pub(super) mod by_visit;
pub(super) mod revision;
pub(super) mod signed;

use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::query::Answer;
use rotunda_booking::reference;

use super::rows::{Booking, Record, RecordId};
use super::views;
use crate::admission;
use crate::catalogue::read_catalogue;
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError};
use crate::values::read_row;

pub(crate) fn booking_answer(rows: &dyn ReadRows, booking: BookingId) -> Result<Option<Answer>, RowsError> {
    let id = RecordId {
        venue: booking.venue,
        seq: booking.seq,
    };
    let Some(Record::Booking(stored)) = read_row::<Record>(rows, id)? else {
        return Ok(None);
    };
    if stored.secret != booking.secret {
        return Ok(None);
    }
    current_booking(rows, id, &stored)
}

pub(crate) fn booking_by_reference(rows: &dyn ReadRows, venue: VenueNo, seq: u32) -> Result<Option<Answer>, RowsError> {
    let next = read_row::<Counters>(rows, venue)?.unwrap_or_default().next_seq;
    for seq in reference::candidates(seq, next) {
        let id = RecordId { venue, seq };
        if let Some(Record::Booking(stored)) = read_row::<Record>(rows, id)? {
            return current_booking(rows, id, &stored);
        }
    }
    Ok(None)
}

/// The current view of a booking, including its scans.
fn current_booking(rows: &dyn ReadRows, id: RecordId, stored: &Booking) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, id.venue)? else {
        return Ok(None);
    };
    let mut view = views::booking(&catalogue.row, id, stored);
    admission::apply_scans(rows, &catalogue, id, stored, &mut view)?;
    crate::terms::omit_lapsed(rows, &catalogue, stored, &mut view)?;
    Ok(Some(Answer::Booking(view)))
}
