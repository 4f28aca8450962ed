//! The state of an order, and how events change it. The shard of the order's first venue (its *home*) stores this
//! state. The order's bookings at its venues are its *legs*.
//!
//! Events are reports of a worker or requests of the buyer. They may arrive late, twice or out of order, so each one is
//! applied only if it still moves the order forward, and is ignored otherwise.

use super::debit::{Credit, Debit, DebitKind};
use super::event::Event;
use super::exchange::{Exchange, ExchangeState};
use super::refund::{Refund, RefundPurpose};
use crate::codec::wire::Wire;
use crate::ids::TicketId;
use crate::mutant::mutant;

/// State of an order. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum OrderStatus {
    /// The places are held, and the buyer may pay.
    Open = 0,
    /// The time to pay is over. A payment that arrives within the next hour still counts.
    Lapsed = 1,
    /// A payment is authorised or captured. The legs are being pinned, so that they cannot expire.
    Pinning = 2,
    /// All legs are pinned, and the payment is being captured.
    Capturing = 3,
    /// The money is captured, so the legs will be confirmed whatever happens.
    Committed = 4,
    /// All legs are confirmed, and the tickets are valid.
    Done = 5,
    /// The order has failed or was released. Legs are being returned, and payments voided or refunded.
    Aborting = 6,
    /// Nothing is held, and no money is kept.
    Aborted = 7,
}

/// A leg, as far as the order's home knows it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct OrderLeg {
    /// Total in minor units, from the leg's venue.
    pub total: i64,
    /// How far the leg is.
    pub progress: LegProgress,
}

/// How far a leg is. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum LegProgress {
    /// Its venue has not reported a hold yet.
    Requested = 0,
    /// Its places are held.
    Held = 1,
    /// Its places can no longer expire.
    Pinned = 2,
    /// It is confirmed and has tickets.
    Finished = 3,
    /// Its places are free again.
    Returned = 4,
}

/// A payment for the order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Payment {
    /// Amount in minor units.
    pub amount: i64,
    /// The newest state that the provider reported.
    pub state: PaymentState,
    /// Whether the provider refused the capture for good, or the buyer has removed a voucher since the payment began.
    /// The payment is then voided.
    pub declined: bool,
    /// Index of the exchange whose difference in price it pays; `None` if it pays for the order itself.
    pub exchange: Option<u16>,
}

/// State of a payment at its provider. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum PaymentState {
    /// No request was sent to the provider yet, or the provider has not answered.
    #[wire(since = V3)]
    Requested = 0,
    /// The buyer can pay.
    #[wire(since = V3)]
    Open = 1,
    /// The money is reserved.
    #[wire(since = V3)]
    Authorised = 2,
    /// The buyer has been charged. Final; refunds are recorded separately.
    #[wire(since = V3)]
    Captured = 3,
    /// The payment expired or was cancelled. Final: it will never move money.
    #[wire(since = V3)]
    Voided = 4,
}

impl PaymentState {
    /// Whether the state never changes again.
    #[must_use]
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Captured | Self::Voided)
    }

    /// Whether the buyer has paid.
    #[must_use]
    pub const fn is_paid(self) -> bool {
        matches!(self, Self::Authorised | Self::Captured)
    }
}

/// A cancellation of a leg, or of some of its lines.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Cancellation {
    /// Index of the leg.
    pub leg: u16,
    /// Lines of the leg; empty for all remaining ones.
    pub lines: Vec<u16>,
    /// If the venue cancelled the visit by itself, for instance because the museum stays closed: the number that the
    /// leg gave this cancellation, from 0.
    pub by_venue: Option<u16>,
    /// If a manager has overruled the terms: the single tickets to refund besides `lines`. If there are any, an empty
    /// list of lines means no line.
    #[wire(added = 128)]
    pub overruled: Option<Vec<TicketId>>,
    /// Whether staff requested it. They may cancel a recent sale after its slot has begun.
    pub by_staff: bool,
    /// Number of exchanges that the leg had gone through before. Each one numbers its lines anew.
    pub exchanges: u16,
    /// How far it is.
    pub state: CancellationState,
}

impl Cancellation {
    /// Whether a manager has named single tickets.
    #[must_use]
    pub fn has_tickets(&self) -> bool {
        self.overruled.as_ref().is_some_and(|tickets| !tickets.is_empty())
    }
}

/// State of a cancellation. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum CancellationState {
    /// Recorded. It is carried out once the order is done.
    Requested = 0,
    /// The leg has cancelled the lines. If they were worth anything, there is a refund.
    Done = 1,
    /// Nothing was cancelled: the order was aborted before, or the venue refused, for instance because a visitor had
    /// been admitted.
    Void = 2,
}

