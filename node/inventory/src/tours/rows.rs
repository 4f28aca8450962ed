//! Tours with a minimum size, listed by the time of their cutoff, with the bookings that may have to be cancelled.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::Key;
use crate::values::Row;

/// Id of a tour. The cutoff determines the start, so a product has one tour for each cutoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TourId {
    pub(crate) venue: VenueNo,
    /// Time of the cutoff, at which it is decided whether the tour takes place.
    pub(crate) due: Timestamp,
    /// Number of the product's id in [`VenueRow::names`](crate::catalogue::VenueRow::names).
    pub(crate) product: u16,
}

/// A tour with bookings.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Tour {
    /// Start of the tour's slot.
    pub(crate) start: Timestamp,
    /// Sequence numbers of bookings that have or had places in the tour, in the order in which they first got them.
    pub(crate) bookings: Vec<u64>,
}

impl Row for Tour {
    type Id = TourId;

    fn key(id: TourId) -> Key {
        Key::tour(id.venue, id.due, id.product)
    }
}
