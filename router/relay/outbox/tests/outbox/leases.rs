//! Which relay delivers, and what happens when it dies.

use std::sync::Arc;

use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{RelayCommand, SinkId};
use rotunda_outbox::{Delivery, Start};
use tokio::time::sleep;

use crate::receivers::{Broker, Endpoint, OK};
use crate::world::{TIDES, World, seconds, until};

async fn has_all(world: &World, broker: &Broker) -> std::time::Duration {
    until("the broker has the last event", || {
        broker.last() + 1 == world.next_event(TIDES)
    })
    .await
}

fn all_events(world: &World) -> Vec<u64> {
    (1..world.next_event(TIDES)).collect()
}

#[tokio::test(start_paused = true)]
async fn three_healthy_relays_deliver_each_event_once_and_in_order() {
    let (world, broker) = (World::new(), Arc::<Broker>::default());
    // More than two batches.
    (0..2_100).for_each(|_| _ = world.hold(TIDES));
    let _relays = [(); 3].map(|()| world.relay(broker.sinks(), None));
    world.sell(TIDES, seconds(25)).await;
    assert!(has_all(&world, &broker).await < seconds(1));
    assert_eq!(broker.numbers(), all_events(&world));
}

#[tokio::test(start_paused = true)]
async fn crash_repeats_about_a_second_of_events() {
    let (world, first, second) = (World::new(), Arc::<Broker>::default(), Arc::<Broker>::default());
    let dying = world.relay(first.sinks(), None);
    world.sell(TIDES, seconds(1)).await;
    let _standby = world.relay(second.sinks(), None);
    world.sell(TIDES, seconds(5) - seconds(1) / 5).await;
    drop(dying);
    world.sell(TIDES, seconds(1)).await;
    let gap = has_all(&world, &second).await;
    assert!(gap > seconds(7) && gap < seconds(10), "{gap:?}");
    let resumed_at = second.numbers()[0];
    assert!(
        (1..=25).contains(&(first.last() + 1 - resumed_at)),
        "{} {resumed_at}",
        first.last()
    );
    assert_eq!(
        second.numbers(),
        (resumed_at..world.next_event(TIDES)).collect::<Vec<_>>()
    );
}

#[tokio::test(start_paused = true)]
async fn stopped_relay_hands_over_without_gap_or_duplicate() {
    let (world, broker) = (World::new(), Arc::<Broker>::default());
    let leaving = world.relay(broker.sinks(), None);
    world.sell(TIDES, seconds(5) / 2).await;
    let _standby = world.relay(broker.sinks(), None);
    leaving.stop().await;
    world.hold(TIDES);
    assert!(has_all(&world, &broker).await < seconds(1));
    assert_eq!(broker.numbers(), all_events(&world));
}

#[tokio::test(start_paused = true)]
async fn attempt_of_ten_minutes_keeps_its_lease() {
    let (world, slow) = (World::new(), Endpoint::with_delay(seconds(600)));
    let (_, event) = world.hold(TIDES);
    let _relays = [(); 2].map(|()| world.relay(slow.as_mail(Start::Beginning), None));
    sleep(seconds(1_300)).await;
    assert_eq!(slow.calls_for(event).len(), 1);
}

#[tokio::test(start_paused = true)]
async fn stopped_relay_waits_for_a_slow_receiver_and_leaves_the_rest() {
    let (world, slow, second) = (World::new(), Endpoint::with_delay(seconds(18)), Endpoint::new());
    let ((_, begun), (_, left)) = (world.hold(TIDES), world.hold(TIDES));
    slow.respond(move |number| if number == left { Delivery::Left } else { OK });
    let leaving = world.relay(slow.as_mail(Start::Beginning), None);
    until("both attempts", || !slow.calls_for(left).is_empty()).await;
    let _standby = world.relay(second.as_mail(Start::Beginning), None);
    leaving.stop().await;
    until("the event that was left", || second.delivered().contains(&left)).await;
    assert!(slow.delivered().contains(&begun) && !second.delivered().contains(&begun));
    assert!(
        world
            .state(TIDES, &SinkId::Mail)
            .unwrap()
            .progress
            .failing_since
            .is_none()
    );
}

#[tokio::test(start_paused = true)]
async fn relay_without_the_cluster_stops_before_its_successor_begins() {
    let (world, slow, second) = (World::new(), Endpoint::with_delay(seconds(1)), Endpoint::new());
    (0..300).for_each(|_| _ = world.hold(TIDES));
    let isolated = world.relay(slow.as_mail(Start::Beginning), None);
    sleep(seconds(2)).await;
    let _standby = world.relay(second.as_mail(Start::Beginning), None);
    isolated.set_cut_off(true);
    until("the successor has the last event", || {
        second.delivered().contains(&(world.next_event(TIDES) - 1))
    })
    .await;
    sleep(seconds(20)).await;
    let last_of_first = slow.calls.lock().last().unwrap().clone();
    assert!(last_of_first.number > 50, "it worked on while its lease lasted");
    assert!(last_of_first.at < second.calls.lock()[0].at);
    assert_eq!(
        slow.delivered().union(&second.delivered()).copied().collect::<Vec<_>>(),
        all_events(&world)
    );
}

