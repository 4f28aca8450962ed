//! Upgrades from the first release to the current programs and back, one process at a time, while visitors buy through
//! two routers without retries. Also raises the cluster version, which determines the formats that the nodes write,
//! while both releases run. [`second_release`] has the upgrade from the second release.
//!
//! `.ci/released` builds the programs of both releases from the repository's history. If the programs are missing,
//! the tests report that and pass, except in CI (when `CI` is set), where they fail.

mod catalogue;
mod moves;
mod second_release;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rotunda_chaos::audit::Audit;
use rotunda_chaos::balancer::Balancer;
use rotunda_chaos::binaries::{self, FIRST_RELEASE, Release};
use rotunda_chaos::cluster::{Builder, Cluster, MERIDIAN, http, lock_machine};
use rotunda_chaos::paid_orders::{Buyer, Crowd};
use rotunda_chaos::payment_provider::{PaymentProvider, UNLIMITED};
use rotunda_chaos::ports;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{self, Behaviour, Offer, Traffic};
use rotunda_chaos::visitor::Visitor;
use rotunda_chaos::wait;
use rotunda_history::Recorder;
use rotunda_protocol::dial::{Callee, Tcp};
use rotunda_protocol::proto::admin::CreateTokenRequest;
use rotunda_protocol::proto::admin::admin_client::AdminClient;
use rotunda_protocol::version::Formats;
use serde_json::{Value, json};

use self::catalogue::first_release_catalogue;
use crate::failover::until_sold;
use crate::operator::{rotunda, rotunda_json, rotunda_stdout, stderr_of};
use crate::{Hot, day, fault_library, has_fault_library, selling_cluster_with};

/// Concurrent visitors: enough to keep the cluster busy without overloading two cores.
const BUYERS: usize = 12;
/// Number of holds to wait for after each restart or change of version.
const HOLDS_PER_STEP: usize = 25;
/// Flag of the routers. A router that is stopped continues to serve for this time, which is longer than the balancer
/// takes to notice that the router is no longer ready.
const DRAIN_DELAY: &str = "--drain-delay 1s";
/// Delay of each fsync: long enough to create a token before the new cluster raises its version (see
/// `create_cluster_in_use`), and short enough for elections with the default timing.
const SLOW_SYNC: Duration = Duration::from_millis(200);

/// Directory with the programs of a release. If they are missing, this reports that and returns `None`.
fn programs_of(release: Release) -> Option<PathBuf> {
    match release.folder() {
        Ok(folder) => Some(folder),
        Err(missing) if std::env::var_os("CI").is_some() => panic!("{missing}"),
        Err(missing) => {
            eprintln!("NOT TESTED: {missing}");
            None
        }
    }
}

/// Prints the progress with the number of failed requests, which helps to locate a failure.
fn log_progress(balancer: &Balancer, what: &str) {
    let (failed, _) = balancer.failures();
    print_uncaptured(format!(
        "{:>8.3} s  {what}; {failed} requests failed so far",
        balancer.elapsed().as_secs_f64()
    ));
}

/// Program versions that the nodes report.
async fn versions(cluster: &Cluster) -> Vec<String> {
    let statuses = cluster.statuses().await;
    statuses.into_iter().map(|(_, status)| status.version).collect()
}

