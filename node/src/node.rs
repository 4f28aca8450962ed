//! A node without its listeners: the Raft groups, the gRPC services and the background tasks. [`crate::server`] adds
//! the ports. The simulator runs several nodes in one process, with a simulated network, clock and disk.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use rotunda_inventory::idempotency::KeyWindow;
use rotunda_overview::HotSlots;
use rotunda_protocol::MAX_MESSAGE_BYTES;
use rotunda_protocol::dial::Dial;
use rotunda_protocol::proto::admin::admin_server::AdminServer;
use rotunda_protocol::proto::admin::joining_server::JoiningServer;
use rotunda_protocol::proto::booking::booking_server::BookingServer;
use rotunda_protocol::proto::placement::placement_server::PlacementServer;
use rotunda_protocol::proto::placement::reports_server::ReportsServer;
use rotunda_protocol::proto::raft::raft_server::RaftServer;
use rotunda_protocol::version::Formats;
use rotunda_raft::SnapshotTransfers;
use rotunda_raft::config::raft_config;
use rotunda_raft::critical_task::spawn_critical;
use rotunda_raft::heartbeat_timer::HeartbeatTimer;
use rotunda_raft::peer::{Caller, Peers};
use rotunda_raft::service::RaftService;
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::Store;
use rotunda_raft_storage::scope;
use tokio::task::JoinHandle;
use tonic::service::Routes;

use crate::audit;
use crate::budget::Budget;
use crate::clock::wall::WallClock;
use crate::cluster_events::ClusterEventLogger;
use crate::config::Config;
use crate::context::NodeContext;
use crate::grpc::placement::{PlacementService, ReportsService};
use crate::grpc::routers::Routers;
use crate::grpc::{admin::AdminService, booking::BookingService, joining::JoiningService};
use crate::leadership_control::LeadershipControl;
use crate::meta::command::NodeRecord;
use crate::meta::controller::{Controller, Meta};
use crate::placement::report::Reporter;
use crate::placement::supervisor::Supervisor;
use crate::shards::Shards;

/// Sets the cluster's maximum message size on a service. It is a macro because tonic's services share no trait for
/// this.
macro_rules! with_size_limits {
    ($service:expr) => {
        $service
            .max_decoding_message_size(MAX_MESSAGE_BYTES)
            .max_encoding_message_size(MAX_MESSAGE_BYTES)
    };
}

/// What a node needs from its environment.
pub struct NodeEnvironment {
    /// The opened data directory.
    pub store: Store,
    /// The memory budget.
    pub budget: Arc<Budget>,
    /// Opens connections to other nodes.
    pub dial: Arc<dyn Dial>,
    /// The time of day.
    pub wall: WallClock,
    /// The URL of this node's admin port, for the shard map.
    pub admin: String,
    /// Tells long-lived gRPC streams to end when the node stops.
    pub stop: StopSignal,
    /// Number of idempotency keys that a shard keeps in memory: [`KeyWindow::default`], except in tests that need keys
    /// on disk early. It must be the same on all nodes, from the first entry on.
    pub key_window: KeyWindow,
    /// Id of this node's replica of the meta group, used if the data directory has no such replica yet. For a founder
    /// it is the node's id; see [`crate::joining`].
    pub meta_replica: u64,
    /// Measures the node's use of the processor, for the balancer: [`crate::placement::report::processor_time`], except
    /// in the simulator.
    pub processor_time: fn() -> Duration,
}

/// See the module.
pub struct Node {
    context: NodeContext,
    meta: Arc<Meta>,
    shards: Shards,
    hot_slots: Arc<HotSlots>,
    routes: Routes,
    leadership_control: LeadershipControl,
    controller: JoinHandle<anyhow::Result<()>>,
}

