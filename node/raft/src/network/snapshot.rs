//! Sends a snapshot to one replica: waits for a turn, continues after interruptions, and backs off after failures.
//! [`resumable`] makes one call, and [`whole`] serves nodes that cannot resume. Nothing limits the duration of a
//! transfer, since a large shard could then never be sent.
//!
//! openraft passes a new view of the rows each time that it calls. A view keeps RocksDB from dropping old rows, and the
//! leader from purging the log. So a transfer that has to wait drops its view, and afterwards lets openraft call again.
//! Only an interrupted transfer keeps its view, for [`RESUME_WITHIN`].

mod chunks;
mod resumable;
#[cfg(test)]
mod tests;
mod whole;

use std::io;
use std::time::Duration;

use bytes::Bytes;
use rotunda_grpc::proto::raft::SnapshotOffer;
use rotunda_raft_storage::{LogClaim, SnapshotData};
use tokio::time::{Instant, sleep, timeout_at};

use self::chunks::PacedChunks;
use super::transfers::{Lane, ProgressReport, SnapshotTransfers, Turn};
use crate::peer::{Peer, Peers};
use crate::wire::{self, SnapshotHeader, WireError};

/// Both ends of a call send a message at least this often, so that time spent throttled or installing is no silence.
pub(super) const KEEP_ALIVE: Duration = Duration::from_secs(1);

/// After an interruption, the sender keeps its view and the receiver its rows for this long.
pub(super) const RESUME_WITHIN: Duration = Duration::from_secs(300);

/// After a broken connection, both nodes keep their turn for this long. Otherwise the transfer would wait behind the
/// next one.
pub(super) const TURN_GRACE: Duration = Duration::from_secs(5);

/// Pause before a retry. Each failure in a row doubles it, up to [`RETRY_MAX`].
const RETRY_MIN: Duration = Duration::from_millis(200);
/// Maximum pause before a retry.
const RETRY_MAX: Duration = Duration::from_secs(10);

/// Why a call did not complete the snapshot.
#[derive(Debug, thiserror::Error)]
enum SendError {
    /// The connection broke, or the receiver does not have the replica. The transfer may continue.
    #[error("{}", .0.message())]
    Broken(#[from] tonic::Status),
    /// The transfer may continue, but must not keep its turn.
    #[error("the receiver was silent for {0:?}")]
    Silent(Duration),
    /// The transfer may continue later.
    #[error("other snapshots have the receiver's turns")]
    Busy,
    /// The receiver needs [`whole`].
    #[error("the receiver cannot resume snapshots")]
    Unsupported,
    /// The transfer must begin again.
    #[error("{0}")]
    Abandoned(String),
    /// The transfer must begin again, at full speed.
    #[error("the log after the snapshot was purged for lack of disk space; the next snapshot is not throttled")]
    Outrun,
}

impl From<io::Error> for SendError {
    fn from(error: io::Error) -> Self {
        Self::Abandoned(format!("reading the snapshot failed: {error}"))
    }
}

impl From<WireError> for SendError {
    fn from(error: WireError) -> Self {
        Self::Abandoned(error.to_string())
    }
}

/// The replica that needs a snapshot.
#[derive(Clone, Copy, Debug)]
pub(super) struct Target {
    pub(super) group: u64,
    pub(super) replica: u64,
    pub(super) node: u32,
}

/// See the module. It lives for as long as the replica needs a snapshot from this leader.
pub(super) struct SnapshotSender {
    target: Target,
    peers: Peers,
    transfers: SnapshotTransfers,
    claim: LogClaim,
    report: ProgressReport,
    /// The turn that was taken for openraft's next call, with its lane.
    turn: Option<(Lane, Turn)>,
    backoff: Duration,
    /// Set when the log has outrun a throttled snapshot. It would outrun the next one too, and so on.
    was_outrun: bool,
}

impl SnapshotSender {
    pub(super) fn new(target: Target, peers: Peers, transfers: SnapshotTransfers, claim: LogClaim) -> Self {
        Self {
            target,
            peers,
            report: transfers.report(target.group, target.replica),
            transfers,
            claim,
            turn: None,
            backoff: RETRY_MIN,
            was_outrun: false,
        }
    }

