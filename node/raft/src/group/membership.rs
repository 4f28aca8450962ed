//! Changes a group's members to match the shard map. The group's leader adds new replicas as learners, promotes them to
//! voters once they have the log, and removes replicas that should leave. Each step ([`steps`]) starts from the current
//! membership, so the change can be interrupted at any point and continued by this leader or the next.
//!
//! A leader with an old map would undo later moves, and bring back replicas that are about to be deleted. Before its
//! first change in a term it therefore confirms that its map is current. So its map is at least as new as that of any
//! earlier leader.

mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::{ChangeMembers, Precondition, ServerState};
use rotunda_raft_storage::{LogId, ReplicaNode, Vote};

pub use self::steps::{ChangeOutcome, Wanted, WantedChange};
use self::steps::{Members, Step};
use super::Group;
use crate::mutant::mutant;

/// Interval between steps while the members do not match the map.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A step that takes longer has no quorum. It is then repeated.
const STEP_TIMEOUT: Duration = Duration::from_secs(10);

/// A replica that lacks at most this many entries counts as caught up. A promoted learner receives the rest as a voter.
const MAX_LAG: u64 = 64;

/// The shard map, as far as the members of one group depend on it.
pub trait MemberSource: Send + Sync + 'static {
    /// The map and its changes.
    fn watch(&self) -> Box<dyn MapWatch>;
    /// Returns true once it is safe to change the members of `group` by the map; false if that cannot be confirmed now.
    fn confirm<'a>(&'a self, group: u64, members: &'a BTreeSet<u64>) -> BoxFuture<'a, bool>;
    /// Records that the group has its final members, for the report that ends the job.
    fn record_outcome(&self, group: u64, job: u64, outcome: ChangeOutcome);
}

/// One reader of the shard map.
pub trait MapWatch: Send {
    /// What the map says about `group` now.
    fn wanted(&mut self, group: u64) -> Wanted;
    /// Returns true once the map has changed since it was last read; false if it will never change again.
    fn changed(&mut self) -> BoxFuture<'_, bool>;
}

/// How far a job is, as the group's leader sees it.
#[derive(Clone, Copy, Debug)]
pub struct ChangeProgress {
    /// The last index that the new replica has; `None` if it has none, or the job adds no replica.
    pub matched: Option<u64>,
    /// The last index of the leader's log.
    pub last_log: u64,
    /// Whether the voters have begun to change.
    pub has_switched: bool,
}

/// The leader's state at one moment.
struct LeaderState {
    vote: Vote,
    members: Members,
    /// The entry that contains `members`.
    members_entry: Option<LogId>,
    is_committed: bool,
}

/// Result of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// There is nothing to do until the map, the members or the leader change.
    Idle,
    /// More steps are needed.
    UnderWay,
}

