//! Writes entries to a group's log. A shard's batcher keeps several [`Proposal`]s in flight; the meta group writes one
//! entry at a time. The content of entries and replies, and all timeouts, are left to them.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use openraft::EntryPayload;
use openraft::errors::ClientWriteError;
use openraft::raft::ClientWriteResult;
use openraft::raft::responder::ProgressResponder;
use rotunda_raft_storage::{Entry, LogId, Payload, TypeConfig};
use tokio::sync::oneshot;

use crate::Raft;

/// Writes to the log of one group.
#[derive(Clone)]
pub struct Proposer(pub(crate) Raft);

impl Proposer {
    /// Passes an entry to the core, without waiting for its outcome.
    ///
    /// # Errors
    /// When the core has stopped.
    pub fn propose(&self, proposal: Proposal) -> BoxFuture<'_, Result<(), UnknownOutcome>> {
        Box::pin(async move {
            let proposed = self.0.client_write_ff(proposal.payload, Some(proposal.responder)).await;
            proposed.map_err(|error| UnknownOutcome(error.to_string()))
        })
    }

    /// Writes an entry, and returns the state machine's reply once the entry is applied here.
    ///
    /// # Errors
    /// When this replica does not lead, or the core has stopped.
    pub fn write(&self, payload: Bytes) -> BoxFuture<'_, Result<Bytes, UnknownOutcome>> {
        Box::pin(async move {
            match self.0.client_write(Payload(payload)).await {
                Ok(response) => Ok(response.data.0),
                Err(error) => Err(UnknownOutcome(error.to_string())),
            }
        })
    }
}

/// An entry for [`Proposer::propose`].
pub struct Proposal {
    payload: Payload,
    responder: ProgressResponder<TypeConfig, ClientWriteResult<TypeConfig>>,
}

impl Proposal {
    /// Creates the entry, and the future of its outcome.
    #[must_use]
    pub fn new(payload: Bytes) -> (Self, PendingWrite) {
        let (payload, (responder, applied)) = (Payload(payload), ProgressResponder::complete_only());
        (Self { payload, responder }, PendingWrite(applied))
    }

    /// Like [`Proposal::new`]. The receiver resolves when the entry is committed.
    #[must_use]
    pub fn reporting_commit(payload: Bytes) -> (Self, oneshot::Receiver<LogId>, PendingWrite) {
        let (payload, (responder, committed, applied)) = (Payload(payload), ProgressResponder::new());
        (Self { payload, responder }, committed, PendingWrite(applied))
    }
}

/// Resolves when a proposed entry is applied here, or has failed.
pub struct PendingWrite(oneshot::Receiver<ClientWriteResult<TypeConfig>>);

impl Future for PendingWrite {
    type Output = Result<Written, WriteError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let unknown = |reason| Err(WriteError::Unknown(UnknownOutcome(reason)));
        self.0.poll_unpin(context).map(|outcome| match outcome {
            Ok(Ok(response)) => Ok(Written {
                index: response.log_id.index,
                reply: response.data.0,
            }),
            Ok(Err(ClientWriteError::ForwardToLeader(elsewhere))) => {
                Err(WriteError::Refused(elsewhere.leader_node.map(|leader| leader.node)))
            }
            Ok(Err(ClientWriteError::LogEntryDiscarded(elsewhere))) => {
                Err(WriteError::Discarded(elsewhere.leader_node.map(|leader| leader.node)))
            }
            Ok(Err(error)) => unknown(error.to_string()),
            Err(_dropped) => unknown("the group has stopped".to_owned()),
        })
    }
}

/// An entry that is applied.
#[derive(Debug)]
pub struct Written {
    /// Its index in the log.
    pub index: u64,
    /// The state machine's reply.
    pub reply: Bytes,
}

/// Why a proposed entry has no reply. The number is the leader's node, if it is known.
#[derive(Debug)]
pub enum WriteError {
    /// The entry was refused before it was appended: during a handover, by a new leader that no follower has answered
    /// yet, or by a leader that has lost its majority.
    Refused(Option<u32>),
    /// The entry was appended here, but a later leader's log does not contain it, or covers it with a snapshot. It may
    /// have been committed.
    Discarded(Option<u32>),
    /// Any other failure.
    Unknown(UnknownOutcome),
}

/// The entry may or may not have been committed; the text says why that is not known.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct UnknownOutcome(String);

/// The bytes that were proposed; `None` for the entries of Raft itself: blank ones and membership changes.
#[must_use]
pub fn payload_of(entry: &Entry) -> Option<&Bytes> {
    match &entry.payload {
        EntryPayload::Normal(payload) => Some(&payload.0),
        EntryPayload::Blank | EntryPayload::Membership(_) => None,
    }
}
