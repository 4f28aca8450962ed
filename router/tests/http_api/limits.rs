//! Tests quotas, overload, deadlines and size limits: refused requests have no effect and say why.

use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use futures::stream;
use http::Request;
use rotunda_booking::command::Role;
use rotunda_front::access::RouteClass;
use rotunda_front::backend::{Backend, ClusterLimit};
use rotunda_front::duration::DurationSetting;
use rotunda_front::limits::rate_limit::{LimitSetting, LimitedRole, VenueLimitSetting};
use rotunda_router::config::Config;

use crate::test_router::{ADMIN, MANAGER, NETWORK, TestRouter, config, hold, key, request};

/// Settings with this quota for each address. The tests use periods of 1,000 minutes (`3/1000m`), so that no quota
/// refills while they run.
fn with_rate_limit(rate_limit: &str) -> Config {
    Config {
        rate_limit: rate_limit.parse().unwrap(),
        ..config()
    }
}

fn hold_request(n: u32, headers: &[(&str, &str)]) -> Request<Body> {
    let key = key(n);
    let mut all = vec![("idempotency-key", key.as_str()), ("content-type", "application/json")];
    all.extend_from_slice(headers);
    request("POST", "/v1/bookings", &all, hold(1))
}

#[tokio::test]
async fn a_limited_request_has_no_effect() {
    let router = TestRouter::with_catalogue(with_rate_limit("3/1000m")).await;
    for n in 0..3 {
        let answer = router.send_from("203.0.113.5:1000", hold_request(n, &[])).await;
        assert_eq!(answer.status, 201);
        assert_eq!(answer.header("ratelimit-policy"), "\"burst\";q=3;w=60000");
        assert!(
            answer
                .header("ratelimit")
                .starts_with(&format!("\"burst\";r={};t=", 2 - n)),
            "{:?}",
            answer.headers
        );
    }
    let before = router.cluster.state_hash();
    let answer = router.send_from("203.0.113.5:2000", hold_request(9, &[])).await;
    assert_eq!((answer.status.as_u16(), answer.code().as_str()), (429, "rate_limited"));
    assert!(
        answer.header("retry-after").parse::<u64>().unwrap() > 19_000,
        "{:?}",
        answer.headers
    );
    assert!(answer.header("ratelimit").starts_with("\"burst\";r=0;t="));
    assert_eq!(answer.json()["retryable"], true);
    assert_eq!(router.cluster.state_hash(), before);
    // Another address, a token, and health checks are not affected.
    assert_eq!(
        router.send_from("203.0.113.6:1000", hold_request(10, &[])).await.status,
        201
    );
    let token = [("authorization", "Bearer shop-secret")];
    assert_eq!(
        router
            .send_from("203.0.113.5:1000", hold_request(11, &token))
            .await
            .status,
        201
    );
    assert_eq!(
        router
            .send_from("203.0.113.5:1000", request("GET", "/livez", &[], String::new()))
            .await
            .status,
        200
    );
}

#[tokio::test]
async fn a_forged_forwarded_header_buys_no_quota() {
    let router = TestRouter::with_catalogue(with_rate_limit("1/1000m")).await;
    let from = async |n: u32, forwarded: &str| {
        router
            .send_from("203.0.113.5:1000", hold_request(n, &[("x-forwarded-for", forwarded)]))
            .await
            .status
            .as_u16()
    };
    assert_eq!(from(1, "198.51.100.1").await, 201);
    assert_eq!(from(2, "198.51.100.2").await, 429);
}

#[tokio::test]
async fn ten_thousand_forged_addresses_share_one_quota() {
    let router = TestRouter::with_catalogue(with_rate_limit("3/1000m")).await;
    let mut allowed = 0;
    for n in 0..10_000_u32 {
        let forged = std::net::Ipv4Addr::from(0x0b00_0000 + n).to_string();
        let look = request("GET", "/v1/venues", &[("x-forwarded-for", &forged)], String::new());
        let answer = router.send_from("203.0.113.5:1000", look).await;
        allowed += u32::from(answer.status == 200);
    }
    assert_eq!(allowed, 3);
    let look = request("GET", "/v1/venues", &[], String::new());
    assert_eq!(router.send_from("203.0.113.6:1000", look).await.status, 200);
}

