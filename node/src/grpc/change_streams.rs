//! Change streams: each sends the availability of one venue's slots, from the applied state of this replica, leader or
//! not. A router opens one stream for each venue that visitors look at, at a follower if possible, and answers the
//! visitors from it. So visitors who only look cost the leader nothing.
//!
//! At most one message per stream is queued. The task of a stream polls the rows when the shard has applied entries,
//! sends what has changed since its last message, and polls again once that message was accepted. So a slow reader gets
//! fewer messages, not a backlog.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures::{Stream, StreamExt};
use metrics::{Gauge, counter, gauge};
use rotunda_booking::codec;
use rotunda_booking::ids::VenueNo;
use rotunda_inventory::live::{PollResult, Watcher};
use rotunda_protocol::proto::booking::{WatchNews, WatchRequest};
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::scope;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::{Instant, MissedTickBehavior, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status};

use crate::shards::{Shard, Shards};

/// Maximum number of open streams of a node. Further ones are refused with RESOURCE_EXHAUSTED, and the router tries
/// another replica.
const MAX_STREAMS: usize = 1_024;

/// Maximum number of messages queued for one caller, in addition to those in HTTP/2's window. When reached, the rows
/// are not polled.
const MESSAGE_QUEUE: usize = 1;

/// Interval between checks of the applied index, and so the minimum interval between messages.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Pause after a poll of the rows, as a multiple of the time that the poll took: the larger the changes and the busier
/// the node, the fewer polls. When all days of ten venues went on sale together, ten polls a second took a quarter of
/// the node's time.
const POLL_COST_FACTOR: u32 = 200;

/// Maximum of that pause. It keeps routers' copies younger than a second: with an older copy, a router queries the
/// cluster instead.
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(300);

/// When no row has changed, a message only tells the caller up to which time its copy is complete. It is sent once that
/// time has advanced by at least this much, which happens as soon as the replica has heard its leader again. Smaller
/// advances are caused by the rounding of clocks. Sending these messages at a fixed interval instead made copies older
/// by most of that interval.
const MIN_FRESHNESS_GAIN: Duration = Duration::from_millis(50);

/// A caller that accepts no message for this long is disconnected.
const SEND_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum staleness of the replica's state. A staler replica has lost its leader, and the caller should use another
/// replica.
const MAX_STALENESS: Duration = Duration::from_secs(3);

/// How long a replica may take to make contact with a leader, and to apply what the caller has already seen
/// elsewhere.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(3);

/// The messages of one change stream.
pub(crate) type NewsStream = Pin<Box<dyn Stream<Item = Result<WatchNews, Status>> + Send>>;

/// All change streams of a node.
pub(crate) struct ChangeStreams {
    /// One permit for each stream that may still be opened.
    places: Arc<Semaphore>,
    open: Gauge,
}

impl Default for ChangeStreams {
    fn default() -> Self {
        Self {
            places: Arc::new(Semaphore::new(MAX_STREAMS)),
            open: gauge!(rotunda_metrics::node::WATCHES.name),
        }
    }
}

impl ChangeStreams {
    /// Opens a stream, or refuses with a status that tells the caller where to try instead.
    pub(crate) fn open(
        &self,
        request: &WatchRequest,
        shards: &Shards,
        stop: &StopSignal,
    ) -> Result<Response<NewsStream>, Status> {
        let shard = shards
            .routed(request.shard, request.epoch)
            .map_err(|rejection| Status::not_found(rejection.to_string()))?;
        require_voter(&shard)?;
        let Ok(place) = Arc::clone(&self.places).try_acquire_owned() else {
            count_dropped("too_many");
            return Err(Status::resource_exhausted(
                "too many change streams are open on this node; try another replica",
            ));
        };
        let (sender, news) = mpsc::channel(MESSAGE_QUEUE);
        let stream = ChangeStream {
            shard,
            venue: VenueNo(request.venue),
            from_index: request.from_index,
            sender,
            _open: OpenStream::new(self.open.clone(), place),
        };
        let stop = stop.clone();
        let stopped = stream.shard.group.stopped();
        scope::spawn(async move {
            tokio::select! {
                biased;
                () = stopped => {}
                () = stop.stopped() => {}
                () = stream.run() => {}
            }
        });
        Ok(Response::new(ReceiverStream::new(news).boxed()))
    }
}

/// A replica that joins may have no rows yet, and one that leaves gets no more entries.
fn require_voter(shard: &Shard) -> Result<(), Status> {
    if shard.group.is_voter() {
        return Ok(());
    }
    Err(Status::unavailable(
        "this replica is joining or leaving; try another one",
    ))
}

/// The pause before the next poll, after a poll that took this long.
fn poll_delay(took: Duration) -> Duration {
    took.saturating_mul(POLL_COST_FACTOR)
        .clamp(POLL_INTERVAL, MAX_POLL_INTERVAL)
}

/// Counts a stream that this node ended or refused.
fn count_dropped(reason: &'static str) {
    counter!(rotunda_metrics::node::WATCHES_DROPPED.name, "reason" => reason).increment(1);
}

