//! API tokens of the cluster: issue, list and revoke.
//!
//! The secret is created here and returned once. It is stored nowhere: the cluster has only its SHA-256 digest. A lost
//! response cannot be repeated, so issuing has no idempotency key; a retry fails because the name is taken. Each museum
//! network has its own token names, and a name is never reused there. A caller whose token is bound to a network sees
//! only that network's tokens. The meta group, a Raft group of all nodes, stores the tokens in the shard map, and
//! routers and nodes receive them with it. Times are those of the meta group's leader. Tokens in the router's settings
//! are not listed here; change them in the settings. Sign-in links (`session::links`) are listed and revoked like
//! tokens.

pub(super) mod of_venue;

use std::fmt::Write as _;
use std::sync::Arc;

use axum::body::Bytes;
use axum::response::Response;
use http::header::{LOCATION, RETRY_AFTER};
use http::{HeaderValue, StatusCode};
use rotunda_booking::command::Role;
use rotunda_booking::ids::is_slug;
use rotunda_front::auth::{self, RoleName};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, author, json, no_store};
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::error::ClientError;
use rotunda_protocol::session::SessionInfo;
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::token::{
    AuditStamp, Holder, MAX_CLUSTER_TOKENS, MAX_CLUSTER_VENUES, MAX_NETWORK_TOKENS, MAX_NETWORK_VENUES,
    MAX_TOKEN_NAMES, MAX_TOKEN_VENUES, MAX_TOKENS, MAX_VENUES, NewToken, TokenInfo, TokenOutcome, plain_name,
};
use rotunda_protocol::version::NETWORK_TOKENS;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

use super::session;

/// Length of a secret, in random 64-bit numbers.
const SECRET_NUMBERS: usize = 3;

/// A token to issue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Grant {
    /// Name of the token, 1 to 40 characters a-z, 0-9 and -. It identifies the caller in logs and audit logs, and its
    /// idempotency keys are separate from those of other tokens.
    #[schema(example = "gate-1")]
    name: String,
    /// Role of the token, which says what it may do.
    role: RoleName,
    /// Museum network that the new token is valid for. Default: the network of the token that sends this request. If
    /// that token is valid for all networks, a new token for an operator is, too; for any other role the default is the
    /// cluster's only network, and the field is required if there are several.
    #[serde(default)]
    #[schema(example = "meridian")]
    network: Option<String>,
    /// Ids of the network's venues that the token is valid for, at most 256 (16 before cluster version 6). Default: all
    /// venues.
    #[serde(default)]
    venues: Vec<String>,
}

/// A new token, with its secret.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Issued<'a> {
    #[serde(flatten)]
    token: Token<'a>,
    /// The secret, for `Authorization: Bearer`. It is returned only this once.
    #[schema(example = "rt_06c45d188009454ff88bb8a8724c81ec1b39896a51a8749b")]
    secret: &'a str,
}

/// A token.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Token<'a> {
    /// Name of the token.
    name: &'a str,
    /// Role of the token.
    #[schema(example = "gate")]
    role: &'static str,
    /// Network that the token is valid for; null if it is valid for all networks.
    network: Option<&'a str>,
    /// Ids of the venues that the token is valid for; empty if it is valid for all venues of its network. Also empty
    /// for revoked tokens.
    venues: &'a [String],
    /// Name of the token that issued this one.
    created_by: &'a str,
    /// Address from which the token was issued; null if it was issued before addresses were recorded.
    created_from: Option<&'a str>,
    /// When the token was issued, by the clock of the meta group's leader, in UTC.
    created_at: String,
    /// Name of the token that revoked this one; null if it is not revoked.
    revoked_by: Option<&'a str>,
    /// Address from which the token was revoked, if it is known.
    revoked_from: Option<&'a str>,
    /// When the token was revoked, in UTC.
    revoked_at: Option<String>,
    /// For a sign-in link: its name for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "South door")]
    label: Option<&'a str>,
    /// For a sign-in link: whether a device has signed in with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    used: Option<bool>,
    /// For a sign-in link: when the link expires or, once it is used, its session; in UTC.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<String>,
}

/// The tokens that the caller may see: those of its network, or all if its own token is valid for all networks.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TokenList<'a> {
    /// The tokens, and the sign-in links that have not expired, sorted by name. Revoked ones are included.
    tokens: Vec<Token<'a>>,
}

