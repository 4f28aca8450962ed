//! Tests of the state file: a killed provider continues with the same state, and other files are not overwritten.

use std::io::Write as _;

use rotunda_payment_provider::{Journal, JournalError, Settings};
use serde_json::json;

use crate::support::{KEY, MANUAL_CARDS, Provider, Receiver, SESSION};

#[tokio::test]
async fn a_killed_provider_continues_with_the_same_state() {
    let folder = tempfile::tempdir().unwrap();
    let state = folder.path().join("state");
    let mut receiver = Receiver::start().await;
    let endpoint = receiver.endpoint();
    let start = async || {
        let endpoint = endpoint.clone();
        Provider::start_with(|settings| settings.webhooks = vec![endpoint], Some(&state)).await
    };
    let provider = start().await;
    let id = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
    receiver.types(2).await;
    provider
        .order(json!([
            { "on": "capture", "fault": "lost_after_effect" },
            { "fault": "webhook_late", "delay_ms": 1000 },
        ]))
        .await;
    let capture = format!("/v1/payment_intents/{id}/capture");
    assert!(provider.post_under("capture", &capture, "").await.is_none());
    provider.kill().await;

    // An incomplete last line, as if the process ended while writing it.
    let mut file = std::fs::OpenOptions::new().append(true).open(&state).unwrap();
    file.write_all(br#"{"put":[{"session""#).unwrap();
    drop(file);

    let provider = start().await;
    let replayed = provider.post_under("capture", &capture, "").await.unwrap();
    assert_eq!(replayed.headers["idempotent-replayed"], "true");
    assert_eq!(replayed.ok()["status"], "succeeded");
    provider.advance(1000);
    assert_eq!(receiver.next().await.1["type"], "payment_intent.succeeded");
    let session = provider.session("").await;
    assert!(session["id"].as_str() > Some("cs_test_0000001"), "ids go on: {session}");
    provider.kill().await;

    let provider = start().await;
    assert_eq!(provider.payment(&id).await["amount_received"], 3800);
}

#[tokio::test]
async fn a_delayed_request_has_no_effect_if_the_provider_ends_first() {
    let folder = tempfile::tempdir().unwrap();
    let state = folder.path().join("state");
    let provider = Provider::start_with(|_| {}, Some(&state)).await;
    provider
        .order(json!([{ "on": "create_session", "fault": "slow_before_effect", "delay_ms": 5000 }]))
        .await;
    let url = provider.url.clone();
    let request = tokio::spawn(async move {
        let headers = format!("Authorization: Bearer {KEY}\r\nIdempotency-Key: one\r\n");
        crate::support::request(&url, "POST", "/v1/checkout/sessions", &headers, SESSION).await
    });
    provider.wait_for_fault().await;
    provider.kill().await;
    assert!(request.await.unwrap().is_none());
    let provider = Provider::start_with(|_| {}, Some(&state)).await;
    assert_eq!(provider.get("/v1/checkout/sessions").await.ok()["data"], json!([]));
    provider
        .post_under("one", "/v1/checkout/sessions", SESSION)
        .await
        .unwrap()
        .ok();
}

#[test]
fn files_in_use_and_other_files_are_refused_and_not_changed() {
    let folder = tempfile::tempdir().unwrap();
    let open = |name: &str| {
        let mut provider = rotunda_payment_provider::Provider::new(Settings::new(KEY));
        Journal::open(&folder.path().join(name), &mut provider)
    };
    let first = open("state").unwrap();
    assert!(matches!(open("state"), Err(JournalError::InUse(_))));
    drop(first);
    open("state").unwrap();

    for text in [
        "my notes",
        "my notes\nof today\n",
        "{\"rotunda_payment_provider\":1}\n{}x\n",
    ] {
        std::fs::write(folder.path().join("notes"), text).unwrap();
        assert!(matches!(open("notes"), Err(JournalError::Broken { .. })), "{text}");
        assert_eq!(std::fs::read_to_string(folder.path().join("notes")).unwrap(), text);
    }
    let error = open("no/folder").unwrap_err().to_string();
    assert!(error.contains("--state"), "{error}");
}
