//! Orders of the model cluster, over one venue or two. Each order's instructions are carried out one by one, with a
//! payment provider that answers every request. The provider's book becomes part of the history.

use std::collections::BTreeMap;

use rotunda_booking::command::{Channel, HoldRequest, LineRequest, Payment};
use rotunda_booking::ids::SlotRef;
use rotunda_booking::orders::{
    Instruction, LegPlaces, NewLeg, NewOrder, NewPayment, OrderCommand, OrderStatus, OrderView, PaymentState,
    RefundAnswer, RefundState, Report,
};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::Voucher;

use super::MILLI;
use super::catalogue::{self, EVENING, UNITS};
use super::shard::Shard;
use super::vouchers;
use crate::lines::BookedPayment;

/// What a buyer does with an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Story {
    /// Pays, and keeps the tickets.
    Keeps,
    /// Pays, and cancels the first line of each leg.
    CancelsLines,
    /// Pays, and exchanges the tickets of the first leg for one ticket less.
    Exchanges,
    /// Pays, exchanges the tickets of the first leg for one more, and pays the difference.
    PaysMore,
    /// Pays, and cancels everything.
    CancelsAll,
    /// Releases the order without paying.
    Releases,
    /// Enters a promo code and a gift card, and releases the order.
    ReleasesVouchers,
    /// Enters a promo code and a gift card, pays the rest, and cancels the first line of each leg.
    UsesVouchers,
    /// Finds the promo code used up, empties a gift card, and pays the rest at a counter.
    PaysAtCounter,
}

/// Places an order for each `Story`, carries it out, and returns the provider's book.
pub(super) fn sell(shards: &mut BTreeMap<u64, Shard>, now: u64) -> Vec<BookedPayment> {
    let stories = [
        Story::Keeps,
        Story::CancelsLines,
        Story::Exchanges,
        Story::PaysMore,
        Story::CancelsAll,
        Story::Releases,
        Story::ReleasesVouchers,
        Story::UsesVouchers,
        Story::PaysAtCounter,
    ];
    let ids: Vec<u64> = shards.keys().copied().collect();
    let mut book = Vec::new();
    let mut now = now;
    let code = shards.values_mut().next().map(|shard| vouchers::promo_code(shard, now));
    for (number, story) in (0u64..).zip(stories) {
        // The first venue changes with each order. The second one, if there is any, follows it.
        let home = ids[number as usize % ids.len()];
        let other = ids[(number as usize + 1) % ids.len()];
        let card = shards.get_mut(&other).map(|shard| vouchers::gift_card(shard, now));
        let mut sale = Sale {
            vouchers: code.iter().cloned().chain(card).collect(),
            shards,
            now,
            secret: number + 1,
            payment: BookedPayment {
                line: 0,
                id: format!("payment-{number}"),
                venue: 0,
                order: 0,
                captured: 0,
                refunded: 0,
            },
        };
        sale.run(home, Some(other).filter(|other| *other != home), story);
        now = sale.now;
        book.push(sale.payment);
    }
    book
}

fn payment() -> NewPayment {
    NewPayment {
        provider: "model".to_owned(),
        return_url: String::new(),
        own_form: false,
    }
}

struct Sale<'a> {
    shards: &'a mut BTreeMap<u64, Shard>,
    now: u64,
    secret: u64,
    /// The promo code that all buyers know, and this buyer's gift card.
    vouchers: Vec<Voucher>,
    payment: BookedPayment,
}

