//! Tests that an offline gate finds the unit of a ticket from its code and an earlier bundle.

use rotunda_booking::ticket_key::{Claims, from_text, unit_tag};
use serde_json::Value;

use crate::test_router::{ADMIN, NETWORK, TestRouter, config, hold, key};

async fn bundle_units(router: &TestRouter) -> Vec<Value> {
    let path = "/v1/venues/lisbon-tides/gate-bundle?from=2026-12-01";
    let bundle = router
        .request("GET", path, &[("authorization", ADMIN)], String::new())
        .await;
    bundle.json()["units"].as_array().unwrap().clone()
}

/// Sells a ticket for a senior, and returns its serial and the content of its code.
async fn sell_senior(router: &TestRouter) -> (u64, Claims) {
    let held = router
        .post("/v1/bookings", &key(1), &hold(1).replace("adult", "senior"))
        .await;
    let path = format!("/v1/bookings/{}/confirm", held.json()["id"].as_str().unwrap());
    let sold = router.post(&path, &key(2), "{}").await.json();
    let path = format!("/v1/tickets/{}", sold["tickets"][0]["id"].as_str().unwrap());
    let ticket = router.get(&path).await.json();
    let payload = from_text(ticket["qr"].as_str().unwrap()).unwrap();
    (ticket["serial"].as_u64().unwrap(), Claims::read(&payload).unwrap())
}

#[tokio::test]
async fn a_bundle_names_the_unit_of_a_ticket_that_is_sold_later() {
    let router = TestRouter::with_orders(config()).await;
    let units = bundle_units(&router).await;
    let (serial, claims) = sell_senior(&router).await;
    let unit = units
        .iter()
        .find(|unit| unit["tag"] == claims.unit_tag.unwrap())
        .unwrap();
    assert_eq!((&unit["product"], &unit["unit"]), (&"general".into(), &"senior".into()));
    assert_eq!(claims.serial, serial % (1 << 32));
}

#[tokio::test]
async fn units_with_the_same_tag_are_not_listed() {
    let router = TestRouter::with_orders(config()).await;
    let before = bundle_units(&router).await.len();
    let tag = unit_tag("general", "youth");
    let mut names = (0..).map(|number| format!("unit-{number}"));
    let twin = names.find(|name| unit_tag("general", name) == tag).unwrap();
    let catalogue = NETWORK.replacen("id: companion,", &format!("id: {twin},"), 1);
    let imported = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], catalogue)
        .await;
    assert_eq!(imported.status, 200, "{:?}", imported.body);
    let units = bundle_units(&router).await;
    assert!(units.len() == before - 2 && units.iter().all(|unit| unit["tag"] != tag));
}
