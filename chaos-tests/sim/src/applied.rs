//! Records the log entries of a simulated cluster as the replicas apply them.
//!
//! Reading the logs at the end of the simulation would miss entries: replicas purge old ones, or stay down after damage
//! to their disks. A missing entry would look like lost data. Every acknowledged entry was applied by some replica
//! first, so it is recorded here.
//!
//! If replicas apply different entries at the same index, all of these entries are kept, so that invariant I8 reports
//! them.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use rotunda_history::lines::{Line, LogLine};
use rotunda_node::grpc::admin::audited;
use rotunda_node::meta::META_GROUP;
use rotunda_protocol::client::LogEntry;
use rotunda_raft_storage::AppliedHook;

/// By index: the entry that the first replica applied, then each different entry with the node that applied it.
type Log = BTreeMap<u64, (LogEntry, Vec<(u32, LogEntry)>)>;

/// The entries applied so far, by shard. Clones share the same data.
#[derive(Clone, Default)]
pub struct AppliedLogs(Arc<Mutex<BTreeMap<u64, Log>>>);

impl AppliedLogs {
    /// The hook that records what `node` applies. Pass it to the node's store each time that the store is opened.
    #[must_use]
    pub fn hook(&self, node: u32) -> AppliedHook {
        let logs = self.clone();
        Arc::new(move |group, entry| {
            // Histories have the logs of shards only, not that of the meta group, which manages the cluster itself.
            if group != META_GROUP {
                logs.record(node, group.0, audited(entry));
            }
        })
    }

    fn record(&self, node: u32, shard: u64, entry: LogEntry) {
        let mut logs = self.0.lock();
        let log = logs.entry(shard).or_default();
        let (first, others) = log.entry(entry.index).or_insert_with(|| (entry.clone(), Vec::new()));
        if *first != entry && others.iter().all(|(_, other)| *other != entry) {
            others.push((node, entry));
        }
    }

    /// The entries as lines of a history.
    #[must_use]
    pub fn lines(&self) -> Vec<Line> {
        let mut lines = Vec::new();
        for (shard, log) in &*self.0.lock() {
            for (first, others) in log.values() {
                lines.push(Line::Entry(LogLine::of_log(*shard, first)));
                lines.extend(others.iter().map(|(node, entry)| {
                    Line::Entry(LogLine {
                        node: Some(*node),
                        ..LogLine::of_log(*shard, entry)
                    })
                }));
            }
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    #[test]
    fn conflicting_entries_are_kept_with_the_node_that_applied_them() {
        let logs = AppliedLogs::default();
        let entry = |index, term| LogEntry {
            index,
            term,
            payload: bytes::Bytes::from_static(b"entry"),
        };
        for node in 1..=3 {
            logs.record(node, 1, entry(1, 1));
        }
        for (node, term) in [(1, 1), (2, 2), (3, 2)] {
            logs.record(node, 1, entry(2, term));
        }
        let recorded: Vec<_> = logs
            .lines()
            .into_iter()
            .map(|line| match line {
                Line::Entry(line) => (line.index, line.term, line.node),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(recorded, [(1, 1, None), (2, 1, None), (2, 2, Some(2))]);
    }
}
