//! Passes at online gates.

use serde_json::{Value, json};

use super::{City, DAY, ok, text, verdict};
use crate::fake_cluster::Fault;

#[tokio::test]
async fn pass_admits_once_at_each_venue_within_its_days() {
    let city = City::new().await;
    let (pass, late) = (city.buy("three-days").await, city.buy("three-days").await);
    assert_eq!(city.enter(&pass, "east").await, "rejected wrong_venue");
    city.router.cluster.advance(2 * DAY);
    let gate = city.token("gate", "south").await;
    let [north, south] = ["north", "south"].map(|venue| city.scan(&pass, json!({ "venue": venue })));
    assert_eq!(city.send(&gate, "POST", "/v1/admissions", &north).await.status, 403);
    let first = ok(city.send(&gate, "POST", "/v1/admissions", &south).await);
    assert_eq!(verdict(&first), "accepted");
    let shown = ["name", "issuer", "first_day", "last_day"].map(|field| text(&first["pass"][field]));
    assert_eq!(shown, ["Dreitagespass", "north", "2026-11-24", "2026-11-26"]);
    assert_eq!(ok(city.post("/v1/admissions", &south).await), first, "a retry");
    assert_eq!(city.enter(&late, "south").await, "accepted");

    city.router.cluster.advance(2 * DAY);
    let again = city.check(&pass, json!({ "venue": "south", "let_in": true })).await;
    assert_eq!(
        (verdict(&again).as_str(), &again["first"]["at"]),
        ("duplicate", &first["at"])
    );
    assert_eq!(city.ticket(&pass).await["status"], "valid");
    assert_eq!(city.enter(&pass, "north").await, "accepted");
    let spent = city.ticket(&pass).await;
    assert_eq!(
        [&spent["status"], &spent["venues"][0]["first_entry"]],
        ["used", "2026-11-26"]
    );
    city.router.cluster.advance(DAY);
    assert_eq!(city.enter(&late, "north").await, "rejected wrong_day");
    assert_eq!(city.entries("south").await, ["2026-11-24 north three-days 2"]);
    assert_eq!(city.entries("north").await, ["2026-11-26 north three-days 1"]);
}

#[tokio::test]
async fn days_are_the_service_days_of_the_gates_venue() {
    let city = City::new().await;
    let pass = city.buy("daily").await;
    // In Tokyo: 19:00, 01:00 of the same opening, and 07:00 on the following days.
    for (hours, expected) in [
        (0, "accepted"),
        (6, "duplicate"),
        (6, "accepted"),
        (24, "accepted"),
        (24, "rejected wrong_day"),
    ] {
        city.router.cluster.advance(hours * 60);
        assert_eq!(city.enter(&pass, "south").await, expected);
    }
    assert_eq!(
        city.enter(&pass, "north").await,
        "accepted",
        "Lisbon still has the third day"
    );
}

#[tokio::test]
async fn unused_pass_expires_and_a_waiver_does_not_revive_it() {
    let city = City::new().await;
    let (timely, late) = (city.buy("three-days").await, city.buy("three-days").await);
    let week = city.buy("week").await;
    assert_eq!(week["pass"]["last_day"], "2026-11-28");
    city.router.cluster.advance(7 * DAY);
    assert_eq!(city.enter(&week, "north").await, "rejected wrong_day");
    city.router.cluster.advance(3 * DAY);
    assert_eq!(city.enter(&timely, "north").await, "accepted");
    city.router.cluster.advance(DAY);
    assert_eq!(city.enter(&timely, "south").await, "accepted");
    assert_eq!(city.enter(&late, "north").await, "rejected wrong_day");
    assert_eq!(city.ticket(&late).await["status"], "no_show");
    let waived = city.check(&late, json!({ "venue": "south", "let_in": true })).await;
    assert_eq!(verdict(&waived), "accepted outside_window");
    assert_eq!(city.enter(&late, "north").await, "rejected wrong_day");
    let audit = city.get("/v1/venues/south/audit").await.to_string();
    assert_eq!(audit.matches("let_in").count(), 1, "{audit}");
}

#[tokio::test]
async fn full_building_refuses_a_pass_without_beginning_it() {
    let city = City::new().await;
    let (_, sold) = city.sell(json!([{ "good": "daily", "quantity": 4 }])).await;
    let [a, b, c, d] = [0, 1, 2, 3].map(|n| &sold["tickets"][n]);
    for (pass, expected) in [
        (a, "accepted"),
        (b, "accepted"),
        (c, "rejected building_full"),
        (a, "duplicate"),
    ] {
        assert_eq!(city.enter(pass, "south").await, expected);
    }
    assert_eq!(city.ticket(c).await["pass"]["first_day"], Value::Null);
    let exit = json!({ "venue": "south", "direction": "exit" });
    assert_eq!(verdict(&city.check(c, exit.clone()).await), "rejected not_inside");
    assert_eq!(verdict(&city.check(a, exit).await), "accepted");
    assert_eq!(city.enter(a, "south").await, "duplicate");
    assert_eq!(city.enter(c, "south").await, "accepted");
    let let_in = city.check(d, json!({ "venue": "south", "let_in": true })).await;
    assert_eq!(verdict(&let_in), "accepted building_full");
    assert_eq!(city.inside("south").await, 3);
    let footfall = city.get("/v1/venues/south/reports/footfall?from=2026-11-22").await;
    assert_eq!(footfall["hours"][0]["product"], "goods:pass");
    assert_eq!(footfall["hours"][0]["visitors"], 4);
}

