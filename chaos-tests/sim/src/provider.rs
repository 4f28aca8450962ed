//! The payment provider of a simulation: the fake provider of `deploy/demo/payment-provider` as a state machine, in
//! simulated time. [`SimProvider`] is the transport of the routers' real client. From time to time the provider fails
//! in another way: it is slow or down, loses answers, answers 500 with or without the effect, refuses requests, or lets
//! refunds fail. Webhooks are often late, repeated or lost.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use rotunda_history::lines::BookedPayment;
use rotunda_payment_provider::{Answer, Endpoint, Provider, Reply, Request, Run, Settings, Webhook};
use rotunda_payments::transport::{Transport, TransportError};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::cluster::START_MS;
use super::rng::SeededRng;

/// The secret key of the routers' account.
pub(super) const SECRET_KEY: &str = "sk_test_simulated";
/// The secret that signs webhooks.
pub(super) const WEBHOOK_SECRET: &str = "whsec_simulated";
/// How long a router waits for an answer, as the client's transport over HTTP does.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// Shortest and longest time that a request takes without faults.
const LATENCY: (Duration, Duration) = (Duration::from_millis(30), Duration::from_millis(250));
/// Shortest and longest time between two changes of the provider's faults.
const PERIOD: (Duration, Duration) = (Duration::from_secs(4), Duration::from_secs(25));

/// How the provider behaves for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Healthy,
    Slow,
    Errors,
    LostAnswers,
    Refusals,
    /// No connection succeeds.
    Down,
}

const CONDITIONS: [Condition; 7] = [
    Condition::Healthy,
    Condition::Healthy,
    Condition::Slow,
    Condition::Errors,
    Condition::LostAnswers,
    Condition::Refusals,
    Condition::Down,
];

impl Condition {
    /// The faults to request from the provider.
    fn faults(self) -> Vec<Value> {
        let mut faults = match self {
            // Some effects come later than the client's deadline, so the client repeats a request that still runs.
            Self::Slow => vec![
                json!({ "fault": "slow_before_effect", "on": "create_refund", "chance": 60, "delay_ms": 24_000 }),
                json!({ "fault": "slow_before_effect", "chance": 20, "delay_ms": 24_000 }),
                json!({ "fault": "slow_after_effect", "chance": 40, "delay_ms": 3_000 }),
            ],
            Self::Errors => vec![
                json!({ "fault": "error_after_effect", "chance": 25 }),
                json!({ "fault": "error_before_effect", "chance": 25 }),
            ],
            Self::LostAnswers => vec![
                json!({ "fault": "lost_after_effect", "chance": 30 }),
                json!({ "fault": "lost_before_effect", "chance": 20 }),
            ],
            Self::Refusals => vec![json!({ "fault": "rate_limited", "chance": 40 })],
            Self::Healthy | Self::Down => Vec::new(),
        };
        faults.extend([
            json!({ "fault": "webhook_never", "chance": 25 }),
            json!({ "fault": "webhook_late", "chance": 25, "delay_ms": 9_000 }),
            json!({ "fault": "webhook_twice", "chance": 25, "delay_ms": 2_000 }),
            json!({ "fault": "refund_pending", "chance": 15, "delay_ms": 5_000 }),
            json!({ "fault": "refund_fails", "chance": 5, "delay_ms": 1_000 }),
        ]);
        faults
    }
}

/// The provider. Clones share its state.
#[derive(Clone)]
pub struct SimProvider(Arc<Shared>);

struct Shared {
    begun: Instant,
    state: Mutex<State>,
}

struct State {
    provider: Provider,
    rng: SeededRng,
    is_down: bool,
    /// Number of requests that the provider still carries out, whether or not their client waits.
    running: usize,
    counts: BTreeMap<&'static str, u64>,
}

impl SimProvider {
    /// A provider without payments and without faults.
    #[must_use]
    pub fn new(seed: u64, begun: Instant) -> Self {
        let mut settings = Settings::new(SECRET_KEY);
        settings.url = "http://provider".to_owned();
        settings.seed = seed;
        settings.webhooks = vec![Endpoint {
            url: "http://router/v1/payment-webhooks/fake".to_owned(),
            secret: WEBHOOK_SECRET.to_owned(),
            events: ["checkout.session.completed", "refund.updated", "refund.failed"]
                .map(str::to_owned)
                .to_vec(),
        }];
        let state = State {
            provider: Provider::new(settings),
            rng: SeededRng::stream(seed, "provider"),
            is_down: false,
            running: 0,
            counts: BTreeMap::new(),
        };
        Self(Arc::new(Shared {
            begun,
            state: Mutex::new(state),
        }))
    }

    /// Changes the provider's faults from time to time. Never returns.
    pub async fn misbehave(self) {
        loop {
            let (condition, period) = {
                let mut state = self.0.state.lock();
                let condition = state.rng.pick(&CONDITIONS).copied().unwrap_or(Condition::Healthy);
                (condition, state.rng.duration(PERIOD.0, PERIOD.1))
            };
            self.set_faults(condition.faults(), condition == Condition::Down);
            sleep(period).await;
        }
    }

    /// Ends all faults. Requests that are slow already still take their time.
    pub fn heal(&self) {
        self.set_faults(Vec::new(), false);
    }

