//! What gates and staff see.

use serde_json::{Value, json};

use super::{BUYER, COUNTER, MUSEUMS, Museums, VISITORS, column, line, named, ok, slot};
use crate::test_router::{ADMIN, MANAGER};

fn with_lunch(name: &str) -> Value {
    let mut forms = named(&["Ana", name]);
    forms["palace.1"]["answers"] = json!({ "needs": "ramp, \"wide\"", "lunch": "Soup" });
    forms
}

#[tokio::test]
async fn gate_sees_only_marked_answers_and_the_list_has_all() {
    let museums = Museums::new().await;
    let sale = museums.buy("bookings", &["Ana", "Bo"]).await;
    ok(museums.answer(COUNTER, &sale, with_lunch("=Zoë()")).await);
    let lunch = json!({ "id": "lunch", "label": "Mittagessen", "value": "Suppe" });
    assert_eq!(
        museums.scan(&sale, 1).await,
        json!({ "name": "=Zoë()", "answers": [lunch] })
    );
    let file = museums
        .send(COUNTER, "GET", &format!("{VISITORS}&format=csv"), Value::Null)
        .await;
    let rows = std::str::from_utf8(&file.body).unwrap().lines();
    assert_eq!(
        rows.map(|row| row.splitn(3, ',').last().unwrap()).collect::<Vec<_>>(),
        [
            "status,product,unit,starts_at,name,gift-aid,needs,lunch",
            "valid,halls,child,2026-12-02T10:00:00+00:00,Ana,yes,,",
            r#"inside,halls,child,2026-12-02T10:00:00+00:00,'=Zoë(),yes,"ramp, ""wide""",Soup"#,
        ]
    );
}

#[tokio::test]
async fn list_has_each_sold_ticket_of_the_day_once() {
    let museums = Museums::new().await;
    museums.hold("bookings", &[line("halls", 10, "adult", 1)]).await;
    let cancelled = museums.buy("bookings", &["Gone"]).await;
    ok(museums.step(BUYER, &cancelled, "cancel", Value::Null).await);
    let next_day = json!({ "slot": "garden@2026-12-03T10:00+00:00", "unit": "adult", "quantity": 2 });
    let garden = museums
        .hold("bookings", &[next_day, line("garden", 10, "adult", 1)])
        .await;
    ok(museums.confirm(BUYER, &garden).await);
    let mut names = vec!["-".to_owned()];
    for number in 1..=70 {
        names.push(format!("Guest {number}"));
        museums.buy("bookings", &[&names[number]]).await;
    }
    let first = museums.get(VISITORS).await;
    let second = museums
        .get(&format!("{VISITORS}&cursor={}", first["next_cursor"].as_str().unwrap()))
        .await;
    assert_eq!(
        [&first, &second].map(|page| column(&page["visitors"], "name")).concat(),
        names
    );
    assert_eq!(second["next_cursor"], Value::Null);
    let file = museums
        .send(
            COUNTER,
            "GET",
            &format!("{VISITORS}&format=csv&product=halls"),
            Value::Null,
        )
        .await;
    assert_eq!(std::str::from_utf8(&file.body).unwrap().lines().count(), 1 + 70);
}

#[tokio::test]
async fn correction_keeps_answers_that_the_catalogue_no_longer_offers() {
    let museums = Museums::new().await;
    let sale = museums.buy("bookings", &["Ana", "Bo"]).await;
    ok(museums.answer(COUNTER, &sale, with_lunch("Bo")).await);
    museums
        .import(MUSEUMS.replace("Soup", "Salad").replace("id: needs", "id: wishes"))
        .await;
    ok(museums.answer(COUNTER, &sale, with_lunch("Bob")).await);
    let list = museums.get(VISITORS).await;
    assert_eq!(
        column(&list["questions"], "id"),
        ["gift-aid", "wishes", "lunch", "needs"]
    );
    assert_eq!(column(&list["visitors"], "name"), ["Ana", "Bob"]);
    assert_eq!(list["visitors"][1]["answers"]["lunch"], "Soup");
}

#[tokio::test]
async fn names_stay_with_their_people_when_a_manager_refunds_or_moves_one_ticket() {
    let museums = Museums::new().await;
    let sale = museums.buy("orders", &["Ana", "Bo", "Cy"]).await;
    let tickets = museums.get(&sale).await["tickets"].take();
    let refund = json!({ "reason": "ill", "tickets": [tickets[0]["id"]] });
    ok(museums.step(MANAGER, &sale, "cancel", refund).await);
    assert_eq!(museums.names(&sale).await, "Bo Cy");
    let later = json!({ "reason": "late", "tickets": [tickets[1]["id"]], "slot": slot("halls", 12) });
    ok(museums.step(MANAGER, &sale, "rebook", later).await);
    let list = museums.get(VISITORS).await;
    assert_eq!(column(&list["visitors"], "name"), ["Cy", "Bo"]);
    assert_eq!(list["visitors"][1]["starts_at"], "2026-12-02T12:00:00+00:00");
}

#[tokio::test]
async fn staff_neither_read_nor_change_the_answers_of_another_network() {
    let museums = Museums::new().await;
    let rival = MUSEUMS
        .replace("id: hill", "id: vale")
        .replace("id: palace", "id: villa");
    museums.import(rival.replace("id: studio", "id: barn")).await;
    let token = json!({ "name": "boss-of-hill", "role": "manager", "network": "hill", "venues": ["palace"] });
    let token = ok(museums.send(ADMIN, "POST", "/v1/admin/tokens", token).await);
    let staff = format!("Bearer {}", token["secret"].as_str().unwrap());
    let (mut second, mut forms) = (line("rooms", 14, "child", 1), named(&["Ana"]));
    (second["venue"], forms["barn"]) = (json!("barn"), json!({ "name": "Zoë" }));
    let order = museums.hold("orders", &[line("halls", 10, "child", 1), second]).await;
    ok(museums.answer(BUYER, &order, forms.clone()).await);
    ok(museums.confirm(BUYER, &order).await);
    for (method, part) in [("GET", "answers"), ("DELETE", "answers"), ("DELETE", "contact")] {
        let shown = ok(museums
            .send(&staff, method, &format!("{order}/{part}"), Value::Null)
            .await);
        assert!(!shown.to_string().contains("Zoë"), "{shown}");
    }
    assert_eq!(museums.names(&order).await, "- Zoë");
    assert_eq!(museums.answer(&staff, &order, forms).await.code(), "invalid_body");
    ok(museums.answer(&staff, &order, named(&["Bo"])).await);
    assert_eq!(museums.names(&order).await, "Bo Zoë");
}
