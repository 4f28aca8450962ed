//! How this node runs openraft: the settings, and [`RaftRpcHandler`], which handles the Raft requests of other nodes to
//! one group. It has no type parameter for the group's state machine, so the gRPC service treats shards and the meta
//! group alike.

pub mod commit_lease;
pub mod heartbeat_timer;
pub mod network;
pub mod peer;
pub mod peer_status;
pub mod quorum;
pub mod wire;

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest};
use openraft::{Config, ConfigError, SnapshotPolicy};
use rotunda_raft_storage::{KEEP_LOG_UNTIL_CHECKPOINT, Machine, SnapshotReceiver, StateMachine, TypeConfig};
use tokio::time::Instant;

use crate::config::Timing;
use crate::mutant::mutant;
use crate::shards::leader_contact::LeaderContact;

/// The openraft core of a group with the state machine `M`.
pub type Raft<M> = openraft::Raft<TypeConfig, StateMachine<M>>;

/// Maximum number of requests that wait for openraft's core, per group. The batcher keeps at most a few entries in
/// flight, so this is never reached; should it be, the proposer waits.
const API_QUEUE_PER_GROUP: u64 = 256;

/// openraft's settings for every group. The reasons are in docs/architecture.md.
///
/// # Errors
/// When the timing is invalid, for example with an election timeout below the heartbeat interval.
pub fn raft_config(cluster: &str, timing: &Timing) -> Result<Arc<Config>, ConfigError> {
    let config = Config {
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
        ..Config::default()
    };
    config.validate().map(Arc::new)
}

