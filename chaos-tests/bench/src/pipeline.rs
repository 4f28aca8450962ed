//! Runs many clients of a closed loop in one task, with one gRPC stream to each node. A frame, the message on such a
//! stream, contains many commands or replies: when a frame of replies arrives, the next holds of the answered clients
//! leave in one frame for each node. Each hold is still a command of its own with its own idempotency key, and a client
//! sends it only after its previous hold was answered, so the cluster sees the same load as from one task per client.
//! The load generator needs only a fraction of the processor time, which matters because it shares the machine with the
//! measured processes.
//!
//! If a command is rejected (the node does not lead, or its queue is full) or the stream breaks, the client library
//! sends it again under its key and so finds out its outcome.

mod template;

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Instant;

use bytes::{Bytes, BytesMut};
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use parking_lot::Mutex;
use rotunda_booking::ids::CommandKey;
use rotunda_protocol::client::{ClusterClient, Frames};
use rotunda_protocol::dial::Dial;
use rotunda_protocol::frame::{self, FRAME_TARGET_BYTES, ReplyRecord};

use self::template::HoldTemplate;
use super::api_client::{DEADLINE, Response, response_from_library, response_from_node};
use super::inventory::{BenchError, Target};
use super::load::{Client, StepResult};
use super::receipts::Receipts;
use super::samples::{RequestKind, Samples};

/// Many clients that share one stream to each node.
pub struct Pipeline {
    cluster_client: ClusterClient,
    targets: Arc<[Target]>,
    /// An encoded hold for each target, in which only key and secret change.
    templates: Vec<HoldTemplate>,
    /// The pending hold of each client. A client's index is sent with its hold, and the reply repeats it.
    clients: Vec<PendingHold>,
    streams: BTreeMap<u32, NodeStream>,
    /// The last known leader of each shard.
    leaders: BTreeMap<u64, u32>,
    /// Holds that the client library finishes after a rejection or a broken stream.
    fallbacks: FuturesUnordered<BoxFuture<'static, (usize, Response)>>,
    /// False until the clients have sent their first holds, and again after [`Pipeline::drain`].
    started: bool,
    random: fastrand::Rng,
    /// What the cluster acknowledged to the clients.
    pub receipts: Receipts,
}

/// The stream to one node, with the commands that are not sent yet.
struct NodeStream {
    frames: Frames,
    outbox: BytesMut,
}

/// The hold that a client waits for.
#[derive(Clone, Copy)]
struct PendingHold {
    /// When the hold was sent.
    since: Instant,
    /// Position of the slot among the targets.
    target: usize,
    /// Copied from the target, which is no longer in the processor's caches when the answer arrives.
    shard: u64,
    places: u32,
    /// The node that has to answer; `None` if the client library handles the hold, or if none is pending.
    node: Option<u32>,
    key: CommandKey,
    secret: u64,
}

/// What a pipeline receives.
enum Event {
    /// A frame of replies from this node.
    Replies(u32, Bytes),
    /// The stream to this node has ended.
    Broken(u32),
    /// The client library has finished a client's hold.
    Resolved(usize, Response),
}

impl Pipeline {
    /// Opens a stream to each node of the shard map.
    ///
    /// # Errors
    /// If a node refuses the stream.
    pub async fn open(
        clients: usize,
        cluster_client: ClusterClient,
        dial: &dyn Dial,
        targets: Arc<[Target]>,
        random: fastrand::Rng,
    ) -> Result<Self, BenchError> {
        let ready = cluster_client.ready((Instant::now() + DEADLINE).into()).await;
        ready.map_err(|error| BenchError::new(error.to_string()))?;
        let map = cluster_client.map();
        let mut streams = BTreeMap::new();
        for node in map.nodes() {
            // At most one frame per client is queued, because a client has only one hold in flight.
            let frames = Frames::open(dial, node, clients).await;
            let stream = NodeStream {
                frames: frames.map_err(|error| BenchError::new(format!("no stream to node {}: {error}", node.id)))?,
                outbox: BytesMut::new(),
            };
            streams.insert(node.id, stream);
        }
        let nothing = PendingHold {
            since: Instant::now(),
            target: 0,
            shard: 0,
            places: 0,
            node: None,
            key: CommandKey([0; 16]),
            secret: 0,
        };
        let templates = targets.iter().map(HoldTemplate::of).collect::<Option<_>>();
        Ok(Pipeline {
            templates: templates
                .ok_or_else(|| BenchError::new("an encoded hold does not contain its key and secret".to_owned()))?,
            leaders: map
                .shards()
                .iter()
                .filter_map(|shard| Some((shard.id, shard.replicas.first()?.node)))
                .collect(),
            targets,
            clients: vec![nothing; clients],
            streams,
            cluster_client,
            fallbacks: FuturesUnordered::new(),
            started: false,
            random,
            receipts: Receipts::default(),
        })
    }

    /// Waits for all pending answers without sending new holds.
    pub async fn drain(&mut self, samples: &Mutex<Samples>) {
        while self.clients.iter().any(|pending| pending.node.is_some()) || !self.fallbacks.is_empty() {
            self.receive(samples).await;
        }
        self.started = false;
    }

