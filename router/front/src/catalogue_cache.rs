//! Caches the definitions of venues for a second. `/v1/venues` lists them, and availability takes its prices from them.
//!
//! If a copy cannot be refreshed, it is served for up to [`MAX_STALE_AGE`], so that visitors can browse the catalogue
//! while a shard has no quorum; responses state their age in `as_of`. No sale is decided here. A caller's commit token
//! (header `Rotunda-Commit`, the log index of an earlier write) bypasses copies that are older than that write.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::catalogue::{VenueDefinition, encoding};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_protocol::error::ClientError;
use tokio::time::Instant;

use crate::backend::{Answered, Backend};
use crate::folded_text::{Folded, FoldedVenue};
use crate::limits::memory_budget::{MemoryBudget, Reservation, Share};

/// A copy that is older than this is refreshed.
const MAX_AGE: Duration = Duration::from_secs(1);

/// How long a request that has a copy waits for a newer one.
const REFRESH_TIMEOUT: Duration = Duration::from_millis(500);

/// Maximum age of a copy when it cannot be refreshed.
const MAX_STALE_AGE: Duration = Duration::from_secs(300);

/// Maximum number of copies, if the memory budget allows as many. When full, the oldest copy is evicted.
const CAPACITY: usize = 4_096;

/// A venue's catalogue at a log index.
#[derive(Debug)]
pub struct CachedCatalogue {
    /// The shard of the venue.
    pub shard: u64,
    /// Log index of the state that it was read from.
    pub index: u64,
    /// Digest of the definition.
    pub revision: u64,
    /// The last service day that has slots, for each product in the order of the catalogue.
    pub planned_through: Vec<Option<ServiceDay>>,
    /// The definition, shared by all copies with the same revision.
    pub definition: Arc<VenueDefinition>,
    folded: Folded,
    /// Memory of the definition and the folded texts. `None` if the budget had no room; such a copy is not cached.
    reservation: Option<Arc<Reservation>>,
    fetched: Instant,
    is_refreshing: AtomicBool,
}

impl CachedCatalogue {
    /// The texts, folded for search.
    pub fn folded(&self) -> &FoldedVenue {
        self.folded.get_or_init(|| FoldedVenue::of(&self.definition))
    }
}

/// Marks a copy as being refreshed until it is dropped, which also happens if the request is cancelled.
struct Refreshing<'a>(&'a AtomicBool);

impl<'a> Refreshing<'a> {
    fn begin(is_refreshing: &'a AtomicBool) -> Option<Self> {
        // Not `then_some`: it would create the guard in any case, and dropping it would clear another request's mark.
        (!is_refreshing.swap(true, Ordering::Relaxed)).then(|| Self(is_refreshing))
    }
}

impl Drop for Refreshing<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Relaxed);
    }
}

/// The cache. See the module.
#[derive(Debug)]
pub struct CatalogueCache {
    copies: Mutex<HashMap<VenueNo, Arc<CachedCatalogue>>>,
    max_age: Duration,
    share: Arc<Share>,
}

impl CatalogueCache {
    /// A cache whose copies are refreshed after a second.
    #[must_use]
    pub fn new(budget: &MemoryBudget) -> Self {
        Self::with_max_age(MAX_AGE, budget)
    }

    /// A cache whose copies are refreshed after `max_age`.
    #[must_use]
    pub fn with_max_age(max_age: Duration, budget: &MemoryBudget) -> Self {
        Self {
            copies: Mutex::new(HashMap::new()),
            max_age,
            share: budget.catalogues.clone(),
        }
    }

    /// The venue's catalogue, from a state that includes the log index `at_least`. It is older than a second only while
    /// another request refreshes the copy, or if the cluster does not answer within [`REFRESH_TIMEOUT`], and never
    /// older than [`MAX_STALE_AGE`]. `None` if the shard has no such venue: it has been assigned to the shard, but not
    /// imported yet.
    ///
    /// # Errors
    /// If the cluster does not answer and no copy is recent enough.
    pub async fn get(
        &self,
        backend: &dyn Backend,
        venue: VenueNo,
        at_least: Option<u64>,
        deadline: Instant,
    ) -> Result<Option<Arc<CachedCatalogue>>, ClientError> {
        let now = Instant::now();
        let copy = self.copies.lock().get(&venue).cloned();
        let age = |copy: &Arc<CachedCatalogue>| now.duration_since(copy.fetched);
        let copy = copy.filter(|copy| age(copy) < MAX_STALE_AGE && at_least.is_none_or(|index| copy.index >= index));
        let Some(copy) = copy else {
            return self.fetch(backend, venue, at_least, deadline).await;
        };
        // One request refreshes the copy; the others use the old one meanwhile.
        let Some(_refreshing) = (age(&copy) >= self.max_age)
            .then(|| Refreshing::begin(&copy.is_refreshing))
            .flatten()
        else {
            return Ok(Some(copy));
        };
        // Use a short timeout: a shard without a quorum must not delay visitors who only browse.
        match self
            .fetch(backend, venue, at_least, deadline.min(now + REFRESH_TIMEOUT))
            .await
        {
            Ok(newer) => Ok(newer),
            Err(_) => Ok(Some(copy.clone())),
        }
    }

