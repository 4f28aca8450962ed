//! Invariant I13: a request that was rejected before it reached a log (by a rate limit, overload or validation) has no
//! effect: its key is in no log, unless another attempt under the same key reached the log.

use rotunda_booking::ids::CommandKey;
use rustc_hash::FxHashSet;

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::lines::{Op, OpOutcome};

pub(super) struct Rejected;

impl Invariant for Rejected {
    fn id(&self) -> &'static str {
        "I13"
    }

    fn promise(&self) -> &'static str {
        "rejected requests have no effect"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let rejected = |op: &&Op| op.outcome == OpOutcome::Fail && op.index.is_none() && !op.op.is_read();
        let operations = &evidence.saved.operations;
        let accepted_keys: FxHashSet<CommandKey> = operations
            .iter()
            .filter(|op| !rejected(op))
            .filter_map(Op::command_key)
            .collect();
        for op in operations.iter().filter(rejected) {
            let Some(key) = op.command_key() else { continue };
            verdict.count("rejected requests", 1);
            if accepted_keys.contains(&key) {
                continue;
            }
            if let Some((shard, step)) = evidence.first_step(op) {
                let by = op
                    .status
                    .map_or_else(|| op.code().to_owned(), |status| status.to_string());
                let name = op.key.clone().unwrap_or_else(|| key.to_string());
                let index = step.index;
                let text = format!("{name} was rejected with {by} but is in the log at {shard}:{index}");
                verdict.add(Finding::new(text).line(op.line).entry(shard, index).key(Some(key)));
            }
        }
        verdict
    }
}
