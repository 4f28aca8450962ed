//! Cancels an order that has its tickets: all of its lines, or some.

use std::collections::BTreeMap;

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::Command;
use rotunda_booking::goods;
use rotunda_booking::orders::{Cancellation, CancellationState, Instruction, OrderView, Report};
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, Refusal};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::worker::Reads;
use rotunda_protocol::version::RULES_V4;
use serde::Deserialize;
use utoipa::ToSchema;

use super::cancel_check::{check, refusal_to_split_bundle};
use super::counter::must_be_of_own_network;
use super::view::Order;
use super::{apply, cluster_problem, find, read, read_bookings, report, respond, respond_later};
use crate::bookings::overrule::Overruling;
use crate::bookings::payment::{Payment, payment_of};

const INSTANCE: &str = "/v1/orders/{order}/cancel";

/// What to cancel. Without a body the whole order is cancelled.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CancelOrder {
    /// Numbers of the lines to cancel, from 0, over all museums of the order, and from 64 for `goods`. Default: all
    /// lines and goods.
    #[schema(example = json!([0]), min_items = 1)]
    lines: Option<Vec<u16>>,
    /// A manager's reason, which the audit log keeps. With it, tickets can be refunded also after their slot or scan.
    #[schema(min_length = 1, max_length = 200)]
    reason: Option<String>,
    /// With `reason`: ids of single tickets to be refunded.
    #[schema(min_items = 1, max_items = 200)]
    tickets: Option<Vec<String>>,
    /// For an order that was paid at a counter: how staff hand out the refund. Default: as it was paid or last refunded.
    payment: Option<Payment>,
}

/// Cancel an order that has its tickets, or some of its lines.
///
/// Each museum cancels its places under the rules for bookings. The money goes back to where it came from: `refunds`,
/// `gift_cards` and `counter_payment` of the response say how much. If a museum refuses, the response names its reason,
/// and nothing is cancelled. A buyer cancels the tickets of a bundle at all its museums.
/// With status 202 a museum still has to cancel: send the request again after `Retry-After`, with the same key.
#[utoipa::path(
    post, path = "/v1/orders/{order}/cancel", tag = "orders", request_body(content = Option<CancelOrder>),
    params(
        ("order" = String, Path, description = "Order id"),
        ("Idempotency-Key" = String, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses(
        (status = 200, body = Order),
        (status = 202, body = Order, description = "A museum still has to cancel its places"),
    ),
)]
pub(crate) async fn cancel(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let CancelOrder {
        lines,
        reason,
        tickets,
        payment,
    } = body::read_optional(&call.headers, &bytes)?;
    let found = find(&call, &order, None).await?;
    let mut fingerprint = Fingerprint::of("cancel_order");
    fingerprint.text(&found.id.to_string());
    let bookings: Vec<_> = found.order.legs.iter().map_while(|leg| leg.booking).collect();
    let overruling = Overruling::read(&call, reason, tickets, &bookings, &mut fingerprint)?;
    let mut legs = match lines {
        None if overruling.has_tickets() => Vec::new(),
        _ => selected_legs(&found, lines.as_deref())?,
    };
    for (leg, booking) in (0..).zip(bookings) {
        let has_tickets = !overruling.requester(&call, booking).tickets().is_empty();
        if has_tickets && legs.iter().all(|(known, _)| *known != leg) {
            legs.push((leg, Vec::new()));
        }
    }
    let count = legs.len();
    for (leg, _) in &legs {
        must_be_of_own_network(&call, &found, *leg)?;
    }
    for line in lines.iter().flatten() {
        fingerprint.number(u64::from(*line));
    }
    let refund_by = payment.map(|payment| payment_of(&call, payment, &mut fingerprint));
    let (refund_by, fingerprint) = (refund_by.transpose()?, fingerprint.hash64());
    let command = |name, requested| {
        let requested = report(&call, found.id, requested);
        Command {
            key: Some(key.command(&call.caller, name, found.id.venue)),
            fingerprint,
            operation: overruling.operation(requested.operation),
            ..requested
        }
    };
    let pointer_of = |line| pointer(lines.as_deref(), line);
    let requested = if call.needs(RULES_V4).is_ok() {
        let check = check(&call, &found, &legs, &overruling).await?;
        Report::CancellationChecked { legs, refund_by, check }
    } else {
        if let Some(refusal) = refusal_to_split_bundle(&call, &found, &legs).await? {
            return Err(Problem::from_refusal(refusal, pointer_of));
        }
        if let Some(payment) = refund_by {
            apply(
                &call,
                &command("refund_order", Report::RefundAtCounter(payment)),
                INSTANCE,
            )
            .await?;
        }
        Report::CancellationRequested { legs }
    };
    // A retry gets the stored answer, in which the cancellations of this request are still the last ones.
    let applied = call
        .apply(&command("cancel_order", requested), INSTANCE, |_, line| {
            pointer_of(line)
        })
        .await?;
    let Outcome::Order(stored) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let known = stored.order.state.cancellations.len();
    let own = known.saturating_sub(count)..known;
    let current = read(&call, found.id).await?;
    let driven = call
        .state
        .worker
        .drive(current, Reads::Later)
        .await
        .map_err(cluster_problem)?;
    let cancellations = &driven.order.order.state.cancellations;
    let own_cancellations = cancellations.get(own.clone()).unwrap_or_default();
    let has = |state| own_cancellations.iter().any(|known| known.state == state);
    if has(CancellationState::Requested) {
        return respond_later(&call, &driven.order).await;
    }
    if !has(CancellationState::Void) {
        return respond(&call, StatusCode::OK, &driven.order).await;
    }
    let bookings = read_bookings(&call, &driven.order).await?;
    let mut refused = (own.start..).zip(own_cancellations).filter(|(_, cancellation)| {
        let booking = bookings.get(usize::from(cancellation.leg));
        cancellation.state == CancellationState::Void
            && !booking.is_some_and(|sold| was_cancelled(&sold.booking, cancellation))
    });
    if let Some((index, _)) = refused.next() {
        let mut refusals = driven.refusals.into_iter();
        let refusal = refusals.find(|(step, _)| *step == Instruction::CancelLeg(index as u16));
        let refusal = refusal.map(|(_, refusal)| (index, refusal));
        let problem = refused_cancellation(&driven.order, refusal, lines.as_deref());
        // A museum has changed its answer since the check, for example because a visitor has just entered.
        return Err(match has(CancellationState::Done) {
            true => problem.extension("partly_cancelled", true.into()),
            false => problem,
        });
    }
    // At one museum the places may have been cancelled before. The request still succeeds if another museum has
    // cancelled its places now.
    if has(CancellationState::Done) {
        return respond(&call, StatusCode::OK, &driven.order).await;
    }
    Err(Problem::new(
        Code::AlreadyCancelled,
        "All these places were cancelled before.",
    ))
}

