//! The outbox: the events of each venue, in order. The Raft log entry that makes a change also writes its event, so
//! neither exists without the other. An event contains only its kind, ids and amounts; readers look up the rest. The
//! events of one venue in one entry share a row.

mod read;

use std::ops::ControlFlow;

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Rules;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::EventKind;
use rotunda_booking::time::Timestamp;

pub(crate) use self::read::{events, feed};
use crate::bookings::{Booking, RecordId};
use crate::keys::{self, Key};
use crate::machine::{AppendedRows, StateHash, Transaction};
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::slots::SlotId;
use crate::values::decode_row;

/// A change of a booking, slot, ticket, order or subscription. Except in [`Event::SlotChanged`], the first value is the
/// sequence number of the booking, order or subscription. For a ticket, the second is its number within the booking.
/// Amounts are in minor units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) enum Event {
    /// A hold was made.
    #[wire(0)]
    Held(u64),
    #[wire(1)]
    Extended(u64),
    #[wire(2)]
    Confirmed(u64),
    #[wire(3)]
    Released(u64),
    #[wire(4)]
    Expired(u64),
    #[wire(5)]
    Cancelled(u64),
    /// A slot was changed by staff or by a new plan: product number and start.
    #[wire(6)]
    SlotChanged(u16, Timestamp),
    /// A ticket was admitted.
    #[wire(7)]
    Admitted(u64, u16),
    /// The visitor left.
    #[wire(8)]
    Left(u64, u16),
    /// The verdicts on earlier scans changed, because staff annulled one or an offline gate uploaded an earlier one.
    #[wire(9)]
    AdmissionChanged(u64, u16),
    /// The booking was exchanged for other places.
    #[wire(10)]
    Rebooked(u64),
    /// Some lines of the booking were cancelled.
    #[wire(11)]
    PartCancelled(u64),
    /// All legs of the order have tickets: its price.
    #[wire(20)]
    OrderConfirmed(u64, i64),
    /// Index of the exchange, and the difference in price.
    #[wire(21)]
    OrderRebooked(u64, u16, i64),
    /// Index of the cancellation, and the amount that will be refunded.
    #[wire(22)]
    OrderCancelled(u64, u16, i64),
    /// Index of the refund, or [`OrderChange::WITHOUT_PROVIDER`](rotunda_booking::relay::OrderChange), and its amount.
    #[wire(23)]
    OrderRefunded(u64, u16, i64),
    #[wire(24)]
    OrderRefundFailed(u64, u16, i64),
    #[wire(25)]
    OrderContactChanged(u64),
    /// A visit begins soon: the booking, its order's home and sequence number, its index in the order, and the first
    /// slot's product number and start.
    #[wire(26)]
    Reminder(u64, VenueNo, u64, u16, u16, Timestamp),
    #[wire(27)]
    SubscriptionDisabled(u64),
    /// A sale, cancellation or exchange of a booking without an order, with its amount. It takes the place of the event
    /// of this kind.
    #[wire(28)]
    Priced(u64, EventKind, i64),
}

/// One row of the outbox: the events of a venue in one entry. The row's key contains the number of the first event.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct OutboxRow {
    pub(crate) at: Timestamp,
    /// Log index of the entry.
    pub(crate) index: u64,
    pub(crate) events: Vec<Event>,
}

/// The events of the current entry, by venue.
#[derive(Debug, Default)]
pub(crate) struct PendingEvents(Vec<VenueEvents>);

#[derive(Debug)]
struct VenueEvents {
    venue: VenueNo,
    first: u64,
    row: OutboxRow,
}

impl PendingEvents {
    /// Passes the rows on to be written, and empties itself.
    pub(crate) fn flush(&mut self, appended: &mut AppendedRows, hash: &mut StateHash) {
        for VenueEvents { venue, first, row } in self.0.drain(..) {
            appended.put(hash, Key::outbox(venue, first), &row);
        }
    }
}

/// Adds an event.
pub(crate) fn emit(transaction: &mut Transaction<'_>, venue: VenueNo, event: Event) {
    let (at, index) = (transaction.now, transaction.index);
    let counters = transaction.counters_mut(venue);
    let number = counters.next_event;
    counters.next_event += 1;
    let of_venues = &mut transaction.events_mut().0;
    match of_venues.iter_mut().find(|of_venue| of_venue.venue == venue) {
        Some(of_venue) => of_venue.row.events.push(event),
        None => of_venues.push(VenueEvents {
            venue,
            first: number,
            row: OutboxRow {
                at,
                index,
                events: vec![event],
            },
        }),
    }
}

/// Adds an event of a booking.
pub(crate) fn emit_booking_event(transaction: &mut Transaction<'_>, id: RecordId, event: fn(u64) -> Event) {
    emit(transaction, id.venue, event(id.seq));
}

/// Adds an event that changes the price of a booking by `amount`. An order has events of its own for that.
pub(crate) fn emit_sale_event(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    event: fn(u64) -> Event,
    amount: i64,
) {
    let mut event = event(id.seq);
    if transaction.rules >= Rules::V4 && booking.order.is_none() {
        event = Event::Priced(id.seq, read::event_fields(event).0, amount);
    }
    emit(transaction, id.venue, event);
}

/// Adds an event of a slot.
pub(crate) fn emit_slot_event(transaction: &mut Transaction<'_>, id: SlotId) {
    emit(transaction, id.venue, Event::SlotChanged(id.product, id.start));
}

/// Calls `each` for every event, beginning with the row whose first event has number `from`, until `each` returns
/// `Break`. `each` receives the event's number, the pair (number of the row's first event, row), and the event.
pub(crate) fn for_each_event(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: u64,
    mut each: impl FnMut(u64, (u64, &OutboxRow), Event) -> ControlFlow<()>,
) -> Result<(), RowsError> {
    let (first, last) = (Key::outbox(venue, from), Key::outbox(venue, u64::MAX));
    try_scan(rows, &first, &last, |key, value| {
        let row: OutboxRow = decode_row(key, value)?;
        let first = keys::last_number(key).unwrap_or_default();
        for (event, number) in row.events.iter().zip(first..) {
            if each(number, (first, &row), *event).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
        Ok(ControlFlow::Continue(()))
    })
}