#[tokio::test]
async fn family_pass_needs_room_for_all_its_persons() {
    let city = City::new().await;
    let single = city.buy("daily").await;
    ok(city
        .import(&super::MUSEUMS.replace("id: daily,", "id: daily, pax: 2,"))
        .await);
    let family = city.buy("daily").await;
    assert_eq!(city.enter(&single, "south").await, "accepted");
    assert_eq!(city.enter(&family, "south").await, "rejected building_full");
    let exit = json!({ "venue": "south", "direction": "exit" });
    city.check(&single, exit.clone()).await;
    let entry = city.check(&family, json!({ "venue": "south" })).await;
    assert_eq!(entry["pass"]["pax"], 2);
    assert_eq!(city.inside("south").await, 2);
    city.check(&family, exit).await;
    assert_eq!(city.inside("south").await, 0);
}

#[tokio::test]
async fn annulled_entry_gives_the_pass_its_days_back() {
    let city = City::new().await;
    let pass = city.buy("three-days").await;
    let scan = city.scan(&pass, json!({ "venue": "south" }));
    ok(city.post("/v1/admissions", &scan).await);
    let annul = json!({ "venue": "south", "device": "one", "device_seq": scan["device_seq"] });
    assert_eq!(
        verdict(&ok(city.post("/v1/admissions/annul", &annul).await)),
        "annulled"
    );
    // A late copy of the first request must not report the entry again.
    ok(city.post("/v1/admissions", &scan).await);
    assert_eq!(city.ticket(&pass).await["pass"]["used"], false);
    assert_eq!(city.inside("south").await, 0);
    city.router.cluster.advance(5 * DAY);
    assert_eq!(city.enter(&pass, "south").await, "accepted");
    assert_eq!(city.entries("south").await, ["2026-11-27 north three-days 1"]);
}

#[tokio::test]
async fn visit_passes_each_door_and_product_once_and_counts_once() {
    let city = City::new().await;
    let pass = city.buy("week").await;
    for (mut gate, expected) in [
        (
            json!({ "products": ["tower"], "let_in": true }),
            "rejected wrong_product",
        ),
        (json!({ "products": ["general"], "door": "grounds" }), "accepted"),
        (json!({}), "duplicate"),
        (json!({ "door": "palace" }), "accepted"),
        (json!({ "door": "palace" }), "duplicate"),
        (json!({ "products": ["show"] }), "accepted"),
        (json!({ "products": ["show", "tower"] }), "duplicate"),
    ] {
        gate["venue"] = "north".into();
        assert_eq!(verdict(&city.check(&pass, gate.clone()).await), expected, "{gate}");
    }
    assert_eq!(city.entries("north").await, ["2026-11-22 north week 1"]);
    assert_eq!(city.inside("north").await, 1);
}

#[tokio::test]
async fn altered_code_is_forged_also_at_another_venue() {
    let city = City::new().await;
    let mut code = text(&city.buy("daily").await["qr"]).to_owned();
    let other = if &code[100..101] == "0" { "1" } else { "0" };
    code.replace_range(100..101, other);
    assert_eq!(city.enter(&json!({ "qr": code }), "south").await, "rejected forged");
}

/// Time is paused, so that no cache expires and takes one of the faults.
#[tokio::test(start_paused = true)]
async fn scan_that_did_not_reach_the_issuer_is_completed_or_taken_back_by_its_retry() {
    for is_cancelled in [false, true] {
        let city = City::new().await;
        let pass = city.buy("three-days").await;
        assert_eq!(city.inside("south").await, 0);
        let scan = city.scan(&json!({ "id": pass["id"] }), json!({ "venue": "south" }));
        for fault in [Fault::Healthy, Fault::Healthy, Fault::Unavailable] {
            city.router.cluster.inject_fault(fault);
        }
        assert_eq!(city.post("/v1/admissions", &scan).await.code(), "outcome_unknown");
        assert_eq!(city.inside("south").await, 1);
        if is_cancelled {
            ok(city.cancel(&pass).await);
        }
        let retried = ok(city.post("/v1/admissions", &scan).await);
        assert_eq!(
            verdict(&retried),
            if is_cancelled { "rejected void" } else { "accepted" }
        );
        assert_eq!(city.ticket(&pass).await["pass"]["used"], !is_cancelled);
        assert_eq!(city.entries("south").await.is_empty(), is_cancelled);
    }
}
