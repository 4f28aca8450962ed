//! Subscriptions: the URLs that get webhooks. A subscription is stored at one of its venues, its *home*.

use std::fmt;
use std::str::FromStr;

use crate::codec::wire::Wire;
use crate::ids::VenueNo;
use crate::query::{EventKind, EventPosition};
use crate::time::Timestamp;

/// Maximum number of subscriptions with the same home. Beyond it, the rules accept only a few for each venue.
pub const MAX_SUBSCRIPTIONS: usize = 32;

/// Maximum length of a subscription's URL, and of its description, in bytes.
pub const MAX_URL: usize = 2_048;

/// A text that a router has encrypted with a key of the operator, as it does with contacts. Nodes cannot read it.
pub type Sealed = crate::orders::Contact;

/// A subscription: its home and its sequence number there, which is never used again. Written as `sub_3_1a2b`. It is no
/// secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct SubscriptionId {
    /// The venue that stores the subscription.
    pub home: VenueNo,
    /// Sequence number at the home.
    pub seq: u64,
}

impl fmt::Display for SubscriptionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sub_{:x}_{:x}", self.home.0, self.seq)
    }
}

impl FromStr for SubscriptionId {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parse = || {
            let (home, seq) = text.strip_prefix("sub_")?.split_once('_')?;
            let home = VenueNo(u32::from_str_radix(home, 16).ok()?);
            let seq = u64::from_str_radix(seq, 16).ok()?;
            Some(Self { home, seq })
        };
        // Each id has only one notation.
        let id = parse().filter(|id| id.to_string() == text);
        id.ok_or("the id of a subscription looks like sub_3_1a2b")
    }
}

/// Which events go where.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Target {
    /// The receiver's URL.
    pub url: String,
    /// A note for staff.
    pub description: String,
    /// The kinds of events; empty for all, including those of later releases.
    pub kinds: Vec<EventKind>,
}

/// The encrypted parts of a subscription.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Secrets {
    /// The secret that signs webhooks, as `whsec_...`.
    pub current: Sealed,
    /// The secret before the last rotation, and the log time until which it signs too.
    pub previous: Option<(Sealed, Timestamp)>,
    /// The e-mail address that is notified if a relay disables the subscription.
    pub notify: Option<Sealed>,
}

/// A subscription that has no id yet.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct NewSubscription {
    /// See [`Subscription::target`].
    pub target: Target,
    /// See [`Subscription::network`].
    pub network: Option<String>,
    /// See [`Subscription::venues`].
    pub venues: Vec<VenueNo>,
    /// See [`Subscription::starts`].
    pub starts: Vec<(VenueNo, u64)>,
    /// See [`Subscription::secrets`].
    pub secrets: Secrets,
}

/// A subscription, as its home stores it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Subscription {
    /// The id.
    pub id: SubscriptionId,
    /// Grows with each change, so that relays notice it.
    pub revision: u32,
    /// Which events go where.
    pub target: Target,
    /// The museum network that owns the subscription; `None` if it belongs to the operator of the whole cluster.
    pub network: Option<String>,
    /// The venues; empty for all venues of `network`, including those that are imported later.
    pub venues: Vec<VenueNo>,
    /// For each venue that existed when the subscription was made, the number of its next event at that time. Times
    /// could not say this, because each shard has its own log time.
    pub starts: Vec<(VenueNo, u64)>,
    /// The encrypted parts.
    pub secrets: Secrets,
    /// Log time at which the subscription was made.
    pub created_at: Timestamp,
    /// Log time at which it was made, enabled or disabled, or got another URL.
    pub state_since: Timestamp,
    /// Why it is disabled; `None` while it gets webhooks.
    pub disabled: Option<DisabledReason>,
}

impl Subscription {
    /// Whether the subscription gets the events of a venue, which belongs to `network`.
    #[must_use]
    pub fn covers(&self, venue: VenueNo, network: Option<&str>) -> bool {
        let is_ours = self.network.is_none() || self.network.as_deref() == network;
        is_ours && (self.venues.is_empty() || self.venues.contains(&venue))
    }

    /// The position at which the subscription begins at a venue.
    #[must_use]
    pub fn start_at(&self, venue: VenueNo) -> EventPosition {
        let start = self.starts.iter().find(|(known, _)| *known == venue);
        EventPosition::before_row(start.map_or(1, |(_, next)| *next))
    }
}

/// Why a subscription gets no webhooks. Its events stay in the outbox. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum DisabledReason {
    /// Staff have disabled it.
    #[wire(since = V3)]
    ByStaff = 0,
    /// The receiver responded with 410 Gone.
    #[wire(since = V3)]
    Gone = 1,
    /// All attempts have failed for five days.
    #[wire(since = V3)]
    Failing = 2,
}

/// A change of a subscription.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum SubscriptionChange {
    /// Replaces the fields that are not `None`.
    #[wire(0, since = V3)]
    Edit {
        /// The receiver's URL.
        url: Option<String>,
        /// The note for staff.
        description: Option<String>,
        /// The kinds of events.
        kinds: Option<Vec<EventKind>>,
        /// The address to notify; `Some(None)` removes it.
        notify: Option<Option<Sealed>>,
        /// Whether the subscription gets webhooks.
        enabled: Option<bool>,
    },
    /// Sets a new secret.
    #[wire(1, since = V3)]
    RotateSecret {
        /// The new secret.
        secret: Sealed,
        /// How long the old secret signs too; 0 ends its use immediately.
        overlap_minutes: u32,
    },
    /// A relay disables the subscription. Has no effect if the subscription has changed since the relay read it.
    #[wire(2, since = V3)]
    Disable {
        /// The reason.
        reason: DisabledReason,
        /// The revision that the relay has.
        revision: u32,
    },
    /// Stores the same secrets, encrypted with a newer key of the operator. Has no effect if the subscription has
    /// changed since the router read it.
    #[wire(3, since = V3)]
    Rekey {
        /// The secrets.
        secrets: Secrets,
        /// The revision that the router has.
        revision: u32,
    },
}
