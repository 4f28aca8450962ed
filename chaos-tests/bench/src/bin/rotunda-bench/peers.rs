//! `rotunda-bench peers`: measures PostgreSQL, Redis, etcd and Rotunda in turn.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::peers;
use rotunda_bench::report::Comparison;
use rotunda_bench::run::{self, Plan, Transport};
use rotunda_bench::workload::Workload;

use crate::{CommonArguments, create_data_dir, fail, print_progress};

#[derive(Args, Debug)]
pub(crate) struct PeersArguments {
    /// Seconds of each measurement.
    #[arg(long, value_name = "SECONDS", default_value_t = 15)]
    seconds: u64,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

/// Measures all databases and prints the results.
pub(crate) async fn peers(arguments: &PeersArguments) -> ExitCode {
    let common = &arguments.common;
    let folder = match create_data_dir(common.data.as_ref()) {
        Ok(folder) => folder,
        Err(code) => return code,
    };
    let span = Duration::from_secs(arguments.seconds.max(1));
    let (figures, missing) = peers::measure(folder.path(), span, print_progress).await;
    let mut own = Vec::new();
    for transport in [Transport::Http, Transport::Stream] {
        for workload in [Workload::Hot, Workload::Spread] {
            print_progress(&format!("Rotunda: {workload}, {transport:?}"));
            let plan = Plan::new(workload, transport, span, common.bin_dir.clone());
            match run::run(&plan).await {
                Ok(outcome) => own.push((plan, outcome)),
                Err(error) => return fail(error),
            }
        }
    }
    let compared = Comparison { figures, missing, own };
    common
        .output
        .print(&compared.text(), &compared.as_json(), compared.is_sound())
}
