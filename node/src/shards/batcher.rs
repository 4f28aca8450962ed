//! Batches commands into log entries. The throughput of a busy slot is the number of commands per entry times the
//! number of entries per second.
//!
//! Each shard has one batcher. Commands that arrive while entries are in flight form the next entry. A lone client does
//! not wait. Under load, the next entry is delayed for a moment, so that it includes the next commands of clients that
//! were just answered. The leader adds the timestamp. Replies are sent when the entry is applied here.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use rotunda_booking::codec::{self, EntryBuilder};
use rotunda_booking::command::Rules;
use rotunda_booking::time::Timestamp;
use rotunda_protocol::frame::ReplyRecord;
use rotunda_protocol::rejection::Rejection;
use rotunda_raft::critical_task::spawn_critical;
use rotunda_raft::leadership::Leadership;
use rotunda_raft::proposal::{PendingWrite, Proposal, Proposer, WriteError, Written};
use rotunda_raft_storage::Store;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use super::command_trace::{CommandTrace, EntryTrace};
use super::rules;
use crate::budget::MemoryReservation;
use crate::clock::stamp::StampClock;
use crate::clock::wall::WallClock;
use crate::mutant::mutant;
use crate::shards::machine::AppliedProgress;

#[cfg(test)]
mod tests;

/// Maximum number of commands that wait for the next entry, per shard. The bytes of all pending commands are also
/// limited (see [`QueuedReply`]). When full, a command is rejected as `Overloaded` and has no effect.
pub const QUEUE_COMMANDS: usize = 8_192;

/// While this many entries are proposed and not yet applied, no further commands are taken from the queue: one entry is
/// sent, one is synced, and one is applied. More would only make entries smaller.
const ENTRIES_IN_FLIGHT: usize = 3;

/// While an entry is in flight, the next one is proposed only if it has at least this many commands. Replicating an
/// entry costs the three nodes about as much as a hundred commands, so a small entry delays more than it gains.
const MIN_PIPELINED_COMMANDS: usize = 128;

/// After an entry of this many commands or more, the next one is delayed by half the latency of that entry, since more
/// commands are likely to arrive.
const BUSY_ENTRY_COMMANDS: usize = 8;
/// The delay grows by another half of the latency for each entry of other shards that the node has applied since the
/// previous entry, up to this many. If only one shard is busy, a longer delay would leave a processor idle. If many
/// shards are busy, the processor works for the others during the delay, and fewer but larger entries save time.
const MAX_OTHER_ENTRIES: u32 = 3;
/// Maximum delay of the next entry.
const MAX_DELAY: Duration = Duration::from_millis(8);

/// Maximum number of commands in an entry.
const ENTRY_COMMANDS: usize = 768;
/// No further command is added to an entry that has this many bytes.
const ENTRY_BYTES: usize = 256 * 1024;

/// How long a command may wait until its entry is applied. Then its outcome is reported as unknown. Without a quorum,
/// openraft would let it wait forever.
const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(4);

/// Interval between checks for commands that have waited too long.
const TIMEOUT_CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The answer to a submission: the log index and the encoded `Reply`, or why this node rejected it.
pub type Answer = Result<(u64, Bytes), Rejection>;

/// A reply that waits to be written. Until then its command counts as pending, so that a caller that sends without
/// reading is refused before it fills the node's memory.
pub struct QueuedReply {
    /// The reply, as the stream sends it.
    pub reply: ReplyRecord,
    _reservation: Option<MemoryReservation>,
}

#[cfg(test)]
impl From<ReplyRecord> for QueuedReply {
    fn from(reply: ReplyRecord) -> Self {
        Self {
            reply,
            _reservation: None,
        }
    }
}

/// Where an answer is sent.
pub enum ReplyTo {
    /// To a stream of replies. The permit reserves a place in its queue.
    Stream {
        /// Number of the call, which matches the reply to its command.
        call: u64,
        /// The reserved place.
        place: mpsc::OwnedPermit<QueuedReply>,
        /// The memory reserved for the command.
        reservation: Option<MemoryReservation>,
    },
    /// To a caller inside this node.
    Caller(oneshot::Sender<Answer>),
}

impl ReplyTo {
    /// Sends the answer.
    pub fn answer(self, answer: Answer) {
        match self {
            Self::Stream {
                call,
                place,
                reservation,
            } => {
                let (index, result) = match answer {
                    Ok((index, reply)) => (index, Ok(reply)),
                    Err(rejection) => (0, Err(rejection)),
                };
                place.send(QueuedReply {
                    reply: ReplyRecord { call, index, result },
                    _reservation: reservation,
                });
            }
            Self::Caller(caller) => {
                let _ = caller.send(answer);
            }
        }
    }
}

