//! What the snapshots of a node share: turns, the rate limit, and the progress of those that it sends.
//!
//! A transfer needs a turn on both nodes. It takes the sender's first, and waits only briefly for the receiver's before
//! it releases the sender's again. So nodes that send to each other cannot deadlock, and a busy receiver does not block
//! transfers to other nodes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use rotunda_metrics::node as names;
use rotunda_raft_storage::{CHUNK_BYTES, GroupId, SlowSyncs};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The group whose snapshots do not wait for those of other groups. A node gives this id to its meta group.
pub const PRIORITY_GROUP: GroupId = GroupId(0);

/// Number of snapshots for learners that a node sends at a time, and that it receives at a time. Others wait.
const LEARNER_TURNS: usize = 1;

/// The same for voters of shards, and again for the meta group. The limit only bounds memory: a transfer holds a few
/// chunks on each node.
pub(super) const URGENT_TURNS: usize = 4;

/// Number of completed transfers whose size is remembered. Beyond it, the oldest is forgotten.
const COMPLETED_KEPT: usize = 1_024;

/// With a low rate limit chunks are smaller, so that about this many are sent in a second and not a burst now and then.
const CHUNKS_PER_SECOND: u64 = 16;

/// Lower limit for the size at which a chunk is closed.
const MIN_CHUNK_BYTES: usize = 1 << 10;

/// How far a snapshot is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransferProgress {
    /// Uncompressed bytes that were sent. Returns to 0 if the transfer has to begin again.
    pub sent: u64,
    /// Estimated size of the snapshot, in the same unit. It is above `sent` until the last chunk, and then equal to it.
    /// 0 until the first chunk is sent.
    pub total: u64,
    /// Whether the transfer waits: for a turn on either node, for its receiver, or for a retry.
    pub waiting: bool,
}

/// Snapshots wait only for others of their lane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    /// For a learner of a shard. Only this lane is throttled.
    Learner,
    /// For a voter of a shard, which has less redundancy until the voter has caught up.
    Voter,
    /// For any replica of the meta group. Its node cannot follow the shard map meanwhile.
    Meta,
}

impl Lane {
    pub(super) fn of(group: u64, to_voter: bool) -> Self {
        match (GroupId(group), to_voter) {
            (PRIORITY_GROUP, _) => Self::Meta,
            (_, true) => Self::Voter,
            (_, false) => Self::Learner,
        }
    }
}

/// The right to transfer one snapshot, until it is dropped.
pub(super) type Turn = OwnedSemaphorePermit;

/// The turns of one direction, given in the order of the requests.
pub(super) struct Turns([Arc<Semaphore>; 3]);

impl Turns {
    fn new() -> Self {
        Self([LEARNER_TURNS, URGENT_TURNS, URGENT_TURNS].map(|turns| Arc::new(Semaphore::new(turns))))
    }

    /// Takes a turn if one is free.
    pub(super) fn try_take(&self, lane: Lane) -> Option<Turn> {
        Arc::clone(&self.0[lane as usize]).try_acquire_owned().ok()
    }

    /// Waits for a turn.
    pub(super) async fn take(&self, lane: Lane) -> Turn {
        match Arc::clone(&self.0[lane as usize]).acquire_owned().await {
            Ok(turn) => turn,
            Err(_never_closed) => std::future::pending().await,
        }
    }
}

/// The snapshot transfers of one node. Clones share them.
#[derive(Clone)]
pub struct SnapshotTransfers {
    shared: Arc<Shared>,
    syncs: SlowSyncs,
}

struct Shared {
    bytes_per_second: u64,
    outgoing: Turns,
    incoming: Turns,
    records: Mutex<Records>,
}

/// Group, replica and a serial number: a cancelled transfer may still exist when the next one to its replica begins.
type RecordKey = (u64, u64, u64);

#[derive(Default)]
struct Records {
    next_serial: u64,
    running: BTreeMap<RecordKey, TransferProgress>,
    /// Group and replica with the size of their snapshot, oldest first.
    completed: VecDeque<((u64, u64), u64)>,
}

impl SnapshotTransfers {
    /// Creates the transfers of a node that sends and receives the snapshots of learners at `bytes_per_second`. 0 is no
    /// limit.
    #[must_use]
    pub fn new(bytes_per_second: u64) -> Self {
        // Creates the metrics, so that they read 0 before the first snapshot.
        metrics::counter!(names::SNAPSHOT_SENT_BYTES.name).increment(0);
        metrics::counter!(names::SNAPSHOT_RESUMES.name).increment(0);
        count_waiting(0.0);
        let shared = Shared {
            bytes_per_second,
            outgoing: Turns::new(),
            incoming: Turns::new(),
            records: Mutex::default(),
        };
        Self {
            shared: Arc::new(shared),
            syncs: SlowSyncs::default(),
        }
    }

