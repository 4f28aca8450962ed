//! Prints the results of runs on real processes, as tables and as JSON.

use std::fmt::Write as _;

use comfy_table::{Cell, Table};
use rotunda_chaos::lab::capabilities::Capabilities;
use rotunda_chaos::scenarios::attach::{Attach, AttachOutcome};
use rotunda_chaos::scenarios::history_file::RequestCounts;
use rotunda_chaos::scenarios::run::{Outcome, unmet_needs};
use rotunda_chaos::scenarios::{ALL, Scenario};
use rotunda_history::invariants::Verdict;
use serde_json::{Value, json};

use super::verdicts;

/// The scenarios, each with the reason if it cannot run on this machine.
pub(crate) fn list(capabilities: &Capabilities) -> String {
    let mut text = String::new();
    for scenario in ALL {
        let _ = writeln!(text, "{:21} {}", scenario.name(), scenario.about());
        if let Some(why) = unmet_needs(scenario, capabilities) {
            let _ = writeln!(text, "{:21} NOT COVERED here: {why}", "");
        }
    }
    for (what, why) in capabilities.not_covered() {
        let _ = writeln!(text, "NOT COVERED: {what}: {why}");
    }
    text
}

fn add_request_counts(table: &mut Table, counts: &RequestCounts) {
    table.add_row(["requests".to_owned(), counts.requests.to_string()]);
    table.add_row(["attempts".to_owned(), counts.attempts.to_string()]);
    table.add_row(["unknown".to_owned(), counts.unknown.to_string()]);
}

fn verdict_table(all: &[Verdict]) -> Table {
    let mut table = verdicts::new_table();
    table.set_header(["invariant", "verdict", "checked"]);
    for verdict in all {
        let mut looked_at = verdicts::looked_at(verdict);
        for reason in verdict.undecided.iter().chain(&verdict.not_covered) {
            let joint = if looked_at.is_empty() { "" } else { "; " };
            let _ = write!(looked_at, "{joint}{reason}");
        }
        table.add_row([
            Cell::new(format!("{} {}", verdict.id, verdict.promise)),
            verdicts::ruling(verdict.ruling()),
            Cell::new(looked_at),
        ]);
    }
    table
}

/// The result of one run.
pub(crate) fn text(outcome: &Outcome) -> String {
    let mut run = verdicts::new_table();
    run.set_header([outcome.scenario.name().to_owned(), String::new()]);
    add_request_counts(&mut run, &outcome.counts);
    for (kind, counters) in &outcome.faults {
        run.add_row([
            format!("fault {kind}"),
            format!("{} injected, {} took effect", counters.begun, counters.effective),
        ]);
    }
    run.add_row([
        "nodes that ended by themselves".to_owned(),
        outcome.crashes.len().to_string(),
    ]);
    let healed = outcome
        .healed
        .map_or("never".to_owned(), |took| format!("{} ms", took.as_millis()));
    run.add_row(["served after the last fault".to_owned(), healed]);
    if let Some(words) = outcome.failovers.summary() {
        run.add_row(["fault to next booking".to_owned(), words]);
    }
    let invariants = verdict_table(&outcome.verdicts);
    let mut text = format!("{run}\n{invariants}\n");
    for remark in &outcome.remarks {
        let _ = writeln!(text, "note: {remark}");
    }
    for crash in &outcome.crashes {
        let _ = writeln!(text, "ended: {crash}");
    }
    verdicts::findings(&mut text, &outcome.verdicts);
    for problem in &outcome.problems {
        let _ = writeln!(text, "PROBLEM: {problem}");
    }
    let _ = writeln!(
        text,
        "{}: {}\n  page: {}\n  again: {}\n",
        outcome.scenario,
        if outcome.is_sound() { "sound" } else { "NOT SOUND" },
        outcome.folder.join("report.html").display(),
        outcome.command
    );
    text
}

