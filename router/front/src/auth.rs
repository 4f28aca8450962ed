//! Authentication and authorization of requests.
//!
//! A caller is the holder of a bearer token, or anonymous and known only by its IP address. The cluster issues tokens
//! and distributes them with the shard map. Further tokens may be in the router's settings: they work before a cluster
//! can be reached. The middleware calls [`identify`] before the rate limiter, so that guessing tokens uses up the quota
//! of the guesser, and [`authorize`], which checks the caller against the route's rule, after it. Only SHA-256 digests
//! of tokens are kept; those of the settings are compared in constant time.
//!
//! Staff pages send the cookie of a [`session`] instead of a token. There are no user accounts, and tokens do not
//! expire.

pub mod cookie;
pub mod session;
mod settings;

use std::borrow::Cow;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::header::{AUTHORIZATION, RETRY_AFTER, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderName, HeaderValue};
use rotunda_booking::command::Role;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::token::{Holder, plain_name};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::access::{self, Rule, Scope};
use crate::backend::Backend;
use crate::problem::{Code, Problem};
use crate::state::RouterState;

pub use self::session::NoSession;
pub use self::settings::RoleName;
pub use self::settings::TokenError;
pub use self::settings::TokenSetting;
pub use self::settings::Tokens;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// Maximum number of `X-Forwarded-For` entries that are read, beginning with the last one; further ones are ignored.
pub const MAX_HOPS: usize = 32;

/// The sender of a request, as [`identify`] determines it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    /// The IP address of the client, behind trusted proxies.
    pub address: IpAddr,
    /// The credential in the `Authorization` header or, without that header, in the cookie of a staff page.
    pub credential: Credential,
}

/// The credential of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credential {
    /// No `Authorization` header, and no cookie that counts.
    None,
    /// A valid token, or the cookie of a valid session.
    Token {
        /// The name, the role and the venues of the token.
        holder: Arc<Holder>,
        /// True if the cluster issued the token; false if it is in the settings.
        issued: bool,
    },
    /// An `Authorization` header without a valid token.
    Unknown,
    /// A cookie without a valid session.
    NoSession(NoSession),
}

impl Caller {
    /// The part of an idempotency key's scope that names the caller. All callers without a token share one scope and
    /// are told apart by the key alone, because a phone's address changes when it leaves the Wi-Fi between a request
    /// and its retry.
    #[must_use]
    pub fn principal(&self) -> String {
        match &self.credential {
            Credential::Token { holder, issued: false } => format!("token:{}", holder.name),
            // The cluster does not know the names in the settings, so an issued and a configured token may share a
            // name.
            Credential::Token { holder, issued: true } => format!("issued:{}", holder.name),
            Credential::None | Credential::Unknown | Credential::NoSession(_) => "anonymous".to_owned(),
        }
    }

    /// Whether the caller has a valid token.
    #[must_use]
    #[inline]
    pub fn has_token(&self) -> bool {
        self.holder().is_some()
    }

    /// The holder of the caller's token.
    #[must_use]
    #[inline]
    pub fn holder(&self) -> Option<&Arc<Holder>> {
        match &self.credential {
            Credential::Token { holder, .. } => Some(holder),
            Credential::None | Credential::Unknown | Credential::NoSession(_) => None,
        }
    }

    /// The caller's role. A caller without a token is a visitor.
    #[must_use]
    #[inline]
    pub fn role(&self) -> Role {
        self.holder().map_or(Role::Visitor, |holder| holder.role)
    }
}

/// Determines the sender of a request that arrived from `peer`.
pub fn identify(state: &RouterState, peer: IpAddr, headers: &HeaderMap) -> Caller {
    Caller {
        address: client_address(peer, headers, &state.trusted_proxies, state.forwarded_hops),
        credential: credential(headers, &state.tokens, &*state.backend),
    }
}

