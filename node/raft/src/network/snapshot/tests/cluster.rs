//! Nodes with real groups and the real gRPC service on simulated disks, for tests with a paused clock. Calls of
//! `TransferSnapshot` pass a [`Link`], which records them and injects faults.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt as _, stream};
use openraft::async_runtime::watch::WatchReceiver as _;
use parking_lot::Mutex;
use rotunda_grpc::dial::{BadAddress, Callee, Dial, Line, LineError, Tcp};
use rotunda_grpc::proto::raft::raft_client::RaftClient;
use rotunda_grpc::proto::raft::raft_server::{Raft, RaftServer};
use rotunda_grpc::proto::raft::snapshot_ack::State;
use rotunda_grpc::proto::raft::{PeerFrame, SnapshotAck, SnapshotChunk, SnapshotFrame, SnapshotReply};
use rotunda_raft_storage::sim::SimDisk;
use rotunda_raft_storage::{
    Engine, Identity, Machine, MachineError, Payload, ReplicaNode, StateTxn, StateView, Store, StoreConfig,
};
use tokio::io::{AsyncReadExt as _, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep};
use tokio_stream::wrappers::ReceiverStream;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status, Streaming};
use xxhash_rust::xxh3::xxh3_128;

use crate::config::{Checkpoints, Timing, raft_config};
use crate::group::tests::TestHost;
use crate::group::{Group, GroupContext};
use crate::heartbeat_timer::HeartbeatTimer;
use crate::network::{SnapshotTransfers, TransferProgress};
use crate::peer::{Caller, Peers};
use crate::rpc::RpcHandlers;
use crate::service::RaftService;
use crate::stop_signal::StopSignal;

/// The address of all nodes that are called without a socket.
const IN_PROCESS: &str = "http://node";

/// Size of a row's value.
pub(super) const ROW_BYTES: u64 = 1_000;

/// Entries that a log keeps for replicas that do not answer.
pub(super) const KEPT_ENTRIES: u64 = 2;

/// Each entry adds as many rows as its payload has bytes. The hash of a loaded state is computed from its rows.
#[derive(Default)]
pub(super) struct Rows(u128);

impl Machine for Rows {
    fn load(&mut self, state: &StateView) -> Result<(), MachineError> {
        self.0 = 0;
        state.scan(&[1], &[2], &mut |key, _| {
            self.0 ^= xxh3_128(key);
            ControlFlow::Continue(())
        })?;
        Ok(())
    }

    fn apply(&mut self, index: u64, payload: &Bytes, txn: &mut StateTxn<'_>, _: bool) -> Result<Bytes, MachineError> {
        for row in 0..payload.len() {
            let key = [&[1][..], &index.to_be_bytes(), &row.to_be_bytes()].concat();
            txn.put(&key, &[7; ROW_BYTES as usize]);
            self.0 ^= xxh3_128(&key);
        }
        Ok(Bytes::new())
    }

    fn state_hash(&self) -> [u8; 16] {
        self.0.to_be_bytes()
    }
}

pub(super) type TestGroup = Arc<Group>;

/// What happens to the snapshots for a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    Up,
    /// Calls break, and new ones fail.
    Down,
    /// Calls stay open, but nothing arrives.
    Frozen,
    /// The call breaks instead of delivering the final answer. Then the link is up.
    LosesAnswer,
    /// The node does not implement `TransferSnapshot`.
    FirstRelease,
    /// The same, and a call of `Snapshot` that begins now never reads a chunk.
    FirstReleaseHangs,
}

/// What has passed a link.
#[derive(Default)]
pub(super) struct Traffic {
    /// The transfers of which a chunk has passed.
    pub snapshots: BTreeSet<u64>,
    pub calls: u64,
    pub bytes: u64,
}

/// The way to one node.
#[derive(Clone)]
pub(super) struct Link {
    server: RaftServer<RaftService>,
    condition: watch::Sender<Condition>,
    pub traffic: Arc<Mutex<Traffic>>,
}

impl Link {
    pub(super) fn set(&self, condition: Condition) {
        self.condition.send_replace(condition);
    }

