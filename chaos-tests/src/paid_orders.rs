//! Buyers who pay online, and the comparison of money and tickets afterwards.
//!
//! A [`Buyer`] places an order, pays at the fake provider and fetches the tickets. It repeats each request until its
//! outcome is known, as a good shop does. A [`Crowd`] of them buys while faults are injected.
//! [`Books`] then compares three independent records to the cent: the provider's
//! book, the museums' ledgers, and the tickets.

mod books;
mod crowd;
mod vouchers;

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::Instant;

pub use self::books::{Books, BooksReport, SETTLE_TIMEOUT};
pub use self::crowd::Crowd;
pub use self::vouchers::Vouchers;
use rotunda_history::answers::Answer;

use crate::payment_provider::{Attempt, PaymentPage};
use crate::visitor::{Request, Visitor};
use crate::wait;

/// The combined ticket of the sample network that buyers order.
pub const PASS: &str = "lisbon-pass";
/// The museums of the pass. The shard of the first one stores the orders.
pub const VENUES: [&str; 2] = ["lisbon-tides", "lisbon-azulejo"];

/// First and longest pause before a request is repeated. Each pause is twice as long as the one before. They are short,
/// like those of a shop whose buyer waits for the tickets.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LAST_PAUSE: Duration = Duration::from_secs(2);
/// How long a buyer repeats a request by default. Faults of a test end long before that.
const PATIENCE: Duration = Duration::from_secs(120);

/// One buyer, or a shop that buys for many. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Buyer {
    visitor: Visitor,
    page: PaymentPage,
    patience: Duration,
}

/// An order that a buyer has placed.
#[derive(Clone, Debug)]
pub struct PlacedOrder {
    /// Order id.
    pub id: String,
    /// Price in minor units.
    pub total: i64,
    /// The provider's pages where the order could be paid, oldest first.
    pub pages: Vec<String>,
}

impl Buyer {
    /// A buyer with this client, who pays at this provider.
    #[must_use]
    pub fn new(visitor: Visitor, page: PaymentPage) -> Self {
        Buyer {
            visitor,
            page,
            patience: PATIENCE,
        }
    }

    /// The same buyer, who repeats requests for this long before giving up.
    #[must_use]
    pub fn with_patience(self, patience: Duration) -> Self {
        Buyer { patience, ..self }
    }

    /// Orders a bundle: this quantity of its unit `adult`, with a slot for each museum.
    ///
    /// # Errors
    /// The refusal.
    ///
    /// # Panics
    /// If there is no final answer in time.
    pub async fn order(&self, bundle: &str, slots: &[String], quantity: u32) -> Result<PlacedOrder, Answer> {
        let body = json!({ "bundle": bundle, "units": { "adult": quantity }, "slots": slots });
        self.place(body).await
    }

    /// Places the order with this body.
    ///
    /// # Errors
    /// The refusal.
    ///
    /// # Panics
    /// If there is no final answer in time.
    pub async fn place(&self, body: Value) -> Result<PlacedOrder, Answer> {
        let answer = self.post("/v1/orders", Some(body)).await;
        if answer.status != 201 {
            return Err(answer);
        }
        let order = answer.json();
        Ok(PlacedOrder {
            id: text(&order, "id"),
            total: order["total"]["amount"].as_i64().expect("an amount"),
            pages: Vec::new(),
        })
    }

    /// Begins a payment. Returns the page where the buyer pays.
    ///
    /// # Panics
    /// If it is refused, or there is no final answer in time.
    pub async fn begin_payment(&self, order: &mut PlacedOrder) -> String {
        let page = self.try_to_begin_payment(order).await;
        page.unwrap_or_else(|refusal| panic!("{}", refusal.json()))
    }

    /// Like [`Buyer::begin_payment`].
    ///
    /// # Errors
    /// The refusal.
    pub async fn try_to_begin_payment(&self, order: &mut PlacedOrder) -> Result<String, Answer> {
        let body = json!({ "return_url": "http://127.0.0.1/thanks" });
        let answer = self
            .post(&format!("/v1/orders/{}/payments", order.id), Some(body))
            .await;
        if answer.status != 201 {
            return Err(answer);
        }
        let page = text(&answer.json(), "redirect_url");
        order.pages.push(page.clone());
        Ok(page)
    }

