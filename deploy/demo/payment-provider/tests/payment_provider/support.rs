//! What the tests share: a provider, a client and a receiver of webhooks, all on 127.0.0.1.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, AtomicU64, Ordering};
use std::time::Duration;

use rotunda_payment_provider::{Endpoint, Server, Settings};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

pub(crate) const KEY: &str = "sk_test_made_up";
pub(crate) const SECRET: &str = "whsec_made_up";
pub(crate) const SECOND: u64 = 1000;
pub(crate) const DAY: u64 = 24 * 60 * 60 * SECOND;

/// The time at which the clock starts, in milliseconds since 1970.
const START: u64 = 1_800_000_000_000;

/// Time limit of each wait. A longer wait fails the test.
const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct Provider {
    pub(crate) url: String,
    clock: Arc<AtomicU64>,
    task: JoinHandle<()>,
}

#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) text: String,
}

impl Response {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// The object of a request that worked.
    #[track_caller]
    pub(crate) fn ok(&self) -> Value {
        assert_eq!(self.status, 200, "{self:?}");
        self.json()
    }

    /// Status and error object of a request that was refused.
    #[track_caller]
    pub(crate) fn refused(&self) -> (u16, Value) {
        assert_ne!(self.status, 200, "{self:?}");
        (self.status, self.json()["error"].clone())
    }
}

impl Provider {
    pub(crate) async fn start() -> Self {
        Self::start_with(|_| {}, None).await
    }

    pub(crate) async fn start_with(change: impl FnOnce(&mut Settings), state: Option<&Path>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut settings = Settings::new(KEY);
        change(&mut settings);
        let clock = Arc::new(AtomicU64::new(START));
        let time = Arc::clone(&clock);
        let clock_of_server = Arc::new(move || time.load(Ordering::SeqCst));
        let server = Server::new(listener, settings, state, clock_of_server).unwrap();
        let url = server.url().to_owned();
        let task = tokio::spawn(async move { server.run().await.unwrap() });
        Self { url, clock, task }
    }

    pub(crate) fn now(&self) -> u64 {
        self.clock.load(Ordering::SeqCst)
    }

    pub(crate) fn advance(&self, millis: u64) {
        self.clock.fetch_add(millis, Ordering::SeqCst);
    }

    /// Stops the provider immediately, in the middle of requests.
    pub(crate) async fn kill(self) {
        self.task.abort();
        let _ = self.task.await;
    }

    pub(crate) async fn get(&self, path: &str) -> Response {
        let answer = request(&self.url, "GET", path, &bearer(), "").await;
        answer.expect("an answer")
    }

    pub(crate) async fn post(&self, path: &str, form: &str) -> Response {
        let answer = request(&self.url, "POST", path, &bearer(), form).await;
        answer.expect("an answer")
    }

    /// Sends a request with this idempotency key. `None`: the connection closed without an answer.
    pub(crate) async fn post_under(&self, key: &str, path: &str, form: &str) -> Option<Response> {
        let headers = format!("{}Idempotency-Key: {key}\r\n", bearer());
        request(&self.url, "POST", path, &headers, form).await
    }

    pub(crate) async fn demo(&self, path: &str, body: Value) -> Response {
        let answer = request(&self.url, "POST", path, "", &body.to_string()).await;
        answer.expect("an answer")
    }

    pub(crate) async fn order(&self, faults: Value) {
        self.demo("/demo/faults", json!({ "faults": faults })).await.ok();
    }

    /// Waits until the first order for a fault has struck once.
    pub(crate) async fn wait_for_fault(&self) {
        wait_for(async || {
            let faults = self.get("/demo/faults").await.ok();
            (faults["faults"][0]["struck"] == 1).then_some(())
        })
        .await;
    }

    pub(crate) async fn session(&self, more: &str) -> Value {
        self.post("/v1/checkout/sessions", &format!("{SESSION}{more}"))
            .await
            .ok()
    }

    /// Pays a session on its hosted page and returns the payment's id.
    pub(crate) async fn pay(&self, session: &Value, card: &str) -> String {
        let pay = json!({ "redirect_url": session["url"], "card": card });
        let payment = self.demo("/demo/pay", pay).await.ok();
        payment["payment_intent"].as_str().unwrap().to_owned()
    }

    /// A payment of 38.00 EUR that was captured.
    pub(crate) async fn captured(&self) -> String {
        let session = self.session("").await;
        self.pay(&session, "ok").await
    }

    pub(crate) async fn payment(&self, id: &str) -> Value {
        self.get(&format!("/v1/payment_intents/{id}")).await.ok()
    }
}

