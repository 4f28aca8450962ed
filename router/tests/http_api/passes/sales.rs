//! The sale and the refund of passes, and who may offer them.

use rotunda_payments::payment::PaymentState;
use serde_json::{Value, json};

use super::{City, DAY, MUSEUMS, ok, text};
use crate::test_router::MANAGER;

fn visit(hour: u8) -> Value {
    json!({ "slot": format!("show@2026-11-25T{hour}:00+00:00"), "unit": "adult", "quantity": 1 })
}

#[tokio::test]
async fn paid_order_lists_a_signed_ticket_for_each_pass() {
    let city = City::new().await;
    let order = json!({ "venue": "north", "lines": [visit(11)], "goods": [{ "good": "undated", "quantity": 2 }] });
    let path = format!(
        "/v1/orders/{}",
        text(&ok(city.send("", "POST", "/v1/orders", &order).await)["id"])
    );
    let step = async |step: &str, body: Value| city.send("", "POST", &format!("{path}/{step}"), &body).await;
    let begun = ok(step(
        "payments",
        json!({ "return_url": "https://tickets.example.org/thanks" }),
    )
    .await);
    let payment = text(&begun["redirect_url"])
        .rsplit('/')
        .next()
        .unwrap()
        .parse()
        .unwrap();
    city.router
        .provider
        .set(payment, PaymentState::Authorised { capture_before: None });
    let order = ok(step("confirm", Value::Null).await);
    let [ticket, first, second] = [0, 1, 2].map(|n| &order["tickets"][n]);
    assert!(ticket["pass"].is_null() && first["slot"].is_null(), "{order}");
    let terms = json!({ "good": "undated", "name": "Undated ticket", "line": 65, "days": 1,
        "entries": "once_per_venue", "use_by": "2027-11-22", "used": false });
    assert_eq!(second["pass"], terms);
    assert_eq!(text(&city.ticket(second).await["qr"]), text(&second["qr"]));
    let image = format!("/v1/tickets/{}/qr.png", text(&second["id"]));
    assert_eq!(city.router.get(&image).await.status, 200);

    assert_eq!(city.enter(first, "north").await, "accepted");
    assert_eq!(step("cancel", Value::Null).await.code(), "already_admitted");
    let lines = city.get(&path).await["refund_terms"]["lines"].take();
    assert_eq!(lines, json!([0, 65]));
    ok(step("cancel", json!({ "lines": lines })).await);
    assert_eq!(city.enter(second, "north").await, "rejected void");
    assert_eq!(city.router.get(&image).await.status, 410);
    ok(city
        .send(
            MANAGER,
            "POST",
            &format!("{path}/cancel"),
            &json!({ "reason": "Fire alarm" }),
        )
        .await);
    assert_eq!(city.ticket(first).await["status"], "void");
}

#[tokio::test]
async fn only_a_manager_refunds_a_used_pass() {
    let city = City::new().await;
    let pass = city.buy("three-days").await;
    assert_eq!(city.enter(&pass, "south").await, "accepted");
    assert_eq!(city.cancel(&pass).await.code(), "already_admitted");
    ok(city
        .send(MANAGER, "POST", text(&pass["cancel"]), &json!({ "reason": "Fell ill" }))
        .await);
    for venue in ["north", "south"] {
        assert_eq!(city.enter(&pass, venue).await, "rejected void");
    }
    assert_eq!(city.entries("south").await, ["2026-11-22 north three-days 1"]);
}

#[tokio::test]
async fn pass_survives_an_exchange_and_a_new_catalogue() {
    let city = City::new().await;
    let (path, sold) = city.sell(json!([visit(11), { "good": "three-days" }])).await;
    let pass = &sold["tickets"][1];
    let moved = ok(city
        .post(&format!("{path}/rebook"), &json!({ "lines": [visit(12)] }))
        .await);
    assert_eq!(moved["tickets"][1], *pass);
    let list = city.get("/v1/venues/north/bookings?day=2026-11-25").await.to_string();
    assert!(
        list.contains(text(&sold["reference"])) && !list.contains(text(&pass["id"])),
        "{list}"
    );
    ok(city
        .import(&MUSEUMS.replace("venues: [north, south], days: 3", "venues: [east]"))
        .await);
    let bundle = city
        .get("/v1/venues/south/gate-bundle?from=2026-11-22&passes=true")
        .await;
    assert_eq!(
        bundle["passes"]["issuers"][0]["editions"].as_array().unwrap().len(),
        1,
        "only what was sold"
    );
    assert_eq!(city.enter(pass, "east").await, "rejected wrong_venue");
    assert_eq!(city.enter(pass, "north").await, "accepted");
    city.router.cluster.advance(2 * DAY);
    assert_eq!(city.enter(pass, "south").await, "accepted");
    assert_eq!(
        city.enter(&city.buy("three-days").await, "north").await,
        "rejected wrong_venue"
    );
}

#[tokio::test]
async fn pass_names_only_venues_of_its_network_that_the_token_covers() {
    let city = City::new().await;
    let rival = MUSEUMS
        .replace("id: city", "id: rival")
        .replace("north", "upper")
        .replace("id: east", "id: west");
    let refused = city.import(&rival.replace("id: south", "id: lower")).await;
    assert_eq!(refused.code(), "invalid_catalogue");
    assert_eq!(refused.json()["errors"][0]["pointer"], "/venues/0/goods/0/venues");
    assert_eq!(city.router.state.backend.map().venues().len(), 3);
    ok(city.import(&rival.replace("south", "lower")).await);

    let local = city.token("manager", "north").await;
    for (token, change, status) in [
        (local.as_str(), json!({ "price": 3_300 }), 200),
        (&local, json!({ "venues": ["north", "south", "east"] }), 403),
        (&local, json!({ "days": 365 }), 403),
        (MANAGER, json!({ "venues": ["north", "west"] }), 422),
        (MANAGER, json!({ "venues": ["north", "south", "east"] }), 200),
        (&local, json!({ "venues": ["north", "east"] }), 200),
    ] {
        let answer = city
            .send(
                token,
                "PATCH",
                "/v1/admin/venues/north/catalogue/goods/three-days",
                &change,
            )
            .await;
        assert_eq!(answer.status, status, "{change}: {:?}", answer.body);
    }
}
