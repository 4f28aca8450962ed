//! `rotunda-bench streams`: measures one router that has five thousand event streams open while places are sold.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::streams::{self, Options};

use crate::{CommonArguments, print_progress};

#[derive(Args, Debug)]
pub(crate) struct StreamsArguments {
    /// Streams, each on its own connection and with its own client address.
    #[arg(long, value_name = "N", default_value_t = 5_000)]
    streams: usize,
    /// Additional clients that open a stream but never read from it. The router has to disconnect them.
    #[arg(long, value_name = "N", default_value_t = 50)]
    slow: usize,
    /// Sales per second.
    #[arg(long, value_name = "N", default_value_t = 5)]
    rate: u32,
    /// Seconds of the sale.
    #[arg(long, value_name = "SECONDS", default_value_t = 20)]
    seconds: u64,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Runs the benchmark and prints its results.
pub(crate) async fn streams(arguments: &StreamsArguments) -> ExitCode {
    let common = &arguments.common;
    let options = Options {
        streams: arguments.streams,
        slow: arguments.slow,
        rate: arguments.rate.max(1),
        span: Duration::from_secs(arguments.seconds.max(1)),
        programs: common.bin_dir.clone(),
        data_dir: common.data.clone(),
    };
    let measured = streams::measure(&options, print_progress).await;
    common
        .output
        .print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
