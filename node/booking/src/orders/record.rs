//! What the home of an order stores about it: the state that [`Order`] computes with, and the data that workers need
//! for the next step.

use super::{ExchangeAnswer, Instruction, Leg, Order, OrderId, OrderStatus, PaymentState, RefundState};
use crate::codec::wire::Wire;
use crate::command::{Channel, LineRequest, Payment};
use crate::ids::{BookingId, VenueNo};
use crate::outcome::{LineView, Refusal};
use crate::terms::{ProductTerms, Requester};
use crate::time::Timestamp;
use crate::vouchers::{DiscountTerms, Voucher};

/// An order as its home stores it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct OrderRecord {
    /// Random part of the order's id.
    pub secret: u64,
    /// The sales channel.
    pub channel: Channel,
    /// Id of the bundle that was sold.
    pub bundle: Option<String>,
    /// The bundle's units that were ordered, with their quantities. Empty without a bundle.
    pub bundle_units: Vec<(String, u32)>,
    /// Whether a contact of the buyer is stored, in a row of its own.
    pub has_contact: bool,
    /// Number of times that the order got another contact after its tickets, as far as these changes have events.
    pub contact_changes: u8,
    /// Log time at which the order was placed.
    pub created_at: Timestamp,
    /// Until when the buyer can pay.
    pub expires_at: Timestamp,
    /// The time to pay, in minutes: that of the home's catalogue when the order was placed.
    pub checkout_minutes: u32,
    /// Number of times that the time to pay was started again.
    pub extensions: u8,
    /// Log time at which the status last changed. Once the order is committed or being aborted: log time of its last
    /// progress of any kind.
    pub status_since: Timestamp,
    /// The state.
    pub state: Order,
    /// For each leg of the state: its venue and booking.
    pub legs: Vec<LegRecord>,
    /// For each payment of the state: its data at the provider.
    pub payments: Vec<PaymentRecord>,
    /// For each refund of the state: its data at the provider.
    pub refunds: Vec<RefundRecord>,
    /// For each exchange of the state: the new places.
    pub exchanges: Vec<ExchangeRecord>,
    /// For each debit of the state: what it takes from.
    pub debits: Vec<DebitSource>,
    /// The discount of the order's promo code.
    pub discount: Option<Box<OrderDiscount>>,
    /// Payments to read again, because their provider has news of them.
    pub news: Vec<u16>,
    /// Number of times that a provider had news of a payment. When a worker reports a payment, it includes the number
    /// from before it read the payment, so that news which arrived meanwhile is not lost.
    pub news_count: u32,
    /// When a worker should continue the order; `None` if nothing is left to do, for workers or for staff.
    pub due: Option<Timestamp>,
    /// Number of times that workers took over the order since its state last changed or a provider last had news.
    pub attempts: u8,
}

/// A leg of an order.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LegRecord {
    /// The venue.
    pub venue: VenueNo,
    /// The booking; `None` until the venue holds the places.
    pub booking: Option<BookingId>,
    /// Number of lines of the booking.
    pub lines: u16,
    /// The booking fees of `held_lines`, merged.
    #[wire(added = 120)]
    pub held_fees: Vec<crate::goods::GoodView>,
    /// The lines as they were held, so that showing an order without tickets needs no other shard. Empty once the order
    /// is done: from then on the lines can change, and only the booking has them.
    pub held_lines: Vec<LineView>,
}

/// A payment of an order at its provider.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PaymentRecord {
    /// Name of the provider in the routers' settings.
    pub provider: String,
    /// Where the buyer's browser goes after the payment.
    pub return_url: String,
    /// Whether the buyer pays in a form of the provider on the shop's own page.
    pub own_form: bool,
    /// Log time at which the buyer began the payment.
    pub began_at: Timestamp,
    /// The deadline of the order or exchange at that time. An extension leaves it unchanged, because a provider refuses
    /// a repeated request whose parameters differ.
    pub pay_until: Timestamp,
    /// The provider's id of the payment; `None` until the provider has created it.
    pub provider_id: Option<String>,
    /// The provider's page where the buyer pays.
    pub redirect_url: Option<String>,
    /// The provider's id of the transaction that moves the money.
    pub transaction_id: Option<String>,
    /// Whether the buyer disputes the payment at the bank.
    pub is_disputed: bool,
    /// [`OrderRecord::news_count`] of the newest read that was reported. Older reads do not change `is_disputed`.
    pub newest_read: u32,
    /// Number of the current round, which is part of the idempotency keys that the provider gets. A new round begins
    /// only after an answer that the provider would repeat for every request with the same key.
    pub round: u16,
    /// Log time at which the round began.
    pub round_began: Timestamp,
    /// The provider's fees for the payment, its refunds and its disputes, in the order in which they were reported.
    pub fees: Vec<Fee>,
}

