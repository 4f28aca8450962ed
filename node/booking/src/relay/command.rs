//! Commands of relays, and of staff who manage subscriptions and templates.

use super::{Checkpoint, MailTemplate, NewSubscription, SinkId, SinkState, Subscription, SubscriptionChange};
use crate::codec::wire::Wire;
use crate::query::EventPosition;

/// Maximum number of visits that one [`RelayCommand::Remind`] examines.
pub const MAX_REMINDERS: usize = 256;

/// See the module. All commands except `Subscribe`, `ChangeSubscription`, `Rewind` and `SetTemplate` are idempotent by
/// content, also if a copy arrives late.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum RelayCommand {
    /// Takes the lease of a sink at the venue. Results in `Leased` or `NotLeased`.
    #[wire(0, since = V3)]
    Lease {
        /// The sink.
        sink: SinkId,
        /// A new random id.
        lease: u64,
        /// Name of the relay.
        relay: String,
        /// The revision of the progress that the relay has seen; 0 if there was none. The command has no effect if the
        /// progress has changed since.
        seen: u64,
        /// The position of a sink that has no progress yet.
        start: EventPosition,
    },
    /// Records progress and renews the lease. Results in `Done` or `NotLeased`.
    #[wire(1, since = V3)]
    Checkpoint {
        /// The sink.
        sink: SinkId,
        /// The progress.
        checkpoint: Checkpoint,
    },
    /// Makes all undelivered events of a sink due, parked ones too, and ends the lease. Results in `Done`.
    #[wire(2, since = V3)]
    Rewind {
        /// The sink.
        sink: SinkId,
        /// Also sends all events after this position again. A position that the sink has not reached changes nothing.
        to: Option<EventPosition>,
        /// The position of a sink that has no progress yet. With `None`, nothing happens to such a sink.
        start: Option<EventPosition>,
    },
    /// Deletes the progress of a sink that no longer exists. Results in `Done`.
    #[wire(3, since = V3)]
    Forget {
        /// The sink.
        sink: SinkId,
    },
    /// Adds a reminder event for each visit of an order that begins soon. Results in `Reminded`.
    #[wire(4, since = V3)]
    Remind {
        /// How long before the visit. A visit that was bought later than that gets no reminder.
        lead_minutes: u32,
    },
    /// Makes a subscription whose home is the venue. Results in `Subscription`.
    #[wire(5, since = V3)]
    Subscribe(NewSubscription),
    /// Changes a subscription. Results in `Subscription`.
    #[wire(6, since = V3)]
    ChangeSubscription {
        /// Sequence number of the subscription.
        seq: u64,
        /// The change.
        change: SubscriptionChange,
    },
    /// Deletes a subscription, if it exists. Relays then delete its progress. Results in `Done`.
    #[wire(7, since = V3)]
    Unsubscribe {
        /// Sequence number of the subscription.
        seq: u64,
    },
    /// Stores a template under its name. A template without any part deletes the stored one. Results in `Done`.
    #[wire(8, since = V3)]
    SetTemplate(MailTemplate),
}

impl RelayCommand {
    /// The command's name in the audit log.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Lease { .. } => "lease_sink",
            Self::Checkpoint { .. } => "checkpoint_sink",
            Self::Rewind { .. } => "replay",
            Self::Forget { .. } => "forget_sink",
            Self::Remind { .. } => "remind",
            Self::Subscribe(_) => "subscribe",
            Self::ChangeSubscription {
                change: SubscriptionChange::RotateSecret { .. },
                ..
            } => "rotate_webhook_secret",
            Self::ChangeSubscription { .. } => "change_subscription",
            Self::Unsubscribe { .. } => "unsubscribe",
            Self::SetTemplate(_) => "set_mail_template",
        }
    }
}

/// The result of a [`RelayCommand`] that was not refused.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum RelayOutcome {
    /// The command has taken effect, now or earlier.
    #[wire(0)]
    Done,
    /// The relay holds the lease, and continues from this state. The attempts are left out.
    #[wire(1)]
    Leased(SinkState),
    /// The relay does not hold the lease, and nothing was changed.
    #[wire(2)]
    NotLeased,
    /// Reminder events were added.
    #[wire(3)]
    Reminded {
        /// Their number.
        count: u32,
        /// Whether more visits may be due.
        more: bool,
    },
    /// The subscription after the command.
    #[wire(4)]
    Subscription(Subscription),
}
