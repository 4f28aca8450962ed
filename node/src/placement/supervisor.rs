//! Runs on every node, and works while the node leads the meta group. In each round it polls all nodes, ends the jobs
//! that are complete, removes nodes that have left, and carries out what the planner decides.
//!
//! It stores nothing outside of the meta group's log, so a new leader continues all jobs. That leader only measures
//! again how long nodes are silent and loads uneven.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rotunda_placement::{Action, Move, Planner, Status};
use rotunda_protocol::proto::placement::{self as proto, NodeReport, Step};
use rotunda_protocol::rejection::Rejection;
use rotunda_protocol::version::PLACEMENT;
use tokio::sync::{MappedMutexGuard, Mutex, MutexGuard, Notify};
use tokio::time::Instant;

use super::metrics::{self, PlacementMetrics};
use super::poller::Poller;
use super::report::Reporter;
use super::view::{JobAges, View};
use super::wire::reason_name;
use crate::meta::command::MetaCommand;
use crate::meta::controller::Meta;
use crate::meta::jobs::{JobEnd, JobOutcome};
use crate::meta::map::MetaState;
use crate::meta::placement::{NodeDescription, PlacementCommand};

/// Interval between rounds.
const IDLE_INTERVAL: Duration = Duration::from_secs(2);

/// Interval between rounds while jobs are open, or nodes join or leave.
const BUSY_INTERVAL: Duration = Duration::from_millis(250);

/// A node that has handed over everything is removed once it has deleted its shards, or has been silent for this long.
const REMOVE_SILENT_AFTER: Duration = Duration::from_secs(30);

/// See the module.
pub(crate) struct Supervisor {
    reporter: Arc<Reporter>,
    /// Locked for a whole round or request, so that each is decided on the result of the one before.
    term: Mutex<Option<Term>>,
    /// Starts the next round early.
    pub(super) wake: Notify,
}

/// What the leader of the meta group has observed in its term.
pub(super) struct Term {
    number: u64,
    began: Instant,
    poller: Poller,
    pub(super) planner: Planner,
    pub(super) reports: BTreeMap<u32, NodeReport>,
    pub(super) job_ages: JobAges,
    metrics: PlacementMetrics,
}

impl Supervisor {
    pub(crate) fn new(reporter: Arc<Reporter>) -> Arc<Self> {
        Arc::new(Self {
            reporter,
            term: Mutex::new(None),
            wake: Notify::new(),
        })
    }

    pub(super) fn meta(&self) -> &Meta {
        &self.reporter.meta
    }

    pub(super) fn map(&self) -> MetaState {
        self.meta().watch().borrow().clone()
    }

    pub(super) fn now_ms(&self) -> i64 {
        self.reporter.context.wall.now_ms()
    }

    /// Runs as long as the node.
    pub(crate) async fn run(self: Arc<Self>) {
        let (meta, mut map) = (self.meta(), self.meta().watch());
        let mut known = None;
        loop {
            let has_work = self.round().await.unwrap_or_else(|rejection| {
                tracing::trace!(%rejection, "no round of the placement");
                meta.group.leadership.leads()
            });
            // New nodes and versions are handled early. Other changes of the map, such as sign-ins, can wait.
            let outline = |map: &MetaState| Some((map.nodes.len(), map.cluster_version.number()));
            let members_change = async {
                match map.wait_for(|map| outline(map) != known).await.map(|map| outline(&map)) {
                    Ok(new) => known = new,
                    Err(_ended) => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                () = self.wake.notified() => {}
                () = members_change => {}
                () = meta.group.leadership.changed() => {}
                () = tokio::time::sleep(if has_work { BUSY_INTERVAL } else { IDLE_INTERVAL }) => {}
            }
        }
    }

    /// Locks the state of this leader's term. The map is then current, and the nodes were polled at least once.
    ///
    /// # Errors
    /// When this node does not lead the meta group, or the cluster's version is too old.
    pub(super) async fn lead(&self) -> Result<MappedMutexGuard<'_, Term>, Rejection> {
        let (meta, leadership) = (self.meta(), &self.meta().group.leadership);
        let mut slot = self.term.lock().await;
        // Taken out, so that an error ends the term here.
        let last = slot.take().filter(|term| term.number == leadership.term());
        if !leadership.leads() || leadership.lacks_majority() {
            return Err(Rejection::not_leader(
                leadership.leader_node().filter(|_| !leadership.leads()),
            ));
        }
        let term = match last {
            Some(term) => term,
            None => {
                let number = leadership.term();
                if !meta.confirm_current().await {
                    return Err(Rejection::not_leader(None));
                }
                meta.require_version(PLACEMENT)?;
                let mut poller = Poller::new(Arc::clone(&self.reporter));
                Term {
                    number,
                    began: Instant::now(),
                    reports: poller.poll(&self.map()).await,
                    poller,
                    planner: Planner::default(),
                    job_ages: JobAges::default(),
                    metrics: PlacementMetrics::new(),
                }
            }
        };
        Ok(MutexGuard::map(slot, |slot| slot.insert(term)))
    }

