//! Release: ends a hold on request, before `Expire` does, and frees its places.

use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::outcome::{BookingStatus, Outcome};

use super::{find_booking, must_be_held, store_booking};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::mutant::mutant;
use crate::outbox::{self, Event};

pub(crate) fn release(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: BookingId,
) -> Result<Outcome, CommandError> {
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
    if !(mutant!(ReleaseAfterExpiry) && booking.status == BookingStatus::Expired) {
        must_be_held(booking.status)?;
    }
    transaction.move_booking_places(venue, &booking, PlaceMove::Release)?;
    booking.status = BookingStatus::Released;
    booking.ended_at = Some(transaction.now);
    outbox::emit_booking_event(transaction, id, Event::Released);
    store_booking(transaction, id, booking)
}
