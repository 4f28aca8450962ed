//! Calls the HTTP API for a visitor, and sorts its errors by what a page can do about them.

use bytes::Bytes;
use futures::future::BoxFuture;
use http::header::{ACCEPT_LANGUAGE, CONTENT_TYPE, RETRY_AFTER};
use http::{Method, Request, Response};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::language::Language;

/// The public HTTP API, as the visitor who requested a page would reach it.
pub trait Api: Sync {
    /// Sends a request, and returns the response with its whole body.
    fn call(&self, request: Request<Bytes>) -> BoxFuture<'_, Response<Bytes>>;
}

/// Why a page cannot be shown, or a form cannot be carried out.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The address names something that does not exist.
    NotFound,
    /// The API refused the request, and would refuse it again.
    Refused(Refusal),
    /// Nothing was done: 429 or 503. The same request may succeed after this many seconds.
    Busy { status: http::StatusCode, seconds: u32 },
    /// The request may have taken effect: 504 or 500. It must be repeated with the same key.
    OutcomeUnknown,
}

/// The parts of a problem that pages use.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct Refusal {
    pub(crate) code: String,
    #[serde(default)]
    errors: Vec<Issue>,
}

#[derive(Debug, Deserialize)]
struct Issue {
    pointer: String,
}

impl Refusal {
    /// The JSON pointer of the first wrong field; empty if there is none.
    pub(crate) fn pointer(&self) -> &str {
        self.errors.first().map_or("", |issue| &issue.pointer)
    }
}

/// Sends the requests of one page.
#[derive(Clone, Copy)]
pub(crate) struct Client<'a> {
    pub(crate) api: &'a dyn Api,
    pub(crate) language: &'static Language,
}

impl Client<'_> {
    /// Reads something. A refusal means that the page's address is wrong.
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        match self.call(Method::GET, path, None, Bytes::new()).await {
            Ok(body) => parse(&body),
            Err(Failure::Refused(_)) => Err(Failure::NotFound),
            Err(failure) => Err(failure),
        }
    }

    /// Sends a command, with its idempotency key if it needs one.
    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: &serde_json::Value,
    ) -> Result<T, Failure> {
        parse(&self.call(method, path, key, body.to_string().into()).await?)
    }

    async fn call(&self, method: Method, path: &str, key: Option<&str>, body: Bytes) -> Result<Bytes, Failure> {
        let mut request = Request::builder().method(method).uri(path);
        request = request.header(ACCEPT_LANGUAGE, self.language.tag);
        if !body.is_empty() {
            request = request.header(CONTENT_TYPE, "application/json");
        }
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let response = self.api.call(request.body(body).map_err(|_| Failure::NotFound)?).await;
        let status = response.status();
        if status.is_success() {
            return Ok(response.into_body());
        }
        let refusal: Refusal = serde_json::from_slice(response.body()).unwrap_or_default();
        match status.as_u16() {
            // Only an operator can end this, so a retry is useless. Buyers then pay without an e-mail address.
            503 if refusal.code == "contacts_unavailable" => Err(Failure::Refused(refusal)),
            429 | 503 => {
                let seconds = response.headers().get(RETRY_AFTER);
                let seconds = seconds.and_then(|value| value.to_str().ok()?.parse().ok());
                let seconds = seconds.unwrap_or(2);
                Err(Failure::Busy { status, seconds })
            }
            400..500 => Err(Failure::Refused(refusal)),
            _ => Err(Failure::OutcomeUnknown),
        }
    }
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Failure> {
    serde_json::from_slice(body).map_err(|error| {
        // Not the error's text, which may quote a secret.
        let (response, column) = (std::any::type_name::<T>(), error.column());
        tracing::error!(response, column, "a page cannot read a response of the API");
        Failure::OutcomeUnknown
    })
}
