//! What relays change about subscriptions: they disable dead ones, and delete the progress of deleted ones. If a
//! command fails, the next look at the shards repeats it.

use std::time::Duration;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{
    DisabledReason, RelayAnswer, RelayCommand, RelayOutcome, RelayQuery, SinkId, SubscriptionChange, SubscriptionId,
};

use crate::job::Relay;

/// A subscription whose attempts have all failed for this time is disabled.
pub(crate) const MAX_FAILING: Duration = Duration::from_secs(5 * 24 * 60 * 60);

/// Has no effect if the subscription has another revision by now.
pub(crate) async fn disable(relay: &Relay, id: SubscriptionId, revision: u32, reason: DisabledReason) {
    let change = SubscriptionChange::Disable { reason, revision };
    let command = RelayCommand::ChangeSubscription { seq: id.seq, change };
    if let Ok(RelayOutcome::Subscription(after)) = relay.cluster.relay_command(id.home, command).await
        && after.disabled == Some(reason)
    {
        tracing::warn!(subscription = %id, ?reason, "a subscription is disabled; `rotunda webhook replay` enables it again");
    }
}

/// Deletes a subscription's progress at a venue, after the subscription's home has confirmed that it does not exist.
pub(crate) async fn forget(relay: &Relay, id: SubscriptionId, venue: VenueNo) {
    if let Ok(RelayAnswer::Subscriptions(all)) = relay.cluster.relay_query(id.home, RelayQuery::Subscriptions).await
        && all.iter().all(|subscription| subscription.id != id)
    {
        let sink = SinkId::Webhook(id);
        let _ = relay.cluster.relay_command(venue, RelayCommand::Forget { sink }).await;
    }
}
