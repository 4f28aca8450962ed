//! Stripe's webhooks: verifies who signed an event, and finds the payment that it is about.
//!
//! An event only says that a payment is worth reading again. Apart from the payment that it names, its type and content
//! do not matter. So events that are late, repeated, missing or out of sequence do no harm.

use http::HeaderMap;
use ring::hmac;
use rotunda_booking::time::Timestamp;

use super::Stripe;
use super::api::{self, Endpoint};
use super::form::Form;
use super::objects::{Event, Expandable, PaymentIntent, Subject};
use crate::error::{ProviderError, WebhookError};
use crate::payment::PaymentId;
use crate::secret::Secret;

/// The header with the signatures.
pub const HEADER: &str = "stripe-signature";
/// Maximum age of a signature, in seconds. An older request may be a recorded one that an attacker sends again.
const TOLERANCE: i64 = 300;
/// Maximum size of an event.
pub const MAX_EVENT_BYTES: usize = 512 << 10;
/// Maximum number of signatures in a header: Stripe signs with each secret in use.
const MAX_SIGNATURES: usize = 8;

/// Signs a webhook's body as Stripe does, and returns the value of [`HEADER`]. For tests, and for operators who try a
/// secret.
#[must_use]
pub fn sign(secret: &Secret, at: Timestamp, body: &[u8]) -> String {
    let seconds = at.0.div_euclid(1_000);
    let tag = hmac::sign(&key(secret), &signed_text(&seconds.to_string(), body));
    format!("t={seconds},v1={}", hex::encode(tag))
}

/// Verifies that the holder of one of the secrets has signed the raw body in the last five minutes.
pub(super) fn verify(secrets: &[Secret], header: &str, body: &[u8], now: Timestamp) -> Result<(), WebhookError> {
    let unverified = |why| Err(WebhookError::Unverified(why));
    let (mut time, mut signatures) = (None, Vec::new());
    for (name, value) in header.split(',').filter_map(|part| part.trim().split_once('=')) {
        match name {
            "t" => time = Some(value),
            // Other schemes, such as v0, are not secure.
            "v1" if signatures.len() < MAX_SIGNATURES => signatures.extend(bytes_of(value)),
            _ => {}
        }
    }
    let Some((text, seconds)) = time.and_then(|text| Some((text, text.parse::<i64>().ok()?))) else {
        return unverified("the header stripe-signature has no time");
    };
    let signed = signed_text(text, body);
    // `verify` compares in constant time.
    let matches = |secret: &Secret| {
        let key = key(secret);
        signatures
            .iter()
            .any(|signature| hmac::verify(&key, &signed, signature).is_ok())
    };
    if !secrets.iter().any(matches) {
        return unverified(
            "the signature fits none of the webhook secrets; copy the secret of this endpoint from Stripe's dashboard, and \
             let no proxy change the body",
        );
    }
    // A time in the future is genuine too: it is signed, so this machine's clock is slow.
    if now.0.div_euclid(1_000).saturating_sub(seconds) > TOLERANCE {
        return unverified("the signature is older than five minutes; is this machine's clock right?");
    }
    Ok(())
}

fn key(secret: &Secret) -> hmac::Key {
    hmac::Key::new(hmac::HMAC_SHA256, secret.expose().as_bytes())
}

fn signed_text(time: &str, body: &[u8]) -> Vec<u8> {
    [time.as_bytes(), b".", body].concat()
}

fn bytes_of(digits: &str) -> Option<Vec<u8>> {
    hex::decode(digits).ok().filter(|bytes| bytes.len() == 32)
}

impl Stripe {
    /// Verifies an event and finds its payment.
    pub(super) async fn accept_event(
        &self,
        headers: &HeaderMap,
        body: &[u8],
        now: Timestamp,
    ) -> Result<Option<PaymentId>, WebhookError> {
        if self.webhook_secrets.is_empty() {
            return Err(WebhookError::Unverified(
                "this router has no webhook secret; set webhook_secret_file for the payment provider",
            ));
        }
        if body.len() > MAX_EVENT_BYTES {
            return Err(WebhookError::Unverified("the body is larger than any event"));
        }
        let header = headers.get(HEADER).and_then(|value| value.to_str().ok());
        let header = header.ok_or(WebhookError::Unverified("there is no header stripe-signature"))?;
        verify(&self.webhook_secrets, header, body, now)?;
        let event: Event = serde_json::from_slice(body).map_err(|error| WebhookError::Unreadable(error.to_string()))?;
        self.payment_of(&event.data.object)
            .await
            .map_err(WebhookError::Unavailable)
    }

    /// The payment that an object of Stripe belongs to; `None` if Rotunda did not create that payment.
    pub(super) async fn payment_of(&self, subject: &Subject) -> Result<Option<PaymentId>, ProviderError> {
        if let Some(payment) = subject.metadata.payment() {
            return Ok(Some(payment));
        }
        // Disputes, and refunds made in the dashboard, name the PaymentIntent only. All else has the metadata of its
        // payment, or belongs to another program that uses the account.
        let is_nameless = matches!(subject.object.as_str(), "dispute" | "refund");
        let transaction = match &subject.payment_intent {
            Some(Expandable::Id(transaction)) if is_nameless => transaction,
            _ => return Ok(None),
        };
        let path = api::path("/v1/payment_intents/", transaction, "")?;
        let intent: PaymentIntent = self.api.get(Endpoint::Intent, &path, Form::new()).await?;
        Ok(intent.metadata.payment())
    }
}