/// A fee of a payment provider.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Fee {
    /// Id of the line in the provider's statement. A fee that is reported again has the same id, and is posted once.
    pub line: String,
    /// Amount in minor units of the order's currency; negative if the provider returns a fee.
    pub amount: i64,
}

/// A refund at its provider.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct RefundRecord {
    /// The provider's id of the refund.
    pub provider_id: Option<String>,
    /// Log time at which the refund's round began.
    pub round_began: Timestamp,
    /// Whether staff have confirmed that the buyer has the money, although the provider did not pay the refund.
    pub is_settled: bool,
}

/// An exchange of a leg's places for others.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct ExchangeRecord {
    /// The new places.
    pub lines: Vec<LineRequest>,
    /// Identifies the exchange at its leg, also after a backup was restored. The tickets' secrets are derived from it.
    pub nonce: u64,
    /// Until when the buyer can pay the difference in price.
    pub expires_at: Timestamp,
    /// Who has requested the exchange. Like `lines`, it is forgotten when the exchange has ended.
    #[wire(added = 128)]
    pub by: Requester,
    /// A leg that holds the new places until then; `None` if the venue holds none.
    pub held: Option<BookingId>,
}

/// What a debit takes from.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum DebitSource {
    /// A gift card or a promo code.
    #[wire(0)]
    Voucher(Voucher),
    /// A counter of the order's home.
    #[wire(1)]
    Counter(CounterPayment),
}

/// A payment for an order at a counter.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct CounterPayment {
    /// How the buyer paid.
    pub paid_by: Payment,
    /// How staff pay the next refund.
    pub refund_by: Payment,
    /// The part of its refunds that was not handed out, and that the venue owes the buyer; in minor units.
    pub owed: i64,
}

/// What a promo code took off an order when it was entered.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct OrderDiscount {
    /// Index of the code's debit.
    pub debit: u16,
    /// The sum, in minor units.
    pub amount: i64,
    /// The code's terms.
    pub terms: DiscountTerms,
    /// The amounts for each line of each leg. The legs get them with [`LegStep::Finish`](super::LegStep::Finish).
    pub lines: Vec<Vec<i64>>,
}

/// An order, as routers get it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct OrderView {
    /// Id of the order.
    pub id: OrderId,
    /// The reference that buyer and staff see. It is that of the first leg's booking.
    pub reference: String,
    /// The terms of the first leg's booking.
    #[wire(added = 128)]
    pub terms: Vec<ProductTerms>,
    /// Currency of all amounts, as an ISO 4217 code.
    pub currency: String,
    /// UTC offset of the first leg's venue at its slot, in minutes, for showing times.
    pub offset_minutes: i16,
    /// Log time of the state.
    pub time: Timestamp,
    /// The order.
    pub order: OrderRecord,
    /// The goods of the first leg's booking, without the codes of gift cards.
    pub goods: Vec<crate::goods::GoodView>,
}

/// A leg, as its own venue knows it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LegView {
    /// The booking.
    pub booking: BookingId,
    /// The order.
    pub order: OrderId,
    /// Index of the leg in the order.
    pub leg: u16,
    /// The leg's state.
    pub state: Leg,
    /// The answer to the step; `None` after `Acknowledge` and `Extend`, and after a claim, which is no step.
    pub reply: Option<LegReplyView>,
    /// What each cancellation by the venue itself was worth, in minor units, oldest first.
    pub cancelled_by_venue: Vec<i64>,
    /// How many of those the order knows.
    pub acknowledged: u16,
}

