//! Runs a few scenarios of `rotunda-chaos run` once each, about twenty seconds apiece. In a scenario, visitors book at
//! a cluster of real processes while faults are injected. Faults that this machine does not support are reported as not
//! covered. Run `cargo build --workspace` first, since the tests start the binaries.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use std::process::Command;
use std::time::Duration;

use rotunda_chaos::binaries;
use rotunda_chaos::faults::not_covered;
use rotunda_chaos::lab::capabilities::{Capabilities, Capability};
use rotunda_chaos::lab::run_id::RunId;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::scenarios::Scenario;
use rotunda_chaos::scenarios::run::{Outcome, Plan, run};
use rotunda_history::reader::SavedHistory;
use tokio::sync::Mutex;

/// The tests run one at a time, because [`assert_no_leftovers`] searches for what is named after this process, and the
/// tests share the process.
static LOCK: Mutex<()> = Mutex::const_new(());

/// Runs a scenario once. Returns `None` if this machine cannot.
async fn run_once(scenario: Scenario, capabilities: &Capabilities) -> Option<Outcome> {
    if let Some(missing) = scenario.needs().iter().find_map(|need| capabilities.missing(*need)) {
        not_covered(scenario.name(), missing, missing.can_be_installed);
        return None;
    }
    let folder = tempfile::tempdir().expect("a folder");
    let plan = Plan {
        scenario,
        seed: 1,
        span: Duration::from_secs(10),
        times: 1,
        nodes: 3,
        grow_to: 5,
        quick: true,
        shards: 3,
        visitors: 24,
        programs: binaries::folder(),
        folder: folder.path().to_owned(),
        command: format!("rotunda-chaos run --scenario {scenario}"),
    };
    let outcome = run(&plan, capabilities).await.expect("a run");
    print_uncaptured(format!(
        "{scenario}: {} requests, {} unknown, faults {:?}, served after {:?}",
        outcome.counts.requests, outcome.counts.unknown, outcome.faults, outcome.healed
    ));
    for remark in &outcome.remarks {
        print_uncaptured(format!("  {remark}"));
    }
    let wrong: Vec<String> = outcome
        .verdicts
        .iter()
        .flat_map(|verdict| {
            verdict
                .findings
                .iter()
                .map(|finding| format!("{}: {finding}", verdict.id))
        })
        .collect();
    assert!(outcome.is_sound(), "{:#?}\n{wrong:#?}", outcome.problems);
    assert!(outcome.counts.requests > 200, "{:?}", outcome.counts);
    for name in ["history.jsonl", "report.html", "failover.svg"] {
        let length = std::fs::metadata(folder.path().join(name)).map_or(0, |metadata| metadata.len());
        assert!(length > 500, "{name} has {length} bytes");
    }
    let history = std::fs::File::open(folder.path().join("history.jsonl")).expect("a history");
    let saved = SavedHistory::read(std::io::BufReader::new(history)).expect("a history from its header to its end");
    assert!(
        !saved.entries.is_empty() && !saved.hashes.is_empty(),
        "the replicas were read"
    );
    let assert_checked = |id: &str, what: &str| {
        let verdict = outcome
            .verdicts
            .iter()
            .find(|verdict| verdict.id == id)
            .expect("a verdict");
        let looked_at = verdict.looked_at.iter().find(|(name, _)| *name == what);
        assert!(
            looked_at.is_some_and(|(_, count)| *count > 0),
            "{id} checked no {what}: {verdict:?}"
        );
    };
    assert_checked("I3", "acknowledged bookings");
    assert_checked("I12", "heal phases");
    if scenario != Scenario::LeaderKilled {
        assert_checked("I10", "reads");
    }
    assert_no_leftovers();
    Some(outcome)
}

/// Checks that no network namespace or mount of this run is left.
fn assert_no_leftovers() {
    let run_id = RunId::own().to_string();
    let spaces = Command::new("ip").args(["netns", "list"]).output();
    let spaces = spaces.map_or(String::new(), |output| {
        String::from_utf8_lossy(&output.stdout).into_owned()
    });
    assert!(!spaces.contains(&run_id), "{spaces}");
    let mounts = std::fs::read_to_string("/proc/self/mounts").expect("mounts");
    assert!(!mounts.contains(&format!("/rotunda-chaos/{run_id}/node-")), "{mounts}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: faults on networks and disks of their own"]
async fn sales_continue_after_the_leader_is_killed() {
    let _guard = LOCK.lock().await;
    let capabilities = Capabilities::probe();
    let outcome = run_once(Scenario::LeaderKilled, &capabilities)
        .await
        .expect("the scenario needs no capability");
    assert_eq!(outcome.failovers.count(), 1);
}

/// Without root and tools a run uses plain processes on the loopback interface.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: faults on networks and disks of their own"]
async fn a_run_without_root_uses_plain_processes() {
    let _guard = LOCK.lock().await;
    let capabilities = Capabilities::probe().without(&[Capability::Network, Capability::Volumes, Capability::Preload]);
    assert_eq!(capabilities.not_covered().len(), 3);
    run_once(Scenario::AllKilled, &capabilities)
        .await
        .expect("the scenario needs no capability");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: faults on networks and disks of their own"]
async fn sales_continue_while_a_minority_is_partitioned() {
    let _guard = LOCK.lock().await;
    run_once(Scenario::MinorityPartitioned, &Capabilities::probe()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: faults on networks and disks of their own"]
async fn acknowledged_bookings_survive_power_loss_of_every_node() {
    let _guard = LOCK.lock().await;
    run_once(Scenario::PowerLoss, &Capabilities::probe()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: nodes join and leave while leaders are killed"]
async fn no_request_fails_while_the_cluster_grows_and_shrinks() {
    let _guard = LOCK.lock().await;
    run_once(Scenario::GrowAndShrink, &Capabilities::probe()).await;
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: a zone is lost and returns"]
    async fn no_request_fails_while_a_zone_is_lost_and_returns() {
        let _guard = LOCK.lock().await;
        run_once(Scenario::LoseAZone, &Capabilities::probe()).await;
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: the invariants of paid orders are checked on a real cluster"]
    async fn paid_orders_keep_their_invariants() {
        let _guard = LOCK.lock().await;
        let outcome = run_once(Scenario::PaidOrders, &Capabilities::probe()).await;
        let verdicts = outcome.expect("the scenario needs no capability").verdicts;
        for id in ["I14", "I15", "I16"] {
            let verdict = verdicts.iter().find(|verdict| verdict.id == id).expect("a verdict");
            let has_orders = verdict
                .looked_at
                .iter()
                .any(|(name, count)| *name == "orders" && *count >= 200);
            assert!(
                has_orders && verdict.not_covered.is_empty() && verdict.undecided.is_empty(),
                "{verdict:?}"
            );
        }
        for (id, what) in [
            ("I14", "orders paid at a counter"),
            ("I14", "orders with a discount"),
            ("I17", "debits at other venues"),
            ("I17", "debits returned"),
            ("I17", "aborted orders with debits"),
            ("I17", "uses of promo codes"),
            ("I18", "credit notes"),
            ("I18", "documents read"),
        ] {
            let verdict = verdicts.iter().find(|verdict| verdict.id == id).expect("a verdict");
            let has_some = verdict
                .looked_at
                .iter()
                .any(|(name, count)| *name == what && *count > 0);
            assert!(has_some && verdict.not_covered.is_empty(), "no {what}: {verdict:?}");
        }
    }
}
