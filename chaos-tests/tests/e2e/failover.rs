//! Nodes crash under load. At the end nothing acknowledged is lost and nothing is sold twice. Orderly restarts, one
//! node after the other, fail no request.

use std::time::{Duration, Instant};

use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::{Cluster, http};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Traffic, exceed_quota};
use rotunda_chaos::wait;
use rotunda_history::answers::Fate;
use rotunda_history::{CommandKind, Recorder};

use crate::{HOT_VENUE, Hot, VISITORS, selling_cluster};

/// Holds before the first fault, over all venues.
const HOLDS_BEFORE_FAULTS: usize = 300;
/// Holds after each fault, which show that the cluster sells again.
const HOLDS_AFTER_FAULT: usize = 10;
/// How long a follower is paused.
const PAUSE: Duration = Duration::from_secs(10);
/// Number of times that `time_to_recover` kills the leader.
const KILLS: usize = 20;

/// Waits until `more` further holds are acknowledged: at `venue`, or at all venues together.
pub(crate) async fn until_sold(cluster: &mut Cluster, recorder: &Recorder, venue: Option<&str>, more: usize) {
    let count = |recorder: &Recorder| {
        recorder.read(|history| {
            let holds = history.acknowledged(CommandKind::Hold);
            holds
                .filter(|(record, _)| venue.is_none_or(|venue| record.venue == venue))
                .count()
        })
    };
    let before = count(recorder);
    wait::until(
        &format!("{more} more holds at {}", venue.unwrap_or("all venues")),
        async || {
            cluster.assert_processes_run();
            let sold = count(recorder) - before;
            if sold >= more { Ok(()) } else { Err(format!("{sold}")) }
        },
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn leader_killed_while_selling() {
    let (mut cluster, hot, offers) = selling_cluster().await;
    let traffic = Traffic::start(&cluster.http_url(), VISITORS, Behaviour::Buying, &hot.offer, &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;

    for _ in 0..3 {
        let leader = cluster.leader_of(hot.shard).await;
        cluster.kill(leader);
        until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;
        cluster.start_node(leader);
        cluster.until_caught_up(leader).await;
    }

    let follower = cluster.follower_of(hot.shard).await;
    cluster.pause(follower);
    let paused = Instant::now();
    until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;
    tokio::time::sleep(PAUSE.saturating_sub(paused.elapsed())).await;
    cluster.resume(follower);
    cluster.until_caught_up(follower).await;

    exceed_quota(
        &cluster.http_url(),
        "192.0.2.7",
        &offers[offers.len() - 1],
        200,
        &recorder,
    )
    .await;
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
    let history = traffic.stop().await;
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!(
        "leader killed three times, a follower paused for 10 s, {VISITORS} visitors\n{audit}"
    ));
    audit.assert_sound();
    assert_eq!(history.unknown().count(), 0, "every request must have a known outcome");
    assert!(
        audit.full_slots() >= 1,
        "the hot slot must sell out, otherwise it could not be oversold\n{audit}"
    );
    assert!(
        audit.repeated() > 100,
        "too few requests were retried to test deduplication\n{audit}"
    );
    assert!(audit.rejected() > 50, "some requests must exceed a quota\n{audit}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: nodes are killed and restarted under load"]
async fn all_nodes_killed_under_load() {
    let (mut cluster, hot, offers) = selling_cluster().await;
    let traffic = Traffic::start(&cluster.http_url(), VISITORS, Behaviour::Buying, &hot.offer, &offers);
    let recorder = traffic.recorder().clone();
    for _ in 0..2 {
        until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
        cluster.kill_all();
        cluster.start_all();
        cluster.until_leaders_elected().await;
    }
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
    let history = traffic.stop().await;
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!("all nodes killed twice, {VISITORS} visitors\n{audit}"));
    audit.assert_sound();
    assert_eq!(history.unknown().count(), 0, "every request must have a known outcome");
}

/// Time from the kill until the first response to a hold that was sent after it. Earlier requests may have been
/// committed already and prove nothing.
async fn time_to_first_booking(cluster: &mut Cluster, recorder: &Recorder, killed: Instant) -> Duration {
    wait::until("a response to a hold sent after the kill", async || {
        cluster.assert_processes_run();
        recorder
            .read(|history| {
                let after = history
                    .acknowledged(CommandKind::Hold)
                    .filter(|(record, _)| record.settled.invoked >= killed);
                after.map(|(record, _)| record.settled.returned - killed).min()
            })
            .ok_or_else(|| "none".to_owned())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: nodes are killed and restarted under load"]
async fn rolling_restart_fails_no_request() {
    let (mut cluster, Hot { offer, .. }, offers) = selling_cluster().await;
    let traffic = Traffic::start(&cluster.http_url(), 16, Behaviour::HoldAndRelease, &offer, &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
    for node in cluster.nodes() {
        cluster.terminate(node);
        until_sold(&mut cluster, &recorder, None, HOLDS_AFTER_FAULT).await;
        cluster.start_node(node);
        cluster.until_caught_up(node).await;
    }
    until_sold(&mut cluster, &recorder, None, HOLDS_AFTER_FAULT).await;
    let history = traffic.stop().await;
    let longest = history
        .records
        .iter()
        .map(|record| record.settled.returned - record.settled.invoked)
        .max();
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!(
        "three nodes restarted in turn; longest request {} ms\n{audit}",
        longest.unwrap_or_default().as_millis()
    ));
    audit.assert_sound();
    let failed: Vec<_> = history
        .records
        .iter()
        .filter(|record| record.settled.attempts > 1 || matches!(record.settled.fate, Fate::Unknown))
        .collect();
    assert!(
        failed.is_empty(),
        "{} requests needed a retry or failed: {failed:#?}",
        failed.len()
    );
}

mod nightly {
    //! Slow tests that few changes affect: `make nightly`.
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: a leader is killed twenty times"]
    async fn time_to_recover() {
        let (mut cluster, hot, offers) = selling_cluster().await;
        let of_hot_venue: Vec<_> = offers.into_iter().filter(|offer| offer.venue == HOT_VENUE).collect();
        let traffic = Traffic::start(
            &cluster.http_url(),
            16,
            Behaviour::HoldAndRelease,
            &of_hot_venue[1],
            &of_hot_venue,
        );
        let recorder = traffic.recorder().clone();
        let mut times = Vec::new();
        for _ in 0..KILLS {
            until_sold(&mut cluster, &recorder, None, HOLDS_AFTER_FAULT).await;
            let leader = cluster.leader_of(hot.shard).await;
            let killed = Instant::now();
            cluster.kill(leader);
            until_sold(&mut cluster, &recorder, None, 1).await;
            times.push(time_to_first_booking(&mut cluster, &recorder, killed).await);
            cluster.start_node(leader);
            cluster.until_caught_up(leader).await;
        }
        let history = traffic.stop().await;
        let audit = Audit::run(&mut cluster, &history).await;
        audit.assert_sound();
        times.sort();
        let (median, longest) = (times[times.len() / 2], times[times.len() - 1]);
        let shown: Vec<u128> = times.iter().map(Duration::as_millis).collect();
        print_uncaptured(format!(
            "leader killed -> next booking acknowledged, {KILLS} kills: p50 {} ms, max {} ms (goals: 500 and 3000); all: {shown:?}",
            median.as_millis(),
            longest.as_millis()
        ));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: health without a majority"]
async fn a_node_without_a_majority_is_not_ready() {
    let mut cluster = Cluster::builder().start().await;
    cluster.until_replicas_agree().await;
    let url = format!("http://{}/readyz?verbose", cluster.admin(3));
    let readyz = async || {
        let answer = http().get(&url).send().await.map_err(|error| error.to_string())?;
        Ok::<_, String>((answer.status().as_u16(), answer.text().await.unwrap_or_default()))
    };
    assert_eq!(readyz().await.unwrap().0, 200);
    [1, 2].into_iter().for_each(|node| cluster.kill(node));
    wait::until("the node to report that it knows no leader", async || {
        match readyz().await? {
            (503, body) if body.matches("[-]").count() > 1 && body.contains("[-] the meta group has a leader") => {
                Ok(())
            }
            (status, body) => Err(format!("{status} {body}")),
        }
    })
    .await;
    cluster.start_node(1);
    wait::until("a majority", async || match readyz().await? {
        (200, _) => Ok(()),
        (status, body) => Err(format!("{status} {body}")),
    })
    .await;
}
