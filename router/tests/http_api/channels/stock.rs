//! The stock and the dates of goods.

use super::*;
use crate::test_router::request;

fn guide(settings: &str) -> String {
    format!("- {{ id: guide, name: Guide, price: 500, {settings} }}")
}

/// One ticket, and a line of guides for each quantity.
fn guides(slot: &str, quantities: &[u32]) -> Value {
    let mut body = adults(slot, 1);
    body["goods"] = quantities
        .iter()
        .map(|quantity| json!({ "good": "guide", "quantity": quantity }))
        .collect();
    body
}

/// `taken`, `left` and `on_sale` of the guide.
async fn stock(house: &House, day: &str) -> String {
    let good = &house.get(WEB, &format!("goods?day={day}")).await["goods"][1];
    words(&[&good["taken"], &good["left"], &good["on_sale"]])
}

#[tokio::test]
async fn stock_returns_after_release_expiry_and_cancellation() {
    for kind in ["bookings", "orders"] {
        let house = House::with("GOOD", &[&guide("stock: 6")]).await;
        let sold = house.buy(WEB, kind, guides(NOON, &[1, 2])).await;
        assert_eq!(
            verdict(&house.place(WEB, kind, guides(NEXT_DAY, &[2, 2])).await),
            "sold_out /goods/0/quantity 3"
        );
        assert_eq!(house.slot(WEB, NEXT_DAY).await, "available 10");
        let held = house.place(WEB, kind, guides(NEXT_DAY, &[2])).await;
        house.place(WEB, kind, json!({ "goods": [{ "good": "guide" }] })).await;
        assert_eq!(stock(&house, "today").await, "6 0");
        house.step(WEB, &held, "release", json!({})).await;
        assert_eq!(stock(&house, "today").await, "4 2");
        house.router.cluster.advance(60);
        assert_eq!(stock(&house, "today").await, "3 3");
        house.step(COUNTER, &sold, "cancel", json!({ "lines": [64] })).await;
        assert_eq!(stock(&house, "today").await, "2 4");
        house.step(COUNTER, &sold, "cancel", json!({})).await;
        assert_eq!(stock(&house, "today").await, "0 6");
    }
}

#[tokio::test]
async fn changed_stock_is_a_new_total() {
    let house = House::with("GOOD", &[&guide("online: true")]).await;
    let uncounted = house.buy(WEB, "bookings", guides(NOON, &[5])).await;
    house.import("GOOD", &[&guide("stock: 3")]).await;
    let counted = house.buy(WEB, "bookings", guides(NOON, &[3])).await;
    house.step(WEB, &uncounted, "cancel", json!({})).await;
    for (settings, expected) in [
        ("stock: 3", "3 0"),
        ("stock: 1", "3 0"),
        ("stock: 8", "3 5"),
        ("stock_per_day: 2", "0 2"),
    ] {
        house.import("GOOD", &[&guide(settings)]).await;
        assert_eq!(stock(&house, "2026-12-02").await, expected);
    }
    house.import("GOOD", &[]).await;
    house.step(WEB, &counted, "cancel", json!({})).await;
    house.import("GOOD", &[&guide("stock: 3")]).await;
    assert_eq!(stock(&house, "today").await, "0 3");
}

#[tokio::test]
async fn daily_stock_and_dates_follow_the_visit() {
    const OUT_OF_SEASON: &str = "general@2026-12-04T12:00+00:00";
    for kind in ["bookings", "orders"] {
        let house = House::with("GOOD", &[&guide("stock_per_day: 2, dates: ['12-02..12-03']")]).await;
        for body in [guides(OUT_OF_SEASON, &[1]), json!({ "goods": [{ "good": "guide" }] })] {
            assert_eq!(
                verdict(&house.place(WEB, kind, body).await),
                "not_on_sale /goods/0/good"
            );
        }
        assert_eq!(stock(&house, "today").await, "0 2 false");
        let sold = house.buy(WEB, kind, guides(NOON, &[1, 1])).await;
        house.place(WEB, kind, guides(NEXT_DAY, &[1])).await;
        for (slot, expected) in [
            ("general@2026-12-02T13:00+00:00", "ok"),
            (NEXT_DAY, "sold_out"),
            (OUT_OF_SEASON, "not_on_sale"),
        ] {
            assert_eq!(house.rebook(WEB, &sold, json!({ "slot": slot })).await, expected);
        }
        house.router.cluster.advance(60);
        assert_eq!(house.rebook(WEB, &sold, json!({ "slot": NEXT_DAY })).await, "ok");
        assert_eq!(stock(&house, "2026-12-02").await, "0 2 true");
        assert_eq!(stock(&house, "2026-12-03").await, "2 0 true");
        house.step(WEB, &sold, "cancel", json!({})).await;
        assert_eq!(stock(&house, "2026-12-03").await, "0 2 true");
        assert_eq!(
            verdict(&house.get(WEB, "goods?day=soon").await),
            "invalid_parameter ?day"
        );
    }
}

#[tokio::test]
async fn late_payment_takes_the_stock_again_if_enough_is_left() {
    for (sold_meanwhile, expected) in [(1, "3 0"), (2, "2 1")] {
        let house = House::with("GOOD", &[&guide("stock: 3")]).await;
        let late = house.place(WEB, "orders", guides(NOON, &[2])).await;
        house.pay(&late).await;
        house.router.cluster.advance(60);
        house.buy(WEB, "bookings", guides(NOON, &[sold_meanwhile])).await;
        house.step(WEB, &late, "confirm", json!({})).await;
        assert_eq!(stock(&house, "today").await, expected);
    }
}

#[tokio::test]
async fn stock_and_chosen_persons_count_as_unpaid_places() {
    let family = json!({ "lines": [{ "slot": NOON, "unit": "family", "quantity": 1, "pax": 4 }] });
    let four = |good| json!({ "goods": [{ "good": good, "quantity": 4 }] });
    for (mark, setting, mut body, second) in [
        ("GOOD", &*guide("stock: 50"), four("book"), 201),
        ("GOOD", &*guide("stock: 50"), four("guide"), 429),
        (
            "UNIT",
            "- { id: family, type: FAMILY, price: 900, pax: 2, max_pax: 5 }",
            family,
            429,
        ),
    ] {
        body["venue"] = "house".into();
        let mut config = config();
        config.max_held_per_address = 7;
        let router = House::with(mark, &[setting]).await.router.second_router(&config);
        for (path, status) in [("/v1/bookings", 201), ("/v1/orders", second)] {
            let headers = [("content-type", "application/json"), ("idempotency-key", &key(1))];
            let hold = request("POST", path, &headers, body.to_string());
            assert_eq!(
                router.send_from("203.0.113.5:1000", hold).await.status,
                status,
                "{body}"
            );
        }
    }
}
