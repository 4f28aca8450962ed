//! Tests that benchmarks measure what they claim, and that their audit finds errors. The runs are short, because no
//! time is asserted. They start real processes: build the programs first, with `cargo build --workspace`.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::report::print_uncaptured;

use crate::again::{self, Options};
use crate::api_client::{ApiClient, GrpcClient, HttpClient};
use crate::audit;
use crate::goals::{self, Goal};
use crate::inventory::{self, Inventory, Target};
use crate::load::{self, Pace, Shape};
use crate::page;
use crate::pipeline::Pipeline;
use crate::receipts::Receipts;
use crate::report;
use crate::run::{self, Plan, Transport};
use crate::samples::{RequestKind, RequestResult};
use crate::workload::{Workload, WorkloadClient};

fn short(workload: Workload, transport: Transport) -> Plan {
    let plan = Plan::new(workload, transport, Duration::from_secs(1), None);
    Plan {
        clients: 16,
        warm_up: plan.warm_up.min(Duration::from_millis(200)),
        ..plan
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: the benchmark measures and audits"]
async fn late_retries_are_answered_without_the_log() {
    // More bookings than a shard keeps in memory, so that the results of the first ones are read from disk.
    let options = Options {
        bookings: 20_000,
        clients: 512,
        span: Duration::from_secs(1),
        programs: None,
        data_dir: None,
    };
    let outcome = again::measure(&options, |what| print_uncaptured(what.to_owned()))
        .await
        .unwrap_or_else(|error| panic!("{error}"));
    print_uncaptured(outcome.text());
    assert!(outcome.is_sound(), "{outcome:?}");
    assert!(outcome.without_log > 0, "{outcome:?}");
    assert!(outcome.beside.rate > 0.0, "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_finds_acknowledged_commands_that_are_missing() {
    let mut cluster = Cluster::builder().shards(1).start().await;
    let targets: Arc<[Target]> = inventory::set_up(&mut cluster, Inventory::HotSlot)
        .await
        .expect("a slot")
        .into();
    let random = fastrand::Rng::with_seed(7);
    let http = ApiClient::Http(Box::new(HttpClient::new(cluster.http_address(), 1, random.clone())));
    let grpc = ApiClient::Grpc(GrpcClient::new(cluster.client().clone(), fastrand::Rng::with_seed(8)));
    let clients = [http, grpc]
        .into_iter()
        .map(|api| WorkloadClient::new(Workload::Hot, api, Arc::clone(&targets), random.clone()))
        .collect();
    let shape = Shape {
        warm_up: Duration::ZERO,
        span: Duration::from_secs(60),
        pace: Pace::Open((0..40).map(Duration::from_millis).collect()),
    };
    let (clients, samples) = load::run(clients, &shape).await;
    assert_eq!(samples.of(RequestKind::Hold).counts.done, 40);
    let mut receipts = Receipts::default();
    for client_receipts in clients.into_iter().map(|client| client.receipts) {
        receipts.acknowledged.extend(client_receipts.acknowledged);
        receipts.unknown.extend(client_receipts.unknown);
    }
    let sound = audit::run(&mut cluster, &targets, &[&receipts]).await;
    assert!(sound.is_sound(), "{sound:?}");
    assert_eq!(
        (sound.in_the_log, sound.places_taken, sound.places_acknowledged),
        (40, 40, 40)
    );

    // Three forgeries: a response for a booking that its log entry does not contain, a response with a wrong index, and
    // a taken place that no client was promised.
    let real = receipts.acknowledged[0];
    let mut forged = real;
    forged.booking.secret ^= 1;
    receipts.acknowledged.push(forged);
    let found = audit::run(&mut cluster, &targets, &[&receipts]).await;
    assert_eq!(
        found.found, 2,
        "its entry does not contain it, and its place is not taken: {found:?}"
    );

    receipts.acknowledged.pop();
    receipts.acknowledged[0].index += 1_000_000;
    let found = audit::run(&mut cluster, &targets, &[&receipts]).await;
    assert_eq!(found.found, 1, "its entry does not exist: {found:?}");

    receipts.acknowledged.remove(0);
    let found = audit::run(&mut cluster, &targets, &[&receipts]).await;
    assert_eq!(found.found, 1, "a place is taken without an acknowledgement: {found:?}");

    // A release that took effect although its response was lost is no error.
    receipts.acknowledged.push(real);
    let mut api = ApiClient::Grpc(GrpcClient::new(cluster.client().clone(), fastrand::Rng::with_seed(9)));
    assert_eq!(api.release(real.booking).await.result, RequestResult::Done);
    receipts.unknown_releases.push(real.booking);
    let sound = audit::run(&mut cluster, &targets, &[&receipts]).await;
    assert!(sound.is_sound(), "{sound:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn clients_on_a_stream_survive_the_death_of_its_node() {
    const CLIENTS: usize = 64;
    let mut cluster = Cluster::builder().shards(1).start().await;
    let targets: Arc<[Target]> = inventory::set_up(&mut cluster, Inventory::HotSlot)
        .await
        .expect("a slot")
        .into();
    let dial = cluster.internal_tls().dial();
    let pipeline = Pipeline::open(
        CLIENTS,
        cluster.client().clone(),
        &*dial,
        Arc::clone(&targets),
        fastrand::Rng::with_seed(7),
    );
    let pipeline = pipeline.await.expect("streams to all nodes");
    let leader = cluster.leader_of(targets[0].shard).await;
    let shape = Shape {
        warm_up: Duration::ZERO,
        span: Duration::from_secs(1),
        pace: Pace::Closed,
    };
    // When the run ends, every client has sent a hold and not read the response yet. At that point the node is killed.
    let (pipelines, _) = load::run(vec![pipeline], &shape).await;
    let before = pipelines[0].receipts.acknowledged.len();
    cluster.kill(leader);
    let (mut pipelines, samples) = load::run(pipelines, &shape).await;
    pipelines[0].drain(&Mutex::new(samples)).await;
    cluster.start_node(leader);
    let receipts = &pipelines[0].receipts;
    assert_eq!(receipts.unknown, []);
    assert!(
        receipts.acknowledged.len() >= before + CLIENTS,
        "{before} before, {} after",
        receipts.acknowledged.len()
    );
    let audit = audit::run(&mut cluster, &targets, &[&pipelines[0].receipts]).await;
    assert!(audit.is_sound(), "{audit:?}");
}

mod nightly {
    //! Slow tests that few changes affect: `make nightly`.
    use super::*;

    /// The results of such short runs mean nothing. The test checks that these goals are measured and that the audits
    /// pass.
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: every workload of the benchmark is measured"]
    async fn goals_are_measured_and_audited() {
        let data_dir = tempfile::tempdir().expect("a folder");
        let options = goals::Options {
            only: [Goal::S3, Goal::S5, Goal::S7, Goal::S9].into(),
            span: Duration::from_secs(1),
            pairs: 1,
            bookings: 1_000,
            day: Duration::from_secs(12),
            peak: 20.0,
            scale: 0.001,
            data_dir: data_dir.path().to_owned(),
            programs: None,
        };
        let report = goals::measure(&options, |what| print_uncaptured(what.to_owned()))
            .await
            .unwrap_or_else(|error| panic!("{error}"));
        print_uncaptured(report.text());
        assert!(report.unsound.is_empty(), "{:?}", report.unsound);
        let lines = |goal| report.lines.iter().filter(|line| line.goal == goal).count();
        // Number of results for each goal. S3 and S5: one for each protocol, HTTP and gRPC. S7: rate, memory and
        // restart. S9: latency, and memory of three nodes and a router.
        let line_counts = [Goal::S3, Goal::S5, Goal::S7, Goal::S9].map(lines);
        assert_eq!(line_counts, [2, 2, 3, 5], "{}", report.text());
        // S5 leaves the directory in which it measured the disk.
        let left = std::fs::read_dir(data_dir.path()).expect("the folder").count();
        assert_eq!(left, 1, "runs must delete their directories");
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: every workload of the benchmark is measured"]
    async fn every_workload_completes_and_passes_the_audit() {
        for workload in Workload::ALL {
            // Streams (`Transport::Stream`) support only workloads that consist of holds.
            let holds_alone = matches!(workload, Workload::Hot | Workload::Spread);
            let transports = [Transport::Http, Transport::Grpc, Transport::Stream].into_iter();
            for transport in transports.filter(|transport| holds_alone || *transport != Transport::Stream) {
                let mut plan = short(workload, transport);
                // One run also tests an orderly shutdown, which takes some seconds.
                plan.drain = (workload, transport) == (Workload::Mixed, Transport::Http);
                match workload {
                    Workload::Onsale => plan.arrivals = Some(Arc::from([20, 60, 10])),
                    // Small enough to sell out.
                    Workload::Sellout => {
                        plan.inventory = Inventory::OneDay { slots: 2, places: 150 };
                        plan.span = Duration::from_secs(60);
                    }
                    _ => {}
                }
                let outcome = run::run(&plan)
                    .await
                    .unwrap_or_else(|error| panic!("{workload}: {error}"));
                assert!(outcome.audit.is_sound(), "{workload}: {:?}", outcome.audit);
                let done = outcome
                    .requests
                    .get(&workload.headline())
                    .map_or(0, |stats| stats.counts.done);
                assert!(
                    done > 0 && outcome.audit.in_the_log > 0,
                    "{workload}, {transport:?}: {outcome:?}"
                );
                if workload == Workload::Sellout {
                    assert_eq!(
                        (outcome.audit.slots_sold_out, outcome.audit.places_taken),
                        (2, 300),
                        "{:?}",
                        outcome.audit
                    );
                }
                let failed: u64 = outcome.requests.values().map(|stats| stats.counts.failed).sum();
                assert_eq!(failed, 0, "{workload}, {transport:?}");
                let page = page::page(&plan, std::slice::from_ref(&outcome), "rotunda-bench");
                assert!(page.contains("<svg") && page.ends_with("</html>\n"), "{page}");
                print_uncaptured(report::text(&plan, &[outcome]));
            }
        }
    }
}

#[test]
fn unoptimised_programs_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let node = folder.path().join("rotunda-node");
    std::fs::write(&node, "#!/bin/sh\necho 'rotunda-node 0.1.0 (unoptimised)'\n").unwrap();
    std::fs::set_permissions(&node, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let refuses = |flags: &[&str]| {
        let mut bench = std::process::Command::new(rotunda_chaos::binaries::path("rotunda-bench"));
        let output = bench
            .arg("strangers")
            .arg("--bin-dir")
            .arg(folder.path())
            .args(flags)
            .output()
            .unwrap();
        // With the flag it fails, too, because the folder has no router.
        assert!(!output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stderr).contains("next: `make bench`")
    };
    assert!(refuses(&[]));
    assert!(!refuses(&["--allow-unoptimised"]));
}
