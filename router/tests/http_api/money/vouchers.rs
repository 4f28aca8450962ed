//! Gift cards give nothing for free, and nobody loses a promo code without a fault of their own.

use rotunda_booking::time::Timestamp;
use rotunda_payments::payment::PaymentState;
use serde_json::{Value, json};

use super::{ADMIN, BUYER, COUNTER, Museums, eur, line, path, text, units};

impl Museums {
    async fn change_card(&self, card: &Value, change: Value) {
        let path = format!("/v1/admin/venues/harbour/gift-cards/{}", card["number"]);
        self.send(ADMIN, "PATCH", &path, change).await.ok();
    }

    /// An order of two adults and a gift card of the same price.
    async fn order_with_card(&self) -> Value {
        let goods = [json!({ "good": "gift-card", "amount": eur(2_800) })];
        let order = json!({ "venue": "harbour", "lines": [line("adult", 2)], "goods": goods });
        self.post(BUYER, "/v1/orders", order).await.ok()
    }
}

#[tokio::test]
async fn dispute_blocks_the_cards_that_its_payment_has_bought() {
    let museums = Museums::new().await;
    let paid = museums.pay_online(&museums.order_with_card().await).await;
    museums.router.provider.dispute(1);
    let headers = [("scripted-signature", "genuine")];
    let news = museums
        .router
        .request("POST", "/v1/payment-webhooks/scripted", &headers, "pay_1".into());
    assert_eq!(news.await.status, 200);
    museums.step(BUYER, &paid, "confirm", Value::Null).await.ok();
    let order = museums.order("harbour", &[line("adult", 1)]).await;
    let code = &paid["goods"][0]["gift_card"];
    museums
        .enter(&order, "gift-cards", code)
        .await
        .refused("voucher_not_valid");
}

