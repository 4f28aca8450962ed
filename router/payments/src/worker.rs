//! The payment worker: carries out the steps of orders at payment providers and venues.
//!
//! A *leg* is an order's booking at one venue. The order's *home* is the venue of its first leg, whose shard stores the
//! order; see `rotunda_booking::orders`.
//!
//! [`Worker::drive`] carries out the steps that the state of an order requires: it calls the order's payment provider
//! and the venues of its legs, and reports each result to the order's home, which returns the new state. A buyer's
//! request drives the buyer's order. [`Worker::work_off`] drives the orders that no request has finished, because a
//! router crashed or a provider did not answer: it queries the tasks that are due, and claims each, so that no other
//! worker takes it at the same time. Correctness never depends on claims. A worker can be stopped between any two
//! steps, and two workers can drive the same order: every step is recorded before it is taken and can be repeated.
//!
//! The module uses the cluster through the trait [`Cluster`], so that routers, tests and the simulator run the same
//! code.

mod debits;
mod extend;
mod legs;
mod payments;
mod processing;
mod reconcile;
mod restored;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::BoxFuture;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{Instruction, OrderCommand, OrderId, OrderView, Report};
use rotunda_booking::outcome::{Outcome, Refusal};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;

pub use self::legs::command_key;
pub use self::payments::{order_number, read_order_number};
pub use self::reconcile::{Difference, ReconcileError, ReconciledLine, ReconciledPage};
pub use self::tasks::{DueWork, LeftOver, WebhookProblem};
use crate::binding::Binding;
use crate::payment::PageDetails;
use crate::provider::Provider;

/// Maximum number of steps in one call of [`Worker::drive`]. An order with ten legs and several payments needs some
/// fifty.
const MAX_STEPS: usize = 200;
/// Maximum number of times that one call of [`Worker::drive`] takes the same step. If a provider declines each time,
/// the order's next task tries again.
const MAX_REPEATS: u8 = 3;

/// The cluster, as a worker uses it.
pub trait Cluster: Send + Sync {
    /// Applies a command of an order at a venue. Retries until a deadline.
    fn submit(&self, venue: VenueNo, command: OrderCommand) -> BoxFuture<'_, Result<Outcome, ClusterError>>;

    /// Answers a query.
    fn query(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClusterError>>;

    /// A random value that nobody can guess.
    fn random(&self) -> u64;

    /// The time now.
    fn now(&self) -> Timestamp;

    /// The details for the page where the buyer pays this order. Details that cannot be read soon are left out.
    fn page_details<'a>(&'a self, _order: &'a OrderView) -> BoxFuture<'a, PageDetails> {
        Box::pin(std::future::ready(PageDetails::default()))
    }
}

/// The cluster gave no answer, or the outcome of a command is unknown. The order's task stays due, so a worker tries
/// again later.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ClusterError(pub String);

/// Carries out the steps of orders; see the module. Cheap to clone.
#[derive(Clone)]
pub struct Worker {
    cluster: Arc<dyn Cluster>,
    providers: Arc<BTreeMap<String, Arc<dyn Provider>>>,
    bindings: Arc<[Binding]>,
}

/// Whether [`Worker::drive`] reads payments that wait for their buyer, and refunds that are pending at the provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reads {
    /// Read them: the buyer has returned from the provider's page, or the order's task is due.
    Now,
    /// Read only payments of which the provider has sent news.
    Later,
}

/// An order after [`Worker::drive`].
#[derive(Clone, Debug)]
pub struct Driven {
    /// The order.
    pub order: OrderView,
    /// Refusals of venues to cancel or exchange places or to debit a voucher, with the instruction that they refused.
    pub refusals: Vec<(Instruction, Refusal)>,
    /// Why a step could not be taken now, in words for operators.
    pub problems: Vec<String>,
    /// The open payments whose money was on its way when they were last read.
    processing: BTreeSet<u16>,
}

/// The result of a step.
enum Progress {
    /// Send these reports to the order's home, one after the other.
    Reports(Vec<Report>),
    /// The venue refused to cancel or exchange places, or to debit a voucher. Send the report to the order's home.
    Refused(Refusal, Report),
    /// The money of this payment is on its way. Send the reports to the order's home.
    Processing(u16, Vec<Report>),
    /// Nothing has changed.
    Nothing,
    /// The step could not be taken now, for this reason. The order's next task tries it again.
    Later(String),
}

impl Progress {
    /// Whether a report has the provider's answer to the refund with this index.
    fn answers_refund(&self, index: u16) -> bool {
        let answers = |report: &Report| matches!(report, Report::RefundAnswered { refund, .. } if *refund == index);
        matches!(self, Self::Reports(reports) if reports.iter().any(answers))
    }
}

impl std::fmt::Debug for Worker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Worker")
            .field("providers", &self.providers.keys().collect::<Vec<_>>())
            .finish_non_exhaustive()
    }
}

impl Worker {
    /// Creates a worker for a cluster, with its payment providers by name. Each of them serves all venues.
    #[must_use]
    pub fn new(cluster: Arc<dyn Cluster>, providers: BTreeMap<String, Arc<dyn Provider>>) -> Self {
        let unbound = |name: &String| Binding {
            provider: name.clone(),
            ..Binding::default()
        };
        Self {
            cluster,
            bindings: providers.keys().map(unbound).collect(),
            providers: Arc::new(providers),
        }
    }

    /// Binds providers to networks and venues. A provider without an entry names none, and comes after the others.
    #[must_use]
    pub fn bound(self, mut bindings: Vec<Binding>) -> Self {
        for known in self.bindings.iter() {
            if bindings.iter().all(|binding| binding.provider != known.provider) {
                bindings.push(known.clone());
            }
        }
        Self {
            bindings: bindings.into(),
            ..self
        }
    }

