//! Finds room for a replica that only full nodes would suit. A chain moves it to a full node, another replica from there
//! to the next node, and so on to a node with room: an augmenting path. `required` starts the last move first.
//!
//! The search is breadth-first. What remains of a chain after its last move is a shorter chain, so each step makes
//! progress and no plan has to be stored. The sets of nodes that a shard may have are the bases of a matroid, so chains
//! lead to a placement of all replicas whenever there is one. docs/placement.md has the exceptions.

use std::collections::{BTreeMap, VecDeque};

use crate::layout::{GroupIx, HostIx, Layout};
use crate::spread::Keep;

/// A move of a chain. `from` is `None` for a missing replica.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Link {
    pub(crate) group: GroupIx,
    pub(crate) from: Option<HostIx>,
    pub(crate) to: HostIx,
}

/// The search for chains during one step.
pub(crate) struct Search {
    /// What the shards that make room must keep.
    others_keep: Keep,
    /// The hosts of each zone that may be part of a chain. A failed search removes those that it has reached: no chain
    /// leads on from them.
    zones: Vec<Vec<HostIx>>,
}

impl Search {
    pub(crate) fn new(layout: &Layout, others_keep: Keep) -> Self {
        let takes_part = |host: &HostIx| {
            let host = &layout.hosts[*host];
            host.answers() && host.stays() && host.groups.len() <= host.capacity
        };
        let zones = (layout.zones.iter()).map(|zone| zone.iter().copied().filter(takes_part).collect::<Vec<_>>());
        Self {
            others_keep,
            zones: zones.filter(|zone| !zone.is_empty()).collect(),
        }
    }

    /// The shortest chain that gives `needy` a replica instead of that on `from`, in the order in which its moves can
    /// be made. Open jobs count as done.
    pub(crate) fn find(
        &mut self,
        layout: &Layout,
        needy: GroupIx,
        from: Option<HostIx>,
        keep: Keep,
    ) -> Option<Vec<Link>> {
        let mut unreached = self.zones.clone();
        let mut reached_by = BTreeMap::<HostIx, Link>::new();
        let mut full = VecDeque::new();
        let (mut groups, mut from, mut keeps) = (vec![needy], from, keep);
        while !unreached.is_empty() {
            for group in groups {
                for to in take_targets(layout, &mut unreached, group, from, keeps) {
                    let link = Link { group, from, to };
                    if layout.hosts[to].will_have_capacity() {
                        let earlier = |link: &Link| reached_by.get(&link.from?).copied();
                        let chain: Vec<Link> = std::iter::successors(Some(link), earlier).collect();
                        return self.holds(layout, &chain, keep).then_some(chain);
                    }
                    reached_by.insert(to, link);
                    full.push_back(to);
                }
            }
            let Some(host) = full.pop_front() else { break };
            (groups, from, keeps) = (movable(layout, host), Some(host), self.others_keep);
        }
        self.zones = unreached;
        None
    }

    /// The search rates each move by itself. This checks them in sequence, because a chain can move a shard twice, and
    /// one that fails half-way could be undone by the next.
    fn holds(&self, layout: &Layout, chain: &[Link], last_keeps: Keep) -> bool {
        let mut moved = BTreeMap::<GroupIx, Vec<HostIx>>::new();
        chain.iter().enumerate().all(|(position, link)| {
            let group = &layout.groups[link.group];
            let replicas = moved.entry(link.group).or_insert_with(|| group.replicas.clone());
            let before = layout.flaws_of(group, replicas, None, None);
            replicas.retain(|host| Some(*host) != link.from);
            replicas.push(link.to);
            let is_last = position + 1 == chain.len();
            let keep = if is_last { last_keeps } else { self.others_keep };
            keep.allows(group, before, layout.flaws_of(group, replicas, None, None))
        })
    }
}

/// The groups that can make room on a host: first those that can start now, and among these the smallest.
fn movable(layout: &Layout, host: HostIx) -> Vec<GroupIx> {
    let mut groups = layout.hosts[host].groups.clone();
    groups.retain(|group| layout.groups[*group].shard.leader.is_some());
    groups.sort_unstable_by_key(|group| (layout.groups[*group].busy, layout.groups[*group].bytes, *group));
    groups
}

/// Removes from `zones` the hosts that suit the replica, full or not. Returns them, those with the fewest flaws first.
fn take_targets(
    layout: &Layout,
    zones: &mut Vec<Vec<HostIx>>,
    group: GroupIx,
    from: Option<HostIx>,
    keep: Keep,
) -> Vec<HostIx> {
    let (entry, before) = (&layout.groups[group], layout.flaws(group));
    let suits = |host: &mut HostIx| !entry.replicas.contains(host) && layout.hosts[*host].has_disk_for(entry.bytes);
    let mut targets = Vec::new();
    zones.retain_mut(|zone| {
        // The flaws are the same for all nodes of a zone.
        let after = layout.flaws_after(group, from, zone.first().copied());
        if keep.allows(entry, before, after) {
            targets.extend(zone.extract_if(.., suits).map(|host| (after, host)));
        }
        !zone.is_empty()
    });
    targets.sort_unstable();
    targets.into_iter().map(|(_, host)| host).collect()
}
