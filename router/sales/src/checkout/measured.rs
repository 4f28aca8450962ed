//! Counts and times the calls to a payment provider, for the router's metrics.

use std::sync::Arc;

use futures::future::BoxFuture;
use http::HeaderMap;
use metrics::{counter, histogram};
use rotunda_booking::money::Payable;
use rotunda_metrics::router as names;
use rotunda_payments::payment::{
    Attempt, CreatedPayment, NewPayment, NewRefund, Payment, PaymentId, PaymentRef, Refund,
};
use rotunda_payments::provider::Answer;
use rotunda_payments::statement::{StatementPage, StatementQuery};
use rotunda_payments::{Provider, ProviderError, Timestamp, WebhookError};
use tokio::time::Instant;

/// A provider whose calls are measured.
pub(super) struct MeasuredProvider<P> {
    name: Arc<str>,
    provider: P,
}

impl<P: Provider> MeasuredProvider<P> {
    pub(super) fn new(name: &str, provider: P) -> Self {
        // Prometheus sees no increase in the first value of a series, so the alert would miss the first refusals.
        for outcome in ["ok", "refused", "wrong_setting"] {
            let name = name.to_owned();
            counter!(names::PAYMENT_CALLS.name, "provider" => name, "call" => "create", "outcome" => outcome)
                .increment(0);
        }
        Self {
            name: name.into(),
            provider,
        }
    }

    fn measure<'a, T: 'a>(&'a self, call: &'static str, answer: Answer<'a, T>) -> Answer<'a, T> {
        self.measure_as(call, "refused", answer)
    }

    /// `refused` is the outcome of a refusal.
    fn measure_as<'a, T: 'a>(
        &'a self,
        call: &'static str,
        refused: &'static str,
        answer: Answer<'a, T>,
    ) -> Answer<'a, T> {
        Box::pin(async move {
            let begun = Instant::now();
            let answer = answer.await;
            let outcome = match &answer {
                Ok(_) => "ok",
                Err(ProviderError::Repeat { .. }) => "unavailable",
                Err(ProviderError::WrongSetting { .. }) => "wrong_setting",
                Err(ProviderError::ReadFirst { .. } | ProviderError::NewRound { .. }) => "failed",
                Err(ProviderError::Refused { .. } | ProviderError::WrongAmount { .. }) => refused,
            };
            let name = || Arc::clone(&self.name);
            counter!(names::PAYMENT_CALLS.name, "provider" => name(), "call" => call, "outcome" => outcome)
                .increment(1);
            histogram!(names::PAYMENT_CALL_SECONDS.name, "provider" => name(), "call" => call).record(begun.elapsed());
            answer
        })
    }
}

impl<P: Provider> Provider for MeasuredProvider<P> {
    fn create<'a>(&'a self, payment: &'a NewPayment, attempt: Attempt) -> Answer<'a, CreatedPayment> {
        // A buyer can cause the refusal of an amount, so it must raise no alert.
        let is_payable = Payable::of(payment.amount.currency.code()).is_payable_online(payment.amount.amount);
        let refused = if is_payable { "refused" } else { "unpayable" };
        self.measure_as("create", refused, self.provider.create(payment, attempt))
    }

    fn read<'a>(&'a self, payment: &'a PaymentRef) -> Answer<'a, Payment> {
        self.measure("read", self.provider.read(payment))
    }

    fn capture<'a>(&'a self, payment: &'a PaymentRef, attempt: Attempt) -> Answer<'a, Payment> {
        self.measure("capture", self.provider.capture(payment, attempt))
    }

    fn void<'a>(&'a self, payment: &'a PaymentRef, attempt: Attempt) -> Answer<'a, Payment> {
        self.measure("void", self.provider.void(payment, attempt))
    }

    fn refund<'a>(&'a self, refund: &'a NewRefund, attempt: Attempt) -> Answer<'a, Refund> {
        self.measure("refund", self.provider.refund(refund, attempt))
    }

    fn statement<'a>(&'a self, query: &'a StatementQuery) -> Answer<'a, StatementPage> {
        self.measure("statement", self.provider.statement(query))
    }

    /// Webhooks are counted as requests to their route.
    fn webhook<'a>(
        &'a self,
        headers: &'a HeaderMap,
        body: &'a [u8],
        now: Timestamp,
    ) -> BoxFuture<'a, Result<Option<PaymentId>, WebhookError>> {
        self.provider.webhook(headers, body, now)
    }
}
