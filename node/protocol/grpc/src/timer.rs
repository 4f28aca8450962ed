//! Pooled timers. Nearly every request sets a timer that never fires, and removing it from the runtime's timer wheel
//! and inserting the next one takes the wheel's lock twice. An idle timer of the pool stays in the wheel, and moving it
//! to a later time is a single atomic write. The price: an idle timer may wake, for no reason, the task that used it
//! last.
//!
//! The cluster client has one [`TimerPool`] for its attempts; the router has one for its requests.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};

use parking_lot::Mutex;
use tokio::time::{Instant, Sleep, sleep_until};

/// A pool of idle timers. Clones share them. All timers of a pool must be used on one runtime.
#[derive(Clone, Debug)]
pub struct TimerPool {
    idle: Arc<Mutex<Vec<Pin<Box<Sleep>>>>>,
    capacity: usize,
}

impl TimerPool {
    /// Keeps at most `capacity` idle timers; others are removed from the wheel when they are dropped.
    #[must_use]
    pub fn keeping(capacity: usize) -> Self {
        Self {
            idle: Arc::default(),
            capacity,
        }
    }

    /// A timer that fires at `at`. It must be polled to take effect.
    #[must_use]
    #[inline]
    pub fn at(&self, at: Instant) -> PooledTimer {
        PooledTimer {
            sleep: None,
            at,
            is_set: false,
            pool: self.clone(),
        }
    }
}

/// One timer. It costs nothing before it is first polled.
#[derive(Debug)]
pub struct PooledTimer {
    sleep: Option<Pin<Box<Sleep>>>,
    at: Instant,
    is_set: bool,
    pool: TimerPool,
}

impl PooledTimer {
    /// Makes the timer fire at `at` instead.
    #[inline]
    pub fn set(&mut self, at: Instant) {
        self.is_set &= self.at == at;
        self.at = at;
    }

    /// Ready once the time has come.
    #[inline]
    pub fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let at = self.at;
        let pool = &self.pool;
        let sleep = self.sleep.get_or_insert_with(|| {
            let idle = pool.idle.lock().pop();
            idle.unwrap_or_else(|| Box::pin(sleep_until(at)))
        });
        if !self.is_set {
            if sleep.deadline() != at {
                sleep.as_mut().reset(at);
            }
            self.is_set = true;
        }
        sleep.as_mut().poll(context)
    }

    /// The result of `work`, or `None` if it is not done by `at`.
    pub async fn before<T>(&mut self, at: Instant, work: impl Future<Output = T>) -> Option<T> {
        self.set(at);
        let mut work = pin!(work);
        poll_fn(|context| match work.as_mut().poll(context) {
            Poll::Ready(done) => Poll::Ready(Some(done)),
            Poll::Pending => self.poll(context).map(|()| None),
        })
        .await
    }
}

impl Drop for PooledTimer {
    #[inline]
    fn drop(&mut self) {
        if let Some(sleep) = self.sleep.take() {
            let mut idle = self.pool.idle.lock();
            if idle.len() < self.pool.capacity {
                idle.push(sleep);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::time::Duration;

    use super::*;

    const HOUR: Duration = Duration::from_secs(3600);

    #[tokio::test]
    async fn a_reused_timer_fires_at_its_new_time_only() {
        let pool = TimerPool::keeping(1);
        let far = Instant::now() + HOUR;
        let work = tokio::time::sleep(Duration::from_millis(1));
        assert_eq!(pool.at(far).before(far, work).await, Some(()));
        assert_eq!(
            pool.idle.lock().len(),
            1,
            "the timer was set, did not fire, and went back to the pool"
        );
        // First a time before the one that the timer was last set to, then two later ones.
        for _ in 0..3 {
            let soon = Instant::now() + Duration::from_millis(5);
            assert_eq!(pool.at(far).before(soon, pending::<()>()).await, None);
            assert!(Instant::now() >= soon);
        }
        let mut timer = pool.at(far);
        let work = tokio::time::sleep(Duration::from_millis(10));
        assert_eq!(
            timer.before(far, work).await,
            Some(()),
            "the timer does not fire at its old time"
        );
        let soon = Instant::now() + Duration::from_millis(1);
        assert_eq!(timer.before(soon, pending::<()>()).await, None);
    }

    #[tokio::test]
    async fn the_pool_keeps_no_more_timers_than_its_capacity() {
        let pool = TimerPool::keeping(2);
        let at = Instant::now() + HOUR;
        let waiting = (0..5).map(|_| async { pool.at(at).before(at, tokio::task::yield_now()).await });
        futures::future::join_all(waiting).await;
        assert_eq!(pool.idle.lock().len(), 2);
        assert_eq!(pool.at(at).before(at, ready(7)).await, Some(7));
    }
}
