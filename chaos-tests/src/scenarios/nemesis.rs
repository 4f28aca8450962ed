//! Injects faults into a cluster of real processes and ends them, records their beginning and end in the history, and
//! checks that each fault took effect: a fault without effect tests nothing.
//!
//! Faults may overlap. A node is started only when no fault keeps it down, and every network rule has the id of its
//! fault.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use rotunda_history::Recorder;
use rotunda_history::lines::{self, Line, Phase};

use super::damage::Damage;
use super::fault::Fault;
use super::history_file::HistoryFile;
use super::storm::RetryStorm;
use crate::cluster::Cluster;
use crate::lab::capabilities::Capabilities;
use crate::lab::network::{Host, Rule};
use crate::lab::proxy::{LinkFault, Proxy};
use crate::payment_provider::PaymentProvider;
use crate::process::describe;

/// Free bytes on a full disk: too few for the log to write an entry.
const FREE_BYTES_WHEN_FULL: u64 = 64 << 10;
/// The error of a process that found no space (ENOSPC).
const NO_SPACE: &str = "No space left on device";
/// How long a node may take to end after SIGTERM.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);

/// How often a kind of fault was injected, and how often it took effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct FaultCounts {
    /// Injected faults.
    pub begun: u64,
    /// Injected faults that were seen to take effect.
    #[serde(rename = "felt")]
    pub effective: u64,
}

/// Injects the faults of one cluster and ends them. The name is Jepsen's.
pub struct Nemesis {
    /// The cluster.
    pub cluster: Cluster,
    /// The payment provider, if the run has buyers who pay.
    pub provider: Option<PaymentProvider>,
    capabilities: Capabilities,
    history_file: HistoryFile,
    recorder: Recorder,
    hot_offer: crate::traffic::Offer,
    /// Id of the next fault.
    next: u64,
    /// Faults that have not ended, by id.
    active: BTreeMap<u64, Active>,
    /// For each node that has to stay down, the ids of the faults that keep it down.
    down: BTreeMap<u32, BTreeSet<u64>>,
    /// Ids of the faults that keep the router down.
    router_down: BTreeSet<u64>,
    counts: BTreeMap<&'static str, FaultCounts>,
    crashes: Vec<String>,
    /// Nodes that ended by themselves or by [`Nemesis::crash`], until [`Nemesis::take_ended`] returns them.
    unsupervised: Vec<u32>,
}

/// A fault that has not ended, with what is needed to end it.
struct Active {
    fault: Fault,
    /// Value of [`Nemesis::counter`] when the fault began. If the counter is higher at the end, the fault took effect.
    before: u32,
    proxy: Option<Proxy>,
    damage: Option<Damage>,
    /// The node serves in spite of the damage, so it keeps its data when the fault ends.
    serves: bool,
    storm: Option<RetryStorm>,
    /// The fault is known to have taken effect.
    effective: bool,
    /// The effect is already included in the counts.
    counted: bool,
}

impl Nemesis {
    /// A nemesis without active faults.
    #[must_use]
    pub fn new(
        cluster: Cluster,
        capabilities: Capabilities,
        history_file: HistoryFile,
        recorder: Recorder,
        hot_offer: crate::traffic::Offer,
    ) -> Self {
        Nemesis {
            cluster,
            provider: None,
            capabilities,
            history_file,
            recorder,
            hot_offer,
            next: 1,
            active: BTreeMap::new(),
            down: BTreeMap::new(),
            router_down: BTreeSet::new(),
            counts: BTreeMap::new(),
            crashes: Vec::new(),
            unsupervised: Vec::new(),
        }
    }

