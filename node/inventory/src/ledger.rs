//! The journal of each venue. [`rotunda_booking::ledger`] has the accounts, the lines and their hash chain.

mod apply;
mod read;
mod rows;

pub(crate) use self::apply::{
    Article, BookingPosting, SaleItem, Settlement, Transfer, post, post_difference, post_transfer,
};
pub(crate) use self::read::{first_line_since, journal, last_line, ledger};
pub(crate) use self::rows::{Item, JournalEntry};
