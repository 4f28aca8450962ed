//! Repair, leave, survival and home.

use std::time::Duration;

use super::model::{Cluster, GB, MINUTE, sorted};
use crate::{Mode, Move, Reason, Survive};

#[test]
fn absent_node_is_replaced_after_the_wait() {
    let mut cluster = Cluster::founded(5, 10);
    cluster.machine(2).up = false;
    cluster.run(10 * MINUTE);
    assert_eq!(cluster.moves, []);
    assert!(cluster.warns("There is no answer from node 2."));
    cluster.run(MINUTE);
    assert_eq!(cluster.counts()[1], 0);
    assert_eq!(cluster.reasons(), [Reason::Repair; 6]);
}

#[test]
fn replicas_of_an_absent_node_are_replaced_on_many_nodes_at_a_time() {
    let mut cluster = Cluster::founded(12, 36);
    cluster.machine(2).up = false;
    cluster.run(10 * MINUTE);
    while cluster.moves.is_empty() {
        cluster.tick();
    }
    assert_eq!(cluster.reasons(), [Reason::Repair; 9]);
}

#[test]
fn node_that_answers_in_between_is_not_replaced() {
    let mut cluster = Cluster::founded(4, 4);
    for _ in 0..2 {
        cluster.machine(2).up = false;
        cluster.run(9 * MINUTE);
        cluster.machine(2).up = true;
        cluster.tick();
    }
    assert_eq!(cluster.moves, []);
}

#[test]
fn repair_can_be_turned_off() {
    let mut cluster = Cluster::founded(5, 5);
    cluster.seen.settings.repair_after_seconds = 0;
    cluster.machine(1).up = false;
    cluster.remove_node(3);
    cluster.run(20 * MINUTE);
    assert_eq!(cluster.moves, []);
    assert!(cluster.warns("turn repair on"));
}

#[test]
fn pause_of_the_planner_is_not_silence_of_a_node() {
    let mut cluster = Cluster::founded(4, 4);
    cluster.machine(2).up = false;
    cluster.tick();
    cluster.now += Duration::from_secs(3_600);
    cluster.run(10);
    assert_eq!(cluster.moves, []);
    assert!(cluster.status().silent[&2] < Duration::from_secs(20));
}

#[test]
fn shard_without_a_leader_is_not_repaired() {
    let mut cluster = Cluster::at(&[""; 5]);
    cluster.add_shard(&[1, 2, 3], None);
    cluster.machine(1).up = false;
    cluster.machine(2).up = false;
    cluster.run(11 * MINUTE);
    assert_eq!(cluster.moves, []);
    assert!(cluster.warns("Too few replicas of shard 1 answer"));
}

#[test]
fn shard_with_fewest_live_replicas_is_repaired_first() {
    let mut cluster = Cluster::at(&[""; 7]);
    cluster.add_shard(&[1, 2, 3, 4, 5], None);
    cluster.add_shard(&[1, 2, 3, 4, 5], None);
    let endangered = cluster.add_shard(&[1, 2, 3, 5, 6], None);
    cluster.machine(5).up = false;
    cluster.machine(6).up = false;
    cluster.run(11 * MINUTE);
    assert_eq!(cluster.moves[0].shard, endangered);
}

#[test]
fn repair_shares_a_zone_until_the_zone_returns() {
    let mut cluster = Cluster::at(&["eu/a", "eu/b", "eu/c", "eu/a"]);
    cluster.add_shard(&[1, 2, 3], None);
    cluster.machine(3).up = false;
    cluster.run(11 * MINUTE);
    assert_eq!(
        (cluster.replicas(1), cluster.status().shards_sharing_zone),
        (vec![1, 2, 4], 1)
    );
    cluster.machine(3).up = true;
    cluster.run(MINUTE);
    assert_eq!(cluster.reasons(), [Reason::Repair, Reason::Survival]);
    assert_eq!(cluster.status().warnings, [""; 0]);
}

#[test]
fn repair_respects_capacity_and_disk_and_says_so() {
    let mut cluster = Cluster::at(&[""; 4]);
    for _ in 0..2 {
        let shard = cluster.add_shard(&[1, 2, 3], None);
        cluster.data(shard).bytes = GB;
    }
    cluster.node(4).capacity = 1;
    cluster.machine(4).other_data = 999 * GB;
    cluster.machine(3).up = false;
    cluster.run(11 * MINUTE);
    assert_eq!(cluster.status().blocked_shards, 2);
    assert!(cluster.warns("shards 1 and 2: the suitable nodes have too little free disk space"));
    cluster.machine(4).other_data = 0;
    cluster.run(MINUTE);
    assert_eq!(
        (cluster.counts(), cluster.status().blocked_shards),
        (vec![2, 2, 1, 1], 1)
    );
    assert!(cluster.warns("shard 2: the suitable nodes are full"));
}

