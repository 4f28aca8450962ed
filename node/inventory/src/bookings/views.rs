//! Converts stored bookings to the views that replies and queries return.

use rotunda_booking::admission::Admits;
use rotunda_booking::codec;
use rotunda_booking::codec::wire::Writer;
use rotunda_booking::goods::GoodView;
use rotunda_booking::ids::{BookingId, SlotRef, TicketId, big_endian};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, Outcome, Reply, TicketStatus, TicketView};
use rotunda_booking::pricing::Choice;
use rotunda_booking::reference::Reference;
use sha2::{Digest, Sha256};

use super::rows::{Booking, Line, Marks, Record, RecordId};
use super::ticket_issue::{IssuedTicket, TicketIssue};
use crate::catalogue::{Catalogue, VenueRow};
use crate::keys::Key;
use crate::mutant::mutant;
use crate::passes;
use crate::rows::RowsError;
use crate::values::damaged;

/// The view of a booking in its current state.
pub(crate) fn booking(venue: &VenueRow, id: RecordId, booking: &Booking) -> BookingView {
    let held = booking.status == BookingStatus::Held;
    BookingView {
        id: BookingId {
            venue: id.venue,
            seq: id.seq,
            secret: booking.secret,
        },
        reference: Reference::new(&venue.slug, id.seq).to_string(),
        status: booking.status,
        venue: venue.slug.clone(),
        channel: booking.channel,
        currency: venue.currency.clone(),
        terms: crate::terms::view(venue, booking),
        lines: booking.lines.iter().map(|line| line_view(venue, line)).collect(),
        goods: passes::add_views(id, booking, goods(venue, booking).collect()),
        total: booking.total(),
        created_at: booking.created_at,
        expires_at: held.then_some(booking.deadline),
        confirmed_at: booking.confirmed_at,
        ended_at: booking.ended_at,
        offset_minutes: booking.offset_minutes(),
        tickets: tickets(venue, id, booking),
    }
}

/// Writes the encoded view that [`booking`] would return, without building it. Building it would mostly copy names for
/// the encoder, which would be most of the leader's work on a hold.
pub(crate) fn write_booking(writer: &mut Writer, venue: &VenueRow, id: RecordId, booking: &Booking) {
    if booking.confirmed_at.is_some() || !booking.goods().is_empty() || !booking.terms().is_empty() {
        writer.put(&self::booking(venue, id, booking)); // With tickets or goods, the copies hardly matter.
        return;
    }
    writer.put(&BookingId {
        venue: id.venue,
        seq: id.seq,
        secret: booking.secret,
    });
    writer.text(&Reference::new(&venue.slug, id.seq));
    writer.put(&booking.status);
    writer.text(&venue.slug);
    writer.put(&booking.channel);
    writer.text(&venue.currency);
    writer.length(booking.lines.len());
    for line in &booking.lines {
        writer.text(venue.name(line.product));
        writer.put(&line.start);
        writer.put(&line.offset_minutes);
        writer.text(venue.name(line.unit));
        writer.put(&line.quantity);
        writer.put(&line.unit_price);
        writer.put(&line.tax);
        writer.put(&line.total);
        if line.marks != Marks::default() {
            writer.put_added(120, &choice(line));
        }
        writer.put(&line.cancelled);
    }
    writer.put(&booking.total());
    writer.put(&booking.created_at);
    let held = booking.status == BookingStatus::Held;
    writer.put(&held.then_some(booking.deadline));
    writer.put(&booking.confirmed_at);
    writer.put(&booking.ended_at);
    writer.put(&booking.offset_minutes());
    writer.length(0); // No tickets.
}

/// The view of a line.
pub(crate) fn line_view(venue: &VenueRow, line: &Line) -> LineView {
    LineView {
        slot: slot_ref(venue, line),
        unit: venue.name(line.unit).to_owned(),
        quantity: line.quantity,
        unit_price: line.unit_price,
        tax: line.tax,
        total: line.total,
        choice: choice(line),
        cancelled: line.cancelled,
    }
}

fn choice(line: &Line) -> Choice {
    Choice {
        pax: line.marks.has(Marks::CHOSEN_PAX).then_some(line.pax),
        amount: line.marks.has(Marks::NAMED_PRICE).then_some(line.unit_price),
    }
}

/// The views of a booking's goods, with the codes of gift cards.
pub(crate) fn goods(venue: &VenueRow, booking: &Booking) -> impl Iterator<Item = GoodView> {
    booking.goods().iter().map(|good| GoodView {
        good: venue.name(good.good).to_owned(),
        name: good.name.clone(),
        kind: good.kind,
        quantity: good.quantity,
        unit_price: good.unit_price,
        tax: good.tax,
        total: good.total,
        cancelled: good.cancelled,
        pass: None,
        gift_card: good.gift_card,
    })
}

