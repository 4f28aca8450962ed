//! Booking fees at the museums of `prices.yaml`: who pays them, and who gets them back.

use serde_json::{Value, json};

use super::{BUYER, COUNTER, Museums, cash, eur, line, path, slot, text, units};
use crate::test_router::key;

impl Museums {
    pub(super) async fn with_fees() -> Self {
        let museums = Self::new().await;
        museums.set_fee(200).await;
        museums
    }

    async fn set_fee(&self, fee: i64) {
        self.import(include_str!("prices.yaml").replace("$FEE", &fee.to_string()))
            .await;
    }

    /// What an exchange of an order would cost.
    pub(super) async fn difference(&self, order: &Value, mut change: Value) -> i64 {
        change["dry_run"] = true.into();
        units(&self.step(BUYER, order, "rebook", change).await.ok()["difference"])
    }
}

/// The fees that were not returned.
fn fees(sale: &Value) -> Vec<String> {
    let kept = sale["fees"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|fee| fee["cancelled"] != true);
    kept.map(|fee| {
        format!(
            "{} {} x {}",
            text(&fee["fee"]),
            fee["quantity"],
            units(&fee["unit_price"])
        )
    })
    .collect()
}

fn at_lighthouse(unit: &str) -> Value {
    json!({ "venue": "lighthouse", "slot": slot(14), "unit": unit, "quantity": 2 })
}

#[tokio::test]
async fn fee_follows_the_channel_spares_free_tickets_and_counts_in_max_total() {
    let museums = Museums::with_fees().await;
    let lines = [line("pupil", 2), line("family", 1), line("adult", 1), line("child", 1)];
    let hold = |channel, max| json!({ "venue": "harbour", "lines": lines, "channel": channel, "max_total": eur(max) });
    for route in ["/v1/bookings", "/v1/orders"] {
        // Without a token, `kiosk` is no way around the fee.
        for channel in ["web", "kiosk"] {
            let refused = museums.post(BUYER, route, hold(channel, 6_599)).await;
            assert_eq!(refused.1["total"], eur(6_600));
            refused.refused("price_changed");
        }
        let held = museums.post(BUYER, route, hold("web", 6_600)).await.ok();
        assert_eq!(fees(&held), ["booking 4 x 200"]);
        assert!(held["goods"].is_null());
        museums.step(BUYER, &held, "release", Value::Null).await.ok();
        assert!(museums.post(COUNTER, route, hold("counter", 5_900)).await.ok()["fees"].is_null());
    }
}

#[tokio::test]
async fn order_shows_the_fees_of_each_museum_and_a_promo_code_leaves_them() {
    let museums = Museums::with_fees().await;
    let placed = museums
        .order(
            "harbour",
            &[line("adult", 1), at_lighthouse("child"), at_lighthouse("adult")],
        )
        .await;
    let open = museums.get(&path(&placed)).await;
    for order in [&placed, &open, &museums.pay_online(&placed).await] {
        assert_eq!(fees(order), ["booking 1 x 200", "service 1 x 106"]);
        assert_eq!(order["fees"][1]["venue"], "lighthouse");
        assert_eq!(
            (units(&order["total"]), units(&order["tax"])),
            (3_306, 79 + 11 + 91 + 6)
        );
    }
    let order = museums
        .order("harbour", &[line("adult", 1), at_lighthouse("child")])
        .await;
    let code = museums.promo_code(json!({ "basis_points": 10_000 })).await;
    museums.enter(&order, "promo-code", &code).await.ok();
    museums.pay_online(&order).await;
    assert_eq!(museums.router.provider.kept(), 3_306 + 306);
}

