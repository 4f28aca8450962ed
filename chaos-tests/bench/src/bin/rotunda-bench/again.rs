//! `rotunda-bench again`: clients retry old commands while others buy.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::again::{self, Options};

use crate::{CommonArguments, print_progress};

#[derive(Args, Debug)]
pub(crate) struct AgainArguments {
    /// Minimum number of bookings before old commands are repeated.
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    bookings: u64,
    /// Clients that buy, and as many that repeat old commands.
    #[arg(long, value_name = "N", default_value_t = 1_024)]
    clients: usize,
    /// Seconds of each measurement.
    #[arg(long, value_name = "SECONDS", default_value_t = 8)]
    seconds: u64,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Runs the benchmark and prints its results.
pub(crate) async fn again(arguments: &AgainArguments) -> ExitCode {
    let common = &arguments.common;
    let options = Options {
        bookings: arguments.bookings,
        clients: arguments.clients.max(1),
        span: Duration::from_secs(arguments.seconds.max(1)),
        programs: common.bin_dir.clone(),
        data_dir: common.data.clone(),
    };
    let measured = again::measure(&options, print_progress).await;
    common
        .output
        .print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
