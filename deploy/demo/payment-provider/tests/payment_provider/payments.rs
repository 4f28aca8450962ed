//! Tests of sessions and payments: manual and immediate capture, declines, expiry and invalid requests.

use serde_json::{Value, json};

use crate::support::{DAY, MANUAL_CARDS, Provider, SECOND, SESSION, request};

#[tokio::test]
async fn cards_wait_for_a_capture_and_ideal_does_not() {
    let provider = Provider::start().await;
    let session = provider
        .session(&format!("{MANUAL_CARDS}&payment_intent_data[metadata][order]=7"))
        .await;
    assert_eq!(session["payment_method_types"], json!(["card", "ideal", "bancontact"]));
    assert_eq!(session["payment_intent"], Value::Null, "made when the buyer confirms");
    let id = provider.pay(&session, "ok").await;
    let payment = provider.payment(&id).await;
    assert_eq!(payment["status"], "requires_capture");
    assert_eq!(payment["amount_capturable"], 3800);
    assert_eq!(payment["metadata"]["order"], "7");
    let path = format!("/v1/checkout/sessions/{}", session["id"].as_str().unwrap());
    let authorised = provider.get(&path).await.ok();
    assert_eq!(
        (
            &authorised["status"],
            &authorised["payment_status"],
            &authorised["payment_intent"]
        ),
        (&json!("complete"), &json!("unpaid"), &json!(id))
    );
    let captured = provider
        .post(&format!("/v1/payment_intents/{id}/capture"), "")
        .await
        .ok();
    assert_eq!(
        (&captured["status"], &captured["amount_received"]),
        (&json!("succeeded"), &json!(3800))
    );
    assert_eq!(provider.get(&path).await.ok()["payment_status"], "paid");

    let session = provider.session(MANUAL_CARDS).await;
    let id = provider.pay(&session, "ideal").await;
    assert_eq!(provider.payment(&id).await["status"], "succeeded");
}

#[tokio::test]
async fn manual_capture_of_the_whole_session_leaves_only_cards() {
    let provider = Provider::start().await;
    let session = provider.session("&payment_intent_data[capture_method]=manual").await;
    assert_eq!(session["payment_method_types"], json!(["card"]));
    let pay = json!({ "redirect_url": session["url"], "card": "ideal" });
    assert_eq!(provider.demo("/demo/pay", pay).await.refused().0, 409);

    // Manual capture of cards alone came with a later API version than the one requested here.
    let headers = "Authorization: Bearer sk_test_made_up\r\nStripe-Version: 2025-08-27.basil\r\n";
    let form = format!("{SESSION}{MANUAL_CARDS}");
    let old = request(&provider.url, "POST", "/v1/checkout/sessions", headers, &form).await;
    assert_eq!(old.unwrap().refused().1["code"], "parameter_unknown");
}

#[tokio::test]
async fn a_payment_can_be_captured_in_part_but_only_once() {
    let provider = Provider::start().await;
    let id = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
    let path = format!("/v1/payment_intents/{id}/capture");
    assert_eq!(
        provider.post(&path, "amount_to_capture=3801").await.refused().1["code"],
        "amount_too_large"
    );
    let captured = provider.post(&path, "amount_to_capture=1900").await.ok();
    assert_eq!(captured["amount_received"], 1900);
    let (status, error) = provider.post(&path, "").await.refused();
    assert_eq!(
        (status, &error["code"]),
        (400, &json!("payment_intent_unexpected_state"))
    );
    assert_eq!(error["payment_intent"]["status"], "succeeded");
}

#[tokio::test]
async fn an_authorisation_is_cancelled_or_ends_after_a_week() {
    let provider = Provider::start().await;
    let first = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
    let cancel = format!("/v1/payment_intents/{first}/cancel");
    let canceled = provider.post(&cancel, "cancellation_reason=abandoned").await.ok();
    assert_eq!(
        (&canceled["status"], &canceled["cancellation_reason"]),
        (&json!("canceled"), &json!("abandoned"))
    );
    provider.post(&cancel, "").await.refused();

    let second = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
    let path = "/v1/checkout/sessions?limit=1&expand[]=data.payment_intent.latest_charge";
    let session = provider.get(path).await.ok()["data"][0].clone();
    let charge = session["payment_intent"]["latest_charge"].clone();
    let path = format!("/v1/payment_intents/{second}?expand[]=latest_charge");
    assert_eq!(provider.get(&path).await.ok()["latest_charge"], charge);
    let until = charge["payment_method_details"]["card"]["capture_before"]
        .as_u64()
        .unwrap();
    assert_eq!(until * 1000, provider.now() + 7 * DAY);
    provider.advance(7 * DAY - 1);
    assert_eq!(provider.payment(&second).await["status"], "requires_capture");
    provider.advance(1);
    let late = provider
        .post(&format!("/v1/payment_intents/{second}/capture"), "")
        .await;
    assert_eq!(late.refused().1["payment_intent"]["status"], "canceled");
}

