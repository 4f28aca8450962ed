//! The rows of owed amounts. An amount of zero has no row.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::owed::{Owed, OwedKind};

use crate::keys::{Key, Table};
use crate::values::Row;

/// Id of an owed amount.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OwedId {
    pub(crate) venue: VenueNo,
    pub(crate) kind: OwedKind,
    pub(crate) number: u64,
}

impl OwedId {
    /// The two ids that the amount of a booking can have.
    pub(super) fn of_booking(venue: VenueNo, number: u64) -> [Self; 2] {
        [OwedKind::Refund, OwedKind::Unpaid].map(|kind| Self { venue, kind, number })
    }
}

impl Row for Owed {
    type Id = OwedId;

    /// The kind comes first, so that a few refunds are found among many unpaid sales. Numbers have at most 48 bits.
    fn key(id: OwedId) -> Key {
        Key::numbered(Table::Owed, id.venue, (id.kind as u64) << 48 | id.number)
    }
}

/// How far a venue's journal was entered into its owed amounts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct LinesRead {
    /// Number of the last line.
    pub(crate) through: u64,
}

impl Row for LinesRead {
    type Id = VenueNo;

    fn key(venue: VenueNo) -> Key {
        Key::numbered(Table::OwedLinesRead, venue, 0)
    }
}
