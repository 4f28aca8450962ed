//! Corrupts gift cards, promo codes and payments at counters: the log entries that load and debit vouchers, and those
//! that report a debit to its order.

use rotunda_booking::command::Operation;
use rotunda_booking::orders::{LegStep, OrderCommand, Report};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::{DebitStep, DebitView, Voucher, VoucherCommand, VoucherOutcome};

use super::{Corruption, Evidence, SavedHistory, SplitMix64, Step, corruption, edit, step};
use crate::invariants::debits::debit_of;

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption("a gift card pays more than it has", "I17", card_overspent),
    corruption("a promo code is used beyond its limit", "I17", code_over_limit),
    corruption("a debit is not returned after an abort", "I17", debit_not_returned),
    corruption("a debit is not returned after an abort", "I14", debit_not_returned),
    corruption("an order books more than a gift card has paid", "I17", more_reported),
    corruption("an order books more than a gift card has paid", "I14", more_reported),
    corruption("a leg is sold without its discount", "I14", discount_lost),
    corruption("a leg is sold without its discount", "I16", discount_lost),
];

/// Changes the reply to a random step of a debit that matches.
fn change_debit(
    (evidence, saved, rng): (&Evidence<'_>, &mut SavedHistory, &mut SplitMix64),
    matches: fn(&Voucher, DebitStep, &DebitView) -> bool,
    change: fn(&mut DebitView),
) -> Option<()> {
    let matches =
        |step: &Step| debit_of(step).is_some_and(|(request, view)| matches(&request.voucher, request.step, view));
    let (shard, step, position) = step(evidence, rng, matches)?;
    edit(saved, shard, step.index, |_, replies| {
        if let Outcome::Voucher(outcome) = &mut replies[position].outcome
            && let VoucherOutcome::Debit(view) = &mut **outcome
        {
            change(view);
        }
    })
}

/// All cards are issued with less than their orders take.
fn card_overspent(evidence: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let of_staff = |(_, step): &(u64, &Step)| matches!(step.command.operation, Operation::Voucher(_));
    for (shard, step) in evidence.steps().filter(of_staff) {
        edit(saved, shard, step.index, |entry, _| {
            if let Operation::Voucher(command) = &mut entry.commands[0].operation
                && let VoucherCommand::IssueGiftCard { amount, .. } = &mut **command
            {
                *amount -= 1;
            }
        })?;
    }
    Some(())
}

fn code_over_limit(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_debit(
        (evidence, saved, rng),
        |voucher, _, view| matches!(voucher, Voucher::PromoCode { .. }) && view.refusal.is_some(),
        |view| (view.taken, view.refusal) = (1, None),
    )
}

fn debit_not_returned(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_debit(
        (evidence, saved, rng),
        |voucher, step, _| matches!((voucher, step), (Voucher::GiftCard(_), DebitStep::Return(_))),
        |view| view.returned = 0,
    )
}

/// The venue of a card that was emptied says that it has paid less than its order has booked.
fn more_reported(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let is_paid_at_counter = |step: &Step| match &step.command.operation {
        Operation::Order(command) => {
            matches!(
                &**command,
                OrderCommand::Report {
                    report: Report::PaidAtCounter(_),
                    ..
                }
            )
        }
        _ => false,
    };
    let Outcome::Order(order) = &step(evidence, rng, is_paid_at_counter)?.1.reply.outcome else {
        return None;
    };
    let pays = |step: &Step| debit_of(step).is_some_and(|(request, view)| request.order == order.id && view.taken > 1);
    let (shard, step, position) = step(evidence, rng, pays)?;
    edit(saved, shard, step.index, |_, replies| {
        if let Outcome::Voucher(outcome) = &mut replies[position].outcome
            && let VoucherOutcome::Debit(view) = &mut **outcome
        {
            view.taken -= 1;
        }
    })
}

fn discount_lost(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    fn discounts(operation: &mut Operation) -> Option<&mut Vec<i64>> {
        let Operation::Order(command) = operation else {
            return None;
        };
        match &mut **command {
            OrderCommand::Leg {
                step: LegStep::Finish { discounts, .. },
                ..
            } if !discounts.is_empty() => Some(discounts),
            _ => None,
        }
    }
    let (shard, step, position) = step(evidence, rng, |step| {
        discounts(&mut step.command.operation.clone()).is_some()
    })?;
    edit(saved, shard, step.index, |entry, _| {
        discounts(&mut entry.commands[position].operation).map(std::mem::take);
    })
}
