//! Passes at offline gates: the gate bundle, and uploads.

use std::time::Duration;

use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::passes::{PassAnswer, PassQuery};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::ticket_key;
use rotunda_front::backend::Backend;
use serde_json::{Value, json};

use super::{COUNTER, City, DAY, ok, text, verdict};
use crate::fake_cluster::Fault;

impl City {
    /// A scan on a day of November.
    fn offline(&self, pass: &Value, day: u8) -> Value {
        self.scan(pass, json!({ "scanned_at": format!("2026-11-{day}T11:00:00Z") }))
    }

    async fn upload(&self, venue: &str, scans: &[Value]) -> Value {
        ok(self
            .post("/v1/admissions/batch", &json!({ "venue": venue, "scans": scans }))
            .await)
    }

    async fn bundle(&self, venue: &str, day: &str) -> Value {
        self.get(&format!("/v1/venues/{venue}/gate-bundle?from={day}&passes=true"))
            .await["passes"]
            .take()
    }
}

fn verdicts(scans: &Value) -> Vec<String> {
    scans.as_array().unwrap().iter().map(verdict).collect()
}

fn three_days(bundle: &Value) -> &Value {
    let mut editions = bundle["issuers"][0]["editions"].as_array().unwrap().iter();
    editions.find(|edition| edition["good"] == "three-days").unwrap()
}

#[tokio::test]
async fn earliest_offline_scan_fixes_the_first_day_in_any_order() {
    for order in [[0, 1, 2], [2, 1, 0], [1, 2, 0]] {
        let city = City::new().await;
        let pass = city.buy("three-days").await;
        city.router.cluster.advance(4 * DAY);
        let scans =
            [("south", 23), ("south", 24), ("north", 25)].map(|(venue, day)| (venue, [city.offline(&pass, day)]));
        for n in order {
            city.upload(scans[n].0, &scans[n].1).await;
        }
        assert_eq!(city.ticket(&pass).await["pass"]["first_day"], "2026-11-23");
        let repeated = city.upload("south", &scans[0].1).await;
        assert_eq!(verdicts(&repeated["scans"]), ["accepted"]);
        assert_eq!(verdicts(&repeated["conflicts"]), ["duplicate"]);
        assert_eq!(city.entries("south").await, ["2026-11-23 north three-days 1"]);
    }
}

#[tokio::test]
async fn upload_may_mix_passes_and_tickets() {
    let city = City::new().await;
    let ticket = json!({ "slot": "show@2026-11-23T11:00+00:00", "unit": "adult", "quantity": 1 });
    let (_, sold) = city.sell(json!([ticket, { "good": "daily" }])).await;
    let [ticket, pass] = [0, 1].map(|n| &sold["tickets"][n]);
    let mut guessed: TicketId = text(&pass["id"]).parse().unwrap();
    guessed.secret ^= 1;
    let guessed = json!({ "id": guessed.to_string() });
    city.router.cluster.advance(6 * DAY);
    let mut scans = [
        (pass, 26),
        (ticket, 23),
        (pass, 23),
        (&guessed, 23),
        (pass, 10),
        (pass, 27),
    ]
    .map(|(shown, day)| city.offline(shown, day));
    scans[5]["let_in"] = true.into();
    let expected = [
        "rejected wrong_day",
        "accepted",
        "accepted",
        "rejected unknown",
        "rejected wrong_day",
        "accepted outside_window",
    ];
    for _ in 0..2 {
        assert_eq!(verdicts(&city.upload("north", &scans).await["scans"]), expected);
    }
    scans[2]["device_seq"] = scans[1]["device_seq"].clone();
    let reused = city
        .post("/v1/admissions/batch", &json!({ "venue": "north", "scans": scans }))
        .await;
    assert_eq!(reused.code(), "device_seq_reused");
    assert_eq!(reused.json()["errors"][0]["pointer"], "/scans/2/device_seq");
}

#[tokio::test]
async fn broken_gate_fills_only_one_visit() {
    let city = City::new().await;
    let pass = city.buy("daily").await;
    let scans: Vec<Value> = (0..70)
        .map(|_| city.offline(&json!({ "id": pass["id"] }), 22))
        .collect();
    assert_eq!(verdicts(&city.upload("north", &scans).await["conflicts"]).len(), 63);
    let online = city
        .post("/v1/admissions", &city.scan(&pass, json!({ "venue": "north" })))
        .await;
    assert_eq!(online.code(), "too_many_scans");
    city.router.cluster.advance(DAY);
    assert_eq!(city.enter(&pass, "north").await, "accepted");
}

