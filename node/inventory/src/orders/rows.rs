//! The rows of orders. The order itself and the buyer's contact are stored at the order's home, the venue of its first
//! booking. Each booking that belongs to an order (a *leg*) has a link to it. An index lists the orders and legs that a
//! worker has to continue, by due time.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{Contact, ExchangeAnswer, Leg, OrderId, OrderRecord, TaskId};
use rotunda_booking::time::Timestamp;

use crate::bookings::RecordId;
use crate::keys::{Key, Table};
use crate::values::Row;

/// The id is that of the first leg's booking.
impl Row for OrderRecord {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::order(id)
    }

    fn check(&self) -> Result<(), &'static str> {
        let state = &self.state;
        let lengths = [
            (state.legs.len(), self.legs.len()),
            (state.payments.len(), self.payments.len()),
            (state.refunds.len(), self.refunds.len()),
            (state.exchanges.len(), self.exchanges.len()),
        ];
        if lengths.iter().all(|(one, other)| one == other) {
            Ok(())
        } else {
            Err("an order's state and data have different lengths")
        }
    }
}

/// The buyer's contact. It has a row of its own, so that no reply contains it and it can be erased.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct ContactRow(pub(crate) Contact);

impl Row for ContactRow {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::contact(id)
    }
}

/// Number of times that an order's contact was set or erased by the rules V4 or later. The row outlives the contact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct ContactRevision(pub(crate) u64);

impl Row for ContactRevision {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::ContactRevision, id.venue, id.seq)
    }
}

/// Id of a row in the index of due orders and legs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TaskRowId {
    pub(crate) venue: VenueNo,
    pub(crate) due: Timestamp,
    pub(crate) task: TaskId,
}

/// A row in the index of due orders and legs. All data is in its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct TaskRow {
    /// Always 0: every value takes at least one byte.
    pub(crate) reserved: u8,
}

impl Row for TaskRow {
    type Id = TaskRowId;

    fn key(id: TaskRowId) -> Key {
        Key::task(id)
    }
}

/// The link from a booking to its order.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct OrderLink {
    pub(crate) order: OrderId,
    /// Index of the leg in the order.
    pub(crate) leg: u16,
    pub(crate) state: Leg,
    /// The cancellations that the order requested: the index of each and what its lines had cost, in minor units.
    pub(crate) cancelled: Vec<(u16, i64)>,
    /// Indexes of the cancellations that the leg has refused.
    pub(crate) refused: Vec<u16>,
    /// What each cancellation by the venue itself was worth, oldest first.
    pub(crate) cancelled_by_venue: Vec<i64>,
    /// How many of those the order knows.
    pub(crate) acknowledged: u16,
    /// Lines that the venue cancelled while the leg was pinned, that is, while the buyer was paying. If the order
    /// confirms the leg, these lines are cancelled immediately.
    pub(crate) cancel_when_finished: Vec<u16>,
    /// The leg's last answer to a request for an exchange.
    pub(crate) last_exchange: Option<LastExchange>,
    /// Requests for cancellations with a lower number are from before the leg's last exchange.
    pub(crate) first_cancellation: u16,
    /// When a worker should confirm or return the leg as the order has decided, or report cancellations by the venue to
    /// the order.
    pub(crate) due: Option<Timestamp>,
}

/// A leg's last answer to a request for an exchange. A request that arrives again gets it again. Otherwise the leg
/// could exchange its places after the order has given the exchange up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct LastExchange {
    /// Index of the exchange in the order.
    pub(crate) exchange: u16,
    pub(crate) nonce: u64,
    /// Whether the buyer had paid the difference in price.
    pub(crate) is_paid: bool,
    pub(crate) answer: ExchangeAnswer,
}
