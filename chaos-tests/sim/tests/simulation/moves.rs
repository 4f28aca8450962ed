//! Replicas move, and nodes join and leave, with faults at chosen moments. Most of these faults have broken other
//! databases.

use std::collections::BTreeMap;

use rotunda_history::faults::FaultKind;
use rotunda_history::placement::Event;
use rotunda_history::placement::JobOutcome::{Cancelled, Done};
use rotunda_sim::elastic::plan::{Action, Effect, Mode, Settings, Step, Topology, Victim};

use super::story::{Run, SECOND, Story};

const KILL: Effect = Effect::Fault(FaultKind::Kill);

/// Spare nodes, and snapshots that take a while.
fn spares(spares: u32) -> Topology {
    Topology {
        spares,
        snapshot_rate: 100_000,
        ..Topology::default()
    }
}

fn three_regions() -> Topology {
    Topology {
        regions: 3,
        homes: true,
        ..Topology::default()
    }
}

fn survive_region() -> Action {
    Action::Set(Settings {
        survive_region: Some(true),
        leaders: Some(Mode::On),
        replicas: Some(Mode::Advise),
        repair_after_seconds: Some(0),
        imbalance_seconds: None,
    })
}

/// Moves a replica once for each step, and kills the victim after that step.
fn kill_after_every_step(victim: Victim) -> Run {
    let mut story = Story::new(3, 3, spares(1));
    let mut at = 10;
    for (step, shard) in Step::ALL.into_iter().zip((1..=3).cycle()) {
        let (from, to, force) = (None, None, false);
        story.command(at, Action::Move { shard, from, to, force });
        story.interrupt(at, step, victim, KILL, 4);
        at += 15;
    }
    let run = story.run(at);
    assert_eq!(run.outcomes(), [Done; Step::ALL.len()], "{victim:?}");
    run
}

#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn a_job_survives_a_kill_after_every_step() {
    for victim in [Victim::ShardLeader, Victim::Source, Victim::Target] {
        kill_after_every_step(victim);
    }
}

/// yugabyte#8148
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn new_meta_leader_continues_the_same_job() {
    let run = kill_after_every_step(Victim::MetaLeader);
    let leaders = run.leaders(0);
    for (job, step) in run
        .jobs()
        .iter()
        .zip(Step::ALL)
        .filter(|(_, step)| *step < Step::Finished)
    {
        let is_during = |(at_ns, _): &(u64, u32)| (job.opened_ns..=job.ended_ns).contains(at_ns);
        assert!(leaders.iter().any(is_during), "{step:?}: {job:?} {leaders:?}");
    }
}

/// MongoDB's SERVER-62245
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn several_moves_recover_together() {
    let mut story = Story::new(3, 3, spares(2));
    for (shard, from, to) in [(1, 1, 4), (2, 1, 5), (3, 2, 4)] {
        story.move_replica(10, shard, from, to);
    }
    let power_loss = Effect::Fault(FaultKind::PowerLossAll);
    story.interrupt(10, Step::MidSnapshot, Victim::Target, power_loss, 3);
    let run = story.run(20);
    assert_eq!(run.outcomes(), [Done; 3]);
    let (lost_ns, _) = run.first_fault();
    for job in run.jobs() {
        assert!((job.opened_ns..job.ended_ns).contains(&lost_ns), "{job:?}");
    }
}

/// MongoDB's SERVER-45752. The operator loses the answer to the start of a job. Then the meta group's leader is killed
/// when it has committed the job's end, and before any other node knows that.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn lost_answer_to_switch_is_resolved() {
    let mut story = Story::new(3, 1, spares(1));
    story.move_replica(10, 1, 3, 4);
    story.interrupt(10, Step::Planned, Victim::Operator, Effect::Fault(FaultKind::Reset), 0);
    story.interrupt(10, Step::Finished, Victim::MetaLeader, KILL, 5);
    let run = story.run(30);
    assert_eq!((run.outcomes(), run.nodes_of(1)), (vec![Done], vec![1, 2, 4]));
    assert_eq!(run.requests("move")[0].1.job, Some(run.jobs()[0].job.job));
}

