//! Payments, refunds and disputes in the domain's words. The same types serve every provider.

use rotunda_booking::orders::Fee;
use rotunda_booking::time::Timestamp;

use crate::money::Money;
use crate::secret::Secret;

/// An idempotency key that is older than this, in milliseconds (20 hours), counts as forgotten by the provider.
/// Providers keep keys for at least 24 hours; the difference is a safety margin.
const KEY_LIFE: i64 = 20 * 60 * 60 * 1_000;

/// A payment of an order. Both fields are sent to the provider, which stores them. So `order` is the number that staff
/// and buyer see, never the order's secret id.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct PaymentId {
    /// Number of the order.
    pub order: String,
    /// Number of the payment within its order, from 1.
    pub number: u32,
}

/// One attempt to carry out an instruction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The round, from 0. Attempts of one round have the same idempotency key.
    /// [`ProviderError`](crate::ProviderError) says when to begin the next one.
    pub round: u32,
    /// When the replicated log recorded the beginning of this round.
    pub round_began: Timestamp,
    /// The time now.
    pub now: Timestamp,
}

impl Attempt {
    /// Whether an earlier attempt may have had an effect that the idempotency key does not reveal: it was made in
    /// another round, or so long ago that the provider may have forgotten the key.
    #[must_use]
    pub fn must_read_first(&self) -> bool {
        self.round > 0 || self.now.0.saturating_sub(self.round_began.0) > KEY_LIFE
    }
}

/// A payment to create. Its fields, except `page`, come from the replicated log, so that every attempt sends the same request.
#[derive(Clone, Debug)]
pub struct NewPayment {
    /// The payment.
    pub id: PaymentId,
    /// What the buyer owes: more than zero.
    pub amount: Money,
    /// Names the order in the provider's dashboard, such as `Order 7K2M-9QXP`. No personal data.
    pub description: String,
    /// When the order expires. Providers may keep their page open for longer; the worker then voids the payment.
    pub expires_at: Timestamp,
    /// Where the buyer's browser goes afterwards, whether paid or not. The provider stores it, so it must not
    /// contain the order's id.
    pub return_url: String,
    /// Where the buyer pays.
    pub front_end: FrontEnd,
    /// What the provider's page shows. Empty with [`FrontEnd::Own`]: the caller's page knows it better.
    pub page: PageDetails,
}

/// Details for the provider's page. They come from the catalogue and the order's contact, so they can differ between two
/// attempts, or be missing. The provider then refuses the idempotency key, and a new round begins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PageDetails {
    /// The thing bought, in the buyer's language. It replaces [`NewPayment::description`] on the page.
    pub title: Option<String>,
    /// The buyer's language, as a canonical tag of BCP 47.
    pub language: Option<String>,
    /// The buyer's e-mail address, so that the buyer need not type it again.
    pub email: Option<Secret>,
}

/// Where a buyer enters card data: in both cases it goes from the browser to the provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrontEnd {
    /// On the provider's page. [`CreatedPayment::redirect_url`] is its address.
    Hosted,
    /// In a form of the provider on the caller's page, which needs [`CreatedPayment::client_secret`].
    Own,
}

/// A payment that the provider has created. Record `provider_id` in the replicated log before the buyer gets the
/// address: otherwise money could arrive for a payment that no router knows.
#[derive(Clone, Debug)]
pub struct CreatedPayment {
    /// The provider's id of the payment.
    pub provider_id: String,
    /// The page to pay at, with [`FrontEnd::Hosted`].
    pub redirect_url: Option<String>,
    /// What the provider's form needs to run on another page, with [`FrontEnd::Own`].
    pub client_secret: Option<Secret>,
}

/// A payment that the provider has created, as the replicated log has recorded it.
#[derive(Clone, Debug)]
pub struct PaymentRef {
    /// The payment.
    pub id: PaymentId,
    /// What the buyer owes. Another amount at the provider is an error.
    pub amount: Money,
    /// The provider's id of the payment.
    pub provider_id: String,
    /// [`Payment::transaction_id`] of an earlier answer. Without it, most calls cost one request more.
    pub transaction_id: Option<String>,
}

