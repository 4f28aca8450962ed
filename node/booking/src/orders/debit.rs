//! Debits: what pays for an order, or lowers its price, without a payment provider.
//!
//! The home records a debit first. A worker then takes it at the voucher's venue, and reports how much there was. From
//! then on the money belongs to the order, so there is nothing to pin or to confirm. Whatever the order does not need
//! becomes a [`Credit`], which a worker returns: everything if the order is aborted, the surplus if a payment covers more
//! than was due, and refunds that exceed the payments. Returns name a debit's total, so they can be repeated.
//!
//! A payment at a counter is a debit too. It is taken and returned at the home, without a worker.

use super::instructions::Instruction;
use super::order::{LegProgress, Order, OrderStatus};
use super::refund::RefundPurpose;
use crate::codec::wire::Wire;
use crate::money::Payable;
use crate::mutant::mutant;

/// What a debit takes from. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum DebitKind {
    /// A gift card.
    GiftCard = 0,
    /// A promo code. The debit's amount is one use.
    PromoCode = 1,
    /// Cash or a card at a counter of the order's home.
    Counter = 2,
}

/// A debit of an order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Debit {
    /// What it takes from.
    pub kind: DebitKind,
    /// The most that it should take, in minor units.
    pub wanted: i64,
    /// What it took: `None` until the voucher's venue has answered, and 0 if that refused.
    pub taken: Option<i64>,
    /// How much of its credits has been returned.
    pub returned: i64,
}

/// A part of a debit that goes back.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Credit {
    /// Index of the debit.
    pub debit: u16,
    /// Amount in minor units, or one use of a promo code.
    pub amount: i64,
    /// What it is for. [`RefundPurpose::Unused`] has the index of the debit.
    pub purpose: RefundPurpose,
}

impl Order {
    /// The sum of a debit's credits.
    #[must_use]
    pub fn credited(&self, debit: u16) -> i64 {
        let credits = self.credits.iter().filter(|credit| credit.debit == debit);
        credits.map(|credit| credit.amount).sum()
    }

    /// What a debit took, without its credits.
    #[must_use]
    pub fn kept(&self, debit: u16) -> i64 {
        let taken = self.debits.get(usize::from(debit)).and_then(|debit| debit.taken);
        taken.unwrap_or(0) - self.credited(debit)
    }

    /// What the order keeps of debits of one kind.
    #[must_use]
    pub fn kept_of(&self, kind: DebitKind) -> i64 {
        let of_kind = (0u16..).zip(&self.debits).filter(|(_, debit)| debit.kind == kind);
        of_kind.map(|(index, _)| self.kept(index)).sum()
    }

    /// What is left to pay while the order is open, in minor units.
    #[must_use]
    pub fn due(&self) -> i64 {
        (self.total() - self.kept_of(DebitKind::GiftCard) - self.kept_of(DebitKind::Counter)).max(0)
    }

    /// Whether a voucher's venue has not answered yet, so that the amount to pay may still change.
    #[must_use]
    pub fn is_debiting(&self) -> bool {
        self.debits.iter().any(|debit| debit.taken.is_none())
    }

    /// Whether a promo code has lowered the price.
    #[must_use]
    pub fn has_discount(&self) -> bool {
        self.kept_of(DebitKind::PromoCode) > 0
    }

    /// Whether the order itself was paid at a counter, and not only an exchange.
    #[must_use]
    pub fn was_paid_at_counter(&self) -> bool {
        let mut debits = (0u16..).zip(&self.debits);
        debits.any(|(index, debit)| debit.kind == DebitKind::Counter && !self.is_for_exchange(index))
    }

    /// Whether a debit pays the difference in price of an exchange.
    #[must_use]
    pub fn is_for_exchange(&self, debit: u16) -> bool {
        self.exchanges.iter().any(|exchange| exchange.debit() == Some(debit))
    }

    /// Records money that a counter has taken, and returns the index of its debit.
    pub fn add_counter_debit(&mut self, amount: i64) -> u16 {
        self.debits.push(Debit {
            kind: DebitKind::Counter,
            wanted: amount,
            taken: Some(amount),
            returned: 0,
        });
        self.debits.len() as u16 - 1
    }

    /// Lets gift cards pay a little less, if a provider cannot take what they leave.
    pub fn leave_payable(&mut self, payable: Payable) {
        let due = payable.at_least(self.due());
        if self.can_be_paid() && self.due() > 0 && due <= self.total() {
            self.keep_at_most(self.total() - due);
        }
    }

    /// Returns all that is left of a debit, without changing the price.
    pub fn release_debit(&mut self, debit: u16) {
        self.credit(debit, i64::MAX, RefundPurpose::Unused(debit));
    }

    /// What has reached gift cards again as refunds, without what the order never needed.
    #[must_use]
    pub fn refunded_to_gift_cards(&self) -> i64 {
        let mut refunded = 0;
        for (index, debit) in (0u16..)
            .zip(&self.debits)
            .filter(|(_, debit)| debit.kind == DebitKind::GiftCard)
        {
            let mut returned = debit.returned;
            for credit in self.credits.iter().filter(|credit| credit.debit == index) {
                let part = credit.amount.min(returned);
                returned -= part;
                refunded += if credit.purpose == RefundPurpose::Unused(index) {
                    0
                } else {
                    part
                };
            }
        }
        refunded
    }

