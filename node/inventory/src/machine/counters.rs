//! The counters of a venue, which are always in memory.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::Key;
use crate::values::Row;

/// The next numbers that a venue assigns, and the progress of its maintenance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Counters {
    /// Sequence number of the next record.
    pub(crate) next_seq: u64,
    /// Serial of the next ticket.
    pub(crate) next_serial: u64,
    /// Number of the next journal line.
    pub(crate) next_journal: u64,
    /// Digest of the newest journal line; zeros before the first.
    pub(crate) journal_hash: [u8; 32],
    /// Number of the next event in the outbox.
    pub(crate) next_event: u64,
    /// Number of bookings ever made.
    pub(crate) bookings: u64,
    /// The idempotency keys of records below this sequence number are on disk; those of all later records are in
    /// memory.
    pub(crate) window_from: u64,
    /// Number of keys in memory.
    pub(crate) window_keys: u64,
    /// Number of keys on disk.
    pub(crate) spilled_keys: u64,
    /// Number of times that keys were written to disk.
    pub(crate) spills: u64,
    /// No hold has an earlier deadline. Searches for due holds start here, to skip the tombstones of deleted rows with
    /// earlier deadlines.
    pub(crate) expired_through: Timestamp,
    /// Number of the next line in the audit log.
    pub(crate) next_audit: u64,
}

impl Default for Counters {
    fn default() -> Self {
        Self {
            next_seq: 1,
            next_serial: 1,
            next_journal: 1,
            journal_hash: [0; 32],
            next_event: 1,
            bookings: 0,
            window_from: 1,
            window_keys: 0,
            spilled_keys: 0,
            spills: 0,
            expired_through: Timestamp(i64::MIN),
            next_audit: 1,
        }
    }
}

impl Row for Counters {
    type Id = VenueNo;

    fn key(id: VenueNo) -> Key {
        Key::counters(id)
    }
}
