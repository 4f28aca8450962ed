//! The controller of a node. It founds the meta group and the shards, follows the shard map with the node's replicas
//! ([`super::hosting`]) and connections, and registers the node's addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use rotunda_protocol::dial::Callee;
use rotunda_protocol::proto::admin as proto;
use rotunda_protocol::proto::admin::admin_client::AdminClient;
use rotunda_raft::proposal::payload_of;
use tokio::time::Instant;

use super::META_GROUP;
use super::command::{MetaCommand, NodeRecord};
use super::map::{MetaState, spread};
pub use super::replica::Meta;
use crate::config::Config;
use crate::context::NodeContext;
use crate::shards::Shards;

/// Interval between attempts to found the cluster and to register this node.
const RETRY: Duration = Duration::from_millis(200);

/// HTTP/2's default window; the answer is a few bytes.
const REGISTER_WINDOW_BYTES: u32 = 65_535;

/// How long one attempt to register may take.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(2);

/// Interval at which a node without a meta leader reads the addresses in its log again.
const LEADERLESS_INTERVAL: Duration = Duration::from_secs(1);

/// Bytes of the meta group's log that are read at a time.
const LOG_BYTES_AT_A_TIME: usize = 1 << 20;

/// For each node, the last log entry that names its address, and that address.
type LoggedAddresses = BTreeMap<u32, (u64, String)>;

/// See the module.
pub struct Controller {
    /// What all groups of the node share.
    pub context: NodeContext,
    /// Its settings.
    pub config: Config,
    /// The meta group.
    pub meta: Arc<Meta>,
    /// The shards hosted on this node; started ones are added.
    pub shards: Shards,
    /// This node's record for the map.
    pub record: NodeRecord,
}

impl Controller {
    /// Runs until the node cannot serve any more, or has left the cluster and deleted its data.
    ///
    /// # Errors
    /// When a replica that the map assigns to this node cannot be started or deleted, the data directory cannot be
    /// changed to the cluster's version, or the cluster refuses the version of this binary.
    pub async fn run(self) -> anyhow::Result<()> {
        let mut removed = pin!(self.until_removed());
        let mut map = self.meta.watch();
        let mut logged = LoggedAddresses::new();
        self.bootstrap_meta_group().await?;
        let started = Instant::now();
        loop {
            if !self.meta.group.has_leader() {
                logged = self.logged_addresses().await?;
            }
            let current = map.borrow_and_update().clone();
            self.update_from_map(&current, &logged);
            let is_complete = self.follow(&current, started).await?;
            let changed = async {
                if map.changed().await.is_err() {
                    // The state machine has ended with its core, and `abort_when_core_stops` ends the process.
                    std::future::pending::<()>().await;
                }
            };
            tokio::select! {
                biased;
                () = &mut removed => return self.end_as_removed().await,
                () = changed => {}
                () = tokio::time::sleep(RETRY), if !is_complete => {}
                () = self.until_leaderless() => {}
            }
        }
    }

    /// Returns when the meta group has no leader, but not before [`LEADERLESS_INTERVAL`] has passed.
    async fn until_leaderless(&self) {
        loop {
            tokio::time::sleep(LEADERLESS_INTERVAL).await;
            if !self.meta.group.has_leader() {
                return;
            }
        }
    }

    /// Does what a map requires of this node. Returns false if something has to be retried.
    async fn follow(&self, map: &MetaState, started: Instant) -> anyhow::Result<bool> {
        // A node that was removed and added again first receives old maps, with the replicas that it had before. It must
        // not start those.
        if !map.shards.is_empty() && map.meta_replica_of(self.record.id) != Some(self.meta.group.replica) {
            return Ok(true);
        }
        // Record the cluster version in the data directory before anything outside the meta group's log is written in
        // the formats of that version.
        self.context
            .store
            .raise_format(map.cluster_version.number())
            .await
            .context("changing the data directory to the cluster's version")?;
        if map.shards.is_empty() {
            self.bootstrap_cluster().await;
        } else {
            self.delete_retired_replicas(map).await?;
            self.start_replicas(map, started).await?;
        }
        if map.nodes.get(&self.record.id) != Some(&self.record) {
            self.register(map).await?;
            return Ok(false);
        }
        if let Some(to) = map.initial_version() {
            self.raise_initial_version(to).await;
            return Ok(false);
        }
        Ok(!map.shards.is_empty())
    }

    /// The founder with the lowest id initializes the meta group. The others wait for its first message.
    async fn bootstrap_meta_group(&self) -> anyhow::Result<()> {
        let is_founder = self.meta.group.replica == u64::from(self.config.node_id);
        if is_founder && self.config.peers.keys().next() == Some(&self.config.node_id) {
            self.meta
                .group
                .bootstrap(self.config.peers.keys().map(|node| (u64::from(*node), *node)).collect())
                .await?;
        }
        Ok(())
    }

    /// Copies the addresses of the nodes and the shards of the venues from a new map. `logged` are addresses from
    /// entries that are not applied yet.
    fn update_from_map(&self, map: &MetaState, logged: &LoggedAddresses) {
        let peers = &self.context.peers;
        let unapplied = logged.iter().filter(|(_, (index, _))| *index > map.version);
        let mut addresses: BTreeMap<u32, &str> = map.nodes.values().map(|node| (node.id, &*node.grpc)).collect();
        addresses.extend(unapplied.map(|(node, (_, grpc))| (*node, &**grpc)));
        for (node, address) in &addresses {
            peers.set_address(*node, address);
        }
        // A node that has just joined replays maps that lack the peers in its settings.
        if !map.shards.is_empty() && map.meta_replica_of(self.record.id) == Some(self.meta.group.replica) {
            peers.retain(&addresses.into_keys().collect());
            self.context.budget.set_peers(replication_peers(map, self.record.id));
        }
        self.meta.set_venue_shards(map);
    }

