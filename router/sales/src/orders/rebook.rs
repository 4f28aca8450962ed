//! Exchanges the places of an order at one museum for others there. If the new places cost more, the buyer pays the
//! difference first.

use std::collections::BTreeSet;

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, LineRequest};
use rotunda_booking::ids::{BookingId, SlotRef};
use rotunda_booking::orders::{
    ExchangeState, Instruction, LegQuote, LegReplyView, LegStep, OrderStatus, OrderView, Report,
};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::terms::Requester;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, json, no_store, unexpected_outcome};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::worker::Reads;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::counter::must_be_of_own_network;
use super::view::Order;
use super::{apply, cluster_problem, find, read, read_leg, report, respond, respond_later, take_leg_step};
use crate::bookings::overrule::Overruling;
use crate::bookings::{HoldLine, fingerprint_line, line_field, line_requests, unpaid};
use crate::views::Money;

/// The new places at one museum: exactly one of `slot`, `slots` and `lines`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RebookOrder {
    /// Venue id of the museum. Default: the only one of the order.
    #[schema(example = "lisbon-tides")]
    venue: Option<String>,
    /// Move all places at this museum to this slot. The tickets of a bundle keep their price. If a bundle has
    /// several products at this museum, only the tickets of the slot's product move.
    #[schema(example = "general@2027-01-15T11:00+00:00")]
    slot: Option<String>,
    /// For a bundle with several products at this museum: a slot for each product that moves.
    #[schema(min_items = 1)]
    slots: Option<Vec<String>>,
    /// Replace all places at this museum by these. Not for bundles.
    #[schema(min_items = 1)]
    lines: Option<Vec<HoldLine>>,
    /// A manager's reason, which the audit log keeps. With it, tickets can be moved also after their slot or scan.
    #[schema(min_length = 1, max_length = 200)]
    reason: Option<String>,
    /// With `reason`: ids of single tickets to be moved.
    #[schema(min_items = 1, max_items = 200)]
    tickets: Option<Vec<String>>,
    /// Only check the exchange, and return its difference in price. Changes nothing, and needs no `Idempotency-Key`.
    #[serde(default)]
    dry_run: bool,
}

/// The result of a dry run.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ExchangeQuote<'a> {
    /// What the buyer would have to pay; negative if money would be refunded.
    difference: Money<'a>,
    /// The fees of the terms, which `difference` includes. Missing if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    fee: Option<Money<'a>>,
}

