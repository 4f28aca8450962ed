//! Invariant I12: after the last fault every shard serves again within 15 seconds, without help by an operator.
//!
//! The program that injects the faults records when all of them had ended, and when every shard had served a request.
//! The check compares the two times.

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::lines::{Healing as Reached, Phase};

/// Time limit in milliseconds, unless the header of the history has another one.
const WITHIN_MS: u64 = 15_000;

pub(super) struct Healing;

impl Invariant for Healing {
    fn id(&self) -> &'static str {
        "I12"
    }

    fn promise(&self) -> &'static str {
        "after the last fault the cluster heals by itself"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        let saved = evidence.saved;
        let within = saved.header.heal_within_ms.unwrap_or(WITHIN_MS);
        let mut heals: Vec<_> = saved.heals.iter().collect();
        heals.sort_by_key(|heal| (heal.at_ns, heal.line));
        if heals.is_empty() {
            verdict.not_covered.push("the run had no heal phase".to_owned());
        }
        for (position, begin) in heals.iter().enumerate() {
            if begin.phase != Reached::Begin {
                continue;
            }
            verdict.count("heal phases", 1);
            for fault in still_active(evidence, begin.at_ns) {
                let text = format!("{fault} was still active when the heal phase began, so healing cannot be judged");
                verdict.undecided.push(text);
            }
            let served = heals[position..].iter().find(|heal| heal.phase == Reached::Served);
            match served {
                None => {
                    verdict.add(Finding::new("the cluster never served again after its last fault").line(begin.line))
                }
                Some(served) => {
                    let took = (served.at_ns - begin.at_ns) / 1_000_000;
                    verdict.count("milliseconds to serve", took);
                    if took > within {
                        let text = format!("the cluster served {took} ms after its last fault, not within {within} ms");
                        verdict.add(Finding::new(text).line(begin.line).line(served.line));
                    }
                }
            }
        }
        verdict
    }
}

/// Faults that had begun by `at_ns` and ended later.
fn still_active(evidence: &Evidence<'_>, at_ns: u64) -> Vec<String> {
    let faults = &evidence.saved.faults;
    let ends = |id| {
        let mut ends = faults
            .iter()
            .filter(|fault| fault.id == id && fault.phase == Phase::End);
        ends.next().map(|end| end.at_ns)
    };
    let begun = faults
        .iter()
        .filter(|fault| fault.phase == Phase::Begin && fault.at_ns <= at_ns);
    let active = begun.filter(|fault| ends(fault.id).is_some_and(|end| end > at_ns));
    active
        .map(|fault| format!("{} of {}", fault.fault, fault.target))
        .collect()
}
