//! `rotunda-bench moves` measures how fast a replica moves to another node, and what the move costs buyers.
//!
//! The benchmark fills one shard with holds, and waits until its log is purged, so that a new replica needs a snapshot.
//! Then it moves a follower's replica twice: at the nodes' default `--snapshot-rate`, and, after a restart of all
//! nodes, without a limit. Buyers hold places in that shard over HTTP at a fixed rate, before and during each move.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rotunda_chaos::cluster::{Cluster, OPERATOR, metric};
use rotunda_chaos::wait;
use rotunda_protocol::proto::placement::{MoveReplica, Step};
use serde::Serialize;

use super::again::ClientStats;
use super::audit::{self, Audit};
use super::clients::Clients;
use super::inventory::{BenchError, Target};
use super::load::{self, Client, Pace, Shape, StepResult};
use super::report::{new_table, thousands};
use super::run::{self, Plan, Transport};
use super::samples::{RequestKind, Samples};
use super::workload::{Workload, WorkloadClient};

/// Clients fill the shard for this long at a time, until it is large enough.
const FILL_INTERVAL: Duration = Duration::from_secs(2);
/// Log entries that replicas keep: few, so that a small shard needs a snapshot too.
const KEPT_LOG_ENTRIES: u64 = 100;
/// How long a move may take.
const MOVE_TIMEOUT: Duration = Duration::from_secs(600);
/// Interval between queries for the state of a move.
const POLL: Duration = Duration::from_millis(100);
const MEGABYTE: f64 = 1e6;

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// Minimum size of the shard on its leader's disk, in bytes.
    pub bytes: u64,
    /// Holds a second that buyers request.
    pub rate: f64,
    /// Length of the measurement before each move, without its warm-up.
    pub span: Duration,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results of one move.
#[derive(Clone, Debug, Serialize)]
pub struct Move {
    /// The nodes' `--snapshot-rate`, in words.
    pub limit: &'static str,
    /// Bytes of snapshots that the new replica received.
    pub bytes: u64,
    /// Seconds from the start of the job to its end.
    pub seconds: f64,
    /// Results of the buyers before the move.
    pub before: ClientStats,
    /// Results of the buyers during the move.
    pub during: ClientStats,
}

/// Results of the benchmark.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Outcome {
    /// Bookings with which the shard was filled.
    pub bookings: u64,
    /// Size of the shard on its leader's disk, in bytes.
    pub bytes: u64,
    /// The moves.
    pub moves: Vec<Move>,
    /// Result of the audit.
    pub audit: Audit,
}

impl Outcome {
    /// True if the audit found nothing.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.audit.is_sound()
    }

    /// The results as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let ms = |micros: u64| format!("{:.1} ms", Duration::from_micros(micros).as_secs_f64() * 1e3);
        let mut table = new_table();
        table.set_header(["snapshot rate", "move", "buyers", "holds/s", "p50", "p99", "failed"]);
        for one in &self.moves {
            let (megabytes, seconds) = (one.bytes as f64 / MEGABYTE, one.seconds);
            let speed = format!("{megabytes:.0} MB in {seconds:.1} s: {:.1} MB/s", megabytes / seconds);
            for (limit, speed, when, stats) in [
                (one.limit, "", "before", one.before),
                ("", &speed, "during", one.during),
            ] {
                let (p50, p99) = (ms(stats.latency_us.p50), ms(stats.latency_us.p99));
                table.add_row([
                    limit,
                    speed,
                    when,
                    &thousands(stats.rate),
                    &p50,
                    &p99,
                    &stats.failed.to_string(),
                ]);
            }
        }
        let mut text = format!(
            "{table}\nthe shard had {} bookings, and {:.0} MB on disk\n",
            thousands(self.bookings as f64),
            self.bytes as f64 / MEGABYTE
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
/// If the benchmark cannot run, or a move does not end.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    let plan = Plan {
        shards: 1,
        kept_log_entries: KEPT_LOG_ENTRIES,
        data_dir: options.data_dir.clone(),
        ..Plan::new(Workload::Hot, Transport::Stream, options.span, options.programs.clone())
    };
    let mut testbed = run::prepare(&plan).await?;
    let (cluster, targets) = (&mut testbed.cluster, &testbed.targets);
    let mut outcome = Outcome::default();
    let mut all_clients = vec![fill(&plan, cluster, targets, options.bytes, &mut outcome, &progress).await?];
    cluster.add_node("").await;

    for (limit, variable) in [("default", None), ("no limit", Some(("ROTUNDA_SNAPSHOT_RATE", "0")))] {
        if let Some(variable) = variable {
            for node in cluster.nodes() {
                cluster.terminate(node);
                cluster.start_node_with(node, &[variable]);
                cluster.until_caught_up(node).await;
            }
        }
        let plan = Plan {
            // Another seed, because a command with an old key would only get its stored result.
            seed: plan.seed + all_clients.len() as u64,
            ..Plan::new(Workload::Hot, Transport::Http, options.span, None)
        };
        progress(&format!("buyers before and during a move; snapshot rate: {limit}"));
        let (buyers, measured) = measure_move(&plan, cluster, targets, options.rate, limit).await?;
        all_clients.push(buyers);
        outcome.moves.push(measured);
    }
    let receipts: Vec<_> = all_clients.iter().flat_map(Clients::receipts).collect();
    outcome.audit = audit::run(cluster, targets, &receipts).await;
    Ok(outcome)
}

