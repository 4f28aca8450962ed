//! The part of the protocol that knows no booking, so that a change of the booking types does not compile it again.
//! `rotunda-raft` and `rotunda-telemetry` use it directly. `rotunda-protocol` re-exports all of it, so every public item
//! here belongs to the public client library.
//!
//! - [`proto`]: the code that prost and tonic generate from `proto/*.proto`.
//! - [`dial`]: how a process connects to nodes, with or without TLS.
//! - [`version`]: the formats that a binary can read, and the one that the cluster writes.
//! - [`trace_context`]: the trace that a call belongs to.
//! - [`timer`]: pooled timers, which are cheaper than creating one for each request.
//!
//! Domain types, their conversions and the cluster client are in `rotunda-protocol`.

pub mod dial;
pub mod proto;
pub mod timer;
pub mod trace_context;
pub mod version;

/// Largest gRPC message that either side accepts, in bytes. tonic's default of 4 MiB is too small for a frame that
/// holds a large import. Both sides set this limit for encoding and decoding.
pub const MAX_MESSAGE_BYTES: usize = 16 * 1024 * 1024;

/// Interval of HTTP/2 keep-alive pings. They detect a paused process: its sockets stay open, so only a missing reply
/// shows it.
pub const KEEP_ALIVE_INTERVAL: std::time::Duration = std::time::Duration::from_secs(1);

/// A connection is considered dead if a keep-alive ping is not answered within this time.
pub const KEEP_ALIVE_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(1);
