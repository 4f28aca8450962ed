//! Availability as server-sent events: first the current slots, then each change.
//!
//! A stream has no queue. It remembers the log index up to which its client has all changes. When the venue's snapshot
//! is newer, the stream sends everything that changed since that index. So a slow client gets fewer and larger events,
//! and misses nothing. `Last-Event-ID` is that index: a client that reconnects gets the changes since then, or all
//! slots if the index is too old. If the connection needs longer than `SLOW_READER_TIMEOUT` to accept an event, because
//! the client does not read, the stream ends. If there is no memory for an event, the stream waits and sends a larger
//! one later.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures::stream::unfold;
use http::header::{CACHE_CONTROL, CONTENT_TYPE, RETRY_AFTER};
use http::{HeaderName, HeaderValue};
use rotunda_front::call::{Call, PathParams, invalid_parameter, unavailable};
use rotunda_front::limits::memory_budget::{Share, allocated};
use rotunda_front::live::snapshot::Range;
use rotunda_front::live::streams::{Reason, StreamPermit, count};
use rotunda_front::live::venue::{OpenStream, View, WatchedVenue};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::state::RouterState;
use serde::Serialize;
use tokio::sync::watch;
use tokio::time::{Instant, Interval, MissedTickBehavior, interval_at, sleep, timeout_at};
use utoipa::ToSchema;

use super::answer::{expected_bytes, put_json, put_slots};
use super::slots::ChannelSlots;
use super::{SlotQuery, as_of};
use crate::views::{AsOf, Slot};

const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// Interval of comments, which show proxies and clients that the stream is alive.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);

/// The stream ends if the connection needs longer than this to accept an event. If the socket accepts no bytes at all,
/// the connection's write timeout ends it earlier.
const SLOW_READER_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a new stream waits for the venue's snapshot.
const OPEN_TIMEOUT: Duration = Duration::from_secs(5);

/// Approximate size of a slot in an event, in bytes.
const CHANGED_SLOT_BYTES: usize = 512;

/// Delay before a stream without memory for its event tries again.
const MEMORY_RETRY_DELAY: Duration = Duration::from_millis(250);

/// A client that reconnects to another router may have newer changes than this router has received. If the router has
/// not caught up after this time, it sends all slots again.
const MAX_TIME_AHEAD: Duration = Duration::from_secs(3);

/// The data of an event `slots` or `reset`. `reset` has all slots of the requested range.
#[derive(Debug, Serialize, ToSchema)]
pub struct AvailabilityEvent<'a> {
    as_of: AsOf,
    /// Slots that changed; for `reset`, all slots.
    slots: Vec<Slot<'a>>,
    /// Ids of slots that no longer exist.
    gone: Vec<String>,
}

/// A server-sent event.
#[derive(Debug, ToSchema)]
#[expect(dead_code, reason = "only for the OpenAPI document; events are written as text")]
pub(crate) struct StreamEvent {
    /// `reset`, `slots` or `closed`.
    #[schema(example = "slots", pattern = "^(reset|slots|closed)$")]
    event: String,
    /// Log index up to which the client now has all changes. `closed` has none.
    #[schema(example = "48213")]
    id: Option<String>,
    /// JSON. For `reset` and `slots` an `AvailabilityEvent`; for `closed` an object with `reason` (`slow_reader`,
    /// `draining` or the `code` of a problem) and `detail`.
    data: String,
}

