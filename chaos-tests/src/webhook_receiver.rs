//! A receiver of webhooks on loopback, for the tests of relays and of upgrades. It records each request, and responds as
//! the test says. It shares no code with the relay's HTTP client.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use rotunda_tls::authority::{Authority, Holder};
use rotunda_tls::files::Files;
use rotunda_tls::https::{HttpsAcceptor, HttpsFiles};
use rotunda_tls::reload::TlsMaterial as _;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{ports, wait};

/// The body of all responses, which must not be stored.
pub const RESPONSE_BODY: &str = "text of the receiver";

/// A request that has arrived.
#[derive(Clone, Debug)]
pub struct Received {
    /// The headers, with names in lower case.
    pub headers: BTreeMap<String, String>,
    /// The body.
    pub body: String,
    /// What has become of the request.
    pub state: State,
}

/// What has become of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The relay waits for the response.
    Open,
    /// The connection ended without a response.
    Closed,
    /// The receiver responded.
    Answered {
        /// The status of the response.
        status: u16,
        /// The number of requests that had arrived by then.
        requests: usize,
    },
}

impl Received {
    /// The header `webhook-id`.
    pub fn id(&self) -> &str {
        &self.headers["webhook-id"]
    }

    /// The body as JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }

    /// True if the response had a status of 2xx.
    pub fn is_accepted(&self) -> bool {
        matches!(self.state, State::Answered { status: 200..300, .. })
    }
}

/// What survives a kill, as a database would.
struct Shared {
    requests: Mutex<Vec<Received>>,
    /// The status of responses; with `None`, requests stay open.
    status: watch::Sender<Option<u16>>,
    tls: Option<HttpsAcceptor>,
}

/// A running receiver. Dropping it stops it.
pub struct Receiver {
    address: SocketAddr,
    shared: Arc<Shared>,
    /// Stops the server, and its task.
    running: Option<(DropGuard, tokio::task::JoinHandle<()>)>,
}

impl Receiver {
    /// Starts a receiver that responds with 204.
    pub async fn start() -> Self {
        Self::start_with(None).await
    }

    /// Starts a receiver with a certificate of a new CA in `folder`. Returns the CA's certificate file too.
    pub async fn start_https(folder: &Path) -> (Self, PathBuf) {
        let authority = Authority::create(folder, "museum").unwrap();
        let issued = authority.add(&Holder::Https("hooks".to_owned()), &["127.0.0.1".to_owned()], 1);
        let Files { ca, cert, key } = Files::within(&issued.unwrap());
        let acceptor = HttpsAcceptor::read(&HttpsFiles { cert, key }).unwrap();
        (Self::start_with(Some(acceptor)).await, ca)
    }

    async fn start_with(tls: Option<HttpsAcceptor>) -> Self {
        let shared = Shared {
            requests: Mutex::default(),
            status: watch::Sender::new(Some(204)),
            tls,
        };
        let mut receiver = Self {
            address: ports::free(),
            shared: Arc::new(shared),
            running: None,
        };
        receiver.start_again().await;
        receiver
    }

    /// The URL for a subscription.
    pub fn url(&self) -> String {
        let scheme = if self.shared.tls.is_some() { "https" } else { "http" };
        format!("{scheme}://{}/in?token=hush", self.address)
    }

    /// Responds with this status to all open and future requests. 429 requests a pause of an hour.
    pub fn respond(&self, status: u16) {
        self.shared.status.send_replace(Some(status));
    }

    /// Leaves future requests open.
    pub fn fall_silent(&self) {
        self.shared.status.send_replace(None);
    }

    /// Closes the listener and all connections.
    pub async fn kill(&mut self) {
        let (stop, task) = self.running.take().unwrap();
        drop(stop);
        task.await.unwrap();
        for request in self.shared.requests.lock().iter_mut() {
            if request.state == State::Open {
                request.state = State::Closed;
            }
        }
    }

