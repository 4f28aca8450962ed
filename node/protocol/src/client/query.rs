//! The retry loop of one query. It works like the loop for commands: an overdue attempt stays in flight while other
//! replicas are tried, and its late answer counts. Otherwise a query that is slower than an attempt could never end, and
//! each retry would add to the leader's work. A query changes nothing, so without an answer at the deadline it ends with
//! `Unavailable`, never with `Unknown`.

use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use rotunda_booking::codec;
use rotunda_booking::ids::VenueNo;
use tokio::time::{Instant, sleep, timeout_at};
use tonic::{Code, Status};

use super::metrics::AttemptOutcome;
use super::retry::{AttemptError, RetryDecision, RetryState};
use super::submit::REPEAT_AFTER_TIMEOUTS;
use super::{Answered, Inner};
use crate::error::ClientError;
use crate::proto::booking::{QueryReply, QueryRequest};
use crate::rejection::Rejection;
use crate::shard_map::ShardMap;

/// A query as sent to any node.
#[derive(Clone, Debug)]
pub(super) struct EncodedQuery {
    /// The query, as `rotunda_booking::codec` encodes it.
    pub(super) query: Bytes,
    /// The query must be answered from a state that has applied the log up to this index.
    pub(super) at_least: u64,
    /// The trace, as [`crate::trace_context::TraceContext::to_bytes`] encodes it; empty if the query is not traced.
    pub(super) trace: Bytes,
}

pub(super) async fn query(
    inner: &Inner,
    venue: VenueNo,
    query: EncodedQuery,
    deadline: Instant,
) -> Result<Answered, ClientError> {
    inner.ready(deadline).await?;
    let (mut retry, mut overdue) = (RetryState::default(), Overdue::default());
    let (node, answered) = loop {
        let now = Instant::now();
        if now >= deadline {
            return Err(ClientError::Unavailable);
        }
        let map = inner.map.current();
        let shard = map.shard_of(venue).ok_or(ClientError::UnknownVenue)?;
        if retry.doubts_map(shard, &inner.leaders, now) {
            inner.map.doubt();
        }
        let decision = match retry.choose_replica(&map, shard, &inner.leaders, now, |node| overdue.is_busy(node, now)) {
            None => RetryDecision::Pause(retry.pause()),
            Some(node) => {
                let mut reply = attempt(inner, Arc::clone(&map), (shard.id, shard.epoch), node, query.clone()).boxed();
                let in_time = tokio::select! {
                    biased;
                    late = overdue.answer() => break late,
                    in_time = timeout_at(deadline.min(now + inner.attempt_timeout), &mut reply) => in_time,
                };
                let error = match in_time {
                    Ok(Ok(answered)) => break (node, answered),
                    Ok(Err(error)) => error,
                    Err(_) => {
                        let repeat_at = now + inner.attempt_timeout * REPEAT_AFTER_TIMEOUTS;
                        overdue.0.push(OverdueAttempt { node, repeat_at, reply });
                        AttemptError::TimedOut
                    }
                };
                tracing::debug!(node, shard = shard.id, ?error, "query failed");
                inner.metrics.count_attempt(error.outcome());
                let replicas = shard.replicas.len();
                retry.next_step(&error, node, replicas, &inner.leaders, shard.id, Instant::now())
            }
        };
        tokio::select! {
            biased;
            late = overdue.answer() => break late,
            applied = inner.apply(decision, map.version(), deadline) => applied?,
        }
    };
    inner.metrics.count_attempt(AttemptOutcome::Answered);
    inner.leaders.record_leader(answered.shard, node);
    Ok(answered)
}

/// The attempts that were not answered in time. A node gets at most one in [`REPEAT_AFTER_TIMEOUTS`] attempt timeouts,
/// so the deadline limits their number.
#[derive(Default)]
struct Overdue<'a>(Vec<OverdueAttempt<'a>>);

struct OverdueAttempt<'a> {
    node: u32,
    /// When the node may be tried again, because it may have lost the query.
    repeat_at: Instant,
    reply: BoxFuture<'a, Result<Answered, AttemptError>>,
}