    /// Begins a payment and pays with a card that works.
    ///
    /// # Panics
    /// If either is refused.
    pub async fn pay(&self, order: &mut PlacedOrder) {
        let page = self.begin_payment(order).await;
        assert_ne!(self.page.pay(&page, "ok").await, Attempt::Declined, "{page}");
    }

    /// Requests the tickets until the order has them, or the request is refused.
    ///
    /// # Panics
    /// If there is no final answer in time.
    pub async fn confirm(&self, order: &PlacedOrder) -> Answer {
        self.change(order, "confirm").await
    }

    /// Sends `release` or `cancel`, or another change without a body, until there is a final answer.
    ///
    /// # Panics
    /// If there is no final answer in time.
    pub async fn change(&self, order: &PlacedOrder, change: &str) -> Answer {
        self.post(&format!("/v1/orders/{}/{change}", order.id), None).await
    }

    /// Reads an order.
    ///
    /// # Panics
    /// If there is no final answer in time.
    pub async fn read(&self, order: &str) -> Value {
        let answer = self.send(&Request::get(format!("/v1/orders/{order}"))).await;
        assert!(answer.is_success(), "{}", answer.json());
        answer.json()
    }

    async fn post(&self, path: &str, body: Option<Value>) -> Answer {
        self.send(&Request::post(path, body)).await
    }

    /// Sends a request, and repeats it under its idempotency key until its outcome is known. Status 202 means that the
    /// order is still being processed.
    ///
    /// # Panics
    /// If there is no final answer in time.
    pub async fn send(&self, request: &Request) -> Answer {
        let deadline = Instant::now() + self.patience;
        let mut pause = FIRST_PAUSE;
        loop {
            let sent = self.visitor.send(request).await;
            match sent {
                Ok(answer) if !matches!(answer.status, 202 | 429 | 500 | 502..=504) => return answer,
                _ if Instant::now() < deadline => {}
                Ok(answer) => panic!(
                    "{} {}: still {} {}",
                    request.method,
                    request.path,
                    answer.status,
                    answer.json()
                ),
                Err(error) => panic!("{} {}: {error}", request.method, request.path),
            }
            tokio::time::sleep(pause).await;
            pause = (pause * 2).min(LAST_PAUSE);
        }
    }
}

/// The first slots of each museum of a bundle that are free on the days `from..=to`, at most `most` for each museum.
///
/// # Panics
/// If the router does not answer, or a museum has no free slot.
pub async fn bundle_slots(visitor: &Visitor, bundle: &str, (from, to): (&str, &str), most: usize) -> Vec<Vec<String>> {
    let read = async |path: String| {
        wait::until(&path, async || {
            let answer = visitor.send(&Request::get(&path)).await?;
            if answer.is_success() {
                Ok(answer.json())
            } else {
                Err(answer.json().to_string())
            }
        })
        .await
    };
    let bundles = read("/v1/bundles".to_owned()).await;
    let found = bundles["bundles"].as_array().into_iter().flatten();
    let bundle = found.clone().find(|known| known["id"] == bundle);
    let bundle = bundle.unwrap_or_else(|| panic!("no bundle in {bundles}"));
    let mut slots = Vec::new();
    for leg in bundle["venues"].as_array().expect("venues") {
        let (venue, product) = (text(leg, "venue"), text(leg, "product"));
        let path = format!("/v1/venues/{venue}/availability?product={product}&from={from}&to={to}");
        let availability = read(path).await;
        let found = availability["slots"].as_array().into_iter().flatten();
        let free = found.filter(|slot| slot["status"] == "available").take(most);
        let free: Vec<String> = free.map(|slot| text(slot, "id")).collect();
        assert!(!free.is_empty(), "{venue} has no free slot from {from} to {to}");
        slots.push(free);
    }
    slots
}

fn text(value: &Value, field: &str) -> String {
    let found = value[field].as_str();
    found.unwrap_or_else(|| panic!("no {field} in {value}")).to_owned()
}
