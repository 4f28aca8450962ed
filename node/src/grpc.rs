//! The node's gRPC services: bookings for routers, and administration of the cluster. `rotunda-raft` serves Raft.
//! [`authorization`] decides which caller may call which method. Protobuf types are converted to domain types here.
//! Behind this module, only the shard map and status reports still use generated types.

pub mod admin;
pub mod authorization;
mod backup;
pub mod booking;
pub mod change_streams;
pub mod connections;
pub mod joining;
mod members;
pub(crate) mod placement;
mod refused_connections;
pub mod routers;
mod sessions;
