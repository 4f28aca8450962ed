//! A model of a cluster, to test the invariants with: it generates correct histories from a seed.
//!
//! Clients hold, confirm, extend, release, cancel, rebook and read, and scan tickets at gates. Requests and responses
//! get lost, leaders stop, clients retry under the same key, and some outcomes stay unknown. The model uses the
//! product's booking rules but no disk, network or consensus: each shard is a single log in memory that never loses an
//! entry. Its histories are therefore sound, and every invariant has to accept them. Changing one fact in such a
//! history shows whether the invariants notice. The benchmark of the checkers uses these histories, too.
//!
//! After all requests, a few orders are placed, paid and cancelled (`orders`).

mod catalogue;
mod clients;
mod orders;
mod placement;
mod shard;
mod vouchers;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Reply;
use rotunda_booking::query::Query;

use self::clients::Client;
use self::shard::Shard;
use crate::lines::{Fault, Header, Heal, Healing, Op, OpKind, Phase, VERSION};
use crate::reader::SavedHistory;

/// One millisecond. The model's clock counts nanoseconds.
const MILLI: u64 = 1_000_000;
/// After this time without a response, a client retries a command, or gives up a read.
const RETRY_AFTER: u64 = 400 * MILLI;
/// Maximum number of attempts for one command. Reads are sent only once.
const MAX_ATTEMPTS: u32 = 4;
/// How often leaders look for expired holds.
const EXPIRY_INTERVAL: u64 = 250 * MILLI;
/// Time until a stopped leader is replaced.
const ELECTION_TIME: u64 = 900 * MILLI;

/// Size and seed of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    /// All random choices derive from this seed.
    pub seed: u64,
    /// Approximate number of requests.
    pub operations: usize,
    /// Number of concurrent clients.
    pub clients: usize,
    /// Number of shards. Each has one venue.
    pub shards: u32,
    /// Time between stops of a leader, in milliseconds; 0 for none.
    pub fault_every_ms: u64,
}

impl Default for Plan {
    fn default() -> Self {
        Plan {
            seed: 1,
            operations: 1_500,
            clients: 12,
            shards: 2,
            fault_every_ms: 15_000,
        }
    }
}

/// The SplitMix64 random number generator.
#[derive(Clone, Debug)]
pub struct SplitMix64(u64);

impl SplitMix64 {
    /// A generator for a seed.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        SplitMix64(seed ^ 0x5851_f42d_4c95_7f2d)
    }

    /// Any number.
    pub fn any(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut x = self.0;
        x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        x ^ (x >> 31)
    }

    /// A number below `end`.
    pub fn below(&mut self, end: u64) -> u64 {
        self.any() % end.max(1)
    }

    /// True with this probability in percent.
    pub fn percent(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    /// One element of a slice; `None` if it is empty.
    pub fn pick<'a, T>(&mut self, of: &'a [T]) -> Option<&'a T> {
        of.get(usize::try_from(self.below(of.len() as u64)).unwrap_or(0))
    }
}

/// What a request contains.
#[derive(Clone, Debug)]
enum RequestBody {
    Command(Command),
    Read(Query),
}

/// A request without a response so far.
#[derive(Debug)]
struct Request {
    op: Op,
    body: RequestBody,
    shard: u64,
    /// The client that waits for the outcome; `None` for a second request that another device sends under the same key.
    client: Option<usize>,
    /// True until the request has an outcome.
    open: bool,
}

/// What happens next in the model. A request is given by its position in [`ModelCluster::requests`].
#[derive(Clone, Debug)]
enum Event {
    /// A client sends its next request.
    NextRequest(usize),
    /// An attempt reaches its shard.
    Arrive(usize),
    /// A shard's leader commits the waiting commands as one entry.
    Flush(u64),
    /// A response reaches its client.
    Response(usize, Box<Response>),
    /// The attempt with this number has timed out.
    Overdue(usize, u32),
    /// The leaders expire holds that are due.
    ExpireHolds,
    /// A leader stops.
    StopLeader,
    /// A new leader takes over in this shard, which ends the fault with this number.
    Elected(u64, u64),
}

