//! The provider: this crate's state machine as the transport of the Stripe client, and its routes for payment pages,
//! disputes, faults and the book.

use bytes::Bytes;
use futures::future::BoxFuture;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HeaderName, HeaderValue};
use http::{HeaderMap, Response};
use rotunda_booking::orders::{LegProgress, OrderLeg};
use rotunda_booking::query::{Answer, Query};
use rotunda_payment_provider::{Endpoint, Provider, Reply, Request, Settings, Webhook};
use rotunda_payments::Secret;
use rotunda_payments::stripe::{Stripe, StripeOptions};
use rotunda_payments::transport::{Transport, TransportError};
use rotunda_payments::worker::read_order_number;
use serde_json::{Value, json};

use crate::world::{Shared, State, World, pause};

const KEY: &str = "sk_test_made_up";
const WEBHOOK_SECRET: &str = "whsec_made_up";

pub(crate) fn new(seed: u64, authorisation_lifetime: Option<u64>) -> Provider {
    let mut settings = Settings::new(KEY);
    settings.seed = seed;
    (settings.managed_payments, settings.delayed_methods) = (true, true);
    settings.url = "http://provider.test".to_owned();
    settings.authorisation_lifetime = authorisation_lifetime.unwrap_or(settings.authorisation_lifetime);
    settings.webhooks = vec![Endpoint {
        url: "http://rotunda.test/v1/payment-webhooks/stripe".to_owned(),
        secret: WEBHOOK_SECRET.to_owned(),
        events: Vec::new(),
    }];
    Provider::new(settings)
}

/// The Stripe client of a router.
pub(crate) fn client(shared: &Shared, cluster: &str) -> Stripe {
    client_with(shared, cluster, &[])
}

/// The Stripe client of a router with the setting `methods`.
pub(crate) fn client_with(shared: &Shared, cluster: &str, methods: &[&str]) -> Stripe {
    let options = StripeOptions {
        cluster: cluster.to_owned(),
        secret_key: Secret::new(KEY),
        webhook_secrets: vec![Secret::new(WEBHOOK_SECRET)],
        api_url: "http://provider.test".to_owned(),
        // So high that the client never delays a request.
        requests_per_second: u32::MAX,
        account_requests_per_second: u32::MAX,
        methods: methods.iter().map(|method| (*method).to_owned()).collect(),
    };
    Stripe::new(options, std::sync::Arc::new(Wire(shared.clone())))
}

struct Wire(Shared);

impl Transport for Wire {
    fn send(&self, request: http::Request<Bytes>) -> BoxFuture<'_, Result<Response<Bytes>, TransportError>> {
        Box::pin(async move {
            pause().await;
            let answer = self.0.lock().exchange(&request);
            pause().await;
            answer
        })
    }
}

impl State {
    fn exchange(&mut self, request: &http::Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        let header = |name: &str| {
            let value = request.headers().get(name)?;
            Some(value.to_str().unwrap().to_owned())
        };
        let body = match request.method().as_str() {
            "GET" => request.uri().query().unwrap_or_default().to_owned(),
            _ => String::from_utf8(request.body().to_vec()).unwrap(),
        };
        let parsed = Request {
            method: request.method().to_string(),
            path: request.uri().path().to_owned(),
            body,
            content_type: header(CONTENT_TYPE.as_str()),
            authorization: header(AUTHORIZATION.as_str()),
            idempotency_key: header("idempotency-key"),
            version: header("stripe-version"),
        };
        if self.provider_is_down {
            self.note(|| format!("provider: {parsed:?} -> down"));
            return Err(TransportError("connection refused".to_owned()));
        }
        if let Some(payment) = parsed.path.strip_suffix("/capture") {
            self.check_capture(payment.rsplit('/').next().unwrap_or_default());
        }
        let now = self.now.0 as u64;
        let reply = self.provider.handle(now, &parsed);
        self.note(|| match &reply {
            Reply::Answer { answer, .. } => {
                let short: String = answer.body.chars().take(300).collect();
                let is_error = answer.status != 200;
                format!(
                    "provider: {parsed:?} -> {} {}",
                    answer.status,
                    if is_error { &short } else { "" }
                )
            }
            other => format!("provider: {parsed:?} -> {other:?}"),
        });
        let timed_out = || Err(TransportError("no answer in time".to_owned()));
        match reply {
            Reply::Answer { at, answer } if at == now => {
                let mut response = Response::new(Bytes::from(answer.body));
                *response.status_mut() = answer.status.try_into().unwrap();
                for (name, value) in answer.headers {
                    let name = HeaderName::from_bytes(name.as_bytes()).unwrap();
                    response
                        .headers_mut()
                        .insert(name, HeaderValue::try_from(value).unwrap());
                }
                Ok(response)
            }
            Reply::Running { at, run } => {
                self.running.push((at, run));
                timed_out()
            }
            Reply::Answer { .. } | Reply::Close { .. } => timed_out(),
        }
    }

