//! The line kinds of a saved history, one struct each. Fields that end in `_ns` are times in nanoseconds on one clock
//! of the run. `docs/history-format.md` describes the format.

use std::collections::BTreeMap;

use rotunda_booking::ids::{BookingId, SlotRef};
use rotunda_booking::outcome::BookingStatus;
use rotunda_payments::worker::read_order_number;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::deliveries::{FinalSink, Receipt};
use super::documents::SeenDocument;
use super::messages::{OpRequest, OpResponse, status};
pub use super::operations::digest;
use super::placement::PlacementLine;
use super::text::{Bytes, Digest, as_text};

/// Version of the format. Only this one is written and read.
pub const VERSION: u32 = 1;

/// Any line.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[expect(
    clippy::large_enum_variant,
    reason = "most lines are operations, and lines are not kept"
)]
pub enum Line {
    /// The first line.
    Header(Header),
    /// A request and its outcome.
    Op(Op),
    /// An entry of a shard's log.
    Entry(LogLine),
    /// The digest of a replica's whole log.
    Log(LogDigest),
    /// A replica's state hash at an index.
    Hash(StateHash),
    /// A booking in a replica's final state.
    FinalBooking(FinalBooking),
    /// A slot in a replica's final state.
    FinalSlot(FinalSlot),
    /// A payment, as the payment provider recorded it.
    Payment(BookedPayment),
    /// An invoice or credit note, as a client read it.
    Document(SeenDocument),
    /// An attempt to deliver an event, as its receiver recorded it.
    Receipt(Receipt),
    /// A sink at a venue, at the end.
    Sink(FinalSink),
    /// An event of replicas, groups or jobs.
    Placement(PlacementLine),
    /// The beginning or end of a fault.
    Fault(Fault),
    /// A phase of healing after the last fault.
    Heal(Heal),
    /// The last line.
    End(End),
}

/// Describes the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// The format's version, [`VERSION`].
    pub version: u32,
    /// Name of the run, such as the scenario's.
    #[serde(default)]
    pub name: String,
    /// The seed of all random choices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// The command that repeats the run.
    #[serde(default)]
    pub command: String,
    /// Versions, number of nodes and shards, and details of the machine.
    #[serde(default)]
    pub environment: BTreeMap<String, String>,
    /// True if other clients used the cluster as well. Then log entries without an operation in this history are no
    /// violation.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub others: bool,
    /// How many idempotency keys each shard keeps in memory, if not the default number: the minimum number of recent
    /// keys, and how many older ones are moved to disk at a time (`recent` and `spill` of the cluster's `KeyWindow`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_window: Option<(u64, u64)>,
    /// Time limit for healing in milliseconds [default: 15,000].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub heal_within_ms: Option<u64>,
}

/// The kind of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OpKind {
    /// Reserve places for a limited time.
    Hold,
    /// Restart the time limit of a hold.
    Extend,
    /// Sell the reserved places.
    Confirm,
    /// Return the reserved places.
    Release,
    /// Cancel a sold booking, or some of its lines.
    Cancel,
    /// Exchange a sold booking for other places.
    Rebook,
    /// Read a booking.
    Read,
    /// Read the availability of slots.
    Availability,
    /// Import a catalogue.
    Import,
    /// Change a slot.
    ChangeSlot,
    /// Admit the holder of a ticket.
    Admit,
    /// Upload the ticket scans that gates made offline.
    Merge,
    /// Anything else.
    #[serde(other)]
    Other,
}

/// The outcome of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OpOutcome {
    /// The request succeeded.
    Ok,
    /// The request was refused and changed nothing.
    Fail,
    /// The outcome is unknown: the request may have taken effect, or still may.
    Unknown,
}

/// A request with all of its attempts, and the outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Op {
    /// Line number in the file; 0 before it is written.
    #[serde(skip)]
    pub line: u64,
    /// The client. It has one request in flight at a time.
    pub client: String,
    /// The kind of request.
    pub op: OpKind,
    /// The `Idempotency-Key` header.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The request's key in the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<Digest<16>>,
    /// When the request was first sent.
    pub invoked_ns: u64,
    /// When the outcome was known, or the client gave up.
    pub returned_ns: u64,
    /// The outcome.
    pub outcome: OpOutcome,
    /// The shard that responded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shard: Option<u64>,
    /// Log index at which the request took effect or was refused; for a read, the index of the state that it shows. A
    /// refusal without an index was not decided by the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// True if the response is marked as the stored reply to an earlier request.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replayed: bool,
    /// Number of attempts.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub attempts: u32,
    /// HTTP status, if the request used HTTP.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// Digest of the response exactly as it arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<Digest<8>>,
    /// The request's content.
    #[serde(default)]
    pub request: OpRequest,
    /// The response's content.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub response: Option<OpResponse>,
}

fn one() -> u32 {
    1
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_one(number: &u32) -> bool {
    *number == 1
}

/// An entry of a shard's log, encoded by `rotunda_booking::codec`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogLine {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The shard.
    pub shard: u64,
    /// Log index.
    pub index: u64,
    /// Raft term.
    #[serde(default)]
    pub term: u64,
    /// The node that the entry was read from; `None` for a shard's main log, the one that is recorded in full. Entries
    /// of other nodes are recorded only where they differ from that log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<u32>,
    /// The encoded entry; empty for Raft's own entries.
    #[serde(default)]
    pub payload: Bytes,
    /// The encoded replies, if they were recorded. Otherwise the checks compute them with the booking rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replies: Option<Bytes>,
}

