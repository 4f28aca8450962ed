//! The HTTP server: connects the provider to listener, clock and state file.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::task::JoinSet;

use crate::{Answer, Journal, JournalError, Millis, Provider, Reply, Request, Settings, webhooks};

/// Maximum number of concurrent connections. Further ones wait in the listener's backlog.
const CONNECTIONS: usize = 10_000;

/// Longer bodies are answered with 413.
const LONGEST_BODY: usize = 64 * 1024;

/// Time limit for receiving the head of a request, and again for its body. Also closes idle connections.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Longest sleep in milliseconds before the clock is read again, since a test may move it.
const LONGEST_SLEEP: Millis = 25;

/// Returns the time.
pub type Clock = Arc<dyn Fn() -> Millis + Send + Sync>;

/// Errors of a server.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// The state file cannot be used.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// Writing the state file failed.
    #[error("The state file cannot be written any more: {0}")]
    NotWritten(String),
    /// The listener is broken.
    #[error("The listener failed: {0}")]
    Listener(#[from] std::io::Error),
}

/// Closes the connection without a response: the provider stopped, a fault loses the response, or the request did not
/// arrive completely.
#[derive(Debug, thiserror::Error)]
#[error("no answer")]
pub(crate) struct NoAnswer;

/// State shared by connections and the webhook sender.
pub(crate) struct Shared {
    /// Locked for microseconds, since writes to the state file are not synced.
    core: Mutex<Core>,
    clock: Clock,
    /// Notified when there may be a new webhook.
    pub(crate) changed: Notify,
    failed: watch::Sender<Option<String>>,
}

struct Core {
    provider: Provider,
    journal: Option<Journal>,
    is_stopped: bool,
}

impl Shared {
    /// Calls `act` with the provider and writes its changes to the state file before returning.
    pub(crate) fn with<T>(&self, act: impl FnOnce(&mut Provider, Millis) -> T) -> Result<T, NoAnswer> {
        let mut core = self.core.lock();
        if core.is_stopped {
            return Err(NoAnswer);
        }
        let result = act(&mut core.provider, (self.clock)());
        let Some(changes) = core.provider.take_changes() else {
            return Ok(result);
        };
        let written = core.journal.as_mut().map_or(Ok(()), |journal| journal.append(&changes));
        if let Err(error) = written {
            core.is_stopped = true;
            self.failed.send_replace(Some(error.to_string()));
            return Err(NoAnswer);
        }
        drop(core);
        self.changed.notify_one();
        Ok(result)
    }

    /// Waits until `at`.
    async fn wait_until(&self, at: Millis) {
        while let Some(left) = at.checked_sub((self.clock)()).filter(|left| *left > 0) {
            tokio::time::sleep(Duration::from_millis(left.min(LONGEST_SLEEP))).await;
        }
    }

    /// Waits for a change or until `next`, at most [`LONGEST_SLEEP`].
    pub(crate) async fn wait_for_work(&self, next: Option<Millis>) {
        let left = next.map_or(LONGEST_SLEEP, |at| at.saturating_sub((self.clock)()));
        let sleep = Duration::from_millis(left.clamp(1, LONGEST_SLEEP));
        let _ = tokio::time::timeout(sleep, self.changed.notified()).await;
    }
}

/// Stops the provider when the server is dropped: requests that still run have no effect after that.
struct Stop(Arc<Shared>);

impl Drop for Stop {
    fn drop(&mut self) {
        let mut core = self.0.core.lock();
        core.is_stopped = true;
        // Releases the file's lock.
        core.journal = None;
    }
}

/// A provider that listens.
pub struct Server {
    listener: TcpListener,
    url: String,
    shared: Arc<Shared>,
    failure: watch::Receiver<Option<String>>,
    _stop: Stop,
}

impl Server {
    /// Reads the state file, if there is one. Connections wait in the listener's queue until [`Self::run`].
    ///
    /// # Errors
    ///
    /// If the listener is broken or the state file cannot be used.
    pub fn new(
        listener: TcpListener,
        mut settings: Settings,
        state: Option<&Path>,
        clock: Clock,
    ) -> Result<Self, ServerError> {
        if settings.url.is_empty() {
            let address: SocketAddr = listener.local_addr()?;
            settings.url = format!("http://{address}");
        }
        let url = settings.url.clone();
        let mut provider = Provider::new(settings);
        let journal = state.map(|path| Journal::open(path, &mut provider)).transpose()?;
        let (failed, failure) = watch::channel(None);
        let shared = Arc::new(Shared {
            core: Mutex::new(Core {
                provider,
                journal,
                is_stopped: false,
            }),
            clock,
            changed: Notify::new(),
            failed,
        });
        Ok(Self {
            listener,
            url,
            failure,
            _stop: Stop(Arc::clone(&shared)),
            shared,
        })
    }

