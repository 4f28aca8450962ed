//! Creates a backup from the data directories of stopped nodes, for a cluster that has lost its majority. It takes the
//! newest remaining log of each group and applies all of it. [`crate::restore()`] then creates a new cluster from this
//! backup. The new cluster has another name, which keeps out lost nodes that return.
//!
//! ```text
//! inspect   locks and copies each directory, chooses replicas and applies their logs; shows what could be saved
//! write     writes an ordinary backup
//! ```
//!
//! There is no option that lets a surviving node continue alone, as some databases have. If the lost nodes came back,
//! they would still form a majority of the old cluster, and would sell the same places again.

mod shard_map;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use rotunda_inventory::queries::venues;
use rotunda_inventory::rows::ORDERED_TABLES;
use rotunda_node::budget::Budget;
use rotunda_node::meta::machine::{MetaMachine, hash_of, rows_of, state_of};
use rotunda_node::meta::map::MetaState;
use rotunda_node::shards::machine::{AppliedProgress, BookingMachine, ViewRows};
use rotunda_raft_storage::at_rest::Keys;
use rotunda_raft_storage::{
    DirectoryContents, GroupId, LogId, Machine, OpenError, StateView, StoppedDirectory, Store, StoreConfig,
    chunks_of_rows, inspect_directory, row_format,
};
use tempfile::TempDir;

use self::shard_map::{ShardVenues, add_shard_venues};
use crate::error::BackupError;
use crate::location::Location;
use crate::manifest::{FORMAT, META, Manifest};
use crate::progress::Progress;
use crate::write::{self, Source};

/// Memory for caches while logs are applied.
const MEMORY_BYTES: usize = 256 << 20;

type Chunks = BoxStream<'static, Result<Bytes, String>>;

/// Which directories to salvage, and how.
#[derive(Clone, Debug)]
pub struct SalvageOptions {
    /// Data directories of stopped nodes.
    pub directories: Vec<PathBuf>,
    /// Where to copy them. By default, beside the first of them.
    pub scratch: Option<PathBuf>,
    /// The keys that they are encrypted with, if any.
    pub keys: Option<Arc<Keys>>,
    /// Whether to continue if no replica of some shards is left. The venues of these shards lose all bookings and have
    /// to be imported again.
    pub without_lost_shards: bool,
}

/// The replica that provides the rows of a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SalvagedReplica {
    /// The group's id; 0 is the meta group.
    pub group: u64,
    /// The node of this replica.
    pub node: u32,
    /// Index of the last entry in the replica's log.
    pub index: u64,
    /// Term of that entry.
    pub term: u64,
    /// The replica that proposed that entry.
    pub leader_replica: u64,
    /// Time of that entry, set by the shard's leader, in UTC. `None` for the meta group, whose entries have no time.
    pub last_change: Option<jiff::Timestamp>,
    /// Number of the group's voters.
    pub voters: usize,
    /// Number of these voters that the given directories contain.
    pub found: usize,
}

impl SalvagedReplica {
    /// Whether the rows include everything that was ever acknowledged. They do if a majority of the voters was found,
    /// because nothing can be acknowledged without one of these replicas.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.found > self.voters / 2
    }
}

/// What can be saved. Dropping it deletes all temporary files.
pub struct Salvage {
    /// Name of the lost cluster.
    pub cluster: String,
    /// The replicas that provide the rows, the meta group's first.
    pub taken: Vec<SalvagedReplica>,
    /// Shards without any replica in the given directories.
    pub lost: Vec<u64>,
    state: MetaState,
    format: u32,
    keys: Option<Arc<Keys>>,
    /// Rows of the shards. Declared before the stores, which are declared before their files, because fields are
    /// dropped in this order.
    views: BTreeMap<u64, StateView>,
    stores: BTreeMap<u32, Store>,
    _scratch: TempDir,
    _locks: Vec<StoppedDirectory>,
}

/// The copy of a data directory, and its contents.
struct CopiedDirectory {
    original: PathBuf,
    copy: PathBuf,
    contents: DirectoryContents,
}

impl CopiedDirectory {
    /// Reports the error for the original directory, not for the copy. It omits the usual advice to refill the node
    /// from others, because there may be none.
    fn error(&self, error: &OpenError) -> BackupError {
        unusable(&self.original, &self.copy, error)
    }
}

