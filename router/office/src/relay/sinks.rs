//! Shows how far each sink has got: mail, brokers and subscriptions. A caller sees only the venues of its token.
//!
//! Mail and brokers are in the settings of relays, which routers do not know. They exist at a venue from the moment
//! that a relay first takes their lease there.

use std::collections::BTreeMap;

use axum::response::{IntoResponse, Response};
use http::StatusCode;
use rotunda_booking::relay::{Backlog, RelayCommand, SinkBacklog, SinkId, Subscription};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RELAYS;
use serde::Serialize;
use utoipa::ToSchema;

use super::{Writer, backlogs, join_bounded, subscriptions, venues_where};

/// The sinks at the venues of the token.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SinkList {
    /// Mail first, then brokers, then subscriptions.
    data: Vec<Sink>,
}

/// A receiver of events, with the totals of its venues.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Sink {
    /// `mail`, `broker:` and the broker's name in the relays' settings, or the id of a subscription.
    #[schema(example = "broker:warehouse")]
    id: String,
    /// `mail`, `broker` or `webhook`.
    #[schema(example = "broker")]
    kind: &'static str,
    /// False for a disabled subscription.
    enabled: bool,
    #[serde(flatten)]
    counts: Counts,
    /// Age of the oldest pending event, in seconds; null if there is none, or if no relay has begun with it.
    oldest_pending_seconds: Option<u64>,
    /// The progress at each venue.
    venues: Vec<VenueProgress>,
}

/// What is left to deliver.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = DeliveryCounts)]
pub(crate) struct Counts {
    /// Events that no relay has handled yet, including those of types that the sink will skip.
    pending: u64,
    /// Events that wait for a retry, or for an earlier event of their booking.
    waiting: u64,
    /// Events that are not tried again until a replay.
    parked: u64,
    /// Parked events that did not fit into the list of 1,000 for each venue. Only a replay with `after` or `since`
    /// sends them.
    dropped: u64,
    /// Time of the last delivery.
    #[serde(serialize_with = "as_rfc3339")]
    #[schema(value_type = Option<String>, format = DateTime)]
    last_success: Option<Timestamp>,
    /// Time of the first failed attempt after a venue's last delivery; null if the last attempts succeeded.
    #[serde(serialize_with = "as_rfc3339")]
    #[schema(value_type = Option<String>, format = DateTime)]
    failing_since: Option<Timestamp>,
}

/// How far a sink has got with the events of a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = SinkProgress)]
pub(crate) struct VenueProgress {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: String,
    /// Number of the last event that is not pending; 0 if there is none.
    position: u64,
    #[serde(flatten)]
    counts: Counts,
    /// When the oldest pending event happened; null if there is none, or if no relay has begun at this venue.
    #[serde(serialize_with = "as_rfc3339")]
    #[schema(value_type = Option<String>, format = DateTime)]
    oldest_pending_at: Option<Timestamp>,
    /// Name of the relay that works, or last worked, on these events.
    relay: Option<String>,
}

fn as_rfc3339<S: serde::Serializer>(time: &Option<Timestamp>, serializer: S) -> Result<S::Ok, S::Error> {
    time.map(|time| time.to_rfc3339(0)).serialize(serializer)
}

impl Counts {
    pub(super) fn total(venues: &[VenueProgress]) -> Self {
        let all = || venues.iter().map(|venue| &venue.counts);
        Self {
            pending: all().map(|counts| counts.pending).sum(),
            waiting: all().map(|counts| counts.waiting).sum(),
            parked: all().map(|counts| counts.parked).sum(),
            dropped: all().map(|counts| counts.dropped).sum(),
            last_success: all().filter_map(|counts| counts.last_success).max(),
            failing_since: all().filter_map(|counts| counts.failing_since).min(),
        }
    }
}

impl VenueProgress {
    /// A sink whose next event has the number `next`, and that has no attempts.
    fn at(venue: &VenueInfo, backlog: &Backlog, next: u64) -> Self {
        Self {
            venue: venue.slug.clone(),
            position: next.saturating_sub(1),
            counts: Counts {
                pending: backlog.next_event.saturating_sub(next),
                ..Counts::default()
            },
            oldest_pending_at: None,
            relay: None,
        }
    }

