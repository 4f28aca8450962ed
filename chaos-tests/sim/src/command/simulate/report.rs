//! Prints the results of many simulations: what they exercised, what was violated, and how to repeat it.

use std::collections::BTreeMap;
use std::time::Duration;

use comfy_table::Table;
use comfy_table::presets::UTF8_FULL_CONDENSED;
use rotunda_history::faults::FaultKind;

use super::SimulateArguments;
use super::summary::Summary;

/// The results of all seeds.
pub(super) struct Report {
    /// The result of each seed.
    pub(super) summaries: BTreeMap<u64, Summary>,
    /// Seeds whose process gave no result.
    pub(super) without_result: Vec<(u64, String)>,
    /// Seeds whose two runs gave different traces.
    pub(super) not_repeatable: Vec<(u64, String, String)>,
    /// Number of seeds that ran twice.
    pub(super) reruns: u64,
    /// Requested kinds of fault that never took effect.
    pub(super) missing: Vec<FaultKind>,
    pub(super) wall: Duration,
}

impl Report {
    pub(super) fn is_sound(&self) -> bool {
        self.summaries.values().all(Summary::is_sound)
            && self.without_result.is_empty()
            && self.not_repeatable.is_empty()
            && self.missing.is_empty()
    }

    fn sums(&self, of: impl Fn(&Summary) -> &BTreeMap<String, u64>) -> BTreeMap<String, u64> {
        let mut sums = BTreeMap::new();
        for summary in self.summaries.values() {
            for (name, count) in of(summary) {
                *sums.entry(name.clone()).or_default() += count;
            }
        }
        sums
    }

    pub(super) fn print(&self, arguments: &SimulateArguments) {
        let mut table = Table::new();
        table.load_style(UTF8_FULL_CONDENSED).set_header(["exercised", "times"]);
        for (name, count) in self.sums(|summary| &summary.faults) {
            table.add_row([format!("fault: {name}"), count.to_string()]);
        }
        for (name, count) in self.sums(|summary| &summary.counts) {
            table.add_row([name, count.to_string()]);
        }
        println!("{table}");
        let simulated: u64 = self.summaries.values().map(|summary| summary.simulated_ms).sum();
        let busy: u64 = self.summaries.values().map(|summary| summary.cpu_ms).sum();
        println!(
            "{} runs, {:.1} simulated hours in {:.1} s: {:.0} times real time per core; {} seeds run twice, {} with different results",
            self.summaries.len(),
            seconds(simulated) / 3_600.0,
            self.wall.as_secs_f64(),
            seconds(simulated) / seconds(busy.max(1)),
            self.reruns,
            self.not_repeatable.len(),
        );
        for (seed, summary) in self.summaries.iter().filter(|(_, summary)| !summary.is_sound()) {
            println!("\nseed {seed}");
            if let Some(stuck) = &summary.stuck {
                println!("  stuck: {stuck}");
            }
            for (invariant, findings) in &summary.violations {
                println!("  {invariant}");
                for finding in findings {
                    println!("    {finding}");
                }
            }
            let flags = arguments.flags(*seed).join(" ");
            println!("  again:   rotunda-chaos simulate {flags} --history seed-{seed}.jsonl");
            println!("  smaller: rotunda-chaos shrink {flags} --out seed-{seed}.json");
        }
        for (seed, why) in &self.without_result {
            println!(
                "\nseed {seed}: {why}\n  again: rotunda-chaos simulate {}",
                arguments.flags(*seed).join(" ")
            );
        }
        for (seed, one, other) in &self.not_repeatable {
            println!("\nseed {seed} is not repeatable: {one}, then {other}");
        }
        for kind in &self.missing {
            println!("\nthe fault {kind} never took effect: simulate more seeds or more --minutes");
        }
        println!("\n{}", if self.is_sound() { "sound" } else { "NOT SOUND" });
    }

    pub(super) fn print_json(&self) {
        let missing: Vec<&str> = self.missing.iter().map(|kind| kind.name()).collect();
        let report = serde_json::json!({
            "sound": self.is_sound(),
            "seeds": self.summaries,
            "broken": self.without_result,
            "not_repeatable": self.not_repeatable,
            "run_twice": self.reruns,
            "missing_faults": missing,
            "wall_seconds": self.wall.as_secs_f64(),
        });
        println!("{report:#}");
    }
}

#[expect(clippy::cast_precision_loss, reason = "for people")]
fn seconds(milliseconds: u64) -> f64 {
    milliseconds as f64 / 1_000.0
}
