//! Sends the requests of openraft to other replicas, by implementing its network traits: one [`Connection`] for each
//! target replica. All connections to one node share a single stream.

pub(crate) mod incoming;
mod snapshot;
mod transfers;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, Stream, StreamExt, stream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{Backoff, RPCOption, RPCTypes};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendError, StreamAppendResult,
    TransferLeaderRequest, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{OptionalSend, RaftNetworkFactory, RaftNetworkV2};
use rotunda_grpc::proto::raft::peer_frame::Kind;
use rotunda_grpc::timer::TimerPool;
use rotunda_raft_storage::{LogClaims, ReplicaNode, SnapshotData, TypeConfig};
use serde::de::DeserializeOwned;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use self::snapshot::{SnapshotSender, Target};
pub use self::transfers::{PRIORITY_GROUP, SnapshotTransfers, TransferProgress};
use super::commit_lease::CommitLease;
use super::peer::{PeerError, Peers};
use super::wire;
use crate::PeerBudget;

/// Maximum number of unanswered AppendEntries per target. Beyond it, the next one waits.
const PIPELINE_DEPTH: usize = 32;

/// Timeout for the answer of a peer. It is far above openraft's own timeout, a heartbeat interval: a slow fsync on the
/// other side is no reason to send everything again.
const APPEND_TIMEOUT: Duration = Duration::from_secs(2);

/// The commit index is sent with the next entries, or by itself if none follow within this time. When it was always
/// sent immediately, half of all messages carried nothing else, and the next entry of a lone client waited until the
/// peer had processed such a message.
pub(super) const COMMIT_UPDATE_DELAY: Duration = Duration::from_millis(10);

/// Creates the connections of one group.
#[derive(Clone)]
pub(crate) struct Network {
    group: u64,
    replica: u64,
    peers: Peers,
    budget: Arc<dyn PeerBudget>,
    transfers: SnapshotTransfers,
    claims: LogClaims,
    lease: Arc<CommitLease>,
}

impl Network {
    /// Creates the network of replica `replica` of group `group`.
    #[must_use]
    pub(crate) fn new(
        group: u64,
        replica: u64,
        peers: Peers,
        budget: Arc<dyn PeerBudget>,
        transfers: SnapshotTransfers,
        claims: LogClaims,
    ) -> Self {
        Self {
            group,
            replica,
            peers,
            budget,
            transfers,
            claims,
            lease: Arc::default(),
        }
    }

    /// The lease of the sending replica, which must be bound to its core.
    #[must_use]
    pub(crate) fn lease(&self) -> Arc<CommitLease> {
        Arc::clone(&self.lease)
    }
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, node: &ReplicaNode) -> Connection {
        // Creates the counter of lost entries, so that it reads 0 before the first loss.
        count_log_reversions(node.node, 0);
        let link = Arc::new(ReplicaLink {
            group: self.group,
            from: self.replica,
            target,
            node: node.node,
            peers: self.peers.clone(),
            window: SendWindow::of(self.budget.bytes_per_replication()),
            acknowledged: AtomicU64::new(0),
            lease: self.lease(),
        });
        Connection {
            link,
            transfers: self.transfers.clone(),
            claims: self.claims.clone(),
            snapshot: None,
        }
    }
}

/// A connection from one replica to another.
pub(crate) struct Connection {
    link: Arc<ReplicaLink>,
    transfers: SnapshotTransfers,
    claims: LogClaims,
    /// openraft creates a connection for each snapshot that a replica needs, and keeps it for all retries.
    snapshot: Option<SnapshotSender>,
}

struct ReplicaLink {
    group: u64,
    /// The sending replica.
    from: u64,
    /// The receiving replica.
    target: u64,
    /// The receiving replica's node.
    node: u32,
    peers: Peers,
    window: SendWindow,
    /// The highest log index that the target has acknowledged.
    acknowledged: AtomicU64,
    lease: Arc<CommitLease>,
}

