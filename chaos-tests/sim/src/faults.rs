//! The faults of a simulation: their random schedule and the [`Nemesis`] that injects and ends them.
//! Faults may overlap.

use std::collections::BTreeMap;
use std::time::Duration;

use rotunda_history::faults::FaultKind;
use rotunda_history::lines::{Fault, Line, Phase};
use rotunda_raft_storage::sim::{Access, Damage, SimDisk};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::cluster::SimCluster;
use super::net::{HostId, LinkConditions};
use super::rng::SeededRng;
use super::visitors::HistoryBuffer;

/// Shortest and longest delay of the responses in [`FaultKind::LateAnswers`]: longer than a quick election takes, and
/// shorter than a node's request timeout. The responses of all nodes arrive within 100 ms of each other.
fn late_response_delay(choice: u64) -> (Duration, Duration) {
    let least = 1_200 + choice % 600;
    (Duration::from_millis(least), Duration::from_millis(least + 100))
}

/// One fault of a schedule. All of its details are drawn before the run, so removing one fault leaves the others
/// unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedFault {
    /// Kind of fault.
    #[serde(rename = "class")]
    pub kind: FaultKind,
    /// When the fault begins, in milliseconds after the venues were imported.
    pub at_ms: u64,
    /// How long the fault lasts, in milliseconds.
    pub lasts_ms: u64,
    /// The affected node, counted from 1.
    pub node: u32,
    /// The second node, for kinds that affect a pair.
    pub other: u32,
    /// A random number from which the details follow, such as a delay or the damaged place.
    pub choice: u64,
}

/// Draws the faults of a run from `kinds`.
#[must_use]
pub fn schedule(mut rng: SeededRng, span: Duration, nodes: u32, kinds: &[FaultKind]) -> Vec<PlannedFault> {
    let mut planned = Vec::new();
    let mut at_ms = 0;
    let span_ms = u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
    loop {
        at_ms += rng.between(500, 12_000);
        if at_ms >= span_ms {
            return planned;
        }
        let Some(kind) = rng.pick(kinds).copied() else {
            return planned;
        };
        // A damaged node may stay down for the rest of the run. Every fault of another node can then leave shards
        // without a majority, and tests little. Damage therefore comes only in the last quarter of the run.
        if kind == FaultKind::Damage && at_ms < span_ms / 4 * 3 {
            continue;
        }
        let node = 1 + u32::try_from(rng.below(nodes as usize)).unwrap_or(0);
        let step = 1 + u32::try_from(rng.below(nodes.saturating_sub(1).max(1) as usize)).unwrap_or(0);
        planned.push(PlannedFault {
            kind,
            at_ms,
            lasts_ms: rng.between(200, 15_000),
            node,
            other: 1 + (node - 1 + step) % nodes,
            choice: rng.number(),
        });
    }
}

/// Injects the faults of a schedule and ends them. The name is Jepsen's.
pub struct Nemesis {
    history: HistoryBuffer,
    /// Network hosts of all visitors.
    visitors: Vec<HostId>,
    /// Hosts of the visitors that also book.
    buyers: Vec<HostId>,
    next: u64,
    /// Faults that have not ended yet, by id.
    active: BTreeMap<u64, PlannedFault>,
    counts: BTreeMap<FaultKind, u64>,
}

impl Nemesis {
    /// A nemesis that has not injected any fault yet.
    #[must_use]
    pub fn new(history: HistoryBuffer, visitors: Vec<HostId>, buyers: Vec<HostId>) -> Self {
        Self {
            history,
            visitors,
            buyers,
            next: 1,
            active: BTreeMap::new(),
            counts: BTreeMap::new(),
        }
    }

    /// Number of injected faults, by kind.
    #[must_use]
    pub fn counts(&self) -> &BTreeMap<FaultKind, u64> {
        &self.counts
    }

    fn record(&self, cluster: &SimCluster, id: u64, planned: &PlannedFault, phase: Phase) {
        self.history.write(Line::Fault(Fault {
            line: 0,
            id,
            fault: planned.kind.name().to_owned(),
            target: match planned.kind {
                FaultKind::KillAll | FaultKind::PowerLossAll => "all nodes".to_owned(),
                FaultKind::Bridge | FaultKind::LowBandwidth | FaultKind::Reset => {
                    format!("nodes {} and {}", planned.node, planned.other)
                }
                _ => format!("node {}", planned.node),
            },
            phase,
            at_ns: cluster.now_ns(),
        }));
    }

