//! Tests of orders that golden scripts cannot express: lost responses at every step, retries, and callers who exceed
//! their limits.

mod calendar;
mod contact;
mod extend;
mod lookup;
mod providers;
mod view;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{OrderCommand, OrderId};
use rotunda_booking::query::{Answer as Found, Query};
use rotunda_front::backend::Backend;
use rotunda_payments::payment::PaymentState;
use rotunda_router::api;
use rotunda_router::config::Config;
use rotunda_sales::checkout;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::fake_cluster::{CountingRandom, Fault};
use crate::test_router::{Answer, TestRouter, config, hold, key, request};

/// The Lisbon Pass for one adult.
const PASS: &str = r#"{"bundle":"lisbon-pass","units":{"adult":1},"slots":["general@2026-12-02T10:00+00:00","general@2026-12-02T14:00+00:00"]}"#;
/// One adult at each museum of the pass, for their own prices.
const TWO_MUSEUMS: &str = r#"{"lines":[{"venue":"lisbon-tides","slot":"general@2026-12-02T10:00+00:00","unit":"adult","quantity":1},{"venue":"lisbon-azulejo","slot":"general@2026-12-02T14:00+00:00","unit":"adult","quantity":1}]}"#;
const PAYMENT: &str = r#"{"return_url":"https://tickets.example.org/thanks"}"#;

/// Repeats a request, as a shop does, until the response is neither a 202 nor a retryable error.
async fn insist(router: &TestRouter, path: &str, key: &str, body: &str) -> Answer {
    for _ in 0..5 {
        let answer = router.post(path, key, body).await;
        if answer.status != 202 && answer.json()["retryable"] != true {
            return answer;
        }
    }
    panic!("{path} gets no final answer");
}

fn text(answer: &Answer, field: &str) -> String {
    let json = answer.json();
    let found = json[field].as_str();
    found.unwrap_or_else(|| panic!("no {field} in {json}")).to_owned()
}

/// The buyer pays at the provider.
fn pay(router: &TestRouter, begun: &Answer) {
    let page = text(begun, "redirect_url");
    let number = page.rsplit('/').next().unwrap().parse().unwrap();
    let state = PaymentState::Authorised { capture_before: None };
    router.provider.set(number, state);
}

async fn vacancies(router: &TestRouter) -> Vec<u64> {
    let mut left = Vec::new();
    for (venue, slot) in [("lisbon-tides", "T10:00"), ("lisbon-azulejo", "T14:00")] {
        let path = format!("/v1/venues/{venue}/availability?product=general&from=2026-12-02");
        let slots = router.get(&path).await.json()["slots"].as_array().unwrap().clone();
        let found = slots.iter().find(|known| known["id"].as_str().unwrap().contains(slot));
        left.push(found.unwrap()["vacancies"].as_u64().unwrap());
    }
    left
}

