//! The gift cards and the promo code with which some orders of the model cluster are paid.

use std::collections::BTreeMap;

use rotunda_booking::command::Operation;
use rotunda_booking::orders::{Instruction, OrderCommand, OrderView, Report};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::{Discount, IssueReason, Voucher, VoucherCommand, VoucherOutcome};

use super::shard::Shard;
use crate::samples;

fn submit(shard: &mut Shard, now: u64, operation: Operation) -> VoucherOutcome {
    match shard.submit(now, operation) {
        Outcome::Voucher(outcome) => *outcome,
        outcome => unreachable!("the command is valid, but: {outcome:?}"),
    }
}

/// Creates a promo code for one order.
pub(super) fn promo_code(shard: &mut Shard, now: u64) -> Voucher {
    let (venue, code) = (shard.venue, "TEN".to_owned());
    let command = VoucherCommand::CreatePromoCode(samples::promo_code(&code, Discount::Share(1_000), 1));
    submit(shard, now, Operation::Voucher(Box::new(command)));
    Voucher::PromoCode { venue, code }
}

/// Issues a gift card that pays a part of an order.
pub(super) fn gift_card(shard: &mut Shard, now: u64) -> Voucher {
    let command = VoucherCommand::IssueGiftCard {
        nonce: now,
        amount: 2_000,
        reason: IssueReason::Goodwill,
        expires_at: None,
    };
    match submit(shard, now, Operation::Voucher(Box::new(command))) {
        VoucherOutcome::GiftCard(card) => Voucher::GiftCard(card.code),
        outcome => unreachable!("a card was issued, but: {outcome:?}"),
    }
}

/// Carries out an instruction about a debit. Shards have the number of their only venue.
pub(super) fn debit(shards: &mut BTreeMap<u64, Shard>, now: u64, order: &OrderView, step: Instruction) -> Report {
    let request = order.debit_request(step);
    let report = request.and_then(|request| {
        let shard = shards.get_mut(&u64::from(request.voucher.venue().0))?;
        let command = OrderCommand::Debit(request.clone());
        match submit(shard, now, Operation::Order(Box::new(command))) {
            VoucherOutcome::Debit(view) => Some(request.report(&view)),
            _ => None,
        }
    });
    report.unwrap_or_else(|| unreachable!("the voucher's venue answers each debit"))
}