/// Limits the bytes of entries that are sent and not yet answered.
struct SendWindow {
    bytes: Arc<Semaphore>,
    limit: u32,
}

impl SendWindow {
    fn of(bytes: usize) -> Self {
        let limit = u32::try_from(bytes).unwrap_or(u32::MAX).max(1);
        let permits = usize::try_from(limit)
            .unwrap_or(Semaphore::MAX_PERMITS)
            .min(Semaphore::MAX_PERMITS);
        Self {
            bytes: Arc::new(Semaphore::new(permits)),
            limit,
        }
    }

    /// Waits until `bytes` fit. A request above the limit is sent alone.
    async fn take(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        let bytes = u32::try_from(bytes).unwrap_or(u32::MAX).min(self.limit);
        Arc::clone(&self.bytes).acquire_many_owned(bytes).await.ok()
    }
}

/// Counts times that a node has lost acknowledged entries: openraft calls that a reversion of the log.
fn count_log_reversions(node: u32, count: u64) {
    metrics::counter!(rotunda_metrics::node::RAFT_LOG_REVERSIONS.name, "node" => node.to_string()).increment(count);
}

type Rpc<T> = Result<T, RPCError<TypeConfig>>;

fn rpc_error(error: &PeerError) -> RPCError<TypeConfig> {
    match error {
        PeerError::Unreachable(_) | PeerError::NoGroup { .. } => RPCError::Unreachable(Unreachable::new(error)),
        PeerError::Busy(_) => RPCError::Network(NetworkError::new(error)),
    }
}

impl ReplicaLink {
    /// Sends the request and waits for the response.
    async fn call<Q: serde::Serialize + Sync, A: DeserializeOwned + Send>(
        &self,
        kind: Kind,
        request: &Q,
        limit: Duration,
    ) -> Rpc<A> {
        match wire::encode(request) {
            Ok(body) => self.send(kind, body, limit).await,
            Err(error) => Err(RPCError::Network(NetworkError::new(&error))),
        }
    }

    /// Queues the request now; the future waits for the response.
    fn send<A: DeserializeOwned + Send>(
        &self,
        kind: Kind,
        body: Bytes,
        limit: Duration,
    ) -> impl Future<Output = Rpc<A>> + Send + use<A> {
        let (id, target) = (self.from, self.target);
        let pending = match self.peers.get(self.node) {
            Some(peer) => Ok(peer.call(self.group, self.target, kind, body)),
            None => Err(rpc_error(&PeerError::Unreachable(self.node))),
        };
        async move {
            let answer: Bytes = match tokio::time::timeout(limit, pending?).await {
                Ok(Ok(Ok(body))) => body,
                Ok(Ok(Err(error))) => return Err(rpc_error(&error)),
                Ok(Err(_dropped)) => {
                    return Err(RPCError::Network(NetworkError::new(&std::io::Error::other(
                        "the connection ended before the peer answered",
                    ))));
                }
                Err(_elapsed) => {
                    let action = if kind == Kind::Append {
                        RPCTypes::AppendEntries
                    } else {
                        RPCTypes::Vote
                    };
                    return Err(RPCError::Timeout(Timeout {
                        action,
                        id,
                        target,
                        timeout: limit,
                    }));
                }
            };
            wire::decode(&answer).map_err(|error| RPCError::Network(NetworkError::new(&error)))
        }
    }
}

impl ReplicaLink {
    /// Detects that the target's log ends before an index that it has acknowledged: its disk lost synced entries.
    fn detect_log_reversion(&self, result: &StreamAppendResult<TypeConfig>) {
        match result {
            Ok(Some(log_id)) => {
                self.acknowledged.fetch_max(log_id.index, Ordering::Relaxed);
            }
            Err(StreamAppendError::Conflict(at)) if at.index <= self.acknowledged.load(Ordering::Relaxed) => {
                // Count each loss only once: the leader now sends the lost entries again, and the target acknowledges
                // them again.
                self.acknowledged.store(0, Ordering::Relaxed);
                count_log_reversions(self.node, 1);
                tracing::error!(
                    group = self.group,
                    node = self.node,
                    index = at.index,
                    "the node has lost entries that it had acknowledged; they are sent again. Check whether its disk keeps synced data through a power failure"
                );
            }
            Ok(None) | Err(_) => {}
        }
    }

