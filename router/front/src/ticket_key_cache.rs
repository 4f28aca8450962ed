//! Caches the public keys of venues' tickets for a second, to verify the QR codes that gates scan. A code with an
//! unknown key causes a new query, so a key that another router has just added works immediately.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::ticket_key::TicketKeyView;
use rotunda_protocol::error::ClientError;
use tokio::time::Instant;

use crate::backend::Backend;

/// Maximum age of a copy.
const MAX_AGE: Duration = Duration::from_secs(1);

/// Maximum number of copies. When full, the oldest copy is evicted.
const CAPACITY: usize = 4_096;

/// The cache. See the module.
#[derive(Debug, Default)]
pub struct TicketKeyCache {
    copies: Mutex<HashMap<VenueNo, CachedKeys>>,
}

#[derive(Clone, Debug)]
struct CachedKeys {
    fetched: Instant,
    keys: Arc<Vec<TicketKeyView>>,
}

impl TicketKeyCache {
    /// The venue's keys, at most a second old. They include the key with the number `key`, if the venue has it.
    ///
    /// # Errors
    /// If the cluster does not answer.
    pub async fn including(
        &self,
        backend: &dyn Backend,
        venue: VenueNo,
        key: u16,
        deadline: Instant,
    ) -> Result<Arc<Vec<TicketKeyView>>, ClientError> {
        let fetched = Instant::now();
        let copy = self.copies.lock().get(&venue).cloned();
        if let Some(CachedKeys { keys, .. }) = copy.filter(|copy| {
            fetched.duration_since(copy.fetched) < MAX_AGE && copy.keys.iter().any(|known| known.key == key)
        }) {
            return Ok(keys);
        }
        let answered = backend.query(&Query::TicketKeys { venue }, None, deadline).await?;
        let keys = match answered.answer {
            Answer::TicketKeys(keys) => Arc::new(keys),
            _ => Arc::new(Vec::new()),
        };
        self.keep(
            venue,
            CachedKeys {
                fetched,
                keys: keys.clone(),
            },
        );
        Ok(keys)
    }

    /// Removes the copy of a venue whose keys this router has just changed.
    pub fn forget(&self, venue: VenueNo) {
        self.copies.lock().remove(&venue);
    }

    fn keep(&self, venue: VenueNo, copy: CachedKeys) {
        let mut copies = self.copies.lock();
        if copies.len() >= CAPACITY && !copies.contains_key(&venue) {
            let oldest = copies
                .iter()
                .min_by_key(|(_, copy)| copy.fetched)
                .map(|(&venue, _)| venue);
            oldest.map(|oldest| copies.remove(&oldest));
        }
        // Two requests may have refreshed the copy at the same time, and the older answer may arrive last.
        if copies.get(&venue).is_none_or(|other| other.fetched <= copy.fetched) {
            copies.insert(venue, copy);
        }
    }
}
