//! A cache of decoded rows. Changes stay in it until they are written, after one or several log entries. Later commands
//! see the changes of earlier ones, and a row that many commands change is encoded and written once.
//!
//! The cached rows are stored in a vector and found through a hash table of positions, whose order affects nothing. A
//! new row replaces one that was not used since the clock hand last passed it (the clock or second-chance algorithm).
//! Eviction thus costs every insertion the same small amount, and no log entry pays for a sweep.

use std::ops::RangeInclusive;

use hashbrown::HashTable;
use rotunda_booking::codec::wire::Writer;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::hash::{StateHash, digest};
use crate::rows::{ReadRows, Rows, RowsError};
use crate::values::{Row, checked_row, write_row};

/// Number of rows for which memory is allocated at a time. Doubling the vector could make it nearly twice as large as
/// the limit.
const GROWTH: usize = 1_024;

/// Maximum steps of the clock hand for one insertion. If it finds nothing to evict, the cache exceeds its limit until
/// the next write.
const MAX_HAND_STEPS: usize = 16;

/// One cached row.
#[derive(Debug)]
struct CacheEntry<V: Row> {
    id: V::Id,
    /// `None` if there is no such row.
    value: Option<V>,
    /// Digest of the stored row; 0 if it is not stored.
    stored: u128,
    /// Changed and not written yet; listed in [`Cache::dirty`] and never evicted.
    dirty: bool,
    /// Used since the clock hand passed it.
    used: bool,
}

/// See the module documentation.
#[derive(Debug)]
pub(crate) struct Cache<V: Row> {
    entries: Vec<CacheEntry<V>>,
    positions: HashTable<u32>,
    /// Positions of the changed rows that are not written yet.
    dirty: Vec<u32>,
    /// Buffer for encoding rows.
    encoded: Vec<u8>,
    /// Position of the row used last: a command reads the same row several times.
    last: usize,
    /// Position of the clock hand, which looks for an entry to evict.
    hand: usize,
    /// Maximum number of entries; set by each write.
    limit: usize,
}

impl<V: Row> Default for Cache<V> {
    fn default() -> Self {
        Self {
            entries: Vec::new(),
            positions: HashTable::new(),
            dirty: Vec::new(),
            encoded: Vec::new(),
            last: 0,
            hand: 0,
            limit: usize::MAX,
        }
    }
}

/// Hashes that put keys which differ only in their last three bits next to each other in the table. Consecutive
/// bookings are inserted and evicted in this order, so each finds the CPU cache line that the previous one fetched.
fn hash<V: Row>(id: V::Id) -> u64 {
    let key = V::key(id);
    let Some((last, before)) = key.split_last() else {
        return 0;
    };
    let neighbour = u64::from(last & 7);
    // The hash table compares the top bits of a hash, so they must differ between neighbours.
    xxh3_64_with_seed(before, u64::from(last >> 3)).wrapping_add(neighbour | neighbour << 57)
}

impl<V: Row> Cache<V> {
    fn find(&self, id: V::Id) -> Option<usize> {
        if self.entries.get(self.last).is_some_and(|entry| entry.id == id) {
            return Some(self.last);
        }
        let is_entry = |position: &u32| self.entries[*position as usize].id == id;
        let found = self.positions.find(hash::<V>(id), is_entry);
        found.map(|position| *position as usize)
    }

    /// The entry of a row, which is read from the store if it is not cached.
    fn load(&mut self, rows: &dyn ReadRows, id: V::Id) -> Result<&mut CacheEntry<V>, RowsError> {
        let position = match self.find(id) {
            Some(position) => position,
            None => {
                let key = V::key(id);
                let (value, stored) = match rows.get(&key)? {
                    Some(bytes) => (Some(checked_row(&key, &bytes)?), digest(&key, &bytes)),
                    None => (None, 0),
                };
                self.add_entry(id, value, stored)
            }
        };
        self.last = position;
        let entry = &mut self.entries[position];
        entry.used = true;
        Ok(entry)
    }

    /// Adds an entry for a row that is not cached.
    fn add_entry(&mut self, id: V::Id, value: Option<V>, stored: u128) -> usize {
        let entry = CacheEntry {
            id,
            value,
            stored,
            dirty: false,
            used: false,
        };
        let position = match self.evict_one() {
            Some(position) => {
                self.entries[position] = entry;
                position
            }
            None => {
                if self.entries.len() == self.entries.capacity() {
                    self.entries.reserve_exact(GROWTH);
                }
                self.entries.push(entry);
                self.entries.len() - 1
            }
        };
        let entries = &self.entries;
        let rehash = |position: &u32| hash::<V>(entries[*position as usize].id);
        self.positions.insert_unique(hash::<V>(id), position as u32, rehash);
        position
    }