/// Refuses an invalid token, and a caller whom the route's rule does not allow. `rule` is `None` if no route matches.
/// Runs after the rate limiter.
pub fn authorize(caller: &Caller, rule: Option<Rule>) -> Result<(), Problem> {
    match caller.credential {
        Credential::Unknown => {
            return Err(unauthorized(
                "The bearer token is unknown. Check it for typing errors, or omit the header.",
            ));
        }
        // A browser with an old cookie must be able to sign in and out.
        Credential::NoSession(reason) if rule != Some(access::SESSION) => return Err(no_session(reason)),
        _ => {}
    }
    let Some(rule) = rule else { return Ok(()) };
    match caller.holder() {
        None if rule.may(Role::Visitor) => Ok(()),
        None => Err(unauthorized(format!(
            "Send `Authorization: Bearer <token>`, with a token of one of these roles: {}.",
            rule.roles()
        ))),
        Some(holder) if rule.admits(holder) => Ok(()),
        Some(holder) if rule.may(holder.role) => Err(Problem::new(
            Code::Forbidden,
            format!(
                "The token `{}` is bound to {}, but this request concerns {}. Use a token without this restriction.",
                plain_name(&holder.name),
                scope_text(holder),
                match rule.scope {
                    Scope::Cluster => "the cluster",
                    _ => "all venues",
                }
            ),
        )),
        Some(holder) => Err(Problem::new(
            Code::Forbidden,
            format!(
                "The token `{}` has the role {}. This request needs one of these roles: {}.",
                plain_name(&holder.name),
                holder.role.as_str(),
                rule.roles()
            ),
        )),
    }
}

/// Refuses a token that is bound to other venues.
pub(crate) fn authorize_at(caller: &Caller, rule: Rule, venue: &VenueInfo) -> Result<(), Problem> {
    match caller.holder() {
        Some(holder) if !rule.admits_at(holder, venue) => Err(Problem::new(
            Code::Forbidden,
            format!(
                "The token `{}` is bound to {}, but this request concerns `{}`.",
                plain_name(&holder.name),
                scope_text(holder),
                venue.slug
            ),
        )),
        _ => Ok(()),
    }
}

/// Refuses a token that is bound to another museum network than `network`. `None` stands for the whole cluster: every
/// token that is bound to a network is then refused.
pub fn authorize_for(caller: &Caller, network: Option<&str>) -> Result<(), Problem> {
    match caller.holder() {
        Some(holder) if !holder.is_of(network) => Err(Problem::new(
            Code::Forbidden,
            format!(
                "The token `{}` is bound to {}, but this request concerns {}.",
                plain_name(&holder.name),
                scope_text(holder),
                match network {
                    Some(network) => format!("the network `{network}`"),
                    None => "the cluster".to_owned(),
                }
            ),
        )),
        _ => Ok(()),
    }
}

/// The network or the venues that a token is bound to, for messages.
fn scope_text(holder: &Holder) -> String {
    match &holder.network {
        Some(network) if holder.venues.is_empty() => format!("the network `{network}`"),
        _ => holder.venues.join(", "),
    }
}

/// The error for a cookie without a valid session.
pub fn no_session(reason: NoSession) -> Problem {
    match reason {
        NoSession::Ended => unauthorized("The session has expired or was ended. Sign in again."),
        NoSession::NotReceived => Problem::new(
            Code::Unavailable,
            "This router has not received the session from the cluster yet. Try again in a second.",
        )
        .header(RETRY_AFTER, "1"),
    }
}

/// The error for missing or invalid credentials, with `WWW-Authenticate`.
pub fn unauthorized(detail: impl Into<Cow<'static, str>>) -> Problem {
    Problem::new(Code::Unauthorized, detail).header(WWW_AUTHENTICATE, "Bearer realm=\"rotunda\"")
}

fn credential(headers: &HeaderMap, tokens: &Tokens, backend: &dyn Backend) -> Credential {
    let mut values = headers.get_all(AUTHORIZATION).iter();
    let Some(value) = values.next() else {
        return session::credential(headers, tokens, backend);
    };
    if values.next().is_some() {
        return Credential::Unknown;
    }
    let Some(digest) = bearer_digest(value) else {
        return Credential::Unknown;
    };
    if let Some(known) = tokens.find(&digest) {
        return Credential::Token {
            holder: known.holder.clone(),
            issued: false,
        };
    }
    match backend.map().holder(&digest) {
        Some(holder) => Credential::Token {
            holder: holder.clone(),
            issued: true,
        },
        None => Credential::Unknown,
    }
}

