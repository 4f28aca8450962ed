//! `rotunda-bench moves`: a replica moves to another node while clients buy.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::moves::{self, Options};

use crate::{CommonArguments, print_progress};

#[derive(Args, Debug)]
pub(crate) struct MovesArguments {
    /// Size of the shard on disk, in MB. The four nodes need about five times as much space.
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    megabytes: u64,
    /// Holds a second that buyers request.
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(1..=50_000))]
    rate: u32,
    /// Seconds of the measurement before each move.
    #[arg(long, value_name = "SECONDS", default_value_t = 8, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Runs the benchmark and prints its results.
pub(crate) async fn moves(arguments: &MovesArguments) -> ExitCode {
    let common = &arguments.common;
    let options = Options {
        bytes: arguments.megabytes * 1_000_000,
        rate: f64::from(arguments.rate),
        span: Duration::from_secs(arguments.seconds),
        programs: common.bin_dir.clone(),
        data_dir: common.data.clone(),
    };
    let measured = moves::measure(&options, print_progress).await;
    common
        .output
        .print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
