//! Applies a [`Report`] to an order: stores its data, such as the provider's ids, and passes its [`Event`] to the
//! order's state machine.

use rotunda_booking::orders::{
    Event, ExchangeAnswer, ExchangeRecord, ExchangeState, Fee, NewPayment, PaymentRecord, PaymentState, RefundAnswer,
    Report,
};
use rotunda_booking::terms::Requester;

use super::{Change, MAX_TEXT};
use crate::machine::CommandError;

/// Maximum number of fees of one payment, which keeps the order's row small. Further ones are not posted, and
/// `rotunda payments reconcile` lists them.
const MAX_FEES: usize = 64;

impl Change<'_, '_> {
    pub(super) fn apply(&mut self, report: &Report, by_staff: bool) -> Result<(), CommandError> {
        let now = self.transaction.now;
        let record = &mut self.record;
        let event = match report {
            Report::LegHeld {
                leg,
                booking,
                total,
                lines,
            } => {
                if let Some(known) = record.legs.get_mut(usize::from(*leg))
                    && known.booking.is_none()
                    && known.venue == booking.venue
                {
                    known.booking = Some(*booking);
                    known.lines = lines.len() as u16;
                    known.held_lines.clone_from(lines);
                }
                Event::LegHeld {
                    leg: *leg,
                    total: *total,
                }
            }
            Report::FeesHeld { leg, fees } => {
                if let Some(known) = record.legs.get_mut(usize::from(*leg))
                    && known.booking.is_none()
                {
                    known.held_fees.clone_from(fees);
                }
                return Ok(());
            }
            Report::PaymentRequested(NewPayment {
                provider,
                return_url,
                own_form,
            }) => {
                let exchange = record.state.unpaid_exchange();
                let unpaid = exchange.and_then(|exchange| record.exchanges.get(usize::from(exchange)));
                record.payments.push(PaymentRecord {
                    provider: provider.clone(),
                    return_url: return_url.clone(),
                    own_form: *own_form,
                    began_at: now,
                    pay_until: unpaid.map_or(record.expires_at, |exchange| exchange.expires_at),
                    provider_id: None,
                    redirect_url: None,
                    transaction_id: None,
                    is_disputed: false,
                    newest_read: 0,
                    round: 0,
                    round_began: now,
                    fees: Vec::new(),
                });
                Event::PaymentRequested {
                    amount: match exchange {
                        Some(exchange) => record.state.exchanges[usize::from(exchange)].due,
                        None => record.state.due(),
                    },
                }
            }
            Report::PaymentCreated {
                payment,
                provider_id,
                redirect_url,
            } => {
                let Some(known) = record.payments.get_mut(usize::from(*payment)) else {
                    return Ok(());
                };
                // Two workers may have created two payments, in different rounds. The buyer must get the address of the
                // one that workers read.
                if known.provider_id.is_none() {
                    known.provider_id = Some(provider_id.clone());
                    known.redirect_url = redirect_url.clone().filter(|url| url.len() <= MAX_TEXT);
                    // The provider may have refused another worker's request. The payment exists nevertheless.
                    record.state.payments[usize::from(*payment)].state = PaymentState::Requested;
                }
                Event::PaymentRead {
                    payment: *payment,
                    state: PaymentState::Open,
                    amount: 0,
                }
            }
            Report::PaymentRefused { payment } => {
                let is_created = |known: &PaymentRecord| known.provider_id.is_some();
                if record.payments.get(usize::from(*payment)).is_none_or(is_created) {
                    // The payment exists: another worker's request has created it, earlier or with another
                    // idempotency key.
                    return Ok(());
                }
                Event::PaymentRead {
                    payment: *payment,
                    state: PaymentState::Voided,
                    amount: 0,
                }
            }
            Report::PaymentRead {
                payment,
                state,
                amount,
                transaction_id,
                is_disputed,
                news_count,
                fees,
            } => {
                let Some(known) = record.payments.get_mut(usize::from(*payment)) else {
                    return Ok(());
                };
                fees.iter().for_each(|fee| add_fee(known, fee));
                if transaction_id.is_some() {
                    known.transaction_id.clone_from(transaction_id);
                }
                if *news_count >= known.newest_read {
                    known.newest_read = *news_count;
                    known.is_disputed = *is_disputed;
                }
                // If the provider had news after this read, the payment must be read again.
                if *news_count >= record.news_count {
                    record.news.retain(|news| news != payment);
                }
                Event::PaymentRead {
                    payment: *payment,
                    state: *state,
                    amount: *amount,
                }
            }
            Report::FeeCharged { payment, fee } => {
                if let Some(known) = record.payments.get_mut(usize::from(*payment)) {
                    add_fee(known, fee);
                }
                return Ok(());
            }
            Report::PaymentRoundEnded { payment, round } => {
                if let Some(known) = record.payments.get_mut(usize::from(*payment))
                    && known.round == *round
                {
                    known.round = known.round.saturating_add(1);
                    known.round_began = now;
                }
                return Ok(());
            }
            Report::RefundAnswered {
                refund,
                round,
                answer,
                provider_id,
            } => {
                if let Some(known) = record.refunds.get_mut(usize::from(*refund)) {
                    if provider_id.is_some() {
                        known.provider_id.clone_from(provider_id);
                    }
                    // The answer to an earlier round may arrive again. It must not reset the time at which the current
                    // round began: workers rely on a round's idempotency key only for some hours after that.
                    let ends_round = *answer == RefundAnswer::StoredError
                        && record.state.refunds[usize::from(*refund)].round == *round;
                    if ends_round {
                        known.round_began = now;
                    }
                }
                Event::RefundAnswered {
                    refund: *refund,
                    round: *round,
                    answer: *answer,
                }
            }
            Report::CancellationRequested { legs } | Report::CancellationChecked { legs, .. } => {
                for (leg, lines) in legs {
                    record.state.apply(Event::CancellationRequested {
                        leg: *leg,
                        lines: lines.clone(),
                        by_staff,
                    });
                }
                return Ok(());
            }
            Report::ExchangeRequested { leg, .. } => Event::ExchangeRequested { leg: *leg },
            Report::ExchangeHeld { exchange, booking } => {
                if let Some(known) = record.exchanges.get_mut(usize::from(*exchange)) {
                    known.held = Some(*booking);
                }
                return Ok(());
            }
            Report::ExchangeAnswered {
                exchange,
                paid,
                answer,
                lines,
            } => {
                let known = record.state.exchanges.get(usize::from(*exchange));
                if let Some(known) = known.filter(|known| known.state < ExchangeState::Done)
                    && matches!(answer, ExchangeAnswer::Done(_))
                {
                    record.legs[usize::from(known.leg)].lines = *lines;
                }
                Event::ExchangeAnswered {
                    exchange: *exchange,
                    paid: *paid,
                    answer: *answer,
                }
            }
            // `Change::extend` has moved the deadline. The state stays the same.
            Report::Extended { .. } => return Ok(()),
            // See `Change::apply_to_debits` and `Change::apply_to_counter`.
            Report::VoucherEntered(_)
            | Report::VoucherRemoved { .. }
            | Report::DebitTaken { .. }
            | Report::DebitReturned { .. }
            | Report::PaidAtCounter(_)
            | Report::RefundAtCounter(_) => return Ok(()),
            Report::CaptureDeclined { payment } => Event::CaptureDeclined { payment: *payment },
            Report::ConfirmedFree => Event::ConfirmedFree,
            Report::LegAnswered { leg, reply } => Event::LegAnswered {
                leg: *leg,
                reply: *reply,
            },
            Report::Released => Event::Released,
            Report::LegCancelled { cancellation, worth } => Event::LegCancelled {
                cancellation: *cancellation,
                worth: *worth,
            },
            Report::CancellationRefused { cancellation } => Event::CancellationRefused {
                cancellation: *cancellation,
            },
            Report::VenueCancelled { leg, number, worth } => Event::VenueCancelled {
                leg: *leg,
                number: *number,
                worth: *worth,
            },
        };
        let is_by_venue = matches!(event, Event::VenueCancelled { .. });
        let may_refund = is_by_venue || matches!(event, Event::LegCancelled { .. } | Event::ExchangeAnswered { .. });
        let reserved = if may_refund { self.gift_cards_sold()? } else { 0 };
        self.record.state.apply_reserving(event, reserved);
        if is_by_venue && self.is_v4() {
            self.release_unused_code()?;
        }
        Ok(())
    }

