//! Delivers a venue's events one by one, as mail or webhooks: reads them into the [`Window`],
//! makes concurrent attempts, and decides what follows from each result.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, OptionFuture};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use parking_lot::Mutex;
use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{AttemptResult, DisabledReason, Feed, FeedEvent, SinkId};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep_until};

use crate::job::{IDLE_TIME, Job, JobEnd, JobState, PATIENCE, Report};
use crate::settings::{Delivery, EventSink, Failure, FailureKind, Origin};
use crate::subscriptions;
use crate::time::Now;
use crate::window::{Ready, Window};

/// Maximum number of events that one query reads.
const PAGE: usize = 256;

/// Pause of an event after an outage. Other events go first, in case only this one's order cannot be read.
const OUTAGE_PAUSE: Duration = Duration::from_secs(1);

/// Longest `Retry-After` that an event obeys.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

/// Something that the job has waited for.
enum Step {
    /// New events.
    Read(Arc<Origin>, Feed),
    /// Events of an earlier lease, from this position on.
    ReadAgain(EventPosition, Arc<Origin>, Feed),
    /// An attempt may begin.
    Admitted(Option<OwnedSemaphorePermit>),
    /// An attempt has ended. With the number of failed attempts before it.
    Attempted(FeedEvent, u8, Now, Delivery),
}

struct Deliverer<'a> {
    job: &'a Job,
    sink: &'a dyn EventSink,
    retries: &'static [Duration],
    state: &'a Mutex<JobState>,
    steps: FuturesUnordered<BoxFuture<'a, Step>>,
    /// Known after the first read, and so before the first attempt.
    origin: Option<Arc<Origin>>,
    is_reading: bool,
    /// Whether a step reads the next ready event again, or waits to be admitted.
    is_preparing: bool,
    in_flight: usize,
    is_gone: bool,
}

pub(crate) async fn deliver(
    job: &Job,
    sink: &dyn EventSink,
    retries: &'static [Duration],
    state: &Mutex<JobState>,
) -> JobEnd {
    let mut deliverer = Deliverer {
        job,
        sink,
        retries,
        state,
        steps: FuturesUnordered::new(),
        origin: None,
        is_reading: false,
        is_preparing: false,
        in_flight: 0,
        is_gone: false,
    };
    let end = deliverer.run().await;
    while deliverer.in_flight > 0 {
        match deliverer.steps.next().await {
            Some(step @ Step::Attempted(..)) => deliverer.continue_with(step),
            Some(_) => {}
            None => break,
        }
    }
    if let (true, SinkId::Webhook(id)) = (deliverer.is_gone, &job.sink.id) {
        subscriptions::disable(&job.relay, *id, job.sink.revision, DisabledReason::Gone).await;
        return JobEnd::Failed;
    }
    end
}

