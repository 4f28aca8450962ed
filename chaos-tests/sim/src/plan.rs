//! The plan of a simulation: cluster size, visitors and faults, all drawn before the run. A plan comes from a seed, or
//! from a scenario file, which stores a plan, usually one that [`super::shrink`] has made smaller.

use std::path::Path;
use std::time::Duration;

use rotunda_history::faults::FaultKind;
use serde::{Deserialize, Serialize};

use super::cluster::ClusterSize;
use super::elastic::draw::draw;
use super::elastic::plan::{Elasticity, Topology};
use super::faults::{self, PlannedFault};
use super::rng::SeededRng;

/// Version of the scenario file format that this program reads and writes.
const FORMAT: u32 = 1;

/// In how many of a thousand plans replicas keep few log entries, so that a node that was down needs a snapshot.
const PURGE_EARLY_PER_MILLE: u32 = 500;

/// Read-only visitors in plans whose only faults are late responses. A late response does harm only if a read reaches
/// the old leader shortly after another node was elected. That is rare, so there are many readers. Other plans have one
/// read-only visitor.
const READERS_OF_LATE_ANSWERS: u32 = 12;

/// Number of visitors that buy orders. Plans whose only faults are late responses have none: the routers' commands
/// would write new log entries, which reveal that the late responses are outdated.
const BUYERS: u32 = 2;

/// Seeds that are a multiple of this have relays. Their polls make a simulation slower. Plans whose only faults are
/// late responses have none, for the same reason as they have no buyers.
const RELAYS_EVERY: u64 = 4;

/// Seeds that are a multiple of this have commerce: see [`Plan::commerce`].
const COMMERCE_EVERY: u64 = 3;

/// Seeds with commerce also have [`Plan::museum_rules`], except for the multiples of this.
const PLAIN_COMMERCE_EVERY: u64 = 9;

/// Number of buyers in a plan with commerce. They compete for few gift cards and promo codes.
const BUYERS_WITH_VOUCHERS: u32 = 4;

/// Odd seeds have changes of the cluster. So do the multiples of this, which have relays as well.
const CHANGES_WITH_RELAYS_EVERY: u64 = 8;

/// In how many of a thousand plans with changes replicas keep few log entries, so that a new replica needs a snapshot.
const PURGE_EARLY_WITH_CHANGES_PER_MILLE: u32 = 850;

/// Maximum number of relays in a scenario file.
const MAX_RELAYS: u32 = 9;

/// What to simulate. Its JSON form is the scenario file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// Version of the file format.
    pub format: u32,
    /// What the scenario shows, for human readers.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub about: String,
    /// All random choices derive from this seed.
    pub seed: u64,
    /// How long faults are injected, in milliseconds of simulated time.
    pub span_ms: u64,
    /// Size of the cluster.
    #[serde(flatten)]
    pub size: ClusterSize,
    /// The visitors and their steps.
    pub visits: Vec<VisitorPlan>,
    /// Number of relays. Their faults, and those of their receivers, derive from the seed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub relays: u32,
    /// The venues have sellers, several tax rates, price rules and goods. Buyers use gift cards, promo codes and
    /// counters, and staff change vouchers and catalogues.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub commerce: bool,
    /// The venues also have the rules of [`crate::museums::with_rules`], and visitors, gates and staff use them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub museum_rules: bool,
    /// Nodes that join and leave, an operator who moves replicas, and faults that interrupt the jobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub elasticity: Option<Elasticity>,
    /// The faults, in order of time.
    pub faults: Vec<PlannedFault>,
}

/// The steps of one visitor. In each step the visitor does one thing, such as a booking or a read, and then pauses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VisitorPlan {
    /// The visitor's number, from 0. Its choices derive from the seed and this number.
    pub visitor: u32,
    /// Ranges of steps that the visitor takes, each as its first step and the step after its last one.
    pub steps: Vec<(u64, u64)>,
    /// The visitor holds one booking and afterwards only reads it, with long pauses. After a pause a client still sends
    /// its query to the previous leader first, and late responses could make that node believe that it still leads.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_reads: bool,
    /// The visitor buys orders through routers, and pays them at the payment provider.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub buys_orders: bool,
    /// Staff at the visitor's gate let people in whose tickets are for another time. Scenario files without this field
    /// keep the requests with which they were recorded.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub waives: bool,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_zero(number: &u32) -> bool {
    *number == 0
}

