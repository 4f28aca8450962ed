//! The wall clock of one node jumps by hours, forward and back, under load. Holds expire by log time, which consists of
//! the timestamps of the log entries, and not by the clock of a node. So no hold expires early, and log time neither
//! jumps nor goes back. The node gives up its leadership until its clock is right again, unless only this node has the
//! whole log.

use jiff::Timestamp;
use rotunda_booking::codec;
use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::{Cluster, metric};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Offer, Traffic};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::wait;
use rotunda_history::answers::Answer;
use rotunda_history::{CommandKind, Record, Recorder};

use crate::failover::until_sold;
use crate::{HOT_VENUE, fault_library, has_fault_library, selling_cluster_of};

/// Three hours.
const JUMP_MS: i64 = 3 * 3_600_000;
/// Tolerance for comparing times: far below the jump, and far above normal differences between clocks on one machine.
const TOLERANCE_MS: i64 = JUMP_MS / 2;

const VISITORS: usize = 32;
const HOLDS_BEFORE_FAULTS: usize = 100;
const HOLDS_AFTER_FAULT: usize = 10;
/// Maximum number of times that the test kills a leader until the node with the wrong clock takes over a shard. The
/// chance of that is about one half for each shard that the killed node led.
const MAX_ELECTIONS: usize = 12;

/// Creates one hold at each venue and leaves it open. These holds last for minutes, and a jump of hours must not end
/// them.
async fn long_holds(cluster: &Cluster, offers: &[Offer], recorder: &Recorder) -> Vec<String> {
    let visitor = Visitor::new(&cluster.http_url());
    let mut bookings = Vec::new();
    let mut venues = std::collections::BTreeSet::new();
    for offer in offers.iter().filter(|offer| venues.insert(offer.venue.clone())) {
        let request = offer.hold(offer.min_quantity);
        let settled = visitor.send_until_answered(&request).await;
        let Some(answer) = settled.answer().filter(|answer| answer.is_success()) else {
            panic!("no hold at {}: {settled:?}", offer.venue);
        };
        bookings.push(answer.json()["id"].as_str().expect("an id").to_owned());
        recorder.write(|history| {
            history.records.push(Record {
                client: "visitor".to_owned(),
                command_kind: CommandKind::Hold,
                key: request.key.clone().expect("a hold has a key"),
                venue: offer.venue.clone(),
                booking: None,
                request: request.body.clone(),
                settled,
            });
        });
    }
    bookings
}

async fn assert_held(cluster: &Cluster, bookings: &[String]) {
    let visitor = Visitor::new(&cluster.http_url());
    for booking in bookings {
        let settled = visitor
            .send_until_answered(&Request::get(format!("/v1/bookings/{booking}")))
            .await;
        let status = settled.answer().map(Answer::json).map(|body| body["status"].clone());
        assert_eq!(
            status.as_ref().and_then(|status| status.as_str()),
            Some("held"),
            "{settled:?}"
        );
    }
}

/// Offset of the node's clock from the other nodes in milliseconds, according to its metrics.
async fn clock_offset(cluster: &Cluster, node: u32) -> Result<i64, String> {
    let page = cluster.node_metrics(node).await?;
    let seconds = metric(&page, "rotunda_clock_offset_seconds").ok_or("not measured")?;
    #[expect(clippy::cast_possible_truncation, reason = "some hours in milliseconds")]
    Ok((seconds * 1_000.0) as i64)
}

/// Waits until the node has measured that its clock is off by about `off`.
async fn until_measured(cluster: &Cluster, node: u32, off: i64) {
    wait::until(
        &format!("node {node} to know that its clock is off by {off} ms"),
        async || {
            let measured = clock_offset(cluster, node).await?;
            if (measured - off).abs() < TOLERANCE_MS {
                Ok(())
            } else {
                Err(format!("{measured} ms"))
            }
        },
    )
    .await;
}

/// Shards that the node leads, according to its own status.
async fn shards_led_by(cluster: &Cluster, node: u32) -> Vec<u64> {
    let statuses = cluster.statuses().await;
    let own = statuses.iter().filter(|(id, _)| *id == node);
    let leading = own
        .flat_map(|(_, status)| &status.replicas)
        .filter(|replica| replica.role == "leader");
    leading.map(|replica| replica.shard).collect()
}