#[derive(Clone, Debug)]
enum Response {
    /// The reply to a command.
    Replied(Reply),
    /// What a read shows, with the log index of that state.
    Shown(u64, crate::messages::OpResponse),
}

/// The model with all of its state.
struct ModelCluster {
    plan: Plan,
    rng: SplitMix64,
    now: u64,
    /// Time and number of each scheduled event, the earliest first.
    events: BinaryHeap<Reverse<(u64, u64)>>,
    /// The events, by their number in `events`.
    due: BTreeMap<u64, Event>,
    /// Number of the latest scheduled event.
    scheduled: u64,
    shards: BTreeMap<u64, Shard>,
    clients: Vec<Client>,
    requests: Vec<Request>,
    /// Number of requests that clients have sent so far, without repetitions.
    sent: usize,
    /// Number of faults so far.
    faults: u64,
    saved: SavedHistory,
}

/// Generates a history.
#[must_use]
pub fn history(plan: Plan) -> SavedHistory {
    let environment = [
        ("what", "a model of a cluster".to_owned()),
        ("nodes", "3".to_owned()),
        ("shards", plan.shards.to_string()),
        ("clients", plan.clients.to_string()),
    ];
    let header = Header {
        version: VERSION,
        name: "model".to_owned(),
        seed: Some(plan.seed),
        command: format!("rotunda_history::model_cluster::history({plan:?})"),
        environment: environment
            .into_iter()
            .map(|(name, text)| (name.to_owned(), text))
            .collect(),
        ..Header::default()
    };
    // Longer runs get more slots: one more day for every 400 requests per shard.
    let days = 1 + i32::try_from(plan.operations / (plan.shards as usize * 400)).unwrap_or(0);
    let mut cluster = ModelCluster {
        plan,
        rng: SplitMix64::new(plan.seed),
        now: MILLI,
        events: BinaryHeap::new(),
        due: BTreeMap::new(),
        scheduled: 0,
        shards: (1..=u64::from(plan.shards))
            .map(|id| (id, Shard::new(id, days)))
            .collect(),
        clients: (0..plan.clients).map(Client::new).collect(),
        requests: Vec::new(),
        sent: 0,
        faults: 0,
        saved: SavedHistory {
            header,
            ..SavedHistory::default()
        },
    };
    cluster.run();
    cluster.end()
}

impl ModelCluster {
    fn run(&mut self) {
        for client in 0..self.clients.len() {
            self.after(0, Event::NextRequest(client));
        }
        self.after(EXPIRY_INTERVAL, Event::ExpireHolds);
        if self.plan.fault_every_ms > 0 {
            self.after(self.plan.fault_every_ms * MILLI, Event::StopLeader);
        }
        while let Some(Reverse((at, number))) = self.events.pop() {
            self.now = at;
            if let Some(event) = self.due.remove(&number) {
                self.handle(event);
            }
        }
    }

    fn is_over(&self) -> bool {
        self.sent >= self.plan.operations
    }

