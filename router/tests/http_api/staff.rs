//! Tests of the routes for counter and manager that golden scripts cannot express: the round trip of catalogues,
//! concurrent edits, the stream of today, and what a manager may grant and revoke.

use axum::body::{Body, BodyDataStream};
use futures::StreamExt;
use futures::future::join_all;
use rotunda_booking::command::Role;
use rotunda_front::access::MATRIX;
use serde_json::{Value, json};
use tower::ServiceExt;

use crate::fake_cluster::Fault;
use crate::sessions;
use crate::test_router::{ADMIN, Answer, MANAGER, NETWORK, TestRouter, config, hold, key, request};

const CATALOGUE: &str = "/v1/admin/venues/lisbon-tides/catalogue";
const STAFF: &str = "/v1/admin/venues/lisbon-tides/staff";

/// A venue with the settings that the Meridian network does not use, and texts that YAML could misread.
const UNUSUAL: &str = r##"
network: { id: unusual, name: "No: 1" }
venues:
  - id: "2027"
    name: "null"
    language: "no"
    description: "# one\n\n  two: - 'three'"
    translations: { de: { city: "Oslo" }, fr: { description: "~" } }
    city: "010"
    time_zone: Asia/Kathmandu
    currency: KWD
    tax_basis_points: 0
    building_capacity: 5
    exits_scanned: false
    void_minutes: 0
    payment: required
    checkout_minutes: 7
    theme: { colour: "#000", picture: "https://example.org/a.png?b=1&c=2" }
    links: { terms: "https://example.org/terms" }
    seller: { name: N, address: "A\nB", tax_id: "0012", register: R, email: a@example.org, footer: F, tax_note: T,
              certified_till: true, accounts: { sales: "0440" } }
    opening: [{ days: [sun], from: "22:00", to: "02:00" }, { days: [wed], from: "00:00", to: "24:00" }]
    goods:
      - { id: card, kind: gift_card, name: Card, price: 5, valid_months: 3, online: false, max_quantity: 2 }
      - { id: gift, kind: donation, name: Gift, tax_basis_points: 100, min_amount: 2, max_amount: 9, suggested: [3] }
    products:
      - { id: night, name: Night, kind: guided, slot_minutes: 60, visit_minutes: 30, capacity_per_slot: 5, min_to_run: 2,
          cutoff_minutes: 5, guides: 1, on_sale: "2026-12-01T10:00:30", book_ahead_days: 9, early_entry_minutes: 0,
          tax_basis_points: 700, min_units_per_booking: 2, re_entry: true,
          price_rules: [{ from: "23:00", to: "01:00", first_day: "2027-01-01", last_day: "2027-02-01", max_days_ahead: 0, basis_points: 1 }],
          units: [{ id: "on", type: OTHER, price: 5, min_price: 0, max_price: 5, pax: 2, id_required: true }] }
"##;

async fn call(router: &TestRouter, method: &str, path: &str, headers: &[(&str, &str)], body: Value) -> Answer {
    let headers = [headers, &[("content-type", "application/json")]].concat();
    let body = if body.is_null() {
        String::new()
    } else {
        body.to_string()
    };
    router.request(method, path, &headers, body).await
}

async fn by(router: &TestRouter, token: &str, method: &str, path: &str, body: Value) -> Answer {
    call(router, method, path, &[("authorization", token)], body).await
}

async fn catalogue(router: &TestRouter) -> Answer {
    by(router, MANAGER, "GET", CATALOGUE, Value::Null).await
}

/// The `Authorization` header of a token that was just issued.
fn bearer(issued: &Answer) -> String {
    assert_eq!(issued.status, 201, "{:?}", issued.body);
    format!("Bearer {}", issued.json()["secret"].as_str().unwrap())
}

