//! A cluster in memory, for tests of the router: one shard whose rows are in a map, and a clock that only moves when a
//! test advances it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt};
use parking_lot::Mutex;
use rotunda_booking::calendar;
use rotunda_booking::command::{Command, Entry, Operation, Probe, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Reply};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::backend::{
    Answered, Backend, CalendarUpdate, ClientError, ClusterLimit, ClusterLimits, DrainStatus, NewToken, ShardMap,
    Submitted, TokenOutcome, VenueUpdate,
};
use rotunda_front::trace::RandomSource;
use rotunda_inventory::live::{PollResult, Watcher};
use rotunda_inventory::queries;
use rotunda_inventory::rows::{MapRows, ReadRows};
use rotunda_inventory::{Inventory, Limits};
use rotunda_protocol::proto::admin;
use rotunda_protocol::session::{SessionChange, SessionInfo};
use rotunda_protocol::shard_map::{NodeInfo, ReplicaInfo, ShardInfo, VenueInfo};
use rotunda_protocol::token::{AuditStamp, Holder, TokenInfo, plain_name, qualified_name};
use rotunda_protocol::version::RULES_V4;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// The id of the only shard.
pub(crate) const SHARD: u64 = 7;

/// Start of the clock. At this time the exhibition `deep-water`, the blockbuster of the test catalogue, is not on sale
/// yet, and Christmas can already be booked.
pub(crate) const START: &str = "2026-11-22T10:00:00Z";

struct Shard {
    inventory: Inventory,
    rows: MapRows,
    index: u64,
    now: Timestamp,
    venues: Vec<VenueInfo>,
    /// Home regions, by venue id.
    regions: BTreeMap<String, String>,
    tokens: Vec<TokenInfo>,
    sessions: Vec<SessionInfo>,
    limits: ClusterLimits,
    /// Number of times that requests changed quotas, sessions, regions or the cluster's version. Each of these changes, and each
    /// new venue, increases the version of the shard map by one.
    changes: u64,
    cluster_version: u32,
    /// Size of all commands so far, in bytes.
    logged: usize,
}

/// A fault for the next call. If that call submits no command, every fault except `Panic` and `Healthy` means that the
/// cluster is unavailable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Nothing is done.
    Unavailable,
    /// Nothing is done.
    Overloaded,
    /// Nothing is done: the command is invalid.
    Rejected,
    /// The command is applied, but its answer is lost.
    AnswerLost,
    /// The command is applied and its answer is lost. The cluster client retries, and gets the stored answer.
    Retried,
    /// The handler panics.
    Panic,
    /// No fault, so that the next one in the queue hits a later call.
    Healthy,
}

pub(crate) struct FakeCluster {
    shard: Arc<Mutex<Shard>>,
    /// Whether change streams work. Initially they do not, and availability is queried.
    pub(crate) has_streams: Arc<AtomicBool>,
    /// Age of the state that change streams show, in milliseconds.
    pub(crate) stream_age_ms: Arc<AtomicU64>,
    /// Number of change streams that were opened.
    pub(crate) streams_opened: AtomicU64,
    /// Faults for the next calls, in reverse order: the next call gets the last one.
    fault: Mutex<Vec<Fault>>,
    /// Each call waits for a permit. Tests that delay calls acquire all of them.
    pub(crate) permits: Semaphore,
    /// Number of calls so far.
    pub(crate) calls: AtomicU64,
}

impl FakeCluster {
    /// A cluster without venues.
    pub(crate) fn empty() -> Arc<Self> {
        let shard = Shard {
            inventory: Inventory::new(Limits::default()),
            rows: MapRows::new(),
            index: 100,
            now: START.parse_timestamp(),
            venues: Vec::new(),
            regions: BTreeMap::new(),
            tokens: Vec::new(),
            sessions: Vec::new(),
            limits: ClusterLimits::default(),
            changes: 0,
            cluster_version: 0,
            logged: 0,
        };
        Arc::new(Self {
            shard: Arc::new(Mutex::new(shard)),
            has_streams: Arc::default(),
            stream_age_ms: Arc::default(),
            streams_opened: AtomicU64::new(0),
            fault: Mutex::new(Vec::new()),
            permits: Semaphore::new(1_000_000),
            calls: AtomicU64::new(0),
        })
    }

