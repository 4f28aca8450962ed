//! What a relay's program provides: its sinks and its settings.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::EventKind;
use rotunda_booking::relay::{FeedEvent, SinkId, Subscription};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::shard_map::VenueInfo;

const fn minutes(count: u64) -> Duration {
    Duration::from_secs(count * 60)
}

const fn hours(count: u64) -> Duration {
    minutes(count * 60)
}

/// The pauses between the attempts of a webhook, as Standard Webhooks recommends.
pub const WEBHOOK_RETRIES: &[Duration] = &[
    Duration::from_secs(5),
    minutes(5),
    minutes(30),
    hours(2),
    hours(5),
    hours(10),
    hours(14),
    hours(20),
    hours(24),
];

/// The pauses between the attempts of a mail. Shorter at first, because a buyer waits for it.
pub const MAIL_RETRIES: &[Duration] = &[
    Duration::from_secs(5),
    Duration::from_secs(30),
    minutes(2),
    minutes(10),
    minutes(30),
    hours(2),
    hours(6),
    hours(16),
    hours(24),
];

/// How long a stopped job waits for its attempts, unless its sink says otherwise.
pub(crate) const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// The wall clock. It decides when retries are due, never who holds a lease.
pub type Clock = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// The settings of [`crate::run`].
#[derive(Clone)]
pub struct Settings {
    /// Name of the relay, for people; at most [`rotunda_booking::relay::MAX_SINK_NAME`] bytes.
    pub name: String,
    /// Mail and brokers.
    pub sinks: Vec<Sink>,
    /// Makes the sinks of subscriptions; `None` if this relay sends no webhooks.
    pub webhooks: Option<Arc<dyn WebhookSinks>>,
    /// How long before a visit its reminder is due; `None` if this relay requests no reminders.
    pub remind_before: Option<Duration>,
    /// The wall clock.
    pub clock: Clock,
    /// Seed for the ids of leases and for jitter. Each start of a relay needs another one.
    pub seed: u64,
}

/// A sink, and the events that it gets.
#[derive(Clone)]
pub struct Sink {
    /// The name under which its positions are stored.
    pub id: SinkId,
    /// The venues.
    pub venues: Venues,
    /// The kinds of events; empty for all.
    pub kinds: Vec<EventKind>,
    /// Where the sink begins at a venue where it has no position yet.
    pub start: Start,
    /// The receiver.
    pub receiver: Receiver,
}

/// A selection of venues: those that are named, and those of the named networks. Without any name: all venues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Venues {
    /// Ids of museum networks.
    pub networks: Vec<String>,
    /// Ids of venues.
    pub venues: Vec<String>,
}

impl Venues {
    pub(crate) fn contains(&self, venue: &VenueInfo) -> bool {
        let is_network = |name: &String| venue.network.as_deref() == Some(name);
        *self == Self::default() || self.venues.contains(&venue.slug) || self.networks.iter().any(is_network)
    }
}

/// Where a new sink begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// With the venue's first event.
    Beginning,
    /// With the first event that is at most this much older than the start of this relay.
    Recent(Duration),
}

/// How a sink takes events.
#[derive(Clone)]
pub enum Receiver {
    /// In batches, in the order of their numbers. A batch that fails is repeated until it succeeds.
    Batches(Arc<dyn BatchSink>),
    /// One by one. Only events of the same booking or slot keep their order, so one that fails delays few others.
    Events {
        /// The receiver.
        sink: Arc<dyn EventSink>,
        /// Maximum number of concurrent attempts of this relay, for all venues together.
        in_flight: usize,
        /// The pauses between the attempts of an event. After the last attempt it is parked.
        retries: &'static [Duration],
    },
}

/// The venue that events come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// Name of the cluster.
    pub cluster: String,
    /// Number of the venue.
    pub venue: VenueNo,
    /// Id of the venue, such as `lisbon-tides`.
    pub slug: String,
    /// Its currency, as an ISO 4217 code.
    pub currency: String,
}

impl Origin {
    /// The id of an event, such as `museums-2:lisbon-tides:17`. It has the cluster's name, because a cluster that is
    /// restored from a backup has another name, and gives the same numbers to other events.
    #[must_use]
    pub fn event_id(&self, event: &FeedEvent) -> String {
        format!("{}:{}:{}", self.cluster, self.slug, event.view.number)
    }
}

/// A receiver of batches: a message broker.
pub trait BatchSink: Send + Sync {
    /// Publishes consecutive events of one venue, and returns when the broker has stored them. Must end within a
    /// minute, and may be cancelled. A venue has one call at a time; different venues have concurrent ones.
    fn publish<'a>(&'a self, origin: &'a Origin, events: &'a [FeedEvent]) -> BoxFuture<'a, Result<(), BatchError>>;
}

/// A batch was not stored completely.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct BatchError {
    /// Number of events at the start of the batch that the broker has confirmed.
    pub confirmed: usize,
    /// What went wrong, without secrets. It is stored in the shard.
    pub detail: String,
}

/// A receiver of single events: the mail server, or the URL of a subscription.
pub trait EventSink: Send + Sync {
    /// Makes one attempt, which must have a deadline, and may be cancelled. The lease is renewed until it ends.
    fn deliver<'a>(&'a self, origin: &'a Origin, event: &'a FeedEvent) -> BoxFuture<'a, Delivery>;

    /// How long a stopped job waits for its attempts. It cancels later ones, so the receiver may get their events twice.
    fn stop_timeout(&self) -> Duration {
        STOP_TIMEOUT
    }
}

/// Makes the sinks of subscriptions.
pub trait WebhookSinks: Send + Sync {
    /// The sink for this revision of a subscription.
    ///
    /// # Errors
    /// The reason, if this relay can never send to this revision, for example because its URL is invalid. It then leaves
    /// the subscription to other relays.
    fn sink(&self, subscription: &Subscription) -> Result<Arc<dyn EventSink>, String>;
}

/// The result of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// The receiver has the event. With the status code of its response.
    Delivered(u16),
    /// There is nothing to send for this event, for example because the order has no contact.
    Skipped,
    /// The relay is stopping, and the receiver was not contacted. The event is left to the next relay.
    Left,
    /// The attempt failed.
    Failed(Failure),
}

/// A failed attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// What to do next.
    pub kind: FailureKind,
    /// The status code of HTTP or SMTP, if the receiver responded.
    pub status: Option<u16>,
    /// The receiver's `Retry-After`.
    pub retry_after: Option<Duration>,
    /// What went wrong. It is stored in the shard, so it must contain no e-mail address and no secret.
    pub detail: String,
}

/// What a [`Failure`] means for the event and for the sink.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureKind {
    /// No event can be delivered now: the mail server is down or refuses the relay, or the cluster does not answer. The
    /// sink pauses for some seconds, and the attempt does not count.
    Outage,
    /// The event is retried by the schedule.
    Error,
    /// As `Error`, but the receiver was not reached. The retry is early if another event gets through.
    Unreachable,
    /// As `Unreachable`, and the sink pauses: the receiver is overloaded.
    Overloaded,
    /// The receiver will never take this event, so it is parked immediately.
    Rejected,
    /// The receiver wants no more events. Its subscription is disabled.
    Gone,
}
