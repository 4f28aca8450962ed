//! One benchmark run: starts a new cluster, imports the inventory, runs clients and audits the result. A report shows
//! the median of several runs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rotunda_chaos::cluster::Cluster;
use serde::Serialize;
use tempfile::TempDir;

use super::audit::{self, Audit};
use super::clients::Clients;
use super::inventory::{self, BenchError, Inventory, Target};
use super::load::{Pace, Shape};
use super::paid;
use super::process_usage::{self, CpuMeter};
use super::samples::{Counts, Percentiles, RequestKind, Samples};
use super::workload::Workload;

/// Entries that each log keeps, so that the audit can find acknowledged commands in it.
const KEPT_LOG_ENTRIES: u64 = 200_000;

/// Quota for the router's rate limiter, which stays on: more than any client uses.
const AMPLE_QUOTA: &str = "1000000/1s";

/// How clients send requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Transport {
    /// JSON over HTTP to the router.
    Http,
    /// Commands by gRPC to the nodes, with the client library that routers use.
    Grpc,
    /// As `grpc`, but one task sends the commands of many clients, so that the load generator leaves the processor to
    /// the nodes. Only for `hot` and `spread`.
    Stream,
}

/// Settings of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// What the clients do.
    pub workload: Workload,
    /// What the clients book.
    pub inventory: Inventory,
    /// How the clients send requests.
    pub transport: Transport,
    /// Number of clients.
    pub clients: usize,
    /// gRPC streams to each node, shared by the clients. Over HTTP each client has its own connection.
    pub streams: usize,
    /// Number of shards.
    pub shards: u64,
    /// Time before the measurement starts.
    pub warm_up: Duration,
    /// Length of the measurement.
    pub span: Duration,
    /// Steps per second at random times (open loop). With neither `rate` nor `arrivals` the loop is closed.
    pub rate: Option<f64>,
    /// Number of steps in each second (open loop), instead of `rate`.
    pub arrivals: Option<Arc<[u64]>>,
    /// Applied log entries that each replica keeps.
    pub kept_log_entries: u64,
    /// Additional flags for each node.
    pub node_flags: String,
    /// Additional flags for the router.
    pub router_flags: String,
    /// Runs without TLS between the processes. Production clusters use TLS.
    pub without_tls: bool,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Each run creates a directory for its data and logs below this one, and deletes it at its end. The default is the
    /// one for temporary files.
    pub data_dir: Option<PathBuf>,
    /// Ends the processes with SIGTERM instead of SIGKILL, which takes some seconds. Instrumented programs write their
    /// profile when they exit.
    pub drain: bool,
    /// Does not wait for the machine lock, which otherwise permits one cluster at a time. The caller holds the lock for
    /// another cluster, whose nodes it stops during this run.
    pub concurrent: bool,
    /// Seed of all random choices.
    pub seed: u64,
}

impl Plan {
    /// Default settings: a closed loop with enough clients to keep the cluster busy. An on-sale gets twice as many
    /// clients as the router serves at once, so that an arrival does not wait for a free client before the router sees
    /// its request.
    #[must_use]
    pub fn new(workload: Workload, transport: Transport, span: Duration, programs: Option<PathBuf>) -> Self {
        Plan {
            workload,
            inventory: workload.inventory(),
            transport,
            clients: match transport {
                Transport::Http if workload == Workload::Onsale => 8_192,
                Transport::Http if workload == Workload::PaidOpening => 5_000,
                Transport::Http => 256,
                Transport::Grpc | Transport::Stream => 2_048,
            },
            streams: 4,
            shards: 4,
            // A sellout is measured from the first place on.
            warm_up: Duration::from_secs(if workload == Workload::Sellout { 0 } else { 3 }),
            span,
            rate: None,
            arrivals: None,
            kept_log_entries: KEPT_LOG_ENTRIES,
            node_flags: String::new(),
            router_flags: String::new(),
            without_tls: false,
            programs,
            data_dir: None,
            drain: false,
            concurrent: false,
            seed: 1,
        }
    }
}

/// Results for one kind of request.
#[derive(Clone, Debug, Serialize)]
pub struct RequestStats {
    /// Successful requests per second.
    pub rate: f64,
    /// Counts by result.
    pub counts: Counts,
    /// Latency in microseconds, from when a request was sent (closed loop) or due (open loop) until its response.
    pub latency_us: Percentiles,
    /// Latency corrected for coordinated omission; only for closed loops.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub corrected_us: Option<Percentiles>,
    /// Latency of shed requests.
    pub shed_us: Percentiles,
}

