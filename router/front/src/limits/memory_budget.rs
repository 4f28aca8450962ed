//! Divides the router's memory limit (the setting `memory`) into shares, and tracks what is reserved of each.
//!
//! | share | use | when it is used up |
//! |---|---|---|
//! | 45 % | calendars (copies of all slots) of watched venues | the least recently viewed venue is no longer watched; if all are in use, availability of further venues is queried |
//! | 10 % | days of these calendars as JSON, shared by several responses | further days are rendered for each response |
//! | 10 % | catalogue copies | the oldest copies are evicted |
//! | 25 % | large responses until their clients have read them, and cached availability | cached availability is evicted; if that is not enough, 503 |
//! | 10 % | large request bodies | 503 |
//!
//! Sizes are counted as the allocator rounds them ([`allocated`]). The budget does not include the process itself
//! (code, stacks, pages that the allocator retains for a while), nor some tens of kilobytes for each connection, which
//! include its small requests and responses (up to [`SMALL_BYTES`]). A sale consists only of small ones, so it is never
//! refused for lack of memory.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use metrics::gauge;
use rotunda_metrics::router as names;

/// Bodies of requests and responses up to this size are not counted individually.
pub(crate) const SMALL_BYTES: usize = 16 << 10;

/// The last quarter of the responses' share is reserved for responses up to this size, so that a few callers who
/// request whole years cannot keep all others from viewing one day.
const MODEST_BYTES: usize = 64 << 10;

/// Minimum of the setting `memory`. With less, a router could not even watch the venues of a small network.
pub const MIN_MEMORY_BYTES: usize = 64 << 20;

// The shares of the memory limit. The table at the head of this file explains them.
const CALENDARS_PERCENT: usize = 45;
const DAYS_PERCENT: usize = 10;
const CATALOGUES_PERCENT: usize = 10;
const ANSWERS_PERCENT: usize = 25;
const REQUESTS_PERCENT: usize = 10;
const _: () =
    assert!(CALENDARS_PERCENT + DAYS_PERCENT + CATALOGUES_PERCENT + ANSWERS_PERCENT + REQUESTS_PERCENT == 100);

/// The memory budget. See the module.
#[derive(Debug)]
pub struct MemoryBudget {
    pub(crate) calendars: Arc<Share>,
    pub(crate) days: Arc<Share>,
    pub(crate) catalogues: Arc<Share>,
    pub(crate) answers: Arc<Share>,
    pub(crate) requests: Arc<Share>,
}

impl MemoryBudget {
    /// Divides `memory_bytes` into shares.
    #[must_use]
    pub fn new(memory_bytes: usize) -> Arc<Self> {
        let share = |percent: usize| Share::new(memory_bytes / 100 * percent);
        let budget = Self {
            calendars: share(CALENDARS_PERCENT),
            days: share(DAYS_PERCENT),
            catalogues: share(CATALOGUES_PERCENT),
            answers: share(ANSWERS_PERCENT),
            requests: share(REQUESTS_PERCENT),
        };
        budget.publish();
        Arc::new(budget)
    }

    /// Reserves memory for a response, if there is enough.
    pub(crate) fn reserve_answer(&self, bytes: usize) -> Option<Reservation> {
        let all = self.answers.limit;
        let limit = if bytes <= MODEST_BYTES { all } else { all - all / 4 };
        self.answers.reserve_below(bytes, limit)
    }

    /// Reserves memory for a request body, if there is enough. This always succeeds while no other large body is in
    /// memory.
    pub(crate) fn reserve_request(&self, bytes: usize) -> Option<Reservation> {
        match self.requests.reserved() {
            0 => Some(self.requests.force_reserve(bytes)),
            _ => self.requests.reserve(bytes),
        }
    }

    /// Updates the memory metrics.
    pub(crate) fn publish(&self) {
        for (name, share) in [
            ("calendars", &self.calendars),
            ("days", &self.days),
            ("catalogues", &self.catalogues),
            ("answers", &self.answers),
            ("requests", &self.requests),
        ] {
            gauge!(names::MEMORY_BYTES.name, "part" => name).set(share.reserved() as f64);
            gauge!(names::MEMORY_LIMIT_BYTES.name, "part" => name).set(share.limit as f64);
        }
    }
}

/// A share of the budget.
#[derive(Debug)]
pub struct Share {
    limit: usize,
    reserved: AtomicUsize,
}

impl Share {
    fn new(limit: usize) -> Arc<Self> {
        Arc::new(Self {
            limit,
            reserved: AtomicUsize::new(0),
        })
    }

    /// Size of the share in bytes.
    pub(crate) fn limit(&self) -> usize {
        self.limit
    }

    /// Reserved bytes.
    pub(crate) fn reserved(&self) -> usize {
        self.reserved.load(Ordering::Relaxed)
    }

    /// Whether another `bytes` would fit.
    pub(crate) fn has_room(&self, bytes: usize) -> bool {
        self.reserved().saturating_add(bytes) <= self.limit
    }

