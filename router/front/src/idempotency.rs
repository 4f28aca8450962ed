//! Idempotency: derives the id of a command from the header `Idempotency-Key`, and a fingerprint from the request.
//!
//! A key is scoped by principal, operation and venue. The principal is the caller's token; all callers without a token
//! are one principal. The venue is part of the scope because the record of a key is in the venue's shard: shards cannot
//! see each other's records, and the result must not depend on whether two venues share a shard. The same key in a hold
//! at another venue is therefore another request. The booking is *not* part of the scope but of the fingerprint: the
//! same key for another booking of the venue is refused as reused.
//!
//! The fingerprint covers what a request means, not its bytes: white space and the order of JSON fields do not matter.
//!
//! **Callers without a token share one scope**, so a caller who sends the key of another caller gets the answer to that
//! caller's request, and the answer to a hold gives access to the booking. This is safe for a random key
//! ([`Key::is_random`]), which nobody can guess: a phone that leaves the Wi-Fi between a request and its retry gets its
//! answer from any address and any router. A guessable key, such as an order number, is bound to the caller's IP
//! network: the fingerprint of the hold includes it ([`Key::bind_to_network`]), so the same key from another network is
//! refused as reused. That needs no record beyond the fingerprint, and no communication between routers. The network is
//! not part of the scope, because then a retry from another network would take the places a second time.

use std::net::IpAddr;

use http::{HeaderMap, HeaderName};
use rotunda_booking::ids::{CommandKey, VenueNo};
use sha2::{Digest, Sha256};
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use crate::auth::Caller;
use crate::problem::{Code, Problem};

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");

/// Maximum length of a key, in characters.
pub const MAX_KEY: usize = 255;

/// Minimum length of the key of a caller without a token. The key alone identifies such a caller, so anyone who guesses
/// it gets the booking.
pub const MIN_ANONYMOUS_KEY: usize = 16;

/// Minimum number of distinct hexadecimal digits in a random key. One random UUID in a billion has fewer.
const MIN_DISTINCT_DIGITS: u32 = 7;

/// Minimum length of a random key in hexadecimal digits: 128 bits.
const RANDOM_KEY_DIGITS: usize = 32;

/// An idempotency key, without the quotes around it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key(String);

impl Key {
    /// The key of a request; `None` if there is no `Idempotency-Key` header.
    ///
    /// # Errors
    /// If the key is invalid, or too short for a caller without a token.
    pub fn of(headers: &HeaderMap, caller: &Caller) -> Result<Option<Self>, Problem> {
        let mut values = headers.get_all(IDEMPOTENCY_KEY).iter();
        let Some(value) = values.next() else { return Ok(None) };
        let invalid = |detail: String| {
            Err(Problem::new(Code::IdempotencyKeyInvalid, detail)
                .issue("Idempotency-Key:", Code::IdempotencyKeyInvalid.remedy()))
        };
        if values.next().is_some() {
            return invalid("The header is present more than once.".to_owned());
        }
        let Some(key) = unquote(value.as_bytes()) else {
            return invalid(format!(
                "A key has 1 to {MAX_KEY} printable ASCII characters, quoted or not."
            ));
        };
        if !caller.has_token() && key.len() < MIN_ANONYMOUS_KEY {
            return invalid(format!(
                "Without a token, only the key identifies the caller, so it must not be guessable: this one has {} \
                 characters, at least {MIN_ANONYMOUS_KEY} are needed. Use a random UUID.",
                key.len()
            ));
        }
        Ok(Some(Self(key)))
    }

    /// As [`Key::of`], for operations that require a key because they change money or capacity.
    ///
    /// # Errors
    /// If there is no key, or an invalid one.
    pub fn required(headers: &HeaderMap, caller: &Caller) -> Result<Self, Problem> {
        Self::of(headers, caller)?.ok_or_else(|| {
            Problem::new(
                Code::IdempotencyKeyRequired,
                "This operation must be safe to repeat. Send `Idempotency-Key: <a new UUID>`, and the same one on each retry.",
            )
            .issue("Idempotency-Key:", "the header is missing")
        })
    }

    /// A digest of the key and a `secret`, which only a caller who knows both can compute.
    #[must_use]
    pub fn secret_digest(&self, purpose: &str, secret: &str) -> [u8; 32] {
        // A key contains no zero byte, so different inputs give different texts.
        Sha256::digest(format!("rotunda {purpose} 1\0{}\0{secret}", self.0)).into()
    }