    /// Returns the map's version.
    pub(super) async fn propose(&self, command: PlacementCommand) -> Result<u64, Rejection> {
        self.meta().propose(&MetaCommand::Placement(command)).await?;
        Ok(self.meta().watch().borrow().version)
    }

    /// Polls the nodes, and stores the zones and capacities that have changed. Returns the map after that.
    pub(super) async fn refresh(&self, term: &mut Term) -> Result<MetaState, Rejection> {
        let map = self.map();
        term.reports = term.poller.poll(&map).await;
        let is_new = |report: &&NodeReport| {
            let known = map.placement.nodes.get(&report.node);
            known
                .is_none_or(|at| (&at.region, &at.zone, at.capacity) != (&report.region, &report.zone, report.capacity))
        };
        let descriptions = term.reports.values().filter(is_new).map(|report| NodeDescription {
            node: report.node,
            region: report.region.clone(),
            zone: report.zone.clone(),
            capacity: report.capacity,
        });
        let descriptions: Vec<NodeDescription> = descriptions.collect();
        if !descriptions.is_empty() {
            self.propose(PlacementCommand::DescribeNodes(descriptions)).await?;
        }
        Ok(self.map())
    }

    /// Returns true if there is work that the next round should look at soon.
    async fn round(&self) -> Result<bool, Rejection> {
        if self.meta().watch().borrow().cluster_version.number() < PLACEMENT {
            return Ok(false);
        }
        let mut term = self.lead().await?;
        let term = &mut *term;
        let mut map = self.refresh(term).await?;
        if self.end_jobs(term, &map).await? {
            map = self.map();
        }
        let view = View::new(&map, &term.reports, self.now_ms());
        let observation = view.observation(&mut term.job_ages);
        let actions = term.planner.step(term.began.elapsed(), &observation);
        let status = term.planner.status(&observation);
        term.metrics.publish(&view, &observation, &status);
        let has_acted = !actions.is_empty();
        self.carry_out(actions, term, &map).await?;
        self.remove_left_nodes(term, &map, &status).await?;
        let is_changing = |node: &rotunda_placement::Node| node.leaving || node.capacity == 0;
        let has_jobs = map.placement.jobs.open().next().is_some();
        Ok(has_acted || has_jobs || observation.balance_once || observation.nodes.values().any(is_changing))
    }

