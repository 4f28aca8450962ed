//! Queries of relays, and of staff who look at sinks.

use super::{MailTemplate, Progress, SinkId, SinkState, Subscription, SubscriptionId};
use crate::codec::wire::Wire;
use crate::ids::VenueNo;
use crate::query::{EventKind, EventPosition, EventView};
use crate::time::Timestamp;

/// A query about the venue of [`crate::query::Query::Relay`], or about all venues of its shard. Each has the
/// [`RelayAnswer`] of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum RelayQuery {
    /// What is left to deliver, at all venues of the shard.
    #[wire(0)]
    Backlogs,
    /// The next visit that has had no reminder, at all venues of the shard.
    #[wire(1)]
    NextVisits,
    /// The subscriptions whose home is any venue of the shard.
    #[wire(2)]
    Subscriptions,
    /// Events of the venue, including those of orders and subscriptions.
    #[wire(3)]
    Feed {
        /// Position after the last event that the caller has.
        after: EventPosition,
        /// Only these kinds; empty for all.
        kinds: Vec<EventKind>,
        /// Maximum number of events.
        limit: u32,
    },
    /// The position before the venue's first event at or after a log time.
    #[wire(4)]
    Position(Timestamp),
    /// The state of a sink at the venue; `NotFound` before its first lease.
    #[wire(5)]
    Sink(SinkId),
    /// The venue's mail templates.
    #[wire(6)]
    Templates,
}

/// The answer to a [`RelayQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum RelayAnswer {
    /// What is left to deliver.
    #[wire(0)]
    Backlogs {
        /// By venue, in order.
        venues: Vec<Backlog>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// Start of the next visit, for each venue that has one.
    #[wire(1)]
    NextVisits {
        /// By venue, in order.
        venues: Vec<(VenueNo, Timestamp)>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// The subscriptions, in order of id.
    #[wire(2)]
    Subscriptions(Vec<Subscription>),
    /// Events.
    #[wire(3)]
    Feed(Feed),
    /// The position.
    #[wire(4)]
    Position(EventPosition),
    /// The state of the sink.
    #[wire(5)]
    Sink(SinkState),
    /// The templates, in order of name.
    #[wire(6)]
    Templates(Vec<MailTemplate>),
}

/// The outbox of a venue, and how far its sinks have got.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Backlog {
    /// The venue.
    pub venue: VenueNo,
    /// The number that the venue's next event will have.
    pub next_event: u64,
    /// The sinks that have had a lease here.
    pub sinks: Vec<SinkBacklog>,
    /// Sequence number and revision of each subscription whose home the venue is.
    pub subscriptions: Vec<(u64, u32)>,
}

/// A sink in a [`Backlog`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct SinkBacklog {
    /// The sink's progress.
    pub progress: Progress,
    /// Log time of the first event after its position; `None` if there is none.
    pub oldest: Option<Timestamp>,
}

/// A page of a venue's events.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Feed {
    /// The events, in order of number.
    pub events: Vec<FeedEvent>,
    /// Position after the last event that was examined.
    pub end: EventPosition,
    /// Whether more events follow. A page can be empty and still have a successor, because a query examines a bounded
    /// number of events.
    pub more: bool,
    /// Currency of the venue, as an ISO 4217 code.
    pub currency: String,
}

/// An event of any kind.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct FeedEvent {
    /// The fields that all kinds have. For an event of an order, `booking` is the order's reference. For a reminder it
    /// is that of the booking at this venue, and `slot` is the first slot of the visit.
    pub view: EventView,
    /// The order, for the kinds from [`EventKind::OrderConfirmed`] to [`EventKind::OrderReminder`]. For the sale,
    /// cancellation or exchange of a booking without an order: the booking and the amount.
    pub order: Option<OrderChange>,
    /// The subscription, for [`EventKind::SubscriptionDisabled`].
    pub subscription: Option<SubscriptionId>,
}

impl FeedEvent {
    /// The position directly before the event.
    #[must_use]
    pub const fn before(&self) -> EventPosition {
        EventPosition {
            row: self.view.end.row,
            next: self.view.number,
        }
    }
}

/// What an event says about an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct OrderChange {
    /// The order's home. Except for a reminder, this is the event's venue.
    pub home: VenueNo,
    /// Sequence number of the order, for [`crate::query::Query::OrderNumber`].
    pub seq: u64,
    /// Index of the exchange, cancellation or refund in the order; for a reminder, of the leg. Otherwise 0.
    pub index: u16,
    /// In minor units: the price of a confirmed order, the difference in price of an exchange, or the amount that a
    /// cancellation or refund returns. `None` for the other kinds.
    pub amount: Option<i64>,
}

impl OrderChange {
    /// The index of a refund that went to gift cards, or that staff have paid.
    pub const WITHOUT_PROVIDER: u16 = u16::MAX;
}