    /// Counts of faults, by kind.
    #[must_use]
    pub fn counts(&self) -> &BTreeMap<&'static str, FaultCounts> {
        &self.counts
    }

    /// Nodes that ended by themselves, each with its last log line.
    #[must_use]
    pub fn crashes(&self) -> &[String] {
        &self.crashes
    }

    /// Begins a fault, and returns its id for [`Nemesis::end`].
    ///
    /// # Errors
    /// If the machine does not support the fault, or injecting it fails.
    pub async fn begin(&mut self, fault: Fault) -> Result<u64, String> {
        if let Some(missing) = fault
            .required_capability()
            .and_then(|need| self.capabilities.missing(need))
        {
            return Err(format!("{fault} is not covered here: {missing}"));
        }
        let id = self.next;
        self.next += 1;
        self.counts.entry(fault.kind()).or_default().begun += 1;
        self.record(id, &fault, Phase::Begin);
        let mut active = Active {
            before: self.counter(&fault),
            fault,
            proxy: None,
            damage: None,
            serves: false,
            storm: None,
            effective: false,
            counted: false,
        };
        let done = self.inject(id, &mut active).await;
        let what = active.fault.to_string();
        self.active.insert(id, active);
        done.map_err(|error| format!("{what} could not be injected: {error}"))?;
        Ok(id)
    }

    async fn inject(&mut self, id: u64, active: &mut Active) -> Result<(), String> {
        match &active.fault {
            Fault::Kill(node) => {
                self.hold_down(id, *node);
                active.effective = true;
            }
            Fault::KillAll => {
                for node in self.cluster.nodes() {
                    self.hold_down(id, node);
                }
                active.effective = true;
            }
            Fault::Restart(node) => {
                let node = *node;
                if self.cluster.is_up(node) {
                    self.cluster.process(node).send_sigterm();
                    // Another active fault may prevent the node from ending. The node is then killed below.
                    let deadline = Instant::now() + SHUTDOWN_TIMEOUT;
                    while self.cluster.is_up(node) && Instant::now() < deadline {
                        tokio::time::sleep(Duration::from_millis(10)).await;
                    }
                    active.effective = !self.cluster.is_up(node);
                }
                self.hold_down(id, node);
            }
            Fault::Pause(node) => {
                if self.cluster.is_up(*node) {
                    self.cluster.pause(*node);
                    active.effective = true;
                }
            }
            Fault::KillRouter => {
                self.cluster.kill_router();
                self.router_down.insert(id);
                active.effective = true;
            }
            Fault::KillProvider => {
                self.provider()?.kill();
                active.effective = true;
            }
            Fault::FlakyProvider => self.provider()?.page().make_flaky().await,
            Fault::PowerLoss(nodes) => {
                for node in nodes {
                    self.down.entry(*node).or_default().insert(id);
                }
                tokio::task::block_in_place(|| self.cluster.lose_power(nodes))?;
                active.effective = true;
            }
            Fault::DiskFull(node) => {
                let volume = self.cluster.volume(*node).ok_or("the node has no disk of its own")?;
                volume.fill(FREE_BYTES_WHEN_FULL)?;
            }
            Fault::DiskError(node, file) => self.cluster.fault_control(*node).fail_next_sync(file),
            Fault::SlowSync(node, by) => self.cluster.fault_control(*node).delay_syncs(*by),
            Fault::ClockJump(node, ms) => self.cluster.fault_control(*node).set_clock_offset(*ms),
            Fault::Damage(node, part) => {
                let (node, part) = (*node, *part);
                self.hold_down(id, node);
                let damage = Damage::flip_bit(&self.cluster.data(node), part)?;
                active.damage = Some(damage);
            }
            Fault::RetryStorm => {
                active.storm = Some(RetryStorm::start(
                    &self.cluster.http_url(),
                    &self.hot_offer,
                    &self.recorder,
                ))
            }
            Fault::Latency(from, to, ms) => {
                let delay = Duration::from_millis(u64::from(*ms));
                let link_fault = LinkFault::Delayed { delay, jitter: delay };
                active.proxy = Some(self.redirect_link(id, *from, *to, link_fault).await?);
            }
            Fault::HalfOpen(from, to) => {
                active.proxy = Some(self.redirect_link(id, *from, *to, LinkFault::HalfOpen).await?);
            }
            fault => {
                let rules = rules(fault, &self.cluster.nodes());
                let network = self
                    .cluster
                    .network_mut()
                    .ok_or("the cluster has no network of its own")?;
                network.apply(id, rules)?;
            }
        }
        Ok(())
    }

    /// Sends the connections from one node to another through a proxy, which causes the fault.
    async fn redirect_link(&mut self, id: u64, from: u32, to: u32, link_fault: LinkFault) -> Result<Proxy, String> {
        let target = self.cluster.grpc(to);
        let network = self
            .cluster
            .network_mut()
            .ok_or("the cluster has no network of its own")?;
        let any = SocketAddr::new(network.harness(), 0);
        let proxy = Proxy::open(any, target, link_fault)
            .await
            .map_err(|error| error.to_string())?;
        let rule = Rule::Redirect {
            from: Host::Node(from),
            to: target,
            via: proxy.address(),
        };
        network.apply(id, vec![rule])?;
        Ok(proxy)
    }

    fn provider(&mut self) -> Result<&mut PaymentProvider, &'static str> {
        self.provider.as_mut().ok_or("the run has no payment provider")
    }

    /// Kills a node and keeps it down until the fault `id` ends.
    fn hold_down(&mut self, id: u64, node: u32) {
        self.down.entry(node).or_default().insert(id);
        self.cluster.kill(node);
    }

    /// The counter that a fault raises when it takes effect.
    fn counter(&self, fault: &Fault) -> u32 {
        match fault {
            Fault::DiskError(node, _) => self.cluster.fault_control(*node).failed_syncs(),
            Fault::SlowSync(node, _) => self.cluster.fault_control(*node).delayed_syncs(),
            Fault::ClockJump(node, _) => self.cluster.fault_control(*node).clock_reads(),
            _ => 0,
        }
    }

    /// Records that a fault took effect. The caller has seen the effect, for example that a node ended, and no counter
    /// shows it.
    pub fn mark_effective(&mut self, id: u64) {
        if let Some(active) = self.active.get_mut(&id) {
            active.effective = true;
        }
    }

    /// Records that a damaged node serves nevertheless, so that it keeps its data.
    pub fn mark_serving(&mut self, id: u64) {
        if let Some(active) = self.active.get_mut(&id) {
            active.serves = true;
        }
    }

    /// The place that an active fault has damaged.
    #[must_use]
    pub fn damage_place(&self, id: u64) -> Option<String> {
        Some(self.active.get(&id)?.damage.as_ref()?.place())
    }

    /// Ends a fault.
    ///
    /// # Errors
    /// If that fails.
    pub async fn end(&mut self, id: u64) -> Result<(), String> {
        // Nodes that have ended by now did so while the fault was active.
        self.reap();
        let Some(mut active) = self.active.remove(&id) else {
            return Ok(());
        };
        let counter_rose = self.counter(&active.fault) > active.before;
        let result = self.repair(id, &mut active).await;
        let carried_data = active.proxy.as_ref().is_some_and(|proxy| proxy.carried() > 0);
        if (active.effective || counter_rose || carried_data) && !std::mem::replace(&mut active.counted, true) {
            self.counts.entry(active.fault.kind()).or_default().effective += 1;
        }
        if let Err(error) = result {
            let error = format!("{} could not be ended: {error}", active.fault);
            // The fault stays active, so that [`Nemesis::heal`] tries again at the end of the run and reports if it
            // fails again.
            self.active.insert(id, active);
            return Err(error);
        }
        self.record(id, &active.fault, Phase::End);
        Ok(())
    }

    /// Undoes what a fault has done.
    async fn repair(&mut self, id: u64, active: &mut Active) -> Result<(), String> {
        match &active.fault {
            Fault::KillProvider => self.provider()?.start_again().await,
            Fault::FlakyProvider => self.provider()?.page().set_faults(serde_json::json!([])).await,
            Fault::Pause(node) => self.resume_node(*node),
            Fault::KillRouter => {
                self.router_down.remove(&id);
                if self.router_down.is_empty() && !self.cluster.router().is_started() {
                    self.cluster.start_router();
                }
            }
            Fault::DiskFull(node) => {
                // This fails if the node has also lost power: the file that filled the disk was not synced and may be
                // gone.
                let freed = self.cluster.volume(*node).map(crate::lab::volume::Volume::free);
                drop(freed);
            }
            Fault::DiskError(node, _) => self.cluster.fault_control(*node).cancel_failing_sync(),
            Fault::SlowSync(node, _) => self.cluster.fault_control(*node).delay_syncs(Duration::ZERO),
            Fault::ClockJump(node, _) => self.cluster.fault_control(*node).set_clock_offset(0),
            Fault::Damage(node, _) => {
                let node = *node;
                if self.cluster.is_up(node) {
                    self.cluster.kill(node);
                }
                self.reap();
                match &active.damage {
                    Some(damage) if active.serves => damage.undo()?,
                    Some(_) => self.cluster.replace(node).await?,
                    None => {}
                }
            }
            Fault::RetryStorm => {
                if let Some(storm) = active.storm.take() {
                    active.effective = storm.stop().await > 0;
                }
            }
            _ => {}
        }
        if let Some(network) = self.cluster.network_mut() {
            active.effective |= network.lift(id)? > 0;
        }
        self.release_nodes(id);
        Ok(())
    }

    /// Resumes a paused node, unless it has ended.
    fn resume_node(&mut self, node: u32) {
        if self.cluster.is_up(node) {
            self.cluster.resume(node);
        }
    }

    /// Starts the nodes that only the fault `id` kept down.
    fn release_nodes(&mut self, id: u64) {
        self.down.retain(|_, by| {
            by.remove(&id);
            !by.is_empty()
        });
        self.supervise();
    }

    /// Starts a node although the fault that ended it is still active.
    pub fn start_despite_fault(&mut self, node: u32) {
        self.reap();
        if !self.cluster.process(node).is_started() {
            self.cluster.start_node(node);
        }
    }

    /// Returns the nodes that ended by themselves since the last call, and keeps their last log lines.
    pub fn reap(&mut self) -> Vec<u32> {
        let ended = self.cluster.reap();
        for (node, status) in &ended {
            let tail = self.cluster.process(*node).tail();
            let last_line = tail
                .lines()
                .rev()
                .find(|line| line.contains("rotunda"))
                .or_else(|| tail.lines().last())
                .unwrap_or("nothing");
            // The last log line shows whether a full disk ended the node. Check it here, since any caller of `reap` may
            // be the first to see that the node has ended.
            let disk_full = self
                .active
                .values_mut()
                .filter(|active| active.fault == Fault::DiskFull(*node));
            for active in disk_full {
                active.effective |= last_line.contains(NO_SPACE);
            }
            self.crashes
                .push(format!("node {node}: {}: {last_line}", describe(*status)));
        }
        let nodes: Vec<u32> = ended.into_iter().map(|(node, _)| node).collect();
        self.unsupervised.extend(&nodes);
        nodes
    }

    /// Kills a node as if it had crashed. No fault keeps it down, so [`Nemesis::supervise`] starts it again.
    pub fn crash(&mut self, node: u32) {
        self.cluster.kill(node);
        self.unsupervised.push(node);
    }

    /// Nodes that have ended since the last call, even if [`Nemesis::reap`] has returned them before.
    pub fn take_ended(&mut self) -> Vec<u32> {
        self.reap();
        std::mem::take(&mut self.unsupervised)
    }

    /// Starts all nodes that have ended and that no fault keeps down, as a supervisor would do.
    pub fn supervise(&mut self) {
        self.reap();
        for node in self.cluster.nodes() {
            if !self.down.contains_key(&node) && !self.cluster.process(node).is_started() {
                self.cluster.start_node(node);
            }
        }
    }

    /// Ends all faults. If several fail to end, the last error is returned.
    ///
    /// # Errors
    /// If a fault cannot be ended.
    pub async fn heal(&mut self) -> Result<(), String> {
        let mut result = Ok(());
        for id in self.active.keys().copied().collect::<Vec<_>>() {
            if let Err(error) = self.end(id).await {
                result = Err(error);
            }
        }
        self.supervise();
        result
    }

    fn record(&self, id: u64, fault: &Fault, phase: Phase) {
        self.history_file.write(&Line::Fault(lines::Fault {
            line: 0,
            id,
            fault: fault.kind().to_owned(),
            target: fault.target(),
            phase,
            at_ns: self.history_file.now_ns(),
        }));
    }
}

