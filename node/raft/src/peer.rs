//! One connection to one other node: a single bidirectional stream that carries the messages of every group.
//!
//! `Peers` has one [`Peer`] for each node. A peer's task connects, sends queued requests, and matches responses to
//! requests by number. When the stream ends, all pending requests fail immediately, so openraft learns quickly that the
//! node is gone.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use rotunda_grpc::MAX_MESSAGE_BYTES;
use rotunda_grpc::dial::{BadAddress, Callee, Dial, Line};
use rotunda_grpc::proto::raft::peer_frame::Kind;
use rotunda_grpc::proto::raft::raft_client::RaftClient;
use rotunda_grpc::proto::raft::{PeerFrame, SnapshotAck, SnapshotChunk, SnapshotFrame};
use rotunda_grpc::version::Formats;
use rotunda_raft_storage::scope;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;

use super::peer_status::{PeerStatus, short_reason};

/// Maximum number of frames that wait to be sent to one node. The bytes of frames with entries are also limited, by
/// their sender (`network`). When full, a call fails immediately and openraft backs off: a longer queue would not help
/// a peer that does not read its stream.
const SEND_QUEUE_FRAMES: usize = 2_048;

/// Pause before connecting again, if the last stream ended without an error. Each failure doubles it, up to
/// [`REDIAL_MAX`]. The actual pause is random, between half of that and all of it.
const REDIAL_MIN: Duration = Duration::from_millis(20);
/// Maximum pause before connecting again.
const REDIAL_MAX: Duration = Duration::from_millis(500);

/// Largest window that a node may announce when it calls another node. Without certificates, the called node
/// tells nodes from clients by it.
pub const MAX_NODE_WINDOW_BYTES: u32 = 128 << 10;

/// HTTP/2 window for responses. These are short, so some hundred of them can be unread.
const WINDOW_BYTES: u32 = MAX_NODE_WINDOW_BYTES;

/// Why a call had no answer. Its effect is unknown.
#[derive(Clone, Debug, thiserror::Error)]
pub enum PeerError {
    /// Not connected, or the stream broke.
    #[error("node {0} cannot be reached")]
    Unreachable(u32),
    /// The node answers, but does not have the group.
    #[error("node {node} has no such group: {detail}")]
    NoGroup {
        /// The node's id.
        node: u32,
        /// The node's message.
        detail: String,
    },
    /// The queue to the node is full.
    #[error("too much is queued for node {0}")]
    Busy(u32),
}

/// Requests that are not answered yet, by the number of the call.
type Pending = Arc<Mutex<BTreeMap<u64, oneshot::Sender<Result<Bytes, PeerError>>>>>;

/// The identity of the calling node. Other nodes refuse callers of another cluster.
#[derive(Clone, Debug)]
pub struct Caller {
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: u32,
}

/// Metadata key: the cluster's name. Like the two node ids, it lets a node check that the call is meant for it.
pub(crate) const CLUSTER_HEADER: &str = "rotunda-cluster";

/// Metadata key: the version of the caller's binary, with the formats that it reads.
pub(crate) const VERSION_HEADER: &str = "rotunda-version";
/// Metadata key: id of the calling node.
pub const FROM_HEADER: &str = "rotunda-from";
/// Metadata key: id of the called node.
pub(crate) const TO_HEADER: &str = "rotunda-to";

/// The connections to all other nodes.
#[derive(Clone)]
pub struct Peers {
    caller: Caller,
    dial: Arc<dyn Dial>,
    peers: Arc<Mutex<BTreeMap<u32, Peer>>>,
}

impl Peers {
    /// Creates an empty set of connections.
    #[must_use]
    pub fn new(caller: Caller, dial: Arc<dyn Dial>) -> Self {
        Self {
            caller,
            dial,
            peers: Arc::default(),
        }
    }

    /// Sets the address of a node. A changed address is used for the next connection.
    pub fn set_address(&self, node: u32, address: &str) {
        if node == self.caller.node {
            return;
        }
        let mut peers = self.peers.lock();
        match peers.get(&node) {
            Some(peer) => {
                let mut known = peer.address.lock();
                if *known != address {
                    address.clone_into(&mut known);
                }
            }
            None => {
                peers.insert(
                    node,
                    Peer::spawn(self.caller.clone(), Arc::clone(&self.dial), node, address.to_owned()),
                );
            }
        }
    }

