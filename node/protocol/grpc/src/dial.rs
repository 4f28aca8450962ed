//! How the client connects to nodes. [`Tcp`] is for clusters without certificates, [`Secured`] for clusters with them.
//! The simulator supplies its own [`Dial`], so that all code above the connection, including streams and retries, is
//! the code that runs in production.

mod secured;

use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use tonic::body::Body;
use tonic::transport::Endpoint;
use tower::ServiceExt as _;
use tower::util::BoxCloneSyncService;

pub use self::secured::Secured;
use crate::{KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT};

/// Connect timeout. Nodes are near each other, so a slower one is treated as down.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// Why a call failed below gRPC: no connection could be opened, or it broke.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct LineError(#[source] Box<dyn std::error::Error + Send + Sync>);

impl LineError {
    /// Wraps the cause.
    pub fn because(cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self(cause.into())
    }
}

/// A channel to one node. It connects on first use and reconnects after a failure; clones share a connection.
pub type Line = BoxCloneSyncService<http::Request<Body>, http::Response<Body>, LineError>;

/// The address of a node is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{address:?} is not a node address such as http://127.0.0.1:7001: {detail}")]
pub struct BadAddress {
    /// The given address.
    pub address: String,
    /// What is wrong with it.
    pub detail: String,
}

/// The node to connect to, and its address.
#[derive(Clone, Copy, Debug)]
pub struct Callee<'a> {
    /// The address, such as `http://127.0.0.1:7001`.
    pub address: &'a str,
    /// The node that must answer there; `None` accepts any node of the cluster, for example at the addresses in a
    /// router's settings.
    pub node: Option<u32>,
}

impl<'a> Callee<'a> {
    /// Node `node` at `address`; any other node is refused.
    #[must_use]
    pub const fn node(node: u32, address: &'a str) -> Self {
        Self {
            address,
            node: Some(node),
        }
    }

    /// Any node of the cluster at `address`.
    #[must_use]
    pub const fn any(address: &'a str) -> Self {
        Self { address, node: None }
    }

    fn refuse(self, detail: impl ToString) -> BadAddress {
        BadAddress {
            address: self.address.to_owned(),
            detail: detail.to_string(),
        }
    }
}

/// Opens channels to nodes.
pub trait Dial: Debug + Send + Sync + 'static {
    /// Returns a channel to `callee` with a connection of its own. `window_bytes` is the flow-control window: that much
    /// of its replies may be in flight unread.
    ///
    /// # Errors
    /// If the address is invalid. Whether the right node answers there shows only when the channel is used.
    fn line(&self, callee: Callee<'_>, window_bytes: u32) -> Result<Line, BadAddress>;
}

/// Plain TCP, for clusters without certificates.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tcp;

impl Tcp {
    /// A shared instance, for use as a [`Dial`].
    #[must_use]
    pub fn shared() -> Arc<dyn Dial> {
        Arc::new(Self)
    }
}

impl Dial for Tcp {
    fn line(&self, callee: Callee<'_>, window_bytes: u32) -> Result<Line, BadAddress> {
        if callee.address.starts_with("https://") {
            return Err(callee.refuse("an https:// node needs a client certificate; set [tls] for this process"));
        }
        let channel = endpoint(callee, window_bytes)?.tcp_nodelay(true).connect_lazy();
        Ok(Line::new(channel.map_err(LineError::because)))
    }
}

/// The settings that all connections to nodes share, with or without TLS.
fn endpoint(callee: Callee<'_>, window_bytes: u32) -> Result<Endpoint, BadAddress> {
    let without_scheme = callee
        .address
        .split_once("://")
        .map_or(callee.address, |(_, without_scheme)| without_scheme);
    // tonic refuses https:// unless it does the TLS itself. Here `Secured` does it, below tonic.
    let endpoint = Endpoint::from_shared(format!("http://{without_scheme}")).map_err(|error| callee.refuse(error))?;
    Ok(endpoint
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
        .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(window_bytes)
        .initial_connection_window_size(window_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_invalid_address_is_refused_with_an_example() {
        assert!(Tcp.line(Callee::any("127.0.0.1:7001"), 1 << 20).is_ok());
        let refused = Tcp
            .line(Callee::any("http://no way"), 1 << 20)
            .expect_err("the address has a space");
        assert!(refused.to_string().contains("http://127.0.0.1:7001"), "{refused}");
        let refused = Tcp.line(Callee::node(1, "https://127.0.0.1:7001"), 1 << 20);
        assert!(
            refused
                .expect_err("TLS needs a certificate")
                .to_string()
                .contains("[tls]")
        );
    }
}
