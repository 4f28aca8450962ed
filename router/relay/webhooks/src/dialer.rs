//! Opens a connection to a receiver: resolves its name, checks all addresses, connects to one of them, and performs
//! the TLS handshake. This is the only caller of the [`Connector`]. No answer of DNS is cached.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, Shared};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout_at};

use crate::endpoint::{Destination, Endpoint, UrlError};
use crate::error::SendError;
use crate::network::{Connector, Resolver, Stream};
use crate::policy::Policy;
use crate::tls::{self, Trust};

/// How long an address gets before the next one is tried as well (RFC 8305).
const CONNECT_STAGGER: Duration = Duration::from_millis(250);
/// Maximum number of addresses that are tried for one connection. Further ones are only checked.
const MAX_TRIED: usize = 6;

/// A lookup that is under way. It yields no address if it fails.
type Lookup = Shared<BoxFuture<'static, Vec<IpAddr>>>;

pub(crate) struct Dialer {
    policy: Policy,
    trust: Trust,
    resolver: Arc<dyn Resolver>,
    connector: Arc<dyn Connector>,
    /// At most one lookup for each name, so a silent name server blocks one thread, however many attempts wait.
    lookups: Arc<Mutex<HashMap<String, Lookup>>>,
}

impl Dialer {
    pub(crate) fn new(
        policy: Policy,
        trust: Trust,
        resolver: Arc<dyn Resolver>,
        connector: Arc<dyn Connector>,
    ) -> Self {
        Self {
            policy,
            trust,
            resolver,
            connector,
            lookups: Arc::default(),
        }
    }

    pub(crate) async fn dial(&self, endpoint: &Endpoint, deadline: Instant) -> Result<Box<dyn Stream>, SendError> {
        let addresses = timeout_at(deadline, self.checked_addresses(endpoint)).await;
        let addresses = addresses.map_err(|_| SendError::Dns)??;
        let stream = timeout_at(deadline, self.connect(&addresses, endpoint.port)).await;
        let stream = stream
            .unwrap_or(Err(io::ErrorKind::TimedOut))
            .map_err(SendError::Connect)?;
        let Some(name) = endpoint.server_name.clone() else {
            return Ok(stream);
        };
        match timeout_at(deadline, self.trust.connector.connect(name, stream)).await {
            Ok(Ok(stream)) => Ok(Box::new(stream)),
            Ok(Err(error)) => Err(SendError::Tls(tls::reason(&error))),
            Err(_) => Err(SendError::Tls("timed out")),
        }
    }

    /// The addresses of the host, if the policy permits all of them.
    async fn checked_addresses(&self, endpoint: &Endpoint) -> Result<Vec<IpAddr>, SendError> {
        let (addresses, if_empty) = match &endpoint.destination {
            Destination::Address(address) => (vec![*address], SendError::Dns),
            Destination::Localhost => (self.policy.allowed_loopback(), SendError::NotPublic),
            Destination::Name(name) => (self.lookup(name).await, SendError::Dns),
        };
        if addresses.is_empty() {
            return Err(if_empty);
        }
        for address in &addresses {
            let checked = self.policy.check_address(*address, endpoint.is_https());
            checked.map_err(|error| match error {
                UrlError::PlainHttp => SendError::PlainHttp,
                _ => SendError::NotPublic,
            })?;
        }
        Ok(addresses)
    }

    /// Starts a lookup, or joins the one that is under way.
    fn lookup(&self, name: &str) -> Lookup {
        let mut lookups = self.lookups.lock();
        let lookup = lookups.entry(name.to_owned()).or_insert_with(|| {
            let (resolver, lookups, name) = (self.resolver.clone(), self.lookups.clone(), name.to_owned());
            // A task of its own, because the lookup goes on when the attempts that wait for it have given up.
            let task = tokio::spawn(async move {
                let found = resolver.resolve(&name).await;
                lookups.lock().remove(&name);
                found.unwrap_or_default()
            });
            task.map(Result::unwrap_or_default).boxed().shared()
        });
        lookup.clone()
    }

    /// Connects to the first address that accepts, so that a dead server or a broken route for IPv6 loses no event.
    async fn connect(&self, addresses: &[IpAddr], port: u16) -> Result<Box<dyn Stream>, io::ErrorKind> {
        let mut untried = alternate_families(addresses).into_iter().take(MAX_TRIED).peekable();
        let mut connecting = FuturesUnordered::new();
        let mut last_error = io::ErrorKind::AddrNotAvailable;
        loop {
            let next = untried.next();
            connecting.extend(next.map(|address| self.connector.connect(SocketAddr::new(address, port))));
            tokio::select! {
                biased;
                result = connecting.next() => match result {
                    Some(Ok(stream)) => return Ok(stream),
                    Some(Err(error)) => last_error = error.kind(),
                    None => return Err(last_error),
                },
                () = sleep(CONNECT_STAGGER), if untried.peek().is_some() => {}
            }
        }
    }
}

/// Reorders addresses so that IPv4 and IPv6 take turns. The first one stays first.
fn alternate_families(addresses: &[IpAddr]) -> Vec<IpAddr> {
    let first_is_v4 = addresses.first().is_some_and(IpAddr::is_ipv4);
    let (preferred, other): (Vec<IpAddr>, Vec<IpAddr>) =
        addresses.iter().partition(|address| address.is_ipv4() == first_is_v4);
    let pairs = (0..addresses.len()).flat_map(|index| [preferred.get(index), other.get(index)]);
    pairs.flatten().copied().collect()
}
