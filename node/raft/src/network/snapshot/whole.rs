//! Sends a snapshot in one call of `Snapshot`, to a node that runs a version without `TransferSnapshot`. Such a node
//! acknowledges nothing, and cannot resume.

use std::time::Duration;

use bytes::Bytes;
use rotunda_grpc::proto::raft::{SnapshotChunk, SnapshotOffer};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;

use super::SendError;
use super::chunks::PacedChunks;
use crate::network::transfers::Turn;
use crate::peer::Peer;

/// Maximum number of chunks that are read and not yet passed to the connection. When reached, reading waits.
const CHUNKS_AHEAD: usize = 2;

/// The call ends when the receiver accepts no chunk for this long. A dead or paused receiver breaks the connection long
/// before, by HTTP/2's keep-alive.
const STALLED: Duration = Duration::from_secs(120);

/// How long the receiver may take to write and load the snapshot after the last chunk. If the transfer itself took
/// longer than that, the receiver may take as long as the transfer.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(1_200);

/// Returns the receiver's answer. Releases `turn` after the last chunk.
pub(super) async fn send(
    peer: &Peer,
    offer: &SnapshotOffer,
    chunks: &mut PacedChunks<'_>,
    turn: Option<Turn>,
) -> Result<Bytes, SendError> {
    let (feed, stream) = mpsc::channel(CHUNKS_AHEAD);
    let started = Instant::now();
    chunks.sender.report.set_waiting(false);
    let until_failure = async {
        if let Err(error) = feed_chunks(offer, chunks, feed).await {
            return error;
        }
        drop(turn);
        let to_install = INSTALL_TIMEOUT.max(started.elapsed());
        sleep(to_install).await;
        SendError::Silent(to_install)
    };
    tokio::select! {
        biased;
        answer = peer.snapshot(ReceiverStream::new(stream)) => Ok(answer?),
        error = until_failure => Err(error),
    }
}

/// Sends the header and all chunks, unless the call ends first.
async fn feed_chunks(
    offer: &SnapshotOffer,
    chunks: &mut PacedChunks<'_>,
    feed: mpsc::Sender<SnapshotChunk>,
) -> Result<(), SendError> {
    let message = |header, data| SnapshotChunk {
        group: offer.group,
        to: offer.to,
        header,
        data,
    };
    let mut next = message(offer.header.clone(), Bytes::new());
    loop {
        match timeout(STALLED, feed.send(next)).await {
            Ok(Ok(())) => {}
            Ok(Err(_call_ended)) => return Ok(()),
            Err(_elapsed) => return Err(SendError::Silent(STALLED)),
        }
        chunks.reader.confirm(chunks.reader.chunks());
        match chunks.next(0).await? {
            Some(data) => next = message(Bytes::new(), data),
            None => return Ok(()),
        }
    }
}
