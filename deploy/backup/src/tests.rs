//! Tests with backups that are built in memory: what `verify` finds, what `restore` refuses, and whether a restored
//! directory can be opened. `chaos-tests/tests/e2e/backup.rs` tests backups of running clusters.

#![allow(clippy::unwrap_used, reason = "tests")]

mod salvage;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream;
use object_store::memory::InMemory;
use object_store::path::Path;
use rotunda_node::meta::command::MetaCommand;
use rotunda_node::meta::machine::{MetaMachine, hash_of, rows_of};
use rotunda_node::meta::map::{MetaState, spread};
use rotunda_raft_storage::{GroupId, Identity, ROW_FORMATS, Store, StoreConfig, chunks_of_rows};

use crate::chunk::{ObjectBuilder, digest};
use crate::error::BackupError;
use crate::location::Location;
use crate::manifest::{ChunkRecord, FORMAT, GroupRecord, MANIFEST, Manifest};
use crate::read::StateHasher;
use crate::restore::{NewCluster, restore};
use crate::write::Source;
use crate::{list, newest, verify};

const ID: &str = "old-20261128T010000000Z";

/// Ignores the progress.
fn silent(_: crate::Progress) {}

fn location() -> Location {
    Location::of("memory", Arc::new(InMemory::new()), Path::from("some/prefix"))
}

type OwnedRows = Vec<(Vec<u8>, Vec<u8>)>;

/// Writes the objects of a group, with at most two snapshot chunks each.
async fn put_group(location: &Location, group: u64, rows: &[(Vec<u8>, Vec<u8>)], state_hash: [u8; 16]) -> GroupRecord {
    let chunks = chunks_of_rows(rows.iter().map(|(key, value)| (&key[..], &value[..])), state_hash);
    let mut records = Vec::new();
    for (number, pair) in chunks.chunks(2).enumerate() {
        let mut builder = ObjectBuilder::new(group, u32::try_from(number).unwrap());
        for chunk in pair {
            builder.push(chunk).unwrap();
        }
        let object = builder.finish();
        let name = format!("group-{group}/{number:06}");
        records.push(ChunkRecord {
            name: name.clone(),
            bytes: object.len() as u64,
            sha256: digest(&object),
        });
        location.put(&format!("{ID}/{name}"), object).await.unwrap();
    }
    GroupRecord {
        group,
        index: 40 + group,
        term: 7,
        leader_replica: 2,
        state_hash: hex::encode(state_hash),
        rows: rows.len() as u64,
        bytes: records.iter().map(|record| record.bytes).sum(),
        node: 2,
        chunks: records,
    }
}

fn founded() -> MetaState {
    let mut state = MetaState::default();
    let nodes = (1..=3).map(|id| (id, format!("http://old-{id}"))).collect();
    let shards = spread(&[1, 2, 3], 2, 3);
    state.apply(1, MetaCommand::Bootstrap { nodes, shards });
    let slugs = vec!["lisbon".to_owned()];
    state.apply(2, MetaCommand::AssignVenues { slugs });
    state
}

/// A backup of a cluster with two shards. The first shard has these rows, the second has none.
async fn backup(location: &Location, rows: OwnedRows) -> Manifest {
    let mut hash = rotunda_inventory::RowsHash::default();
    for (key, value) in &rows {
        hash.add(key, value);
    }
    let state = founded();
    let meta: OwnedRows = rows_of(&state)
        .unwrap()
        .into_iter()
        .map(|(key, row)| (key.to_vec(), row))
        .collect();
    let groups = vec![
        put_group(location, 1, &rows, hash.finish()).await,
        put_group(location, 2, &[], [0; 16]).await,
        put_group(location, 0, &meta, hash_of(&state).unwrap()).await,
    ];
    let manifest = Manifest {
        format: FORMAT,
        id: ID.to_owned(),
        cluster: "old".to_owned(),
        networks: Vec::new(),
        began: "2026-11-28T01:00:00Z".parse().unwrap(),
        finished: "2026-11-28T01:00:01Z".parse().unwrap(),
        made_by: "0.1.0".to_owned(),
        node_version: "0.1.0".to_owned(),
        row_format: ROW_FORMATS[0],
        groups,
        sha256: String::new(),
    };
    write(location, manifest).await
}

