//! JSON types that several routes share.
//!
//! A retry with the same idempotency key must get the same bytes as the first request, so these types depend only on
//! the outcome that they render. Do not change the order of their fields.

use std::borrow::Cow;
use std::sync::Arc;

use rotunda_booking::catalogue::ProductDefinition;
use rotunda_booking::command::Channel;
use rotunda_booking::live::bookable_until;
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, SlotStatus, SlotView, TicketStatus, TicketView};
use rotunda_booking::time::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::bookings::fees::FeeLine;
use crate::bookings::terms::BookedTerms;
use crate::catalogue::goods::GoodLine;
use crate::passes::Pass;

/// An amount of money.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Money<'a> {
    /// Amount in minor units of the currency: JPY has no decimal digits, EUR two, KWD three.
    #[schema(example = 1400)]
    amount: i64,
    /// ISO 4217 code.
    #[schema(example = "EUR")]
    currency: Cow<'a, str>,
}

impl<'a> Money<'a> {
    /// An amount in minor units of the currency.
    pub fn new(amount: i64, currency: &'a str) -> Self {
        Self {
            amount,
            currency: Cow::Borrowed(currency),
        }
    }

    /// Like [`Money::new`], with its own copy of the currency.
    pub fn owned(amount: i64, currency: &str) -> Money<'static> {
        Money {
            amount,
            currency: Cow::Owned(currency.to_owned()),
        }
    }
}

/// The sales channel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = Channel)]
pub enum ChannelName {
    /// The web shop.
    #[default]
    Web,
    /// A kiosk at the museum.
    Kiosk,
    /// A counter at the museum. It may sell a slot that has begun. Needs a token.
    Counter,
    /// A reseller. Needs a token.
    Reseller,
    /// By telephone. Needs a token.
    Phone,
}

impl From<ChannelName> for Channel {
    fn from(name: ChannelName) -> Self {
        match name {
            ChannelName::Web => Self::Web,
            ChannelName::Kiosk => Self::Kiosk,
            ChannelName::Counter => Self::Counter,
            ChannelName::Reseller => Self::Reseller,
            ChannelName::Phone => Self::Phone,
        }
    }
}

impl From<Channel> for ChannelName {
    fn from(channel: Channel) -> Self {
        match channel {
            Channel::Web => Self::Web,
            Channel::Kiosk => Self::Kiosk,
            Channel::Counter => Self::Counter,
            Channel::Reseller => Self::Reseller,
            Channel::Phone => Self::Phone,
        }
    }
}

/// The state of a booking.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = BookingStatus)]
pub enum BookingStatusName {
    /// Places are taken until `expires_at`.
    Held,
    /// Sold.
    Confirmed,
    /// The hold expired.
    Expired,
    /// The hold was released.
    Released,
    /// Cancelled after it was sold.
    Cancelled,
    /// Sold, and all its visitors have been admitted.
    Redeemed,
}

impl From<BookingStatus> for BookingStatusName {
    fn from(status: BookingStatus) -> Self {
        match status {
            BookingStatus::Held => Self::Held,
            BookingStatus::Confirmed => Self::Confirmed,
            BookingStatus::Expired => Self::Expired,
            BookingStatus::Released => Self::Released,
            BookingStatus::Cancelled => Self::Cancelled,
            BookingStatus::Redeemed => Self::Redeemed,
        }
    }
}

/// A booking.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Booking<'a> {
    /// Booking id. It contains a secret: anyone who knows it may read, confirm, release, change and cancel the booking.
    #[schema(example = "0000040000002R8J6HB6F25E4VT9Y")]
    id: String,
    /// Short reference for people, for example on the telephone.
    #[schema(example = "TIDES-7QK2-M9")]
    reference: &'a str,
    status: BookingStatusName,
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: &'a str,
    channel: ChannelName,
    /// Lines with a slot, in the order of the request. Empty if the booking has only goods.
    lines: Vec<Line<'a>>,
    /// Items, donations and gift cards, in the order of the request. Missing if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    goods: Vec<GoodLine<'a>>,
    /// Fees. They count in `total`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fees: Vec<FeeLine<'a>>,
    /// Sum of all lines and goods that were not cancelled individually.
    total: Money<'a>,
    /// The terms of refund and change, for the products that have any. Later catalogues do not change them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    terms: Vec<BookedTerms<'a>>,
    /// When the hold was created. All times of a booking have the venue's UTC offset at the first line's slot, or
    /// without lines at the time of the hold.
    #[schema(format = DateTime)]
    created_at: String,
    /// For a hold: when it expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    expires_at: Option<String>,
    /// When the booking was confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    confirmed_at: Option<String>,
    /// When the booking was released, expired or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    ended_at: Option<String>,
    /// For a confirmed booking: one ticket for each person, and then one for each pass.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tickets: Vec<Ticket<'a>>,
}