    /// Raises the version of the cluster, as an operator would.
    pub(crate) fn raise_version(&self, to: u32) {
        self.shard.lock().cluster_version = to;
    }

    /// Moves the clock while the log stays as it is.
    pub(crate) fn advance_without_entry(&self, minutes: i64) {
        let mut shard = self.shard.lock();
        shard.now = shard.now.plus_minutes(minutes);
    }

    /// Moves the clock, and ends the holds that expire.
    pub(crate) fn advance(&self, minutes: i64) {
        let mut shard = self.shard.lock();
        shard.now = shard.now.plus_minutes(minutes);
        let venues: Vec<VenueNo> = shard.venues.iter().map(|venue| venue.number).collect();
        for venue in venues {
            let operation = Operation::Expire { limit: 1_000 };
            shard.apply(Command {
                key: None,
                fingerprint: 0,
                venue,
                actor: None,
                operation,
            });
        }
    }

    /// Adds a fault for the next call. Several faults are queued.
    pub(crate) fn inject_fault(&self, fault: Fault) {
        self.fault.lock().insert(0, fault);
    }

    /// The bytes that a request adds to the log, and to the rows of the shard and the meta group. Then restores the rows.
    pub(crate) async fn measure(&self, request: impl Future) -> (usize, usize) {
        let (before, logged, size) = {
            let shard = self.shard.lock();
            let meta = (shard.tokens.clone(), shard.sessions.clone(), shard.limits.clone());
            ((shard.rows.clone(), meta), shard.logged, shard.size())
        };
        request.await;
        let shard = &mut *self.shard.lock();
        let added = (shard.logged - logged, shard.size().saturating_sub(size));
        (shard.rows, (shard.tokens, shard.sessions, shard.limits)) = before;
        if added.0 > 0 {
            shard.inventory.load(&shard.rows).unwrap();
        }
        added
    }

    /// A hash of all rows, to verify that a request had no effect.
    pub(crate) fn state_hash(&self) -> [u8; 16] {
        self.shard.lock().inventory.state_hash()
    }

    /// Whether the value of any row contains these bytes.
    pub(crate) fn has_stored(&self, bytes: &[u8]) -> bool {
        let shard = self.shard.lock();
        shard
            .rows
            .iter()
            .any(|(_, value)| value.windows(bytes.len()).any(|part| part == bytes))
    }

    /// The number of stored rows.
    pub(crate) fn row_count(&self) -> usize {
        self.shard.lock().rows.iter().count()
    }

    async fn submit_command(&self, command: Command, deadline: Instant) -> Result<Submitted, ClientError> {
        let Ok(fault) = tokio::time::timeout_at(deadline, self.next_call()).await else {
            return Err(ClientError::Unavailable);
        };
        match fault {
            Some(Fault::Unavailable) => return Err(ClientError::Unavailable),
            Some(Fault::Overloaded) => return Err(ClientError::Overloaded),
            Some(Fault::Rejected) => return Err(ClientError::Rejected("malformed".into())),
            _ => {}
        }
        let mut shard = self.shard.lock();
        let is_known = |venue: &VenueInfo| venue.number == command.venue;
        if command.venue != VenueNo::RESERVE && !shard.venues.iter().any(is_known) {
            return Err(ClientError::UnknownVenue);
        }
        let mut reply = shard.apply(command.clone());
        match fault {
            Some(Fault::AnswerLost) => return Err(ClientError::Unknown),
            Some(Fault::Retried) => reply = shard.apply(command),
            _ => {}
        }
        Ok(Submitted { shard: SHARD, reply })
    }

    async fn next_call(&self) -> Option<Fault> {
        self.calls.fetch_add(1, Ordering::Relaxed);
        let _permit = self.permits.acquire().await;
        let fault = self.fault.lock().pop();
        if fault == Some(Fault::Panic) {
            panic!("injected fault");
        }
        fault.filter(|fault| *fault != Fault::Healthy)
    }
}

