//! The state hash: the wrapping sum of the digests of all rows. When a row changes, the sum changes by the difference
//! of its digests, so keeping it up to date needs no scan. Replicas with the same rows have the same hash, whether the
//! rows came from entries, snapshots, or other shards.

use std::ops::ControlFlow;

use xxhash_rust::xxh3::{xxh3_64, xxh3_128_with_seed};

use crate::keys::{Key, Table};
use crate::rows::{ReadRows, RowsError};
use crate::values::damaged;

/// Digest of one row. The XXH3 algorithm is frozen, so every version of the library computes the same.
pub(crate) fn digest(key: &[u8], value: &[u8]) -> u128 {
    // 0 means that there is no row.
    xxh3_128_with_seed(value, xxh3_64(key)).max(1)
}

/// See the module documentation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct StateHash(pub(crate) u128);

impl StateHash {
    /// Updates the hash for a row whose digest changes from `before` to `after`; 0 for no row.
    pub(crate) fn replace(&mut self, before: u128, after: u128) {
        self.0 = self.0.wrapping_sub(before).wrapping_add(after);
    }

    /// Reads the stored hash.
    pub(crate) fn read(rows: &dyn ReadRows) -> Result<Self, RowsError> {
        let key = Key::hash();
        let Some(bytes) = rows.get(&key)? else {
            return Ok(Self::default());
        };
        let bytes = <[u8; 16]>::try_from(&bytes[..]).map_err(|_| damaged(&key, "not 16 bytes".to_owned()))?;
        Ok(Self(u128::from_be_bytes(bytes)))
    }
}

/// Computes the state hash row by row, in any order. For rows outside of a store, as in a backup.
#[derive(Clone, Copy, Debug, Default)]
pub struct RowsHash(StateHash);

impl RowsHash {
    /// Adds a row.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        if key != &*Key::hash() {
            self.0.replace(0, digest(key, value));
        }
    }

    /// The hash, in the format of [`super::Inventory::state_hash`].
    #[must_use]
    pub fn finish(self) -> [u8; 16] {
        self.0.0.to_be_bytes()
    }
}

/// Recomputes the state hash from all rows, in the format of [`super::Inventory::state_hash`], so that an
/// audit can compare it with the stored hash. Reads the whole state.
///
/// # Errors
/// If the store fails.
pub fn recompute_state_hash(rows: &dyn ReadRows) -> Result<[u8; 16], RowsError> {
    let mut hash = RowsHash::default();
    rows.scan(&Key::table_start(Table::Clock), &[u8::MAX], &mut |key, value| {
        hash.add(key, value);
        ControlFlow::Continue(())
    })?;
    Ok(hash.finish())
}
