//! Orders as JSON.

use std::collections::BTreeMap;

use rotunda_booking::orders::{self, ExchangeState, LegRecord, OrderStatus, OrderView, PaymentState, RefundState};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::Call;
use serde::Serialize;
use utoipa::ToSchema;

use super::debits_view::Debits;
use super::refund_terms::RefundTerms;
use crate::bookings::fees::FeeLine;
use crate::bookings::terms::BookedTerms;
use crate::catalogue::goods::GoodLine;
use crate::views::{Money, Ticket};

/// The booking of an order that has tickets, at one museum.
pub(super) struct SoldLeg {
    pub(super) booking: BookingView,
    /// For each ticket of the booking: the text of its QR code, unless it is void.
    pub(super) codes: Vec<Option<String>>,
}

/// An order.
#[derive(Debug, Serialize, ToSchema)]
pub struct Order<'a> {
    /// Order id. It contains a secret: anyone who knows it may read, pay, release and cancel the order.
    #[schema(example = "0000040000002R8J6HB6F25E4VT9Y")]
    id: String,
    /// Short reference for people, for example on the telephone.
    #[schema(example = "TIDES-7QK2-M9")]
    reference: &'a str,
    status: OrderStatusName,
    /// The bundle that was ordered.
    #[serde(skip_serializing_if = "Option::is_none")]
    bundle: Option<&'a str>,
    /// With `bundle`: the number of each of its units that was ordered.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(example = json!({ "adult": 2 }))]
    units: BTreeMap<&'a str, u32>,
    /// Price of all museums together, without lines that were cancelled later.
    total: Money<'a>,
    /// Tax, included in `total`.
    tax: Money<'a>,
    #[schema(format = DateTime)]
    created_at: String,
    /// Until when the buyer can pay. Missing once the order is paid or has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    expires_at: Option<String>,
    /// For an open order: whole seconds until `expires_at`, for a countdown that does not depend on the client's clock.
    /// A retry of the request that placed the order repeats the first value.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 1800)]
    expires_in: Option<i64>,
    /// Length of a full hold, in seconds: the time to pay after the order was placed or extended.
    #[schema(example = 1800)]
    hold_seconds: u64,
    /// For an open order: how often it can still be extended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 10)]
    extensions_left: Option<u8>,
    /// Whether an e-mail address of the buyer is stored.
    has_contact: bool,
    /// Number of exchanges and cancellations that were carried out: the `SEQUENCE` of calendar entries. Missing if 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 1)]
    changes: Option<usize>,
    /// The museums, in the order of the request.
    legs: Vec<Leg<'a>>,
    /// Items, donations and gift cards. They belong to the first museum, and count in its `total`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    goods: Vec<GoodLine<'a>>,
    /// Fees. They count in `total`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fees: Vec<FeeLine<'a>>,
    #[serde(flatten)]
    debits: Debits<'a>,
    /// The payments, in the order in which they were created.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    payments: Vec<Payment<'a>>,
    /// Only in the response to a confirmation: the buyer has paid for `exchange`, and the money has not arrived yet.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) payment_processing: bool,
    /// An exchange of places that is not finished yet, or that failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    exchange: Option<Exchange<'a>>,
    /// Money that goes back to the buyer through a payment provider.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    refunds: Vec<Refund<'a>>,
    /// For an order that is done, while the buyer can still cancel or move places.
    #[serde(skip_serializing_if = "Option::is_none")]
    refund_terms: Option<RefundTerms<'a>>,
    /// For an order that is done: one ticket for each person and museum.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tickets: Vec<OrderTicket<'a>>,
}

/// The state of an order.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = OrderStatus)]
pub(crate) enum OrderStatusName {
    /// The places are held, and the buyer can pay.
    Open,
    /// The time to pay is over. A payment that is under way still counts for an hour, if the places are free.
    Lapsed,
    /// The buyer has paid, and the museums make sure of the places.
    Pinning,
    /// The money is being taken.
    Capturing,
    /// The money was taken, and the museums issue the tickets.
    Committed,
    /// The tickets are valid.
    Done,
    /// The order has failed or was released. Places and money are on their way back.
    Aborting,
    /// Nothing is held, and no money was kept.
    Aborted,
    /// The order was done, and all its places were cancelled since.
    Cancelled,
}

