//! Runs golden HTTP scripts: requests, each followed by the expected response below a line `---`. Run with
//! `UPDATE_GOLDEN=1` to replace the expected responses by the actual ones, then review the diff.
//!
//! Exchanges are separated by lines of `===`. Before a request, lines that begin with `#` are comments, and lines that
//! begin with `>` control the fake cluster:
//!
//! - `> advance 11` moves the clock by 11 minutes.
//! - `> inject AnswerLost` makes the next call to the cluster fail with this `Fault` (see `fake_cluster.rs`).
//! - `> version 6` sets the version of the cluster.
//! - `> empty` starts without a catalogue.
//! - `> new cluster` starts with the cluster version that orders need.
//! - `> contact keys` starts like `> new cluster`, with a key for buyers' e-mail addresses.
//! - `> payment 1 authorised` changes the first payment at the provider, for example because the buyer has paid. Other
//!   states are `processing`, `captured`, `voided` and `disputed`.
//! - `> refunds failed` changes all refunds at the provider, also later ones, to `pending`, `succeeded` or `failed`.
//! - `> provider fails Repeat` makes the next call to the provider fail with this `ProviderError`.
//! - `> work` does the due tasks of orders, as each router does every few seconds.
//! - `> relay mail` records a relay's progress with this sink at `lisbon-tides`; see `fake_relay.rs`.
//! - `> gone $1` disables this subscription, as a relay does after a 410.
//!
//! Requests may contain placeholders:
//!
//! - `$1`, `$2` and so on are the ids of the bookings and orders and the secrets of the tokens that the script has
//!   created, counted together.
//! - `$leg1` is the id of the first booking that belongs to an order.
//! - `$reference1` is the reference of the first booking or order.
//! - `$t1` is the id of the first ticket.
//! - `$qr1` is the text of the first QR code, and `$forged1` the same text with another last character.
//! - `$code1` is the code of the first sign-in link, gift card or promo code, `$link1` its name as a token, and `$cookie1` the first cookie.
//! - `$claim` is a valid claim of membership, and `$endedclaim` an expired one.
//! - `<meridian.yaml>` as the body is the catalogue file `deploy/config/meridian.yaml`. With a setting, as in
//!   `<meridian.yaml, payment: required>`, every venue has that setting.
//!
//! The tokens of the requests are in the router's settings (`test_router::config`): `open-sesame` is an operator's,
//! `boss-secret` a manager's and `shop-secret` a counter's. Other tokens are unknown.
//!
//! Secrets of webhooks are random, so responses show them as `whsec_$2`, with the number of their placeholder.
//!
//! Of the response headers, only those that are part of the contract are compared.

use std::fmt::Write as _;
use std::path::Path;

use rotunda_booking::ids::VenueNo;
use rotunda_payments::ProviderError;
use rotunda_payments::payment::{PaymentState, RefundState};

use crate::fake_cluster::Fault;
use crate::fake_relay;
use crate::test_router::{Answer, NETWORK, TestRouter, claim, config, request};

const SHOWN: &[&str] = &[
    "content-type",
    "location",
    "rotunda-commit",
    "idempotency-replayed",
    "etag",
    "content-language",
    "vary",
    "allow",
    "retry-after",
    "www-authenticate",
    "set-cookie",
];

/// Further headers that are compared in a 429.
const SHOWN_OF_QUOTAS: &[&str] = &["ratelimit-policy", "ratelimit"];

pub(crate) async fn run(path: &Path) {
    let text = std::fs::read_to_string(path).unwrap();
    let mut script = Script::start(&text).await;
    let mut actual = String::new();
    for (n, exchange) in text.split("\n===\n").enumerate() {
        let request_text = exchange
            .split_once("\n---")
            .map_or(exchange, |(request_text, _)| request_text)
            .trim_end();
        let request = script.prepare(request_text).await;
        let answer = script.send(&request).await;
        if n > 0 {
            actual.push_str("\n===\n");
        }
        let _ = write!(actual, "{request_text}\n---\n{}", script.names.mask(show(&answer)));
    }
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, actual).unwrap();
    } else {
        assert!(actual == text, "{}", difference(path, &text, &actual));
    }
}

