//! The state behind the limits of a catalogue: what each channel has taken of a slot with kept places, when a slot's
//! batches are released, and what is taken of the stock of goods. `bookings/hold/limits.rs` checks requests against it,
//! with the arithmetic of [`rotunda_booking::limits`].
//!
//! Code that takes a booking's places calls [`take`], and code that frees them calls [`release`].

mod slots;
pub(crate) mod stock;

use rotunda_booking::ids::VenueNo;

pub(crate) use self::slots::{ReleaseShifts, count_places, has_room, of_slot, release_shifts};
use crate::bookings::Booking;
use crate::catalogue::Catalogue;
use crate::machine::Transaction;
use crate::rows::RowsError;

/// Counts the remaining lines and goods of a booking, which have passed all checks.
pub(crate) fn take(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    booking: &Booking,
) -> Result<(), RowsError> {
    count_places(transaction, catalogue, venue, booking)?;
    booking
        .remaining_goods()
        .try_for_each(|(_, good)| stock::change(transaction, venue, good, u32::checked_add))
}

/// Returns what the selected lines and goods have taken, even if the catalogue no longer limits them.
pub(crate) fn release(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: &Booking,
    selected: &dyn Fn(u16) -> bool,
) -> Result<(), RowsError> {
    for (_, line) in booking.remaining_lines().filter(|(line, _)| selected(*line)) {
        // Saturates, because places that were sold before the product kept any were not counted.
        slots::change(transaction, venue, line, booking.channel, u32::saturating_sub)?;
    }
    let mut goods = booking.remaining_goods().filter(|(line, _)| selected(*line));
    goods.try_for_each(|(_, good)| stock::change(transaction, venue, good, u32::checked_sub))
}
