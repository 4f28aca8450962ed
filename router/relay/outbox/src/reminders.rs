//! Requests the reminder events of visits that begin soon. Needs no lease: the shard adds one event for each visit,
//! however many relays request it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{RelayAnswer, RelayCommand, RelayOutcome, RelayQuery, SinkBacklog, SinkId};

use crate::job::Relay;
use crate::settings::Venues;
use crate::shards;
use crate::time::between;

/// Time between two looks at the shards.
const INTERVAL: Duration = Duration::from_secs(5);

/// Pause between two commands for a venue that has many reminders.
const BATCH_PAUSE: Duration = Duration::from_secs(1);

/// A venue whose mail is further behind gets no reminder events yet. All visits of a slot fall due together, and the
/// mail of new orders would wait behind thousands of reminders.
const MAX_LAG: Duration = Duration::from_secs(2);

/// Runs until it is dropped.
pub(crate) async fn request(relay: Arc<Relay>, venues: Venues, lead: Duration) {
    let lead_minutes = u32::try_from(lead.as_secs() / 60).unwrap_or(u32::MAX);
    loop {
        let shards = shards::by_venue(&relay.cluster.shard_map()).into_values();
        let more = join_all(shards.map(|venue| remind(&relay, venue, &venues, lead_minutes))).await;
        let pause = if more.contains(&Some(true)) {
            BATCH_PAUSE
        } else {
            INTERVAL
        };
        tokio::time::sleep(pause).await;
    }
}

/// Handles the shard of a venue. Returns whether more visits may be due there; `None` if the shard does not answer.
async fn remind(relay: &Relay, of_shard: VenueNo, ours: &Venues, lead_minutes: u32) -> Option<bool> {
    let query = |query| relay.cluster.relay_query(of_shard, query);
    let RelayAnswer::NextVisits { venues: mut due, time } = query(RelayQuery::NextVisits).await.ok()? else {
        return None;
    };
    let (until, map) = (
        time.max(relay.now().wall).plus_minutes(lead_minutes.into()),
        relay.cluster.shard_map(),
    );
    due.retain(|(venue, start)| *start <= until && map.venue_no(*venue).is_some_and(|venue| ours.contains(venue)));
    if due.is_empty() {
        return Some(false);
    }
    let RelayAnswer::Backlogs { venues, time } = query(RelayQuery::Backlogs).await.ok()? else {
        return None;
    };
    let now = time.max(relay.now().wall);
    let is_behind = |sink: &SinkBacklog| {
        sink.progress.sink == SinkId::Mail && sink.oldest.is_some_and(|oldest| between(oldest, now) > MAX_LAG)
    };
    let all_due = due.len();
    due.retain(|(venue, _)| {
        !venues
            .iter()
            .any(|known| known.venue == *venue && known.sinks.iter().any(is_behind))
    });
    let remind = |(venue, _): &(VenueNo, _)| {
        relay
            .cluster
            .relay_command(*venue, RelayCommand::Remind { lead_minutes })
    };
    let outcomes = join_all(due.iter().map(remind)).await;
    let has_more = |outcome: &Result<_, _>| matches!(outcome, Ok(RelayOutcome::Reminded { more: true, .. }));
    Some(due.len() < all_due || outcomes.iter().any(has_more))
}
