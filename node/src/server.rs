//! Runs a node with its ports: starts it, serves its callers, and stops it without failed requests.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Context as _;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use metrics_exporter_prometheus::PrometheusHandle;
use rotunda_inventory::idempotency::KeyWindow;
use rotunda_protocol::dial::{Dial, Secured, Tcp};
use rotunda_protocol::proto::booking::booking_server::BookingServer;
use rotunda_raft::critical_task::spawn_critical;
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::{Identity, Store, StoreConfig};
use rotunda_service::supervisor;
use rotunda_tls::mutual::Trust;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tonic::codegen::http::Uri;

use crate::admin_http::{self, AdminState};
use crate::budget::Budget;
use crate::clock::wall::WallClock;
use crate::config::Config;
use crate::grpc::{authorization, booking::BookingService, connections, joining};
use crate::joining::JoiningNode;
use crate::meta::META_GROUP;
use crate::metrics::MetricsPage;
use crate::node::{Node, NodeEnvironment};

/// How long open requests may take to finish once the node is told to stop.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// A running node.
pub struct Server {
    id: u32,
    node: Node,
    health: tonic_health::server::HealthReporter,
    shutdown: watch::Sender<bool>,
    grpc_server: tokio::task::JoinHandle<anyhow::Result<()>>,
    trust: Option<Arc<Trust>>,
}

/// Binds a port. The error says what to do if another process uses it.
async fn listen(what: &str, address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| {
        format!("cannot listen on {address} for {what}: is another process using the port? Choose one with --{what}")
    })
}

impl Server {
    /// Opens the data, binds the ports, starts the groups and the servers.
    ///
    /// # Errors
    /// When the data belongs to another node or cluster, a port is in use, or the store fails. Nothing is left running.
    pub fn start(config: Config, handle: PrometheusHandle) -> BoxFuture<'static, anyhow::Result<Self>> {
        Self::begin(config, handle).boxed()
    }

    async fn begin(config: Config, handle: PrometheusHandle) -> anyhow::Result<Self> {
        // Bind the ports first: they fail most often, and cost nothing to release.
        let grpc = listen("grpc", config.grpc).await?;
        let admin = listen("admin", config.admin).await?;
        let trust = load_trust(&config)?;
        let budget = Budget::new(config.memory_bytes, config.peers.len().saturating_sub(1));
        let store = open_store(&config, budget.store_bytes()).await?;
        let existing = store.descriptors().get(&META_GROUP).map(|found| found.replica_id);
        let (meta_replica, grpc, admin) = match existing {
            Some(replica) => (replica, grpc, admin),
            None => wait_for_admission(&config, (&store, &budget), grpc, admin, trust.clone(), &handle).await?,
        };
        let (shutdown, stop) = StopSignal::channel();
        let environment = NodeEnvironment {
            processor_time: crate::placement::report::processor_time,
            store: store.clone(),
            budget: Arc::clone(&budget),
            dial: dial(trust.as_ref()),
            wall: WallClock::system(),
            admin: admin_url(&config, admin.local_addr()?),
            stop: stop.clone(),
            key_window: KeyWindow::default(),
            meta_replica,
        };
        let node = Node::start(config.clone(), environment).await?;
        let (health, health_service) = tonic_health::server::health_reporter();
        health.set_serving::<BookingServer<BookingService>>().await;
        let mut routes = node.routes().add_service(health_service);
        if trust.is_some() {
            routes = authorization::guard(routes);
        }
        let serve = connections::serve(grpc, routes, trust.clone(), Arc::clone(&budget), stop);
        let grpc_server = tokio::spawn(async move { serve.await.context("the gRPC server failed") });
        let admin_state = AdminState {
            page: MetricsPage::new(handle, Arc::clone(node.meta()), node.shards().clone(), store, budget),
            meta: Arc::clone(node.meta()),
            shards: node.shards().clone(),
            stopping: Arc::clone(node.stopping()),
            hot_slots: Arc::clone(node.hot_slots()),
            node: config.node_id,
            hosts: config.admin_host.clone(),
        };
        // The admin server is not stopped together with the gRPC server: an orchestrator may call this port until the
        // end.
        tokio::spawn(async move {
            if let Err(error) = axum::serve(admin, admin_http::routes(admin_state)).await {
                tracing::error!(%error, "the admin server failed");
            }
        });
        spawn_critical("the logger of cluster events", node.event_logger().run());
        tracing::info!(
            version = env!("CARGO_PKG_VERSION"),
            node = config.node_id,
            cluster = %config.cluster,
            grpc = %config.grpc,
            admin = %config.admin,
            "started"
        );
        Ok(Self {
            id: config.node_id,
            node,
            health,
            shutdown,
            grpc_server,
            trust,
        })
    }

    /// The node's certificates, if any, so that the program can reload them.
    #[must_use]
    pub fn trust(&self) -> Option<&Arc<Trust>> {
        self.trust.as_ref()
    }

    /// Returns a check for the watchdog. It completes when the core of the meta group, which every node runs, has
    /// processed a request. That shows that neither the runtime nor this core is blocked. The check also completes if
    /// the meta group has stopped; the group itself then ends the process.
    pub fn liveness_check(&self) -> impl Fn() -> BoxFuture<'static, ()> + Send + Sync + use<> {
        let meta = Arc::clone(self.node.meta());
        move || {
            let group = Arc::clone(&meta.group);
            async move { group.ping().await }.boxed()
        }
    }

    /// Runs until `stop` completes, and then hands over leadership; or until the node has left its cluster. In both
    /// cases, lets requests finish and closes the data.
    ///
    /// # Errors
    /// When the gRPC server or the controller fails. The process cannot serve any more then.
    pub async fn run_until(mut self, stop: impl Future<Output = ()>) -> anyhow::Result<()> {
        let has_left = tokio::select! {
            () = stop => false,
            ended = &mut self.grpc_server => return ended?,
            ended = self.node.failed() => ended.map(|()| true)?,
        };
        self.health.set_not_serving::<BookingServer<BookingService>>().await;
        if has_left {
            supervisor::stopping();
            self.node.stopping().store(true, Ordering::Release);
            tracing::info!(
                node = self.id,
                "stopping: this node has left the cluster and has no replicas any more"
            );
        } else {
            tracing::info!(node = self.id, "stopping: handing leadership over");
            self.node.retire().await;
        }
        // Peers and routers notice that this node stops when their streams close, after the last reply.
        self.shutdown.send_replace(true);
        if tokio::time::timeout(DRAIN_TIMEOUT, &mut self.grpc_server)
            .await
            .is_err()
        {
            tracing::debug!("streams were still open at the end of the drain");
        }
        self.node.close().await?;
        tracing::info!(node = self.id, "stopped");
        Ok(())
    }
}

