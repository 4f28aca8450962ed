//! A cluster that carries out the planner's actions, and fails the test if one breaks a limit.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::{Action, Leader, Mode, Move, Node, Observation, OpenJob, Planner, Reason, Report, Shard, Status, Transfer};

pub(super) const GB: u64 = 1_000_000_000;
pub(super) const MINUTE: u64 = 60;
/// The time between two polls.
const POLL: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(super) struct Machine {
    pub(super) up: bool,
    pub(super) may_lead: bool,
    /// Its replicas are not caught up.
    pub(super) lags: bool,
    pub(super) disk_size: u64,
    /// Bytes on its disk that belong to no shard.
    pub(super) other_data: u64,
    /// The share of its processors that it uses without any command.
    pub(super) background: f64,
    processor_time: Duration,
}

#[derive(Debug, Default)]
pub(super) struct Data {
    pub(super) leader: u32,
    pub(super) bytes: u64,
    /// Commands a second.
    pub(super) rate: u64,
    commands: u64,
    job_polls: u32,
}

#[derive(Debug, Default)]
pub(super) struct Cluster {
    pub(super) seen: Observation,
    pub(super) planner: Planner,
    pub(super) now: Duration,
    pub(super) machines: BTreeMap<u32, Machine>,
    pub(super) data: BTreeMap<u64, Data>,
    /// The polls that a job needs.
    pub(super) job_polls: u32,
    /// Starts and transfers have no effect.
    pub(super) loses_actions: bool,
    pub(super) moves: Vec<Move>,
    pub(super) transfers: Vec<Transfer>,
    /// The number of all actions so far.
    pub(super) actions: usize,
    jobs: u64,
}

impl Cluster {
    /// Nodes 1, 2, ... at these places, written `region/zone`, and no shards.
    pub(super) fn at(places: &[&str]) -> Self {
        let mut cluster = Self {
            job_polls: 2,
            ..Self::default()
        };
        for place in places {
            cluster.add_node(place);
        }
        cluster.seen.meta_voters = cluster.seen.nodes.keys().copied().take(5).collect();
        cluster
    }

    /// Shards with three replicas, spread evenly over nodes without zones.
    pub(super) fn founded(nodes: u32, shards: u32) -> Self {
        let mut cluster = Self::at(&vec![""; nodes as usize]);
        for shard in 0..shards {
            cluster.add_shard(&[0, 1, 2].map(|replica| (shard + replica) % nodes + 1), None);
        }
        cluster
    }

    /// Eight shards on three nodes, two empty nodes, and the balancer on.
    pub(super) fn grown() -> Self {
        let mut cluster = Self::founded(3, 8);
        cluster.add_node("");
        cluster.add_node("");
        cluster.seen.settings.replicas = Mode::On;
        cluster
    }

    pub(super) fn add_node(&mut self, place: &str) -> u32 {
        let id = self.machines.keys().last().map_or(1, |last| last + 1);
        let (region, zone) = place.split_once('/').unwrap_or((place, ""));
        self.seen.nodes.insert(
            id,
            Node {
                region: region.into(),
                zone: zone.into(),
                capacity: 136,
                ..Node::default()
            },
        );
        let machine = Machine {
            up: true,
            may_lead: true,
            lags: false,
            disk_size: 1_000 * GB,
            other_data: 0,
            background: 0.0,
            processor_time: Duration::ZERO,
        };
        self.machines.insert(id, machine);
        id
    }

    /// The first node leads.
    pub(super) fn add_shard(&mut self, nodes: &[u32], home: Option<&str>) -> u64 {
        let id = self.seen.shards.len() as u64 + 1;
        let shard = Shard {
            replicas: nodes.iter().copied().collect(),
            wanted: nodes.len(),
            founded_with: nodes.len(),
            home: home.map(Into::into),
            ..Shard::default()
        };
        self.seen.shards.insert(id, shard);
        self.data.insert(
            id,
            Data {
                leader: nodes[0],
                bytes: 1_000_000,
                ..Data::default()
            },
        );
        id
    }

    pub(super) fn node(&mut self, id: u32) -> &mut Node {
        self.seen.nodes.get_mut(&id).unwrap()
    }

    pub(super) fn machine(&mut self, id: u32) -> &mut Machine {
        self.machines.get_mut(&id).unwrap()
    }

    pub(super) fn shard(&mut self, id: u64) -> &mut Shard {
        self.seen.shards.get_mut(&id).unwrap()
    }

    pub(super) fn data(&mut self, id: u64) -> &mut Data {
        self.data.get_mut(&id).unwrap()
    }

    pub(super) fn survive(&mut self, survive: crate::Survive) {
        self.seen.settings.survive = survive;
        for shard in self.seen.shards.values_mut() {
            shard.wanted = if survive == crate::Survive::Region {
                5
            } else {
                shard.founded_with
            };
        }
    }

    /// As `rotunda node remove` does.
    pub(super) fn remove_node(&mut self, id: u32) {
        self.machine(id).up = false;
        self.seen.nodes.remove(&id);
        self.seen.meta_voters.remove(&id);
        for shard in self.seen.shards.values_mut() {
            shard.replicas.remove(&id);
        }
    }

