//! Sessions and sign-in links as the meta group stores them, in a separate row, and the rules for changing them.
//! [`rotunda_protocol::session`] describes them and their limits.
//!
//! Every change is idempotent, since clients repeat a request that was not answered. Expired records are removed when
//! the next one is created. Their names are random, so they need not be remembered. Routers check codes, cookies and
//! the tokens behind sessions; this module decides only which request is the first to use a link.

use std::collections::BTreeMap;

use bytes::Bytes;
use rotunda_protocol::proto::admin as proto;
use rotunda_protocol::session::{
    MAX_CLUSTER_SESSIONS, MAX_NETWORK_SESSIONS, MAX_TOKEN_SESSIONS, MAX_VENUE_LINKS, MAX_VENUE_SESSIONS,
};
use rotunda_protocol::token::{TokenOutcome, plain_name};
use rotunda_protocol::version::RULES_V4;
use serde::{Deserialize, Serialize};

use super::copy_on_write::CopyOnWrite;
use super::map::MetaState;

/// The sessions and sign-in links, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sessions(CopyOnWrite<BTreeMap<String, SessionRecord>>);

/// A session or sign-in link. Times are those of the proposer, in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionRecord {
    /// The museum network whose limit it counts against.
    pub network: Option<String>,
    /// The source of its permissions.
    pub basis: BasisRecord,
    /// Digest of the cookie's secret; `None` for an unused link.
    pub cookie: Option<[u8; 32]>,
    /// When it expires.
    pub expires_at: i64,
    /// Who created it, and when.
    pub created: (String, i64),
    /// Who ended it, and when.
    pub ended: Option<(String, i64)>,
}

/// The source of a session's permissions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BasisRecord {
    /// The token with this name.
    Token(String),
    /// A sign-in link.
    Link {
        /// Number of the role.
        role: u8,
        /// Id of the only venue that it is valid for.
        venue: String,
        /// A name for people.
        label: String,
        /// Digest of its code.
        code: [u8; 32],
    },
}

impl BasisRecord {
    /// Whether both count against the limit of the same token or venue.
    fn shares_limit_with(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Token(one), Self::Token(other)) => one == other,
            (Self::Link { venue: one, .. }, Self::Link { venue: other, .. }) => one == other,
            _ => false,
        }
    }
}

/// What the limits need to know about the token behind a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TokenScope<'a> {
    /// The token names only this venue.
    Venue(&'a str),
    /// The token is revoked, so its sessions have ended.
    Revoked,
    /// Any other token, including those in the settings of routers.
    Other,
}

impl MetaState {
    /// Creates a session or link. Also returns whether anything changed.
    pub(super) fn open_session(&mut self, name: String, new: SessionRecord) -> (TokenOutcome, bool) {
        // Older nodes apply the same log, and do not look at tokens.
        if self.cluster_version.number() < RULES_V4 {
            return self.sessions.open(name, new);
        }
        let (tokens, retired) = (&self.tokens, &self.retired);
        self.sessions.open_with(name, new, &|token| match tokens.venues(token) {
            Some([venue]) => TokenScope::Venue(venue),
            None if tokens.contains(token) || retired.has_any(plain_name(token)) => TokenScope::Revoked,
            _ => TokenScope::Other,
        })
    }
}

impl Sessions {
    /// True before the first is created. The row never becomes empty again, because only `open` removes records.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Creates a session or link, without the limits that depend on tokens.
    fn open(&mut self, name: String, new: SessionRecord) -> (TokenOutcome, bool) {
        self.open_with(name, new, &|_| TokenScope::Other)
    }

