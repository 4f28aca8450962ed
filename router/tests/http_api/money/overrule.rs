//! A manager who gives a reason refunds or moves any ticket.

use rotunda_protocol::version::ORDERS;
use serde_json::{Value, json};

use super::terms::{DAY, FEES, garden, next_week};
use super::{BUYER, COUNTER, Museums, line, path, slot, text, units};
use crate::test_router::{MANAGER, key};

fn about(sale: &Value, tickets: &[usize]) -> Value {
    let tickets: Vec<_> = tickets.iter().map(|index| &sale["tickets"][*index]["id"]).collect();
    json!({ "reason": "taken ill", "tickets": tickets })
}

#[tokio::test]
async fn one_of_two_adults_is_refunded_after_the_visit() {
    let museums = Museums::with_terms(&["refund: never", FEES]).await;
    let sales = museums.both_sales(&[line("adult", 2)]).await;
    museums.admit(&sales[0], 0).await;
    museums.router.cluster.advance(11 * DAY);
    for sale in &sales {
        let cancel = format!("{}/cancel", path(sale));
        for _ in 0..2 {
            let left = museums
                .send_with_key(MANAGER, &key(9_000), "POST", &cancel, about(sale, &[0]))
                .await
                .ok();
            assert_eq!(
                (units(&left["total"]), &left["tickets"][0]["id"]),
                (1_500, &sale["tickets"][1]["id"])
            );
        }
        assert!(museums.step(MANAGER, sale, "cancel", about(sale, &[0])).await.0 >= 400);
        assert_eq!(
            museums
                .get(&format!("/v1/tickets/{}", text(&sale["tickets"][0]["id"])))
                .await["status"],
            "void"
        );
        let audit = museums.get("/v1/venues/harbour/audit").await.to_string();
        assert!(
            audit.contains(&format!("{}, 1 ticket: taken ill", text(&sale["reference"]))),
            "{audit}"
        );
    }
    assert_eq!(
        [museums.router.provider.kept(), museums.in_drawer("harbour").await],
        [1_500; 2]
    );
    for sale in &sales {
        assert_eq!(
            museums.step(MANAGER, sale, "cancel", about(sale, &[1])).await.ok()["status"],
            "cancelled"
        );
        assert_eq!(museums.document_totals(sale).await, [3_000, -1_600, 100, -1_400, -100]);
    }
    assert_eq!(
        [
            museums.earned().await,
            museums.balance("harbour", "tax").await,
            museums.router.provider.kept()
        ],
        [0; 3]
    );
}

#[tokio::test]
async fn fees_of_a_cancelled_sale_can_still_be_refunded() {
    let museums = Museums::with_terms(&["refund: { until_hours_before: 24, fee: 200 }", FEES]).await;
    for sale in museums.both_sales(&[line("adult", 1)]).await {
        museums.step(BUYER, &sale, "cancel", Value::Null).await.ok();
        let refund = || museums.step(MANAGER, &sale, "cancel", json!({ "reason": "goodwill" }));
        refund().await.ok();
        refund().await.refused("already_cancelled");
    }
    assert_eq!((museums.earned().await, museums.router.provider.kept()), (0, 0));
}

#[tokio::test]
async fn missed_visit_is_moved_and_does_not_become_refundable() {
    let museums = Museums::with_terms(&["change: never"]).await;
    let [order, booking] = museums.both_sales(&[line("adult", 2)]).await;
    let pass = museums.pay_online(&museums.pass(json!({ "adult": 2 })).await).await;
    museums.admit(&order, 1).await;
    museums.router.cluster.advance(11 * DAY);
    for sale in [&order, &booking, &pass] {
        let mut request = about(sale, &[0]);
        request["slot"] = next_week().into();
        if sale == &pass {
            request["venue"] = "harbour".into();
        }
        let moved = museums.step(MANAGER, sale, "rebook", request).await.ok();
        assert_eq!(
            (&moved["tickets"][0]["id"], &moved["total"]),
            (&sale["tickets"][1]["id"], &sale["total"])
        );
        assert_eq!(moved["tickets"][1]["slot"], next_week());
    }
    for sale in [&order, &booking] {
        museums
            .step(BUYER, sale, "cancel", json!({ "lines": [1] }))
            .await
            .refused("not_refundable");
        museums
            .step(MANAGER, sale, "rebook", json!({ "slot": next_week() }))
            .await
            .refused("slot_in_past");
        museums
            .step(
                MANAGER,
                sale,
                "rebook",
                json!({ "slot": next_week(), "reason": "strike" }),
            )
            .await
            .ok();
    }
}

#[tokio::test]
async fn wrong_requests_and_other_roles_change_nothing() {
    let museums = Museums::with_terms(&[]).await;
    let sales = museums.both_sales(&[garden("family", 2)]).await;
    for (sale, other) in sales.iter().zip(sales.iter().rev()) {
        for (step, mut request) in [("cancel", json!({})), ("rebook", json!({ "slot": slot(11) }))] {
            request["reason"] = "none".into();
            for (token, status) in [(BUYER, 401), (COUNTER, 403)] {
                assert_eq!(
                    museums.step(token, sale, step, request.clone()).await.0,
                    status,
                    "{token}"
                );
            }
        }
        for (request, pointer) in [
            (json!({ "reason": " " }), "/reason"),
            (json!({ "reason": "x".repeat(201) }), "/reason"),
            (json!({ "tickets": [sale["tickets"][0]["id"]] }), "/reason"),
            (about(sale, &[]), "/tickets"),
            (about(sale, &[0, 0]), "/tickets/1"),
            (about(other, &[0]), "/tickets/0"),
        ] {
            assert_eq!(
                museums.step(MANAGER, sale, "cancel", request).await.1["errors"][0]["pointer"],
                pointer
            );
        }
        museums
            .step(MANAGER, sale, "cancel", about(sale, &[0]))
            .await
            .refused("quantity_out_of_range");
        assert_eq!(
            units(
                &museums
                    .step(MANAGER, sale, "cancel", about(sale, &[0, 2, 4]))
                    .await
                    .ok()["total"]
            ),
            3_000
        );
    }
    let older = Museums::of_version(ORDERS).await;
    let order = older.paid_order(&[line("adult", 1)]).await;
    older
        .step(MANAGER, &order, "cancel", about(&order, &[0]))
        .await
        .refused("nodes_behind");
}

#[tokio::test]
async fn pupil_is_moved_although_the_carer_needs_ten() {
    let museums = Museums::with_fees().await;
    let sale = museums.paid_order(&[line("pupil", 10), line("carer", 1)]).await;
    let mut later = about(&sale, &[0]);
    later["slot"] = slot(11).into();
    museums.step(MANAGER, &sale, "rebook", later).await.ok();
}
