//! Who may record a payment, and what a counter's drawer gets.

use serde_json::{Value, json};

use super::{ADMIN, BUYER, COUNTER, Museums, cash, eur, line, path, slot, text, units};

const RIVAL: &str = r#"
network: { id: rival, name: Rival, hold_minutes: 10, max_units_per_booking: 20 }
venues:
  - { id: rival-one, name: Rival, city: Porto, time_zone: Europe/Lisbon, currency: EUR, tax_basis_points: 600,
      building_capacity: 100, opening: [{ days: [wed], from: "09:00", to: "18:00" }],
      products: [{ id: general, name: Rooms, kind: timed, slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 20,
                   units: [{ id: child, type: CHILD, price: 0 }] }] }
"#;

impl Museums {
    async fn counter_of(&self, network: &str, venue: &str) -> String {
        let token = json!({ "name": venue, "role": "counter", "network": network, "venues": [venue] });
        let issued = self.post(ADMIN, "/v1/admin/tokens", token).await.ok();
        format!("Bearer {}", text(&issued["secret"]))
    }

    /// The kind of each document of the till export, with its ways of payment.
    async fn till(&self, venue: &str) -> Vec<String> {
        let export = self.get(&format!("/v1/venues/{venue}/till-export")).await;
        let shown = |document: &Value| {
            let parts = document["payments"].as_array().unwrap().iter();
            let parts = parts.map(|part| format!(" {} {}", text(&part["method"]), units(&part["amount"])));
            text(&document["kind"]).to_owned() + &parts.collect::<String>()
        };
        export["documents"].as_array().unwrap().iter().map(shown).collect()
    }
}

#[tokio::test]
async fn counter_takes_no_money_for_museums_that_its_token_lacks() {
    let museums = Museums::new().await;
    museums.import(RIVAL.to_owned()).await;
    let (rival, harbour) = (
        museums.counter_of("rival", "rival-one").await,
        museums.counter_of("coast", "harbour").await,
    );
    let by_card = || json!({ "payment": { "method": "card" } });
    let mut adults = line("adult", 10);
    adults["venue"] = "harbour".into();
    let order = museums.order("rival-one", &[line("child", 1), adults]).await;
    assert_eq!(museums.step(&rival, &order, "confirm", by_card()).await.0, 403);
    // Nor does a token for all venues: one network would owe the other.
    museums
        .step(COUNTER, &order, "confirm", by_card())
        .await
        .refused("order_state");
    assert_eq!(museums.get(&path(&order)).await["status"], "open");

    museums.pay_online(&order).await;
    assert_eq!(
        museums.step(&rival, &order, "cancel", json!({ "lines": [1] })).await.0,
        403
    );
    let moved = json!({ "venue": "harbour", "slot": slot(11) });
    assert_eq!(museums.step(&rival, &order, "rebook", moved).await.0, 403);

    let pass = museums.pass(json!({ "adult": 1 })).await;
    assert_eq!(museums.step(&harbour, &pass, "confirm", by_card()).await.0, 403);
    museums.step(COUNTER, &pass, "confirm", by_card()).await.ok();
}

#[tokio::test]
async fn only_staff_confirm_their_hold_without_payment() {
    let museums = Museums::new().await;
    let hold = json!({ "venue": "harbour", "channel": "phone", "lines": [line("adult", 2)] });
    let held = museums.post(COUNTER, "/v1/bookings", hold).await.ok();
    museums
        .step(BUYER, &held, "confirm", Value::Null)
        .await
        .refused("payment_required");
    museums.step(COUNTER, &held, "confirm", Value::Null).await.ok();
}

#[tokio::test]
async fn second_cashier_is_not_told_that_the_cash_was_recorded() {
    let museums = Museums::new().await;
    let order = museums.order("harbour", &[line("adult", 2)]).await;
    let confirm = format!("{}/confirm", path(&order));
    for key in ["first-cashier-0001", "first-cashier-0001", ""] {
        museums
            .send_with_key(COUNTER, key, "POST", &confirm, cash("a"))
            .await
            .ok();
    }
    museums.post(COUNTER, &confirm, cash("b")).await.refused("order_state");
    museums.post(COUNTER, &confirm, cash("a")).await.refused("order_state");
    museums
        .send_with_key(COUNTER, "", "POST", &confirm, cash("b"))
        .await
        .refused("order_state");
    assert_eq!(museums.in_drawer("harbour").await, 2_800);
}

