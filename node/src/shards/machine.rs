//! The state machine of a shard: decodes an entry, applies it with `booking::Inventory`, and writes the shard's rows.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};

use bytes::Bytes;
use rotunda_booking::codec;
use rotunda_inventory::Inventory;
use rotunda_inventory::idempotency::{KeyFilter, KeyWindow};
use rotunda_inventory::live::{PollResult, Watcher};
use rotunda_inventory::rows::{ReadRows, Rows, RowsError};
use rotunda_raft_storage::{Machine, MachineError, ReadError, RowVisitor, StateTxn, StateView};

use crate::budget::Budget;

/// The progress of a shard's applied state, which can be read without a query.
#[derive(Debug)]
pub struct AppliedProgress {
    /// Log time: the timestamp of the last applied entry, in milliseconds since 1970.
    now: AtomicI64,
    /// The earliest deadline of the holds that were added or changed since the last call of
    /// [`AppliedProgress::reset_earliest_deadline`], in milliseconds since 1970.
    due: AtomicI64,
    /// Entries that this shard has applied since the node started.
    entries: AtomicU64,
    /// Commands that this replica has applied since it started.
    commands: AtomicU64,
    /// Entries that all shards of the node have applied.
    all_entries: Arc<AtomicU64>,
}

impl Default for AppliedProgress {
    fn default() -> Self {
        Self {
            now: AtomicI64::new(0),
            // The deadlines of holds from before the start are unknown, so assume that one has passed.
            due: AtomicI64::new(i64::MIN),
            entries: AtomicU64::new(0),
            commands: AtomicU64::new(0),
            all_entries: Arc::default(),
        }
    }
}

impl AppliedProgress {
    /// Creates the progress of a shard. Its entries are also counted in `all_entries`, which the shards of a node
    /// share.
    #[must_use]
    pub fn counting_into(all_entries: &Arc<AtomicU64>) -> Self {
        Self {
            all_entries: Arc::clone(all_entries),
            ..Self::default()
        }
    }

    fn count_entry(&self) {
        self.entries.fetch_add(1, Ordering::Relaxed);
        self.all_entries.fetch_add(1, Ordering::Relaxed);
    }

    /// The number of commands that this replica has applied since it started, including those replayed from its log.
    #[must_use]
    pub fn commands(&self) -> u64 {
        self.commands.load(Ordering::Relaxed)
    }

    /// The number of entries that the node's other shards have applied so far.
    pub(crate) fn other_shards_entries(&self) -> u64 {
        // This shard's entries are counted here first, so `all_entries` may not include the last one yet.
        let own = self.entries.load(Ordering::Relaxed);
        self.all_entries.load(Ordering::Relaxed).saturating_sub(own)
    }

    /// Whether a deadline that was noted since [`AppliedProgress::reset_earliest_deadline`] may have passed at `now`,
    /// in milliseconds since 1970.
    pub(crate) fn may_have_due(&self, now: i64) -> bool {
        self.due.load(Ordering::Acquire) <= now
    }

    /// Forgets the noted deadlines. Must be called before taking the view from which deadlines are read: the view may
    /// lack deadlines that are noted from now on.
    pub(crate) fn reset_earliest_deadline(&self) {
        self.due.store(i64::MAX, Ordering::Release);
    }

    /// The log time of the last applied entry, in milliseconds since 1970.
    #[must_use]
    pub fn now(&self) -> i64 {
        self.now.load(Ordering::Acquire)
    }
}

/// [`Machine`] over [`Inventory`].
pub struct BookingMachine {
    inventory: Inventory,
    budget: Arc<Budget>,
    progress: Arc<AppliedProgress>,
    /// Bytes of the inventory's key filter (see [`BookingMachine::key_filter`]) when they were last reported to the
    /// budget.
    filter: usize,
    #[cfg(feature = "mutants")]
    wall: Option<crate::clock::wall::WallClock>,
}

impl BookingMachine {
    /// Creates an empty state machine; `load` fills it.
    #[must_use]
    pub fn new(budget: Arc<Budget>, progress: Arc<AppliedProgress>) -> Self {
        Self {
            inventory: Inventory::new(budget.limits()),
            budget,
            progress,
            filter: 0,
            #[cfg(feature = "mutants")]
            wall: None,
        }
    }

    /// Sets the number of idempotency keys in memory.
    #[must_use]
    pub fn with_key_window(self, keys: KeyWindow) -> Self {
        let mut machine = self;
        machine.inventory = Inventory::with_key_window(machine.budget.limits(), keys);
        machine
    }

    /// Sets the clock that a seeded bug reads, which a correct state machine never does. Only in the simulator's build,
    /// whose runs must find the bug.
    #[cfg(feature = "mutants")]
    #[must_use]
    pub fn with_clock(self, wall: crate::clock::wall::WallClock) -> Self {
        let mut machine = self;
        machine.wall = Some(wall);
        machine
    }

    /// A filter of the idempotency keys on disk, which stays up to date.
    #[must_use]
    pub fn key_filter(&self) -> KeyFilter {
        self.inventory.key_filter()
    }

