//! Notice, release, channels, kept places and stock: what availability shows, and what holds, orders and exchanges get.
//! Each test adds its settings to `channels/house.yaml`, whose slots have ten places. The clock begins at 10:00 on
//! 2026-11-22.

mod places;
mod release;
mod stock;

use std::sync::atomic::{AtomicU32, Ordering};

use rotunda_front::auth::{RoleName, TokenSetting};
use rotunda_payments::payment::PaymentState;
use rotunda_protocol::version::RULES_V4;
use serde_json::{Value, json};

use crate::test_router::{ADMIN, TestRouter, config, key};

/// A token, and the channel that its holder names.
type Caller = (&'static str, &'static str);

const WEB: Caller = ("", "web");
const COUNTER: Caller = ("Bearer shop-secret", "counter");
const PHONE: Caller = ("Bearer shop-secret", "phone");
const KIOSK: Caller = ("Bearer hall-secret", "kiosk");

const NOON: &str = "general@2026-12-02T12:00+00:00";
const NEXT_DAY: &str = "general@2026-12-03T12:00+00:00";

struct House {
    router: TestRouter,
    keys: AtomicU32,
}

fn tickets(slot: &str, unit: &str, quantity: u32) -> Value {
    json!({ "lines": [{ "slot": slot, "unit": unit, "quantity": quantity }] })
}

fn adults(slot: &str, quantity: u32) -> Value {
    tickets(slot, "adult", quantity)
}

/// The values that exist, separated by spaces.
fn words(values: &[&Value]) -> String {
    let words = values
        .iter()
        .filter(|value| !value.is_null())
        .map(|value| value.to_string().replace('"', ""));
    words.collect::<Vec<_>>().join(" ")
}

/// `ok`, or the code of a refusal with its first pointer and what is left.
fn verdict(reply: &Value) -> String {
    match &reply["code"] {
        Value::Null => "ok".to_owned(),
        code => words(&[code, &reply["errors"][0]["pointer"], &reply["errors"][0]["left"]]),
    }
}

fn slot_state(slot: &Value) -> String {
    words(&[&slot["status"], &slot["vacancies"], &slot["on_sale_at"]])
}

impl House {
    async fn with(mark: &str, settings: &[&str]) -> Self {
        let mut config = config();
        config.token.push(TokenSetting {
            name: "hall".to_owned(),
            secret: Some("hall-secret".to_owned()),
            role: Some(RoleName::Kiosk),
            ..config.token[0].clone()
        });
        let house = Self {
            router: TestRouter::empty(config),
            keys: AtomicU32::new(0),
        };
        house.router.cluster.raise_version(RULES_V4);
        house.import(mark, settings).await;
        house
    }

    /// Imports the file with these lines in place of the comment `mark`.
    async fn import(&self, mark: &str, settings: &[&str]) {
        let lines =
            include_str!("channels/house.yaml")
                .lines()
                .map(|line| match line.strip_suffix(&format!("# {mark}")) {
                    Some(indent) => format!("{indent}{}\n", settings.join(&format!("\n{indent}"))),
                    None => format!("{line}\n"),
                });
        let answer = self
            .router
            .put("/v1/admin/network", &[("authorization", ADMIN)], lines.collect())
            .await;
        assert_eq!(answer.status, 200, "{:?}", answer.body);
    }

    async fn send(&self, (token, _): Caller, method: &str, path: &str, body: String) -> Value {
        let key = key(self.keys.fetch_add(1, Ordering::Relaxed));
        let mut headers = vec![("content-type", "application/json"), ("idempotency-key", &key)];
        headers.extend((!token.is_empty()).then_some(("authorization", token)));
        self.router.request(method, path, &headers, body).await.json()
    }

    async fn get(&self, caller: Caller, path: &str) -> Value {
        self.send(caller, "GET", &format!("/v1/venues/house/{path}"), String::new())
            .await
    }

    /// `kind` is `bookings` or `orders`.
    async fn place(&self, caller: Caller, kind: &str, mut body: Value) -> Value {
        body["venue"] = "house".into();
        body["channel"] = caller.1.into();
        self.send(caller, "POST", &format!("/v1/{kind}"), body.to_string())
            .await
    }

    async fn hold(&self, caller: Caller, body: Value) -> String {
        verdict(&self.place(caller, "bookings", body).await)
    }

    async fn step(&self, caller: Caller, sale: &Value, step: &str, body: Value) -> Value {
        let kind = if sale["legs"].is_array() { "orders" } else { "bookings" };
        let id = sale["id"].as_str().unwrap_or_else(|| panic!("{sale}"));
        self.send(caller, "POST", &format!("/v1/{kind}/{id}/{step}"), body.to_string())
            .await
    }

    async fn rebook(&self, caller: Caller, sale: &Value, body: Value) -> String {
        verdict(&self.step(caller, sale, "rebook", body).await)
    }

    /// Authorises what is due for an order, without confirming it.
    async fn pay(&self, order: &Value) {
        let begun = self
            .step(
                WEB,
                order,
                "payments",
                json!({ "return_url": "https://tickets.example.org/thanks" }),
            )
            .await;
        let page = begun["redirect_url"].as_str().unwrap_or_else(|| panic!("{begun}"));
        let number = page.rsplit('/').next().unwrap().parse().unwrap();
        self.router
            .provider
            .set(number, PaymentState::Authorised { capture_before: None });
    }

    async fn buy(&self, caller: Caller, kind: &str, body: Value) -> Value {
        let held = self.place(caller, kind, body).await;
        if kind == "orders" {
            self.pay(&held).await;
        }
        let sold = self.step(caller, &held, "confirm", json!({})).await;
        assert!(sold["tickets"][0].is_object(), "{sold}");
        sold
    }

    /// Status, vacancies and `on_sale_at` of a slot.
    async fn slot(&self, caller: Caller, id: &str) -> String {
        let found = self
            .get(
                caller,
                &format!("availability?from={}&channel={}", &id[8..18], caller.1),
            )
            .await;
        slot_state(
            found["slots"]
                .as_array()
                .unwrap()
                .iter()
                .find(|slot| slot["id"] == id)
                .unwrap(),
        )
    }

    /// Status and `on_sale_at` of a day.
    async fn day(&self, caller: Caller, day: &str) -> String {
        let found = self
            .get(caller, &format!("days?product=general&from={day}&channel={}", caller.1))
            .await;
        words(&[&found["days"][0]["status"], &found["days"][0]["on_sale_at"]])
    }
}