/// Counts an open stream in the gauge, and towards [`MAX_STREAMS`], until it is dropped.
struct OpenStream {
    gauge: Gauge,
    _place: OwnedSemaphorePermit,
}

impl OpenStream {
    fn new(gauge: Gauge, place: OwnedSemaphorePermit) -> Self {
        gauge.increment(1.0);
        Self { gauge, _place: place }
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        self.gauge.decrement(1.0);
    }
}

/// One stream.
struct ChangeStream {
    shard: Arc<Shard>,
    venue: VenueNo,
    /// The log index that the caller has already seen elsewhere. Nothing is sent before this replica has applied it.
    from_index: u64,
    sender: mpsc::Sender<Result<WatchNews, Status>>,
    _open: OpenStream,
}

impl ChangeStream {
    /// Runs until the caller disconnects, or the stream fails; its last message then contains the reason.
    async fn run(self) {
        if let Err(status) = self.send_changes().await {
            // The queue of a slow reader may be full. Then the end of the stream has to suffice.
            let _ = self.sender.try_send(Err(status));
        }
    }

    async fn send_changes(&self) -> Result<(), Status> {
        let opened = Instant::now();
        let mut ticks = tokio::time::interval(POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut next_poll = opened;
        let mut watcher = Watcher::new(self.venue);
        // The time up to which the last message included everything acknowledged, and that message without its changes.
        let mut last: Option<(Instant, WatchNews)> = None;
        loop {
            let tick = tokio::select! {
                tick = ticks.tick() => tick,
                () = self.sender.closed() => return Ok(()),
            };
            require_voter(&self.shard)?;
            let applied = self.shard.group.reader.applied_index().unwrap_or(0);
            // Determine the age before reading the rows: they can then only be newer than it says.
            let age = self.shard.group.staleness().filter(|age| *age < MAX_STALENESS);
            let Some(age) = age.filter(|_| applied >= self.from_index) else {
                if last.is_some() || opened.elapsed() > CATCH_UP_TIMEOUT {
                    count_dropped("behind");
                    return Err(Status::unavailable(
                        "this replica is behind or has no contact with a leader; try another one",
                    ));
                }
                continue;
            };
            let as_of = Instant::now().checked_sub(age).unwrap_or(opened);
            let news = match &last {
                Some((until, before)) if before.index == applied => {
                    if as_of < *until + MIN_FRESHNESS_GAIN {
                        continue;
                    }
                    before.clone()
                }
                _ if tick < next_poll => continue,
                _ => {
                    let changes;
                    let started = Instant::now();
                    (watcher, changes) = self.poll_rows(watcher).await?;
                    next_poll = tick + poll_delay(started.elapsed());
                    changes
                }
            };
            let without_changes = WatchNews {
                news: bytes::Bytes::new(),
                ..news
            };
            last = Some((as_of, without_changes));
            let message = WatchNews {
                age_ms: u32::try_from(as_of.elapsed().as_millis()).unwrap_or(u32::MAX),
                ..news
            };
            match timeout(SEND_TIMEOUT, self.sender.send(Ok(message))).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return Ok(()),
                Err(_) => {
                    count_dropped("slow");
                    return Err(Status::resource_exhausted(format!(
                        "the caller read nothing for {SEND_TIMEOUT:?}; read faster, or watch fewer venues"
                    )));
                }
            }
        }
    }

    /// Reads what has changed since the watcher's last poll. The watcher is passed through, since a blocking thread
    /// needs to own it.
    async fn poll_rows(&self, mut watcher: Watcher) -> Result<(Watcher, WatchNews), Status> {
        let shard = Arc::clone(&self.shard);
        let poll = move || {
            let result = shard.poll_watcher(&mut watcher);
            (watcher, result)
        };
        let (watcher, result) = self
            .shard
            .blocking
            .run(poll)
            .await
            .map_err(|error| Status::unavailable(error.to_string()))?;
        let (index, result) = result.map_err(|error| {
            if !self.shard.group.is_stopped() {
                tracing::error!(shard = self.shard.group.id, %error, "a change stream cannot read the rows");
            }
            Status::unavailable(error.to_string())
        })?;
        let (time, news) = match result {
            PollResult::NoVenue => return Err(Status::not_found("the shard does not have this venue yet")),
            PollResult::Unchanged { time } => (time, bytes::Bytes::new()),
            PollResult::Changed { time, news } => (time, codec::encode_change_set(&news)),
        };
        let news = WatchNews {
            index,
            time: time.0,
            age_ms: 0,
            news,
        };
        Ok((watcher, news))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_polls_lengthen_the_interval() {
        let poll_delay = |micros| poll_delay(Duration::from_micros(micros));
        assert_eq!(poll_delay(0), POLL_INTERVAL);
        assert_eq!(poll_delay(400), POLL_INTERVAL);
        assert_eq!(poll_delay(1_250), Duration::from_millis(250));
        assert_eq!(poll_delay(5_000_000), MAX_POLL_INTERVAL);
    }
}
