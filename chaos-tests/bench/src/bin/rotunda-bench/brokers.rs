//! `rotunda-bench brokers`: one relay delivers a backlog of events to each message broker.

use std::process::ExitCode;

use clap::Args;
use rotunda_bench::brokers::{self, Options};
use rotunda_chaos::brokers::Kind;

use crate::{CommonArguments, print_progress};

#[derive(Args, Debug)]
pub(crate) struct BrokersArguments {
    /// The brokers to measure, with commas between them.
    #[arg(
        long,
        value_name = "BROKERS",
        value_enum,
        value_delimiter = ',',
        default_value = "rabbitmq,nats,kafka"
    )]
    only: Vec<Kind>,
    /// Minimum number of events in the backlog.
    #[arg(long, value_name = "N", default_value_t = 200_000)]
    events: usize,
    /// Venues that share the events. They are delivered concurrently, each in order.
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=200))]
    venues: u32,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Runs the benchmark and prints its results.
pub(crate) async fn brokers(arguments: &BrokersArguments) -> ExitCode {
    let common = &arguments.common;
    let mut kinds = arguments.only.clone();
    // A second relay for the same broker would find nothing to deliver.
    kinds.sort();
    kinds.dedup();
    let options = Options {
        brokers: kinds,
        events: arguments.events.max(1),
        venues: arguments.venues,
        programs: common.bin_dir.clone(),
        data_dir: common.data.clone(),
    };
    let measured = brokers::measure(&options, print_progress).await;
    common
        .output
        .print_result(measured, |outcome| (outcome.text(), outcome.is_sound()))
}
