//! Simulated nodes in the test's own thread, without visitors. For tests that drive each step themselves, because a
//! [`Story`](super::story::Story) cannot express it.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::time::Duration;

use rotunda_protocol::client::{ClientConfig, ClusterClient};
use rotunda_protocol::dial::Dial;
use rotunda_protocol::version::PLACEMENT;
use rotunda_sim::cluster::{ClusterSize, SimCluster};
use rotunda_sim::elastic::plan::Topology;
use rotunda_sim::net::{LinkConditions, Net};
use rotunda_sim::rng::SeededRng;
use tokio::runtime::{Builder, RngSeed};
use tokio::time::{Instant, sleep};

const SEED: u64 = 1;

/// Network host of all clients.
pub(super) const CLIENT_HOST: u32 = 101;

/// Runs a test in simulated time, with seeded random choices.
pub(super) fn in_simulated_time(test: impl Future<Output = ()>) {
    fastrand::seed(SEED);
    rotunda_raft_storage::seed_this_thread(SEED);
    let runtime = Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .rng_seed(RngSeed::from_bytes(&SEED.to_be_bytes()))
        .build()
        .unwrap();
    // A node's task that is dropped during a panic aborts the process, and with it all other tests.
    let result = catch_unwind(AssertUnwindSafe(|| runtime.block_on(test)));
    drop(runtime);
    result.unwrap_or_else(|panic| resume_unwind(panic));
}

pub(super) fn deadline() -> Instant {
    Instant::now() + Duration::from_secs(60)
}

pub(super) async fn until(what: &str, condition: impl AsyncFn() -> bool) {
    let deadline = deadline();
    while !condition().await {
        assert!(Instant::now() < deadline, "waited in vain until {what}");
        sleep(Duration::from_millis(50)).await;
    }
}

/// A client that gets its first map from `node`.
pub(super) fn connect(node: u32, dial: Arc<dyn Dial>) -> ClusterClient {
    ClusterClient::connect(ClientConfig {
        seeds: vec![Net::address(node)],
        dial,
        ..ClientConfig::default()
    })
}

/// Starts the founders of a cluster with one shard, and returns it with a client. Its logs are never purged, so its
/// checkpoints flush no rows.
pub(super) fn start(nodes: u32, topology: Topology) -> (SimCluster, ClusterClient) {
    let net = Net::new(SeededRng::stream(SEED, "net"), LinkConditions::default());
    let size = ClusterSize {
        nodes,
        shards: 1,
        keep_log_entries: 20_000,
        quick_elections: false,
    };
    let client = connect(1, net.dial(CLIENT_HOST));
    let mut cluster = SimCluster::new(net, size, topology, SeededRng::stream(SEED, "world"));
    (1..=nodes).for_each(|node| cluster.start(node));
    (cluster, client)
}

/// As [`start`], but waits until the cluster sells.
pub(super) async fn found(nodes: u32, topology: Topology) -> (SimCluster, ClusterClient) {
    let (cluster, client) = start(nodes, topology);
    let is_founded = async || client.map().cluster_version() >= PLACEMENT;
    until("the cluster is founded", is_founded).await;
    client.read_point(1, deadline()).await.unwrap();
    (cluster, client)
}
