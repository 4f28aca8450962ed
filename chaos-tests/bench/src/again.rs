//! `rotunda-bench again` measures late retries: clients repeat commands that were answered long ago, as a client
//! library with endless retries or a replayed message queue does. Each command must get its original answer, nothing
//! may be bought twice, and clients that buy in the same shard should hardly be slowed.
//!
//! The benchmark sells one slot to a first group of clients and restarts all nodes, so that their caches are empty.
//! Then a second group buys: first alone, then while the first group repeats all its commands from the beginning.
//! Finally the leader is killed and restarted.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use serde::Serialize;

use super::audit::{self, Audit};
use super::clients::Clients;
use super::counters;
use super::inventory::BenchError;
use super::receipts::{Acknowledged, Receipts};
use super::report::{new_table, thousands};
use super::run::{self, Plan, Transport};
use super::samples::{Percentiles, RequestKind, Samples};
use super::workload::Workload;

/// The first group buys for this long at a time. After each such time the bookings are counted, until there are enough.
const FILL_INTERVAL: Duration = Duration::from_secs(2);

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// Minimum number of bookings before any command is repeated.
    pub bookings: u64,
    /// Number of clients in each of the two groups.
    pub clients: usize,
    /// Length of each measurement, without its short warm-up.
    pub span: Duration,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results of one group of clients.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct ClientStats {
    /// Successful holds per second.
    pub rate: f64,
    /// Latency of holds in microseconds.
    pub latency_us: Percentiles,
    /// Failed requests.
    pub failed: u64,
}

/// Results of the benchmark.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Outcome {
    /// Bookings of the first group of clients, whose commands are repeated later.
    pub bookings: u64,
    /// Results of the clients that buy while no command is repeated.
    pub alone: ClientStats,
    /// Results of the clients that buy while the others repeat old commands.
    pub beside: ClientStats,
    /// Results of the clients that repeat old commands.
    pub repeating: ClientStats,
    /// Retries that nodes answered from stored results, without proposing them to Raft.
    pub without_log: u64,
    /// Seconds from the restart of a killed leader until it was ready and had caught up.
    pub back_after: f64,
    /// Retries whose answer differed from the original one.
    pub otherwise: u64,
    /// Result of the audit.
    pub audit: Audit,
}

impl Outcome {
    /// True if every retry got its original answer and the audit found nothing.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.otherwise == 0 && self.audit.is_sound()
    }

    /// The results as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let mut table = new_table();
        table.set_header(["clients, after a restart", "holds/s", "p50", "p99", "failed"]);
        for (group, stats) in [
            ("buying, without retries", self.alone),
            ("buying, during the retries", self.beside),
            ("retrying old commands", self.repeating),
        ] {
            let ms = |micros: u64| format!("{:.1} ms", Duration::from_micros(micros).as_secs_f64() * 1e3);
            table.add_row([
                group.to_owned(),
                thousands(stats.rate),
                ms(stats.latency_us.p50),
                ms(stats.latency_us.p99),
                stats.failed.to_string(),
            ]);
        }
        #[expect(clippy::cast_precision_loss, reason = "rounded for display")]
        let (bookings, without_log) = (thousands(self.bookings as f64), thousands(self.without_log as f64));
        let mut text = format!(
            "{table}\n{bookings} bookings before the retries; {without_log} retries answered without the log, {} with another answer\n\
             a killed leader had caught up {:.1} s after its restart\n",
            self.otherwise, self.back_after
        );
        for finding in &self.audit.findings {
            text.push_str(&format!("audit: {finding}\n"));
        }
        text
    }
}

