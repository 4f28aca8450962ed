//! Real nodes crash under load at failpoints. These are named places in the storage code at which a test can make the
//! process abort. There is one at each step of append, vote, apply, flush, purge, truncate, snapshot, install and
//! delete. After each crash the node restarts with the data on its disk. At the end the audit must find nothing lost and nothing sold
//! twice.
//!
//! These tests need nodes that are built with failpoints: `make failpoints` builds them and runs this test.
//! `raft-storage/src/tests/crash.rs` tests the same steps without a cluster and compares every read.

use std::collections::BTreeSet;
use std::os::unix::process::ExitStatusExt as _;
use std::time::Duration;

use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::wait;
use rotunda_history::Recorder;
use rotunda_protocol::client::ReplicaStatus;
use rotunda_protocol::proto::placement::{Mode, Settings};

use crate::failover::until_sold;
use crate::moves::{move_of, start_move};
use crate::{VISITORS, selling_cluster_of};

const SIGABRT: i32 = 6;
const HOLDS_BEFORE_FAULTS: usize = 300;
const HOLDS_AFTER_CRASH: usize = 10;

/// Timeout for steps that only happen at a checkpoint. A node makes a checkpoint every 30 s, once there is enough to
/// purge.
const CHECKPOINT_TIMEOUT: Duration = Duration::from_secs(150);

/// The node that crashes at nearly all steps. It keeps few log entries, so that it purges its log.
const VICTIM: u32 = 2;
/// This node keeps few log entries too, so that a follower that lags behind it needs a snapshot.
const PURGING_NODE: u32 = 1;
/// This node keeps all log entries, which the audit needs, and is never down for long.
const FULL_LOG_NODE: u32 = 3;
const FEW_LOG_ENTRIES: u64 = 64;

/// Few shards, so that each has many entries.
const SHARDS: u64 = 2;

struct CrashTest {
    cluster: Cluster,
    recorder: Recorder,
    /// The shard with the slot that more visitors want than any other.
    hot: u64,
    /// The steps at which nodes have crashed.
    crashed_at: Vec<String>,
}

impl CrashTest {
    /// Starts a stopped node that crashes at this step, after passing it `after` times.
    fn start_with_failpoint(&mut self, node: u32, step: &str, after: u64) {
        let actions = format!("{step}={after}*off->return");
        self.cluster.start_node_with(node, &[("FAILPOINTS", &actions)]);
    }

    /// Restarts a node so that it crashes at this step.
    async fn restart_with_failpoint(&mut self, node: u32, step: &str, after: u64) {
        self.cluster.kill(node);
        self.start_with_failpoint(node, step, after);
    }

    /// Waits until the node has crashed, and checks that it was at this step.
    async fn until_crashed(&mut self, node: u32, step: &str) {
        let what = format!("node {node} to die at {step}");
        wait::until_within(&what, CHECKPOINT_TIMEOUT, async || {
            self.cluster
                .has_exited(node)
                .then_some(())
                .ok_or_else(|| "it runs".to_owned())
        })
        .await;
        let end = self.cluster.until_exited(node);
        let log = &self.cluster.process(node).spec().log;
        let log_text = String::from_utf8_lossy(&std::fs::read(log).expect("a log")).into_owned();
        let last = log_text.lines().rev().find(|line| !line.is_empty()).unwrap_or_default();
        assert_eq!(end.signal(), Some(SIGABRT), "{end}: {last}");
        assert!(
            log_text
                .lines()
                .rev()
                .take(20)
                .any(|line| line == format!("failpoint {step} reached: abort")),
            "{what}: its last message was {last}"
        );
        self.crashed_at.push(step.to_owned());
    }

    /// Checks that the other nodes sell, then restarts the node.
    async fn recover(&mut self, node: u32) {
        until_sold(&mut self.cluster, &self.recorder, None, HOLDS_AFTER_CRASH).await;
        self.cluster.start_node(node);
        self.cluster.until_caught_up(node).await;
    }

