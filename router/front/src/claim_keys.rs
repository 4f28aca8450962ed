//! Verifies claims of membership (signed texts that name a member) with the public keys of the settings file:
//! `[[claim_key]]` with `name` and `public`.
//!
//! The organisation that has the list of members signs the claims. A visitor who books a member's ticket sends a claim
//! ([`rotunda_booking::claim`]) with it; the router verifies the claim and passes its content to the booking rules as
//! `kind:holder`.

use hex::FromHex as _;
use rotunda_booking::claim::{self, Claim, ClaimError};
use rotunda_booking::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Maximum number of keys, because each claim is checked against all of them.
pub const MAX_CLAIM_KEYS: usize = 16;

/// A `[[claim_key]]` of the settings file.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ClaimKeySetting {
    /// Names the signer. It is for operators only and has no effect.
    pub name: String,
    /// The public key (Ed25519).
    pub public: PublicKey,
}

/// A public key, in 64 hexadecimal digits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct PublicKey(pub [u8; 32]);

impl TryFrom<String> for PublicKey {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let key = <[u8; 32]>::from_hex(&text).ok().filter(claim::is_public_key);
        key.map(Self).ok_or_else(|| {
            format!("`{text}` is not a public key; write the 32 bytes of an Ed25519 key as 64 hexadecimal digits")
        })
    }
}

impl From<PublicKey> for String {
    fn from(key: PublicKey) -> Self {
        hex::encode(key.0)
    }
}

/// The configured keys.
#[derive(Debug, Default)]
pub struct ClaimKeys(Vec<[u8; 32]>);

impl ClaimKeys {
    /// Reads the keys of the settings; only the first [`MAX_CLAIM_KEYS`] are used.
    #[must_use]
    pub fn new(settings: &[ClaimKeySetting]) -> Self {
        let keys = settings.iter().take(MAX_CLAIM_KEYS);
        Self(keys.map(|setting| setting.public.0).collect())
    }

    /// Verifies a claim and returns its content as the booking rules expect it: `membership:4711`.
    ///
    /// # Errors
    /// If the claim is malformed, expired, or not signed with one of the keys.
    pub fn verified(&self, text: &str) -> Result<String, ClaimError> {
        let Claim { kind, holder, .. } = Claim::verified(text, &self.0, now())?;
        Ok(format!("{kind}:{holder}"))
    }
}

/// The time by the router's own clock. That is precise enough here: claims expire at full minutes, and replicas never
/// check whether a claim has expired.
fn now() -> Timestamp {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    Timestamp(since.map_or(0, |since| i64::try_from(since.as_millis()).unwrap_or(i64::MAX)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn invalid_public_key_is_refused_with_the_expected_form() {
        let hex = "3b6a27bcceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da29";
        let key = PublicKey::try_from(hex.to_owned()).unwrap();
        assert_eq!(String::from(key), hex);
        for wrong in [
            &hex[1..],
            &hex.replace('b', "ü"),
            &"0".repeat(64),
            &hex.replace("0d", "+d"),
            "",
        ] {
            let error = PublicKey::try_from(wrong.to_owned()).unwrap_err();
            assert!(error.contains("64 hexadecimal digits"), "{error}");
        }
    }
}
