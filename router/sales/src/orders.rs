//! Orders: places at one or several museums that are paid together. This file reads and releases them, and contains the
//! functions that all routes of orders share.
//!
//! An order's *home* is its first museum, whose shard stores the order. Each of its bookings is a *leg*. See
//! `rotunda_booking::orders`.

mod bundle_dates;
mod calendar;
pub(crate) mod cancel;
mod cancel_check;
pub(crate) mod contact;
mod counter;
pub(crate) mod debits;
mod debits_view;
pub(crate) mod extend;
pub(crate) mod lookup;
pub mod payments;
pub(crate) mod place;
pub(crate) mod rebook;
mod refund_terms;
mod request;
pub mod view;

use std::time::Duration;

use axum::body::Bytes;
use axum::response::Response;
use futures::future::try_join_all;
use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::{ExchangeState, LegStep, OrderCommand, OrderId, OrderStatus, OrderView, Report};
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::ticket_key;
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store, unavailable};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, body};
use rotunda_payments::worker::{ClusterError, Reads};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::ORDERS;
use utoipa_axum::routes;

pub(crate) use self::counter::must_be_of_own_network;
use self::view::{Order, SoldLeg};
use crate::bookings::{EmptyBody, reference};

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::HOLD, routes!(place::place)) // POST /v1/orders
        .route(access::SEE_BOOKING, routes!(get)) // GET /v1/orders/{order}
        .route(access::SEE_BOOKING, routes!(calendar::get)) // GET /v1/orders/{order}/calendar.ics
        .route(access::FIND_ORDER, routes!(lookup::lookup)) // POST /v1/order-lookups
        .route(access::EXTEND, routes!(extend::extend)) // POST /v1/orders/{order}/extend
        .route(access::HOLD, routes!(payments::begin)) // POST /v1/orders/{order}/payments
        .route(access::CONFIRM, routes!(payments::confirm)) // POST /v1/orders/{order}/confirm
        .route(access::RELEASE, routes!(release)) // POST /v1/orders/{order}/release
        .route(access::CANCEL, routes!(cancel::cancel)) // POST /v1/orders/{order}/cancel
        .route(access::REBOOK, routes!(rebook::rebook)) // POST /v1/orders/{order}/rebook
        .route(access::SET_CONTACT, routes!(contact::set)) // PUT /v1/orders/{order}/contact
        .route(access::ERASE_CONTACT, routes!(contact::erase)) // DELETE /v1/orders/{order}/contact
        .route(access::WEBHOOK, routes!(payments::webhook)) // POST /v1/payment-webhooks/{provider}
        .route(access::CONFIRM, routes!(debits::gift_card)) // POST /v1/orders/{order}/gift-cards
        .route(access::CONFIRM, routes!(debits::promo_code)) // POST /v1/orders/{order}/promo-code
        .route(access::CONFIRM, routes!(debits::remove_gift_card)) // DELETE /v1/orders/{order}/gift-cards/{last4}
        .route(access::CONFIRM, routes!(debits::remove_promo_code)) // DELETE /v1/orders/{order}/promo-code
}

/// The time now, for comparison with the order's times. Log time stands still while a shard is idle, and after a jump of
/// a node's clock it is ahead of this router's.
fn now(call: &Call, order: &OrderView) -> Timestamp {
    order.time.max(call.state.backend.now())
}

/// The time that an open order has left.
fn time_left(call: &Call, order: &OrderView) -> Duration {
    let left = order.order.expires_at.0.saturating_sub(now(call, order).0);
    Duration::from_millis(u64::try_from(left).unwrap_or_default())
}

/// Updates the caller's unpaid holds: an extended order counts until its new deadline. An order that is not open any
/// more, and holds for exchanges that have ended, are removed.
fn count_hold(call: &Call, order: &OrderView) {
    if let Some(booking) = order.order.legs.first().and_then(|leg| leg.booking) {
        if order.order.state.status != OrderStatus::Open {
            call.state.unpaid_holds.end(booking);
        } else if order.order.extensions > 0 {
            call.state.unpaid_holds.set_time_left(booking, time_left(call, order));
        }
    }
    let exchanges = order.order.state.exchanges.iter().zip(&order.order.exchanges);
    let ended = exchanges.filter(|(exchange, _)| exchange.state >= ExchangeState::Done);
    ended
        .filter_map(|(_, record)| record.held)
        .for_each(|held| call.state.unpaid_holds.end(held));
}