    /// Crashes the victim at a step that happens by itself under load, and restarts it.
    async fn crash_under_load(&mut self, step: &str, after: u64) {
        self.restart_with_failpoint(VICTIM, step, after).await;
        self.until_crashed(VICTIM, step).await;
        self.recover(VICTIM).await;
    }

    async fn replica(&self, node: u32) -> Result<ReplicaStatus, String> {
        let replicas = self.cluster.replicas_of(self.hot).await;
        let found = replicas.into_iter().find(|(id, _)| *id == node);
        found
            .map(|(_, replica)| replica)
            .ok_or_else(|| format!("no status of node {node}"))
    }

    /// Transfers the leadership of the hot shard to a node, repeatedly until it succeeds. A node with a failpoint may
    /// crash because of it.
    async fn transfer_leadership_to(&mut self, node: u32) {
        let hot = self.hot;
        let what = format!("node {node} to lead shard {hot}");
        wait::until(&what, async || {
            // After a crash there may be no leader, so this does not wait for one.
            let leads = self.replica(node).await.is_ok_and(|replica| replica.role == "leader");
            if leads || self.cluster.has_exited(node) {
                return Ok(());
            }
            let deadline = tokio::time::Instant::now() + Duration::from_secs(2);
            let transfer = self.cluster.client().transfer_leader(hot, node, deadline).await;
            Err(format!("{transfer:?}"))
        })
        .await;
    }

    /// A node votes for itself when it is asked to take over the leadership.
    async fn crash_while_voting(&mut self, step: &str) {
        self.restart_with_failpoint(VICTIM, step, 0).await;
        self.transfer_leadership_to(VICTIM).await;
        self.until_crashed(VICTIM, step).await;
        self.recover(VICTIM).await;
    }

    /// A leader without live followers has entries that no other node has. When the others continue without it, it has
    /// to truncate them.
    async fn crash_while_truncating(&mut self, step: &str) {
        self.restart_with_failpoint(VICTIM, step, 0).await;
        self.cluster.until_caught_up(VICTIM).await;
        self.transfer_leadership_to(VICTIM).await;
        for other in [PURGING_NODE, FULL_LOG_NODE] {
            self.cluster.kill(other);
        }
        wait::until("entries that only one node has", async || {
            let replica = self.replica(VICTIM).await?;
            if replica.last_log > replica.committed {
                Ok(())
            } else {
                Err(format!("{} of {}", replica.committed, replica.last_log))
            }
        })
        .await;
        self.cluster.pause(VICTIM);
        for other in [PURGING_NODE, FULL_LOG_NODE] {
            self.cluster.start_node(other);
        }
        until_sold(&mut self.cluster, &self.recorder, None, HOLDS_AFTER_CRASH).await;
        self.cluster.resume(VICTIM);
        self.until_crashed(VICTIM, step).await;
        self.recover(VICTIM).await;
    }

    /// Stops the victim until the purging node leads and has purged entries that the victim lacks.
    async fn fall_behind(&mut self) {
        if !self.cluster.has_exited(VICTIM) {
            self.cluster.kill(VICTIM);
        }
        let last = self.replica(FULL_LOG_NODE).await.map_or(0, |replica| replica.last_log);
        let what = format!("node {PURGING_NODE} to purge shard {} beyond {last}", self.hot);
        wait::until_within(&what, CHECKPOINT_TIMEOUT, async || {
            let replica = self.replica(PURGING_NODE).await?;
            if replica.purged > last {
                Ok(())
            } else {
                Err(format!("purged {} of {}", replica.purged, replica.applied))
            }
        })
        .await;
        self.transfer_leadership_to(PURGING_NODE).await;
    }

    /// The victim needs a snapshot after its restart, and crashes while it installs it.
    async fn crash_while_installing(&mut self, step: &str) {
        self.fall_behind().await;
        self.start_with_failpoint(VICTIM, step, 0);
        self.until_crashed(VICTIM, step).await;
        self.recover(VICTIM).await;
    }