    /// Whether the key looks random: a random UUID, or at least as many hexadecimal digits. A random key in another
    /// format counts as guessable, which its owner notices only when a retry comes from another network.
    #[must_use]
    pub fn is_random(&self) -> bool {
        let (mut digits, mut letters, mut seen) = (0, 0, 0_u16);
        for character in self.0.chars().filter(|character| *character != '-') {
            let Some(digit) = character.to_digit(16) else {
                return false;
            };
            digits += 1;
            letters += u32::from(digit > 9);
            seen |= 1 << digit;
        }
        // UUIDs of versions 4 and 7 are random; the others are derived from a time, a machine or a name.
        let version = self.0.as_bytes().get(14).filter(|_| self.0.len() == 36);
        let is_random_version = version.is_none_or(|version| matches!(version, b'4' | b'7'));
        digits >= RANDOM_KEY_DIGITS && letters > 0 && seen.count_ones() >= MIN_DISTINCT_DIGITS && is_random_version
    }

    /// The fingerprint of a request whose answer gives access to a booking. It includes the network of a caller who is
    /// known only by a guessable key.
    #[must_use]
    pub fn bind_to_network(&self, caller: &Caller, fingerprint: u64) -> u64 {
        if caller.has_token() || self.is_random() {
            return fingerprint;
        }
        // A cryptographic hash, because an attacker, who controls the rest of the request, must not be able to find a
        // collision.
        let mut digest = Sha256::new();
        digest.update(b"rotunda bound fingerprint 1");
        digest.update(network(caller.address).to_be_bytes());
        digest.update(fingerprint.to_be_bytes());
        let bytes: [u8; 32] = digest.finalize().into();
        bytes
            .iter()
            .take(8)
            .fold(0, |number, byte| number << 8 | u64::from(*byte))
    }

    /// The command's id within the venue's shard.
    #[must_use]
    pub fn command(&self, caller: &Caller, operation: &'static str, venue: VenueNo) -> CommandKey {
        let mut scope = Fingerprint::of("rotunda command key 2");
        scope
            .text(&caller.principal())
            .text(operation)
            .number(u64::from(venue.0));
        // Callers do not control the scope, so a fast hash suffices for it. They do choose the key, so the key needs a
        // cryptographic hash to prevent collisions. The hash of the scope and a UUID fit into one block of SHA-256.
        let mut digest = Sha256::new();
        digest.update(scope.hash128().to_be_bytes());
        digest.update(self.0.as_bytes());
        let bytes: [u8; 32] = digest.finalize().into();
        let mut key = [0; 16];
        key.copy_from_slice(&bytes[..16]);
        CommandKey(key)
    }
}

/// The IP network of a caller: an IPv4 address, or an IPv6 /64, whose hosts change their addresses by themselves. All
/// private addresses count as one network: they belong to a load balancer or a cluster's own network in front of this
/// router, and a retry may arrive through another of its machines.
fn network(address: IpAddr) -> u128 {
    match address.to_canonical() {
        IpAddr::V4(address) => {
            let [first, second, ..] = address.octets();
            let is_shared = first == 100 && (64..128).contains(&second);
            let is_inside = address.is_private() || address.is_loopback() || address.is_link_local() || is_shared;
            if is_inside { 0 } else { u128::from(u32::from(address)) }
        }
        IpAddr::V6(address) => {
            let is_inside = address.is_loopback() || address.is_unique_local() || address.is_unicast_link_local();
            if is_inside { 0 } else { u128::from(address) >> 64 << 64 }
        }
    }
}