/// Resources that a process used.
#[derive(Clone, Debug, Serialize)]
pub struct ProcessUsage {
    /// Name and role, such as `node 1 (leader)`.
    pub name: String,
    /// Processor time in microseconds, divided by the number of successful requests of the kind that
    /// [`Workload::headline`] names. The time includes the warm-up and all other requests.
    pub us_each: f64,
    /// Average number of busy cores.
    pub cores: f64,
    /// Resident memory in bytes at the end.
    pub resident: u64,
}

/// Results of one run.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// Results for each kind of request.
    #[serde(rename = "deeds")]
    pub requests: BTreeMap<RequestKind, RequestStats>,
    /// Length of the measurement in seconds.
    pub seconds: f64,
    /// Resources of each process.
    pub cpu: Vec<ProcessUsage>,
    /// Result of the audit.
    pub audit: Audit,
    /// Samples for the charts of the page.
    #[serde(skip)]
    pub samples: Option<Samples>,
}

impl Outcome {
    /// Summarizes the samples of a run. `closed` is true if each client started a step as soon as its last one had
    /// ended.
    pub(super) fn new(samples: Samples, clients: usize, closed: bool, cpu: Vec<ProcessUsage>, audit: Audit) -> Self {
        let kinds = RequestKind::ALL.into_iter();
        let requests = kinds.filter(|kind| samples.of(*kind).counts.all() > 0);
        Outcome {
            requests: requests
                .map(|kind| (kind, request_stats(kind, &samples, clients, closed)))
                .collect(),
            seconds: samples.span().as_secs_f64(),
            cpu,
            audit,
            samples: Some(samples),
        }
    }

    /// Successful requests of this kind per second.
    #[must_use]
    pub fn rate(&self, kind: RequestKind) -> f64 {
        self.requests.get(&kind).map_or(0.0, |outcome| outcome.rate)
    }
}

/// Runs a plan once, on a new cluster.
///
/// # Errors
/// If the inventory cannot be set up.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn run(plan: &Plan) -> Result<Outcome, BenchError> {
    if matches!(plan.workload, Workload::Paid | Workload::PaidOpening) {
        return paid::run(plan).await;
    }
    let mut testbed = prepare(plan).await?;
    let outcome = measure(plan, &mut testbed.cluster, &testbed.targets).await?;
    testbed.cluster.assert_processes_run();
    if plan.drain {
        testbed.cluster.shut_down();
    }
    Ok(outcome)
}

/// A running cluster with its inventory.
pub(super) struct Testbed {
    pub(super) cluster: Cluster,
    pub(super) targets: Arc<[Target]>,
    /// Contains the cluster's data, so it is dropped after the cluster.
    _folder: Option<TempDir>,
}

/// Starts a cluster and imports the inventory.
pub(super) async fn prepare(plan: &Plan) -> Result<Testbed, BenchError> {
    let mut builder = Cluster::builder()
        .default_timing()
        .shards(plan.shards)
        .keep_log_entries(plan.kept_log_entries)
        .node_flags(&plan.node_flags)
        .router_flags(&router_flags(&plan.router_flags));
    if let Some(programs) = &plan.programs {
        builder = builder.programs(programs);
    }
    if plan.without_tls {
        builder = builder.without_tls();
    }
    if plan.concurrent {
        builder = builder.without_machine_lock();
    }
    let folder = folder(plan.data_dir.as_deref())?;
    if let Some(folder) = &folder {
        builder = builder.data_dir(folder.path());
    }
    let mut cluster = builder.start().await;
    let targets = inventory::set_up(&mut cluster, plan.inventory).await?;
    Ok(Testbed {
        cluster,
        targets: targets.into(),
        _folder: folder,
    })
}

fn router_flags(more: &str) -> String {
    let quota = if more.contains("--rate-limit ") {
        String::new()
    } else {
        format!("--rate-limit {AMPLE_QUOTA}")
    };
    format!("--trusted-proxy 127.0.0.0/8 {quota} {more}")
}

/// Creates a new directory below `data_dir`, because several runs may use the same one.
pub(super) fn folder(data_dir: Option<&Path>) -> Result<Option<TempDir>, BenchError> {
    let made = data_dir.map(|data_dir| tempfile::Builder::new().prefix("rotunda-bench-").tempdir_in(data_dir));
    made.transpose().map_err(|error| {
        BenchError::new(format!(
            "cannot create a data directory: {error}; choose another one with --data"
        ))
    })
}

