//! The audit log of a venue: what its staff did.

use axum::response::Response;
use rotunda_booking::audit_log::{AuditLine, MAX_AUDIT_LINES};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::call::{Call, PathParams, query_json, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_front::{access, paging};
use rotunda_sales::views::AsOf;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

/// Adds the route of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes.route(access::SEE_AUDIT, routes!(list))
}

/// A page of the audit log.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AuditLog<'a> {
    /// Venue id.
    venue: &'a str,
    as_of: AsOf,
    /// Lines, in the order of their numbers.
    data: Vec<Line<'a>>,
    /// Number of the venue's newest line; 0 if there is none.
    last: u64,
    /// Whether there are more lines. Continue with `after` set to the number of the last line here.
    has_more: bool,
}

/// An action of the staff.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AuditLine)]
pub(crate) struct Line<'a> {
    /// Number of the line within the venue, from 1 and without gaps.
    number: u64,
    /// When the command was applied, by the clock of the venue's shard, in UTC.
    #[schema(example = "2027-01-15T10:00:00+00:00")]
    at: String,
    /// Index of the command in the log of the venue's shard.
    index: u64,
    actor: AuditActor<'a>,
    /// Name of the operation.
    #[schema(example = "change_slot")]
    operation: &'a str,
    /// What was changed: the reference of a booking, a slot and its change, a ticket key or a cash drawer.
    #[schema(example = "general@2027-01-15T10:00+00:00 closed")]
    about: &'a str,
    /// Error code if the command was refused; null if it succeeded.
    refused: Option<&'static str>,
}

/// The person or system that acted.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Actor)]
pub(crate) struct AuditActor<'a> {
    /// Name of the token.
    name: &'a str,
    /// Role of the token.
    #[schema(example = "counter")]
    role: &'static str,
    /// Client address. Trusted proxies are skipped.
    #[schema(example = "10.0.0.7")]
    address: &'a str,
}

/// List what the staff of a venue did.
///
/// Contains the commands that were sent with a token of the role counter, manager or operator, also refused ones, and
/// visitors whom a gate let in although the building was full. Uploads of offline scans are not listed. A retry with
/// the same idempotency key is not listed again.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/audit", tag = "operator",
    params(
        ("after" = Option<u64>, Query, description = "Number of the last line that you have; 0 to start from the beginning"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 1000, description = "Largest number of lines in the response, 1 to 1000; default 100"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses((status = 200, body = AuditLog)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let (after, limit) = paging::numbered_lines(&call, MAX_AUDIT_LINES)?;
    let venue = call.venue(&slug, "{venue}")?;
    let query = Query::Audit {
        venue: venue.number,
        after,
        limit,
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::Audit { lines, last, time } = &answered.answer else {
        return Err(unknown_venue(&slug, "{venue}"));
    };
    let body = AuditLog {
        venue: &slug,
        as_of: AsOf::new(answered.shard, answered.index, Some(*time)),
        data: lines.iter().map(line_json).collect(),
        last: *last,
        has_more: lines.last().map_or(after, |line| line.number) < *last,
    };
    Ok(query_json(answered.shard, answered.index, &body))
}

fn line_json(line: &AuditLine) -> Line<'_> {
    Line {
        number: line.number,
        at: line.at.to_rfc3339(0),
        index: line.index,
        actor: AuditActor {
            name: &line.actor.name,
            role: line.actor.role.as_str(),
            address: &line.actor.address,
        },
        operation: &line.operation,
        about: &line.about,
        refused: line.refused.map(|code| code.as_str()),
    }
}
