//! Background audits that find corrupted state before visitors notice it. [`audit_pools`] recounts the pools of one
//! venue after another on every replica ([`invariants`]); pools are the stored counters of taken places in slots and in
//! the building, and of guides in use. [`compare_replicas`] compares the state hash of each shard's leader with those
//! of the other replicas.
//!
//! Audits change nothing: they count violations and log the affected row or replica. Applying a log entry also checks
//! the rows that it touches, and a violation there ends the process. A row that the store cannot read also ends the
//! process, whichever task reads it (see `fatal` in `raft-storage`).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use metrics::counter;
use rotunda_booking::ids::VenueNo;
use rotunda_inventory::invariants;
use rotunda_inventory::invariants::{Invariant, Violation};
use rotunda_inventory::rows::RowsError;
use rotunda_metrics::node as names;
use rotunda_protocol::dial::{Callee, Dial};
use rotunda_protocol::proto::admin::ReplicaStatus;
use tokio::sync::watch;

use crate::meta::map::MetaState;
use crate::meta::node_status;
use crate::shards::machine::ViewRows;
use crate::shards::{Shard, Shards};

/// Interval between two audits on a replica. Each audits one venue, and reads some thousand rows from a snapshot.
const VENUE_INTERVAL: Duration = Duration::from_secs(10);

/// Interval between comparisons of the replicas' state hashes.
const COMPARE_INTERVAL: Duration = Duration::from_secs(30);

/// Maximum number of nodes that are queried for their state hashes at the same time. The others wait for their turn.
const NODES_AT_ONCE: usize = 4;

