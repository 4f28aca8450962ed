//! The rows about passes, except for their scans (`visit`).

use rotunda_booking::catalogue::PassDefinition;
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::{VenueNo, big_endian};
use rotunda_booking::passes::{FirstEntry, PassCount};
use rotunda_booking::time::ServiceDay;

use crate::admission::TicketNo;
use crate::keys::{Key, Table};
use crate::values::Row;

/// At the issuer: the terms that a good has or once had. Bookings and codes name them by their number, so a pass keeps
/// its terms, and a hold does not copy a list of 300 venues.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct PassEdition {
    /// Id of the good.
    pub(super) good: String,
    pub(super) name: String,
    pub(super) terms: PassDefinition,
    /// Whether the present catalogue has these terms.
    pub(super) is_offered: bool,
    /// Day of the latest sale.
    pub(super) last_sale: Option<ServiceDay>,
}

impl Row for PassEdition {
    type Id = (VenueNo, u64);

    fn key((issuer, edition): Self::Id) -> Key {
        Key::numbered(Table::PassEdition, issuer, edition)
    }
}

/// At the issuer: what has happened to a pass since its sale.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct PassState {
    /// A copy of what the booking says, for gate bundles.
    pub(super) void: bool,
    /// The newest report of each venue.
    pub(super) entries: Vec<FirstEntry>,
}

impl PassState {
    pub(super) fn first_entry(&self) -> Option<ServiceDay> {
        self.entries.iter().filter_map(|entry| entry.day).min()
    }
}

/// Id of a [`PassState`]. The keys of an edition begin with its latest sales, so a gate bundle reads one range, and no
/// expired pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PassStateId {
    pub(super) edition: u64,
    pub(super) sold_on: ServiceDay,
    pub(super) pass: TicketNo,
}

impl PassStateId {
    /// The day of the sale, the booking's sequence number and the ticket's number in a key.
    pub(super) fn parts(key: &[u8]) -> Option<(ServiceDay, u64, u16)> {
        let end: &[u8; 10] = key.last_chunk()?;
        let sold_on = ServiceDay(i32::from(!(big_endian(&end[..2]) as u16)));
        Some((sold_on, big_endian(&end[2..8]), big_endian(&end[8..]) as u16))
    }
}

impl Row for PassState {
    type Id = PassStateId;

    fn key(id: PassStateId) -> Key {
        // Two bytes last until the year 2149.
        let age = !(id.sold_on.0.clamp(0, u16::MAX.into()) as u16);
        Key::pass(
            Table::PassState,
            id.pass.venue,
            (id.edition << 16) | u64::from(age),
            id.pass,
        )
    }
}

/// At the gate's venue: the days on which a pass has entered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct PassDays {
    /// Sorted.
    pub(super) days: Vec<ServiceDay>,
    /// See [`FirstEntry::revision`].
    pub(super) revision: u64,
}

impl Row for PassDays {
    type Id = (VenueNo, TicketNo);

    fn key((venue, pass): Self::Id) -> Key {
        Key::pass(Table::PassDays, venue, pass.venue.0.into(), pass)
    }
}

/// At the gate's venue: the entries of one day, sorted by issuer and good.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct PassCounts(pub(super) Vec<PassCount>);

impl Row for PassCounts {
    type Id = (VenueNo, ServiceDay);

    fn key((venue, day): Self::Id) -> Key {
        Key::pass_counts(venue, day)
    }

    fn is_empty_row(&self) -> bool {
        self.0.is_empty()
    }
}
