//! Tests of one real listener with many callers. A busy machine may break connections by their keep-alive, so callers
//! reconnect and the tests wait for conditions.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeSet;

use rotunda_protocol::client::{ClientConfig, ClusterClient};
use rotunda_protocol::dial::{Callee, Dial, Secured, Tcp};
use rotunda_protocol::proto::raft::peer_frame::Kind;
use rotunda_protocol::proto::raft::raft_server::RaftServer;
use rotunda_raft::SnapshotTransfers;
use rotunda_raft::peer::{Caller, MAX_NODE_WINDOW_BYTES, PeerError, Peers};
use rotunda_raft::rpc::RpcHandlers;
use rotunda_raft::service::RaftService;
use rotunda_tls::authority::{Authority, Holder};
use rotunda_tls::files::Files;
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::*;
use crate::budget::CallerKind::{Client, Node};
use crate::clock::wall::WallClock;

/// Id of the node that listens.
const CALLED: u32 = 1;

/// The window of the cluster client.
const CLIENT_WINDOW_BYTES: u32 = 2 << 20;

/// A router's connections to one node: for commands, administration, change streams and the shard map.
const CONNECTIONS_PER_ROUTER: usize = 4;

fn caller(node: u32) -> Caller {
    Caller {
        cluster: "c".to_owned(),
        node,
    }
}

/// A node's listener, with the Raft service and health checks.
struct Listener {
    address: String,
    budget: Arc<Budget>,
    stop: watch::Sender<bool>,
    server: JoinHandle<Result<(), tonic::transport::Error>>,
}

impl Listener {
    async fn start(memory_mib: usize, trust: Option<Arc<Trust>>) -> Self {
        // Both ends of each connection are in this process.
        rlimit::increase_nofile_limit(u64::MAX).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let scheme = if trust.is_some() { "https" } else { "http" };
        let address = format!("{scheme}://{}", listener.local_addr().unwrap());
        let budget = Budget::new(memory_mib << 20, 2);
        let (stop, signal) = StopSignal::channel();
        let raft = RaftService::new(
            caller(CALLED),
            RpcHandlers::default(),
            Arc::new(WallClock::system()),
            Arc::<Budget>::clone(&budget),
            SnapshotTransfers::new(0),
            signal.clone(),
        );
        let routes = Routes::new(RaftServer::new(raft)).add_service(tonic_health::server::health_reporter().1);
        let server = tokio::spawn(serve(listener, routes, trust, Arc::clone(&budget), signal));
        Self {
            address,
            budget,
            stop,
            server,
        }
    }

    /// Starts a node that keeps a connection to this one.
    fn peer(&self, node: u32, dial: Arc<dyn Dial>) -> Peers {
        let peers = Peers::new(caller(node), dial);
        peers.set_address(CALLED, &self.address);
        peers
    }

    /// Keeps this many connections that announce this window, each with an open call, until the result is dropped.
    fn callers(&self, count: usize, window_bytes: u32, dial: &dyn Dial) -> JoinSet<()> {
        let keep = |_| {
            let mut client = HealthClient::new(dial.line(Callee::any(&self.address), window_bytes).unwrap());
            async move {
                loop {
                    if let Ok(mut updates) = client.watch(HealthCheckRequest::default()).await {
                        while let Ok(Some(_)) = updates.get_mut().message().await {}
                    }
                    sleep(Duration::from_millis(100)).await;
                }
            }
        };
        (0..count).map(keep).collect()
    }

    async fn until_open(&self, nodes: usize, clients: usize) {
        let open = || [Node, Client].map(|kind| self.budget.open_connections(kind));
        let deadline = Instant::now() + Duration::from_secs(60);
        while open() != [nodes, clients] {
            assert!(Instant::now() < deadline, "{:?} are open", open());
            sleep(Duration::from_millis(10)).await;
        }
    }
}

async fn until_ping_is_answered(peers: &Peers) {
    let deadline = Instant::now() + Duration::from_secs(60);
    let peer = peers.get(CALLED).unwrap();
    while !matches!(peer.call(0, 0, Kind::Ping, Bytes::new()).await, Ok(Ok(_))) {
        assert!(Instant::now() < deadline, "{:?}", peer.status());
        sleep(Duration::from_millis(10)).await;
    }
}

