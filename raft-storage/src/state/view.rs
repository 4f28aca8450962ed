//! Reads the rows of a group outside of its state machine. A [`StateReader`] creates a [`StateView`] for each query,
//! snapshot or backup.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::{DeferredRows, Progress, StateDb, decode_applied};
use crate::blocking::Blocking;
use crate::engine::{Caching, Db, EngineError, Rows, Value, View};
use crate::error::ReadError;
use crate::fatal::Latch;
use crate::keys::{self, StatePrefix};
use crate::record::Applied;
use crate::snapshot::SnapshotData;
use crate::types::LogId;

/// Called with the key of a row, as the machine wrote it, and its value. Returns `Break` to stop.
pub type RowVisitor<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// The rows of one shard at one applied index. Later entries do not change them. While a view exists, the database
/// cannot clean up old versions, so keep it for one query, not for a session.
pub struct StateView {
    rows: View,
    prefix: StatePrefix,
    applied: Applied,
    /// Closed when a row cannot be read, which stops the node. `None` while a group is being opened or installs a
    /// snapshot, because these report the error themselves.
    latch: Option<Arc<Latch>>,
}

impl StateView {
    /// A view of the rows that are written, without deferred ones. Costs a RocksDB snapshot and one read.
    pub(crate) fn written(state: &StateDb, progress: &Progress) -> Result<Self, ReadError> {
        loop {
            let prefix = progress.prefix();
            let view = Self::of(&state.db, prefix)?;
            // Checked after the view was created: rows are deleted only behind the fence, so the view has all of them.
            state.check_fence()?;
            // After `prefix` was read, the installation of a snapshot may have replaced this generation and deleted its
            // rows.
            if progress.prefix() == prefix {
                return Ok(view);
            }
        }
    }

    fn of(db: &Db, prefix: StatePrefix) -> Result<Self, ReadError> {
        let rows = db.view();
        let row = rows.get(&keys::applied(&prefix))?;
        let applied = decode_applied(&prefix, row.as_deref())?;
        drop(row);
        Ok(Self {
            rows,
            prefix,
            applied,
            latch: None,
        })
    }

    fn checked<T>(&self, read: Result<T, ReadError>) -> Result<T, ReadError> {
        match &self.latch {
            Some(latch) => close_latch_on_error(latch, read),
            None => read,
        }
    }

    /// The value of `key`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, ReadError> {
        let mut full = Vec::new();
        keys::row(&mut full, &self.prefix, key);
        let row = self.checked(self.rows.get(&full).map_err(ReadError::from))?;
        Ok(row.map(Value::into_bytes))
    }

    /// Calls `visit` with each row of `from..to`, in the order of the keys, until it returns `Break`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn scan(&self, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
        if from >= to {
            return Ok(());
        }
        let (from, to) = bounds(&self.prefix, from, to);
        self.checked(visit_rows(self.rows.rows(&from, &to, Caching::Fill), visit))
    }

    /// The last applied log id that these rows include.
    #[must_use]
    pub fn applied(&self) -> Option<&LogId> {
        self.applied.last.as_ref()
    }

    /// The last applied index that these rows include; `None` before the first entry.
    #[must_use]
    pub fn applied_index(&self) -> Option<u64> {
        self.applied.last.as_ref().map(|id| id.index)
    }

    /// The state hash of these rows, as the machine returned it with the last applied entry.
    #[must_use]
    pub fn state_hash(&self) -> [u8; 16] {
        self.applied.hash
    }

    /// Turns the view into a snapshot that can be sent; see [`SnapshotData::chunks`].
    #[must_use]
    pub fn into_snapshot(self, blocking: Blocking) -> SnapshotData {
        SnapshotData::outgoing(self, None, blocking)
    }

    pub(crate) fn applied_record(&self) -> &Applied {
        &self.applied
    }

    /// Visits all rows after the key `after`, or from the start if it is `None`. The keys have no prefix, and the row
    /// `[00]` is skipped.
    pub(crate) fn rows_after(&self, after: Option<&[u8]>, visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
        let mut from = Vec::new();
        match after {
            // Keys of rows begin with 1 or more. 0 is the row [00].
            None => keys::row(&mut from, &self.prefix, &[1]),
            Some(after) => {
                keys::row(&mut from, &self.prefix, after);
                from.push(0);
            }
        }
        let rows = self.rows.rows(&from, &keys::state_end(&self.prefix), Caching::Bypass);
        self.checked(visit_rows(rows, visit))
    }
}

