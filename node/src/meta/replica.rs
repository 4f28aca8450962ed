//! This node's replica of the meta group: the shard map as far as it is applied here, and proposals to change it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use rotunda_protocol::dial::{Callee, Dial};
use rotunda_protocol::proto::admin::ReadPointRequest;
use rotunda_protocol::proto::admin::admin_client::AdminClient;
use rotunda_protocol::rejection::Rejection;
use rotunda_protocol::version::PLACEMENT;
use rotunda_raft::group::{ChangeOutcome, Group, MapWatch, MemberSource};
use tokio::sync::watch;
use tokio::time::Instant;

use super::command::MetaCommand;
use super::jobs::JobOutcome;
use super::machine::MetaMachine;
use super::map::MetaState;
use super::wanted_members::WatchedMap;
use super::{META_GROUP, version};
use crate::config::Config;
use crate::context::NodeContext;

/// A proposal that takes longer has no quorum.
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(4);

/// How long it may take to confirm that the map is current. A joining node waits longer for its answer.
const CONFIRM_TIMEOUT: Duration = Duration::from_millis(1_500);

/// How long after its start a node waits to apply its log before it hands out its map anyway. Without a majority it
/// cannot apply the log, and an old map still lets operators see the cluster.
const REPLAY_TIMEOUT: Duration = Duration::from_secs(5);

/// How long the first venue or token of a new cluster waits for a founder that has not registered. It is shorter than a
/// request's deadline.
const FOUNDING_TIMEOUT: Duration = Duration::from_secs(5);

/// HTTP/2's default window; the answer is a few bytes.
const WINDOW_BYTES: u32 = 65_535;

/// The shard of each venue number, to check that a command was sent to the right shard.
type VenueShards = std::collections::HashMap<u32, u64>;

