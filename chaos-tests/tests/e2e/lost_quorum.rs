//! Two of three nodes are lost permanently. The data of the third becomes a new cluster, as `docs/lost-quorum.md`
//! describes. The new cluster has every booking, sells, and refuses an old node that comes back.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Output};

use rotunda_chaos::cluster::Builder;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{Behaviour, Traffic};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::{binaries, ports, wait};
use rotunda_history::CommandKind;
use serde_json::Value;

use crate::failover::until_sold;
use crate::operator::{json_of, stderr_of};
use crate::{VISITORS, selling_cluster_of};

/// Holds before the nodes are lost.
const SOLD: usize = 200;

/// The surviving node.
const SURVIVOR: u32 = 1;

async fn rotunda(words: &[&str]) -> Output {
    let mut command = Command::new(binaries::path("rotunda"));
    command.args(words);
    let run = tokio::task::spawn_blocking(move || command.output());
    run.await.unwrap().unwrap()
}

/// All files below a directory with their contents.
fn content(directory: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => found.extend(content(&path)),
            false => drop(found.insert(path.display().to_string(), fs::read(&path).unwrap())),
        }
    }
    found
}

/// Reads a booking, without the field that has the time of the read.
async fn read_booking(visitor: &Visitor, booking: &str) -> Value {
    let answer = visitor.send(&Request::get(format!("/v1/bookings/{booking}"))).await;
    let answer = answer.unwrap();
    assert!(answer.is_success(), "booking {booking}: {answer:?}");
    let mut shown = answer.json().clone();
    shown.as_object_mut().unwrap().remove("as_of");
    shown
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: two of three nodes are lost permanently"]
async fn one_surviving_node_of_three_becomes_a_new_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let (backup_dir, new_dir) = (folder.path().join("backups"), folder.path().join("new"));
    let addresses: BTreeMap<u32, SocketAddr> = (1..=3).map(|id| (id, ports::free())).collect();
    let (mut old, hot, offers) = selling_cluster_of(Builder::default().addresses(&addresses)).await;
    let traffic = Traffic::start(&old.http_url(), VISITORS, Behaviour::Buying, &hot.offer, &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut old, &recorder, None, SOLD).await;
    let history = traffic.stop().await;
    // Wait until all three nodes have everything: otherwise it would be undefined which bookings survive.
    old.until_replicas_agree().await;
    let holds = history.acknowledged(CommandKind::Hold);
    let bookings: Vec<String> = holds
        .map(|(_, answer)| answer.json()["id"].as_str().unwrap().to_owned())
        .collect();
    assert!(bookings.len() >= SOLD, "{}", bookings.len());
    let visitor = Visitor::new(&old.http_url());
    let mut before = BTreeMap::new();
    for booking in &bookings {
        before.insert(booking.clone(), read_booking(&visitor, booking).await);
    }
    for lost in [2, 3] {
        old.kill(lost);
    }

    let (data, to) = (
        old.data(SURVIVOR).display().to_string(),
        backup_dir.display().to_string(),
    );
    let salvage = [
        "backup",
        "salvage",
        "--data-dir",
        &data,
        "--to",
        &to,
        "--output",
        "json",
    ];
    let running = rotunda(&[&salvage[..], &["--yes"]].concat()).await;
    assert!(
        stderr_of(&running).contains("its node is running; stop it first"),
        "{}",
        stderr_of(&running)
    );
    old.kill(SURVIVOR);
    let untouched = content(&old.data(SURVIVOR));
    let unconfirmed = rotunda(&salvage).await;
    assert_eq!(unconfirmed.status.code(), Some(1));
    assert!(
        stderr_of(&unconfirmed).contains("no majority of replicas was found")
            && stderr_of(&unconfirmed).contains("--yes"),
        "{}",
        stderr_of(&unconfirmed)
    );
    let none = rotunda(&["backup", "list", "--from", &to, "--output", "json"]).await;
    assert_eq!(
        json_of(&none),
        serde_json::json!([]),
        "nothing may be written without --yes"
    );
    let saved = json_of(&rotunda(&[&salvage[..], &["--yes"]].concat()).await);
    assert!(
        content(&old.data(SURVIVOR)) == untouched,
        "the node's directory must not change"
    );
    let salvaged = saved["taken"].as_array().unwrap();
    // Eight shards and the meta group, which stores the shard map.
    assert_eq!(salvaged.len(), 9, "{saved}");
    assert!(
        salvaged
            .iter()
            .all(|salvaged| salvaged["node"] == SURVIVOR && salvaged["complete"] == false),
        "{saved}"
    );

    // The new cluster uses the old addresses, except that of node 3, where the old node comes back.
    let mut new_addresses = addresses.clone();
    new_addresses.insert(3, ports::free());
    let new = new_dir.display().to_string();
    let nodes: Vec<String> = new_addresses
        .iter()
        .map(|(id, address)| format!("{id}=https://{address}"))
        .collect();
    // Each node is restored on its own, as on separate machines.
    for own in ["1", "2", "3"] {
        let mut restore = vec!["backup", "restore", "--from", &to, "--cluster", "saved", "--into", &new];
        restore.extend(nodes.iter().flat_map(|node| ["--node", node]));
        restore.extend(["--only", own, "--output", "json"]);
        json_of(&rotunda(&restore).await);
    }
    let mut cluster = Builder::default()
        .without_machine_lock()
        .restored("saved", &new_addresses)
        .data_dir(&new_dir)
        .router_flags("--trusted-proxy 127.0.0.0/8 --rate-limit 100000/60s")
        .start()
        .await;
    cluster.until_replicas_agree().await;
    let visitor = Visitor::new(&cluster.http_url());
    for (booking, before) in &before {
        assert_eq!(read_booking(&visitor, booking).await, *before);
    }

    old.start_node(3);
    let refused = wait::until("the old node to be refused", async || {
        let tail = old.process(3).tail();
        let mut lines = tail.lines();
        let line = lines.find(|line| line.contains("node 1 has not answered since") && line.contains("certificate"));
        line.map(str::to_owned).ok_or(tail)
    })
    .await;
    let traffic = Traffic::start(&cluster.http_url(), 16, Behaviour::HoldAndRelease, &offers[0], &offers);
    let recorder = traffic.recorder().clone();
    until_sold(&mut cluster, &recorder, None, 20).await;
    drop(traffic.stop().await);
    cluster.until_replicas_agree().await;
    cluster.assert_processes_run();
    print_uncaptured(format!(
        "{} bookings of the lost cluster are in the new one; its old node logs: {refused}",
        before.len()
    ));
}
