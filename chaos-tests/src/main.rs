//! The `rotunda-chaos` command: operators run it against a build before an upgrade, and audit saved histories with it.
//!
//! `command/` has one module for each subcommand; the library does the work. `check`, `run` and `simulate` exit with 0
//! if the cluster kept its guarantees, with 1 if it did not, and with 2 if no verdict is possible. `--help` of each
//! subcommand lists its exit codes.

mod command;

use std::process::ExitCode;

use clap::Parser as _;

// Simulations run the nodes' code, so this program uses the nodes' allocator.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    match command::Arguments::parse().command {
        command::Command::Check(arguments) => command::check::run(&arguments),
        command::Command::Run(arguments) => command::run::run(&arguments),
        command::Command::Simulator(command) => command.run(),
        command::Command::Mutants(arguments) => command::mutants::run(&arguments),
    }
}
