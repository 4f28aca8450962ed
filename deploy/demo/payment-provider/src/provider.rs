//! The provider as a state machine: (state, time, request) -> (state, reply, webhooks), without clock, sockets or
//! files.
//!
//! The HTTP server calls it in this way, and a simulator can do the same:
//!
//! 1. [`Provider::handle`] for each request; [`Provider::resume`] later for those whose reply is [`Reply::Running`].
//! 2. [`Provider::take_changes`] after each call: write them before sending the reply.
//! 3. [`Provider::next_webhook`] until there is none, and [`Provider::webhook_answered`] for each. Repeat this step at
//!    the time that [`Provider::next_timer`] returns.

use std::collections::BTreeMap;

use crate::error::ApiError;
use crate::events::Webhook;
use crate::faults::{Fault, Faults};
use crate::idempotency::{self, StoredAnswer};
use crate::parameters::Parameters;
use crate::rate_limit::RateLimiter;
use crate::routes::{self, Operation};
use crate::store::{Changes, Key, Row, Store};
use crate::{Answer, Millis, Reply, Request, Run, Settings, demo, events, payments, refunds, sessions};

/// The API version of requests without the header `Stripe-Version`: <https://docs.stripe.com/changelog>.
const DEFAULT_VERSION: &str = "2026-07-29.dahlia";

/// Older API versions are refused: there Stripe creates the PaymentIntent together with the session, not when the buyer
/// confirms.
const OLDEST_VERSION: &str = "2022-08-01";

/// Maximum number of requests that [`Fault::SlowBeforeEffect`] delays at the same time. Further ones run immediately.
const RUNNING: usize = 10_000;

/// A provider with its state.
#[derive(Debug)]
pub struct Provider {
    settings: Settings,
    store: Store,
    faults: Faults,
    limiter: RateLimiter,
    running: BTreeMap<Run, Call>,
    /// Number of requests so far that [`Fault::SlowBeforeEffect`] has delayed. It numbers the next [`Run`].
    runs: u64,
    /// Source of request ids. Not stored, so that reads do not change the state.
    random: fastrand::Rng,
}

/// Time, settings and request of a handler.
pub(crate) struct Context<'a> {
    pub(crate) now: Millis,
    pub(crate) url: &'a str,
    pub(crate) version: &'a str,
    pub(crate) request_id: Option<&'a str>,
    pub(crate) idempotency_key: Option<&'a str>,
    pub(crate) authorisation_lifetime: Millis,
    pub(crate) managed_payments: bool,
    pub(crate) delayed_methods: bool,
}

/// An authenticated request of the API.
#[derive(Debug)]
struct Call {
    operation: Operation,
    /// The id in the path.
    id: String,
    request: Request,
    request_id: String,
    version: String,
    /// The idempotency key and the digest of the parameters.
    key: Option<(String, String)>,
}

