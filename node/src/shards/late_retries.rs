//! Answers late retries from stored results instead of proposing them to Raft. A late retry repeats a command that is
//! so old that its idempotency key is no longer in memory, but only on disk.
//!
//! Applying the command would also find its stored result. But each read from disk would then delay all bookings of the
//! shard, on each of its replicas, and again when the log is replayed after a crash. Here it delays only other late
//! retries. The keys of recent commands are in memory, so their retries can go through the log.

use metrics::Counter;
use rotunda_booking::codec;
use rotunda_booking::command::CommandIdentity;
use rotunda_booking::outcome::Reply;
use rotunda_inventory::queries;
use rotunda_protocol::rejection::Rejection;
use rotunda_raft::critical_task::spawn_critical;
use rotunda_raft_storage::{Blocking, StateReader};
use tokio::sync::mpsc;

use super::batcher::{Submission, Submitter};
use crate::shards::machine::ViewRows;

/// Maximum number of commands that are looked up in one view of the rows. Lookups run one after another: concurrent
/// ones would take processor time from bookings.
const COMMANDS_PER_VIEW: usize = 32;

/// Maximum number of commands that wait for their lookup, per shard. Looking up a full queue takes a second or two.
/// When it is full, a command is rejected as `Overloaded`.
const QUEUE_COMMANDS: usize = 2_048;

/// The handle for submitting late retries.
#[derive(Clone)]
pub struct LateRetries {
    queue: mpsc::Sender<(CommandIdentity, Submission)>,
}

/// The task that looks up late retries.
pub struct LateRetryWorker {
    /// The rows of the shard.
    pub reader: StateReader,
    /// The threads on which they are read.
    pub blocking: Blocking,
    /// Takes the commands that turn out to be new.
    pub submitter: Submitter,
    /// Counts the commands that were answered from stored results.
    pub replayed: Counter,
}

impl LateRetries {
    /// Starts the task. It ends when the last handle is dropped.
    #[must_use]
    pub fn spawn(shard: u64, worker: LateRetryWorker) -> Self {
        let (queue, commands) = mpsc::channel(QUEUE_COMMANDS);
        spawn_critical(
            format!("the lookup of late retries in shard {shard}"),
            run(worker, commands),
        );
        Self { queue }
    }

    /// Queues a command that may be a late retry, or rejects it immediately.
    pub fn submit(&self, identity: CommandIdentity, submission: Submission) {
        if let Err(refused) = self.queue.try_send((identity, submission)) {
            let (why, (_, submission)) = match refused {
                mpsc::error::TrySendError::Full(command) => {
                    (Rejection::overloaded("too many late retries are waiting"), command)
                }
                mpsc::error::TrySendError::Closed(command) => (Rejection::not_leader(None), command),
            };
            submission.reply.answer(Err(why));
        }
    }
}

async fn run(worker: LateRetryWorker, mut commands: mpsc::Receiver<(CommandIdentity, Submission)>) {
    let mut batch = Vec::new();
    while commands.recv_many(&mut batch, COMMANDS_PER_VIEW).await > 0 {
        worker.answer_or_forward(std::mem::take(&mut batch)).await;
    }
}

impl LateRetryWorker {
    /// Answers late retries, and submits the other commands to the log.
    async fn answer_or_forward(&self, commands: Vec<(CommandIdentity, Submission)>) {
        let (identities, submissions): (Vec<_>, Vec<_>) = commands.into_iter().unzip();
        let reader = self.reader.clone();
        let result = self.blocking.run(move || stored_replies(&reader, &identities)).await;
        let replies = result.unwrap_or_else(|error| Err(error.to_string()));
        let replies = replies.unwrap_or_else(|error| {
            // Applying the commands meets the same error, and ends the replica if it has to.
            tracing::warn!(%error, "looking up late retries failed; the commands go to the log");
            Vec::new()
        });
        let replies = replies.into_iter().chain(std::iter::repeat(None));
        for (submission, reply) in submissions.into_iter().zip(replies) {
            let Some(reply) = reply else {
                self.submitter.submit(submission);
                continue;
            };
            self.replayed.increment(1);
            if let Some(traced) = submission.traced {
                traced.replayed();
            }
            submission.reply.answer(Ok((reply.index, codec::encode_reply(&reply))));
        }
    }
}

/// Returns the stored reply of each command, if there is one.
fn stored_replies(reader: &StateReader, commands: &[CommandIdentity]) -> Result<Vec<Option<Reply>>, String> {
    let view = reader.written_view().map_err(|error| error.to_string())?;
    let reply = |command| queries::replayed(&ViewRows(&view), command);
    let replies = commands.iter().map(reply).collect::<Result<_, _>>();
    replies.map_err(|error| error.to_string())
}