/// Loads the certificates, and reloads them when their files change. Without certificates, warns if other machines can
/// reach the port.
fn load_trust(config: &Config) -> anyhow::Result<Option<Arc<Trust>>> {
    let Some(files) = &config.tls else {
        if !config.grpc.ip().is_loopback() {
            tracing::warn!(
                grpc = %config.grpc,
                "no certificates are configured: anyone who can reach the gRPC port has full access. Create certificates with `rotunda certs`; see [tls]"
            );
        }
        return Ok(None);
    };
    let trust = Trust::read(files.clone())?;
    trust.publish_metrics();
    tokio::spawn(Arc::clone(&trust).watch_files());
    Ok(Some(trust))
}

/// Returns how this node connects to others: with TLS if it has certificates.
fn dial(trust: Option<&Arc<Trust>>) -> Arc<dyn Dial> {
    trust.map_or_else(Tcp::shared, |trust| Secured::with(Arc::clone(trust)))
}

/// Serves the ports `grpc` and `admin` while a node without data waits until it may take part; see [`crate::joining`].
/// Returns the id that the node's replica of the meta group gets, and both ports, still bound.
async fn wait_for_admission(
    config: &Config,
    (store, budget): (&Store, &Arc<Budget>),
    grpc: TcpListener,
    admin: TcpListener,
    trust: Option<Arc<Trust>>,
    handle: &PrometheusHandle,
) -> anyhow::Result<(u64, TcpListener, TcpListener)> {
    // The ports stay bound all the time. Otherwise another process could take them, and calls from peers would be
    // refused.
    let (grpc, grpc_duplicate) = duplicate(grpc)?;
    let (admin, admin_duplicate) = duplicate(admin)?;
    let (done, stop) = StopSignal::channel();
    let mut routes = joining::waiting_routes(config.cluster.clone());
    if trust.is_some() {
        routes = authorization::guard(routes);
    }
    let grpc_server = connections::serve(grpc, routes, trust.clone(), Arc::clone(budget), stop.clone());
    let pages = axum::serve(admin, admin_http::waiting_routes(handle.clone())).with_graceful_shutdown(stop.stopped());
    let joining = JoiningNode {
        cluster: config.cluster.clone(),
        node: config.node_id,
        peers: config.peers.clone(),
        dial: dial(trust.as_ref()),
        deleted_replica: store.deleted_replica(META_GROUP),
        founding_problem: config.founding_problem(),
    };
    let (grpc_server, pages) = (tokio::spawn(grpc_server), tokio::spawn(pages.into_future()));
    // Report readiness now: a supervisor may start the next node only after this one is ready, and a founding needs all
    // nodes.
    supervisor::ready();
    let watchdog = tokio::spawn(supervisor::watchdog(|| std::future::ready(())));
    let replica = joining.wait_for_admission().await;
    watchdog.abort();
    done.send_replace(true);
    // Open connections are aborted. Their callers try again.
    for task in [grpc_server.abort_handle(), pages.abort_handle()] {
        tokio::task::yield_now().await;
        task.abort();
    }
    let _ = tokio::join!(grpc_server, pages);
    Ok((replica, grpc_duplicate, admin_duplicate))
}

/// Duplicates a listener. The port stays bound until both are closed.
fn duplicate(listener: TcpListener) -> anyhow::Result<(TcpListener, TcpListener)> {
    let listener = listener.into_std()?;
    let duplicate = listener.try_clone()?;
    Ok((TcpListener::from_std(listener)?, TcpListener::from_std(duplicate)?))
}

/// The URL of the admin port. If the node listens on all addresses, as in a container, its host is that of the URL that
/// peers use.
fn admin_url(config: &Config, bound: SocketAddr) -> String {
    let url = config
        .peers
        .get(&config.node_id)
        .filter(|_| bound.ip().is_unspecified());
    let host = url.and_then(|url| url.parse::<Uri>().ok()?.host().map(str::to_owned));
    match host {
        Some(host) => format!("http://{host}:{}", bound.port()),
        None => format!("http://{bound}"),
    }
}

async fn open_store(config: &Config, store_bytes: usize) -> anyhow::Result<Store> {
    let identity = Identity {
        cluster: config.cluster.clone(),
        node: config.node_id,
    };
    let settings = StoreConfig {
        memory_bytes: store_bytes,
        keep_log_entries: config.keep_log_entries,
        keys: config.keys.clone(),
        ordered_tables: rotunda_inventory::rows::ORDERED_TABLES,
        ..StoreConfig::new(&config.data, identity)
    };
    Ok(tokio::task::spawn_blocking(move || Store::open(settings)).await??)
}
