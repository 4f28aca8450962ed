//! Tests that a failed Raft group ends its process. Each scenario therefore runs in a child process, which is this test
//! binary again with an environment variable. Without the code under test, the child would hang. The last tests are about
//! learners: an unwanted one is removed, and only a leader with a majority sends them its commit index.

#![allow(clippy::unwrap_used, reason = "tests")]

use std::fs::File;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures::future::BoxFuture;
use rotunda_grpc::dial::Tcp;
use rotunda_raft_storage::{
    Identity, Machine, MachineError, Payload, ReplicaNode, StateTxn, StateView, Store, StoreConfig, TypeConfig,
};

use super::{ChangeOutcome, Group, GroupContext, MapWatch, MemberSource, Wanted};
use crate::commit_lease::CommitLease;
use crate::config::{Checkpoints, Timing, raft_config};
use crate::critical_task::spawn_critical;
use crate::heartbeat_timer::HeartbeatTimer;
use crate::peer::{Caller, Peers};
use crate::{Clock, PeerBudget};

const SCENARIO: &str = "ROTUNDA_TEST_GROUP_STORY";
const DIR: &str = "ROTUNDA_TEST_GROUP_DIR";

const GROUP: u64 = 5;
const REPLICA: u64 = 17;
const SIGABRT: i32 = 6;

/// How long a child may run: far longer than it takes on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A state machine that fails in the way that the entry's text names, and otherwise counts entries.
#[derive(Default)]
struct FaultyMachine {
    applied: AtomicU64,
    panic_after_apply: bool,
}

impl Machine for FaultyMachine {
    fn load(&mut self, _state: &StateView) -> Result<(), MachineError> {
        Ok(())
    }

    fn apply(
        &mut self,
        _index: u64,
        payload: &Bytes,
        _txn: &mut StateTxn<'_>,
        _want_reply: bool,
    ) -> Result<Bytes, MachineError> {
        match payload.as_ref() {
            b"panic" => panic!("the state machine panicked on purpose"),
            b"nonsense" => return Err(MachineError::new("the entry makes no sense")),
            b"panic once applied" => self.panic_after_apply = true,
            _ => {}
        }
        self.applied.fetch_add(1, Ordering::Relaxed);
        Ok(Bytes::from_static(b"done"))
    }

    fn state_hash(&self) -> [u8; 16] {
        [0; 16]
    }

    fn on_applied(&mut self, _index: u64) {
        assert!(!self.panic_after_apply, "the state machine panicked after applying");
    }
}

/// The budget of a node with 64 MiB and one peer, and a clock that stands still.
pub(crate) struct TestHost;

impl PeerBudget for TestHost {
    fn bytes_per_peer(&self) -> usize {
        (64 << 20) / 40
    }

    fn bytes_per_replication(&self) -> usize {
        self.bytes_per_peer()
    }
}

impl Clock for TestHost {
    fn system_ms(&self) -> i64 {
        0
    }

    fn is_trusted(&self) -> bool {
        true
    }
}

/// A node without peers.
fn single_node(dir: &Path) -> GroupContext {
    let cluster = "test".to_owned();
    let identity = Identity {
        cluster: cluster.clone(),
        node: 1,
    };
    let timing = Timing {
        heartbeat_ms: 50,
        election_min_ms: 120,
        election_max_ms: 240,
    };
    let raft_config = raft_config(&cluster, &timing).unwrap();
    GroupContext {
        store: Store::open(StoreConfig::new(dir, identity)).unwrap(),
        peers: Peers::new(
            Caller {
                cluster: cluster.clone(),
                node: 1,
            },
            Tcp::shared(),
        ),
        budget: Arc::new(TestHost),
        wall: Arc::new(TestHost),
        checkpoints: Checkpoints::default(),
        heartbeat_timer: HeartbeatTimer::start(&raft_config),
        config: raft_config,
        stopping: Arc::new(AtomicBool::new(false)),
        transfers: crate::network::SnapshotTransfers::new(0),
    }
}

/// A group of one replica, which leads.
async fn leading_group(context: &GroupContext, machine: FaultyMachine) -> Arc<Group> {
    let group = Group::start(context, GROUP, REPLICA, [(REPLICA, 1)].into(), Box::new(machine))
        .await
        .unwrap();
    unless_stopped(group.bootstrap([(REPLICA, 1)].into()).await).await;
    while !group.leadership.leads() {
        let _ = tokio::time::timeout(Duration::from_millis(20), group.leadership.changed()).await;
    }
    group
}

