//! Bookings: hold, read, extend, confirm, release and cancel. Each POST is one command under the caller's idempotency
//! key.

pub(crate) mod calendar;
mod choice;
pub mod fees;
mod json;
pub(crate) mod max_total;
pub(crate) mod overrule;
pub(crate) mod payment;
mod rebook;
pub mod reference;
pub(crate) mod terms;
pub(crate) mod unpaid;

use axum::body::Bytes;
use axum::response::{IntoResponse, Response};
use futures::FutureExt as _;
use http::header::LOCATION;
use http::{HeaderValue, StatusCode};
use rotunda_booking::command::{Channel, Command, HoldRequest, LineRequest, Operation};
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::ids::{BookingId, SlotRef};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::access;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, invalid_parameter, no_store, query_response, raw_json};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::sale_route::SaleHandlers;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use utoipa::ToSchema;
use utoipa_axum::routes;

use self::max_total::MaxTotal;
use self::overrule::Overruling;
use self::payment::{Payment, is_on_account, payment_of, sale_payment_of};
use crate::catalogue::goods::{self, NamedAmount, WantedGood};
use crate::channels;
use crate::views::{Booking, ChannelName};

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::HOLD, routes!(hold)) // POST /v1/bookings
        .route(access::SEE_BOOKING, routes!(get)) // GET /v1/bookings/{booking}
        .route(access::SEE_BOOKING, routes!(calendar::get)) // GET /v1/bookings/{booking}/calendar.ics
        .route(access::EXTEND, routes!(extend)) // POST /v1/bookings/{booking}/extend
        .route(access::CONFIRM, routes!(confirm)) // POST /v1/bookings/{booking}/confirm
        .route(access::RELEASE, routes!(release)) // POST /v1/bookings/{booking}/release
        .route(access::CANCEL, routes!(cancel)) // POST /v1/bookings/{booking}/cancel
        .route(access::REBOOK, routes!(rebook::rebook)) // POST /v1/bookings/{booking}/rebook
}

/// The handlers of hold and confirm, for the requests that bypass axum.
#[must_use]
pub fn sale_handlers() -> SaleHandlers {
    SaleHandlers {
        hold: |call, bytes| hold(call, bytes).map(IntoResponse::into_response).boxed(),
        confirm: |call, booking, bytes| {
            confirm(call, PathParams(booking), bytes)
                .map(IntoResponse::into_response)
                .boxed()
        },
    }
}

/// A hold to create.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Hold {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: String,
    /// The places to hold: at least one line, unless the request has `goods`.
    #[serde(default)]
    lines: Vec<HoldLine>,
    /// Items, donations and gift cards.
    #[serde(default)]
    goods: Vec<WantedGood>,
    /// The sales channel.
    #[serde(default)]
    channel: ChannelName,
    /// The price that the buyer has seen. If the booking costs more, it is refused and nothing is held.
    max_total: Option<MaxTotal>,
}

/// A quantity of one unit in one slot.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct HoldLine {
    /// Slot id, from the venue's availability.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: String,
    /// Unit id, from the venue's products.
    #[schema(example = "adult")]
    unit: String,
    /// Number of units.
    #[schema(minimum = 1)]
    quantity: u32,
    /// For a unit with `max_pax`: the persons on each ticket. Default: the unit's `pax`.
    pax: Option<u32>,
    /// For a unit with `suggested_price`: the price of each ticket. Default and minimum: its price in availability.
    amount: Option<NamedAmount>,
    /// For a unit that `requires` something of the visitor, such as a membership: a signed claim (`RC1:...`) from the
    /// organisation that issues these. The router accepts claims signed with the keys in its configuration.
    claim: Option<String>,
}

impl HoldLine {
    pub(crate) fn new(
        slot: String,
        unit: String,
        quantity: u32,
        pax: Option<u32>,
        amount: Option<NamedAmount>,
        claim: Option<String>,
    ) -> Self {
        Self {
            slot,
            unit,
            quantity,
            pax,
            amount,
            claim,
        }
    }
}

/// An empty JSON object. The route needs no further data.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Nothing)]
pub struct EmptyBody {}