    /// Begins a fault and returns its id for [`Nemesis::end`]. Returns `None` if the fault is impossible now, such as
    /// killing a node that is down.
    pub fn begin(&mut self, cluster: &mut SimCluster, planned: PlannedFault) -> Option<u64> {
        let possible = match planned.kind {
            FaultKind::Kill | FaultKind::Pause => cluster.is_up(planned.node),
            FaultKind::Damage => cluster.may_damage(planned.node),
            _ => true,
        };
        if !possible {
            return None;
        }
        let id = self.next;
        self.next += 1;
        self.record(cluster, id, &planned, Phase::Begin);
        *self.counts.entry(planned.kind).or_default() += 1;
        let node = planned.node;
        match planned.kind {
            FaultKind::Kill => cluster.kill(node),
            FaultKind::KillAll => cluster.nodes().into_iter().for_each(|node| cluster.kill(node)),
            FaultKind::PowerLoss => cluster.lose_power(node),
            FaultKind::PowerLossAll => cluster.nodes().into_iter().for_each(|node| cluster.lose_power(node)),
            FaultKind::Pause => cluster.pause(node, true),
            FaultKind::Partition
            | FaultKind::OneWayOut
            | FaultKind::LateAnswers
            | FaultKind::Bridge
            | FaultKind::Flaky
            | FaultKind::LowBandwidth => {
                self.active.insert(id, planned);
                self.apply_link_conditions(cluster);
                return Some(id);
            }
            FaultKind::Reset => cluster.net().reset_connections(node, planned.other),
            FaultKind::ClockJump => cluster.set_skew(node, clock_offset_ms(planned.choice)),
            FaultKind::SlowSync => {
                if let Some(disk) = cluster.disk(node) {
                    disk.set_sync_latency(Duration::from_millis(20 + planned.choice % 400));
                }
            }
            FaultKind::DiskFull => {
                if let Some(disk) = cluster.disk(node) {
                    disk.set_bytes_left(Some(planned.choice % 65_536));
                }
            }
            FaultKind::DiskError => {
                if let Some(disk) = cluster.disk(node) {
                    let access = if planned.choice.is_multiple_of(2) {
                        Access::Sync
                    } else {
                        Access::Write
                    };
                    disk.fail_after(access, planned.choice % 50);
                }
            }
            FaultKind::Damage => {
                const KINDS: [Damage; 5] = [
                    Damage::LogBit,
                    Damage::LogBlock,
                    Damage::StateBlock,
                    Damage::LogTail,
                    Damage::Mark,
                ];
                let kind = KINDS[(planned.choice % KINDS.len() as u64) as usize];
                cluster.damage(node, kind, planned.choice / KINDS.len() as u64);
            }
        }
        self.active.insert(id, planned);
        Some(id)
    }

    /// Waits, for at most two seconds, until the fault would do the most harm. Half of the power losses wait for a
    /// sync; at a random time they would rarely interrupt one. [`FaultKind::LateAnswers`] waits until all other nodes
    /// are syncing: their responses are then still to come, and arrive late.
    pub async fn wait_for_worst_moment(&self, cluster: &SimCluster, planned: &PlannedFault) {
        // Timers are no finer than this. While this function waits, other faults last longer and stopped nodes stay
        // down, which puts even more stress on the cluster.
        const STEP: Duration = Duration::from_millis(1);
        const STEPS: u32 = 2_000;
        let nodes = match planned.kind {
            FaultKind::PowerLoss | FaultKind::Damage => vec![planned.node],
            FaultKind::PowerLossAll => cluster.nodes(),
            FaultKind::LateAnswers => cluster
                .nodes()
                .into_iter()
                .filter(|node| *node != planned.node)
                .collect(),
            _ => return,
        };
        let all = planned.kind == FaultKind::LateAnswers;
        let is_syncing = || {
            let mut disks = nodes.iter().filter_map(|node| cluster.disk(*node));
            match all {
                true => disks.all(SimDisk::has_pending),
                false => disks.any(SimDisk::has_pending),
            }
        };
        let mut steps_left = if all || planned.choice.is_multiple_of(2) {
            STEPS
        } else {
            0
        };
        while steps_left > 0 && !is_syncing() {
            sleep(STEP).await;
            steps_left -= 1;
        }
    }