/// Whether the museum had cancelled the lines of a cancellation before.
fn was_cancelled(booking: &BookingView, cancellation: &Cancellation) -> bool {
    if cancellation.has_tickets() {
        return false;
    }
    let is_cancelled = |line: &u16| match goods::index_of(*line) {
        Some(index) => booking.goods.get(index).is_some_and(|good| good.cancelled),
        None => booking.lines.get(usize::from(*line)).is_some_and(|line| line.cancelled),
    };
    booking.status == BookingStatus::Cancelled
        || !cancellation.lines.is_empty() && cancellation.lines.iter().all(is_cancelled)
}

/// The error with a museum's reason to refuse, and with pointers to the lines in the request. Reasons are not stored:
/// `refusal` is `None` in a retry, or if another worker sent the cancellation to the museum. Then the error says only
/// that a museum has refused.
fn refused_cancellation(order: &OrderView, refusal: Option<(usize, Refusal)>, lines: Option<&[u16]>) -> Problem {
    let Some((cancellation, refusal)) = refusal else {
        let detail = "A museum has refused to cancel its places, for example because a visitor was admitted or the visit \
                      has begun. Read the order: it shows what was cancelled.";
        return Problem::new(Code::OrderState, detail);
    };
    let leg = order.order.state.cancellations[cancellation].leg;
    let earlier = order.order.legs.iter().take(usize::from(leg));
    let first: u16 = earlier.map(|leg| leg.lines).sum();
    Problem::from_refusal(refusal, |line| pointer(lines, first + line))
}

/// The place in the request that names a line of the order.
fn pointer(lines: Option<&[u16]>, line: u16) -> String {
    let named = lines.and_then(|lines| lines.iter().position(|named| *named == line));
    named.map_or_else(|| "{order}".to_owned(), |at| format!("/lines/{at}"))
}

/// The legs that have the lines of a cancellation, with the lines' numbers in each leg. No numbers mean the whole leg.
fn selected_legs(order: &OrderView, lines: Option<&[u16]>) -> Result<Vec<(u16, Vec<u16>)>, Problem> {
    let legs = &order.order.legs;
    let Some(lines) = lines else {
        return Ok((0..legs.len() as u16).map(|leg| (leg, Vec::new())).collect());
    };
    if lines.is_empty() {
        let detail = "list at least one line, or omit `lines` to cancel the whole order";
        return Err(body::invalid_field("/lines", detail));
    }
    let count: usize = legs.iter().map(|leg| usize::from(leg.lines)).sum();
    let count = count + order.goods.len();
    if lines.len() > count {
        return Err(body::invalid_field(
            "/lines",
            format!("the order has only {count} lines"),
        ));
    }
    let mut selected: BTreeMap<u16, Vec<u16>> = BTreeMap::new();
    for (n, line) in lines.iter().enumerate() {
        if lines[..n].contains(line) {
            return Err(body::invalid_field(format!("/lines/{n}"), "this line occurs twice"));
        }
        // Goods belong to the first leg, and have the same numbers there.
        if goods::index_of(*line).is_some_and(|index| index < order.goods.len()) {
            selected.entry(0).or_default().push(*line);
            continue;
        }
        let mut first = 0;
        let leg = (0_u16..).zip(legs).find(|(_, leg)| {
            let is_here = *line < first + leg.lines;
            if !is_here {
                first += leg.lines;
            }
            is_here
        });
        let Some((leg, _)) = leg else {
            return Err(body::invalid_field(
                format!("/lines/{n}"),
                "the order has no such line; lines count from 0",
            ));
        };
        selected.entry(leg).or_default().push(line - first);
    }
    Ok(selected.into_iter().collect())
}
