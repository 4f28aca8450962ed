//! A refused cancellation of an order changes nothing, and a bundle is cancelled as a whole.

use serde_json::{Value, json};

use super::{BUYER, COUNTER, Museums, cash, line, path, slot, units};

#[tokio::test]
async fn buyer_cancels_the_same_tickets_of_a_pass_at_each_museum() {
    let museums = Museums::new().await;
    let pass = museums.pass(json!({ "adult": 1, "child": 1 })).await;
    museums.pay_online(&pass).await;
    for lines in [json!([2, 3]), json!([2]), json!([0, 3])] {
        museums
            .step(BUYER, &pass, "cancel", json!({ "lines": lines }))
            .await
            .refused("staff_only");
    }
    museums
        .step(BUYER, &pass, "cancel", json!({ "lines": [1, 3] }))
        .await
        .ok();
    assert_eq!(museums.router.provider.kept(), 1_900);
    // A museum refunds its own share, and the buyer may then cancel the rest.
    museums.cancel_day("lighthouse").await;
    museums.step(BUYER, &pass, "cancel", json!({ "lines": [0] })).await.ok();
    assert_eq!(museums.router.provider.kept(), 0);
}

#[tokio::test]
async fn refusal_of_one_museum_cancels_nothing_at_the_other() {
    let museums = Museums::new().await;
    let lighthouse = json!({ "venue": "lighthouse", "slot": slot(14), "unit": "adult", "quantity": 1 });
    let order = museums.order("harbour", &[line("adult", 1), lighthouse]).await;
    let pass = museums.pass(json!({ "adult": 1 })).await;
    for (order, cancellable) in [(order, json!([0])), (pass, json!([]))] {
        let paid = museums.pay_online(&order).await;
        museums.admit(&paid, 1).await;
        let kept = museums.router.provider.kept();
        museums
            .step(BUYER, &order, "cancel", Value::Null)
            .await
            .refused("already_admitted");
        assert_eq!(museums.router.provider.kept(), kept);
        assert_eq!(museums.get(&path(&order)).await["refund_terms"]["lines"], cancellable);
    }
}

#[tokio::test]
async fn refused_cancellation_does_not_change_how_the_next_is_refunded() {
    let museums = Museums::new().await;
    let order = museums.order("harbour", &[line("adult", 1), line("student", 1)]).await;
    let paid = museums.step(COUNTER, &order, "confirm", cash("a")).await.ok();
    museums.admit(&paid, 0).await;
    let by_card = json!({ "lines": [0], "payment": { "method": "card" } });
    museums
        .step(COUNTER, &order, "cancel", by_card)
        .await
        .refused("already_admitted");
    museums
        .step(COUNTER, &order, "cancel", json!({ "lines": [1] }))
        .await
        .ok();
    assert_eq!(
        (
            museums.in_drawer("harbour").await,
            museums.balance("harbour", "card").await
        ),
        (1_400, 0)
    );
}

#[tokio::test]
async fn refused_cancellations_do_not_lock_an_order() {
    let museums = Museums::new().await;
    let order = museums
        .order("harbour", &[line("adult", 1), line("student", 1), line("child", 1)])
        .await;
    let paid = museums.pay_online(&order).await;
    museums.admit(&paid, 0).await;
    museums
        .step(BUYER, &order, "cancel", json!({ "lines": [2] }))
        .await
        .ok();
    for (line, code) in [(0, "already_admitted"), (2, "already_cancelled")] {
        for _ in 0..256 {
            museums
                .step(BUYER, &order, "cancel", json!({ "lines": [line] }))
                .await
                .refused(code);
        }
    }
    let cancelled = museums
        .step(BUYER, &order, "cancel", json!({ "lines": [1] }))
        .await
        .ok();
    assert_eq!(units(&cancelled["total"]), 1_400);
}
