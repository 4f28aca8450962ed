//! Places orders. An order is placed in several steps, one for each museum. A retry with the same idempotency key
//! continues where the first attempt stopped.

use axum::body::Bytes;
use axum::response::Response;
use http::header::{LOCATION, RETRY_AFTER};
use http::{HeaderValue, StatusCode};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::goods::merged_fees;
use rotunda_booking::ids::CommandKey;
use rotunda_booking::orders::{
    Event, LegProgress, LegStep, NewLeg, NewOrder, OrderCommand, OrderId, OrderView, Report,
};
use rotunda_booking::outcome::Outcome;
use rotunda_front::body;
use rotunda_front::call::{Call, json, no_store};
use rotunda_front::idempotency::Key;
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::worker::Reads;
use rotunda_protocol::version::ORDERS;
use serde_json::json;
use sha2::{Digest, Sha256};

use super::request::{self, NewOrderRequest, WantedLeg};
use super::view::Order;
use super::{cluster_problem, count_hold, take_leg_step};
use crate::bookings::{explain_reused_key, unpaid};

/// Place an order.
///
/// Holds places at one or several museums, all of them or none, until `expires_at`. Then create a payment, let the
/// buyer pay, and confirm the order. An order for places that cost nothing only needs the confirmation.
///
/// Name either a `bundle` with its `units` and one slot for each of its museums, or single `lines`. `goods` adds
/// items, donations and gift cards of the first museum; with `venue`, an order may have only goods.
#[utoipa::path(
    post, path = "/v1/orders", tag = "orders", request_body = NewOrderRequest,
    params(("Idempotency-Key" = String, Header, description = "A new random UUID for each order, and the same one for its retries")),
    responses(
        (status = 201, body = Order, description = "The places are held until `expires_at`", headers(
            ("Location" = String, description = "Path of the order"),
        )),
    ),
)]
pub(crate) async fn place(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let key = Key::required(&call.headers, &call.caller)?;
    let request: NewOrderRequest = body::read(&call.headers, &bytes)?;
    let wanted = request::read(&call, request).await?;
    let (home, others) = wanted.legs.split_first().ok_or_else(request::nothing_ordered)?;

    let command_key = key.command(&call.caller, "order", home.venue.number);
    let goods = home.places.extras.as_ref().map_or(&[][..], |extras| &extras.goods[..]);
    let items = unpaid::items(&call, home.venue.number, goods).await?;
    let lines = wanted.legs.iter().flat_map(|leg| &leg.places.hold.lines);
    unpaid::count(&call, command_key, lines, items)?;
    let unpaid_holds = &call.state.unpaid_holds;
    let command = Command {
        key: Some(command_key),
        // The response contains the order's id, which gives access to the order; see `idempotency`.
        fingerprint: key.bind_to_network(&call.caller, wanted.fingerprint),
        venue: home.venue.number,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::Place(NewOrder {
            secret: call.state.random.next_u64(),
            places: home.places.clone(),
            others: others.iter().map(|leg| leg.venue.number).collect(),
            contact: wanted.contact,
        }))),
    };
    let mut applied = call
        .apply(&command, "/v1/orders", |code, line| home.pointer(code, line))
        .await
        .inspect_err(|problem| {
            // After these errors there may be an order under this key.
            if !matches!(
                problem.code(),
                Code::OutcomeUnknown | Code::Internal | Code::IdempotencyKeyReused
            ) {
                unpaid_holds.remove_refused(command_key);
            }
        })
        .map_err(|problem| explain_reused_key(&call, &key, problem))?;
    let Outcome::Order(placed) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let mut order = (**placed).clone();
    if let Some(booking) = order.order.legs[0].booking {
        let time_to_pay = order.order.expires_at.0.saturating_sub(order.order.created_at.0);
        unpaid_holds.set_hold(command_key, booking, Some(time_to_pay));
    }
    for (leg, wanted) in (1_u16..).zip(others) {
        applied.replayed &= hold_leg(&call, &mut order, leg, wanted).await?;
    }
    if let Some(max) = wanted.max_total
        && order.order.state.total() > max
    {
        release_now(&call, order.id).await?;
        let detail = "The order costs more than `max_total`; `total` has the present price. Nothing is held.";
        let total = json!({ "amount": order.order.state.total(), "currency": order.currency });
        return Err(Problem::new(Code::PriceChanged, detail)
            .issue("/max_total/amount", "less than the present price")
            .extension("total", total));
    }
    // As of the time when it was placed, so that a retry gets the same `expires_in`.
    let body = Order::new(&call, &order, &[], order.time);
    let mut response = no_store(applied.with_commit_headers(json(StatusCode::CREATED, &body)));
    if let Ok(location) = HeaderValue::try_from(format!("/v1/orders/{}", order.id)) {
        response.headers_mut().insert(LOCATION, location);
    }
    Ok(response)
}

