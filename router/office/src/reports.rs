//! Reports for managers: footfall, revenue by ticket type, revenue by channel, sales by day and hour, payments, and no-shows. As JSON, or as
//! CSV for spreadsheets.
//!
//! All numbers of a report belong to one state of the shard, which `as_of` names; its amounts equal those of the ledger
//! at that index. Sales are assigned to days by the time of the sale: the router computes the local midnights.

mod csv_table;
mod footfall;
mod passes;
mod payments;
mod sales;
mod takings;
mod today;

use axum::response::Response;
use rotunda_booking::query::{Answer, MAX_REPORT_DAYS, NoShowRow, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::{Call, PathParams, query_json, query_response, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_front::{access, service_days};
use rotunda_sales::views::AsOf;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use self::csv_table::CsvTable;
use self::footfall::{FootfallReport, footfall_report};
use self::passes::{PassesReport, passes_report};
use self::payments::{PaymentsReport, payments_report};
use self::sales::{ChannelsReport, RevenueReport, channels_report, revenue_report};
use self::takings::{SalesReport, daily_report, hourly_report};

pub(crate) use self::csv_table::{Format, decimal};
pub(crate) use self::takings::Sales;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_REPORTS, routes!(footfall)) // GET /v1/venues/{venue}/reports/footfall
        .route(access::SEE_REPORTS, routes!(passes)) // GET /v1/venues/{venue}/reports/passes
        .route(access::SEE_REPORTS, routes!(revenue)) // GET /v1/venues/{venue}/reports/revenue
        .route(access::SEE_REPORTS, routes!(channels)) // GET /v1/venues/{venue}/reports/channels
        .route(access::SEE_REPORTS, routes!(payments)) // GET /v1/venues/{venue}/reports/payments
        .route(access::SEE_REPORTS, routes!(no_shows)) // GET /v1/venues/{venue}/reports/no-shows
        .route(access::SEE_REPORTS, routes!(sales_by_day)) // GET /v1/venues/{venue}/reports/sales
        .route(access::SEE_REPORTS, routes!(sales_by_hour)) // GET /v1/venues/{venue}/reports/sales-by-hour
        .route(access::SEE_REPORTS, routes!(today::get)) // GET /v1/venues/{venue}/today
        .route(access::SEE_REPORTS, routes!(today::stream::stream)) // GET /v1/venues/{venue}/today/stream
}

/// The no-show report: visitors who had a ticket and did not come.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct NoShowsReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First service day.
    #[schema(format = Date)]
    from: String,
    /// Last service day.
    #[schema(format = Date)]
    to: String,
    /// Sorted by day and product. Only slots that are over are counted.
    rows: Vec<NoShows<'a>>,
    as_of: AsOf,
}

/// One product on one service day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct NoShows<'a> {
    /// Service day.
    #[schema(format = Date)]
    day: String,
    /// Product id.
    product: &'a str,
    /// Places sold, in slots that are over.
    sold: u64,
    /// Tickets whose visitors were admitted.
    admitted: u64,
    /// `sold` minus `admitted`.
    no_shows: u64,
}

/// Declares the route of a report. Parameters and responses are the same for all reports.
macro_rules! report {
    ($(#[$doc:meta])* $name:ident $path:literal $body:ty, $answer:ident) => {
        $(#[$doc])*
        #[utoipa::path(
            get, path = $path, tag = "reports",
            params(
                ("from" = String, Query, description = "First service day, for example `2027-01-15`"),
                ("to" = Option<String>, Query, description = "Last service day, inclusive; default: the same as `from`"),
                ("format" = Option<String>, Query, pattern = "^(json|csv)$", description = "`json` or `csv`; default: according to the `Accept` header"),
            ),
            responses(
                (status = 200, content(($body = "application/json"), (String = "text/csv"))),
            ),
        )]
        pub(crate) async fn $name(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
            let request = ReportRequest::of(&call, slug)?;
            $answer(&call, &request).await
        }
    };
}

report! {
    /// Report the visitors who came and left, by hour and by day, with the peak hours.
    ///
    /// Days are the service days of the tickets, both inclusive; at most 366 days.
    footfall "/v1/venues/{venue}/reports/footfall" FootfallReport, footfall_report
}

report! {
    /// Report the entries with passes, by day and by the venue that sold them.
    ///
    /// Days are service days at the venue, both inclusive; at most 366 days. Needs cluster version 8.
    passes "/v1/venues/{venue}/reports/passes" PassesReport, passes_report
}

