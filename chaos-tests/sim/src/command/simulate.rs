//! `rotunda-chaos simulate`: simulates seeds in parallel, each in a process of its own. The report shows what the runs
//! exercised and, for each failing seed, the violations and the commands that repeat it.

mod child;
mod log;
mod report;
mod seed_options;
mod summary;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Mutex, mpsc};
use std::time::Instant;

use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use rotunda_history::faults::FaultKind;

use crate::plan::Plan;

pub(crate) use self::child::run_in_child;
use self::report::Report;
pub(crate) use self::seed_options::SeedOptions;
pub(crate) use self::summary::Summary;
use super::Output;

/// Percentage of seeds that run twice, to check that both runs give the same trace, a digest of everything that
/// happened.
const RERUN_PERCENT: u64 = 5;

/// Maximum number of results that are not counted yet. When it is reached, no further simulation starts.
const SUMMARIES_WAITING: usize = 16;

/// The arguments of `simulate`.
#[derive(Args, Debug)]
#[command(after_help = "\
Examples:
  rotunda-chaos simulate --seeds 1..200
  rotunda-chaos simulate --seed 17 --minutes 10 --history seed-17.jsonl
  rotunda-chaos check seed-17.jsonl --html seed-17.html
  rotunda-chaos simulate --seed 17 --minutes 10 --log seed-17.log --log-filter info,openraft=debug
  rotunda-chaos simulate --scenario chaos-tests/scenarios/some.json

Exit codes: 0 sound, 1 violated, not repeatable, or a requested fault never took effect, 2 wrong usage.")]
pub struct SimulateArguments {
    /// A single seed.
    #[arg(long, value_name = "N", group = "which", required_unless_present_any = ["seeds", "scenario"])]
    seed: Option<u64>,
    /// A range of seeds, both ends included.
    #[arg(long, value_name = "A..B", value_parser = range, group = "which")]
    seeds: Option<(u64, u64)>,
    /// A scenario file, as `rotunda-chaos shrink` writes it. It defines the cluster, the duration and the faults.
    #[arg(long, value_name = "FILE", group = "which", conflicts_with_all = ["minutes", "nodes", "shards", "faults"])]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    seed_options: SeedOptions,
    /// Number of parallel simulations [default: number of cores].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Save the history, for `rotunda-chaos check`. Only with one seed or scenario.
    #[arg(long, value_name = "FILE", conflicts_with = "seeds")]
    history: Option<PathBuf>,
    /// Save the nodes' logs, with simulated time. Only with one seed or scenario.
    #[arg(long, value_name = "FILE", conflicts_with = "seeds")]
    log: Option<PathBuf>,
    /// Log level, or levels by module, as for `rotunda-node --log`.
    #[arg(long, value_name = "FILTER", default_value = "info", requires = "log")]
    log_filter: String,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
    /// Simulate in this process and print the result as a line of JSON.
    #[arg(long, hide = true)]
    child: bool,
}

/// Parses a range such as `1..200`, both ends included.
///
/// # Errors
/// If the text is no such range.
pub fn range(text: &str) -> Result<(u64, u64), String> {
    let parsed = text.split_once("..").and_then(|(from, to)| {
        let to = to.strip_prefix('=').unwrap_or(to);
        Some((from.parse().ok()?, to.parse().ok()?))
    });
    parsed
        .filter(|(from, to)| from <= to)
        .ok_or_else(|| "expected a range such as 1..200".to_owned())
}

impl SimulateArguments {
    /// The flags that repeat a seed or the scenario.
    fn flags(&self, seed: u64) -> Vec<String> {
        match &self.scenario {
            Some(path) => vec![format!("--scenario={}", path.display())],
            None => self.seed_options.flags(seed),
        }
    }

    /// The flags that save the history and the logs.
    fn output_flags(&self) -> Vec<String> {
        let history = self.history.iter().map(|path| format!("--history={}", path.display()));
        let log = self.log.iter().flat_map(|path| {
            let filter = format!("--log-filter={}", self.log_filter);
            [format!("--log={}", path.display()), filter]
        });
        history.chain(log).collect()
    }

    /// The first seed and the last.
    fn seeds(&self) -> Result<(u64, u64), String> {
        match (&self.scenario, self.seed, self.seeds) {
            (Some(path), _, _) => Plan::read(path).map(|plan| (plan.seed, plan.seed)),
            (None, Some(seed), _) => Ok((seed, seed)),
            (None, None, Some(seeds)) => Ok(seeds),
            (None, None, None) => {
                Err("choose what to simulate: --seed 1, --seeds 1..200 or --scenario FILE".to_owned())
            }
        }
    }

