//! The part of simulated routers that sells orders. Each router runs the real payment worker with the real cluster
//! client, on its own host of the simulated network. It handles buyers' requests and webhooks, and finishes orders that
//! other routers left unfinished. Now and then a router dies just before or after a command, and thus between two steps
//! of an order. It restarts after up to four seconds.

mod orders;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use http::{HeaderMap, HeaderName, HeaderValue};
use parking_lot::Mutex;
use rotunda_booking::command::{Actor, Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::orders::{OrderCommand, Report};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_payment_provider::Webhook;
use rotunda_payments::stripe::{Stripe, StripeOptions, webhook};
use rotunda_payments::worker::{Cluster, ClusterError, Reads, command_key};
use rotunda_payments::{Provider, Secret, Worker};
use rotunda_protocol::client::ClusterClient;
use rotunda_raft_storage::scope::Scope;
use tokio::time::{Instant, sleep};

pub use self::orders::PlannedOrder;
use rotunda_history::lines::{Line, Op};

use super::cluster::START_MS;
use super::net::HostId;
use super::provider::{SECRET_KEY, SimProvider, WEBHOOK_SECRET};
use super::rng::SeededRng;
use super::visitors::{HistoryBuffer, failed_op};

/// Network hosts of the routers.
pub const HOSTS: [HostId; 2] = [151, 152];
/// Name of the payment provider in the routers' settings.
pub const PROVIDER: &str = "fake";

/// How long a router retries a command or query.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// Shortest and longest pause before a router looks for work that is due.
const WORK_INTERVAL: (Duration, Duration) = (Duration::from_millis(1_500), Duration::from_millis(2_500));
/// Probability that a router dies just before it sends a command, in thousandths. It is the same just after the
/// response.
const DEATHS_PER_MILLE: u32 = 8;
/// Shortest and longest time until a router starts again.
const RESTART: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(4));
/// How often to look for webhooks and for routers that have died.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Connects a new client from a host.
pub type Connect = Box<dyn Fn(HostId) -> ClusterClient + Send + Sync>;

/// All routers. Clones share their state.
#[derive(Clone)]
pub struct Routers(Arc<Shared>);

struct Shared {
    connect: Connect,
    provider: SimProvider,
    history: HistoryBuffer,
    begun: Instant,
    rng: Mutex<SeededRng>,
    running: Mutex<BTreeMap<HostId, Router>>,
    /// Set when the faults end. From then on no router dies.
    is_healed: AtomicBool,
    deaths: AtomicU64,
}

/// A running router.
#[derive(Clone)]
pub struct Router {
    scope: Scope,
    /// The payment worker.
    pub worker: Worker,
    /// The router's view of the cluster.
    pub cluster: Arc<RouterCluster>,
}

impl Routers {
    /// Starts all routers.
    #[must_use]
    pub fn start(connect: Connect, provider: SimProvider, history: HistoryBuffer, seed: u64, begun: Instant) -> Self {
        let routers = Self(Arc::new(Shared {
            connect,
            provider,
            history,
            begun,
            rng: Mutex::new(SeededRng::stream(seed, "routers")),
            running: Mutex::default(),
            is_healed: AtomicBool::new(false),
            deaths: AtomicU64::new(0),
        }));
        for host in HOSTS {
            routers.start_router(host);
        }
        routers
    }

    fn start_router(&self, host: HostId) {
        let router = self.router(host);
        self.0.running.lock().insert(host, router.clone());
        let shared = Arc::clone(&self.0);
        router.scope.clone().spawn(async move {
            loop {
                let pause = shared.rng.lock().duration(WORK_INTERVAL.0, WORK_INTERVAL.1);
                sleep(pause).await;
                for venue in router.cluster.one_venue_per_shard() {
                    // If a shard does not answer, its work stays due.
                    let _ = router.worker.work_off(venue).await;
                }
            }
        });
    }

