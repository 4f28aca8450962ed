//! Makes relays send events again: the undelivered ones, or all from a position on.
//!
//! A replay is one command at each venue. If only some of them succeed, the request can be repeated.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::Role;
use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{RelayAnswer, RelayCommand, RelayQuery, SinkId, SubscriptionChange};
use rotunda_booking::time::Timestamp;
use rotunda_front::body::{self, invalid_field};
use rotunda_front::call::{Call, PathParams, json, no_store, unknown_venue};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::sinks::{FoundSink, partly_done};
use super::{Writer, join_bounded, query};
use crate::events::Cursor;

/// The events to send again. Without `after` and `since`: those that wait for a retry or are parked.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Replay {
    /// Also all events after this `next_cursor` of `GET /v1/events`. At a venue that the cursor has no position of,
    /// these are all its events; so with the cursor of one venue, send `venue` too.
    after: Option<String>,
    /// Also all events from this time on, even if the sink is younger.
    #[schema(format = DateTime, example = "2027-01-15T10:00:00Z")]
    since: Option<String>,
    /// Only events of this venue.
    #[schema(example = "lisbon-tides")]
    venue: Option<String>,
}

/// A replay that has begun.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Replayed {
    /// Id of the sink.
    #[schema(example = "sub_1_2b")]
    sink: String,
    /// Ids of the venues whose events are sent again.
    venues: Vec<String>,
}

/// Where a replay begins.
enum Start {
    Undelivered,
    After(Cursor),
    Since(Timestamp),
}

impl Replay {
    fn start(&self) -> Result<Start, Problem> {
        match (&self.after, &self.since) {
            (None, None) => Ok(Start::Undelivered),
            (Some(_), Some(_)) => Err(invalid_field("/since", "send either `after` or `since`")),
            (Some(after), None) => Cursor::decode(after.trim())
                .map(Start::After)
                .ok_or_else(|| invalid_field("/after", "send a `next_cursor` of GET /v1/events unchanged")),
            (None, Some(since)) => Timestamp::parse_rfc3339(since.trim())
                .map(Start::Since)
                .map_err(|_| invalid_field("/since", "write a time with its offset, such as 2027-01-15T10:00:00Z")),
        }
    }
}

impl Start {
    async fn position(&self, call: &Call, venue: &VenueInfo) -> Result<Option<EventPosition>, Problem> {
        match self {
            Self::Undelivered => Ok(None),
            Self::After(cursor) => Ok(Some(cursor.position(venue.number))),
            Self::Since(time) => match query(call, venue, RelayQuery::Position(*time)).await? {
                Some(RelayAnswer::Position(position)) => Ok(Some(position)),
                _ => Err(unknown_venue(&venue.slug, "/venue")),
            },
        }
    }
}

/// Send a subscription's events again.
///
/// Retries all waiting and parked events now, and enables the subscription if it is disabled. With `after` or `since`,
/// delivered events are sent again too, with their old ids. A replay never skips events.
#[utoipa::path(
    post, path = "/v1/subscriptions/{subscription}/replay", tag = "webhooks", request_body(content = Option<Replay>),
    params(
        ("subscription" = String, Path, description = "Subscription id"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = Replayed)),
)]
pub(crate) async fn of_subscription(
    call: Call,
    PathParams(id): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let sink = FoundSink::of_subscription(&call, &id).await?;
    replay(&call, &sink, format!("/v1/subscriptions/{id}/replay"), &bytes).await
}

/// Send a sink's events again.
///
/// Acts at the venues that the token is valid for. For `mail`, only undelivered mail is retried: `after` and `since`
/// are refused, because buyers would get old mail again. Only operators may replay a broker.
#[utoipa::path(
    post, path = "/v1/sinks/{sink}/replay", tag = "sinks", request_body(content = Option<Replay>),
    params(
        ("sink" = String, Path, description = "`mail`, `broker:NAME` or a subscription id"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = Replayed)),
)]
pub(crate) async fn of_sink(
    call: Call,
    PathParams(sink): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let sink = FoundSink::named(&call, &sink).await?;
    if matches!(sink.id, SinkId::Broker(_)) && call.caller.role() != Role::Operator {
        return Err(Problem::new(
            Code::Forbidden,
            "Only an operator may replay a broker. Use a token with the role `operator`.",
        ));
    }
    replay(&call, &sink, format!("/v1/sinks/{}/replay", sink.id), &bytes).await
}

async fn replay(call: &Call, sink: &FoundSink, instance: String, bytes: &[u8]) -> Result<Response, Problem> {
    let request: Replay = body::read_optional(&call.headers, bytes)?;
    let start = request.start()?;
    if sink.id == SinkId::Mail && !matches!(start, Start::Undelivered) {
        return Err(invalid_field(
            if request.after.is_some() { "/after" } else { "/since" },
            "buyers would get old mail again; leave it out to retry undelivered mail",
        ));
    }
    let writer = Writer::new(call, instance, &json!([request.after, request.since, request.venue]))?;
    let venues = sink.venues(call, request.venue.as_deref(), "/venue").await?;
    let positions = join_bounded(venues.iter().map(|venue| start.position(call, venue)).collect()).await?;
    let rewinds = venues.iter().zip(positions).map(|(venue, to)| {
        let command = RelayCommand::Rewind {
            sink: sink.id.clone(),
            to,
            start: sink.subscription.as_ref().map(|known| known.start_at(venue.number)),
        };
        writer.apply(venue.number, command)
    });
    join_bounded(rewinds.collect()).await.map_err(partly_done)?;
    // Last, so that no relay sends newer events before the replayed ones.
    if let Some(disabled) = sink.subscription.as_ref().filter(|known| known.disabled.is_some()) {
        let change = SubscriptionChange::Edit {
            url: None,
            description: None,
            kinds: None,
            notify: None,
            enabled: Some(true),
        };
        let seq = disabled.id.seq;
        let enabled = writer.apply(disabled.id.home, RelayCommand::ChangeSubscription { seq, change });
        enabled.await.map_err(partly_done)?;
    }
    let body = Replayed {
        sink: sink.id.to_string(),
        venues: venues.into_iter().map(|venue| venue.slug).collect(),
    };
    Ok(no_store(json(StatusCode::OK, &body)))
}