/// tikv#6460. In the second run the target is down from the middle of the first copy until the next job has begun.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn aborted_copy_does_not_count_for_the_next() {
    for is_killed in [false, true] {
        let mut story = Story::new(3, 1, spares(1));
        story.move_replica(10, 1, 3, 4);
        story.interrupt(10, Step::MidSnapshot, Victim::Target, Effect::Cancel, 0);
        if is_killed {
            story.interrupt(10, Step::MidSnapshot, Victim::Target, KILL, 4);
        }
        story.move_replica(if is_killed { 16 } else { 13 }, 1, 3, 4);
        let run = story.run(25);
        assert_eq!(run.outcomes(), [Cancelled, Done]);
        let [first, second] = [0, 1].map(|job| run.jobs()[job].job.to.unwrap());
        assert!(run.time_of(&Event::Deleted(first)) <= run.time_of(&Event::Created(second)));
        assert!(run.count("snapshots sent") >= 2);
    }
}

#[test]
fn an_interrupted_snapshot_resumes() {
    let mut story = Story::new(3, 1, spares(1));
    story.move_replica(10, 1, 3, 4);
    story.interrupt(
        10,
        Step::MidSnapshot,
        Victim::Target,
        Effect::Fault(FaultKind::Reset),
        0,
    );
    let run = story.run(15);
    assert_eq!((run.outcomes(), run.count("snapshots resumed")), (vec![Done], 1));
}

/// openraft#1351. Invariant I23 checks the members of all groups at the end.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn parallel_member_changes_leave_no_joint_state() {
    let mut story = Story::new(3, 3, spares(4));
    for node in [1, 2] {
        story.command(10, Action::Leave { nodes: vec![node] });
    }
    for shard in 1..=3 {
        story.move_replica(10, shard, 3, 7);
        story.lead(10, shard, 3);
    }
    story.interrupt(10, Step::Joint, Victim::Source, Effect::Cancel, 0);
    story.interrupt(10, Step::Joint, Victim::ShardLeader, Effect::Fault(FaultKind::Pause), 3);
    let run = story.run(20);
    let mut members = run.nodes_of(0);
    members.sort_unstable();
    assert_eq!(members, [3, 4, 5, 6, 7]);
}

/// cockroach#24067
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn returning_node_deletes_lost_replicas() {
    let mut story = Story::new(3, 3, spares(1));
    let repair = Settings {
        repair_after_seconds: Some(10),
        ..Settings::default()
    };
    story.command(2, Action::Set(repair));
    story.fault(10, FaultKind::Kill, (3, 3), 45);
    let run = story.run(56);
    assert_eq!(run.outcomes(), [Done; 3]);
    let (_, returned_ns) = run.first_fault();
    for job in run.jobs() {
        let deleted_ns = run.time_of(&Event::Deleted(job.job.from.unwrap()));
        assert!((job.ended_ns..deleted_ns).contains(&returned_ns), "{job:?}");
    }
}

#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn a_node_that_has_left_joins_again_with_its_directory() {
    let mut story = Story::new(3, 3, spares(1));
    story.command(10, Action::Leave { nodes: vec![1] });
    story.command(45, Action::Add { node: 1 });
    story.move_replica(50, 1, 2, 1);
    let run = story.run(55);
    assert_eq!(
        (run.count("nodes that left"), run.count("nodes that joined again")),
        (1, 1)
    );
    assert_eq!(run.nodes_of(1), [3, 4, 1]);
}

/// yugabyte#32697. The visitors pause while all replicas of their shard are replaced, and then repeat old commands.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn retry_after_move_is_replayed() {
    let mut story = Story::new(3, 1, spares(3));
    let visits = story.plan.visits[0].clone();
    story.plan.visits = vec![visits; 16];
    for (visitor, visits) in (0..).zip(&mut story.plan.visits) {
        (visits.visitor, visits.steps) = (visitor, vec![(0, 20), (220, 240)]);
    }
    for (at, from) in [(10, 1), (20, 2), (30, 3)] {
        story.move_replica(at, 1, from, from + 3);
    }
    let run = story.run(60);
    assert_eq!(run.nodes_of(1), [4, 5, 6]);
    let (jobs, operations) = (run.jobs(), &run.history.operations);
    let before = operations.iter().filter(|op| op.returned_ns < jobs[0].opened_ns);
    let first_index: BTreeMap<_, _> = before
        .rev()
        .filter_map(|op| Some((op.key.as_ref()?, op.index)))
        .collect();
    let after = operations.iter().filter(|op| op.invoked_ns > jobs[2].ended_ns);
    let retries = after.filter(|op| op.code() != "idempotency_key_reused");
    let retries: Vec<_> = retries
        .filter_map(|op| Some((op, first_index.get(op.key.as_ref()?)?)))
        .collect();
    assert!(!retries.is_empty());
    for (retry, index) in retries {
        assert!(retry.replayed && retry.index == *index, "{retry:?}");
    }
}

