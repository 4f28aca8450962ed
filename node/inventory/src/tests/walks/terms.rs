//! Walks at a venue with terms and booking fees, whose deadlines pass meanwhile, and whose manager refunds and moves
//! tickets.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use rotunda_booking::catalogue::{self, Fee, GoodKind, Per, TermStep, Terms, VenueDefinition};
use rotunda_booking::command::{Channel, Command, Operation, Payment};
use rotunda_booking::ids::{BookingId, TicketId, VenueNo};
use rotunda_booking::orders::Report;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, RefusalCode};
use rotunda_booking::terms::{Overrule, Overruled};
use rotunda_booking::time::{MINUTE, Timestamp};

use super::Walk;
use super::commands::random_payment;
use super::commerce::{CommerceAction, commerce_step};
use super::museum::{WITH_GOODS, definition, requests};
use super::steps::{Step, order_steps};
use crate::bookings::Booking;
use crate::tests::audit::bookings;

#[derive(Clone, Copy, Debug)]
pub(super) enum TermsAction {
    /// Imports a catalogue with other terms.
    Offer,
    /// Sells a booking or an order in one step.
    Sell,
    /// A quarter of an hour passes.
    Wait,
    Refund,
    Move,
}

/// The first slot begins 34 hours after the beginning of a walk.
fn rule(choice: usize) -> Option<Vec<TermStep>> {
    let step = |until_hours_before, fee, fee_basis_points| TermStep {
        until_hours_before,
        fee,
        fee_basis_points,
    };
    match choice % 5 {
        0 => None,
        1 => Some(Vec::new()),
        2 => Some(vec![step(34, 0, 0), step(33, 201, 0)]),
        3 => Some(vec![step(33, 30, 3_333), step(0, 0, 10_000)]),
        _ => Some(vec![step(1, 2_000, 0)]),
    }
}

fn with_terms(choice: usize) -> VenueDefinition {
    let mut venue = definition(WITH_GOODS + 2);
    venue.terms = Terms {
        refund: rule(choice),
        change: rule(choice / 5),
    };
    venue.products[1].terms.refund = rule(choice / 25);
    venue.products[choice % 2].fees = vec![Fee {
        slug: "booking".to_owned(),
        name: "Booking fee".to_owned(),
        amount: 101,
        texts: Default::default(),
        per: Per::Ticket,
        channels: Default::default(),
        also_free: false,
    }];
    venue
}

/// The money of a booking that its buyer cannot get back at `now`.
fn forfeited(view: &BookingView, now: Timestamp) -> i64 {
    let lines = view.lines.iter().filter(|line| {
        let known = view.terms.iter().find(|known| known.product == line.slot.product);
        let hours_left = |step: &TermStep| line.slot.start.0 - now.0 > i64::from(step.until_hours_before) * 60 * MINUTE;
        let steps = known.and_then(|known| known.terms.refund.as_ref());
        view.status == BookingStatus::Confirmed
            && !line.cancelled
            && steps.is_some_and(|steps| !steps.iter().any(hours_left))
    });
    let fees = view
        .goods
        .iter()
        .filter(|good| good.kind == GoodKind::Fee && !good.cancelled);
    lines.map(|line| line.total).chain(fees.map(|fee| fee.total)).sum()
}

