//! What an error response of Stripe means for the next attempt.
//!
//! Once an endpoint has begun its work, Stripe stores the answer under the idempotency key, even if it is an error, and
//! repeats it to each later request with that key. It stores nothing for requests that it refuses before that: 401, 409
//! and 429. See <https://docs.stripe.com/error-low-level>.

use std::time::Duration;

use bytes::Bytes;
use http::header::RETRY_AFTER;
use http::{Response, StatusCode};
use serde::Deserialize;

use super::api::Endpoint;
use crate::error::ProviderError;

/// Maximum pause that is accepted from the header `Retry-After`.
const MAX_PAUSE: Duration = Duration::from_secs(600);
/// Maximum length of Stripe's message within our error text, in characters.
const MAX_MESSAGE: usize = 300;

/// Error codes for a payment that is not in the state that the request needs: an earlier attempt or somebody else has
/// changed it.
const OTHER_STATE: [&str; 5] = [
    "charge_already_captured",
    "intent_invalid_state",
    "payment_intent_unexpected_state",
    "return_intent_already_processed",
    "status_transition_invalid",
];
/// Error codes of requests that can never succeed. Their status may be 402, which otherwise means a declined card,
/// after which a new round can succeed.
const FINAL: [&str; 6] = [
    "capture_charge_authorization_expired",
    "capture_unauthorized_payment",
    // Somebody has refunded the payment in the dashboard.
    "charge_already_refunded",
    "charge_disputed",
    "charge_expired_for_capture",
    "refund_disputed_payment",
];
/// Error codes of requests that can succeed once there is money in the account.
const LATER: [&str; 2] = ["balance_insufficient", "insufficient_funds"];

#[derive(Default, Deserialize)]
struct Failed {
    #[serde(default)]
    error: Details,
}

#[derive(Default, Deserialize)]
struct Details {
    #[serde(rename = "type")]
    kind: Option<String>,
    code: Option<String>,
    message: Option<String>,
    param: Option<String>,
}

/// The parameter that an error response blames; empty if it names none.
pub(super) fn parameter(response: &Response<Bytes>) -> String {
    let Failed { error } = serde_json::from_slice(response.body()).unwrap_or_default();
    error.param.unwrap_or_default()
}

/// Classifies the response to a request that failed.
pub(super) fn of(endpoint: Endpoint, response: &Response<Bytes>) -> ProviderError {
    let status = response.status();
    let Failed { error } = serde_json::from_slice(response.body()).unwrap_or_default();
    let code = error.code.as_deref().unwrap_or_default();
    let header = |name: &str| response.headers().get(name).and_then(|value| value.to_str().ok());
    let reason = describe(endpoint, status, &error, header("request-id"));
    let repeat = |reason| ProviderError::Repeat {
        reason,
        pause: header(RETRY_AFTER.as_str())
            .and_then(|seconds| seconds.parse().ok())
            .map(|seconds| Duration::from_secs(seconds).min(MAX_PAUSE)),
    };
    // After a stored error, a payment can simply be created again: creating moves no money, and nobody knows the
    // address of a session whose id never got into the replicated log. After other requests, read first what was done.
    let stored = |reason| match endpoint {
        Endpoint::Create => ProviderError::NewRound { reason },
        _ => ProviderError::ReadFirst { reason },
    };
    let is_read = matches!(
        endpoint,
        Endpoint::Account | Endpoint::Read | Endpoint::Lists | Endpoint::Intent | Endpoint::Statement
    );
    // 424: something that Stripe needs has failed, so the effect is as unknown as after a 500.
    let is_server_error = status.is_server_error() || status == StatusCode::FAILED_DEPENDENCY;
    match (status, header("stripe-should-retry")) {
        // A restricted key may not read the account, but can work for everything else.
        (StatusCode::FORBIDDEN, _) if endpoint == Endpoint::Account => ProviderError::Refused { reason },
        (StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN | StatusCode::NOT_FOUND, _) => {
            ProviderError::WrongSetting { reason }
        }
        // Stripe does not redirect, so `api_url` names another server.
        _ if status.is_redirection() => ProviderError::WrongSetting { reason },
        (StatusCode::CONFLICT | StatusCode::TOO_MANY_REQUESTS, _) | (_, Some("true")) => repeat(reason),
        _ if is_server_error && is_read => repeat(reason),
        // These come from gateways in front of Stripe, which store nothing.
        (StatusCode::BAD_GATEWAY | StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT, None) => {
            repeat(reason)
        }
        _ if is_server_error => stored(reason),
        // The idempotency key was used for another request: perhaps by another version, or before a backup was
        // restored.
        _ if error.kind.as_deref() == Some("idempotency_error") => stored(reason),
        _ if !status.is_client_error() => repeat(reason),
        _ if OTHER_STATE.contains(&code) => stored(reason),
        // The session is no longer open. Stripe sends no error code for this.
        (StatusCode::BAD_REQUEST, _) if endpoint == Endpoint::Expire => ProviderError::ReadFirst { reason },
        _ if FINAL.contains(&code) => ProviderError::Refused { reason },
        _ if status == StatusCode::PAYMENT_REQUIRED || LATER.contains(&code) => ProviderError::NewRound { reason },
        _ => ProviderError::Refused { reason },
    }
}

fn describe(endpoint: Endpoint, status: StatusCode, error: &Details, request: Option<&str>) -> String {
    let what = match endpoint {
        Endpoint::Account => "reading the account",
        Endpoint::Create => "creating a payment",
        Endpoint::Read | Endpoint::Intent => "reading a payment",
        Endpoint::Expire => "closing a payment",
        Endpoint::Capture => "capturing a payment",
        Endpoint::Cancel => "voiding a payment",
        Endpoint::Refund => "refunding a payment",
        Endpoint::Lists => "reading refunds or disputes",
        Endpoint::Statement => "reading the statement",
    };
    let request = request.map_or_else(String::new, |id| format!(" (request {})", clean(id)));
    let status = status.as_u16();
    match status {
        // Stripe's own message repeats a part of the key.
        401 => format!("{what}: Stripe does not know this secret key; copy it again from the dashboard{request}"),
        403 => format!(
            "{what}: this key may not do that; permit it in the dashboard, or use the account's secret key{request}"
        ),
        404 => format!(
            "{what}: this Stripe account has no such object; does the key belong to another account or mode?{request}"
        ),
        _ => {
            let code = error.code.as_deref().or(error.kind.as_deref()).unwrap_or("error");
            let message = match error.param.as_deref() {
                // Stripe's own message repeats the address.
                Some("customer_email") => "the buyer's address is not accepted",
                _ => error.message.as_deref().unwrap_or("no explanation"),
            };
            format!(
                "{what}: Stripe answered {status} {}: {}{request}",
                clean(code),
                clean(message)
            )
        }
    }
}

/// Prepares a text from Stripe for logs: short, on one line, without anything that looks like a key or an e-mail
/// address.
fn clean(text: &str) -> String {
    let is_key = |word: &str| ["sk_", "rk_", "whsec_"].iter().any(|prefix| word.contains(prefix));
    let words = text.split_whitespace().map(|word| match word {
        _ if is_key(word) => "(key)",
        _ if word.contains('@') => "(address)",
        _ => word,
    });
    let line = words.collect::<Vec<_>>().join(" ");
    line.chars().filter(|c| !c.is_control()).take(MAX_MESSAGE).collect()
}
