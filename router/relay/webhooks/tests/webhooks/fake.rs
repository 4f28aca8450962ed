//! A network in memory: a resolver, a connector, and a receiver that follows a script. It opens no socket.

use std::collections::{HashMap, VecDeque};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, UNIX_EPOCH};

use bytes::Bytes;
use futures::future::{BoxFuture, pending};
use parking_lot::Mutex;
use rotunda_webhooks::{
    Client, Connector, Policy, Resolver, Response, Secret, SendError, Sender, Stream, Trust, Webhook,
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

/// The secret, id, time, body and signature of the example in the official libraries' tests.
pub(crate) const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
pub(crate) const ID: &str = "msg_p5jXN8AQM9LWM0D4loKWxJek";
/// Thu, 25 Feb 2021 15:02:10 GMT.
pub(crate) const TIMESTAMP: u64 = 1_614_265_330;
pub(crate) const BODY: &str = r#"{"test": 2432232314}"#;
pub(crate) const SIGNATURE: &str = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";

pub(crate) const OK: &str = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok";

pub(crate) fn policy(allowed: &[&str]) -> Policy {
    Policy::new(allowed.iter().map(|network| network.parse().unwrap()))
}

pub(crate) fn system_trust() -> Trust {
    static TRUST: LazyLock<Trust> = LazyLock::new(|| Trust::load(None).unwrap());
    TRUST.clone()
}

/// Sends the example.
pub(crate) async fn send(client: &Client) -> Result<Response, SendError> {
    let secret: Secret = SECRET.parse().unwrap();
    let webhook = Webhook {
        id: ID,
        now: UNIX_EPOCH + Duration::from_secs(TIMESTAMP),
        body: Bytes::from_static(BODY.as_bytes()),
        secrets: &[&secret],
    };
    client.send(&webhook).await
}

/// Sends the example, and returns the status code.
pub(crate) async fn status(client: &Client) -> Result<u16, SendError> {
    send(client).await.map(|response| response.status.as_u16())
}

/// Reads a request with the example's body; `None` if the connection ends first.
pub(crate) async fn read_request(stream: &mut impl Stream) -> Option<String> {
    let mut request = Vec::new();
    while !request.ends_with(BODY.as_bytes()) {
        if stream.read_buf(&mut request).await.ok()? == 0 {
            return None;
        }
    }
    String::from_utf8(request).ok()
}

/// What the receiver does after it has read a request.
pub(crate) enum Reply {
    /// Writes this, and waits for the next request.
    Text(String),
    /// Writes this, and closes the connection.
    Close(&'static str),
    /// Writes the first text, and then the second one again and again, each time after this pause.
    Endless(&'static str, String, Duration),
}

#[derive(Default)]
pub(crate) struct State {
    /// The addresses of names. The lookup of a name with `None` never ends; that of another name fails.
    pub(crate) names: HashMap<String, Option<Vec<IpAddr>>>,
    /// Addresses that refuse connections.
    pub(crate) refusing: Vec<IpAddr>,
    /// Addresses that drop all packets.
    pub(crate) black_holes: Vec<IpAddr>,
    /// The replies to the next requests. After them, each request gets [`OK`].
    pub(crate) replies: VecDeque<Reply>,
    /// The calls of the resolver.
    pub(crate) lookups: Vec<String>,
    /// The calls of the connector.
    pub(crate) connects: Vec<SocketAddr>,
    pub(crate) requests: Vec<String>,
    pub(crate) open_connections: usize,
    /// Bytes that [`Reply::Endless`] has repeated.
    pub(crate) repeated: usize,
}

#[derive(Clone, Default)]
pub(crate) struct Network(Arc<Mutex<State>>);

impl Network {
    /// A network with an allowed receiver that gives these replies, and its client.
    pub(crate) fn with_receiver(replies: impl IntoIterator<Item = Reply>) -> (Self, Client) {
        let network = Self::default();
        network.set_name("receiver.test", &["10.1.0.7"]);
        network.with(|state| state.replies.extend(replies));
        let client = network.client(&["10.1.0.0/16"], "http://receiver.test:8080/in/hook?token=hush");
        (network, client)
    }

    pub(crate) fn with<T>(&self, access: impl FnOnce(&mut State) -> T) -> T {
        access(&mut self.0.lock())
    }

    pub(crate) fn set_name(&self, name: &str, addresses: &[&str]) {
        let addresses = addresses.iter().map(|address| address.parse().unwrap()).collect();
        self.0.lock().names.insert(name.to_owned(), Some(addresses));
    }

    pub(crate) fn sender(&self, allowed: &[&str]) -> Sender {
        let network = Arc::new(self.clone());
        Sender::with_network(policy(allowed), system_trust(), network.clone(), network)
    }

    pub(crate) fn client(&self, allowed: &[&str], url: &str) -> Client {
        self.sender(allowed).client(url.parse().unwrap())
    }

    pub(crate) fn connects(&self) -> Vec<String> {
        self.0.lock().connects.iter().map(ToString::to_string).collect()
    }

    /// The number of open connections, after all tasks have come to rest. Needs a paused clock.
    pub(crate) async fn open_connections(&self) -> usize {
        tokio::time::sleep(Duration::from_secs(1)).await;
        self.0.lock().open_connections
    }

    async fn serve(&self, stream: &mut impl Stream) -> Option<()> {
        // A TLS handshake begins with this byte. This receiver has no certificate.
        let first = stream.read_u8().await.ok().filter(|byte| *byte != 0x16)?;
        let mut request = format!("{}{}", char::from(first), read_request(stream).await?);
        loop {
            self.with(|state| state.requests.push(request));
            let reply = self.with(|state| state.replies.pop_front());
            match reply.unwrap_or_else(|| Reply::Text(OK.to_owned())) {
                Reply::Text(text) => stream.write_all(text.as_bytes()).await.ok()?,
                Reply::Close(text) => return stream.write_all(text.as_bytes()).await.ok(),
                Reply::Endless(start, part, pause) => {
                    stream.write_all(start.as_bytes()).await.ok()?;
                    loop {
                        stream.write_all(part.as_bytes()).await.ok()?;
                        self.with(|state| state.repeated += part.len());
                        tokio::time::sleep(pause).await;
                    }
                }
            }
            request = read_request(stream).await?;
        }
    }
}

impl Resolver for Network {
    fn resolve<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>> {
        Box::pin(async move {
            self.with(|state| state.lookups.push(name.to_owned()));
            match self.with(|state| state.names.get(name).cloned()) {
                Some(Some(addresses)) => Ok(addresses),
                Some(None) => pending().await,
                None => Err(io::ErrorKind::NotFound.into()),
            }
        })
    }
}

impl Connector for Network {
    fn connect(&self, address: SocketAddr) -> BoxFuture<'_, io::Result<Box<dyn Stream>>> {
        self.with(|state| state.connects.push(address));
        Box::pin(async move {
            if self.with(|state| state.black_holes.contains(&address.ip())) {
                return pending().await;
            }
            if self.with(|state| state.refusing.contains(&address.ip())) {
                return Err(io::Error::new(io::ErrorKind::ConnectionRefused, address.to_string()));
            }
            let (ours, mut theirs) = tokio::io::duplex(16 << 10);
            let network = self.clone();
            self.with(|state| state.open_connections += 1);
            tokio::spawn(async move {
                network.serve(&mut theirs).await;
                network.with(|state| state.open_connections -= 1);
            });
            Ok(Box::new(ours) as Box<dyn Stream>)
        })
    }
}
