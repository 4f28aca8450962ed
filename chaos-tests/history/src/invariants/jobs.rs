//! Invariant I22: every job ends within a minute of the last fault, or of its start if that is later, and its outcome is
//! true. When a job is done, its group has committed the new voters. The replica of a cancelled job never votes.

use std::collections::BTreeMap;

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::lines::Healing;
use crate::placement::{Event, Job, JobOutcome, Members, PlacementLine};

/// How long a job may be open while there is no fault.
const WITHIN_NS: u64 = 60_000_000_000;

pub(super) struct Jobs;

impl Invariant for Jobs {
    fn id(&self) -> &'static str {
        "I22"
    }

    fn promise(&self) -> &'static str {
        "every job ends, and its outcome is true"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        let saved = evidence.saved;
        let heals = saved.heals.iter().filter(|heal| heal.phase == Healing::Begin);
        let healed_ns = heals.map(|heal| heal.at_ns).max();
        let is_late = |opened: &PlacementLine, at_ns: u64| {
            healed_ns.is_some_and(|healed_ns| at_ns > healed_ns.max(opened.at_ns) + WITHIN_NS)
        };
        let mut members: BTreeMap<u64, &Members> = BTreeMap::new();
        let mut open: BTreeMap<u64, (&PlacementLine, &Job)> = BTreeMap::new();
        for line in &saved.placement {
            match &line.event {
                Event::Members(now) => _ = members.insert(now.group, now),
                Event::JobOpened(job) => {
                    verdict.count("jobs", 1);
                    if let Some((earlier, other)) = open.values().find(|(_, other)| other.shard == job.shard) {
                        let text = format!("shard {} has the open jobs {} and {}", job.shard, other.job, job.job);
                        verdict.add(Finding::new(text).line(line.line).line(earlier.line));
                    }
                    open.insert(job.job, (line, job));
                }
                Event::JobEnded { job, outcome } => {
                    let Some((opened, job)) = open.remove(job) else {
                        verdict.add(Finding::new(format!("job {job} ended, but was not open")).line(line.line));
                        continue;
                    };
                    let late = is_late(opened, line.at_ns).then_some("ended more than a minute after the last fault");
                    let untrue = untrue(job, *outcome, members.get(&job.shard).copied(), &saved.placement);
                    for what in late.into_iter().chain(untrue) {
                        let text = format!("job {} of shard {} {what}", job.job, job.shard);
                        verdict.add(Finding::new(text).line(line.line).line(opened.line));
                    }
                }
                _ => {}
            }
        }
        for (opened, job) in open.values() {
            if is_late(opened, saved.ended_ns()) {
                let text = format!("job {} of shard {} never ended", job.job, job.shard);
                verdict.add(Finding::new(text).line(opened.line));
            }
        }
        verdict
    }
}

/// Why the outcome of a job is not true, if it is not. `members` is the group's configuration at the job's end.
fn untrue(job: &Job, outcome: JobOutcome, members: Option<&Members>, lines: &[PlacementLine]) -> Option<&'static str> {
    let members = members?;
    let is_uniform = members.voters.len() == 1;
    let source_votes = job.from.map(|from| members.votes(from.replica));
    match outcome {
        JobOutcome::Done => {
            let has_switched = source_votes != Some(true) && job.to.is_none_or(|to| members.votes(to.replica));
            (!is_uniform || !has_switched).then_some("is done, but the group has not committed the new voters")
        }
        JobOutcome::Cancelled => {
            let votes = |line: &PlacementLine| match (&line.event, job.to) {
                (Event::Members(members), Some(to)) => members.group == to.group && members.votes(to.replica),
                _ => false,
            };
            let has_lost_source = job.to.is_none() && source_votes == Some(false);
            (has_lost_source || lines.iter().any(votes)).then_some("is cancelled, but the voters have changed")
        }
        JobOutcome::Overtaken => None,
    }
}
