//! Passes and undated tickets through the whole API. `north` sells them, and the clock starts on 2026-11-22 at 10:00 UTC.
//! This file has what the stories share.

mod gates;
mod offline;
mod sales;

use std::sync::atomic::{AtomicU32, Ordering};

use rotunda_protocol::version::RULES_V4;
use serde_json::{Value, json};

use crate::test_router::{ADMIN, Answer, TestRouter, config, key};

const MUSEUMS: &str = include_str!("passes/museums.yaml");
const COUNTER: &str = "Bearer shop-secret";
/// In minutes.
const DAY: i64 = 24 * 60;

struct City {
    router: TestRouter,
    numbers: AtomicU32,
}

#[track_caller]
fn ok(answer: Answer) -> Value {
    assert!(answer.status.is_success(), "{:?}", answer.body);
    answer.json()
}

#[track_caller]
fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

/// The result of a scan, and its reason if it has one.
fn verdict(scan: &Value) -> String {
    let parts = [&scan["result"], &scan["reason"]];
    Vec::from_iter(parts.into_iter().filter_map(Value::as_str)).join(" ")
}

impl City {
    async fn new() -> Self {
        let (router, numbers) = (TestRouter::empty(config()), AtomicU32::new(1));
        router.cluster.raise_version(RULES_V4);
        let city = Self { router, numbers };
        ok(city.import(MUSEUMS).await);
        city
    }

    async fn import(&self, file: &str) -> Answer {
        self.router
            .put("/v1/admin/network", &[("authorization", ADMIN)], file.to_owned())
            .await
    }

    async fn send(&self, token: &str, method: &str, path: &str, body: &Value) -> Answer {
        let key = key(self.numbers.fetch_add(1, Ordering::Relaxed));
        let mut headers = vec![
            ("content-type", "application/json"),
            ("idempotency-key", &key),
            ("accept-language", "de"),
        ];
        headers.extend((!token.is_empty()).then_some(("authorization", token)));
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        self.router.request(method, path, &headers, body).await
    }

    async fn post(&self, path: &str, body: &Value) -> Answer {
        self.send(COUNTER, "POST", path, body).await
    }

    async fn get(&self, path: &str) -> Value {
        ok(self.send(ADMIN, "GET", path, &Value::Null).await)
    }

    /// A token for one venue.
    async fn token(&self, role: &str, venue: &str) -> String {
        let body = json!({ "name": format!("{venue}-{role}"), "role": role, "network": "city", "venues": [venue] });
        format!(
            "Bearer {}",
            text(&ok(self.send(ADMIN, "POST", "/v1/admin/tokens", &body).await)["secret"])
        )
    }

    /// Sells a booking with these slot lines and goods, and returns its path and the response.
    async fn sell(&self, lines: Value) -> (String, Value) {
        let (goods, lines): (Vec<_>, Vec<_>) = lines
            .as_array()
            .unwrap()
            .iter()
            .partition(|line| line["slot"].is_null());
        let held = ok(self
            .post(
                "/v1/bookings",
                &json!({ "venue": "north", "lines": lines, "goods": goods }),
            )
            .await);
        assert_eq!(held["tickets"], Value::Null);
        let path = format!("/v1/bookings/{}", text(&held["id"]));
        let sold = ok(self.post(&format!("{path}/confirm"), &Value::Null).await);
        (path, sold)
    }

    /// Sells one pass. Returns its ticket, with the path that cancels it as `cancel`.
    async fn buy(&self, good: &str) -> Value {
        let (path, sold) = self.sell(json!([{ "good": good }])).await;
        let mut pass = self.ticket(&sold["tickets"][0]).await;
        pass["cancel"] = format!("{path}/cancel").into();
        pass
    }

    async fn cancel(&self, pass: &Value) -> Answer {
        self.post(text(&pass["cancel"]), &Value::Null).await
    }

    async fn ticket(&self, ticket: &Value) -> Value {
        self.get(&format!("/v1/tickets/{}", text(&ticket["id"]))).await
    }

    /// A new scan of a code, with further fields.
    fn scan(&self, pass: &Value, mut fields: Value) -> Value {
        fields["ticket"] = pass.get("qr").unwrap_or(&pass["id"]).clone();
        (fields["gate"], fields["device"]) = ("main".into(), "one".into());
        fields["device_seq"] = self.numbers.fetch_add(1, Ordering::Relaxed).into();
        fields
    }

    async fn check(&self, pass: &Value, fields: Value) -> Value {
        ok(self.post("/v1/admissions", &self.scan(pass, fields)).await)
    }

    async fn enter(&self, pass: &Value, venue: &str) -> String {
        verdict(&self.check(pass, json!({ "venue": venue })).await)
    }

    /// The rows of a venue's report.
    async fn entries(&self, venue: &str) -> Vec<String> {
        let report = self
            .get(&format!(
                "/v1/venues/{venue}/reports/passes?from=2026-11-01&to=2026-12-31"
            ))
            .await;
        let line = |row: &Value| {
            let [day, issuer, good] = ["day", "issuer", "good"].map(|field| text(&row[field]));
            format!("{day} {issuer} {good} {}", row["entries"])
        };
        report["rows"].as_array().unwrap().iter().map(line).collect()
    }

    async fn inside(&self, venue: &str) -> Value {
        self.get(&format!("/v1/venues/{venue}/occupancy")).await["inside"].take()
    }
}
