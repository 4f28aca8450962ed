//! Sessions of staff in browsers: sign in with a token or with the code of a sign-in link ([`links`]), read the
//! session, sign out.
//!
//! The meta group stores sessions, so every router accepts the cookie, and signing out ends it at all of them.
//! [`rotunda_front::auth::session`] checks the cookie of each request. A session is never extended.

pub(crate) mod links;

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::header::{AUTHORIZATION, RETRY_AFTER, SET_COOKIE};
use rotunda_booking::command::Role;
use rotunda_booking::ids::is_slug;
use rotunda_booking::time::Timestamp;
use rotunda_front::auth::cookie::{self, Cookie};
use rotunda_front::auth::session::{Found, cookie_digest, find};
use rotunda_front::auth::{self, NoSession};
use rotunda_front::body;
use rotunda_front::call::{Call, author, json, no_store};
use rotunda_front::folded_text::folded;
use rotunda_front::idempotency::Key;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::error::ClientError;
use rotunda_protocol::session::{
    Basis, MAX_CLUSTER_SESSIONS, MAX_NAME, MAX_NETWORK_SESSIONS, MAX_TOKEN_NAME, MAX_VENUE_LINKS, NewSession,
    SessionChange, SessionInfo,
};
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::token::{Holder, TokenOutcome, plain_name};
use rotunda_protocol::version::SESSIONS;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Lifetime of a session: a working day.
const LIFETIME: Duration = Duration::from_hours(12);

/// Lifetime of a gate's session. The person at a door often cannot sign in without a manager.
const GATE_LIFETIME: Duration = Duration::from_hours(30 * 24);

/// Length of the random end of a session's name, with its dot.
const NAME_SUFFIX: usize = 11;

/// A request to sign in. Not `Debug`, so that the code cannot reach a log.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SignIn {
    /// The code of a sign-in link. Without it, the request needs a bearer token.
    #[serde(default)]
    code: Option<String>,
    /// Only describe the session: set no cookie, and do not use up the code.
    #[serde(default)]
    dry_run: bool,
}

/// A session.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Session<'a> {
    /// The name in the sign-in link, or that of the token.
    #[schema(example = "South door")]
    name: &'a str,
    /// Role of the session.
    #[schema(example = "gate")]
    role: &'static str,
    /// Ids of the venues that the session is valid for.
    venues: Vec<&'a str>,
    /// When the session ends, in UTC.
    #[schema(format = DateTime)]
    expires_at: String,
    /// Name of the token that issued the sign-in link.
    #[serde(skip_serializing_if = "Option::is_none")]
    invited_by: Option<&'a str>,
}

impl<'a> Session<'a> {
    /// `session` is `None` in the dry run of a token.
    fn new(map: &'a ShardMap, holder: &'a Holder, session: Option<&'a SessionInfo>, expires_at: Timestamp) -> Self {
        let link = session.and_then(|session| Some((session.link()?, session.created.by.as_str())));
        let venues = map.venues().iter();
        let venues = venues.filter(|venue| holder.is_good_at(&venue.slug, venue.network.as_deref()));
        Self {
            name: link.map_or(plain_name(&holder.name), |(link, _)| &link.label),
            role: holder.role.as_str(),
            venues: venues.map(|venue| venue.slug.as_str()).collect(),
            expires_at: expires_at.to_rfc3339(0),
            invited_by: link.map(|(_, by)| by),
        }
    }

    fn of(map: &'a ShardMap, found: &'a Found<'a>) -> Self {
        Self::new(map, &found.holder, Some(found.session), found.session.expires_at)
    }
}

