//! `rotunda-bench run paid` and `paid-opening`: buyers order a combined ticket of two museums, pay at the fake payment
//! provider and fetch their tickets. At the end, the provider's list of payments, the ledgers and the tickets must
//! agree.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rotunda_chaos::paid_orders::{Books, Buyer, PASS, PlacedOrder, VENUES, bundle_slots};
use rotunda_chaos::payment_provider::{Attempt, PaymentProvider, UNLIMITED};
use rotunda_chaos::traffic::day;
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_history::answers::Answer;

use super::audit::Audit;
use super::inventory::BenchError;
use super::load::{self, Client, Pace, Shape, StepResult};
use super::process_usage::CpuMeter;
use super::run::{self, Outcome, Plan, Transport};
use super::samples::{RequestKind, RequestResult, Samples};
use super::workload::Workload;

/// Slots of each museum that buyers choose from: enough not to sell out during a run.
const SLOTS: usize = 1_000;
/// The provider's limit of requests a second in `paid-opening`, to all endpoints together: that of Stripe's sandbox.
const LIMITED: u32 = 25;
/// How long buyers of an opening wait for their turn at the provider: as long as their places are held.
const PATIENCE: Duration = Duration::from_secs(30 * 60);

/// A client that buys.
struct PayingClient {
    buyer: Buyer,
    provider: rotunda_chaos::payment_provider::PaymentPage,
    slots: Arc<[Vec<String>]>,
    random: fastrand::Rng,
    orders: Vec<PlacedOrder>,
}

impl PayingClient {
    /// Buys one combined ticket. Returns the refusal of the step that failed.
    async fn buy(&mut self, due: Instant, samples: &Mutex<Samples>) -> Result<(), Answer> {
        let note = |kind, since, answer: &Answer| {
            let result = match answer.is_success() {
                true => RequestResult::Done,
                false => RequestResult::Refused,
            };
            samples.lock().note(kind, result, since);
        };
        let slots = self
            .slots
            .iter()
            .map(|slots| slots[self.random.usize(0..slots.len())].clone());
        let slots: Vec<String> = slots.collect();
        let day = slots[0].split_once('@').and_then(|(_, start)| start.get(..10));
        let day = day.unwrap_or_default();
        let path = format!(
            "/v1/venues/{}/availability?product=general&from={day}&to={day}",
            VENUES[0]
        );
        let look = self.buyer.send(&Request::get(path)).await;
        note(RequestKind::Look, due, &look);

        let since = Instant::now();
        let mut order = match self.buyer.order(PASS, &slots, 1).await {
            Ok(order) => order,
            Err(refusal) => {
                note(RequestKind::Order, since, &refusal);
                return Err(refusal);
            }
        };
        samples.lock().note(RequestKind::Order, RequestResult::Done, since);

        let since = Instant::now();
        let page = match self.buyer.try_to_begin_payment(&mut order).await {
            Ok(page) => page,
            Err(refusal) => {
                note(RequestKind::Payment, since, &refusal);
                self.orders.push(order);
                return Err(refusal);
            }
        };
        samples.lock().note(RequestKind::Payment, RequestResult::Done, since);
        let attempt = self.provider.pay(&page, "ok").await;
        assert_eq!(attempt, Attempt::Paid, "{page}");

        let since = Instant::now();
        let answer = self.buyer.confirm(&order).await;
        note(RequestKind::Tickets, since, &answer);
        self.orders.push(order);
        match answer.is_success() {
            true => Ok(()),
            false => Err(answer),
        }
    }
}

impl Client for PayingClient {
    async fn step(&mut self, due: Instant, samples: &Mutex<Samples>) -> StepResult {
        let result = match self.buy(due, samples).await {
            Ok(()) => RequestResult::Done,
            Err(_) => RequestResult::Refused,
        };
        samples.lock().note(RequestKind::Purchase, result, due);
        StepResult::Continue
    }
}

