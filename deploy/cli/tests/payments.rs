//! Tests of `rotunda payments check` with a local server that answers as Stripe's documentation describes. No test
//! calls Stripe: each names the local server with `--api-url`.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Output};
use std::sync::{Arc, Mutex};

use rotunda_payments::stripe::webhook;
use rotunda_payments::{Secret, Timestamp};
use serde_json::{Value, json};

const WEBHOOK_SECRET: &str = "whsec_ofThisTest";

/// A payment provider with one payment.
#[derive(Default)]
struct Provider {
    /// Method and path of each request.
    requests: Vec<String>,
    metadata: Value,
    /// The parameters of the new session.
    form: String,
    /// Status of the checkout session, the page on which the buyer pays.
    session: &'static str,
    /// Status of the PaymentIntent, which moves the money; `None` until the buyer has paid.
    intent: Option<&'static str>,
    /// Whether the buyer pays between the first two reads.
    buyer_pays: bool,
    reads: usize,
    /// Where to send an event when the session expires.
    webhooks: Option<SocketAddr>,
}

impl Provider {
    fn start(self) -> (String, Arc<Mutex<Self>>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let provider = Arc::new(Mutex::new(self));
        let shared = Arc::clone(&provider);
        std::thread::spawn(move || listener.incoming().for_each(|stream| serve(stream.unwrap(), &shared)));
        (url, provider)
    }

    fn answer(&mut self, line: &str, body: &str) -> (u16, Value) {
        let parameter = |name: &str| {
            let value = body.split('&').find_map(|pair| pair.strip_prefix(&format!("{name}=")));
            value.unwrap_or_default().to_owned()
        };
        let path = line.split('?').next().unwrap();
        match path {
            "GET /v1/account" => {
                let settings = json!({ "dashboard": { "display_name": "Museu dos Azulejos" } });
                return (
                    200,
                    json!({ "id": "acct_1", "object": "account", "country": "PT", "charges_enabled": true, "settings": settings }),
                );
            }
            "POST /v1/checkout/sessions" => {
                self.session = "open";
                body.clone_into(&mut self.form);
                self.metadata = json!({
                    "rotunda_order": parameter("metadata%5Brotunda_order%5D"),
                    "rotunda_payment": parameter("metadata%5Brotunda_payment%5D"),
                });
            }
            "GET /v1/checkout/sessions/cs_test_1" => {
                self.reads += 1;
                if self.buyer_pays && self.reads == 2 {
                    (self.session, self.intent) = ("complete", Some("requires_capture"));
                }
            }
            "POST /v1/checkout/sessions/cs_test_1/expire" => {
                self.session = "expired";
                self.send_event();
            }
            "POST /v1/payment_intents/pi_1/capture" => {
                self.intent = Some("succeeded");
                return (200, self.intent());
            }
            "GET /v1/refunds" | "GET /v1/balance_transactions" => {
                return (200, json!({ "object": "list", "data": [], "has_more": false }));
            }
            "POST /v1/refunds" => {
                let amount: i64 = parameter("amount").parse().unwrap();
                return (
                    200,
                    json!({ "id": "re_1", "object": "refund", "amount": amount, "currency": "eur", "status": "succeeded" }),
                );
            }
            _ => {
                return (
                    404,
                    json!({ "error": { "message": "Unrecognized request URL", "type": "invalid_request_error" } }),
                );
            }
        }
        (200, self.session())
    }

    fn session(&self) -> Value {
        json!({
            "id": "cs_test_1", "object": "checkout.session", "status": self.session, "amount_total": 1000, "currency": "eur",
            "url": "https://checkout.stripe.com/c/pay/cs_test_1", "client_secret": null, "metadata": self.metadata,
            "payment_intent": if self.intent.is_some() { self.intent() } else { Value::Null }
        })
    }

    fn intent(&self) -> Value {
        let is = |status| if self.intent == Some(status) { 1000 } else { 0 };
        json!({
            "id": "pi_1", "object": "payment_intent", "status": self.intent, "amount": 1000, "currency": "eur",
            "amount_capturable": is("requires_capture"), "amount_received": is("succeeded"), "metadata": self.metadata,
            "latest_charge": { "id": "ch_1", "object": "charge", "disputed": false, "payment_method_details": { "card": {} } }
        })
    }