/// Get an order.
///
/// The venue's staff can also use the order's reference.
#[utoipa::path(
    get, path = "/v1/orders/{order}", tag = "orders",
    params(
        ("order" = String, Path, description = "Order id. Staff may also use the reference"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have an order with the same reference"),
    ),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn get(call: Call, PathParams(order): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let order = find(&call, &order, venue.as_deref()).await?;
    respond(&call, StatusCode::OK, &order).await
}

/// Release an order that is not paid.
///
/// The places become available again. A payment that arrives later is returned.
#[utoipa::path(
    post, path = "/v1/orders/{order}/release", tag = "orders", request_body(content = Option<EmptyBody>),
    params(("order" = String, Path, description = "Order id")),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn release(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let EmptyBody {} = body::read_optional(&call.headers, &bytes)?;
    let id = find(&call, &order, None).await?.id;
    let command = report(&call, id, Report::Released);
    let released = apply(&call, &command, "/v1/orders/{order}/release").await?;
    let driven = call
        .state
        .worker
        .drive(released, Reads::Later)
        .await
        .map_err(cluster_problem)?;
    respond(&call, StatusCode::OK, &driven.order).await
}

/// A command that reports something about an order on behalf of the caller.
fn report(call: &Call, order: OrderId, report: Report) -> Command {
    Command {
        key: None,
        fingerprint: 0,
        venue: order.venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::Report {
            order,
            nonce: call.state.random.next_u64(),
            report,
        })),
    }
}

/// Applies a command of an order for the caller, with the access rules and the quota of its home. `instance` is the
/// path template of the route.
pub async fn apply(call: &Call, command: &Command, instance: &'static str) -> Result<OrderView, Problem> {
    let applied = call.apply(command, instance, |_, _| "{order}".to_owned()).await?;
    match applied.outcome {
        Outcome::Order(view) => Ok(*view),
        _ => Err(applied.unexpected_outcome()),
    }
}

/// Finds an order by its id or, for staff, by its reference. `venue` tells equal references of several venues apart.
pub async fn find(call: &Call, text: &str, venue: Option<&str>) -> Result<OrderView, Problem> {
    call.needs_for("Orders", ORDERS)?;
    if call.caller.role().is_staff()
        && let Some(found) = find_reference(call, text, venue).await?
    {
        return Ok(found);
    }
    if venue.is_some() {
        let detail = "it is only for references; an order's id already identifies its venue";
        return Err(invalid_parameter("venue", detail));
    }
    let id: OrderId = text
        .parse()
        .map_err(|_| unknown_order("This is not the id of an order."))?;
    read(call, id).await
}

/// Like [`find`], for a request that needs only the id. A buyer's order is not read, so it may not exist.
async fn find_id(call: &Call, text: &str) -> Result<OrderId, Problem> {
    match text.parse() {
        Ok(id) if !call.caller.role().is_staff() => {
            call.needs_for("Orders", ORDERS)?;
            home_of(call, id).map(|_| id)
        }
        _ => Ok(find(call, text, None).await?.id),
    }
}

/// `None` if the text is not a reference.
async fn find_reference(call: &Call, text: &str, venue: Option<&str>) -> Result<Option<OrderView>, Problem> {
    let found = reference::find(call, text, venue).await;
    let found = found.map_err(|problem| match problem.code() {
        Code::UnknownBooking => unknown_order("No order at the token's venues has this reference."),
        _ => problem,
    })?;
    let Some(Answer::Booking(booking)) = found.as_ref().map(|found| &found.answer) else {
        return Ok(None);
    };
    let BookingId { venue, seq, .. } = booking.id;
    let query = Query::OrderNumber { venue, seq };
    let shard = found.as_ref().map_or(0, |found| found.shard);
    match call.query(&query, shard).await?.answer {
        Answer::Order(order) => Ok(Some(*order)),
        _ => Err(unknown_order(
            "The booking with this reference belongs to no order, or is not its first one.",
        )),
    }
}

