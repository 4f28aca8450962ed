//! Searches for the bugs that are seeded in the product. Each random seed is simulated in a child process with one bug
//! turned on.

use std::collections::{BTreeMap, BTreeSet};
use std::process::{Child, Command, ExitCode, Stdio};
use std::sync::{Mutex, mpsc};
use std::time::{Duration, Instant};

use comfy_table::{ContentArrangement, Table, presets};
use indicatif::{ProgressBar, ProgressStyle};
use rotunda_chaos::mutants::{Mutant, NODES, SEEDED, SHARDS, Seeded, switch_on};
use rotunda_history::invariants::Ruling;
use rotunda_sim::command::Output;
use rotunda_sim::command::simulate::cores;
use rotunda_sim::counters::CounterRecorder;
use rotunda_sim::plan::Plan;
use rotunda_sim::run::{Outcome, simulate};
use serde::{Deserialize, Serialize};

use super::MutantsArguments;

/// How often to check whether a child process has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A simulation that takes longer has hung. It is killed, and the search goes on with the next seed.
const SEED_DEADLINE: Duration = Duration::from_secs(180);

/// Maximum number of results that are not printed yet. When it is reached, no further search starts.
const HUNTS_WAITING: usize = 16;

/// Width of the table in characters.
const TABLE_WIDTH: u16 = 160;

/// Longest finding to print, in characters.
const MAX_EVIDENCE_CHARS: usize = 160;

/// Shown when a node ended itself because of the bug, whether or not an invariant was violated.
const OWN_CHECK: &str = "the node's own check";

/// The invariant that a cluster violates if it does not serve, or its replicas do not agree, after the faults.
const HEALING: &str = "I12";

/// Result of simulating one seed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct SeedResult {
    /// The first finding of each violated invariant.
    violations: BTreeMap<String, String>,
    /// The messages of nodes that ended by themselves, and of checks that raised an alarm.
    crashes: Vec<String>,
    /// Why the run did not complete.
    stuck: Option<String>,
    simulated_ms: u64,
}

impl SeedResult {
    fn of(outcome: &Outcome) -> Self {
        let violated = outcome
            .verdicts
            .iter()
            .filter(|verdict| verdict.ruling() == Ruling::Violated);
        let violations = violated.map(|verdict| {
            let first = verdict.findings.first().map(|finding| finding.text.clone());
            (verdict.id.to_owned(), first.unwrap_or_default())
        });
        Self {
            violations: violations.collect(),
            crashes: outcome
                .crashes
                .iter()
                .map(|(node, why)| format!("node {node}: {why}"))
                .chain(outcome.alarm.clone())
                .collect(),
            stuck: outcome.stuck.clone(),
            simulated_ms: outcome.history.ended_ns() / 1_000_000,
        }
    }

    /// These simulations have no failing disks, so a healthy node never ends by itself.
    fn is_sound(&self) -> bool {
        self.violations.is_empty() && self.crashes.is_empty() && self.stuck.is_none()
    }

    /// The invariants and checks that found the bug. Invariants come first: what a user would notice matters more than
    /// a node's own checks.
    fn caught_by(&self) -> Vec<String> {
        let mut caught: Vec<String> = self.violations.keys().cloned().collect();
        if self.stuck.is_some() && !caught.iter().any(|id| id == HEALING) {
            caught.push(HEALING.to_owned());
        }
        if !self.crashes.is_empty() {
            caught.push(OWN_CHECK.to_owned());
        }
        caught
    }

    fn evidence(&self) -> String {
        let mut all = self.violations.values().chain(&self.stuck).chain(&self.crashes);
        let text = all.next().cloned().unwrap_or_default();
        let line = text.lines().next().unwrap_or_default();
        let short: String = line.chars().take(MAX_EVIDENCE_CHARS).collect();
        if short.len() < line.len() {
            short + " ..."
        } else {
            short
        }
    }
}

/// Result of searching for one bug.
#[derive(Clone, Debug, Serialize)]
struct Hunt {
    mutant: &'static str,
    /// What the bug does.
    breaks: &'static str,
    /// The system that had a similar bug, or the text that warns of it.
    source: &'static str,
    /// The file that contains the bug.
    place: &'static str,
    /// The seed that found the bug.
    seed: Option<u64>,
    seeds_tried: u64,
    /// The invariants that the bug violated, and `the node's own check` if a node ended itself.
    caught_by: Vec<String>,
    /// The first finding.
    evidence: String,
    wall_seconds: f64,
    simulated_minutes: f64,
    /// Why a finding does not count, for example because the seed also fails without the bug.
    invalid: Option<String>,
}

impl Hunt {
    fn is_success(&self) -> bool {
        self.seed.is_some() && self.invalid.is_none()
    }
}

