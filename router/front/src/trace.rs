//! Ids of requests: the trace id from the header `traceparent` or a random one, and the response header `x-request-id`.
//!
//! Also defines the router's source of random numbers, which is passed in so that tests can control it.

use http::{HeaderMap, HeaderName, HeaderValue, Method};
use rotunda_protocol::trace_context::TraceContext;
use rotunda_telemetry::traces::{self, Kind, Span};

const TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");

/// The response header with the id of the request.
pub(crate) const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// A source of random numbers. It also creates the secrets in booking ids, so in production it must be unpredictable.
pub trait RandomSource: Send + Sync + 'static {
    /// Sixty-four random bits.
    fn next_u64(&self) -> u64;

    /// Random bytes for a private key; `None` if the operating system fails to provide them.
    fn key_bytes(&self) -> Option<[u8; 32]>;
}

/// The random numbers of the operating system, through a cryptographically secure generator for each thread.
#[derive(Clone, Copy, Debug, Default)]
pub struct OsRandom;

impl RandomSource for OsRandom {
    fn next_u64(&self) -> u64 {
        rand::random()
    }

    fn key_bytes(&self) -> Option<[u8; 32]> {
        use rand::TryRng as _;
        // A key is in use for years, so its bytes come directly from the operating system.
        let mut seed = [0; 32];
        rand::rngs::SysRng.try_fill_bytes(&mut seed).ok()?;
        Some(seed)
    }
}

/// Maximum length of a client's `x-request-id` that is returned.
const MAX_REQUEST_ID: usize = 128;

/// The ids of a request. `middleware::observe_request` creates them.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The client's trace context, or a new one without a span.
    context: TraceContext,
    request_id: Option<HeaderValue>,
}

impl Trace {
    /// Uses the trace id of a valid `traceparent` header, or creates a new one.
    #[must_use]
    pub fn of(headers: &HeaderMap, random: &dyn RandomSource) -> Self {
        let callers = headers
            .get(TRACEPARENT)
            .and_then(|value| TraceContext::of_traceparent(value.as_bytes()));
        let context = callers.unwrap_or_else(|| {
            let id = u128::from(random.next_u64()) << 64 | u128::from(random.next_u64());
            let trace = id.max(1); // zero is not a trace id
            TraceContext {
                trace,
                span: 0,
                sampled: traces::is_sampled(trace),
            }
        });
        let request_id = headers
            .get(REQUEST_ID)
            .filter(|value| is_safe_to_echo(value.as_bytes()))
            .cloned();
        Self { context, request_id }
    }

    /// Starts the span of the request, if its trace is sampled. `route` is `None` if no route matches. The path is not
    /// recorded, because it may contain a booking id, which gives access to the booking.
    pub(crate) fn start_span(&self, method: &Method, route: Option<&str>) -> Option<Span> {
        if !(self.context.sampled && traces::is_enabled()) {
            return None; // Before the span's name is formatted, which needs an allocation.
        }
        let name = route.map_or_else(|| method.to_string(), |route| format!("{method} {route}"));
        let mut span = Span::begin(Kind::Server, name, self.context)?;
        span.set("http.request.method", method.as_str().to_owned());
        if let Some(route) = route {
            span.set("http.route", route.to_owned());
        }
        Some(span)
    }

    /// The trace context for log lines of a request without a span of its own. It omits the client's span, because this
    /// router did not record it.
    pub(crate) fn without_span(&self) -> TraceContext {
        TraceContext {
            span: 0,
            sampled: false,
            ..self.context
        }
    }

    /// The trace id in 32 hexadecimal digits.
    #[must_use]
    pub fn id(&self) -> String {
        String::from_utf8_lossy(&self.digits()).into_owned()
    }

    fn digits(&self) -> [u8; 32] {
        let mut digits = [0; 32];
        for (pair, byte) in digits.chunks_exact_mut(2).zip(self.context.trace.to_be_bytes()) {
            let digit = |number: u8| b"0123456789abcdef"[usize::from(number)];
            pair.copy_from_slice(&[digit(byte >> 4), digit(byte & 15)]);
        }
        digits
    }

    /// The value of `x-request-id`: the client's own id, or the trace id.
    #[must_use]
    pub fn request_id(&self) -> HeaderValue {
        self.request_id
            .clone()
            .or_else(|| HeaderValue::from_bytes(&self.digits()).ok())
            .unwrap_or(HeaderValue::from_static("-"))
    }
}

fn is_safe_to_echo(bytes: &[u8]) -> bool {
    !bytes.is_empty()
        && bytes.len() <= MAX_REQUEST_ID
        && bytes
            .iter()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(byte))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    struct Seven;
    impl RandomSource for Seven {
        fn next_u64(&self) -> u64 {
            7
        }

        fn key_bytes(&self) -> Option<[u8; 32]> {
            Some([7; 32])
        }
    }

    fn trace(name: &'static str, value: &str) -> Trace {
        let mut headers = HeaderMap::new();
        headers.insert(name, HeaderValue::from_str(value).unwrap());
        Trace::of(&headers, &Seven)
    }

    #[test]
    fn trace_id_of_a_valid_traceparent_is_kept() {
        let trace = trace("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01");
        assert_eq!(trace.id(), "4bf92f3577b34da6a3ce929d0e0e4736");
    }

    #[test]
    fn broken_traceparent_is_replaced_by_a_new_trace_id() {
        for broken in [
            "",
            "00",
            "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
            "00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more",
            "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        ] {
            assert_eq!(
                trace("traceparent", broken).id(),
                "00000000000000070000000000000007",
                "{broken}"
            );
        }
    }

    #[test]
    fn only_log_safe_request_ids_are_echoed() {
        assert_eq!(trace("x-request-id", "order-42.a").request_id(), "order-42.a");
        assert_eq!(
            trace("x-request-id", "two words").request_id(),
            "00000000000000070000000000000007"
        );
    }
}