    /// Ends a fault.
    pub fn end(&mut self, cluster: &mut SimCluster, id: u64) {
        let Some(planned) = self.active.remove(&id) else { return };
        let node = planned.node;
        match planned.kind {
            FaultKind::Kill | FaultKind::PowerLoss | FaultKind::Damage => cluster.start(node),
            FaultKind::KillAll | FaultKind::PowerLossAll => {
                cluster.nodes().into_iter().for_each(|node| cluster.start(node))
            }
            FaultKind::Pause => cluster.pause(node, false),
            FaultKind::Partition
            | FaultKind::OneWayOut
            | FaultKind::LateAnswers
            | FaultKind::Bridge
            | FaultKind::Flaky
            | FaultKind::LowBandwidth => self.apply_link_conditions(cluster),
            FaultKind::Reset => {}
            FaultKind::ClockJump => cluster.set_skew(node, 0),
            FaultKind::SlowSync | FaultKind::DiskFull | FaultKind::DiskError => cluster.heal_disk(node),
        }
        self.record(cluster, id, &planned, Phase::End);
    }

    /// Ends all faults and starts every node that is down.
    pub fn heal(&mut self, cluster: &mut SimCluster) {
        let active: Vec<u64> = self.active.keys().copied().collect();
        for id in active {
            self.end(cluster, id);
        }
        cluster.net().reset_conditions();
        for node in cluster.nodes() {
            cluster.heal_disk(node);
            cluster.set_skew(node, 0);
            cluster.pause(node, false);
            cluster.start(node);
        }
    }

    /// Sets the conditions of all links from the active faults. Faults on the same link combine.
    fn apply_link_conditions(&self, cluster: &SimCluster) {
        let net = cluster.net();
        net.reset_conditions();
        let mut links: BTreeMap<(u32, u32), LinkConditions> = BTreeMap::new();
        for planned in self.active.values() {
            let (node, other) = (planned.node, planned.other);
            // In half of the cases the fault also affects the links between the node and the visitors. In the other
            // half visitors still reach the node, which must not give them outdated responses.
            let visitors = self.visitors.iter().copied();
            let visitors = visitors.filter(|_| planned.choice.is_multiple_of(2));
            let all = |from: bool, to: bool| {
                let others = cluster.nodes().into_iter().filter(move |peer| *peer != node);
                let others = others.chain(visitors.clone());
                others.flat_map(move |peer| {
                    let out = from.then_some((node, peer));
                    out.into_iter().chain(to.then_some((peer, node)))
                })
            };
            let affected: Vec<(u32, u32)> = match planned.kind {
                FaultKind::Partition | FaultKind::Flaky => all(true, true).collect(),
                FaultKind::OneWayOut => all(true, false).collect(),
                // Visitors that book are cut off from the node, too. Otherwise they would write new entries, which
                // reveal that the late responses are outdated.
                FaultKind::LateAnswers => {
                    let others = cluster.nodes().into_iter().filter(|peer| *peer != node);
                    let others = others.chain(self.buyers.iter().copied());
                    others.flat_map(|peer| [(node, peer), (peer, node)]).collect()
                }
                FaultKind::Bridge | FaultKind::LowBandwidth => vec![(node, other), (other, node)],
                _ => continue,
            };
            for link in affected {
                let conditions = links.entry(link).or_default();
                match planned.kind {
                    FaultKind::Flaky => {
                        conditions.delay_max = Duration::from_millis(5 + planned.choice % 150);
                        conditions.loss_per_mille = 20 + u32::try_from(planned.choice / 7 % 200).unwrap_or(0);
                        conditions.duplicates_per_mille = 100;
                    }
                    FaultKind::LowBandwidth => {
                        conditions.bytes_per_second = Some(8_000 + u32::try_from(planned.choice % 64_000).unwrap_or(0));
                    }
                    FaultKind::LateAnswers if link.1 == node && !self.buyers.contains(&link.0) => {
                        (conditions.delay_min, conditions.delay_max) = late_response_delay(planned.choice);
                    }
                    _ => conditions.cut = true,
                }
            }
        }
        for ((from, to), conditions) in links {
            net.set_conditions(from, to, Some(conditions));
        }
    }
}

/// How far a clock jumps: from 0.7 seconds to two hours, forward or backward.
pub(super) fn clock_offset_ms(choice: u64) -> i64 {
    let size = [700, 5_000, 90_000, 7_200_000][(choice % 4) as usize];
    if (choice / 4).is_multiple_of(2) { size } else { -size }
}
