//! What the parts of a node share. [`crate::node`] creates it, and shards and the meta group start their Raft groups
//! with it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use rotunda_inventory::idempotency::KeyWindow;
use rotunda_protocol::dial::Dial;
use rotunda_raft::SnapshotTransfers;
use rotunda_raft::config::{Checkpoints, RaftConfig};
use rotunda_raft::group::{Group, GroupContext};
use rotunda_raft::heartbeat_timer::HeartbeatTimer;
use rotunda_raft::peer::Peers;
use rotunda_raft_storage::{Machine, Store};

use crate::budget::Budget;
use crate::clock::wall::WallClock;

/// See the module.
#[derive(Clone)]
pub struct NodeContext {
    /// This node's id.
    pub node: u32,
    /// The store of all groups.
    pub store: Store,
    /// The other nodes.
    pub peers: Peers,
    /// Opens connections to other nodes.
    pub dial: Arc<dyn Dial>,
    /// The node's memory budget.
    pub budget: Arc<Budget>,
    /// The time of day from which leaders start their timestamps.
    pub wall: WallClock,
    /// openraft's settings.
    pub config: Arc<RaftConfig>,
    /// Sends the heartbeats of all groups.
    pub heartbeat_timer: HeartbeatTimer,
    /// Set when the node begins to stop; a core that stops is then expected.
    pub stopping: Arc<AtomicBool>,
    /// When state is made durable and logs are purged.
    pub checkpoints: Checkpoints,
    /// Number of idempotency keys that a shard keeps in memory.
    pub key_window: KeyWindow,
    /// Entries that the node's shards have applied since it started.
    pub shard_entries: Arc<AtomicU64>,
    /// The snapshots that the node sends and receives.
    pub transfers: SnapshotTransfers,
}

impl NodeContext {
    /// Starts a replica on this node; see [`Group::start`].
    pub(crate) async fn start_group(
        &self,
        id: u64,
        replica: u64,
        replicas: BTreeMap<u64, u32>,
        machine: Box<dyn Machine>,
    ) -> anyhow::Result<Arc<Group>> {
        let context = GroupContext {
            store: self.store.clone(),
            peers: self.peers.clone(),
            budget: Arc::<Budget>::clone(&self.budget),
            wall: Arc::new(self.wall.clone()),
            config: Arc::clone(&self.config),
            heartbeat_timer: self.heartbeat_timer.clone(),
            stopping: Arc::clone(&self.stopping),
            checkpoints: self.checkpoints,
            transfers: self.transfers.clone(),
        };
        Group::start(&context, id, replica, replicas, machine).await
    }
}

#[cfg(test)]
pub(crate) mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use std::path::Path;

    use rotunda_protocol::dial::Tcp;
    use rotunda_raft::config::{Timing, raft_config};
    use rotunda_raft::peer::Caller;
    use rotunda_raft_storage::{Identity, StoreConfig};

    use super::*;

    /// A node without peers.
    pub(crate) fn single_node(dir: &Path) -> NodeContext {
        let cluster = "test".to_owned();
        let identity = Identity {
            cluster: cluster.clone(),
            node: 1,
        };
        let timing = Timing {
            heartbeat_ms: 50,
            election_min_ms: 120,
            election_max_ms: 240,
        };
        let raft_config = raft_config(&cluster, &timing).unwrap();
        NodeContext {
            node: 1,
            store: Store::open(StoreConfig::new(dir, identity)).unwrap(),
            peers: Peers::new(
                Caller {
                    cluster: cluster.clone(),
                    node: 1,
                },
                Tcp::shared(),
            ),
            dial: Tcp::shared(),
            budget: Budget::new(64 << 20, 0),
            wall: WallClock::system(),
            checkpoints: Checkpoints::default(),
            key_window: KeyWindow::default(),
            heartbeat_timer: HeartbeatTimer::start(&raft_config),
            config: raft_config,
            stopping: Arc::new(AtomicBool::new(false)),
            shard_entries: Arc::default(),
            transfers: SnapshotTransfers::new(0),
        }
    }
}
