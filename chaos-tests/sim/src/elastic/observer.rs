//! Follows the placement of a simulated cluster without asking the nodes: it sees each log entry when the first replica
//! applies it, each synced creation or deletion of a replica, and the snapshots on the network. It keeps its own copy of
//! the shard map, which is therefore never stale.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_history::placement::{Event, Job, JobOutcome, Members, PlacementLine, Replica};
use rotunda_node::grpc::admin::audited;
use rotunda_node::meta::META_GROUP;
use rotunda_node::meta::command::MetaCommand;
use rotunda_node::meta::jobs::{self, JobState};
use rotunda_node::meta::map::MetaState;
use rotunda_raft_storage::Entry;
use rotunda_raft_storage::sim::{ReplicaHook, members_of};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::plan::Step;

/// A step that a job has just made.
#[derive(Clone, Debug)]
pub struct JobStep {
    /// The step.
    pub step: Step,
    /// The job.
    pub job: Job,
    /// See [`super::plan::Victim::Bystander`].
    pub bystander: Option<u32>,
    /// When it was made.
    pub at: Instant,
}

/// When a change of the shard map was committed, and how much later it arrived.
#[derive(Clone, Debug, Default)]
pub struct MapChange {
    /// Nanoseconds since the simulation began.
    pub at_ns: u64,
    /// The delay of each node that has applied it.
    pub nodes: BTreeMap<u32, Duration>,
    /// The delay of each router that has this map or a later one, by host.
    pub routers: BTreeMap<u32, Duration>,
}

struct FollowedJob {
    job: Job,
    bystander: Option<u32>,
    steps: BTreeSet<Step>,
    /// Index of the entry that added its learner.
    learner_index: Option<u64>,
}

#[derive(Default)]
struct State {
    map: MetaState,
    listed: BTreeSet<Replica>,
    /// The node of every replica that the map has ever listed.
    nodes: BTreeMap<u64, u32>,
    /// The highest applied index of each group.
    applied: BTreeMap<u64, u64>,
    /// Term and replica of each group's last leader.
    leaders: BTreeMap<u64, (u64, u64)>,
    /// The open job of each shard.
    open: BTreeMap<u64, FollowedJob>,
    /// Ended jobs, by the replica that waits for its deletion.
    ended: BTreeMap<u64, FollowedJob>,
    lines: Vec<PlacementLine>,
    /// Steps that the director has not read yet. Only runs with jobs have any; the director reads them when woken.
    steps: Vec<JobStep>,
    /// By version.
    map_changes: BTreeMap<u64, MapChange>,
    now_ns: u64,
}

/// See the module. Clones share the same data.
#[derive(Clone)]
pub struct Observer {
    begun: Instant,
    state: Arc<Mutex<State>>,
    stepped: Arc<Notify>,
}

impl Observer {
    /// An observer of a simulation that began at `begun`.
    #[must_use]
    pub fn new(begun: Instant) -> Self {
        Self {
            begun,
            state: Arc::default(),
            stepped: Arc::default(),
        }
    }

    fn update(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.lock();
        state.now_ns = u64::try_from(self.begun.elapsed().as_nanos()).unwrap_or(u64::MAX);
        change(&mut state);
        if !state.steps.is_empty() {
            self.stepped.notify_one();
        }
    }

    /// To be called with each entry that a node has applied.
    pub fn applied(&self, node: u32, group: u64, entry: &Entry) {
        self.update(|state| state.applied(node, group, entry));
    }

    /// To be called when a node has received several chunks of a snapshot, and more are to come.
    pub fn snapshot_under_way(&self, node: u32) {
        self.update(|state| {
            let is_copying = |followed: &&FollowedJob| {
                let has_learner = followed.learner_index.is_some() && !followed.steps.contains(&Step::CaughtUp);
                has_learner && followed.job.to.is_some_and(|to| to.node == node)
            };
            let copying = state.open.values().filter(is_copying);
            for shard in copying.map(|followed| followed.job.shard).collect::<Vec<_>>() {
                state.step(shard, Step::MidSnapshot);
            }
        });
    }

    /// The hook for the disk of a node.
    #[must_use]
    pub fn disk_hook(&self, node: u32) -> ReplicaHook {
        let observer = self.clone();
        Arc::new(move |group, replica, exists| {
            let group = group.0;
            observer.update(|state| state.synced(Replica { group, replica, node }, exists));
        })
    }

