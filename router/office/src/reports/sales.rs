//! The revenue reports, by ticket type and by channel: sales minus refunds in the ledger between the local midnights
//! around the requested days.

use std::collections::BTreeMap;

use axum::response::Response;
use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::Channel;
use rotunda_booking::goods::ledger_name;
use rotunda_booking::query::{Answer, Query, SalesRow};
use rotunda_booking::staff::{StaffAnswer, StaffQuery};
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::{Call, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_protocol::version::RULES_V4;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, ChannelName, Money};
use serde::Serialize;
use utoipa::ToSchema;

use super::ReportRequest;
use super::csv_table::{CsvTable, decimal};
use crate::staff_queries::{self, unexpected_answer};

/// Revenue by ticket type.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RevenueReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First day.
    #[schema(format = Date)]
    from: String,
    /// Last day.
    #[schema(format = Date)]
    to: String,
    /// Sorted by product and unit.
    rows: Vec<RevenueRow<'a>>,
    /// Sum of all rows.
    total: Revenue<'a>,
    /// The donations in `total`. The rest of its `net` is the ledger's account `sales`. Missing if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    donations: Option<Revenue<'a>>,
    as_of: AsOf,
}

/// One ticket type.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RevenueRow<'a> {
    /// Product id.
    product: &'a str,
    /// Unit id.
    unit: &'a str,
    #[serde(flatten)]
    revenue: Revenue<'a>,
}

/// Revenue by sales channel.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ChannelsReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First day.
    #[schema(format = Date)]
    from: String,
    /// Last day.
    #[schema(format = Date)]
    to: String,
    /// One row for each channel with sales.
    rows: Vec<ChannelRow<'a>>,
    /// Sum of all rows.
    total: Revenue<'a>,
    /// The donations in `total`. The rest of its `net` is the ledger's account `sales`. Missing if there were none.
    #[serde(skip_serializing_if = "Option::is_none")]
    donations: Option<Revenue<'a>>,
    as_of: AsOf,
}

/// One channel.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ChannelRow<'a> {
    channel: ChannelName,
    #[serde(flatten)]
    revenue: Revenue<'a>,
}

/// Sales minus refunds.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Revenue<'a> {
    /// Number of units.
    quantity: i64,
    /// Sales minus refunds, tax included.
    gross: Money<'a>,
    /// Tax, included in `gross`.
    tax: Money<'a>,
    /// `gross` minus `tax`.
    net: Money<'a>,
}

/// The ledger's sales between the local midnights around the requested days.
struct LedgerSales {
    currency: String,
    currency_digits: u8,
    /// The rows of all pages, so a unit and channel can have several.
    rows: Vec<SalesRow>,
    as_of: AsOf,
}

impl LedgerSales {
    async fn query(call: &Call, request: &ReportRequest) -> Result<Self, Problem> {
        let slug = &request.slug;
        let venue = call.venue(slug, "{venue}")?;
        let catalogue = venue_catalogue(call, slug).await?;
        let clock = VenueClock::of(&catalogue.definition).ok_or_else(|| unknown_zone(slug))?;
        let midnight = |day: ServiceDay| clock.midnight(day).ok_or_else(|| unknown_zone(slug));
        let (from, to) = (midnight(request.from)?, midnight(request.to.plus_days(1))?);
        let sales = |currency, rows, as_of| Self {
            currency,
            currency_digits: catalogue.definition.currency_digits,
            rows,
            as_of,
        };
        if call.shard_map()?.cluster_version() < RULES_V4 {
            let query = Query::Sales {
                venue: venue.number,
                from,
                to,
            };
            let answered = call.query(&query, venue.shard).await?;
            let Answer::Sales { currency, rows, time } = answered.answer else {
                return Err(unknown_venue(slug, "{venue}"));
            };
            let as_of = AsOf::new(answered.shard, answered.index, Some(time));
            return Ok(sales(currency, rows, as_of));
        }
        // The request's deadline limits the number of pages.
        let (mut all, mut after) = (Vec::new(), 0);
        loop {
            let page = staff_queries::send(call, &venue, StaffQuery::Sales { from, to, after }).await?;
            let (StaffAnswer::Sales { currency, rows, next }, as_of) = page else {
                return Err(unexpected_answer());
            };
            all.extend(rows);
            match next {
                Some(next) => after = next,
                None => return Ok(sales(currency, all, as_of)),
            }
        }
    }

