//! Records: one for each hold, and for each other command with an idempotency key, in log order. The record of a hold
//! is the booking itself. It also contains what is needed to reproduce the original reply, so that a retry gets the
//! same bytes even years later. For all other commands, the record stores the encoded reply.

pub(super) mod sale;

use rotunda_booking::codec::CodecError;
use rotunda_booking::codec::wire::{Layout, Reader, Wire, Writer};
use rotunda_booking::command::Channel;
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::orders::Leg;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::time::Timestamp;
use smallvec::SmallVec;

use self::sale::SaleDetails;
use super::ticket_issue::{IssuedTicket, KeptTickets, TicketIssue};
use crate::keys::Key;
use crate::mutant::mutant;
use crate::orders::OrderLink;
use crate::values::{ROW_VERSION_2, ROW_VERSION_3, Row};

/// Id of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RecordId {
    pub(crate) venue: VenueNo,
    pub(crate) seq: u64,
}

/// The record with a sequence number.
#[expect(
    clippy::large_enum_variant,
    reason = "nearly all records are bookings, and a box would cost each an allocation"
)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Record {
    Booking(Booking),
    StoredReply(StoredReply),
}

/// A booking in any state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Booking {
    pub(crate) secret: u64,
    pub(crate) channel: Channel,
    /// Idempotency key of the hold.
    pub(crate) key: Option<CommandKey>,
    /// Digest of the hold's request body, which a retry must match.
    pub(crate) fingerprint: u64,
    /// Log index of the hold.
    pub(crate) index: u64,
    pub(crate) status: BookingStatus,
    pub(crate) created_at: Timestamp,
    /// Deadline of the hold in its original reply.
    pub(crate) first_deadline: Timestamp,
    /// Current deadline of the hold, after extensions.
    pub(crate) deadline: Timestamp,
    /// Number of extensions.
    pub(crate) extensions: u8,
    pub(crate) confirmed_at: Option<Timestamp>,
    pub(crate) ended_at: Option<Timestamp>,
    /// Nonce from which the tickets' secrets are derived; 0 before the booking is confirmed.
    pub(crate) nonce: u64,
    /// Serial of the first ticket that the confirmation or, if there was one, the latest rebooking issued; 0 before the
    /// booking is confirmed.
    pub(crate) first_serial: u64,
    /// Number of that ticket within the booking. Tickets that were issued earlier have lower numbers.
    pub(crate) first_number: u16,
    pub(crate) lines: Lines,
    /// The booking's lines before each rebooking, oldest first.
    pub(crate) past: Vec<PastIssue>,
    /// Tickets that were issued earlier and that the latest rebooking kept.
    pub(crate) kept: Vec<KeptTickets>,
    /// Cash payment, if the booking was paid in cash. Goods that were paid by card leave one of nothing, without a
    /// drawer, which shows that a counter has handed them over.
    pub(crate) cash: Option<Box<Cash>>,
    /// The order that the booking belongs to, if any.
    pub(crate) order: Option<Box<OrderLink>>,
    /// Goods and stored tax rates, if there are any.
    pub(crate) sale: Option<Box<SaleDetails>>,
}

/// A cash payment for a booking.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct Cash {
    /// Id of the drawer that received it.
    pub(crate) drawer: String,
    /// Amount in minor units, less refunds.
    pub(crate) amount: i64,
}

/// Lines that were exchanged for others, with their tickets. The tickets are void, except for those that the booking
/// kept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PastIssue {
    pub(crate) nonce: u64,
    pub(crate) first_serial: u64,
    pub(crate) first_number: u16,
    /// Log time of the exchange.
    pub(crate) until: Timestamp,
    pub(crate) lines: Lines,
    pub(crate) kept: Vec<KeptTickets>,
}

impl PastIssue {
    pub(crate) fn issue(&self) -> TicketIssue<'_> {
        TicketIssue {
            nonce: self.nonce,
            first_serial: self.first_serial,
            first_number: self.first_number,
            lines: &self.lines,
            kept: &self.kept,
        }
    }
}

/// Encodes all fields except `kept`, which the second layout of the row appends after the other fields of the booking.
impl Wire for PastIssue {
    const LAYOUT: &'static Layout = &Layout::Handwritten("PastIssue");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.nonce);
        writer.put(&self.first_serial);
        writer.put(&self.first_number);
        writer.put(&self.until);
        writer.put(&self.lines);
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self {
            nonce: reader.take()?,
            first_serial: reader.take()?,
            first_number: reader.take()?,
            until: reader.take()?,
            lines: reader.take()?,
            kept: Vec::new(),
        })
    }
}

