//! Expires holds. The leader proposes an entry when a hold is due, so every replica applies the same expiry at the same
//! index. The timestamp of the entry decides which holds expire, not the clock of the replica that applies it.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rotunda_booking::command::Operation;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::time::Timestamp;
use rotunda_inventory::queries;
use rotunda_metrics::node as names;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::meta::map::MetaState;
use crate::shards::Shard;
use crate::shards::machine::ViewRows;

/// Interval between checks for due holds. A hold's places become available up to this much after its deadline, never
/// before.
const INTERVAL: Duration = Duration::from_millis(250);

/// Maximum number of holds that one command expires. The next command continues, so that expiring a large number of
/// holds does not delay new ones.
const HOLDS_PER_COMMAND: u32 = 256;

/// Log time, the timestamp of the last applied entry, advances only with entries. When a shard is idle for this long,
/// its leader proposes an entry; otherwise availability would still offer slots that have already begun.
const MAX_LOG_TIME_AGE: Duration = Duration::from_secs(30);

/// Expires the holds of a shard while this node leads it. Never returns. It checks at multiples of `INTERVAL` after
/// `origin`, which all shards of a node share, so that the node wakes only once for all of them.
pub async fn run(shard: Arc<Shard>, map: watch::Receiver<MetaState>, origin: Instant) {
    let (mut log_time, mut changed_at) = (shard.progress.now(), Instant::now());
    let mut deadlines = DeadlineCache::default();
    let overdue = metrics::gauge!(names::HOLDS_OVERDUE_SECONDS.name, "shard" => shard.group.id.to_string());
    let mut ticks = tokio::time::interval_at(next_tick(origin, Instant::now()), INTERVAL);
    // Skip missed ticks, so that later ones stay aligned to `origin`.
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        ticks.tick().await;
        // Check leadership first: reading the deadlines costs more than everything else that an idle follower does.
        while shard.group.leadership.leads()
            && let Some(venue) = deadlines.due(&shard).await
        {
            if !expire(&shard, venue).await {
                break;
            }
        }
        overdue.set(if shard.group.leadership.leads() {
            deadlines.overdue_seconds(&shard)
        } else {
            0.0
        });
        if shard.progress.now() != log_time {
            (log_time, changed_at) = (shard.progress.now(), Instant::now());
        } else if changed_at.elapsed() >= MAX_LOG_TIME_AGE && shard.group.leadership.leads() {
            let venue = map
                .borrow()
                .venues
                .values()
                .find(|venue| venue.shard == shard.group.id)
                .map(|venue| venue.number);
            if let Some(venue) = venue {
                // Nothing is due, so this expires no hold. The entry's timestamp advances log time.
                expire(&shard, VenueNo(venue)).await;
            }
            changed_at = Instant::now();
        }
    }
}

/// Advances log time if it is too old, for example after an outage of the whole cluster. Otherwise everything derived
/// from it would refer to the day of the last entry.
pub(crate) async fn advance_log_time(shard: &Shard, venue: VenueNo) {
    let behind = shard.now_ms() - shard.progress.now();
    if u128::try_from(behind).is_ok_and(|behind| behind >= MAX_LOG_TIME_AGE.as_millis()) {
        expire(shard, venue).await;
    }
}

/// The first moment after `now` that is a multiple of [`INTERVAL`] after `origin`.
fn next_tick(origin: Instant, now: Instant) -> Instant {
    let into = now.saturating_duration_since(origin).as_nanos() % INTERVAL.as_nanos();
    now + INTERVAL - Duration::from_nanos(u64::try_from(into).unwrap_or(0))
}

/// The earliest deadline of a hold in a shard, cached. If a newer entry adds an earlier one, `AppliedProgress` reports
/// that. If the hold was confirmed, extended or released in the meantime, the cached deadline is too early: when it has
/// passed, the earliest deadline is read again.
#[derive(Default)]
struct DeadlineCache {
    /// The applied index at which the deadline was read.
    at: Option<u64>,
    /// The venue with the earliest deadline, and the deadline.
    next: Option<(VenueNo, Timestamp)>,
}

impl DeadlineCache {
    /// Returns the venue with the earliest deadline if that has passed. The timestamp of the proposed entry decides
    /// which holds expire; this check only avoids useless entries.
    async fn due(&mut self, shard: &Shard) -> Option<VenueNo> {
        let now = shard.now_ms();
        let may_be_due = self.next.is_some_and(|(_, deadline)| deadline.0 <= now) || shard.progress.may_have_due(now);
        if self.at.is_none() || may_be_due && self.at != shard.group.reader.applied_index() {
            shard.progress.reset_earliest_deadline();
            let reader = shard.group.reader.clone();
            // Creating the view first writes deferred rows, which are still in memory only. That takes time.
            let read = move || -> io::Result<_> {
                let view = reader.view()?;
                let next = queries::next_deadline(&ViewRows(&view)).map_err(io::Error::other)?;
                Ok((view.applied_index(), next))
            };
            match shard.blocking.run(read).await.and_then(|deadline| deadline) {
                Ok(deadline) => (self.at, self.next) = deadline,
                Err(error) => {
                    tracing::error!(shard = shard.group.id, %error, "reading the holds' deadlines failed");
                    self.at = None;
                    return None;
                }
            }
        }
        self.next
            .filter(|(_, deadline)| deadline.0 <= shard.now_ms())
            .map(|(venue, _)| venue)
    }

    /// How long ago the cached deadline passed, in seconds; 0 if it has not.
    #[expect(clippy::cast_precision_loss, reason = "a metric in seconds")]
    fn overdue_seconds(&self, shard: &Shard) -> f64 {
        self.next.map_or(0.0, |(_, deadline)| {
            (shard.now_ms() - deadline.0).max(0) as f64 / 1_000.0
        })
    }
}

/// Proposes the expiry of a venue's due holds. Returns true if more holds may be due, in this venue or another, so that
/// the caller should check again immediately.
async fn expire(shard: &Shard, venue: VenueNo) -> bool {
    match shard
        .propose(
            venue,
            Operation::Expire {
                limit: HOLDS_PER_COMMAND,
            },
        )
        .await
    {
        Ok((_, Outcome::Expired { count, more })) => {
            metrics::counter!(names::HOLDS_EXPIRED.name, "shard" => shard.group.id.to_string())
                .increment(u64::from(count));
            // If no hold expired and none is left, the due holds were confirmed in the meantime, or log time is behind
            // this machine's wall clock. In both cases wait for the next check.
            count > 0 || more
        }
        Ok((index, outcome)) => {
            tracing::error!(
                shard = shard.group.id,
                index,
                ?outcome,
                "an expiry returned an unexpected outcome"
            );
            false
        }
        Err(error) => {
            tracing::debug!(shard = shard.group.id, venue = venue.0, %error, "the expiry failed; retrying");
            false
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shards_started_at_different_times_check_together() {
        let origin = Instant::now();
        for started in [0, 1, 249, 250, 1_001] {
            let now = origin + Duration::from_millis(started);
            let first = next_tick(origin, now);
            assert!(first > now && first - now <= INTERVAL);
            assert_eq!((first - origin).as_millis() % INTERVAL.as_millis(), 0);
        }
    }
}
