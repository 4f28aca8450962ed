//! The payment provider Stripe, through its Checkout sessions.
//!
//! A payment is a **session**: the page where the buyer pays, or a form on another page. Its PaymentIntent, which moves
//! the money, exists only once the buyer has tried to pay. So [`PaymentRef::provider_id`] is the id of the session, and
//! [`PaymentRef::transaction_id`] that of the PaymentIntent.
//!
//! Cards are authorised first and captured later. Methods that cannot do this, such as iDEAL, are offered too, and take
//! the money directly. Methods that pay days later are never offered.
//!
//! The API is documented at <https://docs.stripe.com/api>. This client uses the version [`VERSION`].

mod amount;
mod api;
mod create;
mod failure;
mod form;
mod key;
mod locale;
mod methods;
mod objects;
mod pace;
mod refunds;
mod state;
mod statement;
#[cfg(test)]
mod tests;
pub mod webhook;

use std::fmt;
use std::sync::Arc;

use futures::future::BoxFuture;
use http::HeaderMap;
use rotunda_booking::time::Timestamp;

use self::api::{Api, Endpoint};
use self::form::Form;
pub use self::key::{KeyMode, check_api_url, check_webhook_secret};
pub use self::methods::check_method;
use self::objects::{Account, Expandable, PaymentIntent, Session, SessionStatus};
use crate::error::{ProviderError, WebhookError};
use crate::instruction::{IdempotencyKey, Instruction, Step};
use crate::payment::{
    Attempt, CreatedPayment, NewPayment, NewRefund, Payment, PaymentId, PaymentRef, PaymentState, Refund,
};
use crate::provider::{Answer, Provider};
use crate::secret::Secret;
use crate::statement::{StatementPage, StatementQuery};
use crate::transport::Transport;

/// Where Stripe's API is.
pub const API_URL: &str = "https://api.stripe.com";
/// The version of the API that this client speaks, whatever the account's default is. It is the first one in which
/// later capture can be requested for cards only.
pub const VERSION: &str = "2025-09-30.clover";

/// What a client for Stripe needs.
#[derive(Clone, Debug)]
pub struct StripeOptions {
    /// Name of the cluster, for idempotency keys.
    pub cluster: String,
    /// Secret or restricted key of the API.
    pub secret_key: Secret,
    /// Secrets of the webhook endpoint: several while a secret is being replaced, none if there are no webhooks.
    pub webhook_secrets: Vec<Secret>,
    /// Base URL of the API, without a slash at its end.
    pub api_url: String,
    /// Maximum number of requests a second to each endpoint.
    pub requests_per_second: u32,
    /// Maximum number of requests a second to all endpoints together.
    pub account_requests_per_second: u32,
    /// Methods of payment; empty for those of the account's dashboard.
    pub methods: Vec<String>,
}

/// A client for one Stripe account.
pub struct Stripe {
    api: Api,
    cluster: String,
    methods: Vec<String>,
    webhook_secrets: Vec<Secret>,
    sends_email: bool,
    is_strict: bool,
}

impl fmt::Debug for Stripe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stripe")
            .field("cluster", &self.cluster)
            .finish_non_exhaustive()
    }
}

/// The account that a key belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountInfo {
    /// The account's id.
    pub id: String,
    /// Its name in the dashboard.
    pub name: Option<String>,
    /// Its country, such as `PT`.
    pub country: Option<String>,
    /// Whether it may take payments.
    pub charges_enabled: bool,
}

impl Stripe {
    /// Creates a client. Sends no request yet.
    #[must_use]
    pub fn new(options: StripeOptions, transport: Arc<dyn Transport>) -> Self {
        Self {
            api: Api::new(&options, transport),
            cluster: options.cluster,
            methods: options.methods,
            webhook_secrets: options.webhook_secrets,
            sends_email: true,
            is_strict: false,
        }
    }

    /// Sets whether Stripe's page gets the buyer's e-mail address. By default it does.
    #[must_use]
    pub fn sending_email(self, sends_email: bool) -> Self {
        Self { sends_email, ..self }
    }

    /// Makes the client report that Stripe refuses a method or an address, instead of trying again without it. For checks
    /// of the settings.
    #[must_use]
    pub fn strict(self) -> Self {
        Self {
            is_strict: true,
            ..self
        }
    }