impl Walk {
    pub(super) fn terms_act(&mut self, action: TermsAction, choice: usize) {
        let (slot, quantity) = ((choice / 2 % 6) as u8, 1 + (choice / 12 % 3) as u32);
        let lines = [(slot, 0, quantity), ((slot + 2) % 6, 0, 1)];
        let lines = &lines[..=choice / 36 % 2];
        match action {
            TermsAction::Offer => {
                self.end(false);
                let venue = with_terms(choice);
                (self.revision, self.building_capacity) = (catalogue::revision(&venue), venue.building_capacity);
                self.queue(Operation::ImportVenue(Box::new(venue)));
                self.end(false);
            }
            TermsAction::Sell if choice.is_multiple_of(2) => {
                self.step(&Step::Hold {
                    lines: lines.to_vec(),
                    channel: Channel::Web,
                });
                self.end(false);
                self.step(&Step::Confirm(self.bookings.len().saturating_sub(1)));
            }
            TermsAction::Sell => {
                self.place_order(lines, Channel::Web, 0, None);
                self.end(false);
                self.commerce_acts(CommerceAction::PayAtCounter, choice);
            }
            TermsAction::Wait => self.now += 15 * MINUTE,
            TermsAction::Refund | TermsAction::Move => {
                let sold = self.sold();
                let Some((id, booking)) = sold.get(choice % sold.len().max(1)) else {
                    return;
                };
                let tickets = self.leg_booking(*id).tickets.into_iter().map(|ticket| ticket.id);
                let tickets = tickets.skip(choice / 72 % 2).take(choice / 144 % 3).collect();
                let (lines, payment, nonce) = (requests(lines), random_payment(choice / 7), self.sent.len() as u64);
                let change = match (action, &booking.order) {
                    (TermsAction::Refund, _) => cancellation(*id, booking, Vec::new(), payment),
                    (_, None) => Overruled::Rebook {
                        booking: *id,
                        nonce,
                        lines,
                        payment,
                    },
                    (_, Some(link)) => Overruled::Order {
                        order: link.order,
                        nonce,
                        report: Box::new(Report::ExchangeRequested { leg: link.leg, lines }),
                    },
                };
                self.overrule(tickets, change);
            }
        }
    }

    fn sold(&self) -> Vec<(BookingId, Booking)> {
        let sold = bookings(&self.first.rows)
            .into_iter()
            .filter(|(.., booking)| booking.confirmed_at.is_some());
        sold.map(|(venue, seq, booking)| {
            (
                BookingId {
                    venue: VenueNo(venue),
                    seq,
                    secret: booking.secret,
                },
                booking,
            )
        })
        .collect()
    }

    fn overrule(&mut self, tickets: Vec<TicketId>, change: Overruled) {
        let venue = match &change {
            Overruled::Cancel { booking, .. } | Overruled::Rebook { booking, .. } => booking.venue,
            Overruled::Order { order, .. } => order.venue,
        };
        let reason = "ill".to_owned();
        self.queue_as_staff(
            venue,
            Operation::Overrule(Box::new(Overrule {
                reason,
                tickets,
                change,
            })),
        );
    }

    /// A manager refunds the tickets that their buyers may be unable to cancel. No fee of theirs remains.
    pub(super) fn overrule_all_terms(&mut self) {
        let mut refunded = Vec::new();
        for (id, booking) in self.sold() {
            let lines: Vec<u16> = booking.remaining_lines().map(|(line, _)| line).collect();
            if booking.status == BookingStatus::Confirmed && !booking.terms().is_empty() && !lines.is_empty() {
                self.overrule(Vec::new(), cancellation(id, &booking, lines, None));
                refunded.push(id);
            }
        }
        if !refunded.is_empty() {
            self.settle_orders();
        }
        for (_, booking) in self.sold().iter().filter(|(id, _)| refunded.contains(id)) {
            assert_eq!(booking.kept_fees(), 0, "{booking:?}");
        }
    }

    /// No command of a buyer makes money refundable, and a refund of single tickets leaves all others as they were.
    pub(super) fn check_terms(&self, command: &Command, outcome: &Outcome) {
        let (Outcome::Booking(after) | Outcome::Rebooked { booking: after, .. }) = outcome else {
            return;
        };
        let (Some(before), now) = (self.latest.get(&after.id), self.first.inventory.now()) else {
            return;
        };
        if let Operation::Overrule(overrule) = &command.operation {
            let keeps_others = !overrule.tickets.is_empty() && matches!(overrule.change, Overruled::Cancel { .. });
            for ticket in &before.tickets {
                if overrule.tickets.contains(&ticket.id) {
                    assert!(!after.tickets.contains(ticket), "{before:?} became {after:?}");
                } else if keeps_others {
                    assert!(after.tickets.contains(ticket), "{before:?} became {after:?}");
                }
            }
        } else if !command.is_by_staff() && !before.terms.is_empty() {
            assert!(
                forfeited(after, now) >= forfeited(before, now),
                "{before:?} became {after:?}"
            );
        }
    }
}