#[tokio::test]
async fn a_declined_card_leaves_the_session_open() {
    let provider = Provider::start().await;
    let session = provider.session("").await;
    let id = provider.pay(&session, "declined").await;
    let payment = provider.payment(&id).await;
    assert_eq!(payment["status"], "requires_payment_method");
    assert_eq!(payment["last_payment_error"]["code"], "card_declined");
    // The API refuses to cancel this payment: only the expiry of its session cancels it.
    let cancel = provider.post(&format!("/v1/payment_intents/{id}/cancel"), "").await;
    assert_eq!(cancel.refused().0, 400);
    assert_eq!(provider.pay(&session, "three_d_secure_refused").await, id);
    assert_eq!(
        provider.pay(&session, "three_d_secure").await,
        id,
        "one payment for all attempts"
    );
    assert_eq!(provider.payment(&id).await["status"], "succeeded");
}

#[tokio::test]
async fn an_expired_session_takes_no_money() {
    let provider = Provider::start().await;
    let by_hand = provider.session("").await;
    let id = provider.pay(&by_hand, "declined").await;
    let path = format!("/v1/checkout/sessions/{}/expire", by_hand["id"].as_str().unwrap());
    let expired = provider.post(&path, "").await.ok();
    assert_eq!((&expired["status"], &expired["url"]), (&json!("expired"), &Value::Null));
    assert_eq!(provider.payment(&id).await["status"], "canceled");
    let message = provider.post(&path, "").await.refused().1["message"].clone();
    assert!(message.as_str().unwrap().contains("status of `expired`"), "{message}");

    let at = provider.now() / 1000 + 1800;
    let by_itself = provider.session(&format!("&expires_at={at}")).await;
    provider.advance(1800 * SECOND);
    for session in [by_hand, by_itself] {
        let pay = json!({ "redirect_url": session["url"], "card": "ok" });
        let (status, error) = provider.demo("/demo/pay", pay).await.refused();
        assert_eq!(status, 409);
        assert!(error.as_str().unwrap().contains("expired"), "{error}");
    }
}

#[tokio::test]
async fn an_invalid_session_is_refused_and_the_parameter_is_named() {
    let provider = Provider::start().await;
    let soon = format!("&expires_at={}", provider.now() / 1000 + 1799);
    let late = format!("&expires_at={}", provider.now() / 1000 + 86_401);
    for (change, param, code) in [
        (soon.as_str(), "expires_at", Value::Null),
        (late.as_str(), "expires_at", Value::Null),
        ("&sucess_url=x", "sucess_url", json!("parameter_unknown")),
        ("&metadata[a]=1&metadata[a]=2", "metadata[a]", Value::Null),
        ("&expand[]=customer", "expand", Value::Null),
        (
            "&line_items[1][quantity]=1&line_items[1][price_data][currency]=usd&\
             line_items[1][price_data][unit_amount]=1&line_items[1][price_data][product_data][name]=x",
            "line_items",
            Value::Null,
        ),
        ("&line_items[1][price]=price_1", "line_items[1][price]", Value::Null),
    ] {
        let form = format!("{SESSION}{change}");
        let (status, error) = provider.post("/v1/checkout/sessions", &form).await.refused();
        assert_eq!(
            (status, &error["param"], &error["code"]),
            (400, &json!(param), &code),
            "{error}"
        );
    }
    let script = SESSION.replace("https://shop.example/cart", "javascript:alert(1)");
    let answer = provider.post("/v1/checkout/sessions", &script).await;
    assert_eq!(answer.refused().1["code"], "url_invalid");

    let headers = "Authorization: Bearer sk_test_made_up\r\nContent-Type: application/json\r\n";
    let answer = request(&provider.url, "POST", "/v1/checkout/sessions", headers, "{}").await;
    let message = answer.unwrap().refused().1["message"].clone();
    assert!(message.as_str().unwrap().contains("x-www-form-urlencoded"), "{message}");
}

#[tokio::test]
async fn a_wrong_key_is_refused() {
    let provider = Provider::start().await;
    // As curl sends `-u sk_test_made_up:`.
    let basic = "Authorization: Basic c2tfdGVzdF9tYWRlX3VwOg==\r\n";
    let account = request(&provider.url, "GET", "/v1/account", basic, "").await.unwrap();
    assert_eq!(account.ok()["object"], "account");
    for header in ["", "Authorization: Bearer sk_live_secret\r\n"] {
        let answer = request(&provider.url, "GET", "/v1/account", header, "").await.unwrap();
        assert_eq!(answer.refused().0, 401);
        assert!(!answer.text.contains("sk_live_secret"), "{answer:?}");
    }
}
