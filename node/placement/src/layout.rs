//! The cluster as the rules see it: an observation and its history in indexed form, with open jobs and transfers
//! counted as done. A rule enters each of its decisions, so that later ones take it into account.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::history::{History, LEADER_COST, NodeHistory, ShardHistory};
use crate::spread::Risk;
use crate::{Move, Observation, Reason, Settings, Shard, Survive};

/// The most open jobs into a node, and the most out of it. Further moves wait.
pub(crate) const JOBS_PER_NODE: usize = 2;
/// The job of a shard that has had no leader for this long does not count for [`JOBS_PER_NODE`]. It can neither advance
/// nor be cancelled, and two such jobs would stop the repair of all other shards of their node.
const STALLED_AFTER: Duration = Duration::from_secs(30);
/// A new replica needs twice its size of free disk space, for its data and for compaction, and this margin. That is at
/// least what the receiver of a snapshot demands (`raft-storage/src/snapshot.rs`).
const DISK_MARGIN: u64 = 256 << 20;
/// On a small disk the margin is the disk's size divided by this.
const DISK_MARGIN_DIVISOR: u64 = 8;
/// A node's processor time per command is measured only from this share of its processors and this many commands a
/// second. Below, the reading consists mostly of background work.
const MEASURABLE_PROCESSOR: f64 = 0.25;
const MEASURABLE_WORK: f64 = 50.0;

/// An index into [`Layout::hosts`].
pub(crate) type HostIx = usize;
/// An index into [`Layout::groups`].
pub(crate) type GroupIx = usize;

#[derive(Clone, Debug)]
pub(crate) struct Layout<'a> {
    pub(crate) settings: Settings,
    /// The nodes, in the order of their ids.
    pub(crate) hosts: Vec<Host>,
    /// The shards, in the order of their ids.
    pub(crate) groups: Vec<Group<'a>>,
    /// The hosts of each zone.
    pub(crate) zones: Vec<Vec<HostIx>>,
    /// Moves are complete as soon as they are entered, and replicas that answer are caught up.
    pub(crate) simulated: bool,
}

/// A node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Host {
    pub(crate) id: u32,
    /// A node that has never reported is a region and a zone of its own.
    pub(crate) region: usize,
    pub(crate) zone: usize,
    pub(crate) capacity: usize,
    /// For how long it has been leaving.
    pub(crate) leaving: Option<Duration>,
    /// For how long it has been silent.
    pub(crate) silent: Option<Duration>,
    /// For how long it has reported that it may lead.
    pub(crate) may_lead: Option<Duration>,
    /// It has been silent for long enough to be replaced.
    pub(crate) absent: bool,
    /// It hosts a shard with an on-sale.
    pub(crate) on_sale: bool,
    pub(crate) groups: Vec<GroupIx>,
    pub(crate) leaders: usize,
    pub(crate) jobs_in: usize,
    pub(crate) jobs_out: usize,
    /// The sums over `groups`.
    pub(crate) bytes: f64,
    pub(crate) work: f64,
    /// The share of its processors that one command a second needs.
    pub(crate) cost: f64,
    /// 0 if unknown.
    pub(crate) disk_size: u64,
    /// Capacity that is kept for moves of repair and leave that have not started.
    pub(crate) reserved: usize,
    disk_free: u64,
    /// Replicas that are not in `groups`, but use capacity until their job ends.
    departing: usize,
}

/// A shard.
#[derive(Clone, Debug)]
pub(crate) struct Group<'a> {
    pub(crate) id: u64,
    pub(crate) shard: &'a Shard,
    pub(crate) replicas: Vec<HostIx>,
    pub(crate) wanted: usize,
    pub(crate) leader: Option<HostIx>,
    /// Its home region, if a node that stays is there.
    pub(crate) home: Option<usize>,
    pub(crate) wanted_at_home: usize,
    /// It has an open job, or a replica on a node that is no member: no job can start.
    pub(crate) busy: bool,
    pub(crate) on_sale: bool,
    /// For how long it has had fewer replicas than at the founding.
    pub(crate) short_for: Duration,
    /// Its risk when the last node began to leave. The drain may return to it, so it can undo an improvement that has
    /// used the only room for another shard.
    pub(crate) risk_before_leave: Risk,
    pub(crate) bytes: u64,
    /// Commands a second for each replica. The leader's extra cost is spread over all, since leaders move separately.
    pub(crate) work: f64,
}

