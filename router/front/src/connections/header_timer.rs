//! Timers for hyper that tell an idle connection from a slow request head.
//!
//! hyper starts its header timer as soon as the previous response is sent, so it would close idle connections after the
//! header timeout. The timer in this module applies the header timeout only from the first byte of a head on. Before
//! that the connection is idle, and may stay open for as long as load balancers keep unused connections.
//!
//! When a head has arrived, hyper drops the timer; the [`TimerPool`] keeps it for the next request.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use hyper::rt::{Sleep, Timer};
use rotunda_protocol::timer::{PooledTimer, TimerPool};

use super::limit::ConnectionLimit;
use super::write_deadline::BytesReceived;

/// How long a connection may be idle between two requests.
#[derive(Clone, Debug)]
pub(crate) struct IdlePolicy {
    pub(crate) timeout: Duration,
    /// The timeout while connections are scarce, which means that more than half of the permitted number are open.
    pub(crate) scarce_timeout: Duration,
    pub(crate) connection_limit: Arc<ConnectionLimit>,
    /// Connections of proxies are not closed to make room, because a request may be on its way at that moment.
    pub(crate) is_of_proxy: bool,
}

impl IdlePolicy {
    /// Whether to close a connection that has been idle for this long.
    pub(crate) fn should_close(&self, idle: Duration) -> bool {
        idle >= self.timeout || (idle >= self.scarce_timeout && !self.is_of_proxy && self.connection_limit.is_scarce())
    }

    /// When to check [`IdlePolicy::should_close`] again.
    pub(crate) fn next_check(&self, idle: Duration) -> Duration {
        // Never zero: an HTTP/2 connection notices new requests only after this wait, and could otherwise spin.
        self.scarce_timeout
            .min(self.timeout.saturating_sub(idle))
            .max(Duration::from_millis(1))
    }
}

/// The header timer of one connection.
#[derive(Debug)]
pub(crate) struct HeaderTimer {
    timers: TimerPool,
    received: BytesReceived,
    header_timeout: Duration,
    idle: IdlePolicy,
    /// False for the first request, whose head must arrive within the header timeout from the beginning of the
    /// connection.
    had_request: AtomicBool,
}

impl HeaderTimer {
    /// The timer of a connection on which each head may take `header_timeout`.
    pub(crate) fn new(timers: TimerPool, received: BytesReceived, header_timeout: Duration, idle: IdlePolicy) -> Self {
        Self {
            timers,
            received,
            header_timeout,
            idle,
            had_request: AtomicBool::new(false),
        }
    }
}

impl Timer for HeaderTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn Sleep>> {
        self.sleep_until(self.now() + duration)
    }

    fn sleep_until(&self, deadline: Instant) -> Pin<Box<dyn Sleep>> {
        let idle = self.had_request.swap(true, Ordering::Relaxed).then(|| Idle {
            since: self.now(),
            received_before: self.received.now(),
            received: self.received.clone(),
            policy: self.idle.clone(),
        });
        let first_check = idle
            .as_ref()
            .map(|idle| idle.since + idle.policy.next_check(Duration::ZERO));
        Box::pin(Waiting {
            timer: self.timers.at(first_check.unwrap_or(deadline).into()),
            header_timeout: self.header_timeout,
            idle,
        })
    }

    fn now(&self) -> Instant {
        tokio::time::Instant::now().into()
    }
}

/// The state of a connection between two requests.
struct Idle {
    since: Instant,
    /// Bytes received when the connection became idle. If a part of the next head had arrived with the previous
    /// request, the header timeout begins with the next byte after it.
    received_before: u64,
    received: BytesReceived,
    policy: IdlePolicy,
}

/// The sleep that [`HeaderTimer`] returns to hyper. When it ends, hyper closes the connection.
struct Waiting {
    timer: PooledTimer,
    header_timeout: Duration,
    idle: Option<Idle>,
}

impl Future for Waiting {
    type Output = ();

    /// hyper polls this after each read that leaves the head incomplete.
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let now = tokio::time::Instant::now();
        if self
            .idle
            .as_ref()
            .is_some_and(|idle| idle.received.now() != idle.received_before)
        {
            self.idle = None;
            let deadline = now + self.header_timeout;
            self.timer.set(deadline);
        }
        loop {
            ready!(self.timer.poll(context));
            let Some(idle) = &self.idle else {
                return Poll::Ready(());
            };
            let idle_time = now.into_std().saturating_duration_since(idle.since);
            if idle.policy.should_close(idle_time) {
                return Poll::Ready(());
            }
            let next = now + idle.policy.next_check(idle_time);
            self.timer.set(next);
        }
    }
}

impl Sleep for Waiting {}
