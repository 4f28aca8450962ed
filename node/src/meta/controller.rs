//! The controller of a node. It founds the meta group and the shards, starts the replicas that the shard map assigns to
//! this node, keeps the members of each group equal to the map, and registers the node's addresses.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use arc_swap::ArcSwap;
use bytes::Bytes;
use rotunda_protocol::dial::Callee;
use rotunda_protocol::proto::admin as proto;
use rotunda_protocol::proto::admin::admin_client::AdminClient;
use rotunda_protocol::rejection::Rejection;
use rotunda_raft_storage::Payload;
use tokio::sync::watch;
use tokio::time::Instant;

use super::META_GROUP;
use super::command::{MetaCommand, NodeRecord};
use super::machine::MetaMachine;
use super::map::{MetaState, ShardRecord, spread};
use super::version;
use crate::config::Config;
use crate::critical_task::spawn_critical;
use crate::group::{Group, NodeContext};
use crate::shards::{Shard, Shards};
use crate::{audit, calendar, expiry};

/// A proposal that takes longer has no quorum.
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(4);

/// Interval between attempts to found the cluster, to register this node and to get a current map.
const RETRY: Duration = Duration::from_millis(200);

/// How long after its start a node waits to apply its log before it hands out its map anyway. Without a majority it
/// cannot apply the log, and an old map still lets operators see the cluster.
const REPLAY_TIMEOUT: Duration = Duration::from_secs(5);

/// HTTP/2's default window; the answer is a few bytes.
const REGISTER_WINDOW_BYTES: u32 = 65_535;

/// How long one attempt to register may take.
const REGISTER_TIMEOUT: Duration = Duration::from_secs(2);

/// The shard of each venue number, to check that a command was sent to the right shard.
pub type VenueShards = std::collections::HashMap<u32, u64>;

/// The meta group's replica on this node.
pub struct Meta {
    /// The group.
    pub group: Arc<Group<MetaMachine>>,
    map: watch::Receiver<MetaState>,
    venue_shards: ArcSwap<VenueShards>,
    started: Instant,
}

impl Meta {
    /// Starts the meta group's replica on this node: the one in the data directory, or else `replica`. A founder's
    /// replica has the id of its node.
    ///
    /// # Errors
    /// When the store or openraft fails.
    pub async fn start(context: &NodeContext, config: &Config, replica: u64) -> anyhow::Result<Arc<Self>> {
        let (publish, map) = watch::channel(MetaState::default());
        let found = context
            .store
            .descriptors()
            .get(&META_GROUP)
            .map(|found| found.replica_id);
        let replica = found.unwrap_or(replica);
        let founders = config.peers.keys().map(|node| (u64::from(*node), *node));
        let members = founders.chain([(replica, config.node_id)]);
        let machine = MetaMachine::new(publish);
        let group = Group::start(context, META_GROUP.0, replica, members, machine).await?;
        spawn_critical(
            "membership changes of the meta group",
            // Before the cluster is founded, the map contains no members.
            Arc::clone(&group).reconcile_members(map.clone(), |map| match map.shards.is_empty() {
                true => std::collections::BTreeMap::new(),
                false => map.meta_replicas(),
            }),
        );
        Ok(Arc::new(Self {
            group,
            map,
            venue_shards: ArcSwap::default(),
            started: Instant::now(),
        }))
    }