/// Runs the workload once, on a new cluster.
pub(super) async fn run(plan: &Plan) -> Result<Outcome, BenchError> {
    if plan.transport != Transport::Http {
        return Err(BenchError::new(
            "buyers pay through the router: leave out --door".to_owned(),
        ));
    }
    let is_opening = plan.workload == Workload::PaidOpening;
    let limit = if is_opening { LIMITED } else { UNLIMITED };
    let folder = tempfile::tempdir().map_err(|error| BenchError::new(format!("no temporary directory: {error}")))?;
    let mut provider = PaymentProvider::plan(folder.path(), limit);
    let mut testbed = run::prepare(&Plan {
        router_flags: format!("{} {}", plan.router_flags, provider.router_flags()),
        ..plan.clone()
    })
    .await?;
    let cluster = &mut testbed.cluster;
    let limit = limit.to_string();
    provider
        .start(&cluster.http_url(), &["--requests-per-second", limit.as_str()])
        .await;

    let visitor = Visitor::new(&cluster.http_url());
    let slots: Arc<[_]> = bundle_slots(&visitor, PASS, (&day(2), &day(60)), SLOTS).await.into();
    let mut random = fastrand::Rng::with_seed(plan.seed);
    let clients = (0..plan.clients).map(|number| {
        // Each buyer has an address of their own, and so a quota of their own. All share the connections.
        let [.., a, b, c] = number.to_be_bytes();
        let buyer = Buyer::new(visitor.from_address(format!("10.{a}.{b}.{c}")), provider.page().clone());
        PayingClient {
            buyer: if is_opening {
                buyer.with_patience(PATIENCE)
            } else {
                buyer
            },
            provider: provider.page().clone(),
            slots: Arc::clone(&slots),
            random: random.fork(),
            orders: Vec::new(),
        }
    });
    let clients: Vec<_> = clients.collect();
    let mut random = fastrand::Rng::with_seed(plan.seed ^ 1);
    let (warm_up, span, pace) = match (is_opening, plan.rate) {
        (true, _) => {
            let arrivals = vec![Duration::ZERO; plan.clients];
            (Duration::ZERO, PATIENCE, Pace::Open(arrivals.into()))
        }
        (false, Some(rate)) => {
            let pace = Pace::at_rate(rate, plan.warm_up + plan.span, &mut random);
            (plan.warm_up, plan.span, pace)
        }
        (false, None) => (plan.warm_up, plan.span, Pace::Closed),
    };
    let is_closed = matches!(pace, Pace::Closed);

    let mut processes = run::processes(cluster, &testbed.targets).await;
    processes.push(("payment provider".to_owned(), provider.pid()));
    let pids: Vec<u32> = processes.iter().map(|(_, pid)| *pid).collect();
    let meter = CpuMeter::of(processes);
    let begun = Instant::now();
    let (clients, mut samples) = load::run(clients, &Shape { warm_up, span, pace }).await;
    let (used, took) = (meter.read(), begun.elapsed());
    if is_opening {
        samples.end_at(Instant::now());
    }
    let (buyers, orders): (usize, Vec<PlacedOrder>) = (
        clients.len(),
        clients.into_iter().flat_map(|client| client.orders).collect(),
    );

    let books = Books {
        staff: visitor.with_token(cluster.token()),
        page: provider.page().clone(),
        venues: &VENUES,
    };
    let mut audit = Audit::default();
    match books.until_they_agree(&orders).await {
        Ok(report) => audit.books = Some(report),
        Err(difference) => audit.add_finding(difference),
    }
    if buyers < plan.clients {
        // Their tasks panicked, because a request got no final answer or an unexpected one.
        audit.add_finding(format!("{} buyers got no final answer", plan.clients - buyers));
    }
    cluster.assert_processes_run();
    let cpu = run::usage(used, &pids, orders.len(), took);
    Ok(Outcome::new(samples, plan.clients, is_closed, cpu, audit))
}
