//! Options for simulating seeds: cluster size, duration and faults.

use std::time::Duration;

use clap::Args;
use rotunda_history::faults::{FAULT_KINDS, FaultKind};

use crate::plan::Plan;

/// Options for simulating seeds.
#[derive(Args, Clone, Debug)]
pub(crate) struct SeedOptions {
    /// Simulated minutes during which faults are injected.
    #[arg(long, default_value_t = 10, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1440))]
    minutes: u64,
    /// Number of nodes: 3, 5, 7 or 9.
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = parse_nodes)]
    nodes: u32,
    /// Number of shards.
    #[arg(long, default_value_t = 3, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=64))]
    shards: u64,
    /// Only these kinds of fault, separated by commas [default: all].
    #[arg(long, value_delimiter = ',', value_name = "FAULT", value_parser = parse_fault)]
    faults: Vec<FaultKind>,
}

impl SeedOptions {
    /// The kinds of fault to draw from.
    pub(crate) fn fault_kinds(&self) -> Vec<FaultKind> {
        if self.faults.is_empty() {
            FAULT_KINDS.to_vec()
        } else {
            self.faults.clone()
        }
    }

    /// The plan of a seed.
    pub(crate) fn plan(&self, seed: u64) -> Plan {
        let span = Duration::from_secs(self.minutes.saturating_mul(60));
        Plan::from_seed(seed, span, self.nodes, self.shards, &self.fault_kinds())
    }

    /// The flags that repeat a seed.
    pub(crate) fn flags(&self, seed: u64) -> Vec<String> {
        let mut flags = vec![
            format!("--seed={seed}"),
            format!("--minutes={}", self.minutes),
            format!("--nodes={}", self.nodes),
            format!("--shards={}", self.shards),
        ];
        if !self.faults.is_empty() {
            let names: Vec<&str> = self.faults.iter().map(|kind| kind.name()).collect();
            flags.push(format!("--faults={}", names.join(",")));
        }
        flags
    }
}

fn parse_nodes(text: &str) -> Result<u32, String> {
    text.parse()
        .ok()
        .filter(|nodes| *nodes >= 3 && nodes % 2 == 1 && *nodes <= 9)
        .ok_or_else(|| "expected 3, 5, 7 or 9".to_owned())
}

fn parse_fault(name: &str) -> Result<FaultKind, String> {
    FaultKind::from_name(name).ok_or_else(|| {
        let known: Vec<&str> = FAULT_KINDS.iter().map(|kind| kind.name()).collect();
        format!("no such fault; choose from: {}", known.join(", "))
    })
}
