//! Exchanges of an order's places for others at the same venue.
//!
//! A venue exchanges the places of its leg in one log entry, and only if what the buyer has paid covers the difference
//! in price. So the leg is instructed first: it exchanges places that cost the same or less, and otherwise replies how
//! much they cost more. The buyer then pays the difference, and the leg is instructed again. If it refuses now, because
//! the places are gone, the money goes back. The visitors keep their old places until the exchange is done.

use super::order::{CancellationState, Order, OrderStatus, Payment, PaymentState};
use super::refund::RefundPurpose;
use crate::codec::wire::Wire;

/// Added to the index of a debit in [`Exchange::paid_by`]. An order has far fewer payments.
const FIRST_DEBIT: u16 = 0x8000;

/// An exchange of the places of one leg.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Exchange {
    /// Index of the leg.
    pub leg: u16,
    /// What the buyer has to pay first, in minor units: the difference in price, if the new places cost more.
    pub due: i64,
    /// What pays the difference: see [`Exchange::payment`] and [`Exchange::debit`].
    pub paid_by: Option<u16>,
    /// How far it is.
    pub state: ExchangeState,
}

impl Exchange {
    /// Index of the payment that pays the difference. The buyer may begin several, and the first paid one counts.
    #[must_use]
    pub fn payment(&self) -> Option<u16> {
        self.paid_by.filter(|index| *index < FIRST_DEBIT)
    }

    /// Index of the debit, if the difference was paid at a counter.
    #[must_use]
    pub fn debit(&self) -> Option<u16> {
        self.paid_by?.checked_sub(FIRST_DEBIT)
    }
}

/// State of an exchange. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum ExchangeState {
    /// The venue has not answered yet.
    Requested = 0,
    /// The new places cost more. The venue exchanges the places once the buyer has paid the difference.
    Unpaid = 1,
    /// The leg has the new places.
    Done = 2,
    /// The leg has the old places: the venue refused, or the buyer did not pay the difference in time.
    Void = 3,
}

/// A venue's answer to an exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub enum ExchangeAnswer {
    /// The leg has the new places. They cost this much more than the old ones, in minor units; negative if they cost
    /// less.
    #[wire(0, since = V3)]
    Done(i64),
    /// Nothing was exchanged, because the new places cost this much more.
    #[wire(1, since = V3)]
    CostsMore(i64),
    /// The venue refuses, for instance because the new places are sold out.
    #[wire(2, since = V3)]
    Refused,
}

impl Order {
    /// The exchange that is neither done nor void. An order has at most one.
    #[must_use]
    pub fn open_exchange(&self) -> Option<u16> {
        let is_open = |exchange: &Exchange| exchange.state < ExchangeState::Done;
        self.exchanges.iter().position(is_open).map(|index| index as u16)
    }

    /// The exchange whose difference in price the buyer can pay now.
    #[must_use]
    pub fn unpaid_exchange(&self) -> Option<u16> {
        let index = self.open_exchange()?;
        let exchange = &self.exchanges[usize::from(index)];
        (exchange.state == ExchangeState::Unpaid && exchange.paid_by.is_none()).then_some(index)
    }

    /// Number of exchanges and cancellations that were carried out: the `SEQUENCE` of the order's calendar entries.
    #[must_use]
    pub fn changes(&self) -> usize {
        let exchanges = (self.exchanges.iter()).filter(|known| known.state == ExchangeState::Done);
        let cancellations = (self.cancellations.iter()).filter(|known| known.state == CancellationState::Done);
        exchanges.count() + cancellations.count()
    }

    /// Number of exchanges that a leg has gone through. Each one numbers the leg's lines anew, from 0.
    #[must_use]
    pub fn exchanges_of(&self, leg: u16) -> u16 {
        let done = |exchange: &&Exchange| exchange.leg == leg && exchange.state == ExchangeState::Done;
        self.exchanges.iter().filter(done).count() as u16
    }

    /// Whether a venue may be exchanging places at this moment.
    #[must_use]
    pub fn is_exchanging(&self) -> bool {
        self.open_exchange().is_some() && self.unpaid_exchange().is_none()
    }

    /// Lets a debit of the counter pay the exchange that waits for the buyer's money.
    pub fn pay_exchange_with(&mut self, debit: u16) {
        if let Some(index) = self.unpaid_exchange() {
            self.exchanges[usize::from(index)].paid_by = Some(FIRST_DEBIT + debit);
        }
    }

