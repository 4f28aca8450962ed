//! Checks which words may appear in which source files, ignoring comments, and that every module begins with a
//! description.

use crate::tree::{self, File};

/// A restricted word, the files that may contain it, and the reason.
struct Rule {
    word: &'static str,
    /// Folders and files to which the rule applies.
    within: &'static [&'static str],
    /// Paths that may contain the word, or beginnings of such paths.
    allowed: &'static [&'static str],
    reason: &'static str,
}

const EVERYWHERE: &[&str] = &[""];
const BOOKING: &[&str] = &["node/booking/src/", "node/inventory/src/"];

const RULES: &[Rule] = &[
    Rule {
        word: "rocksdb::",
        within: EVERYWHERE,
        allowed: &[
            "raft-storage/src/db.rs",
            "raft-storage/src/engine/encrypted.rs",
            "raft-storage/src/engine/preallocated_wal.rs",
            "raft-storage/src/engine/reencryption.rs",
            "raft-storage/src/engine/rocks.rs",
        ],
        reason: "only the storage engine uses RocksDB",
    },
    Rule {
        word: "serde",
        within: BOOKING,
        allowed: &["node/booking/src/catalogue/description"],
        reason: "only a catalogue file is read with serde; stored and sent bytes have layouts of their own",
    },
    Rule {
        word: "utoipa",
        within: BOOKING,
        allowed: &["node/booking/src/catalogue/description"],
        reason: "the API has JSON types of its own, except for the catalogue file",
    },
    Rule {
        word: "serde_json",
        within: EVERYWHERE,
        // Manifests of backups are JSON for people and programs. Raft memberships are stored as JSON inside a
        // checksummed record, since they are rarely written and openraft may change their fields.
        allowed: &[
            "router/front/src/body.rs",
            "router/front/src/call.rs",
            "router/front/src/event_source.rs",
            "router/front/src/problem.rs",
            "router/sales/src",
            "router/office/src",
            "router/src/docs",
            // Pages are clients of the HTTP API.
            "router/web/src",
            // Payment providers answer in JSON.
            "router/payments/src/stripe",
            // Webhooks and the messages for brokers.
            "router/relay/src/payload.rs",
            // Servers for OAuth tokens answer in JSON.
            "router/relay/src/sinks/mail/oauth.rs",
            "deploy/backup/src/manifest.rs",
            "deploy/cli/",
            "deploy/demo/",
            "chaos-tests/",
            "dashboards/generator/",
            // Log lines are JSON objects.
            "node/telemetry/src/logs/",
            // Support bundles contain the settings of any server.
            "node/telemetry/src/support.rs",
            "dashboards/overview/",
            "raft-storage/src/record.rs",
        ],
        reason: "JSON is used at the edges only; inside there are domain types and binary encodings",
    },
    Rule {
        word: "rotunda_protocol::proto",
        within: EVERYWHERE,
        allowed: &[
            "node/protocol/",
            "node/src/audit.rs",
            "node/src/grpc",
            "node/src/node.rs",
            "node/src/server.rs",
            "node/src/clock/monitor.rs",
            "node/src/meta/",
            "node/src/joining.rs",
            "node/src/metrics.rs",
            "deploy/cli/src/nodes/resize.rs",
            "node/src/placement/",
            "deploy/cli/src/placement",
            "chaos-tests/bench/src/moves.rs",
            "chaos-tests/src/cluster/resizing.rs",
            "chaos-tests/src/scenarios/",
            "chaos-tests/sim/src/elastic/operator.rs",
            "chaos-tests/tests/house/",
        ],
        reason: "generated types are only used for communication between processes; the rest uses domain types",
    },
    Rule {
        word: "rotunda_grpc::proto",
        within: EVERYWHERE,
        allowed: &[
            "node/protocol/",
            "node/raft/src/group.rs",
            "node/raft/src/network",
            "node/raft/src/peer.rs",
            "node/raft/src/quorum.rs",
            "node/raft/src/service.rs",
            "chaos-tests/tests/house/",
        ],
        reason: "generated types are only used for communication between processes; the rest uses domain types",
    },
    Rule {
        word: "core_for_tests",
        within: EVERYWHERE,
        allowed: &[
            "node/raft/src/group.rs",
            "node/src/shards/stop_tests.rs",
            "chaos-tests/tests/house/",
        ],
        reason: "openraft's code is compiled only in node/raft; add a method to `Group`",
    },
    Rule {
        word: "unbounded",
        within: EVERYWHERE,
        allowed: &["chaos-tests/tests/house/"],
        reason: "every queue must be bounded",
    },
    Rule {
        word: "SystemTime",
        within: BOOKING,
        allowed: &[],
        reason: "the time comes from the log entry",
    },
    Rule {
        word: "Instant",
        within: BOOKING,
        allowed: &[],
        reason: "the time comes from the log entry",
    },
    Rule {
        word: "Timestamp::now",
        within: BOOKING,
        allowed: &[],
        reason: "the time comes from the log entry",
    },
    Rule {
        word: "Zoned::now",
        within: BOOKING,
        allowed: &[],
        reason: "the time comes from the log entry",
    },
    Rule {
        word: "HashMap",
        within: BOOKING,
        allowed: &[],
        reason: "its iteration order differs between replicas",
    },
    Rule {
        word: "HashSet",
        within: BOOKING,
        allowed: &[],
        reason: "its iteration order differs between replicas",
    },
    Rule {
        word: "std::fs",
        within: BOOKING,
        allowed: &[],
        reason: "booking must not use files",
    },
    Rule {
        word: "std::net",
        within: BOOKING,
        allowed: &[],
        reason: "booking must not use the network",
    },
    Rule {
        word: "std::thread",
        within: BOOKING,
        allowed: &[],
        reason: "booking must not use threads",
    },
    Rule {
        word: "std::env",
        within: BOOKING,
        allowed: &[],
        reason: "environment variables differ between replicas",
    },
    Rule {
        word: "async fn",
        within: BOOKING,
        allowed: &[],
        reason: "booking must not wait for anything",
    },
    Rule {
        word: "f32",
        within: BOOKING,
        allowed: &[],
        reason: "money and counts are integers",
    },
    Rule {
        word: "f64",
        within: BOOKING,
        // A catalogue file has a tax rate such as 887.5, which the import turns into an integer.
        allowed: &["node/booking/src/catalogue/description/fractions.rs"],
        reason: "money and counts are integers",
    },
    Rule {
        word: "jiff::",
        within: BOOKING,
        allowed: &[
            "node/booking/src/calendar",
            "node/booking/src/catalogue",
            "node/booking/src/ids",
        ],
        reason: "applying an entry must not use time zone tables: they differ between versions",
    },
];

