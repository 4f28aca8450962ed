//! The reports of sales by day and by hour, each with the channels and the ways of payment. The page of today shows the
//! same figures.

use axum::response::Response;
use rotunda_booking::command::Channel;
use rotunda_booking::ledger::Account;
use rotunda_booking::staff::Takings;
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, invalid_parameter};
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{HOUR, VenueClock, unknown_zone};
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, ChannelName, Money};
use serde::Serialize;
use utoipa::ToSchema;

use super::ReportRequest;
use super::csv_table::decimal;
use crate::staff_queries::{self, RunningTakings};

/// Largest number of days in the report by hour.
const MAX_HOURLY_DAYS: i32 = 7;

/// The channels that have a column in CSV.
const CHANNELS: [Channel; 5] = [
    Channel::Web,
    Channel::Kiosk,
    Channel::Counter,
    Channel::Reseller,
    Channel::Phone,
];

/// The ways of payment, in the order of their columns in CSV.
const METHODS: [(Account, &str); 6] = [
    (Account::Cash, "cash"),
    (Account::Card, "card"),
    (Account::Provider, "online"),
    (Account::GiftCards, "gift_card"),
    (Account::Clearing, "other_venues"),
    (Account::Takings, "unpaid"),
];

/// Further ways of payment. Their columns come after all those that released versions have.
const LATER_METHODS: [(Account, &str); 3] = [
    (Account::Bank, "transfer"),
    (Account::Goodwill, "written_off"),
    (Account::Rounding, "rounding"),
];

/// Sales by day or hour.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SalesReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First day.
    #[schema(format = Date)]
    from: String,
    /// Last day.
    #[schema(format = Date)]
    to: String,
    /// One row for each day or hour, also without sales.
    rows: Vec<SalesPeriod<'a>>,
    /// Sum of all rows.
    total: Sales<'a>,
    as_of: AsOf,
}

/// One day or hour.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SalesPeriod<'a> {
    /// The local date.
    #[schema(format = Date)]
    day: String,
    /// When the day or hour begins.
    #[schema(format = DateTime)]
    starts_at: String,
    #[serde(flatten)]
    sales: Sales<'a>,
}

/// Sales minus refunds, tax included.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Sales<'a> {
    /// Tickets sold, minus those taken back.
    tickets: i64,
    /// Sales of tickets and goods and donations, minus refunds.
    amount: Money<'a>,
    /// The refunds, as a positive amount.
    refunds: Money<'a>,
    /// Gift cards sold. They are no revenue, so `amount` leaves them out.
    gift_cards: Money<'a>,
    /// The same by sales channel.
    channels: Vec<ChannelSales<'a>>,
    /// How `amount` and `gift_cards` were paid. Ways without an amount are left out.
    methods: Vec<MethodSales<'a>>,
}

/// Sales through one channel.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ChannelSales<'a> {
    channel: ChannelName,
    /// Tickets sold, minus those taken back.
    tickets: i64,
    /// Sales minus refunds.
    amount: Money<'a>,
    /// The refunds, as a positive amount.
    refunds: Money<'a>,
}

/// Payments of one kind, minus refunds.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct MethodSales<'a> {
    /// `cash`, `card` (at a counter), `online`, `gift_card`, `unpaid` (by bill, or outside of this system), or
    /// `other_venues`: paid at another museum of the order (negative: paid here for another museum), or on its way.
    /// Owed amounts that were settled count as `transfer` or `written_off`; `rounding` is what cash was rounded down by.
    #[schema(example = "cash")]
    method: &'static str,
    /// The amount.
    amount: Money<'a>,
}

impl<'a> Sales<'a> {
    pub(crate) fn new(takings: &Takings, currency: &'a str) -> Self {
        let money = |amount| Money::new(amount, currency);
        let channels = takings.channels.iter().map(|(channel, sold)| ChannelSales {
            channel: (*channel).into(),
            tickets: sold.places,
            amount: money(sold.amount),
            refunds: money(sold.refunds),
        });
        let paid = paid_by(takings, METHODS).chain(paid_by(takings, LATER_METHODS));
        let paid = paid.filter(|(_, amount)| *amount != 0);
        let methods = paid.map(|(method, amount)| MethodSales {
            method,
            amount: money(amount),
        });
        let total = takings.total();
        Self {
            tickets: total.places,
            amount: money(total.amount),
            refunds: money(total.refunds),
            gift_cards: money(takings.gift_cards),
            channels: channels.collect(),
            methods: methods.collect(),
        }
    }
}

