//! `rotunda-chaos shrink`: removes faults, visitors and time from a failing scenario as long as it still violates one
//! of the same invariants, and saves the smallest scenario found.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use indicatif::ProgressBar;

use super::simulate::{SeedOptions, Summary, cores, run_in_child};
use crate::plan::Plan;
use crate::shrink::{Trial, shrink};

/// The arguments of `shrink`.
#[derive(Args, Debug)]
#[command(after_help = "\
Examples:
  rotunda-chaos shrink --seed 17 --minutes 10 --out chaos-tests/scenarios/what-it-is.json
  rotunda-chaos simulate --scenario chaos-tests/scenarios/what-it-is.json

`make test` runs the scenarios in chaos-tests/scenarios, which must be sound: commit the file together with the fix.

Exit codes: 0 scenario saved, 1 the seed is sound, 2 wrong usage.")]
pub struct ShrinkArguments {
    /// The failing seed.
    #[arg(long, value_name = "N", required_unless_present = "scenario")]
    seed: Option<u64>,
    /// A failing scenario to make smaller.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["seed", "minutes", "nodes", "shards", "faults"])]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    seed_options: SeedOptions,
    /// File for the result.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Time limit in seconds; the smallest scenario found by then is saved.
    #[arg(long, default_value_t = 600, value_name = "SECONDS")]
    budget: u64,
    /// Number of parallel simulations [default: number of cores].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
}

/// Runs the command.
pub(crate) fn run(arguments: &ShrinkArguments) -> ExitCode {
    match smaller(arguments) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::from(1),
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(2)
        }
    }
}

/// Shrinks the scenario and saves the result. Returns false if there is nothing to shrink, because the scenario is
/// sound.
fn smaller(arguments: &ShrinkArguments) -> Result<bool, String> {
    let plan = match (&arguments.scenario, arguments.seed) {
        (Some(path), _) => Plan::read(path)?,
        (None, Some(seed)) => arguments.seed_options.plan(seed),
        (None, None) => return Err("choose what to shrink: --seed N or --scenario FILE".to_owned()),
    };
    let mut trials = Trials {
        dir: tempfile::tempdir().map_err(|error| error.to_string())?,
        until: Instant::now() + Duration::from_secs(arguments.budget),
        jobs: arguments.jobs.unwrap_or_else(cores).max(1),
        violations: Vec::new(),
        tried: 0,
        bar: ProgressBar::new_spinner(),
    };
    trials.violations = trials.run(&plan)?.violated_invariants();
    if trials.violations.is_empty() {
        println!("seed {} is sound, so there is nothing to shrink", plan.seed);
        return Ok(false);
    }
    let mut small = shrink(plan.clone(), &mut trials);
    small.about = format!(
        "Found with seed {}. Violates: {}.",
        plan.seed,
        trials.violations.join(", ")
    );
    trials.bar.finish_and_clear();
    small
        .write(&arguments.out)
        .map_err(|error| format!("{}: {error}", arguments.out.display()))?;
    println!(
        "{} of {} faults, {} of {} visitors, {} of {} simulated seconds are left after {} simulations: {}\n  again: \
         rotunda-chaos simulate --scenario {}",
        small.faults.len(),
        plan.faults.len(),
        small.visits.len(),
        plan.visits.len(),
        small.span_ms / 1_000,
        plan.span_ms / 1_000,
        trials.tried,
        trials.violations.join(", "),
        arguments.out.display(),
    );
    Ok(true)
}

/// Runs candidate plans in child processes, several in parallel.
struct Trials {
    dir: tempfile::TempDir,
    /// When the time limit is reached.
    until: Instant,
    jobs: usize,
    /// Invariants that the original plan violates. A candidate fails if it violates one of them.
    violations: Vec<String>,
    /// Number of simulations so far.
    tried: usize,
    bar: ProgressBar,
}

impl Trials {
    fn run(&self, plan: &Plan) -> Result<Summary, String> {
        let file = tempfile::NamedTempFile::new_in(self.dir.path()).map_err(|error| error.to_string())?;
        plan.write(file.path()).map_err(|error| error.to_string())?;
        run_in_child(&[format!("--scenario={}", file.path().display())])
    }

    fn fails(&self, plan: &Plan) -> bool {
        self.run(plan).is_ok_and(|summary| {
            let violations = summary.violated_invariants();
            violations.iter().any(|promise| self.violations.contains(promise))
        })
    }
}

impl Trial for Trials {
    fn first_that_fails(&mut self, candidates: &[Plan]) -> Option<usize> {
        for (batch, plans) in candidates.chunks(self.jobs).enumerate() {
            if Instant::now() >= self.until {
                return None;
            }
            self.tried += plans.len();
            self.bar.set_message(format!("{} simulations", self.tried));
            self.bar.tick();
            let this = &*self;
            let fail: Vec<bool> = std::thread::scope(|threads| {
                let running: Vec<_> = plans
                    .iter()
                    .map(|plan| threads.spawn(move || this.fails(plan)))
                    .collect();
                running.into_iter().map(|run| run.join().unwrap_or(false)).collect()
            });
            if let Some(found) = fail.iter().position(|fails| *fails) {
                return Some(batch * self.jobs + found);
            }
        }
        None
    }

    fn steps_taken(&mut self, plan: &Plan) -> u64 {
        let steps = self.run(plan).ok().map(|summary| summary.steps);
        steps.unwrap_or(u64::MAX)
    }
}