/// The order or, with `dry_run`, the difference in price.
#[derive(Debug, Serialize, ToSchema)]
#[serde(untagged)]
pub(crate) enum RebookedOrder<'a> {
    #[expect(dead_code, reason = "it documents the response that `respond` writes")]
    Order(Box<Order<'a>>),
    Quote(ExchangeQuote<'a>),
}

/// Exchange the places of an order at one museum for others there.
///
/// The exchange succeeds completely or changes nothing. If the new places cost less, the difference is refunded. If
/// they cost more, the old tickets stay valid for now, and `exchange` of the response says what is due: begin a payment
/// as for a new order, or take it at a counter, and confirm the order afterwards. With status 202 the museum has not answered yet: send the
/// request again after `Retry-After`, with the same key.
#[utoipa::path(
    post, path = "/v1/orders/{order}/rebook", tag = "orders", request_body = RebookOrder,
    params(
        ("order" = String, Path, description = "Order id"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries. Required except with `dry_run`"),
    ),
    responses(
        (status = 200, body = RebookedOrder),
        (status = 202, body = Order, description = "The museum still has to exchange the places"),
    ),
)]
pub(crate) async fn rebook(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let request: RebookOrder = body::read(&call.headers, &bytes)?;
    let key = (!request.dry_run).then(|| Key::required(&call.headers, &call.caller));
    let key = key.transpose()?;
    let found = find(&call, &order, None).await?;
    let (leg, booking) = leg_at(&call, &found, request.venue.as_deref())?;
    must_be_of_own_network(&call, &found, leg)?;
    let mut fingerprint = Fingerprint::of("rebook_order");
    fingerprint.text(&found.id.to_string()).number(u64::from(leg));
    let overruling = Overruling::read(&call, request.reason, request.tickets, &[booking], &mut fingerprint)?;
    let (by_slot, slots) = match (request.slot, request.slots) {
        (slot, None) => (slot.is_some().then_some("/slot"), slot.map(|slot| vec![slot])),
        (None, Some(slots)) if found.order.bundle.is_some() && !slots.is_empty() => (Some("/slots"), Some(slots)),
        _ => {
            let detail = "it needs a bundle and at least one slot, and replaces `slot`";
            return Err(body::invalid_field("/slots", detail));
        }
    };
    let lines = match (by_slot.zip(slots), request.lines) {
        (Some((at, slots)), None) => {
            let slots: Result<Vec<SlotRef>, _> = slots.iter().map(|slot| slot.parse::<SlotRef>()).collect();
            let slots = slots.map_err(|error| body::invalid_field(at, error.to_string()))?;
            // Not the resulting lines: a retry after the exchange would give others.
            for slot in &slots {
                fingerprint.text("slot").text(&slot.to_text());
            }
            let lines = match &slots[..] {
                _ if !overruling.has_tickets() => lines_moved_to(&call, &found, booking, &slots, at).await?,
                [slot] => overruling.lines_moved_to(&read_leg(&call, booking).await?, slot),
                _ => return Err(body::invalid_field(at, "single tickets move to one slot; send `slot`")),
            };
            super::bundle_dates::check_exchange(&call, &found, booking.venue, &lines, at).await?;
            lines
        }
        (None, Some(_)) if found.order.bundle.is_some() => {
            let detail = "the tickets of a bundle can only be moved to other slots; send `slot` instead";
            return Err(body::invalid_field("/lines", detail));
        }
        (None, Some(wanted)) => {
            let lines = line_requests(&call, wanted)?;
            fingerprint.text("lines").number(lines.len() as u64);
            lines.iter().for_each(|line| fingerprint_line(&mut fingerprint, line));
            lines
        }
        _ => {
            return Err(Problem::new(Code::InvalidBody, "Send either `slot` or `lines`.")
                .issue("", "exactly one of `slot` and `lines`"));
        }
    };
    if !found.goods.is_empty() {
        let others = (0_u16..).zip(&found.order.legs).filter(|(other, _)| *other != leg);
        let others: usize = others.map(|(_, other)| usize::from(other.lines)).sum();
        super::request::must_leave_numbers_for_goods(others + lines.len())?;
    }
    let Some(key) = key else {
        return quote(
            &call,
            &found,
            booking,
            lines,
            overruling.requester(&call, booking),
            by_slot,
        )
        .await;
    };
    let command_key = key.command(&call.caller, "rebook_order", found.id.venue);
    let unpaid_holds = &call.state.unpaid_holds;
    unpaid::count(&call, command_key, &lines, 0)?;
    let requested = report(&call, found.id, Report::ExchangeRequested { leg, lines });
    let command = Command {
        key: Some(command_key),
        fingerprint: fingerprint.hash64(),
        operation: overruling.operation(requested.operation),
        ..requested
    };
    // A retry gets the stored answer, in which the exchange of this request is still the last one.
    let stored = apply(&call, &command, "/v1/orders/{order}/rebook").await;
    let stored = stored.inspect_err(|_| unpaid_holds.remove_refused(command_key))?;
    let index = stored.order.state.exchanges.len().saturating_sub(1);
    let current = read(&call, found.id).await?;
    let worker = &call.state.worker;
    let driven = worker.drive(current, Reads::Later).await.map_err(cluster_problem)?;
    match driven
        .order
        .order
        .state
        .exchanges
        .get(index)
        .map(|exchange| exchange.state)
    {
        Some(ExchangeState::Requested) => respond_later(&call, &driven.order).await,
        Some(ExchangeState::Unpaid) => {
            // Without the hold, the places could be sold out when the buyer has paid; the money would be returned.
            let held = worker.hold_for_exchange(driven.order).await.map_err(cluster_problem)?;
            let record = &held.order.exchanges[index];
            match record.held {
                Some(booking) => {
                    let time_to_pay = record.expires_at.0.saturating_sub(held.time.0);
                    unpaid_holds.set_hold(command_key, booking, Some(time_to_pay));
                }
                None => unpaid_holds.remove_refused(command_key),
            }
            respond(&call, StatusCode::OK, &held).await
        }
        Some(ExchangeState::Done) => {
            unpaid_holds.remove_refused(command_key);
            respond(&call, StatusCode::OK, &driven.order).await
        }
        Some(ExchangeState::Void) | None => {
            unpaid_holds.remove_refused(command_key);
            let mut refusals = driven.refusals.into_iter();
            let refusal = refusals.find(|(step, _)| *step == Instruction::ExchangeLeg(index as u16));
            Err(match refusal {
                Some((_, refusal)) => {
                    let code = refusal.code;
                    Problem::from_refusal(refusal, |line| pointer(code, line, by_slot))
                }
                // Reasons are not stored, so a retry gets none.
                None => Problem::new(
                    Code::OrderState,
                    "The museum has refused this exchange, or it was not paid in time. The old tickets are valid. To try \
                     again, send the request with a new Idempotency-Key.",
                ),
            })
        }
    }
}

