//! Invariant I1: no hold, no rebooking and no leg of an order (its booking at one venue) takes more places than a pool
//! has. A pool is a slot, the venue's building, or the guides of a product. Nor does it take places that are kept
//! from its channel or not released yet, or more of a good than its stock.
//!
//! The check runs after every hold, every hold of a leg and every rebooking, at its log index. Staff may lower a
//! capacity below the number of sold places. That is no violation, because it sells nothing; the next hold in that pool
//! must then be refused.

use rotunda_booking::command::Operation;

use super::Invariant;
use super::evidence::Evidence;
use super::leg_changes::LegChange;
use super::pools::Pools;
use super::verdict::{Entity, Finding, Verdict};

pub(super) struct Capacity;

impl Invariant for Capacity {
    fn id(&self) -> &'static str {
        "I1"
    }

    fn promise(&self) -> &'static str {
        "no pool is sold above its capacity"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        for (id, shard) in &evidence.shards {
            let mut pools = Pools::default();
            for step in &shard.steps {
                let leg = step.legs.iter().find_map(|change| match change {
                    LegChange::Held(view) | LegChange::Exchanged(view) => Some(&**view),
                    _ => None,
                });
                let (what, view) = match &step.command.operation {
                    Operation::Hold(_) | Operation::HoldWith(..) => ("holds", step.booking_after()),
                    Operation::Rebook { .. } => ("rebookings", step.booking_after()),
                    Operation::Order(_) => ("legs of orders", leg),
                    _ => ("", None),
                };
                let limited = view.filter(|view| pools.has_limits(view.id.venue));
                let beyond_limits = limited.map(|view| pools.beyond_limits(step, view));
                if limited.is_some() {
                    verdict.count("sales under limits", 1);
                }
                pools.follow(step);
                let Some(view) = view else { continue };
                verdict.count(what, 1);
                for text in pools
                    .above_capacity(view.id)
                    .into_iter()
                    .chain(beyond_limits.unwrap_or_default())
                {
                    let mut finding = Finding::new(format!("shard {id} at index {}: {text}", step.index))
                        .line(step.line)
                        .entry(*id, step.index);
                    for line in &view.lines {
                        finding = finding.about(Entity::Slot(view.id.venue, line.slot.clone()));
                    }
                    verdict.add(finding);
                }
            }
            verdict.count("log entries", shard.entries);
            // Slots that have no free place at the end of the log.
            verdict.count("slots full", pools.fullest().1);
        }
        verdict
    }
}
