//! Steps at the payment provider.
//!
//! Each variant of [`ProviderError`] says what to do after a failed call. Here it becomes a report to the order's home,
//! or [`Progress::Later`], if the call has to be repeated or a person has to correct something first.

use std::sync::Arc;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{
    OrderId, OrderRecord, OrderView, PaymentRecord, PaymentState, RefundAnswer, RefundPurpose, RefundState, Report,
};

use rotunda_booking::time::Timestamp;
use sha2::{Digest, Sha256};

use super::{Progress, Worker};
use crate::error::ProviderError;
use crate::instruction::{Instruction, Step};
use crate::money::{Currency, Money};
use crate::mutant::mutant;
use crate::payment::{
    Attempt, CreatedPayment, Dispute, DisputeState, FrontEnd, NewPayment, NewRefund, PageDetails, Payment, PaymentId,
    PaymentRef, PaymentState as ProviderState, Refund, RefundState as ProviderRefundState,
};
use crate::provider::Provider;
use crate::return_code::{PAGE_MINUTES, PLACEHOLDER, ReturnCode};

/// The order's number at payment providers: the number of its home, its sequence number there, and a digest of its
/// secret. Unlike the order's id, this number authorizes nothing. The digest makes the number unique among all clusters
/// that use an account, and idempotency keys with it.
#[must_use]
pub fn order_number(order: &OrderId) -> String {
    let digest = Sha256::digest(order.secret.to_be_bytes());
    let tag = hex::encode(&digest[..6]);
    format!("{}-{}-{tag}", order.venue.0, order.seq)
}

/// Reads the order's home and its sequence number there from an [`order_number`]. The order may be unknown: other
/// programs can use the same account.
#[must_use]
pub fn read_order_number(text: &str) -> Option<(VenueNo, u64)> {
    let mut parts = text.split('-');
    let (venue, seq) = (parts.next()?, parts.next()?);
    let number = (VenueNo(venue.parse().ok()?), seq.parse().ok()?);
    parts.next().is_some().then_some(number)
}

/// The rounds of all payments and refunds. In a new round, a request has a new idempotency key, so a step that failed
/// in the previous round can succeed.
pub(super) fn rounds(order: &OrderRecord) -> Vec<u16> {
    let payments = order.payments.iter().map(|payment| payment.round);
    payments
        .chain(order.state.refunds.iter().map(|refund| refund.round))
        .collect()
}

/// A payment of an order, with its provider.
struct Known<'a> {
    provider: &'a Arc<dyn Provider>,
    record: &'a PaymentRecord,
    id: PaymentId,
    amount: Money,
}

impl Known<'_> {
    /// The payment at the provider; `None` if it was not created yet.
    fn at_provider(&self) -> Option<PaymentRef> {
        Some(PaymentRef {
            id: self.id.clone(),
            amount: self.amount,
            provider_id: self.record.provider_id.clone()?,
            transaction_id: self.record.transaction_id.clone(),
        })
    }
}

impl Worker {
    /// The error says why this router cannot take the payment's next step.
    fn payment<'a>(&'a self, order: &'a OrderView, index: u16) -> Result<Known<'a>, String> {
        let record = &order.order.payments[usize::from(index)];
        let later = |problem: String| format!("order {}: {problem}", order.reference);
        let provider = self.providers.get(&record.provider).ok_or_else(|| {
            later(format!(
                "this router has no payment provider `{}`; add it to the settings of a router",
                record.provider
            ))
        })?;
        let currency: Currency = order.currency.parse().map_err(|error| later(format!("{error}")))?;
        Ok(Known {
            provider,
            record,
            id: PaymentId {
                order: order_number(&order.id),
                number: u32::from(index) + 1,
            },
            amount: Money {
                amount: order.order.state.payments[usize::from(index)].amount,
                currency,
            },
        })
    }

    fn attempt(&self, payment: &PaymentRecord) -> Attempt {
        Attempt {
            round: u32::from(payment.round),
            round_began: payment.round_began,
            now: self.cluster.now(),
        }
    }

    pub(super) async fn create_payment(&self, order: &OrderView, index: u16) -> Progress {
        let known = match self.payment(order, index) {
            Ok(known) => known,
            Err(problem) => return Progress::Later(problem),
        };
        match self.create_at_provider(order, &known).await {
            Ok(created) => Progress::Reports(vec![Report::PaymentCreated {
                payment: index,
                provider_id: created.provider_id,
                redirect_url: created.redirect_url,
            }]),
            // A new round is safe: a payment whose id was not recorded cannot be paid, because its page was sent to
            // nobody.
            Err(ProviderError::NewRound { reason } | ProviderError::ReadFirst { reason }) => {
                log_new_round(order, &reason);
                Progress::Reports(vec![round_ended(index, &known)])
            }
            Err(ProviderError::Refused { reason }) => {
                tracing::warn!(
                    order = order.reference,
                    reason,
                    "a provider refused to create a payment"
                );
                Progress::Reports(vec![Report::PaymentRefused { payment: index }])
            }
            Err(error) => later(order, &error),
        }
    }

