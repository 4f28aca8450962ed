//! What a single observation cannot show: how long a state has lasted, rates and their averages, and recent transfers.
//! A new leader of the meta group begins with an empty history, so all waits begin again.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::spread::Risk;
use crate::{Observation, Survive, Transfer};

/// The most that the time between two steps counts. After a longer gap this process was paused and observed nothing.
const MAX_GAP: Duration = Duration::from_secs(4);
/// Rates are measured over at least this time, so that one batch of commands is no on-sale.
const SAMPLE: Duration = Duration::from_secs(2);
/// An on-sale lasts this long after the rate has fallen.
const ON_SALE_TAIL: Duration = Duration::from_secs(300);
/// A transfer counts as done for this long. If the old leader still leads then, the transfer has failed.
const TRANSFER_TIME: Duration = Duration::from_secs(3);
/// The wait after a failed transfer doubles up to this, because each attempt may stop the shard's writes.
const MAX_TRANSFER_BACKOFF: Duration = Duration::from_secs(300);
/// The processor time that a leader needs for a command, relative to a follower.
pub(crate) const LEADER_COST: f64 = 1.4;

/// All times in here are readings of `clock`.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// The observed time: it stands still during long gaps between steps.
    pub(crate) clock: Duration,
    pub(crate) nodes: BTreeMap<u32, NodeHistory>,
    pub(crate) shards: BTreeMap<u64, ShardHistory>,
    /// When a transfer was last seen to have succeeded.
    pub(crate) transferred_at: Option<Duration>,
    /// The caller's times of the last step and the last sample.
    last_step: Option<Duration>,
    last_sample: Option<Duration>,
}

#[derive(Debug, Default)]
pub(crate) struct NodeHistory {
    pub(crate) silent_since: Option<Duration>,
    pub(crate) may_lead_since: Option<Duration>,
    pub(crate) leaving_since: Option<Duration>,
    pub(crate) gave_leader_at: Option<Duration>,
    pub(crate) took_leader_at: Option<Duration>,
    /// The used share of its processors.
    pub(crate) processor: Average,
    /// Commands a second of its replicas during the same samples, those of leaders weighted by [`LEADER_COST`].
    pub(crate) work: Average,
    processor_time: Option<Duration>,
}

#[derive(Debug, Default)]
pub(crate) struct ShardHistory {
    /// Since when it has had fewer replicas than at the founding.
    pub(crate) short_since: Option<Duration>,
    pub(crate) leaderless_since: Option<Duration>,
    /// See `Group::risk_before_leave`, and the setting by which it was measured.
    pub(crate) risk_before_leave: Option<(Risk, Survive)>,
    /// The last size that a leader has reported.
    pub(crate) bytes: u64,
    /// Commands a second.
    pub(crate) rate: Average,
    pub(crate) attempt: Option<Attempt>,
    latest_rate: f64,
    on_sale_at: Option<Duration>,
    /// The leader at the last sample, and its count of commands.
    commands: Option<(u32, u64)>,
}

/// The last transfer of a shard's leadership.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub(crate) transfer: Transfer,
    pub(crate) at: Duration,
    /// Another node has been seen leading since.
    pub(crate) succeeded: bool,
    /// Failed attempts directly before this one.
    failures: u32,
}

/// The mean of all samples until they fill the window, and an exponential average from then on.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Average {
    pub(crate) value: f64,
    seconds: f64,
}

impl Average {
    fn add(&mut self, sample: f64, seconds: f64, window: f64) {
        self.seconds = (self.seconds + seconds).min(window).max(seconds);
        self.value += (sample - self.value) * seconds / self.seconds;
    }
}

impl Attempt {
    pub(crate) fn is_in_flight(&self, clock: Duration) -> bool {
        !self.succeeded && clock.saturating_sub(self.at) < TRANSFER_TIME
    }

    /// Whether the transfer is in flight, or has failed too recently for another attempt.
    pub(crate) fn blocks_retry(&self, clock: Duration) -> bool {
        let backoff = TRANSFER_TIME
            .saturating_mul(2 << self.failures.min(16))
            .min(MAX_TRANSFER_BACKOFF);
        !self.succeeded && clock.saturating_sub(self.at) < backoff
    }
}

/// Keeps in `since` the time from which `holds` has been true without interruption.
pub(crate) fn track(since: &mut Option<Duration>, holds: bool, clock: Duration) {
    *since = holds.then(|| since.unwrap_or(clock));
}

impl History {
    pub(crate) fn is_empty(&self) -> bool {
        self.last_step.is_none()
    }

