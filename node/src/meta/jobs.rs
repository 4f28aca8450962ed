//! Jobs that move, add or remove one replica of a shard. The meta group stores only the goal; the shard's leader does
//! the work (`rotunda_raft::group::membership`), so any leader of either group can continue a job.
//!
//! While a job is open, the map lists the replica that joins and the one that leaves. Nodes delete a replica only when
//! the map no longer lists it. A job therefore ends only after the shard has committed its final members: no replica is
//! deleted while it may still be a voter.

use std::collections::BTreeMap;

use rotunda_placement::{Move, Reason};
use serde::{Deserialize, Serialize};

use super::map::MetaState;

/// The number of ended jobs that are kept for `rotunda jobs --all`. Older ones are dropped.
const ENDED_JOBS_KEPT: usize = 100;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Jobs {
    /// The highest id so far. Ids begin at 1.
    last_id: u64,
    /// The open job of each shard that has one.
    open: BTreeMap<u64, Job>,
    /// The jobs that ended last, in the order of their ends.
    ended: Vec<Job>,
    /// How the jobs of each shard have ended.
    history: BTreeMap<u64, History>,
}

/// One job. Times are those of the meta group's leader, in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// Its id, which is never used again.
    pub id: u64,
    /// The shard.
    pub shard: u64,
    /// The replica that joins, and its node.
    pub add: Option<(u64, u32)>,
    /// The replica that leaves, and its node.
    pub remove: Option<(u64, u32)>,
    /// Why it was started.
    pub reason: Reason,
    /// How far it is.
    pub state: JobState,
    /// Who has requested it; empty for the cluster itself.
    pub by: String,
    /// When it was started.
    pub started_at: i64,
    /// When it ended; 0 while it is open.
    pub ended_at: i64,
    /// Bytes that it has copied; 0 while it is open.
    pub bytes: u64,
}

/// How far a job is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobState {
    /// The shard's leader works on it.
    Open,
    /// The shard's leader undoes it. If the voters have begun to change, it completes the job instead.
    Cancelling,
    /// It has ended.
    Ended(JobOutcome),
}

/// How a job has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobOutcome {
    /// The shard has its new replicas.
    Done,
    /// The shard has the replicas that it had before.
    Cancelled,
}

/// The report of a shard's leader that the members are final.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobEnd {
    /// The job's id.
    pub id: u64,
    /// Which members the shard has.
    pub outcome: JobOutcome,
    /// Bytes that were copied.
    pub bytes: u64,
}

/// The ends of a shard's jobs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// When a job was last done.
    pub done_at: Option<i64>,
    /// When the last job was cancelled; `None` if it was done.
    pub cancelled_at: Option<i64>,
}

impl Job {
    /// The node that gets a replica.
    #[must_use]
    pub fn to(&self) -> Option<u32> {
        self.add.map(|(_, node)| node)
    }

    /// The node that loses its replica.
    #[must_use]
    pub fn from(&self) -> Option<u32> {
        self.remove.map(|(_, node)| node)
    }
}

impl Jobs {
    /// The open jobs, by shard.
    pub fn open(&self) -> impl Iterator<Item = &Job> {
        self.open.values()
    }

    /// The open job of a shard.
    #[must_use]
    pub fn of_shard(&self, shard: u64) -> Option<&Job> {
        self.open.get(&shard)
    }

    /// The jobs that ended last, then the open ones.
    pub fn all(&self) -> impl Iterator<Item = &Job> {
        self.ended.iter().chain(self.open())
    }

    /// A job that is open or has ended recently.
    #[must_use]
    pub fn get(&self, id: u64) -> Option<&Job> {
        self.all().find(|job| job.id == id)
    }

    /// The ends of a shard's jobs.
    #[must_use]
    pub fn history(&self, shard: u64) -> History {
        self.history.get(&shard).copied().unwrap_or_default()
    }

    pub(super) fn cancel(&mut self, id: u64) -> bool {
        let job = self.open.values_mut().find(|job| job.id == id);
        job.is_some_and(|job| std::mem::replace(&mut job.state, JobState::Cancelling) == JobState::Open)
    }

    /// Moves the open job of a shard to the ended ones. Returns the replica that the map must no longer list.
    fn close(&mut self, shard: u64, outcome: JobOutcome, bytes: u64, at: i64) -> Option<(u64, u32)> {
        let job = self.open.remove(&shard)?;
        let history = self.history.entry(shard).or_default();
        let dropped = match outcome {
            JobOutcome::Done => {
                (history.done_at, history.cancelled_at) = (Some(at), None);
                job.remove
            }
            JobOutcome::Cancelled => {
                history.cancelled_at = Some(at);
                job.add
            }
        };
        if self.ended.len() == ENDED_JOBS_KEPT {
            self.ended.remove(0);
        }
        self.ended.push(Job {
            state: JobState::Ended(outcome),
            // A clock that was set back must not make a job end before its start.
            ended_at: at.max(job.started_at),
            bytes,
            ..job
        });
        dropped
    }
}