/// Unwraps an answer of a group. If the group has stopped, its process is about to end. A panic here could come first
/// and look like a different failure, so this function waits for that end.
async fn unless_stopped<T, E: std::fmt::Debug>(answer: Result<T, E>) -> T {
    match answer {
        Ok(answer) => answer,
        Err(error) => {
            eprintln!("the group does not answer: {error:?}");
            std::future::pending().await
        }
    }
}

/// What a child process does: writes an entry, and then causes the failure that `scenario` names: `core` and `task` are
/// panics outside the state machine, `nothing` is none, and any other text becomes an entry for [`FaultyMachine`].
async fn run_scenario(scenario: &str, dir: &Path) {
    let group = leading_group(&single_node(dir), FaultyMachine::default()).await;
    let write = async |text: &'static str| {
        group
            .raft
            .client_write(Payload(Bytes::from_static(text.as_bytes())))
            .await
    };
    let answered = unless_stopped(write("a harmless entry").await).await;
    assert_eq!(answered.data.0.as_ref(), b"done");
    eprintln!("the group worked before the fault");
    match scenario {
        "core" => {
            let _ = group
                .raft
                .with_raft_state(|_| panic!("the core panicked on purpose"))
                .await;
        }
        "task" => spawn_critical("a task", async { panic!("the task panicked on purpose") }),
        "nothing" => return,
        entry => {
            let answer = group.raft.client_write(Payload(Bytes::from(entry.to_owned()))).await;
            eprintln!("answered: {answer:?}");
        }
    }
    // Nothing else ends this process: without the code under test it would stay, a node with a silent group.
    std::future::pending::<()>().await;
}

/// The entry point of the child process. Does nothing in an ordinary run of the tests.
#[test]
fn child() {
    let (Some(scenario), Some(dir)) = (std::env::var_os(SCENARIO), std::env::var_os(DIR)) else {
        return;
    };
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .unwrap();
    runtime.block_on(run_scenario(&scenario.to_string_lossy(), Path::new(&dir)));
    // Exit without waiting for the other threads.
    std::process::exit(0);
}

struct ChildExit {
    signal: Option<i32>,
    success: bool,
    stderr: String,
}

/// Runs a scenario in a child process with its data in `dir`, and returns how it ended.
fn run_child(scenario: &str, dir: &Path) -> ChildExit {
    let log = dir.join("log");
    let mut child = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "group::tests::child", "--nocapture", "--test-threads=1"])
        .env(SCENARIO, scenario)
        .env(DIR, dir.join("data"))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(File::create(&log).unwrap())
        .spawn()
        .unwrap();
    let deadline = Instant::now() + TIMEOUT;
    let status = loop {
        if let Some(status) = child.try_wait().unwrap() {
            break status;
        }
        if Instant::now() > deadline {
            child.kill().unwrap();
            child.wait().unwrap();
            panic!(
                "{scenario}: the process went on with a group that had stopped\n{}",
                std::fs::read_to_string(&log).unwrap()
            );
        }
        std::thread::sleep(Duration::from_millis(5));
    };
    ChildExit {
        signal: status.signal(),
        success: status.success(),
        stderr: std::fs::read_to_string(&log).unwrap(),
    }
}

/// Asserts that the process aborted itself, and named the group and the cause.
#[track_caller]
fn assert_aborted(end: &ChildExit, group_and_cause: [&str; 2]) {
    assert!(!end.success && end.signal == Some(SIGABRT), "{}", end.stderr);
    for text in group_and_cause {
        assert!(end.stderr.contains(text), "{text:?} is not in\n{}", end.stderr);
    }
}

#[test]
fn a_panic_in_apply_ends_the_process_at_every_start() {
    let dir = tempfile::tempdir().unwrap();
    let end = run_child("panic", dir.path());
    assert!(
        end.stderr.contains("the group worked before the fault"),
        "{}",
        end.stderr
    );
    let stopped = format!("Raft group {GROUP} (replica {REPLICA}) stopped");
    assert_aborted(&end, [&stopped, "the state machine panicked on purpose"]);
    assert!(!end.stderr.contains("answered: Ok"), "{}", end.stderr);
    // The entry is in the log and cannot be skipped.
    let again = run_child("nothing", dir.path());
    assert!(
        !again.stderr.contains("the group worked before the fault"),
        "{}",
        again.stderr
    );
    assert_aborted(&again, [&stopped, "the state machine panicked on purpose"]);
}

