//! The node's Prometheus metrics: descriptions, buckets of the histograms, and the gauges that are updated at each
//! scrape. The names are in `dashboards/metrics`.

use std::collections::BTreeSet;
use std::sync::Arc;

use metrics::{counter, gauge};
use metrics_exporter_prometheus::{Matcher, PrometheusBuilder, PrometheusHandle};
use rotunda_metrics::{Kind, node as names, process, tls};
use rotunda_raft::group::Group;
use rotunda_raft_storage::Store;

use crate::budget::Budget;
use crate::meta::controller::Meta;
use crate::shards::{Shard, Shards};

/// Buckets for durations, in seconds: from an fsync that ends in the disk's cache to one so slow that it is an
/// incident.
const LATENCY_BUCKETS: &[f64] = &[
    0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0,
];

/// Buckets for the number of commands in one log entry.
const BATCH_BUCKETS: &[f64] = &[1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0, 1_024.0];

/// Buckets for the bytes in one synced write.
const BYTES_BUCKETS: &[f64] = &[
    256.0,
    1_024.0,
    4_096.0,
    16_384.0,
    65_536.0,
    262_144.0,
    1_048_576.0,
    4_194_304.0,
    16_777_216.0,
];

/// Installs the recorder for the process.
///
/// # Errors
/// When one is installed already.
pub fn install() -> anyhow::Result<PrometheusHandle> {
    let handle = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".into()), LATENCY_BUCKETS)?
        .set_buckets_for_metric(Matcher::Full(names::RAFT_BATCH_COMMANDS.name.into()), BATCH_BUCKETS)?
        .set_buckets_for_metric(Matcher::Suffix("_batch_bytes".into()), BYTES_BUCKETS)?
        .install_recorder()?;
    describe();
    Ok(handle)
}

/// Counts spans that were sent to the collector (`Ok`) or lost (`Err`).
pub fn spans_sent(spans: Result<usize, usize>) {
    let (outcome, spans) = match spans {
        Ok(spans) => ("sent", spans),
        Err(spans) => ("lost", spans),
    };
    counter!(process::TRACE_SPANS.name, "outcome" => outcome).increment(spans as u64);
}

fn describe() {
    // Export both counters with 0, too: Prometheus sees no increase in a counter that first appears with 1.
    spans_sent(Ok(0));
    spans_sent(Err(0));
    rotunda_metrics::describe!(process::METRICS);
    if let Some(crashes) = rotunda_service::crashes::count() {
        counter!(process::CRASHES.name).absolute(crashes);
    }
    rotunda_metrics::describe!(names::METRICS);
    rotunda_metrics::describe!(rotunda_metrics::placement::METRICS);
    rotunda_metrics::describe!(tls::METRICS);
    rotunda_raft_storage::describe_metrics();
    metrics_process::Collector::default().describe();
}

/// Renders the page that Prometheus scrapes.
#[derive(Clone)]
pub struct MetricsPage {
    handle: PrometheusHandle,
    process: metrics_process::Collector,
    meta: Arc<Meta>,
    shards: Shards,
    store: Store,
    budget: Arc<Budget>,
}

impl MetricsPage {
    /// Creates the page of a running node.
    #[must_use]
    pub fn new(handle: PrometheusHandle, meta: Arc<Meta>, shards: Shards, store: Store, budget: Arc<Budget>) -> Self {
        Self {
            handle,
            process: metrics_process::Collector::default(),
            meta,
            shards,
            store,
            budget,
        }
    }

    /// Renders all metrics in Prometheus' text format.
    #[must_use]
    pub fn render(&self) -> String {
        gauge!(process::BUILD_INFO.name, "version" => env!("CARGO_PKG_VERSION"), "revision" => revision()).set(1.0);
        self.process.collect();
        self.store.publish();
        self.publish_budget();
        self.publish_backup();
        let shards = self.shards.all();
        let (meta_wanted, wanted): (usize, Vec<usize>) = {
            let watch = self.meta.watch();
            let map = watch.borrow();
            (
                map.wanted_meta_replicas(),
                shards.iter().map(|shard| map.wanted_replicas(shard.group.id)).collect(),
            )
        };
        publish(&self.meta.group, meta_wanted);
        for (shard, wanted) in shards.iter().zip(wanted) {
            publish(&shard.group, wanted);
        }
        self.handle.run_upkeep();
        self.render_for(&shards)
    }

    fn render_for(&self, shards: &[Arc<Shard>]) -> String {
        let groups = shards.iter().map(|shard| shard.group.id).chain([self.meta.group.id]);
        without_stale_gauges(&self.handle.render(), &groups.collect())
    }

