//! Tests that a written history reads back unchanged, and that unreadable lines are reported by number.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use super::*;
use crate::model_cluster::{Plan, history};

fn small() -> SavedHistory {
    history(Plan {
        operations: 60,
        ..Plan::default()
    })
}

fn text(saved: &SavedHistory) -> String {
    String::from_utf8(saved.write(Vec::new()).unwrap()).unwrap()
}

#[test]
fn a_written_history_reads_back() {
    let saved = small();
    let again = SavedHistory::read(text(&saved).as_bytes()).unwrap();
    assert_eq!(again.end.map(|end| end.lines), Some(saved.lines));
    let as_before = SavedHistory {
        end: None,
        lines: saved.lines,
        ..again
    };
    assert!(as_before == saved);
}

/// The error for a history in which `change` has changed or removed lines.
fn problems(change: impl Fn(usize, &str) -> Option<String>) -> String {
    let whole = text(&small());
    let lines = whole
        .lines()
        .enumerate()
        .filter_map(|(number, line)| change(number + 1, line));
    let broken: String = lines.map(|line| line + "\n").collect();
    SavedHistory::read(broken.as_bytes()).unwrap_err().to_string()
}

#[test]
fn an_unreadable_line_is_reported_with_its_number_and_reason() {
    let change = |number: usize, line: &str, to: &str| Some(if number == 9 { to.to_owned() } else { line.to_owned() });
    for (to, reason) in [
        ("{", "line 9: EOF"),
        ("[]", "line 9: invalid"),
        ("{\"a\":1}", "line 9: missing field `kind`"),
        ("{\"kind\":\"op\",\"client\":\"x\"}", "line 9: missing field"),
        (
            "{\"kind\":\"hash\",\"node\":1,\"shard\":1,\"index\":4,\"hash\":\"zz\"}",
            "line 9: \"zz\": not hexadecimal digits",
        ),
        ("{\"kind\":\"header\",\"version\":1}", "line 9: a second header"),
        (
            "{\"kind\":\"end\",\"at_ns\":1,\"lines\":8}",
            "line 10: it comes after the end line",
        ),
    ] {
        let found = problems(|number, line| change(number, line, to));
        assert!(found.contains(reason), "{to}: {found}");
    }
}

#[test]
fn an_operation_that_returned_before_it_was_invoked_is_refused() {
    let op = r#"{"kind":"op","client":"x","op":"hold","invoked_ns":5,"returned_ns":4,"outcome":"unknown"}"#;
    let found = problems(|number, line| Some(if number == 9 { op.to_owned() } else { line.to_owned() }));
    assert!(found.contains("line 9: it returned before it was invoked"), "{found}");
}

#[test]
fn a_truncated_history_is_refused_unless_unfinished_is_allowed() {
    let whole = text(&small());
    let torn = &whole[..whole.len() / 2];
    let found = SavedHistory::read(torn.as_bytes()).unwrap_err().to_string();
    assert!(found.contains("the file ends within the line"), "{found}");
    let unfinished = SavedHistory::read_unfinished(torn.as_bytes()).unwrap();
    assert!(unfinished.lines > 10);
    let without_end = problems(|_, line| (!line.contains("\"kind\":\"end\"")).then(|| line.to_owned()));
    assert!(without_end.contains("no end line"), "{without_end}");
    let with_a_hole = problems(|number, line| (number != 9).then(|| line.to_owned()));
    assert!(with_a_hole.contains("lines were written before it"), "{with_a_hole}");
}

#[test]
fn other_format_versions_and_other_kinds_of_files_are_refused() {
    let newer = problems(|number, line| {
        Some(if number == 1 {
            line.replace("\"version\":1", "\"version\":2")
        } else {
            line.to_owned()
        })
    });
    assert!(
        newer.contains("the file has version 2 of the format; this program reads version 1"),
        "{newer}"
    );
    let other = SavedHistory::read(&b"PK\x03\x04 something else"[..])
        .unwrap_err()
        .to_string();
    assert!(other.contains("line 1"), "{other}");
    assert!(
        SavedHistory::read(&b""[..])
            .unwrap_err()
            .to_string()
            .contains("the file is empty")
    );
}

#[test]
fn unknown_kinds_and_fields_are_ignored() {
    let whole = text(&small());
    let later = whole.replacen("\"kind\":\"op\"", "\"kind\":\"op\",\"mood\":\"good\"", 1);
    let later = later.replacen("\"kind\":\"fault\"", "\"kind\":\"weather\"", 2);
    let saved = SavedHistory::read(later.as_bytes()).unwrap();
    assert_eq!(
        saved.left_out.values().sum::<u64>(),
        2.min(whole.matches("\"kind\":\"fault\"").count() as u64)
    );
}

#[test]
fn the_http_status_of_an_error_is_not_read_as_a_booking_status() {
    let body = br#"{"type":"about:blank","status":409,"code":"sold_out","errors":[]}"#;
    let response = crate::messages::OpResponse::of_body(body);
    assert_eq!((response.code.as_deref(), response.status), (Some("sold_out"), None));
}
