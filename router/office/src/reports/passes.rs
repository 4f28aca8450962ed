//! The report of entries with passes, by which museums share their revenue.

use axum::response::Response;
use rotunda_booking::passes::{PassAnswer, PassQuery};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::call::{Call, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_protocol::version::RULES_V4;
use rotunda_sales::views::AsOf;
use serde::Serialize;
use utoipa::ToSchema;

use super::ReportRequest;

/// The visitors who entered a venue with a pass.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PassesReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First service day.
    #[schema(format = Date)]
    from: String,
    /// Last service day.
    #[schema(format = Date)]
    to: String,
    /// Sum of all rows.
    entries: u64,
    /// Sorted by day.
    rows: Vec<PassesRow<'a>>,
    as_of: AsOf,
}

/// One kind of pass on one service day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PassesRow<'a> {
    /// Service day.
    #[schema(format = Date)]
    day: String,
    /// Id of the venue that sold the passes, and has their revenue.
    issuer: &'a str,
    /// Id of its good.
    good: &'a str,
    /// Number of visits. Further doors of the same visit do not count.
    entries: u32,
}

pub(super) async fn passes_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    let (venue, map) = (call.venue(&request.slug, "{venue}")?, call.shard_map()?);
    call.authorize_at(venue.number)?;
    call.needs_for("Passes", RULES_V4)?;
    let (from, to) = (request.from, request.to);
    let query = Query::Pass {
        venue: venue.number,
        query: PassQuery::Entries { from, to },
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::Pass(PassAnswer::Entries { rows, time }) = answered.answer else {
        return Err(unknown_venue(&request.slug, "{venue}"));
    };
    let shown = rows.iter().map(|(day, count)| PassesRow {
        day: day.to_string(),
        issuer: map.venue_no(count.issuer).map_or("", |issuer| &issuer.slug),
        good: &count.good,
        entries: count.entries,
    });
    let report = PassesReport {
        venue: &request.slug,
        from: from.to_string(),
        to: to.to_string(),
        entries: rows.iter().map(|(_, count)| u64::from(count.entries)).sum(),
        rows: shown.collect(),
        as_of: AsOf::new(answered.shard, answered.index, Some(time)),
    };
    request.answer(&report.as_of, &report, |table| {
        table.row(&["day", "issuer", "good", "entries"]);
        for row in &report.rows {
            table.row(&[&row.day, row.issuer, row.good, &row.entries.to_string()]);
        }
    })
}