impl Shard {
    fn size(&self) -> usize {
        let mut size = format!("{:?}{:?}{:?}", self.tokens, self.sessions, self.limits).len();
        let mut add = |key: &[u8], value: &[u8]| {
            size += key.len() + value.len();
            std::ops::ControlFlow::Continue(())
        };
        self.rows.scan(&[], &[u8::MAX], &mut add).unwrap();
        size
    }

    fn apply(&mut self, command: Command) -> Reply {
        self.index += 1;
        self.logged += rotunda_booking::codec::encode_command(&command).len();
        let entry = Entry {
            rules: if self.cluster_version >= RULES_V4 {
                Rules::V4
            } else {
                Rules::V3
            },
            stamp: self.now,
            commands: vec![command],
        };
        let mut replies = self.inventory.apply(&mut self.rows, self.index, &entry).unwrap();
        self.rows.commit();
        replies.remove(0)
    }
}

/// Adds the regions of venues to a map, which gets them only from a node's message.
fn with_regions(map: ShardMap, regions: &BTreeMap<String, String>) -> ShardMap {
    if regions.is_empty() {
        return map;
    }
    let mut message = admin::ShardMap::from(&map);
    for venue in &mut message.venues {
        venue.region = regions.get(&venue.slug).cloned().unwrap_or_default();
    }
    ShardMap::try_from(message).unwrap()
}

impl Backend for FakeCluster {
    fn map(&self) -> Arc<ShardMap> {
        let shard = self.shard.lock();
        let node = NodeInfo {
            id: 1,
            grpc: "http://127.0.0.1:1".into(),
            admin: "http://127.0.0.1:2".into(),
            version: "0.1.0+formats.3-4".into(),
        };
        let replicas = vec![ReplicaInfo { id: 1, node: 1 }];
        let shards = vec![ShardInfo {
            id: SHARD,
            epoch: 1,
            replicas,
        }];
        let version = 1 + shard.venues.len() as u64 + shard.changes;
        let map = ShardMap::new(version, "test".into(), vec![node], shards, shard.venues.clone()).unwrap();
        let map = with_regions(map, &shard.regions);
        let map = map.with_tokens(shard.tokens.clone()).with_limits(shard.limits.clone());
        let map = map.with_sessions(shard.sessions.clone());
        Arc::new(map.with_cluster_version(shard.cluster_version))
    }

    fn now(&self) -> Timestamp {
        self.shard.lock().now
    }

    fn submit<'a>(&'a self, command: &'a Command, deadline: Instant) -> BoxFuture<'a, Result<Submitted, ClientError>> {
        self.submit_command(command.clone(), deadline).boxed()
    }

