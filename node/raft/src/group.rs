//! One Raft group on this node: the openraft core, its leadership, linearizable reads and checkpoints. If the core
//! stops unexpectedly, the process ends. A group is either a shard or the meta group, which stores the shard map; they
//! run the same code with different state machines.

mod handover;
mod membership;
pub mod rows;
mod tasks;
#[cfg(test)]
pub(crate) mod tests;

use std::any::Any;
use std::collections::BTreeMap;
use std::io::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use rotunda_grpc::proto::admin::{self as proto, ReplicaStatus};
use rotunda_raft_storage::{Checkpointer, GroupId, LiveMachine, Machine, ReplicaNode, StateReader, StateTxn, Store};
use tokio::task::coop::unconstrained;

pub use self::membership::{ChangeOutcome, ChangeProgress, MapWatch, MemberSource, Wanted, WantedChange};
use crate::boxed_machine::BoxedMachine;
use crate::config::{Checkpoints, RaftConfig};
use crate::heartbeat_timer::{HeartbeatTarget, HeartbeatTimer};
use crate::leader_contact::LeaderContact;
use crate::leadership::Leadership;
use crate::network::{Network, SnapshotTransfers};
use crate::peer::Peers;
use crate::proposal::Proposer;
use crate::quorum::Quorum;
use crate::reads::Reads;
use crate::rpc::{RaftRpcHandler, ReplicaRpcHandler};
use crate::{Clock, PeerBudget, Raft};

/// Number of heartbeat intervals without a leader after which a replica that defers elections
/// ([`Group::defer_elections`]) starts one anyway. With the default interval of 300 ms this takes 12 s. The replica
/// counts intervals instead of measuring time, since a process that was frozen has not observed a missing leader.
const MAX_DEFERRED_INTERVALS: u32 = 40;

/// Number of leases after which a leader that no majority has acknowledged no longer counts as one. A lease is as long
/// as the maximum election timeout. Followers apply the same limit to a leader that they have not heard. One lease
/// would be too short, since a busy machine sends some heartbeats late.
const LEADER_TIMEOUT_LEASES: u32 = 3;

/// A shorter lease counts as this long for [`LEADER_TIMEOUT_LEASES`]: clusters with short election timeouts, such as a
/// demo, may run on equally busy machines.
const MIN_LEASE: Duration = Duration::from_secs(1);

/// What all groups of a node share.
#[derive(Clone)]
pub struct GroupContext {
    /// The store of all groups.
    pub store: Store,
    /// The other nodes.
    pub peers: Peers,
    /// Limits the log entries in flight.
    pub budget: Arc<dyn PeerBudget>,
    /// The node's time of day.
    pub wall: Arc<dyn Clock>,
    /// openraft's settings.
    pub config: Arc<RaftConfig>,
    /// Sends the heartbeats of all groups.
    pub heartbeat_timer: HeartbeatTimer,
    /// Set when the node begins to stop; a core that stops is then expected.
    pub stopping: Arc<AtomicBool>,
    /// When state is made durable and logs are purged.
    pub checkpoints: Checkpoints,
    /// The snapshots that the node sends and receives.
    pub transfers: SnapshotTransfers,
}

/// The voting replicas of a group, with their nodes.
fn voters(membership: &openraft::Membership<u64, ReplicaNode>) -> Vec<proto::Replica> {
    let voter = |id| proto::Replica {
        id,
        node: membership.get_node(&id).map_or(0, |at| at.node),
    };
    membership.voter_ids().map(voter).collect()
}

