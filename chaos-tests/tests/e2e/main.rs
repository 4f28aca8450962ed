//! End-to-end tests with real processes. Build the programs first, with `cargo build --workspace`.
//!
//! Tests wait for a lock on the machine (see `cluster::lock_machine`), so any number of test threads works. Each test
//! waits for conditions. Measured times are printed, never asserted, except for limits so generous that only an error
//! exceeds them.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod admin_port;
mod alerting;
mod audit_findings;
mod availability_streams;
mod backup;
mod backup_in_s3;
mod browser;
mod catalogue;
mod certificates;
mod clock_jump;
mod command_line;
mod config_check;
mod daylight_saving;
mod debug_bundle;
mod demo;
mod disk_failures;
mod encryption;
mod expired_hold;
mod failover;
mod failpoints;
mod first_release;
mod invalid_requests;
mod invalid_startup;
mod load_balancers;
mod lost_quorum;
mod memory;
mod metrics;
mod moves;
mod operator;
mod outage_logs;
mod outages;
mod overview;
mod paid_orders;
mod probes;
mod recordings;
mod replaced_node;
mod router_https;
mod router_memory;
mod scaling_commands;
mod second_release;
mod systemd_notify;
mod telemetry;
mod tokens;
mod tutorial;
mod upgrade;

use std::path::{Path, PathBuf};

use rotunda_chaos::cluster::{Builder, Cluster, MERIDIAN};
use rotunda_chaos::faults::{library, not_covered};
use rotunda_chaos::traffic::{self, Offer, day};
use rotunda_chaos::visitor::Visitor;

/// Concurrent visitors of most tests.
const VISITORS: usize = 64;

/// The venue of the hot slot. Two of five holds are for that slot.
const HOT_VENUE: &str = "lisbon-tides";

/// Starts a cluster with the ten museums of [`MERIDIAN`]. Returns it with the hot slot and all offers, which are slots
/// that visitors can book.
async fn selling_cluster() -> (Cluster, Hot, Vec<Offer>) {
    selling_cluster_of(Cluster::builder()).await
}

/// As [`selling_cluster`], with other settings.
async fn selling_cluster_of(builder: Builder) -> (Cluster, Hot, Vec<Offer>) {
    selling_cluster_with(builder, MERIDIAN).await
}

/// As [`selling_cluster_of`], with another edition of the catalogue.
async fn selling_cluster_with(builder: Builder, catalogue: &str) -> (Cluster, Hot, Vec<Offer>) {
    // The visitors' IP addresses are invented. The router trusts this machine as a proxy, so each visitor has a quota
    // of its own.
    let mut cluster = builder
        .router_flags("--trusted-proxy 127.0.0.0/8 --rate-limit 60/60s")
        .start()
        .await;
    cluster.import(catalogue).await;
    cluster.until_replicas_agree().await;
    // Eight days, because one of the museums opens at weekends only.
    let offers = traffic::offers(&Visitor::new(&cluster.http_url()), &day(2), &day(9)).await;
    let venues: std::collections::BTreeSet<&str> = offers.iter().map(|offer| offer.venue.as_str()).collect();
    assert_eq!(venues.len(), 10, "every venue has something open: {venues:?}");
    let offer = offers
        .iter()
        .find(|offer| offer.venue == HOT_VENUE)
        .expect("an offer of the hot venue")
        .clone();
    let shard = cluster.shard_of(HOT_VENUE).await;
    (cluster, Hot { offer, shard }, offers)
}

/// The slot that more visitors want than any other, and its shard.
struct Hot {
    offer: Offer,
    shard: u64,
}

/// Builds the library that injects faults into processes. If that fails, this reports that `fault` is not covered and
/// returns `None`.
fn fault_library(folder: &Path, fault: &str) -> Option<PathBuf> {
    library(folder).map_err(|reason| not_covered(fault, reason, true)).ok()
}

/// True if the nodes have loaded the library. If not, this reports that `fault` is not covered.
fn has_fault_library(cluster: &Cluster, fault: &str) -> bool {
    let is_loaded = cluster.fault_control(1).is_loaded();
    if !is_loaded {
        not_covered(fault, "the node did not load the library", false);
    }
    is_loaded
}
