//! Money through the whole API: who may take it, that every amount can be paid, and that every debt can be settled.
//! This file has what the stories share.

mod bundles;
mod cancellations;
mod counters;
mod fees;
mod overrule;
mod owed;
mod payable;
mod prices;
mod terms;
mod vouchers;

use std::sync::atomic::{AtomicU32, Ordering};

use rotunda_booking::ids::VenueNo;
use rotunda_payments::payment::PaymentState;
use rotunda_protocol::version::RULES_V4;
use serde_json::{Value, json};

use crate::test_router::{ADMIN, TestRouter, config, key};

/// A caller without a token.
const BUYER: &str = "";
/// A counter of all venues.
const COUNTER: &str = "Bearer shop-secret";

/// The museums of `money/museums.yaml`, each with an open drawer `a` that has 10,000 minor units.
struct Museums {
    router: TestRouter,
    keys: AtomicU32,
}

/// Status and body of a response.
#[derive(Debug)]
struct Reply(u16, Value);

impl Reply {
    #[track_caller]
    fn ok(self) -> Value {
        assert!((200..=201).contains(&self.0), "{self:?}");
        self.1
    }

    #[track_caller]
    fn refused(self, code: &str) {
        assert_eq!(self.1["code"], code, "{self:?}");
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

/// The minor units of an amount; 0 if it is missing.
fn units(money: &Value) -> i64 {
    money["amount"].as_i64().unwrap_or(0)
}

fn eur(amount: i64) -> Value {
    json!({ "amount": amount, "currency": "EUR" })
}

fn cash(drawer: &str) -> Value {
    json!({ "payment": { "method": "cash", "drawer": drawer } })
}

/// The slot that begins at this hour, ten days after the start of the clock.
fn slot(hour: u8) -> String {
    format!("general@2026-12-02T{hour}:00+00:00")
}

/// A line in the slot at 10:00.
fn line(unit: &str, quantity: u32) -> Value {
    json!({ "slot": slot(10), "unit": unit, "quantity": quantity })
}

/// The path of a booking or order.
fn path(sale: &Value) -> String {
    let kind = if sale["legs"].is_array() { "orders" } else { "bookings" };
    format!("/v1/{kind}/{}", text(&sale["id"]))
}

impl Museums {
    async fn new() -> Self {
        Self::of_version(RULES_V4).await
    }

    async fn of_version(version: u32) -> Self {
        let router = TestRouter::empty(config());
        router.cluster.raise_version(version);
        let keys = AtomicU32::new(0);
        let museums = Self { router, keys };
        museums.set_adult_price(1_400).await;
        for (venue, currency) in [("harbour", "EUR"), ("lighthouse", "EUR"), ("lake", "CHF")] {
            let float = json!({ "float": { "amount": 10_000, "currency": currency } });
            let path = format!("/v1/venues/{venue}/drawers/a/open");
            museums.post(COUNTER, &path, float).await.ok();
        }
        museums
    }

    async fn set_adult_price(&self, price: i64) {
        self.import(include_str!("money/museums.yaml").replace("$ADULT", &price.to_string()))
            .await;
    }

    async fn import(&self, file: String) {
        let answer = self
            .router
            .put("/v1/admin/network", &[("authorization", ADMIN)], file)
            .await;
        Reply(answer.status.as_u16(), answer.json()).ok();
    }

    /// Sends a request with a new idempotency key.
    async fn send(&self, token: &str, method: &str, path: &str, body: Value) -> Reply {
        let key = key(self.keys.fetch_add(1, Ordering::Relaxed));
        self.send_with_key(token, &key, method, path, body).await
    }

    async fn send_with_key(&self, token: &str, key: &str, method: &str, path: &str, body: Value) -> Reply {
        let headers = [
            ("content-type", "application/json"),
            ("idempotency-key", key),
            ("authorization", token),
        ];
        let headers: Vec<_> = headers.into_iter().filter(|(_, value)| !value.is_empty()).collect();
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let answer = self.router.request(method, path, &headers, body).await;
        Reply(
            answer.status.as_u16(),
            serde_json::from_slice(&answer.body).unwrap_or_default(),
        )
    }

    async fn post(&self, token: &str, path: &str, body: Value) -> Reply {
        self.send(token, "POST", path, body).await
    }

    async fn get(&self, path: &str) -> Value {
        self.send(ADMIN, "GET", path, Value::Null).await.ok()
    }

    /// Sends a step of a booking or order, such as `confirm`.
    async fn step(&self, token: &str, sale: &Value, step: &str, body: Value) -> Reply {
        self.post(token, &format!("{}/{step}", path(sale)), body).await
    }

    /// A buyer's order.
    async fn order(&self, venue: &str, lines: &[Value]) -> Value {
        let order = json!({ "venue": venue, "lines": lines });
        self.post(BUYER, "/v1/orders", order).await.ok()
    }

    async fn pass(&self, units: Value) -> Value {
        let order = json!({ "bundle": "coast-pass", "units": units, "slots": [slot(10), slot(14)] });
        self.post(BUYER, "/v1/orders", order).await.ok()
    }

    /// Begins a payment, and returns its number at the provider.
    async fn begin_payment(&self, order: &Value) -> usize {
        let payment = json!({ "return_url": "https://tickets.example.org/thanks" });
        let begun = self.step(BUYER, order, "payments", payment).await.ok();
        text(&begun["redirect_url"])
            .rsplit('/')
            .next()
            .unwrap()
            .parse()
            .unwrap()
    }

    /// Pays what is due online, and returns the confirmed order.
    async fn pay_online(&self, order: &Value) -> Value {
        let state = PaymentState::Authorised { capture_before: None };
        self.router.provider.set(self.begin_payment(order).await, state);
        self.step(BUYER, order, "confirm", Value::Null).await.ok()
    }

    /// Issues a gift card of `harbour`.
    async fn gift_card(&self, amount: i64) -> Value {
        let card = json!({ "amount": eur(amount), "reason": "goodwill" });
        self.post(ADMIN, "/v1/admin/venues/harbour/gift-cards", card).await.ok()
    }

    async fn look_up(&self, code: &Value) -> Value {
        self.post(BUYER, "/v1/gift-card-lookups", json!({ "code": code }))
            .await
            .ok()
    }

    async fn enter(&self, order: &Value, kind: &str, code: &Value) -> Reply {
        self.step(BUYER, order, kind, json!({ "code": code })).await
    }

    /// Creates a promo code with these terms, and returns its text.
    async fn promo_code(&self, mut terms: Value) -> Value {
        terms["code"] = format!("CODE{}", self.keys.load(Ordering::Relaxed)).into();
        self.post(ADMIN, "/v1/admin/promo-codes", terms).await.ok()["code"].clone()
    }

    /// The cash that the drawer `a` should have beyond its float.
    async fn in_drawer(&self, venue: &str) -> i64 {
        units(&self.get(&format!("/v1/venues/{venue}/drawers/a")).await["expected"]) - 10_000
    }

    async fn close_drawer(&self) -> Value {
        let counted = json!({ "counted": eur(10_000 + self.in_drawer("harbour").await) });
        self.post(COUNTER, "/v1/venues/harbour/drawers/a/close", counted)
            .await
            .ok()
    }

    /// The sum of a venue's postings to an account.
    async fn balance(&self, venue: &str, account: &str) -> i64 {
        let ledger = self.get(&format!("/v1/venues/{venue}/ledger")).await;
        let lines = ledger["data"].as_array().unwrap().iter();
        let postings = lines.flat_map(|line| line["postings"].as_array().unwrap());
        let postings = postings.filter(|posting| posting["account"] == account);
        postings.map(|posting| posting["amount"].as_i64().unwrap()).sum()
    }

    /// The ways of payment in the report of today's sales, which must add up to the sales.
    async fn ways_of_payment(&self, venue: &str) -> Vec<String> {
        let report = self
            .get(&format!("/v1/venues/{venue}/reports/sales?from=2026-11-22"))
            .await;
        let ways = report["total"]["methods"].as_array().unwrap().iter();
        let sum: i64 = ways.clone().map(|way| units(&way["amount"])).sum();
        assert_eq!(sum, units(&report["total"]["amount"]), "{report}");
        ways.map(|way| format!("{} {}", text(&way["method"]), units(&way["amount"])))
            .collect()
    }

    /// The museum cancels all visits of the day of [`slot`], and the orders learn of it.
    async fn cancel_day(&self, venue: &str) {
        let path = format!("/v1/admin/venues/{venue}/cancellations");
        self.post(ADMIN, &path, json!({ "day": "2026-12-02" })).await.ok();
        self.router.state.worker.work_off(VenueNo(1)).await.unwrap();
    }

    /// A gate admits the ticket of an order with this index, ahead of its time.
    async fn admit(&self, order: &Value, ticket: usize) {
        let ticket = &order["tickets"][ticket];
        let scan = json!({ "venue": ticket["venue"], "ticket": ticket["id"], "gate": "main", "device": "one",
            "device_seq": self.keys.load(Ordering::Relaxed), "let_in": true });
        self.post(ADMIN, "/v1/admissions", scan).await.ok();
    }
}
