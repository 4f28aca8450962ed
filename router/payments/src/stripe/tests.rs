//! Tests of the Stripe client. No request leaves the process: the answers are those of Stripe's documentation,
//! shortened to the fields that matter.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod failures;
mod payments;
mod refunds;
mod webhooks;

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response};
use parking_lot::Mutex;
use rotunda_booking::time::Timestamp;
use serde_json::{Value, json};

use super::{API_URL, Stripe, StripeOptions};
use crate::money::Money;
use crate::payment::{Attempt, FrontEnd, NewPayment, PageDetails, PaymentId, PaymentRef};
use crate::secret::Secret;
use crate::transport::{Transport, TransportError};

const KEY: &str = "sk_test_51SecretPart";
const NOW: Timestamp = Timestamp(1_800_000_000_000);

/// One expected request, as `GET /path`, and its answer.
type Exchange = (&'static str, Result<Response<Bytes>, TransportError>);

/// Answers requests in a given order, within the process.
pub(super) struct Canned {
    exchanges: Mutex<VecDeque<Exchange>>,
    requests: Mutex<Vec<Request<Bytes>>>,
}

impl Transport for Canned {
    fn send(&self, request: Request<Bytes>) -> BoxFuture<'_, Result<Response<Bytes>, TransportError>> {
        let line = format!("{} {}", request.method(), request.uri().path());
        let exchange = self.exchanges.lock().pop_front();
        let (expected, answer) = exchange.unwrap_or_else(|| panic!("unexpected request: {line}"));
        assert_eq!(line, expected);
        self.requests.lock().push(request);
        Box::pin(async move { answer })
    }
}

impl Canned {
    /// The body of a request, decoded, one parameter a line.
    fn form(&self, index: usize) -> String {
        let requests = self.requests.lock();
        let body = std::str::from_utf8(requests[index].body()).unwrap();
        let url = reqwest::Url::parse(&format!("http://h/?{body}")).unwrap();
        let lines: Vec<String> = url
            .query_pairs()
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        lines.join("\n")
    }

    fn query(&self, index: usize) -> String {
        self.requests.lock()[index].uri().query().unwrap_or_default().to_owned()
    }

    fn key(&self, index: usize) -> String {
        let requests = self.requests.lock();
        requests[index].headers()["idempotency-key"]
            .to_str()
            .unwrap()
            .to_owned()
    }

    fn assert_done(&self) {
        let left: Vec<&str> = self.exchanges.lock().iter().map(|(line, _)| *line).collect();
        assert!(left.is_empty(), "requests that never came: {left:?}");
    }
}

fn stripe(exchanges: impl IntoIterator<Item = Exchange>) -> (Stripe, Arc<Canned>) {
    stripe_with(exchanges, |_| ())
}

fn stripe_with(
    exchanges: impl IntoIterator<Item = Exchange>,
    change: impl FnOnce(&mut StripeOptions),
) -> (Stripe, Arc<Canned>) {
    let canned = Arc::new(Canned {
        exchanges: Mutex::new(exchanges.into_iter().collect()),
        requests: Mutex::default(),
    });
    let mut options = StripeOptions {
        cluster: "meridian".to_owned(),
        secret_key: Secret::new(KEY),
        webhook_secrets: Vec::new(),
        api_url: API_URL.to_owned(),
        requests_per_second: 25,
        account_requests_per_second: 100,
        methods: Vec::new(),
    };
    change(&mut options);
    (Stripe::new(options, canned.clone()), canned)
}

fn ok(line: &'static str, body: Value) -> Exchange {
    (line, Ok(Response::new(body.to_string().into())))
}

fn failed(line: &'static str, status: u16, error: Value) -> Exchange {
    let body = json!({ "error": error }).to_string();
    (line, Ok(Response::builder().status(status).body(body.into()).unwrap()))
}

fn lost(line: &'static str) -> Exchange {
    (line, Err(TransportError("operation timed out".to_owned())))
}

fn eur(amount: i64) -> Money {
    let currency = "EUR".parse().unwrap();
    Money { amount, currency }
}

fn id() -> PaymentId {
    PaymentId {
        order: "7K2M-9QXP".to_owned(),
        number: 1,
    }
}

fn new_payment() -> NewPayment {
    NewPayment {
        id: id(),
        amount: eur(3_800),
        description: "Order 7K2M-9QXP".to_owned(),
        expires_at: NOW.plus_minutes(15),
        return_url: "https://shop.example/paid?code=4f".to_owned(),
        front_end: FrontEnd::Hosted,
        page: PageDetails::default(),
    }
}

fn payment_ref(transaction: Option<&str>) -> PaymentRef {
    PaymentRef {
        id: id(),
        amount: eur(3_800),
        provider_id: "cs_test_a1".to_owned(),
        transaction_id: transaction.map(str::to_owned),
    }
}

/// An attempt in a round that began now.
fn attempt(round: u32) -> Attempt {
    later(round, 0)
}

/// An attempt in a round that began some hours ago.
fn later(round: u32, hours: i64) -> Attempt {
    Attempt {
        round,
        round_began: NOW,
        now: NOW.plus_minutes(hours * 60),
    }
}

const READ: &str = "GET /v1/checkout/sessions/cs_test_a1";
const EXPIRE: &str = "POST /v1/checkout/sessions/cs_test_a1/expire";
const CAPTURE: &str = "POST /v1/payment_intents/pi_3M/capture";
const CANCEL: &str = "POST /v1/payment_intents/pi_3M/cancel";

fn metadata() -> Value {
    json!({ "rotunda_order": "7K2M-9QXP", "rotunda_payment": "1" })
}

/// A session, with the PaymentIntent in this state if there is one.
fn session(status: &str, intent: Option<&str>) -> Value {
    json!({
        "id": "cs_test_a1",
        "object": "checkout.session",
        "amount_total": 3800,
        "client_secret": null,
        "currency": "eur",
        "expires_at": 1_800_003_600,
        "livemode": false,
        "metadata": metadata(),
        "mode": "payment",
        "payment_intent": intent.map(self::intent),
        "payment_status": "unpaid",
        "status": status,
        "url": if status == "open" { json!("https://checkout.stripe.com/c/pay/cs_test_a1") } else { Value::Null }
    })
}

fn intent(status: &str) -> Value {
    let amount_if = |is: bool| if is { 3_800 } else { 0 };
    json!({
        "id": "pi_3M",
        "object": "payment_intent",
        "amount": 3800,
        "amount_capturable": amount_if(status == "requires_capture"),
        "amount_received": amount_if(status == "succeeded"),
        "currency": "eur",
        "latest_charge": {
            "id": "ch_3M",
            "object": "charge",
            "captured": status == "succeeded",
            "disputed": false,
            "payment_method_details": { "card": { "brand": "visa", "capture_before": 1_800_600_000 }, "type": "card" }
        },
        "metadata": metadata(),
        "status": status
    })
}

fn list(data: &[Value], has_more: bool) -> Value {
    json!({ "object": "list", "url": "/v1/refunds", "has_more": has_more, "data": data })
}
