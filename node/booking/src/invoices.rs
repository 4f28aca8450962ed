//! Invoices and credit notes (*documents*), from version 3 of the rules on.
//!
//! The log entry that posts a sale or a reversal to the ledger also issues its documents, so there is no
//! state in which one exists without the other. Each venue numbers its invoices and its credit notes from 1, by a
//! counter row. A document never changes: it refers to a stored copy of the catalogue (an *edition*) for the seller and
//! for names. Only its recipient is stored apart from it, encrypted, so that it can be erased ([`RecipientChange`]).
//!
//! Routers render documents as JSON and PDF from the answers to a [`DocumentQuery`].

mod document;
mod query;
mod recipient;

pub use self::document::{Corrected, Document, DocumentKind, DocumentLine, LineKind, Settled, TaxSum};
pub use self::query::{
    DocumentAnswer, DocumentPage, DocumentQuery, JournalLine, JournalPage, MAX_DOCUMENTS, MAX_RECIPIENTS,
};
pub use self::recipient::{Correction, MAX_CHANGES_BEFORE_SALE, MAX_CHANGES_BY_BUYER, RecipientChange};
use crate::reference::Reference;

/// The reference of a booking or an order, such as `TIDES-7QK2-M9`, from its venue's id and its sequence number.
#[must_use]
pub fn reference(venue: &str, seq: u64) -> String {
    Reference::new(venue, seq).to_owned()
}