    /// Ends the jobs whose shards have their final members, and returns true if there were any.
    async fn end_jobs(&self, term: &mut Term, map: &MetaState) -> Result<bool, Rejection> {
        let view = View::new(map, &term.reports, self.now_ms());
        term.metrics.track_jobs(&view);
        let complete = map.placement.jobs.open().filter_map(|job| {
            let reported = view.progress(job)?;
            let outcome = match reported.step() {
                Step::Done => JobOutcome::Done,
                Step::Cancelled => JobOutcome::Cancelled,
                Step::Waiting | Step::Copying | Step::Switching | Step::Cancelling => return None,
            };
            let (id, bytes) = (job.id, term.metrics.bytes_copied(job.id));
            Some((job, JobEnd { id, outcome, bytes }))
        });
        let (jobs, ends): (Vec<_>, Vec<JobEnd>) = complete.unzip();
        if ends.is_empty() {
            return Ok(false);
        }
        let at = view.now;
        self.propose(PlacementCommand::EndJobs { ends: ends.clone(), at })
            .await?;
        for (job, JobEnd { outcome, bytes, .. }) in jobs.into_iter().zip(ends) {
            tracing::info!(job = job.id, shard = job.shard, ?outcome, bytes, "a job has ended");
            metrics::count_ends(job.reason, outcome, 1);
        }
        Ok(true)
    }

    async fn carry_out(&self, actions: Vec<Action>, term: &Term, map: &MetaState) -> Result<(), Rejection> {
        let (mut moves, mut commands) = (Vec::new(), Vec::new());
        for action in actions {
            match action {
                Action::Start(planned) => moves.push(planned),
                Action::Transfer(transfer) => term.poller.transfer(transfer, map),
                Action::Cancel(job) => {
                    tracing::info!(job, "cancelling a job whose target is absent or leaving");
                    commands.push(PlacementCommand::CancelJob(job));
                }
                Action::SetMetaVoters(nodes) => {
                    tracing::info!(?nodes, "changing the voters of the meta group");
                    commands.push(PlacementCommand::SetMetaVoters(nodes));
                }
                Action::EndBalanceOnce => {
                    commands.extend(map.placement.balance_once.map(PlacementCommand::EndBalanceOnce))
                }
            }
        }
        if !moves.is_empty() {
            self.start_jobs(moves, String::new()).await?;
        }
        for command in commands {
            self.propose(command).await?;
        }
        Ok(())
    }

    /// Returns the map's version.
    pub(super) async fn start_jobs(&self, moves: Vec<Move>, by: String) -> Result<u64, Rejection> {
        for Move {
            shard,
            from,
            to,
            reason,
        } in &moves
        {
            tracing::info!(shard, from, to, reason = reason_name(*reason), "starting a job");
        }
        let at = self.now_ms();
        self.propose(PlacementCommand::StartJobs { moves, by, at }).await
    }

    async fn remove_left_nodes(&self, term: &Term, map: &MetaState, status: &Status) -> Result<(), Rejection> {
        let voting_nodes = self.meta().group.voting_nodes();
        for node in map.nodes.keys().copied().filter(|node| map.has_left(*node)) {
            let still_votes = voting_nodes.contains(&node);
            let is_empty = term.reports.get(&node).is_some_and(|report| report.stored_shards == 0);
            let is_absent = status
                .silent
                .get(&node)
                .is_some_and(|silent| *silent >= REMOVE_SILENT_AFTER);
            if !still_votes && (is_empty || is_absent) && node != self.reporter.context.node {
                self.propose(PlacementCommand::RemoveLeavingNode(node)).await?;
                tracing::info!(node, "a node has left the cluster");
            }
        }
        Ok(())
    }

    /// The settings, nodes, shards and jobs.
    pub(crate) async fn describe(&self) -> Result<proto::DescribeReply, Rejection> {
        let term = &mut *self.lead().await?;
        let map = self.map();
        let view = View::new(&map, &term.reports, self.now_ms());
        let observation = view.observation(&mut term.job_ages);
        Ok(view.describe(&observation, term.planner.status(&observation)))
    }

    /// What the balancer would do now.
    pub(crate) async fn plan_balance(&self) -> Result<proto::PlanBalanceReply, Rejection> {
        let term = &mut *self.lead().await?;
        let map = self.refresh(term).await?;
        let view = View::new(&map, &term.reports, self.now_ms());
        Ok(view.balance_plan(term.planner.plan(&view.observation(&mut term.job_ages))))
    }
}
