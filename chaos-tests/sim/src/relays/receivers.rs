//! The simulated broker, mail server and receiver of webhooks. They write what they get into the history.
//!
//! From time to time each is down or unreliable. It then fails, stores half a batch, stores and responds with a
//! failure, does not respond, or stores an event long after the relay has given the attempt up.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use rotunda_booking::relay::{FeedEvent, SinkId, Subscription, SubscriptionId};
use rotunda_history::deliveries::{Receipt, ReceiptResult};
use rotunda_history::lines::Line;
use rotunda_outbox::{
    BatchError, BatchSink, Delivery, EventSink, Failure, FailureKind, Origin, Receiver, Sink, Start, Venues,
    WebhookSinks,
};
use rotunda_raft_storage::scope::Scope;
use tokio::time::sleep;

use super::{BROKER, MAIL_KINDS, MAIL_RETRIES, World};
use crate::rng::SeededRng;

/// Shortest and longest time until a receiver's condition changes.
const CONDITION_TIME: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(40));
/// Shortest and longest time that a request takes to arrive, and its response to return.
const LATENCY: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(300));
/// Shortest and longest time that a late request takes. Some outlast the lease under which they were sent.
const LATE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(25));
/// How long a relay waits for a response.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The mail server never takes the events whose number is a multiple of this.
const REJECTED_EVERY: u64 = 5;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Condition {
    Healthy,
    Unreliable,
    Down,
}

/// What happens to one request.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Stored,
    /// The receiver is not reached.
    Unreached,
    /// The receiver stores a part of a batch, and confirms a part of that. It refuses a single event.
    Refused,
    /// The receiver stores everything, but its response is lost.
    Unconfirmed,
    /// The request arrives after the relay's timeout, or even after its death.
    Late,
}

struct SimReceiver {
    world: Arc<World>,
    sink: SinkId,
    condition: Mutex<Condition>,
    rng: Mutex<SeededRng>,
}

/// The receivers of mail, of the broker's batches and of webhooks. Clones share their state.
#[derive(Clone)]
pub(super) struct Receivers([Arc<SimReceiver>; 3]);

impl Receivers {
    pub(super) fn new(world: &Arc<World>, subscription: SubscriptionId) -> Self {
        let sinks = [
            SinkId::Mail,
            SinkId::Broker(BROKER.to_owned()),
            SinkId::Webhook(subscription),
        ];
        Self(sinks.map(|sink| {
            Arc::new(SimReceiver {
                world: Arc::clone(world),
                rng: Mutex::new(world.rng(&format!("requests to {sink}"))),
                condition: Mutex::new(Condition::Healthy),
                sink,
            })
        }))
    }

    /// The sinks for the settings of the relay that runs in `scope`.
    pub(super) fn sinks(&self, scope: &Scope) -> (Vec<Sink>, Arc<dyn WebhookSinks>) {
        let [mail, broker, webhooks] = self.0.clone().map(|receiver| Connection {
            receiver,
            scope: scope.clone(),
        });
        let mail = Sink {
            id: SinkId::Mail,
            venues: Venues::default(),
            kinds: MAIL_KINDS.to_vec(),
            // Before the first event, by any of the wrong clocks.
            start: Start::Recent(Duration::from_secs(24 * 60 * 60)),
            receiver: Receiver::Events {
                sink: Arc::new(mail),
                in_flight: 4,
                retries: MAIL_RETRIES,
            },
        };
        let broker = Sink {
            id: broker.receiver.sink.clone(),
            venues: Venues::default(),
            kinds: Vec::new(),
            start: Start::Beginning,
            receiver: Receiver::Batches(Arc::new(broker)),
        };
        (vec![mail, broker], Arc::new(webhooks))
    }

    /// Changes the conditions of the receivers until the faults end.
    pub(super) async fn misbehave(&self) {
        const CONDITIONS: [Condition; 4] = [
            Condition::Healthy,
            Condition::Healthy,
            Condition::Unreliable,
            Condition::Down,
        ];
        let changes = self.0.iter().map(|receiver| async move {
            let mut rng = receiver.world.rng(&format!("condition of {}", receiver.sink));
            while receiver
                .world
                .wait(rng.duration(CONDITION_TIME.0, CONDITION_TIME.1))
                .await
            {
                *receiver.condition.lock() = CONDITIONS[rng.below(CONDITIONS.len())];
            }
            *receiver.condition.lock() = Condition::Healthy;
        });
        join_all(changes).await;
    }
}

impl SimReceiver {
    fn record(&self, origin: &Origin, events: &[FeedEvent], result: ReceiptResult) {
        for event in events {
            let (id, at_ns) = (origin.event_id(event), self.world.elapsed_ns());
            let receipt = Receipt::new(&self.sink, id, origin.venue.0, event, result, at_ns);
            self.world.history.write(Line::Receipt(receipt));
        }
    }