    /// What goes back to payments and debits for a purpose, in minor units.
    #[must_use]
    pub fn returned_for(&self, purpose: RefundPurpose) -> i64 {
        let all = self.returns().filter(|(known, _)| *known == purpose);
        all.map(|(_, amount)| amount).sum()
    }

    /// Purpose and amount of all refunds and credits.
    pub(super) fn returns(&self) -> impl Iterator<Item = (RefundPurpose, i64)> {
        let refunds = self.refunds.iter().map(|refund| (refund.purpose, refund.amount));
        refunds.chain(self.credits.iter().map(|credit| (credit.purpose, credit.amount)))
    }

    /// One debit is under way at a time, because each gift card is charged what the earlier ones have left to pay.
    pub(super) fn debit_requested(&mut self, kind: DebitKind, wanted: i64) {
        if !self.can_be_paid() || self.is_debiting() {
            return;
        }
        let is_counter = kind == DebitKind::Counter;
        let wanted = if is_counter { self.due() } else { wanted };
        if wanted > 0 {
            self.debits.push(Debit {
                kind,
                wanted,
                taken: is_counter.then_some(wanted),
                returned: 0,
            });
        }
        if is_counter {
            self.status = OrderStatus::Pinning;
        }
    }

    /// `discounts` has the amount that a promo code takes off each leg. `excluded` is the part of the price that gift
    /// cards cannot pay.
    pub(super) fn debit_taken(&mut self, index: u16, taken: i64, discounts: &[i64], excluded: i64) {
        let had_discount = self.has_discount();
        let debit = self.debits.get_mut(usize::from(index));
        let Some(debit) = debit.filter(|debit| debit.taken.is_none()) else {
            return;
        };
        debit.taken = Some(taken.max(0));
        let is_code = debit.kind == DebitKind::PromoCode;
        let is_too_late = !matches!(self.status, OrderStatus::Open | OrderStatus::Lapsed);
        if is_too_late || is_code && (had_discount || discounts.iter().all(|discount| *discount == 0)) {
            self.credit(index, taken, RefundPurpose::Unused(index));
            return;
        }
        if is_code && taken > 0 {
            for (leg, discount) in self.legs.iter_mut().zip(discounts) {
                leg.total -= discount;
            }
        }
        self.keep_at_most(self.total() - excluded);
    }

    pub(super) fn debit_returned(&mut self, index: u16, total: i64) {
        let credited = self.credited(index);
        if let Some(debit) = self.debits.get_mut(usize::from(index)) {
            debit.returned = debit.returned.max(total.min(credited));
        }
    }

    /// Credits what gift cards and the counter have paid beyond `amount`.
    pub(super) fn keep_at_most(&mut self, amount: i64) {
        let surplus = self.kept_of(DebitKind::GiftCard) + self.kept_of(DebitKind::Counter) - amount.max(0);
        self.credit_money(surplus, RefundPurpose::Unused);
    }

    /// Credits up to `amount` to the debits that took money, the newest first, and returns how much that was.
    pub(super) fn credit_money(&mut self, amount: i64, purpose: impl Fn(u16) -> RefundPurpose) -> i64 {
        self.credit_newest(&[DebitKind::GiftCard, DebitKind::Counter], amount, purpose)
    }

    /// Like [`Order::credit_money`], for debits of these kinds.
    pub(super) fn credit_newest(
        &mut self,
        kinds: &[DebitKind],
        amount: i64,
        purpose: impl Fn(u16) -> RefundPurpose,
    ) -> i64 {
        let mut credited = 0;
        for index in (0..self.debits.len() as u16).rev() {
            if kinds.contains(&self.debits[usize::from(index)].kind) {
                credited += self.credit(index, amount - credited, purpose(index));
            }
        }
        credited
    }

    /// Credits all debits of an order that has failed. Not before all legs are returned, as with payments.
    pub(super) fn credit_if_aborted(&mut self) {
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        if self.status >= OrderStatus::Aborting && self.all_legs(LegProgress::Returned) && !mutant!(DebitKeptAfterAbort)
        {
            for index in 0..self.debits.len() as u16 {
                self.credit(index, i64::MAX, RefundPurpose::Unused(index));
            }
        }
    }

    pub(super) fn credit(&mut self, debit: u16, at_most: i64, purpose: RefundPurpose) -> i64 {
        let amount = at_most.min(self.kept(debit)).max(0);
        if amount > 0 {
            self.credits.push(Credit { debit, amount, purpose });
        }
        amount
    }

    /// A debit is taken even if the order has ended, because an earlier request may still be under way.
    pub(super) fn debit_instructions(&self, instructions: &mut Vec<Instruction>) {
        for (index, debit) in (0u16..).zip(&self.debits) {
            if debit.taken.is_none() {
                instructions.push(Instruction::TakeDebit(index));
            } else if debit.returned < self.credited(index) {
                instructions.push(Instruction::ReturnDebit(index));
            }
        }
    }
}