/// See the module.
pub struct Meta {
    /// The group.
    pub group: Arc<Group>,
    map: watch::Receiver<MetaState>,
    venue_shards: ArcSwap<VenueShards>,
    started: Instant,
    /// When [`Meta::until_founded`] stops waiting. All calls share it, so that a retry does not wait again.
    founding_deadline: OnceLock<Instant>,
    dial: Arc<dyn Dial>,
    /// For each shard, the last job whose final members this node has committed as its leader.
    outcomes: Mutex<BTreeMap<u64, (u64, JobOutcome)>>,
    is_removed: watch::Sender<bool>,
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
        let members = founders.chain([(replica, config.node_id)]).collect();
        let machine = Box::new(MetaMachine::new(publish));
        let meta = Arc::new(Self {
            group: context.start_group(META_GROUP.0, replica, members, machine).await?,
            map,
            venue_shards: ArcSwap::default(),
            started: Instant::now(),
            founding_deadline: OnceLock::new(),
            dial: Arc::clone(&context.dial),
            outcomes: Mutex::default(),
            is_removed: watch::Sender::new(false),
        });
        meta.group.spawn_task(
            "membership changes of the meta group".to_owned(),
            Arc::clone(&meta.group).reconcile_members(Arc::<Self>::clone(&meta)),
        );
        Ok(meta)
    }

    /// The shard map and its changes.
    #[must_use]
    pub fn watch(&self) -> watch::Receiver<MetaState> {
        self.map.clone()
    }

    /// Waits until a node that has just started has applied its log of the meta group; see [`REPLAY_TIMEOUT`].
    pub async fn until_replayed(&self) {
        let _ = tokio::time::timeout_at(self.started + REPLAY_TIMEOUT, self.group.until_replayed()).await;
    }

    /// On the leader, waits until a new cluster has its initial version; see [`FOUNDING_TIMEOUT`]. A venue or token that
    /// came earlier would keep the cluster at the oldest version, until an operator raises it.
    pub async fn until_founded(&self) {
        let mut map = self.watch();
        if self.group.leadership.leads() && map.borrow().is_being_founded() {
            let deadline = *self.founding_deadline.get_or_init(|| Instant::now() + FOUNDING_TIMEOUT);
            let _ = tokio::time::timeout_at(deadline, map.wait_for(|map| !map.is_being_founded())).await;
        }
    }

    /// Returns true once this node's map contains every change that was committed before the call. Returns false if
    /// the leader of the meta group does not confirm that in time.
    pub async fn confirm_current(&self) -> bool {
        let confirmed = async {
            let index = match self.group.leadership.leads() {
                true => self.group.read_point().await.ok()?,
                false => self.read_point_of_leader().await?,
            };
            self.group.until_applied(index).await.then_some(())
        };
        matches!(tokio::time::timeout(CONFIRM_TIMEOUT, confirmed).await, Ok(Some(())))
    }

    async fn read_point_of_leader(&self) -> Option<u64> {
        let leader = self.group.leadership.leader_node()?;
        let address = self.map.borrow().nodes.get(&leader)?.grpc.clone();
        let line = self.dial.line(Callee::node(leader, &address), WINDOW_BYTES).ok()?;
        let request = ReadPointRequest { group: META_GROUP.0 };
        let reply = AdminClient::new(line).read_point(request).await.ok()?.into_inner();
        (!reply.not_leader).then_some(reply.index)
    }

    /// The shard of a venue, according to this node's copy of the map.
    #[must_use]
    pub fn shard_of(&self, venue: u32) -> Option<u64> {
        self.venue_shards.load().get(&venue).copied()
    }

    pub(super) fn set_venue_shards(&self, map: &MetaState) {
        let venue_shards = map.venues.values().map(|venue| (venue.number, venue.shard)).collect();
        self.venue_shards.store(Arc::new(venue_shards));
    }

    /// How the job of a shard has ended, if this node has led the shard to its final members.
    pub(crate) fn outcome_of(&self, shard: u64, job: u64) -> Option<JobOutcome> {
        let last = self.outcomes.lock().get(&shard).copied();
        last.filter(|(id, _)| *id == job).map(|(_, outcome)| outcome)
    }

    pub(super) fn mark_removed(&self) {
        self.is_removed.send_replace(true);
    }

    /// Completes once this node knows that it was removed from the cluster. Its map no longer changes then.
    pub fn removed(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut is_removed = self.is_removed.subscribe();
        async move { drop(is_removed.wait_for(|is_removed| *is_removed).await) }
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
        match tokio::time::timeout(PROPOSAL_TIMEOUT, self.group.proposer().write(bytes.into())).await {
            Ok(Ok(reply)) => Ok(reply),
            Ok(Err(error)) => Err(Rejection::unknown(error.to_string())),
            Err(_elapsed) => Err(Rejection::unknown("the meta group has no quorum")),
        }
    }
}

impl MemberSource for Meta {
    fn watch(&self) -> Box<dyn MapWatch> {
        Box::new(WatchedMap(self.map.clone()))
    }

    fn confirm<'a>(&'a self, group: u64, members: &'a BTreeSet<u64>) -> BoxFuture<'a, bool> {
        let (version, next_replica) = {
            let map = self.map.borrow();
            (map.cluster_version.number(), map.next_replica)
        };
        // The meta leader of an older cluster may refuse `ReadPoint` to nodes. Such a cluster has no jobs. If it has
        // been upgraded since this map, its first move has added a replica whose id this map has not issued.
        let may_skip = version < PLACEMENT && group != META_GROUP.0 && members.iter().all(|id| *id < next_replica);
        Box::pin(async move { may_skip || self.confirm_current().await })
    }

    fn record_outcome(&self, group: u64, job: u64, outcome: ChangeOutcome) {
        let outcome = match outcome {
            ChangeOutcome::Done => JobOutcome::Done,
            ChangeOutcome::Cancelled => JobOutcome::Cancelled,
        };
        self.outcomes.lock().insert(group, (job, outcome));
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

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use rotunda_protocol::rejection::RejectionKind;
    use rotunda_protocol::version::{CLUSTER_VERSION, Formats, INITIAL_VERSION};

    use super::*;
    use crate::meta::command::NodeRecord;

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
