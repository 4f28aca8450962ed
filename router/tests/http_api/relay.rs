//! Tests of subscriptions, sinks and the feed that need more than a script: several tokens, key files, lost answers.

use std::path::PathBuf;

use rotunda_booking::ids::VenueNo;
use rotunda_front::auth::{RoleName, TokenSetting};
use rotunda_protocol::version::RELAYS;
use rotunda_router::config::Config;
use serde_json::{Value, json};

use crate::access::OTHER_NETWORK;
use crate::fake_cluster::Fault;
use crate::fake_relay;
use crate::test_router::{ADMIN, Answer, TestRouter, config, hold, key};

const URL: &str = "https://accounting.example.org/rotunda";

/// Managers: of the network `meridian`, of its venue `tokyo-paper`, of the network `another`, and of a venue that does
/// not exist.
const MERIDIAN: &str = "Bearer meridian-secret";
const TOKYO: &str = "Bearer tokyo-secret";
const ANOTHER: &str = "Bearer another-secret";
const NOWHERE: &str = "Bearer nowhere-secret";

struct Fixture {
    router: TestRouter,
    keys: PathBuf,
    _folder: tempfile::TempDir,
}

impl Fixture {
    async fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let keys = folder.path().join("contact-keys");
        rotunda_contacts::key_file::add_key(&keys, "2026-11-22").unwrap();
        let mut config = Config {
            contact_keys_file: Some(keys.clone()),
            ..config()
        };
        for (name, network, venue) in [
            ("meridian", Some("meridian"), None),
            ("tokyo", None, Some("tokyo-paper")),
            ("another", Some("another"), None),
            ("nowhere", None, Some("atlantis")),
        ] {
            config.token.push(TokenSetting {
                name: name.to_owned(),
                secret: Some(format!("{name}-secret")),
                sha256: None,
                admin: false,
                role: Some(RoleName::Manager),
                network: network.map(str::to_owned),
                venues: venue.into_iter().map(str::to_owned).collect(),
            });
        }
        let router = TestRouter::with_orders(config).await;
        router.cluster.raise_version(RELAYS);
        let imported = router.put(
            "/v1/admin/network",
            &[("authorization", ADMIN)],
            OTHER_NETWORK.to_owned(),
        );
        assert_eq!(imported.await.status, 200);
        Self {
            router,
            keys,
            _folder: folder,
        }
    }

    async fn subscribe(&self, token: &str, body: Value) -> Value {
        let made = call(&self.router, token, "POST /v1/subscriptions", body).await;
        assert_eq!(made.status, 201, "{:?}", made.body);
        made.json()
    }

    /// The ids in a list.
    async fn ids(&self, token: &str, path: &str) -> Vec<String> {
        let list = call(&self.router, token, &format!("GET {path}"), Value::Null)
            .await
            .json();
        list["data"].as_array().unwrap().iter().map(id).collect()
    }
}

async fn call(router: &TestRouter, token: &str, request: &str, body: Value) -> Answer {
    let (method, path) = request.split_once(' ').unwrap();
    let headers = [("authorization", token), ("content-type", "application/json")];
    let body = if body.is_null() {
        String::new()
    } else {
        body.to_string()
    };
    router.request(method, path, &headers, body).await
}

