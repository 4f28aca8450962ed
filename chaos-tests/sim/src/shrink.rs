//! Makes the plan of a failed simulation smaller as long as it still fails: fewer relays, commands of the operator,
//! interruptions, faults, visitors and steps, less time. What remains is needed for the failure, and runs quickly.
//!
//! This is delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002), over the
//! faults and the steps in turn. A plan can be cut anywhere, because the random choices of one fault or step do not
//! depend on the others.

use super::plan::{Plan, VisitorPlan};

/// The fewest steps that are removed at once. Each candidate is a whole simulation, so trying single steps would cost
/// too much.
const SMALLEST_PIECE: u64 = 4;

/// Runs candidate plans.
pub trait Trial {
    /// Position of the first candidate that fails as the original did. `None` if none does, or time has run out.
    fn first_that_fails(&mut self, candidates: &[Plan]) -> Option<usize>;

    /// The most steps that any visitor takes when `plan` is simulated. Later steps of the plan have no effect.
    fn steps_taken(&mut self, plan: &Plan) -> u64;
}

/// Returns the smallest failing plan that was found.
pub fn shrink(plan: Plan, trial: &mut impl Trial) -> Plan {
    let mut plan = plan;
    loop {
        let before = size(&plan);
        plan = shorten(plan, trial);
        plan = cut_relays(plan, trial);
        plan = cut(plan, trial, |plan| Some(&mut plan.elasticity.as_mut()?.interruptions));
        plan = cut(plan, trial, |plan| Some(&mut plan.faults));
        plan = cut(plan, trial, |plan| Some(&mut plan.elasticity.as_mut()?.changes));
        plan = cut_visitors(plan, trial);
        plan = cut_steps(plan, trial);
        if size(&plan) >= before {
            return plan;
        }
    }
}

/// What shrinking reduces: faults and changes, visitors, steps, time.
fn size(plan: &Plan) -> (usize, usize, u64, u64) {
    let steps = plan.visits.iter().flat_map(|visits| &visits.steps);
    let steps = steps.fold(0_u64, |sum, (from, to)| sum.saturating_add(to - from));
    let changes = plan.elasticity.as_ref();
    let changes = changes.map_or(0, |plan| plan.changes.len() + plan.interruptions.len());
    (plan.faults.len() + changes, plan.visits.len(), steps, plan.span_ms)
}

/// Ends the plan earlier: after half, three quarters or nine tenths of the time.
fn shorten(mut plan: Plan, trial: &mut impl Trial) -> Plan {
    loop {
        let ends = [plan.span_ms / 2, plan.span_ms / 4 * 3, plan.span_ms / 10 * 9];
        let candidates: Vec<Plan> = ends
            .into_iter()
            .filter(|end| *end < plan.span_ms && *end >= 1_000)
            .map(|end| Plan {
                span_ms: end,
                faults: plan.faults.iter().filter(|fault| fault.at_ms < end).copied().collect(),
                ..plan.clone()
            })
            .collect();
        let Some(found) = trial.first_that_fails(&candidates) else {
            return plan;
        };
        plan = candidates.into_iter().nth(found).unwrap_or(plan);
    }
}

/// Leaves as few relays as the failure needs.
fn cut_relays(plan: Plan, trial: &mut impl Trial) -> Plan {
    let candidates: Vec<Plan> = (0..plan.relays).map(|relays| Plan { relays, ..plan.clone() }).collect();
    if candidates.is_empty() {
        return plan;
    }
    let found = trial.first_that_fails(&candidates);
    found
        .and_then(|found| candidates.into_iter().nth(found))
        .unwrap_or(plan)
}

/// Removes items from a list of the plan, many at once first.
fn cut<T>(mut plan: Plan, trial: &mut impl Trial, list: fn(&mut Plan) -> Option<&mut Vec<T>>) -> Plan {
    let len = |plan: &mut Plan| list(plan).map_or(0, |items| items.len());
    let mut piece = len(&mut plan);
    while piece > 0 {
        let end = len(&mut plan);
        let without = |from: usize| {
            let mut candidate = plan.clone();
            list(&mut candidate)?.drain(from..end.min(from + piece));
            Some(candidate)
        };
        let candidates: Vec<Plan> = (0..end).step_by(piece).filter_map(without).collect();
        match trial.first_that_fails(&candidates) {
            Some(found) => {
                plan = candidates.into_iter().nth(found).unwrap_or(plan);
                piece = piece.min(len(&mut plan));
            }
            None => piece /= 2,
        }
    }
    plan
}