impl Host {
    pub(crate) fn has_reported(&self) -> bool {
        self.capacity > 0
    }

    pub(crate) fn answers(&self) -> bool {
        self.silent.is_none()
    }

    pub(crate) fn stays(&self) -> bool {
        self.leaving.is_none()
    }

    pub(crate) fn has_capacity(&self) -> bool {
        self.groups.len() + self.departing + self.reserved < self.capacity
    }

    /// Whether it has capacity once the open jobs have ended.
    pub(crate) fn will_have_capacity(&self) -> bool {
        self.groups.len() + self.reserved < self.capacity
    }

    pub(crate) fn has_disk_for(&self, bytes: u64) -> bool {
        self.disk_size == 0 || self.disk_free >= self.disk_needed(bytes)
    }

    /// The free bytes that it needs for a new replica of this size.
    pub(crate) fn disk_needed(&self, bytes: u64) -> u64 {
        bytes
            .saturating_mul(2)
            .saturating_add(DISK_MARGIN.min(self.disk_size / DISK_MARGIN_DIVISOR))
    }
}

impl<'a> Layout<'a> {
    pub(crate) fn new(seen: &'a Observation, history: &History) -> Self {
        let mut layout = Self {
            settings: seen.settings,
            hosts: Vec::new(),
            groups: Vec::new(),
            zones: Vec::new(),
            simulated: false,
        };
        let regions = layout.add_hosts(seen, history);
        let mut zones_of_region = BTreeMap::<usize, usize>::new();
        for zone in &layout.zones {
            if let Some(host) = zone.iter().map(|host| &layout.hosts[*host]).find(|host| host.stays()) {
                *zones_of_region.entry(host.region).or_default() += 1;
            }
        }
        for (id, shard) in &seen.shards {
            let region = shard
                .home
                .as_deref()
                .filter(|name| !name.is_empty())
                .and_then(|name| regions.get(name));
            let home = region.and_then(|region| Some((*region, *zones_of_region.get(region)?)));
            layout.add_group(*id, shard, home, history);
        }
        layout.add_risks_before_leave(history);
        layout
    }

    /// Measures the risks if a node begins to leave, and takes them from the history while nodes are leaving.
    fn add_risks_before_leave(&mut self, history: &History) {
        let Some(shortest) = self.hosts.iter().filter_map(|host| host.leaving).min() else {
            return;
        };
        for index in 0..self.groups.len() {
            let group = &self.groups[index];
            let risk = if shortest.is_zero() {
                // The risk of surplus replicas is no measure for those that stay.
                (group.replicas.len() <= group.wanted).then(|| self.flaws(index).risk())
            } else {
                let known = history.shards.get(&group.id).and_then(|past| past.risk_before_leave);
                known.and_then(|(risk, survive)| (survive == self.settings.survive).then_some(risk))
            };
            self.groups[index].risk_before_leave = risk.unwrap_or_default();
        }
    }

    /// Stores what [`Self::add_risks_before_leave`] needs in the next step.
    pub(crate) fn remember_risks(&self, history: &mut History) {
        // After `History::observe` both have the same shards.
        for (group, past) in self.groups.iter().zip(history.shards.values_mut()) {
            past.risk_before_leave = Some((group.risk_before_leave, self.settings.survive));
        }
    }

