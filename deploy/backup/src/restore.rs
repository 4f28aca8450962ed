//! Writes the data directories of a new cluster from a backup. Each shard gets the rows and the log index that it had
//! in the backup. The meta group keeps the venues, tokens, networks and quotas, but knows only the nodes of the new
//! cluster.
//!
//! A data directory gets its final name only when it is complete: a node that started on an incomplete one would found
//! an empty cluster.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use rotunda_node::budget::Budget;
use rotunda_node::meta::machine::{MetaMachine, hash_of, rows_of, state_of};
use rotunda_node::meta::map::MetaState;
use rotunda_node::meta::relocate::relocate;
use rotunda_node::shards::machine::{AppliedProgress, BookingMachine};
use rotunda_raft_storage::at_rest::Keys;
use rotunda_raft_storage::{GroupId, Identity, Machine, ROW_FORMATS, RestorePoint, Store, StoreConfig, chunks_of_rows};

use crate::error::BackupError;
use crate::list::read_manifest;
use crate::location::Location;
use crate::manifest::{GroupRecord, META, Manifest};
use crate::progress::Progress;
use crate::read;

/// Memory for caches while rows are written.
const MEMORY_BYTES: usize = 256 << 20;

/// The cluster to create from a backup.
#[derive(Clone, Debug)]
pub struct NewCluster {
    /// Its name, which must differ from the old cluster's.
    pub cluster: String,
    /// Its nodes, with their future gRPC addresses.
    pub nodes: BTreeMap<u32, String>,
    /// Number of replicas of each shard.
    pub replication: usize,
    /// The directory in which the data directories are created, as `node-1` and so on.
    pub into: PathBuf,
    /// Keys to encrypt the data directories with, if any. The nodes must be started with the same keys.
    pub keys: Option<Arc<Keys>>,
    /// Writes only this node's directory. To restore on several machines, run the same restore on each, and name that
    /// machine's node here.
    pub only: Option<u32>,
}

/// The result of a restore.
#[derive(Debug)]
pub struct Restored {
    /// The manifest of the restored backup.
    pub manifest: Manifest,
    /// The data directories, by node.
    pub directories: BTreeMap<u32, PathBuf>,
    /// State hash of the new meta group, in hexadecimal. It differs from the backup's, because the rows name other
    /// nodes.
    pub meta_hash: String,
}

/// Restores one backup. All of it is verified before the first data directory is created.
///
/// # Errors
/// If the backup is damaged or has an unknown format, a target directory is not empty, or the description of the new
/// cluster is invalid.
pub async fn restore(
    location: &Location,
    id: &str,
    new: &NewCluster,
    on_progress: &(dyn Fn(Progress) + Send + Sync),
) -> Result<Restored, BackupError> {
    let manifest = read_manifest(location, id).await?;
    let writes = check_plan(&manifest, new)?;
    // Read everything first, so that damage is found before anything is written.
    let mut meta_rows = BTreeMap::new();
    for record in &manifest.groups {
        let keep = record.group == META;
        let mut row = |key: &[u8], value: &[u8]| {
            if keep {
                meta_rows.insert(key.to_vec(), bytes::Bytes::copy_from_slice(value));
            }
        };
        read::group(location, id, record, &mut row, &|_| {}).await?;
    }
    let damaged = |why: String| BackupError::Manifest { id: id.to_owned(), why };
    let state = state_of(|key| Ok(meta_rows.get(key).cloned()))
        .map_err(|error| damaged(error.to_string()))?
        .ok_or_else(|| damaged("its meta group contains no cluster".to_owned()))?;
    let known: Vec<u64> = state.shards.keys().copied().collect();
    if let Some(missing) = known.iter().find(|shard| manifest.group(**shard).is_none()) {
        return Err(damaged(format!("shard {missing} is missing")));
    }
    let state = relocate(state, &new.nodes, new.replication);
    let mut directories = BTreeMap::new();
    let mut progress = Progress {
        groups: writes.len() * manifest.groups.len(),
        ..Progress::default()
    };
    let mut written = Vec::new();
    for (node, directory) in writes {
        let unfinished = new.into.join(format!(".node-{node}.unfinished"));
        check_empty(&unfinished)?;
        let node_restore = NodeRestore {
            location,
            manifest: &manifest,
            new,
            state: &state,
            node,
        };
        node_restore.write(&unfinished, &mut progress, on_progress).await?;
        written.push((node, unfinished, directory));
    }
    for (node, unfinished, directory) in written {
        let failed = |error: std::io::Error| BackupError::Directory {
            dir: directory.clone(),
            why: error.to_string(),
        };
        std::fs::rename(&unfinished, &directory).map_err(failed)?;
        std::fs::File::open(&new.into)
            .and_then(|folder| folder.sync_all())
            .map_err(failed)?;
        directories.insert(node, directory);
    }
    let meta_hash = hash_of(&state).map_err(|error| damaged(error.to_string()))?;
    Ok(Restored {
        manifest,
        directories,
        meta_hash: hex::encode(meta_hash),
    })
}

