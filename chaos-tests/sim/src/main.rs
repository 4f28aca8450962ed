//! The program `rotunda-sim`: the subcommands `simulate`, `scale` and `shrink` of `rotunda-chaos`, without the harness
//! for real processes. An optimised build for long runs therefore compiles only the crates that a simulation needs.

use std::process::ExitCode;

use clap::Parser;
use rotunda_sim::command::Command;

// Simulations run the nodes' code, so this program uses the nodes' allocator.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Simulate Rotunda clusters with faults, and check that they kept their guarantees.
#[derive(Debug, Parser)]
#[command(name = "rotunda-sim", version)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

fn main() -> ExitCode {
    Arguments::parse().command.run()
}