/// A booking after an exchange of its places.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Rebooked<'a> {
    #[serde(flatten)]
    booking: Booking<'a>,
    /// Price difference that the buyer has to pay; negative if the buyer gets money back.
    difference: Money<'a>,
}

impl<'a> Rebooked<'a> {
    #[cfg(test)]
    pub(crate) fn new(view: &'a BookingView, difference: i64) -> Self {
        Self {
            booking: view.into(),
            difference: Money::new(difference, &view.currency),
        }
    }
}

/// One line of a booking.
#[derive(Debug, Serialize, ToSchema)]
pub struct Line<'a> {
    /// Slot id.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: String,
    /// Unit id.
    #[schema(example = "adult")]
    unit: &'a str,
    /// Number of units.
    quantity: u32,
    /// For a unit with `max_pax`: the persons on each ticket.
    #[serde(skip_serializing_if = "Option::is_none")]
    pax: Option<u32>,
    /// For a unit with `suggested_price`: the price that the buyer has named for each ticket.
    #[serde(skip_serializing_if = "Option::is_none")]
    amount: Option<Money<'a>>,
    /// Price of one unit, tax included.
    unit_price: Money<'a>,
    /// Tax, included in `total`.
    tax: Money<'a>,
    /// `quantity` times `unit_price`, tax included.
    total: Money<'a>,
    /// Whether this line was cancelled individually. It then no longer counts in the booking's total.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    cancelled: bool,
}

/// A ticket. It admits one person.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Ticket<'a> {
    /// Ticket id. It contains a secret: anyone who knows it may read the ticket and be admitted with it.
    id: String,
    /// Serial number within the venue, from 1.
    serial: u64,
    /// Unit id; for a pass, the id of its good.
    unit: &'a str,
    /// Slot id. Missing for a pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    slot: Option<String>,
    status: TicketStatusName,
    /// Only for a pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pass: Option<Pass>,
}

#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = TicketStatus)]
pub(crate) enum TicketStatusName {
    /// The ticket admits a visitor.
    Valid,
    /// The ticket was cancelled or exchanged, and admits nobody.
    Void,
    /// The visitor is in the building.
    Inside,
    /// The visitor has left and may come back.
    Outside,
    /// The ticket was used, and admits nobody again.
    Used,
    /// The slot is over and the visitor did not come.
    NoShow,
}

/// The status of a ticket as responses write it.
pub const fn ticket_label(status: TicketStatus) -> &'static str {
    match status {
        TicketStatus::Valid => "valid",
        TicketStatus::Void => "void",
        TicketStatus::Inside => "inside",
        TicketStatus::Outside => "outside",
        TicketStatus::Used => "used",
        TicketStatus::NoShow => "no_show",
    }
}

/// The status of a ticket for serde and the OpenAPI document.
pub(crate) const fn ticket_status(status: TicketStatus) -> TicketStatusName {
    match status {
        TicketStatus::Valid => TicketStatusName::Valid,
        TicketStatus::Void => TicketStatusName::Void,
        TicketStatus::Inside => TicketStatusName::Inside,
        TicketStatus::Outside => TicketStatusName::Outside,
        TicketStatus::Used => TicketStatusName::Used,
        TicketStatus::NoShow => TicketStatusName::NoShow,
    }
}

