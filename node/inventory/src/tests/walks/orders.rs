//! Orders in a walk: buyers who pay or do not, a made-up payment provider, and workers that follow the instructions of
//! orders late, twice or out of order. At the end of the walk everything arrives, and enough time passes. Then each
//! order has all its tickets or none, and the buyer has paid for exactly those.

mod extend;
mod provider;
pub(super) mod settle;

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::command::{Channel, Command, HoldExtras, HoldRequest, Operation, Visits};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::orders::{
    Attention, Contact, DueTask, Instruction, Leg, LegPlaces, LegReply, LegStep, LegView, NewLeg, NewOrder, NewPayment,
    OrderCommand, OrderId, OrderRecord, OrderStatus, OrderView, PaymentState, Report,
};
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::query::{Answer, MAX_TASKS, Query};
use rotunda_booking::time::Timestamp;

use self::provider::ProviderPayment;
use self::settle::Ending;
use super::museum::requests;
use super::{OTHER, VENUE, Walk};
use crate::queries;

/// Orders, and the world around them.
#[derive(Default)]
pub(super) struct Orders {
    is_other_venue_open: bool,
    pub(super) ids: Vec<OrderId>,
    /// Orders whose tickets the walk knows.
    issued: BTreeSet<OrderId>,
    /// The payments at their provider.
    payments: BTreeMap<(OrderId, u16), ProviderPayment>,
    /// Commands that were sent and have not arrived.
    under_way: Vec<Command>,
    /// Whether the walk is over. Buyers with an open payment then pay it or give it up.
    is_over: bool,
    /// What the settled orders have gone through.
    pub(super) reached: BTreeSet<Ending>,
}

impl Walk {
    pub(super) fn send(&mut self, venue: VenueNo, command: OrderCommand) {
        let command = self.new_command(venue, Operation::Order(Box::new(command)));
        self.orders.under_way.push(command);
    }

    pub(super) fn report(&mut self, order: OrderId, report: Report) {
        let nonce = self.sent.len() as u64;
        self.send(order.venue, OrderCommand::Report { order, nonce, report });
    }

    pub(super) fn known_order(&self, choice: usize) -> Option<OrderId> {
        let ids = &self.orders.ids;
        ids.get(choice % ids.len().max(1)).copied()
    }

    pub(super) fn order(&self, order: OrderId) -> OrderRecord {
        match queries::answer(&self.first.rows, &Query::Order { order }).unwrap() {
            Answer::Order(view) => view.order,
            other => panic!("{other:?} is no order"),
        }
    }

    /// A buyer orders places at one venue or at both. `venues` also says which one is the order's home.
    pub(super) fn place_order(
        &mut self,
        lines: &[(u8, u8, u32)],
        channel: Channel,
        venues: u8,
        extras: Option<Box<HoldExtras>>,
    ) {
        let (home, others) =
            [(VENUE, vec![]), (VENUE, vec![OTHER]), (OTHER, vec![VENUE])][usize::from(venues % 3)].clone();
        // The other venue opens with the first order, because it would only slow down walks without orders.
        if !std::mem::replace(&mut self.orders.is_other_venue_open, true) {
            self.open_other_venue();
        }
        let secret = 5_000 + self.sent.len() as u64;
        let places = LegPlaces {
            hold: HoldRequest {
                secret,
                channel,
                lines: requests(lines),
            },
            extras,
            bundle: None,
        };
        let order = NewOrder {
            secret: secret * 7,
            places,
            others,
            contact: None,
        };
        let command = self.new_command(home, Operation::Order(Box::new(OrderCommand::Place(order))));
        self.pending.push(command);
    }