    /// Queues the request once the window has room for it. The returned future waits for the response.
    async fn append(
        self: Arc<Self>,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> impl Future<Output = Rpc<StreamAppendResult<TypeConfig>>> + Send {
        let request = self.lease.check(self.target, request);
        let previous = request.prev_log_id;
        let last = request.entries.last().map(|entry| entry.log_id).or(previous);
        let body = wire::encode(&request).map_err(|error| RPCError::Network(NetworkError::new(&error)));
        drop(request);
        let reservation = self.window.take(body.as_ref().map_or(0, Bytes::len)).await;
        let answer =
            body.map(|body| self.send::<AppendEntriesResponse<TypeConfig>>(Kind::Append, body, APPEND_TIMEOUT));
        async move {
            let _until_answered = reservation;
            let result = answer?.await?.into_stream_result(previous, last);
            self.detect_log_reversion(&result);
            Ok(result)
        }
    }
}

/// Delays requests without entries, which only carry the commit index. If another request follows in time, it replaces
/// the delayed one, since it carries the index too. openraft does not need an answer to the replaced request, because
/// each answer also covers all earlier requests.
fn coalesce_commit_updates<S>(input: S) -> impl Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend
where
    S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
{
    let timer = TimerPool::keeping(0).at(Instant::now());
    stream::unfold((input.fuse(), timer), |(mut input, mut timer)| async move {
        let mut request = input.next().await?;
        let until = Instant::now() + COMMIT_UPDATE_DELAY;
        while request.entries.is_empty()
            // If the stream ends, its last request is sent immediately: with it openraft asks how far the target's log
            // goes.
            && let Some(Some(next)) = timer.before(until, input.next()).await
        {
            request = next;
        }
        Some((request, (input, timer)))
    })
}

impl RaftNetworkV2<TypeConfig> for Connection {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Rpc<AppendEntriesResponse<TypeConfig>> {
        let rpc = self.link.lease.check(self.link.target, rpc);
        self.link.call(Kind::Append, &rpc, APPEND_TIMEOUT).await
    }

    /// Sends requests without waiting for the answers to previous ones. Requests and answers keep the order of the
    /// stream. The first answer that is not a success ends the stream, and openraft starts another.
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Rpc<BoxStream<'s, Rpc<StreamAppendResult<TypeConfig>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        let link = Arc::clone(&self.link);
        let answers = coalesce_commit_updates(input)
            .then(move |request| Arc::clone(&link).append(request))
            .buffered(PIPELINE_DEPTH);
        let until_first_failure = stream::unfold(Some(Box::pin(answers)), |state| async move {
            let mut answers = state?;
            let answer = answers.next().await?;
            let is_success = matches!(answer, Ok(Ok(_)));
            Some((answer, is_success.then_some(answers)))
        });
        async move { Ok(until_first_failure.boxed()) }.boxed()
    }

    async fn vote(&mut self, rpc: VoteRequest<TypeConfig>, option: RPCOption) -> Rpc<VoteResponse<TypeConfig>> {
        self.link.call(Kind::Vote, &rpc, option.soft_ttl()).await
    }

