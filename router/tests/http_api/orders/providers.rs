//! Tests of which provider takes an order's money, what its page gets, and what API and shop say if it refuses or the
//! money is on its way.

use std::sync::Arc;

use rotunda_booking::ids::VenueNo;
use rotunda_payments::payment::{PageDetails, PaymentState};
use rotunda_payments::settings::ProviderSetting;
use rotunda_payments::{Provider, ProviderError, Secret};
use rotunda_router::api;
use rotunda_router::config::Config;
use serde_json::json;

use super::{PASS, PAYMENT, pay, text};
use crate::fake_cluster::CountingRandom;
use crate::test_router::{ADMIN, Answer, NETWORK, TestRouter, config, hold, key};

const FORM: [(&str, &str); 1] = [("content-type", "application/x-www-form-urlencoded")];

/// A router whose providers have these names, networks and venues.
async fn with_providers(providers: &[(&str, &[&str], &[&str])]) -> TestRouter {
    let router = TestRouter::with_orders(config()).await;
    let owned = |ids: &[&str]| ids.iter().map(|id| (*id).to_owned()).collect();
    let settings = providers.iter().map(|(name, networks, venues)| ProviderSetting {
        networks: owned(networks),
        venues: owned(venues),
        api_url: Some(format!("https://{name}.example")),
        ..ProviderSetting::named(name)
    });
    let settings = Config {
        payment_provider: settings.collect(),
        ..config()
    };
    let names = providers.iter().map(|(name, ..)| (*name).to_owned());
    let providers = names.map(|name| (name, router.provider.clone() as Arc<dyn Provider>));
    let random = Arc::new(CountingRandom::default());
    let app = api::app(&settings, router.cluster.clone(), random, providers.collect()).unwrap();
    let state = app.state().clone();
    TestRouter { state, app, ..router }
}

async fn place(router: &TestRouter, n: u32, body: &str) -> String {
    text(&router.post("/v1/orders", &key(n), body).await, "id")
}

async fn begin(router: &TestRouter, order: &str, n: u32, provider: Option<&str>) -> Answer {
    let body = json!({ "return_url": "https://tickets.example.org/thanks", "provider": provider });
    let path = format!("/v1/orders/{order}/payments");
    router.post(&path, &key(n), &body.to_string()).await
}

async fn provider_of(router: &TestRouter, order: &str) -> serde_json::Value {
    router.get(&format!("/v1/orders/{order}")).await.json()["payments"][0]["provider"].clone()
}

async fn confirm(router: &TestRouter, order: &str) -> Answer {
    router.post(&format!("/v1/orders/{order}/confirm"), &key(0), "").await
}

async fn page(router: &TestRouter, path: &str) -> String {
    String::from_utf8(router.get(path).await.body.to_vec()).unwrap()
}

/// Presses the shop's button that pays.
async fn pay_in_shop(router: &TestRouter, order: &str, n: u32) -> Answer {
    let path = format!("/order/en/{order}/pay");
    router.request("POST", &path, &FORM, format!("key={}", key(n))).await
}

/// The page that the shop's button leads back to.
async fn refusal_in_shop(router: &TestRouter, order: &str, n: u32) -> String {
    page(router, pay_in_shop(router, order, n).await.header("location")).await
}

#[tokio::test]
async fn buyer_cannot_pay_into_the_account_of_other_museums() {
    let router = with_providers(&[
        ("rest", &[], &[]),
        ("ports", &["ports"], &[]),
        ("ours", &["meridian"], &[]),
    ])
    .await;
    let order = place(&router, 1, PASS).await;
    let unknown = begin(&router, &order, 2, Some("bank")).await;
    assert_eq!(unknown.code(), "invalid_body");
    for other in ["rest", "ports"] {
        let refused = begin(&router, &order, 2, Some(other)).await;
        assert_eq!(refused.json()["errors"], unknown.json()["errors"]);
        assert!(!text(&unknown, "detail").contains(other));
    }
    assert!(provider_of(&router, &order).await.is_null());
    assert_eq!(begin(&router, &order, 2, Some("ours")).await.status, 201);
}

#[tokio::test]
async fn shop_pays_at_the_provider_that_serves_all_museums_of_the_order() {
    let router = with_providers(&[("ours", &["meridian"], &[]), ("tides", &[], &["lisbon-tides"])]).await;
    let order = place(&router, 1, &hold(1)).await;
    let held = router.get(&format!("/order/en/{order}")).await;
    assert!(held.header("content-security-policy").contains("https://tides.example"));
    pay_in_shop(&router, &order, 2).await;
    assert_eq!(provider_of(&router, &order).await, "tides");

    let pass = place(&router, 3, PASS).await;
    for name in [None, Some("ours"), Some("tides")] {
        assert_eq!(begin(&router, &pass, 4, name).await.code(), "no_payment_provider");
    }
    assert!(
        refusal_in_shop(&router, &pass, 5)
            .await
            .contains("cannot take payments")
    );
}

#[tokio::test]
async fn providers_without_a_binding_serve_all_museums_and_the_first_is_the_default() {
    let router = with_providers(&[("second-by-name", &[], &[]), ("first-by-name", &[], &[])]).await;
    let order = place(&router, 1, PASS).await;
    pay_in_shop(&router, &order, 2).await;
    assert_eq!(provider_of(&router, &order).await, "second-by-name");
    assert_eq!(begin(&router, &order, 3, Some("first-by-name")).await.status, 201);
}

