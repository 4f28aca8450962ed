//! The result of one simulation, as the child process returns it.

use std::collections::BTreeMap;
use std::time::Duration;

use rotunda_history::invariants::Ruling;
use serde::{Deserialize, Serialize};

use crate::run::Outcome;

/// The result of one seed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub(crate) seed: u64,
    /// Digest of everything that happened. All runs of a seed must have the same one.
    pub(crate) trace: String,
    pub(crate) wall_ms: u64,
    /// Processor time, which does not depend on other processes on the machine.
    pub(crate) cpu_ms: u64,
    pub(crate) simulated_ms: u64,
    /// Number of injected faults, by kind.
    pub(crate) faults: BTreeMap<String, u64>,
    /// Further counts of what the run exercised, by name.
    pub(crate) counts: BTreeMap<String, u64>,
    /// The most steps that any visitor took.
    pub(crate) steps: u64,
    /// Violated invariants and their findings, with the events that led to each.
    pub(crate) violations: Vec<(String, Vec<String>)>,
    /// Why the run did not complete.
    pub(crate) stuck: Option<String>,
}

impl Summary {
    pub(crate) fn of(seed: u64, outcome: &Outcome, wall: Duration) -> Self {
        let violations = outcome
            .verdicts
            .iter()
            .filter(|verdict| verdict.ruling() == Ruling::Violated);
        let violations = violations.map(|verdict| {
            let findings = verdict.findings.iter().map(|finding| {
                let events: String = finding
                    .last_events
                    .iter()
                    .map(|event| format!("\n      {event}"))
                    .collect();
                let step = finding
                    .lines
                    .first()
                    .map(|line| format!("step {line}: "))
                    .unwrap_or_default();
                format!("{step}{}{events}", finding.text)
            });
            (format!("{}: {}", verdict.id, verdict.promise), findings.collect())
        });
        let alarm = outcome.alarm.clone();
        let alarm = alarm.map(|text| {
            (
                "alarm: the nodes find no damage of their own making".to_owned(),
                vec![text],
            )
        });
        let net = [
            ("frames carried", outcome.net.frames),
            ("frames lost", outcome.net.lost),
            ("calls that arrived twice", outcome.net.duplicated),
            ("connections broken", outcome.net.broken),
            ("snapshots sent", outcome.net.snapshots),
            ("nodes that ended themselves", outcome.crashes.len() as u64),
        ];
        let counts = outcome.counts.iter().map(|(name, count)| (*name, *count)).chain(net);
        Self {
            seed,
            trace: format!("{:016x}", outcome.trace),
            wall_ms: milliseconds(wall),
            cpu_ms: milliseconds(cpu_time()),
            simulated_ms: outcome.history.ended_ns() / 1_000_000,
            faults: outcome
                .faults
                .iter()
                .map(|(kind, count)| (kind.name().to_owned(), *count))
                .collect(),
            counts: counts.map(|(name, count)| (name.to_owned(), count)).collect(),
            steps: outcome.steps,
            violations: violations.chain(alarm).collect(),
            stuck: outcome.stuck.clone(),
        }
    }

    /// True if no invariant was violated and the cluster healed.
    pub(crate) fn is_sound(&self) -> bool {
        self.violations.is_empty() && self.stuck.is_none()
    }

    /// Ids of the violated invariants, such as `I3`; and `stuck` if the cluster did not heal.
    pub(crate) fn violated_invariants(&self) -> Vec<String> {
        let ids = self.violations.iter().map(|(invariant, _)| invariant);
        let ids = ids.map(|invariant| invariant.split(':').next().unwrap_or(invariant).to_owned());
        ids.chain(self.stuck.iter().map(|_| "stuck".to_owned())).collect()
    }
}

fn milliseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Processor time that this process has used.
fn cpu_time() -> Duration {
    nix::time::clock_gettime(nix::time::ClockId::CLOCK_PROCESS_CPUTIME_ID).map_or(Duration::ZERO, Duration::from)
}