    /// Sends the snapshot and returns the receiver's answer. `None` asks for an immediate call with a newer snapshot.
    pub(super) async fn send(&mut self, header: SnapshotHeader, snapshot: SnapshotData) -> Option<Bytes> {
        let membership = header.meta.last_membership.membership();
        let to_voter = membership.voter_ids().any(|voter| voter == self.target.replica);
        let lane = Lane::of(self.target.group, to_voter);
        let taken = self.turn.take().filter(|(taken_in, _)| *taken_in == lane);
        let turn = taken.map(|(_, turn)| turn);
        let turn = turn.or_else(|| self.transfers.outgoing().try_take(lane));
        let pause = match turn.zip(self.reachable_peer()) {
            Some((turn, peer)) => match self.transfer(peer, turn, &header, snapshot, to_voter).await {
                Ok(answer) => return Some(answer),
                Err(error) => self.pause_after(&error),
            },
            None => {
                drop(snapshot);
                Duration::ZERO
            }
        };
        self.report.begin_again();
        self.claim.keep_nothing();
        sleep(pause).await;
        let (_, turn) = self.wait_for_turn(lane).await;
        self.turn = Some((lane, turn));
        // Claimed before the next view is created, so that no checkpoint purges the entries after that view.
        self.claim.keep_from(0);
        None
    }

    fn reachable_peer(&self) -> Option<Peer> {
        let peer = self.peers.get(self.target.node)?;
        peer.status().outage().is_none().then_some(peer)
    }

    /// A dead receiver does not queue, so that it delays no other transfer.
    async fn wait_for_turn(&self, lane: Lane) -> (Peer, Turn) {
        loop {
            while self.reachable_peer().is_none() {
                sleep(RETRY_MIN).await;
            }
            let turn = self.transfers.outgoing().take(lane).await;
            if let Some(peer) = self.reachable_peer() {
                return (peer, turn);
            }
        }
    }

    /// Logs why a snapshot was given up, and returns the pause before the next one.
    fn pause_after(&mut self, error: &SendError) -> Duration {
        if matches!(error, SendError::Busy) {
            return jittered(2 * RETRY_MIN);
        }
        let Target { group, node, .. } = self.target;
        tracing::warn!(group, node, %error, "sending a snapshot failed; retrying");
        self.was_outrun |= matches!(error, SendError::Outrun);
        let pause = jittered(self.backoff);
        self.backoff = (2 * self.backoff).min(RETRY_MAX);
        pause
    }

    /// Sends one view, in as many calls as it takes.
    async fn transfer(
        &self,
        mut peer: Peer,
        turn: Turn,
        header: &SnapshotHeader,
        snapshot: SnapshotData,
        to_voter: bool,
    ) -> Result<Bytes, SendError> {
        let Target { group, replica, node } = self.target;
        let lane = Lane::of(group, to_voter);
        let mut turn = Some(turn);
        self.claim
            .keep_from(header.meta.last_log_id.map_or(0, |last| last.index + 1));
        let reader = snapshot.into_reader(self.transfers.chunk_bytes())?;
        let mut chunks = PacedChunks::new(self, reader, lane == Lane::Learner && !self.was_outrun);
        let offer = SnapshotOffer {
            group,
            to: replica,
            header: wire::encode(header)?,
            transfer: fastrand::u64(..),
            term: header.vote.leader_id.term,
            stored_bytes: chunks.reader.stored_bytes().await?,
            to_voter,
        };
        let mut interrupted = Instant::now();
        let answer = loop {
            let mut has_advanced = false;
            let error = match resumable::send(&peer, &offer, &mut chunks, &mut turn, &mut has_advanced).await {
                Ok(answer) => break answer,
                Err(SendError::Unsupported) if chunks.reader.chunks() == 0 => {
                    break whole::send(&peer, &offer, &mut chunks, turn.take()).await?;
                }
                Err(error @ (SendError::Broken(_) | SendError::Silent(_) | SendError::Busy))
                    if chunks.reader.chunks() > 0 =>
                {
                    error
                }
                Err(error) => return Err(error),
            };
            if has_advanced {
                tracing::info!(group, node, %error, "sending a snapshot was interrupted; resuming");
                interrupted = Instant::now();
            }
            if !matches!(error, SendError::Broken(_)) || interrupted.elapsed() >= TURN_GRACE {
                turn = None;
            }
            self.report.set_waiting(true);
            let ready = async {
                sleep(jittered(2 * RETRY_MIN)).await;
                if turn.is_none() {
                    let (current, taken) = self.wait_for_turn(lane).await;
                    (peer, turn) = (current, Some(taken));
                }
            };
            if timeout_at(interrupted + RESUME_WITHIN, ready).await.is_err() {
                let reason = format!("it could not be resumed within {RESUME_WITHIN:?}: {error}");
                return Err(SendError::Abandoned(reason));
            }
            if self.claim.is_purged() {
                let reason = "the log after it was purged during an interruption";
                return Err(SendError::Abandoned(reason.to_owned()));
            }
        };
        self.report.complete(chunks.reader.bytes());
        Ok(answer)
    }
}

/// A random time between half of `pause` and all of it, so that waiting senders do not retry together.
fn jittered(pause: Duration) -> Duration {
    pause.mul_f64(0.5 + fastrand::f64() / 2.0)
}
