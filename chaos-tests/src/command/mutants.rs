//! `rotunda-chaos mutants`: turns on the bugs that are seeded in the product, one at a time, and simulates random seeds
//! until an invariant is violated. The report names the invariant, the seed, and the time that the search took. Each
//! seed that finds a bug is repeated without the bug. That run has to be sound; otherwise the finding does not count.
//!
//! Only builds with the feature `mutants` contain the bugs. Other builds print how to create one.

use clap::Args;
use rotunda_sim::command::Output;

#[cfg(feature = "mutants")]
mod hunt;

#[derive(Args, Debug)]
#[command(after_help = "\
Examples:
  make mutants
  rotunda-chaos mutants --only VoteNotSaved,FollowerRead --budget 120
  rotunda-chaos mutants --output json

Exit codes: 0 all bugs found, 1 a bug was missed, 2 wrong usage or a build without seeded bugs.")]
pub(crate) struct MutantsArguments {
    /// Only these bugs, separated by commas [default: all].
    #[arg(long, value_delimiter = ',', value_name = "NAME")]
    only: Vec<String>,
    /// Range of seeds to try, both ends included.
    #[arg(long, default_value = "1..1000", value_name = "A..B", value_parser = rotunda_sim::command::simulate::range)]
    seeds: (u64, u64),
    /// Time limit for each bug, in seconds.
    #[arg(long, default_value_t = 300, value_name = "SECONDS")]
    budget: u64,
    /// Number of bugs to search for in parallel [default: number of cores].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
    /// Simulate one seed in this process and print its result as a line of JSON.
    #[arg(long, hide = true)]
    child: bool,
    /// With --child: leave the bug off.
    #[arg(long, hide = true)]
    control: bool,
}

/// Runs the command.
#[cfg(feature = "mutants")]
pub(crate) use self::hunt::run;

/// How to create a build that contains the bugs.
#[cfg(not(feature = "mutants"))]
const HOW: &str = "\
this build has no seeded bugs: they need the feature `mutants`. To create such a build and run it:
  make mutants
or by hand:
  cargo run --workspace --locked --features rotunda-chaos/mutants --bin rotunda-chaos -- mutants";

/// Explains that this build has no seeded bugs.
#[cfg(not(feature = "mutants"))]
pub(crate) fn run(_: &MutantsArguments) -> std::process::ExitCode {
    eprintln!("error: {HOW}");
    std::process::ExitCode::from(2)
}