/// A command to be proposed.
pub struct Submission {
    /// Encoded by `booking::codec`. It was already checked that it decodes.
    pub command: Bytes,
    /// Where its answer is sent.
    pub reply: ReplyTo,
    /// Its trace, if it is sampled.
    pub traced: Option<Box<CommandTrace>>,
}

/// The handle for submitting commands to a batcher.
#[derive(Clone)]
pub struct Submitter {
    queue: mpsc::Sender<Submission>,
    leadership: Arc<Leadership>,
}

impl Submitter {
    /// Queues a command, or rejects it immediately.
    pub fn submit(&self, submission: Submission) {
        if !self.leadership.leads() {
            submission
                .reply
                .answer(Err(Rejection::not_leader(self.leadership.leader_node())));
            return;
        }
        // openraft would refuse it too, but without the reason.
        if self.leadership.lacks_majority() {
            submission.reply.answer(Err(Rejection::no_majority()));
            return;
        }
        if let Err(refused) = self.queue.try_send(submission) {
            match refused {
                mpsc::error::TrySendError::Full(submission) => {
                    submission
                        .reply
                        .answer(Err(Rejection::overloaded("the shard's queue is full")));
                }
                mpsc::error::TrySendError::Closed(submission) => {
                    submission.reply.answer(Err(Rejection::not_leader(None)));
                }
            }
        }
    }

    /// Submits a command of this node, and waits for its answer.
    ///
    /// # Errors
    /// The same as for any caller.
    pub async fn propose(&self, command: Bytes) -> Answer {
        let (reply, answer) = oneshot::channel();
        self.submit(Submission {
            command,
            reply: ReplyTo::Caller(reply),
            traced: None,
        });
        answer
            .await
            .unwrap_or_else(|_| Err(Rejection::unknown("the node is stopping")))
    }
}

/// What a batcher needs from its shard.
pub struct Batcher {
    /// Shard id, for metrics.
    pub shard: u64,
    /// Writes to the log of the shard's group.
    pub proposer: Proposer,
    /// Which replica leads the group.
    pub leadership: Arc<Leadership>,
    /// The progress of the applied state, with the log time: the timestamp of the last applied entry.
    pub progress: Arc<AppliedProgress>,
    /// The time of day.
    pub wall: WallClock,
    /// The store. Its format is the cluster version, which determines the rules that an entry may use.
    pub store: Store,
}

type Applied = Result<Written, WriteError>;

/// An entry that was proposed and is not applied yet.
struct InFlight {
    applied: PendingWrite,
    proposed_at: Instant,
    replies: Vec<ReplyTo>,
    /// The traces of its commands, if any is traced.
    traced: Option<EntryTrace>,
}

impl InFlight {
    /// Until when the next entry is delayed, so that more commands arrive; `None` for no delay. `others` is the number
    /// of entries that other shards have applied since the previous entry.
    fn delay_next_until(&self, others: u64) -> Option<Instant> {
        if self.replies.len() < BUSY_ENTRY_COMMANDS {
            return None;
        }
        let others = u32::try_from(others).map_or(MAX_OTHER_ENTRIES, |others| others.min(MAX_OTHER_ENTRIES));
        let now = Instant::now();
        Some(now + (now.duration_since(self.proposed_at) * (1 + others) / 2).min(MAX_DELAY))
    }
}

impl Batcher {
    /// Starts the task. It ends when the last [`Submitter`] is dropped.
    #[must_use]
    pub fn spawn(self) -> Submitter {
        let (queue, submissions) = mpsc::channel(QUEUE_COMMANDS);
        let leadership = Arc::clone(&self.leadership);
        spawn_critical(format!("the batcher of shard {}", self.shard), self.run(submissions));
        Submitter { queue, leadership }
    }