/// Sign in: exchange a token or the code of a sign-in link for a cookie.
///
/// The session lasts 12 hours, that of a gate 30 days, and ends earlier if its token is revoked. The cookie is
/// `__Host-rotunda`, or `rotunda` on plain HTTP at a loopback address. It counts only in requests with the header
/// `Rotunda-Staff: 1`. A code works once; only a retry with the same `Idempotency-Key` gets the cookie again, for as
/// long as the link would have been valid. Needs cluster version 7.
#[utoipa::path(
    post, path = "/v1/session", tag = "sessions", request_body(content = Option<SignIn>),
    params(("Idempotency-Key" = Option<String>, Header, description = "With a code: a new random UUID, and the same one for retries")),
    responses(
        (status = 201, body = Session, headers(("Set-Cookie" = String, description = "The cookie of the session"))),
        (status = 200, body = Session, description = "The session that a request without `dry_run` would open"),
    ),
)]
pub(crate) async fn create(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.parameters([])?;
    let SignIn { code, dry_run } = body::read_optional(&call.headers, &bytes)?;
    let map = map_with_sessions(&call)?;
    if cookie::is_from_insecure_page(&call.headers) {
        return Err(Problem::new(
            Code::Forbidden,
            "Signing in needs HTTPS, except at a loopback address. Open this page with https://.",
        ));
    }
    let pending = match &code {
        Some(code) => links::redemption(&call, &map, code)?,
        None => {
            // A token needs no key, but a malformed one is refused, as at every route.
            Key::of(&call.headers, &call.caller)?;
            token_session(&call)?
        }
    };
    if dry_run {
        let expires_at = after(&call, lifetime(pending.holder.role));
        let session = Session::new(&map, &pending.holder, map.session(&pending.name), expires_at);
        return Ok(no_store(json(StatusCode::OK, &session)));
    }
    if !change(&call, pending.change).await? {
        return Err(links::invalid_code());
    }
    let (map, now) = (call.shard_map()?, call.state.backend.now());
    let cookie = Cookie {
        session: &pending.name,
        secret: &pending.secret,
        map_version: map.version(),
        set_at: now,
    };
    let found = find(cookie, &call.state.tokens, &map, now).map_err(auth::no_session)?;
    tracing::info!(
        session = &*pending.name, caller = &*found.holder.name, from = %call.caller.address,
        "opened a session"
    );
    // The new cookie replaces the browser's old one, whose session would otherwise remain until it expires. If ending
    // it fails, it still expires.
    if let Ok(old) = current(&call, &map)
        && old.session.name != pending.name
    {
        let _ = end_own(&call, &old).await;
    }
    let mut response = no_store(json(StatusCode::CREATED, &Session::of(&map, &found)));
    let header = cookie.set(&call.headers, lifetime(found.holder.role));
    response.headers_mut().extend(header.map(|value| (SET_COOKIE, value)));
    Ok(response)
}

/// Get the session of the cookie.
///
/// The status is 401 without a valid session, and 503 if this router has not received the session yet.
#[utoipa::path(
    get, path = "/v1/session", tag = "sessions",
    params(("Rotunda-Staff" = String, Header, description = "`1`; without this header the cookie does not count")),
    responses((status = 200, body = Session)),
)]
pub(crate) async fn get(call: Call) -> Result<Response, Problem> {
    call.parameters([])?;
    require_staff_header(&call)?;
    if Cookie::of(&call.headers).is_none() {
        return Err(auth::unauthorized(
            "The request has no cookie of a session. Sign in with POST /v1/session.",
        ));
    }
    let map = call.shard_map()?;
    let found = current(&call, &map).map_err(auth::no_session)?;
    Ok(no_store(json(StatusCode::OK, &Session::of(&map, &found))))
}

/// Sign out.
///
/// The session ends at all routers, and the cookie is deleted. A token that opened the session stays valid. Signing out
/// without a valid session changes nothing, and succeeds.
#[utoipa::path(
    delete, path = "/v1/session", tag = "sessions",
    params(("Rotunda-Staff" = String, Header, description = "`1`; without this header the cookie does not count")),
    responses((status = 204, description = "The session has ended")),
)]
pub(crate) async fn delete(call: Call) -> Result<Response, Problem> {
    call.parameters([])?;
    require_staff_header(&call)?;
    let map = call.shard_map()?;
    match current(&call, &map) {
        Ok(found) => end_own(&call, &found).await?,
        Err(NoSession::Ended) => {}
        Err(reason @ NoSession::NotReceived) => return Err(auth::no_session(reason)),
    }
    let mut response = no_store(StatusCode::NO_CONTENT.into_response());
    let header = Cookie::delete(&call.headers);
    response.headers_mut().extend(header.map(|value| (SET_COOKIE, value)));
    Ok(response)
}

/// A session that the cluster has not stored yet.
struct PendingSession {
    name: Arc<str>,
    /// The secret of its cookie.
    secret: String,
    holder: Arc<Holder>,
    /// The change that stores it.
    change: SessionChange,
}

/// A session for the request's bearer token. A cookie is not enough, or a session could extend itself permanently.
fn token_session(call: &Call) -> Result<PendingSession, Problem> {
    let token = call.headers.get(AUTHORIZATION).and_then(auth::bearer_digest);
    let (Some(token), Some(holder)) = (token, call.caller.holder()) else {
        return Err(auth::unauthorized(
            "Send the `code` of a sign-in link, or `Authorization: Bearer <token>`.",
        ));
    };
    if !(1..=MAX_TOKEN_NAME).contains(&holder.name.len()) {
        let detail = format!(
            "A token can open a session only if its name has 1 to {MAX_TOKEN_NAME} bytes. Rename it in the router's \
             settings."
        );
        return Err(Problem::new(Code::Forbidden, detail));
    }
    let (name, secret) = (new_name(call, plain_name(&holder.name), holder.role), new_secret(call));
    let change = SessionChange::Open(NewSession {
        name: name.clone(),
        // The settings may bind a token to any text.
        network: holder.network.clone().filter(|network| is_slug(network)),
        basis: Basis::Token(holder.name.to_string()),
        cookie: Some(cookie_digest(&secret, Some(&token))),
        by: author(call),
        lifetime: lifetime(holder.role),
    });
    Ok(PendingSession {
        name,
        secret,
        holder: holder.clone(),
        change,
    })
}