/// Stream the slots of a venue and their changes as server-sent events.
///
/// - `reset` has all slots of the requested range. It is the first event, unless the stream continues an earlier one.
/// - `slots` has the slots that changed since the previous event, and in `gone` the ids of slots that no longer exist.
/// - `closed` is the last event. Its `reason` is `slow_reader` or `draining`.
///
/// The `id` of an event is the log index up to which the client has all changes. Send it back as `Last-Event-ID` to
/// continue without a gap; if it is too old, the stream starts with a `reset`. A comment is sent every 15 seconds.
///
/// Browsers' `EventSource` gives up permanently after the status 429 or 503. So a request with
/// `Accept: text/event-stream` gets 200 instead, with a single event `closed` whose `reason` is the problem's code, and
/// `retry` says when the browser reconnects.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/availability/stream", tag = "catalogue",
    params(
        ("product" = Option<String>, Query, description = "Only slots of this product"),
        ("from" = String, Query, description = "First service day, for example `2027-01-15`"),
        ("to" = Option<String>, Query, description = "Last service day, inclusive; default: the same as `from`"),
        ("channel" = Option<String>, Query, pattern = "^(web|kiosk|counter|reseller|phone)$", description = "Sales channel; default: `counter` with a token of the staff (counter, manager, operator), otherwise `web`"),
        ("Last-Event-ID" = Option<u64>, Header, description = "`id` of the last event that the client received"),
    ),
    responses((status = 200, body = StreamEvent, content_type = "text/event-stream")),
)]
pub(crate) async fn stream(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let slot_query = SlotQuery::new(&call, call.parameters(["product", "from", "to", "channel"])?)?;
    let last_id = last_event_id(&call)?;
    let venue_info = call.venue(&slug, "{venue}")?;
    let permit = call
        .state
        .live
        .streams
        .enter(&call.caller)
        .map_err(|reason| too_many_streams(&call, reason))?;
    let venue = call.state.live.watch(&venue_info).ok_or_else(too_many_venues)?;
    let open_stream = venue.open_stream();
    let mut changes = venue.changes();
    let deadline = call.deadline.min(Instant::now() + OPEN_TIMEOUT);
    let view = loop {
        changes.mark_unchanged();
        if venue.is_stopped() {
            return Err(too_many_venues());
        }
        if let Some(view) = venue.fresh() {
            break view;
        }
        // Also poll: when the router's change stream from the shard reconnects, the snapshot becomes fresh without a
        // change.
        let next_check = Instant::now() + Duration::from_millis(100);
        let _ = timeout_at(next_check, changes.changed()).await;
        if Instant::now() >= deadline {
            return Err(unavailable(
                "The router receives no changes from the venue's shard at the moment. Open the stream again.",
            ));
        }
    };
    let range = slot_query.range(&slug, &view)?;
    if range.from < view.snapshot.first_day {
        return Err(invalid_parameter(
            "from",
            "a stream can start yesterday at the earliest",
        ));
    }
    let mut keepalive = interval_at(Instant::now() + KEEPALIVE_INTERVAL, KEEPALIVE_INTERVAL);
    keepalive.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let events = EventStream {
        state: call.state.clone(),
        venue,
        range,
        query: slot_query,
        // The snapshot does not know changes before `base`. A client with an older id gets all slots again.
        sent_index: last_id.filter(|id| *id >= view.snapshot.base),
        ahead_since: Instant::now(),
        changes,
        keepalive,
        last_sent: Instant::now(),
        is_waiting: false,
        lacks_memory: false,
        is_closed: false,
        _open_stream: open_stream,
        _permit: permit,
    };
    let body = unfold(events, |mut events| async move {
        let event = events.next().await?;
        Some((Ok::<_, Infallible>(event), events))
    });
    let mut response = Response::new(Body::from_stream(body));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    // Proxies that buffer responses would buffer this one without end.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    Ok(response)
}

fn too_many_venues() -> Problem {
    Problem::new(
        Code::Overloaded,
        "This router already watches the maximum number of venues. Use GET /v1/venues/{venue}/availability instead, or \
         try again later.",
    )
    .header(RETRY_AFTER, HeaderValue::from_static("10"))
}

fn last_event_id(call: &Call) -> Result<Option<u64>, Problem> {
    let Some(value) = call.headers.get(LAST_EVENT_ID) else {
        return Ok(None);
    };
    let id = value.to_str().ok().map(str::trim);
    match id {
        Some("") => Ok(None),
        Some(text) => match text.parse() {
            Ok(id) => Ok(Some(id)),
            Err(_) => Err(invalid_event_id()),
        },
        None => Err(invalid_event_id()),
    }
}

