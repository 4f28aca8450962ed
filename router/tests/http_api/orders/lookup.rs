//! Tests of lookups of orders: return codes, the limits on guesses, and that a failure reveals nothing.

use std::sync::atomic::Ordering;

use rotunda_front::backend::Backend;
use serde_json::{Value, json};

use super::{PASS, PAYMENT, pay, text};
use crate::fake_cluster::Fault;
use crate::test_router::{Answer, TestRouter, config, hold, key, request};

const JSON: [(&str, &str); 1] = [("content-type", "application/json")];
const STAFF: [(&str, &str); 1] = [("authorization", crate::test_router::ADMIN)];

/// Sends a lookup from the address with this number.
async fn look_up(router: &TestRouter, client: u8, body: Value) -> Answer {
    let sent = request("POST", "/v1/order-lookups", &JSON, body.to_string());
    router.send_from(&format!("203.0.113.{client}:1000"), sent).await
}

async fn guess(router: &TestRouter, client: u8, reference: &str, email: &str) -> Answer {
    look_up(router, client, json!({ "reference": reference, "email": email })).await
}

/// Buys a ticket with this address, and returns the order's id and reference.
async fn buy(router: &TestRouter, n: u32, email: &str) -> (String, String) {
    let placed = router.post("/v1/orders", &key(n), &hold(1)).await;
    let order = format!("/v1/orders/{}", text(&placed, "id"));
    let body = json!({ "email": email }).to_string();
    assert_eq!(router.put(&format!("{order}/contact"), &JSON, body).await.status, 200);
    pay(
        router,
        &router.post(&format!("{order}/payments"), &key(n), PAYMENT).await,
    );
    assert_eq!(router.post(&format!("{order}/confirm"), &key(n), "").await.status, 200);
    (text(&placed, "id"), text(&placed, "reference"))
}

#[tokio::test]
async fn reference_and_address_are_read_as_people_type_them() {
    let router = TestRouter::with_contact_keys().await;
    let (id, reference) = buy(&router, 1, "Zo\u{eb}@Example.org").await;
    let full_width = |c: char| char::from_u32(u32::from(c) + 0xfee0).unwrap();
    for typed in [
        reference.to_lowercase().replace('-', " "),
        format!(" {}\n", reference.replace('-', "").replace('0', "O").replace('I', "l")),
        reference.chars().map(full_width).collect(),
    ] {
        for email in ["zo\u{eb}@example.org", " ZOE\u{308}@EXAMPLE.ORG\u{200b}"] {
            assert_eq!(
                text(&guess(&router, 1, &typed, email).await, "id"),
                id,
                "{typed} {email}"
            );
        }
    }
    assert_eq!(guess(&router, 1, &reference, "zoe@example.org").await.status, 404);
}

#[tokio::test]
async fn domain_is_found_in_both_spellings() {
    let router = TestRouter::with_contact_keys().await;
    let spellings = ["udo@xn--bcher-kva.example", "udo@bücher.example"];
    for (n, stored) in (1..).zip(spellings) {
        let (id, reference) = buy(&router, n, stored).await;
        for typed in spellings {
            assert_eq!(text(&guess(&router, 1, &reference, typed).await, "id"), id);
        }
    }
    for typed in spellings {
        let path = format!("/v1/venues/lisbon-tides/bookings?text={}", encoded(typed));
        let found = router.request("GET", &path, &STAFF, String::new()).await.json();
        assert_eq!(found["data"].as_array().map(Vec::len), Some(2), "{found}");
    }
}

/// The ways in which a code arrives from text that runs from right to left, and from other keyboards.
fn pasted(code: &str) -> [String; 5] {
    let in_digits = |zero: u32| -> String {
        let digit = |c: char| c.to_digit(10).and_then(|value| char::from_u32(zero + value));
        code.chars().map(|c| digit(c).unwrap_or(c)).collect()
    };
    [
        format!("{code}\u{200e}"),
        format!("\u{2068}{code}\u{2069}\u{61c}"),
        in_digits(0x660),
        in_digits(0x6f0),
        code.replace('-', "\u{30fc}"),
    ]
}

fn encoded(text: &str) -> String {
    text.bytes()
        .flat_map(|byte| format!("%{byte:02X}").into_bytes())
        .map(char::from)
        .collect()
}