#[tokio::test(start_paused = true)]
async fn lease_ends_although_log_time_stands_still() {
    let (world, broker) = (World::new(), Arc::<Broker>::default());
    let now = world.now();
    world.jump_to(now.plus_minutes(600));
    world.hold(TIDES);
    world.jump_to(now);
    let dying = world.relay(broker.sinks(), None);
    has_all(&world, &broker).await;
    drop(dying);
    world.hold(TIDES);
    let _successor = world.relay(broker.sinks(), None);
    assert!(has_all(&world, &broker).await < seconds(11));
}

#[tokio::test(start_paused = true)]
async fn lost_replies_to_checkpoints_lose_no_lease() {
    let (world, broker) = (World::new(), Arc::<Broker>::default());
    let relay = world.relay(broker.sinks(), None);
    for loses_replies in [false, true, false, true, false] {
        relay.set_loses_replies(loses_replies);
        world.sell(TIDES, seconds(4)).await;
    }
    assert!(has_all(&world, &broker).await < seconds(1));
    assert_eq!(broker.numbers(), all_events(&world));
}

#[tokio::test(start_paused = true)]
async fn idle_relays_write_nothing() {
    let (world, broker, mail) = (World::new(), Arc::<Broker>::default(), Endpoint::new());
    let _relays = [
        world.relay(broker.sinks(), None),
        world.relay(mail.as_mail(Start::Beginning), None),
    ];
    world.sell(TIDES, seconds(1)).await;
    sleep(seconds(10)).await;
    let entries = world.entries(TIDES);
    sleep(seconds(60)).await;
    assert_eq!(world.entries(TIDES), entries);
    for sink in [Broker::id(), SinkId::Mail] {
        let progress = world.state(TIDES, &sink).unwrap().progress;
        assert_eq!(
            (progress.lease, progress.position.next),
            (None, world.next_event(TIDES))
        );
    }
}

#[tokio::test(start_paused = true)]
async fn batch_continues_after_its_confirmed_part() {
    let (world, broker) = (World::new(), Arc::<Broker>::default());
    *broker.takes.lock() = Some(30);
    (0..100).for_each(|_| _ = world.hold(TIDES));
    let _relay = world.relay(broker.sinks(), None);
    has_all(&world, &broker).await;
    assert_eq!(broker.numbers(), all_events(&world));
}

#[tokio::test(start_paused = true)]
async fn relay_that_cannot_reach_the_broker_leaves_it_to_another() {
    let (world, unreachable, reachable) = (World::new(), Arc::<Broker>::default(), Arc::<Broker>::default());
    *unreachable.takes.lock() = Some(0);
    let _first = world.relay(unreachable.sinks(), None);
    world.sell(TIDES, seconds(2)).await;
    let _second = world.relay(reachable.sinks(), None);
    assert!(has_all(&world, &reachable).await < seconds(35));
    assert_eq!(reachable.numbers(), all_events(&world));
}

#[tokio::test(start_paused = true)]
async fn replay_is_not_overwritten_by_the_holder_of_the_lease() {
    let (world, broker) = (World::new(), Arc::<Broker>::default());
    let _relay = world.relay(broker.sinks(), None);
    world.sell(TIDES, seconds(3)).await;
    let to = Some(EventPosition::before_row(10));
    world.relay_command(
        TIDES,
        RelayCommand::Rewind {
            sink: Broker::id(),
            to,
            start: None,
        },
    );
    world.sell(TIDES, seconds(3)).await;
    has_all(&world, &broker).await;
    let again: Vec<u64> = (10..world.next_event(TIDES)).collect();
    assert!(broker.numbers().ends_with(&again));
    assert_eq!(broker.numbers().iter().filter(|number| **number == 10).count(), 2);
}

#[tokio::test(start_paused = true)]
async fn new_mail_sink_leaves_old_events_out_but_misses_none_later() {
    let (world, mail) = (World::new(), Endpoint::new());
    let sinks = || mail.as_mail(Start::Recent(seconds(3_600)));
    world.hold(TIDES);
    world.jump_to(world.now().plus_minutes(120));
    let (_, recent) = world.hold(TIDES);
    let relay = world.relay(sinks(), None);
    until("a mail", || !mail.delivered().is_empty()).await;
    relay.stop().await;
    let (_, while_stopped) = world.hold(TIDES);
    world.jump_to(world.now().plus_minutes(600));
    let _relay = world.relay(sinks(), None);
    until("the next mail", || mail.delivered().len() > 1).await;
    assert_eq!(mail.delivered(), [recent, while_stopped].into());
}
