//! The trait that every payment provider implements.

use futures::future::BoxFuture;
use http::HeaderMap;
use rotunda_booking::time::Timestamp;

use crate::error::{ProviderError, WebhookError};
use crate::payment::{Attempt, CreatedPayment, NewPayment, NewRefund, Payment, PaymentId, PaymentRef, Refund};
use crate::statement::{StatementPage, StatementQuery};

/// What a call to a provider returns.
pub type Answer<'a, T> = BoxFuture<'a, Result<T, ProviderError>>;

/// A payment provider.
///
/// Every call is bounded in time. Callers may drop its future at any moment, and repeat the call: see
/// [`ProviderError`]. No implementation retries by itself: the booking rules decide about retries, and the replicated
/// log records them.
pub trait Provider: Send + Sync {
    /// Creates a payment. No money moves yet.
    fn create<'a>(&'a self, payment: &'a NewPayment, attempt: Attempt) -> Answer<'a, CreatedPayment>;

    /// Reads a payment with its refunds and disputes.
    fn read<'a>(&'a self, payment: &'a PaymentRef) -> Answer<'a, Payment>;

    /// Takes the authorised money. The answer's state is [`Captured`](crate::payment::PaymentState::Captured), unless
    /// there was no authorised money to take, for example because the authorisation has expired.
    fn capture<'a>(&'a self, payment: &'a PaymentRef, attempt: Attempt) -> Answer<'a, Payment>;

    /// Closes the page to pay at, and releases authorised money. The answer says what became of the payment: the buyer
    /// may have paid a moment before.
    fn void<'a>(&'a self, payment: &'a PaymentRef, attempt: Attempt) -> Answer<'a, Payment>;

    /// Returns money of a captured payment to where it came from.
    fn refund<'a>(&'a self, refund: &'a NewRefund, attempt: Attempt) -> Answer<'a, Refund>;

    /// Reads a page of the account's statement.
    fn statement<'a>(&'a self, query: &'a StatementQuery) -> Answer<'a, StatementPage>;

    /// Verifies a webhook request and returns the payment to read again; `None` if the event is about none. This
    /// cluster may not know that payment's order: several clusters can use one account. `body` must be the raw body,
    /// because the signature covers its bytes.
    fn webhook<'a>(
        &'a self,
        headers: &'a HeaderMap,
        body: &'a [u8],
        now: Timestamp,
    ) -> BoxFuture<'a, Result<Option<PaymentId>, WebhookError>>;
}
