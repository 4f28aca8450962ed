//! Repair and leave on nodes that are almost full, compared with a search through all placements. The seed is fixed;
//! `PROPTEST_RNG_SEED` and `PROPTEST_CASES` search further.

use std::collections::BTreeSet;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::RngSeed;

use super::model::{Cluster, GB, MINUTE};
use crate::{Mode, Planner, Reason, Survive};

/// A cluster whose nodes have room for `spare` more replicas.
fn tight(places: &[&str], shards: &[impl AsRef<[u32]>], spare: &[u32]) -> Cluster {
    let mut cluster = Cluster::at(places);
    for replicas in shards {
        cluster.add_shard(replicas.as_ref(), None);
    }
    let counts = cluster.counts();
    for ((node, count), spare) in cluster.seen.nodes.values_mut().zip(counts).zip(spare) {
        // A capacity of 0 would mean that the node has never reported.
        node.capacity = (count as u32 + spare).max(1);
    }
    cluster.seen.settings.repair_after_seconds = 2;
    cluster.poll();
    cluster
}

fn moves(cluster: &Cluster) -> Vec<(u64, u32, u32)> {
    let moves = cluster.moves.iter();
    moves
        .map(|step| (step.shard, step.from.unwrap(), step.to.unwrap()))
        .collect()
}

#[test]
fn chain_of_three_moves_begins_with_the_last() {
    // Only node 5 has room. Shards 1 and 2 are on it already.
    let places = ["/a", "/a", "/b", "/b", "/c"];
    let shards: [&[u32]; 3] = [&[3, 5, 1], &[2, 5], &[4]];
    let mut cluster = tight(&places, &shards, &[0, 0, 0, 0, 1]);
    assert_eq!(cluster.planner.check_leave(&cluster.seen, &[1].into()), Ok(()));
    cluster.node(1).leaving = true;
    cluster.tick();
    assert_eq!(cluster.status().blocked_shards, 0);
    cluster.run(MINUTE);
    assert_eq!(moves(&cluster), [(3, 4, 5), (2, 2, 4), (1, 1, 2)]);
    assert_eq!(cluster.reasons(), [Reason::Leave; 3]);
}

#[test]
fn chain_prefers_a_shard_that_stays_at_home() {
    let places = ["eu/a", "eu/a", "eu/b", "us/a"];
    let shards: [&[u32]; 3] = [&[3, 4, 1], &[2], &[2]];
    let mut cluster = tight(&places, &shards, &[0, 0, 0, 1]);
    cluster.shard(2).home = Some("eu".into());
    cluster.node(1).leaving = true;
    cluster.run(MINUTE);
    assert_eq!(moves(&cluster), [(3, 2, 4), (1, 1, 2)]);
}

#[test]
fn only_repair_lets_another_shard_share_a_zone() {
    // Only node 3 has room, and shard 2 is in its zone already.
    let places = ["/a", "/a", "/b", "/b", "/c"];
    let mut cluster = tight(&places, &[[3, 5, 1], [2, 4, 5]], &[0, 0, 1, 0, 0]);
    cluster.machine(4).other_data = 1_000 * GB;
    cluster.poll();
    assert!(cluster.planner.check_leave(&cluster.seen, &[1].into()).is_err());
    cluster.machine(1).up = false;
    cluster.run(MINUTE);
    assert_eq!(moves(&cluster), [(2, 2, 3), (1, 1, 2)]);
}

#[test]
fn drain_undoes_an_improvement_that_took_the_only_room_of_another_shard() {
    // Shard 1 shares zone a, and prefers node 5 to node 6. Shard 2 can only go to node 5.
    let places = ["/a", "/a", "/b", "/c", "/c", "/a"];
    let mut cluster = tight(&places, &[[3, 2, 1], [3, 2, 4]], &[0; 6]);
    cluster.seen.settings.replicas = Mode::Off;
    assert_eq!(cluster.planner.check_leave(&cluster.seen, &[1, 4].into()), Ok(()));
    (cluster.node(1).leaving, cluster.node(4).leaving) = (true, true);
    cluster.run(MINUTE);
    assert_eq!(
        (cluster.replicas(1), cluster.replicas(2)),
        (vec![2, 3, 6], vec![2, 3, 5])
    );
}

#[test]
fn later_rules_leave_the_room_to_a_drain_that_waits() {
    // Shard 2 shares zone b, and node 5 has room for it or for shard 1.
    let places = ["/a", "/b", "/b", "/c", "/a"];
    let mut cluster = tight(&places, &[[2, 4, 1], [2, 3, 4]], &[0; 5]);
    cluster.shard(1).since_cancel = Some(std::time::Duration::ZERO);
    cluster.node(1).leaving = true;
    cluster.run(MINUTE);
    assert_eq!(moves(&cluster), [(1, 1, 5)]);
}

