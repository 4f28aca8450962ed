//! One call of `TransferSnapshot`: offers the snapshot, and sends the chunks that the receiver lacks. The other end is
//! [`crate::network::incoming`].

use std::convert::Infallible;
use std::time::Duration;

use bytes::Bytes;
use rotunda_grpc::proto::raft::snapshot_ack::State;
use rotunda_grpc::proto::raft::{SnapshotAck, SnapshotFrame, SnapshotOffer};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status, Streaming};

use super::chunks::PacedChunks;
use super::{KEEP_ALIVE, SendError};
use crate::network::transfers::Turn;
use crate::peer::Peer;

/// The call ends when the receiver is silent for this long: its process is paused, or its writes are stalled.
const RECEIVER_SILENCE: Duration = Duration::from_secs(10);

/// Maximum number of frames that are read and not yet passed to the connection. When reached, reading waits.
const FRAMES_AHEAD: usize = 2;

/// Maximum number of chunks that are not acknowledged. When reached, reading waits. Only their positions are kept, and
/// HTTP/2's flow control bounds their bytes.
const UNACKNOWLEDGED_CHUNKS: u64 = 64;

/// Returns the receiver's answer. Releases `turn` once the receiver has all chunks. Sets `has_advanced` if the transfer
/// has come further in this call.
pub(super) async fn send(
    peer: &Peer,
    offer: &SnapshotOffer,
    chunks: &mut PacedChunks<'_>,
    turn: &mut Option<Turn>,
    has_advanced: &mut bool,
) -> Result<Bytes, SendError> {
    let (feed, frames) = mpsc::channel(FRAMES_AHEAD);
    // The channel is empty.
    let _ = feed.try_send(SnapshotFrame {
        offer: Some(offer.clone()),
        ..SnapshotFrame::default()
    });
    let mut acks = match timeout(RECEIVER_SILENCE, peer.transfer_snapshot(ReceiverStream::new(frames))).await {
        Ok(Ok(acks)) => acks,
        Ok(Err(status)) if status.code() == Code::Unimplemented => return Err(SendError::Unsupported),
        Ok(Err(status)) => return Err(status.into()),
        Err(_elapsed) => return Err(SendError::Silent(RECEIVER_SILENCE)),
    };
    let mut ack = next_ack(&mut acks).await?;
    let resumed_at = ack.chunks;
    if !chunks.reader.rewind(resumed_at) {
        let reason = "the receiver no longer has its first chunks, as after a restart";
        return Err(SendError::Abandoned(reason.to_owned()));
    }
    if resumed_at > 0 {
        metrics::counter!(rotunda_metrics::node::SNAPSHOT_RESUMES.name).increment(1);
    }
    chunks.sender.report.set_waiting(false);
    let (latest, acknowledged) = watch::channel(ack.clone());
    let listen = async {
        loop {
            if ack.state() == State::Installed {
                return Ok(ack.body);
            }
            if ack.state() == State::Installing {
                *turn = None;
            }
            *has_advanced |= ack.chunks > resumed_at || ack.state() == State::Installing;
            latest.send_replace(ack);
            ack = next_ack(&mut acks).await?;
        }
    };
    tokio::select! {
        biased;
        answer = listen => answer,
        Err(error) = feed_chunks(chunks, &feed, acknowledged) => Err(error),
        never = keep_alive(&feed) => match never {},
    }
}

/// The next acknowledgement, unless the transfer cannot go on in this call.
async fn next_ack(acks: &mut Streaming<SnapshotAck>) -> Result<SnapshotAck, SendError> {
    let ack = timeout(RECEIVER_SILENCE, acks.message())
        .await
        .map_err(|_elapsed| SendError::Silent(RECEIVER_SILENCE))??
        .ok_or_else(|| Status::unavailable("the receiver ended the call"))?;
    match ack.state() {
        State::Receiving | State::Installing | State::Installed => Ok(ack),
        State::Busy => Err(SendError::Busy),
        State::Refused | State::Unspecified => Err(SendError::Abandoned(ack.reason)),
    }
}

/// Sends the remaining chunks. If the call ends first, the acknowledgements say why.
async fn feed_chunks(
    chunks: &mut PacedChunks<'_>,
    feed: &mpsc::Sender<SnapshotFrame>,
    mut acknowledged: watch::Receiver<SnapshotAck>,
) -> Result<(), SendError> {
    loop {
        let number = chunks.reader.chunks();
        let has_room = |ack: &SnapshotAck| number < ack.chunks.saturating_add(UNACKNOWLEDGED_CHUNKS);
        let fields = |ack: watch::Ref<'_, SnapshotAck>| (ack.chunks, ack.bytes_per_second);
        let Ok((written, receiver_rate)) = acknowledged.wait_for(has_room).await.map(fields) else {
            return Ok(());
        };
        chunks.reader.confirm(written);
        let Some(data) = chunks.next(receiver_rate).await? else {
            return Ok(());
        };
        let frame = SnapshotFrame {
            offer: None,
            data,
            number,
            last: chunks.reader.is_at_end(),
        };
        if feed.send(frame).await.is_err() {
            return Ok(());
        }
    }
}

async fn keep_alive(feed: &mpsc::Sender<SnapshotFrame>) -> Infallible {
    loop {
        sleep(KEEP_ALIVE).await;
        // If the channel is full, its frames show that the sender is alive.
        let _ = feed.try_send(SnapshotFrame::default());
    }
}