    /// A leader builds a snapshot as soon as it has purged entries that a follower needs, even if that follower is
    /// down. So its failpoint is set only after that.
    async fn crash_while_sending(&mut self, step: &str) {
        self.fall_behind().await;
        self.restart_with_failpoint(PURGING_NODE, step, 0).await;
        self.transfer_leadership_to(PURGING_NODE).await;
        self.cluster.start_node(VICTIM);
        self.until_crashed(PURGING_NODE, step).await;
        self.recover(PURGING_NODE).await;
        self.cluster.until_caught_up(VICTIM).await;
    }

    /// The victim deletes its replica of the hot shard after a move to the `spare` node. Then the replica moves back.
    async fn crash_while_deleting(&mut self, step: &str, spare: u32) {
        self.restart_with_failpoint(VICTIM, step, 0).await;
        self.cluster.until_caught_up(VICTIM).await;
        start_move(&mut self.cluster, move_of(self.hot, VICTIM, spare)).await;
        self.until_crashed(VICTIM, step).await;
        self.recover(VICTIM).await;
        let job = start_move(&mut self.cluster, move_of(self.hot, spare, VICTIM)).await;
        self.cluster.until_job_ended(job).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs nodes built with failpoints: make failpoints"]
async fn a_crash_at_any_failpoint_loses_nothing() {
    let builder = Cluster::builder()
        .shards(SHARDS)
        .keep_log_entries_of(PURGING_NODE, FEW_LOG_ENTRIES)
        .keep_log_entries_of(VICTIM, FEW_LOG_ENTRIES);
    let (cluster, hot, offers) = selling_cluster_of(builder).await;
    // The test chooses the leaders itself.
    let settings = Settings {
        leaders: Some(Mode::Off.into()),
        ..Settings::default()
    };
    cluster.set_placement(settings).await;
    // Visitors release their holds, because this test takes minutes and some places must remain.
    let traffic = Traffic::start(
        &cluster.http_url(),
        VISITORS,
        Behaviour::HoldAndRelease,
        &hot.offer,
        &offers,
    );
    let recorder = traffic.recorder().clone();
    let mut test = CrashTest {
        cluster,
        recorder,
        hot: hot.shard,
        crashed_at: Vec::new(),
    };
    until_sold(&mut test.cluster, &test.recorder, None, HOLDS_BEFORE_FAULTS).await;

    for (step, after) in [
        ("append.queued", 20),
        ("append.before_sync", 20),
        ("append.synced", 20),
        ("append.marked", 20),
        ("apply.before_write", 20),
        ("apply.written", 20),
        ("apply.answered", 20),
        ("flush.before", 0),
        ("flush.done", 0),
        ("purge.before_sync", 0),
        ("purge.synced", 0),
    ] {
        test.crash_under_load(step, after).await;
    }
    for step in ["vote.queued", "vote.before_sync", "vote.synced"] {
        test.crash_while_voting(step).await;
    }
    for step in ["truncate.before_sync", "truncate.synced"] {
        test.crash_while_truncating(step).await;
    }
    for step in [
        "snapshot.begun",
        "snapshot.rows_written",
        "snapshot.flushed",
        "descriptor.before_sync",
        "descriptor.synced",
        "install.loaded",
        "install.deleted",
    ] {
        test.crash_while_installing(step).await;
    }
    for step in ["snapshot.built", "snapshot.chunk_read"] {
        test.crash_while_sending(step).await;
    }
    let spare = test.cluster.add_node("").await;
    for step in [
        "delete.before_sync",
        "delete.synced",
        "delete.rows_removed",
        "delete.flushed",
    ] {
        test.crash_while_deleting(step, spare).await;
    }

    until_sold(&mut test.cluster, &test.recorder, None, HOLDS_BEFORE_FAULTS).await;
    let history = traffic.stop().await;
    let audit = Audit::run(&mut test.cluster, &history).await;
    let steps: BTreeSet<&String> = test.crashed_at.iter().collect();
    print_uncaptured(format!(
        "nodes crashed at {} steps, {VISITORS} visitors: {}\n{audit}",
        steps.len(),
        test.crashed_at.join(", ")
    ));
    audit.assert_sound();
    assert_eq!(steps.len(), 29, "a node must have crashed at every step");
}
