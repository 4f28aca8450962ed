//! `rotunda-chaos run`: starts a cluster of real processes, injects faults and checks the invariants; or runs visitors
//! and checks against a cluster that somebody else operates.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use rotunda_chaos::binaries;
use rotunda_chaos::lab::capabilities::Capabilities;
use rotunda_chaos::lab::leftovers;
use rotunda_chaos::scenarios::attach::{self, Attach};
use rotunda_chaos::scenarios::run::{self as cluster_run, Outcome, Plan};
use rotunda_chaos::scenarios::{ALL, Scenario};
use rotunda_sim::command::Output;
use tokio::signal::unix::{SignalKind, signal};

use super::run_table;

/// The exit code that a shell reports for a process that ctrl-C ended.
const EXIT_INTERRUPTED: u8 = 130;

#[derive(Args, Debug)]
#[command(after_help = "\
Examples:
  rotunda-chaos run --list
  rotunda-chaos run --scenario leader-killed --times 500
  rotunda-chaos run --scenario grow-and-shrink --grow-to 9 --shards 8
  rotunda-chaos run --scenario all
  rotunda-chaos run --random --seed 7 --for 30 --nodes 5
  rotunda-chaos run --attach http://tickets.example.org --for 10

As root, every node gets its own network and disk. Otherwise only the faults that the machine permits are injected, and
the others are listed as NOT COVERED. Everything that a run creates is removed at its end, also after ctrl-C.

Exit codes: 0 sound; 1 an invariant was violated, the cluster did not heal in time, a fault had no effect, or a demand of
the scenario was not met; 2 wrong usage, or no verdict is possible.")]
pub(crate) struct RunArguments {
    /// The scenario to run; `all` runs each once. See --list.
    #[arg(long, value_name = "NAME", value_parser = scenarios, required_unless_present_any = ["random", "attach", "list"])]
    scenario: Option<ScenarioChoice>,
    /// Inject random, overlapping faults; the same as `--scenario random`.
    #[arg(long, conflicts_with_all = ["scenario", "attach"])]
    random: bool,
    /// Run visitors and checks against the router at this address. You operate and break that cluster yourself.
    #[arg(long, value_name = "URL", conflicts_with = "scenario")]
    attach: Option<String>,
    /// A node of the attached cluster, whose logs are then checked, too. Repeat for more nodes.
    #[arg(long, value_name = "URL", requires = "attach")]
    node: Vec<String>,
    /// Folder with a client certificate for https:// nodes, as `rotunda certs add client` creates it.
    #[arg(long, value_name = "DIR", requires = "attach")]
    certs: Option<PathBuf>,
    /// List the scenarios.
    #[arg(long)]
    list: bool,
    /// Seed of the random faults, and of the choices of `grow-and-shrink` [default: a random seed].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Duration of random faults, or of an attached run, in minutes.
    #[arg(long = "for", value_name = "MINUTES", default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    minutes: u64,
    /// Number of cycles: how often the scenario repeats its faults.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    times: u32,
    /// Number of nodes, 3 or 5. Each shard has a replica on every node. `lose-a-zone` always has six nodes.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = three_or_five)]
    nodes: u32,
    /// Number of nodes to which `grow-and-shrink` grows, up to 9 [default: two more than --nodes].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(4..=9))]
    grow_to: Option<u32>,
    /// Number of shards.
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..=64))]
    shards: u64,
    /// Number of concurrent visitors.
    #[arg(long, value_name = "N", default_value_t = 32)]
    visitors: usize,
    /// Folder with rotunda-node and rotunda-router [default: ROTUNDA_BIN_DIR, else the folder of this program].
    #[arg(long, value_name = "DIR")]
    bin_dir: Option<PathBuf>,
    /// Parent folder for the results; each run creates a folder in it.
    #[arg(long, value_name = "DIR", default_value = "chaos-runs")]
    dir: PathBuf,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

/// The scenarios chosen by `--scenario`.
#[derive(Clone, Debug)]
struct ScenarioChoice(Vec<Scenario>);

fn scenarios(name: &str) -> Result<ScenarioChoice, String> {
    if name == "all" {
        return Ok(ScenarioChoice(ALL.to_vec()));
    }
    let found = Scenario::from_name(name).map(|scenario| ScenarioChoice(vec![scenario]));
    found.ok_or_else(|| {
        let known: Vec<&str> = ALL.iter().map(|scenario| scenario.name()).collect();
        format!("no such scenario; choose from: all, {}", known.join(", "))
    })
}

fn three_or_five(text: &str) -> Result<u32, String> {
    match text {
        "3" => Ok(3),
        "5" => Ok(5),
        _ => Err("expected 3 or 5".to_owned()),
    }
}

/// Runs the command.
pub(crate) fn run(arguments: &RunArguments) -> ExitCode {
    let capabilities = Capabilities::probe();
    if arguments.list {
        print!("{}", run_table::list(&capabilities));
        return ExitCode::SUCCESS;
    }
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return usage_error(&format!("cannot start a runtime: {error}")),
    };
    let code = runtime.block_on(async {
        // After ctrl-C or SIGTERM the run is dropped, which removes everything that it created.
        let interrupted = async {
            let (Ok(mut interrupt), Ok(mut terminate)) =
                (signal(SignalKind::interrupt()), signal(SignalKind::terminate()))
            else {
                return std::future::pending().await;
            };
            tokio::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
            }
        };
        tokio::select! {
            code = run_all(arguments, &capabilities) => code,
            () = interrupted => {
                eprintln!("interrupted: removing what the run created");
                ExitCode::from(EXIT_INTERRUPTED)
            }
        }
    });
    // Waits until the tasks that own processes, networks and mounts have been dropped.
    drop(runtime);
    code
}

