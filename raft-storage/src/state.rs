//! statedb, the rows of all groups. The state machines write to it, with one batch for one or several entries, and
//! without a WAL. Readers use a [`StateView`], a consistent snapshot with its applied index. Only flushed rows survive
//! a crash, and openraft replays the rest from the log: see [`StateDb::flush`].
//!
//! A state machine may **defer** the rows of its last entries, and write them together with those of the next ones
//! ([`DeferredRows`]). They are written before a view is created and before a flush, so all other code can ignore this.

mod progress;
mod txn;
mod view;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{Mutex, RwLock};

pub(crate) use self::progress::{DeferredRows, Progress};
pub(crate) use self::txn::AppliedPoint;
pub use self::txn::StateTxn;
pub use self::view::{RowVisitor, StateReader, StateView};
use crate::engine::{Batch, DatabaseStats, Db, Reclaimer};
use crate::error::ReadError;
use crate::failpoint::{Step, hit};
use crate::fatal::Latch;
use crate::keys::{self, StatePrefix};
use crate::record::{self, Applied};
use crate::write_watchdog::{WriteKind, WriteWatchdog};

/// A handle to statedb. The store has one, and each replica has its own, which is fenced when the replica is deleted.
pub(crate) struct StateDb {
    pub(crate) db: Db,
    pub(crate) latch: Arc<Latch>,
    watchdog: Arc<WriteWatchdog>,
    shared: Arc<Shared>,
    /// See [`Self::fence`].
    is_fenced: AtomicBool,
    /// Locked for reading during each write, so that [`Self::fence`] can wait for the writes in progress.
    writes: RwLock<()>,
}

/// What all handles to statedb share.
#[derive(Default)]
struct Shared {
    /// The open groups.
    groups: Mutex<BTreeMap<u64, Arc<Progress>>>,
    flushing: Mutex<()>,
    /// Kept here because everything that writes to either database has a handle to statedb.
    reclaimer: Reclaimer,
}

impl StateDb {
    pub(crate) fn new(db: Db, latch: Arc<Latch>, watchdog: Arc<WriteWatchdog>) -> Self {
        Self {
            db,
            latch,
            watchdog,
            shared: Arc::default(),
            is_fenced: AtomicBool::new(false),
            writes: RwLock::default(),
        }
    }

    /// Creates the handle of a replica.
    pub(crate) fn for_replica(&self) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            ..Self::new(self.db.clone(), Arc::clone(&self.latch), Arc::clone(&self.watchdog))
        }
    }

    /// Makes all further writes and new views of this handle fail with [`ReadError::Deleted`], and waits for the writes
    /// in progress. If the group was open, returns the lowest generation that it never used.
    pub(crate) fn fence(&self, group: u64) -> Option<u32> {
        let fence = || {
            let _no_write = self.writes.write();
            self.is_fenced.store(true, Ordering::SeqCst);
        };
        let progress = self.shared.groups.lock().remove(&group);
        let machine = progress
            .as_ref()
            .and_then(|progress| progress.deferred.get()?.upgrade());
        match machine {
            // An entry that failed halfway would stop the node.
            Some(machine) => machine.between_entries(&fence),
            None => fence(),
        }
        progress.map(|progress| progress.unused_generation.load(Ordering::Acquire))
    }

    /// Fails if this handle is fenced.
    pub(crate) fn check_fence(&self) -> Result<(), ReadError> {
        if self.is_fenced.load(Ordering::SeqCst) {
            return Err(ReadError::Deleted);
        }
        Ok(())
    }

    pub(crate) fn reclaimer(&self) -> &Reclaimer {
        &self.shared.reclaimer
    }

    pub(crate) fn register(&self, progress: &Arc<Progress>) {
        self.shared.groups.lock().insert(progress.group, Arc::clone(progress));
    }

    /// Writes a batch without a WAL. An error closes the latch: it stops the node, or at least all further writes.
    pub(crate) fn write(&self, batch: Batch) -> io::Result<()> {
        self.latch.check()?;
        let _writing = self.writes.read();
        self.check_fence()?;
        let _in_progress = self.watchdog.begin(WriteKind::Rows);
        self.db
            .write_unlogged(batch)
            .map_err(|error| self.latch.close(format!("writing to statedb failed: {error}")))
    }

    /// Whether a write would have to wait for flushes or compactions.
    pub(crate) fn is_write_stalled(&self) -> bool {
        self.db.is_write_stalled()
    }

    /// Statistics of the database.
    pub(crate) fn stats(&self) -> DatabaseStats {
        self.db.stats()
    }

    /// Makes all applied entries durable, for all groups. A flush covers all column families or none, so it contains
    /// the rows and the applied log id of each group together. Blocks while the memtables are written.
    pub(crate) fn flush(&self) -> io::Result<()> {
        self.latch.check()?;
        // One flush at a time. A caller that has waited here finds little left to flush.
        let _exclusive = self.shared.flushing.lock();
        let groups: Vec<_> = self.shared.groups.lock().values().cloned().collect();
        // Read before the flush, because rows that are written during the flush may not be included in it.
        let written: Vec<u64> = groups
            .iter()
            .map(|progress| progress.write_deferred())
            .collect::<io::Result<_>>()?;
        hit(Step::FlushBefore);
        self.db
            .flush()
            .map_err(|error| self.latch.close(format!("flushing statedb failed: {error}")))?;
        hit(Step::FlushDone);
        for (progress, next) in groups.iter().zip(written) {
            progress.set_durable_next(next);
            progress.unflushed_bytes.store(0, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Deletes all rows of a generation. This is not flushed: if a crash undoes it, the next start deletes the rows
    /// again. A fenced handle does nothing, because all generations of its replica are deleted.
    pub(crate) fn delete_generation(&self, prefix: &StatePrefix) -> io::Result<()> {
        let mut batch = self.db.batch(64);
        batch.delete_range(prefix.as_slice(), keys::state_end(prefix).as_slice());
        match self.write(batch) {
            Err(_) if self.check_fence().is_err() => Ok(()),
            written => written,
        }
    }

    pub(crate) fn applied(&self, prefix: &StatePrefix) -> Result<Applied, ReadError> {
        decode_applied(prefix, self.db.get(&keys::applied(prefix))?.as_deref())
    }
}

fn decode_applied(prefix: &StatePrefix, row: Option<&[u8]>) -> Result<Applied, ReadError> {
    let Some(row) = row else { return Ok(Applied::default()) };
    record::decode_applied(row).map_err(|error| ReadError::Damaged {
        record: format!("statedb row {}", hex::encode(keys::applied(prefix))),
        detail: error.to_string(),
    })
}