    /// The shard map and its changes.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<MetaState> {
        self.map.clone()
    }

    /// Waits until a node that has just started has applied its log of the meta group; see [`REPLAY_TIMEOUT`].
    pub async fn until_replayed(&self) {
        let wait = self.group.raft.wait(None);
        let replayed = wait.metrics(
            |metrics| metrics.last_applied.as_ref().map(|applied| applied.index) >= metrics.last_log_index,
            "the replay of the log",
        );
        let _ = tokio::time::timeout_at(self.started + REPLAY_TIMEOUT, replayed).await;
    }

    /// The shard of a venue, according to this node's copy of the map.
    #[must_use]
    pub fn shard_of(&self, venue: u32) -> Option<u64> {
        self.venue_shards.load().get(&venue).copied()
    }

    /// Checks that the cluster version is at least `needs`, according to this node's copy of the map.
    ///
    /// # Errors
    /// When it is lower. The rejection names the outdated nodes.
    pub fn require_version(&self, needs: u32) -> Result<(), Rejection> {
        require_version(needs, &self.map.borrow())
    }

    /// Proposes a change and waits until it is applied here. Returns the state machine's reply: for commands about
    /// tokens one byte with the outcome, otherwise the map's version.
    ///
    /// # Errors
    /// When this node does not lead the meta group, or the outcome is unknown.
    pub async fn propose(&self, command: &MetaCommand) -> Result<Bytes, Rejection> {
        if !self.group.leadership.leads() {
            return Err(Rejection::not_leader(self.group.leadership.leader_node()));
        }
        check_command_version(command, &self.map.borrow())?;
        let bytes = command
            .encode()
            .map_err(|error| Rejection::malformed(error.to_string()))?;
        match tokio::time::timeout(PROPOSAL_TIMEOUT, self.group.raft.client_write(Payload(bytes.into()))).await {
            Ok(Ok(response)) => Ok(response.data.0),
            Ok(Err(error)) => Err(Rejection::unknown(error.to_string())),
            Err(_elapsed) => Err(Rejection::unknown("the meta group has no quorum")),
        }
    }
}

/// Refuses a command that nodes of the cluster's version could not decode.
fn check_command_version(command: &MetaCommand, map: &MetaState) -> Result<(), Rejection> {
    require_version(command.needs(), map)
}

