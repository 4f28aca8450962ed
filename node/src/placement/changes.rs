//! Checks and proposes what operators request. Each request may be repeated after a lost answer, and then changes
//! nothing more.

use std::collections::BTreeSet;

use rotunda_placement::{Move, Observation, Planner, Reason, check_move, check_survive};
use rotunda_protocol::proto::placement::change_request::Change;
use rotunda_protocol::proto::placement::{ChangeReply, MoveReplica};
use rotunda_protocol::rejection::Rejection;

use super::supervisor::Supervisor;
use super::view::View;
use super::wire;
use crate::meta::jobs::{Job, JobOutcome, JobState};
use crate::meta::map::MetaState;
use crate::meta::placement::PlacementCommand;

fn refusal(why: impl std::fmt::Display) -> ChangeReply {
    ChangeReply {
        refusal: why.to_string(),
        ..ChangeReply::default()
    }
}

fn accepted(version: u64, job: u64) -> ChangeReply {
    ChangeReply {
        version,
        job,
        ..ChangeReply::default()
    }
}

impl Supervisor {
    /// Makes one change. `by` names the operator.
    pub(crate) async fn change(&self, change: Change, by: String) -> Result<ChangeReply, Rejection> {
        let mut term = self.lead().await?;
        // A deposed leader would refuse by an old map.
        if !self.meta().confirm_current().await {
            return Err(Rejection::not_leader(None));
        }
        let term = &mut *term;
        let map = self.refresh(term).await?;
        let observation = View::new(&map, &term.reports, self.now_ms()).observation(&mut term.job_ages);
        // The next round begins when this request releases the term.
        self.wake.notify_one();
        let command = match change {
            Change::MoveReplica(request) => return self.move_replica(request, by, &map, &observation).await,
            Change::CancelJob(id) => cancel(&map, id),
            Change::Leave(nodes) => leave(&term.planner, &observation, nodes.ids),
            Change::Stay(nodes) => Ok(Some(PlacementCommand::SetLeaving {
                nodes: nodes.ids.into_iter().collect(),
                leaving: false,
            })),
            Change::Settings(change) => match wire::changed_settings(observation.settings, change) {
                None => Err("a setting has a value that this node does not know: upgrade the nodes".to_owned()),
                Some(new) if new.survive == observation.settings.survive => {
                    Ok(Some(PlacementCommand::SetSettings(new)))
                }
                Some(new) => check_survive(&observation, new.survive)
                    .map(|()| Some(PlacementCommand::SetSettings(new)))
                    .map_err(|why| why.to_string()),
            },
            Change::BalanceOnce(true) => Ok(Some(PlacementCommand::StartBalanceOnce)),
            Change::BalanceOnce(false) => Ok(map.placement.balance_once.map(PlacementCommand::EndBalanceOnce)),
        };
        Ok(match command {
            Err(why) => refusal(why),
            Ok(None) => accepted(map.version, 0),
            Ok(Some(command)) => {
                tracing::info!(by, ?command, "an operator changes the placement");
                accepted(self.propose(command).await?, 0)
            }
        })
    }

    async fn move_replica(
        &self,
        request: MoveReplica,
        by: String,
        map: &MetaState,
        observation: &Observation,
    ) -> Result<ChangeReply, Rejection> {
        if let Some(job) = job_for(map, request) {
            return Ok(accepted(map.version, job));
        }
        let MoveReplica { shard, from, to, force } = request;
        if let Err(why) = check_move(observation, shard, from, to, force) {
            return Ok(refusal(why));
        }
        let planned = Move {
            shard,
            from: Some(from),
            to: Some(to),
            reason: Reason::Operator,
        };
        let version = self.start_jobs(vec![planned], by).await?;
        Ok(match job_for(&self.map(), request) {
            Some(job) => accepted(version, job),
            None => refusal(format_args!(
                "shard {shard} or one of the nodes has changed in the meantime: see `rotunda placement`, then try again"
            )),
        })
    }
}

/// The job that makes or has made the requested move, unless the shard has had another job since.
fn job_for(map: &MetaState, request: MoveReplica) -> Option<u64> {
    let last = map
        .placement
        .jobs
        .all()
        .filter(|job| job.shard == request.shard)
        .last()?;
    let is_listed = |job: &Job| {
        map.shards
            .get(&job.shard)
            .zip(job.add)
            .is_some_and(|(shard, add)| shard.replicas.contains(&add))
    };
    let is_same = (last.from(), last.to()) == (Some(request.from), Some(request.to));
    (is_same && last.state != JobState::Cancelling && is_listed(last)).then_some(last.id)
}

fn cancel(map: &MetaState, id: u64) -> Result<Option<PlacementCommand>, String> {
    match map.placement.jobs.get(id).map(|job| job.state) {
        Some(JobState::Open) => Ok(Some(PlacementCommand::CancelJob(id))),
        Some(JobState::Cancelling | JobState::Ended(JobOutcome::Cancelled)) => Ok(None),
        Some(JobState::Ended(JobOutcome::Done)) => Err(format!(
            "job {id} is done already: to undo it, move the replica back with `rotunda shard move`"
        )),
        None => Err(format!("there is no job {id}: `rotunda jobs` lists the open ones")),
    }
}

/// Nodes that are no members may have left since the first request.
fn leave(planner: &Planner, observation: &Observation, nodes: Vec<u32>) -> Result<Option<PlacementCommand>, String> {
    let stays = |node: &u32| observation.nodes.get(node).is_some_and(|node| !node.leaving);
    let nodes: BTreeSet<u32> = nodes.into_iter().filter(stays).collect();
    if nodes.is_empty() {
        return Ok(None);
    }
    planner
        .check_leave(observation, &nodes)
        .map_err(|why| why.to_string())?;
    Ok(Some(PlacementCommand::SetLeaving { nodes, leaving: true }))
}
