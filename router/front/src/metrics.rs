//! The router's metrics. Names and labels are declared in `dashboards/metrics`. The values of labels are bounded:
//! `route` is the path template of a route, never a path, and `venue` comes from the catalogue.
//!
//! Handles of counters are kept, because looking one up costs more than counting. `main` calls [`install`] once;
//! without it, as in tests, counting has no effect. [`MetricsPage::render`] renders the page.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use http::Method;
use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};
use parking_lot::RwLock;
use rotunda_booking::command::Role;
use rotunda_metrics::{process, router as names, tls};

use crate::access::RouteClass;
use crate::middleware;
use crate::problem::RequestOutcome;
use crate::sale_route::SaleRoute;

/// Upper bounds of the latency histograms in seconds: from a read that is answered from memory to a request that waited
/// for a failover.
const LATENCY_BUCKETS: &[f64] = &[
    0.000_5, 0.001, 0.002, 0.003, 0.005, 0.007_5, 0.01, 0.015, 0.02, 0.03, 0.05, 0.075, 0.1, 0.2, 0.3, 0.5, 1.0, 2.0,
    5.0, 10.0,
];

/// How often samples are moved from buffers into buckets. Otherwise the buffers would grow until the page is requested.
const UPKEEP: Duration = Duration::from_secs(5);

/// Maximum number of routes with their own metrics, for each method. There are far fewer; this only bounds the map in
/// case of a bug.
const MAX_ROUTES: usize = 256;

/// Why a request was refused because of overload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShedReason {
    /// The router has reached its limit of requests in flight.
    InFlight,
    /// The router has reached a limit of connections.
    Connections,
    /// The shard's queue, or this router's queue to it, is full.
    Cluster,
    /// The memory budget for large requests and responses is used up.
    Memory,
}

/// The kind of quota that was exceeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QuotaKind {
    /// The caller's quota.
    Caller,
    /// The venue's quota for all callers.
    Venue,
    /// The limit of unpaid places for each address.
    Held,
}

/// The metrics page of this process.
#[derive(Clone)]
pub struct MetricsPage(PrometheusHandle);

impl std::fmt::Debug for MetricsPage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("MetricsPage")
    }
}

/// Enables metrics in this process. Call it once, before the first [`Metrics::new`].
///
/// # Errors
/// If metrics are already enabled.
pub fn install() -> Result<MetricsPage, BuildError> {
    let handle = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), LATENCY_BUCKETS)?
        .install_recorder()?;
    Ok(MetricsPage(handle))
}

impl MetricsPage {
    /// The page in Prometheus' text format.
    #[must_use]
    pub fn render(&self) -> String {
        rotunda_telemetry::process_metrics::add_to(|| self.0.render())
    }

    /// The page without the metrics of the process, which need system calls.
    #[must_use]
    pub fn render_without_process(&self) -> String {
        self.0.render()
    }

    /// Moves samples into buckets every [`UPKEEP`]; never returns.
    pub async fn upkeep(self) {
        let mut interval = tokio::time::interval(UPKEEP);
        loop {
            interval.tick().await;
            self.0.run_upkeep();
        }
    }
}

/// Counters of one route and method.
#[derive(Debug)]
struct RouteMetrics {
    outcomes: [Counter; RequestOutcome::ALL.len()],
    seconds: Histogram,
}

/// The metrics of the HTTP API.
pub struct Metrics {
    routes: RwLock<HashMap<&'static str, HashMap<String, Arc<RouteMetrics>>>>,
    /// The entries of `routes` for the two routes of a sale (hold and confirm), for fast access.
    sales: [OnceLock<Arc<RouteMetrics>>; SaleRoute::ALL.len()],
    /// Requests in flight.
    pub(crate) in_flight: Gauge,
    shed: [Counter; 4],
    /// Requests above the quota of their caller, by role and class of routes.
    rate_limited: Vec<[Counter; RouteClass::ALL.len()]>,
}

impl std::fmt::Debug for Metrics {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Metrics").finish_non_exhaustive()
    }
}

impl Metrics {
    /// Describes all metrics, and sets those that never change.
    #[must_use]
    pub fn new(concurrency_limit: usize) -> Self {
        describe();
        gauge!(names::CONCURRENCY_LIMIT.name).set(concurrency_limit as f64);
        // Create both counters of spans, so that Prometheus sees the first loss as an increase.
        spans_sent(Ok(0));
        spans_sent(Err(0));
        if let Some(crashes) = rotunda_service::crashes::count() {
            counter!(process::CRASHES.name).absolute(crashes);
        }
        gauge!(process::BUILD_INFO.name, "version" => env!("CARGO_PKG_VERSION"), "revision" => revision()).set(1.0);
        let metrics = Self {
            routes: RwLock::new(HashMap::new()),
            sales: SaleRoute::ALL.map(|_| OnceLock::new()),
            in_flight: gauge!(names::INFLIGHT_REQUESTS.name),
            shed: ["in_flight", "connections", "cluster", "memory"]
                .map(|why| counter!(names::SHED.name, "reason" => why)),
            rate_limited: Role::ALL
                .iter()
                .map(|role| RouteClass::ALL.map(|class| rate_limited(QuotaKind::Caller, *role, class)))
                .collect(),
        };
        // Create the counters of the sale routes at startup too, so that Prometheus sees the first sale as an increase.
        for sale in SaleRoute::ALL {
            metrics.route(sale.route(), "POST");
        }
        metrics
    }

