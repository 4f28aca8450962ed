//! Checks the dependencies between crates and on restricted libraries. A new dependency is a design decision: add it to
//! docs/architecture.md with its reason, then to the tables here.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use crate::tree;

/// Each crate of the workspace, with the workspace crates that it may depend on.
const EDGES: &[(&str, &[&str])] = &[
    ("rotunda-mutant", &[]),
    ("rotunda-metrics", &[]),
    ("rotunda-dashboards", &["rotunda-metrics"]),
    ("rotunda-overview", &["rotunda-metrics"]),
    ("rotunda-service", &[]),
    // Written from Stripe's documentation, not from our client, so that tests reveal where one of the two
    // misunderstands Stripe.
    ("rotunda-payment-provider", &[]),
    ("rotunda-mailbox", &[]),
    // Telemetry passes traces from routers to nodes, and needs their wire format for that.
    ("rotunda-telemetry", &["rotunda-grpc", "rotunda-metrics"]),
    // It knows nothing of bookings, so that a change of their types does not compile it again.
    ("rotunda-grpc", &["rotunda-metrics", "rotunda-tls"]),
    ("rotunda-tls", &["rotunda-metrics"]),
    ("rotunda-booking", &["rotunda-booking-derive", "rotunda-mutant"]),
    ("rotunda-booking-derive", &[]),
    // Routers, relays and the client library must not depend on it, so that a changed rule does not recompile them.
    ("rotunda-inventory", &["rotunda-booking", "rotunda-mutant"]),
    ("rotunda-placement", &[]),
    ("rotunda-raft-storage", &["rotunda-metrics", "rotunda-mutant"]),
    (
        "rotunda-protocol",
        &["rotunda-booking", "rotunda-grpc", "rotunda-metrics", "rotunda-mutant"],
    ),
    // It knows nothing of bookings, so that a changed rule does not compile openraft's code again.
    (
        "rotunda-raft",
        &[
            "rotunda-grpc",
            "rotunda-metrics",
            "rotunda-mutant",
            "rotunda-raft-storage",
        ],
    ),
    (
        "rotunda-node",
        &[
            "rotunda-booking",
            "rotunda-inventory",
            "rotunda-metrics",
            "rotunda-mutant",
            "rotunda-overview",
            "rotunda-placement",
            "rotunda-protocol",
            "rotunda-raft",
            "rotunda-raft-storage",
            "rotunda-service",
            "rotunda-telemetry",
            "rotunda-tls",
        ],
    ),
    // Every request passes `front`, and an on-sale runs `sales`: neither may use the crates for PDF, mail or webhooks.
    (
        "rotunda-front",
        &[
            "rotunda-booking",
            "rotunda-contacts",
            "rotunda-metrics",
            "rotunda-overview",
            "rotunda-payments",
            "rotunda-protocol",
            "rotunda-service",
            "rotunda-telemetry",
            "rotunda-tls",
            "rotunda-web",
        ],
    ),
    (
        "rotunda-sales",
        &[
            "rotunda-booking",
            "rotunda-front",
            "rotunda-languages",
            "rotunda-metrics",
            "rotunda-payments",
            "rotunda-protocol",
        ],
    ),
    (
        "rotunda-office",
        &[
            "rotunda-booking",
            "rotunda-contacts",
            "rotunda-documents",
            "rotunda-front",
            "rotunda-languages",
            "rotunda-mail",
            "rotunda-overview",
            "rotunda-payments",
            "rotunda-protocol",
            "rotunda-sales",
            "rotunda-webhooks",
        ],
    ),
    (
        "rotunda-router",
        &[
            "rotunda-booking",
            "rotunda-contacts",
            "rotunda-front",
            "rotunda-metrics",
            "rotunda-office",
            "rotunda-overview",
            "rotunda-payments",
            "rotunda-protocol",
            "rotunda-sales",
            "rotunda-service",
            "rotunda-telemetry",
            "rotunda-tls",
            "rotunda-web",
            "rotunda-webhooks",
        ],
    ),
    (
        "rotunda-outbox",
        &[
            "rotunda-booking",
            "rotunda-metrics",
            "rotunda-mutant",
            "rotunda-protocol",
        ],
    ),
    (
        "rotunda-relay",
        &[
            "rotunda-booking",
            "rotunda-brokers",
            "rotunda-contacts",
            "rotunda-mail",
            "rotunda-metrics",
            "rotunda-outbox",
            "rotunda-overview",
            "rotunda-protocol",
            "rotunda-service",
            "rotunda-telemetry",
            "rotunda-tls",
            "rotunda-webhooks",
        ],
    ),
    // Pages reach the cluster only through the HTTP API.
    ("rotunda-web", &["rotunda-languages"]),
    ("rotunda-languages", &[]),
    // It knows nothing of bookings: the router fills in the documents.
    ("rotunda-documents", &["rotunda-languages"]),
    (
        "rotunda-mail",
        &["rotunda-booking", "rotunda-contacts", "rotunda-languages"],
    ),
    // It knows nothing of bookings: the relay makes the messages.
    ("rotunda-brokers", &["rotunda-tls"]),
    ("rotunda-contacts", &["rotunda-booking"]),
    ("rotunda-webhooks", &["rotunda-tls"]),
    (
        "rotunda-payments",
        &["rotunda-booking", "rotunda-mutant", "rotunda-tls"],
    ),
    (
        "rotunda-backup",
        &[
            "rotunda-inventory",
            "rotunda-node",
            "rotunda-protocol",
            "rotunda-raft-storage",
        ],
    ),
    // `cargo install` installs the binaries of one package, so this package contains all four and depends on the
    // servers' libraries. The `rotunda` command itself must not use them; a test below checks that.
    (
        "rotunda",
        &[
            "rotunda-backup",
            "rotunda-contacts",
            "rotunda-mailbox",
            "rotunda-node",
            "rotunda-overview",
            "rotunda-payment-provider",
            "rotunda-payments",
            "rotunda-protocol",
            "rotunda-relay",
            "rotunda-router",
            "rotunda-service",
            "rotunda-tls",
        ],
    ),
    // Simulated and real clusters share the invariants, so these depend on neither.
    (
        "rotunda-history",
        &[
            "rotunda-booking",
            "rotunda-inventory",
            "rotunda-payments",
            "rotunda-protocol",
        ],
    ),
    // Long runs use an optimised build, so the simulator depends neither on the router nor on the harness.
    (
        "rotunda-sim",
        &[
            "rotunda-booking",
            "rotunda-history",
            "rotunda-inventory",
            "rotunda-mutant",
            "rotunda-node",
            "rotunda-outbox",
            "rotunda-payment-provider",
            "rotunda-payments",
            "rotunda-placement",
            "rotunda-protocol",
            "rotunda-raft",
            "rotunda-raft-storage",
        ],
    ),
    (
        "rotunda-chaos",
        &[
            "rotunda-booking",
            "rotunda-contacts",
            "rotunda-history",
            "rotunda-mutant",
            "rotunda-protocol",
            "rotunda-sim",
            "rotunda-tls",
        ],
    ),
    (
        "rotunda-bench",
        &[
            "rotunda-booking",
            "rotunda-chaos",
            "rotunda-contacts",
            "rotunda-history",
            "rotunda-mailbox",
            "rotunda-protocol",
            "rotunda-service",
        ],
    ),
];