#[tokio::test]
async fn exported_network_imports_without_a_change() {
    let router = TestRouter::with_orders(config()).await;
    let import = async |file: String| {
        let answer = router.put("/v1/admin/network", &[("authorization", ADMIN)], file).await;
        assert_eq!(answer.status, 200, "{:?}", answer.body);
        answer.json()
    };
    for (network, file) in [("meridian", NETWORK), ("unusual", UNUSUAL)] {
        let revisions = |imported: Value| -> Vec<Value> {
            let venues = imported["venues"].as_array().unwrap().iter();
            venues.map(|venue| json!([venue["id"], venue["revision"]])).collect()
        };
        let original = revisions(import(file.to_owned()).await);
        for format in ["json", "yaml"] {
            let path = format!("/v1/admin/network?network={network}&format={format}");
            let exported = by(&router, ADMIN, "GET", &path, Value::Null).await;
            let exported = String::from_utf8(exported.body.to_vec()).unwrap();
            assert_eq!(revisions(import(exported).await), original, "{network} as {format}");
        }
    }
}

/// The revision covers the whole definition, with its bundles and the defaults of the network.
#[tokio::test]
async fn undoing_an_edit_restores_the_revision_of_every_venue() {
    let router = TestRouter::with_orders(config()).await;
    let venues = router.get("/v1/venues").await.json();
    let venues = venues["data"].as_array().unwrap();
    assert!(venues.len() >= 10);
    for venue in venues {
        let path = format!("/v1/admin/venues/{}/catalogue", venue["id"].as_str().unwrap());
        let original = by(&router, MANAGER, "GET", &path, Value::Null).await;
        let edited = by(&router, MANAGER, "PATCH", &path, json!({ "name": "Other" })).await;
        assert_eq!(edited.json()["changed"], true, "{path}: {:?}", edited.body);
        assert_ne!(edited.header("etag"), original.header("etag"));
        let undone = by(&router, MANAGER, "PATCH", &path, original.json()).await;
        assert_eq!(
            undone.header("etag"),
            original.header("etag"),
            "{path}: {:?}",
            undone.body
        );
    }
}

/// Sends two edits so that both have read the catalogue before either writes. Returns their statuses, sorted.
async fn race(router: &TestRouter, headers: &[(&str, &str)]) -> Vec<u16> {
    // The permits are fair, so with a single one the requests take turns at each call to the cluster.
    let permits = &router.cluster.permits;
    permits.forget_permits(usize::MAX);
    let edits = [json!({ "name": "First" }), json!({ "city": "Second" })];
    let edits = join_all(edits.map(|edit| call(router, "PATCH", CATALOGUE, headers, edit)));
    let (answers, ()) = futures::join!(edits, async { permits.add_permits(1) });
    let mut statuses: Vec<u16> = answers.iter().map(|answer| answer.status.as_u16()).collect();
    statuses.sort_unstable();
    let audit = "/v1/venues/lisbon-tides/audit";
    let audit = by(router, MANAGER, "GET", audit, Value::Null).await.json();
    let lines = audit["data"].as_array().unwrap().iter();
    let refused = lines.filter(|line| line["refused"] == "catalogue_changed");
    assert_eq!(refused.count(), 1, "the shard refused one of the edits");
    statuses
}

#[tokio::test]
async fn one_of_two_concurrent_edits_of_a_revision_wins() {
    let router = TestRouter::with_orders(config()).await;
    let read = catalogue(&router).await;
    let headers = [("authorization", MANAGER), ("if-match", read.header("etag"))];
    assert_eq!(race(&router, &headers).await, [200, 412]);
    let after = catalogue(&router).await.json();
    assert_ne!(after["name"] == "First", after["city"] == "Second");
}

#[tokio::test]
async fn concurrent_edits_without_if_match_are_both_kept() {
    let router = TestRouter::with_orders(config()).await;
    assert_eq!(race(&router, &[("authorization", MANAGER)]).await, [200, 200]);
    let after = catalogue(&router).await.json();
    assert_eq!((&after["name"], &after["city"]), (&json!("First"), &json!("Second")));
}

