//! After the last fault, measures how soon every shard serves again without help by an operator (invariant I12).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures::future::join_all;
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_history::lines::Healing;

use super::history_file::HistoryFile;
use super::nemesis::Nemesis;
use crate::visitor::{Request, Visitor};

/// How soon after the last fault every shard has to serve.
pub(super) const HEAL_WITHIN: Duration = Duration::from_secs(15);
/// How long to wait for the shards. This is longer than [`HEAL_WITHIN`], to distinguish a late recovery from none.
const TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(50);
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);

/// Ends all faults, then sends requests to each shard until it has committed one. Returns how long that took for all
/// shards, or `None` if a shard did not commit any in time.
///
/// # Errors
/// If a fault cannot be ended. Then the run proves nothing about healing.
pub(super) async fn run(nemesis: &mut Nemesis, history_file: &HistoryFile) -> Result<Option<Duration>, String> {
    nemesis.heal().await?;
    history_file.heal(Healing::Begin);
    let begun = Instant::now();
    let venues = a_venue_of_each_shard(nemesis);
    let http_url = nemesis.cluster.http_url();
    let mut waiting: Vec<VenueNo> = venues.into_values().collect();
    while !waiting.is_empty() {
        if begun.elapsed() > TIMEOUT {
            return Ok(None);
        }
        // A node that crashed just before the faults ended is started again, as a supervisor would do.
        nemesis.supervise();
        let answers = join_all(waiting.iter().map(|venue| serves(&http_url, *venue))).await;
        let mut answers = answers.into_iter();
        waiting.retain(|_| !answers.next().unwrap_or(false));
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    history_file.heal(Healing::Served);
    Ok(Some(begun.elapsed()))
}

fn a_venue_of_each_shard(nemesis: &Nemesis) -> BTreeMap<u64, VenueNo> {
    let map = nemesis.cluster.client().map();
    map.venues().iter().map(|venue| (venue.shard, venue.number)).collect()
}

/// True if the venue's shard commits a command. The command releases a booking that does not exist: it is refused, but
/// only after the log has committed it.
async fn serves(http_url: &str, venue: VenueNo) -> bool {
    let booking = BookingId {
        venue,
        // The highest number that fits into a booking id. No venue reaches it.
        seq: (1 << 48) - 1,
        secret: rand::random(),
    };
    let release = Request::post(format!("/v1/bookings/{booking}/release"), None);
    let attempt = tokio::time::timeout(ATTEMPT_TIMEOUT, async { Visitor::new(http_url).send(&release).await });
    matches!(attempt.await, Ok(Ok(answer)) if answer.commit.is_some())
}
