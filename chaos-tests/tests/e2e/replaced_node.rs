//! A node loses its disk under load. It restarts empty and does not take part in any Raft group. After it is removed
//! and added again, it gets its data from the other nodes and votes. Nothing acknowledged is lost.

use std::process::Output;

use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::{Cluster, http};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::wait;

use crate::failover::until_sold;
use crate::operator::{json_of, stderr_of};
use crate::{VISITORS, selling_cluster};

/// Number of holds to wait for after each step of the replacement.
const SOLD: usize = 200;

/// Raft groups of the cluster: eight shards and the meta group, which stores the shard map.
const GROUPS: usize = 9;

async fn node(cluster: &Cluster, words: &[&str]) -> Output {
    cluster.run_node_command(words).await.unwrap()
}

/// Waits until the empty node is live but not ready, and logs the command that it waits for.
async fn until_waiting_for_removal(cluster: &Cluster, lost: u32) {
    wait::until("the blank node to wait", async || {
        let page = |page: &str| http().get(format!("http://{}/{page}", cluster.admin(lost))).send();
        let live = page("livez").await.map_err(|error| error.to_string())?;
        let ready = page("readyz").await.map_err(|error| error.to_string())?;
        let tail = cluster.process(lost).tail();
        match live.status().is_success()
            && ready.status() == 503
            && tail.contains(&format!("rotunda node remove {lost}"))
        {
            true => Ok(()),
            false => Err(tail),
        }
    })
    .await;
    let answers = cluster.statuses().await;
    assert!(
        answers.iter().all(|(id, _)| *id != lost),
        "an empty node must host no replicas"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: nodes are killed and restarted under load"]
async fn a_node_that_lost_its_disk_is_replaced() {
    let (mut cluster, hot, offers) = selling_cluster().await;
    let traffic = Traffic::start(&cluster.http_url(), VISITORS, Behaviour::Buying, &hot.offer, &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, SOLD).await;

    let lost = cluster.leader_of(hot.shard).await;
    let others: Vec<u32> = cluster.nodes().into_iter().filter(|id| *id != lost).collect();
    let running = node(&cluster, &["remove", &lost.to_string()]).await;
    assert_eq!(running.status.code(), Some(1));
    assert!(stderr_of(&running).contains("stop it first"), "{}", stderr_of(&running));

    cluster.kill(lost);
    std::fs::remove_dir_all(cluster.data(lost)).unwrap();
    cluster.start_node(lost);
    until_waiting_for_removal(&cluster, lost).await;
    until_sold(&mut cluster, &recorder, None, SOLD).await;

    // With another node down as well there is no quorum to remove it.
    cluster.kill(others[0]);
    let without_quorum = node(&cluster, &["remove", &lost.to_string()]).await;
    assert!(!without_quorum.status.success(), "removing a node must need a quorum");
    cluster.start_node(others[0]);
    cluster.until_caught_up(others[0]).await;

    let removed = json_of(&node(&cluster, &["remove", &lost.to_string()]).await);
    assert_eq!(removed["groups"].as_array().unwrap().len(), GROUPS, "{removed}");
    let again = json_of(&node(&cluster, &["remove", &lost.to_string()]).await);
    assert_eq!(again["done"], "removed");
    until_sold(&mut cluster, &recorder, None, SOLD).await;

    let addr = cluster.internal_tls().url(cluster.grpc(lost));
    let id = lost.to_string();
    let add = ["add", &id, "--addr", &addr];
    let interrupted = node(&cluster, &[&add[..], &["--wait", "0"]].concat()).await;
    assert!(
        interrupted.status.success() || stderr_of(&interrupted).contains("continues where it stopped"),
        "{}",
        stderr_of(&interrupted)
    );
    let added = json_of(&node(&cluster, &add).await);
    let states: Vec<&str> = added["groups"]
        .as_array()
        .unwrap()
        .iter()
        .map(|group| group["state"].as_str().unwrap())
        .collect();
    assert_eq!(states, ["votes"; GROUPS], "{added}");
    cluster.until_caught_up(lost).await;
    until_sold(&mut cluster, &recorder, None, SOLD).await;

    // The cluster now depends on the restored node: another node is killed, and sales continue with its vote.
    cluster.kill(others[0]);
    until_sold(&mut cluster, &recorder, None, SOLD).await;
    cluster.start_node(others[0]);
    cluster.until_caught_up(others[0]).await;
    // The node keeps its data over a restart.
    cluster.terminate(lost);
    cluster.start_node(lost);
    cluster.until_caught_up(lost).await;

    let history = traffic.stop().await;
    cluster.until_replicas_agree().await;
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!(
        "node {lost} lost its disk and was replaced, {VISITORS} visitors\n{audit}"
    ));
    audit.assert_sound();
}
