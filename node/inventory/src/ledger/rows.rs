//! The row of a journal line.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Channel;
use rotunda_booking::ledger::{LedgerItem, LedgerLine, Posting, Reason};
use rotunda_booking::time::Timestamp;

use crate::catalogue::VenueRow;

/// A journal line as stored in a row.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct JournalEntry {
    pub(crate) reason: Reason,
    /// The booking's sequence number.
    pub(crate) booking: u64,
    pub(crate) at: Timestamp,
    pub(crate) channel: Channel,
    /// Number of places sold, less those taken back.
    pub(crate) places: i64,
    pub(crate) items: Vec<Item>,
    pub(crate) postings: Vec<Posting>,
    pub(crate) hash: [u8; 32],
}

/// A [`LedgerItem`] with numbers instead of names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Item {
    pub(crate) product: u16,
    pub(crate) unit: u16,
    pub(crate) quantity: i64,
    pub(crate) total: i64,
    pub(crate) tax: i64,
}

impl JournalEntry {
    /// The line as returned to clients.
    pub(crate) fn line(&self, venue: &VenueRow, number: u64) -> LedgerLine {
        LedgerLine {
            number,
            at: self.at,
            reason: self.reason,
            booking: self.booking,
            channel: self.channel,
            places: self.places,
            items: self
                .items
                .iter()
                .map(|item| LedgerItem {
                    product: venue.name(item.product).to_owned(),
                    unit: venue.name(item.unit).to_owned(),
                    quantity: item.quantity,
                    total: item.total,
                    tax: item.tax,
                })
                .collect(),
            postings: self.postings.clone(),
            hash: self.hash,
        }
    }
}
