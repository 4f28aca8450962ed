//! Tests of balance transactions and fees.

use serde_json::{Value, json};

use crate::support::{MANUAL_CARDS, Provider, SECOND};

const EXPAND: &str = "expand[]=latest_charge.balance_transaction";

async fn list(provider: &Provider, query: &str) -> Value {
    provider.get(&format!("/v1/balance_transactions?{query}")).await.ok()
}

/// Type, category, amount, fee and net of each transaction, oldest first.
async fn statement(provider: &Provider) -> Value {
    let page = list(provider, "limit=100").await;
    let fields = ["type", "reporting_category", "amount", "fee", "net"];
    let lines = page["data"].as_array().unwrap().iter().rev();
    lines
        .map(|line| json!(fields.map(|field| line[field].clone())))
        .collect()
}

async fn transaction(provider: &Provider, payment: &str) -> Value {
    let payment = provider
        .get(&format!("/v1/payment_intents/{payment}?{EXPAND}"))
        .await
        .ok();
    assert_eq!(payment["latest_charge"]["object"], "charge");
    payment["latest_charge"]["balance_transaction"].clone()
}

async fn fee_in_book(provider: &Provider) -> Value {
    provider.get("/demo/book").await.ok()["payments"][0]["fee"].clone()
}

#[tokio::test]
async fn the_fee_depends_on_the_captured_amount_and_is_rounded_half_up() {
    for (amount, fee) in [(3800, 82), (1900, 54), (1899, 53), (1, 25)] {
        let provider = Provider::start().await;
        let id = provider.pay(&provider.session(MANUAL_CARDS).await, "ok").await;
        assert_eq!(transaction(&provider, &id).await, Value::Null);
        assert_eq!(fee_in_book(&provider).await, 0);
        let path = format!("/v1/payment_intents/{id}/capture");
        let captured = provider
            .post(&path, &format!("amount_to_capture={amount}&{EXPAND}"))
            .await
            .ok();
        let charge = &captured["latest_charge"];
        assert_eq!(charge["balance_transaction"]["source"], charge["id"]);
        assert_eq!(charge["balance_transaction"]["fee_details"][0]["amount"], fee);
        assert_eq!(
            statement(&provider).await,
            json!([["charge", "charge", amount, fee, amount - fee]])
        );
        assert_eq!(fee_in_book(&provider).await, fee);
    }
}

#[tokio::test]
async fn a_deeper_expansion_of_a_session_implies_the_shallower_ones() {
    let provider = Provider::start().await;
    let deep = "expand[]=payment_intent.latest_charge.balance_transaction";
    let shallow = "expand[]=payment_intent.latest_charge";
    let path = |session: &Value| format!("/v1/checkout/sessions/{}", session["id"].as_str().unwrap());
    let paid = provider.session("").await;
    let id = provider.pay(&paid, "three_d_secure").await;
    let expected = transaction(&provider, &id).await;
    assert_eq!(expected["fee"], 82);
    let both = format!("{shallow}&{deep}");
    for (query, expected) in [
        (deep, &expected),
        (both.as_str(), &expected),
        (shallow, &expected["id"]),
    ] {
        let session = provider.get(&format!("{}?{query}", path(&paid))).await.ok();
        assert_eq!(
            &session["payment_intent"]["latest_charge"]["balance_transaction"],
            expected
        );
    }

    let declined = provider.session("").await;
    provider.pay(&declined, "declined").await;
    let expired = provider.post(&format!("{}/expire", path(&declined)), deep).await.ok();
    let charge = &expired["payment_intent"]["latest_charge"];
    assert_eq!(charge.get("balance_transaction"), Some(&Value::Null));
}

