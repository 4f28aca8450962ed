//! Tests of `GET /demo/book`, which lists all payments.

use serde_json::json;

use crate::support::{MANUAL_CARDS, Provider, request};

#[tokio::test]
async fn the_book_lists_captures_and_refunds() {
    let provider = Provider::start().await;
    let metadata = "&payment_intent_data[metadata][order]=7";
    let first = provider.pay(&provider.session(metadata).await, "ok").await;
    let waiting = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
    provider
        .order(json!([{ "fault": "refund_fails", "delay_ms": 0, "times": 1 }]))
        .await;
    for _ in 0..2 {
        let form = format!("payment_intent={first}&amount=1900&metadata[line]=1");
        provider.post("/v1/refunds", &form).await.ok();
    }
    let act = json!({ "payment_intent": first, "act": "inquiry" });
    provider.demo("/demo/disputes", act).await.ok();
    // This route needs no API key, so that people can read the list with curl.
    let book = request(&provider.url, "GET", "/demo/book", "", "").await.unwrap().ok();
    let payments = book["payments"].as_array().unwrap();
    assert_eq!(payments.len(), 2);
    assert_eq!(payments[0]["id"], first);
    assert_eq!(payments[0]["currency"], "eur");
    assert_eq!(payments[0]["metadata"], json!({ "order": "7" }));
    assert_eq!(
        (&payments[0]["captured"], &payments[0]["refunded"]),
        (&json!(3800), &json!(1900))
    );
    let refunds = payments[0]["refunds"].as_array().unwrap();
    let statuses: Vec<_> = refunds.iter().map(|refund| refund["status"].clone()).collect();
    assert_eq!(statuses, ["failed", "succeeded"]);
    assert_eq!(payments[0]["disputes"][0]["status"], "warning_needs_response");
    assert_eq!(payments[1]["id"], waiting);
    assert_eq!(
        (&payments[1]["status"], &payments[1]["captured"]),
        (&json!("requires_capture"), &json!(0))
    );
}