#[test]
fn jobs_of_shards_without_a_majority_do_not_stop_other_repairs() {
    let mut cluster = Cluster::at(&[""; 5]);
    for replicas in [[3, 2, 1], [3, 2, 1], [3, 5, 1]] {
        cluster.add_shard(&replicas, None);
    }
    // Only node 4 has room.
    cluster.node(2).capacity = 2;
    cluster.node(5).capacity = 1;
    cluster.machine(1).up = false;
    cluster.job_polls = 100;
    cluster.run(11 * MINUTE);
    assert_eq!(cluster.open_jobs().len(), 2);
    cluster.machine(2).up = false;
    cluster.run(20);
    assert_eq!(cluster.open_jobs().len(), 2);
    cluster.run(5 * MINUTE);
    assert!(!cluster.replicas(3).contains(&1));
}

#[test]
fn removed_node_can_be_added_again_before_repair_acts() {
    let mut cluster = Cluster::founded(4, 4);
    cluster.run(20 * MINUTE);
    cluster.remove_node(4);
    cluster.run(10 * MINUTE);
    assert_eq!(cluster.moves, []);
    cluster.run(MINUTE);
    assert_eq!(cluster.counts(), [4, 4, 4]);
    assert!(
        cluster
            .moves
            .iter()
            .all(|step| step.from.is_none() && step.reason == Reason::Repair)
    );
}

#[test]
fn job_to_a_silent_node_is_cancelled_and_goes_elsewhere() {
    let mut cluster = Cluster::at(&[""; 5]);
    cluster.add_shard(&[2, 1, 3], None);
    cluster.node(1).leaving = true;
    cluster.tick();
    assert_eq!(cluster.open_jobs()[0].to, Some(4));
    cluster.machine(4).up = false;
    cluster.run(5 * MINUTE);
    assert!(!cluster.open_jobs()[0].cancelling);
    cluster.run(MINUTE);
    assert_eq!(cluster.replicas(1), [2, 3, 5]);
}

#[test]
fn job_to_a_leaving_node_is_cancelled() {
    let mut cluster = Cluster::grown();
    cluster.job_polls = 100;
    cluster.seen.balance_once = true;
    cluster.tick();
    cluster.node(4).leaving = true;
    cluster.tick();
    let jobs = cluster.open_jobs();
    assert!(jobs.iter().any(|job| job.cancelling) && jobs.iter().all(|job| job.cancelling == (job.to == Some(4))));
}

#[test]
fn leaving_node_gives_up_leaders_before_replicas() {
    let mut cluster = Cluster::founded(5, 30);
    cluster.seen.settings.leaders = Mode::Off;
    cluster.seen.settings.replicas = Mode::Off;
    cluster.node(1).leaving = true;
    cluster.run(4);
    assert_eq!((cluster.leaders()[0], cluster.moves.len()), (0, 0));
    cluster.run(2 * MINUTE);
    assert_eq!(sorted(cluster.counts()), [23, 23, 22, 22, 0]);
    assert_eq!(cluster.reasons(), [Reason::Leave; 18]);
}

#[test]
fn leave_does_not_wait_long_for_a_leader_without_successor() {
    let mut cluster = Cluster::at(&[""; 2]);
    cluster.add_shard(&[1], None);
    cluster.node(1).leaving = true;
    cluster.run(20);
    assert_eq!(cluster.replicas(1), [2]);
}

#[test]
fn cancelled_move_rests() {
    let mut cluster = Cluster::at(&["eu/a", "eu/a", "eu/b", "eu/c"]);
    cluster.add_shard(&[3, 1, 2], None);
    cluster.tick();
    cluster.cancel(1);
    cluster.run(29 * MINUTE);
    assert_eq!(cluster.reasons(), [Reason::Survival]);
    cluster.run(MINUTE);
    assert_eq!(cluster.reasons(), [Reason::Survival; 2]);

    cluster.cancel(1);
    cluster.node(1).leaving = true;
    cluster.run(28);
    assert_eq!(cluster.moves.len(), 2);
    cluster.run(2);
    assert_eq!(
        cluster.moves[2],
        Move {
            shard: 1,
            from: Some(1),
            to: Some(4),
            reason: Reason::Leave
        }
    );
}

