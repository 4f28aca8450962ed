//! Webhooks, from a sale in a real cluster to a receiver on loopback.
//!
//! Refused addresses are not tested here, but with a fake resolver and connector in `router/relay/webhooks/tests`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;

use http::Method;
use jiff::{SignedDuration, Timestamp};
use rotunda_booking::command::Operation;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::relay::{RelayAnswer, RelayCommand, RelayQuery, SubscriptionChange, SubscriptionId};
use rotunda_chaos::visitor::Request;
use rotunda_chaos::wait;
use rotunda_chaos::webhook_receiver::{RESPONSE_BODY, Received, Receiver, State};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::support::{Museums, VENUES};

const SETTINGS: &str = "webhook_allow = [\"127.0.0.0/8\"]\n";

/// The concurrent requests of one relay for one subscription.
const IN_FLIGHT: usize = 64;

struct Subscription<'a> {
    id: String,
    secret: String,
    /// The ids of the events that existed when it had been made.
    earlier: BTreeSet<String>,
    types: &'a [&'a str],
}

impl<'a> Subscription<'a> {
    /// Subscribes to these types of events, or to all.
    async fn new(museums: &Museums, receiver: &Receiver, types: &'a [&'a str]) -> Self {
        let body = json!({ "url": receiver.url(), "types": types });
        let made = museums.call(&Request::post("/v1/subscriptions", Some(body))).await;
        Self {
            id: text(&made["id"]),
            secret: text(&made["secret"]),
            earlier: museums.feed().await.iter().map(id_of).collect(),
            types,
        }
    }

    fn request(&self, method: Method, below: &str, body: Option<Value>) -> Request {
        let path = format!("/v1/subscriptions/{}{below}", self.id);
        match method {
            Method::GET => Request::get(path),
            method => Request {
                method,
                ..Request::post(path, body)
            },
        }
    }

    /// The ids of the events in the feed that the subscription must get.
    async fn due(&self, museums: &Museums) -> BTreeSet<String> {
        let is_wanted = |event: &&Value| self.types.is_empty() || self.types.iter().any(|kind| event["type"] == *kind);
        let ids = museums.feed().await.iter().filter(is_wanted).map(id_of).collect();
        &ids - &self.earlier
    }

    /// Waits until the subscription, or the page `below` it, fulfils a condition.
    async fn until(&self, museums: &Museums, below: &str, condition: impl Fn(&Value) -> bool) -> Value {
        let request = self.request(Method::GET, below, None);
        wait::until(&request.path, async || match museums.call(&request).await {
            page if condition(&page) => Ok(page),
            page => Err(page.to_string()),
        })
        .await
    }

    /// Waits until relays have recorded that nothing is left to deliver.
    async fn until_done(&self, museums: &Museums) {
        let is_done = |page: &Value| page["pending"] == 0 && page["waiting"] == 0;
        assert_eq!(self.until(museums, "", is_done).await["parked"], 0);
    }
}

fn text(value: &Value) -> String {
    value
        .as_str()
        .unwrap_or_else(|| panic!("not a text: {value}"))
        .to_owned()
}

/// The `webhook-id` of an event in the feed.
fn id_of(event: &Value) -> String {
    format!("chaos:{}", text(&event["id"]))
}

fn open(requests: &[Received]) -> impl Iterator<Item = &Received> {
    requests.iter().filter(|request| request.state == State::Open)
}

/// Sells at least this many bookings.
async fn sell(museums: &Museums, count: usize) {
    let sales = museums.sell().await;
    sales.until_more(count).await;
    sales.stop().await;
}