    /// Ends the connections to all nodes but these. Calls to such a node fail immediately, also through a [`Peer`] that
    /// a caller still has, until [`Peers::set_address`] names the node again.
    pub fn retain(&self, nodes: &BTreeSet<u32>) {
        self.peers.lock().retain(|node, peer| {
            let is_kept = nodes.contains(node);
            if !is_kept {
                peer.removed.notify_one();
            }
            is_kept
        });
    }

    /// The connection to a node, if its address is known.
    #[must_use]
    pub fn get(&self, node: u32) -> Option<Peer> {
        self.peers.lock().get(&node).cloned()
    }

    /// All known nodes but this one.
    #[must_use]
    pub fn all(&self) -> Vec<Peer> {
        self.peers.lock().values().cloned().collect()
    }
}

/// The connection to one other node.
#[derive(Clone)]
pub struct Peer {
    node: u32,
    caller: Caller,
    dial: Arc<dyn Dial>,
    address: Arc<Mutex<String>>,
    /// `None` while there is no connection: calls then fail immediately.
    sender: Arc<Mutex<Option<mpsc::Sender<PeerFrame>>>>,
    status: Arc<Mutex<PeerStatus>>,
    pending: Pending,
    next_call: Arc<AtomicU64>,
    /// Ends the task that keeps the connection.
    removed: Arc<Notify>,
}

impl Peer {
    fn spawn(caller: Caller, dial: Arc<dyn Dial>, node: u32, address: String) -> Self {
        let peer = Self {
            node,
            caller,
            dial,
            address: Arc::new(Mutex::new(address)),
            sender: Arc::default(),
            status: Arc::default(),
            pending: Arc::default(),
            next_call: Arc::new(AtomicU64::new(1)),
            removed: Arc::default(),
        };
        scope::spawn(peer.clone().run());
        peer
    }

    /// The node's id.
    #[must_use]
    pub fn node(&self) -> u32 {
        self.node
    }

    /// Whether the node answers.
    #[must_use]
    pub fn status(&self) -> PeerStatus {
        self.status.lock().clone()
    }

    /// Queues a request immediately, so that requests of one caller keep their order. `to` is the replica of `group`
    /// that the request is for. Returns a receiver for the response.
    pub fn call(&self, group: u64, to: u64, kind: Kind, body: Bytes) -> oneshot::Receiver<Result<Bytes, PeerError>> {
        let (reply, receiver) = oneshot::channel();
        let Some(sender) = self.sender.lock().clone() else {
            let _ = reply.send(Err(PeerError::Unreachable(self.node)));
            return receiver;
        };
        let call = self.next_call.fetch_add(1, Ordering::Relaxed);
        self.pending.lock().insert(call, reply);
        let frame = PeerFrame {
            group,
            to,
            call,
            kind: kind.into(),
            body,
        };
        if let Err(refused) = sender.try_send(frame) {
            let error = match refused {
                mpsc::error::TrySendError::Full(_) => PeerError::Busy(self.node),
                mpsc::error::TrySendError::Closed(_) => PeerError::Unreachable(self.node),
            };
            if let Some(reply) = self.pending.lock().remove(&call) {
                let _ = reply.send(Err(error));
            }
        } else if sender.is_closed() {
            // The stream ended between the check and the send. Its clean-up may have run before our insert.
            self.fail_pending();
        }
        receiver
    }

    /// Sends a snapshot in a separate call, and returns the receiver's answer.
    ///
    /// # Errors
    /// When the node cannot be reached or refuses.
    pub async fn snapshot(&self, chunks: ReceiverStream<SnapshotChunk>) -> Result<Bytes, tonic::Status> {
        let mut client = self
            .client()
            .map_err(|error| tonic::Status::unavailable(error.to_string()))?;
        let request = self.with_identity(tonic::Request::new(chunks))?;
        Ok(client.snapshot(request).await?.into_inner().body)
    }

    /// Begins or continues a snapshot in a separate call, and returns the receiver's acknowledgements.
    ///
    /// # Errors
    /// When the node cannot be reached or refuses. An older version answers `Unimplemented`.
    pub async fn transfer_snapshot(
        &self,
        frames: ReceiverStream<SnapshotFrame>,
    ) -> Result<tonic::Streaming<SnapshotAck>, tonic::Status> {
        let mut client = self
            .client()
            .map_err(|error| tonic::Status::unavailable(error.to_string()))?;
        let request = self.with_identity(tonic::Request::new(frames))?;
        Ok(client.transfer_snapshot(request).await?.into_inner())
    }

