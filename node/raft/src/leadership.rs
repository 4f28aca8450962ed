//! Which replica leads a group, as far as this node knows. A task copies openraft's state into a few atomics, which are
//! cheap to read for each command.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;
use parking_lot::RwLock;
use rotunda_raft_storage::TypeConfig;
use tokio::sync::Notify;

/// See the module.
#[derive(Debug, Default)]
pub struct Leadership {
    leads: AtomicBool,
    lacks_majority: AtomicBool,
    term: AtomicU64,
    leader_replica: AtomicU64,
    leader_node: AtomicU32,
    role: RwLock<&'static str>,
    /// The node of each replica.
    nodes: RwLock<BTreeMap<u64, u32>>,
    changed: Notify,
}

impl Leadership {
    /// Creates the state of a group with these replicas, each with its node. No leader is known yet.
    #[must_use]
    pub(crate) fn new(nodes: impl IntoIterator<Item = (u64, u32)>) -> Self {
        Self {
            nodes: RwLock::new(nodes.into_iter().collect()),
            role: RwLock::new("follower"),
            ..Self::default()
        }
    }

    /// Adds replicas with their nodes. Removed replicas stay known, since one of them may still lead for a moment.
    pub(crate) fn add_replicas(&self, replicas: &BTreeMap<u64, u32>) {
        let mut nodes = self.nodes.write();
        nodes.extend(replicas.iter().map(|(replica, node)| (*replica, *node)));
        let leader = self.leader_replica.load(Ordering::Acquire);
        if let Some(node) = nodes.get(&leader) {
            self.leader_node.store(*node, Ordering::Release);
        }
    }

    /// True while this replica leads.
    #[inline]
    #[must_use]
    pub fn leads(&self) -> bool {
        self.leads.load(Ordering::Acquire)
    }

    /// True while this replica leads, but no majority answers it.
    #[inline]
    #[must_use]
    pub fn lacks_majority(&self) -> bool {
        self.lacks_majority.load(Ordering::Relaxed)
    }

    /// Sets whether this leader lacks a majority, which is checked at every heartbeat.
    pub(crate) fn set_lacks_majority(&self, lacks_majority: bool) {
        self.lacks_majority.store(lacks_majority, Ordering::Relaxed);
    }

    /// The last known term.
    #[inline]
    #[must_use]
    pub fn term(&self) -> u64 {
        self.term.load(Ordering::Acquire)
    }

    /// The leading replica, if one is known.
    #[must_use]
    pub fn leader_replica(&self) -> Option<u64> {
        Some(self.leader_replica.load(Ordering::Acquire)).filter(|id| *id != 0)
    }

    /// The node of the leading replica, if one is known.
    #[must_use]
    pub fn leader_node(&self) -> Option<u32> {
        Some(self.leader_node.load(Ordering::Acquire)).filter(|node| *node != 0)
    }

    /// `leader`, `follower`, `candidate`, `learner` or `stopped`.
    #[must_use]
    pub fn role(&self) -> &'static str {
        *self.role.read()
    }

    /// Waits until the leadership changes.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Copies openraft's own state until the core ends.
    pub(crate) async fn follow(&self, mut metrics: WatchReceiverOf<TypeConfig, RaftServerMetrics<TypeConfig>>) {
        loop {
            self.update(&metrics.borrow_watched().clone());
            if metrics.changed().await.is_err() {
                break;
            }
        }
        self.set_stopped();
    }

    /// Records that this replica has stopped. It names no leader any more, since that may have been itself.
    pub(crate) fn set_stopped(&self) {
        self.leader_replica.store(0, Ordering::Release);
        self.leader_node.store(0, Ordering::Release);
        self.leads.store(false, Ordering::Release);
        *self.role.write() = "stopped";
        self.changed.notify_waiters();
    }

    fn update(&self, metrics: &RaftServerMetrics<TypeConfig>) {
        let replica = metrics.current_leader;
        let node = replica.and_then(|replica| self.nodes.read().get(&replica).copied());
        let leads = metrics.state == ServerState::Leader && replica == Some(metrics.id);
        self.term.store(metrics.vote.leader_id.term, Ordering::Release);
        self.leader_replica.store(replica.unwrap_or(0), Ordering::Release);
        self.leader_node.store(node.unwrap_or(0), Ordering::Release);
        *self.role.write() = match metrics.state {
            ServerState::Leader => "leader",
            ServerState::Follower => "follower",
            ServerState::Candidate => "candidate",
            ServerState::Learner => "learner",
            ServerState::Shutdown => "stopped",
        };
        // Stored last: a reader that sees that this replica leads also sees its term.
        self.leads.store(leads, Ordering::Release);
        self.changed.notify_waiters();
    }
}