/// An order as its home shard records it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct Order {
    /// The order's state.
    pub status: OrderStatus,
    /// The legs. The first one is the booking at the order's home.
    pub legs: Vec<OrderLeg>,
    /// The payments, in the order in which they were requested.
    pub payments: Vec<Payment>,
    /// Index of the payment that pays for the order. All others are voided or refunded.
    pub paid_by: Option<u16>,
    /// The refunds.
    pub refunds: Vec<Refund>,
    /// The cancellations.
    pub cancellations: Vec<Cancellation>,
    /// The exchanges.
    pub exchanges: Vec<Exchange>,
    /// The debits, in the order in which they were requested.
    pub debits: Vec<Debit>,
    /// The parts of debits that go back.
    pub credits: Vec<Credit>,
}

impl Order {
    /// A new order whose legs are not held yet.
    #[must_use]
    pub fn new(legs: u16) -> Self {
        let leg = OrderLeg {
            total: 0,
            progress: LegProgress::Requested,
        };
        Self {
            status: OrderStatus::Open,
            legs: vec![leg; usize::from(legs)],
            payments: Vec::new(),
            paid_by: None,
            refunds: Vec::new(),
            cancellations: Vec::new(),
            exchanges: Vec::new(),
            debits: Vec::new(),
            credits: Vec::new(),
        }
    }

    /// Price of all legs, in minor units.
    #[must_use]
    pub fn total(&self) -> i64 {
        self.legs.iter().map(|leg| leg.total).sum()
    }

    /// Price of all legs without their cancelled lines, in minor units.
    #[must_use]
    pub fn remaining_total(&self) -> i64 {
        (0..self.legs.len() as u16).map(|leg| self.remaining_price(leg)).sum()
    }

    /// Price of a leg without its cancelled lines, in minor units.
    #[must_use]
    pub fn remaining_price(&self, leg: u16) -> i64 {
        let refunded = self.returns().filter(|(purpose, _)| match *purpose {
            RefundPurpose::Cancellation(index) => {
                let cancellation = self.cancellations.get(usize::from(index));
                cancellation.is_some_and(|known| known.leg == leg && known.state == CancellationState::Done)
            }
            // An exchange has changed the price of its leg already.
            RefundPurpose::Unused(_) | RefundPurpose::Exchange(_) => false,
        });
        let total = self.legs.get(usize::from(leg)).map_or(0, |leg| leg.total);
        total - refunded.map(|(_, amount)| amount).sum::<i64>()
    }

    /// Whether the buyer can pay: the order is open and all its places are held.
    #[must_use]
    pub fn can_be_paid(&self) -> bool {
        self.status == OrderStatus::Open && self.all_legs(LegProgress::Held)
    }

    /// Applies an event. An event that is too late, or is reported again, changes nothing.
    pub fn apply(&mut self, event: Event) {
        self.apply_reserving(event, 0);
    }

    /// Like [`Order::apply`]. `reserved` is the price of the gift cards that the order has sold. Refunds leave that much
    /// with the other payments, as long as gift cards that have paid can take them.
    pub fn apply_reserving(&mut self, event: Event, reserved: i64) {
        match event {
            Event::LegHeld { leg, total } => self.leg_held(leg, total),
            Event::PaymentRequested { amount } => self.payment_requested(amount),
            Event::PaymentRead { payment, state, amount } => self.payment_read(payment, state, amount),
            Event::CaptureDeclined { payment } => self.capture_declined(payment),
            Event::ConfirmedFree => {
                if self.can_be_paid() && self.due() == 0 && !self.is_debiting() {
                    self.status = OrderStatus::Pinning;
                }
            }
            Event::LegAnswered { leg, reply } => self.leg_answered(leg, reply),
            Event::PinningTimedOut => {
                if self.status == OrderStatus::Pinning {
                    self.status = OrderStatus::Aborting;
                }
            }
            Event::Released => {
                if matches!(self.status, OrderStatus::Open | OrderStatus::Lapsed) {
                    self.status = OrderStatus::Aborting;
                }
            }
            Event::Lapsed => {
                if self.status == OrderStatus::Open {
                    self.status = OrderStatus::Lapsed;
                }
                // Without a payment that could still arrive there is nothing to wait for.
                if self.status == OrderStatus::Lapsed && self.payments.iter().all(|payment| payment.state.is_final()) {
                    self.status = OrderStatus::Aborting;
                }
            }
            Event::LateTimeOver => {
                if self.status == OrderStatus::Lapsed {
                    self.status = OrderStatus::Aborting;
                }
            }
            Event::CancellationRequested { leg, lines, by_staff } => self.cancellation_requested(leg, lines, by_staff),
            Event::ExchangeRequested { leg } => self.exchange_requested(leg),
            Event::ExchangeAnswered { exchange, paid, answer } => {
                self.exchange_answered(exchange, paid, answer, reserved)
            }
            Event::ExchangeExpired => self.give_up_exchange(),
            Event::LegCancelled { cancellation, worth } => self.leg_cancelled(cancellation, worth, reserved),
            Event::CancellationRefused { cancellation } => {
                if let Some(cancellation) = self.cancellations.get_mut(usize::from(cancellation))
                    && cancellation.state == CancellationState::Requested
                {
                    cancellation.state = CancellationState::Void;
                }
            }
            Event::VenueCancelled { leg, number, worth } => self.venue_cancelled(leg, number, worth, reserved),
            Event::DebitRequested { kind, wanted } => self.debit_requested(kind, wanted),
            Event::DebitTaken {
                debit,
                taken,
                discounts,
                excluded,
            } => self.debit_taken(debit, taken, &discounts, excluded),
            Event::DebitReturned { debit, total } => self.debit_returned(debit, total),
            Event::RefundAnswered { refund, round, answer } => self.refund_answered(refund, round, answer),
        }
        self.settle();
    }

