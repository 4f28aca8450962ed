//! The report of payments: what payment providers received, returned and charged on each day, to compare with their
//! statements, and what museums owe each other. An order over several museums is paid at its first one, which owes the
//! others their part.

use axum::response::Response;
use rotunda_booking::query::{Answer, DayOfPayments, Query};
use rotunda_booking::staff::{StaffAnswer, StaffQuery};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::{ORDERS, RULES_V4};
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, Money};
use serde::Serialize;
use utoipa::ToSchema;

use super::ReportRequest;
use super::csv_table::{CsvTable, decimal};
use crate::staff_queries::{self, unexpected_answer};

/// Payments and refunds by day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PaymentsReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First day.
    #[schema(format = Date)]
    from: String,
    /// Last day.
    #[schema(format = Date)]
    to: String,
    /// Days on which money moved.
    days: Vec<PaymentsDay<'a>>,
    /// Sum of all days.
    total: Payments<'a>,
    as_of: AsOf,
}

/// One day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PaymentsDay<'a> {
    /// The day, from local midnight to midnight.
    #[schema(format = Date)]
    day: String,
    #[serde(flatten)]
    payments: Payments<'a>,
}

/// Money at payment providers.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Payments<'a> {
    /// Number of payments that were captured.
    payments: u64,
    /// Amount of these payments.
    captured: Money<'a>,
    /// Number of refunds that the provider accepted.
    refunds: u64,
    /// Amount of these refunds.
    refunded: Money<'a>,
    /// Amount of refunds that the provider could not deliver. It has this money again, and the buyers are owed it.
    undelivered: Money<'a>,
    /// Fees that the provider charged for payments, refunds and disputes.
    fees: Money<'a>,
    /// `captured` minus `refunded` plus `undelivered` minus `fees`: the change of the ledger's account `provider`.
    balance: Money<'a>,
    /// What the other museums of shared orders owe to this one. Negative if this one owes them.
    owed_by_venues: Money<'a>,
}

/// Names of the columns of a day. Amounts are in minor units, as everywhere in the API.
const COLUMNS: [&str; 10] = [
    "day",
    "payments",
    "captured",
    "refunds",
    "refunded",
    "undelivered",
    "fees",
    "balance",
    "owed_by_venues",
    "currency",
];

/// The amounts again, as spreadsheets read them.
const DECIMAL_COLUMNS: [&str; 6] = [
    "captured_decimal",
    "refunded_decimal",
    "undelivered_decimal",
    "fees_decimal",
    "balance_decimal",
    "owed_by_venues_decimal",
];

pub(super) async fn payments_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let slug = &request.slug;
    let venue = call.venue(slug, "{venue}")?;
    let catalogue = venue_catalogue(call, slug).await?;
    let clock = VenueClock::of(&catalogue.definition).ok_or_else(|| unknown_zone(slug))?;
    let days: Vec<_> = (0..=request.to.0 - request.from.0)
        .map(|day| request.from.plus_days(day))
        .collect();
    let midnights: Option<Vec<Timestamp>> = days
        .iter()
        .copied()
        .chain([request.to.plus_days(1)])
        .map(|day| clock.midnight(day))
        .collect();
    let (currency, sums, as_of) = read(call, &venue, midnights.ok_or_else(|| unknown_zone(slug))?).await?;
    let moved: Vec<_> = days.iter().zip(&sums).filter(|(_, sums)| !sums.is_empty()).collect();
    let report = PaymentsReport {
        venue: slug,
        from: request.from.to_string(),
        to: request.to.to_string(),
        days: moved
            .iter()
            .map(|(day, sums)| PaymentsDay {
                day: day.to_string(),
                payments: payments(sums, &currency),
            })
            .collect(),
        total: payments(&total(&sums), &currency),
        as_of: as_of.clone(),
    };
    request.answer(&as_of, &report, |table| {
        table.row_with(&COLUMNS, &DECIMAL_COLUMNS);
        for (day, sums) in &moved {
            put_row(
                table,
                &day.to_string(),
                sums,
                &currency,
                catalogue.definition.currency_digits,
            );
        }
    })
}

/// The currency, and the sums of each day.
async fn read(
    call: &Call,
    venue: &VenueInfo,
    midnights: Vec<Timestamp>,
) -> Result<(String, Vec<DayOfPayments>, AsOf), Problem> {
    if call.shard_map()?.cluster_version() < RULES_V4 {
        let query = Query::Payments {
            venue: venue.number,
            midnights,
        };
        let answered = call.query(&query, venue.shard).await?;
        let Answer::Payments { currency, days, time } = answered.answer else {
            return Err(unknown_venue(&venue.slug, "{venue}"));
        };
        return Ok((currency, days, AsOf::new(answered.shard, answered.index, Some(time))));
    }
    // The request's deadline limits the number of pages.
    let (mut sums, mut after) = (Vec::new(), 0);
    loop {
        let midnights = midnights.clone();
        let page = staff_queries::send(call, venue, StaffQuery::Payments { midnights, after }).await?;
        let (StaffAnswer::Payments { currency, days, next }, as_of) = page else {
            return Err(unexpected_answer());
        };
        sums.resize(days.len(), DayOfPayments::default());
        for (sum, day) in sums.iter_mut().zip(days) {
            *sum = total(&[*sum, day]);
        }
        match next {
            Some(next) => after = next,
            None => return Ok((currency, sums, as_of)),
        }
    }
}

const fn balance(sums: &DayOfPayments) -> i64 {
    sums.captured
        .saturating_sub(sums.refunded)
        .saturating_add(sums.undelivered)
        .saturating_sub(sums.fees)
}

fn payments<'a>(sums: &DayOfPayments, currency: &'a str) -> Payments<'a> {
    let money = |amount| Money::new(amount, currency);
    Payments {
        payments: sums.payments,
        captured: money(sums.captured),
        refunds: sums.refunds,
        refunded: money(sums.refunded),
        undelivered: money(sums.undelivered),
        fees: money(sums.fees),
        balance: money(balance(sums)),
        owed_by_venues: money(sums.owed_by_venues),
    }
}

fn total(days: &[DayOfPayments]) -> DayOfPayments {
    days.iter().fold(DayOfPayments::default(), |sum, day| DayOfPayments {
        payments: sum.payments.saturating_add(day.payments),
        captured: sum.captured.saturating_add(day.captured),
        refunds: sum.refunds.saturating_add(day.refunds),
        refunded: sum.refunded.saturating_add(day.refunded),
        undelivered: sum.undelivered.saturating_add(day.undelivered),
        fees: sum.fees.saturating_add(day.fees),
        owed_by_venues: sum.owed_by_venues.saturating_add(day.owed_by_venues),
    })
}

/// Adds a day to the CSV table.
fn put_row(table: &mut CsvTable, day: &str, sums: &DayOfPayments, currency: &str, digits: u8) {
    let amounts = [
        sums.captured,
        sums.refunded,
        sums.undelivered,
        sums.fees,
        balance(sums),
        sums.owed_by_venues,
    ];
    let [captured, refunded, undelivered, fees, balance, owed] = amounts.map(|amount| amount.to_string());
    let [payments, refunds] = [sums.payments, sums.refunds].map(|count| count.to_string());
    let columns = [
        day,
        &payments,
        &captured,
        &refunds,
        &refunded,
        &undelivered,
        &fees,
        &balance,
        &owed,
        currency,
    ];
    let decimals = amounts.map(|amount| decimal(amount, digits));
    table.row_with(&columns, &decimals.each_ref().map(String::as_str));
}
