//! Decides the next change of a group's members from what the shard map wants and what the group has. No I/O.

use std::collections::{BTreeMap, BTreeSet};

use openraft::Membership;
use rotunda_raft_storage::ReplicaNode;

use crate::mutant::mutant;

pub(crate) type Members = Membership<u64, ReplicaNode>;

/// What the shard map says about one group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Wanted {
    /// All listed replicas and their nodes. Empty before the founding; the group then stays as it is.
    pub replicas: BTreeMap<u64, u32>,
    /// Those of them that never vote.
    pub learners: BTreeSet<u64>,
    /// The open job.
    pub job: Option<WantedChange>,
}

/// An open job, by replica ids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WantedChange {
    /// Id of the job.
    pub id: u64,
    /// The replica that joins.
    pub add: Option<u64>,
    /// The replica that leaves.
    pub remove: Option<u64>,
    /// The job should be undone, unless the voters have begun to change.
    pub cancelling: bool,
}

/// How a job may end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeOutcome {
    /// The group has its new members.
    Done,
    /// The group has the members that it had before.
    Cancelled,
}

/// One change on the way to the wanted members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The members are right.
    Done,
    /// The members are right, and the open job may end like this.
    EndJob(u64, ChangeOutcome),
    /// A learner is still catching up.
    Wait,
    /// Add these replicas as learners.
    AddLearners(BTreeMap<u64, u32>),
    /// Remove these learners.
    RemoveLearners(BTreeSet<u64>),
    /// Make these replicas the voters. Former voters become learners, and so learn that they no longer vote.
    SetVoters(BTreeSet<u64>),
    /// The leader is about to lose its vote: hand leadership to one of these voters. If none of them can take it, make
    /// `otherwise` the voters, which gives the leader further successors.
    HandOver {
        successors: BTreeSet<u64>,
        otherwise: Option<BTreeSet<u64>>,
    },
}

impl WantedChange {
    /// Whether the voters have begun to change. From then on the job cannot be cancelled: its source may be dead, and
    /// could never become a voter again.
    pub(crate) fn has_switched(&self, members: &Members) -> bool {
        match (self.add, self.remove) {
            (Some(add), _) => members.voter_ids().any(|voter| voter == add),
            (None, remove) => remove.is_none_or(|remove| !next_voters(members).contains(&remove)),
        }
    }

    fn outcome(&self, members: &Members) -> ChangeOutcome {
        match self.cancelling && !self.has_switched(members) {
            true => ChangeOutcome::Cancelled,
            false => ChangeOutcome::Done,
        }
    }
}

/// The voters, or during a joint change those that follow it.
fn next_voters(members: &Members) -> BTreeSet<u64> {
    members.get_joint_config().last().cloned().unwrap_or_default()
}

