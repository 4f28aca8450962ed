//! The journal of each venue. [`rotunda_booking::ledger`] has the accounts, the lines and their hash chain.

mod apply;
mod periods;
mod read;
mod rows;
mod sums;

pub(crate) use self::apply::{
    Article, BookingPosting, SaleItem, Settlement, Transfer, post, post_difference, post_transfer,
};
pub(crate) use self::periods::periods;
pub(crate) use self::read::{first_line_since, last_line, ledger};
pub(crate) use self::rows::JournalEntry;
pub(crate) use self::sums::{LedgerSums, SumsStart};
