//! The nodes of a simulated cluster, and how they are started, paused and killed. A node's disk and clock survive a
//! crash; its tasks do not.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_inventory::idempotency::KeyWindow;
use rotunda_inventory::recompute_state_hash;
use rotunda_node::clock::wall::WallClock;
use rotunda_node::meta::META_GROUP;
use rotunda_node::shards::Shards;
use rotunda_node::shards::machine::ViewRows;
use rotunda_raft_storage::scope::Scope;
use rotunda_raft_storage::sim::{Damage, SimDisk};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::applied::AppliedLogs;
use super::elastic::observer::Observer;
use super::elastic::plan::Topology;
use super::net::Net;
use super::node::{Process, config};
use super::rng::SeededRng;

/// All wall clocks start within 150 ms of this time: 2027-01-11 08:00 UTC, a Monday.
pub const START_MS: i64 = 1_799_654_400_000;

/// Keeps so few idempotency keys in memory that many retries have to find theirs on disk.
pub(super) const KEY_WINDOW: KeyWindow = KeyWindow { recent: 48, spill: 16 };

/// Size and settings of a simulated cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterSize {
    /// Number of nodes that found the cluster.
    pub nodes: u32,
    /// Number of shards.
    pub shards: u64,
    /// Applied log entries that a replica keeps. If they are few, a node that was down needs a snapshot to catch up.
    pub keep_log_entries: u64,
    /// Use the short election timeouts of a demo cluster, not those of an installed one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub quick_elections: bool,
}

/// A node that is running, or ran until it crashed.
struct RunningNode {
    scope: Scope,
    /// Set if the node ended by itself: because it has left the cluster, or with the reason of its failure.
    ended: Arc<Mutex<Option<Result<(), String>>>>,
    /// The node's replicas, once it has started.
    replicas: Arc<Mutex<Option<Shards>>>,
}

struct Member {
    /// The nodes in its settings, including itself. Empty for a spare, which does not run.
    peers: Vec<u32>,
    disk: SimDisk,
    /// How far a clock jump has moved the wall clock ahead.
    skew_ms: Arc<AtomicI64>,
    /// Initial offset and drift of the wall clock. They differ between nodes.
    clock: Clock,
    /// How long a sync takes on this disk without faults.
    sync_latency: Duration,
    running: Option<RunningNode>,
    /// The disk contains damage that the simulation has put there.
    damaged: bool,
    /// The node ended by itself after its disk was damaged. It is not started again, since nobody can tell which
    /// promises (votes, acknowledgements) it has lost.
    lost: bool,
}

#[derive(Clone, Copy)]
struct Clock {
    ahead_ms: i64,
    /// How much faster than real time the clock runs, in parts per million.
    drift_ppm: i64,
}

impl Clock {
    /// The time that the clock shows, in Unix milliseconds, when the simulation has run for `passed`.
    fn at(self, passed: Duration) -> i64 {
        let passed = i64::try_from(passed.as_micros()).unwrap_or(i64::MAX / 1_000);
        START_MS + self.ahead_ms + (passed + passed / 1_000 * self.drift_ppm / 1_000) / 1_000
    }
}

/// The simulated nodes with their network.
pub struct SimCluster {
    net: Net,
    size: ClusterSize,
    topology: Topology,
    observer: Observer,
    departures: u64,
    old_disks: Vec<SimDisk>,
    begun: Instant,
    members: BTreeMap<u32, Member>,
    applied: AppliedLogs,
    rng: SeededRng,
}

impl SimCluster {
    /// Creates nodes with empty disks. None is running yet.
    #[must_use]
    pub fn new(net: Net, size: ClusterSize, topology: Topology, mut rng: SeededRng) -> Self {
        let observer = Observer::new(Instant::now());
        let watcher = observer.clone();
        net.watch_snapshots(Arc::new(move |node| watcher.snapshot_under_way(node)));
        let mut random_within =
            |limit: i64| i64::try_from(rng.below(usize::try_from(2 * limit).unwrap_or(0))).unwrap_or(0) - limit;
        let members = (1..=size.nodes + topology.spares)
            .map(|id| {
                let member = Member {
                    peers: (1..=size.nodes).filter(|_| id <= size.nodes).collect(),
                    disk: SimDisk::new(),
                    skew_ms: Arc::default(),
                    clock: Clock {
                        ahead_ms: random_within(150),
                        drift_ppm: random_within(200),
                    },
                    sync_latency: Duration::from_micros(700) + Duration::from_micros(random_within(600).unsigned_abs()),
                    running: None,
                    damaged: false,
                    lost: false,
                };
                member.disk.watch_replicas(observer.disk_hook(id));
                (id, member)
            })
            .collect();
        let cluster = Self {
            net,
            size,
            topology,
            observer,
            departures: 0,
            old_disks: Vec::new(),
            begun: Instant::now(),
            members,
            applied: AppliedLogs::default(),
            rng,
        };
        cluster.nodes().into_iter().for_each(|node| cluster.heal_disk(node));
        cluster
    }