impl<'a> From<&'a BookingView> for Booking<'a> {
    fn from(view: &'a BookingView) -> Self {
        let time = |at: Timestamp| at.to_rfc3339(view.offset_minutes);
        Self {
            id: view.id.to_string(),
            reference: &view.reference,
            status: view.status.into(),
            venue: &view.venue,
            channel: view.channel.into(),
            lines: view.lines.iter().map(|line| Line::new(line, &view.currency)).collect(),
            goods: GoodLine::all(&view.goods, view.status == BookingStatus::Cancelled, &view.currency),
            fees: FeeLine::all(&view.goods, None, &view.currency),
            total: Money::new(view.total, &view.currency),
            terms: BookedTerms::all(&view.terms, &view.currency),
            created_at: time(view.created_at),
            expires_at: view.expires_at.map(time),
            confirmed_at: view.confirmed_at.map(time),
            ended_at: view.ended_at.map(time),
            tickets: Ticket::all(view).collect(),
        }
    }
}

impl<'a> Line<'a> {
    /// The JSON of a booking's line.
    pub fn new(line: &'a LineView, currency: &'a str) -> Self {
        Self {
            slot: line.slot.to_text(),
            unit: &line.unit,
            quantity: line.quantity,
            pax: line.choice.pax,
            amount: line.choice.amount.map(|amount| Money::new(amount, currency)),
            unit_price: Money::new(line.unit_price, currency),
            tax: Money::new(line.tax, currency),
            total: Money::new(line.total, currency),
            cancelled: line.cancelled,
        }
    }
}

impl<'a> Ticket<'a> {
    /// The tickets of a booking, and then its passes.
    pub(crate) fn all(view: &'a BookingView) -> impl Iterator<Item = Self> {
        let passes = view.passes().map(|(_, good, pass)| Self {
            id: pass.id.to_string(),
            serial: pass.serial,
            unit: &good.good,
            slot: None,
            status: ticket_status(pass.status),
            pass: Some(Pass::new(&good.good, &good.name, pass)),
        });
        view.tickets.iter().map(Self::from).chain(passes)
    }
}

impl<'a> From<&'a TicketView> for Ticket<'a> {
    fn from(ticket: &'a TicketView) -> Self {
        Self {
            id: ticket.id.to_string(),
            serial: ticket.serial,
            unit: &ticket.unit,
            slot: Some(ticket.slot.to_text()),
            pass: None,
            status: ticket_status(ticket.status),
        }
    }
}

/// Whether a slot can be booked.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = SlotStatus)]
pub(crate) enum SlotStatusName {
    /// Places are available.
    Available,
    /// Less than a fifth of the places is left.
    Limited,
    /// No places are left.
    SoldOut,
    /// The slot was closed by the staff, is no longer in the catalogue, is over, or this channel does not sell it (any
    /// more).
    Closed,
    /// The venue does not sell this slot yet.
    NotOnSale,
}

impl From<SlotStatus> for SlotStatusName {
    fn from(status: SlotStatus) -> Self {
        match status {
            SlotStatus::Available => Self::Available,
            SlotStatus::Limited => Self::Limited,
            SlotStatus::SoldOut => Self::SoldOut,
            SlotStatus::Closed => Self::Closed,
            SlotStatus::NotOnSale => Self::NotOnSale,
        }
    }
}

/// The price of a unit.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct UnitPrice {
    /// Unit id.
    #[schema(example = "adult")]
    pub(crate) unit: String,
    /// Price, tax included.
    pub(crate) price: Money<'static>,
    /// Booking fees that are added for each ticket. The first price that a buyer sees must include them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) fee: Option<Money<'static>>,
    /// Booking fees that are added once to a booking with this unit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) order_fee: Option<Money<'static>>,
}

/// What the units of a slot cost, and the requested party.
#[derive(Clone, Debug)]
pub struct SlotPrices {
    pub(crate) units: Arc<[UnitPrice]>,
    pub(crate) total: Option<Money<'static>>,
}