fn require_version(needs: u32, map: &MetaState) -> Result<(), Rejection> {
    let cluster = map.cluster_version.number();
    if needs <= cluster {
        return Ok(());
    }
    Err(Rejection::not_yet(version::not_yet("this", needs, cluster, &map.nodes)))
}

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
    /// Runs until the node cannot serve any more.
    ///
    /// # Errors
    /// When a replica that the map assigns to this node cannot be started, the data directory cannot be
    /// changed to the cluster's version, or the cluster refuses the version of this binary.
    pub async fn run(self) -> anyhow::Result<()> {
        let mut map = self.meta.watch();
        self.bootstrap_meta_group().await?;
        let started = Instant::now();
        loop {
            let current = map.borrow_and_update().clone();
            self.update_from_map(&current);
            // A node that was removed and added again first receives old maps, with the replicas that it had before. It
            // must not start those.
            let is_outdated = current.meta_replica_of(self.record.id) != Some(self.meta.group.replica);
            if !current.shards.is_empty() && is_outdated {
                let _ = tokio::time::timeout(RETRY, map.changed()).await;
                continue;
            }
            // Record the cluster version in the data directory before anything outside the meta group's log is written
            // in the formats of that version.
            self.context
                .store
                .raise_format(current.cluster_version.number())
                .await
                .context("changing the data directory to the cluster's version")?;
            if current.shards.is_empty() {
                self.bootstrap_cluster().await;
            } else {
                self.start_replicas(&current, started).await?;
            }
            if current.nodes.get(&self.record.id) != Some(&self.record) {
                self.register(&current).await?;
                let _ = tokio::time::timeout(RETRY, map.changed()).await;
            } else if let Some(to) = current.initial_version() {
                self.raise_initial_version(to).await;
                let _ = tokio::time::timeout(RETRY, map.changed()).await;
            } else if current.shards.is_empty() {
                let _ = tokio::time::timeout(RETRY, map.changed()).await;
            } else if map.changed().await.is_err() {
                // The state machine has ended with its core, and `abort_when_core_stops` ends the process.
                std::future::pending::<()>().await;
            }
        }
    }

    /// The founder with the lowest id initializes the meta group. The others wait for its first message.
    async fn bootstrap_meta_group(&self) -> anyhow::Result<()> {
        let is_founder = self.meta.group.replica == u64::from(self.config.node_id);
        if is_founder && self.config.peers.keys().next() == Some(&self.config.node_id) {
            self.meta
                .group
                .bootstrap(self.config.peers.keys().map(|node| (u64::from(*node), *node)))
                .await?;
        }
        Ok(())
    }

    /// Copies the addresses of the nodes and the shards of the venues from a new map.
    fn update_from_map(&self, map: &MetaState) {
        for node in map.nodes.values() {
            self.context.peers.set_address(node.id, &node.grpc);
        }
        let venue_shards = map.venues.values().map(|venue| (venue.number, venue.shard)).collect();
        self.meta.venue_shards.store(Arc::new(venue_shards));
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

    /// Starts the replicas that the map assigns to this node. All shards check for due holds at the same moments,
    /// counted from `started`.
    async fn start_replicas(&self, map: &MetaState, started: Instant) -> anyhow::Result<()> {
        let is_hosted = |record: &ShardRecord| record.replicas.iter().any(|(_, node)| *node == self.context.node);
        let hosted = map.shards.values().filter(|record| is_hosted(record)).count();
        self.context.budget.set_hosted_shards(hosted).context("--memory")?;
        for (id, record) in &map.shards {
            if !is_hosted(record) || self.shards.get(*id).is_some() {
                continue;
            }
            let shard = Shard::start(&self.context, *id, record).await?;
            self.shards.insert(Arc::clone(&shard));
            let (map_for_expiry, map_for_calendar) = (self.meta.watch(), self.meta.watch());
            spawn_critical(
                format!("expiry of shard {id}"),
                expiry::run(Arc::clone(&shard), map_for_expiry, started),
            );
            spawn_critical(
                format!("the calendar task of shard {id}"),
                calendar::run(Arc::clone(&shard), map_for_calendar),
            );
            spawn_critical(
                format!("the audit of shard {id}"),
                audit::audit_pools(Arc::clone(&shard), self.meta.watch()),
            );
            let id = *id;
            spawn_critical(
                format!("membership changes of shard {id}"),
                Arc::clone(&shard.group).reconcile_members(self.meta.watch(), move |map| {
                    let replicas = map
                        .shards
                        .get(&id)
                        .map(|record| record.replicas.iter().copied().collect());
                    replicas.unwrap_or_default()
                }),
            );
            // Replicas that were placed after the founding join an existing group instead of initializing it.
            let is_founding = map.members.is_initial();
            if is_founding
                && record
                    .replicas
                    .first()
                    .is_some_and(|(_, node)| *node == self.context.node)
            {
                shard.group.bootstrap(record.replicas.iter().copied()).await?;
            }
        }
        Ok(())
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

/// True if the leader refuses this binary, so that a retry is useless.
fn is_permanent_refusal(error: &anyhow::Error) -> bool {
    let status = error.downcast_ref::<tonic::Status>();
    status.is_some_and(|status| status.code() == tonic::Code::FailedPrecondition)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use rotunda_protocol::rejection::RejectionKind;
    use rotunda_protocol::version::{CLUSTER_VERSION, Formats, INITIAL_VERSION};

    use super::*;

    #[test]
    fn the_refusal_of_a_command_above_the_cluster_version_names_the_outdated_nodes() {
        let mut map = MetaState::default();
        let mut register = |id: u32, version: &str| {
            let record = NodeRecord {
                id,
                grpc: "http://n".to_owned(),
                admin: String::new(),
                version: version.to_owned(),
            };
            assert!(map.apply(u64::from(id), MetaCommand::RegisterNode(record)).changed);
        };
        register(1, &Formats::OURS.stated_with("0.2.0"));
        register(2, "0.1.0");
        let assign = MetaCommand::AssignVenues { slugs: Vec::new() };
        assert_eq!(check_command_version(&assign, &map), Ok(()), "as old as the oldest");
        assert_eq!(require_version(INITIAL_VERSION, &map), Ok(()));
        let refused = require_version(CLUSTER_VERSION, &map).unwrap_err();
        assert_eq!(refused.kind, RejectionKind::NotYet);
        assert!(refused.detail.contains("node 2 runs 0.1.0"), "{}", refused.detail);
    }
}
