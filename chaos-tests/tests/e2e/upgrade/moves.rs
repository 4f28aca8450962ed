//! A cluster that the first release has founded moves replicas once its version is raised, and not before. Its router
//! is of the first release all the time.

use rotunda_chaos::audit::Audit;
use rotunda_chaos::balancer::Balancer;
use rotunda_chaos::binaries::{self, FIRST_RELEASE};
use rotunda_chaos::cluster::{Cluster, OPERATOR};
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::visitor::Visitor;
use rotunda_chaos::wait;
use rotunda_history::Recorder;
use rotunda_protocol::proto::placement::Step;
use rotunda_protocol::version::PLACEMENT;

use super::catalogue::first_release_catalogue;
use super::{BUYERS, HOLDS_PER_STEP, programs_of};
use crate::failover::until_sold;
use crate::moves::{deadline, move_of, start_move};
use crate::{HOT_VENUE, selling_cluster_with};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: upgrades from the first release"]
async fn replicas_move_after_the_upgrade_while_an_old_router_sells() {
    let Some(old) = programs_of(FIRST_RELEASE) else { return };
    let builder = Cluster::builder().programs(&old).default_timing().nodes(4).shards(2);
    let (mut cluster, hot, offers) = selling_cluster_with(builder, &first_release_catalogue()).await;
    for node in cluster.nodes() {
        cluster.restart_node_from(node, &binaries::folder());
        cluster.until_caught_up(node).await;
    }
    let (recorder, balancer) = (Recorder::default(), Balancer::over(cluster.http_urls()));
    let (visitor, behaviour) = (|| Visitor::behind(&balancer), Behaviour::HoldAndRelease);
    let traffic = Traffic::start_as(recorder.clone(), visitor, None, BUYERS, behaviour, &hot.offer, &offers);

    let replicas = cluster.replicas_of(hot.shard).await;
    let is_free = |node: &u32| replicas.iter().all(|(host, _)| host != node);
    let free = cluster.nodes().into_iter().find(is_free).unwrap();
    let request = move_of(hot.shard, cluster.leader_of(hot.shard).await, free);
    let refused = cluster.client().move_replica(request, OPERATOR, deadline()).await;
    let refusal = refused.unwrap_err().to_string();
    assert!(refusal.contains("rotunda cluster version finalize"), "{refusal}");

    wait::until("the new cluster version", async || {
        let raised = cluster
            .client()
            .raise_version(Some(PLACEMENT), OPERATOR, deadline())
            .await;
        raised.map_err(|error| error.to_string())
    })
    .await;
    let job = start_move(&mut cluster, request).await;
    assert_eq!(cluster.until_job_ended(job).await.step(), Step::Done);
    until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_PER_STEP).await;
    // The old router must also cope with a node that leaves.
    let leaving = cluster.leader_of(hot.shard).await;
    cluster.leave(&[leaving]).await.unwrap();
    cluster.until_left(leaving).await;
    until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_PER_STEP).await;

    let history = traffic.stop().await;
    Audit::run(&mut cluster, &history).await.assert_sound();
    let (failed, shown) = balancer.failures();
    assert_eq!(failed, 0, "requests failed:\n{}", shown.join("\n"));
}
