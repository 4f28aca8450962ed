//! The interface between a group's log and its state. A [`Machine`] is the replicated state machine of a group: a
//! booking shard, or the meta group, which stores the shard map. It can cache decoded data. Everything that must
//! survive a restart is written to the group's rows through [`StateTxn`].

use std::any::Any;

use bytes::Bytes;

use crate::error::MachineError;
use crate::state::{StateTxn, StateView};

/// A deterministic state machine over rows. The same entries in the same order must give the same rows on every
/// replica. So an implementation may not depend on clocks, random numbers or the order of a hash map.
pub trait Machine: Any + Send + Sync {
    /// Loads the caches from `state`. Called when the group is opened, and after a snapshot was installed. Anything
    /// that was cached before is invalid.
    ///
    /// # Errors
    /// If a row cannot be read or is invalid. The group does not start.
    fn load(&mut self, state: &StateView) -> Result<(), MachineError>;

    /// Applies one committed entry. Reads return the rows as they were written before this entry. The entry's changes
    /// are written together with its log id, in one write, after this method returns. `want_reply` is false if nobody
    /// waits for the reply (on followers and during a replay), so that it does not have to be encoded.
    ///
    /// A machine may also keep changed rows in memory and write those of several entries together: see
    /// [`Machine::write_deferred`]. If an entry needs to read such rows from the store, the machine first writes them
    /// with [`StateTxn::write_previous_entries`].
    ///
    /// # Errors
    /// If the entry or a row is invalid, which is fatal for the group. A refusal is a reply, not an error.
    fn apply(
        &mut self,
        index: u64,
        payload: &Bytes,
        txn: &mut StateTxn<'_>,
        want_reply: bool,
    ) -> Result<Bytes, MachineError>;

    /// Whether the changes of the last entry may be written later, together with those of the next entries. Rows that
    /// many entries change are then written only once. Readers do not notice, because deferred rows are written before
    /// a view is created, and before a flush.
    fn may_defer_writes(&self) -> bool {
        false
    }

    /// Writes all deferred rows to `txn`. Together they are complete up to the last applied entry.
    fn write_deferred(&mut self, txn: &mut StateTxn<'_>) {
        let _ = txn;
    }

    /// A digest of all rows, which is updated with each change. It is the same on every replica at the same applied
    /// index. It is stored with each write, and is part of each snapshot. Only called when no rows are deferred.
    fn state_hash(&self) -> [u8; 16];

    /// Called when views include the changes of the entry, and before its reply is sent. This is the place to notify
    /// watchers.
    fn on_applied(&mut self, index: u64) {
        let _ = index;
    }
}
