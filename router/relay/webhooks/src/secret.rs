//! Secrets, and the signatures of Standard Webhooks 1.0.0 that are made with them: HMAC-SHA256 over
//! `id.timestamp.body`. The asymmetric scheme `v1a` is left out.

use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};

const PREFIX: &str = "whsec_";
/// The lengths of a key that the standard permits, in bytes.
const KEY_BYTES: std::ops::RangeInclusive<usize> = 24..=64;
/// Length of a generated key, in bytes.
const GENERATED_BYTES: usize = 32;

/// The secret that a subscription shares with its receiver. `Debug` does not show it.
#[derive(Clone)]
pub struct Secret {
    text: String,
    key: hmac::Key,
}

/// The operating system provided no random bytes, so no secret was made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the operating system provides no random numbers")]
pub struct NoRandomness;

/// A text is not a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a secret is `whsec_`, followed by 24 to 64 bytes in base64")]
pub struct InvalidSecret;

impl Secret {
    /// Makes a random secret.
    ///
    /// # Errors
    /// If the operating system provides no random numbers.
    pub fn generate() -> Result<Self, NoRandomness> {
        let mut key = [0; GENERATED_BYTES];
        SystemRandom::new().fill(&mut key).map_err(|_| NoRandomness)?;
        Ok(Self::of(&key))
    }

    /// The secret as receivers need it: `whsec_` and the key in base64.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.text
    }

    fn of(key: &[u8]) -> Self {
        Self {
            text: format!("{PREFIX}{}", STANDARD.encode(key)),
            key: hmac::Key::new(hmac::HMAC_SHA256, key),
        }
    }
}

impl FromStr for Secret {
    type Err = InvalidSecret;

    fn from_str(text: &str) -> Result<Self, InvalidSecret> {
        let key = text.strip_prefix(PREFIX).and_then(|key| STANDARD.decode(key).ok());
        let key = key.filter(|key| KEY_BYTES.contains(&key.len()));
        key.map(|key| Self::of(&key)).ok_or(InvalidSecret)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}

/// The value of the header `webhook-signature`: a signature for each secret, separated by spaces. `timestamp` is in
/// seconds since 1970.
#[must_use]
pub fn signatures(secrets: &[&Secret], id: &str, timestamp: u64, body: &[u8]) -> String {
    let prefix = format!("{id}.{timestamp}.");
    let signature = |secret: &&Secret| {
        let mut context = hmac::Context::with_key(&secret.key);
        context.update(prefix.as_bytes());
        context.update(body);
        format!("v1,{}", STANDARD.encode(context.sign()))
    };
    secrets.iter().map(signature).collect::<Vec<_>>().join(" ")
}
