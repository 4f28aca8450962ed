//! How far the rows of one group are applied, written and durable, and which generation is current. The state machine,
//! the log, checkpoints and readers share these counters, and read them without a lock.

use std::io;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{OnceLock, Weak};

use crate::keys::{self, StatePrefix};

/// Something that has deferred rows: the state machine of a group.
pub(crate) trait DeferredRows: Send + Sync {
    /// Writes all deferred rows. Blocks while an entry is being applied.
    fn write_deferred(&self) -> io::Result<()>;

    /// Runs `work` while no entry is being applied.
    fn between_entries(&self, work: &dyn Fn());
}

/// The progress of one group. Each index is stored as the next one, so that 0 means that there was none yet.
#[derive(Debug)]
pub(crate) struct Progress {
    pub(crate) group: u64,
    /// One above the last applied index. A view that is created now includes this entry.
    applied_next: AtomicU64,
    /// One above the last index whose rows are written. Rows of later entries are deferred.
    written_next: AtomicU64,
    /// The state machine, which has the deferred rows. Set when the group is open.
    pub(super) deferred: OnceLock<Weak<dyn DeferredRows>>,
    /// One above the last index whose rows survive a crash.
    durable_next: AtomicU64,
    /// The current generation.
    generation: AtomicU32,
    /// The lowest generation number that was never used.
    pub(super) unused_generation: AtomicU32,
    /// Size of the rows that were written since the last [`StateDb::flush`], in bytes.
    pub(super) unflushed_bytes: AtomicU64,
}

impl Progress {
    pub(crate) fn new(group: u64, applied_next: u64, generation: u32, unused_generation: u32) -> Self {
        Self {
            group,
            applied_next: AtomicU64::new(applied_next),
            written_next: AtomicU64::new(applied_next),
            deferred: OnceLock::new(),
            // Rows that are found at the start come from files, so they are durable: the state has no WAL.
            durable_next: AtomicU64::new(applied_next),
            generation: AtomicU32::new(generation),
            unused_generation: AtomicU32::new(unused_generation),
            unflushed_bytes: AtomicU64::new(0),
        }
    }

    pub(crate) fn applied_next(&self) -> u64 {
        self.applied_next.load(Ordering::Acquire)
    }

    /// Called when the rows are written, or are deferred so that a view will write them.
    pub(crate) fn set_applied_next(&self, next: u64) {
        self.applied_next.store(next, Ordering::Release);
    }

    /// Called after the rows are written, and before `applied_next` includes them.
    pub(crate) fn set_written_next(&self, next: u64) {
        self.written_next.store(next, Ordering::Release);
    }

    /// Whether applied entries have rows that are not written yet.
    pub(crate) fn has_deferred(&self) -> bool {
        self.written_next.load(Ordering::Acquire) < self.applied_next()
    }

    pub(crate) fn set_deferred(&self, deferred: Weak<dyn DeferredRows>) {
        // A group is opened only once, so this cannot fail.
        let _ = self.deferred.set(deferred);
    }

    /// Writes the deferred rows, and returns the index below which all rows are in the store. If the group was closed
    /// and has no readers, its deferred rows are lost, as after a crash. The log still has their entries.
    pub(super) fn write_deferred(&self) -> io::Result<u64> {
        if self.has_deferred()
            && let Some(deferred) = self.deferred.get().and_then(Weak::upgrade)
        {
            deferred.write_deferred()?;
        }
        Ok(self.written_next.load(Ordering::Acquire))
    }

    pub(crate) fn durable_next(&self) -> u64 {
        self.durable_next.load(Ordering::Acquire)
    }

    pub(crate) fn set_durable_next(&self, next: u64) {
        self.durable_next.fetch_max(next, Ordering::AcqRel);
    }

    pub(crate) fn generation(&self) -> u32 {
        self.generation.load(Ordering::Acquire)
    }

    pub(crate) fn switch_generation(&self, generation: u32) {
        self.generation.store(generation, Ordering::Release);
    }

    pub(crate) fn take_generation(&self) -> u32 {
        self.unused_generation.fetch_add(1, Ordering::AcqRel)
    }

    pub(crate) fn prefix(&self) -> StatePrefix {
        keys::state_prefix(self.group, self.generation())
    }
}
