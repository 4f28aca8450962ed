//! S7: a cluster with millions of bookings. Its booking rate of one slot is compared with that of a new cluster. The
//! memory of a node, and the time until a killed leader has caught up, must stay below fixed limits.

use std::time::Duration;

use super::super::clients::Clients;
use super::super::inventory::BenchError;
use super::super::report::thousands;
use super::super::run::{self, Plan, Transport};
use super::super::samples::RequestKind;
use super::super::workload::Workload;
use super::super::{audit, process_usage};
use super::{Goal, Options, Report};

/// Clients fill the cluster for this long at a time. After each such time the bookings are counted, until there are
/// enough.
const FILL_INTERVAL: Duration = Duration::from_secs(10);

/// The nodes' `--memory`, in MiB.
const MEMORY_MIB: u64 = 512;
/// What a node's process may need in addition, in MiB: code, stacks, sockets and unused memory of the allocator.
const PROCESS_MIB: u64 = 256;

/// Target for the time from the restart of a killed leader until it has caught up.
const MAX_RESTART: Duration = Duration::from_secs(10);

pub(super) async fn measure(options: &Options, report: &mut Report, progress: impl Fn(&str)) -> Result<(), BenchError> {
    let mut plan = options.plan(Workload::Hot, Transport::Stream);
    plan.node_flags = format!("--memory {MEMORY_MIB}MiB");
    let mut testbed = run::prepare(&plan).await?;
    let (cluster, targets) = (&mut testbed.cluster, &testbed.targets);
    let mut clients = Clients::connect(&plan, cluster, targets).await?;
    while bookings_held(&clients) < options.bookings {
        let done = bookings_held(&clients);
        progress(&format!("S7: {} bookings", thousands(done as f64)));
        (clients, _) = clients.run_for(Duration::ZERO, FILL_INTERVAL).await;
        if bookings_held(&clients) == done {
            return Err(BenchError::new("the cluster accepts no more holds".to_owned()));
        }
    }
    let booking_count = bookings_held(&clients);
    let mut all_clients = vec![clients];

    let largest = cluster
        .nodes()
        .into_iter()
        .filter_map(|node| process_usage::resident_bytes(cluster.process(node).pid()))
        .max();
    let mib = largest.unwrap_or(0) >> 20;
    let wanted = format!(
        "<= {} MiB (--memory {MEMORY_MIB}MiB and the process)",
        MEMORY_MIB + PROCESS_MIB
    );
    let met = mib <= MEMORY_MIB + PROCESS_MIB;
    report.add(
        Goal::S7,
        "memory of the largest node",
        wanted,
        format!("{mib} MiB"),
        met,
    );

    let concurrent = Plan {
        concurrent: true,
        ..plan.clone()
    };
    let mut pairs = Vec::new();
    for turn in 1..=options.pairs {
        progress(&format!(
            "S7: a new cluster and one with {} bookings, pair {turn} of {}",
            thousands(booking_count as f64),
            options.pairs
        ));
        // An idle cluster would continue to compact its data and slow the other one.
        cluster.kill_all();
        let new_cluster = run::run(&concurrent).await?;
        report.add_findings(Goal::S7, &new_cluster.audit);
        cluster.start_all();
        for node in cluster.nodes() {
            cluster.until_caught_up(node).await;
        }
        // Another seed, because a command with an old key would only get its stored result.
        plan.seed += 1;
        let clients = Clients::connect(&plan, cluster, targets).await?;
        let (clients, large) = clients.run_for(plan.warm_up, options.span).await;
        all_clients.push(clients);
        pairs.push((large.rate(RequestKind::Hold), new_cluster.rate(RequestKind::Hold)));
    }
    let what = format!(
        "rate after {} bookings, compared with a new cluster's",
        thousands(booking_count as f64)
    );
    report.add_median_ratio(Goal::S7, &what, 0.8, pairs);

    let leader = cluster.leader_of(targets[0].shard).await;
    let took = cluster.time_to_recover(leader).await;
    let reached = format!("{:.1} s", took.as_secs_f64());
    let what = "from the restart of a killed leader until it has caught up";
    report.add(Goal::S7, what, "<= 10 s", reached, took <= MAX_RESTART);

    let receipts: Vec<_> = all_clients.iter().flat_map(Clients::receipts).collect();
    let audited = audit::run(cluster, targets, &receipts).await;
    report.add_findings(Goal::S7, &audited);
    cluster.assert_processes_run();
    Ok(())
}

fn bookings_held(clients: &Clients) -> u64 {
    let receipts = clients.receipts().into_iter();
    receipts.map(|receipts| receipts.acknowledged.len() as u64).sum()
}