/// The key without the quotes of a structured field (RFC 8941). `None` if it is not printable ASCII.
fn unquote(bytes: &[u8]) -> Option<String> {
    let bytes = bytes.trim_ascii();
    let inner = match bytes {
        [b'"', inner @ .., b'"'] => inner,
        [b'"', ..] => return None,
        plain => plain,
    };
    let quoted = inner.len() != bytes.len();
    // The common case: nothing to unescape.
    let is_plain = |&byte: &u8| matches!(byte, b' '..=b'~') && byte != b'"' && byte != b'\\';
    if (1..=MAX_KEY).contains(&inner.len()) && inner.iter().all(is_plain) {
        return String::from_utf8(inner.to_vec()).ok();
    }
    let mut key = String::with_capacity(inner.len());
    let mut rest = inner.iter();
    while let Some(&byte) = rest.next() {
        let byte = match byte {
            b'\\' if quoted => *rest.next().filter(|next| matches!(next, b'"' | b'\\'))?,
            b'"' if quoted => return None,
            other => other,
        };
        if !(b' '..=b'~').contains(&byte) {
            return None;
        }
        key.push(char::from(byte));
    }
    (1..=MAX_KEY).contains(&key.len()).then_some(key)
}

/// A hash over parts. The length of each part is included, so that different lists of parts never result in the same
/// bytes. It detects mistakes and is no protection against attacks: a client that constructs two requests with one
/// fingerprint deceives only itself. XXH3 is stable: every version of the library computes the same hash.
#[derive(Clone, Debug)]
pub struct Fingerprint(Vec<u8>);

impl Fingerprint {
    /// Starts a fingerprint. `purpose` separates fingerprints of different kinds.
    #[must_use]
    pub fn of(purpose: &str) -> Self {
        let mut digest = Self(Vec::with_capacity(256));
        digest.text(purpose);
        digest
    }

    /// Adds a text.
    #[inline]
    pub fn text(&mut self, text: &str) -> &mut Self {
        self.0.extend_from_slice(&(text.len() as u64).to_be_bytes());
        self.0.extend_from_slice(text.as_bytes());
        self
    }

    /// Adds a number.
    #[inline]
    pub fn number(&mut self, number: u64) -> &mut Self {
        self.0.extend_from_slice(&number.to_be_bytes());
        self
    }

    /// The hash in 128 bits.
    #[must_use]
    pub fn hash128(self) -> u128 {
        xxh3_128(&self.0)
    }

