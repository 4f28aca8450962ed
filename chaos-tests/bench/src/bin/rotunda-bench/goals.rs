//! `rotunda-bench goals`: measures the performance goals S1 to S9 of [`rotunda_bench::goals`].

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::goals::{self, Goal};

use crate::{CommonArguments, create_data_dir, print_progress};

#[derive(Args, Debug)]
pub(crate) struct GoalsArguments {
    /// Measure only these goals, as in s1,s4
    #[arg(long, value_enum, ignore_case = true, value_delimiter = ',', value_name = "GOALS")]
    only: Vec<Goal>,
    /// Seconds of each measurement of a rate.
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    seconds: u64,
    /// Pairs of runs that are compared: one slot and all slots (S1 to S3), and a new cluster and one with many bookings
    /// (S7). The pair with the median ratio is reported.
    #[arg(long, value_name = "N", default_value_t = 3)]
    pairs: usize,
    /// Number of bookings for S7.
    #[arg(long, value_name = "N", default_value_t = 10_000_000)]
    bookings: u64,
    /// Minutes into which S9 compresses twelve hours.
    #[arg(long, value_name = "MINUTES", default_value_t = 6)]
    day: u64,
    /// Visitors per second at the peak of S9.
    #[arg(long, value_name = "N", default_value_t = 1_000.0)]
    peak: f64,
    /// Factor for the number of visitors in S6, who are 3,000 per second at the peak.
    #[arg(long, value_name = "N", default_value_t = 1.0)]
    scale: f64,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Measures the selected goals and prints the results.
pub(crate) async fn goals(arguments: &GoalsArguments) -> ExitCode {
    let common = &arguments.common;
    let folder = match create_data_dir(common.data.as_ref()) {
        Ok(folder) => folder,
        Err(code) => return code,
    };
    let options = goals::Options {
        only: arguments.only.iter().copied().collect::<BTreeSet<_>>(),
        span: Duration::from_secs(arguments.seconds.max(1)),
        pairs: arguments.pairs.max(1),
        bookings: arguments.bookings,
        day: Duration::from_secs(60 * arguments.day.max(1)),
        peak: arguments.peak,
        scale: arguments.scale,
        data_dir: folder.path().to_owned(),
        programs: common.bin_dir.clone(),
    };
    let measured = goals::measure(&options, print_progress).await;
    common
        .output
        .print_result(measured, |report| (report.text(), report.unsound.is_empty()))
}
