//! Rows that are written once and that commands seldom read before they are in the store. They are buffered and then
//! written in key order, because the memtable of the store inserts a row fastest right after its predecessor. All
//! values share one buffer, so a row costs no allocation.

use std::ops::Range;

use rotunda_booking::codec::wire::{Wire, Writer};

use super::hash::{StateHash, digest};
use crate::keys::Key;
use crate::rows::Rows;
use crate::values::write_row;

/// Buffer capacity that is kept after a write; a larger buffer is shrunk to it.
const KEPT_BYTES: usize = 256 << 10;

/// The changes of one table, in the order in which they were made. `None` deletes a row.
type TableRows = Vec<(Key, Option<Range<usize>>)>;

/// See the module documentation.
#[derive(Debug, Default)]
pub(crate) struct AppendedRows {
    /// One list for each table. A list grows nearly in key order, so sorting it is cheap; a single list would
    /// interleave the tables.
    tables: Vec<(u8, TableRows)>,
    values: Vec<u8>,
}

impl AppendedRows {
    /// Adds a new row.
    pub(crate) fn put<T: Wire>(&mut self, hash: &mut StateHash, key: Key, value: &T) {
        let from = self.values.len();
        let mut writer = Writer::append_to(std::mem::take(&mut self.values));
        write_row(&mut writer, value);
        self.values = writer.finish();
        self.add_value(hash, key, from);
    }

    /// Adds a row whose value is in the buffer, starting at `from`.
    fn add_value(&mut self, hash: &mut StateHash, key: Key, from: usize) {
        let value = from..self.values.len();
        hash.replace(0, digest(&key, &self.values[value.clone()]));
        self.changes_of_table(key).push((key, Some(value)));
    }

    /// Removes a row that an earlier entry stored with this digest.
    pub(crate) fn remove(&mut self, hash: &mut StateHash, key: Key, stored: u128) {
        hash.replace(stored, 0);
        self.changes_of_table(key).push((key, None));
    }

    fn changes_of_table(&mut self, key: Key) -> &mut TableRows {
        let table = key[0];
        let position = match self.tables.iter().position(|(known, _)| *known == table) {
            Some(position) => position,
            None => {
                self.tables.push((table, Vec::new()));
                self.tables.len() - 1
            }
        };
        &mut self.tables[position].1
    }

    /// The value of a row that waits to be written.
    pub(crate) fn get(&self, key: Key) -> Option<&[u8]> {
        let (_, changes) = self.tables.iter().find(|(table, _)| *table == key[0])?;
        let (_, value) = changes.iter().rfind(|(known, _)| known[..] == key[..])?;
        Some(&self.values[value.clone()?])
    }

    /// Whether the buffer has reached the capacity that it keeps.
    pub(crate) fn is_full(&self) -> bool {
        self.values.len() >= KEPT_BYTES
    }

    /// Writes all changes and empties the buffer.
    pub(crate) fn flush(&mut self, rows: &mut dyn Rows) {
        for (_, changes) in &mut self.tables {
            // The sort is stable, so the last change of a row wins.
            changes.sort_by(|(one, _), (other, _)| one[..].cmp(&other[..]));
            for (key, value) in changes.drain(..) {
                match value {
                    Some(value) => rows.put(&key, &self.values[value]),
                    None => rows.delete(&key),
                }
            }
        }
        self.values.clear();
        self.values.shrink_to(KEPT_BYTES);
    }
}