/// Removes visitors, one at a time.
fn cut_visitors(mut plan: Plan, trial: &mut impl Trial) -> Plan {
    loop {
        let candidates: Vec<Plan> = (0..plan.visits.len())
            .map(|gone| {
                let mut candidate = plan.clone();
                candidate.visits.remove(gone);
                candidate
            })
            .collect();
        let Some(found) = trial.first_that_fails(&candidates) else {
            return plan;
        };
        plan = candidates.into_iter().nth(found).unwrap_or(plan);
    }
}

/// Removes steps of each visitor, half of them at first.
fn cut_steps(mut plan: Plan, trial: &mut impl Trial) -> Plan {
    let end = trial.steps_taken(&plan);
    for visits in &mut plan.visits {
        // Removes the steps that no visitor reached. The run stays the same without them.
        visits.steps = clipped(&visits.steps, 0, end);
    }
    for number in 0..plan.visits.len() {
        let mut piece = end / 2;
        while piece >= SMALLEST_PIECE {
            let pieces = (0..end.div_ceil(piece)).map(|at| (at * piece, (at + 1) * piece));
            let candidates: Vec<Plan> = pieces
                .filter_map(|(from, to)| {
                    let visits = plan.visits.get(number)?;
                    let mut steps = clipped(&visits.steps, 0, from);
                    steps.extend(clipped(&visits.steps, to, end));
                    let mut candidate = plan.clone();
                    *candidate.visits.get_mut(number)? = VisitorPlan {
                        steps: joined(steps),
                        ..visits.clone()
                    };
                    (candidate != plan).then_some(candidate)
                })
                .collect();
            match trial.first_that_fails(&candidates) {
                Some(found) => plan = candidates.into_iter().nth(found).unwrap_or(plan),
                None => piece /= 2,
            }
        }
    }
    plan
}

/// The part of the ranges `steps` from `from` up to, but not including, `to`.
fn clipped(steps: &[(u64, u64)], from: u64, to: u64) -> Vec<(u64, u64)> {
    let clipped = steps.iter().map(|(start, end)| ((*start).max(from), (*end).min(to)));
    clipped.filter(|(start, end)| start < end).collect()
}

/// Joins adjacent ranges.
fn joined(steps: Vec<(u64, u64)>) -> Vec<(u64, u64)> {
    let mut joined: Vec<(u64, u64)> = Vec::new();
    for (from, to) in steps {
        match joined.last_mut() {
            Some((_, end)) if *end == from => *end = to,
            _ => joined.push((from, to)),
        }
    }
    joined
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use std::time::Duration;

    use rotunda_history::faults::{FAULT_KINDS, FaultKind};

    use super::*;

    /// A plan fails if visitor 2 takes step 77, a power loss is planned, and a fault is planned at `pause_ms`.
    struct KnownFailure {
        pause_ms: u64,
        tried: usize,
    }

    impl KnownFailure {
        fn fails(&self, plan: &Plan) -> bool {
            let steps = |visits: &VisitorPlan| visits.steps.iter().any(|(from, to)| (*from..*to).contains(&77));
            plan.visits.iter().any(|visits| visits.visitor == 2 && steps(visits))
                && plan.faults.iter().any(|fault| fault.kind == FaultKind::PowerLoss)
                && plan.faults.iter().any(|fault| fault.at_ms == self.pause_ms)
        }
    }

    impl Trial for KnownFailure {
        fn first_that_fails(&mut self, candidates: &[Plan]) -> Option<usize> {
            self.tried += candidates.len();
            candidates.iter().position(|plan| self.fails(plan))
        }

        fn steps_taken(&mut self, _: &Plan) -> u64 {
            1_000
        }
    }

    #[test]
    fn irrelevant_faults_and_steps_are_removed() {
        let plan = Plan::from_seed(3, Duration::from_secs(600), 3, 3, &FAULT_KINDS);
        assert!(plan.elasticity.as_ref().unwrap().changes.len() > 10);
        let mut pauses = plan.faults.iter().filter(|fault| fault.kind == FaultKind::Pause);
        let pause_ms = pauses.next_back().unwrap().at_ms;
        let mut trial = KnownFailure { pause_ms, tried: 0 };
        assert!(trial.fails(&plan), "the test's own plan");
        let small = shrink(plan, &mut trial);
        assert!(trial.fails(&small));
        assert_eq!(small.faults.len(), 2, "{:?}", small.faults);
        assert_eq!(small.visits.len(), 1);
        let changes = small.elasticity.as_ref().unwrap();
        assert_eq!((changes.changes.len(), changes.interruptions.len()), (0, 0));
        let steps: u64 = small.visits[0].steps.iter().map(|(from, to)| to - from).sum();
        assert!(steps <= 2 * SMALLEST_PIECE, "{:?}", small.visits);
        assert!(
            small.span_ms > pause_ms && small.span_ms < pause_ms * 3 / 2,
            "{}",
            small.span_ms
        );
        assert!(trial.tried < 500, "{} simulations", trial.tried);
    }
}
