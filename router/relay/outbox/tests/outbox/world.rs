//! Two shards with one museum each, a wall clock that can jump, and relays that can crash or be cut off.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering::Relaxed};
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use rotunda_booking::command::{Command, Entry, Operation, Rules};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::relay::{
    NewSubscription, RelayAnswer, RelayCommand, RelayOutcome, RelayQuery, Sealed, Secrets, SinkId, SinkState,
    Subscription, SubscriptionId, Target,
};
use rotunda_booking::time::Timestamp;
use rotunda_inventory::queries;
use rotunda_inventory::rows::MapRows;
use rotunda_inventory::{Inventory, Limits};
use rotunda_outbox::{Cluster, Settings, Sink, WebhookSinks};
use rotunda_protocol::client::ClientError;
use rotunda_protocol::shard_map::{NodeInfo, ReplicaInfo, ShardInfo, ShardMap, VenueInfo};
use rotunda_protocol::version;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::museum;

pub(crate) const TIDES: VenueNo = VenueNo(1);
pub(crate) const AZULEJO: VenueNo = VenueNo(2);
const MUSEUMS: [(VenueNo, &str); 2] = [(TIDES, "lisbon-tides"), (AZULEJO, "lisbon-azulejo")];

pub(crate) const fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// Waits for a condition, and returns how long that took by the paused clock.
pub(crate) async fn until(what: &str, mut condition: impl FnMut() -> bool) -> Duration {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < seconds(120), "never happened: {what}");
        sleep(Duration::from_millis(50)).await;
    }
    began.elapsed()
}

pub(crate) struct World {
    shards: Mutex<BTreeMap<VenueNo, (Inventory, MapRows, u64)>>,
    map: Arc<ShardMap>,
    began: Instant,
    jumped_millis: AtomicI64,
    relays: AtomicI64,
}

impl World {
    pub(crate) fn new() -> Arc<Self> {
        let node = NodeInfo {
            id: 1,
            grpc: String::new(),
            admin: String::new(),
            version: String::new(),
        };
        let shards = [1, 2].map(|id| ShardInfo {
            id,
            epoch: 1,
            replicas: vec![ReplicaInfo { id, node: 1 }],
        });
        let venues = MUSEUMS.map(|(number, slug)| VenueInfo {
            number,
            slug: slug.to_owned(),
            shard: number.0.into(),
            network: None,
        });
        let map = ShardMap::new(1, "museums".to_owned(), vec![node], shards.into(), venues.into()).unwrap();
        let empty = |(venue, _)| (venue, (Inventory::new(Limits::default()), MapRows::new(), 0));
        let world = Self {
            shards: Mutex::new(MUSEUMS.map(empty).into()),
            map: Arc::new(map.with_cluster_version(version::RELAYS)),
            began: Instant::now(),
            jumped_millis: AtomicI64::new(0),
            relays: AtomicI64::new(0),
        };
        for (venue, slug) in MUSEUMS {
            museum::founding(slug)
                .into_iter()
                .for_each(|operation| drop(world.apply(venue, operation)));
        }
        Arc::new(world)
    }

    pub(crate) fn now(&self) -> Timestamp {
        Timestamp(museum::START.0 + self.began.elapsed().as_millis() as i64 + self.jumped_millis.load(Relaxed))
    }

    /// Sets the wall clock of nodes and relays.
    pub(crate) fn jump_to(&self, time: Timestamp) {
        self.jumped_millis.fetch_add(time.0 - self.now().0, Relaxed);
    }

