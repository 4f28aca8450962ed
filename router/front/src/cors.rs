//! Cross-origin resource sharing (CORS), as the Fetch standard defines it: lets pages of allowed origins call this API
//! from a browser, so that a museum's own site can show availability and sell tickets.
//!
//! Before a hold, the browser sends a preflight request (`OPTIONS`), because the hold is JSON and has an
//! `Idempotency-Key`. The page can read only responses that name its origin. Therefore every response of the public
//! port to a page of an allowed origin names that origin, errors included. [`crate::app::App`] calls this module before
//! and after each request.
//!
//! Credentials are not supported (`Access-Control-Allow-Credentials`): other sites must not use the cookie of staff,
//! and send a token instead. Without the setting `allowed_origin`, this module changes nothing.

use axum::response::{IntoResponse, Response};
use http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_HEADERS,
    ACCESS_CONTROL_REQUEST_METHOD, ORIGIN, VARY,
};
use http::{HeaderName, HeaderValue, Method, Request, StatusCode, Uri};
use serde::{Deserialize, Serialize};

/// Sent by browsers before a page of a public site may access a private network.
const REQUEST_PRIVATE_NETWORK: HeaderName = HeaderName::from_static("access-control-request-private-network");
const ALLOW_PRIVATE_NETWORK: HeaderName = HeaderName::from_static("access-control-allow-private-network");

/// All methods that the API uses.
const METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD, POST, PUT, PATCH, DELETE");

/// Response headers that scripts may read, in addition to those that browsers always expose.
const EXPOSED: HeaderValue = HeaderValue::from_static(
    "location, retry-after, ratelimit, ratelimit-policy, idempotency-replayed, etag, rotunda-commit, x-request-id, www-authenticate",
);

/// Seconds for which a browser may cache the answer to a preflight. Chromium accepts no more.
const MAX_AGE: HeaderValue = HeaderValue::from_static("7200");

/// Request headers that the answer to a preflight depends on, for caches.
const PREFLIGHT_VARY: HeaderValue = HeaderValue::from_static(
    "origin, access-control-request-method, access-control-request-headers, access-control-request-private-network",
);

/// An origin as browsers write it: `https://shop.example`, with a port unless it is the scheme's default.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct SiteOrigin(String);

impl std::str::FromStr for SiteOrigin {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = |remedy: &str| Err(format!("`{text}` is not the origin of a site: {remedy}"));
        if text.contains('*') {
            return wrong("name each site by itself, as https://shop.example; there are no wildcards");
        }
        if !text.is_ascii() {
            return wrong("write its name as browsers send it, beginning with xn--");
        }
        let uri = match text.parse::<Uri>() {
            Ok(uri) if uri.scheme().is_some() => uri,
            _ => return wrong("write https://shop.example"),
        };
        let scheme = uri.scheme_str().unwrap_or_default().to_ascii_lowercase();
        let usual = match scheme.as_str() {
            "https" => 443,
            "http" => 80,
            _ => return wrong("it begins with https:// or http://"),
        };
        let host = uri.host().unwrap_or_default().to_ascii_lowercase();
        let is_name = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
        let is_host = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            Some(address) => address.parse::<std::net::Ipv6Addr>().is_ok(),
            None => !host.is_empty() && host.bytes().all(is_name),
        };
        // Check the whole authority: `host()` and `port()` do not reveal `user@host` and `host:`.
        let whole = uri.authority().map(|whole| whole.as_str().to_ascii_lowercase());
        let port = match whole.as_deref().and_then(|whole| whole.strip_prefix(&host)) {
            Some("") if is_host => None,
            Some(rest) if is_host => match rest.strip_prefix(':').map(str::parse::<u16>) {
                Some(Ok(port)) => Some(port),
                _ => return wrong("write https://shop.example or https://shop.example:8443"),
            },
            _ => return wrong("write https://shop.example"),
        };
        if !matches!(uri.path(), "" | "/") || uri.query().is_some() {
            return wrong("leave out what follows the name; all pages of a site have one origin");
        }
        Ok(Self(match port.filter(|port| *port != usual) {
            Some(port) => format!("{scheme}://{host}:{port}"),
            None => format!("{scheme}://{host}"),
        }))
    }
}

