//! The settings that all groups of a node share. The node reads them from its flags and files, and checks them.

use std::sync::Arc;
use std::time::Duration;

pub use openraft::Config as RaftConfig;
use openraft::{ConfigError, SnapshotPolicy};
use rotunda_raft_storage::KEEP_LOG_UNTIL_CHECKPOINT;

use crate::mutant::mutant;

/// How often a group's applied state is made durable, so that its log can be purged.
#[derive(Clone, Copy, Debug)]
pub struct Checkpoints {
    /// Interval between checks.
    pub interval: Duration,
    /// Minimum number of new entries since the last checkpoint. With fewer, a checkpoint is not worth its flush.
    pub entries: u64,
}

impl Default for Checkpoints {
    fn default() -> Self {
        Self {
            interval: Duration::from_secs(30),
            entries: 256,
        }
    }
}

/// How quickly a dead leader is replaced, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// Interval between heartbeats.
    pub heartbeat_ms: u64,
    /// Minimum of the random part of the election timeout.
    pub election_min_ms: u64,
    /// Maximum of the random part. Also the leader's lease, which always precedes the random part.
    pub election_max_ms: u64,
}

/// Maximum number of requests that wait for openraft's core, per group. The batcher keeps at most a few entries in
/// flight, so this is never reached; should it be, the proposer waits.
const API_QUEUE_PER_GROUP: u64 = 256;

/// openraft's settings for every group. The reasons are in docs/architecture.md.
///
/// # Errors
/// When the timing is invalid, for example with an election timeout below the heartbeat interval.
pub fn raft_config(cluster: &str, timing: &Timing) -> Result<Arc<RaftConfig>, ConfigError> {
    let config = RaftConfig {
        cluster_name: cluster.to_owned(),
        heartbeat_interval: timing.heartbeat_ms,
        election_timeout_min: timing.election_min_ms,
        election_timeout_max: timing.election_max_ms,
        // The log may be purged only up to the last entry whose effect is durable in the rows. Only the checkpointer
        // knows that entry, so openraft creates no snapshots and purges nothing by itself.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: KEEP_LOG_UNTIL_CHECKPOINT,
        api_channel_size: Some(API_QUEUE_PER_GROUP),
        enable_pre_vote: Some(true),
        // openraft 0.10 replicates entries before its own fsync. A leader that resumed its term after a restart, with a
        // shorter log, could use an index twice. So this is `false`: `mutant!` marks a seeded bug, which is active only
        // in runs of the simulator that must find it.
        enable_leader_restore: Some(mutant!(LeaderRestored)),
        // A follower whose disk lost acknowledged entries starts anyway if the high-water mark does not reveal the loss
        // (see raft-storage's `high_water_mark`). It then reports that these entries are missing, and the leader sends
        // them again. Without this setting the leader would retry forever: the replica would stay behind and still
        // vote, and the group would have one copy of its log fewer than it seems.
        allow_log_reversion: Some(true),
        ..RaftConfig::default()
    };
    config.validate().map(Arc::new)
}