fn kept_log_entries(purges_early: bool) -> u64 {
    if purges_early { 20 } else { 1_000_000 }
}

impl Plan {
    /// Draws the plan of a seed.
    #[must_use]
    pub fn from_seed(seed: u64, span: Duration, nodes: u32, shards: u64, kinds: &[FaultKind]) -> Self {
        let mut plan = Self::draw(seed, span, (nodes, shards), kinds, seed.is_multiple_of(COMMERCE_EVERY));
        plan.museum_rules = plan.commerce && !seed.is_multiple_of(PLAIN_COMMERCE_EVERY);
        let has_changes = !seed.is_multiple_of(2) || seed.is_multiple_of(CHANGES_WITH_RELAYS_EVERY);
        match has_changes && kinds != [FaultKind::LateAnswers] {
            true => plan.with_changes(kinds),
            false => plan,
        }
    }

    /// Adds [`Plan::elasticity`], and draws the faults again, so that they affect the spare nodes too.
    #[must_use]
    pub fn with_changes(mut self, kinds: &[FaultKind]) -> Self {
        let mut rng = SeededRng::stream(self.seed, "changes");
        self.size.keep_log_entries = kept_log_entries(rng.per_mille(PURGE_EARLY_WITH_CHANGES_PER_MILLE));
        let (elasticity, outages) = draw(rng, self.span_ms, self.size, kinds);
        let nodes = self.size.nodes + elasticity.topology.spares;
        self.faults = faults::schedule(SeededRng::stream(self.seed, "faults"), self.span(), nodes, kinds);
        self.faults.extend(outages);
        self.faults.sort_by_key(|fault| fault.at_ms);
        self.elasticity = Some(elasticity);
        self
    }

    /// The machines.
    #[must_use]
    pub fn topology(&self) -> Topology {
        self.elasticity
            .as_ref()
            .map(|changes| changes.topology)
            .unwrap_or_default()
    }

    /// Draws the plan of a seed, with or without [`Plan::commerce`], and without changes of the cluster.
    #[must_use]
    pub fn draw(seed: u64, span: Duration, (nodes, shards): (u32, u64), kinds: &[FaultKind], commerce: bool) -> Self {
        let mut rng = SeededRng::stream(seed, "plan");
        let keep_log_entries = kept_log_entries(rng.per_mille(PURGE_EARLY_PER_MILLE));
        let visitors = 3 + u32::try_from(rng.below(6)).unwrap_or(0);
        // A late response can only mislead a leader after another node was elected, so plans with only late responses
        // have quick elections. Other plans do not, since quick elections make the simulation several times slower.
        let late_answers = kinds == [FaultKind::LateAnswers];
        let readers = if late_answers { READERS_OF_LATE_ANSWERS } else { 1 };
        let commerce = commerce && !late_answers;
        let buyers = match (late_answers, commerce) {
            (true, _) => 0,
            (false, true) => BUYERS_WITH_VOUCHERS,
            (false, false) => BUYERS,
        };
        let has_relays = seed.is_multiple_of(RELAYS_EVERY) && !late_answers;
        let relays = 2 + u32::from(SeededRng::stream(seed, "relays").per_mille(500));
        Self {
            format: FORMAT,
            about: String::new(),
            seed,
            span_ms: u64::try_from(span.as_millis()).unwrap_or(u64::MAX),
            size: ClusterSize {
                nodes,
                shards,
                keep_log_entries,
                quick_elections: late_answers,
            },
            visits: (0..visitors + readers + buyers)
                .map(|visitor| VisitorPlan {
                    visitor,
                    steps: vec![(0, u64::MAX)],
                    only_reads: (visitors..visitors + readers).contains(&visitor),
                    buys_orders: visitor >= visitors + readers,
                    waives: visitor < visitors && !late_answers,
                })
                .collect(),
            relays: if has_relays { relays } else { 0 },
            commerce,
            museum_rules: false,
            elasticity: None,
            faults: faults::schedule(SeededRng::stream(seed, "faults"), span, nodes, kinds),
        }
    }