    /// The buyer of an order does something.
    pub(super) fn buyer_acts(&mut self, choice: usize, action: u8) {
        let Some(id) = self.known_order(choice) else { return };
        let payment = (choice / 16 % 2) as u16;
        let paid = match action {
            0..=2 => return self.begin_payment(id),
            3..=5 => (PaymentState::Open, PaymentState::Authorised),
            6 => (PaymentState::Open, PaymentState::Captured),
            7 => (PaymentState::Open, PaymentState::Voided),
            8 => (PaymentState::Authorised, PaymentState::Voided),
            9 => return self.report(id, Report::ConfirmedFree),
            10 => return self.report(id, Report::Released),
            // Other slots and other numbers of tickets, so that the new places cost more or less than the old ones.
            11..=13 => {
                let (slot, quantity) = ((choice / 64 % 6) as u8, 1 + choice as u32 / 512 % 3);
                let lines = requests(&[(slot, 0, quantity), (slot, 1, 1)]);
                let leg = (choice / 32 % 2) as u16;
                return self.report(id, Report::ExchangeRequested { leg, lines });
            }
            17..=19 => return self.begin_extension(id),
            20 => {
                let contact = Contact {
                    sealed: choice.to_be_bytes().to_vec(),
                    wrapped_key: vec![7; 32],
                    key_number: 1,
                };
                return self.send(id.venue, OrderCommand::SetContact { order: id, contact });
            }
            _ => {
                let leg = (choice / 32 % 2) as u16;
                let lines = [vec![], vec![0], vec![1], vec![0, 1]][choice / 64 % 4].clone();
                let legs = vec![(leg, lines)];
                return self.report(id, Report::CancellationRequested { legs });
            }
        };
        let known = self.orders.payments.get_mut(&(id, payment));
        if let Some(known) = known.filter(|known| known.state == paid.0) {
            known.state = paid.1;
            // The provider's webhook.
            let order = id.seq;
            self.send(id.venue, OrderCommand::Wake { order, payment });
        }
    }

    fn begin_payment(&mut self, id: OrderId) {
        let payment = NewPayment {
            provider: "made-up".to_owned(),
            return_url: "https://tickets.example".to_owned(),
            own_form: false,
        };
        self.report(id, Report::PaymentRequested(payment));
    }

    /// A command arrives. If `again`, it will arrive once more.
    pub(super) fn deliver(&mut self, choice: usize, again: bool) {
        let waiting = self.orders.under_way.len();
        if waiting == 0 {
            return;
        }
        let command = if again {
            self.orders.under_way[choice % waiting].clone()
        } else {
            self.orders.under_way.swap_remove(choice % waiting)
        };
        self.pending.push(command);
    }

    /// A worker follows one instruction of an order.
    pub(super) fn work(&mut self, choice: usize, step: usize) {
        let Some(id) = self.known_order(choice) else { return };
        let record = self.order(id);
        let steps = record.instructions();
        if let Some(step) = steps.get(step % steps.len().max(1)) {
            self.follow(id, &record, *step);
        }
    }

    /// A worker takes over a due task. The reply says what to do.
    pub(super) fn claim_task(&mut self, choice: usize) {
        let tasks = self.tasks(Timestamp(self.now));
        if let Some(DueTask { venue, task, due }) = tasks.get(choice % tasks.len().max(1)).copied() {
            self.send(venue, OrderCommand::Claim { task, due });
        }
    }

    fn tasks(&self, until: Timestamp) -> Vec<DueTask> {
        let query = Query::Tasks {
            venue: VENUE,
            until,
            limit: MAX_TASKS,
        };
        match queries::answer(&self.first.rows, &query).unwrap() {
            Answer::Tasks(tasks) => tasks,
            other => panic!("{other:?} is no list of tasks"),
        }
    }

    /// The venue of a leg cancels the visit of its first line.
    pub(super) fn cancel_visit(&mut self, choice: usize) {
        let Some(id) = self.known_order(choice) else { return };
        let record = self.order(id);
        let leg = &record.legs[choice / 16 % record.legs.len()];
        if let Some(booking) = leg.booking
            && let Some(line) = self.leg_booking(booking).lines.first()
        {
            let visits = Visits::Slot(line.slot.clone());
            let bookings = vec![booking.seq];
            let command = self.new_command(booking.venue, Operation::CancelVisits { visits, bookings });
            self.pending.push(command);
        }
    }

