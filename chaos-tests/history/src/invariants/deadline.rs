//! Invariant I5: no hold expires before its deadline in log time (the timestamps of the entries), and an expiry ends
//! all holds that are due, up to its limit.
//!
//! The log only has the number of expired holds. An expiry ends the holds with the earliest deadlines first, so the
//! number tells which ones they were.

use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::time::Timestamp;
use rustc_hash::FxHashMap;

use super::Invariant;
use super::evidence::{Evidence, Step};
use super::leg_changes::LegChange;
use super::verdict::{Finding, Verdict};

pub(super) struct Deadline;

impl Invariant for Deadline {
    fn id(&self) -> &'static str {
        "I5"
    }

    fn promise(&self) -> &'static str {
        "nothing expires before its deadline"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        for (id, shard) in &evidence.shards {
            let mut deadlines: FxHashMap<BookingId, Timestamp> = FxHashMap::default();
            for step in &shard.steps {
                check_step(*id, step, &mut deadlines, &mut verdict);
            }
        }
        verdict
    }
}

fn check_step(shard: u64, step: &Step, deadlines: &mut FxHashMap<BookingId, Timestamp>, verdict: &mut Verdict) {
    let found = |text: String| {
        Finding::new(format!("shard {shard} at index {}: {text}", step.index))
            .line(step.line)
            .entry(shard, step.index)
    };
    for change in &step.legs {
        match change {
            LegChange::Held(view) | LegChange::Extended(view) => {
                deadlines.insert(view.id, view.expires_at.unwrap_or(Timestamp(i64::MAX)))
            }
            change => deadlines.insert(change.booking(), Timestamp(i64::MAX)),
        };
    }
    match (&step.command.operation, step.effect()) {
        (Operation::Hold(_) | Operation::HoldWith(..) | Operation::Extend { .. }, Some(Outcome::Booking(view))) => {
            verdict.count("deadlines", 1);
            let deadline = view.expires_at.unwrap_or(Timestamp(i64::MAX));
            if deadline <= step.now {
                let text = format!(
                    "the hold {} had expired when it was created: its deadline is {deadline:?}, at {:?}",
                    view.id, step.now
                );
                verdict.add(found(text).booking(view.id));
            }
            deadlines.insert(view.id, deadline);
        }
        (Operation::Expire { limit }, Some(Outcome::Expired { count, more })) => {
            verdict.count("expiries", step.expired.len() as u64);
            for id in &step.expired {
                let deadline = deadlines.get(id).copied().unwrap_or(Timestamp(i64::MAX));
                if deadline > step.now {
                    let early = deadline.0 - step.now.0;
                    verdict.add(found(format!("booking {id} expired {early} ms before its deadline")).booking(*id));
                }
            }
            let due = step.due;
            // `more` says that further holds may be due. An expiry that reaches its limit knows that there are some.
            // One that stops earlier because it takes too long does not.
            let count_is_right = match more {
                true if count >= limit => due > *count,
                true => due >= *count,
                false => due == *count,
            };
            if !count_is_right {
                let mut finding = found(format!("{count} holds expired (more: {more}) where {due} were due"));
                for id in &step.expired {
                    finding = finding.booking(*id);
                }
                verdict.add(finding);
            }
        }
        _ => {}
    }
}
