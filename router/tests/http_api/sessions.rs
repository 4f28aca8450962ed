//! Tests of sessions that golden scripts cannot express.

use rotunda_router::config::Config;
use serde_json::json;

use crate::test_router::{ADMIN, Answer, MANAGER, TestRouter, config, key};

const JSON: (&str, &str) = ("content-type", "application/json");

/// The headers of a staff page with this cookie.
pub(crate) fn staff(cookie: &str) -> [(&str, &str); 2] {
    [("rotunda-staff", "1"), ("cookie", cookie)]
}

/// Opens a session with an `Authorization` header, and returns its cookie.
pub(crate) async fn sign_in(router: &TestRouter, authorization: &str) -> String {
    cookie_of(&post_session(router, &[("authorization", authorization)], "{}").await)
}

/// Issues a link for a gate, and returns the body of the request that uses it.
pub(crate) async fn new_link(router: &TestRouter) -> String {
    let (path, headers) = (
        "/v1/admin/venues/lisbon-tides/sign-in-links",
        [("authorization", ADMIN), JSON],
    );
    let link = router
        .request("POST", path, &headers, json!({ "name": "Door" }).to_string())
        .await;
    json!({ "code": link.json()["code"] }).to_string()
}

async fn post_session(router: &TestRouter, headers: &[(&str, &str)], body: &str) -> Answer {
    let headers = [headers, &[JSON]].concat();
    router.request("POST", "/v1/session", &headers, body.to_owned()).await
}

fn cookie_of(answer: &Answer) -> String {
    assert_eq!(answer.status, 201, "{:?}", answer.body);
    answer.header("set-cookie").split(';').next().unwrap().to_owned()
}

/// The status of a request that needs a token.
async fn status(router: &TestRouter, headers: &[(&str, &str)]) -> u16 {
    let path = "/v1/venues/lisbon-tides/occupancy";
    router
        .request("GET", path, headers, String::new())
        .await
        .status
        .as_u16()
}

#[tokio::test]
async fn a_session_is_valid_at_every_router_that_still_has_its_token() {
    let router = TestRouter::with_orders(config()).await;
    let cookie = sign_in(&router, MANAGER).await;
    assert_eq!(status(&router.second_router(&config()), &staff(&cookie)).await, 200);
    let mut rotated = config();
    rotated.token[1].secret = Some("another-secret".to_owned());
    assert_eq!(status(&router.second_router(&rotated), &staff(&cookie)).await, 401);
    rotated.token.clear();
    assert_eq!(status(&router.second_router(&rotated), &staff(&cookie)).await, 401);
}

#[tokio::test]
async fn a_router_that_lags_behind_does_not_sign_anybody_out() {
    let router = TestRouter::with_orders(config()).await;
    let cookie = sign_in(&router, MANAGER).await;
    // A cluster in the state before the session.
    let lagging = TestRouter::with_orders(config()).await;
    assert_eq!(status(&lagging, &staff(&cookie)).await, 503);
    for method in ["GET", "DELETE"] {
        let answer = lagging
            .request(method, "/v1/session", &staff(&cookie), String::new())
            .await;
        assert_eq!((answer.status.as_u16(), answer.header("set-cookie")), (503, ""));
    }
    // After a restore from a backup, the session never arrives.
    lagging.cluster.advance(10);
    assert_eq!(status(&lagging, &staff(&cookie)).await, 401);
}

#[tokio::test]
async fn a_changed_cookie_is_refused() {
    let router = TestRouter::with_orders(config()).await;
    let operator = sign_in(&router, ADMIN).await;
    let gate = cookie_of(&post_session(&router, &[], &new_link(&router).await).await);
    let (name, rest) = (operator.split_once('~').unwrap().0, gate.split_once('~').unwrap().1);
    for cookie in [
        &format!("{name}~{rest}"),
        &format!("{name}~~0~0"),
        name,
        "__Host-rotunda=",
        ";=;",
    ] {
        assert_eq!(status(&router, &staff(cookie)).await, 401, "{cookie}");
    }
    assert_eq!(status(&router, &staff(&format!("café=1; {gate}; b=2"))).await, 200);
}

#[tokio::test]
async fn a_retry_at_another_router_gets_the_same_session() {
    let router = TestRouter::with_orders(config()).await;
    let (second, link, key) = (router.second_router(&config()), new_link(&router).await, key(1));
    let headers = [("idempotency-key", key.as_str())];
    let first = cookie_of(&post_session(&router, &headers, &link).await);
    let retried = [headers.as_slice(), &staff(&first)].concat();
    let again = cookie_of(&post_session(&second, &retried, &link).await);
    for cookie in [first, again] {
        assert_eq!(status(&router, &staff(&cookie)).await, 200);
    }
}

#[tokio::test]
async fn the_cookie_is_secure_except_on_plain_loopback() {
    let router = TestRouter::with_orders(config()).await;
    let (loopback, public) = (("host", "127.0.0.1:8080"), ("host", "tickets.example.org"));
    let secure_origin = ("origin", "https://tickets.example.org");
    let cases: [(&[(&str, &str)], bool); 8] = [
        (&[loopback], false),
        (&[("host", "[::1]:8080"), ("origin", "http://[::1]:8080")], false),
        (&[("host", "localhost"), ("origin", "http://localhost")], false),
        (
            &[("host", "localhost:8443"), ("origin", "https://localhost:8443")],
            true,
        ),
        (&[public, secure_origin], true),
        (&[("host", "localhost.example.org")], true),
        // A balancer ends TLS and replaces `Host`.
        (&[loopback, secure_origin], true),
        (&[loopback, ("x-forwarded-proto", "https")], true),
    ];
    for (headers, is_secure) in cases {
        let answer = post_session(&router, &[headers, &[("authorization", MANAGER)]].concat(), "{}").await;
        let set = answer.header("set-cookie");
        let found = (set.starts_with("__Host-rotunda="), set.ends_with("; Secure"));
        assert_eq!(found, (is_secure, is_secure), "{headers:?}");
        let cookie = cookie_of(&answer);
        assert_eq!(status(&router, &[headers, &staff(&cookie)].concat()).await, 200);
        let at_public = status(&router, &[&[public], staff(&cookie).as_slice()].concat()).await;
        assert_eq!(at_public, if is_secure { 200 } else { 401 }, "{headers:?}");
    }
}

#[tokio::test]
async fn other_sites_may_not_send_the_cookie() {
    let origin = "https://museum.example";
    let router = TestRouter::with_orders(Config {
        allowed_origin: vec![origin.parse().unwrap()],
        ..config()
    })
    .await;
    let headers = [
        ("origin", origin),
        ("access-control-request-method", "GET"),
        ("access-control-request-headers", "rotunda-staff"),
    ];
    let preflight = router.request("OPTIONS", "/v1/session", &headers, String::new()).await;
    assert_eq!(preflight.header("access-control-allow-origin"), origin);
    assert_eq!(preflight.header("access-control-allow-credentials"), "");
}
