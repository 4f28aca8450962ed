//! Refunds of an order: their states at the provider, and which payments and debits get an amount back.

use super::debit::DebitKind;
use super::event::RefundAnswer;
use super::exchange::{Exchange, ExchangeState};
use super::order::Order;
use crate::codec::wire::Wire;

/// A refund of a captured payment, whole or in part.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Refund {
    /// Index of the payment.
    pub payment: u16,
    /// Amount in minor units.
    pub amount: i64,
    /// What it is for. An order has one refund for each purpose and payment.
    pub purpose: RefundPurpose,
    /// Number of the current round, which is part of the idempotency key that the provider gets. A new round begins
    /// only after an answer that the provider would repeat for every request with the same key, such as a stored error.
    /// After any other failure the key stays the same: a request that is still under way could otherwise refund the
    /// same amount twice.
    pub round: u16,
    /// The newest state that the provider reported.
    pub state: RefundState,
}

/// What a refund is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub enum RefundPurpose {
    /// The payment with this index bought nothing: the order was aborted, or another payment paid for it.
    #[wire(0)]
    Unused(u16),
    /// The cancellation with this index.
    #[wire(1)]
    Cancellation(u16),
    /// The exchange with this index: the new places cost less.
    #[wire(2)]
    Exchange(u16),
}

/// State of a refund. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum RefundState {
    /// No request was sent to the provider yet, or the provider has not answered.
    #[wire(since = V3)]
    Requested = 0,
    /// The provider has accepted it, and the money is under way.
    #[wire(since = V3)]
    Pending = 1,
    /// The buyer has the money.
    #[wire(since = V3)]
    Succeeded = 2,
    /// The provider could not deliver the money. This may happen weeks after it succeeded. Staff have to pay it out in
    /// another way.
    #[wire(since = V3)]
    Failed = 3,
}

impl Order {
    /// The part of a further refund that a counter would hand out.
    #[must_use]
    pub fn refund_at_counter(&self, amount: i64, reserved: i64) -> i64 {
        let mut after = self.clone();
        after.return_money(amount, RefundPurpose::Cancellation(u16::MAX), reserved);
        self.kept_of(DebitKind::Counter) - after.kept_of(DebitKind::Counter)
    }

    pub(super) fn refund_answered(&mut self, index: u16, round: u16, answer: RefundAnswer) {
        let Some(refund) = self.refunds.get_mut(usize::from(index)) else {
            return;
        };
        match answer {
            RefundAnswer::State(state) if state > refund.state => refund.state = state,
            RefundAnswer::StoredError if refund.state == RefundState::Requested && refund.round == round => {
                refund.round = refund.round.saturating_add(1);
            }
            _ => {}
        }
    }

    /// Records the refund of an amount. If the buyer has also paid for exchanges, it goes back to several payments, the
    /// newest first, and then to the debits. The payment for an exchange that is under way comes last, because it may
    /// not have bought anything yet. See [`Order::apply_reserving`] for `reserved`.
    pub(super) fn return_money(&mut self, amount: i64, purpose: RefundPurpose, reserved: i64) {
        if amount <= 0 || self.returns().any(|(known, _)| known == purpose) {
            return;
        }
        let paying = |state| {
            let exchanges = self.exchanges.iter().rev().filter(move |known| known.state == state);
            exchanges.filter_map(Exchange::payment)
        };
        let first: Vec<u16> = paying(ExchangeState::Done).chain(self.paid_by).collect();
        let last = paying(ExchangeState::Unpaid).collect();
        let mut left = amount;
        if reserved > 0 {
            let paid: i64 = first.iter().map(|payment| self.not_refunded(*payment)).sum();
            let free = (paid + self.kept_of(DebitKind::Counter) - reserved).max(0);
            left -= self.credit_newest(&[DebitKind::GiftCard], amount - free, |_| purpose);
        }
        left = self.refund_payments(first, left, purpose);
        left -= self.credit_money(left, |_| purpose);
        self.refund_payments(last, left, purpose);
    }

    /// Refunds up to `amount` to the payments, one after the other, and returns what is left of it.
    fn refund_payments(&mut self, payments: Vec<u16>, amount: i64, purpose: RefundPurpose) -> i64 {
        let mut left = amount;
        for payment in payments {
            let part = left.min(self.not_refunded(payment));
            self.add_refund(payment, part, purpose);
            left -= part;
        }
        left
    }

    /// The part of a payment that was not refunded.
    pub(super) fn not_refunded(&self, payment: u16) -> i64 {
        let refunds = self.refunds.iter().filter(|refund| refund.payment == payment);
        let refunded: i64 = refunds.map(|refund| refund.amount).sum();
        (self.payments[usize::from(payment)].amount - refunded).max(0)
    }

    pub(super) fn add_refund(&mut self, payment: u16, amount: i64, purpose: RefundPurpose) {
        let is_known = |refund: &Refund| (refund.purpose, refund.payment) == (purpose, payment);
        if amount > 0 && !self.refunds.iter().any(is_known) {
            self.refunds.push(Refund {
                payment,
                amount,
                purpose,
                round: 0,
                state: RefundState::Requested,
            });
        }
    }
}