    /// The base URL for clients and browsers, without a slash at the end.
    #[must_use]
    pub fn url(&self) -> &str {
        &self.url
    }

    /// Serves until the state file cannot be written, or until the future is dropped.
    ///
    /// # Errors
    ///
    /// If the state file cannot be written any more.
    pub async fn run(mut self) -> Result<(), ServerError> {
        tokio::select! {
            () = accept(&self.listener, &self.shared) => Ok(()),
            () = webhooks::send(&self.shared) => Ok(()),
            reason = self.failure.wait_for(Option::is_some) => {
                let reason = reason.ok().and_then(|reason| reason.clone());
                Err(ServerError::NotWritten(reason.unwrap_or_default()))
            }
        }
    }
}

/// Accepts connections for as long as the provider runs.
async fn accept(listener: &TcpListener, shared: &Arc<Shared>) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS));
    let mut connections = JoinSet::new();
    loop {
        let Ok(slot) = Arc::clone(&slots).acquire_owned().await else {
            return;
        };
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            // The client disconnected, or the process has no free file descriptors: retry.
            Err(error) => {
                tracing::warn!(%error, "connection not accepted");
                tokio::time::sleep(Duration::from_millis(10)).await;
                continue;
            }
        };
        let _ = stream.set_nodelay(true);
        while connections.try_join_next().is_some() {}
        let shared = Arc::clone(shared);
        connections.spawn(async move {
            let service = service_fn(move |request| respond(Arc::clone(&shared), request));
            let mut http = hyper::server::conn::http1::Builder::new();
            http.timer(TokioTimer::new()).header_read_timeout(REQUEST_TIMEOUT);
            // Errors are expected: clients disconnect, and faults lose responses.
            let _ = http.serve_connection(TokioIo::new(stream), service).await;
            drop(slot);
        });
    }
}

async fn respond(
    shared: Arc<Shared>,
    request: http::Request<Incoming>,
) -> Result<http::Response<Full<Bytes>>, NoAnswer> {
    let (head, body) = request.into_parts();
    let body = tokio::time::timeout(REQUEST_TIMEOUT, Limited::new(body, LONGEST_BODY).collect());
    let body = match body.await.map_err(|_| NoAnswer)? {
        Ok(body) => String::from_utf8_lossy(&body.to_bytes()).into_owned(),
        Err(error) if error.is::<http_body_util::LengthLimitError>() => {
            let text = format!("The body is longer than {LONGEST_BODY} bytes.\n");
            return response(Answer::text(413, "text/plain", text));
        }
        Err(_) => return Err(NoAnswer),
    };
    // An unreadable header becomes an empty one, so that an invalid idempotency key is refused, not ignored.
    let header = |name: &str| Some(head.headers.get(name)?.to_str().unwrap_or_default().to_owned());
    let request = Request {
        body: match head.method {
            http::Method::GET => head.uri.query().unwrap_or_default().to_owned(),
            _ => body,
        },
        method: head.method.to_string(),
        path: head.uri.path().to_owned(),
        content_type: header(CONTENT_TYPE.as_str()),
        authorization: header(AUTHORIZATION.as_str()),
        idempotency_key: header("idempotency-key"),
        version: header("stripe-version"),
    };
    let mut reply = shared.with(|provider, now| provider.handle(now, &request))?;
    loop {
        match reply {
            Reply::Answer { at, answer } => {
                shared.wait_until(at).await;
                return response(answer);
            }
            Reply::Close { at } => {
                shared.wait_until(at).await;
                return Err(NoAnswer);
            }
            Reply::Running { at, run } => {
                // Spawned, so that the request runs to its end if the client disconnects.
                let shared = Arc::clone(&shared);
                let task = tokio::spawn(async move {
                    shared.wait_until(at).await;
                    shared.with(|provider, now| provider.resume(now, run))
                });
                reply = task.await.map_err(|_| NoAnswer)??;
            }
        }
    }
}

fn response(answer: Answer) -> Result<http::Response<Full<Bytes>>, NoAnswer> {
    let mut response = http::Response::builder().status(answer.status);
    for (name, value) in answer.headers {
        response = response.header(name, value);
    }
    response.body(Full::from(answer.body)).map_err(|_| NoAnswer)
}