/// Responds to a dry run. The museum's shard applies it as a command, so that the rules of a real exchange decide.
async fn quote(
    call: &Call,
    order: &OrderView,
    booking: BookingId,
    lines: Vec<LineRequest>,
    by: Requester,
    by_slot: Option<&str>,
) -> Result<Response, Problem> {
    let record = &order.order;
    if record.state.status != OrderStatus::Done {
        let detail = "The order has no tickets; only tickets can be exchanged.";
        return Err(Problem::new(Code::NotConfirmed, detail));
    }
    let mut holds = record.exchanges.iter().filter_map(|exchange| exchange.held);
    let leg = record.legs.iter().position(|leg| leg.booking == Some(booking));
    let step = LegStep::Quote(LegQuote {
        discounted: record.discounted_lines(leg.unwrap_or_default() as u16, &lines),
        lines,
        by,
        keeps_prices: record.bundle.is_some(),
        held: holds.rfind(|held| held.venue == booking.venue),
    });
    match take_leg_step(call, booking, step).await? {
        Outcome::Refused(refusal) => {
            let code = refusal.code;
            Err(Problem::from_refusal(refusal, |line| pointer(code, line, by_slot)))
        }
        Outcome::Leg(leg) => {
            let money = |amount| Money::new(amount, &order.currency);
            let (difference, fee) = match leg.reply {
                Some(LegReplyView::Quoted(difference)) => (money(difference), None),
                Some(LegReplyView::QuotedWithFee(difference, fee)) => (money(difference), Some(money(fee))),
                _ => return Err(unexpected_outcome(&Outcome::Leg(leg))),
            };
            let body = RebookedOrder::Quote(ExchangeQuote { difference, fee });
            Ok(no_store(json(StatusCode::OK, &body)))
        }
        other => Err(unexpected_outcome(&other)),
    }
}

fn pointer(code: RefusalCode, line: u16, by_slot: Option<&str>) -> String {
    match code {
        RefusalCode::AlreadyAdmitted | RefusalCode::NotChangeable | RefusalCode::NotRefundable => "{order}".to_owned(),
        code => by_slot.map_or_else(|| format!("/lines/{line}{}", line_field(code)), str::to_owned),
    }
}

/// The leg at a museum, with its booking.
fn leg_at(call: &Call, order: &OrderView, venue: Option<&str>) -> Result<(u16, BookingId), Problem> {
    let mut legs = (0_u16..).zip(&order.order.legs);
    let found = match venue {
        None if order.order.legs.len() > 1 => {
            let detail = "the order has several museums; name the one whose places you exchange";
            return Err(body::invalid_field("/venue", detail));
        }
        None => legs.next(),
        Some(venue) => {
            let number = call.shard_map()?.venue(venue).map(|venue| venue.number);
            legs.find(|(_, leg)| Some(leg.venue) == number)
        }
    };
    let (leg, record) = found.ok_or_else(|| body::invalid_field("/venue", "the order has no places at this museum"))?;
    let booking = record.booking.ok_or_else(|| {
        let detail = "The order has no tickets yet; only tickets can be exchanged.";
        Problem::new(Code::NotConfirmed, detail)
    })?;
    Ok((leg, booking))
}

/// The booking's lines, moved to `slots`, which the request has at `at`. In a bundle with several products, each slot
/// is for the lines of its own product.
async fn lines_moved_to(
    call: &Call,
    order: &OrderView,
    booking: BookingId,
    slots: &[SlotRef],
    at: &str,
) -> Result<Vec<LineRequest>, Problem> {
    let view = read_leg(call, booking).await?;
    let remaining = view.lines.iter().filter(|line| !line.cancelled);
    let mut products: BTreeSet<&str> = remaining.map(|line| line.slot.product.as_str()).collect();
    let by_product = order.order.bundle.is_some() && (products.len() > 1 || slots.len() > 1);
    if by_product && !slots.iter().all(|slot| products.remove(slot.product.as_str())) {
        return Err(body::invalid_field(
            at,
            "name only products that the order has at this museum, each once",
        ));
    }
    let target = |old: &SlotRef| {
        let new = slots.iter().find(|new| !by_product || new.product == old.product);
        new.unwrap_or(old).clone()
    };
    let lines = view.lines.into_iter().filter(|line| !line.cancelled);
    let moved = lines.map(|line| line.moved_to(&target(&line.slot)));
    Ok(moved.collect())
}
