//! A Rotunda node: it hosts replicas of shards and of the meta group, and serves routers and other nodes.
//!
//! Start with [`node`], which assembles a node from its parts. [`shards`] takes commands from gRPC streams into the
//! log, and [`meta`] maintains the shard map: which shard has which venues, and which nodes have its replicas.
//! [`placement`] moves replicas and leaders. `rotunda-raft` runs the Raft groups.
//! The booking rules are in `rotunda-inventory`; `rotunda-raft-storage` stores the log and the applied
//! state, as rows of RocksDB.

pub mod admin_http;
pub mod audit;
pub mod budget;
pub mod calendar;
pub mod clock;
pub mod cluster_events;
pub mod config;
pub mod context;
pub mod expiry;
pub mod grpc;
pub mod joining;
pub mod leadership_control;
pub mod meta;
pub mod metrics;
mod mutant;
pub mod node;
mod overview;
pub mod placement;
pub mod program;
pub mod server;
pub mod shards;