    fn stored(venue: &VenueInfo, backlog: &Backlog, SinkBacklog { progress, oldest }: &SinkBacklog) -> Self {
        let start = Self::at(venue, backlog, progress.position.next);
        Self {
            counts: Counts {
                pending: start.counts.pending,
                waiting: progress.waiting.into(),
                parked: progress.parked.into(),
                dropped: progress.dropped,
                last_success: progress.last_success,
                failing_since: progress.failing_since,
            },
            oldest_pending_at: *oldest,
            relay: Some(progress.relay.clone()).filter(|name| !name.is_empty()),
            ..start
        }
    }

    /// The progress at each of the venues that the subscription covers, also where no relay has begun.
    pub(super) fn of_subscription(subscription: &Subscription, backlogs: &[(VenueInfo, Backlog)]) -> Vec<Self> {
        let sink = SinkId::Webhook(subscription.id);
        backlogs
            .iter()
            .filter(|(venue, _)| subscriptions::covers(subscription, venue))
            .map(|(venue, backlog)| match stored_in(backlog, &sink) {
                Some(stored) => Self::stored(venue, backlog, stored),
                None => Self::at(venue, backlog, subscription.start_at(venue.number).next),
            })
            .collect()
    }
}

fn stored_in<'a>(backlog: &'a Backlog, sink: &SinkId) -> Option<&'a SinkBacklog> {
    backlog.sinks.iter().find(|known| known.progress.sink == *sink)
}

/// List the sinks: mail, brokers and subscriptions.
///
/// Shows how far each has got at the venues that the token is valid for. Relays record their progress about once a
/// second. Mail and brokers appear once a relay with these settings has run.
#[utoipa::path(
    get, path = "/v1/sinks", tag = "sinks",
    params(("venue" = Option<String>, Query, description = "Only the progress at this venue")),
    responses((status = 200, body = SinkList)),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    call.needs(RELAYS)?;
    let [venue] = call.parameters(["venue"])?;
    let venues = chosen_venues(&call, venue.as_deref(), "?venue")?;
    let (subscriptions, backlogs) = futures::try_join!(subscriptions::visible(&call), backlogs(&call, venues))?;
    let mut of_relays: BTreeMap<&SinkId, Vec<VenueProgress>> = BTreeMap::new();
    for (venue, backlog) in &backlogs {
        for stored in &backlog.sinks {
            if !matches!(stored.progress.sink, SinkId::Webhook(_)) {
                let venues = of_relays.entry(&stored.progress.sink).or_default();
                venues.push(VenueProgress::stored(venue, backlog, stored));
            }
        }
    }
    let now = call.state.backend.now();
    let of_relays = of_relays.into_iter().map(|(id, venues)| sink(id, true, venues, now));
    let webhooks = subscriptions.iter().map(|known| {
        let venues = VenueProgress::of_subscription(known, &backlogs);
        sink(&SinkId::Webhook(known.id), known.disabled.is_none(), venues, now)
    });
    let data = of_relays
        .chain(webhooks)
        .filter(|sink| !sink.venues.is_empty())
        .collect();
    Ok(no_store(json(StatusCode::OK, &SinkList { data })))
}

fn sink(id: &SinkId, enabled: bool, venues: Vec<VenueProgress>, now: Timestamp) -> Sink {
    let oldest = venues.iter().filter_map(|venue| venue.oldest_pending_at).min();
    Sink {
        id: id.to_string(),
        kind: match id {
            SinkId::Mail => "mail",
            SinkId::Broker(_) => "broker",
            SinkId::Webhook(_) => "webhook",
        },
        enabled,
        counts: Counts::total(&venues),
        oldest_pending_seconds: oldest.map(|at| u64::try_from(now.0.saturating_sub(at.0) / 1_000).unwrap_or(0)),
        venues,
    }
}