    /// A new router that does not look for work by itself.
    #[must_use]
    pub fn router(&self, host: HostId) -> Router {
        let options = StripeOptions {
            cluster: "simulated".to_owned(),
            secret_key: Secret::new(SECRET_KEY),
            webhook_secrets: vec![Secret::new(WEBHOOK_SECRET)],
            api_url: "http://provider".to_owned(),
            requests_per_second: 100,
            account_requests_per_second: 400,
            methods: Vec::new(),
        };
        let stripe: Arc<dyn Provider> = Arc::new(Stripe::new(options, Arc::new(self.0.provider.clone())));
        let scope = Scope::of_node(host);
        let cluster = Arc::new(RouterCluster {
            name: format!("router-{host}"),
            client: (self.0.connect)(host),
            scope: scope.clone(),
            shared: Arc::clone(&self.0),
        });
        let providers = BTreeMap::from([(PROVIDER.to_owned(), stripe)]);
        let worker = Worker::new(Arc::clone(&cluster) as Arc<dyn Cluster>, providers);
        Router { scope, worker, cluster }
    }

    /// Delivers webhooks, and starts routers that have died. Never returns.
    pub async fn supervise(self) {
        let mut restarts: BTreeMap<HostId, Instant> = BTreeMap::new();
        loop {
            sleep(POLL_INTERVAL).await;
            let is_dead = |host: &HostId| self.0.running.lock()[host].scope.is_killed();
            for host in HOSTS.into_iter().filter(is_dead) {
                let after = self.0.rng.lock().duration(RESTART.0, RESTART.1);
                let at = *restarts.entry(host).or_insert_with(|| Instant::now() + after);
                if at <= Instant::now() {
                    restarts.remove(&host);
                    self.start_router(host);
                }
            }
            while let Some(webhook) = self.0.provider.next_webhook() {
                tokio::spawn(self.clone().deliver(webhook));
            }
        }
    }

    async fn deliver(self, sent: Webhook) {
        let (body, signature) = (sent.body.clone(), HeaderValue::from_str(&sent.signature));
        let accepted = self.handle(move |router| async move {
            let signature = signature.map(|signature| (HeaderName::from_static(webhook::HEADER), signature));
            let headers: HeaderMap = signature.into_iter().collect();
            let accepted = router.worker.accept_webhook(PROVIDER, &headers, body.as_bytes()).await;
            if let Ok(Some(order)) = &accepted {
                let (order, worker) = (order.clone(), router.worker.clone());
                // The provider's response does not wait for this.
                router
                    .scope
                    .spawn(async move { worker.drive(order, Reads::Later).await });
            }
            accepted.is_ok()
        });
        let accepted = accepted.await.unwrap_or(false);
        self.0.provider.webhook_answered(&sent, accepted);
    }

    /// Lets one of the routers handle a request. `None` if it dies before it has answered.
    pub async fn handle<F>(&self, request: impl FnOnce(Router) -> F) -> Option<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        let router = {
            let host = self.0.rng.lock().pick(&HOSTS).copied()?;
            self.0.running.lock().get(&host).cloned()?
        };
        let scope = router.scope.clone();
        scope.spawn(request(router)).await.ok()
    }

    /// From now on no router dies.
    pub fn heal(&self) {
        self.0.is_healed.store(true, Ordering::Relaxed);
    }

    /// Ends all routers.
    pub fn stop(&self) {
        self.0.running.lock().values().for_each(|router| router.scope.kill());
    }

    /// Number of routers that have died.
    #[must_use]
    pub fn deaths(&self) -> u64 {
        self.0.deaths.load(Ordering::Relaxed)
    }
}

/// The cluster, as the worker of a simulated router uses it.
pub struct RouterCluster {
    name: String,
    client: ClusterClient,
    scope: Scope,
    shared: Arc<Shared>,
}

/// Records a command with an unknown outcome if its router dies before the reply. The command may still reach the log,
/// and a history without it would blame another attempt under the same key.
struct InFlight<'a> {
    cluster: &'a RouterCluster,
    /// `None` once the command has a result.
    op: Option<Op>,
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        if let Some(op) = self.op.take() {
            let returned_ns = self.cluster.elapsed_ns();
            self.cluster.shared.history.write(Line::Op(Op { returned_ns, ..op }));
        }
    }
}

impl RouterCluster {
    /// Sends a command under a key, or without one if repeating it changes nothing.
    async fn submit_command(
        &self,
        key: Option<CommandKey>,
        venue: VenueNo,
        order: OrderCommand,
    ) -> Result<Outcome, ClusterError> {
        self.submit_as(None, key, venue, Operation::Order(Box::new(order)))
            .await
    }

