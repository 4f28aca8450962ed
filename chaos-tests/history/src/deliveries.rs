//! The lines of a history about relays: what receivers got, and how far each sink had come at the end.

use rotunda_booking::codec;
use rotunda_booking::query::{Answer, EventKind};
use rotunda_booking::relay::{Feed, FeedEvent, RelayAnswer, SinkId};
use serde::{Deserialize, Serialize};

use super::operations::digest;
use super::text::Digest;

/// An attempt to deliver an event, as its receiver recorded it. The lines are in the order in which that happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The sink: `mail`, `broker:NAME`, or the id of a subscription.
    pub sink: String,
    /// The event's id, which ends with the venue's id and the event's number.
    pub id: String,
    /// Number of the venue.
    pub venue: u32,
    /// Number of the event.
    pub number: u64,
    /// Digest of the event.
    pub content: Digest<8>,
    /// What the receiver did.
    pub result: ReceiptResult,
    /// Time of the attempt's effect.
    pub at_ns: u64,
}

/// What a receiver did with an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ReceiptResult {
    /// It has the event, whatever it responded.
    Stored,
    /// It responded with a failure that counts as one of the event's attempts.
    Failed,
    /// It responded that it will never take the event.
    Rejected,
}

impl Receipt {
    /// A receipt for an event of a venue.
    #[must_use]
    pub fn new(sink: &SinkId, id: String, venue: u32, event: &FeedEvent, result: ReceiptResult, at_ns: u64) -> Self {
        Self {
            line: 0,
            sink: sink.to_string(),
            id,
            venue,
            number: event.view.number,
            content: Self::content_of(event),
            result,
            at_ns,
        }
    }

    /// The digest of all fields of an event.
    #[must_use]
    pub fn content_of(event: &FeedEvent) -> Digest<8> {
        let feed = Feed {
            events: vec![event.clone()],
            end: event.view.end,
            more: false,
            currency: String::new(),
        };
        digest(&[&codec::encode_answer(&Answer::Relay(Box::new(RelayAnswer::Feed(feed))))])
    }
}

/// A sink at a venue: what it should get, and what its shard had stored about it at the end.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalSink {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// See [`Receipt::sink`].
    pub sink: String,
    /// Number of the venue.
    pub venue: u32,
    /// Names of the kinds of events that the sink gets; empty for all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kinds: Vec<String>,
    /// Number of the first event that the sink must get.
    pub start: u64,
    /// After this many failures an event is parked, and later events of its booking may pass it. `None` for a broker,
    /// which gets all events of the venue in order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempts: Option<u32>,
    /// Number of the first event after the sink's position.
    pub position: u64,
    /// Numbers of the earlier events that wait or are parked.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub undelivered: Vec<u64>,
    /// Number of parked events that did not fit into that list.
    #[serde(default)]
    pub dropped: u64,
}

impl FinalSink {
    /// Whether the sink gets events of this kind.
    #[must_use]
    pub fn takes(&self, kind: EventKind) -> bool {
        self.kinds.is_empty() || self.kinds.iter().any(|name| name == kind.name())
    }
}
