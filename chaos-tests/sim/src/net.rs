//! The simulated network below the real clients and servers.
//!
//! [`SimDial`] replaces TCP. It calls the other host's services directly, in the same process, and passes request and
//! response bodies through [`DelayedBody`], which delivers their frames late but in order, as a TCP stream does.
//! Programs therefore see network faults as they would in production: late frames, stalled streams, refused and broken
//! connections.
//!
//! Calls may overtake each other; frames of one stream do not. A unary call may arrive twice, as behind a proxy that
//! retries.

mod body;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, Full};
use parking_lot::Mutex;
use rotunda_protocol::dial::{BadAddress, Callee, Dial, Line, LineError};
use rotunda_protocol::{KEEP_ALIVE_INTERVAL, KEEP_ALIVE_TIMEOUT};
use rotunda_raft_storage::scope::Scope;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tonic::body::Body;
use tonic::service::Routes;
use tower::{Service as _, service_fn};

use self::body::DelayedBody;
use super::rng::SeededRng;

/// A host's number: nodes from 1, clients from 101.
pub type HostId = u32;

/// How long an attempt to connect over a cut link takes to fail.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// How long TCP takes to retransmit a lost frame.
const RETRANSMIT_DELAY: Duration = Duration::from_millis(200);

/// A snapshot is under way when this many of its frames have arrived.
const SNAPSHOT_FRAMES: u32 = 5;

/// Called with a node to which a snapshot is under way.
pub type SnapshotHook = Arc<dyn Fn(HostId) + Send + Sync>;

/// Conditions of one direction between two hosts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkConditions {
    /// Shortest delay of a frame.
    pub delay_min: Duration,
    /// Longest delay of a frame.
    pub delay_max: Duration,
    /// How many of a thousand frames are lost and retransmitted.
    pub loss_per_mille: u32,
    /// How many of a thousand unary calls arrive twice.
    pub duplicates_per_mille: u32,
    /// Bandwidth in bytes per second; `None` for unlimited.
    pub bytes_per_second: Option<u32>,
    /// Nothing gets through.
    pub cut: bool,
}

impl Default for LinkConditions {
    fn default() -> Self {
        Self {
            delay_min: Duration::from_micros(50),
            delay_max: Duration::from_micros(400),
            loss_per_mille: 0,
            duplicates_per_mille: 0,
            bytes_per_second: None,
            cut: false,
        }
    }
}

/// Counts of network events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NetCounts {
    /// Calls that reached a host.
    pub calls: u64,
    /// Frames delivered.
    pub frames: u64,
    /// Frames lost and retransmitted.
    pub lost: u64,
    /// Unary calls that arrived twice.
    pub duplicated: u64,
    /// Failed attempts to connect.
    pub refused: u64,
    /// Broken connections.
    pub broken: u64,
    /// Snapshots sent from node to node.
    pub snapshots: u64,
}

struct Host {
    /// The host's tasks, which can be paused or killed together.
    scope: Scope,
    routes: Routes,
}

struct Connection {
    from: HostId,
    to: HostId,
    broken: watch::Sender<bool>,
}

struct NetState {
    rng: SeededRng,
    addresses: BTreeMap<String, HostId>,
    hosts: BTreeMap<HostId, Host>,
    /// Conditions that differ from the default, by sender and receiver.
    conditions: BTreeMap<(HostId, HostId), LinkConditions>,
    default_conditions: LinkConditions,
    /// Hosts whose links are all cut, whatever their other conditions are.
    isolated: BTreeSet<HostId>,
    connections: BTreeMap<u64, Connection>,
    next_connection: u64,
    counts: NetCounts,
    snapshot_hook: Option<SnapshotHook>,
}

/// The simulated network. Clones share its state.
#[derive(Clone)]
pub struct Net {
    state: Arc<Mutex<NetState>>,
    /// Changes whenever link conditions change, which wakes frames that wait for a cut link.
    changes: watch::Sender<u64>,
}

impl fmt::Debug for Net {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Net").finish_non_exhaustive()
    }
}

