//! Bookings: holds, their confirmation, and what happens to them afterwards. Each operation has a file; begin with
//! `hold`. This file has the checks that they share. Bookings that belong to an order are changed by `orders`.

pub(crate) mod cancel;
pub(crate) mod cancel_visits;
pub(crate) mod confirm;
mod deadlines;
pub(crate) mod expire;
pub(crate) mod extend;
pub(crate) mod hold;
mod kept_prices;
mod line_visit;
mod moved;
mod read;
pub(crate) mod rebook;
pub(crate) mod release;
mod reversal;
mod rows;
mod settle;
mod ticket_issue;
mod tickets;
pub(crate) mod views;

use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::outcome::{BookingStatus, Outcome, Refusal, RefusalCode};

pub(crate) use self::cancel::{VenueCancellation, cancel_by_venue};
pub(crate) use self::confirm::sell;
#[cfg(test)]
pub(crate) use self::deadlines::DeadlineRow;
pub(crate) use self::deadlines::Deadlines;
pub use self::deadlines::next_deadline;
pub(crate) use self::hold::MAX_PERSONS;
pub(crate) use self::line_visit::{day_of, is_dropped, matches_visits, slot_of, ticket_terms};
pub(crate) use self::moved::OldestMoved;
pub(crate) use self::read::by_age::{first_held_since, first_with_visits};
pub(crate) use self::read::by_visit::bookings;
pub(crate) use self::read::revision::{booking_revision, calendar_entries};
pub(crate) use self::read::signed::signed_booking;
pub(crate) use self::read::{booking_answer, booking_by_reference};
pub(crate) use self::rebook::NewPlaces;
pub(crate) use self::rows::sale::Good;
pub(crate) use self::rows::{Booking, Line, Record, RecordId, StoredReply};
pub(crate) use self::settle::Counter;
pub(crate) use self::settle::OtherParts;
use crate::machine::{CommandError, Transaction};
use crate::orders;

/// Finds a booking by its id, and refuses to change one that belongs to an order. An id with a wrong secret is refused
/// exactly like an unknown one, so that the refusal does not reveal which bookings exist.
fn find_booking(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    id: BookingId,
) -> Result<(RecordId, Booking), CommandError> {
    let unknown = || Refusal::new(RefusalCode::UnknownBooking, "there is no such booking; check its id");
    if id.venue != venue {
        return Err(unknown().into());
    }
    let record_id = RecordId { venue, seq: id.seq };
    match transaction.record(record_id)? {
        Some(Record::Booking(booking)) if booking.secret == id.secret => {
            orders::refuse_legs(booking)?;
            Ok((record_id, booking.clone()))
        }
        _ => Err(unknown().into()),
    }
}

/// Refuses an operation on a booking that is not held.
pub(crate) fn must_be_held(status: BookingStatus) -> Result<(), Refusal> {
    let (code, detail) = match status {
        BookingStatus::Held => return Ok(()),
        BookingStatus::Confirmed => (
            RefusalCode::AlreadyConfirmed,
            "the booking is confirmed already; cancel it to give the places back",
        ),
        BookingStatus::Expired => (
            RefusalCode::HoldExpired,
            // Nodes store refusals with their text, and old and new nodes must store the same. So the wording of a
            // released refusal can change only together with the version of the rules.
            "the hold has run out and its places are free; hold anew",
        ),
        BookingStatus::Released => (RefusalCode::AlreadyReleased, "the hold was released; hold anew"),
        BookingStatus::Cancelled => (RefusalCode::AlreadyCancelled, "the booking was cancelled; hold anew"),
        BookingStatus::Redeemed => (RefusalCode::AlreadyAdmitted, "the visitors have been there"),
    };
    Err(Refusal::new(code, detail))
}

/// Stores a changed booking and returns it as the outcome.
fn store_booking(transaction: &mut Transaction<'_>, id: RecordId, booking: Booking) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    let view = views::booking(&catalogue.row, id, &booking);
    transaction.set_booking(id, booking)?;
    Ok(Outcome::Booking(view))
}
