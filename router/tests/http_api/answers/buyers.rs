//! What a buyer must answer, and cannot change.

use serde_json::{Value, json};

use super::{BUYER, COUNTER, Museums, column, line, named, ok, slot};
use crate::test_router::ADMIN;

#[tokio::test]
async fn buyer_needs_required_answers_and_staff_do_not() {
    let museums = Museums::new().await;
    for kind in ["bookings", "orders"] {
        let sale = museums.hold(kind, &[line("halls", 10, "child", 1)]).await;
        assert_eq!(museums.confirm(BUYER, &sale).await.code(), "answers_required");
        ok(museums.answer(BUYER, &sale, named(&["Ana"])).await);
        ok(museums
            .send(BUYER, "DELETE", &format!("{sale}/answers"), Value::Null)
            .await);
        assert_eq!(museums.confirm(BUYER, &sale).await.code(), "answers_required");
        ok(museums.confirm(COUNTER, &sale).await);
        assert_eq!(museums.scan(&sale, 0).await["name_missing"], true);
    }
}

#[tokio::test]
async fn reseller_needs_answers_for_a_sale_on_account() {
    let museums = Museums::new().await;
    let token = json!({ "name": "agency", "role": "reseller" });
    let token = ok(museums.send(ADMIN, "POST", "/v1/admin/tokens", token).await);
    let token = format!("Bearer {}", token["secret"].as_str().unwrap());
    let sale = museums.hold("bookings", &[line("halls", 10, "adult", 1)]).await;
    let confirm = || museums.step(&token, &sale, "confirm", json!({ "payment": { "method": "account" } }));
    assert_eq!(confirm().await.code(), "answers_required");
    ok(museums.answer(&token, &sale, named(&["Ana"])).await);
    ok(confirm().await);
}

#[tokio::test]
async fn order_needs_the_answers_of_every_museum() {
    let museums = Museums::new().await;
    let payment = json!({ "return_url": "https://tickets.example.org/thanks" });
    let alone = museums.hold("orders", &[line("halls", 10, "adult", 1)]).await;
    assert_eq!(
        museums.step(BUYER, &alone, "payments", payment.clone()).await.code(),
        "answers_required"
    );
    let mut order = String::new();
    for (unit, step, body) in [("adult", "payments", payment), ("child", "confirm", Value::Null)] {
        let mut second = line("rooms", 14, unit, 2);
        second["venue"] = json!("studio");
        order = museums.hold("orders", &[line("garden", 10, unit, 1), second]).await;
        assert_eq!(
            museums.step(BUYER, &order, step, body.clone()).await.code(),
            "answers_required"
        );
        ok(museums
            .answer(BUYER, &order, json!({ "studio": { "name": "Ana" } }))
            .await);
        ok(museums.step(BUYER, &order, step, body).await);
    }
    assert_eq!(museums.names(&order).await, "- Ana Ana");
    assert_eq!(museums.scan(&order, 0).await, Value::Null);
    assert_eq!(museums.scan(&order, 2).await["name"], "Ana");
    ok(museums
        .send(BUYER, "DELETE", &format!("{order}/contact"), Value::Null)
        .await);
    assert_eq!(museums.names(&order).await, "- - -");
}

