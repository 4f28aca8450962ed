//! Data for the overview page on the admin port: this router's own metrics, and the state of the cluster as its nodes
//! report it.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use rotunda_booking::ids::VenueNo;
use rotunda_front::metrics::MetricsPage;
use rotunda_front::state::RouterState;
use rotunda_overview::state::{HotSlot, Map, Node, Process, Replica, Shard};
use rotunda_overview::{Overview, OverviewSource, Plan};
use rotunda_protocol::client::{NodeStatus, ReplicaStatus};
use rotunda_protocol::shard_map::{ReplicaInfo, ShardMap};
use tokio::time::Instant;

use super::{NodeAnswer, ShardAnswers};

/// Time limit for the status of the nodes, so that a dead node does not delay the page.
const NODE_TIMEOUT: Duration = Duration::from_millis(700);

/// Maximum number of venues listed for each shard.
const MAX_VENUES_SHOWN: usize = 8;

/// The id of the meta group, which stores the shard map.
pub(crate) const META: u64 = 0;

/// Starts to collect data for the overview.
pub fn start(state: Arc<RouterState>, page: Option<MetricsPage>) -> Arc<Overview> {
    let overview = Overview::start(Arc::new(ThisRouter {
        state: Arc::clone(&state),
        page,
    }));
    // Weak, because the overview itself references the state.
    let _ = state.overview.set(Arc::downgrade(&overview));
    overview
}

struct ThisRouter {
    state: Arc<RouterState>,
    page: Option<MetricsPage>,
}

impl OverviewSource for ThisRouter {
    fn process(&self) -> Process {
        Process {
            kind: "router".to_owned(),
            name: self.state.addresses.http.to_string(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        }
    }

    fn plan(&self) -> Plan {
        Plan::router()
    }

    fn metrics(&self) -> String {
        let page = self.page.as_ref().map(MetricsPage::render_without_process);
        page.unwrap_or_default()
    }

    /// The slots with the most requests for holds at the moment.
    fn hot(&self, limit: usize) -> Vec<HotSlot> {
        let map = self.state.backend.map();
        let named = |venue| {
            map.venue_no(VenueNo(venue))
                .map_or_else(|| format!("#{venue}"), |venue| venue.slug.clone())
        };
        let hottest = self.state.hot_slots.hottest(limit);
        hottest.into_iter().map(|hot| hot.named(named)).collect()
    }

    fn map(&self) -> BoxFuture<'_, Option<Map>> {
        async move {
            let map = self.state.backend.map();
            if map.version() == 0 {
                return None;
            }
            let answers = self.state.backend.node_status(Instant::now() + NODE_TIMEOUT).await;
            Some(cluster_map(&map, &NodeAnswer::all(&map, answers)))
        }
        .boxed()
    }
}

/// The replicas of the meta group, which has one on each node. The id of a replica is 0 if its node does not report it.
pub(crate) fn meta_replicas(answers: &[NodeAnswer]) -> Vec<ReplicaInfo> {
    let shard_answers = ShardAnswers::of(META, answers);
    let replica = |answer: &NodeAnswer| ReplicaInfo {
        id: shard_answers.on(answer.node.id).map_or(0, |status| status.replica),
        node: answer.node.id,
    };
    answers.iter().map(replica).collect()
}

/// Whether the map lists a node's replica as one that does not vote: it joins a shard, or only learns the meta group's
/// log.
pub(crate) fn is_listed_as_learner(map: &ShardMap, group: u64, node: u32) -> bool {
    match map.shard(group) {
        Some(shard) => (shard.replicas.iter()).any(|replica| replica.node == node && map.is_joining(replica.id)),
        None => !map.is_meta_voter(node),
    }
}

/// The state of the cluster, as its nodes report it.
pub(crate) fn cluster_map(map: &ShardMap, answers: &[NodeAnswer]) -> Map {
    let nodes = answers.iter().map(|NodeAnswer { node, status, is_blank }| Node {
        id: node.id,
        admin: status.as_ref().map_or(&node.admin, |status| &status.admin).clone(),
        version: status.as_ref().map_or(&node.version, |status| &status.version).clone(),
        live: Some(status.is_some()),
        blank: *is_blank,
        cut_off: status.as_ref().is_some_and(|status| is_cut_off(status, answers)),
        draining: status.as_ref().is_some_and(|status| status.draining),
        leaving: map.is_leaving(node.id),
        silent_since: None,
    });
    let all_nodes: Vec<u32> = answers.iter().map(|answer| answer.node.id).collect();
    let shards = map.shards().iter().map(|info| {
        let on: Vec<u32> = info.replicas.iter().map(|replica| replica.node).collect();
        shard(map, info.id, &on, answers)
    });
    Map {
        nodes: nodes.collect(),
        shards: std::iter::once(shard(map, META, &all_nodes, answers))
            .chain(shards)
            .collect(),
    }
}

