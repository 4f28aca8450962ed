//! The accept loop of one listener: accepts connections up to a limit, detects the protocol of each, serves it, and
//! drains at shutdown. The router runs one of these loops each for HTTP, the admin port and, if it is configured,
//! HTTPS.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::response::Response;
use futures::FutureExt;
use http::header::CONNECTION;
use http::{HeaderValue, Request};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use rotunda_metrics::tls as names;
use rotunda_protocol::timer::TimerPool;
use rotunda_tls::https::{HttpVersion, HttpsCertificate};
use rotunda_tls::mutual::HandshakeError;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use super::header_timer::{HeaderTimer, IdlePolicy};
use super::limit::{ConnectionLimit, ConnectionPermit};
use super::write_deadline::{BytesReceived, WriteDeadline};
use super::{http2, proxy_protocol};
use crate::app::App;
use crate::auth::Cidr;
use crate::metrics::ShedReason;
use crate::middleware::RequestOrigin;
use crate::state::RouterState;

/// Maximum size of a request's head, and size of the connection's read buffer. A longer head is answered with 431.
const MAX_HEAD_BYTES: usize = 32 * 1024;

/// Maximum number of headers in a request. More are answered with 431.
const MAX_HEADERS: usize = 100;

/// Timers that an HTTP/1.1 connection reuses: one for the head of the next request, one for the current request.
const MAX_TIMERS: usize = 2;

/// Pause after a failed accept, for example when the process has no file descriptors left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Handles the requests of a listener.
pub(crate) trait RequestHandler: Clone + Send + 'static {
    fn answer(
        self,
        origin: RequestOrigin,
        request: Request<Incoming>,
    ) -> impl Future<Output = Response> + Send + 'static;
}

impl RequestHandler for App {
    fn answer(
        self,
        origin: RequestOrigin,
        request: Request<Incoming>,
    ) -> impl Future<Output = Response> + Send + 'static {
        App::answer(self, origin, request)
    }
}

impl RequestHandler for Router {
    async fn answer(self, _: RequestOrigin, request: Request<Incoming>) -> Response {
        let Ok(response) = self.oneshot(request).await;
        response
    }
}

/// The accept loop of one listener.
pub(crate) struct Acceptor<A> {
    pub(crate) listener: TcpListener,
    pub(crate) app: A,
    pub(crate) state: Arc<RouterState>,
    /// The HTTPS certificate; `None` for plain HTTP.
    pub(crate) certificate: Option<Arc<HttpsCertificate>>,
    /// Load balancers whose connections begin with a PROXY protocol header.
    pub(crate) proxy_protocol: Arc<[Cidr]>,
    pub(crate) header_timeout: Duration,
    pub(crate) idle_timeout: Duration,
    pub(crate) connection_limit: Arc<ConnectionLimit>,
    pub(crate) drain_timeout: Duration,
}

impl<A: RequestHandler> Acceptor<A> {
    pub(crate) async fn run(self, stop: CancellationToken) {
        let graceful = GracefulShutdown::new();
        let mut builder = http1::Builder::new();
        builder
            .header_read_timeout(self.header_timeout)
            .max_buf_size(MAX_HEAD_BYTES)
            // `pipeline_flush` stays off: with it hyper drops its response (400, 431) to an invalid head.
            .max_headers(MAX_HEADERS);
        if self.certificate.is_some() {
            // Create the counter at startup, so that Prometheus sees the first failure as an increase. `called` is the
            // side of the TLS server, as opposed to its client.
            metrics::counter!(names::HANDSHAKES_FAILED.name, "side" => "called").increment(0);
        }
        loop {
            let accepted = tokio::select! {
                () = stop.cancelled() => break,
                accepted = self.listener.accept() => accepted,
            };
            let (mut stream, peer) = match accepted {
                Ok(accepted) => accepted,
                Err(error) => {
                    // No file descriptor is left, or the client has disconnected. Either way the listener itself still
                    // works.
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                    continue;
                }
            };
            let Some(mut permit) = self.connection_limit.acquire(peer.ip()) else {
                self.state.metrics.shed(ShedReason::Connections);
                if self.certificate.is_none() {
                    reject(&stream, self.state.cors.is_on());
                }
                continue;
            };
            let _ = stream.set_nodelay(true);
            let mut connection = Connection {
                app: self.app.clone(),
                builder: builder.clone(),
                origin: RequestOrigin {
                    peer: peer.ip(),
                    timers: TimerPool::keeping(MAX_TIMERS),
                },
                header_timeout: self.header_timeout,
                idle_policy: IdlePolicy {
                    timeout: self.idle_timeout,
                    scarce_timeout: self.header_timeout,
                    connection_limit: self.connection_limit.clone(),
                    is_of_proxy: permit.is_of_proxy(),
                },
                watcher: graceful.watcher(),
                stop: stop.clone(),
                state: self.state.clone(),
            };
            let canonical = peer.ip().to_canonical();
            let sends_proxy_header = self.proxy_protocol.iter().any(|range| range.contains(canonical));
            let certificate = self.certificate.clone();
            tokio::spawn(async move {
                if sends_proxy_header {
                    let is_plain = certificate.is_none();
                    let has_client = connection
                        .read_proxy_header(&mut stream, &mut permit, is_plain)
                        .boxed()
                        .await;
                    if !has_client {
                        return;
                    }
                }
                let ended = match certificate {
                    None => connection.serve_plain(stream).await,
                    // Boxed, because the future is large, and plain connections would reserve room for it too.
                    Some(certificate) => connection.serve_tls(stream, &certificate).boxed().await,
                };
                // A connection that ends with an error (slow head, reset) is no fault of the router.
                if let Err(error) = ended {
                    tracing::debug!(%peer, %error, "connection ended");
                }
                drop(permit);
            });
        }
        drop(self.listener);
        if tokio::time::timeout(self.drain_timeout, graceful.shutdown())
            .await
            .is_err()
            && !self.drain_timeout.is_zero()
        {
            tracing::warn!(
                in_flight = self.state.in_flight.now(),
                "drain timeout: closing the remaining connections"
            );
        }
    }
}

