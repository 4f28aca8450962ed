//! Leases and positions of sinks. Only the holder of the lease moves a position forward, so a relay that was paused
//! cannot overwrite the progress of its successor.

use std::collections::BTreeSet;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{
    Attempt, AttemptResult, Checkpoint, KEPT_ATTEMPTS, MAX_DETAIL, MAX_PARKED, MAX_SINK_NAME, MAX_WAITING, Progress,
    RelayOutcome, SinkId, SinkState, Undelivered,
};
use rotunda_booking::time::Timestamp;

use super::apply::too_large;
use super::rows::{Deliveries, NamedId};
use crate::machine::{CommandError, Transaction};

pub(super) fn lease(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    sink: &SinkId,
    (lease, relay): (u64, &str),
    seen: u64,
    start: EventPosition,
) -> Result<RelayOutcome, CommandError> {
    check_name(relay)?;
    let id = NamedId::of_sink(venue, sink);
    let mut progress = match transaction.row::<Progress>(id)? {
        Some(progress) => progress.clone(),
        None => first_progress(sink, start)?,
    };
    // A retry finds its own lease.
    if progress.lease != Some(lease) {
        if progress.revision != seen {
            return Ok(RelayOutcome::NotLeased);
        }
        progress.revision += 1;
        (progress.lease, progress.relay, progress.serial) = (Some(lease), relay.to_owned(), 0);
        *transaction.row_mut::<Progress>(id)? = Some(progress.clone());
    }
    let deliveries = transaction.row::<Deliveries>(id)?;
    Ok(RelayOutcome::Leased(SinkState {
        progress,
        undelivered: deliveries.map(|row| row.undelivered.clone()).unwrap_or_default(),
        attempts: Vec::new(),
    }))
}

pub(super) fn checkpoint(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    sink: &SinkId,
    checkpoint: &Checkpoint,
) -> Result<RelayOutcome, CommandError> {
    let id = NamedId::of_sink(venue, sink);
    let stored = transaction.row::<Progress>(id)?;
    let Some(mut progress) = stored.filter(|known| known.lease == Some(checkpoint.lease)).cloned() else {
        return Ok(RelayOutcome::NotLeased);
    };
    if checkpoint.serial <= progress.serial {
        return Ok(RelayOutcome::Done);
    }
    let is_long =
        |attempt: &Attempt| attempt.detail.len() + attempt.booking.as_ref().map_or(0, String::len) > 2 * MAX_DETAIL;
    if checkpoint
        .undelivered
        .as_ref()
        .is_some_and(|list| list.len() > MAX_WAITING + MAX_PARKED)
        || checkpoint.attempts.iter().any(is_long)
    {
        return Err(too_large(
            "the checkpoint has too many events or too long texts".to_owned(),
        ));
    }
    if checkpoint.undelivered.is_some() || !checkpoint.attempts.is_empty() {
        let deliveries = transaction.row_mut::<Deliveries>(id)?.get_or_insert_default();
        if let Some(undelivered) = &checkpoint.undelivered {
            deliveries.undelivered.clone_from(undelivered);
            summarize(&mut progress, undelivered);
        }
        deliveries.attempts.extend_from_slice(&checkpoint.attempts);
        keep_last_attempts(&mut deliveries.attempts);
    }
    *transaction.row_mut::<Progress>(id)? = Some(Progress {
        revision: progress.revision + 1,
        lease: progress.lease.filter(|_| !checkpoint.releases),
        serial: checkpoint.serial,
        position: checkpoint.position,
        dropped: checkpoint.dropped,
        last_success: checkpoint.last_success,
        failing_since: checkpoint.failing_since,
        ..progress
    });
    Ok(RelayOutcome::Done)
}

pub(super) fn rewind(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    sink: &SinkId,
    to: Option<EventPosition>,
    start: Option<EventPosition>,
) -> Result<RelayOutcome, CommandError> {
    let id = NamedId::of_sink(venue, sink);
    let mut progress = match (transaction.row::<Progress>(id)?, start) {
        (Some(progress), _) => progress.clone(),
        (None, Some(start)) => first_progress(sink, start)?,
        (None, None) => return Ok(RelayOutcome::Done),
    };
    if let Some(to) = to
        .map(EventPosition::valid)
        .filter(|to| to.next < progress.position.next)
    {
        progress.position = to;
    }
    let undelivered = &mut transaction
        .row_mut::<Deliveries>(id)?
        .get_or_insert_default()
        .undelivered;
    undelivered.retain(|event| event.before.next < progress.position.next);
    for event in undelivered.iter_mut() {
        // Not the log time, which may be far ahead of the relays' clocks.
        (event.attempts, event.due) = (0, Some(Timestamp(0)));
    }
    summarize(&mut progress, undelivered);
    *transaction.row_mut::<Progress>(id)? = Some(Progress {
        revision: progress.revision + 1,
        lease: None,
        failing_since: None,
        ..progress
    });
    Ok(RelayOutcome::Done)
}

pub(super) fn forget(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    sink: &SinkId,
) -> Result<RelayOutcome, CommandError> {
    let id = NamedId::of_sink(venue, sink);
    *transaction.row_mut::<Progress>(id)? = None;
    *transaction.row_mut::<Deliveries>(id)? = None;
    Ok(RelayOutcome::Done)
}

fn first_progress(sink: &SinkId, start: EventPosition) -> Result<Progress, CommandError> {
    if let SinkId::Broker(name) = sink {
        check_name(name)?;
    }
    Ok(Progress {
        sink: sink.clone(),
        revision: 0,
        lease: None,
        relay: String::new(),
        serial: 0,
        position: start.valid(),
        waiting: 0,
        parked: 0,
        dropped: 0,
        next_retry: None,
        last_success: None,
        failing_since: None,
    })
}

fn check_name(name: &str) -> Result<(), CommandError> {
    match name.len() <= MAX_SINK_NAME {
        true => Ok(()),
        false => Err(too_large(format!(
            "a name has at most {MAX_SINK_NAME} bytes; shorten it"
        ))),
    }
}

/// Sets the fields that tell relays whether a sink has work, so that they need not read the list.
fn summarize(progress: &mut Progress, undelivered: &[Undelivered]) {
    let waiting = || undelivered.iter().filter(|event| event.due.is_some());
    progress.waiting = waiting().count() as u32;
    progress.parked = undelivered.len() as u32 - progress.waiting;
    // Later events of a subject wait for its first one, whatever their own time is.
    let mut subjects = BTreeSet::new();
    let first_ones = waiting().filter(|event| subjects.insert(event.subject));
    progress.next_retry = first_ones.filter_map(|event| event.due).min();
}

/// Failures are counted separately, so that the successes of a busy sink do not displace them.
fn keep_last_attempts(attempts: &mut Vec<Attempt>) {
    let mut kept = [0, 0];
    attempts.reverse();
    attempts.retain(|attempt| {
        let count = &mut kept[usize::from(attempt.result == AttemptResult::Delivered)];
        *count += 1;
        *count <= KEPT_ATTEMPTS
    });
    attempts.reverse();
}
