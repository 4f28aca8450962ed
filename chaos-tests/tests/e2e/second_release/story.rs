//! Creates `fixtures/second-release`: the programs of the second release sell on a morning in March 2026, a past date
//! for which time zone rules no longer change. To create the fixture again, run `.ci/released` and then
//! `cargo test --workspace --test e2e -- --ignored second_release::story`; all ids and secrets will differ.

use jiff::{SignedDuration, Timestamp};
use reqwest::Method;
use rotunda_chaos::binaries::SECOND_RELEASE;
use rotunda_chaos::cluster::{Cluster, http};
use rotunda_chaos::wait;
use serde_json::{Value, json};

use super::harbour::{CRANE, FILES, Harbour, QUAY, TOMORROW, address_of, fixture, pass_for, text};
use crate::moves::{move_of, start_move, until_moved};
use crate::recordings::story::{write_answers, write_data};
use crate::recordings::{ADMIN, Exchange};

const NETWORK: &str = include_str!("network.yaml");
const TODAY: &str = "2026-03-26";

/// The sessions of a manager, a cashier and a gate.
const CHIEF: Option<&str> = Some("chief's session");
const TILL: Option<&str> = Some("till's session");
const DOOR: Option<&str> = Some("door's session");

/// The buyers, under whose names the paths of their orders are kept.
const BUYERS: [&str; 9] = ["ana", "ben", "cleo", "dan", "eva", "finn", "gus", "hana", "walk-in"];

fn euros(cents: i64) -> Value {
    json!({ "amount": cents, "currency": "EUR" })
}

/// An order of tickets for the Museum of the Quay, by the buyer with this name.
fn tickets_for(name: &str, day: &str, quantity: u32) -> Value {
    let line = json!({ "slot": format!("general@{day}T12:00+00:00"), "unit": "adult", "quantity": quantity });
    json!({ "venue": QUAY, "lines": [line], "contact": { "email": address_of(name) } })
}

impl Harbour {
    fn keep(&mut self, name: &str, secret: String) {
        self.story.callers.secrets.insert(name.to_owned(), secret);
    }

    /// Signs in with a token, or with the code of a link. Keeps the cookie as `NAME's session`.
    async fn sign_in(&mut self, name: &str, code: Option<&Value>) {
        let request = http().post(format!("{}/v1/session", self.cluster.http_url()));
        let request = match code {
            Some(code) => request.json(&json!({ "code": code })),
            None => request.bearer_auth(self.secret(name)).json(&json!({})),
        };
        let response = request.send().await.unwrap().error_for_status().unwrap();
        let (cookie, _) = response.headers()["set-cookie"]
            .to_str()
            .unwrap()
            .split_once(';')
            .unwrap();
        self.keep(&format!("{name}'s session"), cookie.to_owned());
    }

    /// A manager, a cashier and a gate sign in. Another manager signs out again.
    async fn staff(&mut self) {
        for (name, role) in [("chief", "manager"), ("former", "manager"), ("till", "counter")] {
            self.story.grant(name, role, &[]).await;
            self.sign_in(name, None).await;
        }
        let former = Some("former's session");
        self.story.done(Method::DELETE, "/v1/session", former, json!({})).await;
        let links = format!("/v1/admin/venues/{QUAY}/sign-in-links");
        let door = json!({ "name": "South door", "role": "gate" });
        let link = self.story.post(&links, CHIEF, door).await;
        self.sign_in("door", Some(&link["code"])).await;
    }

    /// Creates a subscription, a mail template, a promo code and a gift card.
    async fn office(&mut self) {
        let types = ["order.confirmed", "order.refunded"];
        let subscription = json!({ "url": self.receiver.url(), "types": types, "notify": address_of("it") });
        let made = self.story.post("/v1/subscriptions", CHIEF, subscription).await;
        self.keep("subscription", format!("/v1/subscriptions/{}", text(&made["id"])));
        let template = format!("/v1/venues/{QUAY}/mail-templates/confirmation/de");
        let subject = json!({ "subject": "Moin" });
        self.story.done(Method::PUT, &template, CHIEF, subject).await;

        let code = json!({ "code": "SPRING25", "basis_points": 2500, "limit": 3 });
        let made = self.story.post("/v1/admin/promo-codes", CHIEF, code).await;
        self.keep("promo code", text(&made["code"]));
        // The card is stored in another shard than the orders that it pays.
        let cards = format!("/v1/admin/venues/{CRANE}/gift-cards");
        let card = json!({ "amount": euros(5_000), "reason": "goodwill" });
        let made = self.story.post(&cards, CHIEF, card).await;
        self.keep("gift card", text(&made["code"]));
    }

