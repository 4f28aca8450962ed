//! The index of the command keys (which identify retried commands) that a shard has seen. The newest keys are in
//! memory. Older ones are in rows with some hundreds of keys each ([`archive`]), because one row at a random position
//! for each booking would cost more than all its other rows. When keys move to rows depends only on counters that are
//! themselves replicated, so all replicas write the same keys at the same index.
//!
//! Each key points to a record with the stored reply (see `Record`). Keys are kept permanently.

pub(crate) mod archive;
mod bloom_filter;
mod key_filter;
mod read;
mod recent_keys;
pub(crate) mod replay;

use std::ops::ControlFlow;

use rotunda_booking::ids::{CommandKey, VenueNo};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use self::archive::ArchivedKey;
pub use self::key_filter::KeyFilter;
pub use self::read::replayed;
use self::recent_keys::{BYTES_PER_KEY, RecentKeys};
pub(crate) use self::replay::{index_key, missing_record, store_reply};
use crate::bookings::{Record, RecordId};
use crate::keys::{self, Key};
use crate::machine::{Counters, Transaction};
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::{damaged, decode_row, read_row};

/// How many keys a shard keeps in memory, for all its venues together. This is part of the replicated rules, not of a
/// node's configuration: it determines which rows are written, and when, so all replicas must use the same values.
/// Every node must be able to afford the memory ([`KeyWindow::bytes`]) for each shard that it hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyWindow {
    /// Minimum number of keys that stay in memory when older ones are written to rows.
    pub recent: u64,
    /// Number of keys that are written to rows together (a *spill*), as soon as there are this many more than `recent`.
    pub spill: u64,
}

impl Default for KeyWindow {
    fn default() -> Self {
        Self {
            recent: 3 << 12,
            spill: 1 << 12,
        }
    }
}

impl KeyWindow {
    /// Memory of a full window, in bytes.
    #[must_use]
    pub const fn bytes(self) -> u64 {
        (self.recent + self.spill) * BYTES_PER_KEY
    }
}

/// The hash by which a key is found, in memory and on disk. The XXH3 algorithm is frozen, so every version of the
/// library computes the same.
pub(crate) fn key_hash(venue: VenueNo, key: CommandKey) -> u64 {
    xxh3_64_with_seed(&key.0, u64::from(venue.0))
}

/// The key index of one shard.
#[derive(Debug)]
pub(crate) struct CommandKeys {
    recent: RecentKeys,
    filter: KeyFilter,
}

impl CommandKeys {
    /// An index without keys in memory, using an existing filter over the keys on disk.
    pub(crate) fn with_filter(filter: KeyFilter) -> Self {
        Self {
            recent: RecentKeys::default(),
            filter,
        }
    }

    /// The filter over the keys on disk.
    pub(crate) fn filter(&self) -> &KeyFilter {
        &self.filter
    }

    /// Loads the recent keys of `venue` into memory, and its archived keys into the filter.
    pub(crate) fn load(&mut self, rows: &dyn ReadRows, venue: VenueNo, counters: &Counters) -> Result<(), RowsError> {
        let mut found = 0;
        let record = |seq| Key::record(RecordId { venue, seq });
        let (first, end) = (record(counters.window_from), record(counters.next_seq));
        try_scan(rows, &first, &end, |key, value| {
            let not_a_record = || damaged(key, "the row's key is not that of a record".to_owned());
            let seq = keys::last_number(key).ok_or_else(not_a_record)?;
            if let Some(command) = decode_row::<Record>(key, value)?.key() {
                self.remember(venue, command, seq);
                found += 1;
            }
            Ok(ControlFlow::Continue(()))
        })?;
        if found != counters.window_keys {
            let detail = format!(
                "the counters have {} keys in the window, the records {found}",
                counters.window_keys
            );
            return Err(damaged(&Key::counters(venue), detail));
        }
        if counters.spilled_keys > 0 {
            let found = self.filter.load(rows, venue)?;
            if found != counters.spilled_keys {
                let detail = format!(
                    "the counters have {} keys on disk, the rows {found}",
                    counters.spilled_keys
                );
                return Err(damaged(&Key::counters(venue), detail));
            }
        }
        Ok(())
    }