#[tokio::test]
async fn cancelled_tickets_do_not_turn_an_old_card_into_a_new_one() {
    let museums = Museums::new().await;
    let (old, order) = (museums.gift_card(2_800).await, museums.order_with_card().await);
    museums.enter(&order, "gift-cards", &old["code"]).await.ok();
    museums.pay_online(&order).await;
    museums
        .step(BUYER, &order, "cancel", json!({ "lines": [0] }))
        .await
        .ok();
    assert_eq!(museums.router.provider.kept(), 2_800);
    assert_eq!(museums.look_up(&old["code"]).await["balance"], eur(2_800));
    museums.step(COUNTER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(museums.router.provider.kept(), 0);
}

#[tokio::test]
async fn card_that_is_blocked_after_its_code_was_entered_does_not_pay() {
    let museums = Museums::new().await;
    let payment = json!({ "return_url": "https://tickets.example.org/thanks" });
    for (balance, step, body) in [(1_400, "confirm", Value::Null), (700, "payments", payment)] {
        let (card, order) = (
            museums.gift_card(balance).await,
            museums.order("harbour", &[line("adult", 1)]).await,
        );
        museums.enter(&order, "gift-cards", &card["code"]).await.ok();
        museums.change_card(&card, json!({ "blocked": true })).await;
        museums
            .step(BUYER, &order, step, body)
            .await
            .refused("voucher_not_valid");
        assert_eq!(units(&museums.get(&path(&order)).await["due"]), 1_400);
        museums.pay_online(&order).await;
    }
    assert_eq!(museums.router.provider.kept(), 2_800);
}

#[tokio::test]
async fn staff_see_a_refund_that_went_to_a_blocked_card() {
    let museums = Museums::new().await;
    let (card, order) = (
        museums.gift_card(2_000).await,
        museums.order("harbour", &[line("adult", 1)]).await,
    );
    museums.enter(&order, "gift-cards", &card["code"]).await.ok();
    museums.step(BUYER, &order, "confirm", Value::Null).await.ok();
    museums
        .change_card(&card, json!({ "blocked": true, "adjust": eur(-600) }))
        .await;
    museums.step(BUYER, &order, "cancel", Value::Null).await.ok();
    assert_eq!(museums.owed().await, ["blocked_gift_card 1400"]);
    museums.change_card(&card, json!({ "adjust": eur(-1_400) })).await;
    assert_eq!(museums.owed().await, [""; 0]);
}

#[tokio::test]
async fn returned_money_renews_only_itself() {
    let museums = Museums::new().await;
    let (card, order) = (
        museums.gift_card(20_000).await,
        museums.order("harbour", &[line("adult", 1)]).await,
    );
    museums
        .change_card(&card, json!({ "expires_at": "2026-11-22T10:05:00Z" }))
        .await;
    museums.enter(&order, "gift-cards", &card["code"]).await.ok();
    museums.router.cluster.advance(10);
    museums.step(BUYER, &order, "release", Value::Null).await.ok();
    let card = museums.look_up(&card["code"]).await;
    assert_eq!((&card["status"], &card["balance"]), (&json!("active"), &eur(1_400)));
    assert_eq!(museums.balance("harbour", "gift_cards").await, -1_400);
}

#[tokio::test]
async fn sold_card_lasts_until_the_end_of_its_last_local_day() {
    let museums = Museums::new().await;
    // 02:42 on 23 November in Chatham.
    museums.router.cluster.advance(177);
    let goods = [json!({ "good": "gift-card", "amount": { "amount": 5_000, "currency": "NZD" } })];
    let order = museums
        .post(BUYER, "/v1/orders", json!({ "venue": "island", "goods": goods }))
        .await
        .ok();
    let card = museums
        .look_up(&museums.pay_online(&order).await["goods"][0]["gift_card"])
        .await;
    let end = Timestamp::parse_rfc3339(text(&card["expires_at"]));
    assert_eq!(end, Timestamp::parse_rfc3339("2029-11-24T00:00:00+13:45"));
}

#[tokio::test]
async fn code_applies_to_every_ticket_of_an_exchange() {
    let museums = Museums::new().await;
    for (terms, difference) in [
        (json!({ "basis_points": 2_500 }), -45),
        (json!({ "amount": eur(700) }), -60),
    ] {
        let order = museums.order("harbour", &[line("adult", 2)]).await;
        museums
            .enter(&order, "promo-code", &museums.promo_code(terms).await)
            .await
            .ok();
        museums.pay_online(&order).await;
        let exchanged = museums
            .step(BUYER, &order, "rebook", json!({ "lines": [line("student", 2)] }))
            .await
            .ok();
        assert_eq!(units(&exchanged["total"]), 2_100 + difference);
    }
}

#[tokio::test]
async fn use_of_a_code_is_free_again_if_the_museum_cancels() {
    let museums = Museums::new().await;
    let code = museums.promo_code(json!({ "basis_points": 10_000, "limit": 1 })).await;
    let won = museums.order("harbour", &[line("adult", 1)]).await;
    museums.enter(&won, "promo-code", &code).await.ok();
    museums.step(BUYER, &won, "confirm", Value::Null).await.ok();
    museums.cancel_day("harbour").await;
    assert_eq!(museums.get(&path(&won)).await["discount"]["amount"], eur(1_400));
    // A buyer's own cancellation does not free it.
    let next = museums.order("lighthouse", &[line("adult", 1)]).await;
    museums.enter(&next, "promo-code", &code).await.ok();
    museums.step(BUYER, &next, "confirm", Value::Null).await.ok();
    museums.step(BUYER, &next, "cancel", Value::Null).await.ok();
    let third = museums.order("lighthouse", &[line("adult", 1)]).await;
    museums
        .enter(&third, "promo-code", &code)
        .await
        .refused("voucher_used_up");
}

#[tokio::test]
async fn buyer_replaces_a_code_and_takes_it_off() {
    let museums = Museums::new().await;
    let all = museums.promo_code(json!({ "basis_points": 10_000, "limit": 1 })).await;
    let quarter = museums.promo_code(json!({ "basis_points": 2_500 })).await;
    let pass = museums.pass(json!({ "adult": 2 })).await;
    museums.enter(&pass, "promo-code", &all).await.ok();
    assert_eq!(
        museums.enter(&pass, "promo-code", &quarter).await.ok()["total"],
        eur(2_850)
    );
    assert_eq!(
        museums.get(&format!("/v1/admin/promo-codes/{}", text(&all))).await["used"],
        0
    );
    let cheap = museums.begin_payment(&pass).await;
    let plain = museums
        .send(BUYER, "DELETE", &format!("{}/promo-code", path(&pass)), Value::Null)
        .await
        .ok();
    assert_eq!(
        (&plain["legs"], &plain["tax"], &plain["discount"]),
        (&pass["legs"], &pass["tax"], &Value::Null)
    );
    assert_eq!(plain["payments"][cheap - 1]["status"], "voided");
    museums.pay_online(&pass).await;
    assert_eq!(museums.router.provider.kept(), 3_800);
}

#[tokio::test]
async fn payment_from_before_a_card_was_taken_off_buys_nothing() {
    let museums = Museums::new().await;
    let (card, order) = (
        museums.gift_card(1_000).await,
        museums.order("harbour", &[line("adult", 1)]).await,
    );
    let entered = museums.enter(&order, "gift-cards", &card["code"]).await.ok();
    museums
        .router
        .provider
        .set(museums.begin_payment(&order).await, PaymentState::Captured);
    let removal = format!(
        "{}/gift-cards/{}",
        path(&order),
        text(&entered["gift_cards"][0]["last4"])
    );
    for _ in 0..2 {
        assert_eq!(
            museums.send(BUYER, "DELETE", &removal, Value::Null).await.ok()["due"],
            eur(1_400)
        );
    }
    assert_eq!(museums.look_up(&card["code"]).await["balance"], eur(1_000));
    museums
        .step(BUYER, &order, "confirm", Value::Null)
        .await
        .refused("payment_required");
    museums.pay_online(&order).await;
    assert_eq!(museums.router.provider.kept(), 1_400);
}