/// Buys tickets for two museums and cancels them, one line at a time. Each call needs another `n`, from which the idempotency keys are
/// made.
async fn buy_and_cancel(router: &TestRouter, n: u32) {
    let key = |step| key(n * 10 + step);
    let kept = router.provider.kept();
    let placed = insist(router, "/v1/orders", &key(1), TWO_MUSEUMS).await;
    assert_eq!(placed.status, 201, "{:?}", placed.body);
    let order = format!("/v1/orders/{}", text(&placed, "id"));
    let begun = insist(router, &format!("{order}/payments"), &key(2), PAYMENT).await;
    assert_eq!((begun.status.as_u16(), &begun.json()["payment"]), (201, &1.into()));
    pay(router, &begun);
    let done = insist(router, &format!("{order}/confirm"), &key(3), "").await;
    assert_eq!((text(&done, "status"), done.status.as_u16()), ("done".to_owned(), 200));
    assert_eq!(done.json()["tickets"].as_array().unwrap().len(), 2);
    assert_eq!(router.provider.kept(), kept + 2_200);
    let cancel = format!("{order}/cancel");
    let cancelled = insist(router, &cancel, &key(4), r#"{"lines":[1]}"#).await;
    assert_eq!(cancelled.status, 200, "{:?}", cancelled.body);
    let cancelled = insist(router, &cancel, &key(5), r#"{"lines":[0]}"#).await;
    assert_eq!(cancelled.status, 200, "{:?}", cancelled.body);
    assert_eq!(cancelled.json()["total"]["amount"], 0);
    assert_eq!(router.provider.kept(), kept);
}

#[tokio::test]
async fn each_call_to_the_cluster_may_fail_once() {
    let router = TestRouter::with_orders(config()).await;
    buy_and_cancel(&router, 0).await;
    let before = router.cluster.calls.load(Ordering::Relaxed);
    buy_and_cancel(&router, 1).await;
    let calls = router.cluster.calls.load(Ordering::Relaxed) - before;
    let left = vacancies(&router).await;
    let mut n = 1;
    for fault in [Fault::AnswerLost, Fault::Unavailable, Fault::Retried] {
        for healthy in 0..calls {
            (0..healthy).for_each(|_| router.cluster.inject_fault(Fault::Healthy));
            router.cluster.inject_fault(fault);
            n += 1;
            buy_and_cancel(&router, n).await;
            assert_eq!(vacancies(&router).await, left, "{fault:?} after {healthy} calls");
        }
    }
}

#[tokio::test]
async fn retries_of_each_step_get_the_same_answer() {
    let router = TestRouter::with_orders(config()).await;
    let mut sent: Vec<(String, String, &str, Answer)> = Vec::new();
    let mut send = async |path: String, n: u32, body: &'static str| {
        let answer = router.post(&path, &key(n), body).await;
        sent.push((path, key(n), body, answer.clone()));
        answer
    };
    let order = format!(
        "/v1/orders/{}",
        text(&send("/v1/orders".to_owned(), 1, PASS).await, "id")
    );
    let begun = send(format!("{order}/payments"), 2, PAYMENT).await;
    pay(&router, &begun);
    assert_eq!(send(format!("{order}/confirm"), 3, "").await.status, 200);
    for (path, key, body, first) in &sent {
        let again = router.post(path, key, body).await;
        assert_eq!((again.status, &again.body), (first.status, &first.body), "{path}");
    }
    // Another request with a known key is refused.
    let other = PASS.replace("\"slots\"", r#""max_total":{"amount":1900,"currency":"EUR"},"slots""#);
    assert_eq!(
        router.post("/v1/orders", &key(1), &other).await.code(),
        "idempotency_key_reused"
    );
    let other = PAYMENT.replace("thanks", "sorry");
    let path = format!("{order}/payments");
    assert_eq!(
        router.post(&path, &key(2), &other).await.code(),
        "idempotency_key_reused"
    );
}

#[tokio::test]
async fn retry_after_the_order_has_expired_keeps_no_places() {
    let router = TestRouter::with_orders(config()).await;
    let left = vacancies(&router).await;
    let mut n = 0;
    // The second museum does not answer. If the router reads a catalogue again whose copy has expired, that call gets
    // the fault instead, and the test tries again.
    loop {
        n += 1;
        router.cluster.inject_fault(Fault::Healthy);
        router.cluster.inject_fault(Fault::Unavailable);
        let answer = router.post("/v1/orders", &key(n), PASS).await;
        if answer.status == 503 && text(&answer, "detail").starts_with("Some museums hold their places") {
            break;
        }
        assert!(n < 20, "{:?}", answer.body);
    }
    router.cluster.advance(31);
    router.state.worker.work_off(VenueNo(1)).await.unwrap();
    assert_eq!(vacancies(&router).await, left);
    assert_eq!(router.post("/v1/orders", &key(n), PASS).await.status, 201);
    assert_eq!(vacancies(&router).await, left);
}

#[tokio::test]
async fn buyer_who_never_comes_back_gets_the_tickets() {
    let router = TestRouter::with_orders(config()).await;
    let placed = router.post("/v1/orders", &key(1), PASS).await;
    let order = format!("/v1/orders/{}", text(&placed, "id"));
    pay(
        &router,
        &router.post(&format!("{order}/payments"), &key(2), PAYMENT).await,
    );
    // No webhook arrives either. Another router continues with the order when the order's task is due.
    let second = router.second_router(&config());
    let stop = CancellationToken::new();
    let worker = (*second.state.worker).clone();
    let running = tokio::spawn(checkout::run(worker, router.cluster.clone(), stop.clone()));
    router.cluster.advance(2);
    let done = async {
        while text(&router.get(&order).await, "status") != "done" {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), done).await.unwrap();
    stop.cancel();
    running.await.unwrap();
}

#[tokio::test]
async fn refusal_of_the_second_museum_releases_the_first() {
    let router = TestRouter::with_orders(config()).await;
    let left = vacancies(&router).await;
    let wrong = PASS.replace("T14:00", "T14:10");
    assert_eq!(router.post("/v1/orders", &key(1), &wrong).await.code(), "unknown_slot");
    let cheap = PASS.replace("\"slots\"", r#""max_total":{"amount":1,"currency":"EUR"},"slots""#);
    assert_eq!(router.post("/v1/orders", &key(2), &cheap).await.code(), "price_changed");
    assert_eq!(vacancies(&router).await, left);
}

#[tokio::test]
async fn contact_is_stored_encrypted() {
    let folder = tempfile::tempdir().unwrap();
    let keys = folder.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&keys, "2026-11-22").unwrap();
    let settings = Config {
        contact_keys_file: Some(keys),
        ..config()
    };
    let router = TestRouter::with_orders(settings).await;
    let contact = r#""contact":{"email":"ana@example.org","language":"pt"},"slots""#;
    let body = PASS.replace("\"slots\"", contact);
    let placed = router.post("/v1/orders", &key(1), &body).await;
    assert_eq!(placed.status, 201, "{:?}", placed.body);
    assert!(!String::from_utf8_lossy(&placed.body).contains("ana@"));
    // A retry encrypts the address again, with another result.
    assert_eq!(router.post("/v1/orders", &key(1), &body).await.body, placed.body);
    let order = text(&placed, "id").parse().unwrap();
    let deadline = Instant::now() + Duration::from_secs(5);
    let contact = async || {
        let answered = router.cluster.query(&Query::Contact { order }, None, deadline).await;
        match answered.unwrap().answer {
            Found::Contact(contact) => contact,
            _ => panic!("no order"),
        }
    };
    let stored = contact().await.unwrap();
    assert_eq!(router.state.contacts.open(&stored).unwrap().address, "ana@example.org");

    let path = format!("/v1/orders/{order}/contact");
    for _ in 0..2 {
        let erased = router.request("DELETE", &path, &[], String::new()).await;
        assert_eq!(erased.status, 200, "{:?}", erased.body);
        assert_eq!(contact().await, None);
    }
}

#[tokio::test]
async fn contacts_move_to_the_newest_key_and_erased_ones_stay_erased() {
    let folder = tempfile::tempdir().unwrap();
    let keys = folder.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&keys, "2026-11-22").unwrap();
    let router = TestRouter::with_orders(Config {
        contact_keys_file: Some(keys.clone()),
        ..config()
    })
    .await;
    let body = PASS.replace("\"slots\"", r#""contact":{"email":"ana@example.org"},"slots""#);
    let mut orders: Vec<OrderId> = Vec::new();
    // More than a page.
    for number in 0..202 {
        let order = text(&router.post("/v1/orders", &key(number), &body).await, "id");
        router
            .post(&format!("/v1/orders/{order}/release"), &key(number), "{}")
            .await;
        orders.push(order.parse().unwrap());
    }
    let deadline = Instant::now() + Duration::from_secs(60);
    let contact = async |order| match router
        .cluster
        .query(&Query::Contact { order }, None, deadline)
        .await
        .unwrap()
        .answer
    {
        Found::Contact(contact) => contact,
        other => panic!("{other:?}"),
    };
    rotunda_contacts::key_file::add_key(&keys, "2026-12-22").unwrap();
    router.state.contacts.reload();

    // A contact is erased after a router has read it, and before the router's command arrives.
    let erased = orders.remove(0);
    let rekeyed = router
        .state
        .contacts
        .keys()
        .unwrap()
        .rewrap(&contact(erased).await.unwrap())
        .unwrap();
    router
        .request("DELETE", &format!("/v1/orders/{erased}/contact"), &[], String::new())
        .await;
    let late = Command {
        key: None,
        fingerprint: 0,
        venue: erased.venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::RekeyContact {
            order: erased.seq,
            contact: rekeyed,
        })),
    };
    router.cluster.submit(&late, deadline).await.unwrap();
    assert_eq!(contact(erased).await, None);

    let rekey = async |query: &str| {
        let path = format!("/v1/admin/venues/lisbon-tides/contacts/rekey{query}");
        router
            .request("POST", &path, &[("authorization", "Bearer open-sesame")], String::new())
            .await
    };
    let first = rekey("").await;
    let last = rekey(&format!("?cursor={}", text(&first, "next_cursor"))).await;
    assert_eq!(
        last.json(),
        serde_json::json!({ "key": 2, "moved": 1, "current": 0, "unreadable": 0 })
    );
    assert_eq!(rekey("").await.json()["current"], 200);
    assert_eq!(rekey("?cursor=v161").await.code(), "invalid_parameter");
    for order in orders {
        let stored = contact(order).await.unwrap();
        assert_eq!(stored.key_number, 2);
        assert_eq!(router.state.contacts.open(&stored).unwrap().address, "ana@example.org");
    }
}

