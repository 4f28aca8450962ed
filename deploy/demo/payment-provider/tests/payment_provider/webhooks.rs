//! Tests of webhooks that are delivered, retried, late, repeated, reordered and dropped. The receiver verifies each
//! signature.

use std::sync::atomic::Ordering;
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::{DAY, MANUAL_CARDS, Provider, Receiver, SECOND, wait_for};

const HOUR: u64 = DAY / 24;

async fn start() -> (Provider, Receiver) {
    let receiver = Receiver::start().await;
    let provider = Provider::start_with(|settings| settings.webhooks = vec![receiver.endpoint()], None).await;
    (provider, receiver)
}

#[tokio::test]
async fn a_payment_sends_its_events() {
    let (provider, mut receiver) = start().await;
    let id = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
    let mut types = receiver.types(2).await;
    // Two webhooks may overtake each other on their way.
    types.sort();
    assert_eq!(
        types,
        ["checkout.session.completed", "payment_intent.amount_capturable_updated"]
    );
    let capture = format!("/v1/payment_intents/{id}/capture");
    provider.post_under("capture", &capture, "").await.unwrap().ok();
    let event = receiver.next().await.1;
    assert_eq!(event["type"], "payment_intent.succeeded");
    assert_eq!(event["data"]["object"]["id"], id);
    assert_eq!(event["request"]["idempotency_key"], "capture");
    let read = provider
        .get(&format!("/v1/events/{}", event["id"].as_str().unwrap()))
        .await
        .ok();
    assert_eq!(read["data"], event["data"]);
}

#[tokio::test]
async fn a_webhook_is_retried_until_the_receiver_accepts_it() {
    let (provider, mut receiver) = start().await;
    receiver.status.store(503, Ordering::SeqCst);
    let session = provider.session("").await;
    let path = format!("/v1/checkout/sessions/{}/expire", session["id"].as_str().unwrap());
    provider.post(&path, "").await.ok();
    let (signature, event) = receiver.next().await;
    let (next_signature, same) = retried(&provider, &mut receiver).await;
    assert_eq!(same["id"], event["id"]);
    assert_ne!(next_signature, signature, "each attempt has its own signature");
    receiver.status.store(200, Ordering::SeqCst);
    assert_eq!(retried(&provider, &mut receiver).await.1["id"], event["id"]);
    wait_for(async || (pending(&provider).await == 0).then_some(())).await;
    provider.advance(DAY);
    provider.session("").await;
    assert!(receiver.is_empty());
}

#[tokio::test]
async fn a_webhook_is_given_up_after_three_days() {
    let (provider, mut receiver) = start().await;
    receiver.status.store(500, Ordering::SeqCst);
    let begin = provider.now();
    provider.captured().await;
    let mut attempts = 0;
    while pending(&provider).await > 0 {
        provider.advance(HOUR);
        tokio::time::sleep(Duration::from_millis(2)).await;
        while !receiver.is_empty() {
            receiver.next().await;
            attempts += 1;
        }
        // Once more than three days have passed, the next failure is the last.
        assert!(provider.now() < begin + 30 * DAY, "attempts go on");
    }
    assert!(provider.now() >= begin + 3 * DAY - HOUR, "attempts ended early");
    assert!(attempts > 2, "{attempts}");
}

/// Number of undelivered webhooks.
async fn pending(provider: &Provider) -> u64 {
    let events = provider.get("/v1/events").await.ok();
    let events = events["data"].as_array().unwrap().iter();
    events.map(|event| event["pending_webhooks"].as_u64().unwrap()).sum()
}

/// Moves the clock until the next attempt arrives.
async fn retried(provider: &Provider, receiver: &mut Receiver) -> (String, Value) {
    while receiver.is_empty() {
        provider.advance(SECOND);
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    receiver.next().await
}

#[tokio::test]
async fn webhooks_can_be_late_sent_twice_or_dropped() {
    let (provider, mut receiver) = start().await;
    provider
        .order(json!([
            { "fault": "webhook_late", "delay_ms": DAY, "times": 1 },
            { "fault": "webhook_never", "times": 1 },
            { "fault": "webhook_twice", "delay_ms": 5000, "times": 1 },
        ]))
        .await;
    // Of two events, one is sent late and one never.
    provider.captured().await;
    // Of two events, one is sent twice and one normally.
    let second = provider.captured().await;
    let mut types = receiver.types(2).await;
    types.sort();
    assert_eq!(types, ["checkout.session.completed", "payment_intent.succeeded"]);
    provider.advance(5000);
    let again = receiver.next().await.1;
    assert_eq!(again["data"]["object"]["id"], second);
    provider.advance(DAY);
    assert_eq!(receiver.next().await.1["type"], "payment_intent.succeeded");
    assert!(receiver.is_empty());
}

#[tokio::test]
async fn webhooks_overtake_each_other() {
    let (provider, mut receiver) = start().await;
    provider
        .order(json!([{ "fault": "webhook_reordered", "delay_ms": 60_000 }]))
        .await;
    for _ in 0..10 {
        provider.captured().await;
    }
    let mut order = Vec::new();
    while order.len() < 20 {
        provider.advance(500);
        tokio::time::sleep(Duration::from_millis(2)).await;
        while !receiver.is_empty() {
            order.push(receiver.next().await.1["id"].as_str().unwrap().to_owned());
        }
    }
    assert!(
        !order.is_sorted(),
        "ids grow, so a sorted list is the order of creation"
    );
}

#[tokio::test]
async fn only_subscribed_events_are_sent() {
    let mut receiver = Receiver::start().await;
    let mut endpoint = receiver.endpoint();
    endpoint.events = vec!["payment_intent.succeeded".to_owned()];
    let provider = Provider::start_with(|settings| settings.webhooks = vec![endpoint], None).await;
    provider.captured().await;
    provider.captured().await;
    assert_eq!(receiver.types(2).await, ["payment_intent.succeeded"; 2]);
    assert!(receiver.is_empty());
}
