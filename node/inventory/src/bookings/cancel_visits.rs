//! Cancel visits: the venue cancels visits that cannot take place, for everybody who booked them. Confirmed bookings
//! lose the matching lines and are refunded, unless a visitor of these lines was admitted; holds end. The restrictions
//! on cancellations by visitors do not apply: the slot may have begun, and the remaining lines need not satisfy the
//! rules for a new booking.
//!
//! The caller finds the bookings with a query ([`crate::queries`]) and names a limited number in each command, so that
//! no log entry takes long.

use rotunda_booking::command::Visits;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::Reason;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::query::MAX_BOOKINGS;

use super::cancel::{VenueCancellation, cancel_by_venue};
use super::line_visit::{matches_visits, slot_of};
use super::rows::{Record, RecordId};
use crate::machine::{CommandError, Transaction};

pub(crate) fn cancel_visits(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    visits: &Visits,
    bookings: &[u64],
) -> Result<Outcome, CommandError> {
    if bookings.len() > MAX_BOOKINGS as usize {
        let detail = format!("at most {MAX_BOOKINGS} bookings at once; name the others in another command");
        return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
    }
    let catalogue = transaction.known_catalogue(venue)?;
    let (mut cancelled, mut released, mut admitted, mut refunded) = (0, 0, 0, 0_i64);
    for seq in bookings {
        let id = RecordId { venue, seq: *seq };
        let Some(Record::Booking(booking)) = transaction.record(id)? else {
            continue;
        };
        let booking = booking.clone();
        let mut lines = Vec::new();
        for (number, line) in booking.remaining_lines() {
            let slot = transaction.slot(slot_of(venue, line))?;
            if matches_visits(&catalogue, visits, line, slot.as_ref()) {
                lines.push(number);
            }
        }
        match cancel_by_venue(transaction, id, booking, &lines, Reason::Reversal)? {
            VenueCancellation::HoldEnded => released += 1,
            VenueCancellation::Cancelled { refund } => {
                cancelled += 1;
                refunded = refunded.saturating_add(refund);
            }
            VenueCancellation::Admitted => admitted += 1,
            VenueCancellation::Unaffected => {}
        }
    }
    Ok(Outcome::VisitsCancelled {
        cancelled,
        released,
        admitted,
        refunded,
    })
}
