//! Invariant I11: all replicas have the same state hash at the same applied index. This must also be the hash that
//! results when this program replays the log by the product's booking rules. Replies that a node has recorded must be
//! those of the replay.

use std::collections::BTreeMap;

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Entity, Finding, Verdict};
use crate::lines::StateHash as Line;

pub(super) struct StateHash;

impl Invariant for StateHash {
    fn id(&self) -> &'static str {
        "I11"
    }

    fn promise(&self) -> &'static str {
        "replicas have the same state at the same index"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let mut places: BTreeMap<(u64, u64), Vec<&Line>> = BTreeMap::new();
        for line in &evidence.saved.hashes {
            places.entry((line.shard, line.index)).or_default().push(line);
        }
        for ((shard, index), lines) in &places {
            let Some((first, others)) = lines.split_first() else {
                continue;
            };
            verdict.count("hashes", lines.len() as u64);
            for other in others.iter().filter(|other| other.hash != first.hash) {
                let text = format!(
                    "shard {shard} at index {index}: node {} has state {}, node {} has {}",
                    first.node, first.hash, other.node, other.hash
                );
                verdict.add(
                    Finding::new(text)
                        .line(first.line)
                        .line(other.line)
                        .about(Entity::Log(*shard, *index)),
                );
            }
            let replayed = evidence.shards.get(shard).map(|shard| &shard.replayed);
            let Some(hash) = replayed.and_then(|replayed| replayed.hashes.get(index)) else {
                continue;
            };
            verdict.count("compared with a replay", 1);
            for line in lines.iter().filter(|line| line.hash.0 != *hash) {
                let text = format!(
                    "shard {shard}: node {} reports state {} at index {index}, but the log gives {}",
                    line.node,
                    line.hash,
                    crate::text::Digest(*hash)
                );
                verdict.add(Finding::new(text).line(line.line).about(Entity::Log(*shard, *index)));
            }
        }
        for (id, shard) in &evidence.shards {
            for (index, text) in &shard.replayed.mismatches {
                let text = format!("shard {id} at index {index}: a node replied {text}");
                let about = Entity::Log(*id, *index);
                verdict.add(Finding::new(text).entry(*id, *index).about(about));
            }
            if let Some(failure) = &shard.replayed.failure {
                verdict.add(Finding::new(format!("shard {id}: the log cannot be applied {failure}")));
            }
        }
        verdict
    }
}
