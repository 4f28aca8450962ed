//! Runs a job under a lease: takes it, records the progress once a second, and releases it.
//!
//! Another relay takes a lease over after it has seen no renewal for [`LEASE`]. The holder counts the same time from
//! before it sent its last renewal, so it stops first. If it does not, because it was paused in the middle of an
//! attempt, the receiver gets a duplicate; the shard refuses the checkpoint.

use std::pin::pin;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{Checkpoint, RelayAnswer, RelayCommand, RelayOutcome, RelayQuery};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::client::ClientError;
use tokio::time::{Instant, sleep, timeout_at};

use crate::job::{Job, JobEnd, JobState};
use crate::settings::{Receiver, STOP_TIMEOUT};
use crate::{batches, events, metrics};

/// Length of a lease.
pub(crate) const LEASE: Duration = Duration::from_secs(10);

/// Time between two checkpoints. The events of about this time are sent twice if a relay dies.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(1);

/// Time between two checkpoints if nothing has changed.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(3);

/// What the dispatcher has seen of a sink at a venue.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Claim {
    /// Progress with this revision, and whether a relay held the lease.
    Known { revision: u64, was_held: bool },
    /// No progress; the sink begins at this position.
    At(EventPosition),
    /// No progress; the sink begins at this time.
    Since(Timestamp),
}

pub(crate) async fn run(job: Job, claim: Claim) -> JobEnd {
    match take(&job, claim).await {
        Ok(Some((lease, state))) => hold(&job, lease, &Mutex::new(state)).await,
        Ok(None) => JobEnd::Done,
        Err(error) => {
            tracing::debug!(sink = %job.sink.id, venue = job.venue.slug, %error, "taking a lease failed");
            JobEnd::Failed
        }
    }
}

async fn take(job: &Job, claim: Claim) -> Result<Option<(Lease, JobState)>, ClientError> {
    let (relay, venue) = (&job.relay, job.venue.number);
    let (seen, start) = match claim {
        Claim::Known { revision, .. } => (revision, EventPosition::default()),
        Claim::At(start) => (0, start),
        Claim::Since(time) => match relay.cluster.relay_query(venue, RelayQuery::Position(time)).await? {
            RelayAnswer::Position(start) => (0, start),
            _ => return Err(ClientError::Unavailable),
        },
    };
    let (id, renewed_at) = (relay.random.lock().u64(..), Instant::now());
    let command = RelayCommand::Lease {
        sink: job.sink.id.clone(),
        lease: id,
        relay: relay.name.clone(),
        seen,
        start,
    };
    let RelayOutcome::Leased(stored) = relay.cluster.relay_command(venue, command).await? else {
        return Ok(None);
    };
    if matches!(claim, Claim::Known { was_held: true, .. }) {
        metrics::count_takeover();
        tracing::info!(sink = %job.sink.id, venue = job.venue.slug, "took over a lease that was no longer renewed");
    }
    let mut state = JobState::resume(&stored, relay.now());
    let recorded = Some(state.checkpoint(id));
    Ok(Some((
        Lease {
            id,
            serial: 0,
            renewed_at,
            recorded,
        },
        state,
    )))
}

async fn hold(job: &Job, mut lease: Lease, state: &Mutex<JobState>) -> JobEnd {
    let _held = job.sink.metrics.count_lease();
    let end = {
        let delivering = pin!(async {
            match &job.sink.receiver {
                Receiver::Batches(sink) => batches::deliver(job, &**sink, state).await,
                Receiver::Events { sink, retries, .. } => events::deliver(job, &**sink, retries, state).await,
            }
        });
        let grace = match &job.sink.receiver {
            Receiver::Batches(_) => STOP_TIMEOUT,
            Receiver::Events { sink, .. } => sink.stop_timeout(),
        };
        let out_of_grace = async {
            job.sink.stop.cancelled().await;
            sleep(grace).await;
        };
        tokio::select! {
            biased;
            end = lease.renew(job, state) => return end,
            () = out_of_grace => JobEnd::Done,
            end = delivering => end,
        }
    };
    // If this fails, the lease runs out, and the events since the last checkpoint are sent again.
    let last = Checkpoint {
        releases: true,
        ..state.lock().checkpoint(lease.id)
    };
    let _ = lease.record(job, last).await;
    end
}

struct Lease {
    id: u64,
    serial: u64,
    /// When the last command that succeeded was sent.
    renewed_at: Instant,
    /// What the shard has, without attempts; `None` if the outcome of a checkpoint is unknown.
    recorded: Option<Checkpoint>,
}

impl Lease {
    /// Records checkpoints until the lease is lost.
    async fn renew(&mut self, job: &Job, state: &Mutex<JobState>) -> JobEnd {
        loop {
            let expires_at = self.renewed_at + LEASE;
            let renewing = async {
                sleep(CHECKPOINT_INTERVAL).await;
                let checkpoint = state.lock().checkpoint(self.id);
                if self.recorded.as_ref() == Some(&checkpoint) && self.renewed_at.elapsed() < RENEWAL_INTERVAL {
                    return Ok(RelayOutcome::Done);
                }
                self.record(job, checkpoint).await
            };
            match timeout_at(expires_at, renewing).await {
                // A replay has ended the lease, or this relay was too slow.
                Ok(Ok(RelayOutcome::NotLeased)) => return JobEnd::Done,
                Ok(_) if self.renewed_at.elapsed() < LEASE => {}
                _ => {
                    tracing::warn!(sink = %job.sink.id, venue = job.venue.slug, "a lease ran out, because it could not be renewed");
                    return JobEnd::Failed;
                }
            }
        }
    }

    async fn record(&mut self, job: &Job, mut checkpoint: Checkpoint) -> Result<RelayOutcome, ClientError> {
        let whole = Checkpoint {
            attempts: Vec::new(),
            ..checkpoint.clone()
        };
        // Taken, so that a call that fails or is cancelled leaves it unknown.
        if self
            .recorded
            .take()
            .is_some_and(|recorded| recorded.undelivered == checkpoint.undelivered)
        {
            checkpoint.undelivered = None;
        }
        self.serial += 1;
        checkpoint.serial = self.serial;
        let (command, sent_at) = (
            RelayCommand::Checkpoint {
                sink: job.sink.id.clone(),
                checkpoint,
            },
            Instant::now(),
        );
        let outcome = job.relay.cluster.relay_command(job.venue.number, command).await?;
        (self.recorded, self.renewed_at) = (Some(whole), sent_at);
        Ok(outcome)
    }
}
