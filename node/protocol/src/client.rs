//! The cluster client: sends a command or a query to the leader of its venue's shard.
//!
//! The router, the `rotunda` command and the chaos tests use it. Each call has a deadline. Until then the client
//! handles node failures itself: it follows hints to the leader, refreshes the shard map, bypasses dead and paused
//! replicas, and retries the same command, which takes effect only once. Each variant of [`ClientError`] leaves the
//! caller exactly one decision.
//!
//! | file | what |
//! |---|---|
//! | `map_watch` | keeps the newest shard map |
//! | `leader_cache` | the last known leader of each shard |
//! | `retry` | which node to try next, and after which pause; pure |
//! | `submit`, `query`, `admin` | the retry loops of commands, queries and cluster administration |
//! | `backup`, `members`, `routers` | reads rows for backups; adds and removes nodes; lists routers |
//! | `placement` | moves replicas, lets nodes leave, and controls the balancer |
//! | `watch` | streams the changes of a venue's slots, from any replica |
//! | `connection`, `session` | channels to the nodes; the command stream that all calls to a node share |
//! | `frames` | direct access to such a stream, for benchmarks |

mod admin;
mod backup;
mod connection;
mod frames;
mod leader_cache;
mod map_watch;
mod members;
mod metrics;
mod placement;
mod query;
mod retry;
mod routers;
mod session;
mod submit;
mod watch;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::Stream;
use rotunda_booking::codec;
use rotunda_booking::command::{Command, Operation, Probe};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Reply;
use rotunda_booking::query::{Answer, Query};
use tokio::time::{Instant, timeout_at};
use tokio_util::task::AbortOnDropHandle;

pub use self::admin::DrainStatus;
pub use self::backup::{Rows, RowsOrigin};
use self::connection::Connections;
pub use self::frames::Frames;
use self::leader_cache::LeaderCache;
use self::map_watch::MapWatch;
use self::metrics::Metrics;
use self::query::EncodedQuery;
pub use self::routers::RouterInfo;
use self::submit::Destination;
pub use self::watch::VenueUpdate;
pub use crate::convert::{NodeStatus, ReplicaStatus};
use crate::dial::{Dial, Tcp};
pub use crate::error::ClientError;
use crate::shard_map::ShardMap;
use crate::timer::TimerPool;
use crate::trace_context::TraceContext;

/// Settings of a [`ClusterClient`].
#[derive(Clone, Debug)]
pub struct ClientConfig {
    /// Addresses of some nodes, such as `http://127.0.0.1:7001`. The client learns the others from the shard map.
    pub seeds: Vec<String>,
    /// After this time without a reply from one node, the call tries another replica. A late reply still counts.
    pub attempt_timeout: Duration,
    /// How to connect to nodes.
    pub dial: Arc<dyn Dial>,
}

impl Default for ClientConfig {
    fn default() -> Self {
        // The attempt timeout is longer than a node under load takes to reply, and shorter than half of a typical
        // caller's deadline.
        Self {
            seeds: Vec::new(),
            attempt_timeout: Duration::from_secs(1),
            dial: Tcp::shared(),
        }
    }
}

/// A client of one cluster. Cloning is cheap; all clones share their connections, which close when the last clone is
/// dropped.
#[derive(Clone, Debug)]
pub struct ClusterClient {
    inner: Arc<Inner>,
}

/// The result of a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submitted {
    /// The shard that applied the command. With the reply's index it forms the commit token: later queries that carry
    /// it see this command's effect.
    pub shard: u64,
    /// The reply, which may be a refusal such as "sold out".
    pub reply: Reply,
}

/// The result of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answered {
    /// The shard that answered.
    pub shard: u64,
    /// Applied index of the state that the answer was read from.
    pub index: u64,
    /// The answer.
    pub answer: Answer,
}

/// What filling a venue's calendar changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CalendarUpdate {
    /// Number of new slots.
    pub added: u64,
    /// Number of removed slots: unsold, and no longer in the catalogue.
    pub removed: u64,
    /// Log index of the last entry that made these changes.
    pub index: u64,
}

/// Former name of [`VenueUpdate`].
#[deprecated(note = "renamed to `VenueUpdate`")]
pub type Heard = VenueUpdate;

/// Former name of [`DrainStatus`].
#[deprecated(note = "renamed to `DrainStatus`")]
pub type Drained = DrainStatus;

/// Former name of [`CalendarUpdate`].
#[deprecated(note = "renamed to `CalendarUpdate`")]
pub type Filled = CalendarUpdate;

/// An entry of a shard's log, for audits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogEntry {
    /// Its log index.
    pub index: u64,
    /// The term in which it was proposed.
    pub term: u64,
    /// The commands, as `rotunda_booking::codec::decode_entry` reads them; empty for Raft's own entries.
    pub payload: Bytes,
}

/// Maximum number of idle timers that the client keeps for reuse: about as many as a busy router has calls in flight.
const KEPT_TIMERS: usize = 1024;

#[derive(Debug)]
struct Inner {
    attempt_timeout: Duration,
    timers: TimerPool,
    map: Arc<MapWatch>,
    leaders: Arc<LeaderCache>,
    connections: Arc<Connections>,
    metrics: Arc<Metrics>,
    _follow_map: AbortOnDropHandle<()>,
}

impl ClusterClient {
    /// Creates a client, which starts to look for the shard map in the background. This never fails: if no seed
    /// answers, the client keeps trying. Install the metrics recorder first, and call this within a tokio runtime.
    #[must_use]
    pub fn connect(config: ClientConfig) -> Self {
        Self::start(config, None)
    }