    /// Returns the regions' numbers by name.
    fn add_hosts(&mut self, seen: &'a Observation, history: &History) -> BTreeMap<&'a str, usize> {
        let unobserved = NodeHistory::default();
        let measurable =
            |past: &NodeHistory| past.processor.value >= MEASURABLE_PROCESSOR && past.work.value >= MEASURABLE_WORK;
        let (processor, work) = (history.nodes.values().filter(|past| measurable(past)))
            .fold((0.0, 0.0), |sum, past| {
                (sum.0 + past.processor.value, sum.1 + past.work.value)
            });
        let usual_cost = processor / f64::max(work, MEASURABLE_WORK);
        let repair_after = self.repair_after();

        let mut regions = BTreeMap::new();
        let mut zones = BTreeMap::new();
        for (index, (id, node)) in seen.nodes.iter().enumerate() {
            let past = history.nodes.get(id).unwrap_or(&unobserved);
            let lasted = |holds: bool, since| holds.then(|| history.since(since).unwrap_or_default());
            let reported = node.capacity > 0;
            let region = if reported {
                *regions.entry(node.region.as_str()).or_insert(index)
            } else {
                index
            };
            let mut zone = self.zones.len();
            if reported && !node.zone.is_empty() {
                zone = *zones.entry((region, node.zone.as_str())).or_insert(zone);
            }
            match self.zones.get_mut(zone) {
                Some(hosts) => hosts.push(index),
                None => self.zones.push(vec![index]),
            }
            let cost = match past.processor.value / past.work.value {
                own if measurable(past) => own,
                // Background work only makes the reading too high, so a lower one shows a stronger machine.
                own if past.work.value >= MEASURABLE_WORK => own.min(usual_cost),
                _ => usual_cost,
            };
            let report = node.report.unwrap_or_default();
            let silent = lasted(node.report.is_none(), past.silent_since);
            self.hosts.push(Host {
                id: *id,
                region,
                zone,
                capacity: node.capacity as usize,
                leaving: lasted(node.leaving, past.leaving_since),
                silent,
                may_lead: lasted(report.may_lead, past.may_lead_since),
                absent: silent.zip(repair_after).is_some_and(|(silent, limit)| silent >= limit),
                cost,
                disk_size: report.disk_size,
                disk_free: report.disk_free,
                ..Host::default()
            });
        }
        regions
    }

    /// `home` is the home region and the number of its zones.
    fn add_group(&mut self, id: u64, shard: &'a Shard, home: Option<(usize, usize)>, history: &History) {
        let unobserved = ShardHistory::default();
        let past = history.shards.get(&id).unwrap_or(&unobserved);
        let replicas: Vec<HostIx> = shard.replicas.iter().filter_map(|node| self.host(*node)).collect();
        let wanted = shard.wanted.max(1);
        let leader = match past.attempt {
            Some(attempt) if attempt.is_in_flight(history.clock) => Some(attempt.transfer.to),
            _ => shard.leader.as_ref().map(|leader| leader.node),
        };
        let group = Group {
            id,
            shard,
            wanted,
            leader: leader.and_then(|node| self.host(node)),
            home: home.map(|(region, _)| region),
            wanted_at_home: match (home, self.settings.survive) {
                (None, _) => 0,
                (Some(_), Survive::Region) => 2,
                (Some((_, zones)), Survive::Zone) if zones >= wanted => wanted,
                // One replica at home is enough for the leader to be there.
                (Some(_), Survive::Zone) => 1,
            },
            busy: shard.job.is_some() || replicas.len() < shard.replicas.len(),
            on_sale: history.is_on_sale(past),
            short_for: history.since(past.short_since).unwrap_or_default(),
            risk_before_leave: Risk::default(),
            bytes: shard.leader.as_ref().map_or(past.bytes, |leader| leader.bytes),
            work: past.rate.value * (1.0 + (LEADER_COST - 1.0) / wanted as f64),
            replicas: Vec::with_capacity(replicas.len() + 1),
        };
        let index = self.groups.len();
        if let Some(leader) = group.leader {
            self.hosts[leader].leaders += 1;
        }
        self.groups.push(group);
        for host in replicas {
            self.add_replica(index, host);
        }

        let Some(job) = shard.job else { return };
        let hosted = |host: &HostIx| self.groups[index].replicas.contains(host);
        let from = job.from.and_then(|node| self.host(node)).filter(hosted);
        let to = job.to.and_then(|node| self.host(node)).filter(|host| !hosted(host));
        let slots = usize::from(history.since(past.leaderless_since) < Some(STALLED_AFTER));
        if let Some(from) = from {
            self.hosts[from].jobs_out += slots;
        }
        if let Some(to) = to {
            self.hosts[to].jobs_in += slots;
            self.hosts[to].departing += usize::from(job.cancelling);
        }
        if !job.cancelling {
            self.move_replica(index, from, to);
        }
    }

    /// The layout after all open jobs have ended, for plans that look further than the next step.
    pub(crate) fn simulation(&self) -> Self {
        let mut layout = self.clone();
        layout.simulated = true;
        for host in &mut layout.hosts {
            (host.jobs_in, host.jobs_out, host.departing) = (0, 0, 0);
        }
        for index in 0..layout.groups.len() {
            let group = &mut layout.groups[index];
            group.busy = group.shard.replicas.iter().any(|node| self.host(*node).is_none());
            layout.replace_removed_leader(index);
        }
        layout
    }

    pub(crate) fn host(&self, id: u32) -> Option<HostIx> {
        self.hosts.binary_search_by_key(&id, |host| host.id).ok()
    }

    pub(crate) fn group(&self, id: u64) -> Option<GroupIx> {
        self.groups.binary_search_by_key(&id, |group| group.id).ok()
    }

    /// `None` if repair is off.
    pub(crate) fn repair_after(&self) -> Option<Duration> {
        let seconds = self.settings.repair_after_seconds;
        (seconds > 0).then(|| Duration::from_secs(seconds.into()))
    }

    /// Whether the host can get a replica of the group, now or when one of its jobs has ended.
    pub(crate) fn accepts(&self, host: HostIx, group: GroupIx) -> bool {
        let (node, group) = (&self.hosts[host], &self.groups[group]);
        node.answers()
            && node.stays()
            && node.has_capacity()
            && node.has_disk_for(group.bytes)
            && !group.replicas.contains(&host)
    }

    /// Whether the limits on open jobs allow one more between these hosts. An absent host has no limit: the leaders of
    /// its shards send the data, so a larger cluster repairs it faster.
    pub(crate) fn has_job_slots(&self, from: Option<HostIx>, to: Option<HostIx>) -> bool {
        from.is_none_or(|from| self.hosts[from].absent || self.hosts[from].jobs_out < JOBS_PER_NODE)
            && to.is_none_or(|to| self.hosts[to].jobs_in < JOBS_PER_NODE)
    }

    pub(crate) fn is_caught_up(&self, host: HostIx, group: GroupIx) -> bool {
        let (host, leader) = (&self.hosts[host], &self.groups[group].shard.leader);
        host.answers()
            && (self.simulated
                || leader
                    .as_ref()
                    .is_some_and(|leader| leader.caught_up.contains(&host.id)))
    }

    pub(crate) fn is_home(&self, host: HostIx, group: GroupIx) -> bool {
        self.groups[group].home == Some(self.hosts[host].region)
    }

    /// Enters a move: as an open job, or in a simulation as a completed one.
    pub(crate) fn enter(&mut self, group: GroupIx, from: Option<HostIx>, to: Option<HostIx>, reason: Reason) -> Move {
        self.move_replica(group, from, to);
        if self.simulated {
            self.replace_removed_leader(group);
        } else {
            self.groups[group].busy = true;
            if let Some(from) = from {
                self.hosts[from].jobs_out += 1;
            }
            if let Some(to) = to {
                self.hosts[to].jobs_in += 1;
            }
        }
        let id = |host: HostIx| self.hosts[host].id;
        Move {
            shard: self.groups[group].id,
            from: from.map(id),
            to: to.map(id),
            reason,
        }
    }

    pub(crate) fn set_leader(&mut self, group: GroupIx, to: HostIx) {
        if let Some(from) = self.groups[group].leader.replace(to) {
            self.hosts[from].leaders -= 1;
        }
        self.hosts[to].leaders += 1;
    }

    fn move_replica(&mut self, group: GroupIx, from: Option<HostIx>, to: Option<HostIx>) {
        if let Some(from) = from {
            let (host, entry) = (&mut self.hosts[from], &mut self.groups[group]);
            entry.replicas.retain(|replica| *replica != from);
            host.groups.retain(|hosted| *hosted != group);
            host.bytes -= entry.bytes as f64;
            host.work -= entry.work;
            host.departing += usize::from(!self.simulated);
        }
        if let Some(to) = to {
            self.add_replica(group, to);
            let host = &mut self.hosts[to];
            host.disk_free = host.disk_free.saturating_sub(self.groups[group].bytes);
        }
    }

    fn add_replica(&mut self, group: GroupIx, to: HostIx) {
        let (host, entry) = (&mut self.hosts[to], &mut self.groups[group]);
        entry.replicas.push(to);
        host.groups.push(group);
        host.bytes += entry.bytes as f64;
        host.work += entry.work;
        host.on_sale |= entry.on_sale;
    }

    /// Guesses the successor of a leader whose replica has moved. In the cluster, the old leader chooses it.
    fn replace_removed_leader(&mut self, group: GroupIx) {
        let entry = &self.groups[group];
        if entry.leader.is_some_and(|leader| !entry.replicas.contains(&leader))
            && let Some(successor) = entry.replicas.iter().copied().find(|host| self.hosts[*host].answers())
        {
            self.set_leader(group, successor);
        }
    }
}
