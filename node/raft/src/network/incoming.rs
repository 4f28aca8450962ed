//! Receives snapshots by `TransferSnapshot`. Each snapshot has a task that outlives its calls: it keeps the rows after
//! an interruption, and the answer after the installation, until the sender calls again or [`RESUME_WITHIN`] has
//! passed. A replica has at most one such task. When the task ends, rows that were not installed are deleted.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _};
use parking_lot::Mutex;
use rotunda_grpc::proto::raft::snapshot_ack::State;
use rotunda_grpc::proto::raft::{SnapshotAck, SnapshotFrame, SnapshotOffer};
use rotunda_metrics::node as names;
use rotunda_raft_storage::scope;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep, timeout};
use tonic::{Status, Streaming};

use super::snapshot::{KEEP_ALIVE, RESUME_WITHIN, TURN_GRACE};
use super::transfers::{Lane, SnapshotTransfers, Turn};
use crate::mutant::mutant;
use crate::rpc::{RaftRpcHandler, SnapshotSink};
use crate::stop_signal::StopSignal;

/// A call ends when no frame arrives for this long. On a slow link a chunk takes seconds.
const SENDER_SILENCE: Duration = Duration::from_secs(30);

/// How long an offer waits for a turn before it is answered with `Busy`. The sender holds its own turn meanwhile.
const TURN_WAIT: Duration = Duration::from_secs(1);

/// Maximum number of calls that wait for a snapshot's task, which is busy with a write. Further calls fail.
const WAITING_CALLS: usize = 1;

/// The snapshots that a node receives.
pub(crate) struct IncomingSnapshots {
    transfers: SnapshotTransfers,
    stop: StopSignal,
    /// By group and replica. Removing an entry ends its task.
    tasks: Mutex<BTreeMap<(u64, u64), TaskHandle>>,
}

struct TaskHandle {
    transfer: u64,
    term: u64,
    calls: mpsc::Sender<Call>,
}

/// One call of `TransferSnapshot`, after its offer. Dropping it ends the call.
struct Call {
    frames: Streaming<SnapshotFrame>,
    /// Each acknowledgement replaces the previous one, so a sender that does not read them blocks nothing.
    acks: watch::Sender<SnapshotAck>,
}

impl IncomingSnapshots {
    /// Creates the receiver of a node. `stop` ends all transfers.
    #[must_use]
    pub(crate) fn new(transfers: SnapshotTransfers, stop: StopSignal) -> Self {
        // Creates the counters, so that they read 0 before the first snapshot.
        count_received(0);
        for reason in ["disk", "damaged"] {
            count_refusals(reason, 0);
        }
        Self {
            transfers,
            stop,
            tasks: Mutex::default(),
        }
    }

    /// Begins or continues the snapshot that node `from` offers to the replica of `handler`. Returns the
    /// acknowledgements for the sender.
    ///
    /// # Errors
    /// If the replica receives the snapshot of a later leader, or is busy with earlier calls of this sender.
    pub(crate) fn receive(
        &self,
        from: String,
        offer: SnapshotOffer,
        frames: Streaming<SnapshotFrame>,
        handler: Arc<dyn RaftRpcHandler>,
    ) -> Result<BoxStream<'static, Result<SnapshotAck, Status>>, Status> {
        let (acks, latest) = watch::channel(SnapshotAck::default());
        let call = Call { frames, acks };
        let key = (offer.group, offer.to);
        let mut tasks = self.tasks.lock();
        tasks.retain(|_, task| !task.calls.is_closed());
        match tasks.get(&key) {
            // `mutant!` is a seeded bug that tests must find. It is `false` in every build but the simulator's.
            Some(task) if task.transfer == offer.transfer || mutant!(ResumeOfOtherSnapshot) => task
                .calls
                .try_send(call)
                .map_err(|_| Status::unavailable("the receiver is still writing an earlier chunk"))?,
            Some(task) if task.term > offer.term => {
                return Err(Status::failed_precondition("a later leader sends a snapshot"));
            }
            _ => {
                let (sender, calls) = mpsc::channel(WAITING_CALLS);
                let task = TaskHandle {
                    transfer: offer.transfer,
                    term: offer.term,
                    calls: sender,
                };
                tasks.insert(key, task);
                let reception = Reception {
                    transfers: self.transfers.clone(),
                    from,
                    offer,
                    calls,
                    turn: None,
                    chunks: 0,
                };
                let (group_stopped, stop) = (handler.stopped(), self.stop.clone());
                scope::spawn(async move {
                    tokio::select! {
                        biased;
                        () = group_stopped => {}
                        () = stop.stopped() => {}
                        _ = reception.run(call, handler) => {}
                    }
                });
            }
        }
        let acks = stream::unfold(latest, |mut latest| async move {
            latest.changed().await.ok()?;
            let ack = latest.borrow_and_update().clone();
            Some((Ok(ack), latest))
        });
        Ok(acks.boxed())
    }
}

/// Counts bytes of snapshots that were written.
pub(crate) fn count_received(bytes: usize) {
    metrics::counter!(names::SNAPSHOT_RECEIVED_BYTES.name).increment(bytes as u64);
}

fn count_refusals(reason: &'static str, count: u64) {
    metrics::counter!(names::SNAPSHOTS_REFUSED.name, "reason" => reason).increment(count);
}

/// Logs and counts that a snapshot from node `from` cannot be received.
pub(crate) fn report_refusal(group: u64, from: &str, error: &std::io::Error) {
    tracing::warn!(group, %from, %error, "refusing a snapshot");
    match error.kind() {
        ErrorKind::StorageFull => count_refusals("disk", 1),
        ErrorKind::InvalidData => count_refusals("damaged", 1),
        _ => {}
    }
}