/// Lines of a booking. Most bookings have one or two, which need no allocation.
pub(crate) type Lines = SmallVec<[Line; 2]>;

impl Wire for Booking {
    const LAYOUT: &'static Layout = &Layout::Handwritten("Booking");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.secret);
        writer.put(&self.channel);
        writer.put(&self.key);
        writer.put(&self.fingerprint);
        writer.put(&self.index);
        writer.put(&self.status);
        writer.put(&self.created_at);
        writer.put(&self.first_deadline);
        writer.put(&self.deadline);
        writer.put(&self.extensions);
        writer.put(&self.confirmed_at);
        writer.put(&self.ended_at);
        writer.put(&self.nonce);
        writer.put(&self.first_serial);
        writer.put(&self.first_number);
        writer.put(&self.lines);
        writer.put(&self.past);
        let version = self.row_version();
        if version >= ROW_VERSION_2 {
            writer.put(&self.cash);
            writer.put(&self.kept);
            for past in &self.past {
                writer.put(&past.kept);
            }
        }
        if version >= ROW_VERSION_3 {
            writer.put(&self.order);
            writer.put(&self.sale);
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let mut booking = Self {
            secret: reader.take()?,
            channel: reader.take()?,
            key: reader.take()?,
            fingerprint: reader.take()?,
            index: reader.take()?,
            status: reader.take()?,
            created_at: reader.take()?,
            first_deadline: reader.take()?,
            deadline: reader.take()?,
            extensions: reader.take()?,
            confirmed_at: reader.take()?,
            ended_at: reader.take()?,
            nonce: reader.take()?,
            first_serial: reader.take()?,
            first_number: reader.take()?,
            lines: reader.take()?,
            past: reader.take()?,
            kept: Vec::new(),
            cash: None,
            order: None,
            sale: None,
        };
        if reader.version() >= ROW_VERSION_2 {
            booking.cash = reader.take()?;
            booking.kept = reader.take()?;
            for past in &mut booking.past {
                past.kept = reader.take()?;
            }
        }
        if reader.version() >= ROW_VERSION_3 {
            booking.order = reader.take()?;
            booking.sale = reader.take()?;
        }
        Ok(booking)
    }
    fn row_version(&self) -> u8 {
        let is_plain = |past: &PastIssue| past.kept.is_empty();
        if self.order.is_some() || self.sale.is_some() {
            ROW_VERSION_3
        } else if self.cash.is_none() && self.kept.is_empty() && self.past.iter().all(is_plain) {
            1
        } else {
            ROW_VERSION_2
        }
    }
}

impl Booking {
    /// Whether the booking is still exactly as its hold left it.
    pub(crate) fn is_unchanged_hold(&self) -> bool {
        self.status == BookingStatus::Held && self.extensions == 0
    }

    /// The booking as its hold left it, for replies to retries of the hold.
    pub(crate) fn original_hold(&self) -> Self {
        let mut lines = self.past.first().map_or(&self.lines, |issue| &issue.lines).clone();
        for line in &mut lines {
            line.cancelled = false;
        }
        let mut sale = self.sale.clone();
        if let Some(sale) = &mut sale {
            sale.goods.retain(|good| !good.basis.is_later);
            sale.terms.exchanged = None;
        }
        for good in sale.iter_mut().flat_map(|sale| &mut sale.goods) {
            good.cancelled = false;
            good.gift_card = None;
        }
        Self {
            status: BookingStatus::Held,
            deadline: self.first_deadline,
            extensions: 0,
            confirmed_at: None,
            ended_at: None,
            nonce: 0,
            first_serial: 0,
            first_number: 0,
            lines,
            past: Vec::new(),
            kept: Vec::new(),
            cash: None,
            order: None,
            sale,
            ..*self
        }
    }

    /// Whether the booking is a leg that its order has pinned: it is held, but does not expire.
    pub(crate) fn is_pinned(&self) -> bool {
        self.order.as_ref().is_some_and(|link| link.state == Leg::Pinned)
    }

    /// Number of persons over all lines, including cancelled ones. This is also the number of tickets.
    pub(crate) fn persons(&self) -> u64 {
        self.lines.iter().map(|line| u64::from(line.places())).sum()
    }