#[tokio::test(start_paused = true)]
async fn bundle_verifies_codes_and_lists_passes_until_they_expire() {
    let city = City::new().await;
    let (used, void) = (city.buy("three-days").await, city.buy("three-days").await);
    city.enter(&used, "north").await;
    ok(city.cancel(&void).await);
    let bundle = city.bundle("south", "2026-12-04").await;
    let hex = text(&bundle["issuers"][0]["keys"][0]["public"]);
    let public = std::array::from_fn(|n| u8::from_str_radix(&hex[2 * n..][..2], 16).unwrap());
    let [used, void] = [used, void]
        .map(|pass| ticket_key::verify(&ticket_key::from_text(text(&pass["qr"])).unwrap(), &public).unwrap());
    assert_eq!(
        (used.from.to_rfc3339(0).as_str(), used.until.0),
        ("2026-11-22T00:00:00+00:00", 0)
    );
    let edition = three_days(&bundle);
    assert_eq!(edition["edition"], used.serial);
    assert_eq!(
        edition["used"],
        json!([[used.ticket.seq, used.ticket.number, "2026-11-22", false]])
    );
    assert_eq!(edition["void"], json!([[void.ticket.seq, void.ticket.number]]));
    assert_eq!(
        three_days(&city.bundle("north", "2026-11-22").await)["used"][0][3],
        true
    );
    assert_eq!(three_days(&city.bundle("south", "2026-12-05").await)["void"], json!([]));
    assert_eq!(city.bundle("east", "2026-11-22").await, Value::Null);

    city.router.cluster.inject_fault(Fault::Healthy);
    city.router.cluster.inject_fault(Fault::Unavailable);
    assert_eq!(city.bundle("south", "2026-11-22").await["missing"], json!([1, 2, 3]));
}

#[tokio::test]
async fn full_bundle_leaves_out_the_oldest_sales_and_says_so() {
    let city = City::new().await;
    for _ in 0..5 {
        ok(city.cancel(&city.buy("daily").await).await);
        city.router.cluster.advance(DAY);
    }
    let venue = VenueNo(1);
    let query = PassQuery::ForGate {
        issuers: vec![venue],
        gate: (venue, "north".to_owned()),
        from: "2026-11-27".parse().unwrap(),
        limit: 3,
    };
    let (query, deadline) = (
        Query::Pass { venue, query },
        tokio::time::Instant::now() + Duration::from_secs(60),
    );
    let Answer::Pass(PassAnswer::ForGate(issuers)) =
        city.router.cluster.query(&query, None, deadline).await.unwrap().answer
    else {
        panic!("no issuers");
    };
    let daily = issuers[0]
        .editions
        .iter()
        .find(|edition| edition.good == "daily")
        .unwrap();
    assert_eq!(
        (daily.listed.len(), daily.complete_from),
        (3, "2026-11-24".parse().ok())
    );
}

#[tokio::test(start_paused = true)]
async fn upload_stores_its_tickets_before_it_needs_the_issuer() {
    let city = City::new().await;
    let pass = city.buy("daily").await;
    let line = json!({ "slot": "show@2026-11-22T20:00+09:00", "unit": "adult", "quantity": 1 });
    let held = ok(city
        .post("/v1/bookings", &json!({ "venue": "south", "lines": [line] }))
        .await);
    let confirm = format!("/v1/bookings/{}/confirm", text(&held["id"]));
    let ticket = json!({ "id": ok(city.post(&confirm, &Value::Null).await)["tickets"][0]["id"] });
    city.router.cluster.advance(60);
    let scans = [city.offline(&pass, 22), city.offline(&ticket, 22)];
    city.router.cluster.inject_fault(Fault::Healthy);
    city.router.cluster.inject_fault(Fault::Unavailable);
    let batch = json!({ "venue": "south", "scans": scans });
    assert_eq!(city.post("/v1/admissions/batch", &batch).await.status, 503);
    assert_eq!(city.inside("south").await, 1);
    assert_eq!(verdicts(&city.upload("south", &scans).await["scans"]), ["accepted"; 2]);
}

#[tokio::test]
async fn bundle_has_passes_and_their_days_only_on_request() {
    let city = City::new().await;
    let path = "/v1/venues/south/gate-bundle?from=2026-11-22";
    assert!(city.get(path).await["passes"].is_null());
    let wrong = format!("{path}&passes=all");
    assert_eq!(
        city.send(COUNTER, "GET", &wrong, &Value::Null).await.code(),
        "invalid_parameter"
    );
    assert_eq!(
        city.bundle("south", "2026-11-22").await["day_starts"],
        json!({ "2026-11-22": 120, "2026-11-23": 120 })
    );
    assert!(city.bundle("north", "2026-11-22").await["day_starts"].is_null());
}