#[tokio::test]
async fn unreadable_catalogues_do_not_hide_a_bundle() {
    let router = TestRouter::with_orders(config()).await;
    // A router that has just started has no copies of the catalogues.
    let started = router.second_router(&config());
    for _ in router.cluster.map().venues() {
        router.cluster.inject_fault(Fault::Unavailable);
    }
    assert_eq!(started.post("/v1/orders", &key(1), PASS).await.code(), "unavailable");
    assert_eq!(router.post("/v1/orders", &key(1), PASS).await.status, 201);
}

#[tokio::test]
async fn one_address_cannot_use_up_the_providers_requests() {
    let router = TestRouter::with_orders(config()).await;
    let placed = router.post("/v1/orders", &key(1), &hold(1)).await;
    let order = format!("/v1/orders/{}", text(&placed, "id"));
    let begun = router.post(&format!("{order}/payments"), &key(2), PAYMENT).await;
    assert_eq!(begun.status, 201);
    let confirm = async |address: &str| {
        let sent = request("POST", &format!("{order}/confirm"), &[], String::new());
        router.send_from(address, sent).await.code()
    };
    let mut codes = Vec::new();
    while codes.len() < 10_000 && codes.last().is_none_or(|code| code == "payment_required") {
        codes.push(confirm("203.0.113.1:1000").await);
    }
    assert_eq!(codes.last().unwrap(), "rate_limited");
    assert_eq!(confirm("203.0.113.2:1000").await, "payment_required");
}

#[tokio::test]
async fn router_without_a_provider_says_so() {
    let router = TestRouter::with_orders(config()).await;
    let random = Arc::new(CountingRandom::default());
    let app = api::app(&config(), router.cluster.clone(), random, Default::default()).unwrap();
    let state = app.state().clone();
    let router = TestRouter { state, app, ..router };
    let placed = router.post("/v1/orders", &key(1), &hold(1)).await;
    let path = format!("/v1/orders/{}/payments", text(&placed, "id"));
    assert_eq!(router.post(&path, &key(2), PAYMENT).await.code(), "no_payment_provider");
}