/// The top folders. A crate depends only on crates in its own folder or an earlier one, except for [`OPTIONAL`] ones.
const FOLDERS: &[&str] = &["dashboards", "raft-storage", "node", "router", "deploy", "chaos-tests"];

/// Crates that are only compiled with a feature. `rotunda-mutant` has the seeded bugs: they are planted in the product
/// on purpose, to test whether the simulator finds them.
const OPTIONAL: &[&str] = &["rotunda-mutant"];

/// Restricted libraries, with the only crates that may depend on them.
const RESTRICTED: &[(&str, &[&str])] = &[
    ("rocksdb", &["rotunda-raft-storage"]),
    ("openraft", &["rotunda-raft", "rotunda-raft-storage"]),
    // The simulated network between processes carries tonic's requests, the benchmark calls etcd, and the tests of
    // telemetry include a trace collector.
    (
        "tonic",
        &[
            "rotunda-grpc",
            "rotunda-node",
            "rotunda-protocol",
            "rotunda-raft",
            "rotunda-sim",
            "rotunda-bench",
            "rotunda-telemetry",
        ],
    ),
    // The benchmark speaks a part of etcd's protocol.
    ("prost", &["rotunda-grpc", "rotunda-bench"]),
    // The servers have routes on their admin ports: the overview page and telemetry's `/log`.
    (
        "axum",
        &[
            "rotunda-front",
            "rotunda-mailbox",
            "rotunda-node",
            "rotunda-office",
            "rotunda-overview",
            "rotunda-relay",
            "rotunda-router",
            "rotunda-sales",
            "rotunda-telemetry",
        ],
    ),
    ("governor", &["rotunda-front"]),
    ("sd-notify", &["rotunda-service"]),
    ("rustls", &["rotunda-brokers", "rotunda-tls", "rotunda-webhooks"]),
    ("rcgen", &["rotunda-tls"]),
    ("krilla", &["rotunda-documents"]),
    ("lapin", &["rotunda-brokers"]),
    ("async-nats", &["rotunda-brokers"]),
    ("rskafka", &["rotunda-brokers"]),
    ("object_store", &["rotunda-backup"]),
];

