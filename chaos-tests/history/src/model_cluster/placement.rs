//! The lines about placement of every generated history: four nodes in three zones; a job that is cancelled; and a job
//! that moves a replica of shard 1 from node 3 to node 4, in the same zone.

use crate::placement::{
    Event, FinalNode, FinalPlacement, FinalShard, Job, JobOutcome, Members, PlacementLine, Replica, Stored,
};

/// The lines, all at the beginning of the run.
pub(super) fn lines() -> Vec<PlacementLine> {
    let replica = |group, replica, node| Replica { group, replica, node };
    let meta = [1, 2, 3, 4].map(|node| replica(0, u64::from(node), node));
    let [first, second, source, cancelled, target] =
        [(11, 1), (12, 2), (13, 3), (14, 4), (15, 4)].map(|(id, node)| replica(1, id, node));
    let members = |group, voters: &[&[u64]], learners: &[u64]| {
        Event::Members(Members {
            group,
            voters: voters.iter().map(|ids| ids.iter().copied().collect()).collect(),
            learners: learners.iter().copied().collect(),
        })
    };
    let opened = |job, to| {
        Event::JobOpened(Job {
            job,
            shard: 1,
            reason: "operator".to_owned(),
            from: Some(source),
            to: Some(to),
        })
    };
    let ended = |job, outcome| Event::JobEnded { job, outcome };
    let founded = meta.into_iter().chain([first, second, source]);
    let mut events: Vec<Event> = founded
        .flat_map(|one| [Event::Listed(one), Event::Created(one)])
        .collect();
    let (old, new): (&[u64], &[u64]) = (&[11, 12, 13], &[11, 12, 15]);
    events.extend([
        members(0, &[&[1, 2, 3, 4]], &[]),
        members(1, &[old], &[]),
        Event::Leader(first),
        opened(1, cancelled),
        Event::Listed(cancelled),
        Event::Created(cancelled),
        members(1, &[old], &[14]),
        members(1, &[old], &[]),
        ended(1, JobOutcome::Cancelled),
        Event::Unlisted(cancelled),
        Event::Deleted(cancelled),
        opened(2, target),
        Event::Listed(target),
        Event::Created(target),
        members(1, &[old], &[15]),
        members(1, &[old, new], &[]),
        members(1, &[new], &[]),
        ended(2, JobOutcome::Done),
        Event::Unlisted(source),
        Event::Deleted(source),
        Event::Final(at_the_end(meta.into_iter().chain([first, second, target]).collect())),
    ]);
    let line = |event| PlacementLine {
        line: 0,
        event,
        at_ns: 0,
    };
    events.into_iter().map(line).collect()
}

fn at_the_end(listed: Vec<Replica>) -> FinalPlacement {
    let node = |(node, zone): (u32, &str)| FinalNode {
        node,
        zone: zone.to_owned(),
        meta_voter: true,
        ..FinalNode::default()
    };
    let stored = |one: &Replica| Stored {
        node: one.node,
        group: one.group,
        replica: Some(one.replica),
        log: true,
        rows: true,
    };
    FinalPlacement {
        nodes: [(1, "a"), (2, "b"), (3, "c"), (4, "c")].map(node).to_vec(),
        shards: vec![FinalShard {
            shard: 1,
            wanted: 3,
            home: String::new(),
        }],
        stored: listed.iter().map(stored).collect(),
        listed,
        ..FinalPlacement::default()
    }
}
