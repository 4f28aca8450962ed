//! How far a sink has got with the events of a venue, and which relay works on them.

use std::fmt;

use super::SubscriptionId;
use crate::codec::wire::Wire;
use crate::query::{EventKind, EventPosition};
use crate::time::Timestamp;

/// Maximum length of a broker's or relay's name, in bytes.
pub const MAX_SINK_NAME: usize = 64;

/// Maximum number of events that wait for a retry, for each sink and venue. When it is reached, later events stay in
/// the outbox until there is room.
pub const MAX_WAITING: usize = 1_000;

/// Maximum number of parked events for each sink and venue. When it is exceeded, the oldest is counted in
/// [`Progress::dropped`]; a replay from a position still sends it.
pub const MAX_PARKED: usize = 1_000;

/// Number of successful attempts that are kept for each sink and venue. As many failed ones are kept too.
pub const KEPT_ATTEMPTS: usize = 50;

/// Maximum length of [`Attempt::detail`], in bytes.
pub const MAX_DETAIL: usize = 200;

/// A receiver of events.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub enum SinkId {
    /// Mail to buyers. Written as `mail`.
    #[wire(0, since = V3)]
    Mail,
    /// A message broker, by its name in the relays' settings. Written as `broker:NAME`.
    #[wire(1, since = V3)]
    Broker(String),
    /// A subscription. Written as its id.
    #[wire(2, since = V3)]
    Webhook(SubscriptionId),
}

impl SinkId {
    /// The inverse of `to_string`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        match text.strip_prefix("broker:") {
            Some(name) => (1..=MAX_SINK_NAME)
                .contains(&name.len())
                .then(|| Self::Broker(name.to_owned())),
            None if text == "mail" => Some(Self::Mail),
            None => text.parse().ok().map(Self::Webhook),
        }
    }
}

impl fmt::Display for SinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail => f.write_str("mail"),
            Self::Broker(name) => write!(f, "broker:{name}"),
            Self::Webhook(id) => id.fmt(f),
        }
    }
}

/// The position of a sink at a venue, and its lease. Small, because all relays read it several times a second.
///
/// A lease has no deadline in the shard. A relay takes it over after it has seen the same `revision` for the length of
/// a lease, by its own monotonic clock. Log time would not do: after a node's clock has jumped ahead, it stands still.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Progress {
    /// The sink.
    pub sink: SinkId,
    /// Grows with each change, from 1.
    pub revision: u64,
    /// The random id of the current lease; `None` if no relay holds one.
    pub lease: Option<u64>,
    /// Name of the relay that holds or last held the lease, for people.
    pub relay: String,
    /// [`Checkpoint::serial`] of the lease's newest checkpoint.
    pub serial: u64,
    /// Each earlier event was delivered, is of no interest to the sink, is [`Undelivered`], or was dropped.
    pub position: EventPosition,
    /// Number of events that wait for a retry, or for an earlier event of their booking.
    pub waiting: u32,
    /// Number of events that are not tried again until a replay.
    pub parked: u32,
    /// Number of parked events that did not fit into the list.
    pub dropped: u64,
    /// When the next retry is due.
    pub next_retry: Option<Timestamp>,
    /// Time of the last delivery.
    pub last_success: Option<Timestamp>,
    /// Time of the first failed attempt since then.
    pub failing_since: Option<Timestamp>,
}

/// All that is stored about a sink at a venue.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct SinkState {
    /// The position and the lease.
    pub progress: Progress,
    /// The events before the position that were not delivered, by number.
    pub undelivered: Vec<Undelivered>,
    /// The last attempts, oldest first.
    pub attempts: Vec<Attempt>,
}

/// An event before a sink's position that was not delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Undelivered {
    /// The position directly before the event; its `next` is the event's number.
    pub before: EventPosition,
    /// Digest of the event's booking or slot. Events with the same one are delivered in order.
    pub subject: u64,
    /// Number of failed attempts.
    pub attempts: u8,
    /// When to try again; `None` if the event is parked.
    pub due: Option<Timestamp>,
    /// Whether the last attempt did not reach the receiver, so that the failure says nothing about the event.
    pub was_unreachable: bool,
}

/// What the holder of a lease records, about once a second.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Checkpoint {
    /// The lease.
    pub lease: u64,
    /// Number of the checkpoint within the lease, from 1. One that arrives after a later one changes nothing.
    pub serial: u64,
    /// See [`Progress::position`].
    pub position: EventPosition,
    /// All undelivered events, by number; `None` if the shard is known to have this list already.
    pub undelivered: Option<Vec<Undelivered>>,
    /// The attempts since the last checkpoint, oldest first.
    pub attempts: Vec<Attempt>,
    /// See [`Progress::dropped`].
    pub dropped: u64,
    /// See [`Progress::last_success`].
    pub last_success: Option<Timestamp>,
    /// See [`Progress::failing_since`].
    pub failing_since: Option<Timestamp>,
    /// Whether the lease ends with this checkpoint.
    pub releases: bool,
}

/// An attempt to deliver an event. It contains no address and no secret.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Attempt {
    /// Number of the event. For a broker: of the first event in the batch.
    pub number: u64,
    /// Kind of the event.
    pub kind: EventKind,
    /// Reference of the event's booking, if it has one.
    pub booking: Option<String>,
    /// When the attempt began, by the relay's clock.
    pub at: Timestamp,
    /// How long it took.
    pub millis: u32,
    /// The result.
    pub result: AttemptResult,
    /// The status code of HTTP or SMTP, if the receiver responded.
    pub status: Option<u16>,
    /// What went wrong, for people; at most [`MAX_DETAIL`] bytes.
    pub detail: String,
}

/// The result of an [`Attempt`]. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum AttemptResult {
    /// The receiver has the event.
    #[wire(since = V3)]
    Delivered = 0,
    /// The attempt failed, and there will be another.
    #[wire(since = V3)]
    Failed = 1,
    /// The attempt failed, and the event is parked.
    #[wire(since = V3)]
    Parked = 2,
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: SubscriptionId = SubscriptionId {
        home: crate::ids::VenueNo(3),
        seq: 0x2b,
    };

    #[test]
    fn sinks_and_subscriptions_have_one_notation() {
        for (text, sink) in [
            ("mail", SinkId::Mail),
            ("broker:mail", SinkId::Broker("mail".to_owned())),
            ("sub_3_2b", SinkId::Webhook(ID)),
        ] {
            assert_eq!(sink.to_string(), text);
            assert_eq!(SinkId::parse(text), Some(sink));
        }
        let long = format!("broker:{}", "x".repeat(MAX_SINK_NAME + 1));
        for text in [
            "",
            "Mail",
            "broker:",
            &long,
            "sub_3",
            "sub_3_2B",
            "sub_03_2b",
            "sub_+3_2b",
        ] {
            assert_eq!(SinkId::parse(text), None, "{text}");
        }
    }
}
