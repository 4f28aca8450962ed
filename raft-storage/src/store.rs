//! The data directory of a node: both databases, the log writer, and the open groups. A node opens one store, and then
//! one group for each of its replicas.
//!
//! ```text
//! <dir>/raftdb    logs of all groups          <dir>/MARK    high-water mark of raftdb
//! <dir>/statedb   rows of all groups
//! ```

mod config;
mod deletion;
mod group;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use parking_lot::Mutex;

pub use self::config::{Identity, StoreConfig};
pub use self::group::Group;
use crate::blocking::Blocking;
use crate::descriptor::Descriptor;
use crate::engine::{Db, MemoryUsage, Opened, Reencryption};
use crate::entry_cache::EntryCache;
use crate::error::OpenError;
use crate::fatal::Latch;
use crate::format::DirectoryFormat;
use crate::log_store::{Bounds, GroupLog, LogReader};
use crate::log_writer::{LogWriter, RunsOn};
use crate::memory::Budget;
use crate::metrics as names;
use crate::record::ReplicaDescriptor;
use crate::recovery::{self, FoundGroup};
use crate::slow_syncs::SlowSyncs;
use crate::state::StateDb;
use crate::types::{Entry, GroupId};
use crate::write_watchdog::WriteWatchdog;

/// An open data directory. Clones share it. It is closed when the last clone and all parts of its groups are dropped.
#[derive(Clone)]
pub struct Store {
    inner: Arc<StoreInner>,
}

struct StoreInner {
    config: StoreConfig,
    usage: MemoryUsage,
    log_db: Db,
    format: DirectoryFormat,
    cache: Arc<EntryCache>,
    writer: Arc<LogWriter>,
    state: Arc<StateDb>,
    groups: Mutex<Groups>,
    /// The last field, so that it is dropped last. Dropping it stops RocksDB's background work, and the log writer must
    /// have written its queue before that. The databases stay open until the re-encryption has ended.
    _reencryption: Option<Reencryption>,
}

struct Groups {
    /// The groups that were found when the store was opened, and those that were created since.
    found: BTreeMap<u64, FoundGroup>,
    descriptors: BTreeMap<u64, Arc<Descriptor>>,
    logs: BTreeMap<u64, Arc<GroupLog>>,
    /// The handle to statedb of each replica that was opened.
    states: BTreeMap<u64, Arc<StateDb>>,
    open: BTreeSet<u64>,
    /// See [`Store::lock_group`].
    locks: BTreeMap<u64, Arc<tokio::sync::Mutex<()>>>,
}

impl Store {
    /// Opens or creates a data directory, and verifies each log in it. This blocks, so call it before the runtime is
    /// busy.
    ///
    /// # Errors
    /// See [`OpenError`]. Each error says how to fix the problem.
    pub fn open(mut config: StoreConfig) -> Result<Self, OpenError> {
        let dir = config.dir.clone();
        let io_error = |source: io::Error| OpenError::Io {
            path: dir.clone(),
            source,
        };
        let runs_on = if config.engine.is_simulated() {
            config.blocking = Blocking::Inline;
            RunsOn::Task
        } else {
            RunsOn::Thread
        };
        let budget = Budget::of(config.memory_bytes);
        let Opened {
            log: log_db,
            state: state_db,
            mut mark,
            stored_mark,
            usage,
            reencryption,
        } = config
            .engine
            .open(&dir, budget, config.keys.as_ref(), config.ordered_tables)?;
        let identity = recovery::claim_directory(&dir, &log_db, &state_db, (&mut mark, stored_mark), &config.identity)?;
        let found = recovery::find_groups(&dir, &log_db)?;
        let format = DirectoryFormat::found([&log_db, &state_db], identity);
        format.create_table_families().map_err(io_error)?;

        let latch = Arc::new(Latch::new(Arc::clone(&config.fatal)));
        let cache = Arc::new(EntryCache::new(budget.entries));
        let watchdog = Arc::new(WriteWatchdog::start(runs_on, Arc::clone(&latch)).map_err(io_error)?);
        // Everything that the engine has recovered is already synced.
        mark.advance(log_db.latest_sequence_number()).map_err(io_error)?;
        let writer = LogWriter::start(
            runs_on,
            log_db.clone(),
            mark,
            Arc::clone(&cache),
            Arc::clone(&latch),
            Arc::clone(&watchdog),
            budget.queue,
        )
        .map_err(io_error)?;
        let descriptors = found
            .iter()
            .filter_map(|(group, found)| Some((*group, Arc::new(Descriptor::found(found.descriptor?)))))
            .collect();
        let state = Arc::new(StateDb::new(state_db, latch, watchdog));
        deletion::finish_interrupted(&dir, &state, &log_db, &found)?;
        let groups = Groups {
            found,
            descriptors,
            logs: BTreeMap::new(),
            states: BTreeMap::new(),
            open: BTreeSet::new(),
            locks: BTreeMap::new(),
        };
        Ok(Self {
            inner: Arc::new(StoreInner {
                config,
                usage,
                format,
                log_db,
                cache,
                writer: Arc::new(writer),
                state,
                groups: Mutex::new(groups),
                _reencryption: reencryption,
            }),
        })
    }