    /// Listens again after [`Receiver::kill`], at the same address.
    pub async fn start_again(&mut self) {
        let listener = TcpListener::bind(self.address).await.unwrap();
        let (shared, stop) = (Arc::clone(&self.shared), CancellationToken::new());
        let guard = stop.clone().drop_guard();
        let task = tokio::spawn(async move {
            let mut connections = JoinSet::new();
            while let Some(accepted) = stop.run_until_cancelled(listener.accept()).await {
                connections.spawn(accept(accepted.unwrap().0, Arc::clone(&shared)));
            }
            drop(listener);
            connections.shutdown().await;
        });
        self.running = Some((guard, task));
    }

    /// All requests, in the order of their arrival.
    pub fn requests(&self) -> Vec<Received> {
        self.shared.requests.lock().clone()
    }

    /// Waits until the requests fulfil a condition, and returns them.
    pub async fn until(&self, what: &str, condition: impl Fn(&[Received]) -> bool) -> Vec<Received> {
        wait::until(what, async || match self.requests() {
            requests if condition(&requests) => Ok(requests),
            requests => Err(format!(
                "{} requests, the last one {:?}",
                requests.len(),
                requests.last()
            )),
        })
        .await
    }

    /// Waits until all these events have been accepted, not counting the first `skipped` requests.
    pub async fn until_accepted(&self, ids: &BTreeSet<String>, skipped: usize) {
        assert!(!ids.is_empty());
        wait::until("all events at the receiver", async || {
            let mut missing = ids.clone();
            for request in self
                .requests()
                .iter()
                .skip(skipped)
                .filter(|request| request.is_accepted())
            {
                missing.remove(request.id());
            }
            missing.is_empty().then_some(()).ok_or(format!("missing: {missing:?}"))
        })
        .await;
    }
}

async fn accept(stream: TcpStream, shared: Arc<Shared>) {
    match &shared.tls {
        None => serve(stream, &shared).await,
        Some(tls) => {
            if let Ok((stream, _)) = tls.accept(stream).await {
                serve(stream, &shared).await;
            }
        }
    }
}

async fn serve(mut stream: impl AsyncRead + AsyncWrite + Unpin, shared: &Shared) {
    while let Some(request) = read_request(&mut stream).await {
        let index = {
            let mut requests = shared.requests.lock();
            requests.push(request);
            requests.len() - 1
        };
        let mut statuses = shared.status.subscribe();
        let status = tokio::select! {
            biased;
            _ = stream.read_u8() => None,
            status = statuses.wait_for(Option::is_some) => *status.unwrap(),
        };
        {
            let mut all = shared.requests.lock();
            let requests = all.len();
            all[index].state = status.map_or(State::Closed, |status| State::Answered { status, requests });
        }
        let response = match status {
            None => return,
            Some(204) => "HTTP/1.1 204 No Content\r\n\r\n".to_owned(),
            Some(429) => "HTTP/1.1 429 Later\r\nretry-after: 3600\r\ncontent-length: 0\r\n\r\n".to_owned(),
            Some(status) => format!(
                "HTTP/1.1 {status} {RESPONSE_BODY}\r\ncontent-length: {}\r\n\r\n{RESPONSE_BODY}",
                RESPONSE_BODY.len()
            ),
        };
        // If this fails, the next read ends the loop.
        let _ = stream.write_all(response.as_bytes()).await;
    }
}

/// `None` if the connection ends first.
async fn read_request(stream: &mut (impl AsyncRead + Unpin)) -> Option<Received> {
    let mut bytes = Vec::new();
    loop {
        stream.read_buf(&mut bytes).await.ok().filter(|read| *read > 0)?;
        let mut headers = [httparse::EMPTY_HEADER; 32];
        let mut head = httparse::Request::new(&mut headers);
        let httparse::Status::Complete(start) = head.parse(&bytes).unwrap() else {
            continue;
        };
        assert_eq!((head.method, head.path), (Some("POST"), Some("/in?token=hush")));
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
        let headers = head.headers.iter();
        let headers: BTreeMap<_, _> = headers.map(|h| (h.name.to_lowercase(), text(h.value))).collect();
        if bytes.len() == start + headers["content-length"].parse::<usize>().unwrap() {
            return Some(Received {
                headers,
                body: text(&bytes[start..]),
                state: State::Open,
            });
        }
    }
}