    async fn create_at_provider(&self, order: &OrderView, known: &Known<'_>) -> Result<CreatedPayment, ProviderError> {
        let code = ReturnCode::new(order.id, known.record.began_at);
        // `client_secret` repeats the request for a form, so that one must depend on the replicated log alone.
        let (front_end, page) = match known.record.own_form {
            true => (FrontEnd::Own, PageDetails::default()),
            false => (FrontEnd::Hosted, self.cluster.page_details(order).await),
        };
        let payment = NewPayment {
            id: known.id.clone(),
            amount: known.amount,
            description: format!("Order {}", order.reference),
            expires_at: pay_until(known.record),
            return_url: known.record.return_url.replace(PLACEHOLDER, &code.to_string()),
            front_end,
            page,
        };
        known.provider.create(&payment, self.attempt(known.record)).await
    }

    /// The secret that the provider's form on the shop's own page needs to take a payment. The cluster never stores it:
    /// the provider returns it again, because the call has the same idempotency key as the one that created the
    /// payment.
    ///
    /// # Errors
    /// With the reason, if the provider does not answer.
    pub async fn client_secret(&self, order: &OrderView, index: u16) -> Result<Option<crate::Secret>, String> {
        let known = self.payment(order, index)?;
        let created = self.create_at_provider(order, &known).await;
        let created = created.map_err(|error| error.to_string())?;
        // In a later round, or after a day, the provider creates another payment, which no worker would read.
        let is_recorded = known.record.provider_id.as_ref() == Some(&created.provider_id);
        Ok(created.client_secret.filter(|_| is_recorded))
    }

    pub(super) async fn read_payment(&self, order: &OrderView, index: u16) -> Progress {
        let known = match self.payment(order, index) {
            Ok(known) => known,
            Err(problem) => return Progress::Later(problem),
        };
        let Some(payment) = known.at_provider() else {
            return self.create_payment(order, index).await;
        };
        match known.provider.read(&payment).await {
            Ok(found) => self.reports_of(order, index, &known, &found),
            Err(error) => later(order, &error),
        }
    }

    /// The state of a payment at its provider; `None` if it cannot be read now.
    pub(super) async fn state_at_provider(&self, order: &OrderView, index: u16) -> Option<ProviderState> {
        let known = self.payment(order, index).ok()?;
        Some(known.provider.read(&known.at_provider()?).await.ok()?.state)
    }

    pub(super) async fn capture_payment(&self, order: &OrderView, index: u16) -> Progress {
        let known = match self.payment(order, index) {
            Ok(known) => known,
            Err(problem) => return Progress::Later(problem),
        };
        let Some(payment) = known.at_provider() else {
            return Progress::Nothing;
        };
        match known.provider.capture(&payment, self.attempt(known.record)).await {
            Ok(found) => self.reports_of(order, index, &known, &found),
            Err(ProviderError::Refused { reason }) => {
                tracing::warn!(
                    order = order.reference,
                    reason,
                    "a payment cannot be captured and will be voided"
                );
                Progress::Reports(vec![Report::CaptureDeclined { payment: index }])
            }
            Err(ProviderError::ReadFirst { reason } | ProviderError::NewRound { reason }) => {
                log_new_round(order, &reason);
                self.read_before_next_round(order, index, &known, &payment).await
            }
            // `mutant!` is a bug that the simulator's tests must find; it is `false` in every other build.
            Err(ProviderError::Repeat { .. }) if mutant!(AbortWhilePaymentUnknown) => {
                Progress::Reports(vec![Report::PaymentRead {
                    payment: index,
                    state: PaymentState::Voided,
                    amount: known.amount.amount,
                    transaction_id: None,
                    is_disputed: false,
                    news_count: order.order.news_count,
                    fees: Vec::new(),
                }])
            }
            Err(error) => later(order, &error),
        }
    }

    pub(super) async fn void_payment(&self, order: &OrderView, index: u16) -> Progress {
        let known = match self.payment(order, index) {
            Ok(known) => known,
            Err(problem) => return Progress::Later(problem),
        };
        let Some(payment) = known.at_provider() else {
            return Progress::Nothing;
        };
        match known.provider.void(&payment, self.attempt(known.record)).await {
            Ok(found) => self.reports_of(order, index, &known, &found),
            Err(
                ProviderError::ReadFirst { reason }
                | ProviderError::NewRound { reason }
                | ProviderError::Refused { reason },
            ) => {
                log_new_round(order, &reason);
                self.read_before_next_round(order, index, &known, &payment).await
            }
            Err(error) => later(order, &error),
        }
    }

