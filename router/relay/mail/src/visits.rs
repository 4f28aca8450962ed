//! The lines and tickets of an order, grouped by slot.

use jiff::Zoned;
use jiff::civil::DateTime;
use jiff::tz::{Offset, TimeZone};
use rotunda_booking::catalogue::{ProductDefinition, ProductKind, VenueDefinition};
use rotunda_booking::ids::{SlotRef, TicketId};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, TicketStatus, TicketView};
use rotunda_booking::time::Timestamp;

use crate::Leg;

/// Some lines of one slot.
pub(crate) struct Visit<'a> {
    /// Index of the leg in the order.
    pub(crate) leg: usize,
    pub(crate) venue: &'a VenueDefinition,
    /// `None` if the product is not in the catalogue any more.
    pub(crate) product: Option<&'a ProductDefinition>,
    pub(crate) slot: &'a SlotRef,
    pub(crate) lines: Vec<&'a LineView>,
    /// The tickets of the slot that are not void, with their signed payloads.
    pub(crate) tickets: Vec<(&'a TicketView, Option<&'a [u8]>)>,
    /// The names on the leg's tickets.
    pub(crate) names: &'a [(TicketId, String)],
}

/// Whether a line was cancelled, alone or with the rest of its booking.
pub(crate) fn is_cancelled(booking: &BookingView, line: &LineView) -> bool {
    line.cancelled || booking.status == BookingStatus::Cancelled
}

/// The line number of each ticket. A booking has a ticket for each person, in order of lines.
pub(crate) fn lines_of_tickets(booking: &BookingView) -> Vec<u16> {
    let lines = (0..).zip(&booking.lines).flat_map(|(number, line)| {
        let visit = (&line.slot, &line.unit);
        let persons = booking
            .tickets
            .iter()
            .filter(|ticket| (&ticket.slot, &ticket.unit) == visit);
        let alike = booking.lines.iter().filter(|other| (&other.slot, &other.unit) == visit);
        let usual = persons.count() as u32 / alike.map(|other| other.quantity).sum::<u32>().max(1);
        std::iter::repeat_n(number, (line.quantity * line.choice.pax.unwrap_or(usual)) as usize)
    });
    lines.collect()
}

/// The visits that are not cancelled, in order of time.
pub(crate) fn remaining<'a>(legs: &[Leg<'a>]) -> Vec<Visit<'a>> {
    let of_leg = |leg| select(legs, leg, |booking, _, line| !is_cancelled(booking, line));
    let mut visits: Vec<_> = (0..legs.len()).flat_map(of_leg).collect();
    visits.sort_by_key(|visit| visit.slot.start);
    visits
}

/// The visits with the selected lines of a leg. `is_selected` also gets the line's number.
pub(crate) fn select<'a>(
    legs: &[Leg<'a>],
    leg: usize,
    is_selected: impl Fn(&BookingView, u16, &LineView) -> bool,
) -> Vec<Visit<'a>> {
    let Some(&Leg {
        venue,
        booking: Some(booking),
        payloads,
        names,
        ..
    }) = legs.get(leg)
    else {
        return Vec::new();
    };
    let mut visits: Vec<Visit<'a>> = Vec::new();
    for (number, line) in (0..).zip(&booking.lines) {
        let known = visits.iter().position(|visit| *visit.slot == line.slot);
        let index = known.unwrap_or(visits.len());
        if known.is_none() {
            visits.push(Visit {
                names,
                ..Visit::new(leg, venue, &line.slot)
            });
        }
        if is_selected(booking, number, line) {
            visits[index].lines.push(line);
        }
    }
    visits.retain(|visit| !visit.lines.is_empty());
    let tickets = booking.tickets.iter().enumerate();
    for (position, ticket) in tickets.filter(|(_, ticket)| ticket.status != TicketStatus::Void) {
        if let Some(visit) = visits.iter_mut().find(|visit| *visit.slot == ticket.slot) {
            visit
                .tickets
                .push((ticket, payloads.get(position).and_then(Option::as_deref)));
        }
    }
    visits
}

impl<'a> Visit<'a> {
    /// Without lines and tickets.
    pub(crate) fn new(leg: usize, venue: &'a VenueDefinition, slot: &'a SlotRef) -> Self {
        Self {
            leg,
            venue,
            product: venue.products.iter().find(|product| product.slug == slot.product),
            slot,
            lines: Vec::new(),
            tickets: Vec::new(),
            names: &[],
        }
    }

    pub(crate) fn is_day_pass(&self) -> bool {
        self.product.is_some_and(|product| product.kind == ProductKind::Day)
    }

    /// Length of the visit, if the catalogue has one.
    pub(crate) fn minutes(&self) -> Option<i64> {
        self.product
            .map(|product| i64::from(product.visit_minutes))
            .filter(|minutes| *minutes > 0)
    }

    /// Whether it makes no sense any more to tell the buyer when to come.
    pub(crate) fn is_over(&self, now: Timestamp) -> bool {
        self.slot.start.plus_minutes(self.minutes().unwrap_or(24 * 60)) <= now
    }
}

/// The local time of a slot's start, by its own offset, as in the shop.
pub(crate) fn local_start(slot: &SlotRef) -> DateTime {
    let offset = Offset::from_seconds(i32::from(slot.offset_minutes) * 60).unwrap_or(Offset::UTC);
    offset.to_datetime(instant(slot.start))
}

/// A moment in the venue's time zone.
pub(crate) fn local(time: Timestamp, venue: &VenueDefinition) -> Zoned {
    instant(time).to_zoned(TimeZone::get(&venue.time_zone).unwrap_or(TimeZone::UTC))
}

/// The same moment in jiff's type; 1970 if it is out of jiff's range.
pub(crate) fn instant(time: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::from_millisecond(time.0).unwrap_or_default()
}
