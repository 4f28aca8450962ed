//! Refusals of operators' requests.

use std::collections::BTreeSet;

use super::model::{Cluster, GB, MINUTE};
use crate::{Observation, OpenJob, Planner, Reason, Refusal, Survive, check_move, check_survive};

fn check_leave(seen: &Observation, nodes: &BTreeSet<u32>) -> Result<(), Refusal> {
    Planner::default().check_leave(seen, nodes)
}

#[track_caller]
fn assert_refused(result: Result<(), Refusal>, text: &str) {
    let refusal = result.unwrap_err().to_string();
    assert!(refusal.contains(text), "{refusal}");
}

#[test]
fn impossible_drain_is_refused() {
    assert_eq!(
        check_leave(Cluster::founded(3, 12).poll(), &[3].into())
            .unwrap_err()
            .to_string(),
        "Node 3 cannot leave. No node can take shards 1, 2, 3, 4, 5, 6, 7, 8, 9, 10 and 2 more: each node that stays \
         has a replica already. Add a node."
    );

    let mut cluster = Cluster::at(&["eu/a", "eu/b", "eu/c", "eu/c"]);
    for _ in 0..3 {
        let shard = cluster.add_shard(&[1, 2, 3], None);
        cluster.data(shard).bytes = GB;
    }
    assert_eq!(check_leave(cluster.poll(), &[3].into()), Ok(()));
    assert_refused(
        check_leave(cluster.poll(), &[1].into()),
        "shards 1, 2 and 3: too many replicas would share a zone",
    );
    assert_refused(
        check_leave(cluster.poll(), &[3, 4].into()),
        "Nodes 3 and 4 cannot leave.",
    );
    assert_refused(check_leave(cluster.poll(), &[1, 2, 3, 4].into()), "0 nodes would stay");
    assert_refused(
        check_leave(cluster.poll(), &[9].into()),
        "There is no node 9. The cluster has nodes 1, 2, 3 and 4.",
    );

    // Each shard would fit, but not all of them.
    cluster.node(4).capacity = 2;
    assert_refused(
        check_leave(cluster.poll(), &[3].into()),
        "shard 3: the suitable nodes are full",
    );
    cluster.node(4).capacity = 3;
    cluster.machine(4).other_data = 996 * GB;
    assert_refused(
        check_leave(cluster.poll(), &[3].into()),
        "shard 3: the suitable nodes have too little free disk",
    );
    cluster.machine(4).other_data = 0;

    cluster.machine(4).up = false;
    assert_refused(
        check_leave(cluster.poll(), &[3].into()),
        "the suitable nodes do not answer",
    );
    cluster.machine(4).up = true;
    cluster.node(4).leaving = true;
    assert_refused(
        check_leave(cluster.poll(), &[3].into()),
        "each node that stays has a replica already",
    );
}

#[test]
fn silent_node_can_leave_if_its_shards_have_a_majority() {
    let mut cluster = Cluster::founded(7, 1);
    cluster.machine(1).up = false;
    assert_eq!(check_leave(cluster.poll(), &[1].into()), Ok(()));
    cluster.machine(2).up = false;
    assert_refused(
        check_leave(cluster.poll(), &[1].into()),
        "too few replicas of shard 1 answer",
    );
}

#[test]
fn leave_is_refused_if_a_repair_needs_the_room() {
    let mut cluster = Cluster::at(&[""; 5]);
    cluster.add_shard(&[3, 4, 1], None);
    cluster.add_shard(&[3, 4, 2], None);
    cluster.machine(2).up = false;
    (cluster.node(1).capacity, cluster.node(5).capacity) = (1, 1);
    cluster.loses_actions = true;
    cluster.run(9 * MINUTE);
    assert_eq!(cluster.planner.check_leave(&cluster.seen, &[1].into()), Ok(()));
    cluster.run(2 * MINUTE);
    assert_refused(
        cluster.planner.check_leave(&cluster.seen, &[1].into()),
        "shard 1: the suitable nodes are full",
    );
}

