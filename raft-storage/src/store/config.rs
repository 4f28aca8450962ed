//! The options with which a node opens its store.

use std::path::PathBuf;
use std::sync::Arc;

use crate::at_rest::Keys;
use crate::blocking::Blocking;
use crate::engine::Engine;
use crate::error::{FatalHook, abort_on_fatal};
use crate::state_machine::AppliedHook;

/// The cluster and the node that a directory belongs to. Written at the first start, and checked at each later one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The cluster's name.
    pub cluster: String,
    /// The id of the node in the cluster.
    pub node: u32,
}

/// The options of a store.
#[derive(Clone)]
pub struct StoreConfig {
    /// The data directory. It is created if it does not exist.
    pub dir: PathBuf,
    /// The cluster and the node that the directory belongs to.
    pub identity: Identity,
    /// Limit for all memory that the store uses, in bytes. [`crate::memory`] describes how it is divided.
    pub memory_bytes: usize,
    /// How many entries of each log are kept after their rows are durable, for followers that return. For a lagging
    /// replica that answers, a leader keeps more, see [`crate::Checkpointer`]. Other replicas get a snapshot.
    pub keep_log_entries: u64,
    /// Tables whose rows are mostly written in the order of their keys. They get their own column families if the
    /// directory's format allows it.
    pub ordered_tables: &'static [u8],
    /// The storage engine.
    pub engine: Engine,
    /// The keys to encrypt the directory with, if any. A simulated disk is never encrypted. See [`crate::at_rest`].
    pub keys: Option<Arc<Keys>>,
    /// Where blocking work runs. With a simulated disk this is always [`Blocking::Inline`].
    pub blocking: Blocking,
    /// Called with the first failure of the disk.
    pub fatal: FatalHook,
    /// Called with each entry that a group has applied, for code that must see every entry, even if it is purged soon.
    pub applied: Option<AppliedHook>,
}

impl StoreConfig {
    /// The defaults: RocksDB without encryption, 256 MiB of memory, 4096 entries kept, blocking work on tokio's pool,
    /// [`abort_on_fatal`], and no hook for applied entries.
    #[must_use]
    pub fn new(dir: impl Into<PathBuf>, identity: Identity) -> Self {
        Self {
            dir: dir.into(),
            identity,
            memory_bytes: 256 * 1024 * 1024,
            keep_log_entries: 4096,
            ordered_tables: &[],
            engine: Engine::default(),
            keys: None,
            blocking: Blocking::default(),
            fatal: abort_on_fatal(),
            applied: None,
        }
    }
}