    fn revenue<'a>(&'a self, sums: &Sums) -> Revenue<'a> {
        let money = |amount| Money::new(amount, &self.currency);
        Revenue {
            quantity: sums.quantity,
            gross: money(sums.gross),
            tax: money(sums.tax),
            net: money(sums.gross.saturating_sub(sums.tax)),
        }
    }

    fn total(&self) -> Sums {
        let mut total = Sums::default();
        self.rows.iter().for_each(|row| total.add(row));
        total
    }

    fn donations(&self) -> Option<Revenue<'_>> {
        let mut donated: Option<Sums> = None;
        let name = ledger_name(GoodKind::Donation);
        for row in self.rows.iter().filter(|row| row.product == name) {
            donated.get_or_insert_default().add(row);
        }
        donated.map(|sums| self.revenue(&sums))
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Sums {
    quantity: i64,
    gross: i64,
    tax: i64,
}

impl Sums {
    fn add(&mut self, row: &SalesRow) {
        self.quantity = self.quantity.saturating_add(row.quantity);
        self.gross = self.gross.saturating_add(row.gross);
        self.tax = self.tax.saturating_add(row.tax);
    }

    /// The CSV columns [`SUM_COLUMNS`].
    fn columns(&self, currency: &str) -> [String; 5] {
        [
            self.quantity.to_string(),
            self.gross.to_string(),
            self.tax.to_string(),
            self.gross.saturating_sub(self.tax).to_string(),
            currency.to_owned(),
        ]
    }

    /// The CSV columns [`DECIMAL_COLUMNS`]: the amounts again, as spreadsheets read them.
    fn decimals(&self, digits: u8) -> [String; 3] {
        [self.gross, self.tax, self.gross.saturating_sub(self.tax)].map(|amount| decimal(amount, digits))
    }
}

/// Adds a row of a report to its CSV table.
fn put_row(table: &mut CsvTable, names: &[&str], sums: &Sums, sold: &LedgerSales) {
    let (columns, decimals) = (sums.columns(&sold.currency), sums.decimals(sold.currency_digits));
    let columns: Vec<&str> = names
        .iter()
        .copied()
        .chain(columns.iter().map(String::as_str))
        .collect();
    table.row_with(&columns, &decimals.each_ref().map(String::as_str));
}

/// Names of the columns in [`Sums::columns`]. Amounts are in minor units, as everywhere in the API.
const SUM_COLUMNS: [&str; 5] = ["quantity", "gross", "tax", "net", "currency"];

/// Names of the columns in [`Sums::decimals`].
const DECIMAL_COLUMNS: [&str; 3] = ["gross_decimal", "tax_decimal", "net_decimal"];

pub(super) async fn revenue_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    let sold = LedgerSales::query(call, request).await?;
    let mut types: BTreeMap<(&str, &str), Sums> = BTreeMap::new();
    for row in &sold.rows {
        types.entry((&row.product, &row.unit)).or_default().add(row);
    }
    let rows = types.iter().map(|((product, unit), sums)| RevenueRow {
        product,
        unit,
        revenue: sold.revenue(sums),
    });
    let report = RevenueReport {
        venue: &request.slug,
        from: request.from.to_string(),
        to: request.to.to_string(),
        rows: rows.collect(),
        total: sold.revenue(&sold.total()),
        donations: sold.donations(),
        as_of: sold.as_of.clone(),
    };
    request.answer(&sold.as_of, &report, |table| {
        table.row_with(&[&["product", "unit"], &SUM_COLUMNS[..]].concat(), &DECIMAL_COLUMNS);
        for ((product, unit), sums) in &types {
            put_row(table, &[*product, *unit], sums, &sold);
        }
    })
}

pub(super) async fn channels_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    let sold = LedgerSales::query(call, request).await?;
    let mut channels: BTreeMap<Channel, Sums> = BTreeMap::new();
    for row in &sold.rows {
        channels.entry(row.channel).or_default().add(row);
    }
    let rows = channels.iter().map(|(channel, sums)| ChannelRow {
        channel: (*channel).into(),
        revenue: sold.revenue(sums),
    });
    let report = ChannelsReport {
        venue: &request.slug,
        from: request.from.to_string(),
        to: request.to.to_string(),
        rows: rows.collect(),
        total: sold.revenue(&sold.total()),
        donations: sold.donations(),
        as_of: sold.as_of.clone(),
    };
    request.answer(&sold.as_of, &report, |table| {
        table.row_with(&[&["channel"], &SUM_COLUMNS[..]].concat(), &DECIMAL_COLUMNS);
        for (channel, sums) in &channels {
            put_row(table, &[channel.as_str()], sums, &sold);
        }
    })
}
