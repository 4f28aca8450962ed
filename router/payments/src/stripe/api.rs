//! Requests to Stripe: headers, idempotency keys, and answers as values or errors.

use std::sync::Arc;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use http::{Method, Request, Response};
use serde::de::DeserializeOwned;

use super::form::Form;
use super::pace::Pace;
use super::{KeyMode, StripeOptions, VERSION, failure};
use crate::error::ProviderError;
use crate::instruction::IdempotencyKey;
use crate::secret::Secret;
use crate::transport::Transport;

/// Number of endpoints.
pub(super) const ENDPOINTS: usize = 10;

/// The endpoints in use. Stripe limits the number of requests to each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Endpoint {
    Account,
    Create,
    Read,
    Expire,
    Capture,
    Cancel,
    Refund,
    Lists,
    Intent,
    Statement,
}

/// Sends requests with one secret key, so to one account.
pub(super) struct Api {
    transport: Arc<dyn Transport>,
    base: String,
    key: Secret,
    pace: Pace,
}

impl Api {
    pub(super) fn new(options: &StripeOptions, transport: Arc<dyn Transport>) -> Self {
        Self {
            transport,
            base: options.api_url.clone(),
            key: options.secret_key.clone(),
            pace: Pace::new(options.requests_per_second, options.account_requests_per_second),
        }
    }

    pub(super) fn mode(&self) -> Result<KeyMode, String> {
        KeyMode::of(&self.key)
    }

    /// Reads an object. `path` begins with a slash.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        endpoint: Endpoint,
        path: &str,
        query: Form,
    ) -> Result<T, ProviderError> {
        let path = match query.as_str() {
            "" => path.to_owned(),
            query => format!("{path}?{query}"),
        };
        let request = Request::builder().method(Method::GET);
        read(endpoint, &self.send(endpoint, &path, request, Bytes::new()).await?)
    }

    /// Sends a request that changes something. Stripe carries it out once for each idempotency key.
    pub(super) async fn post<T: DeserializeOwned>(
        &self,
        endpoint: Endpoint,
        path: &str,
        form: Form,
        key: &IdempotencyKey,
    ) -> Result<T, ProviderError> {
        read(endpoint, &self.send_form(endpoint, path, form, key).await?)
    }

    /// Like [`Api::post`], but returns the response, whatever its status.
    pub(super) async fn send_form(
        &self,
        endpoint: Endpoint,
        path: &str,
        form: Form,
        key: &IdempotencyKey,
    ) -> Result<Response<Bytes>, ProviderError> {
        let request = Request::builder()
            .method(Method::POST)
            .header("idempotency-key", key.as_str())
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let body = Bytes::from(form.as_str().to_owned());
        self.send(endpoint, path, request, body).await
    }

    async fn send(
        &self,
        endpoint: Endpoint,
        path: &str,
        request: http::request::Builder,
        body: Bytes,
    ) -> Result<Response<Bytes>, ProviderError> {
        let invalid = |what: &str| ProviderError::WrongSetting {
            reason: format!("no request can be made with this {what}; correct the settings of the payment provider"),
        };
        let mut authorization =
            HeaderValue::try_from(format!("Bearer {}", self.key.expose())).map_err(|_| invalid("secret key"))?;
        authorization.set_sensitive(true);
        let request = request
            .uri(format!("{}{path}", self.base))
            .header(AUTHORIZATION, authorization)
            .header("stripe-version", VERSION)
            .body(body)
            .map_err(|_| invalid("URL"))?;
        self.pace.turn(endpoint).await?;
        self.transport
            .send(request)
            .await
            .map_err(|error| ProviderError::Repeat {
                reason: format!("no answer from Stripe: {error}"),
                pause: None,
            })
    }
}

/// The object of a success, or the error of any other response.
pub(super) fn read<T: DeserializeOwned>(endpoint: Endpoint, response: &Response<Bytes>) -> Result<T, ProviderError> {
    if !response.status().is_success() {
        return Err(failure::of(endpoint, response));
    }
    // The error text contains no personal data: only fields that this client knows are read, and none of them is
    // personal.
    serde_json::from_slice(response.body())
        .map_err(|error| ProviderError::unreadable(format!("Stripe's answer is not what its API documents: {error}")))
}

/// The path of an object.
///
/// # Errors
/// If the id has characters that no id of Stripe has: they could lead to another path.
pub(super) fn path(before: &str, id: &str, after: &str) -> Result<String, ProviderError> {
    if id.is_empty() || !id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
        return Err(ProviderError::Refused {
            reason: format!(
                "`{}` is not an id of Stripe",
                id.escape_debug().take(80).collect::<String>()
            ),
        });
    }
    Ok(format!("{before}{id}{after}"))
}
