//! Counts the requests in flight and limits them.

use std::sync::atomic::{AtomicUsize, Ordering};

/// The number of requests that are running or waiting to start, and its limit.
#[derive(Debug)]
pub struct InFlight {
    now: AtomicUsize,
    limit: usize,
}

impl InFlight {
    /// Allows at most `limit` requests at once.
    #[must_use]
    pub fn new(limit: usize) -> Self {
        Self {
            now: AtomicUsize::new(0),
            limit,
        }
    }

    /// The current number.
    #[must_use]
    pub fn now(&self) -> usize {
        self.now.load(Ordering::Relaxed)
    }

    /// Counts one more request and returns the new number; `None` at the limit. Each successful call needs a call of
    /// [`leave`](Self::leave).
    pub(crate) fn enter(&self) -> Option<usize> {
        let before = self.now.fetch_add(1, Ordering::Relaxed);
        if before >= self.limit {
            self.now.fetch_sub(1, Ordering::Relaxed);
            return None;
        }
        Some(before + 1)
    }

    /// Counts one request less and returns the new number.
    pub(crate) fn leave(&self) -> usize {
        self.now.fetch_sub(1, Ordering::Relaxed) - 1
    }

    /// Stops counting a request until the result is dropped, because it only waits for the result of another one. The
    /// request is then counted again without a check, so the number may exceed the limit until such requests are
    /// answered.
    pub fn suspend_counting(&self) -> Uncounted<'_> {
        self.now.fetch_sub(1, Ordering::Relaxed);
        Uncounted(self)
    }
}

/// See [`InFlight::suspend_counting`].
#[derive(Debug)]
pub struct Uncounted<'a>(&'a InFlight);

impl Drop for Uncounted<'_> {
    fn drop(&mut self) {
        self.0.now.fetch_add(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaving_makes_room_for_one_request() {
        let in_flight = InFlight::new(2);
        assert_eq!(
            (in_flight.enter(), in_flight.enter(), in_flight.enter()),
            (Some(1), Some(2), None)
        );
        assert_eq!(in_flight.leave(), 1);
        assert_eq!((in_flight.enter(), in_flight.enter()), (Some(2), None));
    }

    #[test]
    fn suspended_request_is_counted_again_even_above_the_limit() {
        let in_flight = InFlight::new(1);
        assert_eq!(in_flight.enter(), Some(1));
        let uncounted = in_flight.suspend_counting();
        assert_eq!(in_flight.enter(), Some(1));
        drop(uncounted);
        assert_eq!((in_flight.now(), in_flight.enter()), (2, None));
    }
}
