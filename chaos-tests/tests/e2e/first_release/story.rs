//! Creates `fixtures/first-release`: the programs of the first release handle bookings on two days in March 2026, a
//! past date for which time zone rules no longer change. To create the fixtures again, run `.ci/released` and then
//! `cargo test --workspace --test e2e -- --ignored first_release::`; all ids and secrets will differ.

use std::path::Path;
use std::process::Command;

use jiff::{SignedDuration, Timestamp, ToSpan as _};
use reqwest::Method;
use rotunda_booking::claim::Claim;
use rotunda_booking::command::{Probe, ProbeStep};
use rotunda_booking::ticket_key::public_key;
use rotunda_chaos::binaries::FIRST_RELEASE;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::faults::library;
use rotunda_chaos::wait;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{CLUSTER, RESTORED, fixtures, node_at};
use crate::recordings::story::{Story, write_answers, write_data};
use crate::recordings::{ADMIN, Exchange, Recording, copy};
use crate::upgrade::create_cluster_in_use;

const NETWORK: &str = include_str!("network.yaml");
const VENUES: [(&str, &[&str]); 3] = [
    ("lisbon-quay", &["general", "harbour-tour"]),
    ("kuwait-dhow", &["general"]),
    ("tokyo-paper", &["day-pass"]),
];
const QUAY: &str = "lisbon-quay";

/// Private key that signs claims of membership.
const MEMBERS: [u8; 32] = [7; 32];

/// Log entries that the node keeps: few, so that the first day is purged from its log.
const KEPT_LOG_ENTRIES: u64 = 50;

/// Number of health probes for each shard. Each writes to the Raft log, which must grow long enough for the node to
/// take a snapshot and purge old entries.
const PROBES_PER_SHARD: u64 = 300;

/// The two days of the story, each with the day after it.
const DAYS: [(&str, &str); 2] = [("2026-03-26", "2026-03-27"), ("2026-03-27", "2026-03-28")];

/// 10:05 in Lisbon: the slot of 10:00 has begun, and the gate, which admits early, already accepts tickets for 11:00.
fn morning(day: &str) -> Timestamp {
    format!("{day}T10:05:00Z").parse().unwrap()
}

impl Story {
    async fn scan(&mut self, ticket: &str, number: usize, direction: &str) -> String {
        let scan = json!({
            "venue": QUAY, "ticket": ticket, "gate": "north", "device": "scanner", "device_seq": number, "direction": direction,
        });
        let response = self.post("/v1/admissions", Some("gate"), scan).await;
        response["result"].as_str().unwrap().to_owned()
    }

    /// Creates tokens and quotas, once for both days.
    async fn set_up(&mut self) {
        self.grant("till", "counter", &[]).await;
        self.grant("gate", "gate", &[QUAY]).await;
        self.grant("shop", "reseller", &[]).await;
        self.grant("chief", "manager", &[]).await;
        self.grant("former", "manager", &[]).await;
        self.done(Method::DELETE, "/v1/admin/tokens/former", Some(ADMIN), json!({}))
            .await;
        let limits = json!({ "limits": [
            { "role": "reseller", "routes": "look", "quota": "5000/10s" }, { "venue": "tokyo-paper", "quota": "9000/1s" },
        ] });
        self.done(Method::PUT, "/v1/admin/limits", Some(ADMIN), limits).await;
    }

