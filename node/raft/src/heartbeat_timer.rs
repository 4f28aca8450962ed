//! One heartbeat timer for all groups of a node. openraft's own timer wakes the core of each group five times per
//! heartbeat interval, to check whether a heartbeat or an election is due. With 64 idle groups and the default interval
//! of 300 ms, that is some 1,000 times a second. This timer fires once per heartbeat interval for all groups.
//! openraft's timer runs in a group only while an election may be due.

use std::sync::Arc;
use std::time::Duration;

use openraft::Config;
use parking_lot::Mutex;
use tokio::time::MissedTickBehavior;

use crate::critical_task::spawn_critical;

/// A group that is driven by the timer.
pub(crate) trait HeartbeatTarget: Send + Sync {
    /// Called once per heartbeat interval. `lease` is how long a follower that has heard its leader starts no election.
    fn on_heartbeat_interval(&self, lease: Duration);
}

/// See the module. Clones share the same state.
#[derive(Clone, Default)]
pub struct HeartbeatTimer(Arc<Mutex<Vec<Arc<dyn HeartbeatTarget>>>>);

impl HeartbeatTimer {
    /// Starts the timer, with the heartbeat interval in `config`.
    #[must_use]
    pub fn start(config: &Config) -> Self {
        let timer = Self::default();
        let (shared_timer, interval) = (timer.clone(), Duration::from_millis(config.heartbeat_interval));
        let lease = Duration::from_millis(config.election_timeout_max);
        spawn_critical("the heartbeat timer", async move {
            let mut ticks = tokio::time::interval(interval);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            loop {
                ticks.tick().await;
                shared_timer
                    .0
                    .lock()
                    .iter()
                    .for_each(|group| group.on_heartbeat_interval(lease));
            }
        });
        timer
    }

    /// Adds a group, until it is removed.
    pub(crate) fn add_group(&self, group: Arc<dyn HeartbeatTarget>) {
        self.0.lock().push(group);
    }

    /// Removes a group. It is not called again once this returns.
    pub(crate) fn remove_group(&self, group: &dyn HeartbeatTarget) {
        self.0
            .lock()
            .retain(|other| !std::ptr::addr_eq(Arc::as_ptr(other), group));
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[derive(Default)]
    struct Counted(AtomicU32);

    impl HeartbeatTarget for Counted {
        fn on_heartbeat_interval(&self, lease: Duration) {
            assert_eq!(lease, Duration::from_millis(900));
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn every_group_is_called_once_an_interval_until_it_is_removed() {
        let timer = HeartbeatTimer::start(&Config {
            heartbeat_interval: 100,
            election_timeout_min: 300,
            election_timeout_max: 900,
            ..Config::default()
        });
        let (first, second) = (Arc::new(Counted::default()), Arc::new(Counted::default()));
        timer.add_group(first.clone());
        // The timer first fires immediately, and then at each multiple of 100 ms.
        tokio::time::sleep(Duration::from_millis(550)).await;
        timer.add_group(second.clone());
        tokio::time::sleep(Duration::from_millis(300)).await;
        assert_eq!(
            (first.0.load(Ordering::Relaxed), second.0.load(Ordering::Relaxed)),
            (9, 3)
        );
        timer.remove_group(&*first);
        tokio::time::sleep(Duration::from_millis(200)).await;
        assert_eq!(
            (first.0.load(Ordering::Relaxed), second.0.load(Ordering::Relaxed)),
            (9, 5)
        );
    }
}
