//! `rotunda-bench strangers`: a million addresses send requests to one router, whose rate limiter must use little
//! memory.

use std::process::ExitCode;

use clap::Args;
use rotunda_bench::strangers::{self, Options};

use crate::CommonArguments;

#[derive(Args, Debug)]
pub(crate) struct StrangersArguments {
    /// Client addresses, each of which sends one request.
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    addresses: usize,
    /// Connections that the requests share.
    #[arg(long, value_name = "N", default_value_t = 64)]
    connections: usize,
    /// Quota of each address. The default recovers so slowly that the limiter keeps every address in memory, up to its
    /// limit.
    #[arg(long, value_name = "COUNT/TIME", default_value = "20/1000s")]
    quota: String,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Runs the benchmark and prints its results.
pub(crate) async fn strangers(arguments: &StrangersArguments) -> ExitCode {
    let common = &arguments.common;
    let options = Options {
        addresses: arguments.addresses,
        connections: arguments.connections,
        quota: arguments.quota.clone(),
        programs: common.bin_dir.clone(),
        data_dir: common.data.clone(),
    };
    let measured = strangers::measure(&options).await;
    common
        .output
        .print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
