//! Gates with products and doors, at the museum of `doors/fortress.yaml`. The clock starts at 10:00 on 22 November.

use std::sync::atomic::{AtomicU32, Ordering};

use rotunda_protocol::version::RULES_V4;
use serde_json::{Value, json};

use crate::test_router::{ADMIN, TestRouter, config, key};

pub(crate) const FORTRESS: &str = include_str!("doors/fortress.yaml");
const LINKS: &str = "/v1/admin/venues/fortress/sign-in-links";

struct Fortress {
    router: TestRouter,
    numbers: AtomicU32,
}

fn door(id: &str) -> Value {
    json!({ "door": id })
}

fn verdict(scan: &Value) -> String {
    let words = ["result", "reason", "door", "code"]
        .iter()
        .filter_map(|name| scan[name].as_str());
    words.collect::<Vec<_>>().join(" ")
}

impl Fortress {
    async fn new(file: &str) -> Self {
        let (router, numbers) = (TestRouter::empty(config()), AtomicU32::new(0));
        router.cluster.raise_version(RULES_V4);
        let fortress = Self { router, numbers };
        fortress.import(file).await;
        fortress
    }

    async fn import(&self, file: &str) {
        let imported = self
            .router
            .put("/v1/admin/network", &[("authorization", ADMIN)], file.to_owned())
            .await;
        assert_eq!(imported.status, 200, "{:?}", imported.body);
    }

    async fn post(&self, path: &str, body: &Value) -> Value {
        let key = key(self.numbers.fetch_add(1, Ordering::Relaxed));
        let headers = [
            ("authorization", ADMIN),
            ("content-type", "application/json"),
            ("idempotency-key", &key),
        ];
        self.router
            .request("POST", path, &headers, body.to_string())
            .await
            .json()
    }

    async fn get(&self, path: &str) -> Value {
        let headers = [("authorization", ADMIN), ("accept-language", "de")];
        self.router.request("GET", path, &headers, String::new()).await.json()
    }

    /// Buys a ticket for a day and time of November, such as `22T12:00`.
    async fn buy(&self, product: &str, start: &str) -> String {
        let line = json!({ "slot": format!("{product}@2026-11-{start}+00:00"), "unit": "adult", "quantity": 1 });
        let held = self
            .post("/v1/bookings", &json!({ "venue": "fortress", "lines": [line] }))
            .await;
        let id = held["id"].as_str().unwrap_or_else(|| panic!("{held}"));
        let sold = self.post(&format!("/v1/bookings/{id}/confirm"), &json!({})).await;
        sold["tickets"][0]["id"].as_str().unwrap().to_owned()
    }

    fn new_scan(&self, ticket: &str, mut scan: Value) -> Value {
        scan["ticket"] = ticket.into();
        scan["gate"] = "north".into();
        scan["device"] = "one".into();
        scan["device_seq"] = self.numbers.fetch_add(1, Ordering::Relaxed).into();
        scan
    }

    async fn scan(&self, ticket: &str, mut gate: Value) -> String {
        gate["venue"] = "fortress".into();
        verdict(&self.post("/v1/admissions", &self.new_scan(ticket, gate)).await)
    }

    async fn status(&self, ticket: &str) -> Value {
        self.get(&format!("/v1/tickets/{ticket}")).await["status"].clone()
    }

    async fn entered_and_left(&self) -> [Value; 2] {
        let occupancy = self.get("/v1/venues/fortress/occupancy").await;
        ["entered", "left"].map(|name| occupancy[name].clone())
    }
}