#[tokio::test]
async fn a_hundred_nodes_and_a_hundred_routers_connect_with_the_default_memory() {
    let listener = Listener::start(512, None).await;
    let _routers = listener.callers(100 * CONNECTIONS_PER_ROUTER, CLIENT_WINDOW_BYTES, &Tcp);
    listener.until_open(0, 400).await;
    let peers: Vec<Peers> = (2..102).map(|node| listener.peer(node, Tcp::shared())).collect();
    // Each node has a second connection, as for its calls to the leader of the meta group.
    let _calls = listener.callers(100, NARROW_WINDOW_BYTES, &Tcp);
    listener.until_open(200, 400).await;
    for peer in &peers {
        until_ping_is_answered(peer).await;
    }
}

#[tokio::test]
async fn routers_cannot_lock_out_nodes() {
    let listener = Listener::start(64, None).await;
    let limit = listener.budget.max_connections(Client);
    assert!(limit >= 14 * CONNECTIONS_PER_ROUTER);
    let _routers = listener.callers(limit + 5, CLIENT_WINDOW_BYTES, &Tcp);
    listener.until_open(0, limit).await;
    until_ping_is_answered(&listener.peer(2, Tcp::shared())).await;
    listener.until_open(1, limit).await;
}

#[tokio::test]
async fn nodes_cannot_lock_out_routers() {
    let listener = Listener::start(64, None).await;
    let limit = listener.budget.max_connections(Node);
    let _nodes = listener.callers(limit + 5, MAX_NODE_WINDOW_BYTES, &Tcp);
    listener.until_open(limit, 0).await;
    let _router = listener.callers(1, CLIENT_WINDOW_BYTES, &Tcp);
    listener.until_open(limit, 1).await;
}

#[tokio::test]
async fn the_cluster_client_counts_as_a_client() {
    let budget = Budget::new(64 << 20, 2);
    let plain = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let _client = ClusterClient::connect(ClientConfig {
        seeds: vec![format!("http://{}", plain.local_addr().unwrap())],
        ..ClientConfig::default()
    });
    loop {
        let accepted = plain.accept().await.map(|(stream, _)| stream);
        if let Some(connection) = admit(accepted, None, Arc::clone(&budget)).await {
            assert_eq!([Node, Client].map(|kind| budget.open_connections(kind)), [0, 1]);
            return drop(connection);
        }
    }
}

#[tokio::test]
async fn with_certificates_the_window_does_not_say_who_calls() {
    let folder = tempfile::tempdir().unwrap();
    let authority = Authority::create(folder.path(), "c").unwrap();
    let trust = |holder: &str| {
        authority.add(&Holder::parse(holder).unwrap(), &[], 1).unwrap();
        Trust::read(Files::within(&folder.path().join(holder))).unwrap()
    };
    let listener = Listener::start(64, Some(trust("node-1"))).await;
    let _router = listener.callers(3, NARROW_WINDOW_BYTES, &*Secured::with(trust("router-a")));
    let _node = listener.callers(2, CLIENT_WINDOW_BYTES, &*Secured::with(trust("node-2")));
    listener.until_open(2, 3).await;
}

#[tokio::test]
async fn a_silent_caller_delays_neither_others_nor_the_stop() {
    let listener = Listener::start(64, None).await;
    let address = listener.address.trim_start_matches("http://");
    let _silent = TcpStream::connect(address).await.unwrap();
    until_ping_is_answered(&listener.peer(2, Tcp::shared())).await;
    listener.stop.send_replace(true);
    listener.server.await.unwrap().unwrap();
}

#[tokio::test]
async fn the_connection_to_a_removed_node_ends_and_returns_when_it_is_added_again() {
    let listener = Listener::start(64, None).await;
    let peers = listener.peer(2, Tcp::shared());
    until_ping_is_answered(&peers).await;
    peers.retain(&BTreeSet::from([CALLED, 2]));
    // As a group does that still has the node as a member.
    let kept = peers.get(CALLED).unwrap();

    peers.retain(&BTreeSet::from([2]));
    listener.until_open(0, 0).await;
    assert!(peers.get(CALLED).is_none());
    let answer = kept.call(0, 0, Kind::Ping, Bytes::new()).await;
    assert!(matches!(answer, Ok(Err(PeerError::Unreachable(CALLED)))));

    peers.set_address(CALLED, &listener.address);
    until_ping_is_answered(&peers).await;
}
