//! Void tickets (cancelled or exchanged) by service day. Offline gates download this list, because the signature of a
//! void ticket is still valid.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::ServiceDay;

use crate::keys::Key;
use crate::values::Row;

/// Id of the row with a booking's void tickets for one service day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct VoidId {
    pub(crate) venue: VenueNo,
    pub(crate) day: ServiceDay,
    /// The booking's sequence number.
    pub(crate) seq: u64,
}

/// Numbers of the void tickets, sorted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct VoidTickets(pub(crate) Vec<u16>);

impl Row for VoidTickets {
    type Id = VoidId;

    fn key(id: VoidId) -> Key {
        Key::void(id.venue, id.day, id.seq)
    }

    fn is_empty_row(&self) -> bool {
        self.0.is_empty()
    }
}
