//! Tests of idempotency keys: stored responses, misused keys, and errors that are not stored:
//! <https://docs.stripe.com/api/idempotent_requests>.

use serde_json::json;

use crate::support::{DAY, Provider, SECOND, SESSION};

const SESSIONS: &str = "/v1/checkout/sessions";

#[tokio::test]
async fn a_key_repeats_its_answer() {
    let provider = Provider::start().await;
    let first = provider.post_under("one", SESSIONS, SESSION).await.unwrap();
    assert!(!first.headers.contains_key("idempotent-replayed"));
    // The order of parameters does not matter.
    let (mode, rest) = SESSION.split_once('&').unwrap();
    let again = provider.post_under("one", SESSIONS, &format!("{rest}&{mode}")).await;
    let again = again.unwrap();
    assert_eq!(again.text, first.text);
    assert_eq!(again.headers["idempotent-replayed"], "true");
    assert_eq!(again.headers["original-request"], first.headers["request-id"]);
    assert_ne!(again.headers["request-id"], first.headers["request-id"]);
    assert_eq!(provider.get(SESSIONS).await.ok()["data"].as_array().unwrap().len(), 1);

    provider.advance(DAY);
    let new = provider.post_under("one", SESSIONS, SESSION).await.unwrap();
    assert_ne!(new.ok()["id"], first.ok()["id"], "keys are forgotten after a day");
}

#[tokio::test]
async fn a_key_belongs_to_one_request() {
    let provider = Provider::start().await;
    provider.post_under("one", SESSIONS, SESSION).await.unwrap().ok();
    for (path, form, part) in [
        (SESSIONS, format!("{SESSION}&metadata[order]=2"), "same parameters"),
        ("/v1/refunds", String::new(), "same endpoint"),
    ] {
        let (status, error) = provider.post_under("one", path, &form).await.unwrap().refused();
        assert_eq!((status, &error["type"]), (400, &json!("idempotency_error")));
        assert!(error["message"].as_str().unwrap().contains(part), "{error}");
    }
}

#[tokio::test]
async fn a_500_is_stored_whether_or_not_it_had_an_effect() {
    let provider = Provider::start().await;
    for (fault, sessions) in [("error_before_effect", 0), ("error_after_effect", 1)] {
        provider.order(json!([{ "fault": fault, "times": 1 }])).await;
        for attempt in 0..2 {
            let answer = provider.post_under(fault, SESSIONS, SESSION).await.unwrap();
            assert_eq!(answer.refused().0, 500);
            assert_eq!(answer.headers.contains_key("idempotent-replayed"), attempt == 1);
        }
        let found = provider.get(SESSIONS).await.ok();
        assert_eq!(found["data"].as_array().unwrap().len(), sessions, "{fault}");
    }
}

#[tokio::test]
async fn a_refusal_is_stored_but_a_wrong_parameter_is_not() {
    let provider = Provider::start().await;
    let session = provider.session("").await;
    let path = format!("{SESSIONS}/{}/expire", session["id"].as_str().unwrap());
    provider.post(&path, "").await.ok();
    provider.post_under("expire", &path, "").await.unwrap().refused();
    let again = provider.post_under("expire", &path, "").await.unwrap();
    assert_eq!(again.headers["idempotent-replayed"], "true");

    let wrong = provider.post_under("new", SESSIONS, "mode=payment").await.unwrap();
    assert_eq!(wrong.refused().1["code"], "parameter_missing");
    provider.post_under("new", SESSIONS, SESSION).await.unwrap().ok();
}

#[tokio::test]
async fn a_key_in_use_is_refused_until_the_request_ends() {
    let provider = Provider::start().await;
    provider
        .order(json!([{ "fault": "slow_before_effect", "delay_ms": 5000, "times": 1 }]))
        .await;
    let first = provider.post_under("one", SESSIONS, SESSION);
    let then = async {
        provider.wait_for_fault().await;
        let (status, error) = provider.post_under("one", SESSIONS, SESSION).await.unwrap().refused();
        assert_eq!(status, 409);
        assert_eq!(error["code"], "idempotency_key_in_use");
        let sessions = provider.get(SESSIONS).await.ok();
        assert_eq!(sessions["data"], json!([]), "the effect comes at the end");
        provider.advance(5 * SECOND);
    };
    let (first, ()) = tokio::join!(first, then);
    let again = provider.post_under("one", SESSIONS, SESSION).await.unwrap();
    assert_eq!(again.ok(), first.unwrap().ok());
}

#[tokio::test]
async fn a_rate_limited_response_is_not_stored_under_the_key() {
    let provider = Provider::start_with(|settings| settings.requests_per_second_and_endpoint = Some(2), None).await;
    for key in ["one", "two"] {
        provider.post_under(key, SESSIONS, SESSION).await.unwrap().ok();
    }
    let limited = provider.post_under("three", SESSIONS, SESSION).await.unwrap();
    let (status, error) = limited.refused();
    assert_eq!((status, &error["code"]), (429, &json!("rate_limit")));
    assert_eq!(limited.headers["stripe-rate-limited-reason"], "endpoint-rate");
    provider.get(SESSIONS).await.ok();
    provider.advance(SECOND / 2);
    let later = provider.post_under("three", SESSIONS, SESSION).await.unwrap();
    assert!(!later.headers.contains_key("idempotent-replayed"));
    later.ok();
    // The quota is used up again.
    assert_eq!(provider.post(SESSIONS, SESSION).await.status, 429);
}
