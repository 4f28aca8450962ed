//! Invoices and credit notes (*documents*). [`rotunda_booking::invoices`] has the types, and describes their life.

mod issue;
mod read;
mod recipient;
mod rounding;
mod rows;
#[cfg(test)]
mod script;

pub(crate) use self::issue::{Items, issue, rate_of};
pub(crate) use self::read::{answer, check_newest};
pub(crate) use self::recipient::{change_recipient, erase_recipient};
pub(crate) use self::rows::{BookingDocuments, DocumentCounters, RecipientHistory, RecipientRow, TaxBalances};