/// An overview of several runs, and what was skipped.
pub(crate) fn summary(outcomes: &[Outcome], left_out: &[(Scenario, String)], capabilities: &Capabilities) -> String {
    let mut text = String::new();
    if outcomes.len() > 1 {
        let mut table = verdicts::new_table();
        table.set_header(["scenario", "requests", "unknown", "faults", "healed", "verdict"]);
        for outcome in outcomes {
            let faults: u64 = outcome.faults.values().map(|counters| counters.effective).sum();
            table.add_row([
                outcome.scenario.name().to_owned(),
                outcome.counts.requests.to_string(),
                outcome.counts.unknown.to_string(),
                faults.to_string(),
                outcome
                    .healed
                    .map_or("never".to_owned(), |took| format!("{} ms", took.as_millis())),
                if outcome.is_sound() { "sound" } else { "NOT SOUND" }.to_owned(),
            ]);
        }
        let _ = writeln!(text, "{table}");
    }
    for (scenario, why) in left_out {
        let _ = writeln!(text, "NOT COVERED: {scenario}: {why}");
    }
    for (what, why) in capabilities.not_covered() {
        let _ = writeln!(text, "NOT COVERED: {what}: {why}");
    }
    text
}

/// The results as JSON.
pub(crate) fn as_json(outcomes: &[Outcome], left_out: &[(Scenario, String)], capabilities: &Capabilities) -> Value {
    let ms = |percent: usize, outcome: &Outcome| {
        outcome
            .failovers
            .percentile(percent)
            .map(|time| u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
    };
    let runs: Vec<Value> = outcomes
        .iter()
        .map(|outcome| {
            json!({
                "scenario": outcome.scenario.name(),
                "sound": outcome.is_sound(),
                "folder": outcome.folder,
                "command": outcome.command,
                "requests": outcome.counts.requests,
                "attempts": outcome.counts.attempts,
                "unknown": outcome.counts.unknown,
                "faults": outcome.faults,
                "healed_ms": outcome.healed.map(|took| u64::try_from(took.as_millis()).unwrap_or(u64::MAX)),
                "next_booking_ms": {
                    "count": outcome.failovers.count(),
                    "p50": ms(50, outcome),
                    "p99": ms(99, outcome),
                    "max": ms(100, outcome),
                },
                "nodes_that_ended": outcome.crashes,
                "remarks": outcome.remarks,
                "problems": outcome.problems,
                "invariants": verdicts::as_json(&outcome.verdicts),
            })
        })
        .collect();
    let not_covered: Vec<Value> = capabilities
        .not_covered()
        .into_iter()
        .map(|(what, why)| json!({ "what": what, "why": why }))
        .chain(
            left_out
                .iter()
                .map(|(scenario, why)| json!({ "what": scenario.name(), "why": why })),
        )
        .collect();
    json!({
        "sound": outcomes.iter().all(Outcome::is_sound),
        "runs": runs,
        "not_covered": not_covered,
    })
}

/// The result of an attached run.
pub(crate) fn attached(attach: &Attach, outcome: &AttachOutcome) -> String {
    let mut run = verdicts::new_table();
    run.set_header([format!("attached to {}", attach.router_url), String::new()]);
    add_request_counts(&mut run, &outcome.counts);
    let invariants = verdict_table(&outcome.verdicts);
    let mut text = format!("{run}\n{invariants}\n");
    for reason in &outcome.not_covered {
        let _ = writeln!(text, "NOT COVERED: {reason}");
    }
    verdicts::findings(&mut text, &outcome.verdicts);
    let _ = writeln!(
        text,
        "page: {}\nagain: {}",
        attach.folder.join("report.html").display(),
        attach.command
    );
    text
}

/// The result of an attached run as JSON.
pub(crate) fn attached_json(attach: &Attach, outcome: &AttachOutcome) -> Value {
    json!({
        "sound": rotunda_history::invariants::is_sound(&outcome.verdicts),
        "attached_to": attach.router_url,
        "folder": attach.folder,
        "command": attach.command,
        "requests": outcome.counts.requests,
        "attempts": outcome.counts.attempts,
        "unknown": outcome.counts.unknown,
        "not_covered": outcome.not_covered,
        "invariants": verdicts::as_json(&outcome.verdicts),
    })
}
