//! Collects logs and state hashes while a cluster runs. At its end that would be too late for entries that all replicas
//! have purged, and for replicas that were deleted after a move.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rotunda_history::lines::{LogLine, StateHash};
use rotunda_history::reader::SavedHistory;
use rotunda_history::text::Digest;
use rotunda_protocol::client::{ClusterClient, LogEntry};
use tokio::sync::Mutex;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// How long a replica may take to return a page of its log, or its status.
const TIMEOUT: Duration = Duration::from_millis(500);

/// Interval between two reads of a [`RunningCollector`]. Replicas must keep more entries than they get in this time.
const INTERVAL: Duration = Duration::from_millis(250);

/// A [`RunningCollector`] reads the state hashes in one of this many rounds.
const ROUNDS_PER_HASH: usize = 4;

/// The logs and state hashes that were read so far.
#[derive(Debug, Default)]
pub struct LogCollector {
    /// The entries by shard and log index.
    logs: BTreeMap<u64, BTreeMap<u64, LogEntry>>,
    /// By shard: node, applied index, and the state hash at that index.
    hashes: BTreeMap<u64, BTreeSet<(u32, u64, [u8; 16])>>,
}

impl LogCollector {
    /// Reads the entries that are new since this was last called, from any replica that has them.
    pub async fn read(&mut self, client: &ClusterClient) {
        let map = client.map();
        for shard in map.shards() {
            let log = self.logs.entry(shard.id).or_default();
            for replica in &shard.replicas {
                loop {
                    let next = log.last_key_value().map_or(1, |(index, _)| index + 1);
                    let page = tokio::time::timeout(TIMEOUT, client.read_log(replica.node, shard.id, next)).await;
                    // A replica that does not respond is skipped until the next call.
                    let Ok(Ok(page)) = page else { break };
                    let before = log.len();
                    for entry in page {
                        if log.last_key_value().is_none_or(|(last, _)| *last + 1 == entry.index) {
                            log.insert(entry.index, entry);
                        }
                    }
                    if log.len() == before {
                        break;
                    }
                }
            }
        }
    }

    /// Reads the state hash of every replica that has applied something.
    async fn read_hashes(&mut self, client: &ClusterClient) {
        for (node, status) in client.node_status(Instant::now() + TIMEOUT).await {
            let replicas = status.iter().flat_map(|status| &status.replicas);
            for replica in replicas.filter(|replica| replica.applied > 0) {
                let hashes = self.hashes.entry(replica.shard).or_default();
                hashes.insert((node.id, replica.applied, replica.state_hash));
            }
        }
    }

    /// The collected logs.
    #[must_use]
    pub fn into_history(self) -> SavedHistory {
        let mut saved = SavedHistory::default();
        for (shard, log) in &self.logs {
            saved
                .entries
                .extend(log.values().map(|entry| LogLine::of_log(*shard, entry)));
        }
        saved
    }
}

/// A [`LogCollector`] that reads in the background until it is dropped.
#[derive(Debug)]
pub struct RunningCollector {
    collector: Arc<Mutex<LogCollector>>,
    task: JoinHandle<()>,
}

impl RunningCollector {
    /// Starts to read.
    #[must_use]
    pub fn start(client: ClusterClient) -> Self {
        let collector = Arc::new(Mutex::new(LogCollector::default()));
        let shared = Arc::clone(&collector);
        let task = tokio::spawn(async move {
            for round in 0_usize.. {
                let mut collector = shared.lock().await;
                collector.read(&client).await;
                if round.is_multiple_of(ROUNDS_PER_HASH) {
                    collector.read_hashes(&client).await;
                }
                drop(collector);
                tokio::time::sleep(INTERVAL).await;
            }
        });
        RunningCollector { collector, task }
    }

    /// The entries of a shard that were read so far, by index.
    pub(super) async fn log(&self, shard: u64) -> BTreeMap<u64, LogEntry> {
        let collector = self.collector.lock().await;
        collector.logs.get(&shard).cloned().unwrap_or_default()
    }

    /// The state hashes of a shard's replicas that were read so far.
    pub(super) async fn hashes(&self, shard: u64) -> Vec<StateHash> {
        let collector = self.collector.lock().await;
        let hashes = collector.hashes.get(&shard).into_iter().flatten();
        let line = |(node, index, hash): &(u32, u64, [u8; 16])| StateHash {
            line: 0,
            node: *node,
            shard,
            index: *index,
            hash: Digest(*hash),
        };
        hashes.map(line).collect()
    }
}

impl Drop for RunningCollector {
    fn drop(&mut self) {
        self.task.abort();
    }
}