    async fn until(&self, is_met: impl Fn(Condition) -> bool) {
        let _ = self.condition.subscribe().wait_for(|now| is_met(*now)).await;
    }

    async fn pass_frames(&self, transfer: u64, mut from: Streaming<SnapshotFrame>, to: mpsc::Sender<SnapshotFrame>) {
        while let Ok(Some(frame)) = from.message().await {
            self.until(|now| now != Condition::Frozen).await;
            if !frame.data.is_empty() {
                let mut traffic = self.traffic.lock();
                traffic.snapshots.insert(transfer);
                traffic.bytes += frame.data.len() as u64;
            }
            let _ = to.send(frame).await;
        }
    }

    async fn pass_acks(&self, mut from: Streaming<SnapshotAck>, to: mpsc::Sender<Result<SnapshotAck, Status>>) {
        while let Ok(Some(ack)) = from.message().await {
            self.until(|now| now != Condition::Frozen).await;
            if ack.state() == State::Installed && *self.condition.borrow() == Condition::LosesAnswer {
                return self.set(Condition::Up);
            }
            let _ = to.send(Ok(ack)).await;
        }
    }
}

#[tonic::async_trait]
impl Raft for Link {
    type ExchangeStream = stream::Pending<Result<PeerFrame, Status>>;
    type TransferSnapshotStream = ReceiverStream<Result<SnapshotAck, Status>>;

    async fn exchange(&self, _: Request<Streaming<PeerFrame>>) -> Result<Response<Self::ExchangeStream>, Status> {
        Err(Status::internal("goes directly to the server"))
    }

    async fn snapshot(&self, _: Request<Streaming<SnapshotChunk>>) -> Result<Response<SnapshotReply>, Status> {
        Err(Status::internal("goes directly to the server"))
    }

    async fn transfer_snapshot(
        &self,
        request: Request<Streaming<SnapshotFrame>>,
    ) -> Result<Response<Self::TransferSnapshotStream>, Status> {
        self.until(|now| now != Condition::Frozen).await;
        let condition = *self.condition.borrow();
        match condition {
            Condition::Down => return Err(Status::unavailable("the link is down")),
            Condition::FirstRelease | Condition::FirstReleaseHangs => return Err(Status::unimplemented("")),
            _ => self.traffic.lock().calls += 1,
        }
        let (metadata, extensions, mut frames) = request.into_parts();
        let first = frames.message().await?.ok_or_else(|| Status::cancelled("no offer"))?;
        let transfer = first.offer.as_ref().unwrap().transfer;
        let ((to_receiver, forwarded), (to_sender, returned)) = (mpsc::channel(1), mpsc::channel(1));
        to_receiver.send(first).await.unwrap();
        let request = Request::from_parts(metadata, extensions, ReceiverStream::new(forwarded));
        let acks = RaftClient::new(self.server.clone()).transfer_snapshot(request).await?;
        let link = self.clone();
        tokio::spawn(async move {
            tokio::select! {
                () = link.until(|now| now == Condition::Down) => {}
                () = link.pass_frames(transfer, frames, to_receiver) => {}
                () = link.pass_acks(acks.into_inner(), to_sender) => {}
            }
        });
        Ok(Response::new(ReceiverStream::new(returned)))
    }
}

/// The links by node.
#[derive(Clone, Default)]
struct Links(Arc<Mutex<BTreeMap<u32, Link>>>);

impl std::fmt::Debug for Links {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Links")
    }
}

impl Dial for Links {
    fn line(&self, callee: Callee<'_>, window_bytes: u32) -> Result<Line, BadAddress> {
        match callee.address {
            IN_PROCESS => Ok(Line::new(self.0.lock()[&callee.node.unwrap()].clone())),
            _ => Tcp.line(callee, window_bytes),
        }
    }
}

impl Service<http::Request<Body>> for Link {
    type Response = http::Response<Body>;
    type Error = LineError;
    type Future = BoxFuture<'static, Result<Self::Response, LineError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), LineError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        if *self.condition.borrow() == Condition::FirstReleaseHangs && request.uri().path().ends_with("/Snapshot") {
            return Box::pin(async move {
                let _unread = request;
                std::future::pending().await
            });
        }
        let answer = match request.uri().path().ends_with("/TransferSnapshot") {
            true => RaftServer::new(self.clone()).call(request),
            false => self.server.call(request),
        };
        answer
            .map(|answer| answer.map_err(|never: Infallible| match never {}))
            .boxed()
    }
}

