//! The first import reaches a new cluster before all founders have registered which versions they support.

use std::time::Duration;

use rotunda_protocol::client::ClusterClient;
use rotunda_protocol::version::{Formats, INITIAL_VERSION};
use rotunda_sim::cluster::SimCluster;
use rotunda_sim::elastic::plan::Topology;
use tokio::time::sleep;

use super::nodes::{deadline, in_simulated_time, start};

/// A founded cluster whose node 3 is cut off and has not registered.
async fn cluster_with_late_founder() -> (SimCluster, ClusterClient) {
    let (cluster, client) = start(3, Topology::default());
    // The client learns the nodes from the first map, so this ends right after the founding.
    let is_founded = async || {
        let nodes = client.node_status(deadline()).await;
        nodes.iter().any(|(node, status)| node.id == 3 && status.is_ok())
    };
    while !is_founded().await {
        sleep(Duration::from_millis(1)).await;
    }
    cluster.net().isolate(3, true);
    sleep(Duration::from_secs(5)).await;
    assert_eq!(client.map().node(3).unwrap().version, "", "node 3 must not register");
    (cluster, client)
}

/// Assigns a venue, and returns the cluster's version after that.
async fn import(client: &ClusterClient) -> u32 {
    let slugs = ["lisbon".to_owned()];
    let map = client.assign_venues("museums", &slugs, deadline()).await.unwrap();
    map.cluster_version()
}

/// The import used to keep the cluster at the oldest version, without orders.
#[test]
fn the_first_import_waits_until_a_new_cluster_has_the_newest_version() {
    in_simulated_time(async {
        let (cluster, client) = cluster_with_late_founder().await;
        let reconnect = async {
            sleep(Duration::from_secs(1)).await;
            cluster.net().isolate(3, false);
        };
        let (version, ()) = tokio::join!(import(&client), reconnect);
        assert_eq!(version, Formats::OURS.newest);
    });
}

#[test]
fn the_first_import_succeeds_although_a_founder_stays_away() {
    in_simulated_time(async {
        let (_cluster, client) = cluster_with_late_founder().await;
        assert_eq!(import(&client).await, INITIAL_VERSION);
    });
}
