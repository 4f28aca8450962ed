//! Tests of injected faults: lost and late responses, random draws, and invalid orders for faults.

use serde_json::json;

use crate::support::{Provider, SESSION, wait_for};

const SESSIONS: &str = "/v1/checkout/sessions";

#[tokio::test]
async fn an_answer_is_lost_before_or_after_the_effect() {
    let provider = Provider::start().await;
    for (fault, replayed) in [("lost_before_effect", false), ("lost_after_effect", true)] {
        provider
            .order(json!([{ "on": "create_session", "fault": fault, "times": 1 }]))
            .await;
        assert!(provider.post_under(fault, SESSIONS, SESSION).await.is_none());
        let count = provider.get(SESSIONS).await.ok()["data"].as_array().unwrap().len();
        let retry = provider.post_under(fault, SESSIONS, SESSION).await.unwrap();
        assert_eq!(retry.headers.contains_key("idempotent-replayed"), replayed, "{fault}");
        let after = provider.get(SESSIONS).await.ok()["data"].as_array().unwrap().len();
        assert_eq!(after, count + usize::from(!replayed));
    }
}

#[tokio::test]
async fn a_replayed_response_can_be_lost_too() {
    let provider = Provider::start().await;
    let first = provider.post_under("one", SESSIONS, SESSION).await.unwrap().ok();
    provider
        .order(json!([{ "fault": "lost_after_effect", "times": 1 }]))
        .await;
    assert!(provider.post_under("one", SESSIONS, SESSION).await.is_none());
    assert_eq!(provider.post_under("one", SESSIONS, SESSION).await.unwrap().ok(), first);
}

#[tokio::test]
async fn a_slow_answer_comes_long_after_its_effect() {
    let provider = Provider::start().await;
    provider
        .order(json!([{ "on": "create_session", "fault": "slow_after_effect", "delay_ms": 9000 }]))
        .await;
    let slow = provider.post(SESSIONS, SESSION);
    let look = async {
        wait_for(async || {
            let sessions = provider.get(SESSIONS).await.ok();
            sessions["data"].get(0).cloned()
        })
        .await;
        provider.advance(9000);
    };
    let (answer, ()) = tokio::join!(slow, look);
    answer.ok();
}

#[tokio::test]
async fn a_slow_request_goes_on_without_its_client() {
    let provider = Provider::start().await;
    provider
        .order(json!([{ "on": "create_session", "fault": "slow_before_effect", "delay_ms": 5000, "times": 1 }]))
        .await;
    {
        let given_up = provider.post_under("one", SESSIONS, SESSION);
        // The client hangs up as soon as the request runs.
        tokio::select! {
            _ = given_up => panic!("the answer came before its time"),
            () = provider.wait_for_fault() => {}
        }
    }
    provider.advance(5000);
    let done = wait_for(async || {
        let answer = provider.post_under("one", SESSIONS, SESSION).await.unwrap();
        (answer.status != 409).then_some(answer)
    });
    assert_eq!(done.await.headers["idempotent-replayed"], "true");
}

#[tokio::test]
async fn faults_are_drawn_from_the_seed() {
    let mut draws = Vec::new();
    for seed in [7, 7, 8] {
        let provider = Provider::start_with(|settings| settings.seed = seed, None).await;
        provider
            .order(json!([{ "fault": "error_before_effect", "chance": 50 }]))
            .await;
        let mut drawn = Vec::new();
        for _ in 0..40 {
            drawn.push(provider.get("/v1/account").await.status);
        }
        draws.push(drawn);
    }
    assert_eq!(draws[0], draws[1]);
    assert_ne!(draws[0], draws[2]);
    assert!(draws[0].contains(&200) && draws[0].contains(&500));
}

#[tokio::test]
async fn an_invalid_order_for_faults_is_refused_with_a_remedy() {
    let provider = Provider::start().await;
    for (order, part) in [
        (json!([{ "fault": "lost" }]), "lost_after_effect"),
        (json!([{ "fault": "rate_limited", "chance": 101 }]), "percent"),
        (json!([{ "fault": "webhook_late", "delay_ms": u64::MAX }]), "a year"),
        (json!([{ "fault": "webhook_late", "on": "capture" }]), "Leave `on` out"),
    ] {
        let answer = provider.demo("/demo/faults", json!({ "faults": order })).await;
        let (status, error) = answer.refused();
        assert_eq!(status, 400);
        assert!(error.as_str().unwrap().contains(part), "{error}");
    }
}
