//! The simulator's subcommands, one module each, with their arguments. The programs `rotunda-sim` and `rotunda-chaos`
//! both offer them. A simulation runs in a child process, which is the same program with the subcommand `simulate`.

pub mod scale;
pub mod shrink;
pub mod simulate;

use std::process::ExitCode;

use clap::{Subcommand, ValueEnum};

// No doc comment: clap would show it as the description of a program that includes these subcommands.
#[expect(missing_docs, reason = "see the module")]
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Simulate whole clusters with random faults, and check the invariants.
    Simulate(simulate::SimulateArguments),
    /// Simulate a cluster that grows to 100 nodes, and measure how fast its shard map spreads.
    Scale(scale::ScaleArguments),
    /// Find the smallest scenario that still fails like a given seed.
    Shrink(shrink::ShrinkArguments),
}

impl Command {
    /// Runs the subcommand and prints its results.
    #[must_use]
    pub fn run(&self) -> ExitCode {
        match self {
            Command::Simulate(arguments) => simulate::run(arguments),
            Command::Scale(arguments) => scale::run(arguments),
            Command::Shrink(arguments) => shrink::run(arguments),
        }
    }
}

/// The values of `--output`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Output {
    /// Tables for people.
    Table,
    /// JSON for programs.
    Json,
}
