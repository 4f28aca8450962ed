//! Archived command keys of a venue: pairs of a key's hash and the sequence number of its record, stored in rows.
//!
//! Hashes are random, so a store that sorts rows would have to move single keys around permanently. Instead, some
//! hundred keys share a row, and rows are organized in levels like a log-structured merge-tree (O'Neil et al., 1996). A
//! **spill** writes the keys that leave the memory to level 0, with one row for each **partition**: the hashes that
//! begin with the same six bits. Each spill also merges the rows of some partitions of every level, and writes them to
//! the next level. Partitions there are narrower, so rows do not grow. All spills move about the same number of keys,
//! however many keys are archived. The schedule depends only on the number of the spill, so all replicas write the same
//! rows.
//!
//! A lookup reads at most [`FAN_OUT`] adjacent rows of each level.

use std::ops::ControlFlow;

use rotunda_booking::codec::CodecError;
use rotunda_booking::codec::wire::{Layout, Reader, Wire, Writer};
use rotunda_booking::ids::VenueNo;

use crate::keys::Key;
use crate::machine::Transaction;
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::decode_borrowed_row;

/// Maximum number of rows of a partition before they are merged.
const FAN_OUT: u64 = 16;

/// Number of leading hash bits that identify a partition, by level. A spill of 4,096 keys writes rows of 64 keys; from
/// level 1 on, rows have 256. Keys stay on the last level, which the first ones reach after 268 million keys.
const BITS: [u32; 5] = [6, 8, 12, 16, 20];

/// Number of partitions of the first level.
pub(super) const PARTITIONS: usize = 1 << BITS[0];

/// Number of partitions of a level that each spill merges, so that none ever has more than [`FAN_OUT`] rows.
const fn merged_per_spill(level: usize) -> u64 {
    let rounds = FAN_OUT.pow(level as u32 + 1);
    (1u64 << BITS[level]).div_ceil(rounds)
}

/// Number of spills after which each partition of a level has been merged once.
const fn spills_per_cycle(level: usize) -> u64 {
    let partitions = 1u64 << BITS[level];
    assert!(
        partitions.is_multiple_of(merged_per_spill(level)),
        "every cycle must merge each partition once"
    );
    partitions / merged_per_spill(level)
}

/// The last spill before `run` that merged a partition, derived from the schedule in [`merges_due`]. All current rows
/// of the partition are newer. Scans begin there, to skip the tombstones of the merged rows, which a store may keep for
/// a while.
fn last_merged(level: usize, partition: u32, run: u64) -> Option<u64> {
    let turn = u64::from(partition >> (32 - BITS[level])) / merged_per_spill(level);
    let since = (run + 2 * spills_per_cycle(level) - 1 - turn) % spills_per_cycle(level);
    run.checked_sub(1 + since)
}

/// An archived key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ArchivedKey {
    /// Hash of the key (see [`super::key_hash`]).
    pub(crate) hash: u64,
    /// Sequence number of the record.
    pub(crate) seq: u64,
}

/// One row: keys of one partition, sorted by hash.
#[derive(Debug, PartialEq, Eq)]
struct ArchiveRow(Vec<ArchivedKey>);

/// Encoded size of a key: hash and sequence number.
const KEY_BYTES: usize = 16;

/// The encoded keys of a row.
#[derive(Clone, Copy)]
struct Pairs<'a>(&'a [[u8; KEY_BYTES]]);

impl<'a> Pairs<'a> {
    fn of(reader: &mut Reader<'a>) -> Result<Self, CodecError> {
        let length = reader.length()?;
        let bytes = reader.raw(length.checked_mul(KEY_BYTES).ok_or(CodecError::Truncated)?)?;
        Ok(Self(bytes.as_chunks::<KEY_BYTES>().0))
    }

    fn iter(self) -> impl Iterator<Item = ArchivedKey> + 'a {
        self.0.iter().map(|pair| {
            let both = u128::from_be_bytes(*pair);
            ArchivedKey {
                hash: (both >> 64) as u64,
                seq: both as u64,
            }
        })
    }

    /// The keys with a given hash. Big-endian numbers sort like their bytes, so a binary search needs no decoding.
    fn of_hash(self, hash: u64) -> impl Iterator<Item = ArchivedKey> + 'a {
        let wanted = hash.to_be_bytes();
        let first = self.0.partition_point(|pair| pair[..8] < wanted[..]);
        Self(&self.0[first..]).iter().take_while(move |key| key.hash == hash)
    }
}