    /// The observed time since `then`.
    pub(crate) fn since(&self, then: Option<Duration>) -> Option<Duration> {
        then.map(|then| self.clock.saturating_sub(then))
    }

    pub(crate) fn is_on_sale(&self, shard: &ShardHistory) -> bool {
        self.since(shard.on_sale_at).is_some_and(|time| time < ON_SALE_TAIL)
    }

    pub(crate) fn observe(&mut self, now: Duration, seen: &Observation) {
        let gap = self
            .last_step
            .replace(now)
            .map_or(Duration::ZERO, |last| now.saturating_sub(last));
        self.clock += gap.min(MAX_GAP);
        let clock = self.clock;

        self.nodes.retain(|id, _| seen.nodes.contains_key(id));
        for (id, node) in &seen.nodes {
            let past = self.nodes.entry(*id).or_default();
            track(&mut past.silent_since, node.report.is_none(), clock);
            track(
                &mut past.may_lead_since,
                node.report.is_some_and(|report| report.may_lead),
                clock,
            );
            track(&mut past.leaving_since, node.leaving, clock);
        }
        self.shards.retain(|id, _| seen.shards.contains_key(id));
        for (id, shard) in &seen.shards {
            let past = self.shards.entry(*id).or_default();
            track(&mut past.short_since, shard.replicas.len() < shard.founded_with, clock);
            track(&mut past.leaderless_since, shard.leader.is_none(), clock);
            if seen.settings.on_sale_rate == 0 {
                past.on_sale_at = None;
            }
            let Some(leader) = &shard.leader else { continue };
            past.bytes = leader.bytes;
            if let Some(attempt) = &mut past.attempt
                && !attempt.succeeded
                && attempt.transfer.from != leader.node
            {
                attempt.succeeded = true;
                if attempt.transfer.to == leader.node {
                    self.transferred_at = Some(clock);
                }
            }
        }

        let elapsed = self.last_sample.map_or(SAMPLE, |last| now.saturating_sub(last));
        if elapsed >= SAMPLE {
            self.last_sample = Some(now);
            self.sample(elapsed.as_secs_f64(), seen);
        }
    }

    /// Turns counters into rates. A counter that is missing, has restarted or is another node's gives no sample.
    fn sample(&mut self, seconds: f64, seen: &Observation) {
        let window = f64::from(seen.settings.imbalance_seconds);
        let on_sale_rate = f64::from(seen.settings.on_sale_rate);
        let mut work = BTreeMap::<u32, f64>::new();
        // After `observe` both maps have the same keys.
        for (shard, past) in seen.shards.values().zip(self.shards.values_mut()) {
            let counted = shard.leader.as_ref().map(|leader| (leader.node, leader.commands));
            if let (Some((old_node, old)), Some((node, new))) = (past.commands, counted)
                && old_node == node
                && let Some(commands) = new.checked_sub(old)
            {
                past.latest_rate = commands as f64 / seconds;
                past.rate.add(past.latest_rate, seconds, window);
                if on_sale_rate > 0.0 && past.latest_rate >= on_sale_rate {
                    past.on_sale_at = Some(self.clock);
                }
            }
            past.commands = counted;
            for node in &shard.replicas {
                let leads = counted.is_some_and(|(leader, _)| leader == *node);
                *work.entry(*node).or_default() += past.latest_rate * if leads { LEADER_COST } else { 1.0 };
            }
        }
        for ((id, node), past) in seen.nodes.iter().zip(self.nodes.values_mut()) {
            let time = node.report.map(|report| report.processor_time);
            if let Some(used) = time
                .zip(past.processor_time)
                .and_then(|(new, old)| new.checked_sub(old))
            {
                past.processor
                    .add((used.as_secs_f64() / seconds).min(1.0), seconds, window);
                past.work.add(work.get(id).copied().unwrap_or(0.0), seconds, window);
            }
            past.processor_time = time;
        }
    }

    pub(crate) fn record(&mut self, transfer: Transfer) {
        let at = self.clock;
        self.nodes.entry(transfer.from).or_default().gave_leader_at = Some(at);
        self.nodes.entry(transfer.to).or_default().took_leader_at = Some(at);
        let attempt = &mut self.shards.entry(transfer.shard).or_default().attempt;
        let failures = attempt
            .filter(|last| !last.succeeded)
            .map_or(0, |last| last.failures.saturating_add(1));
        *attempt = Some(Attempt {
            transfer,
            at,
            succeeded: false,
            failures,
        });
    }
}