/// A script that is being run.
pub(crate) struct Script {
    router: TestRouter,
    names: Names,
}

/// A request of a script, without placeholders.
#[derive(Clone)]
pub(crate) struct Prepared {
    pub(crate) method: String,
    pub(crate) path: String,
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) body: String,
}

impl Prepared {
    pub(crate) fn set_header(&mut self, name: &str, value: &str) {
        self.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(name));
        self.headers.push((name.to_owned(), value.to_owned()));
    }
}

impl Script {
    /// Starts the router and the cluster that a script needs.
    pub(crate) async fn start(text: &str) -> Self {
        let starts = |with: &str| text.lines().any(|line| line == with);
        let router = if starts("> empty") {
            TestRouter::empty(config())
        } else if starts("> contact keys") {
            TestRouter::with_contact_keys().await
        } else if starts("> new cluster") {
            TestRouter::with_orders(config()).await
        } else {
            TestRouter::with_catalogue(config()).await
        };
        let names = Names::default();
        Self { router, names }
    }

    /// Follows the instructions before a request, and returns the request.
    pub(crate) async fn prepare(&self, request_text: &str) -> Prepared {
        prepare(&self.router, request_text, &self.names).await
    }

    /// Sends a request, and learns the ids of its response.
    pub(crate) async fn send(&mut self, request: &Prepared) -> Answer {
        let answer = perform(&self.router, request).await;
        self.names.learn(&answer);
        answer
    }

    /// The bytes that a request adds to the log and to the rows. The cluster forgets the request afterwards.
    pub(crate) async fn measure(&self, request: &Prepared) -> (usize, usize) {
        self.router.cluster.measure(perform(&self.router, request)).await
    }
}

/// Ids and codes from earlier responses, for the placeholders.
#[derive(Default)]
struct Names {
    bookings: Vec<String>,
    references: Vec<String>,
    legs: Vec<String>,
    tickets: Vec<String>,
    codes: Vec<String>,
    link_codes: Vec<String>,
    links: Vec<String>,
    cookies: Vec<String>,
}

impl Names {
    fn learn(&mut self, answer: &Answer) {
        let is_json = answer.status.is_success() && answer.header("content-type").ends_with("json");
        if !is_json {
            return;
        }
        let json = answer.json();
        // A retry returns the same id, which is not a new booking.
        let note = |known: &mut Vec<String>, text: &serde_json::Value| {
            if let Some(text) = text.as_str().filter(|text| !known.iter().any(|known| known == text)) {
                known.push(text.to_owned());
            }
        };
        if answer.status == 201 {
            note(&mut self.bookings, &json["id"]);
            note(&mut self.references, &json["reference"]);
            note(&mut self.bookings, &json["secret"]);
            note(&mut self.link_codes, &json["code"]);
            note(&mut self.links, &json["token"]);
            if let Some((cookie, _)) = answer.header("set-cookie").split_once(';') {
                self.cookies.push(cookie.to_owned());
            }
        }
        if json["secret"].as_str().is_some_and(|text| text.starts_with("whsec_")) {
            note(&mut self.bookings, &json["secret"]);
        }
        for leg in json["legs"].as_array().into_iter().flatten() {
            note(&mut self.legs, &leg["booking"]);
        }
        for ticket in json["tickets"].as_array().into_iter().flatten() {
            note(&mut self.tickets, &ticket["id"]);
        }
        note(&mut self.codes, &json["qr"]);
    }

    fn mask(&self, text: String) -> String {
        let known = self.bookings.iter().zip(1..);
        let secrets = known.filter(|(known, _)| known.starts_with("whsec_"));
        secrets.fold(text, |text, (secret, n)| text.replace(secret, &format!("whsec_${n}")))
    }

