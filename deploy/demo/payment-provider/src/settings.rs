//! Settings of a provider.

use crate::Millis;

const DAY: Millis = 24 * 60 * 60 * 1000;

/// Settings of a provider. [`Settings::new`] has Stripe's lifetimes.
#[derive(Clone)]
pub struct Settings {
    /// The secret key of clients, such as `sk_test_made_up`.
    pub secret_key: String,
    /// Base URL of hosted pages, without a slash at the end. If empty, the address of the listener.
    pub url: String,
    /// Seed of ids and faults.
    pub seed: u64,
    /// Receivers of webhooks.
    pub webhooks: Vec<Endpoint>,
    /// Maximum number of requests per second; unlimited if `None`.
    pub requests_per_second: Option<u32>,
    /// Maximum number of requests per second to each operation of the API, reads included; unlimited if `None`.
    pub requests_per_second_and_endpoint: Option<u32>,
    /// Lifetime of card authorisations, in milliseconds.
    pub authorisation_lifetime: Millis,
    /// Lifetime of idempotency keys, in milliseconds.
    pub key_lifetime: Millis,
    /// Delay before the first retry of a webhook, in milliseconds. It doubles with each retry.
    pub webhook_retry: Millis,
    /// Whether Managed Payments is on for all sessions that do not decline it, as in some new accounts of Stripe.
    pub managed_payments: bool,
    /// Whether the dashboard has switched on the methods whose money arrives days later.
    pub delayed_methods: bool,
}

/// A receiver of webhooks.
#[derive(Clone)]
pub struct Endpoint {
    /// The receiver's URL: `http://...`.
    pub url: String,
    /// The signing secret.
    pub secret: String,
    /// Types of events to send. If empty, all.
    pub events: Vec<String>,
}

impl Settings {
    /// Stripe's lifetimes, no limits, no webhooks.
    #[must_use]
    pub fn new(secret_key: impl Into<String>) -> Self {
        Self {
            secret_key: secret_key.into(),
            url: String::new(),
            seed: 0,
            webhooks: Vec::new(),
            requests_per_second: None,
            requests_per_second_and_endpoint: None,
            authorisation_lifetime: 7 * DAY,
            key_lifetime: DAY,
            webhook_retry: 1000,
            managed_payments: false,
            delayed_methods: false,
        }
    }

    /// Checks the header `Authorization`: the key is a bearer token, or a user name without a password.
    pub(crate) fn accepts(&self, authorization: &str) -> bool {
        match authorization.split_once(' ') {
            Some(("Bearer", key)) => key.trim() == self.secret_key,
            Some(("Basic", user)) => user.trim() == base64(format!("{}:", self.secret_key).as_bytes()),
            _ => false,
        }
    }
}

// `Debug` is not derived, since both types contain secrets.
impl std::fmt::Debug for Settings {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Settings")
            .field("url", &self.url)
            .field("seed", &self.seed)
            .field("webhooks", &self.webhooks)
            .finish_non_exhaustive()
    }
}

impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.url)
    }
}

/// RFC 4648, with padding.
fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut text = String::new();
    for chunk in bytes.chunks(3) {
        let byte = |index: usize| u32::from(chunk.get(index).copied().unwrap_or_default());
        let bits = byte(0) << 16 | byte(1) << 8 | byte(2);
        for place in 0..4 {
            let digit = DIGITS[(bits >> (18 - 6 * place) & 63) as usize];
            text.push(if place <= chunk.len() { char::from(digit) } else { '=' });
        }
    }
    text
}
