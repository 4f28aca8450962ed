//! Starts the operator's commands at their times, and the interruptions after their steps. The loop that injects the
//! faults calls it, because only that loop may start and stop nodes.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use rotunda_protocol::client::ClusterClient;
use tokio::time::Instant;

use super::observer::{JobStep, Observer};
use super::operator::Operator;
use super::plan::{Action, Effect, Elasticity, Interruption, PlannedChange, Victim};
use crate::cluster::SimCluster;
use crate::faults::{Nemesis, PlannedFault};
use crate::net::HostId;

/// Network host of the operator.
pub const OPERATOR_HOST: HostId = 190;

/// Network host of the first router that only follows the map.
const FIRST_FOLLOWER_HOST: HostId = 201;

/// An interruption that has waited this long for its step is dropped. Otherwise those of refused commands would add up,
/// and all hit the next job.
const WAITS_AT_MOST: Duration = Duration::from_secs(45);

/// A step that is older than this interrupts nothing, since the job has gone on. The loop of faults is late while it
/// waits for the worst moment of another fault.
const FRESH_FOR: Duration = Duration::from_millis(5);

/// See the module.
pub struct Director {
    pub(super) operator: Operator,
    pub(super) observer: Observer,
    begun: Instant,
    changes: VecDeque<PlannedChange>,
    waiting: Vec<Interruption>,
    /// Interruptions whose step was made, with the time at which they begin.
    due: Vec<(Instant, Interruption, JobStep)>,
    counts: BTreeMap<&'static str, u64>,
}

impl Director {
    /// A director whose plan begins now. `connect` creates the client of a host.
    pub fn new(plan: &Elasticity, observer: &Observer, connect: &dyn Fn(HostId) -> ClusterClient) -> Self {
        for host in (FIRST_FOLLOWER_HOST..).take(plan.map_followers as usize) {
            let (client, observer) = (connect(host), observer.clone());
            tokio::spawn(async move {
                let mut versions = client.map_versions();
                while versions.changed().await.is_ok() {
                    observer.router_has(host, client.map().version());
                }
            });
        }
        Self {
            operator: Operator::new(connect(OPERATOR_HOST), observer.clone()),
            observer: observer.clone(),
            begun: Instant::now(),
            changes: plan.changes.iter().cloned().collect(),
            waiting: plan.interruptions.clone(),
            due: Vec::new(),
            counts: BTreeMap::new(),
        }
    }

    /// Number of interruptions, by step.
    #[must_use]
    pub fn counts(&self) -> &BTreeMap<&'static str, u64> {
        &self.counts
    }

    /// When [`Director::act`] has something to do, unless a job makes a step before.
    #[must_use]
    pub fn next_action(&self) -> Option<Instant> {
        let change = self.changes.front();
        let change = change.map(|change| self.begun + Duration::from_millis(change.at_ms));
        self.due.iter().map(|(at, ..)| *at).chain(change).min()
    }

    /// Starts what is due. Returns the faults that it has begun: when each should end, and its id.
    pub fn act(&mut self, cluster: &mut SimCluster, nemesis: &mut Nemesis) -> Vec<(Instant, u64)> {
        let (now, begun) = (Instant::now(), self.begun);
        let at = |ms| begun + Duration::from_millis(ms);
        while let Some(change) = self.changes.pop_front_if(|change| at(change.at_ms) <= now) {
            self.operator.send(cluster, change.action, change.choice);
        }
        self.waiting.retain(|one| now < at(one.from_ms) + WAITS_AT_MOST);
        for step in self.observer.take_steps() {
            let is_its_step = |one: &mut Interruption| {
                one.after == step.step && at(one.from_ms) <= step.at && now <= step.at + FRESH_FOR
            };
            for one in self.waiting.extract_if(.., is_its_step) {
                let begins = now + Duration::from_millis(one.delay_ms);
                self.due.push((begins, one, step.clone()));
            }
        }
        let due: Vec<_> = self.due.extract_if(.., |(at, ..)| *at <= now).collect();
        let mut faults = Vec::new();
        for (_, one, step) in due {
            if self.interrupt(cluster, nemesis, one, &step, &mut faults).is_some() {
                *self.counts.entry(one.after.counter()).or_default() += 1;
            }
        }
        faults
    }

    /// Returns `None` if the job has no such victim, or the fault is impossible now.
    fn interrupt(
        &mut self,
        cluster: &mut SimCluster,
        nemesis: &mut Nemesis,
        one: Interruption,
        step: &JobStep,
        faults: &mut Vec<(Instant, u64)>,
    ) -> Option<()> {
        let (shard, job) = (step.job.shard, Some(step.job.job));
        let (shard_leader, meta_leader) = (self.observer.leader(shard), self.observer.leader(0));
        let node = match one.victim {
            Victim::ShardLeader => shard_leader,
            Victim::MetaLeader => meta_leader,
            Victim::Source => step.job.from.map(|replica| replica.node),
            Victim::Target => step.job.to.map(|replica| replica.node),
            Victim::Bystander => step.bystander,
            Victim::Operator => Some(OPERATOR_HOST),
        };
        match one.effect {
            Effect::Cancel => self.operator.send(cluster, Action::Cancel { job }, one.choice),
            Effect::Lead => {
                let node = Some(node?);
                self.operator.send(cluster, Action::Lead { shard, node }, one.choice);
            }
            Effect::Fault(kind) => {
                let other = [meta_leader, shard_leader].into_iter().find(|other| *other != node);
                let fault = PlannedFault {
                    kind,
                    at_ms: one.from_ms,
                    lasts_ms: one.lasts_ms,
                    node: node?,
                    other: other.flatten().or(step.bystander).or(node)?,
                    choice: one.choice,
                };
                let id = nemesis.begin(cluster, fault)?;
                faults.push((Instant::now() + Duration::from_millis(one.lasts_ms), id));
            }
        }
        Some(())
    }
}
