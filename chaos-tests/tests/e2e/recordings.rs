//! What the fixtures of all releases share: the requests and responses that are recorded beside a data directory, and
//! their comparison with the responses of the current programs. [`story`] records them. `first_release` and
//! `second_release` say what each fixture contains, and how its cluster is started.
//!
//! Tests set the clocks to the time at which the responses were recorded. So the same holds are open as then, and each
//! response can be compared completely, in whatever year the tests run.

pub(crate) mod story;

use std::collections::BTreeMap;
use std::path::Path;

use reqwest::Method;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::wait;
use rotunda_history::answers::Answer;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Name for the token that the router is started with, which is not stored in the cluster.
pub(crate) const ADMIN: &str = "admin";

/// Properties of a recorded data directory.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Recording {
    /// The nodes' time when the last response was recorded, in milliseconds since 1970.
    pub(crate) moment_ms: i64,
    pub(crate) cluster_version: u64,
    pub(crate) shards: Vec<State>,
    /// Secrets by name: tokens and cookies, including revoked ones, and the codes and ids that a test needs.
    pub(crate) secrets: BTreeMap<String, String>,
}

/// Index and hash of a shard's state.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct State {
    pub(crate) shard: u64,
    pub(crate) applied: u64,
    hash: String,
}

/// A recorded request and its response.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Exchange {
    pub(crate) method: String,
    pub(crate) path: String,
    /// Name of the token or cookie that was sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) token: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) key: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) body: Option<Value>,
    pub(crate) status: u16,
    pub(crate) answer: Value,
}

impl Exchange {
    /// Repeats the request. With an idempotency key it returns the stored response and changes nothing.
    async fn repeat(&self, callers: &Callers) -> Answer {
        let request = Request {
            method: Method::from_bytes(self.method.as_bytes()).unwrap(),
            path: self.path.clone(),
            key: self.key.clone(),
            body: self.body.clone(),
        };
        let completed = callers.named(self.token.as_deref()).send_until_answered(&request).await;
        completed.answer().expect("an answer").clone()
    }
}

/// The clients of a cluster's first router.
pub(crate) struct Callers {
    url: String,
    admin_token: String,
    /// See [`Recording::secrets`].
    pub(crate) secrets: BTreeMap<String, String>,
}

impl Callers {
    fn of(cluster: &Cluster, secrets: &BTreeMap<String, String>) -> Self {
        Self {
            url: cluster.http_url(),
            admin_token: cluster.token().to_owned(),
            secrets: secrets.clone(),
        }
    }

    /// A client with the token or cookie of this name, or a visitor.
    fn named(&self, name: Option<&str>) -> Visitor {
        let visitor = Visitor::new(&self.url);
        match name {
            None => visitor,
            Some(ADMIN) => visitor.with_token(&self.admin_token),
            // A cookie is `NAME=VALUE`, and no token has this sign.
            Some(name) if self.secrets[name].contains('=') => visitor.with_session(&self.secrets[name]),
            Some(name) => visitor.with_token(&self.secrets[name]),
        }
    }
}

/// The body as JSON. Another one, such as CSV, becomes a string.
fn body_of(answer: &Answer) -> Value {
    serde_json::from_slice(&answer.body).unwrap_or_else(|_| String::from_utf8_lossy(&answer.body).into())
}

/// Reads the properties and the requests of a fixture.
pub(crate) fn read(fixture: &Path) -> (Recording, Vec<Exchange>) {
    let text = std::fs::read_to_string(fixture.join("answers.jsonl")).unwrap();
    let (first, rest) = text.split_once('\n').unwrap();
    let exchanges = rest.lines().map(|line| serde_json::from_str(line).unwrap());
    (serde_json::from_str(first).unwrap(), exchanges.collect())
}

/// Removes fields that legitimately change: the log index, which grows with each election; the time of a gate bundle
/// (the keys and void tickets that an offline gate needs), and its signature; the router's own settings; times that
/// are relative to now; and the text of refusals.
fn without_volatile_fields(mut answer: Value) -> Value {
    const CHANGING: [&str; 4] = ["as_of", "expires_in", "next_attempt_at", "oldest_pending_seconds"];
    match &mut answer {
        Value::Object(fields) => {
            if fields.contains_key("trace_id") {
                fields.retain(|name, _| name == "code");
            }
            fields.retain(|name, _| !CHANGING.contains(&name.as_str()) && !name.starts_with("rate_limit"));
            if let Some(Value::String(text)) = fields.get("text")
                && text.starts_with("rotunda-gate-bundle")
            {
                let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("as-of ")).collect();
                let text = lines.join("\n");
                fields.insert("text".to_owned(), text.into());
                fields.remove("signature");
            }
            fields
                .values_mut()
                .for_each(|value| *value = without_volatile_fields(value.take()));
        }
        Value::Array(values) => values
            .iter_mut()
            .for_each(|value| *value = without_volatile_fields(value.take())),
        _ => {}
    }
    answer
}

