//! The rows for relays: progress of sinks, subscriptions, mail templates, and the index of visits that have had no
//! reminder.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{Attempt, MailTemplate, Progress, SinkId, Subscription, Undelivered};
use rotunda_booking::time::Timestamp;

use crate::bookings::RecordId;
use crate::keys::{Key, Table};
use crate::values::{Row, name_digest};

/// Id of a row that a venue has under a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NamedId {
    pub(crate) venue: VenueNo,
    /// Digest of the name.
    pub(crate) digest: u64,
}

impl NamedId {
    pub(crate) fn new(venue: VenueNo, name: &str) -> Self {
        let digest = name_digest(name);
        Self { venue, digest }
    }

    pub(crate) fn of_sink(venue: VenueNo, sink: &SinkId) -> Self {
        Self::new(venue, &sink.to_string())
    }
}

impl Row for Progress {
    type Id = NamedId;

    fn key(id: NamedId) -> Key {
        Key::numbered(Table::Progress, id.venue, id.digest)
    }
}

/// The lists of a sink, which are too large to be read with each poll of its [`Progress`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct Deliveries {
    pub(crate) undelivered: Vec<Undelivered>,
    pub(crate) attempts: Vec<Attempt>,
}

impl Row for Deliveries {
    type Id = NamedId;

    fn key(id: NamedId) -> Key {
        Key::numbered(Table::Deliveries, id.venue, id.digest)
    }

    fn is_empty_row(&self) -> bool {
        self.undelivered.is_empty() && self.attempts.is_empty()
    }
}

impl Row for Subscription {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::Subscription, id.venue, id.seq)
    }
}

impl Row for MailTemplate {
    type Id = NamedId;

    fn key(id: NamedId) -> Key {
        Key::numbered(Table::Template, id.venue, id.digest)
    }
}

/// Id of a row in the index of visits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct VisitId {
    pub(crate) venue: VenueNo,
    pub(crate) start: Timestamp,
    /// Sequence number of the booking.
    pub(crate) seq: u64,
}

/// A row in the index of visits that have had no reminder. All data is in its key. A cancellation does not remove it;
/// the booking's own row decides whether the visit still takes place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct VisitRow {
    /// Always 0: every value takes at least one byte.
    pub(crate) reserved: u8,
}

impl Row for VisitRow {
    type Id = VisitId;

    fn key(id: VisitId) -> Key {
        Key::visit(id.venue, id.start, id.seq)
    }
}
