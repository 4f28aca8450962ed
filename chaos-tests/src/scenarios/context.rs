//! The steps that scenarios consist of: inject and end faults, and wait until the cluster has sold something, elected a
//! leader or caught up. Every step waits for a condition, except [`ScenarioContext::keep_for`], for faults that have to
//! last.

use std::time::{Duration, Instant};

use rotunda_history::Recorder;

use super::fault::Fault;
use super::nemesis::Nemesis;
use super::run::Plan;
use crate::paid_orders::Crowd;
use crate::traffic::Offer;
use crate::wait::{self, TIMEOUT};

/// The running cluster of a scenario, with what was measured so far.
pub(super) struct ScenarioContext {
    pub(super) plan: Plan,
    pub(super) nemesis: Nemesis,
    pub(super) recorder: Recorder,
    /// The buyers of the scenario `paid-orders`.
    pub(super) buyers: Option<Crowd>,
    /// The slot that two of five holds are for. Its venue is the hot venue.
    pub(super) hot: Offer,
    /// Shard of the hot venue.
    pub(super) shard: u64,
    /// Number of the current cycle, from 0. A cycle is one repetition of the scenario's sequence of faults.
    pub(super) cycle: u32,
    /// Times from the beginning of a fault to the acknowledgement of the first hold that was requested after it.
    pub(super) failovers: Vec<Duration>,
    /// Further observations for the report.
    pub(super) remarks: Vec<String>,
    /// Demands of the scenario that were not met, although the run could continue.
    pub(super) problems: Vec<String>,
    /// When the last fault began.
    began: Instant,
}

impl ScenarioContext {
    pub(super) fn new(plan: Plan, nemesis: Nemesis, recorder: Recorder, hot: Offer, shard: u64) -> Self {
        ScenarioContext {
            plan,
            nemesis,
            recorder,
            buyers: None,
            hot,
            shard,
            cycle: 0,
            failovers: Vec::new(),
            remarks: Vec::new(),
            problems: Vec::new(),
            began: Instant::now(),
        }
    }

    /// Begins a fault. [`ScenarioContext::wait_for_next_booking`] measures from here.
    pub(super) async fn begin(&mut self, fault: Fault) -> Result<u64, String> {
        self.began = Instant::now();
        self.recorder.watch(&self.hot.venue, self.began);
        self.nemesis.begin(fault).await
    }

    /// Ends a fault.
    pub(super) async fn end(&mut self, id: u64) -> Result<(), String> {
        self.nemesis.end(id).await
    }

    /// Waits until the hot venue acknowledges a hold that was requested after the last fault began, and records the
    /// time since then.
    pub(super) async fn wait_for_next_booking(&mut self) -> Result<(), String> {
        let recorder = &self.recorder;
        let took = wait::try_until("a booking requested after the fault", TIMEOUT, async || {
            recorder.watched().ok_or_else(|| "none".to_owned())
        });
        let took = took.await?;
        self.failovers.push(took);
        Ok(())
    }

    /// Waits until the hot venue has acknowledged `more` further holds.
    pub(super) async fn wait_for_holds(&self, more: u64) -> Result<(), String> {
        let venue = Some(self.hot.venue.as_str());
        let before = self.recorder.sold(venue);
        wait::try_until(
            &format!("{more} more holds at {}", self.hot.venue),
            TIMEOUT,
            async || {
                let sold = self.recorder.sold(venue) - before;
                if sold >= more {
                    Ok(())
                } else {
                    Err(format!(
                        "{sold} so far, {} s after the last fault began",
                        self.began.elapsed().as_secs()
                    ))
                }
            },
        )
        .await
    }

    /// Waits until buyers have finished `more` further orders.
    pub(super) async fn wait_for_orders(&self, more: usize) -> Result<(), String> {
        self.buyers
            .as_ref()
            .ok_or("the run has no buyers")?
            .until_more_orders(more)
            .await
    }

    /// Lets the current faults last for a while.
    pub(super) async fn keep_for(&self, span: Duration) {
        tokio::time::sleep(span).await;
    }

    /// The leader of the hot venue's shard.
    pub(super) async fn leader(&mut self) -> Result<u32, String> {
        let shard = self.shard;
        let cluster = &self.nemesis.cluster;
        wait::try_until(&format!("a leader of shard {shard}"), TIMEOUT, async || {
            let replicas = cluster.replicas_of(shard).await;
            let leaders = replicas.into_iter().filter(|(_, replica)| replica.role == "leader");
            let newest = leaders.max_by_key(|(_, replica)| replica.term);
            newest
                .map(|(node, _)| node)
                .ok_or_else(|| "no node reports that it leads".to_owned())
        })
        .await
    }

    /// A node that does not lead the hot venue's shard.
    pub(super) async fn follower(&mut self) -> Result<u32, String> {
        let leader = self.leader().await?;
        let mut others = self.nemesis.cluster.nodes().into_iter().filter(|node| *node != leader);
        others.next().ok_or_else(|| "the cluster has only one node".to_owned())
    }

    /// Waits until a node is ready again and has almost all log entries of each of its shards.
    pub(super) async fn wait_until_caught_up(&mut self, node: u32) -> Result<(), String> {
        let cluster = &self.nemesis.cluster;
        wait::try_until(&format!("node {node} to catch up"), TIMEOUT, async || {
            cluster.is_caught_up(node).await
        })
        .await
    }

    /// Waits until all nodes have caught up.
    pub(super) async fn wait_until_all_caught_up(&mut self) -> Result<(), String> {
        for node in self.nemesis.cluster.nodes() {
            self.wait_until_caught_up(node).await?;
        }
        Ok(())
    }

    /// The number of snapshots that nodes have installed, according to their logs. Metrics would be lost with each kill.
    pub(super) fn snapshots_installed(&self) -> usize {
        let files = std::fs::read_dir(&self.plan.folder).into_iter().flatten().flatten();
        let logs = files.filter(|file| file.path().extension().is_some_and(|extension| extension == "log"));
        let texts = logs.filter_map(|log| std::fs::read_to_string(log.path()).ok());
        texts.map(|text| text.matches("installed a snapshot").count()).sum()
    }

    /// Waits until a node ends by itself because of the fault `by`.
    pub(super) async fn wait_for_exit(&mut self, node: u32, by: u64) -> Result<(), String> {
        let nemesis = &mut self.nemesis;
        wait::try_until(&format!("node {node} to end"), TIMEOUT, async || {
            if nemesis.reap().contains(&node) {
                Ok(())
            } else {
                Err("it is still running".to_owned())
            }
        })
        .await?;
        self.nemesis.mark_effective(by);
        Ok(())
    }
}