fn invalid_event_id() -> Problem {
    Problem::new(
        Code::InvalidParameter,
        "Send the `id` of the last event as Last-Event-ID, or omit the header.",
    )
    .issue("Last-Event-ID:", "not a log index")
}

/// The error for an event stream that cannot be opened.
pub fn too_many_streams(call: &Call, reason: Reason) -> Problem {
    let seconds = HeaderValue::from_static("10");
    match reason {
        Reason::CallersShare => {
            let max_streams = call.state.live.streams.per_caller();
            let detail =
                format!("You already have {max_streams} open event streams, which is the maximum. Close one first.");
            Problem::new(Code::RateLimited, detail).header(RETRY_AFTER, seconds)
        }
        _ => Problem::new(
            Code::Overloaded,
            "This router already has the maximum number of open event streams. Try again later.",
        )
        .header(RETRY_AFTER, seconds),
    }
}

/// The state of an open stream.
struct EventStream {
    state: Arc<RouterState>,
    venue: Arc<WatchedVenue>,
    range: Range,
    query: SlotQuery,
    /// Log index up to which the client has all changes.
    sent_index: Option<u64>,
    /// When `sent_index` was last known not to be ahead of this router's snapshot; see [`MAX_TIME_AHEAD`].
    ahead_since: Instant,
    changes: watch::Receiver<u64>,
    keepalive: Interval,
    /// When the last event was handed to the connection.
    last_sent: Instant,
    /// True while the client has read everything and there is nothing new to send.
    is_waiting: bool,
    /// True while there is an event to send, but no memory for it.
    lacks_memory: bool,
    is_closed: bool,
    _open_stream: OpenStream,
    _permit: StreamPermit,
}

impl EventStream {
    /// The next bytes to send. Called when the connection has room for them.
    async fn next(&mut self) -> Option<Bytes> {
        if self.is_closed {
            return None;
        }
        let event = if self.last_sent.elapsed() > SLOW_READER_TIMEOUT {
            self.close(Reason::SlowReader)
        } else {
            self.is_waiting = true;
            let event = self.next_event().await;
            self.is_waiting = false;
            event
        };
        self.last_sent = Instant::now();
        Some(event)
    }

    async fn next_event(&mut self) -> Bytes {
        loop {
            self.changes.mark_unchanged();
            // The router may stop watching a venue, for lack of memory, right after the stream was opened.
            if self.state.live.closing().is_cancelled() || self.venue.is_stopped() {
                return self.close(Reason::Draining);
            }
            if let Some(event) = self.venue.latest().and_then(|view| self.event_for(&view)) {
                return event;
            }
            tokio::select! {
                changed = self.changes.changed() => if changed.is_err() {
                    return self.close(Reason::Draining);
                },
                _ = self.keepalive.tick() => return Bytes::from_static(b": still here\n\n"),
                () = sleep(MEMORY_RETRY_DELAY), if self.lacks_memory => {}
                () = self.state.live.closing().cancelled() => {}
                () = self.venue.stopped() => {}
            }
        }
    }

