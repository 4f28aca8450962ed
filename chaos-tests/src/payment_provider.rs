//! The fake payment provider (`deploy/demo/payment-provider`) as a process beside a test cluster.
//!
//! Routers need the provider's address before they start, and the provider needs a router's address for webhooks. So a
//! test first chooses the provider's address and keys ([`PaymentProvider::plan`]), then starts the cluster with
//! [`PaymentProvider::router_flags`], and then the provider.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};

use crate::cluster::http;
use crate::process::{CommandSpec, Process};
use crate::{binaries, ports, wait};

/// A limit of requests a second that no run reaches.
pub const UNLIMITED: u32 = 100_000;
/// The provider's name in the routers' settings.
const NAME: &str = "fake";
/// The events that routers need: those in `docs/payments.md`, except the two for asynchronous payments, which the fake
/// provider never sends.
const EVENTS: &str =
    "checkout.session.completed,refund.updated,refund.failed,charge.dispute.created,charge.dispute.closed";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// The provider's process.
#[derive(Debug)]
pub struct PaymentProvider {
    spec: CommandSpec,
    process: Option<Process>,
    webhook_secret: String,
    router_flags: String,
    page: PaymentPage,
}

/// A client of the provider's `/demo` routes: pays as a buyer, reads the book and sets faults. Cheap to clone.
#[derive(Clone, Debug)]
pub struct PaymentPage {
    url: Arc<str>,
    http: reqwest::Client,
}

/// Result of an attempt to pay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attempt {
    /// The money is reserved or taken.
    Paid,
    /// The card was declined.
    Declined,
    /// The provider no longer accepts this payment: it is paid already, or has expired.
    Closed,
}

/// A payment in the provider's book. Amounts are in minor units.
#[derive(Clone, Debug, Deserialize)]
pub struct BookedPayment {
    /// Id of the hosted page, which is the end of its address.
    pub session: String,
    /// State at the provider, such as `succeeded`.
    pub status: String,
    /// What the provider has taken.
    pub captured: i64,
    /// What it has returned, or is returning.
    pub refunded: i64,
    /// All its fees.
    pub fee: i64,
}

impl PaymentProvider {
    /// Chooses keys and an address, and writes settings for routers to `folder`. Each router may then send this many
    /// requests a second.
    ///
    /// # Panics
    /// If a file cannot be written.
    #[must_use]
    pub fn plan(folder: &Path, requests_per_second: u32) -> Self {
        let address = ports::free();
        let url = format!("http://{address}");
        let secret_key = format!("sk_test_{}", uuid::Uuid::new_v4().simple());
        let webhook_secret = format!("whsec_{}", uuid::Uuid::new_v4().simple());
        let write = |name: &str, text: &str| {
            let path = folder.join(name);
            fs::write(&path, text).unwrap_or_else(|error| panic!("cannot write {}: {error}", path.display()));
            path.display().to_string()
        };
        let settings = format!(
            "[[payment_provider]]\nname = \"{NAME}\"\nkind = \"stripe\"\napi_url = \"{url}\"\n\
             requests_per_second = {requests_per_second}\naccount_requests_per_second = {requests_per_second}\n\
             secret_key_file = \"{}\"\nwebhook_secret_file = \"{}\"\n",
            write("payment-key", &secret_key),
            write("payment-webhook-secret", &webhook_secret),
        );
        let arguments = ["--listen", &address.to_string(), "--exit-with-parent", "--state"].map(str::to_owned);
        let state = folder.join("payments.jsonl").display().to_string();
        PaymentProvider {
            spec: CommandSpec {
                name: "the payment provider".to_owned(),
                program: binaries::path("rotunda-payment-provider"),
                arguments: arguments.into_iter().chain([state]).collect(),
                environment: vec![("ROTUNDA_PAYMENT_PROVIDER_KEY".to_owned(), secret_key)],
                log: folder.join("payment-provider.log"),
            },
            process: None,
            webhook_secret,
            router_flags: format!("--config {}", write("payments.toml", &settings)),
            page: PaymentPage {
                url: url.into(),
                http: http(),
            },
        }
    }

    /// Gives the provider further environment variables, such as those for a wrong clock.
    #[must_use]
    pub fn with_environment(mut self, variables: &[(String, String)]) -> Self {
        self.spec.environment.extend_from_slice(variables);
        self
    }

    /// Flags for routers, for [`Builder::router_flags`](crate::cluster::Builder::router_flags).
    #[must_use]
    pub fn router_flags(&self) -> &str {
        &self.router_flags
    }