fn require_staff_header(call: &Call) -> Result<(), Problem> {
    if cookie::is_from_staff_page(&call.headers) {
        return Ok(());
    }
    Err(auth::unauthorized(
        "The cookie of a session counts only beside the header `Rotunda-Staff: 1`. Send both.",
    ))
}

/// The session of the request's cookie.
fn current<'a>(call: &Call, map: &'a ShardMap) -> Result<Found<'a>, NoSession> {
    let cookie = Cookie::of(&call.headers).filter(|_| cookie::is_from_staff_page(&call.headers));
    let now = call.state.backend.now();
    find(cookie.ok_or(NoSession::Ended)?, &call.state.tokens, map, now)
}

/// Ends the session of the request's cookie.
async fn end_own(call: &Call, found: &Found<'_>) -> Result<(), Problem> {
    let address = call.caller.address.to_string();
    let by = rotunda_protocol::token::author(plain_name(&found.holder.name), Some(&address));
    end(call, found.session.name.clone(), by).await
}

/// Ends a session or revokes a link. `by` is the caller, as the meta group records it.
pub(crate) async fn end(call: &Call, name: Arc<str>, by: String) -> Result<(), Problem> {
    let ended = SessionChange::End {
        name: name.clone(),
        by: by.clone(),
    };
    // A session that the cluster does not have has expired in the meantime.
    change(call, ended).await?;
    tracing::info!(session = &*name, by, "ended a session");
    Ok(())
}

/// Sends a change to the meta group. False if the session or link that it concerns is no longer valid.
async fn change(call: &Call, change: SessionChange) -> Result<bool, Problem> {
    match call.state.backend.change_session(change, call.deadline).await {
        Ok(TokenOutcome::Done) => Ok(true),
        Ok(TokenOutcome::Unknown) => Ok(false),
        Ok(TokenOutcome::TooMany) => Err(Problem::new(
            Code::TokenLimit,
            format!(
                "A venue can have {MAX_VENUE_LINKS} sessions from sign-in links, a network {MAX_NETWORK_SESSIONS} \
                 sessions and the cluster {MAX_CLUSTER_SESSIONS}. Sign out of a device that is no longer used, or \
                 revoke its token."
            ),
        )),
        Ok(TokenOutcome::NameTaken | TokenOutcome::NamesUsedUp) => Err(rotunda_front::call::unavailable(
            "The random name of the session is taken. Nothing was changed; try again.",
        )),
        Err(ClientError::Unavailable | ClientError::Unknown) => Err(Problem::new(
            Code::OutcomeUnknown,
            "The cluster did not respond in time, so the request may have taken effect. Send it again, with the same \
             Idempotency-Key if it had one.",
        )
        .header(RETRY_AFTER, "1")),
        Err(other) => Err(call.command_problem(other)),
    }
}

/// The shard map of a cluster whose nodes can store sessions.
fn map_with_sessions(call: &Call) -> Result<Arc<ShardMap>, Problem> {
    let map = call.shard_map()?;
    let version = map.cluster_version();
    if version >= SESSIONS {
        return Ok(map);
    }
    let detail = format!(
        "Sessions need cluster version {SESSIONS}, and this cluster has version {version}. Upgrade every node, then run \
         `rotunda cluster version finalize`."
    );
    Err(Problem::new(Code::NodesBehind, detail))
}

fn lifetime(role: Role) -> Duration {
    if role == Role::Gate { GATE_LIFETIME } else { LIFETIME }
}

/// The time after `duration` from now.
fn after(call: &Call, duration: Duration) -> Timestamp {
    let milliseconds = i64::try_from(duration.as_millis()).unwrap_or(i64::MAX);
    Timestamp(call.state.backend.now().0.saturating_add(milliseconds))
}

/// A new name for a session, such as `south-door.3f9c0a71be`. Audit logs show it, so it begins with the label, or with
/// the role if the label has no Latin letters or digits.
fn new_name(call: &Call, label: &str, role: Role) -> Arc<str> {
    let label = folded(label);
    let words = label.split(|character: char| !character.is_ascii_alphanumeric());
    let mut stem = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
    stem.truncate(MAX_NAME - NAME_SUFFIX);
    let stem = if stem.is_empty() { role.as_str() } else { &stem };
    format!("{stem}.{:010x}", call.state.random.next_u64() >> 24).into()
}

/// 128 random bits in hexadecimal.
fn new_secret(call: &Call) -> String {
    let random = &call.state.random;
    format!("{:016x}{:016x}", random.next_u64(), random.next_u64())
}