impl Net {
    /// A network without hosts.
    #[must_use]
    pub fn new(rng: SeededRng, default_conditions: LinkConditions) -> Self {
        let state = NetState {
            rng,
            addresses: BTreeMap::new(),
            hosts: BTreeMap::new(),
            conditions: BTreeMap::new(),
            default_conditions,
            isolated: BTreeSet::new(),
            connections: BTreeMap::new(),
            next_connection: 0,
            counts: NetCounts::default(),
            snapshot_hook: None,
        };
        Self {
            state: Arc::new(Mutex::new(state)),
            changes: watch::Sender::new(0),
        }
    }

    /// The URL of a host.
    #[must_use]
    pub fn address(host: HostId) -> String {
        format!("http://host-{host}:7001")
    }

    /// The dialer for calls from host `from`.
    #[must_use]
    pub fn dial(&self, from: HostId) -> Arc<dyn Dial> {
        Arc::new(SimDial {
            net: self.clone(),
            from,
        })
    }

    /// Calls `hook` in the middle of each snapshot that has several chunks.
    pub fn watch_snapshots(&self, hook: SnapshotHook) {
        self.state.lock().snapshot_hook = Some(hook);
    }

    /// Connects a host to the network.
    pub fn add_host(&self, host: HostId, scope: Scope, routes: Routes) {
        let mut state = self.state.lock();
        state.addresses.insert(Self::address(host), host);
        state.hosts.insert(host, Host { scope, routes });
    }

    /// Disconnects a host, and breaks all connections from and to it.
    pub fn remove_host(&self, host: HostId) {
        self.state.lock().hosts.remove(&host);
        self.break_connections(|connection| connection.from == host || connection.to == host);
    }

    /// Sets the conditions from one host to another; `None` restores the default.
    pub fn set_conditions(&self, from: HostId, to: HostId, conditions: Option<LinkConditions>) {
        {
            let mut state = self.state.lock();
            match conditions {
                Some(conditions) => state.conditions.insert((from, to), conditions),
                None => state.conditions.remove(&(from, to)),
            };
        }
        self.changes.send_modify(|version| *version += 1);
    }

    /// Restores the default conditions on all links.
    pub fn reset_conditions(&self) {
        self.state.lock().conditions.clear();
        self.changes.send_modify(|version| *version += 1);
    }

    /// Cuts all links of a host, or ends that. [`Net::reset_conditions`] does not end it.
    pub fn isolate(&self, host: HostId, is_isolated: bool) {
        match is_isolated {
            true => self.state.lock().isolated.insert(host),
            false => self.state.lock().isolated.remove(&host),
        };
        self.changes.send_modify(|version| *version += 1);
    }

    /// Breaks all connections between two hosts, as a restarted firewall does.
    pub fn reset_connections(&self, one: HostId, other: HostId) {
        self.break_connections(|connection| {
            (connection.from, connection.to) == (one, other) || (connection.from, connection.to) == (other, one)
        });
    }

    /// Counts of network events so far.
    #[must_use]
    pub fn counts(&self) -> NetCounts {
        self.state.lock().counts
    }

    fn break_connections(&self, which: impl Fn(&Connection) -> bool) {
        let broken: Vec<watch::Sender<bool>> = {
            let mut state = self.state.lock();
            let numbers: Vec<u64> = state
                .connections
                .iter()
                .filter(|(_, connection)| which(connection))
                .map(|(number, _)| *number)
                .collect();
            state.counts.broken += numbers.len() as u64;
            numbers
                .iter()
                .filter_map(|number| state.connections.remove(number))
                .map(|connection| connection.broken)
                .collect()
        };
        for connection in broken {
            connection.send_replace(true);
        }
    }

    fn conditions(&self, from: HostId, to: HostId) -> LinkConditions {
        let state = self.state.lock();
        let conditions = state.conditions.get(&(from, to)).copied();
        let mut conditions = conditions.unwrap_or(state.default_conditions);
        conditions.cut |= state.isolated.contains(&from) || state.isolated.contains(&to);
        conditions
    }