impl Provider {
    /// A provider without payments.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        Self {
            store: Store::new(settings.seed),
            faults: Faults::new(settings.seed),
            limiter: RateLimiter::new(settings.requests_per_second, settings.requests_per_second_and_endpoint),
            running: BTreeMap::new(),
            runs: 0,
            random: fastrand::Rng::with_seed(!settings.seed),
            settings,
        }
    }

    /// Applies changes from the state file, in the order in which they were written. Call this before the first
    /// request.
    pub fn restore(&mut self, changes: Changes) {
        self.store.restore(changes);
    }

    /// Handles one request.
    pub fn handle(&mut self, now: Millis, request: &Request) -> Reply {
        self.advance(now);
        let reply = if request.path.starts_with("/v1/") {
            self.call(now, request)
                .unwrap_or_else(|answer| Reply::Answer { at: now, answer })
        } else {
            let context = context(&self.settings, now, None);
            let answer = demo::handle(&context, &mut self.store, &mut self.faults, request);
            let unknown = || ApiError::unknown_route(&request.method, &request.path).answer();
            let answer = answer.unwrap_or_else(unknown);
            Reply::Answer { at: now, answer }
        };
        self.plan_webhooks(now);
        reply
    }

    /// Executes a request that [`Fault::SlowBeforeEffect`] has delayed.
    pub fn resume(&mut self, now: Millis, run: Run) -> Reply {
        self.advance(now);
        let Some(call) = self.running.remove(&run) else {
            return Reply::Close { at: now };
        };
        let answer = self.execute(now, &call, None);
        self.plan_webhooks(now);
        Reply::Answer { at: now, answer }
    }

    /// Takes a webhook to send now.
    pub fn next_webhook(&mut self, now: Millis) -> Option<Webhook> {
        self.advance(now);
        events::next_webhook(now, &self.settings, &mut self.store)
    }

    /// Records the result of an attempt; `arrived` means a 2xx response. Returns false if the webhook is given up.
    pub fn webhook_answered(&mut self, now: Millis, delivery: &str, arrived: bool) -> bool {
        events::answered(now, &self.settings, &mut self.store, delivery, arrived)
    }

    /// Time of the next webhook, expiry, late fee or change of a refund.
    #[must_use]
    pub fn next_timer(&self) -> Option<Millis> {
        self.store.next_timer()
    }

    /// Rows that changed since the last call. Write them before sending a reply.
    pub fn take_changes(&mut self) -> Option<Changes> {
        self.store.take_changes()
    }

    /// The whole state, row by row.
    pub fn snapshot(&self) -> impl Iterator<Item = Changes> {
        self.store.rows()
    }

    /// Applies all expiries and delayed changes until `now`.
    fn advance(&mut self, now: Millis) {
        while let Some((at, key)) = self.store.next_due(now) {
            let context = context(&self.settings, at, None);
            let store = &mut self.store;
            match key {
                Key::Session(id) => {
                    if let Some(session) = store.sessions.get(&id).cloned() {
                        sessions::end(&context, store, session);
                    }
                }
                Key::Payment(id) => {
                    if let Some(payment) = store.payments.get(&id).cloned() {
                        payments::on_timer(&context, store, payment);
                    }
                }
                Key::Refund(id) => refunds::go_on(&context, store, &id),
                // Stored answers are deleted when they expire. Other rows have no timers.
                key => store.delete(key),
            }
        }
        self.plan_webhooks(now);
    }

    fn plan_webhooks(&mut self, now: Millis) {
        events::plan_webhooks(now, &self.settings, &mut self.faults, &mut self.store);
    }

    /// Handles a request of the API. An `Err` is a response from before the endpoint runs, which is not stored.
    fn call(&mut self, now: Millis, request: &Request) -> Result<Reply, Answer> {
        let request_id = format!(
            "req_{}",
            (0..14).map(|_| self.random.alphanumeric()).collect::<String>()
        );
        let version = request.version.as_deref().unwrap_or(DEFAULT_VERSION).to_owned();
        let mark = |answer: Answer| mark(answer, &request_id, &version, request);
        let refuse = |error: ApiError| mark(error.answer());

        let Some((operation, id)) = routes::find(&request.method, &request.path) else {
            return Err(refuse(ApiError::unknown_route(&request.method, &request.path)));
        };
        self.authenticate(request).map_err(refuse)?;
        // The limit comes before the idempotency key: a 429 is not stored under it.
        let limited = self.limiter.admit(now, operation).err();
        if let Some(reason) = limited.or_else(|| self.faults.limits(operation).then_some("global-rate")) {
            let answer = refuse(ApiError::rate_limited());
            return Err(answer.with("Stripe-Rate-Limited-Reason", reason));
        }
        if !is_version(&version) || version.as_str() < OLDEST_VERSION {
            let message = format!(
                "Invalid Stripe API version: {version}. This fake provider speaks those since {OLDEST_VERSION}, for \
                 instance {DEFAULT_VERSION}."
            );
            return Err(refuse(ApiError::invalid(message)));
        }
        let is_json = request
            .content_type
            .as_deref()
            .is_some_and(|kind| kind.contains("json"));
        if is_json && request.method == "POST" {
            const MESSAGE: &str =
                "Invalid request (check that your POST content type is application/x-www-form-urlencoded).";
            return Err(refuse(ApiError::invalid(MESSAGE)));
        }
        let key = match &request.idempotency_key {
            Some(key) if request.method == "POST" => {
                if self.running.values().any(|call| call.is_under(key)) {
                    return Err(refuse(ApiError::key_in_use(key)));
                }
                let (_, parameters) = Parameters::parse(&request.body).map_err(refuse)?;
                let digest = idempotency::digest(&parameters);
                let stored = idempotency::find(&self.store, key, &request.path, &digest);
                if let Some(answer) = stored.map_err(refuse)? {
                    return Ok(repeat(now, mark(answer), self.faults.request(operation)));
                }
                Some((key.clone(), digest))
            }
            _ => None,
        };
        let call = Call {
            operation,
            id: id.to_owned(),
            request: request.clone(),
            request_id,
            version,
            key,
        };
        let fault = self.faults.request(operation);
        Ok(self.begin(now, call, fault))
    }

    /// Executes a request with its fault, if any.
    fn begin(&mut self, now: Millis, call: Call, fault: Option<(Fault, Millis)>) -> Reply {
        match fault {
            Some((Fault::LostBeforeEffect, _)) => Reply::Close { at: now },
            Some((Fault::LostAfterEffect, _)) => {
                self.execute(now, &call, None);
                Reply::Close { at: now }
            }
            Some((Fault::SlowBeforeEffect, delay)) if self.running.len() < RUNNING => {
                self.runs += 1;
                let run = Run(self.runs);
                self.running.insert(run, call);
                Reply::Running { at: now + delay, run }
            }
            Some((Fault::SlowAfterEffect, delay)) => {
                let answer = self.execute(now, &call, None);
                Reply::Answer {
                    at: now + delay,
                    answer,
                }
            }
            fault => {
                let answer = self.execute(now, &call, fault.map(|(fault, _)| fault));
                Reply::Answer { at: now, answer }
            }
        }
    }

    /// Runs the endpoint and stores its response under the idempotency key.
    fn execute(&mut self, now: Millis, call: &Call, fault: Option<Fault>) -> Answer {
        let result = match fault {
            Some(Fault::ErrorBeforeEffect) => Err(ApiError::internal()),
            Some(Fault::ErrorAfterEffect) => self.dispatch(now, call).and_then(|_| Err(ApiError::internal())),
            _ => self.dispatch(now, call),
        };
        let is_stored = result.as_ref().err().is_none_or(|error| error.is_stored);
        let answer = match result {
            Ok(object) => Answer::json(200, &object),
            Err(error) => error.answer(),
        };
        if let Some((key, parameters)) = call.key.clone().filter(|_| is_stored) {
            self.store.put(Row::Answer(StoredAnswer {
                key,
                path: call.request.path.clone(),
                parameters,
                request_id: call.request_id.clone(),
                status: answer.status,
                body: answer.body.clone(),
                expires_at: now + self.settings.key_lifetime,
            }));
        }
        mark(answer, &call.request_id, &call.version, &call.request)
    }

    fn dispatch(&mut self, now: Millis, call: &Call) -> Result<serde_json::Value, ApiError> {
        let (mut parameters, _) = Parameters::parse(&call.request.body)?;
        let parameters = &mut parameters;
        let context = &context(&self.settings, now, Some(call));
        let (store, id) = (&mut self.store, call.id.as_str());
        match call.operation {
            Operation::CreateSession => sessions::create(context, store, parameters),
            Operation::ReadSession => sessions::read(context, store, id, parameters),
            Operation::ListSessions => sessions::list(context, store, parameters),
            Operation::ExpireSession => sessions::expire(context, store, id, parameters),
            Operation::ReadPayment => payments::read(store, id, parameters),
            Operation::Capture => payments::capture(context, store, id, parameters, &mut self.faults),
            Operation::Cancel => payments::cancel(context, store, id, parameters),
            Operation::CreateRefund => refunds::create(context, store, parameters, &mut self.faults),
            Operation::ReadRefund => refunds::read(store, id, parameters),
            Operation::ListRefunds => refunds::list(store, parameters),
            Operation::ReadCharge => payments::read_charge(store, id, parameters),
            Operation::ReadDispute => crate::disputes::read(store, id, parameters),
            Operation::ListDisputes => crate::disputes::list(store, parameters),
            Operation::ListBalanceTransactions => crate::balance::list(store, parameters),
            Operation::ReadEvent => events::read(store, id, parameters),
            Operation::ListEvents => events::list(store, parameters),
            Operation::ReadAccount => crate::account::read(parameters),
        }
    }

    fn authenticate(&self, request: &Request) -> Result<(), ApiError> {
        const HOW: &str =
            "Send it as `Authorization: Bearer sk_test_...`, or as the user name of basic authentication.";
        let Some(sent) = &request.authorization else {
            return Err(ApiError::unauthorised(format!("You did not provide an API key. {HOW}")));
        };
        if self.settings.accepts(sent) {
            return Ok(());
        }
        // The message omits the key: it may be a real one, and clients log errors.
        let message = format!("Invalid API Key provided: it is not this provider's --secret-key. {HOW}");
        Err(ApiError::unauthorised(message))
    }
}