/// Whether the node follows no leader in any of its shards, although other nodes lead them: it answers this router, but
/// does not reach the other nodes.
fn is_cut_off(status: &NodeStatus, answers: &[NodeAnswer]) -> bool {
    let lacks_leader = |replica: &ReplicaStatus| {
        let leader = ShardAnswers::of(replica.shard, answers).leader();
        replica.role != "leader" && replica.leader_node.is_none() && leader.is_some_and(|leader| leader != status.node)
    };
    // Only voters notice whether they reach the others: a learner waits until a leader calls it.
    let voters = || status.replicas.iter().filter(|replica| replica.role != "learner");
    voters().next().is_some() && status.replicas.iter().all(lacks_leader)
}

fn shard(map: &ShardMap, id: u64, on: &[u32], answers: &[NodeAnswer]) -> Shard {
    let shard_answers = ShardAnswers::of(id, answers);
    let replica = |node: &u32| Replica {
        node: *node,
        applied: shard_answers.on(*node).map(|status| status.applied),
        lag: shard_answers.lag(*node),
        // The map follows the group: a joining replica votes a moment before its job ends.
        learner: is_listed_as_learner(map, id, *node)
            && shard_answers.on(*node).is_none_or(|status| status.role == "learner"),
    };
    Shard {
        id,
        leader: shard_answers.leader(),
        unseen: false,
        wanted: map.wanted(id).map_or(0, |wanted| wanted as usize),
        term: shard_answers.term().unwrap_or(0),
        replicas: on.iter().map(replica).collect(),
        venues: map
            .venues_of(id)
            .take(MAX_VENUES_SHOWN)
            .map(|venue| venue.slug.clone())
            .collect(),
        venue_count: map.venues_of(id).count(),
    }
}

#[cfg(test)]
mod tests {
    use rotunda_protocol::shard_map::{NodeInfo, ShardInfo};

    use super::*;

    fn answer(node: u32, role: Option<(&str, u64)>) -> NodeAnswer {
        let info = NodeInfo {
            id: node,
            grpc: format!("http://127.0.0.1:700{node}"),
            admin: format!("http://127.0.0.1:710{node}"),
            version: "1.0.0".to_owned(),
        };
        let status = role.map(|(role, term)| NodeStatus {
            node,
            cluster: "c".to_owned(),
            version: "1.0.1".to_owned(),
            grpc: info.grpc.clone(),
            admin: info.admin.clone(),
            draining: false,
            replicas: [META, 1]
                .map(|shard| ReplicaStatus {
                    shard,
                    replica: 1_000 + u64::from(node),
                    role: role.to_owned(),
                    leader_replica: None,
                    leader_node: None,
                    term,
                    last_log: 90,
                    committed: 80,
                    applied: 70 + u64::from(node),
                    purged: 0,
                    state_hash: [0; 16],
                    epoch: 1,
                    voters: Vec::new(),
                })
                .into(),
        });
        NodeAnswer {
            node: info,
            status,
            is_blank: false,
        }
    }

    #[test]
    fn node_that_follows_no_leader_is_cut_off() {
        let mut answers = [
            answer(1, Some(("leader", 5))),
            answer(2, Some(("follower", 5))),
            answer(3, Some(("follower", 5))),
        ];
        for replica in answers[1].status.iter_mut().flat_map(|status| &mut status.replicas) {
            replica.leader_node = Some(1);
        }
        let cut_off = |answers: &[NodeAnswer]| {
            let statuses = answers.iter().filter_map(|answer| answer.status.as_ref());
            statuses.map(|status| is_cut_off(status, answers)).collect::<Vec<_>>()
        };
        assert_eq!(cut_off(&answers), [false, false, true]);
        // Without a leader anywhere, an election is under way.
        for replica in answers[0].status.iter_mut().flat_map(|status| &mut status.replicas) {
            replica.role = "follower".to_owned();
        }
        assert_eq!(cut_off(&answers), [false, false, false]);
    }

    #[test]
    fn dead_node_and_deposed_leader_are_recognised() {
        let answers = [
            answer(1, None),
            answer(2, Some(("leader", 4))),
            answer(3, Some(("leader", 5))),
        ];
        let nodes = answers.iter().map(|answer| answer.node.clone()).collect();
        let replicas = [1, 2, 3].map(|node| ReplicaInfo {
            id: 1_000 + u64::from(node),
            node,
        });
        let shards = vec![ShardInfo {
            id: 1,
            epoch: 1,
            replicas: replicas.into(),
        }];
        let map = ShardMap::new(7, "c".to_owned(), nodes, shards, Vec::new()).expect("a map");
        let shown = cluster_map(&map, &answers);
        let live: Vec<_> = shown
            .nodes
            .iter()
            .map(|node| (node.live, node.version.as_str()))
            .collect();
        assert_eq!(
            live,
            [(Some(false), "1.0.0"), (Some(true), "1.0.1"), (Some(true), "1.0.1")]
        );
        assert_eq!(shown.shards.len(), 2);
        for shard in &shown.shards {
            assert_eq!((shard.leader, shard.term), (Some(3), 5));
            let lags: Vec<_> = shard.replicas.iter().map(|replica| replica.lag).collect();
            assert_eq!(lags, [None, Some(8), Some(7)]);
        }
    }
}
