//! Extends the time to pay an order. `rotunda_payments::Worker::extend_legs` explains the order of the steps.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::Command;
use rotunda_booking::goods::GoodRequest;
use rotunda_booking::ids::CommandKey;
use rotunda_booking::orders::OrderView;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::Problem;

use super::view::Order;
use super::{apply, cluster_problem, find, read, report, respond, time_left};
use crate::bookings::{EmptyBody, unpaid};

/// Extend the time to pay.
///
/// Holds the places of an open order for `hold_seconds` from now, at all its museums. Extensions do not add up, and an
/// order has ten. A retry with the same key does not count, and returns the order in its current state.
#[utoipa::path(
    post, path = "/v1/orders/{order}/extend", tag = "orders", request_body(content = Option<EmptyBody>),
    params(
        ("order" = String, Path, description = "Order id"),
        ("Idempotency-Key" = String, Header, description = "A new UUID for each extension, and the same one for its retries"),
    ),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn extend(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let EmptyBody {} = body::read_optional(&call.headers, &bytes)?;
    let found = find(&call, &order, None).await?;
    let command_key = key.command(&call.caller, "extend_order", found.id.venue);
    count_here(&call, &found, command_key).await?;
    let extended = call.state.worker.extend_legs(&found).await.map_err(cluster_problem)?;
    let extended = extended.map_err(|refusal| Problem::from_refusal(refusal, |_| "{order}".to_owned()))?;
    let mut fingerprint = Fingerprint::of("extend_order");
    fingerprint.text(&found.id.to_string());
    let command = Command {
        key: Some(command_key),
        fingerprint: fingerprint.hash64(),
        ..report(&call, found.id, extended)
    };
    let stored = apply(&call, &command, "/v1/orders/{order}/extend").await?;
    // The stored answer to an earlier attempt is out of date.
    let current = if stored.order.extensions > found.order.extensions {
        stored
    } else {
        read(&call, found.id).await?
    };
    respond(&call, StatusCode::OK, &current).await
}

/// Adds an order that another router placed to the caller's unpaid holds at this router. Otherwise an address could
/// place orders at one router and extend them at another, and no router would count them.
async fn count_here(call: &Call, order: &OrderView, key: CommandKey) -> Result<(), Problem> {
    let (record, unpaid_holds) = (&order.order, &call.state.unpaid_holds);
    let first = record.legs.first().and_then(|leg| leg.booking);
    let Some(booking) = first.filter(|_| record.can_be_extended(order.time)) else {
        return Ok(());
    };
    if !unpaid_holds.set_time_left(booking, time_left(call, order)) {
        let goods = Vec::from_iter(order.goods.iter().map(|held| GoodRequest {
            good: held.good.clone(),
            quantity: held.quantity,
            amount: None,
        }));
        let items = unpaid::items(call, order.id.venue, &goods).await?;
        let lines = record.legs.iter().flat_map(|leg| &leg.held_lines);
        let lines: Vec<_> = lines.map(|line| line.moved_to(&line.slot)).collect();
        unpaid::count(call, key, &lines, items)?;
        unpaid_holds.set_hold(key, booking, Some(i64::from(record.checkout_minutes) * 60_000));
    }
    Ok(())
}