async fn write(location: &Location, manifest: Manifest) -> Manifest {
    let (manifest, text) = manifest.encode().unwrap();
    location.put(&format!("{ID}/{MANIFEST}"), text.into()).await.unwrap();
    manifest
}

/// Enough rows for several chunks.
fn some_rows() -> OwnedRows {
    let row = |n: u32| {
        (
            [&[0x30][..], &n.to_be_bytes()].concat(),
            vec![u8::try_from(n % 251).unwrap(); 9_000],
        )
    };
    (0..150).map(row).collect()
}

fn new_cluster(into: &std::path::Path) -> NewCluster {
    NewCluster {
        keys: None,
        cluster: "new".to_owned(),
        nodes: (1..=3).map(|id| (id, format!("http://new-{id}"))).collect(),
        replication: 3,
        into: into.to_owned(),
        only: None,
    }
}

#[tokio::test]
async fn verify_names_each_chunk_with_a_flipped_byte() {
    let location = location();
    let manifest = backup(&location, some_rows()).await;
    assert!(manifest.groups[0].chunks.len() > 2);
    let verified = verify(&location, ID, &silent).await.unwrap();
    assert!(verified.damage.is_empty(), "{:?}", verified.damage);
    assert_eq!(newest(&location).await.unwrap(), manifest);
    for group in &manifest.groups {
        for chunk in &group.chunks {
            let name = format!("{ID}/{}", chunk.name);
            let intact = location.get(&name).await.unwrap().unwrap();
            let at = intact.len() / 2;
            let flipped: Bytes = intact
                .iter()
                .enumerate()
                .map(|(n, byte)| byte ^ u8::from(n == at))
                .collect();
            location.put(&name, flipped).await.unwrap();
            let damage = verify(&location, ID, &silent).await.unwrap().damage;
            assert!(
                matches!(&damage[..], [BackupError::Chunk { chunk: named, .. }] if *named == chunk.name),
                "{damage:?}"
            );
            location.put(&name, intact).await.unwrap();
        }
    }
}

#[tokio::test]
async fn rows_with_another_state_hash_are_found_despite_valid_checksums() {
    let location = location();
    let mut manifest = backup(&location, some_rows()).await;
    let mut rows = some_rows();
    rows[3].1[0] ^= 1;
    // All checksums match the changed rows, but the last chunk still names the old state hash.
    let recorded = manifest.groups[0].state_hash.clone();
    let mut hash = [0; 16];
    for (byte, pair) in hash.iter_mut().zip(recorded.as_bytes().chunks(2)) {
        *byte = u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    }
    manifest.groups[0] = put_group(&location, 1, &rows, hash).await;
    write(&location, manifest).await;
    let damage = verify(&location, ID, &silent).await.unwrap().damage;
    assert!(damage[0].to_string().contains("state hash"), "{damage:?}");
}

/// A stream that breaks off may end with an error or without one.
#[tokio::test]
async fn rows_that_break_off_are_refused_and_the_next_copy_replaces_them() {
    let (location, rows) = (location(), some_rows());
    let mut hash = StateHasher::of(1);
    rows.iter().for_each(|(key, value)| hash.add(key, value));
    let source = Source {
        group: 1,
        node: 2,
        index: 41,
        term: 7,
        leader_replica: 2,
        state_hash: hash.finish(),
    };
    let chunks = chunks_of_rows(
        rows.iter().map(|(key, value)| (&key[..], &value[..])),
        source.state_hash,
    );
    let copy = async |count: usize, end: Option<Result<Bytes, String>>| {
        let sent: Vec<_> = chunks[..count].iter().cloned().map(Ok).chain(end).collect();
        crate::write::group(&location, ID, &source, stream::iter(sent), &|_| {}).await
    };
    for count in 0..chunks.len() {
        for end in [None, Some(Err("this replica was removed".to_owned()))] {
            let copied = copy(count, end).await;
            assert!(
                matches!(copied, Err(BackupError::Group { group: 1, node: 2, .. })),
                "{count}: {copied:?}"
            );
        }
    }
    let record = copy(chunks.len(), None).await.unwrap();
    assert_eq!(record.rows, rows.len() as u64);
    let read = crate::read::group(&location, ID, &record, &mut |_, _| {}, &|_| {}).await;
    assert!(read.is_ok(), "{read:?}");
}