    /// After an error that the provider may have stored for the idempotency key: reads the payment. If nothing has
    /// changed, ends the round, so that the next request has a new key.
    async fn read_before_next_round(
        &self,
        order: &OrderView,
        index: u16,
        known: &Known<'_>,
        payment: &PaymentRef,
    ) -> Progress {
        match known.provider.read(payment).await {
            Ok(found) => match self.reports_of(order, index, known, &found) {
                Progress::Nothing => Progress::Reports(vec![round_ended(index, known)]),
                progress => progress,
            },
            Err(error) => later(order, &error),
        }
    }

    /// The reports about a payment and its refunds that tell the order something new.
    fn reports_of(&self, order: &OrderView, index: u16, known: &Known<'_>, found: &Payment) -> Progress {
        let state = match found.state {
            // A payment in `Processing` can still fail, so it does not count as paid.
            ProviderState::Open | ProviderState::Processing => PaymentState::Open,
            ProviderState::Authorised { .. } => PaymentState::Authorised,
            ProviderState::Captured => PaymentState::Captured,
            ProviderState::Voided => PaymentState::Voided,
        };
        let is_disputed = is_disputed(found);
        let stored = &order.order.state.payments[usize::from(index)];
        let is_new = state > stored.state && !stored.state.is_final()
            || found.transaction_id.is_some() && found.transaction_id != known.record.transaction_id
            || is_disputed != known.record.is_disputed
            || found.fees.iter().any(|fee| !known.record.fees.contains(fee))
            || order.order.news.contains(&index);
        let mut reports = Vec::new();
        for (number, refund) in (0u16..).zip(&order.order.state.refunds) {
            if refund.payment != index {
                continue;
            }
            let mark = refund_mark(&order.order, &known.id, refund.purpose);
            let is_same = |found: &&Refund| found.mark.as_ref() == Some(&mark);
            if let Some(found) = found.refunds.iter().find(is_same)
                && refund_state(found) > refund.state
            {
                reports.push(refund_answered(number, refund.round, found));
            }
        }
        // This report comes last, because it marks the payment's news as recorded: if the router stops before it is
        // sent, another router reads the payment again.
        if is_new {
            let transaction = found.transaction_id.clone();
            reports.push(Report::PaymentRead {
                payment: index,
                state,
                amount: found.amount.amount,
                transaction_id: transaction,
                is_disputed,
                news_count: order.order.news_count,
                fees: found.fees.clone(),
            });
        }
        if found.state == ProviderState::Processing && stored.state == PaymentState::Open {
            Progress::Processing(index, reports)
        } else if reports.is_empty() {
            Progress::Nothing
        } else {
            Progress::Reports(reports)
        }
    }

    pub(super) async fn refund(&self, order: &OrderView, index: u16) -> Progress {
        let refund = &order.order.state.refunds[usize::from(index)];
        let known = match self.payment(order, refund.payment) {
            Ok(known) => known,
            Err(problem) => return Progress::Later(problem),
        };
        let Some(payment) = known.at_provider() else {
            return Progress::Nothing;
        };
        if known.record.is_disputed {
            // The webhook about the end of the dispute may have been lost.
            return match self.read_payment(order, refund.payment).await {
                Progress::Nothing => Progress::Later(format!(
                    "order {}: the buyer disputes the payment, so a refund would pay twice; see `rotunda payments list`",
                    order.reference
                )),
                progress => progress,
            };
        }
        let wanted = NewRefund {
            payment,
            amount: Money {
                amount: refund.amount,
                ..known.amount
            },
            lines: refund_lines(&order.order, refund.purpose),
            known_marks: order
                .order
                .state
                .refunds
                .iter()
                .map(|refund| refund_mark(&order.order, &known.id, refund.purpose))
                .collect(),
        };
        let attempt = Attempt {
            round: u32::from(refund.round),
            round_began: order.order.refunds[usize::from(index)].round_began,
            now: self.cluster.now(),
        };
        let answer = |answer| Report::RefundAnswered {
            refund: index,
            round: refund.round,
            answer,
            provider_id: None,
        };
        match known.provider.refund(&wanted, attempt).await {
            Ok(found) => Progress::Reports(vec![refund_answered(index, refund.round, &found)]),
            // The provider's client looks for an earlier refund before each request, so a new round cannot pay twice.
            Err(ProviderError::NewRound { reason } | ProviderError::ReadFirst { reason }) => {
                log_new_round(order, &reason);
                Progress::Reports(vec![answer(RefundAnswer::StoredError)])
            }
            // `mutant!` is a bug that the simulator's tests must find; it is `false` in every other build.
            Err(ProviderError::Repeat { .. }) if mutant!(RefundUnderNewKey) => {
                Progress::Reports(vec![answer(RefundAnswer::StoredError)])
            }
            Err(ProviderError::Refused { reason }) => {
                // Staff pay out a failed refund in another way. So do not report it as failed if the bank has returned
                // the money, or if another worker's request has made this refund.
                match known.provider.read(&wanted.payment).await {
                    Ok(found) => {
                        let progress = self.reports_of(order, refund.payment, &known, &found);
                        if is_disputed(&found) || progress.answers_refund(index) {
                            return progress;
                        }
                    }
                    Err(error) => return later(order, &error),
                }
                // Nor if the refund was refused only because this worker had not heard of a newer one.
                let current = self.order(order.id).await;
                if !current.is_ok_and(|current| current.order.refunds.len() == order.order.refunds.len()) {
                    return Progress::Later(format!("order {} may have changed during its refund", order.reference));
                }
                tracing::error!(
                    order = order.reference,
                    reason,
                    "a provider refuses a refund; `rotunda payments list` says what to do"
                );
                Progress::Reports(vec![answer(RefundAnswer::State(RefundState::Failed))])
            }
            Err(error) => later(order, &error),
        }
    }
}

