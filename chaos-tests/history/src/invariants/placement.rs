//! Invariant I23: at the end, the cluster is as the shard map and the operator's settings say. Each group has exactly
//! the members of the map, and no joint configuration. Each shard has its number of replicas, spread over zones and
//! regions as far as the nodes allow. The meta group has at most five voters. No node is still leaving if it could have
//! left.
//!
//! The check does not use the planner. It assumes that no node has reached its capacity.

use std::collections::{BTreeMap, BTreeSet};

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::placement::{Event, FinalNode, FinalPlacement, FinalShard, PlacementLine, final_placement};

const MAX_META_VOTERS: usize = 5;

pub(super) struct Placement;

impl Invariant for Placement {
    fn id(&self) -> &'static str {
        "I23"
    }

    fn promise(&self) -> &'static str {
        "at the end, groups match the map, and replicas are spread"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        let lines = &evidence.saved.placement;
        if let Some((line, end)) = final_placement(lines) {
            verdict.count("groups at rest", end.shards.len() as u64 + 1);
            let before = &lines[..lines.partition_point(|other| other.line < line.line)];
            for text in misplacements(end, before) {
                verdict.add(Finding::new(text).line(line.line));
            }
        }
        verdict
    }
}

/// Describes everything that is not as it should be. `lines` are the events before the end.
#[must_use]
pub fn misplacements(end: &FinalPlacement, lines: &[PlacementLine]) -> Vec<String> {
    let staying: Vec<&FinalNode> = end.nodes.iter().filter(|node| !node.leaving).collect();
    let groups = [0].into_iter().chain(end.shards.iter().map(|shard| shard.shard));
    let mut found: Vec<String> = groups.filter_map(|group| wrong_members(end, lines, group)).collect();
    for listed in &end.listed {
        let mut stored = end.stored.iter();
        if !stored.any(|stored| stored.node == listed.node && stored.replica == Some(listed.replica)) {
            found.push(format!("{listed} is not on its disk"));
        }
    }
    found.extend(end.shards.iter().filter_map(|shard| wrong_nodes(end, shard, &staying)));
    let voters: Vec<&FinalNode> = end.nodes.iter().filter(|node| node.meta_voter).collect();
    if !(staying.len().min(MAX_META_VOTERS)..=MAX_META_VOTERS).contains(&voters.len()) {
        let (voters, nodes) = (voters.len(), staying.len());
        found.push(format!("the meta group has {voters} voters among {nodes} nodes"));
    } else if voters.len() == MAX_META_VOTERS && !survives_a_region(&voters) && could_survive_a_region(&staying) {
        found.push("one region has the majority of the meta group".to_owned());
    }
    // A node does not leave if shards would then have fewer replicas, zones or regions.
    let all_zones = zones(&end.nodes.iter().collect::<Vec<_>>());
    let have_room =
        |shard: &FinalShard| shard.wanted <= staying.len() && zones(&staying) >= shard.wanted.min(all_zones);
    if end.shards.iter().all(have_room) && (!end.survive_region || could_survive_a_region(&staying)) {
        let leaving = end.nodes.iter().filter(|node| node.leaving);
        found.extend(leaving.map(|node| format!("node {} has not left", node.node)));
    }
    if end.balancing_once {
        found.push("the requested round of the balancer has not ended".to_owned());
    }
    found
}

/// Compares the last configuration in a group's log with the map.
fn wrong_members(end: &FinalPlacement, lines: &[PlacementLine], group: u64) -> Option<String> {
    let votes = |node: u32| group != 0 || end.nodes.iter().any(|one| one.node == node && one.meta_voter);
    let ids = |voters: bool| -> BTreeSet<u64> {
        let listed = end.listed.iter().filter(|one| one.group == group);
        listed
            .filter(|one| votes(one.node) == voters)
            .map(|one| one.replica)
            .collect()
    };
    let (voters, learners) = (vec![ids(true)], ids(false));
    let last = lines.iter().rev().find_map(|line| match &line.event {
        Event::Members(members) if members.group == group => Some((&members.voters, &members.learners)),
        _ => None,
    });
    (last != Some((&voters, &learners))).then(|| {
        let has = last.map_or("no members".to_owned(), |(voters, learners)| {
            format!("the voters {voters:?} and the learners {learners:?}")
        });
        format!("group {group} has {has}, but the map lists {voters:?} and {learners:?}")
    })
}

/// Checks the number of a shard's replicas, and their zones and regions.
fn wrong_nodes(end: &FinalPlacement, shard: &FinalShard, staying: &[&FinalNode]) -> Option<String> {
    let hosts = |node: &&FinalNode| {
        end.listed
            .iter()
            .any(|one| (one.group, one.node) == (shard.shard, node.node))
    };
    let nodes: Vec<&FinalNode> = end.nodes.iter().filter(hosts).collect();
    let at_home = |node: &&FinalNode| node.region == shard.home;
    let home: Vec<&FinalNode> = staying.iter().copied().filter(at_home).collect();
    let room = match end.survive_region {
        true => two_per_region(staying),
        false => staying.len(),
    };
    let what = if !(shard.wanted.min(room)..=shard.wanted).contains(&nodes.len()) {
        format!("should have {} replicas", shard.wanted)
    } else if room < shard.wanted || nodes.iter().any(|node| node.leaving) {
        return None;
    } else if end.survive_region {
        (!survives_a_region(&nodes)).then_some(())?;
        "would not survive the loss of a region".to_owned()
    } else if !shard.home.is_empty() && zones(&home) >= shard.wanted && !nodes.iter().all(at_home) {
        format!("is not in its home {}", shard.home)
    } else if zones(&nodes) < shard.wanted.min(zones(staying)) {
        "could be in more zones".to_owned()
    } else {
        return None;
    };
    let ids: Vec<u32> = nodes.iter().map(|node| node.node).collect();
    Some(format!("shard {} on the nodes {ids:?} {what}", shard.shard))
}

/// The number of zones in which the nodes are.
fn zones(nodes: &[&FinalNode]) -> usize {
    let zones = nodes
        .iter()
        .map(|node| (&node.region, &node.zone, node.zone.is_empty().then_some(node.node)));
    zones.collect::<BTreeSet<_>>().len()
}

/// The number of nodes in each region.
fn by_region(nodes: &[&FinalNode]) -> Vec<usize> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for node in nodes {
        *counts.entry(&node.region).or_default() += 1;
    }
    counts.into_values().collect()
}

fn survives_a_region(voters: &[&FinalNode]) -> bool {
    by_region(voters).into_iter().all(|count| 2 * count < voters.len())
}

/// How many of the nodes can be chosen with at most two in any region.
fn two_per_region(nodes: &[&FinalNode]) -> usize {
    by_region(nodes).into_iter().map(|count| count.min(2)).sum()
}

fn could_survive_a_region(nodes: &[&FinalNode]) -> bool {
    two_per_region(nodes) >= 5
}