impl Group {
    /// Keeps the members equal to those in the map. This task ends with the group's core, or with the map.
    pub fn reconcile_members(self: Arc<Self>, source: Arc<dyn MemberSource>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let (mut map, mut roles) = (source.watch(), self.raft.server_metrics());
            // The term in which this replica has confirmed its map.
            let mut confirmed = None;
            loop {
                let wanted = map.wanted(self.id);
                self.leadership.add_replicas(&wanted.replicas);
                let leads = roles.borrow_watched().state == ServerState::Leader;
                let progress = match leads {
                    true => self.step(&*source, &mut confirmed).await,
                    false => Progress::Idle,
                };
                let has_ended = tokio::select! {
                    biased;
                    changed = map.changed() => !changed,
                    changed = roles.changed() => changed.is_err(),
                    () = tokio::time::sleep(POLL_INTERVAL), if progress == Progress::UnderWay => false,
                };
                if has_ended {
                    return;
                }
            }
        })
    }

    /// The nodes of the voters, during a change of voters both the old and the new ones.
    #[must_use]
    pub fn voting_nodes(&self) -> BTreeSet<u32> {
        nodes_of_voters(self.raft.metrics().borrow_watched().membership_config.membership())
    }

    /// The nodes of the voters; `None` during a change of voters.
    #[must_use]
    pub fn settled_voting_nodes(&self) -> Option<BTreeSet<u32>> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let members = metrics.membership_config.membership();
        (members.get_joint_config().len() == 1).then(|| nodes_of_voters(members))
    }

    /// How far `job` is. Only the leader knows.
    #[must_use]
    pub fn progress_of(&self, job: &WantedChange) -> ChangeProgress {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let matched = job.add.and_then(|add| *metrics.replication.as_ref()?.get(&add)?);
        ChangeProgress {
            matched: matched.map(|id| id.index),
            last_log: metrics.last_log_index.unwrap_or(0),
            has_switched: job.has_switched(metrics.membership_config.membership()),
        }
    }

    /// The voters that answer this leader and have nearly its whole log, itself included, with their nodes.
    #[must_use]
    pub fn caught_up_voters(&self) -> BTreeMap<u64, u32> {
        let members = Arc::clone(&self.raft.metrics().borrow_watched().membership_config);
        let mut caught_up = self.caught_up();
        caught_up.retain(|replica, _| members.voter_ids().any(|voter| voter == *replica));
        caught_up
    }

    /// The voters and learners that answer this leader and have nearly its whole log, itself included, with their nodes.
    fn caught_up(&self) -> BTreeMap<u64, u32> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let last = metrics.last_log_index.unwrap_or(0);
        let is_caught_up = |replica: u64| {
            let matched = metrics.replication.as_ref().and_then(|all| *all.get(&replica)?);
            matched.is_some_and(|id| id.index + MAX_LAG >= last) && self.answers(&metrics, replica)
        };
        let replicas = metrics.membership_config.membership().nodes();
        let found = replicas.filter(|(replica, _)| **replica == self.replica || is_caught_up(**replica));
        found.map(|(replica, at)| (*replica, at.node)).collect()
    }

    /// Asks the core, so that the answer includes changes whose caller has stopped waiting. `None` if this replica does
    /// not lead.
    async fn leader_state(&self) -> Option<LeaderState> {
        let state = self.raft.with_raft_state(|state| {
            let effective = state.membership_state.effective();
            (state.server_state == ServerState::Leader).then(|| LeaderState {
                vote: *state.vote_ref(),
                members: effective.membership().clone(),
                members_entry: *effective.log_id(),
                is_committed: state.membership_state.committed().log_id() == effective.log_id(),
            })
        });
        state.await.ok().flatten()
    }

    /// Makes the next change, if this replica leads.
    async fn step(&self, source: &dyn MemberSource, confirmed: &mut Option<Vote>) -> Progress {
        let Some(leader) = self.leader_state().await else {
            return Progress::Idle;
        };
        let decide = || {
            let caught_up = self.caught_up();
            let wanted = source.watch().wanted(self.id);
            wanted.next_step(&leader.members, self.replica, |replica| {
                caught_up.contains_key(&replica)
            })
        };
        let mut step = decide();
        if step == Step::Done {
            return Progress::Idle;
        }
        // openraft refuses a change while the last one is not committed, or the leader's lease has lapsed.
        if !leader.is_committed || self.since_quorum_ack().is_none_or(|silence| silence >= self.lease) {
            return Progress::UnderWay;
        }
        if *confirmed != Some(leader.vote) && !mutant!(StepWithStaleMap) {
            let members = leader.members.nodes().map(|(replica, _)| *replica).collect();
            if !source.confirm(self.id, &members).await {
                return Progress::UnderWay;
            }
            *confirmed = Some(leader.vote);
            step = decide();
        }
        match step {
            Step::Done => return Progress::Idle,
            Step::Wait => {}
            Step::EndJob(job, outcome) => {
                // A deposed leader knows neither the members nor the map of its successor. If this one still leads now,
                // all its successors will confirm a map that is at least as new as the one that decided this step.
                let leads = self.read_point().await.is_ok();
                if leads && self.leader_state().await.is_some_and(|now| now.vote == leader.vote) {
                    source.record_outcome(self.id, job, outcome);
                    return Progress::Idle;
                }
            }
            Step::AddLearners(learners) => {
                tracing::info!(group = self.id, ?learners, "replicas join as learners (replica: node)");
                let learners = learners.into_iter().map(|(id, node)| (id, ReplicaNode { node }));
                self.change(&leader, ChangeMembers::AddNodes(learners.collect())).await;
            }
            Step::RemoveLearners(learners) => {
                tracing::info!(group = self.id, ?learners, "learners leave the group");
                self.change(&leader, ChangeMembers::RemoveNodes(learners)).await;
            }
            Step::SetVoters(voters) => self.change(&leader, ChangeMembers::ReplaceAllVoters(voters)).await,
            Step::HandOver { successors, otherwise } => {
                let caught_up = self.caught_up();
                let may_follow = |replica| successors.contains(&replica) && caught_up.contains_key(&replica);
                match (self.successor_among(may_follow), otherwise) {
                    (Some(successor), _) => drop(self.transfer_to(successor).await),
                    (None, Some(voters)) => self.change(&leader, ChangeMembers::ReplaceAllVoters(voters)).await,
                    (None, None) => {}
                }
            }
        }
        Progress::UnderWay
    }

    /// Proposes a change, unless the leader or the members have changed since `leader` was read.
    async fn change(&self, leader: &LeaderState, change: ChangeMembers<u64, ReplicaNode>) {
        tracing::debug!(group = self.id, ?change, "changing the members");
        let unchanged = [
            Precondition::CommittedLeaderId {
                committed_leader_id: leader.vote.leader_id,
            },
            Precondition::LastMembershipLogId {
                last_membership_log_id: leader.members_entry,
            },
        ];
        match tokio::time::timeout(STEP_TIMEOUT, self.raft.change_membership_if(change, true, unchanged)).await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) => tracing::info!(group = self.id, %error, "changing the members failed; retrying"),
            Err(_elapsed) => tracing::warn!(group = self.id, "changing the members found no quorum; retrying"),
        }
    }
}

fn nodes_of_voters(members: &Members) -> BTreeSet<u32> {
    let voters = members.voter_ids().filter_map(|voter| members.get_node(&voter));
    voters.map(|at| at.node).collect()
}