    /// Whether the key moves real money.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.api.mode() != Ok(KeyMode::Test)
    }

    /// Reads the account that the key belongs to; `None` if the key is restricted and may not read it.
    ///
    /// # Errors
    /// If the key is not accepted or there is no answer.
    pub async fn account(&self) -> Result<Option<AccountInfo>, ProviderError> {
        let account: Account = match self.api.get(Endpoint::Account, "/v1/account", Form::new()).await {
            Ok(account) => account,
            Err(ProviderError::Refused { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        Ok(Some(AccountInfo {
            id: account.id,
            name: account.settings.and_then(|settings| settings.dashboard?.display_name),
            country: account.country,
            charges_enabled: account.charges_enabled,
        }))
    }

    fn key(&self, payment: &PaymentId, step: Step<'_>, attempt: Attempt) -> IdempotencyKey {
        let cluster = &self.cluster;
        Instruction { cluster, payment, step }.key(attempt.round)
    }

    async fn session(&self, payment: &PaymentRef) -> Result<Session, ProviderError> {
        let path = api::path("/v1/checkout/sessions/", &payment.provider_id, "")?;
        let session: Session = self.api.get(Endpoint::Read, &path, expanded()).await?;
        let found = session.metadata.payment();
        if found.as_ref() != Some(&payment.id) {
            return Err(ProviderError::Refused {
                reason: format!("the session {} at Stripe belongs to another payment", session.id),
            });
        }
        Ok(session)
    }

    async fn read_payment(&self, payment: &PaymentRef) -> Result<Payment, ProviderError> {
        let session = self.session(payment).await?;
        let mut read = state::of_session(&session, payment.amount)?;
        if read.state == PaymentState::Captured
            && let Some(transaction) = &read.transaction_id
        {
            read.refunds = self.refunds(transaction).await?;
            if state::is_disputed(&session) {
                read.disputes = self.disputes(transaction, &mut read.fees).await?;
            }
        }
        Ok(read)
    }

    async fn capture_intent(&self, payment: &PaymentRef, attempt: Attempt) -> Result<Payment, ProviderError> {
        let mut transaction = payment.transaction_id.clone();
        if transaction.is_none() || attempt.must_read_first() {
            let read = state::of_session(&self.session(payment).await?, payment.amount)?;
            if !matches!(read.state, PaymentState::Authorised { .. }) {
                return Ok(read);
            }
            transaction = read.transaction_id;
        }
        let path = api::path("/v1/payment_intents/", &transaction.unwrap_or_default(), "/capture")?;
        let mut form = Form::new();
        form.put("amount_to_capture", amount::to_stripe(payment.amount)?);
        // The response then names the fee, without another request.
        form.put("expand[0]", "latest_charge.balance_transaction");
        let key = self.key(&payment.id, Step::Capture, attempt);
        let intent: PaymentIntent = self.api.post(Endpoint::Capture, &path, form, &key).await?;
        state::of_intent(&intent, payment.amount)
    }

    /// Voids a payment by one of two requests, depending on its state: an open session is expired, and authorised money
    /// is released by cancelling the PaymentIntent. Both are needed if the buyer pays in between.
    async fn void_session(&self, payment: &PaymentRef, attempt: Attempt) -> Result<Payment, ProviderError> {
        let mut session = self.session(payment).await?;
        if session.status == SessionStatus::Open {
            let path = api::path("/v1/checkout/sessions/", &payment.provider_id, "/expire")?;
            let key = self.key(&payment.id, Step::Close, attempt);
            session = match self.api.post(Endpoint::Expire, &path, expanded(), &key).await {
                Ok(expired) => expired,
                // The session may no longer be open, because the buyer has just paid.
                Err(ProviderError::ReadFirst { reason }) => {
                    let session = self.session(payment).await?;
                    if session.status == SessionStatus::Open {
                        return Err(ProviderError::ReadFirst { reason });
                    }
                    session
                }
                Err(error) => return Err(error),
            };
        }
        let read = state::of_session(&session, payment.amount)?;
        let (PaymentState::Authorised { .. }, Some(transaction)) = (read.state, &read.transaction_id) else {
            return Ok(read);
        };
        let path = api::path("/v1/payment_intents/", transaction, "/cancel")?;
        let key = self.key(&payment.id, Step::Void, attempt);
        let intent: PaymentIntent = self.api.post(Endpoint::Cancel, &path, Form::new(), &key).await?;
        state::of_intent(&intent, payment.amount)
    }

    /// The PaymentIntent of a payment.
    async fn transaction(&self, payment: &PaymentRef) -> Result<String, ProviderError> {
        if let Some(known) = &payment.transaction_id {
            return Ok(known.clone());
        }
        match self.session(payment).await?.payment_intent {
            Some(Expandable::Object(intent)) => Ok(intent.id),
            Some(Expandable::Id(id)) => Ok(id),
            None => Err(ProviderError::Refused {
                reason: "nobody has paid this payment, so there is nothing to refund".to_owned(),
            }),
        }
    }
}

/// Requests the PaymentIntent, its charge and the charge's fee in place of their ids, so that one request reads a whole
/// payment.
fn expanded() -> Form {
    let mut form = Form::new();
    form.put("expand[0]", "payment_intent.latest_charge.balance_transaction");
    form
}

impl Provider for Stripe {
    fn create<'a>(&'a self, payment: &'a NewPayment, attempt: Attempt) -> Answer<'a, CreatedPayment> {
        Box::pin(self.create_session(payment, attempt))
    }

    fn read<'a>(&'a self, payment: &'a PaymentRef) -> Answer<'a, Payment> {
        Box::pin(self.read_payment(payment))
    }

    fn capture<'a>(&'a self, payment: &'a PaymentRef, attempt: Attempt) -> Answer<'a, Payment> {
        Box::pin(self.capture_intent(payment, attempt))
    }

    fn void<'a>(&'a self, payment: &'a PaymentRef, attempt: Attempt) -> Answer<'a, Payment> {
        Box::pin(self.void_session(payment, attempt))
    }

    fn refund<'a>(&'a self, refund: &'a NewRefund, attempt: Attempt) -> Answer<'a, Refund> {
        Box::pin(self.create_refund(refund, attempt))
    }

    fn statement<'a>(&'a self, query: &'a StatementQuery) -> Answer<'a, StatementPage> {
        Box::pin(self.read_statement(query))
    }

    fn webhook<'a>(
        &'a self,
        headers: &'a HeaderMap,
        body: &'a [u8],
        now: Timestamp,
    ) -> BoxFuture<'a, Result<Option<PaymentId>, WebhookError>> {
        Box::pin(self.accept_event(headers, body, now))
    }
}
