//! Corruptions of the lines about replicas and jobs. `crate::model_cluster` writes the same such lines into every
//! history: job 1 with replica 14 is cancelled, and job 2 replaces replica 13 on node 3 by replica 15 on node 4.

use super::{Corruption, Evidence, Invariant, corruption, history, plan};
use crate::faults::FaultKind;
use crate::invariants::removed_replicas::RemovedReplicas;
use crate::lines::{Fault, Phase};
use crate::placement::{Event, FinalNode, FinalPlacement, JobOutcome, Members, Replica, Stored};
use crate::reader::SavedHistory;

const SOURCE: Replica = Replica {
    group: 1,
    replica: 13,
    node: 3,
};

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption("a stale leader undoes a move", "I21", |_, saved, _| {
        append(saved, members(&[&[11, 12, 15]], &[13]))
    }),
    corruption("a removed replica is elected", "I21", |_, saved, _| {
        append(saved, Event::Leader(SOURCE))
    }),
    corruption("a deleted replica starts again", "I21", |_, saved, _| {
        append(saved, Event::Created(SOURCE))
    }),
    corruption("a listed replica is deleted", "I21", |_, saved, _| {
        remove(saved, &Event::Unlisted(SOURCE))
    }),
    corruption("rows of a deleted replica remain", "I21", |_, saved, _| {
        at_the_end(saved, |end| {
            end.stored.push(Stored {
                node: 3,
                group: 1,
                rows: true,
                ..Stored::default()
            });
        })
    }),
    corruption("a job is done in a joint configuration", "I22", |_, saved, _| {
        remove(saved, &members(&[&[11, 12, 15]], &[]))
    }),
    corruption("a job is cancelled after its switch", "I22", |_, saved, _| {
        let mut lines = saved.placement.iter_mut();
        lines.find(|line| line.event == ended(JobOutcome::Done))?.event = ended(JobOutcome::Cancelled);
        Some(())
    }),
    corruption("a job ends late", "I22", |_, saved, _| {
        let late_ns = saved.ended_ns() + 61_000_000_000;
        let mut lines = saved.placement.iter_mut();
        lines.find(|line| line.event == ended(JobOutcome::Done))?.at_ns = late_ns;
        Some(())
    }),
    corruption("a job never ends", "I22", |_, saved, _| {
        saved.operations.last_mut()?.returned_ns = saved.ended_ns() + 61_000_000_000;
        remove(saved, &ended(JobOutcome::Done))
    }),
    corruption("a joint configuration remains", "I23", |_, saved, _| {
        append(saved, members(&[&[11, 12, 15], &[11, 12, 15]], &[]))
    }),
    corruption("a learner remains", "I23", |_, saved, _| {
        append(saved, members(&[&[11, 12, 15]], &[16]))
    }),
    corruption("a listed replica does not exist", "I23", |_, saved, _| {
        at_the_end(saved, |end| _ = end.stored.pop())
    }),
    corruption("a shard lacks a replica", "I23", |_, saved, _| {
        at_the_end(saved, |end| end.shards[0].wanted = 4)
    }),
    corruption("two replicas share a zone needlessly", "I23", |_, saved, _| {
        at_the_end(saved, |end| end.nodes[3].zone = "a".to_owned())
    }),
    corruption("a node never leaves", "I23", |_, saved, _| {
        at_the_end(saved, |end| end.nodes[2].leaving = true)
    }),
    corruption("the meta group has six voters", "I23", |_, saved, _| {
        let voter = |node| FinalNode {
            node,
            meta_voter: true,
            ..FinalNode::default()
        };
        at_the_end(saved, |end| end.nodes.extend([voter(5), voter(6)]))
    }),
];

/// A descriptor that is lost to damage looks like the deletion of a listed replica, and a lost tombstone like the start
/// of a deleted one.
#[test]
fn damage_neither_deletes_nor_starts_a_replica() {
    let (mut deleted, mut started) = (history(plan(1)), history(plan(1)));
    remove(&mut deleted, &Event::Unlisted(SOURCE)).unwrap();
    append(&mut started, Event::Created(SOURCE)).unwrap();
    for mut saved in [deleted, started] {
        for (node, at_ns, findings) in [(1, 0, 1), (SOURCE.node, u64::MAX, 1), (SOURCE.node, 0, 0)] {
            saved.faults = vec![Fault {
                line: 0,
                id: 1,
                fault: FaultKind::Damage.name().to_owned(),
                target: format!("node {node}"),
                phase: Phase::Begin,
                at_ns,
            }];
            let verdict = RemovedReplicas.check(&Evidence::new(&saved).unwrap());
            assert_eq!(verdict.findings.len(), findings, "node {node} at {at_ns}: {verdict:#?}");
        }
    }
}

fn members(voters: &[&[u64]], learners: &[u64]) -> Event {
    Event::Members(Members {
        group: 1,
        voters: voters.iter().map(|ids| ids.iter().copied().collect()).collect(),
        learners: learners.iter().copied().collect(),
    })
}

fn ended(outcome: JobOutcome) -> Event {
    Event::JobEnded { job: 2, outcome }
}

/// Adds an event just before the end.
fn append(saved: &mut SavedHistory, event: Event) -> Option<()> {
    let end = saved.placement.last()?.clone();
    saved.placement.last_mut()?.event = event;
    saved.placement.push(end);
    saved.renumber();
    Some(())
}

fn remove(saved: &mut SavedHistory, event: &Event) -> Option<()> {
    let position = saved.placement.iter().position(|line| line.event == *event)?;
    saved.placement.remove(position);
    Some(())
}

fn at_the_end(saved: &mut SavedHistory, change: impl FnOnce(&mut FinalPlacement)) -> Option<()> {
    let Event::Final(end) = &mut saved.placement.last_mut()?.event else {
        return None;
    };
    change(end);
    Some(())
}
