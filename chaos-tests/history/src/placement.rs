//! The lines of a history about replicas that come and go: what the shard map listed, what the groups' logs and the
//! nodes' disks contained, and the jobs. Group 0 is the meta group. The lines are in the order of their events.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

/// An event with its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlacementLine {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// What happened.
    #[serde(flatten)]
    pub event: Event,
    /// Time of the event.
    pub at_ns: u64,
}

/// What happened to a replica, a group or a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum Event {
    /// The shard map began to list a replica.
    Listed(Replica),
    /// The shard map ceased to list a replica.
    Unlisted(Replica),
    /// A node has synced the creation of a replica.
    Created(Replica),
    /// A node has synced the deletion of a replica.
    Deleted(Replica),
    /// A group has committed a configuration.
    Members(Members),
    /// A replica has committed the first entry of a term.
    Leader(Replica),
    /// The meta group has stored a job.
    JobOpened(Job),
    /// The meta group has ended a job.
    JobEnded {
        /// The job's id.
        job: u64,
        /// How it ended.
        outcome: JobOutcome,
    },
    /// An operator's request has returned.
    Request(Request),
    /// The cluster at the end of the run.
    Final(FinalPlacement),
}

/// A replica of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Replica {
    /// The group.
    pub group: u64,
    /// The replica's id.
    pub replica: u64,
    /// Its node.
    pub node: u32,
}

impl fmt::Display for Replica {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "replica {} of group {} on node {}",
            self.replica, self.group, self.node
        )
    }
}

/// A configuration of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The group.
    pub group: u64,
    /// The ids of the voters: one set, or two in a joint configuration.
    pub voters: Vec<BTreeSet<u64>>,
    /// The ids of the learners.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub learners: BTreeSet<u64>,
}

impl Members {
    /// Whether a replica is in any set of voters.
    #[must_use]
    pub fn votes(&self, replica: u64) -> bool {
        self.voters.iter().any(|voters| voters.contains(&replica))
    }

    /// The ids of voters and learners.
    #[must_use]
    pub fn all(&self) -> BTreeSet<u64> {
        self.voters.iter().flatten().chain(&self.learners).copied().collect()
    }
}

/// A job that changes the replicas of a shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Job {
    /// The job's id.
    pub job: u64,
    /// The shard.
    pub shard: u64,
    /// Why it was started, such as `operator` or `repair`.
    pub reason: String,
    /// The replica that it removes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<Replica>,
    /// The replica that it adds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<Replica>,
}

/// How a job ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JobOutcome {
    /// The voters have changed.
    Done,
    /// The voters are as they were.
    Cancelled,
    /// An operator has removed one of its nodes, which was dead. This says nothing about the voters.
    Overtaken,
}

/// A request of an operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// The command, such as `move` or `leave`.
    pub command: String,
    /// The id of the job that a `move` has returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<u64>,
    /// The refusal or the failure, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// The shard map and the disks at the end of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalPlacement {
    /// Shards must survive the loss of a region, not only of a zone.
    #[serde(default)]
    pub survive_region: bool,
    /// A round of the balancer that an operator has requested is not complete.
    #[serde(default)]
    pub balancing_once: bool,
    /// The members of the cluster.
    pub nodes: Vec<FinalNode>,
    /// The shards.
    pub shards: Vec<FinalShard>,
    /// The replicas that the map lists, also those of the meta group.
    pub listed: Vec<Replica>,
    /// The groups of which a node has anything on its disk. Nodes that were removed count, damaged ones do not.
    pub stored: Vec<Stored>,
}

/// A member of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalNode {
    /// Its id.
    pub node: u32,
    /// Its region; empty for none.
    #[serde(default)]
    pub region: String,
    /// Its zone; empty if it is a zone of its own.
    #[serde(default)]
    pub zone: String,
    /// It should leave the cluster.
    #[serde(default)]
    pub leaving: bool,
    /// It should vote in the meta group.
    #[serde(default)]
    pub meta_voter: bool,
}

/// What a shard's placement should be.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalShard {
    /// Its id.
    pub shard: u64,
    /// The number of replicas that it should have.
    pub wanted: usize,
    /// The region of most of its venues; empty for none.
    #[serde(default)]
    pub home: String,
}

/// What a node has of a group on its disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stored {
    /// The node.
    pub node: u32,
    /// The group.
    pub group: u64,
    /// The id of its replica; `None` if there are only remains.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replica: Option<u64>,
    /// There are log entries, or a vote.
    pub log: bool,
    /// There are rows.
    pub rows: bool,
}

/// The line with the cluster at the end of the run, if there is one.
#[must_use]
pub fn final_placement(lines: &[PlacementLine]) -> Option<(&PlacementLine, &FinalPlacement)> {
    lines.iter().rev().find_map(|line| match &line.event {
        Event::Final(end) => Some((line, end)),
        _ => None,
    })
}