/// Checks that each request is an event of the feed, that requests with the same id have the same body, and that no
/// event of a booking was sent before the receiver had accepted the one before.
fn assert_consistent(feed: &[Value], requests: &[Received]) {
    let events: BTreeMap<String, &Value> = feed.iter().map(|event| (id_of(event), event)).collect();
    let (mut first_arrival, mut first_acceptance) = (BTreeMap::new(), BTreeMap::new());
    for (index, request) in requests.iter().enumerate() {
        let (event, body) = (events[request.id()], request.json());
        let data = &body["data"];
        assert_eq!(data["id"], request.id());
        assert_eq!(
            [&body["type"], &body["timestamp"], &data["venue"], &data["booking"]],
            [&event["type"], &event["at"], &event["venue"], &event["booking"]]
        );
        let first = *first_arrival.entry(request.id()).or_insert(index);
        assert_eq!(request.body, requests[first].body);
        if let State::Answered {
            status: 200..300,
            requests,
        } = request.state
        {
            first_acceptance.entry(request.id()).or_insert(requests);
        }
    }
    let mut last_of_booking = BTreeMap::new();
    for event in feed.iter().filter(|event| event["booking"].is_string()) {
        let id = id_of(event);
        if let Some(&arrival) = first_arrival.get(id.as_str())
            && let Some(before) = last_of_booking.insert(text(&event["booking"]), id.clone())
        {
            let accepted = first_acceptance.get(before.as_str());
            assert!(accepted.is_some_and(|at| *at <= arrival), "{id} has overtaken {before}");
        }
    }
}

/// Lets the receiver fall silent until both venues have a request open, so that a fault hits events under way.
async fn hold_requests(receiver: &Receiver) {
    receiver.fall_silent();
    let has_all_venues = |requests: &[Received]| {
        let is_open_at = |venue: &&str| open(requests).any(|request| request.json()["data"]["venue"] == *venue);
        VENUES.iter().all(is_open_at)
    };
    receiver.until("open requests of both venues", has_all_venues).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "make test-all: waits for the lease of a killed relay"]
