//! Tokens as the meta group stores them, in a separate row, and the rules for issuing and revoking them.
//!
//! Issuing and revoking return a [`TokenOutcome`]. Both are idempotent, since clients repeat a request that was not
//! answered. A name is never used again: a later token of the same name would share the idempotency keys of the first,
//! and the audit log says only by name which token made a change.
//!
//! Originally all networks shared one list of names. From cluster version 6 on, each network has its own names and
//! limits ([`super::token_names`]), and the shard map contains only the most recently revoked tokens.

use std::collections::BTreeMap;

use rotunda_protocol::proto::admin as proto;
use rotunda_protocol::token::{MAX_TOKEN_NAMES, MAX_TOKENS, TokenOutcome};
use serde::{Deserialize, Serialize};

use super::command::TokenGrant;
use super::copy_on_write::CopyOnWrite;
use super::networks::Networks;

/// Valid and recently revoked tokens, by the name under which each is stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tokens(CopyOnWrite<BTreeMap<String, TokenRecord>>);

/// A token, with the fields of [`TokenGrant`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct TokenRecord {
    role: u8,
    venues: Vec<String>,
    digest: [u8; 32],
    created: MarkRecord,
    revoked: Option<MarkRecord>,
}

/// Who issued or revoked a token, and when by the proposer's clock, in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct MarkRecord {
    by: String,
    at: i64,
}

impl Tokens {
    /// True before the first is issued.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Issues a token under the original rules, which hold below cluster version 6: all networks share names and
    /// limits. Also returns whether anything changed.
    pub(super) fn create(&mut self, grant: TokenGrant) -> (TokenOutcome, bool) {
        if let Some(outcome) = self.outcome_of_existing(&grant) {
            return (outcome, false);
        }
        if self.0.len() >= MAX_TOKEN_NAMES {
            return (TokenOutcome::NamesUsedUp, false);
        }
        if self.0.values().filter(|token| token.revoked.is_none()).count() >= MAX_TOKENS {
            return (TokenOutcome::TooMany, false);
        }
        self.insert(grant);
        (TokenOutcome::Done, true)
    }

    /// The outcome of a grant whose name exists already; `None` if it does not exist.
    pub(super) fn outcome_of_existing(&self, grant: &TokenGrant) -> Option<TokenOutcome> {
        let known = self.0.get(&grant.name)?;
        let is_repeated = known.revoked.is_none()
            && (known.digest, known.role, &known.venues) == (grant.digest, grant.role, &grant.venues);
        Some(if is_repeated {
            TokenOutcome::Done
        } else {
            TokenOutcome::NameTaken
        })
    }

    pub(super) fn insert(&mut self, grant: TokenGrant) {
        let TokenGrant {
            name,
            role,
            venues,
            digest,
            by,
            at,
        } = grant;
        let record = TokenRecord {
            role,
            venues,
            digest,
            created: MarkRecord { by, at },
            revoked: None,
        };
        self.0.make_mut().insert(name, record);
    }

