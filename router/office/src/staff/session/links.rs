//! Sign-in links: a manager lets a phone work as a gate, counter or manager of one venue, without handing over a token.
//!
//! A link becomes a session when its code is used. It is listed and revoked like a token, under a random name, and does
//! not depend on the token that issued it: gates keep working when their manager leaves. The code is in the fragment of
//! the address, which browsers send to no server. The cluster stores only its digest.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::admission::Checkpoint;
use rotunda_booking::command::Role;
use rotunda_front::auth::session::cookie_digest;
use rotunda_front::call::{Call, PathParams, author, json, no_store};
use rotunda_front::idempotency::Key;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::{auth, body};
use rotunda_protocol::session::{Basis, Link, MAX_LABEL, NewSession, SessionChange};
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::token::Holder;
use rotunda_sales::gates::doors::{self, Known};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

use super::{PendingSession, after, change, lifetime, map_with_sessions, new_name, new_secret};

/// How long a link can be used, in minutes.
const LINK_MINUTES: u8 = 15;

/// The roles that a link can grant. Everybody who may issue a link may do all that these roles may.
#[derive(Clone, Copy, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum LinkRole {
    /// A gate that scans tickets.
    #[default]
    Gate,
    /// A staffed counter.
    Counter,
    /// A manager, who cannot issue or revoke tokens, or issue further links for managers.
    Manager,
}

/// A sign-in link to issue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Invitation {
    /// Name of the device's place, for people; 1 to 64 bytes. It may be used again, for example for a replaced phone.
    #[schema(example = "South door", min_length = 1, max_length = 64)]
    name: String,
    /// Role of the session. Default: `gate`.
    #[serde(default)]
    role: LinkRole,
    /// For a gate: ids of the only products that it admits. Default: all. The gate's menu can change them.
    #[serde(default)]
    products: Vec<String>,
    /// For a gate: id of its door. Default: the entrance. The gate's menu can change it.
    door: Option<String>,
}

/// A new sign-in link. Not `Debug`, so that the code cannot reach a log.
#[derive(Serialize, ToSchema)]
pub(crate) struct SignInLink<'a> {
    /// The code, for `POST /v1/session`. It is returned only this once.
    #[schema(example = "06c45d188009454ff88bb8a8724c81ec")]
    code: &'a str,
    /// Path of the page that signs in with the code. It also carries the gate's products and door.
    #[schema(example = "/staff/#06c45d188009454ff88bb8a8724c81ec")]
    path: String,
    /// When the code expires, in UTC.
    #[schema(format = DateTime)]
    expires_at: String,
    /// The name under which the link and its session appear in the list of tokens and in the audit log.
    #[schema(example = "south-door.3f9c0a71be")]
    token: &'a str,
}

