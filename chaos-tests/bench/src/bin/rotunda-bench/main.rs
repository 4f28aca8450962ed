//! The program `rotunda-bench`: parses the command line, runs a benchmark of [`rotunda_bench`] and prints its
//! results.

mod again;
mod brokers;
mod goals;
mod look;
mod mail;
mod moves;
mod peers;
mod run;
mod strangers;
mod streams;

use std::fmt::Display;
use std::path::PathBuf;
use std::process::ExitCode;

use again::AgainArguments;
use brokers::BrokersArguments;
use clap::{Args, Parser, Subcommand, ValueEnum};
use goals::GoalsArguments;
use look::{LoadArguments, LookArguments};
use mail::MailArguments;
use moves::MovesArguments;
use peers::PeersArguments;
use rotunda_bench::inventory::BenchError;
use rotunda_chaos::binaries;
use rotunda_service::version;
use run::RunArguments;
use serde::Serialize;
use serde_json::{Value, json};
use strangers::StrangersArguments;
use streams::StreamsArguments;
use tempfile::TempDir;

// The same allocator as in the router, whose client library this program uses.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// Starts a Rotunda cluster on this machine and measures it.
#[derive(Debug, Parser)]
#[command(
    name = "rotunda-bench",
    version,
    after_help = "Exit codes: 0 the audit passed, 1 the audit found errors, 2 invalid usage or the benchmark could not run. Missed goals are reported and do not change the exit code."
)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run one workload, audit it, and report rates, latencies and processor time.
    Run(Box<RunArguments>),
    /// Measure PostgreSQL, Redis, etcd and Rotunda in turn on this machine, and report the ratios.
    Peers(PeersArguments),
    /// Read one museum's availability from the router, and the same bytes from nginx, and report the ratio.
    Look(LookArguments),
    /// Request a page of the shop, cached and rendered for each request, and report pages per second. Needs wrk.
    Shop(LoadArguments),
    /// Keep event streams open on one router while places are sold, and report their delay and memory.
    Streams(StreamsArguments),
    /// Send requests from a million addresses to one router, and report the memory that its rate limiter needs.
    Strangers(StrangersArguments),
    /// Retry old commands while other clients buy, and report rates and latencies of both.
    Again(AgainArguments),
    /// Move a large replica to another node while clients buy, and report its speed and their latencies.
    Moves(MovesArguments),
    /// Let one relay deliver a backlog to RabbitMQ, NATS and a Kafka server in turn, and report events per second.
    Brokers(BrokersArguments),
    /// Sell paid orders at a given rate, and report the time until the mail server has each one's mail.
    Mail(MailArguments),
    /// Measure the performance goals S1 to S9 in one run, and report which are met.
    Goals(GoalsArguments),
}

impl Command {
    fn common(&self) -> &CommonArguments {
        match self {
            Self::Run(arguments) => &arguments.common,
            Self::Peers(arguments) => &arguments.common,
            Self::Look(arguments) => &arguments.load.common,
            Self::Shop(arguments) => &arguments.common,
            Self::Streams(arguments) => &arguments.common,
            Self::Strangers(arguments) => &arguments.common,
            Self::Again(arguments) => &arguments.common,
            Self::Moves(arguments) => &arguments.common,
            Self::Brokers(arguments) => &arguments.common,
            Self::Mail(arguments) => &arguments.common,
            Self::Goals(arguments) => &arguments.common,
        }
    }
}

// Options of all benchmarks. This is no doc comment, because clap would show it as the description of each command.
#[derive(Args, Debug)]
struct CommonArguments {
    /// Directory with rotunda-node and rotunda-router [default: that of this program].
    #[arg(long, value_name = "DIR")]
    bin_dir: Option<PathBuf>,
    /// Measure the programs even if they are unoptimised.
    #[arg(long)]
    allow_unoptimised: bool,
    /// Directory for data and logs, on the disk to measure [default: that for temporary files].
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Format of the results.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    /// Text with tables.
    Table,
    /// JSON for programs.
    Json,
}

impl Output {
    /// Prints results in this format. Returns the exit code.
    fn print(self, text: &str, json: &Value, is_sound: bool) -> ExitCode {
        match self {
            Self::Table => print!("{text}"),
            Self::Json => println!("{json:#}"),
        }
        if is_sound { ExitCode::SUCCESS } else { ExitCode::from(1) }
    }

    /// Prints the results of a benchmark, or why it could not run. Returns the exit code. `summarize` returns the
    /// results as text, and whether the audit passed.
    fn print_result<T: Serialize>(
        self,
        result: Result<T, BenchError>,
        summarize: impl FnOnce(&T) -> (String, bool),
    ) -> ExitCode {
        match result {
            Ok(results) => {
                let (text, is_sound) = summarize(&results);
                self.print(&text, &json!(results), is_sound)
            }
            Err(error) => fail(error),
        }
    }
}

/// Prints why a benchmark could not run. Returns the exit code.
fn fail(error: impl Display) -> ExitCode {
    eprintln!("error: {error}");
    ExitCode::from(2)
}

/// Prints what is measured next.
fn print_progress(step: &str) {
    eprintln!("measuring: {step}");
}

// All clients share one thread, so that the other cores are free for the measured processes. It belongs to a
// multi-threaded runtime all the same, because killing a node uses `block_in_place`, which tokio's single-threaded
// runtime does not support.
#[tokio::main(flavor = "multi_thread", worker_threads = 1)]
async fn main() -> ExitCode {
    // The simulated opening of a sale needs more connections than the usual soft limit permits.
    let _ = rlimit::increase_nofile_limit(u64::MAX);
    let command = Arguments::parse().command;
    let common = command.common();
    let folder = common.bin_dir.clone().unwrap_or_else(binaries::folder);
    if !common.allow_unoptimised && version::is_unoptimised(&folder.join("rotunda-node")) {
        return fail(format!(
            "the programs in {} are unoptimised, and several times slower than shipped ones\n  next: `make bench` \
             builds and measures optimised ones; --allow-unoptimised measures these",
            folder.display()
        ));
    }
    match command {
        Command::Run(arguments) => run::run(&arguments).await,
        Command::Peers(arguments) => peers::peers(&arguments).await,
        Command::Look(arguments) => look::look(&arguments).await,
        Command::Shop(arguments) => look::shop(&arguments).await,
        Command::Streams(arguments) => streams::streams(&arguments).await,
        Command::Strangers(arguments) => strangers::strangers(&arguments).await,
        Command::Again(arguments) => again::again(&arguments).await,
        Command::Moves(arguments) => moves::moves(&arguments).await,
        Command::Brokers(arguments) => brokers::brokers(&arguments).await,
        Command::Mail(arguments) => mail::mail(&arguments).await,
        Command::Goals(arguments) => goals::goals(&arguments).await,
    }
}

/// Creates a temporary directory below `data`. Other users may enter it, because PostgreSQL runs under its own account.
fn create_data_dir(data: Option<&PathBuf>) -> Result<TempDir, ExitCode> {
    let folder = match data {
        Some(folder) => tempfile::tempdir_in(folder),
        None => tempfile::tempdir(),
    };
    let open = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    folder
        .and_then(|folder| std::fs::set_permissions(folder.path(), open).map(|()| folder))
        .map_err(|error| {
            fail(format!(
                "cannot create a data directory: {error}\n  next: choose another one with --data"
            ))
        })
}
