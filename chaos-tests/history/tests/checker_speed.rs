//! Measures how long it takes to check a history of requests and logs against all invariants. It prints durations and
//! sets no limit for them: `cargo test --workspace --test checker_speed -- --ignored --nocapture`. `OPERATIONS=n`
//! sets the number of requests in the history (otherwise a million), `KEEP=file` saves the generated history.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::io::BufReader;
use std::time::Instant;

use rotunda_history::invariants::{Evidence, Ruling, check_all, registry};
use rotunda_history::model_cluster::{Plan, history};
use rotunda_history::reader::SavedHistory;

#[test]
#[ignore = "a measurement"]
fn a_million_operations() {
    let operations = std::env::var("OPERATIONS")
        .ok()
        .and_then(|number| number.parse().ok())
        .unwrap_or(1_000_000);
    let clock = Instant::now();
    let made = history(Plan {
        operations,
        clients: 200,
        shards: 8,
        fault_every_ms: 10_000,
        ..Plan::default()
    });
    eprintln!(
        "{:7.2} s to make {} operations",
        clock.elapsed().as_secs_f64(),
        made.operations.len()
    );
    let clock = Instant::now();
    let bytes = made.write(Vec::new()).unwrap();
    drop(made);
    if let Ok(file) = std::env::var("KEEP") {
        std::fs::write(file, &bytes).unwrap();
    }
    eprintln!(
        "{:7.2} s to write {} MiB",
        clock.elapsed().as_secs_f64(),
        bytes.len() >> 20
    );
    let whole = Instant::now();
    let clock = Instant::now();
    let saved = SavedHistory::read(BufReader::new(bytes.as_slice())).unwrap();
    eprintln!("{:7.2} s to read {} lines", clock.elapsed().as_secs_f64(), saved.lines);
    drop(bytes);
    let clock = Instant::now();
    let evidence = Evidence::new(&saved).unwrap();
    eprintln!("{:7.2} s to decode and replay the logs", clock.elapsed().as_secs_f64());
    let clock = Instant::now();
    let verdicts = check_all(&evidence, &registry());
    eprintln!(
        "{:7.2} s for all {} invariants",
        clock.elapsed().as_secs_f64(),
        verdicts.len()
    );
    eprintln!(
        "{:7.2} s from the file to the verdicts; one invariant after the other:",
        whole.elapsed().as_secs_f64()
    );
    for invariant in registry() {
        let clock = Instant::now();
        let verdict = check_all(&evidence, &[invariant]).remove(0);
        let seconds = clock.elapsed().as_secs_f64();
        eprintln!(
            "{seconds:7.2} s {:12} {} {:?}",
            verdict.id,
            verdict.ruling(),
            verdict.looked_at
        );
        assert_ne!(verdict.ruling(), Ruling::Violated, "{verdict:#?}");
    }
}