impl Sale<'_> {
    fn run(&mut self, home: u64, other: Option<u64>, story: Story) {
        let mut order = self.place(home, other);
        (self.payment.venue, self.payment.order) = (order.id.venue.0, order.id.seq);
        if matches!(
            story,
            Story::ReleasesVouchers | Story::UsesVouchers | Story::PaysAtCounter
        ) {
            for voucher in self.vouchers.clone() {
                order = self.report(home, &order, Report::VoucherEntered(voucher));
                order = self.finish(home, order);
            }
        }
        let report = match story {
            Story::Releases | Story::ReleasesVouchers => Report::Released,
            Story::PaysAtCounter => Report::PaidAtCounter(Payment::Card),
            _ => Report::PaymentRequested(payment()),
        };
        order = self.report(home, &order, report);
        order = self.finish(home, order);
        let lines = match story {
            Story::CancelsLines | Story::UsesVouchers => vec![0],
            Story::CancelsAll => Vec::new(),
            Story::Exchanges | Story::PaysMore => {
                let mut lines = self.places(home).hold.lines;
                lines.truncate(1);
                lines[0].quantity = if story == Story::PaysMore { 3 } else { 1 };
                order = self.report(home, &order, Report::ExchangeRequested { leg: 0, lines });
                order = self.finish(home, order);
                if story == Story::PaysMore {
                    order = self.report(home, &order, Report::PaymentRequested(payment()));
                    order = self.finish(home, order);
                }
                assert_eq!(order.order.state.exchanges_of(0), 1, "the leg has its new places");
                return;
            }
            Story::Keeps | Story::Releases | Story::ReleasesVouchers | Story::PaysAtCounter => return,
        };
        let legs = (0..order.order.legs.len() as u16).map(|leg| (leg, lines.clone()));
        let legs = legs.collect();
        order = self.report(home, &order, Report::CancellationRequested { legs });
        order = self.finish(home, order);
        assert_eq!(
            order.order.state.status,
            OrderStatus::Done,
            "a paid order has its tickets"
        );
    }

    /// Places an order for two visitors in different slots of each venue.
    fn place(&mut self, home: u64, other: Option<u64>) -> OrderView {
        let others = other.iter().map(|id| self.shards[id].venue).collect();
        let places = self.places(home);
        let new = NewOrder {
            secret: self.secret,
            places,
            others,
            contact: None,
        };
        let Outcome::Order(order) = self.submit(home, OrderCommand::Place(new)) else {
            unreachable!("the evening has free places");
        };
        let Some(other) = other else { return *order };
        let leg = NewLeg {
            order: order.id,
            leg: 1,
            currency: order.currency.clone(),
            until: order.order.expires_at,
            places: self.places(other),
        };
        let Outcome::Booking(booking) = self.submit(other, OrderCommand::HoldLeg(leg)) else {
            unreachable!("the evening has free places");
        };
        let held = Report::LegHeld {
            leg: 1,
            booking: booking.id,
            total: booking.total,
            lines: booking.lines,
        };
        self.report(home, &order, held)
    }

    fn places(&self, shard: u64) -> LegPlaces {
        let venue = catalogue::definition(self.shards[&shard].venue);
        let plans = catalogue::plans(&venue, 1);
        let evening = plans.iter().filter(|plan| plan.product == EVENING);
        let line = |slot: SlotRef| LineRequest {
            slot,
            unit: UNITS[0].to_owned(),
            quantity: 1,
            claim: None,
        };
        LegPlaces {
            hold: HoldRequest {
                secret: self.secret,
                channel: Channel::Web,
                lines: evening.flat_map(catalogue::slot_refs).map(line).collect(),
            },
            extras: None,
            bundle: None,
        }
    }

    fn submit(&mut self, shard: u64, command: OrderCommand) -> Outcome {
        self.now += MILLI;
        match self.shards.get_mut(&shard) {
            Some(shard) => shard.order(self.now, command),
            None => unreachable!("the shard exists"),
        }
    }

    fn report(&mut self, home: u64, order: &OrderView, report: Report) -> OrderView {
        let command = OrderCommand::Report {
            order: order.id,
            nonce: self.now,
            report,
        };
        match self.submit(home, command) {
            Outcome::Order(order) => *order,
            outcome => unreachable!("an order that exists accepts reports, but: {outcome:?}"),
        }
    }

    /// Carries out the order's instructions until none is left.
    fn finish(&mut self, home: u64, mut order: OrderView) -> OrderView {
        // Take the last instruction. While the legs are being pinned (kept from expiring), the first instruction is to
        // read the payment again, which changes nothing.
        while let Some(step) = order.order.instructions().last().copied() {
            let report = self.take(&order, step);
            order = self.report(home, &order, report);
        }
        order
    }

    fn take(&mut self, order: &OrderView, step: Instruction) -> Report {
        let read = |payment: u16, state| Report::PaymentRead {
            payment,
            state,
            amount: order.order.state.payments[usize::from(payment)].amount,
            transaction_id: None,
            is_disputed: false,
            news_count: order.order.news_count,
            fees: Vec::new(),
        };
        match step {
            Instruction::CreatePayment(payment) => Report::PaymentCreated {
                payment,
                provider_id: self.payment.id.clone(),
                redirect_url: None,
            },
            Instruction::ReadPayment(payment) => read(payment, PaymentState::Authorised),
            Instruction::VoidPayment(payment) => read(payment, PaymentState::Voided),
            Instruction::CapturePayment(payment) => {
                self.payment.captured += order.order.state.payments[usize::from(payment)].amount;
                read(payment, PaymentState::Captured)
            }
            Instruction::Refund(refund) | Instruction::ReadRefund(refund) => {
                let known = &order.order.state.refunds[usize::from(refund)];
                self.payment.refunded += known.amount;
                Report::RefundAnswered {
                    refund,
                    round: known.round,
                    answer: RefundAnswer::State(RefundState::Succeeded),
                    provider_id: None,
                }
            }
            Instruction::TakeDebit(_) | Instruction::ReturnDebit(_) => {
                self.now += MILLI;
                vouchers::debit(self.shards, self.now, order, step)
            }
            Instruction::PinLeg(_)
            | Instruction::FinishLeg(_)
            | Instruction::ReturnLeg(_)
            | Instruction::CancelLeg(_)
            | Instruction::ExchangeLeg(_) => self.take_leg_step(order, step),
        }
    }

    fn take_leg_step(&mut self, order: &OrderView, instruction: Instruction) -> Report {
        let Some((leg, step)) = order.order.leg_step(instruction, self.now) else {
            unreachable!("the instruction is about a leg");
        };
        let Some(booking) = order.order.legs[usize::from(leg)].booking else {
            unreachable!("all venues hold their places");
        };
        // Shards have the number of their only venue.
        let command = OrderCommand::Leg {
            booking,
            step: step.clone(),
        };
        match self.submit(u64::from(booking.venue.0), command) {
            Outcome::Leg(view) => match &view.reply {
                Some(reply) => step.report(leg, reply),
                None => unreachable!("each step has a reply"),
            },
            outcome => unreachable!("a leg accepts each step, but: {outcome:?}"),
        }
    }
}
