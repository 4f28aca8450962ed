//! A Bloom filter over the archived keys of a shard. Almost every command has a new key, and the filter saves it a
//! lookup on disk.
//!
//! The filter grows with the number of keys, up to a limit. A Bloom filter does not contain its keys, so it cannot grow
//! by itself. It is divided into parts, one for each partition of the archive's first level, and a part grows by being
//! rebuilt from the partition's rows. Each spill rebuilds a few parts, never all at once. At the limit, more lookups go
//! to disk in vain, but none gives a wrong result.
//!
//! All bits of a key are in one block of the size of a cache line (Putze, Sanders, Singler: Cache-, Hash- and
//! Space-Efficient Bloom Filters, 2007), since in a filter of some megabytes every further cache line would be a cache
//! miss.

use super::archive;

/// Number of parts: one for each partition of the archive's first level.
const PARTS: usize = archive::PARTITIONS;

/// Size of a block in 64-bit words.
const BLOCK_WORDS: usize = 8;

/// Bits that each key sets.
const BITS_SET_PER_KEY: u32 = 8;

/// A part with fewer bits for each key is rebuilt with at least twice the size. With 24 bits for each key, one lookup
/// in 11,000 is a false positive; with 16 one in 1,000, and with 8 one in 40. A false positive reads some rows of each
/// level, which costs as much as fifty commands, or more with millions of keys.
const BITS_PER_KEY: usize = 24;

/// With fewer bits for each key, a part has too many false positives for callers that only want a hint.
const MIN_USEFUL_BITS_PER_KEY: usize = 8;

/// Minimum size of a part in words.
const MIN_PART_WORDS: usize = 8 * BLOCK_WORDS;

/// Growth factor of a part, if all parts could grow by it within half of `max_bytes`; otherwise a part doubles. Other
/// shards of the node may want the same memory, so the other half is left to them. A larger factor means that the keys
/// of the part are read from disk less often.
const PART_GROWTH: usize = 4;
/// Growth factor of the smallest parts. They have few keys, and finding these on disk takes longer than reading them,
/// so it is worth more to rebuild the parts less often.
const SMALLEST_PART_GROWTH: usize = 8;

/// The part of the filter for one partition.
#[derive(Debug, Default)]
pub(super) struct Part {
    words: Vec<u64>,
    keys: usize,
}

/// See the module documentation.
#[derive(Debug)]
pub(super) struct BloomFilter {
    parts: Vec<Part>,
    /// Index of the part at which the search for one that must grow continues.
    next: usize,
}

impl Part {
    fn with_room_for(keys: usize) -> Self {
        let words = (keys * BITS_PER_KEY)
            .div_ceil(64)
            .next_power_of_two()
            .max(MIN_PART_WORDS);
        Self {
            words: vec![0; words],
            keys: 0,
        }
    }

    fn bytes(&self) -> usize {
        self.words.len() * size_of::<u64>()
    }

    fn has_fewer_bits_per_key_than(&self, bits_per_key: usize) -> bool {
        self.keys * bits_per_key > self.words.len() * 64
    }

    /// Number of keys added.
    pub(super) fn keys(&self) -> usize {
        self.keys
    }

    pub(super) fn add(&mut self, hash: u64) {
        for (word, bit) in bits(hash, self.words.len() / BLOCK_WORDS) {
            self.words[word] |= bit;
        }
        self.keys += 1;
    }

    fn may_contain(&self, hash: u64) -> bool {
        bits(hash, self.words.len() / BLOCK_WORDS).all(|(word, bit)| self.words[word] & bit != 0)
    }
}

/// The bits of a key in a part with this many blocks. The hash is mixed again, because its first bits are the same for
/// all keys of the part.
fn bits(hash: u64, blocks: usize) -> impl Iterator<Item = (usize, u64)> {
    let hash = mixed(hash);
    let block = ((u128::from(hash) * blocks as u128) >> 64) as usize;
    // The upper half of the hash selected the block. The top nine bits of the lower half select a bit in it;
    // multiplying by the golden ratio gives nine new top bits for the next one.
    let mut positions = hash as u32;
    (0..BITS_SET_PER_KEY).map(move |_| {
        let position = positions >> 23;
        positions = positions.wrapping_mul(0x9e37_79b9);
        (block * BLOCK_WORDS + (position >> 6) as usize, 1 << (position & 63))
    })
}

