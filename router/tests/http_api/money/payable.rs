//! Every amount that Rotunda computes can be paid and refunded: online, and with coins.

use serde_json::{Value, json};

use super::{BUYER, COUNTER, Museums, cash, line, slot, units};

#[tokio::test]
async fn gift_card_leaves_what_a_provider_takes() {
    let museums = Museums::new().await;
    let card = museums.gift_card(1_370).await;
    let order = museums.order("harbour", &[line("adult", 1)]).await;
    assert_eq!(
        units(&museums.enter(&order, "gift-cards", &card["code"]).await.ok()["due"]),
        50
    );
    museums.pay_online(&order).await;
    assert_eq!(museums.router.provider.kept(), 50);
    assert_eq!(units(&museums.look_up(&card["code"]).await["balance"]), 20);

    // A counter can take any rest, unless its buyer pays online after all.
    let card = museums.gift_card(1_370).await;
    let sale = json!({ "venue": "harbour", "channel": "counter", "lines": [line("adult", 1)] });
    let order = museums.post(COUNTER, "/v1/orders", sale).await.ok();
    assert_eq!(
        units(&museums.enter(&order, "gift-cards", &card["code"]).await.ok()["due"]),
        30
    );
    museums.pay_online(&order).await;
    assert_eq!(museums.router.provider.kept(), 100);
}

#[tokio::test]
async fn rest_below_the_minimum_is_waived() {
    let museums = Museums::new().await;
    let code = museums.promo_code(json!({ "basis_points": 9_900 })).await;
    let order = museums.order("harbour", &[line("adult", 1)]).await;
    assert_eq!(units(&museums.enter(&order, "promo-code", &code).await.ok()["due"]), 0);
    assert_eq!(
        museums.step(BUYER, &order, "confirm", Value::Null).await.ok()["status"],
        "done"
    );

    let order = museums.order("harbour", &[line("student", 1)]).await;
    museums.pay_online(&order).await;
    let quote = json!({ "lines": [line("adult", 1)], "dry_run": true });
    assert_eq!(
        units(&museums.step(BUYER, &order, "rebook", quote).await.ok()["difference"]),
        0
    );
    let exchanged = museums
        .step(BUYER, &order, "rebook", json!({ "lines": [line("adult", 1)] }))
        .await
        .ok();
    assert_eq!(
        (&exchanged["exchange"], &exchanged["legs"][0]["items"][0]["unit"]),
        (&Value::Null, &json!("adult"))
    );
    // Only what was paid is refunded.
    museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(
        (
            museums.router.provider.kept(),
            museums.balance("harbour", "clearing").await
        ),
        (0, 0)
    );
}

#[tokio::test]
async fn discounts_and_price_rules_in_dinars_end_in_zero() {
    let museums = Museums::new().await;
    let fixed = json!({ "amount": { "amount": 1_001, "currency": "KWD" } });
    for (terms, totals) in [
        (json!({ "basis_points": 1_500 }), [2_340, 1_060]),
        (fixed, [2_060, 940]),
    ] {
        let order = museums.order("dhow", &[line("adult", 1), line("child", 1)]).await;
        museums
            .enter(&order, "promo-code", &museums.promo_code(terms).await)
            .await
            .ok();
        let paid = museums.pay_online(&order).await;
        assert_eq!(
            [0, 1].map(|line| units(&paid["legs"][0]["items"][line]["total"])),
            totals
        );
    }
    let late = json!({ "slot": slot(16), "unit": "adult", "quantity": 1 });
    assert_eq!(units(&museums.order("dhow", &[late]).await["total"]), 2_340);
    let shown = museums.get("/v1/venues/dhow/availability?from=2026-12-02").await;
    let shown = shown["slots"]
        .as_array()
        .unwrap()
        .iter()
        .find(|shown| shown["id"] == slot(16));
    assert_eq!(units(&shown.unwrap()["prices"][0]["price"]), 2_340);

    let donation = json!({ "good": "donation", "amount": { "amount": 1_234, "currency": "KWD" } });
    let order = json!({ "venue": "dhow", "goods": [donation] });
    museums.post(BUYER, "/v1/orders", order).await.refused("invalid_amount");
}

#[tokio::test]
async fn cash_in_francs_is_rounded_to_five_centimes() {
    let museums = Museums::new().await;
    let code = museums.promo_code(json!({ "basis_points": 1_500 })).await;
    let order = museums.order("lake", &[line("adult", 1)]).await;
    assert_eq!(
        units(&museums.enter(&order, "promo-code", &code).await.ok()["due"]),
        1_062
    );
    museums.step(COUNTER, &order, "confirm", cash("a")).await.ok();
    assert_eq!(
        (museums.in_drawer("lake").await, museums.balance("lake", "cash").await),
        (1_060, 1_060)
    );
    assert_eq!(museums.balance("lake", "rounding").await, 2);
    assert_eq!(museums.ways_of_payment("lake").await, ["cash 1060", "rounding 2"]);
    let odd = json!({ "amount": { "amount": 2_002, "currency": "CHF" } });
    museums
        .post(COUNTER, "/v1/venues/lake/drawers/a/take-out", odd)
        .await
        .refused("invalid_amount");
    museums.step(COUNTER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(
        (
            museums.in_drawer("lake").await,
            museums.balance("lake", "rounding").await
        ),
        (0, 0)
    );
}