    #[expect(clippy::cast_precision_loss, reason = "milliseconds since 1970 stay below 2^53")]
    fn publish_backup(&self) {
        let finished_at = self.meta.watch().borrow().backup.finished_at;
        gauge!(names::BACKUP_LAST_SUCCESS_TIMESTAMP_SECONDS.name).set(finished_at as f64 / 1_000.0);
    }

    /// Renders the metrics without updating the gauges of each group. That is enough for the overview page, at a
    /// fraction of a scrape's cost.
    #[must_use]
    pub(crate) fn render_counters(&self) -> String {
        self.publish_budget();
        self.render_for(&self.shards.all())
    }

    #[expect(clippy::cast_precision_loss, reason = "memory stays below 2^53 bytes")]
    fn publish_budget(&self) {
        gauge!(names::MEMORY_BUDGET_BYTES.name).set(self.budget.memory_bytes() as f64);
        gauge!(names::COMMANDS_PENDING_BYTES.name).set(self.budget.commands().reserved() as f64);
        gauge!(names::COMMANDS_PENDING_LIMIT_BYTES.name).set(self.budget.commands().limit() as f64);
    }
}

/// The revision of the source code, if it was set for the build.
fn revision() -> &'static str {
    option_env!("ROTUNDA_REVISION").unwrap_or("unknown")
}

/// Removes the gauges of replicas that this node no longer has: the recorder cannot forget a series, and its last value
/// would fire alerts. Counters and histograms stay, so that their last increase is still scraped.
fn without_stale_gauges(page: &str, groups: &BTreeSet<u64>) -> String {
    let gauges = names::METRICS.iter().filter(|metric| metric.kind == Kind::Gauge);
    let gauges: BTreeSet<&str> = gauges.map(|metric| metric.name).collect();
    let shard_of = |line: &str| -> Option<u64> {
        let (_, labels) = line.split_once('{').filter(|(name, _)| gauges.contains(name))?;
        labels.split_once("shard=\"")?.1.split_once('"')?.0.parse().ok()
    };
    let is_current = |line: &&str| shard_of(line).is_none_or(|shard| groups.contains(&shard));
    page.split_inclusive('\n').filter(is_current).collect()
}

/// Updates the gauges of one group. `wanted` is the number of voting replicas that it should have.
#[expect(
    clippy::cast_precision_loss,
    reason = "indexes stay below 2^53 for longer than any cluster lives"
)]
fn publish(group: &Group, wanted: usize) {
    // No gauge shows the epoch.
    let status = group.status(0);
    let labels = [("shard", status.shard.to_string())];
    gauge!(names::RAFT_IS_LEADER.name, &labels).set(f64::from(u8::from(status.role == "leader")));
    gauge!(names::RAFT_HAS_LEADER.name, &labels).set(f64::from(u8::from(status.leader_replica != 0)));
    gauge!(names::RAFT_IS_VOTER.name, &labels).set(f64::from(u8::from(group.is_voter())));
    gauge!(names::RAFT_VOTERS.name, &labels).set(group.voters() as f64);
    gauge!(names::RAFT_VOTERS_WANTED.name, &labels).set(wanted as f64);
    gauge!(names::RAFT_TERM.name, &labels).set(status.term as f64);
    gauge!(names::RAFT_LAST_LOG_INDEX.name, &labels).set(status.last_log as f64);
    gauge!(names::RAFT_COMMITTED_INDEX.name, &labels).set(status.committed as f64);
    gauge!(names::RAFT_APPLIED_INDEX.name, &labels).set(status.applied as f64);
    gauge!(names::RAFT_PURGED_INDEX.name, &labels).set(status.purged as f64);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gauges_of_a_deleted_replica_leave_the_page() {
        let recorder = PrometheusBuilder::new().build_recorder();
        let job_age = rotunda_metrics::placement::JOB_AGE_SECONDS.name;
        metrics::with_local_recorder(&recorder, || {
            for shard in ["1", "12"] {
                gauge!(names::RAFT_HAS_LEADER.name, "shard" => shard).set(0.0);
                gauge!(names::HOLDS_OVERDUE_SECONDS.name, "shard" => shard).set(90.0);
                gauge!(job_age, "shard" => shard).set(5.0);
                counter!(names::HOLDS_EXPIRED.name, "shard" => shard).increment(1);
            }
        });
        let page = without_stale_gauges(&recorder.handle().render(), &[1].into());
        let series_of = |shard: &str| -> BTreeSet<&str> {
            let series = page
                .lines()
                .filter_map(|line| line.split_once(&format!("{{shard=\"{shard}\"}}")));
            series.map(|(name, _)| name).collect()
        };
        assert_eq!(series_of("1").len(), 4, "{page}");
        assert_eq!(series_of("12"), [job_age, names::HOLDS_EXPIRED.name].into(), "{page}");
    }
}
