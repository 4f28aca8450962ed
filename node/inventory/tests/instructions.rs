//! Measures the cost of a hold in instructions, since a machine's speed varies but its instruction count does not. The
//! constants below are the last measured values. The test fails if a hold takes more instructions than these values
//! plus [`TOLERANCE_PERCENT`]. After a change that makes a hold cheaper, update the constants.

#![allow(clippy::expect_used, reason = "a test fails by panicking")]

use std::path::PathBuf;
use std::process::Command;

/// Instructions for each hold on a leader: decoding, applying and encoding the reply.
const LEADER: u64 = 9_200;
/// The same on a follower, which encodes no replies.
const FOLLOWER: u64 = 7_600;

/// How much the counts of different builds may differ, in percent, because of incremental compilation, the compiler and
/// the C library.
const TOLERANCE_PERCENT: u64 = 25;

fn example() -> PathBuf {
    let test = std::env::current_exe().expect("a path");
    let built = test.ancestors().nth(2).expect("the folder of the build");
    built.join("examples/apply")
}

/// Instructions for each hold.
fn count(role: &str) -> u64 {
    let folder = tempfile::tempdir().expect("a folder");
    let output = Command::new("valgrind")
        .args(["--tool=callgrind", "--toggle-collect=*measured*"])
        .arg(format!("--callgrind-out-file={}", folder.path().join("out").display()))
        .arg(example())
        .arg(role)
        .output()
        .expect("valgrind runs");
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{stderr}");
    let holds: u64 = String::from_utf8_lossy(&output.stdout)
        .trim()
        .parse()
        .expect("the number of holds");
    let collected = stderr.lines().find_map(|line| line.split_once("Collected : "));
    let instructions: u64 = collected.expect("a count").1.trim().parse().expect("a number");
    instructions / holds
}

#[test]
#[ignore = "make test-all: valgrind counts the instructions of a hold"]
fn a_hold_stays_within_its_instruction_budget() {
    if Command::new("valgrind").arg("--version").output().is_err() {
        assert!(
            std::env::var_os("CI").is_none(),
            "valgrind is missing: apt-get install valgrind"
        );
        eprintln!("NOT RUN: valgrind is missing: apt-get install valgrind");
        return;
    }
    assert!(
        example().exists(),
        "{} is missing: cargo build --workspace --locked --example apply",
        example().display()
    );
    for (role, recorded) in [("leader", LEADER), ("follower", FOLLOWER)] {
        let counted = count(role);
        println!("{role}: {counted} instructions per hold; the last recorded value is {recorded}");
        let max = recorded + recorded * TOLERANCE_PERCENT / 100;
        assert!(
            counted <= max,
            "a hold costs {counted} instructions on a {role}, but at most {max} are allowed; `make instructions` and \
             callgrind_annotate show where they are spent"
        );
    }
}
