//! Draws the changes of a cluster from a seed.

use std::collections::BTreeSet;

use rotunda_history::faults::FaultKind;

use super::plan::{Action, Effect, Elasticity, Interruption, Mode, PlannedChange, Settings, Step, Topology, Victim};
use crate::cluster::ClusterSize;
use crate::faults::PlannedFault;
use crate::rng::SeededRng;

/// Numbers of regions, and of zones in each, that a cluster may have.
const LAYOUTS: [(u32, u32); 5] = [(0, 0), (0, 3), (0, 2), (3, 2), (2, 3)];

/// Bytes a second at which nodes may send snapshots. At the lower rates a snapshot takes seconds.
const SNAPSHOT_RATES: [u64; 4] = [100_000, 200_000, 400_000, 0];

/// Shortest and longest time between two commands, in milliseconds. Some commands follow immediately instead.
const COMMAND_INTERVAL_MS: (u64, u64) = (2_000, 20_000);

/// The kinds of fault that interrupt jobs, if the run has these kinds at all.
const INTERRUPTING: [FaultKind; 6] = [
    FaultKind::Kill,
    FaultKind::PowerLoss,
    FaultKind::Pause,
    FaultKind::Partition,
    FaultKind::Bridge,
    FaultKind::Reset,
];

const VICTIMS: [Victim; 4] = [Victim::ShardLeader, Victim::MetaLeader, Victim::Source, Victim::Target];
const MODES: [Mode; 3] = [Mode::Off, Mode::Advise, Mode::On];

struct Draw {
    rng: SeededRng,
    size: ClusterSize,
    /// The requested kinds of [`INTERRUPTING`].
    kinds: Vec<FaultKind>,
    /// The nodes that are members if all commands so far succeed.
    members: BTreeSet<u32>,
    at_ms: u64,
    elasticity: Elasticity,
    outages: Vec<PlannedFault>,
}

/// Draws the changes of a run of `span_ms`, and outages of nodes and zones that are long enough for a repair.
#[must_use]
pub fn draw(
    mut rng: SeededRng,
    span_ms: u64,
    size: ClusterSize,
    kinds: &[FaultKind],
) -> (Elasticity, Vec<PlannedFault>) {
    let (regions, zones) = LAYOUTS[rng.below(LAYOUTS.len())];
    let spares = if regions == 0 {
        rng.between(1, 3)
    } else {
        rng.between(3, 4)
    };
    let topology = Topology {
        spares: u32::try_from(spares).unwrap_or(1),
        regions,
        zones,
        homes: regions > 0 && rng.per_mille(600),
        snapshot_rate: SNAPSHOT_RATES[rng.below(SNAPSHOT_RATES.len())],
        ..Topology::default()
    };
    let mut draw = Draw {
        rng,
        size,
        kinds: INTERRUPTING.into_iter().filter(|kind| kinds.contains(kind)).collect(),
        members: (1..=size.nodes).collect(),
        at_ms: 0,
        elasticity: Elasticity {
            topology,
            ..Elasticity::default()
        },
        outages: Vec::new(),
    };
    let repair_after_seconds = draw.repair_after_seconds();
    draw.command(Action::Set(Settings {
        repair_after_seconds,
        imbalance_seconds: Some(10),
        ..Settings::default()
    }));
    draw.add();
    loop {
        draw.at_ms += match draw.rng.per_mille(150) {
            true => draw.rng.between(0, 300),
            false => draw.rng.between(COMMAND_INTERVAL_MS.0, COMMAND_INTERVAL_MS.1),
        };
        if draw.at_ms >= span_ms {
            return (draw.elasticity, draw.outages);
        }
        draw.step();
    }
}

impl Draw {
    fn step(&mut self) {
        match self.rng.below(100) {
            0..36 => {
                self.move_replica();
                self.interrupt();
            }
            36..41 => self.lead_with_stale_map(),
            41..58 => self.add(),
            58..70 => self.leave(),
            70..72 => self.command(Action::Stay),
            72..75 => self.command(Action::Cancel { job: None }),
            75..79 => {
                let shard = self.rng.between(1, self.size.shards);
                self.command(Action::Lead { shard, node: None });
            }
            79..88 => self.set(),
            88..93 => {
                self.command(Action::BalanceOnce);
                self.interrupt();
            }
            _ => self.outage(),
        }
    }

    fn command(&mut self, action: Action) {
        self.elasticity.changes.push(PlannedChange {
            at_ms: self.at_ms,
            action,
            choice: self.rng.number(),
        });
    }

    fn nodes(&self) -> u32 {
        self.size.nodes + self.elasticity.topology.spares
    }