#[test]
fn blocked_drain_does_not_keep_the_room_from_later_rules() {
    let places = ["/a", "/b", "/c", "/c", "/b"];
    let shards: [&[u32]; 2] = [&[2, 3, 1], &[3, 4]];
    let mut cluster = tight(&places, &shards, &[0; 5]);
    cluster.node(1).leaving = true;
    cluster.run(MINUTE);
    assert_eq!(
        (cluster.reasons(), cluster.status().blocked_shards),
        (vec![Reason::Survival], 1)
    );
}

#[test]
fn chain_whose_moves_exclude_each_other_does_not_start() {
    let places = ["eu/a", "us/a", "us/a", "asia/a", "eu/b", "asia/b", "asia/b"];
    let shards = [[2, 1, 3, 5, 6], [3, 1, 4, 6, 7], [2, 1, 3, 4, 6]];
    let mut cluster = tight(&places, &shards, &[0, 0, 1, 0, 0, 0, 1]);
    cluster.survive(Survive::Region);
    cluster.seen.settings.replicas = Mode::Off;
    // Shard 1 may move from node 2 to node 7, or from node 1 to node 4. Both would put three replicas in Asia.
    cluster.node(1).leaving = true;
    cluster.run(MINUTE);
    assert_eq!((moves(&cluster), cluster.status().blocked_shards), (vec![], 3));
}

/// Replicas beyond two in a region if that matters, and pairs in a zone. It shares no code with the planner.
fn risk(cluster: &Cluster, nodes: &[u32]) -> (usize, usize) {
    let mut risk = (0, 0);
    for (position, node) in nodes.iter().map(|id| &cluster.seen.nodes[id]).enumerate() {
        let earlier = nodes[..position].iter().map(|id| &cluster.seen.nodes[id]);
        let neighbours = earlier.filter(|other| other.region == node.region);
        risk.0 += usize::from(cluster.seen.settings.survive == Survive::Region && neighbours.clone().count() >= 2);
        risk.1 += neighbours
            .filter(|other| !node.zone.is_empty() && other.zone == node.zone)
            .count();
    }
    risk
}

fn risks(cluster: &Cluster) -> Vec<(usize, usize)> {
    let shards = cluster.seen.shards.keys();
    shards.map(|shard| risk(cluster, &cluster.replicas(*shard))).collect()
}

/// The oracle: whether any placement of all shards without the nodes `gone` respects the capacities and these risks.
fn placement_exists(cluster: &Cluster, gone: &BTreeSet<u32>, most_risks: &[(usize, usize)]) -> bool {
    let nodes: Vec<u32> = cluster
        .seen
        .nodes
        .keys()
        .copied()
        .filter(|id| !gone.contains(id))
        .collect();
    let subset = |bits: u32| (0..nodes.len()).filter(move |index| bits >> index & 1 == 1);
    // Each way to place the shards so far, as the room that it leaves on each node.
    let mut ways: BTreeSet<Vec<u32>> = [nodes.iter().map(|id| cluster.seen.nodes[id].capacity).collect()].into();
    for (shard, most) in cluster.seen.shards.values().zip(most_risks) {
        let choices = (0..1_u32 << nodes.len())
            .filter(|bits| bits.count_ones() as usize == shard.wanted)
            .filter(|bits| risk(cluster, &subset(*bits).map(|index| nodes[index]).collect::<Vec<_>>()) <= *most);
        let place = |bits: u32, room: &Vec<u32>| {
            let left = room
                .iter()
                .enumerate()
                .map(|(index, room)| room.checked_sub(bits >> index & 1));
            left.collect::<Option<Vec<u32>>>()
        };
        ways = choices
            .flat_map(|bits| ways.iter().filter_map(move |room| place(bits, room)))
            .collect();
    }
    !ways.is_empty()
}

