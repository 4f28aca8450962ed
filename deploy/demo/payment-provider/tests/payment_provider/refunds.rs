//! Tests of refunds that succeed, stay pending or fail, and of disputes that block refunds.

use serde_json::{Value, json};

use crate::support::{DAY, Provider};

async fn refund(provider: &Provider, payment: &str, more: &str) -> Value {
    let form = format!("payment_intent={payment}{more}");
    provider.post("/v1/refunds", &form).await.ok()
}

async fn status(provider: &Provider, refund: &Value) -> String {
    let path = format!("/v1/refunds/{}", refund["id"].as_str().unwrap());
    let refund = provider.get(&path).await.ok();
    refund["status"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn no_more_is_refunded_than_was_captured() {
    let provider = Provider::start().await;
    let payment = provider.captured().await;
    refund(&provider, &payment, "&amount=1900&metadata[line]=0").await;
    let form = format!("payment_intent={payment}&amount=1901");
    let (status, error) = provider.post("/v1/refunds", &form).await.refused();
    assert_eq!((status, &error["param"]), (400, &json!("amount")));
    assert_eq!(refund(&provider, &payment, "").await["amount"], 1900, "the rest");
    let error = provider.post("/v1/refunds", &form).await.refused().1;
    assert_eq!(error["code"], "charge_already_refunded");
    let charge = provider.payment(&payment).await["latest_charge"].clone();
    let charge = provider
        .get(&format!("/v1/charges/{}", charge.as_str().unwrap()))
        .await
        .ok();
    assert_eq!(
        (&charge["refunded"], &charge["amount_refunded"]),
        (&json!(true), &json!(3800))
    );
}

#[tokio::test]
async fn refunds_of_a_payment_come_page_by_page() {
    let provider = Provider::start().await;
    let (payment, other) = (provider.captured().await, provider.captured().await);
    refund(&provider, &other, "").await;
    let mut expected = Vec::new();
    for _ in 0..5 {
        expected.insert(0, refund(&provider, &payment, "&amount=100").await["id"].clone());
    }
    let (mut found, mut after) = (Vec::new(), String::new());
    loop {
        let path = format!("/v1/refunds?payment_intent={payment}&limit=2{after}");
        let page = provider.get(&path).await.ok();
        let ids = page["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|refund| refund["id"].clone());
        found.extend(ids);
        if page["has_more"] == false {
            break;
        }
        after = format!("&starting_after={}", found.last().unwrap().as_str().unwrap());
    }
    assert_eq!(found, expected, "newest first");
}

#[tokio::test]
async fn a_refund_waits_and_then_succeeds_or_fails() {
    let provider = Provider::start().await;
    let payment = provider.captured().await;
    provider
        .order(json!([
            { "fault": "refund_pending", "delay_ms": 60_000, "times": 1 },
            { "fault": "refund_pending", "times": 1 },
            { "fault": "refund_requires_action", "delay_ms": 60_000, "times": 1 },
            { "fault": "refund_fails", "delay_ms": 0, "times": 1 },
        ]))
        .await;
    let short = refund(&provider, &payment, "&amount=100").await;
    let long = refund(&provider, &payment, "&amount=100").await;
    let action = refund(&provider, &payment, "&amount=100").await;
    let failed = refund(&provider, &payment, "&amount=100").await;
    assert_eq!(
        (&short["status"], &short["pending_reason"]),
        (&json!("pending"), &json!("processing"))
    );
    assert_eq!(long["pending_reason"], "insufficient_funds");
    assert_eq!(action["status"], "requires_action");
    assert_eq!(
        (&failed["status"], &failed["failure_reason"]),
        (&json!("failed"), &json!("expired_or_canceled_card"))
    );
    provider.advance(60_000);
    assert_eq!(status(&provider, &short).await, "succeeded");
    assert_eq!(status(&provider, &action).await, "canceled");
    assert_eq!(status(&provider, &long).await, "pending");
    provider.advance(45 * DAY);
    assert_eq!(status(&provider, &long).await, "failed");
}

#[tokio::test]
async fn a_refund_fails_weeks_after_it_succeeded() {
    let provider = Provider::start().await;
    let payment = provider.captured().await;
    provider
        .order(json!([{ "fault": "refund_fails_later", "delay_ms": 21 * DAY, "times": 1 }]))
        .await;
    let first = refund(&provider, &payment, "").await;
    assert_eq!(first["status"], "succeeded");
    provider.advance(21 * DAY);
    assert_eq!(status(&provider, &first).await, "failed");
    let again = refund(&provider, &payment, "").await;
    assert_eq!(again["amount"], 3800, "the money came back");
}

#[tokio::test]
async fn a_chargeback_blocks_refunds_and_an_inquiry_does_not() {
    let provider = Provider::start().await;
    let payment = provider.captured().await;
    let act = async |act: &str| {
        let body = json!({ "payment_intent": payment, "act": act });
        provider.demo("/demo/disputes", body).await
    };
    assert_eq!(act("inquiry").await.ok()["is_charge_refundable"], true);
    refund(&provider, &payment, "&amount=100").await;
    assert_eq!(act("chargeback").await.ok()["is_charge_refundable"], false);
    let form = format!("payment_intent={payment}");
    let error = provider.post("/v1/refunds", &form).await.refused().1;
    assert_eq!(error["code"], "charge_disputed");
    assert_eq!(act("won").await.ok()["status"], "won");
    assert_eq!(act("lost").await.refused().0, 409);
    let disputes = provider
        .get(&format!("/v1/disputes?payment_intent={payment}"))
        .await
        .ok();
    assert_eq!(disputes["data"].as_array().unwrap().len(), 1);
}
