//! A cluster is backed up under load. Verification finds a flipped bit. A new cluster is restored from the backup,
//! contains every booking that was acknowledged before the backup began, and continues to sell.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::Arc;
use std::time::Instant;

use rotunda_chaos::cluster::{Builder, Cluster, MERIDIAN, metric};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::{binaries, ports, wait};
use rotunda_history::{CommandKind, History};
use rotunda_node::budget::Budget;
use rotunda_node::shards::machine::{AppliedProgress, BookingMachine};
use rotunda_raft_storage::{GroupId, Identity, Store, StoreConfig};
use serde_json::Value;

use crate::failover::until_sold;
use crate::operator::{json_of, stderr_of};
use crate::{VISITORS, selling_cluster};

/// Number of acknowledged holds before the backup starts.
const SOLD: usize = 400;

/// Name of the restored cluster.
const RESTORED: &str = "restored";

fn rotunda(arguments: &[&str]) -> Output {
    Command::new(binaries::path("rotunda"))
        .args(arguments)
        .output()
        .unwrap()
}

/// Runs `rotunda backup create` without blocking the test's runtime.
pub(crate) async fn create_backup(cluster: &Cluster, to: &Path) -> Value {
    let (to, seed) = (to.display().to_string(), cluster.internal_tls().url(cluster.grpc(1)));
    let flags = cluster.internal_tls().tool_flags();
    let made = tokio::task::spawn_blocking(move || {
        let mut words = vec!["backup", "create", "--to", &to, "--seed", &seed, "--output", "json"];
        words.extend(flags.iter().map(String::as_str));
        rotunda(&words)
    });
    json_of(&made.await.unwrap())
}

/// Bookings whose hold was acknowledged before this time.
fn acknowledged_before(history: &History, moment: Instant) -> Vec<String> {
    let holds = history.acknowledged(CommandKind::Hold);
    let before = holds.filter(|(record, _)| record.settled.returned < moment);
    before
        .map(|(_, answer)| answer.json()["id"].as_str().expect("a booking's id").to_owned())
        .collect()
}

/// Applied index and state hash of a shard in the data directory of a stopped node.
async fn state_in(directory: &Path, node: u32, shard: u64) -> Option<(u64, String)> {
    let identity = Identity {
        cluster: RESTORED.to_owned(),
        node,
    };
    let store = Store::open(StoreConfig::new(directory, identity)).unwrap();
    let replica = store.descriptors().get(&GroupId(shard))?.replica_id;
    let machine = BookingMachine::new(Budget::new(256 << 20, 0), Arc::new(AppliedProgress::default()));
    let group = store.open_group(GroupId(shard), replica, machine).await.unwrap();
    let view = group.reader.view().unwrap();
    let hash = view.state_hash().iter().map(|byte| format!("{byte:02x}")).collect();
    Some((view.applied_index()?, hash))
}

fn node_flags(addresses: &BTreeMap<u32, SocketAddr>) -> Vec<String> {
    let flags = addresses
        .iter()
        .map(|(id, address)| ["--node".to_owned(), format!("{id}=https://{address}")]);
    flags.flatten().collect()
}

pub(crate) fn restore(from: &Path, cluster: &str, into: &Path, addresses: &BTreeMap<u32, SocketAddr>) -> Output {
    let (from, into) = (from.display().to_string(), into.display().to_string());
    let mut arguments = vec![
        "backup",
        "restore",
        "--from",
        &from,
        "--cluster",
        cluster,
        "--into",
        &into,
        "--output",
        "json",
    ];
    let nodes = node_flags(addresses);
    arguments.extend(nodes.iter().map(String::as_str));
    rotunda(&arguments)
}

/// Name of the largest chunk of a backup.
fn largest_chunk(backup: &Value) -> String {
    let groups = backup["groups"].as_array().unwrap();
    let chunks = groups.iter().flat_map(|group| group["chunks"].as_array().unwrap());
    let largest = chunks.max_by_key(|chunk| chunk["bytes"].as_u64()).unwrap();
    largest["name"].as_str().unwrap().to_owned()
}