    /// Marks the cancellations that a manager has requested just now, each with its leg's single tickets.
    pub(super) fn record_overruling(&mut self, by: &Requester) {
        let Requester::Manager(tickets) = by else { return };
        for new in &mut self.record.state.cancellations[self.before.state.cancellations.len()..] {
            let venue = self.record.legs[usize::from(new.leg)].venue;
            new.overruled = Some(tickets.iter().filter(|ticket| ticket.venue == venue).copied().collect());
        }
    }

    /// Stores the new places of an exchange that was requested just now, and forgets those of exchanges that have
    /// ended.
    pub(super) fn record_exchange(&mut self, report: &Report, nonce: u64, by: &Requester) -> Result<(), CommandError> {
        let is_v4 = self.is_v4();
        let record = &mut self.record;
        if record.exchanges.len() < record.state.exchanges.len()
            && let Report::ExchangeRequested { lines, .. } = report
        {
            let catalogue = self.transaction.known_catalogue(self.id.venue)?;
            let minutes = i64::from(catalogue.definition.checkout.minutes);
            record.exchanges.push(ExchangeRecord {
                lines: lines.clone(),
                nonce,
                expires_at: self.transaction.now.plus_minutes(minutes),
                by: if is_v4 { by.clone() } else { Requester::Buyer },
                held: None,
            });
        }
        for (known, exchange) in record.exchanges.iter_mut().zip(&record.state.exchanges) {
            if exchange.state >= ExchangeState::Done {
                (known.lines, known.by) = Default::default();
            }
        }
        Ok(())
    }
}

fn add_fee(payment: &mut PaymentRecord, fee: &Fee) {
    let is_new = payment.fees.iter().all(|known| known.line != fee.line);
    // The ledger also posts the negated amount, which the smallest integer does not have.
    if is_new && payment.fees.len() < MAX_FEES && fee.amount != i64::MIN {
        payment.fees.push(fee.clone());
    }
}