/// The answer of a leg to a step.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum LegReplyView {
    /// The answer to `Pin`, `Finish` or `Return`.
    #[wire(0)]
    Reply(super::LegReply),
    /// The lines of a cancellation were cancelled. They had cost this much, in minor units. The answer to
    /// `CheckCancel` if they were cancelled before.
    #[wire(1)]
    Cancelled(i64),
    /// The answer to an exchange, with the number of lines that the leg has now.
    #[wire(2)]
    Exchange(ExchangeAnswer, u16),
    /// The venue refused a cancellation or an exchange for this reason.
    #[wire(3)]
    Refused(Box<Refusal>),
    /// The answer to `Quote`: how much more the new places would cost, in minor units; negative if they cost less. The
    /// answer to `CheckCancel`: what the lines have cost.
    #[wire(4)]
    Quoted(i64),
    /// The answer to `Quote` if the terms charge fees: the difference, and the fees that it includes.
    #[wire(128)]
    QuotedWithFee(i64, i64),
}

/// An order or leg with something left to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct DueTask {
    /// The venue that stores it.
    pub venue: VenueNo,
    /// The order or leg.
    pub task: super::TaskId,
    /// When it was due.
    pub due: Timestamp,
}

/// Something that only a person can decide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attention {
    /// The provider could not deliver the refund with this index: pay it out in another way.
    RefundFailed(u16),
    /// The refund with this index is due, but the buyer disputes its payment at the bank, so it could pay twice.
    RefundOfDisputedPayment(u16),
    /// The order has something left to do since this moment, and workers have tried repeatedly.
    Stuck(Timestamp),
}

/// A payment that arrives up to this many minutes after the order expired still buys the places, if they are free.
pub const LATE_MINUTES: i64 = 60;
/// Maximum number of extensions of the time to pay. WCAG 2.2.1 requires at least ten.
pub const MAX_EXTENSIONS: u8 = 10;
/// How long the venues have to pin their legs, in minutes.
const PIN_MINUTES: i64 = 2;
/// Milliseconds after a change until a worker continues the order. Until then, the request that made the change carries
/// out the next steps, and a worker would only repeat them. Doubles with each attempt.
const FIRST_RETRY: i64 = 5_000;
/// Longest time between two attempts, in milliseconds.
const LAST_RETRY: i64 = 10 * 60_000;
/// After this many attempts, which take some ten minutes, the order is listed for staff.
const STUCK_ATTEMPTS: u8 = 7;
/// Milliseconds until the first read of a payment that waits for its buyer. Doubles with each read. Reads are rare,
/// because providers send a webhook when the buyer has paid, and limit the rate of requests.
const FIRST_READ: i64 = 60_000;
/// Milliseconds until the first read of a refund that is under way, which takes days. Doubles with each read.
const FIRST_REFUND_READ: i64 = 6 * 60 * 60_000;
/// Longest time between two reads of a refund, in milliseconds.
const LAST_REFUND_READ: i64 = 24 * 60 * 60_000;

impl OrderRecord {
    /// The steps to take now, in any order: those of the state, and payments to read again.
    #[must_use]
    pub fn instructions(&self) -> Vec<Instruction> {
        let mut instructions = self.state.instructions();
        for payment in &self.news {
            if !instructions.iter().any(|known| known.payment() == Some(*payment)) {
                instructions.push(Instruction::ReadPayment(*payment));
            }
        }
        instructions
    }

    /// Whether nothing is left to do except to wait for a buyer who has not paid yet, or for a provider that is paying
    /// a refund. Also true if nothing is left at all.
    #[must_use]
    pub fn is_waiting(&self) -> bool {
        self.news.is_empty() && self.state.instructions().iter().all(|step| self.waits(*step))
    }

    /// Whether a step only polls the provider: has the buyer paid, or has the refund arrived?
    #[must_use]
    pub fn waits(&self, step: Instruction) -> bool {
        match step {
            Instruction::ReadRefund(_) => true,
            Instruction::ReadPayment(payment) => self.state.payments[usize::from(payment)].state == PaymentState::Open,
            _ => false,
        }
    }

