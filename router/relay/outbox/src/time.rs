//! A moment by both clocks. Shards store times of the wall clock, because other relays read them. Tasks wait by the
//! monotonic clock, which does not jump.

use std::time::Duration;

use rotunda_booking::time::Timestamp;
use tokio::time::Instant;

use crate::settings::Clock;

/// Longest pause before a retry. A stored time that is further ahead was written with a wrong clock, and counts as due.
pub(crate) const MAX_PAUSE: Duration = Duration::from_secs(30 * 60 * 60);

/// See the module.
#[derive(Clone, Copy)]
pub(crate) struct Now {
    pub(crate) instant: Instant,
    pub(crate) wall: Timestamp,
}

impl Now {
    pub(crate) fn read(clock: &Clock) -> Self {
        Self {
            instant: Instant::now(),
            wall: clock(),
        }
    }

    pub(crate) fn after(self, pause: Duration) -> Timestamp {
        Timestamp(self.wall.0.saturating_add(millis(pause)))
    }

    pub(crate) fn before(self, span: Duration) -> Timestamp {
        Timestamp(self.wall.0.saturating_sub(millis(span)))
    }

    /// Time until a retry is due.
    pub(crate) fn until(self, due: Timestamp) -> Duration {
        Some(between(self.wall, due))
            .filter(|pause| *pause <= MAX_PAUSE)
            .unwrap_or_default()
    }
}

/// Zero if `later` is not later.
pub(crate) fn between(earlier: Timestamp, later: Timestamp) -> Duration {
    Duration::from_millis(u64::try_from(later.0.saturating_sub(earlier.0)).unwrap_or(0))
}

fn millis(span: Duration) -> i64 {
    i64::try_from(span.as_millis()).unwrap_or(i64::MAX)
}