/// Waits until the node leads no Raft group: neither a shard nor the meta group, which stores the shard map.
async fn until_no_shard_led_by(cluster: &Cluster, node: u32) {
    wait::until(&format!("node {node} to lead nothing"), async || {
        let led = shards_led_by(cluster, node).await;
        if led.is_empty() {
            Ok(())
        } else {
            Err(format!("it leads {led:?}"))
        }
    })
    .await;
}

/// Checks the timestamps of all log entries: they never decrease, none is far ahead of this machine's clock, and the
/// last one is not far behind it.
async fn assert_log_time_is_sane(cluster: &Cluster) {
    for shard in cluster.shards() {
        let leader = cluster.leader_of(shard).await;
        let log = wait::until(&format!("the log of shard {shard}"), async || {
            let log = cluster.client().read_log(leader, shard, 1).await;
            log.map_err(|error| error.to_string())
        })
        .await;
        let now = Timestamp::now().as_millisecond();
        let mut last = i64::MIN;
        for entry in log.iter().filter(|entry| !entry.payload.is_empty()) {
            let stamp = codec::decode_entry(&entry.payload).expect("an entry").stamp.0;
            assert!(
                stamp >= last,
                "shard {shard}, entry {}: time went back by {} ms",
                entry.index,
                last - stamp
            );
            assert!(
                stamp - now < TOLERANCE_MS,
                "shard {shard}, entry {} of term {}: log time is {} ms ahead",
                entry.index,
                entry.term,
                stamp - now
            );
            last = stamp;
        }
        assert!(
            now - last < TOLERANCE_MS,
            "shard {shard}: log time is {} ms behind",
            now - last
        );
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: clocks jump"]
async fn a_clock_jump_ends_no_hold_and_costs_the_leadership() {
    let folder = tempfile::tempdir().expect("a folder");
    let Some(library) = fault_library(folder.path(), "a jump of the clock") else {
        return;
    };
    let (mut cluster, hot, offers) = selling_cluster_of(Cluster::builder().faults(&library)).await;
    if !has_fault_library(&cluster, "a jump of the clock") {
        return;
    }
    let traffic = Traffic::start(
        &cluster.http_url(),
        VISITORS,
        Behaviour::HoldAndRelease,
        &hot.offer,
        &offers,
    );
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
    let held = long_holds(&cluster, &offers, &recorder).await;

    // The leader's clock jumps forward, then back.
    for jump in [JUMP_MS, -JUMP_MS] {
        let leader = cluster.leader_of(hot.shard).await;
        cluster.fault_control(leader).set_clock_offset(jump);
        until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;
        until_measured(&cluster, leader, jump).await;
        until_no_shard_led_by(&cluster, leader).await;
        until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;
        assert_held(&cluster, &held).await;
        cluster.fault_control(leader).set_clock_offset(0);
        until_measured(&cluster, leader, 0).await;
        assert!(
            cluster.fault_control(leader).clock_reads() > 0,
            "the node must have read its clock"
        );
    }
    assert_log_time_is_sane(&cluster).await;

    // A clock jumps right before its node becomes leader: log time must not follow it.
    let mut taken_over = 0;
    for _ in 0..MAX_ELECTIONS {
        let leader = cluster.leader_of(hot.shard).await;
        let successor = cluster
            .nodes()
            .into_iter()
            .find(|node| *node != leader)
            .expect("a follower");
        let before = shards_led_by(&cluster, successor).await;
        cluster.fault_control(successor).set_clock_offset(JUMP_MS);
        cluster.kill(leader);
        until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;
        taken_over += shards_led_by(&cluster, successor)
            .await
            .iter()
            .filter(|shard| !before.contains(*shard))
            .count();
        cluster.fault_control(successor).set_clock_offset(0);
        cluster.start_node(leader);
        cluster.until_caught_up(leader).await;
        if taken_over > 0 {
            break;
        }
    }
    assert!(
        taken_over > 0,
        "the node whose clock was off never took over, in {MAX_ELECTIONS} elections"
    );
    assert_held(&cluster, &held).await;
    assert_log_time_is_sane(&cluster).await;

    // A node that starts with a wrong clock leads nothing, not even when another node dies.
    let [wrong, dies] = [cluster.nodes()[0], cluster.nodes()[1]];
    cluster.kill(wrong);
    cluster.fault_control(wrong).set_clock_offset(JUMP_MS);
    cluster.start_node(wrong);
    cluster.until_caught_up(wrong).await;
    until_measured(&cluster, wrong, JUMP_MS).await;
    until_no_shard_led_by(&cluster, wrong).await;
    // The node that took over above had a wrong clock. It stands for election only after it has verified with its two
    // peers that its clock is right again. It could not do that with one peer whose clock is wrong and one that is
    // dead. So the test waits for the verification before it kills a node.
    for node in cluster.nodes() {
        if node != wrong {
            until_measured(&cluster, node, 0).await;
        }
    }
    // A node that is the only one with all acknowledged entries leads even with a wrong clock (see the next test). So
    // the node `wrong` is paused, and gets none of the last sales.
    cluster.pause(wrong);
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
    cluster.kill(dies);
    cluster.resume(wrong);
    until_sold(&mut cluster, &recorder, None, HOLDS_BEFORE_FAULTS).await;
    assert_eq!(
        shards_led_by(&cluster, wrong).await,
        Vec::<u64>::new(),
        "a node with a wrong clock must not lead"
    );
    cluster.start_node(dies);
    cluster.until_caught_up(dies).await;
    cluster.fault_control(wrong).set_clock_offset(0);
    until_measured(&cluster, wrong, 0).await;

    let history = traffic.stop().await;
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!(
        "one clock three hours off: forward, back, during a takeover ({taken_over} shards) and at a start\n{audit}"
    ));
    audit.assert_sound();
    assert_held(&cluster, &held).await;
    assert_log_time_is_sane(&cluster).await;
    assert_eq!(history.unknown().count(), 0, "every request must have a known outcome");
}

/// The node with the wrong clock is the only live one that has the latest entries, so the shard can sell only if this
/// node leads.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: clocks jump"]
async fn a_node_with_a_wrong_clock_leads_if_only_it_has_the_whole_log() {
    let folder = tempfile::tempdir().expect("a folder");
    let Some(library) = fault_library(folder.path(), "a node with a wrong clock that has to lead") else {
        return;
    };
    let (mut cluster, hot, offers) = selling_cluster_of(Cluster::builder().faults(&library)).await;
    if !has_fault_library(&cluster, "a node with a wrong clock that has to lead") {
        return;
    }
    let leader = cluster.leader_of(hot.shard).await;
    let followers: Vec<u32> = cluster.nodes().into_iter().filter(|node| *node != leader).collect();
    let [wrong, late] = followers[..] else {
        panic!("a cluster of three: {followers:?}");
    };
    cluster.fault_control(wrong).set_clock_offset(JUMP_MS);
    until_measured(&cluster, wrong, JUMP_MS).await;
    until_no_shard_led_by(&cluster, wrong).await;

    let traffic = Traffic::start(
        &cluster.http_url(),
        VISITORS,
        Behaviour::HoldAndRelease,
        &hot.offer,
        &offers,
    );
    let recorder = traffic.recorder().clone();
    cluster.pause(late);
    until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;
    let leader = cluster.leader_of(hot.shard).await;
    assert!(![wrong, late].contains(&leader), "the third node must lead: {leader}");
    cluster.kill(leader);
    cluster.resume(late);
    until_sold(&mut cluster, &recorder, Some(HOT_VENUE), HOLDS_AFTER_FAULT).await;

    // Once both other nodes run, their clocks show the leader that its own is wrong, and it gives up its leadership
    // again.
    cluster.start_node(leader);
    cluster.until_caught_up(leader).await;
    until_no_shard_led_by(&cluster, wrong).await;
    cluster.fault_control(wrong).set_clock_offset(0);
    let history = traffic.stop().await;
    let audit = Audit::run(&mut cluster, &history).await;
    print_uncaptured(format!("led by a node whose clock was three hours off\n{audit}"));
    audit.assert_sound();
    assert_log_time_is_sane(&cluster).await;
}
