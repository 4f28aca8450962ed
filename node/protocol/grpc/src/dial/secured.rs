//! Connections with mutual TLS: this process presents its certificate, and the called node must present its own. A node
//! with the certificate of another one is refused, whatever its address.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use rotunda_metrics::tls as names;
use rotunda_tls::mutual::{HandshakeError, Trust};
use tokio::net::TcpStream;
use tokio::time::Instant;
use tower::{ServiceExt as _, service_fn};

use super::{BadAddress, Callee, Dial, Line, LineError, endpoint};

/// Minimum time between two log warnings about failed handshakes, which are retried several times a second.
const WARNING_INTERVAL: Duration = Duration::from_secs(10);

/// Port of addresses that name none.
const DEFAULT_PORT: u16 = 443;

/// Connects with mutual TLS. See the module.
#[derive(Clone, Debug)]
pub struct Secured {
    trust: Arc<Trust>,
    last_warning: Arc<Mutex<Option<Instant>>>,
}

impl Secured {
    /// Each connection uses the certificate that `trust` holds when the connection is opened.
    #[must_use]
    pub fn with(trust: Arc<Trust>) -> Arc<dyn Dial> {
        // Creates the counter, so that Prometheus sees its first increase.
        metrics::counter!(names::HANDSHAKES_FAILED.name, "side" => "calling").increment(0);
        Arc::new(Self {
            trust,
            last_warning: Arc::default(),
        })
    }

    async fn connect(
        self,
        node: Option<u32>,
        host: String,
        port: u16,
    ) -> io::Result<impl hyper::rt::Read + hyper::rt::Write + Send + Unpin> {
        let stream = TcpStream::connect((host.trim_start_matches('[').trim_end_matches(']'), port)).await?;
        stream.set_nodelay(true)?;
        let secured = self.trust.current().connect(stream, node, &host).await;
        secured
            .map(TokioIo::new)
            .map_err(|error| self.failed(error, node, &host, port))
    }

    fn failed(&self, error: HandshakeError, node: Option<u32>, host: &str, port: u16) -> io::Error {
        if let HandshakeError::Refused(why) = &error {
            metrics::counter!(names::HANDSHAKES_FAILED.name, "side" => "calling").increment(1);
            let mut last_warning = self.last_warning.lock();
            if last_warning.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
                *last_warning = Some(Instant::now());
                tracing::warn!(?node, "TLS handshake with {host}:{port} failed: {why}");
            }
        }
        io::Error::other(error)
    }
}

impl Dial for Secured {
    fn line(&self, callee: Callee<'_>, window_bytes: u32) -> Result<Line, BadAddress> {
        if callee.address.starts_with("http://") {
            return Err(callee.refuse("this process has a certificate, so node addresses must begin with https://"));
        }
        let endpoint = endpoint(callee, window_bytes)?;
        let (secured, node) = (self.clone(), callee.node);
        let connect = service_fn(move |uri: http::Uri| -> BoxFuture<'static, io::Result<_>> {
            let host = uri.host().unwrap_or_default().to_owned();
            let port = uri.port_u16().unwrap_or(DEFAULT_PORT);
            secured.clone().connect(node, host, port).boxed()
        });
        let channel = endpoint.connect_with_connector_lazy(connect);
        Ok(Line::new(channel.map_err(LineError::because)))
    }
}