#[test]
fn shard_moves_home_unless_replicas_are_off() {
    let mut cluster = Cluster::at(&["us/a", "us/b", "us/c", "eu/a", "eu/b", "eu/c"]);
    cluster.add_shard(&[1, 2, 3], Some("eu"));
    cluster.seen.settings.replicas = Mode::Off;
    cluster.run(MINUTE);
    assert!(cluster.moves.is_empty() && cluster.warns("The home region has too few replicas of shard 1."));
    cluster.seen.settings.replicas = Mode::Advise;
    cluster.run(MINUTE);
    assert_eq!(
        (cluster.replicas(1), cluster.reasons()),
        (vec![4, 5, 6], vec![Reason::Home; 3])
    );
}

#[test]
fn home_with_too_few_zones_gets_one_replica_and_the_leader() {
    let mut cluster = Cluster::at(&["us/a", "us/b", "us/c", "eu/a", "eu/a", "eu/b"]);
    cluster.add_shard(&[1, 2, 3], Some("eu"));
    cluster.add_shard(&[1, 2, 3], Some("asia"));
    cluster.run(MINUTE);
    assert_eq!((cluster.reasons(), cluster.data(1).leader), (vec![Reason::Home], 4));
    assert_eq!(cluster.status().leaders_outside_region, 0);
    assert!(cluster.warns("No node is in the home region of shard 2."));
}

#[test]
fn nothing_moves_for_a_node_that_has_not_reported() {
    let mut cluster = Cluster::at(&["", "eu/b", "eu/c", "eu/a"]);
    cluster.add_shard(&[1, 2, 3], Some("eu"));
    cluster.node(1).capacity = 0;
    cluster.run(MINUTE);
    assert_eq!(cluster.actions, 0);
}

#[test]
fn shards_grow_to_survive_a_region_and_shrink_again() {
    let mut cluster = Cluster::at(&["eu/a", "eu/b", "eu/c", "us/a", "us/b", "us/c", "asia/a"]);
    for _ in 0..4 {
        cluster.add_shard(&[1, 2, 3], Some("eu"));
    }
    cluster.survive(Survive::Region);
    cluster.poll();
    assert_eq!(cluster.status().shards_sharing_zone, 4);
    cluster.run(2 * MINUTE);
    for shard in 1..=4 {
        let replicas = cluster.replicas(shard);
        let count = |nodes: std::ops::RangeInclusive<u32>| replicas.iter().filter(|node| nodes.contains(node)).count();
        assert_eq!((count(1..=3), count(4..=6), count(7..=7)), (2, 2, 1));
    }
    assert_eq!((cluster.moves.len(), cluster.status().shards_sharing_zone), (4 * 3, 0));

    cluster.survive(Survive::Zone);
    cluster.run(2 * MINUTE);
    assert_eq!(cluster.counts(), [4, 4, 4, 0, 0, 0, 0]);
}

#[test]
fn few_shards_have_four_replicas_at_a_time() {
    let mut cluster = Cluster::at(&["eu", "us", "asia", "eu", "us"]);
    for _ in 0..20 {
        cluster.add_shard(&[1, 2, 3], None);
    }
    cluster.survive(Survive::Region);
    for _ in 0..40 {
        cluster.tick();
        assert!(
            cluster
                .seen
                .shards
                .values()
                .filter(|shard| shard.replicas.len() == 4)
                .count()
                <= 4
        );
    }
    assert_eq!(cluster.counts(), [20; 5]);
}

#[test]
fn surplus_replica_stays_while_the_majority_needs_it() {
    let mut cluster = Cluster::at(&[""; 5]);
    cluster.add_shard(&[1, 2, 3, 4, 5], None);
    cluster.shard(1).wanted = 3;
    cluster.shard(1).founded_with = 3;
    cluster.node(1).leaving = true;
    cluster.machine(4).up = false;
    cluster.machine(5).lags = true;
    cluster.tick();
    // Without node 1, two of four replicas would be caught up.
    assert_eq!(
        cluster.moves,
        [Move {
            shard: 1,
            from: Some(4),
            to: None,
            reason: Reason::Survival
        }]
    );
    cluster.run(MINUTE);
    assert_eq!(cluster.replicas(1), [2, 3, 5]);
}
