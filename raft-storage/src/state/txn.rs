//! The transaction through which a state machine reads and changes rows while it applies an entry. The changes are
//! written in one batch with the applied log id.

use std::io;
use std::ops::Range;
use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::view::{RowVisitor, bounds, visit_rows};
use super::{Progress, StateDb};
use crate::engine::{Batch, Caching, Value};
use crate::error::{MachineError, ReadError};
use crate::failpoint::{Step, hit};
use crate::keys::{self, StatePrefix};
use crate::mutant::mutant;
use crate::record;
use crate::types::LogId;

/// The position in the log up to which written rows are complete, and the membership at this position.
#[derive(Clone, Copy)]
pub(crate) struct AppliedPoint<'a> {
    pub(crate) last: Option<&'a LogId>,
    /// In its encoded form.
    pub(crate) membership: &'a [u8],
}

/// The changes of one entry, or the deferred changes of several. Reads return the rows as they were written before.
pub struct StateTxn<'a> {
    state: &'a StateDb,
    progress: &'a Progress,
    prefix: StatePrefix,
    /// The position before this entry.
    previous: AppliedPoint<'a>,
    /// The changed rows. Created with the first one, with room for `capacity` bytes.
    batch: Option<Batch>,
    capacity: usize,
    scratch: Vec<u8>,
    refused_key: bool,
}

impl<'a> StateTxn<'a> {
    pub(crate) fn new(state: &'a StateDb, progress: &'a Progress, previous: AppliedPoint<'a>, capacity: usize) -> Self {
        Self {
            state,
            progress,
            prefix: progress.prefix(),
            previous,
            batch: None,
            capacity,
            scratch: Vec::with_capacity(64),
            refused_key: false,
        }
    }

    /// The value of `key` before this entry.
    ///
    /// # Errors
    /// If the store fails.
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, ReadError> {
        let mut full = Vec::new();
        keys::row(&mut full, &self.prefix, key);
        Ok(self.state.db.get(&full)?.map(Value::into_bytes))
    }

    /// Calls `visit` with each row of `from..to` as it was before this entry, in the order of the keys, until it
    /// returns `Break`.
    ///
    /// # Errors
    /// If the store fails.
    pub fn scan(&self, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> Result<(), ReadError> {
        if from >= to {
            return Ok(());
        }
        let (from, to) = bounds(&self.prefix, from, to);
        visit_rows(self.state.db.rows(&from, &to, Caching::Fill), visit)
    }

    /// Reads rows into the cache in the background, because a later entry will scan them.
    pub fn prefetch(&self, mut ranges: Vec<Range<Vec<u8>>>) {
        for range in &mut ranges {
            let (from, to) = bounds(&self.prefix, &range.start, &range.end);
            *range = from..to;
        }
        self.state.db.prefetch(ranges);
    }

    /// Sets a row. The key must begin with a table number from 1 to 255; otherwise the entry fails.
    pub fn put(&mut self, key: &[u8], value: &[u8]) {
        if self.accepts(key) {
            keys::row(&mut self.scratch, &self.prefix, key);
            let batch = self.batch.get_or_insert_with(|| self.state.db.batch(self.capacity));
            batch.put(&self.scratch, value);
        }
    }

    /// Removes a row.
    pub fn delete(&mut self, key: &[u8]) {
        if self.accepts(key) {
            keys::row(&mut self.scratch, &self.prefix, key);
            let batch = self.batch.get_or_insert_with(|| self.state.db.batch(self.capacity));
            batch.delete(&self.scratch);
        }
    }

    fn accepts(&mut self, key: &[u8]) -> bool {
        let accepted = key.first().is_some_and(|table| *table > 0);
        self.refused_key |= !accepted;
        accepted
    }

    /// Writes the rows that were set so far as changes of the previous entries. A machine with deferred rows uses this
    /// before an entry that needs them in the store. `state_hash` is the digest of all rows at this point.
    ///
    /// # Errors
    /// If the write fails. The node stops then.
    pub fn write_previous_entries(&mut self, state_hash: [u8; 16]) -> Result<(), MachineError> {
        self.write(self.previous, state_hash)
            .map_err(|error| MachineError::new(error.to_string()))
    }

    /// Writes the rows that were set so far in one batch, with the position in the log up to which they are complete.
    pub(crate) fn write(&mut self, applied_point: AppliedPoint<'_>, state_hash: [u8; 16]) -> io::Result<()> {
        if self.refused_key {
            // Table 0 belongs to the store.
            return Err(io::Error::other("the state machine wrote a key without a table number"));
        }
        let mut batch = self.batch.take().unwrap_or_else(|| self.state.db.batch(1024));
        record::encode_applied(
            &mut self.scratch,
            applied_point.last,
            &state_hash,
            applied_point.membership,
        );
        // `mutant!` is a seeded bug that tests must find. It is `false` in every build but the simulator's.
        if mutant!(AppliedIdWrittenSeparately) {
            let mut apart = self.state.db.batch(self.scratch.len() + 64);
            apart.put(keys::applied(&self.prefix), &self.scratch);
            self.state.write(apart)?;
        } else {
            batch.put(keys::applied(&self.prefix), &self.scratch);
        }
        hit(Step::ApplyBeforeWrite);
        let bytes = batch.size_in_bytes() as u64;
        self.state.write(batch)?;
        self.progress.unflushed_bytes.fetch_add(bytes, Ordering::Relaxed);
        let next = applied_point.last.map_or(0, |last| last.index + 1);
        self.progress.set_written_next(next);
        Ok(())
    }

    /// Whether there are changed rows that are not written.
    pub(crate) fn has_unwritten_rows(&self) -> bool {
        self.batch.is_some() || self.refused_key
    }
}