/// Hold places.
///
/// Holds all places of the request or none. Confirm the hold before `expires_at`, or its places are released. If the
/// request is refused, `errors` says which lines are the reason and how many places are left.
#[utoipa::path(
    post, path = "/v1/bookings", tag = "bookings", request_body = Hold,
    params(("Idempotency-Key" = String, Header, description = "A new random UUID for each hold, and the same one for its retries. Without a token, a key that is not a random UUID is accepted only from the address that used it first")),
    responses(
        (status = 201, body = Booking, description = "The places are held until `expires_at`", headers(
            ("Location" = String, description = "Path of the booking"),
            ("Rotunda-Commit" = String, description = "Commit token, `<shard>:<index>`. A read that sends it sees at least this write"),
            ("Idempotency-Replayed" = String, description = "`true` if this repeats the response to an earlier request with the same key"),
        )),
    ),
)]
pub(crate) async fn hold(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let hold: Hold = body::read(&call.headers, &bytes)?;
    let venue = call.venue(&hold.venue, "/venue")?;
    let lines = if hold.lines.is_empty() && !hold.goods.is_empty() {
        Vec::new()
    } else {
        line_requests(&call, hold.lines)?
    };
    let channel: Channel = hold.channel.into();
    channels::check(&call, channel)?;
    if let Some(line) = lines.first() {
        // The overview page shows the slots that are requested most.
        let hot_slots = &call.state.hot_slots;
        hot_slots.record_holds(venue.number.0, &line.slot, 1, || line.slot.to_text());
    }
    let mut extras = goods::extras(&call, &venue, hold.goods, !lines.is_empty()).await?;

    let mut fingerprint = Fingerprint::of("hold");
    fingerprint.number(channel as u64).number(lines.len() as u64);
    for line in &lines {
        fingerprint_line(&mut fingerprint, line);
    }
    goods::fingerprint_goods(&mut fingerprint, extras.as_deref());
    if let Some(max_total) = hold.max_total {
        fingerprint.text("max_total").number(max_total.amount as u64);
        max_total.add_to(extras.get_or_insert_default(), &call, &venue).await?;
    }
    // The fingerprint has the channel as it was named: the catalogue may change before a retry.
    let channel = match channels::is_permitted(&call, channel) {
        true => channel,
        false => Box::pin(channels::of_unproven_kiosk(&call, vec![&venue])).await?,
    };
    let command_key = key.command(&call.caller, "hold", venue.number);
    let items = match &extras {
        Some(extras) => Box::pin(unpaid::items(&call, venue.number, &extras.goods)).await?,
        None => 0,
    };
    unpaid::count(&call, command_key, &lines, items)?;
    let unpaid_holds = &call.state.unpaid_holds;
    let command = Command {
        key: Some(command_key),
        // The response contains the booking's id, which gives access to the booking. So a key that could be guessed is
        // bound to the caller's IP network.
        fingerprint: key.bind_to_network(&call.caller, fingerprint.hash64()),
        venue: venue.number,
        actor: None,
        operation: Operation::hold(
            HoldRequest {
                secret: call.state.random.next_u64(),
                channel,
                lines,
            },
            extras,
        ),
    };
    let submitted = apply_to_booking(&call, &command, StatusCode::CREATED, "/v1/bookings").await;
    if let Err(problem) = &submitted
        // After these errors there may be a hold under this key.
        && !matches!(
            problem.code(),
            Code::OutcomeUnknown | Code::Internal | Code::IdempotencyKeyReused
        )
    {
        unpaid_holds.remove_refused(command_key);
    }
    let (mut response, id) = submitted.map_err(|problem| explain_reused_key(&call, &key, problem))?;
    let mut location = String::with_capacity("/v1/bookings/0000040000002R8J6HB6F25E4VT9Y".len());
    location.push_str("/v1/bookings/");
    id.push_text(&mut location);
    if let Ok(location) = HeaderValue::try_from(location) {
        response.headers_mut().insert(LOCATION, location);
    }
    Ok(response)
}

/// Says more about a reused key if the key could have been guessed.
pub(crate) fn explain_reused_key(call: &Call, key: &Key, problem: Problem) -> Problem {
    match problem.code() {
        Code::IdempotencyKeyReused if !call.caller.has_token() && !key.is_random() => Problem::new(
            Code::IdempotencyKeyReused,
            "This idempotency key was already used, for another request or from another address. Callers without a \
             token are identified by their key alone. A key that is not a random UUID could be guessed, so it is \
             accepted only from the address that used it first. Nothing was changed. Use a new random UUID for a new \
             request.",
        )
        .issue("Idempotency-Key:", "already used, and not a random UUID"),
        _ => problem,
    }
}