fn role_limit(role: Option<Role>, routes: Option<RouteClass>, quota: &str) -> LimitSetting {
    LimitSetting {
        role: role.map(LimitedRole),
        routes,
        quota: quota.parse().unwrap(),
    }
}

#[tokio::test]
async fn default_quota_suffices_for_hundreds_of_visitors_behind_one_address() {
    let router = TestRouter::with_catalogue(config()).await;
    let look = || request("GET", "/v1/venues", &[], String::new());
    let answer = router.send_from("203.0.113.5:1000", look()).await;
    assert_eq!(answer.header("ratelimit-policy"), "\"burst\";q=5000;w=10");
    assert!(answer.header("ratelimit").starts_with("\"burst\";r=4999;t=1"));
}

#[tokio::test]
async fn unpaid_places_of_one_address_are_limited() {
    let router = TestRouter::with_catalogue(Config {
        max_held_per_address: 3,
        ..config()
    })
    .await;
    let school = "203.0.113.5:1000";
    let post = |path: String, n: u32, body: String| {
        let key = key(n);
        let headers = [("idempotency-key", &*key), ("content-type", "application/json")];
        request("POST", &path, &headers, body)
    };
    let held = router.send_from(school, post("/v1/bookings".into(), 1, hold(2))).await;
    assert_eq!(held.status, 201);
    let before = router.cluster.state_hash();
    let refused = router.send_from(school, post("/v1/bookings".into(), 2, hold(2))).await;
    assert_eq!(
        (refused.status.as_u16(), refused.code().as_str()),
        (429, "rate_limited")
    );
    assert!(
        refused.json()["detail"]
            .as_str()
            .unwrap()
            .contains("holds 2 unpaid places")
    );
    assert!(refused.headers.contains_key("retry-after"));
    assert_eq!(router.cluster.state_hash(), before);
    // A retry is answered; another address and a token are not affected.
    let again = router.send_from(school, post("/v1/bookings".into(), 1, hold(2))).await;
    assert_eq!(again.header("idempotency-replayed"), "true");
    let other = router
        .send_from("203.0.113.6:1000", post("/v1/bookings".into(), 3, hold(2)))
        .await;
    assert_eq!(other.status, 201);
    let token = [("authorization", "Bearer shop-secret")];
    assert_eq!(router.send_from(school, hold_request(4, &token)).await.status, 201);
    let path = format!("{}/confirm", held.header("location"));
    assert_eq!(router.send_from(school, post(path, 5, String::new())).await.status, 200);
    let held = router.send_from(school, post("/v1/bookings".into(), 2, hold(2))).await;
    assert_eq!(held.status, 201);
}

#[tokio::test]
async fn only_the_most_specific_quota_applies() {
    let router = TestRouter::with_catalogue(Config {
        limit: vec![
            role_limit(Some(Role::Visitor), Some(RouteClass::Hold), "1/1000m"),
            role_limit(Some(Role::Visitor), None, "2/1000m"),
            role_limit(None, Some(RouteClass::Hold), "3/1000m"),
        ],
        ..with_rate_limit("9/1000m")
    })
    .await;
    let token = [("authorization", "Bearer shop-secret")];
    let look = || request("GET", "/v1/venues", &[], String::new());
    let visitor = "203.0.113.5:1000";
    let seen = router.send_from(visitor, hold_request(1, &[])).await;
    assert_eq!(seen.header("ratelimit-policy"), "\"visitor-hold\";q=1;w=60000");
    assert_eq!(router.send_from(visitor, hold_request(2, &[])).await.status, 429);
    // A visitor whose quota of holds is used up can still read.
    for status in [200, 200, 429] {
        let answer = router.send_from(visitor, look()).await;
        assert_eq!(answer.status, status);
        assert_eq!(answer.header("ratelimit-policy"), "\"visitor\";q=2;w=60000");
    }
    // A counter has the quota of the class `hold`, and the general quota of tokens for all other routes.
    for (n, status) in [(3, 201), (4, 201), (5, 201), (6, 429)] {
        let answer = router.send_from(visitor, hold_request(n, &token)).await;
        assert_eq!(answer.status, status);
        assert_eq!(answer.header("ratelimit-policy"), "\"hold\";q=3;w=60000");
    }
    let answer = router
        .send_from(visitor, request("GET", "/v1/venues", &token, String::new()))
        .await;
    assert_eq!(answer.header("ratelimit-policy"), "\"burst\";q=100000;w=10");
}

