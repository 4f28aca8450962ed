//! Orders as JSON.

use rotunda_booking::orders::{self, ExchangeState, OrderStatus, OrderView, PaymentState, RefundState};
use rotunda_booking::outcome::{BookingStatus, BookingView};
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::call::Call;
use crate::api::views::{Money, Ticket};

/// An order.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Order<'a> {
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
    /// Price of all museums together, without lines that were cancelled later.
    total: Money<'a>,
    #[schema(format = DateTime)]
    created_at: String,
    /// Until when the buyer can pay. Missing once the order is paid or has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    expires_at: Option<String>,
    /// The museums, in the order of the request.
    legs: Vec<Leg<'a>>,
    /// The payments, in the order in which they were created.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    payments: Vec<Payment<'a>>,
    /// An exchange of places that is not finished yet, or that failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    exchange: Option<Exchange<'a>>,
    /// Money that goes back to the buyer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    refunds: Vec<Refund<'a>>,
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
    total: Money<'a>,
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
    /// For an open payment: the page where the buyer pays.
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
}

/// Whether the order has tickets to show.
pub(super) fn has_tickets(order: &OrderView) -> bool {
    order.order.state.status == OrderStatus::Done
}

impl<'a> Order<'a> {
    /// `bookings` are those of an order with tickets, with the ids of their venues.
    pub(super) fn new(call: &Call, view: &'a OrderView, bookings: &'a [(String, BookingView)]) -> Self {
        let map = call.state.backend.map();
        let (order, currency) = (&view.order, view.currency.as_str());
        let state = &order.state;
        let time = |at: rotunda_booking::time::Timestamp| at.to_rfc3339(view.offset_minutes);
        let can_be_paid = matches!(state.status, OrderStatus::Open | OrderStatus::Lapsed);
        let pays_now = |payment: &orders::Payment| match payment.exchange {
            None => can_be_paid,
            exchange => exchange == state.unpaid_exchange(),
        };
        let mut lines = 0;
        let legs = order.legs.iter().zip(&state.legs).map(|(leg, price)| {
            let first = lines;
            lines += leg.lines;
            Leg {
                venue: map
                    .venue_no(leg.venue)
                    .map_or_else(String::new, |venue| venue.slug.clone()),
                booking: leg.booking.map(|booking| booking.to_string()),
                lines: (first..lines).collect(),
                total: Money::new(price.total, currency),
            }
        });
        let payments = order.payments.iter().zip(&state.payments).enumerate();
        let payments = payments.map(|(index, (record, payment))| Payment {
            payment: index + 1,
            provider: &record.provider,
            status: payment.state.into(),
            amount: Money::new(payment.amount, currency),
            disputed: record.is_disputed.then_some(true),
            redirect_url: record
                .redirect_url
                .as_deref()
                .filter(|_| pays_now(payment) && payment.state == PaymentState::Open),
        });
        let tickets = bookings.iter().flat_map(|(venue, booking)| {
            booking.tickets.iter().map(move |ticket| OrderTicket {
                venue,
                ticket: Ticket::from(ticket),
            })
        });
        Self {
            id: view.id.to_string(),
            reference: &view.reference,
            status: match bookings {
                [_, ..] if bookings.iter().all(is_cancelled) => OrderStatusName::Cancelled,
                _ => state.status.into(),
            },
            bundle: order.bundle.as_deref(),
            total: Money::new(state.remaining_total(), currency),
            created_at: time(order.created_at),
            expires_at: (state.status == OrderStatus::Open).then(|| time(order.expires_at)),
            legs: legs.collect(),
            payments: payments.collect(),
            exchange: shown_exchange(state).map(|index| {
                let (exchange, record) = (
                    &state.exchanges[usize::from(index)],
                    &order.exchanges[usize::from(index)],
                );
                let venue = map.venue_no(order.legs[usize::from(exchange.leg)].venue);
                Exchange {
                    venue: venue.map_or_else(String::new, |venue| venue.slug.clone()),
                    status: match exchange.state {
                        ExchangeState::Unpaid if exchange.paid_by.is_some() => ExchangeStatusName::Paid,
                        ExchangeState::Unpaid => ExchangeStatusName::Unpaid,
                        ExchangeState::Void => ExchangeStatusName::Failed,
                        _ => ExchangeStatusName::Requested,
                    },
                    due: Money::new(exchange.due, currency),
                    expires_at: time(record.expires_at),
                }
            }),
            refunds: state
                .refunds
                .iter()
                .zip(&order.refunds)
                .map(|(refund, record)| Refund::new(refund, record.is_settled, currency))
                .collect(),
            tickets: tickets.collect(),
        }
    }
}

/// The exchange under way; otherwise the last one, if it failed although its price was known.
fn shown_exchange(order: &orders::Order) -> Option<u16> {
    let failed = || {
        let last = order.exchanges.last()?;
        (last.state == ExchangeState::Void && last.due > 0).then(|| order.exchanges.len() as u16 - 1)
    };
    order.open_exchange().or_else(failed)
}

fn is_cancelled((_, booking): &(String, BookingView)) -> bool {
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
