//! The listeners ([`Listeners`]) and the shutdown.
//!
//! The server uses hyper directly, because `axum::serve` lacks what a public listener needs: a limit on connections, in
//! total and per address (`connections::limit`), deadlines for request heads and for responses that the client does not
//! read, a limit on the size of a head, TCP_NODELAY, and a drain with a time limit (`connections::accept`). A
//! connection speaks HTTP/1.1, or HTTP/2 if it begins with the HTTP/2 preface ([`crate::connections::http2`]) or, under
//! TLS, selects it by ALPN.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use rotunda_service::listeners::BindError;
use rotunda_tls::files::TlsFileError;
use rotunda_tls::https::{HttpsCertificate, HttpsFiles};
use tokio::net::{TcpListener, TcpSocket};
use tokio::time::interval;
use tokio_util::sync::CancellationToken;

use crate::app::App;
use crate::auth::Cidr;
use crate::connections::accept::Acceptor;
use crate::connections::limit::{ConnectionLimit, ConnectionSettings};

/// Maximum number of connections on the admin port; further ones are closed.
const MAX_ADMIN_CONNECTIONS: usize = 64;

/// Maximum number of connections that wait to be accepted; the kernel has a limit of its own (`net.core.somaxconn`).
/// When the sale of popular tickets starts, thousands arrive at once. If the queue is full, the client's operating
/// system tries again after 1, 3 and 7 seconds.
const BACKLOG: u32 = 4_096;

/// How often expired entries are removed from the tables of quotas and unpaid holds, and the metrics of availability
/// are updated.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(1);

/// How often the shard map, which also has the quotas of the whole cluster, is checked for changed quotas.
const QUOTA_REFRESH_INTERVAL: Duration = Duration::from_millis(100);

/// Why the router cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A listener cannot be opened.
    #[error("{0}")]
    Port(BindError),
    /// The HTTPS certificate cannot be loaded.
    #[error("cannot load the HTTPS certificate: {0}")]
    Certificate(TlsFileError),
}

/// The settings of the listeners.
#[derive(Debug)]
pub struct ListenSettings {
    /// Address of the public HTTP API.
    pub http: SocketAddr,
    /// Address and certificate of the public HTTP API over TLS.
    pub https: Option<(SocketAddr, HttpsFiles)>,
    /// Address of the admin port.
    pub admin: SocketAddr,
    /// The limits of the public listeners.
    pub connections: ConnectionSettings,
    /// How long a client may take to send a request's head, and how long it may leave a response unread.
    pub header_timeout: Duration,
    /// How long a connection may be idle between two requests.
    pub idle_timeout: Duration,
    /// How long `/readyz` answers 503 before the public listeners close.
    pub drain_delay: Duration,
    /// Time limit for requests in flight to finish.
    pub drain_timeout: Duration,
}

/// The open listeners of a router that does not accept connections yet.
#[derive(Debug)]
pub struct Listeners {
    http: TcpListener,
    https: Option<(TcpListener, Arc<HttpsCertificate>)>,
    admin: TcpListener,
    http_address: SocketAddr,
    admin_address: SocketAddr,
    header_timeout: Duration,
    idle_timeout: Duration,
    proxy_protocol: Arc<[Cidr]>,
    drain_delay: Duration,
    drain_timeout: Duration,
    connection_limit: Arc<ConnectionLimit>,
}

impl Listeners {
    /// Opens all listeners. Must be called within a tokio runtime.
    ///
    /// # Errors
    /// If a listener cannot be opened or the HTTPS certificate cannot be loaded. The error names the setting and a
    /// remedy.
    pub fn bind(settings: ListenSettings) -> Result<Self, StartError> {
        let bind = |address: SocketAddr, flag| {
            let listening = listen(address).and_then(|listener| Ok((listener.local_addr()?, listener)));
            listening.map_err(|cause| StartError::Port(BindError::new(address, flag, cause)))
        };
        let (http_address, http) = bind(settings.http, "--http")?;
        let (admin_address, admin) = bind(settings.admin, "--admin")?;
        let https = match settings.https {
            None => None,
            Some((address, files)) => {
                let certificate = HttpsCertificate::read(files).map_err(StartError::Certificate)?;
                Some((bind(address, "--https")?.1, certificate))
            }
        };
        Ok(Self {
            http,
            https,
            admin,
            http_address,
            admin_address,
            header_timeout: settings.header_timeout,
            idle_timeout: settings.idle_timeout,
            proxy_protocol: settings.connections.proxy_protocol.as_slice().into(),
            drain_delay: settings.drain_delay,
            drain_timeout: settings.drain_timeout,
            connection_limit: ConnectionLimit::for_visitors(&settings.connections),
        })
    }