#[tokio::test]
async fn all_mistakes_are_named_and_nothing_is_stored() {
    let museums = Museums::new().await;
    let sale = museums.hold("bookings", &[line("halls", 10, "adult", 4)]).await;
    let before = museums.router.cluster.state_hash();
    let forms = json!({
        "palace": { "name": "Ana", "answers": { "gift-aid": "yes" } },
        "palace.0": { "name": "ä".repeat(101), "answers": { "needs": true, "lunch": "Fisch", "a/b": "c" } },
        "palace.1": { "name": "\u{200b}", "answers": { "needs": "a\u{0}" } },
        "palace.3": { "name": "ä".repeat(100), "answers": { "needs": null, "lunch": "" } },
        "palace.4": {},
    });
    let refused = museums.answer(BUYER, &sale, forms).await.json();
    let expected = [
        "/name",
        "/answers/gift-aid",
        ".0/name",
        ".0/answers/needs",
        ".0/answers/lunch",
        ".0/answers/a~1b",
        ".1/name",
        ".1/answers/needs",
        ".2/name",
        ".4",
    ];
    assert_eq!(
        column(&refused["errors"], "pointer"),
        expected.map(|end| format!("/forms/palace{end}"))
    );
    assert_eq!(museums.router.cluster.state_hash(), before);
    museums.router.cluster.advance(11);
    assert_eq!(
        museums.answer(BUYER, &sale, named(&["Ana"; 4])).await.code(),
        "hold_expired"
    );
}

#[tokio::test]
async fn only_staff_rename_a_sold_ticket() {
    let museums = Museums::new().await;
    for kind in ["bookings", "orders"] {
        let sale = museums.buy(kind, &["Ana"]).await;
        ok(museums.answer(BUYER, &sale, named(&[" Ana\n"])).await);
        let rename = |token| museums.answer(token, &sale, named(&["Eve"]));
        assert_eq!(rename(BUYER).await.code(), "answers_locked");
        assert_eq!(museums.names(&sale).await, "Ana");
        ok(museums
            .send(BUYER, "DELETE", &format!("{sale}/answers"), Value::Null)
            .await);
        assert_eq!(rename(BUYER).await.code(), "answers_locked");
        ok(rename(COUNTER).await);
        assert_eq!(museums.names(&sale).await, "Eve");
    }
}

#[tokio::test]
async fn names_follow_their_people_through_exchanges() {
    let museums = Museums::new().await;
    let lines = |first, second| [line("halls", 10, first, 1), line("halls", 10, second, 2)];
    let sale = museums.hold("bookings", &lines("adult", "child")).await;
    ok(museums.answer(BUYER, &sale, named(&["Ana", "Bo", "Cy"])).await);
    ok(museums.confirm(BUYER, &sale).await);
    for (token, step, body, names) in [
        (
            BUYER,
            "rebook",
            json!({ "lines": [line("halls", 11, "child", 2), line("halls", 11, "adult", 1)] }),
            "Bo Cy Ana",
        ),
        (
            BUYER,
            "rebook",
            json!({ "lines": lines("child", "adult") }),
            "Bo Ana Cy",
        ),
        (BUYER, "cancel", json!({ "lines": [0] }), "Ana Cy"),
        // The further child is not the one whose ticket was cancelled.
        (
            COUNTER,
            "rebook",
            json!({ "lines": lines("child", "adult") }),
            "- Ana Cy",
        ),
    ] {
        ok(museums.step(token, &sale, step, body).await);
        assert_eq!(museums.names(&sale).await, names);
    }
}

#[tokio::test]
async fn exchange_gives_a_buyer_no_ticket_without_a_name() {
    let museums = Museums::new().await;
    for kind in ["bookings", "orders"] {
        let (sale, later) = (
            museums.buy(kind, &["Ana", "Bo"]).await,
            json!({ "slot": slot("halls", 12) }),
        );
        let more = json!({ "lines": [line("halls", 10, "child", 3)] });
        assert_eq!(
            museums.step(BUYER, &sale, "rebook", more).await.code(),
            "answers_required"
        );
        ok(museums.step(BUYER, &sale, "rebook", later.clone()).await);
        assert_eq!(museums.names(&sale).await, "Ana Bo");
        let garden = museums.hold(kind, &[line("garden", 10, "child", 1)]).await;
        ok(museums.confirm(BUYER, &garden).await);
        assert_eq!(
            museums.step(BUYER, &garden, "rebook", later.clone()).await.code(),
            "answers_required"
        );
        ok(museums.step(COUNTER, &garden, "rebook", later).await);
    }
}
