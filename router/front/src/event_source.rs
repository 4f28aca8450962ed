//! Refusals for browsers' `EventSource`. By the HTML standard an `EventSource` gives up permanently at any status other
//! than 200, but reconnects after a stream that ends. So a temporary refusal (429 or 503) is sent as a stream with one
//! event `closed`, which has the problem's code and detail and says when to reconnect. Clients that do not send exactly
//! `Accept: text/event-stream` get the status.
//!
//! [`crate::middleware`] calls this module when it writes problems, so every refusal of the route is covered, also
//! those by quotas.

use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use http::header::{ACCEPT, CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER};
use http::{HeaderMap, HeaderValue, StatusCode};
use serde_json::json;

use crate::app::AVAILABILITY_STREAM;
use crate::problem::{Code, Problem};

/// Delay before the browser reconnects, if the problem has no `Retry-After`.
const DEFAULT_RETRY: Duration = Duration::from_secs(10);

/// Whether the request is for an availability stream and accepts nothing else.
pub(crate) fn accepts_only_stream(route: &str, headers: &HeaderMap) -> bool {
    route == AVAILABILITY_STREAM
        && headers
            .get(ACCEPT)
            .is_some_and(|accept| accept.as_bytes().eq_ignore_ascii_case(b"text/event-stream"))
}

/// Whether the refusal is temporary: its status is 429 or 503, and the same request may succeed later.
pub(crate) fn is_transient(code: Code) -> bool {
    code.retryable() && matches!(code.status(), 429 | 503)
}

/// Turns the refusal into a stream with one event.
pub(crate) fn refuse_as_event(response: &mut Response, problem: &Problem) {
    let headers = response.headers_mut();
    let seconds = headers
        .get(RETRY_AFTER)
        .and_then(|value| value.to_str().ok()?.parse().ok());
    let wait = seconds.map_or(DEFAULT_RETRY, Duration::from_secs).as_millis();
    // Add a random delay, or clients that were refused together would all reconnect together.
    let wait = wait + u128::from(fastrand::u64(0..5_000));
    let data = json!({ "reason": problem.code().as_str(), "detail": problem.detail() });
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    *response.status_mut() = StatusCode::OK;
    *response.body_mut() = Body::from(format!("retry: {wait}\nevent: closed\ndata: {data}\n\n"));
}
