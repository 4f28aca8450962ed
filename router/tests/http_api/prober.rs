//! Tests the router's prober, which regularly checks whether each shard accepts bookings. A probe holds and releases a
//! place of the shard's reserve: 64 places that belong to no venue and exist for probes only.

use std::sync::atomic::Ordering;
use std::time::Duration;

use rotunda_booking::command::{Probe, ProbeStep};
use rotunda_front::backend::Backend as _;
use rotunda_protocol::version::PROBES;
use rotunda_router::prober::{ProbeResult, ProbeTiming, probe_shard, run};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::fake_cluster::{FakeCluster, Fault, SHARD};

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(3)
}

#[tokio::test(start_paused = true)]
async fn probe_reports_each_fault_and_recovers() {
    let cluster = FakeCluster::empty();
    let mut turn = 0;
    for (faults, expected) in [
        (&[][..], ProbeResult::Ok),
        (&[Fault::Unavailable], ProbeResult::Unavailable),
        (&[Fault::Overloaded], ProbeResult::Overloaded),
        (&[Fault::Rejected], ProbeResult::Refused),
        (&[Fault::AnswerLost], ProbeResult::Unknown),
        // The hold succeeds, and the fault hits the release.
        (&[Fault::Healthy, Fault::AnswerLost], ProbeResult::Unknown),
        (&[Fault::Retried, Fault::Retried], ProbeResult::Ok),
    ] {
        for fault in faults {
            cluster.inject_fault(*fault);
        }
        turn += 1;
        assert_eq!(
            probe_shard(&*cluster, SHARD, 7, turn, soon()).await,
            expected,
            "{faults:?}"
        );
        turn += 1;
        assert_eq!(
            probe_shard(&*cluster, SHARD, 7, turn, soon()).await,
            ProbeResult::Ok,
            "after {faults:?}"
        );
    }
    assert_eq!(
        probe_shard(&*cluster, SHARD + 1, 7, turn + 1, soon()).await,
        ProbeResult::Unavailable
    );
}

#[tokio::test(start_paused = true)]
async fn full_reserve_refuses_probes() {
    let cluster = FakeCluster::empty();
    for prober in 1..=64 {
        let probe = Probe {
            prober,
            turn: 5,
            step: ProbeStep::Hold,
        };
        cluster.probe(SHARD, probe, soon()).await.unwrap();
    }
    assert_eq!(
        probe_shard(&*cluster, SHARD, 100, 1, soon()).await,
        ProbeResult::Refused
    );
    // A later probe of the same prober holds the place, so the release of this one does not free it.
    assert_eq!(probe_shard(&*cluster, SHARD, 64, 4, soon()).await, ProbeResult::Wrong);
    assert_eq!(probe_shard(&*cluster, SHARD, 64, 6, soon()).await, ProbeResult::Ok);
}

#[tokio::test(start_paused = true)]
async fn unresponsive_shard_is_unavailable_at_the_deadline() {
    let cluster = FakeCluster::empty();
    cluster.permits.forget_permits(1_000_000);
    let began = Instant::now();
    assert_eq!(
        probe_shard(&*cluster, SHARD, 7, 1, soon()).await,
        ProbeResult::Unavailable
    );
    assert_eq!(began.elapsed(), Duration::from_secs(3));
}

#[tokio::test(start_paused = true)]
async fn probes_run_at_their_interval_until_stopped() {
    let cluster = FakeCluster::empty();
    let stop = CancellationToken::new();
    let timing = ProbeTiming {
        interval: Duration::from_secs(5),
        timeout: Duration::from_secs(3),
    };
    let probing = tokio::spawn(run(cluster.clone(), 7, timing, stop.clone()));
    // Older nodes do not support probes, so the router waits for the version of the cluster.
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(cluster.calls.load(Ordering::Relaxed), 0);
    cluster.raise_version(PROBES);
    tokio::time::sleep(Duration::from_secs(500)).await;
    let calls = cluster.calls.load(Ordering::Relaxed);
    // Two calls for each probe, and four to six seconds from one probe to the next.
    assert!((2 * 500 / 6 - 2..=2 * 500 / 4 + 2).contains(&calls), "{calls}");
    stop.cancel();
    probing.await.unwrap();
    assert_eq!(cluster.calls.load(Ordering::Relaxed), calls);
}
