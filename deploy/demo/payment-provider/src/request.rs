//! Requests to the provider and its replies, independent of sockets. The HTTP server and tests create the requests.

use serde_json::Value;

use crate::Millis;

/// The parts of an HTTP request that the provider reads.
#[derive(Clone, Default)]
pub struct Request {
    /// `GET` or `POST`, in capitals.
    pub method: String,
    /// The path, without the query.
    pub path: String,
    /// The query of a `GET`, the body of a `POST`.
    pub body: String,
    /// The header `Content-Type`.
    pub content_type: Option<String>,
    /// The header `Authorization`.
    pub authorization: Option<String>,
    /// The header `Idempotency-Key`.
    pub idempotency_key: Option<String>,
    /// The header `Stripe-Version`.
    pub version: Option<String>,
}

// Not derived: the header `Authorization` carries the secret key.
impl std::fmt::Debug for Request {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.method, self.path)
    }
}

/// An HTTP response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The status code.
    pub status: u16,
    /// Headers besides `Content-Length`.
    pub headers: Vec<(&'static str, String)>,
    /// The body.
    pub body: String,
}

impl Answer {
    /// A JSON response.
    pub(crate) fn json(status: u16, body: &Value) -> Self {
        // Much quicker than `to_string`, which goes through a formatter. Serialising a `Value` cannot fail.
        Self::text(
            status,
            "application/json",
            serde_json::to_string(body).unwrap_or_default(),
        )
    }

    pub(crate) fn text(status: u16, content_type: &str, body: String) -> Self {
        let headers = vec![("Content-Type", content_type.to_owned())];
        Self { status, headers, body }
    }

    /// Redirects a browser.
    pub(crate) fn redirect(location: String) -> Self {
        let mut answer = Self::text(303, "text/plain; charset=utf-8", String::new());
        answer.headers.push(("Location", location));
        answer
    }

    #[must_use]
    pub(crate) fn with(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers.push((name, value.into()));
        self
    }

    /// The value of a header.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.headers.iter();
        headers
            .find(|(found, _)| found.eq_ignore_ascii_case(name))
            .map(|(_, value)| value.as_str())
    }
}

/// Tells the caller of [`Provider::handle`](crate::Provider::handle) what to do next.
#[derive(Debug)]
pub enum Reply {
    /// Send this answer, not before `at`.
    Answer {
        /// Time of the response.
        at: Millis,
        /// The response.
        answer: Answer,
    },
    /// Close the connection at `at`, without an answer.
    Close {
        /// Time of closing.
        at: Millis,
    },
    /// The request still runs. Pass `run` to [`Provider::resume`](crate::Provider::resume) at `at`, even if the client
    /// disconnected: the idempotency key is in use until then.
    Running {
        /// Time of the effect.
        at: Millis,
        /// The request.
        run: Run,
    },
}

/// A request that still runs.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Clone, Copy)]
pub struct Run(pub(crate) u64);
