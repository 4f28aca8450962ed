//! What operators and visitors see in an outage and before one: in `rotunda status`, in the metrics that alerts use, in
//! `/readyz`, and in responses of the API. The tests lose a quorum, replace a machine in the natural order (the new one
//! joins first), and remove a node so that shards have too few replicas.

use rotunda_chaos::cluster::{Cluster, MERIDIAN, TIMING, http};
use rotunda_chaos::process::{CommandSpec, Process};
use rotunda_chaos::visitor::Visitor;
use rotunda_chaos::{binaries, ports, traffic, wait};
use rotunda_metrics::{Metric, node as metrics};
use rotunda_tls::authority::{AUTHORITY_DAYS, Holder};
use rotunda_tls::identity::Role;
use serde_json::Value;

use crate::day;
use crate::operator::{rotunda, rotunda_json, stderr_of, stdout_of};

/// Number of Raft groups: eight shards, and the meta group, which stores the shard map.
const GROUPS: usize = 9;

fn status(cluster: &Cluster) -> Value {
    rotunda_json(cluster, &["status"])
}

/// Waits until the verdict of `rotunda status` contains all of these texts.
async fn until_verdict(cluster: &Cluster, words: &[&str]) -> Value {
    wait::until(&format!("a verdict with {words:?}"), async || {
        let status = status(cluster);
        let verdict = status["verdict"].as_str().unwrap();
        match words.iter().all(|word| verdict.contains(word)) {
            true => Ok(status),
            false => Err(verdict.to_owned()),
        }
    })
    .await
}

/// Values of a gauge of a node, one for each group.
async fn gauge(cluster: &Cluster, node: u32, metric: &Metric) -> Result<Vec<f64>, String> {
    let page = cluster.node_metrics(node).await?;
    let values = page.lines().filter_map(|line| {
        let (_, value) = line.strip_prefix(metric.name)?.strip_prefix('{')?.split_once("} ")?;
        value.parse().ok()
    });
    Ok(values.collect())
}

