//! The `Raft` service. Each calling node sends the messages of all groups over one stream, and each snapshot in a
//! separate gRPC call.

use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, Stream, StreamExt};
use rotunda_grpc::proto::raft::peer_frame::Kind;
use rotunda_grpc::proto::raft::raft_server::Raft;
use rotunda_grpc::proto::raft::{PeerFrame, SnapshotAck, SnapshotChunk, SnapshotFrame, SnapshotReply};
use rotunda_grpc::version::Formats;
use rotunda_raft_storage::scope;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status, Streaming};

use crate::network::SnapshotTransfers;
use crate::network::incoming::{IncomingSnapshots, report_refusal};
use crate::peer::{CLUSTER_HEADER, Caller, FROM_HEADER, TO_HEADER, VERSION_HEADER};
use crate::rpc::{RaftRpcHandler, RpcHandlers, Unavailable};
use crate::stop_signal::StopSignal;
use crate::{Clock, PeerBudget};

/// Maximum number of responses waiting to be sent to one peer. When reached, the peer's requests are not read further.
const RESPONSE_QUEUE_FRAMES: usize = 2_048;

/// Maximum number of requests of one peer in progress. When reached, the stream is not read further.
const REQUESTS_IN_PROGRESS: usize = 4_096;

/// The `Raft` service.
pub struct RaftService {
    /// This node and its cluster.
    me: Caller,
    groups: RpcHandlers,
    wall: Arc<dyn Clock>,
    /// Limits the bytes of requests of one peer in progress.
    budget: Arc<dyn PeerBudget>,
    snapshots: IncomingSnapshots,
    stop: StopSignal,
    /// Returns the cluster's version, which callers must support.
    cluster_version: Option<Box<dyn Fn() -> u32 + Send + Sync>>,
}

impl RaftService {
    /// Creates the service for these groups. Peers compare their clocks with `wall`. When the requests of one peer that
    /// are in progress have [`PeerBudget::bytes_per_peer`], its stream is not read further.
    #[must_use]
    pub fn new(
        me: Caller,
        groups: RpcHandlers,
        wall: Arc<dyn Clock>,
        budget: Arc<dyn PeerBudget>,
        transfers: SnapshotTransfers,
        stop: StopSignal,
    ) -> Self {
        Self {
            me,
            groups,
            wall,
            budget,
            snapshots: IncomingSnapshots::new(transfers, stop.clone()),
            stop,
            cluster_version: None,
        }
    }

    /// Makes the service refuse callers that do not support the cluster's version, which `cluster_version` returns.
    #[must_use]
    pub fn require_version(mut self, cluster_version: Box<dyn Fn() -> u32 + Send + Sync>) -> Self {
        self.cluster_version = Some(cluster_version);
        self
    }

    /// The handler of the replica that a snapshot is for.
    fn snapshot_receiver(&self, group: u64, replica: u64) -> Result<Arc<dyn RaftRpcHandler>, Status> {
        let rpc_handler = self.groups.get(group);
        rpc_handler
            .filter(|rpc_handler| rpc_handler.replica() == replica)
            .ok_or_else(|| Status::not_found("no such replica here"))
    }

    /// Refuses a caller of another cluster, and one that addresses another node: a stale address must not cause a split
    /// brain. Returns the caller's node id.
    fn check(&self, metadata: &MetadataMap) -> Result<String, Status> {
        let text = |name| metadata.get(name).and_then(|value| value.to_str().ok()).unwrap_or("");
        if text(CLUSTER_HEADER) != self.me.cluster {
            return Err(Status::failed_precondition(format!(
                "this is a node of cluster {:?}, the caller belongs to {:?}: check --cluster and --peer",
                self.me.cluster,
                text(CLUSTER_HEADER)
            )));
        }
        if text(TO_HEADER) != self.me.node.to_string() {
            return Err(Status::failed_precondition(format!(
                "this is node {}, the caller addresses node {}: check --peer",
                self.me.node,
                text(TO_HEADER)
            )));
        }
        let version = self.cluster_version.as_ref().map(|current| current());
        let reads = Formats::of(text(VERSION_HEADER));
        if let Some(version) = version.filter(|version| !reads.reads(*version)) {
            return Err(Status::failed_precondition(format!(
                "the cluster is at version {version}, and node {} runs a binary that supports {reads}: start one there that supports {version}",
                text(FROM_HEADER)
            )));
        }
        Ok(text(FROM_HEADER).to_owned())
    }
}

type FrameFuture = BoxFuture<'static, PeerFrame>;

#[tonic::async_trait]
impl Raft for RaftService {
    type ExchangeStream = Pin<Box<dyn Stream<Item = Result<PeerFrame, Status>> + Send>>;

    async fn exchange(&self, request: Request<Streaming<PeerFrame>>) -> Result<Response<Self::ExchangeStream>, Status> {
        let from = self.check(request.metadata())?;
        let (sender, responses) = mpsc::channel(RESPONSE_QUEUE_FRAMES);
        let (groups, wall, stop) = (self.groups.clone(), Arc::clone(&self.wall), self.stop.clone());
        let budget = Arc::clone(&self.budget);
        scope::spawn(async move {
            tokio::select! {
                () = serve(from, request.into_inner(), sender, groups, wall, budget) => {}
                () = stop.stopped() => {}
            }
        });
        Ok(Response::new(ReceiverStream::new(responses).map(Ok).boxed()))
    }

    type TransferSnapshotStream = Pin<Box<dyn Stream<Item = Result<SnapshotAck, Status>> + Send>>;

