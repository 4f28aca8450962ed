//! The row of a cash drawer at a ticket counter: the payments and refunds since it was opened, and the cash counted
//! when it was closed.

use rotunda_booking::codec::CodecError;
use rotunda_booking::codec::wire::{Layout, Reader, Wire, Writer};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::Key;
use crate::values::{ROW_VERSION_2, ROW_VERSION_4, Row, name_digest};

/// Id of a drawer's row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DrawerId {
    pub(crate) venue: VenueNo,
    /// Digest of the drawer's id.
    pub(crate) drawer: u64,
}

impl DrawerId {
    /// The row of the drawer with this id.
    pub(crate) fn of(venue: VenueNo, drawer: &str) -> Self {
        Self {
            venue,
            drawer: name_digest(drawer),
        }
    }
}

/// A cash drawer, since it was last opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Drawer {
    pub(crate) name: String,
    pub(crate) opened_at: Timestamp,
    pub(crate) closed_at: Option<Timestamp>,
    /// Cash at opening, in minor units.
    pub(crate) float: i64,
    /// Cash received since opening.
    pub(crate) sales: i64,
    /// Cash refunded out of the drawer.
    pub(crate) given_back: i64,
    /// Cash put in without a sale, less what was taken out.
    pub(crate) moved: i64,
    /// Number of bookings paid into the drawer.
    pub(crate) bookings: u64,
    /// Cash counted at closing.
    pub(crate) counted: Option<i64>,
}

impl Drawer {
    /// Cash that the drawer should contain.
    pub(crate) fn expected(&self) -> i64 {
        self.float + self.sales - self.given_back + self.moved
    }
}

impl Wire for Drawer {
    const LAYOUT: &'static Layout = &Layout::Handwritten("Drawer");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.name);
        writer.put(&self.opened_at);
        writer.put(&self.closed_at);
        writer.put(&self.float);
        writer.put(&self.sales);
        writer.put(&self.bookings);
        writer.put(&self.counted);
        if self.row_version() >= ROW_VERSION_2 {
            writer.put(&self.given_back);
        }
        if self.row_version() == ROW_VERSION_4 {
            writer.put(&self.moved);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let drawer = Self {
            name: reader.take()?,
            opened_at: reader.take()?,
            closed_at: reader.take()?,
            float: reader.take()?,
            sales: reader.take()?,
            given_back: 0,
            moved: 0,
            bookings: reader.take()?,
            counted: reader.take()?,
        };
        Ok(match reader.version() {
            ROW_VERSION_2 => Self {
                given_back: reader.take()?,
                ..drawer
            },
            ROW_VERSION_4 => Self {
                given_back: reader.take()?,
                moved: reader.take()?,
                ..drawer
            },
            _ => drawer,
        })
    }
    fn row_version(&self) -> u8 {
        match (self.given_back, self.moved) {
            (0, 0) => 1,
            (_, 0) => ROW_VERSION_2,
            _ => ROW_VERSION_4,
        }
    }
}

impl Row for Drawer {
    type Id = DrawerId;

    fn key(id: DrawerId) -> Key {
        Key::drawer(id.venue, id.drawer)
    }
}
