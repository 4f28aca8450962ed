//! What follows from the failures of a receiver that takes single events.

use std::sync::Arc;

use rotunda_booking::query::EventKind;
use rotunda_booking::relay::{
    AttemptResult, DisabledReason, MAX_PARKED, MAX_WAITING, Progress, RelayCommand, SinkId, SubscriptionChange,
    SubscriptionId,
};
use rotunda_outbox::{Delivery, Failure, FailureKind, Start, WEBHOOK_RETRIES};
use tokio::time::sleep;

use crate::receivers::{Endpoint, OK, fails, internet};
use crate::world::{AZULEJO, Relay, TIDES, World, seconds, until};

/// A subscription and its receiver.
struct Story {
    world: Arc<World>,
    endpoint: Arc<Endpoint>,
    id: SubscriptionId,
    sink: SinkId,
}

impl Story {
    fn new() -> Self {
        let world = World::new();
        let id = world.subscribe("accounting");
        Self {
            world,
            endpoint: Endpoint::new(),
            id,
            sink: SinkId::Webhook(id),
        }
    }

    fn relay(&self) -> Relay {
        self.world.relay(Vec::new(), internet([("accounting", &self.endpoint)]))
    }

    /// Waits until the relay has nothing left to do for now.
    async fn at_rest(&self) -> Progress {
        sleep(seconds(1)).await;
        let progress = || self.world.state(TIDES, &self.sink).unwrap().progress;
        until("the lease is released", || progress().lease.is_none()).await;
        progress()
    }

    fn edit(&self, kinds: Option<Vec<EventKind>>, enabled: Option<bool>) {
        let change = SubscriptionChange::Edit {
            url: None,
            description: None,
            kinds,
            notify: None,
            enabled,
        };
        self.world.relay_command(
            TIDES,
            RelayCommand::ChangeSubscription {
                seq: self.id.seq,
                change,
            },
        );
    }

    fn replay(&self) {
        self.world.relay_command(
            TIDES,
            RelayCommand::Rewind {
                sink: self.sink.clone(),
                to: None,
                start: None,
            },
        );
    }
}

#[tokio::test(start_paused = true)]
async fn failing_event_follows_the_schedule_across_relays_and_delays_only_its_booking() {
    let story = Story::new();
    let Story { world, endpoint, .. } = &story;
    let (booking, held) = world.hold(TIDES);
    let (_, other) = world.hold(TIDES);
    let released = world.release(booking);
    endpoint.respond(move |number| if number == held { fails(FailureKind::Error) } else { OK });
    let mut relay = story.relay();
    for (failures, pause) in (2..).zip(&WEBHOOK_RETRIES[1..]) {
        let progress = story.at_rest().await;
        assert_eq!((endpoint.calls_for(held).len(), progress.waiting), (failures, 2));
        assert_eq!(endpoint.delivered(), [other].into());
        let attempt = world.state(TIDES, &story.sink).unwrap().attempts.pop().unwrap();
        let waits = (progress.next_retry.unwrap().0 - attempt.at.0) as f64 / pause.as_millis() as f64;
        assert!(
            (1.0..1.21).contains(&waits),
            "{waits} times the pause after {failures} failures"
        );
        drop(relay);
        relay = story.relay();
        world.jump_to(progress.next_retry.unwrap());
    }
    let progress = story.at_rest().await;
    assert_eq!(
        (progress.waiting, progress.parked, endpoint.calls_for(held).len()),
        (0, 1, 10)
    );
    assert_eq!(endpoint.delivered(), [other, released].into());
    assert!(
        endpoint
            .calls_for(held)
            .iter()
            .all(|call| call.id == format!("museums:lisbon-tides:{held}"))
    );

    endpoint.respond(|_| OK);
    story.replay();
    assert_eq!(story.at_rest().await.parked, 0);
    assert_eq!(
        (endpoint.calls_for(held).len(), endpoint.calls_for(other).len()),
        (11, 1)
    );
}

#[tokio::test(start_paused = true)]
async fn event_that_waits_for_its_booking_keeps_no_relay_busy() {
    let story = Story::new();
    story.endpoint.respond(|_| fails(FailureKind::Error));
    story.world.release(story.world.hold(TIDES).0);
    let _relay = story.relay();
    story.at_rest().await;
    let entries = story.world.entries(TIDES);
    sleep(seconds(60)).await;
    assert_eq!(story.world.entries(TIDES), entries);
}