#[tokio::test]
async fn unfinished_backup_is_listed_but_cannot_be_used() {
    let location = location();
    put_group(&location, 1, &some_rows(), [0; 16]).await;
    let listed = list(&location).await.unwrap();
    assert!(listed.len() == 1 && listed[0].manifest.is_none());
    assert!(matches!(newest(&location).await, Err(BackupError::NoBackups { .. })));
    assert!(matches!(
        verify(&location, ID, &silent).await,
        Err(BackupError::BackupNotFound { .. })
    ));
    assert!(matches!(
        verify(&location, "../x", &silent).await,
        Err(BackupError::BackupNotFound { .. })
    ));
}

#[tokio::test]
async fn invalid_restore_is_refused_before_anything_is_written() {
    let location = location();
    let manifest = backup(&location, Vec::new()).await;
    let folder = tempfile::tempdir().unwrap();
    let into = folder.path().join("into");
    let error_of = async |change: &dyn Fn(&mut NewCluster)| {
        let mut new = new_cluster(&into);
        change(&mut new);
        let error = restore(&location, ID, &new, &silent).await.unwrap_err();
        assert!(!into.exists());
        error.to_string()
    };
    assert!(
        error_of(&|new| new.cluster = "old".to_owned())
            .await
            .contains("another name")
    );
    assert!(error_of(&|new| new.cluster.clear()).await.contains("name"));
    assert!(error_of(&|new| new.nodes.clear()).await.contains("nodes"));
    assert!(error_of(&|new| new.replication = 0).await.contains("replica"));
    assert!(error_of(&|new| new.only = Some(9)).await.contains("not part of"));
    std::fs::create_dir(&into).unwrap();
    std::fs::write(into.join("x"), "somebody's").unwrap();
    let error = restore(&location, ID, &new_cluster(&into), &silent).await.unwrap_err();
    assert!(matches!(error, BackupError::DirectoryNotEmpty(_)), "{error}");
    let rows = Manifest {
        row_format: ROW_FORMATS[ROW_FORMATS.len() - 1] + 1,
        ..manifest
    };
    write(&location, rows).await;
    let error = restore(&location, ID, &new_cluster(&folder.path().join("x")), &silent)
        .await
        .unwrap_err();
    assert!(matches!(error, BackupError::UnknownRowFormat { .. }), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_directory_opens_with_the_venues_and_the_new_nodes() {
    let location = location();
    backup(&location, Vec::new()).await;
    let folder = tempfile::tempdir().unwrap();
    let into = folder.path().join("into");
    let restored = restore(&location, ID, &new_cluster(&into), &silent).await.unwrap();
    assert_eq!(restored.directories.len(), 3);
    // A restore for a single node writes the same data.
    let alone = NewCluster {
        only: Some(2),
        ..new_cluster(&folder.path().join("alone"))
    };
    let restored_alone = restore(&location, ID, &alone, &silent).await.unwrap();
    assert_eq!(restored_alone.meta_hash, restored.meta_hash);
    for (node, directory) in restored.directories.iter().chain(&restored_alone.directories) {
        let identity = Identity {
            cluster: "new".to_owned(),
            node: *node,
        };
        let store = Store::open(StoreConfig::new(directory, identity)).unwrap();
        let (published, map) = tokio::sync::watch::channel(MetaState::default());
        let group = store
            .open_group(GroupId(0), u64::from(*node), MetaMachine::new(published))
            .await
            .unwrap();
        let view = group.reader.view().unwrap();
        assert_eq!(view.applied_index(), Some(40));
        assert_eq!(hex::encode(view.state_hash()), restored.meta_hash);
        let map = map.borrow().clone();
        assert_eq!(map.venues, founded().venues);
        let addresses: BTreeMap<u32, String> = map.nodes.values().map(|node| (node.id, node.grpc.clone())).collect();
        assert_eq!(addresses, new_cluster(&into).nodes);
        assert_eq!(store.descriptors().len(), 3, "the meta group and both shards");
    }
}
