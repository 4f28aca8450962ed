//! Records the metrics of `rotunda_metrics::relay`.

use std::time::Duration;

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use rotunda_booking::relay::{DisabledReason, SinkId};
use rotunda_metrics::relay;

/// The metrics that the jobs of a sink record.
pub(crate) struct SinkMetrics {
    pub(crate) delivered: Counter,
    pub(crate) skipped: Counter,
    pub(crate) postponed: Counter,
    pub(crate) failed: Counter,
    pub(crate) parked: Counter,
    pub(crate) attempt_seconds: Histogram,
    pub(crate) delay_seconds: Histogram,
    leases: Gauge,
}

impl SinkMetrics {
    pub(crate) fn new(sink: &SinkId) -> Self {
        let sink = sink.to_string();
        let events = |outcome: &'static str| counter!(relay::EVENTS.name, "sink" => sink.clone(), "outcome" => outcome);
        Self {
            delivered: events("delivered"),
            skipped: events("skipped"),
            postponed: events("postponed"),
            failed: events("failed"),
            parked: events("parked"),
            attempt_seconds: histogram!(relay::ATTEMPT_SECONDS.name, "sink" => sink.clone()),
            delay_seconds: histogram!(relay::DELAY_SECONDS.name, "sink" => sink.clone()),
            leases: gauge!(relay::LEASES.name, "sink" => sink),
        }
    }

    /// Counts a lease until the result is dropped.
    pub(crate) fn count_lease(&self) -> HeldLease<'_> {
        self.leases.increment(1);
        HeldLease(&self.leases)
    }
}

/// See [`SinkMetrics::count_lease`].
pub(crate) struct HeldLease<'a>(&'a Gauge);

impl Drop for HeldLease<'_> {
    fn drop(&mut self) {
        self.0.decrement(1);
    }
}

/// How far a sink is behind, at all its venues together.
#[derive(Clone, Copy, Default)]
pub(crate) struct Totals {
    pub(crate) pending: u64,
    pub(crate) waiting: u64,
    pub(crate) parked: u64,
    pub(crate) lag: Duration,
    pub(crate) failing: Duration,
}

pub(crate) fn set_totals(sink: &SinkId, totals: Totals) {
    let labels = [("sink", sink.to_string())];
    gauge!(relay::PENDING_EVENTS.name, &labels).set(totals.pending as f64);
    gauge!(relay::WAITING_EVENTS.name, &labels).set(totals.waiting as f64);
    gauge!(relay::PARKED_EVENTS.name, &labels).set(totals.parked as f64);
    gauge!(relay::LAG_SECONDS.name, &labels).set(totals.lag);
    gauge!(relay::FAILING_SECONDS.name, &labels).set(totals.failing);
}

/// `count` gives the number of subscriptions that are disabled for a reason.
pub(crate) fn set_disabled(count: impl Fn(DisabledReason) -> usize) {
    use DisabledReason::{ByStaff, Failing, Gone};
    for (reason, label) in [(ByStaff, "by_staff"), (Gone, "gone"), (Failing, "failing")] {
        gauge!(relay::DISABLED_SUBSCRIPTIONS.name, "reason" => label).set(count(reason) as f64);
    }
}

pub(crate) fn set_unreadable_shards(count: usize) {
    gauge!(relay::UNREADABLE_SHARDS.name).set(count as f64);
}

pub(crate) fn count_takeover() {
    counter!(relay::TAKEOVERS.name).increment(1);
}

/// Reports the counter before its first increase, which `rate` would otherwise miss.
pub(crate) fn register() {
    counter!(relay::TAKEOVERS.name).increment(0);
}
