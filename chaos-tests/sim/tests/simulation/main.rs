//! Tests of `rotunda-sim simulate`, which runs clusters with faults in simulated time, and of `rotunda-sim shrink`,
//! which looks for the smallest scenario that still shows a violation. Fixed seeds violate no invariant and give the
//! same result every time, the committed scenarios stay sound, and invalid arguments are refused.

#![allow(clippy::unwrap_used, reason = "tests")]

mod backup;
mod founding;
mod long_runs;
mod meta_voters;
mod moves;
mod nodes;
mod relays;
mod scale;
mod story;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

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

/// A developer who searches for the cause of a violation repeats its seed with more detailed logs. The run must stay
/// the same.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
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
#[ignore = "make test-all: simulations of some minutes"]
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