    async fn pre_vote(&mut self, rpc: VoteRequest<TypeConfig>, option: RPCOption) -> Rpc<VoteResponse<TypeConfig>> {
        self.link.call(Kind::PreVote, &rpc, option.soft_ttl()).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Rpc<openraft::raft::TransferLeaderResponse<TypeConfig>> {
        self.link.call(Kind::TransferLeader, &request, option.hard_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<TypeConfig>,
        snapshot: SnapshotOf<TypeConfig, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let link = &self.link;
        let sender = self.snapshot.get_or_insert_with(|| {
            let target = Target {
                group: link.group,
                replica: link.target,
                node: link.node,
            };
            let claim = self.claims.claim(link.target);
            SnapshotSender::new(target, link.peers.clone(), self.transfers.clone(), claim)
        });
        let header = wire::SnapshotHeader {
            vote,
            meta: snapshot.meta,
        };
        let answer = tokio::select! {
            biased;
            closed = cancel => return Err(StreamingError::Closed(closed)),
            answer = sender.send(header, snapshot.snapshot).boxed() => answer,
        };
        // The sender has already waited. After this kind of error openraft calls again immediately.
        let body = answer.ok_or(Timeout {
            action: RPCTypes::InstallSnapshot,
            id: link.from,
            target: link.target,
            timeout: Duration::ZERO,
        })?;
        wire::decode(&body).map_err(|error| StreamingError::Network(NetworkError::new(&error)))
    }

    fn backoff(&self) -> Option<Backoff> {
        None
    }
}

#[cfg(test)]
mod tests {
    use openraft::EntryPayload;
    use openraft::vote::{RaftLeaderId, leader_id_adv::LeaderId};
    use rotunda_raft_storage::{Entry, LogId, Vote};
    use tokio::sync::mpsc;
    use tokio_stream::wrappers::ReceiverStream;

    use super::*;

    fn at(index: u64) -> LogId {
        let leader_id = LeaderId::new(1, 1);
        LogId { leader_id, index }
    }

    /// A request with the entries after `previous`, up to `last`.
    fn request(committed: u64, previous: u64, last: u64) -> AppendEntriesRequest<TypeConfig> {
        let entry = |index| Entry {
            log_id: at(index),
            payload: EntryPayload::Blank,
        };
        AppendEntriesRequest {
            vote: Vote {
                leader_id: LeaderId::new(1, 1),
                committed: true,
            },
            prev_log_id: Some(at(previous)),
            entries: (previous + 1..=last).map(entry).collect(),
            leader_commit: Some(at(committed)),
        }
    }

    /// Commit index and number of entries of the next request that is sent, and the milliseconds until then.
    async fn next_sent(
        sent: &mut (impl Stream<Item = AppendEntriesRequest<TypeConfig>> + Unpin),
    ) -> Option<(u64, usize, u128)> {
        let started = Instant::now();
        let request = sent.next().await?;
        let committed = request.leader_commit.map_or(0, |id| id.index);
        Some((committed, request.entries.len(), started.elapsed().as_millis()))
    }

    #[tokio::test(start_paused = true)]
    async fn a_commit_index_travels_with_the_next_entries_or_after_a_delay() {
        let (feed, requests) = mpsc::channel(8);
        let mut sent = Box::pin(coalesce_commit_updates(ReceiverStream::new(requests)));
        let put = async |request| assert!(feed.send(request).await.is_ok());

        put(request(1, 5, 6)).await;
        assert_eq!(next_sent(&mut sent).await, Some((1, 1, 0)), "entries wait for nothing");

        put(request(6, 6, 6)).await;
        put(request(6, 6, 8)).await;
        assert_eq!(
            next_sent(&mut sent).await,
            Some((6, 2, 0)),
            "sent with the next entries"
        );

        put(request(7, 8, 8)).await;
        put(request(8, 8, 8)).await;
        assert_eq!(
            next_sent(&mut sent).await,
            Some((8, 0, 10)),
            "the newest of them, by itself"
        );

        put(request(8, 8, 8)).await;
        drop(feed);
        assert_eq!(next_sent(&mut sent).await, Some((8, 0, 0)), "nothing can follow it");
        assert_eq!(next_sent(&mut sent).await, None);
    }
}
