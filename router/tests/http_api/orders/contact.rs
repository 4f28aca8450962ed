//! Tests of setting an order's contact.

use std::time::Duration;

use rotunda_booking::query::{Answer as Found, Query};
use rotunda_front::backend::Backend;
use rotunda_protocol::version::{ORDERS, RULES_V4};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::text;
use crate::fake_cluster::Fault;
use crate::test_router::{TestRouter, hold, key};

async fn place(version: u32) -> (TestRouter, String) {
    let router = TestRouter::with_contact_keys().await;
    router.cluster.raise_version(version);
    let order = text(&router.post("/v1/orders", &key(1), &hold(1)).await, "id");
    (router, order)
}

async fn set(router: &TestRouter, order: &str, body: Value) -> u16 {
    let (path, json) = (
        format!("/v1/orders/{order}/contact"),
        [("content-type", "application/json")],
    );
    router.put(&path, &json, body.to_string()).await.status.as_u16()
}

/// The address and the language.
async fn stored(router: &TestRouter, order: &str) -> String {
    let (order, deadline) = (order.parse().unwrap(), Instant::now() + Duration::from_secs(5));
    let answered = router.cluster.query(&Query::Contact { order }, None, deadline).await;
    let Found::Contact(Some(contact)) = answered.unwrap().answer else {
        panic!("no contact")
    };
    let contact = router.state.contacts.open(&contact).unwrap();
    format!("{} {}", contact.address, contact.language)
}

#[tokio::test]
async fn language_that_is_left_out_keeps_its_value() {
    for version in [ORDERS, RULES_V4] {
        let (router, order) = place(version).await;
        for (body, expected) in [
            (
                json!({ "email": "yuki@example.orf", "language": "ja" }),
                "yuki@example.orf ja",
            ),
            (json!({ "email": "yuki@example.org" }), "yuki@example.org ja"),
            (
                json!({ "email": "yuki@example.org", "language": "" }),
                "yuki@example.org ",
            ),
        ] {
            assert_eq!(set(&router, &order, body).await, 200);
            assert_eq!(stored(&router, &order).await, expected);
        }
    }
}

#[tokio::test]
async fn address_that_cannot_be_mailed_is_refused() {
    let (router, order) = place(RULES_V4).await;
    for email in ["ida@-example.org", "ida@example.org。"] {
        assert_eq!(set(&router, &order, json!({ "email": email })).await, 422, "{email}");
    }
}

#[tokio::test]
async fn changes_of_a_contact_store_no_further_rows() {
    let (router, order) = place(RULES_V4).await;
    assert_eq!(set(&router, &order, json!({ "email": "ida@example.org" })).await, 200);
    let rows = router.cluster.row_count();
    for n in 0..30 {
        router.cluster.inject_fault(Fault::Healthy);
        router.cluster.inject_fault(Fault::Retried);
        let email = format!("ida-{}@example.org", n / 2);
        assert_eq!(set(&router, &order, json!({ "email": email })).await, 200);
        assert_eq!(stored(&router, &order).await, email + " ");
    }
    assert_eq!(router.cluster.row_count(), rows);
}

#[tokio::test]
async fn contact_for_an_unknown_order_stores_nothing() {
    for version in [ORDERS, RULES_V4] {
        let (router, order) = place(version).await;
        let (before, forged) = (router.cluster.state_hash(), crate::golden_script::forged(&order));
        assert_eq!(set(&router, &forged, json!({ "email": "eve@example.org" })).await, 404);
        assert_eq!(router.cluster.state_hash(), before);
    }
}
