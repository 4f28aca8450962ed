//! The subcommands of `rotunda-chaos`, one module each, with their arguments. Those of the simulator are in
//! [`rotunda_sim::command`].

pub(crate) mod check;
pub(crate) mod mutants;
pub(crate) mod run;
mod run_table;
mod table;
mod verdicts;

use clap::{Parser, Subcommand};

const EXIT_CODES: &str = "\
Exit codes:
  0  sound: no invariant was violated; undecided and untested invariants are listed
  1  violated: the findings show what happened, where, and the events before it
  2  no verdict: unreadable input or wrong usage

The default output is for people; use `--output json` for programs. NO_COLOR turns colours off.";

/// Break Rotunda clusters, simulated or real, and check that they kept their guarantees.
#[derive(Debug, Parser)]
#[command(name = "rotunda-chaos", version, after_help = EXIT_CODES)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Check a saved history against every invariant.
    Check(check::CheckArguments),
    /// Start a cluster of real processes, inject faults, and check the invariants.
    Run(run::RunArguments),
    #[command(flatten)]
    Simulator(rotunda_sim::command::Command),
    /// Test the simulator: turn on seeded bugs, one at a time, and check that it finds each.
    Mutants(mutants::MutantsArguments),
}
