//! Repairs orders whose legs (their bookings at each venue) contradict them.
//!
//! This happens only after a backup was restored. A backup reads one shard after the other, so an order that was being
//! paid meanwhile can be older or newer than its legs. The order decides, because its shard has the record of the
//! money.

use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::{
    CancellationState, ExchangeState, Instruction, LegReply, LegReplyView, LegStep, LegView, OrderStatus, OrderView,
    Report,
};
use rotunda_booking::outcome::{Refusal, RefusalCode};

use super::{ClusterError, Worker};

/// The number of a cancellation that a repair makes. Orders and legs count their own ones from 0, and never reach it.
const REPAIR: u16 = u16::MAX;

/// A leg's reply to a pin, a confirmation or a return. A venue that lacks the booking refuses all three.
fn reply_of(outcome: &Result<LegView, Refusal>) -> Option<LegReply> {
    match outcome {
        Ok(LegView {
            reply: Some(LegReplyView::Reply(reply)),
            ..
        }) => Some(*reply),
        Err(refusal) if refusal.code == RefusalCode::UnknownBooking => Some(LegReply::Refused),
        _ => None,
    }
}

impl Worker {
    /// If the outcome of a step contradicts the order, repairs the leg and returns the reports for the order.
    pub(super) async fn resolve_contradiction(
        &self,
        order: &OrderView,
        leg: u16,
        booking: BookingId,
        step: &LegStep,
        outcome: &Result<LegView, Refusal>,
    ) -> Result<Option<Vec<Report>>, ClusterError> {
        let mut reports = Vec::new();
        let reply = match (step, reply_of(outcome)) {
            (LegStep::Pin, Some(LegReply::Refused)) => LegReply::Refused,
            (LegStep::Return, Some(LegReply::Refused)) => LegReply::Returned,
            (LegStep::Return, Some(LegReply::Finished)) => {
                self.void_tickets(order, booking).await?;
                LegReply::Returned
            }
            (LegStep::Finish { .. }, Some(LegReply::Refused)) => {
                reports.extend(self.sell_again(order, leg, booking).await?);
                LegReply::Finished
            }
            _ => return Ok(None),
        };
        reports.push(Report::LegAnswered { leg, reply });
        Ok(Some(reports))
    }

    /// Repeats at the legs of a finished order the steps that they may have lost: the sale and its cancellations.
    /// Changes nothing at legs that have lost nothing.
    pub(super) async fn repeat_leg_steps(&self, order: &OrderView) -> Result<(), ClusterError> {
        let state = &order.order.state;
        if state.status != OrderStatus::Done {
            return Ok(());
        }
        for (leg, record) in (0u16..).zip(&order.order.legs) {
            let cancelled = (0u16..).zip(&state.cancellations);
            let cancelled: Vec<_> = cancelled
                .filter(|(_, known)| known.leg == leg && known.state == CancellationState::Done)
                .collect();
            // The order does not keep the lines of exchanges and of cancellations by the venue, so it cannot repeat
            // them.
            let can_be_repeated = cancelled.iter().all(|(_, known)| known.by_venue.is_none())
                && state
                    .exchanges
                    .iter()
                    .all(|known| known.leg != leg || known.state == ExchangeState::Void);
            let Some(booking) = record.booking.filter(|_| can_be_repeated) else {
                continue;
            };
            if let Some(refund) = self.sell_again(order, leg, booking).await? {
                self.report(order.id, refund).await?;
                continue;
            }
            for (index, _) in cancelled {
                if let Some((_, step)) = order.order.leg_step(Instruction::CancelLeg(index), 0) {
                    // After a refusal the tickets stay valid, and the caller reports the difference.
                    let _ = self.leg_command(booking, step).await?;
                }
            }
        }
        Ok(())
    }

    /// Pins and confirms a leg that is paid. If its places are gone, returns the report that refunds them.
    async fn sell_again(
        &self,
        order: &OrderView,
        leg: u16,
        booking: BookingId,
    ) -> Result<Option<Report>, ClusterError> {
        let nonce = self.cluster.random();
        for step in [LegStep::Pin, order.order.finish_step(leg, nonce)] {
            let outcome = self.leg_command(booking, step).await?;
            match reply_of(&outcome) {
                Some(LegReply::Pinned) => {}
                Some(LegReply::Finished) => return Ok(None),
                Some(LegReply::Refused | LegReply::Returned) => break,
                None => {
                    return Err(ClusterError(format!(
                        "the venue of leg {leg} of order {} refuses its steps",
                        order.reference
                    )));
                }
            }
        }
        tracing::warn!(
            order = order.reference,
            leg,
            "the places of a paid visit were lost in a restore, and are refunded"
        );
        let worth = order.order.state.remaining_price(leg);
        Ok(Some(Report::VenueCancelled {
            leg,
            number: REPAIR,
            worth,
        }))
    }

    /// Cancels a confirmed leg of an order that is being aborted, and so returns all its money.
    async fn void_tickets(&self, order: &OrderView, booking: BookingId) -> Result<(), ClusterError> {
        let cancel = LegStep::Cancel {
            cancellation: REPAIR,
            lines: Vec::new(),
            overruled: None,
            by_staff: true,
        };
        let reply = self.leg_command(booking, cancel).await?.map(|leg| leg.reply);
        if let Ok(Some(LegReplyView::Refused(refusal))) = reply {
            // The visit has begun, or was cancelled before. Waiting would not change that.
            tracing::warn!(
                order = order.reference,
                reason = refusal.detail,
                "the tickets of a restored order that is refunded cannot be cancelled"
            );
        }
        Ok(())
    }
}
