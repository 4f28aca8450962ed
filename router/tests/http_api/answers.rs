//! Names and questions through the whole API. This file has what the stories share.

mod buyers;
mod privacy;
mod staff;

use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};

use rotunda_contacts::key_file::add_key;
use rotunda_protocol::version::RULES_V4;
use rotunda_router::config::Config;
use serde_json::{Value, json};

use crate::test_router::{ADMIN, Answer, TestRouter, config, key};

const MUSEUMS: &str = include_str!("answers/museums.yaml");
const BUYER: &str = "";
const COUNTER: &str = "Bearer shop-secret";
const VISITORS: &str = "/v1/venues/palace/visitors?date=2026-12-02";

struct Museums {
    router: TestRouter,
    requests: AtomicU32,
    key_file: PathBuf,
    _folder: tempfile::TempDir,
}

fn slot(product: &str, hour: u8) -> String {
    format!("{product}@2026-12-02T{hour}:00+00:00")
}

fn line(product: &str, hour: u8, unit: &str, quantity: usize) -> Value {
    json!({ "slot": slot(product, hour), "unit": unit, "quantity": quantity })
}

/// All that the halls require for these visitors.
fn named(names: &[&str]) -> Value {
    let mut forms = json!({ "palace": { "answers": { "gift-aid": true } } });
    for (number, name) in names.iter().enumerate() {
        forms[format!("palace.{number}")] = json!({ "name": name });
    }
    forms
}

#[track_caller]
fn ok(answer: Answer) -> Value {
    assert!(answer.status.is_success(), "{answer:?}");
    answer.json()
}

/// One field of each element of a list; `-` where it is missing.
fn column<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    let elements = list.as_array().unwrap().iter();
    elements.map(|element| element[field].as_str().unwrap_or("-")).collect()
}

impl Museums {
    async fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let key_file = folder.path().join("contact-keys");
        add_key(&key_file, "2026-11-22").unwrap();
        let router = TestRouter::empty(Config {
            contact_keys_file: Some(key_file.clone()),
            ..config()
        });
        router.cluster.raise_version(RULES_V4);
        let museums = Self {
            router,
            requests: AtomicU32::new(0),
            key_file,
            _folder: folder,
        };
        museums.import(MUSEUMS.to_owned()).await;
        museums
    }

    async fn import(&self, file: String) {
        ok(self
            .router
            .put("/v1/admin/network", &[("authorization", ADMIN)], file)
            .await);
    }

    /// Sends a request in German, with a new idempotency key.
    async fn send(&self, token: &str, method: &str, path: &str, body: Value) -> Answer {
        let key = key(self.requests.fetch_add(1, Ordering::Relaxed));
        let mut headers = vec![
            ("content-type", "application/json"),
            ("accept-language", "de"),
            ("idempotency-key", &key),
        ];
        headers.extend((token != BUYER).then_some(("authorization", token)));
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        self.router.request(method, path, &headers, body).await
    }

    async fn get(&self, path: &str) -> Value {
        ok(self.send(ADMIN, "GET", path, Value::Null).await)
    }

    /// A buyer holds places. `kind` is `bookings` or `orders`. Returns the path of the sale.
    async fn hold(&self, kind: &str, lines: &[Value]) -> String {
        let body = json!({ "venue": "palace", "lines": lines });
        let held = ok(self.send(BUYER, "POST", &format!("/v1/{kind}"), body).await);
        format!("/v1/{kind}/{}", held["id"].as_str().unwrap())
    }

    async fn step(&self, token: &str, sale: &str, step: &str, body: Value) -> Answer {
        self.send(token, "POST", &format!("{sale}/{step}"), body).await
    }

    async fn confirm(&self, token: &str, sale: &str) -> Answer {
        self.step(token, sale, "confirm", Value::Null).await
    }

    async fn answer(&self, token: &str, sale: &str, forms: Value) -> Answer {
        self.send(token, "PUT", &format!("{sale}/answers"), json!({ "forms": forms }))
            .await
    }

    /// Buys free tickets for the halls at 10:00.
    async fn buy(&self, kind: &str, names: &[&str]) -> String {
        let sale = self.hold(kind, &[line("halls", 10, "child", names.len())]).await;
        ok(self.answer(BUYER, &sale, named(names)).await);
        ok(self.confirm(BUYER, &sale).await);
        sale
    }

    /// The names on the valid tickets, in their order; `-` for none.
    async fn names(&self, sale: &str) -> String {
        let (sold, answers) = (self.get(sale).await, self.get(&format!("{sale}/answers")).await);
        let valid = sold["tickets"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|ticket| ticket["status"] != "void");
        let names = valid.map(|ticket| answers["names"][ticket["id"].as_str().unwrap()].as_str().unwrap_or("-"));
        names.collect::<Vec<_>>().join(" ")
    }

    /// Admits a ticket ahead of its time, and returns what the gate shows about its holder.
    async fn scan(&self, sale: &str, ticket: usize) -> Value {
        let ticket = &self.get(sale).await["tickets"][ticket];
        let scan = json!({ "venue": ticket["venue"].as_str().unwrap_or("palace"), "ticket": ticket["id"], "gate": "main",
            "device": "one", "device_seq": self.requests.load(Ordering::Relaxed), "let_in": true });
        ok(self.send(ADMIN, "POST", "/v1/admissions", scan).await)["visitor"].take()
    }
}
