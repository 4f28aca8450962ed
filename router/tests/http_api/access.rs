//! Tests access control: calls every route with every role and compares the result with the rules of the router. Some
//! rules are also compared with a list that is written by hand.

use http::Method;
use rotunda_booking::command::Role;
use rotunda_front::access::{MATRIX, Rule, Scope};
use rotunda_front::auth::{RoleName, TokenSetting};
use rotunda_protocol::version::RELAYS;
use rotunda_router::config::Config;
use serde_json::json;

use crate::scripted_provider::PROVIDER;
use crate::sessions;
use crate::test_router::{ADMIN, Answer, NETWORK, TestRouter, claim, config, hold, key};

/// The venue that the requests are about, and another one, to which the tokens of [`TokenScope::Venue`] are bound.
const VENUE: &str = "lisbon-tides";
const OTHER_VENUE: &str = "tokyo-paper";

/// What a token is bound to. A bound token has access only to that venue or network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TokenScope {
    Unbound,
    /// A venue other than [`VENUE`].
    Venue,
    /// A network other than that of [`VENUE`].
    Network,
}

/// Settings with three tokens for each role: unbound, bound to another venue, and bound to another network.
fn config_with_staff_tokens() -> Config {
    let roles = [
        RoleName::Kiosk,
        RoleName::Counter,
        RoleName::Gate,
        RoleName::Reseller,
        RoleName::Manager,
        RoleName::Operator,
    ];
    let mut config = config();
    for role in roles {
        for bound in [TokenScope::Unbound, TokenScope::Venue, TokenScope::Network] {
            let (name, _) = credentials(role.into(), bound);
            config.token.push(TokenSetting {
                secret: Some(format!("{name}-secret")),
                sha256: None,
                admin: false,
                role: Some(role),
                network: (bound == TokenScope::Network).then(|| "another".to_owned()),
                venues: match bound {
                    TokenScope::Venue => vec![OTHER_VENUE.to_owned()],
                    TokenScope::Unbound | TokenScope::Network => Vec::new(),
                },
                name,
            });
        }
    }
    config
}

/// A router with the tokens of all roles that can store e-mail addresses, and the folder of its key file.
async fn router_with_contact_keys() -> (TestRouter, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&file, "2026-11-22").unwrap();
    let config = Config {
        contact_keys_file: Some(file),
        ..config_with_staff_tokens()
    };
    let router = TestRouter::with_orders(config).await;
    router.cluster.raise_version(RELAYS);
    (router, folder)
}

/// The name and the `Authorization` header of a role's token.
fn credentials(role: Role, bound: TokenScope) -> (String, String) {
    let suffix = match bound {
        TokenScope::Unbound => "",
        TokenScope::Venue => "-elsewhere",
        TokenScope::Network => "-abroad",
    };
    let name = format!("{}{suffix}", role.as_str());
    let header = format!("Bearer {name}-secret");
    (name, header)
}

/// The route that finds an order by its reference and e-mail address.
const LOOKUPS: &str = "/v1/order-lookups";

/// A buyer's e-mail address.
const EMAIL: &str = "ann@example.org";

/// The ids of a booking and of an order, and the reference of the order.
struct Sold {
    booking: String,
    order: String,
    reference: String,
}

/// The path template with an example value for each of its parameters.
fn example(path: &str, sold: &Sold) -> String {
    [
        ("{venue}", VENUE),
        ("{booking}", &sold.booking),
        ("{order}", &sold.order),
        ("{provider}", PROVIDER),
        ("{refund}", "1"),
        ("{card}", "1"),
        ("{number}", "1"),
        ("{slot}", "general@2026-12-01T10:00+00:00"),
        ("{name}", "nobody"),
        ("{code}", "sold_out"),
        ("{ticket}", "00000400000000000000000000000000"),
        ("{drawer}", "till-1"),
        ("{last4}", "4TFD"),
        ("{node}", "1"),
        ("{key}", "1"),
        ("{*file}", "index.html"),
        ("{lang}", "en"),
        ("{product}", "general"),
        ("{unit}", "youth"),
        ("{good}", "tote-bag"),
        ("{day}", "2026-12-01"),
        ("{bundle}", "lisbon-pass"),
        ("{subscription}", "sub_1_1"),
        ("{sink}", "mail"),
        ("{kind}", "confirmation"),
        ("{language}", "de"),
        ("{hash}", "0"),
        ("{*rest}", "nothing"),
    ]
    .iter()
    .fold(path.to_owned() + query(path), |path, (name, value)| {
        path.replace(name, value)
    })
}

