//! The cluster as the leader of the meta group sees it: the shard map with the last reports. The planner gets it as an
//! [`Observation`], and operators as a [`proto::DescribeReply`].

use std::collections::BTreeMap;
use std::time::Duration;

use rotunda_placement::{Leader, Node, Observation, OpenJob, Plan, Report, Shard, Status};
use rotunda_protocol::proto::placement::{self as proto, LedShard, NodeReport, Step};
use tokio::time::Instant;

use super::wire;
use crate::meta::jobs::{Job, JobOutcome, JobState};
use crate::meta::map::MetaState;

/// The speed that estimates assume for copies without a limit, in bytes a second.
const UNLIMITED_RATE: u64 = 100_000_000;

/// The ages of the times at which the shards' last jobs ended, for the rests after them. A leader compares each time
/// with its time of day once, and continues on the monotonic clock. So a jump of the clock does not change a rest, and a
/// time that a wrong clock has written delays a shard by at most one rest.
#[derive(Default)]
pub(super) struct JobAges {
    /// For each time in the map, its age when it was first seen, and when that was.
    first_seen: BTreeMap<i64, (Duration, Instant)>,
}

/// See the module.
pub(super) struct View<'a> {
    pub(super) map: &'a MetaState,
    reports: &'a BTreeMap<u32, NodeReport>,
    /// The leader's node and its report, by shard.
    leaders: BTreeMap<u64, (u32, &'a LedShard)>,
    /// The time of day, in milliseconds since 1970.
    pub(super) now: i64,
}

impl<'a> View<'a> {
    pub(super) fn new(map: &'a MetaState, reports: &'a BTreeMap<u32, NodeReport>, now: i64) -> Self {
        let mut leaders: BTreeMap<u64, (u32, &LedShard)> = BTreeMap::new();
        for (node, report) in reports {
            for led in &report.led {
                // A deposed leader may not know it yet.
                if leaders.get(&led.shard).is_none_or(|(_, other)| other.term < led.term) {
                    leaders.insert(led.shard, (*node, led));
                }
            }
        }
        Self {
            map,
            reports,
            leaders,
            now,
        }
    }

