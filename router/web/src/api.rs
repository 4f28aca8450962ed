//! Calls the HTTP API for a visitor, and sorts its errors by what a page can do about them.

use std::any::Any;
use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::header::{ACCEPT_LANGUAGE, CONTENT_TYPE, ETAG, IF_NONE_MATCH, RETRY_AFTER};
use http::request::Builder;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use rotunda_languages::Language;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::cache::Cache;

/// The public HTTP API, as the visitor who requested a page would reach it.
pub trait Api: Sync {
    /// The time by the clock with which the API decides what is on sale.
    fn now(&self) -> jiff::Timestamp;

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
    Busy { status: StatusCode, seconds: u32 },
    /// The request may have taken effect: 504 or 500. It must be repeated with the same key.
    OutcomeUnknown,
}

/// The parts of a problem that pages use.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct Refusal {
    pub(crate) code: String,
    #[serde(default)]
    errors: Vec<Issue>,
    /// With `payment_refused`: why another payment would be refused too.
    pub(crate) reason: Option<String>,
    /// Whether the buyer has paid, and the money has not arrived yet.
    #[serde(default)]
    pub(crate) payment_processing: bool,
}

#[derive(Debug, Deserialize)]
struct Issue {
    pointer: String,
}

impl Refusal {
    /// Whether the field with this JSON pointer is wrong.
    pub(crate) fn names(&self, pointer: &str) -> bool {
        self.errors.iter().any(|issue| issue.pointer == pointer)
    }

    /// The JSON pointer of the first wrong field; empty if there is none.
    pub(crate) fn pointer(&self) -> &str {
        self.errors.first().map_or("", |issue| &issue.pointer)
    }
}

/// Parsed responses that are the same for all visitors, by language and path, each with its entity tag.
pub(crate) type ResponseCache = Cache<(usize, String), (Arc<dyn Any + Send + Sync>, Option<HeaderValue>)>;

/// A response that [`ResponseCache`] can keep.
pub(crate) trait Shared: DeserializeOwned + Clone + Send + Sync + 'static {}

impl<T: DeserializeOwned + Clone + Send + Sync + 'static> Shared for T {}

/// Sends the requests of one page.
#[derive(Clone, Copy)]
pub(crate) struct Client<'a> {
    pub(crate) api: &'a dyn Api,
    pub(crate) language: &'static Language,
    pub(crate) cache: &'a ResponseCache,
}

impl Client<'_> {
    /// Reads something.
    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        parse(self.read(self.request(Method::GET, path)).await?.body())
    }

    /// Reads a file.
    pub(crate) async fn get_file(&self, path: &str) -> Result<Bytes, Failure> {
        Ok(self.read(self.request(Method::GET, path)).await?.into_body())
    }

    /// Reads public data, unless any visitor has read it during the last second.
    pub(crate) async fn get_recent<T: Shared>(&self, path: &str) -> Result<T, Failure> {
        match self.cached(path) {
            Some((value, _)) => Ok(value),
            None => self.keep(path, &self.read(self.request(Method::GET, path)).await?),
        }
    }

    /// Reads public data, and parses it only if it has changed. The request always spends the visitor's quota.
    pub(crate) async fn get_if_changed<T: Shared>(&self, path: &str) -> Result<T, Failure> {
        let (mut request, cached) = (self.request(Method::GET, path), self.cached(path));
        if let Some((_, Some(tag))) = &cached {
            request = request.header(IF_NONE_MATCH, tag);
        }
        let response = self.read(request).await?;
        match cached {
            Some((value, _)) if response.status() == StatusCode::NOT_MODIFIED => Ok(value),
            _ => self.keep(path, &response),
        }
    }

    fn cached<T: Shared>(&self, path: &str) -> Option<(T, Option<HeaderValue>)> {
        let (value, tag) = self
            .cache
            .get(&(self.language.index, path.to_owned()), Instant::now())?;
        Some((value.downcast_ref::<T>()?.clone(), tag))
    }

    fn keep<T: Shared>(&self, path: &str, response: &Response<Bytes>) -> Result<T, Failure> {
        let value: T = parse(response.body())?;
        let (key, bytes) = ((self.language.index, path.to_owned()), response.body().len());
        let entry = || (Arc::new(value.clone()) as _, response.headers().get(ETAG).cloned());
        self.cache.insert(key, bytes, Instant::now(), entry);
        Ok(value)
    }

    /// Sends a command, with its idempotency key if it needs one.
    pub(crate) async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        key: Option<&str>,
        body: &serde_json::Value,
    ) -> Result<T, Failure> {
        let mut request = self.request(method, path).header(CONTENT_TYPE, "application/json");
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        parse(self.call(request, body.to_string().into()).await?.body())
    }

    fn request(&self, method: Method, path: &str) -> Builder {
        let request = Request::builder().method(method).uri(path);
        request.header(ACCEPT_LANGUAGE, self.language.tag)
    }

    /// The refusal of a read means that the page's address is wrong.
    async fn read(&self, request: Builder) -> Result<Response<Bytes>, Failure> {
        match self.call(request, Bytes::new()).await {
            Err(Failure::Refused(_)) => Err(Failure::NotFound),
            other => other,
        }
    }

    async fn call(&self, request: Builder, body: Bytes) -> Result<Response<Bytes>, Failure> {
        let response = self.api.call(request.body(body).map_err(|_| Failure::NotFound)?).await;
        let status = response.status();
        if status.is_success() || status == StatusCode::NOT_MODIFIED {
            return Ok(response);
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
