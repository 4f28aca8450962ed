//! Three real replicas of one group, connected by a simulated network. The test here checks that a deposed leader
//! confirms no read, even when answers of its followers arrive late.

mod handover;
mod learner;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::future::pending;
use std::sync::atomic::AtomicU32;

use openraft::raft::AppendEntriesRequest;
use rotunda_raft_storage::{
    Identity, Machine, MachineError, Payload, StateTxn, StateView, Store, StoreConfig, TypeConfig,
};
use tokio::sync::Notify;
use tokio::time::sleep;

use super::*;
use crate::config::{Timing, raft_config};
use crate::group::tests::TestHost;
use crate::group::{Group, GroupContext};
use crate::heartbeat_timer::HeartbeatTimer;
use crate::wire;

/// A state machine that ignores its entries.
struct NoopMachine;

impl Machine for NoopMachine {
    fn load(&mut self, _: &StateView) -> Result<(), MachineError> {
        Ok(())
    }

    fn apply(&mut self, _: u64, _: &Bytes, _: &mut StateTxn<'_>, _: bool) -> Result<Bytes, MachineError> {
        Ok(Bytes::new())
    }

    fn state_hash(&self) -> [u8; 16] {
        [0; 16]
    }
}

const NODES: [(u64, u32); 3] = [(1, 1), (2, 2), (3, 3)];

#[derive(Clone, Default)]
struct TestCluster {
    nodes: Arc<Mutex<BTreeMap<u32, Arc<Group>>>>,
    /// The connections of each node to the others.
    lines: Arc<Mutex<BTreeMap<u32, Peers>>>,
    /// Pairs of nodes. Requests from the first to the second are lost, while answers to the second's requests arrive.
    lost: Arc<Mutex<BTreeSet<(u32, u32)>>>,
    /// The node that is disconnected; 0 for none.
    cut: Arc<AtomicU32>,
    /// Releases a node's answer to the last entries of the disconnected node. The index is the node's id, from 1.
    release: [Arc<Notify>; 4],
}

impl TestCluster {
    /// Delivers frames from one node to another, in order. After a node is disconnected, the next entries that it sends
    /// still arrive, but the answers to them wait until they are released. All other messages from and to it wait
    /// forever.
    async fn deliver(self, from: u32, to: Peer, mut sent: mpsc::Receiver<PeerFrame>) -> Infallible {
        while let Some(frame) = sent.recv().await {
            if self.cut.load(Ordering::SeqCst) == to.node {
                break;
            }
            // A node whose requests are lost must not receive a handover. Otherwise it would start an election, and its
            // later answers would depose the leader.
            let is_handover = frame.kind() == Kind::TransferLeader;
            let is_lost = |line| self.lost.lock().contains(&line);
            if is_lost((from, to.node)) || is_handover && is_lost((to.node, from)) {
                continue;
            }
            let rpc_handler = Arc::clone(&self.nodes.lock()[&to.node].rpc_handler);
            let kind = frame.kind();
            let has_entries = kind == Kind::Append
                && !wire::decode::<AppendEntriesRequest<TypeConfig>>(&frame.body)
                    .unwrap()
                    .entries
                    .is_empty();
            let answer = match kind {
                Kind::Append => rpc_handler.append(frame.body).await,
                Kind::Vote => rpc_handler.vote(frame.body).await,
                Kind::TransferLeader => rpc_handler.transfer_leader(frame.body).await,
                _ => rpc_handler.pre_vote(frame.body).await,
            };
            let is_last = has_entries && self.cut.load(Ordering::SeqCst) == from;
            if is_last {
                self.release[to.node as usize].notified().await;
            }
            if let Some(reply) = to.pending.lock().remove(&frame.call) {
                let _ = reply.send(Ok(answer.unwrap()));
            }
            if is_last {
                break;
            }
        }
        pending().await
    }

    fn peers(&self, node: u32) -> Peers {
        let caller = Caller {
            cluster: "test".to_owned(),
            node,
        };
        let dial = rotunda_grpc::dial::Tcp::shared();
        let peers = Peers::new(caller.clone(), dial.clone());
        for (_, other) in NODES.into_iter().filter(|(_, other)| *other != node) {
            let (sender, sent) = mpsc::channel(SEND_QUEUE_FRAMES);
            let peer = Peer {
                node: other,
                caller: caller.clone(),
                dial: dial.clone(),
                address: Arc::default(),
                sender: Arc::new(Mutex::new(Some(sender))),
                status: Arc::default(),
                pending: Pending::default(),
                next_call: Arc::default(),
                removed: Arc::default(),
            };
            tokio::spawn(self.clone().deliver(node, peer.clone(), sent));
            peers.peers.lock().insert(other, peer);
        }
        self.lines.lock().insert(node, peers.clone());
        peers
    }