/// Until when the buyer can make a payment.
fn pay_until(payment: &PaymentRecord) -> Timestamp {
    if payment.return_url.contains(PLACEHOLDER) {
        payment.pay_until.min(payment.began_at.plus_minutes(PAGE_MINUTES))
    } else {
        payment.pay_until
    }
}

/// The text by which a refund is found again at the provider.
fn refund_mark(order: &OrderRecord, payment: &PaymentId, purpose: RefundPurpose) -> String {
    let step = Step::Refund {
        lines: &refund_lines(order, purpose),
    };
    Instruction {
        cluster: "",
        payment,
        step,
    }
    .mark()
}

/// What a refund is for, as part of its idempotency key. Lines that were cancelled are named, not the number of the
/// cancellation: after a backup was restored, the number can be used again for other lines.
fn refund_lines(order: &OrderRecord, purpose: RefundPurpose) -> Vec<String> {
    let index = match purpose {
        RefundPurpose::Unused(_) => return Vec::new(),
        RefundPurpose::Exchange(index) => {
            return vec![format!("exchange/{:016x}", order.exchanges[usize::from(index)].nonce)];
        }
        RefundPurpose::Cancellation(index) => index,
    };
    let cancellation = &order.state.cancellations[usize::from(index)];
    // Each exchange numbers the lines anew, and a line with the same number can be cancelled again.
    let leg = match cancellation.exchanges {
        0 => cancellation.leg.to_string(),
        exchanges => format!("{}/exchange/{exchanges}", cancellation.leg),
    };
    let tickets = cancellation
        .overruled
        .iter()
        .flatten()
        .map(|id| format!("{leg}/ticket/{}", id.number));
    let named: Vec<_> = cancellation
        .lines
        .iter()
        .map(|line| format!("{leg}/{line}"))
        .chain(tickets)
        .collect();
    match cancellation.by_venue {
        Some(number) => vec![format!("{}/venue/{number}", cancellation.leg)],
        None if !named.is_empty() => named,
        // A manager can refund the fees that a cancellation of the rest has kept.
        None if cancellation.overruled.is_some() => vec![format!("{leg}/all")],
        None => vec![format!("{leg}/rest")],
    }
}

/// Whether a refund would pay the buyer twice: while the bank decides, and after it has decided for the buyer.
fn is_disputed(payment: &Payment) -> bool {
    let blocks =
        |dispute: &Dispute| !dispute.is_refundable && matches!(dispute.state, DisputeState::Open | DisputeState::Lost);
    payment.disputes.iter().any(blocks)
}

fn refund_state(refund: &Refund) -> RefundState {
    match refund.state {
        ProviderRefundState::Pending => RefundState::Pending,
        ProviderRefundState::Succeeded => RefundState::Succeeded,
        ProviderRefundState::Failed => RefundState::Failed,
    }
}

fn refund_answered(refund: u16, round: u16, found: &Refund) -> Report {
    Report::RefundAnswered {
        refund,
        round,
        answer: RefundAnswer::State(refund_state(found)),
        provider_id: Some(found.provider_id.clone()),
    }
}

fn round_ended(payment: u16, known: &Known<'_>) -> Report {
    Report::PaymentRoundEnded {
        payment,
        round: known.record.round,
    }
}

/// Logs an error that a provider stores under the idempotency key, so that the next request needs a new one.
fn log_new_round(order: &OrderView, reason: &str) {
    tracing::warn!(
        order = order.reference,
        reason,
        "a step at a provider failed and is tried again"
    );
}

fn later(order: &OrderView, error: &ProviderError) -> Progress {
    Progress::Later(format!("order {}: {error}", order.reference))
}
