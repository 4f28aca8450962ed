//! Cash drawers of a venue's counters: opened with a float (the cash that is in it), filled by sales, emptied into
//! the safe, closed with a count.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::is_slug;
use rotunda_booking::ledger::Account;
use rotunda_booking::money::Payable;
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
use rotunda_protocol::version::RULES_V4;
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
        .route(access::DRAWERS, routes!(put_in)) // POST /v1/venues/{venue}/drawers/{drawer}/put-in
        .route(access::DRAWERS, routes!(take_out)) // POST /v1/venues/{venue}/drawers/{drawer}/take-out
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

impl Counted {
    /// The amount, which must not be negative. `field` is where the request has it.
    fn checked(&self, currency: &str, field: &str) -> Result<i64, Problem> {
        if self.currency != currency {
            let detail = format!("the venue's currency is {currency}");
            return Err(body::invalid_field(format!("{field}/currency"), detail));
        }
        if self.amount < 0 {
            let detail = "the amount must not be negative";
            return Err(body::invalid_field(format!("{field}/amount"), detail));
        }
        Ok(self.amount)
    }

    /// Like [`Counted::checked`], and refuses zero.
    pub(crate) fn positive(&self, currency: &str, field: &str) -> Result<i64, Problem> {
        match self.checked(currency, field)? {
            0 => Err(body::invalid_field(
                format!("{field}/amount"),
                "the amount must be more than zero",
            )),
            amount => Ok(amount),
        }
    }
}

/// Cash that goes into a drawer or out of it without a sale.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MoveCash {
    amount: Counted,
    /// The reason, for the audit log.
    #[serde(default)]
    #[schema(max_length = 60, example = "to the safe")]
    note: String,
}

/// Maximum number of characters of a note.
const MAX_NOTE: usize = 60;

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
    /// Cash that was put in without a sale, minus what was taken out; missing if that is zero.
    #[serde(skip_serializing_if = "Option::is_none")]
    moved: Option<Money<'a>>,
    /// Payments and refunds in cash are rounded to a multiple of this, halves up. Missing if it is one minor unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    smallest_coin: Option<Money<'a>>,
    /// Number of bookings that were paid into the drawer.
    bookings: u64,
    /// Cash that should be in the drawer: float, sales and `moved`, minus refunds.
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

/// Declares a route that changes a drawer. `$read` gets the body, the drawer's id and the venue's currency.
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
            change_drawer(&call, &slug, drawer, $path, |drawer, currency| ($read)(body, drawer, currency)).await
        }
    };
}

change! {
    /// Open a drawer with its float.
    open "/v1/venues/{venue}/drawers/{drawer}/open" OpenDrawer,
    |OpenDrawer { float }, drawer, currency| Ok(Operation::OpenDrawer { drawer, float: float.checked(currency, "/float")? })
}

change! {
    /// Close a drawer with its count.
    ///
    /// A difference between the count and the expected cash is recorded in the ledger.
    close "/v1/venues/{venue}/drawers/{drawer}/close" CloseDrawer,
    |CloseDrawer { counted }, drawer, currency| Ok(Operation::CloseDrawer { drawer, counted: counted.checked(currency, "/counted")? })
}

change! {
    /// Put cash into an open drawer without a sale, such as change from the safe.
    put_in "/v1/venues/{venue}/drawers/{drawer}/put-in" MoveCash,
    |moved, drawer, currency| move_cash(moved, drawer, currency, 1)
}

change! {
    /// Take cash out of an open drawer without a refund, such as notes for the safe.
    take_out "/v1/venues/{venue}/drawers/{drawer}/take-out" MoveCash,
    |moved, drawer, currency| move_cash(moved, drawer, currency, -1)
}

fn move_cash(
    MoveCash { amount, note }: MoveCash,
    drawer: String,
    currency: &str,
    sign: i64,
) -> Result<Operation, Problem> {
    if note.chars().count() > MAX_NOTE || note.contains(char::is_control) {
        return Err(body::invalid_field(
            "/note",
            format!("write one line of at most {MAX_NOTE} characters"),
        ));
    }
    let amount = sign * amount.positive(currency, "/amount")?;
    Ok(Operation::MoveCash { drawer, amount, note })
}

async fn change_drawer(
    call: &Call,
    slug: &str,
    drawer: String,
    path: &str,
    read: impl FnOnce(String, &str) -> Result<Operation, Problem>,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let drawer = valid_drawer_id(drawer)?;
    let venue = call.venue(slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    let change = read(drawer.clone(), &venue_catalogue(call, slug).await?.definition.currency)?;
    let (operation, amount) = match &change {
        Operation::OpenDrawer { float, .. } => ("open-drawer", *float),
        Operation::CloseDrawer { counted, .. } => ("close-drawer", *counted),
        Operation::MoveCash { amount, .. } => call.needs(RULES_V4).map(|()| ("move-cash", *amount))?,
        _ => return Err(Problem::new(Code::Internal, "This is no change of a drawer.")),
    };
    let mut fingerprint = Fingerprint::of(operation);
    fingerprint.text(&drawer).number(amount as u64);
    let instance = path.replace("{venue}", slug).replace("{drawer}", &drawer);
    let command = Command {
        key: Some(key.command(&call.caller, operation, venue.number)),
        fingerprint: fingerprint.hash64(),
        venue: venue.number,
        actor: None,
        operation: change,
    };
    let applied = call.apply(&command, &instance, |_, _| "{drawer}".to_owned()).await?;
    let Outcome::Drawer(view) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &drawer_json(call, slug, view, None))))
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
    Ok(query_json(shard, index, &drawer_json(&call, &slug, &view, Some(as_of))))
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
        drawers: drawers
            .iter()
            .map(|view| drawer_json(&call, &slug, view, None))
            .collect(),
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

fn drawer_json<'a>(call: &Call, venue: &'a str, view: &'a DrawerView, as_of: Option<AsOf>) -> Drawer<'a> {
    let money = |amount| Money::new(amount, &view.currency);
    let expected = view
        .float
        .saturating_add(view.sales)
        .saturating_sub(view.given_back)
        .saturating_add(view.moved);
    let coin = Payable::of(&view.currency).coin;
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
        moved: (view.moved != 0).then(|| money(view.moved)),
        smallest_coin: (coin > 1 && call.needs(RULES_V4).is_ok()).then(|| money(coin)),
        bookings: view.bookings,
        expected: money(expected),
        counted: view.counted.map(money),
        difference: view.counted.map(|counted| money(counted.saturating_sub(expected))),
        as_of,
    }
}
