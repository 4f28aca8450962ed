//! Corrupts orders: the payments that the provider recorded, and the log entries that report payments and confirm legs
//! (the bookings of an order, one at each venue). The tests in `corrupted.rs` check that the invariants detect each
//! corruption.

use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::{LegStep, OrderCommand, PaymentState, Report};
use rotunda_booking::outcome::{BookingStatus, Outcome};

use super::{Corruption, Evidence, SavedHistory, SplitMix64, Step, corruption, edit, step};
use crate::lines::BookedPayment;

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption("a buyer has paid twice", "I14", paid_twice),
    corruption("a refund never reached the buyer", "I14", refund_missing),
    corruption("money was taken for an order that does not exist", "I14", unknown_order),
    corruption("a leg of a paid order has no tickets", "I14", leg_never_confirmed),
    corruption("a leg of a paid order has no tickets", "I15", leg_never_confirmed),
    corruption("a leg of a paid order has no tickets", "I16", leg_never_confirmed),
    corruption("a payment is booked with another amount", "I16", other_amount_booked),
];

/// A random payment that matches.
fn payment<'s>(
    saved: &'s mut SavedHistory,
    rng: &mut SplitMix64,
    matches: impl Fn(&BookedPayment) -> bool,
) -> Option<&'s mut BookedPayment> {
    let found: Vec<usize> = (0..saved.payments.len())
        .filter(|number| matches(&saved.payments[*number]))
        .collect();
    saved.payments.get_mut(*rng.pick(&found)?)
}

fn paid_twice(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    payment(saved, rng, |payment| payment.captured > 0)?.captured *= 2;
    Some(())
}

fn refund_missing(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    payment(saved, rng, |payment| payment.refunded > 0)?.refunded = 0;
    Some(())
}

fn unknown_order(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let known = payment(saved, rng, |payment| payment.captured > payment.refunded)?.clone();
    saved.payments.push(BookedPayment {
        order: known.order + 1_000_000,
        ..known
    });
    Some(())
}

/// Replaces the confirmation of a leg by its return. Chooses a leg that has valid tickets at the end.
fn leg_never_confirmed(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let is_kept = |booking: &BookingId| {
        let mut shards = evidence.shards.values();
        let view = shards.find_map(|shard| shard.replayed.orders.legs.get(booking));
        view.is_some_and(|view| view.status == BookingStatus::Confirmed)
    };
    let is_finish = |command: &OrderCommand| match command {
        OrderCommand::Leg {
            booking,
            step: LegStep::Finish { .. },
        } => is_kept(booking),
        _ => false,
    };
    let matches = |step: &Step| matches!(&step.command.operation, Operation::Order(command) if is_finish(command));
    let (shard, step, position) = step(evidence, rng, matches)?;
    edit(saved, shard, step.index, |entry, _| {
        if let Operation::Order(command) = &mut entry.commands[position].operation
            && let OrderCommand::Leg { step, .. } = &mut **command
        {
            *step = LegStep::Return;
        }
    })
}

/// Changes the amount with which a captured payment was reported. Not for a payment that pays for an exchange, or
/// together with a gift card: its order then never settles, and the invariant does not judge it.
fn other_amount_booked(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    fn captured(operation: &mut Operation) -> Option<&mut i64> {
        let Operation::Order(command) = operation else {
            return None;
        };
        match &mut **command {
            OrderCommand::Report {
                report:
                    Report::PaymentRead {
                        state: PaymentState::Captured,
                        amount,
                        ..
                    },
                ..
            } => Some(amount),
            _ => None,
        }
    }
    let pays_for_order = |step: &Step| match &step.reply.outcome {
        Outcome::Order(view) => view.order.state.exchanges.is_empty() && view.order.debits.is_empty(),
        _ => false,
    };
    let (shard, step, position) = step(evidence, rng, |step| {
        captured(&mut step.command.operation.clone()).is_some() && pays_for_order(step)
    })?;
    edit(saved, shard, step.index, |entry, _| {
        if let Some(amount) = captured(&mut entry.commands[position].operation) {
            *amount += 100;
        }
    })
}