/// Digest of a replica's log from `first` to `last`: the first 16 bytes of SHA-256 over the index, term, payload length
/// (8 bytes each, big-endian) and payload of each entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogDigest {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The replica's node.
    pub node: u32,
    /// The shard.
    pub shard: u64,
    /// First index.
    pub first: u64,
    /// Last index.
    pub last: u64,
    /// The digest.
    pub digest: Digest<16>,
}

/// State hash of a replica after it applied an index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateHash {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The replica's node.
    pub node: u32,
    /// The shard.
    pub shard: u64,
    /// The last applied index.
    pub index: u64,
    /// The state hash.
    pub hash: Digest<16>,
}

/// A booking in the final state of a replica. For each replica that was read, the history has a line for every booking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalBooking {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The replica's node; 0 if the state was read from the cluster, not from a certain replica.
    pub node: u32,
    /// The shard.
    pub shard: u64,
    /// Log index of the state that was read.
    pub index: u64,
    /// The booking's id.
    #[serde(with = "as_text")]
    pub booking: BookingId,
    /// The booking's state; `None` if it does not exist.
    #[serde(default, with = "status")]
    pub status: Option<BookingStatus>,
    /// Total price in minor units, such as cents.
    #[serde(default)]
    pub total: i64,
}

/// A slot in the final state of a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinalSlot {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The replica's node; 0 if the state was read from the cluster, not from a certain replica.
    pub node: u32,
    /// The shard.
    pub shard: u64,
    /// Log index of the state that was read.
    pub index: u64,
    /// The venue's number.
    pub venue: u32,
    /// The slot.
    #[serde(with = "as_text")]
    pub slot: SlotRef,
    /// Number of places.
    pub capacity: u32,
    /// Held places.
    pub held: u32,
    /// Sold places.
    pub confirmed: u32,
}

/// A payment at the end of the run, as the payment provider recorded it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BookedPayment {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The provider's id of the payment.
    pub id: String,
    /// Number of the venue where the order is stored.
    pub venue: u32,
    /// Sequence number of the order at that venue.
    pub order: u64,
    /// Amount taken from the buyer, in minor units.
    pub captured: i64,
    /// Amount returned to the buyer, or on its way back, in minor units.
    pub refunded: i64,
}

impl BookedPayment {
    /// Reads the list that the fake payment provider returns for `GET /demo/book`. Leaves out payments without the
    /// number of an order.
    #[must_use]
    pub fn of_book(book: &serde_json::Value) -> Vec<Self> {
        let payments = book["payments"].as_array().into_iter().flatten();
        let read = |payment: &serde_json::Value| {
            let (venue, order) = read_order_number(payment["metadata"]["rotunda_order"].as_str()?)?;
            Some(Self {
                line: 0,
                id: payment["id"].as_str()?.to_owned(),
                venue: venue.0,
                order,
                captured: payment["captured"].as_i64()?,
                refunded: payment["refunded"].as_i64()?,
            })
        };
        payments.filter_map(read).collect()
    }
}

/// Beginning or end of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    /// The fault began.
    Begin,
    /// The fault ended.
    End,
}

/// The beginning or end of a fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// Id of the fault, the same in both of its lines.
    pub id: u64,
    /// Kind of fault, such as `kill`, `pause`, `partition` or `slow-sync`.
    pub fault: String,
    /// The affected hosts.
    #[serde(default)]
    pub target: String,
    /// Whether the fault begins or ends. A fault without a duration only has a line for its beginning.
    pub phase: Phase,
    /// Time of the event.
    pub at_ns: u64,
}

/// The phases of healing, which is the cluster's recovery after the last fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Healing {
    /// All faults have ended.
    Begin,
    /// Every shard has served a request since.
    Served,
}

/// A phase of healing after the last fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heal {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// The phase that was reached.
    pub phase: Healing,
    /// Time of the event.
    pub at_ns: u64,
}

/// The last line. A history without it was cut off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct End {
    /// Time of the end.
    pub at_ns: u64,
    /// Number of lines before this one.
    pub lines: u64,
}

impl LogDigest {
    /// Computes the digest over a log's entries (index, term, payload).
    pub fn over<'a>(node: u32, shard: u64, entries: impl IntoIterator<Item = (u64, u64, &'a [u8])>) -> Self {
        let mut hasher = Sha256::new();
        let (mut first, mut last) = (None, 0);
        for (index, term, payload) in entries {
            first.get_or_insert(index);
            last = index;
            for number in [index, term, payload.len() as u64] {
                hasher.update(number.to_be_bytes());
            }
            hasher.update(payload);
        }
        let bytes: [u8; 32] = hasher.finalize().into();
        let mut digest = [0; 16];
        digest.copy_from_slice(&bytes[..16]);
        LogDigest {
            line: 0,
            node,
            shard,
            first: first.unwrap_or(0),
            last,
            digest: Digest(digest),
        }
    }
}