/// The SHA-256 of the token in an `Authorization` header; `None` for another scheme than `Bearer`.
pub fn bearer_digest(value: &HeaderValue) -> Option<[u8; 32]> {
    let (scheme, secret) = value.as_bytes().split_at_checked(7)?;
    let is_bearer = scheme.eq_ignore_ascii_case(b"Bearer ");
    is_bearer.then(|| Sha256::digest(secret.trim_ascii()).into())
}

/// The address of the client, which quotas are counted by. That is the peer, or, if the peer is a trusted proxy, the
/// rightmost untrusted entry of `X-Forwarded-For`. The client can write anything to the left of that entry.
///
/// The proxy appends `hops_by_proxy` entries to each request. The first of them is the client; those after it are the
/// proxy's own and are skipped. Google's load balancer, for example, appends its own address last.
fn client_address(peer: IpAddr, headers: &HeaderMap, trusted: &[Cidr], hops_by_proxy: usize) -> IpAddr {
    let mut nearest = peer.to_canonical();
    let is_trusted = |address: IpAddr| trusted.iter().any(|range| range.contains(address));
    if !is_trusted(nearest) {
        return nearest;
    }
    let values: Vec<&str> = headers
        .get_all(FORWARDED_FOR)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .collect();
    let hops = values.iter().rev().flat_map(|value| value.rsplit(','));
    for (passed, hop) in hops.take(MAX_HOPS).enumerate() {
        let Some(address) = hop_address(hop.trim()) else {
            return nearest;
        };
        nearest = address.to_canonical();
        if passed + 1 >= hops_by_proxy && !is_trusted(nearest) {
            return nearest;
        }
    }
    nearest
}

/// Parses an entry, which may have a port: `203.0.113.7`, `203.0.113.7:5000`, `[2001:db8::1]:5000`.
fn hop_address(text: &str) -> Option<IpAddr> {
    text.parse()
        .ok()
        .or_else(|| text.parse::<SocketAddr>().ok().map(|address| address.ip()))
        .or_else(|| {
            text.strip_prefix('[')
                .and_then(|rest| rest.strip_suffix(']'))
                .and_then(|inner| inner.parse().ok())
        })
}

/// An address range in CIDR notation, such as `10.0.0.0/8`, or a single address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct Cidr {
    network: IpAddr,
    bits: u8,
}

impl Cidr {
    /// Whether the range contains `address`.
    #[must_use]
    pub fn contains(&self, address: IpAddr) -> bool {
        match (self.network, address) {
            (IpAddr::V4(network), IpAddr::V4(address)) => {
                let shift = 32 - u32::from(self.bits);
                shift == 32 || u32::from(network) >> shift == u32::from(address) >> shift
            }
            (IpAddr::V6(network), IpAddr::V6(address)) => {
                let shift = 128 - u32::from(self.bits);
                shift == 128 || u128::from(network) >> shift == u128::from(address) >> shift
            }
            _ => false,
        }
    }
}

impl std::str::FromStr for Cidr {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("`{text}` is not an address range; write 10.0.0.0/8 or 127.0.0.1");
        let (address, bits) = match text.split_once('/') {
            Some((address, bits)) => (address, Some(bits)),
            None => (text, None),
        };
        let network: IpAddr = address.parse().map_err(|_| wrong())?;
        let most = if network.is_ipv4() { 32 } else { 128 };
        let bits = match bits {
            Some(bits) => bits.parse().ok().filter(|&bits| bits <= most).ok_or_else(wrong)?,
            None => most,
        };
        Ok(Self { network, bits })
    }
}