fn id(value: &Value) -> String {
    value["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn token_reaches_only_subscriptions_within_its_venues() {
    let fixture = Fixture::new().await;
    let router = &fixture.router;
    let of_cluster = id(&fixture.subscribe(ADMIN, json!({ "url": URL })).await);
    let of_network = id(&fixture.subscribe(MERIDIAN, json!({ "url": URL })).await);
    let two = json!({ "url": URL, "venues": ["tokyo-paper", "lisbon-tides"] });
    let of_two = id(&fixture.subscribe(MERIDIAN, two.clone()).await);
    let made = fixture.subscribe(TOKYO, json!({ "url": URL, "venues": [] })).await;
    assert_eq!(
        (&made["network"], &made["venues"]),
        (&json!("meridian"), &json!(["tokyo-paper"]))
    );
    let of_tokyo = id(&made);
    let of_another = id(&fixture.subscribe(ANOTHER, json!({ "url": URL })).await);
    let all = [of_cluster, of_network, of_two, of_tokyo, of_another];

    for (token, own) in [
        (ADMIN, &all[..]),
        (MERIDIAN, &all[1..4]),
        (TOKYO, &all[3..4]),
        (ANOTHER, &all[4..]),
        (NOWHERE, &[]),
    ] {
        assert_eq!(fixture.ids(token, "/v1/subscriptions").await, own, "{token}");
        assert_eq!(fixture.ids(token, "/v1/sinks").await, own, "{token}");
        for id in &all {
            let before = router.cluster.state_hash();
            let mut requests = vec![
                format!("GET /v1/subscriptions/{id}"),
                format!("PATCH /v1/subscriptions/{id}"),
                format!("POST /v1/subscriptions/{id}/secret"),
                format!("POST /v1/subscriptions/{id}/replay"),
                format!("GET /v1/subscriptions/{id}/attempts"),
                format!("POST /v1/sinks/{id}/replay"),
                format!("GET /v1/sinks/{id}/attempts"),
            ];
            let is_own = own.contains(id);
            requests.extend((!is_own).then(|| format!("DELETE /v1/subscriptions/{id}")));
            for request in requests {
                let answer = call(router, token, &request, json!({})).await;
                assert_eq!(answer.status, if is_own { 200 } else { 404 }, "{token}: {request}");
            }
            assert!(is_own || router.cluster.state_hash() == before, "{token} changed {id}");
        }
    }

    for (token, body, status) in [
        (TOKYO, two.clone(), 403),
        (ANOTHER, two, 403),
        (ANOTHER, json!({ "url": URL, "network": "meridian" }), 403),
        // Without a venue of its own, the token must not get all venues.
        (TOKYO, json!({ "url": URL, "network": "another" }), 404),
        (NOWHERE, json!({ "url": URL }), 404),
        (
            ADMIN,
            json!({ "url": URL, "network": "another", "venues": ["tokyo-paper"] }),
            422,
        ),
    ] {
        let answer = call(router, token, "POST /v1/subscriptions", body.clone()).await;
        assert_eq!(answer.status, status, "{token}: {body}");
    }
}

#[tokio::test]
async fn token_reaches_mail_only_at_its_venues() {
    let fixture = Fixture::new().await;
    let router = &fixture.router;
    for n in 0..3 {
        assert_eq!(router.post("/v1/bookings", &key(n), &hold(1)).await.status, 201);
    }
    fake_relay::deliver(router, "mail").await;
    assert_eq!(fixture.ids(MERIDIAN, "/v1/sinks").await, ["mail"]);
    let before = router.cluster.state_hash();
    for token in [TOKYO, ANOTHER] {
        assert!(fixture.ids(token, "/v1/sinks").await.is_empty());
        for (request, body, status) in [
            ("GET /v1/sinks?venue=lisbon-tides", json!({}), 403),
            ("GET /v1/sinks/mail/attempts", json!({}), 404),
            ("GET /v1/sinks/mail/attempts?venue=lisbon-tides", json!({}), 403),
            ("POST /v1/sinks/mail/replay", json!({}), 404),
            ("POST /v1/sinks/mail/replay", json!({ "venue": "lisbon-tides" }), 403),
        ] {
            assert_eq!(
                call(router, token, request, body).await.status,
                status,
                "{token}: {request}"
            );
        }
    }
    assert_eq!(router.cluster.state_hash(), before);
}

#[tokio::test]
async fn subscription_is_made_once_when_its_answer_is_lost() {
    let fixture = Fixture::new().await;
    let (router, body) = (&fixture.router, json!({ "url": URL }));
    // The first two calls are queries.
    let fail_command = |fault| [Fault::Healthy, Fault::Healthy, fault].map(|fault| router.cluster.inject_fault(fault));
    // The cluster client retries, and the request has no key.
    fail_command(Fault::Retried);
    fixture.subscribe(MERIDIAN, body.clone()).await;
    assert_eq!(fixture.ids(MERIDIAN, "/v1/subscriptions").await.len(), 1);

    // The caller retries, after another event.
    fail_command(Fault::AnswerLost);
    let headers = [
        ("authorization", MERIDIAN),
        ("content-type", "application/json"),
        ("idempotency-key", "accounting"),
    ];
    let send = || router.request("POST", "/v1/subscriptions", &headers, body.to_string());
    assert_eq!(send().await.status, 504);
    assert_eq!(router.post("/v1/bookings", &key(1), &hold(1)).await.status, 201);
    let made = send().await;
    assert_eq!(
        (made.status.as_u16(), made.header("idempotency-replayed")),
        (201, "true")
    );
    assert_eq!(fixture.ids(MERIDIAN, "/v1/subscriptions").await.len(), 2);
    let stored = fake_relay::subscription(router, &id(&made.json())).await;
    let secret = router
        .state
        .contacts
        .keys()
        .unwrap()
        .open_secret(&stored.secrets.current);
    assert_eq!(made.json()["secret"], secret.unwrap());
    assert_eq!(stored.start_at(VenueNo(1)).next, 1);
}

#[tokio::test]
async fn secrets_survive_the_deletion_of_an_old_key_after_a_rekey() {
    let fixture = Fixture::new().await;
    let router = &fixture.router;
    let made = json!({ "url": URL, "notify": "it@museum.example" });
    let made = fixture.subscribe(MERIDIAN, made).await;
    let rotate = format!("POST /v1/subscriptions/{}/secret", id(&made));
    let rotated = call(router, MERIDIAN, &rotate, json!({})).await.json();
    // This one is stored at another venue, which is not moved.
    fixture.subscribe(ANOTHER, json!({ "url": URL })).await;
    let old_keys = std::fs::read_to_string(&fixture.keys).unwrap();
    rotunda_contacts::key_file::add_key(&fixture.keys, "2026-12-22").unwrap();
    router.state.contacts.reload();
    let rekey = async |venue: &str| {
        let request = format!("POST /v1/admin/venues/{venue}/contacts/rekey");
        call(router, ADMIN, &request, Value::Null).await.json()["subscriptions"].clone()
    };
    assert_eq!(
        rekey("lisbon-tides").await,
        json!({ "moved": 1, "current": 0, "unreadable": 0 })
    );
    assert_eq!(
        rekey("lisbon-tides").await,
        json!({ "moved": 0, "current": 1, "unreadable": 0 })
    );

    let new_key = std::fs::read_to_string(&fixture.keys).unwrap().replace(&old_keys, "");
    std::fs::write(&fixture.keys, new_key).unwrap();
    router.state.contacts.reload();
    let keys = router.state.contacts.keys().unwrap();
    let secrets = fake_relay::subscription(router, &id(&made)).await.secrets;
    let sealed = [secrets.current, secrets.previous.unwrap().0, secrets.notify.unwrap()];
    assert_eq!(
        json!(sealed.map(|sealed| keys.open_secret(&sealed))),
        json!([rotated["secret"], made["secret"], "it@museum.example"])
    );
    assert_eq!(
        rekey("porto-light").await,
        json!({ "moved": 0, "current": 0, "unreadable": 1 })
    );
}

#[tokio::test]
async fn settings_decide_which_subscriptions_a_router_accepts() {
    let fixture = Fixture::new().await;
    let body = json!({ "url": "http://127.0.0.1:9/hook" });
    let mut settings = Config {
        webhook_allow: vec!["127.0.0.0/8".parse().unwrap()],
        ..config()
    };
    let subscribe = async |router: &TestRouter| call(router, ADMIN, "POST /v1/subscriptions", body.clone()).await;
    assert_eq!(subscribe(&fixture.router).await.json()["errors"][0]["pointer"], "/url");
    let refused = subscribe(&fixture.router.second_router(&settings)).await;
    assert_eq!(refused.code(), "contacts_unavailable");
    assert!(
        refused.json()["detail"]
            .as_str()
            .unwrap()
            .contains("rotunda contacts new-key")
    );
    settings.contact_keys_file = Some(fixture.keys.clone());
    assert_eq!(subscribe(&fixture.router.second_router(&settings)).await.status, 201);
}

#[tokio::test]
async fn filtered_pages_of_several_venues_skip_and_repeat_nothing() {
    let fixture = Fixture::new().await;
    let router = &fixture.router;
    // Each venue has holds, and between them releases, which the reader does not want.
    let mut wanted = Vec::new();
    for (n, venue) in (0..).zip([
        "lisbon-azulejo",
        "lisbon-tides",
        "lisbon-tides",
        "lisbon-azulejo",
        "lisbon-tides",
    ]) {
        router.cluster.advance(1);
        let body = hold(1).replace("lisbon-tides", venue).replace("01T10", "02T14");
        let held = router.post("/v1/bookings", &key(n), &body).await.json();
        let release = format!("/v1/bookings/{}/release", id(&held));
        assert_eq!(router.post(&release, &key(n), "{}").await.status, 200);
        wanted.push(held["reference"].clone());
    }
    for limit in 1..=6 {
        let (mut found, mut cursor) = (Vec::new(), "e1".to_owned());
        let get = async |parameters: String| {
            let request = format!("GET /v1/events?{parameters}");
            call(router, ADMIN, &request, Value::Null).await.json()
        };
        for _ in 0..wanted.len() {
            let page = get(format!("types=booking.held&limit={limit}&after={cursor}")).await;
            found.extend(
                page["data"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|event| event["booking"].clone()),
            );
            cursor = page["next_cursor"].as_str().unwrap().to_owned();
            assert_eq!(page["has_more"], found.len() < wanted.len(), "limit {limit}");
        }
        assert_eq!(found, wanted, "limit {limit}");
        assert_eq!(get(format!("types=all&after={cursor}")).await["data"], json!([]));
    }
}

#[tokio::test]
async fn built_in_template_can_be_stored_as_it_is() {
    let fixture = Fixture::new().await;
    let path = "/v1/venues/lisbon-tides/mail-templates/reminder/pt";
    let request = format!("GET {path}?built_in=true");
    let built_in = call(&fixture.router, MERIDIAN, &request, Value::Null).await.json();
    let parts = json!({ "subject": built_in["subject"], "text": built_in["text"], "html": built_in["html"] });
    let stored = call(&fixture.router, MERIDIAN, &format!("PUT {path}"), parts).await;
    assert_eq!(stored.status, 200, "{:?}", stored.body);
    let request = "POST /v1/venues/lisbon-tides/mail-preview";
    let preview = call(&fixture.router, MERIDIAN, request, json!({ "kind": "reminder" })).await;
    assert_eq!(preview.header("content-type"), "application/json");
    assert!(preview.json()["html"].as_str().unwrap().contains("</html>"));
}
