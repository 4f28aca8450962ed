//! Invalid requests to a real router: each response names the error and a remedy, and the replicated log shows that
//! nothing changed.

use jiff::Timestamp;
use reqwest::Method;
use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::{Builder, Cluster, http};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_history::answers::Answer;
use rotunda_history::{CommandKind, Record, Recorder};
use serde_json::{Value, json};

use crate::day;

const HOUSE: &str = include_str!("invalid_input.yaml");

/// The catalogue of a small museum in a time zone where it is about noon, so that some of today's slots have begun and
/// none is near midnight.
fn house() -> String {
    let hour: i64 = Timestamp::now().strftime("%H").to_string().parse().unwrap();
    // `Etc/GMT-3` is three hours ahead of UTC.
    let ahead = 13 - hour;
    let zone = if ahead >= 0 {
        format!("Etc/GMT-{ahead}")
    } else {
        format!("Etc/GMT+{}", -ahead)
    };
    HOUSE.replace("ZONE", &zone)
}

/// A cluster with an HTTP client that records all responses for the audit.
pub(crate) struct RecordedApi {
    pub(crate) cluster: Cluster,
    pub(crate) visitor: Visitor,
    pub(crate) recorder: Recorder,
}

impl RecordedApi {
    pub(crate) async fn start(cluster: Builder) -> Self {
        let cluster = cluster.shards(2).start().await;
        cluster.import(&house()).await;
        let visitor = Visitor::new(&cluster.http_url());
        RecordedApi {
            cluster,
            visitor,
            recorder: Recorder::default(),
        }
    }

    /// Slots of a product on the days `from..=to`, in order.
    async fn slots(&self, product: &str, from: i64, to: i64) -> Vec<Value> {
        let path = format!(
            "/v1/venues/house/availability?product={product}&from={}&to={}",
            day(from),
            day(to)
        );
        let answer = self.visitor.send(&Request::get(path)).await.unwrap();
        assert!(answer.is_success(), "{answer:?}");
        answer.json()["slots"].as_array().unwrap().clone()
    }

    /// A slot of a product two days from now.
    pub(crate) async fn slot(&self, product: &str) -> String {
        self.slots(product, 2, 2).await[3]["id"].as_str().unwrap().to_owned()
    }

    /// Sends a request that the booking rules decide, and records the response for the audit.
    pub(crate) async fn send_recorded(&self, command_kind: CommandKind, request: &Request) -> Answer {
        let settled = self.visitor.send_until_answered(request).await;
        let answer = settled.answer().expect("an answer").clone();
        let key = request.key.clone().unwrap();
        let booking = request.booking();
        self.recorder.write(|history| {
            history.records.push(Record {
                client: "visitor".to_owned(),
                command_kind,
                key,
                venue: "house".to_owned(),
                booking,
                request: request.body.clone(),
                settled,
            });
        });
        answer
    }

    pub(crate) async fn hold_one(&self, slot: &str) -> String {
        let answer = self
            .send_recorded(CommandKind::Hold, &hold(&[(slot, "adult", 1)]))
            .await;
        assert_eq!(answer.status, 201, "{answer:?}");
        answer.json()["id"].as_str().unwrap().to_owned()
    }
}

fn hold(lines: &[(&str, &str, i64)]) -> Request {
    let lines: Vec<Value> = lines
        .iter()
        .map(|(slot, unit, quantity)| json!({ "slot": slot, "unit": unit, "quantity": quantity }))
        .collect();
    Request::post(
        "/v1/bookings",
        Some(json!({ "venue": "house", "lines": lines, "channel": "web" })),
    )
}

pub(crate) fn operation_on(booking: &str, operation: &str) -> Request {
    Request::post(format!("/v1/bookings/{booking}/{operation}"), None)
}

/// Checks that the response is a complete problem document with this status and code.
#[track_caller]
pub(crate) fn assert_problem(answer: &Answer, status: u16, code: &str) {
    let body = answer.json();
    assert_eq!((answer.status, answer.code().as_str()), (status, code), "{body:#}");
    for field in ["type", "title", "detail", "instance", "trace_id"] {
        assert!(
            body[field].as_str().is_some_and(|text| !text.is_empty()),
            "no {field} in {body:#}"
        );
    }
    assert_eq!(body["status"], status, "{body:#}");
    assert!(body["retryable"].is_boolean(), "{body:#}");
}

