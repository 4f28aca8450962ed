//! Receivers that record what they get, and respond as a test tells them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use parking_lot::Mutex;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{FeedEvent, SinkId, Subscription};
use rotunda_outbox::{
    BatchError, BatchSink, Delivery, EventSink, Failure, FailureKind, MAIL_RETRIES, Origin, Receiver, Sink, Start,
    Venues, WebhookSinks,
};
use tokio::time::{Instant, sleep};

use crate::world::TIDES;

/// A broker, as one relay reaches it.
#[derive(Default)]
pub(crate) struct Broker {
    /// Numbers of the stored events of [`TIDES`], with the time of their arrival.
    pub(crate) stored: Mutex<Vec<(u64, Instant)>>,
    /// Stores only so many events of each batch, and fails if there are more.
    pub(crate) takes: Mutex<Option<usize>>,
}

impl Broker {
    pub(crate) fn id() -> SinkId {
        SinkId::Broker("warehouse".to_owned())
    }

    pub(crate) fn sinks(self: &Arc<Self>) -> Vec<Sink> {
        let venues = Venues {
            networks: Vec::new(),
            venues: vec!["lisbon-tides".to_owned()],
        };
        let receiver = Receiver::Batches(self.clone());
        vec![Sink {
            id: Self::id(),
            venues,
            kinds: Vec::new(),
            start: Start::Beginning,
            receiver,
        }]
    }

    pub(crate) fn numbers(&self) -> Vec<u64> {
        self.stored.lock().iter().map(|(number, _)| *number).collect()
    }

    pub(crate) fn last(&self) -> u64 {
        self.numbers().into_iter().max().unwrap_or(0)
    }
}

impl BatchSink for Broker {
    fn publish<'a>(&'a self, origin: &'a Origin, events: &'a [FeedEvent]) -> BoxFuture<'a, Result<(), BatchError>> {
        Box::pin(async move {
            assert_eq!(origin.venue, TIDES);
            let confirmed = self.takes.lock().unwrap_or(usize::MAX).min(events.len());
            self.stored.lock().extend(
                events[..confirmed]
                    .iter()
                    .map(|event| (event.view.number, Instant::now())),
            );
            sleep(Duration::from_millis(5)).await;
            match confirmed == events.len() {
                true => Ok(()),
                false => Err(BatchError {
                    confirmed,
                    detail: "the queue is full".to_owned(),
                }),
            }
        })
    }
}

pub(crate) const OK: Delivery = Delivery::Delivered(200);

pub(crate) fn fails(kind: FailureKind) -> Delivery {
    Delivery::Failed(Failure {
        kind,
        status: None,
        retry_after: None,
        detail: format!("{kind:?}"),
    })
}

/// One attempt.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) venue: VenueNo,
    pub(crate) number: u64,
    pub(crate) id: String,
    pub(crate) at: Instant,
    pub(crate) is_delivered: bool,
}

type Responder = Box<dyn Fn(u64) -> Delivery + Send>;

/// The URL of a subscription, or a mail server.
pub(crate) struct Endpoint {
    pub(crate) calls: Mutex<Vec<Call>>,
    responder: Mutex<Responder>,
    delay: Duration,
}

impl Endpoint {
    pub(crate) fn new() -> Arc<Self> {
        Self::with_delay(Duration::from_millis(5))
    }

    pub(crate) fn with_delay(delay: Duration) -> Arc<Self> {
        Arc::new(Self {
            calls: Mutex::default(),
            responder: Mutex::new(Box::new(|_| OK)),
            delay,
        })
    }

    /// `responder` gets the number of the event.
    pub(crate) fn respond(&self, responder: impl Fn(u64) -> Delivery + Send + 'static) {
        *self.responder.lock() = Box::new(responder);
    }

    pub(crate) fn calls_for(&self, number: u64) -> Vec<Call> {
        let calls = self.calls.lock();
        calls
            .iter()
            .filter(|call| (call.venue, call.number) == (TIDES, number))
            .cloned()
            .collect()
    }

    /// The events of [`TIDES`] that were delivered.
    pub(crate) fn delivered(&self) -> BTreeSet<u64> {
        let calls = self.calls.lock();
        calls
            .iter()
            .filter(|call| call.is_delivered && call.venue == TIDES)
            .map(|call| call.number)
            .collect()
    }

    pub(crate) fn as_mail(self: &Arc<Self>, start: Start) -> Vec<Sink> {
        let receiver = Receiver::Events {
            sink: self.clone(),
            in_flight: 8,
            retries: MAIL_RETRIES,
        };
        vec![Sink {
            id: SinkId::Mail,
            venues: Venues::default(),
            kinds: Vec::new(),
            start,
            receiver,
        }]
    }
}

impl EventSink for Endpoint {
    fn deliver<'a>(&'a self, origin: &'a Origin, event: &'a FeedEvent) -> BoxFuture<'a, Delivery> {
        Box::pin(async move {
            let delivery = self.responder.lock()(event.view.number);
            self.calls.lock().push(Call {
                venue: origin.venue,
                number: event.view.number,
                id: origin.event_id(event),
                at: Instant::now(),
                is_delivered: delivery == OK,
            });
            sleep(self.delay).await;
            delivery
        })
    }

    fn stop_timeout(&self) -> Duration {
        Duration::from_secs(20)
    }
}

struct Internet(BTreeMap<&'static str, Arc<Endpoint>>);

/// The endpoints by their URLs.
pub(crate) fn internet<const N: usize>(
    endpoints: [(&'static str, &Arc<Endpoint>); N],
) -> Option<Arc<dyn WebhookSinks>> {
    Some(Arc::new(Internet(
        endpoints.map(|(url, endpoint)| (url, Arc::clone(endpoint))).into(),
    )))
}

impl WebhookSinks for Internet {
    fn sink(&self, subscription: &Subscription) -> Result<Arc<dyn EventSink>, String> {
        Ok(self.0[subscription.target.url.as_str()].clone())
    }
}
