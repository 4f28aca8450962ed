//! The irregular layouts within outcomes. They are stored, so they must not change: new data gets a new variant number,
//! as cash drawers with refunds did (`variants::drawer`).

use crate::codec::CodecError;
use crate::codec::wire::{Layout, Reader, Wire, Writer};
use crate::ids::BookingId;
use crate::ids::TicketId;
use crate::outcome::{BookingView, DrawerView, LineView, Refusal, RefusalCode, TicketView};

/// A cash drawer without `given_back` and `moved`. `variants::drawer` appends these amounts if they are not zero, because
/// earlier releases stored drawers without them.
impl Wire for DrawerView {
    const LAYOUT: &'static Layout = &Layout::Handwritten("DrawerView");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.drawer);
        writer.put(&self.currency);
        writer.put(&self.opened_at);
        writer.put(&self.closed_at);
        writer.put(&self.float);
        writer.put(&self.sales);
        writer.put(&self.bookings);
        writer.put(&self.counted);
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self {
            drawer: reader.take()?,
            currency: reader.take()?,
            opened_at: reader.take()?,
            closed_at: reader.take()?,
            float: reader.take()?,
            sales: reader.take()?,
            given_back: 0,
            moved: 0,
            bookings: reader.take()?,
            counted: reader.take()?,
        })
    }
}

/// Only the code `price_changed` is followed by a total, so other refusals keep their layout.
impl Wire for Refusal {
    const LAYOUT: &'static Layout = &Layout::Handwritten("Refusal");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.code);
        writer.put(&self.detail);
        writer.put(&self.lines);
        if self.code == RefusalCode::PriceChanged {
            let (total, currency) = self.total.as_deref().cloned().unwrap_or_default();
            writer.put(&total);
            writer.put(&currency);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let mut refusal = Self::about(reader.take()?, reader.take::<String>()?, reader.take()?);
        if refusal.code == RefusalCode::PriceChanged {
            refusal.total = Some(Box::new((reader.take()?, reader.take()?)));
        }
        Ok(refusal)
    }
}

impl Wire for RefusalCode {
    const LAYOUT: &'static Layout = &Layout::Handwritten("RefusalCode");

    fn write(&self, writer: &mut Writer) {
        writer.put(&(*self as u8));
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Self::from_number(reader.take()?).ok_or(CodecError::Value { what: "refusal code" })
    }
}

/// Replaces the line index of a ticket whose slot and unit (ticket type) match none of the booking's lines, or that is
/// written without its booking. The ticket's booking, slot and unit then follow in full.
const WRITTEN_IN_FULL: u8 = 255;

/// Nearly all tickets have the slot and unit of one of the booking's lines, so a one-byte line index replaces these
/// fields.
fn write_ticket(writer: &mut Writer, ticket: &TicketView, id: &BookingId, lines: &[LineView]) {
    let line = (ticket.id.venue == id.venue && ticket.id.seq == id.seq)
        .then(|| {
            lines
                .iter()
                .position(|line| line.slot == ticket.slot && line.unit == ticket.unit)
        })
        .flatten()
        .and_then(|line| u8::try_from(line).ok())
        .filter(|line| *line != WRITTEN_IN_FULL);
    writer.put(&line.unwrap_or(WRITTEN_IN_FULL));
    if line.is_none() {
        writer.put(&ticket.id.venue);
        writer.put(&ticket.id.seq);
        writer.put(&ticket.slot);
        writer.put(&ticket.unit);
    }
    writer.put(&ticket.id.number);
    writer.put(&ticket.id.secret);
    writer.put(&ticket.serial);
    writer.put(&ticket.status);
}

/// A ticket that is written without its booking: first the booking's id without the secret, then the ticket as
/// `write_ticket` writes it for a booking without lines.
impl Wire for TicketView {
    const LAYOUT: &'static Layout = &Layout::Handwritten("TicketView");

    fn write(&self, writer: &mut Writer) {
        writer.put(&BookingId {
            venue: self.id.venue,
            seq: self.id.seq,
            secret: 0,
        });
        write_ticket(
            writer,
            self,
            &BookingId {
                venue: self.id.venue,
                seq: self.id.seq,
                secret: 0,
            },
            &[],
        );
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let id = reader.take()?;
        read_ticket(reader, &id, &[])
    }
}

fn read_ticket(reader: &mut Reader<'_>, id: &BookingId, lines: &[LineView]) -> Result<TicketView, CodecError> {
    let line = reader.take::<u8>()?;
    let (venue, seq, slot, unit) = if line == WRITTEN_IN_FULL {
        (reader.take()?, reader.take()?, reader.take()?, reader.take()?)
    } else {
        let line = lines.get(usize::from(line)).ok_or(CodecError::Value {
            what: "line of a ticket",
        })?;
        (id.venue, id.seq, line.slot.clone(), line.unit.clone())
    };
    let id = TicketId {
        venue,
        seq,
        number: reader.take()?,
        secret: reader.take()?,
    };
    Ok(TicketView {
        id,
        serial: reader.take()?,
        unit,
        slot,
        status: reader.take()?,
    })
}

/// A byte that precedes the status of a booking with goods, which then follow its tickets. No status has this number,
/// so a booking without goods keeps the layout of the first release, in whatever outcome or answer it stands.
const HAS_GOODS: u8 = 128;

impl Wire for BookingView {
    const LAYOUT: &'static Layout = &Layout::Handwritten("BookingView");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.id);
        writer.put(&self.reference);
        if !self.goods.is_empty() {
            writer.put(&HAS_GOODS);
        }
        writer.put(&self.status);
        writer.put(&self.venue);
        writer.put(&self.channel);
        writer.put(&self.currency);
        writer.put_added(128, &self.terms);
        writer.put(&self.lines);
        writer.put(&self.total);
        writer.put(&self.created_at);
        writer.put(&self.expires_at);
        writer.put(&self.confirmed_at);
        writer.put(&self.ended_at);
        writer.put(&self.offset_minutes);
        writer.length(self.tickets.len());
        for ticket in &self.tickets {
            write_ticket(writer, ticket, &self.id, &self.lines);
        }
        if !self.goods.is_empty() {
            writer.put(&self.goods);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let (id, reference) = (reader.take()?, reader.take()?);
        let has_goods = reader.clone().take::<u8>()? == HAS_GOODS;
        if has_goods {
            reader.take::<u8>()?;
        }
        let mut view = Self {
            id,
            reference,
            status: reader.take()?,
            venue: reader.take()?,
            channel: reader.take()?,
            currency: reader.take()?,
            terms: reader.take_added(128)?,
            lines: reader.take()?,
            goods: Vec::new(),
            total: reader.take()?,
            created_at: reader.take()?,
            expires_at: reader.take()?,
            confirmed_at: reader.take()?,
            ended_at: reader.take()?,
            offset_minutes: reader.take()?,
            tickets: Vec::new(),
        };
        for _ in 0..reader.length()? {
            let ticket = read_ticket(reader, &view.id, &view.lines)?;
            view.tickets.push(ticket);
        }
        if has_goods {
            view.goods = reader.take()?;
            if view.goods.is_empty() {
                return Err(CodecError::Value { what: "list of goods" });
            }
        }
        Ok(view)
    }
}

/// The number of [`crate::outcome::Outcome::Booking`].
pub const OUTCOME_BOOKING: u8 = 0;