/// The part of an order at one museum.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Leg<'a> {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: String,
    /// Id of the booking at this museum. It can be read like any booking, and changed only through the order.
    #[serde(skip_serializing_if = "Option::is_none")]
    booking: Option<String>,
    /// Numbers of this museum's lines in the order, for a cancellation. They are in the order of the booking's lines.
    #[schema(example = json!([0]))]
    lines: Vec<u16>,
    /// The places of each line. Missing until the museum holds them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    items: Vec<Item<'a>>,
    total: Money<'a>,
    /// The terms of refund and change. Until the order is done only the first museum has them here; `booking` always
    /// has them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    terms: Vec<BookedTerms<'a>>,
}

/// A line of an order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderItem)]
pub(crate) struct Item<'a> {
    /// Number of the line in the order, for a cancellation.
    line: u16,
    /// Slot id.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: String,
    /// Product id.
    #[schema(example = "general")]
    product: &'a str,
    /// When the slot begins, with the museum's UTC offset.
    #[schema(format = DateTime)]
    starts_at: String,
    /// Unit id at this museum.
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
    /// Price of all units, tax included. In a bundle: this museum's share.
    total: Money<'a>,
    /// Tax, included in `total`.
    tax: Money<'a>,
    /// Whether the line was cancelled, alone or with others.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    cancelled: bool,
}

/// An exchange of an order's places at one museum. Until it is done, the old tickets are valid.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderExchange)]
pub(crate) struct Exchange<'a> {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: String,
    status: ExchangeStatusName,
    /// What the new places cost more than the old ones.
    due: Money<'a>,
    /// Until when the buyer can pay the difference.
    #[schema(format = DateTime)]
    expires_at: String,
    /// For an unpaid exchange: whole seconds until `expires_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_in: Option<i64>,
}

/// The state of an exchange.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = ExchangeStatus)]
pub(crate) enum ExchangeStatusName {
    /// The museum has not answered yet.
    Requested,
    /// The buyer has to pay the difference first: begin a payment, and confirm the order afterwards.
    Unpaid,
    /// The buyer has paid the difference, and the museum exchanges the places.
    Paid,
    /// The buyer did not pay in time, or the new places were gone. The old tickets stay valid, and money that was paid
    /// is returned.
    Failed,
}

/// A payment of an order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderPayment)]
pub(crate) struct Payment<'a> {
    /// Number of the payment within the order, from 1.
    payment: usize,
    /// Name of the payment provider.
    #[schema(example = "stripe")]
    provider: &'a str,
    status: PaymentStatusName,
    amount: Money<'a>,
    /// Present if the buyer disputes the payment at the bank, or has won such a dispute.
    #[serde(skip_serializing_if = "Option::is_none")]
    disputed: Option<bool>,
    /// For an open payment of what is due: the page where the buyer pays.
    #[serde(skip_serializing_if = "Option::is_none")]
    redirect_url: Option<&'a str>,
}

/// The state of a payment.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = PaymentStatus)]
pub(crate) enum PaymentStatusName {
    /// The provider is being asked to create the payment.
    Requested,
    /// The buyer can pay.
    Open,
    /// The money is reserved and not taken yet.
    Authorised,
    /// The money was taken.
    Captured,
    /// No money was taken, and none can be.
    Voided,
}

/// Money that goes back to the buyer.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderRefund)]
pub(crate) struct Refund<'a> {
    amount: Money<'a>,
    status: RefundStatusName,
}

/// The state of a refund.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = RefundStatus)]
pub(crate) enum RefundStatusName {
    /// The money is on its way, which can take days.
    Pending,
    /// The buyer has the money.
    Succeeded,
    /// The provider could not deliver the money. The museum pays it out in another way.
    Failed,
    /// The museum has paid the money out in another way.
    Settled,
}

/// A ticket, with its museum.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OrderTicket<'a> {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: &'a str,
    #[serde(flatten)]
    ticket: Ticket<'a>,
    /// Text of the QR code, signed with the venue's newest key. Missing for a void ticket.
    #[serde(skip_serializing_if = "Option::is_none")]
    qr: Option<&'a str>,
}

/// Whether the order has tickets to show.
pub(super) fn has_tickets(order: &OrderView) -> bool {
    order.order.state.status == OrderStatus::Done
}