    fn member(&mut self) -> u32 {
        let position = self.rng.below(self.members.len());
        self.members.iter().nth(position).copied().unwrap_or(1)
    }

    fn repair_after_seconds(&mut self) -> Option<u32> {
        self.rng.pick(&[0, 10, 10, 20, 20]).copied()
    }

    fn move_replica(&mut self) {
        let action = Action::Move {
            shard: self.rng.between(1, self.size.shards),
            from: None,
            to: None,
            force: self.rng.per_mille(800),
        };
        self.command(action);
    }

    fn add(&mut self) {
        let others: Vec<u32> = (1..=self.nodes()).filter(|node| !self.members.contains(node)).collect();
        let node = self.rng.pick(&others).copied().unwrap_or_else(|| self.member());
        self.members.insert(node);
        self.command(Action::Add { node });
    }

    /// Lets one or two nodes leave. The cluster must refuse that if too few would remain.
    fn leave(&mut self) {
        let mut nodes = BTreeSet::from([self.member()]);
        if self.rng.per_mille(200) {
            nodes.insert(self.member());
        }
        let is_possible = self.members.len() >= nodes.len() + self.elasticity.topology.replication;
        if is_possible {
            self.members.retain(|node| !nodes.contains(node));
        }
        let nodes = nodes.into_iter().collect();
        self.command(Action::Leave { nodes });
        self.interrupt();
    }

    fn set(&mut self) {
        let mut settings = Settings::default();
        match self.rng.below(5) {
            0 => settings.leaders = self.rng.pick(&MODES).copied(),
            1 => settings.repair_after_seconds = self.repair_after_seconds(),
            2 => settings.replicas = self.rng.pick(&MODES).copied(),
            _ if self.elasticity.topology.regions < 3 => settings.replicas = Some(Mode::On),
            _ => settings.survive_region = Some(self.rng.per_mille(700)),
        }
        self.command(Action::Set(settings));
    }

    /// Interrupts the next job after up to three of its steps.
    fn interrupt(&mut self) {
        for _ in 0..self.rng.between(1, 3) {
            let after = Step::ALL[self.rng.below(Step::ALL.len())];
            let mut victim = VICTIMS[self.rng.below(VICTIMS.len())];
            let effect = match self.rng.pick(&self.kinds).copied() {
                _ if after < Step::Finished && self.rng.per_mille(250) => Effect::Cancel,
                Some(FaultKind::Reset) if after == Step::Planned => {
                    victim = Victim::Operator;
                    Effect::Fault(FaultKind::Reset)
                }
                Some(kind) => Effect::Fault(kind),
                None => Effect::Cancel,
            };
            let lasts_ms = self.rng.between(200, 8_000);
            self.interruption(after, victim, effect, lasts_ms);
        }
    }

    /// Cuts a voter off from the meta group's leader during a job, and then makes it the shard's leader.
    fn lead_with_stale_map(&mut self) {
        self.move_replica();
        if self.kinds.contains(&FaultKind::Bridge) {
            let bridge = Effect::Fault(FaultKind::Bridge);
            self.interruption(Step::Planned, Victim::Bystander, bridge, 15_000);
            self.interruption(Step::Finished, Victim::Bystander, Effect::Lead, 0);
        }
    }

    fn interruption(&mut self, after: Step, victim: Victim, effect: Effect, lasts_ms: u64) {
        self.elasticity.interruptions.push(Interruption {
            from_ms: self.at_ms,
            after,
            victim,
            effect,
            lasts_ms,
            delay_ms: self.rng.between(0, 4).saturating_sub(2),
            choice: self.rng.number(),
        });
    }

    /// Takes a node, or its whole zone, away for longer than the cluster waits before it repairs.
    fn outage(&mut self) {
        let kinds = [FaultKind::Kill, FaultKind::Partition, FaultKind::Pause];
        let kinds: Vec<FaultKind> = kinds.into_iter().filter(|kind| self.kinds.contains(kind)).collect();
        let Some(kind) = self.rng.pick(&kinds).copied() else {
            return;
        };
        let (first, topology) = (self.member(), self.elasticity.topology);
        let is_zone = topology.zones > 0 && self.rng.per_mille(500);
        let place = |node| (topology.region(node), topology.zone(node));
        let (lasts_ms, choice) = (self.rng.between(25_000, 45_000), self.rng.number());
        let nodes = (1..=self.nodes()).filter(|node| *node == first || (is_zone && place(*node) == place(first)));
        let at_ms = self.at_ms;
        self.outages.extend(nodes.map(|node| PlannedFault {
            kind,
            at_ms,
            lasts_ms,
            node,
            other: node,
            choice,
        }));
        self.interrupt();
    }
}