    /// Delay of a frame of `bytes` that is sent now. Counts the frame.
    fn delay(&self, from: HostId, to: HostId, bytes: usize) -> Duration {
        let mut state = self.state.lock();
        let conditions = state
            .conditions
            .get(&(from, to))
            .copied()
            .unwrap_or(state.default_conditions);
        state.counts.frames += 1;
        let mut delay = state.rng.duration(conditions.delay_min, conditions.delay_max);
        if state.rng.per_mille(conditions.loss_per_mille) {
            state.counts.lost += 1;
            delay += RETRANSMIT_DELAY;
        }
        if let Some(rate) = conditions.bytes_per_second {
            let nanos = (bytes as u64).saturating_mul(1_000_000_000) / u64::from(rate.max(1));
            delay += Duration::from_nanos(nanos);
        }
        delay
    }

    /// Delivers some unary calls a second time, later, and discards the second response. Returns the request for its
    /// first delivery.
    async fn maybe_duplicate(
        &self,
        from: HostId,
        to: HostId,
        scope: &Scope,
        routes: &Routes,
        request: http::Request<Body>,
    ) -> Result<http::Request<Body>, LineError> {
        if !UNARY_CALLS.iter().any(|call| request.uri().path().ends_with(call)) {
            return Ok(request);
        }
        let duplicate = {
            let mut state = self.state.lock();
            let conditions = state
                .conditions
                .get(&(from, to))
                .copied()
                .unwrap_or(state.default_conditions);
            let duplicate = state.rng.per_mille(conditions.duplicates_per_mille);
            state.counts.duplicated += u64::from(duplicate);
            duplicate
        };
        if !duplicate {
            return Ok(request);
        }
        let (head, body) = request.into_parts();
        let body = body.collect().await.map_err(LineError::because)?.to_bytes();
        let copy = http::Request::from_parts(head.clone(), Body::new(Full::new(body.clone())));
        let (mut routes, delay) = (routes.clone(), self.delay(from, to, body.len()));
        scope.spawn(async move {
            sleep(delay).await;
            // The caller gets the response to the first delivery.
            let _ = routes.call(copy).await;
        });
        Ok(http::Request::from_parts(head, Body::new(Full::new(body))))
    }

    fn refuse(&self, why: &str) -> LineError {
        self.state.lock().counts.refused += 1;
        LineError::because(why.to_owned())
    }

    fn connect(&self, from: HostId, to: HostId) -> ConnectionHandle {
        let broken = watch::Sender::new(false);
        let mut state = self.state.lock();
        state.counts.calls += 1;
        let number = state.next_connection;
        state.next_connection += 1;
        let watched = broken.subscribe();
        state.connections.insert(number, Connection { from, to, broken });
        ConnectionHandle(Arc::new(ConnectionInner {
            net: self.clone(),
            number,
            from,
            to,
            broken: watched,
        }))
    }

    async fn call(
        self,
        from: HostId,
        address: String,
        request: http::Request<Body>,
    ) -> Result<http::Response<Body>, LineError> {
        let to = self.state.lock().addresses.get(&address).copied();
        let Some(to) = to else {
            return Err(self.refuse("no such host"));
        };
        if self.conditions(from, to).cut || self.conditions(to, from).cut {
            sleep(CONNECT_TIMEOUT).await;
            return Err(self.refuse("timed out while connecting"));
        }
        sleep(self.delay(from, to, 0)).await;
        let found = {
            let state = self.state.lock();
            state
                .hosts
                .get(&to)
                .map(|host| (host.scope.clone(), host.routes.clone()))
        };
        let Some((scope, mut routes)) = found else {
            return Err(self.refuse("connection refused"));
        };
        let connection = self.connect(from, to);
        let snapshot_hook = request.uri().path().ends_with("Snapshot").then(|| {
            let mut state = self.state.lock();
            state.counts.snapshots += 1;
            state.snapshot_hook.clone()
        });
        let request = self.maybe_duplicate(from, to, &scope, &routes, request).await?;
        let request = request.map(|body| {
            let body = DelayedBody::new(body, connection.clone(), false);
            let Some(hook) = snapshot_hook.flatten() else {
                return Body::new(body);
            };
            let mut frames = 0;
            Body::new(body.map_frame(move |frame| {
                frames += 1;
                if frames == SNAPSHOT_FRAMES {
                    hook(to);
                }
                frame
            }))
        });
        // The call runs in the caller's task, but its work belongs to the called host: pausing or killing that host
        // affects it.
        let answer = scope.wrap(async move { routes.call(request).await });
        let response = tokio::select! {
            biased;
            () = connection.broken() => return Err(LineError::because("the connection broke")),
            answer = answer => answer.map_err(LineError::because)?,
        };
        connection.deliver(true, 0).await?;
        Ok(response.map(|body| Body::new(DelayedBody::new(body, connection, true))))
    }
}

