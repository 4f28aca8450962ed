//! Tests of leadership handovers: which replica takes over, and what happens when it does not.

use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;

use super::*;

/// A founded group, its leader, and the ids of the other two replicas, the higher id last.
async fn elect_leader(cluster: &TestCluster, directory: &std::path::Path) -> (Arc<Group>, u64, u64) {
    cluster.start(directory).await;
    let first = Arc::clone(&cluster.nodes.lock()[&1]);
    first.bootstrap(NODES.into()).await.unwrap();
    let leader = cluster.leader(0).await;
    let written = write(&leader).await;
    cluster.wait_until_idle(&leader, written).await;
    let others: Vec<u64> = (1..=3).filter(|replica| *replica != leader.replica).collect();
    (leader, others[0], others[1])
}

impl TestCluster {
    /// Drops the requests that this replica sends, and if it is `dead` also those that it should receive.
    fn drop_messages(&self, replica: u64, dead: bool) {
        let node = replica as u32;
        for (_, other) in NODES.into_iter().filter(|(_, other)| *other != node) {
            self.lost.lock().insert((node, other));
            if dead {
                self.lost.lock().insert((other, node));
            }
        }
    }
}

/// Returns once `replica` has not answered the leader for as long as its lease lasts.
async fn wait_until_silent(leader: &Group, replica: u64) {
    loop {
        let metrics = leader.raft.metrics().borrow_watched().clone();
        let answered = metrics.heartbeat.unwrap()[&replica].unwrap();
        if answered.elapsed() > Duration::from_millis(240) {
            return;
        }
        sleep(Duration::from_millis(5)).await;
    }
}

/// In an idle shard all logs are equally long, so a dead replica can only be recognized by its silence.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leadership_is_handed_to_a_live_replica() {
    let (cluster, directory) = (TestCluster::default(), tempfile::tempdir().unwrap());
    let (old, lives, dies) = elect_leader(&cluster, directory.path()).await;
    cluster.drop_messages(dies, true);
    wait_until_silent(&old, dies).await;
    assert!(!old.transfer_to(dies).await);
    assert!(old.leadership.leads(), "nothing has changed");
    assert!(old.hand_over_leadership().await);
    assert_eq!(cluster.leader(old.replica).await.replica, lives);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_leads_again_when_its_successor_is_not_elected() {
    let (cluster, directory) = (TestCluster::default(), tempfile::tempdir().unwrap());
    let (old, mute, dies) = elect_leader(&cluster, directory.path()).await;
    cluster.drop_messages(dies, true);
    // The mute replica answers, but its requests for votes are lost.
    cluster.drop_messages(mute, false);
    assert!(!old.transfer_to(mute).await);
    write(&old).await;
    assert!(old.leadership.leads());
    assert_eq!(old.successor(), None, "the mute replica is not tried again soon");
}
