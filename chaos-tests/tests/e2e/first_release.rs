//! Opens data directories of the first release with the current programs. The directories are committed under
//! `fixtures/first-release`, together with requests and the responses of that release's router. [`story`] has created
//! them, and [`crate::recordings`] compares the responses.

mod story;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use jiff::Timestamp;
use rotunda_chaos::binaries;
use rotunda_chaos::cluster::{Builder, Cluster};
use rotunda_chaos::wait;
use rotunda_inventory::rows::ORDERED_TABLES;
use rotunda_node::budget::Budget;
use rotunda_node::shards::machine::{AppliedProgress, BookingMachine};
use rotunda_protocol::version::Formats;
use rotunda_raft_storage::{GroupId, Identity, Store, StoreConfig};
use tempfile::TempDir;
use tokio::time::Instant;

use crate::recordings::{Exchange, Recording, State, check_answers, check_states, copy, read};
use crate::{fault_library, has_fault_library};

/// Name of the recorded clusters.
const CLUSTER: &str = "harbour";

/// Name of the cluster that was restored from a backup.
const RESTORED: &str = "restored";

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/first-release")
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
    let (recording, mut exchanges) = read(&fixtures().join(answers));
    // The first release showed all slots to everybody. Now slots that only a ticket counter can still sell are shown
    // only for the channel `counter`.
    for exchange in &mut exchanges {
        if exchange.path.contains("/availability?") {
            exchange.path.push_str("&channel=counter");
        }
    }
    let moment = Timestamp::from_millisecond(recording.moment_ms).unwrap();
    let mut cluster = node_at(cluster, folder.path(), &library, moment).start().await;
    if !has_fault_library(&cluster, "data of the first release") {
        return None;
    }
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
        Formats::OURS.newest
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
