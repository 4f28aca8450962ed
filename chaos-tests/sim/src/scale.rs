//! The plan of a cluster that grows to many nodes, sells, and moves replicas, without faults; and the time that the
//! changes of its shard map take to reach all nodes and routers.

use std::time::Duration;

use rotunda_history::placement::Event;

use super::elastic::observer::MapChange;
use super::elastic::plan::{Action, Elasticity, PlannedChange, Topology};
use super::plan::Plan;
use super::run::Outcome;

/// Nodes that found the cluster.
pub const FOUNDERS: u32 = 5;

const SHARDS: u64 = 8;

/// Time between two added nodes.
const ADD_INTERVAL_MS: u64 = 100;

/// Time between the last added node and the first move.
const JOINING_MS: u64 = 5_000;

/// Time between two moves. Each shard moves once.
const MOVE_INTERVAL_MS: u64 = 1_000;

/// Time for the balancer's round after the last move.
const BALANCING_MS: u64 = 10_000;

/// The plan of a cluster that grows to `nodes`, in three regions of three zones. `routers` follow its map.
#[must_use]
pub fn plan(seed: u64, nodes: u32, routers: u32) -> Plan {
    let mut at_ms = 0;
    let mut changes = Vec::new();
    let mut change = |action, then_ms| {
        let choice = seed.wrapping_add(at_ms);
        changes.push(PlannedChange { at_ms, action, choice });
        at_ms += then_ms;
    };
    for node in FOUNDERS + 1..=nodes {
        change(
            Action::Add { node },
            if node < nodes { ADD_INTERVAL_MS } else { JOINING_MS },
        );
    }
    for shard in 1..=SHARDS {
        let (from, to, force) = (None, None, true);
        change(Action::Move { shard, from, to, force }, MOVE_INTERVAL_MS);
    }
    change(Action::BalanceOnce, BALANCING_MS);
    let mut plan = Plan::draw(seed, Duration::from_millis(at_ms), (FOUNDERS, SHARDS), &[], false);
    (plan.relays, plan.size.keep_log_entries) = (0, 20);
    // Buyers of orders bring faults of their own: their routers die, and their provider fails.
    plan.visits.retain(|visits| !visits.buys_orders);
    plan.elasticity = Some(Elasticity {
        topology: Topology {
            spares: nodes.saturating_sub(FOUNDERS),
            regions: 3,
            zones: 3,
            ..Topology::default()
        },
        changes,
        interruptions: Vec::new(),
        map_followers: routers,
    });
    plan
}

/// For each change of the map from the operator's first move on: the time from its commit until the last node, and
/// until the last router, had it. Both lists are sorted.
///
/// # Errors
/// If a change did not reach all `nodes` and `routers`, or there was none.
pub fn map_delays(outcome: &Outcome, nodes: u32, routers: u32) -> Result<[Vec<Duration>; 2], String> {
    let is_move = |event: &Event| matches!(event, Event::JobOpened(job) if job.reason == "operator");
    let first = outcome.history.placement.iter().find(|line| is_move(&line.event));
    let from_ns = first.ok_or("no replica was moved")?.at_ns;
    let changes = outcome.map_changes.iter().filter(|change| change.at_ns >= from_ns);
    let changes: Vec<&MapChange> = changes.collect();
    let (mut of_nodes, mut of_routers) = (Vec::new(), Vec::new());
    for change in changes {
        let reached = (change.nodes.len(), change.routers.len());
        if reached != (nodes as usize, routers as usize) {
            let at = Duration::from_nanos(change.at_ns);
            return Err(format!(
                "the map of {at:?} reached {} nodes and {} routers",
                reached.0, reached.1
            ));
        }
        of_nodes.extend(change.nodes.values().max());
        of_routers.extend(change.routers.values().max());
    }
    of_nodes.sort_unstable();
    of_routers.sort_unstable();
    Ok([of_nodes, of_routers])
}
