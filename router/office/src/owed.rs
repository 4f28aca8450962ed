//! What buyers and a venue owe each other: lists the amounts, and records that one was paid.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation, Payment, Role};
use rotunda_booking::ids::is_slug;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::owed::{MAX_PAGE, OwedCommand, OwedKind, OwedOutcome, OwedPage, OwedQuery, SettledBy};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::reference;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store, unavailable};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, body, paging};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;
use rotunda_sales::bookings::reference::find;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::Money;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::drawers::Counted;
use crate::staff_queries::unexpected_answer;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_OWED, routes!(list)) // GET /v1/venues/{venue}/owed
        .route(access::SETTLE_OWED, routes!(settle)) // POST /v1/venues/{venue}/owed/{booking}/settle
}

/// A page of owed amounts.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OwedList<'a> {
    /// Refunds first, then blocked gift cards, then unpaid sales; each by the age of the booking or card, oldest first.
    data: Vec<OwedAmount<'a>>,
    /// `cursor` of the next page; missing on the last one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

/// An amount that is owed.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OwedAmount<'a> {
    kind: OwedKindName,
    /// Reference of the booking or order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "TIDES-7QK2-M9")]
    booking: Option<String>,
    /// With `blocked_gift_card`: the card's number.
    #[serde(skip_serializing_if = "Option::is_none")]
    gift_card: Option<u64>,
    amount: Money<'a>,
    /// Since when something is owed.
    #[schema(format = DateTime)]
    since: String,
}

/// Who owes an amount.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = OwedKind)]
pub(crate) enum OwedKindName {
    /// The venue owes the buyer a refund.
    Refund,
    /// A refund went to a gift card that is blocked. Lift the block, or set its balance to zero and issue a new card.
    BlockedGiftCard,
    /// The buyer has not paid: a sale on account, or a sale or exchange without a payment.
    Unpaid,
}

impl From<OwedKind> for OwedKindName {
    fn from(kind: OwedKind) -> Self {
        match kind {
            OwedKind::Refund => Self::Refund,
            OwedKind::BlockedGiftCard => Self::BlockedGiftCard,
            OwedKind::Unpaid => Self::Unpaid,
        }
    }
}

/// How an owed amount was settled.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SettleOwed {
    method: SettlementMethod,
    /// For cash: id of an open cash drawer of the venue.
    #[schema(example = "till-1")]
    drawer: Option<String>,
    /// Default: all that is owed. The refunds of an order are settled only together.
    amount: Option<Counted>,
}

/// A way to settle an amount. All but `cash` and `card` need a manager.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SettlementMethod {
    /// Into or out of a drawer.
    Cash,
    /// At the counter's terminal.
    Card,
    /// To or from the museum's bank account.
    Transfer,
    /// The buyer has got a gift card that a manager issued with the reason `refund`.
    GiftCard,
    /// The amount will never be paid or collected.
    WrittenOff,
}

/// An amount that was settled.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SettledAmount<'a> {
    kind: OwedKindName,
    /// What was paid or written off.
    amount: Money<'a>,
    /// What is still owed.
    left: Money<'a>,
}

/// List what the venue owes buyers, and what they owe it.
///
/// The first request for a venue with a long ledger gets 503 until all its lines are read; each retry continues.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/owed", tag = "counter",
    params(
        ("booking" = Option<String>, Query, description = "Only the booking or order with this reference"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 200, description = "Largest number of amounts, 1 to 200; default: 100"),
    ),
    responses((status = 200, body = OwedList)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [booking, cursor, limit] = call.parameters(["booking", "cursor", "limit"])?;
    let venue = venue(&call, &slug)?;
    let limit = paging::limit_up_to(limit.as_deref(), 100, MAX_PAGE)?;
    let from = paging::start_after(cursor.as_deref())?.map_or(Ok(0), |from| from.parse());
    let from = from.map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page"))?;
    let query = match booking {
        Some(reference) => OwedQuery::Booking(booking_at(&call, &slug, &reference).await?),
        None => OwedQuery::Page { from, limit },
    };
    let page = read_current(&call, &venue, query).await?;
    let currency = &venue_catalogue(&call, &slug).await?.definition.currency;
    let data = page.owed.iter().map(|owed| {
        let is_card = owed.kind == OwedKind::BlockedGiftCard;
        OwedAmount {
            kind: owed.kind.into(),
            booking: (!is_card).then(|| reference::text(&slug, owed.number)),
            gift_card: is_card.then_some(owed.number),
            amount: Money::new(owed.amount, currency),
            since: owed.since.to_rfc3339(0),
        }
    });
    let list = OwedList {
        data: data.collect(),
        next_cursor: page.next.map(|next| paging::encode_cursor(&next.to_string())),
    };
    Ok(no_store(json(StatusCode::OK, &list)))
}