    pub(super) fn cancel(&mut self, id: u64) {
        let shard = self.shard(id);
        assert!(shard.job.take().is_some());
        shard.since_cancel = Some(Duration::ZERO);
    }

    pub(super) fn replicas(&self, shard: u64) -> Vec<u32> {
        self.seen.shards[&shard].replicas.iter().copied().collect()
    }

    /// The replicas of each node.
    pub(super) fn counts(&self) -> Vec<usize> {
        let count = |node| {
            self.seen
                .shards
                .values()
                .filter(|shard| shard.replicas.contains(node))
                .count()
        };
        self.seen.nodes.keys().map(count).collect()
    }

    /// The leaders of each node.
    pub(super) fn leaders(&self) -> Vec<usize> {
        self.seen
            .nodes
            .keys()
            .map(|node| self.data.values().filter(|data| data.leader == *node).count())
            .collect()
    }

    pub(super) fn open_jobs(&self) -> Vec<OpenJob> {
        self.seen.shards.values().filter_map(|shard| shard.job).collect()
    }

    pub(super) fn reasons(&self) -> Vec<Reason> {
        self.moves.iter().map(|step| step.reason).collect()
    }

    pub(super) fn status(&self) -> Status {
        self.planner.status(&self.seen)
    }

    pub(super) fn warns(&self, text: &str) -> bool {
        self.status().warnings.iter().any(|warning| warning.contains(text))
    }

    pub(super) fn run(&mut self, seconds: u64) {
        for _ in 0..seconds.div_ceil(POLL.as_secs()) {
            self.tick();
        }
    }

    /// Requests a round, and runs until the planner ends it.
    pub(super) fn balance_once(&mut self) {
        self.seen.balance_once = true;
        for _ in 0..1_000 {
            self.tick();
            if !self.seen.balance_once {
                return;
            }
        }
        panic!("the round does not end");
    }

    /// Makes the shards' last jobs older, without the polls of that time.
    pub(super) fn age_jobs(&mut self, time: Duration) {
        for shard in self.seen.shards.values_mut() {
            for since in [&mut shard.since_move, &mut shard.since_cancel].into_iter().flatten() {
                *since += time;
            }
        }
    }

    pub(super) fn tick(&mut self) {
        self.now += POLL;
        self.age_jobs(POLL);
        self.advance_jobs();
        self.poll();
        for action in self.planner.step(self.now, &self.seen) {
            self.actions += 1;
            self.carry_out(action);
        }
    }

    fn advance_jobs(&mut self) {
        for (id, shard) in &mut self.seen.shards {
            let data = self.data.get_mut(id).unwrap();
            let Some(job) = shard.job.filter(|_| shard.leader.is_some()) else {
                continue;
            };
            if job.cancelling {
                (shard.job, shard.since_cancel) = (None, Some(Duration::ZERO));
            } else if job.to.is_none_or(|to| self.machines[&to].up) {
                data.job_polls += 1;
                if data.job_polls >= self.job_polls {
                    shard.replicas.retain(|node| Some(*node) != job.from);
                    shard.replicas.extend(job.to);
                    (shard.job, shard.since_move, shard.since_cancel) = (None, Some(Duration::ZERO), None);
                }
            }
        }
    }

    /// Elects leaders where needed, and fills in the reports.
    pub(super) fn poll(&mut self) -> &Observation {
        let mut used = BTreeMap::<u32, (u64, f64)>::new();
        for (id, shard) in &mut self.seen.shards {
            let data = self.data.get_mut(id).unwrap();
            let live: Vec<u32> = shard
                .replicas
                .iter()
                .copied()
                .filter(|node| self.machines[node].up)
                .collect();
            shard.leader = (2 * live.len() > shard.replicas.len()).then(|| {
                if !live.contains(&data.leader) {
                    data.leader = live[0];
                }
                data.commands += data.rate * POLL.as_secs();
                let caught_up = live
                    .iter()
                    .copied()
                    .filter(|node| !self.machines[node].lags || *node == data.leader);
                Leader {
                    node: data.leader,
                    caught_up: caught_up.collect(),
                    bytes: data.bytes,
                    commands: data.commands,
                }
            });
            for node in &shard.replicas {
                let used = used.entry(*node).or_default();
                used.0 += data.bytes;
                // A follower can apply 1,000 commands a second.
                used.1 += data.rate as f64 / 1_000.0 * if *node == data.leader { 1.4 } else { 1.0 };
            }
        }
        for (id, node) in &mut self.seen.nodes {
            let machine = self.machines.get_mut(id).unwrap();
            let (bytes, processor) = used.get(id).copied().unwrap_or_default();
            machine.processor_time += POLL.mul_f64((machine.background + processor).min(1.0));
            node.report = machine.up.then(|| Report {
                may_lead: machine.may_lead,
                processor_time: machine.processor_time,
                disk_size: machine.disk_size,
                disk_free: machine.disk_size.saturating_sub(machine.other_data + bytes),
            });
        }
        &self.seen
    }

