//! Subscriptions as JSON. The types have no `Debug`, because of the secret and the URL.

use rotunda_booking::query::EventKind;
use rotunda_booking::relay::{Backlog, DisabledReason, Subscription};
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use serde::Serialize;
use utoipa::ToSchema;

use crate::events::FeedEventType;
use crate::relay::sinks::{Counts, VenueProgress};

/// A URL that gets webhooks.
#[derive(Serialize, ToSchema)]
#[schema(as = Subscription)]
pub(crate) struct SubscriptionJson {
    /// Subscription id.
    #[schema(example = "sub_1_2b")]
    id: String,
    /// The receiver.
    #[schema(example = "https://accounting.example.org/rotunda")]
    url: String,
    /// A note for staff.
    description: String,
    /// The types of events; empty for all.
    types: Vec<FeedEventType>,
    /// The museum network that owns the subscription; null if it belongs to the operator of the cluster.
    network: Option<String>,
    /// Ids of the venues; empty for all of the network, or of the cluster.
    venues: Vec<String>,
    /// Whether there is an address to notify. No response contains it.
    has_notify: bool,
    state: SubscriptionState,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    disabled_reason: Option<SubscriptionDisabledReason>,
    /// When the subscription was made, enabled or disabled, or got another URL.
    #[schema(format = DateTime)]
    state_since: String,
    /// When it was made.
    #[schema(format = DateTime)]
    created_at: String,
    /// Until when the secret before the last rotation signs too.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    previous_secret_until: Option<String>,
}

/// Whether a subscription gets webhooks.
#[derive(Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SubscriptionState {
    /// It gets webhooks.
    Enabled,
    /// Its events are kept until it is enabled.
    Disabled,
}

/// Why a subscription is disabled: `by_staff`, `gone` (the receiver responded with 410) or `failing` (all attempts have
/// failed for five days).
#[derive(Clone, Copy, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SubscriptionDisabledReason {
    /// Staff have disabled it.
    ByStaff,
    /// The receiver responded with 410 Gone.
    Gone,
    /// All attempts have failed for five days.
    Failing,
}

impl SubscriptionJson {
    pub(super) fn new(map: &ShardMap, subscription: &Subscription) -> Self {
        let (target, secrets) = (&subscription.target, &subscription.secrets);
        let venues = subscription.venues.iter().filter_map(|venue| map.venue_no(*venue));
        Self {
            id: subscription.id.to_string(),
            url: target.url.clone(),
            description: target.description.clone(),
            types: target.kinds.iter().map(|kind| (*kind).into()).collect(),
            network: subscription.network.clone(),
            venues: venues.map(|venue| venue.slug.clone()).collect(),
            has_notify: secrets.notify.is_some(),
            state: match subscription.disabled {
                None => SubscriptionState::Enabled,
                Some(_) => SubscriptionState::Disabled,
            },
            disabled_reason: subscription.disabled.map(|reason| match reason {
                DisabledReason::ByStaff => SubscriptionDisabledReason::ByStaff,
                DisabledReason::Gone => SubscriptionDisabledReason::Gone,
                DisabledReason::Failing => SubscriptionDisabledReason::Failing,
            }),
            state_since: subscription.state_since.to_rfc3339(0),
            created_at: subscription.created_at.to_rfc3339(0),
            previous_secret_until: secrets.previous.as_ref().map(|(_, until)| until.to_rfc3339(0)),
        }
    }
}

/// A subscription, with its new secret.
#[derive(Serialize, ToSchema)]
pub(crate) struct SubscriptionWithSecret {
    #[serde(flatten)]
    pub(super) subscription: SubscriptionJson,
    /// The secret that signs the webhooks. It cannot be read again.
    #[schema(example = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=")]
    pub(super) secret: String,
}

/// A subscription, with the totals of all its venues.
#[derive(Serialize, ToSchema)]
pub(crate) struct SubscriptionStatus {
    #[serde(flatten)]
    subscription: SubscriptionJson,
    #[serde(flatten)]
    counts: Counts,
}

impl SubscriptionStatus {
    pub(super) fn new(map: &ShardMap, subscription: &Subscription, backlogs: &[(VenueInfo, Backlog)]) -> Self {
        Self {
            subscription: SubscriptionJson::new(map, subscription),
            counts: Counts::total(&VenueProgress::of_subscription(subscription, backlogs)),
        }
    }
}

/// The subscriptions that the token reaches.
#[derive(Serialize, ToSchema)]
pub(crate) struct SubscriptionList {
    /// The subscriptions, in order of id.
    pub(super) data: Vec<SubscriptionStatus>,
}

pub(super) fn type_names(kinds: &[EventKind]) -> Vec<&'static str> {
    kinds.iter().map(|kind| kind.name()).collect()
}