    fn send_event(&self) {
        let Some(address) = self.webhooks else { return };
        let event =
            json!({ "object": "event", "type": "checkout.session.expired", "data": { "object": self.session() } });
        let body = event.to_string();
        let now = std::time::SystemTime::now()
            .duration_since(std::time::UNIX_EPOCH)
            .unwrap();
        let now = Timestamp(now.as_millis().try_into().unwrap());
        let signature = webhook::sign(&Secret::new(WEBHOOK_SECRET), now, body.as_bytes());
        let mut stream = TcpStream::connect(address).unwrap();
        write!(
            stream,
            "POST /hooks HTTP/1.1\r\nhost: here\r\nstripe-signature: {signature}\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{body}",
            body.len()
        )
        .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
    }
}

fn serve(stream: TcpStream, provider: &Mutex<Provider>) {
    let mut reader = BufReader::new(stream);
    let (mut line, mut length, mut authorised) = (String::new(), 0, false);
    if reader.read_line(&mut line).unwrap_or_default() == 0 {
        return;
    }
    loop {
        let mut header = String::new();
        reader.read_line(&mut header).unwrap();
        let header = header.trim().to_ascii_lowercase();
        if header.is_empty() {
            break;
        }
        if let Some(value) = header.strip_prefix("content-length: ") {
            length = value.parse().unwrap();
        }
        authorised |= header.starts_with("authorization: bearer sk_") && !header.ends_with("revoked");
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body).unwrap();
    let line = line.trim_end().trim_end_matches(" HTTP/1.1").to_owned();
    let mut provider = provider.lock().unwrap();
    let (status, answer) = if authorised {
        provider.answer(&line, std::str::from_utf8(&body).unwrap())
    } else {
        (
            401,
            json!({ "error": { "message": "Invalid API Key provided: sk_test_*voked" } }),
        )
    };
    provider.requests.push(line);
    let answer = answer.to_string();
    let _ = write!(
        reader.get_mut(),
        "HTTP/1.1 {status} Answer\r\ncontent-type: application/json\r\ncontent-length: {}\r\nconnection: close\r\n\r\n{answer}",
        answer.len()
    );
}

/// Runs the command with this key and these arguments.
fn check(key: &str, url: &str, arguments: &[&str]) -> (Output, String) {
    let folder = tempfile::tempdir().unwrap();
    let (key_file, secret_file) = (folder.path().join("key"), folder.path().join("secret"));
    std::fs::write(&key_file, format!("{key}\n")).unwrap();
    std::fs::write(&secret_file, WEBHOOK_SECRET).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_rotunda"));
    command
        .args(["payments", "check", "--api-url", url, "--secret-key-file"])
        .arg(&key_file);
    command.arg("--webhook-secret-file").arg(&secret_file).args(arguments);
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    let printed = format!("{}{errors}", String::from_utf8_lossy(&output.stdout));
    assert!(!printed.contains(key) && !printed.contains(WEBHOOK_SECRET), "{printed}");
    (output, errors)
}

