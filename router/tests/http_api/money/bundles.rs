//! Bundles with `dates`, `within_days`, and two products of one museum.

use serde_json::{Value, json};

use super::{ADMIN, BUYER, Museums, Reply, key, path, text, units};
use crate::doors::FORTRESS;

fn night(day: u8) -> String {
    format!("night@2026-12-{day:02}T22:00+00:00")
}

fn noon(day: u8) -> String {
    format!("general@2026-12-{day:02}T12:00+00:00")
}

async fn fortress() -> Museums {
    let museums = Museums::new().await;
    museums.import(FORTRESS.to_owned()).await;
    museums
}

async fn order(museums: &Museums, slots: [String; 2]) -> Reply {
    let order = json!({ "bundle": "night-and-day", "units": { "adult": 1, "child": 1 }, "slots": slots });
    museums.post(BUYER, "/v1/orders", order).await
}

fn items(order: &Value) -> impl Iterator<Item = &Value> {
    order["legs"][0]["items"].as_array().unwrap().iter()
}

#[tokio::test]
async fn two_products_of_one_museum_share_the_price_and_are_cancelled_together() {
    let museums = fortress().await;
    let placed = order(&museums, [night(2), noon(3)]).await.ok();
    let paid = museums.pay_online(&placed).await;
    let shares: Vec<_> = items(&paid)
        .map(|item| (text(&item["unit"]), units(&item["total"])))
        .collect();
    assert_eq!(
        shares,
        [("adult", 700), ("young", 100), ("adult", 1_400), ("child", 200)]
    );
    assert_eq!(paid["tickets"].as_array().unwrap().len(), 4);
    assert_eq!(paid["units"], json!({ "adult": 1, "child": 1 }));
    for lines in [[0, 1], [0, 3]] {
        museums
            .step(BUYER, &paid, "cancel", json!({ "lines": lines }))
            .await
            .refused("staff_only");
    }
    museums
        .step(BUYER, &paid, "cancel", json!({ "lines": [1, 3] }))
        .await
        .ok();
    assert_eq!(museums.router.provider.kept(), 2_100);
}

#[tokio::test]
async fn order_needs_each_product_on_the_days_of_the_bundle() {
    let museums = fortress().await;
    for (slots, pointer) in [
        ([night(2), noon(4)], "/slots/1"),
        ([night(4), noon(2)], "/slots/0"),
        ([night(11), noon(12)], "/slots/0"),
        // Both belong to the night of the 2nd: a slot after midnight, and one that is written with another offset.
        (["night@2026-12-03T00:00+00:00".to_owned(), noon(4)], "/slots/1"),
        (["night@2026-12-03T08:00+10:00".to_owned(), noon(4)], "/slots/1"),
    ] {
        let reply = order(&museums, slots).await;
        assert_eq!(reply.1["errors"][0]["pointer"], pointer, "{reply:?}");
        reply.refused("outside_bundle_dates");
    }
    order(&museums, [night(2), night(3)]).await.refused("unknown_product");
    order(&museums, [night(10), noon(11)]).await.ok();
    order(&museums, [night(10), noon(10)]).await.refused("sold_out");
}

#[tokio::test]
async fn exchange_moves_one_product_or_both_at_the_same_price() {
    let museums = fortress().await;
    let placed = order(&museums, [night(2), noon(3)]).await.ok();
    let paid = museums.pay_online(&placed).await;
    for (request, code) in [
        (json!({ "slot": noon(4) }), "outside_bundle_dates"),
        (json!({ "slot": noon(4), "dry_run": true }), "outside_bundle_dates"),
        (json!({ "slots": [night(11), noon(12)] }), "outside_bundle_dates"),
        (json!({ "slots": [noon(1), noon(2)] }), "invalid_body"),
        (json!({ "slots": [] }), "invalid_body"),
        (json!({ "slot": noon(2).replace("general", "gardens") }), "invalid_body"),
    ] {
        museums.step(BUYER, &paid, "rebook", request).await.refused(code);
    }
    for (caller, request, expected) in [
        (BUYER, json!({ "slot": noon(2) }), [night(2), noon(2)]),
        (BUYER, json!({ "slots": [noon(8), night(7)] }), [night(7), noon(8)]),
        (ADMIN, json!({ "slot": noon(20) }), [night(7), noon(20)]),
    ] {
        let moved = museums.step(caller, &paid, "rebook", request).await.ok();
        let mut slots: Vec<_> = items(&moved).map(|item| text(&item["slot"])).collect();
        slots.dedup();
        assert_eq!(slots, expected);
        assert_eq!(museums.router.provider.kept(), 2_400);
    }
}

#[tokio::test]
async fn exchange_at_one_museum_stays_near_the_visit_of_the_other() {
    let museums = Museums::new().await;
    let file = include_str!("museums.yaml").replace("$ADULT", "1400");
    museums
        .import(file.replace("name: Coast Pass", "name: Coast Pass\n    within_days: 2"))
        .await;
    let pass = museums.pass(json!({ "adult": 1 })).await;
    museums.pay_online(&pass).await;
    let move_to = |day| museums.step(BUYER, &pass, "rebook", json!({ "venue": "harbour", "slot": noon(day) }));
    move_to(4).await.refused("outside_bundle_dates");
    move_to(3).await.ok();
    museums.cancel_day("lighthouse").await;
    move_to(9).await.ok();
}

#[tokio::test]
async fn retry_of_an_exchange_succeeds_after_the_dates_have_changed() {
    let museums = Museums::new().await;
    let pass = museums.pass(json!({ "adult": 1 })).await;
    museums.pay_online(&pass).await;
    let (key, rebook) = (key(9_000), format!("{}/rebook", path(&pass)));
    let later = json!({ "venue": "harbour", "slot": noon(9) });
    let send = || museums.send_with_key(BUYER, &key, "POST", &rebook, later.clone());
    send().await.ok();
    let file = include_str!("museums.yaml").replace("$ADULT", "1400");
    museums
        .import(file.replace("name: Coast Pass", "name: Coast Pass\n    within_days: 2"))
        .await;
    send().await.ok();
}