    /// To be called when a router has got a map of this version.
    pub fn router_has(&self, host: u32, version: u64) {
        self.update(|state| {
            let changes = state.map_changes.range_mut(..=version).rev().map(|(_, change)| change);
            for change in changes.take_while(|change| !change.routers.contains_key(&host)) {
                let delay = Duration::from_nanos(state.now_ns - change.at_ns);
                change.routers.insert(host, delay);
            }
        });
    }

    /// Adds a line to the history.
    pub fn record(&self, event: Event) {
        self.update(|state| state.record(event));
    }

    /// Returns when a job has made a step.
    pub async fn stepped(&self) {
        self.stepped.notified().await;
    }

    /// Returns the steps since the last call.
    #[must_use]
    pub fn take_steps(&self) -> Vec<JobStep> {
        std::mem::take(&mut self.state.lock().steps)
    }

    /// The committed shard map.
    #[must_use]
    pub fn map(&self) -> MetaState {
        self.state.lock().map.clone()
    }

    /// The replicas that the map lists.
    #[must_use]
    pub fn listed(&self) -> Vec<Replica> {
        self.state.lock().listed.iter().copied().collect()
    }

    /// The node whose replica has committed the last entry of a group.
    #[must_use]
    pub fn leader(&self, group: u64) -> Option<u32> {
        self.state.lock().leader(group)
    }

    /// The history's lines so far.
    #[must_use]
    pub fn lines(&self) -> Vec<PlacementLine> {
        self.state.lock().lines.clone()
    }

    /// The changes of the shard map, in order.
    #[must_use]
    pub fn map_changes(&self) -> Vec<MapChange> {
        self.state.lock().map_changes.values().cloned().collect()
    }
}

impl State {
    fn record(&mut self, event: Event) {
        let at_ns = self.now_ns;
        self.lines.push(PlacementLine { line: 0, event, at_ns });
    }

    fn leader(&self, group: u64) -> Option<u32> {
        self.node_of(self.leaders.get(&group)?.1)
    }

    fn node_of(&self, replica: u64) -> Option<u32> {
        // Before the founding no replica is listed. The founders' replicas have the ids of their nodes.
        self.nodes.get(&replica).copied().or(u32::try_from(replica).ok())
    }

    /// Reports a step of a shard's open job, unless the job has made it before.
    fn step(&mut self, shard: u64, step: Step) {
        if let Some(followed) = self.open.get_mut(&shard)
            && followed.steps.insert(step)
        {
            self.steps.push(followed.made(step));
        }
    }

    fn applied(&mut self, node: u32, group: u64, entry: &Entry) {
        let index = entry.log_id.index;
        if self.applied.get(&group).is_none_or(|applied| *applied < index) {
            self.applied.insert(group, index);
            self.committed(group, entry);
        }
        if group == META_GROUP.0 {
            if let Some(change) = self.map_changes.get_mut(&index) {
                let delay = Duration::from_nanos(self.now_ns - change.at_ns);
                change.nodes.entry(node).or_insert(delay);
            }
        } else if let Some(followed) = self.open.get(&group)
            && followed.job.to.is_some_and(|to| to.node == node)
            && followed.learner_index.is_some_and(|added| index >= added)
            && !followed.steps.contains(&Step::Joint)
        {
            self.step(group, Step::CaughtUp);
        }
    }

    /// Takes an entry that no replica has applied before.
    fn committed(&mut self, group: u64, entry: &Entry) {
        let (index, leader) = (entry.log_id.index, entry.log_id.committed_leader_id());
        let (term, replica) = (leader.term, leader.node_id);
        // The first entry of a log is written without an election.
        if term > 0 && self.leaders.insert(group, (term, replica)) != Some((term, replica)) {
            let node = self.node_of(replica).unwrap_or(0);
            self.record(Event::Leader(Replica { group, replica, node }));
        }
        if let Some((voters, learners)) = members_of(entry) {
            let members = Members {
                group,
                voters,
                learners,
            };
            self.follow_members(index, &members);
            self.record(Event::Members(members));
        } else if group == META_GROUP.0
            && let Ok(command) = MetaCommand::decode(&audited(entry).payload)
        {
            let is_removal = matches!(command, MetaCommand::RemoveNode { .. });
            if self.map.apply(index, command).changed {
                self.map_changes.entry(index).or_default().at_ns = self.now_ns;
                self.follow_jobs(is_removal);
                self.follow_replicas();
            }
        }
    }

