//! The audit log of a venue: what its staff did.
//!
//! The first venue of a network stores the promo codes of all, so its log has lines about codes of other venues. They
//! are redacted when they are read, which also covers the lines that older versions have stored.

use std::collections::BTreeSet;

use axum::response::Response;
use futures::future::try_join_all;
use rotunda_booking::audit_log::{AuditLine, MAX_AUDIT_LINES};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::vouchers::{VoucherAnswer, VoucherQuery};
use rotunda_front::call::{Call, PathParams, query_json, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_front::{access, paging};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::views::AsOf;
use rotunda_sales::vouchers;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::vouchers::promo_codes;

/// Number of promo codes that are looked up concurrently.
const CONCURRENT_LOOKUPS: usize = 32;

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
///
/// The first venue of a network lists the changes of all its promo codes. If the token may not see a code, `about` and
/// the actor's `name` and `address` are empty.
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
    let Answer::Audit { mut lines, last, time } = answered.answer else {
        return Err(unknown_venue(&slug, "{venue}"));
    };
    redact_promo_codes(&call, &venue, &mut lines).await?;
    let body = AuditLog {
        venue: &slug,
        as_of: AsOf::new(answered.shard, answered.index, Some(time)),
        data: lines.iter().map(line_json).collect(),
        last,
        has_more: lines.last().map_or(after, |line| line.number) < last,
    };
    Ok(query_json(answered.shard, answered.index, &body))
}

/// The promo code that a line is about.
fn promo_code_of(line: &AuditLine) -> Option<&str> {
    let is_about_code = matches!(line.operation.as_str(), "create_promo_code" | "change_promo_code");
    line.about.split(' ').next().filter(|_| is_about_code)
}

/// Removes the code, and who changed it, from the lines about promo codes that the caller may not see.
async fn redact_promo_codes(call: &Call, venue: &VenueInfo, lines: &mut [AuditLine]) -> Result<(), Problem> {
    if call.caller.holder().is_some_and(|holder| holder.has_all_venues()) {
        return Ok(());
    }
    let codes: BTreeSet<&str> = lines.iter().filter_map(promo_code_of).collect();
    let queries = Vec::from_iter(codes.into_iter().map(|code| VoucherQuery::PromoCode(code.to_owned())));
    let mut visible = BTreeSet::new();
    for queries in queries.chunks(CONCURRENT_LOOKUPS) {
        let lookups = Vec::from_iter(queries.iter().map(|query| vouchers::query(call, venue, query.clone())));
        for answer in try_join_all(lookups).await? {
            if let Some(VoucherAnswer::PromoCode(found)) = answer
                && promo_codes::is_visible(call, &found)
            {
                visible.insert(found.code);
            }
        }
    }
    for line in lines {
        if promo_code_of(line).is_some_and(|code| !visible.contains(code)) {
            line.about.clear();
            line.actor.name.clear();
            line.actor.address.clear();
        }
    }
    Ok(())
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
