//! An HTTP/1.1 connection to a receiver, and the pool that keeps idle ones open.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep_until};

use crate::error::SendError;
use crate::network::Stream;

/// Maximum size of a response's headers, and of the part of its body that is read.
const MAX_RESPONSE_BYTES: usize = 64 << 10;
/// Maximum number of interim responses (1xx) before the final one.
const MAX_INTERIM: usize = 16;
/// Maximum number of idle connections of a subscription. A further one is closed.
const MAX_IDLE: usize = 64;
/// An idle connection is closed after this time, before a firewall forgets it.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// An older connection is not used again, so that a busy subscription follows a change in DNS.
const MAX_AGE: Duration = Duration::from_secs(300);

/// An open connection. Dropping it closes it, also during a request.
pub(crate) struct Connection {
    requests: http1::SendRequest<Full<Bytes>>,
    task: AbortHandle,
    opened: Instant,
}

impl Connection {
    pub(crate) async fn open(stream: Box<dyn Stream>) -> Result<Self, SendError> {
        let mut builder = http1::Builder::new();
        builder.max_buf_size(MAX_RESPONSE_BYTES);
        let handshake = builder.handshake(TokioIo::new(stream)).await;
        let (requests, connection) = handshake.map_err(|_| SendError::Closed)?;
        Ok(Self {
            requests,
            task: tokio::spawn(connection).abort_handle(),
            opened: Instant::now(),
        })
    }

    /// Sends a request, and waits for the headers of the response.
    pub(crate) async fn exchange(
        &mut self,
        mut request: Request<Full<Bytes>>,
    ) -> Result<Response<Incoming>, SendError> {
        let too_many = Arc::new(Notify::new());
        let (count, notify) = (AtomicUsize::new(0), too_many.clone());
        hyper::ext::on_informational(&mut request, move |_| {
            if count.fetch_add(1, Ordering::Relaxed) == MAX_INTERIM {
                notify.notify_one();
            }
        });
        tokio::select! {
            response = self.requests.send_request(request) => response.map_err(|error| {
                if error.is_parse() { SendError::InvalidResponse } else { SendError::Closed }
            }),
            () = too_many.notified() => Err(SendError::InvalidResponse),
        }
    }

    /// Reads and discards the body of a response. Returns whether the connection can take another request.
    pub(crate) async fn finish(&mut self, mut body: Incoming) -> bool {
        let mut length = 0;
        while let Some(frame) = body.frame().await {
            let Ok(frame) = frame else { return false };
            length += frame.data_ref().map_or(0, Bytes::len);
            if length > MAX_RESPONSE_BYTES {
                return false;
            }
        }
        self.requests.ready().await.is_ok()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The idle connections to one receiver.
#[derive(Default)]
pub(crate) struct Pool(Arc<Mutex<Idle>>);

#[derive(Default)]
struct Idle {
    /// The connections with the ends of their idle times, earliest first.
    connections: Vec<(Connection, Instant)>,
    /// Whether [`close_expired`] is running.
    has_timer: bool,
}

impl Pool {
    /// Takes the connection that was used last, so that the others expire when there is less to send.
    pub(crate) fn take(&self) -> Option<Connection> {
        let mut idle = self.0.lock();
        let mut connections = std::iter::from_fn(|| idle.connections.pop()).map(|(connection, _)| connection);
        connections.find(|connection| connection.requests.is_ready())
    }

    pub(crate) fn put(&self, connection: Connection) {
        let mut idle = self.0.lock();
        if idle.connections.len() >= MAX_IDLE || connection.opened.elapsed() >= MAX_AGE {
            return;
        }
        idle.connections.push((connection, Instant::now() + IDLE_TIMEOUT));
        if !std::mem::replace(&mut idle.has_timer, true) {
            tokio::spawn(close_expired(Arc::downgrade(&self.0)));
        }
    }
}

/// Closes connections at the end of their idle time, until the pool is empty or dropped.
async fn close_expired(pool: Weak<Mutex<Idle>>) {
    let next_expiry = || {
        let pool = pool.upgrade()?;
        let mut idle = pool.lock();
        let now = Instant::now();
        idle.connections.retain(|(_, expiry)| *expiry > now);
        idle.has_timer = !idle.connections.is_empty();
        idle.connections.first().map(|(_, expiry)| *expiry)
    };
    while let Some(expiry) = next_expiry() {
        sleep_until(expiry).await;
    }
}