/// Node 4 is a voter of shard 2, but gets no new maps. It leads the shard after a move that it has not heard of.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn a_leader_with_a_stale_map_undoes_no_move() {
    let mut story = Story::new(5, 2, spares(0));
    story.fault(9, FaultKind::Bridge, (4, 1), 26);
    story.move_replica(10, 2, 3, 5);
    story.lead(20, 2, 4);
    let run = story.run(36);
    assert_eq!((run.outcomes(), run.nodes_of(2)), (vec![Done], vec![2, 4, 5]));
    let (cut_ns, healed_ns) = run.first_fault();
    assert!(
        run.leaders(0)
            .iter()
            .all(|(at_ns, _)| !(cut_ns..healed_ns).contains(at_ns))
    );
    let (led_ns, leader) = run.leaders(2).pop().unwrap();
    assert!(leader == 4 && (run.jobs()[0].ended_ns..healed_ns).contains(&led_ns));
    assert!(run.has_sold(2, led_ns, healed_ns));
}

#[test]
fn a_transfer_to_the_leader_itself_changes_nothing() {
    let mut story = Story::new(3, 1, spares(0));
    story.lead(1, 1, 1);
    let run = story.run(4);
    assert_eq!((run.leaders(1).len(), &run.requests("lead")[0].1.error), (1, &None));
}

#[test]
fn a_shard_with_one_replica_moves() {
    let topology = Topology {
        replication: 1,
        ..spares(0)
    };
    let mut story = Story::new(3, 1, topology);
    story.move_replica(10, 1, 1, 2);
    story.move_replica(20, 1, 2, 3);
    story.interrupt(20, Step::Joint, Victim::Source, KILL, 2);
    let run = story.run(35);
    assert_eq!((run.outcomes(), run.nodes_of(1)), (vec![Done; 2], vec![3]));
    assert!(run.has_sold(1, run.jobs()[1].ended_ns, u64::MAX));
}

/// cockroach#106100. Node 3 is the only one of its region.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn leader_outside_its_region_returns() {
    let mut story = Story::new(5, 3, three_regions());
    story.command(2, survive_region());
    (1..=3).for_each(|shard| story.lead(40, shard, 3));
    let run = story.run(80);
    let (away, moved_ns) = (three_regions().region(3), run.requests("lead")[0].0 - SECOND);
    let shards: Vec<_> = run.end().shards.iter().filter(|shard| shard.home != away).collect();
    assert_eq!(shards.len(), 2, "{:?}", run.end());
    for shard in shards {
        let leaders = run.leaders(shard.shard);
        assert!(
            leaders.iter().any(|(at_ns, node)| *node == 3 && *at_ns > moved_ns),
            "{leaders:?}"
        );
        assert_eq!(
            three_regions().region(leaders.last().unwrap().1),
            shard.home,
            "{leaders:?}"
        );
    }
}

/// The first region has three of the seven founders, and the first leaders of the meta group and of a shard.
#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn losing_a_region_stops_neither_sales_nor_the_meta_group() {
    let mut story = Story::new(7, 3, three_regions());
    story.command(2, survive_region());
    for node in [1, 4, 7] {
        story.fault(40, FaultKind::Kill, (node, node), 20);
    }
    let change = Settings {
        imbalance_seconds: Some(300),
        ..Settings::default()
    };
    story.command(45, Action::Set(change));
    let run = story.run(61);
    let (lost_ns, returned_ns) = run.first_fault();
    for shard in 1..=3 {
        assert!(run.has_sold(shard, lost_ns, returned_ns), "shard {shard}");
    }
    let (answered_ns, request) = run.requests("set")[2];
    assert!(request.error.is_none() && (lost_ns..returned_ns).contains(&answered_ns));
}
