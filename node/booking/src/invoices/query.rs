//! Queries about documents, and their answers.

use super::{Correction, Document};
use crate::catalogue::VenueDefinition;
use crate::codec::wire::Wire;
use crate::ids::VenueNo;
use crate::ledger::LedgerLine;
use crate::orders::Contact;
use crate::time::Timestamp;

/// Maximum number of documents in a page, and of ledger lines in a page of the journal.
pub const MAX_DOCUMENTS: u32 = 500;

/// Maximum number of recipients in one answer.
pub const MAX_RECIPIENTS: usize = 50;

/// See [`Query::Documents`](crate::query::Query::Documents). Bookings are named without their secrets, so the router
/// must have authorized the caller.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum DocumentQuery {
    /// The documents of a period, oldest first. The answer is a [`DocumentPage`].
    #[wire(0)]
    Page {
        /// Start of the period, in log time.
        from: Timestamp,
        /// End of the period, exclusive.
        to: Timestamp,
        /// [`DocumentPage::next`] of the previous page, or 0.
        after: u64,
        /// Maximum number of documents.
        limit: u32,
    },
    /// All documents of a booking, oldest first. The answer is a [`DocumentPage`].
    #[wire(1)]
    OfBooking {
        /// The booking's sequence number.
        booking: u64,
    },
    /// The document with a printed number, in any case. The answer is a [`DocumentPage`] with one document or none.
    #[wire(2)]
    Number {
        /// The number.
        number: String,
    },
    /// The ledger lines of a period, with their documents. The answer is a [`JournalPage`].
    #[wire(3)]
    Journal {
        /// Start of the period, in log time.
        from: Timestamp,
        /// End of the period, exclusive.
        to: Timestamp,
        /// Only lines with a higher number.
        after: u64,
        /// Maximum number of lines.
        limit: u32,
    },
    /// The recipient of the documents of a booking, or of the order that has this booking as its first.
    #[wire(4)]
    Recipient {
        /// The booking's sequence number.
        booking: u64,
    },
    /// A page of the venue's recipients.
    #[wire(5)]
    Recipients {
        /// Only bookings with a higher sequence number.
        after: u64,
    },
    /// Like [`DocumentQuery::Recipient`], with its last correction. Needs version 4 of the rules.
    #[wire(60)]
    CorrectedRecipient {
        /// The booking's sequence number.
        booking: u64,
    },
}

/// The answer to a [`DocumentQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum DocumentAnswer {
    /// Documents.
    #[wire(0)]
    Page(DocumentPage),
    /// Ledger lines with their documents.
    #[wire(1)]
    Journal(JournalPage),
    /// The encrypted recipient; `None` if there is none, or if it was erased.
    #[wire(2)]
    Recipient(Option<Contact>),
    /// Encrypted recipients.
    #[wire(3)]
    Recipients {
        /// The recipients with the sequence numbers of their bookings, ascending.
        recipients: Vec<(u64, Contact)>,
        /// Where the next page begins; `None` on the last page.
        next: Option<u64>,
    },
    /// Like [`DocumentAnswer::Recipient`], with the last correction if there was one.
    #[wire(60)]
    CorrectedRecipient(Option<Contact>, Option<Correction>),
}

/// Documents, with the editions of the catalogue that they refer to.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct DocumentPage {
    /// The documents, oldest first.
    pub documents: Vec<Document>,
    /// The editions by number. They have only the products and goods that the documents name.
    pub editions: Vec<(u32, VenueDefinition)>,
    /// Where the next page begins; `None` if the period has no more documents. A page can be shorter than the limit and
    /// still have a successor.
    pub next: Option<u64>,
    /// Number of invoices that the venue has issued so far.
    pub invoices: u64,
    /// Number of credit notes that the venue has issued so far.
    pub credit_notes: u64,
}

impl DocumentPage {
    /// Finds an edition.
    #[must_use]
    pub fn edition(&self, edition: u32) -> Option<&VenueDefinition> {
        let found = self.editions.iter().find(|(number, _)| *number == edition);
        found.map(|(_, definition)| definition)
    }
}

/// Ledger lines with their documents.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct JournalPage {
    /// The lines, in order of number.
    pub lines: Vec<JournalLine>,
    /// Whether the period has more lines.
    pub more: bool,
    /// Number of the newest line in the ledger; 0 if it is empty.
    pub last: u64,
}

/// A ledger line with its documents.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct JournalLine {
    /// The line.
    pub line: LedgerLine,
    /// Home and sequence number of the order that the line concerns, if any.
    pub order: Option<(VenueNo, u64)>,
    /// The credit notes and the invoice that were issued with it.
    pub documents: Vec<Document>,
}