async fn until_gauge(cluster: &Cluster, node: u32, metric: &Metric, wanted: f64) {
    wait::until(&format!("{} of node {node} to be {wanted}", metric.name), async || {
        let values = gauge(cluster, node, metric).await?;
        let fit = values.len() == GROUPS && values.iter().all(|value| (value - wanted).abs() < 0.5);
        if fit { Ok(()) } else { Err(format!("{values:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lost_quorum_is_reported_everywhere() {
    let mut cluster = Cluster::builder()
        .router_flags("--probe-interval 500ms --probe-timeout 1s")
        .start()
        .await;
    cluster.import(MERIDIAN).await;
    cluster.until_replicas_agree().await;
    let offers = traffic::offers(&Visitor::new(&cluster.http_url()), &day(2), &day(3)).await;
    let well = until_verdict(&cluster, &["WELL: 8 of 8 shards can be booked"]).await;
    assert_eq!(
        (&well["well"], &well["troubles"]),
        (&true.into(), &Value::Array(Vec::new()))
    );
    assert_eq!(rotunda(&cluster, &["status", "--check"]).status.code(), Some(0));
    until_gauge(&cluster, 1, &metrics::RAFT_HAS_LEADER, 1.0).await;

    cluster.kill(3);
    // The shards that node 3 has led cannot be booked until they have elected a leader.
    let degraded = [
        "NOT WELL: node 3 has not answered since",
        "have 2 of 3 replicas",
        "8 of 8 shards can be booked",
    ];
    let at_risk = until_verdict(&cluster, &degraded).await;
    let verdict = at_risk["verdict"].as_str().unwrap();
    assert!(verdict.ends_with("8 of 8 shards can be booked"), "{at_risk:#}");
    // The command is refused immediately instead of after its timeout.
    let drained = rotunda(&cluster, &["node", "drain", "1", "--timeout", "3600"]);
    assert_eq!(drained.status.code(), Some(1));
    assert!(
        stderr_of(&drained).contains("node 3 does not answer"),
        "{}",
        stderr_of(&drained)
    );

    // A venue whose shard is led by the node that will lose its majority.
    let led_by_1 = at_risk["shards"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|shard| shard["leader"] == 1);
    let venues: Vec<&Value> = led_by_1.flat_map(|shard| shard["venues"].as_array().unwrap()).collect();
    let offer = offers
        .iter()
        .find(|offer| venues.iter().any(|venue| **venue == offer.venue.as_str()));
    let offer = offer.expect("a venue that node 1 leads");

    cluster.kill(2);
    let unavailable = [
        "8 shards and the meta group have no majority",
        "0 of 8 shards can be booked",
    ];
    let without_quorum = until_verdict(&cluster, &unavailable).await;
    assert!(
        without_quorum["shards"]
            .as_array()
            .unwrap()
            .iter()
            .all(|shard| shard["leader"].is_null()),
        "{without_quorum:#}"
    );
    assert!(without_quorum["meta"]["leader"].is_null(), "{without_quorum:#}");
    let check = rotunda(&cluster, &["status", "--check"]);
    assert_eq!(check.status.code(), Some(1), "{}", stdout_of(&check));
    assert!(
        stdout_of(&check).starts_with("NOT WELL: ") && stdout_of(&check).lines().count() < 24,
        "{}",
        stdout_of(&check)
    );
    until_gauge(&cluster, 1, &metrics::RAFT_HAS_LEADER, 0.0).await;
    until_gauge(&cluster, 1, &metrics::RAFT_IS_LEADER, 0.0).await;
    let ready = http()
        .get(format!("http://{}/readyz?verbose", cluster.admin(1)))
        .send()
        .await
        .unwrap();
    assert_eq!(ready.status(), 503);
    let ready = ready.text().await.unwrap();
    assert_eq!(ready.matches("[-] shard").count(), 8, "{ready}");

    // The error says that the shard is unavailable, not that it is overloaded. The first request may have been
    // proposed, so its outcome is unknown.
    wait::until("a response that says that the shard is unavailable", async || {
        let hold = Visitor::new(&cluster.http_url())
            .send(&offer.hold(offer.min_quantity))
            .await;
        let answer = hold.map_err(|error| format!("{error:?}"))?.json();
        assert_ne!(answer["code"], "overloaded", "{answer}");
        let detail = answer["detail"].as_str().unwrap_or_default();
        match answer["code"] == "unavailable" && detail.contains("no majority of its replicas responds") {
            true => Ok(()),
            false => Err(answer.to_string()),
        }
    })
    .await;

    cluster.start_node(2);
    cluster.start_node(3);
    until_verdict(&cluster, &["WELL: 8 of 8 shards can be booked"]).await;
    until_gauge(&cluster, 1, &metrics::RAFT_HAS_LEADER, 1.0).await;
}

/// Starts an empty fourth node that was not part of the initial cluster.
fn start_fourth_node(cluster: &Cluster) -> (Process, String) {
    let role = Role::Node(4);
    let made = cluster
        .internal_tls()
        .authority()
        .add(&Holder::Process(role.clone()), &[], AUTHORITY_DAYS);
    made.unwrap();
    let files = cluster.internal_tls().files(&role);
    let (grpc, admin) = (ports::free(), ports::free());
    let url = cluster.internal_tls().url(grpc);
    let data = cluster.folder().join("node-4");
    let mut arguments: Vec<String> = format!(
        "--node-id 4 --cluster chaos --data {} --grpc {grpc} --admin {admin} --shards 8 --replication 3 {TIMING} --exit-with-parent \
         --peer 4={url} --tls-ca {} --tls-cert {} --tls-key {}",
        data.display(),
        files.ca.display(),
        files.cert.display(),
        files.key.display()
    )
    .split_whitespace()
    .map(str::to_owned)
    .collect();
    for node in cluster.nodes() {
        arguments.extend([
            "--peer".to_owned(),
            format!("{node}={}", cluster.internal_tls().url(cluster.grpc(node))),
        ]);
    }
    let spec = CommandSpec {
        name: "node 4".to_owned(),
        program: binaries::path("rotunda-node"),
        arguments,
        environment: Vec::new(),
        log: cluster.folder().join("node-4.log"),
    };
    (Process::start(spec), url)
}

/// The different sets of nodes that host a shard.
fn placements(status: &Value) -> std::collections::BTreeSet<Vec<u64>> {
    let shards = status["shards"].as_array().unwrap().iter();
    shards
        .map(|shard| {
            let replicas = shard["replicas"].as_array().unwrap().iter();
            let mut nodes: Vec<u64> = replicas.map(|replica| replica["node"].as_u64().unwrap()).collect();
            nodes.sort_unstable();
            nodes
        })
        .collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replacing_a_machine_keeps_three_replicas() {
    let mut cluster = Cluster::builder()
        .router_flags("--probe-interval 500ms --probe-timeout 1s")
        .start()
        .await;
    until_verdict(&cluster, &["WELL: 8 of 8 shards can be booked"]).await;
    let (_fourth, url) = start_fourth_node(&cluster);
    let added = cluster.run_node_command(&["add", "4", "--addr", &url]).await.unwrap();
    assert!(added.status.success(), "{}", stderr_of(&added));
    assert_eq!(
        placements(&status(&cluster)),
        [vec![1, 2, 3]].into(),
        "shards with three replicas must not move"
    );

    let drained = rotunda(&cluster, &["node", "drain", "3"]);
    assert!(drained.status.success(), "{}", stderr_of(&drained));
    cluster.terminate(3);
    let removed = cluster.run_node_command(&["remove", "3"]).await.unwrap();
    assert!(removed.status.success(), "{}", stderr_of(&removed));
    assert_eq!(
        stderr_of(&removed).matches("warning").count(),
        0,
        "{}",
        stderr_of(&removed)
    );
    let well = until_verdict(&cluster, &["WELL: 8 of 8 shards can be booked"]).await;
    assert_eq!(
        placements(&well),
        [vec![1, 2, 4]].into(),
        "node 4 must have replaced node 3"
    );
    until_gauge(&cluster, 1, &metrics::RAFT_VOTERS, 3.0).await;
    until_gauge(&cluster, 1, &metrics::RAFT_VOTERS_WANTED, 3.0).await;

    // One node can be stopped safely now. While it is stopped, draining another one is refused.
    let drained = rotunda(&cluster, &["node", "drain", "1"]);
    assert!(drained.status.success(), "{}", stderr_of(&drained));
    cluster.terminate(1);
    until_verdict(&cluster, &["node 1 has not answered", "8 of 8 shards can be booked"]).await;
    let next = rotunda(&cluster, &["node", "drain", "2"]);
    assert_eq!(next.status.code(), Some(1), "{}", stdout_of(&next));
    cluster.start_node(1);
    until_verdict(&cluster, &["WELL: 8 of 8 shards can be booked"]).await;

    // After its restart node 1 leads nothing. The other nodes lead its shards as well, so the crash of one of them
    // would affect more venues. `balance` distributes the leaders again.
    let balanced = cluster.run_node_command(&["balance"]).await.unwrap();
    assert!(balanced.status.success(), "{}", stderr_of(&balanced));
    let balanced: Value = serde_json::from_slice(&balanced.stdout).unwrap();
    let leads = balanced["leads"]
        .as_object()
        .unwrap()
        .values()
        .map(|leads| leads.as_u64().unwrap());
    let (min, max) = (leads.clone().min().unwrap(), leads.max().unwrap());
    assert!(max - min <= 1, "{balanced}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_that_leaves_too_few_replicas_warns_with_a_remedy() {
    let mut cluster = Cluster::builder().router_flags("--probe-interval 500ms").start().await;
    cluster.kill(3);
    std::fs::remove_dir_all(cluster.data(3)).unwrap();
    cluster.start_node(3);
    let blank = until_verdict(&cluster, &["node 3 has an empty disk and waits"]).await;
    assert_eq!(
        (&blank["nodes"][2]["blank"], &blank["nodes"][2]["live"]),
        (&true.into(), &false.into())
    );

    // An operator may forget to remove the node first.
    let url = cluster.internal_tls().url(cluster.grpc(3));
    let early = cluster
        .run_node_command(&["add", "3", "--addr", &url, "--wait", "3600"])
        .await
        .unwrap();
    assert_eq!(early.status.code(), Some(1));
    assert!(
        stderr_of(&early).contains("data that is lost")
            && stderr_of(&early).contains("next: rotunda node remove 3 --seed https://"),
        "{}",
        stderr_of(&early)
    );

    let removed = cluster.run_node_command(&["remove", "3"]).await.unwrap();
    assert!(removed.status.success(), "{}", stderr_of(&removed));
    assert!(
        stderr_of(&removed).contains("8 shards have only 2 of 3 replicas")
            && stderr_of(&removed).contains("rotunda node add 3"),
        "{}",
        stderr_of(&removed)
    );
    let short = until_verdict(&cluster, &["have 2 of 3 replicas"]).await;
    assert_eq!(short["well"], false);
    assert!(short["troubles"].to_string().contains("rotunda node add"), "{short:#}");
    until_gauge(&cluster, 1, &metrics::RAFT_VOTERS, 2.0).await;
    until_gauge(&cluster, 1, &metrics::RAFT_VOTERS_WANTED, 3.0).await;
    let drained = rotunda(&cluster, &["node", "drain", "1"]);
    assert_eq!(drained.status.code(), Some(1));
    assert!(
        stderr_of(&drained).contains("no majority without node 1"),
        "{}",
        stderr_of(&drained)
    );

    let added = cluster.run_node_command(&["add", "3", "--addr", &url]).await.unwrap();
    assert!(added.status.success(), "{}", stderr_of(&added));
    until_verdict(&cluster, &["WELL: 8 of 8 shards can be booked"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn status_lists_routers_and_refused_connections_are_explained() {
    let mut cluster = Cluster::builder().nodes(1).shards(1).start().await;
    let second = cluster.add_router().await;
    let shown = status(&cluster);
    let routers = ["routers", "other_routers"]
        .map(|field| shown[field].as_array().unwrap().clone())
        .concat();
    let http_urls: Vec<&str> = routers.iter().map(|router| router["http"].as_str().unwrap()).collect();
    assert_eq!(
        http_urls,
        [cluster.http_url(), second],
        "the queried router comes first"
    );

    let grpc = cluster.grpc(1);
    let remove = |seed: String| rotunda(&cluster, &["node", "remove", "9", "--seed", &seed]);
    let plain = remove(format!("http://{grpc}"));
    assert_eq!(plain.status.code(), Some(3));
    assert!(
        stderr_of(&plain).contains(&format!("{grpc} requires TLS")),
        "{}",
        stderr_of(&plain)
    );
    let without_certificate = remove(format!("https://{grpc}"));
    assert_eq!(without_certificate.status.code(), Some(2));
    assert!(
        stderr_of(&without_certificate).contains("requires a client certificate"),
        "{}",
        stderr_of(&without_certificate)
    );
    let closed = remove(format!("http://{}", ports::free()));
    assert_eq!(closed.status.code(), Some(3));
    assert!(stderr_of(&closed).contains("refused"), "{}", stderr_of(&closed));
}
