//! Sets and erases a buyer's contact.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::CommandKey;
use rotunda_booking::orders::{OrderCommand, OrderId};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams};
use rotunda_front::problem::Problem;

use super::request::ContactRequest;
use super::view::Order;
use super::{apply, find, find_id, respond};

/// Set the buyer's contact.
///
/// Sets or replaces the e-mail address, in every state of the order. It is stored encrypted, and no response contains
/// it. With the address and the order's reference, the buyer can find lost tickets: `POST /v1/order-lookups`. If
/// the order has tickets and a relay sends mail, they are sent to the new address, at most five times for an order.
#[utoipa::path(
    put, path = "/v1/orders/{order}/contact", tag = "orders", request_body = ContactRequest,
    params(("order" = String, Path, description = "Order id. Staff may also use the reference")),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn set(call: Call, PathParams(order): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
    let ContactRequest { email, language } = body::read(&call.headers, &bytes)?;
    let order = find_id(&call, &order).await?;
    let contact = call.state.contacts.seal_at("", &email, &language.unwrap_or_default())?;
    let random = || u128::from(call.state.random.next_u64());
    let command = Command {
        // The cluster client repeats commands. Without a key, a late copy could bring back an address that was erased
        // or replaced since.
        key: Some(CommandKey((random() << 64 | random()).to_be_bytes())),
        fingerprint: 0,
        venue: order.venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::SetContact { order, contact })),
    };
    let changed = apply(&call, &command, "/v1/orders/{order}/contact").await?;
    respond(&call, StatusCode::OK, &changed).await
}

/// Erase the buyer's contact.
///
/// This also erases the recipient of the invoices.
/// The order and its tickets stay valid. Logs and backups keep the encrypted address until they are deleted. An order
/// without a contact is returned unchanged.
#[utoipa::path(
    delete, path = "/v1/orders/{order}/contact", tag = "orders",
    params(
        ("order" = String, Path, description = "Order id. Staff may also use the reference"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have an order with the same reference"),
    ),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn erase(call: Call, PathParams(order): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let OrderId { venue, seq, .. } = find(&call, &order, venue.as_deref()).await?.id;
    let command = Command {
        key: None,
        fingerprint: 0,
        venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::EraseContact { order: seq })),
    };
    let erased = apply(&call, &command, "/v1/orders/{order}/contact").await?;
    respond(&call, StatusCode::OK, &erased).await
}
