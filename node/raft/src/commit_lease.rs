//! Decides whether a leader may send its commit index to a replica. The replica concludes from that index how stale its
//! state is ([`crate::group::Group::staleness`]), so a deposed leader must not send it.
//!
//! - If leader and receiver together are a majority, as with three voters, no other leader can exist while the receiver
//!   accepts the message.
//! - Otherwise both may be cut off from a majority that has elected another leader: with five voters, during a change
//!   of voters, or if the receiver is a learner. The leader then sends the index only within the lease, the time after
//!   a majority's last answer during which that majority grants no vote.
//!
//! Leaving the index out only delays the receiver's apply. Linearizable reads do not depend on this, or on any clock.

use std::sync::OnceLock;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{Instant as _, Membership, RaftMetrics};
use rotunda_raft_storage::{ReplicaNode, TypeConfig};

use super::Raft;

/// The lease of one replica. The network needs it before the core exists, so it is bound to the core later.
#[derive(Default)]
pub(crate) struct CommitLease(OnceLock<(WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>, Duration)>);

impl CommitLease {
    /// The lease of this core.
    #[must_use]
    pub(crate) fn of(raft: &Raft) -> Self {
        let lease = Self::default();
        lease.bind(raft);
        lease
    }

    /// Reads the leader's state from this core from now on.
    pub(crate) fn bind(&self, raft: &Raft) {
        let lease = Duration::from_millis(raft.config().election_timeout_max);
        let _ = self.0.set((raft.metrics(), lease));
    }

    /// Whether the commit index may be sent to `receiver` now.
    #[must_use]
    pub(crate) fn covers(&self, receiver: u64) -> bool {
        let Some((metrics, lease)) = self.0.get() else {
            return false;
        };
        let metrics = metrics.borrow_watched();
        is_majority_together(metrics.membership_config.membership(), [metrics.id, receiver])
            || metrics.last_quorum_acked.is_some_and(|at| at.elapsed() < *lease)
    }

    /// Removes the commit index from a request, unless it may be sent to `receiver`.
    #[must_use]
    pub(crate) fn check(
        &self,
        receiver: u64,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> AppendEntriesRequest<TypeConfig> {
        AppendEntriesRequest {
            leader_commit: request.leader_commit.filter(|_| self.covers(receiver)),
            ..request
        }
    }
}

/// Whether two different replicas are a majority of every set of voters.
fn is_majority_together(members: &Membership<u64, ReplicaNode>, pair: [u64; 2]) -> bool {
    let mut sets = members.get_joint_config().iter();
    sets.all(|set| 2 * pair.iter().filter(|replica| set.contains(replica)).count() > set.len())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn two_replicas_prove_leadership_only_among_up_to_three_voters() {
        let proves = |sets: &[&[u64]], pair| {
            let nodes: BTreeMap<_, _> = (1..=6).map(|id| (id, ReplicaNode { node: 1 })).collect();
            let sets = sets.iter().map(|set| set.iter().copied().collect()).collect();
            is_majority_together(&Membership::new(sets, nodes).unwrap(), pair)
        };
        assert!(proves(&[&[1, 2, 3]], [1, 2]));
        assert!(proves(&[&[1]], [1, 6]), "a single voter and a learner");
        assert!(!proves(&[&[1, 2, 3]], [1, 6]), "a learner");
        assert!(!proves(&[&[1, 2, 3, 4, 5]], [1, 2]));
        assert!(proves(&[&[1, 2, 3], &[1, 2, 4]], [1, 2]));
        assert!(!proves(&[&[1, 2, 3], &[1, 2, 4]], [1, 3]), "a leaving voter");
    }
}