/// Audits the venues of a shard's replica one after another. Never returns.
pub async fn audit_pools(shard: Arc<Shard>, map: watch::Receiver<MetaState>) {
    let id = shard.group.id;
    for invariant in Invariant::ALL {
        add_violations(id, invariant, 0);
    }
    // Export every counter with 0, here and above: Prometheus sees no increase in a counter that first appears with 1.
    for outcome in OUTCOMES {
        add_comparisons(id, outcome, 0);
    }
    let mut ticks = tokio::time::interval(VENUE_INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let mut last = None;
    loop {
        ticks.tick().await;
        let audited = Arc::clone(&shard);
        match shard.blocking.run(move || check_next_venue(&audited, last)).await {
            Ok(Ok((venue, found))) => {
                last = venue;
                let slug = venue.and_then(|number| slug_of(&map.borrow(), number));
                for violation in found {
                    add_violations(id, violation.invariant, 1);
                    tracing::error!(
                        shard = id,
                        venue = slug.as_deref(),
                        invariant = violation.invariant.as_str(),
                        row = violation.row,
                        "invariant violated on this replica: {}",
                        violation.detail
                    );
                }
            }
            Ok(Err(error)) => tracing::warn!(shard = id, %error, "the audit cannot read the pools"),
            Err(error) => tracing::warn!(shard = id, %error, "the audit cannot read the pools"),
        }
    }
}

/// The id of the venue, as operators know it.
fn slug_of(map: &MetaState, number: VenueNo) -> Option<String> {
    let venue = map.venues.iter().find(|(_, venue)| venue.number == number.0);
    venue.map(|(slug, _)| slug.clone())
}

fn add_violations(shard: u64, invariant: Invariant, count: u64) {
    counter!(names::INVARIANT_VIOLATIONS.name, "shard" => shard.to_string(), "kind" => invariant.as_str())
        .increment(count);
}

/// Checks the venue after `last`, and the shard's reserve: places of no venue, which routers book regularly to test the
/// shard. Returns that venue and the violations found.
fn check_next_venue(shard: &Shard, last: Option<VenueNo>) -> Result<(Option<VenueNo>, Vec<Violation>), RowsError> {
    let view = shard.group.reader.view();
    let view = view.map_err(|error| RowsError::Store(error.to_string()))?;
    let rows = ViewRows(&view);
    let venues = invariants::venues(&rows)?;
    let next = venues.iter().find(|venue| last.is_none_or(|last| **venue > last));
    // After the last venue, start again with the first.
    let venue = next.or(venues.first()).copied();
    let mut found: Vec<Violation> = invariants::check_reserve(&rows)?.into_iter().collect();
    if let Some(venue) = venue {
        found.extend(invariants::check_venue(&rows, venue)?);
    }
    Ok((venue, found))
}

/// Compares the replicas of all shards that this node leads. Asks only the nodes that have such a replica. Never
/// returns.
pub async fn compare_replicas(node: u32, shards: Shards, map: watch::Receiver<MetaState>, dial: Arc<dyn Dial>) {
    let mut ticks = tokio::time::interval(COMPARE_INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let led = shards.all().into_iter().filter(|shard| shard.group.leadership.leads());
        let others = nodes_with_replicas(&map.borrow(), led.map(|shard| shard.group.id), node);
        let compare = |(other, address): (u32, String)| {
            let (shards, dial) = (shards.clone(), Arc::clone(&dial));
            async move {
                // `cluster_events` reports nodes that do not answer.
                if let Ok(status) = node_status::fetch(&*dial, Callee::node(other, &address)).await {
                    compare_with(&shards, other, &status.replicas);
                }
            }
        };
        stream::iter(others).for_each_concurrent(NODES_AT_ONCE, compare).await;
    }
}

/// The nodes other than `own` that have a replica of one of these shards, with their addresses.
fn nodes_with_replicas(map: &MetaState, shards: impl Iterator<Item = u64>, own: u32) -> BTreeMap<u32, String> {
    let replicas = shards
        .filter_map(|id| map.shards.get(&id))
        .flat_map(|shard| &shard.replicas);
    let others = replicas
        .filter_map(|(_, node)| map.nodes.get(node))
        .filter(|other| other.id != own);
    others.map(|other| (other.id, other.grpc.clone())).collect()
}

/// Compares the replicas of node `other` with those that lead on this node. Replicas that join or leave are left out.
fn compare_with(shards: &Shards, other: u32, replicas: &[ReplicaStatus]) {
    for theirs in replicas {
        let Some(shard) = shards.get(theirs.shard).filter(|shard| shard.group.leadership.leads()) else {
            continue;
        };
        let ours = shard.group.status(shard.epoch);
        if !ours.voters.iter().any(|voter| voter.id == theirs.replica) {
            continue;
        }
        let same = have_same_rows(&ours, theirs);
        count_comparison(theirs.shard, same);
        if same == Some(false) {
            tracing::error!(
                shard = theirs.shard,
                index = theirs.applied,
                node = other,
                "replicas diverged: this node and the other one applied the same log but have different rows"
            );
        }
    }
}

/// Whether two replicas have the same rows. `None` when nothing is applied yet, or when their applied indexes differ:
/// hashes are comparable only at the same index.
fn have_same_rows(ours: &ReplicaStatus, theirs: &ReplicaStatus) -> Option<bool> {
    (ours.applied == theirs.applied && ours.applied > 0).then(|| ours.state_hash == theirs.state_hash)
}

/// Values of the label `outcome`.
const OUTCOMES: [&str; 3] = ["same", "different", "not_at_one_index"];

fn count_comparison(shard: u64, same: Option<bool>) {
    let outcome = match same {
        Some(true) => OUTCOMES[0],
        Some(false) => OUTCOMES[1],
        None => OUTCOMES[2],
    };
    add_comparisons(shard, outcome, 1);
}

fn add_comparisons(shard: u64, outcome: &'static str, count: u64) {
    counter!(names::REPLICAS_COMPARED.name, "shard" => shard.to_string(), "outcome" => outcome).increment(count);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(applied: u64, hash: u8) -> ReplicaStatus {
        ReplicaStatus {
            applied,
            state_hash: vec![hash; 16].into(),
            ..ReplicaStatus::default()
        }
    }

    #[test]
    fn only_nodes_with_a_replica_of_a_led_shard_are_asked() {
        let (mut map, nodes) = (MetaState::default(), (1..=100).collect::<Vec<u32>>());
        let founding = crate::meta::command::MetaCommand::Bootstrap {
            nodes: nodes.iter().map(|node| (*node, format!("n{node}"))).collect(),
            shards: crate::meta::map::spread(&nodes, 100, 3),
        };
        assert!(map.apply(1, founding).changed);
        let mut hosts: Vec<u32> = map.shards[&7].replicas.iter().map(|(_, node)| *node).collect();
        hosts.sort_unstable();
        // The map does not have shard 500.
        let asked = nodes_with_replicas(&map, [7, 500].into_iter(), hosts[0]);
        assert_eq!(asked.into_keys().collect::<Vec<_>>(), hosts[1..]);
    }

    #[test]
    fn only_replicas_at_the_same_index_are_compared() {
        assert_eq!(have_same_rows(&at(7, 1), &at(7, 1)), Some(true));
        assert_eq!(have_same_rows(&at(7, 1), &at(7, 2)), Some(false));
        assert_eq!(have_same_rows(&at(7, 1), &at(8, 2)), None);
        assert_eq!(have_same_rows(&at(0, 0), &at(0, 1)), None);
    }
}
