//! The meta group: a Raft group that stores the state of the cluster itself. That is its nodes, the shard of each
//! venue, the replicas of each shard, tokens, quotas for all routers, and the cluster version, which determines the
//! formats that may be written.
//!
//! It is group 0 and works like a shard, with [`machine::MetaMachine`] as its state machine. All of its state together
//! is called the shard map. Every node has a replica of the group, and routers receive the map and its changes through
//! the gRPC method `WatchMap`. The node that leads the group proposes changes ([`controller`]).

pub mod command;
pub mod controller;
mod copy_on_write;
mod hosting;
pub mod jobs;
pub mod limits;
pub mod machine;
pub mod map;
pub mod members;
pub mod networks;
pub(crate) mod node_status;
pub mod node_versions;
pub mod placement;
pub mod regions;
pub mod relocate;
mod removal;
mod replica;
pub mod sessions;
pub mod token_names;
pub mod tokens;
pub mod version;
pub(crate) mod wanted_members;

use rotunda_raft_storage::GroupId;

/// The meta group's id. Shards count from 1.
pub const META_GROUP: GroupId = rotunda_raft::PRIORITY_GROUP;