/// Stops the node if a read failed. A leader that cannot read its rows would otherwise continue to lead, fail requests,
/// and never finish the snapshot that a lagging replica needs.
fn close_latch_on_error<T>(latch: &Latch, read: Result<T, ReadError>) -> Result<T, ReadError> {
    if let Err(error @ (ReadError::Store(_) | ReadError::Damaged { .. })) = &read {
        latch.close(format!("reading from statedb failed: {error}"));
    }
    read
}

pub(super) fn bounds(prefix: &StatePrefix, from: &[u8], to: &[u8]) -> (Vec<u8>, Vec<u8>) {
    let (mut lower, mut upper) = (Vec::new(), Vec::new());
    keys::row(&mut lower, prefix, from);
    keys::row(&mut upper, prefix, to);
    (lower, upper)
}

pub(super) fn visit_rows(mut rows: Rows<'_>, visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
    while let Some((key, value)) = rows.item() {
        if visit(&key[size_of::<StatePrefix>()..], value).is_break() {
            return Ok(());
        }
        rows.advance();
    }
    rows.status()?;
    Ok(())
}

/// Creates views of a group's current rows.
#[derive(Clone)]
pub struct StateReader {
    state: Arc<StateDb>,
    progress: Arc<Progress>,
    /// Keeps the state machine alive, so that its deferred rows can be written for as long as this reader exists.
    deferred: Arc<dyn DeferredRows>,
}

impl StateReader {
    pub(crate) fn new(state: Arc<StateDb>, progress: Arc<Progress>, deferred: Arc<dyn DeferredRows>) -> Self {
        Self {
            state,
            progress,
            deferred,
        }
    }

    /// A view of the current rows. Costs a RocksDB snapshot and one read. If rows are deferred, it also costs their
    /// write, and waits while an entry is being applied.
    ///
    /// # Errors
    /// If the replica was deleted. If the store fails; the node stops then, either here or when the view is read.
    pub fn view(&self) -> Result<StateView, ReadError> {
        if self.progress.has_deferred() {
            let written = self.deferred.write_deferred();
            written.map_err(|error| EngineError::failed(error.to_string()))?;
        }
        self.written_view()
    }

    /// A view of the rows as they were last written. Deferred rows of the newest entries are missing. Costs a RocksDB
    /// snapshot and one read, and never waits.
    ///
    /// # Errors
    /// If the store fails or the data is damaged.
    pub fn written_view(&self) -> Result<StateView, ReadError> {
        let latch = Arc::clone(&self.state.latch);
        let view = close_latch_on_error(&latch, StateView::written(&self.state, &self.progress))?;
        Ok(StateView {
            latch: Some(latch),
            ..view
        })
    }

    /// The approximate size of the group's rows in bytes: compressed in files, and uncompressed in memtables. Old
    /// versions of rows count until they are compacted. Reads no rows, but may read some index blocks.
    #[must_use]
    pub fn approximate_bytes(&self) -> u64 {
        if self.state.check_fence().is_err() {
            return 0;
        }
        let (db, prefix) = (&self.state.db, self.progress.prefix());
        // RocksDB also flushes on its own, so fewer bytes may be left in memtables than were counted.
        let unflushed = self.progress.unflushed_bytes.load(Ordering::Relaxed);
        db.stored_bytes(&prefix, &keys::state_end(&prefix)) + unflushed.min(db.memtable_bytes())
    }

    /// The approximate size in files of the rows before `key`, and of the others.
    pub(crate) fn stored_bytes_around(&self, key: &[u8]) -> (u64, u64) {
        let (db, prefix, mut middle) = (&self.state.db, self.progress.prefix(), Vec::new());
        keys::row(&mut middle, &prefix, key);
        let after = db.stored_bytes(&middle, &keys::state_end(&prefix));
        (db.stored_bytes(&prefix, &middle), after)
    }

    /// See [`StateDb::flush`].
    pub(crate) fn flush(&self) -> io::Result<()> {
        self.state.flush()
    }

    /// The last applied index that a view would include, without creating one.
    #[must_use]
    pub fn applied_index(&self) -> Option<u64> {
        self.progress.applied_next().checked_sub(1)
    }
}