    /// Reserves `bytes`, if they fit.
    pub(crate) fn reserve(self: &Arc<Self>, bytes: usize) -> Option<Reservation> {
        self.reserve_below(bytes, self.limit)
    }

    fn reserve_below(self: &Arc<Self>, bytes: usize, limit: usize) -> Option<Reservation> {
        self.try_add(bytes, limit).then(|| self.reservation(bytes))
    }

    /// Adds `bytes`, unless the sum would exceed `limit`.
    fn try_add(&self, bytes: usize, limit: usize) -> bool {
        let more = |reserved: usize| reserved.checked_add(bytes).filter(|reserved| *reserved <= limit);
        self.reserved
            .fetch_update(Ordering::Relaxed, Ordering::Relaxed, more)
            .is_ok()
    }

    /// Reserves `bytes` even if they do not fit, for data that can no longer be refused.
    pub(crate) fn force_reserve(self: &Arc<Self>, bytes: usize) -> Reservation {
        self.reserved.fetch_add(bytes, Ordering::Relaxed);
        self.reservation(bytes)
    }

    fn reservation(self: &Arc<Self>, bytes: usize) -> Reservation {
        Reservation {
            share: self.clone(),
            bytes,
        }
    }
}

/// Reserved bytes of a share; released on drop.
#[derive(Debug)]
pub struct Reservation {
    share: Arc<Share>,
    bytes: usize,
}

impl Reservation {
    /// Changes the size, even if the new one does not fit.
    pub(crate) fn force_resize(&mut self, bytes: usize) {
        self.share.reserved.fetch_add(bytes, Ordering::Relaxed);
        self.share.reserved.fetch_sub(self.bytes, Ordering::Relaxed);
        self.bytes = bytes;
    }

    /// Changes the size. Returns false and changes nothing if the new one does not fit.
    pub(crate) fn try_resize(&mut self, bytes: usize) -> bool {
        if bytes > self.bytes && !self.share.try_add(bytes - self.bytes, self.share.limit) {
            return false;
        }
        if bytes < self.bytes {
            self.share.reserved.fetch_sub(self.bytes - bytes, Ordering::Relaxed);
        }
        self.bytes = bytes;
        true
    }

    /// Attaches the reservation to `bytes`: it is released with their last reference, which may be in a cache or in a
    /// connection whose client reads slowly.
    pub(crate) fn into_bytes(mut self, bytes: Vec<u8>) -> Bytes {
        self.force_resize(allocated(bytes.capacity()));
        Bytes::from_owner(ReservedBytes {
            bytes,
            _reservation: self,
        })
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.share.reserved.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

struct ReservedBytes {
    bytes: Vec<u8>,
    _reservation: Reservation,
}

impl AsRef<[u8]> for ReservedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Size of an allocation of `bytes`. jemalloc has four size classes between one power of two and the next.
#[inline]
pub const fn allocated(bytes: usize) -> usize {
    match bytes {
        0..=128 => bytes.next_multiple_of(16),
        _ => bytes.next_multiple_of(1 << ((bytes - 1).ilog2() - 2)),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn bytes_are_released_with_their_last_reference() {
        let share = Share::new(100_000);
        let bytes = share.reserve(1).unwrap().into_bytes(vec![7; 50_000]);
        let (kept, sent) = (bytes.clone(), bytes.slice(10..20));
        drop(bytes);
        assert_eq!(share.reserved(), allocated(50_000));
        assert!(share.reserve(50_000).is_none());
        drop(kept);
        assert!(!share.has_room(50_000), "a part of them holds all of them");
        drop(sent);
        assert_eq!(share.reserved(), 0);
    }

    #[test]
    fn failed_resize_changes_nothing() {
        let share = Share::new(1_000);
        let mut reservation = share.reserve(600).unwrap();
        assert!(!reservation.try_resize(1_001) && share.reserved() == 600);
        assert!(reservation.try_resize(1_000) && share.reserved() == 1_000);
        assert!(reservation.try_resize(10) && share.reserved() == 10);
        let forced = share.force_reserve(2_000);
        assert!(!share.has_room(0));
        drop((reservation, forced));
        assert_eq!(share.reserved(), 0);
    }

    #[test]
    fn small_answers_fit_while_large_ones_are_refused() {
        let budget = MemoryBudget::new(MIN_MEMORY_BYTES);
        let years: Vec<Reservation> = std::iter::from_fn(|| budget.reserve_answer(1 << 20)).collect();
        assert!(!years.is_empty());
        assert!(budget.reserve_answer(MODEST_BYTES).is_some());
    }

    #[test]
    fn allocated_sizes_are_those_of_jemalloc() {
        for (bytes, allocated_bytes) in [
            (0, 0),
            (1, 16),
            (128, 128),
            (129, 160),
            (257, 320),
            (16_385, 20_480),
            (1 << 20, 1 << 20),
            ((1 << 20) + 1, (1 << 20) + (1 << 18)),
        ] {
            assert_eq!(allocated(bytes), allocated_bytes, "{bytes}");
        }
    }
}
