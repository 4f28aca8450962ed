//! `rotunda-bench look`: many visitors read the availability of one museum, for all days of a month, as fast as the
//! router responds. For comparison Debian's nginx serves the same bytes from a file. Counters of the nodes show how
//! many reads reached the cluster. Both servers are measured with two load generators, the clients of this crate and
//! Debian's wrk, because a generator shares the processor with the server, and the two need different amounts of it.

mod nginx;
pub mod shop;
mod wrk;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rotunda_chaos::cluster::{self, Cluster};
use rotunda_chaos::traffic::day;
use serde::Serialize;

use self::nginx::Nginx;
use super::api_client::HttpClient;
use super::counters;
use super::inventory::{BenchError, Inventory};
use super::load::{self, Client, Pace, Shape, StepResult};
use super::peers::Missing;
use super::process_usage::CpuMeter;
use super::run::{self, Plan, Transport};
use super::samples::{Failure, Percentiles, RequestKind, RequestResult, Samples};
use super::workload::Workload;

/// The museum whose availability is read.
const VENUE: &str = "lisbon-tides";

/// How long the router may take at the start until it answers from a change stream instead of querying the nodes. On a
/// change stream a node sends the router every change of the slots.
const STREAM_TIMEOUT: Duration = Duration::from_secs(20);

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// Connections, each of which sends its next request when the response to the last one has arrived.
    pub connections: usize,
    /// Number of client addresses that the requests claim to come from, in turn.
    pub visitors: usize,
    /// Number of days that one response covers.
    pub days: u16,
    /// Time before the measurement starts.
    pub warm_up: Duration,
    /// Length of the measurement.
    pub span: Duration,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results of one server.
#[derive(Clone, Debug, Serialize)]
pub struct ServerStats {
    /// `router`, or nginx with its version, such as `nginx/1.22.1`.
    #[serde(rename = "who")]
    pub name: String,
    /// Successful responses per second.
    pub rate: f64,
    /// Successful responses.
    pub answered: u64,
    /// Responses with an error status, and broken connections.
    pub failed: u64,
    /// Median latency in microseconds, until the end of the response.
    pub p50_us: u64,
    /// 99th percentile of the latency in microseconds.
    pub p99_us: u64,
    /// Average number of cores that the server kept busy.
    pub cores: f64,
}

/// Results of the router and of nginx with the same clients.
#[derive(Clone, Debug, Serialize)]
pub struct ServerComparison {
    /// The clients: `rotunda-bench` or `wrk`.
    pub by: &'static str,
    /// The router.
    pub router: ServerStats,
    /// nginx.
    pub nginx: Option<ServerStats>,
    /// The router's rate divided by nginx's.
    pub ratio: Option<f64>,
}

impl ServerComparison {
    fn new(by: &'static str, router: ServerStats, nginx: Option<ServerStats>) -> Self {
        let ratio = nginx.as_ref().map(|nginx| router.rate / nginx.rate.max(1.0));
        ServerComparison {
            by,
            router,
            nginx,
            ratio,
        }
    }

    fn servers(&self) -> impl Iterator<Item = &ServerStats> {
        std::iter::once(&self.router).chain(&self.nginx)
    }
}

/// Results of the benchmark.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// Length of a response body in bytes.
    pub bytes: usize,
    /// Number of connections.
    pub connections: usize,
    /// Number of client addresses.
    pub visitors: usize,
    /// The results, for each kind of client.
    pub pairs: Vec<ServerComparison>,
    /// Queries that reached each node while the router was measured.
    pub questions: BTreeMap<u32, u64>,
    /// The node that leads the museum's shard.
    pub leader: u32,
    /// What was not measured, and why.
    pub missing: Vec<Missing>,
}

impl Outcome {
    /// The results as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let mut text = format!(
            "{} bytes per response; {} client addresses over {} keep-alive connections\n\n",
            self.bytes, self.visitors, self.connections
        );
        text.push_str(&format!(
            "{:<14} {:<14} {:>12} {:>9} {:>9} {:>7} {:>7}\n",
            "", "client", "responses/s", "p50 us", "p99 us", "cores", "failed"
        ));
        for pair in &self.pairs {
            for server in pair.servers() {
                text.push_str(&format!(
                    "{:<14} {:<14} {:>12.0} {:>9} {:>9} {:>7.2} {:>7}\n",
                    server.name, pair.by, server.rate, server.p50_us, server.p99_us, server.cores, server.failed
                ));
            }
        }
        text.push('\n');
        for pair in &self.pairs {
            if let Some(ratio) = pair.ratio {
                text.push_str(&format!(
                    "router / nginx, with {}: {ratio:.2} (goal: at least 0.5)\n",
                    pair.by
                ));
            }
        }
        for missing in &self.missing {
            text.push_str(&format!("not measured: {}: {}\n", missing.name, missing.reason));
        }
        text.push_str(&counters::describe_queries(&self.questions, self.leader));
        text
    }

    /// True if each server answered requests and none failed.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        let mut servers = self.pairs.iter().flat_map(ServerComparison::servers);
        servers.all(|server| server.failed == 0 && server.answered > 0)
    }
}

