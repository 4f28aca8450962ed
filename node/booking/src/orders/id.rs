//! The id of an order.

use std::fmt;
use std::str::FromStr;

use crate::codec::wire::Wire;
use crate::ids::{BookingId, IdError, VenueNo};

/// An order: the venue of its first leg, the sequence number of that leg's booking, and a secret of its own, because
/// the id alone authorizes paying, reading and cancelling the order. Written like a booking's id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct OrderId {
    /// The order's home: the venue of its first leg.
    pub venue: VenueNo,
    /// Sequence number of the first leg's booking.
    pub seq: u64,
    /// Random part, so that nobody can guess the id.
    pub secret: u64,
}

impl From<BookingId> for OrderId {
    fn from(BookingId { venue, seq, secret }: BookingId) -> Self {
        Self { venue, seq, secret }
    }
}

impl fmt::Display for OrderId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { venue, seq, secret } = *self;
        BookingId { venue, seq, secret }.fmt(f)
    }
}

impl FromStr for OrderId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        text.parse::<BookingId>().map(Self::from)
    }
}