/// Get a booking.
///
/// The venue's staff (counter, manager, operator) can also use the booking's reference. Upper or lower case, spaces and
/// missing hyphens make no difference.
#[utoipa::path(
    get, path = "/v1/bookings/{booking}", tag = "bookings",
    params(
        ("booking" = String, Path, description = "Booking id. Staff may also use the reference"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have a booking with the same reference"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses((status = 200, body = Booking)),
)]
pub(crate) async fn get(call: Call, PathParams(booking): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let found = if call.caller.role().is_staff() {
        reference::find(&call, &booking, venue.as_deref()).await?
    } else {
        None
    };
    let answered = match found {
        Some(found) => found,
        None => {
            if venue.is_some() {
                return Err(invalid_parameter(
                    "venue",
                    "it is only for references; a booking id already identifies its venue",
                ));
            }
            let (id, venue) = call.booking(&booking)?;
            call.query(&Query::Booking { booking: id }, venue.shard).await?
        }
    };
    match answered.answer {
        Answer::Booking(view) => {
            call.state.unpaid_holds.update(&view);
            let response = raw_json(StatusCode::OK, json::write(&view));
            Ok(query_response(answered.shard, answered.index, response))
        }
        _ => Err(Problem::new(Code::UnknownBooking, "No booking has this id.").issue("{booking}", "no such booking")),
    }
}

/// What to cancel. Without a body the whole booking is cancelled.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Cancel {
    /// Numbers of the lines to cancel: from 0 for `lines`, from 64 for `goods`. The remaining lines must be a valid
    /// booking by themselves. Default: all lines and goods.
    #[schema(example = json!([0, 2]), min_items = 1)]
    lines: Option<Vec<u16>>,
    /// A manager's reason, which the audit log keeps. With it, tickets can be refunded also after their slot or scan.
    #[schema(min_length = 1, max_length = 200)]
    reason: Option<String>,
    /// With `reason`: ids of single tickets to be refunded.
    #[schema(min_items = 1, max_items = 200)]
    tickets: Option<Vec<String>>,
    /// How a counter refunds the money. Needs a token. By default, if staff cancel, a cash payment is refunded from the
    /// cash drawer that received it, if that drawer is open; any other refund is recorded as owed.
    payment: Option<Payment>,
}

/// Details of a confirmation.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Confirm {
    /// How the visitor paid at a counter. Needs a token.
    payment: Option<Payment>,
}

/// Declares a route that changes one booking.
macro_rules! change {
    ($(#[$doc:meta])* $name:ident $path:literal $body:ty, $prepare:expr) => {
        $(#[$doc])*
        #[utoipa::path(
            post, path = $path, tag = "bookings", request_body(content = Option<$body>),
            params(
                ("booking" = String, Path, description = "Booking id"),
                ("Idempotency-Key" = String, Header, description = "A new UUID for each request, and the same one for its retries"),
            ),
            responses((status = 200, body = Booking)),
        )]
        pub(crate) async fn $name(
            call: Call,
            PathParams(booking): PathParams<String>,
            bytes: Bytes,
        ) -> Result<Response, Problem> {
            change_booking(&call, &booking, &bytes, stringify!($name), $prepare).await
        }
    };
}

change! {
    /// Extend a hold.
    ///
    /// The time limit of the hold starts again. A hold can be extended three times.
    extend "/v1/bookings/{booking}/extend" EmptyBody, |_: &Call, EmptyBody {}, booking, _: &mut Fingerprint| {
        Ok(Operation::Extend { booking })
    }
}

change! {
    /// Confirm a hold: buy its places.
    ///
    /// The response has a ticket for each person. A hold can be confirmed until the cluster has recorded its expiry,
    /// which happens shortly after `expires_at`. A counter says how the visitor paid: in cash into an open drawer, by
    /// card, or both. A reseller can buy on account. If the venue requires payment, all others place an order instead. A
    /// booking with a gift card always needs a payment, and only staff can sell it on account.
    confirm "/v1/bookings/{booking}/confirm" Confirm, |call: &Call, confirm: Confirm, booking, fingerprint| {
        let nonce = call.state.random.next_u64();
        if is_on_account(call, confirm.payment.as_ref())? {
            fingerprint.text("account");
            return Ok(Operation::Order(Box::new(OrderCommand::SellOnAccount { booking, nonce })));
        }
        let payment = confirm.payment.map(|payment| sale_payment_of(call, payment, fingerprint)).transpose()?;
        Ok(Operation::Confirm { booking, nonce, payment })
    }
}

