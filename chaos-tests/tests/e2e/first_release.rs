//! Opens data directories of the first release with the current programs. The directories are committed under
//! `fixtures/first-release`, together with requests and the responses of that release's router. [`story`] has created
//! them.
//!
//! The nodes' clocks are set to the time at which the responses were recorded. So the same holds are open as then, and
//! each response can be compared completely, in whatever year the tests run.

mod story;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use jiff::Timestamp;
use reqwest::Method;
use rotunda_chaos::binaries;
use rotunda_chaos::cluster::{Builder, Cluster};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::wait;
use rotunda_history::answers::Answer;
use rotunda_inventory::rows::ORDERED_TABLES;
use rotunda_node::budget::Budget;
use rotunda_node::shards::machine::{AppliedProgress, BookingMachine};
use rotunda_protocol::version::PLACEMENT;
use rotunda_raft_storage::{GroupId, Identity, Store, StoreConfig};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tempfile::TempDir;
use tokio::time::Instant;

use crate::{fault_library, has_fault_library};

/// Name for the token that the router is started with, which is not stored in the cluster.
const ADMIN: &str = "admin";

/// Name of the recorded clusters.
const CLUSTER: &str = "harbour";

/// Name of the cluster that was restored from a backup.
const RESTORED: &str = "restored";

/// Properties of a recorded data directory.
#[derive(Debug, Serialize, Deserialize)]
struct Recording {
    /// The nodes' time when the last response was recorded, in milliseconds since 1970.
    moment_ms: i64,
    cluster_version: u64,
    shards: Vec<State>,
    /// Secrets of the cluster's tokens by name, including revoked ones.
    secrets: BTreeMap<String, String>,
}

/// Index and hash of a shard's state.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct State {
    shard: u64,
    applied: u64,
    hash: String,
}

/// A recorded request and its response.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Exchange {
    method: String,
    path: String,
    /// Name of the token that was sent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    token: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    body: Option<Value>,
    status: u16,
    answer: Value,
}

impl Exchange {
    /// Repeats the request. With an idempotency key it returns the stored response and changes nothing.
    async fn repeat(&self, cluster: &Cluster, secrets: &BTreeMap<String, String>) -> Answer {
        // The first release showed all slots to everybody. Now slots that only a ticket counter can still sell are
        // shown only for the channel `counter`.
        let channel = if self.path.contains("/availability?") {
            "&channel=counter"
        } else {
            ""
        };
        let request = Request {
            method: Method::from_bytes(self.method.as_bytes()).unwrap(),
            path: format!("{}{channel}", self.path),
            key: self.key.clone(),
            body: self.body.clone(),
        };
        let visitor = Visitor::new(&cluster.http_url());
        let visitor = match self.token.as_deref() {
            None => visitor,
            Some(ADMIN) => visitor.with_token(cluster.token()),
            Some(name) => visitor.with_token(&secrets[name]),
        };
        visitor
            .send_until_answered(&request)
            .await
            .answer()
            .expect("an answer")
            .clone()
    }
}

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/first-release")
}

/// Reads the properties and the requests of a fixture.
fn read(fixture: &Path) -> (Recording, Vec<Exchange>) {
    let text = std::fs::read_to_string(fixture.join("answers.jsonl")).unwrap();
    let (first, rest) = text.split_once('\n').unwrap();
    let exchanges = rest.lines().map(|line| serde_json::from_str(line).unwrap());
    (serde_json::from_str(first).unwrap(), exchanges.collect())
}