pub(super) async fn daily_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    report(call, request, false).await
}

pub(super) async fn hourly_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    if request.to.0 - request.from.0 >= MAX_HOURLY_DAYS {
        let detail = format!("the range may have at most {MAX_HOURLY_DAYS} days");
        return Err(invalid_parameter("to", detail));
    }
    report(call, request, true).await
}

async fn report(call: &Call, request: &ReportRequest, by_hour: bool) -> Result<Response, Problem> {
    let slug = &request.slug;
    let venue = staff_queries::venue(call, slug)?;
    let definition = &venue_catalogue(call, slug).await?.definition;
    let clock = VenueClock::of(definition).ok_or_else(|| unknown_zone(slug))?;
    let midnight = |day| clock.midnight(day).ok_or_else(|| unknown_zone(slug));
    let mut starts = Vec::new();
    for day in (0..=request.to.0 - request.from.0).map(|day| request.from.plus_days(day)) {
        let hours = (midnight(day)?.0..midnight(day.plus_days(1))?.0).step_by(HOUR as usize);
        let hours = hours.take(if by_hour { usize::MAX } else { 1 });
        starts.extend(hours.map(|start| (day, Timestamp(start))));
    }
    let end = midnight(request.to.plus_days(1))?;
    let bounds: Vec<Timestamp> = starts.iter().map(|(_, start)| *start).chain([end]).collect();
    let mut takings = RunningTakings::default();
    let as_of = takings.update(call, &venue, &bounds).await?;
    let currency = &definition.currency;
    let rows = starts
        .iter()
        .zip(&takings.periods)
        .map(|((day, start), period)| SalesPeriod {
            day: day.to_string(),
            starts_at: start.to_rfc3339(clock.offset_minutes(*start).unwrap_or(0)),
            sales: Sales::new(period, currency),
        });
    let report = SalesReport {
        venue: slug,
        from: request.from.to_string(),
        to: request.to.to_string(),
        rows: rows.collect(),
        total: Sales::new(&takings.total(), currency),
        as_of,
    };
    request.answer(&report.as_of, &report, |table| {
        let mut put = |first: [&str; 4], amounts: Vec<(String, String)>| {
            let (amounts, later) = amounts.split_at(amounts.len() - LATER_METHODS.len());
            let columns: Vec<&str> = first
                .into_iter()
                .chain(amounts.iter().map(|(minor, _)| &**minor))
                .collect();
            let decimals = amounts.iter().map(|(_, decimal)| &**decimal);
            let later = later.iter().flat_map(|(minor, decimal)| [&**minor, &**decimal]);
            table.row_with(&columns, &decimals.chain(later).collect::<Vec<_>>());
        };
        let names = amounts(&Takings::default()).map(|(name, _)| (name.to_owned(), format!("{name}_decimal")));
        put(["day", "starts_at", "tickets", "currency"], names.collect());
        for (row, period) in report.rows.iter().zip(&takings.periods) {
            let both = |(_, amount): (_, i64)| (amount.to_string(), decimal(amount, definition.currency_digits));
            let first = [&row.day, &row.starts_at, &row.sales.tickets.to_string(), currency];
            put(first.map(String::as_str), amounts(period).map(both).collect());
        }
    })
}

/// The amounts of a row in CSV, with the names of their columns.
fn amounts(takings: &Takings) -> impl Iterator<Item = (&'static str, i64)> + use<> {
    let total = takings.total();
    let sums = [
        ("amount", total.amount),
        ("refunds", total.refunds),
        ("gift_cards_sold", takings.gift_cards),
    ];
    let channels = CHANNELS.map(|channel| {
        let sold = takings.channels.iter().find(|(known, _)| *known == channel);
        (channel.as_str(), sold.map_or(0, |(_, sold)| sold.amount))
    });
    let methods = paid_by(takings, METHODS).chain(paid_by(takings, LATER_METHODS));
    sums.into_iter().chain(channels).chain(methods)
}

fn paid_by<const N: usize>(
    takings: &Takings,
    methods: [(Account, &'static str); N],
) -> std::array::IntoIter<(&'static str, i64), N> {
    methods
        .map(|(account, method)| (method, takings.paid_to(account)))
        .into_iter()
}