    fn probe(&self, shard: u64, probe: Probe, deadline: Instant) -> BoxFuture<'_, Result<Submitted, ClientError>> {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue: VenueNo::RESERVE,
            actor: None,
            operation: Operation::Probe(probe),
        };
        async move {
            if shard == SHARD {
                self.submit_command(command, deadline).await
            } else {
                Err(ClientError::Unavailable)
            }
        }
        .boxed()
    }

    fn query<'a>(
        &'a self,
        query: &'a Query,
        at_least: Option<u64>,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Answered, ClientError>> {
        async move {
            match tokio::time::timeout_at(deadline, self.next_call()).await {
                Ok(None) => {}
                _ => return Err(ClientError::Unavailable),
            }
            let shard = self.shard.lock();
            if at_least.is_some_and(|index| index > shard.index) {
                return Err(ClientError::Unavailable);
            }
            let answer = queries::answer(&shard.rows, query).unwrap();
            Ok(Answered {
                shard: SHARD,
                index: shard.index,
                answer,
            })
        }
        .boxed()
    }

    fn watch(&self, venue: VenueNo, from_index: u64) -> BoxStream<'static, Result<VenueUpdate, ClientError>> {
        self.streams_opened.fetch_add(1, Ordering::Relaxed);
        let (shard, streams, age) = (self.shard.clone(), self.has_streams.clone(), self.stream_age_ms.clone());
        let updates = stream::unfold(Watcher::new(venue), move |mut watcher| {
            let (shard, streams, age) = (shard.clone(), streams.clone(), age.clone());
            async move {
                tokio::time::sleep(Duration::from_millis(5)).await;
                if !streams.load(Ordering::Relaxed) {
                    return None;
                }
                let update = {
                    let shard = shard.lock();
                    let polled = match watcher.poll_rows(&shard.rows).unwrap() {
                        PollResult::NoVenue => None,
                        PollResult::Unchanged { time } => Some((time, None)),
                        PollResult::Changed { time, news } => Some((time, Some(*news))),
                    };
                    polled
                        .filter(|_| shard.index >= from_index)
                        .map(|(time, news)| VenueUpdate {
                            shard: SHARD,
                            index: shard.index,
                            time,
                            age: Duration::from_millis(age.load(Ordering::Relaxed)),
                            news,
                        })
                };
                Some((update.ok_or(ClientError::Unavailable), watcher))
            }
        });
        updates.boxed()
    }

    fn assign_venues<'a>(
        &'a self,
        network: &'a str,
        venues: &'a [(String, Option<String>)],
        _deadline: Instant,
    ) -> BoxFuture<'a, Result<Arc<ShardMap>, ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            {
                let mut shard = self.shard.lock();
                let is_other = |venue: &VenueInfo| {
                    venue.network.as_deref() != Some(network) && venues.iter().any(|(slug, _)| *slug == venue.slug)
                };
                let venues = if shard.venues.iter().any(is_other) { &[] } else { venues };
                for (slug, region) in venues {
                    let before = match region {
                        Some(region) => shard.regions.insert(slug.clone(), region.clone()),
                        None => shard.regions.remove(slug),
                    };
                    shard.changes += u64::from(before != *region);
                    if !shard.venues.iter().any(|venue| venue.slug == *slug) {
                        let number = VenueNo(shard.venues.len() as u32 + 1);
                        shard.venues.push(VenueInfo {
                            number,
                            slug: slug.clone(),
                            shard: SHARD,
                            network: Some(network.into()),
                        });
                    }
                }
            }
            Ok(self.map())
        }
        .boxed()
    }

    fn create_token(&self, token: NewToken, _deadline: Instant) -> BoxFuture<'_, Result<TokenOutcome, ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            let mut shard = self.shard.lock();
            // As in a cluster whose version allows the same token name in several networks.
            let mut same = shard
                .tokens
                .iter()
                .filter(|known| plain_name(&known.holder.name) == token.name);
            let name = match (same.next(), &token.network) {
                (None, _) => token.name,
                (Some(other), Some(network))
                    if other.holder.network.as_deref() != Some(network) && same.next().is_none() =>
                {
                    qualified_name(&token.name, network)
                }
                _ => return Ok(TokenOutcome::NameTaken),
            };
            let created = AuditStamp::read(&token.by, shard.now);
            shard.tokens.push(TokenInfo {
                holder: Arc::new(Holder {
                    name: name.into(),
                    role: token.role,
                    network: token.network.map(Arc::from),
                    venues: token.venues,
                }),
                digest: Some(token.digest),
                created,
                revoked: None,
            });
            Ok(TokenOutcome::Done)
        }
        .boxed()
    }

    fn revoke_token<'a>(
        &'a self,
        name: &'a str,
        by: &'a str,
        _deadline: Instant,
    ) -> BoxFuture<'a, Result<TokenOutcome, ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            let mut shard = self.shard.lock();
            let at = shard.now;
            let Some(token) = shard.tokens.iter_mut().find(|known| *known.holder.name == *name) else {
                return Ok(TokenOutcome::Unknown);
            };
            token.digest = None;
            token.holder = Arc::new(Holder {
                venues: Vec::new(),
                ..Holder::clone(&token.holder)
            });
            token.revoked.get_or_insert(AuditStamp::read(by, at));
            Ok(TokenOutcome::Done)
        }
        .boxed()
    }

    fn change_session(
        &self,
        change: SessionChange,
        _deadline: Instant,
    ) -> BoxFuture<'_, Result<TokenOutcome, ClientError>> {
        async move {
            let fault = self.next_call().await;
            if fault.is_some_and(|fault| fault != Fault::AnswerLost) {
                return Err(ClientError::Unavailable);
            }
            let mut shard = self.shard.lock();
            let now = shard.now;
            shard.changes += 1;
            let outcome = crate::fake_sessions::apply(&mut shard.sessions, change, now);
            fault.map_or(Ok(outcome), |_| Err(ClientError::Unavailable))
        }
        .boxed()
    }

    fn set_limits<'a>(
        &'a self,
        limits: &'a [ClusterLimit],
        by: &'a str,
        _deadline: Instant,
    ) -> BoxFuture<'a, Result<(), ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            let mut shard = self.shard.lock();
            if shard.limits.limits != limits {
                shard.limits = ClusterLimits {
                    limits: limits.to_vec(),
                    set: Some(AuditStamp::read(by, shard.now)),
                };
                shard.changes += 1;
            }
            Ok(())
        }
        .boxed()
    }

    fn raise_version<'a>(
        &'a self,
        to: Option<u32>,
        _by: &'a str,
        _deadline: Instant,
    ) -> BoxFuture<'a, Result<u32, ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            // The only node supports versions 3 and 4.
            let to = to.unwrap_or(4);
            if to > 4 {
                let behind = "node 1 runs 0.1.0, which reads 3 to 4".to_owned();
                return Err(ClientError::NotYet(behind));
            }
            let mut shard = self.shard.lock();
            // As in a real cluster, the version is never lowered.
            shard.cluster_version = shard.cluster_version.max(to);
            shard.changes += 1;
            Ok(shard.cluster_version)
        }
        .boxed()
    }

    fn drain(&self, _node: u32, stop: bool, _deadline: Instant) -> BoxFuture<'_, Result<DrainStatus, ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            Ok(DrainStatus {
                draining: !stop,
                leads: u32::from(stop),
            })
        }
        .boxed()
    }

    fn fill_calendar(&self, venue: VenueNo, _deadline: Instant) -> BoxFuture<'_, Result<CalendarUpdate, ClientError>> {
        async move {
            if self.next_call().await.is_some() {
                return Err(ClientError::Unavailable);
            }
            let mut shard = self.shard.lock();
            let Answer::Venue { definition, .. } = queries::answer(&shard.rows, &Query::Venue { venue }).unwrap()
            else {
                return Err(ClientError::UnknownVenue);
            };
            let mut filled = CalendarUpdate {
                added: 0,
                removed: 0,
                index: shard.index,
            };
            let today = calendar::service_day_of(&definition, shard.now).unwrap();
            for product in &definition.products {
                for day in today.0..=product.sold_through(today).0 {
                    let plan = calendar::plan(&definition, product, ServiceDay(day)).unwrap();
                    let operation = Operation::SetSlots(plan);
                    match shard
                        .apply(Command {
                            key: None,
                            fingerprint: 0,
                            venue,
                            actor: None,
                            operation,
                        })
                        .outcome
                    {
                        Outcome::SlotsSet { added, removed, .. } => {
                            filled.added += u64::from(added);
                            filled.removed += u64::from(removed);
                        }
                        other => panic!("{other:?}"),
                    }
                }
            }
            filled.index = shard.index;
            Ok(filled)
        }
        .boxed()
    }
}

/// Random numbers that are the same in every run.
#[derive(Default)]
pub(crate) struct CountingRandom {
    numbers: AtomicU64,
    seeds: AtomicU64,
}

impl RandomSource for CountingRandom {
    fn next_u64(&self) -> u64 {
        // splitmix64 of a counter.
        let mut z = self
            .numbers
            .fetch_add(1, Ordering::Relaxed)
            .wrapping_add(1)
            .wrapping_mul(0x9E37_79B9_7F4A_7C15);
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        z ^ (z >> 31)
    }

    fn key_bytes(&self) -> Option<[u8; 32]> {
        let mut seed = [0; 32];
        let n = self.seeds.fetch_add(1, Ordering::Relaxed) + 1;
        seed[24..].copy_from_slice(&n.to_be_bytes());
        Some(seed)
    }
}

trait ParseTimestamp {
    fn parse_timestamp(&self) -> Timestamp;
}

impl ParseTimestamp for str {
    fn parse_timestamp(&self) -> Timestamp {
        Timestamp::parse_rfc3339(self).unwrap()
    }
}
