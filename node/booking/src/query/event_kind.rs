//! The kinds of events, and their names in the change feed, in webhooks and at brokers.

use crate::codec::wire::Wire;

/// Kinds of events. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum EventKind {
    /// A hold was made.
    #[wire(since = V3)]
    Held = 0,
    /// The hold was extended.
    #[wire(since = V3)]
    Extended = 1,
    /// The hold was confirmed.
    #[wire(since = V3)]
    Confirmed = 2,
    /// The hold was released.
    #[wire(since = V3)]
    Released = 3,
    /// The hold ran out.
    #[wire(since = V3)]
    Expired = 4,
    /// A confirmed booking was cancelled.
    #[wire(since = V3)]
    Cancelled = 5,
    /// A slot was added, changed, closed, reopened or removed.
    #[wire(since = V3)]
    SlotChanged = 6,
    /// A ticket was admitted.
    #[wire(since = V3)]
    Admitted = 7,
    /// A visitor left.
    #[wire(since = V3)]
    Left = 8,
    /// The verdicts on earlier scans of the ticket changed.
    #[wire(since = V3)]
    AdmissionChanged = 9,
    /// The booking was exchanged for other places.
    #[wire(since = V3)]
    Rebooked = 10,
    /// Some lines of the booking were cancelled.
    #[wire(since = V3)]
    PartCancelled = 11,
    /// An order was paid, and all its tickets are valid.
    #[wire(since = V3)]
    OrderConfirmed = 12,
    /// Places of an order were exchanged for others.
    #[wire(since = V3)]
    OrderRebooked = 13,
    /// Some or all places of an order at one venue were cancelled.
    #[wire(since = V3)]
    OrderCancelled = 14,
    /// The buyer has received a refund.
    #[wire(since = V3)]
    OrderRefunded = 15,
    /// The provider could not deliver a refund, possibly after it had succeeded.
    #[wire(since = V3)]
    OrderRefundFailed = 16,
    /// An order with tickets got another e-mail address.
    #[wire(since = V3)]
    OrderContactChanged = 17,
    /// A visit of an order begins soon.
    #[wire(since = V3)]
    OrderReminder = 18,
    /// A relay has disabled a subscription.
    #[wire(since = V3)]
    SubscriptionDisabled = 19,
}

impl EventKind {
    /// All kinds, in order of number.
    pub const ALL: &'static [Self] = &[
        Self::Held,
        Self::Extended,
        Self::Confirmed,
        Self::Released,
        Self::Expired,
        Self::Cancelled,
        Self::SlotChanged,
        Self::Admitted,
        Self::Left,
        Self::AdmissionChanged,
        Self::Rebooked,
        Self::PartCancelled,
        Self::OrderConfirmed,
        Self::OrderRebooked,
        Self::OrderCancelled,
        Self::OrderRefunded,
        Self::OrderRefundFailed,
        Self::OrderContactChanged,
        Self::OrderReminder,
        Self::SubscriptionDisabled,
    ];

    /// The kinds about bookings, tickets and slots, which the first release has.
    pub const OF_BOOKINGS: &'static [Self] = Self::ALL.split_at(Self::OrderConfirmed as usize).0;

    /// The name of the kind, such as `booking.confirmed`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Held => "booking.held",
            Self::Extended => "booking.extended",
            Self::Confirmed => "booking.confirmed",
            Self::Released => "booking.released",
            Self::Expired => "booking.expired",
            Self::Cancelled => "booking.cancelled",
            Self::SlotChanged => "slot.changed",
            Self::Admitted => "ticket.admitted",
            Self::Left => "ticket.left",
            Self::AdmissionChanged => "ticket.admission_changed",
            Self::Rebooked => "booking.rebooked",
            Self::PartCancelled => "booking.part_cancelled",
            Self::OrderConfirmed => "order.confirmed",
            Self::OrderRebooked => "order.rebooked",
            Self::OrderCancelled => "order.cancelled",
            Self::OrderRefunded => "order.refunded",
            Self::OrderRefundFailed => "order.refund_failed",
            Self::OrderContactChanged => "order.contact_changed",
            Self::OrderReminder => "order.reminder",
            Self::SubscriptionDisabled => "subscription.disabled",
        }
    }

    /// The kind with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }
}