/// Holds places until the shard has this size, and waits until every replica has purged its log.
async fn fill(
    plan: &Plan,
    cluster: &mut Cluster,
    targets: &Arc<[Target]>,
    bytes: u64,
    outcome: &mut Outcome,
    progress: impl Fn(&str),
) -> Result<Clients, BenchError> {
    let shard = targets[0].shard;
    let mut clients = Clients::connect(plan, cluster, targets).await?;
    let mut entries = 0;
    // A replica purges only if it has some hundred entries.
    while outcome.bytes < bytes || entries < 4 * KEPT_LOG_ENTRIES {
        let samples;
        (clients, samples) = clients.run_for(Duration::ZERO, FILL_INTERVAL).await;
        let receipts = clients.receipts().into_iter();
        let before = outcome.bookings;
        outcome.bookings = receipts.map(|receipts| receipts.acknowledged.len() as u64).sum();
        if outcome.bookings == before {
            let counts = samples.of(RequestKind::Hold).counts;
            return Err(BenchError::new(format!(
                "the cluster accepts no more holds: {counts:?}"
            )));
        }
        outcome.bytes = cluster.until_reported().await.shards[0].bytes;
        let replicas = cluster.replicas_of(shard).await;
        entries = replicas.iter().map(|(_, replica)| replica.applied).min().unwrap_or(0);
        progress(&format!("filling the shard: {:.0} MB", outcome.bytes as f64 / MEGABYTE));
    }
    let purged = wait::try_until("purged logs", 2 * wait::TIMEOUT, async || {
        let replicas = cluster.replicas_of(shard).await;
        let has_purged = replicas.iter().all(|(_, replica)| replica.purged > 0);
        has_purged.then_some(()).ok_or_else(|| format!("{replicas:?}"))
    });
    purged.await.map_err(BenchError::new)?;
    outcome.bytes = cluster.until_reported().await.shards[0].bytes;
    Ok(clients)
}

/// Measures buyers, then moves a follower's replica to the node that has none while they continue.
async fn measure_move(
    plan: &Plan,
    cluster: &mut Cluster,
    targets: &Arc<[Target]>,
    rate: f64,
    limit: &'static str,
) -> Result<(Clients, Move), BenchError> {
    let mut random = fastrand::Rng::with_seed(plan.seed);
    let mut shape = |warm_up: Duration, span: Duration| Shape {
        warm_up,
        span,
        pace: Pace::at_rate(rate, warm_up + span, &mut random),
    };
    let buyers = Clients::connect(plan, cluster, targets).await?;
    let (Clients::Separate(buyers), before) = buyers.run(&shape(plan.warm_up, plan.span)).await else {
        return Err(BenchError::new("buyers over HTTP must be separate clients".to_owned()));
    };

    let shard = cluster.until_reported().await.shards.remove(0);
    let from = shard.nodes.iter().copied().find(|node| *node != shard.leader);
    let to = cluster.nodes().into_iter().find(|node| !shard.nodes.contains(node));
    let (Some(from), Some(to)) = (from, to) else {
        return Err(BenchError::new(format!("no replica can move: {shard:?}")));
    };
    let received_before = received_bytes(cluster, to).await?;
    let ended = Arc::new(OnceLock::new());
    let buyers = buyers.into_iter().map(|client| UntilEnded(client, Arc::clone(&ended)));
    let request = MoveReplica {
        shard: shard.id,
        from,
        to,
        force: false,
    };
    let during_move = shape(Duration::ZERO, MOVE_TIMEOUT);
    let ((buyers, mut during), took) = tokio::join!(load::run(buyers.collect(), &during_move), async {
        let took = run_job(cluster, request).await;
        ended.get_or_init(Instant::now);
        took
    });
    during.end_at(*ended.get_or_init(Instant::now));
    let measured = Move {
        limit,
        seconds: took.map_err(BenchError::new)?.as_secs_f64(),
        bytes: received_bytes(cluster, to).await? - received_before,
        before: ClientStats::of(&before),
        during: ClientStats::of(&during),
    };
    if measured.bytes == 0 {
        return Err(BenchError::new(format!("node {to} received no snapshot")));
    }
    let buyers = buyers.into_iter().map(|UntilEnded(client, _)| client);
    Ok((Clients::Separate(buyers.collect()), measured))
}

/// Moves a replica. Returns the time from the start of its job to the end, as the meta group has recorded them.
async fn run_job(cluster: &Cluster, request: MoveReplica) -> Result<Duration, String> {
    let deadline = Instant::now() + MOVE_TIMEOUT;
    let requested = cluster.client().move_replica(request, OPERATOR, deadline.into()).await;
    let id = requested.map_err(|error| format!("the move does not start: {error}"))?;
    loop {
        tokio::time::sleep(POLL).await;
        let jobs = cluster.placement().await.map(|placement| placement.jobs);
        match jobs.iter().flatten().find(|job| job.id == id) {
            Some(job) if job.step() == Step::Done && job.ended_at != 0 => {
                return Ok(Duration::from_millis(job.ended_at.abs_diff(job.started_at)));
            }
            Some(job) if job.ended_at != 0 => return Err(format!("the move was cancelled: {job:?}")),
            job if Instant::now() > deadline => return Err(format!("the move does not end: {job:?}")),
            _ => {}
        }
    }
}

async fn received_bytes(cluster: &Cluster, node: u32) -> Result<u64, BenchError> {
    let page = cluster.node_metrics(node).await.map_err(BenchError::new)?;
    Ok(metric(&page, "rotunda_snapshot_received_bytes_total").unwrap_or(0.0) as u64)
}

/// A buyer who stops when the time of the move's end is set.
struct UntilEnded(WorkloadClient, Arc<OnceLock<Instant>>);

impl Client for UntilEnded {
    async fn step(&mut self, due: Instant, samples: &Mutex<Samples>) -> StepResult {
        match self.1.get() {
            Some(_) => StepResult::SoldOut,
            None => self.0.step(due, samples).await,
        }
    }
}
