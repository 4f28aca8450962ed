//! The HTTP responses that visitors received, and the outcomes of their requests. The visitors of `rotunda-chaos` send
//! the requests; a [`History`](crate::History) stores the outcomes.

use std::time::Instant;

use bytes::Bytes;
use serde_json::Value;

/// A response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// HTTP status.
    pub status: u16,
    /// Shard and log index from the header `Rotunda-Commit`.
    pub commit: Option<(u64, u64)>,
    /// True with the header `Idempotency-Replayed: true`.
    pub replayed: bool,
    /// Body, byte for byte.
    pub body: Bytes,
}

impl Answer {
    /// The body as JSON; null if it is not JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or(Value::Null)
    }

    /// The error code: the field `code` of a problem document (RFC 9457). Empty for other bodies.
    #[must_use]
    pub fn code(&self) -> String {
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }

    /// True for 2xx.
    #[must_use]
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// True if the request should be repeated under the same key.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        matches!(self.status, 429 | 500 | 502..=504)
    }
}

/// Outcome of a request that was repeated until its outcome was known.
#[derive(Clone, Debug)]
pub enum Fate {
    /// The final response.
    Answered(Answer),
    /// No final response before the timeout. The request may have taken effect.
    Unknown,
}

/// The outcome of a request after all its attempts.
#[derive(Clone, Debug)]
pub struct CompletedRequest {
    /// The outcome.
    pub fate: Fate,
    /// Number of attempts.
    pub attempts: u32,
    /// When it was first sent.
    pub invoked: Instant,
    /// When its outcome was known.
    pub returned: Instant,
}

impl CompletedRequest {
    /// The final response, if there was one.
    #[must_use]
    pub fn answer(&self) -> Option<&Answer> {
        match &self.fate {
            Fate::Answered(answer) => Some(answer),
            Fate::Unknown => None,
        }
    }
}