impl<'a> Order<'a> {
    /// `sold` has the bookings of an order with tickets. Remaining times count from `now`.
    pub(super) fn new(call: &Call, view: &'a OrderView, sold: &'a [SoldLeg], now: Timestamp) -> Self {
        let map = call.state.backend.map();
        let (order, currency) = (&view.order, view.currency.as_str());
        let state = &order.state;
        let time = |at: Timestamp| at.to_rfc3339(view.offset_minutes);
        let slug = |leg: &LegRecord| {
            map.venue_no(leg.venue)
                .map_or_else(String::new, |venue| venue.slug.clone())
        };
        let booking_of = |leg: &LegRecord| {
            let mut bookings = sold.iter().map(|sold| &sold.booking);
            bookings.find(|booking| Some(booking.id) == leg.booking)
        };
        // Each leg with the number of its first line.
        let numbered = order.legs.iter().scan(0, |next, leg| {
            let first = *next;
            *next += leg.lines;
            Some((first, leg))
        });
        let mut tax = 0;
        let mut fees = Vec::new();
        let mut legs = Vec::with_capacity(order.legs.len());
        for ((first, leg), price) in numbered.clone().zip(&state.legs) {
            let booking = booking_of(leg);
            let lines = booking.map_or(&leg.held_lines, |booking| &booking.lines);
            let is_gone = |line: &LineView| line.cancelled || booking.is_some_and(is_cancelled);
            tax += lines
                .iter()
                .filter(|line| !is_gone(line))
                .map(|line| line.tax)
                .sum::<i64>();
            let goods = booking.map_or(&leg.held_fees, |booking| &booking.goods);
            let charged = goods.iter().filter(|good| good.is_fee() && !good.cancelled);
            tax += charged.map(|fee| fee.tax).sum::<i64>();
            fees.extend(FeeLine::all(goods, Some(&slug(leg)), currency));
            let items = (first..).zip(lines);
            legs.push(Leg {
                venue: slug(leg),
                booking: leg.booking.map(|booking| booking.to_string()),
                lines: (first..first + leg.lines).collect(),
                items: items
                    .map(|(number, line)| Item::new(number, line, is_gone(line), currency))
                    .collect(),
                total: Money::new(price.total, currency),
                terms: match booking {
                    Some(booking) => BookedTerms::all(&booking.terms, currency),
                    None if leg.venue == view.id.venue => BookedTerms::all(&view.terms, currency),
                    None => Vec::new(),
                },
            });
        }
        // Only the booking has the codes of gift cards.
        let (goods, are_goods_cancelled) = match order.legs.first().and_then(booking_of) {
            Some(home) => (&home.goods, is_cancelled(home)),
            None => (&view.goods, false),
        };
        let remaining = goods
            .iter()
            .filter(|good| !good.is_fee() && !good.cancelled && !are_goods_cancelled);
        tax += remaining.map(|good| good.tax).sum::<i64>();
        let tickets = sold.iter().flat_map(|SoldLeg { booking, codes }| {
            Ticket::all(booking).zip(codes).map(|(ticket, code)| OrderTicket {
                venue: &booking.venue,
                ticket,
                qr: code.as_deref(),
            })
        });
        let is_open = state.status == OrderStatus::Open;
        let units = order.bundle_units.iter();
        let bookings = numbered.filter_map(|(first, leg)| Some((first, booking_of(leg)?)));
        Self {
            id: view.id.to_string(),
            reference: &view.reference,
            status: match sold {
                [_, ..] if sold.iter().all(|sold| is_cancelled(&sold.booking)) => OrderStatusName::Cancelled,
                _ => state.status.into(),
            },
            bundle: order.bundle.as_deref(),
            units: units.map(|(unit, quantity)| (unit.as_str(), *quantity)).collect(),
            total: Money::new(state.remaining_total(), currency),
            tax: Money::new(tax, currency),
            created_at: time(order.created_at),
            expires_at: is_open.then(|| time(order.expires_at)),
            expires_in: is_open.then(|| seconds_until(order.expires_at, now)),
            hold_seconds: u64::from(order.checkout_minutes) * 60,
            extensions_left: is_open.then(|| order.extensions_left()),
            has_contact: order.has_contact,
            changes: Some(state.changes()).filter(|count| *count > 0),
            legs,
            goods: GoodLine::all(goods, are_goods_cancelled, currency),
            fees,
            debits: Debits::new(view),
            payments: payments(view),
            payment_processing: false,
            exchange: shown_exchange(state).map(|index| {
                let (exchange, record) = (
                    &state.exchanges[usize::from(index)],
                    &order.exchanges[usize::from(index)],
                );
                let leg = &order.legs[usize::from(exchange.leg)];
                let offset = booking_of(leg).map_or(view.offset_minutes, |booking| booking.offset_minutes);
                Exchange {
                    venue: slug(leg),
                    status: match exchange.state {
                        ExchangeState::Unpaid if exchange.paid_by.is_some() => ExchangeStatusName::Paid,
                        ExchangeState::Unpaid => ExchangeStatusName::Unpaid,
                        ExchangeState::Void => ExchangeStatusName::Failed,
                        _ => ExchangeStatusName::Requested,
                    },
                    due: Money::new(exchange.due, currency),
                    expires_at: record.expires_at.to_rfc3339(offset),
                    expires_in: state.unpaid_exchange().map(|_| seconds_until(record.expires_at, now)),
                }
            }),
            refunds: state
                .refunds
                .iter()
                .zip(&order.refunds)
                .map(|(refund, record)| Refund::new(refund, record.is_settled, currency))
                .collect(),
            refund_terms: RefundTerms::new(order, bookings, currency, now),
            tickets: tickets.collect(),
        }
    }
}