    pub(super) fn exchange_requested(&mut self, leg: u16) {
        if self.status == OrderStatus::Done && !self.is_exchanging() && usize::from(leg) < self.legs.len() {
            self.give_up_exchange();
            self.exchanges.push(Exchange {
                leg,
                due: 0,
                paid_by: None,
                state: ExchangeState::Requested,
            });
        }
    }

    /// Ends an exchange that waits for the buyer's money. A payment that arrives later is returned.
    pub(super) fn give_up_exchange(&mut self) {
        if let Some(index) = self.unpaid_exchange() {
            self.exchanges[usize::from(index)].state = ExchangeState::Void;
        }
    }

    /// `paid` is what the buyer had paid for the exchange when the venue answered.
    pub(super) fn exchange_answered(&mut self, index: u16, paid: i64, answer: ExchangeAnswer, reserved: i64) {
        let Some(exchange) = self.exchanges.get_mut(usize::from(index)) else {
            return;
        };
        match (exchange.state, answer) {
            (ExchangeState::Requested | ExchangeState::Unpaid, ExchangeAnswer::Done(difference)) => {
                // Not the reported amount: a late request from before the payment gets the same answer.
                let paid = if exchange.paid_by.is_some() { exchange.due } else { 0 };
                exchange.state = ExchangeState::Done;
                let leg = usize::from(exchange.leg);
                self.legs[leg].total += difference;
                // The price can fall while the buyer pays the difference.
                self.return_money(paid - difference, RefundPurpose::Exchange(index), reserved);
            }
            (ExchangeState::Requested, ExchangeAnswer::CostsMore(due)) => {
                exchange.due = due;
                exchange.state = ExchangeState::Unpaid;
            }
            (ExchangeState::Requested, ExchangeAnswer::Refused) => exchange.state = ExchangeState::Void,
            // Not if the answer is late and from before the payment.
            (ExchangeState::Unpaid, ExchangeAnswer::Refused | ExchangeAnswer::CostsMore(_)) if paid > 0 => {
                exchange.state = ExchangeState::Void;
                if let (due, Some(debit)) = (exchange.due, exchange.debit()) {
                    // The refund of a venue's own cancellation may have taken from this debit meanwhile.
                    let missing = due - self.credit(debit, due, RefundPurpose::Unused(debit));
                    self.return_money(missing, RefundPurpose::Exchange(index), reserved);
                }
            }
            _ => {}
        }
    }

    /// Decides which payment pays the difference in price of the open exchange.
    pub(super) fn choose_exchange_payment(&mut self) {
        let Some(index) = self.open_exchange() else { return };
        let exchange = &self.exchanges[usize::from(index)];
        if exchange.state != ExchangeState::Unpaid || exchange.debit().is_some() {
            return;
        }
        let due = exchange.due;
        let pays = |payment: &Payment| {
            let is_paid = payment.state == PaymentState::Captured
                || payment.state == PaymentState::Authorised && !payment.declined;
            payment.exchange == Some(index) && payment.amount == due && is_paid
        };
        let chosen = exchange
            .paid_by
            .and_then(|payment| self.payments.get(usize::from(payment)));
        if !chosen.is_some_and(pays) {
            let found = self.payments.iter().position(pays);
            self.exchanges[usize::from(index)].paid_by = found.map(|payment| payment as u16);
        }
    }

    /// Whether a payment pays the difference in price of its exchange, or still can.
    pub(super) fn pays_exchange(&self, payment: u16) -> bool {
        let known = self
            .payments
            .get(usize::from(payment))
            .and_then(|payment| payment.exchange);
        let Some(exchange) = known.and_then(|exchange| self.exchanges.get(usize::from(exchange))) else {
            return false;
        };
        match exchange.state {
            ExchangeState::Unpaid => exchange.paid_by.is_none_or(|chosen| chosen == payment),
            ExchangeState::Done => exchange.paid_by == Some(payment),
            ExchangeState::Requested | ExchangeState::Void => false,
        }
    }

    /// Whether the venue should exchange the places of an exchange now.
    pub(super) fn can_be_exchanged(&self, exchange: &Exchange) -> bool {
        let paid_by = exchange
            .paid_by
            .and_then(|payment| self.payments.get(usize::from(payment)));
        match exchange.state {
            ExchangeState::Requested => true,
            ExchangeState::Unpaid => {
                exchange.debit().is_some() || paid_by.is_some_and(|payment| payment.state == PaymentState::Captured)
            }
            ExchangeState::Done | ExchangeState::Void => false,
        }
    }
}
