//! Measures the planner on large clusters. Only an optimised build gives meaningful times.

use std::time::Duration;

use super::balance::large;
use super::model::Cluster;
use crate::Planner;

/// Prints the mean processor time of `work`, which other processes do not distort.
fn time<T>(name: &str, mut work: impl FnMut() -> T) {
    const RUNS: u32 = 30;
    let used = || {
        let text = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
        Some(Duration::from_nanos(text.split(' ').next()?.parse().ok()?))
    };
    let start = used();
    for _ in 0..RUNS {
        std::hint::black_box(work());
    }
    match start.zip(used()) {
        Some((start, end)) => println!("  {name}: {:.1?}", (end - start) / RUNS),
        None => println!("  {name}: this system does not report a thread's processor time"),
    }
}

#[test]
#[ignore = "make nightly: prints the planner's times"]
fn times() {
    for nodes in [100, 1_000] {
        println!("{nodes} nodes");
        let mut cluster = large(nodes);
        cluster.tick();
        let Cluster { planner, seen, now, .. } = &mut cluster;
        time("step", || planner.step(*now, seen));
        time("step with search", || Planner::default().step(*now, seen));
        time("status", || planner.status(seen));
        time("plan", || planner.plan(seen));
        time("check_leave", || planner.check_leave(seen, &[1].into()));
        seen.settings.repair_after_seconds = 1;
        cluster
            .machines
            .values_mut()
            .step_by(3)
            .for_each(|machine| machine.up = false);
        cluster.run(4);
        time("step without a zone", || {
            cluster.planner.step(cluster.now, &cluster.seen)
        });

        // The worst case for chains: the search visits a whole zone, and the only room is in the others.
        let mut cluster = large(nodes);
        let counts = cluster.counts();
        for (node, count) in cluster.seen.nodes.values_mut().zip(counts).step_by(3) {
            node.capacity = count as u32;
        }
        cluster.node(1).leaving = true;
        cluster.tick();
        assert!(cluster.status().blocked_shards > 0);
        time("step with a drain of a full zone", || {
            cluster.planner.step(cluster.now, &cluster.seen)
        });
    }
}