impl<'a> Item<'a> {
    fn new(number: u16, line: &'a LineView, cancelled: bool, currency: &'a str) -> Self {
        Self {
            line: number,
            slot: line.slot.to_text(),
            product: &line.slot.product,
            starts_at: line.slot.start.to_rfc3339(line.slot.offset_minutes),
            unit: &line.unit,
            quantity: line.quantity,
            pax: line.choice.pax,
            amount: line.choice.amount.map(|amount| Money::new(amount, currency)),
            total: Money::new(line.total, currency),
            tax: Money::new(line.tax, currency),
            cancelled,
        }
    }
}

fn payments(view: &OrderView) -> Vec<Payment<'_>> {
    let state = &view.order.state;
    let pays_now = |payment: &orders::Payment| match payment.exchange {
        None => matches!(state.status, OrderStatus::Open | OrderStatus::Lapsed) && payment.amount == state.due(),
        exchange => exchange == state.unpaid_exchange(),
    };
    let payments = view.order.payments.iter().zip(&state.payments).enumerate();
    let payments = payments.map(|(index, (record, payment))| Payment {
        payment: index + 1,
        provider: &record.provider,
        status: payment.state.into(),
        amount: Money::new(payment.amount, &view.currency),
        disputed: record.is_disputed.then_some(true),
        redirect_url: record
            .redirect_url
            .as_deref()
            .filter(|_| pays_now(payment) && payment.state == PaymentState::Open && !payment.declined),
    });
    payments.collect()
}

/// Rounded down, so that a countdown never promises more time than there is. 0 once the deadline has passed.
fn seconds_until(deadline: Timestamp, now: Timestamp) -> i64 {
    deadline.0.saturating_sub(now.0).max(0) / 1_000
}

/// The exchange under way; otherwise the last one, if it failed although its price was known.
fn shown_exchange(order: &orders::Order) -> Option<u16> {
    let failed = || {
        let last = order.exchanges.last()?;
        (last.state == ExchangeState::Void && last.due > 0).then(|| order.exchanges.len() as u16 - 1)
    };
    order.open_exchange().or_else(failed)
}

fn is_cancelled(booking: &BookingView) -> bool {
    booking.status == BookingStatus::Cancelled
}

impl<'a> Refund<'a> {
    fn new(refund: &orders::Refund, is_settled: bool, currency: &'a str) -> Self {
        Self {
            amount: Money::new(refund.amount, currency),
            status: match refund.state {
                RefundState::Requested | RefundState::Pending => RefundStatusName::Pending,
                RefundState::Succeeded => RefundStatusName::Succeeded,
                RefundState::Failed if is_settled => RefundStatusName::Settled,
                RefundState::Failed => RefundStatusName::Failed,
            },
        }
    }
}

impl From<OrderStatus> for OrderStatusName {
    fn from(status: OrderStatus) -> Self {
        match status {
            OrderStatus::Open => Self::Open,
            OrderStatus::Lapsed => Self::Lapsed,
            OrderStatus::Pinning => Self::Pinning,
            OrderStatus::Capturing => Self::Capturing,
            OrderStatus::Committed => Self::Committed,
            OrderStatus::Done => Self::Done,
            OrderStatus::Aborting => Self::Aborting,
            OrderStatus::Aborted => Self::Aborted,
        }
    }
}

impl From<PaymentState> for PaymentStatusName {
    fn from(state: PaymentState) -> Self {
        match state {
            PaymentState::Requested => Self::Requested,
            PaymentState::Open => Self::Open,
            PaymentState::Authorised => Self::Authorised,
            PaymentState::Captured => Self::Captured,
            PaymentState::Voided => Self::Voided,
        }
    }
}
