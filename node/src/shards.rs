//! The shards that this node hosts: [`Shard`] runs one replica, [`Shards`] finds it by id.

pub mod batcher;
pub mod command_trace;
pub mod late_retries;
pub mod machine;
pub(crate) mod rules;
pub mod shard;
#[cfg(test)]
mod stop_tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::RwLock;
use rotunda_protocol::rejection::Rejection;
use rotunda_raft::reads::ReadRefusal;
use rotunda_raft::rpc::RpcHandlers;

pub use shard::Shard;

/// The shards hosted on this node, and the Raft request handlers of all its groups, including the meta group.
#[derive(Clone, Default)]
pub struct Shards {
    shards: Arc<RwLock<BTreeMap<u64, Arc<Shard>>>>,
    rpc_handlers: RpcHandlers,
}

impl Shards {
    /// Adds a shard.
    pub fn insert(&self, shard: Arc<Shard>) {
        self.rpc_handlers
            .insert(shard.group.id, Arc::clone(&shard.group.rpc_handler));
        self.shards.write().insert(shard.group.id, shard);
    }

    /// Removes a shard and its handler for Raft requests, so that new requests are sent elsewhere. The shard runs until
    /// [`Shard::stop`] is called.
    pub fn remove(&self, id: u64) -> Option<Arc<Shard>> {
        self.rpc_handlers.remove(id);
        self.shards.write().remove(&id)
    }

    /// Finds the shard for a request. `epoch` is the shard's epoch in the sender's shard map. It increases when the
    /// cluster is restored from a backup, so that requests with the old cluster's map are refused.
    ///
    /// # Errors
    /// When the caller has to refresh its map.
    pub fn routed(&self, shard: u64, epoch: u64) -> Result<Arc<Shard>, Rejection> {
        let found = self.get(shard).ok_or_else(Rejection::not_here)?;
        if found.epoch == epoch {
            Ok(found)
        } else {
            Err(Rejection::stale_epoch(found.epoch))
        }
    }

    /// A shard by id.
    #[must_use]
    pub fn get(&self, shard: u64) -> Option<Arc<Shard>> {
        self.shards.read().get(&shard).cloned()
    }

    /// All shards, sorted by id.
    #[must_use]
    pub fn all(&self) -> Vec<Arc<Shard>> {
        self.shards.read().values().cloned().collect()
    }

    /// The handlers for Raft requests.
    #[must_use]
    pub fn rpc_handlers(&self) -> &RpcHandlers {
        &self.rpc_handlers
    }
}

/// The reply to a caller whose read a group has refused.
pub(crate) fn rejection_of(refusal: ReadRefusal) -> Rejection {
    match refusal {
        ReadRefusal::NotLeader(leader) => Rejection::not_leader(leader),
        ReadRefusal::Overloaded => Rejection::overloaded(refusal.to_string()),
    }
}