    /// Evicts one entry if the cache is full, and returns its position.
    fn evict_one(&mut self) -> Option<usize> {
        if self.entries.len() < self.limit {
            return None;
        }
        for _ in 0..MAX_HAND_STEPS.min(self.entries.len()) {
            let position = self.hand % self.entries.len();
            self.hand = position + 1;
            let entry = &mut self.entries[position];
            if !entry.dirty && !std::mem::replace(&mut entry.used, false) {
                self.unindex(position);
                return Some(position);
            }
        }
        None
    }

    /// Removes an entry from the hash table.
    fn unindex(&mut self, position: usize) {
        let hash = hash::<V>(self.entries[position].id);
        let is_entry = |known: &u32| *known as usize == position;
        if let Ok(entry) = self.positions.find_entry(hash, is_entry) {
            entry.remove();
        }
    }

    /// The current state of a row, written or not.
    pub(crate) fn get(&mut self, rows: &dyn ReadRows, id: V::Id) -> Result<Option<&V>, RowsError> {
        Ok(self.load(rows, id)?.value.as_ref())
    }

    /// The row for modification; marks it as changed.
    pub(crate) fn get_mut(&mut self, rows: &dyn ReadRows, id: V::Id) -> Result<&mut Option<V>, RowsError> {
        let newly = !std::mem::replace(&mut self.load(rows, id)?.dirty, true);
        if newly {
            self.dirty.push(self.last as u32);
        }
        Ok(&mut self.entries[self.last].value)
    }

    /// Adds a row that did not exist, without reading the store.
    pub(crate) fn insert_new(&mut self, id: V::Id, value: V) {
        // An earlier read of the missing row may have cached its absence.
        let position = self.find(id).unwrap_or_else(|| self.add_entry(id, None, 0));
        let entry = &mut self.entries[position];
        entry.value = Some(value);
        if !std::mem::replace(&mut entry.dirty, true) {
            self.dirty.push(position as u32);
        }
        self.last = position;
    }

    /// The row if it is cached. Changed rows that are not written yet always are.
    pub(crate) fn peek(&self, id: V::Id) -> Option<&V> {
        self.entries[self.find(id)?].value.as_ref()
    }

    /// Changed rows in a range that are not written yet, to complete a scan of the store.
    pub(crate) fn dirty_ids_in(&self, range: RangeInclusive<V::Id>) -> impl Iterator<Item = V::Id> {
        let dirty = self.dirty.iter().map(|position| &self.entries[*position as usize]);
        dirty
            .filter(move |entry| entry.value.is_some() && range.contains(&entry.id))
            .map(|entry| entry.id)
    }

    /// All rows marked as changed since the last write, even if their value is the same.
    pub(crate) fn dirty_ids(&self) -> impl Iterator<Item = V::Id> {
        self.dirty.iter().map(|position| self.entries[*position as usize].id)
    }

    /// Writes the changed rows.
    pub(crate) fn flush(&mut self, rows: &mut dyn Rows, hash: &mut StateHash) {
        // In key order, because a memtable inserts a row fastest right after its predecessor.
        let entries = &mut self.entries;
        self.dirty
            .sort_unstable_by(|one, other| entries[*one as usize].id.cmp(&entries[*other as usize].id));
        for position in self.dirty.drain(..) {
            let entry = &mut entries[position as usize];
            entry.dirty = false;
            let key = V::key(entry.id);
            if entry.value.as_ref().is_some_and(Row::is_empty_row) {
                entry.value = None;
            }
            self.encoded.clear();
            let after = match &entry.value {
                None => 0,
                Some(value) => {
                    let mut writer = Writer::append_to(std::mem::take(&mut self.encoded));
                    write_row(&mut writer, value);
                    self.encoded = writer.finish();
                    digest(&key, &self.encoded)
                }
            };
            if after == entry.stored {
                continue;
            }
            hash.replace(entry.stored, after);
            entry.stored = after;
            if entry.value.is_some() {
                rows.put(&key, &self.encoded);
            } else {
                rows.delete(&key);
            }
        }
    }

    /// Number of changed rows that are not written yet.
    pub(crate) fn dirty_count(&self) -> usize {
        self.dirty.len()
    }

    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Sets the limit and evicts entries beyond it. Must be called right after a write, when no row is marked as
    /// changed.
    pub(crate) fn evict(&mut self, limit: usize) {
        self.limit = limit;
        if self.entries.len() <= limit {
            return;
        }
        while self.entries.len() > limit {
            let position = self.hand % self.entries.len();
            // No entry is dirty, so the hand finds one to evict in its second round at the latest.
            if std::mem::replace(&mut self.entries[position].used, false) {
                self.hand = position + 1;
                continue;
            }
            self.hand = position;
            self.unindex(position);
            self.entries.swap_remove(position);
            if let Some(moved) = self.entries.get(position) {
                let from = self.entries.len();
                let is_entry = |known: &u32| *known as usize == from;
                if let Some(known) = self.positions.find_mut(hash::<V>(moved.id), is_entry) {
                    *known = position as u32;
                }
            }
        }
        if self.entries.capacity() > limit.saturating_add(2 * GROWTH) {
            self.entries.shrink_to(limit);
        }
        self.last = 0;
    }
}