    async fn fetch(
        &self,
        backend: &dyn Backend,
        venue: VenueNo,
        at_least: Option<u64>,
        deadline: Instant,
    ) -> Result<Option<Arc<CachedCatalogue>>, ClientError> {
        let fetched = Instant::now();
        let Answered { shard, index, answer } = backend.query(&Query::Venue { venue }, at_least, deadline).await?;
        let Answer::Venue {
            revision,
            planned_through,
            definition,
        } = answer
        else {
            self.forget(venue);
            return Ok(None);
        };
        let is_refreshing = AtomicBool::new(false);
        // Reuse the definition and the folded texts while the revision is the same.
        let older = self
            .copies
            .lock()
            .get(&venue)
            .filter(|older| older.revision == revision)
            .cloned();
        let (definition, folded, reservation) = match older {
            Some(older) => (
                older.definition.clone(),
                older.folded.clone(),
                older.reservation.clone(),
            ),
            // `memory_bytes` counts each text twice. The folded texts need as much again as the texts, so add half.
            None => {
                let reservation = self.reserve(memory_bytes(&definition) * 3 / 2);
                (Arc::from(definition), Folded::default(), reservation.map(Arc::new))
            }
        };
        let copy = Arc::new(CachedCatalogue {
            shard,
            index,
            revision,
            planned_through,
            definition,
            folded,
            reservation,
            fetched,
            is_refreshing,
        });
        if copy.reservation.is_some() {
            self.keep(venue, copy.clone());
        }
        Ok(Some(copy))
    }

    /// Removes the copy of a venue whose catalogue this router has just changed.
    pub fn forget(&self, venue: VenueNo) {
        self.copies.lock().remove(&venue);
    }

    /// Reserves memory; evicts the oldest copies to make room.
    fn reserve(&self, bytes: usize) -> Option<Reservation> {
        if bytes > self.share.limit() {
            return None;
        }
        loop {
            if let Some(reservation) = self.share.reserve(bytes) {
                return Some(reservation);
            }
            evict_oldest(&mut self.copies.lock())?;
        }
    }

    fn keep(&self, venue: VenueNo, copy: Arc<CachedCatalogue>) {
        let mut copies = self.copies.lock();
        if copies.len() >= CAPACITY && !copies.contains_key(&venue) {
            evict_oldest(&mut copies);
        }
        // Two requests may have refreshed the copy at the same time, and the older answer may arrive last.
        if copies
            .get(&venue)
            .is_none_or(|other| (other.shard, other.index) <= (copy.shard, copy.index) || other.shard != copy.shard)
        {
            copies.insert(venue, copy);
        }
    }
}

fn evict_oldest(copies: &mut HashMap<VenueNo, Arc<CachedCatalogue>>) -> Option<Arc<CachedCatalogue>> {
    let oldest = copies.iter().min_by_key(|(_, copy)| copy.fetched);
    let oldest = oldest.map(|(&venue, _)| venue)?;
    copies.remove(&oldest)
}

/// Estimates the memory of a definition. Its texts are most of it, and each text also needs a pointer, two lengths and
/// the rounding of the allocator, so the encoded length is counted twice.
pub(crate) fn memory_bytes(definition: &VenueDefinition) -> usize {
    let mut encoded = Vec::new();
    encoding::encode_venue(definition, &mut encoded);
    2 * encoded.len() + size_of::<VenueDefinition>()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_request_refreshes_a_copy_however_many_try() {
        let is_refreshing = AtomicBool::new(false);
        let first = Refreshing::begin(&is_refreshing);
        assert!(first.is_some());
        assert!((0..3).all(|_| Refreshing::begin(&is_refreshing).is_none()));
        drop(first);
        assert!(Refreshing::begin(&is_refreshing).is_some());
    }
}