/// Measures the router, then nginx.
///
/// # Errors
/// If the museum's availability cannot be read.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    let mut testbed = start_cluster(options).await?;
    let cluster = &mut testbed.cluster;
    let last = day(1 + i64::from(options.days.saturating_sub(1)));
    let path = format!("/v1/venues/{VENUE}/availability?from={}&to={last}", day(1));
    let body = until_served_from_stream(cluster, &path).await?;
    let leader = cluster.leader_of(cluster.shard_of(VENUE).await).await;
    let mut missing = Vec::new();

    let before = counters::per_node(cluster, "rotunda_queries_total").await?;
    let endpoint = Endpoint {
        name: "router".to_owned(),
        address: cluster.http_address(),
        path,
        pids: vec![cluster.router().pid()],
    };
    progress("the router");
    let router = measure_endpoint(options, &endpoint).await;
    progress("the router, with wrk");
    let router_by_wrk = wrk::measure_endpoint(options, &endpoint, cluster.folder()).await;
    let after = counters::per_node(cluster, "rotunda_queries_total").await?;
    let questions = counters::growth(&before, &after);

    let (mut nginx, mut nginx_by_wrk) = (None, None);
    match Nginx::start(cluster.folder(), &body).await {
        Ok(peer) => {
            progress("nginx");
            nginx = Some(measure_endpoint(options, &peer.server).await);
            if router_by_wrk.is_ok() {
                progress("nginx, with wrk");
                nginx_by_wrk = wrk::measure_endpoint(options, &peer.server, cluster.folder())
                    .await
                    .ok();
            }
        }
        Err(reason) => missing.push(Missing { name: "nginx", reason }),
    }
    cluster.assert_processes_run();
    let mut pairs = vec![ServerComparison::new("rotunda-bench", router, nginx)];
    match router_by_wrk {
        Ok(router) => pairs.push(ServerComparison::new("wrk", router, nginx_by_wrk)),
        Err(reason) => missing.push(Missing { name: "wrk", reason }),
    }
    Ok(Outcome {
        bytes: body.len(),
        connections: options.connections,
        visitors: options.visitors,
        pairs,
        questions,
        leader,
        missing,
    })
}

/// Starts a cluster with all museums of the sample network.
async fn start_cluster(options: &Options) -> Result<run::Testbed, BenchError> {
    let plan = Plan {
        inventory: Inventory::WholeNetwork,
        data_dir: options.data_dir.clone(),
        ..Plan::new(
            Workload::Spread,
            Transport::Http,
            options.span,
            options.programs.clone(),
        )
    };
    run::prepare(&plan).await
}

/// A server and the path that clients request from it.
struct Endpoint {
    name: String,
    address: SocketAddr,
    path: String,
    /// The processes whose processor time is measured.
    pids: Vec<u32>,
}

impl Endpoint {
    fn meter(&self) -> CpuMeter {
        CpuMeter::of(self.pids.iter().map(|pid| (self.name.clone(), *pid)).collect())
    }
}

/// Average number of busy cores since the meter was started.
#[expect(clippy::cast_precision_loss, reason = "an average")]
fn busy_cores(meter: &CpuMeter, begun: Instant) -> f64 {
    let micros: u64 = meter.read().into_iter().map(|(_, micros)| micros).sum();
    micros as f64 / 1e6 / begun.elapsed().as_secs_f64()
}

/// Requests the path until the router answers from a change stream, which a weak `ETag` shows. Returns the body.
async fn until_served_from_stream(cluster: &Cluster, path: &str) -> Result<Vec<u8>, BenchError> {
    let failure = |what: String| BenchError::new(format!("{path}: {what}"));
    let begun = Instant::now();
    loop {
        let answer = cluster::http()
            .get(format!("{}{path}", cluster.http_url()))
            .send()
            .await;
        let answer = answer.map_err(|error| failure(error.to_string()))?;
        let from_stream = answer
            .headers()
            .get("etag")
            .is_some_and(|tag| tag.as_bytes().starts_with(b"W/"));
        let status = answer.status();
        let body = answer.bytes().await.map_err(|error| failure(error.to_string()))?;
        if status.is_success() && from_stream {
            return Ok(body.to_vec());
        }
        if begun.elapsed() > STREAM_TIMEOUT {
            return Err(failure(format!(
                "no response from a change stream within {STREAM_TIMEOUT:?}; the last one was {status}"
            )));
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// Measures a server with the clients of this crate.
async fn measure_endpoint(options: &Options, server: &Endpoint) -> ServerStats {
    let mut random = fastrand::Rng::with_seed(1);
    let path: Arc<str> = server.path.as_str().into();
    let readers = (0..options.connections.max(1)).map(|number| AvailabilityReader {
        http: HttpClient::new(server.address, number, random.fork()),
        path: path.clone(),
        visitor: number,
        step: options.connections.max(1),
        visitors: options.visitors.max(1),
    });
    let shape = Shape {
        warm_up: options.warm_up,
        span: options.span,
        pace: Pace::Closed,
    };
    let (meter, begun) = (server.meter(), Instant::now());
    let (_, samples) = load::run(readers.collect(), &shape).await;
    let cores = busy_cores(&meter, begun);
    let reads = samples.of(RequestKind::Look);
    let latency = Percentiles::of(&reads.decided);
    ServerStats {
        name: server.name.clone(),
        rate: samples.rate(RequestKind::Look),
        answered: reads.counts.done,
        failed: reads.counts.all() - reads.counts.done,
        p50_us: latency.p50,
        p99_us: latency.p99,
        cores,
    }
}

/// One connection, on which requests claim to come from different visitors in turn.
struct AvailabilityReader {
    http: HttpClient,
    path: Arc<str>,
    /// Number of the visitor that the next request claims to come from.
    visitor: usize,
    /// Distance to the next visitor of this connection: the number of connections.
    step: usize,
    /// Number of all visitors.
    visitors: usize,
}

impl Client for AvailabilityReader {
    async fn step(&mut self, due: Instant, samples: &Mutex<Samples>) -> StepResult {
        self.http.set_client_address(self.visitor);
        self.visitor = (self.visitor + self.step) % self.visitors;
        let result = self.http.get(&self.path).await;
        let result = result.unwrap_or(RequestResult::Failed(Failure::NoAnswer));
        samples.lock().note(RequestKind::Look, result, due);
        StepResult::Continue
    }
}
