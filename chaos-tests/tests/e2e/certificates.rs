//! TLS between real processes: only nodes may use the Raft service, each only under its own name, and the certificates
//! and the certificate authority (CA) are replaced under load.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::{Cluster, metric};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::wait;
use rotunda_history::answers::Fate;
use rotunda_protocol::dial::{Callee, Line};
use rotunda_protocol::proto::admin::admin_client::AdminClient;
use rotunda_protocol::proto::admin::{Node, StatusRequest, WatchMapRequest};
use rotunda_protocol::proto::raft::PeerFrame;
use rotunda_protocol::proto::raft::raft_client::RaftClient;
use rotunda_protocol::version::Formats;
use rotunda_tls::identity::Role;
use rotunda_tls::mutual::Trust;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpListener;
use tonic::{Code, Request, Status};

use crate::failover::until_sold;
use crate::{VISITORS, selling_cluster};

/// Flow-control window of the connections, in bytes.
const WINDOW: u32 = 1 << 20;

/// Number of holds to wait for before and after each step of the replacement.
const HOLDS_PER_STEP: usize = 300;

fn connect(cluster: &Cluster, role: &Role, node: u32) -> Line {
    let address = cluster.internal_tls().url(cluster.grpc(node));
    let dial = cluster.internal_tls().dial_as(role);
    dial.line(Callee::node(node, &address), WINDOW).expect("an address")
}

/// Opens a Raft stream to node 1 with this certificate, claiming to be node `from`.
async fn open_raft_stream(cluster: &Cluster, role: &Role, from: u32) -> Result<(), Status> {
    let mut request = Request::new(futures::stream::iter([PeerFrame::default()]));
    let metadata = request.metadata_mut();
    metadata.insert("rotunda-cluster", "chaos".parse().expect("a name"));
    let version = Formats::OURS.stated_with("0.1.0");
    metadata.insert("rotunda-version", version.parse().expect("a version"));
    metadata.insert("rotunda-from", from.into());
    metadata.insert("rotunda-to", 1.into());
    let mut raft = RaftClient::new(connect(cluster, role, 1));
    raft.exchange(request).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_nodes_open_raft_streams_and_each_only_as_itself() {
    let mut cluster = Cluster::builder().nodes(2).replication(1).shards(2).start().await;
    let client = Role::Client("harness".to_owned());
    let router = Role::Router("a".to_owned());
    open_raft_stream(&cluster, &Role::Node(2), 2)
        .await
        .expect("node 2 as itself");
    for (role, from) in [(&client, 2), (&router, 2), (&Role::Node(2), 1), (&Role::Node(2), 3)] {
        let refused = open_raft_stream(&cluster, role, from).await.expect_err("a refusal");
        assert_eq!(refused.code(), Code::PermissionDenied, "{role} as {from}: {refused}");
    }
    // Clients may read the status, but only nodes may register addresses, and nodes may not watch the shard map.
    let mut admin = AdminClient::new(connect(&cluster, &client, 1));
    admin
        .status(StatusRequest {})
        .await
        .expect("a client may read the status");
    let moved = admin
        .register_node(Node::default())
        .await
        .expect_err("a client is no node");
    assert_eq!(moved.code(), Code::PermissionDenied, "{moved}");
    let mut admin = AdminClient::new(connect(&cluster, &Role::Node(2), 1));
    let followed = admin
        .watch_map(WatchMapRequest::default())
        .await
        .expect_err("nodes speak Raft");
    assert_eq!(followed.code(), Code::PermissionDenied, "{followed}");
    // Connections without TLS are refused.
    let plain = rotunda_protocol::dial::Tcp::shared();
    let address = format!("http://{}", cluster.grpc(1));
    let line = plain.line(Callee::any(&address), WINDOW).expect("an address");
    AdminClient::new(line)
        .status(StatusRequest {})
        .await
        .expect_err("no TLS");
    cluster.assert_processes_run();
}

/// While node 1 is down, an impostor listens at its address with the certificate of node 2.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_certificate_of_node_2_is_refused_as_node_1() {
    let mut cluster = Cluster::builder().start().await;
    cluster.kill(1);
    let listener = TcpListener::bind(cluster.grpc(1)).await.expect("node 1's port");
    let impostor = Trust::read(cluster.internal_tls().files(&Role::Node(2))).expect("node 2's certificate");
    let (rejected, bytes_received) = (Arc::new(AtomicUsize::new(0)), Arc::new(AtomicUsize::new(0)));
    let counts = (Arc::clone(&rejected), Arc::clone(&bytes_received));
    let answering = tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            match impostor.current().accept(stream).await {
                Err(_) => {
                    counts.0.fetch_add(1, Ordering::Relaxed);
                }
                Ok((mut stream, _)) => {
                    let read = stream.read(&mut [0; 64]).await.unwrap_or(0);
                    counts.1.fetch_add(read, Ordering::Relaxed);
                }
            }
        }
    });
    // The other nodes, the router and the test's client all call node 1 and reach the impostor.
    wait::until("callers that refuse the impostor", async || {
        let count = rejected.load(Ordering::Relaxed);
        if count >= 10 { Ok(()) } else { Err(format!("{count}")) }
    })
    .await;
    assert_eq!(
        bytes_received.load(Ordering::Relaxed),
        0,
        "the impostor must receive no data"
    );
    assert!(
        cluster
            .process(2)
            .tail()
            .contains("node-1.chaos.rotunda was called and node-2.chaos.rotunda answered"),
        "{}",
        cluster.process(2).tail()
    );
    answering.abort();
    let _ = answering.await;
    cluster.start_node(1);
    cluster.until_caught_up(1).await;
    cluster.assert_processes_run();
}

