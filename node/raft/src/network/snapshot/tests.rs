//! Tests of snapshots between nodes in this process. Tests that compare times pause the clock.

#![allow(clippy::unwrap_used, reason = "tests")]

mod cluster;

use std::collections::BTreeSet;
use std::time::Duration;

use rotunda_raft_storage::GroupId;
use tokio::time::sleep;

use self::cluster::{
    Condition, KEPT_ENTRIES, TestNode, catch_up, has_caught_up, nodes, purged, until, write, write_until_purged,
};
use super::RESUME_WITHIN;
use crate::network::transfers::URGENT_TURNS;

/// Bytes per second.
const RATE: u64 = 20_000;

/// Size of a shard, and how long its snapshot takes at [`RATE`].
const SHARD: u64 = 20 * RATE;
const COPY_TIME: Duration = Duration::from_secs(SHARD / RATE);

#[track_caller]
fn assert_about(took: Duration, expected: Duration) {
    let range = expected.mul_f64(0.9)..expected.mul_f64(1.2);
    assert!(range.contains(&took), "{took:?} instead of {expected:?}");
}

/// Whether the node's disk has rows of the group, installed or not.
fn has_rows(node: &TestNode, group: u64) -> bool {
    node.disk.groups().get(&GroupId(group)).is_some_and(|found| found.rows)
}