    /// All requests of one day at all venues. Days are numbered from one.
    async fn business(&mut self, n: usize, (day, next): (&str, &str)) {
        let at = |day: &str, hour: u32| format!("general@{day}T{hour}:00+00:00");
        let (till, chief) = (Some("till"), Some("chief"));

        // Staff open two cash drawers with the same float, the money for giving change.
        let float = json!({ "float": { "amount": 10_000, "currency": "EUR" } });
        for drawer in ["till", "spare"] {
            let path = format!("/v1/venues/{QUAY}/drawers/{drawer}-{n}/open");
            self.post(&path, till, float.clone()).await;
        }
        let family = [(at(day, 11), "adult", 2), (at(day, 11), "child", 1)];
        let family = self.hold(QUAY, "web", None, &family).await;
        let family = self.confirm(&family, None, json!({})).await;
        let walk_in = self.hold(QUAY, "counter", till, &[(at(day, 10), "adult", 1)]).await;
        let cash = json!({ "payment": { "method": "cash", "drawer": format!("till-{n}") } });
        self.confirm(&walk_in, till, cash).await;
        let by_card = self.hold(QUAY, "phone", till, &[(at(next, 10), "adult", 1)]).await;
        self.confirm(&by_card, till, json!({ "payment": { "method": "card" } }))
            .await;

        let parted = [(at(day, 12), "adult", 2), (at(day, 13), "adult", 1)];
        let parted = self.hold(QUAY, "web", None, &parted).await;
        self.confirm(&parted, None, json!({})).await;
        self.post(&format!("{parted}/cancel"), None, json!({ "lines": [1] }))
            .await;
        let cancelled = self.hold(QUAY, "kiosk", None, &[(at(day, 14), "adult", 1)]).await;
        self.confirm(&cancelled, None, json!({})).await;
        self.post(&format!("{cancelled}/cancel"), None, json!({})).await;
        let moved = self.hold(QUAY, "web", None, &[(at(next, 11), "adult", 2)]).await;
        self.confirm(&moved, None, json!({})).await;
        let sold = self
            .post(&format!("{moved}/rebook"), None, json!({ "slot": at(next, 12) }))
            .await;
        let tickets = sold["tickets"].as_array().unwrap().iter();
        self.tickets
            .extend(tickets.map(|ticket| ticket["id"].as_str().unwrap().to_owned()));
        let released = self.hold(QUAY, "web", None, &[(at(day, 12), "adult", 1)]).await;
        self.post(&format!("{released}/release"), None, json!({})).await;
        // This hold stays open, and expires before the next day.
        let open = self.hold(QUAY, "web", None, &[(at(next, 13), "adult", 3)]).await;
        self.post(&format!("{open}/extend"), None, json!({})).await;

        let too_many = json!({ "venue": QUAY, "channel": "web", "lines": [{ "slot": at(day, 11), "unit": "adult", "quantity": 8 }] });
        let (status, refused) = self.send(Method::POST, "/v1/bookings", None, Some(too_many)).await;
        assert_eq!((status, refused["code"].as_str()), (409, Some("sold_out")), "{refused}");
        self.member(&at(next, 14)).await;

        let tour = format!("harbour-tour@{next}T10:00+00:00");
        let tour = self.hold(QUAY, "web", None, &[(tour, "adult", 1)]).await;
        self.confirm(&tour, None, json!({})).await;
        let evening = format!("general@{day}T16:30+03:00");
        let group = [(evening.clone(), "adult", 2), (evening, "child", 3)];
        let group = self.hold("kuwait-dhow", "reseller", Some("shop"), &group).await;
        self.confirm(&group, Some("shop"), json!({})).await;
        let (_, shown) = self
            .send(
                Method::GET,
                &format!("/v1/venues/tokyo-paper/availability?product=day-pass&from={next}"),
                None,
                None,
            )
            .await;
        let pass = shown["slots"][0]["id"].as_str().unwrap().to_owned();
        let passes = [(pass.clone(), "adult", 1), (pass, "student", 2)];
        let passes = self.hold("tokyo-paper", "web", None, &passes).await;
        self.confirm(&passes, None, json!({})).await;

        self.gates(n, day, &family).await;
        self.post(&format!("/v1/admin/venues/{QUAY}/ticket-keys"), chief, json!({}))
            .await;
        self.post(
            &format!("/v1/admin/venues/{QUAY}/ticket-keys/{n}/retire"),
            chief,
            json!({}),
        )
        .await;
        for (hour, change) in [(15, json!({ "closed": true })), (14, json!({ "capacity": 5 }))] {
            let slot = format!("/v1/admin/venues/{QUAY}/slots/{}", at(next, hour));
            self.done(Method::PUT, &slot, chief, change).await;
        }
        let counted = json!({ "counted": { "amount": 11_390, "currency": "EUR" } });
        self.post(&format!("/v1/venues/{QUAY}/drawers/till-{n}/close"), till, counted)
            .await;
    }

    /// Books with a signed claim of membership. Routers check its expiry with the clock of this machine.
    async fn member(&mut self, slot: &str) {
        let until = Timestamp::now() + 24.hours();
        let claim = Claim {
            until: rotunda_booking::time::Timestamp(until.as_millisecond()),
            kind: "membership".to_owned(),
            holder: "4711".to_owned(),
        };
        let line = json!({ "slot": slot, "unit": "member", "quantity": 1, "claim": claim.sign(&MEMBERS) });
        let held = self
            .post(
                "/v1/bookings",
                None,
                json!({ "venue": QUAY, "channel": "web", "lines": [line] }),
            )
            .await;
        let booking = self.note(&held);
        self.confirm(&booking, None, json!({})).await;
    }