#[track_caller]
fn assert_pointer(answer: &Answer, pointer: &str) {
    let body = answer.json();
    let pointers: Vec<&str> = body["errors"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|error| error["pointer"].as_str())
        .collect();
    assert!(
        pointers.contains(&pointer),
        "{pointer} is not among {pointers:?}: {body:#}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_invalid_request_is_refused_and_changes_nothing() {
    let mut api = RecordedApi::start(Cluster::builder()).await;
    let slot = api.slot("general").await;
    check_router_refusals(&api, &slot).await;
    check_rule_refusals(&api, &slot).await;
    check_idempotency_keys(&api, &slot).await;
    check_second_confirmation(&api, &slot).await;

    let history = api.recorder.history();
    let audit = Audit::run(&mut api.cluster, &history).await;
    audit.assert_sound();
}

async fn check_router_refusals(api: &RecordedApi, slot: &str) {
    let raw = |body: String| {
        http()
            .post(format!("{}/v1/bookings", api.cluster.http_url()))
            .header("content-type", "application/json")
            .header("idempotency-key", unique_key())
            .body(body)
    };
    let answer = send_raw(raw("{ \"venue\": \"house\", ".to_owned())).await;
    assert_problem(&answer, 400, "malformed_json");

    let answer = send_raw(raw("x".repeat(10 << 20))).await;
    assert_problem(&answer, 413, "body_too_large");

    // Nested deeper than a recursive parser could handle.
    let answer = send_raw(raw("[".repeat(200_000))).await;
    assert_problem(&answer, 422, "invalid_body");

    let mut wrong_type = hold(&[(slot, "adult", 1)]);
    wrong_type.body.as_mut().unwrap()["lines"][0]["quantity"] = json!("two");
    let answer = api.visitor.send(&wrong_type).await.unwrap();
    assert_problem(&answer, 422, "invalid_body");
    assert_pointer(&answer, "/lines/0/quantity");

    let mut unknown_field = hold(&[(slot, "adult", 1)]);
    unknown_field.body.as_mut().unwrap()["lines"][0]["quanttiy"] = json!(2);
    let answer = api.visitor.send(&unknown_field).await.unwrap();
    assert_problem(&answer, 422, "invalid_body");
    assert_pointer(&answer, "/lines/0/quanttiy");

    let mut unknown_venue = hold(&[(slot, "adult", 1)]);
    unknown_venue.body.as_mut().unwrap()["venue"] = json!("louvre");
    let answer = api.visitor.send(&unknown_venue).await.unwrap();
    assert_problem(&answer, 404, "unknown_venue");
    assert_pointer(&answer, "/venue");

    let answer = api.visitor.send(&Request::get("/v1/bookings/not-an-id")).await.unwrap();
    assert_problem(&answer, 404, "unknown_booking");
}

async fn check_rule_refusals(api: &RecordedApi, slot: &str) {
    let past = api.slots("general", -1, 0).await;
    let mut begun = past
        .iter()
        .filter(|slot| slot["starts_at"].as_str().unwrap().parse::<Timestamp>().unwrap() < Timestamp::now());
    let begun = begun.next_back().expect("a slot of today that has begun")["id"]
        .as_str()
        .unwrap();
    let answer = api
        .send_recorded(CommandKind::Hold, &hold(&[(begun, "adult", 1)]))
        .await;
    assert_problem(&answer, 409, "slot_in_past");
    assert_pointer(&answer, "/lines/0/slot");

    let later = api.slot("later").await;
    let answer = api
        .send_recorded(CommandKind::Hold, &hold(&[(&later, "adult", 1)]))
        .await;
    assert_problem(&answer, 409, "not_on_sale");

    for quantity in [0, 9] {
        let answer = api
            .send_recorded(CommandKind::Hold, &hold(&[(slot, "adult", quantity)]))
            .await;
        assert_problem(&answer, 422, "quantity_out_of_range");
        assert_pointer(&answer, "/lines/0/quantity");
    }
    let answer = api.send_recorded(CommandKind::Hold, &hold(&[(slot, "child", 1)])).await;
    assert_problem(&answer, 422, "not_accompanied");

    let answer = api
        .send_recorded(CommandKind::Hold, &hold(&[(slot, "pensioner", 1)]))
        .await;
    assert_problem(&answer, 404, "unknown_unit");

    let answer = api
        .send_recorded(
            CommandKind::Hold,
            &hold(&[("general@2020-01-15T10:00+00:00", "adult", 1)]),
        )
        .await;
    assert_problem(&answer, 404, "unknown_slot");

    let answer = api.send_recorded(CommandKind::Hold, &hold(&[(slot, "adult", 6)])).await;
    assert_problem(&answer, 409, "sold_out");
    assert_eq!(
        answer.json()["errors"][0]["left"],
        5,
        "the response must contain the vacancies: {:#}",
        answer.json()
    );
}

async fn check_idempotency_keys(api: &RecordedApi, slot: &str) {
    let without = Request {
        key: None,
        ..hold(&[(slot, "adult", 1)])
    };
    let answer = api.visitor.send(&without).await.unwrap();
    assert_problem(&answer, 400, "idempotency_key_required");

    let guessable = Request {
        key: Some("1".to_owned()),
        ..hold(&[(slot, "adult", 1)])
    };
    let answer = api.visitor.send(&guessable).await.unwrap();
    assert_problem(&answer, 400, "idempotency_key_invalid");

    let first = hold(&[(slot, "adult", 1)]);
    let held = api.send_recorded(CommandKind::Hold, &first).await;
    assert_eq!(held.status, 201, "{held:?}");
    let other_body = Request {
        key: first.key.clone(),
        ..hold(&[(slot, "adult", 2)])
    };
    let answer = api.visitor.send(&other_body).await.unwrap();
    assert_problem(&answer, 422, "idempotency_key_reused");
    let again = api.visitor.reconnected().send(&first).await.unwrap();
    assert_eq!(
        (again.status, &again.body, again.replayed),
        (201, &held.body, true),
        "a retry must get the same response"
    );
    let id = held.json()["id"].as_str().unwrap().to_owned();
    let released = api
        .send_recorded(CommandKind::Release, &operation_on(&id, "release"))
        .await;
    assert_eq!(released.json()["status"], "released", "{released:?}");
}

async fn check_second_confirmation(api: &RecordedApi, slot: &str) {
    let id = api.hold_one(slot).await;
    let confirmed = api
        .send_recorded(CommandKind::Confirm, &operation_on(&id, "confirm"))
        .await;
    assert_eq!(
        confirmed.json()["tickets"].as_array().map(Vec::len),
        Some(1),
        "{confirmed:?}"
    );
    let answer = api
        .send_recorded(CommandKind::Confirm, &operation_on(&id, "confirm"))
        .await;
    assert_problem(&answer, 409, "already_confirmed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_error_in_a_catalogue_is_listed_and_changes_nothing() {
    let cluster = Cluster::builder().nodes(1).shards(2).start().await;
    let good = house();
    cluster.import(&good).await;
    let url = format!("{}/v1/admin/network", cluster.http_url());
    let put = |body: String| {
        http()
            .request(Method::PUT, &url)
            .header("content-type", "application/yaml")
            .body(body)
    };
    let before = venue(&cluster).await;

    for (from, to, pointer) in [
        ("price: 1000", "price: -1", "/venues/0/products/0/units/0/price"),
        (
            "city: Town\n    time_zone: Etc/",
            "city: Town\n    time_zone: Nowhere/",
            "/venues/0/time_zone",
        ),
        (
            "from: \"08:00\", to: \"18:00\" }",
            "from: \"08:00\", to: \"18:00\" }\n      - { days: [mon], from: \"17:00\", to: \"20:00\" }",
            "/venues/0/opening/1",
        ),
        ("currency: EUR", "currency: XYZ", "/venues/0/currency"),
        (
            "accompanied_by: [adult]",
            "accompanied_by: [nanny]",
            "/venues/0/products/0/units/1/accompanied_by/0",
        ),
    ] {
        let broken = good.replacen(from, to, 1);
        assert_ne!(broken, good, "{from} is in the file");
        let answer = send_raw(put(broken).bearer_auth(cluster.token())).await;
        assert_problem(&answer, 422, "invalid_catalogue");
        assert_pointer(&answer, pointer);
    }
    let answer = send_raw(put("venues: [".to_owned()).bearer_auth(cluster.token())).await;
    assert_problem(&answer, 400, "malformed_yaml");
    let answer = send_raw(put(good.clone())).await;
    assert_problem(&answer, 401, "unauthorized");

    assert_eq!(venue(&cluster).await, before);
}

async fn venue(cluster: &Cluster) -> Value {
    http()
        .get(format!("{}/v1/venues/house", cluster.http_url()))
        .send()
        .await
        .unwrap()
        .json()
        .await
        .unwrap()
}

async fn send_raw(request: reqwest::RequestBuilder) -> Answer {
    let response = request.send().await.expect("an answer, not a reset");
    Answer {
        status: response.status().as_u16(),
        commit: None,
        replayed: false,
        body: response.bytes().await.unwrap(),
    }
}

/// A unique idempotency key.
fn unique_key() -> String {
    format!("{}-{}", Timestamp::now().as_nanosecond(), std::process::id())
}
