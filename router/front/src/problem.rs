//! Errors of the HTTP API, as `application/problem+json` (RFC 9457).
//!
//! [`Code`] is the closed list of error codes. Handlers and middleware return a [`Problem`]. It travels as a response
//! extension to the outermost middleware, `middleware::observe_request`, which writes the body, because only there the
//! request's path and trace id are known. `GET /problems` lists all codes; a problem's `type` is the path of its code
//! in that list.
//!
//! A refusal that the cluster stored under the caller's `Idempotency-Key` must be repeated byte for byte. So its
//! `trace_id` names the command, not the request. `x-request-id` always names the request.

mod code;

use std::borrow::Cow;

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::HeaderValue;
use http::header::{CONTENT_TYPE, HeaderName};
use rotunda_booking::ids::{BookingId, TicketId};
use rotunda_booking::outcome::Refusal;
use serde::Serialize;
use serde_json::{Map, Value};
use utoipa::ToSchema;

pub use self::code::Code;
pub use self::code::RequestOutcome;

/// One error in a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Issue {
    /// Location of the error: a JSON pointer into the body (`/lines/0/quantity`), `?name` for a query parameter,
    /// `{name}` for a path parameter, `Name:` for a header.
    #[schema(example = "/lines/0/quantity")]
    pub pointer: String,
    /// Description of the error, for people.
    pub detail: String,
    /// For `sold_out`: places left. For `quantity_out_of_range`: the minimum or maximum.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left: Option<u32>,
    /// For a catalogue file: the number of the line, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<u64>,
}

impl Issue {
    /// An error at `pointer`.
    #[must_use]
    pub fn new(pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            pointer: pointer.into(),
            detail: detail.into(),
            left: None,
            line: None,
        }
    }
}

/// The body of every error (RFC 9457).
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Problem)]
pub struct ProblemBody<'a> {
    /// Path that describes the code.
    #[serde(rename = "type")]
    #[schema(example = "/problems/sold_out")]
    type_uri: &'a str,
    /// Short description of the code.
    title: &'a str,
    /// HTTP status.
    #[schema(example = 409)]
    status: u16,
    /// Description of this particular error.
    detail: &'a str,
    /// Path of the request. Ids of bookings and tickets are replaced by `{booking}` and `{ticket}`, because anyone who
    /// has an id can use it, and error messages are often logged.
    #[schema(example = "/v1/bookings/{booking}/confirm")]
    instance: &'a str,
    /// Error code. `GET /problems` lists all of them.
    #[schema(example = "sold_out")]
    code: &'a str,
    /// The individual errors, each with its location.
    errors: &'a [Issue],
    /// Identifies the request in the router's logs. For a refusal by the cluster it identifies the command, so that a
    /// retry gets the same response.
    trace_id: &'a str,
    /// Whether the same request, with the same idempotency key, may succeed later.
    retryable: bool,
    #[serde(flatten)]
    #[schema(ignore)]
    extensions: &'a Map<String, Value>,
}

/// An error response.
#[derive(Clone, Debug)]
pub struct Problem(Box<Inner>);

#[derive(Clone, Debug)]
struct Inner {
    code: Code,
    detail: Cow<'static, str>,
    errors: Vec<Issue>,
    headers: Vec<(HeaderName, HeaderValue)>,
    trace_id: Option<String>,
    instance: Option<String>,
    extensions: Map<String, Value>,
}

impl Problem {
    /// A problem with only a code and a detail.
    #[must_use]
    pub fn new(code: Code, detail: impl Into<Cow<'static, str>>) -> Self {
        Self(Box::new(Inner {
            code,
            detail: detail.into(),
            errors: Vec::new(),
            headers: Vec::new(),
            trace_id: None,
            instance: None,
            extensions: Map::new(),
        }))
    }

    /// A refusal by the cluster. `pointer` returns the place in the request that a line of the command came from; its
    /// parameter is the line's number.
    #[must_use]
    pub fn from_refusal(refusal: Refusal, pointer: impl Fn(u16) -> String) -> Self {
        let errors = refusal
            .lines
            .into_iter()
            .map(|line| Issue {
                pointer: pointer(line.line),
                detail: line.detail,
                left: line.left,
                line: None,
            })
            .collect();
        let problem = Self::new(Code::from_refusal(refusal.code), refusal.detail).issues(errors);
        match refusal.total.as_deref() {
            Some((amount, currency)) => problem
                .issue("/max_total/amount", "less than the present price")
                .extension("total", serde_json::json!({ "amount": amount, "currency": currency })),
            None => problem,
        }
    }