#[tokio::test]
async fn venue_quota_affects_neither_other_venues_nor_gates() {
    let router = TestRouter::with_catalogue(Config {
        venue_limit: vec![VenueLimitSetting {
            venue: "lisbon-tides".to_owned(),
            quota: "2/1000m".parse().unwrap(),
        }],
        ..with_rate_limit("off")
    })
    .await;
    for n in 1..=2 {
        let from = format!("203.0.113.{n}:1000");
        assert_eq!(router.send_from(&from, hold_request(n, &[])).await.status, 201);
    }
    let before = router.cluster.state_hash();
    let answer = router.send_from("203.0.113.3:1000", hold_request(3, &[])).await;
    assert_eq!(
        (answer.status.as_u16(), answer.code().as_str()),
        (429, "venue_rate_limited")
    );
    assert_eq!(answer.header("ratelimit-policy"), "\"venue\";q=2;w=60000");
    assert!(answer.header("retry-after").parse::<u64>().unwrap() > 29_000);
    assert_eq!(router.cluster.state_hash(), before);
    let boss = [("authorization", MANAGER)];
    let occupancy = |venue: &str| request("GET", &format!("/v1/venues/{venue}/occupancy"), &boss, String::new());
    assert_eq!(router.send(occupancy("lisbon-tides")).await.status, 200);
    let ledger = |venue: &str| request("GET", &format!("/v1/venues/{venue}/ledger"), &boss, String::new());
    assert_eq!(router.send(ledger("lisbon-tides")).await.status, 429);
    assert_eq!(router.send(ledger("tokyo-paper")).await.status, 200);
}

#[tokio::test]
async fn compressed_body_is_refused_and_identity_is_accepted() {
    let router = TestRouter::with_catalogue(config()).await;
    for (n, encoding) in ["gzip", "br", "identity, gzip", "zstd"].into_iter().enumerate() {
        let packed = hold_request(n as u32, &[("content-encoding", encoding)]);
        let answer = router.send(packed).await;
        assert_eq!(
            (answer.status.as_u16(), answer.code().as_str()),
            (415, "unsupported_encoding")
        );
        assert_eq!(answer.header("accept-encoding"), "identity");
        assert_eq!(router.send(hold_request(10 + n as u32, &[])).await.status, 201);
    }
    let plain = hold_request(20, &[("content-encoding", "identity")]);
    assert_eq!(router.send(plain).await.status, 201);
}

#[tokio::test]
async fn behind_a_trusted_proxy_each_client_has_its_own_quota() {
    let config = Config {
        trusted_proxy: vec!["10.0.0.0/8".parse().unwrap()],
        ..with_rate_limit("1/1000m")
    };
    let router = TestRouter::with_catalogue(config).await;
    let from = async |n: u32, forwarded: &str| {
        router
            .send_from("10.0.0.1:1000", hold_request(n, &[("x-forwarded-for", forwarded)]))
            .await
            .status
            .as_u16()
    };
    assert_eq!(from(1, "198.51.100.1").await, 201);
    assert_eq!(from(2, "198.51.100.2").await, 201);
    // An entry that the client wrote itself is further to the left and has no effect.
    assert_eq!(from(3, "192.0.2.77, 198.51.100.2").await, 429);
}

