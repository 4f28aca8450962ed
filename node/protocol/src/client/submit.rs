//! The retry loop of one command: attempts at one replica after the other, until one answers or the deadline passes.
//!
//! An overdue attempt is not cancelled. The call goes on to the other replicas, and the first answer ends it. This is
//! safe because every attempt carries the same command: the shard applies an idempotency key only once, and returns the
//! stored reply from then on. Commands without a key reach this client only if they are idempotent by their content.

use std::future::poll_fn;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::FutureExt;
use rotunda_booking::codec;
use rotunda_booking::ids::VenueNo;
use tokio::time::Instant;

use super::connection::{Opening, Stream};
use super::map_watch::NewerMap;
use super::metrics::AttemptOutcome;
use super::retry::{AttemptError, RetryDecision, RetryState};
use super::session::{PendingReply, SendError, Session};
use super::{Inner, Submitted};
use crate::error::ClientError;
use crate::frame::MAX_BODY_BYTES;
use crate::rejection::RejectionKind;
use crate::shard_map::{ShardInfo, ShardMap};
use crate::trace_context::TraceContext;

/// After this many attempt timeouts without an answer, the same node may be tried again: if it has lost the call,
/// waiting longer does not help.
pub(super) const REPEAT_AFTER_TIMEOUTS: u32 = 4;

/// Why an attempt returned no reply.
enum AttemptFailure {
    Error(AttemptError),
    /// This client has reached its limit of calls in flight to the node.
    Full,
}

type AttemptResult = Result<Bytes, AttemptFailure>;

/// An attempt that has started and not ended.
struct Attempt {
    number: u32,
    node: u32,
    shard: u64,
    epoch: u64,
    since: Instant,
    trace: Option<Box<TraceContext>>,
    stage: Stage,
}

enum Stage {
    /// The stream is being opened; the command is sent after that.
    Opening(Opening, Bytes),
    /// The command is sent or queued for sending.
    Sent(PendingReply),
    /// Not sent: this client has reached its limit of calls in flight to the node.
    Full,
    /// Not sent: the stream could not be opened.
    Unreachable,
}

/// The state of one command until its result is known.
struct Submission<'a> {
    inner: &'a Inner,
    command: Bytes,
    trace: Option<TraceContext>,
    retry: RetryState,
    /// An attempt whose command may have been proposed has ended without a reply.
    maybe_proposed: bool,
    attempts: Vec<Attempt>,
    started: u32,
    /// The attempt that the call waits for; `None` during a pause.
    current: Option<u32>,
    /// When the current attempt is overdue, or the pause ends.
    wake: Instant,
    newer_map: NewerMap,
    map_version: u64,
}

/// Where a command is sent.
#[derive(Clone, Copy, Debug)]
pub(super) enum Destination {
    /// To the shard of this venue.
    Venue(VenueNo),
    /// To this shard; the command concerns no venue.
    Shard(u64),
}

impl Destination {
    fn shard(self, map: &ShardMap) -> Result<&ShardInfo, ClientError> {
        match self {
            Self::Venue(venue) => map.shard_of(venue).ok_or(ClientError::UnknownVenue),
            Self::Shard(shard) => map.shard(shard).ok_or(ClientError::Unavailable),
        }
    }
}

pub(super) async fn submit(
    inner: &Inner,
    to: Destination,
    command: Bytes,
    trace: Option<TraceContext>,
    deadline: Instant,
) -> Result<Submitted, ClientError> {
    if command.len() > MAX_BODY_BYTES {
        let length = command.len();
        return Err(ClientError::Rejected(format!(
            "a command of {length} bytes is over the limit of {MAX_BODY_BYTES}"
        )));
    }
    inner.ready(deadline).await?;

    let mut submission = Submission {
        inner,
        command,
        trace,
        retry: RetryState::default(),
        maybe_proposed: false,
        attempts: Vec::new(),
        started: 0,
        current: None,
        wake: Instant::now(),
        newer_map: NewerMap::default(),
        map_version: 0,
    };
    let mut timer = inner.timers.at(deadline);
    loop {
        let now = Instant::now();
        if now >= deadline {
            return Err(submission.final_error(ClientError::Unavailable));
        }
        let map = inner.map.current();
        let shard = match to.shard(&map) {
            Ok(shard) => shard,
            Err(error) => return Err(submission.final_error(error)),
        };
        if submission.current.is_none() && now >= submission.wake {
            submission.start(&map, shard, now);
        }
        timer.set(submission.wake.min(deadline));
        tokio::select! {
            biased;
            (attempt, answer) = next_finished_attempt(&mut submission.attempts) => {
                if let Some(result) = submission.attempt_ended(&attempt, answer, shard.replicas.len()) {
                    return result;
                }
            }
            () = submission.newer_map.arrives() => submission.wake = Instant::now(),
            () = poll_fn(|context| timer.poll(context)) => submission.on_timer(shard.replicas.len()),
        }
    }
}