async fn read(call: &Call, id: OrderId) -> Result<OrderView, Problem> {
    let venue = home_of(call, id)?;
    let answered = call.query(&Query::Order { order: id }, venue.shard).await?;
    match answered.answer {
        Answer::Order(order) => Ok(*order),
        _ => Err(unknown_order("No order has this id.")),
    }
}

fn home_of(call: &Call, id: OrderId) -> Result<VenueInfo, Problem> {
    let venue = call.shard_map()?.venue_no(id.venue).cloned();
    venue.ok_or_else(|| unknown_order("No order has this id."))
}

fn unknown_order(detail: &'static str) -> Problem {
    Problem::new(Code::UnknownOrder, detail).issue("{order}", "no such order")
}

/// The error if the cluster did not answer a step of the order. The order's task is recorded, so a worker repeats the
/// step later.
fn cluster_problem(error: ClusterError) -> Problem {
    tracing::debug!(%error, "a step of an order failed");
    unavailable(
        "A museum's shard did not answer in time. The order is safe: send the request again, or read the order.",
    )
}

/// Sends a step to a leg. The caller has checked the token.
async fn take_leg_step(call: &Call, booking: BookingId, step: LegStep) -> Result<Outcome, Problem> {
    let command = Command {
        key: None,
        fingerprint: 0,
        venue: booking.venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::Leg { booking, step })),
    };
    let submitted = call.state.backend.submit(&command, call.deadline).await;
    Ok(submitted.map_err(|error| call.query_problem(error))?.reply.outcome)
}

/// The booking of a leg. A caller who may change the order may see all its bookings, whatever the token's venues are.
async fn read_leg(call: &Call, booking: BookingId) -> Result<BookingView, Problem> {
    let answered = call
        .state
        .backend
        .query(&Query::Booking { booking }, None, call.deadline)
        .await;
    match answered.map_err(|error| call.query_problem(error))?.answer {
        Answer::Booking(view) => Ok(view),
        _ => Err(unknown_order("The museum does not know this order's booking.")),
    }
}

/// The bookings of the legs, up to the first whose museum holds no places.
async fn read_legs(call: &Call, order: &OrderView) -> Result<Vec<BookingView>, Problem> {
    let bookings: Vec<BookingId> = order.order.legs.iter().map_while(|leg| leg.booking).collect();
    let reads: Vec<_> = bookings.into_iter().map(|booking| read_leg(call, booking)).collect();
    try_join_all(reads).await
}

/// The bookings of an order at all museums that hold places, with the QR codes of their tickets.
async fn read_bookings(call: &Call, order: &OrderView) -> Result<Vec<SoldLeg>, Problem> {
    let read = |booking| async move {
        // Without the check of the token's venues: a caller who may change the order may see all its bookings.
        let query = Query::SignedBooking { booking };
        let answered = call.state.backend.query(&query, None, call.deadline).await;
        Ok::<_, Problem>(match answered.map_err(|error| call.query_problem(error))?.answer {
            Answer::SignedBooking { booking, payloads } => {
                let codes = payloads
                    .iter()
                    .map(|payload| payload.as_deref().map(ticket_key::to_text));
                Some(SoldLeg {
                    booking,
                    codes: codes.collect(),
                })
            }
            _ => None,
        })
    };
    let reads: Vec<_> = order
        .order
        .legs
        .iter()
        .filter_map(|leg| leg.booking)
        .map(read)
        .collect();
    Ok(try_join_all(reads).await?.into_iter().flatten().collect())
}

/// The response with an order. If the order has its tickets, reads its bookings at all museums, to show the tickets.
pub async fn respond(call: &Call, status: StatusCode, order: &OrderView) -> Result<Response, Problem> {
    count_hold(call, order);
    let bookings = if view::has_tickets(order) {
        read_bookings(call, order).await?
    } else {
        Vec::new()
    };
    let body = Order::new(call, order, &bookings, now(call, order));
    Ok(no_store(json(status, &body)))
}

/// The response while a museum or the provider has not finished yet: 202 with `Retry-After`.
async fn respond_later(call: &Call, order: &OrderView) -> Result<Response, Problem> {
    let mut response = respond(call, StatusCode::ACCEPTED, order).await?;
    response
        .headers_mut()
        .insert(RETRY_AFTER, HeaderValue::from_static("1"));
    Ok(response)
}
