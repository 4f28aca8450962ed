//! The sinks that a relay knows: those of its settings, and the subscriptions that the shards store.

use std::collections::BTreeMap;
use std::sync::Arc;

use rotunda_booking::query::{EventKind, EventPosition};
use rotunda_booking::relay::{SinkId, Subscription, SubscriptionId};
use rotunda_protocol::shard_map::VenueInfo;
use tokio_util::sync::CancellationToken;

use crate::breaker::Breaker;
use crate::job::RunningSink;
use crate::lease::Claim;
use crate::metrics::{self, SinkMetrics, Totals};
use crate::settings::{Receiver, Sink, Start, Venues, WEBHOOK_RETRIES, WebhookSinks};
use crate::time::Now;

/// Maximum number of a subscription's concurrent requests from one relay. Further events wait; other sinks do not.
const WEBHOOKS_IN_FLIGHT: usize = 64;

/// See the module.
pub(crate) struct Sinks {
    all: BTreeMap<SinkId, KnownSink>,
    webhooks: Option<Arc<dyn WebhookSinks>>,
    stop: CancellationToken,
}

/// A sink, and what it gets.
pub(crate) struct KnownSink {
    /// `None` if the subscription is disabled, or this relay cannot send its webhooks.
    pub(crate) running: Option<Arc<RunningSink>>,
    source: Source,
}

enum Source {
    Settings(Venues, Claim),
    /// With the shard that stores it.
    Subscription(Box<Subscription>, u64),
}

impl Sinks {
    pub(crate) fn new(
        sinks: Vec<Sink>,
        webhooks: Option<Arc<dyn WebhookSinks>>,
        now: Now,
        stop: &CancellationToken,
    ) -> Self {
        let known = sinks.into_iter().map(|sink| {
            let start = match sink.start {
                Start::Beginning => Claim::At(EventPosition::before_row(1)),
                Start::Recent(age) => Claim::Since(now.before(age)),
            };
            let running = Some(run(sink.id.clone(), 0, sink.kinds, sink.receiver, stop));
            (
                sink.id,
                KnownSink {
                    running,
                    source: Source::Settings(sink.venues, start),
                },
            )
        });
        Self {
            all: known.collect(),
            webhooks,
            stop: stop.clone(),
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&SinkId, &KnownSink)> {
        self.all.iter()
    }

    pub(crate) fn get(&self, id: &SinkId) -> Option<&KnownSink> {
        self.all.get(id)
    }

    /// Ids and revisions of the subscriptions that a shard stores, in order.
    pub(crate) fn revisions(&self, shard: u64) -> Vec<(SubscriptionId, u32)> {
        let ours = self.all.values().filter(|sink| sink.home_shard() == Some(shard));
        ours.filter_map(KnownSink::subscription)
            .map(|known| (known.id, known.revision))
            .collect()
    }

    /// Replaces the subscriptions that a shard stores. The jobs of changed ones stop, and new ones take their leases.
    pub(crate) fn replace_subscriptions(&mut self, shard: u64, subscriptions: Vec<Subscription>) {
        self.all.retain(|id, sink| {
            let is_kept = sink.home_shard() != Some(shard)
                || sink.subscription().is_some_and(|known| subscriptions.contains(known));
            if !is_kept {
                sink.running.iter().for_each(|running| running.stop.cancel());
                metrics::set_totals(id, Totals::default());
            }
            is_kept
        });
        for subscription in subscriptions {
            let id = SinkId::Webhook(subscription.id);
            if !self.all.contains_key(&id) {
                let running = self.start(&subscription);
                self.all.insert(
                    id,
                    KnownSink {
                        running,
                        source: Source::Subscription(Box::new(subscription), shard),
                    },
                );
            }
        }
    }

    fn start(&self, subscription: &Subscription) -> Option<Arc<RunningSink>> {
        let webhooks = self.webhooks.as_ref().filter(|_| subscription.disabled.is_none())?;
        let sink = webhooks.sink(subscription).inspect_err(|reason| {
            tracing::error!(subscription = %subscription.id, reason, "this relay cannot send a subscription's webhooks");
        });
        let receiver = Receiver::Events {
            sink: sink.ok()?,
            in_flight: WEBHOOKS_IN_FLIGHT,
            retries: WEBHOOK_RETRIES,
        };
        let (id, kinds) = (SinkId::Webhook(subscription.id), subscription.target.kinds.clone());
        Some(run(id, subscription.revision, kinds, receiver, &self.stop))
    }
}

impl KnownSink {
    pub(crate) fn covers(&self, venue: &VenueInfo) -> bool {
        match &self.source {
            Source::Settings(venues, _) => venues.contains(venue),
            Source::Subscription(subscription, _) => subscription.covers(venue.number, venue.network.as_deref()),
        }
    }

    /// Where the sink begins at a venue where it has no progress.
    pub(crate) fn start_at(&self, venue: &VenueInfo) -> Claim {
        match &self.source {
            Source::Settings(_, start) => *start,
            Source::Subscription(subscription, _) => Claim::At(subscription.start_at(venue.number)),
        }
    }

    pub(crate) fn subscription(&self) -> Option<&Subscription> {
        match &self.source {
            Source::Settings(..) => None,
            Source::Subscription(subscription, _) => Some(subscription),
        }
    }

    pub(crate) const fn home_shard(&self) -> Option<u64> {
        match self.source {
            Source::Settings(..) => None,
            Source::Subscription(_, shard) => Some(shard),
        }
    }
}

fn run(
    id: SinkId,
    revision: u32,
    kinds: Vec<EventKind>,
    receiver: Receiver,
    stop: &CancellationToken,
) -> Arc<RunningSink> {
    let in_flight = match receiver {
        Receiver::Events { in_flight, .. } => in_flight,
        Receiver::Batches(_) => 1,
    };
    Arc::new(RunningSink {
        metrics: SinkMetrics::new(&id),
        breaker: Breaker::new(in_flight),
        stop: stop.child_token(),
        id,
        revision,
        kinds,
        receiver,
    })
}