impl Wire for ArchiveRow {
    const LAYOUT: &'static Layout = &Layout::Handwritten("ArchiveRow");

    fn write(&self, writer: &mut Writer) {
        writer.length(self.0.len());
        for key in &self.0 {
            writer.put(&key.hash);
            writer.put(&key.seq);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self(Pairs::of(reader)?.iter().collect()))
    }
}

/// The partition of `hash` at `level`: its leading bits, followed by zeros.
fn partition(hash: u64, level: usize) -> u32 {
    let leading = (hash >> 32) as u32;
    leading & !(u32::MAX >> BITS[level])
}

/// The index of the partition of `hash` on the first level.
pub(super) fn partition_of(hash: u64) -> usize {
    (hash >> (64 - BITS[0])) as usize
}

/// The first row key after a partition.
fn partition_end(venue: VenueNo, level: usize, partition: u32) -> Key {
    match partition.checked_add(1 << (32 - BITS[level])) {
        Some(next) => Key::archived_keys(venue, level as u8, next, 0),
        None => Key::archived_keys(venue, level as u8 + 1, 0, 0),
    }
}

/// Calls `each` with every row in a range and its keys.
fn scan_keys(
    rows: &dyn ReadRows,
    from: &Key,
    to: &Key,
    mut each: impl FnMut(&[u8], &[u8], Pairs<'_>),
) -> Result<(), RowsError> {
    try_scan(rows, from, to, |key, value| {
        each(key, value, decode_borrowed_row(key, value, Pairs::of)?);
        Ok(ControlFlow::Continue(()))
    })
}

/// Finds the records of all keys with this hash. Usually there is none or one, and more if hashes collide. `spills` is
/// the number of spills that have written to `rows`.
pub(crate) fn find(rows: &dyn ReadRows, venue: VenueNo, spills: u64, hash: u64) -> Result<Vec<u64>, RowsError> {
    let mut found = Vec::new();
    for level in 0..BITS.len() {
        let (from, to) = live_range(venue, level, partition(hash, level), spills);
        scan_keys(rows, &from, &to, |_, _, pairs| {
            found.extend(pairs.of_hash(hash).map(|key| key.seq));
        })?;
        // A partition that was never merged has no rows on the next level.
        if level + 1 < BITS.len() && last_merged(level, partition(hash, level), spills).is_none() {
            break;
        }
    }
    Ok(found)
}

/// The range of a partition's current rows, before the spill `run`.
fn live_range(venue: VenueNo, level: usize, partition: u32, run: u64) -> (Key, Key) {
    let is_last = level + 1 == BITS.len();
    let first = if is_last {
        None
    } else {
        last_merged(level, partition, run)
    };
    let from = Key::archived_keys(venue, level as u8, partition, first.unwrap_or(0));
    (from, partition_end(venue, level, partition))
}

/// Calls `each` with all archived keys of a venue.
pub(crate) fn for_each_key(
    rows: &dyn ReadRows,
    venue: VenueNo,
    mut each: impl FnMut(ArchivedKey),
) -> Result<(), RowsError> {
    let (from, to) = (
        Key::archived_keys(venue, 0, 0, 0),
        Key::archived_keys(venue, BITS.len() as u8, 0, 0),
    );
    scan_keys(rows, &from, &to, |_, _, pairs| pairs.iter().for_each(&mut each))
}

/// Calls `each` with a venue's archived keys in one partition of the first level, on all levels. `spills` is the
/// venue's number of spills.
pub(super) fn for_each_key_in_partition(
    rows: &dyn ReadRows,
    (venue, spills): (VenueNo, u64),
    number: usize,
    mut each: impl FnMut(ArchivedKey),
) -> Result<(), RowsError> {
    let width = u32::MAX >> BITS[0];
    let first = (number as u32) << (32 - BITS[0]);
    for level in 0..BITS.len() {
        let (from, _) = live_range(venue, level, first, spills);
        let to = match (first | width).checked_add(1) {
            Some(next) => Key::archived_keys(venue, level as u8, next, 0),
            None => Key::archived_keys(venue, level as u8 + 1, 0, 0),
        };
        scan_keys(rows, &from, &to, |_, _, pairs| pairs.iter().for_each(&mut each))?;
        // The first partition within the range is merged first, so if it was never merged, the next level is empty.
        if level + 1 < BITS.len() && last_merged(level, first, spills).is_none() {
            break;
        }
    }
    Ok(())
}

/// Writes a spill: the keys that leave the memory, and the merges that are due. `run` is the number of the venue's
/// spill. Must be called at most once for a venue in a log entry, because an entry does not see its own writes.
pub(super) fn write_spill(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    run: u64,
    mut keys: Vec<ArchivedKey>,
) -> Result<(), RowsError> {
    // The deepest level first, so that each merge sees only the rows of earlier entries.
    for (level, partition) in merges_due(run) {
        merge(transaction, venue, level, partition, run)?;
    }
    keys.sort_unstable();
    write(transaction, venue, 0, run, &keys);
    let next = merges_due(run + 1).map(|(level, partition)| {
        let (from, to) = live_range(venue, level, partition, run + 1);
        from.to_vec()..to.to_vec()
    });
    transaction.rows().prefetch(next.collect());
    Ok(())
}

/// The partitions that a spill merges, with their levels, the deepest level first.
fn merges_due(run: u64) -> impl Iterator<Item = (usize, u32)> {
    (0..BITS.len() - 1).rev().flat_map(move |level| {
        let partitions = 1u64 << BITS[level];
        (0..merged_per_spill(level)).map(move |turn| {
            let number = (run * merged_per_spill(level) + turn) % partitions;
            (level, (number << (32 - BITS[level])) as u32)
        })
    })
}

/// Merges the rows of a partition into the next level.
fn merge(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    level: usize,
    partition: u32,
    run: u64,
) -> Result<(), RowsError> {
    let (mut keys, mut merged_rows) = (Vec::new(), Vec::new());
    let (from, to) = live_range(venue, level, partition, run);
    scan_keys(transaction.rows(), &from, &to, |key, value, pairs| {
        keys.extend(pairs.iter());
        merged_rows.push((Key::from_bytes(key), value.to_vec()));
    })?;
    for (key, value) in merged_rows {
        transaction.remove_appended(key, &value);
    }
    // The keys of each merged row are sorted already, which makes the standard sort fast.
    keys.sort();
    write(transaction, venue, level + 1, run, &keys);
    Ok(())
}

/// Writes sorted keys to a level, with one row for each partition.
fn write(transaction: &mut Transaction<'_>, venue: VenueNo, level: usize, run: u64, keys: &[ArchivedKey]) {
    for chunk in keys.chunk_by(|one, other| partition(one.hash, level) == partition(other.hash, level)) {
        let key = Key::archived_keys(venue, level as u8, partition(chunk[0].hash, level), run);
        transaction.append(key, &ArchiveRow(chunk.to_vec()));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests may panic")]
    use std::cell::RefCell;
    use std::collections::BTreeMap;
    use std::ops::Range;

    use bytes::Bytes;

    use super::super::KeyFilter;
    use super::*;
    use crate::rows::{MapRows, Rows};
    use crate::{Inventory, Limits, recompute_state_hash};
    use rotunda_booking::time::Timestamp;

    const VENUE: VenueNo = VenueNo(3);

    /// Applies a change to the rows as one entry.
    fn entry(inventory: &mut Inventory, rows: &mut MapRows, change: impl FnOnce(&mut Transaction<'_>)) {
        inventory.apply_change(rows, Timestamp(0), change);
        rows.commit();
        assert_eq!(inventory.state_hash(), recompute_state_hash(rows).unwrap());
    }

    #[test]
    fn archived_keys_survive_merges_and_rows_stay_bounded() {
        let (mut inventory, mut rows) = (Inventory::new(Limits::default()), MapRows::new());
        let mut all = BTreeMap::new();
        let hash = |seq: u64| seq.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        // Small spills, so that the test reaches three levels of merging. The filter is rebuilt from the rows as it
        // grows.
        let spills = 3 * 4_096 / 2;
        let (filter, max_bytes) = (KeyFilter::default(), 128 << 10);
        filter.reset(1, 0);
        let smallest = filter.bytes();
        for run in 0..spills {
            filter.grow(&rows, &[(VENUE, run)], max_bytes).unwrap();
            let keys: Vec<ArchivedKey> = (run * 8..run * 8 + 8)
                .map(|seq| ArchivedKey { hash: hash(seq), seq })
                .collect();
            filter.add(keys.iter().map(|key| key.hash));
            all.extend(keys.iter().map(|key| (key.hash, key.seq)));
            entry(&mut inventory, &mut rows, |transaction| {
                write_spill(transaction, VENUE, run, keys).unwrap()
            });
        }
        for (hash, seq) in &all {
            assert_eq!(find(&rows, VENUE, spills, *hash).unwrap(), [*seq]);
            assert!(find(&rows, VENUE, spills, hash ^ 1).unwrap().is_empty());
            assert!(find(&rows, VenueNo(4), spills, *hash).unwrap().is_empty());
        }
        assert!(smallest < filter.bytes() && filter.bytes() <= max_bytes);
        assert!(all.keys().all(|hash| filter.may_contain_hash(*hash)));
        let false_positives = (1 << 40..(1 << 40) + 10_000).filter(|seq| filter.may_contain_hash(hash(*seq)));
        assert!(false_positives.count() < 100);
        let mut found = BTreeMap::new();
        for_each_key(&rows, VENUE, |key| assert_eq!(found.insert(key.hash, key.seq), None)).unwrap();
        assert_eq!(found, all);
        let mut in_partitions = 0;
        for number in 0..PARTITIONS {
            for_each_key_in_partition(&rows, (VENUE, spills), number, |key| {
                assert_eq!(partition_of(key.hash), number);
                in_partitions += 1;
            })
            .unwrap();
        }
        assert_eq!(in_partitions, all.len());
        for level in 0..BITS.len() - 1 {
            let mut rows_by_partition: BTreeMap<Vec<u8>, u64> = BTreeMap::new();
            let (from, to) = (
                Key::archived_keys(VENUE, level as u8, 0, 0),
                Key::archived_keys(VENUE, level as u8 + 1, 0, 0),
            );
            scan_keys(&rows, &from, &to, |key, _, _| {
                *rows_by_partition.entry(key[..10].to_vec()).or_default() += 1
            })
            .unwrap();
            assert!(
                rows_by_partition.values().all(|rows| *rows <= FAN_OUT),
                "level {level}: {rows_by_partition:?}"
            );
            assert!(!rows_by_partition.is_empty(), "level {level} was not reached");
        }
    }

    #[test]
    fn last_merged_agrees_with_the_merge_schedule() {
        let mut last = BTreeMap::new();
        for run in 0..10_000 {
            for (level, partition) in merges_due(run) {
                let merged_before = |run| last_merged(level, partition, run);
                assert_eq!(merged_before(run), last.insert((level, partition), run));
                assert_eq!(merged_before(run + 1), Some(run));
                assert_eq!(merged_before(run + spills_per_cycle(level)), Some(run));
            }
        }
    }

    /// Rows that record which ranges were scanned and prefetched.
    #[derive(Default)]
    struct RecordingRows {
        rows: MapRows,
        scanned: RefCell<Vec<Range<Vec<u8>>>>,
        prefetched: RefCell<Vec<Range<Vec<u8>>>>,
    }

    impl ReadRows for RecordingRows {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
            self.rows.get(key)
        }

        fn scan(
            &self,
            from: &[u8],
            to: &[u8],
            visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
        ) -> Result<(), RowsError> {
            self.scanned.borrow_mut().push(from.to_vec()..to.to_vec());
            self.rows.scan(from, to, visit)
        }
    }

    impl Rows for RecordingRows {
        fn prefetch(&self, ranges: Vec<Range<Vec<u8>>>) {
            assert_eq!(self.prefetched.replace(ranges), []);
        }

        fn put(&mut self, key: &[u8], value: &[u8]) {
            self.rows.put(key, value);
        }

        fn delete(&mut self, key: &[u8]) {
            self.rows.delete(key);
        }
    }

    #[test]
    fn a_spill_scans_the_ranges_that_were_prefetched() {
        let (mut inventory, mut rows) = (Inventory::new(Limits::default()), RecordingRows::default());
        for run in 0..300 {
            let prefetched = rows.prefetched.take();
            inventory.apply_change(&mut rows, Timestamp(0), |transaction| {
                write_spill(transaction, VENUE, run, vec![ArchivedKey { hash: run, seq: run }]).unwrap()
            });
            rows.rows.commit();
            let scanned = rows.scanned.take();
            assert!(run == 0 || scanned == prefetched, "spill {run}");
            assert!(!scanned.is_empty());
        }
    }

    #[test]
    fn keys_with_colliding_hashes_are_all_found() {
        let (mut inventory, mut rows) = (Inventory::new(Limits::default()), MapRows::new());
        for run in 0..40 {
            let keys = vec![ArchivedKey {
                hash: u64::MAX,
                seq: run,
            }];
            entry(&mut inventory, &mut rows, |transaction| {
                write_spill(transaction, VENUE, run, keys).unwrap()
            });
        }
        let mut found = find(&rows, VENUE, 40, u64::MAX).unwrap();
        found.sort_unstable();
        assert_eq!(found, (0..40).collect::<Vec<_>>());
    }
}
