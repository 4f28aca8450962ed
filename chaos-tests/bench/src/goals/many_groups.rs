//! S8: the cost of idle Raft groups, and the cost of dividing the same load over more groups. Each shard is one group;
//! the meta group, which stores the shard map, is one more.

use std::time::{Duration, Instant};

use rotunda_chaos::cluster::Cluster;

use super::super::inventory::{BenchError, Inventory};
use super::super::process_usage::CpuMeter;
use super::super::run::{self, Plan, Transport};
use super::super::samples::RequestKind;
use super::super::workload::Workload;
use super::{Goal, Options, Report, folder};

/// Shards of the idle cluster. With the meta group each node has 64 groups.
const IDLE_SHARDS: u64 = 63;
/// Time for the elections to finish before the measurement.
const SETTLE_TIME: Duration = Duration::from_secs(5);
/// Number of venues, and of shards in the cluster with many groups.
const MANY_SHARDS: u64 = 16;
/// Number of shards in the other cluster, which has few groups.
const FEW_SHARDS: u64 = 4;

pub(super) async fn measure(options: &Options, report: &mut Report) -> Result<(), BenchError> {
    idle(options, report).await?;
    let mut rates = Vec::new();
    for shards in [FEW_SHARDS, MANY_SHARDS] {
        let plan = Plan {
            shards,
            inventory: Inventory::OneSlotPerVenue {
                venues: MANY_SHARDS as u32,
            },
            ..options.plan(Workload::Spread, Transport::Stream)
        };
        let outcome = run::run(&plan).await?;
        report.add_findings(Goal::S8, &outcome.audit);
        rates.push(outcome.rate(RequestKind::Hold));
    }
    let what = "16 venues in 16 busy groups, compared with 4 groups, gRPC";
    report.add_ratio(Goal::S8, what, 0.85, rates[1], rates[0]);
    Ok(())
}

/// Measures the processor time of a cluster that gets no requests.
async fn idle(options: &Options, report: &mut Report) -> Result<(), BenchError> {
    let data_dir = folder(&options.data_dir, "idle")?;
    let mut builder = Cluster::builder()
        .default_timing()
        .shards(IDLE_SHARDS)
        .data_dir(&data_dir);
    if let Some(programs) = &options.programs {
        builder = builder.programs(programs);
    }
    let mut cluster = builder.start().await;
    tokio::time::sleep(SETTLE_TIME).await;
    let nodes = cluster.nodes().into_iter();
    let meter = CpuMeter::of(
        nodes
            .map(|node| (format!("node {node}"), cluster.process(node).pid()))
            .collect(),
    );
    let begun = Instant::now();
    tokio::time::sleep(options.span).await;
    let took = begun.elapsed().as_micros() as f64;
    let busiest = meter.read().into_iter().map(|(_, micros)| micros).max().unwrap_or(0);
    let share = 100.0 * busiest as f64 / took;
    let what = "processor time of 64 idle groups, busiest of three nodes";
    report.add(
        Goal::S8,
        what,
        "<= 3 % of a core",
        format!("{share:.1} %"),
        share <= 3.0,
    );
    cluster.assert_processes_run();
    Ok(())
}
