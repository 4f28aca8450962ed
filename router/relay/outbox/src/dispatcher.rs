//! Polls the shards, and starts a job for each sink and venue that has work and no living lease.
//!
//! Relays do not know of each other. The first one that sees the work takes the lease, and releases it when the work is
//! done, so the work spreads over the relays by itself.

mod totals;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use parking_lot::Mutex;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{Backlog, MAX_WAITING, Progress, SinkId};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::client::ClientError;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;

use crate::cluster::Cluster;
use crate::job::{Job, JobEnd, Relay};
use crate::lease::{self, Claim, LEASE};
use crate::settings::Settings;
use crate::shards::{self, Poll};
use crate::sinks::{KnownSink, Sinks};
use crate::time::Now;
use crate::{metrics, reminders, subscriptions};

/// Time between two polls of a shard. A new event waits half of it on average.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Time between two updates of the gauges.
const TOTALS_INTERVAL: Duration = Duration::from_secs(1);

/// Maximum number of jobs of a relay, each with up to 1,000 events in memory. Further work waits, or goes to another
/// relay.
const MAX_JOBS: usize = 4_096;

/// How long a relay leaves a job to others after it has failed.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// How long the progress of a deleted subscription stays. A relay that has not seen the deletion yet would otherwise
/// take the subscription for a new one, and send all its events again.
const FORGET_AFTER: Duration = Duration::from_secs(30);

type JobId = (SinkId, VenueNo);

/// Delivers events until `stop` is cancelled. Then waits a limited time for attempts that are under way, records the
/// positions and releases the leases. Dropping the future ends all work immediately, as a crash would.
pub async fn run(cluster: Arc<dyn Cluster>, settings: Settings, stop: CancellationToken) {
    let Settings {
        name,
        sinks,
        webhooks,
        remind_before,
        clock,
        seed,
    } = settings;
    let random = Mutex::new(fastrand::Rng::with_seed(seed));
    let relay = Arc::new(Relay {
        cluster,
        name,
        clock,
        random,
    });
    metrics::register();
    let mail = sinks.iter().find(|sink| sink.id == SinkId::Mail);
    let mail_venues = mail.map(|sink| sink.venues.clone()).unwrap_or_default();
    let mut dispatcher = Dispatcher {
        sinks: Sinks::new(sinks, webhooks, relay.now(), &stop),
        relay,
        shards: BTreeMap::new(),
        venues: BTreeMap::new(),
        polls: FuturesUnordered::new(),
        jobs: JoinSet::new(),
        running: BTreeSet::new(),
        failed_at: BTreeMap::new(),
        chores: FuturesUnordered::new(),
        has_warned_of_version: false,
    };
    let reminding = remind_before.map(|lead| reminders::request(Arc::clone(&dispatcher.relay), mail_venues, lead));
    tokio::select! {
        biased;
        () = stop.cancelled() => {}
        () = dispatcher.run() => {}
        Some(()) = futures::future::OptionFuture::from(reminding) => {}
    }
    while dispatcher.jobs.join_next().await.is_some() {}
}

struct Dispatcher {
    relay: Arc<Relay>,
    sinks: Sinks,
    shards: BTreeMap<u64, ShardState>,
    venues: BTreeMap<VenueNo, VenueState>,
    polls: FuturesUnordered<BoxFuture<'static, (u64, Result<Poll, ClientError>)>>,
    jobs: JoinSet<(JobId, JobEnd)>,
    running: BTreeSet<JobId>,
    failed_at: BTreeMap<JobId, Instant>,
    /// Commands that disable subscriptions or delete their progress. No more are added until all have ended.
    chores: FuturesUnordered<BoxFuture<'static, ()>>,
    has_warned_of_version: bool,
}

#[derive(Default)]
struct ShardState {
    is_polling: bool,
    /// Whether the last poll succeeded; `None` before the first one has ended.
    is_readable: Option<bool>,
}

struct VenueState {
    backlog: Backlog,
    /// Log time of the backlog.
    time: Timestamp,
    next_event: watch::Sender<u64>,
    /// The revision of each sink's progress, and when this relay first saw it.
    revisions: BTreeMap<SinkId, (u64, Instant)>,
}

