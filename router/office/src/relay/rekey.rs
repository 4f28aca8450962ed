//! Moves the secrets of subscriptions to the operator's newest contact key. Otherwise deleting an old key would end
//! their webhooks. The route that moves a venue's contacts calls this.

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::relay::{RelayCommand, Sealed, Secrets, Subscription, SubscriptionChange};
use rotunda_contacts::ContactKeys;
use rotunda_front::call::{Call, unavailable};
use rotunda_front::problem::Problem;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RELAYS;
use serde::Serialize;
use utoipa::ToSchema;

use super::{stored_subscriptions, subscription_of};

/// How often a subscription is tried that is changed at the same time.
const ATTEMPTS: usize = 4;

/// The result for the subscriptions that a venue stores.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct RekeyedSubscriptions {
    /// Subscriptions whose secrets were moved to the newest key.
    moved: usize,
    /// Subscriptions that already had this key or a newer one.
    current: usize,
    /// Subscriptions whose secret, or address to notify, has a key that is not in the file any more. Rotate the secret,
    /// and set the address again.
    unreadable: usize,
}

/// Moves the subscriptions whose home is the venue. `None` if there are none.
pub(crate) async fn subscriptions(
    call: &Call,
    venue: &VenueInfo,
    keys: &ContactKeys,
    instance: &str,
) -> Result<Option<RekeyedSubscriptions>, Problem> {
    if call.shard_map()?.cluster_version() < RELAYS {
        return Ok(None);
    }
    let mut result = None;
    for before in stored_subscriptions(call, std::slice::from_ref(venue)).await? {
        if before.id.home != venue.number {
            continue;
        }
        let after = rekey(call, before.clone(), keys, instance).await?;
        let counts: &mut RekeyedSubscriptions = result.get_or_insert_default();
        let is_old = |sealed: &Sealed| sealed.key_number < keys.newest_number();
        if is_old(&after.current) || after.notify.as_ref().is_some_and(is_old) {
            counts.unreadable += 1;
        } else if after == before.secrets {
            counts.current += 1;
        } else {
            counts.moved += 1;
        }
    }
    Ok(result)
}

/// Returns the stored secrets once nothing is left to move.
async fn rekey(call: &Call, mut known: Subscription, keys: &ContactKeys, instance: &str) -> Result<Secrets, Problem> {
    let rewrap = |sealed: &Sealed| keys.rewrap(sealed).unwrap_or_else(|| sealed.clone());
    for _ in 0..ATTEMPTS {
        let old = &known.secrets;
        let secrets = Secrets {
            current: rewrap(&old.current),
            previous: old.previous.as_ref().map(|(secret, until)| (rewrap(secret), *until)),
            notify: old.notify.as_ref().map(rewrap),
        };
        if secrets == *old {
            return Ok(secrets);
        }
        let (seq, revision) = (known.id.seq, known.revision);
        let change = SubscriptionChange::Rekey { secrets, revision };
        let command = Command {
            // Idempotent by content: a late copy has an old revision.
            key: None,
            fingerprint: 0,
            venue: known.id.home,
            actor: None,
            operation: Operation::Relay(Box::new(RelayCommand::ChangeSubscription { seq, change })),
        };
        known = subscription_of(&call.apply_authorized(&command, instance).await?)?.clone();
    }
    Err(unavailable(
        "A subscription kept changing while its secrets were moved. Send the request again.",
    ))
}