    pub(super) fn leg_booking(&self, booking: BookingId) -> BookingView {
        match queries::answer(&self.first.rows, &Query::Booking { booking }).unwrap() {
            Answer::Booking(view) => view,
            other => panic!("{other:?} is no booking"),
        }
    }

    /// Does at the provider what the instruction says, and reports it; or sends the step to the leg.
    fn follow(&mut self, id: OrderId, record: &OrderRecord, step: Instruction) {
        match step {
            Instruction::CreatePayment(payment) => {
                let amount = record.state.payments[usize::from(payment)].amount;
                self.orders.payments.entry((id, payment)).or_insert(ProviderPayment {
                    amount,
                    state: PaymentState::Open,
                    refunds: BTreeMap::new(),
                });
                let created = Report::PaymentCreated {
                    payment,
                    provider_id: format!("pay-{payment}"),
                    redirect_url: None,
                };
                self.report(id, created);
            }
            Instruction::ReadPayment(payment) => {
                self.decide_payment(id, payment);
                self.read_payment(id, payment);
            }
            Instruction::CapturePayment(payment) => {
                let known = self.orders.payments.get_mut(&(id, payment)).unwrap();
                if known.state == PaymentState::Authorised {
                    if (id.seq + u64::from(payment)).is_multiple_of(8) {
                        return self.report(id, Report::CaptureDeclined { payment });
                    }
                    known.state = PaymentState::Captured;
                }
                self.read_payment(id, payment);
            }
            Instruction::VoidPayment(payment) => {
                let known = self.orders.payments.get_mut(&(id, payment)).unwrap();
                if !known.state.is_final() {
                    known.state = PaymentState::Voided;
                }
                self.read_payment(id, payment);
            }
            Instruction::Refund(refund) | Instruction::ReadRefund(refund) => self.refund(id, record, refund),
            Instruction::TakeDebit(_) | Instruction::ReturnDebit(_) => self.send_debit(id, step),
            Instruction::PinLeg(_)
            | Instruction::FinishLeg(_)
            | Instruction::ReturnLeg(_)
            | Instruction::CancelLeg(_)
            | Instruction::ExchangeLeg(_) => {
                let (leg, step) = record.leg_step(step, self.sent.len() as u64).unwrap();
                self.send_step(id, record, leg, step);
            }
        }
    }

    fn send_step(&mut self, id: OrderId, record: &OrderRecord, leg: u16, step: LegStep) {
        match record.legs[usize::from(leg)].booking {
            Some(booking) => self.send(booking.venue, OrderCommand::Leg { booking, step }),
            // Its venue never reported a hold.
            None => {
                let reply = LegReply::Returned;
                self.report(id, Report::LegAnswered { leg, reply });
            }
        }
    }

