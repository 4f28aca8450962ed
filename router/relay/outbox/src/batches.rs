//! Delivers a venue's events to a broker: one batch at a time, and the next only after the broker has stored it. So an
//! event is first sent after all earlier ones, whichever relay sends it.

use std::time::Duration;

use futures::future::{OptionFuture, join};
use parking_lot::Mutex;
use rotunda_booking::query::MAX_EVENTS;
use rotunda_booking::relay::{AttemptResult, Feed};
use tokio::time::{Instant, sleep};

use crate::job::{IDLE_TIME, Job, JobEnd, JobState, PATIENCE, Report};
use crate::mutant::mutant;
use crate::settings::{BatchSink, Origin};

/// Maximum number of events in a batch. Some 250 KB, well below the 1 MB that Kafka accepts by default.
const BATCH: usize = MAX_EVENTS as usize;

/// The pause after a failed batch doubles from the first value to the second.
const PAUSES: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(3));

pub(crate) async fn deliver(job: &Job, sink: &dyn BatchSink, state: &Mutex<JobState>) -> JobEnd {
    let mut next = None;
    while !job.sink.stop.is_cancelled() {
        let (origin, page) = match next.take() {
            Some(read) => read,
            None => {
                let position = state.lock().window.read_position();
                tokio::select! {
                    biased;
                    () = job.sink.stop.cancelled() => break,
                    () = job.events_after(position) => job.read(position, BATCH).await,
                    () = sleep(IDLE_TIME) => break,
                }
            }
        };
        let reading = OptionFuture::from(page.more.then(|| job.read(page.end, BATCH)));
        let is_stored;
        (is_stored, next) = join(publish(job, sink, state, &origin, &page), reading).await;
        if !is_stored {
            return JobEnd::Failed;
        }
    }
    JobEnd::Done
}

/// Publishes a page, with retries. Returns whether the broker has all of it.
async fn publish(job: &Job, sink: &dyn BatchSink, state: &Mutex<JobState>, origin: &Origin, page: &Feed) -> bool {
    let (mut events, mut pause, started) = (page.events.as_slice(), PAUSES.0, Instant::now());
    while let Some(first) = events.first() {
        let began = job.relay.now();
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        if mutant!(PositionBeforeConfirm) {
            state.lock().window.extend(Vec::new(), page.end, began.instant);
        }
        let failure = sink.publish(origin, events).await.err();
        let confirmed = failure
            .as_ref()
            .map_or(events.len(), |failure| failure.confirmed.min(events.len()));
        events = &events[confirmed..];
        job.sink.metrics.delivered.increment(confirmed as u64);
        job.sink.metrics.failed.increment(events.len() as u64);
        let (result, detail) = match &failure {
            None => (AttemptResult::Delivered, ""),
            Some(failure) => (AttemptResult::Failed, failure.detail.as_str()),
        };
        state.lock().report(
            job,
            &Report {
                event: first,
                began,
                result,
                status: None,
                detail,
            },
        );
        let Some(unconfirmed) = events.first() else { break };
        state
            .lock()
            .window
            .extend(Vec::new(), unconfirmed.before(), began.instant);
        if started.elapsed() >= PATIENCE || job.sink.stop.run_until_cancelled(sleep(pause)).await.is_none() {
            return false;
        }
        pause = (pause * 2).min(PAUSES.1);
    }
    state.lock().window.extend(Vec::new(), page.end, started);
    true
}