    /// Sets the list of individual errors.
    #[must_use]
    pub fn issues(mut self, errors: Vec<Issue>) -> Self {
        self.0.errors = errors;
        self
    }

    /// The individual errors.
    #[must_use]
    pub fn errors(&self) -> &[Issue] {
        &self.0.errors
    }

    /// Adds an individual error.
    #[must_use]
    pub fn issue(mut self, pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        self.0.errors.push(Issue::new(pointer, detail));
        self
    }

    /// Adds a header, unless the value is not valid in a header.
    #[must_use]
    pub fn header<V>(mut self, name: HeaderName, value: V) -> Self
    where
        V: TryInto<HeaderValue>,
    {
        if let Ok(value) = value.try_into() {
            self.0.headers.push((name, value));
        }
        self
    }

    /// Identifies the command instead of the request, so that a replay has the same bytes.
    #[must_use]
    pub fn for_command(mut self, trace_id: String, instance: String) -> Self {
        self.0.trace_id = Some(trace_id);
        self.0.instance = Some(instance);
        self
    }

    /// Adds an extension member (RFC 9457, 3.2).
    #[must_use]
    pub fn extension(mut self, name: &str, value: Value) -> Self {
        self.0.extensions.insert(name.to_owned(), value);
        self
    }

    /// The error code.
    #[must_use]
    pub fn code(&self) -> Code {
        self.0.code
    }

    /// The description, for people.
    #[must_use]
    pub fn detail(&self) -> &str {
        &self.0.detail
    }

    /// The JSON body, for a request with this path and trace id.
    #[must_use]
    pub(crate) fn body(&self, path: &str, trace_id: &str) -> Bytes {
        let Inner {
            code,
            detail,
            errors,
            trace_id: command_id,
            instance,
            extensions,
            ..
        } = &*self.0;
        let body = ProblemBody {
            type_uri: code.type_uri(),
            title: code.title(),
            status: code.status(),
            detail,
            instance: &redact_ids(instance.as_deref().unwrap_or(path)),
            code: code.as_str(),
            errors,
            trace_id: command_id.as_deref().unwrap_or(trace_id),
            retryable: code.retryable(),
            extensions,
        };
        serde_json::to_vec(&body).map_or_else(|_| Bytes::from_static(b"{}"), Bytes::from)
    }
}

/// Replaces ids of bookings, tickets and orders in a path, also in a path that fits no route.
fn redact_ids(path: &str) -> String {
    let mut before = "";
    let mut shown = String::with_capacity(path.len());
    for (n, segment) in path.split('/').enumerate() {
        if n > 0 {
            shown.push('/');
        }
        shown.push_str(match before {
            _ if segment.is_empty() => continue,
            "bookings" => "{booking}",
            "tickets" => "{ticket}",
            "orders" if segment != "attention" => "{order}",
            _ if segment.parse::<BookingId>().is_ok() => "{booking}",
            _ if segment.parse::<TicketId>().is_ok() => "{ticket}",
            _ => segment,
        });
        before = segment;
    }
    shown
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let mut response = self.0.code.status_code().into_response();
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        for (name, value) in &self.0.headers {
            headers.append(name.clone(), value.clone());
        }
        response.extensions_mut().insert(self);
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn problem_instance_hides_booking_and_ticket_ids() {
        const ID: &str = "0000040000002R8J6HB6F25E4VT9Y";
        for (path, shown) in [
            (format!("/v1/bookings/{ID}"), "/v1/bookings/{booking}"),
            (format!("/v1/bookings/{ID}/confirm"), "/v1/bookings/{booking}/confirm"),
            (format!("/v1/bookings//{ID}x/"), "/v1/bookings//{booking}/"),
            (format!("/v1/booking/{ID}"), "/v1/booking/{booking}"),
            (format!("/v1/tickets/{ID}/qr.svg"), "/v1/tickets/{ticket}/qr.svg"),
            ("/v1/bookings".to_owned(), "/v1/bookings"),
            (format!("/v1/orders/{ID}/confirm"), "/v1/orders/{order}/confirm"),
            ("/v1/admin/orders/attention".to_owned(), "/v1/admin/orders/attention"),
            (
                "/v1/venues/lisbon-tides/ledger".to_owned(),
                "/v1/venues/lisbon-tides/ledger",
            ),
            ("/".to_owned(), "/"),
            ("*".to_owned(), "*"),
        ] {
            assert_eq!(redact_ids(&path), shown);
        }
    }
}