    /// Starts the provider and waits until it answers. `router` is the URL of the router that receives webhooks,
    /// `flags` are further flags of `rotunda-payment-provider`.
    ///
    /// # Panics
    /// If it does not answer in time.
    pub async fn start(&mut self, router: &str, flags: &[&str]) {
        let webhook = format!("{router}/v1/payment-webhooks/{NAME}={}", self.webhook_secret);
        let mut spec = self.spec.clone();
        spec.arguments.extend(["--events".to_owned(), EVENTS.to_owned()]);
        spec.arguments.extend(flags.iter().map(|flag| (*flag).to_owned()));
        spec.environment
            .push(("ROTUNDA_PAYMENT_PROVIDER_WEBHOOK".to_owned(), webhook));
        self.process = Some(Process::start(spec));
        self.until_ready().await;
    }

    /// Kills the provider. Its state is kept.
    ///
    /// # Panics
    /// If it was never started.
    pub fn kill(&mut self) {
        self.process.as_mut().expect("a started provider").kill();
    }

    /// Starts the provider again after [`PaymentProvider::kill`], and waits until it answers.
    ///
    /// # Panics
    /// If it does not answer in time.
    pub async fn start_again(&mut self) {
        self.process.as_mut().expect("a started provider").start_again();
        self.until_ready().await;
    }

    async fn until_ready(&mut self) {
        let page = self.page.clone();
        wait::until("the payment provider", async || page.book().await.map(drop)).await;
    }

    /// The provider's process id.
    ///
    /// # Panics
    /// If it is not running.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.process.as_ref().expect("a started provider").pid()
    }

    /// The client for buyers and tests.
    #[must_use]
    pub fn page(&self) -> &PaymentPage {
        &self.page
    }
}

impl PaymentPage {
    /// A client of the provider at this URL, which another program has started, such as `rotunda demo`.
    #[must_use]
    pub fn at(url: &str) -> Self {
        PaymentPage {
            url: url.into(),
            http: http(),
        }
    }

    /// Pays as a buyer does on the page. `card` is `ok`, `declined` or another card that
    /// `rotunda-payment-provider --help` lists. Repeats the attempt while the provider does not answer.
    ///
    /// # Panics
    /// If it does not answer for a minute, or does not know the page.
    pub async fn pay(&self, redirect_url: &str, card: &str) -> Attempt {
        let body = json!({ "redirect_url": redirect_url, "card": card });
        let deadline = tokio::time::Instant::now() + wait::TIMEOUT;
        loop {
            let request = self.http.post(format!("{}/demo/pay", self.url)).json(&body);
            match request.timeout(REQUEST_TIMEOUT).send().await {
                Ok(response) if response.status() == 409 => return Attempt::Closed,
                Ok(response) => {
                    let status = response.status();
                    let answer: Value = response.json().await.unwrap_or_default();
                    return match answer["status"].as_str() {
                        Some("paid" | "authorised") => Attempt::Paid,
                        Some("declined") => Attempt::Declined,
                        _ => panic!("the provider answered {status} {answer} to {body}"),
                    };
                }
                Err(error) => assert!(tokio::time::Instant::now() < deadline, "{error:?}"),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// All payments that buyers have tried to make.
    ///
    /// # Errors
    /// If the provider does not answer.
    pub async fn book(&self) -> Result<Vec<BookedPayment>, String> {
        serde_json::from_value(self.book_as_json().await?["payments"].take()).map_err(|error| error.to_string())
    }

    /// The response to `GET /demo/book`.
    ///
    /// # Errors
    /// If the provider does not answer.
    pub async fn book_as_json(&self) -> Result<Value, String> {
        let request = self
            .http
            .get(format!("{}/demo/book", self.url))
            .timeout(REQUEST_TIMEOUT);
        let response = request.send().await.map_err(|error| format!("{error:?}"))?;
        response.json().await.map_err(|error| format!("{error:?}"))
    }

    /// Lets a third of all requests be slow, fail or lose their response, and disturbs most webhooks.
    ///
    /// # Panics
    /// If the provider refuses.
    pub async fn make_flaky(&self) {
        self.set_faults(json!([
            { "fault": "error_after_effect", "chance": 10 },
            { "fault": "error_before_effect", "chance": 5 },
            { "fault": "lost_after_effect", "chance": 10 },
            { "fault": "slow_before_effect", "chance": 10, "delay_ms": 1_000 },
            { "fault": "webhook_never", "chance": 30 },
            { "fault": "webhook_late", "chance": 30, "delay_ms": 1_000 },
            { "fault": "webhook_twice", "chance": 30, "delay_ms": 500 }
        ]))
        .await;
    }

    /// Replaces the provider's faults. `rotunda-payment-provider --help` lists them.
    ///
    /// # Panics
    /// If the provider refuses them.
    pub async fn set_faults(&self, faults: Value) {
        let request = self.http.post(format!("{}/demo/faults", self.url));
        let response = request.json(&json!({ "faults": faults })).send().await;
        let response = response.expect("an answer of the provider");
        let status = response.status();
        let body = response.text().await.unwrap_or_default();
        assert!(status.is_success(), "{status} {body}");
    }
}