/// A node. Its replicas have its id.
pub(super) struct TestNode {
    id: u32,
    pub context: GroupContext,
    pub disk: SimDisk,
    pub groups: RpcHandlers,
    pub link: Link,
    links: Links,
    stop: watch::Sender<bool>,
}

/// Starts nodes 1 to `N` with these rate limits.
pub(super) fn nodes<const N: usize>(rates: [u64; N]) -> [TestNode; N] {
    let links = Links::default();
    let nodes: [TestNode; N] = std::array::from_fn(|index| TestNode::start(index as u32 + 1, rates[index], &links));
    for node in &nodes {
        for other in 1..=N as u32 {
            node.context.peers.set_address(other, IN_PROCESS);
        }
    }
    nodes
}

fn caller(node: u32) -> Caller {
    Caller {
        cluster: "test".to_owned(),
        node,
    }
}

fn server(node: u32, context: &GroupContext, groups: &RpcHandlers, stop: StopSignal) -> RaftServer<RaftService> {
    RaftServer::new(RaftService::new(
        caller(node),
        groups.clone(),
        Arc::clone(&context.wall),
        Arc::clone(&context.budget),
        context.transfers.clone(),
        stop,
    ))
}

impl TestNode {
    fn start(node: u32, rate: u64, links: &Links) -> Self {
        let disk = SimDisk::new();
        let identity = Identity {
            cluster: "test".to_owned(),
            node,
        };
        let store = Store::open(StoreConfig {
            engine: Engine::Simulated(disk.clone()),
            keep_log_entries: KEPT_ENTRIES,
            ..StoreConfig::new("simulated", identity)
        })
        .unwrap();
        let timing = Timing {
            heartbeat_ms: 1_000,
            election_min_ms: 4_000,
            election_max_ms: 8_000,
        };
        let config = raft_config("test", &timing).unwrap();
        let dial: Arc<dyn Dial> = Arc::new(links.clone());
        let context = GroupContext {
            transfers: SnapshotTransfers::new(rate).slowed_by(store.slow_syncs()),
            store,
            peers: Peers::new(caller(node), dial),
            budget: Arc::new(TestHost),
            wall: Arc::new(TestHost),
            checkpoints: Checkpoints {
                interval: Duration::from_secs(1),
                entries: 1,
            },
            heartbeat_timer: HeartbeatTimer::start(&config),
            config,
            stopping: Arc::default(),
        };
        let (groups, (stop, stopped)) = (RpcHandlers::default(), StopSignal::channel());
        let link = Link {
            server: server(node, &context, &groups, stopped),
            condition: watch::Sender::new(Condition::Up),
            traffic: Arc::default(),
        };
        links.0.lock().insert(node, link.clone());
        Self {
            id: node,
            context,
            disk,
            groups,
            link,
            links: links.clone(),
            stop,
        }
    }

    /// Replaces the gRPC service, which then knows no earlier transfer, as after a restart.
    pub(super) fn restart_service(&mut self) {
        let (stop, stopped) = StopSignal::channel();
        self.stop = stop;
        self.link.server = server(self.id, &self.context, &self.groups, stopped);
        self.links.0.lock().insert(self.id, self.link.clone());
    }

    /// Serves on loopback, behind a proxy that closes each connection after `bytes` from the caller. Returns the
    /// proxy's address.
    pub(super) async fn serve_behind_flaky_proxy(&self, bytes: u64) -> String {
        let bind = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (listener, proxy) = (bind().await, bind().await);
        let (inner, outer) = (listener.local_addr().unwrap(), proxy.local_addr().unwrap());
        let server = Server::builder().add_service(self.link.server.clone());
        tokio::spawn(server.serve_with_incoming(TcpIncoming::from(listener)));
        tokio::spawn(async move {
            while let Ok((mut caller, _)) = proxy.accept().await {
                tokio::spawn(async move {
                    let mut node = TcpStream::connect(inner).await.unwrap();
                    let ((requests, mut to_caller), (mut responses, mut to_node)) = (caller.split(), node.split());
                    let mut requests = requests.take(bytes);
                    tokio::select! {
                        _ = copy(&mut requests, &mut to_node) => {}
                        _ = copy(&mut responses, &mut to_caller) => {}
                    }
                });
            }
        });
        format!("http://{outer}")
    }