    pub(super) fn all_legs(&self, progress: LegProgress) -> bool {
        self.legs.iter().all(|leg| leg.progress == progress)
    }

    fn leg_held(&mut self, leg: u16, total: i64) {
        if let Some(leg) = self.legs.get_mut(usize::from(leg))
            && self.status == OrderStatus::Open
            && leg.progress == LegProgress::Requested
        {
            leg.progress = LegProgress::Held;
            leg.total = total;
        }
    }

    fn payment_requested(&mut self, amount: i64) {
        let exchange = self.unpaid_exchange();
        if self.can_be_paid() || exchange.is_some() {
            self.payments.push(Payment {
                amount,
                state: PaymentState::Requested,
                declined: false,
                exchange,
            });
        }
    }

    fn payment_read(&mut self, index: u16, state: PaymentState, amount: i64) {
        let Some(payment) = self.payments.get_mut(usize::from(index)) else {
            return;
        };
        // An older read may arrive after a newer one.
        if payment.state.is_final() || state <= payment.state {
            return;
        }
        payment.state = state;
        if state.is_paid() {
            payment.amount = amount;
        }
        self.choose_payment();
        self.commit_if_captured();
        self.choose_exchange_payment();
    }

    /// Decides which payment pays. Together with gift cards it must cover the price; one that was begun before a
    /// card was entered leaves less for the cards to pay. If the chosen payment is voided before the capture, another
    /// one may take its place; without one the order is aborted.
    fn choose_payment(&mut self) {
        let amounts = self.total() - self.kept_of(DebitKind::GiftCard)..=self.total();
        let paid =
            |payment: &Payment| payment.state.is_paid() && amounts.contains(&payment.amount) && !payment.declined;
        match self.status {
            OrderStatus::Open | OrderStatus::Lapsed => {
                let found = self.payments.iter().position(paid);
                if let Some(found) = found {
                    self.paid_by = Some(found as u16);
                    self.status = OrderStatus::Pinning;
                }
            }
            OrderStatus::Pinning | OrderStatus::Capturing => {
                let chosen = self.paid_by.and_then(|index| self.payments.get(usize::from(index)));
                if chosen.is_some_and(|payment| payment.state == PaymentState::Voided) {
                    match self.payments.iter().position(paid) {
                        Some(other) => self.paid_by = Some(other as u16),
                        None => self.status = OrderStatus::Aborting,
                    }
                }
            }
            _ => {}
        }
    }

    /// Commits the order once all legs are pinned and the money is there.
    fn commit_if_captured(&mut self) {
        let payment = self.paid_by.map(|index| &self.payments[usize::from(index)]);
        let is_captured = payment.map_or(self.due() == 0, |payment| payment.state == PaymentState::Captured);
        let paid = payment.map_or(0, |payment| payment.amount);
        if self.status == OrderStatus::Capturing && is_captured {
            self.status = OrderStatus::Committed;
            self.keep_at_most(self.total() - paid);
        }
    }

    /// The payment cannot be captured and will be voided. If a read then shows it as captured after all, the order is
    /// committed.
    fn capture_declined(&mut self, index: u16) {
        if let Some(payment) = self.payments.get_mut(usize::from(index)) {
            payment.declined |= payment.state == PaymentState::Authorised;
        }
        self.choose_exchange_payment();
    }

