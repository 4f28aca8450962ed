//! Starts the replicas that the shard map assigns to this node, and stops and deletes those that it has retired. Called
//! by the controller for each new map.
//!
//! After a restart the map is replayed from an older state. An old map may list a replica that was deleted since, and
//! lack one that exists. Replica ids only grow, so both cases are recognised by the ids in the data directory.

use std::sync::Arc;

use anyhow::Context as _;
use rotunda_placement::Reason;
use rotunda_protocol::version::PLACEMENT;
use rotunda_raft_storage::GroupId;
use tokio::time::Instant;

use super::META_GROUP;
use super::controller::Controller;
use super::map::{MetaState, ShardRecord};
use crate::mutant::mutant;
use crate::shards::Shard;
use crate::{audit, calendar, expiry};

impl Controller {
    /// Deletes the replicas that other nodes have taken over, including those that were lost while this node was away.
    pub(super) async fn delete_retired_replicas(&self, map: &MetaState) -> anyhow::Result<()> {
        if map.cluster_version.number() < PLACEMENT {
            return Ok(());
        }
        for (group, stored) in self.context.store.descriptors() {
            let (shard, replica) = (group.0, stored.replica_id);
            let is_unknown = replica >= map.next_replica;
            let is_retired = map.is_retired(shard, replica) || (mutant!(DeleteByStaleMap) && is_unknown);
            if group == META_GROUP || !is_retired {
                continue;
            }
            if mutant!(LostReplicaKept) && was_lost(map, replica) {
                continue;
            }
            if let Some(running) = self.shards.remove(shard) {
                running.stop().await;
            }
            let deleted = self.context.store.delete_group(group, replica).await;
            deleted.with_context(|| format!("deleting the replica of shard {shard}"))?;
            tracing::info!(shard, replica, "deleted a replica that this node no longer hosts");
        }
        Ok(())
    }

    /// Starts the replicas that the map assigns to this node. All shards check for due holds at the same moments,
    /// counted from `started`.
    pub(super) async fn start_replicas(&self, map: &MetaState, started: Instant) -> anyhow::Result<()> {
        let (store, node) = (&self.context.store, self.context.node);
        let stored = store.descriptors();
        let mut hosted = stored.keys().filter(|group| **group != META_GROUP).count();
        let mut starting = Vec::new();
        for (id, record) in &map.shards {
            let Some((replica, _)) = record.replicas.iter().find(|(_, at)| *at == node) else {
                continue;
            };
            let found = stored.get(&GroupId(*id)).map(|found| found.replica_id);
            let is_outdated =
                found.is_some_and(|found| found != *replica) || store.deleted_replica(GroupId(*id)) >= Some(*replica);
            if is_outdated || self.shards.get(*id).is_some() {
                continue;
            }
            if found.is_none() {
                // A replica that was placed here later must not end a node that serves others.
                if !is_founding(map, *id, *replica) && hosted >= self.context.budget.max_shards() as usize {
                    tracing::error!(
                        shard = id,
                        "--memory is too small for another replica, which is not started: restart this node with \
                         more, or move a replica away with `rotunda shard move`"
                    );
                    continue;
                }
                hosted += 1;
            }
            starting.push((*id, *replica, record));
        }
        self.context.budget.set_hosted_shards(hosted).context("--memory")?;
        for (id, replica, record) in starting {
            let shard = self.start_replica(id, record, started).await?;
            let is_first = map.established_replicas(id).next() == Some((replica, node));
            if is_first && is_founding(map, id, replica) {
                shard.group.bootstrap(map.established_replicas(id).collect()).await?;
            }
        }
        Ok(())
    }

    async fn start_replica(&self, id: u64, record: &ShardRecord, started: Instant) -> anyhow::Result<Arc<Shard>> {
        let shard = Shard::start(&self.context, id, record).await?;
        self.shards.insert(Arc::clone(&shard));
        let (group, map) = (&shard.group, || self.meta.watch());
        group.spawn_task(
            format!("expiry of shard {id}"),
            expiry::run(Arc::clone(&shard), map(), started),
        );
        group.spawn_task(
            format!("the calendar task of shard {id}"),
            calendar::run(Arc::clone(&shard), map()),
        );
        group.spawn_task(
            format!("the audit of shard {id}"),
            audit::audit_pools(Arc::clone(&shard), map()),
        );
        group.spawn_task(
            format!("membership changes of shard {id}"),
            Arc::clone(group).reconcile_members(Arc::clone(&self.meta) as _),
        );
        Ok(shard)
    }
}

/// Whether a repair has replaced the replica. Used only by a seeded bug.
fn was_lost(map: &MetaState, replica: u64) -> bool {
    let mut repairs = map.placement.jobs.all().filter(|job| job.reason == Reason::Repair);
    repairs.any(|job| job.remove.is_some_and(|(id, _)| id == replica))
}

/// Whether the shard still has the replicas of its founding, and this is one of them. Replicas that were placed later
/// join an existing group, and must never initialize another one.
fn is_founding(map: &MetaState, shard: u64, replica: u64) -> bool {
    let is_unchanged = map.members.is_initial() && map.placement.jobs.history(shard).done_at.is_none();
    is_unchanged && map.established_replicas(shard).any(|(id, _)| id == replica)
}
