//! The end of a run with changes. The operator removes nodes that were lost to damage, as the runbook says, and then
//! waits until the cluster is at rest. Its last state is recorded, whether it is right or not: the invariants I21 to
//! I23 judge it.

use std::time::Duration;

use rotunda_history::invariants::placement::misplacements;
use rotunda_history::invariants::removed_replicas::leftovers;
use rotunda_history::placement::{Event, FinalNode, FinalPlacement, FinalShard, Stored};
use rotunda_node::meta::map::MetaState;
use rotunda_placement::Survive;
use tokio::time::{Instant, sleep};

use super::director::Director;
use super::operator::serving_members;
use super::plan::{Action, Mode, Settings};
use crate::cluster::SimCluster;

/// How long the cluster may take to come to rest. It may have to run several jobs for each shard, and it waits before it
/// moves a shard whose last job was cancelled.
const TIMEOUT: Duration = Duration::from_secs(3 * 60);

/// Pause between two checks.
const INTERVAL: Duration = Duration::from_millis(500);

/// The cluster is at rest after this many checks in a row that found nothing left to do.
const CHECKS_AT_REST: u32 = 6;

/// After a cancelled job the cluster spares the shard for half an hour. If it is not at rest after this time, and the
/// last job of a shard was cancelled, the operator requests a round of the balancer, which waits less.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(35);

/// After this time a member that has not joined gets the addresses of all members. Those that it knows may have left.
const JOINING_TIMEOUT: Duration = Duration::from_secs(10);

impl Director {
    /// Waits until the cluster is at rest, and records its state. Nodes that end by themselves are added to `crashes`.
    pub async fn wait_for_rest(&mut self, cluster: &mut SimCluster, crashes: &mut Vec<(u32, String)>) {
        self.operator.finish().await;
        // In this mode the cluster moves replicas for zones and regions, but not for load.
        let advise = Action::Set(Settings {
            replicas: Some(Mode::Advise),
            repair_after_seconds: Some(10),
            ..Settings::default()
        });
        self.operator.send(cluster, advise, 0);
        self.operator.finish().await;
        let begun = Instant::now();
        let (mut at_rest, mut has_helped_joining, mut has_balanced) = (0, false, false);
        loop {
            for node in cluster.take_ended(crashes) {
                cluster.start(node);
            }
            for node in cluster.nodes() {
                cluster.empty_if_outdated(node);
            }
            let map = self.observer.map();
            let lost: Vec<u32> = map
                .nodes
                .keys()
                .copied()
                .filter(|node| cluster.is_lost(*node))
                .collect();
            for node in &lost {
                let deadline = Instant::now() + Duration::from_secs(5);
                // A refusal is followed by another attempt. If all fail, the node is a member in the last state.
                let _ = self.operator.client.remove_node_with(*node, true, deadline).await;
            }
            if !has_helped_joining && begun.elapsed() > JOINING_TIMEOUT {
                has_helped_joining = true;
                for node in map.nodes.keys().copied().filter(|node| !map.has_served(*node)) {
                    cluster.help_joining(node, serving_members(&map, node));
                }
            }
            let was_cancelled = |shard: &u64| map.placement.jobs.history(*shard).cancelled_at.is_some();
            if !has_balanced && begun.elapsed() > CANCEL_TIMEOUT && map.shards.keys().any(was_cancelled) {
                has_balanced = true;
                self.operator.send(cluster, Action::BalanceOnce, 0);
                self.operator.finish().await;
                at_rest = 0;
                continue;
            }
            let end = self.final_placement(cluster, &map);
            let is_right = lost.is_empty()
                && map.placement.jobs.open().next().is_none()
                && leftovers(&end).is_empty()
                && misplacements(&end, &self.observer.lines()).is_empty();
            at_rest = if is_right { at_rest + 1 } else { 0 };
            if at_rest == CHECKS_AT_REST || begun.elapsed() > TIMEOUT {
                return self.observer.record(Event::Final(end));
            }
            sleep(INTERVAL).await;
        }
    }

    fn final_placement(&self, cluster: &SimCluster, map: &MetaState) -> FinalPlacement {
        let (topology, meta_voters) = (cluster.topology(), map.meta_voters());
        let node = |node: &u32| FinalNode {
            node: *node,
            region: topology.region(*node),
            zone: topology.zone(*node),
            leaving: map.placement.is_leaving(*node),
            meta_voter: meta_voters.contains(node),
        };
        let survive_region = map.placement.settings.survive == Survive::Region;
        let homes = map.homes();
        let shard = |shard: &u64| FinalShard {
            shard: *shard,
            wanted: topology.replication.max(if survive_region { 5 } else { 0 }),
            home: homes.get(shard).cloned().unwrap_or_default(),
        };
        let mut stored = Vec::new();
        for node in cluster.nodes().into_iter().filter(|node| !cluster.is_lost(*node)) {
            let groups = cluster.disk(node).into_iter().flat_map(|disk| disk.groups());
            stored.extend(groups.map(|(group, found)| Stored {
                node,
                group: group.0,
                replica: found.replica,
                log: found.log,
                rows: found.rows,
            }));
        }
        FinalPlacement {
            survive_region,
            balancing_once: map.placement.balance_once.is_some(),
            nodes: map.nodes.keys().map(node).collect(),
            shards: map.shards.keys().map(shard).collect(),
            listed: self.observer.listed(),
            stored,
        }
    }
}
