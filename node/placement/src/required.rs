//! The moves that do not depend on load: repair, leave, further replicas, survival and home, in this order.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use crate::chains::{Link, Search};
use crate::layout::{Group, GroupIx, HostIx, Layout};
use crate::spread::{Flaws, Keep};
use crate::{Move, Reason};

/// After a cancelled job, repair and leave spare the shard for this long.
pub(crate) const SHORT_CANCEL_REST: Duration = Duration::from_secs(30);
/// After a cancelled job, all other rules spare the shard for this long.
pub(crate) const LONG_CANCEL_REST: Duration = Duration::from_secs(30 * 60);
/// A job is cancelled at the latest when its target has been silent for this long.
const MAX_TARGET_SILENCE: Duration = Duration::from_secs(5 * 60);
/// The replicas of a leaving node wait at most this long for its leaderships to move.
const LEADERS_FIRST: Duration = Duration::from_secs(10);
/// The search for chains, and that for moves for survival and home, ends when this many wait. The next step searches
/// again.
const MAX_WAITING: usize = 64;

/// What the rules have decided.
#[derive(Debug, Default)]
pub(crate) struct Required {
    pub(crate) moves: Vec<Move>,
    /// The shards for which repair or leave finds no node.
    pub(crate) blocked: BTreeSet<u64>,
    /// The groups whose moves in a chain have not started.
    chained: BTreeSet<GroupIx>,
}

/// A group, and the host of the replica for which no node has room; `None` if the replica is missing.
type Unplaced = (GroupIx, Option<HostIx>);

impl Group<'_> {
    pub(crate) fn was_cancelled_within(&self, time: Duration) -> bool {
        self.shard.since_cancel.is_some_and(|since| since < time)
    }

    /// The shard's leader does the work of a job, so there must be one.
    pub(crate) fn can_start_job(&self, cancel_rest: Duration) -> bool {
        !self.busy && self.shard.leader.is_some() && !self.was_cancelled_within(cancel_rest)
    }
}

/// The silence after which a node is no longer expected back soon.
pub(crate) fn silence_limit(layout: &Layout) -> Duration {
    layout
        .repair_after()
        .map_or(MAX_TARGET_SILENCE, |time| time.min(MAX_TARGET_SILENCE))
}

/// The ids of the open jobs whose target is leaving, gone, or silent for too long.
pub(crate) fn hopeless_jobs(layout: &Layout) -> Vec<u64> {
    let limit = silence_limit(layout);
    let is_lost = |node: u32| {
        let host = layout.host(node).map(|host| &layout.hosts[host]);
        host.is_none_or(|host| !host.stays() || host.silent.is_some_and(|time| time >= limit))
    };
    let jobs = layout.groups.iter().filter_map(|group| group.shard.job);
    jobs.filter(|job| !job.cancelling && job.to.is_some_and(is_lost))
        .map(|job| job.id)
        .collect()
}

impl Required {
    /// Enters the move if the limits on jobs allow it, and returns whether they did.
    fn start(
        &mut self,
        layout: &mut Layout,
        group: GroupIx,
        from: Option<HostIx>,
        to: Option<HostIx>,
        reason: Reason,
    ) -> bool {
        let free = layout.has_job_slots(from, to);
        if free {
            self.moves.push(layout.enter(group, from, to, reason));
        }
        free
    }

    /// A simulation repeats this until it adds no move, because a pass repairs one replica of a
    /// shard, and one node's move can make room in a zone for another's.
    pub(crate) fn repair_and_leave(&mut self, layout: &mut Layout) {
        let unplaced = self.repair(layout);
        // A shard that lacks a replica is in more danger than one whose replicas share a zone.
        let others_keep = [Keep::Spread, Keep::Survival, Keep::Nothing];
        self.make_room(layout, unplaced, Reason::Repair, Keep::Nothing, &others_keep);
        let unplaced = self.leave(layout);
        let others_keep = [Keep::Spread, Keep::Survival];
        self.make_room(layout, unplaced, Reason::Leave, Keep::Survival, &others_keep);
    }

    /// Leaves to the later rules only the capacity that a node would have left if all replicas that wait for repair or
    /// leave went there. Nothing is reserved if all of them are blocked.
    pub(crate) fn reserve(&self, layout: &mut Layout) {
        let (mut waiting, mut can_advance) = (0, false);
        for group in layout.groups.iter().filter(|group| group.shard.leader.is_some()) {
            let hosts = group.replicas.iter().map(|host| &layout.hosts[*host]);
            let count = hosts.filter(|host| host.absent || !host.stays()).count() + due_replicas(layout, group);
            waiting += count;
            can_advance |= count > 0 && !self.blocked.contains(&group.id);
        }
        if can_advance {
            for host in &mut layout.hosts {
                host.reserved += waiting;
            }
        }
    }

