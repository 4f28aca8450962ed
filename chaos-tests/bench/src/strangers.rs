//! `rotunda-bench strangers`: a million IP addresses send one request each to one router. The router's rate limiter has
//! a bucket (the remaining quota) for each address, up to a maximum number of buckets; further addresses share them.
//! The report has the request rate, the results, and how much the router's memory grew, in total and per address.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use serde::Serialize;
use tokio::task::JoinSet;

use super::api_client::HttpClient;
use super::inventory::{BenchError, Inventory};
use super::process_usage;
use super::run::{self, Plan, Transport};
use super::samples::RequestResult;
use super::workload::Workload;

/// A path that costs the router as little as possible.
const PATH: &str = "/problems/sold_out";

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// Number of addresses, each of which sends one request.
    pub addresses: usize,
    /// Connections that the requests share, as behind a proxy that the router trusts.
    pub connections: usize,
    /// Quota of each address, in the format of the router's `--rate-limit`.
    pub quota: String,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results of the benchmark.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// Number of addresses.
    pub addresses: usize,
    /// Quota of each address.
    pub quota: String,
    /// Requests per second.
    pub rate: f64,
    /// Successful requests.
    pub answered: u64,
    /// Requests refused with 429, because their address shares a bucket with too many others.
    pub limited: u64,
    /// Requests without a response, and responses that are neither successful nor 429.
    pub failed: u64,
    /// Resident memory of the router: before the first request, the maximum during the run, and some seconds after the
    /// last request.
    pub resident_bytes: (u64, u64, u64),
}

impl Outcome {
    /// The results as text.
    #[must_use]
    pub fn text(&self) -> String {
        let (before, peak, after) = self.resident_bytes;
        let mib = |bytes: u64| bytes >> 20;
        format!(
            "{} addresses with a quota of {} each: {:.0} requests/s\n\
             {} succeeded, {} exceeded a quota (429), {} failed\n\
             router memory: {} MiB before, {} MiB at most, {} MiB after; {} bytes per address\n",
            self.addresses,
            self.quota,
            self.rate,
            self.answered,
            self.limited,
            self.failed,
            mib(before),
            mib(peak),
            mib(after),
            peak.saturating_sub(before) / (self.addresses.max(1) as u64),
        )
    }

    /// True if every request was served or refused for its quota.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.failed == 0 && self.answered > 0
    }
}

/// Runs the benchmark.
///
/// # Errors
/// If the benchmark cannot run.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options) -> Result<Outcome, BenchError> {
    let plan = Plan {
        inventory: Inventory::WholeNetwork,
        data_dir: options.data_dir.clone(),
        router_flags: format!("--rate-limit {}", options.quota),
        ..Plan::new(
            Workload::Spread,
            Transport::Http,
            Duration::from_secs(1),
            options.programs.clone(),
        )
    };
    let mut testbed = run::prepare(&plan).await?;
    let (router_address, router) = (testbed.cluster.http_address(), testbed.cluster.router().pid());
    let resident = || process_usage::resident_bytes(router).unwrap_or(0);

    let connections = options.connections.max(1);
    let counts: Arc<[AtomicU64; 3]> = Arc::default();
    let open = Arc::new(AtomicUsize::new(connections));
    let mut random = fastrand::Rng::with_seed(1);
    let before = resident();
    let begun = Instant::now();
    let mut tasks = JoinSet::new();
    for first in 0..connections {
        let mut http = HttpClient::new(router_address, first, random.fork());
        let (counts, open, addresses) = (Arc::clone(&counts), Arc::clone(&open), options.addresses);
        tasks.spawn(async move {
            for address in (first..addresses).step_by(connections) {
                http.set_client_address(address);
                let index = match http.get(PATH).await {
                    Some(RequestResult::Done) => 0,
                    Some(RequestResult::Shed) => 1,
                    _ => 2,
                };
                counts[index].fetch_add(1, Ordering::Relaxed);
            }
            open.fetch_sub(1, Ordering::Relaxed);
        });
    }
    let mut peak = before;
    while open.load(Ordering::Relaxed) > 0 {
        peak = peak.max(resident());
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let took = begun.elapsed().as_secs_f64();
    tasks.join_all().await;
    // The limiter removes the buckets of idle addresses every second, and the allocator returns memory some seconds
    // later.
    tokio::time::sleep(Duration::from_secs(12)).await;
    let after = resident();
    testbed.cluster.assert_processes_run();
    let [answered, limited, failed] = [0, 1, 2].map(|index: usize| counts[index].load(Ordering::Relaxed));
    #[expect(clippy::cast_precision_loss, reason = "an average")]
    let rate = (answered + limited + failed) as f64 / took;
    Ok(Outcome {
        addresses: options.addresses,
        quota: options.quota.clone(),
        rate,
        answered,
        limited,
        failed,
        resident_bytes: (before, peak, after),
    })
}