/// Generates nearly full nodes at the given places, and shards on them. With `share`, replicas may share a zone.
fn almost_full(
    places: impl Strategy<Value = Vec<&'static str>>,
    replicas: usize,
    share: bool,
) -> impl Strategy<Value = Cluster> {
    places.prop_flat_map(move |places| {
        let zones = places.clone();
        let shard = subsequence((1..=places.len() as u32).collect::<Vec<_>>(), replicas)
            .prop_filter("shares a zone", move |nodes| {
                let zones: BTreeSet<&str> = nodes.iter().map(|node| zones[*node as usize - 1]).collect();
                share || zones.len() == replicas
            })
            .prop_shuffle();
        let homes = vec(select(&[None, Some("eu"), Some("us")][..]), 5);
        let spare = vec(select(&[0, 0, 0, 1, 2][..]), places.len());
        let settings = (select(&[Mode::Off, Mode::On][..]), 1..4_u32);
        (vec(shard, 2..=5), homes, spare, settings).prop_map(move |(shards, homes, spare, (mode, job_polls))| {
            let mut cluster = tight(&places, &shards, &spare);
            for (shard, home) in cluster.seen.shards.values_mut().zip(homes) {
                shard.home = home.map(Into::into);
            }
            (cluster.seen.settings.replicas, cluster.seen.settings.imbalance_seconds) = (mode, 0);
            cluster.job_polls = job_polls;
            cluster
        })
    })
}

fn in_zones() -> impl Strategy<Value = Cluster> {
    let places = &["eu/a", "eu/a", "eu/b", "eu/b", "eu/c", "us/a", "us"][..];
    almost_full(vec(select(places), 5..=8), 3, true)
}

/// Shards that must survive a region and share no zone. Without zones, they may have too many replicas in a region.
fn in_regions() -> impl Strategy<Value = Cluster> {
    let zones = vec!["eu/a", "eu/a", "eu/b", "us/a", "us/a", "us/b", "asia/a", "asia/b"];
    let clusters = prop_oneof![
        almost_full(vec(select(&["eu", "us", "asia"][..]), 7..=8), 5, true),
        almost_full(Just(zones).prop_shuffle(), 5, false),
    ];
    clusters.prop_map(|mut cluster| {
        cluster.survive(Survive::Region);
        cluster
    })
}

/// Runs until no job has been open for longer than a drain waits for its leaders.
fn finish(cluster: &mut Cluster, mut before_poll: impl FnMut(&mut Cluster)) {
    let mut idle = 0;
    for _ in 0..500 {
        before_poll(cluster);
        cluster.tick();
        idle = if cluster.open_jobs().is_empty() { idle + 1 } else { 0 };
        if idle == 7 {
            return;
        }
    }
    panic!("the moves do not end: {:?}", cluster.moves);
}

fn hosts_any(cluster: &Cluster, nodes: &BTreeSet<u32>) -> bool {
    cluster
        .seen
        .shards
        .values()
        .any(|shard| !shard.replicas.is_disjoint(nodes))
}

/// Drains the nodes, also if that is refused, so that a drain that cannot complete must end, too.
fn leave_is_exact(mut cluster: Cluster, nodes: u32) -> Result<(), TestCaseError> {
    let (nodes, before) = ((1..=nodes).collect(), risks(&cluster));
    let is_possible = placement_exists(&cluster, &nodes, &before);
    let verdict = cluster.planner.check_leave(&cluster.seen, &nodes);
    prop_assert_eq!(verdict.is_ok(), is_possible, "{:?}", verdict);
    nodes.iter().for_each(|node| cluster.node(*node).leaving = true);
    finish(&mut cluster, |cluster| {
        assert!(risks(cluster).iter().zip(&before).all(|(now, before)| now <= before));
    });
    prop_assert_eq!(hosts_any(&cluster, &nodes), !is_possible, "{:?}", cluster.moves);
    prop_assert_eq!(cluster.status().blocked_shards > 0, !is_possible);
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn leave_is_accepted_and_completes_if_any_placement_exists(cluster in in_zones(), nodes in 1..=2_u32) {
        leave_is_exact(cluster, nodes)?;
    }

    #[test]
    fn leave_that_must_survive_a_region_does_the_same(cluster in in_regions(), nodes in 1..=2_u32) {
        leave_is_exact(cluster, nodes)?;
    }

    #[test]
    fn repair_completes_if_any_placement_exists(mut cluster in in_zones(), is_removed: bool, term in 3..20_u64) {
        let any_risk = vec![(0, usize::MAX); cluster.seen.shards.len()];
        let is_possible = placement_exists(&cluster, &[1].into(), &any_risk);
        cluster.machine(1).up = false;
        if is_removed {
            cluster.remove_node(1);
        }
        // A new planner finds the rest of each chain.
        finish(&mut cluster, |cluster| {
            if cluster.now.as_secs() == 2 * term {
                cluster.planner = Planner::default();
                cluster.run(4);
            }
        });
        let is_whole = !hosts_any(&cluster, &[1].into()) && cluster.seen.shards.values().all(|shard| shard.replicas.len() == 3);
        prop_assert_eq!(is_whole, is_possible, "{:?}", cluster.moves);
    }
}
