//! The kinds of mail, and the events that cause them.

use rotunda_booking::query::EventKind;

/// The kinds of events that cause a mail to a buyer. `SubscriptionDisabled` is not among them: its mail goes to staff,
/// see [`crate::Composer::disabled_notice`].
pub const EVENT_KINDS: &[EventKind] = &[
    EventKind::OrderConfirmed,
    EventKind::OrderRebooked,
    EventKind::OrderCancelled,
    EventKind::OrderRefunded,
    EventKind::OrderRefundFailed,
    EventKind::OrderContactChanged,
    EventKind::OrderReminder,
];

/// A kind of mail to buyers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The tickets, after the sale or for a new address.
    Confirmation,
    /// The tickets after an exchange.
    Change,
    /// Some or all tickets for one museum were cancelled.
    Cancellation,
    /// A refund has arrived, or has failed.
    Refund,
    /// The tickets of a visit that begins soon.
    Reminder,
}

impl Kind {
    /// All kinds.
    pub const ALL: [Self; 5] = [
        Self::Confirmation,
        Self::Change,
        Self::Cancellation,
        Self::Refund,
        Self::Reminder,
    ];

    /// The name in the names of templates, such as `confirmation`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Confirmation => "confirmation",
            Self::Change => "change",
            Self::Cancellation => "cancellation",
            Self::Refund => "refund",
            Self::Reminder => "reminder",
        }
    }

    /// The kind with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}