#[tokio::test]
async fn counter_takes_the_difference_of_an_exchange() {
    let museums = Museums::new().await;
    let order = museums.order("harbour", &[line("adult", 2)]).await;
    museums.pay_online(&order).await;
    let more = json!({ "lines": [line("adult", 4)] });
    assert_eq!(
        units(&museums.step(BUYER, &order, "rebook", more).await.ok()["exchange"]["due"]),
        2_800
    );
    let exchanged = museums.step(COUNTER, &order, "confirm", cash("a")).await.ok();
    assert_eq!(
        (units(&exchanged["total"]), &exchanged["exchange"]),
        (5_600, &Value::Null)
    );
    assert_eq!(museums.in_drawer("harbour").await, 2_800);
    let documents = [
        "invoice online 2800",
        "credit_note offset 2800",
        "invoice offset 2800 cash 2800",
    ];
    assert_eq!(museums.till("harbour").await, documents);

    museums.step(COUNTER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(
        (museums.in_drawer("harbour").await, museums.router.provider.kept()),
        (0, 0)
    );
    assert_eq!(museums.balance("harbour", "clearing").await, 0);
}

#[tokio::test]
async fn cash_for_an_exchange_that_the_museum_refuses_goes_back() {
    let museums = Museums::new().await;
    let order = museums.order("harbour", &[line("adult", 1)]).await;
    museums.pay_online(&order).await;
    let later = json!({ "lines": [{ "slot": slot(11), "unit": "adult", "quantity": 2 }] });
    museums.step(BUYER, &order, "rebook", later).await.ok();
    let closing = format!("/v1/admin/venues/harbour/slots/{}", slot(11));
    museums
        .send(ADMIN, "PUT", &closing, json!({ "closed": true }))
        .await
        .ok();
    museums
        .step(COUNTER, &order, "confirm", cash("a"))
        .await
        .refused("order_state");
    assert_eq!(
        (museums.in_drawer("harbour").await, museums.router.provider.kept()),
        (0, 1_400)
    );
    assert_eq!(museums.balance("harbour", "clearing").await, 0);
}

#[tokio::test]
async fn buyer_at_home_moves_no_drawer_and_keeps_the_goods() {
    let museums = Museums::new().await;
    let sale = json!({ "venue": "harbour", "lines": [line("adult", 2)], "goods": [{ "good": "book" }] });
    let by_card = json!({ "payment": { "method": "card" } });
    for (route, payment) in [
        ("/v1/bookings", cash("a")),
        ("/v1/bookings", by_card),
        ("/v1/orders", cash("a")),
    ] {
        let held = museums.post(BUYER, route, sale.clone()).await.ok();
        museums.step(COUNTER, &held, "confirm", payment).await.ok();
        let before = museums.in_drawer("harbour").await;
        museums
            .step(BUYER, &held, "cancel", Value::Null)
            .await
            .refused("staff_only");
        museums.step(BUYER, &held, "cancel", json!({ "lines": [0] })).await.ok();
        assert_eq!(museums.in_drawer("harbour").await, before, "{route}");
    }
    assert_eq!(museums.balance("harbour", "takings").await, -3 * 2_800);

    // This museum gives tickets to buyers who have not paid.
    let hold = json!({ "venue": "lake", "lines": [line("adult", 1)] });
    let held = museums.post(BUYER, "/v1/bookings", hold).await.ok();
    museums.step(COUNTER, &held, "confirm", cash("a")).await.ok();
    museums
        .step(BUYER, &held, "rebook", json!({ "lines": [line("adult", 9)] }))
        .await
        .ok();
    assert_eq!(museums.in_drawer("lake").await, 1_250);
}

#[tokio::test]
async fn sale_is_paid_partly_in_cash_and_partly_by_card() {
    let museums = Museums::new().await;
    let split = |card: i64| json!({ "payment": { "method": "cash", "drawer": "a", "card_amount": card } });
    let sale = json!({ "venue": "harbour", "channel": "counter", "lines": [line("adult", 2)] });
    let mut sales = Vec::new();
    for route in ["/v1/bookings", "/v1/orders"] {
        let held = museums.post(COUNTER, route, sale.clone()).await.ok();
        for wrong in [0, -1, 2_800, i64::MIN] {
            museums
                .step(COUNTER, &held, "confirm", split(wrong))
                .await
                .refused("invalid_amount");
        }
        sales.push(museums.step(COUNTER, &held, "confirm", split(2_000)).await.ok());
        museums
            .step(COUNTER, &held, "cancel", split(2_000))
            .await
            .refused("invalid_body");
    }
    let (booking, sold) = (&sales[0], &sales[1]);
    let found = format!("/v1/venues/harbour/bookings?text={}", text(&booking["reference"]));
    let found = &museums.get(&found).await["data"][0];
    assert_eq!(
        (text(&found["paid_by"]), units(&found["card_amount"])),
        ("split", 2_000)
    );
    assert_eq!(sold["counter_payment"]["method"], "split");
    assert_eq!(sold["counter_payment"]["card_amount"], eur(2_000));
    assert_eq!(
        (
            museums.in_drawer("harbour").await,
            museums.balance("harbour", "card").await
        ),
        (1_600, 4_000)
    );
    assert_eq!(museums.till("harbour").await, ["invoice card 2000 cash 800"; 2]);
    // Each part goes back the way it came.
    for (sale, left) in [(sold, (800, 2_000)), (booking, (0, 0))] {
        museums.step(COUNTER, sale, "cancel", Value::Null).await.ok();
        let cash = museums.in_drawer("harbour").await;
        assert_eq!((cash, museums.balance("harbour", "card").await), left);
    }
    assert_eq!(
        museums.till("harbour").await[2..],
        ["credit_note order 2800", "credit_note cash 800 card 2000"]
    );
}

#[tokio::test]
async fn cash_for_the_safe_is_no_difference() {
    let museums = Museums::new().await;
    let moved = async |way: &str, amount| {
        let path = format!("/v1/venues/harbour/drawers/a/{way}");
        museums
            .post(COUNTER, &path, json!({ "amount": eur(amount), "note": "safe" }))
            .await
    };
    assert_eq!(moved("take-out", 5_000).await.ok()["expected"], eur(5_000));
    assert_eq!(moved("put-in", 2_000).await.ok()["moved"], eur(-3_000));
    moved("take-out", 7_001).await.refused("quantity_out_of_range");
    moved("put-in", 0).await.refused("invalid_body");
    assert_eq!(
        museums.get("/v1/venues/harbour/drawers").await["drawers"][0]["expected"],
        eur(7_000)
    );
    assert_eq!(museums.close_drawer().await["counted"], eur(7_000));
    moved("put-in", 1).await.refused("drawer_closed");
    assert_eq!(museums.balance("harbour", "safe").await, 3_000);
    assert_eq!(museums.balance("harbour", "cash_difference").await, 0);
}

#[tokio::test]
async fn till_export_names_the_way_that_each_document_was_paid() {
    let museums = Museums::new().await;
    let sale = json!({ "venue": "harbour", "lines": [line("child", 1)], "goods": [{ "good": "book" }] });
    let order = museums.post(BUYER, "/v1/orders", sale).await.ok();
    museums.step(COUNTER, &order, "confirm", cash("a")).await.ok();
    museums
        .step(BUYER, &order, "rebook", json!({ "lines": [line("adult", 1)] }))
        .await
        .ok();
    museums.pay_online(&order).await;
    assert_eq!(
        museums.till("harbour").await,
        ["invoice cash 2500", "invoice online 1400"]
    );

    let pass = museums.pass(json!({ "adult": 1 })).await;
    museums.step(COUNTER, &pass, "confirm", cash("a")).await.ok();
    assert_eq!(museums.till("lighthouse").await, ["invoice order 691"]);
}

#[tokio::test]
async fn exchange_leaves_the_price_of_tickets_that_stay() {
    let museums = Museums::new().await;
    let order = museums.order("harbour", &[line("adult", 2)]).await;
    museums.pay_online(&order).await;
    museums.set_adult_price(100).await;
    museums
        .step(BUYER, &order, "rebook", json!({ "slot": slot(10) }))
        .await
        .refused("nothing_to_rebook");
    museums.set_adult_price(1_900).await;
    museums
        .step(BUYER, &order, "rebook", json!({ "lines": [line("adult", 1)] }))
        .await
        .ok();
    assert_eq!(museums.router.provider.kept(), 1_400);
}