fn cancellation(id: BookingId, booking: &Booking, lines: Vec<u16>, payment: Option<Payment>) -> Overruled {
    match &booking.order {
        None => Overruled::Cancel {
            booking: id,
            lines,
            payment,
        },
        Some(link) => Overruled::Order {
            order: link.order,
            nonce: 0,
            report: Box::new(Report::CancellationRequested {
                legs: vec![(link.leg, lines)],
            }),
        },
    }
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let choice = || 0..1000usize;
    let act = |action| choice().prop_map(move |choice| Step::Terms(action, choice));
    let lines = prop::collection::vec((0..6u8, prop_oneof![4 => Just(0), 1 => 1..3u8], 1..3u32), 1..3);
    let step = prop_oneof![
        1 => act(TermsAction::Offer),
        8 => act(TermsAction::Sell),
        3 => act(TermsAction::Wait),
        5 => act(TermsAction::Refund),
        3 => act(TermsAction::Move),
        2 => choice().prop_map(Step::Cancel),
        2 => (choice(), 1..4u8).prop_map(|(choice, lines)| Step::CancelLines(choice, lines)),
        12 => (choice(), lines).prop_map(|(choice, lines)| Step::Rebook(choice, lines)),
        2 => (choice(), 0..20u8).prop_map(|(choice, number)| Step::Admit(choice, 0, number, false)),
        20 => order_steps(),
        4 => commerce_step(),
        8 => (choice(), choice()).prop_map(|(choice, step)| Step::Work(choice, step)),
        12 => (choice(), any::<bool>()).prop_map(|(choice, again)| Step::Deliver(choice, again)),
        3 => choice().prop_map(Step::Again),
        15 => prop::bool::weighted(0.1).prop_map(Step::End),
    ];
    (act(TermsAction::Offer), prop::collection::vec(step, 40..160))
        .prop_map(|(offer, steps)| [vec![offer], steps].concat())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, ..ProptestConfig::default() })]

    #[test]
    fn buyers_find_no_way_around_terms_and_fees_add_up(steps in steps()) {
        Walk::run(&steps);
    }

    #[test]
    fn tightened_terms_are_the_stricter_ones_at_every_hour(one in 0..5usize, other in 0..5usize) {
        let [one, other] = [one, other].map(|choice| Terms { refund: rule(choice), change: None });
        let mut both = one.clone();
        both.tighten(&other);
        for hour in -40..2 {
            let at = |terms: &Terms| TermStep::at(terms.refund.as_deref(), Timestamp(0), Timestamp(hour * 60 * MINUTE));
            let stricter = at(&one).zip(at(&other)).map(|(a, b)| (a.fee.max(b.fee), a.fee_basis_points.max(b.fee_basis_points)));
            assert_eq!(at(&both).map(|step| (step.fee, step.fee_basis_points)), stricter);
        }
    }
}

/// Without this test, the walks above would also pass if terms never applied.
#[test]
fn walks_reach_refusals_fees_and_single_tickets() {
    let (mut runner, mut reached) = (TestRunner::deterministic(), [false; 6]);
    for _ in 0..24 {
        let mut walk = Walk::new();
        steps()
            .new_tree(&mut runner)
            .unwrap()
            .current()
            .iter()
            .for_each(|step| walk.step(step));
        for (command, reply) in walk.first_replies.values() {
            let has = |view: &BookingView, id| view.goods.iter().any(|good| good.good == id);
            let is_single = matches!(&command.operation, Operation::Overrule(known) if known.tickets.len() == 1);
            reached[match &reply.outcome {
                Outcome::Refused(refusal) if refusal.code == RefusalCode::NotRefundable => 0,
                Outcome::Refused(refusal) if refusal.code == RefusalCode::NotChangeable => 1,
                Outcome::Booking(_) if is_single => 2,
                Outcome::Order(_) if is_single => 3,
                Outcome::Booking(view) if has(view, "terms:refund") => 4,
                Outcome::Rebooked { booking, .. } if has(booking, "terms:change") => 5,
                _ => continue,
            }] = true;
        }
    }
    assert_eq!(reached, [true; 6]);
}
