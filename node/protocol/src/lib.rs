//! Everything that routers, nodes and tools share to talk to a Rotunda cluster: the wire format, the shard map, and the
//! cluster client.
//!
//! - [`proto`]: the code that prost and tonic generate from `grpc/proto/*.proto`. Outside this crate, only `node` and
//!   tests use it.
//! - [`frame`]: the fixed-layout records inside `CommandFrame` and `ReplyFrame`; one message carries many commands.
//! - [`shard_map`]: the domain type that maps venues to shards, and shards to the nodes with their replicas.
//! - [`region`]: the names of regions and zones.
//! - [`rejection`]: why a node did not accept a call, and so what the caller should do next.
//! - [`client`]: the cluster client. It finds the leader of a venue's shard and retries the same command until a
//!   deadline.
//! - [`dial`]: how the client connects to nodes, with or without TLS.
//! - [`token`], [`session`], [`limits`]: access tokens, sessions and quotas, which reach the routers with the shard map.
//! - [`ledger`]: the lines of a venue's ledger and their hash chain, for tools that verify them.
//! - [`version`]: the formats that a binary can read, and the one that the cluster writes.
//! - [`trace_context`]: the trace that a call belongs to.
//! - [`blank`]: the reply of a node that has no data yet.
//! - [`timer`]: pooled timers, which are cheaper than creating one for each request.
//!
//! The modules that know no booking are defined in `rotunda-grpc`, and re-exported here for users of the client.
//!
//! What a command means, and how it is encoded, is defined in `rotunda-booking`. This crate only transports commands
//! and their replies. The HTTP API is in `rotunda-router`.

pub mod blank;
pub mod client;
pub mod convert;
pub mod error;
pub mod frame;
pub mod ledger;
pub mod limits;
pub mod region;
pub mod rejection;
pub mod session;
pub mod shard_map;
pub mod token;

#[doc(inline)]
pub use rotunda_grpc::{
    KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT, MAX_MESSAGE_BYTES, dial, proto, timer, trace_context, version,
};

/// Former name of [`timer`].
#[deprecated(note = "renamed to `timer`")]
pub mod alarm {
    pub use crate::timer::{PooledTimer as Alarm, TimerPool as Alarms};
}