/// True if `line` contains `word` as a whole word.
fn contains_word(line: &str, word: &str) -> bool {
    let is_part = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        let before = line[..at].chars().next_back();
        let after = line[at + word.len()..].chars().next();
        !before.is_some_and(is_part) && (word.ends_with(':') || !after.is_some_and(is_part))
    })
}

fn violations(rule: &Rule, files: &[File]) -> Vec<String> {
    files
        .iter()
        .filter(|file| rule.within.iter().any(|folder| file.path.starts_with(folder)))
        .filter(|file| !rule.allowed.iter().any(|allowed| file.path.starts_with(allowed)))
        .filter(|file| !file.is_test())
        .flat_map(|file| {
            let lines = file.code().filter(|(_, line)| contains_word(line, rule.word));
            lines
                .map(|(number, line)| format!("{}:{number}: {}", file.path, line.trim()))
                .collect::<Vec<_>>()
        })
        .collect()
}

#[test]
fn restricted_words_appear_only_in_permitted_files() {
    let files = tree::sources();
    let found: Vec<String> = RULES
        .iter()
        .flat_map(|rule| {
            let violations = violations(rule, &files).into_iter();
            violations
                .map(|violation| format!("{violation}\n    `{}`: {}", rule.word, rule.reason))
                .collect::<Vec<_>>()
        })
        .collect();
    tree::assert_none("These words are not permitted in these files:", &found);
}

/// Tests that the rules can find something.
#[test]
fn a_restricted_word_is_found() {
    let file = |path: &str, text: &str| File {
        path: path.to_owned(),
        text: text.to_owned(),
    };
    let rule = &Rule {
        word: "HashMap",
        within: BOOKING,
        allowed: &["node/booking/src/calendar"],
        reason: "",
    };
    let restricted = "//! HashMap in prose\nuse std::collections::HashMap;\n";
    let found = violations(rule, &[file("node/booking/src/hold.rs", restricted)]);
    assert_eq!(found, ["node/booking/src/hold.rs:2: use std::collections::HashMap;"]);
    for (path, text) in [
        ("node/booking/src/calendar.rs", restricted),
        ("node/booking/src/hold/tests.rs", restricted),
        ("router/src/main.rs", restricted),
        ("node/booking/src/hold.rs", "struct MyHashMapLike; // HashMap\n"),
        (
            "node/booking/src/hold.rs",
            "#[cfg(test)]\nmod tests {\n    use std::collections::HashMap;\n}\n",
        ),
    ] {
        assert_eq!(violations(rule, &[file(path, text)]), [""; 0], "{path}: {text}");
    }
}

#[test]
fn every_module_begins_with_a_description() {
    let without: Vec<String> = tree::sources()
        .into_iter()
        .filter(|file| {
            // Attributes of the module may come before its description.
            let first = file
                .text
                .lines()
                .find(|line| !line.trim().is_empty() && !line.starts_with("#!["));
            !first.is_some_and(|line| line.starts_with("//!"))
        })
        .map(|file| file.path)
        .collect();
    tree::assert_none(
        "A module begins with `//!` and a description: what it is, who calls it, what it leaves out. These do not:",
        &without,
    );
}
