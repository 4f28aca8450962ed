//! The part of a plan that changes the cluster: spare nodes, zones and regions, an operator's commands, and faults that
//! interrupt jobs. Like all of a plan it is drawn before the run, so removing one item leaves the others as they are.

use rotunda_history::faults::FaultKind;
use serde::{Deserialize, Serialize};

/// Most nodes of a simulation. The hosts of clients have higher numbers.
pub const MAX_NODES: u32 = 100;

/// Changes of a cluster during a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Elasticity {
    /// The machines.
    #[serde(default)]
    pub topology: Topology,
    /// The operator's commands, in order of time.
    #[serde(default)]
    pub changes: Vec<PlannedChange>,
    /// The faults that wait for a step of a job.
    #[serde(default)]
    pub interruptions: Vec<Interruption>,
    /// Number of routers that only follow the shard map, to measure when its changes arrive.
    #[serde(default)]
    pub map_followers: u32,
}

/// The machines of a simulation, and the settings of nodes that concern placement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Topology {
    /// Machines that do not run until they are added. Their ids follow those of the founders.
    pub spares: u32,
    /// Number of regions, over which the nodes are spread in turn; 0 for none.
    pub regions: u32,
    /// Number of zones, over which the nodes of a region are spread in turn; 0 if each node is a zone of its own.
    pub zones: u32,
    /// The venues have home regions, in turn.
    pub homes: bool,
    /// Replicas of each shard at the founding.
    pub replication: usize,
    /// Bytes a second at which a node sends snapshots; 0 for no limit.
    pub snapshot_rate: u64,
}

impl Default for Topology {
    fn default() -> Self {
        Self {
            spares: 0,
            regions: 0,
            zones: 0,
            homes: false,
            replication: 3,
            snapshot_rate: 32_000_000,
        }
    }
}

impl Topology {
    /// The region of a node; empty if there are none.
    #[must_use]
    pub fn region(&self, node: u32) -> String {
        let number = (node - 1).checked_rem(self.regions);
        number.map_or_else(String::new, |number| format!("region-{}", number + 1))
    }

    /// The zone of a node; empty if there are none.
    #[must_use]
    pub fn zone(&self, node: u32) -> String {
        let number = ((node - 1) / self.regions.max(1)).checked_rem(self.zones);
        number.map_or_else(String::new, |number| format!("zone-{}", number + 1))
    }

    /// The home region of a venue, which is numbered from 0; empty if it has none.
    #[must_use]
    pub fn home(&self, venue: usize) -> String {
        match self.homes {
            true => self.region(u32::try_from(venue).unwrap_or(0) + 1),
            false => String::new(),
        }
    }
}

/// A command of the operator. Commands do not wait for each other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedChange {
    /// When it is sent, in milliseconds after the venues were imported.
    pub at_ms: u64,
    /// The command.
    #[serde(flatten)]
    pub action: Action,
    /// A random number from which the details follow that the command leaves open.
    #[serde(default)]
    pub choice: u64,
}

/// What an operator does. A node that is `None` is chosen from the shard map of that moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "command", rename_all = "kebab-case")]
pub enum Action {
    /// Starts a node unless it has run before, and adds it. A node that has left keeps its directory.
    Add {
        /// The node.
        node: u32,
    },
    /// Lets nodes leave.
    Leave {
        /// The nodes.
        nodes: Vec<u32>,
    },
    /// Lets the leaving nodes stay.
    Stay,
    /// Moves a replica.
    Move {
        /// The shard.
        shard: u64,
        /// The node that loses its replica.
        from: Option<u32>,
        /// The node that gets one.
        to: Option<u32>,
        /// Even if zones or regions suffer.
        force: bool,
    },
    /// Cancels a job.
    Cancel {
        /// The job; `None` for any open one.
        job: Option<u64>,
    },
    /// Transfers the leadership of a shard.
    Lead {
        /// The shard.
        shard: u64,
        /// The next leader.
        node: Option<u32>,
    },
    /// Changes the settings.
    Set(Settings),
    /// Requests a round of the balancer.
    BalanceOnce,
}

impl Action {
    /// The name in histories and scenario files.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Action::Add { .. } => "add",
            Action::Leave { .. } => "leave",
            Action::Stay => "stay",
            Action::Move { .. } => "move",
            Action::Cancel { .. } => "cancel",
            Action::Lead { .. } => "lead",
            Action::Set(_) => "set",
            Action::BalanceOnce => "balance-once",
        }
    }

    fn nodes(&self) -> Vec<u32> {
        match self {
            Action::Add { node } => vec![*node],
            Action::Leave { nodes } => nodes.clone(),
            Action::Move { from, to, .. } => from.iter().chain(to).copied().collect(),
            Action::Lead { node, .. } => node.iter().copied().collect(),
            Action::Stay | Action::Cancel { .. } | Action::Set(_) | Action::BalanceOnce => Vec::new(),
        }
    }
}