    /// Places an order, and keeps its path under the buyer's name.
    async fn order_of(&mut self, name: &str, body: Value) -> String {
        let order = self.order(body).await;
        self.keep(name, order.clone());
        order
    }

    /// Orders that end in different ways, and a sale at the counter.
    async fn sales(&mut self) {
        let ana = self.order_of("ana", pass_for("ana")).await;
        self.pay(&ana).await;
        let company = json!({ "name": "Acme GmbH", "address": "Ringstraße 1\n10115 Berlin", "tax_id": "DE987654321" });
        let recipient = format!("{ana}/recipient");
        self.story.done(Method::PUT, &recipient, None, company).await;

        // Vouchers pay for all of Ben's order. One of his two tickets is used.
        let ben = self.order_of("ben", tickets_for("ben", TODAY, 2)).await;
        self.enter(&ben, "promo-code", "promo code").await;
        self.enter(&ben, "gift-cards", "gift card").await;
        let paid = self.pay(&ben).await;
        let ticket = &paid["tickets"][0]["id"];
        let scan = json!({ "venue": QUAY, "ticket": ticket, "gate": "south", "device": "door", "device_seq": 1 });
        assert_eq!(
            self.story.post("/v1/admissions", DOOR, scan).await["result"],
            "accepted"
        );

        let mut goods = tickets_for("cleo", TOMORROW, 1);
        goods["goods"] = json!([
            { "good": "audio-guide", "quantity": 2 },
            { "good": "donation", "amount": euros(500) },
            { "good": "gift-card", "amount": euros(2_000) },
        ]);
        let cleo = self.order_of("cleo", goods).await;
        self.pay(&cleo).await;

        let dan = self.order_of("dan", tickets_for("dan", TOMORROW, 1)).await;
        self.pay(&dan).await;
        self.cancel(&dan).await;

        let eva = self.order_of("eva", tickets_for("eva", TOMORROW, 1)).await;
        self.pay(&eva).await;
        let earlier = json!({ "slot": format!("general@{TOMORROW}T10:00+00:00") });
        self.story.post(&format!("{eva}/rebook"), None, earlier).await;

        let drawer = format!("/v1/venues/{QUAY}/drawers/till/open");
        self.story.post(&drawer, TILL, json!({ "float": euros(10_000) })).await;
        // An order too, because an audit takes a hold that none of its visitors requested for a bug.
        let line = json!({ "slot": format!("general@{TODAY}T14:00+00:00"), "unit": "adult", "quantity": 1 });
        let walk_in = json!({ "venue": QUAY, "channel": "counter", "lines": [line] });
        let walk_in = self.story.post("/v1/orders", TILL, walk_in).await;
        let path = format!("/v1/orders/{}", text(&walk_in["id"]));
        let cash = json!({ "payment": { "method": "cash", "drawer": "till" } });
        self.story.post(&format!("{path}/confirm"), TILL, cash).await;
        self.keep("walk-in", path);
    }

    /// Leaves work undone: a webhook that waits for a retry, an order whose events no relay has seen, and an order
    /// that has used the promo code but is not paid.
    async fn leave_work(&mut self, relay: usize) {
        self.until_delivered().await;
        let delivered: Vec<String> = self.accepted_events().into_iter().collect();
        self.keep("delivered events", delivered.join(" "));
        self.receiver.respond(500);
        let finn = self.order_of("finn", tickets_for("finn", TOMORROW, 1)).await;
        self.pay(&finn).await;
        wait::until("Finn's mail, and a failed webhook", async || {
            let shown = self.get(&self.secret("subscription"), CHIEF).await;
            let is_done = shown["waiting"] == 1 && self.recipients().contains(&address_of("finn"));
            is_done.then_some(()).ok_or_else(|| shown.to_string())
        })
        .await;
        self.cluster.terminate_relay(relay);

        let gus = self.order_of("gus", pass_for("gus")).await;
        self.pay(&gus).await;
        let hana = self.order_of("hana", tickets_for("hana", TOMORROW, 1)).await;
        self.enter(&hana, "promo-code", "promo code").await;
    }