/// One accepted connection, before its protocol is known.
struct Connection<A> {
    app: A,
    builder: http1::Builder,
    origin: RequestOrigin,
    header_timeout: Duration,
    idle_policy: IdlePolicy,
    watcher: Watcher,
    stop: CancellationToken,
    state: Arc<RouterState>,
}

impl<A: RequestHandler> Connection<A> {
    /// Reads the PROXY protocol header of a TCP load balancer, which names the client. Returns false if the header is
    /// missing or invalid, if the client already has its maximum number of connections, or if the listener closes.
    async fn read_proxy_header(
        &mut self,
        stream: &mut TcpStream,
        permit: &mut ConnectionPermit,
        is_plain: bool,
    ) -> bool {
        let peer = self.origin.peer;
        let read = tokio::select! {
            read = timeout(self.header_timeout, proxy_protocol::read(stream)) => read,
            () = self.stop.cancelled() => return false,
        };
        match read {
            Ok(Ok(Some(client))) => self.origin.peer = client,
            Ok(Ok(None)) => {}
            Ok(Err(error)) => {
                // The settings of router and load balancer disagree, so no client gets through until an operator reads
                // this.
                if error.kind() == std::io::ErrorKind::InvalidData && self.state.error_log_limiter.check().is_ok() {
                    tracing::warn!(
                        %peer,
                        "closed a connection: {error}. The setting `proxy_protocol` lists this peer, so its connections must begin with a valid PROXY header"
                    );
                }
                return false;
            }
            Err(_silent) => return false,
        }
        if self.origin.peer != peer && !permit.reassign_to(self.origin.peer) {
            self.state.metrics.shed(ShedReason::Connections);
            if is_plain {
                reject(stream, self.state.cors.is_on());
            }
            return false;
        }
        self.idle_policy.is_of_proxy = permit.is_of_proxy();
        true
    }

    /// Detects HTTP/1.1 or HTTP/2 by the first bytes. Closes a connection that sends nothing.
    async fn serve_plain(self, stream: TcpStream) -> Result<(), hyper::Error> {
        let is_http2 = tokio::select! {
            is_http2 = http2::starts_with_preface(&stream, self.header_timeout) => is_http2,
            () = self.stop.cancelled() => return Ok(()),
        };
        match is_http2 {
            Some(true) => self.serve_http2(stream).await,
            Some(false) => self.serve_http1(stream).await,
            None => Ok(()),
        }
    }

    /// Performs the TLS handshake, in which ALPN selects the protocol.
    async fn serve_tls(self, stream: TcpStream, certificate: &HttpsCertificate) -> Result<(), hyper::Error> {
        let current = certificate.current();
        let accepted = tokio::select! {
            accepted = tokio::time::timeout(self.header_timeout, current.accept(stream)) => accepted,
            () = self.stop.cancelled() => return Ok(()),
        };
        match accepted {
            Ok(Ok((stream, HttpVersion::Http2))) => self.serve_http2(stream).await,
            Ok(Ok((stream, HttpVersion::Http1))) => self.serve_http1(stream).await,
            Ok(Err(error)) => {
                if matches!(error, HandshakeError::Refused(_)) {
                    metrics::counter!(names::HANDSHAKES_FAILED.name, "side" => "called").increment(1);
                }
                tracing::debug!(peer = %self.origin.peer, %error, "TLS handshake failed");
                Ok(())
            }
            Err(_silent) => Ok(()),
        }
    }