impl TryFrom<String> for Cidr {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<Cidr> for String {
    fn from(range: Cidr) -> Self {
        format!("{}/{}", range.network, range.bits)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    fn forwarded(values: &[&'static str]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append("x-forwarded-for", http::HeaderValue::from_static(value));
        }
        headers
    }

    fn seen(peer: &str, values: &[&'static str], trusted: &[&str]) -> String {
        seen_through(1, peer, values, trusted)
    }

    fn seen_through(hops_by_proxy: usize, peer: &str, values: &[&'static str], trusted: &[&str]) -> String {
        let trusted: Vec<Cidr> = trusted.iter().map(|range| range.parse().unwrap()).collect();
        client_address(peer.parse().unwrap(), &forwarded(values), &trusted, hops_by_proxy).to_string()
    }

    #[test]
    fn forwarded_header_of_an_untrusted_peer_is_ignored() {
        assert_eq!(seen("203.0.113.9", &["1.2.3.4"], &[]), "203.0.113.9");
        assert_eq!(seen("203.0.113.9", &["1.2.3.4"], &["10.0.0.0/8"]), "203.0.113.9");
    }

    #[test]
    fn rightmost_untrusted_hop_is_the_client() {
        let trusted = ["10.0.0.0/8"];
        assert_eq!(seen("10.0.0.1", &["198.51.100.7"], &trusted), "198.51.100.7");
        assert_eq!(
            seen("10.0.0.1", &["1.2.3.4, 198.51.100.7, 10.0.0.2"], &trusted),
            "198.51.100.7"
        );
        // The first header is the client's own; the proxy appended the second one as a new line.
        assert_eq!(
            seen("10.0.0.1", &["9.9.9.9", "198.51.100.7:4711"], &trusted),
            "198.51.100.7"
        );
        assert_eq!(seen("10.0.0.1", &["[2001:db8::7]:443"], &trusted), "2001:db8::7");
    }

    #[test]
    fn hops_that_the_balancer_appends_are_skipped() {
        let google = ["35.191.0.0/16"];
        let behind = |header, trusted: &[&str]| seen_through(2, "35.191.0.1", &[header], trusted);
        assert_eq!(behind("198.51.100.7, 203.0.113.9", &google), "198.51.100.7");
        assert_eq!(behind("9.9.9.9, 198.51.100.7, 203.0.113.9", &google), "198.51.100.7");
        // A content delivery network in front of the load balancer.
        let with_cdn = ["35.191.0.0/16", "192.0.2.0/24"];
        assert_eq!(
            behind("9.9.9.9, 198.51.100.7, 192.0.2.4, 203.0.113.9", &with_cdn),
            "198.51.100.7"
        );
        // A client that connects directly is known by its own address.
        assert_eq!(
            seen_through(2, "203.0.113.50", &["198.51.100.7, 203.0.113.9"], &google),
            "203.0.113.50"
        );
        assert_eq!(behind("unknown, 203.0.113.9", &google), "203.0.113.9");
    }

    #[test]
    fn unparsable_hop_ends_the_chain() {
        assert_eq!(
            seen("10.0.0.1", &["1.2.3.4, unknown, 10.0.0.2"], &["10.0.0.0/8"]),
            "10.0.0.2"
        );
        assert_eq!(seen("10.0.0.1", &[""], &["10.0.0.0/8"]), "10.0.0.1");
    }

    #[test]
    fn ipv4_mapped_peer_is_matched_as_ipv4() {
        assert_eq!(
            seen("::ffff:10.0.0.1", &["198.51.100.7"], &["10.0.0.0/8"]),
            "198.51.100.7"
        );
    }

    #[test]
    fn address_ranges_are_parsed_and_matched() {
        let all: Cidr = "0.0.0.0/0".parse().unwrap();
        assert!(all.contains("8.8.8.8".parse().unwrap()) && !all.contains("::1".parse().unwrap()));
        for wrong in ["10.0.0.0/33", "ten/8", "10.0.0.0/", "/8", "::/129"] {
            assert!(wrong.parse::<Cidr>().is_err(), "{wrong}");
        }
    }
}