#[test]
fn whole_region_can_leave() {
    let mut cluster = Cluster::at(&["eu/a", "eu/b", "eu/c", "us/a", "us/b", "us/c"]);
    cluster.add_shard(&[1, 2, 3], Some("eu"));
    assert_eq!(check_leave(cluster.poll(), &[1, 2, 3].into()), Ok(()));
}

#[test]
fn impossible_move_is_refused_even_with_force() {
    let mut cluster = Cluster::founded(4, 2);
    let check = |cluster: &mut Cluster, shard, from, to| check_move(cluster.poll(), shard, from, to, true);
    assert_eq!(check(&mut cluster, 1, 1, 4), Ok(()));
    assert_refused(check(&mut cluster, 3, 1, 4), "There is no shard 3.");
    assert_refused(check(&mut cluster, 1, 1, 5), "There is no node 5.");
    assert_refused(check(&mut cluster, 1, 4, 1), "Move one from nodes 1, 2 and 3.");
    assert_refused(check(&mut cluster, 1, 1, 1), "Choose another node than 1.");
    cluster.machine(2).up = false;
    cluster.machine(3).up = false;
    assert_refused(check(&mut cluster, 1, 1, 4), "has no majority");
    cluster.machine(4).other_data = 1_000 * GB;
    assert_refused(check(&mut cluster, 1, 1, 4), "needs 269 MB of free disk space");
    cluster.node(4).capacity = 1;
    assert_refused(check(&mut cluster, 1, 1, 4), "Node 4 is full");
    cluster.machine(4).up = false;
    assert_refused(check(&mut cluster, 1, 1, 4), "Node 4 does not answer.");
    cluster.node(4).leaving = true;
    assert_refused(check(&mut cluster, 1, 1, 4), "Node 4 is leaving.");

    cluster.shard(1).job = Some(OpenJob {
        id: 7,
        from: Some(1),
        to: Some(4),
        reason: Reason::Operator,
        cancelling: false,
    });
    assert_refused(check(&mut cluster, 1, 2, 4), "`rotunda jobs cancel 7`");
    assert_eq!(check(&mut cluster, 1, 1, 4), Ok(()));
}

#[test]
fn move_that_worsens_the_spread_needs_force() {
    let mut cluster = Cluster::at(&["eu/a", "eu/b", "eu/c", "eu/a", "us/a", "us/b", "asia/a"]);
    cluster.add_shard(&[1, 2, 3], Some("eu"));
    cluster.add_shard(&[1, 2, 5, 6, 7], Some("eu"));
    assert_eq!(check_move(cluster.poll(), 1, 1, 4, false), Ok(()));
    assert_refused(
        check_move(cluster.poll(), 1, 2, 4, false),
        "several replicas in one zone",
    );
    assert_refused(
        check_move(cluster.poll(), 1, 2, 5, false),
        "too few replicas in its home region",
    );
    assert_eq!(check_move(cluster.poll(), 1, 2, 4, true), Ok(()));
    cluster.survive(Survive::Region);
    assert_refused(
        check_move(cluster.poll(), 2, 7, 3, false),
        "would not survive the loss of a region",
    );
}

#[test]
fn surviving_a_region_needs_room_in_three_regions() {
    let mut cluster = Cluster::at(&["eu", "eu", "eu", "us", "asia", ""]);
    cluster.add_shard(&[1, 2, 3], None);
    cluster.add_shard(&[1, 2, 3], None);
    assert_eq!(check_survive(cluster.poll(), Survive::Zone), Ok(()));
    assert_refused(
        check_survive(cluster.poll(), Survive::Region),
        "The cluster has 1 in asia, 3 in eu, 1 in us.",
    );
    let node = cluster.add_node("us");
    assert_eq!(check_survive(cluster.poll(), Survive::Region), Ok(()));
    cluster.node(node).capacity = 1;
    assert_refused(check_survive(cluster.poll(), Survive::Region), "room for 9");
    cluster.node(node).leaving = true;
    assert_refused(check_survive(cluster.poll(), Survive::Region), "2+2+1");
}