impl Wanted {
    /// The next step of the leader `leader`. `is_caught_up` says whether a learner answers and has nearly the whole log.
    pub(super) fn next_step(&self, members: &Members, leader: u64, is_caught_up: impl Fn(u64) -> bool) -> Step {
        if self.replicas.is_empty() {
            return Step::Done;
        }
        let end = self.job.map(|job| (job, job.outcome(members)));
        let dropped = end.and_then(|(job, outcome)| match outcome {
            ChangeOutcome::Done => job.remove,
            ChangeOutcome::Cancelled => job.add,
        });
        let mut goal = self.replicas.clone();
        goal.retain(|replica, _| Some(*replica) != dropped);
        let goal_voters: BTreeSet<u64> = goal.keys().filter(|id| !self.learners.contains(id)).copied().collect();
        let voters = next_voters(members);
        let ends_too_early = |job: &WantedChange| match job.has_switched(members) {
            true => mutant!(CancelAfterSwitch),
            false => mutant!(LearnerKeptAfterCancel),
        };
        if let Some(job) = self.job.filter(|job| job.cancelling && ends_too_early(job)) {
            return Step::EndJob(job.id, ChangeOutcome::Cancelled);
        }
        // A leader was interrupted in the middle of a change. Complete that one first, whatever the goal is now.
        if members.get_joint_config().len() > 1 && voters.contains(&leader) {
            return Step::SetVoters(voters);
        }
        if !voters.contains(&leader) {
            let otherwise = (members.get_joint_config().len() > 1).then(|| voters.clone());
            return Step::HandOver {
                successors: voters,
                otherwise,
            };
        }
        let unwanted: BTreeSet<u64> = members.learner_ids().filter(|id| !goal.contains_key(id)).collect();
        if !unwanted.is_empty() && !mutant!(LearnerKeptAfterCancel) {
            return Step::RemoveLearners(unwanted);
        }
        goal.retain(|replica, _| members.get_node(replica).is_none());
        if !goal.is_empty() {
            return Step::AddLearners(goal);
        }
        if voters == goal_voters {
            return end.map_or(Step::Done, |(job, outcome)| Step::EndJob(job.id, outcome));
        }
        if !goal_voters.difference(&voters).all(|replica| is_caught_up(*replica)) {
            return Step::Wait;
        }
        if let Some(job) = self.job.filter(|_| mutant!(JobEndsBeforeSwitch)) {
            return Step::EndJob(job.id, ChangeOutcome::Done);
        }
        if goal_voters.contains(&leader) {
            return Step::SetVoters(goal_voters);
        }
        let with_leader: BTreeSet<u64> = goal_voters.iter().copied().chain([leader]).collect();
        Step::HandOver {
            successors: goal_voters.intersection(&voters).copied().collect(),
            otherwise: (with_leader != voters).then_some(with_leader),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    /// Each replica is on the node of the same number.
    fn members(configs: &[&[u64]], learners: &[u64]) -> Members {
        let all = configs.iter().flat_map(|voters| *voters).chain(learners);
        let node = |id: &u64| u32::try_from(*id).unwrap();
        let nodes: BTreeMap<u64, ReplicaNode> = all.map(|id| (*id, ReplicaNode { node: node(id) })).collect();
        let configs = configs.iter().map(|voters| voters.iter().copied().collect());
        Members::new(configs.collect(), nodes).unwrap()
    }

    fn moving(replicas: &[u32], add: Option<u64>, remove: Option<u64>, cancelling: bool) -> Wanted {
        Wanted {
            replicas: replicas.iter().map(|node| (u64::from(*node), *node)).collect(),
            learners: BTreeSet::new(),
            job: Some(WantedChange {
                id: 7,
                add,
                remove,
                cancelling,
            }),
        }
    }

    #[test]
    fn a_move_can_be_continued_after_each_step() {
        let wanted = moving(&[1, 2, 3, 4], Some(4), Some(3), false);
        let step = |members: Members| wanted.next_step(&members, 1, |_| true);
        assert_eq!(step(members(&[&[1, 2, 3]], &[])), Step::AddLearners([(4, 4)].into()));
        assert_eq!(
            wanted.next_step(&members(&[&[1, 2, 3]], &[4]), 1, |_| false),
            Step::Wait
        );
        let swap = Step::SetVoters([1, 2, 4].into());
        assert_eq!(step(members(&[&[1, 2, 3]], &[4])), swap);
        assert_eq!(step(members(&[&[1, 2, 3], &[1, 2, 4]], &[])), swap);
        assert_eq!(step(members(&[&[1, 2, 4]], &[3])), Step::RemoveLearners([3].into()));
        assert_eq!(step(members(&[&[1, 2, 4]], &[])), Step::EndJob(7, ChangeOutcome::Done));
    }

    #[test]
    fn a_cancel_counts_only_until_the_voters_begin_to_change() {
        let wanted = moving(&[1, 2, 3, 4], Some(4), Some(3), true);
        let step = |members: Members| wanted.next_step(&members, 1, |_| true);
        assert_eq!(step(members(&[&[1, 2, 3]], &[4])), Step::RemoveLearners([4].into()));
        assert_eq!(
            step(members(&[&[1, 2, 3]], &[])),
            Step::EndJob(7, ChangeOutcome::Cancelled)
        );
        let joint = members(&[&[1, 2, 3], &[1, 2, 4]], &[]);
        assert_eq!(step(joint), Step::SetVoters([1, 2, 4].into()));
        assert_eq!(step(members(&[&[1, 2, 4]], &[])), Step::EndJob(7, ChangeOutcome::Done));

        let shrinking = moving(&[1, 2, 3, 4], None, Some(4), true);
        let step = |members: Members| shrinking.next_step(&members, 1, |_| true);
        assert_eq!(
            step(members(&[&[1, 2, 3, 4]], &[])),
            Step::EndJob(7, ChangeOutcome::Cancelled)
        );
        assert_eq!(step(members(&[&[1, 2, 3]], &[])), Step::EndJob(7, ChangeOutcome::Done));
    }

    #[test]
    fn a_leader_hands_over_before_it_loses_its_vote() {
        let hand_over = |successors: &[u64], otherwise: Option<&[u64]>| Step::HandOver {
            successors: successors.iter().copied().collect(),
            otherwise: otherwise.map(|voters| voters.iter().copied().collect()),
        };
        let wanted = moving(&[1, 2, 3, 4], Some(4), Some(3), false);
        let step = |members: Members| wanted.next_step(&members, 3, |_| true);
        assert_eq!(
            step(members(&[&[1, 2, 3]], &[4])),
            hand_over(&[1, 2], Some(&[1, 2, 3, 4]))
        );
        let elected_in_between = members(&[&[1, 2, 3], &[1, 2, 4]], &[]);
        assert_eq!(step(elected_in_between), hand_over(&[1, 2, 4], Some(&[1, 2, 4])));
        assert_eq!(step(members(&[&[1, 2, 4]], &[3])), hand_over(&[1, 2, 4], None));

        let alone = moving(&[3, 4], Some(4), Some(3), false);
        let step = |members: Members| alone.next_step(&members, 3, |_| true);
        assert_eq!(step(members(&[&[3]], &[4])), hand_over(&[], Some(&[3, 4])));
        assert_eq!(step(members(&[&[3, 4]], &[])), hand_over(&[4], None));
    }

    #[test]
    fn a_learner_that_never_votes_delays_no_change_of_voters() {
        let wanted = Wanted {
            learners: [3, 5].into(),
            job: None,
            ..moving(&[1, 2, 3, 4, 5], None, None, false)
        };
        let step = |members: Members| wanted.next_step(&members, 1, |replica| replica != 5);
        assert_eq!(step(members(&[&[1, 2, 3]], &[4, 5])), Step::SetVoters([1, 2, 4].into()));
        assert_eq!(step(members(&[&[1, 2, 4]], &[3, 5])), Step::Done);
    }
}
