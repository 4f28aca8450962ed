//! Limits failed lookups of orders and vouchers. References follow the clock and e-mail addresses are no secret, so only these
//! limits keep somebody from trying them all. A handler takes a guess before it queries the cluster, so
//! that concurrent guesses count too, and returns it unless it was wrong.
//!
//! Each table has a fixed number of counters, and a key is mapped to one by a hash with a random seed. Memory is
//! constant and nothing is evicted, so a flood of keys cannot reset a counter; keys that collide share their limit.
//! Routers do not exchange counts: each has its own.

use std::hash::{BuildHasher, Hash, RandomState};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use super::rate_limit::network_of;
use crate::auth::Caller;

/// Number of counters in a table, of four bytes each.
const COUNTERS: usize = 1 << 16;

/// The limits of a router. See the module.
#[derive(Debug)]
pub struct Guesses {
    /// Wrong pairs of reference and address, by caller: ten, then one a minute.
    pub by_caller: GuessLimit,
    /// Wrong addresses, by reference: five, then one in ten minutes.
    pub by_reference: GuessLimit,
    /// Wrong return codes, by caller: thirty, then one in two seconds. Separate and generous, because a code has 128
    /// bits, and buyers who share an address must get back from paying while one of them mistypes a reference.
    pub return_codes: GuessLimit,
    /// Unknown gift cards and promo codes, by caller: twenty, then one in half a minute.
    pub vouchers: GuessLimit,
}

impl Default for Guesses {
    fn default() -> Self {
        Self {
            by_caller: GuessLimit::new(10, 60),
            by_reference: GuessLimit::new(5, 600),
            return_codes: GuessLimit::new(30, 2),
            vouchers: GuessLimit::new(20, 30),
        }
    }
}

/// Allows each key a burst of guesses, and restores them at a fixed rate.
pub struct GuessLimit {
    burst: u32,
    /// Seconds in which one guess is restored.
    period: u32,
    hasher: RandomState,
    started: Instant,
    /// For each counter: when all its guesses are restored, in seconds since `started`.
    restored_at: Mutex<Vec<u32>>,
}

impl std::fmt::Debug for GuessLimit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("GuessLimit").finish_non_exhaustive()
    }
}

/// A guess that was taken. It counts unless it is refunded, so also if the client disconnects.
#[must_use]
pub struct Guess<'a> {
    limit: &'a GuessLimit,
    counter: usize,
}

impl GuessLimit {
    fn new(burst: u32, period: u32) -> Self {
        Self {
            burst,
            period,
            hasher: RandomState::new(),
            started: Instant::now(),
            restored_at: Mutex::new(vec![0; COUNTERS]),
        }
    }

    /// Takes one guess of a key. The error is the time until the next one is allowed.
    pub fn take(&self, key: impl Hash) -> Result<Guess<'_>, Duration> {
        let counter = self.hasher.hash_one(key) as usize % COUNTERS;
        let now = u32::try_from(self.started.elapsed().as_secs()).unwrap_or(u32::MAX);
        let mut restored_at = self.restored_at.lock();
        let next = restored_at[counter].max(now).saturating_add(self.period);
        match (next - now).saturating_sub(self.burst * self.period) {
            0 => {
                restored_at[counter] = next;
                Ok(Guess { limit: self, counter })
            }
            wait => Err(Duration::from_secs(wait.into())),
        }
    }

    /// Takes one guess of a caller's token or, without one, of its address. `None` for a caller on this machine without
    /// a token, who is not limited.
    pub fn take_for(&self, caller: &Caller) -> Result<Option<Guess<'_>>, Duration> {
        if caller.has_token() {
            self.take(caller.principal()).map(Some)
        } else if caller.address.is_loopback() {
            Ok(None)
        } else {
            self.take(network_of(caller.address)).map(Some)
        }
    }
}

impl Guess<'_> {
    /// Returns the guess: it was right, or the caller has learnt nothing from it.
    pub fn refund(self) {
        let restored_at = &mut self.limit.restored_at.lock()[self.counter];
        *restored_at = restored_at.saturating_sub(self.limit.period);
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn wrong_guesses_are_restored_one_at_a_time_and_right_ones_are_free() {
        let limit = GuessLimit::new(3, 60);
        tokio::time::advance(Duration::from_secs(1_000)).await;
        for _ in 0..10 {
            limit.take("a").unwrap().refund();
        }
        assert_eq!((0..10).filter(|_| limit.take("a").is_ok()).count(), 3);
        tokio::time::advance(Duration::from_secs(59)).await;
        assert_eq!(limit.take("a").err(), Some(Duration::from_secs(1)));
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!((0..10).filter(|_| limit.take("a").is_ok()).count(), 1);
        tokio::time::advance(Duration::from_secs(100_000)).await;
        assert_eq!((0..10).filter(|_| limit.take("a").is_ok()).count(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn flood_of_keys_does_not_reset_a_counter() {
        let limit = GuessLimit::new(1, 60);
        assert!(limit.take("a").is_ok());
        let allowed = (0..2 * COUNTERS).filter(|key| limit.take(key).is_ok()).count();
        assert!((COUNTERS / 2..COUNTERS).contains(&allowed), "{allowed}");
        assert!(limit.take("a").is_err());
    }
}