#[tokio::test]
async fn guessing_tokens_spends_the_guessers_quota() {
    let router = TestRouter::with_catalogue(with_rate_limit("2/1000m")).await;
    let guess = async |n: u32| {
        let headers = [("authorization", &*format!("Bearer guess-{n}"))];
        router
            .send_from("203.0.113.5:1000", hold_request(n, &headers))
            .await
            .status
            .as_u16()
    };
    assert_eq!([guess(1).await, guess(2).await, guess(3).await], [401, 401, 429]);
}

#[tokio::test]
async fn health_checks_are_answered_above_the_in_flight_limit() {
    let router = TestRouter::with_catalogue(Config {
        max_in_flight: 2,
        ..config()
    })
    .await;
    let all = router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let (first, second) = (router.post_later(1), router.post_later(2));
    let waited = async {
        while router.state.in_flight.now() < 2 {
            tokio::task::yield_now().await;
        }
        let before = router.cluster.state_hash();
        let third = router.post("/v1/bookings", &key(3), &hold(1)).await;
        assert_eq!((third.status.as_u16(), third.code().as_str()), (503, "overloaded"));
        assert_eq!(third.header("retry-after"), "1");
        assert_eq!(router.cluster.state_hash(), before);
        assert_eq!(router.get("/livez").await.status, 200);
        assert_eq!(router.get("/readyz").await.status, 200);
        drop(all);
    };
    let (first, second, ()) = tokio::join!(first, second, waited);
    assert_eq!((first.status.as_u16(), second.status.as_u16()), (201, 201));
    assert_eq!(router.state.in_flight.now(), 0);
    assert_eq!(router.post("/v1/bookings", &key(3), &hold(1)).await.status, 201);
}

#[tokio::test]
async fn cancelled_request_is_no_longer_in_flight() {
    let router = TestRouter::with_catalogue(Config {
        max_in_flight: 1,
        ..config()
    })
    .await;
    let all = router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    {
        let mut gone = Box::pin(router.post_later(1));
        assert!(futures::poll!(&mut gone).is_pending());
        assert_eq!(router.state.in_flight.now(), 1);
    }
    assert_eq!(router.state.in_flight.now(), 0);
    drop(all);
}

#[tokio::test]
async fn hold_without_an_answer_is_unavailable_at_the_deadline() {
    let router = TestRouter::with_catalogue(Config {
        request_deadline: "100ms".parse().unwrap(),
        ..config()
    })
    .await;
    let _all = router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let answer = router.post("/v1/bookings", &key(1), &hold(1)).await;
    assert_eq!((answer.status.as_u16(), answer.code().as_str()), (503, "unavailable"));
    assert_eq!(answer.header("retry-after"), "1");
}

#[tokio::test]
async fn handler_that_ignores_its_deadline_is_cancelled() {
    // The fake cluster ignores the deadlines of imports.
    let router = TestRouter::empty(Config {
        import_deadline: "50ms".parse().unwrap(),
        ..config()
    });
    let _all = router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let answer = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], NETWORK.to_owned())
        .await;
    assert_eq!(
        (answer.status.as_u16(), answer.code().as_str()),
        (504, "outcome_unknown")
    );
    assert_eq!(answer.json()["retryable"], true);
}

#[tokio::test]
async fn body_with_a_large_content_length_is_not_read() {
    let router = TestRouter::with_catalogue(config()).await;
    let mut request = hold_request(1, &[("content-length", "10485760")]);
    *request.body_mut() = Body::from_stream(stream::pending::<Result<Bytes, std::io::Error>>());
    let answer = router.send(request).await;
    assert_eq!(
        (answer.status.as_u16(), answer.code().as_str()),
        (413, "body_too_large")
    );
    assert_eq!(answer.header("connection"), "close");
}

