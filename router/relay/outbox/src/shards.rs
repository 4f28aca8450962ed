//! Polls a shard: one query says what is left to deliver at all its venues.

use std::collections::BTreeMap;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{Backlog, RelayAnswer, RelayQuery, Subscription, SubscriptionId};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::client::ClientError;
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::version;

use crate::job::Relay;

/// The result of a poll.
pub(crate) struct Poll {
    pub(crate) backlogs: Vec<Backlog>,
    /// Log time of the shard.
    pub(crate) time: Timestamp,
    /// The shard's subscriptions, if they have changed.
    pub(crate) subscriptions: Option<Vec<Subscription>>,
}

/// A venue of each shard, by which queries reach the shard. Empty while the cluster's version has no relays.
pub(crate) fn by_venue(map: &ShardMap) -> BTreeMap<u64, VenueNo> {
    let venues = map.venues().iter().filter(|_| map.cluster_version() >= version::RELAYS);
    venues.map(|venue| (venue.shard, venue.number)).collect()
}

/// `known` has the ids and revisions of the shard's subscriptions, in order.
pub(crate) async fn poll(relay: &Relay, venue: VenueNo, known: &[(SubscriptionId, u32)]) -> Result<Poll, ClientError> {
    let RelayAnswer::Backlogs { venues, time } = relay.cluster.relay_query(venue, RelayQuery::Backlogs).await? else {
        return Err(ClientError::Unavailable);
    };
    let stored = venues.iter().flat_map(|backlog| {
        let (home, subscriptions) = (backlog.venue, backlog.subscriptions.iter());
        subscriptions.map(move |(seq, revision)| (SubscriptionId { home, seq: *seq }, *revision))
    });
    let subscriptions = match stored.eq(known.iter().copied()) {
        true => None,
        false => match relay.cluster.relay_query(venue, RelayQuery::Subscriptions).await? {
            RelayAnswer::Subscriptions(subscriptions) => Some(subscriptions),
            _ => return Err(ClientError::Unavailable),
        },
    };
    Ok(Poll {
        backlogs: venues,
        time,
        subscriptions,
    })
}
