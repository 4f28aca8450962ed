//! Every amount in the account `takings` is listed, and can be settled.

use rotunda_payments::payment::RefundState;
use rotunda_protocol::version::{ORDERS, RULES_V4};
use serde_json::{Value, json};

use super::{ADMIN, BUYER, COUNTER, Museums, Reply, cash, eur, line, path, text, units};

impl Museums {
    /// Kind and amount of everything that is owed at `harbour`, read in pages of two.
    pub(super) async fn owed(&self) -> Vec<String> {
        let (mut all, mut cursor) = (Vec::new(), String::new());
        loop {
            let page = self.get(&format!("/v1/venues/harbour/owed?limit=2{cursor}")).await;
            let data = page["data"].as_array().unwrap().iter();
            all.extend(data.map(|owed| format!("{} {}", text(&owed["kind"]), units(&owed["amount"]))));
            match page["next_cursor"].as_str() {
                Some(next) => cursor = format!("&cursor={next}"),
                None => return all,
            }
        }
    }

    async fn settle(&self, token: &str, sale: &Value, how: Value) -> Reply {
        let path = format!("/v1/venues/harbour/owed/{}/settle", text(&sale["reference"]));
        self.post(token, &path, how).await
    }

    async fn sell(&self, route: &str, adults: u32, payment: Value) -> Value {
        let sale = json!({ "venue": "harbour", "channel": "counter", "lines": [line("adult", adults)] });
        let held = self.post(COUNTER, route, sale).await.ok();
        self.step(COUNTER, &held, "confirm", payment).await.ok()
    }

