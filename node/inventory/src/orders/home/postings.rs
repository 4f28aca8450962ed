//! Posts the money of an order to the ledger of its first venue. Each booking of the order posts its own sale.

use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::orders::{PaymentState, Refund, RefundState};

use super::Change;
use crate::ledger::{self, Transfer};
use crate::machine::CommandError;

impl Change<'_, '_> {
    /// Posts payments that were captured, refunds and fees since the stored state.
    pub(super) fn post_money(&mut self) -> Result<(), CommandError> {
        let (before, after) = (self.before.state.clone(), self.record.state.clone());
        for (index, payment) in after.payments.iter().enumerate() {
            let was_captured = before
                .payments
                .get(index)
                .is_some_and(|payment| payment.state == PaymentState::Captured);
            if payment.state == PaymentState::Captured && !was_captured {
                self.post(Reason::Payment, Account::Provider, Account::Clearing, payment.amount)?;
            }
        }
        for (index, refund) in after.refunds.iter().enumerate() {
            let is_paid = |refund: &Refund| matches!(refund.state, RefundState::Pending | RefundState::Succeeded);
            let known = before.refunds.get(index);
            let was_paid = known.is_some_and(is_paid);
            let has_failed =
                refund.state == RefundState::Failed && known.is_none_or(|known| known.state != RefundState::Failed);
            if has_failed {
                // The buyer is owed the money, and staff pay it out in another way.
                let from = if was_paid { Account::Provider } else { Account::Clearing };
                self.post(Reason::Refund, from, Account::Takings, refund.amount)?;
            } else if is_paid(refund) && !was_paid {
                self.post(Reason::Refund, Account::Clearing, Account::Provider, refund.amount)?;
            }
        }
        let mut fees = Vec::new();
        for (index, payment) in self.record.payments.iter().enumerate() {
            let posted = self.before.payments.get(index).map_or(0, |known| known.fees.len());
            fees.extend(payment.fees.iter().skip(posted).map(|fee| fee.amount));
        }
        for fee in fees {
            self.post(Reason::Fee, Account::Fees, Account::Provider, fee)?;
        }
        Ok(())
    }

    pub(super) fn post(&mut self, reason: Reason, to: Account, from: Account, amount: i64) -> Result<(), CommandError> {
        let moved = Transfer {
            reason,
            booking: self.id.seq,
            channel: self.record.channel,
            to,
            from,
            amount,
        };
        ledger::post_transfer(self.transaction, self.id.venue, moved)
    }
}
