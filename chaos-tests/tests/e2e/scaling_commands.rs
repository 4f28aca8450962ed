//! An operator grows and shrinks a cluster with the commands of `docs/scaling.md`, and backs it up while a replica
//! moves.

use std::collections::BTreeMap;
use std::process::Output;

use rotunda_chaos::cluster::{Cluster, MERIDIAN};
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::{ports, traffic, wait};
use rotunda_history::CommandKind;
use rotunda_protocol::proto::placement::Step;
use serde_json::{Value, json};

use crate::operator::{json_of, rotunda_json, rotunda_stdout, stderr_of, stdout_of};
use crate::{day, selling_cluster_of};

/// Runs a command that talks to the nodes. Its output is shown if the test fails.
async fn run(cluster: &Cluster, line: &str) -> Output {
    let words: Vec<&str> = line.split(' ').collect();
    let output = cluster.run_command(&words).await.unwrap();
    println!("$ rotunda {line}\n{}{}", stderr_of(&output), stdout_of(&output));
    output
}

/// Runs a command that must end with this exit code and print this text, on standard error if it fails.
async fn expect(cluster: &Cluster, line: &str, code: i32, text: &str) {
    let output = run(cluster, line).await;
    let printed = if code == 0 {
        stdout_of(&output)
    } else {
        stderr_of(&output)
    };
    assert_eq!(output.status.code(), Some(code), "rotunda {line}");
    assert!(printed.contains(text), "rotunda {line} did not print {text:?}");
}

async fn json(cluster: &Cluster, line: &str) -> Value {
    json_of(&run(cluster, &format!("{line} --output json")).await)
}

/// The field of each item of a list.
fn each(list: &Value, field: &str) -> Vec<Value> {
    let items = list.as_array().unwrap().iter();
    items.map(|item| item[field].clone()).collect()
}

/// Waits until `rotunda status` reports no problem at all, and returns its reply.
async fn until_untroubled(cluster: &Cluster) -> Value {
    wait::until("a status without problems", async || {
        let status = rotunda_json(cluster, &["status"]);
        match status["well"] == true && status["troubles"] == json!([]) {
            true => Ok(status),
            false => Err(format!("{status:#}")),
        }
    })
    .await
}