    /// Counts an answered request.
    pub(crate) fn answered(&self, route: &middleware::Route, method: &Method, outcome: RequestOutcome, took: Duration) {
        let find = || self.route(route.as_str(), method_label(method));
        match route {
            middleware::Route::SaleRoute(sale) => self.sales[*sale as usize].get_or_init(find).answered(outcome, took),
            _ => find().answered(outcome, took),
        }
    }

    /// Counts a request or connection that was refused because of overload.
    pub fn shed(&self, reason: ShedReason) {
        self.shed[reason as usize].increment(1);
    }

    /// Counts a request that was refused by a quota.
    pub fn rate_limited(&self, kind: QuotaKind, role: Role, class: RouteClass) {
        match kind {
            QuotaKind::Caller => self.rate_limited[role as usize][class as usize].increment(1),
            // These quotas are large, so refusals are rare and need no prepared counter.
            QuotaKind::Venue | QuotaKind::Held => rate_limited(kind, role, class).increment(1),
        }
    }

    /// Counts the tickets of a confirmed booking; replayed answers are not counted. If the answer to a confirm is lost
    /// between cluster and router, its retry is a replay and is not counted either. The metric may therefore be too
    /// low, but never too high.
    pub fn tickets_issued(&self, venue: &str, channel: &'static str, tickets: u64) {
        counter!(names::TICKETS_ISSUED.name, "venue" => venue.to_owned(), "channel" => channel).increment(tickets);
    }

    fn route(&self, route: &str, method: &'static str) -> Arc<RouteMetrics> {
        if let Some(known) = self.routes.read().get(method).and_then(|routes| routes.get(route)) {
            return known.clone();
        }
        let mut methods = self.routes.write();
        let routes = methods.entry(method).or_default();
        let route = if routes.len() < MAX_ROUTES { route } else { "other" };
        routes
            .entry(route.to_owned())
            .or_insert_with(|| Arc::new(RouteMetrics::new(route, method)))
            .clone()
    }
}

impl RouteMetrics {
    fn new(route: &str, method: &'static str) -> Self {
        let outcomes = RequestOutcome::ALL.map(|outcome| {
            counter!(
                names::HTTP_REQUESTS.name,
                "route" => route.to_owned(), "method" => method, "outcome" => outcome.as_str()
            )
        });
        let seconds = histogram!(names::HTTP_REQUEST_SECONDS.name, "route" => route.to_owned(), "method" => method);
        Self { outcomes, seconds }
    }

    fn answered(&self, outcome: RequestOutcome, took: Duration) {
        self.outcomes[outcome as usize].increment(1);
        self.seconds.record(took.as_secs_f64());
    }
}

fn rate_limited(kind: QuotaKind, role: Role, class: RouteClass) -> Counter {
    let kind = match kind {
        QuotaKind::Caller => "caller",
        QuotaKind::Venue => "venue",
        QuotaKind::Held => "held",
    };
    counter!(
        names::RATE_LIMITED.name,
        "quota" => kind, "role" => role.as_str(), "routes" => class.as_str()
    )
}

/// Clients can send any method, so unknown ones share a label value.
fn method_label(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::HEAD => "HEAD",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::DELETE => "DELETE",
        Method::PATCH => "PATCH",
        Method::OPTIONS => "OPTIONS",
        _ => "OTHER",
    }
}

/// The commit that this binary was built from, if the build set it.
fn revision() -> &'static str {
    option_env!("ROTUNDA_REVISION").unwrap_or("unknown")
}

/// Counts spans that were sent to the collector (`Ok`) or lost (`Err`).
pub fn spans_sent(spans: Result<usize, usize>) {
    let (outcome, spans) = match spans {
        Ok(spans) => ("sent", spans),
        Err(spans) => ("lost", spans),
    };
    counter!(process::TRACE_SPANS.name, "outcome" => outcome).increment(spans as u64);
}

fn describe() {
    rotunda_metrics::describe!(process::METRICS);
    rotunda_metrics::describe!(process::FOREIGN);
    rotunda_metrics::describe!(names::METRICS);
    rotunda_metrics::describe!(tls::METRICS);
}