    fn carry_out(&mut self, action: Action) {
        match action {
            Action::Start(step) => {
                self.check_start(step);
                self.moves.push(step);
                if !self.loses_actions {
                    self.jobs += 1;
                    let Move {
                        shard,
                        from,
                        to,
                        reason,
                    } = step;
                    self.shard(shard).job = Some(OpenJob {
                        id: self.jobs,
                        from,
                        to,
                        reason,
                        cancelling: false,
                    });
                    self.data(shard).job_polls = 0;
                }
            }
            Action::Cancel(id) => {
                let mut jobs = self.seen.shards.values_mut().filter_map(|shard| shard.job.as_mut());
                jobs.find(|job| job.id == id).unwrap().cancelling = true;
            }
            Action::Transfer(transfer) => {
                let leader = self.seen.shards[&transfer.shard].leader.as_ref().unwrap();
                assert_eq!(
                    (leader.node, self.data[&transfer.shard].leader),
                    (transfer.from, transfer.from)
                );
                assert!(leader.caught_up.contains(&transfer.to) && self.machines[&transfer.to].may_lead);
                assert!(transfer.from != transfer.to && !self.seen.nodes[&transfer.to].leaving);
                self.transfers.push(transfer);
                if !self.loses_actions {
                    self.data(transfer.shard).leader = transfer.to;
                }
            }
            Action::SetMetaVoters(voters) => {
                assert!(voters != self.seen.meta_voters && (1..=5).contains(&voters.len()));
                assert!(voters.iter().all(|node| !self.seen.nodes[node].leaving));
                assert!(
                    voters
                        .difference(&self.seen.meta_voters)
                        .all(|node| self.machines[node].up)
                );
                self.seen.meta_voters = voters;
            }
            Action::EndBalanceOnce => assert!(std::mem::take(&mut self.seen.balance_once)),
        }
    }

    fn check_start(&self, step: Move) {
        let shard = &self.seen.shards[&step.shard];
        assert!(shard.job.is_none() && shard.leader.is_some(), "{step:?}");
        let jobs = self.open_jobs();
        let led = self.seen.shards.values().filter(|shard| shard.leader.is_some());
        let running: Vec<OpenJob> = led.filter_map(|shard| shard.job).collect();
        let mut after = shard.replicas.clone();
        if let Some(from) = step.from {
            assert!(after.remove(&from), "{step:?}");
            assert!(
                !self.machines[&from].up || running.iter().filter(|job| job.from == step.from).count() < 2,
                "{step:?}"
            );
        }
        if let Some(to) = step.to {
            assert!(after.insert(to) && step.from != step.to, "{step:?}");
            let node = &self.seen.nodes[&to];
            let incoming = jobs.iter().filter(|job| job.to == step.to).count();
            let hosted = self
                .seen
                .shards
                .values()
                .filter(|shard| shard.replicas.contains(&to))
                .count();
            assert!(running.iter().filter(|job| job.to == step.to).count() < 2, "{step:?}");
            assert!(hosted + incoming < node.capacity as usize && !node.leaving, "{step:?}");
            let arriving = self
                .seen
                .shards
                .iter()
                .filter(|(_, shard)| shard.job.is_some_and(|job| job.to == step.to));
            let bytes = arriving.map(|(id, _)| self.data[id].bytes).sum::<u64>() + self.data[&step.shard].bytes;
            assert!(node.report.unwrap().disk_free > bytes, "{step:?}");
        }
        assert!(
            after.len() == shard.replicas.len()
                || after.len().abs_diff(shard.wanted) < shard.replicas.len().abs_diff(shard.wanted)
        );
        assert!(
            2 * after.iter().filter(|node| self.machines[node].up).count() > after.len(),
            "{step:?}"
        );
        if step.reason == Reason::Balance {
            let zones = |nodes: &BTreeSet<u32>| {
                let places = nodes.iter().map(|id| (id, &self.seen.nodes[id]));
                let zones = places.map(|(id, node)| (&node.region, &node.zone, node.zone.is_empty().then_some(id)));
                zones.collect::<BTreeSet<_>>().len()
            };
            assert!(shard.wanted > 3 || zones(&after) >= zones(&shard.replicas), "{step:?}");
            let region = |node: Option<u32>| &self.seen.nodes[&node.unwrap()].region;
            if self.seen.settings.survive == crate::Survive::Region && region(step.from) != region(step.to) {
                let there = |nodes: &BTreeSet<u32>, place| {
                    nodes
                        .iter()
                        .filter(|node| region(Some(**node)) == region(place))
                        .count()
                };
                assert!(
                    there(&after, step.to) <= 2 || there(&shard.replicas, step.from) > 2,
                    "{step:?}"
                );
            }
        }
    }
}

/// From the highest to the lowest.
pub(super) fn sorted(mut counts: Vec<usize>) -> Vec<usize> {
    counts.sort_unstable_by(|a, b| b.cmp(a));
    counts
}