    pub(super) fn contains(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// The venues of a token; `None` if there is no such token, or it is revoked.
    pub(super) fn venues(&self, name: &str) -> Option<&[String]> {
        let token = self.0.get(name).filter(|token| token.revoked.is_none())?;
        Some(&token.venues)
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Valid tokens: name and number of venues.
    pub(super) fn live(&self) -> impl Iterator<Item = (&str, usize)> {
        let live = self.0.iter().filter(|(_, token)| token.revoked.is_none());
        live.map(|(name, token)| (name.as_str(), token.venues.len()))
    }

    /// Revoked tokens: name, and when it was revoked.
    pub(super) fn revoked(&self) -> impl Iterator<Item = (&str, i64)> {
        let revoked = self.0.iter();
        revoked.filter_map(|(name, token)| Some((name.as_str(), token.revoked.as_ref()?.at)))
    }

    pub(super) fn forget(&mut self, name: &str) {
        self.0.make_mut().remove(name);
    }

    /// Revokes a token. Also returns whether anything changed: a repetition keeps the name of who revoked it first.
    pub(super) fn revoke(&mut self, name: &str, by: String, at: i64) -> (TokenOutcome, bool) {
        match self.0.get(name) {
            None => return (TokenOutcome::Unknown, false),
            Some(TokenRecord { revoked: Some(_), .. }) => return (TokenOutcome::Done, false),
            Some(_) => {}
        }
        match self.0.make_mut().get_mut(name) {
            None => (TokenOutcome::Unknown, false),
            Some(token) => {
                token.revoked = Some(MarkRecord { by, at });
                token.venues = Vec::new();
                (TokenOutcome::Done, true)
            }
        }
    }

    /// Converts the tokens for nodes and routers, without the digests of revoked ones.
    #[must_use]
    pub fn to_proto(&self, networks: &Networks) -> Vec<proto::Token> {
        self.0
            .iter()
            .map(|(name, token)| token.to_proto(name, networks))
            .collect()
    }

    /// Returns the tokens that have changed since `before`, and the names of those that were removed.
    #[must_use]
    pub fn changes_since(&self, before: &Self, networks: &Networks) -> (Vec<proto::Token>, Vec<String>) {
        if self.0.ptr_eq(&before.0) {
            return (Vec::new(), Vec::new());
        }
        let changed = self
            .0
            .iter()
            .filter(|(name, token)| before.0.get(*name) != Some(*token));
        let gone = before.0.keys().filter(|name| !self.0.contains_key(*name));
        (
            changed.map(|(name, token)| token.to_proto(name, networks)).collect(),
            gone.cloned().collect(),
        )
    }
}

impl TokenRecord {
    fn to_proto(&self, name: &str, networks: &Networks) -> proto::Token {
        let revoked = self.revoked.as_ref();
        proto::Token {
            name: name.to_owned(),
            role: u32::from(self.role),
            venues: self.venues.clone(),
            digest: match revoked {
                None => bytes::Bytes::copy_from_slice(&self.digest),
                Some(_) => bytes::Bytes::new(),
            },
            created_by: self.created.by.clone(),
            created_at: self.created.at,
            revoked_by: revoked.map_or_else(String::new, |mark| mark.by.clone()),
            revoked_at: revoked.map_or(0, |mark| mark.at),
            network: networks.of_token(name).unwrap_or_default().to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn grant(name: &str, secret: u8) -> TokenGrant {
        TokenGrant {
            name: name.to_owned(),
            role: 3,
            venues: vec!["lisbon-tides".to_owned()],
            digest: [secret; 32],
            by: "admin".to_owned(),
            at: 1_000,
        }
    }

    #[test]
    fn a_repeated_grant_changes_nothing_and_a_different_one_is_refused() {
        let mut tokens = Tokens::default();
        assert_eq!(tokens.create(grant("gate-1", 7)), (TokenOutcome::Done, true));
        assert_eq!(tokens.create(grant("gate-1", 7)), (TokenOutcome::Done, false));
        assert_eq!(tokens.create(grant("gate-1", 8)), (TokenOutcome::NameTaken, false));
    }

    #[test]
    fn the_name_of_a_revoked_token_is_never_used_again() {
        let mut tokens = Tokens::default();
        tokens.create(grant("gate-1", 7));
        assert_eq!(
            tokens.revoke("gate-1", "anna".to_owned(), 2_000),
            (TokenOutcome::Done, true)
        );
        assert_eq!(
            tokens.revoke("gate-1", "bert".to_owned(), 3_000),
            (TokenOutcome::Done, false)
        );
        assert_eq!(tokens.create(grant("gate-1", 7)), (TokenOutcome::NameTaken, false));
        let converted = tokens.to_proto(&Networks::default());
        assert_eq!(
            (converted[0].revoked_by.as_str(), converted[0].revoked_at),
            ("anna", 2_000)
        );
        assert!(converted[0].digest.is_empty());
        assert_eq!(
            tokens.revoke("gate-2", "anna".to_owned(), 1),
            (TokenOutcome::Unknown, false)
        );
    }

    #[test]
    fn tokens_and_names_are_bounded() {
        let mut tokens = Tokens::default();
        for n in 0..MAX_TOKENS {
            assert_eq!(tokens.create(grant(&format!("t{n}"), 1)).0, TokenOutcome::Done);
        }
        assert_eq!(tokens.create(grant("more", 1)), (TokenOutcome::TooMany, false));
        tokens.revoke("t0", "admin".to_owned(), 1);
        assert_eq!(tokens.create(grant("more", 1)), (TokenOutcome::Done, true));
        for n in MAX_TOKENS + 1..MAX_TOKEN_NAMES {
            tokens.revoke("more", "admin".to_owned(), 1);
            tokens.revoke(&format!("u{}", n - 1), "admin".to_owned(), 1);
            assert_eq!(tokens.create(grant(&format!("u{n}"), 1)).0, TokenOutcome::Done, "{n}");
        }
        tokens.revoke("t1", "admin".to_owned(), 1);
        assert_eq!(tokens.create(grant("last", 1)), (TokenOutcome::NamesUsedUp, false));
    }
}
