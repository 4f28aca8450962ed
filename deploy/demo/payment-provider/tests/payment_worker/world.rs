//! What the tests share: cluster, provider and clock, and routers that use them.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use futures::executor::block_on;
use parking_lot::Mutex;
use rotunda_booking::orders::{DueTask, TaskId};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_payment_provider::{Provider, Run};
use rotunda_payments::Worker;

use crate::cluster::{Access, Shards};
use crate::museums::{START, TIDES};
use crate::provider;

pub(crate) type Shared = Arc<Mutex<State>>;

/// Everything but the routers.
pub(crate) struct State {
    pub(crate) now: Timestamp,
    pub(crate) shards: Shards,
    pub(crate) provider: Provider,
    /// Requests that the provider still executes, with the time of their effect. Their clients have given up.
    pub(crate) running: Vec<(u64, Run)>,
    pub(crate) provider_is_down: bool,
    pub(crate) random: fastrand::Rng,
    /// Percentage of commands that are lost before their effect. Of the others, the same percentage loses its answer.
    pub(crate) lost_commands: u8,
    /// Describes the last capture that a worker requested before all legs of the order were pinned.
    pub(crate) captured_early: Option<String>,
    /// Ids of the authorised payments that a worker has requested to capture.
    pub(crate) captures: BTreeSet<String>,
    /// Everything that happened, in order. `None` if the test does not need it.
    pub(crate) trace: Option<Vec<String>>,
}

impl State {
    pub(crate) fn note(&mut self, text: impl FnOnce() -> String) {
        let seconds = (self.now.0 - START.0) as f64 / 1_000.0;
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{seconds:>9.1} s  {}", text()));
        }
    }
}

pub(crate) struct World {
    pub(crate) state: Shared,
}

impl World {
    pub(crate) fn new() -> Self {
        Self::with(0, None)
    }

    /// `authorisation_lifetime` is that of cards, in milliseconds.
    pub(crate) fn with(seed: u64, authorisation_lifetime: Option<u64>) -> Self {
        let state = State {
            now: START,
            shards: Shards::new(START),
            provider: provider::new(seed, authorisation_lifetime),
            running: Vec::new(),
            provider_is_down: false,
            random: fastrand::Rng::with_seed(seed),
            lost_commands: 0,
            captured_early: None,
            captures: BTreeSet::new(),
            trace: None,
        };
        Self {
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// The worker of a router that has just started.
    pub(crate) fn worker(&self) -> Worker {
        self.worker_of("lisbon")
    }

    /// The worker of a router whose cluster has this name. All clusters use the same account at the provider.
    pub(crate) fn worker_of(&self, cluster: &str) -> Worker {
        let stripe = provider::client(&self.state, cluster);
        let providers = BTreeMap::from([(
            "stripe".to_owned(),
            Arc::new(stripe) as Arc<dyn rotunda_payments::Provider>,
        )]);
        Worker::new(Arc::new(Access(self.state.clone())), providers)
    }

    pub(crate) fn query(&self, query: &Query) -> Answer {
        self.state.lock().shards.query(query)
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.state.lock().now
    }

    /// Moves the clock. Holds expire, and the provider finishes slow requests.
    pub(crate) fn pass(&self, millis: i64) {
        let state = &mut *self.state.lock();
        state.now.0 += millis;
        state.note(|| format!("{} s pass", millis / 1_000));
        let now = state.now;
        state.shards.expire(now);
        state.finish_requests();
    }

    /// All tasks, including those that are not due yet.
    pub(crate) fn tasks(&self) -> Vec<DueTask> {
        let all = Query::Tasks {
            venue: TIDES,
            until: Timestamp(i64::MAX - 1),
            limit: u32::MAX,
        };
        match self.query(&all) {
            Answer::Tasks(tasks) => tasks,
            other => panic!("{other:?}"),
        }
    }

    /// Whether no leg has a task, and the provider executes no request.
    pub(crate) fn is_quiet(&self) -> bool {
        let has_leg_task = || self.tasks().iter().any(|task| matches!(task.task, TaskId::Leg(_)));
        self.state.lock().running.is_empty() && !has_leg_task()
    }

    /// Moves the clock by `millis`, and lets a worker do each task when it is due. Returns the problems of orders that
    /// could not be taken further.
    pub(crate) fn work_for(&self, millis: i64) -> Vec<String> {
        let end = self.now().0 + millis;
        let mut problems = Vec::new();
        loop {
            let next = self.tasks().iter().map(|task| task.due.0).min();
            let Some(next) = next.filter(|next| *next <= end) else {
                break;
            };
            self.pass((next - self.now().0).max(0));
            let work = block_on(self.worker().work_off(TIDES)).unwrap();
            problems.extend(work.left_over.into_iter().map(|order| order.problem));
        }
        self.pass(end - self.now().0);
        problems
    }
}

/// Pauses once, so that other tasks can run between two steps. Tests drop a router's task here to simulate its death.
pub(crate) async fn pause() {
    let mut was_polled = false;
    std::future::poll_fn(|context| {
        if std::mem::replace(&mut was_polled, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// Polls a future up to `polls` times, then drops it, as if its router had died. Returns the result if the future was
/// ready.
pub(crate) fn dies_after<T>(polls: usize, future: impl Future<Output = T>) -> Option<T> {
    let mut future = pin!(future);
    let mut context = std::task::Context::from_waker(futures::task::noop_waker_ref());
    for _ in 0..polls {
        if let Poll::Ready(result) = future.as_mut().poll(&mut context) {
            return Some(result);
        }
    }
    None
}

/// A short description of an outcome, for traces.
pub(crate) fn brief(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Order(view) => {
            let order = &view.order;
            format!(
                "{:?}, next {:?}, news {:?}, due {:?}",
                order.state,
                order.instructions(),
                order.news,
                order.due.map(|due| (due.0 - START.0) / 1_000)
            )
        }
        Outcome::Leg(leg) => format!("{:?}, {:?}", leg.state, leg.reply),
        other => format!("{other:?}"),
    }
}