pub(crate) fn slot_ref(venue: &VenueRow, line: &Line) -> SlotRef {
    SlotRef {
        product: venue.name(line.product).to_owned(),
        start: line.start,
        offset_minutes: line.offset_minutes,
    }
}

/// One ticket for each person, in order of lines. Tickets that were exchanged are void and not included.
fn tickets(venue: &VenueRow, id: RecordId, booking: &Booking) -> Vec<TicketView> {
    if booking.confirmed_at.is_none() {
        return Vec::new();
    }
    let void = booking.status != BookingStatus::Confirmed;
    let tickets = booking.tickets();
    tickets
        .map(|ticket| ticket_view(venue, id, booking, ticket, void))
        .collect()
}

fn ticket_view(venue: &VenueRow, id: RecordId, booking: &Booking, ticket: IssuedTicket<'_>, void: bool) -> TicketView {
    TicketView {
        id: TicketId {
            venue: id.venue,
            seq: id.seq,
            number: ticket.number,
            secret: ticket_secret(ticket.nonce, booking.secret, ticket.number),
        },
        serial: ticket.serial,
        unit: venue.name(ticket.line.unit).to_owned(),
        slot: slot_ref(venue, ticket.line),
        status: if void || ticket.line.cancelled {
            TicketStatus::Void
        } else {
            TicketStatus::Valid
        },
    }
}

/// Finds a ticket by its id, and returns it with its line. A wrong secret counts as an unknown ticket.
pub(crate) fn ticket<'a>(venue: &VenueRow, id: TicketId, booking: &'a Booking) -> Option<(TicketView, &'a Line)> {
    booking.confirmed_at?;
    let find = |issue: TicketIssue<'a>| issue.tickets().find(|ticket| ticket.number == id.number);
    let (ticket, void) = match find(booking.issue()) {
        Some(ticket) => (ticket, booking.status != BookingStatus::Confirmed),
        None => (booking.past.iter().rev().find_map(|past| find(past.issue()))?, true),
    };
    let record = RecordId {
        venue: id.venue,
        seq: id.seq,
    };
    let view = ticket_view(venue, record, booking, ticket, void);
    (view.id == id).then_some((view, ticket.line))
}

/// The secret in a ticket's id: the first eight bytes of SHA-256 over the nonce (a random value that came with the
/// confirmation or rebooking), the booking's secret and the ticket's number. A ticket reveals nothing about the other
/// tickets or the booking.
pub(crate) fn ticket_secret(nonce: u64, booking: u64, number: u16) -> u64 {
    let mut hasher = Sha256::new();
    hasher.update(nonce.to_be_bytes());
    hasher.update(booking.to_be_bytes());
    hasher.update(number.to_be_bytes());
    big_endian(&hasher.finalize()[..8])
}

/// What a ticket of this line admits its holder to, as gates show it.
pub(crate) fn admits(catalogue: &Catalogue, line: &Line, ticket: TicketView) -> Admits {
    let product = catalogue.product_of(line.product);
    let unit = product.and_then(|product| product.units.iter().find(|unit| unit.slug == ticket.unit));
    Admits {
        id_required: unit.is_some_and(|unit| unit.id_required),
        unit: ticket.unit,
        slot: ticket.slot,
        serial: ticket.serial,
    }
}

/// The original reply to the command of a record, marked as replayed, even if the booking has changed since.
pub(crate) fn stored_reply(venue: Option<&VenueRow>, id: RecordId, record: &Record) -> Result<Reply, RowsError> {
    match record {
        Record::Booking(booking) => {
            let venue = venue.ok_or_else(|| without_catalogue(id))?;
            // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
            let view = if mutant!(ReplayShowsCurrentState) || booking.is_unchanged_hold() {
                self::booking(venue, id, booking)
            } else {
                self::booking(venue, id, &booking.original_hold())
            };
            Ok(Reply {
                index: booking.index,
                replayed: true,
                outcome: Outcome::Booking(view),
            })
        }
        Record::StoredReply(stored) => {
            let reply = codec::decode_reply(&stored.reply);
            let reply = reply.map_err(|error| damaged(&Key::record(id), error.to_string()))?;
            Ok(Reply {
                replayed: true,
                ..reply
            })
        }
    }
}

/// The error for a booking whose venue has no catalogue, which only happens if the state is damaged.
pub(crate) fn without_catalogue(id: RecordId) -> RowsError {
    damaged(&Key::record(id), "the booking's venue has no catalogue".to_owned())
}
