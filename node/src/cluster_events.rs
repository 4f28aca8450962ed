//! Logs the events that an operator needs when something breaks: a node that stops answering, an elected leader, shards
//! that cannot be booked. An outage is logged once when it begins and once when it ends. The messages name nodes and
//! shards as the `rotunda` command does.
//!
//! One task polls the node's state twice a second, so no other code has to report to it. A change that is reverted
//! between two polls is not logged, but counted by metrics. An election is logged only by the new leader, so it appears
//! once in the logs of a cluster.

mod detector;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rotunda_raft::group::Group;
use rotunda_raft::peer::Peers;
use tokio::time::{Instant, MissedTickBehavior, interval};

use self::detector::{Event, EventDetector, GroupState, Observation};
use crate::clock::wall::WallClock;
use crate::context::NodeContext;
use crate::meta::controller::Meta;
use crate::shards::Shards;

/// Interval between observations.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// See the module.
pub struct ClusterEventLogger {
    node: u32,
    peers: Peers,
    wall: WallClock,
    stopping: Arc<AtomicBool>,
    meta: Arc<Meta>,
    shards: Shards,
}

impl ClusterEventLogger {
    /// Creates the logger of this node.
    #[must_use]
    pub fn new(context: &NodeContext, meta: Arc<Meta>, shards: Shards) -> Self {
        Self {
            node: context.node,
            peers: context.peers.clone(),
            wall: context.wall.clone(),
            stopping: Arc::clone(&context.stopping),
            meta,
            shards,
        }
    }

    /// Logs events until the node stops. Handing over leadership while stopping is not an event.
    pub async fn run(self) {
        let mut detector = EventDetector::new(self.node);
        let mut ticks = interval(POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !self.stopping.load(Ordering::Acquire) {
            ticks.tick().await;
            for event in detector.detect(&self.observe()) {
                match event {
                    Event::Warning(line) => tracing::warn!("{line}"),
                    Event::Info(line) => tracing::info!("{line}"),
                }
            }
        }
    }

    fn observe(&self) -> Observation {
        let map = self.meta.watch();
        let map = map.borrow();
        let mut groups = BTreeMap::from([(self.meta.group.id, group_state(&self.meta.group))]);
        groups.extend(
            self.shards
                .all()
                .iter()
                // A replica that joins or was removed may hear from no leader, although its shard can be booked.
                .filter(|shard| shard.group.is_voter())
                .map(|shard| (shard.group.id, group_state(&shard.group))),
        );
        Observation {
            now: Instant::now(),
            wall_ms: self.wall.system_ms(),
            peers: self
                .peers
                .all()
                .into_iter()
                // Ignore nodes that were removed from the cluster.
                .filter(|peer| map.nodes.is_empty() || map.nodes.contains_key(&peer.node()))
                .map(|peer| (peer.node(), peer.status()))
                .collect(),
            replicas: map
                .shards
                .keys()
                .map(|shard| (*shard, map.established_replicas(*shard).map(|(_, node)| node).collect()))
                .collect(),
            groups,
        }
    }
}

fn group_state(group: &Group) -> GroupState {
    let leads = group.leadership.leads();
    GroupState {
        leader: group.leadership.leader_node(),
        leads,
        term: group.leadership.term(),
        has_leader: group.has_leader(),
        voters: match leads {
            true => group.settled_voting_nodes(),
            false => None,
        },
    }
}
