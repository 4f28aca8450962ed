//! Writes what a relay would record, so that tests of the HTTP API have progress and attempts to read.

use std::time::Duration;

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, EventPosition, Query};
use rotunda_booking::relay::{
    Attempt, AttemptResult, Checkpoint, DisabledReason, FeedEvent, RelayAnswer, RelayCommand, RelayQuery, SinkId,
    Subscription, SubscriptionChange, Undelivered,
};
use rotunda_booking::time::Timestamp;
use rotunda_front::backend::Backend;
use tokio::time::Instant;

use crate::test_router::TestRouter;

/// The first venue, `lisbon-tides`.
const VENUE: VenueNo = VenueNo(1);

fn deadline() -> Instant {
    Instant::now() + Duration::from_secs(60)
}

async fn query(router: &TestRouter, query: RelayQuery) -> RelayAnswer {
    let query = Query::Relay { venue: VENUE, query };
    match router.cluster.query(&query, None, deadline()).await.unwrap().answer {
        Answer::Relay(answer) => *answer,
        other => panic!("{other:?}"),
    }
}

async fn submit(router: &TestRouter, venue: VenueNo, command: RelayCommand) {
    let command = Command {
        key: None,
        fingerprint: 0,
        venue,
        actor: None,
        operation: Operation::Relay(Box::new(command)),
    };
    let outcome = router.cluster.submit(&command, deadline()).await.unwrap().reply.outcome;
    assert!(matches!(outcome, Outcome::Relay(_)), "{outcome:?}");
}

/// The stored subscription.
pub(crate) async fn subscription(router: &TestRouter, id: &str) -> Subscription {
    let RelayAnswer::Subscriptions(all) = query(router, RelayQuery::Subscriptions).await else {
        panic!("no subscriptions");
    };
    all.into_iter().find(|known| known.id.to_string() == id).unwrap()
}

/// Handles the sink's first three events at the first venue: one is delivered, one waits for a retry, one is parked.
pub(crate) async fn deliver(router: &TestRouter, name: &str) {
    let sink = SinkId::parse(name).unwrap();
    let start = match sink {
        SinkId::Webhook(_) => subscription(router, name).await.start_at(VENUE),
        SinkId::Mail | SinkId::Broker(_) => EventPosition::default(),
    };
    let feed = RelayQuery::Feed {
        after: start,
        kinds: Vec::new(),
        limit: 3,
    };
    let RelayAnswer::Feed(feed) = query(router, feed).await else {
        panic!("no feed");
    };
    let [delivered, waiting, parked] = &feed.events[..] else {
        panic!("fewer than three events: {feed:?}");
    };
    let now = router.cluster.now();
    let attempt = |event: &FeedEvent, result, status, detail: &str| Attempt {
        number: event.view.number,
        kind: event.view.kind,
        booking: event.view.booking.clone(),
        at: Timestamp(now.0 + 1_000 * event.view.number as i64),
        millis: 12,
        result,
        status,
        detail: detail.to_owned(),
    };
    let undelivered = |event: &FeedEvent, attempts, due| Undelivered {
        before: event.before(),
        subject: event.view.number,
        attempts,
        due,
        was_unreachable: false,
    };
    let checkpoint = Checkpoint {
        lease: 1,
        serial: 1,
        position: parked.view.end,
        undelivered: Some(vec![
            undelivered(waiting, 2, Some(now.plus_minutes(5))),
            undelivered(parked, 10, None),
        ]),
        attempts: vec![
            attempt(delivered, AttemptResult::Delivered, Some(200), ""),
            attempt(waiting, AttemptResult::Failed, None, "no response in time"),
            attempt(parked, AttemptResult::Parked, Some(500), "the receiver failed"),
        ],
        dropped: 0,
        last_success: Some(now),
        failing_since: Some(now),
        releases: false,
    };
    let lease = RelayCommand::Lease {
        sink: sink.clone(),
        lease: 1,
        relay: "relay-1".to_owned(),
        seen: 0,
        start,
    };
    submit(router, VENUE, lease).await;
    submit(router, VENUE, RelayCommand::Checkpoint { sink, checkpoint }).await;
}

/// Disables a subscription, as after a 410.
pub(crate) async fn disable(router: &TestRouter, id: &str) {
    let Subscription { id, revision, .. } = subscription(router, id).await;
    let change = SubscriptionChange::Disable {
        reason: DisabledReason::Gone,
        revision,
    };
    submit(
        router,
        id.home,
        RelayCommand::ChangeSubscription { seq: id.seq, change },
    )
    .await;
}
