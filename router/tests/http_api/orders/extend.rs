//! Tests of extensions of orders: the limit, failures between the museums, and the count of unpaid places.

use rotunda_booking::ids::VenueNo;
use rotunda_router::config::Config;

use super::{PASS, PAYMENT, insist, pay, text, vacancies};
use crate::fake_cluster::Fault;
use crate::test_router::{TestRouter, config, hold, key, request};

/// The deadline of an order, and that of each of its bookings.
async fn deadlines(router: &TestRouter, order: &str) -> (String, Vec<String>) {
    let order = router.get(order).await;
    let mut legs = Vec::new();
    for leg in order.json()["legs"].as_array().unwrap() {
        let path = format!("/v1/bookings/{}", leg["booking"].as_str().unwrap());
        legs.push(text(&router.get(&path).await, "expires_at"));
    }
    (text(&order, "expires_at"), legs)
}

#[tokio::test]
async fn ten_extensions_keep_the_places_at_both_museums() {
    let router = TestRouter::with_orders(config()).await;
    let order = format!(
        "/v1/orders/{}",
        text(&router.post("/v1/orders", &key(0), PASS).await, "id")
    );
    let (extend, held) = (format!("{order}/extend"), vacancies(&router).await);
    for n in 1..=10 {
        router.cluster.advance(29);
        router.state.worker.work_off(VenueNo(1)).await.unwrap();
        assert_eq!(vacancies(&router).await, held);
        let extended = router.post(&extend, &key(n), "{}").await.json();
        assert_eq!(extended["expires_in"], 1_800, "{extended}");
        assert_eq!(extended["extensions_left"], 10 - n);
    }
    let before = deadlines(&router, &order).await;
    router.cluster.advance(29);
    assert_eq!(router.post(&extend, &key(11), "{}").await.code(), "extend_limit");
    assert_eq!(router.post(&extend, &key(10), "{}").await.json()["expires_in"], 60);
    assert_eq!(deadlines(&router, &order).await, before);
    pay(
        &router,
        &router.post(&format!("{order}/payments"), &key(12), PAYMENT).await,
    );
    assert_eq!(router.post(&format!("{order}/confirm"), &key(13), "").await.status, 200);
}

#[tokio::test]
async fn no_hold_ends_before_its_order_wherever_an_extension_fails() {
    let router = TestRouter::with_orders(config()).await;
    let mut n = 0;
    for fault in [Fault::AnswerLost, Fault::Unavailable, Fault::Retried] {
        // An extension reads the order, extends the other leg, and extends the order.
        for healthy in 0..3 {
            n += 1;
            let order = format!(
                "/v1/orders/{}",
                text(&router.post("/v1/orders", &key(n), PASS).await, "id")
            );
            let extend = format!("{order}/extend");
            router.cluster.advance(5);
            (0..healthy).for_each(|_| router.cluster.inject_fault(Fault::Healthy));
            router.cluster.inject_fault(fault);
            router.post(&extend, &key(n), "").await;
            let (until, legs) = deadlines(&router, &order).await;
            assert!(legs.iter().all(|leg| *leg >= until), "{fault:?} after {healthy} calls");
            let extended = insist(&router, &extend, &key(n), "").await.json();
            assert_eq!(extended["extensions_left"], 9, "{fault:?} after {healthy} calls");
            assert_eq!(extended["expires_in"], 1_800, "{fault:?} after {healthy} calls");
        }
    }
}

#[tokio::test]
async fn extension_does_not_change_the_request_to_the_provider() {
    let router = TestRouter::with_orders(config()).await;
    let order = format!(
        "/v1/orders/{}",
        text(&router.post("/v1/orders", &key(1), PASS).await, "id")
    );
    // For a form on the shop's own page, each retry repeats the request that created the payment.
    let body = r#"{"return_url":"https://tickets.example.org/{return_code}","own_form":true}"#;
    let first = router.post(&format!("{order}/payments"), &key(2), body).await;
    router.cluster.advance(5);
    assert_eq!(router.post(&format!("{order}/extend"), &key(3), "").await.status, 200);
    let again = router.post(&format!("{order}/payments"), &key(2), body).await;
    assert_eq!((again.status.as_u16(), again.body), (201, first.body));
}

#[tokio::test]
async fn router_that_extends_an_order_counts_its_places() {
    let settings = Config {
        max_held_per_address: 3,
        ..config()
    };
    let first = TestRouter::with_orders(settings.clone()).await;
    let second = first.second_router(&settings);
    let post = async |router: &TestRouter, path: &str, n: u32, body: String| {
        let key = key(n);
        let headers = [("idempotency-key", key.as_str()), ("content-type", "application/json")];
        router
            .send_from("203.0.113.1:1000", request("POST", path, &headers, body))
            .await
    };
    let order = format!(
        "/v1/orders/{}",
        text(&post(&first, "/v1/orders", 1, hold(2)).await, "id")
    );
    for n in [2, 3] {
        assert_eq!(
            post(&second, &format!("{order}/extend"), n, String::new()).await.status,
            200
        );
    }
    assert_eq!(post(&second, "/v1/orders", 4, hold(2)).await.code(), "rate_limited");
    assert_eq!(post(&second, "/v1/orders", 5, hold(1)).await.status, 201);
    assert_eq!(
        post(&second, &format!("{order}/release"), 6, String::new())
            .await
            .status,
        200
    );
    assert_eq!(post(&second, "/v1/orders", 7, hold(2)).await.status, 201);
}