/// The names of the steps that succeeded.
fn steps(output: &Output) -> Vec<String> {
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let steps = report["steps"].as_array().unwrap().iter();
    let succeeded = steps.filter(|step| step["succeeded"] == true);
    succeeded
        .map(|step| step["step"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn a_test_payment_is_created_and_voided() {
    let (url, provider) = Provider::default().start();
    let (output, errors) = check("sk_test_1", &url, &[]);
    let table = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(0), "{table}{errors}");
    for shown in [
        "Museu dos Azulejos",
        "https://checkout.stripe.com/c/pay/cs_test_1",
        "10.00 EUR",
        "voided",
    ] {
        assert!(table.contains(shown), "{shown}: {table}");
    }
    assert_eq!(provider.lock().unwrap().session, "expired");
}

#[test]
fn a_payment_is_captured_and_refunded_once_the_operator_has_paid() {
    let provider = Provider {
        buyer_pays: true,
        ..Provider::default()
    };
    let (url, provider) = provider.start();
    let (output, errors) = check("sk_test_1", &url, &["--pay", "--output", "json"]);
    assert_eq!(output.status.code(), Some(0), "{errors}");
    assert!(errors.contains("pay here"), "{errors}");
    assert_eq!(
        steps(&output),
        [
            "reading the account",
            "trying the webhook secret",
            "creating a payment",
            "reading the payment",
            "waiting for your payment",
            "capturing the payment",
            "refunding the payment",
            "reading the statement"
        ]
    );
    let requests = &provider.lock().unwrap().requests;
    assert_eq!(requests[requests.len() - 2], "POST /v1/refunds", "{requests:?}");
}

#[test]
fn a_webhook_about_the_test_payment_is_received() {
    let free = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let provider = Provider {
        webhooks: Some(free),
        ..Provider::default()
    };
    let (url, _) = provider.start();
    let (output, errors) = check("sk_test_1", &url, &["--listen", &free.to_string(), "--output", "json"]);
    assert_eq!(output.status.code(), Some(0), "{errors}");
    assert_eq!(steps(&output).last().unwrap(), "waiting for a webhook");
}

#[test]
fn a_live_key_is_refused_before_any_request() {
    let (url, provider) = Provider::default().start();
    // Without --live, every live key is refused. With --live, it is refused for an address without TLS.
    for (url, arguments) in [("https://127.0.0.1:1", &[][..]), (&url, &["--live"])] {
        let (output, errors) = check("sk_live_1", url, arguments);
        assert_eq!(output.status.code(), Some(2), "{errors}");
        assert!(errors.contains("live key") && errors.contains("next:"), "{errors}");
    }
    assert!(provider.lock().unwrap().requests.is_empty());
}

#[test]
fn the_settings_of_a_router_are_tried() {
    let (url, provider) = Provider::default().start();
    let folder = tempfile::tempdir().unwrap();
    let (key, file) = (folder.path().join("key"), folder.path().join("router.toml"));
    std::fs::write(&key, "sk_test_1").unwrap();
    let table = |name: &str, method: &str| {
        format!(
            "[[payment_provider]]\nname = {name:?}\nkind = \"stripe\"\napi_url = {url:?}\nsecret_key_file = {key:?}\n\
             methods = [\"card\", {method:?}]\n"
        )
    };
    let run = |method: &str, arguments: &[&str]| {
        std::fs::write(
            &file,
            format!("workers = 2\n{}{}", table("zurich", "twint"), table("lisbon", method)),
        )
        .unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_rotunda"));
        let output = command
            .args(["payments", "check", "--config"])
            .arg(&file)
            .args(arguments)
            .output()
            .unwrap();
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    };
    for (method, arguments, remedy) in [
        ("ideal", &[][..], "--provider"),
        ("idael", &["--provider", "lisbon"], "`idael`"),
    ] {
        let (code, errors) = run(method, arguments);
        assert!(code == Some(2) && errors.contains(remedy), "{errors}");
    }
    assert!(provider.lock().unwrap().requests.is_empty());
    let (code, errors) = run("ideal", &["--provider", "lisbon"]);
    assert_eq!(code, Some(0), "{errors}");
    assert!(
        provider
            .lock()
            .unwrap()
            .form
            .contains("payment_method_types%5B1%5D=ideal")
    );
}

#[test]
fn a_revoked_key_is_explained() {
    let (url, provider) = Provider::default().start();
    let (output, errors) = check("sk_test_revoked", &url, &["--output", "json"]);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert!(
        errors.contains("does not know this secret key") && errors.contains("next:"),
        "{errors}"
    );
    assert!(steps(&output).is_empty());
    assert_eq!(provider.lock().unwrap().requests, ["GET /v1/account"]);
}

#[test]
fn a_provider_without_an_answer_is_unreachable() {
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let (output, errors) = check("sk_test_1", &format!("http://{closed}"), &[]);
    assert_eq!(output.status.code(), Some(3), "{errors}");
}
