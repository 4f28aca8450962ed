//! Tests of `rotunda-sim simulate`, which runs clusters with faults in simulated time, and of `rotunda-sim shrink`,
//! which looks for the smallest scenario that still shows a violation. Fixed seeds violate no invariant and give the
//! same result every time, the committed scenarios stay sound, and invalid arguments are refused.

#![allow(clippy::unwrap_used, reason = "tests")]

mod backup;
mod founding;
mod meta_voters;
mod moves;
mod nodes;
mod relays;
mod scale;
mod story;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use rotunda_sim::elastic::plan::Step;
use serde_json::Value;

fn run_program(arguments: &[&str]) -> Output {
    let program = env!("CARGO_BIN_EXE_rotunda-sim");
    Command::new(program).args(arguments).output().unwrap()
}

/// Runs `rotunda-sim simulate`, which must find no violation. Returns its report.
fn simulate(flags: &[&str]) -> Value {
    let output = run_program(&[&["simulate", "--output", "json"], flags].concat());
    let stderr = String::from_utf8_lossy(&output.stderr);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {stderr}"));
    assert!(output.status.success(), "{report:#}\n{stderr}");
    report
}

/// Sum of a count over all seeds.
fn sum(report: &Value, name: &str) -> u64 {
    let seeds = report["seeds"].as_object().unwrap().values();
    seeds.map(|seed| seed["counts"][name].as_u64().unwrap_or(0)).sum()
}

#[test]
fn seeds_with_every_fault_are_sound_and_repeatable() {
    let report = simulate(&["--seeds", "1..16", "--minutes", "5"]);
    assert_eq!(report["sound"], true, "{report:#}");
    assert_eq!(report["seeds"].as_object().unwrap().len(), 16);
    assert!(report["run_twice"].as_u64().unwrap() >= 1);
    // Each of the following events must have happened, or the runs would not have tested it.
    for what in [
        "requests",
        "elections",
        "expiries",
        "answers replayed",
        "exchanges",
        "cancellations by line",
        "tickets accepted",
        "tickets scanned twice",
        "merges of scans",
        "waived online",
        "waived offline",
        "snapshots installed",
        "truncations of a log",
        "torn tails",
        "unsynced log batches lost",
        "nodes lost to damage",
        "calls that arrived twice",
        "relays killed",
        "relays stopped",
        "relays paused",
        "relays cut off",
        "relays with a wrong clock",
        "leases taken over",
        "replays of sinks",
        "batches stored in part",
        "failed deliveries",
        "events delivered again",
        "events listed as undelivered",
        "events of refunds",
        "reminders",
        "edits of catalogues",
        "prices changed by rules",
        "goods priced",
        "gift cards sold",
        "gift cards taken back",
        "debits of gift cards",
        "debits at other venues",
        "debits returned",
        "gift cards found empty",
        "uses of promo codes",
        "promo codes found used up",
        "aborted orders with debits",
        "orders paid by gift card and provider",
        "orders paid at a counter",
        "orders with a discount",
        "invoices",
        "credit notes",
        "documents read",
        "nodes that joined",
        "nodes that left",
        "nodes that joined again",
        "jobs of the operator",
        "jobs for leaving nodes",
        "jobs for repair",
        "jobs for zones and regions",
        "jobs of the balancer",
        "jobs done",
        "jobs cancelled",
        "snapshots resumed",
        "replicas deleted",
        "leaders moved by the balancer",
    ]
    .into_iter()
    .chain(Step::ALL.map(Step::counter))
    {
        assert!(sum(&report, what) > 0, "no {what}: {report:#}");
    }
}

#[test]
#[ignore = "make test-all: simulated clusters of five nodes"]
fn clusters_of_five_nodes_are_sound() {
    let report = simulate(&["--seeds", "1..4", "--minutes", "5", "--nodes", "5", "--shards", "5"]);
    assert!(sum(&report, "elections") > 0, "{report:#}");
}