    fn start(config: ClientConfig, router: Option<crate::proto::admin::Router>) -> Self {
        let metrics = Arc::new(Metrics::new());
        let map = Arc::new(MapWatch::new(metrics.clone()).for_router(router));
        let leaders = Arc::<LeaderCache>::default();
        let connections = Arc::new(Connections::new(config.dial.clone(), metrics.clone()));
        let follow = map_watch::follow(map.clone(), config.dial, config.seeds);
        let forget = forget_removed(map.clone(), leaders.clone(), connections.clone());
        let map_task = tokio::spawn(async move {
            tokio::join!(follow, forget);
        });
        let inner = Inner {
            attempt_timeout: config.attempt_timeout,
            timers: TimerPool::keeping(KEPT_TIMERS),
            map,
            leaders,
            connections,
            metrics,
            _follow_map: AbortOnDropHandle::new(map_task),
        };
        Self { inner: Arc::new(inner) }
    }

    /// Waits until the client has a shard map.
    ///
    /// # Errors
    /// `Unavailable` at the deadline.
    pub async fn ready(&self, deadline: Instant) -> Result<(), ClientError> {
        self.inner.ready(deadline).await
    }

    /// The newest shard map that this client knows; before the first one arrives, an empty map of version 0.
    #[must_use]
    pub fn map(&self) -> Arc<ShardMap> {
        self.inner.map.current()
    }

    /// A receiver for the version of each newer shard map; it may skip some.
    #[must_use]
    pub fn map_versions(&self) -> tokio::sync::watch::Receiver<u64> {
        self.inner.map.versions()
    }

    /// Applies a command and returns its reply. The client may send the command several times, so a command without an
    /// idempotency key must be idempotent by its content.
    ///
    /// # Errors
    /// See [`ClientError`]. Returns `Unknown` only if the command may have been proposed.
    pub async fn submit(&self, command: &Command, deadline: Instant) -> Result<Submitted, ClientError> {
        self.submit_traced(command, None, deadline).await
    }

    /// As [`ClusterClient::submit`]; the spans of the node become children of `trace`.
    ///
    /// # Errors
    /// As [`ClusterClient::submit`].
    pub async fn submit_traced(
        &self,
        command: &Command,
        trace: Option<TraceContext>,
        deadline: Instant,
    ) -> Result<Submitted, ClientError> {
        let encoded = codec::encode_command(command);
        submit::submit(&self.inner, Destination::Venue(command.venue), encoded, trace, deadline).await
    }

    /// Applies one step of a probe in this shard. Routers regularly book and release a place of the shard's reserve,
    /// which belongs to no venue, to test whether the shard can be booked. Probes take the same path as the commands of
    /// visitors.
    ///
    /// # Errors
    /// As [`ClusterClient::submit`]; `Unavailable` also if the shard map has no such shard.
    pub async fn probe(&self, shard: u64, probe: Probe, deadline: Instant) -> Result<Submitted, ClientError> {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue: VenueNo::RESERVE,
            actor: None,
            operation: Operation::Probe(probe),
        };
        let encoded = codec::encode_command(&command);
        submit::submit(&self.inner, Destination::Shard(shard), encoded, None, deadline).await
    }

    /// Answers a query from a state that contains every write acknowledged before this call, and the log up to
    /// `at_least`: the index in the caller's commit token.
    ///
    /// # Errors
    /// See [`ClientError`]; never returns `Unknown`.
    pub async fn query(
        &self,
        query: &Query,
        at_least: Option<u64>,
        deadline: Instant,
    ) -> Result<Answered, ClientError> {
        self.query_traced(query, at_least, None, deadline).await
    }

    /// As [`ClusterClient::query`]; the span of the node becomes a child of `trace`.
    ///
    /// # Errors
    /// As [`ClusterClient::query`].
    pub async fn query_traced(
        &self,
        query: &Query,
        at_least: Option<u64>,
        trace: Option<TraceContext>,
        deadline: Instant,
    ) -> Result<Answered, ClientError> {
        let encoded_query = EncodedQuery {
            query: codec::encode_query(query),
            at_least: at_least.unwrap_or(0),
            trace: trace.map(TraceContext::to_bytes).unwrap_or_default(),
        };
        query::query(&self.inner, query.venue(), encoded_query, deadline).await
    }
}

impl ClusterClient {
    /// Streams the state of a venue's slots and then its changes, from any replica that has applied `from_index`;
    /// followers are preferred. The first item with data contains the full state. If the stream breaks, it ends with an
    /// error: open a new one.
    pub fn watch(
        &self,
        venue: VenueNo,
        from_index: u64,
    ) -> impl Stream<Item = Result<VenueUpdate, ClientError>> + Send + use<> {
        watch::watch(self.inner.clone(), venue, from_index)
    }
}

/// After each new map, drops the connections to removed nodes and the hints about removed replicas.
async fn forget_removed(map: Arc<MapWatch>, leaders: Arc<LeaderCache>, connections: Arc<Connections>) {
    let mut versions = map.versions();
    while versions.changed().await.is_ok() {
        let map = map.current();
        leaders.retain(&map);
        connections.retain(&map);
    }
}

impl Inner {
    async fn ready(&self, deadline: Instant) -> Result<(), ClientError> {
        if self.map.has_map() {
            return Ok(());
        }
        let map = self.map.wait_until(|map| map.version() > 0);
        timeout_at(deadline, map)
            .await
            .map(|_| ())
            .map_err(|_| ClientError::Unavailable)
    }
}