    /// Records the capture of an authorised payment, and whether a leg of its order was not pinned yet, so that its
    /// places could still expire.
    fn check_capture(&mut self, payment: &str) {
        let (_, book) = self.demo("GET", "/demo/book", &Value::Null);
        let payments = book["payments"].as_array().unwrap();
        let found = payments.iter().find(|known| known["id"] == payment).unwrap();
        let (venue, seq) = read_order_number(found["metadata"]["rotunda_order"].as_str().unwrap()).unwrap();
        let Answer::Order(order) = self.shards.query(&Query::OrderNumber { venue, seq }) else {
            panic!("order {seq} of museum {} is unknown", venue.0);
        };
        let is_safe = |leg: &OrderLeg| matches!(leg.progress, LegProgress::Pinned | LegProgress::Finished);
        if found["status"] != "requires_capture" {
            return;
        }
        if !order.order.state.legs.iter().all(is_safe) {
            self.captured_early = Some(format!("captured before all legs were pinned: {:?}", order.order.state));
        }
        self.captures.insert(payment.to_owned());
    }

    /// Lets the provider execute the slow requests that are due. Their clients have timed out.
    pub(crate) fn finish_requests(&mut self) {
        let now = self.now.0 as u64;
        let (due, later): (Vec<_>, Vec<_>) = self.running.drain(..).partition(|(at, _)| *at <= now);
        self.running = later;
        for (_, run) in due {
            let reply = self.provider.resume(now, run);
            self.note(|| format!("provider: a slow request ends: {reply:?}"));
        }
    }

    /// Sends a request to one of the `/demo` routes, which are not part of Stripe's API.
    fn demo(&mut self, method: &str, path: &str, body: &Value) -> (u16, Value) {
        let request = Request {
            method: method.to_owned(),
            path: path.to_owned(),
            body: body.to_string(),
            ..Request::default()
        };
        let Reply::Answer { answer, .. } = self.provider.handle(self.now.0 as u64, &request) else {
            panic!("{path} gave no answer");
        };
        self.note(|| format!("{path} {body} -> {}", answer.status));
        (answer.status, serde_json::from_str(&answer.body).unwrap())
    }

    pub(crate) fn next_webhook(&mut self) -> Option<Webhook> {
        self.provider.next_webhook(self.now.0 as u64)
    }
}

impl World {
    /// Replaces the provider's faults.
    pub(crate) fn faults(&self, faults: Value) {
        let (status, answer) = self
            .state
            .lock()
            .demo("POST", "/demo/faults", &json!({ "faults": faults }));
        assert_eq!(status, 200, "{answer}");
    }

    /// A buyer pays on the provider's page. Returns false if the page is closed, or the card is declined.
    pub(crate) fn pay(&self, page: &str, card: &str) -> bool {
        let pay = json!({ "redirect_url": page, "card": card });
        let (status, answer) = self.state.lock().demo("POST", "/demo/pay", &pay);
        status == 200 && answer["status"] != "declined"
    }

    /// The buyer's bank opens, changes or decides a dispute about a payment. Returns false if that is not possible.
    pub(crate) fn bank(&self, payment: &str, act: &str) -> bool {
        let act = json!({ "payment_intent": payment, "act": act });
        self.state.lock().demo("POST", "/demo/disputes", &act).0 == 200
    }

    /// Staff refund a part of a payment at the provider, without Rotunda.
    pub(crate) fn refund_in_dashboard(&self, payment: &str, amount: i64) {
        let request = http::Request::post("/v1/refunds").header(AUTHORIZATION, format!("Bearer {KEY}"));
        let request = request.body(format!("payment_intent={payment}&amount={amount}").into());
        assert_eq!(self.state.lock().exchange(&request.unwrap()).unwrap().status(), 200);
    }

    /// A session with its line items.
    pub(crate) fn session(&self, id: &str) -> Value {
        let request = http::Request::get(format!("/v1/checkout/sessions/{id}?expand%5B%5D=line_items"));
        let request = request
            .header(AUTHORIZATION, format!("Bearer {KEY}"))
            .body(Bytes::new());
        serde_json::from_slice(self.state.lock().exchange(&request.unwrap()).unwrap().body()).unwrap()
    }

    /// All payments in the provider's book.
    pub(crate) fn book(&self) -> Vec<Value> {
        let (_, book) = self.state.lock().demo("GET", "/demo/book", &Value::Null);
        book["payments"].as_array().unwrap().clone()
    }
}

/// The headers of a webhook.
pub(crate) fn headers(webhook: &Webhook) -> HeaderMap {
    let signature = HeaderValue::from_str(&webhook.signature).unwrap();
    [(HeaderName::from_static("stripe-signature"), signature)]
        .into_iter()
        .collect()
}
