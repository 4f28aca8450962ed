//! Seasons, special days, products with their own times, and prices by date: what is on sale on the days where the rules
//! of `seasons/palace.yaml` change.

use rotunda_protocol::version::{ORDERS, RULES_V4};
use serde_json::{Value, json};

use crate::test_router::{ADMIN, Answer, TestRouter, config, key};

const PALACE: &str = include_str!("seasons/palace.yaml");
const CATALOGUE: &str = "/v1/admin/venues/palace/catalogue";
const AS_ADMIN: [(&str, &str); 2] = [("authorization", ADMIN), ("content-type", "application/json")];

async fn import(router: &TestRouter, file: &str) -> Answer {
    router
        .put("/v1/admin/network", &[("authorization", ADMIN)], file.to_owned())
        .await
}

async fn palace() -> TestRouter {
    let router = TestRouter::empty(config());
    router.cluster.raise_version(RULES_V4);
    let imported = import(&router, PALACE).await;
    assert_eq!(imported.status, 200, "{:?}", imported.body);
    router
}

async fn get(router: &TestRouter, path: &str) -> Value {
    let answer = router.get(&format!("/v1/venues/palace{path}")).await;
    assert_eq!(answer.status, 200, "{:?}", answer.body);
    answer.json()
}

async fn slots(router: &TestRouter, product: &str, day: &str) -> Vec<Value> {
    let found = get(router, &format!("/availability?product={product}&from={day}&to={day}")).await;
    found["slots"].as_array().unwrap().clone()
}

/// Buys one ticket.
async fn buy(router: &TestRouter, number: u32, slot: &Value, unit: &str) -> Value {
    let body = json!({ "venue": "palace", "lines": [{ "slot": slot["id"], "unit": unit, "quantity": 1 }] });
    let held = router.post("/v1/bookings", &key(2 * number), &body.to_string()).await;
    assert_eq!(held.status, 201, "{:?}", held.body);
    let confirm = format!("/v1/bookings/{}/confirm", held.json()["id"].as_str().unwrap());
    router.post(&confirm, &key(2 * number + 1), "").await.json()
}

#[tokio::test]
async fn each_day_has_the_hours_of_its_season() {
    let router = palace().await;
    for (product, day, expected) in [
        ("general", "2026-12-23", "10:00 16:00"),
        ("general", "2026-12-24", "10:00 13:00"),
        ("general", "2026-12-25", "closed"),
        ("general", "2026-12-21", "closed"),
        ("general", "2026-12-28", "10:00 13:00"),
        ("general", "2026-11-26", "closed"),
        ("general", "2027-03-26", "closed"),
        ("general", "2027-03-31", "10:00 16:00"),
        ("general", "2027-04-01", "09:00 19:00"),
        ("general", "2027-04-05", "09:00 19:00"),
        ("show", "2026-12-10", "10:00 10:00"),
        ("show", "2026-12-11", "closed"),
        ("night", "2026-12-21", "20:00 20:00"),
        ("night", "2026-12-22", "closed"),
        ("night", "2026-12-25", "closed"),
        ("tour", "2026-12-18", "11:00 18:30"),
        ("tour", "2026-12-19", "closed"),
        ("tour", "2026-12-25", "closed"),
    ] {
        let slots = slots(&router, product, day).await;
        let time = |slot: &Value| slot["starts_at"].as_str().unwrap()[11..16].to_owned();
        let days = get(&router, &format!("/days?product={product}&from={day}&to={day}")).await;
        let found = match slots.first().zip(slots.last()) {
            Some((first, last)) => format!("{} {}", time(first), time(last)),
            None => days["days"][0]["status"].as_str().unwrap().to_owned(),
        };
        assert_eq!(found, expected, "{product} on {day}");
    }
}

#[tokio::test]
async fn hold_costs_what_availability_shows_for_its_date_and_unit() {
    let router = palace().await;
    let expected = [
        ("2026-11-27", [2_500, 200]),
        ("2026-11-28", [2_750, 200]),
        ("2026-12-02", [1_200, 200]),
        ("2026-12-05", [1_320, 200]),
        ("2026-12-06", [0, 0]),
        ("2027-01-06", [1_000, 0]),
        ("2027-02-28", [1_200, 200]),
        ("2027-03-02", [2_500, 200]),
    ];
    for (number, (day, prices)) in (0..).zip(expected) {
        let slot = &slots(&router, "general", day).await[0];
        for (position, unit) in (0..).zip(["adult", "youth"]) {
            let sold = buy(&router, 2 * number + position, slot, unit).await;
            let shown = &slot["prices"][position as usize]["price"];
            assert_eq!(
                [&shown["amount"], &sold["total"]["amount"]],
                [prices[position as usize]; 2],
                "{unit} on {day}"
            );
        }
        let days = get(&router, &format!("/days?product=general&from={day}&to={day}")).await;
        assert_eq!(days["days"][0]["price_from"]["amount"], prices[1], "{day}");
    }
}

