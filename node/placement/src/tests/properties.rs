//! Properties of random small clusters. The model checks each action's limits. The seed is fixed;
//! `PROPTEST_RNG_SEED` and `PROPTEST_CASES` search further.

use std::collections::BTreeSet;
use std::time::Duration;

use proptest::collection::{btree_map, btree_set, vec};
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::model::{Cluster, GB, sorted};
use crate::{
    Leader, Mode, Node, Observation, OpenJob, Planner, Reason, Report, Settings, Shard, Survive, check_move,
    check_survive,
};

const PLACES: [&str; 9] = ["", "eu", "eu/a", "eu/b", "eu/c", "us/a", "us/b", "us/c", "asia/a"];

#[derive(Clone, Debug)]
struct Start {
    /// Place and capacity.
    nodes: Vec<(&'static str, u32)>,
    shards: Vec<StartShard>,
    survive: Survive,
}

#[derive(Clone, Debug)]
struct StartShard {
    replicas: Vec<u32>,
    home: Option<&'static str>,
    bytes: u64,
    rate: u64,
}

fn start() -> impl Strategy<Value = Start> {
    (4..=9_u32).prop_flat_map(|count| {
        let replicas = Just((1..=count).collect::<Vec<_>>())
            .prop_shuffle()
            .prop_map(|nodes| nodes[..3].to_vec());
        let home = option::of(select(&["eu", "us"][..]));
        let shard = (replicas, home, select(&[1, GB, 90 * GB][..]), select(&[0, 10, 150][..])).prop_map(
            |(replicas, home, bytes, rate)| StartShard {
                replicas,
                home,
                bytes,
                rate,
            },
        );
        let node = (select(&PLACES[..]), select(&[3, 6, 20, 136][..]));
        (
            vec(node, count as usize),
            vec(shard, 1..10),
            select(&[Survive::Zone, Survive::Region][..]),
        )
            .prop_map(|(nodes, shards, survive)| Start { nodes, shards, survive })
    })
}

impl Start {
    fn cluster(&self) -> Cluster {
        let mut cluster = Cluster::at(&self.nodes.iter().map(|node| node.0).collect::<Vec<_>>());
        for (id, node) in (1..).zip(&self.nodes) {
            cluster.node(id).capacity = node.1;
        }
        for shard in &self.shards {
            let id = cluster.add_shard(&shard.replicas, shard.home);
            (cluster.data(id).bytes, cluster.data(id).rate) = (shard.bytes, shard.rate);
        }
        cluster.seen.settings.repair_after_seconds = 10;
        cluster.seen.settings.imbalance_seconds = 10;
        cluster.survive(self.survive);
        cluster
    }
}

/// Runs until nothing happens for longer than all waits.
fn settle(cluster: &mut Cluster) {
    for _ in 0..40 {
        let actions = cluster.actions;
        cluster.age_jobs(Duration::from_secs(3_600));
        cluster.run(30);
        if cluster.actions == actions {
            return;
        }
    }
    panic!("no fixed point: {:?}, {:?}", cluster.moves, cluster.transfers);
}

/// Observations that no cluster would produce.
fn nonsense() -> impl Strategy<Value = Observation> {
    let id = || 0..6_u32;
    let size = || select(&[0, 1, GB, u64::MAX][..]);
    let time = move || size().prop_map(Duration::from_secs);
    let small = || select(&[0, 1, 3, u32::MAX][..]);
    let count = || select(&[0, 1, 3, 5, usize::MAX][..]);
    let mode = || select(&[Mode::Off, Mode::Advise, Mode::On][..]);
    let region = || select(&["", "eu", "us"][..]).prop_map(String::from);
    let report =
        (any::<bool>(), time(), size(), size()).prop_map(|(may_lead, processor_time, disk_size, disk_free)| Report {
            may_lead,
            processor_time,
            disk_size,
            disk_free,
        });
    let node = (
        region(),
        region(),
        small(),
        prop::bool::weighted(0.2),
        option::weighted(0.8, report),
    )
        .prop_map(|(region, zone, capacity, leaving, report)| Node {
            region,
            zone,
            capacity,
            leaving,
            report,
        });
    let job = (option::of(id()), option::of(id()), any::<bool>()).prop_map(|(from, to, cancelling)| OpenJob {
        id: 1,
        from,
        to,
        reason: Reason::Balance,
        cancelling,
    });
    let leader = (id(), btree_set(id(), 0..5), size(), size()).prop_map(|(node, caught_up, bytes, commands)| Leader {
        node,
        caught_up,
        bytes,
        commands,
    });
    let times = (option::of(time()), option::of(time()));
    let shard = (
        btree_set(id(), 0..5),
        count(),
        count(),
        option::of(region()),
        option::weighted(0.2, job),
        times,
        option::weighted(0.8, leader),
    )
        .prop_map(
            |(replicas, wanted, founded_with, home, job, (since_move, since_cancel), leader)| Shard {
                replicas,
                wanted,
                founded_with,
                home,
                job,
                since_move,
                since_cancel,
                leader,
            },
        );
    let settings = (
        select(&[Survive::Zone, Survive::Region][..]),
        mode(),
        mode(),
        small(),
        small(),
        small(),
    )
        .prop_map(
            |(survive, leaders, replicas, repair_after_seconds, imbalance_seconds, on_sale_rate)| Settings {
                survive,
                leaders,
                replicas,
                repair_after_seconds,
                imbalance_seconds,
                on_sale_rate,
            },
        );
    (
        settings,
        any::<bool>(),
        btree_map(id(), node, 0..6),
        btree_map(0..5_u64, shard, 0..5),
        btree_set(id(), 0..6),
    )
        .prop_map(|(settings, balance_once, nodes, shards, meta_voters)| Observation {
            settings,
            balance_once,
            nodes,
            shards,
            meta_voters,
        })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_cluster_reaches_a_fixed_point(start in start(), down in 1..20_u32, leaving in 1..20_u32) {
        let mut cluster = start.cluster();
        cluster.seen.settings.replicas = Mode::On;
        cluster.run(14);
        cluster.machines.entry(down).and_modify(|machine| machine.up = false);
        cluster.seen.nodes.entry(leaving).and_modify(|node| node.leaving = true);
        settle(&mut cluster);
        prop_assert_eq!(cluster.open_jobs(), []);
        // A replica is left on these nodes only if the status says so.
        let stranded = cluster.seen.shards.values().filter(|shard| shard.replicas.contains(&down) || shard.replicas.contains(&leaving));
        prop_assert!(stranded.count() <= cluster.status().blocked_shards);
    }

    #[test]
    fn balancer_never_moves_a_replica_back(start in start()) {
        let mut cluster = start.cluster();
        settle(&mut cluster);
        let (settled, exposed) = (cluster.moves.len(), cluster.status().shards_sharing_zone);
        cluster.balance_once();
        let mut left = BTreeSet::new();
        for step in cluster.moves[settled..].iter().filter(|step| step.reason == Reason::Balance) {
            prop_assert!(!left.contains(&(step.shard, step.to)), "{:?}", cluster.moves);
            left.insert((step.shard, step.from));
        }
        // The room that a move frees may go to a missing replica, which can share a zone.
        if cluster.moves[settled..].iter().all(|step| step.from.is_some()) {
            prop_assert!(cluster.status().shards_sharing_zone <= exposed);
        }
    }

    #[test]
    fn equal_nodes_and_shards_become_even(start in start()) {
        let mut cluster = Cluster::at(&vec![""; start.nodes.len()]);
        for shard in &start.shards {
            cluster.add_shard(&shard.replicas, None);
        }
        cluster.tick();
        let plan = cluster.planner.plan(&cluster.seen);
        cluster.balance_once();
        let counts = sorted(cluster.counts());
        prop_assert!(counts[0] - counts[counts.len() - 1] <= 1, "{counts:?}");
        prop_assert!(plan.moves.len() == cluster.moves.len() && plan.moves.iter().all(|step| cluster.moves.contains(step)));
        let leaders = cluster.leaders();
        for (id, shard) in &cluster.seen.shards {
            let most = leaders[cluster.data[id].leader as usize - 1];
            prop_assert!(shard.replicas.iter().all(|node| leaders[*node as usize - 1] + 1 >= most), "{leaders:?}");
        }
    }

    #[test]
    fn accepted_leave_completes(start in start(), nodes in btree_set(1..=4_u32, 1..=2)) {
        let mut cluster = start.cluster();
        settle(&mut cluster);
        if cluster.planner.check_leave(&cluster.seen, &nodes).is_ok() {
            nodes.iter().for_each(|node| cluster.node(*node).leaving = true);
            settle(&mut cluster);
            prop_assert!(nodes.iter().all(|node| cluster.counts()[*node as usize - 1] == 0), "{:?}", cluster.status().warnings);
            prop_assert!(nodes.is_disjoint(&cluster.seen.meta_voters));
        }
    }

    #[test]
    fn no_observation_causes_a_panic(polls in vec((nonsense(), 0..20_u64), 1..4)) {
        let (mut planner, mut twin) = (Planner::default(), Planner::default());
        for (seen, time) in &polls {
            for now in [*time, time + 2, time + 4].map(Duration::from_secs) {
                prop_assert!(planner.status(seen).loads.values().all(|load| (0.0..=1.0).contains(load)));
                prop_assert!((0.0..=1.0).contains(&planner.plan(seen).busiest_after));
                prop_assert_eq!(planner.step(now, seen), twin.step(now, seen));
            }
            _ = (check_move(seen, 1, 1, 2, false), planner.check_leave(seen, &[1].into()), check_survive(seen, Survive::Region));
        }
    }
}
