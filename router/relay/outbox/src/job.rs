//! A job is the work of one sink at one venue, under one lease. This file has what the lease and both kinds of delivery
//! share.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::query::{EventKind, EventPosition};
use rotunda_booking::relay::{
    Attempt, AttemptResult, Checkpoint, Feed, FeedEvent, KEPT_ATTEMPTS, MAX_DETAIL, RelayAnswer, RelayQuery, SinkId,
    SinkState,
};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::shard_map::VenueInfo;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::breaker::Breaker;
use crate::cluster::Cluster;
use crate::metrics::SinkMetrics;
use crate::settings::{Clock, Origin, Receiver};
use crate::time::{Now, between};
use crate::window::Window;

/// A job ends after this time without work, so that an idle sink writes nothing to the log.
pub(crate) const IDLE_TIME: Duration = Duration::from_secs(5);

/// A job ends after its receiver has failed for this time, so that another relay can try. That one may have a route to
/// the receiver, or the right password.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// Pause after a shard did not answer.
const READ_PAUSE: Duration = Duration::from_millis(200);

/// What all tasks of a relay share.
pub(crate) struct Relay {
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) name: String,
    pub(crate) clock: Clock,
    pub(crate) random: Mutex<fastrand::Rng>,
}

impl Relay {
    pub(crate) fn now(&self) -> Now {
        Now::read(&self.clock)
    }
}

/// What the jobs of a sink share.
pub(crate) struct RunningSink {
    pub(crate) id: SinkId,
    /// For a subscription: the revision that the receiver was made from.
    pub(crate) revision: u32,
    pub(crate) kinds: Vec<EventKind>,
    pub(crate) receiver: Receiver,
    pub(crate) breaker: Breaker,
    pub(crate) metrics: SinkMetrics,
    /// Ends the jobs, after their attempts that are under way.
    pub(crate) stop: CancellationToken,
}

/// See the module.
pub(crate) struct Job {
    pub(crate) relay: Arc<Relay>,
    pub(crate) sink: Arc<RunningSink>,
    pub(crate) venue: VenueInfo,
    /// The number of the venue's next event, as the dispatcher has last seen it.
    pub(crate) next_event: watch::Receiver<u64>,
}

/// Why a job has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JobEnd {
    /// There is nothing to do, the sink was stopped, or another relay has the lease.
    Done,
    /// The receiver or the shard fails. Other relays should try first.
    Failed,
}

impl Job {
    /// Reads a page of events. Retries until the shard answers; the end of the lease cancels it.
    pub(crate) async fn read(&self, after: EventPosition, limit: usize) -> (Arc<Origin>, Feed) {
        loop {
            let query = RelayQuery::Feed {
                after,
                kinds: self.sink.kinds.clone(),
                limit: limit as u32,
            };
            if let Ok(RelayAnswer::Feed(feed)) = self.relay.cluster.relay_query(self.venue.number, query).await {
                let origin = Origin {
                    cluster: self.relay.cluster.shard_map().cluster().to_owned(),
                    venue: self.venue.number,
                    slug: self.venue.slug.clone(),
                    currency: feed.currency.clone(),
                };
                return (Arc::new(origin), feed);
            }
            tokio::time::sleep(READ_PAUSE).await;
        }
    }

    /// Waits until the venue has an event after `position`.
    pub(crate) async fn events_after(&self, position: EventPosition) {
        if self
            .next_event
            .clone()
            .wait_for(|next| *next > position.next)
            .await
            .is_err()
        {
            std::future::pending().await
        }
    }
}

/// The state of a job. The delivery changes it, and the lease records it.
pub(crate) struct JobState {
    pub(crate) window: Window,
    attempts: Vec<Attempt>,
    last_success: Option<Timestamp>,
    failing_since: Option<Timestamp>,
}

/// The result of an attempt, for the list that staff see.
pub(crate) struct Report<'a> {
    pub(crate) event: &'a FeedEvent,
    pub(crate) began: Now,
    pub(crate) result: AttemptResult,
    pub(crate) status: Option<u16>,
    pub(crate) detail: &'a str,
}

impl JobState {
    pub(crate) fn resume(state: &SinkState, now: Now) -> Self {
        Self {
            window: Window::resume(state, now),
            attempts: Vec::new(),
            last_success: state.progress.last_success,
            failing_since: state.progress.failing_since,
        }
    }

    /// Records an attempt. Logs only changes between success and failure, because a dead receiver fails many times.
    pub(crate) fn report(&mut self, job: &Job, report: &Report<'_>) {
        let Report {
            event,
            began,
            result,
            status,
            detail,
        } = *report;
        let (now, sink, venue) = (job.relay.now(), &job.sink.id, &job.venue.slug);
        let took = now.instant - began.instant;
        job.sink.metrics.attempt_seconds.record(took);
        if result == AttemptResult::Delivered {
            job.sink.metrics.delay_seconds.record(between(event.view.at, now.wall));
            self.last_success = Some(now.wall);
            if self.failing_since.take().is_some() {
                tracing::info!(%sink, venue, "deliveries succeed again");
            }
        } else if result == AttemptResult::Parked {
            tracing::warn!(%sink, venue, event = event.view.number, detail, "an event was parked; `rotunda sink replay` retries it");
            self.failing_since.get_or_insert(now.wall);
        } else if self.failing_since.is_none() {
            tracing::warn!(%sink, venue, event = event.view.number, detail, "a delivery failed; it will be retried");
            self.failing_since = Some(now.wall);
        }
        // The shard keeps no more than these.
        let is_alike =
            |attempt: &Attempt| (attempt.result == AttemptResult::Delivered) == (result == AttemptResult::Delivered);
        if self.attempts.iter().filter(|attempt| is_alike(attempt)).count() >= KEPT_ATTEMPTS
            && let Some(oldest) = self.attempts.iter().position(is_alike)
        {
            self.attempts.remove(oldest);
        }
        self.attempts.push(Attempt {
            number: event.view.number,
            kind: event.view.kind,
            booking: event.view.booking.clone(),
            at: began.wall,
            millis: u32::try_from(took.as_millis()).unwrap_or(u32::MAX),
            result,
            status,
            detail: detail[..detail.floor_char_boundary(MAX_DETAIL)].to_owned(),
        });
    }

    /// Notes that no failure of the receiver is left, although nothing was delivered.
    pub(crate) const fn clear_failure(&mut self) {
        self.failing_since = None;
    }

    /// The state as a checkpoint with all undelivered events, and with the attempts since the last call.
    pub(crate) fn checkpoint(&mut self, lease: u64) -> Checkpoint {
        let (position, undelivered, dropped) = self.window.stored();
        Checkpoint {
            lease,
            serial: 0,
            position,
            undelivered: Some(undelivered),
            attempts: std::mem::take(&mut self.attempts),
            dropped,
            last_success: self.last_success,
            failing_since: self.failing_since,
            releases: false,
        }
    }
}
