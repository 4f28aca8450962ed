//! Cash drawers of a venue's counters: opened with a float (the cash that is in it), filled by sales, closed with a
//! count.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::is_slug;
use rotunda_booking::ledger::Account;
use rotunda_booking::outcome::{DrawerView, Outcome};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::staff::{StaffAnswer, StaffQuery};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, PathParams, json, query_json};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_front::{access, body};
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, Money};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::staff_queries::{self, RunningTakings, unexpected_answer};

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_DRAWER, routes!(list)) // GET /v1/venues/{venue}/drawers
        .route(access::SEE_DRAWER, routes!(get)) // GET /v1/venues/{venue}/drawers/{drawer}
        .route(access::DRAWERS, routes!(open)) // POST /v1/venues/{venue}/drawers/{drawer}/open
        .route(access::DRAWERS, routes!(close)) // POST /v1/venues/{venue}/drawers/{drawer}/close
}

/// An amount of money that was counted.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Counted {
    /// In minor units of the venue's currency.
    #[schema(minimum = 0, example = 10000)]
    amount: i64,
    /// The venue's currency, as an ISO 4217 code.
    #[schema(example = "EUR")]
    currency: String,
}

/// A drawer to open, with its float: the cash that is in it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OpenDrawer {
    /// Cash that is in the drawer.
    float: Counted,
}

/// A drawer to close, with the cash that was counted in it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CloseDrawer {
    /// Cash that was counted in the drawer.
    counted: Counted,
}

/// The state of a drawer.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum DrawerStatus {
    /// The drawer accepts cash.
    Open,
    /// The drawer was counted and closed.
    Closed,
}

/// A cash drawer.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Drawer<'a> {
    /// Id of the drawer.
    #[schema(example = "till-1")]
    drawer: &'a str,
    /// Venue id.
    venue: &'a str,
    status: DrawerStatus,
    /// When the drawer was last opened.
    #[schema(format = DateTime)]
    opened_at: String,
    /// When the drawer was closed; missing while it is open.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    closed_at: Option<String>,
    /// Cash in the drawer when it was opened.
    float: Money<'a>,
    /// Cash received since the drawer was opened.
    sales: Money<'a>,
    /// Cash refunded since the drawer was opened, for cancellations and exchanges; missing if there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    given_back: Option<Money<'a>>,
    /// Number of bookings that were paid into the drawer.
    bookings: u64,
    /// Cash that should be in the drawer: float and sales, minus refunds.
    expected: Money<'a>,
    /// Cash that was counted when the drawer was closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    counted: Option<Money<'a>>,
    /// `counted` minus `expected`; negative if cash is missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    difference: Option<Money<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of: Option<AsOf>,
}

/// The cash drawers of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Drawers<'a> {
    /// Venue id.
    venue: &'a str,
    /// The open drawers, then the closed ones with their last count, each by their opening, latest first. At most 200.
    drawers: Vec<Drawer<'a>>,
    today: CounterTakings<'a>,
    as_of: AsOf,
}

/// What all counters of a venue have taken since the midnight of the current service day, minus refunds.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CounterTakings<'a> {
    /// In cash.
    cash: Money<'a>,
    /// By card. These payments belong to no drawer.
    card: Money<'a>,
}

/// Declares a route that opens or closes a drawer.
macro_rules! change {
    ($(#[$doc:meta])* $name:ident $path:literal $body:ty, $read:expr) => {
        $(#[$doc])*
        #[utoipa::path(
            post, path = $path, tag = "counter", request_body = $body,
            params(
                ("drawer" = String, Path, pattern = "^[a-z0-9-]{1,40}$", description = "Id of the drawer: 1 to 40 characters a-z, 0-9 and -"),
                ("Idempotency-Key" = String, Header, description = "A new UUID for each request, and the same one for its retries"),
            ),
            responses((status = 200, body = Drawer)),
        )]
        pub(crate) async fn $name(
            call: Call,
            PathParams((slug, drawer)): PathParams<(String, String)>,
            bytes: Bytes,
        ) -> Result<Response, Problem> {
            let body: $body = body::read(&call.headers, &bytes)?;
            change_drawer(&call, &slug, drawer, stringify!($name), ($read)(body)).await
        }
    };
}

change! {
    /// Open a drawer with its float.
    open "/v1/venues/{venue}/drawers/{drawer}/open" OpenDrawer,
    |OpenDrawer { float }| Change { field: "/float", counted: float, make: |drawer, float| Operation::OpenDrawer { drawer, float } }
}

change! {
    /// Close a drawer with its count.
    ///
    /// A difference between the count and the expected cash is recorded in the ledger.
    close "/v1/venues/{venue}/drawers/{drawer}/close" CloseDrawer,
    |CloseDrawer { counted }| Change { field: "/counted", counted, make: |drawer, counted| Operation::CloseDrawer { drawer, counted } }
}

