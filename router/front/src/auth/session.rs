//! Finds the session of a request's cookie in the shard map. `rotunda-office` opens and ends sessions.
//!
//! The map has only a digest of each cookie's secret, so a node's disk or a backup yields no cookie. For a session that
//! a token opened, the digest also covers the token's digest. The session therefore ends when the token is revoked, and
//! when its secret is changed or removed in the router's settings.

use std::sync::Arc;

use http::HeaderMap;
use rotunda_booking::time::Timestamp;
use rotunda_protocol::session::{Basis, SessionInfo};
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::token::Holder;
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

use super::cookie::{Cookie, is_from_staff_page};
use super::{Credential, Tokens};
use crate::backend::Backend;

/// For this many minutes after a cookie was set, a router with an older map than the cookie's answers 503 instead of
/// 401. The limit is for a cluster that was restored from a backup: it may never receive that map.
const MAP_DELAY_MINUTES: i64 = 10;

/// Why a cookie is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoSession {
    /// The session has expired, has ended, or never existed.
    Ended,
    /// This router's shard map is too old to contain the session. A page must not conclude that it is signed out.
    NotReceived,
}

/// A valid session.
pub struct Found<'a> {
    /// The session in the shard map.
    pub session: &'a SessionInfo,
    /// The permissions of the session.
    pub holder: Arc<Holder>,
    /// False if a token of the settings opened the session.
    pub(crate) issued: bool,
}

/// The credential of a request without an `Authorization` header.
pub(super) fn credential(headers: &HeaderMap, tokens: &Tokens, backend: &dyn Backend) -> Credential {
    if !is_from_staff_page(headers) {
        return Credential::None;
    }
    let Some(cookie) = Cookie::of(headers) else {
        return Credential::None;
    };
    match find(cookie, tokens, &backend.map(), backend.now()) {
        Ok(Found { holder, issued, .. }) => Credential::Token { holder, issued },
        Err(reason) => Credential::NoSession(reason),
    }
}

/// The session of a cookie.
pub fn find<'a>(
    cookie: Cookie<'_>,
    tokens: &Tokens,
    map: &'a ShardMap,
    now: Timestamp,
) -> Result<Found<'a>, NoSession> {
    let valid = map.session(cookie.session).filter(|session| session.is_valid_at(now));
    valid
        .and_then(|session| verify(cookie.secret, session, tokens, map))
        .ok_or_else(|| {
            let is_recent = now < cookie.set_at.plus_minutes(MAP_DELAY_MINUTES);
            if map.version() == 0 || (is_recent && map.version() < cookie.map_version) {
                NoSession::NotReceived
            } else {
                NoSession::Ended
            }
        })
}

fn verify<'a>(secret: &str, session: &'a SessionInfo, tokens: &Tokens, map: &ShardMap) -> Option<Found<'a>> {
    let stored = session.cookie?;
    let check = |token: Option<&[u8; 32]>, holder: &Arc<Holder>, issued| {
        bool::from(cookie_digest(secret, token).ct_eq(&stored)).then(|| Found {
            session,
            holder: holder.clone(),
            issued,
        })
    };
    match &session.basis {
        Basis::Link(link) => check(None, &link.holder, true),
        // A configured and an issued token may have the same name. The digest decides between them.
        Basis::Token(name) => tokens
            .named(name)
            .and_then(|token| check(Some(&token.digest), &token.holder, false))
            .or_else(|| {
                let token = map.token(name).filter(|token| token.revoked.is_none())?;
                check(Some(&token.digest?), &token.holder, true)
            }),
    }
}

/// The digest that the cluster stores for a cookie's secret. `token` is the digest of the token that opened the
/// session; `None` for a sign-in link.
pub fn cookie_digest(secret: &str, token: Option<&[u8; 32]>) -> [u8; 32] {
    let mut digest = Sha256::new();
    digest.update(b"rotunda cookie 1\0");
    digest.update(token.unwrap_or(&[0; 32]));
    digest.update(secret);
    digest.finalize().into()
}