/// Issue a token.
///
/// This router accepts the token immediately, the others as soon as they have received the new shard map. The response
/// has the secret, which cannot be read again. If the response is lost, revoke the token and issue one with another
/// name.
#[utoipa::path(
    post, path = "/v1/admin/tokens", tag = "operator", request_body = Grant,
    responses((status = 201, body = Issued, headers(("Location" = String, description = "Path of the token")))),
    security(("admin" = [])),
)]
pub(crate) async fn create(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    let Grant {
        name,
        role,
        network,
        venues,
    } = body::read(&call.headers, &bytes)?;
    let map = call.shard_map()?;
    let network = network_of(&call, &map, role, network)?;
    let (full_name, secret) = issue(&call, &name, role.into(), network, venues).await?;
    let map = call.shard_map()?;
    let body = Issued {
        token: token_json(token_of(&map, &full_name)?),
        secret: &secret,
    };
    let mut response = no_store(json(StatusCode::CREATED, &body));
    if let Ok(location) = HeaderValue::try_from(format!("/v1/admin/tokens/{name}")) {
        response.headers_mut().insert(LOCATION, location);
    }
    Ok(response)
}

/// Checks and issues a token. Returns the name under which the cluster stores it, and its secret.
async fn issue(
    call: &Call,
    name: &str,
    role: Role,
    network: Option<String>,
    venues: Vec<String>,
) -> Result<(Arc<str>, String), Problem> {
    check_token(&call.shard_map()?, name, network.as_deref(), &venues)?;
    auth::authorize_for(&call.caller, network.as_deref())?;
    if call.state.tokens.has(name) {
        return Err(name_taken(name));
    }
    let secret = new_secret(call);
    let digest: [u8; 32] = Sha256::digest(&secret).into();
    let token = NewToken {
        name: name.to_owned(),
        role,
        network,
        venues,
        digest,
        by: author(call),
    };
    let issued = call.state.backend.create_token(token, call.deadline).await;
    let if_lost = "; if so, revoke the token and issue one with another name, because its secret is lost";
    check_outcome(issued, call, name, if_lost)?;
    tracing::info!(token = name, by = author(call), "issued a token");
    let map = call.shard_map()?;
    let holder = map.holder(&digest).ok_or_else(missing_in_map)?;
    Ok((holder.name.clone(), secret))
}

/// List the tokens of the cluster.
#[utoipa::path(
    get, path = "/v1/admin/tokens", tag = "operator",
    responses((status = 200, body = TokenList)),
    security(("admin" = [])),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    call.parameters([])?;
    let map = call.shard_map()?;
    let holder = call.caller.holder();
    let is_seen = |token: &&TokenInfo| holder.is_none_or(|holder| holder.is_of(token.holder.network.as_deref()));
    let tokens = map.tokens().iter().filter(is_seen);
    let links = map.sessions().iter().filter_map(|link| link_json(&call, link));
    let mut tokens: Vec<Token<'_>> = tokens.map(token_json).chain(links).collect();
    tokens.sort_by_key(|token| token.name);
    Ok(no_store(json(StatusCode::OK, &TokenList { tokens })))
}

/// Revoke a token or a sign-in link, and end its sessions.
///
/// This router refuses the token immediately, the others as soon as they have received the new shard map, which usually
/// takes well under a second. The name is never reused. Revoking a token again changes nothing. If several networks
/// have a token with this name, an operator of all networks adds the network: `gate-1@meridian`.
#[utoipa::path(
    delete, path = "/v1/admin/tokens/{name}", tag = "operator",
    params(("name" = String, Path, description = "Name of the token, or `name@network`")),
    responses((status = 200, body = Token)),
    security(("admin" = [])),
)]
pub(crate) async fn revoke(call: Call, PathParams(name): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let map = call.shard_map()?;
    if let Some(link) = map.session(&name).filter(|link| link_json(&call, link).is_some()) {
        session::end(&call, link.name.clone(), author(&call)).await?;
        let map = call.shard_map()?;
        let link = map.session(&name).and_then(|link| link_json(&call, link));
        let link = link.ok_or_else(|| unknown_token(&name))?;
        return Ok(no_store(json(StatusCode::OK, &link)));
    }
    let full_name = match find_token(&call, &name)? {
        Some(full_name) => full_name,
        // This router may not have received the token yet. But then its network is unknown, too, and a caller bound to
        // a network must not revoke it.
        None if call.caller.holder().is_some_and(|holder| holder.network.is_some()) => {
            return Err(unknown_token(&name));
        }
        None if call.state.tokens.has(&name) => {
            return Err(Problem::new(
                Code::UnknownToken,
                format!("`{name}` is a token in this router's settings. Remove it there and restart the router."),
            )
            .issue("{name}", "not a token of the cluster"));
        }
        None => name.clone(),
    };
    let revoked = call
        .state
        .backend
        .revoke_token(&full_name, &author(&call), call.deadline)
        .await;
    check_outcome(revoked, &call, &name, "")?;
    tracing::info!(token = full_name, by = author(&call), "revoked a token");
    let map = call.shard_map()?;
    Ok(no_store(json(StatusCode::OK, &token_json(token_of(&map, &full_name)?))))
}

