//! The cookie of a session: its name, its attributes and its value. [`super::session`] checks the value.
//!
//! The cookie is `__Host-rotunda`, which browsers accept only over HTTPS and only for the host that set it. On plain
//! HTTP at a loopback address it is `rotunda`, without `Secure`. A router behind a balancer that ends TLS sees plain
//! HTTP too, so the choice depends on the headers of the request and not on the listener.

use std::net::IpAddr;
use std::time::Duration;

use http::header::{COOKIE, FORWARDED, HOST, ORIGIN};
use http::uri::Authority;
use http::{HeaderMap, HeaderName, HeaderValue};
use rotunda_booking::time::Timestamp;

/// The cookie counts only beside this header. A form cannot send it, and a script of another origin cannot send it
/// together with cookies, because the router never allows credentials in CORS.
const ROTUNDA_STAFF: HeaderName = HeaderName::from_static("rotunda-staff");

const SECURE_NAME: &str = "__Host-rotunda";
const PLAIN_NAME: &str = "rotunda";

/// The value of a cookie: its four fields, separated by `~`. Not `Debug`, so that the secret cannot reach a log.
#[derive(Clone, Copy)]
pub struct Cookie<'a> {
    /// Name of the session.
    pub session: &'a str,
    /// The secret that identifies the session.
    pub secret: &'a str,
    /// Version of a shard map that has the session. This field and the next are not authenticated: they only decide
    /// whether a refusal is 401 or 503.
    pub map_version: u64,
    /// When the cookie was set.
    pub set_at: Timestamp,
}

impl<'a> Cookie<'a> {
    /// The cookie of a request; `None` if it has none, or a malformed one.
    pub fn of(headers: &'a HeaderMap) -> Option<Self> {
        let named = |wanted: &str| {
            // As bytes, because the cookies of other applications on the same host need not be ASCII.
            let lines = headers.get_all(COOKIE).iter();
            let mut pairs = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
            pairs.find_map(|pair| pair.trim_ascii().strip_prefix(wanted.as_bytes())?.strip_prefix(b"="))
        };
        // Elsewhere a sibling domain could set the plain cookie, and so sign the browser in to a session of its choice.
        let value = named(SECURE_NAME).or_else(|| named(PLAIN_NAME).filter(|_| is_direct_loopback(headers)))?;
        let mut fields = std::str::from_utf8(value).ok()?.splitn(4, '~');
        Some(Self {
            session: fields.next()?,
            secret: fields.next()?,
            map_version: fields.next()?.parse().ok()?,
            set_at: Timestamp(fields.next()?.parse().ok()?),
        })
    }

    /// The `Set-Cookie` header for the response to a request with these headers.
    pub fn set(self, headers: &HeaderMap, lifetime: Duration) -> Option<HeaderValue> {
        let value = format!(
            "{}~{}~{}~{}",
            self.session, self.secret, self.map_version, self.set_at.0
        );
        set_cookie(headers, &value, lifetime)
    }

    /// The `Set-Cookie` header that deletes the cookie.
    pub fn delete(headers: &HeaderMap) -> Option<HeaderValue> {
        set_cookie(headers, "", Duration::ZERO)
    }
}

fn set_cookie(headers: &HeaderMap, value: &str, lifetime: Duration) -> Option<HeaderValue> {
    let is_plain = is_direct_loopback(headers) && (!headers.contains_key(ORIGIN) || plain_origin(headers).is_some());
    let (name, secure) = if is_plain {
        (PLAIN_NAME, "")
    } else {
        (SECURE_NAME, "; Secure")
    };
    let seconds = lifetime.as_secs();
    let text = format!("{name}={value}; Max-Age={seconds}; Path=/; HttpOnly; SameSite=Strict{secure}");
    let mut header = HeaderValue::try_from(text).ok()?;
    header.set_sensitive(true);
    Some(header)
}

/// Whether the request has `Rotunda-Staff: 1`.
pub fn is_from_staff_page(headers: &HeaderMap) -> bool {
    headers.get(ROTUNDA_STAFF).is_some_and(|value| value == "1")
}

/// Whether the request is from a page on plain HTTP that is not at a loopback address. Its browser would drop the
/// cookie.
pub fn is_from_insecure_page(headers: &HeaderMap) -> bool {
    plain_origin(headers).is_some_and(|authority| !is_loopback(authority))
}

/// Host and port of the page that sent the request, if it was loaded over plain HTTP.
fn plain_origin(headers: &HeaderMap) -> Option<&[u8]> {
    headers.get(ORIGIN)?.as_bytes().strip_prefix(b"http://")
}

/// Whether the client named a loopback address. A proxy may replace `Host` by such an address, so a forwarded request
/// does not count.
fn is_direct_loopback(headers: &HeaderMap) -> bool {
    let is_forwarded = |name: &HeaderName| name == FORWARDED || name.as_str().starts_with("x-forwarded-");
    headers.get(HOST).is_some_and(|host| is_loopback(host.as_bytes())) && !headers.keys().any(is_forwarded)
}

fn is_loopback(authority: &[u8]) -> bool {
    Authority::try_from(authority).is_ok_and(|authority| {
        let host = authority.host().to_ascii_lowercase();
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || host.ends_with(".localhost") || address.is_ok_and(|address| address.is_loopback())
    })
}
