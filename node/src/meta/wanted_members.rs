//! Reads from the shard map which members a group should have. The group's leader makes the changes, in `rotunda-raft`.

use std::collections::BTreeSet;

use futures::future::BoxFuture;
use rotunda_raft::group::{MapWatch, Wanted, WantedChange};
use tokio::sync::watch;

use super::META_GROUP;
use super::jobs::JobState;
use super::map::MetaState;

/// What `map` says about `group`.
pub(crate) fn wanted_members(map: &MetaState, group: u64) -> Wanted {
    if group == META_GROUP.0 && !map.shards.is_empty() {
        let (replicas, voters) = (map.meta_replicas(), map.meta_voters());
        let learners = replicas.iter().filter(|(_, node)| !voters.contains(node));
        return Wanted {
            learners: learners.map(|(replica, _)| *replica).collect(),
            replicas,
            job: None,
        };
    }
    let listed = map.shards.get(&group).into_iter().flat_map(|record| &record.replicas);
    Wanted {
        replicas: listed.copied().collect(),
        learners: BTreeSet::new(),
        job: map.placement.jobs.of_shard(group).map(|job| WantedChange {
            id: job.id,
            add: job.add.map(|(replica, _)| replica),
            remove: job.remove.map(|(replica, _)| replica),
            cancelling: job.state == JobState::Cancelling,
        }),
    }
}

/// [`MapWatch`] over this node's copy of the map.
pub(super) struct WatchedMap(pub(super) watch::Receiver<MetaState>);

impl MapWatch for WatchedMap {
    fn wanted(&mut self, group: u64) -> Wanted {
        wanted_members(&self.0.borrow_and_update(), group)
    }

    fn changed(&mut self) -> BoxFuture<'_, bool> {
        Box::pin(async move { self.0.changed().await.is_ok() })
    }
}
