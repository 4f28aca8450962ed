//! The shards that this node hosts: [`Shard`] runs one replica, [`Shards`] finds it by id.

pub mod batcher;
pub mod command_trace;
pub mod late_retries;
pub mod leader_contact;
pub mod leadership;
pub mod machine;
pub mod reads;
pub mod shard;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use parking_lot::RwLock;
use rotunda_protocol::rejection::Rejection;

pub use shard::Shard;

use crate::raft::RaftRpcHandler;

/// The shards hosted on this node, and the Raft request handlers of all its groups, including the meta group.
#[derive(Clone, Default)]
pub struct Shards {
    shards: Arc<RwLock<BTreeMap<u64, Arc<Shard>>>>,
    rpc_handlers: Arc<RwLock<HashMap<u64, Arc<dyn RaftRpcHandler>>>>,
}

impl Shards {
    /// Adds a shard.
    pub fn insert(&self, shard: Arc<Shard>) {
        self.insert_rpc_handler(shard.group.id, Arc::clone(&shard.group.rpc_handler));
        self.shards.write().insert(shard.group.id, shard);
    }

    /// Removes a shard and its handler for Raft requests, so that new requests are sent elsewhere. The shard runs until
    /// [`Shard::stop`] is called.
    pub fn remove(&self, id: u64) -> Option<Arc<Shard>> {
        self.rpc_handlers.write().remove(&id);
        self.shards.write().remove(&id)
    }

    /// Adds the handler for Raft requests to a group.
    pub fn insert_rpc_handler(&self, group: u64, rpc_handler: Arc<dyn RaftRpcHandler>) {
        self.rpc_handlers.write().insert(group, rpc_handler);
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

    /// The handler for Raft requests to a group.
    #[must_use]
    pub fn rpc_handler(&self, group: u64) -> Option<Arc<dyn RaftRpcHandler>> {
        self.rpc_handlers.read().get(&group).cloned()
    }
}
