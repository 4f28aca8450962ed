//! Runs each simulation in a child process. Hash keys, the allocator and counters belong to the whole process; in a new
//! process they are the same every time, so a seed always gives the same run.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use super::summary::Summary;
use crate::counters::CounterRecorder;
use crate::plan::Plan;
use crate::run::simulate;

/// Simulates in a child process and returns its result. `flags` choose the seed or scenario.
pub(crate) fn run_in_child(flags: &[String]) -> Result<Summary, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let mut command = Command::new(program);
    command.arg("simulate").args(flags).arg("--child").stdin(Stdio::null());
    let output = command.output().map_err(|error| error.to_string())?;
    serde_json::from_slice(&output.stdout).map_err(|_| {
        let stderr = String::from_utf8_lossy(&output.stderr);
        format!(
            "the simulation's process ended with {}: {}",
            output.status,
            stderr.trim()
        )
    })
}

/// Turns on the seeded bug named by `ROTUNDA_MUTANT`, so that `shrink` can make a scenario that reveals the bug.
#[cfg(feature = "mutants")]
fn switch_on_seeded_bug() -> Result<(), String> {
    use rotunda_mutant::{Mutant, switch_on};
    let Ok(name) = std::env::var("ROTUNDA_MUTANT") else {
        return Ok(());
    };
    let mutant = Mutant::from_name(&name).ok_or_else(|| format!("ROTUNDA_MUTANT: no seeded bug is called {name}"))?;
    switch_on(mutant)
        .then_some(())
        .ok_or_else(|| "another bug is on".to_owned())
}

/// This build has no seeded bugs, so it refuses to run as if it had one.
#[cfg(not(feature = "mutants"))]
fn switch_on_seeded_bug() -> Result<(), String> {
    match std::env::var("ROTUNDA_MUTANT") {
        Ok(_) => Err("ROTUNDA_MUTANT is set, and this build has no seeded bugs: see `make mutants`".to_owned()),
        Err(_) => Ok(()),
    }
}

/// Simulates a plan in this process, and prints the result as a line of JSON.
pub(super) fn run_and_print(plan: &Plan, history: Option<&Path>) -> Result<(), String> {
    switch_on_seeded_bug()?;
    let counters = CounterRecorder::install().map_err(|error| error.to_string())?;
    let begun = Instant::now();
    let outcome = simulate(plan, Some(&counters));
    if let Some(path) = history {
        let with_path = |error: std::io::Error| format!("{}: {error}", path.display());
        let file = std::fs::File::create(path).map_err(with_path)?;
        outcome
            .history
            .write(std::io::BufWriter::new(file))
            .map_err(with_path)?;
    }
    let line = serde_json::to_string(&Summary::of(plan.seed, &outcome, begun.elapsed()));
    println!("{}", line.map_err(|error| error.to_string())?);
    Ok(())
}