#[tokio::test]
async fn page_of_the_provider_gets_museums_language_and_address() {
    let router = TestRouter::with_contact_keys().await;
    let contact = r#""contact":{"email":"ana@example.org","language":"pt-BR"},"slots""#;
    let placed = router
        .post("/v1/orders", &key(1), &PASS.replace("\"slots\"", contact))
        .await;
    let order = text(&placed, "id");
    begin(&router, &order, 2, None).await;
    let mut names = Vec::new();
    for venue in ["lisbon-tides", "lisbon-azulejo"] {
        let path = format!("/v1/venues/{venue}");
        let venue = router.request("GET", &path, &[("accept-language", "pt")], String::new());
        names.push(text(&venue.await, "name"));
    }
    assert_ne!(names[0], "Museum of Tides");
    let details = PageDetails {
        title: Some(format!("{} · {}", names.join(" + "), text(&placed, "reference"))),
        language: Some("pt-BR".to_owned()),
        email: Some(Secret::new("ana@example.org")),
    };
    assert_eq!(router.provider.details(1), details);
    // A form on the caller's page must be able to set the address itself.
    let (path, own_form) = (
        format!("/v1/orders/{order}/payments"),
        PAYMENT.replace('}', r#","own_form":true}"#),
    );
    assert_eq!(router.post(&path, &key(3), &own_form).await.status, 201);
    assert_eq!(router.provider.details(2), PageDetails::default());
}

#[tokio::test]
async fn permanent_refusal_is_not_shown_as_a_passing_one() {
    let router = TestRouter::with_orders(config()).await;
    let usual = place(&router, 1, &hold(1)).await;
    let cheap = NETWORK.replace("price: 1400", "price: 30");
    let imported = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], cheap)
        .await;
    assert_eq!(imported.status, 200, "{:?}", imported.body);
    let small = place(&router, 2, &hold(1)).await;
    for (n, order, reason, note) in [
        (10, usual, "provider", "cannot take payments"),
        (20, small, "below_minimum", "too small for an online payment"),
    ] {
        for _ in 0..2 {
            router.provider.fail(ProviderError::Refused { reason: String::new() });
        }
        let refused = begin(&router, &order, n, None).await;
        assert_eq!(
            (&*refused.code(), &*text(&refused, "reason")),
            ("payment_refused", reason)
        );
        let shown = refusal_in_shop(&router, &order, n + 1).await;
        assert!(
            shown.contains(note) && !shown.contains("Nothing was charged. Please try again"),
            "{shown}"
        );
    }
}

#[tokio::test]
async fn buyer_whose_money_is_on_its_way_is_told_so_and_the_order_is_not_stuck() {
    let router = TestRouter::with_orders(config()).await;
    let order = place(&router, 1, &hold(1)).await;
    let address = format!("/order/en/{order}");
    begin(&router, &order, 2, None).await;
    assert!(confirm(&router, &order).await.json()["payment_processing"].is_null());
    router.provider.set(1, PaymentState::Processing);
    let refused = confirm(&router, &order).await;
    assert_eq!(
        (&*refused.code(), &refused.json()["payment_processing"]),
        ("payment_required", &json!(true))
    );
    let shown = page(&router, &address).await;
    assert!(
        shown.contains("Your payment is on its way") && !shown.contains("/pay\""),
        "{shown}"
    );

    router.post(&format!("/v1/orders/{order}/release"), &key(3), "").await;
    let shown = page(&router, &address).await;
    assert!(
        shown.contains("We return it") && !shown.contains("Nothing was charged"),
        "{shown}"
    );
    for _ in 0..10 {
        router.cluster.advance(15);
        assert_eq!(router.state.worker.work_off(VenueNo(1)).await.unwrap().left_over, []);
    }
    let listed = async || {
        let list = router.request(
            "GET",
            "/v1/admin/orders/attention",
            &[("authorization", ADMIN)],
            String::new(),
        );
        list.await.json()["orders"].as_array().unwrap().len()
    };
    assert_eq!(listed().await, 0);
    router
        .provider
        .fail(ProviderError::WrongSetting { reason: String::new() });
    assert_eq!(listed().await, 1, "without the provider's word, the order is stuck");
}

#[tokio::test]
async fn exchange_whose_money_is_on_its_way_asks_for_no_second_payment() {
    let router = TestRouter::with_orders(config()).await;
    let order = place(&router, 1, &hold(1)).await;
    pay(&router, &begin(&router, &order, 2, None).await);
    confirm(&router, &order).await;
    let path = format!("/v1/orders/{order}/rebook");
    assert_eq!(
        router.post(&path, &key(3), &hold(2)).await.json()["exchange"]["status"],
        "unpaid"
    );
    begin(&router, &order, 4, None).await;
    router.provider.set(2, PaymentState::Processing);
    assert_eq!(confirm(&router, &order).await.json()["payment_processing"], true);
    let shown = page(&router, &format!("/order/en/{order}")).await;
    assert!(
        shown.contains("Do not pay again") && !shown.contains("not paid yet"),
        "{shown}"
    );
}
