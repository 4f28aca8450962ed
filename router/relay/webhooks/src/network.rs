//! The sender's only access to the network: a [`Resolver`] and a [`Connector`]. Tests replace both.

use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs as _};

use futures::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::oneshot;

/// Looks up host names.
pub trait Resolver: Send + Sync + 'static {
    /// The addresses of a name, the preferred one first. The sender has one call at a time for each name.
    fn resolve<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>>;
}

/// Opens connections. It gets no name, so it cannot reach another address than the one that was checked.
pub trait Connector: Send + Sync + 'static {
    /// Connects to this address. The call may be cancelled.
    fn connect(&self, address: SocketAddr) -> BoxFuture<'_, io::Result<Box<dyn Stream>>>;
}

/// An open connection.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// The resolver of the operating system.
#[derive(Clone, Copy, Debug)]
pub struct SystemResolver;

impl Resolver for SystemResolver {
    fn resolve<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>> {
        Box::pin(async move {
            let (reply, answer) = oneshot::channel();
            let name = name.to_owned();
            // getaddrinfo blocks and cannot be cancelled. In tokio's pool of blocking threads, slow lookups would
            // delay other work, and the end of the process.
            std::thread::Builder::new().name("dns".to_owned()).spawn(move || {
                let found = (name.as_str(), 0).to_socket_addrs();
                let _ = reply.send(found.map(|found| found.map(|address| address.ip()).collect()));
            })?;
            answer.await.map_err(io::Error::other)?
        })
    }
}

/// Connects directly over TCP. Variables such as `HTTPS_PROXY` have no effect: a proxy would resolve the name again.
#[derive(Clone, Copy, Debug)]
pub struct TcpConnector;

impl Connector for TcpConnector {
    fn connect(&self, address: SocketAddr) -> BoxFuture<'_, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream) as Box<dyn Stream>)
        })
    }
}
