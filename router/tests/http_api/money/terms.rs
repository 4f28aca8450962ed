//! Terms of refund and change bind buyers, also in an exchange, and their fees add up everywhere.

use rotunda_booking::time::{MINUTE, Timestamp};
use serde_json::{Value, json};

use super::{BUYER, COUNTER, Museums, cash, line, path, slot, text, units};

pub(super) const FEES: &str = "fees: [{ id: booking, name: Booking fee, amount: 100 }]";
const STEPS: &str = "refund: [{ until_hours_before: 72 }, { until_hours_before: 24, fee_basis_points: 5000 }]";
pub(super) const DAY: i64 = 24 * 60;

impl Museums {
    pub(super) async fn with_terms(fields: &[&str]) -> Self {
        let museums = Self::new().await;
        museums.set_terms(fields).await;
        museums
    }

    /// Gives the general admission of `harbour` these fields, and adds the product `garden`, which has no terms.
    async fn set_terms(&self, fields: &[&str]) {
        let products = format!(
            "- {{ id: garden, name: Garden, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 20, \
             units: [{{ id: adult, type: ADULT, price: 1400 }}, {{ id: family, type: FAMILY, pax: 3, price: 3000 }}] }}\n      \
             - id: general\n        {}",
            fields.join("\n        ")
        );
        self.import(
            include_str!("museums.yaml")
                .replace("$ADULT", "1400")
                .replace("- id: general", &products),
        )
        .await;
    }

    pub(super) async fn paid_order(&self, lines: &[Value]) -> Value {
        self.pay_online(&self.order("harbour", lines).await).await
    }

    /// An order that was paid online, and a booking that was paid in cash.
    pub(super) async fn both_sales(&self, lines: &[Value]) -> [Value; 2] {
        let held = self
            .post(BUYER, "/v1/bookings", json!({ "venue": "harbour", "lines": lines }))
            .await
            .ok();
        [
            self.paid_order(lines).await,
            self.step(COUNTER, &held, "confirm", cash("a")).await.ok(),
        ]
    }

    /// What `harbour` has earned, with tax. Its orders must have settled, and its report must add up.
    pub(super) async fn earned(&self) -> i64 {
        assert_eq!(self.balance("harbour", "clearing").await, 0);
        self.ways_of_payment("harbour").await;
        -self.balance("harbour", "sales").await - self.balance("harbour", "tax").await
    }

    /// The totals of a sale's documents; those of credit notes are negative.
    pub(super) async fn document_totals(&self, sale: &Value) -> Vec<i64> {
        let documents = self.get(&format!("{}/documents", path(sale))).await;
        let signed = |document: &Value| units(&document["total"]) * if document["kind"] == "invoice" { 1 } else { -1 };
        documents["documents"].as_array().unwrap().iter().map(signed).collect()
    }
}

pub(super) fn next_week() -> String {
    slot(10).replace("12-02", "12-09")
}

pub(super) fn garden(unit: &str, quantity: u32) -> Value {
    json!({ "slot": slot(10).replace("general", "garden"), "unit": unit, "quantity": quantity })
}

#[tokio::test]
async fn terms_of_the_hold_bind_the_buyer_but_not_staff() {
    let museums = Museums::with_terms(&[]).await;
    let earlier = museums.both_sales(&[line("adult", 1)]).await;
    museums.set_terms(&["refund: never", "change: never"]).await;
    let sales = museums.both_sales(&[line("adult", 1)]).await;
    let terms = json!([{ "product": "general", "refund": "never", "change": "never" }]);
    assert_eq!([&sales[0]["legs"][0]["terms"], &sales[1]["terms"]], [&terms; 2]);
    assert!(sales[0]["refund_terms"].is_null());
    let later = || json!({ "slot": slot(11) });
    for sale in &earlier {
        museums.step(BUYER, sale, "rebook", later()).await.ok();
        museums.step(BUYER, sale, "cancel", Value::Null).await.ok();
    }
    museums.set_terms(&[]).await;
    for sale in &sales {
        museums
            .step(BUYER, sale, "rebook", later())
            .await
            .refused("not_changeable");
        museums.step(COUNTER, sale, "rebook", later()).await.ok();
        museums
            .step(BUYER, sale, "cancel", Value::Null)
            .await
            .refused("not_refundable");
        museums.step(COUNTER, sale, "cancel", Value::Null).await.ok();
    }
    assert_eq!((museums.earned().await, museums.router.provider.kept()), (0, 0));
}

