//! Checks an operator's request before it is proposed, so that an impossible one is refused and changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::History;
use crate::layout::{GroupIx, HostIx, Layout};
use crate::required::Required;
use crate::spread::Keep;
use crate::status::named;
use crate::{Observation, Reason, Survive};

/// Why a request is refused, in sentences for the operator that include the remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Refusal(String);

fn refuse<T>(text: String) -> Result<T, Refusal> {
    Err(Refusal(text))
}

fn member(layout: &Layout, node: u32) -> Result<HostIx, Refusal> {
    let members = || named("node", layout.hosts.iter().map(|host| host.id));
    layout
        .host(node)
        .ok_or_else(|| Refusal(format!("There is no node {node}. The cluster has {}.", members())))
}

fn has_majority(layout: &Layout, group: GroupIx) -> bool {
    let replicas = &layout.groups[group].replicas;
    2 * replicas.iter().filter(|host| layout.hosts[**host].answers()).count() > replicas.len()
}

/// Checks the move of a replica. `force` accepts a worse spread over zones and regions, and nothing else. A move that
/// is already open passes, so that a request can be repeated.
pub fn check_move(seen: &Observation, shard: u64, from: u32, to: u32, force: bool) -> Result<(), Refusal> {
    let layout = Layout::new(seen, &History::default());
    let Some(group) = layout.group(shard) else {
        return refuse(format!(
            "There is no shard {shard}. The cluster has {}.",
            named("shard", seen.shards.keys())
        ));
    };
    let (source, target) = (member(&layout, from)?, member(&layout, to)?);
    let (entry, host) = (&layout.groups[group], &layout.hosts[target]);
    if let Some(job) = entry.shard.job {
        if (job.from, job.to, job.cancelling) == (Some(from), Some(to), false) {
            return Ok(());
        }
        let id = job.id;
        return refuse(format!(
            "Shard {shard} has the open job {id}. Wait for it, or run `rotunda jobs cancel {id}`."
        ));
    }
    let replicas = named("node", &entry.shard.replicas);
    if !entry.replicas.contains(&source) {
        return refuse(format!(
            "Node {from} has no replica of shard {shard}. Move one from {replicas}."
        ));
    }
    if entry.replicas.contains(&target) {
        return refuse(format!(
            "Shard {shard} is already on {replicas}. Choose another node than {to}."
        ));
    }
    if !host.stays() {
        return refuse(format!(
            "Node {to} is leaving. Choose another node, or run `rotunda node leave {to} --cancel`."
        ));
    }
    if !host.answers() || !host.has_reported() {
        return refuse(format!(
            "Node {to} does not answer. Start it and try again, or choose another node."
        ));
    }
    if !host.has_capacity() {
        return refuse(format!(
            "Node {to} is full: it can host {} shards. Raise its `--max-shards` or `--memory`, or choose another node.",
            host.capacity
        ));
    }
    if !host.has_disk_for(entry.bytes) {
        return refuse(format!(
            "Node {to} needs {} MB of free disk space for shard {shard}. Free some, or choose another node.",
            host.disk_needed(entry.bytes).div_ceil(1_000_000)
        ));
    }
    if !has_majority(&layout, group) {
        return refuse(format!(
            "Shard {shard} has no majority: too few of {replicas} answer. Start them first."
        ));
    }

    let (before, after) = (
        layout.flaws(group),
        layout.flaws_after(group, Some(source), Some(target)),
    );
    let harm = if force || after <= before {
        return Ok(());
    } else if after.region_excess > before.region_excess {
        "would not survive the loss of a region"
    } else if after.zone_pairs > before.zone_pairs {
        "would have several replicas in one zone"
    } else {
        "would have too few replicas in its home region"
    };
    refuse(format!(
        "With node {to} instead of node {from}, shard {shard} {harm}. Choose another node, or add `--force`; the \
         cluster then corrects the move unless you run `rotunda placement set --replicas off`."
    ))
}