    /// Starts a chain for each replica, with the first of `others_keep` that allows one.
    fn make_room(
        &mut self,
        layout: &mut Layout,
        unplaced: Vec<Unplaced>,
        reason: Reason,
        keep: Keep,
        others_keep: &[Keep],
    ) {
        if unplaced.is_empty() {
            return;
        }
        let mut searches: Vec<Search> = others_keep.iter().map(|keep| Search::new(layout, *keep)).collect();
        let mut waiting = 0;
        for (group, from) in unplaced {
            if layout.groups[group].busy || self.chained.contains(&group) {
                continue;
            }
            match searches
                .iter_mut()
                .find_map(|search| search.find(layout, group, from, keep))
            {
                Some(chain) => waiting += usize::from(!self.follow(layout, &chain, reason)),
                None => _ = self.blocked.insert(layout.groups[group].id),
            }
            if waiting == MAX_WAITING {
                break;
            }
        }
    }

    /// Starts the moves of a chain until one has to wait, and reserves the room for that one. Returns whether all have
    /// started, as they do in a simulation.
    fn follow(&mut self, layout: &mut Layout, chain: &[Link], reason: Reason) -> bool {
        for (position, &Link { group, from, to }) in chain.iter().enumerate() {
            let is_ready = layout.simulated
                || (layout.groups[group].can_start_job(SHORT_CANCEL_REST)
                    && !self.chained.contains(&group)
                    && layout.accepts(to, group));
            if !is_ready || !self.start(layout, group, from, Some(to), reason) {
                layout.hosts[to].reserved += 1;
                self.chained.extend(chain[position..].iter().map(|link| link.group));
                return false;
            }
        }
        true
    }

    /// Replaces replicas of absent nodes, adds lost replicas and removes surplus ones.
    fn repair(&mut self, layout: &mut Layout) -> Vec<Unplaced> {
        let needs_repair = |group: &Group| {
            group.replicas.len() != group.wanted || group.replicas.iter().any(|host| layout.hosts[*host].absent)
        };
        let mut groups: Vec<GroupIx> = (0..layout.groups.len())
            .filter(|group| layout.groups[*group].can_start_job(SHORT_CANCEL_REST))
            .filter(|group| needs_repair(&layout.groups[*group]))
            .collect();
        // The shards that are closest to losing their data get the job slots.
        groups.sort_by_cached_key(|group| {
            let replicas = layout.groups[*group].replicas.iter();
            replicas.filter(|host| layout.hosts[**host].answers()).count()
        });
        // Saves the search for targets while thousands of shards wait for a job slot.
        let has_free_slot = |layout: &Layout| {
            (0..layout.hosts.len()).any(|host| layout.hosts[host].answers() && layout.has_job_slots(None, Some(host)))
        };
        let (mut unplaced, mut can_start) = (Vec::new(), has_free_slot(layout));
        for group in groups {
            let entry = &layout.groups[group];
            let count = entry.replicas.len();
            if count > entry.wanted {
                if let Some(from) = surplus_replica(layout, group) {
                    let reason = if layout.hosts[from].stays() {
                        Reason::Survival
                    } else {
                        Reason::Leave
                    };
                    self.start(layout, group, Some(from), None, reason);
                }
                continue;
            }
            let absent = entry.replicas.iter().copied().filter(|host| layout.hosts[*host].absent);
            let from = absent.min_by_key(|host| (layout.hosts[*host].jobs_out, *host));
            if from.is_some() || due_replicas(layout, entry) > 0 {
                if !(0..layout.hosts.len()).any(|host| layout.accepts(host, group)) {
                    unplaced.push((group, from));
                } else if can_start
                    && let Some(to) = layout.best_target(group, from, true, |_| true)
                    && self.start(layout, group, from, Some(to.host), Reason::Repair)
                {
                    can_start = has_free_slot(layout);
                }
            }
        }
        unplaced
    }

    /// Adds the replicas that `survive=region` demands beyond those of the founding. This follows [`Self::reserve`],
    /// because room that it takes never becomes free again. A shard's replica on a leaving node moves first, if it can.
    pub(crate) fn grow(&mut self, layout: &mut Layout) {
        let may_grow = |group: &Group| {
            let mut hosts = group.replicas.iter().map(|host| &layout.hosts[*host]);
            (group.shard.founded_with..group.wanted).contains(&group.replicas.len())
                && group.can_start_job(SHORT_CANCEL_REST)
                && hosts.all(|host| !host.absent && (host.stays() || self.blocked.contains(&group.id)))
        };
        let mut groups: Vec<GroupIx> = (0..layout.groups.len())
            .filter(|group| may_grow(&layout.groups[*group]))
            .collect();
        // A shard that has begun to grow finishes first: four replicas in three regions survive less than three.
        groups.sort_by_key(|group| Reverse(layout.groups[*group].replicas.len()));
        for group in groups {
            let excess = layout.flaws(group).region_excess;
            if let Some(to) = layout.best_target(group, None, false, |flaws| flaws.region_excess <= excess) {
                self.start(layout, group, None, Some(to.host), Reason::Survival);
            }
        }
    }

