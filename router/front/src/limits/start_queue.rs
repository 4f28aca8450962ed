//! Starts requests in rounds when more arrive than the router's threads can run.
//!
//! A runtime thread runs tasks in the order in which they became ready. A request becomes ready several times: when it
//! arrives, when a node has answered, and at some steps in between. With thousands of new requests ahead of it each
//! time, it would take seconds. Requests that wait for a thread would then use up the limit of requests in flight,
//! while the cluster is idle. Therefore only [`ROUND_SIZE`] requests start in a round. The next round begins when every
//! task that was ready has run; until then new requests wait in order of arrival. A started request thus waits for at
//! most one round at each step.
//!
//! While the threads keep up, no request waits.

use std::future::poll_fn;
use std::mem::replace;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::Poll;

use tokio::sync::Semaphore;

/// Requests that start in one round: the capacity of a tokio thread's local task queue.
const ROUND_SIZE: usize = 256;

/// The queue. See the module.
#[derive(Debug)]
pub(crate) struct StartQueue {
    /// A permit for each request that may still start in this round.
    open: Semaphore,
    /// Number of requests that have started since the router started.
    begun: AtomicUsize,
}

impl StartQueue {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            open: Semaphore::new(ROUND_SIZE),
            begun: AtomicUsize::new(0),
        })
    }

    /// Waits until this request may start.
    pub(crate) async fn wait(self: &Arc<Self>) {
        // Try without waiting first, because `acquire` consumes the task's cooperative budget, and one task may serve
        // many requests. This overtakes no waiting request: permits are available only while none waits.
        let permit = match self.open.try_acquire() {
            Ok(permit) => Ok(permit),
            // The semaphore is never closed. A cancelled wait passes its permit on.
            Err(_) => self.open.acquire().await,
        };
        if let Ok(permit) = permit {
            permit.forget();
        }
        let begun = self.begun.fetch_add(1, Ordering::Relaxed) + 1;
        if begun.is_multiple_of(ROUND_SIZE) {
            let queue = self.clone();
            tokio::spawn(async move {
                yield_behind_all().await;
                queue.open.add_permits(ROUND_SIZE);
            });
        }
    }
}

/// Waits until every task that was ready before has run. `tokio::task::yield_now` does not guarantee that: its task may
/// run again ahead of the others.
async fn yield_behind_all() {
    let mut is_behind = false;
    poll_fn(|context| {
        if replace(&mut is_behind, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    /// Spawns `count` requests. Returns a counter of those that have started.
    fn start_requests(queue: &Arc<StartQueue>, count: usize) -> Arc<AtomicUsize> {
        let begun = Arc::new(AtomicUsize::new(0));
        for _ in 0..count {
            let (queue, begun) = (queue.clone(), begun.clone());
            tokio::spawn(async move {
                queue.wait().await;
                begun.fetch_add(1, Ordering::Relaxed);
            });
        }
        begun
    }

    #[tokio::test]
    async fn started_request_waits_for_at_most_one_round_at_each_step() {
        const ALL: usize = 20 * ROUND_SIZE + 7;
        let queue = StartQueue::new();
        let begun = start_requests(&queue, ALL);
        let older = tokio::spawn(async move {
            let mut before = 0;
            while before < ALL {
                yield_behind_all().await;
                let now = begun.load(Ordering::Relaxed);
                assert!(now - before <= ROUND_SIZE, "{} went ahead", now - before);
                before = now;
            }
        });
        older.await.expect("every request starts");
    }

    #[tokio::test]
    async fn requests_start_immediately_while_there_are_few() {
        let queue = StartQueue::new();
        for _ in 0..3 * ROUND_SIZE {
            assert!(futures::poll!(std::pin::pin!(queue.wait())).is_ready());
            yield_behind_all().await;
        }
    }

    #[tokio::test]
    async fn cancelled_wait_returns_its_permit() {
        let queue = StartQueue::new();
        let poll_start = || {
            let mut wait = Box::pin(queue.wait());
            let is_ready = (&mut wait).now_or_never().is_some();
            (wait, is_ready)
        };
        assert!((0..ROUND_SIZE).all(|_| poll_start().1));
        let waiting: Vec<_> = (0..ROUND_SIZE).map(|_| poll_start()).collect();
        assert!(waiting.iter().all(|(_, is_ready)| !is_ready));
        for _ in 0..3 {
            yield_behind_all().await;
        }
        drop(waiting);
        assert!((0..ROUND_SIZE).all(|_| poll_start().1));
    }
}