    /// The hash in 64 bits.
    #[must_use]
    #[inline]
    pub fn hash64(self) -> u64 {
        xxh3_64(&self.0)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;
    use crate::auth::Credential;
    use rotunda_booking::command::Role;
    use rotunda_protocol::token::Holder;

    fn caller(token: Option<&str>, address: &str) -> Caller {
        let credential = match token {
            Some(name) => Credential::Token {
                holder: std::sync::Arc::new(Holder {
                    name: name.into(),
                    role: Role::Counter,
                    network: None,
                    venues: Vec::new(),
                }),
                issued: false,
            },
            None => Credential::None,
        };
        Caller {
            address: address.parse::<IpAddr>().unwrap(),
            credential,
        }
    }

    fn key(text: &[u8], caller: &Caller) -> Result<Option<Key>, Problem> {
        let mut headers = HeaderMap::new();
        headers.insert("idempotency-key", http::HeaderValue::from_bytes(text).unwrap());
        Key::of(&headers, caller)
    }

    const UUID: &[u8] = b"0b6b0c1e-1111-4222-8333-123456789abc";

    #[test]
    fn quotes_are_not_part_of_the_key() {
        let shop = caller(Some("shop"), "203.0.113.1");
        assert_eq!(key(b"\"abc\"", &shop).unwrap(), key(b"abc", &shop).unwrap());
        assert_eq!(key(b"\"a\\\"b\\\\\"", &shop).unwrap(), Some(Key("a\"b\\".to_owned())));
    }

    #[test]
    fn malformed_keys_are_refused() {
        let shop = caller(Some("shop"), "203.0.113.1");
        let too_long = vec![b'k'; 256];
        for wrong in [
            &b""[..],
            b"\"\"",
            b"\"abc",
            b"\"a\"b\"",
            b"\"a\\b\"",
            b"sch\xc3\xb6n",
            b"a\tb",
            &too_long,
        ] {
            let problem = key(wrong, &shop).unwrap_err();
            assert_eq!(problem.code(), Code::IdempotencyKeyInvalid, "{wrong:?}");
        }
        assert!(key(&vec![b'k'; 255], &shop).is_ok());
    }

    #[test]
    fn short_key_without_a_token_is_refused_with_the_reason() {
        let problem = key(b"order-17", &caller(None, "203.0.113.1")).unwrap_err();
        assert!(
            problem.detail().contains("only the key identifies the caller"),
            "{}",
            problem.detail()
        );
        assert!(key(b"order-17", &caller(Some("shop"), "203.0.113.1")).is_ok());
    }

    #[test]
    fn random_key_gives_the_same_command_id_in_every_network() {
        let (home, train) = (caller(None, "203.0.113.1"), caller(None, "198.51.100.1"));
        let of = |caller: &Caller| key(UUID, caller).unwrap().unwrap().command(caller, "hold", VenueNo(1));
        assert_eq!(of(&home), of(&train));
    }

    #[test]
    fn guessable_key_is_bound_to_its_network() {
        let bound = |text: &str, caller: &Caller| {
            key(text.as_bytes(), caller)
                .unwrap()
                .unwrap()
                .bind_to_network(caller, 7)
        };
        let (home, train) = (caller(None, "203.0.113.1"), caller(None, "198.51.100.1"));
        for guessable in [
            "order-2026-000001",
            "0000000000000000",
            "00000000000000000000000000000000",
            "00000000-0000-4000-8000-000000000017",
            "12345678901234567890123456789012",
            // Derived from a time and a machine (version 1), and from a name (version 5).
            "c232ab00-9414-11ec-b3c8-9f6bdeced846",
            "2ed6657d-e927-568b-95e1-2665a8aea6a2",
        ] {
            assert_eq!(bound(guessable, &home), bound(guessable, &home));
            assert_ne!(bound(guessable, &home), bound(guessable, &train), "{guessable}");
            let shop = caller(Some("shop"), "203.0.113.1");
            assert_eq!(bound(guessable, &shop), 7, "a token identifies the caller");
        }
        for drawn in [
            "0b6b0c1e-1111-4222-8333-123456789abc",
            "0B6B0C1E-1111-4222-8333-123456789ABC",
            "017f22e2-79b0-7cc3-98c4-dc0c0c07398f",
            "0b6b0c1e111142228333123456789abc",
        ] {
            assert_eq!((bound(drawn, &home), bound(drawn, &train)), (7, 7), "{drawn}");
        }
    }

    #[test]
    fn addresses_of_one_network_are_equal() {
        let same = |one: &str, other: &str| network(one.parse().unwrap()) == network(other.parse().unwrap());
        assert!(same("2001:db8:1:2::3", "2001:db8:1:2:ffff::1"));
        assert!(!same("2001:db8:1:2::3", "2001:db8:1:3::3"));
        assert!(same("::ffff:203.0.113.1", "203.0.113.1"));
        assert!(same("10.0.0.1", "192.168.7.7") && same("127.0.0.1", "::1") && same("100.64.1.1", "fd00::1"));
        assert!(!same("203.0.113.1", "203.0.113.2") && !same("100.128.1.1", "10.0.0.1"));
    }

    #[test]
    fn keys_are_scoped_by_caller_operation_and_venue() {
        let (shop, kiosk) = (
            caller(Some("shop"), "203.0.113.1"),
            caller(Some("kiosk"), "203.0.113.1"),
        );
        let key = key(UUID, &shop).unwrap().unwrap();
        let base = key.command(&shop, "hold", VenueNo(1));
        assert_ne!(base, key.command(&kiosk, "hold", VenueNo(1)));
        assert_ne!(base, key.command(&shop, "confirm", VenueNo(1)));
        assert_ne!(base, key.command(&shop, "hold", VenueNo(2)));
    }

    #[test]
    fn token_named_anonymous_does_not_share_keys_with_anonymous_callers() {
        // The principal of a token has the prefix `token:`, so a token called `anonymous` does not share keys with
        // callers without a token.
        let (stranger, named) = (caller(None, "203.0.113.1"), caller(Some("anonymous"), "203.0.113.1"));
        let key = key(UUID, &stranger).unwrap().unwrap();
        assert_ne!(
            key.command(&stranger, "hold", VenueNo(1)),
            key.command(&named, "hold", VenueNo(1))
        );
    }

    #[test]
    fn parts_are_separated_by_their_lengths() {
        let of = |parts: &[&str]| {
            let mut digest = Fingerprint::of("test");
            parts.iter().for_each(|part| {
                digest.text(part);
            });
            digest.hash64()
        };
        assert_ne!(of(&["ab", "c"]), of(&["a", "bc"]));
    }
}