change! {
    /// Release a hold.
    release "/v1/bookings/{booking}/release" EmptyBody, |_: &Call, EmptyBody {}, booking, _: &mut Fingerprint| {
        Ok(Operation::Release { booking })
    }
}

change! {
    /// Cancel a confirmed booking, or some of its lines.
    ///
    /// The places become available again, the tickets become void, and the sale is reversed. A cancelled line remains
    /// in the booking with `cancelled: true`, so that the other lines keep their numbers. A booking cannot be cancelled
    /// once a visitor was admitted. Once a slot has begun, only staff may cancel, and only within `void_minutes` of the
    /// sale.
    ///
    /// The booking's `terms` bind a buyer, and may keep a fee. A manager who gives a `reason` can refund any ticket.
    ///
    /// Staff can cancel goods at any time. A buyer can cancel them only together with all remaining tickets, and not if
    /// they were paid at a counter. A gift card that was used cannot be cancelled.
    cancel "/v1/bookings/{booking}/cancel" Cancel, |call: &Call, cancel: Cancel, booking, fingerprint| {
        let lines = cancel.lines.map(|lines| selected_lines(lines, fingerprint)).transpose()?;
        let payment = cancel.payment.map(|payment| payment_of(call, payment, fingerprint)).transpose()?;
        let overruling = Overruling::read(call, cancel.reason, cancel.tickets, &[booking], fingerprint)?;
        Ok(overruling.operation(Operation::Cancel { booking, lines: lines.unwrap_or_default(), payment }))
    }
}

/// Handles a request that changes one booking.
async fn change_booking<B: DeserializeOwned + Default>(
    call: &Call,
    booking: &str,
    bytes: &[u8],
    operation: &'static str,
    prepare: impl FnOnce(&Call, B, BookingId, &mut Fingerprint) -> Result<Operation, Problem>,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let body = body::read_optional(&call.headers, bytes)?;
    let (id, venue) = call.booking(booking)?;
    let canonical = id.to_string();
    let mut fingerprint = Fingerprint::of(operation);
    fingerprint.text(&canonical);
    let prepared = prepare(call, body, id, &mut fingerprint)?;
    let command = Command {
        key: Some(key.command(&call.caller, operation, venue.number)),
        fingerprint: fingerprint.hash64(),
        venue: venue.number,
        actor: None,
        operation: prepared,
    };
    let instance = format!("/v1/bookings/{canonical}/{operation}");
    apply_to_booking(call, &command, StatusCode::OK, &instance)
        .await
        .map(|(response, _)| response)
}

/// Maximum number of lines that a cancellation may name: more than any booking has.
const MAX_NAMED_LINES: usize = 1_000;

fn selected_lines(lines: Vec<u16>, fingerprint: &mut Fingerprint) -> Result<Vec<u16>, Problem> {
    let wrong = |detail: &str| body::invalid_field("/lines", detail);
    if lines.is_empty() {
        return Err(wrong(
            "list at least one line, or omit `lines` to cancel the whole booking",
        ));
    }
    if lines.len() > MAX_NAMED_LINES {
        return Err(wrong("no booking has that many lines"));
    }
    for (n, line) in lines.iter().enumerate() {
        if lines[..n].contains(line) {
            return Err(body::invalid_field(format!("/lines/{n}"), "this line occurs twice"));
        }
        fingerprint.number(u64::from(*line));
    }
    Ok(lines)
}

/// Sends the command and renders the resulting booking.
async fn apply_to_booking(
    call: &Call,
    command: &Command,
    success: StatusCode,
    instance: &str,
) -> Result<(Response, BookingId), Problem> {
    let pointer_of = |code, line| match &command.operation {
        // The refusal names lines of the booking. Point to where the request lists them, if it does.
        Operation::Cancel { lines, .. } => match lines.iter().position(|named| *named == line) {
            Some(at) => format!("/lines/{at}"),
            None => "{booking}".to_owned(),
        },
        Operation::Overrule(_) => "{booking}".to_owned(),
        _ => goods::pointer(code, line).unwrap_or_else(|| format!("/lines/{line}{}", line_field(code))),
    };
    let applied = call.apply(command, instance, pointer_of).await?;
    let Outcome::Booking(view) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let unpaid_holds = &call.state.unpaid_holds;
    match (&command.operation, command.key) {
        (Operation::Hold(_) | Operation::HoldWith(..), Some(key)) => unpaid_holds.set_booking(key, view),
        (Operation::Extend { .. }, _) => unpaid_holds.extended(view),
        _ => unpaid_holds.update(view),
    }
    if matches!(command.operation, Operation::Confirm { .. } | Operation::Order(_)) && !applied.replayed {
        let tickets = (view.tickets.len() + view.passes().count()) as u64;
        call.state
            .metrics
            .tickets_issued(&view.venue, view.channel.as_str(), tickets);
    }
    let response = applied.with_commit_headers(raw_json(success, json::write(view)));
    Ok((no_store(response), view.id))
}