/// See the module.
pub struct Group {
    /// Group id: 0 is the meta group.
    pub id: u64,
    /// This replica's id.
    pub replica: u64,
    /// The openraft core.
    pub(crate) raft: Raft,
    /// Which replica leads.
    pub leadership: Arc<Leadership>,
    /// Linearizable reads.
    pub reads: Reads,
    /// The applied state.
    pub reader: StateReader,
    /// The state machine in memory, which can be queried between two entries.
    live: LiveMachine<BoxedMachine>,
    /// This replica's contact with its leader.
    leader_contact: Arc<LeaderContact>,
    /// Heartbeat intervals since this replica last led or had contact with a leader.
    leaderless: AtomicU32,
    /// See [`Group::defer_elections`].
    defers_elections: AtomicBool,
    /// The leader's lease: how long a follower that has heard its leader starts no election.
    lease: Duration,
    /// Replicas that recently failed to take over leadership.
    failed_handovers: Arc<handover::FailedHandovers>,
    /// Handles Raft requests from peers.
    pub rpc_handler: Arc<dyn RaftRpcHandler>,
    /// Makes the applied state durable, so that the log can be purged.
    checkpoint: Checkpointer,
    tasks: tasks::Tasks,
    heartbeat_timer: HeartbeatTimer,
}

