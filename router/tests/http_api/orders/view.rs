//! Tests of an order's JSON against what other routes say and do: QR codes, the countdown, and the refund terms.

use std::sync::atomic::Ordering;

use rotunda_router::config::Config;
use serde_json::{Value, json};

use super::{PASS, PAYMENT, TWO_MUSEUMS, pay, text};
use crate::test_router::{TestRouter, config, hold, key, request};

/// Buys an order, and returns its path.
async fn buy(router: &TestRouter, body: &str) -> String {
    let order = format!(
        "/v1/orders/{}",
        text(&router.post("/v1/orders", &key(1), body).await, "id")
    );
    pay(
        router,
        &router.post(&format!("{order}/payments"), &key(2), PAYMENT).await,
    );
    assert_eq!(router.post(&format!("{order}/confirm"), &key(3), "").await.status, 200);
    order
}

/// Reads an order, and counts the calls to the cluster.
async fn read(router: &TestRouter, order: &str) -> (Value, u64) {
    let before = router.cluster.calls.load(Ordering::Relaxed);
    let found = router.get(order).await.json();
    (found, router.cluster.calls.load(Ordering::Relaxed) - before)
}

#[tokio::test]
async fn codes_of_all_tickets_take_one_query_and_equal_those_of_single_tickets() {
    let router = TestRouter::with_orders(config()).await;
    let (order, calls) = read(&router, &buy(&router, &hold(9)).await).await;
    let tickets = order["tickets"].as_array().unwrap();
    assert_eq!((tickets.len(), calls), (9, 2));
    for ticket in tickets {
        let single = router
            .get(&format!("/v1/tickets/{}", ticket["id"].as_str().unwrap()))
            .await;
        assert_eq!(ticket["qr"], text(&single, "qr"));
    }
}

#[tokio::test]
async fn open_order_takes_one_query_and_counts_down_while_its_shard_is_idle() {
    let router = TestRouter::with_orders(config()).await;
    let placed = router.post("/v1/orders", &key(1), PASS).await;
    let order = format!("/v1/orders/{}", text(&placed, "id"));
    router.cluster.advance_without_entry(10);
    let (found, calls) = read(&router, &order).await;
    assert_eq!((&found["expires_in"], calls), (&json!(1_200), 1));
    assert_eq!(found["legs"], placed.json()["legs"]);
    assert_eq!(router.post("/v1/orders", &key(1), PASS).await.body, placed.body);
    router.cluster.advance_without_entry(30);
    assert_eq!(router.get(&order).await.json()["expires_in"], 0);
}

#[tokio::test]
async fn refund_terms_say_what_a_cancellation_does() {
    // Minutes from the start of the fake cluster to the first visit.
    const FIRST_VISIT: i64 = 10 * 24 * 60;
    for (minutes, is_admitted, lines) in [
        (FIRST_VISIT - 1, false, json!([0, 1])),
        (FIRST_VISIT - 1, true, json!([1])),
        (FIRST_VISIT, false, json!([1])),
        (FIRST_VISIT + 240, false, Value::Null),
    ] {
        let router = TestRouter::with_orders(config()).await;
        let order = buy(&router, TWO_MUSEUMS).await;
        router.cluster.advance(minutes);
        if is_admitted {
            let code = &router.get(&order).await.json()["tickets"][0]["qr"];
            let scan =
                json!({ "venue": "lisbon-tides", "ticket": code, "gate": "north", "device": "d", "device_seq": 1 });
            let headers = [
                ("authorization", "Bearer shop-secret"),
                ("content-type", "application/json"),
            ];
            let admitted = router
                .request("POST", "/v1/admissions", &headers, scan.to_string())
                .await;
            assert_eq!(admitted.json()["result"], "accepted", "{:?}", admitted.body);
        }
        let terms = router.get(&order).await.json()["refund_terms"].take();
        assert_eq!(terms["lines"], lines);
        let kept = router.provider.kept();
        for line in 0..2 {
            let body = json!({ "lines": [line] }).to_string();
            let cancelled = router.post(&format!("{order}/cancel"), &key(10 + line), &body).await;
            let is_promised = lines.as_array().is_some_and(|lines| lines.contains(&json!(line)));
            assert_eq!(cancelled.status == 200, is_promised, "{minutes}: {:?}", cancelled.body);
        }
        assert_eq!(
            kept - router.provider.kept(),
            terms["amount"]["amount"].as_i64().unwrap_or(0)
        );
    }
}

#[tokio::test]
async fn finished_exchanges_do_not_count_as_unpaid_places() {
    let settings = Config {
        max_held_per_address: 3,
        ..config()
    };
    let router = TestRouter::with_orders(settings).await;
    let path = format!("{}/rebook", buy(&router, &hold(2)).await);
    for (n, time, status) in [(4, "11:00", 200), (5, "11:01", 404), (6, "12:00", 200)] {
        let key = key(n);
        let headers = [("idempotency-key", key.as_str()), ("content-type", "application/json")];
        let body = json!({ "slot": format!("general@2026-12-01T{time}+00:00") }).to_string();
        let moved = router
            .send_from("203.0.113.1:1000", request("POST", &path, &headers, body))
            .await;
        assert_eq!(moved.status, status, "{:?}", moved.body);
    }
}
