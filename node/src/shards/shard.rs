//! One replica of a shard: its Raft group, its batcher, and the commands that the leader proposes itself, such as
//! expiries and new slots.

use std::sync::Arc;

use metrics::counter;
use rotunda_booking::codec;
use rotunda_booking::command::{Command, CommandIdentity, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Reply};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_inventory::idempotency::KeyFilter;
use rotunda_inventory::live::{PollResult, Watcher};
use rotunda_inventory::queries;
use rotunda_protocol::rejection::Rejection;
use rotunda_raft::group::Group;
use rotunda_raft_storage::{Blocking, ReadError, StateTxn, StateView};

use super::batcher::{Batcher, Submission, Submitter};
use super::late_retries::{LateRetries, LateRetryWorker};
use crate::clock::wall::WallClock;
use crate::context::NodeContext;
use crate::meta::map::ShardRecord;
use crate::shards::machine::{AppliedProgress, BookingMachine, ViewRows};

/// See the module.
pub struct Shard {
    /// The threads for queries, which may wait for the disk.
    pub blocking: Blocking,
    /// The group.
    pub group: Arc<Group>,
    /// The shard's epoch in the shard map when it was started. It increases when the cluster is restored from a backup.
    pub epoch: u64,
    submitter: Submitter,
    /// A Bloom filter of the idempotency keys that are only on disk.
    key_filter: KeyFilter,
    /// Answers late retries, whose keys are on disk.
    late_retries: LateRetries,
    /// The progress of the applied state, with the log time: the timestamp of the last applied entry.
    pub progress: Arc<AppliedProgress>,
    /// Held while slots are being created.
    pub calendar_lock: tokio::sync::Mutex<()>,
    wall: WallClock,
}

/// Why a request of this node to the shard failed.
#[derive(Debug, thiserror::Error)]
pub enum ShardError {
    /// It was rejected, for a reason that other callers meet too, for example because this node does not lead the
    /// shard.
    #[error("{0}")]
    Rejected(Rejection),
    /// The state cannot be read or a message does not decode.
    #[error("{0}")]
    Broken(String),
}

impl Shard {
    /// Starts the replica that `record` puts on this node.
    ///
    /// # Errors
    /// When the store or openraft fails.
    pub async fn start(context: &NodeContext, id: u64, record: &ShardRecord) -> anyhow::Result<Arc<Self>> {
        let replica = record
            .replicas
            .iter()
            .find(|(_, node)| *node == context.node)
            .map(|(replica, _)| *replica)
            .ok_or_else(|| anyhow::anyhow!("shard {id} has no replica on node {}", context.node))?;
        let progress = Arc::new(AppliedProgress::counting_into(&context.shard_entries));
        let machine =
            BookingMachine::new(Arc::clone(&context.budget), Arc::clone(&progress)).with_key_window(context.key_window);
        #[cfg(feature = "mutants")]
        let machine = machine.with_clock(context.wall.clone());
        let key_filter = machine.key_filter();
        let replicas = record.replicas.iter().copied().collect();
        let group = context.start_group(id, replica, replicas, Box::new(machine)).await?;
        let batcher = Batcher {
            shard: id,
            proposer: group.proposer(),
            leadership: Arc::clone(&group.leadership),
            progress: Arc::clone(&progress),
            wall: context.wall.clone(),
            store: context.store.clone(),
        };
        let (submitter, blocking) = (batcher.spawn(), context.store.blocking());
        let worker = LateRetryWorker {
            reader: group.reader.clone(),
            blocking,
            submitter: submitter.clone(),
            replayed: counter!(rotunda_metrics::node::COMMANDS_REPLAYED.name, "shard" => id.to_string()),
        };
        Ok(Arc::new(Self {
            blocking,
            submitter,
            key_filter,
            late_retries: LateRetries::spawn(id, worker),
            epoch: record.epoch,
            progress,
            calendar_lock: tokio::sync::Mutex::default(),
            wall: context.wall.clone(),
            group,
        }))
    }

    /// Stops the replica while the node keeps running; see [`Group::stop`]. Change streams and backups end. Commands
    /// that were proposed are answered as unknown, and all other commands and reads as sent to a replica that does not
    /// lead. The tasks that answer them end when the shard is dropped.
    pub async fn stop(&self) {
        self.group.stop().await;
    }