    /// Sends the commands that follow from the reply to a command of an order.
    pub(super) fn continue_order(&mut self, command: &OrderCommand, outcome: &Outcome) {
        match (command, outcome) {
            (OrderCommand::Place(_), Outcome::Order(view)) => {
                self.orders.ids.push(view.id);
                self.bookings.extend(view.order.legs[0].booking);
                self.hold_other_legs(view);
            }
            (OrderCommand::HoldLeg(NewLeg { order, leg, .. }), Outcome::Booking(view)) => {
                self.bookings.push(view.id);
                let held = Report::LegHeld {
                    leg: *leg,
                    booking: view.id,
                    total: view.total,
                    lines: view.lines.clone(),
                };
                self.report(*order, held);
            }
            (OrderCommand::HoldLeg(NewLeg { order, .. }), Outcome::Refused(_)) => self.report(*order, Report::Released),
            (
                OrderCommand::Leg {
                    step: LegStep::Extend { until },
                    ..
                },
                outcome,
            ) => self.leg_extended(*until, outcome),
            (OrderCommand::Leg { step, .. }, Outcome::Leg(view)) => {
                if let Some(reply) = &view.reply {
                    self.report(view.order, step.report(view.leg, reply));
                }
            }
            (OrderCommand::Leg { step, .. }, Outcome::Refused(refusal)) => panic!("{step:?} was refused: {refusal:?}"),
            (OrderCommand::Debit(request), outcome) => self.debit_answered(request, outcome),
            (OrderCommand::Claim { .. }, Outcome::Order(view)) => {
                for step in view.order.instructions() {
                    self.follow(view.id, &view.order, step);
                }
            }
            (OrderCommand::Claim { .. }, Outcome::Leg(view)) => self.look_after_leg(view),
            (OrderCommand::Report { report, .. }, Outcome::Order(view)) => {
                if let Report::Extended { .. } = report {
                    self.check_extension(view);
                }
                if let Report::VenueCancelled { leg, number, .. } = report {
                    let cancellations = number + 1;
                    self.send_step(view.id, &view.order, *leg, LegStep::Acknowledge { cancellations });
                }
                let exchange = view.order.state.unpaid_exchange();
                let has_payment = |exchange| view.order.state.payments.iter().any(|known| known.exchange == exchange);
                if self.orders.is_over && exchange.is_some() && !has_payment(exchange) {
                    self.begin_payment(view.id);
                }
                for attention in view.order.attention() {
                    if let Attention::RefundFailed(refund) = attention {
                        let order = view.id.seq;
                        self.send(view.id.venue, OrderCommand::SettleRefund { order, refund });
                    }
                }
                self.learn_tickets(view);
            }
            (OrderCommand::Report { report, .. }, Outcome::Refused(refusal)) => {
                let is_request = matches!(
                    report,
                    Report::PaymentRequested(_)
                        | Report::ConfirmedFree
                        | Report::Released
                        | Report::Extended { .. }
                        | Report::CancellationRequested { .. }
                        | Report::ExchangeRequested { .. }
                        | Report::VoucherEntered(_)
                        | Report::VoucherRemoved { .. }
                        | Report::PaidAtCounter(_)
                );
                assert!(is_request, "a worker's {report:?} was refused: {refusal:?}");
            }
            _ => {}
        }
    }

    /// Adds the tickets of a completed order to those that the walk scans.
    fn learn_tickets(&mut self, view: &OrderView) {
        if view.order.state.status != OrderStatus::Done || !self.orders.issued.insert(view.id) {
            return;
        }
        for booking in view.order.legs.iter().filter_map(|leg| leg.booking) {
            let tickets = self.leg_booking(booking).tickets.into_iter();
            let here = tickets.filter(|ticket| ticket.id.venue == VENUE);
            self.tickets.extend(here.map(|ticket| ticket.id));
        }
    }

    fn hold_other_legs(&mut self, view: &OrderView) {
        for (leg, known) in (0u16..).zip(&view.order.legs).skip(1) {
            let slot = (view.id.seq % 3) as u8;
            let leg = NewLeg {
                order: view.id,
                leg,
                currency: view.currency.clone(),
                until: view.order.expires_at,
                places: LegPlaces {
                    hold: HoldRequest {
                        secret: view.id.secret + 1,
                        channel: view.order.channel,
                        lines: requests(&[(slot, 0, 1), (slot, 1, 1), (slot + 3, 0, 1)]),
                    },
                    extras: None,
                    bundle: None,
                },
            };
            self.send(known.venue, OrderCommand::HoldLeg(leg));
        }
    }

    /// Reports to the order what the leg's venue has cancelled. Confirms or returns a leg that is still pinned, if its
    /// order has decided.
    fn look_after_leg(&mut self, view: &LegView) {
        let known = usize::from(view.acknowledged);
        if let Some(worth) = view.cancelled_by_venue.get(known).copied() {
            let (leg, number) = (view.leg, view.acknowledged);
            self.report(view.order, Report::VenueCancelled { leg, number, worth });
        }
        if view.state == Leg::Pinned {
            let booking = view.booking;
            let record = self.order(view.order);
            let step = match record.state.status {
                OrderStatus::Committed | OrderStatus::Done => record.finish_step(view.leg, booking.secret),
                OrderStatus::Aborting | OrderStatus::Aborted => LegStep::Return,
                _ => return,
            };
            self.send(booking.venue, OrderCommand::Leg { booking, step });
        }
    }
}
