//! Keeps requests below Stripe's limits, which count for each endpoint and for the whole account.
//!
//! Requests that would exceed a limit wait in this process for their turn, because Stripe would refuse them. The queue
//! is bounded by time: a request that would wait longer than [`MAX_WAIT`] is not sent, and the error tells its caller
//! when to repeat the call.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use super::api::{ENDPOINTS, Endpoint};
use crate::error::ProviderError;

/// Longest wait for a turn. It is short, because buyers wait for the result of some requests.
const MAX_WAIT: Duration = Duration::from_secs(8);
/// Longest wait of a new payment for the account's turn. It is shorter than [`MAX_WAIT`], so that in a rush the rest of
/// the queue is left to the reads and captures of buyers who have paid.
const MAX_WAIT_TO_CREATE: Duration = Duration::from_secs(1);
/// Requests that may begin at the same moment.
const BURST: u32 = 5;

/// The turns of one client.
#[derive(Debug)]
pub(super) struct Pace {
    endpoints: [Limit; ENDPOINTS],
    account: Limit,
}

impl Pace {
    /// The limits are in requests a second.
    pub(super) fn new(endpoint_limit: u32, account_limit: u32) -> Self {
        Self {
            endpoints: std::array::from_fn(|_| Limit::new("requests_per_second", endpoint_limit)),
            account: Limit::new("account_requests_per_second", account_limit),
        }
    }

    /// Waits for a turn.
    ///
    /// # Errors
    /// If that would take too long. Nothing was sent.
    pub(super) async fn turn(&self, endpoint: Endpoint) -> Result<(), ProviderError> {
        let waited = self.endpoints[endpoint as usize].turn(MAX_WAIT).await?;
        let patience = match endpoint {
            Endpoint::Create => MAX_WAIT_TO_CREATE,
            _ => MAX_WAIT.saturating_sub(waited),
        };
        self.account.turn(patience).await.map(drop)
    }
}

/// One rate limit, with its queue.
#[derive(Debug)]
struct Limit {
    /// Name of the setting, for errors.
    setting: &'static str,
    interval: Duration,
    /// The moment at which the next request would be due if requests were evenly spaced.
    next: Mutex<Option<Instant>>,
}

impl Limit {
    fn new(setting: &'static str, requests_per_second: u32) -> Self {
        Self {
            setting,
            interval: Duration::from_secs(1) / requests_per_second.max(1),
            next: Mutex::new(None),
        }
    }

    /// Waits for a turn, unless that takes longer than `patience`. Returns how long it took.
    async fn turn(&self, patience: Duration) -> Result<Duration, ProviderError> {
        let now = Instant::now();
        let turn = {
            let mut next = self.next.lock();
            let due = next.map_or(now, |due| due.max(now));
            let turn = due.checked_sub(self.interval * (BURST - 1)).unwrap_or(due).max(now);
            if turn - now > patience {
                return Err(ProviderError::Repeat {
                    reason: format!("too many requests to Stripe are waiting; see {}", self.setting),
                    pause: Some(turn - now),
                });
            }
            *next = Some(due + self.interval);
            turn
        };
        if turn > now {
            sleep_until(turn).await;
        }
        Ok(turn - now)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn requests_to_one_endpoint_are_spaced() {
        let pace = Pace::new(25, u32::MAX);
        let begin = Instant::now();
        for _ in 0..30 {
            pace.turn(Endpoint::Create).await.unwrap();
        }
        // Five at once, then one each 40 ms.
        assert_eq!(begin.elapsed().as_millis(), 1_000);
        pace.turn(Endpoint::Read).await.unwrap();
        assert_eq!(begin.elapsed().as_millis(), 1_000, "another endpoint has its own turns");
    }

    #[tokio::test(start_paused = true)]
    async fn new_payments_leave_room_for_captures_within_the_limit_of_the_account() {
        let pace = Pace::new(u32::MAX, 10);
        let begin = Instant::now();
        let rush = [[Endpoint::Create; 20], [Endpoint::Capture; 20]].concat();
        let turns = futures::future::join_all(rush.into_iter().map(|endpoint| pace.turn(endpoint))).await;
        let sent = |turns: &[Result<(), ProviderError>]| turns.iter().flatten().count();
        assert_eq!((sent(&turns[..20]), sent(&turns[20..])), (15, 20));
        // Five at once, then one each 100 ms.
        assert_eq!(begin.elapsed().as_millis(), 3_000);
    }

    #[tokio::test(start_paused = true)]
    async fn a_long_queue_sends_callers_away_with_a_pause() {
        let pace = Pace::new(1, u32::MAX);
        let waiting = futures::future::join_all((0..20).map(|_| pace.turn(Endpoint::Create))).await;
        let sent = waiting.iter().filter(|turn| turn.is_ok()).count();
        assert_eq!(sent, 13, "five at once, and one a second for eight seconds");
        let Some(Err(ProviderError::Repeat { pause, .. })) = waiting.last() else {
            panic!("{waiting:?}");
        };
        assert_eq!(*pause, Some(Duration::from_secs(9)));
    }
}