    /// Halves the rate limit while these fsyncs are slow.
    #[must_use]
    pub fn slowed_by(self, syncs: SlowSyncs) -> Self {
        Self { syncs, ..self }
    }

    /// The snapshot that this node sends to the replica, or else the last one that it sent completely.
    #[must_use]
    pub fn progress(&self, group: u64, replica: u64) -> Option<TransferProgress> {
        let records = self.shared.records.lock();
        let mut running = records.running.range((group, replica, 0)..=(group, replica, u64::MAX));
        if let Some((_, progress)) = running.next_back() {
            return Some(*progress);
        }
        let (_, bytes) = records.completed.iter().rfind(|(to, _)| *to == (group, replica))?;
        Some(TransferProgress {
            sent: *bytes,
            total: *bytes,
            waiting: false,
        })
    }

    pub(super) fn outgoing(&self) -> &Turns {
        &self.shared.outgoing
    }

    pub(super) fn incoming(&self) -> &Turns {
        &self.shared.incoming
    }

    /// The current rate limit for learners; 0 if there is none.
    pub(super) fn bytes_per_second(&self) -> u64 {
        match self.syncs.are_slow() {
            true => self.shared.bytes_per_second.div_ceil(2),
            false => self.shared.bytes_per_second,
        }
    }

    /// The size at which this node closes a chunk.
    pub(super) fn chunk_bytes(&self) -> usize {
        match self.shared.bytes_per_second {
            0 => CHUNK_BYTES,
            rate => usize::try_from(rate / CHUNKS_PER_SECOND)
                .unwrap_or(CHUNK_BYTES)
                .clamp(MIN_CHUNK_BYTES, CHUNK_BYTES),
        }
    }

    /// Begins to report the progress of a snapshot for this replica.
    pub(super) fn report(&self, group: u64, replica: u64) -> ProgressReport {
        let mut records = self.shared.records.lock();
        let key = (group, replica, records.next_serial);
        records.next_serial += 1;
        records.running.insert(key, TransferProgress::default());
        ProgressReport {
            shared: Arc::clone(&self.shared),
            key,
        }
    }
}

fn count_waiting(change: f64) {
    metrics::gauge!(names::SNAPSHOTS_WAITING.name).increment(change);
}

/// Reports the progress of one snapshot, until it is dropped.
pub(super) struct ProgressReport {
    shared: Arc<Shared>,
    key: RecordKey,
}

impl ProgressReport {
    pub(super) fn set_waiting(&self, waiting: bool) {
        let mut records = self.shared.records.lock();
        if let Some(progress) = records.running.get_mut(&self.key)
            && progress.waiting != waiting
        {
            progress.waiting = waiting;
            count_waiting(if waiting { 1.0 } else { -1.0 });
        }
    }

    pub(super) fn set_bytes(&self, sent: u64, total: u64) {
        if let Some(progress) = self.shared.records.lock().running.get_mut(&self.key) {
            (progress.sent, progress.total) = (sent, total);
        }
    }

    /// The snapshot waits, and will begin with its first chunk.
    pub(super) fn begin_again(&self) {
        self.set_waiting(true);
        if let Some(progress) = self.shared.records.lock().running.get_mut(&self.key) {
            progress.sent = 0;
        }
    }

    /// Remembers the snapshot as sent completely.
    pub(super) fn complete(&self, bytes: u64) {
        self.set_waiting(false);
        self.set_bytes(bytes, bytes);
        let (group, replica, _) = self.key;
        let completed = &mut self.shared.records.lock().completed;
        if completed.len() == COMPLETED_KEPT {
            completed.pop_front();
        }
        completed.push_back(((group, replica), bytes));
    }
}

impl Drop for ProgressReport {
    fn drop(&mut self) {
        self.set_waiting(false);
        self.shared.records.lock().running.remove(&self.key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_newest_completed_transfers_are_remembered() {
        let transfers = SnapshotTransfers::new(0);
        for replica in 0..=COMPLETED_KEPT as u64 {
            transfers.report(1, replica).complete(replica + 10);
        }
        assert_eq!(transfers.progress(1, 0), None);
        assert_eq!(transfers.progress(1, 1).map(|progress| progress.total), Some(11));
        assert!(transfers.shared.records.lock().running.is_empty());
    }

    #[test]
    fn a_cancelled_transfer_does_not_hide_its_successor() {
        let transfers = SnapshotTransfers::new(0);
        let (cancelled, next) = (transfers.report(1, 2), transfers.report(1, 2));
        next.set_bytes(3, 9);
        cancelled.set_bytes(8, 9);
        drop(cancelled);
        assert_eq!(transfers.progress(1, 2).map(|progress| progress.sent), Some(3));
        drop(next);
        assert_eq!(transfers.progress(1, 2), None);
    }
}
