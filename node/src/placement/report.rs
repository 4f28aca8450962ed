//! A node's report to the leader of the meta group, about itself and the shards that it leads.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use rotunda_protocol::proto::placement::{Job, LedShard, NodeReport, Step};
use rotunda_raft::group::ChangeProgress;

use crate::config::Config;
use crate::context::NodeContext;
use crate::leadership_control::LeadershipControl;
use crate::meta::META_GROUP;
use crate::meta::controller::Meta;
use crate::meta::jobs::JobOutcome;
use crate::meta::wanted_members::wanted_members;
use crate::shards::{Shard, Shards};

/// The processor time of this process, divided by the cores that it may use.
#[must_use]
pub fn processor_time() -> Duration {
    let used = clock_gettime(ClockId::CLOCK_PROCESS_CPUTIME_ID).map_or(Duration::ZERO, Duration::from);
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    used / u32::try_from(cores).unwrap_or(u32::MAX)
}

/// Creates this node's reports.
pub(crate) struct Reporter {
    pub(crate) context: NodeContext,
    pub(crate) config: Config,
    pub(crate) meta: Arc<Meta>,
    pub(crate) shards: Shards,
    pub(crate) leadership_control: LeadershipControl,
    /// See [`processor_time`].
    pub(crate) processor_time: fn() -> Duration,
}

impl Reporter {
    /// Creates a report. Sizes are read from the disk, so this runs on a blocking thread.
    pub(crate) async fn report(self: &Arc<Self>) -> std::io::Result<NodeReport> {
        let reporter = Arc::clone(self);
        self.context.store.blocking().run(move || reporter.read()).await
    }

    fn read(&self) -> NodeReport {
        let Self { context, config, .. } = self;
        let (disk_size, disk_free) = context.store.disk_space().unwrap_or_default();
        let stored = context.store.descriptors();
        let is_stopping = context.stopping.load(Ordering::Acquire);
        let shards = self.shards.all();
        let led = shards
            .iter()
            .filter(|shard| shard.group.leadership.leads() && shard.group.has_leader());
        let memory_allows = context.budget.max_shards();
        NodeReport {
            node: context.node,
            region: config.region.clone(),
            zone: config.zone.clone(),
            // A capacity of 0 would mean that the node has never reported.
            capacity: config
                .max_shards
                .map_or(memory_allows, |most| most.min(memory_allows))
                .max(1),
            may_lead: !is_stopping && !self.leadership_control.is_draining() && context.wall.is_trusted(),
            processor_micros: u64::try_from((self.processor_time)().as_micros()).unwrap_or(u64::MAX),
            disk_size,
            disk_free,
            stored_shards: u32::try_from(stored.keys().filter(|group| **group != META_GROUP).count())
                .unwrap_or(u32::MAX),
            led: led.map(|shard| self.led_shard(shard)).collect(),
            snapshot_rate: config.snapshot_rate,
        }
    }

    fn led_shard(&self, shard: &Shard) -> LedShard {
        let group = &shard.group;
        let bytes = group.reader.approximate_bytes();
        LedShard {
            shard: group.id,
            term: group.leadership.term(),
            commands: shard.progress.commands(),
            bytes,
            caught_up: group.caught_up_voters().into_values().collect(),
            job: self.job_progress(shard, bytes),
        }
    }

    /// How far the open job of a shard with `bytes` bytes is.
    fn job_progress(&self, shard: &Shard, bytes: u64) -> Option<Job> {
        let group = &shard.group;
        let job = wanted_members(&self.meta.watch().borrow(), group.id).job?;
        let ChangeProgress {
            matched,
            last_log,
            has_switched,
        } = group.progress_of(&job);
        let snapshot = job.add.and_then(|add| self.context.transfers.progress(group.id, add));
        let (copied, total) = match (job.add, &snapshot) {
            (None, _) => (0, 0),
            (Some(_), Some(snapshot)) if snapshot.total > 0 => (snapshot.sent, snapshot.total),
            // The new replica gets the whole log instead of a snapshot. Count its share of the entries.
            (Some(_), _) => (share(bytes, matched.map_or(0, |index| index + 1), last_log + 1), bytes),
        };
        let is_waiting = snapshot.map_or(matched.is_none(), |snapshot| snapshot.waiting);
        let step = match self.meta.outcome_of(group.id, job.id) {
            Some(JobOutcome::Done) => Step::Done,
            Some(JobOutcome::Cancelled) => Step::Cancelled,
            None if has_switched => Step::Switching,
            None if job.cancelling => Step::Cancelling,
            None if job.add.is_none() => Step::Switching,
            None if is_waiting => Step::Waiting,
            None => Step::Copying,
        };
        let (percent, copied) = match step {
            Step::Switching | Step::Done => (100, total),
            _ => (share(100, copied, total).min(99), copied.min(total)),
        };
        Some(Job {
            id: job.id,
            step: step.into(),
            percent: u32::try_from(percent).unwrap_or(100),
            bytes_copied: copied,
            bytes_total: total,
            ..Job::default()
        })
    }
}

/// `whole` times `part / of`; 0 if `of` is 0.
fn share(whole: u64, part: u64, of: u64) -> u64 {
    let share = (u128::from(whole) * u128::from(part.min(of))).checked_div(u128::from(of));
    share.and_then(|share| u64::try_from(share).ok()).unwrap_or(0)
}
