//! Connects the payment worker ([`rotunda_payments::worker`]) to the cluster and to the payment providers of the
//! settings, and runs the loop that does the due tasks of orders.
//!
//! Requests of buyers drive their own orders ([`crate::orders`]). The loop drives the others: orders whose router crashed,
//! whose provider did not answer, or whose time to pay is over. Every router runs this loop. Before a router does a
//! task, it claims the task through the log, so that the loops of other routers leave it alone for a while.

mod measured;
mod page;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use metrics::gauge;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{OrderCommand, OrderView};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_front::backend::{Backend, ClientError};
use rotunda_front::state::RouterState;
use rotunda_front::trace::RandomSource;
use rotunda_metrics::router as names;
use rotunda_payments::payment::PageDetails;
use rotunda_payments::settings::{ProviderSetting, SettingError};
use rotunda_payments::worker::{Cluster, ClusterError, DueWork, command_key};
use rotunda_payments::{Provider, Worker};
use rotunda_protocol::version::ORDERS;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use self::measured::MeasuredProvider;

/// Time limit for one command or query of a worker.
const CALL_DEADLINE: Duration = Duration::from_secs(10);
/// Average time between two queries for due tasks. The first retry of an order is due after five seconds.
const INTERVAL: Duration = Duration::from_secs(2);
/// An order that this router has not attempted for this long counts as continued by another router. Longer than the
/// longest pause between two attempts at an order: 10 minutes, and up to a quarter more as jitter.
const MAX_PAUSE: Duration = Duration::from_secs(15 * 60);
/// A problem is logged again after this time, if it persists.
const LOG_INTERVAL: Duration = Duration::from_secs(300);

/// The state of the router that a worker belongs to. It contains the worker, so it is set afterwards.
pub type StateLink = Arc<OnceLock<Weak<RouterState>>>;

/// The cluster behind a backend, as a payment worker uses it.
struct OrderCluster {
    backend: Arc<dyn Backend>,
    random: Arc<dyn RandomSource>,
    state: StateLink,
}

impl Cluster for OrderCluster {
    fn submit(&self, venue: VenueNo, command: OrderCommand) -> BoxFuture<'_, Result<Outcome, ClusterError>> {
        Box::pin(async move {
            let command = Command {
                key: command_key(&command),
                fingerprint: 0,
                venue,
                actor: None,
                operation: Operation::Order(Box::new(command)),
            };
            match self.backend.submit(&command, Instant::now() + CALL_DEADLINE).await {
                Ok(submitted) => Ok(submitted.reply.outcome),
                // A webhook can be about an order of another cluster that uses the same account.
                Err(ClientError::UnknownVenue) => Ok(Outcome::Refused(Refusal::new(
                    RefusalCode::UnknownVenue,
                    "the cluster has no such venue",
                ))),
                Err(error) => Err(ClusterError(error.to_string())),
            }
        })
    }

    fn query(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClusterError>> {
        Box::pin(async move {
            let answered = self.backend.query(&query, None, Instant::now() + CALL_DEADLINE).await;
            match answered {
                Ok(answered) => Ok(answered.answer),
                // A provider's statement also has the orders of other clusters that use the same account.
                Err(ClientError::UnknownVenue) => Ok(Answer::NotFound),
                Err(error) => Err(ClusterError(error.to_string())),
            }
        })
    }

    fn random(&self) -> u64 {
        self.random.next_u64()
    }

    fn now(&self) -> Timestamp {
        self.backend.now()
    }

    fn page_details<'a>(&'a self, order: &'a OrderView) -> BoxFuture<'a, PageDetails> {
        Box::pin(async move {
            match self.state.get().and_then(Weak::upgrade) {
                Some(state) => page::details(&state, order).await,
                None => PageDetails::default(),
            }
        })
    }
}

/// Connects to the payment providers of the settings. Sends no request yet.
///
/// # Errors
/// If a setting is invalid, or a secret cannot be read.
pub fn connect(settings: &[ProviderSetting]) -> Result<BTreeMap<String, Arc<dyn Provider>>, SettingError> {
    if settings.iter().filter(|setting| !setting.binding().is_bound()).count() > 1 {
        tracing::warn!(
            "several payment providers have neither `networks` nor `venues`, so callers choose which of them gets the \
             money; bind each to its museums"
        );
    }
    let connect = |setting: &ProviderSetting| {
        // The name of the cluster in idempotency keys. It can be the same for all clusters, because the numbers of
        // their orders at providers differ anyway.
        let provider: Arc<dyn Provider> = Arc::new(MeasuredProvider::new(&setting.name, setting.connect("rotunda")?));
        Ok((setting.name.clone(), provider))
    };
    settings.iter().map(connect).collect()
}

