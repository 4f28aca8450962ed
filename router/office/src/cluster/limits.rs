//! Quotas of the cluster, which apply to all routers. They have the same form as the quotas in the routers' settings,
//! and reach the routers with the shard map. [`rotunda_front::limits::rate_limit::in_force`] combines them with the quotas in
//! the settings.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use http::header::RETRY_AFTER;
use rotunda_front::body;
use rotunda_front::call::{Call, author, json, no_store};
use rotunda_front::limits::rate_limit::in_force::QuotasInForce;
use rotunda_front::limits::rate_limit::{ParsedLimit, parse_limit};
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::error::ClientError;
use rotunda_protocol::limits::{ClusterLimit, MAX_LIMITS};
use serde::Deserialize;
use utoipa::ToSchema;

/// All quotas of the cluster.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct LimitList {
    /// The quotas, at most 256. No two may have the same role, routes and venue.
    limits: Vec<LimitBody>,
}

/// A quota for a role, for a class of routes, for both, or for a venue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Limit)]
pub(crate) struct LimitBody {
    /// Role that the quota applies to: `visitor` or the role of a token. Default: all roles.
    #[serde(default)]
    #[schema(example = "visitor")]
    role: Option<String>,
    /// Class of routes: `look`, `hold`, `change`, `admit`, `report`, `admin` or `page`. Default: all but `page`.
    #[serde(default)]
    #[schema(example = "hold")]
    routes: Option<String>,
    /// Venue id. The quota is then for all callers of the venue together, and must have neither `role` nor `routes`.
    #[serde(default)]
    #[schema(example = "lisbon-tides")]
    venue: Option<String>,
    /// Number of requests per period, for example `5/1s`; or `off`.
    #[schema(example = "5/1s")]
    quota: String,
}

impl From<LimitBody> for ClusterLimit {
    fn from(body: LimitBody) -> Self {
        Self {
            role: body.role.unwrap_or_default(),
            routes: body.routes.unwrap_or_default(),
            venue: body.venue.unwrap_or_default(),
            quota: body.quota,
        }
    }
}

/// Get the quotas in force.
///
/// These are the quotas of this router's settings, overridden by those of the cluster.
#[utoipa::path(
    get, path = "/v1/admin/limits", tag = "operator",
    responses((status = 200, body = QuotasInForce)),
    security(("admin" = [])),
)]
pub(crate) async fn get(call: Call) -> Result<Response, Problem> {
    call.parameters([])?;
    Ok(in_force(&call))
}

/// Set the cluster's quotas.
///
/// Replaces all quotas of the cluster. They take effect immediately on this router and within a second on the others,
/// and override quotas for the same role, routes or venue in the routers' settings. Callers start with a full allowance
/// under a changed quota, and keep what they have left of an unchanged one. Setting the same quotas again changes
/// nothing.
#[utoipa::path(
    put, path = "/v1/admin/limits", tag = "operator", request_body = LimitList,
    responses((status = 200, body = QuotasInForce)),
    security(("admin" = [])),
)]
pub(crate) async fn set(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.parameters([])?;
    let LimitList { limits } = body::read(&call.headers, &bytes)?;
    let limits: Vec<ClusterLimit> = limits.into_iter().map(ClusterLimit::from).collect();
    check(&call, &limits)?;
    store(&call, &limits).await
}

/// Remove the cluster's quotas.
///
/// Only the quotas in the routers' settings then apply.
#[utoipa::path(
    delete, path = "/v1/admin/limits", tag = "operator",
    responses((status = 200, body = QuotasInForce)),
    security(("admin" = [])),
)]
pub(crate) async fn reset(call: Call) -> Result<Response, Problem> {
    call.parameters([])?;
    store(&call, &[]).await
}

async fn store(call: &Call, limits: &[ClusterLimit]) -> Result<Response, Problem> {
    let by = author(call);
    match call.state.backend.set_limits(limits, &by, call.deadline).await {
        Ok(()) => {}
        Err(ClientError::Unavailable | ClientError::Unknown) => {
            return Err(Problem::new(
                Code::OutcomeUnknown,
                "The cluster did not respond in time, so the quotas may have been set. Send the request again; setting \
                 the same quotas twice changes nothing.",
            )
            .header(RETRY_AFTER, http::HeaderValue::from_static("1")));
        }
        Err(other) => return Err(call.command_problem(other)),
    }
    tracing::info!(count = limits.len(), by, "set the cluster's quotas");
    call.state.refresh_cluster_quotas();
    Ok(in_force(call))
}

fn in_force(call: &Call) -> Response {
    no_store(json(StatusCode::OK, &call.state.limits.load().in_force().shown()))
}

fn check(call: &Call, limits: &[ClusterLimit]) -> Result<(), Problem> {
    let map = call.shard_map()?;
    let mut issues = Vec::new();
    if limits.len() > MAX_LIMITS {
        issues.push(Issue::new(
            "/limits",
            format!("the cluster can have at most {MAX_LIMITS} quotas"),
        ));
    }
    for (n, limit) in limits.iter().enumerate().take(MAX_LIMITS) {
        match parse_limit(limit) {
            Err((member, error)) => issues.push(Issue::new(format!("/limits/{n}/{member}"), error)),
            Ok(ParsedLimit::Venue(setting)) if map.venue(&setting.venue).is_none() => issues.push(Issue::new(
                format!("/limits/{n}/venue"),
                "no such venue; GET /v1/venues lists all venues",
            )),
            Ok(_) => {}
        }
        let has_same_scope = |other: &ClusterLimit| {
            (&other.role, &other.routes, &other.venue) == (&limit.role, &limit.routes, &limit.venue)
        };
        if let Some(first) = limits[..n].iter().position(has_same_scope) {
            issues.push(Issue::new(
                format!("/limits/{n}"),
                format!("has the same role, routes and venue as /limits/{first}"),
            ));
        }
    }
    if issues.is_empty() {
        Ok(())
    } else {
        Err(Problem::new(
            Code::InvalidBody,
            "Some of the quotas are invalid. Nothing was changed.",
        )
        .issues(issues))
    }
}
