//! Sums up each sink's progress over its venues, for the gauges and to find subscriptions that have failed for days.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use rotunda_booking::relay::{DisabledReason, Progress, SinkId};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::version;

use super::Dispatcher;
use crate::metrics::{self, Totals};
use crate::sinks::KnownSink;
use crate::subscriptions::{self, MAX_FAILING};
use crate::time::between;

impl Dispatcher {
    pub(super) fn report_totals(&self, may_disable: bool) {
        let unreadable = self.shards.values().filter(|shard| shard.is_readable == Some(false));
        // No shard can be read before the cluster has the version of relays. An alert must say that no mail is sent.
        let map = self.relay.cluster.shard_map();
        let is_too_old = !map.venues().is_empty() && map.cluster_version() < version::RELAYS;
        metrics::set_unreadable_shards(if is_too_old {
            map.shards().len()
        } else {
            unreadable.count()
        });
        let subscriptions = || self.sinks.iter().filter_map(|(_, sink)| sink.subscription());
        metrics::set_disabled(|reason| subscriptions().filter(|known| known.disabled == Some(reason)).count());
        // A venue in a shard that does not answer may have had a success.
        let knows_all = self.shards.values().all(|shard| shard.is_readable == Some(true));
        for (id, sink) in self.sinks.iter() {
            let (totals, failing_by_log) = self.totals(id, sink);
            metrics::set_totals(id, totals);
            // Both clocks must agree, so that one wrong clock disables nothing.
            if let Some(subscription) = sink.subscription()
                && totals.failing.min(failing_by_log) >= MAX_FAILING
                && may_disable
                && knows_all
            {
                let (relay, id, revision) = (Arc::clone(&self.relay), subscription.id, subscription.revision);
                let disabling =
                    async move { subscriptions::disable(&relay, id, revision, DisabledReason::Failing).await };
                self.chores.push(disabling.boxed());
            }
        }
    }

    /// The totals, and for how long the sink has failed by the newest log time.
    fn totals(&self, id: &SinkId, sink: &KnownSink) -> (Totals, Duration) {
        let (map, now) = (self.relay.cluster.shard_map(), self.relay.now().wall);
        let (mut totals, mut all, mut log_time) = (Totals::default(), Vec::new(), Timestamp::default());
        for (venue, state) in &self.venues {
            if !map.venue_no(*venue).is_some_and(|venue| sink.covers(venue)) {
                continue;
            }
            let Some(backlog) = state.backlog.sinks.iter().find(|known| known.progress.sink == *id) else {
                // No relay has begun here. If this one cannot either, the subscription's age stands for the lag.
                if let Some(subscription) = sink.subscription().filter(|_| sink.running.is_none())
                    && let pending @ 1.. = state
                        .backlog
                        .next_event
                        .saturating_sub(subscription.start_at(*venue).next)
                {
                    totals.pending += pending;
                    totals.lag = totals.lag.max(between(subscription.created_at, now));
                }
                continue;
            };
            let progress = &backlog.progress;
            totals.pending += state.backlog.next_event.saturating_sub(progress.position.next);
            totals.waiting += u64::from(progress.waiting);
            totals.parked += u64::from(progress.parked);
            let lag = backlog.oldest.map(|oldest| between(oldest, now.max(state.time)));
            totals.lag = totals.lag.max(lag.unwrap_or_default());
            log_time = log_time.max(state.time);
            all.push(progress);
        }
        let subscription = sink.subscription();
        if subscription.is_some_and(|subscription| subscription.disabled.is_some()) {
            return (
                Totals {
                    lag: Duration::ZERO,
                    ..totals
                },
                Duration::ZERO,
            );
        }
        let Some(since) = failing_since(&all) else {
            return (totals, Duration::ZERO);
        };
        let since = subscription.map_or(since, |subscription| since.max(subscription.state_since));
        totals.failing = between(since, now);
        (totals, between(since, log_time))
    }
}

/// Since when a sink has had failures and no success, at all its venues together.
fn failing_since(venues: &[&Progress]) -> Option<Timestamp> {
    let last_success = venues.iter().filter_map(|progress| progress.last_success).max();
    let failures = venues.iter().filter_map(|progress| {
        // A failure from before the last success elsewhere counts only while its venue is still retrying.
        let since = progress
            .failing_since
            .filter(|since| Some(*since) > last_success || progress.waiting > 0)?;
        Some(since).max(last_success)
    });
    failures.min()
}