/// The network rules that cause a fault.
fn rules(fault: &Fault, nodes: &[u32]) -> Vec<Rule> {
    let others = |node: u32| nodes.iter().copied().filter(move |other| *other != node);
    let drop = |from: Host, at: Host| Rule::Drop { from, at };
    match fault {
        Fault::Partition(one, other) => {
            let pairs = one.iter().flat_map(|a| other.iter().map(move |b| (*a, *b)));
            pairs.flat_map(|(a, b)| [drop(a, b), drop(b, a)]).collect()
        }
        Fault::Bridge(one, other) => {
            let (one, other) = (Host::Node(*one), Host::Node(*other));
            vec![drop(one, other), drop(other, one)]
        }
        Fault::OneWayOut(node) => others(*node)
            .map(|other| drop(Host::Node(*node), Host::Node(other)))
            .collect(),
        Fault::OneWayIn(node) => others(*node)
            .map(|other| drop(Host::Node(other), Host::Node(*node)))
            .collect(),
        Fault::Flaky(percent) => nodes
            .iter()
            .flat_map(|one| {
                others(*one).map(|other| Rule::LosePackets {
                    from: Host::Node(*one),
                    at: Host::Node(other),
                    percent: *percent,
                })
            })
            .collect(),
        Fault::LowBandwidth(node, kilobits) => vec![Rule::LimitBandwidth {
            host: Host::Node(*node),
            kilobits: *kilobits,
        }],
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_cuts_both_directions_and_one_way_out_cuts_one() {
        let (one, two, router) = (Host::Node(1), Host::Node(2), Host::Router);
        let cut = rules(&Fault::Partition(vec![one], vec![two, router]), &[1, 2, 3]);
        assert_eq!(cut.len(), 4);
        assert!(cut.contains(&Rule::Drop { from: router, at: one }));
        let one_way = rules(&Fault::OneWayOut(1), &[1, 2, 3]);
        assert!(
            one_way
                .iter()
                .all(|rule| matches!(rule, Rule::Drop { from, .. } if *from == one)),
            "{one_way:?}"
        );
        assert_eq!(rules(&Fault::Flaky(30), &[1, 2, 3]).len(), 6);
    }
}
