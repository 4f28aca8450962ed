//! Tests that the largest order works from its confirmation to its exchange. The test `bounded_queries` of the state
//! machine shows what it costs.

use std::time::Duration;

use rotunda_front::duration::DurationSetting;
use rotunda_protocol::version::RULES_V4;
use rotunda_router::config::Config;

use crate::test_router::{ADMIN, Answer, TestRouter, config, key};

const NETWORK: &str = r#"
network: { id: arenas, name: Arenas }
venues:
  - id: arena
    name: Arena
    city: Lisbon
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 20000
    opening: [{ days: [wed], from: "10:00", to: "13:00" }]
    products:
      - { id: general, name: Entry, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 10000,
          book_ahead_days: 14, max_units_per_booking: 500, units: [{ id: class, type: OTHER, price: 0, pax: 10 }] }
"#;

fn codes(order: &Answer) -> usize {
    assert_eq!(order.status, 200, "{:?}", order.body);
    let order = order.json();
    let tickets = order["tickets"].as_array().unwrap().iter();
    tickets.filter(|ticket| ticket["qr"].is_string()).count()
}

#[tokio::test]
async fn an_order_of_5000_persons_shows_all_its_codes() {
    let router = TestRouter::empty(Config {
        request_deadline: DurationSetting(Duration::from_secs(60)),
        ..config()
    });
    router.cluster.raise_version(RULES_V4);
    let headers = [("authorization", ADMIN)];
    let imported = router.put("/v1/admin/network", &headers, NETWORK.to_owned()).await;
    assert_eq!(imported.status, 200, "{:?}", imported.body);
    let lines =
        r#"{"venue":"arena","lines":[{"slot":"general@2026-12-02T10:00+00:00","unit":"class","quantity":500}]}"#;
    let placed = router.post("/v1/orders", &key(1), lines).await;
    assert_eq!(placed.status, 201, "{:?}", placed.body);
    let id = placed.json()["id"].as_str().unwrap().to_owned();
    let confirmed = router.post(&format!("/v1/orders/{id}/confirm"), &key(2), "").await;
    assert_eq!(codes(&confirmed), 5_000);
    for page in ["", "/visit.ics"] {
        assert_eq!(router.get(&format!("/order/en/{id}{page}")).await.status, 200, "{page}");
    }
    let slot = r#"{"slot":"general@2026-12-02T11:00+00:00"}"#;
    let moved = router.post(&format!("/v1/orders/{id}/rebook"), &key(3), slot).await;
    assert_eq!(codes(&moved), 5_000);
}
