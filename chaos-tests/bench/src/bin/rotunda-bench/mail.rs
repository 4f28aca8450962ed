//! `rotunda-bench mail`: the time from a sale to its mail.

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, value_parser};
use rotunda_bench::mail::{self, Options};

use crate::{CommonArguments, print_progress};

#[derive(Args, Debug)]
pub(crate) struct MailArguments {
    /// Sales per second, each with one mail.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = value_parser!(u32).range(1..=10_000))]
    rate: u32,
    /// Seconds of the measurement.
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = value_parser!(u64).range(1..=3_600))]
    seconds: u64,
    /// Connections of the relay to the mail server.
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = value_parser!(u16).range(1..=256))]
    connections: u16,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Runs the benchmark and prints its results.
pub(crate) async fn mail(arguments: &MailArguments) -> ExitCode {
    let common = &arguments.common;
    let options = Options {
        rate: arguments.rate.into(),
        span: Duration::from_secs(arguments.seconds),
        connections: arguments.connections.into(),
        programs: common.bin_dir.clone(),
        data_dir: common.data.clone(),
    };
    let measured = Box::pin(mail::measure(&options, print_progress)).await;
    common
        .output
        .print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
