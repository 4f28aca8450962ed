//! Rebook: exchanges the places of a confirmed booking for others of the same venue, in one log entry.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, LineRequest, Operation};
use rotunda_booking::ids::{BookingId, SlotRef};
use rotunda_booking::outcome::{Outcome, RefusalCode, TicketStatus};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, no_store, raw_json};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use serde::Deserialize;
use utoipa::ToSchema;

use super::overrule::Overruling;
use super::payment::{Payment, payment_of};
use super::{HoldLine, fingerprint_line, json, line_field, line_requests};
use crate::views::Rebooked;

/// The new places: exactly one of `slot` and `lines`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Rebook {
    /// Move the whole booking to this slot, with the same units. If a unit requires a claim, use `lines`.
    #[schema(example = "general@2027-01-15T11:00+00:00")]
    slot: Option<String>,
    /// Replace all places of the booking by these.
    #[schema(min_items = 1)]
    lines: Option<Vec<HoldLine>>,
    /// A manager's reason, which the audit log keeps. With it, tickets can be moved also after their slot or scan.
    #[schema(min_length = 1, max_length = 200)]
    reason: Option<String>,
    /// With `reason`: ids of single tickets to be moved.
    #[schema(min_items = 1, max_items = 200)]
    tickets: Option<Vec<String>>,
    /// How a counter settles the price difference. Needs a token. By default, if staff exchange, the cash drawer that
    /// received the booking's cash settles it, if that drawer is open; otherwise the difference is recorded as owed.
    payment: Option<Payment>,
}

/// Exchange the places of a confirmed booking for others of the same venue.
///
/// The exchange succeeds completely or changes nothing. Visitors whose slot and unit stay the same keep their tickets,
/// and all others get new ones; the response has the old and the new tickets. An exchange is refused once a slot of the
/// booking has begun or one of its visitors was admitted, unless a manager gives a `reason`. The booking's `terms` bind a
/// buyer, and `difference` includes their fees.
#[utoipa::path(
    post, path = "/v1/bookings/{booking}/rebook", tag = "bookings", request_body = Rebook,
    params(
        ("booking" = String, Path, description = "Booking id"),
        ("Idempotency-Key" = String, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = Rebooked)),
)]
pub(crate) async fn rebook(
    call: Call,
    PathParams(booking): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let request: Rebook = body::read(&call.headers, &bytes)?;
    let (id, venue) = call.booking(&booking)?;
    let canonical = id.to_string();
    let mut fingerprint = Fingerprint::of("rebook");
    fingerprint.text(&canonical);
    let overruling = Overruling::read(&call, request.reason, request.tickets, &[id], &mut fingerprint)?;
    let (lines, by_slot) = match (request.slot, request.lines) {
        (Some(slot), None) => {
            let slot = slot.parse::<SlotRef>();
            let slot = slot.map_err(|error| body::invalid_field("/slot", error.to_string()))?;
            // The fingerprint covers the requested slot, not the resulting lines. When a retry arrives, the booking was
            // already exchanged and would give other lines, but it is still the same request.
            fingerprint.text("slot").text(&slot.to_text());
            (lines_moved_to(&call, id, &venue, &slot, &overruling).await?, true)
        }
        (None, Some(wanted)) => {
            let lines = line_requests(&call, wanted)?;
            fingerprint.text("lines").number(lines.len() as u64);
            lines.iter().for_each(|line| fingerprint_line(&mut fingerprint, line));
            (lines, false)
        }
        _ => {
            return Err(Problem::new(Code::InvalidBody, "Send either `slot` or `lines`.")
                .issue("", "exactly one of `slot` and `lines`"));
        }
    };
    let payment = request
        .payment
        .map(|payment| payment_of(&call, payment, &mut fingerprint))
        .transpose()?;
    let command = Command {
        key: Some(key.command(&call.caller, "rebook", venue.number)),
        fingerprint: fingerprint.hash64(),
        venue: venue.number,
        actor: None,
        operation: overruling.operation(Operation::Rebook {
            booking: id,
            nonce: call.state.random.next_u64(),
            lines,
            payment,
        }),
    };
    let pointer_of = |code, line| match code {
        RefusalCode::AlreadyAdmitted | RefusalCode::NotChangeable | RefusalCode::NotRefundable => {
            "{booking}".to_owned()
        }
        _ if by_slot => "/slot".to_owned(),
        code => format!("/lines/{line}{}", line_field(code)),
    };
    let instance = format!("/v1/bookings/{canonical}/rebook");
    let applied = call.apply(&command, &instance, pointer_of).await?;
    let Outcome::Rebooked { booking, difference } = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    if !applied.replayed {
        let tickets = booking.tickets.iter();
        let issued = tickets.filter(|ticket| ticket.status == TicketStatus::Valid).count() as u64;
        let channel = booking.channel.as_str();
        call.state.metrics.tickets_issued(&booking.venue, channel, issued);
    }
    let response = raw_json(StatusCode::OK, json::write_rebooked(booking, *difference));
    Ok(no_store(applied.with_commit_headers(response)))
}

/// The booking's current units, all moved to `slot`.
async fn lines_moved_to(
    call: &Call,
    id: BookingId,
    venue: &VenueInfo,
    slot: &SlotRef,
    overruling: &Overruling,
) -> Result<Vec<LineRequest>, Problem> {
    let answered = call.query(&Query::Booking { booking: id }, venue.shard).await?;
    let Answer::Booking(view) = answered.answer else {
        return Err(Problem::new(Code::UnknownBooking, "No booking has this id.").issue("{booking}", "no such booking"));
    };
    if overruling.has_tickets() {
        return Ok(overruling.lines_moved_to(&view, slot));
    }
    let mut moved: Vec<LineRequest> = Vec::with_capacity(view.lines.len());
    for line in view.lines.into_iter().filter(|line| !line.cancelled) {
        let line = line.moved_to(slot);
        match moved.iter_mut().find(|known| known.unit == line.unit) {
            Some(known) => known.quantity = known.quantity.saturating_add(line.quantity),
            None => moved.push(line),
        }
    }
    Ok(moved)
}