    fn leg_answered(&mut self, index: u16, reply: super::LegReply) {
        let Some(leg) = self.legs.get_mut(usize::from(index)) else {
            return;
        };
        match (reply, self.status) {
            // A leg is finished at this point only if the order was restored from an older backup than the leg.
            (super::LegReply::Pinned | super::LegReply::Finished, OrderStatus::Pinning)
                if leg.progress < LegProgress::Pinned =>
            {
                leg.progress = LegProgress::Pinned;
                // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
                if self.all_legs(LegProgress::Pinned) || mutant!(CaptureBeforePins) {
                    self.status = OrderStatus::Capturing;
                    self.commit_if_captured();
                }
            }
            (super::LegReply::Refused, OrderStatus::Pinning) => {
                leg.progress = LegProgress::Returned;
                self.status = OrderStatus::Aborting;
            }
            (super::LegReply::Finished, OrderStatus::Committed) => {
                leg.progress = LegProgress::Finished;
                if self.all_legs(LegProgress::Finished) {
                    self.status = OrderStatus::Done;
                }
            }
            (super::LegReply::Returned, OrderStatus::Aborting) => leg.progress = LegProgress::Returned,
            _ => {}
        }
    }

    fn cancellation_requested(&mut self, leg: u16, lines: Vec<u16>, by_staff: bool) {
        let can_be_cancelled = matches!(
            self.status,
            OrderStatus::Capturing | OrderStatus::Committed | OrderStatus::Done
        );
        if can_be_cancelled && !self.is_exchanging() && usize::from(leg) < self.legs.len() {
            self.give_up_exchange();
            let exchanges = self.exchanges_of(leg);
            self.cancellations.push(Cancellation {
                leg,
                lines,
                by_venue: None,
                overruled: None,
                by_staff,
                exchanges,
                state: CancellationState::Requested,
            });
        }
    }

    /// Only a confirmed leg has visits that its venue can cancel, so the money was captured, or the order was free.
    fn venue_cancelled(&mut self, leg: u16, number: u16, worth: i64, reserved: i64) {
        let is_known = |known: &Cancellation| known.leg == leg && known.by_venue == Some(number);
        if usize::from(leg) >= self.legs.len() || self.cancellations.iter().any(is_known) {
            return;
        }
        let index = self.cancellations.len() as u16;
        self.cancellations.push(Cancellation {
            leg,
            lines: Vec::new(),
            by_venue: Some(number),
            overruled: None,
            by_staff: false,
            exchanges: self.exchanges_of(leg),
            state: CancellationState::Done,
        });
        self.refund_cancellation(index, worth, reserved);
    }

    fn leg_cancelled(&mut self, index: u16, worth: i64, reserved: i64) {
        let Some(cancellation) = self.cancellations.get_mut(usize::from(index)) else {
            return;
        };
        if cancellation.state != CancellationState::Requested {
            return;
        }
        cancellation.state = CancellationState::Done;
        self.refund_cancellation(index, worth, reserved);
    }

    /// Refunds at most what is left of the leg's price. A leg that was restored from an older backup can cancel lines a
    /// second time, and their refund would be taken from the share of another leg.
    fn refund_cancellation(&mut self, index: u16, worth: i64, reserved: i64) {
        let leg = self.cancellations[usize::from(index)].leg;
        // The leg may have dearer places already, if its answer to an exchange is still under way.
        let exchanges = self
            .exchanges
            .iter()
            .filter(|known| known.leg == leg && known.state == ExchangeState::Unpaid);
        let left = self.remaining_price(leg) + exchanges.map(|known| known.due).sum::<i64>();
        self.return_money(worth.min(left), RefundPurpose::Cancellation(index), reserved);
    }

    /// Whether a payment does not pay for the order, now or later.
    pub(super) fn is_unused(&self, index: u16) -> bool {
        match self.status {
            OrderStatus::Committed | OrderStatus::Done => self.paid_by != Some(index) && !self.pays_exchange(index),
            // Not before all legs are returned: until then a leg may still turn out to be finished.
            OrderStatus::Aborting => self.all_legs(LegProgress::Returned),
            OrderStatus::Aborted => true,
            // The payment was begun before a promo code lowered the price.
            _ => self.has_discount() && self.payments[usize::from(index)].amount > self.total(),
        }
    }

    /// Records the refunds of unused payments, and ends an aborted order once all its payments are final.
    fn settle(&mut self) {
        for index in 0..self.payments.len() as u16 {
            let payment = &self.payments[usize::from(index)];
            if payment.state == PaymentState::Captured && self.is_unused(index) {
                self.add_refund(index, self.not_refunded(index), RefundPurpose::Unused(index));
            }
        }
        self.credit_if_aborted();
        let is_settled = self.payments.iter().all(|payment| payment.state.is_final());
        if self.status == OrderStatus::Aborting && self.all_legs(LegProgress::Returned) && is_settled {
            self.status = OrderStatus::Aborted;
            for cancellation in &mut self.cancellations {
                if cancellation.state == CancellationState::Requested {
                    cancellation.state = CancellationState::Void;
                }
            }
        }
    }
}