    /// The kinds of fault that must take effect in at least one run.
    fn fault_kinds(&self) -> Vec<FaultKind> {
        match &self.scenario {
            Some(_) => Vec::new(),
            None => self.seed_options.fault_kinds(),
        }
    }
}

/// Runs the command.
pub(crate) fn run(arguments: &SimulateArguments) -> ExitCode {
    let ran = if arguments.child {
        run_child(arguments).map(|()| true)
    } else {
        arguments.seeds().map(|(from, to)| run_seeds(arguments, from, to))
    };
    match ran {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::from(1),
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(2)
        }
    }
}

fn run_child(arguments: &SimulateArguments) -> Result<(), String> {
    let plan = match &arguments.scenario {
        Some(path) => Plan::read(path)?,
        None => arguments.seed_options.plan(arguments.seeds()?.0),
    };
    if let Some(path) = &arguments.log {
        log::save(path, &arguments.log_filter)?;
    }
    child::run_and_print(&plan, arguments.history.as_deref())
}

/// Simulates all seeds and prints the report. Returns true if all runs were sound.
fn run_seeds(arguments: &SimulateArguments, from: u64, to: u64) -> bool {
    let jobs = arguments.jobs.unwrap_or_else(cores);
    let every = (100 / RERUN_PERCENT).max(1);
    let rerun_seeds = (from..=to).step_by(usize::try_from(every).unwrap_or(1));
    // The first seed and then every twentieth run a second time. Both runs may be active at the same time, so only one
    // of them writes the output files.
    let mut queue: Vec<(u64, Vec<String>)> = (from..=to).rev().map(|seed| (seed, arguments.output_flags())).collect();
    queue.extend(rerun_seeds.map(|seed| (seed, Vec::new())));
    let bar = progress(queue.len() as u64);
    let begun = Instant::now();
    let queue = Mutex::new(queue);
    let (sender, receiver) = mpsc::sync_channel(SUMMARIES_WAITING);
    let mut summaries: BTreeMap<u64, Summary> = BTreeMap::new();
    let (mut without_result, mut not_repeatable, mut reruns) = (Vec::new(), Vec::new(), 0_u64);
    std::thread::scope(|threads| {
        for _ in 0..jobs.max(1) {
            let (queue, sender) = (&queue, sender.clone());
            threads.spawn(move || {
                while let Some((seed, output_flags)) = queue.lock().ok().and_then(|mut queue| queue.pop()) {
                    let mut flags = arguments.flags(seed);
                    flags.extend(output_flags);
                    let _ = sender.send((seed, run_in_child(&flags)));
                }
            });
        }
        drop(sender);
        for (seed, summary) in receiver {
            bar.inc(1);
            match (summary, summaries.get(&seed)) {
                (Err(why), _) => without_result.push((seed, why)),
                (Ok(found), Some(first)) => {
                    reruns += 1;
                    if first.trace != found.trace {
                        not_repeatable.push((seed, first.trace.clone(), found.trace));
                    }
                }
                (Ok(found), None) => {
                    if !found.is_sound() {
                        bar.println(format!("seed {seed}: violated"));
                    }
                    summaries.insert(seed, found);
                }
            }
        }
    });
    bar.finish_and_clear();
    let report = Report {
        missing: faults_without_effect(&arguments.fault_kinds(), &summaries),
        summaries,
        without_result,
        not_repeatable,
        reruns,
        wall: begun.elapsed(),
    };
    match arguments.output {
        Output::Table => report.print(arguments),
        Output::Json => report.print_json(),
    }
    report.is_sound()
}

/// Number of simulations to run in parallel.
#[must_use]
pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get)
}

fn progress(seeds: u64) -> ProgressBar {
    let bar = ProgressBar::new(seeds);
    if let Ok(style) = ProgressStyle::with_template("{bar:40} {pos}/{len} runs, {eta} to go") {
        bar.set_style(style);
    }
    bar
}

/// The requested kinds of fault that never took effect: never injected, or injected without effect.
fn faults_without_effect(requested: &[FaultKind], summaries: &BTreeMap<u64, Summary>) -> Vec<FaultKind> {
    let happened = |of: fn(&Summary) -> &BTreeMap<String, u64>| -> BTreeSet<&str> {
        let counts = summaries.values().flat_map(of);
        counts
            .filter(|(_, count)| **count > 0)
            .map(|(name, _)| name.as_str())
            .collect()
    };
    let (injected, effective) = (happened(|summary| &summary.faults), happened(|summary| &summary.counts));
    let is_missing = |kind: &FaultKind| {
        !injected.contains(kind.name()) || kind.effect_counter().is_some_and(|count| !effective.contains(count))
    };
    requested.iter().copied().filter(is_missing).collect()
}