impl Call {
    fn is_under(&self, key: &str) -> bool {
        self.key.as_ref().is_some_and(|(used, _)| used == key)
    }
}

fn context<'a>(settings: &'a Settings, now: Millis, call: Option<&'a Call>) -> Context<'a> {
    Context {
        now,
        url: &settings.url,
        version: call.map_or(DEFAULT_VERSION, |call| &call.version),
        request_id: call.map(|call| call.request_id.as_str()),
        idempotency_key: call.and_then(|call| Some(call.key.as_ref()?.0.as_str())),
        authorisation_lifetime: settings.authorisation_lifetime,
        managed_payments: settings.managed_payments,
        delayed_methods: settings.delayed_methods,
    }
}

/// Replays a stored response. The replay can be lost or late, too.
fn repeat(now: Millis, answer: Answer, fault: Option<(Fault, Millis)>) -> Reply {
    match fault {
        Some((Fault::LostBeforeEffect | Fault::LostAfterEffect, _)) => Reply::Close { at: now },
        Some((Fault::SlowBeforeEffect | Fault::SlowAfterEffect, delay)) => Reply::Answer {
            at: now + delay,
            answer,
        },
        _ => Reply::Answer { at: now, answer },
    }
}

/// Adds the headers of every API response.
fn mark(answer: Answer, request_id: &str, version: &str, request: &Request) -> Answer {
    let answer = answer.with("Request-Id", request_id).with("Stripe-Version", version);
    match &request.idempotency_key {
        Some(key) => answer.with("Idempotency-Key", key.as_str()),
        None => answer,
    }
}

/// True for a date with or without a release name: `2025-09-30.clover`.
fn is_version(version: &str) -> bool {
    let date = version.split('.').next().unwrap_or_default();
    date.len() == 10
        && date.bytes().enumerate().all(|(index, byte)| match index {
            4 | 7 => byte == b'-',
            _ => byte.is_ascii_digit(),
        })
}
