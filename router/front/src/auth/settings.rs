//! Tokens of the router's settings: `[[token]]` and `admin_token`, read once at startup.
//!
//! They work even before the router has reached a cluster. Otherwise prefer tokens that the cluster issues: those can
//! be revoked without a restart.

use std::sync::Arc;

use hex::FromHex as _;
use rotunda_booking::command::Role;
use rotunda_protocol::token::Holder;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

/// Maximum number of tokens in the settings, because each request with a token is compared with all of them.
const MAX_TOKENS: usize = 1_024;

/// A `[[token]]` of the settings file, with `name` and either `secret` or `sha256`.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct TokenSetting {
    /// Names the caller in logs, and is part of the scope of its idempotency keys.
    pub name: String,
    /// The token itself.
    pub secret: Option<String>,
    /// The SHA-256 of the token in hexadecimal, so that the file need not contain the token itself.
    pub sha256: Option<String>,
    /// Short for `role = "operator"`.
    #[serde(default)]
    pub admin: bool,
    /// The token's role. The default is `counter`, which may sell through every channel, because in releases without
    /// roles every token could do this.
    pub role: Option<RoleName>,
    /// The museum network that the token is bound to [default: none, so it covers all networks].
    pub network: Option<String>,
    /// Ids of the venues that the token is bound to [default: none, so it covers all venues].
    #[serde(default)]
    pub venues: Vec<String>,
}

/// The role of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = Role)]
pub enum RoleName {
    /// A self-service kiosk that sells tickets.
    Kiosk,
    /// A staffed counter: also sells slots that have begun, and accepts cash.
    Counter,
    /// A gate that scans tickets.
    Gate,
    /// A reseller.
    Reseller,
    /// A manager of venues.
    Manager,
    /// An operator of the cluster.
    Operator,
}

impl From<RoleName> for Role {
    fn from(name: RoleName) -> Self {
        match name {
            RoleName::Kiosk => Self::Kiosk,
            RoleName::Counter => Self::Counter,
            RoleName::Gate => Self::Gate,
            RoleName::Reseller => Self::Reseller,
            RoleName::Manager => Self::Manager,
            RoleName::Operator => Self::Operator,
        }
    }
}

/// A token in the settings is invalid.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum TokenError {
    /// Neither or both of `secret` and `sha256` are set.
    #[error("token `{0}` needs either `secret` or `sha256`")]
    NoSecret(String),
    /// `sha256` does not have 64 hexadecimal digits.
    #[error("token `{0}`: `sha256` must be 64 hexadecimal digits; make it with `printf %s TOKEN | sha256sum`")]
    BadDigest(String),
    /// The token is empty, or has characters that are not allowed in headers.
    #[error("token `{0}` is empty or has characters other than visible ASCII")]
    BadSecret(String),
    /// `admin = true` means the role `operator`, so another role contradicts it.
    #[error("token `{0}` has `admin = true` and another role; leave one of them out")]
    TwoRoles(String),
    /// Two callers with one name would share their idempotency keys.
    #[error("two tokens are named `{0}`")]
    SameName(String),
    /// See [`MAX_TOKENS`].
    #[error("more than {MAX_TOKENS} tokens are configured")]
    TooMany,
}

impl TokenError {
    /// The name of the token at fault.
    pub fn token(&self) -> Option<&str> {
        match self {
            Self::NoSecret(name)
            | Self::BadDigest(name)
            | Self::BadSecret(name)
            | Self::TwoRoles(name)
            | Self::SameName(name) => Some(name),
            Self::TooMany => None,
        }
    }
}

/// The configured tokens.
#[derive(Debug)]
pub struct Tokens {
    known: Vec<ConfiguredToken>,
}

#[derive(Debug)]
pub(super) struct ConfiguredToken {
    pub(super) digest: [u8; 32],
    pub(super) holder: Arc<Holder>,
}

