//! Tests that a visit keeps the `UID` of its calendar entry, and that no entry is left behind.

use rotunda_protocol::version::ORDERS;
use serde_json::{Value, json};

use super::{PAYMENT, pay, text};
use crate::test_router::{TestRouter, config, key};

/// An adult on each of these days of December.
fn lines(days: &[u8]) -> Value {
    let line = |day| json!({ "slot": format!("general@2026-12-0{day}T10:00+00:00"), "unit": "adult", "quantity": 1 });
    days.iter().map(line).collect()
}

/// Buys an order or a booking, and returns its path.
async fn buy(router: &TestRouter, kind: &str, days: &[u8]) -> String {
    let body = json!({ "venue": "lisbon-tides", "lines": lines(days) });
    let placed = router.post(&format!("/v1/{kind}"), &key(1), &body.to_string()).await;
    let path = format!("/v1/{kind}/{}", text(&placed, "id"));
    if kind == "orders" {
        pay(
            router,
            &router.post(&format!("{path}/payments"), &key(2), PAYMENT).await,
        );
    }
    change(router, &path, "confirm", 3, json!({})).await;
    path
}

async fn change(router: &TestRouter, path: &str, action: &str, n: u32, body: Value) {
    let answer = router
        .post(&format!("{path}/{action}"), &key(n), &body.to_string())
        .await;
    assert_eq!(answer.status, 200, "{:?}", answer.body);
}

/// The entries as `number:day`, with a minus if they are cancelled. The shop's download must have the same.
async fn entries(router: &TestRouter, path: &str) -> String {
    let read = async |path: String| {
        let answer = router.get(&path).await;
        assert_eq!(answer.status, 200, "{path}: {:?}", answer.body);
        let file = String::from_utf8(answer.body.to_vec()).unwrap();
        let entries = file.split("\r\nUID:").skip(1).map(|entry| {
            let number = entry.split('@').next().unwrap().rsplit('-').next().unwrap();
            let day = &entry.split_once("DTSTART:2026120").unwrap().1[..1];
            let sign = if entry.contains("STATUS:CANCELLED") { "-" } else { "" };
            format!("{number}:{sign}{day}")
        });
        let mut entries: Vec<_> = entries.collect();
        entries.sort();
        entries.join(" ")
    };
    let entries = read(format!("{path}/calendar.ics")).await;
    if let Some(id) = path.strip_prefix("/v1/orders/") {
        assert_eq!(read(format!("/order/en/{id}/visit.ics")).await, entries);
    }
    entries
}

#[tokio::test]
async fn visit_that_is_moved_after_a_cancellation_keeps_its_entry() {
    for kind in ["bookings", "orders"] {
        let router = TestRouter::with_orders(config()).await;
        let path = buy(&router, kind, &[1, 2]).await;
        change(&router, &path, "cancel", 4, json!({ "lines": [0] })).await;
        assert_eq!(entries(&router, &path).await, "0:-1 1:2");
        change(&router, &path, "rebook", 5, json!({ "lines": lines(&[3]) })).await;
        assert_eq!(entries(&router, &path).await, "0:-1 1:3");
        change(&router, &path, "cancel", 6, json!({})).await;
        assert_eq!(entries(&router, &path).await, "0:-1 1:-3");
    }
}

#[tokio::test]
async fn visit_that_an_exchange_drops_is_cancelled_and_its_entry_is_not_used_again() {
    let router = TestRouter::with_orders(config()).await;
    let path = buy(&router, "bookings", &[1, 2]).await;
    for (n, days, expected) in [
        (4, &[2][..], "0:-1 1:2"),
        (5, &[1, 2], "0:-1 1:2 2:1"),
        (6, &[2, 3], "0:-1 1:2 2:3"),
    ] {
        change(&router, &path, "rebook", n, json!({ "lines": lines(days) })).await;
        assert_eq!(entries(&router, &path).await, expected);
    }
}

#[tokio::test]
async fn cluster_of_version_7_numbers_visits_by_their_position() {
    let router = TestRouter::with_orders(config()).await;
    router.cluster.raise_version(ORDERS);
    let path = buy(&router, "orders", &[1, 2]).await;
    change(&router, &path, "rebook", 4, json!({ "lines": lines(&[2]) })).await;
    assert_eq!(entries(&router, &path).await, "0:2");
}
