//! Changes one slot: sets its capacity, or closes or reopens it.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation, SlotChange};
use rotunda_booking::ids::{CommandKey, SlotRef};
use rotunda_booking::outcome::{Outcome, SlotStatus, SlotView};
use rotunda_booking::staff::StaffSlot;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, json};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::venue_clock::HOUR;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::Slot;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::booked::{Booked, BookedSums, is_dry_run_if_mentioned};
use crate::staff_queries;

/// The change: exactly one of `capacity` and `closed`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Change {
    /// New number of places. If it is lower than the number of places already sold, sales stop, but no booking is
    /// cancelled.
    capacity: Option<u32>,
    /// `true` closes the slot for sale, `false` reopens it.
    closed: Option<bool>,
}

/// The slot after the change.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ChangedSlot<'a> {
    #[serde(flatten)]
    slot: Slot<'a>,
    /// Places in holds.
    held: u32,
    /// Places sold.
    confirmed: u32,
    /// Only in a dry run: by how many the places taken would exceed the capacity.
    #[serde(skip_serializing_if = "Option::is_none")]
    over: Option<u32>,
    /// Only in a dry run: who has booked the slot. The change cancels none of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    booked: Option<Booked>,
}

/// Change one slot.
#[utoipa::path(
    put, path = "/v1/admin/venues/{venue}/slots/{slot}", tag = "operator", request_body = Change,
    params(
        ("slot" = String, Path, description = "Slot id; `+` and `:` need no percent-encoding"),
        ("dry_run" = Option<bool>, Query, description = "`true` returns the slot as it would be and changes nothing. Its `vacancies` may be too high. Needs cluster version 7"),
        ("Idempotency-Key" = Option<String>, Header, description = "Optional. A retry with the same key gets the first response again"),
    ),
    responses((status = 200, body = ChangedSlot)),
)]
pub(crate) async fn change(
    call: Call,
    PathParams((slug, slot)): PathParams<(String, String)>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::of(&call.headers, &call.caller)?;
    let Change { capacity, closed } = body::read(&call.headers, &bytes)?;
    let (change, what, value) = match (capacity, closed) {
        (Some(capacity), None) => (SlotChange::Capacity(capacity), "capacity", u64::from(capacity)),
        (None, Some(closed)) => (SlotChange::Closed(closed), "closed", u64::from(closed)),
        _ => {
            return Err(Problem::new(Code::InvalidBody, "Send either `capacity` or `closed`.")
                .issue("", "exactly one of `capacity` and `closed`"));
        }
    };
    let venue = call.venue(&slug, "{venue}")?;
    let slot: SlotRef = slot.parse().map_err(|error| {
        Problem::new(Code::UnknownSlot, format!("There is no such slot: {error}.")).issue("{slot}", "no such slot")
    })?;
    if is_dry_run_if_mentioned(&call)? {
        return preview(&call, &slug, &slot, change).await;
    }
    let canonical = slot.to_string();
    let mut fingerprint = Fingerprint::of("change-slot");
    fingerprint.text(&canonical).text(what).number(value);
    // If the request has no idempotency key, the router creates a random one. Without any key, a retry by the router
    // could undo a change that was made in between.
    let key = key.map_or_else(
        || random_key(&call),
        |key| key.command(&call.caller, "change-slot", venue.number),
    );
    let command = Command {
        key: Some(key),
        fingerprint: fingerprint.hash64(),
        venue: venue.number,
        actor: None,
        operation: Operation::ChangeSlot { slot, change },
    };
    let instance = format!("/v1/admin/venues/{slug}/slots/{canonical}");
    let applied = call.apply(&command, &instance, |_, _| "{slot}".to_owned()).await?;
    let Outcome::SlotChanged(view) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &slot_json(view))))
}

async fn preview(call: &Call, slug: &str, slot: &SlotRef, change: SlotChange) -> Result<Response, Problem> {
    let venue = staff_queries::venue(call, slug)?;
    let slot = find(call, &venue, slot, "{slot}").await?;
    let booked = BookedSums::of(call, &venue, &[&slot], false).await?;
    let view = changed(&slot, change, call.state.backend.now());
    let body = ChangedSlot {
        over: Some(view.held.saturating_add(view.confirmed).saturating_sub(view.capacity)),
        booked: Some(booked.json(&venue_catalogue(call, slug).await?.definition.currency)),
        ..slot_json(&view)
    };
    Ok(json(StatusCode::OK, &body))
}

/// The slot after a change. The building or the guides are known to limit it only if they do so already.
fn changed(slot: &StaffSlot, change: SlotChange, now: Timestamp) -> SlotView {
    let before = &slot.view;
    let was_closed = before.status == SlotStatus::Closed;
    let (capacity, is_closed) = match change {
        SlotChange::Capacity(capacity) => (capacity, was_closed),
        SlotChange::Closed(false) if slot.closed => (before.capacity, slot.dropped || now >= before.end),
        SlotChange::Closed(closed) => (before.capacity, closed || was_closed),
    };
    let left = |capacity: u32| capacity.saturating_sub(before.held.saturating_add(before.confirmed));
    let vacancies = if is_closed {
        0
    } else if !was_closed && before.vacancies < left(before.capacity) {
        left(capacity).min(before.vacancies)
    } else {
        left(capacity)
    };
    let status = match before.status {
        _ if is_closed => SlotStatus::Closed,
        SlotStatus::NotOnSale => SlotStatus::NotOnSale,
        _ if vacancies == 0 => SlotStatus::SoldOut,
        _ if u64::from(vacancies) * 5 < u64::from(capacity) => SlotStatus::Limited,
        _ => SlotStatus::Available,
    };
    SlotView {
        status,
        capacity,
        vacancies,
        ..before.clone()
    }
}

/// Reads one slot. `pointer` says where the request names it.
pub(crate) async fn find(call: &Call, venue: &VenueInfo, slot: &SlotRef, pointer: &str) -> Result<StaffSlot, Problem> {
    // A slot after midnight belongs to the service day before.
    let date = date_of(slot.start, slot.offset_minutes);
    let (slots, _) = staff_queries::slots(call, venue, (date.plus_days(-1), date), false).await?;
    slots.into_iter().find(|known| known.view.slot == *slot).ok_or_else(|| {
        Problem::new(Code::UnknownSlot, format!("`{}` has no slot `{slot}`.", venue.slug))
            .issue(pointer, "no such slot")
    })
}

/// The date of an instant at this offset from UTC.
pub(crate) fn date_of(at: Timestamp, offset_minutes: i16) -> ServiceDay {
    let days = at.plus_minutes(offset_minutes.into()).0.div_euclid(24 * HOUR);
    ServiceDay(i32::try_from(days).unwrap_or_default())
}

fn slot_json(view: &SlotView) -> ChangedSlot<'_> {
    ChangedSlot {
        slot: Slot::new(view, None),
        held: view.held,
        confirmed: view.confirmed,
        over: None,
        booked: None,
    }
}

/// A random idempotency key.
pub(crate) fn random_key(call: &Call) -> CommandKey {
    let number = u128::from(call.state.random.next_u64()) << 64 | u128::from(call.state.random.next_u64());
    CommandKey(number.to_be_bytes())
}
