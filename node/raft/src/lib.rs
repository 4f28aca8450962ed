//! One Raft group and its transport. A node runs one [`group::Group`] for each replica of a shard, and one for the meta
//! group. This crate knows no booking: entries are bytes, and the state machine is a `Box<dyn Machine>`.
//!
//! Start with [`group`]. [`proposal`] writes to a group's log, and [`reads`] makes reads linearizable. [`peer`] sends
//! the messages of all groups to other nodes, and [`service`] receives them. `rotunda-raft-storage` stores the log and
//! the rows.
//!
//! openraft is instantiated once, here. A generic or `async fn` is compiled in the crate that uses it, so a public
//! function that calls openraft is neither: it returns a boxed future.

mod boxed_machine;
mod commit_lease;
pub mod config;
pub mod critical_task;
pub mod group;
pub mod heartbeat_timer;
mod leader_contact;
pub mod leadership;
mod mutant;
mod network;
pub mod peer;
pub mod peer_status;
pub mod proposal;
mod quorum;
pub mod reads;
pub mod rpc;
pub mod service;
pub mod stop_signal;
mod wire;

use rotunda_raft_storage::{StateMachine, TypeConfig};

use self::boxed_machine::BoxedMachine;
pub use self::network::{PRIORITY_GROUP, SnapshotTransfers, TransferProgress};

/// The openraft core of a group.
type Raft = openraft::Raft<TypeConfig, StateMachine<BoxedMachine>>;

/// The share of a node's memory for log entries in flight. It changes with the number of peers and shards.
pub trait PeerBudget: Send + Sync {
    /// Maximum bytes of log entries that one peer has sent and that are not yet in this node's log.
    fn bytes_per_peer(&self) -> usize;
    /// Maximum bytes of log entries that one group has sent to one peer and that are not yet answered.
    fn bytes_per_replication(&self) -> usize;
}

/// A node's time of day. Raft itself depends only on the monotonic clock.
pub trait Clock: Send + Sync {
    /// The machine's clock in milliseconds since 1970, which peers compare with theirs.
    fn system_ms(&self) -> i64;
    /// False while that clock is known to be wrong. A group that starts then leaves elections to the other replicas.
    fn is_trusted(&self) -> bool;
}
