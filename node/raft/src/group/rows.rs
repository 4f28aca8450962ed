//! Exports a group's rows, for backups. The leader first names a log index that covers everything acknowledged so far.
//! Any replica that has applied that index can then send its rows, in the same chunks as snapshots between nodes.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use rotunda_raft_storage::{Blocking, LogId};

use super::Group;
use crate::reads::ReadRefusal;

/// How long a replica may take to apply the requested index.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(20);

/// Interval between checks of the applied index.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The rows of a group at one index.
pub struct RowsAt {
    /// The last log entry whose effect the rows include.
    pub last: LogId,
    /// The state hash after that entry.
    pub state_hash: [u8; 16],
    /// The rows, in chunks. The last chunk contains the checksum of all. Until this stream is dropped, the store
    /// deletes nothing that is needed to read the rows. If the group stops, the stream ends with `NotFound`.
    pub chunks: BoxStream<'static, io::Result<Bytes>>,
}

impl Group {
    /// A log index that covers everything acknowledged before the call.
    ///
    /// # Errors
    /// When this replica does not lead, or cannot prove it in time.
    pub async fn read_point(&self) -> Result<u64, ReadRefusal> {
        self.reads.linearizable().await?;
        Ok(self.reader.applied_index().unwrap_or(0))
    }

    /// The rows, once this replica has applied `at_least`.
    ///
    /// # Errors
    /// `TimedOut` if it has not applied that entry in time, `NotFound` if it has applied nothing or the group has
    /// stopped, otherwise the store's error.
    pub async fn rows_at(&self, at_least: u64, blocking: Blocking) -> io::Result<RowsAt> {
        let caught_up = async {
            while self.reader.applied_index().is_none_or(|applied| applied < at_least) && !self.is_stopped() {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(CATCH_UP_TIMEOUT, caught_up).await.map_err(|_| {
            let applied = self.reader.applied_index().unwrap_or(0);
            io::Error::new(
                io::ErrorKind::TimedOut,
                format!("this replica is behind: it has applied entry {applied}, and {at_least} was requested"),
            )
        })?;
        if self.is_stopped() {
            return Err(stopped_error());
        }
        let reader = self.reader.clone();
        let view = blocking.run(move || reader.view()).await??;
        let last = *view
            .applied()
            .ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "nothing is applied here"))?;
        Ok(RowsAt {
            last,
            state_hash: view.state_hash(),
            chunks: until_stopped(view.into_snapshot(blocking).chunks(), self.stopped()),
        })
    }
}

/// Ends the chunks with an error when the group stops. Their view would keep the disk space of a deleted replica.
fn until_stopped(
    chunks: BoxStream<'static, io::Result<Bytes>>,
    stopped: impl Future<Output = ()> + Send + 'static,
) -> BoxStream<'static, io::Result<Bytes>> {
    let chunks = stream::try_unfold(chunks.take_until(Box::pin(stopped)), |mut chunks| async move {
        match chunks.next().await {
            Some(chunk) => Ok(Some((chunk?, chunks))),
            None if chunks.take_result().is_some() => Err(stopped_error()),
            None => Ok(None),
        }
    });
    chunks.boxed()
}

fn stopped_error() -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, "this replica was removed; try another one")
}