/// Restarts one process at a time with these programs: first the nodes, then routers and relays.
async fn restart_all_from(cluster: &mut Cluster, programs: &Path, recorder: &Recorder, balancer: &Balancer) {
    for node in cluster.nodes() {
        let id = node.to_string();
        rotunda_stdout(cluster, &["node", "drain", &id]);
        let statuses = cluster.statuses().await;
        let (_, drained) = statuses
            .iter()
            .find(|(id, _)| *id == node)
            .expect("a node that answers");
        assert!(
            drained.replicas.iter().all(|replica| replica.role != "leader"),
            "a drained node leads: {drained:?}"
        );
        log_progress(balancer, &format!("node {node} is drained"));
        cluster.restart_node_from(node, programs);
        log_progress(balancer, &format!("node {node} runs the other release"));
        cluster.until_caught_up(node).await;
        rotunda_stdout(cluster, &["node", "ready", &id]);
        until_sold(cluster, recorder, None, HOLDS_PER_STEP).await;
        log_progress(balancer, &format!("node {node} has caught up"));
    }
    for router_url in cluster.http_urls() {
        cluster.restart_router_from(&router_url, programs).await;
        wait::until("the balancer to see the router", async || {
            balancer
                .is_ready(&router_url)
                .then_some(())
                .ok_or_else(|| "not ready".to_owned())
        })
        .await;
        until_sold(cluster, recorder, None, HOLDS_PER_STEP).await;
        log_progress(balancer, &format!("the router at {router_url} runs the other release"));
    }
    for relay in cluster.relays() {
        cluster.restart_relay_from(relay, programs).await;
        log_progress(balancer, &format!("relay {relay} runs the other release"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: upgrades from the first release"]
async fn a_rolling_upgrade_and_downgrade_fails_no_request() {
    let Some(old) = programs_of(FIRST_RELEASE) else { return };
    // Default timing, because with shorter timeouts a busy machine causes elections by itself.
    let builder = Cluster::builder()
        .programs(&old)
        .default_timing()
        .router_flags(DRAIN_DELAY);
    let (mut cluster, Hot { offer, .. }, offers) = selling_cluster_with(builder, &first_release_catalogue()).await;
    cluster.add_router().await;
    let balancer = Balancer::over(cluster.http_urls());
    let traffic = Traffic::start_as(
        Recorder::default(),
        || Visitor::behind(&balancer),
        None,
        BUYERS,
        Behaviour::Everything,
        &offer,
        &offers,
    );
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    log_progress(&balancer, "every process is of the first release");

    let ours = binaries::folder();
    for (programs, are_released) in [(&ours, false), (&old, true)] {
        restart_all_from(&mut cluster, programs, &recorder, &balancer).await;
        let versions = versions(&cluster).await;
        assert!(
            versions
                .iter()
                .all(|version| FIRST_RELEASE.has_version(version) == are_released),
            "{versions:?}"
        );
        let versions_shown = rotunda_json(&cluster, &["cluster", "version"]);
        assert_eq!(
            versions_shown["cluster_version"], FIRST_RELEASE.newest_version,
            "the initial version must stay: {versions_shown}"
        );
        log_progress(&balancer, "every process runs the other release");
    }

    until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    let history = traffic.stop().await;
    cluster.until_replicas_agree().await;
    let audit = Audit::run(&mut cluster, &history).await;
    let (failed, shown) = balancer.failures();
    print_uncaptured(format!(
        "three nodes and two routers upgraded and downgraded in turn, {} requests, {failed} failed\n{audit}",
        history.records.len() + history.reads.len()
    ));
    audit.assert_sound();
    assert_eq!(failed, 0, "requests failed:\n{}", shown.join("\n"));
    assert_eq!(history.unknown().count(), 0);
}

/// Creates a token at the first of these nodes that leads the meta group.
async fn create_early_token(nodes: &BTreeMap<u32, SocketAddr>) {
    let token = CreateTokenRequest {
        name: "early".to_owned(),
        // Manager.
        role: 5,
        digest: vec![7; 32].into(),
        by: "admin".to_owned(),
        ..CreateTokenRequest::default()
    };
    wait::until("a token", async || {
        for (id, address) in nodes {
            let address = format!("http://{address}");
            let line = Tcp::shared().line(Callee::node(*id, &address), 65_535).unwrap();
            let issued = AdminClient::new(line).create_token(token.clone()).await;
            if issued.is_ok_and(|reply| !reply.get_ref().not_leader) {
                return Ok(());
            }
        }
        Err("no node leads the meta group".to_owned())
    })
    .await;
}

/// Starts a cluster that stays at version 3. A cluster of the first release raises its version by itself only while it
/// is empty; this one contains a token before all nodes have reported which versions they support.
pub(crate) async fn create_cluster_in_use(builder: Builder, nodes: u32, library: &Path) -> Cluster {
    let addresses = (1..=nodes).map(|node| (node, ports::free())).collect();
    let builder = builder.nodes(nodes).without_tls().faults(library);
    // The lock on the machine is taken before the wait for the token starts, because another test may hold it for
    // longer than the timeout.
    let machine = lock_machine().await;
    // Slow syncs leave time to create the token before the cluster raises its version.
    let start = builder
        .addresses(&addresses)
        .delay_syncs(SLOW_SYNC)
        .start_on(Some(machine));
    let (cluster, ()) = tokio::join!(start, create_early_token(&addresses));
    for node in cluster.nodes() {
        cluster.fault_control(node).delay_syncs(Duration::ZERO);
    }
    cluster
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: upgrades from the first release"]
async fn the_cluster_version_is_raised_with_both_releases_running() {
    let Some(old) = programs_of(FIRST_RELEASE) else { return };
    let folder = tempfile::tempdir().unwrap();
    let Some(library) = fault_library(folder.path(), "a cluster that is used during its creation") else {
        return;
    };
    let builder = Cluster::builder()
        .programs(&old)
        .default_timing()
        .shards(2)
        .router_flags("--trusted-proxy 127.0.0.0/8 --rate-limit 60/60s");
    let mut cluster = create_cluster_in_use(builder, 3, &library).await;
    if !has_fault_library(&cluster, "a cluster that is used during its creation") {
        return;
    }
    cluster.import(&first_release_catalogue()).await;
    let (ours, router_url) = (binaries::folder(), cluster.http_url());
    let version = |cluster: &Cluster| rotunda_json(cluster, &["cluster", "version"]);
    assert_eq!(version(&cluster)["cluster_version"], 3);
    cluster.until_replicas_agree().await;
    // Visitors buy before, during and after the change of version, because each release must read what the other one
    // wrote, in both formats.
    let offers = traffic::offers(&Visitor::new(&router_url), &day(2), &day(9)).await;
    let traffic = Traffic::start(&router_url, BUYERS, Behaviour::Everything, &offers[0], &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    cluster.restart_router_from(&router_url, &ours).await;
    for node in [1, 2] {
        cluster.restart_node_from(node, &ours);
        cluster.until_caught_up(node).await;
    }

    // The versions that a stopped node supports are unknown, so the change is refused.
    cluster.terminate(3);
    let finalize = ["cluster", "version", "finalize"];
    wait::until("a refusal that names node 3 alone", async || {
        let output = rotunda(&cluster, &finalize);
        let stderr = stderr_of(&output);
        assert!(!output.status.success(), "it was raised without node 3: {stderr}");
        let names_it = stderr.contains("nodes_behind") && stderr.contains("node 3 has not reported");
        let alone = !stderr.contains("node 1") && !stderr.contains("node 2");
        (names_it && alone).then_some(()).ok_or(stderr)
    })
    .await;
    assert_eq!(version(&cluster)["cluster_version"], 3);

    cluster.start_node_from(3, &old);
    cluster.until_caught_up(3).await;
    // 5 is the newest version that the first release supports. Without `--to` the command would request the newest that
    // any node supports.
    let to_5 = ["cluster", "version", "finalize", "--to", "5"];
    wait::until("a raised version", async || {
        let output = rotunda(&cluster, &to_5);
        let stderr = stderr_of(&output);
        output.status.success().then_some(()).ok_or(stderr)
    })
    .await;
    assert_eq!(version(&cluster)["cluster_version"], 5);
    let back = rotunda(&cluster, &["cluster", "version", "finalize", "--to", "4"]);
    let stderr = stderr_of(&back);
    assert!(
        !back.status.success() && stderr.contains("can only be raised"),
        "{stderr}"
    );

    until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    for (node, programs) in [(1, &old), (3, &ours)] {
        cluster.restart_node_from(node, programs);
        cluster.until_caught_up(node).await;
        until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    }

    let (status, refused) = place_order(&router_url, &offers[0]).await;
    assert_eq!((status, &refused["code"]), (409, &json!("nodes_behind")), "{refused:#}");

    // Newer versions are possible once no program of the first release runs.
    cluster.restart_node_from(1, &ours);
    cluster.until_caught_up(1).await;
    rotunda_stdout(&cluster, &finalize);
    assert_eq!(version(&cluster)["cluster_version"], Formats::OURS.newest);
    until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    let history = traffic.stop().await;
    cluster.until_replicas_agree().await;
    Audit::run(&mut cluster, &history).await.assert_sound();

    // Orders need the newest cluster version, and bundles another import. A node that restarts reads the new entries
    // from its log and its rows.
    cluster.import(MERIDIAN).await;
    let mut provider = PaymentProvider::plan(folder.path(), UNLIMITED);
    let shop = cluster.add_router_with(provider.router_flags()).await;
    provider.start(&shop, &[]).await;
    let buyers = Crowd::start(&Buyer::new(Visitor::new(&shop), provider.page().clone()), BUYERS, 1).await;
    buyers.until_more_orders(50).await.unwrap();
    cluster.restart_node_from(2, &ours);
    cluster.until_caught_up(2).await;
    buyers.stop().await.unwrap();
    cluster.until_replicas_agree().await;
    rotunda_stdout(&cluster, &["ledger", "verify"]);
}

/// Places an order for one place. Returns the status and the body of the response.
async fn place_order(router_url: &str, offer: &Offer) -> (u16, Value) {
    let line = json!({ "slot": offer.slot, "unit": offer.unit, "quantity": offer.min_quantity });
    let request = http()
        .post(format!("{router_url}/v1/orders"))
        .header("idempotency-key", "8e1d4b6a-0c57-4f39-9a2e-6b7c58d1f203")
        .json(&json!({ "venue": offer.venue, "lines": [line] }));
    let response = request.send().await.unwrap();
    (response.status().as_u16(), response.json().await.unwrap())
}