/// Runs the command.
pub(crate) fn run(arguments: &MutantsArguments) -> ExitCode {
    let known: BTreeSet<&str> = SEEDED.iter().map(|seeded| seeded.mutant.name()).collect();
    if let Some(unknown) = arguments.only.iter().find(|name| Mutant::from_name(name).is_none()) {
        let known: Vec<&str> = known.into_iter().collect();
        eprintln!(
            "error: no seeded bug is called {unknown}; choose from: {}",
            known.join(", ")
        );
        return ExitCode::from(2);
    }
    let selected = |seeded: &&Seeded| {
        arguments.only.is_empty()
            || arguments
                .only
                .iter()
                .any(|name| Mutant::from_name(name) == Some(seeded.mutant))
    };
    let selected: Vec<&Seeded> = SEEDED.iter().filter(selected).collect();
    if arguments.child {
        return child(arguments, &selected);
    }
    let hunts = hunt_all(arguments, &selected);
    let found = hunts.iter().all(Hunt::is_success);
    match arguments.output {
        Output::Table => print_table(&hunts),
        Output::Json => {
            let report = serde_json::json!({
                "all_found": found,
                "median_wall_seconds": median(&hunts),
                "mutants": hunts,
            });
            println!("{report:#}");
        }
    }
    if found { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

fn hunt_all(arguments: &MutantsArguments, selected: &[&Seeded]) -> Vec<Hunt> {
    let jobs = arguments.jobs.unwrap_or_else(cores).max(1);
    let bar = ProgressBar::new(selected.len() as u64);
    if let Ok(style) = ProgressStyle::with_template("{bar:40} {pos}/{len} bugs, {elapsed}") {
        bar.set_style(style);
    }
    let queue = Mutex::new(selected.iter().enumerate());
    let (sender, receiver) = mpsc::sync_channel(HUNTS_WAITING);
    let mut hunts = BTreeMap::new();
    std::thread::scope(|threads| {
        for _ in 0..jobs {
            let (queue, sender) = (&queue, sender.clone());
            threads.spawn(move || {
                while let Some((position, seeded)) = queue.lock().ok().and_then(|mut queue| queue.next()) {
                    let _ = sender.send((position, hunt(arguments, seeded)));
                }
            });
        }
        drop(sender);
        for (position, hunt) in receiver {
            bar.inc(1);
            let what = if hunt.is_success() { "found" } else { "NOT FOUND" };
            bar.println(format!("{what}: {} after {:.1} s", hunt.mutant, hunt.wall_seconds));
            hunts.insert(position, hunt);
        }
    });
    bar.finish_and_clear();
    hunts.into_values().collect()
}

/// Simulates seeds with a bug until one finds it or the time is over.
fn hunt(arguments: &MutantsArguments, seeded: &Seeded) -> Hunt {
    let begun = Instant::now();
    let budget = Duration::from_secs(arguments.budget);
    let mut hunt = Hunt {
        mutant: seeded.mutant.name(),
        breaks: seeded.breaks,
        source: seeded.source,
        place: seeded.place,
        seed: None,
        seeds_tried: 0,
        caught_by: Vec::new(),
        evidence: String::new(),
        wall_seconds: 0.0,
        simulated_minutes: 0.0,
        invalid: None,
    };
    let (from, to) = arguments.seeds;
    for seed in from..=to {
        let Some(time_left) = budget
            .checked_sub(begun.elapsed())
            .filter(|time_left| !time_left.is_zero())
        else {
            break;
        };
        hunt.seeds_tried += 1;
        let result = match run_in_child(seeded.mutant, seed, false, time_left.min(SEED_DEADLINE)) {
            Ok(result) => result,
            Err(ChildError::TimedOut) => continue,
            Err(ChildError::Failed(why)) => {
                hunt.invalid = Some(why);
                break;
            }
        };
        hunt.simulated_minutes += minutes(result.simulated_ms);
        if result.is_sound() {
            continue;
        }
        hunt.wall_seconds = begun.elapsed().as_secs_f64();
        hunt.seed = Some(seed);
        (hunt.caught_by, hunt.evidence) = (result.caught_by(), result.evidence());
        hunt.invalid = match run_in_child(seeded.mutant, seed, true, SEED_DEADLINE) {
            Ok(control) if control.is_sound() => None,
            Ok(control) => Some(format!("the seed fails without the bug, too: {}", control.evidence())),
            Err(ChildError::TimedOut) => Some("the seed did not finish without the bug".to_owned()),
            Err(ChildError::Failed(why)) => Some(why),
        };
        return hunt;
    }
    hunt.wall_seconds = begun.elapsed().as_secs_f64();
    hunt
}

/// Why a child process gave no result.
enum ChildError {
    TimedOut,
    Failed(String),
}

/// Simulates a seed in a child process; with `control`, without the bug.
fn run_in_child(mutant: Mutant, seed: u64, control: bool, timeout: Duration) -> Result<SeedResult, ChildError> {
    let failed = |error: std::io::Error| ChildError::Failed(format!("cannot start a process for the seed: {error}"));
    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    command
        .args(["mutants", "--child", "--only", mutant.name()])
        .arg(format!("--seeds={seed}..{seed}"))
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    if control {
        command.arg("--control");
    }
    let mut child = command.spawn().map_err(failed)?;
    let (out, err) = (read(child.stdout.take()), read(child.stderr.take()));
    let status = wait(&mut child, timeout).map_err(failed)?;
    let (out, err) = (out.join().unwrap_or_default(), err.join().unwrap_or_default());
    let Some(status) = status else {
        return Err(ChildError::TimedOut);
    };
    if let Ok(result) = serde_json::from_str(&out) {
        return Ok(result);
    }
    if status.code().is_none() {
        // The process was aborted by a node's task, as a real node would abort itself.
        return Ok(SeedResult {
            crashes: vec![format!("{} ({status})", first_panic(&err))],
            ..SeedResult::default()
        });
    }
    Err(ChildError::Failed(format!(
        "the seed's process ended with {status}: {}",
        err.trim()
    )))
}

/// The reason of an abort: the message of the first panic, or else the first line of output.
fn first_panic(output: &str) -> &str {
    let mut lines = output.lines().filter(|line| !line.trim().is_empty());
    let first = lines.clone().next().unwrap_or("no output");
    let panic = lines.by_ref().find(|line| line.contains("panicked at"));
    panic.and_then(|_| lines.next()).unwrap_or(first)
}

fn read(pipe: Option<impl std::io::Read + Send + 'static>) -> std::thread::JoinHandle<String> {
    std::thread::spawn(move || {
        let mut text = Vec::new();
        if let Some(mut pipe) = pipe {
            let _ = pipe.read_to_end(&mut text);
        }
        String::from_utf8_lossy(&text).into_owned()
    })
}

/// Waits until the child ends; kills it after `timeout`.
fn wait(child: &mut Child, timeout: Duration) -> std::io::Result<Option<std::process::ExitStatus>> {
    let deadline = Instant::now() + timeout;
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        if Instant::now() >= deadline {
            child.kill()?;
            child.wait()?;
            return Ok(None);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Simulates one seed in this process, for [`run_in_child`].
fn child(arguments: &MutantsArguments, selected: &[&Seeded]) -> ExitCode {
    let [seeded] = selected else {
        eprintln!("error: --child takes one bug");
        return ExitCode::from(2);
    };
    if !arguments.control && !switch_on(seeded.mutant) {
        eprintln!("error: another bug is on");
        return ExitCode::from(2);
    }
    let span = Duration::from_secs(seeded.minutes * 60);
    let plan = Plan {
        relays: seeded.relays(),
        ..Plan::draw(
            arguments.seeds.0,
            span,
            (NODES, SHARDS),
            seeded.faults,
            seeded.needs_commerce(),
        )
    };
    let plan = match seeded.needs_changes() {
        true => plan.with_changes(seeded.faults),
        false => plan,
    };
    let counters = CounterRecorder::install().ok();
    match serde_json::to_string(&SeedResult::of(&simulate(&plan, counters.as_ref()))) {
        Ok(line) => println!("{line}"),
        Err(error) => {
            eprintln!("error: {error}");
            return ExitCode::from(2);
        }
    }
    ExitCode::SUCCESS
}

fn print_table(hunts: &[Hunt]) {
    let mut table = Table::new();
    table
        .load_style(presets::UTF8_FULL_CONDENSED)
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_width(TABLE_WIDTH)
        .set_header([
            "seeded bug",
            "effect; who had a similar bug",
            "caught by",
            "seed",
            "after",
            "simulated",
        ]);
    for hunt in hunts {
        let caught = match (&hunt.invalid, hunt.seed) {
            (Some(why), _) => format!("INVALID: {why}"),
            (None, None) => format!("NOT FOUND in {} seeds", hunt.seeds_tried),
            (None, Some(_)) => hunt.caught_by.join(", "),
        };
        table.add_row([
            hunt.mutant.to_owned(),
            format!("{}; {}", hunt.breaks, hunt.source),
            caught,
            hunt.seed.map(|seed| seed.to_string()).unwrap_or_default(),
            format!("{:.1} s", hunt.wall_seconds),
            format!("{:.1} min", hunt.simulated_minutes),
        ]);
    }
    println!("{table}");
    for hunt in hunts.iter().filter(|hunt| hunt.seed.is_some()) {
        println!("{}: {}", hunt.mutant, hunt.evidence);
    }
    let found = hunts.iter().filter(|hunt| hunt.is_success()).count();
    println!("\n{found} of {} found, median {:.1} s", hunts.len(), median(hunts));
}

fn median(hunts: &[Hunt]) -> f64 {
    let mut walls: Vec<f64> = hunts.iter().map(|hunt| hunt.wall_seconds).collect();
    walls.sort_by(f64::total_cmp);
    walls.get(walls.len() / 2).copied().unwrap_or(0.0)
}

#[expect(clippy::cast_precision_loss, reason = "for people")]
fn minutes(milliseconds: u64) -> f64 {
    milliseconds as f64 / 60_000.0
}