/// Unary calls, which [`Net::maybe_duplicate`] may deliver twice. Streams cannot be delivered again.
const UNARY_CALLS: [&str; 11] = [
    "/Describe",
    "/Report",
    "/Query",
    "/Status",
    "/AssignVenues",
    "/SetLimits",
    "/RaiseVersion",
    "/Drain",
    "/FillCalendar",
    "/RegisterNode",
    "/TransferLeader",
];

/// An open connection. It ends when all handles are dropped.
#[derive(Clone)]
struct ConnectionHandle(Arc<ConnectionInner>);

struct ConnectionInner {
    net: Net,
    number: u64,
    from: HostId,
    to: HostId,
    broken: watch::Receiver<bool>,
}

impl Drop for ConnectionInner {
    fn drop(&mut self) {
        self.net.state.lock().connections.remove(&self.number);
    }
}

impl ConnectionHandle {
    /// Sender and receiver. `is_response` means from the called host to the caller.
    fn direction(&self, is_response: bool) -> (HostId, HostId) {
        if is_response {
            (self.0.to, self.0.from)
        } else {
            (self.0.from, self.0.to)
        }
    }

    async fn broken(&self) {
        let mut broken = self.0.broken.clone();
        // An error means that the network itself is gone, which also breaks the connection.
        let _ = broken.wait_for(|broken| *broken).await;
    }

    /// When a frame that is sent now arrives at the earliest.
    fn arrival(&self, is_response: bool, bytes: usize) -> Instant {
        let (from, to) = self.direction(is_response);
        Instant::now() + self.0.net.delay(from, to, bytes)
    }

    /// Waits until the link is no longer cut. Breaks the connection if that takes longer than the keep-alive timeout.
    async fn wait_while_cut(&self, is_response: bool) -> Result<(), LineError> {
        let (from, to) = self.direction(is_response);
        let mut changes = self.0.net.changes.subscribe();
        let keep_alive_timeout = sleep(KEEP_ALIVE_INTERVAL + KEEP_ALIVE_TIMEOUT);
        let mut keep_alive_timeout = std::pin::pin!(keep_alive_timeout);
        loop {
            // The opposite direction may still be cut. Then this frame arrives without an acknowledgement, which the
            // sender notices later.
            if !self.0.net.conditions(from, to).cut {
                return Ok(());
            }
            tokio::select! {
                biased;
                () = self.broken() => return Err(LineError::because("the connection broke")),
                _ = changes.changed() => {}
                () = &mut keep_alive_timeout => {
                    let number = self.0.number;
                    let connection = self.0.net.state.lock().connections.remove(&number);
                    if let Some(connection) = connection {
                        self.0.net.state.lock().counts.broken += 1;
                        connection.broken.send_replace(true);
                    }
                    return Err(LineError::because("keep-alive timed out"));
                }
            }
        }
    }

    /// Delivers something that is not part of a body, such as response headers.
    async fn deliver(&self, is_response: bool, bytes: usize) -> Result<(), LineError> {
        let arrival = self.arrival(is_response, bytes);
        tokio::time::sleep_until(arrival).await;
        self.wait_while_cut(is_response).await
    }
}

/// The [`Dial`] implementation over a [`Net`].
#[derive(Clone, Debug)]
struct SimDial {
    net: Net,
    from: HostId,
}

impl Dial for SimDial {
    fn line(&self, callee: Callee<'_>, _window_bytes: u32) -> Result<Line, BadAddress> {
        let (net, from, address) = (self.net.clone(), self.from, callee.address.to_owned());
        Ok(Line::new(service_fn(move |request| {
            net.clone().call(from, address.clone(), request)
        })))
    }
}
