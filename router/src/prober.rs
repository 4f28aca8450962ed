//! Probes every shard every few seconds: books and releases a place of the shard's reserve, a pool of places that
//! belongs to no venue and exists for probes only. A probe takes the same path as a visitor's booking (cluster client,
//! leader, log, rows), but uses no quota and no real places.
//!
//! Each router probes on its own, under an id that it chooses at random at startup, because reachability differs
//! between routers. The intervals are jittered, so that routers that start together do not probe at the same time. In
//! the shard, a probe leaves one row of bounded size (`node/inventory/src/probes/rows.rs`).

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::future::join_all;
use metrics::{counter, gauge, histogram};
use rotunda_booking::command::{Probe, ProbeStep};
use rotunda_booking::outcome::Outcome;
use rotunda_front::backend::{Backend, ClientError};
use rotunda_metrics::router as names;
use rotunda_protocol::version::PROBES;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::shard_outages::ShardOutages;

/// The interval and the timeout of probes.
#[derive(Clone, Copy, Debug)]
pub struct ProbeTiming {
    /// Average time from the start of a round to the start of the next.
    pub interval: Duration,
    /// Time limit of a probe, for its booking and its release together.
    pub timeout: Duration,
}

/// The result of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProbeResult {
    /// The place was booked and released.
    Ok,
    /// No node accepted the probe in time, so nothing was done.
    Unavailable,
    /// A node accepted the probe but did not answer in time, so the place may have been booked or released.
    Unknown,
    /// A node is overloaded.
    Overloaded,
    /// The shard refused the probe: its reserve is full, or its nodes do not support probes.
    Refused,
    /// The answer was inconsistent: for example, a place that was booked is not held.
    Wrong,
}

impl ProbeResult {
    /// All results.
    pub const ALL: [Self; 6] = [
        Self::Ok,
        Self::Unavailable,
        Self::Unknown,
        Self::Overloaded,
        Self::Refused,
        Self::Wrong,
    ];

    /// The value of the label `outcome`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Unavailable => "unavailable",
            Self::Unknown => "unknown",
            Self::Overloaded => "overloaded",
            Self::Refused => "refused",
            Self::Wrong => "wrong",
        }
    }
}

/// Probes all shards until `stop`. `prober` is this router's id.
pub async fn run(backend: Arc<dyn Backend>, prober: u64, timing: ProbeTiming, stop: CancellationToken) {
    // Wait for a random part of the interval first, so that routers that start together do not probe at the same time.
    let mut pause = timing.interval.mul_f64(fastrand::f64());
    let mut outages = ShardOutages::default();
    for turn in 1.. {
        tokio::select! {
            () = sleep(pause) => {}
            () = stop.cancelled() => return,
        }
        let began = Instant::now();
        let map = backend.map();
        if map.cluster_version() < PROBES {
            // Nodes refuse probes until the cluster's version is raised.
            pause = timing.interval;
            continue;
        }
        let probes = map.shards().iter().map(|shard| {
            let backend = &*backend;
            async move {
                let began = Instant::now();
                let result = probe_shard(backend, shard.id, prober, turn, began + timing.timeout).await;
                record_metrics(shard.id, result, began.elapsed());
                (shard.id, result)
            }
        });
        let results = join_all(probes).await;
        let nodes: Vec<String> = map.nodes().iter().map(|node| node.grpc.clone()).collect();
        outages.record_round(&results, began.elapsed(), &nodes).await;
        pause = timing
            .interval
            .mul_f64(0.8 + 0.4 * fastrand::f64())
            .saturating_sub(began.elapsed());
    }
}

/// Probes one shard. `prober` is this router's id, and `turn` the number of the round, from 1.
pub async fn probe_shard(backend: &dyn Backend, shard: u64, prober: u64, turn: u64, deadline: Instant) -> ProbeResult {
    for (step, held) in [(ProbeStep::Hold, true), (ProbeStep::Release, false)] {
        let probe = Probe { prober, turn, step };
        let result = match backend.probe(shard, probe, deadline).await {
            Ok(submitted) => match submitted.reply.outcome {
                Outcome::Probed { held: is_held } if is_held == held => continue,
                Outcome::Refused(refusal) => {
                    tracing::warn!(
                        shard,
                        code = refusal.code.as_str(),
                        "a probe was refused: {}",
                        refusal.detail
                    );
                    ProbeResult::Refused
                }
                outcome => {
                    tracing::error!(shard, ?step, ?outcome, "inconsistent answer to a probe");
                    ProbeResult::Wrong
                }
            },
            Err(error) => {
                let result = match &error {
                    ClientError::Unavailable | ClientError::UnknownVenue => ProbeResult::Unavailable,
                    ClientError::Unknown => ProbeResult::Unknown,
                    ClientError::Overloaded => ProbeResult::Overloaded,
                    ClientError::NotYet(_) | ClientError::Rejected(_) => ProbeResult::Refused,
                };
                // `shard_outages` logs this once for operators.
                tracing::debug!(shard, ?step, %error, "a probe failed");
                result
            }
        };
        return result;
    }
    ProbeResult::Ok
}

fn record_metrics(shard: u64, result: ProbeResult, took: Duration) {
    let shard = shard.to_string();
    for outcome in ProbeResult::ALL {
        // Create the counters of all results with the first probe, so that Prometheus sees the first failure as an
        // increase.
        let attempts = counter!(names::PROBE_ATTEMPTS.name, "shard" => shard.clone(), "outcome" => outcome.as_str());
        attempts.increment(u64::from(outcome == result));
    }
    histogram!(names::PROBE_SECONDS.name, "shard" => shard.clone()).record(took.as_secs_f64());
    let success = if result == ProbeResult::Ok { 1.0 } else { 0.0 };
    gauge!(names::PROBE_SUCCESS.name, "shard" => shard.clone()).set(success);
    if result == ProbeResult::Ok
        && let Ok(now) = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)
    {
        gauge!(names::PROBE_LAST_SUCCESS.name, "shard" => shard).set(now.as_secs_f64());
    }
}