    /// A replica moves from node 3 to a new node, and back when that node leaves.
    async fn moves(&mut self) {
        let cluster = &mut self.cluster;
        let (shard, node) = (cluster.shard_of(QUAY).await, cluster.add_node("").await);
        let job = start_move(cluster, move_of(shard, 3, node)).await;
        until_moved(cluster, job).await;
        cluster.leave(&[node]).await.unwrap();
        cluster.until_left(node).await;
        cluster.until_replicas_agree().await;
    }

    /// The read requests whose responses depend on the story.
    fn read_requests(&self) -> Vec<(String, Option<&'static str>)> {
        let subscription = self.secret("subscription");
        let mut read_requests = vec![
            ("/v1/bundles".to_owned(), None),
            ("/v1/admin/network?format=json".to_owned(), Some(ADMIN)),
            ("/v1/admin/tokens".to_owned(), Some(ADMIN)),
            ("/v1/admin/promo-codes".to_owned(), CHIEF),
            ("/v1/events?types=all&limit=1000".to_owned(), CHIEF),
            ("/v1/sinks".to_owned(), Some(ADMIN)),
            ("/v1/sinks/mail/attempts".to_owned(), Some(ADMIN)),
            (format!("{subscription}/attempts"), CHIEF),
            (subscription, CHIEF),
            (format!("{}/recipient", self.secret("ana")), None),
            (format!("/v1/venues/{QUAY}/drawers/till"), TILL),
            (format!("/v1/venues/{QUAY}/mail-templates/confirmation/de"), CHIEF),
        ];
        // A session that has ended stays ended.
        let sessions = [CHIEF, TILL, DOOR, Some("former's session")];
        read_requests.extend(sessions.map(|session| ("/v1/session".to_owned(), session)));
        let period = format!("from={TODAY}&to={TOMORROW}");
        for venue in [QUAY, CRANE] {
            let admin = ["staff", "gift-cards", "gift-cards/1"].map(|rest| format!("/v1/admin/venues/{venue}/{rest}"));
            let others = [
                format!("availability?product=general&{period}"),
                format!("documents?{period}"),
                format!("journal?{period}&format=csv"),
                format!("reports/sales?{period}"),
                format!("reports/payments?{period}"),
                "ledger?limit=1000".to_owned(),
                "audit?limit=1000".to_owned(),
                "occupancy".to_owned(),
            ];
            let others = others.map(|rest| format!("/v1/venues/{venue}/{rest}"));
            read_requests.extend(admin.into_iter().chain(others).map(|path| (path, CHIEF)));
        }
        let purchases = BUYERS.iter().map(|buyer| self.secret(buyer));
        read_requests.extend(purchases.map(|path| (path, None)));
        read_requests
    }
}

/// True for the commands that create something under an idempotency key.
fn is_repeatable(exchange: &Exchange) -> bool {
    let path = exchange.path.as_str();
    path == "/v1/orders" || path.starts_with("/v1/admin") && path.ends_with("/gift-cards")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "writes the fixture again, with the programs of the second release"]
async fn write_the_fixture() {
    let builder = Cluster::builder().programs(&SECOND_RELEASE.folder().unwrap());
    let morning = format!("{TODAY}T10:05:00Z").parse().unwrap();
    let started = Harbour::start(builder.default_timing(), tempfile::tempdir().unwrap(), morning).await;
    let mut harbour = started.expect("clocks that can be set");
    harbour.cluster.import(NETWORK).await;
    harbour.staff().await;
    harbour.office().await;
    let relay = harbour.add_relay().await;
    harbour.sales().await;
    harbour.moves().await;
    harbour.leave_work(relay).await;

    let Harbour { story, cluster, .. } = &harbour;
    let now = Timestamp::now() + SignedDuration::from_millis(harbour.clock_offset);
    // The recording takes less than this, and the clocks of a test must not be behind the log.
    let moment = now + SignedDuration::from_mins(1);
    let (recording, exchanges) = story
        .record(cluster, harbour.read_requests(), is_repeatable, moment)
        .await;
    assert_eq!(recording.cluster_version, u64::from(SECOND_RELEASE.newest_version));
    harbour.provider.kill();
    harbour.cluster.shut_down();

    let (folder, fixture) = (harbour.folder.path(), fixture());
    let _ = std::fs::remove_dir_all(&fixture);
    for node in ["node-1", "node-2", "node-3"] {
        write_data(&folder.join(node), &fixture.join(node));
    }
    for file in FILES {
        std::fs::copy(folder.join(file), fixture.join(file)).unwrap();
    }
    write_answers(&fixture, &recording, &exchanges);
}