impl Submission<'_> {
    /// Starts an attempt at the next node, or a pause if all nodes are busy.
    fn start(&mut self, map: &ShardMap, shard: &ShardInfo, now: Instant) {
        self.newer_map = NewerMap::default();
        let repeat_after = self.inner.attempt_timeout * REPEAT_AFTER_TIMEOUTS;
        let attempts = &self.attempts;
        let busy = |node| {
            attempts
                .iter()
                .any(|a| a.node == node && now.duration_since(a.since) < repeat_after)
        };
        if self.retry.doubts_map(shard, &self.inner.leaders, now) {
            self.inner.map.doubt();
        }
        let Some(node) = self.retry.choose_replica(map, shard, &self.inner.leaders, now, busy) else {
            self.wake = now + self.retry.pause();
            return;
        };
        // A seeded bug that the simulator must find. Normal builds do not contain it.
        #[cfg(feature = "mutants")]
        if rotunda_mutant::mutant!(RetryUnderNewKey) && self.started > 0 {
            self.command = under_new_key(&self.command);
        }
        self.started += 1;
        self.map_version = map.version();
        self.current = Some(self.started);
        self.wake = now + self.inner.attempt_timeout;
        let connection = self.inner.connections.to(map, node);
        let command = self.command.clone();
        let mut trace = self.trace.map(Box::new);
        let stage = match connection.map(|connection| connection.stream()) {
            Some(Ok(Stream::Open(session))) => Stage::call(&session, shard.id, shard.epoch, command, trace.take()),
            Some(Ok(Stream::Opening(opening))) => Stage::Opening(opening, command),
            Some(Err(_)) | None => Stage::Unreachable,
        };
        self.attempts.push(Attempt {
            number: self.started,
            node,
            shard: shard.id,
            epoch: shard.epoch,
            since: now,
            trace,
            stage,
        });
    }

    /// Handles the end of an attempt. Returns `Some` if that ends the call.
    fn attempt_ended(
        &mut self,
        attempt: &Attempt,
        answer: AttemptResult,
        replicas: usize,
    ) -> Option<Result<Submitted, ClientError>> {
        let Attempt {
            number, node, shard, ..
        } = *attempt;
        let decision = match answer {
            Ok(reply) => {
                self.inner.metrics.count_attempt(AttemptOutcome::Answered);
                self.inner.leaders.record_leader(shard, node);
                return Some(match codec::decode_reply(&reply) {
                    Ok(reply) => Ok(Submitted { shard, reply }),
                    Err(error) => {
                        tracing::error!(node, shard, %error, "cannot decode a node's reply; does it run another release?");
                        Err(ClientError::Unknown)
                    }
                });
            }
            Err(AttemptFailure::Full) => {
                self.inner.metrics.count_attempt(AttemptOutcome::Overloaded);
                RetryDecision::Overloaded
            }
            Err(AttemptFailure::Error(error)) => {
                tracing::debug!(node, shard, ?error, "attempt failed");
                self.maybe_proposed |= match &error {
                    AttemptError::Broken => true,
                    AttemptError::Rejected(rejection) => rejection.kind == RejectionKind::Unknown,
                    AttemptError::Unreachable | AttemptError::TimedOut => false,
                };
                self.inner.metrics.count_attempt(error.outcome());
                self.retry
                    .next_step(&error, node, replicas, &self.inner.leaders, shard, Instant::now())
            }
        };
        // An overdue attempt has just updated the leader cache; the call has moved on and waits for another attempt.
        if self.current != Some(number) && !matches!(decision, RetryDecision::Fail(_)) {
            return None;
        }
        self.current = None;
        self.apply(decision).err().map(Err)
    }

    /// Called when the current attempt is overdue, or the pause is over.
    fn on_timer(&mut self, replicas: usize) {
        let now = Instant::now();
        let Some(number) = self.current else { return };
        if now < self.wake {
            return;
        }
        self.current = None;
        if let Some(attempt) = self.attempts.iter().find(|attempt| attempt.number == number) {
            tracing::debug!(
                node = attempt.node,
                shard = attempt.shard,
                "no answer yet; trying the other replicas"
            );
            self.inner.metrics.count_attempt(AttemptOutcome::TimedOut);
            let _ = self.retry.next_step(
                &AttemptError::TimedOut,
                attempt.node,
                replicas,
                &self.inner.leaders,
                attempt.shard,
                now,
            );
        }
    }

    fn apply(&mut self, decision: RetryDecision) -> Result<(), ClientError> {
        let pause = match decision {
            RetryDecision::Pause(pause) => pause,
            RetryDecision::RefreshMap(pause) => {
                self.newer_map = self.inner.map.newer_than(self.map_version);
                pause
            }
            RetryDecision::Fail(detail) => return Err(self.final_error(ClientError::Rejected(detail))),
            RetryDecision::NotYet(detail) => return Err(self.final_error(ClientError::NotYet(detail))),
            RetryDecision::Overloaded => return Err(self.final_error(ClientError::Overloaded)),
            RetryDecision::NoMajority => return Err(self.final_error(ClientError::Unavailable)),
        };
        self.wake = Instant::now() + pause;
        Ok(())
    }

    /// The error for a call that ends without a reply: `nothing_done`, or `Unknown` if an attempt may have been
    /// proposed.
    fn final_error(&self, nothing_done: ClientError) -> ClientError {
        let sent = |attempt: &Attempt| matches!(attempt.stage, Stage::Sent(_));
        if self.maybe_proposed || self.attempts.iter().any(sent) {
            ClientError::Unknown
        } else {
            nothing_done
        }
    }
}