/// Number of snapshots of which the node got a chunk.
fn snapshots(node: &TestNode) -> usize {
    node.link.traffic.lock().snapshots.len()
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_keeps_the_lower_rate_of_both_nodes_and_reports_its_progress() {
    for rates in [[RATE, 0], [0, RATE], [4 * RATE, RATE]] {
        let [one, two] = nodes(rates);
        let leader = one.lead(1, SHARD).await;
        let learner = two.join(&leader).await;
        assert_about(catch_up(&leader, &learner).await, COPY_TIME);
        let (progress, bytes) = (one.progress(&learner), two.link.traffic.lock().bytes);
        assert_eq!((progress.sent, progress.total, progress.waiting), (bytes, bytes, false));
    }
}

/// A single chunk takes longer than either node waits for a message.
#[tokio::test(start_paused = true)]
async fn time_spent_throttled_is_no_silence() {
    let [one, two] = nodes([20, 0]);
    let leader = one.lead(1, 3_000).await;
    let learner = two.join(&leader).await;
    assert_about(catch_up(&leader, &learner).await, Duration::from_secs(150));
    assert_eq!(two.link.traffic.lock().calls, 1);
}

#[tokio::test(start_paused = true)]
async fn slow_fsyncs_on_either_node_halve_the_rate() {
    for slow in 0..2 {
        let nodes = nodes([RATE; 2]);
        let (leader, busy) = (nodes[0].lead(1, SHARD).await, nodes[slow].lead(2, 0).await);
        nodes[slow].disk.set_sync_latency(Duration::from_millis(80));
        let learner = nodes[1].join(&leader).await;
        let writes = async {
            loop {
                write(&busy, 0).await;
                sleep(Duration::from_secs(1)).await;
            }
        };
        tokio::select! {
            took = catch_up(&leader, &learner) => assert_about(took, 2 * COPY_TIME),
            () = writes => {}
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_snapshot_continues_where_the_receiver_is() {
    for (fault, seconds) in [(Condition::Down, 2), (Condition::Down, 40), (Condition::Frozen, 40)] {
        let [one, two] = nodes([RATE; 2]);
        let leader = one.lead(1, SHARD).await;
        let learner = two.join(&leader).await;
        one.until_half_is_sent(&learner).await;
        two.link.set(fault);
        // A new view would have these rows too.
        write(&leader, 10).await;
        sleep(Duration::from_secs(seconds)).await;
        // The frames that a frozen link holds are lost.
        two.link.set(Condition::Down);
        sleep(Duration::from_millis(10)).await;
        two.link.set(Condition::Up);
        catch_up(&leader, &learner).await;
        let traffic = two.link.traffic.lock();
        assert_eq!((traffic.snapshots.len(), traffic.calls), (1, 2), "{fault:?}");
        assert!(traffic.bytes < SHARD + SHARD / 10, "{} bytes", traffic.bytes);
    }
}

#[tokio::test]
async fn a_snapshot_arrives_over_tcp_connections_that_each_carry_only_a_part_of_it() {
    let [one, two] = nodes([1_000_000; 2]);
    let address = two.serve_behind_flaky_proxy(SHARD).await;
    one.context.peers.set_address(2, &address);
    let leader = one.lead(1, 2 * SHARD).await;
    let learner = two.join(&leader).await;
    catch_up(&leader, &learner).await;
    assert_eq!(
        two.link.traffic.lock().calls,
        0,
        "no call took the way without a socket"
    );
}

#[tokio::test(start_paused = true)]
async fn a_lost_answer_is_repeated_without_the_chunks() {
    let [one, two] = nodes([RATE; 2]);
    two.link.set(Condition::LosesAnswer);
    let leader = one.lead(1, SHARD).await;
    let learner = two.join(&leader).await;
    catch_up(&leader, &learner).await;
    let traffic = two.link.traffic.lock();
    assert_eq!((traffic.calls, traffic.bytes), (2, one.progress(&learner).total));
}

#[tokio::test(start_paused = true)]
async fn after_a_long_interruption_both_nodes_release_the_snapshot() {
    let [one, two] = nodes([RATE; 2]);
    let leader = one.lead(1, SHARD).await;
    let learner = two.join(&leader).await;
    one.until_half_is_sent(&learner).await;
    two.link.set(Condition::Down);
    let after_view = write(&leader, 1).await;
    sleep(RESUME_WITHIN / 2).await;
    assert!(has_rows(&two, 1));
    assert!(one.progress(&learner).sent > 0);
    sleep(RESUME_WITHIN).await;
    assert!(!has_rows(&two, 1));
    write_until_purged(&leader, after_view).await;
    assert_eq!(one.progress(&learner).sent, 0);
    two.link.set(Condition::Up);
    catch_up(&leader, &learner).await;
    assert_eq!(snapshots(&two), 2);
}

#[tokio::test(start_paused = true)]
async fn a_receiver_that_has_lost_its_chunks_gets_a_new_snapshot() {
    let [one, mut two] = nodes([RATE; 2]);
    let leader = one.lead(1, SHARD).await;
    let learner = two.join(&leader).await;
    one.until_half_is_sent(&learner).await;
    write(&leader, 10).await;
    two.restart_service();
    assert_about(catch_up(&leader, &learner).await, COPY_TIME);
    assert_eq!(snapshots(&two), 2);
}

#[tokio::test(start_paused = true)]
async fn a_node_of_the_first_release_gets_a_whole_snapshot_at_the_same_rate() {
    let [one, two] = nodes([RATE; 2]);
    two.link.set(Condition::FirstRelease);
    let leader = one.lead(1, SHARD).await;
    let learner = two.join(&leader).await;
    assert_about(catch_up(&leader, &learner).await, COPY_TIME);
    assert_eq!(two.link.traffic.lock().calls, 0);
}

#[tokio::test(start_paused = true)]
async fn a_stalled_call_to_a_node_of_the_first_release_is_repeated() {
    let [one, two] = nodes([RATE; 2]);
    two.link.set(Condition::FirstReleaseHangs);
    let leader = one.lead(1, SHARD).await;
    let learner = two.join(&leader).await;
    until("the first chunk", || one.progress(&learner).sent > 0).await;
    two.link.set(Condition::FirstRelease);
    assert!(catch_up(&leader, &learner).await > 2 * COPY_TIME);
}

#[tokio::test(start_paused = true)]
async fn nodes_that_all_send_to_each_other_take_turns() {
    let nodes = nodes([RATE; 3]);
    let mut leaders = Vec::new();
    for (group, (from, to)) in (1..).zip([(0, 1), (1, 0), (1, 2), (2, 1), (2, 0), (0, 2)]) {
        leaders.push((from, to, nodes[from].lead(group, SHARD / 4).await));
    }
    let mut moves = Vec::new();
    for (from, to, leader) in leaders {
        moves.push((from, to, nodes[to].join(&leader).await, leader));
    }
    let mut most_waiting = 0;
    until("all replicas", || {
        let (mut senders, mut receivers, mut waiting) = (BTreeSet::new(), BTreeSet::new(), 0);
        for (from, to, learner, _) in &moves {
            let progress = nodes[*from].progress(learner);
            waiting += usize::from(progress.waiting);
            if (1..progress.total).contains(&progress.sent) {
                assert!(senders.insert(from) && receivers.insert(to), "{from} to {to}");
            }
        }
        most_waiting = most_waiting.max(waiting);
        moves
            .iter()
            .all(|(_, _, learner, leader)| has_caught_up(leader, learner))
    })
    .await;
    assert!(most_waiting >= 3, "{most_waiting}");
    assert_eq!(nodes.iter().map(snapshots).sum::<usize>(), moves.len());
}

#[tokio::test(start_paused = true)]
async fn a_dead_or_paused_receiver_does_not_keep_the_turn() {
    for fault in [Condition::Down, Condition::Frozen] {
        let [one, two, three] = nodes([RATE; 3]);
        let (first, second) = (one.lead(1, SHARD).await, one.lead(2, SHARD).await);
        let stuck = two.join(&first).await;
        one.until_half_is_sent(&stuck).await;
        two.link.set(fault);
        let learner = three.join(&second).await;
        let took = catch_up(&second, &learner).await;
        assert!(took < 2 * COPY_TIME, "{fault:?}: {took:?}");
        two.link.set(Condition::Up);
        catch_up(&first, &stuck).await;
        assert_eq!(snapshots(&two), 1);
    }
}

/// More voters lag than a node has turns for them.
#[tokio::test(start_paused = true)]
async fn throttle_spares_lagging_voters() {
    let [one, two, three] = nodes([RATE; 3]);
    let mut lagging = Vec::new();
    for group in 2..URGENT_TURNS as u64 + 4 {
        let leader = one.lead(group, 0).await;
        let voter = two.join(&leader).await;
        catch_up(&leader, &three.join(&leader).await).await;
        catch_up(&leader, &voter).await;
        let voters = BTreeSet::from([1, 2, 3]);
        leader.raft.change_membership(voters, false).await.unwrap();
        voter.defer_elections(true);
        lagging.push((leader, voter));
    }
    for (leader, _) in &lagging {
        two.groups.remove(leader.id);
    }
    sleep(Duration::from_secs(60)).await;
    for (leader, _) in &lagging {
        write_until_purged(leader, write(leader, SHARD / cluster::ROW_BYTES).await + 1).await;
    }
    let (meta, large) = (one.lead(0, SHARD).await, one.lead(1, 4 * SHARD).await);
    let learner = two.join(&large).await;
    until("the learner's first chunk", || one.progress(&learner).sent > 0).await;
    let before = snapshots(&two);

    for (_, voter) in &lagging {
        two.groups.insert(voter.id, voter.rpc_handler.clone());
    }
    lagging.push((meta.clone(), two.join(&meta).await));
    let mut took = Duration::ZERO;
    for (leader, replica) in &lagging {
        took += catch_up(leader, replica).await;
    }
    assert!(took < COPY_TIME * 3 / 4, "{took:?}");
    assert_eq!(snapshots(&two) - before, lagging.len());
    assert!(!has_caught_up(&large, &learner));
}

#[tokio::test(start_paused = true)]
async fn slow_snapshot_neither_loops_nor_fills_the_log() {
    let [one, two, three] = nodes([RATE; 3]);
    let (ahead, leader) = (one.lead(1, SHARD).await, one.lead(2, SHARD).await);
    let first = three.join(&ahead).await;
    until("the first chunk", || one.progress(&first).sent > 0).await;

    // No entry is kept for a replica that waits for its turn.
    let learner = two.join(&leader).await;
    write_until_purged(&leader, write(&leader, 1).await + 10).await;
    assert!(one.progress(&learner).waiting);

    // Only the entries after its view are kept during the transfer. The disk is large, and 1 % of it is free.
    one.disk.set_bytes_left(Some(10 << 30));
    let before_view = write(&leader, 1).await;
    until("the learner's turn", || one.progress(&learner).sent > 0).await;
    while one.progress(&learner).sent < SHARD * 9 / 10 {
        write(&leader, 1).await;
        sleep(Duration::from_millis(250)).await;
    }
    assert_eq!(purged(&leader), before_view);
    catch_up(&leader, &learner).await;
    assert_eq!(snapshots(&two), 1);
    write_until_purged(&leader, write(&leader, 1).await - KEPT_ENTRIES).await;
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_that_the_log_outruns_on_a_full_disk_is_repeated_at_full_speed() {
    let [one, two] = nodes([RATE; 2]);
    let leader = one.lead(1, SHARD).await;
    let learner = two.join(&leader).await;
    until("the first chunk", || one.progress(&learner).sent > 0).await;
    one.disk.set_bytes_left(Some(1 << 30));
    write_until_purged(&leader, write(&leader, 1).await).await;
    let took = catch_up(&leader, &learner).await;
    assert!(took < COPY_TIME / 4, "{took:?}");
    assert_eq!(snapshots(&two), 2);
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_that_does_not_fit_is_refused_until_there_is_space() {
    let [one, two] = nodes([RATE; 2]);
    let leader = one.lead(1, SHARD).await;
    // Enough for the snapshot or its margin, but not for both.
    two.disk.set_bytes_left(Some((256 << 20) + SHARD / 2));
    let learner = two.join(&leader).await;
    sleep(Duration::from_secs(60)).await;
    let calls = two.link.traffic.lock().calls;
    assert!((3..20).contains(&calls), "{calls} attempts");
    assert_eq!(snapshots(&two), 0);

    // Something else fills the disk during the transfer.
    two.disk.set_bytes_left(None);
    one.until_half_is_sent(&learner).await;
    two.disk.set_bytes_left(Some(100 << 20));
    until("the refusal", || one.progress(&learner).sent == 0).await;
    assert!(!has_rows(&two, 1));

    two.disk.set_bytes_left(None);
    catch_up(&leader, &learner).await;
}

#[tokio::test(start_paused = true)]
async fn deleting_a_group_on_either_side_ends_its_transfer() {
    for deleted in 0..2 {
        let nodes = nodes([RATE; 2]);
        let [one, two] = &nodes;
        let (first, second) = (one.lead(1, 4 * SHARD).await, one.lead(2, SHARD).await);
        let replicas = [first.clone(), two.join(&first).await];
        one.until_half_is_sent(&replicas[1]).await;
        let (node, replica) = (&nodes[deleted], &replicas[deleted]);
        node.groups.remove(1);
        replica.stop().await;
        let store = &node.context.store;
        store.raise_format(rotunda_grpc::version::PLACEMENT).await.unwrap();
        store.delete_group(GroupId(1), replica.replica).await.unwrap();

        let learner = two.join(&second).await;
        let took = catch_up(&second, &learner).await;
        assert!(took < COPY_TIME * 3 / 2, "{took:?}");
        assert!(!has_rows(node, 1));
        assert_eq!(one.context.transfers.progress(1, 2).is_none(), deleted == 0);
    }
}