/// Settings of the placement. Those that are `None` keep their value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// Shards must survive the loss of a region, not only of a zone.
    pub survive_region: Option<bool>,
    /// The balancer's mode for leaders.
    pub leaders: Option<Mode>,
    /// The balancer's mode for replicas.
    pub replicas: Option<Mode>,
    /// After this time the replicas of a silent node are replaced; 0 for never.
    pub repair_after_seconds: Option<u32>,
    /// After this time the balancer acts on an imbalance.
    pub imbalance_seconds: Option<u32>,
}

/// A mode of the balancer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// It does nothing.
    Off,
    /// It reports its plan.
    Advise,
    /// It acts.
    On,
}

/// A step of a job that can be observed from outside of the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Step {
    /// The meta group has stored the job.
    Planned,
    /// The shard has committed the new replica as a learner.
    LearnerAdded,
    /// Some chunks of a snapshot have reached the new replica.
    MidSnapshot,
    /// The learner has applied the log up to its own addition.
    CaughtUp,
    /// The shard has committed the joint configuration.
    Joint,
    /// The shard has committed the new voters.
    Uniform,
    /// The meta group has ended the job.
    Finished,
    /// The replica that is no longer needed has a tombstone on disk.
    Tombstone,
}

impl Step {
    /// All steps, in their order.
    pub const ALL: [Step; 8] = [
        Step::Planned,
        Step::LearnerAdded,
        Step::MidSnapshot,
        Step::CaughtUp,
        Step::Joint,
        Step::Uniform,
        Step::Finished,
        Step::Tombstone,
    ];

    /// Name of the count of interruptions after this step.
    #[must_use]
    pub fn counter(self) -> &'static str {
        match self {
            Step::Planned => "jobs interrupted: 1 planned",
            Step::LearnerAdded => "jobs interrupted: 2 learner added",
            Step::MidSnapshot => "jobs interrupted: 3 mid-snapshot",
            Step::CaughtUp => "jobs interrupted: 4 caught up",
            Step::Joint => "jobs interrupted: 5 joint configuration",
            Step::Uniform => "jobs interrupted: 6 uniform configuration",
            Step::Finished => "jobs interrupted: 7 finished",
            Step::Tombstone => "jobs interrupted: 8 tombstone",
        }
    }
}

/// The host that an interruption affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Victim {
    /// The leader of the job's shard.
    ShardLeader,
    /// The leader of the meta group.
    MetaLeader,
    /// The node that loses its replica.
    Source,
    /// The node that gets one.
    Target,
    /// A voter of the shard that was none of the above when the job began.
    Bystander,
    /// The operator, who has no process that could be killed or paused.
    Operator,
}

/// What an interruption does to its victim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// A fault. The other node of a pair is the meta group's leader, or the shard's if that is the victim.
    Fault(FaultKind),
    /// The operator cancels the job. The victim does not matter.
    Cancel,
    /// The operator makes the victim the shard's leader.
    Lead,
}

/// A fault that begins right after the next job has made a certain step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Interruption {
    /// From when it waits for the step, in milliseconds after the venues were imported.
    pub from_ms: u64,
    /// The step.
    pub after: Step,
    /// The affected host.
    pub victim: Victim,
    /// What happens to it.
    pub effect: Effect,
    /// How long a fault lasts, in milliseconds.
    pub lasts_ms: u64,
    /// Milliseconds between the step and the interruption.
    #[serde(default)]
    pub delay_ms: u64,
    /// A random number from which the details of a fault follow.
    #[serde(default)]
    pub choice: u64,
}

impl Elasticity {
    /// Checks a part of a scenario file whose cluster has `founders` nodes at first.
    ///
    /// # Errors
    /// The mistake.
    pub fn validate(&self, founders: u32) -> Result<(), String> {
        let nodes = founders.saturating_add(self.topology.spares);
        if nodes > MAX_NODES || self.map_followers > MAX_NODES {
            return Err(format!(
                "nodes with their spares, and `map_followers`, must be at most {MAX_NODES} each"
            ));
        }
        if !(1..=founders as usize).contains(&self.topology.replication) {
            return Err(format!("`replication` must be 1 to {founders}"));
        }
        if !self.changes.is_sorted_by_key(|change| change.at_ms) {
            return Err("`changes` must be in order of `at_ms`".to_owned());
        }
        for change in &self.changes {
            if let Some(node) = change.action.nodes().iter().find(|node| !(1..=nodes).contains(node)) {
                let (name, at_ms) = (change.action.name(), change.at_ms);
                return Err(format!(
                    "the command {name} at {at_ms} ms names node {node}, but there are {nodes} nodes"
                ));
            }
        }
        Ok(())
    }
}