    /// The event with everything that the client does not have yet, if there is anything.
    fn event_for(&mut self, view: &View) -> Option<Bytes> {
        self.lacks_memory = false;
        // A new catalogue may give the channel its own rules, and move or remove the product.
        self.range.channel = self.query.channel(&view.snapshot.catalogue.definition);
        if let Some(product) = &self.query.product {
            self.range.product = Some(view.snapshot.product(product)?);
        }
        match self.sent_index {
            Some(sent_index) if sent_index > view.index && self.ahead_since.elapsed() < MAX_TIME_AHEAD => None,
            Some(sent_index) if sent_index >= view.snapshot.base && sent_index <= view.index => {
                self.ahead_since = Instant::now();
                let changed = view.snapshot.changed(&self.range) > sent_index;
                let gone = view.snapshot.gone(&self.range, sent_index).next().is_some();
                if !changed && !gone {
                    return None;
                }
                let range = self.range.clone();
                self.write_event(view, &range, sent_index, || write_changes(view, &range, sent_index))
            }
            _ => {
                let range = self.range.clone();
                let days = self.state.live.days().clone();
                let event = self.write_event(view, &range, u64::MAX, || write_reset(view, &days, &range));
                if event.is_some() {
                    self.ahead_since = Instant::now();
                }
                event
            }
        }
    }

    /// Creates the event with the changes since log index `after`, or with all slots for `u64::MAX`, and advances the
    /// client's position. `None` while there is no memory for it.
    fn write_event(
        &mut self,
        view: &View,
        range: &Range,
        after: u64,
        write: impl FnOnce() -> Vec<u8>,
    ) -> Option<Bytes> {
        let reserve = || {
            let bytes = match after {
                u64::MAX => expected_bytes(view, range),
                _ => view.snapshot.changes(range, after).count() * CHANGED_SLOT_BYTES,
            };
            self.state.live.reserve(allocated(bytes))
        };
        let event = self.venue.event(view, range, after, reserve, write);
        match event {
            Some(_) => self.sent_index = Some(view.index),
            None => self.lacks_memory = true,
        }
        event
    }

    fn close(&mut self, reason: Reason) -> Bytes {
        self.is_closed = true;
        count(reason);
        let detail = match reason {
            Reason::SlowReader => "the client read nothing for too long",
            _ => "the router shuts down or needs memory; open the stream again",
        };
        format!(
            "event: closed\ndata: {{\"reason\":\"{}\",\"detail\":\"{detail}\"}}\n\n",
            reason.as_str()
        )
        .into()
    }
}

impl Drop for EventStream {
    fn drop(&mut self) {
        // The connection ended while an event was waiting to be read.
        if !self.is_closed && !self.is_waiting && self.last_sent.elapsed() > Duration::from_secs(1) {
            count(Reason::SlowReader);
        }
    }
}

fn event_start(kind: &str, view: &View) -> Vec<u8> {
    let mut event = Vec::with_capacity(1_024);
    event.extend_from_slice(format!("event: {kind}\nid: {}\ndata: ", view.index).as_bytes());
    event
}

fn write_changes(view: &View, range: &Range, sent_index: u64) -> Vec<u8> {
    let definition = &view.snapshot.catalogue.definition;
    let mut of_channel = ChannelSlots::new(definition, range.channel, &[], view.time);
    let event = AvailabilityEvent {
        as_of: as_of(view),
        slots: view
            .snapshot
            .changes(range, sent_index)
            .map(|(position, shown)| {
                let ended = shown.begun && !range.at_counter;
                of_channel.show(Some(position), &shown.view, ended)
            })
            .collect(),
        gone: view
            .snapshot
            .gone(range, sent_index)
            .map(|gone| gone.slot.to_text())
            .collect(),
    };
    let mut bytes = event_start("slots", view);
    put_json(&mut bytes, &event);
    bytes.extend_from_slice(b"\n\n");
    bytes
}

fn write_reset(view: &View, days: &Arc<Share>, range: &Range) -> Vec<u8> {
    let mut bytes = event_start("reset", view);
    bytes.extend_from_slice(b"{\"as_of\":");
    put_json(&mut bytes, &as_of(view));
    bytes.extend_from_slice(b",\"slots\":");
    bytes.reserve_exact(expected_bytes(view, range) + 64);
    if let Err(error) = put_slots(&mut bytes, days, view, range, &[]) {
        tracing::error!(%error, "cannot serialize an event as JSON");
    }
    bytes.extend_from_slice(b",\"gone\":[]}\n\n");
    bytes
}
