//! Tests of the provider as a state machine without sockets, as a simulator drives it.

use rotunda_payment_provider::{Answer, Provider, Reply, Request, Settings};
use serde_json::{Value, json};

use crate::support::{KEY, SESSION};

fn request(method: &str, path: &str, body: &str, key: Option<&str>) -> Request {
    Request {
        method: method.to_owned(),
        path: path.to_owned(),
        body: body.to_owned(),
        authorization: Some(format!("Bearer {KEY}")),
        idempotency_key: key.map(str::to_owned),
        ..Request::default()
    }
}

/// Runs a request to its end, whatever its faults are.
fn answer(provider: &mut Provider, now: &mut u64, request: &Request) -> Option<Answer> {
    let mut reply = provider.handle(*now, request);
    loop {
        match reply {
            Reply::Answer { at, answer } => {
                *now = at;
                return Some(answer);
            }
            Reply::Close { at } => {
                *now = at;
                return None;
            }
            Reply::Running { at, run } => {
                *now = at;
                reply = provider.resume(at, run);
            }
        }
    }
}

/// Sells and refunds with faults, retries each step under its key, and returns all responses.
fn sell(seed: u64) -> Vec<Option<Answer>> {
    let mut settings = Settings::new(KEY);
    settings.seed = seed;
    let mut provider = Provider::new(settings);
    let mut now = 1_800_000_000_000;
    let faults = [
        "lost_before_effect",
        "lost_after_effect",
        "slow_before_effect",
        "rate_limited",
    ];
    let faults = faults.map(|fault| json!({ "fault": fault, "chance": 20 }));
    let order = request("POST", "/demo/faults", &json!({ "faults": faults }).to_string(), None);
    assert_eq!(answer(&mut provider, &mut now, &order).unwrap().status, 200);
    let mut answers = Vec::new();
    let mut step = |method: &str, path: &str, body: &str, key: &str| -> Value {
        loop {
            let found = answer(&mut provider, &mut now, &request(method, path, body, Some(key)));
            answers.push(found.clone());
            if let Some(found) = found.filter(|answer| answer.status == 200) {
                return serde_json::from_str(&found.body).unwrap();
            }
        }
    };
    for order in 0..20 {
        let session = step("POST", "/v1/checkout/sessions", SESSION, &format!("{order} session"));
        let pay = json!({ "redirect_url": session["id"], "card": "ok" }).to_string();
        let paid = step("POST", "/demo/pay", &pay, "");
        let form = format!("payment_intent={}", paid["payment_intent"].as_str().unwrap());
        step("POST", "/v1/refunds", &form, &format!("{order} refund"));
    }
    let book = step("GET", "/demo/book", "", "");
    let payments = book["payments"].as_array().unwrap();
    assert_eq!(payments.len(), 20, "no session was made twice");
    for payment in payments {
        assert_eq!(payment["refunds"].as_array().unwrap().len(), 1, "{payment}");
    }
    answers
}

#[test]
fn the_same_seed_gives_the_same_answers() {
    let first = sell(1);
    assert!(first.contains(&None) && first.iter().flatten().any(|answer| answer.status == 429));
    assert_eq!(first, sell(1));
    assert_ne!(first, sell(2));
}
