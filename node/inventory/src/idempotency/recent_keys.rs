//! The newest keys of a shard, in memory. A hash table of positions finds them, because inserting random keys into a
//! tree would cost as much as the rest of a booking. Nothing iterates over the table, so its order affects nothing.

use hashbrown::HashTable;
use rotunda_booking::ids::{CommandKey, VenueNo};

use super::archive::ArchivedKey;
use super::key_hash;

/// A key and the sequence number of its record.
#[derive(Clone, Copy, Debug)]
struct KeyEntry {
    key: CommandKey,
    seq: u64,
    venue: VenueNo,
    /// Whether the key was removed and the entry can be reused.
    is_free: bool,
}

impl KeyEntry {
    fn hash(&self) -> u64 {
        key_hash(self.venue, self.key)
    }
}

/// Maximum memory of a key in bytes: its entry, its position with a control byte in a table that may be half empty, and
/// its position in the list of free entries.
pub(super) const BYTES_PER_KEY: u64 = 48;

const _: () = assert!(size_of::<KeyEntry>() + 2 * (size_of::<u32>() + 1) + size_of::<u32>() <= BYTES_PER_KEY as usize);

/// Entries allocated at a time.
const GROWTH: usize = 1_024;

/// See the module documentation.
#[derive(Debug, Default)]
pub(super) struct RecentKeys {
    entries: Vec<KeyEntry>,
    free: Vec<u32>,
    positions: HashTable<u32>,
}

impl RecentKeys {
    /// Number of keys.
    pub(super) fn len(&self) -> u64 {
        self.positions.len() as u64
    }

    /// Finds the record of a key.
    pub(super) fn find(&self, venue: VenueNo, hash: u64, key: CommandKey) -> Option<u64> {
        let is_entry = |position: &u32| {
            let entry = &self.entries[*position as usize];
            entry.key == key && entry.venue == venue
        };
        let position = self.positions.find(hash, is_entry)?;
        Some(self.entries[*position as usize].seq)
    }

    /// Adds a new key.
    pub(super) fn insert(&mut self, venue: VenueNo, hash: u64, key: CommandKey, seq: u64) {
        let entry = KeyEntry {
            key,
            seq,
            venue,
            is_free: false,
        };
        let position = match self.free.pop() {
            Some(position) => {
                self.entries[position as usize] = entry;
                position
            }
            None => {
                if self.entries.len() == self.entries.capacity() {
                    // Doubling the vector would waste memory, because the number of keys stays close to the limit.
                    self.entries.reserve_exact(GROWTH);
                }
                self.entries.push(entry);
                (self.entries.len() - 1) as u32
            }
        };
        let entries = &self.entries;
        let rehash = |position: &u32| entries[*position as usize].hash();
        self.positions.insert_unique(hash, position, rehash);
    }

    /// Removes the `count` oldest keys of a venue and returns them, unsorted.
    pub(super) fn take_oldest(&mut self, venue: VenueNo, count: usize) -> Vec<ArchivedKey> {
        let of_venue = |(_, entry): &(usize, &KeyEntry)| entry.venue == venue && !entry.is_free;
        let entries = self.entries.iter().enumerate().filter(of_venue);
        let mut oldest: Vec<(u64, u32)> = entries.map(|(position, entry)| (entry.seq, position as u32)).collect();
        if count < oldest.len() {
            // Sequence numbers are unique within a venue, so the selection is deterministic.
            oldest.select_nth_unstable(count);
            oldest.truncate(count);
        }
        let mut taken = Vec::with_capacity(oldest.len());
        for (seq, position) in oldest {
            let entry = &mut self.entries[position as usize];
            entry.is_free = true;
            let hash = entry.hash();
            taken.push(ArchivedKey { hash, seq });
            let found = self.positions.find_entry(hash, |known| *known == position);
            if let Ok(entry) = found {
                entry.remove();
            }
            self.free.push(position);
        }
        taken
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    fn key(number: u64) -> CommandKey {
        CommandKey(
            u128::from(number)
                .wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835)
                .to_be_bytes(),
        )
    }

    proptest! {
        /// Compares with a `BTreeMap`, through insertions and removals in any order.
        #[test]
        fn recent_keys_agree_with_a_btree_model(steps in vec((0u32..3, 0usize..40), 1..120)) {
            let mut window = RecentKeys::default();
            let mut tree: BTreeMap<(VenueNo, CommandKey), u64> = BTreeMap::new();
            for (seq, (venue, count)) in steps.into_iter().enumerate() {
                let (venue, seq) = (VenueNo(venue), seq as u64);
                if count >= 10 {
                    window.insert(venue, key_hash(venue, key(seq)), key(seq), seq);
                    tree.insert((venue, key(seq)), seq);
                } else {
                    let mut oldest: Vec<(CommandKey, u64)> = tree
                        .iter()
                        .filter(|((of, _), _)| *of == venue)
                        .map(|((_, key), seq)| (*key, *seq))
                        .collect();
                    oldest.sort_unstable_by_key(|(_, seq)| *seq);
                    oldest.truncate(count);
                    let mut taken = window.take_oldest(venue, count);
                    taken.sort_unstable_by_key(|key| key.seq);
                    let expected = oldest.iter().map(|(key, seq)| ArchivedKey { hash: key_hash(venue, *key), seq: *seq });
                    prop_assert_eq!(taken, expected.collect::<Vec<_>>());
                    for (key, _) in oldest {
                        tree.remove(&(venue, key));
                    }
                }
                prop_assert_eq!(window.len(), tree.len() as u64);
                for number in 0..=seq {
                    for venue in (0..3).map(VenueNo) {
                        let found = window.find(venue, key_hash(venue, key(number)), key(number));
                        prop_assert_eq!(found, tree.get(&(venue, key(number))).copied());
                    }
                }
            }
        }
    }
}