    /// The networks and venues of each provider, in the order of the settings.
    #[must_use]
    pub fn bindings(&self) -> &[Binding] {
        &self.bindings
    }

    /// Names of the payment providers that this worker can call.
    pub fn providers(&self) -> impl Iterator<Item = &str> {
        self.providers.keys().map(String::as_str)
    }

    /// Carries out steps of the order until none is left, or until those that are left have to wait: for the buyer, for
    /// the provider, or for the order's next task.
    ///
    /// # Errors
    /// If the cluster does not answer. The order's task stays due.
    pub async fn drive(&self, order: OrderView, reads: Reads) -> Result<Driven, ClusterError> {
        let mut driven = Driven {
            order,
            refusals: Vec::new(),
            problems: Vec::new(),
            processing: BTreeSet::new(),
        };
        // Steps taken since the order's state last changed: taking them again now would change nothing.
        let mut tried: BTreeSet<Instruction> = BTreeSet::new();
        let mut taken: BTreeMap<Instruction, u8> = BTreeMap::new();
        for _ in 0..MAX_STEPS {
            let record = &driven.order.order;
            let is_next = |step: &Instruction| {
                let is_news = step.payment().is_some_and(|payment| record.news.contains(&payment));
                let is_allowed = taken.get(step).is_none_or(|times| *times < MAX_REPEATS);
                !tried.contains(step) && is_allowed && (reads == Reads::Now || is_news || !record.waits(*step))
            };
            // Legs first: they have to be pinned (made safe from expiry) within minutes, and calls to a provider can be
            // slow. Once all legs are pinned, the payment is captured without another read.
            let (payments, legs): (Vec<_>, Vec<_>) = record.instructions().into_iter().partition(is_about_payment);
            let Some(step) = legs.into_iter().chain(payments).find(is_next) else {
                break;
            };
            tried.insert(step);
            *taken.entry(step).or_default() += 1;
            if let Some(payment) = step.payment() {
                driven.processing.remove(&payment);
            }
            let reports = match self.take(&driven.order, step).await? {
                Progress::Reports(reports) => reports,
                Progress::Processing(payment, reports) => {
                    driven.processing.insert(payment);
                    reports
                }
                Progress::Refused(refusal, report) => {
                    driven.refusals.push((step, refusal));
                    vec![report]
                }
                Progress::Nothing => continue,
                Progress::Later(problem) => {
                    driven.problems.push(problem);
                    continue;
                }
            };
            for report in reports {
                let state = driven.order.order.state.clone();
                let rounds = self::payments::rounds(&driven.order.order);
                driven.order = self.report(driven.order.id, report).await?;
                if driven.order.order.state != state || self::payments::rounds(&driven.order.order) != rounds {
                    tried.clear();
                }
            }
        }
        Ok(driven)
    }

    /// Reads an order.
    ///
    /// # Errors
    /// If the cluster does not answer, or the order is unknown.
    pub async fn order(&self, order: OrderId) -> Result<OrderView, ClusterError> {
        match self.cluster.query(Query::Order { order }).await? {
            Answer::Order(order) => Ok(*order),
            _ => Err(ClusterError("the cluster has no such order".to_owned())),
        }
    }

    /// Reports what has happened to an order, and returns its new state.
    ///
    /// # Errors
    /// If the cluster does not answer, or the order is unknown.
    pub async fn report(&self, order: OrderId, report: Report) -> Result<OrderView, ClusterError> {
        let command = OrderCommand::Report {
            order,
            nonce: self.cluster.random(),
            report,
        };
        self.order_command(order.venue, command).await
    }

    async fn order_command(&self, venue: VenueNo, command: OrderCommand) -> Result<OrderView, ClusterError> {
        match self.cluster.submit(venue, command).await? {
            Outcome::Order(view) => Ok(*view),
            Outcome::Refused(refusal) => Err(ClusterError(refusal.detail)),
            other => Err(unexpected(&other)),
        }
    }

    async fn take(&self, order: &OrderView, step: Instruction) -> Result<Progress, ClusterError> {
        match step {
            Instruction::CreatePayment(payment) => Ok(self.create_payment(order, payment).await),
            Instruction::ReadPayment(payment) => Ok(self.read_payment(order, payment).await),
            Instruction::CapturePayment(payment) => Ok(self.capture_payment(order, payment).await),
            Instruction::VoidPayment(payment) => Ok(self.void_payment(order, payment).await),
            Instruction::Refund(refund) => Ok(self.refund(order, refund).await),
            Instruction::ReadRefund(refund) => {
                let payment = order.order.state.refunds[usize::from(refund)].payment;
                Ok(self.read_payment(order, payment).await)
            }
            Instruction::PinLeg(_)
            | Instruction::FinishLeg(_)
            | Instruction::ReturnLeg(_)
            | Instruction::CancelLeg(_)
            | Instruction::ExchangeLeg(_) => self.take_leg_step(order, step).await,
            Instruction::TakeDebit(_) | Instruction::ReturnDebit(_) => self.take_debit_step(order, step).await,
        }
    }
}

fn is_about_payment(step: &Instruction) -> bool {
    !matches!(
        step,
        Instruction::PinLeg(_)
            | Instruction::FinishLeg(_)
            | Instruction::ReturnLeg(_)
            | Instruction::CancelLeg(_)
            | Instruction::ExchangeLeg(_)
            | Instruction::TakeDebit(_)
            | Instruction::ReturnDebit(_)
    )
}

fn unexpected(outcome: &Outcome) -> ClusterError {
    ClusterError(format!("the cluster answered a command of an order with {outcome:?}"))
}
