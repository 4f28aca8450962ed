//! The event feed: reads the outbox after a given position. Events name a booking by its reference, which does not
//! authorize changing it; the booking's id would.

use std::ops::ControlFlow;

use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::query::{Answer, EventKind, EventPosition, EventView, MAX_EVENTS};
use rotunda_booking::reference::Reference;
use rotunda_booking::relay::{Feed, FeedEvent, OrderChange, SubscriptionId};
use rotunda_booking::time::Timestamp;

use super::{Event, for_each_event};
use crate::catalogue::VenueRow;
use crate::rows::{ReadRows, RowsError};
use crate::slots::{Slot, SlotId};
use crate::values::{read_clock, read_row};

/// Maximum number of events that [`feed`] examines for one page, which takes a few milliseconds.
const MAX_EXAMINED: u64 = 65_536;

/// Returns at most `limit` events after a position. An invalid position counts as the next valid one. Leaves out the
/// kinds that the first release cannot decode.
pub(crate) fn events(
    rows: &dyn ReadRows,
    venue: VenueNo,
    after: EventPosition,
    limit: u32,
) -> Result<Option<Answer>, RowsError> {
    // Unbounded, because routers continue after the last event that they get. Most other events are of these kinds.
    let Some(feed) = read(rows, venue, after, EventKind::OF_BOOKINGS, (limit, u64::MAX))? else {
        return Ok(None);
    };
    Ok(Some(Answer::Events {
        events: feed.events.into_iter().map(|event| event.view).collect(),
        end: feed.end,
        more: feed.more,
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}

/// Like [`events`], for events of the given kinds, or of all kinds if `kinds` is empty.
pub(crate) fn feed(
    rows: &dyn ReadRows,
    venue: VenueNo,
    after: EventPosition,
    kinds: &[EventKind],
    limit: u32,
) -> Result<Option<Feed>, RowsError> {
    read(rows, venue, after, kinds, (limit, MAX_EXAMINED))
}

fn read(
    rows: &dyn ReadRows,
    venue: VenueNo,
    after: EventPosition,
    kinds: &[EventKind],
    (limit, mut may_examine): (u32, u64),
) -> Result<Option<Feed>, RowsError> {
    let Some(names) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let limit = limit.min(MAX_EVENTS) as usize;
    let (mut events, mut end, mut more) = (Vec::new(), after, false);
    let mut slots = Vec::new();
    for_each_event(rows, venue, after.row, |number, (first, row), event| {
        if number < after.next {
            return ControlFlow::Continue(());
        }
        let (kind, booking, ticket) = event_fields(event);
        let is_wanted = kinds.is_empty() || kinds.contains(&kind);
        if is_wanted && events.len() >= limit || may_examine == 0 {
            more = true;
            return ControlFlow::Break(());
        }
        may_examine -= 1;
        end = EventPosition {
            row: first,
            next: number + 1,
        };
        if !is_wanted {
            return ControlFlow::Continue(());
        }
        if let Event::SlotChanged(product, start) | Event::Reminder(.., product, start) = event {
            slots.push((events.len(), product, start));
        }
        let view = EventView {
            number,
            end,
            at: row.at,
            index: row.index,
            kind,
            booking: booking.map(|seq| Reference::new(&names.slug, seq).to_string()),
            ticket,
            slot: None,
        };
        let subscription = match event {
            Event::SubscriptionDisabled(seq) => Some(SubscriptionId { home: venue, seq }),
            _ => None,
        };
        events.push(FeedEvent {
            view,
            order: order_change(venue, event),
            subscription,
        });
        ControlFlow::Continue(())
    })?;
    for (position, product, start) in slots {
        let slot = read_row::<Slot>(rows, SlotId { venue, product, start })?;
        events[position].view.slot = Some(slot_ref(&names, product, start, slot));
    }
    Ok(Some(Feed {
        events,
        end,
        more,
        currency: names.currency,
    }))
}

fn slot_ref(names: &VenueRow, product: u16, start: Timestamp, slot: Option<Slot>) -> SlotRef {
    SlotRef {
        product: names.name(product).to_owned(),
        start,
        offset_minutes: slot.map_or(0, |slot| slot.offset_minutes),
    }
}

pub(super) fn event_fields(event: Event) -> (EventKind, Option<u64>, Option<u16>) {
    match event {
        Event::Held(seq) => (EventKind::Held, Some(seq), None),
        Event::Extended(seq) => (EventKind::Extended, Some(seq), None),
        Event::Confirmed(seq) => (EventKind::Confirmed, Some(seq), None),
        Event::Released(seq) => (EventKind::Released, Some(seq), None),
        Event::Expired(seq) => (EventKind::Expired, Some(seq), None),
        Event::Cancelled(seq) => (EventKind::Cancelled, Some(seq), None),
        Event::Priced(seq, kind, _) => (kind, Some(seq), None),
        Event::SlotChanged(..) => (EventKind::SlotChanged, None, None),
        Event::Admitted(seq, ticket) => (EventKind::Admitted, Some(seq), Some(ticket)),
        Event::Left(seq, ticket) => (EventKind::Left, Some(seq), Some(ticket)),
        Event::AdmissionChanged(seq, ticket) => (EventKind::AdmissionChanged, Some(seq), Some(ticket)),
        Event::Rebooked(seq) => (EventKind::Rebooked, Some(seq), None),
        Event::PartCancelled(seq) => (EventKind::PartCancelled, Some(seq), None),
        Event::OrderConfirmed(seq, _) => (EventKind::OrderConfirmed, Some(seq), None),
        Event::OrderRebooked(seq, ..) => (EventKind::OrderRebooked, Some(seq), None),
        Event::OrderCancelled(seq, ..) => (EventKind::OrderCancelled, Some(seq), None),
        Event::OrderRefunded(seq, ..) => (EventKind::OrderRefunded, Some(seq), None),
        Event::OrderRefundFailed(seq, ..) => (EventKind::OrderRefundFailed, Some(seq), None),
        Event::OrderContactChanged(seq) => (EventKind::OrderContactChanged, Some(seq), None),
        Event::Reminder(seq, ..) => (EventKind::OrderReminder, Some(seq), None),
        Event::SubscriptionDisabled(_) => (EventKind::SubscriptionDisabled, None, None),
    }
}

fn order_change(venue: VenueNo, event: Event) -> Option<OrderChange> {
    let (home, seq, index, amount) = match event {
        Event::OrderConfirmed(seq, total) | Event::Priced(seq, _, total) => (venue, seq, 0, Some(total)),
        Event::OrderRebooked(seq, index, amount)
        | Event::OrderCancelled(seq, index, amount)
        | Event::OrderRefunded(seq, index, amount)
        | Event::OrderRefundFailed(seq, index, amount) => (venue, seq, index, Some(amount)),
        Event::OrderContactChanged(seq) => (venue, seq, 0, None),
        Event::Reminder(_, home, seq, leg, ..) => (home, seq, leg, None),
        _ => return None,
    };
    Some(OrderChange {
        home,
        seq,
        index,
        amount,
    })
}
