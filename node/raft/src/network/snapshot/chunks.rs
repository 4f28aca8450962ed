//! The chunks of a snapshot at the allowed rate, with a report of the progress.

use std::time::Duration;

use bytes::Bytes;
use rotunda_raft_storage::SnapshotReader;
use tokio::time::{Instant, sleep_until};

use super::{SendError, SnapshotSender};

/// A transfer that was slower than its limit may catch up this much time. Without it, the time to read each chunk and
/// the lateness of each timer would lower the rate.
const MAX_BURST: Duration = Duration::from_millis(50);

/// See the module.
pub(super) struct PacedChunks<'a> {
    pub(super) reader: SnapshotReader,
    pub(super) sender: &'a SnapshotSender,
    is_throttled: bool,
    /// When the chunks so far have taken their time.
    due: Instant,
}

impl<'a> PacedChunks<'a> {
    pub(super) fn new(sender: &'a SnapshotSender, reader: SnapshotReader, is_throttled: bool) -> Self {
        Self {
            reader,
            sender,
            is_throttled,
            due: Instant::now(),
        }
    }

    /// Returns the next chunk once it may be sent; `None` after the last one. `receiver_rate` is the receiver's limit
    /// in bytes per second, or 0.
    pub(super) async fn next(&mut self, receiver_rate: u64) -> Result<Option<Bytes>, SendError> {
        self.reader.update_estimate().await?;
        let Some(chunk) = self.reader.next_chunk().await? else {
            return Ok(None);
        };
        let limits = [self.sender.transfers.bytes_per_second(), receiver_rate];
        let rate = limits.into_iter().filter(|rate| *rate > 0).min();
        if let Some(rate) = rate.filter(|_| self.is_throttled) {
            if self.sender.claim.is_purged() {
                return Err(SendError::Outrun);
            }
            let now = Instant::now();
            // The chunk takes its time before it is sent, so that a series of small snapshots keeps the rate too.
            self.due = self.due.max(now.checked_sub(MAX_BURST).unwrap_or(now))
                + Duration::from_nanos((chunk.len() as u64).saturating_mul(1_000_000_000) / rate);
            sleep_until(self.due).await;
        }
        metrics::counter!(rotunda_metrics::node::SNAPSHOT_SENT_BYTES.name).increment(chunk.len() as u64);
        let report = &self.sender.report;
        report.set_bytes(self.reader.bytes(), self.reader.total_bytes());
        Ok(Some(chunk))
    }
}