    /// The replicas in this directory, by group. Deleted replicas are not included.
    #[must_use]
    pub fn descriptors(&self) -> BTreeMap<GroupId, ReplicaDescriptor> {
        let groups = self.inner.groups.lock();
        groups
            .descriptors
            .iter()
            .map(|(group, descriptor)| (GroupId(*group), descriptor.get()))
            .collect()
    }

    /// The size and the free space of the directory's file system, in bytes. `None` if it does not report them.
    #[must_use]
    pub fn disk_space(&self) -> Option<(u64, u64)> {
        let space = self.inner.config.engine.space(&self.inner.config.dir).ok()?;
        Some((space.size, space.free))
    }

    /// Reports whether the fsyncs of the logs are slow.
    #[must_use]
    pub fn slow_syncs(&self) -> SlowSyncs {
        self.inner.writer.slow_syncs.clone()
    }

    /// The directory's format.
    #[must_use]
    pub fn format(&self) -> u32 {
        self.inner.format.current()
    }

    /// Raises the format of the directory, because data that is written from now on needs a program that knows this
    /// format. Returns when the new format is on disk. The format is never lowered.
    ///
    /// # Errors
    /// If this version does not know the format, or the write fails.
    pub async fn raise_format(&self, format: u32) -> io::Result<()> {
        self.inner.format.raise(format, self.inner.config.blocking).await
    }

    /// Stores in the replica's descriptor which epoch the shard has in the shard map, and returns when it is on disk.
    /// The replica's id and its generation do not change.
    ///
    /// # Errors
    /// If the group is not open, or the write fails.
    pub async fn put_epoch(&self, group: GroupId, epoch: u64) -> io::Result<()> {
        let found = {
            let groups = self.inner.groups.lock();
            let log = groups.logs.get(&group.0).cloned();
            log.zip(groups.descriptors.get(&group.0).cloned())
        };
        let (log, descriptor) =
            found.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("group {group} is not open")))?;
        descriptor
            .change(&self.inner.writer, &log, |descriptor| descriptor.epoch = epoch)
            .await
    }

    /// Makes the opening and the deletion of a group's replicas run one after the other.
    async fn lock_group(&self, group: GroupId) -> tokio::sync::OwnedMutexGuard<()> {
        let lock = Arc::clone(self.inner.groups.lock().locks.entry(group.0).or_default());
        lock.lock_owned().await
    }

    fn new_log(&self, group: GroupId, bounds: Bounds) -> Arc<GroupLog> {
        let inner = &self.inner;
        Arc::new(GroupLog::new(
            group.0,
            inner.log_db.clone(),
            Arc::clone(&inner.cache),
            inner.config.blocking,
            Budget::of(inner.config.memory_bytes).read,
            bounds,
        ))
    }

    /// Returns entries of a group's log from `from` on, for audits. The result is limited to `max_bytes`, but has at
    /// least one entry if the log has one.
    ///
    /// # Errors
    /// If the group is not open, or the store fails.
    pub async fn read_log(&self, group: GroupId, from: u64, max_bytes: usize) -> io::Result<Vec<Entry>> {
        let log = self.inner.groups.lock().logs.get(&group.0).cloned();
        let log = log.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, format!("group {group} is not open")))?;
        LogReader::new(log).read_from(from, max_bytes).await
    }

    /// Where to run blocking work that uses the store.
    #[must_use]
    pub fn blocking(&self) -> Blocking {
        self.inner.config.blocking
    }

    /// Makes all applied entries durable, for all groups. A server calls this before it exits, so that its next start
    /// does not have to replay anything.
    ///
    /// # Errors
    /// If the flush fails. The node stops then.
    pub async fn flush(&self) -> io::Result<()> {
        let state = Arc::clone(&self.inner.state);
        self.inner.config.blocking.run(move || state.flush()).await?
    }

    /// Sets the gauges. To be called before each scrape.
    pub fn publish(&self) {
        let inner = &self.inner;
        metrics::gauge!(names::ENTRY_CACHE_BYTES.name).set(inner.cache.bytes() as f64);
        metrics::gauge!(names::LOG_QUEUE_BYTES.name).set(inner.writer.queued_bytes() as f64);
        metrics::gauge!(names::BLOCK_CACHE_BYTES.name).set(inner.usage.cache_bytes() as f64);
        metrics::gauge!(names::MEMTABLE_BYTES.name).set(inner.usage.memtable_bytes() as f64);
        names::publish_database_stats("log", &inner.log_db.stats());
        names::publish_database_stats("state", &inner.state.stats());
        // A simulated disk has no file system.
        if !inner.config.engine.is_simulated() {
            names::publish_disk(&inner.config.dir);
            names::publish_encryption(&inner.config.dir, inner.config.keys.as_deref());
        }
    }
}