    /// Serves HTTP/2.
    async fn serve_http2<S>(self, stream: S) -> Result<(), hyper::Error>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let (app, peer) = (self.app, self.origin.peer);
        // Concurrent requests cannot share the timers that a connection keeps for one request after the other.
        let answer = move |request| {
            let origin = RequestOrigin {
                peer,
                timers: TimerPool::keeping(0),
            };
            app.clone().answer(origin, request)
        };
        // A connection that is accepted during the drain delay is served normally until the listener closes. Older ones
        // are asked to end as soon as the drain starts.
        let stop = if self.state.is_draining() {
            &self.stop
        } else {
            self.state.draining()
        };
        let received = BytesReceived::default();
        let stream = WriteDeadline::new(stream, self.header_timeout, received.clone());
        let ended = http2::serve(stream, stop, &self.idle_policy, &received, answer).await;
        drop(self.watcher);
        ended
    }

    /// Serves HTTP/1.1.
    async fn serve_http1<S>(self, stream: S) -> Result<(), hyper::Error>
    where
        S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
    {
        let (app, origin, state) = (self.app, self.origin, self.state);
        let received = BytesReceived::default();
        let timer = HeaderTimer::new(
            origin.timers.clone(),
            received.clone(),
            self.header_timeout,
            self.idle_policy,
        );
        let service = service_fn(move |request| {
            let (app, origin, state) = (app.clone(), origin.clone(), state.clone());
            async move {
                let mut response = app.answer(origin, request).await;
                // Without this header, a load balancer or browser would reuse the connection, and lose its next request
                // when the router closes it.
                if state.is_draining() {
                    let headers = response.headers_mut();
                    headers.insert(CONNECTION, HeaderValue::from_static("close"));
                }
                Ok::<_, Infallible>(response)
            }
        });
        let stream = TokioIo::new(WriteDeadline::new(stream, self.header_timeout, received));
        let mut builder = self.builder;
        builder.timer(timer);
        self.watcher.watch(builder.serve_connection(stream, service)).await
    }
}

/// Answers a connection above the limit with 503, without waiting for the client. The request has not been read, so its
/// origin is unknown. If CORS is enabled, pages of all origins may therefore read this response.
fn reject(stream: &TcpStream, allow_all_origins: bool) {
    const BODY: &str = "{\"type\":\"/problems/overloaded\",\"title\":\"Too much is going on\",\"status\":503,\"detail\":\"The router has \
reached its limit of connections. Nothing was done; try again in a second.\",\"code\":\"overloaded\",\"errors\":[],\"retryable\":true}";
    let cors_headers = if allow_all_origins {
        "access-control-allow-origin: *\r\naccess-control-expose-headers: retry-after\r\n"
    } else {
        ""
    };
    let answer = format!(
        "HTTP/1.1 503 Service Unavailable\r\ncontent-type: application/problem+json\r\nretry-after: 1\r\n{cors_headers}\
         connection: close\r\ncontent-length: {}\r\n\r\n{BODY}",
        BODY.len()
    );
    let _ = stream.try_write(answer.as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Size of the future that a function returns. The function is not called.
    fn size<I, F>(_: impl FnOnce(I) -> F) -> usize {
        size_of::<F>()
    }

    /// There are thousands of connections, each reserves memory for a request, and large futures are copied when they
    /// are created.
    #[test]
    fn futures_of_connections_and_requests_stay_small() {
        type Request = http::Request<Incoming>;
        let request = size(|(app, origin, request): (App, RequestOrigin, Request)| app.answer(origin, request));
        let plain = size(|(connection, stream): (Connection<App>, TcpStream)| connection.serve_plain(stream));
        let secured = size(
            |(connection, stream, certificate): (Connection<App>, TcpStream, &'static HttpsCertificate)| {
                connection.serve_tls(stream, certificate)
            },
        );
        assert!(request <= 6 * 1024, "a request takes {request} bytes");
        assert!(plain <= 4 * 1024, "a plain connection takes {plain} bytes");
        assert!(secured <= 10 * 1024, "a connection under TLS takes {secured} bytes");
    }
}
