//! The events that change the state of an [`Order`](super::Order). A *leg* is the order's booking at one venue.

use super::debit::DebitKind;
use super::exchange::ExchangeAnswer;
use super::order::PaymentState;
use super::refund::RefundState;
use crate::codec::wire::Wire;

/// Something that happened to an order, reduced to what decides its state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Event {
    /// A venue holds the places of a leg.
    LegHeld {
        /// Index of the leg.
        leg: u16,
        /// Total in minor units.
        total: i64,
    },
    /// The buyer begins to pay.
    PaymentRequested {
        /// Amount in minor units.
        amount: i64,
    },
    /// A payment was read at its provider.
    PaymentRead {
        /// Index of the payment.
        payment: u16,
        /// Its state.
        state: PaymentState,
        /// The amount that is authorised or captured, in minor units.
        amount: i64,
    },
    /// The provider refused to capture a payment, and will always refuse.
    CaptureDeclined {
        /// Index of the payment.
        payment: u16,
    },
    /// An order with nothing left to pay is confirmed.
    ConfirmedFree,
    /// A venue answered an instruction for a leg.
    LegAnswered {
        /// Index of the leg.
        leg: u16,
        /// The answer.
        reply: super::LegReply,
    },
    /// A venue has not answered for two minutes while the legs were being pinned.
    PinningTimedOut,
    /// The buyer releases the order.
    Released,
    /// The time to pay is over.
    Lapsed,
    /// An hour has passed since the time to pay was over, so a payment no longer counts.
    LateTimeOver,
    /// The buyer or the staff cancel a leg or some of its lines.
    CancellationRequested {
        /// Index of the leg.
        leg: u16,
        /// The lines; empty for all.
        lines: Vec<u16>,
        /// Whether staff request it.
        by_staff: bool,
    },
    /// The buyer or the staff exchange the places of a leg.
    ExchangeRequested {
        /// Index of the leg.
        leg: u16,
    },
    /// A venue answered an exchange.
    ExchangeAnswered {
        /// Index of the exchange.
        exchange: u16,
        /// What the buyer had paid for it when the venue answered, in minor units.
        paid: i64,
        /// The answer.
        answer: ExchangeAnswer,
    },
    /// The time to pay the difference in price of an exchange is over.
    ExchangeExpired,
    /// A venue has cancelled the lines of a cancellation.
    LegCancelled {
        /// Index of the cancellation.
        cancellation: u16,
        /// What the lines had cost, in minor units.
        worth: i64,
    },
    /// A venue refused a cancellation.
    CancellationRefused {
        /// Index of the cancellation.
        cancellation: u16,
    },
    /// A venue has cancelled visits by itself.
    VenueCancelled {
        /// Index of the leg.
        leg: u16,
        /// The number that the leg gave this cancellation, from 0.
        number: u16,
        /// What the cancelled lines had cost, in minor units.
        worth: i64,
    },
    /// The buyer enters a gift card or a promo code, or pays what is due at a counter.
    DebitRequested {
        /// What the debit takes from.
        kind: DebitKind,
        /// The most that it should take.
        wanted: i64,
    },
    /// A voucher's venue has answered a debit.
    DebitTaken {
        /// Index of the debit.
        debit: u16,
        /// What it took; 0 if the venue refused.
        taken: i64,
        /// What a promo code takes off each leg, in minor units.
        discounts: Vec<i64>,
        /// The part of the order's price that gift cards cannot pay, in minor units.
        excluded: i64,
    },
    /// Credits of a debit were returned.
    DebitReturned {
        /// Index of the debit.
        debit: u16,
        /// What has been returned altogether.
        total: i64,
    },
    /// The provider answered a refund.
    RefundAnswered {
        /// Index of the refund.
        refund: u16,
        /// The refund's [round](super::Refund::round) when the request was sent.
        round: u16,
        /// The answer.
        answer: RefundAnswer,
    },
}

/// A provider's answer to a refund.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub enum RefundAnswer {
    /// The refund exists and has this state.
    #[wire(0, since = V3)]
    State(RefundState),
    /// An error that the provider stores under the idempotency key, after a read has shown that nothing was refunded.
    #[wire(1, since = V3)]
    StoredError,
}
