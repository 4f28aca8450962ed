//! Controls the leadership of all groups on a node: hands it over before the node stops, and while an operator drains
//! the node. A drained node leads nothing but keeps serving: its replicas follow, and it redirects requests to the
//! leaders.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::StreamExt as _;
use rotunda_raft_storage::scope;
use rotunda_telemetry::names::groups;
use tokio::time::Instant;

use crate::meta::META_GROUP;
use crate::meta::controller::Meta;
use crate::shards::Shards;

/// How long a node tries to hand over its leadership before it stops anyway.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause between two attempts to hand over leadership, and the interval at which a drained node checks whether it was
/// made a leader again.
const HANDOVER_INTERVAL: Duration = Duration::from_millis(50);

/// Maximum number of concurrent handovers.
const HANDOVERS_AT_ONCE: usize = 4;

/// See the module. Clones share the same state.
#[derive(Clone)]
pub struct LeadershipControl {
    meta: Arc<Meta>,
    shards: Shards,
    draining: Arc<AtomicBool>,
}

impl LeadershipControl {
    /// Creates the control for these groups.
    #[must_use]
    pub fn new(meta: Arc<Meta>, shards: Shards) -> Self {
        Self {
            meta,
            shards,
            draining: Arc::default(),
        }
    }

    /// True between [`LeadershipControl::drain`] and [`LeadershipControl::resume`].
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Acquire)
    }

    /// Number of groups that this node leads, including the meta group.
    #[must_use]
    pub fn led_groups(&self) -> usize {
        let shards = self.shards.all();
        let led = shards.iter().filter(|shard| shard.group.leadership.leads()).count();
        led + usize::from(self.meta.group.leadership.leads())
    }

    /// Sets whether this node starts elections. If not, peers can still hand it leadership, and it starts an election
    /// anyway when no other replica leads: see [`rotunda_raft::group::Group::defer_elections`].
    pub fn allow_elections(&self, elections: bool) {
        let defer = !elections || self.is_draining();
        self.meta.group.defer_elections(defer);
        for shard in self.shards.all() {
            shard.group.defer_elections(defer);
        }
    }

    /// Hands over all leadership until [`LeadershipControl::resume`], including the leadership that other drained nodes
    /// hand to this one in the meantime. Returns when none is left or it takes too long; the handover then continues in
    /// the background.
    pub async fn drain(&self) {
        let was_draining = self.draining.swap(true, Ordering::AcqRel);
        self.allow_elections(false);
        self.hand_over_all().await;
        if !was_draining {
            let control = self.clone();
            scope::spawn(async move {
                while control.is_draining() {
                    tokio::time::sleep(HANDOVER_INTERVAL).await;
                    if control.led_groups() > 0 {
                        control.hand_over_all().await;
                    }
                }
            });
        }
    }

    /// Ends a drain: this node keeps the leadership that it gets, and starts elections again unless `elections` is
    /// false, as while its clock is wrong.
    pub fn resume(&self, elections: bool) {
        self.draining.store(false, Ordering::Release);
        self.allow_elections(elections);
    }

    /// Tries once to hand over each group that this node leads.
    pub async fn hand_over_once(&self) {
        self.meta.group.hand_over_leadership().await;
        for shard in self.shards.all() {
            shard.group.hand_over_leadership().await;
        }
    }

    /// Hands every group that this node leads to another replica, and retries for up to five seconds. In a cluster
    /// of one node that never succeeds, since there is no other replica.
    pub async fn hand_over_all(&self) {
        let deadline = Instant::now() + HANDOVER_TIMEOUT;
        loop {
            let led: Vec<_> = self
                .shards
                .all()
                .into_iter()
                .filter(|shard| shard.group.leadership.leads())
                .collect();
            let meta_led = self.meta.group.leadership.leads();
            if led.is_empty() && !meta_led {
                return;
            }
            if Instant::now() > deadline {
                let meta = meta_led.then_some(META_GROUP.0);
                let ids: Vec<u64> = meta.into_iter().chain(led.iter().map(|shard| shard.group.id)).collect();
                tracing::warn!(
                    "no replica took over the leadership of {}; harmless if all nodes stop, otherwise check their other \
                     replicas with `rotunda status`",
                    groups(&ids)
                );
                return;
            }
            if meta_led {
                self.meta.group.hand_over_leadership().await;
            }
            futures::stream::iter(led)
                .for_each_concurrent(HANDOVERS_AT_ONCE, |shard| async move {
                    shard.group.hand_over_leadership().await;
                })
                .await;
            tokio::time::sleep(HANDOVER_INTERVAL).await;
        }
    }
}
