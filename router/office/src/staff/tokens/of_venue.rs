//! The staff of one venue: its manager lists, issues and revokes their tokens.
//!
//! A new token is valid at this venue only, and its role may do nothing that a manager may not. A token can be revoked
//! here only if it has such a role and the caller is valid at all of its venues. Tokens for a whole network are the
//! operator's, and are not shown.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::Role;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, author, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_protocol::token::{Holder, plain_name};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Token, check_outcome, issue, link_json, token_json, token_of};
use crate::staff::session;
use crate::staff_queries;

/// Largest number of valid tokens that name a venue, so that one manager cannot use up those of the network.
const MAX_STAFF: usize = 64;

/// The roles that a manager can grant.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum StaffRole {
    /// A gate that scans tickets.
    Gate,
    /// A kiosk in the hall.
    Kiosk,
    /// A staffed counter.
    Counter,
    /// Another manager of this venue.
    Manager,
}

/// A token to issue for one venue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewStaff {
    /// Name of the token, 1 to 40 characters a-z, 0-9 and -. It appears in the audit log, and is never reused within
    /// the network.
    #[schema(example = "ana-sousa")]
    name: String,
    role: StaffRole,
}

/// A token or sign-in link of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StaffMember<'a> {
    #[serde(flatten)]
    token: Token<'a>,
    /// Whether the caller may revoke it. Callers cannot revoke their own token, or one that reaches further. A session
    /// from a sign-in link can revoke only links.
    revocable: bool,
    /// The secret, for `Authorization: Bearer`. It is returned only when the token is issued.
    #[serde(skip_serializing_if = "Option::is_none")]
    secret: Option<&'a str>,
}

/// The staff of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StaffList<'a> {
    /// The valid tokens and sign-in links that name the venue, sorted by name.
    staff: Vec<StaffMember<'a>>,
}

/// List the tokens and sign-in links of a venue.
#[utoipa::path(
    get, path = "/v1/admin/venues/{venue}/staff", tag = "sessions",
    responses((status = 200, body = StaffList)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = staff_queries::venue(&call, &slug)?;
    let map = call.shard_map()?;
    let is_link_session = session::links::is_link_session(&call, &map);
    let members = members(&call, &map, &venue).map(|(holder, token)| StaffMember {
        revocable: may_revoke(&call, holder) && (token.label.is_some() || !is_link_session),
        token,
        secret: None,
    });
    let mut staff: Vec<StaffMember<'_>> = members.collect();
    staff.sort_by_key(|member| member.token.name);
    Ok(no_store(json(StatusCode::OK, &StaffList { staff })))
}

/// Issue a token for a venue.
///
/// The response has the secret, which cannot be read again. If the response is lost, revoke the token and issue one with
/// another name. The token stays valid when the one that issued it is revoked. A session from a sign-in link cannot
/// issue tokens, because they would outlast it.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/staff", tag = "sessions", request_body = NewStaff,
    responses((status = 201, body = StaffMember)),
)]
pub(crate) async fn create(
    call: Call,
    PathParams(slug): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = staff_queries::venue(&call, &slug)?;
    session::links::refuse_link_session(&call, "issue a token")?;
    let NewStaff { name, role } = body::read(&call.headers, &bytes)?;
    let role = match role {
        StaffRole::Gate => Role::Gate,
        StaffRole::Kiosk => Role::Kiosk,
        StaffRole::Counter => Role::Counter,
        StaffRole::Manager => Role::Manager,
    };
    let map = call.shard_map()?;
    let tokens = members(&call, &map, &venue).filter(|(_, token)| token.label.is_none());
    if tokens.count() >= MAX_STAFF {
        let detail = format!("A venue can have {MAX_STAFF} tokens. Revoke one that is no longer used.");
        return Err(Problem::new(Code::TokenLimit, detail));
    }
    let network = venue.network.as_deref().map(str::to_owned);
    let (full_name, secret) = issue(&call, &name, role, network, vec![venue.slug]).await?;
    let map = call.shard_map()?;
    let member = StaffMember {
        token: token_json(token_of(&map, &full_name)?),
        revocable: true,
        secret: Some(&secret),
    };
    Ok(no_store(json(StatusCode::CREATED, &member)))
}

/// Revoke a token or sign-in link of a venue, and end its sessions.
///
/// A revoked token is no longer one of the venue's, so a retry gets 404. A session from a sign-in link can revoke only
/// links.
#[utoipa::path(
    delete, path = "/v1/admin/venues/{venue}/staff/{name}", tag = "sessions",
    params(("name" = String, Path, description = "Name of the token")),
    responses((status = 200, body = StaffMember)),
)]
pub(crate) async fn revoke(
    call: Call,
    PathParams((slug, name)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = staff_queries::venue(&call, &slug)?;
    let map = call.shard_map()?;
    let unknown = || {
        let detail = format!("`{slug}` has no valid token `{name}`. It may be revoked already.");
        Problem::new(Code::UnknownToken, detail).issue("{name}", "no such token")
    };
    let found = members(&call, &map, &venue).find(|(holder, _)| plain_name(&holder.name) == name);
    let (holder, token) = found.ok_or_else(unknown)?;
    if !may_revoke(&call, holder) {
        let detail = format!("`{name}` is your own token, or may do more than yours. Ask an operator to revoke it.");
        return Err(Problem::new(Code::Forbidden, detail).issue("{name}", "not yours to revoke"));
    }
    if token.label.is_some() {
        session::end(&call, holder.name.clone(), author(&call)).await?;
    } else {
        session::links::refuse_link_session(&call, "revoke a token")?;
        let (backend, by) = (&call.state.backend, author(&call));
        let revoked = backend.revoke_token(&holder.name, &by, call.deadline).await;
        check_outcome(revoked, &call, &name, "")?;
        tracing::info!(token = &*holder.name, by, "revoked a token");
    }
    let map = call.shard_map()?;
    let link = map.session(&holder.name).and_then(|link| link_json(&call, link));
    let member = StaffMember {
        token: link
            .or_else(|| map.token(&holder.name).map(token_json))
            .unwrap_or(token),
        revocable: false,
        secret: None,
    };
    Ok(no_store(json(StatusCode::OK, &member)))
}

/// The valid tokens and sign-in links that name the venue.
fn members<'a>(
    call: &Call,
    map: &'a ShardMap,
    venue: &VenueInfo,
) -> impl Iterator<Item = (&'a Holder, Token<'a>)> + use<'a> {
    let tokens = map.tokens().iter().map(|token| (&*token.holder, token_json(token)));
    let sessions = map.sessions().iter();
    let links = sessions.filter_map(|session| Some((&*session.link()?.holder, link_json(call, session)?)));
    let members = tokens.chain(links).filter(|(holder, token)| {
        token.revoked_at.is_none()
            && !holder.has_all_venues()
            && holder.is_good_at(&venue.slug, venue.network.as_deref())
    });
    members.collect::<Vec<_>>().into_iter()
}

fn may_revoke(call: &Call, other: &Holder) -> bool {
    let Some(caller) = call.caller.holder() else {
        return false;
    };
    let is_valid_at = |venue: &String| caller.is_good_at(venue, other.network.as_deref());
    matches!(other.role, Role::Gate | Role::Kiosk | Role::Counter | Role::Manager)
        && caller.name != other.name
        && other.venues.iter().all(is_valid_at)
}
