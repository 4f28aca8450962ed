//! Tests of how the client bypasses silent, frozen and killed nodes, and of what it returns if it cannot.

use std::time::Duration;

use rotunda_protocol::client::{ClientConfig, ClientError, ClusterClient};
use rotunda_protocol::rejection::Rejection;
use tokio::time::Instant;

use crate::fake::{Action, Cluster, FakeNode, Latch, answered, command, rejected, venue_query};
use crate::{NO_TIMEOUT, client, client_of_leader_1, far_deadline, near_deadline, wait_until};

#[tokio::test]
async fn a_leader_that_does_not_answer_is_bypassed_before_the_deadline() {
    let cluster = Cluster::start();
    let client = client_of_leader_1(&cluster, Duration::from_millis(100)).await;
    cluster.node(1).on_command(|_| Action::Nothing);
    cluster.node(2).leads(8);
    cluster.node(3).rejects(Rejection::not_leader(Some(2)));
    assert_eq!(client.submit(&command(1), far_deadline()).await.unwrap().reply.index, 8);
    assert_eq!(cluster.node(1).commands_seen(), 1);

    client.submit(&command(2), far_deadline()).await.unwrap();
    assert_eq!(
        cluster.node(1).commands_seen(),
        1,
        "the next call goes directly to the new leader"
    );
}

#[tokio::test]
async fn a_late_reply_of_a_slow_leader_counts_and_the_command_is_not_sent_to_it_twice() {
    let cluster = Cluster::start();
    let client = client_of_leader_1(&cluster, Duration::from_secs(1)).await;
    let latch = Latch::default();
    let held = latch.clone();
    cluster
        .node(1)
        .on_command(move |_| Action::ReplyAfter(held.clone(), 77));
    let submitting = tokio::spawn(async move { client.submit(&command(1), far_deadline()).await });
    // The other nodes still name node 1 as the leader: it is slow, not dead.
    wait_until("the others are asked", || {
        cluster.node(2).commands_seen() + cluster.node(3).commands_seen() > 2
    })
    .await;
    let tried = cluster.node(1).commands_seen();
    latch.open();
    assert_eq!(submitting.await.unwrap().unwrap().reply.index, 77);
    assert_eq!(tried, 1);
}

#[tokio::test]
async fn keep_alive_detects_a_frozen_leader() {
    let cluster = Cluster::start();
    // The attempt's own timeout never expires here: the unanswered ping ends it.
    let client = client_of_leader_1(&cluster, NO_TIMEOUT).await;
    let latch = Latch::default();
    let held = latch.clone();
    cluster.node(1).on_command(move |_| Action::Freeze(held.clone()));
    cluster.node(2).leads(8);
    cluster.node(3).rejects(Rejection::not_leader(Some(2)));
    let result = client.submit(&command(1), far_deadline()).await;
    latch.open();
    assert_eq!(result.unwrap().reply.index, 8);
}

#[tokio::test]
async fn a_killed_leader_is_bypassed() {
    let mut cluster = Cluster::start();
    let client = client_of_leader_1(&cluster, NO_TIMEOUT).await;
    cluster.nodes[0].kill();
    let submitting = tokio::spawn(async move { client.submit(&command(1), far_deadline()).await });
    wait_until("the others are asked", || {
        cluster.node(2).commands_seen() + cluster.node(3).commands_seen() > 2
    })
    .await;
    cluster.node(3).leads(8);
    assert_eq!(submitting.await.unwrap().unwrap().reply.index, 8);
}

#[tokio::test]
async fn a_deadline_while_the_leader_is_silent_leaves_the_outcome_unknown() {
    let cluster = Cluster::start();
    let client = client_of_leader_1(&cluster, Duration::from_millis(50)).await;
    cluster.node(1).on_command(|_| Action::Nothing);
    assert_eq!(
        client.submit(&command(1), near_deadline()).await,
        Err(ClientError::Unknown)
    );
}

#[tokio::test]
async fn a_proposal_that_lost_its_quorum_leaves_the_outcome_unknown() {
    let cluster = Cluster::start();
    for id in 1..=3 {
        cluster.node(id).rejects(Rejection::unknown("lost the quorum"));
    }
    let client = client(&cluster, NO_TIMEOUT).await;
    assert_eq!(
        client.submit(&command(1), near_deadline()).await,
        Err(ClientError::Unknown)
    );
}

#[tokio::test]
async fn if_no_replica_accepts_the_call_it_has_no_effect() {
    let mut cluster = Cluster::start();
    let client = client_of_leader_1(&cluster, NO_TIMEOUT).await;
    cluster.nodes.iter_mut().for_each(FakeNode::kill);
    // While the nodes are dying, a command may still reach a stream. After that nothing is sent at all.
    let give_up = far_deadline();
    while client.submit(&command(1), near_deadline()).await == Err(ClientError::Unknown) {
        assert!(
            Instant::now() < give_up,
            "the client never reports that nothing was done"
        );
    }
    assert_eq!(
        client.submit(&command(2), near_deadline()).await,
        Err(ClientError::Unavailable)
    );
    assert_eq!(
        client.query(&venue_query(), None, near_deadline()).await,
        Err(ClientError::Unavailable)
    );
}

#[tokio::test]
async fn a_client_without_any_node_returns_unavailable() {
    let mut cluster = Cluster::start();
    let seeds = cluster.seeds();
    cluster.nodes.iter_mut().for_each(FakeNode::kill);
    let client = ClusterClient::connect(ClientConfig {
        seeds,
        ..ClientConfig::default()
    });
    assert_eq!(client.ready(near_deadline()).await, Err(ClientError::Unavailable));
    assert_eq!(
        client.submit(&command(1), near_deadline()).await,
        Err(ClientError::Unavailable)
    );
    assert_eq!(client.map().version(), 0);
}

#[tokio::test]
async fn a_query_bypasses_a_dead_and_a_failing_node() {
    let mut cluster = Cluster::start();
    cluster.nodes[0].kill();
    cluster
        .node(2)
        .on_query(|_| Err(tonic::Status::unavailable("shutting down")));
    cluster.node(3).on_query(|_| Ok(answered(1)));
    let client = client(&cluster, NO_TIMEOUT).await;
    for _ in 0..5 {
        client.query(&venue_query(), None, far_deadline()).await.unwrap();
    }
}

#[tokio::test]
async fn a_query_that_takes_longer_than_an_attempt_is_still_answered() {
    let cluster = Cluster::start();
    let client = client_of_leader_1(&cluster, Duration::from_millis(300)).await;
    // The leader answers only after the client has turned to another node, and it answers only once.
    let (asked, is_asked) = std::sync::mpsc::sync_channel(1);
    let mut is_asked = Some(is_asked);
    cluster.node(1).on_query(move |_| match is_asked.take() {
        Some(is_asked) => is_asked
            .recv()
            .map(|()| answered(7))
            .map_err(|_| tonic::Status::aborted("")),
        None => Err(tonic::Status::invalid_argument("the query was begun again")),
    });
    for node in [2, 3] {
        let asked = asked.clone();
        cluster.node(node).on_query(move |_| {
            let _ = asked.try_send(());
            Ok(rejected(&Rejection::not_leader(Some(1))))
        });
    }
    let answer = client.query(&venue_query(), None, far_deadline()).await.unwrap();
    assert_eq!(answer.index, 7);
}