/// See [`crate::Planner::check_leave`].
pub(crate) fn check_leave(seen: &Observation, history: &History, nodes: &BTreeSet<u32>) -> Result<(), Refusal> {
    let mut seen = seen.clone();
    let mut is_new = false;
    for (_, node) in seen.nodes.iter_mut().filter(|(id, _)| nodes.contains(id)) {
        is_new |= !std::mem::replace(&mut node.leaving, true);
    }
    let mut layout = Layout::new(&seen, history).simulation();
    for node in nodes {
        member(&layout, *node)?;
    }
    if !is_new {
        return Ok(());
    }
    let subject = named("Node", nodes);
    let staying = layout.hosts.iter().filter(|host| host.stays());
    let (staying, answering) = (staying.clone().count(), staying.filter(|host| host.answers()).count());
    if 2 * answering <= staying {
        return refuse(format!(
            "{subject} cannot leave: {staying} nodes would stay, of which {answering} answer, and the cluster needs a \
             majority. Start or add nodes first."
        ));
    }

    let affected = |layout: &Layout| -> BTreeSet<GroupIx> {
        layout
            .hosts
            .iter()
            .filter(|host| !host.stays())
            .flat_map(|host| host.groups.iter().copied())
            .collect()
    };
    let stopped: Vec<u64> = (affected(&layout).into_iter())
        .filter(|group| !has_majority(&layout, *group))
        .map(|group| layout.groups[group].id)
        .collect();
    if !stopped.is_empty() {
        return refuse(format!(
            "{subject} cannot leave: too few replicas of {} answer to move one. Start their nodes first.",
            named("shard", stopped)
        ));
    }
    for group in affected(&layout) {
        while layout.groups[group].replicas.len() > layout.groups[group].wanted
            && let Some(&from) = layout.groups[group]
                .replicas
                .iter()
                .find(|host| !layout.hosts[**host].stays())
        {
            layout.enter(group, Some(from), None, Reason::Leave);
        }
    }
    let mut required = Required::default();
    loop {
        required.moves.clear();
        required.repair_and_leave(&mut layout);
        if required.moves.is_empty() {
            break;
        }
    }

    let mut obstacles = BTreeMap::<&str, Vec<u64>>::new();
    for group in affected(&layout) {
        obstacles
            .entry(obstacle(&layout, group))
            .or_default()
            .push(layout.groups[group].id);
    }
    if obstacles.is_empty() {
        return Ok(());
    }
    let reasons: Vec<String> = obstacles
        .into_iter()
        .map(|(why, shards)| format!("No node can take {}: {why}", named("shard", shards)))
        .collect();
    refuse(format!("{subject} cannot leave. {}", reasons.join(" ")))
}

/// Why no node takes a replica of the group, and the remedy.
pub(crate) fn obstacle(layout: &Layout, group: GroupIx) -> &'static str {
    let entry = &layout.groups[group];
    let from = entry
        .replicas
        .iter()
        .copied()
        .find(|host| !layout.hosts[*host].stays() || layout.hosts[*host].absent);
    let is_repair = from.is_none_or(|from| layout.hosts[from].absent);
    let mut hosts: Vec<HostIx> = (0..layout.hosts.len())
        .filter(|host| layout.hosts[*host].stays() && !entry.replicas.contains(host))
        .collect();
    if hosts.is_empty() {
        return "each node that stays has a replica already. Add a node.";
    }
    let before = layout.flaws(group);
    hosts
        .retain(|host| is_repair || Keep::Survival.allows(entry, before, layout.flaws_after(group, from, Some(*host))));
    if hosts.is_empty() {
        return "too many replicas would share a zone or region. Add a node in the zone that loses one.";
    }
    hosts.retain(|host| layout.hosts[*host].answers() && layout.hosts[*host].has_reported());
    if hosts.is_empty() {
        return "the suitable nodes do not answer. Start them, or add a node.";
    }
    if hosts.iter().any(|host| layout.hosts[*host].has_capacity()) {
        "the suitable nodes have too little free disk space. Free some, or add a node."
    } else {
        "the suitable nodes are full. Raise their `--max-shards` or `--memory`, or add a node."
    }
}

/// Checks that the nodes allow every shard to survive this failure.
pub fn check_survive(seen: &Observation, survive: Survive) -> Result<(), Refusal> {
    if survive == Survive::Zone || seen.settings.survive == survive {
        return Ok(());
    }
    let shards = seen.shards.len();
    // For each region its nodes, and the replicas that they can host; a node hosts a shard only once.
    let mut regions = BTreeMap::<&str, (usize, usize)>::new();
    for node in seen
        .nodes
        .values()
        .filter(|node| !node.leaving && node.capacity > 0 && !node.region.is_empty())
    {
        let region = regions.entry(&node.region).or_default();
        *region = (region.0 + 1, region.1 + shards.min(node.capacity as usize));
    }
    if regions.values().map(|(nodes, _)| (*nodes).min(2)).sum::<usize>() < 5 {
        let found = match regions.is_empty() {
            true => "No node has reported a region".to_owned(),
            false => {
                let counts = regions.iter().map(|(name, (nodes, _))| format!("{nodes} in {name}"));
                format!("The cluster has {}", counts.collect::<Vec<_>>().join(", "))
            }
        };
        return refuse(format!(
            "Surviving the loss of a region needs five nodes in at least three regions, of which at most two count in \
             each (2+2+1). {found}. Add nodes, or restart nodes with `--region`."
        ));
    }
    let room: usize = regions.values().map(|(_, room)| (*room).min(2 * shards)).sum();
    if room < 5 * shards {
        return refuse(format!(
            "Surviving the loss of a region needs {} replicas for the {shards} shards, at most two of a shard in a \
             region, but the nodes have room for {room}. Raise their `--max-shards` or `--memory`, or add nodes.",
            5 * shards
        ));
    }
    Ok(())
}
