//! Linearizable reads. Leadership is confirmed once (`Quorum`) for all reads that are waiting at that moment.

use std::sync::Arc;
use std::time::Duration;

use openraft::ReadPolicy;
use tokio::sync::{mpsc, oneshot};

use super::leadership::Leadership;
use crate::Raft;
use crate::critical_task::spawn_critical;
use crate::mutant::mutant;
use crate::quorum::Quorum;

/// Maximum number of reads that wait for the next confirmation, per Raft group. When full, a read is rejected as
/// `Overloaded`.
const QUEUE_READS: usize = 4_096;

/// Maximum number of reads that share one confirmation.
const READS_PER_ROUND: usize = 1_024;

/// A confirmation that takes longer means that there is no quorum.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(2);

/// Why this replica does not serve a read. The caller may try again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadRefusal {
    /// This replica does not lead, or cannot prove it in time. The leader is on this node, as far as it is known.
    #[error("this replica does not lead")]
    NotLeader(Option<u32>),
    /// Too many reads wait for a confirmation.
    #[error("the shard's read queue is full")]
    Overloaded,
}

type Waiter = oneshot::Sender<Result<(), ReadRefusal>>;

/// The handle for waiting until a read is safe. Its `mutant!`s are seeded bugs that the simulator's runs must find; in
/// all other builds they are `false`.
#[derive(Clone)]
pub struct Reads {
    queue: mpsc::Sender<Waiter>,
    leadership: Arc<Leadership>,
}

impl Reads {
    /// Starts the task. It ends when the last handle is dropped.
    #[must_use]
    pub(crate) fn spawn(raft: Raft, quorum: Quorum, leadership: Arc<Leadership>) -> Self {
        let (queue, waiting) = mpsc::channel(QUEUE_READS);
        spawn_critical(
            "linearizable reads",
            run(raft, quorum, Arc::clone(&leadership), waiting),
        );
        Self { queue, leadership }
    }

    /// Returns once the applied state includes everything that was acknowledged before the call.
    ///
    /// # Errors
    /// When this node does not lead, or cannot prove it in time.
    pub async fn linearizable(&self) -> Result<(), ReadRefusal> {
        if mutant!(FollowerRead) {
            return Ok(());
        }
        if !self.leadership.leads() {
            return Err(ReadRefusal::NotLeader(self.leadership.leader_node()));
        }
        if mutant!(ReadWithoutQuorum) {
            return Ok(());
        }
        let (waiter, confirmed) = oneshot::channel();
        match self.queue.try_send(waiter) {
            Ok(()) => confirmed.await.unwrap_or(Err(ReadRefusal::NotLeader(None))),
            Err(mpsc::error::TrySendError::Full(_)) => Err(ReadRefusal::Overloaded),
            Err(mpsc::error::TrySendError::Closed(_)) => Err(ReadRefusal::NotLeader(None)),
        }
    }
}

async fn run(raft: Raft, quorum: Quorum, leadership: Arc<Leadership>, mut waiting: mpsc::Receiver<Waiter>) {
    let mut round: Vec<Waiter> = Vec::new();
    while waiting.recv_many(&mut round, READS_PER_ROUND).await > 0 {
        let confirmed = tokio::time::timeout(CONFIRM_TIMEOUT, async {
            if mutant!(ReadByLateAnswer) {
                confirmed_by_openraft(&raft).await
            } else {
                quorum.confirm(&raft).await.is_ok()
            }
        });
        let result = match confirmed.await {
            Ok(true) => Ok(()),
            // A read has no effect, so if it could not be confirmed, the caller can always try another replica.
            Ok(false) | Err(_) => Err(ReadRefusal::NotLeader(
                leadership.leader_node().filter(|_| !leadership.leads()),
            )),
        };
        for waiter in round.drain(..) {
            let _ = waiter.send(result);
        }
    }
}

/// Used only by a seeded bug; see [`crate::quorum`].
async fn confirmed_by_openraft(raft: &Raft) -> bool {
    match raft.get_read_linearizer(ReadPolicy::ReadIndex).await {
        Ok(linearizer) => linearizer.await_ready(raft).await.is_ok(),
        Err(_) => false,
    }
}
