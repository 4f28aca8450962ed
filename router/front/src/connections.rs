//! Accepts client connections up to a limit, detects the protocol of each, serves it, and closes it in a way that lets
//! requests in flight finish.

pub mod accept;
mod header_timer;
pub mod http2;
pub mod limit;
mod proxy_protocol;
mod write_deadline;
