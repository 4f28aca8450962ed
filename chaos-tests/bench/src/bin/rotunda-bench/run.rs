//! `rotunda-bench run`: runs one workload several times.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_bench::report;
use rotunda_bench::run::{self, Plan, Transport};
use rotunda_bench::workload::Workload;
use rotunda_bench::{onsale, page};

use crate::{CommonArguments, fail};

#[derive(Args, Debug)]
pub(crate) struct RunArguments {
    /// What the clients do.
    #[arg(value_enum)]
    workload: Workload,
    /// How the clients send requests.
    #[arg(long, value_enum, default_value_t = Transport::Http)]
    door: Transport,
    /// Concurrent clients [default: 256 by HTTP, but 8192 for `onsale` and 5000 for `paid-opening`; 2048 by gRPC].
    #[arg(long, value_name = "N")]
    clients: Option<usize>,
    /// gRPC streams to each node, which the clients share [default: 4].
    #[arg(long, value_name = "N")]
    streams: Option<usize>,
    /// Shards of the cluster [default: 4].
    #[arg(long, value_name = "N")]
    shards: Option<u64>,
    /// Seconds before the measurement starts [default: 3, but 0 for `sellout` and `onsale`].
    #[arg(long, value_name = "SECONDS")]
    warm_up: Option<u64>,
    /// Seconds of the measurement.
    #[arg(long, value_name = "SECONDS", default_value_t = 20)]
    seconds: u64,
    /// Start this many steps of the workload per second at random times, however slow the cluster is [default: each
    /// client starts its next step when its last one has ended].
    #[arg(long, value_name = "N")]
    rate: Option<f64>,
    /// Factor for the number of visitors of `onsale`, who are 3,000 per second at the peak.
    #[arg(long, value_name = "N", default_value_t = 1.0)]
    scale: f64,
    /// Run only the minute around the opening of `onsale`.
    #[arg(long)]
    rush: bool,
    /// Runs, each on a new cluster. The median is reported.
    #[arg(long, value_name = "N", default_value_t = 3)]
    runs: usize,
    /// Additional flags for each node, as one argument.
    #[arg(long, value_name = "FLAGS", default_value = "", allow_hyphen_values = true)]
    node_flags: String,
    /// Additional flags for the router, as one argument.
    #[arg(long, value_name = "FLAGS", default_value = "", allow_hyphen_values = true)]
    router_flags: String,
    /// Run without TLS between the processes: to measure its cost, or with programs that do not support it.
    #[arg(long)]
    plain_inside: bool,
    /// Stop the processes with SIGTERM instead of SIGKILL, which takes some seconds. Instrumented programs write their
    /// profile when they exit.
    #[arg(long)]
    drain: bool,
    /// Also write an HTML page with rate and latency over time to this file.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) common: CommonArguments,
}

impl RunArguments {
    fn plan(&self) -> Plan {
        let span = Duration::from_secs(self.seconds);
        let plan = Plan::new(self.workload, self.door, span, self.common.bin_dir.clone());
        let plan = Plan {
            clients: self.clients.unwrap_or(plan.clients),
            streams: self.streams.unwrap_or(plan.streams),
            shards: self.shards.unwrap_or(plan.shards),
            rate: self.rate,
            node_flags: self.node_flags.clone(),
            router_flags: self.router_flags.clone(),
            without_tls: self.plain_inside,
            data_dir: self.common.data.clone(),
            drain: self.drain,
            ..plan
        };
        if plan.workload != Workload::Onsale || self.rate.is_some() {
            return Plan {
                warm_up: self.warm_up.map_or(plan.warm_up, Duration::from_secs),
                ..plan
            };
        }
        let arrivals = if self.rush {
            onsale::rush(self.scale)
        } else {
            onsale::arrivals(self.scale)
        };
        Plan {
            warm_up: Duration::ZERO,
            // Ten seconds more, so that the last visitors can finish.
            span: Duration::from_secs(arrivals.len() as u64 + 10),
            arrivals: Some(arrivals.into()),
            ..plan
        }
    }
}

/// Runs the workload, prints the results, and writes the page.
pub(crate) async fn run(arguments: &RunArguments) -> ExitCode {
    let plan = arguments.plan();
    let mut outcomes = Vec::new();
    for number in 1..=arguments.runs.max(1) {
        eprintln!("run {number} of {}", arguments.runs.max(1));
        match run::run(&plan).await {
            Ok(outcome) => outcomes.push(outcome),
            Err(error) => return fail(error),
        }
    }
    if let Some(path) = &arguments.html {
        let command = std::env::args().collect::<Vec<_>>().join(" ");
        if let Err(error) = std::fs::write(path, page::page(&plan, &outcomes, &command)) {
            return fail(format!(
                "{}: {error}\n  next: choose a file that can be written",
                path.display()
            ));
        }
    }
    let is_sound = outcomes.iter().all(|outcome| outcome.audit.is_sound());
    let (text, json) = (report::text(&plan, &outcomes), report::as_json(&plan, &outcomes));
    arguments.common.output.print(&text, &json, is_sound)
}