report! {
    /// Report sales minus refunds, by ticket type.
    ///
    /// A sale counts on the day on which it was made, from local midnight of the first day to the end of the last; at
    /// most 366 days. The total equals that of the ledger's accounts `sales`, `donations` and `tax` in the same time;
    /// the field `donations` has the part that was donated. The sale of gift cards is left out. In CSV,
    /// `gross`, `tax` and `net` are in minor units; the columns `gross_decimal` and so on have the same amounts as
    /// spreadsheets read them, for example `34.00`.
    revenue "/v1/venues/{venue}/reports/revenue" RevenueReport, revenue_report
}

report! {
    /// Report sales minus refunds, by sales channel.
    ///
    /// A sale counts on the day on which it was made, from local midnight of the first day to the end of the last; at
    /// most 366 days. CSV has amounts in the same form as the report by ticket type.
    channels "/v1/venues/{venue}/reports/channels" ChannelsReport, channels_report
}

report! {
    /// Report sales minus refunds by day, with their channels and ways of payment.
    ///
    /// Days begin at local midnight; at most 366 days. CSV has a column for each channel and way of payment, in minor
    /// units, and again with `_decimal` as spreadsheets read them. Needs cluster version 7.
    sales_by_day "/v1/venues/{venue}/reports/sales" SalesReport, daily_report
}

report! {
    /// Report sales minus refunds by hour, with their channels and ways of payment.
    ///
    /// Like the report by day; at most 7 days.
    sales_by_hour "/v1/venues/{venue}/reports/sales-by-hour" SalesReport, hourly_report
}

report! {
    /// Report what payment providers received, returned and charged, by day.
    ///
    /// An order over several museums is paid at its first one. `owed_by_venues` says how much of that money belongs to
    /// the other museums: over all museums it adds up to zero once all orders are settled. Days begin at local
    /// midnight; at most 366 days. The amounts equal those of the ledger's accounts `provider`, `fees` and `clearing`.
    /// CSV has amounts in the same form as the report by ticket type.
    payments "/v1/venues/{venue}/reports/payments" PaymentsReport, payments_report
}

report! {
    /// Report the visitors who had a ticket and did not come.
    ///
    /// Days are service days at the venue, both inclusive; at most 366 days. Only slots that are over are counted.
    no_shows "/v1/venues/{venue}/reports/no-shows" NoShowsReport, no_shows_report
}

/// The parameters of a report.
struct ReportRequest {
    slug: String,
    from: ServiceDay,
    to: ServiceDay,
    format: Format,
}

impl ReportRequest {
    fn of(call: &Call, slug: String) -> Result<Self, Problem> {
        let [from, to, format] = call.parameters(["from", "to", "format"])?;
        let (from, to) = service_days::read(from, to, MAX_REPORT_DAYS)?;
        let format = Format::of(format.as_deref(), &call.headers)?;
        Ok(Self { slug, from, to, format })
    }

    /// The response, as JSON or CSV.
    fn answer(
        &self,
        as_of: &AsOf,
        report: &impl Serialize,
        table: impl FnOnce(&mut CsvTable),
    ) -> Result<Response, Problem> {
        let (shard, index) = (as_of.shard, as_of.index);
        match self.format {
            Format::Json => Ok(query_json(shard, index, report)),
            Format::Csv => {
                let mut rows = CsvTable::of(as_of);
                table(&mut rows);
                Ok(query_response(shard, index, rows.finish()?))
            }
        }
    }
}

async fn no_shows_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    let venue = call.venue(&request.slug, "{venue}")?;
    let query = Query::NoShows {
        venue: venue.number,
        from: request.from,
        to: request.to,
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::NoShows { rows, time } = answered.answer else {
        return Err(unknown_venue(&request.slug, "{venue}"));
    };
    let no_shows = |row: &NoShowRow| row.sold.saturating_sub(row.admitted);
    let report = NoShowsReport {
        venue: &request.slug,
        from: request.from.to_string(),
        to: request.to.to_string(),
        rows: rows
            .iter()
            .map(|row| NoShows {
                day: row.day.to_string(),
                product: &row.product,
                sold: row.sold,
                admitted: row.admitted,
                no_shows: no_shows(row),
            })
            .collect(),
        as_of: AsOf::new(answered.shard, answered.index, Some(time)),
    };
    request.answer(&report.as_of, &report, |table| {
        table.row(&["day", "product", "sold", "admitted", "no_shows"]);
        for row in &report.rows {
            let counts = [row.sold, row.admitted, row.no_shows].map(|count| count.to_string());
            table.row(&[&row.day, row.product, &counts[0], &counts[1], &counts[2]]);
        }
    })
}