#[tokio::test]
async fn ticket_admits_once_at_each_door_and_counts_once_in_a_full_building() {
    let fortress = Fortress::new(&FORTRESS.replace("building_capacity: 50", "building_capacity: 1")).await;
    let ticket = fortress.buy("general", "22T12:00").await;
    let other = fortress.buy("general", "22T15:00").await;
    assert_eq!(
        fortress.scan(&ticket, door("palaces")).await,
        "rejected outside_window palaces"
    );
    assert_eq!(fortress.scan(&ticket, json!({})).await, "accepted grounds");
    assert_eq!(fortress.scan(&ticket, door("grounds")).await, "duplicate grounds");
    assert_eq!(
        fortress.scan(&other, door("grounds")).await,
        "rejected building_full grounds"
    );
    fortress.router.cluster.advance(120);
    assert_eq!(fortress.scan(&ticket, door("palaces")).await, "accepted palaces");
    assert_eq!(fortress.scan(&ticket, door("palaces")).await, "duplicate palaces");
    assert_eq!(fortress.entered_and_left().await, [1, 0]);
}

#[tokio::test]
async fn day_door_admits_after_the_slot_until_midnight() {
    let fortress = Fortress::new(FORTRESS).await;
    let late = fortress.buy("general", "22T11:00").await;
    let absent = fortress.buy("general", "22T11:00").await;
    let next = fortress.buy("general", "23T09:00").await;
    fortress.router.cluster.advance(14 * 60 - 1);
    assert_eq!(fortress.scan(&late, door("grounds")).await, "accepted grounds");
    assert_eq!(
        fortress.scan(&next, door("grounds")).await,
        "rejected wrong_day grounds"
    );
    assert_eq!(fortress.status(&absent).await, "valid");
    fortress.router.cluster.advance(1);
    assert_eq!(
        fortress.scan(&absent, door("grounds")).await,
        "rejected wrong_day grounds"
    );
    assert_eq!(fortress.scan(&next, door("grounds")).await, "accepted grounds");
    assert_eq!(fortress.status(&absent).await, "no_show");
}

#[tokio::test]
async fn re_entry_applies_only_to_the_entrance() {
    let fortress = Fortress::new(&FORTRESS.replace("doors:", "re_entry: true, doors:")).await;
    let ticket = fortress.buy("general", "22T11:00").await;
    fortress.router.cluster.advance(100);
    for (gate, expected) in [
        (door("grounds"), "accepted grounds"),
        (door("palaces"), "rejected outside_window palaces"),
        (
            json!({ "door": "palaces", "let_in": true }),
            "accepted outside_window palaces",
        ),
        (json!({ "products": ["night"], "direction": "exit" }), "accepted"),
        (door("palaces"), "duplicate palaces"),
        (door("grounds"), "accepted grounds"),
    ] {
        assert_eq!(fortress.scan(&ticket, gate).await, expected);
    }
    assert_eq!(fortress.entered_and_left().await, [2, 1]);
}

#[tokio::test]
async fn ticket_of_another_product_stays_valid() {
    let fortress = Fortress::new(FORTRESS).await;
    let [ticket, other] = [
        fortress.buy("gardens", "22T11:00").await,
        fortress.buy("gardens", "22T11:00").await,
    ];
    fortress.router.cluster.advance(60);
    for gate in [
        door("palaces"),
        json!({ "products": ["general", "gone"] }),
        json!({ "products": ["night"], "let_in": true }),
    ] {
        assert_eq!(fortress.scan(&ticket, gate).await, "rejected wrong_product");
    }
    assert_eq!(fortress.status(&ticket).await, "valid");
    assert_eq!(fortress.scan(&ticket, door("grounds")).await, "accepted");
    let named = json!({ "door": "palaces", "products": ["gardens"] });
    assert_eq!(fortress.scan(&ticket, named.clone()).await, "duplicate");
    assert_eq!(fortress.scan(&other, named).await, "accepted");
}

#[tokio::test]
async fn doors_that_are_added_later_do_not_open_the_entrance_again() {
    let lines: Vec<_> = FORTRESS.lines().filter(|line| !line.contains("doors:")).collect();
    let fortress = Fortress::new(&lines.join("\n")).await;
    let ticket = fortress.buy("general", "22T11:00").await;
    fortress.router.cluster.advance(60);
    assert_eq!(fortress.scan(&ticket, json!({})).await, "accepted");
    fortress.import(FORTRESS).await;
    assert_eq!(fortress.scan(&ticket, door("grounds")).await, "duplicate grounds");
    assert_eq!(fortress.scan(&ticket, door("palaces")).await, "accepted palaces");
}

