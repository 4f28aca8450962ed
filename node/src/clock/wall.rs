//! The time of day from which a new leader starts the timestamps of its log entries. The machine's clock is read only
//! at the start and at each comparison with the clocks of the peers ([`super::monitor`]). In between, time advances
//! with the monotonic clock, so a jump of the machine's clock has no effect, neither within a term nor when a leader
//! takes over.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use tokio::time::Instant;

use super::{monitor, wall_ms};

/// Returns the time of day in milliseconds since 1970, which may be wrong.
pub type TimeSource = Arc<dyn Fn() -> i64 + Send + Sync>;

/// See the module. Clones share the same state.
#[derive(Clone)]
pub struct WallClock(Arc<Inner>);

struct Inner {
    /// The machine's clock.
    machine: TimeSource,
    trusted: AtomicBool,
    anchor: Mutex<Anchor>,
}

/// A time of day, and the monotonic time at which it was read.
#[derive(Clone, Copy, Debug)]
struct Anchor {
    wall_ms: i64,
    at: Instant,
}

impl Anchor {
    fn now_ms(&self, now: Instant) -> i64 {
        let elapsed = i64::try_from(now.saturating_duration_since(self.at).as_millis()).unwrap_or(i64::MAX);
        self.wall_ms.saturating_add(elapsed)
    }
}

impl WallClock {
    /// The clock of this machine, trusted until a comparison shows that it is wrong.
    #[must_use]
    pub fn system() -> Self {
        Self::over(Arc::new(wall_ms))
    }

    /// A clock that reads `source` instead of the machine's clock.
    #[must_use]
    pub fn over(source: TimeSource) -> Self {
        Self(Arc::new(Inner {
            trusted: AtomicBool::new(true),
            anchor: Mutex::new(Anchor {
                wall_ms: source(),
                at: Instant::now(),
            }),
            machine: source,
        }))
    }

    /// The machine's clock without any correction, which peers compare with theirs.
    #[must_use]
    pub fn system_ms(&self) -> i64 {
        (self.0.machine)()
    }

    /// Milliseconds since 1970, based on the last comparison.
    #[must_use]
    pub fn now_ms(&self) -> i64 {
        self.0.anchor.lock().now_ms(Instant::now())
    }

    /// False while this machine's clock is known to be wrong. The node should not lead then.
    #[must_use]
    pub fn is_trusted(&self) -> bool {
        self.0.trusted.load(Ordering::Relaxed)
    }

    /// Records a comparison, which found the machine's clock `off_ms` ahead of the median. Within [`monitor::LIMIT`]
    /// the machine's clock is used, otherwise the median. Returns true if this changes whether the clock is trusted.
    pub(super) fn apply_offset(&self, off_ms: i64) -> bool {
        self.apply_offset_at(Instant::now(), self.system_ms(), off_ms)
    }

    fn apply_offset_at(&self, now: Instant, wall_ms: i64, off_ms: i64) -> bool {
        let right = monitor::is_within_limit(off_ms);
        *self.0.anchor.lock() = Anchor {
            wall_ms: if right { wall_ms } else { wall_ms.saturating_sub(off_ms) },
            at: now,
        };
        self.0.trusted.swap(right, Ordering::Relaxed) != right
    }
}

impl rotunda_raft::Clock for WallClock {
    fn system_ms(&self) -> i64 {
        WallClock::system_ms(self)
    }

    fn is_trusted(&self) -> bool {
        WallClock::is_trusted(self)
    }
}

impl fmt::Debug for WallClock {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut debug = formatter.debug_struct("WallClock");
        debug
            .field("now_ms", &self.now_ms())
            .field("is_trusted", &self.is_trusted())
            .finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn at(clock: &WallClock, now: Instant) -> i64 {
        clock.0.anchor.lock().now_ms(now)
    }

    #[test]
    fn time_advances_monotonically_between_measurements() {
        let clock = WallClock::system();
        let start = Instant::now();
        assert!(!clock.apply_offset_at(start, 1_000, 20));
        assert_eq!(at(&clock, start), 1_000);
        // The machine's clock has no influence in between.
        assert_eq!(at(&clock, start + Duration::from_millis(70)), 1_070);
        assert!(clock.is_trusted());
    }

    #[test]
    fn a_clock_that_is_off_is_replaced_by_the_median() {
        let clock = WallClock::system();
        let start = Instant::now();
        assert!(clock.apply_offset_at(start, 90_001_000, 90_000_000));
        assert!(!clock.is_trusted());
        assert_eq!(at(&clock, start), 1_000);
        assert!(!clock.apply_offset_at(start, 90_002_000, 90_000_000));
        assert!(clock.apply_offset_at(start, 3_000, 0));
        assert!(clock.is_trusted());
        assert_eq!(at(&clock, start), 3_000);
    }
}