/// Runs the clients and audits the cluster.
async fn measure(plan: &Plan, cluster: &mut Cluster, targets: &Arc<[Target]>) -> Result<Outcome, BenchError> {
    let mut random = fastrand::Rng::with_seed(plan.seed ^ 1);
    let pace = match (&plan.arrivals, plan.rate) {
        (Some(arrivals), _) => Pace::per_second(arrivals, &mut random),
        (None, Some(rate)) => Pace::at_rate(rate, plan.warm_up + plan.span, &mut random),
        (None, None) => Pace::Closed,
    };
    let closed = matches!(pace, Pace::Closed);
    let shape = Shape {
        warm_up: plan.warm_up,
        span: plan.span,
        pace,
    };
    let processes = processes(cluster, targets).await;
    let pids: Vec<u32> = processes.iter().map(|(_, pid)| *pid).collect();
    let clients = Clients::connect(plan, cluster, targets).await?;
    let meter = CpuMeter::of(processes);
    let begun = std::time::Instant::now();
    let (clients, samples) = clients.run(&shape).await;
    let (used, took) = (meter.read(), begun.elapsed());
    let receipts = clients.receipts();
    let headline = plan.workload.headline();
    let acknowledged: usize = match headline {
        RequestKind::Look => usize::try_from(samples.of(RequestKind::Look).counts.done).unwrap_or(usize::MAX),
        kind => receipts
            .iter()
            .map(|receipts| receipts.acknowledged.iter().filter(|ack| ack.kind == kind).count())
            .sum(),
    };
    let cpu = usage(used, &pids, acknowledged, took);
    let audit = audit::run(cluster, targets, &receipts).await;
    Ok(Outcome::new(samples, plan.clients, closed, cpu, audit))
}

/// Processor time of each process for each of `requests`, its average use of processors during `took`, and its memory.
#[expect(clippy::cast_precision_loss, reason = "an average")]
pub(super) fn usage(used: Vec<(String, u64)>, pids: &[u32], requests: usize, took: Duration) -> Vec<ProcessUsage> {
    let used = used.into_iter().zip(pids);
    let usage = used.map(|((name, micros), pid)| ProcessUsage {
        name,
        us_each: micros as f64 / requests.max(1) as f64,
        cores: micros as f64 / 1e6 / took.as_secs_f64(),
        resident: process_usage::resident_bytes(*pid).unwrap_or(0),
    });
    usage.collect()
}

fn request_stats(kind: RequestKind, samples: &Samples, clients: usize, closed: bool) -> RequestStats {
    let recorded = samples.of(kind);
    // Average time between two requests of a client in a closed loop.
    #[expect(clippy::cast_precision_loss, reason = "an average")]
    let interval = samples.span().as_secs_f64() * clients as f64 / recorded.counts.all().max(1) as f64;
    RequestStats {
        rate: samples.rate(kind),
        counts: recorded.counts,
        latency_us: Percentiles::of(&recorded.decided),
        corrected_us: closed.then(|| Percentiles::corrected(&recorded.decided, Duration::from_secs_f64(interval))),
        shed_us: Percentiles::of(&recorded.shed),
    }
}

/// Names, with their roles, and process ids of all processes that take part.
pub(super) async fn processes(cluster: &Cluster, targets: &[Target]) -> Vec<(String, u32)> {
    let mut processes = Vec::new();
    let shards: BTreeSet<u64> = targets.iter().map(|target| target.shard).collect();
    let mut leaders = Vec::new();
    for shard in shards {
        leaders.push(cluster.leader_of(shard).await);
    }
    for node in cluster.nodes() {
        let leads = leaders.iter().filter(|leader| **leader == node).count();
        let role = match leads {
            0 => "follower".to_owned(),
            _ if leaders.len() == 1 => "leader".to_owned(),
            leads => format!("leads {leads} of {}", leaders.len()),
        };
        processes.push((format!("node {node} ({role})"), cluster.process(node).pid()));
    }
    processes.push(("router".to_owned(), cluster.router().pid()));
    processes.push(("generator".to_owned(), std::process::id()));
    processes
}

/// The median run by the rate of this kind of request.
#[must_use]
pub fn median(outcomes: &[Outcome], kind: RequestKind) -> Option<&Outcome> {
    let mut sorted: Vec<&Outcome> = outcomes.iter().collect();
    sorted.sort_by(|one, other| one.rate(kind).total_cmp(&other.rate(kind)));
    sorted.get(sorted.len() / 2).copied()
}