    /// Reads the addresses from the entries that are in the log but not applied. The applied map may lack the
    /// nodes that vote by now: after a power loss, or if the last leader sent entries without a commit index. Without
    /// their addresses this node could not be elected, and it may be the only one whose log is long enough.
    async fn logged_addresses(&self) -> anyhow::Result<LoggedAddresses> {
        let mut addresses = LoggedAddresses::new();
        let mut next = self.meta.group.reader.applied_index().map_or(0, |applied| applied + 1);
        loop {
            let entries = self.context.store.read_log(META_GROUP, next, LOG_BYTES_AT_A_TIME).await;
            let entries = entries.context("reading the log of the meta group")?;
            let Some(last) = entries.last() else {
                return Ok(addresses);
            };
            next = last.log_id.index + 1;
            for entry in &entries {
                let Some(payload) = payload_of(entry) else {
                    continue;
                };
                let named = match MetaCommand::decode(payload) {
                    Ok(MetaCommand::Bootstrap { nodes, .. }) => nodes,
                    Ok(MetaCommand::AddNode { node, grpc }) => vec![(node, grpc)],
                    Ok(MetaCommand::RegisterNode(record)) => vec![(record.id, record.grpc)],
                    // Applying an entry that does not decode reports that.
                    Ok(_) | Err(_) => Vec::new(),
                };
                addresses.extend(named.into_iter().map(|(node, grpc)| (node, (entry.log_id.index, grpc))));
            }
        }
    }

    /// Proposes the first map, if this node leads the meta group.
    async fn bootstrap_cluster(&self) {
        if !self.meta.group.leadership.leads() {
            return;
        }
        let nodes: Vec<u32> = self.config.peers.keys().copied().collect();
        let command = MetaCommand::Bootstrap {
            nodes: self.config.peers.iter().map(|(id, grpc)| (*id, grpc.clone())).collect(),
            shards: spread(&nodes, self.config.shards, self.config.replication),
        };
        match self.meta.propose(&command).await {
            Ok(_) => tracing::info!(cluster = %self.config.cluster, shards = self.config.shards, "founded the cluster"),
            Err(rejection) => tracing::debug!(%rejection, "founding the cluster failed; retrying"),
        }
    }

    /// Raises a new cluster to the newest version that all its nodes support: it contains no data that an older version
    /// would have to read.
    async fn raise_initial_version(&self, to: u32) {
        if !self.meta.group.leadership.leads() {
            return;
        }
        let command = MetaCommand::RaiseVersion {
            to,
            by: String::new(),
            at: self.context.wall.now_ms(),
        };
        match self.meta.propose(&command).await {
            Ok(_) => tracing::info!(version = to, "the new cluster begins at this version"),
            Err(rejection) => tracing::debug!(%rejection, "raising the version of the new cluster failed; retrying"),
        }
    }

    /// Registers this node's addresses and version with the leader of the meta group. Repeated until the map contains
    /// them.
    ///
    /// # Errors
    /// When the cluster's version is not supported by this binary.
    async fn register(&self, map: &MetaState) -> anyhow::Result<()> {
        if self.meta.group.leadership.leads() {
            if let Err(rejection) = self.meta.propose(&MetaCommand::RegisterNode(self.record.clone())).await {
                tracing::debug!(%rejection, "registering failed; retrying");
            }
            return Ok(());
        }
        let Some(leader) = self.meta.group.leadership.leader_node() else {
            return Ok(());
        };
        let address = map
            .nodes
            .get(&leader)
            .map(|node| node.grpc.clone())
            .or_else(|| self.config.peers.get(&leader).cloned());
        let Some(address) = address else { return Ok(()) };
        let registered = tokio::time::timeout(REGISTER_TIMEOUT, async {
            let mut client = AdminClient::new(
                self.context
                    .dial
                    .line(Callee::node(leader, &address), REGISTER_WINDOW_BYTES)?,
            );
            let node = proto::Node {
                id: self.record.id,
                grpc: self.record.grpc.clone(),
                admin: self.record.admin.clone(),
                version: self.record.version.clone(),
            };
            client.register_node(node).await?;
            Ok::<(), anyhow::Error>(())
        });
        match registered.await {
            Ok(Err(error)) if is_permanent_refusal(&error) => Err(error.context("the cluster refuses this node")),
            Ok(Err(error)) => {
                tracing::debug!(%error, "registering failed; retrying");
                Ok(())
            }
            Ok(Ok(())) | Err(_) => Ok(()),
        }
    }
}

/// The number of other nodes that share a shard with `node`.
fn replication_peers(map: &MetaState, node: u32) -> usize {
    let hosted = map
        .shards
        .values()
        .filter(|shard| shard.replicas.iter().any(|(_, at)| *at == node));
    let others = hosted.flat_map(|shard| &shard.replicas).map(|(_, at)| *at);
    others.filter(|at| *at != node).collect::<BTreeSet<u32>>().len()
}

/// True if the leader refuses this binary, so that a retry is useless.
fn is_permanent_refusal(error: &anyhow::Error) -> bool {
    let status = error.downcast_ref::<tonic::Status>();
    status.is_some_and(|status| status.code() == tonic::Code::FailedPrecondition)
}
