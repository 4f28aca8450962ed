//! Sets and erases a buyer's contact.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::CommandKey;
use rotunda_booking::orders::{Contact, OrderCommand, OrderId};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams};
use rotunda_front::problem::Problem;
use rotunda_protocol::version::RULES_V4;

use super::request::ContactRequest;
use super::view::Order;
use super::{apply, find, find_id, home_of, respond, unknown_order};

/// Set the buyer's contact.
///
/// Sets or replaces the e-mail address, in every state of the order. It is stored encrypted, and no response contains
/// it. With the address and the order's reference, the buyer can find lost tickets: `POST /v1/order-lookups`. If
/// the order has tickets and a relay sends mail, they are sent to the new address, at most five times for an order.
/// Without `language`, the contact keeps its language.
#[utoipa::path(
    put, path = "/v1/orders/{order}/contact", tag = "orders", request_body = ContactRequest,
    params(("order" = String, Path, description = "Order id. Staff may also use the reference")),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn set(call: Call, PathParams(order): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
    let ContactRequest { email, language } = body::read(&call.headers, &bytes)?;
    let order = find_id(&call, &order).await?;
    let (stored, revision) = read(&call, order).await?;
    let language = language.or_else(|| Some(call.state.contacts.open(&stored?)?.language));
    let contact = call.state.contacts.seal_at("", &email, &language.unwrap_or_default())?;
    // The cluster client repeats commands, and a late copy must not bring back an address that was erased or replaced
    // since. Before cluster version 8 only a key prevents that, at the price of a stored reply.
    let (key, operation) = match revision {
        Some(revision) => (
            None,
            OrderCommand::ReplaceContact {
                order,
                contact,
                revision,
            },
        ),
        None => {
            let random = || u128::from(call.state.random.next_u64());
            let key = CommandKey((random() << 64 | random()).to_be_bytes());
            (Some(key), OrderCommand::SetContact { order, contact })
        }
    };
    let command = Command {
        key,
        fingerprint: 0,
        venue: order.venue,
        actor: None,
        operation: Operation::Order(Box::new(operation)),
    };
    let changed = apply(&call, &command, "/v1/orders/{order}/contact").await?;
    respond(&call, StatusCode::OK, &changed).await
}

/// The order's contact and, from cluster version 8 on, its revision.
async fn read(call: &Call, order: OrderId) -> Result<(Option<Contact>, Option<u64>), Problem> {
    let query = match call.shard_map()?.cluster_version() >= RULES_V4 {
        true => Query::ContactRevision { order },
        false => Query::Contact { order },
    };
    match call.query(&query, home_of(call, order)?.shard).await?.answer {
        Answer::ContactRevision { contact, revision } => Ok((contact, Some(revision))),
        Answer::Contact(contact) => Ok((contact, None)),
        _ => Err(unknown_order("No order has this id.")),
    }
}

/// Erase the buyer's contact.
///
/// This also erases the recipient of the invoices, and the names and answers at all museums.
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
    crate::answers::erase_with_contact(&call, &erased).await?;
    respond(&call, StatusCode::OK, &erased).await
}