/// A change of a drawer, and the field of the body that has the amount.
struct Change {
    field: &'static str,
    counted: Counted,
    make: fn(String, i64) -> Operation,
}

async fn change_drawer(
    call: &Call,
    slug: &str,
    drawer: String,
    name: &'static str,
    change: Change,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let drawer = valid_drawer_id(drawer)?;
    let venue = call.venue(slug, "{venue}")?;
    let Change { field, counted, make } = change;
    let currency = venue_catalogue(call, slug).await?.definition.currency.clone();
    if counted.currency != currency {
        let detail = format!("the venue's currency is {currency}");
        return Err(body::invalid_field(format!("{field}/currency"), detail));
    }
    if counted.amount < 0 {
        let detail = "the amount must not be negative";
        return Err(body::invalid_field(format!("{field}/amount"), detail));
    }
    let operation = if name == "open" { "open-drawer" } else { "close-drawer" };
    let mut fingerprint = Fingerprint::of(operation);
    fingerprint.text(&drawer).number(counted.amount as u64);
    let instance = format!("/v1/venues/{slug}/drawers/{drawer}/{name}");
    let command = Command {
        key: Some(key.command(&call.caller, operation, venue.number)),
        fingerprint: fingerprint.hash64(),
        venue: venue.number,
        actor: None,
        operation: make(drawer, counted.amount),
    };
    let applied = call.apply(&command, &instance, |_, _| "{drawer}".to_owned()).await?;
    let Outcome::Drawer(view) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &drawer_json(slug, view, None))))
}

/// Get a drawer. If it is closed, the response has its last count.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/drawers/{drawer}", tag = "counter",
    params(("drawer" = String, Path, description = "Id of the drawer")),
    responses((status = 200, body = Drawer)),
)]
pub(crate) async fn get(
    call: Call,
    PathParams((slug, drawer)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = call.venue(&slug, "{venue}")?;
    let query = Query::Drawer {
        venue: venue.number,
        drawer: valid_drawer_id(drawer)?,
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::Drawer(view) = answered.answer else {
        return Err(Problem::new(
            Code::UnknownDrawer,
            "No drawer with this id was ever opened at the venue.",
        )
        .issue("{drawer}", "no such drawer"));
    };
    let (shard, index) = (answered.shard, answered.index);
    let as_of = AsOf::new(shard, index, None);
    Ok(query_json(shard, index, &drawer_json(&slug, &view, Some(as_of))))
}

/// List the cash drawers, with today's takings in cash and by card.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/drawers", tag = "counter",
    responses((status = 200, body = Drawers)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = staff_queries::venue(&call, &slug)?;
    let definition = &venue_catalogue(&call, &slug).await?.definition;
    let midnight =
        VenueClock::of(definition).and_then(|clock| clock.midnight(clock.service_day(call.state.backend.now())?));
    let since_midnight = [midnight.ok_or_else(|| unknown_zone(&slug))?, Timestamp(i64::MAX)];
    let mut takings = RunningTakings::default();
    takings.update(&call, &venue, &since_midnight).await?;
    let (StaffAnswer::Drawers(drawers), as_of) = staff_queries::send(&call, &venue, StaffQuery::Drawers).await? else {
        return Err(unexpected_answer());
    };
    let paid = |account| Money::new(takings.total().paid_to(account), &definition.currency);
    let body = Drawers {
        venue: &slug,
        drawers: drawers.iter().map(|view| drawer_json(&slug, view, None)).collect(),
        today: CounterTakings {
            cash: paid(Account::Cash),
            card: paid(Account::Card),
        },
        as_of,
    };
    Ok(query_json(venue.shard, body.as_of.index, &body))
}

fn valid_drawer_id(drawer: String) -> Result<String, Problem> {
    if is_slug(&drawer) {
        return Ok(drawer);
    }
    let detail = "a drawer's id has 1 to 40 of a-z, 0-9 and -";
    Err(Problem::new(Code::UnknownDrawer, format!("This cannot be a drawer: {detail}.")).issue("{drawer}", detail))
}

fn drawer_json<'a>(venue: &'a str, view: &'a DrawerView, as_of: Option<AsOf>) -> Drawer<'a> {
    let money = |amount| Money::new(amount, &view.currency);
    let expected = view.float.saturating_add(view.sales).saturating_sub(view.given_back);
    Drawer {
        drawer: &view.drawer,
        venue,
        status: if view.closed_at.is_some() {
            DrawerStatus::Closed
        } else {
            DrawerStatus::Open
        },
        opened_at: view.opened_at.to_rfc3339(0),
        closed_at: view.closed_at.map(|at| at.to_rfc3339(0)),
        float: money(view.float),
        sales: money(view.sales),
        given_back: (view.given_back != 0).then(|| money(view.given_back)),
        bookings: view.bookings,
        expected: money(expected),
        counted: view.counted.map(money),
        difference: view.counted.map(|counted| money(counted.saturating_sub(expected))),
        as_of,
    }
}