#[tokio::test]
async fn a_failed_or_cancelled_refund_is_reversed_by_a_second_transaction() {
    for (method, charge, refund, failure, category) in [
        ("ok", "charge", "refund", "refund_failure", "refund_failure"),
        ("ideal", "payment", "payment_refund", "payment_refund", "refund"),
        ("bancontact", "payment", "payment_refund", "payment_refund", "refund"),
    ] {
        for (fault, delay) in [
            ("refund_fails", 0),
            ("refund_fails_later", SECOND),
            ("refund_requires_action", SECOND),
        ] {
            let provider = Provider::start().await;
            let id = provider.pay(&provider.session("").await, method).await;
            provider.order(json!([{ "fault": fault, "delay_ms": delay }])).await;
            provider
                .post("/v1/refunds", &format!("payment_intent={id}&amount=100"))
                .await
                .ok();
            provider.advance(delay);
            let expected = json!([
                [charge, "charge", 3800, 82, 3718],
                [refund, "refund", -100, 0, -100],
                [failure, category, 100, 0, 100],
            ]);
            assert_eq!(statement(&provider).await, expected, "{method}, {fault}");
            let page = list(&provider, "expand[]=data.source").await;
            let lines = &page["data"];
            assert_eq!(lines[0]["source"]["failure_balance_transaction"], lines[0]["id"]);
            assert_eq!(lines[1]["source"]["balance_transaction"], lines[1]["id"]);
            assert_eq!(lines[2]["source"]["payment_intent"], id);
        }
    }
}

#[tokio::test]
async fn a_won_chargeback_returns_the_amount_but_not_the_fee() {
    let provider = Provider::start().await;
    let id = provider.captured().await;
    for (act, count) in [("inquiry", 0), ("chargeback", 1), ("won", 2)] {
        let body = json!({ "payment_intent": id, "act": act });
        let dispute = provider.demo("/demo/disputes", body).await.ok();
        assert_eq!(dispute["balance_transactions"].as_array().unwrap().len(), count);
    }
    let expected = json!([
        ["charge", "charge", 3800, 82, 3718],
        ["adjustment", "dispute", -3800, 2000, -5800],
        ["adjustment", "dispute_reversal", 3800, 0, 3800],
    ]);
    assert_eq!(statement(&provider).await, expected);
    assert_eq!(fee_in_book(&provider).await, 2082);
    let page = list(&provider, "expand[]=data.source").await;
    assert_eq!(page["data"][0]["source"]["balance_transactions"][0]["fee"], 2000);
}

#[tokio::test]
async fn transactions_of_a_period_come_page_by_page() {
    let provider = Provider::start().await;
    let start = provider.now() / 1000;
    for _ in 0..4 {
        provider.captured().await;
        provider.advance(SECOND);
    }
    let query = format!("limit=1&created[gte]={}&created[lt]={}", start + 1, start + 3);
    let first = list(&provider, &query).await;
    assert_eq!(first["data"][0]["created"], start + 2);
    assert_eq!(first["has_more"], true);
    let after = first["data"][0]["id"].as_str().unwrap();
    let second = list(&provider, &format!("{query}&starting_after={after}")).await;
    assert_eq!(second["data"][0]["created"], start + 1);
    assert_eq!(second["has_more"], false);
}

#[tokio::test]
async fn a_late_fee_appears_after_its_delay_even_across_restarts() {
    let folder = tempfile::tempdir().unwrap();
    let state = folder.path().join("state");
    let mut provider = Provider::start_with(|_| {}, Some(&state)).await;
    provider
        .order(json!([{ "fault": "fee_late", "delay_ms": 5000, "times": 1 }]))
        .await;
    let late = provider.captured().await;
    provider.captured().await;
    // The second restart reads the compacted file.
    for _ in 0..2 {
        provider.kill().await;
        provider = Provider::start_with(|_| {}, Some(&state)).await;
    }
    provider.advance(4999);
    assert_eq!(transaction(&provider, &late).await, Value::Null);
    assert_eq!(
        statement(&provider).await,
        json!([["charge", "charge", 3800, 82, 3718]])
    );
    assert_eq!(fee_in_book(&provider).await, 82);
    provider.advance(1);
    let found = transaction(&provider, &late).await;
    assert_eq!(found["fee"], 82);
    assert_eq!(provider.payment(&late).await["status"], "succeeded");
    let events = provider.get("/v1/events?type=charge.updated").await.ok();
    assert_eq!(events["data"][0]["data"]["object"]["balance_transaction"], found["id"]);
}