/// Resolves a token name to the full name under which the cluster stores it. `None` if there is none in the networks
/// that the caller may see.
fn find_token(call: &Call, name: &str) -> Result<Option<String>, Problem> {
    let map = call.shard_map()?;
    let (plain, network) = match name.split_once('@') {
        Some((plain, network)) => (plain, Some(network)),
        None => (name, None),
    };
    let holder = call.caller.holder();
    let tokens = map.tokens().iter().map(|token| &token.holder);
    let mut found = tokens.filter(|token| {
        plain_name(&token.name) == plain
            && holder.is_none_or(|holder| holder.is_of(token.network.as_deref()))
            && (network.is_none() || token.network.as_deref() == network)
    });
    let (first, others) = (found.next(), found);
    let others: Vec<&str> = others.filter_map(|token| token.network.as_deref()).collect();
    match first {
        Some(first) if !others.is_empty() => {
            let networks = first.network.as_deref().into_iter().chain(others);
            let names: Vec<String> = networks.map(|network| format!("`{plain}@{network}`")).collect();
            let detail = format!("several networks have a token `{plain}`; use {}", names.join(" or "));
            Err(
                Problem::new(Code::InvalidParameter, format!("The name is ambiguous: {detail}."))
                    .issue("{name}", detail),
            )
        }
        first => Ok(first.map(|token| token.name.to_string())),
    }
}

/// The network of a new token; `None` if it is valid for all networks.
fn network_of(
    call: &Call,
    map: &ShardMap,
    role: RoleName,
    requested: Option<String>,
) -> Result<Option<String>, Problem> {
    if requested.is_some() {
        return Ok(requested);
    }
    if let Some(network) = call.caller.holder().and_then(|holder| holder.network.as_deref()) {
        return Ok(Some(network.to_owned()));
    }
    if role == RoleName::Operator {
        return Ok(None);
    }
    let networks = map.networks();
    let mut names = networks.iter();
    match (names.next(), names.next()) {
        (Some(only), None) => Ok(Some((*only).to_owned())),
        (None, _) => Err(Problem::new(
            Code::InvalidBody,
            "The token cannot be issued, because there is no network yet.",
        )
        .issue("/network", "import a network first: PUT /v1/admin/network")),
        (Some(_), Some(_)) => {
            let names: Vec<&str> = networks.into_iter().collect();
            let detail = format!(
                "it is required, because there are several networks: {}",
                names.join(", ")
            );
            Err(Problem::new(Code::InvalidBody, "The token cannot be issued.").issue("/network", detail))
        }
    }
}

fn check_token(map: &Arc<ShardMap>, name: &str, network: Option<&str>, venues: &[String]) -> Result<(), Problem> {
    let mut issues = Vec::new();
    if !is_slug(name) {
        issues.push(Issue::new("/name", "a name has 1 to 40 characters: a-z, 0-9 and -"));
    }
    let max_venues = if map.cluster_version() >= NETWORK_TOKENS {
        MAX_VENUES
    } else {
        MAX_TOKEN_VENUES
    };
    if venues.len() > max_venues {
        issues.push(Issue::new(
            "/venues",
            format!("at most {max_venues}; omit the field for all venues"),
        ));
    }
    if network.is_some_and(|network| !map.networks().contains(network)) {
        issues.push(Issue::new("/network", "no such network"));
    }
    let others = venues.iter().enumerate().filter_map(|(n, slug)| {
        let other = map.venue(slug)?.network.as_deref();
        let network = network.filter(|network| other != Some(network))?;
        Some((n, network))
    });
    issues.extend(others.map(|(n, network)| {
        let detail = format!(
            "does not belong to the network `{network}`; if it should, add it to the network's catalogue file and import \
             that"
        );
        Issue::new(format!("/venues/{n}"), detail)
    }));
    let unknown = venues.iter().enumerate().filter(|(_, slug)| map.venue(slug).is_none());
    issues.extend(
        unknown.map(|(n, _)| Issue::new(format!("/venues/{n}"), "no such venue; GET /v1/venues lists all venues")),
    );
    if issues.is_empty() {
        Ok(())
    } else {
        Err(Problem::new(Code::InvalidBody, "The token cannot be issued.").issues(issues))
    }
}

/// A new secret: `rt_` and hexadecimal digits.
fn new_secret(call: &Call) -> String {
    let mut secret = "rt_".to_owned();
    for _ in 0..SECRET_NUMBERS {
        // Writing to a string cannot fail.
        let _ = write!(secret, "{:016x}", call.state.random.next_u64());
    }
    secret
}

