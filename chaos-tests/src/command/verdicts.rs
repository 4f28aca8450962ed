//! Formats the verdicts of the invariants for all commands: table cells, findings with the events that led to them,
//! JSON.

use std::fmt::Write as _;
use std::io::IsTerminal as _;

use comfy_table::{Cell, Color, ContentArrangement, Table, presets};
use rotunda_history::invariants::{Ruling, Verdict};
use serde_json::{Map, Value, json};

/// Findings shown for each invariant. `--output json` and the HTML page have more.
const MAX_FINDINGS: usize = 5;

/// Colours are used on terminals, unless NO_COLOR is set (<https://no-color.org>).
fn colour() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty()) && std::io::stdout().is_terminal()
}

/// An empty table in the style of all commands.
pub(super) fn new_table() -> Table {
    let mut table = Table::new();
    table
        .load_style(presets::UTF8_FULL_CONDENSED)
        .set_content_arrangement(ContentArrangement::Dynamic);
    table
}

pub(super) fn ruling(ruling: Ruling) -> Cell {
    let cell = Cell::new(ruling.to_string());
    if !colour() {
        return cell;
    }
    cell.fg(match ruling {
        Ruling::Sound => Color::Green,
        Ruling::Violated => Color::Red,
        Ruling::Undecided | Ruling::NotCovered => Color::Yellow,
    })
}

/// What was checked, and how much of it.
pub(super) fn looked_at(verdict: &Verdict) -> String {
    let counts = verdict.looked_at.iter().filter(|(_, count)| *count > 0);
    let counts: Vec<String> = counts.map(|(what, count)| format!("{count} {what}")).collect();
    counts.join(", ")
}

/// Appends the findings, each with the events that led to it.
pub(super) fn findings(text: &mut String, verdicts: &[Verdict]) {
    for verdict in verdicts.iter().filter(|verdict| verdict.found > 0) {
        let _ = writeln!(
            text,
            "\n{} VIOLATED ({}): {}",
            verdict.id, verdict.found, verdict.promise
        );
        for finding in verdict.findings.iter().take(MAX_FINDINGS) {
            let _ = writeln!(text, "  - {finding}");
            for event in &finding.last_events {
                let _ = writeln!(text, "      {event}");
            }
        }
        let more = verdict.found.saturating_sub(MAX_FINDINGS as u64);
        if more > 0 {
            let _ = writeln!(text, "  and {more} more");
        }
    }
}

/// The verdicts as JSON.
pub(super) fn as_json(verdicts: &[Verdict]) -> Vec<Value> {
    let one = |verdict: &Verdict| {
        let looked_at: Map<String, Value> = verdict
            .looked_at
            .iter()
            .map(|(what, count)| ((*what).to_owned(), json!(count)))
            .collect();
        json!({
            "id": verdict.id,
            "promise": verdict.promise,
            "verdict": verdict.ruling(),
            "looked_at": looked_at,
            "found": verdict.found,
            "findings": verdict.findings,
            "undecided": verdict.undecided,
            "not_covered": verdict.not_covered,
        })
    };
    verdicts.iter().map(one).collect()
}