    /// Moves replicas off leaving nodes, never at the cost of a shard's survival.
    fn leave(&mut self, layout: &mut Layout) -> Vec<Unplaced> {
        let mut unplaced = Vec::new();
        for from in 0..layout.hosts.len() {
            let Some(leaving_for) = layout.hosts[from].leaving else {
                continue;
            };
            // Once one replica waits, all later ones do: the disks then fill in the order that `check_leave` simulated.
            let mut waits = !layout.simulated && leaving_for < LEADERS_FIRST && layout.hosts[from].leaders > 0;
            let mut groups = layout.hosts[from].groups.clone();
            groups.sort_unstable();
            for group in groups {
                let entry = &layout.groups[group];
                if !layout.simulated && !entry.can_start_job(SHORT_CANCEL_REST) {
                    continue;
                }
                if entry.replicas.len() > entry.wanted {
                    // `repair` removes surplus replicas, those of leaving nodes before others that answer.
                    continue;
                }
                let before = layout.flaws(group);
                match layout.best_target(group, Some(from), false, |after| {
                    Keep::Survival.allows(entry, before, after)
                }) {
                    Some(_) if waits => {}
                    Some(to) => waits = !self.start(layout, group, Some(from), Some(to.host), Reason::Leave),
                    None => unplaced.push((group, Some(from))),
                }
            }
        }
        unplaced
    }

    /// Moves replicas to other zones and regions if that lowers their shard's flaws.
    /// A shard with too few or too many replicas is left to `repair` and `grow`, whose choice may save the move.
    pub(crate) fn spread(&mut self, layout: &mut Layout, cancel_rest: Duration) {
        let is_settled = |host: &HostIx| {
            let host = &layout.hosts[*host];
            host.has_reported() && host.answers() && host.stays()
        };
        let mut flawed: Vec<(Reverse<Flaws>, GroupIx)> = (layout.groups.iter().enumerate())
            .filter(|(_, group)| group.can_start_job(cancel_rest) && group.replicas.len() == group.wanted)
            .filter(|(_, group)| group.replicas.iter().all(is_settled))
            .map(|(index, _)| (Reverse(layout.flaws(index)), index))
            .filter(|(flaws, _)| flaws.0 != Flaws::default())
            .collect();
        flawed.sort_unstable();

        let mut waiting = 0;
        for (Reverse(before), group) in flawed {
            let entry = &layout.groups[group];
            let options = entry.replicas.iter().filter_map(|&from| {
                let rest = layout.flaws_after(group, Some(from), None);
                let is_flaw = rest.risk() < before.risk() || (before.away > 0 && !layout.is_home(from, group));
                let to = is_flaw.then(|| layout.best_target(group, Some(from), false, |after| after < before))??;
                Some((from, to))
            });
            let best = options.min_by_key(|(from, to)| {
                (
                    to.flaws,
                    Reverse(layout.hosts[*from].groups.len()),
                    entry.leader == Some(*from),
                    *from,
                )
            });
            let Some((from, to)) = best else { continue };
            let reason = if to.flaws.risk() < before.risk() {
                Reason::Survival
            } else {
                Reason::Home
            };
            waiting += usize::from(!self.start(layout, group, Some(from), Some(to.host), reason));
            if waiting == MAX_WAITING {
                break;
            }
        }
    }
}

/// The replicas that the shard has lost, once repair no longer waits for `rotunda node add`.
fn due_replicas(layout: &Layout, group: &Group) -> usize {
    let is_due = layout.repair_after().is_some_and(|wait| group.short_for >= wait);
    let lost = group.shard.founded_with.saturating_sub(group.replicas.len());
    // A shard has no more replicas than there are nodes.
    if is_due { lost.min(layout.hosts.len()) } else { 0 }
}

/// The replica that the shard misses least, among those without which the caught-up replicas are still a majority.
fn surplus_replica(layout: &Layout, group: GroupIx) -> Option<HostIx> {
    let entry = &layout.groups[group];
    let live = entry
        .replicas
        .iter()
        .filter(|host| layout.is_caught_up(**host, group))
        .count();
    let keeps_majority =
        |host: &HostIx| 2 * (live - usize::from(layout.is_caught_up(*host, group))) > entry.replicas.len() - 1;
    entry
        .replicas
        .iter()
        .copied()
        .filter(keeps_majority)
        .min_by_key(|&index| {
            let host = &layout.hosts[index];
            let flaws = layout.flaws_after(group, Some(index), None);
            (
                !host.absent,
                host.stays(),
                host.answers(),
                flaws,
                Reverse(host.groups.len()),
                entry.leader == Some(index),
            )
        })
}