    fn set_faults(&self, faults: Vec<Value>, is_down: bool) {
        let answer = self.demo("POST", "/demo/faults", &json!({ "faults": faults }));
        assert!(answer.is_some(), "the provider knows its own faults");
        self.0.state.lock().is_down = is_down;
    }

    /// Lets a buyer pay on the page at `url`. Returns whether the payment succeeded.
    #[must_use]
    pub fn pay(&self, url: &str, card: &str) -> bool {
        let paid = self.demo("POST", "/demo/pay", &json!({ "redirect_url": url, "card": card }));
        paid.is_some_and(|paid| paid["status"] != "declined")
    }

    /// All payments in the provider's book.
    #[must_use]
    pub fn book(&self) -> Vec<BookedPayment> {
        let book = self.demo("GET", "/demo/book", &Value::Null).unwrap_or_default();
        BookedPayment::of_book(&book)
    }

    /// Sends a request to a `/demo` route. These are not part of the provider's API, and faults do not affect them.
    /// `None` if the request is refused.
    fn demo(&self, method: &str, path: &str, body: &Value) -> Option<Value> {
        let request = Request {
            method: method.to_owned(),
            path: path.to_owned(),
            body: body.to_string(),
            ..Request::default()
        };
        match self.0.state.lock().provider.handle(self.now(), &request) {
            Reply::Answer { answer, .. } if answer.status == 200 => serde_json::from_str(&answer.body).ok(),
            _ => None,
        }
    }

    /// True if the provider carries out no more requests.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.0.state.lock().running == 0
    }

    /// Takes a webhook that is due.
    pub(super) fn next_webhook(&self) -> Option<Webhook> {
        self.0.state.lock().provider.next_webhook(self.now())
    }

    /// Records whether a webhook was accepted. If not, the provider repeats it.
    pub(super) fn webhook_answered(&self, webhook: &Webhook, is_accepted: bool) {
        let mut state = self.0.state.lock();
        let _ = state
            .provider
            .webhook_answered(self.now(), &webhook.delivery, is_accepted);
        *state.counts.entry("webhooks").or_default() += 1;
    }

    /// Counts of what happened, by name.
    #[must_use]
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        self.0.state.lock().counts.clone()
    }

    fn count(&self, what: &'static str) {
        *self.0.state.lock().counts.entry(what).or_default() += 1;
    }

    fn now(&self) -> u64 {
        let elapsed = u64::try_from(self.0.begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        START_MS.unsigned_abs() + elapsed
    }

    /// Converts a time of the provider, in milliseconds, to an instant of the simulation.
    fn instant(&self, at: u64) -> Instant {
        self.0.begun + Duration::from_millis(at.saturating_sub(START_MS.unsigned_abs()))
    }

    async fn exchange(&self, request: Request) -> Result<Answer, TransportError> {
        let (latency, is_down) = {
            let mut state = self.0.state.lock();
            (state.rng.duration(LATENCY.0, LATENCY.1), state.is_down)
        };
        sleep(latency).await;
        if is_down {
            return Err(TransportError("connection refused".to_owned()));
        }
        let reply = self.0.state.lock().provider.handle(self.now(), &request);
        let reply = match reply {
            Reply::Running { at, run } => {
                self.0.state.lock().running += 1;
                // The effect comes even if the client no longer waits.
                let running = tokio::spawn(self.clone().finish(at, run));
                running.await.map_err(|error| TransportError(error.to_string()))?
            }
            reply => reply,
        };
        match reply {
            Reply::Answer { at, answer } => {
                sleep_until(self.instant(at)).await;
                Ok(answer)
            }
            Reply::Close { .. } | Reply::Running { .. } => Err(TransportError("the connection was closed".to_owned())),
        }
    }

    async fn finish(self, at: u64, run: Run) -> Reply {
        sleep_until(self.instant(at)).await;
        let now = self.now();
        let mut state = self.0.state.lock();
        state.running -= 1;
        state.provider.resume(now, run)
    }
}

impl Transport for SimProvider {
    fn send(&self, request: http::Request<Bytes>) -> BoxFuture<'_, Result<http::Response<Bytes>, TransportError>> {
        Box::pin(async move {
            self.count("requests to the provider");
            let answer = match timeout(REQUEST_TIMEOUT, self.exchange(read(&request))).await {
                Ok(answer) => answer,
                Err(_) => Err(TransportError("the request timed out".to_owned())),
            };
            let answer = answer.inspect_err(|_| self.count("requests that the provider did not answer"))?;
            let mut response = http::Response::builder().status(answer.status);
            for (name, value) in &answer.headers {
                response = response.header(*name, value);
            }
            let response = response.body(Bytes::from(answer.body));
            response.map_err(|error| TransportError(error.to_string()))
        })
    }
}

/// The parts of an HTTP request that the provider reads.
fn read(request: &http::Request<Bytes>) -> Request {
    let header = |name: &str| {
        let value = request.headers().get(name)?;
        value.to_str().ok().map(str::to_owned)
    };
    let body = match request.method().as_str() {
        "GET" => request.uri().query().unwrap_or_default().to_owned(),
        _ => String::from_utf8_lossy(request.body()).into_owned(),
    };
    Request {
        method: request.method().to_string(),
        path: request.uri().path().to_owned(),
        body,
        content_type: header("content-type"),
        authorization: header("authorization"),
        idempotency_key: header("idempotency-key"),
        version: header("stripe-version"),
    }
}