fn unusable(original: &Path, copy: &Path, error: &OpenError) -> BackupError {
    let why = match error {
        OpenError::Damaged { detail, .. } => format!("it is damaged: {detail}"),
        OpenError::InUse { .. } => "its node is running; stop it first".to_owned(),
        OpenError::Io { source, .. } => source.to_string(),
        other => other.to_string(),
    };
    BackupError::UnusableDirectory {
        dir: original.to_owned(),
        why: why.replace(&*copy.to_string_lossy(), &original.to_string_lossy()),
    }
}

fn invalid<T>(why: impl Into<String>) -> Result<T, BackupError> {
    Err(BackupError::InvalidPlan(why.into()))
}

/// Reads all directories and finds out what can be saved. Writes only to copies.
///
/// # Errors
/// If a node is running on one of the directories, a directory cannot be read, the directories do not belong together,
/// or a group has no replica in them. With [`SalvageOptions::without_lost_shards`], only the meta group must have one.
pub async fn inspect(
    options: &SalvageOptions,
    on_progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<Salvage, BackupError> {
    let Some(first) = options.directories.first() else {
        return invalid("give the data directory of a remaining node: --data-dir DIR");
    };
    // Take all locks before the first copy, so that a running node is detected immediately.
    let lock = |dir: &PathBuf| StoppedDirectory::lock(dir).map_err(|error| unusable(dir, dir, &error));
    let locks = options.directories.iter().map(lock).collect::<Result<Vec<_>, _>>()?;
    let scratch = scratch(first, options.scratch.as_deref())?;
    let mut copies = BTreeMap::new();
    for (number, (original, lock)) in options.directories.iter().zip(&locks).enumerate() {
        let copied = copy_directory(original, lock, &scratch.path().join(number.to_string()), options)?;
        let node = copied.contents.identity.node;
        if let Some(other) = copies.insert(node, copied) {
            let (one, other) = (original.display(), other.original.display());
            return invalid(format!(
                "{one} and {other} both belong to node {node}: give only the newer one"
            ));
        }
    }
    let clusters: BTreeSet<&str> = copies
        .values()
        .map(|copied| &*copied.contents.identity.cluster)
        .collect();
    let cluster = match clusters.iter().collect::<Vec<_>>()[..] {
        [one] => (*one).to_owned(),
        _ => return invalid(format!("the directories belong to different clusters: {clusters:?}")),
    };
    let mut salvage = Salvage {
        cluster,
        taken: Vec::new(),
        lost: Vec::new(),
        state: MetaState::default(),
        format: copies
            .values()
            .map(|copied| copied.contents.format)
            .max()
            .unwrap_or_default(),
        keys: options.keys.clone(),
        views: BTreeMap::new(),
        stores: BTreeMap::new(),
        _scratch: scratch,
        _locks: locks,
    };
    salvage.apply_newest_logs(&copies, options, on_progress).await?;
    Ok(salvage)
}

/// Creates the temporary directory for the copies. By default it is on the same file system as the first data
/// directory, where copies take almost no space.
fn scratch(first: &Path, wanted: Option<&Path>) -> Result<TempDir, BackupError> {
    let beside = first.canonicalize().ok().and_then(|dir| Some(dir.parent()?.to_owned()));
    let location = wanted.map(Path::to_owned).or(beside).unwrap_or_default();
    let created = tempfile::Builder::new()
        .prefix(".rotunda-salvage-")
        .tempdir_in(&location);
    created.map_err(|error| BackupError::Directory {
        dir: location,
        why: format!(
            "the copy cannot be created here: {error}. Choose another directory on the same disk with --scratch"
        ),
    })
}

fn copy_directory(
    original: &Path,
    lock: &StoppedDirectory,
    copy: &Path,
    options: &SalvageOptions,
) -> Result<CopiedDirectory, BackupError> {
    lock.copy_to(copy).map_err(|error| BackupError::Directory {
        dir: original.to_owned(),
        why: format!("copying it to {} failed: {error}", copy.display()),
    })?;
    let contents = inspect_directory(copy, options.keys.as_ref()).map_err(|error| unusable(original, copy, &error))?;
    Ok(CopiedDirectory {
        original: original.to_owned(),
        copy: copy.to_owned(),
        contents,
    })
}

/// The directory, the replica and the last log id of a group's newest log. That may be a learner's log, or that of a
/// replica that was moved away: each is a prefix of some leader's log. Whether it has every acknowledged entry depends
/// only on the voters that it names, because no later change of members can commit without a majority of them.
fn newest_replica(copies: &BTreeMap<u32, CopiedDirectory>, group: u64) -> Option<(&CopiedDirectory, u64, LogId)> {
    let replicas = copies.values().filter_map(|copied| {
        let found = copied.contents.replicas.get(&GroupId(group))?;
        Some((copied, found.replica, found.last))
    });
    replicas.max_by_key(|(_, _, last)| *last)
}

impl Salvage {
    async fn apply_newest_logs(
        &mut self,
        copies: &BTreeMap<u32, CopiedDirectory>,
        options: &SalvageOptions,
        on_progress: &(dyn Fn(Progress) + Send + Sync),
    ) -> Result<(), BackupError> {
        let (published, _map) = tokio::sync::watch::channel(MetaState::default());
        let Some(view) = self
            .apply_newest_log(copies, META, MetaMachine::new(published), None)
            .await?
        else {
            return invalid(
                "none of the directories has a replica of the meta group, which says where each venue is: give the directory of \
                 another node, or restore the last backup",
            );
        };
        let state = state_of(|key| Ok(view.get(key)?)).map_err(|error| BackupError::InvalidPlan(error.to_string()))?;
        let Some(state) = state.filter(|state| !state.shards.is_empty()) else {
            return invalid("the cluster was never founded: there is nothing to save");
        };
        self.state = state;
        let shards: Vec<u64> = self.state.shards.keys().copied().collect();
        let budget = Budget::new(MEMORY_BYTES, 0);
        let mut known = ShardVenues::default();
        for (done, shard) in shards.iter().enumerate() {
            let applied_progress = Arc::<AppliedProgress>::default();
            let machine = BookingMachine::new(Arc::clone(&budget), Arc::clone(&applied_progress));
            match self
                .apply_newest_log(copies, *shard, machine, Some(&applied_progress))
                .await?
            {
                Some(view) => {
                    let found =
                        venues(&ViewRows(&view)).map_err(|error| BackupError::InvalidPlan(error.to_string()))?;
                    known.extend(found.into_iter().map(|(number, slug)| (number.0, (slug, *shard))));
                    self.views.insert(*shard, view);
                }
                None => self.lost.push(*shard),
            }
            on_progress(Progress {
                // This shard and the meta group count as well.
                groups_done: done + 2,
                groups: shards.len() + 1,
                bytes: 0,
            });
        }
        if !self.lost.is_empty() && !options.without_lost_shards {
            return Err(BackupError::LostShards(self.lost.clone()));
        }
        add_shard_venues(&mut self.state, known, self.format);
        Ok(())
    }

    /// Applies a group's newest log. Returns `None` if no directory has a replica of the group.
    async fn apply_newest_log<M: Machine>(
        &mut self,
        copies: &BTreeMap<u32, CopiedDirectory>,
        group: u64,
        machine: M,
        applied_progress: Option<&AppliedProgress>,
    ) -> Result<Option<StateView>, BackupError> {
        let Some((copied, replica, last)) = newest_replica(copies, group) else {
            return Ok(None);
        };
        let store = self.store(copied).await?;
        let opened = store.open_group(GroupId(group), replica, machine).await;
        let mut opened = opened.map_err(|error| copied.error(&error))?;
        let unreadable = |why: String| BackupError::UnusableDirectory {
            dir: copied.original.clone(),
            why: format!("group {group}: {why}"),
        };
        opened
            .apply_whole_log()
            .await
            .map_err(|error| unreadable(error.to_string()))?;
        let view = opened.reader.view().map_err(|error| unreadable(error.to_string()))?;
        if view.applied() != Some(&last) {
            return Err(unreadable(format!(
                "its log ends with {last}, but could not be applied up to this entry"
            )));
        }
        let replicas_found: BTreeSet<u64> = copies
            .values()
            .filter_map(|copied| Some(copied.contents.replicas.get(&GroupId(group))?.replica))
            .collect();
        // During a membership change there are two sets of voters, and each needs a majority. Report the set of which
        // the smaller share was found in the directories: if that is no majority, acknowledged entries may be missing.
        let found = |voters: &BTreeSet<u64>| (voters.len(), voters.intersection(&replicas_found).count());
        let fewest_found = view
            .voters()
            .iter()
            .map(found)
            .min_by_key(|(voters, found)| 2 * found * 100 / voters.max(&1));
        let (voters, found) = fewest_found.unwrap_or_default();
        let leader = last.committed_leader_id();
        self.taken.push(SalvagedReplica {
            group,
            node: copied.contents.identity.node,
            index: last.index,
            term: leader.term,
            leader_replica: leader.node_id,
            last_change: applied_progress
                .and_then(|applied_progress| jiff::Timestamp::from_millisecond(applied_progress.now()).ok()),
            voters,
            found,
        });
        Ok(Some(view))
    }

    /// Returns the store of a copied directory, and opens it if necessary.
    async fn store(&mut self, copied: &CopiedDirectory) -> Result<Store, BackupError> {
        let identity = copied.contents.identity.clone();
        let node = identity.node;
        if let Some(store) = self.stores.get(&node) {
            return Ok(store.clone());
        }
        let config = StoreConfig {
            memory_bytes: MEMORY_BYTES,
            keys: self.keys.clone(),
            // A failure affects only the copy, and the returned error describes it.
            fatal: Arc::new(|_| {}),
            ordered_tables: ORDERED_TABLES,
            ..StoreConfig::new(&copied.copy, identity)
        };
        let opened = tokio::task::spawn_blocking(move || Store::open(config)).await;
        let opened = opened.map_err(|error| BackupError::InvalidPlan(error.to_string()))?;
        let store = opened.map_err(|error| copied.error(&error))?;
        self.stores.insert(node, store.clone());
        Ok(store)
    }

    /// Writes a backup of everything that [`inspect`] found. Returns its manifest.
    ///
    /// # Errors
    /// If the copies can no longer be read, or the location cannot be written. The files written until then do not
    /// count as a backup.
    pub async fn write(
        mut self,
        location: &Location,
        on_progress: &(dyn Fn(Progress) + Send + Sync),
    ) -> Result<Manifest, BackupError> {
        let began = jiff::Timestamp::now();
        let id = format!("{}-{}-salvaged", self.cluster, began.strftime("%Y%m%dT%H%M%S%3fZ"));
        // The meta group is last, as in every backup.
        let order: Vec<u64> = self.state.shards.keys().copied().chain([META]).collect();
        let mut progress = Progress {
            groups: order.len(),
            ..Progress::default()
        };
        let mut groups = Vec::new();
        for group in order {
            let (source, chunks) = self.rows(group)?;
            let record = write::group(location, &id, &source, chunks, &|bytes| {
                on_progress(Progress {
                    bytes: progress.bytes + bytes,
                    ..progress
                });
            })
            .await?;
            progress.bytes += record.bytes;
            progress.groups_done += 1;
            on_progress(progress);
            groups.push(record);
        }
        let venues = self.state.venues.keys();
        let networks: BTreeSet<&str> = venues.filter_map(|venue| self.state.networks.of_venue(venue)).collect();
        let manifest = Manifest {
            format: FORMAT,
            id,
            cluster: self.cluster.clone(),
            networks: networks.into_iter().map(str::to_owned).collect(),
            began,
            finished: jiff::Timestamp::now(),
            made_by: env!("CARGO_PKG_VERSION").to_owned(),
            node_version: env!("CARGO_PKG_VERSION").to_owned(),
            row_format: row_format(self.format),
            groups,
            sha256: String::new(),
        };
        write::manifest(location, manifest).await
    }

    /// The rows of a group as snapshot chunks, and their origin.
    fn rows(&mut self, group: u64) -> Result<(Source, Chunks), BackupError> {
        let taken = self.taken.iter().find(|taken| taken.group == group);
        let mut source = taken.map_or_else(|| empty_shard(group), source_of);
        if let Some(view) = self.views.remove(&group) {
            source.state_hash = view.state_hash();
            let blocking = self.stores.get(&source.node).map(Store::blocking).unwrap_or_default();
            let chunks = view.into_snapshot(blocking).chunks();
            return Ok((source, chunks.map_err(|error| error.to_string()).boxed()));
        }
        let mut rows = Vec::new();
        if group == META {
            rows = rows_of(&self.state).map_err(|error| BackupError::InvalidPlan(error.to_string()))?;
            source.state_hash = hash_of(&self.state).map_err(|error| BackupError::InvalidPlan(error.to_string()))?;
        }
        let chunks = chunks_of_rows(rows.iter().map(|(key, row)| (*key, &row[..])), source.state_hash);
        Ok((source, stream::iter(chunks.into_iter().map(Ok)).boxed()))
    }
}

fn source_of(taken: &SalvagedReplica) -> Source {
    Source {
        group: taken.group,
        node: taken.node,
        index: taken.index,
        term: taken.term,
        leader_replica: taken.leader_replica,
        state_hash: [0; 16],
    }
}

/// A shard without any replica starts without rows, like a newly founded one.
fn empty_shard(group: u64) -> Source {
    Source {
        group,
        node: 0,
        index: 1,
        term: 1,
        leader_replica: 0,
        state_hash: [0; 16],
    }
}