#[tokio::test]
async fn each_step_refunds_what_the_order_has_promised() {
    for (days, until, refund) in [(0, "2026-11-29", 2_800), (8, "2026-12-01", 1_400)] {
        let museums = Museums::with_terms(&[STEPS]).await;
        let order = museums.paid_order(&[line("adult", 2)]).await;
        museums.router.cluster.advance(days * DAY);
        let promised = &museums.get(&path(&order)).await["refund_terms"];
        assert_eq!(text(&promised["until"]), format!("{until}T10:00:00+00:00"));
        assert_eq!(
            (units(&promised["amount"]), units(&promised["fee"])),
            (refund, 2_800 - refund)
        );
        museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
        assert_eq!(
            [museums.router.provider.kept(), museums.earned().await],
            [2_800 - refund; 2]
        );
    }
}

#[tokio::test]
async fn cancellation_keeps_its_fee_and_the_booking_fee() {
    let museums = Museums::with_terms(&["refund: { until_hours_before: 24, fee: 200 }", FEES]).await;
    for sale in museums.both_sales(&[line("adult", 2), line("child", 1)]).await {
        let cancelled = museums.step(BUYER, &sale, "cancel", Value::Null).await.ok();
        assert_eq!(cancelled["status"], "cancelled");
        let fee = &cancelled["fees"][1];
        assert_eq!(
            (text(&fee["fee"]), units(&fee["total"]), units(&fee["tax"])),
            ("terms:refund", 400, 23)
        );
        assert_eq!(museums.document_totals(&sale).await, [3_000, -2_800, 400]);
    }
    assert_eq!((museums.router.provider.kept(), museums.earned().await), (600, 1_200));
    assert_eq!(museums.balance("harbour", "takings").await, -2_400);
}

#[tokio::test]
async fn gift_card_gets_back_its_part_less_the_fee() {
    let museums = Museums::with_terms(&["refund: { until_hours_before: 0, fee_basis_points: 2500 }"]).await;
    let (card, order) = (
        museums.gift_card(1_000).await,
        museums.order("harbour", &[line("adult", 1)]).await,
    );
    museums.enter(&order, "gift-cards", &card["code"]).await.ok();
    museums.pay_online(&order).await;
    museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(units(&museums.look_up(&card["code"]).await["balance"]), 650);
    assert_eq!((museums.router.provider.kept(), museums.earned().await), (0, 350));
}

#[tokio::test]
async fn museum_that_cancels_refunds_all_fees() {
    let museums = Museums::with_terms(&["refund: never", "change: { until_hours_before: 24, fee: 150 }", FEES]).await;
    let order = museums.paid_order(&[line("adult", 2)]).await;
    assert_eq!(order["refund_terms"]["lines"], json!([]));
    assert_eq!(units(&order["refund_terms"]["changes"][0]["fee"]), 300);
    let quote = museums
        .step(BUYER, &order, "rebook", json!({ "slot": slot(11), "dry_run": true }))
        .await
        .ok();
    assert_eq!([units(&quote["difference"]), units(&quote["fee"])], [300; 2]);
    museums
        .step(BUYER, &order, "rebook", json!({ "slot": slot(11) }))
        .await
        .ok();
    assert_eq!(units(&museums.pay_online(&order).await["total"]), 3_300);
    museums.cancel_day("harbour").await;
    assert_eq!((museums.router.provider.kept(), museums.earned().await), (0, 0));
    assert_eq!(
        museums.document_totals(&order).await,
        [3_000, -2_800, 3_100, -3_100, -200]
    );
}