/// Issue a sign-in link for a gate, counter or manager.
///
/// The link works once, within 15 minutes, and opens a session for this venue only. `DELETE /v1/admin/tokens/{name}`
/// revokes the link and its session. If the response is lost, issue another link; the first one expires unused. Needs
/// cluster version 7.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/sign-in-links", tag = "sessions", request_body = Invitation,
    responses((status = 201, body = SignInLink)),
    security(("admin" = [])),
)]
pub(crate) async fn create(
    call: Call,
    PathParams(slug): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = call.venue(&slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    let Invitation {
        name: label,
        role,
        products,
        door,
    } = body::read(&call.headers, &bytes)?;
    let label = label.trim();
    if !(1..=MAX_LABEL).contains(&label.len()) || label.chars().any(char::is_control) {
        let detail = format!("it must have 1 to {MAX_LABEL} bytes, and no control characters");
        return Err(body::invalid_field("/name", detail));
    }
    map_with_sessions(&call)?;
    let role = match role {
        LinkRole::Gate => Role::Gate,
        LinkRole::Counter => Role::Counter,
        LinkRole::Manager => {
            refuse_link_session(&call, "sign in another manager")?;
            Role::Manager
        }
    };
    let checkpoint = Checkpoint { products, door };
    if role != Role::Gate && !checkpoint.is_default() {
        return Err(body::invalid_field(
            "/role",
            "only a gate has `products` and a `door`; remove them",
        ));
    }
    doors::check(&call, &venue, &checkpoint, Known::All).await?;
    let (name, code) = (new_name(&call, label, role), new_secret(&call));
    let link = Link {
        holder: Arc::new(Holder {
            name: name.clone(),
            role,
            network: venue.network.clone(),
            venues: vec![venue.slug],
        }),
        label: label.to_owned(),
        code: code_digest(&code),
    };
    let lifetime = Duration::from_mins(LINK_MINUTES.into());
    let expires_at = after(&call, lifetime);
    let new = NewSession {
        name: name.clone(),
        network: venue.network,
        basis: Basis::Link(link),
        cookie: None,
        by: author(&call),
        lifetime,
    };
    change(&call, SessionChange::Open(new)).await?;
    tracing::info!(
        token = &*name,
        venue = slug,
        by = author(&call),
        "issued a sign-in link"
    );
    let body = SignInLink {
        code: &code,
        path: path(&code, &checkpoint),
        expires_at: expires_at.to_rfc3339(0),
        token: &name,
    };
    Ok(no_store(json(StatusCode::CREATED, &body)))
}

/// The path of a link. Ids of the catalogue need no escaping.
fn path(code: &str, checkpoint: &Checkpoint) -> String {
    let mut parts = vec![format!("/staff/#{code}")];
    if !checkpoint.products.is_empty() {
        parts.push(format!("products={}", checkpoint.products.join(",")));
    }
    parts.extend(checkpoint.door.iter().map(|door| format!("door={door}")));
    parts.join("&")
}

/// Refuses a caller who signed in with a link. Such a session ends after some hours, and must not grant its role for
/// longer.
pub(crate) fn refuse_link_session(call: &Call, action: &str) -> Result<(), Problem> {
    if !is_link_session(call, &*call.shard_map()?) {
        return Ok(());
    }
    let detail = format!("A session from a sign-in link cannot {action}. Sign in with a token.");
    Err(Problem::new(Code::Forbidden, detail))
}

/// Whether the caller signed in with a link.
pub(crate) fn is_link_session(call: &Call, map: &ShardMap) -> bool {
    let session = call.caller.holder().and_then(|holder| map.session(&holder.name));
    session.is_some_and(|session| session.link().is_some())
}

/// The session that a code opens. If several requests pass this check at once, the meta group lets only one succeed.
pub(super) fn redemption(call: &Call, map: &ShardMap, code: &str) -> Result<PendingSession, Problem> {
    let code = code.trim().to_ascii_lowercase();
    // Derived from the key, so that a retry gets the same cookie at any router, and nobody who has only the code does.
    let secret = match Key::of(&call.headers, &call.caller)? {
        Some(key) => hex::encode(&key.secret_digest("sign-in", &code)[..16]),
        None => new_secret(call),
    };
    let (digest, cookie, now) = (
        code_digest(&code),
        cookie_digest(&secret, None),
        call.state.backend.now(),
    );
    let mut links = map.sessions().iter().filter_map(|known| Some((known, known.link()?)));
    let (session, link) = links.find(|(_, link)| link.code == digest).ok_or_else(invalid_code)?;
    // A used link has the expiry of its session, so the age of the code is checked separately.
    let is_fresh = now < session.created.at.plus_minutes(LINK_MINUTES.into());
    if !is_fresh || !session.is_valid_at(now) || session.cookie.is_some_and(|used| used != cookie) {
        return Err(invalid_code());
    }
    Ok(PendingSession {
        name: session.name.clone(),
        secret,
        holder: link.holder.clone(),
        change: SessionChange::Redeem {
            name: session.name.clone(),
            cookie,
            lifetime: lifetime(link.holder.role),
        },
    })
}

/// The error for every code that opens no session.
pub(super) fn invalid_code() -> Problem {
    auth::unauthorized(format!(
        "The code is wrong, was used or revoked, or is older than {LINK_MINUTES} minutes. Ask a manager for a new \
         sign-in link."
    ))
}

fn code_digest(code: &str) -> [u8; 32] {
    let digest = Sha256::new().chain_update(b"rotunda sign-in code 1\0");
    digest.chain_update(code).finalize().into()
}
