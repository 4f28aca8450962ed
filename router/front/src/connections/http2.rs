//! Serves HTTP/2 connections: over TLS, or in plain text for clients that begin with the HTTP/2 preface ("prior
//! knowledge").
//!
//! The cost of one connection is limited: concurrent streams, the size of a head, unsent data, and streams that a
//! client opens and resets immediately (CVE-2023-44487), which would cost the router work and the client nothing. An
//! idle connection is closed gracefully, so that its client loses no request. A connection whose preface does not
//! arrive ends after the header timeout.
//!
//! Quotas, deadlines and the limit of requests in flight are the same as over HTTP/1.1, and so is the deadline of
//! writes that the client does not read.

use std::convert::Infallible;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::response::Response;
use futures::FutureExt;
use http::Request;
use hyper::body::Incoming;
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::header_timer::IdlePolicy;
use super::write_deadline::BytesReceived;

/// Maximum number of concurrent requests on a connection. The client delays further ones.
pub const MAX_STREAMS: u32 = 128;

/// Maximum size of a request's head. HTTP/2 counts 32 bytes more for each header than its name and value have.
const MAX_HEAD_BYTES: u32 = 32 * 1024;

/// Maximum size of unsent data for each response.
const MAX_SEND_BYTES: usize = 64 * 1024;

/// Flow control: bytes that a client may send before the router has read them, per stream and per connection.
const STREAM_WINDOW: u32 = 64 * 1024;
const CONNECTION_WINDOW: u32 = 1024 * 1024;

/// Maximum number of streams that the client has reset and the router has not cleaned up yet. One more ends the
/// connection.
const MAX_RESET_STREAMS: usize = 64;

/// Minimum idle time before a connection is closed, even while connections are scarce, unless the setting
/// `idle_timeout` is shorter. A connection that carries only an event stream looks idle too, because no request starts
/// on it. Closing it early would free nothing: the stream would continue, and the client would open a second connection
/// for its next request.
const MIN_IDLE: Duration = Duration::from_secs(60);

/// Interval of keep-alive pings, and time limit of their answers.
const PING: Duration = Duration::from_secs(20);

/// The beginning of the HTTP/2 preface. No HTTP/1.1 request begins like this.
const PREFACE_START: &[u8] = b"PRI";

/// Pause between two looks at a connection that has sent only a part of [`PREFACE_START`].
const PARTIAL_PREFACE_PAUSE: Duration = Duration::from_millis(5);

/// Length of the whole preface, in bytes. If less than this has arrived at the first idle check, the connection is
/// closed, because no other timeout applies to it yet.
const PREFACE_LENGTH: u64 = 24;

/// Whether the connection begins with the HTTP/2 preface. Peeks at the first bytes without consuming them. `None` if no
/// byte arrives within `header_timeout`, or the connection ends.
pub(crate) async fn starts_with_preface(stream: &TcpStream, header_timeout: Duration) -> Option<bool> {
    let mut first = [0; PREFACE_START.len()];
    let decided = async {
        loop {
            let length = stream.peek(&mut first).await.ok()?;
            let is_possible = length > 0 && PREFACE_START.starts_with(&first[..length]);
            if !is_possible || length == PREFACE_START.len() {
                return (length > 0).then_some(is_possible);
            }
            // The first packet has only a part of it. A peek returns immediately while any byte is there.
            tokio::time::sleep(PARTIAL_PREFACE_PAUSE).await;
        }
    };
    tokio::time::timeout(header_timeout, decided).await.ok()?
}

/// Serves a connection until the client closes it. After `stop` it accepts no new requests, and ends when the open ones
/// are answered.
pub(crate) async fn serve<S, A, F>(
    stream: S,
    stop: &CancellationToken,
    idle: &IdlePolicy,
    received: &BytesReceived,
    answer: A,
) -> Result<(), hyper::Error>
where
    S: AsyncRead + AsyncWrite + Unpin,
    A: Fn(Request<Incoming>) -> F,
    F: Future<Output = Response> + Send + 'static,
{
    let requests_started = Arc::new(AtomicU64::new(0));
    let counter = requests_started.clone();
    let service = service_fn(move |request| {
        counter.fetch_add(1, Ordering::Relaxed);
        answer(request).map(Ok::<_, Infallible>)
    });
    let mut builder = http2::Builder::new(TokioExecutor::new());
    builder
        .timer(TokioTimer::new())
        .max_concurrent_streams(MAX_STREAMS)
        .max_header_list_size(MAX_HEAD_BYTES)
        .max_send_buf_size(MAX_SEND_BYTES)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .max_pending_accept_reset_streams(MAX_RESET_STREAMS)
        .max_local_error_reset_streams(MAX_RESET_STREAMS)
        .keep_alive_interval(PING)
        .keep_alive_timeout(PING);
    let mut connection = pin!(builder.serve_connection(TokioIo::new(stream), service));
    let (mut requests_seen, mut closing) = (0, false);
    let mut idle_since = Instant::now();
    loop {
        tokio::select! {
            ended = &mut connection => return ended,
            () = stop.cancelled(), if !closing => {
                closing = true;
                connection.as_mut().graceful_shutdown();
            }
            () = tokio::time::sleep(idle.next_check(idle_since.elapsed())), if !closing => {
                if received.now() < PREFACE_LENGTH {
                    return Ok(());
                }
                let now = requests_started.load(Ordering::Relaxed);
                if now != requests_seen {
                    (requests_seen, idle_since) = (now, Instant::now());
                }
                let idle_time = idle_since.elapsed();
                closing = idle.should_close(idle_time) && idle_time >= MIN_IDLE.min(idle.timeout);
                if closing {
                    // Open requests continue.
                    connection.as_mut().graceful_shutdown();
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use tokio::io::AsyncWriteExt as _;

    use super::*;

    /// The answer for a client that sends these parts, each after the router has seen the previous one.
    async fn sent(parts: &[&[u8]]) -> Option<bool> {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        client.set_nodelay(true).unwrap();
        let (stream, _) = listener.accept().await.unwrap();
        let asked = starts_with_preface(&stream, Duration::from_secs(30));
        let sending = async {
            for part in parts {
                client.write_all(part).await.unwrap();
                tokio::time::sleep(2 * PARTIAL_PREFACE_PAUSE).await;
            }
            client.shutdown().await.unwrap();
        };
        tokio::join!(asked, sending).0
    }

    #[tokio::test]
    async fn preface_is_recognised_although_its_first_packet_has_one_byte() {
        assert_eq!(sent(&[b"P", b"R", b"I * HTTP/2.0"]).await, Some(true));
        assert_eq!(sent(&[b"P", b"OST / HTTP/1.1"]).await, Some(false));
        assert_eq!(sent(&[b"GET / HTTP/1.1"]).await, Some(false));
        assert_eq!(sent(&[]).await, None);
    }
}
