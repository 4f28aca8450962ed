//! Invariant I8: log indexes are unique, without gaps, and in the order of real time: a request that was sent after the
//! response to another request has a higher index than that one. All replicas have the same log.

use rotunda_booking::ids::CommandKey;
use rustc_hash::FxHashMap;

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Entity, Finding, Verdict};
use crate::lines::{LogDigest, Op, OpKind};

pub(super) struct LogOrder;

impl Invariant for LogOrder {
    fn id(&self) -> &'static str {
        "I8"
    }

    fn promise(&self) -> &'static str {
        "log indexes are unique and in real-time order"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        for (id, shard) in &evidence.shards {
            verdict.count("log entries", shard.entries);
            for (index, first, second) in &shard.conflicts {
                let text = format!("shard {id}: two different entries have the index {index}");
                verdict.add(
                    Finding::new(text)
                        .line(*first)
                        .line(*second)
                        .about(Entity::Log(*id, *index)),
                );
            }
            if let Some(gap) = shard.gap {
                verdict.add(Finding::new(format!("shard {id}: index {gap} is missing in the log")).entry(*id, gap));
            }
        }
        check_terms(evidence, &mut verdict);
        check_ends(evidence, &mut verdict);
        check_digests(evidence, &mut verdict);
        check_real_time(evidence, &mut verdict);
        verdict
    }
}

fn check_terms(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    let mut lines: Vec<_> = evidence.saved.entries.iter().collect();
    lines.sort_by_key(|line| (line.shard, line.index));
    for pair in lines.windows(2) {
        if pair[0].shard == pair[1].shard && pair[1].index > pair[0].index && pair[1].term < pair[0].term {
            let (shard, index) = (pair[1].shard, pair[1].index);
            let text = format!(
                "shard {shard}: the entry at index {index} has term {}, but the one before has term {}",
                pair[1].term, pair[0].term
            );
            verdict.add(
                Finding::new(text)
                    .line(pair[0].line)
                    .line(pair[1].line)
                    .entry(shard, index),
            );
        }
    }
}

/// An applied index must exist in the log. If the log ends before it, entries are lost, or the history was collected
/// incompletely.
fn check_ends(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    for hash in &evidence.saved.hashes {
        let Some(shard) = evidence.shards.get(&hash.shard) else {
            continue;
        };
        let last = shard.range.1;
        if hash.index > last {
            let text = format!(
                "shard {}: node {} has applied index {}, but the log ends at {last}",
                hash.shard, hash.node, hash.index
            );
            verdict.add(Finding::new(text).line(hash.line).about(Entity::Log(hash.shard, last)));
        }
    }
}

/// Compares the digests of the replicas' logs with the entries of the history.
fn check_digests(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    let mut entries: Vec<_> = evidence.saved.entries.iter().collect();
    entries.sort_by_key(|line| (line.shard, line.index));
    entries.dedup_by_key(|line| (line.shard, line.index));
    // Usually all replicas cover the same range, which is digested only once.
    let mut digests = FxHashMap::default();
    for log in &evidence.saved.logs {
        let from = entries.partition_point(|line| (line.shard, line.index) < (log.shard, log.first));
        let to = entries.partition_point(|line| (line.shard, line.index) <= (log.shard, log.last));
        let range = entries.get(from..to).unwrap_or_default();
        if range.len() as u64 != (log.last + 1).saturating_sub(log.first) {
            let (shard, first, last) = (log.shard, log.first, log.last);
            let text = format!("the history lacks entries of shard {shard} from {first} to {last}");
            if !verdict.undecided.contains(&text) {
                verdict.undecided.push(text);
            }
            continue;
        }
        verdict.count("replicas' logs", 1);
        let digest = digests.entry((log.shard, log.first, log.last)).or_insert_with(|| {
            let shown = range
                .iter()
                .map(|line| (line.index, line.term, line.payload.0.as_slice()));
            LogDigest::over(log.node, log.shard, shown).digest
        });
        if *digest != log.digest {
            let text = format!(
                "node {} has a different log of shard {} between {} and {}",
                log.node, log.shard, log.first, log.last
            );
            verdict.add(Finding::new(text).line(log.line));
        }
    }
}

/// Calls `check` for each operation with an index, in the order in which the requests were first sent. Passes the
/// highest index of the shard that any client had seen by then, with the operation that showed it.
pub(super) fn for_each_in_real_time_order<'a>(
    operations: &'a [Op],
    mut check: impl FnMut(&'a Op, Option<(u64, &'a Op)>),
) {
    // A retry counts as sent at the time of the first attempt. A request that was refused because its key belongs to
    // another request is no retry.
    let mut first_sent: FxHashMap<CommandKey, u64> = FxHashMap::default();
    let retry_key = |op: &Op| op.command_key().filter(|_| op.code() != "idempotency_key_reused");
    for op in operations {
        if let Some(key) = retry_key(op) {
            let first = first_sent.entry(key).or_insert(op.invoked_ns);
            *first = op.invoked_ns.min(*first);
        }
    }
    let sent_at = |op: &Op| {
        let first = retry_key(op).and_then(|key| first_sent.get(&key).copied());
        first.unwrap_or(op.invoked_ns)
    };
    let mut by_send_time: Vec<(u64, &Op)> = Vec::with_capacity(operations.len());
    by_send_time.extend(
        operations
            .iter()
            // Left out: replies to a buyer who placed an order again because the router died. They have the index of
            // the first attempt, which the history lacks.
            .filter(|op| op.index.is_some() && !(op.replayed && op.op == OpKind::Other))
            .map(|op| (sent_at(op), op)),
    );
    let mut by_return_time: Vec<&Op> = by_send_time.iter().map(|(_, op)| *op).collect();
    by_send_time.sort_by_key(|(at, op)| (*at, op.line));
    by_return_time.sort_by_key(|op| (op.returned_ns, op.line));
    let mut newest: FxHashMap<u64, (u64, &Op)> = FxHashMap::default();
    let mut next = 0;
    for (at, op) in by_send_time {
        while let Some(earlier) = by_return_time.get(next).filter(|earlier| earlier.returned_ns < at) {
            if let (Some(shard), Some(index)) = (earlier.shard, earlier.index) {
                let highest = newest.entry(shard).or_insert((index, earlier));
                if index > highest.0 {
                    *highest = (index, earlier);
                }
            }
            next += 1;
        }
        check(op, op.shard.and_then(|shard| newest.get(&shard).copied()));
    }
}

fn check_real_time(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    for_each_in_real_time_order(&evidence.saved.operations, |op, newest| {
        if op.op.is_read() {
            return;
        }
        verdict.count("answers in order", 1);
        let (Some((highest, earlier)), Some(shard), Some(index)) = (newest, op.shard, op.index) else {
            return;
        };
        if index <= highest {
            let text = format!(
                "{} of {} has the index {shard}:{index}, but was sent after {} of {} had returned {shard}:{highest}",
                op.op, op.client, earlier.op, earlier.client
            );
            verdict.add(
                Finding::new(text)
                    .line(earlier.line)
                    .line(op.line)
                    .entry(shard, index)
                    .key(op.command_key()),
            );
        }
    });
}