/// Why a call no longer delivers chunks.
enum CallEnd {
    /// The last chunk is written.
    Complete,
    /// The sender has called again, before this node noticed that the connection broke.
    Replaced(Box<Call>),
    Broken,
    Silent,
}

/// The task of one snapshot. Its methods return `None` when the task ends.
struct Reception {
    transfers: SnapshotTransfers,
    from: String,
    offer: SnapshotOffer,
    /// Further calls for this snapshot. Closed when another snapshot has replaced it.
    calls: mpsc::Receiver<Call>,
    turn: Option<Turn>,
    /// Number of chunks that are written.
    chunks: u64,
}

impl Reception {
    async fn run(mut self, mut call: Call, handler: Arc<dyn RaftRpcHandler>) -> Option<()> {
        if !self.take_turn(&call).await {
            return None;
        }
        let begun = handler.begin_snapshot(self.offer.header.clone(), self.offer.stored_bytes);
        drop(handler);
        let mut sink = self.or_refuse(&call, begun.await)?;
        tracing::info!(group = self.offer.group, from = %self.from, "receiving a snapshot");
        loop {
            match self.write_chunks(&mut call, sink.as_mut()).await? {
                CallEnd::Complete => break,
                CallEnd::Replaced(next) => call = *next,
                end @ (CallEnd::Broken | CallEnd::Silent) => {
                    drop(call);
                    if matches!(end, CallEnd::Silent) {
                        self.turn = None;
                    }
                    call = self.wait_for_resume().await?;
                }
            }
        }
        let answer = self.install(&mut call, sink).await?;
        tracing::info!(group = self.offer.group, from = %self.from, "installed a snapshot");
        self.turn = None;
        // If the answer is lost, the sender calls again. It must not have to send everything again.
        loop {
            call.acks.send_replace(SnapshotAck {
                body: answer.clone(),
                ..self.ack(State::Installed)
            });
            drop(call);
            call = timeout(RESUME_WITHIN, self.calls.recv()).await.ok()??;
        }
    }

    fn ack(&self, state: State) -> SnapshotAck {
        SnapshotAck {
            state: state.into(),
            chunks: self.chunks,
            bytes_per_second: self.transfers.bytes_per_second(),
            ..SnapshotAck::default()
        }
    }

    /// Reports an error to the sender and in the log.
    fn or_refuse<T>(&self, call: &Call, result: std::io::Result<T>) -> Option<T> {
        let refuse = |error: &std::io::Error| {
            report_refusal(self.offer.group, &self.from, error);
            call.acks.send_replace(SnapshotAck {
                reason: error.to_string(),
                ..self.ack(State::Refused)
            });
        };
        result.inspect_err(refuse).ok()
    }

    /// Returns whether the snapshot has a turn. If not, answers the sender with `Busy`.
    async fn take_turn(&mut self, call: &Call) -> bool {
        if self.turn.is_none() {
            let lane = Lane::of(self.offer.group, self.offer.to_voter);
            self.turn = timeout(TURN_WAIT, self.transfers.incoming().take(lane)).await.ok();
        }
        if self.turn.is_none() {
            call.acks.send_replace(self.ack(State::Busy));
        }
        self.turn.is_some()
    }

    /// Writes the chunks of one call. No acknowledgement is sent during a write, so a stalled disk counts as silence.
    async fn write_chunks(&mut self, call: &mut Call, sink: &mut dyn SnapshotSink) -> Option<CallEnd> {
        let mut heard = Instant::now();
        loop {
            call.acks.send_replace(self.ack(State::Receiving));
            let frame = tokio::select! {
                biased;
                next = self.calls.recv() => return Some(CallEnd::Replaced(Box::new(next?))),
                frame = call.frames.message() => frame,
                () = sleep(KEEP_ALIVE) => match heard.elapsed() < SENDER_SILENCE {
                    true => continue,
                    false => return Some(CallEnd::Silent),
                },
            };
            let Ok(Some(frame)) = frame else {
                return Some(CallEnd::Broken);
            };
            if !frame.data.is_empty() {
                let written = match frame.number == self.chunks {
                    true => sink.push(frame.data).await,
                    false => Err(std::io::Error::new(
                        ErrorKind::InvalidData,
                        format!("chunk {} arrived instead of chunk {}", frame.number, self.chunks),
                    )),
                };
                self.or_refuse(call, written)?;
                self.chunks += 1;
                if frame.last {
                    return Some(CallEnd::Complete);
                }
            }
            heard = Instant::now();
        }
    }

    /// Waits until the sender calls again and the snapshot has a turn.
    async fn wait_for_resume(&mut self) -> Option<Call> {
        let interrupted = Instant::now();
        loop {
            let limit = if self.turn.is_some() { TURN_GRACE } else { RESUME_WITHIN };
            match tokio::time::timeout_at(interrupted + limit, self.calls.recv()).await {
                Ok(call) => {
                    let call = call?;
                    if self.take_turn(&call).await {
                        return Some(call);
                    }
                }
                Err(_elapsed) if self.turn.is_some() => self.turn = None,
                Err(_elapsed) => {
                    let (group, from) = (self.offer.group, &self.from);
                    tracing::info!(group, %from, "deleting an interrupted snapshot that was not resumed");
                    return None;
                }
            }
        }
    }

    /// Installs the snapshot, whether or not the sender stays connected, and returns the answer for it.
    async fn install(&mut self, call: &mut Call, sink: Box<dyn SnapshotSink>) -> Option<Bytes> {
        let mut installed = sink.finish();
        loop {
            call.acks.send_replace(self.ack(State::Installing));
            tokio::select! {
                biased;
                answer = &mut installed => return self.or_refuse(call, answer),
                Some(next) = self.calls.recv() => *call = next,
                () = sleep(KEEP_ALIVE) => {}
            }
        }
    }
}