/// The query string, for paths that require one.
fn query(path: &str) -> &'static str {
    if path.contains("/reports/") || path.ends_with("/gate-bundle") {
        "?from=2026-12-01"
    } else if path.ends_with("{venue}/bookings") {
        "?day=2026-12-01"
    } else if path.ends_with("/today/stream") {
        // Refused after the token was checked. A stream would not end.
        "?unknown=1"
    } else if path.ends_with("{venue}/days") {
        "?product=general&from=2026-12-01&to=2026-12-02"
    } else {
        ""
    }
}

/// A gate's scan of a ticket that does not exist, as fields of a JSON body.
const SCAN: &str = r#""ticket":"00000400000000000000000000000000","gate":"main","device":"north","device_seq":1"#;

/// A body that is valid enough for the router to read the venue from it and check the token's access, on routes whose
/// path does not name the venue.
fn body(method: &Method, path: &str, sold: &Sold) -> String {
    match (method.as_str(), path) {
        ("POST", LOOKUPS) => format!(r#"{{"reference":"{}","email":"{EMAIL}"}}"#, sold.reference),
        ("PUT", "/v1/orders/{order}/contact") => format!(r#"{{"email":"{EMAIL}"}}"#),
        ("PUT", _) if path.ends_with("/answers") => r#"{"forms":{}}"#.to_owned(),
        ("PUT", _) if path.ends_with("/recipient") => r#"{"name":"Acme","address":"Rua do Ouro 12"}"#.to_owned(),
        ("POST", "/v1/admin/venues/{venue}/sign-in-links") => r#"{"name":"South door"}"#.to_owned(),
        ("POST", "/v1/gift-card-lookups" | "/v1/orders/{order}/gift-cards" | "/v1/orders/{order}/promo-code") => {
            r#"{"code":"SPRING"}"#.to_owned()
        }
        ("POST", "/v1/bookings" | "/v1/orders") => hold(1),
        ("POST", "/v1/orders/{order}/payments") => r#"{"return_url":"https://tickets.example.org/thanks"}"#.to_owned(),
        ("POST", "/v1/admissions") => format!("{{\"venue\":\"{VENUE}\",{SCAN}}}"),
        ("POST", "/v1/admissions/batch") => {
            format!("{{\"venue\":\"{VENUE}\",\"scans\":[{{{SCAN},\"scanned_at\":\"2026-12-01T10:00:00Z\"}}]}}")
        }
        ("POST", "/v1/admissions/annul") => format!("{{\"venue\":\"{VENUE}\",\"device\":\"north\",\"device_seq\":1}}"),
        ("POST", "/v1/venues/{venue}/drawers/{drawer}/open") => r#"{"float":{"amount":0,"currency":"EUR"}}"#.to_owned(),
        ("POST", "/v1/venues/{venue}/drawers/{drawer}/put-in" | "/v1/venues/{venue}/drawers/{drawer}/take-out") => {
            r#"{"amount":{"amount":1,"currency":"EUR"}}"#.to_owned()
        }
        ("POST", "/v1/venues/{venue}/owed/{booking}/settle") => r#"{"method":"card"}"#.to_owned(),
        ("POST", "/v1/venues/{venue}/drawers/{drawer}/close") => {
            r#"{"counted":{"amount":0,"currency":"EUR"}}"#.to_owned()
        }
        ("POST", "/v1/bookings/{booking}/rebook") => r#"{"slot":"general@2026-12-01T10:15+00:00"}"#.to_owned(),
        ("PUT", "/v1/admin/venues/{venue}/slots/{slot}") => r#"{"capacity":150}"#.to_owned(),
        ("POST", "/v1/admin/venues/{venue}/cancellations") => r#"{"day":"2026-12-01"}"#.to_owned(),
        ("GET" | "DELETE", _) => String::new(),
        _ => "{}".to_owned(),
    }
}

async fn send(router: &TestRouter, method: &Method, path: &str, sold: &Sold, token: Option<&str>) -> Answer {
    let drawn = next_key(router);
    let mut headers = vec![
        ("content-type", "application/json"),
        ("idempotency-key", drawn.as_str()),
    ];
    headers.extend(token.map(|token| ("authorization", token)));
    let example = example(path, sold);
    assert!(
        !example.contains('{'),
        "add example values for the parameters of {path} to `example`"
    );
    let mut body = body(method, path, sold);
    // The routes of sessions are open to every role, but their handlers need a code or a cookie.
    let cookie;
    if path == "/v1/session" {
        cookie = sessions::sign_in(router, token.unwrap_or(ADMIN)).await;
        if method != Method::POST {
            headers.extend(sessions::staff(&cookie));
        } else if token.is_none() {
            body = sessions::new_link(router).await;
        }
    }
    router.request(method.as_str(), &example, &headers, body).await
}

/// A new idempotency key for each request.
fn next_key(router: &TestRouter) -> String {
    key(u32::try_from(router.cluster.calls.fetch_add(1, std::sync::atomic::Ordering::Relaxed)).unwrap())
}

async fn sell_one(router: &TestRouter) -> Sold {
    let hold = async |path: &str| router.post(path, &key(9_999), &hold(1)).await.json();
    let (booking, order) = (hold("/v1/bookings").await, hold("/v1/orders").await);
    let text = |value: &serde_json::Value| value.as_str().unwrap().to_owned();
    Sold {
        booking: text(&booking["id"]),
        order: text(&order["id"]),
        reference: text(&order["reference"]),
    }
}

#[tokio::test]
async fn every_route_admits_exactly_the_roles_of_its_rule() {
    let (router, _keys) = router_with_contact_keys().await;
    let sold = sell_one(&router).await;
    let mut tried = 0;
    for (method, path, rule) in router.app.rules().iter() {
        for role in Role::ALL {
            let (_, token) = credentials(*role, TokenScope::Unbound);
            let token = Some(token.as_str()).filter(|_| *role != Role::Visitor);
            let answer = send(&router, method, path, &sold, token).await;
            let status = answer.status.as_u16();
            let what = format!("{method} {path} as {}: {status}", role.as_str());
            match (rule.may(*role), role) {
                (true, _) => assert!(status != 401 && status != 403, "{what}"),
                (false, Role::Visitor) => assert_eq!((status, answer.code().as_str()), (401, "unauthorized"), "{what}"),
                (false, _) => assert_eq!((status, answer.code().as_str()), (403, "forbidden"), "{what}"),
            }
            tried += 1;
        }
    }
    // There are far more than 18 routes. This only notices a list of rules that is almost empty.
    assert!(tried >= 18 * Role::ALL.len(), "{tried}");
}

/// Calls every route with a bound token of each role that is allowed there. Only routes for whose scope `is_open`
/// returns true may accept the token.
async fn assert_bound_tokens_are_limited(bound_to: TokenScope, is_open: fn(Scope) -> bool) {
    let (router, _keys) = router_with_contact_keys().await;
    let sold = sell_one(&router).await;
    for (method, path, rule) in router.app.rules().iter() {
        let roles = Role::ALL
            .iter()
            .filter(|role| **role != Role::Visitor && rule.may(**role));
        for role in roles {
            let (_, token) = credentials(*role, bound_to);
            let answer = send(&router, method, path, &sold, Some(&token)).await;
            let status = answer.status.as_u16();
            let what = format!(
                "{method} {path} as {}, bound to another {bound_to:?}: {status}",
                role.as_str()
            );
            if is_open(rule.scope) {
                assert!(status != 401 && status != 403, "{what}");
            } else if path == LOOKUPS {
                // A 403 would confirm that the order exists. See `lookup_finds_only_orders_of_the_tokens_venues`.
                assert!(status == 404 || status == 429, "{what}");
            } else {
                assert_eq!(status, 403, "{what}");
            }
        }
    }
}

#[tokio::test]
async fn token_of_another_venue_reaches_only_public_data() {
    // Data of the token's own venue is tested in `manager_of_one_venue_reads_only_its_events`.
    let is_open = |scope| matches!(scope, Scope::Any | Scope::Filtered);
    assert_bound_tokens_are_limited(TokenScope::Venue, is_open).await;
}

#[tokio::test]
async fn token_of_another_network_reaches_only_public_data_and_its_own() {
    // Data of the token's own network is tested in `routes_about_all_venues_are_limited_to_the_tokens_network`.
    let is_open = |scope| matches!(scope, Scope::Any | Scope::Filtered | Scope::Network);
    assert_bound_tokens_are_limited(TokenScope::Network, is_open).await;
}

#[tokio::test]
async fn lookup_finds_only_orders_of_the_tokens_venues() {
    let (router, _keys) = router_with_contact_keys().await;
    // A member's order costs nothing, so it gets its tickets without a payment.
    let claim = claim("2100-01-01T00:00:00Z");
    let line = json!({ "slot": "general@2026-12-01T10:00+00:00", "unit": "member", "quantity": 1, "claim": claim });
    let order = json!({ "venue": VENUE, "lines": [line], "contact": { "email": EMAIL } });
    let order = router.post("/v1/orders", &key(1), &order.to_string()).await.json();
    let confirm = format!("/v1/orders/{}/confirm", order["id"].as_str().unwrap());
    assert_eq!(router.post(&confirm, &key(2), "{}").await.status, 200);
    let lookup = json!({ "reference": order["reference"], "email": EMAIL });
    for (scope, status) in [
        (TokenScope::Unbound, 200),
        (TokenScope::Venue, 404),
        (TokenScope::Network, 404),
    ] {
        let (_, token) = credentials(Role::Counter, scope);
        let headers = [("authorization", token.as_str()), ("content-type", "application/json")];
        let answer = router.request("POST", LOOKUPS, &headers, lookup.to_string()).await;
        assert_eq!(answer.status, status, "{scope:?}");
    }
}

/// The catalogue of a second network with one venue.
pub(crate) const OTHER_NETWORK: &str = "
network: { id: another, name: Another }
venues:
  - id: porto-light
    name: Light
    city: Porto
    time_zone: Europe/Lisbon
    currency: EUR
    tax_basis_points: 600
    building_capacity: 100
    opening: [{ days: [mon], from: '10:00', to: '12:00' }]
    products:
      - id: general
        name: General admission
        kind: timed
        slot_minutes: 60
        visit_minutes: 60
        capacity_per_slot: 5
        units: [{ id: adult, type: ADULT, price: 1000 }]
";

#[tokio::test]
async fn routes_about_all_venues_are_limited_to_the_tokens_network() {
    let router = TestRouter::with_orders(config_with_staff_tokens()).await;
    let (_, other_token) = credentials(Role::Operator, TokenScope::Network);
    let call = async |token: &str, method: &str, path: &str, body: &str| {
        let headers = [("authorization", token), ("content-type", "application/json")];
        router.request(method, path, &headers, body.to_owned()).await
    };
    let put = async |token: &str, file: &str| {
        let headers = [("authorization", token), ("content-type", "application/yaml")];
        router.put("/v1/admin/network", &headers, file.to_owned()).await
    };
    // The token may import only the catalogue of its own network.
    assert_eq!(put(&other_token, NETWORK).await.status, 403);
    let imported = put(&other_token, OTHER_NETWORK).await;
    assert_eq!(imported.status, 200, "{}", String::from_utf8_lossy(&imported.body));
    let stolen = OTHER_NETWORK.replace("porto-light", VENUE);
    let before = router.cluster.state_hash();
    let refused = put(&other_token, &stolen).await;
    assert_eq!(
        (refused.status.as_u16(), refused.code().as_str()),
        (409, "venue_of_another_network")
    );
    assert_eq!(refused.json()["errors"][0]["pointer"], "/venues/0/id");
    let third_network = put(ADMIN, &OTHER_NETWORK.replace("id: another", "id: third")).await;
    assert_eq!(third_network.code(), "venue_of_another_network");
    assert_eq!(router.cluster.state_hash(), before);

    // The web shop of a network lists only its own venues.
    let museums = async |parameters: &str| {
        let page = router.get(&format!("/v1/venues{parameters}")).await.json();
        let ids = page["data"]
            .as_array()
            .unwrap()
            .iter()
            .map(|venue| venue["id"].to_string());
        ids.collect::<Vec<_>>()
    };
    assert_eq!(museums("?network=another").await, ["\"porto-light\""]);
    assert_eq!(
        router.get("/v1/venues?network=nobody").await.code(),
        "invalid_parameter"
    );
    let (of_meridian, of_all) = (museums("?network=meridian").await, museums("").await);
    assert_eq!(of_all.len(), of_meridian.len() + 1);
    assert!(!of_meridian.contains(&"\"porto-light\"".to_owned()));

    // The token reads only events of its own venues.
    assert_eq!(router.post("/v1/bookings", &key(1), &hold(1)).await.status, 201);
    let events = async |token: &str| {
        let page = call(token, "GET", "/v1/events", "").await.json();
        page["data"].as_array().unwrap().len()
    };
    assert_eq!((events(ADMIN).await, events(&other_token).await), (1, 0));

    // The token manages only tokens of its own network.
    let token_body = |name: &str, more: &str| format!("{{\"name\":\"{name}\",\"role\":\"gate\"{more}}}");
    let issued = call(&other_token, "POST", "/v1/admin/tokens", &token_body("gate-1", "")).await;
    assert_eq!(
        (issued.status.as_u16(), &issued.json()["network"]),
        (201, &"another".into())
    );
    let other = token_body("gate-2", ",\"network\":\"meridian\"");
    assert_eq!(call(&other_token, "POST", "/v1/admin/tokens", &other).await.status, 403);
    let wrong = token_body("gate-2", ",\"venues\":[\"lisbon-tides\"]");
    assert_eq!(call(&other_token, "POST", "/v1/admin/tokens", &wrong).await.status, 422);
    // With two networks, the request must name one.
    assert_eq!(
        call(ADMIN, "POST", "/v1/admin/tokens", &token_body("gate-2", ""))
            .await
            .status,
        422
    );
    assert_eq!(call(ADMIN, "POST", "/v1/admin/tokens", &other).await.status, 201);
    let listed = async |token: &str| {
        let list = call(token, "GET", "/v1/admin/tokens", "").await.json();
        list["tokens"].as_array().unwrap().len()
    };
    assert_eq!((listed(ADMIN).await, listed(&other_token).await), (2, 1));
    // The response does not reveal whether another network has a token with this name.
    for unknown in ["gate-2", "gate-3", "gate-2@meridian"] {
        let path = format!("/v1/admin/tokens/{unknown}");
        let answer = call(&other_token, "DELETE", &path, "").await;
        assert_eq!((answer.status.as_u16(), answer.code().as_str()), (404, "unknown_token"));
    }
    let same = call(&other_token, "POST", "/v1/admin/tokens", &token_body("gate-2", "")).await;
    assert_eq!((same.status.as_u16(), &same.json()["name"]), (201, &"gate-2".into()));
    let ambiguous = call(ADMIN, "DELETE", "/v1/admin/tokens/gate-2", "").await;
    assert_eq!(ambiguous.status, 400, "there are two");
    let revoked = call(ADMIN, "DELETE", "/v1/admin/tokens/gate-2@another", "")
        .await
        .json();
    assert_eq!(
        (&revoked["name"], &revoked["network"]),
        (&"gate-2".into(), &"another".into())
    );
    for _ in 0..2 {
        // A retry after a lost answer gets the same result.
        let revoked = call(&other_token, "DELETE", "/v1/admin/tokens/gate-1", "").await;
        assert_eq!(
            (revoked.status.as_u16(), &revoked.json()["network"]),
            (200, &"another".into())
        );
    }
    // An operator of one network creates operators for that network only. Only an operator of all networks can create
    // another operator of all networks.
    let operator = r#"{"name":"boss-2","role":"operator"}"#;
    let (of_network, of_all) = (
        call(&other_token, "POST", "/v1/admin/tokens", operator).await.json(),
        call(ADMIN, "POST", "/v1/admin/tokens", &operator.replace("boss-2", "boss-3"))
            .await
            .json(),
    );
    assert_eq!(
        (&of_network["network"], &of_all["network"]),
        (&"another".into(), &serde_json::Value::Null)
    );
}

#[tokio::test]
async fn manager_of_one_venue_reads_only_its_events() {
    let router = TestRouter::with_orders(config_with_staff_tokens()).await;
    sell_one(&router).await;
    let (_, other_venue_token) = credentials(Role::Manager, TokenScope::Venue);
    let get = async |path: &str| {
        let headers = [("authorization", other_venue_token.as_str())];
        router.request("GET", path, &headers, String::new()).await
    };
    let own = format!("/v1/events?venue={OTHER_VENUE}");
    for path in ["/v1/events", &own] {
        let page = get(path).await;
        assert_eq!(
            (page.status.as_u16(), page.json()["data"].as_array().unwrap().len()),
            (200, 0),
            "{path}"
        );
    }
    assert_eq!(get(&format!("/v1/events?venue={VENUE}")).await.status, 403);
}

#[tokio::test]
async fn every_rule_has_a_route() {
    let router = TestRouter::empty(config());
    for row in MATRIX {
        assert!(
            router.app.rules().iter().any(|(_, _, rule)| rule == row),
            "{}",
            row.name
        );
    }
}

/// The expected roles are written by hand here, because the other tests compare the router with its own matrix.
#[tokio::test]
async fn matrix_grants_and_denies_as_specified() {
    let router = TestRouter::empty(config());
    let row = |wanted: &str| -> Rule {
        let mut rows = router.app.rules().iter();
        let found = rows.find(|(method, path, _)| format!("{method} {path}") == wanted);
        *found.unwrap_or_else(|| panic!("no route {wanted}")).2
    };
    for wanted in [
        "PUT /v1/admin/network",
        "GET /v1/admin/network",
        "GET /v1/admin/cluster",
        "POST /v1/admin/tokens",
        "GET /v1/admin/tokens",
        "DELETE /v1/admin/tokens/{name}",
        "GET /v1/admin/limits",
        "PUT /v1/admin/limits",
        "DELETE /v1/admin/limits",
        "POST /v1/admin/cluster/version",
        "POST /v1/admin/nodes/{node}/drain",
        "DELETE /v1/admin/nodes/{node}/drain",
        "DELETE /v1/sinks/{sink}",
    ] {
        assert_eq!(row(wanted).roles(), "operator", "{wanted}");
    }
    for wanted in [
        "POST /v1/admin/venues/{venue}/sign-in-links",
        "POST /v1/subscriptions",
        "GET /v1/admin/venues/{venue}/catalogue",
        "PATCH /v1/admin/venues/{venue}/catalogue",
        "POST /v1/admin/venues/{venue}/staff",
        "GET /v1/venues/{venue}/today",
        "GET /v1/venues/{venue}/today/stream",
        "GET /v1/subscriptions",
        "POST /v1/sinks/{sink}/replay",
        "GET /v1/venues/{venue}/mail-templates",
        "PUT /v1/venues/{venue}/mail-templates/{kind}/{language}",
    ] {
        assert_eq!(row(wanted).roles(), "manager, operator", "{wanted}");
    }
    // A sign-in link must not grant more than its issuer has.
    for rule in MATRIX
        .iter()
        .filter(|rule| rule.may(Role::Gate) || rule.may(Role::Counter))
    {
        assert!(rule.may(Role::Manager) && rule.may(Role::Operator), "{}", rule.name);
    }
    for wanted in [
        "GET /v1/venues/{venue}/visitors",
        "GET /v1/venues/{venue}/owed",
        "POST /v1/venues/{venue}/owed/{booking}/settle",
        "POST /v1/venues/{venue}/drawers/{drawer}/take-out",
    ] {
        assert_eq!(row(wanted).roles(), "counter, manager, operator", "{wanted}");
    }
    assert!(!row("POST /v1/bookings").may(Role::Gate));
    for buyer in [Role::Visitor, Role::Kiosk, Role::Counter, Role::Reseller] {
        for wanted in [
            "POST /v1/bookings",
            "POST /v1/bookings/{booking}/confirm",
            "GET /v1/venues",
        ] {
            assert!(row(wanted).may(buyer), "{wanted} as {}", buyer.as_str());
        }
        assert!(!row("PUT /v1/admin/venues/{venue}/slots/{slot}").may(buyer));
        assert!(!row("GET /v1/venues/{venue}/audit").may(buyer));
    }
}

#[tokio::test]
async fn head_requests_follow_the_rule_of_get() {
    let router = TestRouter::with_orders(config_with_staff_tokens()).await;
    let head = async |token: &str| {
        let headers = [("authorization", token)];
        let answer = router
            .request("HEAD", "/v1/admin/tokens", &headers, String::new())
            .await;
        answer.status.as_u16()
    };
    assert_eq!((head("Bearer gate-secret").await, head(ADMIN).await), (403, 200));
}

#[tokio::test]
async fn a_revoked_token_is_unknown_on_every_router() {
    let router = TestRouter::with_catalogue(config()).await;
    let second = router.second_router(&config());
    let admin = [("authorization", ADMIN), ("content-type", "application/json")];
    let token_body = r#"{"name":"gate-1","role":"gate"}"#.to_owned();
    let issued = router.request("POST", "/v1/admin/tokens", &admin, token_body).await;
    assert_eq!(issued.status, 201);
    let secret = issued.json()["secret"].as_str().unwrap().to_owned();
    assert!(secret.starts_with("rt_") && secret.len() >= 3 + 32, "at least 128 bits");
    let header = format!("Bearer {secret}");
    let looks = async |router: &TestRouter| {
        let headers = [("authorization", header.as_str())];
        let answer = router.request("GET", "/v1/venues", &headers, String::new()).await;
        answer.status.as_u16()
    };
    assert_eq!((looks(&router).await, looks(&second).await), (200, 200));
    let revoked = router
        .request("DELETE", "/v1/admin/tokens/gate-1", &admin, String::new())
        .await;
    assert_eq!(revoked.status, 200);
    assert_eq!((looks(&router).await, looks(&second).await), (401, 401));
    let list = second.request("GET", "/v1/admin/tokens", &admin, String::new()).await;
    let text = String::from_utf8(list.body.to_vec()).unwrap();
    assert!(text.contains("gate-1") && !text.contains(&secret), "{text}");
}

#[tokio::test]
async fn issued_token_does_not_share_keys_with_a_configured_namesake() {
    let router = TestRouter::with_catalogue(config()).await;
    // Another router, whose settings do not have the token `shop`, issues a token with this name.
    let mut settings = config();
    settings.token.clear();
    let second = router.second_router(&settings);
    let admin = [("authorization", ADMIN), ("content-type", "application/json")];
    let token_body = r#"{"name":"shop","role":"counter"}"#.to_owned();
    let here = router
        .request("POST", "/v1/admin/tokens", &admin, token_body.clone())
        .await;
    assert_eq!((here.status.as_u16(), here.code().as_str()), (409, "token_name_taken"));
    let issued = second.request("POST", "/v1/admin/tokens", &admin, token_body).await;
    let secret = issued.json()["secret"].as_str().unwrap().to_owned();
    let book = async |secret: &str| {
        let authorization = format!("Bearer {secret}");
        let headers = [
            ("authorization", authorization.as_str()),
            ("content-type", "application/json"),
            ("idempotency-key", "order-1"),
        ];
        let held = router.request("POST", "/v1/bookings", &headers, hold(1)).await;
        held.json()["id"].as_str().unwrap().to_owned()
    };
    assert_ne!(book("shop-secret").await, book(&secret).await);
    assert_eq!(book(&secret).await, book(&secret).await);
}