impl Deliverer<'_> {
    /// Returns when no further attempt should begin.
    async fn run(&mut self) -> JobEnd {
        let (job, started) = (self.job, Instant::now());
        let mut busy_at = started;
        loop {
            let now = Instant::now();
            let is_hopeless = |since: Instant| now >= since.max(started) + PATIENCE;
            if self.is_gone || job.sink.breaker.open_since().is_some_and(is_hopeless) {
                return JobEnd::Failed;
            }
            self.start_steps(now);
            let (position, may_read, next_due) = {
                let window = &self.state.lock().window;
                (window.read_position(), self.may_read(window, now), window.next_due())
            };
            let is_idle = self.steps.is_empty() && next_due.is_none_or(|due| due > now + 2 * IDLE_TIME);
            if !is_idle {
                busy_at = now;
            } else if now >= busy_at + IDLE_TIME {
                return JobEnd::Done;
            }
            let wake = if is_idle {
                Some(busy_at + IDLE_TIME)
            } else {
                next_due.filter(|_| !self.is_preparing)
            };
            let news = OptionFuture::from(may_read.then(|| job.events_after(position)));
            tokio::select! {
                biased;
                () = job.sink.stop.cancelled() => return JobEnd::Done,
                Some(step) = self.steps.next() => {
                    self.continue_with(step);
                    busy_at = Instant::now();
                }
                Some(()) = news => {}
                Some(()) = OptionFuture::from(wake.map(sleep_until)) => {}
            }
        }
    }

    /// A window that is nearly full is not filled event by event, unless it has nothing to send.
    fn may_read(&self, window: &Window, now: Instant) -> bool {
        !self.is_reading && (window.room() >= PAGE || window.room() > 0 && window.ready(now).is_none())
    }

    fn start_steps(&mut self, now: Instant) {
        let (job, window) = (self.job, &self.state.lock().window);
        let (position, room) = (window.read_position(), window.room());
        if self.may_read(window, now) && *job.next_event.borrow() > position.next {
            self.is_reading = true;
            let reading = job.read(position, room.min(PAGE));
            self.steps
                .push(reading.map(|(origin, feed)| Step::Read(origin, feed)).boxed());
        }
        if !self.is_preparing
            && let Some(ready) = window.ready(now)
        {
            self.is_preparing = true;
            self.steps.push(match ready {
                Ready::Attempt => job.sink.breaker.admit().map(Step::Admitted).boxed(),
                Ready::Read(from) => job
                    .read(from, PAGE)
                    .map(move |(origin, feed)| Step::ReadAgain(from, origin, feed))
                    .boxed(),
            });
        }
    }

    fn continue_with(&mut self, step: Step) {
        let (now, state) = (self.job.relay.now(), &mut *self.state.lock());
        match step {
            Step::Read(origin, feed) => {
                (self.origin, self.is_reading) = (Some(origin), false);
                state.window.extend(feed.events, feed.end, now.instant);
            }
            Step::ReadAgain(from, origin, feed) => {
                (self.origin, self.is_preparing) = (Some(origin), false);
                state.window.complete(from, feed.events, feed.end);
            }
            Step::Admitted(permit) => {
                self.is_preparing = false;
                if let Some(origin) = self.origin.clone()
                    && let Some((event, failures)) = state.window.take(now.instant)
                {
                    let (sink, breaker) = (self.sink, &self.job.sink.breaker);
                    self.in_flight += 1;
                    self.steps.push(Box::pin(async move {
                        let delivery = sink.deliver(&origin, &event).await;
                        // Before the permit is free, so that the next attempt sees an open breaker.
                        match &delivery {
                            Delivery::Delivered(_) => breaker.succeeded(),
                            Delivery::Skipped | Delivery::Left => breaker.skipped(),
                            Delivery::Failed(failure) => breaker.failed(failure, now.instant),
                        }
                        drop(permit);
                        Step::Attempted(event, failures, now, delivery)
                    }));
                }
            }
            Step::Attempted(event, failures, began, delivery) => {
                self.in_flight -= 1;
                self.conclude(state, (&event, failures), began, &delivery);
            }
        }
    }

    fn conclude(&mut self, state: &mut JobState, (event, failures): (&FeedEvent, u8), began: Now, delivery: &Delivery) {
        let (job, number) = (self.job, event.view.number);
        let report = |result, status, detail| Report {
            event,
            began,
            result,
            status,
            detail,
        };
        match delivery {
            Delivery::Delivered(status) => {
                job.sink.metrics.delivered.increment(1);
                state.window.delivered(number);
                state.window.retry_unreachable(Instant::now());
                state.report(job, &report(AttemptResult::Delivered, Some(*status), ""));
            }
            Delivery::Skipped => {
                job.sink.metrics.skipped.increment(1);
                state.window.delivered(number);
                if state.window.is_empty() {
                    state.clear_failure();
                }
            }
            Delivery::Left => state.window.postpone(number, Instant::now() + OUTAGE_PAUSE),
            Delivery::Failed(failure) => {
                let result = self.reschedule(state, number, failures, failure);
                state.report(job, &report(result, failure.status, &failure.detail));
                // A mistyped address is no failure of the mail server.
                if failure.kind == FailureKind::Rejected {
                    state.clear_failure();
                }
            }
        }
    }

    fn reschedule(&mut self, state: &mut JobState, number: u64, failures: u8, failure: &Failure) -> AttemptResult {
        let (now, metrics) = (self.job.relay.now(), &self.job.sink.metrics);
        match (failure.kind, self.retries.get(usize::from(failures))) {
            (FailureKind::Outage | FailureKind::Gone, _) => {
                metrics.postponed.increment(1);
                self.is_gone |= failure.kind == FailureKind::Gone;
                state.window.postpone(number, now.instant + OUTAGE_PAUSE);
                AttemptResult::Failed
            }
            (FailureKind::Rejected, _) | (_, None) => {
                metrics.parked.increment(1);
                state.window.park(number);
                AttemptResult::Parked
            }
            (kind, Some(pause)) => {
                metrics.failed.increment(1);
                // Up to a fifth longer, so that events that failed together are not retried together.
                let pause = *pause + pause.mul_f64(self.job.relay.random.lock().f64() / 5.0);
                let requested = failure.retry_after.map(|pause| pause.min(MAX_RETRY_AFTER));
                let was_unreachable = kind != FailureKind::Error && requested.is_none();
                state
                    .window
                    .retry(number, now, pause.max(requested.unwrap_or_default()), was_unreachable);
                AttemptResult::Failed
            }
        }
    }
}