    fn follow_members(&mut self, index: u64, members: &Members) {
        let Some(followed) = self.open.get_mut(&members.group) else {
            return;
        };
        let step = if members.voters.len() > 1 {
            Step::Joint
        } else if followed.steps.contains(&Step::Joint) {
            Step::Uniform
        } else if followed.job.to.is_some_and(|to| members.learners.contains(&to.replica)) {
            followed.learner_index.get_or_insert(index);
            Step::LearnerAdded
        } else {
            return;
        };
        self.step(members.group, step);
    }

    fn follow_replicas(&mut self) {
        let of_meta = self
            .map
            .meta_replicas()
            .into_iter()
            .map(|replica| (META_GROUP.0, replica));
        let shards = self.map.shards.iter();
        let of_shards = shards.flat_map(|(id, shard)| shard.replicas.iter().map(|replica| (*id, *replica)));
        let all = of_meta.chain(of_shards);
        let now: BTreeSet<Replica> = all
            .map(|(group, (replica, node))| Replica { group, replica, node })
            .collect();
        let before = std::mem::replace(&mut self.listed, now.clone());
        for replica in now.difference(&before) {
            self.nodes.insert(replica.replica, replica.node);
            self.record(Event::Listed(*replica));
        }
        for replica in before.difference(&now) {
            self.record(Event::Unlisted(*replica));
        }
    }

    /// `is_removal` is true if the map was changed by the removal of a dead node.
    fn follow_jobs(&mut self, is_removal: bool) {
        let stored = self.map.placement.jobs.clone();
        let has_ended = |shard: &u64, followed: &mut FollowedJob| {
            stored.of_shard(*shard).is_none_or(|job| job.id != followed.job.job)
        };
        for (_, followed) in self.open.extract_if(.., has_ended).collect::<Vec<_>>() {
            let job = followed.job.job;
            let (outcome, dropped) = match stored.get(job).map(|job| job.state) {
                _ if is_removal => (JobOutcome::Overtaken, None),
                Some(JobState::Ended(jobs::JobOutcome::Done)) => (JobOutcome::Done, followed.job.from),
                _ => (JobOutcome::Cancelled, followed.job.to),
            };
            self.record(Event::JobEnded { job, outcome });
            self.steps.push(followed.made(Step::Finished));
            self.ended.extend(dropped.map(|replica| (replica.replica, followed)));
        }
        for job in stored.open() {
            if !self.open.contains_key(&job.shard) {
                self.open_job(job);
            }
        }
    }

    fn open_job(&mut self, stored: &jobs::Job) {
        let group = stored.shard;
        let replica = |(replica, node)| Replica { group, replica, node };
        let job = Job {
            job: stored.id,
            shard: group,
            reason: format!("{:?}", stored.reason).to_lowercase(),
            from: stored.remove.map(replica),
            to: stored.add.map(replica),
        };
        let involved = [stored.from(), self.leader(group), self.leader(META_GROUP.0)];
        let voters = self.map.established_replicas(group).map(|(_, node)| node);
        let followed = FollowedJob {
            job: job.clone(),
            bystander: voters.filter(|node| !involved.contains(&Some(*node))).max(),
            steps: BTreeSet::new(),
            learner_index: None,
        };
        self.record(Event::JobOpened(job));
        self.open.insert(group, followed);
        self.step(group, Step::Planned);
    }

    fn synced(&mut self, replica: Replica, exists: bool) {
        if exists {
            return self.record(Event::Created(replica));
        }
        self.record(Event::Deleted(replica));
        if let Some(followed) = self.ended.remove(&replica.replica) {
            self.steps.push(followed.made(Step::Tombstone));
        }
    }
}

impl FollowedJob {
    fn made(&self, step: Step) -> JobStep {
        JobStep {
            step,
            job: self.job.clone(),
            bystander: self.bystander,
            at: Instant::now(),
        }
    }
}