/// Number of times that each process has loaded new certificates.
async fn renewals(cluster: &Cluster) -> Vec<f64> {
    let mut pages = vec![cluster.router_metrics().await];
    for node in cluster.nodes() {
        pages.push(cluster.node_metrics(node).await);
    }
    let counts = pages.into_iter().map(|page| {
        let page = page.expect("a page");
        metric(&page, "rotunda_tls_renewals_total{outcome=\"taken\"}").unwrap_or(0.0)
    });
    counts.collect()
}

/// Waits until every process has loaded the new certificates.
async fn until_renewed(cluster: &Cluster, before: &[f64]) {
    wait::until("new certificates everywhere", async || {
        let now = renewals(cluster).await;
        if now.iter().zip(before).all(|(now, before)| now > before) {
            Ok(())
        } else {
            Err(format!("{before:?}, {now:?}"))
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: certificates are replaced while a cluster sells"]
async fn certificates_and_authority_are_replaced_under_load() {
    let (mut cluster, hot, offers) = selling_cluster().await;
    let traffic = Traffic::start(&cluster.http_url(), VISITORS, Behaviour::Buying, &hot.offer, &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
    let mut authority = cluster.internal_tls().authority();
    // Renews all certificates, creates a new CA (the successor), renews all certificates with it, and removes the old
    // CA.
    for step in [
        "certificates",
        "successor",
        "certificates of the successor",
        "retirement",
    ] {
        let before = renewals(&cluster).await;
        match step {
            "successor" => authority.begin_replacement().expect("a successor"),
            "retirement" => authority.finish_replacement().expect("a retirement"),
            _ => drop(authority.renew().expect("new certificates")),
        }
        until_renewed(&cluster, &before).await;
        // Connections that are already open continue. The restarted node opens all of its connections with the new
        // certificates.
        let node = cluster.leader_of(hot.shard).await;
        cluster.terminate(node);
        cluster.start_node(node);
        cluster.until_caught_up(node).await;
        until_sold(&mut cluster, &recorder, None, HOLDS_PER_STEP).await;
        print_uncaptured(format!("{step}: loaded, node {node} restarted"));
    }
    let history = traffic.stop().await;
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!(
        "certificates and authority replaced, {VISITORS} visitors\n{audit}"
    ));
    audit.assert_sound();
    assert_eq!(history.unknown().count(), 0, "every request must have a known outcome");
    let failed = history.records.iter().filter(|record| match &record.settled.fate {
        Fate::Answered(answer) => answer.status >= 500,
        Fate::Unknown => true,
    });
    assert_eq!(failed.count(), 0, "no request failed");
    let repeated = history.records.iter().filter(|record| record.settled.attempts > 1);
    print_uncaptured(format!(
        "{} of {} requests were sent more than once",
        repeated.count(),
        history.records.len()
    ));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_runs_without_internal_tls() {
    let cluster = Cluster::builder().nodes(1).shards(1).without_tls().start().await;
    let address = format!("http://{}", cluster.grpc(1));
    let line = rotunda_protocol::dial::Tcp::shared().line(Callee::any(&address), WINDOW);
    let status = AdminClient::new(line.expect("an address"))
        .status(StatusRequest {})
        .await;
    assert_eq!(status.expect("a status").into_inner().node, 1);
}
