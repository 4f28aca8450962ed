//! The faults that can be injected into a cluster of real processes. [`super::nemesis`] injects and ends them.

use std::fmt;
use std::time::Duration;

use rotunda_history::faults::FaultKind;

use super::damage::DataPart;
use crate::lab::capabilities::Capability;
use crate::lab::network::Host;

/// A fault with its target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Kills one node. It is started again when the fault ends.
    Kill(u32),
    /// Kills all nodes. They are started again when the fault ends.
    KillAll,
    /// Stops a node with SIGTERM. It is started again when the fault ends.
    Restart(u32),
    /// Pauses a node's process. It is resumed when the fault ends.
    Pause(u32),
    /// Kills the router. It is started again when the fault ends.
    KillRouter,
    /// Kills the fake payment provider. It is started again with its state when the fault ends.
    KillProvider,
    /// Lets the payment provider answer late, lose responses, and fail before or after the effect. Its webhooks arrive
    /// late, twice or never.
    FlakyProvider,
    /// Cuts the links between two groups of hosts.
    Partition(Vec<Host>, Vec<Host>),
    /// Cuts the link between two nodes; the others still reach both.
    Bridge(u32, u32),
    /// Drops everything that one node sends to the others.
    OneWayOut(u32),
    /// Drops everything that the others send to one node.
    OneWayIn(u32),
    /// Drops this percentage of the packets between all nodes.
    Flaky(u32),
    /// Delays the data of connections that the first node opens to the second, in both directions, by at least this
    /// many milliseconds and by at most twice as many.
    Latency(u32, u32, u32),
    /// Connections from one node to another open, but carry no data.
    HalfOpen(u32, u32),
    /// Limits what one node sends to this many kilobits per second.
    LowBandwidth(u32, u32),
    /// Cuts the power of some nodes at the same moment; unsynced data is lost.
    PowerLoss(Vec<u32>),
    /// Fills one node's disk.
    DiskFull(u32),
    /// Fails one node's next sync of a file whose name has this ending; the unsynced data is lost.
    DiskError(u32, &'static str),
    /// Makes every sync of one node take this much longer.
    SlowSync(u32, Duration),
    /// Moves one node's wall clock by this many milliseconds.
    ClockJump(u32, i64),
    /// Kills one node and flips a bit in its data.
    Damage(u32, DataPart),
    /// Some callers send every request in many copies at the same moment. Another caller exceeds its rate limit by far.
    RetryStorm,
}

impl Fault {
    /// The kind of fault, as named in histories. The simulator uses the same names for the same faults ([`FaultKind`]).
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Fault::Kill(_) => FaultKind::Kill.name(),
            Fault::KillAll => FaultKind::KillAll.name(),
            Fault::Restart(_) => "restart",
            Fault::Pause(_) => FaultKind::Pause.name(),
            Fault::KillRouter => "kill-router",
            Fault::KillProvider => "kill-provider",
            Fault::FlakyProvider => "flaky-provider",
            Fault::Partition(..) => FaultKind::Partition.name(),
            Fault::Bridge(..) => FaultKind::Bridge.name(),
            Fault::OneWayOut(_) => FaultKind::OneWayOut.name(),
            Fault::OneWayIn(_) => "one-way-in",
            Fault::Flaky(_) => FaultKind::Flaky.name(),
            Fault::Latency(..) => "latency",
            Fault::HalfOpen(..) => "half-open",
            Fault::LowBandwidth(..) => FaultKind::LowBandwidth.name(),
            Fault::PowerLoss(nodes) if nodes.len() == 1 => FaultKind::PowerLoss.name(),
            Fault::PowerLoss(_) => FaultKind::PowerLossAll.name(),
            Fault::DiskFull(_) => FaultKind::DiskFull.name(),
            Fault::DiskError(..) => FaultKind::DiskError.name(),
            Fault::SlowSync(..) => FaultKind::SlowSync.name(),
            Fault::ClockJump(..) => FaultKind::ClockJump.name(),
            Fault::Damage(..) => FaultKind::Damage.name(),
            Fault::RetryStorm => "retry-storm",
        }
    }

    /// The capability that the machine needs for this fault.
    #[must_use]
    pub fn required_capability(&self) -> Option<Capability> {
        match self {
            Fault::Partition(..)
            | Fault::Bridge(..)
            | Fault::OneWayOut(_)
            | Fault::OneWayIn(_)
            | Fault::Flaky(_)
            | Fault::Latency(..)
            | Fault::HalfOpen(..)
            | Fault::LowBandwidth(..) => Some(Capability::Network),
            Fault::PowerLoss(_) | Fault::DiskFull(_) => Some(Capability::Volumes),
            Fault::DiskError(..) | Fault::SlowSync(..) | Fault::ClockJump(..) => Some(Capability::Preload),
            _ => None,
        }
    }

    /// The affected hosts and the details, for histories.
    #[must_use]
    pub fn target(&self) -> String {
        let list = |hosts: &[Host]| hosts.iter().map(Host::to_string).collect::<Vec<_>>().join(", ");
        match self {
            Fault::KillAll => "all nodes".to_owned(),
            Fault::KillRouter => "router".to_owned(),
            Fault::KillProvider | Fault::FlakyProvider => "payment provider".to_owned(),
            Fault::RetryStorm => "visitors".to_owned(),
            Fault::Flaky(percent) => format!("all links, {percent} %"),
            Fault::Partition(one, other) => format!("{} | {}", list(one), list(other)),
            Fault::Bridge(one, other) => format!("node {one} | node {other}"),
            Fault::Latency(from, to, ms) => format!("node {from} to node {to}, {ms} ms"),
            Fault::HalfOpen(from, to) => format!("node {from} to node {to}"),
            Fault::LowBandwidth(node, kilobits) => format!("node {node}, {kilobits} kbit/s"),
            Fault::PowerLoss(nodes) => {
                let hosts: Vec<Host> = nodes.iter().copied().map(Host::Node).collect();
                list(&hosts)
            }
            Fault::DiskError(node, file) => format!("node {node}, {file}"),
            Fault::SlowSync(node, by) => format!("node {node}, {} ms", by.as_millis()),
            Fault::ClockJump(node, ms) => format!("node {node}, {} s", ms / 1_000),
            Fault::Kill(node)
            | Fault::Restart(node)
            | Fault::Pause(node)
            | Fault::OneWayOut(node)
            | Fault::OneWayIn(node)
            | Fault::DiskFull(node) => format!("node {node}"),
            Fault::Damage(node, part) => format!("node {node}, {}", part.name()),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {}", self.kind(), self.target())
    }
}
