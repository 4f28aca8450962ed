//! What buyers and a venue owe each other: the account `takings`, by booking. All of it needs version 4 of the rules.
//!
//! A venue derives the amounts from its journal when staff ask for them ([`OwedCommand::Update`]). So a sale costs
//! nothing more, and the list includes what earlier releases have posted.

use crate::codec::wire::Wire;
use crate::command::Payment;
use crate::time::Timestamp;

/// Maximum number of amounts in one answer.
pub const MAX_PAGE: u32 = 200;

/// A command about owed amounts.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum OwedCommand {
    /// Enter a limited number of further journal lines into the list.
    #[wire(0, since = V4)]
    Update,
    /// Record that an amount was paid, or will never be.
    #[wire(1, since = V4)]
    Settle {
        /// Sequence number of the booking or order.
        booking: u64,
        /// In minor units, above zero; `None` for all that is owed.
        amount: Option<i64>,
        /// How it was settled.
        by: SettledBy,
    },
}

impl OwedCommand {
    /// The command's name in the audit log.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Update => "update_owed",
            Self::Settle { .. } => "settle_owed",
        }
    }
}

/// How an owed amount was settled.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum SettledBy {
    /// In cash or by card.
    #[wire(0, since = V4)]
    Counter(Payment),
    /// By a transfer to or from the museum's bank account.
    #[wire(1, since = V4)]
    Transfer,
    /// The buyer got a gift card that was issued as a refund. Issuing it has posted the amount.
    #[wire(2, since = V4)]
    GiftCard,
    /// It will never be paid or collected.
    #[wire(3, since = V4)]
    WrittenOff,
}

/// The result of an [`OwedCommand`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum OwedOutcome {
    /// Journal lines were entered.
    #[wire(0)]
    Updated {
        /// Whether further lines may be waiting.
        more: bool,
    },
    /// An amount was settled.
    #[wire(1)]
    Settled {
        /// Who owed it.
        kind: OwedKind,
        /// What was settled, in minor units.
        amount: i64,
        /// What is still owed.
        left: i64,
    },
}

/// Who owes an amount. The numbers are stored, and give the order of the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum OwedKind {
    /// The venue owes a refund.
    Refund = 0,
    /// A refund went to a gift card that is blocked, so its holder cannot use the money.
    BlockedGiftCard = 1,
    /// The buyer has not paid.
    Unpaid = 2,
}

/// An amount that is owed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Owed {
    /// Who owes it.
    pub kind: OwedKind,
    /// Sequence number of the booking or order, or number of the gift card.
    pub number: u64,
    /// In minor units, above zero.
    pub amount: i64,
    /// Log time since which something is owed.
    pub since: Timestamp,
}

/// Selects owed amounts of a venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum OwedQuery {
    /// Those of the booking or order with this sequence number.
    #[wire(0)]
    Booking(u64),
    /// A page of all.
    #[wire(1)]
    Page {
        /// The `next` of the previous page; 0 for the first page.
        from: u64,
        /// Maximum number of amounts, up to [`MAX_PAGE`].
        limit: u32,
    },
}

/// The answer to an [`OwedQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct OwedPage {
    /// The amounts, by kind and number.
    pub owed: Vec<Owed>,
    /// Where the next page begins; `None` on the last page.
    pub next: Option<u64>,
    /// Whether the journal has lines that were not entered yet.
    pub is_behind: bool,
}
