//! Limits the attempts of a sink, for all its venues at this relay: a number in flight, and a circuit breaker.
//!
//! While the breaker is open, one attempt at a time tests the receiver. So a receiver that restarts costs a few events
//! their retries, and all others are delivered as soon as it is back.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::{Instant, timeout_at};

use crate::settings::{Failure, FailureKind};

/// The first pause between two tests of a receiver. It doubles with each failure.
const FIRST_PAUSE: Duration = Duration::from_millis(250);

/// Longest `Retry-After` that pauses a whole sink. The event itself waits as long as the receiver requests.
const MAX_REQUESTED_PAUSE: Duration = Duration::from_secs(600);

/// See the module.
pub(crate) struct Breaker {
    in_flight: Arc<Semaphore>,
    state: watch::Sender<State>,
}

#[derive(Clone, Copy, Default)]
struct State {
    /// Failures since the last success.
    failures: u32,
    open: Option<Open>,
}

#[derive(Clone, Copy)]
struct Open {
    since: Instant,
    pause: Duration,
    next_test: Instant,
    /// End of the receiver's `Retry-After`, which a success does not shorten.
    requested: Instant,
}

impl Breaker {
    pub(crate) fn new(in_flight: usize) -> Self {
        Self {
            in_flight: Arc::new(Semaphore::new(in_flight.max(1))),
            state: watch::Sender::default(),
        }
    }

    /// Waits until an attempt may begin. Venues take turns, because the semaphore is fair. Never returns `None`: the
    /// semaphore is not closed.
    pub(crate) async fn admit(&self) -> Option<OwnedSemaphorePermit> {
        let permit = Arc::clone(&self.in_flight).acquire_owned().await.ok();
        let mut changes = self.state.subscribe();
        loop {
            let (now, mut wait_until) = (Instant::now(), None);
            self.state.send_if_modified(|state| {
                match &mut state.open {
                    Some(open) if now < open.next_test => wait_until = Some(open.next_test),
                    Some(open) => open.next_test = now + open.pause,
                    None => {}
                }
                false
            });
            let Some(next_test) = wait_until else { return permit };
            let _ = timeout_at(next_test, changes.changed()).await;
        }
    }

    pub(crate) fn succeeded(&self) {
        self.state.send_if_modified(|state| {
            state.failures = 0;
            state.open.take_if(|open| open.requested <= Instant::now()).is_some()
        });
    }

    /// An attempt has ended without contacting the receiver, so the next one may test it.
    pub(crate) fn skipped(&self) {
        self.state.send_if_modified(|state| {
            state
                .open
                .as_mut()
                .map(|open| open.next_test = open.requested)
                .is_some()
        });
    }

    /// `began` is the start of the attempt.
    pub(crate) fn failed(&self, failure: &Failure, began: Instant) {
        // Number of failures in a row that open the breaker, and the longest pause. An error may be caused by its event
        // alone, so it takes many, and delays the other events little.
        let (threshold, longest) = match failure.kind {
            FailureKind::Overloaded | FailureKind::Gone => (1, 15),
            FailureKind::Outage | FailureKind::Unreachable => (3, 15),
            FailureKind::Error => (32, 1),
            FailureKind::Rejected => return self.succeeded(),
        };
        let now = Instant::now();
        self.state.send_if_modified(|state| {
            state.failures = state.failures.saturating_add(1);
            if state.failures < threshold {
                return false;
            }
            let open = state.open.get_or_insert(Open {
                since: now,
                pause: FIRST_PAUSE,
                next_test: now,
                requested: now,
            });
            // Attempts from before the breaker opened fail together, and say nothing new.
            if began > open.since {
                open.pause = (open.pause * 2).min(Duration::from_secs(longest));
            }
            if let Some(pause) = failure.retry_after.filter(|_| failure.kind == FailureKind::Overloaded) {
                open.requested = open.requested.max(now + pause.min(MAX_REQUESTED_PAUSE));
            }
            open.next_test = open.requested.max(now + open.pause);
            false
        });
    }

    /// Since when the breaker is open. `None` also while the receiver has requested the pause, which another relay
    /// would not know.
    pub(crate) fn open_since(&self) -> Option<Instant> {
        let open = self.state.borrow().open;
        open.map(|open| open.since.max(open.requested))
            .filter(|since| *since <= Instant::now())
    }
}