fn flip_one_bit(file: &Path) {
    let mut bytes = std::fs::read(file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(file, bytes).unwrap();
}

async fn check_damaged_backup(backup_dir: &Path, backup: &Value) {
    let from = backup_dir.display().to_string();
    let whole = json_of(&rotunda(&["backup", "verify", "--from", &from, "--output", "json"]));
    assert_eq!(whole["whole"], true, "{whole}");
    let chunk = largest_chunk(backup);
    let file: PathBuf = backup_dir.join(backup["id"].as_str().unwrap()).join(&chunk);
    flip_one_bit(&file);
    let damaged = rotunda(&["backup", "verify", "--from", &from]);
    assert_eq!(damaged.status.code(), Some(1));
    assert!(
        stderr_of(&damaged).contains(&chunk),
        "{chunk} is named in {}",
        stderr_of(&damaged)
    );
    let into = backup_dir.with_extension("never");
    let refused = restore(backup_dir, RESTORED, &into, &BTreeMap::from([(1, ports::free())]));
    assert_eq!(refused.status.code(), Some(1));
    assert!(stderr_of(&refused).contains(&chunk), "{}", stderr_of(&refused));
    assert!(!into.join("node-1").exists(), "a damaged backup must not be restored");
    flip_one_bit(&file);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: backups are made while a cluster sells"]
async fn a_backup_made_under_load_is_restored_as_a_new_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let (backup_dir, into) = (folder.path().join("backups"), folder.path().join("restored"));
    let (mut cluster, hot, offers) = selling_cluster().await;
    let traffic = Traffic::start(&cluster.http_url(), VISITORS, Behaviour::Buying, &hot.offer, &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, SOLD).await;

    let began = Instant::now();
    let made = create_backup(&cluster, &backup_dir).await;
    let backup = made["backup"].clone();
    assert_eq!(
        made["recorded"], true,
        "the cluster must have recorded the backup: {made}"
    );
    let sold_meanwhile = recorder.read(|history| {
        let holds = history.acknowledged(CommandKind::Hold);
        holds.filter(|(record, _)| record.settled.returned > began).count()
    });
    until_sold(&mut cluster, &recorder, None, 50).await;
    check_metric(&cluster, &backup).await;
    let history = traffic.stop().await;
    cluster.assert_processes_run();
    let leaders: Vec<u32> = {
        let mut leaders = Vec::new();
        for shard in cluster.shards() {
            leaders.push(cluster.leader_of(shard).await);
        }
        leaders
    };
    drop(cluster);

    check_damaged_backup(&backup_dir, &backup).await;
    let addresses: BTreeMap<u32, SocketAddr> = (1..=3).map(|id| (id, ports::free())).collect();
    let same = restore(&backup_dir, "chaos", &into, &addresses);
    assert!(stderr_of(&same).contains("another name"), "{}", stderr_of(&same));
    let restored = json_of(&restore(&backup_dir, RESTORED, &into, &addresses));
    assert_eq!(restored["directories"].as_object().unwrap().len(), 3, "{restored}");
    let again = restore(&backup_dir, RESTORED, &into, &addresses);
    assert!(stderr_of(&again).contains("not empty"), "{}", stderr_of(&again));

    let mut compared = 0;
    for group in backup["groups"].as_array().unwrap() {
        let shard = group["group"].as_u64().unwrap();
        // Group 0 is the meta group, which has no bookings.
        for node in (1..=3).filter(|_| shard > 0) {
            let found = state_in(&into.join(format!("node-{node}")), node, shard).await;
            let recorded = (
                group["index"].as_u64().unwrap(),
                group["state_hash"].as_str().unwrap().to_owned(),
            );
            assert_eq!(found, Some(recorded), "shard {shard} on node {node}");
            compared += 1;
        }
    }
    assert_eq!(compared, 24, "eight shards on three nodes");

    let mut cluster = Builder::default()
        .restored(RESTORED, &addresses)
        .data_dir(&into)
        .router_flags("--trusted-proxy 127.0.0.0/8 --rate-limit 100000/60s")
        .start()
        .await;
    cluster.until_replicas_agree().await;
    let visitor = Visitor::new(&cluster.http_url());
    let bookings = acknowledged_before(&history, began);
    assert!(bookings.len() >= SOLD, "{}", bookings.len());
    for booking in &bookings {
        let answer = visitor
            .send(&Request::get(format!("/v1/bookings/{booking}")))
            .await
            .unwrap();
        assert!(
            answer.is_success(),
            "booking {booking} from before the backup: {answer:?}"
        );
    }
    // Importing the same catalogue again changes nothing, and the new cluster sells.
    cluster.import(MERIDIAN).await;
    let traffic = Traffic::start(&cluster.http_url(), 16, Behaviour::HoldAndRelease, &offers[0], &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, 20).await;
    drop(traffic.stop().await);
    cluster.until_replicas_agree().await;
    print_uncaptured(format!(
        "backed up during {sold_meanwhile} acknowledged holds, from nodes {:?} (leaders {leaders:?}): {} rows, {} bytes; \
         {} earlier bookings are in the restored cluster",
        backup["groups"]
            .as_array()
            .unwrap()
            .iter()
            .map(|group| &group["node"])
            .collect::<Vec<_>>(),
        backup["groups"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(|group| group["rows"].as_u64())
            .sum::<u64>(),
        backup["groups"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(|group| group["bytes"].as_u64())
            .sum::<u64>(),
        bookings.len()
    ));
}

/// Checks that the metrics of every node have the time of the last backup.
async fn check_metric(cluster: &Cluster, backup: &Value) {
    let finished: jiff::Timestamp = backup["finished"].as_str().unwrap().parse().unwrap();
    for node in cluster.nodes() {
        wait::until("the time of the last backup on each node's page", async || {
            let page = cluster.node_metrics(node).await?;
            let shown = metric(&page, "rotunda_backup_last_success_timestamp_seconds").ok_or("no such metric")?;
            match (shown - finished.as_second() as f64).abs() < 1.5 {
                true => Ok(()),
                false => Err(format!("{shown}")),
            }
        })
        .await;
    }
}