#[tokio::test]
async fn uploaded_scans_are_judged_at_their_doors_also_when_repeated() {
    let fortress = Fortress::new(FORTRESS).await;
    let ticket = fortress.buy("general", "22T12:00").await;
    let scans = [
        ("09:30", door("grounds")),
        ("09:10", json!({})),
        ("09:00", door("gone")),
        ("13:00", json!({ "door": "palaces", "let_in": true })),
    ];
    let scans = scans.map(|(time, mut gate)| {
        gate["scanned_at"] = format!("2026-11-22T{time}:00Z").into();
        fortress.new_scan(&ticket, gate)
    });
    for _ in 0..2 {
        let merged = fortress
            .post("/v1/admissions/batch", &json!({ "venue": "fortress", "scans": scans }))
            .await;
        let list = |name| -> Vec<_> { merged[name].as_array().unwrap().iter().map(verdict).collect() };
        assert_eq!(
            list("scans"),
            [
                "duplicate grounds",
                "accepted grounds",
                "rejected wrong_product",
                "accepted outside_window palaces"
            ]
        );
        assert_eq!(list("conflicts"), ["rejected wrong_product", "duplicate grounds"]);
        assert_eq!(fortress.entered_and_left().await, [1, 0]);
    }
}

#[tokio::test]
async fn link_and_gate_bundle_carry_the_doors() {
    let fortress = Fortress::new(FORTRESS).await;
    let link = json!({ "name": "Palaces", "products": ["general", "night"], "door": "palaces" });
    let link = fortress.post(LINKS, &link).await;
    let code = link["code"].as_str().unwrap();
    assert_eq!(
        link["path"],
        format!("/staff/#{code}&products=general,night&door=palaces")
    );
    assert_eq!(
        fortress.get("/v1/venues/fortress/gate-bundle?from=2026-11-22").await["doors"][1],
        json!({ "product": "general", "id": "palaces", "name": "Paläste", "valid": "slot", "early_entry_minutes": 15 })
    );
}

#[tokio::test]
async fn unknown_products_and_doors_are_refused_with_their_place() {
    let fortress = Fortress::new(FORTRESS).await;
    for (link, pointer) in [
        (json!({ "name": "A", "products": ["general", "gone"] }), "/products/1"),
        (json!({ "name": "A", "door": "gone" }), "/door"),
        (json!({ "name": "A", "door": "palaces", "role": "counter" }), "/role"),
    ] {
        assert_eq!(fortress.post(LINKS, &link).await["errors"][0]["pointer"], pointer);
    }
    let ticket = fortress.buy("general", "22T12:00").await;
    for gate in [
        door("gone"),
        json!({ "products": ["gone"] }),
        json!({ "products": ["general", ""] }),
    ] {
        assert_eq!(fortress.scan(&ticket, gate).await, "invalid_body");
    }
    let scan = fortress.new_scan(
        &ticket,
        json!({ "door": "a".repeat(65), "scanned_at": "2026-11-22T10:00:00Z" }),
    );
    let refused = fortress
        .post("/v1/admissions/batch", &json!({ "venue": "fortress", "scans": [scan] }))
        .await;
    assert_eq!(refused["errors"][0]["pointer"], "/scans/0/door");
}

#[tokio::test]
async fn products_of_a_gate_need_an_upgraded_cluster() {
    let (router, numbers) = (TestRouter::with_catalogue(config()).await, AtomicU32::new(0));
    let old = Fortress { router, numbers };
    let scan = old.new_scan("any", json!({ "venue": "lisbon-tides", "products": ["general"] }));
    assert_eq!(old.post("/v1/admissions", &scan).await["code"], "nodes_behind");
}