/// The field of a line that a refusal is about, as the end of a JSON pointer.
pub(crate) fn line_field(code: RefusalCode) -> &'static str {
    match code {
        RefusalCode::SoldOut | RefusalCode::QuantityOutOfRange => "/quantity",
        RefusalCode::InvalidAmount => "/amount",
        RefusalCode::UnknownUnit | RefusalCode::NotAccompanied => "/unit",
        RefusalCode::UnknownSlot
        | RefusalCode::UnknownProduct
        | RefusalCode::SlotInPast
        | RefusalCode::SlotClosed
        | RefusalCode::NoticeTooShort
        | RefusalCode::NotOnSale => "/slot",
        _ => "",
    }
}

/// Adds a line to the fingerprint. Of a claim, only the verified content is added, such as `membership:4711`: the
/// visitor may renew the signed claim between a request and its retry.
pub(crate) fn fingerprint_line(fingerprint: &mut Fingerprint, line: &LineRequest) {
    fingerprint
        .text(&line.slot.product)
        .number(line.slot.start.0 as u64)
        .number(line.slot.offset_minutes as u64)
        .text(&line.unit)
        .number(u64::from(line.quantity));
    if let Some(claim) = &line.claim {
        fingerprint.text("claim").text(claim);
    }
}

/// Converts the lines of a booking for the booking rules, and verifies their claims.
pub(crate) fn line_requests(call: &Call, lines: Vec<HoldLine>) -> Result<Vec<LineRequest>, Problem> {
    must_fit_into_a_booking(lines.len())?;
    parse_lines(call, lines)
}

/// Refuses what the shard would refuse, so that a large request does not reach its log.
pub(crate) fn must_fit_into_a_booking(lines: usize) -> Result<(), Problem> {
    if lines <= usize::from(FIRST_LINE) {
        return Ok(());
    }
    let detail = format!("A booking has at most {FIRST_LINE} lines. Make several bookings.");
    Err(Problem::new(Code::TooLarge, detail).issue("/lines", "too many lines"))
}

/// Like [`line_requests`], for the lines of several bookings.
pub(crate) fn parse_lines(call: &Call, lines: Vec<HoldLine>) -> Result<Vec<LineRequest>, Problem> {
    if lines.is_empty() {
        return Err(
            Problem::new(Code::InvalidBody, "A booking needs at least one line.").issue("/lines", "at least one line")
        );
    }
    let mut issues = Vec::new();
    let mut unproven = Vec::new();
    let mut requests = Vec::with_capacity(lines.len());
    for (n, line) in lines.into_iter().enumerate() {
        body::must_be_an_id(&line.unit, || format!("/lines/{n}/unit"))?;
        let claim = line
            .claim
            .map(|claim| call.state.claim_keys.verified(&claim))
            .transpose();
        match (line.slot.parse::<SlotRef>(), claim) {
            (Ok(slot), Ok(claim)) => requests.push(LineRequest {
                slot,
                unit: choice::chosen_unit(call, n, line.unit, line.pax, line.amount.as_ref())?,
                quantity: line.quantity,
                claim,
            }),
            (Err(error), _) => issues.push(Issue::new(format!("/lines/{n}/slot"), error.to_string())),
            (Ok(_), Err(error)) => unproven.push(Issue::new(format!("/lines/{n}/claim"), error.to_string())),
        }
    }
    if issues.is_empty() && !unproven.is_empty() {
        return Err(Problem::new(Code::InvalidClaim, "A claim in the booking is not valid.").issues(unproven));
    }
    if issues.is_empty() {
        Ok(requests)
    } else {
        Err(Problem::new(
            Code::InvalidBody,
            "A slot id is invalid. A valid one looks like `general@2027-01-15T10:00+00:00`.",
        )
        .issues(issues))
    }
}
