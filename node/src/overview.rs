//! The data of this node's overview page: its own metrics, and the leaders as far as this node knows them. It queries
//! no other node, so the page does not show whether other nodes run, or how much of the log their replicas have
//! applied. A router's page shows both.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use rotunda_overview::state::{HotSlot, Map, Node, Process, Replica, Shard};
use rotunda_overview::{Overview, OverviewSource, Plan};
use rotunda_raft::group::Group;

use crate::admin_http::AdminState;
use crate::meta::jobs::Job;
use crate::meta::map::MetaState;

/// Maximum number of venues listed for a shard.
const VENUES: usize = 8;

/// Starts the overview of this node.
pub(crate) fn begin(state: AdminState) -> Arc<Overview> {
    Overview::start(Arc::new(ThisNode(state)))
}

struct ThisNode(AdminState);

impl OverviewSource for ThisNode {
    fn process(&self) -> Process {
        Process {
            kind: "node".to_owned(),
            name: self.0.node.to_string(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        }
    }

    fn plan(&self) -> Plan {
        Plan::node()
    }

    fn metrics(&self) -> String {
        self.0.page.render_counters()
    }

    fn hot(&self, most: usize) -> Vec<HotSlot> {
        let hottest = self.0.hot_slots.hottest(most);
        let watch = self.0.meta.watch();
        let map = watch.borrow();
        let venue_name = |number| {
            let venue = map.venues.iter().find(|(_, venue)| venue.number == number);
            venue.map_or_else(|| format!("#{number}"), |(slug, _)| slug.clone())
        };
        hottest.into_iter().map(|hot| hot.named(venue_name)).collect()
    }

    fn map(&self) -> BoxFuture<'_, Option<Map>> {
        let watch = self.0.meta.watch();
        let map = watch.borrow();
        let known = (!map.shards.is_empty()).then(|| self.to_overview(&map));
        drop(map);
        std::future::ready(known).boxed()
    }
}

impl ThisNode {
    fn to_overview(&self, map: &MetaState) -> Map {
        let nodes = map.nodes.values().map(|record| Node {
            id: record.id,
            admin: record.admin.clone(),
            version: record.version.clone(),
            live: (record.id == self.0.node).then_some(true),
            leaving: map.placement.is_leaving(record.id),
            ..Node::default()
        });
        let voters = map.meta_voters();
        let on = map.nodes.keys().map(|node| (*node, !voters.contains(node)));
        let mut meta = shard(0, map.wanted_meta_replicas(), on);
        fill(&mut meta, &self.0.meta.group, self.0.node);
        let shards = map.shards.iter().map(|(id, record)| {
            let joining = map.placement.jobs.of_shard(*id).and_then(Job::to);
            let on = record.replicas.iter().map(|(_, node)| (*node, joining == Some(*node)));
            let mut shard = shard(*id, map.wanted_replicas(*id), on);
            // A replica that joins or was removed may know no leader, although the shard has one.
            if let Some(here) = self.0.shards.get(*id).filter(|here| here.group.is_voter()) {
                fill(&mut shard, &here.group, self.0.node);
            }
            shard
        });
        let mut shards: Vec<Shard> = std::iter::once(meta).chain(shards).collect();
        for (slug, venue) in &map.venues {
            if let Ok(at) = shards.binary_search_by_key(&venue.shard, |shard| shard.id) {
                let shard = &mut shards[at];
                shard.venue_count += 1;
                if shard.venues.len() < VENUES {
                    shard.venues.push(slug.clone());
                }
            }
        }
        Map {
            nodes: nodes.collect(),
            shards,
        }
    }
}

/// Describes a shard by what the shard map contains, as if it had no replica on this node. `wanted` is the number of
/// replicas that it should have, and `on` are the nodes with one, and whether it is a learner.
fn shard(id: u64, wanted: usize, on: impl Iterator<Item = (u32, bool)>) -> Shard {
    let replica = |(node, learner)| Replica {
        node,
        learner,
        ..Replica::default()
    };
    Shard {
        id,
        unseen: true,
        wanted,
        replicas: on.map(replica).collect(),
        ..Shard::default()
    }
}

/// Adds what this node's replica knows about the shard.
fn fill(shard: &mut Shard, group: &Group, node: u32) {
    let status = group.status(0);
    shard.unseen = false;
    shard.leader = Some(status.leader_node).filter(|node| *node != 0);
    shard.term = status.term;
    let own = shard.replicas.iter_mut().find(|replica| replica.node == node);
    if let Some(own) = own {
        own.applied = Some(status.applied);
        own.lag = Some(status.committed.saturating_sub(status.applied));
    }
}
