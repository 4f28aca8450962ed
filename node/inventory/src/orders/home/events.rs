//! The events of an order, for mail and for the museum's accounting. They follow from the difference between the stored
//! state and the next one, so a repeated report adds none.

use rotunda_booking::orders::{CancellationState, ExchangeState, OrderStatus, RefundPurpose, RefundState};
use rotunda_booking::relay::OrderChange;

use super::Change;
use crate::outbox::{self, Event};

impl Change<'_, '_> {
    pub(super) fn emit_events(&mut self) {
        let (before, after, seq) = (&self.before.state, &self.record.state, self.id.seq);
        let mut events = Vec::new();
        if after.status == OrderStatus::Done && before.status != OrderStatus::Done {
            events.push(Event::OrderConfirmed(seq, after.total()));
        }
        for (index, exchange) in (0..).zip(&after.exchanges) {
            let known = before.exchanges.get(usize::from(index)).map(|known| known.state);
            if exchange.state == ExchangeState::Done && known != Some(ExchangeState::Done) {
                let leg = usize::from(exchange.leg);
                events.push(Event::OrderRebooked(
                    seq,
                    index,
                    after.legs[leg].total - before.legs[leg].total,
                ));
            }
        }
        for (index, cancellation) in (0..).zip(&after.cancellations) {
            let known = before.cancellations.get(usize::from(index)).map(|known| known.state);
            if cancellation.state == CancellationState::Done && known != Some(CancellationState::Done) {
                let amount = after.returned_for(RefundPurpose::Cancellation(index));
                events.push(Event::OrderCancelled(seq, index, amount));
            }
        }
        for (index, refund) in (0..).zip(&after.refunds) {
            if before.refunds.get(usize::from(index)).map(|known| known.state) != Some(refund.state) {
                match refund.state {
                    RefundState::Succeeded => events.push(Event::OrderRefunded(seq, index, refund.amount)),
                    RefundState::Failed => events.push(Event::OrderRefundFailed(seq, index, refund.amount)),
                    RefundState::Requested | RefundState::Pending => {}
                }
            }
        }
        let refunded = self.handed_out + after.refunded_to_gift_cards() - before.refunded_to_gift_cards();
        if refunded > 0 && self.is_v4() {
            events.push(Event::OrderRefunded(seq, OrderChange::WITHOUT_PROVIDER, refunded));
        }
        for event in events {
            outbox::emit(self.transaction, self.id.venue, event);
        }
    }
}