#[tokio::test]
async fn endless_body_is_refused_at_the_limit() {
    let router = TestRouter::with_catalogue(config()).await;
    let mut request = hold_request(1, &[]);
    let chunk = Bytes::from(vec![b' '; 64 * 1024]);
    *request.body_mut() = Body::from_stream(stream::repeat_with(move || Ok::<_, std::io::Error>(chunk.clone())));
    let answer = router.send(request).await;
    assert_eq!(answer.status, 413);
    assert!(answer.json()["detail"].as_str().unwrap().contains("256 KiB"));
}

#[tokio::test]
async fn an_import_may_be_larger_than_a_booking() {
    let router = TestRouter::empty(config());
    let padded = format!("{NETWORK}\n{}", "# padding\n".repeat(300_000));
    assert!(padded.len() > 3_000_000);
    let answer = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], padded.clone())
        .await;
    assert_eq!(answer.status, 200, "{}", String::from_utf8_lossy(&answer.body));
    let answer = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], padded.repeat(4))
        .await;
    assert_eq!(answer.status, 413);
    assert!(answer.json()["detail"].as_str().unwrap().contains("several files"));
    // Only callers who may import can send such a large body.
    let answer = router.put("/v1/admin/network", &[], padded).await;
    assert_eq!(answer.status, 401);
}

#[tokio::test]
async fn body_that_does_not_arrive_times_out() {
    let router = TestRouter::with_catalogue(Config {
        request_deadline: DurationSetting(Duration::from_millis(100)),
        ..config()
    })
    .await;
    let mut request = hold_request(1, &[("content-length", "1000")]);
    *request.body_mut() = Body::from_stream(stream::pending::<Result<Bytes, std::io::Error>>());
    let answer = router.send(request).await;
    assert_eq!(
        (answer.status.as_u16(), answer.code().as_str()),
        (408, "request_timeout")
    );
}

impl TestRouter {
    async fn post_later(&self, n: u32) -> crate::test_router::Answer {
        self.post("/v1/bookings", &key(n), &hold(1)).await
    }
}

#[tokio::test]
async fn quotas_change_at_runtime() {
    let router = TestRouter::with_catalogue(with_rate_limit("1/1000m")).await;
    let from = async |n: u32| {
        let answer = router.send_from("203.0.113.5:1000", hold_request(n, &[])).await;
        answer.status.as_u16()
    };
    assert_eq!([from(1).await, from(2).await], [201, 429]);
    router.state.set_quotas(with_rate_limit("off").quotas());
    assert_eq!([from(3).await, from(4).await, from(5).await], [201, 201, 201]);
    router.state.set_quotas(with_rate_limit("2/1000m").quotas());
    assert_eq!([from(6).await, from(7).await, from(8).await], [201, 201, 429]);
}

fn cluster_limits(role: &str, quota: &str) -> String {
    format!("{{\"limits\":[{{\"role\":\"{role}\",\"quota\":\"{quota}\"}}]}}")
}