/// A bijection in which every output bit depends on all input bits (the finalizer of splitmix64, by Stafford).
fn mixed(hash: u64) -> u64 {
    let hash = (hash ^ hash >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let hash = (hash ^ hash >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    hash ^ hash >> 31
}

impl BloomFilter {
    /// An empty filter with capacity for `keys` keys, as far as `max_bytes` permits.
    pub(super) fn for_keys(keys: u64, max_bytes: usize) -> Self {
        let keys_per_part = usize::try_from(keys).unwrap_or(usize::MAX) / PARTS;
        let affordable = max_bytes / PARTS * 8 / BITS_PER_KEY;
        let mut part_keys = keys_per_part.min(affordable);
        if Part::with_room_for(part_keys).bytes() * PARTS > max_bytes {
            part_keys /= 2; // Sizes are powers of two, so this halves the part.
        }
        Self {
            parts: (0..PARTS).map(|_| Part::with_room_for(part_keys)).collect(),
            next: 0,
        }
    }

    /// Memory of the filter in bytes.
    pub(super) fn bytes(&self) -> usize {
        self.parts.iter().map(Part::bytes).sum()
    }

    pub(super) fn add(&mut self, hash: u64) {
        self.parts[archive::partition_of(hash)].add(hash);
    }

    pub(super) fn may_contain(&self, hash: u64) -> bool {
        self.parts[archive::partition_of(hash)].may_contain(hash)
    }

    /// Like [`BloomFilter::may_contain`], but false for parts with so many keys that one lookup in forty would be a
    /// false positive.
    pub(super) fn probably_contains(&self, hash: u64) -> bool {
        let part = &self.parts[archive::partition_of(hash)];
        !part.has_fewer_bits_per_key_than(MIN_USEFUL_BITS_PER_KEY) && part.may_contain(hash)
    }

    /// Finds the next part that must grow. Returns its index and an empty larger part, which the caller fills and
    /// passes to [`BloomFilter::replace`]. `None` if no part must grow, or `max_bytes` does not permit it.
    pub(super) fn next_to_grow(&mut self, max_bytes: usize) -> Option<(usize, Part)> {
        for _ in 0..PARTS {
            let part = &self.parts[self.next];
            if part.has_fewer_bits_per_key_than(BITS_PER_KEY) {
                let (growth, budget) = if part.words.len() == MIN_PART_WORDS {
                    (SMALLEST_PART_GROWTH, max_bytes)
                } else {
                    (PART_GROWTH, max_bytes / 2)
                };
                let is_affordable = part.bytes() * growth * PARTS <= budget;
                let factor = if is_affordable { growth } else { 2 };
                let larger = Part {
                    words: vec![0; part.words.len() * factor],
                    keys: 0,
                };
                let affordable = self.bytes() - part.bytes() + larger.bytes() <= max_bytes;
                return affordable.then_some((self.next, larger));
            }
            self.next = (self.next + 1) % PARTS;
        }
        None
    }

    /// Replaces a part.
    pub(super) fn replace(&mut self, number: usize, part: Part) {
        self.parts[number] = part;
        self.next = (number + 1) % PARTS;
    }
}

#[cfg(test)]
mod tests {
    use super::super::key_hash;
    use super::*;
    use rotunda_booking::ids::{CommandKey, VenueNo};

    fn key(number: u64) -> u64 {
        key_hash(VenueNo(1), CommandKey(u128::from(number).to_be_bytes()))
    }

    fn false_positives(filter: &BloomFilter, strangers: std::ops::Range<u64>) -> usize {
        strangers.filter(|number| filter.may_contain(key(*number))).count()
    }

    #[test]
    fn the_filter_has_no_false_negatives_and_few_false_positives() {
        let mut filter = BloomFilter::for_keys(100_000, 1 << 20);
        (0..100_000).for_each(|number| filter.add(key(number)));
        assert!((0..100_000).all(|number| filter.may_contain(key(number))));
        let strangers = false_positives(&filter, 100_000..200_000);
        assert!(strangers < 500, "{strangers} of 100000");
    }

    #[test]
    fn an_overfull_filter_has_no_false_negatives() {
        let mut filter = BloomFilter::for_keys(1 << 30, PARTS * MIN_PART_WORDS * 8);
        assert_eq!(filter.bytes(), PARTS * MIN_PART_WORDS * 8);
        (0..100_000).for_each(|number| filter.add(key(number)));
        assert!((0..100_000).all(|number| filter.may_contain(key(number))));
    }

    #[test]
    fn a_part_quadruples_only_within_half_of_the_budget() {
        let mut filter = BloomFilter::for_keys(64_000, 1 << 20);
        (0..200_000).for_each(|number| filter.add(key(number)));
        let (whole, part) = (filter.bytes(), filter.bytes() / PARTS);
        let mut next = |max_bytes| filter.next_to_grow(max_bytes).map(|(_, larger)| larger.bytes());
        assert_eq!(next(8 * whole), Some(4 * part));
        assert_eq!(next(8 * whole - 1), Some(2 * part));
        assert_eq!(next(whole), None);
    }
}