/// Holds the places of a further leg and enters them in `order`. Returns whether an earlier attempt had held them. If
/// the museum refuses, releases the order and returns the museum's refusal.
///
/// `order` stays as it was placed, whatever has happened to it since, so that a retry gets the same response.
async fn hold_leg(call: &Call, order: &mut OrderView, leg: u16, wanted: &WantedLeg) -> Result<bool, Problem> {
    let command = Command {
        // Derived from the order, so that a retry of the request, through any router, is the same command.
        key: Some(leg_key(&order.id, leg)),
        fingerprint: 0,
        venue: wanted.venue.number,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::HoldLeg(NewLeg {
            order: order.id,
            leg,
            currency: order.currency.clone(),
            until: order.order.expires_at,
            places: wanted.places.clone(),
        }))),
    };
    let applied = match call
        .apply(&command, "/v1/orders", |code, line| wanted.pointer(code, line))
        .await
    {
        Ok(applied) => applied,
        // The venue may hold the places. A retry of the request finds out.
        Err(problem) if problem.code().retryable() || problem.code().status() >= 500 => {
            return Err(half_placed(&problem));
        }
        Err(problem) => {
            release_now(call, order.id).await?;
            return Err(problem);
        }
    };
    let Outcome::Booking(booking) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let fees = merged_fees(&booking.goods);
    if !fees.is_empty() {
        let held = Report::FeesHeld {
            leg,
            fees: fees.clone(),
        };
        call.state
            .worker
            .report(order.id, held)
            .await
            .map_err(cluster_problem)?;
    }
    let total = booking.total;
    let held = Report::LegHeld {
        leg,
        booking: booking.id,
        total,
        lines: booking.lines.clone(),
    };
    let current = call
        .state
        .worker
        .report(order.id, held)
        .await
        .map_err(cluster_problem)?;
    let known = current.order.state.legs.get(usize::from(leg));
    if known.is_some_and(|leg| leg.progress == LegProgress::Returned) {
        // A late retry: the order has ended. If its end came before this hold, nothing else would return the places.
        take_leg_step(call, booking.id, LegStep::Return).await?;
    }
    if let Some(record) = order.order.legs.get_mut(usize::from(leg)) {
        (record.booking, record.lines) = (Some(booking.id), booking.lines.len() as u16);
        record.held_lines.clone_from(&booking.lines);
        record.held_fees = fees;
    }
    order.order.state.apply(Event::LegHeld { leg, total });
    Ok(applied.replayed)
}

/// The error if it is unknown whether a further museum holds its places. Replaces the detail of `problem`, which can
/// say that nothing was changed.
fn half_placed(problem: &Problem) -> Problem {
    let detail = "Some museums hold their places, and another one has not answered. Send the request again with the same \
                  Idempotency-Key: it continues where this one stopped.";
    Problem::new(problem.code(), detail).header(RETRY_AFTER, HeaderValue::from_static("1"))
}

fn leg_key(order: &OrderId, leg: u16) -> CommandKey {
    let digest = Sha256::new()
        .chain_update(b"rotunda leg of an order 1")
        .chain_update(order.venue.0.to_be_bytes())
        .chain_update(order.seq.to_be_bytes())
        .chain_update(order.secret.to_be_bytes())
        .chain_update(leg.to_be_bytes())
        .finalize();
    let mut key = [0; 16];
    key.copy_from_slice(&digest[..16]);
    CommandKey(key)
}

async fn release_now(call: &Call, order: OrderId) -> Result<(), Problem> {
    let worker = &call.state.worker;
    let released = worker.report(order, Report::Released).await.map_err(cluster_problem)?;
    let driven = worker.drive(released, Reads::Later).await.map_err(cluster_problem)?;
    count_hold(call, &driven.order);
    Ok(())
}