    /// Scans tickets: one visitor enters, leaves and returns, another entry is annulled, and an offline gate uploads a
    /// scan later.
    async fn gates(&mut self, n: usize, day: &str, tickets: &[String]) {
        let scans = [
            (0, "entry", "accepted"),
            (0, "entry", "duplicate"),
            (0, "exit", "accepted"),
            (0, "entry", "accepted"),
            (1, "entry", "accepted"),
        ];
        for (index, (ticket, direction, wanted)) in scans.into_iter().enumerate() {
            let response = self.scan(&tickets[ticket], 10 * n + index, direction).await;
            assert_eq!(response, wanted, "scan {index} of {day}");
        }
        let last = json!({ "venue": QUAY, "device": "scanner", "device_seq": 10 * n + scans.len() - 1 });
        self.post("/v1/admissions/annul", Some("till"), last).await;
        let alone = json!({
            "ticket": tickets[2], "gate": "south", "device": "alone", "device_seq": n, "scanned_at": format!("{day}T10:04:00Z"),
        });
        self.post(
            "/v1/admissions/batch",
            Some("gate"),
            json!({ "venue": QUAY, "scans": [alone] }),
        )
        .await;
    }

    /// All read requests whose responses depend on the requests of both days.
    fn read_requests(&self) -> Vec<(String, Option<&'static str>)> {
        let (from, to) = (DAYS[0].0, DAYS[1].1);
        let mut read_requests = vec![
            ("/v1/venues".to_owned(), None),
            ("/v1/products".to_owned(), None),
            ("/v1/events?limit=1000".to_owned(), Some(ADMIN)),
            ("/v1/admin/tokens".to_owned(), Some(ADMIN)),
            ("/v1/admin/limits".to_owned(), Some(ADMIN)),
            // A revoked token stays revoked.
            ("/v1/admin/tokens".to_owned(), Some("former")),
        ];
        for (venue, products) in VENUES {
            let path = |rest: &str| format!("/v1/venues/{venue}{rest}");
            read_requests.extend(["", "/products", "/ticket-keys"].map(|rest| (path(rest), None)));
            for product in products {
                // All days for which slots exist.
                read_requests.push((
                    path(&format!("/availability?product={product}&from={from}&to=2026-06-30")),
                    None,
                ));
            }
            let reports = ["footfall", "revenue", "channels", "no-shows"]
                .map(|report| format!("/reports/{report}?from={from}&to={to}"));
            let staff = ["/audit?limit=1000", "/ledger?limit=1000", "/occupancy"].map(str::to_owned);
            let bundle = format!("/gate-bundle?from={from}&to={to}");
            read_requests.extend(
                reports
                    .iter()
                    .chain(&staff)
                    .chain([&bundle])
                    .map(|rest| (path(rest), Some("chief"))),
            );
        }
        for drawer in ["till-1", "spare-1", "till-2", "spare-2"] {
            read_requests.push((format!("/v1/venues/{QUAY}/drawers/{drawer}"), Some("till")));
        }
        read_requests.extend(self.bookings.iter().map(|booking| (booking.clone(), None)));
        read_requests.extend(
            self.tickets
                .iter()
                .map(|ticket| (format!("/v1/tickets/{ticket}"), None)),
        );
        read_requests
    }
}

/// Adds entries to each shard's log until a checkpoint purges its beginning.
async fn until_purged(cluster: &Cluster) {
    let deadline = || Instant::now() + wait::TIMEOUT;
    for shard in cluster.shards() {
        for turn in 0..PROBES_PER_SHARD {
            for step in [ProbeStep::Hold, ProbeStep::Release] {
                let probe = Probe { prober: 1, turn, step };
                cluster.client().probe(shard, probe, deadline()).await.unwrap();
            }
        }
        wait::until(&format!("a shorter log of shard {shard}"), async || {
            let replicas = cluster.replicas_of(shard).await;
            let (_, replica) = replicas.first().ok_or("no answer")?;
            match replica.purged {
                0 => Err(format!("none of the {} log entries is purged yet", replica.last_log)),
                _ => Ok(()),
            }
        })
        .await;
    }
}

/// Writes a fixture: the data directory and the router's responses.
fn write(name: &str, data: &Path, answers: Option<(&Recording, &[Exchange])>) {
    let fixture = fixtures().join(name);
    let _ = std::fs::remove_dir_all(&fixture);
    write_data(data, &fixture.join("node-1"));
    if let Some((recording, exchanges)) = answers {
        write_answers(&fixture, recording, exchanges);
    }
}

