//! Keeps rendered pages that are the same for all visitors, so that a rush on one page renders it once a second.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::response::Response;

/// How long a page is kept.
const LIFETIME: Duration = Duration::from_secs(1);

/// Maximum size of the cache. When it is full, further pages are rendered for each request.
const MAX_BYTES: usize = 4 << 20;

/// What an entry needs besides its address and body: mostly headers.
const ENTRY_BYTES: usize = 1 << 10;

/// The address of a page, and whether the response is compressed.
type Key = (String, bool);

#[derive(Debug, Default)]
pub(crate) struct PageCache(Mutex<Generation>);

/// The pages that were rendered since `begun`. They are dropped together, so no entry needs an age of its own.
#[derive(Debug, Default)]
struct Generation {
    begun: Option<Instant>,
    pages: HashMap<Key, Response>,
    bytes: usize,
}

impl Generation {
    fn is_over(&self, now: Instant) -> bool {
        self.begun.is_none_or(|begun| now.duration_since(begun) >= LIFETIME)
    }
}

impl PageCache {
    pub(crate) fn get(&self, key: &Key) -> Option<Response> {
        self.get_at(key, Instant::now())
    }

    pub(crate) fn insert(&self, key: Key, page: &Response) {
        self.insert_at(key, page, Instant::now());
    }

    fn get_at(&self, key: &Key, now: Instant) -> Option<Response> {
        let generation = self.0.lock();
        generation.pages.get(key).filter(|_| !generation.is_over(now)).cloned()
    }

    fn insert_at(&self, key: Key, page: &Response, now: Instant) {
        let mut generation = self.0.lock();
        if generation.is_over(now) {
            generation.pages.clear();
            (generation.begun, generation.bytes) = (Some(now), 0);
        }
        let bytes = generation.bytes + key.0.len() + page.body().len() + ENTRY_BYTES;
        if bytes <= MAX_BYTES && !generation.pages.contains_key(&key) {
            generation.bytes = bytes;
            // A copy, because the buffer of the original may be much larger than its content.
            let page = page.clone().map(|body| bytes::Bytes::copy_from_slice(&body));
            generation.pages.insert(key, page);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: usize) -> Key {
        (format!("/shop/en/{number}"), true)
    }

    #[test]
    fn page_is_dropped_after_its_lifetime() {
        let (cache, now) = (PageCache::default(), Instant::now());
        cache.insert_at(key(1), &Response::new("page".into()), now);
        assert!(cache.get_at(&key(1), now + LIFETIME / 2).is_some());
        assert!(cache.get_at(&key(1), now + LIFETIME).is_none());
    }

    #[test]
    fn full_cache_keeps_no_further_page_until_the_others_expire() {
        let (cache, now) = (PageCache::default(), Instant::now());
        let page = Response::new(vec![0; MAX_BYTES / 2].into());
        cache.insert_at(key(1), &page, now);
        cache.insert_at(key(2), &page, now);
        assert!(cache.get_at(&key(1), now).is_some() && cache.get_at(&key(2), now).is_none());
        cache.insert_at(key(2), &page, now + LIFETIME);
        assert!(cache.get_at(&key(2), now + LIFETIME).is_some());
    }
}
