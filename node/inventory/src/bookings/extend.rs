//! Extend: restarts a hold's time limit, a few times at most. A hold can be extended after its deadline as long as no
//! `Expire` has ended it: the order in the log decides.

use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::{find_booking, must_be_held, store_booking};
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};

/// Maximum number of extensions, so that nobody can hold a place permanently without buying it.
const MAX_EXTENSIONS: u8 = 3;

pub(crate) fn extend(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: BookingId,
) -> Result<Outcome, CommandError> {
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    must_be_held(booking.status)?;
    if booking.extensions >= MAX_EXTENSIONS {
        let detail = format!("the hold was extended {MAX_EXTENSIONS} times already; confirm it or release it");
        return Err(Refusal::new(RefusalCode::ExtendLimit, detail).into());
    }
    let duration = booking.first_deadline.0.saturating_sub(booking.created_at.0);
    let deadline = Timestamp(transaction.now.0.saturating_add(duration));
    // If the hold was extended twice at the same log time, its reminder (see `deadlines`) exists already.
    if deadline != booking.deadline {
        booking.deadline = deadline;
        transaction.deadlines_mut().add(venue, deadline, id.seq);
    }
    booking.extensions += 1;
    outbox::emit_booking_event(transaction, id, Event::Extended);
    store_booking(transaction, id, booking)
}
