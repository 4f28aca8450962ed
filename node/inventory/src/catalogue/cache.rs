//! A cache of decoded catalogues, limited in bytes. Catalogues change seldom, and every command needs that of its
//! venue. A shard with more catalogues than fit reads the least recently used ones again.

use std::collections::BTreeMap;
use std::sync::Arc;

use rotunda_booking::ids::VenueNo;

use super::rows::{Catalogue, CatalogueRow, read_catalogue};
use crate::rows::{ReadRows, RowsError};
use crate::values::encode_row;

/// Memory of a decoded catalogue for each byte of its row: every short name is a `String`, and vectors have spare
/// capacity.
const MEMORY_PER_ROW_BYTE: usize = 4;

#[derive(Debug)]
struct CachedCatalogue {
    catalogue: Arc<Catalogue>,
    /// A spare reference for the next command. Cloning the `Arc` is an atomic operation that waits for all earlier
    /// writes to memory, which is expensive right after a hold has written a booking.
    spare: Option<Arc<Catalogue>>,
    bytes: usize,
    /// Value of [`Catalogues::tick`] when the catalogue was last used.
    used: u64,
}

/// See the module documentation.
#[derive(Debug, Default)]
pub(crate) struct Catalogues {
    kept: BTreeMap<VenueNo, CachedCatalogue>,
    bytes: usize,
    /// Number of writes so far.
    tick: u64,
}

impl Catalogues {
    /// The venue's catalogue, including changes of the current entry.
    pub(crate) fn get(&mut self, rows: &dyn ReadRows, venue: VenueNo) -> Result<Option<Arc<Catalogue>>, RowsError> {
        if let Some(kept) = self.kept.get_mut(&venue) {
            kept.used = self.tick;
            let spare = kept.spare.take();
            return Ok(Some(spare.unwrap_or_else(|| Arc::clone(&kept.catalogue))));
        }
        let Some(catalogue) = read_catalogue(rows, venue)? else {
            return Ok(None);
        };
        Ok(Some(self.keep(venue, catalogue)))
    }

    /// Returns a reference from [`Catalogues::get`] for reuse by the next command.
    pub(crate) fn return_catalogue(&mut self, venue: VenueNo, catalogue: Arc<Catalogue>) {
        // The catalogue may have been replaced meanwhile.
        let kept = self.kept.get_mut(&venue);
        if let Some(kept) = kept.filter(|kept| Arc::ptr_eq(&kept.catalogue, &catalogue)) {
            kept.spare = Some(catalogue);
        }
    }

    /// Caches a catalogue that was read or changed. It stays at least until the next write, whatever the limit.
    pub(crate) fn keep(&mut self, venue: VenueNo, catalogue: Catalogue) -> Arc<Catalogue> {
        let bytes = encode_row(&CatalogueRow(catalogue.definition.clone())).len() * MEMORY_PER_ROW_BYTE;
        let catalogue = Arc::new(catalogue);
        let kept = CachedCatalogue {
            catalogue: Arc::clone(&catalogue),
            spare: None,
            bytes,
            used: self.tick,
        };
        self.bytes += bytes;
        if let Some(before) = self.kept.insert(venue, kept) {
            self.bytes -= before.bytes;
        }
        catalogue
    }

    #[cfg(test)]
    pub(crate) fn len(&self) -> usize {
        self.kept.len()
    }

    /// Evicts the least recently used catalogues until the rest fits into `limit`. One always stays.
    pub(crate) fn evict(&mut self, limit: usize) {
        self.tick += 1;
        while self.bytes > limit && self.kept.len() > 1 {
            let oldest = self
                .kept
                .iter()
                .min_by_key(|(_, kept)| kept.used)
                .map(|(venue, _)| *venue);
            let Some(evicted) = oldest.and_then(|venue| self.kept.remove(&venue)) else {
                return;
            };
            self.bytes -= evicted.bytes;
        }
    }
}