#[test]
fn a_panic_after_apply_ends_the_process_before_the_reply() {
    let dir = tempfile::tempdir().unwrap();
    let end = run_child("panic once applied", dir.path());
    let stopped = format!("Raft group {GROUP} (replica {REPLICA}) stopped");
    assert_aborted(&end, [&stopped, "the state machine panicked after applying"]);
    assert!(!end.stderr.contains("answered: Ok"), "{}", end.stderr);
}

#[test]
fn an_entry_that_cannot_be_applied_ends_the_process() {
    let dir = tempfile::tempdir().unwrap();
    let end = run_child("nonsense", dir.path());
    assert_aborted(&end, [&format!("of group {GROUP} failed"), "the entry makes no sense"]);
    assert!(!end.stderr.contains("answered: Ok"), "{}", end.stderr);
}

#[test]
fn a_panic_in_the_core_ends_the_process() {
    let dir = tempfile::tempdir().unwrap();
    let end = run_child("core", dir.path());
    let stopped = format!("Raft group {GROUP} (replica {REPLICA}) stopped");
    assert_aborted(&end, [&stopped, "the core panicked on purpose"]);
}

#[test]
fn a_panic_in_a_critical_task_ends_the_process() {
    let dir = tempfile::tempdir().unwrap();
    let end = run_child("task", dir.path());
    assert_aborted(&end, ["a task panicked", "the task panicked on purpose"]);
}

#[test]
fn a_healthy_group_does_not_end_the_process() {
    let dir = tempfile::tempdir().unwrap();
    let end = run_child("nothing", dir.path());
    assert!(end.success, "{}", end.stderr);
    assert!(
        end.stderr.contains("the group worked before the fault"),
        "{}",
        end.stderr
    );
}

/// A map without jobs that is always current.
#[derive(Clone)]
struct FixedMap(Wanted);

impl MapWatch for FixedMap {
    fn wanted(&mut self, _group: u64) -> Wanted {
        self.0.clone()
    }

    fn changed(&mut self) -> BoxFuture<'_, bool> {
        Box::pin(std::future::pending())
    }
}

impl MemberSource for FixedMap {
    fn watch(&self) -> Box<dyn MapWatch> {
        Box::new(self.clone())
    }

    fn confirm<'a>(&'a self, _group: u64, _members: &'a std::collections::BTreeSet<u64>) -> BoxFuture<'a, bool> {
        Box::pin(async { true })
    }

    fn record_outcome(&self, _group: u64, job: u64, _outcome: ChangeOutcome) {
        panic!("the map has no job {job}");
    }
}

/// The shard map may replace a learner that does not have the whole log yet. A change of voters alone would leave that
/// learner in the group.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unwanted_learner_is_removed_from_the_group() {
    let dir = tempfile::tempdir().unwrap();
    let group = leading_group(&single_node(dir.path()), FaultyMachine::default()).await;
    // The members cannot change before their initial set is committed.
    let founded = group.raft.client_write(Payload(Bytes::from_static(b"founded")));
    founded.await.unwrap();
    group
        .raft
        .add_learner(99, ReplicaNode { node: 9 }, false)
        .await
        .unwrap();
    let source = FixedMap(Wanted {
        replicas: [(REPLICA, 1)].into(),
        ..Wanted::default()
    });
    tokio::spawn(Arc::clone(&group).reconcile_members(Arc::new(source)));
    let is_removed = |metrics: &openraft::RaftMetrics<TypeConfig>| {
        let members = metrics.membership_config.membership();
        members.nodes().map(|(id, _)| *id).eq([REPLICA])
    };
    group
        .raft
        .wait(Some(TIMEOUT))
        .metrics(is_removed, "gone")
        .await
        .unwrap();
}

async fn until(what: &str, condition: impl Fn() -> bool) {
    let met = async {
        while !condition() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let met = tokio::time::timeout(Duration::from_secs(60), met).await;
    assert!(met.is_ok(), "waited in vain until {what}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_majority_sends_learners_no_commit_index() {
    let dir = tempfile::tempdir().unwrap();
    let group = leading_group(&single_node(dir.path()), FaultyMachine::default()).await;
    let founded = group.raft.client_write(Payload(Bytes::from_static(b"founded")));
    founded.await.unwrap();
    let (raft, lease) = (group.raft.clone(), CommitLease::of(&group.raft));
    for absent in [98, 99] {
        raft.add_learner(absent, ReplicaNode { node: 9 }, false).await.unwrap();
    }
    assert!(lease.covers(98));
    tokio::spawn(async move { raft.change_membership([REPLICA, 99], true).await.map(drop) });
    until("the lease has ended", || !lease.covers(98)).await;
    assert!(lease.covers(99), "these two are a majority");
    group.stop().await;
}
