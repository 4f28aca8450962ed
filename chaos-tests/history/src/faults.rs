//! The kinds of faults, with their names in histories. The simulator and the scenarios on real clusters inject them.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A kind of fault. Simulated and real clusters use the same names for the same faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultKind {
    /// One node's process is killed, and started again later.
    Kill,
    /// All nodes' processes are killed.
    KillAll,
    /// One machine loses power: unsynced data is lost completely or in part.
    PowerLoss,
    /// All machines lose power.
    PowerLossAll,
    /// One node's process is paused, and resumed later.
    Pause,
    /// One node is cut off from all others, in both directions.
    Partition,
    /// Messages from one node are lost; messages to it arrive.
    #[serde(alias = "one-way")]
    OneWayOut,
    /// One node's messages are lost. Responses that other nodes have sent to it arrive so late that a new leader may
    /// have been elected meanwhile.
    LateAnswers,
    /// Two nodes cannot reach each other; the others reach both.
    Bridge,
    /// Frames from and to one node are delayed or lost, and some calls arrive twice.
    Flaky,
    /// The link between two nodes has little bandwidth.
    #[serde(alias = "slow-link")]
    LowBandwidth,
    /// The connections between two nodes break.
    Reset,
    /// One node's wall clock jumps.
    ClockJump,
    /// Every sync of one disk is slow.
    SlowSync,
    /// One disk is full.
    DiskFull,
    /// A sync or a write of one disk fails.
    DiskError,
    /// One machine loses power, and some data on its disk is damaged when it restarts.
    Damage,
}

/// All kinds. Their order must not change: seeds choose by position.
pub const FAULT_KINDS: [FaultKind; 17] = [
    FaultKind::Kill,
    FaultKind::KillAll,
    FaultKind::PowerLoss,
    FaultKind::PowerLossAll,
    FaultKind::Pause,
    FaultKind::Partition,
    FaultKind::OneWayOut,
    FaultKind::LateAnswers,
    FaultKind::Bridge,
    FaultKind::Flaky,
    FaultKind::LowBandwidth,
    FaultKind::Reset,
    FaultKind::ClockJump,
    FaultKind::SlowSync,
    FaultKind::DiskFull,
    FaultKind::DiskError,
    FaultKind::Damage,
];

impl FaultKind {
    /// The name in histories, scenario files and `--faults`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            FaultKind::Kill => "kill",
            FaultKind::KillAll => "kill-all",
            FaultKind::PowerLoss => "power-loss",
            FaultKind::PowerLossAll => "power-loss-all",
            FaultKind::Pause => "pause",
            FaultKind::Partition => "partition",
            FaultKind::OneWayOut => "one-way-out",
            FaultKind::LateAnswers => "late-answers",
            FaultKind::Bridge => "bridge",
            FaultKind::Flaky => "flaky",
            FaultKind::LowBandwidth => "low-bandwidth",
            FaultKind::Reset => "reset",
            FaultKind::ClockJump => "clock-jump",
            FaultKind::SlowSync => "slow-sync",
            FaultKind::DiskFull => "disk-full",
            FaultKind::DiskError => "disk-error",
            FaultKind::Damage => "damage",
        }
    }

    /// Name of the count that proves the fault took effect, for kinds that can be injected without any effect.
    #[must_use]
    pub fn effect_counter(self) -> Option<&'static str> {
        match self {
            FaultKind::Flaky => Some("frames lost"),
            FaultKind::Reset => Some("connections broken"),
            FaultKind::DiskFull => Some("writes that found no space"),
            FaultKind::DiskError => Some("failed syncs and writes"),
            FaultKind::Damage => Some("damaged places"),
            _ => None,
        }
    }

    /// The kind with this name. Names of older versions work, too.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        let name = match name {
            "one-way" => "one-way-out",
            "slow-link" => "low-bandwidth",
            name => name,
        };
        FAULT_KINDS.into_iter().find(|kind| kind.name() == name)
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