impl Overdue<'_> {
    fn is_busy(&self, node: u32, now: Instant) -> bool {
        self.0.iter().any(|known| known.node == node && now < known.repeat_at)
    }

    /// Waits for the first answer, and returns it with its node. Attempts that fail are dropped, so that their nodes are
    /// tried again. Can be cancelled.
    async fn answer(&mut self) -> (u32, Answered) {
        poll_fn(|context| {
            let mut answer = Poll::Pending;
            self.0.retain_mut(|attempt| match attempt.reply.poll_unpin(context) {
                Poll::Pending => true,
                Poll::Ready(Err(_)) => false,
                Poll::Ready(Ok(answered)) => {
                    answer = Poll::Ready((attempt.node, answered));
                    false
                }
            });
            answer
        })
        .await
    }
}

async fn attempt(
    inner: &Inner,
    map: Arc<ShardMap>,
    (shard, epoch): (u64, u64),
    node: u32,
    query: EncodedQuery,
) -> Result<Answered, AttemptError> {
    let connection = inner.connections.to(&map, node).ok_or(AttemptError::Unreachable)?;
    let EncodedQuery { query, at_least, trace } = query;
    let request = QueryRequest {
        shard,
        epoch,
        query,
        at_least,
        trace,
    };
    let reply = connection.query_client().query(request).await;
    let reply = reply.map_err(|status| attempt_error(&status))?.into_inner();
    let QueryReply {
        index,
        answer,
        rejection,
    } = reply;
    if let Some(rejection) = rejection {
        return Err(AttemptError::Rejected(match Rejection::try_from(rejection) {
            Ok(rejection) => rejection,
            Err(error) => Rejection::malformed(format!(
                "node {node} sent a rejection that cannot be decoded ({error}); does it run another release?"
            )),
        }));
    }
    match codec::decode_answer(&answer) {
        Ok(answer) => Ok(Answered { shard, index, answer }),
        Err(error) => {
            let detail = format!("the answer of node {node} cannot be decoded ({error}); does it run another release?");
            Err(AttemptError::Rejected(Rejection::malformed(detail)))
        }
    }
}

/// Converts a gRPC status to an attempt's error. A node refuses queries with a rejection in its reply, so their
/// statuses come from the transport and from tonic. It refuses admin calls with a status.
pub(super) fn attempt_error(status: &Status) -> AttemptError {
    match status.code() {
        Code::ResourceExhausted => AttemptError::Rejected(Rejection::overloaded(status.message())),
        Code::NotFound => AttemptError::Rejected(Rejection {
            detail: status.message().to_owned(),
            ..Rejection::not_here()
        }),
        Code::InvalidArgument | Code::OutOfRange => AttemptError::Rejected(Rejection::malformed(status.message())),
        // tonic's reply to a method that the node does not have. Its message is empty.
        Code::Unimplemented => AttemptError::Rejected(Rejection::not_yet(
            "the called node runs an older release that does not know this call; upgrade all nodes first",
        )),
        Code::FailedPrecondition => AttemptError::Rejected(Rejection::not_yet(status.message())),
        _ => AttemptError::Broken,
    }
}

impl Inner {
    /// Carries out the decision: waits, at most until the deadline, or returns the final error.
    pub(super) async fn apply(
        &self,
        decision: RetryDecision,
        map_version: u64,
        deadline: Instant,
    ) -> Result<(), ClientError> {
        match decision {
            RetryDecision::Pause(pause) if pause.is_zero() => {}
            RetryDecision::Pause(pause) => sleep(pause.min(deadline.saturating_duration_since(Instant::now()))).await,
            RetryDecision::RefreshMap(pause) => {
                let until = deadline.min(Instant::now() + pause);
                // With or without a newer map, the next attempt uses the current one.
                let _ = timeout_at(until, self.map.newer_than(map_version).arrives()).await;
            }
            RetryDecision::Fail(detail) => return Err(ClientError::Rejected(detail)),
            RetryDecision::NotYet(detail) => return Err(ClientError::NotYet(detail)),
            RetryDecision::Overloaded => return Err(ClientError::Overloaded),
            RetryDecision::NoMajority => return Err(ClientError::Unavailable),
        }
        Ok(())
    }
}