impl TryFrom<String> for SiteOrigin {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<SiteOrigin> for String {
    fn from(origin: SiteOrigin) -> Self {
        origin.0
    }
}

/// The allowed origins.
#[derive(Debug)]
pub(crate) struct Cors(Vec<SiteOrigin>);

impl Cors {
    pub(crate) fn new(allowed: &[SiteOrigin]) -> Self {
        Self(allowed.to_vec())
    }

    /// Whether any origin is allowed. If not, responses have no CORS headers.
    pub(crate) fn is_on(&self) -> bool {
        !self.0.is_empty()
    }

    /// The request's origin, if it is allowed.
    pub(crate) fn allowed<B>(&self, request: &Request<B>) -> Option<HeaderValue> {
        let origin = request.headers().get(ORIGIN)?;
        let is_known = self.0.iter().any(|known| known.0.as_bytes() == origin.as_bytes());
        is_known.then(|| origin.clone())
    }

    /// Adds the CORS headers that let pages of this origin read the response. `None` adds only `Vary`.
    pub(crate) fn add_headers(response: &mut Response, origin: Option<HeaderValue>) {
        let headers = response.headers_mut();
        // The headers depend on the origin: a cache must not serve the response for one origin to another.
        headers.append(VARY, HeaderValue::from_static("origin"));
        if let Some(origin) = origin {
            headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
            headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED);
        }
    }
}

/// Whether this is a preflight request.
pub(crate) fn is_preflight<B>(request: &Request<B>) -> bool {
    request.method() == Method::OPTIONS && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD)
}

/// The answer to a preflight from an allowed origin; [`Cors::add_headers`] adds the origin itself. Preflights count
/// towards no quota, because a page whose preflight is refused cannot learn the reason.
pub(crate) fn preflight<B>(request: &Request<B>) -> Response {
    let asked = request.headers();
    let mut response = StatusCode::NO_CONTENT.into_response();
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_METHODS, METHODS);
    // Allow every header that the page wants to send: client libraries add their own, and unknown headers are ignored.
    if let Some(names) = asked.get(ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, names.clone());
    }
    if asked.contains_key(REQUEST_PRIVATE_NETWORK) {
        headers.insert(ALLOW_PRIVATE_NETWORK, HeaderValue::from_static("true"));
    }
    headers.insert(ACCESS_CONTROL_MAX_AGE, MAX_AGE);
    headers.insert(VARY, PREFLIGHT_VARY);
    response
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn origins_are_normalised() {
        for (written, kept) in [
            ("https://shop.example", "https://shop.example"),
            ("https://Shop.Example/", "https://shop.example"),
            ("HTTPS://shop.example:443", "https://shop.example"),
            ("http://localhost:3000", "http://localhost:3000"),
            ("http://127.0.0.1:80/", "http://127.0.0.1"),
            ("https://[2001:db8::7]:8443", "https://[2001:db8::7]:8443"),
        ] {
            assert_eq!(String::from(written.parse::<SiteOrigin>().unwrap()), kept);
        }
    }

    #[test]
    fn invalid_origins_are_refused_with_a_remedy() {
        for (written, remedy) in [
            ("*", "no wildcards"),
            ("https://*.museum.example", "no wildcards"),
            ("null", "write https://shop.example"),
            ("", "write https://shop.example"),
            ("shop.example", "write https://shop.example"),
            ("shop.example:443", "write https://shop.example"),
            ("ftp://shop.example", "it begins with https://"),
            ("https://shop.example/tickets", "leave out"),
            ("https://shop.example?a=b", "leave out"),
            ("https://me@shop.example", "write https://shop.example"),
            ("https://shop.example:", "write https://shop.example"),
            ("https://shop.example:99999", "write https://shop.example"),
            ("https://müseum.example", "xn--"),
        ] {
            let error = written.parse::<SiteOrigin>().unwrap_err();
            assert!(error.contains(remedy), "{written}: {error}");
        }
    }
}
