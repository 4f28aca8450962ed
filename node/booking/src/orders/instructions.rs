//! What has to be done next for an order, derived from its state alone. A worker that starts after a crash therefore
//! gets the same instructions as the one before.

use super::exchange::ExchangeState;
use super::order::{CancellationState, LegProgress, Order, OrderStatus, PaymentState};
use super::refund::RefundState;

/// A step at a payment provider, a leg or a voucher. Each can be repeated. The number is the index of the payment, leg,
/// cancellation, refund or debit in the [`Order`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Instruction {
    /// Create the payment at its provider, or find it if an earlier attempt did.
    CreatePayment(u16),
    /// Read the payment at its provider.
    ReadPayment(u16),
    /// Capture the payment, then read it.
    CapturePayment(u16),
    /// Void the payment, then read it.
    VoidPayment(u16),
    /// Make the leg's places safe from expiry.
    PinLeg(u16),
    /// Confirm the leg.
    FinishLeg(u16),
    /// Free the leg's places.
    ReturnLeg(u16),
    /// Cancel the lines of the cancellation at its leg.
    CancelLeg(u16),
    /// Exchange the places of the exchange at its leg, if the money that was captured for it covers the difference in
    /// price.
    ExchangeLeg(u16),
    /// Pay the refund.
    Refund(u16),
    /// Read the refund at its provider.
    ReadRefund(u16),
    /// Take the debit at its voucher's venue.
    TakeDebit(u16),
    /// Return the debit's credits to its voucher.
    ReturnDebit(u16),
}

impl Instruction {
    /// Index of the payment that the step is about.
    #[must_use]
    pub const fn payment(self) -> Option<u16> {
        match self {
            Self::CreatePayment(payment)
            | Self::ReadPayment(payment)
            | Self::CapturePayment(payment)
            | Self::VoidPayment(payment) => Some(payment),
            _ => None,
        }
    }
}

impl Order {
    /// The steps to take now, in any order. While the buyer pays, the only step is to read the payment from time to
    /// time.
    #[must_use]
    pub fn instructions(&self) -> Vec<Instruction> {
        let mut instructions = Vec::new();
        self.payment_instructions(&mut instructions);
        self.leg_instructions(&mut instructions);
        self.debit_instructions(&mut instructions);
        if self.status == OrderStatus::Done {
            let requested = (0u16..)
                .zip(&self.cancellations)
                .filter(|(_, cancellation)| cancellation.state == CancellationState::Requested);
            instructions.extend(requested.map(|(index, _)| Instruction::CancelLeg(index)));
            let ready = (0u16..)
                .zip(&self.exchanges)
                .filter(|(_, exchange)| self.can_be_exchanged(exchange));
            instructions.extend(ready.map(|(index, _)| Instruction::ExchangeLeg(index)));
        }
        for (index, refund) in (0u16..).zip(&self.refunds) {
            match refund.state {
                RefundState::Requested => instructions.push(Instruction::Refund(index)),
                RefundState::Pending => instructions.push(Instruction::ReadRefund(index)),
                RefundState::Succeeded | RefundState::Failed => {}
            }
        }
        instructions
    }

    fn payment_instructions(&self, instructions: &mut Vec<Instruction>) {
        for (index, payment) in (0u16..).zip(&self.payments) {
            if payment.state.is_final() {
                continue;
            }
            let is_chosen = match payment.exchange {
                None => self.paid_by == Some(index) && self.status == OrderStatus::Capturing,
                Some(exchange) => {
                    let exchange = self.exchanges.get(usize::from(exchange));
                    exchange.is_some_and(|known| known.paid_by == Some(index) && known.state == ExchangeState::Unpaid)
                }
            };
            instructions.push(match payment.state {
                // Only the provider knows whether an earlier attempt created it.
                PaymentState::Requested => Instruction::CreatePayment(index),
                _ if self.is_unused(index) || payment.declined => Instruction::VoidPayment(index),
                PaymentState::Authorised if is_chosen => Instruction::CapturePayment(index),
                _ => Instruction::ReadPayment(index),
            });
        }
    }

    fn leg_instructions(&self, instructions: &mut Vec<Instruction>) {
        for (index, leg) in (0u16..).zip(&self.legs) {
            let instruction = match self.status {
                OrderStatus::Pinning if leg.progress < LegProgress::Pinned => Instruction::PinLeg(index),
                OrderStatus::Committed if leg.progress != LegProgress::Finished => Instruction::FinishLeg(index),
                OrderStatus::Aborting if leg.progress != LegProgress::Returned => Instruction::ReturnLeg(index),
                _ => continue,
            };
            instructions.push(instruction);
        }
    }
}