/// Turns an outcome other than success into an error. `if_lost` is advice for the case that the request took effect but
/// its response was lost: empty, or the end of a sentence.
fn check_outcome(
    outcome: Result<TokenOutcome, ClientError>,
    call: &Call,
    name: &str,
    if_lost: &str,
) -> Result<(), Problem> {
    match outcome {
        Ok(TokenOutcome::Done) => Ok(()),
        Ok(TokenOutcome::NameTaken) => Err(name_taken(name)),
        Ok(TokenOutcome::TooMany) => {
            let is_by_network = call.shard_map()?.cluster_version() >= NETWORK_TOKENS;
            let detail = if is_by_network {
                format!(
                    "A network can have {MAX_NETWORK_TOKENS} valid tokens, which together list at most \
                     {MAX_NETWORK_VENUES} venues; the cluster can have {MAX_CLUSTER_TOKENS}, which list at most \
                     {MAX_CLUSTER_VENUES}. Revoke a token that is no longer used."
                )
            } else {
                format!(
                    "The cluster already has {MAX_TOKENS} valid tokens, which is the maximum. Revoke a token that is \
                     no longer used."
                )
            };
            Err(Problem::new(Code::TokenLimit, detail))
        }
        Ok(TokenOutcome::NamesUsedUp) => Err(Problem::new(
            Code::TokenLimit,
            format!(
                "The cluster has issued {MAX_TOKEN_NAMES} tokens, revoked ones included, and cannot issue more. Use the \
                 existing tokens, or put new ones into the routers' settings."
            ),
        )),
        Ok(TokenOutcome::Unknown) => Err(unknown_token(name)),
        // The request has no idempotency key, but the list of tokens shows whether it took effect.
        Err(ClientError::Unavailable | ClientError::Unknown) => Err(Problem::new(
            Code::OutcomeUnknown,
            format!(
                "The cluster did not respond in time, so the request may have taken effect. GET /v1/admin/tokens shows \
                 whether it has{if_lost}."
            ),
        )
        .header(RETRY_AFTER, HeaderValue::from_static("1"))),
        Err(other) => Err(call.command_problem(other)),
    }
}

fn unknown_token(name: &str) -> Problem {
    Problem::new(
        Code::UnknownToken,
        format!("There is no token `{name}`. GET /v1/admin/tokens lists the tokens."),
    )
    .issue("{name}", "no such token")
}

fn name_taken(name: &str) -> Problem {
    Problem::new(
        Code::TokenNameTaken,
        format!("A token already has, or had, the name `{name}`. Names are never reused; choose another one."),
    )
    .issue("/name", "taken")
}

fn token_of<'a>(map: &'a ShardMap, name: &str) -> Result<&'a TokenInfo, Problem> {
    map.token(name).ok_or_else(missing_in_map)
}

fn missing_in_map() -> Problem {
    Problem::new(
        Code::Internal,
        "The shard map does not have the token that was just changed.",
    )
}

fn token_json(token: &TokenInfo) -> Token<'_> {
    holder_json(&token.holder, &token.created, token.revoked.as_ref())
}

/// A sign-in link as a token. `None` if a token opened the session, if it has expired, or if it belongs to another
/// network than the caller.
fn link_json<'a>(call: &Call, session: &'a SessionInfo) -> Option<Token<'a>> {
    let link = session.link()?;
    let caller = call.caller.holder();
    let is_seen = caller.is_none_or(|caller| caller.is_of(session.network.as_deref()));
    (is_seen && call.state.backend.now() < session.expires_at).then(|| Token {
        label: Some(&link.label),
        used: Some(session.cookie.is_some()),
        expires_at: Some(session.expires_at.to_rfc3339(0)),
        ..holder_json(&link.holder, &session.created, session.ended.as_ref())
    })
}

fn holder_json<'a>(holder: &'a Holder, created: &'a AuditStamp, revoked: Option<&'a AuditStamp>) -> Token<'a> {
    let time = |stamp: &AuditStamp| stamp.at.to_rfc3339(0);
    Token {
        name: plain_name(&holder.name),
        role: holder.role.as_str(),
        network: holder.network.as_deref(),
        venues: &holder.venues,
        created_by: &created.by,
        created_from: created.from.as_deref(),
        created_at: time(created),
        revoked_by: revoked.map(|stamp| stamp.by.as_str()),
        revoked_from: revoked.and_then(|stamp| stamp.from.as_deref()),
        revoked_at: revoked.map(time),
        label: None,
        used: None,
        expires_at: None,
    }
}