    /// Returns once all replicas have applied entry `index`, and have answered everything that `leader` has sent.
    async fn wait_until_idle(&self, leader: &Group, index: u64) {
        let quiet = || {
            let groups = self.nodes.lock();
            let lines = self.lines.lock()[&(leader.replica as u32)].all();
            groups.values().all(|group| group.reader.applied_index() >= Some(index))
                && lines.iter().all(|line| line.pending.lock().is_empty())
        };
        while !quiet() {
            sleep(Duration::from_millis(1)).await;
        }
    }

    async fn start(&self, directory: &std::path::Path) {
        let timing = Timing {
            heartbeat_ms: 50,
            election_min_ms: 120,
            election_max_ms: 240,
        };
        let config = raft_config("test", &timing).unwrap();
        for (replica, node) in NODES {
            let identity = Identity {
                cluster: "test".to_owned(),
                node,
            };
            let context = GroupContext {
                store: Store::open(StoreConfig::new(directory.join(node.to_string()), identity)).unwrap(),
                peers: self.peers(node),
                budget: Arc::new(TestHost),
                wall: Arc::new(TestHost),
                checkpoints: crate::config::Checkpoints::default(),
                heartbeat_timer: HeartbeatTimer::start(&config),
                config: Arc::clone(&config),
                stopping: Arc::default(),
                transfers: crate::network::SnapshotTransfers::new(0),
            };
            let group = Group::start(&context, 5, replica, NODES.into(), Box::new(NoopMachine))
                .await
                .unwrap();
            self.nodes.lock().insert(node, group);
        }
    }

    /// Waits for a leader other than the replica `not`.
    async fn leader(&self, not: u64) -> Arc<Group> {
        loop {
            let groups: Vec<_> = self.nodes.lock().values().cloned().collect();
            let leader = groups
                .into_iter()
                .find(|group| group.replica != not && group.leadership.leads());
            match leader {
                Some(leader) => return leader,
                None => sleep(Duration::from_millis(1)).await,
            }
        }
    }
}

/// Writes an entry, and returns its index once it is acknowledged. A new leader refuses writes until a follower has
/// answered it.
async fn write(group: &Group) -> u64 {
    loop {
        match group.raft.client_write(Payload("any".into())).await {
            Ok(done) => return done.log_id.index,
            Err(_) => sleep(Duration::from_millis(1)).await,
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deposed_leader_confirms_no_read() {
    let (cluster, directory) = (TestCluster::default(), tempfile::tempdir().unwrap());
    cluster.start(directory.path()).await;
    let first = Arc::clone(&cluster.nodes.lock()[&1]);
    first.bootstrap(NODES.into()).await.unwrap();
    let old = cluster.leader(0).await;
    let written = write(&old).await;
    old.reads.linearizable().await.unwrap();
    assert!(old.reader.applied_index() >= Some(written));

    // The next entries are the last ones that the others receive from this leader.
    cluster.wait_until_idle(&old, written).await;
    cluster.cut.store(old.replica as u32, Ordering::SeqCst);
    let raft = old.raft.clone();
    tokio::spawn(async move { raft.client_write(Payload("never committed by its leader".into())).await });
    let new = cluster.leader(old.replica).await;
    let acknowledged = write(&new).await;
    let reads = old.reads.clone();
    let read = tokio::spawn(async move { reads.linearizable().await });
    // Release the answers to what the old leader sent before it was disconnected, but only after the read began. The
    // ids of the three replicas sum to 6, so the second follower has what is left.
    for follower in [new.replica, 6 - old.replica - new.replica] {
        sleep(Duration::from_millis(20)).await;
        cluster.release[follower as usize].notify_one();
    }
    let (read, applied) = (read.await.unwrap(), old.reader.applied_index());
    assert!(
        read.is_err() || applied >= Some(acknowledged),
        "the old leader confirmed a read at {applied:?}, and entry {acknowledged} was acknowledged before"
    );
}