#[tokio::test(start_paused = true)]
async fn receiver_that_restarts_gets_everything_within_seconds() {
    for kind in [FailureKind::Unreachable, FailureKind::Overloaded] {
        let story = Story::new();
        let _relay = story.relay();
        story.endpoint.respond(move |_| fails(kind));
        (0..MAX_WAITING * 2).for_each(|_| _ = story.world.hold(TIDES));
        sleep(seconds(70)).await;
        assert!(
            story.endpoint.calls.lock().len() < 100,
            "the breaker spares the receiver"
        );
        story.endpoint.respond(|_| OK);
        let took = until("all events", || story.endpoint.delivered().len() == MAX_WAITING * 2).await;
        assert!(took < seconds(20), "{kind:?}: {took:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn retry_after_pauses_the_whole_subscription() {
    let story = Story::new();
    let Story { world, endpoint, .. } = &story;
    let _relays = [story.relay(), story.relay()];
    let (_, first) = world.hold(TIDES);
    let (kind, retry_after) = (FailureKind::Overloaded, Some(seconds(90)));
    endpoint.respond(move |_| {
        Delivery::Failed(Failure {
            kind,
            status: Some(429),
            retry_after,
            detail: String::new(),
        })
    });
    until("an attempt", || !endpoint.calls_for(first).is_empty()).await;
    endpoint.respond(|_| OK);
    sleep(seconds(1)).await;
    world.hold(TIDES);
    until("both events", || endpoint.delivered().len() == 2).await;
    let calls = endpoint.calls.lock();
    assert!(calls[1].at - calls[0].at >= seconds(90));
}

#[tokio::test(start_paused = true)]
async fn silent_receiver_has_64_requests_and_delays_no_other() {
    let (world, silent, healthy) = (World::new(), Endpoint::with_delay(seconds(15)), Endpoint::new());
    silent.respond(|_| fails(FailureKind::Error));
    world.subscribe("silent");
    world.subscribe("healthy");
    let _relay = world.relay(Vec::new(), internet([("silent", &silent), ("healthy", &healthy)]));
    (0..200).for_each(|_| _ = (world.hold(TIDES), world.hold(AZULEJO)));
    assert!(until("all events", || healthy.calls.lock().len() == 400).await < seconds(1));
    sleep(seconds(10)).await;
    assert_eq!(silent.calls.lock().len(), 64);
}

#[tokio::test(start_paused = true)]
async fn attempt_under_way_at_a_crash_is_repeated() {
    let (world, slow, next) = (World::new(), Endpoint::with_delay(seconds(14)), Endpoint::new());
    world.subscribe("accounting");
    let (_, number) = world.hold(TIDES);
    let dying = world.relay(Vec::new(), internet([("accounting", &slow)]));
    sleep(seconds(5)).await;
    drop(dying);
    let _successor = world.relay(Vec::new(), internet([("accounting", &next)]));
    until("the event", || next.delivered().contains(&number)).await;
    assert_eq!(slow.calls_for(number)[0].id, next.calls_for(number)[0].id);
}

#[tokio::test(start_paused = true)]
async fn gone_disables_and_the_events_wait_for_enabling() {
    let story = Story::new();
    let Story {
        world, endpoint, id, ..
    } = &story;
    let _relay = story.relay();
    endpoint.respond(|_| fails(FailureKind::Gone));
    let (_, first) = world.hold(TIDES);
    until("it is disabled", || {
        world.subscription(*id).disabled == Some(DisabledReason::Gone)
    })
    .await;
    endpoint.respond(|_| OK);
    let (_, last) = world.hold(TIDES);
    sleep(seconds(30)).await;
    assert_eq!(endpoint.calls.lock().len(), 1);
    story.edit(None, Some(true));
    // The event between them says that the subscription was disabled.
    until("all events", || endpoint.delivered() == (first..=last).collect()).await;
}

#[tokio::test(start_paused = true)]
async fn five_days_without_a_success_at_any_venue_disable() {
    let story = Story::new();
    let Story {
        world, endpoint, id, ..
    } = &story;
    let _relay = story.relay();
    let pass_a_day = async || {
        world.jump_to(world.now().plus_minutes(24 * 60 + 1));
        world.hold(TIDES);
        story.at_rest().await;
        world.subscription(*id).disabled
    };
    endpoint.respond(|_| fails(FailureKind::Error));
    for _ in 0..4 {
        assert_eq!(pass_a_day().await, None);
    }
    endpoint.respond(|_| OK);
    world.hold(AZULEJO);
    until("a success", || {
        endpoint.calls.lock().iter().any(|call| call.is_delivered)
    })
    .await;
    endpoint.respond(|_| fails(FailureKind::Error));
    for _ in 0..4 {
        assert_eq!(pass_a_day().await, None);
    }
    assert_eq!(pass_a_day().await, Some(DisabledReason::Failing));
    story.edit(None, Some(true));
    assert_eq!(pass_a_day().await, None, "the five days begin again");
}

#[tokio::test(start_paused = true)]
async fn waiting_event_of_a_kind_that_is_no_longer_wanted_is_dropped() {
    let story = Story::new();
    let Story { world, endpoint, .. } = &story;
    let _relay = story.relay();
    let (booking, held) = world.hold(TIDES);
    let released = world.release(booking);
    endpoint.respond(move |number| if number == held { fails(FailureKind::Error) } else { OK });
    story.at_rest().await;
    story.edit(Some(vec![EventKind::Released]), None);
    sleep(seconds(1)).await;
    story.replay();
    assert_eq!(story.at_rest().await.waiting, 0);
    assert_eq!(
        (endpoint.delivered(), endpoint.calls_for(held).len()),
        ([released].into(), 2)
    );
}

#[tokio::test(start_paused = true)]
async fn deleted_subscription_gets_nothing_and_leaves_no_rows() {
    let story = Story::new();
    let Story {
        world,
        endpoint,
        id,
        sink,
    } = &story;
    let _relays = [story.relay(), story.relay()];
    world.hold(AZULEJO);
    until("an event", || endpoint.calls.lock().len() == 1).await;
    world.relay_command(TIDES, RelayCommand::Unsubscribe { seq: id.seq });
    sleep(seconds(1)).await;
    world.hold(AZULEJO);
    until("the progress is deleted", || world.state(AZULEJO, sink).is_none()).await;
    sleep(seconds(5)).await;
    assert_eq!((endpoint.calls.lock().len(), world.state(AZULEJO, sink)), (1, None));
}

#[tokio::test(start_paused = true)]
async fn outage_of_the_mail_server_costs_no_retries() {
    let (world, server) = (World::new(), Endpoint::new());
    let _relay = world.relay(server.as_mail(Start::Beginning), None);
    server.respond(|_| fails(FailureKind::Outage));
    (0..50).for_each(|_| _ = world.hold(TIDES));
    let last = world.next_event(TIDES) - 1;
    sleep(seconds(600)).await;
    let progress = world.state(TIDES, &SinkId::Mail).unwrap().progress;
    assert_eq!((progress.position.next, progress.waiting, progress.parked), (1, 0, 0));
    assert!(progress.failing_since.is_some());
    // Orders without an address must not use up the breaker's tests.
    server.respond(move |number| if number == last { OK } else { Delivery::Skipped });
    assert!(until("the mail", || server.delivered().contains(&last)).await < seconds(17));
}

#[tokio::test(start_paused = true)]
async fn rejected_mail_is_parked_within_the_limit_and_is_no_failure_of_the_server() {
    let (world, server) = (World::new(), Endpoint::new());
    let _relay = world.relay(server.as_mail(Start::Beginning), None);
    let first = world.next_event(TIDES);
    server.respond(move |number| {
        if number < first {
            OK
        } else {
            fails(FailureKind::Rejected)
        }
    });
    (0..MAX_PARKED + 5).for_each(|_| _ = world.hold(TIDES));
    sleep(seconds(10)).await;
    let state = world.state(TIDES, &SinkId::Mail).unwrap();
    let Progress {
        parked,
        dropped,
        waiting,
        failing_since,
        ..
    } = state.progress;
    assert_eq!(
        (parked as usize, dropped, waiting, failing_since),
        (MAX_PARKED, 5, 0, None)
    );
    assert_eq!(state.undelivered[0].before.next, first + 5);
    assert_eq!(state.attempts.last().unwrap().result, AttemptResult::Parked);
}