#[tokio::test]
async fn retry_of_an_edit_is_no_conflict_and_undoes_no_later_edit() {
    let router = TestRouter::with_orders(config()).await;
    let (read, key) = (catalogue(&router).await, key(1));
    let headers = [
        ("authorization", MANAGER),
        ("if-match", read.header("etag")),
        ("idempotency-key", &key),
    ];
    let rename =
        async |headers: &[(&str, &str)]| call(&router, "PATCH", CATALOGUE, headers, json!({ "name": "Mine" })).await;
    router.cluster.inject_fault(Fault::Healthy);
    router.cluster.inject_fault(Fault::AnswerLost);
    assert_eq!(rename(&headers).await.code(), "outcome_unknown");
    assert_eq!(rename(&headers[..2]).await.status, 200);
    by(&router, ADMIN, "PATCH", CATALOGUE, json!({ "name": "Later" })).await;
    assert_eq!(rename(&headers[..2]).await.status, 412);
    let replayed = rename(&headers).await;
    assert_eq!(
        (replayed.status.as_u16(), replayed.header("idempotency-replayed")),
        (200, "true")
    );
    assert_eq!(catalogue(&router).await.json()["name"], "Later");
}

async fn open_today(router: &TestRouter, token: &str) -> Result<BodyDataStream, u16> {
    let path = "/v1/venues/lisbon-tides/today/stream";
    let request = request("GET", path, &[("authorization", token)], String::new());
    let response = router.app.clone().oneshot(request).await.unwrap();
    match response.status().as_u16() {
        200 => Ok(Body::into_data_stream(response.into_body())),
        status => Err(status),
    }
}

/// The name and the data of the next event, or the text of a comment.
async fn next_event(stream: &mut BodyDataStream) -> (String, Value) {
    let text = String::from_utf8(stream.next().await.unwrap().unwrap().to_vec()).unwrap();
    match text.split_once("\ndata: ") {
        Some((name, data)) => (name.replace("event: ", ""), serde_json::from_str(data).unwrap()),
        None => (text.trim().to_owned(), Value::Null),
    }
}

#[tokio::test(start_paused = true)]
async fn today_streams_each_change_until_the_token_is_revoked() {
    let router = TestRouter::with_orders(config()).await;
    let token = bearer(
        &by(
            &router,
            ADMIN,
            "POST",
            STAFF,
            json!({ "name": "ana", "role": "manager" }),
        )
        .await,
    );
    let mut stream = open_today(&router, &token).await.unwrap();
    let (name, today) = next_event(&mut stream).await;
    assert_eq!((name.as_str(), &today["sales"]["tickets"]), ("today", &json!(0)));
    assert_eq!(next_event(&mut stream).await.0, ": still here");
    for sold in 1..=2 {
        let held = router.post("/v1/bookings", &key(sold), &hold(1)).await.json();
        let confirm = format!("/v1/bookings/{}/confirm", held["id"].as_str().unwrap());
        assert_eq!(router.post(&confirm, &key(10 + sold), "{}").await.status, 200);
        assert_eq!(next_event(&mut stream).await.1["sales"]["tickets"], sold);
    }
    // The sums begin again on another day, and a week later this day is the comparison.
    router.cluster.advance(7 * 24 * 60 + 1);
    let (_, today) = next_event(&mut stream).await;
    assert_eq!(
        (&today["sales"]["tickets"], &today["week_before"]["amount"]),
        (&json!(0), &json!(2800))
    );
    by(&router, ADMIN, "DELETE", &format!("{STAFF}/ana"), Value::Null).await;
    let (name, data) = next_event(&mut stream).await;
    assert_eq!((name.as_str(), &data["reason"]), ("closed", &json!("unauthorized")));
    assert!(stream.next().await.is_none());
    assert_eq!(router.state.live.streams.now(), 0);
}

#[tokio::test]
async fn streams_of_today_count_towards_the_callers_limit() {
    let mut settings = config();
    settings.live_streams_per_caller = 1;
    let router = TestRouter::with_orders(settings).await;
    let first = open_today(&router, MANAGER).await.unwrap();
    assert_eq!(open_today(&router, MANAGER).await.err(), Some(429));
    drop(first);
    assert!(open_today(&router, MANAGER).await.is_ok());
}

#[test]
fn roles_that_a_manager_grants_may_do_no_more_than_a_manager() {
    for rule in MATRIX {
        let granted = [Role::Gate, Role::Kiosk, Role::Counter];
        assert!(
            rule.may(Role::Manager) || !granted.iter().any(|role| rule.may(*role)),
            "{}",
            rule.name
        );
    }
}