/// A seeded bug for mutation tests: each retry gets a new idempotency key.
#[cfg(feature = "mutants")]
fn under_new_key(command: &Bytes) -> Bytes {
    match codec::decode_command(command) {
        Ok(mut command) => {
            if let Some(key) = &mut command.key {
                key.0[0] = key.0[0].wrapping_add(1);
            }
            codec::encode_command(&command)
        }
        Err(_) => command.clone(),
    }
}

/// Waits for the first of the attempts to end, and removes it from the list. Never resolves for an empty list. There
/// are only one or two attempts, so all are polled: `FuturesUnordered` would wake the task once more for each.
async fn next_finished_attempt(attempts: &mut Vec<Attempt>) -> (Attempt, AttemptResult) {
    poll_fn(|context| {
        for position in 0..attempts.len() {
            if let Poll::Ready(answer) = attempts[position].poll(context) {
                return Poll::Ready((attempts.swap_remove(position), answer));
            }
        }
        Poll::Pending
    })
    .await
}

impl Attempt {
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<AttemptResult> {
        loop {
            match &mut self.stage {
                Stage::Opening(opening, command) => {
                    self.stage = match ready!(opening.poll_unpin(context)) {
                        Ok(session) => {
                            let command = std::mem::take(command);
                            Stage::call(&session, self.shard, self.epoch, command, self.trace.take())
                        }
                        Err(_) => Stage::Unreachable,
                    };
                }
                Stage::Sent(reply) => {
                    return Poll::Ready(match ready!(reply.poll_unpin(context)) {
                        None => Err(AttemptFailure::Error(AttemptError::Broken)),
                        Some(record) => record
                            .result
                            .map_err(|rejection| AttemptFailure::Error(AttemptError::Rejected(rejection))),
                    });
                }
                Stage::Full => return Poll::Ready(Err(AttemptFailure::Full)),
                Stage::Unreachable => return Poll::Ready(Err(AttemptFailure::Error(AttemptError::Unreachable))),
            }
        }
    }
}

impl Stage {
    fn call(session: &Session, shard: u64, epoch: u64, command: Bytes, trace: Option<Box<TraceContext>>) -> Self {
        match session.call(shard, epoch, command, trace) {
            Ok(reply) => Self::Sent(reply),
            Err(SendError::Full) => Self::Full,
            Err(SendError::Broken) => Self::Unreachable,
        }
    }
}