    /// Sends the next hold of a client.
    fn send_hold(&mut self, client: usize) {
        let target = self.random.usize(0..self.targets.len());
        let key = u128::from(self.random.u64(..)) << 64 | u128::from(self.random.u64(..));
        let template = &mut self.templates[target];
        let shard = template.shard;
        let pending = &mut self.clients[client];
        *pending = PendingHold {
            since: Instant::now(),
            target,
            shard,
            places: template.places,
            node: None,
            key: CommandKey(key.to_be_bytes()),
            secret: self.random.u64(..),
        };
        let epoch = self.cluster_client.map().shard(shard).map_or(0, |shard| shard.epoch);
        let command = template.fill(pending.key, pending.secret);
        let leader = self.leaders.get(&shard).copied();
        if let Some((node, stream)) = leader.and_then(|node| Some((node, self.streams.get_mut(&node)?)))
            && frame::put_command(&mut stream.outbox, client as u64, shard, epoch, command).is_ok()
        {
            pending.node = Some(node);
            if stream.outbox.len() >= FRAME_TARGET_BYTES {
                stream.send();
            }
        } else {
            self.fall_back(client);
        }
    }

    /// Lets the client library finish a client's hold: it repeats the command under its key.
    fn fall_back(&mut self, client: usize) {
        let pending = &mut self.clients[client];
        pending.node = None;
        let command = template::command(&self.targets[pending.target], pending.key, pending.secret);
        let cluster_client = self.cluster_client.clone();
        let outcome = async move {
            let submitted = cluster_client
                .submit(&command, (Instant::now() + DEADLINE).into())
                .await;
            (client, response_from_library(submitted))
        };
        self.fallbacks.push(outcome.boxed());
    }

    /// Waits for the next event. Returns the clients that have their answer.
    async fn receive(&mut self, samples: &Mutex<Samples>) -> Vec<usize> {
        let mut answered = Vec::new();
        match poll_fn(|context| self.poll(context)).await {
            Event::Replies(node, records) => {
                let mut samples = samples.lock();
                for record in frame::replies(records) {
                    match record {
                        Ok(record) => answered.extend(self.handle_reply(node, record, &mut samples)),
                        Err(_) => self.broken(node),
                    }
                }
            }
            Event::Broken(node) => self.broken(node),
            Event::Resolved(client, answer) => {
                self.record_response(client, &answer, &mut samples.lock());
                answered.push(client);
            }
        }
        answered
    }

    /// Records the response to a client's hold.
    fn record_response(&mut self, client: usize, response: &Response, samples: &mut Samples) {
        let pending = &self.clients[client];
        samples.note(RequestKind::Hold, response.result, pending.since);
        self.receipts.record(
            RequestKind::Hold,
            response,
            response.booking,
            pending.target,
            pending.places,
        );
    }

    /// Handles a stream that has ended or sent invalid data.
    fn broken(&mut self, node: u32) {
        self.streams.remove(&node);
        // Any other node knows the new leader, or will soon, and names it in its rejection.
        if let Some(other) = self.streams.keys().next() {
            let led = self.leaders.values_mut().filter(|leader| **leader == node);
            led.for_each(|leader| *leader = *other);
        }
        for client in 0..self.clients.len() {
            if self.clients[client].node == Some(node) {
                self.fall_back(client);
            }
        }
    }

    /// Handles a node's reply. Returns the client if it has its answer; `None` if the command was rejected, or if the
    /// client does not wait for this node.
    fn handle_reply(&mut self, node: u32, record: ReplyRecord, samples: &mut Samples) -> Option<usize> {
        let client = usize::try_from(record.call).ok()?;
        let pending = self.clients.get(client).filter(|pending| pending.node == Some(node))?;
        let shard = pending.shard;
        match record.result {
            Ok(body) => {
                self.clients[client].node = None;
                self.record_response(client, &response_from_node(shard, &body), samples);
                Some(client)
            }
            Err(rejection) => {
                if let Some(leader) = rejection.leader_node {
                    self.leaders.insert(shard, leader);
                }
                self.fall_back(client);
                None
            }
        }
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<Event> {
        for (node, stream) in &mut self.streams {
            match stream.frames.poll_replies(context) {
                Poll::Ready(Some(records)) => return Poll::Ready(Event::Replies(*node, records)),
                Poll::Ready(None) => return Poll::Ready(Event::Broken(*node)),
                Poll::Pending => {}
            }
        }
        match self.fallbacks.poll_next_unpin(context) {
            Poll::Ready(Some((client, answer))) => Poll::Ready(Event::Resolved(client, answer)),
            // Without fallbacks the streams wake this task.
            Poll::Ready(None) | Poll::Pending => Poll::Pending,
        }
    }
}

impl NodeStream {
    fn send(&mut self) {
        if !self.outbox.is_empty() {
            // If sending fails the stream has ended, which the reading side notices.
            let _ = self.frames.send(self.outbox.split().freeze());
        }
    }
}

impl Client for Pipeline {
    /// Handles one frame of replies and sends the next holds of the answered clients.
    async fn step(&mut self, _: Instant, samples: &Mutex<Samples>) -> StepResult {
        let free = if self.started {
            self.receive(samples).await
        } else {
            self.started = true;
            (0..self.clients.len()).collect()
        };
        for client in free {
            self.send_hold(client);
        }
        self.streams.values_mut().for_each(NodeStream::send);
        StepResult::Continue
    }
}