    /// Sends a command, and records it in the history.
    pub(crate) async fn submit_as(
        &self,
        actor: Option<Box<Actor>>,
        key: Option<CommandKey>,
        venue: VenueNo,
        operation: Operation,
    ) -> Result<Outcome, ClusterError> {
        let command = Command {
            key,
            fingerprint: 0,
            venue,
            actor,
            operation,
        };
        self.maybe_die().await;
        let op = Op::of_command(self.name.clone(), &command, self.elapsed_ns());
        let mut in_flight = InFlight {
            cluster: self,
            op: Some(op.clone()),
        };
        let answer = self.client.submit(&command, Instant::now() + REQUEST_TIMEOUT).await;
        in_flight.op = None;
        let now = self.elapsed_ns();
        self.shared.history.write(Line::Op(match &answer {
            Ok(submitted) => op.with_reply(submitted.shard, &submitted.reply, now),
            Err(error) => failed_op(op, error, now),
        }));
        self.maybe_die().await;
        let submitted = answer.map_err(|error| ClusterError(error.to_string()))?;
        Ok(submitted.reply.outcome)
    }

    /// Sometimes kills the router. Then this never returns.
    async fn maybe_die(&self) {
        let dies = self.shared.rng.lock().per_mille(DEATHS_PER_MILLE);
        if dies && !self.shared.is_healed.load(Ordering::Relaxed) {
            self.shared.deaths.fetch_add(1, Ordering::Relaxed);
            self.scope.kill();
            std::future::pending::<()>().await;
        }
    }

    /// Waits until the router knows the shards and venues.
    ///
    /// # Errors
    /// If no node answers in time.
    pub async fn ready(&self) -> Result<(), ClusterError> {
        let ready = self.client.ready(Instant::now() + REQUEST_TIMEOUT).await;
        ready.map_err(|error| ClusterError(error.to_string()))
    }

    /// One venue of each shard.
    #[must_use]
    pub fn one_venue_per_shard(&self) -> Vec<VenueNo> {
        let map = self.client.map();
        let mut shards = BTreeSet::new();
        let venues = map.venues().iter().map(|venue| venue.number);
        venues
            .filter(|venue| map.shard_of(*venue).is_some_and(|shard| shards.insert(shard.id)))
            .collect()
    }

    fn new_key(&self) -> CommandKey {
        let mut key = [0; 16];
        key[..8].copy_from_slice(&self.random().to_be_bytes());
        key[8..].copy_from_slice(&self.random().to_be_bytes());
        CommandKey(key)
    }

    fn elapsed_ns(&self) -> u64 {
        u64::try_from(self.shared.begun.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }
}

impl Cluster for RouterCluster {
    fn submit(&self, venue: VenueNo, command: OrderCommand) -> BoxFuture<'_, Result<Outcome, ClusterError>> {
        // These commands take effect each time, so they need a key. All other commands can be repeated without harm,
        // because the order or the leg ignores a repetition.
        let is_new = matches!(
            command,
            OrderCommand::Report {
                report: Report::PaymentRequested(_)
                    | Report::CancellationRequested { .. }
                    | Report::ExchangeRequested { .. }
                    | Report::VoucherEntered(_)
                    | Report::PaidAtCounter(_),
                ..
            }
        );
        let key = is_new.then(|| self.new_key()).or_else(|| command_key(&command));
        Box::pin(self.submit_command(key, venue, command))
    }

    fn query(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClusterError>> {
        Box::pin(async move {
            let answered = self.client.query(&query, None, Instant::now() + REQUEST_TIMEOUT).await;
            let answered = answered.map_err(|error| ClusterError(error.to_string()))?;
            Ok(answered.answer)
        })
    }

    fn random(&self) -> u64 {
        self.shared.rng.lock().number()
    }

    fn now(&self) -> Timestamp {
        let elapsed = i64::try_from(self.shared.begun.elapsed().as_millis()).unwrap_or(i64::MAX);
        Timestamp(START_MS.saturating_add(elapsed))
    }
}
