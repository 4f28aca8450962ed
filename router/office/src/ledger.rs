//! The ledger of a venue: sales and refunds as double-entry lines, each with a hash that covers the previous line.

use axum::response::Response;
use rotunda_booking::ledger::{LedgerItem, LedgerLine, Posting};
use rotunda_booking::query::{Answer, MAX_LEDGER_LINES, Query};
use rotunda_front::call::{Call, PathParams, query_json, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_front::{access, paging};
use rotunda_sales::views::{AsOf, ChannelName};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

/// Adds the route of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes.route(access::SEE_LEDGER, routes!(list))
}

/// Lines of a venue's ledger.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Ledger<'a> {
    /// Venue id.
    venue: &'a str,
    /// ISO 4217 code. All amounts are in minor units of this currency.
    currency: &'a str,
    /// Number of decimal digits of the currency.
    currency_digits: u8,
    /// Lines, in the order of their numbers.
    data: Vec<Line<'a>>,
    /// Number of the venue's newest line; 0 if there is none.
    last: u64,
    /// Whether there are more lines. Continue with `after` set to the number of the last line here.
    has_more: bool,
    as_of: AsOf,
}

/// A line of the ledger.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LedgerLine)]
pub(crate) struct Line<'a> {
    /// Number of the line within the venue, from 1.
    number: u64,
    /// When it was recorded, by the cluster's clock, in UTC.
    #[schema(format = DateTime)]
    at: String,
    /// `sale`, `reversal`, `exchange`, `tour_cancelled` or `drawer_closed`; for orders also `payment`, `refund` and
    /// `fee`.
    #[schema(example = "sale")]
    reason: &'static str,
    /// Sequence number of the booking within the venue; 0 if the line belongs to no booking.
    booking: u64,
    channel: ChannelName,
    /// Number of places sold; negative for places that were taken back.
    places: i64,
    /// Units that were sold or taken back.
    items: Vec<Item<'a>>,
    /// Debits and credits. Their sum is zero.
    postings: Vec<Entry>,
    /// SHA-256 of the previous line's hash and this line, in hexadecimal. `rotunda ledger verify` recomputes it.
    hash: String,
}

/// A quantity of a unit; negative if it was taken back.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LedgerItem)]
pub(crate) struct Item<'a> {
    /// Product id; for goods `goods:item`, `goods:donation`, `goods:fee` or `goods:gift_card`.
    product: &'a str,
    /// Unit id, or the id of the good.
    unit: &'a str,
    /// Number of units.
    quantity: i64,
    /// Price of these units together, tax included.
    total: i64,
    /// Tax, included in `total`.
    tax: i64,
}

/// An amount on an account.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LedgerPosting)]
pub(crate) struct Entry {
    /// Position in `items`, from 0; also 0 if the line has no items.
    item: u16,
    /// `takings` (money owed by buyers, or to them), `sales`, `tax`, `cash`, `card` or `cash_difference`; for orders
    /// also `provider` (money at payment providers), `fees` (their fees) and `clearing` (money owed between the museums
    /// of an order); `donations`; `gift_cards` (the balances of gift cards) and `goodwill` (cards that were given away).
    #[schema(example = "takings")]
    account: &'static str,
    /// Positive for a debit, negative for a credit.
    amount: i64,
}

/// List the lines of a venue's ledger.
///
/// Lines are never changed: a refund is a new line. The hash of a line is SHA-256 over the text `rotunda ledger 1`, a
/// zero byte, the previous line's hash (zeros for the first line), and the line in the layout that
/// `rotunda_booking::ledger` documents.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/ledger", tag = "reports",
    params(
        ("after" = Option<u64>, Query, description = "Number of the last line that you have; default: 0, to start from the beginning"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 1000, description = "Largest number of lines in the response, 1 to 1000; default 100"),
    ),
    responses((status = 200, body = Ledger)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let (after, limit) = paging::numbered_lines(&call, MAX_LEDGER_LINES)?;
    let venue = call.venue(&slug, "{venue}")?;
    let query = Query::Ledger {
        venue: venue.number,
        after,
        limit,
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::Ledger {
        currency,
        currency_digits,
        lines,
        last,
        time,
    } = answered.answer
    else {
        return Err(unknown_venue(&slug, "{venue}"));
    };
    let (shard, index) = (answered.shard, answered.index);
    let body = Ledger {
        venue: &slug,
        currency: &currency,
        currency_digits,
        has_more: lines.last().is_some_and(|line| line.number < last),
        data: lines.iter().map(Line::of).collect(),
        last,
        as_of: AsOf::new(shard, index, Some(time)),
    };
    Ok(query_json(shard, index, &body))
}

impl<'a> Line<'a> {
    fn of(line: &'a LedgerLine) -> Self {
        let item = |item: &'a LedgerItem| Item {
            product: &item.product,
            unit: &item.unit,
            quantity: item.quantity,
            total: item.total,
            tax: item.tax,
        };
        let entry = |posting: &Posting| Entry {
            item: posting.item,
            account: posting.account.as_str(),
            amount: posting.amount,
        };
        Self {
            number: line.number,
            at: line.at.to_rfc3339(0),
            reason: line.reason.as_str(),
            booking: line.booking,
            channel: line.channel.into(),
            places: line.places,
            items: line.items.iter().map(item).collect(),
            postings: line.postings.iter().map(entry).collect(),
            hash: hex::encode(line.hash),
        }
    }
}
