//! Tests of replicas that join, stop and are deleted while their node runs. If stopping a group ended the process, as a
//! failed core does, it would end this test program.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::future::pending;
use std::io::ErrorKind;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::StreamExt as _;
use rotunda_booking::codec;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Query;
use rotunda_protocol::proto::booking::WatchRequest;
use rotunda_protocol::rejection::RejectionKind;
use rotunda_protocol::version::PLACEMENT;
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::{GroupId, ReplicaNode};
use tokio::sync::mpsc;

use crate::context::NodeContext;
use crate::context::tests::single_node;
use crate::grpc::change_streams::ChangeStreams;
use crate::meta::map::ShardRecord;
use crate::shards::batcher::{ReplyTo, Submission};
use crate::shards::shard::ShardError;
use crate::shards::{Shard, Shards};

const SHARD: u64 = 5;
const VENUE: VenueNo = VenueNo(1);
const WATCH: WatchRequest = WatchRequest {
    shard: SHARD,
    epoch: 1,
    venue: VENUE.0,
    from_index: u64::MAX,
};

async fn until(what: &str, condition: impl Fn() -> bool) {
    let met = async {
        while !condition() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let met = tokio::time::timeout(Duration::from_secs(60), met).await;
    assert!(met.is_ok(), "waited in vain until {what}");
}

fn operation() -> Operation {
    Operation::Expire { limit: 1 }
}

/// An empty replica that waits for a leader.
async fn joining_shard(context: &NodeContext, replica: u64) -> Arc<Shard> {
    let record = ShardRecord {
        epoch: 1,
        replicas: vec![(replica, 1)],
    };
    Shard::start(context, SHARD, &record).await.unwrap()
}

/// The only replica of its shard, which has applied one command.
async fn leading_shard(context: &NodeContext, replica: u64) -> Arc<Shard> {
    let shard = joining_shard(context, replica).await;
    shard.group.bootstrap([(replica, 1)].into()).await.unwrap();
    until("it leads", || shard.group.leadership.leads()).await;
    shard.propose(VENUE, operation()).await.unwrap();
    shard
}

fn rejection_kind<T>(answer: Result<T, ShardError>) -> Option<RejectionKind> {
    match answer {
        Err(ShardError::Rejected(rejection)) => Some(rejection.kind),
        _ => None,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_shard_sends_callers_on_and_is_dropped_and_may_come_back() {
    let dir = tempfile::tempdir().unwrap();
    let (context, shards) = (single_node(dir.path()), Shards::default());
    context.store.raise_format(PLACEMENT).await.unwrap();
    let budget_users = Arc::strong_count(&context.budget);
    let (_switch, stop) = StopSignal::channel();
    for replica in [17, 18, 19] {
        let shard = leading_shard(&context, replica).await;
        assert_eq!(shard.progress.commands(), 1);
        shards.insert(Arc::clone(&shard));
        let owned = Arc::clone(&shard);
        shard.group.spawn_task("a task".to_owned(), async move {
            let _shard = owned;
            pending::<()>().await;
        });
        let mut changes = ChangeStreams::default()
            .open(&WATCH, &shards, &stop)
            .unwrap()
            .into_inner();
        let mut rows = shard.group.rows_at(0, shard.blocking).await.unwrap().chunks;

        shards.remove(SHARD).unwrap().stop().await;
        shard.stop().await;
        assert!(shards.rpc_handlers().get(SHARD).is_none());
        // A stream that is polled while its shard stops names that as its reason.
        if let Some(last) = changes.next().await {
            assert!(last.unwrap_err().message().contains("leaving"));
            assert!(changes.next().await.is_none());
        }
        assert_eq!(rows.next().await.unwrap().unwrap_err().kind(), ErrorKind::NotFound);
        let proposed = shard.propose(VENUE, operation()).await;
        assert_eq!(rejection_kind(proposed), Some(RejectionKind::NotLeader));
        let read = shard.linearizable().await.unwrap_err();
        assert_eq!((read.kind, read.leader_node), (RejectionKind::NotLeader, None));

        context.store.delete_group(GroupId(SHARD), replica).await.unwrap();
        let answer = shard.answer(&Query::Venue { venue: VENUE });
        assert_eq!(rejection_kind(answer), Some(RejectionKind::NotHere));

        let (group, progress) = (Arc::downgrade(&shard.group), Arc::downgrade(&shard.progress));
        drop(shard);
        until("the group is dropped", || Weak::strong_count(&group) == 0).await;
        // The state machine has the progress and the budget, to which it returns its key filter when it is dropped.
        until("the machine is dropped", || Weak::strong_count(&progress) == 0).await;
        until("the budget is released", || {
            Arc::strong_count(&context.budget) == budget_users
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_command_in_flight_is_answered_when_its_shard_stops() {
    const COMMANDS: usize = 20;
    let dir = tempfile::tempdir().unwrap();
    let shard = leading_shard(&single_node(dir.path()), 17).await;
    // A second voter that never answers, so that nothing is committed any more.
    let raft = shard.group.core_for_tests().clone();
    raft.add_learner(99, ReplicaNode { node: 9 }, false).await.unwrap();
    tokio::spawn(async move { raft.change_membership([17, 99], false).await.map(drop) });
    until("it needs the second voter", || shard.group.voters() == 2).await;

    let command = codec::encode_command(&Command {
        key: None,
        fingerprint: 0,
        venue: VENUE,
        actor: None,
        operation: operation(),
    });
    let (identity, _) = codec::check_command(&command).unwrap();
    let (places, mut replies) = mpsc::channel(COMMANDS);
    for call in 0..COMMANDS as u64 {
        let reply = ReplyTo::Stream {
            call,
            place: places.clone().try_reserve_owned().unwrap(),
            reservation: None,
        };
        let (command, traced) = (command.clone(), None);
        shard.submit(&identity, Submission { command, reply, traced });
        tokio::task::yield_now().await;
    }
    shard.stop().await;
    drop((shard, places));
    for _ in 0..COMMANDS {
        let rejection = replies.recv().await.unwrap().reply.result.unwrap_err();
        let is_retried = matches!(rejection.kind, RejectionKind::NotLeader | RejectionKind::Unknown);
        assert!(is_retried, "{rejection}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_joining_replica_answers_nothing_from_its_state() {
    let dir = tempfile::tempdir().unwrap();
    let (shard, shards) = (joining_shard(&single_node(dir.path()), 17).await, Shards::default());
    shards.insert(Arc::clone(&shard));
    let (_switch, stop) = StopSignal::channel();
    let refused = ChangeStreams::default().open(&WATCH, &shards, &stop).err().unwrap();
    assert_eq!(refused.code(), tonic::Code::Unavailable);
    let read = shard.linearizable().await.unwrap_err();
    assert_eq!(read.kind, RejectionKind::NotLeader);
    let proposed = shard.propose(VENUE, operation()).await;
    assert_eq!(rejection_kind(proposed), Some(RejectionKind::NotLeader));
    assert_eq!(shard.group.staleness(), None);
    shard.stop().await;
}