    /// Creates a client with a connection of its own, which is opened at its first use.
    fn client(&self) -> Result<RaftClient<Line>, BadAddress> {
        let address = self.address.lock().clone();
        let client = RaftClient::new(self.dial.line(Callee::node(self.node, &address), WINDOW_BYTES)?);
        Ok(client
            .max_decoding_message_size(MAX_MESSAGE_BYTES)
            .max_encoding_message_size(MAX_MESSAGE_BYTES))
    }

    fn with_identity<T>(&self, mut request: tonic::Request<T>) -> Result<tonic::Request<T>, tonic::Status> {
        let cluster = self
            .caller
            .cluster
            .parse()
            .map_err(|_| tonic::Status::internal("cluster name is not ASCII"))?;
        let metadata = request.metadata_mut();
        metadata.insert(CLUSTER_HEADER, cluster);
        if let Ok(version) = Formats::OURS.stated_with(env!("CARGO_PKG_VERSION")).parse() {
            metadata.insert(VERSION_HEADER, version);
        }
        metadata.insert(FROM_HEADER, self.caller.node.into());
        metadata.insert(TO_HEADER, self.node.into());
        Ok(request)
    }

    /// Keeps a connection until the node is removed.
    async fn run(self) {
        tokio::select! {
            biased;
            () = self.removed.notified() => {}
            () = self.keep_connected() => {}
        }
        self.status.lock().mark_unreachable("the node was removed".to_owned());
        self.sender.lock().take();
        self.fail_pending();
    }

    /// Connects again whenever the stream ends. Never returns.
    async fn keep_connected(&self) {
        let mut wait = REDIAL_MIN;
        loop {
            match self.exchange().await {
                Ok(()) => {
                    self.status.lock().mark_unreachable("the node has stopped".to_owned());
                    wait = REDIAL_MIN;
                }
                Err(error) => {
                    self.status.lock().mark_unreachable(short_reason(&*error));
                    tracing::debug!(peer = self.node, %error, "the node cannot be reached");
                    wait = (wait * 2).min(REDIAL_MAX);
                }
            }
            self.sender.lock().take();
            self.fail_pending();
            tokio::time::sleep(wait.mul_f64(0.5 + fastrand::f64() / 2.0)).await;
        }
    }

    /// Connects, and transfers messages until the stream ends.
    async fn exchange(&self) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let mut client = self.client()?;
        let (sender, queued) = mpsc::channel(SEND_QUEUE_FRAMES);
        let request = self.with_identity(tonic::Request::new(ReceiverStream::new(queued)))?;
        let mut responses = client.exchange(request).await?.into_inner();
        *self.status.lock() = PeerStatus::Reachable;
        *self.sender.lock() = Some(sender);
        while let Some(frame) = responses.message().await? {
            let Some(reply) = self.pending.lock().remove(&frame.call) else {
                continue;
            };
            let result = if frame.kind() == Kind::Unavailable {
                Err(PeerError::NoGroup {
                    node: self.node,
                    detail: String::from_utf8_lossy(&frame.body).into_owned(),
                })
            } else {
                Ok(frame.body)
            };
            let _ = reply.send(result);
        }
        Ok(())
    }

    fn fail_pending(&self) {
        let pending = std::mem::take(&mut *self.pending.lock());
        for reply in pending.into_values() {
            let _ = reply.send(Err(PeerError::Unreachable(self.node)));
        }
    }
}

#[cfg(test)]
mod deposed;

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use rotunda_grpc::dial::Tcp;

    use super::*;

    /// Nodes of all versions rely on this metadata.
    #[tokio::test]
    async fn the_metadata_sent_to_peers_is_fixed() {
        let caller = Caller {
            cluster: "meridian".to_owned(),
            node: 1,
        };
        let peer = Peer::spawn(caller, Tcp::shared(), 2, "http://127.0.0.1:1".to_owned());
        let request = peer.with_identity(tonic::Request::new(())).unwrap();
        let mut metadata: Vec<(String, String)> = request
            .metadata()
            .iter()
            .filter_map(|pair| match pair {
                tonic::metadata::KeyAndValueRef::Ascii(key, value) => {
                    Some((key.to_string(), value.to_str().unwrap().to_owned()))
                }
                tonic::metadata::KeyAndValueRef::Binary(..) => None,
            })
            .collect();
        metadata.sort();
        let version = format!("{}+formats.3-8", env!("CARGO_PKG_VERSION"));
        let expected = [
            ("rotunda-cluster", "meridian"),
            ("rotunda-from", "1"),
            ("rotunda-to", "2"),
            ("rotunda-version", &version),
        ];
        let expected: Vec<(String, String)> = expected
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect();
        assert_eq!(metadata, expected);
    }
}