    /// Reports the size of the key filter, the log time and the earliest new deadline.
    fn publish(&mut self) {
        let filter = self.inventory.filter_bytes();
        if filter != self.filter {
            self.budget.update_filter_bytes(self.filter, filter);
            self.filter = filter;
        }
        self.progress.now.store(self.inventory.now().0, Ordering::Release);
        if let Some(due) = self.inventory.take_earliest_due() {
            self.progress.due.fetch_min(due.0, Ordering::AcqRel);
        }
    }

    /// Returns from memory what has changed for a watcher, which is the state of one change stream; see
    /// [`Watcher::poll_cache`].
    pub fn poll_cache(&mut self, watcher: &mut Watcher, rows: &StateTxn<'_>) -> Result<Option<PollResult>, RowsError> {
        watcher.poll_cache(&mut self.inventory, &StoredRows(rows))
    }
}

impl Drop for BookingMachine {
    fn drop(&mut self) {
        self.budget.update_filter_bytes(self.filter, 0);
    }
}

impl Machine for BookingMachine {
    fn load(&mut self, state: &StateView) -> Result<(), MachineError> {
        self.inventory.set_limits(self.budget.limits_with_filter(self.filter));
        self.inventory
            .load(&ViewRows(state))
            .map_err(|error| MachineError::new(error.to_string()))?;
        self.progress.due.store(i64::MIN, Ordering::Release);
        self.publish();
        Ok(())
    }

    fn apply(
        &mut self,
        index: u64,
        payload: &Bytes,
        txn: &mut StateTxn<'_>,
        want_reply: bool,
    ) -> Result<Bytes, MachineError> {
        // An entry that does not decode was written by no leader of this cluster, since leaders check commands first.
        // If this replica skipped it, its state would diverge from the others'.
        let entry =
            codec::decode_entry(payload).map_err(|error| MachineError::new(format!("entry {index}: {error}")))?;
        #[cfg(feature = "mutants")]
        let entry = match &self.wall {
            Some(wall) if crate::mutant::mutant!(LocalClockInApply) => rotunda_booking::command::Entry {
                stamp: rotunda_booking::time::Timestamp(wall.now_ms()),
                ..entry
            },
            _ => entry,
        };
        self.inventory.set_limits(self.budget.limits_with_filter(self.filter));
        // The rows of previous entries may be deferred: still in memory only. Some entries need to read them.
        if self.inventory.must_write_before(&entry) {
            self.inventory.write(&mut TxnRows(txn));
            txn.write_previous_entries(self.inventory.state_hash())?;
        }
        let commands = entry.commands.len() as u64;
        self.progress.commands.fetch_add(commands, Ordering::Relaxed);
        let rows = &mut TxnRows(txn);
        let replies = if want_reply {
            self.inventory.apply_as_leader(rows, index, &entry)
        } else {
            self.inventory
                .apply_as_follower(rows, index, &entry)
                .map(|()| Bytes::new())
        };
        replies.map_err(|error| MachineError::new(format!("entry {index}: {error}")))
    }

    fn may_defer_writes(&self) -> bool {
        self.inventory.may_defer_writes()
    }

    fn write_deferred(&mut self, txn: &mut StateTxn<'_>) {
        self.inventory.write(&mut TxnRows(txn));
    }

    fn state_hash(&self) -> [u8; 16] {
        self.inventory.state_hash()
    }

    fn on_applied(&mut self, _index: u64) {
        self.progress.count_entry();
        self.publish();
    }
}

/// A read-only view as rows.
pub struct ViewRows<'a>(pub &'a StateView);

impl ReadRows for ViewRows<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
        self.0.get(key).map_err(failed)
    }

    fn scan(&self, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> Result<(), RowsError> {
        self.0.scan(from, to, visit).map_err(failed)
    }
}

/// The rows in the store, between two entries.
struct StoredRows<'a, 'b>(&'a StateTxn<'b>);

impl ReadRows for StoredRows<'_, '_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
        self.0.get(key).map_err(failed)
    }

    fn scan(&self, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> Result<(), RowsError> {
        self.0.scan(from, to, visit).map_err(failed)
    }
}

/// The rows of the entry being applied.
struct TxnRows<'a, 'b>(&'a mut StateTxn<'b>);

impl ReadRows for TxnRows<'_, '_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
        StoredRows(self.0).get(key)
    }

    fn scan(&self, from: &[u8], to: &[u8], visit: &mut RowVisitor<'_>) -> Result<(), RowsError> {
        StoredRows(self.0).scan(from, to, visit)
    }
}

impl Rows for TxnRows<'_, '_> {
    fn prefetch(&self, ranges: Vec<Range<Vec<u8>>>) {
        self.0.prefetch(ranges);
    }

    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.0.put(key, value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.0.delete(key);
    }
}

fn failed(error: ReadError) -> RowsError {
    RowsError::Store(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_of_the_other_shards_are_counted() {
        let all = Arc::default();
        let (one, other) = (
            AppliedProgress::counting_into(&all),
            AppliedProgress::counting_into(&all),
        );
        one.count_entry();
        one.count_entry();
        other.count_entry();
        assert_eq!([&one, &other].map(AppliedProgress::other_shards_entries), [1, 2]);
        assert_eq!(
            AppliedProgress::default().other_shards_entries(),
            0,
            "without other shards"
        );
    }
}
