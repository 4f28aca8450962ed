//! Museums that are open during changes of daylight saving time, tested through the HTTP API. The wall clocks of real
//! nodes are set to the days of the changes, and visitors, gates and managers act around hours that occur twice or not
//! at all.
//!
//! The nodes' clocks only move forward, from one change to the next, and each node is restarted with its new time.
//! `clock_jump` tests clocks that jump while a node runs.

use std::time::Duration;

use jiff::Timestamp;
use reqwest::Method;
use rotunda_chaos::cluster::{Cluster, http};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::wait;
use rotunda_history::answers::Answer;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::{fault_library, has_fault_library};

/// Slots of 30 minutes with five places each. Tickets are valid from the start of their slot until its end.
const MUSEUMS: &str = include_str!("daylight_saving.yaml");
const LISBON: &str = "lisbon-night";
const LORD_HOWE: &str = "lord-howe-night";
const NEW_YORK: &str = "new-york-late";
const PLACES: u64 = 5;

/// A range of local times of one day: from, to (exclusive), and the UTC offset of its slots.
type TimeRange = (&'static str, &'static str, &'static str);

/// The ids of all slots that begin within these ranges of these days.
fn slots(days: &[(&str, &[TimeRange])]) -> Vec<String> {
    let minutes = |time: &str| -> u32 {
        let (hour, minute) = time.split_once(':').unwrap();
        hour.parse::<u32>().unwrap() * 60 + minute.parse::<u32>().unwrap()
    };
    let mut ids = Vec::new();
    for (day, ranges) in days {
        for (from, to, offset) in *ranges {
            for minute in (minutes(from)..minutes(to)).step_by(30) {
                ids.push(format!("general@{day}T{:02}:{:02}{offset}", minute / 60, minute % 60));
            }
        }
    }
    ids
}

struct TestMuseums {
    cluster: Cluster,
    visitor: Visitor,
    /// Number of tickets that gates have scanned so far.
    scans: u64,
}

impl TestMuseums {
    /// Restarts every node with its wall clock set to this time.
    async fn restart_at(&mut self, time: &str) {
        let target: Timestamp = time.parse().unwrap();
        let nodes = self.cluster.nodes();
        nodes.iter().for_each(|node| self.cluster.kill(*node));
        let off = target.as_millisecond() - Timestamp::now().as_millisecond();
        for node in nodes {
            self.cluster.fault_control(node).set_clock_offset(off);
            self.cluster.start_node(node);
        }
        self.cluster.until_leaders_elected().await;
        for (_, venue) in self.cluster.venues() {
            let deadline = Instant::now() + wait::TIMEOUT;
            let filled = self.cluster.client().fill_calendar(venue, deadline).await;
            filled.expect("slots for the following days");
        }
    }

    async fn available(&self, venue: &str, from: &str, to: &str) -> Value {
        let path = format!("/v1/venues/{venue}/availability?product=general&from={from}&to={to}");
        let settled = self.visitor.send_until_answered(&Request::get(path)).await;
        let answer = settled.answer().expect("availability");
        assert!(answer.is_success(), "{answer:?}");
        answer.json()
    }

    /// Waits until exactly these slots are listed for the days `from..=to`.
    async fn until_listed(&self, venue: &str, (from, to): (&str, &str), wanted: &[String]) {
        wait::until(&format!("the slots of {venue} from {from} to {to}"), async || {
            let shown = self.available(venue, from, to).await;
            let shown = shown["slots"].as_array().unwrap();
            let ids: Vec<&str> = shown.iter().map(|slot| slot["id"].as_str().unwrap()).collect();
            if ids == wanted {
                Ok(())
            } else {
                let missing: Vec<&String> = wanted.iter().filter(|id| !ids.contains(&id.as_str())).collect();
                let others: Vec<&&str> = ids.iter().filter(|id| !wanted.contains(&(**id).to_owned())).collect();
                Err(format!("{} slots, without {missing:?}, with {others:?}", ids.len()))
            }
        })
        .await;
    }

    async fn until_vacancies(&self, venue: &str, day: &str, slot: &str, wanted: u64) {
        wait::until(&format!("{wanted} vacancies in {slot}"), async || {
            let shown = self.available(venue, day, day).await;
            let slots = shown["slots"].as_array().unwrap();
            let found = slots.iter().find(|known| known["id"] == slot);
            match found.and_then(|slot| slot["vacancies"].as_u64()) {
                Some(left) if left == wanted => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
        .await;
    }

    async fn hold(&self, venue: &str, slot: &str, quantity: u64) -> Answer {
        let line = json!({ "slot": slot, "unit": "adult", "quantity": quantity });
        let body = json!({ "venue": venue, "lines": [line], "channel": "web" });
        let settled = self
            .visitor
            .send_until_answered(&Request::post("/v1/bookings", Some(body)))
            .await;
        settled.answer().expect("an answer to the hold").clone()
    }

    /// Buys this number of places. Returns the tickets.
    async fn buy(&self, venue: &str, slot: &str, quantity: u64) -> Vec<String> {
        let held = self.hold(venue, slot, quantity).await;
        assert!(held.is_success(), "{slot}: {held:?}");
        assert_eq!(held.json()["lines"][0]["slot"], slot);
        let id = held.json()["id"].as_str().unwrap().to_owned();
        let confirm = Request::post(format!("/v1/bookings/{id}/confirm"), None);
        let settled = self.visitor.send_until_answered(&confirm).await;
        let sold = settled.answer().expect("an answer to the confirm").json();
        assert_eq!(sold["status"], "confirmed", "{sold}");
        let tickets = sold["tickets"].as_array().unwrap();
        assert!(tickets.iter().all(|ticket| ticket["slot"] == slot), "{sold}");
        let ids = tickets.iter().map(|ticket| ticket["id"].as_str().unwrap().to_owned());
        ids.collect()
    }

    async fn expect_refusal(&self, venue: &str, slot: &str, quantity: u64, code: &str) {
        let answer = self.hold(venue, slot, quantity).await;
        assert_eq!(answer.code(), code, "{slot}: {answer:?}");
    }

    /// Sends a request with the admin token.
    async fn staff(&self, method: Method, path: &str, body: Option<Value>) -> Value {
        let mut request = http()
            .request(method, format!("{}{path}", self.cluster.http_url()))
            .bearer_auth(self.cluster.token())
            .header("idempotency-key", uuid::Uuid::new_v4().to_string())
            .timeout(Duration::from_secs(15));
        if let Some(body) = body {
            request = request.json(&body);
        }
        let answer = request.send().await.expect("an answer to the staff");
        let status = answer.status();
        let body: Value = answer.json().await.expect("JSON");
        assert!(status.is_success(), "{path}: {status} {body}");
        body
    }

    /// Result of a scan at an online gate: `accepted`, or the reason of the refusal.
    async fn admit(&mut self, venue: &str, ticket: &str) -> String {
        self.scans += 1;
        let scan = json!({
            "venue": venue, "ticket": ticket, "gate": "main", "device": "online", "device_seq": self.scans,
        });
        admission_result(&self.staff(Method::POST, "/v1/admissions", Some(scan)).await)
    }

    /// Result of a scan that an offline gate recorded at this time on its own clock and uploads later.
    async fn upload_scan(&mut self, venue: &str, ticket: &str, scanned_at: &str) -> String {
        self.scans += 1;
        let scan = json!({
            "ticket": ticket, "gate": "main", "device": "offline", "device_seq": self.scans, "scanned_at": scanned_at,
        });
        let batch = json!({ "venue": venue, "scans": [scan] });
        admission_result(&self.staff(Method::POST, "/v1/admissions/batch", Some(batch)).await["scans"][0])
    }

    /// Hours of a day in which visitors entered, and how many, according to the footfall report. A museum's day ends
    /// when the museum closes, even if that is after midnight.
    async fn hours(&self, venue: &str, day: &str) -> Vec<(String, u64)> {
        let path = format!("/v1/venues/{venue}/reports/footfall?from={day}");
        let report = self.staff(Method::GET, &path, None).await;
        let hours = report["hours"].as_array().unwrap();
        hours
            .iter()
            .map(|hour| {
                assert_eq!(hour["day"], day, "{report}");
                (
                    hour["hour"].as_str().unwrap().to_owned(),
                    hour["entered"].as_u64().unwrap(),
                )
            })
            .collect()
    }
}

fn admission_result(admission: &Value) -> String {
    let result = admission["result"].as_str().unwrap();
    admission["reason"].as_str().unwrap_or(result).to_owned()
}

fn at(hour: &str, entered: u64) -> (String, u64) {
    (hour.to_owned(), entered)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: clocks jump"]
async fn repeated_and_skipped_hours_are_sold_correctly() {
    let folder = tempfile::tempdir().expect("a folder");
    let Some(library) = fault_library(folder.path(), "clocks set to other days") else {
        return;
    };
    let cluster = Cluster::builder()
        .shards(1)
        .faults(&library)
        .router_flags("--trusted-proxy 127.0.0.0/8 --rate-limit 10000/60s")
        .start()
        .await;
    if !has_fault_library(&cluster, "clocks set to other days") {
        return;
    }
    cluster.import(MUSEUMS).await;
    let visitor = Visitor::new(&cluster.http_url());
    let mut museums = TestMuseums {
        cluster,
        visitor,
        scans: 0,
    };
    new_york_after_midnight(&mut museums).await;
    lisbon_in_spring(&mut museums).await;
    lord_howe_in_autumn(&mut museums).await;
    lord_howe_in_spring(&mut museums).await;
    lisbon_in_autumn(&mut museums).await;
    museums.cluster.assert_processes_run();
}

/// Slots after midnight belong to the day on which the museum opened, for visitors, gates and reports.
async fn new_york_after_midnight(museums: &mut TestMuseums) {
    museums.restart_at("2027-03-05T12:00:00-05:00").await;
    let friday = slots(&[
        ("2027-03-05", &[("10:00", "24:00", "-05:00")]),
        ("2027-03-06", &[("00:00", "01:00", "-05:00")]),
    ]);
    let saturday = slots(&[
        ("2027-03-06", &[("10:00", "24:00", "-05:00")]),
        ("2027-03-07", &[("00:00", "01:00", "-05:00")]),
    ]);
    museums
        .until_listed(NEW_YORK, ("2027-03-05", "2027-03-05"), &friday)
        .await;
    museums
        .until_listed(NEW_YORK, ("2027-03-06", "2027-03-06"), &saturday)
        .await;
    museums.until_listed(NEW_YORK, ("2027-03-07", "2027-03-11"), &[]).await;
    let both = [friday, saturday].concat();
    museums
        .until_listed(NEW_YORK, ("2027-03-05", "2027-03-06"), &both)
        .await;
    let (twelve, half_past) = ("general@2027-03-06T00:00-05:00", "general@2027-03-06T00:30-05:00");
    let early = museums.buy(NEW_YORK, twelve, 2).await;
    let late = museums.buy(NEW_YORK, half_past, 1).await;
    assert_eq!(
        museums.admit(NEW_YORK, &early[0]).await,
        "outside_window",
        "at noon the slot has not begun"
    );

    // At 00:10 a slot that has begun is sold only at the counter, later slots to everybody.
    museums.restart_at("2027-03-06T00:10:00-05:00").await;
    museums
        .until_vacancies(NEW_YORK, "2027-03-05", half_past, PLACES - 1)
        .await;
    museums.expect_refusal(NEW_YORK, twelve, 1, "slot_in_past").await;
    museums.buy(NEW_YORK, half_past, 1).await;
    let line = json!({ "slot": twelve, "unit": "adult", "quantity": 1 });
    let walk_in = json!({ "venue": NEW_YORK, "lines": [line], "channel": "counter" });
    let sold = museums.staff(Method::POST, "/v1/bookings", Some(walk_in)).await;
    assert_eq!(sold["status"], "held", "{sold}");
    assert_eq!(museums.admit(NEW_YORK, &early[0]).await, "accepted");
    assert_eq!(museums.admit(NEW_YORK, &early[0]).await, "duplicate");
    assert_eq!(museums.admit(NEW_YORK, &late[0]).await, "outside_window");
    assert_eq!(
        museums
            .upload_scan(NEW_YORK, &late[0], "2027-03-06T00:40:00-05:00")
            .await,
        "accepted"
    );
    assert_eq!(
        museums
            .upload_scan(NEW_YORK, &early[1], "2027-03-05T23:59:00-05:00")
            .await,
        "outside_window"
    );
    assert_eq!(
        museums
            .upload_scan(NEW_YORK, &early[1], "2027-03-04T00:10:00-05:00")
            .await,
        "wrong_day"
    );
    assert_eq!(
        museums.hours(NEW_YORK, "2027-03-05").await,
        [at("2027-03-06T00:00:00-05:00", 2)],
        "visits after midnight must count for Friday"
    );
    assert_eq!(museums.hours(NEW_YORK, "2027-03-06").await, []);
}

/// Clocks go from 01:00 to 02:00. The day has 23 hours, and the skipped slots cannot be booked.
async fn lisbon_in_spring(museums: &mut TestMuseums) {
    museums.restart_at("2027-03-27T12:00:00+00:00").await;
    let change: &[TimeRange] = &[("00:00", "01:00", "+00:00"), ("02:00", "24:00", "+01:00")];
    let day = slots(&[("2027-03-28", change)]);
    assert_eq!(day.len(), 46);
    museums.until_listed(LISBON, ("2027-03-28", "2027-03-28"), &day).await;
    let before = slots(&[("2027-03-27", &[("00:00", "24:00", "+00:00")])]);
    let after = slots(&[("2027-03-29", &[("00:00", "24:00", "+01:00")])]);
    let around = [before, day, after].concat();
    museums
        .until_listed(LISBON, ("2027-03-27", "2027-03-29"), &around)
        .await;
    until_month_listed(museums, LISBON, ("2027-03-27", "2027-04-26"), 30 * 48 + 46).await;
    // The skipped hour, with both offsets.
    for skipped in ["general@2027-03-28T01:00+00:00", "general@2027-03-28T01:30+01:00"] {
        museums.expect_refusal(LISBON, skipped, 1, "unknown_slot").await;
    }
    // The slot after 00:30 begins at 02:00.
    let last = museums.buy(LISBON, "general@2027-03-28T00:30+00:00", 1).await;
    let first = museums.buy(LISBON, "general@2027-03-28T02:00+01:00", 1).await;
    assert_eq!(
        museums.upload_scan(LISBON, &last[0], "2027-03-28T00:59:00+00:00").await,
        "accepted"
    );
    assert_eq!(
        museums
            .upload_scan(LISBON, &first[0], "2027-03-28T00:59:59+00:00")
            .await,
        "outside_window"
    );
    let first = museums.buy(LISBON, "general@2027-03-28T02:00+01:00", 1).await;
    assert_eq!(
        museums
            .upload_scan(LISBON, &first[0], "2027-03-28T02:00:00+01:00")
            .await,
        "accepted"
    );
    assert_eq!(
        museums.hours(LISBON, "2027-03-28").await,
        [at("2027-03-28T00:00:00+00:00", 1), at("2027-03-28T02:00:00+01:00", 1)]
    );
}

/// Clocks go from 02:00 back to 01:30: a day of 24.5 hours.
async fn lord_howe_in_autumn(museums: &mut TestMuseums) {
    museums.restart_at("2027-04-03T12:00:00+11:00").await;
    let change: &[TimeRange] = &[("00:00", "02:00", "+11:00"), ("01:30", "24:00", "+10:30")];
    let day = slots(&[("2027-04-04", change)]);
    assert_eq!(day.len(), 49);
    museums
        .until_listed(LORD_HOWE, ("2027-04-04", "2027-04-04"), &day)
        .await;
    until_month_listed(museums, LORD_HOWE, ("2027-04-03", "2027-05-02"), 29 * 48 + 49).await;
    let twice = ("general@2027-04-04T01:30+11:00", "general@2027-04-04T01:30+10:30");
    let (first, second) = sell_out_both(museums, LORD_HOWE, "2027-04-04", twice).await;

    // The first 01:50.
    museums.restart_at("2027-04-04T01:50:00+11:00").await;
    assert_eq!(museums.admit(LORD_HOWE, &first[0]).await, "accepted");
    assert_eq!(museums.admit(LORD_HOWE, &second[0]).await, "outside_window");
    assert_eq!(
        museums
            .upload_scan(LORD_HOWE, &second[0], "2027-04-04T01:50:00+10:30")
            .await,
        "accepted"
    );
    assert_eq!(
        museums
            .upload_scan(LORD_HOWE, &second[1], "2027-04-04T01:50:00+11:00")
            .await,
        "outside_window"
    );
    // The second 01:50.
    museums.restart_at("2027-04-04T01:50:00+10:30").await;
    assert_eq!(museums.admit(LORD_HOWE, &first[1]).await, "outside_window");
    assert_eq!(museums.admit(LORD_HOWE, &second[2]).await, "accepted");
    assert_eq!(
        museums.hours(LORD_HOWE, "2027-04-04").await,
        [at("2027-04-04T01:00:00+11:00", 1), at("2027-04-04T01:30:00+10:30", 2)]
    );
}

/// Clocks go from 02:00 to 02:30: a day of 23.5 hours.
async fn lord_howe_in_spring(museums: &mut TestMuseums) {
    museums.restart_at("2027-10-02T12:00:00+10:30").await;
    let change: &[TimeRange] = &[("00:00", "02:00", "+10:30"), ("02:30", "24:00", "+11:00")];
    let day = slots(&[("2027-10-03", change)]);
    assert_eq!(day.len(), 47);
    museums
        .until_listed(LORD_HOWE, ("2027-10-03", "2027-10-03"), &day)
        .await;
    until_month_listed(museums, LORD_HOWE, ("2027-10-02", "2027-10-31"), 29 * 48 + 47).await;
    for skipped in ["general@2027-10-03T02:00+10:30", "general@2027-10-03T02:00+11:00"] {
        museums.expect_refusal(LORD_HOWE, skipped, 1, "unknown_slot").await;
    }
    let after = museums.buy(LORD_HOWE, "general@2027-10-03T02:30+11:00", 1).await;
    assert_eq!(
        museums
            .upload_scan(LORD_HOWE, &after[0], "2027-10-03T02:30:00+11:00")
            .await,
        "accepted"
    );
    // The report counts by whole hours of UTC. The clocks changed in the middle of such an hour, so the hour of this
    // visit began before the change.
    assert_eq!(
        museums.hours(LORD_HOWE, "2027-10-03").await,
        [at("2027-10-03T01:30:00+10:30", 1)]
    );
}

/// Clocks go from 02:00 back to 01:00: a day of 25 hours.
async fn lisbon_in_autumn(museums: &mut TestMuseums) {
    museums.restart_at("2027-10-30T12:00:00+01:00").await;
    let change: &[TimeRange] = &[("00:00", "02:00", "+01:00"), ("01:00", "24:00", "+00:00")];
    let day = slots(&[("2027-10-31", change)]);
    assert_eq!(day.len(), 50);
    museums.until_listed(LISBON, ("2027-10-31", "2027-10-31"), &day).await;
    until_month_listed(museums, LISBON, ("2027-10-30", "2027-11-28"), 29 * 48 + 50).await;
    let twice = ("general@2027-10-31T01:30+01:00", "general@2027-10-31T01:30+00:00");
    let (first, second) = sell_out_both(museums, LISBON, "2027-10-31", twice).await;

    museums.restart_at("2027-10-31T01:40:00+01:00").await;
    assert_eq!(museums.admit(LISBON, &first[0]).await, "accepted");
    assert_eq!(museums.admit(LISBON, &second[0]).await, "outside_window");
    museums.restart_at("2027-10-31T01:40:00+00:00").await;
    assert_eq!(museums.admit(LISBON, &second[0]).await, "accepted");
    assert_eq!(museums.admit(LISBON, &first[1]).await, "outside_window");
    // A gate that went offline an hour ago uploads its scans.
    assert_eq!(
        museums
            .upload_scan(LISBON, &first[1], "2027-10-31T01:45:00+01:00")
            .await,
        "accepted"
    );
    assert_eq!(
        museums.hours(LISBON, "2027-10-31").await,
        [at("2027-10-31T01:00:00+01:00", 2), at("2027-10-31T01:00:00+00:00", 1)]
    );
}

/// Waits until the days `from..=to`, which include a change, have this number of slots, all with different ids.
async fn until_month_listed(museums: &TestMuseums, venue: &str, (from, to): (&str, &str), wanted: usize) {
    wait::until(&format!("the month of {venue} from {from}"), async || {
        let shown = museums.available(venue, from, to).await;
        let slots = shown["slots"].as_array().unwrap();
        let mut ids: Vec<&str> = slots.iter().map(|slot| slot["id"].as_str().unwrap()).collect();
        ids.sort_unstable();
        ids.dedup();
        if (slots.len(), ids.len()) == (wanted, wanted) {
            Ok(())
        } else {
            Err(format!("{} slots with {} ids, not {wanted}", slots.len(), ids.len()))
        }
    })
    .await;
}

/// Sells out two slots with the same local time but different offsets, and checks that the first sale does not affect
/// the second slot. Returns the tickets of both.
async fn sell_out_both(
    museums: &TestMuseums,
    venue: &str,
    day: &str,
    (first, second): (&str, &str),
) -> (Vec<String>, Vec<String>) {
    let of_first = museums.buy(venue, first, PLACES).await;
    museums.until_vacancies(venue, day, first, 0).await;
    museums.until_vacancies(venue, day, second, PLACES).await;
    museums.expect_refusal(venue, first, 1, "sold_out").await;
    let of_second = museums.buy(venue, second, PLACES).await;
    museums.until_vacancies(venue, day, second, 0).await;
    museums.expect_refusal(venue, second, 1, "sold_out").await;
    (of_first, of_second)
}