impl Group {
    /// Opens the log and state of the replica `replica` of group `id`, and starts the core. `replicas` are the group's
    /// replica ids, each with its node.
    ///
    /// # Errors
    /// When the store or openraft fails.
    pub fn start(
        context: &GroupContext,
        id: u64,
        replica: u64,
        replicas: BTreeMap<u64, u32>,
        machine: Box<dyn Machine>,
    ) -> BoxFuture<'_, anyhow::Result<Arc<Self>>> {
        Self::open(context, id, replica, replicas, machine).boxed()
    }

    async fn open(
        context: &GroupContext,
        id: u64,
        replica: u64,
        replicas: BTreeMap<u64, u32>,
        machine: Box<dyn Machine>,
    ) -> anyhow::Result<Arc<Self>> {
        let opened = context
            .store
            .open_group(GroupId(id), replica, BoxedMachine(machine))
            .await?;
        let (transfers, claims) = (context.transfers.clone(), opened.checkpoint.claims());
        let network = Network::new(
            id,
            replica,
            context.peers.clone(),
            Arc::clone(&context.budget),
            transfers,
            claims,
        );
        let commit_lease = network.lease();
        let raft = Raft::new(
            replica,
            Arc::clone(&context.config),
            network,
            opened.log,
            opened.machine,
        )
        .await?;
        commit_lease.bind(&raft);
        let defers_elections = !context.wall.is_trusted();
        raft.runtime_config().elect(!defers_elections);
        let leadership = Arc::new(Leadership::new(replicas));
        let leader_contact = Arc::new(LeaderContact::default());
        let group = Arc::new(Self {
            id,
            replica,
            reads: Reads::spawn(
                raft.clone(),
                Quorum::new(id, replica, context.peers.clone()),
                Arc::clone(&leadership),
            ),
            rpc_handler: Arc::new(ReplicaRpcHandler::new(
                replica,
                raft.clone(),
                opened.snapshots,
                Arc::clone(&leader_contact),
            )),
            leader_contact,
            leaderless: AtomicU32::new(0),
            defers_elections: AtomicBool::new(defers_elections),
            lease: Duration::from_millis(context.config.election_timeout_max),
            failed_handovers: Arc::default(),
            reader: opened.reader,
            live: opened.live,
            checkpoint: opened.checkpoint,
            tasks: tasks::Tasks::default(),
            heartbeat_timer: context.heartbeat_timer.clone(),
            raft,
            leadership,
        });
        let (following, metrics) = (Arc::clone(&group.leadership), group.raft.server_metrics());
        let task_name = |what: &str| format!("{what} of Raft group {id} (replica {replica})");
        group.spawn_task(task_name("leadership tracking"), async move {
            following.follow(metrics).await
        });
        group.spawn_task(
            task_name("monitoring"),
            Arc::clone(&group).abort_when_core_stops(Arc::clone(&context.stopping)),
        );
        group.spawn_task(
            task_name("checkpoints"),
            Arc::clone(&group).checkpoint_periodically(context.checkpoints),
        );
        context.heartbeat_timer.add_group(Arc::<Self>::clone(&group));
        Ok(group)
    }

    /// Runs a task until it completes or the group stops. A panic in it ends the process, with `name` in the message.
    pub fn spawn_task(&self, name: String, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(name, task.boxed());
    }

    /// Ends the group's tasks and its core, while the node keeps running. The data stays in the store. Stopping a group
    /// again has no effect. A task of the group must not call this, because it would be cancelled halfway.
    pub fn stop(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.heartbeat_timer.remove_group(self);
            // The tasks end first: one of them would end the process together with the core.
            self.tasks.stop().await;
            self.leadership.set_stopped();
            if let Err(error) = self.raft.shutdown().await {
                tracing::warn!(group = self.id, replica = self.replica, %error, "a Raft group did not stop cleanly");
            }
        })
    }

    /// Ends only the core, when the whole node stops. [`GroupContext::stopping`] must be set, or the process ends.
    pub fn shut_down(&self) -> BoxFuture<'_, ()> {
        self.raft.shutdown().map(drop).boxed()
    }

    /// The handle for writing to the log. It does not keep the group alive.
    #[must_use]
    pub fn proposer(&self) -> Proposer {
        Proposer(self.raft.clone())
    }

    /// Calls `query` with the state machine between two entries; see [`LiveMachine::query`]. Also returns `None` if the
    /// group was started with another type of machine than `M`.
    pub fn query<M: Machine, T>(&self, query: impl FnOnce(&mut M, &StateTxn<'_>) -> T) -> Option<(u64, T)> {
        let (index, answer) = self.live.query(|machine, rows| {
            let machine: &mut dyn Any = &mut *machine.0;
            Some(query(machine.downcast_mut()?, rows))
        })?;
        Some((index, answer?))
    }

    /// Completes once the core has processed a request, or has stopped.
    pub fn ping(&self) -> BoxFuture<'_, ()> {
        self.raft.with_raft_state(|_| ()).map(drop).boxed()
    }

    /// Completes once this replica has applied its whole log, or the core has stopped.
    pub fn until_replayed(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let wait = self.raft.wait(None);
            let replayed = wait.metrics(
                |metrics| metrics.last_applied.as_ref().map(|applied| applied.index) >= metrics.last_log_index,
                "the replay of the log",
            );
            let _ = replayed.await;
        })
    }

    /// Returns true once this replica has applied the entry `index`; false if the core stops before that.
    pub fn until_applied(&self, index: u64) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let wait = self.raft.wait(None);
            wait.applied_index_at_least(Some(index), "an index").await.is_ok()
        })
    }

    /// The openraft core, for tests of other crates. Any other caller would compile openraft's code again.
    #[doc(hidden)]
    #[must_use]
    pub fn core_for_tests(&self) -> &Raft {
        &self.raft
    }

    /// Whether [`Group::stop`] was called.
    #[must_use]
    pub fn is_stopped(&self) -> bool {
        self.tasks.is_stopped()
    }

    /// Completes when [`Group::stop`] is called. The future does not keep the group alive.
    pub fn stopped(&self) -> impl Future<Output = ()> + Send + use<> {
        self.tasks.stopped()
    }

    /// Whether this replica votes, according to its own log. A replica that joins does not before it has caught up, and
    /// a stopped one never does.
    #[must_use]
    pub fn is_voter(&self) -> bool {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let mut voters = metrics.membership_config.membership().voter_ids();
        voters.any(|voter| voter == self.replica) && !self.is_stopped()
    }

    /// Initializes the group with these replicas, unless it is initialized already.
    ///
    /// # Errors
    /// When the core has stopped.
    pub fn bootstrap(&self, replicas: BTreeMap<u64, u32>) -> BoxFuture<'_, anyhow::Result<()>> {
        Box::pin(async move {
            if self.raft.is_initialized().await? {
                return Ok(());
            }
            let members: BTreeMap<u64, ReplicaNode> = replicas
                .into_iter()
                .map(|(id, node)| (id, ReplicaNode { node }))
                .collect();
            match self.raft.initialize(members).await {
                Ok(()) => Ok(()),
                // Another replica initialized the group first, and its first entry arrived in between.
                Err(openraft::errors::RaftError::APIError(openraft::errors::InitializeError::NotAllowed(_))) => Ok(()),
                Err(error) => Err(error.into()),
            }
        })
    }

    /// Sets whether this replica leaves elections to the others, for example because its node's clock is wrong. If none
    /// of them becomes leader, this replica starts an election anyway: it may be the only one left with all
    /// acknowledged entries, and then no other one can win.
    pub fn defer_elections(&self, defer: bool) {
        if self.defers_elections.swap(defer, Ordering::Relaxed) != defer {
            self.raft.runtime_config().elect(!defer);
        }
    }

    /// The applied index and the state hash at that index. Zeros if nothing is applied or the store fails, which the
    /// next apply reports.
    fn applied_state(&self) -> (u64, [u8; 16]) {
        self.reader.view().map_or((0, [0; 16]), |view| {
            (view.applied_index().unwrap_or(0), view.state_hash())
        })
    }

    /// How stale the applied state may be: it contains everything that was acknowledged longer ago than this. `None` if
    /// that is unknown, as before the first contact with a leader.
    ///
    /// For a leader this is the time since a majority acknowledged it, since it may have been deposed without knowing
    /// it. For a follower or learner it is the age of the newest message from its leader whose commit index is applied.
    /// A leader that may have been deposed sends no commit index; see `commit_lease`.
    #[must_use]
    pub fn staleness(&self) -> Option<Duration> {
        if self.leadership.leads() {
            return self.since_quorum_ack();
        }
        self.leader_contact.staleness(self.reader.applied_index().unwrap_or(0))
    }

    /// Time since a majority acknowledged this leader; `None` before that.
    fn since_quorum_ack(&self) -> Option<Duration> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        // openraft records only the answers of other replicas. A leader without others is its own majority.
        if metrics.membership_config.membership().voter_ids().eq([self.replica]) {
            return Some(Duration::ZERO);
        }
        metrics.last_quorum_acked.map(|at| at.elapsed())
    }

    /// Whether the group has a leader that a majority acknowledges. openraft's own state does not tell: a leader that
    /// is cut off still believes that it leads, and a follower without contact still names the last leader.
    #[must_use]
    pub fn has_leader(&self) -> bool {
        let silence = match self.leadership.leads() {
            true => self.since_quorum_ack(),
            false => self
                .leadership
                .leader_replica()
                .and_then(|_| self.leader_contact.since_last_message()),
        };
        silence.is_some_and(|silence| silence < self.leader_timeout())
    }

    /// Time without contact after which a leader no longer counts as one.
    fn leader_timeout(&self) -> Duration {
        LEADER_TIMEOUT_LEASES * self.lease.max(MIN_LEASE)
    }

    /// Reports this replica's status. A leader that no majority acknowledges is reported as a candidate, and its
    /// followers report no leader. `epoch` is that of the shard in the shard map, which the group does not know; it is
    /// reported unchanged.
    #[must_use]
    pub fn status(&self, epoch: u64) -> ReplicaStatus {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let has_leader = self.has_leader();
        let role = match self.leadership.role() {
            "leader" if !has_leader => "candidate",
            role => role,
        };
        let (applied, state_hash) = self.applied_state();
        ReplicaStatus {
            shard: self.id,
            replica: self.replica,
            role: role.to_owned(),
            leader_replica: self.leadership.leader_replica().filter(|_| has_leader).unwrap_or(0),
            leader_node: self.leadership.leader_node().filter(|_| has_leader).unwrap_or(0),
            term: metrics.current_term,
            last_log: metrics.last_log_index.unwrap_or(0),
            committed: metrics.local_committed.map_or(0, |id| id.index),
            applied,
            purged: metrics.purged.map_or(0, |id| id.index),
            state_hash: state_hash.to_vec().into(),
            epoch,
            voters: voters(metrics.membership_config.membership()),
        }
    }

    /// Number of voting replicas.
    #[must_use]
    pub fn voters(&self) -> usize {
        let metrics = self.raft.metrics();
        metrics
            .borrow_watched()
            .membership_config
            .membership()
            .voter_ids()
            .count()
    }

    /// Ends the process when the core stops unexpectedly, because its store failed or because of a bug. Other groups of
    /// this process may be affected too, and the other nodes notice a dead node, but not a silent group.
    async fn abort_when_core_stops(self: Arc<Self>, stopping: Arc<AtomicBool>) {
        // Wait on the server metrics, which change only with leaders. The full metrics contain the reason, but change
        // several times with each entry. Both end with the core.
        let mut changes = self.raft.server_metrics();
        while changes.changed().await.is_ok() {}
        if stopping.load(Ordering::Acquire) {
            return;
        }
        let reason = match &self.raft.metrics().borrow_watched().running_state {
            Err(fatal) => fatal.to_string(),
            Ok(()) => "its core has ended".to_owned(),
        };
        tracing::error!(group = self.id, replica = self.replica, %reason, "a Raft group stopped; ending the process");
        // One write call: a task that panics at the same moment also writes to standard error, and the lines would mix.
        let message = format!(
            "rotunda-node: Raft group {} (replica {}) stopped: {reason}\n\
             The process ends so that the other replicas take over. Look above for the cause, then start it again.\n",
            self.id, self.replica
        );
        let _ = std::io::stderr().write_all(message.as_bytes());
        std::process::abort();
    }

    async fn checkpoint_periodically(self: Arc<Self>, when: Checkpoints) {
        // Each group starts at a random offset, so that their flushes do not coincide.
        tokio::time::sleep(when.interval.mul_f64(fastrand::f64())).await;
        let mut last = 0;
        loop {
            let applied = self.reader.applied_index().unwrap_or(0);
            if applied >= last + when.entries {
                match self.checkpoint.checkpoint(&self.raft).await {
                    Ok(_) => last = applied,
                    Err(error) => tracing::warn!(group = self.id, %error, "checkpoint failed; the log is kept longer"),
                }
            }
            tokio::time::sleep(when.interval).await;
        }
    }
}