/// A time slot.
#[derive(Debug, Serialize, ToSchema)]
pub struct Slot<'a> {
    /// Slot id, for the lines of a booking.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    id: String,
    /// Product id.
    #[schema(example = "general")]
    product: &'a str,
    /// When the slot begins.
    #[schema(format = DateTime)]
    starts_at: String,
    /// When admission ends.
    #[schema(format = DateTime)]
    ends_at: String,
    /// From this moment on, every channel except the counter is refused. Default: `starts_at`; a day pass has the end
    /// of admission here. With `min_notice_hours` it is that long before the start, which does not bind `phone`. A
    /// tour with too few visitors closes earlier, at its cutoff. Only in availability.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    bookable_until: Option<String>,
    status: SlotStatusName,
    /// When further places go on sale, while the product's `release` holds some back. Only in availability.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    on_sale_at: Option<String>,
    /// Number of places.
    capacity: u32,
    /// Places that can be booked now. Capacity that the slot shares with other slots is taken into account. In
    /// availability, so are places that are kept from the channel or not released yet.
    vacancies: u32,
    /// Only with the parameter `units`: whether all these units together could be held in this slot now.
    #[serde(skip_serializing_if = "Option::is_none")]
    fits: Option<bool>,
    /// Price of each unit of the product in this slot, after the product's price rules.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "serialize_prices")]
    #[schema(value_type = Option<Vec<UnitPrice>>)]
    prices: Option<Arc<[UnitPrice]>>,
    /// Only with the parameter `units`, and for a product with fees, group prices or a `suggested_price`: what a hold of
    /// these units costs, with all fees. An `amount` outside its bounds counts as the nearest one within them.
    #[serde(skip_serializing_if = "Option::is_none")]
    total: Option<Money<'static>>,
}

fn serialize_prices<S: serde::Serializer>(prices: &Option<Arc<[UnitPrice]>>, serializer: S) -> Result<S::Ok, S::Error> {
    prices.as_deref().serialize(serializer)
}

impl<'a> Slot<'a> {
    /// `offer` is the slot's product with the prices of its units.
    pub fn new(slot: &'a SlotView, offer: Option<(&ProductDefinition, SlotPrices)>) -> Self {
        let starts_at = slot.slot.start.to_rfc3339(slot.slot.offset_minutes);
        let ends_at = slot.end.to_rfc3339(slot.slot.offset_minutes);
        // For most slots it is the start, and repeating that would add 45 bytes to each.
        let bookable_until = offer
            .as_ref()
            .map(|(product, _)| {
                product
                    .offer
                    .notice_ends(slot.slot.start)
                    .unwrap_or_else(|| bookable_until(product, slot))
            })
            .filter(|until| *until != slot.slot.start)
            .map(|until| until.to_rfc3339(slot.slot.offset_minutes));
        Self {
            id: slot.slot.to_text(),
            product: &slot.slot.product,
            starts_at,
            ends_at,
            bookable_until,
            status: slot.status.into(),
            on_sale_at: None,
            capacity: slot.capacity,
            vacancies: slot.vacancies,
            fits: None,
            total: offer.as_ref().and_then(|(_, prices)| prices.total.clone()),
            prices: offer.map(|(_, prices)| prices.units),
        }
    }

    /// Takes status and vacancies from the slot as the caller's channel sells it.
    pub(crate) fn in_channel(self, own: &SlotView, on_sale_at: Option<String>) -> Self {
        Self {
            status: own.status.into(),
            on_sale_at,
            vacancies: own.vacancies,
            ..self
        }
    }

    /// Shows the slot as closed if `ended`: the caller's channel no longer sells it.
    pub(crate) fn closed_if(self, ended: bool) -> Self {
        if !ended {
            return self;
        }
        Self {
            status: SlotStatusName::Closed,
            vacancies: 0,
            ..self
        }
    }

    /// Sets whether the requested units fit into the slot.
    pub(crate) fn with_fits(self, fits: Option<bool>) -> Self {
        Self { fits, ..self }
    }
}

/// The state of the venue's shard that a response shows.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AsOf {
    /// Shard id.
    pub shard: u64,
    /// Index in the shard's log.
    pub index: u64,
    /// The cluster's time at that index.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub time: Option<String>,
}

impl AsOf {
    /// The state of a shard at this log index.
    pub fn new(shard: u64, index: u64, time: Option<Timestamp>) -> Self {
        Self {
            shard,
            index,
            time: time.map(|time| time.to_rfc3339(0)),
        }
    }
}