    fn after(&mut self, nanos: u64, event: Event) {
        self.scheduled += 1;
        self.events.push(Reverse((self.now + nanos, self.scheduled)));
        self.due.insert(self.scheduled, event);
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::NextRequest(client) => {
                if !self.is_over() {
                    self.send_next_request(client);
                }
            }
            Event::Arrive(request) => self.arrive(request),
            Event::Flush(shard) => self.flush(shard, true),
            Event::Response(request, answer) => self.answer(request, &answer),
            Event::Overdue(request, attempt) => self.overdue(request, attempt),
            Event::ExpireHolds => {
                if !self.is_over() {
                    let now = self.now;
                    self.shards.values_mut().for_each(|shard| shard.expire(now));
                    self.after(EXPIRY_INTERVAL, Event::ExpireHolds);
                }
            }
            Event::StopLeader => self.stop_leader(),
            Event::Elected(shard, fault) => {
                if let Some(shard) = self.shards.get_mut(&shard) {
                    shard.elect();
                }
                self.record_fault(fault, Phase::End);
            }
        }
    }

    /// Lets a client send a command or a read.
    fn send_next_request(&mut self, client: usize) {
        let next = self.clients[client].next_request(&mut self.rng, &self.shards);
        let (shard, body, venue) = next;
        let name = self.clients[client].name.clone();
        let mut op = match &body {
            RequestBody::Command(command) => Op::of_command(name, command, self.now),
            RequestBody::Read(Query::Booking { booking }) => {
                let mut op = Op::new(name, OpKind::Read, Default::default(), self.now);
                op.request.booking = Some(*booking);
                op
            }
            RequestBody::Read(_) => Op::new(name, OpKind::Availability, Default::default(), self.now),
        };
        op.request.venue = Some(venue);
        self.sent += 1;
        if matches!(body, RequestBody::Command(_)) && self.rng.percent(2) {
            let returned = self.now + MILLI;
            let rejected = Op {
                status: Some(429),
                ..op.with_rejection("rate_limited", returned)
            };
            self.saved.operations.push(rejected);
            self.after(self.plan.clients as u64 * MILLI, Event::NextRequest(client));
            return;
        }
        let duplicate = matches!(body, RequestBody::Command(_)) && self.rng.percent(6);
        let retry = matches!(body, RequestBody::Command(_)) && self.rng.percent(6);
        let reused = self.clients[client].reuse_key(&mut self.rng, &body);
        self.send(op.clone(), body.clone(), shard, Some(client), 0);
        if duplicate || retry {
            let delay = if retry { self.rng.below(3_000) * MILLI } else { 0 };
            let other = Op {
                client: format!("{}/{}", op.client, self.requests.len()),
                invoked_ns: self.now + delay,
                ..op.clone()
            };
            self.send(other, body, shard, None, delay);
        }
        if let Some(command) = reused {
            let client = format!("{}/{}", op.client, self.requests.len());
            let mut other = Op::of_command(client, &command, self.now);
            other.request.venue = op.request.venue;
            self.send(other, RequestBody::Command(command), shard, None, 0);
        }
    }

    fn send(&mut self, op: Op, body: RequestBody, shard: u64, client: Option<usize>, delay: u64) {
        self.requests.push(Request {
            op,
            body,
            shard,
            client,
            open: true,
        });
        self.attempt(self.requests.len() - 1, delay);
    }

    fn attempt(&mut self, request: usize, delay: u64) {
        let attempt = self.requests[request].op.attempts;
        if !self.rng.percent(2) {
            let arrival = delay + self.network_delay();
            self.after(arrival, Event::Arrive(request));
        }
        self.after(delay + RETRY_AFTER, Event::Overdue(request, attempt));
    }

    /// Random time for one message.
    fn network_delay(&mut self) -> u64 {
        MILLI / 4 + self.rng.below(3 * MILLI)
    }

    fn arrive(&mut self, number: usize) {
        let now = self.now;
        let request = &self.requests[number];
        let (id, body) = (request.shard, request.body.clone());
        let Some(shard) = self.shards.get_mut(&id).filter(|shard| shard.is_led()) else {
            return;
        };
        match body {
            RequestBody::Command(command) => {
                if shard.propose(number, command) {
                    let linger = self.rng.below(2 * MILLI);
                    self.after(linger, Event::Flush(id));
                }
            }
            RequestBody::Read(query) => {
                if let Some((index, state)) = shard.read(&query) {
                    let network_delay = self.network_delay();
                    self.after(
                        network_delay,
                        Event::Response(number, Box::new(Response::Shown(index, state))),
                    );
                }
            }
        }
        debug_assert_eq!(now, self.now, "nothing here takes time");
    }

    /// Commits the waiting commands of a shard. If the leader stops at this moment, `answering` is false and no client
    /// gets a response.
    fn flush(&mut self, id: u64, answering: bool) {
        let now = self.now;
        let Some(shard) = self.shards.get_mut(&id) else { return };
        for (request, reply) in shard.flush(now) {
            if answering && !self.rng.percent(2) {
                let network_delay = self.network_delay();
                self.after(
                    network_delay,
                    Event::Response(request, Box::new(Response::Replied(reply))),
                );
            }
        }
    }

    fn answer(&mut self, number: usize, answer: &Response) {
        let now = self.now;
        let request = &mut self.requests[number];
        if !std::mem::replace(&mut request.open, false) {
            return;
        }
        let op = request.op.clone();
        let op = match answer {
            Response::Replied(reply) => op.with_reply(request.shard, reply, now),
            Response::Shown(index, state) => op.with_read(request.shard, *index, state.clone(), now),
        };
        if let Some(client) = request.client {
            self.clients[client].learn(&op, &request.body);
        }
        self.close(number, op);
    }

    fn overdue(&mut self, number: usize, attempt: u32) {
        let now = self.now;
        let request = &mut self.requests[number];
        if !request.open || request.op.attempts != attempt {
            return;
        }
        let read = matches!(request.body, RequestBody::Read(_));
        if attempt < MAX_ATTEMPTS && !read {
            request.op.attempts += 1;
            self.attempt(number, 0);
        } else {
            request.open = false;
            let op = request.op.clone().without_answer(now);
            self.close(number, op);
        }
    }

    fn close(&mut self, number: usize, op: Op) {
        let client = self.requests[number].client;
        self.saved.operations.push(op);
        if let Some(client) = client {
            // Some clients wait until their hold has expired, after one minute, before they act on it.
            let late = if self.rng.percent(3) { 61_000 } else { 0 };
            let thinking = 20 + self.rng.below(2_000);
            self.after((late + thinking) * MILLI, Event::NextRequest(client));
        }
    }

    fn stop_leader(&mut self) {
        if self.is_over() {
            return;
        }
        let id = 1 + self.rng.below(u64::from(self.plan.shards));
        let committed = self.rng.percent(50);
        if committed {
            self.flush(id, false);
        }
        if let Some(shard) = self.shards.get_mut(&id).filter(|shard| shard.is_led()) {
            shard.stop();
            self.faults += 1;
            let fault = self.faults;
            self.record_fault(fault, Phase::Begin);
            self.after(ELECTION_TIME, Event::Elected(id, fault));
        }
        self.after(self.plan.fault_every_ms * MILLI, Event::StopLeader);
    }

    fn record_fault(&mut self, id: u64, phase: Phase) {
        self.saved.faults.push(Fault {
            line: 0,
            id,
            fault: "kill".to_owned(),
            target: "a leader".to_owned(),
            phase,
            at_ns: self.now,
        });
    }

    fn end(mut self) -> SavedHistory {
        let heal = |phase, at_ns| Heal { line: 0, phase, at_ns };
        self.saved.heals.push(heal(Healing::Begin, self.now));
        self.saved.heals.push(heal(Healing::Served, self.now + 700 * MILLI));
        self.saved.payments = orders::sell(&mut self.shards, self.now);
        for shard in self.shards.into_values() {
            shard.end(&mut self.saved);
        }
        self.saved.placement = placement::lines();
        self.saved.renumber();
        self.saved
    }
}

/// A command with a random key.
fn command(rng: &mut SplitMix64, venue: VenueNo, operation: Operation) -> Command {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&rng.any().to_be_bytes());
    key[8..].copy_from_slice(&rng.any().to_be_bytes());
    Command {
        key: Some(rotunda_booking::ids::CommandKey(key)),
        fingerprint: rng.any(),
        venue,
        actor: None,
        operation,
    }
}