impl HeartbeatTarget for Group {
    fn on_heartbeat_interval(&self, lease: Duration) {
        // Do not wait until the core has room for this request: the other groups of the node must not be delayed. If it
        // has none, openraft's own timer is enabled below, and sends the heartbeat. `unconstrained` exempts the request
        // from tokio's cooperative budget, which a node that leads many groups would use up here.
        let heartbeat = || unconstrained(self.raft.trigger().heartbeat()).now_or_never();
        let in_contact = match self.leadership.leads() {
            true => matches!(heartbeat(), Some(Ok(()))),
            false => self.leader_contact.leader_is_alive(self.leadership.term(), lease),
        };
        // openraft's own timer is needed only when an election may be due, or a heartbeat was not taken above.
        self.raft.runtime_config().tick(!in_contact);
        // `None` on followers, and on a leader that was just elected and has not been acknowledged yet. Neither is
        // marked as lacking a majority.
        let unanswered = if self.leadership.leads() {
            self.since_quorum_ack()
        } else {
            None
        };
        let lacks_majority = unanswered.is_some_and(|silence| silence >= self.leader_timeout());
        self.leadership.set_lacks_majority(lacks_majority);
        let leaderless = match in_contact {
            true => 0,
            false => self.leaderless.load(Ordering::Relaxed).saturating_add(1),
        };
        self.leaderless.store(leaderless, Ordering::Relaxed);
        // Set this on every interval: `defer_elections` may run at the same time, and its setting must not be lost.
        let may_elect = !self.defers_elections.load(Ordering::Relaxed) || leaderless >= MAX_DEFERRED_INTERVALS;
        self.raft.runtime_config().elect(may_elect);
    }
}