async fn run_all(arguments: &RunArguments, capabilities: &Capabilities) -> ExitCode {
    for removed in leftovers::remove() {
        eprintln!("removed a leftover of an earlier run: {removed}");
    }
    if let Some(router_url) = &arguments.attach {
        return run_attached(arguments, router_url).await;
    }
    for (what, why) in capabilities.not_covered() {
        eprintln!("NOT COVERED: {what}: {why}");
    }
    let programs = arguments.bin_dir.clone().unwrap_or_else(binaries::folder);
    for program in ["rotunda-node", "rotunda-router"] {
        if let Err(missing) = binaries::path_in(&programs, program) {
            return usage_error(&missing);
        }
    }
    let scenarios = match &arguments.scenario {
        Some(ScenarioChoice(scenarios)) if !arguments.random => scenarios.clone(),
        _ => vec![Scenario::Random],
    };
    let mut outcomes = Vec::new();
    let mut left_out = Vec::new();
    for scenario in &scenarios {
        if let Some(why) = cluster_run::unmet_needs(*scenario, capabilities) {
            left_out.push((*scenario, why));
            continue;
        }
        let plan = match plan(arguments, *scenario, &programs) {
            Ok(plan) => plan,
            Err(error) => return usage_error(&error),
        };
        eprintln!("{scenario}: {} -> {}", scenario.about(), plan.folder.display());
        match cluster_run::run(&plan, capabilities).await {
            Ok(outcome) => {
                if arguments.output == Output::Table {
                    print!("{}", run_table::text(&outcome));
                }
                outcomes.push(outcome);
            }
            Err(error) => return usage_error(&error),
        }
    }
    let sound = outcomes.iter().all(Outcome::is_sound);
    match arguments.output {
        Output::Table => print!("{}", run_table::summary(&outcomes, &left_out, capabilities)),
        Output::Json => println!("{:#}", run_table::as_json(&outcomes, &left_out, capabilities)),
    }
    // A single scenario that could not run counts as a failure. With `all`, skipped scenarios are only listed.
    if sound && (left_out.is_empty() || scenarios.len() > 1) {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(1)
    }
}

fn plan(arguments: &RunArguments, scenario: Scenario, programs: &Path) -> Result<Plan, String> {
    let seed = arguments.seed.unwrap_or_else(|| u64::from(rand::random::<u32>()));
    let mut command = format!("rotunda-chaos run --scenario {scenario}");
    if scenario == Scenario::Random {
        command = format!("rotunda-chaos run --random --seed {seed} --for {}", arguments.minutes);
    } else if arguments.times > 1 {
        command += &format!(" --times {}", arguments.times);
    }
    let grow_to = arguments.grow_to.unwrap_or(arguments.nodes + 2);
    if grow_to <= arguments.nodes {
        return Err(format!(
            "--grow-to must be more than --nodes, which is {}",
            arguments.nodes
        ));
    }
    if scenario == Scenario::GrowAndShrink {
        command += &format!(" --seed {seed} --grow-to {grow_to}");
    }
    for (flag, value, default) in [
        ("--nodes", u64::from(arguments.nodes), 3),
        ("--shards", arguments.shards, 4),
        ("--visitors", arguments.visitors as u64, 32),
    ] {
        if value != default {
            command += &format!(" {flag} {value}");
        }
    }
    Ok(Plan {
        scenario,
        seed,
        span: Duration::from_secs(arguments.minutes * 60),
        times: arguments.times,
        nodes: arguments.nodes,
        grow_to,
        quick: false,
        shards: arguments.shards,
        visitors: arguments.visitors,
        programs: programs.to_owned(),
        folder: folder(&arguments.dir, scenario.name())?,
        command,
    })
}

/// Creates the folder of a run, named after the current time.
fn folder(parent: &Path, name: &str) -> Result<PathBuf, String> {
    let failed = |error: std::io::Error| format!("{}: {error}", parent.display());
    std::fs::create_dir_all(parent).map_err(failed)?;
    let parent = parent.canonicalize().map_err(failed)?;
    let began = jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S").to_string();
    for number in 1..100 {
        let suffix = if number == 1 {
            String::new()
        } else {
            format!("-{number}")
        };
        let folder = parent.join(format!("{began}-{name}{suffix}"));
        match std::fs::create_dir(&folder) {
            Ok(()) => return Ok(folder),
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(failed(error)),
        }
    }
    Err(format!(
        "{} has 99 folders for runs that began in this second",
        parent.display()
    ))
}

async fn run_attached(arguments: &RunArguments, router_url: &str) -> ExitCode {
    let folder = match folder(&arguments.dir, "attach") {
        Ok(folder) => folder,
        Err(error) => return usage_error(&error),
    };
    let nodes: String = arguments.node.iter().map(|node| format!(" --node {node}")).collect();
    let attach = Attach {
        router_url: router_url.to_owned(),
        nodes: arguments.node.clone(),
        certs: arguments.certs.clone(),
        span: Duration::from_secs(arguments.minutes * 60),
        visitors: arguments.visitors,
        command: format!(
            "rotunda-chaos run --attach {router_url}{nodes} --for {}",
            arguments.minutes
        ),
        folder,
    };
    match attach::run(&attach).await {
        Ok(outcome) => {
            match arguments.output {
                Output::Table => print!("{}", run_table::attached(&attach, &outcome)),
                Output::Json => println!("{:#}", run_table::attached_json(&attach, &outcome)),
            }
            if rotunda_history::invariants::is_sound(&outcome.verdicts) {
                ExitCode::SUCCESS
            } else {
                ExitCode::from(1)
            }
        }
        Err(error) => usage_error(&error),
    }
}

fn usage_error(message: &str) -> ExitCode {
    eprintln!("error: {message}");
    ExitCode::from(2)
}
