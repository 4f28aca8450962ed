//! Encodes, decodes and reads the values of rows. Each feature declares the types of its rows in its `rows.rs`.
//!
//! A value starts with its own version byte, followed by its fields, encoded as in [`rotunda_booking::codec`]. If a
//! later version of the booking rules ([`rotunda_booking::command::Rules`]) added data to a type, the type has a
//! further layout, which is written only if that data is present. Rows without such data keep the earlier layout, so
//! replicas that run different releases store identical rows.
//!
//! The names of a venue's products and units (ticket types) are stored once, and other rows refer to them by number
//! (see [`crate::catalogue::VenueRow::names`]). This keeps bookings small, and they keep their names when the catalogue
//! drops a product.

use std::ops::ControlFlow;

use rotunda_booking::codec::CodecError;
use rotunda_booking::codec::wire::{Reader, Wire, Writer};
use rotunda_booking::ids::{VenueNo, big_endian};
use rotunda_booking::time::Timestamp;
use sha2::{Digest, Sha256};

use crate::keys::{self, Key, Table};
use crate::rows::{ReadRows, RowsError, try_scan};

/// First byte of a value in the layout of the first release.
const ROW_VERSION: u8 = 1;

/// First byte of a value in the layout that came with version 2 of the rules.
pub(crate) const ROW_VERSION_2: u8 = 2;

/// First byte of a value in the layout that came with version 3 of the rules.
pub(crate) const ROW_VERSION_3: u8 = 3;

/// First byte of a value in the layout that came with version 4 of the rules.
pub(crate) const ROW_VERSION_4: u8 = 4;

/// The value of a row.
pub(crate) trait Row: Wire {
    /// The id from which the row's key is built.
    type Id: Copy + Ord + std::fmt::Debug;

    /// The row's key.
    fn key(id: Self::Id) -> Key;

    /// Whether the value is equivalent to a missing row. Such rows are not stored.
    fn is_empty_row(&self) -> bool {
        false
    }

    /// Checks the invariants of a value that was read.
    fn check(&self) -> Result<(), &'static str> {
        Ok(())
    }
}

/// Encodes a value as stored.
pub(crate) fn encode_row<T: Wire>(value: &T) -> Vec<u8> {
    let mut writer = Writer::append_to(Vec::with_capacity(128));
    write_row(&mut writer, value);
    writer.finish()
}

/// Appends the stored encoding of a value.
pub(crate) fn write_row<T: Wire>(writer: &mut Writer, value: &T) {
    writer.raw(&[value.row_version()]);
    writer.put(value);
}

/// Decodes the value of the row `key`.
pub(crate) fn decode_row<T: Wire>(key: &[u8], bytes: &[u8]) -> Result<T, RowsError> {
    let decode = || {
        let version = match bytes.first() {
            Some(version @ (&ROW_VERSION_2 | &ROW_VERSION_3 | &ROW_VERSION_4)) => *version,
            _ => ROW_VERSION,
        };
        let mut reader = Reader::versioned(version, bytes)?;
        let value: T = reader.take()?;
        reader.end()?;
        if value.row_version() == version {
            Ok(value)
        } else {
            Err(CodecError::Value {
                what: "layout of the row",
            })
        }
    };
    decode().map_err(|error| damaged(key, error.to_string()))
}

/// Decodes a value that borrows from `bytes`, for types with only one layout. `read` must consume the whole value.
pub(crate) fn decode_borrowed_row<'a, T>(
    key: &[u8],
    bytes: &'a [u8],
    read: impl FnOnce(&mut Reader<'a>) -> Result<T, CodecError>,
) -> Result<T, RowsError> {
    let decode = || {
        let mut reader = Reader::versioned(ROW_VERSION, bytes)?;
        let value = read(&mut reader)?;
        reader.end().map(|()| value)
    };
    decode().map_err(|error| damaged(key, error.to_string()))
}

/// Reads, decodes and checks one row.
pub(crate) fn read_row<T: Row>(rows: &dyn ReadRows, id: T::Id) -> Result<Option<T>, RowsError> {
    let key = T::key(id);
    rows.get(&key)?.map(|bytes| checked_row(&key, &bytes)).transpose()
}

/// Decodes and checks one row.
pub(crate) fn checked_row<T: Row>(key: &[u8], bytes: &[u8]) -> Result<T, RowsError> {
    let value = decode_row::<T>(key, bytes)?;
    value.check().map_err(|what| damaged(key, what.to_owned()))?;
    Ok(value)
}

/// The error for a damaged row.
pub(crate) fn damaged(key: &[u8], detail: String) -> RowsError {
    let key = key.iter().map(|byte| format!("{byte:02x}")).collect();
    RowsError::Damaged { key, detail }
}

/// Digest of the id of a device, drawer, sink or template, for row keys. It is cryptographic, so that nobody can
/// construct ids that collide.
pub(crate) fn name_digest(name: &str) -> u64 {
    big_endian(&Sha256::digest(name.as_bytes())[..8])
}

/// Reads the stored log time.
pub(crate) fn read_clock(rows: &dyn ReadRows) -> Result<Option<Timestamp>, RowsError> {
    let key = Key::clock();
    rows.get(&key)?.map(|bytes| decode_row(&key, &bytes)).transpose()
}

/// Lists the venues in a table that has one row for each venue.
pub(crate) fn venues_in(rows: &dyn ReadRows, table: Table) -> Result<Vec<VenueNo>, RowsError> {
    let mut venues = Vec::new();
    rows.scan(&Key::table_start(table), &Key::table_end(table), &mut |key, _| {
        venues.extend(keys::venue_of(key));
        ControlFlow::Continue(())
    })?;
    Ok(venues)
}

/// Decodes and checks the rows in a range. A range whose end is before its start is empty.
pub(crate) fn scan_rows<T: Row>(
    rows: &dyn ReadRows,
    from: &[u8],
    to: &[u8],
    mut each: impl FnMut(&[u8], T),
) -> Result<(), RowsError> {
    if from >= to {
        return Ok(());
    }
    try_scan(rows, from, to, |key, value| {
        each(key, checked_row(key, value)?);
        Ok(ControlFlow::Continue(()))
    })
}
