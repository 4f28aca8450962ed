//! Checks that metrics are named in one place, `dashboards/metrics`: no other source contains a metric's name, and
//! every metric that is declared there, except those of libraries and of Prometheus, is registered by some code.

use rotunda_metrics::{Metric, process};

use crate::tree::{self, File};

/// Folders with code that registers metrics. chaos-tests is not one of them: it reads metrics by name, as monitoring
/// does.
const REGISTERING: &[&str] = &["node/tls/src/", "node/", "router/", "raft-storage/", "deploy/cli/"];

fn registering_sources() -> impl Iterator<Item = File> {
    let files = tree::sources().into_iter();
    files.filter(|file| !file.is_test() && REGISTERING.iter().any(|folder| file.path.starts_with(folder)))
}

#[test]
fn metrics_are_named_only_by_their_constants() {
    let metrics = rotunda_metrics::all();
    let mut literals = Vec::new();
    for file in registering_sources() {
        for (number, line) in file.code() {
            for text in line.split('"').skip(1).step_by(2) {
                if metrics
                    .iter()
                    .any(|metric| metric.name == text && text != process::UP.name)
                {
                    literals.push(format!("{}:{number}: {text}", file.path));
                }
            }
        }
    }
    tree::assert_none(
        "Use the constants of dashboards/metrics instead of these names:",
        &literals,
    );
}

/// The macro around each use of a constant, such as `gauge` in `gauge!(names::RAFT_TERM.name, ..)`.
fn registered_as<'a>(text: &'a str, constant: &str) -> Vec<&'a str> {
    let used = format!("::{constant}.name");
    let plain = format!("({constant}.name");
    let uses = text.match_indices(&used).chain(text.match_indices(&plain));
    uses.filter_map(|(at, _)| {
        let before = &text[..=at];
        let call = before.rfind('(')?;
        let name = before[..call].strip_suffix('!')?;
        name.rsplit(|c: char| !c.is_alphanumeric() && c != '_').next()
    })
    .collect()
}

#[test]
fn every_metric_is_registered_with_its_declared_kind() {
    let constants = tree::files("dashboards/metrics/src", "rs");
    let constant_of = |metric: &Metric| {
        let quoted = format!("\"{}\"", metric.name);
        let lines = constants.iter().flat_map(|file| file.text.lines());
        let line = lines
            .clone()
            .find(|line| line.contains(&quoted))
            .expect("a line of the constants");
        line.split_whitespace().next().expect("a constant").to_owned()
    };
    let sources: Vec<File> = registering_sources().collect();
    let mut wrong = Vec::new();
    for metric in rotunda_metrics::all() {
        if process::FOREIGN.iter().any(|foreign| foreign.name == metric.name) {
            continue;
        }
        let constant = constant_of(&metric);
        let mut uses = 0;
        for file in &sources {
            uses += file.text.matches(&format!("{constant}.name")).count();
            for macro_name in registered_as(&file.text, &constant) {
                if ["counter", "gauge", "histogram"].contains(&macro_name) && macro_name != metric.kind.as_str() {
                    wrong.push(format!("{}: {constant} is not a {macro_name}", file.path));
                }
            }
        }
        if uses == 0 {
            wrong.push(format!("{constant}: no code registers {}", metric.name));
        }
    }
    tree::assert_none("Metrics that are not registered as declared:", &wrong);
}

#[test]
fn a_metric_registered_as_another_kind_is_found() {
    let text =
        "counter!(\n    names::TERM.name,\n    \"shard\" => 1); metrics::gauge!(TERM.name).set(1.0); set(TERM.name, 1)";
    assert_eq!(registered_as(text, "TERM"), ["counter", "gauge"]);
}
