//! Due tasks of orders and legs, and webhooks of payment providers.

use futures::{StreamExt, stream};
use http::HeaderMap;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{Attention, DueTask, OrderCommand, OrderView};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;

use super::payments::read_order_number;
use super::processing::is_waiting;
use super::{ClusterError, Reads, Worker, unexpected};
use crate::error::WebhookError;

/// Maximum number of tasks of each venue in one call of [`Worker::work_off`].
const TASKS: u32 = 64;
/// Number of tasks that [`Worker::work_off`] does at the same time. They spend most of their time waiting for a
/// provider.
const CONCURRENT: usize = 16;

/// A worker without payment providers leaves tasks to the others for this long, in milliseconds. It can take only the
/// steps at museums, and its claims would delay the next attempt of a worker that has providers.
const PRECEDENCE: i64 = 60_000;

/// The result of [`Worker::work_off`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DueWork {
    /// Number of tasks that were due.
    pub due: usize,
    /// References of the orders that have no steps left, or only steps that wait for the buyer or the provider.
    pub finished: Vec<String>,
    /// Orders with a step that could not be taken.
    pub left_over: Vec<LeftOver>,
}

/// An order with a step that could not be taken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftOver {
    /// Reference of the order.
    pub order: String,
    /// Since when the order makes no progress. `None` if it was attempted only a few times, or waits for a person.
    pub stuck_since: Option<Timestamp>,
    /// The reason, in words for operators.
    pub problem: String,
}

/// A task after one attempt.
enum Attempted {
    Finished(Option<String>),
    LeftOver(LeftOver),
}

/// Why a webhook was not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WebhookProblem {
    /// The router has no provider with this name. Answer 404.
    #[error("this router has no payment provider with this name")]
    UnknownProvider,
    /// The request is not accepted. [`WebhookError`] says how to answer.
    #[error("{0}")]
    Refused(WebhookError),
    /// The cluster does not answer, so the provider must repeat the request. Answer 503.
    #[error("{0}")]
    Unavailable(ClusterError),
}

impl Worker {
    /// Does the due tasks of all venues in the shard of `venue`.
    ///
    /// # Errors
    /// If the cluster does not answer.
    pub async fn work_off(&self, venue: VenueNo) -> Result<DueWork, ClusterError> {
        let until = self.cluster.now();
        let query = Query::Tasks {
            venue,
            until,
            limit: TASKS,
        };
        let mut tasks = match self.cluster.query(query).await? {
            Answer::Tasks(tasks) => tasks,
            _ => return Ok(DueWork::default()),
        };
        if self.providers.is_empty() {
            tasks.retain(|task| task.due.0.saturating_add(PRECEDENCE) <= until.0);
        }
        let mut work = DueWork {
            due: tasks.len(),
            ..DueWork::default()
        };
        let mut results = stream::iter(tasks.into_iter().map(|task| self.do_task(task))).buffer_unordered(CONCURRENT);
        while let Some(result) = results.next().await {
            match result {
                Ok(Attempted::Finished(order)) => work.finished.extend(order),
                Ok(Attempted::LeftOver(order)) => work.left_over.push(order),
                // The cluster does not answer, which has alerts of its own. The tasks stay due.
                Err(error) => tracing::debug!(%error, "a task of an order failed"),
            }
        }
        Ok(work)
    }

    /// Claims a task and does it.
    async fn do_task(&self, task: DueTask) -> Result<Attempted, ClusterError> {
        let claim = OrderCommand::Claim {
            task: task.task,
            due: task.due,
        };
        match self.cluster.submit(task.venue, claim).await? {
            Outcome::Order(order) => {
                let driven = self.drive(*order, Reads::Now).await?;
                let reference = driven.order.reference;
                let record = driven.order.order;
                let stuck_since = record.attention().into_iter().find_map(|attention| match attention {
                    Attention::Stuck(since) => Some(since),
                    _ => None,
                });
                let unanswered =
                    || format!("order {reference}: each attempt ends with an error of its provider or museum");
                let problem = driven.problems.into_iter().next();
                Ok(
                    match problem.or_else(|| (!is_waiting(&record, &driven.processing)).then(unanswered)) {
                        Some(problem) => Attempted::LeftOver(LeftOver {
                            order: reference,
                            stuck_since,
                            problem,
                        }),
                        None => Attempted::Finished(Some(reference)),
                    },
                )
            }
            Outcome::Leg(leg) => self.look_after_leg(&leg).await.map(|()| Attempted::Finished(None)),
            Outcome::NothingDue => Ok(Attempted::Finished(None)),
            other => Err(unexpected(&other)),
        }
    }

    /// Verifies a webhook and records that its payment has news. Answer the request as soon as this returns, and drive
    /// the order afterwards: providers wait only for seconds. `None` if the event is about no order of this cluster.
    ///
    /// # Errors
    /// See [`WebhookProblem`].
    pub async fn accept_webhook(
        &self,
        provider: &str,
        headers: &HeaderMap,
        body: &[u8],
    ) -> Result<Option<OrderView>, WebhookProblem> {
        let provider = self.providers.get(provider).ok_or(WebhookProblem::UnknownProvider)?;
        let payment = provider.webhook(headers, body, self.cluster.now()).await;
        let Some(payment) = payment.map_err(WebhookProblem::Refused)? else {
            return Ok(None);
        };
        let index = payment
            .number
            .checked_sub(1)
            .and_then(|index| u16::try_from(index).ok());
        let (Some((venue, order)), Some(payment)) = (read_order_number(&payment.order), index) else {
            return Ok(None);
        };
        let woken = self.cluster.submit(venue, OrderCommand::Wake { order, payment }).await;
        match woken.map_err(WebhookProblem::Unavailable)? {
            Outcome::Order(view) => Ok(Some(*view)),
            // The account's events are also about orders of other clusters.
            Outcome::Refused(refusal)
                if matches!(refusal.code, RefusalCode::UnknownOrder | RefusalCode::UnknownVenue) =>
            {
                Ok(None)
            }
            other => Err(WebhookProblem::Unavailable(unexpected(&other))),
        }
    }
}