    /// Address of the public HTTP API.
    #[must_use]
    pub fn http(&self) -> SocketAddr {
        self.http_address
    }

    /// Address of the public HTTP API over TLS.
    #[must_use]
    pub fn https(&self) -> Option<SocketAddr> {
        self.https.as_ref().and_then(|(listener, _)| listener.local_addr().ok())
    }

    /// The HTTPS certificate, to reload it on request.
    #[must_use]
    pub fn certificate(&self) -> Option<Arc<HttpsCertificate>> {
        self.https.as_ref().map(|(_, certificate)| Arc::clone(certificate))
    }

    /// Address of the admin port.
    #[must_use]
    pub fn admin(&self) -> SocketAddr {
        self.admin_address
    }

    /// Serves until `stop`, then drains: `/readyz` turns 503 and responses ask clients to open a new connection. After
    /// the drain delay the public listeners close, and requests in flight have the drain timeout to finish. The admin
    /// port answers until the end.
    ///
    /// The future is boxed so that this crate compiles it. The caller would compile an `async fn`, and with it the whole
    /// path of a request.
    pub fn serve(self, app: App, admin: Router, stop: CancellationToken) -> BoxFuture<'static, ()> {
        self.run(app, admin, stop).boxed()
    }

    async fn run(self, app: App, admin: Router, stop: CancellationToken) {
        let state = Arc::clone(app.state());
        let admin_stop = CancellationToken::new();
        let admin = tokio::spawn(
            Acceptor {
                listener: self.admin,
                app: admin,
                state: state.clone(),
                certificate: None,
                proxy_protocol: Arc::default(),
                header_timeout: self.header_timeout,
                idle_timeout: self.idle_timeout,
                connection_limit: ConnectionLimit::total_only(MAX_ADMIN_CONNECTIONS),
                drain_timeout: Duration::ZERO,
            }
            .run(admin_stop.clone()),
        );
        let cleanup = tokio::spawn({
            let state = state.clone();
            async move {
                let (mut cleanup, mut refresh) = (interval(CLEANUP_INTERVAL), interval(QUOTA_REFRESH_INTERVAL));
                loop {
                    tokio::select! {
                        _ = cleanup.tick() => {
                            state.limits.load().evict_idle();
                            state.unpaid_holds.remove_expired();
                            state.live.publish_metrics();
                        }
                        _ = refresh.tick() => state.refresh_cluster_quotas(),
                    }
                }
            }
        });
        let close = CancellationToken::new();
        let public = |listener, certificate| {
            let acceptor = Acceptor {
                listener,
                app: app.clone(),
                state: state.clone(),
                certificate,
                proxy_protocol: self.proxy_protocol.clone(),
                header_timeout: self.header_timeout,
                idle_timeout: self.idle_timeout,
                // HTTP and HTTPS share one limit.
                connection_limit: self.connection_limit.clone(),
                drain_timeout: self.drain_timeout,
            };
            tokio::spawn(acceptor.run(close.clone()))
        };
        let mut listeners = vec![public(self.http, None)];
        if let Some((listener, certificate)) = self.https {
            certificate.publish_metrics();
            tokio::spawn(certificate.clone().watch_files());
            listeners.push(public(listener, Some(certificate)));
        }
        stop.cancelled().await;
        state.drain();
        tracing::info!(in_flight = state.in_flight.now(), "draining");
        tokio::time::sleep(self.drain_delay).await;
        close.cancel();
        for listener in listeners {
            let _ = listener.await;
        }
        admin_stop.cancel();
        let _ = admin.await;
        cleanup.abort();
    }
}

/// As tokio's `TcpListener::bind`, with a longer queue of pending connections.
fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() {
        TcpSocket::new_v4()?
    } else {
        TcpSocket::new_v6()?
    };
    // A restarted router can bind its port immediately.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}