impl Tokens {
    /// Reads the tokens of the settings.
    ///
    /// # Errors
    /// If one of them is invalid.
    pub fn new(admin_tokens: &[String], tokens: &[TokenSetting]) -> Result<Self, TokenError> {
        let mut known = Vec::new();
        for (n, secret) in admin_tokens.iter().enumerate() {
            // The name is part of the scope of idempotency keys, so it must not change when the secret is rotated.
            let name = if n == 0 {
                "admin".to_owned()
            } else {
                format!("admin-{}", n + 1)
            };
            known.push(ConfiguredToken {
                digest: digest_of(&name, secret)?,
                holder: Arc::new(Holder {
                    name: name.into(),
                    role: Role::Operator,
                    network: None,
                    venues: Vec::new(),
                }),
            });
        }
        for setting in tokens {
            let name = &setting.name;
            let digest = match (&setting.secret, &setting.sha256) {
                (Some(secret), None) => digest_of(name, secret)?,
                (None, Some(digits)) => {
                    <[u8; 32]>::from_hex(digits).map_err(|_| TokenError::BadDigest(name.clone()))?
                }
                _ => return Err(TokenError::NoSecret(name.clone())),
            };
            if known.iter().any(|other| *other.holder.name == **name) {
                return Err(TokenError::SameName(name.clone()));
            }
            let role = match (setting.admin, setting.role) {
                (true, None | Some(RoleName::Operator)) => Role::Operator,
                (true, Some(_)) => return Err(TokenError::TwoRoles(name.clone())),
                (false, role) => role.map_or(Role::Counter, Role::from),
            };
            known.push(ConfiguredToken {
                digest,
                holder: Arc::new(Holder {
                    name: name.as_str().into(),
                    role,
                    network: setting.network.as_deref().map(Arc::from),
                    venues: setting.venues.clone(),
                }),
            });
        }
        if known.len() > MAX_TOKENS {
            return Err(TokenError::TooMany);
        }
        Ok(Self { known })
    }

    /// Whether a token of the settings has this name.
    pub fn has(&self, name: &str) -> bool {
        self.named(name).is_some()
    }

    pub(super) fn named(&self, name: &str) -> Option<&ConfiguredToken> {
        self.known.iter().find(|token| *token.holder.name == *name)
    }

    pub(super) fn find(&self, digest: &[u8; 32]) -> Option<&ConfiguredToken> {
        // No early exit, so that the duration reveals nothing about the tokens.
        self.known.iter().fold(None, |found, token| {
            if bool::from(token.digest.ct_eq(digest)) {
                Some(token)
            } else {
                found
            }
        })
    }
}

fn digest_of(name: &str, secret: &str) -> Result<[u8; 32], TokenError> {
    if secret.is_empty() || !secret.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(TokenError::BadSecret(name.to_owned()));
    }
    Ok(Sha256::digest(secret.as_bytes()).into())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn tokens_are_found_by_secret_or_digest_and_nothing_else() {
        let hex = "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b"; // sha256("secret")
        let settings = [TokenSetting {
            name: "shop".to_owned(),
            secret: None,
            sha256: Some(hex.to_owned()),
            admin: false,
            role: None,
            network: None,
            venues: Vec::new(),
        }];
        let tokens = Tokens::new(&["open-sesame".to_owned()], &settings).unwrap();
        let find = |secret: &str| {
            tokens
                .find(&Sha256::digest(secret).into())
                .map(|known| known.holder.clone())
        };
        assert_eq!(&*find("secret").unwrap().name, "shop");
        assert_eq!(find("secret").unwrap().role, Role::Counter);
        assert_eq!(find("open-sesame").unwrap().role, Role::Operator);
        assert!(find("").is_none() && find("Secret").is_none());
    }

    #[test]
    fn only_64_hexadecimal_digits_are_accepted() {
        let digest = |digits: &str| {
            let setting = TokenSetting {
                name: "shop".to_owned(),
                secret: None,
                sha256: Some(digits.to_owned()),
                admin: false,
                role: None,
                network: None,
                venues: Vec::new(),
            };
            Tokens::new(&[], &[setting]).map(|tokens| tokens.known[0].digest)
        };
        assert_eq!(digest(&"0F".repeat(32)), Ok([15; 32]));
        for wrong in ["0f".repeat(31), "+f".repeat(32), "ü".repeat(32), String::new()] {
            assert_eq!(digest(&wrong), Err(TokenError::BadDigest("shop".to_owned())), "{wrong}");
        }
    }

    #[test]
    fn an_admin_token_of_another_role_is_refused() {
        let settings = [TokenSetting {
            name: "shop".to_owned(),
            secret: Some("secret".to_owned()),
            sha256: None,
            admin: true,
            role: Some(RoleName::Gate),
            network: None,
            venues: Vec::new(),
        }];
        assert_eq!(
            Tokens::new(&[], &settings).err(),
            Some(TokenError::TwoRoles("shop".to_owned()))
        );
    }

    #[test]
    fn empty_or_unsendable_tokens_are_refused() {
        let with = |token: &str| Tokens::new(&[token.to_owned()], &[]);
        assert!(matches!(with(""), Err(TokenError::BadSecret(_))));
        assert!(matches!(with("two words"), Err(TokenError::BadSecret(_))));
    }
}