#[tokio::test]
async fn codes_and_references_are_read_as_people_paste_them() {
    let router = TestRouter::with_contact_keys().await;
    let (id, reference) = buy(&router, 0, "ana@example.org").await;
    let staff_get = async |path: String| router.request("GET", &path, &STAFF, String::new()).await;
    for typed in pasted(&reference) {
        assert_eq!(text(&guess(&router, 1, &typed, "ana@example.org").await, "id"), id);
        let typed = encoded(&typed);
        assert_eq!(text(&staff_get(format!("/v1/orders/{typed}")).await, "id"), id);
        let found = staff_get(format!("/v1/venues/lisbon-tides/bookings?text={typed}"))
            .await
            .json();
        assert_eq!(found["data"][0]["reference"], reference, "{found}");
    }
    let create = async |path: &str, body: Value| {
        let key = key(99);
        let headers = [STAFF[0], JSON[0], ("idempotency-key", &key)];
        text(&router.request("POST", path, &headers, body.to_string()).await, "code")
    };
    create(
        "/v1/admin/promo-codes",
        json!({ "code": "SPRING-25", "basis_points": 2500 }),
    )
    .await;
    let card = json!({ "amount": { "amount": 90_000, "currency": "EUR" }, "reason": "goodwill" });
    let card = create("/v1/admin/venues/lisbon-tides/gift-cards", card).await;
    for (n, typed) in (1..).zip(pasted("SPRING-25").into_iter().chain(pasted(&card))) {
        let order = text(&router.post("/v1/orders", &key(n), &hold(1)).await, "id");
        let form = [("content-type", "application/x-www-form-urlencoded")];
        let (path, body) = (format!("/order/en/{order}/code"), format!("code={}", encoded(&typed)));
        assert_eq!(
            router.request("POST", &path, &form, body).await.status,
            303,
            "{typed:?}"
        );
        let order = router.get(&format!("/v1/orders/{order}")).await.json();
        assert!(
            order["discount"].is_object() || order["gift_cards"][0].is_object(),
            "{order}"
        );
    }
    for typed in pasted("SPRING-25") {
        assert_eq!(
            staff_get(format!("/v1/admin/promo-codes/{}", encoded(&typed)))
                .await
                .status,
            200
        );
    }
}

#[tokio::test]
async fn failures_look_alike_and_send_the_same_queries() {
    let router = TestRouter::with_contact_keys().await;
    let (_, sold) = buy(&router, 1, "ana@example.org").await;
    let open = text(&router.post("/v1/orders", &key(2), &hold(1)).await, "reference");
    let mut seen = Vec::new();
    // The last one is well-formed, and belongs to no booking.
    for reference in [sold.as_str(), open.as_str(), "TIDES-0000-00"] {
        let before = router.cluster.calls.load(Ordering::Relaxed);
        let mut problem = guess(&router, 1, reference, "eve@example.org").await.json();
        problem["trace_id"].take();
        seen.push((problem, router.cluster.calls.load(Ordering::Relaxed) - before));
    }
    assert_eq!((&seen[0].0["code"], seen[0].1), (&json!("unknown_order"), 1));
    assert!(seen.iter().all(|other| *other == seen[0]), "{seen:?}");
}

#[tokio::test]
async fn reference_allows_five_wrong_addresses_from_all_clients_together() {
    let router = TestRouter::with_contact_keys().await;
    let (_, reference) = buy(&router, 1, "ana@example.org").await;
    // Neither successes nor failures of the cluster count.
    for _ in 0..20 {
        assert_eq!(guess(&router, 1, &reference, "ana@example.org").await.status, 200);
        router.cluster.inject_fault(Fault::Unavailable);
        assert_eq!(guess(&router, 1, &reference, "ana@example.org").await.status, 503);
    }
    for reference in [reference.as_str(), "TIDES-0000-00"] {
        for client in 1..=5 {
            assert_eq!(guess(&router, client, reference, "eve@example.org").await.status, 404);
        }
        let refused = guess(&router, 6, &reference.to_lowercase(), "ana@example.org").await;
        assert_eq!(refused.code(), "rate_limited");
        assert!(refused.header("retry-after").parse::<u32>().is_ok());
    }
}

#[tokio::test]
async fn client_has_ten_wrong_guesses_over_all_references() {
    let router = TestRouter::with_contact_keys().await;
    let (_, own) = buy(&router, 0, "ana@example.org").await;
    let mut references = Vec::new();
    for n in 1..=30 {
        references.push(text(&router.post("/v1/orders", &key(n), &hold(1)).await, "reference"));
    }
    // All at the same time: none has failed yet when the last one begins.
    let guesses = references
        .iter()
        .map(|reference| guess(&router, 1, reference, "eve@example.org"));
    let answers = futures::future::join_all(guesses).await;
    assert_eq!(answers.iter().filter(|answer| answer.status == 404).count(), 10);
    assert_eq!(guess(&router, 1, &own, "ana@example.org").await.status, 429);
    assert_eq!(guess(&router, 2, &own, "ana@example.org").await.status, 200);
}

