//! A learner that still hears a leader without a majority must not take its state for fresh.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_learner_cut_off_together_with_its_leader_becomes_stale() {
    let (cluster, directory) = (TestCluster::default(), tempfile::tempdir().unwrap());
    cluster.start(directory.path()).await;
    let [first, learner] = [1, 3].map(|node| Arc::clone(&cluster.nodes.lock()[&node]));
    first.bootstrap([(1, 1), (2, 2)].into()).await.unwrap();
    let node = rotunda_raft_storage::ReplicaNode { node: 3 };
    while cluster.leader(0).await.raft.add_learner(3, node, false).await.is_err() {
        sleep(Duration::from_millis(1)).await;
    }
    let until_staleness = async |is_reached: fn(Duration) -> bool| {
        let reached = async {
            while !learner.staleness().is_some_and(is_reached) {
                sleep(Duration::from_millis(5)).await;
            }
        };
        let reached = tokio::time::timeout(Duration::from_secs(60), reached).await;
        assert!(reached.is_ok(), "the staleness is {:?}", learner.staleness());
    };
    until_staleness(|age| age < Duration::from_secs(1)).await;
    assert!(!learner.is_voter());

    cluster.lost.lock().extend([(1, 2), (2, 1)]);
    until_staleness(|age| age > Duration::from_secs(1)).await;
    cluster.lost.lock().clear();
    until_staleness(|age| age < Duration::from_secs(1)).await;
}