/// A payment as the provider reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payment {
    /// The state of the payment.
    pub state: PaymentState,
    /// The amount: owed while the payment is open, then authorised, then captured. It equals that of [`PaymentRef`];
    /// any other amount at the provider is an error.
    pub amount: Money,
    /// The provider's id of the transaction that moves the money. It exists only once the buyer has tried to pay.
    pub transaction_id: Option<String>,
    /// All refunds of a captured payment, the newest first. Empty in the answers to a capture and a void.
    pub refunds: Vec<Refund>,
    /// All disputes of a captured payment. Empty in the answers to a capture and a void.
    pub disputes: Vec<Dispute>,
    /// The fees for the payment and its disputes that the provider knows so far. Its statement has all fees.
    pub fees: Vec<Fee>,
}

/// The state of a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PaymentState {
    /// The buyer has not paid, and still can.
    Open,
    /// The buyer has paid, but the money is still on its way. It can arrive or fail, and until then it cannot be
    /// voided.
    Processing,
    /// The money is reserved on the buyer's card.
    Authorised {
        /// When the reservation ends, if the provider says so.
        capture_before: Option<Timestamp>,
    },
    /// The money was taken. Some methods of payment know no reservation and get here directly.
    Captured,
    /// No money was taken, and none can be.
    Voided,
}

/// Money to return.
#[derive(Clone, Debug)]
pub struct NewRefund {
    /// The captured payment.
    pub payment: PaymentRef,
    /// How much to return.
    pub amount: Money,
    /// Names of the cancelled lines, part of the idempotency key: two refunds of one payment are different if their
    /// lines are. An empty list stands for the whole payment, for example if it arrived too late. A line that is
    /// refunded twice, because its places were exchanged for cheaper ones two times, needs another name each time.
    pub lines: Vec<String>,
    /// The [marks](Refund::mark) of all refunds that the order has for this payment. If the provider has a refund with
    /// another mark, this one is refused: the order was restored from a backup, and may refund the same lines again.
    pub known_marks: Vec<String>,
}

/// A refund as the provider reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refund {
    /// The provider's id of the refund.
    pub provider_id: String,
    /// [`Instruction::mark`](crate::Instruction::mark) of the refund; `None` if it was made at the provider by hand.
    pub mark: Option<String>,
    /// How much.
    pub amount: Money,
    /// The state of the refund.
    pub state: RefundState,
    /// The provider's word for why it is pending or failed, such as `insufficient_funds`.
    pub reason: Option<String>,
}

/// The state of a refund.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefundState {
    /// On its way, which can take weeks, or waiting for the buyer to say where the money should go.
    Pending,
    /// Paid out. It can still fail, even weeks later.
    Succeeded,
    /// The money is back in the seller's account, and staff have to return it to the buyer in another way.
    Failed,
}

/// A buyer's objection at the bank.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dispute {
    /// The provider's id of the dispute.
    pub provider_id: String,
    /// The disputed amount.
    pub amount: Money,
    /// The state of the dispute.
    pub state: DisputeState,
    /// Whether the payment can still be refunded, as during a mere inquiry of the bank. If not, a refund would pay the
    /// buyer twice.
    pub is_refundable: bool,
}

/// The state of a dispute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisputeState {
    /// Undecided.
    Open,
    /// The seller keeps the money.
    Won,
    /// The buyer has the money back.
    Lost,
    /// Settled before it became a dispute. The refunds say whether money was returned.
    Prevented,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_count_as_forgotten_after_twenty_hours() {
        let hour: i64 = 60 * 60 * 1_000;
        let attempt = |round, hours| Attempt {
            round,
            round_began: Timestamp(1_000),
            now: Timestamp(1_000 + hours * hour),
        };
        assert!(!attempt(0, 0).must_read_first() && !attempt(0, 20).must_read_first());
        assert!(attempt(0, 21).must_read_first());
        assert!(attempt(1, 0).must_read_first());
        // If the clock was set back, the round seems to begin in the future. That does not mean that the key is
        // forgotten.
        assert!(!attempt(0, -5).must_read_first());
    }
}