    fn substitute(&self, text: &str) -> String {
        let claims = [
            ("$claim", claim("2100-01-01T00:00:00Z")),
            ("$endedclaim", claim("2020-01-01T00:00:00Z")),
        ];
        let text = claims
            .iter()
            .fold(text.to_owned(), |text, (name, claim)| text.replace(name, claim));
        let forged: Vec<String> = self.codes.iter().map(|code| forged(code)).collect();
        [
            ("$reference", &self.references),
            ("$leg", &self.legs),
            ("$code", &self.link_codes),
            ("$link", &self.links),
            ("$cookie", &self.cookies),
            ("$t", &self.tickets),
            ("$forged", &forged),
            ("$qr", &self.codes),
            ("$", &self.bookings),
        ]
        .into_iter()
        .fold(text, |text, (sign, known)| {
            known.iter().enumerate().rev().fold(text, |text, (n, known)| {
                text.replace(&format!("{sign}{}", n + 1), known)
            })
        })
    }
}

/// The code with another last character, which invalidates its signature.
pub(crate) fn forged(code: &str) -> String {
    let mut forged = code.to_owned();
    let last = forged.pop().map_or('0', |last| if last == '0' { '1' } else { '0' });
    forged.push(last);
    forged
}

async fn prepare(router: &TestRouter, request_text: &str, names: &Names) -> Prepared {
    let mut lines = request_text.lines();
    let line = loop {
        let line = lines.next().expect("an exchange has a request");
        if let Some(instruction) = line.strip_prefix("> ") {
            match instruction.split_once(' ').unwrap_or((instruction, "")) {
                ("advance", minutes) => router.cluster.advance(minutes.parse().unwrap()),
                ("inject", fault) => router.cluster.inject_fault(match fault {
                    "Unavailable" => Fault::Unavailable,
                    "Overloaded" => Fault::Overloaded,
                    "Rejected" => Fault::Rejected,
                    "AnswerLost" => Fault::AnswerLost,
                    "Retried" => Fault::Retried,
                    "Panic" => Fault::Panic,
                    "Healthy" => Fault::Healthy,
                    other => panic!("unknown fault: {other}"),
                }),
                ("version", number) => router.cluster.raise_version(number.parse().unwrap()),
                ("empty", _) | ("new", "cluster") | ("contact", "keys") => {}
                ("payment", change) => change_payment(router, change),
                ("refunds", state) => router.provider.set_refunds(match state {
                    "pending" => RefundState::Pending,
                    "succeeded" => RefundState::Succeeded,
                    "failed" => RefundState::Failed,
                    other => panic!("unknown state of refunds: {other}"),
                }),
                ("provider", failure) => router.provider.fail(provider_error(failure)),
                ("work", _) => {
                    router.state.worker.work_off(VenueNo(1)).await.unwrap();
                }
                ("relay", sink) => fake_relay::deliver(router, &names.substitute(sink)).await,
                ("gone", id) => fake_relay::disable(router, &names.substitute(id)).await,
                other => panic!("unknown instruction: {other:?}"),
            }
        } else if !line.starts_with('#') && !line.is_empty() {
            break names.substitute(line);
        }
    };
    let (method, path) = line.split_once(' ').expect("a request is `METHOD /path`");
    let mut headers = Vec::new();
    for line in lines.by_ref().take_while(|line| !line.is_empty()) {
        let (name, value) = line.split_once(": ").expect("a header is `name: value`");
        headers.push((name.to_owned(), names.substitute(value)));
    }
    let body: Vec<&str> = lines.collect();
    let body = match body.as_slice() {
        ["<meridian.yaml>"] => NETWORK.to_owned(),
        [line] if line.starts_with("<meridian.yaml, ") => {
            let setting = &line["<meridian.yaml, ".len()..line.len() - 1];
            NETWORK.replace(
                "    building_capacity:",
                &format!("    {setting}\n    building_capacity:"),
            )
        }
        body => names.substitute(&body.join("\n")),
    };
    let (method, path) = (method.to_owned(), path.to_owned());
    Prepared {
        method,
        path,
        headers,
        body,
    }
}

async fn perform(
    router: &TestRouter,
    Prepared {
        method,
        path,
        headers,
        body,
    }: &Prepared,
) -> Answer {
    let headers: Vec<(&str, &str)> = headers
        .iter()
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .collect();
    let answer = router.send(request(method, path, &headers, body.clone())).await;
    // After a webhook the router goes on with the order in the background.
    for _ in 0..100 {
        tokio::task::yield_now().await;
    }
    answer
}