impl Node {
    /// Starts the meta group, the services and the background tasks. The controller then starts the shards.
    ///
    /// # Errors
    /// When the store or openraft fails.
    pub fn start(config: Config, environment: NodeEnvironment) -> BoxFuture<'static, anyhow::Result<Self>> {
        // Boxed here so that all of a node is compiled in this crate, once, not in each program that starts one.
        Self::begin(config, environment).boxed()
    }

    async fn begin(config: Config, environment: NodeEnvironment) -> anyhow::Result<Self> {
        let record = NodeRecord {
            id: config.node_id,
            grpc: config.peers.get(&config.node_id).cloned().unwrap_or_default(),
            admin: environment.admin,
            version: Formats::OURS.stated_with(env!("CARGO_PKG_VERSION")),
        };
        let caller = Caller {
            cluster: config.cluster.clone(),
            node: config.node_id,
        };
        let peers = Peers::new(caller.clone(), Arc::clone(&environment.dial));
        for (node, address) in &config.peers {
            peers.set_address(*node, address);
        }
        let raft_config = raft_config(&config.cluster, &config.timing)?;
        let context = NodeContext {
            node: config.node_id,
            store: environment.store.clone(),
            peers,
            dial: environment.dial,
            budget: Arc::clone(&environment.budget),
            wall: environment.wall,
            checkpoints: config.checkpoints,
            key_window: environment.key_window,
            heartbeat_timer: HeartbeatTimer::start(&raft_config),
            config: raft_config,
            stopping: Arc::new(AtomicBool::new(false)),
            shard_entries: Arc::default(),
            transfers: SnapshotTransfers::new(config.snapshot_rate).slowed_by(environment.store.slow_syncs()),
        };
        let meta = Meta::start(&context, &config, environment.meta_replica).await?;
        let shards = Shards::default();
        shards
            .rpc_handlers()
            .insert(meta.group.id, Arc::clone(&meta.group.rpc_handler));

        let hot_slots = Arc::<HotSlots>::default();
        let booking = BookingService::new(
            shards.clone(),
            Arc::clone(&meta),
            Arc::clone(&environment.budget),
            Arc::clone(&hot_slots),
            environment.stop.clone(),
        );
        let map = meta.watch();
        let raft = RaftService::new(
            caller,
            shards.rpc_handlers().clone(),
            Arc::new(context.wall.clone()),
            Arc::<Budget>::clone(&environment.budget),
            context.transfers.clone(),
            environment.stop.clone(),
        )
        .require_version(Box::new(move || map.borrow().cluster_version.number()));
        let leadership_control = LeadershipControl::new(Arc::clone(&meta), shards.clone());
        let admin = AdminService {
            record: record.clone(),
            cluster: config.cluster.clone(),
            meta: Arc::clone(&meta),
            shards: shards.clone(),
            store: environment.store.clone(),
            wall: context.wall.clone(),
            dial: Arc::clone(&context.dial),
            leadership_control: leadership_control.clone(),
            routers: Routers::default(),
            stop: environment.stop,
        };
        let reporter = Arc::new(Reporter {
            context: context.clone(),
            config: config.clone(),
            meta: Arc::clone(&meta),
            shards: shards.clone(),
            leadership_control: leadership_control.clone(),
            processor_time: environment.processor_time,
        });
        let supervisor = Supervisor::new(Arc::clone(&reporter));
        meta.group
            .spawn_task("the placement".to_owned(), Arc::clone(&supervisor).run());
        let routes = Routes::new(with_size_limits!(BookingServer::new(booking)))
            .add_service(with_size_limits!(RaftServer::new(raft)))
            .add_service(with_size_limits!(AdminServer::new(admin)))
            .add_service(with_size_limits!(PlacementServer::new(PlacementService(supervisor))))
            .add_service(ReportsServer::new(ReportsService(reporter)))
            .add_service(JoiningServer::new(JoiningService::serving(
                config.cluster.clone(),
                Arc::clone(&meta),
                environment.store,
            )));
        let controller = Controller {
            context: context.clone(),
            config,
            meta: Arc::clone(&meta),
            shards: shards.clone(),
            record,
        };
        let controller = scope::spawn(controller.run());
        watch_clock(&context, &leadership_control);
        spawn_critical(
            "replica comparison",
            audit::compare_replicas(context.node, shards.clone(), meta.watch(), Arc::clone(&context.dial)),
        );
        Ok(Self {
            context,
            meta,
            shards,
            hot_slots,
            routes,
            leadership_control,
            controller,
        })
    }

    /// Creates the logger of cluster events, as this node sees them.
    #[must_use]
    pub fn event_logger(&self) -> ClusterEventLogger {
        ClusterEventLogger::new(&self.context, Arc::clone(&self.meta), self.shards.clone())
    }

    /// The routes of the gRPC services.
    #[must_use]
    pub fn routes(&self) -> Routes {
        self.routes.clone()
    }

    /// The meta group's replica.
    #[must_use]
    pub fn meta(&self) -> &Arc<Meta> {
        &self.meta
    }

    /// The shards hosted on this node.
    #[must_use]
    pub fn shards(&self) -> &Shards {
        &self.shards
    }

    /// The slots with the most hold requests.
    #[must_use]
    pub fn hot_slots(&self) -> &Arc<HotSlots> {
        &self.hot_slots
    }

    /// Set when the node begins to stop.
    #[must_use]
    pub fn stopping(&self) -> &Arc<AtomicBool> {
        &self.context.stopping
    }

    /// Returns when the node cannot serve any more: without an error if it has left the cluster.
    ///
    /// # Errors
    /// Any other reason.
    pub async fn failed(&mut self) -> anyhow::Result<()> {
        (&mut self.controller).await?
    }

    /// Hands over all leadership and leaves elections to the other nodes. The node still serves its callers.
    pub fn retire(&self) -> BoxFuture<'_, ()> {
        self.context.stopping.store(true, Ordering::Release);
        self.leadership_control.allow_elections(false);
        self.leadership_control.hand_over_all().boxed()
    }

    /// Ends the groups and makes the applied state durable.
    ///
    /// # Errors
    /// When the store fails.
    pub fn close(self) -> BoxFuture<'static, anyhow::Result<()>> {
        let end = async move {
            self.controller.abort();
            for shard in self.shards.all() {
                shard.group.shut_down().await;
            }
            self.meta.group.shut_down().await;
            self.context.store.flush().await.context("flushing the state")
        };
        end.boxed()
    }
}

/// While this machine's clock is wrong, hands over leadership and leaves elections to the other nodes.
fn watch_clock(context: &NodeContext, leadership_control: &LeadershipControl) {
    let (leadership_control, stopping) = (leadership_control.clone(), Arc::clone(&context.stopping));
    let on_result = move |is_trusted: bool| {
        if stopping.load(Ordering::Acquire) {
            return;
        }
        leadership_control.allow_elections(is_trusted);
        if !is_trusted {
            let leadership_control = leadership_control.clone();
            scope::spawn(async move { leadership_control.hand_over_once().await });
        }
    };
    let watch = crate::clock::monitor::run(context.peers.clone(), context.wall.clone(), on_result);
    spawn_critical("clock monitoring", watch);
}
