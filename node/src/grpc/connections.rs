//! Accepts gRPC connections and serves them. Each takes a place in the [`Budget`], since its unread bytes take memory.
//!
//! The place depends on who calls, so the caller is identified first: by the TLS handshake in a cluster with
//! certificates, and otherwise by its first bytes (`preface`). The place determines the HTTP/2 window. tonic sets one
//! window for a whole server, so there are two servers with the same routes.

mod preface;

use std::net::IpAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use rotunda_metrics::tls;
use rotunda_protocol::{KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT};
use rotunda_raft::stop_signal::StopSignal;
use rotunda_tls::identity::{Identity, Role};
use rotunda_tls::mutual::{HandshakeError, Trust};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::transport::server::{Connected, TcpIncoming};

use super::refused_connections;
use crate::budget::{Budget, CallerKind, ConnectionPlace, NARROW_WINDOW_BYTES, Window};

/// Maximum number of connections whose callers are being identified. Further ones wait in the listener's backlog.
const MAX_HANDSHAKES: usize = 256;

/// A connection without TLS is closed if its first bytes take longer than this.
const PREFACE_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause after the listener has failed to accept, usually for lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Maximum number of concurrent HTTP/2 streams of one connection. A router opens one for each query, and a single one
/// for all its commands.
const STREAMS_PER_CONNECTION: u32 = 1_024;

/// A byte stream, plain or with TLS.
trait Wire: AsyncRead + AsyncWrite + Send + Unpin {}

impl<W: AsyncRead + AsyncWrite + Send + Unpin> Wire for W {}

/// The caller at the other end of a connection.
#[derive(Clone, Debug)]
pub struct CallerInfo {
    /// The identity in its certificate; `None` in a cluster without certificates.
    pub identity: Option<Identity>,
    /// Its address, if known.
    pub address: Option<IpAddr>,
}

/// An accepted connection, which keeps its place until it is dropped.
struct Connection {
    wire: Box<dyn Wire>,
    /// Bytes that were read to identify the caller. The server reads them first.
    start: Bytes,
    caller: CallerInfo,
    place: ConnectionPlace,
}

/// Serves `routes` on the connections of `listener`, with TLS if there is `trust`. After `stop`, closes the listener and
/// returns when the open calls have ended.
///
/// # Errors
/// When tonic's server fails.
pub async fn serve(
    listener: TcpListener,
    routes: Routes,
    trust: Option<Arc<Trust>>,
    budget: Arc<Budget>,
    stop: StopSignal,
) -> Result<(), tonic::transport::Error> {
    let server = |window_bytes: u32| {
        // A server takes a connection immediately, so one place is enough; while it is taken, accepting waits.
        let (sender, connections) = mpsc::channel::<std::io::Result<Connection>>(1);
        let server = tonic::transport::Server::builder()
            .http2_keepalive_interval(Some(KEEP_ALIVE_INTERVAL))
            .http2_keepalive_timeout(Some(KEEP_ALIVE_TIMEOUT))
            .initial_stream_window_size(window_bytes)
            .initial_connection_window_size(window_bytes)
            .max_concurrent_streams(STREAMS_PER_CONNECTION)
            .add_routes(routes.clone())
            .serve_with_incoming_shutdown(ReceiverStream::new(connections), stop.clone().stopped());
        (sender, server)
    };
    let (to_wide, wide) = server(budget.window_bytes());
    let (to_narrow, narrow) = server(NARROW_WINDOW_BYTES);
    // Export the counters with 0, too: Prometheus sees no increase in a counter that first appears with 1.
    metrics::counter!(rotunda_metrics::node::CONNECTIONS_REFUSED.name).increment(0);
    if trust.is_some() {
        metrics::counter!(tls::HANDSHAKES_FAILED.name, "side" => "called").increment(0);
    }
    // Handshakes run concurrently, so that a caller that does not finish its handshake delays no other.
    let connections = TcpIncoming::from(listener)
        .with_nodelay(Some(true))
        .map(move |accepted| admit(accepted, trust.clone(), Arc::clone(&budget)))
        .buffer_unordered(MAX_HANDSHAKES)
        .filter_map(std::future::ready)
        .take_until(stop.stopped());
    let accept = async move {
        let mut connections = pin!(connections);
        while let Some(connection) = connections.next().await {
            let server = match connection.place.window() {
                Window::Wide => &to_wide,
                Window::Narrow => &to_narrow,
            };
            // The server is gone only after the stop.
            let _ = server.send(Ok(connection)).await;
        }
        Ok(())
    };
    tokio::try_join!(accept, wide, narrow).map(drop)
}

/// Identifies the caller and takes a place. Without a free place the connection is closed, so that its caller turns to
/// another node; in the backlog it would wait without knowing why.
async fn admit(
    accepted: std::io::Result<TcpStream>,
    trust: Option<Arc<Trust>>,
    budget: Arc<Budget>,
) -> Option<Connection> {
    let mut stream = match accepted {
        Ok(stream) => stream,
        Err(error) => {
            tracing::debug!(%error, "cannot accept a connection");
            tokio::time::sleep(ACCEPT_PAUSE).await;
            return None;
        }
    };
    let address = stream.peer_addr().ok().map(|from| from.ip());
    let (wire, start, identity, kind) = match trust {
        Some(trust) => {
            let (wire, identity) = shake_hands(stream, address, &trust).await?;
            let kind = match identity.role {
                Role::Node(_) => CallerKind::Node,
                Role::Router(_) | Role::Client(_) => CallerKind::Client,
            };
            (wire, Bytes::new(), Some(identity), kind)
        }
        None => {
            let (kind, start) = timeout(PREFACE_TIMEOUT, preface::read(&mut stream)).await.ok()??;
            (Box::new(stream) as Box<dyn Wire>, start, None, kind)
        }
    };
    let Some(place) = budget.admit(kind) else {
        metrics::counter!(rotunda_metrics::node::CONNECTIONS_REFUSED.name).increment(1);
        let remedy = match kind {
            CallerKind::Node => "other nodes have too many open; raise --memory",
            CallerKind::Client => "too many are open; raise --memory or run fewer routers",
        };
        tracing::warn!(
            limit = budget.max_connections(kind),
            "a connection was closed: {remedy}"
        );
        return None;
    };
    Some(Connection {
        wire,
        start,
        caller: CallerInfo { identity, address },
        place,
    })
}

/// Performs the TLS handshake. `None` if it fails.
async fn shake_hands(stream: TcpStream, from: Option<IpAddr>, trust: &Trust) -> Option<(Box<dyn Wire>, Identity)> {
    match trust.current().accept(stream).await {
        Ok((stream, identity)) => Some((Box::new(stream), identity)),
        Err(HandshakeError::Refused(why)) => {
            metrics::counter!(tls::HANDSHAKES_FAILED.name, "side" => "called").increment(1);
            refused_connections::log_refusal(from, &why.to_string());
            None
        }
        Err(error) => {
            tracing::debug!(?from, %error, "a connection ended before its handshake");
            None
        }
    }
}

impl Connected for Connection {
    type ConnectInfo = CallerInfo;

    fn connect_info(&self) -> CallerInfo {
        self.caller.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        if self.start.is_empty() {
            return Pin::new(&mut self.wire).poll_read(context, buffer);
        }
        let length = self.start.len().min(buffer.remaining());
        buffer.put_slice(&self.start.split_to(length));
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Connection {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.wire).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[std::io::IoSlice<'_>],
    ) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.wire).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.wire.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.wire).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.wire).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests;