/// Handles the Raft requests of peers to one group. Requests and responses are encoded by [`wire`].
pub trait RaftRpcHandler: Send + Sync + 'static {
    /// This replica's id. Messages with another id are refused: they are for an earlier replica of the group on this
    /// node, which was removed.
    fn replica(&self) -> u64;
    /// AppendEntries. The first poll passes the request to the core, so requests keep the order in which they are first
    /// polled.
    fn append(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>>;
    /// RequestVote.
    fn vote(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>>;
    /// PreVote, which precedes RequestVote.
    fn pre_vote(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>>;
    /// A leader asks this replica to take over.
    fn transfer_leader(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>>;
    /// Begins to receive a snapshot, unless the disk lacks the space for `stored_bytes`; 0 if the size is unknown.
    fn begin_snapshot(&self, header: Bytes, stored_bytes: u64)
    -> BoxFuture<'static, io::Result<Box<dyn SnapshotSink>>>;
    /// Completes when the group's core has stopped.
    fn stopped(&self) -> BoxFuture<'static, ()>;
}

/// Receives a snapshot chunk by chunk.
pub trait SnapshotSink: Send {
    /// Takes the next chunk.
    fn push(&mut self, chunk: Bytes) -> BoxFuture<'_, io::Result<()>>;
    /// Verifies and installs the snapshot, and returns the response for the leader.
    fn finish(self: Box<Self>) -> BoxFuture<'static, io::Result<Bytes>>;
}

/// The group cannot answer: it has stopped, or the message is invalid.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Unavailable(pub String);

impl Unavailable {
    fn from_error(error: impl std::fmt::Display) -> Self {
        Self(error.to_string())
    }
}

/// [`RaftRpcHandler`] over openraft.
pub struct ReplicaRpcHandler<M: Machine> {
    raft: Raft<M>,
    id: u64,
    receiver: SnapshotReceiver<M>,
    leader_contact: Arc<LeaderContact>,
}

impl<M: Machine> ReplicaRpcHandler<M> {
    /// Wraps a running group. `receiver` writes incoming snapshots next to the live state. `leader_contact` records the
    /// messages of leaders.
    pub fn new(id: u64, raft: Raft<M>, receiver: SnapshotReceiver<M>, leader_contact: Arc<LeaderContact>) -> Self {
        Self {
            raft,
            id,
            receiver,
            leader_contact,
        }
    }
}

impl<M: Machine> RaftRpcHandler for ReplicaRpcHandler<M> {
    fn replica(&self) -> u64 {
        self.id
    }

    fn append(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>> {
        let (raft, leader_contact) = (self.raft.clone(), Arc::clone(&self.leader_contact));
        Box::pin(async move {
            let received = Instant::now();
            // The leader may delay a commit index by up to `COMMIT_UPDATE_DELAY` before it sends it. Count the message
            // as that old.
            let sent = received.checked_sub(network::COMMIT_UPDATE_DELAY).unwrap_or(received);
            let request: AppendEntriesRequest<TypeConfig> = wire::decode(&body).map_err(Unavailable::from_error)?;
            let committed = request.leader_commit.map_or(0, |log_id| log_id.index);
            if mutant!(AckedOnArrival) {
                rotunda_raft_storage::scope::spawn(async move { drop(raft.append_entries(request).await) });
                let response = AppendEntriesResponse::<TypeConfig>::Success;
                return wire::encode(&response).map_err(Unavailable::from_error);
            }
            let response = raft.append_entries(request).await.map_err(Unavailable::from_error)?;
            if matches!(
                response,
                AppendEntriesResponse::Success | AppendEntriesResponse::PartialSuccess(_)
            ) {
                leader_contact.record_message(sent, committed);
            }
            wire::encode(&response).map_err(Unavailable::from_error)
        })
    }

    fn vote(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>> {
        let raft = self.raft.clone();
        Box::pin(async move {
            let request = wire::decode(&body).map_err(Unavailable::from_error)?;
            let response = raft.vote(request).await.map_err(Unavailable::from_error)?;
            wire::encode(&response).map_err(Unavailable::from_error)
        })
    }

    fn pre_vote(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>> {
        let raft = self.raft.clone();
        Box::pin(async move {
            let request = wire::decode(&body).map_err(Unavailable::from_error)?;
            let response = raft.pre_vote(request).await.map_err(Unavailable::from_error)?;
            wire::encode(&response).map_err(Unavailable::from_error)
        })
    }

    fn transfer_leader(&self, body: Bytes) -> BoxFuture<'static, Result<Bytes, Unavailable>> {
        let (raft, leader_contact) = (self.raft.clone(), Arc::clone(&self.leader_contact));
        Box::pin(async move {
            let request: TransferLeaderRequest<TypeConfig> = wire::decode(&body).map_err(Unavailable::from_error)?;
            leader_contact.record_handover(request.from_leader().leader_id.term);
            let response = raft
                .handle_transfer_leader(request)
                .await
                .map_err(Unavailable::from_error)?;
            wire::encode(&response).map_err(Unavailable::from_error)
        })
    }

    fn begin_snapshot(
        &self,
        header: Bytes,
        stored_bytes: u64,
    ) -> BoxFuture<'static, io::Result<Box<dyn SnapshotSink>>> {
        let (raft, receiver) = (self.raft.clone(), self.receiver.clone());
        Box::pin(async move {
            let header: wire::SnapshotHeader = wire::decode(&header).map_err(io::Error::other)?;
            let writer = receiver.begin_if_it_fits(header.meta.clone(), stored_bytes).await?;
            Ok(Box::new(SnapshotInstall { raft, header, writer }) as Box<dyn SnapshotSink>)
        })
    }

    fn stopped(&self) -> BoxFuture<'static, ()> {
        // These metrics change only with leaders, and end with the core.
        let mut changes = self.raft.server_metrics();
        Box::pin(async move { while changes.changed().await.is_ok() {} })
    }
}

/// A snapshot that is being received.
struct SnapshotInstall<M: Machine> {
    raft: Raft<M>,
    header: wire::SnapshotHeader,
    writer: rotunda_raft_storage::SnapshotWriter<M>,
}

impl<M: Machine> SnapshotSink for SnapshotInstall<M> {
    fn push(&mut self, chunk: Bytes) -> BoxFuture<'_, io::Result<()>> {
        Box::pin(async move {
            let bytes = chunk.len();
            self.writer.push(chunk).await?;
            network::incoming::count_received(bytes);
            Ok(())
        })
    }

    fn finish(self: Box<Self>) -> BoxFuture<'static, io::Result<Bytes>> {
        Box::pin(async move {
            let snapshot = openraft::storage::Snapshot {
                meta: self.header.meta,
                snapshot: self.writer.finish().await?,
            };
            let response = self.raft.install_full_snapshot(self.header.vote, snapshot).await;
            wire::encode(&response.map_err(io::Error::other)?).map_err(io::Error::other)
        })
    }
}