#[tokio::test]
async fn buyer_loses_the_fee_and_staff_return_it_with_its_tickets() {
    let museums = Museums::with_fees().await;
    let kept = || museums.router.provider.kept();
    let order = museums
        .paid_order(&[line("adult", 1), line("pupil", 2), line("family", 1)])
        .await;
    assert!(museums.step(BUYER, &order, "cancel", json!({ "lines": [64] })).await.0 >= 400);
    museums
        .step(BUYER, &order, "cancel", json!({ "lines": [0] }))
        .await
        .ok();
    assert_eq!(kept(), 4_400 + 800);
    museums
        .step(COUNTER, &order, "cancel", json!({ "lines": [1] }))
        .await
        .ok();
    assert_eq!(kept(), 3_000 + 400);
    // The family is the first line after this, and its fee follows it.
    museums
        .step(BUYER, &order, "rebook", json!({ "slot": slot(11) }))
        .await
        .ok();
    museums.step(COUNTER, &order, "cancel", Value::Null).await.ok();
    let ended = museums.get(&path(&order)).await;
    assert_eq!((kept(), text(&ended["status"])), (200, "cancelled"));
    assert_eq!(fees(&ended), ["booking 1 x 200"]);
    assert_eq!(museums.balance("harbour", "sales").await, -189);
    assert_eq!(museums.ways_of_payment("harbour").await, ["online 200"]);
}

#[tokio::test]
async fn exchange_charges_further_tickets_at_the_fee_that_the_buyer_saw() {
    let museums = Museums::new().await;
    let before_fees = museums.paid_order(&[line("adult", 1)]).await;
    museums.set_fee(200).await;
    assert_eq!(museums.difference(&before_fees, json!({ "slot": slot(11) })).await, 0);
    let order = museums.paid_order(&[line("adult", 2)]).await;
    museums.set_fee(300).await;
    assert_eq!(museums.difference(&order, json!({ "slot": slot(11) })).await, 0);
    assert_eq!(
        museums.difference(&order, json!({ "lines": [line("adult", 1)] })).await,
        -1_400
    );
    let unpaid = museums
        .step(BUYER, &order, "rebook", json!({ "lines": [line("adult", 3)] }))
        .await
        .ok();
    assert_eq!(unpaid["exchange"]["due"], eur(1_700));
    museums.set_fee(900).await;
    assert_eq!(
        fees(&museums.pay_online(&order).await),
        ["booking 2 x 200", "booking 1 x 300"]
    );
    museums.cancel_day("harbour").await;
    assert_eq!(museums.router.provider.kept(), 0);
}

#[tokio::test]
async fn later_fee_is_credited_on_its_own_invoice_and_missing_in_a_replayed_hold() {
    let museums = Museums::with_fees().await;
    let hold = json!({ "venue": "harbour", "lines": [line("adult", 1)], "goods": [{ "good": "book" }] });
    let key = key(9_000);
    let send = || museums.send_with_key(BUYER, &key, "POST", "/v1/bookings", hold.clone());
    let held = send().await.ok();
    museums.step(COUNTER, &held, "confirm", cash("a")).await.ok();
    let more = json!({ "lines": [line("adult", 3)], "payment": cash("a")["payment"] });
    assert_eq!(
        museums.step(COUNTER, &held, "rebook", more).await.ok()["difference"],
        eur(3_200)
    );
    museums.step(COUNTER, &held, "cancel", Value::Null).await.ok();
    assert_eq!(museums.in_drawer("harbour").await, 0);
    assert_eq!(send().await.ok(), held);
    let documents = museums.get(&format!("{}/documents", path(&held))).await;
    let documents = documents["documents"].as_array().unwrap();
    let totals: Vec<i64> = documents
        .iter()
        .map(|document| units(&document["total"]).abs())
        .collect();
    assert_eq!(totals, [4_100, 1_400, 4_600, 4_600, 2_700]);
}

#[tokio::test]
async fn bundle_has_no_fee_also_when_it_moves() {
    let museums = Museums::with_fees().await;
    let pass = museums.pay_online(&museums.pass(json!({ "adult": 1 })).await).await;
    let moved = museums
        .step(BUYER, &pass, "rebook", json!({ "venue": "harbour", "slot": slot(11) }))
        .await
        .ok();
    assert_eq!(
        (&moved["total"], &moved["fees"], &moved["exchange"]),
        (&eur(1_900), &Value::Null, &Value::Null)
    );
}
