//! Tests how callers are answered when openraft's leader refuses a log entry.

#![allow(clippy::unwrap_used, reason = "tests")]

use rotunda_protocol::rejection::RejectionKind;

use super::*;
use crate::context::tests::single_node;
use crate::shards::machine::BookingMachine;

/// If the outcome were reported as unknown, each booking during a handover would become a 504, which its caller has to
/// resolve.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_refused_before_append_is_answered_not_leader() {
    let dir = tempfile::tempdir().unwrap();
    let context = single_node(dir.path());
    let progress = Arc::<AppliedProgress>::default();
    let machine = BookingMachine::new(Arc::clone(&context.budget), Arc::clone(&progress));
    let started = context.start_group(5, 17, [(17, 1)].into(), Box::new(machine));
    let group = started.await.unwrap();
    group.bootstrap([(17, 1)].into()).await.unwrap();
    while !group.leadership.leads() {
        let _ = tokio::time::timeout(Duration::from_millis(20), group.leadership.changed()).await;
    }
    let batcher = Batcher {
        shard: group.id,
        proposer: group.proposer(),
        leadership: Arc::clone(&group.leadership),
        progress,
        wall: context.wall.clone(),
        store: context.store.clone(),
    };
    let submitter = batcher.spawn();
    // Read this from the core, since the metrics lag behind the log.
    let last = async || {
        group
            .core_for_tests()
            .with_raft_state(|state| state.log_ids.last().copied())
            .await
            .unwrap()
    };
    let before = last().await;
    assert!(before.is_some());
    // Replica 99 does not exist, so no replica takes over. Until one does, the leader accepts no writes.
    group.core_for_tests().trigger().transfer_leader(99).await.unwrap();
    let refused = submitter.propose(Bytes::from_static(b"any command")).await.unwrap_err();
    assert_eq!(refused.kind, RejectionKind::NotLeader, "{refused}");
    assert!(group.leadership.leads());
    assert_eq!(last().await, before);
}
