//! ReadIndex, which makes linearizable reads safe: after the read began, a majority of the voters must confirm that
//! their vote still belongs to this leader.
//!
//! openraft's implementation cannot be used here. It counts the answer to an AppendEntries for every request with the
//! same last log id, including later ones. That is correct if requests are sent one at a time, as openraft's own
//! replication does. This node pipelines them (`network`). An answer that was delayed for longer than an election could
//! then confirm a leader that had long been deposed, whose read missed what the next leader had acknowledged. The
//! implementation here depends on no clock, and counts only answers to its own requests.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};
use openraft::{Membership, ServerState};
use rotunda_grpc::proto::raft::peer_frame::Kind;
use rotunda_raft_storage::{LogId, ReplicaNode, TypeConfig, Vote};

use super::commit_lease::CommitLease;
use super::{Raft, peer::Peers, wire};

/// Interval between requests to a voter that did not answer, and between checks of a leader that has not committed an
/// entry in its term yet.
const RETRY: Duration = Duration::from_millis(10);

/// Why a read cannot be served here.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReadIndexError {
    /// Another replica leads, or none.
    #[error("this replica does not lead")]
    NotLeader,
    /// The group's core has ended, or a message cannot be encoded.
    #[error("{0}")]
    Stopped(String),
}

fn stopped(error: impl std::fmt::Display) -> ReadIndexError {
    ReadIndexError::Stopped(error.to_string())
}

/// The leader's state when a read began.
struct LeaderState {
    vote: Vote,
    committed: Option<LogId>,
    members: Membership<u64, ReplicaNode>,
}

/// The voters of a group, with connections from one of them to the others.
pub(crate) struct Quorum {
    group: u64,
    replica: u64,
    peers: Peers,
}

impl Quorum {
    /// Creates the view of the replica `replica` of group `group`.
    #[must_use]
    pub(crate) fn new(group: u64, replica: u64, peers: Peers) -> Self {
        Self { group, replica, peers }
    }

    /// Returns once the applied state includes everything that was acknowledged before the call. Waits for as long as
    /// no majority answers; the caller must set a timeout.
    ///
    /// # Errors
    /// When this replica does not lead, or the group has stopped.
    pub(crate) async fn confirm(&self, raft: &Raft) -> Result<(), ReadIndexError> {
        let (leader, index) = loop {
            let leader = self.leader_state(raft).await?;
            // Everything that former leaders acknowledged is committed once an entry of this term is.
            match &leader.committed {
                Some(committed) if committed.leader_id == leader.vote.leader_id => {
                    let index = committed.index;
                    break (leader, index);
                }
                _ => tokio::time::sleep(RETRY).await,
            }
        };
        self.confirm_leadership(&leader, &CommitLease::of(raft)).await?;
        let applied = raft.wait(None).applied_index_at_least(Some(index), "a read").await;
        applied.map(drop).map_err(stopped)
    }

    async fn leader_state(&self, raft: &Raft) -> Result<LeaderState, ReadIndexError> {
        let leader = raft.with_raft_state(|state| {
            (state.server_state == ServerState::Leader).then(|| LeaderState {
                vote: *state.vote_ref(),
                committed: state.local_committed().copied(),
                members: state.membership_state.effective().membership().clone(),
            })
        });
        leader.await.map_err(stopped)?.ok_or(ReadIndexError::NotLeader)
    }

    /// Sends every voter an empty AppendEntries until a majority has accepted it. It equals a heartbeat, so nodes of
    /// the first release answer it too.
    async fn confirm_leadership(&self, leader: &LeaderState, lease: &CommitLease) -> Result<(), ReadIndexError> {
        let others = || leader.members.voter_ids().filter(|voter| *voter != self.replica);
        let request = AppendEntriesRequest::<TypeConfig> {
            vote: leader.vote,
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: leader.committed.filter(|_| others().all(|voter| lease.covers(voter))),
        };
        let request = wire::encode(&request).map_err(stopped)?;
        // This replica's own vote was checked after the read began.
        let mut agreed = BTreeSet::from([self.replica]);
        let send = |voter, after| self.send(leader, voter, request.clone(), after);
        let mut answers: FuturesUnordered<_> = others().map(|voter| send(voter, Duration::ZERO)).collect();
        while !is_majority(&leader.members, &agreed) {
            match answers.next().await {
                Some((voter, Some(AppendEntriesResponse::Success | AppendEntriesResponse::PartialSuccess(_)))) => {
                    agreed.insert(voter);
                }
                // The voter follows a later leader.
                Some((_, Some(AppendEntriesResponse::HigherVote(_)))) => return Err(ReadIndexError::NotLeader),
                Some((voter, Some(AppendEntriesResponse::Conflict) | None)) => answers.push(send(voter, RETRY)),
                None => return Err(ReadIndexError::NotLeader),
            }
        }
        Ok(())
    }

    /// Sends the request after a delay, and returns the voter's answer; `None` if there is none.
    fn send(
        &self,
        leader: &LeaderState,
        voter: u64,
        request: Bytes,
        after: Duration,
    ) -> impl Future<Output = (u64, Option<AppendEntriesResponse<TypeConfig>>)> + Send + use<> {
        let (group, peer) = (
            self.group,
            leader.members.get_node(&voter).and_then(|at| self.peers.get(at.node)),
        );
        async move {
            if !after.is_zero() {
                tokio::time::sleep(after).await;
            }
            let answer = match peer {
                Some(peer) => peer.call(group, voter, Kind::Append, request).await,
                None => return (voter, None),
            };
            let answer = answer.ok().and_then(Result::ok);
            (voter, answer.and_then(|answer| wire::decode(&answer).ok()))
        }
    }
}

/// During a change of members there are two sets of voters, and both need a majority.
fn is_majority(members: &Membership<u64, ReplicaNode>, agreed: &BTreeSet<u64>) -> bool {
    let sets = members.get_joint_config();
    sets.iter().all(|set| 2 * set.intersection(agreed).count() > set.len())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    #[test]
    fn a_joint_config_needs_both_majorities() {
        let nodes = (1..=5)
            .map(|id| (id, ReplicaNode { node: 1 }))
            .collect::<std::collections::BTreeMap<_, _>>();
        let members = Membership::new(vec![[1, 2, 3].into(), [3, 4, 5].into()], nodes).unwrap();
        let is_enough = |agreed: &[u64]| is_majority(&members, &agreed.iter().copied().collect());
        assert!(is_enough(&[1, 3, 4]) && is_enough(&[1, 2, 4, 5]));
        assert!(!is_enough(&[1, 2, 3]) && !is_enough(&[1, 4]) && !is_enough(&[]));
    }
}