async fn count_offers(cluster: &Cluster) -> usize {
    traffic::offers(&Visitor::new(&cluster.http_url()), &day(2), &day(9))
        .await
        .len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_operator_grows_a_cluster_to_six_nodes_and_replaces_its_founders() {
    // With few places for shards, their number decides a node's load.
    let mut cluster = Cluster::builder().shards(4).node_flags("--max-shards 4").start().await;
    cluster.import(MERIDIAN).await;
    cluster.until_reported().await;
    let offers = count_offers(&cluster).await;

    expect(&cluster, "placement set --repair-after 10", 2, "10s or 10m").await;
    let set = "placement set --repair-after 1h30m --on-sale-rate off";
    expect(
        &cluster,
        set,
        0,
        "--replicas advise --repair-after 1h30m --imbalance-for 10m --on-sale-rate off",
    )
    .await;
    expect(&cluster, "node leave 3", 1, "shard").await;
    expect(&cluster, "node leave 9", 0, "Node 9 is not in the cluster").await;
    expect(&cluster, "jobs --all", 0, "No job is open").await;

    let node = cluster.start_new_node("");
    let add = format!("node add {node} --addr {}", cluster.node_url(node));
    expect(&cluster, &add, 0, "rotunda balance --once").await;
    cluster.until_reported().await;
    expect(&cluster, "balance --dry-run", 0, "-> 4").await;
    assert_eq!(
        json(&cluster, "jobs --all").await["jobs"],
        json!([]),
        "a dry run changes nothing"
    );

    expect(&cluster, "shard move 1 --from 4 --to 2", 1, "nothing was changed").await;
    for _ in 0..2 {
        expect(
            &cluster,
            "shard move 1 --from 1 --to 4",
            0,
            "has moved from node 1 to node 4",
        )
        .await;
    }
    let jobs = json(&cluster, "jobs --all").await;
    assert_eq!(
        each(&jobs["jobs"], "step"),
        ["done"],
        "the repeated command starts no job"
    );
    expect(&cluster, "jobs cancel 1", 1, "rotunda shard move 1 --from 4 --to 1").await;
    expect(&cluster, "jobs cancel 77", 1, "there is no job 77").await;

    let node = cluster.start_new_node("");
    let add = format!("node add {node} --addr {}", cluster.node_url(node));
    expect(&cluster, &add, 0, "votes").await;
    cluster.until_reported().await;
    let node = cluster.start_new_node("");
    let added = json(
        &cluster,
        &format!("node add {node} --addr {} --balance", cluster.node_url(node)),
    )
    .await;
    assert_eq!(
        added["groups"][0]["state"], "learns",
        "the meta group has five voters already"
    );
    // The exact numbers depend on how busy the nodes' processors are.
    let replicas = each(&added["balance"]["nodes"], "replicas");
    assert!(replicas.len() == 6 && !replicas.contains(&json!(0)), "{replicas:?}");
    expect(&cluster, "placement", 0, "learner").await;
    let status = until_untroubled(&cluster).await;
    let roles = each(&status["meta"]["replicas"], "role");
    assert_eq!(roles.iter().filter(|role| *role == "learner").count(), 1, "{status:#}");
    println!("{}", rotunda_stdout(&cluster, &["status", "--all"]));

    cluster.expect_to_leave(&[1, 2, 3]);
    expect(&cluster, "node leave 1 2,3 --wait 0", 0, "Nodes 1, 2 and 3 are leaving").await;
    let left = run(&cluster, "node leave 1 2 3").await;
    assert!(left.status.success());
    assert_eq!(each(&json(&cluster, "placement").await["nodes"], "id"), [4, 5, 6]);
    for node in 1..=3 {
        cluster.until_left(node).await;
    }
    expect(&cluster, "node leave 3 --cancel", 1, "rotunda node add 3").await;
    until_untroubled(&cluster).await;
    assert_eq!(count_offers(&cluster).await, offers);
}

/// Waits until node 4 receives the shard. Unless a job is open, this starts one.
async fn until_copying(cluster: &Cluster) {
    wait::until("the copy to begin", async || {
        let moved = cluster.run_command(&["shard", "move", "1", "--from", "1", "--to", "4", "--wait", "0"]);
        let (moved, jobs) = (moved.await?, cluster.placement().await?.jobs);
        match jobs
            .iter()
            .any(|job| job.step() == Step::Copying && job.bytes_copied > 0)
        {
            true => Ok(()),
            false => Err(format!("{} {jobs:?}", stderr_of(&moved))),
        }
    })
    .await;
}

/// Starts a cluster with one shard and a fourth node, and a job that copies the shard there too slowly to end. Also
/// returns the ids of the shard's bookings.
async fn cluster_with_slow_job() -> (Cluster, Vec<String>) {
    let builder = Cluster::builder().shards(1).keep_log_entries(1);
    let (mut cluster, hot, offers) = selling_cluster_of(builder.node_flags("--snapshot-rate 5kB")).await;
    let traffic = Traffic::start(&cluster.http_url(), 2, Behaviour::Buying, &hot.offer, &offers);
    cluster.add_node("").await;
    // Only a snapshot is throttled, and only a leader with a purged log sends one.
    wait::until("purged logs", async || {
        let replicas = cluster.replicas_of(hot.shard).await;
        match replicas.len() == 3 && replicas.iter().all(|(_, replica)| replica.purged > 0) {
            true => Ok(()),
            false => Err(format!("{replicas:?}")),
        }
    })
    .await;
    let history = traffic.stop().await;
    let holds = history.acknowledged(CommandKind::Hold);
    let bookings = holds.map(|(_, answer)| answer.json()["id"].as_str().unwrap().to_owned());
    let bookings: Vec<String> = bookings.collect();
    assert!(!bookings.is_empty());
    expect(&cluster, "shard move 1 --from 1 --to 4 --wait 0", 0, "Job 1 moves").await;
    until_copying(&cluster).await;
    (cluster, bookings)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: a backup is made while a replica moves"]
async fn a_replica_that_is_being_copied_is_no_fault_and_no_source_of_a_backup() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let (mut cluster, bookings) = cluster_with_slow_job().await;

    expect(&cluster, "shard move 1 --from 1 --to 4 --wait 1s", 1, "node 1 -> 4").await;
    expect(&cluster, "shard move 1 --from 2 --to 4", 1, "job 1").await;
    let status = until_untroubled(&cluster).await;
    let joining = &status["shards"][0]["replicas"][3];
    assert_eq!(
        (&joining["role"], &joining["joining"]),
        (&json!("learner"), &json!(true))
    );
    assert!(rotunda_stdout(&cluster, &["status", "--all"]).contains("(4 joins)"));

    let backup = json(&cluster, &format!("backup create --to {}", path("backups"))).await;
    let shard = &backup["backup"]["groups"][0];
    assert!(shard["group"] == 1 && shard["node"] != 4, "{shard}");

    expect(&cluster, "jobs cancel 1", 0, "Job 1 is cancelled").await;
    expect(&cluster, "jobs cancel 1", 0, "Job 1 is cancelled").await;
    let mut nodes = json(&cluster, "placement").await["shards"][0]["nodes"]
        .as_array()
        .unwrap()
        .clone();
    nodes.sort_by_key(Value::as_u64);
    assert_eq!(nodes, [1, 2, 3]);

    // A leave needs the same slow copy, so it can be cancelled too.
    expect(&cluster, "node leave 2 --wait 1s", 1, "node 2 still has 1 replica").await;
    expect(&cluster, "node leave 2 --cancel", 0, "Node 2 is staying").await;

    // Node 4 has a part of the shard, and its directory does not make a majority with node 3's.
    until_copying(&cluster).await;
    for node in cluster.nodes() {
        cluster.kill(node);
    }
    let (three, four) = (
        cluster.data(3).display().to_string(),
        cluster.data(4).display().to_string(),
    );
    let salvage = format!(
        "backup salvage --yes --data-dir {four} --data-dir {three} --to {}",
        path("salvaged")
    );
    let saved = rotunda_json(&cluster, &salvage.split(' ').collect::<Vec<_>>());
    let shard = &saved["taken"][1];
    assert!(shard["node"] == 3 && shard["complete"] == false, "{saved:#}");

    // The backup's map has an open job and four replicas of the shard. The restored cluster has neither.
    let addresses = BTreeMap::from([1, 2, 3].map(|id| (id, ports::free())));
    let nodes: String = addresses
        .iter()
        .map(|(id, at)| format!(" --node {id}=https://{at}"))
        .collect();
    let restore = format!(
        "backup restore --from {} --cluster new --into {}{nodes}",
        path("backups"),
        path("new")
    );
    rotunda_json(&cluster, &restore.split(' ').collect::<Vec<_>>());
    drop(cluster);
    let builder = Cluster::builder().shards(1).restored("new", &addresses);
    let mut restored = builder.data_dir(&folder.path().join("new")).start().await;
    restored.until_reported().await;
    let placement = json(&restored, "placement").await;
    assert_eq!((&placement["jobs"], &placement["warnings"]), (&json!([]), &json!([])));
    assert_eq!(each(&placement["nodes"], "replicas"), [1; 3]);
    let visitor = Visitor::new(&restored.http_url());
    for booking in bookings.iter().rev().take(20) {
        let answer = visitor.send(&Request::get(format!("/v1/bookings/{booking}"))).await;
        assert!(answer.as_ref().is_ok_and(|answer| answer.is_success()), "{answer:?}");
    }
}