    /// The current lines and their tickets.
    pub(crate) fn issue(&self) -> TicketIssue<'_> {
        TicketIssue {
            nonce: self.nonce,
            first_serial: self.first_serial,
            first_number: self.first_number,
            lines: &self.lines,
            kept: &self.kept,
        }
    }

    /// The slot lines that were not cancelled individually, with their indexes.
    pub(crate) fn remaining_lines(&self) -> impl Iterator<Item = (u16, &Line)> {
        (0u16..).zip(&self.lines).filter(|(_, line)| !line.cancelled)
    }

    /// Price of the remaining slot lines and goods, in minor units.
    pub(crate) fn total(&self) -> i64 {
        self.remaining_totals().map(|(_, total)| total).sum()
    }

    /// The tickets: one for each person, in order of lines.
    pub(crate) fn tickets(&self) -> impl Iterator<Item = IssuedTicket<'_>> {
        self.issue().tickets()
    }
}

/// A line as it was sold. Later catalogues do not change it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Line {
    /// Number of the product's id in [`VenueRow::names`](crate::catalogue::VenueRow::names).
    pub(crate) product: u16,
    /// Number of the id of the unit (ticket type) in the same list.
    pub(crate) unit: u16,
    /// Start of the slot.
    pub(crate) start: Timestamp,
    pub(crate) offset_minutes: i16,
    pub(crate) quantity: u32,
    /// Number of persons that one unit admits.
    pub(crate) pax: u32,
    /// Price in minor units, tax included.
    pub(crate) unit_price: i64,
    /// Total in minor units, tax included.
    pub(crate) total: i64,
    /// Tax contained in `total`.
    pub(crate) tax: i64,
    #[wire(added = 120)]
    pub(crate) marks: Marks,
    /// Whether the line was cancelled individually, which freed its places.
    pub(crate) cancelled: bool,
}

/// How a line got its persons and its price. They are bits, because a line has one spare byte in memory.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct Marks(u8);

impl Marks {
    /// The buyer could choose the number of persons.
    pub(crate) const CHOSEN_PAX: Self = Self(1);
    /// The buyer could name the price.
    pub(crate) const NAMED_PRICE: Self = Self(2);
    /// A single ticket would have cost more.
    pub(crate) const GROUP_PRICE: Self = Self(4);

    pub(crate) const fn has(self, mark: Self) -> bool {
        self.0 & mark.0 != 0
    }

    /// Sets or clears a mark.
    pub(crate) const fn with(self, mark: Self, is_set: bool) -> Self {
        Self(if is_set { self.0 | mark.0 } else { self.0 & !mark.0 })
    }
}

impl Line {
    /// Number of places that the line takes, in the slot and in the building.
    pub(crate) fn places(&self) -> u32 {
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        let pax = if mutant!(FamilyCountsAsOne) { 1 } else { self.pax };
        self.quantity.saturating_mul(pax)
    }
}

/// The reply to a command that made no booking.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredReply {
    pub(crate) key: CommandKey,
    pub(crate) fingerprint: u64,
    /// The reply, encoded by `codec::encode_reply`.
    pub(crate) reply: Vec<u8>,
}

impl Record {
    /// The idempotency key of the command.
    pub(crate) fn key(&self) -> Option<CommandKey> {
        match self {
            Self::Booking(booking) => booking.key,
            Self::StoredReply(stored) => Some(stored.key),
        }
    }

    /// The fingerprint of the command.
    pub(crate) fn fingerprint(&self) -> u64 {
        match self {
            Self::Booking(booking) => booking.fingerprint,
            Self::StoredReply(stored) => stored.fingerprint,
        }
    }
}

impl Wire for Record {
    const LAYOUT: &'static Layout = &Layout::Handwritten("Record");

    fn write(&self, writer: &mut Writer) {
        match self {
            Self::Booking(booking) => {
                writer.put(&0u8);
                writer.put(booking);
            }
            Self::StoredReply(StoredReply {
                key,
                fingerprint,
                reply,
            }) => {
                writer.put(&1u8);
                writer.put(key);
                writer.put(fingerprint);
                writer.length(reply.len());
                writer.raw(reply);
            }
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        match reader.take::<u8>()? {
            0 => Ok(Self::Booking(reader.take()?)),
            1 => {
                let (key, fingerprint) = (reader.take()?, reader.take()?);
                let length = reader.length()?;
                Ok(Self::StoredReply(StoredReply {
                    key,
                    fingerprint,
                    reply: reader.raw(length)?.to_vec(),
                }))
            }
            _ => Err(CodecError::Value { what: "record" }),
        }
    }
    fn row_version(&self) -> u8 {
        match self {
            Self::Booking(booking) => booking.row_version(),
            Self::StoredReply(_) => 1,
        }
    }
}

impl Row for Record {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::record(id)
    }
}
