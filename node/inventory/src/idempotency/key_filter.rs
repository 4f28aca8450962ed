//! A filter that tells whether a command key may be on disk. The shard's apply thread updates and queries it. Other
//! threads may query it too, for commands that are not in the log yet.

use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use rotunda_booking::command::{Command, CommandIdentity};
use rotunda_booking::ids::VenueNo;

use super::bloom_filter::BloomFilter;
use super::{archive, key_hash};
use crate::rows::{ReadRows, RowsError};

/// After reading this many keys, a spill completes the part of the filter that it is rebuilding, and rebuilds no
/// further one.
const READ_AT_ONCE: usize = 16_384;

/// See the module documentation. Clones share the same filter.
#[derive(Clone, Debug, Default)]
pub struct KeyFilter(Arc<RwLock<Option<BloomFilter>>>);

impl KeyFilter {
    /// Whether this command may be a late retry. If so, [`replayed`](crate::queries::replayed) will most likely find
    /// the stored reply. `false` guarantees nothing: it is also returned while the filter is locked, since the log
    /// recognizes all keys anyway.
    #[must_use]
    pub fn may_contain(&self, command: &CommandIdentity) -> bool {
        let Some(key) = command.key else { return false };
        let Ok(filter) = self.0.try_read() else { return false };
        filter
            .as_ref()
            .is_some_and(|filter| filter.probably_contains(key_hash(command.venue, key)))
    }

    /// Whether the key of any of these commands may be on disk. `false` is certain. The bits of each key are in a
    /// different cache line; checking all keys in one loop lets the processor fetch many lines at a time.
    pub(crate) fn may_contain_any(&self, commands: &[Command]) -> bool {
        let filter = self.read();
        let may_contain = |filter: &BloomFilter| {
            let mut hashes = commands
                .iter()
                .filter_map(|command| Some(key_hash(command.venue, command.key?)));
            hashes.any(|hash| filter.may_contain(hash))
        };
        filter.as_ref().is_some_and(may_contain)
    }

    /// Whether the key with this hash may be on disk. `false` is certain.
    pub(super) fn may_contain_hash(&self, hash: u64) -> bool {
        self.read().as_ref().is_some_and(|filter| filter.may_contain(hash))
    }

    /// Empties the filter and sizes it for `keys` keys, as far as `filter_bytes` permits.
    pub(crate) fn reset(&self, keys: u64, filter_bytes: usize) {
        *self.write() = (keys > 0).then(|| BloomFilter::for_keys(keys, filter_bytes));
    }

    /// Adds the hashes of archived keys.
    pub(super) fn add(&self, hashes: impl IntoIterator<Item = u64>) {
        let mut filter = self.write();
        let filter = filter.get_or_insert_with(|| BloomFilter::for_keys(0, 0));
        hashes.into_iter().for_each(|hash| filter.add(hash));
    }

    /// Adds all archived keys of a venue, and returns their number.
    pub(super) fn load(&self, rows: &dyn ReadRows, venue: VenueNo) -> Result<u64, RowsError> {
        let (mut filter, mut found) = (self.write(), 0);
        let filter = filter.get_or_insert_with(|| BloomFilter::for_keys(0, 0));
        archive::for_each_key(rows, venue, |key| {
            filter.add(key.hash);
            found += 1;
        })?;
        Ok(found)
    }

    /// Grows the filter if it is too small for the archived keys of `venues`, up to `max_bytes`. Each venue comes with
    /// its number of spills. Must be called before the entry archives keys, because `rows` does not show the entry's
    /// own writes. Other threads can query the filter meanwhile.
    ///
    /// # Errors
    /// If the store fails or a row is damaged.
    pub(crate) fn grow(
        &self,
        rows: &dyn ReadRows,
        venues: &[(VenueNo, u64)],
        max_bytes: usize,
    ) -> Result<(), RowsError> {
        let next_to_grow = || self.write().as_mut().and_then(|filter| filter.next_to_grow(max_bytes));
        let mut read = 0;
        while read < READ_AT_ONCE
            && let Some((number, mut part)) = next_to_grow()
        {
            for venue in venues {
                archive::for_each_key_in_partition(rows, *venue, number, |key| part.add(key.hash))?;
            }
            read += part.keys();
            if let Some(filter) = self.write().as_mut() {
                filter.replace(number, part);
            }
        }
        Ok(())
    }

    /// Memory of the filter in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.read().as_ref().map_or(0, BloomFilter::bytes)
    }

    /// Ignores poisoning: after a panic of the apply thread no further entry is applied, so an incomplete filter does
    /// no harm.
    fn read(&self) -> RwLockReadGuard<'_, Option<BloomFilter>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Option<BloomFilter>> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}