    pub(crate) fn apply(&self, venue: VenueNo, operation: Operation) -> Outcome {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue,
            actor: None,
            operation,
        };
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: self.now(),
            commands: vec![command],
        };
        let mut shards = self.shards.lock();
        let (inventory, rows, index) = shards.get_mut(&venue).unwrap();
        *index += 1;
        let mut replies = inventory.apply(rows, *index, &entry).unwrap();
        rows.commit();
        replies.remove(0).outcome
    }

    pub(crate) fn relay_command(&self, venue: VenueNo, command: RelayCommand) -> RelayOutcome {
        match self.apply(venue, Operation::Relay(Box::new(command))) {
            Outcome::Relay(outcome) => *outcome,
            other => panic!("{other:?}"),
        }
    }

    fn query(&self, query: &Query) -> Answer {
        queries::answer(&self.shards.lock()[&query.venue()].1, query).unwrap()
    }

    fn relay_query(&self, venue: VenueNo, query: RelayQuery) -> Option<RelayAnswer> {
        match self.query(&Query::Relay { venue, query }) {
            Answer::Relay(answer) => Some(*answer),
            _ => None,
        }
    }

    /// Number of entries in a venue's log.
    pub(crate) fn entries(&self, venue: VenueNo) -> u64 {
        self.shards.lock()[&venue].2
    }

    pub(crate) fn next_event(&self, venue: VenueNo) -> u64 {
        match self.relay_query(venue, RelayQuery::Backlogs) {
            Some(RelayAnswer::Backlogs { venues, .. }) => venues[0].next_event,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn state(&self, venue: VenueNo, sink: &SinkId) -> Option<SinkState> {
        match self.relay_query(venue, RelayQuery::Sink(sink.clone()))? {
            RelayAnswer::Sink(state) => Some(state),
            other => panic!("{other:?}"),
        }
    }

    /// Makes a hold. Returns its id and the number of its event.
    pub(crate) fn hold(&self, venue: VenueNo) -> (BookingId, u64) {
        match self.apply(venue, museum::hold()) {
            Outcome::Booking(booking) => (booking.id, self.next_event(venue) - 1),
            other => panic!("{other:?}"),
        }
    }

    /// Releases a hold. Returns the number of the event.
    pub(crate) fn release(&self, booking: BookingId) -> u64 {
        let outcome = self.apply(booking.venue, Operation::Release { booking });
        assert!(matches!(outcome, Outcome::Booking(_)), "{outcome:?}");
        self.next_event(booking.venue) - 1
    }

    /// Makes twenty holds a second.
    pub(crate) async fn sell(&self, venue: VenueNo, time: Duration) {
        for _ in 0..time.as_millis() / 50 {
            self.hold(venue);
            sleep(Duration::from_millis(50)).await;
        }
    }

    /// Subscribes to all events from now on.
    pub(crate) fn subscribe(&self, url: &str) -> SubscriptionId {
        let current = Sealed {
            sealed: Vec::new(),
            wrapped_key: Vec::new(),
            key_number: 1,
        };
        let new = NewSubscription {
            target: Target {
                url: url.to_owned(),
                description: String::new(),
                kinds: Vec::new(),
            },
            network: None,
            venues: Vec::new(),
            starts: MUSEUMS.map(|(venue, _)| (venue, self.next_event(venue))).into(),
            secrets: Secrets {
                current,
                previous: None,
                notify: None,
            },
        };
        match self.relay_command(TIDES, RelayCommand::Subscribe(new)) {
            RelayOutcome::Subscription(subscription) => subscription.id,
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn subscription(&self, id: SubscriptionId) -> Subscription {
        match self.relay_query(id.home, RelayQuery::Subscriptions) {
            Some(RelayAnswer::Subscriptions(all)) => all.into_iter().find(|known| known.id == id).unwrap(),
            other => panic!("{other:?}"),
        }
    }

    /// Starts a relay. Dropping it is a crash.
    pub(crate) fn relay(self: &Arc<Self>, sinks: Vec<Sink>, webhooks: Option<Arc<dyn WebhookSinks>>) -> Relay {
        let (number, world) = (self.relays.fetch_add(1, Relaxed), Arc::clone(self));
        let settings = Settings {
            name: format!("relay-{number}"),
            sinks,
            webhooks,
            remind_before: None,
            clock: Arc::new(move || world.now()),
            seed: number as u64,
        };
        let access = Arc::new(Access {
            world: Arc::clone(self),
            is_cut_off: false.into(),
            loses_replies: false.into(),
        });
        let stop = CancellationToken::new();
        let task = AbortOnDropHandle::new(tokio::spawn(rotunda_outbox::run(
            access.clone(),
            settings,
            stop.clone(),
        )));
        Relay { access, stop, task }
    }
}

pub(crate) struct Relay {
    access: Arc<Access>,
    stop: CancellationToken,
    task: AbortOnDropHandle<()>,
}

impl Relay {
    pub(crate) async fn stop(self) {
        self.stop.cancel();
        self.task.await.unwrap();
    }

    pub(crate) fn set_cut_off(&self, is_cut_off: bool) {
        self.access.is_cut_off.store(is_cut_off, Relaxed);
    }

    /// Commands take effect, but the relay does not learn it.
    pub(crate) fn set_loses_replies(&self, loses: bool) {
        self.access.loses_replies.store(loses, Relaxed);
    }
}

struct Access {
    world: Arc<World>,
    is_cut_off: AtomicBool,
    loses_replies: AtomicBool,
}

impl Access {
    async fn travel(&self) -> Result<(), ClientError> {
        sleep(Duration::from_millis(2)).await;
        if self.is_cut_off.load(Relaxed) {
            sleep(seconds(4)).await;
            return Err(ClientError::Unavailable);
        }
        Ok(())
    }
}

impl Cluster for Access {
    fn shard_map(&self) -> Arc<ShardMap> {
        Arc::clone(&self.world.map)
    }

    fn read(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClientError>> {
        Box::pin(async move { self.travel().await.map(|()| self.world.query(&query)) })
    }

    fn write(&self, command: Command) -> BoxFuture<'_, Result<Outcome, ClientError>> {
        Box::pin(async move {
            self.travel().await?;
            let outcome = self.world.apply(command.venue, command.operation);
            if self.loses_replies.load(Relaxed) {
                Err(ClientError::Unknown)
            } else {
                Ok(outcome)
            }
        })
    }
}
