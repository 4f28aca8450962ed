//! The journal of sales and cancellations, with double-entry bookkeeping. The postings of each journal line sum to
//! zero. Lines are never changed; a cancellation adds a line of its own. Tax is posted separately from the net amount
//! for each item.
//!
//! Lines are numbered from 1 and form a hash chain: each contains a digest of itself and of the line before
//! ([`chain`]). An auditor who has kept one digest can verify that no earlier line was changed.

use sha2::{Digest, Sha256};

use crate::codec::wire::{Wire, Writer};
use crate::command::Channel;
use crate::time::Timestamp;

/// An account. Positive amounts are debits. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum Account {
    /// Money owed by buyers, or to them.
    Takings = 0,
    /// Sales, net of tax.
    Sales = 1,
    /// Tax owed to the authorities.
    Tax = 2,
    /// Cash in the drawers of counters.
    Cash = 3,
    /// Payments through the card terminals of counters.
    Card = 4,
    /// Differences found when counting a drawer: a surplus is a credit, a shortage a debit.
    CashDifference = 5,
    /// Money at payment providers.
    Provider = 6,
    /// Money between an order, whose payments are posted at its first venue, and its legs, whose sales are posted at
    /// their own venues. For each settled order, the postings of all venues to this account add up to zero.
    Clearing = 7,
    /// Fees that payment providers have charged.
    Fees = 8,
    /// Donations, net of tax.
    Donations = 9,
    /// What the museums owe the holders of gift cards. The postings of a network's venues add up to the balances.
    GiftCards = 10,
    /// Gift cards that the museum has given away, corrections of their balances, and owed amounts that were written off.
    Goodwill = 11,
    /// What cash payments were rounded by, because the currency has no coin for every minor unit.
    Rounding = 12,
    /// Cash outside of the drawers: what was taken out of them, less what was put in.
    Safe = 13,
    /// Transfers that have settled owed amounts.
    Bank = 14,
}

impl Account {
    /// All accounts.
    pub const ALL: &'static [Account] = &[
        Self::Takings,
        Self::Sales,
        Self::Tax,
        Self::Cash,
        Self::Card,
        Self::CashDifference,
        Self::Provider,
        Self::Clearing,
        Self::Fees,
        Self::Donations,
        Self::GiftCards,
        Self::Goodwill,
        Self::Rounding,
        Self::Safe,
        Self::Bank,
    ];

    /// The account's name in JSON responses, such as `cash_difference`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Takings => "takings",
            Self::Sales => "sales",
            Self::Tax => "tax",
            Self::Cash => "cash",
            Self::Card => "card",
            Self::CashDifference => "cash_difference",
            Self::Provider => "provider",
            Self::Clearing => "clearing",
            Self::Fees => "fees",
            Self::GiftCards => "gift_cards",
            Self::Goodwill => "goodwill",
            Self::Donations => "donations",
            Self::Rounding => "rounding",
            Self::Safe => "safe",
            Self::Bank => "bank",
        }
    }
}

/// Why a line was written. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum Reason {
    /// A booking was confirmed.
    Sale = 0,
    /// A booking, or some of its lines, were cancelled: the sale's postings with opposite signs.
    Reversal = 1,
    /// A booking was exchanged for other places: its old lines are reversed and its new ones sold.
    Exchange = 2,
    /// A tour was cancelled because it had too few visitors.
    TourCancelled = 3,
    /// A drawer was counted and closed.
    DrawerClosed = 4,
    /// An order or an owed amount was paid, or a payment in cash was rounded.
    Payment = 5,
    /// An order or an owed amount was refunded, a refund in cash was rounded, or a refund failed and is owed again.
    Refund = 6,
    /// A payment provider charged a fee for a payment, a refund or a dispute, or returned a fee.
    Fee = 7,
    /// Staff issued a gift card without selling it, or corrected its balance.
    GiftCard = 8,
    /// Cash was put into a drawer or taken out of it, without a sale.
    CashMoved = 9,
}

impl Reason {
    /// All reasons.
    pub const ALL: &'static [Reason] = &[
        Self::Sale,
        Self::Reversal,
        Self::Exchange,
        Self::TourCancelled,
        Self::DrawerClosed,
        Self::Payment,
        Self::Refund,
        Self::Fee,
        Self::GiftCard,
        Self::CashMoved,
    ];

    /// The reason's name in JSON responses, such as `tour_cancelled`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sale => "sale",
            Self::Reversal => "reversal",
            Self::Exchange => "exchange",
            Self::TourCancelled => "tour_cancelled",
            Self::DrawerClosed => "drawer_closed",
            Self::Payment => "payment",
            Self::Refund => "refund",
            Self::Fee => "fee",
            Self::GiftCard => "gift_card",
            Self::CashMoved => "cash_moved",
        }
    }
}

/// An amount posted to an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Posting {
    /// Index of the item in the journal line, from 0; also 0 if the posting belongs to no item.
    pub item: u16,
    /// The account.
    pub account: Account,
    /// Amount in minor units of the venue's currency.
    pub amount: i64,
}

/// One line of the journal, as returned to clients and as hashed.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LedgerLine {
    /// Number within the venue, from 1.
    pub number: u64,
    /// Time of the log entry that added the line.
    pub at: Timestamp,
    /// Reason for the posting.
    pub reason: Reason,
    /// The booking's sequence number; 0 if the line concerns no booking.
    pub booking: u64,
    /// Sales channel.
    pub channel: Channel,
    /// Number of places sold, less those taken back.
    pub places: i64,
    /// Items sold or taken back.
    pub items: Vec<LedgerItem>,
    /// Postings, which sum to zero.
    pub postings: Vec<Posting>,
    /// Hash of this line and all lines before it; see [`chain`].
    pub hash: [u8; 32],
}

/// Units (items of one ticket type) sold, or (with negative amounts) taken back.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LedgerItem {
    /// Product id; for goods, [`crate::goods::ledger_name`].
    pub product: String,
    /// Unit id, or the id of the good.
    pub unit: String,
    /// Quantity.
    pub quantity: i64,
    /// Total in minor units, tax included.
    pub total: i64,
    /// Tax contained in `total`.
    pub tax: i64,
}

/// Prefix of the hashed data.
const CONTEXT: &[u8] = b"rotunda ledger 1\0";

/// The digest of a line: SHA-256 over [`CONTEXT`], the digest of the previous line (zeros for the first), and the
/// encoded line with zeros in place of its own digest.
#[must_use]
pub fn chain(before: &[u8; 32], line: &LedgerLine) -> [u8; 32] {
    let mut writer = Writer::append_to(Vec::with_capacity(256));
    writer.raw(CONTEXT);
    writer.raw(before);
    writer.put(&LedgerLine {
        hash: [0; 32],
        ..line.clone()
    });
    Sha256::digest(writer.finish()).into()
}