/// Record that an owed amount was paid, or will never be.
///
/// Hand out or take the money only after a 200: two counters cannot settle the same amount.
#[utoipa::path(
    post, path = "/v1/venues/{venue}/owed/{booking}/settle", tag = "counter", request_body = SettleOwed,
    params(
        ("booking" = String, Path, description = "Reference of the booking or order"),
        ("Idempotency-Key" = String, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = SettledAmount)),
)]
pub(crate) async fn settle(
    call: Call,
    PathParams((slug, reference)): PathParams<(String, String)>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let venue = venue(&call, &slug)?;
    let key = Key::required(&call.headers, &call.caller)?;
    let SettleOwed { method, drawer, amount } = body::read(&call.headers, &bytes)?;
    let currency = &venue_catalogue(&call, &slug).await?.definition.currency;
    let amount = amount.map(|amount| amount.positive(currency, "/amount")).transpose()?;
    let booking = booking_at(&call, &slug, &reference).await?;
    let mut fingerprint = Fingerprint::of("settle_owed");
    fingerprint
        .number(booking)
        .number(amount.unwrap_or(0) as u64)
        .number(method as u64);
    fingerprint.text(drawer.as_deref().unwrap_or_default());
    let by = way(&call, method, drawer)?;
    read_current(&call, &venue, OwedQuery::Booking(booking)).await?;
    let command = Command {
        key: Some(key.command(&call.caller, "settle_owed", venue.number)),
        fingerprint: fingerprint.hash64(),
        ..command(&venue, OwedCommand::Settle { booking, amount, by })
    };
    let instance = format!("/v1/venues/{slug}/owed/{}/settle", reference::text(&slug, booking));
    let applied = call.apply(&command, &instance, |_, _| "{booking}".to_owned()).await?;
    let Outcome::Owed(OwedOutcome::Settled { kind, amount, left }) = applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let settled = SettledAmount {
        kind: kind.into(),
        amount: Money::new(amount, currency),
        left: Money::new(left, currency),
    };
    Ok(no_store(applied.with_commit_headers(json(StatusCode::OK, &settled))))
}

fn way(call: &Call, method: SettlementMethod, drawer: Option<String>) -> Result<SettledBy, Problem> {
    let by = match (method, drawer) {
        (SettlementMethod::Cash, Some(drawer)) if is_slug(&drawer) => SettledBy::Counter(Payment::Cash { drawer }),
        (SettlementMethod::Cash, _) => return Err(body::invalid_field("/drawer", "cash needs the id of a drawer")),
        (_, Some(_)) => return Err(body::invalid_field("/drawer", "only cash has a drawer; omit the field")),
        (SettlementMethod::Card, None) => SettledBy::Counter(Payment::Card),
        (SettlementMethod::Transfer, None) => SettledBy::Transfer,
        (SettlementMethod::GiftCard, None) => SettledBy::GiftCard,
        (SettlementMethod::WrittenOff, None) => SettledBy::WrittenOff,
    };
    if call.caller.role() == Role::Counter && !matches!(by, SettledBy::Counter(_)) {
        let detail = "A counter settles amounts in cash or by card. The other ways need a manager.";
        return Err(Problem::new(Code::Forbidden, detail).issue("/method", "needs a manager"));
    }
    Ok(by)
}

fn venue(call: &Call, slug: &str) -> Result<VenueInfo, Problem> {
    let venue = call.venue(slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    call.needs(RULES_V4)?;
    Ok(venue)
}

/// The sequence number of the venue's booking with this reference.
async fn booking_at(call: &Call, slug: &str, reference: &str) -> Result<u64, Problem> {
    match find(call, reference, Some(slug)).await?.map(|found| found.answer) {
        Some(Answer::Booking(booking)) => Ok(booking.id.seq),
        _ => {
            let detail = "This is no reference. One looks like TIDES-7QK2-M9.";
            Err(Problem::new(Code::UnknownBooking, detail).issue("{booking}", "no such booking"))
        }
    }
}

fn command(venue: &VenueInfo, command: OwedCommand) -> Command {
    Command {
        key: None,
        fingerprint: 0,
        venue: venue.number,
        actor: None,
        operation: Operation::Owed(command),
    }
}

/// Answers a query after the venue has entered all journal lines that it has now.
async fn read_current(call: &Call, venue: &VenueInfo, query: OwedQuery) -> Result<OwedPage, Problem> {
    let query = Query::Owed {
        venue: venue.number,
        query,
    };
    let page = |answer| match answer {
        Answer::Owed(page) => Ok(page),
        _ => Err(unexpected_answer()),
    };
    let first = page(call.query(&query, venue.shard).await?.answer)?;
    if !first.is_behind {
        return Ok(first);
    }
    let half_time = Instant::now() + call.deadline.saturating_duration_since(Instant::now()) / 2;
    let update = command(venue, OwedCommand::Update);
    while Instant::now() < half_time {
        let submitted = call.state.backend.submit(&update, call.deadline).await;
        let reply = submitted.map_err(|error| call.query_problem(error))?.reply;
        if reply.outcome != Outcome::Owed(OwedOutcome::Updated { more: true }) {
            let answered = call.state.backend.query(&query, Some(reply.index), call.deadline).await;
            return page(answered.map_err(|error| call.query_problem(error))?.answer);
        }
    }
    Err(unavailable(
        "The venue is still reading its ledger. Send the request again: it continues where this one stopped.",
    ))
}