    /// What the shard's leader has reported about an open job.
    pub(super) fn progress(&self, job: &Job) -> Option<&'a proto::Job> {
        let (_, led) = self.leaders.get(&job.shard)?;
        led.job.as_ref().filter(|reported| reported.id == job.id)
    }

    /// The node that leads a shard.
    pub(super) fn leader(&self, shard: u64) -> Option<u32> {
        self.leaders.get(&shard).map(|(node, _)| *node)
    }

    fn bytes(&self, shard: u64) -> u64 {
        self.leaders.get(&shard).map_or(0, |(_, led)| led.bytes)
    }

    /// The time since `at`. A time in the future is that of a clock that was wrong, and must not make anything wait until
    /// then: it counts by its distance too.
    pub(super) const fn since(&self, at: i64) -> Duration {
        Duration::from_millis(self.now.abs_diff(at))
    }

    pub(super) fn observation(&self, ages: &mut JobAges) -> Observation {
        let (map, placement) = (self.map, &self.map.placement);
        // Times that are no longer in the map are dropped with `known`.
        let (known, now) = (std::mem::take(&mut ages.first_seen), Instant::now());
        let mut age = |at: i64| {
            let (age, seen_at) = known.get(&at).copied().unwrap_or((self.since(at), now));
            ages.first_seen.insert(at, (age, seen_at));
            age + (now - seen_at)
        };
        let node = |id: &u32| {
            let place = placement.nodes.get(id).cloned().unwrap_or_default();
            let report = self.reports.get(id).map(|report| Report {
                may_lead: report.may_lead,
                processor_time: Duration::from_micros(report.processor_micros),
                disk_size: report.disk_size,
                disk_free: report.disk_free,
            });
            Node {
                region: place.region,
                zone: place.zone,
                capacity: place.capacity,
                leaving: place.leaving,
                report,
            }
        };
        let homes = map.homes();
        let mut shard = |id: u64| Shard {
            replicas: map.established_replicas(id).map(|(_, node)| node).collect(),
            wanted: map.wanted_replicas(id),
            founded_with: placement.founded_with().unwrap_or_else(|| map.wanted_replicas(id)),
            home: homes.get(&id).cloned(),
            job: placement.jobs.of_shard(id).map(|job| OpenJob {
                id: job.id,
                from: job.from(),
                to: job.to(),
                reason: job.reason,
                cancelling: job.state == JobState::Cancelling,
            }),
            since_move: placement.jobs.history(id).done_at.map(&mut age),
            since_cancel: placement.jobs.history(id).cancelled_at.map(&mut age),
            leader: self.leaders.get(&id).map(|(node, led)| Leader {
                node: *node,
                caught_up: led.caught_up.iter().copied().collect(),
                bytes: led.bytes,
                commands: led.commands,
            }),
        };
        Observation {
            settings: placement.settings,
            balance_once: placement.balance_once.is_some(),
            nodes: map.nodes.keys().map(|id| (*id, node(id))).collect(),
            shards: map.shards.keys().map(|id| (*id, shard(*id))).collect(),
            meta_voters: map.meta_voters(),
        }
    }

    /// The members, with their numbers of replicas and leaders.
    pub(super) fn nodes(&self, observation: &Observation, status: &Status) -> Vec<proto::Node> {
        let describe = |(id, node): (&u32, &Node)| proto::Node {
            id: *id,
            region: node.region.clone(),
            zone: node.zone.clone(),
            capacity: node.capacity,
            leaving: node.leaving,
            meta_voter: observation.meta_voters.contains(id),
            answers: node.report.is_some(),
            silent_seconds: status.silent.get(id).map_or(0, Duration::as_secs),
            replicas: 0,
            leaders: 0,
            load: status.loads.get(id).copied().unwrap_or(0.0),
        };
        let nodes = observation.nodes.iter().map(describe);
        let mut nodes: BTreeMap<u32, proto::Node> = nodes.map(|node| (node.id, node)).collect();
        for (_, at) in self.map.shards.values().flat_map(|shard| &shard.replicas) {
            nodes.entry(*at).and_modify(|node| node.replicas += 1);
        }
        for (at, _) in self.leaders.values() {
            nodes.entry(*at).and_modify(|node| node.leaders += 1);
        }
        nodes.into_values().collect()
    }

    pub(super) fn describe(&self, observation: &Observation, status: Status) -> proto::DescribeReply {
        let shard = |(id, shard): (&u64, &Shard)| proto::Shard {
            id: *id,
            nodes: shard.replicas.iter().copied().collect(),
            wanted: u32::try_from(shard.wanted).unwrap_or(u32::MAX),
            leader: self.leader(*id).unwrap_or(0),
            home: shard.home.clone().unwrap_or_default(),
            bytes: self.bytes(*id),
            on_sale: status.on_sale.contains(id),
            job: shard.job.map_or(0, |job| job.id),
        };
        let mut jobs: Vec<proto::Job> = self.map.placement.jobs.all().map(|job| self.job(job)).collect();
        jobs.sort_by_key(|job| job.id);
        proto::DescribeReply {
            version: self.map.version,
            settings: Some(wire::settings(observation.settings)),
            nodes: self.nodes(observation, &status),
            shards: observation.shards.iter().map(shard).collect(),
            jobs,
            balancing_once: observation.balance_once,
            warnings: status.warnings,
            now: self.now,
            ..proto::DescribeReply::default()
        }
    }

    fn job(&self, job: &Job) -> proto::Job {
        let reported = self.progress(job).cloned().unwrap_or_default();
        let (percent, copied, total) = match job.state {
            JobState::Ended(JobOutcome::Done) => (100, job.bytes, job.bytes),
            JobState::Ended(JobOutcome::Cancelled) => (0, job.bytes, job.bytes),
            JobState::Open | JobState::Cancelling => (reported.percent, reported.bytes_copied, reported.bytes_total),
        };
        // A job has ended only when the map says so.
        let step = match (job.state, reported.step()) {
            (JobState::Ended(JobOutcome::Done), _) => Step::Done,
            (JobState::Ended(JobOutcome::Cancelled), _) => Step::Cancelled,
            (_, Step::Done | Step::Switching) => Step::Switching,
            (JobState::Cancelling, _) | (_, Step::Cancelled) => Step::Cancelling,
            (JobState::Open, step) => step,
        };
        proto::Job {
            id: job.id,
            shard: job.shard,
            from: job.from().unwrap_or(0),
            to: job.to().unwrap_or(0),
            reason: wire::reason(job.reason),
            step: step.into(),
            percent,
            bytes_copied: copied,
            bytes_total: total,
            by: job.by.clone(),
            started_at: job.started_at,
            ended_at: job.ended_at,
        }
    }

    pub(super) fn balance_plan(&self, plan: Plan) -> proto::PlanBalanceReply {
        let replicas = plan.moves.iter().map(|planned| proto::PlannedMove {
            shard: planned.shard,
            from: planned.from.unwrap_or(0),
            to: planned.to.unwrap_or(0),
            bytes: planned.to.map_or(0, |_| self.bytes(planned.shard)),
            reason: wire::reason(planned.reason),
        });
        let replicas: Vec<proto::PlannedMove> = replicas.collect();
        let leaders = plan.transfers.iter().map(|planned| proto::PlannedMove {
            shard: planned.shard,
            from: planned.from,
            to: planned.to,
            bytes: 0,
            reason: wire::reason(planned.reason),
        });
        proto::PlanBalanceReply {
            busiest_before: plan.busiest_before,
            busiest_after: plan.busiest_after,
            seconds: self.seconds_to_copy(&replicas),
            replicas,
            leaders: leaders.collect(),
            paused: plan.paused.unwrap_or_default(),
            ..proto::PlanBalanceReply::default()
        }
    }

    /// A node sends one snapshot at a time and receives one, so the copies take as long as those of the busiest node.
    fn seconds_to_copy(&self, moves: &[proto::PlannedMove]) -> u64 {
        // Bytes by node, and by whether it sends them.
        let mut bytes: BTreeMap<(u32, bool), u64> = BTreeMap::new();
        for planned in moves {
            let sender = self.leader(planned.shard).unwrap_or(planned.from);
            *bytes.entry((sender, true)).or_default() += planned.bytes;
            *bytes.entry((planned.to, false)).or_default() += planned.bytes;
        }
        let rate = |node: u32| {
            self.reports
                .get(&node)
                .map(|report| report.snapshot_rate)
                .filter(|rate| *rate > 0)
        };
        let seconds = bytes
            .iter()
            .map(|((node, _), bytes)| bytes.div_ceil(rate(*node).unwrap_or(UNLIMITED_RATE)));
        seconds.max().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    //! The rest after a cancelled job when clocks are wrong.

    use rotunda_placement::{Move, Reason};

    use super::*;
    use crate::meta::command::MetaCommand;
    use crate::meta::jobs::JobEnd;
    use crate::meta::map::spread;
    use crate::meta::placement::{NodeDescription, PlacementCommand};

    const HOUR: i64 = 3_600_000;
    const CANCELLED_AT: i64 = 100 * HOUR;

    /// A map in which the job of shard 1 was cancelled at [`CANCELLED_AT`].
    fn map() -> MetaState {
        let nodes = (1..=4).map(|node| (node, format!("n{node}"))).collect();
        let shards = spread(&[1, 2, 3], 1, 3);
        let mut map = MetaState::default();
        map.apply(1, MetaCommand::Bootstrap { nodes, shards });
        let target = NodeDescription {
            node: 4,
            region: String::new(),
            zone: String::new(),
            capacity: 1,
        };
        let moves = vec![Move {
            shard: 1,
            from: Some(1),
            to: Some(4),
            reason: Reason::Repair,
        }];
        let ends = vec![JobEnd {
            id: 1,
            outcome: JobOutcome::Cancelled,
            bytes: 0,
        }];
        for command in [
            PlacementCommand::DescribeNodes(vec![target]),
            PlacementCommand::StartJobs {
                moves,
                by: String::new(),
                at: 0,
            },
            PlacementCommand::CancelJob(1),
            PlacementCommand::EndJobs { ends, at: CANCELLED_AT },
        ] {
            map.apply(map.version + 1, MetaCommand::Placement(command));
        }
        map
    }

    /// The seconds since the cancel for a leader whose time of day is `offset` milliseconds after it.
    fn since_cancel(ages: &mut JobAges, offset: i64) -> Option<u64> {
        let observation = View::new(&map(), &BTreeMap::new(), CANCELLED_AT + offset).observation(ages);
        observation.shards[&1].since_cancel.map(|time| time.as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn clock_jump_neither_ends_nor_extends_a_rest() {
        for jump in [HOUR, -20_000, -HOUR] {
            let mut ages = JobAges::default();
            assert_eq!(since_cancel(&mut ages, 1_000), Some(1));
            tokio::time::advance(Duration::from_secs(20)).await;
            assert_eq!(since_cancel(&mut ages, 21_000 + jump), Some(21), "{jump}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn cancel_in_the_future_of_a_new_leader_causes_no_rest_now_or_then() {
        let mut ages = JobAges::default();
        assert_eq!(since_cancel(&mut ages, -HOUR), Some(3_600));
        tokio::time::advance(Duration::from_secs(3_600)).await;
        assert_eq!(since_cancel(&mut ages, 0), Some(7_200));
    }
}