    /// The fate of a request, and the random numbers for its details.
    fn draw(&self) -> (Fate, SeededRng) {
        let mut rng = SeededRng::stream(self.rng.lock().number(), "request");
        let fate = match (*self.condition.lock(), rng.below(10)) {
            (Condition::Healthy, _) | (Condition::Unreliable, 0..4) => Fate::Stored,
            (Condition::Down, _) => Fate::Unreached,
            (Condition::Unreliable, 4..8) => Fate::Refused,
            (Condition::Unreliable, 8) => Fate::Unconfirmed,
            (Condition::Unreliable, _) => Fate::Late,
        };
        (fate, rng)
    }

    /// Sends a request whose events the receiver stores, and waits for the response or the timeout. The request has a
    /// task of its own, because it arrives even if the relay dies.
    async fn store(self: &Arc<Self>, origin: &Origin, events: &[FeedEvent], fate: Fate, rng: &mut SeededRng) {
        let (shortest, longest) = if fate == Fate::Late { LATE } else { LATENCY };
        let (delay, receiver) = (rng.duration(shortest, longest), Arc::clone(self));
        let (origin, events) = (origin.clone(), events.to_vec());
        let arrival = tokio::spawn(async move {
            sleep(delay).await;
            receiver.record(&origin, &events, ReceiptResult::Stored);
        });
        if matches!(fate, Fate::Late | Fate::Unconfirmed) {
            return sleep(TIMEOUT).await;
        }
        // The task neither panics nor is aborted.
        let _ = arrival.await;
        sleep(rng.duration(LATENCY.0, LATENCY.1)).await;
    }

    async fn publish(self: &Arc<Self>, origin: &Origin, events: &[FeedEvent]) -> Result<(), BatchError> {
        let (fate, mut rng) = self.draw();
        let stored = match fate {
            Fate::Unreached => 0,
            Fate::Refused => rng.below(events.len()),
            Fate::Stored | Fate::Unconfirmed | Fate::Late => events.len(),
        };
        self.store(origin, &events[..stored], fate, &mut rng).await;
        let confirmed = match fate {
            Fate::Stored => return Ok(()),
            Fate::Refused if stored > 0 => {
                self.world.count("batches stored in part");
                rng.below(stored + 1)
            }
            _ => 0,
        };
        let detail = "the simulated broker failed".to_owned();
        Err(BatchError { confirmed, detail })
    }

    async fn deliver(self: &Arc<Self>, origin: &Origin, event: &FeedEvent) -> Delivery {
        let (fate, mut rng) = self.draw();
        let (is_mail, events) = (self.sink == SinkId::Mail, std::slice::from_ref(event));
        let kind = match (fate, rng.below(100)) {
            (Fate::Unreached, _) if is_mail => Some(FailureKind::Outage),
            _ if is_mail && event.view.number.is_multiple_of(REJECTED_EVERY) => Some(FailureKind::Rejected),
            (Fate::Stored, _) => None,
            (Fate::Unreached | Fate::Unconfirmed | Fate::Late, _) => Some(FailureKind::Unreachable),
            (Fate::Refused, 0) if !is_mail => Some(FailureKind::Gone),
            (Fate::Refused, 0..5) => Some(FailureKind::Overloaded),
            (Fate::Refused, _) => Some(FailureKind::Error),
        };
        let is_stored = !matches!(fate, Fate::Unreached | Fate::Refused) && kind != Some(FailureKind::Rejected);
        self.store(origin, &events[..usize::from(is_stored)], fate, &mut rng)
            .await;
        let Some(kind) = kind else {
            return Delivery::Delivered(200);
        };
        match kind {
            FailureKind::Outage | FailureKind::Gone => {}
            FailureKind::Rejected => self.record(origin, events, ReceiptResult::Rejected),
            _ => self.record(origin, events, ReceiptResult::Failed),
        }
        Delivery::Failed(Failure {
            kind,
            status: None,
            retry_after: (kind == FailureKind::Overloaded).then(|| rng.duration(LATENCY.1, TIMEOUT)),
            detail: "the simulated receiver failed".to_owned(),
        })
    }
}

/// A receiver as one relay reaches it: not while the relay is paused, or after it was killed.
#[derive(Clone)]
struct Connection {
    receiver: Arc<SimReceiver>,
    scope: Scope,
}

impl BatchSink for Connection {
    fn publish<'a>(&'a self, origin: &'a Origin, events: &'a [FeedEvent]) -> BoxFuture<'a, Result<(), BatchError>> {
        Box::pin(self.scope.clone().wrap(self.receiver.publish(origin, events)))
    }
}

impl EventSink for Connection {
    fn deliver<'a>(&'a self, origin: &'a Origin, event: &'a FeedEvent) -> BoxFuture<'a, Delivery> {
        Box::pin(self.scope.clone().wrap(self.receiver.deliver(origin, event)))
    }
}

impl WebhookSinks for Connection {
    fn sink(&self, _: &Subscription) -> Result<Arc<dyn EventSink>, String> {
        Ok(Arc::new(self.clone()))
    }
}
