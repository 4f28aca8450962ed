//! Invariant I9 as a black box: is there any order of the operations on a slot that explains all responses and agrees
//! with real time? The Raft logs are not used, with one exception: the catalogues in them say how many places each slot
//! has.
//!
//! This is the algorithm of Wing and Gong with Lowe's cache: take any operation that may come next, apply the booking
//! rules, backtrack when no operation fits, and never visit the same set of completed operations with the same state
//! twice. Each slot is searched separately, because a history is linearizable if the operations on each single slot
//! are.
//!
//! Some events have no response: operations with an unknown outcome, and the expiry of a hold. They get a place in the
//! order only when another operation needs them, since a later place is always as good. The search has a limit of
//! steps; a slot that exceeds it is `undecided`.

mod history;
mod order;

use self::history::{Slots, partition};
use self::order::{OrderSearch, SearchResult};
use crate::invariants::Invariant;
use crate::invariants::evidence::Evidence;
use crate::invariants::verdict::{Finding, Verdict};

/// The black-box checker with its limits.
#[derive(Clone, Copy, Debug)]
pub struct Search {
    /// Maximum number of search steps for one slot.
    pub steps_per_slot: u64,
    /// Maximum number of search steps for all slots together.
    pub steps: u64,
}

impl Default for Search {
    fn default() -> Self {
        Search {
            steps_per_slot: 2_000_000,
            steps: 20_000_000,
        }
    }
}

impl Invariant for Search {
    fn id(&self) -> &'static str {
        "I9 black box"
    }

    fn promise(&self) -> &'static str {
        "every slot is linearizable, in some order"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let Slots { slots, left_out } = partition(evidence);
        // Slots whose capacity changed, or for which an unknown outcome hides how many persons a booking has.
        verdict.count("slots left out", left_out);
        let mut steps_left = self.steps;
        let (mut given_up, mut total) = (0, 0);
        for slot in slots {
            total += 1;
            let steps = self.steps_per_slot.min(steps_left);
            let operations = slot.operations.len() as u64;
            let order = OrderSearch::new(&slot);
            let (result, taken) = order.find(steps);
            steps_left -= taken;
            match result {
                SearchResult::Found => {
                    verdict.count("slots", 1);
                    verdict.count("operations", operations);
                }
                SearchResult::StepsExhausted => given_up += 1,
                SearchResult::None { blocked } => {
                    verdict.count("slots", 1);
                    let text = format!(
                        "no order of the operations explains the responses about slot {} of venue {}, which has {} places: after \
                         all operations that fit, none of these can come next",
                        slot.name, slot.venue, slot.capacity
                    );
                    let mut finding = Finding::new(text);
                    finding.lines = blocked;
                    verdict.add(finding);
                }
            }
            verdict.count("steps", taken);
        }
        if given_up > 0 {
            verdict.undecided.push(format!(
                "the search for {given_up} of {total} slots exceeded its limit of steps"
            ));
        }
        verdict
    }
}

#[cfg(test)]
#[path = "search/tests.rs"]
mod tests;