#[tokio::test]
async fn gate_admits_until_the_end_of_late_entry() {
    let router = palace().await;
    // The clock stands at 10:00 on this day, and the slot ends at 12:00.
    let slots = slots(&router, "general", "2026-11-22").await;
    let slot = slots
        .iter()
        .find(|slot| slot["id"] == "general@2026-11-22T11:00+00:00")
        .unwrap();
    let sold = [
        buy(&router, 0, slot, "adult").await,
        buy(&router, 1, slot, "adult").await,
    ];
    for (number, minutes, verdict) in [(0, 140, "accepted"), (1, 1, "rejected")] {
        router.cluster.advance(minutes);
        let ticket = &sold[number]["tickets"][0]["id"];
        let scan =
            json!({ "venue": "palace", "ticket": ticket, "gate": "north", "device": "one", "device_seq": number + 1 });
        let scanned = router
            .request("POST", "/v1/admissions", &AS_ADMIN, scan.to_string())
            .await
            .json();
        assert_eq!(scanned["result"], verdict, "{scanned}");
    }
}

#[tokio::test]
async fn closed_days_are_plain_dates_that_follow_the_time() {
    let router = palace().await;
    let before = router.get("/v1/venues/palace").await;
    assert_eq!(
        before.json()["closed"],
        json!(["2026-11-26", "2026-12-01", "2026-12-25", "2027-03-26"])
    );
    router.cluster.advance(20 * 24 * 60);
    let after = router.get("/v1/venues/palace").await;
    assert_eq!(
        after.json()["closed"],
        json!(["2026-12-01", "2026-12-25", "2027-03-26"])
    );
    assert_ne!(before.header("etag"), after.header("etag"));
}

#[tokio::test]
async fn edit_keeps_the_settings_and_says_whom_a_special_day_affects() {
    let router = palace().await;
    let edit = async |method, path: &str, body: String| {
        router
            .request(method, &format!("{CATALOGUE}{path}"), &AS_ADMIN, body)
            .await
    };
    // An edit exports the catalogue, and validates it again.
    let revision = router.get("/v1/venues/palace/products").await;
    assert_eq!(
        edit("PATCH", "", json!({ "city": "Mafra" }).to_string()).await.status,
        200
    );
    assert_eq!(
        edit("PATCH", "", json!({ "city": "Sintra" }).to_string()).await.status,
        200
    );
    assert_eq!(import(&router, PALACE).await.json()["changed"], false);
    assert_eq!(get(&router, "/products").await["products"], revision.json()["products"]);

    buy(
        &router,
        0,
        slots(&router, "general", "2026-12-23").await.last().unwrap(),
        "adult",
    )
    .await;
    let short = json!({ "special_days": [{ "dates": ["12-23"], "from": "10:00", "to": "12:00" }] });
    let preview = edit("PATCH", "?dry_run=true", short.to_string()).await.json();
    assert_eq!(preview["preview"]["dropped"]["bookings"], 1, "{preview}");
    let reopened = edit("DELETE", "/closed-days/2026-12-25", String::new()).await.json();
    assert!(
        reopened["detail"].as_str().unwrap().contains("closed by `12-25`"),
        "{reopened}"
    );
    assert_eq!(
        edit("DELETE", "/closed-days/2026-12-01", String::new()).await.status,
        200
    );
}

#[tokio::test]
async fn wrong_settings_are_refused_together() {
    let router = palace().await;
    let mistakes = [
        ("10-15..03-31", "10-14..03-31", "/opening/1", "overlaps on 2027-10-14"),
        (
            r#"dates: ["12-24", "2026-12-28"]"#,
            "days: [mon]",
            "/special_days/0/dates",
            "name the days",
        ),
        ("\"12-25\"", "\"25.12.\"", "/closed/1", "12-25 for every year"),
        (
            "{ adult: 1200 }",
            "{ adlut: 1200 }",
            "/products/0/price_rules/0/prices/adlut",
            "no unit",
        ),
        (
            "youth: 0",
            "youth: 100",
            "/products/0/price_rules/1/prices/youth",
            "min_price",
        ),
        (
            ", basis_points: 1000",
            "",
            "/products/0/price_rules/2/basis_points",
            "or prices",
        ),
        ("2026-11-24..", "2027-11-24..", "/products/1/dates/0", "swap them"),
        ("21:30", "01:00", "/products/2/opening", "end by 24:00"),
        ("days: [fri], at", "at", "/products/3/starts/0/days", "list weekdays"),
    ];
    let file = mistakes
        .iter()
        .fold(PALACE.to_owned(), |file, (right, wrong, ..)| file.replace(right, wrong));
    let refused = import(&router, &file).await.json();
    let errors = refused["errors"].as_array().unwrap();
    assert_eq!(errors.len(), mistakes.len(), "{refused}");
    for (error, (_, _, pointer, remedy)) in errors.iter().zip(mistakes) {
        assert_eq!(error["pointer"], format!("/venues/0{pointer}"));
        assert!(error["detail"].as_str().unwrap().contains(remedy), "{error}");
    }
}

#[tokio::test]
async fn cluster_of_version_7_refuses_them() {
    let router = TestRouter::empty(config());
    router.cluster.raise_version(ORDERS);
    assert_eq!(import(&router, PALACE).await.code(), "nodes_behind");
}
