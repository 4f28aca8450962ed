//! A provider's statement: the list of all money that has moved in the seller's account.

use rotunda_booking::orders::Fee;
use rotunda_booking::time::Timestamp;

use crate::money::Money;
use crate::payment::PaymentId;

/// Selects a page of a statement.
#[derive(Clone, Debug)]
pub struct StatementQuery {
    /// Beginning of the period.
    pub from: Timestamp,
    /// End of the period, exclusive.
    pub to: Timestamp,
    /// [`StatementPage::next`] of the previous page.
    pub cursor: Option<String>,
}

/// A page of a statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementPage {
    /// The lines about orders, newest first. Payouts, and payments of other programs, are left out, so a page can be
    /// empty although it is not the last one.
    pub lines: Vec<StatementLine>,
    /// Where the next page begins; `None` on the last page.
    pub next: Option<String>,
}

/// A movement of money that belongs to an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementLine {
    /// The payment that the movement belongs to.
    pub payment: PaymentId,
    /// [`Payment::transaction_id`](crate::payment::Payment::transaction_id) of that payment. After a restore, an order
    /// can give the number of a lost payment to a new one, and only this id tells them apart.
    pub transaction_id: Option<String>,
    /// The provider's id of the charge, refund or dispute, by which its dashboard finds it.
    pub provider_id: String,
    /// Why the money moved.
    pub kind: Movement,
    /// The amount before fees, in the order's currency. `kind` gives the direction.
    pub amount: Money,
    /// The provider's fee, if there is one.
    pub fee: Option<Fee>,
}

/// Why money moved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Movement {
    /// A payment was captured.
    Payment,
    /// A refund was paid.
    Refund,
    /// A refund could not be delivered, and its money came back.
    FailedRefund,
    /// The buyer's bank took the money back.
    Chargeback,
    /// The seller won a dispute, and the bank returned the money.
    ReversedChargeback,
}