#[tokio::test]
async fn deadline_that_passes_while_the_buyer_pays_does_not_count() {
    let museums = Museums::with_terms(&["change: { until_hours_before: 24, fee: 150 }"]).await;
    let [order, booking] = museums.both_sales(&[line("adult", 1)]).await;
    let time = |value: &Value| Timestamp::parse_rfc3339(text(value)).unwrap().0 / MINUTE;
    let left = time(&order["refund_terms"]["changes"][0]["until"]) - time(&order["created_at"]);
    museums.router.cluster.advance(left - 1);
    museums
        .step(BUYER, &order, "rebook", json!({ "slot": slot(11) }))
        .await
        .ok();
    museums.router.cluster.advance(1);
    museums
        .step(BUYER, &booking, "rebook", json!({ "slot": slot(11) }))
        .await
        .refused("not_changeable");
    assert_eq!(museums.pay_online(&order).await["tickets"][0]["slot"], slot(11));
}

#[tokio::test]
async fn exchange_refunds_nothing_of_a_ticket_without_refund() {
    let museums = Museums::with_terms(&["refund: never"]).await;
    for sale in museums.both_sales(&[line("adult", 2)]).await {
        let exchange = |lines: Value| museums.step(BUYER, &sale, "rebook", json!({ "lines": lines }));
        exchange(json!([line("adult", 1)])).await.refused("not_refundable");
        exchange(json!([line("adult", 1), line("child", 1)])).await.ok();
        exchange(json!([garden("adult", 1), line("child", 1)])).await.ok();
        museums
            .step(BUYER, &sale, "cancel", json!({ "lines": [0] }))
            .await
            .refused("not_refundable");
    }
    assert_eq!((museums.router.provider.kept(), museums.earned().await), (2_800, 5_600));
    // Nor does a flexible ticket make this product refundable.
    let order = museums.paid_order(&[garden("adult", 1)]).await;
    museums
        .step(BUYER, &order, "rebook", json!({ "slot": slot(10) }))
        .await
        .ok();
    museums
        .step(BUYER, &order, "cancel", Value::Null)
        .await
        .refused("not_refundable");
}

#[tokio::test]
async fn later_slot_does_not_bring_back_a_passed_deadline() {
    let museums = Museums::with_terms(&[STEPS]).await;
    let sales = museums.both_sales(&[line("adult", 2)]).await;
    museums.router.cluster.advance(8 * DAY);
    for sale in sales {
        museums
            .step(BUYER, &sale, "rebook", json!({ "lines": [line("adult", 1)] }))
            .await
            .ok();
        museums
            .step(BUYER, &sale, "rebook", json!({ "slot": next_week() }))
            .await
            .ok();
        museums.step(BUYER, &sale, "cancel", Value::Null).await.ok();
    }
    assert_eq!((museums.router.provider.kept(), museums.earned().await), (1_400, 2_800));
}

#[tokio::test]
async fn only_refundable_products_are_offered_and_no_part_of_a_bundle() {
    let museums = Museums::with_terms(&["refund: never"]).await;
    let order = museums.paid_order(&[line("adult", 1), garden("adult", 1)]).await;
    let pass = museums.pay_online(&museums.pass(json!({ "adult": 1 })).await).await;
    for (sale, lines) in [(&order, json!([1])), (&pass, json!([]))] {
        assert_eq!(sale["refund_terms"]["lines"], lines);
        museums
            .step(BUYER, sale, "cancel", Value::Null)
            .await
            .refused("not_refundable");
    }
    museums
        .step(BUYER, &order, "cancel", json!({ "lines": [1] }))
        .await
        .ok();
    assert_eq!(museums.router.provider.kept(), 1_400 + 1_900);
}

#[tokio::test]
async fn order_shows_no_terms_for_a_dropped_slot() {
    let museums = Museums::with_terms(&["refund: never", "change: never"]).await;
    let [order, booking] = museums.both_sales(&[line("adult", 1)]).await;
    museums
        .set_terms(&["opening: [{ days: [wed], from: '12:00', to: '18:00' }]"])
        .await;
    assert_eq!(
        units(&museums.get(&path(&order)).await["refund_terms"]["amount"]),
        1_400
    );
    assert!(museums.get(&path(&booking)).await["terms"].is_null());
    museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(museums.router.provider.kept(), 0);
}