    async fn transfer_snapshot(
        &self,
        request: Request<Streaming<SnapshotFrame>>,
    ) -> Result<Response<Self::TransferSnapshotStream>, Status> {
        let from = self.check(request.metadata())?;
        let mut frames = request.into_inner();
        let offer = frames.message().await?.and_then(|first| first.offer);
        let offer = offer.ok_or_else(|| Status::invalid_argument("a snapshot without an offer"))?;
        let rpc_handler = self.snapshot_receiver(offer.group, offer.to)?;
        Ok(Response::new(self.snapshots.receive(
            from,
            offer,
            frames,
            rpc_handler,
        )?))
    }

    /// Only older versions call this. They cannot wait for a turn, so they take none.
    async fn snapshot(&self, request: Request<Streaming<SnapshotChunk>>) -> Result<Response<SnapshotReply>, Status> {
        let from = self.check(request.metadata())?;
        let mut chunks = request.into_inner();
        let first = chunks
            .message()
            .await?
            .ok_or_else(|| Status::invalid_argument("a snapshot without a header"))?;
        let group = first.group;
        let rpc_handler = self.snapshot_receiver(group, first.to)?;
        tracing::info!(group, %from, "receiving a snapshot");
        let refused = |error: std::io::Error| {
            report_refusal(group, &from, &error);
            Status::unavailable(error.to_string())
        };
        let receive = async {
            let mut sink = rpc_handler.begin_snapshot(first.header, 0).await.map_err(refused)?;
            while let Some(chunk) = chunks.message().await? {
                sink.push(chunk.data).await.map_err(refused)?;
            }
            // This call cannot tell a cancelled transfer from an incomplete one, so neither counts as damaged.
            let installed = sink.finish().await;
            installed.map_err(|error| Status::unavailable(error.to_string()))
        };
        let body = tokio::select! {
            biased;
            () = rpc_handler.stopped() => return Err(Status::not_found("the replica has stopped")),
            body = receive => body?,
        };
        tracing::info!(group, %from, "installed a snapshot");
        Ok(Response::new(SnapshotReply { body }))
    }
}

/// Passes requests to their groups in the order of the stream, and sends responses as they complete. While requests
/// with [`PeerBudget::bytes_per_peer`] are in progress, no further one is read.
async fn serve(
    from: String,
    mut requests: Streaming<PeerFrame>,
    responses: mpsc::Sender<PeerFrame>,
    groups: RpcHandlers,
    wall: Arc<dyn Clock>,
    budget: Arc<dyn PeerBudget>,
) {
    let mut in_progress = FuturesUnordered::new();
    let mut bytes_in_progress = 0;
    loop {
        // Read each time: the number of peers changes while the stream is open.
        let max_bytes = budget.bytes_per_peer();
        // At least one request is always read, even if it is larger than the limit.
        let may_read =
            in_progress.is_empty() || (in_progress.len() < REQUESTS_IN_PROGRESS && bytes_in_progress < max_bytes);
        let response = tokio::select! {
            Some((bytes, response)) = in_progress.next() => {
                bytes_in_progress -= bytes;
                response
            }
            request = requests.message(), if may_read => match request {
                Ok(Some(request)) => {
                    let bytes = request.body.len();
                    let mut answer = dispatch(request, &groups, &*wall);
                    // The first poll passes the request to the group's core. So AppendEntries arrive in the order of
                    // the stream, however long their answers take.
                    match futures::poll!(&mut answer) {
                        Poll::Ready(response) => response,
                        Poll::Pending => {
                            bytes_in_progress += bytes;
                            in_progress.push(answer.map(move |response| (bytes, response)));
                            continue;
                        }
                    }
                }
                Ok(None) => return,
                Err(status) => {
                    tracing::debug!(%from, %status, "a peer's stream ended");
                    return;
                }
            },
        };
        if responses.send(response).await.is_err() {
            return;
        }
    }
}

/// Passes a request to the group that it is for, and returns its response.
fn dispatch(request: PeerFrame, groups: &RpcHandlers, wall: &dyn Clock) -> FrameFuture {
    let (group, call, to, kind) = (request.group, request.call, request.to, request.kind());
    let frame = move |kind: Kind, body: Bytes| PeerFrame {
        group,
        call,
        to,
        kind: kind.into(),
        body,
    };
    if kind == Kind::Ping {
        let now = Bytes::copy_from_slice(&wall.system_ms().to_be_bytes());
        return Box::pin(std::future::ready(frame(Kind::Ping, now)));
    }
    let Some(rpc_handler) = groups.get(group).filter(|rpc_handler| rpc_handler.replica() == to) else {
        return Box::pin(std::future::ready(frame(
            Kind::Unavailable,
            Bytes::from_static(b"no such replica here"),
        )));
    };
    let answer = match kind {
        Kind::Append => rpc_handler.append(request.body),
        Kind::Vote => rpc_handler.vote(request.body),
        Kind::PreVote => rpc_handler.pre_vote(request.body),
        Kind::TransferLeader => rpc_handler.transfer_leader(request.body),
        Kind::Ping | Kind::Unspecified | Kind::Unavailable => {
            return Box::pin(std::future::ready(frame(
                Kind::Unavailable,
                Bytes::from_static(b"unknown kind of request"),
            )));
        }
    };
    Box::pin(async move {
        match answer.await {
            Ok(body) => frame(kind, body),
            Err(Unavailable(detail)) => frame(Kind::Unavailable, detail.into()),
        }
    })
}