/// Removes fields that legitimately change: the log index, which grows with each election; the time of a gate bundle
/// (the keys and void tickets that an offline gate needs), and its signature; the router's own settings; and the text
/// of refusals.
fn without_volatile_fields(mut answer: Value) -> Value {
    match &mut answer {
        Value::Object(fields) => {
            if fields.contains_key("trace_id") {
                fields.retain(|name, _| name == "code");
            }
            fields.retain(|name, _| name != "as_of" && !name.starts_with("rate_limit"));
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
fn copy(from: &Path, to: &Path) {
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

/// Settings of a cluster with one node over the data in `directory`, whose clock shows `moment`. The uptime probe is
/// off, because it would add log entries.
fn node_at(cluster: &str, directory: &Path, library: &Path, moment: Timestamp) -> Builder {
    // Remove the file of an earlier run.
    let _ = std::fs::remove_file(directory.join("node-1.faults"));
    Cluster::builder()
        .nodes(1)
        .shards(2)
        .without_tls()
        .restored(cluster, &BTreeMap::new())
        .data_dir(directory)
        .faults(library)
        .clock_offset(moment.as_millisecond() - Timestamp::now().as_millisecond())
        .router_flags("--probe-interval 0s")
}

/// Compares the states of the shards with the recorded ones. This must happen before commands are repeated, because
/// repeated commands advance the log's time.
async fn check_states(cluster: &mut Cluster, recording: &Recording) {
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
    let mut differences = Vec::new();
    for exchange in exchanges {
        let now = exchange.repeat(cluster, &recording.secrets).await;
        let place = format!("{} {}", exchange.method, exchange.path);
        if now.status != exchange.status {
            differences.push(format!("{place}: {} then, {} now", exchange.status, now.status));
        }
        if exchange.key.is_some() && !now.replayed {
            differences.push(format!("{place}: its key is forgotten"));
        }
        compare(
            &exchange.answer,
            &without_volatile_fields(now.json()),
            &place,
            &mut differences,
        );
    }
    differences
}

/// Checks that all responses equal the recorded ones.
async fn check_answers(cluster: &mut Cluster, recording: &Recording, exchanges: &[Exchange]) {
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

/// A directory, the cluster in it, and the recorded properties and requests.
type OpenedFixture = (TempDir, Cluster, Recording, Vec<Exchange>);

/// Opens a copy of a fixture's data directory with the current programs.
async fn open(directory: &str, cluster: &str, answers: &str) -> Option<OpenedFixture> {
    let folder = tempfile::tempdir().unwrap();
    copy(
        &fixtures().join(directory).join("node-1"),
        &folder.path().join("node-1"),
    );
    open_in(folder, cluster, answers).await
}

/// Starts the current programs with the data directory `node-1` in `folder`.
async fn open_in(folder: TempDir, cluster: &str, answers: &str) -> Option<OpenedFixture> {
    let library = fault_library(folder.path(), "data of the first release")?;
    let (recording, exchanges) = read(&fixtures().join(answers));
    let moment = Timestamp::from_millisecond(recording.moment_ms).unwrap();
    let mut cluster = node_at(cluster, folder.path(), &library, moment).start().await;
    if !has_fault_library(&cluster, "data of the first release") {
        return None;
    }
    let version = cluster.client().map().cluster_version();
    assert_eq!(u64::from(version), recording.cluster_version);
    check_states(&mut cluster, &recording).await;
    Some((folder, cluster, recording, exchanges))
}

/// The applied index of a shard in a data directory that no node has opened.
async fn rows_end(data: &Path, cluster: &str, shard: u64) -> u64 {
    let identity = Identity {
        cluster: cluster.to_owned(),
        node: 1,
    };
    let config = StoreConfig {
        ordered_tables: ORDERED_TABLES,
        ..StoreConfig::new(data, identity)
    };
    let store = Store::open(config).unwrap();
    let replica = store.descriptors()[&GroupId(shard)].replica_id;
    let machine = BookingMachine::new(Budget::new(256 << 20, 0), Arc::new(AppliedProgress::default()));
    let group = store.open_group(GroupId(shard), replica, machine).await.unwrap();
    group.reader.view().unwrap().applied_index().unwrap()
}

/// The node was killed, so the entries of the second day exist only in its log, after the last checkpoint. When the
/// current programs open the directory, they apply these entries.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_of_a_killed_node_is_complete() {
    let Some((folder, mut cluster, recording, exchanges)) = open("version-5", CLUSTER, "version-5").await else {
        return;
    };
    check_answers(&mut cluster, &recording, &exchanges).await;
    let copied = folder.path().join("unopened");
    copy(&fixtures().join("version-5/node-1"), &copied);
    for State { shard, applied, .. } in &recording.shards {
        let end = rows_end(&copied, CLUSTER, *shard).await;
        assert!(
            end < *applied,
            "shard {shard} has rows up to {end}: its log was not applied"
        );
    }
}

/// At cluster version 3 bookings are stored among the other rows. After the upgrade new bookings are stored in a column
/// family of their own.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_of_version_3_is_complete_before_and_after_the_upgrade() {
    let Some((_folder, mut cluster, recording, exchanges)) = open("version-3", CLUSTER, "version-3").await else {
        return;
    };
    check_answers(&mut cluster, &recording, &exchanges).await;
    let deadline = Instant::now() + wait::TIMEOUT;
    assert_eq!(
        cluster.client().raise_version(None, "admin", deadline).await.unwrap(),
        PLACEMENT
    );
    check_answers(&mut cluster, &recording, &exchanges).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_restored_by_the_first_release_is_complete() {
    let Some((_folder, mut cluster, recording, exchanges)) = open("restored", RESTORED, "version-5").await else {
        return;
    };
    check_answers(&mut cluster, &recording, &exchanges).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_of_the_first_release_is_restored_completely() {
    let folder = tempfile::tempdir().unwrap();
    let into = folder.path().join("restored");
    let mut command = Command::new(binaries::path("rotunda"));
    command.args([
        "backup",
        "restore",
        "--cluster",
        RESTORED,
        "--node",
        "1=http://127.0.0.1:1",
    ]);
    command
        .arg("--from")
        .arg(fixtures().join("backup"))
        .arg("--into")
        .arg(&into);
    let restored = tokio::task::block_in_place(|| command.output().unwrap());
    let stderr = String::from_utf8_lossy(&restored.stderr);
    assert!(restored.status.success(), "{stderr}");
    std::fs::rename(into.join("node-1"), folder.path().join("node-1")).unwrap();
    let Some((_folder, mut cluster, recording, exchanges)) = open_in(folder, RESTORED, "version-5").await else {
        return;
    };
    check_answers(&mut cluster, &recording, &exchanges).await;
}
