//! The made-up payment provider of a walk.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use rotunda_booking::orders::{OrderCommand, OrderId, OrderRecord, PaymentState, RefundAnswer, RefundState, Report};

use crate::tests::walks::Walk;

/// A payment as its provider knows it.
pub(super) struct ProviderPayment {
    pub(super) amount: i64,
    pub(super) state: PaymentState,
    /// Amount and answer by idempotency key, that is, by the refund's index and round.
    pub(super) refunds: BTreeMap<(u16, u16), (i64, RefundAnswer)>,
}

impl ProviderPayment {
    /// The part of the payment that the museum keeps. Failed refunds count as refunded, because staff pay them out.
    pub(super) fn kept(&self) -> i64 {
        if self.state != PaymentState::Captured {
            return 0;
        }
        let refunds = self.refunds.values();
        let paid = refunds.filter(|(_, answer)| *answer != RefundAnswer::StoredError);
        self.amount - paid.map(|(amount, _)| amount).sum::<i64>()
    }

    pub(super) fn has_failed(&self) -> i64 {
        let refunds = self.refunds.values();
        let failed = refunds.filter(|(_, answer)| *answer == RefundAnswer::State(RefundState::Failed));
        failed.map(|(amount, _)| amount).sum()
    }
}

impl Walk {
    /// After the walk, the last buyers pay by card or by a transfer, or close the provider's page.
    pub(super) fn decide_payment(&mut self, id: OrderId, payment: u16) {
        let is_over = self.orders.is_over;
        let known = self.orders.payments.get_mut(&(id, payment));
        if let Some(known) = known.filter(|known| is_over && known.state == PaymentState::Open) {
            let states = [PaymentState::Authorised, PaymentState::Captured, PaymentState::Voided];
            known.state = states[(id.seq as usize + usize::from(payment)) % 3];
        }
    }

    pub(super) fn read_payment(&mut self, id: OrderId, payment: u16) {
        // A provider may have news of a payment whose creation was not reported yet.
        let Some(known) = self.orders.payments.get(&(id, payment)) else {
            return;
        };
        let (state, amount) = (known.state, known.amount);
        let read = Report::PaymentRead {
            payment,
            state,
            amount,
            transaction_id: None,
            is_disputed: false,
            news_count: u32::MAX,
            fees: Vec::new(),
        };
        self.report(id, read);
    }

    /// One refund in four succeeds immediately, one succeeds later, one fails later, and one succeeds only under
    /// another idempotency key.
    pub(super) fn refund(&mut self, id: OrderId, record: &OrderRecord, index: u16) {
        let refund = &record.state.refunds[usize::from(index)];
        let payment = self.orders.payments.get_mut(&(id, refund.payment)).unwrap();
        assert_eq!(
            payment.state,
            PaymentState::Captured,
            "only captured payments are refunded"
        );
        let fate = (id.seq + u64::from(index)) % 4;
        let first = match fate {
            0 => RefundAnswer::State(RefundState::Succeeded),
            3 if refund.round == 0 => RefundAnswer::StoredError,
            3 => RefundAnswer::State(RefundState::Succeeded),
            _ => RefundAnswer::State(RefundState::Pending),
        };
        let answer = match payment.refunds.entry((index, refund.round)) {
            Entry::Vacant(entry) => entry.insert((refund.amount, first)).1,
            Entry::Occupied(mut entry) => {
                if refund.state == RefundState::Pending {
                    let end = if fate == 1 {
                        RefundState::Succeeded
                    } else {
                        RefundState::Failed
                    };
                    entry.get_mut().1 = RefundAnswer::State(end);
                }
                entry.get().1
            }
        };
        assert!(payment.kept() >= 0, "more is refunded than was paid");
        let payment = refund.payment;
        let answered = Report::RefundAnswered {
            refund: index,
            round: refund.round,
            answer,
            provider_id: None,
        };
        self.report(id, answered);
        if answer == RefundAnswer::State(RefundState::Pending) {
            // The provider's webhook says when the refund has ended.
            let order = id.seq;
            self.send(id.venue, OrderCommand::Wake { order, payment });
        }
    }
}