/// Two tickets for 38.00 EUR.
pub(crate) const SESSION: &str = "mode=payment&success_url=https://shop.example/paid?session={CHECKOUT_SESSION_ID}&\
     cancel_url=https://shop.example/cart&line_items[0][quantity]=2&line_items[0][price_data][currency]=eur&\
     line_items[0][price_data][unit_amount]=1900&line_items[0][price_data][product_data][name]=Lisbon Pass";

pub(crate) const MANUAL_CARDS: &str = "&payment_method_options[card][capture_method]=manual";

fn bearer() -> String {
    format!("Authorization: Bearer {KEY}\r\n")
}

/// Sends one request. `None`: the connection closed without an answer.
pub(crate) async fn request(url: &str, method: &str, path: &str, headers: &str, body: &str) -> Option<Response> {
    let address = url.strip_prefix("http://").unwrap();
    let exchange = async {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let head = format!(
            "{method} {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\nContent-Length: {}\r\n{headers}\r\n",
            body.len()
        );
        stream.write_all(format!("{head}{body}").as_bytes()).await.unwrap();
        let mut bytes = Vec::new();
        stream.read_to_end(&mut bytes).await.unwrap();
        parse(&String::from_utf8(bytes).unwrap())
    };
    tokio::time::timeout(TIMEOUT, exchange).await.expect("an end")
}

fn parse(text: &str) -> Option<Response> {
    let (head, body) = text.split_once("\r\n\r\n")?;
    let mut lines = head.lines();
    let status = lines.next()?.split(' ').nth(1)?.parse().ok()?;
    let headers = lines.filter_map(|line| line.split_once(": "));
    Some(Response {
        status,
        headers: headers
            .map(|(name, value)| (name.to_lowercase(), value.to_owned()))
            .collect(),
        text: body.to_owned(),
    })
}

/// Waits until `check` returns a value.
pub(crate) async fn wait_for<T>(mut check: impl AsyncFnMut() -> Option<T>) -> T {
    let search = async {
        loop {
            if let Some(found) = check().await {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, search).await.expect("the condition")
}

/// A receiver of webhooks.
pub(crate) struct Receiver {
    pub(crate) url: String,
    /// Status of its responses.
    pub(crate) status: Arc<AtomicU16>,
    events: mpsc::Receiver<(String, Value)>,
}

impl Receiver {
    pub(crate) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/hook", listener.local_addr().unwrap());
        let status = Arc::new(AtomicU16::new(200));
        let (sender, events) = mpsc::channel(1000);
        let answer = Arc::clone(&status);
        tokio::spawn(async move {
            loop {
                let (stream, _) = listener.accept().await.unwrap();
                tokio::spawn(receive(stream, Arc::clone(&answer), sender.clone()));
            }
        });
        Self { url, status, events }
    }

    pub(crate) fn endpoint(&self) -> Endpoint {
        Endpoint {
            url: self.url.clone(),
            secret: SECRET.to_owned(),
            events: Vec::new(),
        }
    }

    /// The next webhook: its signature and its event.
    pub(crate) async fn next(&mut self) -> (String, Value) {
        let next = tokio::time::timeout(TIMEOUT, self.events.recv());
        next.await.expect("a webhook").expect("a webhook")
    }

    /// The types of the next webhooks.
    pub(crate) async fn types(&mut self, count: usize) -> Vec<String> {
        let mut types = Vec::new();
        for _ in 0..count {
            types.push(self.next().await.1["type"].as_str().unwrap().to_owned());
        }
        types
    }

    /// True if all received webhooks were read.
    pub(crate) fn is_empty(&self) -> bool {
        self.events.is_empty()
    }
}

/// Receives the webhooks of one connection.
async fn receive(mut stream: TcpStream, status: Arc<AtomicU16>, sender: mpsc::Sender<(String, Value)>) {
    let mut bytes = Vec::new();
    while stream.read_buf(&mut bytes).await.is_ok_and(|read| read > 0) {
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let Some((head, body)) = text.split_once("\r\n\r\n") else {
            continue;
        };
        let header = |name: &str| {
            let line = head.lines().find(|line| line.to_lowercase().starts_with(name));
            line.map(|line| line[name.len()..].trim().to_owned()).unwrap()
        };
        if body.len() < header("content-length:").parse().unwrap() {
            continue;
        }
        // The signature covers the body exactly as it was received.
        let event: Value = serde_json::from_str(body).unwrap();
        let signature = header("stripe-signature:");
        let seconds: u64 = signature["t=".len()..signature.find(',').unwrap()].parse().unwrap();
        let expected = rotunda_payment_provider::signature::header(SECRET, seconds, body);
        assert_eq!(signature, expected);
        let answer = status.load(Ordering::SeqCst);
        sender.send((signature, event)).await.unwrap();
        let answer = format!("HTTP/1.1 {answer} Whatever\r\nContent-Length: 0\r\n\r\n");
        stream.write_all(answer.as_bytes()).await.unwrap();
        bytes.clear();
    }
}
