//! Payments whose money is on its way ([`PaymentState::Processing`]), as with a bank debit.
//!
//! The cluster stores such a payment as open, because it can still fail. Only the provider knows the difference. If its
//! order ends, the payment cannot be voided: the order waits until the money arrives and is refunded, or fails. That may
//! take days, and needs no person.

use std::collections::BTreeSet;

use rotunda_booking::orders::{self, Instruction, OrderRecord, OrderStatus, OrderView};

use super::{Driven, Worker};
use crate::payment::PaymentState;

impl Driven {
    /// Whether the buyer has paid, and the money has not arrived yet. A payment that the order no longer needs does not
    /// count, unless the order has ended.
    #[must_use]
    pub fn is_payment_processing(&self) -> bool {
        let state = &self.order.order.state;
        state.instructions().iter().any(|step| match step {
            Instruction::ReadPayment(payment) => self.processing.contains(payment),
            Instruction::VoidPayment(payment) => {
                state.status == OrderStatus::Aborting && self.processing.contains(payment)
            }
            _ => false,
        })
    }
}

impl Worker {
    /// Whether an order that makes no progress only waits for money that is on its way. Reads the payments in question
    /// at their providers; `false` if one does not answer.
    pub async fn waits_for_money(&self, order: &OrderView) -> bool {
        let is_open = |index: &u16| order.order.state.payments[usize::from(*index)].state == orders::PaymentState::Open;
        let open: BTreeSet<u16> = (0..order.order.state.payments.len() as u16).filter(is_open).collect();
        if !is_waiting(&order.order, &open) {
            return false;
        }
        for step in order.order.instructions() {
            if let Instruction::VoidPayment(index) = step
                && self.state_at_provider(order, index).await != Some(PaymentState::Processing)
            {
                return false;
            }
        }
        true
    }
}

/// Like [`OrderRecord::is_waiting`], and also true if the order cannot void payments that are `processing`.
pub(super) fn is_waiting(order: &OrderRecord, processing: &BTreeSet<u16>) -> bool {
    let waits = |step: &Instruction| {
        order.waits(*step) || matches!(step, Instruction::VoidPayment(payment) if processing.contains(payment))
    };
    order.news.is_empty() && order.instructions().iter().all(waits)
}
