//! The process of one simulated node, from the opening of its directory to its end. It does what `rotunda_node::server`
//! does for a real one.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_node::budget::Budget;
use rotunda_node::clock::wall::WallClock;
use rotunda_node::config::Config;
use rotunda_node::grpc::joining::waiting_routes;
use rotunda_node::joining::JoiningNode;
use rotunda_node::meta::META_GROUP;
use rotunda_node::node::{Node, NodeEnvironment};
use rotunda_node::shards::Shards;
use rotunda_raft::config::{Checkpoints, Timing};
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::scope::Scope;
use rotunda_raft_storage::sim::SimDisk;
use rotunda_raft_storage::{AppliedHook, Blocking, Engine, FatalHook, Identity, Store, StoreConfig};

use super::cluster::{ClusterSize, KEY_WINDOW};
use super::elastic::plan::Topology;
use super::net::Net;

/// Name of the simulated cluster.
const CLUSTER: &str = "simulated";

/// All that a node is built from.
pub(super) struct Process {
    pub(super) config: Config,
    pub(super) disk: SimDisk,
    pub(super) wall: WallClock,
    pub(super) net: Net,
    pub(super) scope: Scope,
    /// Gets the node's replicas once it has started.
    pub(super) replicas: Arc<Mutex<Option<Shards>>>,
    pub(super) fatal: FatalHook,
    pub(super) applied: AppliedHook,
}

impl Process {
    /// Runs the node until it fails, or has left the cluster.
    pub(super) async fn run(self) -> anyhow::Result<()> {
        let Self { config, net, scope, .. } = self;
        let id = config.node_id;
        let budget = Budget::new(config.memory_bytes, config.peers.len() - 1);
        let identity = Identity {
            cluster: CLUSTER.to_owned(),
            node: id,
        };
        let store = Store::open(StoreConfig {
            engine: Engine::Simulated(self.disk),
            memory_bytes: budget.store_bytes(),
            keep_log_entries: config.keep_log_entries,
            blocking: Blocking::Inline,
            fatal: self.fatal,
            applied: Some(self.applied),
            ..StoreConfig::new(&config.data, identity)
        })?;
        let existing = store.descriptors().get(&META_GROUP).map(|found| found.replica_id);
        let meta_replica = match existing {
            Some(replica) => replica,
            None => {
                net.add_host(id, scope.clone(), waiting_routes(CLUSTER.to_owned()));
                let joining = JoiningNode {
                    cluster: CLUSTER.to_owned(),
                    node: id,
                    peers: config.peers.clone(),
                    dial: net.dial(id),
                    deleted_replica: store.deleted_replica(META_GROUP),
                    founding_problem: config.founding_problem(),
                };
                joining.wait_for_admission().await
            }
        };
        // `_switch` is held while the node runs, since dropping it would end the streams of the node's callers.
        let (_switch, stop) = StopSignal::channel();
        let environment = NodeEnvironment {
            store,
            budget,
            dial: net.dial(id),
            wall: self.wall,
            admin: format!("http://host-{id}:7101"),
            stop,
            key_window: KEY_WINDOW,
            meta_replica,
            processor_time: || Duration::ZERO,
        };
        let mut node = Node::start(config, environment).await?;
        *self.replicas.lock() = Some(node.shards().clone());
        net.add_host(id, scope, node.routes());
        node.failed().await
    }
}

/// The settings of a node. `peers` include the node itself.
pub(super) fn config(id: u32, size: ClusterSize, topology: Topology, peers: &[u32]) -> Config {
    let unused = std::net::SocketAddr::from(([127, 0, 0, 1], 0));
    Config {
        tls: None,
        node_id: id,
        cluster: CLUSTER.to_owned(),
        data: PathBuf::from(format!("disk-of-{id}")),
        grpc: unused,
        admin: unused,
        admin_host: Default::default(),
        peers: peers.iter().map(|node| (*node, Net::address(*node))).collect(),
        shards: size.shards,
        replication: topology.replication,
        region: topology.region(id),
        zone: topology.zone(id),
        max_shards: None,
        snapshot_rate: topology.snapshot_rate,
        memory_bytes: 64 << 20,
        workers: 1,
        keep_log_entries: size.keep_log_entries,
        keys: None,
        checkpoints: Checkpoints {
            interval: Duration::from_secs(3),
            entries: 16,
        },
        timing: match size.quick_elections {
            true => Timing {
                heartbeat_ms: 50,
                election_min_ms: 120,
                election_max_ms: 240,
            },
            false => Timing {
                heartbeat_ms: 300,
                election_min_ms: 600,
                election_max_ms: 1_200,
            },
        },
        log: "info".to_owned(),
        log_format: Default::default(),
        traces_endpoint: None,
        exit_with_parent: false,
    }
}