impl MetaState {
    /// The replicas of a shard and their nodes, without one that an open job adds.
    pub fn established_replicas(&self, shard: u64) -> impl Iterator<Item = (u64, u32)> {
        let joining = self.placement.jobs.of_shard(shard).and_then(|job| job.add);
        let listed = self.shards.get(&shard).into_iter().flat_map(|record| &record.replicas);
        listed.copied().filter(move |replica| Some(*replica) != joining)
    }

    /// Whether the map says that a replica will never be needed again. A map from before the replica was created does
    /// not list it either, but has not issued its id.
    #[must_use]
    pub fn is_retired(&self, shard: u64, replica: u64) -> bool {
        let is_unlisted = |record: &super::map::ShardRecord| record.replicas.iter().all(|(id, _)| *id != replica);
        replica < self.next_replica && self.shards.get(&shard).is_some_and(is_unlisted)
    }

    /// Opens a job, and returns true, if the map allows the move.
    pub(super) fn start_job(&mut self, change: Move, by: &str, at: i64) -> bool {
        let Move {
            shard,
            from,
            to,
            reason,
        } = change;
        let Some(record) = self.shards.get(&shard) else {
            return false;
        };
        let replica_on = |node: u32| record.replicas.iter().copied().find(|(_, at)| *at == node);
        let remove = from.and_then(replica_on);
        let has_room = |node: u32| {
            let place = self.placement.nodes.get(&node);
            place.is_some_and(|place| !place.leaving && self.replicas_on(node) < place.capacity as usize)
        };
        let (replicas, wanted) = (record.replicas.len(), self.wanted_replicas(shard));
        let keeps_number = match (from, to) {
            (Some(_), Some(_)) => true,
            (None, Some(_)) => replicas < wanted,
            (Some(_), None) => replicas > wanted,
            (None, None) => false,
        };
        let is_allowed = keeps_number
            && self.placement.jobs.of_shard(shard).is_none()
            && remove.is_some() == from.is_some()
            && to.is_none_or(|node| replica_on(node).is_none() && has_room(node));
        if !is_allowed {
            return false;
        }
        let add = to.map(|node| (self.next_replica_id(), node));
        if let Some(record) = self.shards.get_mut(&shard) {
            record.replicas.extend(add);
        }
        let jobs = &mut self.placement.jobs;
        jobs.last_id += 1;
        let job = Job {
            id: jobs.last_id,
            shard,
            add,
            remove,
            reason,
            state: JobState::Open,
            by: by.to_owned(),
            started_at: at,
            ended_at: 0,
            bytes: 0,
        };
        jobs.open.insert(shard, job);
        true
    }

    /// Ends a job, and returns true, unless it has ended already.
    pub(super) fn end_job(&mut self, end: JobEnd, at: i64) -> bool {
        let Some(job) = self.placement.jobs.open().find(|job| job.id == end.id) else {
            return false;
        };
        // Only a cancel binds later leaders of the shard to leave the voters as they are.
        if end.outcome == JobOutcome::Cancelled && job.state != JobState::Cancelling {
            return false;
        }
        let shard = job.shard;
        let dropped = self.placement.jobs.close(shard, end.outcome, end.bytes, at);
        if let Some(record) = self.shards.get_mut(&shard) {
            record.replicas.retain(|replica| Some(*replica) != dropped);
        }
        true
    }

    /// Adjusts the jobs of a node whose replicas the map no longer lists. A job that copies to the node is cancelled,
    /// and its source stays. A job that moves a replica away from it continues to add the new one.
    pub(super) fn adjust_jobs_to_removal(&mut self, node: u32) {
        let jobs = &mut self.placement.jobs;
        let mut ends = Vec::new();
        for job in jobs.open.values_mut() {
            if job.to() == Some(node) {
                ends.push((job.shard, JobOutcome::Cancelled, job.started_at));
            } else if job.from() == Some(node) && job.add.is_none() {
                ends.push((job.shard, JobOutcome::Done, job.started_at));
            } else if job.from() == Some(node) {
                job.remove = None;
            }
        }
        // `RemoveNode` carries no time, so these jobs end at their start.
        for (shard, outcome, at) in ends {
            jobs.close(shard, outcome, 0, at);
        }
    }
}
