//! Footfall: how many people entered and left, by service day, hour and product.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::ServiceDay;

use crate::keys::Key;
use crate::values::Row;

/// Id of the footfall row for an hour of a service day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FootfallId {
    pub(crate) venue: VenueNo,
    /// Service day of the tickets.
    pub(crate) day: ServiceDay,
    /// Hours since 1970.
    pub(crate) hour: i64,
}

/// Entries and exits in one hour, by product.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct Footfall(pub(crate) Vec<ProductFootfall>);

/// Entries and exits of one product.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct ProductFootfall {
    /// Number of the product's id in [`VenueRow::names`](crate::catalogue::VenueRow::names).
    pub(crate) product: u16,
    pub(crate) entered: u32,
    pub(crate) left: u32,
    /// Tickets admitted for the first time.
    pub(crate) visitors: u32,
}

impl ProductFootfall {
    /// Counts of zero.
    pub(crate) fn zero(product: u16) -> Self {
        Self {
            product,
            entered: 0,
            left: 0,
            visitors: 0,
        }
    }
}

impl Row for Footfall {
    type Id = FootfallId;

    fn key(id: FootfallId) -> Key {
        Key::footfall(id.venue, id.day, id.hour)
    }

    fn is_empty_row(&self) -> bool {
        self.0.is_empty()
    }
}