#[tokio::test]
async fn manager_revokes_only_tokens_that_reach_no_further() {
    let router = TestRouter::with_orders(config()).await;
    let (here, both) = (json!(["lisbon-tides"]), json!(["lisbon-tides", "tokyo-paper"]));
    let issue = async |name: &str, role: &str, venues: &Value| {
        let grant = json!({ "name": name, "role": role, "venues": venues, "network": "meridian" });
        bearer(&by(&router, ADMIN, "POST", "/v1/admin/tokens", grant).await)
    };
    let ana = issue("ana", "manager", &here).await;
    for (name, role, venues, status) in [
        ("colleague", "manager", &here, 200),
        ("till", "counter", &here, 200),
        ("two-museums", "counter", &both, 403),
        ("operator", "operator", &here, 403),
        ("reseller", "reseller", &here, 403),
        ("whole-network", "gate", &json!([]), 404),
        ("elsewhere", "gate", &json!(["tokyo-paper"]), 404),
    ] {
        let token = issue(name, role, venues).await;
        let list = by(&router, &ana, "GET", STAFF, Value::Null).await.json();
        let listed = list["staff"]
            .as_array()
            .unwrap()
            .iter()
            .find(|member| member["name"] == name);
        let revocable = listed.map(|member| member["revocable"] == true);
        assert_eq!(revocable, (status != 404).then_some(status == 200), "{name}");
        let revoked = by(&router, &ana, "DELETE", &format!("{STAFF}/{name}"), Value::Null).await;
        assert_eq!(revoked.status, status, "{name}");
        let used = by(&router, &token, "GET", "/v1/venues", Value::Null).await;
        assert_eq!(used.status, if status == 200 { 401 } else { 200 }, "{name}");
    }
    assert_eq!(
        by(&router, &ana, "DELETE", &format!("{STAFF}/ana"), Value::Null)
            .await
            .status,
        403
    );
    // A manager of all venues, too, issues tokens for one venue only.
    let new = bearer(
        &by(
            &router,
            MANAGER,
            "POST",
            STAFF,
            json!({ "name": "new", "role": "manager" }),
        )
        .await,
    );
    let elsewhere = by(&router, &new, "GET", "/v1/admin/venues/tokyo-paper/staff", Value::Null).await;
    assert_eq!(elsewhere.status, 403);
}

#[tokio::test]
async fn manager_who_signed_in_with_a_link_cannot_prolong_the_role() {
    let router = TestRouter::with_orders(config()).await;
    let links = "/v1/admin/venues/lisbon-tides/sign-in-links";
    let invitation = |role: &str| json!({ "name": "Phone", "role": role });
    let link = by(&router, MANAGER, "POST", links, invitation("manager")).await.json();
    let session = call(&router, "POST", "/v1/session", &[], json!({ "code": link["code"] })).await;
    let cookie = session.header("set-cookie").split(';').next().unwrap();
    let headers = sessions::staff(cookie);
    let status = async |method, path, body| call(&router, method, path, &headers, body).await.status;
    assert_eq!(status("GET", CATALOGUE, Value::Null).await, 200);
    assert_eq!(status("POST", links, invitation("gate")).await, 201);
    assert_eq!(status("POST", links, invitation("manager")).await, 403);
    assert_eq!(
        status("POST", STAFF, json!({ "name": "mine", "role": "counter" })).await,
        403
    );
    let revoke = format!("{STAFF}/{}", link["token"].as_str().unwrap());
    assert_eq!(by(&router, MANAGER, "DELETE", &revoke, Value::Null).await.status, 200);
    assert_eq!(status("GET", CATALOGUE, Value::Null).await, 401);
}

/// Issues a token for a manager of one venue.
async fn manager_of(router: &TestRouter, venue: &str) -> String {
    let (path, name) = (format!("/v1/admin/venues/{venue}/staff"), format!("head-{venue}"));
    bearer(&by(router, ADMIN, "POST", &path, json!({ "name": name, "role": "manager" })).await)
}