    fn open_with<'a>(
        &mut self,
        name: String,
        new: SessionRecord,
        scope_of: &dyn Fn(&str) -> TokenScope<'a>,
    ) -> (TokenOutcome, bool) {
        if let Some(known) = self.0.get(&name) {
            // The retry of a link may arrive after the link was used, which has set its cookie.
            let is_repeated = known.basis == new.basis && (new.cookie.is_none() || known.cookie == new.cookie);
            let outcome = if is_repeated {
                TokenOutcome::Done
            } else {
                TokenOutcome::NameTaken
            };
            return (outcome, false);
        }
        let Some(removed) = self.make_room(&new, scope_of) else {
            return (TokenOutcome::TooMany, false);
        };
        let sessions = self.0.make_mut();
        for name in removed {
            sessions.remove(&name);
        }
        sessions.insert(name, new);
        (TokenOutcome::Done, true)
    }

    /// The names of the records to remove before `new` is added: all expired ones, and enough for each limit that is
    /// reached. `None` if a limit is reached and no record may be removed.
    fn make_room<'a>(&self, new: &SessionRecord, scope_of: &dyn Fn(&str) -> TokenScope<'a>) -> Option<Vec<String>> {
        let now = new.created.1;
        let (mut kept, mut removed): (Vec<_>, Vec<_>) = self.0.iter().partition(|(_, known)| now < known.expires_at);
        let scope = |known: &SessionRecord| match &known.basis {
            BasisRecord::Token(token) => scope_of(token),
            BasisRecord::Link { .. } => TokenScope::Other,
        };
        let has_ended = |known: &SessionRecord| known.ended.is_some() || scope(known) == TokenScope::Revoked;
        let is_sibling = |known: &SessionRecord| known.basis.shares_limit_with(&new.basis);
        let is_of_network = |known: &SessionRecord| known.network == new.network;
        let (most_siblings, is_link) = match new.basis {
            BasisRecord::Token(_) => (MAX_TOKEN_SESSIONS, false),
            BasisRecord::Link { .. } => (MAX_VENUE_LINKS, true),
        };
        // A token can sign in again by itself. A gate that was signed in by a link cannot, so it is never displaced.
        let may_displace = |known: &SessionRecord| is_sibling(known) && (!is_link || known.cookie.is_none());
        type Counts<'a> = &'a dyn Fn(&SessionRecord) -> bool;
        let limits: [(usize, Counts<'_>); 3] = [
            (most_siblings, &is_sibling),
            (MAX_NETWORK_SESSIONS, &is_of_network),
            (MAX_CLUSTER_SESSIONS, &|_| true),
        ];
        if let venue @ TokenScope::Venue(_) = scope(new) {
            let mut of_venue: Vec<_> = kept.extract_if(.., |(_, known)| scope(known) == venue).collect();
            // Older versions may have stored more than the limit.
            let excess = (of_venue.len() + 1).saturating_sub(MAX_VENUE_SESSIONS);
            // A token at its own limit loses one of its own sessions, so that other tokens keep theirs.
            let is_token_full = of_venue.iter().filter(|(_, known)| is_sibling(known)).count() >= most_siblings;
            of_venue.sort_by_key(|(_, known)| {
                (
                    !has_ended(known),
                    !(is_token_full && is_sibling(known)),
                    known.created.1,
                )
            });
            removed.extend(of_venue.drain(..excess));
            kept.extend(of_venue);
        }
        for (most, counts) in limits {
            if kept.iter().filter(|(_, known)| counts(known)).count() < most {
                continue;
            }
            let (position, _) = kept
                .iter()
                .enumerate()
                .filter(|(_, (_, known))| counts(known) && (has_ended(known) || may_displace(known)))
                .min_by_key(|(_, (_, known))| (!has_ended(known), known.expires_at))?;
            removed.push(kept.remove(position));
        }
        Some(removed.into_iter().map(|(name, _)| name.clone()).collect())
    }

    /// Turns a link into a session that lasts until `expires_at`. Also returns whether anything changed.
    pub(super) fn redeem(&mut self, name: &str, cookie: [u8; 32], at: i64, expires_at: i64) -> (TokenOutcome, bool) {
        let valid = self.0.get(name);
        let valid = valid.filter(|known| known.ended.is_none() && at < known.expires_at);
        match valid.map(|known| known.cookie) {
            Some(None) => self.change(name, |link| (link.cookie, link.expires_at) = (Some(cookie), expires_at)),
            Some(Some(known)) if known == cookie => (TokenOutcome::Done, false),
            Some(Some(_)) | None => (TokenOutcome::Unknown, false),
        }
    }

    /// Ends a session or link. The record stays until it expires or its place is needed, so that the list of tokens
    /// shows who ended it. Also returns whether anything changed.
    pub(super) fn end(&mut self, name: &str, by: String, at: i64) -> (TokenOutcome, bool) {
        match self.0.get(name) {
            None => (TokenOutcome::Unknown, false),
            Some(known) if known.ended.is_some() => (TokenOutcome::Done, false),
            Some(_) => self.change(name, |session| session.ended = Some((by, at))),
        }
    }

    fn change(&mut self, name: &str, change: impl FnOnce(&mut SessionRecord)) -> (TokenOutcome, bool) {
        match self.0.make_mut().get_mut(name).map(change) {
            Some(()) => (TokenOutcome::Done, true),
            None => (TokenOutcome::Unknown, false),
        }
    }

    /// Converts the sessions for routers.
    #[must_use]
    pub fn to_proto(&self) -> Vec<proto::Session> {
        self.0.iter().map(|(name, session)| session.to_proto(name)).collect()
    }

    /// Returns the sessions that have changed since `before`, and the names of those that were removed.
    #[must_use]
    pub fn changes_since(&self, before: &Self) -> (Vec<proto::Session>, Vec<String>) {
        if self.0.ptr_eq(&before.0) {
            return (Vec::new(), Vec::new());
        }
        let sessions = self.0.iter();
        let changed = sessions.filter(|(name, session)| before.0.get(*name) != Some(*session));
        let gone = before.0.keys().filter(|name| !self.0.contains_key(*name));
        (
            changed.map(|(name, session)| session.to_proto(name)).collect(),
            gone.cloned().collect(),
        )
    }
}

impl SessionRecord {
    fn to_proto(&self, name: &str) -> proto::Session {
        let (created_by, created_at) = self.created.clone();
        let (ended_by, ended_at) = self.ended.clone().unwrap_or_default();
        let cookie = self.cookie.as_ref();
        let common = proto::Session {
            name: name.to_owned(),
            network: self.network.clone().unwrap_or_default(),
            cookie: cookie.map_or_else(Bytes::new, |cookie| Bytes::copy_from_slice(cookie)),
            expires_at: self.expires_at,
            created_by,
            created_at,
            ended_by,
            ended_at,
            ..proto::Session::default()
        };
        match self.basis.clone() {
            BasisRecord::Token(token) => proto::Session { token, ..common },
            BasisRecord::Link {
                role,
                venue,
                label,
                code,
            } => proto::Session {
                role: role.into(),
                venue,
                label,
                code: Bytes::copy_from_slice(&code),
                ..common
            },
        }
    }
}

#[cfg(test)]
mod tests;