/// Forget a broker.
///
/// Deletes the positions of a broker that was removed from the settings of all relays, so that it is no longer listed.
/// If a relay still has the broker, it begins again as its setting `start` says, which repeats or skips events.
#[utoipa::path(
    delete, path = "/v1/sinks/{sink}", tag = "sinks",
    params(
        ("sink" = String, Path, description = "`broker:` and the broker's name"),
        ("venue" = Option<String>, Query, description = "Only the position at this venue"),
    ),
    responses((status = 204, description = "The positions were deleted")),
)]
pub(crate) async fn forget(call: Call, PathParams(sink): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let sink = FoundSink::named(&call, &sink).await?;
    if !matches!(sink.id, SinkId::Broker(_)) {
        return Err(Problem::new(
            Code::InvalidParameter,
            "Only a broker can be forgotten. Delete a subscription with DELETE /v1/subscriptions/{subscription}.",
        )
        .issue("{sink}", "not a broker"));
    }
    let venues = sink.venues(&call, venue.as_deref(), "?venue").await?;
    let writer = Writer::new(&call, format!("/v1/sinks/{}", sink.id), &serde_json::Value::Null)?;
    let forget = |venue: &VenueInfo| writer.apply(venue.number, RelayCommand::Forget { sink: sink.id.clone() });
    let forgotten = join_bounded(venues.iter().map(forget).collect()).await;
    forgotten.map_err(partly_done)?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

/// Corrects the problem of one of several commands, which would claim that nothing was changed.
pub(super) fn partly_done(problem: Problem) -> Problem {
    match problem.code() {
        Code::Unavailable | Code::Overloaded => rotunda_front::call::unavailable(
            "A venue's shard did not accept the request in time. It may have taken effect at other venues. Send it \
             again, with the same Idempotency-Key if it has one.",
        ),
        _ => problem,
    }
}

/// The sink that a path names.
pub(super) struct FoundSink {
    pub(super) id: SinkId,
    /// Present for the sink of a subscription.
    pub(super) subscription: Option<Subscription>,
}

impl FoundSink {
    /// The sink of the parameter `{sink}`.
    pub(super) async fn named(call: &Call, text: &str) -> Result<Self, Problem> {
        call.needs(RELAYS)?;
        match SinkId::parse(text).ok_or_else(unknown_sink)? {
            SinkId::Webhook(_) => Self::of_subscription(call, text).await,
            id => Ok(Self { id, subscription: None }),
        }
    }

    /// The sink of the parameter `{subscription}`.
    pub(super) async fn of_subscription(call: &Call, text: &str) -> Result<Self, Problem> {
        let subscription = subscriptions::find(call, text).await?;
        Ok(Self {
            id: SinkId::Webhook(subscription.id),
            subscription: Some(subscription),
        })
    }

    /// The sink's venues that the token is valid for, or only the venue `only`, which the request has at `pointer`.
    pub(super) async fn venues(
        &self,
        call: &Call,
        only: Option<&str>,
        pointer: &str,
    ) -> Result<Vec<VenueInfo>, Problem> {
        let mut venues = chosen_venues(call, only, pointer)?;
        if let Some(subscription) = &self.subscription {
            venues.retain(|venue| subscriptions::covers(subscription, venue));
            if venues.is_empty() && only.is_some() {
                let detail = "the subscription does not cover this venue";
                return Err(match pointer.strip_prefix('?') {
                    Some(name) => invalid_parameter(name, detail),
                    None => rotunda_front::body::invalid_field(pointer, detail),
                });
            }
        }
        let mut found = backlogs(call, venues).await?;
        if self.subscription.is_none() {
            found.retain(|(_, backlog)| stored_in(backlog, &self.id).is_some());
            if found.is_empty() {
                return Err(unknown_sink());
            }
        }
        Ok(found.into_iter().map(|(venue, _)| venue).collect())
    }
}

/// The venue `only`, or else all that the token is valid for.
fn chosen_venues(call: &Call, only: Option<&str>, pointer: &str) -> Result<Vec<VenueInfo>, Problem> {
    let Some(slug) = only else {
        return venues_where(call, |venue| call.is_allowed_at(venue));
    };
    let venue = call.venue(slug, pointer)?;
    call.authorize_at(venue.number)?;
    Ok(vec![venue])
}

fn unknown_sink() -> Problem {
    Problem::new(
        Code::UnknownSink,
        "No relay has worked on such a sink at these venues. GET /v1/sinks lists the sinks, such as `mail` and \
         `broker:NAME`.",
    )
    .issue("{sink}", "no such sink")
}
