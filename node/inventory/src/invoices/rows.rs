//! The rows of documents. Documents and editions are appended and never read by a command. The other rows
//! here are cached, so issuing a document reads no row that may be unwritten.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Corrected, Correction, DocumentKind};
use rotunda_booking::orders::Contact;

use crate::bookings::RecordId;
use crate::keys::{Key, Table};
use crate::values::Row;

/// The key of a [`Document`](rotunda_booking::invoices::Document).
pub(super) fn document_key(venue: VenueNo, position: u64) -> Key {
    Key::numbered(Table::Document, venue, position)
}

/// The key of a copy of the catalogue.
pub(super) fn edition_key(venue: VenueNo, edition: u32) -> Key {
    Key::numbered(Table::Edition, venue, u64::from(edition))
}

/// How many documents and editions a venue has. A venue without documents has no such row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct DocumentCounters {
    pub(super) invoices: u64,
    pub(super) credit_notes: u64,
    pub(super) editions: u32,
    /// Revision of the catalogue in the newest edition.
    pub(super) revision: u64,
}

impl DocumentCounters {
    /// Position of the newest document.
    pub(super) fn last_position(&self) -> u64 {
        self.invoices + self.credit_notes
    }

    /// Takes the next serial of a kind.
    pub(super) fn next(&mut self, kind: DocumentKind) -> u64 {
        let count = match kind {
            DocumentKind::Invoice => &mut self.invoices,
            DocumentKind::CreditNote => &mut self.credit_notes,
        };
        *count += 1;
        *count
    }
}

impl Row for DocumentCounters {
    type Id = VenueNo;

    fn key(venue: VenueNo) -> Key {
        Key::numbered(Table::DocumentCounters, venue, 0)
    }
}

/// The documents of a booking. A booking without documents has no such row.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct BookingDocuments {
    /// Their positions, ascending.
    pub(super) positions: Vec<u64>,
    /// The invoice that has the booking's current tickets, if one does.
    pub(super) tickets: Option<Corrected>,
    /// The invoices of fees that were charged after the sale, each with the number of its first such line.
    #[wire(added = 120)]
    pub(super) later_fees: Vec<(u16, Option<Corrected>)>,
    /// The invoice that has the booking's goods, if one does. It is an older one after an exchange, which keeps them.
    pub(super) goods: Option<Corrected>,
}

impl Row for BookingDocuments {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::BookingDocuments, id.venue, id.seq)
    }
}

/// The recipient of the documents of a booking, or of the order that has this booking as its first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct RecipientRow {
    /// Name, address and tax id, encrypted; `None` once they are erased.
    pub(super) sealed: Option<Contact>,
    /// How often the buyer has set them since the sale.
    pub(super) changes: u8,
}

impl Row for RecipientRow {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::Recipient, id.venue, id.seq)
    }

    fn is_empty_row(&self) -> bool {
        *self == Self::default()
    }
}

/// The changes of a [`RecipientRow`], from version 4 of the rules on. The row exists once there has been a recipient.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct RecipientHistory {
    /// How often the buyer has set the recipient before the sale.
    pub(super) changes_before_sale: u8,
    /// The newest correction.
    pub(super) correction: Option<Correction>,
}

impl Row for RecipientHistory {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::RecipientHistory, id.venue, id.seq)
    }
}

/// What credit notes have left of a booking's invoices that round their tax once for each rate. It has no empty balances.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct TaxBalances(pub(crate) Vec<TaxBalance>);

/// What is left of one rate of an invoice.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct TaxBalance {
    /// The invoice's printed number.
    pub(super) invoice: String,
    pub(crate) rate: u32,
    /// Tax included.
    pub(crate) total: i64,
}

impl Row for TaxBalances {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::TaxBalances, id.venue, id.seq)
    }

    fn is_empty_row(&self) -> bool {
        self.0.is_empty()
    }
}