/// The only libraries that the booking rules may use. None has a clock, disk, network or scheduler. jiff has time zone
/// tables, but only the leader's `calendar` and the validation of catalogues may use them (see `names`). Seeded bugs
/// are only in the simulator's own build (see [`OPTIONAL`]).
const BOOKING_DEPENDENCIES: &[&str] = &[
    "bytes",
    // Its signatures are deterministic (RFC 8032).
    "ed25519-dalek",
    // Used for lookups only, never iterated, so its order has no effect.
    "hashbrown",
    "iso_currency",
    "jiff",
    "rotunda-booking-derive",
    "rotunda-mutant",
    // Only for the description of a catalogue (see `names`).
    "serde",
    "sha2",
    "smallvec",
    "thiserror",
    // Like serde.
    "utoipa",
    "xxhash-rust",
];

/// The workspace's packages, as `cargo metadata` describes them.
fn packages() -> Vec<serde_json::Value> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(["metadata", "--format-version", "1", "--no-deps", "--offline"])
        .current_dir(tree::root())
        .output()
        .expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).expect("cargo metadata prints JSON");
    metadata["packages"].as_array().expect("packages").clone()
}

/// The dependencies of each crate, without those for tests.
fn dependencies() -> BTreeMap<String, BTreeSet<String>> {
    packages()
        .iter()
        .map(|package| {
            let dependencies = package["dependencies"].as_array().expect("dependencies");
            let names = dependencies
                .iter()
                .filter(|dependency| dependency["kind"] != "dev")
                .map(|dependency| dependency["name"].as_str().expect("a name").to_owned())
                .collect();
            (package["name"].as_str().expect("a name").to_owned(), names)
        })
        .collect()
}

#[test]
fn crates_depend_only_on_permitted_crates() {
    let ours: BTreeSet<&str> = EDGES.iter().map(|(name, _)| *name).collect();
    let found: BTreeMap<String, BTreeSet<String>> = dependencies()
        .into_iter()
        .map(|(name, on)| (name, on.into_iter().filter(|on| ours.contains(on.as_str())).collect()))
        .collect();
    let allowed: BTreeMap<String, BTreeSet<String>> = EDGES
        .iter()
        .map(|(name, on)| ((*name).to_owned(), on.iter().map(|on| (*on).to_owned()).collect()))
        .collect();
    assert_eq!(
        found, allowed,
        "left: the manifests; right: the dependencies that docs/architecture.md permits"
    );
}