    /// How long faults are injected.
    #[must_use]
    pub fn span(&self) -> Duration {
        Duration::from_millis(self.span_ms)
    }

    /// Reads a scenario file.
    ///
    /// # Errors
    /// If the file cannot be read or is no valid scenario, with the reason.
    pub fn read(path: &Path) -> Result<Self, String> {
        let with_path = |error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
        let text = std::fs::read_to_string(path).map_err(|error| with_path(&error))?;
        let plan: Self = serde_json::from_str(&text).map_err(|error| with_path(&error))?;
        plan.validate().map_err(|error| with_path(&error))?;
        Ok(plan)
    }

    /// Writes the plan as a scenario file.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(&self, path: &Path) -> std::io::Result<()> {
        let text = serde_json::to_string_pretty(self).map_err(std::io::Error::other)?;
        std::fs::write(path, text + "\n")
    }

    fn validate(&self) -> Result<(), String> {
        if self.format != FORMAT {
            return Err(format!(
                "unknown format {}; this program reads format {FORMAT}",
                self.format
            ));
        }
        if !(3..=9).contains(&self.size.nodes) || self.size.nodes.is_multiple_of(2) {
            return Err(format!("`nodes` must be 3, 5, 7 or 9, not {}", self.size.nodes));
        }
        if !(1..=64).contains(&self.size.shards) {
            return Err(format!("`shards` must be 1 to 64, not {}", self.size.shards));
        }
        if self.relays > MAX_RELAYS {
            return Err(format!("`relays` must be 0 to {MAX_RELAYS}, not {}", self.relays));
        }
        if let Some(elasticity) = &self.elasticity {
            elasticity.validate(self.size.nodes)?;
        }
        let nodes = self.size.nodes + self.topology().spares;
        let is_unknown_node = |node| node < 1 || node > nodes;
        match self
            .faults
            .iter()
            .find(|fault| is_unknown_node(fault.node) || is_unknown_node(fault.other))
        {
            Some(fault) => Err(format!(
                "the fault {} at {} ms affects node {} or {}, but there are {nodes} nodes",
                fault.kind, fault.at_ms, fault.node, fault.other
            )),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use rotunda_history::faults::FAULT_KINDS;

    use super::*;

    #[test]
    fn a_seed_always_gives_the_same_plan_and_a_scenario_file_preserves_it() {
        let of = |seed| Plan::from_seed(seed, Duration::from_secs(300), 5, 3, &FAULT_KINDS);
        assert_eq!(of(7), of(7));
        assert_ne!(of(7).faults, of(8).faults);
        assert!(!of(7).faults.is_empty());
        assert!(
            of(7)
                .elasticity
                .is_some_and(|changes| !changes.interruptions.is_empty())
        );
        let file = tempfile::NamedTempFile::new().unwrap();
        of(7).write(file.path()).unwrap();
        assert_eq!(Plan::read(file.path()).unwrap(), of(7));
    }

    #[test]
    fn fault_names_of_older_versions_still_work() {
        for (old, kind) in [
            ("one-way", FaultKind::OneWayOut),
            ("slow-link", FaultKind::LowBandwidth),
        ] {
            assert_eq!(FaultKind::from_name(old), Some(kind));
            assert_eq!(serde_json::from_value::<FaultKind>(old.into()).unwrap(), kind);
        }
    }

    #[test]
    fn the_error_for_an_invalid_scenario_file_names_the_mistake() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut plan = Plan::from_seed(6, Duration::from_secs(300), 3, 3, &[FaultKind::Kill]);
        plan.faults[0].node = 4;
        plan.write(file.path()).unwrap();
        let error = Plan::read(file.path()).unwrap_err();
        assert!(error.contains("kill at") && error.contains("there are 3"), "{error}");
        std::fs::write(file.path(), "{").unwrap();
        assert!(Plan::read(file.path()).unwrap_err().contains("line 1"));
    }
}