/// Lists fields of `then` that are missing or different in `now`. New fields are allowed.
fn compare(then: &Value, now: &Value, place: &str, differences: &mut Vec<String>) {
    match (then, now) {
        (Value::Object(then), Value::Object(now)) => {
            for (name, value) in then {
                compare(
                    value,
                    now.get(name).unwrap_or(&Value::Null),
                    &format!("{place}/{name}"),
                    differences,
                );
            }
        }
        (Value::Array(then), Value::Array(now)) if then.len() == now.len() => {
            for (index, (then, now)) in then.iter().zip(now).enumerate() {
                compare(then, now, &format!("{place}/{index}"), differences);
            }
        }
        (then, now) if then == now => {}
        (then, now) => differences.push(format!("{place}: {then} then, {now} now")),
    }
}

/// The state of each shard.
async fn states(cluster: &Cluster) -> Vec<State> {
    let mut states = Vec::new();
    for shard in cluster.shards() {
        let replicas = cluster.replicas_of(shard).await;
        let (_, replica) = replicas.first().expect("a replica of each shard");
        states.push(State {
            shard,
            applied: replica.applied,
            hash: replica.state_hash.iter().map(|byte| format!("{byte:02x}")).collect(),
        });
    }
    states
}

/// Copies a directory, so that the fixture is not modified.
pub(crate) fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let to = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => copy(&entry.path(), &to),
            false => drop(std::fs::copy(entry.path(), to).unwrap()),
        }
    }
}

/// Compares the cluster's version and the states of the shards with the recorded ones. This must happen before commands
/// are repeated, because repeated commands advance the log's time.
pub(crate) async fn check_states(cluster: &mut Cluster, recording: &Recording) {
    let version = cluster.client().map().cluster_version();
    assert_eq!(u64::from(version), recording.cluster_version);
    cluster.until_replicas_agree().await;
    for (then, now) in recording.shards.iter().zip(states(cluster).await) {
        assert_eq!(
            (then.shard, &then.hash),
            (now.shard, &now.hash),
            "the log applies to another state than it did"
        );
        assert!(now.applied >= then.applied, "{now:?} lacks entries of {then:?}");
    }
}

/// Lists differences between current and recorded responses.
async fn differences<'a>(
    cluster: &Cluster,
    recording: &Recording,
    exchanges: impl Iterator<Item = &'a Exchange>,
) -> Vec<String> {
    let callers = Callers::of(cluster, &recording.secrets);
    let mut differences = Vec::new();
    for exchange in exchanges {
        let now = exchange.repeat(&callers).await;
        let place = format!("{} {}", exchange.method, exchange.path);
        if now.status != exchange.status {
            differences.push(format!("{place}: {} then, {} now", exchange.status, now.status));
        }
        if exchange.key.is_some() && !now.replayed {
            differences.push(format!("{place}: its key is forgotten"));
        }
        compare(
            &exchange.answer,
            &without_volatile_fields(body_of(&now)),
            &place,
            &mut differences,
        );
    }
    differences
}

/// Checks that all responses equal the recorded ones.
pub(crate) async fn check_answers(cluster: &mut Cluster, recording: &Recording, exchanges: &[Exchange]) {
    // Quotas and tokens are part of the shard map, which the router may have read before the node had applied the end
    // of its log.
    wait::until("the router to have the newest map", async || {
        let from_shard_map = |exchange: &&Exchange| exchange.method == "GET" && exchange.path.starts_with("/v1/admin/");
        let behind = differences(cluster, recording, exchanges.iter().filter(from_shard_map)).await;
        if behind.is_empty() {
            Ok(())
        } else {
            Err(behind.join("\n"))
        }
    })
    .await;
    let differences = differences(cluster, recording, exchanges.iter()).await;
    cluster.assert_processes_run();
    print_uncaptured(format!("{} answers compared", exchanges.len()));
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