    /// Number of times that the time to pay can still be started again.
    #[must_use]
    pub const fn extensions_left(&self) -> u8 {
        MAX_EXTENSIONS.saturating_sub(self.extensions)
    }

    /// Whether an extension at the time `now` would be accepted.
    #[must_use]
    pub fn can_be_extended(&self, now: Timestamp) -> bool {
        self.state.can_be_paid() && now < self.expires_at && self.extensions_left() > 0
    }

    /// The deadline that an extension at the time `now` sets. Extensions do not add up.
    #[must_use]
    pub fn extended_until(&self, now: Timestamp) -> Timestamp {
        now.plus_minutes(i64::from(self.checkout_minutes))
    }

    /// What the venue owes the buyer: refunds that no counter has handed out, and those that the provider could not
    /// deliver.
    #[must_use]
    pub fn owed(&self) -> i64 {
        let at_counter = self.debits.iter().map(|source| match source {
            DebitSource::Counter(counter) => counter.owed,
            DebitSource::Voucher(_) => 0,
        });
        let refunds = self.state.refunds.iter().zip(&self.refunds);
        let failed = refunds.filter(|(refund, record)| refund.state == RefundState::Failed && !record.is_settled);
        failed.map(|(refund, _)| refund.amount).chain(at_counter).sum()
    }

    /// What a person has to decide about the order.
    #[must_use]
    pub fn attention(&self) -> Vec<Attention> {
        let mut found = Vec::new();
        for (index, (refund, record)) in (0u16..).zip(self.state.refunds.iter().zip(&self.refunds)) {
            let payment = self.payments.get(usize::from(refund.payment));
            match refund.state {
                RefundState::Failed if !record.is_settled => found.push(Attention::RefundFailed(index)),
                RefundState::Requested if payment.is_some_and(|payment| payment.is_disputed) => {
                    found.push(Attention::RefundOfDisputedPayment(index));
                }
                _ => {}
            }
        }
        if found.is_empty() && !self.is_waiting() && self.attempts >= STUCK_ATTEMPTS {
            found.push(Attention::Stuck(self.status_since));
        }
        found
    }

    /// The next moment at which the passing of time changes the state.
    pub fn deadline(&self) -> Option<Timestamp> {
        match self.state.status {
            OrderStatus::Open => Some(self.expires_at),
            OrderStatus::Lapsed => Some(self.expires_at.plus_minutes(LATE_MINUTES)),
            OrderStatus::Pinning => Some(self.status_since.plus_minutes(PIN_MINUTES)),
            OrderStatus::Done => {
                let exchange = self.exchanges.get(usize::from(self.state.unpaid_exchange()?));
                exchange.map(|exchange| exchange.expires_at)
            }
            _ => None,
        }
    }

    /// When a worker should continue the order.
    pub fn next_due(&self, now: Timestamp) -> Option<Timestamp> {
        let steps = self.state.instructions();
        let is_refund = |step: &Instruction| matches!(step, Instruction::ReadRefund(_));
        let pause = if !self.news.is_empty() {
            Some(self.pause(FIRST_RETRY, LAST_RETRY))
        } else if steps.is_empty() && self.attention().is_empty() {
            None
        } else if steps.iter().all(is_refund) {
            Some(self.pause(FIRST_REFUND_READ, LAST_REFUND_READ))
        } else if self.is_waiting() {
            Some(self.pause(FIRST_READ, LAST_RETRY))
        } else {
            Some(self.pause(FIRST_RETRY, LAST_RETRY))
        };
        let retry = pause.map(|pause| Timestamp(now.0.saturating_add(pause)));
        let deadline = self.deadline().map(|deadline| deadline.max(now));
        match (retry, deadline) {
            (Some(retry), Some(deadline)) => Some(retry.min(deadline)),
            (retry, deadline) => retry.or(deadline),
        }
    }

    /// The pause before the next attempt: it doubles each time, and is up to a quarter longer, so that the tasks of a
    /// failed provider do not all fall due at the same moment.
    fn pause(&self, first: i64, last: i64) -> i64 {
        let pause = (first << self.attempts.min(16)).min(last);
        pause + (self.secret % 256) as i64 * pause / 1_024
    }
}
