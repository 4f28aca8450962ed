//! The only node that can be elected in the meta group has the newest voters in its log, but not in its shard map. It
//! must take their addresses from the log.

use std::time::Duration;

use rotunda_protocol::client::{ClusterClient, ReplicaStatus};
use rotunda_sim::cluster::SimCluster;
use rotunda_sim::elastic::plan::Topology;
use rotunda_sim::net::Net;
use tokio::time::Instant;

use super::nodes::{CLIENT_HOST, connect, deadline, found, in_simulated_time, until};

const VENUE: &str = "lisbon";

/// Waits until this many nodes answer, their logs of the meta group are equally long, and each meets the condition.
async fn until_replicas(what: &str, client: &ClusterClient, count: usize, condition: fn(&ReplicaStatus) -> bool) {
    until(what, async || {
        let nodes = client.node_status(deadline()).await.into_iter();
        let replicas = nodes.flat_map(|(_, status)| status.map(|status| status.replicas).unwrap_or_default());
        let replicas: Vec<_> = replicas.filter(|replica| replica.shard == 0).collect();
        let agrees = |replica: &ReplicaStatus| replica.last_log == replicas[0].last_log && condition(replica);
        replicas.len() == count && replicas.iter().all(agrees)
    })
    .await;
}

/// Five nodes, of which only node 3 still has power. It was down while nodes 4 and 5 were added, and has received those
/// entries from a leader without a majority, which sends no commit index. Its log also has the entry of [`VENUE`].
/// Nodes 4 and 5 lack that entry, so they cannot win its vote.
async fn cluster_with_unapplied_voters() -> SimCluster {
    let topology = Topology {
        spares: 2,
        ..Topology::default()
    };
    let (mut cluster, client) = found(3, topology).await;
    cluster.kill(3);
    for node in [4, 5] {
        cluster.install(node, vec![1]);
        client.add_node(node, &Net::address(node), deadline()).await.unwrap();
    }
    let is_settled = |replica: &ReplicaStatus| replica.voters.len() == 5 && replica.applied == replica.last_log;
    until_replicas("nodes 4 and 5 vote", &client, 4, is_settled).await;

    [2, 4, 5].into_iter().for_each(|node| cluster.lose_power(node));
    let (slugs, soon) = ([VENUE.to_owned()], Instant::now() + Duration::from_secs(1));
    client.assign_venues("museums", &slugs, soon).await.unwrap_err();
    until_replicas("node 1 has no majority", &client, 1, |replica| replica.role != "leader").await;
    cluster.start(3);
    until_replicas("node 3 has the log of node 1", &client, 2, |_| true).await;
    cluster.lose_power(1);
    cluster
}

/// Nodes 1 and 2 have complete maps. They return last, so that node 3 needs the votes of both new nodes.
async fn assert_recovery(mut cluster: SimCluster) {
    let client = connect(3, cluster.net().dial(CLIENT_HOST));
    client.ready(deadline()).await.unwrap();
    let known: Vec<u32> = client.map().nodes().iter().map(|node| node.id).collect();
    assert_eq!(known, [1, 2, 3], "the map of node 3 must lack the new voters");

    [4, 5].into_iter().for_each(|node| cluster.start(node));
    let has_venue = async || client.map().venue(VENUE).is_some();
    until("node 3 is elected and commits its log", has_venue).await;
    [1, 2].into_iter().for_each(|node| cluster.start(node));
    let is_applied = |replica: &ReplicaStatus| replica.applied == replica.last_log;
    until_replicas("all nodes have applied the log", &client, 5, is_applied).await;
    client.read_point(1, deadline()).await.unwrap();
}

#[test]
fn all_nodes_lose_power_before_one_has_applied_the_newest_voters() {
    in_simulated_time(async {
        let mut cluster = cluster_with_unapplied_voters().await;
        cluster.lose_power(3);
        cluster.start(3);
        assert_recovery(cluster).await;
    });
}

/// The addresses used to be read only when a node started.
#[test]
fn a_running_node_loses_its_leader_before_it_has_applied_the_newest_voters() {
    in_simulated_time(async { assert_recovery(cluster_with_unapplied_voters().await).await });
}
