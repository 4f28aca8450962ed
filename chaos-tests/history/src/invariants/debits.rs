//! What orders have taken from gift cards and promo codes, according to the venues that store these. The orders have
//! records of their own, which invariants I14 and I17 compare with this one.

use std::collections::BTreeMap;

use rotunda_booking::command::Operation;
use rotunda_booking::orders::{OrderCommand, OrderId};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::{DebitRequest, DebitView, Voucher, VoucherOutcome};

use super::evidence::{Evidence, Step};

/// The request of a step that takes or returns a debit, and the venue's answer.
pub(super) fn debit_of(step: &Step) -> Option<(&DebitRequest, &DebitView)> {
    let (Operation::Order(command), Outcome::Voucher(outcome)) = (&step.command.operation, step.effect()?) else {
        return None;
    };
    match (&**command, &**outcome) {
        (OrderCommand::Debit(request), VoucherOutcome::Debit(view)) => Some((request, view)),
        _ => None,
    }
}

/// The last answer about each debit, by order and index.
pub(super) struct Debits<'e>(BTreeMap<(OrderId, u16), (&'e Voucher, &'e DebitView)>);

impl<'e> Debits<'e> {
    pub(super) fn of(evidence: &'e Evidence<'_>) -> Self {
        let debits = evidence.steps().filter_map(|(_, step)| debit_of(step));
        let by_name = debits.map(|(request, view)| ((request.order, request.debit), (&request.voucher, view)));
        Self(by_name.collect())
    }

    /// The debits of an order: index, voucher, and what was taken and not returned.
    pub(super) fn of_order(&self, order: OrderId) -> impl Iterator<Item = (u16, &'e Voucher, i64)> {
        let debits = self.0.range((order, 0)..=(order, u16::MAX));
        debits.map(|((_, index), (voucher, view))| (*index, *voucher, view.taken - view.returned))
    }

    /// What an order has taken from gift cards and not returned.
    pub(super) fn money_of(&self, order: OrderId) -> i64 {
        let cards = self
            .of_order(order)
            .filter(|(_, voucher, _)| matches!(voucher, Voucher::GiftCard(_)));
        cards.map(|(.., kept)| kept).sum()
    }
}
