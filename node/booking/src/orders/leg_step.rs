//! Translates between an order and its legs: an [`Instruction`] about a leg into the [`LegStep`] that its venue gets,
//! and the leg's reply into the [`Report`] that the order gets.

use super::{
    ExchangeAnswer, ExchangeState, Instruction, LegExchange, LegReply, LegReplyView, LegStep, OrderRecord, Report,
};

impl OrderRecord {
    /// The leg that an instruction is about, and its step. `None` if the instruction is about a payment provider.
    /// `nonce` is a random value, from which the secrets of new tickets are derived.
    #[must_use]
    pub fn leg_step(&self, instruction: Instruction, nonce: u64) -> Option<(u16, LegStep)> {
        Some(match instruction {
            Instruction::PinLeg(leg) => (leg, LegStep::Pin),
            Instruction::FinishLeg(leg) => (leg, self.finish_step(leg, nonce)),
            Instruction::ReturnLeg(leg) => (leg, LegStep::Return),
            Instruction::CancelLeg(cancellation) => {
                let requested = self.state.cancellations.get(usize::from(cancellation))?;
                let step = LegStep::Cancel {
                    cancellation,
                    lines: requested.lines.clone(),
                    overruled: requested.overruled.clone(),
                    by_staff: requested.by_staff,
                };
                (requested.leg, step)
            }
            Instruction::ExchangeLeg(exchange) => {
                let requested = self.state.exchanges.get(usize::from(exchange))?;
                let record = self.exchanges.get(usize::from(exchange))?;
                let step = LegStep::Exchange(LegExchange {
                    exchange,
                    nonce: record.nonce,
                    lines: record.lines.clone(),
                    by: record.by.clone(),
                    keeps_prices: self.bundle.is_some(),
                    discounted: self.discounted_lines(requested.leg, &record.lines),
                    paid: match requested.state {
                        ExchangeState::Unpaid => requested.due,
                        _ => 0,
                    },
                    held: record.held,
                    cancellations: self.state.cancellations.len() as u16,
                });
                (requested.leg, step)
            }
            _ => return None,
        })
    }

    /// The step that confirms a leg.
    #[must_use]
    pub fn finish_step(&self, leg: u16, nonce: u64) -> LegStep {
        let discounts = self.discounts_of(leg).to_vec();
        LegStep::Finish { nonce, discounts }
    }

    /// What the order's promo code takes off each line of a leg.
    pub fn discounts_of(&self, leg: u16) -> &[i64] {
        let lines = self
            .discount
            .as_ref()
            .and_then(|known| known.lines.get(usize::from(leg)));
        lines.map_or(&[], Vec::as_slice)
    }
}

impl LegStep {
    /// What a leg's reply to this step means for its order.
    #[must_use]
    pub fn report(&self, leg: u16, reply: &LegReplyView) -> Report {
        let exchanged = |answer, lines| match self {
            Self::Exchange(step) => Some(Report::ExchangeAnswered {
                exchange: step.exchange,
                paid: step.paid,
                answer,
                lines,
            }),
            _ => None,
        };
        let report = match (self, reply) {
            (_, LegReplyView::Reply(reply)) => Some(Report::LegAnswered { leg, reply: *reply }),
            (Self::Cancel { cancellation, .. }, LegReplyView::Cancelled(worth)) => Some(Report::LegCancelled {
                cancellation: *cancellation,
                worth: *worth,
            }),
            (Self::Cancel { cancellation, .. }, LegReplyView::Refused(_)) => Some(Report::CancellationRefused {
                cancellation: *cancellation,
            }),
            (_, LegReplyView::Exchange(answer, lines)) => exchanged(*answer, *lines),
            (_, LegReplyView::Refused(_)) => exchanged(ExchangeAnswer::Refused, 0),
            (_, LegReplyView::Cancelled(_) | LegReplyView::Quoted(_) | LegReplyView::QuotedWithFee(..)) => None,
        };
        // Legs never give the reply to another step. An order ignores this report in every state.
        report.unwrap_or(Report::LegAnswered {
            leg: u16::MAX,
            reply: LegReply::Refused,
        })
    }
}
