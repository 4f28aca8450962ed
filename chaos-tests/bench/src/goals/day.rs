//! S9: twelve hours of a museum, compressed into some minutes. More visitors come at noon than in the evening, and most
//! of them only read availability. Memory must stop growing, and latency in the afternoon must be as low as in the
//! morning.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hdrhistogram::Histogram;
use parking_lot::Mutex;

use super::super::clients::Clients;
use super::super::inventory::BenchError;
use super::super::run::{self, Plan, Transport};
use super::super::samples::{Samples, Second};
use super::super::workload::Workload;
use super::super::{audit, load, process_usage};
use super::{Goal, Options, Report};

/// Visitors in each hour, relative to the busiest hour.
const HOURS: [f64; 12] = [0.3, 0.6, 1.0, 1.0, 0.8, 0.7, 0.8, 1.0, 1.0, 0.7, 0.5, 0.2];
/// Positions in [`HOURS`] of two hours in the morning and two in the afternoon, with the same number of visitors.
const MORNING: std::ops::Range<usize> = 2..4;
const AFTERNOON: std::ops::Range<usize> = 7..9;
/// Maximum ratio of the latency in the afternoon to that in the morning. A shared machine varies this much during a
/// run.
const MAX_LATENCY_RATIO: f64 = 1.5;
/// Maximum ratio of the memory in the evening to that at midday.
const MAX_MEMORY_RATIO: f64 = 1.1;
/// The nodes' `--memory` in S9: the smallest permitted value, so that the caches are full long before midday. Memory
/// that still grows in the afternoon would grow without limit.
const MEMORY: &str = "64MiB";

pub(super) async fn measure(options: &Options, report: &mut Report) -> Result<(), BenchError> {
    let hour = (options.day / 12).as_secs().max(1);
    let arrivals: Vec<u64> = HOURS
        .iter()
        .flat_map(|share| std::iter::repeat_n((share * options.peak).round() as u64, hour as usize))
        .collect();
    let plan = Plan {
        span: Duration::from_secs(arrivals.len() as u64),
        node_flags: format!("--memory {MEMORY}"),
        ..options.plan(Workload::Mixed, Transport::Http)
    };
    let mut testbed = run::prepare(&plan).await?;
    let (cluster, targets) = (&mut testbed.cluster, &testbed.targets);
    let clients = Clients::connect(&plan, cluster, targets).await?;
    let mut processes: BTreeMap<String, u32> = cluster
        .nodes()
        .into_iter()
        .map(|node| (format!("node {node}"), cluster.process(node).pid()))
        .collect();
    processes.insert("router".to_owned(), cluster.router().pid());

    let memory: Arc<Mutex<Vec<BTreeMap<String, u64>>>> = Arc::default();
    let watch = {
        let memory = Arc::clone(&memory);
        tokio::spawn(async move {
            let mut interval = tokio::time::interval(Duration::from_secs(hour));
            loop {
                interval.tick().await;
                let now = processes
                    .iter()
                    .map(|(name, pid)| (name.clone(), process_usage::resident_bytes(*pid).unwrap_or(0)));
                memory.lock().push(now.collect());
            }
        })
    };
    let shape = load::Shape {
        warm_up: Duration::ZERO,
        span: plan.span,
        pace: load::Pace::per_second(&arrivals, &mut fastrand::Rng::with_seed(plan.seed)),
    };
    let (clients, samples) = clients.run(&shape).await;
    watch.abort();
    add_latency(report, &samples, hour as usize);
    add_memory(report, &memory.lock());
    let audited = audit::run(cluster, targets, &clients.receipts()).await;
    report.add_findings(Goal::S9, &audited);
    cluster.assert_processes_run();
    Ok(())
}

/// 99th percentile of the latency of successful and refused requests in `seconds`, in microseconds.
fn p99(seconds: &[Second]) -> u64 {
    let mut all: Option<Histogram<u64>> = None;
    for second in seconds {
        match &mut all {
            // The bounds are the same, so this cannot fail.
            Some(all) => drop(all.add(&second.latencies)),
            None => all = Some(second.latencies.clone()),
        }
    }
    all.map_or(0, |all| all.value_at_quantile(0.99))
}

fn add_latency(report: &mut Report, samples: &Samples, hour: usize) {
    let seconds = samples.seconds();
    let part = |hours: std::ops::Range<usize>| {
        let end = (hours.end * hour).min(seconds.len());
        p99(&seconds[(hours.start * hour).min(end)..end])
    };
    let (morning, afternoon) = (part(MORNING), part(AFTERNOON));
    let failed: u64 = seconds.iter().map(|second| second.counts.failed).sum();
    let wanted = format!("<= {MAX_LATENCY_RATIO} times the morning's, no errors");
    let reached = format!(
        "{:.1} ms after {:.1} ms, {failed} errors",
        afternoon as f64 / 1_000.0,
        morning as f64 / 1_000.0
    );
    let met = afternoon as f64 <= MAX_LATENCY_RATIO * morning as f64 && failed == 0;
    report.add(
        Goal::S9,
        "p99 in the afternoon of a day of `mixed`",
        wanted,
        reached,
        met,
    );
}

fn add_memory(report: &mut Report, memory: &[BTreeMap<String, u64>]) {
    let (Some(noon), Some(evening)) = (memory.get(memory.len() / 2), memory.last()) else {
        return;
    };
    for (name, after) in evening {
        let before = noon.get(name).copied().unwrap_or(0);
        let wanted = format!("<= {MAX_MEMORY_RATIO} times midday's, nodes with --memory {MEMORY}");
        let reached = format!("{} MiB after {} MiB", after >> 20, before >> 20);
        let met = *after as f64 <= MAX_MEMORY_RATIO * before as f64;
        report.add(
            Goal::S9,
            &format!("memory of {name} in the evening"),
            wanted,
            reached,
            met,
        );
    }
}
