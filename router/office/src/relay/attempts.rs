//! Shows the last attempts of a sink, and the events that it has not delivered.

use std::cmp::Reverse;

use axum::response::Response;
use http::StatusCode;
use rotunda_booking::relay::{Attempt, AttemptResult, RelayAnswer, RelayQuery, Undelivered};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store};
use rotunda_front::paging;
use rotunda_front::problem::Problem;
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;

use super::sinks::FoundSink;
use super::{join_bounded, query};
use crate::events::{FeedEventType, global_id};

/// Default and maximum length of each of the two lists.
const DEFAULT_LIMIT: u32 = 100;
const MAX_LIMIT: u32 = 1_000;

/// The last attempts of a sink, and what it has not delivered.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Attempts {
    /// The attempts, newest first. For each venue, the last 50 successful and the last 50 failed ones are kept.
    data: Vec<AttemptJson>,
    /// The events that wait for a retry or are parked, by venue and number.
    undelivered: Vec<UndeliveredEvent>,
    /// Whether `limit` has cut off one of the lists.
    has_more: bool,
}

/// An attempt to deliver an event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Attempt)]
pub(crate) struct AttemptJson {
    /// Id of the event, as in the header `webhook-id`. For a broker: of the last event in the batch.
    #[schema(example = "museums:lisbon-tides:17")]
    event: String,
    #[serde(rename = "type")]
    kind: FeedEventType,
    /// Venue id.
    venue: String,
    /// Reference of the booking or order.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "TIDES-7QK2-M9")]
    booking: Option<String>,
    /// When the attempt began, by the relay's clock.
    #[schema(format = DateTime)]
    at: String,
    /// How long it took, in milliseconds.
    duration_ms: u32,
    /// The status code of HTTP or SMTP; null if the receiver did not respond.
    status: Option<u16>,
    /// `delivered`, `failed` (there will be another attempt) or `parked` (there will be none until a replay).
    #[schema(example = "failed")]
    result: &'static str,
    /// What went wrong.
    detail: String,
}

/// An event that was not delivered.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct UndeliveredEvent {
    /// Id of the event.
    #[schema(example = "museums:lisbon-tides:17")]
    event: String,
    /// Venue id.
    venue: String,
    /// Number of failed attempts since the last replay.
    attempts: u8,
    /// `waiting` or `parked`.
    #[schema(example = "waiting")]
    state: &'static str,
    /// The earliest time of the next attempt; null if the event is parked. An event also waits for earlier ones of its
    /// booking.
    #[schema(format = DateTime)]
    next_attempt_at: Option<String>,
}

/// List a subscription's last attempts.
#[utoipa::path(
    get, path = "/v1/subscriptions/{subscription}/attempts", tag = "webhooks",
    params(
        ("subscription" = String, Path, description = "Subscription id"),
        ("venue" = Option<String>, Query, description = "Only events of this venue"),
        ("failed" = Option<bool>, Query, description = "Only failed attempts; with `false`, only successful ones"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 1000, description = "Largest length of each list, 1 to 1000; default 100"),
    ),
    responses((status = 200, body = Attempts)),
)]
pub(crate) async fn of_subscription(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
    list(&call, &FoundSink::of_subscription(&call, &id).await?).await
}

/// List a sink's last attempts.
///
/// Contains only those at the venues that the token is valid for.
#[utoipa::path(
    get, path = "/v1/sinks/{sink}/attempts", tag = "sinks",
    params(
        ("sink" = String, Path, description = "`mail`, `broker:NAME` or a subscription id"),
        ("venue" = Option<String>, Query, description = "Only events of this venue"),
        ("failed" = Option<bool>, Query, description = "Only failed attempts; with `false`, only successful ones"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 1000, description = "Largest length of each list, 1 to 1000; default 100"),
    ),
    responses((status = 200, body = Attempts)),
)]
pub(crate) async fn of_sink(call: Call, PathParams(sink): PathParams<String>) -> Result<Response, Problem> {
    list(&call, &FoundSink::named(&call, &sink).await?).await
}

async fn list(call: &Call, sink: &FoundSink) -> Result<Response, Problem> {
    let [venue, failed, limit] = call.parameters(["venue", "failed", "limit"])?;
    let failed = failed.map(|text| text.parse::<bool>()).transpose();
    let failed = failed.map_err(|_| invalid_parameter("failed", "it must be true or false"))?;
    let limit = paging::limit_up_to(limit.as_deref(), DEFAULT_LIMIT, MAX_LIMIT)? as usize;
    let venues = sink.venues(call, venue.as_deref(), "?venue").await?;
    let state_at = |venue| query(call, venue, RelayQuery::Sink(sink.id.clone()));
    let states = join_bounded(venues.iter().map(state_at).collect()).await?;
    let (mut attempts, mut undelivered) = (Vec::new(), Vec::new());
    for (venue, state) in venues.iter().zip(states) {
        if let Some(RelayAnswer::Sink(state)) = state {
            attempts.extend(state.attempts.into_iter().rev().map(|attempt| (venue, attempt)));
            undelivered.extend(state.undelivered.into_iter().map(|event| (venue, event)));
        }
    }
    attempts.retain(|(_, attempt)| failed.is_none_or(|failed| failed == (attempt.result != AttemptResult::Delivered)));
    attempts.sort_by_key(|(_, attempt)| Reverse(attempt.at));
    let (map, now) = (call.shard_map()?, call.state.backend.now());
    let body = Attempts {
        has_more: attempts.len().max(undelivered.len()) > limit,
        data: attempts
            .into_iter()
            .take(limit)
            .map(|(venue, attempt)| attempt_json(map.cluster(), venue, attempt))
            .collect(),
        undelivered: undelivered
            .iter()
            .take(limit)
            .map(|(venue, event)| undelivered_json(map.cluster(), venue, event, now))
            .collect(),
    };
    Ok(no_store(json(StatusCode::OK, &body)))
}

fn attempt_json(cluster: &str, venue: &VenueInfo, attempt: Attempt) -> AttemptJson {
    AttemptJson {
        event: global_id(cluster, venue, attempt.number),
        kind: attempt.kind.into(),
        venue: venue.slug.clone(),
        booking: attempt.booking,
        at: attempt.at.to_rfc3339(0),
        duration_ms: attempt.millis,
        status: attempt.status,
        result: match attempt.result {
            AttemptResult::Delivered => "delivered",
            AttemptResult::Failed => "failed",
            AttemptResult::Parked => "parked",
        },
        detail: attempt.detail,
    }
}

fn undelivered_json(cluster: &str, venue: &VenueInfo, event: &Undelivered, now: Timestamp) -> UndeliveredEvent {
    UndeliveredEvent {
        event: global_id(cluster, venue, event.before.next),
        venue: venue.slug.clone(),
        attempts: event.attempts,
        state: if event.due.is_some() { "waiting" } else { "parked" },
        // After a replay, the stored time is in 1970.
        next_attempt_at: event.due.map(|due| due.max(now).to_rfc3339(0)),
    }
}