/// `change` is the payment's number and its new state.
fn change_payment(router: &TestRouter, change: &str) {
    let (number, state) = change.split_once(' ').expect("a payment has a number and a state");
    let number = number.parse().unwrap();
    let state = match state {
        "processing" => PaymentState::Processing,
        "authorised" => PaymentState::Authorised { capture_before: None },
        "captured" => PaymentState::Captured,
        "voided" => PaymentState::Voided,
        "disputed" => return router.provider.dispute(number),
        other => panic!("unknown state of a payment: {other}"),
    };
    router.provider.set(number, state);
}

/// `failure` is `fails` and the name of a variant of [`ProviderError`].
fn provider_error(failure: &str) -> ProviderError {
    let reason = "the script wants it".to_owned();
    match failure {
        "fails Repeat" => ProviderError::Repeat { reason, pause: None },
        "fails ReadFirst" => ProviderError::ReadFirst { reason },
        "fails NewRound" => ProviderError::NewRound { reason },
        "fails Refused" => ProviderError::Refused { reason },
        other => panic!("unknown failure: {other}"),
    }
}

fn show(answer: &Answer) -> String {
    let text = written(answer);
    // Quotas use the real clock, so the number of seconds varies.
    match answer.header("retry-after") {
        seconds if answer.status == 429 => text.replace(seconds, "<seconds>"),
        _ => text,
    }
}

fn written(answer: &Answer) -> String {
    let mut text = format!("{}\n", answer.status);
    let of_quotas = SHOWN_OF_QUOTAS.iter().filter(|_| answer.status == 429);
    for name in SHOWN.iter().chain(of_quotas) {
        for value in answer.headers.get_all(*name) {
            let _ = writeln!(text, "{name}: {}", value.to_str().unwrap());
        }
    }
    let Ok(body) = std::str::from_utf8(&answer.body) else {
        let _ = write!(text, "\n(no text)\n");
        return text;
    };
    if !body.is_empty() {
        let json = answer.header("content-type").ends_with("json");
        let _ = write!(
            text,
            "\n{}\n",
            if json { indent(body) } else { body.trim_end().to_owned() }
        );
    }
    text
}

/// Formats JSON with one field a line, in the original order of the fields, which is part of the contract.
pub(crate) fn indent(json: &str) -> String {
    let mut text = String::new();
    let (mut depth, mut in_text, mut escaped) = (0_usize, false, false);
    let mut characters = json.chars().peekable();
    while let Some(character) = characters.next() {
        text.push(character);
        if in_text {
            in_text = escaped || character != '"';
            escaped = !escaped && character == '\\';
            continue;
        }
        match character {
            '"' => in_text = true,
            ':' => text.push(' '),
            ',' => text.push_str(&format!("\n{}", "  ".repeat(depth))),
            '{' | '[' if matches!(characters.peek(), Some('}' | ']')) => text.extend(characters.next()),
            '{' | '[' => {
                depth += 1;
                text.push_str(&format!("\n{}", "  ".repeat(depth)));
            }
            '}' | ']' => {
                text.pop();
                depth -= 1;
                text.push_str(&format!("\n{}{character}", "  ".repeat(depth)));
            }
            _ => {}
        }
    }
    text
}

fn difference(path: &Path, expected: &str, actual: &str) -> String {
    let at = expected
        .lines()
        .zip(actual.lines())
        .position(|(one, other)| one != other);
    let at = at.unwrap_or_else(|| expected.lines().count().min(actual.lines().count()));
    let around = |text: &str| {
        let lines: Vec<&str> = text.lines().skip(at.saturating_sub(3)).take(12).collect();
        lines.join("\n")
    };
    format!(
        "{} differs from line {}\n--- expected\n{}\n--- actual\n{}\n\nUPDATE_GOLDEN=1 replaces the expected responses.",
        path.display(),
        at + 1,
        around(expected),
        around(actual)
    )
}