/// Runs the benchmark.
///
/// # Errors
/// If the benchmark cannot run.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    let mut plan = Plan {
        clients: options.clients,
        data_dir: options.data_dir.clone(),
        ..Plan::new(Workload::Hot, Transport::Stream, options.span, options.programs.clone())
    };
    let warm_up = plan.warm_up.min(options.span / 2);
    let mut testbed = run::prepare(&plan).await?;
    let (cluster, targets) = (&mut testbed.cluster, &testbed.targets);
    let mut original = Clients::connect(&plan, cluster, targets).await?;
    let mut outcome = Outcome::default();
    while outcome.bookings < options.bookings {
        (original, _) = original.run_for(Duration::ZERO, FILL_INTERVAL).await;
        let receipts = original.receipts().into_iter();
        let before = outcome.bookings;
        outcome.bookings = receipts.map(|receipts| receipts.acknowledged.len() as u64).sum();
        if outcome.bookings == before {
            return Err(BenchError::new("the cluster accepts no more holds".to_owned()));
        }
        #[expect(clippy::cast_precision_loss, reason = "rounded for display")]
        progress(&format!("{} bookings", thousands(outcome.bookings as f64)));
    }
    cluster.kill_all();
    cluster.start_all();
    for node in cluster.nodes() {
        cluster.until_caught_up(node).await;
    }

    // The same seed produces the same commands with the same idempotency keys.
    let retrying = Clients::connect(&plan, cluster, targets).await?;
    plan.seed += 1;
    let new_clients = Clients::connect(&plan, cluster, targets).await?;
    progress("new clients buy, without retries");
    let (new_clients, samples) = new_clients.run_for(warm_up, options.span).await;
    outcome.alone = ClientStats::of(&samples);
    progress("new clients buy, old commands are retried");
    let ((new_clients, beside), (retrying, repeated)) = tokio::join!(
        new_clients.run_for(warm_up, options.span),
        retrying.run_for(warm_up, options.span)
    );
    (outcome.beside, outcome.repeating) = (ClientStats::of(&beside), ClientStats::of(&repeated));
    let counter = "rotunda_commands_replayed_total";
    outcome.without_log = counters::per_node(cluster, counter).await?.into_values().sum();

    progress("a killed leader restarts");
    let leader = cluster.leader_of(targets[0].shard).await;
    outcome.back_after = cluster.time_to_recover(leader).await.as_secs_f64();

    let new = outcome.compare(&original.receipts(), &retrying.receipts());
    let receipts: Vec<_> = original
        .receipts()
        .into_iter()
        .chain(new_clients.receipts())
        .chain([&new])
        .collect();
    outcome.audit = audit::run(cluster, targets, &receipts).await;
    cluster.assert_processes_run();
    Ok(outcome)
}

impl Outcome {
    /// Compares the answers to retries with the original ones. Returns the receipts of new commands: a client that has
    /// repeated everything goes on buying.
    fn compare(&mut self, original: &[&Receipts], retrying: &[&Receipts]) -> Receipts {
        let entry = |ack: &Acknowledged| (ack.shard, ack.index, ack.booking);
        let known: BTreeSet<_> = original.iter().flat_map(|one| &one.acknowledged).map(entry).collect();
        // A retry is answered with the index of the original log entry, so a higher index belongs to a new command.
        let newest = known.iter().map(|(_, index, _)| *index).max().unwrap_or(0);
        // Commands whose first outcome was unknown get their answer only now, so `known` does not contain it.
        let mut unknown: u64 = original.iter().map(|one| one.unknown.len() as u64).sum();
        let mut new = Receipts::default();
        for ack in retrying.iter().flat_map(|one| &one.acknowledged) {
            if ack.index > newest {
                new.acknowledged.push(*ack);
            } else if known.contains(&entry(ack)) {
                // The answer is the original one.
            } else if unknown > 0 {
                unknown -= 1;
            } else {
                self.otherwise += 1;
            }
        }
        new.unknown.extend(retrying.iter().flat_map(|one| &one.unknown));
        new
    }
}

impl ClientStats {
    pub(super) fn of(samples: &Samples) -> Self {
        let holds = samples.of(RequestKind::Hold);
        Self {
            rate: samples.rate(RequestKind::Hold),
            latency_us: Percentiles::of(&holds.decided),
            failed: holds.counts.failed,
        }
    }
}