async fn nothing_is_missing_after_relay_receiver_and_leader_were_killed_in_turn() {
    let mut museums = Museums::open().await;
    for _ in 0..2 {
        museums.cluster.add_relay(SETTINGS).await;
    }
    let mut receiver = Receiver::start().await;
    let subscription = Subscription::new(&museums, &receiver, &[]).await;
    let sales = museums.sell().await;
    receiver.until("first events", |requests| requests.len() >= 10).await;

    hold_requests(&receiver).await;
    let relay = museums.cluster.relay_with_leases(&subscription.id).await;
    museums.cluster.kill_relay(relay);
    let is_closed = |request: &&Received| request.state == State::Closed;
    let has_closed = |requests: &[Received]| requests.iter().any(|request| is_closed(&request));
    let requests = receiver.until("the end of the relay's requests", has_closed).await;
    receiver.respond(204);
    // The other relay sends them again, under the same ids.
    let cut_off = requests.iter().filter(is_closed).map(|request| request.id().to_owned());
    receiver.until_accepted(&cut_off.collect(), requests.len()).await;
    museums.cluster.start_relay(relay).await;

    hold_requests(&receiver).await;
    receiver.kill().await;
    let is_refused = |page: &Value| page["data"].to_string().contains("cannot connect: connection refused");
    subscription.until(&museums, "/attempts?failed=true", is_refused).await;
    receiver.respond(204);
    receiver.start_again().await;
    receiver.until_accepted(&subscription.due(&museums).await, 0).await;

    hold_requests(&receiver).await;
    // The responses arrive while the shard elects a leader, so their record has to wait for it.
    let shard = museums.cluster.shard_of(VENUES[0]).await;
    let leader = museums.cluster.leader_of(shard).await;
    museums.cluster.kill(leader);
    receiver.respond(204);
    assert_ne!(museums.cluster.leader_of(shard).await, leader);
    sales.until_more(20).await;

    let sold = sales.stop().await;
    let due = subscription.due(&museums).await;
    assert!(due.len() >= 2 * sold);
    receiver.until_accepted(&due, 0).await;
    subscription.until_done(&museums).await;
    let requests = receiver.requests();
    assert_consistent(&museums.feed().await, &requests);
    println!("{sold} sales, {} events, {} requests", due.len(), requests.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_never_answers_delays_nobody_else() {
    let mut museums = Museums::open().await;
    let (silent, healthy) = (Receiver::start().await, Receiver::start().await);
    silent.fall_silent();
    Subscription::new(&museums, &silent, &[]).await;
    let subscription = Subscription::new(&museums, &healthy, &[]).await;
    let sales = museums.sell().await;
    sales.until_more(IN_FLIGHT + 1).await;
    // One relay, so both subscriptions share a process.
    museums.cluster.add_relay(SETTINGS).await;
    let is_full = |requests: &[Received]| requests.len() >= IN_FLIGHT;
    silent.until("all requests that the relay permits", is_full).await;
    sales.until_more(5).await;
    sales.stop().await;

    healthy.until_accepted(&subscription.due(&museums).await, 0).await;
    let requests = silent.requests();
    assert_eq!(
        (requests.len(), open(&requests).count()),
        (IN_FLIGHT, IN_FLIGHT),
        "the silent receiver's first requests are still open, and it has got no others"
    );
    assert_consistent(&museums.feed().await, &healthy.requests());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "make test-all: waits for a retry"]
async fn a_failed_event_is_retried_and_its_attempts_are_listed() {
    let mut museums = Museums::open().await;
    let (failing, overloaded) = (Receiver::start().await, Receiver::start().await);
    failing.respond(500);
    overloaded.respond(429);
    let subscription = Subscription::new(&museums, &failing, &[]).await;
    let paused = Subscription::new(&museums, &overloaded, &[]).await;
    sell(&museums, 2).await;
    let relay = museums.cluster.add_relay(SETTINGS).await;
    let is_answered = |requests: &[Received]| requests.first().is_some_and(|first| first.state != State::Open);
    let first = failing.until("a first attempt", is_answered).await.remove(0);
    failing.respond(200);
    failing.until_accepted(&subscription.due(&museums).await, 0).await;
    subscription.until_done(&museums).await;

    let requests = failing.requests();
    assert_consistent(&museums.feed().await, &requests);
    let retry = requests.iter().rfind(|request| request.id() == first.id()).unwrap();
    assert!(retry.headers["webhook-timestamp"] > first.headers["webhook-timestamp"]);
    let page = subscription.until(&museums, "/attempts", |_| true).await;
    let attempts = page["data"].as_array().unwrap().iter();
    let attempts = attempts.filter(|attempt| attempt["event"] == first.id());
    let attempts: Vec<_> = attempts
        .map(|one| json!([one["result"], one["status"], one["detail"]]))
        .collect();
    let detail = "the receiver responded with 500 Internal Server Error";
    assert_eq!(
        attempts,
        [json!(["delivered", 200, ""]), json!(["failed", 500, detail])]
    );
    for place in [page.to_string(), museums.cluster.relay_log(relay)] {
        for private in [RESPONSE_BODY, "hush", &subscription.secret] {
            assert!(!place.contains(private), "{private} in {place}");
        }
    }

    // By now the schedule alone would have repeated the other receiver's attempts, too.
    let page = paused
        .until(&museums, "/attempts", |page| page["data"][0]["status"] == 429)
        .await;
    let (attempt, waiting) = (&page["data"][0], page["undelivered"].as_array().unwrap());
    let waiting = waiting.iter().find(|event| event["event"] == attempt["event"]).unwrap();
    let time = |value: &Value| text(value).parse::<Timestamp>().unwrap();
    let pause = time(&waiting["next_attempt_at"]).duration_since(time(&attempt["at"]));
    assert!(pause >= SignedDuration::from_hours(1), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn gone_disables_a_replay_sends_again_and_deleting_ends_it() {
    let mut museums = Museums::open().await;
    let (receiver, ca_file) = Receiver::start_https(&museums.cluster.folder().join("receiver-ca")).await;
    let settings = format!("{SETTINGS}webhook_ca_file = {ca_file:?}");
    for _ in 0..2 {
        museums.cluster.add_relay(&settings).await;
    }
    let witness = Receiver::start().await;
    let subscription = Subscription::new(&museums, &receiver, &["booking.confirmed"]).await;
    let witnessed = Subscription::new(&museums, &witness, &[]).await;
    let cursor = museums.call(&Request::get("/v1/events?types=all&limit=1000")).await;
    assert_eq!(cursor["has_more"], false);
    sell(&museums, 3).await;
    receiver.until_accepted(&subscription.due(&museums).await, 0).await;

    receiver.respond(410);
    sell(&museums, 3).await;
    let disabled = subscription
        .until(&museums, "", |page| page["state"] == "disabled")
        .await;
    assert_eq!(disabled["disabled_reason"], "gone");
    let is_notice = |request: &Received| {
        let body = request.json();
        body["type"] == "subscription.disabled" && body["data"]["subscription"] == subscription.id
    };
    witness.until("the notice", |all| all.iter().any(is_notice)).await;

    // The events that were refused, and those since, are kept.
    sell(&museums, 3).await;
    receiver.respond(204);
    museums
        .call(&subscription.request(Method::POST, "/replay", Some(json!({}))))
        .await;
    let due = subscription.due(&museums).await;
    receiver.until_accepted(&due, 0).await;
    subscription.until_done(&museums).await;

    let before = receiver.requests().len();
    let from_start = json!({ "after": cursor["next_cursor"] });
    museums
        .call(&subscription.request(Method::POST, "/replay", Some(from_start)))
        .await;
    receiver.until_accepted(&due, before).await;
    let requests = receiver.requests();
    assert_consistent(&museums.feed().await, &requests);
    assert!(
        requests.iter().all(|request| due.contains(request.id())),
        "another type was sent"
    );

    museums.call(&subscription.request(Method::DELETE, "", None)).await;
    wait::until("the end of the subscription's leases", async || {
        let mut leases = 0;
        for relay in museums.cluster.relays() {
            leases += museums.cluster.relay_leases(relay, &subscription.id).await;
        }
        (leases == 0).then_some(()).ok_or(format!("{leases} leases"))
    })
    .await;
    sell(&museums, 3).await;
    witness.until_accepted(&witnessed.due(&museums).await, 0).await;
    witnessed.until_done(&museums).await;
    let is_old = |request: &Received| due.contains(request.id());
    assert!(
        receiver.requests().iter().all(is_old),
        "an event was sent after the deletion"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_relay_without_the_newest_contact_key_continues_when_its_file_is_replaced() {
    let mut museums = Museums::open().await;
    let routers_file = museums.cluster.contact_keys_file().unwrap();
    let relays_file = museums.cluster.folder().join("older-contact-keys");
    // The copy gets the permissions of a key file.
    std::fs::copy(&routers_file, &relays_file).unwrap();
    std::fs::write(&relays_file, format!("0 {:064}\n", 0)).unwrap();
    let settings = format!("{SETTINGS}contact_keys_file = {relays_file:?}");
    museums.cluster.add_relay(&settings).await;
    let receiver = Receiver::start().await;
    let subscription = Subscription::new(&museums, &receiver, &[]).await;
    sell(&museums, 2).await;
    let names_the_key = |page: &Value| page["data"].to_string().contains("contact key 1 is needed");
    subscription.until(&museums, "/attempts", names_the_key).await;
    assert_eq!(receiver.requests().len(), 0);

    std::fs::copy(&routers_file, &relays_file).unwrap();
    receiver.until_accepted(&subscription.due(&museums).await, 0).await;
}

/// Sells until a request has this number of signatures, and returns that request.
async fn next_with_signatures(museums: &Museums, receiver: &Receiver, count: usize) -> Received {
    let before = receiver.requests().len();
    let sales = museums.sell().await;
    let matches = |request: &&Received| request.headers["webhook-signature"].split(' ').count() == count;
    let has_one = |requests: &[Received]| requests[before..].iter().any(|request| matches(&request));
    let requests = receiver
        .until(&format!("a request with {count} signatures"), has_one)
        .await;
    sales.stop().await;
    requests[before..].iter().find(matches).unwrap().clone()
}

/// Lets the previous secret sign for two more seconds. The HTTP API's shortest overlap is a minute.
async fn shorten_overlap(museums: &Museums, subscription: &Subscription<'_>) {
    let id: SubscriptionId = subscription.id.parse().unwrap();
    let (client, deadline) = (museums.cluster.client(), Instant::now() + wait::TIMEOUT);
    let query = Query::Relay {
        venue: id.home,
        query: RelayQuery::Subscriptions,
    };
    let Answer::Relay(answer) = client.query(&query, None, deadline).await.unwrap().answer else {
        panic!("the home has no catalogue");
    };
    let RelayAnswer::Subscriptions(mut all) = *answer else {
        panic!("{answer:?}");
    };
    let mut stored = all.pop().unwrap();
    stored.secrets.previous.as_mut().unwrap().1.0 = Timestamp::now().as_millisecond() + 2_000;
    let change = SubscriptionChange::Rekey {
        secrets: stored.secrets,
        revision: stored.revision,
    };
    let command = rotunda_booking::command::Command {
        key: None,
        fingerprint: 0,
        venue: id.home,
        actor: None,
        operation: Operation::Relay(Box::new(RelayCommand::ChangeSubscription { seq: id.seq, change })),
    };
    client.submit(&command, deadline).await.unwrap();
}

/// Runs a script of `chaos-tests/relay` with an official library. Returns the id of each accepted event, or null.
/// `None` if the library is not installed, except in the gate.
fn verify(program: &str, script: &str, setup: &str, cases: &[Value]) -> Option<Vec<Value>> {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("relay").join(script);
    let run = |cases: &[Value]| {
        Command::new(program)
            .arg(&script)
            .arg(json!(cases).to_string())
            .output()
    };
    if !run(&[]).is_ok_and(|output| output.status.success()) && std::env::var_os("CI").is_none() {
        eprintln!("NOT CHECKED: {program} or its package standardwebhooks is missing; `{setup}` installs it");
        return None;
    }
    let output = run(cases).unwrap_or_else(|error| panic!("{program}: {error}"));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Some(serde_json::from_slice(&output.stdout).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "make test-all: needs the libraries of Standard Webhooks for Python and JavaScript"]
async fn the_official_libraries_verify_deliveries_also_during_a_rotation() {
    let mut museums = Museums::open().await;
    museums.cluster.add_relay(SETTINGS).await;
    let receiver = Receiver::start().await;
    let subscription = Subscription::new(&museums, &receiver, &[]).await;
    let first = &subscription.secret;
    let before = next_with_signatures(&museums, &receiver, 1).await;
    let rotation = subscription.request(Method::POST, "/secret", Some(json!({})));
    let second = &text(&museums.call(&rotation).await["secret"]);
    let during = next_with_signatures(&museums, &receiver, 2).await;
    shorten_overlap(&museums, &subscription).await;
    let after = next_with_signatures(&museums, &receiver, 1).await;

    let mut other_body = during.clone();
    other_body.body = during.body.replace("lisbon", "Lisbon");
    let mut other_id = during.clone();
    other_id.headers.insert("webhook-id".to_owned(), before.id().to_owned());
    let (cases, expected): (Vec<_>, Vec<_>) = [
        (&before, first, true),
        (&before, second, false),
        (&during, first, true),
        (&during, second, true),
        (&other_body, first, false),
        (&other_body, second, false),
        (&other_id, second, false),
        (&after, first, false),
        (&after, second, true),
    ]
    .into_iter()
    .map(|(request, secret, is_valid)| {
        let case = json!({ "secret": secret, "headers": request.headers, "body": request.body });
        (case, json!(is_valid.then(|| request.id())))
    })
    .unzip();
    for (program, script, setup) in [
        ("relay-python", "verify_webhooks.py", ".ci/setup relay DIR"),
        ("node", "verify_webhooks.js", ".ci/setup node"),
    ] {
        if let Some(found) = verify(program, script, setup, &cases) {
            assert_eq!(found, expected, "{script}");
        }
    }
}