    async fn run(self, mut submissions: mpsc::Receiver<Submission>) {
        let labels = [("shard", self.shard.to_string())];
        let (batch_size, in_flight_gauge) = (
            metrics::histogram!(rotunda_metrics::node::RAFT_BATCH_COMMANDS.name, &labels),
            metrics::gauge!(rotunda_metrics::node::RAFT_PROPOSALS_IN_FLIGHT.name, &labels),
        );
        // Export both counters with 0, too: Prometheus sees no increase in a counter that first appears with 1.
        self.count_failed("timeout", 0);
        self.count_failed("lost_leadership", 0);
        let mut clock = StampClock::new();
        let mut in_flight: VecDeque<InFlight> = VecDeque::with_capacity(ENTRIES_IN_FLIGHT);
        let mut batch: Vec<Submission> = Vec::with_capacity(ENTRY_COMMANDS);
        let mut delayed_until = None;
        // Entries that the node's other shards had applied when this shard's last entry was applied.
        let mut previous_others = 0;
        let mut timeout_check = tokio::time::interval(TIMEOUT_CHECK_INTERVAL);
        timeout_check.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            let room = ENTRY_COMMANDS - batch.len();
            tokio::select! {
                biased;
                applied = next_applied(&mut in_flight) => {
                    if let Some(entry) = in_flight.pop_front() {
                        let others = self.progress.other_shards_entries();
                        delayed_until = entry.delay_next_until(others.saturating_sub(previous_others));
                        previous_others = others;
                        if let Some(traced) = entry.traced {
                            traced.applied(self.shard, applied.as_ref().ok().map(|written| written.index));
                        }
                        self.deliver_replies(applied, entry.replies);
                    }
                }
                () = wait_until(delayed_until) => delayed_until = None,
                count = submissions.recv_many(&mut batch, room),
                    if in_flight.len() < ENTRIES_IN_FLIGHT && room > 0 =>
                {
                    if count == 0 {
                        break;
                    }
                }
                // Check this only while entries are in flight. Most groups of a node are idle, and this check would be
                // most of their work.
                _ = timeout_check.tick(), if !in_flight.is_empty() => {
                    self.fail_timed_out(&mut in_flight, &mut batch, &mut submissions);
                    continue;
                }
            }
            let may_propose_any = in_flight.is_empty() && delayed_until.is_none();
            if !batch.is_empty() && (may_propose_any || batch.len() >= MIN_PIPELINED_COMMANDS) {
                delayed_until = None;
                // Let other tasks submit their commands first. Under load this doubles the size of the entry; without
                // load it costs nothing.
                tokio::task::yield_now().await;
                while batch.len() < ENTRY_COMMANDS {
                    let Ok(submission) = submissions.try_recv() else { break };
                    batch.push(submission);
                }
                let mut remaining = batch.drain(..).peekable();
                while remaining.peek().is_some() {
                    let Some(entry) = self.propose(&mut clock, &mut remaining, &batch_size).await else {
                        break;
                    };
                    in_flight.push_back(entry);
                }
            }
            set_count(&in_flight_gauge, in_flight.len());
        }
        // The shard was dropped. A caller on a stream would not notice a dropped reply, and wait for its deadline.
        for entry in in_flight {
            reject_all(entry.replies, &Rejection::unknown("the group has stopped"));
        }
        for submission in batch {
            submission.reply.answer(Err(Rejection::not_leader(None)));
        }
        set_count(&in_flight_gauge, 0);
    }

    /// Proposes one entry with the next submissions. Returns `None` if the core has stopped or this replica does not
    /// lead; all submissions are then answered.
    async fn propose(
        &self,
        clock: &mut StampClock,
        submissions: &mut std::iter::Peekable<std::vec::Drain<'_, Submission>>,
        batch_size: &metrics::Histogram,
    ) -> Option<InFlight> {
        if !self.leadership.leads() {
            for submission in submissions {
                submission
                    .reply
                    .answer(Err(Rejection::not_leader(self.leadership.leader_node())));
            }
            return None;
        }
        let mut entry = EntryBuilder::new();
        let mut replies = Vec::with_capacity(submissions.size_hint().0);
        let mut bytes = 0;
        let mut traced = Vec::new();
        while bytes < ENTRY_BYTES {
            let Some(submission) = submissions.next() else { break };
            bytes += submission.command.len();
            entry.push(&submission.command);
            replies.push(submission.reply);
            traced.extend(submission.traced.map(|traced| *traced));
        }
        #[expect(clippy::cast_precision_loss, reason = "a count for a histogram")]
        batch_size.record(replies.len() as f64);
        let stamp = clock.stamp(self.leadership.term(), self.progress.now(), self.wall.now_ms());
        let payload = entry.finish(self.rules(), Timestamp(stamp));
        // The time of the commit is needed only for traces.
        let (proposal, applied, traced) = if traced.is_empty() {
            let (proposal, applied) = Proposal::new(payload);
            (proposal, applied, None)
        } else {
            let (proposal, committed, applied) = Proposal::reporting_commit(payload);
            (proposal, applied, Some(EntryTrace::proposed(traced, committed)))
        };
        if let Err(stopped) = self.proposer.propose(proposal).await {
            for reply in replies {
                reply.answer(Err(Rejection::unknown(stopped.to_string())));
            }
            for submission in submissions {
                submission.reply.answer(Err(Rejection::not_leader(None)));
            }
            return None;
        }
        Some(InFlight {
            applied,
            proposed_at: Instant::now(),
            replies,
            traced,
        })
    }

    /// The newest booking rules that every node of the cluster supports.
    fn rules(&self) -> Rules {
        rules::newest_in(self.store.format())
    }

    /// Counts entries that were refused, or whose outcome is unknown to this node.
    fn count_failed(&self, reason: &'static str, entries: u64) {
        let name = rotunda_metrics::node::RAFT_PROPOSALS_FAILED.name;
        metrics::counter!(name, "shard" => self.shard.to_string(), "reason" => reason).increment(entries);
    }

    fn deliver_replies(&self, applied: Applied, replies: Vec<ReplyTo>) {
        let Written { index, reply } = match applied {
            Ok(written) => written,
            Err(WriteError::Refused(leader)) => {
                self.count_failed("lost_leadership", 1);
                return reject_all(replies, &Rejection::not_leader(leader));
            }
            Err(WriteError::Discarded(leader)) => {
                self.count_failed("lost_leadership", 1);
                // `mutant!` is a seeded bug that the simulator's runs must find; in all other builds it is `false`.
                let rejection = if mutant!(UnknownReportedAsRefused) {
                    Rejection::not_leader(leader)
                } else {
                    Rejection {
                        leader_node: leader,
                        ..Rejection::unknown("leadership was lost")
                    }
                };
                return reject_all(replies, &rejection);
            }
            Err(WriteError::Unknown(error)) => return reject_all(replies, &Rejection::unknown(error.to_string())),
        };
        if replies.is_empty() {
            return; // `fail_timed_out` has answered the commands already.
        }
        match codec::split_replies(reply) {
            Ok(outcomes) if outcomes.len() == replies.len() => {
                for (reply, outcome) in replies.into_iter().zip(outcomes) {
                    reply.answer(Ok((index, outcome)));
                }
            }
            Ok(outcomes) => {
                tracing::error!(
                    index,
                    commands = replies.len(),
                    outcomes = outcomes.len(),
                    "an entry returned a different number of outcomes than it has commands"
                );
                reject_all(
                    replies,
                    &Rejection::unknown("the entry's outcomes do not match its commands"),
                );
            }
            Err(error) => {
                tracing::error!(index, %error, "an entry's outcomes do not decode");
                reject_all(replies, &Rejection::unknown("the entry's outcomes do not decode"));
            }
        }
    }

    /// Answers commands that have waited too long: their outcome is unknown. Their entries still count as in flight, so
    /// that no new ones are proposed. Those would only add to a log that no majority acknowledges.
    fn fail_timed_out(
        &self,
        in_flight: &mut VecDeque<InFlight>,
        batch: &mut Vec<Submission>,
        submissions: &mut mpsc::Receiver<Submission>,
    ) {
        let mut has_timed_out = false;
        for entry in in_flight
            .iter_mut()
            .filter(|entry| entry.proposed_at.elapsed() > PROPOSAL_TIMEOUT)
        {
            has_timed_out = true;
            if !entry.replies.is_empty() {
                self.count_failed("timeout", 1);
                let rejection = if mutant!(UnknownReportedAsRefused) {
                    Rejection::not_leader(None)
                } else {
                    Rejection::unknown("no quorum acknowledged it in time")
                };
                reject_all(std::mem::take(&mut entry.replies), &rejection);
            }
        }
        if has_timed_out {
            let queued = std::iter::from_fn(|| submissions.try_recv().ok());
            for submission in batch.drain(..).chain(queued) {
                submission.reply.answer(Err(Rejection::no_majority()));
            }
        }
    }
}

fn reject_all(replies: Vec<ReplyTo>, rejection: &Rejection) {
    for reply in replies {
        reply.answer(Err(rejection.clone()));
    }
}

/// Waits until the oldest entry in flight is applied; forever if there is none. Entries are applied in the order of the
/// log, so no other entry can come first.
async fn next_applied(in_flight: &mut VecDeque<InFlight>) -> Applied {
    match in_flight.front_mut() {
        Some(entry) => (&mut entry.applied).await,
        None => std::future::pending().await,
    }
}

/// Waits until a moment; forever if there is none.
async fn wait_until(moment: Option<Instant>) {
    match moment {
        Some(moment) => tokio::time::sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

#[expect(clippy::cast_precision_loss, reason = "a small count for a gauge")]
fn set_count(gauge: &metrics::Gauge, count: usize) {
    gauge.set(count as f64);
}