/// Covers the dependencies of tests, too.
#[test]
fn folders_depend_one_way() {
    let root = tree::root().canonicalize().expect("the repository");
    let rank = |path: &serde_json::Value| {
        let path = Path::new(path.as_str().expect("a path"))
            .canonicalize()
            .expect("a file");
        let rank = FOLDERS.iter().position(|folder| path.starts_with(root.join(folder)));
        rank.unwrap_or_else(|| panic!("{} is in none of {FOLDERS:?}", path.display()))
    };
    let mut found = Vec::new();
    for package in packages() {
        let own = rank(&package["manifest_path"]);
        for dependency in package["dependencies"].as_array().expect("dependencies") {
            let is_optional = OPTIONAL.iter().any(|optional| dependency["name"] == *optional);
            if dependency["path"].is_string() && !is_optional && rank(&dependency["path"]) > own {
                found.push(format!("{} depends on {}", package["name"], dependency["name"]));
            }
        }
    }
    tree::assert_none(
        &format!("A crate may only depend on its own folder and earlier ones of {FOLDERS:?}:"),
        &found,
    );
}

/// Cargo only knows the dependencies of whole packages, and this package has four binaries. So this test looks at the
/// source.
#[test]
fn the_rotunda_command_does_not_use_server_libraries() {
    let (servers, command): (Vec<_>, Vec<_>) = tree::files("deploy/cli/src", "rs")
        .into_iter()
        .partition(|file| file.path.starts_with("deploy/cli/src/bin/"));
    let uses = |file: &tree::File| {
        let libraries = ["rotunda_node", "rotunda_router", "rotunda_relay::"];
        file.code()
            .any(|(_, line)| libraries.iter().any(|library| line.contains(library)))
    };
    assert!(
        servers.len() == 3 && servers.iter().all(uses),
        "the servers' binaries were not found in deploy/cli/src/bin"
    );
    let found: Vec<String> = command.into_iter().filter(uses).map(|file| file.path).collect();
    tree::assert_none(
        "The `rotunda` command must not use the servers' libraries. It may start their programs and connect to their ports:",
        &found,
    );
}

#[test]
fn restricted_libraries_are_used_by_permitted_crates_only() {
    let dependencies = dependencies();
    for (library, permitted) in RESTRICTED {
        let users: BTreeSet<&str> = dependencies
            .iter()
            .filter(|(_, on)| on.contains(*library))
            .map(|(name, _)| name.as_str())
            .collect();
        let others: Vec<_> = users.iter().filter(|user| !permitted.contains(user)).collect();
        assert!(
            others.is_empty(),
            "{library} is for {permitted:?} only, and {others:?} depend on it too"
        );
        assert!(
            !users.is_empty(),
            "no crate depends on {library} any more: remove it from the table"
        );
    }
}

#[test]
fn booking_and_inventory_depend_only_on_pure_libraries() {
    let dependencies = dependencies();
    for name in ["rotunda-booking", "rotunda-inventory"] {
        let others: Vec<_> = dependencies[name]
            .iter()
            .filter(|on| *on != "rotunda-booking" && !BOOKING_DEPENDENCIES.contains(&on.as_str()))
            .collect();
        assert!(others.is_empty(), "{name} must stay pure, but depends on {others:?}");
    }
}

#[test]
fn seeded_bugs_are_compiled_only_with_the_mutants_feature() {
    let mut users = 0;
    for package in packages() {
        let name = package["name"].as_str().expect("a name");
        for dependency in package["dependencies"].as_array().expect("dependencies") {
            if OPTIONAL.iter().any(|optional| dependency["name"] == *optional) {
                assert_eq!(dependency["optional"], true, "{name}: {dependency}");
                users += 1;
            }
            // Dependencies between our crates must not turn seeded bugs on.
            let features = dependency["features"].as_array().expect("features");
            assert!(
                !features.iter().any(|feature| feature == "mutants"),
                "{name}: {dependency}"
            );
        }
        let default = package["features"]["default"].as_array();
        assert!(
            default.is_none_or(Vec::is_empty),
            "{name} has features by default: {default:?}"
        );
    }
    assert!(users > 0, "no crate has seeded bugs any more: remove rotunda-mutant");
}