    /// Number of keys in memory.
    pub(crate) fn in_window(&self) -> u64 {
        self.recent.len()
    }

    /// Adds a new key.
    pub(crate) fn remember(&mut self, venue: VenueNo, key: CommandKey, seq: u64) {
        self.recent.insert(venue, key_hash(venue, key), key, seq);
    }

    /// Finds the record of a key that is in memory.
    pub(crate) fn find_recent(&self, venue: VenueNo, key: CommandKey) -> Option<u64> {
        self.recent.find(venue, key_hash(venue, key), key)
    }

    /// Finds the record of a key that is on disk. `counters` are those of the venue.
    pub(crate) fn find_archived(
        &self,
        rows: &dyn ReadRows,
        venue: VenueNo,
        counters: &Counters,
        key: CommandKey,
    ) -> Result<Option<u64>, RowsError> {
        if !self.filter.may_contain_hash(key_hash(venue, key)) {
            return Ok(None);
        }
        Ok(find_on_disk(rows, venue, counters, key)?.map(|(id, _)| id.seq))
    }

    /// Removes the `count` oldest keys of a venue from memory, and adds them to the filter.
    fn take_oldest(&mut self, venue: VenueNo, count: usize) -> Vec<ArchivedKey> {
        let oldest = self.recent.take_oldest(venue, count);
        self.filter.add(oldest.iter().map(|key| key.hash));
        oldest
    }
}

/// Finds the record of a key that is on disk. `counters` must come from the same state as `rows`.
pub(crate) fn find_on_disk(
    rows: &dyn ReadRows,
    venue: VenueNo,
    counters: &Counters,
    key: CommandKey,
) -> Result<Option<(RecordId, Record)>, RowsError> {
    // Hashes can collide, so the record's own key decides.
    for seq in archive::find(rows, venue, counters.spills, key_hash(venue, key))? {
        let id = RecordId { venue, seq };
        let record = read_row::<Record>(rows, id)?;
        if let Some(record) = record.filter(|record| record.key() == Some(key)) {
            return Ok(Some((id, record)));
        }
    }
    Ok(None)
}

/// Writes the oldest keys to rows if the window is full ("spills" them). They are taken from the venue with the most
/// keys in memory, then from the next one, until there are enough. Called at the end of each entry. Returns whether
/// anything was written.
///
/// # Errors
/// If the store fails or a row is damaged.
pub(crate) fn spill(
    transaction: &mut Transaction<'_>,
    window: KeyWindow,
    filter_bytes: usize,
) -> Result<bool, RowsError> {
    let batch = window.spill.max(1);
    let beyond = transaction.keys().in_window().saturating_sub(window.recent);
    // Spills a multiple of the batch size, and each venue at most once in an entry, because an entry does not see its
    // own writes.
    let mut left = beyond / batch * batch;
    if left == 0 {
        return Ok(false);
    }
    transaction.grow_filter(filter_bytes)?;
    for (venue, keys) in transaction.venues_by_window_keys() {
        let count = left.min(keys);
        if count == 0 {
            break;
        }
        spill_venue(transaction, venue, count)?;
        left -= count;
    }
    Ok(true)
}

fn spill_venue(transaction: &mut Transaction<'_>, venue: VenueNo, count: u64) -> Result<(), RowsError> {
    let oldest = transaction
        .keys_mut()
        .take_oldest(venue, usize::try_from(count).unwrap_or(usize::MAX));
    let last = oldest.iter().map(|key| key.seq).max();
    let counters = transaction.counters_mut(venue);
    counters.window_from = last.map_or(counters.window_from, |last| last + 1);
    counters.window_keys -= oldest.len() as u64;
    counters.spilled_keys += oldest.len() as u64;
    let run = counters.spills;
    counters.spills += 1;
    archive::write_spill(transaction, venue, run, oldest)
}