#[tokio::test]
async fn manager_who_signed_in_with_a_link_revokes_links_but_no_token() {
    let router = TestRouter::with_orders(config()).await;
    let inviter = manager_of(&router, "lisbon-tides").await;
    let links = "/v1/admin/venues/lisbon-tides/sign-in-links";
    let invite = async |role: &str| {
        let invitation = json!({ "name": role, "role": role });
        by(&router, &inviter, "POST", links, invitation).await.json()
    };
    let (link, gate) = (invite("manager").await, invite("gate").await);
    let session = call(&router, "POST", "/v1/session", &[], json!({ "code": link["code"] })).await;
    let headers = sessions::staff(session.header("set-cookie").split(';').next().unwrap());
    let list = call(&router, "GET", STAFF, &headers, Value::Null).await.json();
    for (name, status) in [("head-lisbon-tides", 403), (gate["token"].as_str().unwrap(), 200)] {
        let revoked = call(&router, "DELETE", &format!("{STAFF}/{name}"), &headers, Value::Null).await;
        assert_eq!(revoked.status, status, "{name}");
        let mut members = list["staff"].as_array().unwrap().iter();
        let listed = members.find(|member| member["name"] == name).unwrap();
        assert_eq!(listed["revocable"], status == 200, "{name}");
    }
    assert_eq!(by(&router, &inviter, "GET", STAFF, Value::Null).await.status, 200);
}

#[tokio::test]
async fn audit_log_shows_only_the_promo_codes_that_the_reader_may_see() {
    let router = TestRouter::with_orders(config()).await;
    let tides = manager_of(&router, "lisbon-tides").await;
    let azulejo = manager_of(&router, "lisbon-azulejo").await;
    let codes = "/v1/admin/promo-codes";
    for (token, code, status) in [
        (tides.as_str(), "OURS", 201),
        (&azulejo, "THEIRS", 201),
        (&azulejo, "THEIRS", 409),
        (MANAGER, "EVERYWHERE", 201),
    ] {
        let made = by(
            &router,
            token,
            "POST",
            codes,
            json!({ "code": code, "basis_points": 10_000 }),
        )
        .await;
        assert_eq!(made.status, status, "{code}");
    }
    for (token, code) in [(&azulejo, "THEIRS"), (&tides, "OURS")] {
        let changed = by(
            &router,
            token,
            "PATCH",
            &format!("{codes}/{code}"),
            json!({ "disabled": true }),
        )
        .await;
        assert_eq!(changed.status, 200, "{code}");
    }
    let lines = async |token: &str| -> Vec<String> {
        let log = by(&router, token, "GET", "/v1/venues/lisbon-tides/audit", Value::Null).await;
        let log = log.json();
        let lines = log["data"].as_array().unwrap().iter();
        let lines = lines.filter(|line| line["operation"].as_str().unwrap().ends_with("promo_code"));
        let shown = |line: &Value| {
            let texts = [&line["about"], &line["actor"]["name"], &line["actor"]["address"]];
            texts.map(|text| text.as_str().unwrap()).join(",")
        };
        lines.map(shown).collect()
    };
    let (made, changed) = (
        "OURS,head-lisbon-tides,127.0.0.1",
        "OURS disabled,head-lisbon-tides,127.0.0.1",
    );
    assert_eq!(lines(&tides).await, [made, ",,", ",,", ",,", ",,", changed]);
    assert_eq!(lines(MANAGER).await[1], "THEIRS,head-lisbon-azulejo,127.0.0.1");
}

#[tokio::test]
async fn one_manager_cannot_use_up_the_subscriptions_of_the_network() {
    let router = TestRouter::with_contact_keys().await;
    let tides = manager_of(&router, "lisbon-tides").await;
    let tokyo = manager_of(&router, "tokyo-paper").await;
    for (token, possible) in [(tokyo.as_str(), 32), (&tides, 4), (MANAGER, 4)] {
        for made in 0..=possible {
            let body = json!({ "url": "https://accounting.example.org/rotunda", "network": "meridian" });
            let answer = by(&router, token, "POST", "/v1/subscriptions", body).await;
            let expected = if made < possible { 201 } else { 422 };
            assert_eq!(answer.status, expected, "{made} of {possible}: {:?}", answer.body);
        }
    }
}