    pub(super) fn replica(&self) -> u64 {
        self.id.into()
    }

    async fn open(&self, group: u64) -> TestGroup {
        let members = [(self.replica(), self.id)];
        let started = Group::start(
            &self.context,
            group,
            self.replica(),
            members.into(),
            Box::new(Rows::default()),
        );
        let started = started.await.unwrap();
        self.groups.insert(group, Arc::clone(&started.rpc_handler));
        started
    }

    /// Founds a group with about `bytes` of rows, whose first entries are purged.
    pub(super) async fn lead(&self, group: u64, bytes: u64) -> TestGroup {
        let leader = self.open(group).await;
        leader.bootstrap([(self.replica(), self.id)].into()).await.unwrap();
        until("a leader", || leader.leadership.leads()).await;
        let filled = write(&leader, bytes / ROW_BYTES).await;
        write_until_purged(&leader, filled).await;
        leader
    }

    /// Adds a replica on this node to the leader's group.
    pub(super) async fn join(&self, leader: &TestGroup) -> TestGroup {
        let learner = self.open(leader.id).await;
        let node = ReplicaNode { node: self.id };
        leader.raft.add_learner(self.replica(), node, false).await.unwrap();
        learner
    }

    /// The snapshot that this node sends to the replica.
    pub(super) fn progress(&self, to: &TestGroup) -> TransferProgress {
        self.context.transfers.progress(to.id, to.replica).unwrap_or_default()
    }

    /// Waits until this node has sent half of the snapshot.
    pub(super) async fn until_half_is_sent(&self, to: &TestGroup) {
        until("half of the snapshot", || {
            let progress = self.progress(to);
            progress.sent > progress.total / 2
        })
        .await;
    }
}

/// Writes an entry that adds this many rows, and returns its index.
pub(super) async fn write(leader: &TestGroup, rows: u64) -> u64 {
    let payload = Payload(vec![0; rows as usize].into());
    leader.raft.client_write(payload).await.unwrap().log_id.index
}

/// The last purged index.
pub(super) fn purged(group: &TestGroup) -> u64 {
    group.raft.metrics().borrow_watched().purged.map_or(0, |id| id.index)
}

/// Writes entries without rows until the entry at `index` is purged.
pub(super) async fn write_until_purged(leader: &TestGroup, index: u64) {
    for _ in 0..1_000 {
        if purged(leader) >= index {
            return;
        }
        write(leader, 0).await;
        sleep(Duration::from_millis(250)).await;
    }
    panic!("entry {index} was not purged");
}

/// Whether the replica has the leader's state, and the leader knows it.
pub(super) fn has_caught_up(leader: &TestGroup, replica: &TestGroup) -> bool {
    let metrics = leader.raft.metrics().borrow_watched().clone();
    let matching = metrics.replication.and_then(|all| *all.get(&replica.replica)?);
    let hash = |group: &TestGroup| group.reader.view().unwrap().state_hash();
    matching.map(|id| id.index) == metrics.last_log_index && hash(leader) == hash(replica)
}

/// Waits until the replica has caught up, and returns how long that took on the paused clock.
pub(super) async fn catch_up(leader: &TestGroup, replica: &TestGroup) -> Duration {
    let started = Instant::now();
    until("the replica to catch up", || has_caught_up(leader, replica)).await;
    started.elapsed()
}

/// Waits for a condition, for at most a quarter of an hour on the paused clock.
pub(super) async fn until(what: &str, mut is_met: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(900);
    while !is_met() {
        assert!(Instant::now() < deadline, "waited in vain for {what}");
        sleep(Duration::from_millis(100)).await;
    }
}
