//! A venue's day as server-sent events.
//!
//! The stream polls the shard and sends the whole state when it differs from the last one. It has no queue: it polls
//! only when the connection has room for an event, and the connection's write timeout ends it if the client does not
//! read. It counts towards the router's limits of open streams. The caller's token is checked again before each poll.

use std::convert::Infallible;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures::stream::{self, StreamExt};
use http::HeaderValue;
use http::header::CONTENT_TYPE;
use rotunda_front::auth;
use rotunda_front::call::{Call, PathParams, no_store};
use rotunda_front::live::streams::{Reason, StreamPermit, count};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::availability::stream::too_many_streams;
use serde_json::json;
use tokio::time::{Instant, sleep};
use utoipa::ToSchema;

use super::DaySums;
use crate::staff_queries;

/// Interval between polls of the shard.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Interval of comments, which show proxies and clients that the stream is alive.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(15);

/// A server-sent event.
#[derive(Debug, ToSchema)]
#[expect(dead_code, reason = "only for the OpenAPI document; events are written as text")]
pub(crate) struct TodayEvent {
    /// `today` or `closed`.
    #[schema(example = "today", pattern = "^(today|closed)$")]
    event: String,
    /// JSON. For `today` a `Today`; for `closed` an object with `reason` (`draining` or the `code` of a problem) and
    /// `detail`.
    data: String,
}

/// Stream today's figures as server-sent events.
///
/// The event `today` has the body of `GET /v1/venues/{venue}/today`. It is sent at the start, and within two seconds
/// of a change. `closed` is the last event: the token was revoked (`unauthorized`), the router shuts down, or the shard
/// did not respond. A comment is sent every 15 seconds.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/today/stream", tag = "reports",
    responses((status = 200, body = TodayEvent, content_type = "text/event-stream")),
)]
pub(crate) async fn stream(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = staff_queries::venue(&call, &slug)?;
    call.parameters([])?;
    let permit = call.state.live.streams.enter(&call.caller);
    let mut events = EventStream {
        _permit: permit.map_err(|reason| too_many_streams(&call, reason))?,
        call,
        venue,
        sums: DaySums::default(),
        sent: String::new(),
    };
    // The first poll precedes the response, so that its failure has a status.
    let first = events.poll().await?;
    let further = stream::unfold(Some(events), |events| async move {
        let mut events = events?;
        Some(match events.next().await {
            Ok(event) => (event, Some(events)),
            Err(last) => (last, None),
        })
    });
    let body = stream::iter(first).chain(further).map(Ok::<_, Infallible>);
    let mut response = Response::new(Body::from_stream(body));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
    // Proxies that buffer responses would buffer this one without end.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    Ok(no_store(response))
}

/// The state of an open stream.
struct EventStream {
    call: Call,
    venue: VenueInfo,
    sums: DaySums,
    /// The figures of the last event, as JSON.
    sent: String,
    _permit: StreamPermit,
}

impl EventStream {
    /// The next event or comment. An error is the last event.
    async fn next(&mut self) -> Result<Bytes, Bytes> {
        let (state, since) = (self.call.state.clone(), Instant::now());
        while since.elapsed() < KEEPALIVE_INTERVAL {
            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                () = state.live.closing().cancelled() => {
                    count(Reason::Draining);
                    return Err(closed(Reason::Draining.as_str(), "the router shuts down; open the stream again"));
                }
            }
            self.call.deadline = Instant::now() + state.request_deadline;
            let caller = auth::identify(&state, self.call.caller.address, &self.call.headers);
            let polled = match auth::authorize(&caller, Some(rotunda_front::access::SEE_REPORTS)) {
                Ok(()) => self.poll().await,
                Err(problem) => Err(problem),
            };
            if let Some(event) = polled.map_err(|problem| closed(problem.code().as_str(), problem.detail()))? {
                return Ok(event);
            }
        }
        Ok(Bytes::from_static(b": still here\n\n"))
    }

    /// The event with the current figures, unless the client has them.
    async fn poll(&mut self) -> Result<Option<Bytes>, Problem> {
        let state = self.sums.read(&self.call, &self.venue).await?;
        let today = state.json(&self.sums);
        let failed = |_| Problem::new(Code::Internal, "The event cannot be serialized as JSON.");
        let figures = serde_json::to_string(&today.figures).map_err(failed)?;
        if figures == self.sent {
            return Ok(None);
        }
        self.sent = figures;
        let data = serde_json::to_string(&today).map_err(failed)?;
        Ok(Some(format!("event: today\ndata: {data}\n\n").into()))
    }
}

fn closed(reason: &str, detail: &str) -> Bytes {
    let data = json!({ "reason": reason, "detail": detail });
    format!("event: closed\ndata: {data}\n\n").into()
}
