//! Extends the hold of a leg, because the buyer needs more time to pay. The order counts the extensions. A leg only
//! moves its deadline forward, so the step can be repeated or arrive late.

use rotunda_booking::catalogue::bounds::MAX_HOLD_MINUTES;
use rotunda_booking::orders::Leg;
use rotunda_booking::outcome::{BookingStatus, Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::legs::{booking_of, hold_again, link_of};
use crate::bookings::RecordId;
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};

/// Holds the places at least until `until`. If the hold has expired, takes them again at the old price, as a pin does.
/// A refusal changes nothing.
pub(super) fn extend(transaction: &mut Transaction<'_>, id: RecordId, until: Timestamp) -> Result<(), CommandError> {
    let mut booking = booking_of(transaction, id)?;
    match link_of(&booking, id)?.state {
        Leg::Held => {}
        Leg::Pinned | Leg::Finished => return Ok(()),
        Leg::Returned => {
            return Err(Refusal::new(RefusalCode::OrderState, "the order has ended; place a new one").into());
        }
    }
    let now = transaction.now;
    // The step is late, or this shard's clock is ahead. In the second case the pin takes the places again.
    if until <= now {
        return Ok(());
    }
    let until = until.min(now.plus_minutes(MAX_HOLD_MINUTES));
    if booking.status == BookingStatus::Held {
        if until <= booking.deadline {
            return Ok(());
        }
        outbox::emit_booking_event(transaction, id, Event::Extended);
    } else {
        if !hold_again(transaction, id.venue, &booking)? {
            let detail = "the places at a museum are no longer available; release the order, and place a new one";
            return Err(Refusal::new(RefusalCode::OrderState, detail).into());
        }
        booking.status = BookingStatus::Held;
        booking.ended_at = None;
        outbox::emit_booking_event(transaction, id, Event::Held);
    }
    // Otherwise the venue had ended the hold early, and the reminder of its deadline still exists.
    if until > booking.deadline {
        booking.deadline = until;
        transaction.deadlines_mut().add(id.venue, until, id.seq);
    }
    transaction.set_booking(id, booking)?;
    Ok(())
}
