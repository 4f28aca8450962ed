//! Records a fixture: sends requests to the programs of a release, and writes their data directory and responses. The
//! modules `story` of the releases say which requests.

use std::collections::BTreeMap;
use std::path::Path;

use jiff::Timestamp;
use reqwest::Method;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::report::print_uncaptured;
use serde_json::{Value, json};

use super::{ADMIN, Callers, Exchange, Recording, body_of, copy, states, without_volatile_fields};

/// Sends requests to a cluster and records them.
pub(crate) struct Story {
    pub(crate) callers: Callers,
    sent: Vec<Exchange>,
    /// Paths of all bookings so far.
    pub(crate) bookings: Vec<String>,
    /// Ids of all tickets so far.
    pub(crate) tickets: Vec<String>,
}

impl Story {
    pub(crate) fn begin(cluster: &Cluster) -> Self {
        Self {
            callers: Callers::of(cluster, &BTreeMap::new()),
            sent: Vec::new(),
            bookings: Vec::new(),
            tickets: Vec::new(),
        }
    }

    /// Sends further requests to a cluster that was started on the same data.
    pub(crate) fn continue_at(&mut self, cluster: &Cluster) {
        self.callers = Callers::of(cluster, &self.callers.secrets);
    }

    /// Sends a request and records it. Returns status and body.
    pub(crate) async fn send(
        &mut self,
        method: Method,
        path: &str,
        token: Option<&str>,
        body: Option<Value>,
    ) -> (u16, Value) {
        let key = (method == Method::POST).then(|| uuid::Uuid::new_v4().to_string());
        let mut exchange = Exchange {
            method: method.to_string(),
            path: path.to_owned(),
            token: token.map(str::to_owned),
            key,
            body,
            status: 0,
            answer: Value::Null,
        };
        let answer = exchange.repeat(&self.callers).await;
        exchange.status = answer.status;
        exchange.answer = answer.json();
        let response = (exchange.status, exchange.answer.clone());
        self.sent.push(exchange);
        response
    }

    /// Sends a request that must succeed.
    pub(crate) async fn done(&mut self, method: Method, path: &str, token: Option<&str>, body: Value) -> Value {
        let (status, answer) = self.send(method.clone(), path, token, Some(body)).await;
        assert!((200..300).contains(&status), "{method} {path}: {status} {answer}");
        answer
    }

    pub(crate) async fn post(&mut self, path: &str, token: Option<&str>, body: Value) -> Value {
        self.done(Method::POST, path, token, body).await
    }

    /// Creates a token with this role.
    pub(crate) async fn grant(&mut self, name: &str, role: &str, venues: &[&str]) {
        let grant = json!({ "name": name, "role": role, "venues": venues });
        let issued = self.post("/v1/admin/tokens", Some(ADMIN), grant).await;
        self.callers
            .secrets
            .insert(name.to_owned(), issued["secret"].as_str().unwrap().to_owned());
    }

    /// Holds the given lines of slot, unit and quantity. Returns the booking's path.
    pub(crate) async fn hold(
        &mut self,
        venue: &str,
        channel: &str,
        token: Option<&str>,
        lines: &[(String, &str, u32)],
    ) -> String {
        let lines = lines
            .iter()
            .map(|(slot, unit, quantity)| json!({ "slot": slot, "unit": unit, "quantity": quantity }));
        let hold = json!({ "venue": venue, "channel": channel, "lines": lines.collect::<Vec<_>>() });
        let held = self.post("/v1/bookings", token, hold).await;
        self.note(&held)
    }

    /// Remembers a new booking. Returns its path.
    pub(crate) fn note(&mut self, held: &Value) -> String {
        let id = held["id"].as_str().unwrap().to_owned();
        let path = format!("/v1/bookings/{id}");
        self.bookings.push(path.clone());
        path
    }

    /// Confirms a booking. Returns its tickets.
    pub(crate) async fn confirm(&mut self, booking: &str, token: Option<&str>, payment: Value) -> Vec<String> {
        let sold = self.post(&format!("{booking}/confirm"), token, payment).await;
        let tickets = sold["tickets"].as_array().unwrap();
        let tickets: Vec<String> = tickets
            .iter()
            .map(|ticket| ticket["id"].as_str().unwrap().to_owned())
            .collect();
        self.tickets.extend(tickets.iter().cloned());
        tickets
    }

    /// Sends the read requests, each a path and the name of a token. Then sends the earlier commands again, which are
    /// answered from stored results. Returns all responses.
    pub(crate) async fn record(
        &self,
        cluster: &Cluster,
        read_requests: Vec<(String, Option<&str>)>,
        is_repeatable: fn(&Exchange) -> bool,
        moment: Timestamp,
    ) -> (Recording, Vec<Exchange>) {
        let mut exchanges = Vec::new();
        for (path, token) in read_requests {
            let mut exchange = Exchange {
                method: "GET".to_owned(),
                path,
                token: token.map(str::to_owned),
                key: None,
                body: None,
                status: 0,
                answer: Value::Null,
            };
            let answer = exchange.repeat(&self.callers).await;
            exchange.status = answer.status;
            exchange.answer = without_volatile_fields(body_of(&answer));
            assert_ne!(exchange.answer["has_more"], true, "{}", exchange.path);
            exchanges.push(exchange);
        }
        let is_kept = |exchange: &&Exchange| exchange.key.is_some() && is_repeatable(exchange);
        for exchange in self.sent.iter().filter(is_kept) {
            let again = exchange.repeat(&self.callers).await;
            assert!(again.replayed, "{exchange:?}: {again:?}");
            exchanges.push(Exchange {
                status: again.status,
                answer: without_volatile_fields(again.json()),
                ..exchange.clone()
            });
        }
        let recording = Recording {
            moment_ms: moment.as_millisecond(),
            cluster_version: cluster.client().map().cluster_version().into(),
            shards: states(cluster).await,
            secrets: self.callers.secrets.clone(),
        };
        (recording, exchanges)
    }
}

/// Copies a node's data directory into a fixture.
pub(crate) fn write_data(data: &Path, to: &Path) {
    copy(data, to);
    for database in ["raftdb", "statedb"] {
        for file in std::fs::read_dir(to.join(database)).unwrap() {
            let file = file.unwrap();
            let name = file.file_name().into_string().unwrap();
            // RocksDB's text log and its list of options, which the database does not need.
            if name.starts_with("LOG") || name.starts_with("OPTIONS") {
                std::fs::remove_file(file.path()).unwrap();
            }
        }
    }
}

/// Writes the properties and the requests of a fixture.
pub(crate) fn write_answers(fixture: &Path, recording: &Recording, exchanges: &[Exchange]) {
    let lines = exchanges
        .iter()
        .map(|exchange| serde_json::to_string(exchange).unwrap());
    let lines: Vec<String> = std::iter::once(serde_json::to_string(recording).unwrap())
        .chain(lines)
        .collect();
    std::fs::write(fixture.join("answers.jsonl"), lines.join("\n") + "\n").unwrap();
    print_uncaptured(format!("{} exchanges in {}", exchanges.len(), fixture.display()));
}