#[tokio::test]
async fn cluster_quotas_override_only_matching_settings() {
    let mut settings = with_rate_limit("3/1000m");
    settings.limit = vec![LimitSetting {
        role: Some(LimitedRole(Role::Counter)),
        routes: None,
        quota: "2/1000m".parse().unwrap(),
    }];
    let router = TestRouter::with_catalogue(settings).await;
    let set = async |body: String| {
        let headers = [("authorization", ADMIN), ("content-type", "application/json")];
        router.put("/v1/admin/limits", &headers, body).await.status.as_u16()
    };
    let from = async |n: u32| {
        let answer = router.send_from("203.0.113.5:1000", hold_request(n, &[])).await;
        answer.status.as_u16()
    };
    let shop = async |n: u32| {
        let headers = [("authorization", "Bearer shop-secret")];
        router
            .send_from("203.0.113.5:1000", hold_request(n, &headers))
            .await
            .status
            .as_u16()
    };
    assert_eq!([from(1).await, from(2).await], [201, 201]);
    assert_eq!([shop(3).await, shop(4).await, shop(5).await], [201, 201, 429]);
    // The counter's quota was changed, so it starts again at its full amount. For anonymous callers, earlier requests
    // still count.
    assert_eq!(set(cluster_limits("counter", "3/1000m")).await, 200);
    assert_eq!(
        [shop(6).await, shop(7).await, shop(8).await, shop(9).await],
        [201, 201, 201, 429]
    );
    assert_eq!([from(10).await, from(11).await], [201, 429]);
    // Setting the same quota again, or changing another one, does not refill a quota.
    assert_eq!(set(cluster_limits("counter", "3/1000m")).await, 200);
    assert_eq!([shop(12).await, from(13).await], [429, 429]);
    router.state.set_quotas(with_rate_limit("3/1000m").quotas());
    assert_eq!([shop(14).await, from(15).await], [429, 429]);
    // A quota of operators cannot prevent them from changing it.
    assert_eq!(set(cluster_limits("operator", "1/1000m")).await, 200);
    assert_eq!(
        [
            set(cluster_limits("operator", "2/1000m")).await,
            set(cluster_limits("kiosk", "1/1s")).await
        ],
        [200, 200]
    );
    let shut_out = "{\"limits\":[{\"routes\":\"admin\",\"quota\":\"1/1000m\"}]}";
    assert_eq!(set(shut_out.to_owned()).await, 422);
    // Without cluster quotas, those of the settings apply, which no longer limit counters.
    let headers = [("authorization", ADMIN)];
    let reset = router
        .request("DELETE", "/v1/admin/limits", &headers, String::new())
        .await;
    assert_eq!(reset.status, 200);
    assert_eq!(
        [shop(16).await, shop(17).await, shop(18).await, shop(19).await],
        [201; 4]
    );
}

#[tokio::test]
async fn quotas_set_through_another_router_apply_here() {
    let router = TestRouter::with_catalogue(with_rate_limit("off")).await;
    let limit = ClusterLimit {
        role: "visitor".to_owned(),
        routes: "hold".to_owned(),
        quota: "1/1000m".to_owned(),
        ..ClusterLimit::default()
    };
    // A quota that only newer versions can parse is ignored.
    let newer = ClusterLimit {
        role: "curator".to_owned(),
        quota: "1/1000m".to_owned(),
        ..ClusterLimit::default()
    };
    let soon = tokio::time::Instant::now() + Duration::from_secs(5);
    router
        .cluster
        .set_limits(&[newer, limit], "another", soon)
        .await
        .unwrap();
    let from = async |n: u32| {
        let answer = router.send_from("203.0.113.5:1000", hold_request(n, &[])).await;
        answer.status.as_u16()
    };
    assert_eq!(
        [from(1).await, from(2).await],
        [201, 201],
        "the new quotas do not apply yet"
    );
    router.state.refresh_cluster_quotas();
    assert_eq!([from(3).await, from(4).await], [201, 429]);
}

#[tokio::test]
async fn largest_batch_of_scans_fits_into_one_request() {
    let router = TestRouter::with_catalogue(config()).await;
    // Codes and names of the maximum length.
    let (code, name) = (format!("RT1:{}", "0".repeat(170)), "n".repeat(64));
    let scan = |n: u32| {
        format!(
            r#"{{"ticket":"{code}","gate":"{name}","device":"{name}","device_seq":{n},"direction":"entry","scanned_at":"2026-11-22T10:16:00Z"}}"#
        )
    };
    let scans: Vec<String> = (0..1_024).map(scan).collect();
    let body = format!(r#"{{"venue":"lisbon-tides","scans":[{}]}}"#, scans.join(","));
    let headers = [("authorization", MANAGER), ("content-type", "application/json")];
    let answer = router.request("POST", "/v1/admissions/batch", &headers, body).await;
    assert_eq!(answer.status, 200, "{}", String::from_utf8_lossy(&answer.body));
    assert_eq!(answer.json()["scans"].as_array().unwrap().len(), 1_024);
}