#[tokio::test]
async fn equal_references_of_two_venues_are_told_apart_by_the_address() {
    let router = TestRouter::with_contact_keys().await;
    let network = crate::test_router::NETWORK.replace("lisbon-azulejo", "porto-tides");
    let admin = [("authorization", crate::test_router::ADMIN)];
    assert_eq!(router.put("/v1/admin/network", &admin, network).await.status, 200);
    // Sequence numbers follow the clock, so the first orders of two venues at the same time have the same one.
    router.cluster.advance(60);
    let mut orders = Vec::new();
    for (n, venue) in [(1, "lisbon-tides"), (2, "porto-tides")] {
        let line = json!({ "slot": "general@2026-12-02T14:00+00:00", "unit": "adult", "quantity": 1 });
        let email = format!("{venue}@example.org");
        let body = json!({ "venue": venue, "lines": [line], "contact": { "email": email } });
        let placed = router.post("/v1/orders", &key(n), &body.to_string()).await;
        let order = format!("/v1/orders/{}", text(&placed, "id"));
        pay(
            &router,
            &router.post(&format!("{order}/payments"), &key(n), PAYMENT).await,
        );
        assert_eq!(router.post(&format!("{order}/confirm"), &key(n), "").await.status, 200);
        orders.push((text(&placed, "reference"), email, text(&placed, "id")));
    }
    assert_eq!(orders[0].0, orders[1].0);
    for (reference, email, id) in orders {
        assert_eq!(text(&guess(&router, 1, &reference, &email).await, "id"), id);
    }
}

/// Begins a payment of a new order, and returns the order's id and the code that the provider got.
async fn begin_with_code(router: &TestRouter, placeholder: &str) -> (String, String) {
    let id = text(&router.post("/v1/orders", &key(1), PASS).await, "id");
    let body = json!({ "return_url": format!("https://tickets.example.org/back/{placeholder}") }).to_string();
    let begun = router.post(&format!("/v1/orders/{id}/payments"), &key(2), &body).await;
    assert_eq!(begun.status, 201, "{:?}", begun.body);
    let (url, _) = router.provider.page(1);
    assert!(!url.to_uppercase().contains(&id));
    (id, url.rsplit('/').next().unwrap().to_owned())
}

#[tokio::test]
async fn return_code_finds_the_order_at_any_router_for_two_hours() {
    for placeholder in ["{return_code}", "%7Breturn_code%7D"] {
        let router = TestRouter::with_orders(config()).await;
        let (id, code) = begin_with_code(&router, placeholder).await;
        let second = router.second_router(&config());
        router.cluster.advance(119);
        assert_eq!(
            text(&look_up(&second, 1, json!({ "return_code": code })).await, "id"),
            id
        );
        router.cluster.advance(1);
        assert_eq!(
            look_up(&second, 1, json!({ "return_code": code })).await.code(),
            "unknown_order"
        );
    }
}

#[tokio::test]
async fn providers_page_closes_before_the_return_code_expires() {
    let router = TestRouter::with_orders(config()).await;
    let setting = "    checkout_minutes: 600\n    building_capacity:";
    let network = crate::test_router::NETWORK.replace("    building_capacity:", setting);
    let admin = [("authorization", crate::test_router::ADMIN)];
    assert_eq!(router.put("/v1/admin/network", &admin, network).await.status, 200);
    begin_with_code(&router, "{return_code}").await;
    assert_eq!(router.provider.page(1).1, router.cluster.now().plus_minutes(90));
}

#[tokio::test]
async fn wrong_return_codes_are_limited() {
    let router = TestRouter::with_orders(config()).await;
    let (_, code) = begin_with_code(&router, "{return_code}").await;
    let forged = json!({ "return_code": crate::golden_script::forged(&code) });
    let mut failures = 0;
    while look_up(&router, 1, forged.clone()).await.status == 404 {
        failures += 1;
        assert!(failures < 1_000);
    }
    assert!(failures >= 30);
    assert_eq!(look_up(&router, 2, json!({ "return_code": code })).await.status, 200);
}