    /// The sum of the amounts of the events of these types.
    async fn in_events(&self, types: &str) -> i64 {
        let events = self.get(&format!("/v1/events?venue=harbour&types={types}")).await;
        events["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|event| units(&event["amount"]))
            .sum()
    }
}

fn on_account() -> Value {
    json!({ "payment": { "method": "account" } })
}

#[tokio::test]
async fn refunds_of_a_cancelled_day_are_paid_out_once() {
    let museums = Museums::new().await;
    let order = museums.sell("/v1/orders", 1, cash("a")).await;
    let booking = museums.sell("/v1/bookings", 2, cash("a")).await;
    museums.cancel_day("harbour").await;
    assert_eq!(
        museums.in_drawer("harbour").await,
        4_200,
        "nobody has handed anything out"
    );
    assert_eq!(museums.owed().await, ["refund 1400", "refund 2800"]);

    museums
        .settle(COUNTER, &order, json!({ "method": "cash", "drawer": "b" }))
        .await
        .refused("drawer_closed");
    for sale in [&order, &booking] {
        museums.settle(COUNTER, sale, cash("a")["payment"].clone()).await.ok();
        museums
            .settle(COUNTER, sale, json!({ "method": "card" }))
            .await
            .refused("nothing_owed");
    }
    assert_eq!(museums.get(&path(&order)).await["counter_payment"]["owed"], eur(0));
    assert_eq!((museums.in_drawer("harbour").await, museums.owed().await), (0, vec![]));
    assert_eq!(museums.balance("harbour", "takings").await, 0);
}

#[tokio::test]
async fn sale_on_account_is_paid_in_parts_or_written_off() {
    let museums = Museums::new().await;
    let school = museums.sell("/v1/bookings", 10, on_account()).await;
    let transfer = |amount| json!({ "method": "transfer", "amount": eur(amount) });
    museums.settle(COUNTER, &school, transfer(1)).await.refused("forbidden");
    museums
        .settle(ADMIN, &school, transfer(14_001))
        .await
        .refused("invalid_amount");
    assert_eq!(
        museums.settle(ADMIN, &school, transfer(13_000)).await.ok()["left"],
        eur(1_000)
    );
    assert_eq!(museums.owed().await, ["unpaid 1000"]);
    museums
        .step(COUNTER, &school, "rebook", json!({ "lines": [line("adult", 9)] }))
        .await
        .ok();
    assert_eq!(museums.owed().await, ["refund 400"]);
    museums
        .settle(ADMIN, &school, json!({ "method": "written_off" }))
        .await
        .ok();
    assert_eq!(
        (museums.balance("harbour", "takings").await, museums.owed().await),
        (0, vec![])
    );
    assert_eq!(museums.balance("harbour", "bank").await, 13_000);
    assert_eq!(
        museums.ways_of_payment("harbour").await,
        ["transfer 13000", "written_off -400"]
    );
}

#[tokio::test]
async fn amount_that_was_written_off_is_not_refunded() {
    let museums = Museums::new().await;
    let school = museums.sell("/v1/bookings", 10, on_account()).await;
    museums
        .settle(ADMIN, &school, json!({ "method": "transfer", "amount": eur(10_000) }))
        .await
        .ok();
    museums
        .settle(ADMIN, &school, json!({ "method": "written_off" }))
        .await
        .ok();
    museums
        .step(COUNTER, &school, "rebook", json!({ "lines": [line("adult", 9)] }))
        .await
        .ok();
    assert_eq!(
        (museums.balance("harbour", "goodwill").await, museums.owed().await),
        (2_600, vec![])
    );
    museums.step(COUNTER, &school, "cancel", Value::Null).await.ok();
    assert_eq!(museums.owed().await, ["refund 10000"]);
    assert_eq!(
        museums.ways_of_payment("harbour").await,
        ["unpaid -10000", "transfer 10000"]
    );
}

#[tokio::test]
async fn amounts_from_before_the_upgrade_are_listed() {
    let museums = Museums::of_version(ORDERS).await;
    museums.sell("/v1/bookings", 3, on_account()).await;
    let order = museums.sell("/v1/orders", 1, cash("a")).await;
    museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
    museums.router.provider.set_refunds(RefundState::Failed);
    let mut failed = Vec::new();
    for _ in 0..2 {
        let order = museums.order("harbour", &[line("adult", 2)]).await;
        museums.pay_online(&order).await;
        failed.push(museums.step(BUYER, &order, "cancel", Value::Null).await.ok());
    }
    let noted = format!("/v1/admin/orders/{}/refunds/1/settle", text(&failed[0]["reference"]));
    museums.post(ADMIN, &noted, Value::Null).await.ok();
    museums
        .send(ADMIN, "GET", "/v1/venues/harbour/owed", Value::Null)
        .await
        .refused("nodes_behind");

    museums.router.cluster.raise_version(RULES_V4);
    assert_eq!(museums.owed().await, ["refund 1400", "refund 2800", "unpaid 4200"]);
    museums
        .settle(ADMIN, &failed[1], json!({ "method": "transfer" }))
        .await
        .ok();
    assert_eq!(museums.get("/v1/admin/orders/attention").await["orders"], json!([]));
    assert_eq!(museums.owed().await, ["refund 1400", "unpaid 4200"]);
}

#[tokio::test]
async fn drawer_that_cannot_pay_refuses_the_cancellation_of_an_order() {
    let museums = Museums::new().await;
    let order = museums.sell("/v1/orders", 1, cash("a")).await;
    museums
        .post(
            COUNTER,
            "/v1/venues/harbour/drawers/b/open",
            json!({ "float": eur(1_399) }),
        )
        .await
        .ok();
    museums
        .step(COUNTER, &order, "cancel", cash("b"))
        .await
        .refused("quantity_out_of_range");
    museums
        .step(COUNTER, &order, "cancel", cash("c"))
        .await
        .refused("drawer_closed");
    let cancelled = museums.step(COUNTER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(
        (
            units(&cancelled["counter_payment"]["owed"]),
            museums.in_drawer("harbour").await
        ),
        (0, 0)
    );
}

#[tokio::test]
async fn events_have_sales_and_refunds_of_every_way_of_payment() {
    let museums = Museums::new().await;
    for balance in [5_000, 500] {
        let order = museums.order("harbour", &[line("adult", 1)]).await;
        let card = museums.gift_card(balance).await;
        match units(&museums.enter(&order, "gift-cards", &card["code"]).await.ok()["due"]) {
            0 => museums.step(BUYER, &order, "confirm", Value::Null).await.ok(),
            _ => museums.pay_online(&order).await,
        };
        museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
    }
    let refunded = museums.sell("/v1/orders", 1, cash("a")).await;
    museums.step(COUNTER, &refunded, "cancel", Value::Null).await.ok();
    let owed = museums.sell("/v1/orders", 1, cash("a")).await;
    museums.step(BUYER, &owed, "cancel", Value::Null).await.ok();
    assert_eq!(museums.in_events("order.confirmed").await, 5_600);
    assert_eq!(museums.in_events("order.refunded").await, 4_200);
    museums.settle(COUNTER, &owed, json!({ "method": "card" })).await.ok();
    assert_eq!(museums.in_events("order.refunded").await, 5_600);

    let booking = museums.sell("/v1/bookings", 3, cash("a")).await;
    museums
        .step(COUNTER, &booking, "rebook", json!({ "lines": [line("adult", 2)] }))
        .await
        .ok();
    museums.step(COUNTER, &booking, "cancel", Value::Null).await.ok();
    for (kind, sum) in [("confirmed", 4_200), ("rebooked", -1_400), ("cancelled", 2_800)] {
        assert_eq!(museums.in_events(&format!("booking.{kind}")).await, sum, "{kind}");
    }
}
