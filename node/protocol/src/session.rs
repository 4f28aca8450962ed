//! Sessions of staff in browsers, as the cluster stores them.
//!
//! The meta group stores sessions next to the tokens, and routers receive them with the shard map, so every router
//! accepts every cookie. Only digests of cookies and codes are stored. Sessions are a list of their own and not tokens:
//! they expire and are then removed, they do not count against the limits of tokens, and an older router, which ignores
//! the list, cannot mistake one for a token that never expires.

mod convert;

use std::sync::Arc;
use std::time::Duration;

use rotunda_booking::time::Timestamp;

use crate::token::{AuditStamp, Holder};

/// Maximum number of sessions of one token. A further session ends the one that would expire first.
pub const MAX_TOKEN_SESSIONS: usize = 64;

/// Maximum number of sessions of all tokens that name only the same venue, from cluster version 8 on. These are the
/// tokens that the venue's manager can issue. A further session ends the oldest one.
pub const MAX_VENUE_SESSIONS: usize = 256;

/// Maximum number of sign-in links of one venue, used or not. A further link replaces the oldest unused one; if all are
/// in use, it is refused.
pub const MAX_VENUE_LINKS: usize = 256;

/// Maximum number of sessions and sign-in links of one museum network.
pub const MAX_NETWORK_SESSIONS: usize = 4_000;

/// Maximum number of sessions and sign-in links of a cluster. They take at most 3 MB, so a map with all of them and all
/// tokens stays below [`crate::MAX_MESSAGE_BYTES`].
pub const MAX_CLUSTER_SESSIONS: usize = 6_000;

/// Maximum length of a link's label, in bytes. A gate uses the label as its name.
pub const MAX_LABEL: usize = rotunda_booking::admission::MAX_GATE;

/// Maximum length of a session's name, in bytes.
pub const MAX_NAME: usize = 40;

/// Maximum length of the name of a token that opens a session, in bytes.
pub const MAX_TOKEN_NAME: usize = 128;

/// A session, or a sign-in link that becomes a session when it is used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionInfo {
    /// A random, unique name. It contains a dot, so no token of the cluster can have the same.
    pub name: Arc<str>,
    /// The museum network whose limit the session counts against.
    pub network: Option<Arc<str>>,
    /// The source of the session's permissions.
    pub basis: Basis,
    /// Digest of the cookie's secret; `None` for a link that was not used yet.
    pub cookie: Option<[u8; 32]>,
    /// When the session ends, or the unused link expires, by the clock of the meta group's leader.
    pub expires_at: Timestamp,
    /// Who opened the session or issued the link, and when.
    pub created: AuditStamp,
    /// Who signed out or revoked the session, and when.
    pub ended: Option<AuditStamp>,
}

impl SessionInfo {
    /// Whether the session has neither ended nor expired.
    #[must_use]
    pub fn is_valid_at(&self, now: Timestamp) -> bool {
        self.ended.is_none() && now < self.expires_at
    }

    /// The sign-in link, unless a token opened the session.
    #[must_use]
    pub fn link(&self) -> Option<&Link> {
        match &self.basis {
            Basis::Link(link) => Some(link),
            Basis::Token(_) => None,
        }
    }
}

/// The source of a session's permissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Basis {
    /// The token with this [`Holder::name`]. The session is valid only as long as the token is.
    Token(String),
    /// A sign-in link, which has permissions of its own.
    Link(Link),
}

/// A sign-in link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The session's name and network, its role, and its only venue.
    pub holder: Arc<Holder>,
    /// A name for people, such as `South door`. Several links may have the same.
    pub label: String,
    /// Digest of the link's code.
    pub code: [u8; 32],
}

/// A session or sign-in link to create. The fields are those of [`SessionInfo`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewSession {
    /// See [`SessionInfo::name`].
    pub name: Arc<str>,
    /// See [`SessionInfo::network`].
    pub network: Option<Arc<str>>,
    /// See [`SessionInfo::basis`].
    pub basis: Basis,
    /// See [`SessionInfo::cookie`].
    pub cookie: Option<[u8; 32]>,
    /// The caller, formatted by [`crate::token::author`].
    pub by: String,
    /// Time until it expires.
    pub lifetime: Duration,
}

/// A change of the sessions. Each is idempotent, and results in a [`crate::token::TokenOutcome`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SessionChange {
    /// Creates a session or a link. `TooMany` if a limit is reached.
    Open(NewSession),
    /// Turns a link into a session. `Unknown` if the link has ended, has expired, or was used for another cookie.
    Redeem {
        /// Name of the link.
        name: Arc<str>,
        /// Digest of the cookie's secret.
        cookie: [u8; 32],
        /// Time until the session expires.
        lifetime: Duration,
    },
    /// Ends a session or revokes a link. `Unknown` if there is none with this name.
    End {
        /// Name of the session.
        name: Arc<str>,
        /// The caller, formatted by [`crate::token::author`].
        by: String,
    },
}