/// Checks the options before the backup is read, and prepares the target directory. Returns the nodes to restore, with
/// their data directories.
fn check_plan(manifest: &Manifest, new: &NewCluster) -> Result<Vec<(u32, PathBuf)>, BackupError> {
    if new.cluster == manifest.cluster {
        return Err(BackupError::SameCluster(manifest.cluster.clone()));
    }
    let plan = |why: &str| Err(BackupError::InvalidPlan(why.to_owned()));
    if new.cluster.is_empty() {
        return plan("the new cluster needs a name");
    }
    if new.nodes.is_empty() || new.nodes.contains_key(&0) {
        return plan("the new cluster needs nodes, with ids from 1: --node 1=http://10.0.0.1:7001");
    }
    if new.replication == 0 {
        return plan("each shard needs at least one replica");
    }
    if new.only.is_some_and(|only| !new.nodes.contains_key(&only)) {
        return plan("the node given with --only is not part of the new cluster");
    }
    if !ROW_FORMATS.contains(&manifest.row_format) {
        return Err(BackupError::UnknownRowFormat {
            id: manifest.id.clone(),
            found: manifest.row_format,
            known: ROW_FORMATS[ROW_FORMATS.len() - 1],
            version: manifest.node_version.clone(),
        });
    }
    let writes: Vec<(u32, PathBuf)> = new
        .nodes
        .keys()
        .filter(|node| new.only.is_none_or(|only| only == **node))
        .map(|node| (*node, new.into.join(format!("node-{node}"))))
        .collect();
    match new.only {
        // The directories of other nodes may exist already.
        Some(_) => writes
            .iter()
            .try_for_each(|(_, directory)| check_empty(directory))
            .and_then(|()| {
                writes.iter().try_for_each(|(_, directory)| {
                    // An existing empty directory would be in the way of the rename.
                    match std::fs::remove_dir(directory) {
                        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(BackupError::Directory {
                            dir: directory.clone(),
                            why: error.to_string(),
                        }),
                        _ => Ok(()),
                    }
                })
            })?,
        None => check_empty(&new.into)?,
    }
    std::fs::create_dir_all(&new.into).map_err(|error| BackupError::Directory {
        dir: new.into.clone(),
        why: error.to_string(),
    })?;
    Ok(writes)
}

/// Fails unless the directory is missing or empty.
fn check_empty(directory: &Path) -> Result<(), BackupError> {
    match std::fs::read_dir(directory) {
        Ok(mut entries) => match entries.next() {
            Some(_) => Err(BackupError::DirectoryNotEmpty(directory.to_owned())),
            None => Ok(()),
        },
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(BackupError::Directory {
            dir: directory.to_owned(),
            why: error.to_string(),
        }),
    }
}

/// Writes the data directory of one node.
struct NodeRestore<'a> {
    location: &'a Location,
    manifest: &'a Manifest,
    new: &'a NewCluster,
    state: &'a MetaState,
    node: u32,
}

