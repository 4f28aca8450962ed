//! Hands leadership of a group to another replica.
//!
//! Once openraft's leader has begun a handover, it accepts no writes and sends no heartbeats until another replica
//! leads. So the successor must have answered recently. If it does not take over in time, this replica ends its own
//! term, and any replica can win the next election, this one included.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::VoteRequest;
use openraft::vote::{RaftLeaderId as _, leader_id_adv::LeaderId};
use openraft::{Instant as _, RaftMetrics};
use parking_lot::Mutex;
use rotunda_raft_storage::{TypeConfig, Vote, scope};
use tokio::time::Instant;

use super::Group;
use crate::Raft;
use crate::leadership::Leadership;

/// How long a leader waits for another replica to take over before it ends its own term.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a replica that did not take over is not chosen again. Each attempt costs the group [`TRANSFER_TIMEOUT`]
/// without writes.
const AVOID_SUCCESSOR_FOR: Duration = Duration::from_secs(60);

/// Replicas that did not take over, and when.
#[derive(Debug, Default)]
pub(super) struct FailedHandovers(Mutex<BTreeMap<u64, Instant>>);

impl FailedHandovers {
    fn record(&self, replica: u64) {
        self.0.lock().insert(replica, Instant::now());
    }

    fn failed_recently(&self, replica: u64) -> bool {
        let failed = self.0.lock().get(&replica).copied();
        failed.is_some_and(|failed| failed.elapsed() < AVOID_SUCCESSOR_FOR)
    }
}

impl Group {
    /// Hands leadership to the live replica with the longest log. Returns true once this replica no longer leads.
    pub fn hand_over_leadership(&self) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            if !self.leadership.leads() {
                return true;
            }
            let Some(successor) = self.successor() else {
                return false;
            };
            self.transfer_to(successor).await
        })
    }

    /// Hands leadership to one replica. Returns true once this replica no longer leads. If the other one is no voter or
    /// has not answered recently, returns false without any effect.
    pub fn transfer_to(&self, replica: u64) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let may_follow = {
                let metrics = self.raft.metrics();
                let metrics = metrics.borrow_watched();
                metrics.membership_config.voter_ids().any(|voter| voter == replica) && self.answers(&metrics, replica)
            };
            if self.leadership.leads() && !may_follow {
                return false;
            }
            let handover = hand_over(
                self.id,
                self.raft.clone(),
                Arc::clone(&self.leadership),
                Arc::clone(&self.failed_handovers),
                replica,
            );
            // Run this as a separate task: a caller that is cancelled must not leave behind a leader that accepts no
            // writes.
            scope::spawn(handover).await.unwrap_or(false)
        })
    }

    /// Whether the replica has answered this leader within the lease.
    pub(super) fn answers(&self, metrics: &RaftMetrics<TypeConfig>, replica: u64) -> bool {
        let answered = metrics.heartbeat.as_ref().and_then(|all| all.get(&replica).copied());
        answered.flatten().is_some_and(|at| at.elapsed() < self.lease)
    }

    /// The voter with the longest log among those that answer and have not failed to take over recently.
    pub(crate) fn successor(&self) -> Option<u64> {
        self.successor_among(|_| true)
    }

    /// Like [`Group::successor`], among the voters that `may_follow` accepts.
    pub(super) fn successor_among(&self, may_follow: impl Fn(u64) -> bool) -> Option<u64> {
        let metrics = self.raft.metrics().borrow_watched().clone();
        let voters = metrics.membership_config.membership().voter_ids();
        let last_index = |replica: &u64| metrics.replication.as_ref()?.get(replica)?.as_ref().map(|id| id.index);
        voters
            .filter(|replica| *replica != self.replica && self.answers(&metrics, *replica))
            .filter(|replica| may_follow(*replica) && !self.failed_handovers.failed_recently(*replica))
            .max_by_key(last_index)
    }
}

/// Transfers leadership to `replica`, and waits until this replica no longer leads. If that takes too long, ends this
/// leader's term and returns false.
async fn hand_over(
    group: u64,
    raft: Raft,
    leadership: Arc<Leadership>,
    failed: Arc<FailedHandovers>,
    replica: u64,
) -> bool {
    if raft.trigger().transfer_leader(replica).await.is_err() {
        return false;
    }
    let done = tokio::time::timeout(TRANSFER_TIMEOUT, async {
        while leadership.leads() {
            let _ = tokio::time::timeout(Duration::from_millis(50), leadership.changed()).await;
        }
    });
    if done.await.is_ok() {
        return true;
    }
    failed.record(replica);
    tracing::warn!(
        group,
        replica,
        "the replica did not take over leadership; the group elects a leader"
    );
    end_term(&raft, replica).await;
    false
}

/// Ends this leader's term by voting for `successor` in the next one, as if `successor` had requested the vote. The
/// successor may still win with this vote. Otherwise this replica, now a follower, can start an election like the
/// others.
async fn end_term(raft: &Raft, successor: u64) {
    let request = raft.with_raft_state(move |state| {
        (state.server_state == ServerState::Leader).then(|| VoteRequest::<TypeConfig> {
            vote: Vote {
                leader_id: LeaderId::new(state.vote_ref().leader_id.term + 1, successor),
                committed: false,
            },
            last_log_id: state.log_ids.last().copied(),
            leadership_transfer: true,
        })
    });
    // If the core has stopped, the process ends: see `abort_when_core_stops`.
    if let Ok(Some(request)) = request.await {
        let _ = raft.vote(request).await;
    }
}
