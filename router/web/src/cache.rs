//! Keeps values for up to a second, so that a rush on one page does its work once a second: rendered pages that are the
//! same for all visitors, and the parsed responses of the API that such pages are made of.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// How long a value is kept.
const LIFETIME: Duration = Duration::from_secs(1);

/// Maximum size of a cache. When it is full, further values are made for each request.
const MAX_BYTES: usize = 4 << 20;

/// What an entry needs besides the bytes that its owner states, such as the headers of a page.
const ENTRY_BYTES: usize = 1 << 10;

#[derive(Debug)]
pub(crate) struct Cache<K, V>(Mutex<Generation<K, V>>);

/// The values that were made since `begun`. They are dropped together, so no entry needs an age of its own.
#[derive(Debug)]
struct Generation<K, V> {
    begun: Instant,
    values: HashMap<K, V>,
    bytes: usize,
}

impl<K, V> Generation<K, V> {
    fn is_over(&self, now: Instant) -> bool {
        now.duration_since(self.begun) >= LIFETIME
    }
}

impl<K: Eq + Hash, V: Clone> Cache<K, V> {
    pub(crate) fn new(now: Instant) -> Self {
        let values = HashMap::new();
        Self(Mutex::new(Generation {
            begun: now,
            values,
            bytes: 0,
        }))
    }

    pub(crate) fn get(&self, key: &K, now: Instant) -> Option<V> {
        let generation = self.0.lock();
        generation.values.get(key).filter(|_| !generation.is_over(now)).cloned()
    }

    /// Keeps the result of `value` if there is room for `bytes`, the size of key and value.
    pub(crate) fn insert(&self, key: K, bytes: usize, now: Instant, value: impl FnOnce() -> V) {
        let mut generation = self.0.lock();
        if generation.is_over(now) {
            generation.values.clear();
            (generation.begun, generation.bytes) = (now, 0);
        }
        let bytes = generation.bytes + bytes + ENTRY_BYTES;
        if bytes <= MAX_BYTES {
            generation.bytes = bytes;
            generation.values.insert(key, value());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_is_dropped_after_its_lifetime() {
        let now = Instant::now();
        let cache = Cache::new(now);
        cache.insert(1, 4, now, || "page");
        assert_eq!(cache.get(&1, now + LIFETIME / 2), Some("page"));
        assert_eq!(cache.get(&1, now + LIFETIME), None);
    }

    #[test]
    fn full_cache_keeps_no_further_value_until_the_others_expire() {
        let now = Instant::now();
        let cache = Cache::new(now);
        cache.insert(1, MAX_BYTES / 2, now, || "first");
        cache.insert(2, MAX_BYTES / 2, now, || "second");
        assert_eq!((cache.get(&1, now), cache.get(&2, now)), (Some("first"), None));
        cache.insert(2, MAX_BYTES / 2, now + LIFETIME, || "second");
        assert_eq!(cache.get(&2, now + LIFETIME), Some("second"));
    }
}