/// False for commands that cannot be repeated: claims expire, and requests that manage tokens, scan tickets or retire
/// the keys that sign tickets have no stored response.
fn is_repeatable(exchange: &Exchange) -> bool {
    let body = exchange.body.as_ref().map(Value::to_string).unwrap_or_default();
    let is_stored = !["/v1/admin/tokens", "/v1/admissions", "/retire"]
        .iter()
        .any(|part| exchange.path.contains(part));
    is_stored && !body.contains("\"claim\"")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "writes the fixtures again, with the programs of the first release"]
async fn write_fixtures_of_two_days() {
    let folder = tempfile::tempdir().unwrap();
    let (library, programs) = (library(folder.path()).unwrap(), FIRST_RELEASE.folder().unwrap());
    let settings = flags_with_claim_key(folder.path());
    let start = async |moment: Timestamp| {
        let node = node_at(CLUSTER, folder.path(), &library, moment).programs(&programs);
        node.keep_log_entries(KEPT_LOG_ENTRIES)
            .router_flags(&settings)
            .start()
            .await
    };

    let cluster = start(morning(DAYS[0].0)).await;
    cluster.import(NETWORK).await;
    let mut story = Story::begin(&cluster);
    story.set_up().await;
    story.business(1, DAYS[0]).await;
    cluster.shut_down();

    let begun = std::time::Instant::now();
    let mut cluster = start(morning(DAYS[1].0)).await;
    until_purged(&cluster).await;
    // All changes from here on exist only in the Raft log, because the node is killed before it flushes its database.
    cluster.import(&NETWORK.replace("price: 1400", "price: 1500")).await;
    story.continue_at(&cluster);
    story.business(2, DAYS[1]).await;
    let moment = morning(DAYS[1].0) + SignedDuration::try_from(begun.elapsed()).unwrap();
    let (recording, exchanges) = story
        .record(&cluster, story.read_requests(), is_repeatable, moment)
        .await;
    assert_eq!(recording.cluster_version, 5);
    let backups = folder.path().join("backups");
    let rotunda = |words: &[&str]| {
        let mut command = Command::new(programs.join("rotunda"));
        let output = tokio::task::block_in_place(|| command.args(words).output().unwrap());
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };
    let (to, seed) = (backups.display().to_string(), format!("http://{}", cluster.grpc(1)));
    rotunda(&["backup", "create", "--to", &to, "--seed", &seed]);
    cluster.kill(1);
    write("version-5", &cluster.data(1), Some((&recording, &exchanges)));
    let into = folder.path().join("restored");
    let (place, node) = (into.display().to_string(), format!("1={seed}"));
    rotunda(&[
        "backup",
        "restore",
        "--from",
        &to,
        "--cluster",
        RESTORED,
        "--into",
        &place,
        "--node",
        &node,
    ]);
    write("restored", &into.join("node-1"), None);
    let _ = std::fs::remove_dir_all(fixtures().join("backup"));
    copy(&backups, &fixtures().join("backup"));
}

/// A cluster whose data format stays at version 3. A new cluster raises the version by itself only while it is unused,
/// and this one is used first.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "writes a fixture again, with the programs of the first release"]
async fn write_the_fixture_of_version_3() {
    let folder = tempfile::tempdir().unwrap();
    let (library, programs) = (library(folder.path()).unwrap(), FIRST_RELEASE.folder().unwrap());
    let settings = flags_with_claim_key(folder.path());
    let begun = std::time::Instant::now();
    let builder = node_at(CLUSTER, folder.path(), &library, morning(DAYS[0].0)).programs(&programs);
    let cluster = create_cluster_in_use(builder.router_flags(&settings), 1, &library).await;
    cluster.import(NETWORK).await;
    let mut story = Story::begin(&cluster);
    story.set_up().await;
    story.business(1, DAYS[0]).await;
    let moment = morning(DAYS[0].0) + SignedDuration::try_from(begun.elapsed()).unwrap();
    let (recording, exchanges) = story
        .record(&cluster, story.read_requests(), is_repeatable, moment)
        .await;
    assert_eq!(recording.cluster_version, 3);
    let data = cluster.data(1);
    cluster.shut_down();
    write("version-3", &data, Some((&recording, &exchanges)));
}

/// Flags of a router that trusts claims signed with [`MEMBERS`].
fn flags_with_claim_key(folder: &Path) -> String {
    let public: String = public_key(&MEMBERS).iter().map(|byte| format!("{byte:02x}")).collect();
    let settings = folder.join("router.toml");
    std::fs::write(
        &settings,
        format!("[[claim_key]]\nname = \"members\"\npublic = \"{public}\"\n"),
    )
    .unwrap();
    format!("--config {}", settings.display())
}