    /// Returns once the applied state includes everything that was acknowledged before the call.
    ///
    /// # Errors
    /// When this replica does not lead, or cannot prove it in time.
    pub async fn linearizable(&self) -> Result<(), Rejection> {
        self.group.reads.linearizable().await.map_err(super::rejection_of)
    }

    /// A view of the applied state. Blocks on the store.
    fn view(&self) -> Result<StateView, ShardError> {
        self.group.reader.view().map_err(|error| match error {
            ReadError::Deleted => ShardError::Rejected(Rejection::not_here()),
            error => ShardError::Broken(error.to_string()),
        })
    }

    /// Submits a client's command. It goes into the log, or if it may be a late retry, to a lookup first
    /// ([`super::late_retries`]).
    pub fn submit(&self, identity: &CommandIdentity, submission: Submission) {
        if self.key_filter.may_contain(identity) {
            self.late_retries.submit(*identity, submission);
        } else {
            self.submitter.submit(submission);
        }
    }

    /// The timestamp that an entry proposed now would get, or slightly later: log time or the time of day, whichever is
    /// later.
    #[must_use]
    pub fn now_ms(&self) -> i64 {
        self.wall.now_ms().max(self.progress.now())
    }

    /// Answers a query from this replica's applied state, which may not be the latest. Blocks on the store.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn answer(&self, query: &Query) -> Result<(u64, Answer), ShardError> {
        let view = self.view()?;
        let answer = queries::answer(&ViewRows(&view), query).map_err(|error| ShardError::Broken(error.to_string()))?;
        #[cfg(feature = "mutants")]
        let answer = self.expired_by_own_clock(answer);
        Ok((view.applied_index().unwrap_or(0), answer))
    }

    /// Returns for each product of a venue the last service day that has slots, or the given day if that is later.
    /// Blocks on the store.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn last_days_on_sale(&self, venue: VenueNo, at_least: &[ServiceDay]) -> Result<Vec<ServiceDay>, ShardError> {
        let view = self.view()?;
        queries::last_days_on_sale(&ViewRows(&view), venue, at_least)
            .map_err(|error| ShardError::Broken(error.to_string()))
    }

    /// Returns what has changed at a venue since the last poll of `watcher`, the state of one change stream, and the
    /// index of the applied state that was read. Blocks on the store.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn poll_watcher(&self, watcher: &mut Watcher) -> Result<(u64, PollResult), ShardError> {
        let poll_cache = |machine: &mut BookingMachine, rows: &StateTxn<'_>| machine.poll_cache(watcher, rows);
        // If reading a row failed here, the view below meets the same error, and reports it.
        if let Some((index, Ok(Some(result)))) = self.group.query(poll_cache) {
            return Ok((index, result));
        }
        let view = self.view()?;
        let result = watcher
            .poll_rows(&ViewRows(&view))
            .map_err(|error| ShardError::Broken(error.to_string()))?;
        Ok((view.applied_index().unwrap_or(0), result))
    }

    /// A seeded bug, which the simulator's runs must find: a read shows a hold as expired by the machine's clock.
    #[cfg(feature = "mutants")]
    fn expired_by_own_clock(&self, answer: Answer) -> Answer {
        use rotunda_booking::outcome::BookingStatus;
        match answer {
            Answer::Booking(mut view)
                if crate::mutant::mutant!(ReadExpiresByOwnClock)
                    && view.status == BookingStatus::Held
                    && view.expires_at.is_some_and(|at| at.0 <= self.wall.system_ms()) =>
            {
                view.status = BookingStatus::Expired;
                Answer::Booking(view)
            }
            other => other,
        }
    }

    /// Proposes an operation of this node, such as an expiry.
    ///
    /// # Errors
    /// When this replica does not lead, or the outcome is unknown.
    pub async fn propose(&self, venue: VenueNo, operation: Operation) -> Result<(u64, Outcome), ShardError> {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue,
            actor: None,
            operation,
        };
        let (index, reply) = self
            .submitter
            .propose(codec::encode_command(&command))
            .await
            .map_err(ShardError::Rejected)?;
        let reply: Reply = codec::decode_reply(&reply).map_err(|error| ShardError::Broken(error.to_string()))?;
        Ok((index, reply.outcome))
    }
}