impl Dispatcher {
    async fn run(&mut self) {
        let (mut polling, mut totalling) = (interval(POLL_INTERVAL), interval(TOTALS_INTERVAL));
        polling.set_missed_tick_behavior(MissedTickBehavior::Delay);
        totalling.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                biased;
                Some(ended) = self.jobs.join_next() => match ended {
                    Ok((id, end)) => self.job_ended(id, end),
                    // Its sink and venue would otherwise never get another job.
                    Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
                    Err(_) => {}
                },
                Some((shard, poll)) = self.polls.next() => self.polled(shard, poll),
                Some(()) = self.chores.next() => {}
                _ = polling.tick() => self.start_polls(),
                _ = totalling.tick() => {
                    let is_free = self.chores.is_empty();
                    self.report_totals(is_free);
                    if is_free {
                        self.forget_deleted();
                    }
                }
            }
        }
    }

    fn job_ended(&mut self, id: JobId, end: JobEnd) {
        self.running.remove(&id);
        self.failed_at.retain(|_, at| at.elapsed() < FAILURE_PAUSE);
        if end == JobEnd::Failed {
            self.failed_at.insert(id, Instant::now());
        }
    }

    fn start_polls(&mut self) {
        let map = self.relay.cluster.shard_map();
        let is_too_old = !map.venues().is_empty() && map.cluster_version() < version::RELAYS;
        if is_too_old && !std::mem::replace(&mut self.has_warned_of_version, true) {
            let (found, needed) = (map.cluster_version(), version::RELAYS);
            tracing::warn!(
                "the cluster has version {found}, and relays wait for version {needed}; run `rotunda cluster version finalize`"
            );
        }
        let shards = shards::by_venue(&map);
        self.shards
            .retain(|shard, state| state.is_polling || shards.contains_key(shard));
        for (shard, venue) in shards {
            if !std::mem::replace(&mut self.shards.entry(shard).or_default().is_polling, true) {
                let (relay, known) = (Arc::clone(&self.relay), self.sinks.revisions(shard));
                self.polls
                    .push(async move { (shard, shards::poll(&relay, venue, &known).await) }.boxed());
            }
        }
    }

    fn polled(&mut self, shard: u64, poll: Result<Poll, ClientError>) {
        let state = ShardState {
            is_polling: false,
            is_readable: Some(poll.is_ok()),
        };
        let was_readable = self.shards.insert(shard, state).and_then(|before| before.is_readable);
        let poll = match poll {
            Ok(poll) => poll,
            Err(_) if was_readable == Some(false) => return,
            Err(error) => return tracing::warn!(shard, %error, "a shard does not answer; its events wait"),
        };
        if was_readable == Some(false) {
            tracing::info!(shard, "the shard answers again");
        }
        if let Some(subscriptions) = poll.subscriptions {
            self.sinks.replace_subscriptions(shard, subscriptions);
        }
        let (map, now) = (self.relay.cluster.shard_map(), self.relay.now());
        for backlog in poll.backlogs {
            let venue = map.venue_no(backlog.venue);
            self.note(backlog, poll.time, now.instant);
            if let Some(venue) = venue {
                self.start_jobs(venue, now);
            }
        }
    }

    fn note(&mut self, backlog: Backlog, time: Timestamp, now: Instant) {
        let (next_event, mut before) = match self.venues.remove(&backlog.venue) {
            Some(state) => (state.next_event, state.revisions),
            None => Default::default(),
        };
        next_event.send_if_modified(|known| std::mem::replace(known, backlog.next_event) != backlog.next_event);
        let revisions = backlog.sinks.iter().map(|sink| {
            let Progress { sink, revision, .. } = &sink.progress;
            let unchanged = before.remove(sink).filter(|(known, _)| known == revision);
            (sink.clone(), unchanged.unwrap_or((*revision, now)))
        });
        let revisions = revisions.collect();
        self.venues.insert(
            backlog.venue,
            VenueState {
                backlog,
                time,
                next_event,
                revisions,
            },
        );
    }

    fn start_jobs(&mut self, venue: &VenueInfo, now: Now) {
        let Some(state) = self.venues.get(&venue.number) else {
            return;
        };
        for (sink_id, sink) in self.sinks.iter() {
            let Some(running) = sink.running.as_ref().filter(|_| sink.covers(venue)) else {
                continue;
            };
            let id = (sink_id.clone(), venue.number);
            let is_pausing = self.failed_at.get(&id).is_some_and(|at| at.elapsed() < FAILURE_PAUSE);
            if is_pausing || self.running.contains(&id) || self.running.len() >= MAX_JOBS {
                continue;
            }
            let Some(claim) = self.claim(sink_id, sink, venue, state, now) else {
                continue;
            };
            let job = Job {
                relay: Arc::clone(&self.relay),
                sink: Arc::clone(running),
                venue: venue.clone(),
                next_event: state.next_event.subscribe(),
            };
            self.running.insert(id.clone());
            self.jobs.spawn(lease::run(job, claim).map(|end| (id, end)).boxed());
        }
    }

    /// `None` if the sink has no work at the venue, or a living relay has the lease.
    fn claim(&self, id: &SinkId, sink: &KnownSink, venue: &VenueInfo, state: &VenueState, now: Now) -> Option<Claim> {
        let next_event = state.backlog.next_event;
        let Some(progress) = state.progress(id) else {
            // Without news from its home, a subscription may have been deleted together with its progress.
            let is_readable = |shard| {
                self.shards
                    .get(&shard)
                    .is_some_and(|shard| shard.is_readable == Some(true))
            };
            return Some(sink.start_at(venue)).filter(|claim| {
                !matches!(claim, Claim::At(start) if start.next >= next_event)
                    && sink.home_shard().is_none_or(is_readable)
            });
        };
        let was_held = progress.lease.is_some();
        if was_held && state.unchanged_for(id, now.instant) < LEASE {
            return None;
        }
        let can_read = progress.position.next < next_event && (progress.waiting as usize) < MAX_WAITING;
        let has_retry = progress.next_retry.is_some_and(|due| now.until(due).is_zero());
        // A dead relay's lease is taken over even without work, so that the next event need not wait for a new relay to
        // watch it.
        (can_read || has_retry || was_held).then_some(Claim::Known {
            revision: progress.revision,
            was_held,
        })
    }

    fn forget_deleted(&mut self) {
        let now = Instant::now();
        for (&venue, state) in &self.venues {
            for sink in state.revisions.keys() {
                if let SinkId::Webhook(id) = *sink
                    && self.sinks.get(sink).is_none()
                    && state.unchanged_for(sink, now) >= FORGET_AFTER
                {
                    let relay = Arc::clone(&self.relay);
                    self.chores
                        .push(async move { subscriptions::forget(&relay, id, venue).await }.boxed());
                }
            }
        }
    }
}

impl VenueState {
    fn progress(&self, sink: &SinkId) -> Option<&Progress> {
        self.backlog
            .sinks
            .iter()
            .map(|known| &known.progress)
            .find(|progress| progress.sink == *sink)
    }

    fn unchanged_for(&self, sink: &SinkId, now: Instant) -> Duration {
        self.revisions
            .get(sink)
            .map_or(Duration::ZERO, |(_, since)| now - *since)
    }
}
