//! `rotunda-bench look`: measures how fast the router returns one museum's availability to ten thousand visitors,
//! compared with nginx. `rotunda-bench shop` does the same for a page of the shop.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::look::{self, Options};

use crate::{CommonArguments, print_progress};

#[derive(Args, Debug)]
pub(crate) struct LookArguments {
    /// Days that one response covers.
    #[arg(long, value_name = "N", default_value_t = 31)]
    days: u16,
    #[command(flatten)]
    pub(crate) load: LoadArguments,
}

#[derive(Args, Debug)]
pub(crate) struct LoadArguments {
    /// Connections, each of which sends its next request when the response to the last one has arrived.
    #[arg(long, value_name = "N", default_value_t = 64)]
    connections: usize,
    /// Client addresses that the requests claim to come from, in turn.
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    visitors: usize,
    /// Seconds before each measurement starts.
    #[arg(long, value_name = "SECONDS", default_value_t = 2)]
    warm_up: u64,
    /// Seconds of the measurement of each server.
    #[arg(long, value_name = "SECONDS", default_value_t = 20)]
    seconds: u64,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

impl LoadArguments {
    fn options(&self, days: u16) -> Options {
        Options {
            connections: self.connections,
            visitors: self.visitors,
            days,
            warm_up: Duration::from_secs(self.warm_up),
            span: Duration::from_secs(self.seconds.max(1)),
            programs: self.common.bin_dir.clone(),
            data_dir: self.common.data.clone(),
        }
    }
}

/// Measures both servers and prints the results.
pub(crate) async fn look(arguments: &LookArguments) -> ExitCode {
    let measured = look::measure(&arguments.load.options(arguments.days), print_progress).await;
    let output = &arguments.load.common.output;
    output.print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}

/// Measures the shop's page and prints the results.
pub(crate) async fn shop(arguments: &LoadArguments) -> ExitCode {
    let measured = look::shop::measure(&arguments.options(1), print_progress).await;
    let output = &arguments.common.output;
    output.print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