/// Creates the payment worker of a router. `settings` binds the providers to their venues.
#[must_use]
pub fn worker(
    backend: Arc<dyn Backend>,
    random: Arc<dyn RandomSource>,
    state: StateLink,
    providers: BTreeMap<String, Arc<dyn Provider>>,
    settings: &[ProviderSetting],
) -> Worker {
    let bindings = settings.iter().map(ProviderSetting::binding).collect();
    Worker::new(Arc::new(OrderCluster { backend, random, state }), providers).bound(bindings)
}

/// Does what is due for orders in all shards, until `stop`. The future is boxed so that this crate compiles it, and
/// not the program.
pub fn run(worker: Worker, backend: Arc<dyn Backend>, stop: CancellationToken) -> BoxFuture<'static, ()> {
    Box::pin(work_until_stopped(worker, backend, stop))
}

#[expect(clippy::cast_precision_loss, reason = "a metric")]
async fn work_until_stopped(worker: Worker, backend: Arc<dyn Backend>, stop: CancellationToken) {
    let mut problems = Problems::default();
    let mut stuck = StuckOrders::default();
    // Number of tasks that were due when each shard was last looked at.
    let mut due: BTreeMap<u64, usize> = BTreeMap::new();
    // The running calls of `work_off`, at most one for each shard. So a shard that does not answer, or whose orders
    // wait for a provider, does not delay the others.
    let mut rounds = FuturesUnordered::new();
    let mut busy: BTreeSet<u64> = BTreeSet::new();
    let mut next_look = Box::pin(sleep(interval()));
    loop {
        tokio::select! {
            // This may interrupt commands. Another router repeats their steps.
            () = stop.cancelled() => return,
            Some((shard, done)) = rounds.next() => {
                busy.remove(&shard);
                if let Ok(work) = done {
                    problems.log(&work);
                    stuck.record(&work);
                    due.insert(shard, work.due);
                }
            }
            () = &mut next_look => {
                next_look.set(sleep(interval()));
                let map = backend.map();
                if map.cluster_version() < ORDERS {
                    continue;
                }
                let venues = map.venues().iter().map(|venue| (venue.shard, venue.number));
                let venues: BTreeMap<u64, VenueNo> = venues.collect();
                due.retain(|shard, _| venues.contains_key(shard));
                gauge!(names::ORDER_TASKS_DUE.name).set(due.values().sum::<usize>() as f64);
                stuck.publish(backend.now());
                for (shard, venue) in venues {
                    if busy.insert(shard) {
                        let worker = &worker;
                        rounds.push(async move { (shard, worker.work_off(venue).await) });
                    }
                }
            }
        }
    }
}

/// The time until the next query for due tasks. It is random, so that routers that start together do not send their
/// queries at the same time.
fn interval() -> Duration {
    INTERVAL.mul_f64(0.5 + fastrand::f64())
}

/// Orders that make no progress after several attempts: by reference, since when, and when this router last attempted
/// the order.
#[derive(Default)]
struct StuckOrders(BTreeMap<String, (Timestamp, Instant)>);

impl StuckOrders {
    /// Removes an order when this router has taken its steps, or has not attempted it for [`MAX_PAUSE`].
    fn record(&mut self, work: &DueWork) {
        let now = Instant::now();
        for order in &work.finished {
            self.0.remove(order);
        }
        for left_over in &work.left_over {
            match left_over.stuck_since {
                Some(since) => self.0.insert(left_over.order.clone(), (since, now)),
                None => self.0.remove(&left_over.order),
            };
        }
        self.0.retain(|_, (_, met)| now.duration_since(*met) < MAX_PAUSE);
    }

    #[expect(clippy::cast_precision_loss, reason = "a metric in seconds")]
    fn publish(&self, now: Timestamp) {
        let since = self.0.values().map(|(since, _)| since.0).min();
        let stuck = since.map_or(0, |since| (now.0 - since).max(0));
        gauge!(names::ORDER_STUCK.name).set(stuck as f64 / 1_000.0);
    }
}

/// The problems that were logged lately. Each is logged once, and again every few minutes while it lasts.
#[derive(Default)]
struct Problems(BTreeMap<String, Instant>);

impl Problems {
    fn log(&mut self, work: &DueWork) {
        let now = Instant::now();
        self.0.retain(|_, logged| now.duration_since(*logged) < LOG_INTERVAL);
        for problem in work.left_over.iter().map(|left_over| &left_over.problem) {
            if !self.0.contains_key(problem) {
                tracing::warn!("an order has to wait: {problem}");
                self.0.insert(problem.clone(), now);
            }
        }
    }
}