impl NodeRestore<'_> {
    async fn write(
        &self,
        directory: &Path,
        progress: &mut Progress,
        on_progress: &(dyn Fn(Progress) + Send + Sync),
    ) -> Result<(), BackupError> {
        let failed = |why: String| BackupError::Directory {
            dir: directory.to_owned(),
            why,
        };
        let identity = Identity {
            cluster: self.new.cluster.clone(),
            node: self.node,
        };
        let config = StoreConfig {
            memory_bytes: MEMORY_BYTES,
            keys: self.new.keys.clone(),
            ..StoreConfig::new(directory, identity)
        };
        let store = tokio::task::spawn_blocking(move || Store::open(config)).await;
        let store = store
            .map_err(|error| failed(error.to_string()))?
            .map_err(|error| failed(error.to_string()))?;
        // Rows of the second version of the booking rules have a newer format, which the directory must name, so that
        // only programs that know these rules open it. A directory with older rows keeps the first format, so that the
        // first release can open it, too.
        if self.manifest.row_format > ROW_FORMATS[0] {
            let raised = store.raise_format(self.manifest.row_format).await;
            raised.map_err(|error| failed(error.to_string()))?;
        }
        let budget = Budget::new(MEMORY_BYTES, 0);
        for record in &self.manifest.groups {
            match record.group {
                META => self.write_meta(&store, record).await,
                _ => self.write_shard(&store, record, &budget).await,
            }
            .map_err(&failed)?;
            progress.groups_done += 1;
            progress.bytes += record.bytes;
            on_progress(*progress);
        }
        store.flush().await.map_err(|error| failed(error.to_string()))
    }

    async fn write_shard(&self, store: &Store, record: &GroupRecord, budget: &Arc<Budget>) -> Result<(), String> {
        let Some(shard) = self.state.shards.get(&record.group) else {
            return Ok(());
        };
        let Some((replica, _)) = shard.replicas.iter().find(|(_, node)| *node == self.node) else {
            return Ok(());
        };
        let machine = BookingMachine::new(Arc::clone(budget), Arc::new(AppliedProgress::default()));
        let voters = shard.replicas.iter().copied().collect();
        let objects = stream::iter(0..record.chunks.len())
            .then(|number| read::object(self.location, &self.manifest.id, record, number))
            .map_ok(|chunks| stream::iter(chunks.into_iter().map(Ok)))
            .map_err(std::io::Error::other)
            .try_flatten();
        let found = write_replica(store, record, *replica, machine, voters, objects).await?;
        match hex::encode(found) == record.state_hash {
            true => Ok(()),
            false => Err(format!(
                "the restored shard {} has another state hash than the backup",
                record.group
            )),
        }
    }

    async fn write_meta(&self, store: &Store, record: &GroupRecord) -> Result<(), String> {
        let rows = rows_of(self.state).map_err(|error| error.to_string())?;
        let hash = hash_of(self.state).map_err(|error| error.to_string())?;
        let chunks = chunks_of_rows(rows.iter().map(|(key, row)| (*key, &row[..])), hash);
        let (published, _map) = tokio::sync::watch::channel(MetaState::default());
        let chunks = stream::iter(chunks.into_iter().map(Ok));
        // All nodes vote at first. If there are more than five, the new cluster chooses its voters once it runs.
        let voters = self.state.meta_replicas();
        write_replica(
            store,
            record,
            u64::from(self.node),
            MetaMachine::new(published),
            voters,
            chunks,
        )
        .await
        .map(drop)
    }
}

/// Creates a replica from these chunks. Returns its state hash.
async fn write_replica<M: Machine>(
    store: &Store,
    record: &GroupRecord,
    replica: u64,
    machine: M,
    voters: BTreeMap<u64, u32>,
    chunks: impl futures::Stream<Item = std::io::Result<bytes::Bytes>> + Send,
) -> Result<[u8; 16], String> {
    let group = store.open_group(GroupId(record.group), replica, machine).await;
    let mut group = group.map_err(|error| error.to_string())?;
    let restore_point = RestorePoint::new(record.index, record.term, record.leader_replica, voters);
    group
        .restore(&restore_point, chunks)
        .await
        .map_err(|error| error.to_string())?;
    let view = group.reader.view().map_err(|error| error.to_string())?;
    match view.applied_index() == Some(record.index) {
        true => Ok(view.state_hash()),
        false => Err(format!(
            "the restored group {} is not at log index {}",
            record.group, record.index
        )),
    }
}
