//! Handles the Raft requests of other nodes: one [`RaftRpcHandler`] for each group, which [`crate::service`] finds in
//! [`RpcHandlers`]. Requests and responses are bytes here; the service owns the streams.

use std::collections::HashMap;
use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest};
use parking_lot::RwLock;
use rotunda_raft_storage::{SnapshotReceiver, TypeConfig};
use tokio::time::Instant;

use crate::boxed_machine::BoxedMachine;
use crate::leader_contact::LeaderContact;
use crate::mutant::mutant;
use crate::{Raft, network, wire};

/// Handles the Raft requests of peers to one group. Requests and responses are encoded by `wire`.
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

/// The handlers of all groups of a node. Clones share the same state.
#[derive(Clone, Default)]
pub struct RpcHandlers(Arc<RwLock<HashMap<u64, Arc<dyn RaftRpcHandler>>>>);

impl RpcHandlers {
    /// Adds the handler of a group.
    pub fn insert(&self, group: u64, handler: Arc<dyn RaftRpcHandler>) {
        self.0.write().insert(group, handler);
    }

    /// Removes the handler of a group, so that new requests to it are refused.
    pub fn remove(&self, group: u64) {
        self.0.write().remove(&group);
    }

    /// The handler of a group.
    #[must_use]
    pub fn get(&self, group: u64) -> Option<Arc<dyn RaftRpcHandler>> {
        self.0.read().get(&group).cloned()
    }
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
pub(crate) struct ReplicaRpcHandler {
    raft: Raft,
    id: u64,
    receiver: SnapshotReceiver<BoxedMachine>,
    leader_contact: Arc<LeaderContact>,
}

impl ReplicaRpcHandler {
    /// Wraps a running group. `receiver` writes incoming snapshots next to the live state. `leader_contact` records the
    /// messages of leaders.
    pub(crate) fn new(
        id: u64,
        raft: Raft,
        receiver: SnapshotReceiver<BoxedMachine>,
        leader_contact: Arc<LeaderContact>,
    ) -> Self {
        Self {
            raft,
            id,
            receiver,
            leader_contact,
        }
    }
}

impl RaftRpcHandler for ReplicaRpcHandler {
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
struct SnapshotInstall {
    raft: Raft,
    header: wire::SnapshotHeader,
    writer: rotunda_raft_storage::SnapshotWriter<BoxedMachine>,
}

impl SnapshotSink for SnapshotInstall {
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
