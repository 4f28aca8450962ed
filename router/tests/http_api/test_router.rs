//! A router in front of the fake cluster, with a scripted payment provider, and a client that calls it without a
//! socket.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::ConnectInfo;
use bytes::Bytes;
use http::{HeaderMap, Request, StatusCode};
use http_body_util::BodyExt;
use rotunda_booking::claim::Claim;
use rotunda_booking::ticket_key::public_key;
use rotunda_booking::time::Timestamp;
use rotunda_front::app::App;
use rotunda_front::auth::{RoleName, TokenSetting};
use rotunda_front::claim_keys::{ClaimKeySetting, PublicKey};
use rotunda_front::duration::DurationSetting;
use rotunda_front::state::RouterState;
use rotunda_payments::Provider;
use rotunda_protocol::version::RULES_V4;
use rotunda_router::api;
use rotunda_router::config::Config;
use tower::ServiceExt;

use crate::fake_cluster::{CountingRandom, FakeCluster};
use crate::scripted_provider::{PROVIDER, ScriptedProvider};

/// The test catalogue.
pub(crate) const NETWORK: &str = include_str!("../../../deploy/config/meridian.yaml");
/// The admin token, which has the role `operator`.
pub(crate) const ADMIN: &str = "Bearer open-sesame";
/// A token with the role `manager` for all venues.
pub(crate) const MANAGER: &str = "Bearer boss-secret";

/// The private key that signs claims of membership.
const MEMBERS: [u8; 32] = [7; 32];

/// The settings of most tests: an admin token, two further tokens, and limits that no test reaches by accident.
pub(crate) fn config() -> Config {
    Config {
        admin_token: vec!["open-sesame".to_owned()],
        token: vec![
            TokenSetting {
                name: "shop".to_owned(),
                secret: Some("shop-secret".to_owned()),
                sha256: None,
                admin: false,
                role: None,
                network: None,
                venues: Vec::new(),
            },
            TokenSetting {
                name: "boss".to_owned(),
                secret: Some("boss-secret".to_owned()),
                sha256: None,
                admin: false,
                role: Some(RoleName::Manager),
                network: None,
                venues: Vec::new(),
            },
        ],
        claim_key: vec![ClaimKeySetting {
            name: "members".to_owned(),
            public: PublicKey(public_key(&MEMBERS)),
        }],
        request_deadline: DurationSetting(Duration::from_secs(5)),
        ..Config::default()
    }
}

pub(crate) struct TestRouter {
    pub(crate) cluster: Arc<FakeCluster>,
    pub(crate) provider: Arc<ScriptedProvider>,
    pub(crate) state: Arc<RouterState>,
    pub(crate) app: App,
}

/// A complete response.
#[derive(Clone, Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Answer {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {:?}", self.body))
    }

    pub(crate) fn code(&self) -> String {
        self.json()["code"].as_str().unwrap_or_default().to_owned()
    }
}

impl TestRouter {
    /// A router whose cluster has no venues.
    pub(crate) fn empty(config: Config) -> Self {
        Self::of_cluster(FakeCluster::empty(), Arc::default(), &config)
    }

    /// Another router of the same cluster.
    pub(crate) fn second_router(&self, config: &Config) -> Self {
        Self::of_cluster(self.cluster.clone(), self.provider.clone(), config)
    }

    fn of_cluster(cluster: Arc<FakeCluster>, provider: Arc<ScriptedProvider>, config: &Config) -> Self {
        let providers = BTreeMap::from([(PROVIDER.to_owned(), provider.clone() as Arc<dyn Provider>)]);
        let random = Arc::new(CountingRandom::default());
        let app = api::app(config, cluster.clone(), random, providers).unwrap();
        let state = app.state().clone();
        Self {
            cluster,
            provider,
            state,
            app,
        }
    }

    /// A router whose cluster has the catalogue of the Meridian network, and an old version that does not support
    /// orders.
    pub(crate) async fn with_catalogue(config: Config) -> Self {
        Self::empty(config).import_catalogue().await
    }

    /// A router whose cluster has the catalogue of the Meridian network, and a version that supports orders.
    pub(crate) async fn with_orders(config: Config) -> Self {
        let router = Self::empty(config);
        router.cluster.raise_version(RULES_V4);
        router.import_catalogue().await
    }

    /// Like [`TestRouter::with_orders`], with a key for buyers' e-mail addresses.
    pub(crate) async fn with_contact_keys() -> Self {
        // The router reads the file when it starts.
        let folder = tempfile::tempdir().unwrap();
        let keys = folder.path().join("contact-keys");
        rotunda_contacts::key_file::add_key(&keys, "2026-11-22").unwrap();
        let settings = Config {
            contact_keys_file: Some(keys),
            ..config()
        };
        Self::with_orders(settings).await
    }

    async fn import_catalogue(self) -> Self {
        let router = self;
        let answer = router
            .put("/v1/admin/network", &[("authorization", ADMIN)], NETWORK.to_owned())
            .await;
        assert_eq!(answer.status, 200, "{}", String::from_utf8_lossy(&answer.body));
        router
    }

    pub(crate) async fn send(&self, request: Request<Body>) -> Answer {
        self.send_from("127.0.0.1:40000", request).await
    }

    pub(crate) async fn send_from(&self, peer: &str, mut request: Request<Body>) -> Answer {
        request
            .extensions_mut()
            .insert(ConnectInfo(peer.parse::<SocketAddr>().unwrap()));
        let response = self.app.clone().oneshot(request).await.unwrap();
        let (parts, body) = response.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        Answer {
            status: parts.status,
            headers: parts.headers,
            body,
        }
    }

    pub(crate) async fn request(&self, method: &str, path: &str, headers: &[(&str, &str)], body: String) -> Answer {
        self.send(request(method, path, headers, body)).await
    }

    pub(crate) async fn get(&self, path: &str) -> Answer {
        self.request("GET", path, &[], String::new()).await
    }

    pub(crate) async fn post(&self, path: &str, key: &str, body: &str) -> Answer {
        let headers = [("idempotency-key", key), ("content-type", "application/json")];
        self.request("POST", path, &headers, body.to_owned()).await
    }

    pub(crate) async fn put(&self, path: &str, headers: &[(&str, &str)], body: String) -> Answer {
        self.request("PUT", path, headers, body).await
    }
}

pub(crate) fn request(method: &str, path: &str, headers: &[(&str, &str)], body: String) -> Request<Body> {
    let mut request = Request::builder().method(method).uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    request
        .body(if body.is_empty() {
            Body::empty()
        } else {
            Body::from(body)
        })
        .unwrap()
}

/// The body of a hold for `quantity` adults.
pub(crate) fn hold(quantity: u32) -> String {
    format!(
        r#"{{"venue":"lisbon-tides","lines":[{{"slot":"general@2026-12-01T10:00+00:00","unit":"adult","quantity":{quantity}}}]}}"#
    )
}

/// A claim of membership that expires at `until`.
pub(crate) fn claim(until: &str) -> String {
    let claim = Claim {
        until: Timestamp::parse_rfc3339(until).unwrap(),
        kind: "membership".to_owned(),
        holder: "4711".to_owned(),
    };
    claim.sign(&MEMBERS)
}

/// The idempotency key number `n`: a UUID, as clients create it.
pub(crate) fn key(n: u32) -> String {
    format!("0b6b0c1e-1111-4222-8333-{n:012}")
}