/// The history once lacked an attempt to place an order that reached the log while its router died. That is rare, and
/// each change of the nodes' timing moves it to other seeds; this one revealed it.
#[test]
#[ignore = "make test-all: a long simulation in which a router dies during a command"]
fn the_last_command_of_a_router_that_dies_is_in_the_history() {
    assert_eq!(simulate(&["--seed", "95", "--minutes", "10"])["sound"], true);
}

/// I21 once took a descriptor that was lost to damage for the deletion of a listed replica (seed 69), and a lost
/// tombstone for the start of a deleted one (seed 193).
#[test]
#[ignore = "make test-all: simulations in which a disk is damaged right after a move"]
fn damage_neither_deletes_nor_starts_a_replica() {
    for seed in ["69", "193"] {
        // Not every kind of fault takes effect in these seeds, so the exit code is not 0.
        let output = run_program(&["simulate", "--seed", seed, "--minutes", "5", "--output", "json"]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(
            report["seeds"][seed]["violations"],
            Value::Array(Vec::new()),
            "{report:#}"
        );
    }
}

/// A developer who searches for the cause of a violation repeats its seed with more detailed logs. The run must stay
/// the same.
#[test]
fn saving_the_logs_does_not_change_the_run() {
    let dir = tempfile::tempdir().unwrap();
    let seed = ["--seed", "1", "--minutes", "1", "--faults", "kill"];
    let trace = |flags: &[&str]| simulate(&[&seed, flags].concat())["seeds"]["1"]["trace"].clone();
    let without_logs = trace(&[]);
    assert!(without_logs.is_string(), "{without_logs}");
    let mut sizes = Vec::new();
    for filter in ["warn", "info"] {
        let file = dir.path().join("nodes.log");
        let with_logs = trace(&["--log", file.to_str().unwrap(), "--log-filter", filter]);
        assert_eq!(with_logs, without_logs, "with {filter}");
        let log = std::fs::read_to_string(file).unwrap();
        // Each line begins with the simulated seconds. The nodes must log until the end of the simulated minute.
        let last = log.lines().last().unwrap();
        let last: f64 = last.split_whitespace().next().unwrap().parse().unwrap();
        assert!(log.contains(" node 2 ") && last > 50.0, "{filter}: {last}");
        sizes.push(log.len());
    }
    assert!(sizes[0] < sizes[1], "{sizes:?}");
}

/// Each scenario is the smallest that revealed a bug, which is now fixed, or that reveals a bug seeded on purpose in
/// builds with the feature `mutants`.
#[test]
fn committed_scenarios_stay_sound() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios");
    let files = std::fs::read_dir(&dir).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<PathBuf> = files
        .filter(|file| file.extension().is_some_and(|end| end == "json"))
        .collect();
    files.sort();
    assert!(!files.is_empty(), "no scenarios in {}", dir.display());
    for file in files {
        let report = simulate(&["--scenario", file.to_str().unwrap()]);
        assert_eq!(report["sound"], true, "{}: {report:#}", file.display());
    }
}

#[test]
fn shrinking_a_sound_seed_fails_and_writes_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let out = dir.path().join("small.json");
    let output = run_program(&[
        "shrink",
        "--seed",
        "1",
        "--minutes",
        "1",
        "--out",
        out.to_str().unwrap(),
    ]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(!out.exists());
}

#[test]
fn invalid_arguments_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    let truncated = dir.path().join("truncated.json");
    std::fs::write(&truncated, "{\"format\": 1").unwrap();
    for flags in [
        &["--nodes", "4", "--seed", "1"][..],
        &["--faults", "earthquake", "--seed", "1"],
        &["--seeds", "5..1"],
        &["--seed", "1", "--seeds", "1..2"],
        &["--scenario", truncated.to_str().unwrap()],
        &["--scenario", "nowhere.json"],
        &[],
    ] {
        let output = run_program(&[&["simulate"], flags].concat());
        assert_eq!(output.status.code(), Some(2), "{flags:?}");
    }
}