    /// Ends all faults of a node's disk, such as slow syncs or a lack of space. Damaged data stays damaged.
    pub fn heal_disk(&self, id: u32) {
        if let Some(member) = self.members.get(&id) {
            member.disk.heal();
            member.disk.set_sync_latency(member.sync_latency);
        }
    }

    /// Ids of all nodes, also of those that are no members.
    #[must_use]
    pub fn nodes(&self) -> Vec<u32> {
        self.members.keys().copied().collect()
    }

    /// The simulated network.
    #[must_use]
    pub fn net(&self) -> &Net {
        &self.net
    }

    /// A node's simulated disk.
    #[must_use]
    pub fn disk(&self, node: u32) -> Option<&SimDisk> {
        self.members.get(&node).map(|member| &member.disk)
    }

    /// Nanoseconds since the simulation began.
    #[must_use]
    pub fn now_ns(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// True if the node was started and has not crashed.
    #[must_use]
    pub fn is_up(&self, node: u32) -> bool {
        let running = self.members.get(&node).and_then(|member| member.running.as_ref());
        running.is_some_and(|running| running.ended.lock().is_none())
    }

    /// Returns the nodes that ended by themselves since they were started. From now on they count as down. Those that
    /// failed are added to `crashes`, with the reason; the others have left the cluster.
    pub fn take_ended(&mut self, crashes: &mut Vec<(u32, String)>) -> Vec<u32> {
        let mut nodes = Vec::new();
        for (id, member) in &mut self.members {
            let ended = member.running.as_ref().and_then(|running| running.ended.lock().clone());
            match ended {
                None => continue,
                Some(Ok(())) => self.departures += 1,
                Some(Err(why)) => {
                    member.lost = member.damaged;
                    crashes.push((*id, why));
                }
            }
            member.running = None;
            member.disk.kill(self.rng.number());
            nodes.push(*id);
        }
        nodes
    }

    /// How often a node has ended because it had left the cluster.
    #[must_use]
    pub fn departures(&self) -> u64 {
        self.departures
    }

    /// The machines.
    #[must_use]
    pub fn topology(&self) -> Topology {
        self.topology
    }

    /// The observer of logs and disks.
    #[must_use]
    pub fn observer(&self) -> &Observer {
        &self.observer
    }

    /// Sets the other nodes in a node's settings, for its next start. Starts it if it has never run.
    pub fn install(&mut self, id: u32, others: Vec<u32>) {
        let Some(member) = self.members.get_mut(&id) else {
            return;
        };
        let before = std::mem::replace(&mut member.peers, others);
        member.peers.push(id);
        if before.is_empty() {
            self.start(id);
        }
    }

    /// Restarts a node with an empty directory if it was removed while it had replicas of shards. That happens to a
    /// leaving node that stays silent. Such a node keeps its data, and its log asks the operator for this.
    pub fn empty_if_outdated(&mut self, id: u32) {
        let Some(member) = self.members.get(&id).filter(|member| !member.lost) else {
            return;
        };
        let mut groups = member.disk.groups();
        let own = groups.remove(&META_GROUP).and_then(|group| group.replica);
        let is_removed = own.is_some() && own != self.observer.map().meta_replica_of(id);
        if !is_removed || groups.values().all(|group| group.replica.is_none()) {
            return;
        }
        self.kill(id);
        if let Some(member) = self.members.get_mut(&id) {
            self.old_disks.push(std::mem::take(&mut member.disk));
            member.disk.watch_replicas(self.observer.disk_hook(id));
        }
        self.heal_disk(id);
        self.start(id);
    }

    /// The disks that [`SimCluster::empty_if_outdated`] has replaced.
    #[must_use]
    pub fn old_disks(&self) -> &[SimDisk] {
        &self.old_disks
    }

    /// Restarts a node that waits to join, with other nodes in its settings.
    pub fn help_joining(&mut self, id: u32, others: Vec<u32>) {
        let running = self.members.get(&id).and_then(|member| member.running.as_ref());
        if running.is_some_and(|running| running.replicas.lock().is_none()) {
            self.install(id, others);
            self.kill(id);
            self.start(id);
        }
    }

    /// The log entries that the replicas have applied.
    #[must_use]
    pub fn applied(&self) -> &AppliedLogs {
        &self.applied
    }

    /// The applied index of a replica and its state hash, computed from all of its rows. The hash that the node itself
    /// reports is maintained incrementally, from entry to entry and through snapshots, and could hide a wrong row.
    #[must_use]
    pub fn recomputed_state_hash(&self, node: u32, shard: u64) -> Option<(u64, [u8; 16])> {
        let shards = self.members.get(&node)?.running.as_ref()?.replicas.lock().clone();
        let shard = shards?.get(shard)?;
        let view = shard.group.reader.view().ok()?;
        let hash = recompute_state_hash(&ViewRows(&view)).ok()?;
        Some((view.applied_index()?, hash))
    }

    /// Starts a node on the data of its disk, unless it is a spare. This does not wait until the node is ready.
    pub fn start(&mut self, id: u32) {
        let Some(member) = self.members.get_mut(&id) else {
            return;
        };
        if member.running.is_some() || member.lost || member.peers.is_empty() {
            return;
        }
        let running = RunningNode {
            scope: Scope::of_node(id),
            ended: Arc::default(),
            replicas: Arc::default(),
        };
        let on_exit = {
            let (net, scope, ended) = (self.net.clone(), running.scope.clone(), Arc::clone(&running.ended));
            move |result: Result<(), String>| {
                ended.lock().get_or_insert(result);
                net.remove_host(id);
                scope.kill();
            }
        };
        let (skew, clock, begun) = (Arc::clone(&member.skew_ms), member.clock, self.begun);
        let (on_fatal, record, observer) = (on_exit.clone(), self.applied.hook(id), self.observer.clone());
        let process = Process {
            config: config(id, self.size, self.topology, &member.peers),
            disk: member.disk.clone(),
            wall: WallClock::over(Arc::new(move || {
                clock.at(begun.elapsed()) + skew.load(Ordering::Relaxed)
            })),
            net: self.net.clone(),
            scope: running.scope.clone(),
            replicas: Arc::clone(&running.replicas),
            fatal: Arc::new(move |why: &str| on_fatal(Err(why.to_owned()))),
            applied: Arc::new(move |group, entry| {
                record(group, entry);
                observer.applied(id, group.0, entry);
            }),
        };
        let run = async move { on_exit(process.run().await.map_err(|error| format!("{error:#}"))) };
        running.scope.spawn(run);
        member.running = Some(running);
    }

    /// Kills a node's process. The disk keeps everything that the process wrote; rows that it had not flushed yet are
    /// lost.
    pub fn kill(&mut self, id: u32) {
        self.end(id);
        let choice = self.rng.number();
        if let Some(member) = self.members.get(&id) {
            member.disk.kill(choice);
        }
    }

    /// Cuts the power of a node's machine. The disk loses unsynced data, or part of it.
    pub fn lose_power(&mut self, id: u32) {
        self.end(id);
        let choice = self.rng.number();
        if let Some(member) = self.members.get(&id) {
            member.disk.lose_power(choice);
        }
    }

    /// True if this node may be damaged. Only one node of the cluster may be, since two damaged replicas could lose a
    /// shard's data.
    #[must_use]
    pub fn may_damage(&self, id: u32) -> bool {
        self.members.values().all(|member| !member.damaged)
            && self.members.get(&id).is_some_and(|member| !member.peers.is_empty())
    }

    /// Cuts the power of a node's machine and damages data on its disk.
    pub fn damage(&mut self, id: u32, damage: Damage, choice: u64) {
        self.lose_power(id);
        if let Some(member) = self.members.get_mut(&id) {
            member.damaged = member.disk.damage(damage, choice).is_some();
        }
    }

    /// Number of nodes that ended because of damage and stay down.
    #[must_use]
    pub fn lost(&self) -> usize {
        self.members.values().filter(|member| member.lost).count()
    }

    /// True if the node ended because of damage and stays down.
    #[must_use]
    pub fn is_lost(&self, id: u32) -> bool {
        self.members.get(&id).is_some_and(|member| member.lost)
    }

    /// Ends a node's tasks and connections. The caller decides what its disk loses.
    fn end(&mut self, id: u32) {
        self.net.remove_host(id);
        if let Some(running) = self.members.get_mut(&id).and_then(|member| member.running.take()) {
            running.scope.kill();
        }
    }

    /// Pauses or resumes all tasks of a node.
    pub fn pause(&self, id: u32, paused: bool) {
        let Some(running) = self.members.get(&id).and_then(|member| member.running.as_ref()) else {
            return;
        };
        if paused {
            running.scope.pause();
        } else {
            running.scope.resume();
        }
    }

    /// Sets how far a clock jump has moved a node's wall clock ahead, in milliseconds.
    pub fn set_skew(&self, id: u32, skew_ms: i64) {
        if let Some(member) = self.members.get(&id) {
            member.skew_ms.store(skew_ms, Ordering::Relaxed);
        }
    }
}
