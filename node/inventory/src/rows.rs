//! The interface to the store: sorted rows of bytes. RocksDB implements it in production, a map in tests and in the
//! simulator.
//!
//! Functions take the rows as trait objects. A generic function would be compiled in each crate that calls it, and once
//! for each type of rows.

mod map;
mod metered;

use std::ops::{ControlFlow, Range};

use bytes::Bytes;

pub use self::map::MapRows;
pub(crate) use self::metered::{MeteredRows, PAGE_BUDGET};
use crate::keys::Table;

/// Tables whose rows are written in key order and seldom changed, by their first byte. A store works best if it keeps
/// them apart from other tables, in RocksDB in column families of their own.
pub const ORDERED_TABLES: &[u8] = &[Table::Record as u8];

/// A failure to read rows. No further entries can be applied after it.
#[derive(Debug, thiserror::Error)]
pub enum RowsError {
    /// The store failed with this message.
    #[error("{0}")]
    Store(String),
    /// A row does not decode.
    #[error("row {key} is damaged: {detail}")]
    Damaged {
        /// The row's key in hexadecimal.
        key: String,
        /// The reason why the row does not decode.
        detail: String,
    },
}

/// Reads rows.
pub trait ReadRows {
    /// The value of the row with this key.
    ///
    /// # Errors
    /// If the store fails.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError>;

    /// Calls `visit` for each row in `from..to`, in order of key, until it breaks.
    ///
    /// # Errors
    /// If the store fails.
    #[expect(
        clippy::type_complexity,
        reason = "an alias would hide the two lifetimes that implementors must repeat"
    )]
    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), RowsError>;
}

/// Like [`ReadRows::scan`], with a `visit` that can fail. The scan ends at the first error and returns it.
///
/// # Errors
/// If the store or `visit` fails.
pub(crate) fn try_scan(
    rows: &dyn ReadRows,
    from: &[u8],
    to: &[u8],
    mut visit: impl FnMut(&[u8], &[u8]) -> Result<ControlFlow<()>, RowsError>,
) -> Result<(), RowsError> {
    let mut result = Ok(());
    rows.scan(from, to, &mut |key, value| {
        visit(key, value).unwrap_or_else(|error| {
            result = Err(error);
            ControlFlow::Break(())
        })
    })?;
    result
}

/// Writes rows. All changes of an entry form one atomic change; `get` need not see them before the entry ends.
pub trait Rows: ReadRows {
    /// Announces ranges that a later entry will scan. A store on disk may read them ahead of time, so that the entry
    /// does not wait. This affects speed only.
    fn prefetch(&self, ranges: Vec<Range<Vec<u8>>>) {
        drop(ranges);
    }
    /// Sets a row.
    fn put(&mut self, key: &[u8], value: &[u8]);
    /// Removes a row.
    fn delete(&mut self, key: &[u8]);
}
