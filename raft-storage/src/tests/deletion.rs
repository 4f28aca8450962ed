//! Tests the deletion of a replica: what is left of it, its handles afterwards, its successor, and a failure or a full
//! disk at each access to the disk. [`super::crash`] kills a process at each step.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use openraft::RaftLogReader as _;
use openraft::storage::{IOFlushed, RaftLogStorage as _, RaftStateMachine as _};
use openraft::type_config::TypeConfigExt as _;
use parking_lot::Mutex;
use xxhash_rust::xxh3::xxh3_128;

use super::faults::config_with_hook;
use super::{
    GROUP, REPLICA, Registers, TestStorage, append, apply, entry, entry_with, expected_rows, id, on_every_engine,
    peer_snapshot, rows,
};
use crate::engine::sim::{Access, SimDisk};
use crate::engine::{Caching, Db};
use crate::error::{OpenError, ReadError};
use crate::format::FORMATS;
use crate::keys::{self, Slot};
use crate::store::{Group, Store, StoreConfig};
use crate::types::{GroupId, TypeConfig, Vote};

on_every_engine! {
    only_the_tombstone_is_left_and_other_groups_are_untouched,
    group_returns_with_higher_replica_ids_only,
    wrong_deletion_changes_nothing,
    old_handles_keep_their_view_or_fail,
    size_of_the_rows_counts_before_and_after_a_flush,
}

/// The groups with the keys before and after those of [`GROUP`].
const NEIGHBOURS: [GroupId; 2] = [GroupId(GROUP.0 - 1), GroupId(GROUP.0 + 1)];

/// The last entry of a [`filled`] replica. Its rows are deferred.
const LAST: u64 = 41;

fn vote(term: u64) -> Vote {
    Vote {
        leader_id: id(term, 0).leader_id,
        committed: true,
    }
}

/// Creates a replica with a vote, a purged log and rows.
pub(super) async fn filled(store: &Store, group: GroupId, replica: u64) -> Group<Registers> {
    store.raise_format(*FORMATS.end()).await.unwrap();
    let mut opened = store.open_group(group, replica, Registers::default()).await.unwrap();
    assert_eq!(opened.log.get_log_state().await.unwrap().last_log_id, None);
    assert_eq!(opened.log_reader.read_vote().await.unwrap(), None);
    assert_eq!(opened.log.read_committed().await.unwrap(), None);
    assert_eq!(rows(&opened.reader.view().unwrap()), []);
    opened.log.save_vote(&vote(1)).await.unwrap();
    append(&mut opened, (0..=LAST).map(|index| entry(1, index))).await;
    opened.log.save_committed(Some(id(1, LAST))).await.unwrap();
    apply(&mut opened, (0..=30).map(|index| entry(1, index))).await.unwrap();
    opened.log.purge(id(1, 20)).await.unwrap();
    apply(&mut opened, (31..=LAST).map(|index| entry(1, index)))
        .await
        .unwrap();
    opened
}

/// Opens a replica that was [`filled`], and checks that it is complete.
pub(super) async fn assert_whole(store: &Store, group: GroupId, replica: u64) {
    let mut opened = store.open_group(group, replica, Registers::default()).await.unwrap();
    assert_eq!(opened.log_reader.read_vote().await.unwrap(), Some(vote(1)));
    let entries = opened.log_reader.try_get_log_entries(..).await.unwrap();
    assert_eq!(entries, (21..=LAST).map(|index| entry(1, index)).collect::<Vec<_>>());
    let view = opened.reader.view().unwrap();
    assert_eq!(rows(&view), expected_rows(view.applied_index().unwrap()));
}

/// Checks that both databases have nothing of the group but its tombstone. No store may be open.
pub(super) async fn assert_only_tombstone(storage: &TestStorage, group: GroupId) {
    let keys_in = |db: &Db, from: &[u8], to: &[u8]| {
        let (mut rows, mut found) = (db.rows(from, to, Caching::Bypass), Vec::new());
        while let Some(key) = rows.key() {
            found.push(key.to_vec());
            rows.advance();
        }
        found
    };
    let (opened, group) = (storage.databases().await, group.0);
    let in_log = keys_in(&opened.log, &keys::group_start(group), &keys::group_start(group + 1));
    assert_eq!(in_log, [keys::slot(group, Slot::Tombstone)]);
    let in_state = keys_in(
        &opened.state,
        &keys::state_prefix(group, 0),
        &keys::state_prefix(group + 1, 0),
    );
    assert_eq!(in_state, Vec::<Vec<u8>>::new());
}

async fn only_the_tombstone_is_left_and_other_groups_are_untouched(storage: TestStorage) {
    let store = storage.store().await;
    for group in [GroupId(0), NEIGHBOURS[0], NEIGHBOURS[1]] {
        filled(&store, group, REPLICA).await;
    }
    let group = filled(&store, GROUP, REPLICA).await;
    let (meta, snapshot) = peer_snapshot(2, 90).await;
    let mut staged = group.snapshots.begin(meta).await.unwrap();
    staged
        .push(snapshot.chunks().next().await.unwrap().unwrap())
        .await
        .unwrap();
    for _ in 0..2 {
        store.delete_group(GROUP, REPLICA).await.unwrap();
    }
    drop((staged, group, store));
    assert_only_tombstone(&storage, GROUP).await;

    // This process never opens group 0.
    let store = storage.store().await;
    store.delete_group(GroupId(0), REPLICA).await.unwrap();
    assert!(store.descriptors().into_keys().eq(NEIGHBOURS));
    for group in NEIGHBOURS {
        assert_eq!(store.deleted_replica(group), None);
        assert_whole(&store, group, REPLICA).await;
    }
    drop(store);
    assert_only_tombstone(&storage, GroupId(0)).await;
    if let TestStorage::Dir(dir) = &storage {
        let salvaged = crate::inspect_directory(dir.path(), None).unwrap();
        assert!(salvaged.replicas.into_keys().eq(NEIGHBOURS));
    }
}

async fn group_returns_with_higher_replica_ids_only(storage: TestStorage) {
    let mut store = storage.store().await;
    for replica in REPLICA..REPLICA + 4 {
        filled(&store, GROUP, replica).await;
        store.delete_group(GROUP, replica).await.unwrap();
        if replica % 2 == 0 {
            drop(store);
            store = storage.store().await;
        }
        assert_eq!(store.deleted_replica(GROUP), Some(replica));
        for old in [REPLICA - 1, replica] {
            let refused = store.open_group(GROUP, old, Registers::default()).await.err();
            assert!(matches!(refused, Some(OpenError::Deleted { .. })), "{refused:?}");
        }
    }
    filled(&store, GROUP, REPLICA + 9).await;
    // A late repetition does not affect the new replica.
    store.delete_group(GROUP, REPLICA).await.unwrap();
    drop(store);
    assert_whole(&storage.store().await, GROUP, REPLICA + 9).await;
}

async fn wrong_deletion_changes_nothing(storage: TestStorage) {
    let store = storage.store().await;
    let refused = store.delete_group(GROUP, REPLICA).await.unwrap_err();
    assert!(refused.to_string().contains("format 3"), "{refused}");
    let group = filled(&store, GROUP, REPLICA).await;
    for other in [REPLICA - 1, REPLICA + 1] {
        let refused = store.delete_group(GROUP, other).await.unwrap_err();
        assert!(refused.to_string().contains("has replica 7"), "{refused}");
    }
    assert_eq!(rows(&group.reader.view().unwrap()), expected_rows(LAST));
    drop((group, store));
    assert_whole(&storage.store().await, GROUP, REPLICA).await;
}

async fn old_handles_keep_their_view_or_fail(storage: TestStorage) {
    let failure = Arc::new(Mutex::new(None));
    let failed = Arc::clone(&failure);
    let config = StoreConfig {
        fatal: Arc::new(move |what| *failed.lock() = Some(what.to_owned())),
        ..storage.config()
    };
    let store = storage.try_store(config).await.unwrap();
    let mut old = filled(&store, GROUP, REPLICA).await;
    let view = old.reader.view().unwrap();
    // Deferred rows, and an entry that only the cache has so far.
    apply(&mut old, [entry(1, LAST + 1)]).await.unwrap();
    let (done, _synced) = TypeConfig::oneshot();
    old.log
        .append([entry(1, LAST + 1)], IOFlushed::signal(done))
        .await
        .unwrap();
    let (meta, snapshot) = peer_snapshot(2, 90).await;
    let chunks: Vec<_> = snapshot.chunks().map(Result::unwrap).collect().await;
    let mut receiving = old.snapshots.begin(meta.clone()).await.unwrap();
    let mut complete = old.snapshots.begin(meta.clone()).await.unwrap();
    for chunk in &chunks {
        complete.push(chunk.clone()).await.unwrap();
    }
    let complete = complete.finish().await.unwrap();

    store.delete_group(GROUP, REPLICA).await.unwrap();
    assert!(store.read_log(GROUP, 0, 1).await.is_err());
    let new = filled(&store, GROUP, REPLICA + 1).await;

    assert_eq!(rows(&view), expected_rows(LAST));
    assert!(matches!(old.reader.view(), Err(ReadError::Deleted)));
    assert!(matches!(old.reader.written_view(), Err(ReadError::Deleted)));
    assert!(old.live.query(|_, _| ()).is_none());
    assert_eq!(old.reader.approximate_bytes(), 0);
    let (done, _synced) = TypeConfig::oneshot();
    let refusals = [
        old.log_reader.read_from(21, 1).await.map(drop),
        old.log.append([entry(1, LAST + 2)], IOFlushed::signal(done)).await,
        old.log.save_vote(&vote(9)).await,
        old.log.truncate_after(Some(id(1, 25))).await,
        old.log.purge(id(1, LAST)).await,
        apply(&mut old, [entry(1, LAST + 2)]).await,
        receiving.push(chunks[0].clone()).await,
        old.machine.install_snapshot(&meta, complete).await,
    ];
    assert_eq!(
        refusals.map(|refused| refused.unwrap_err().kind()),
        [ErrorKind::NotFound; 8]
    );
    // This takes the generation that the new replica uses. Dropping the writer must not delete it.
    drop(old.snapshots.begin(meta).await);
    store.flush().await.unwrap();

    assert_eq!(rows(&new.reader.view().unwrap()), expected_rows(LAST));
    assert_eq!(*failure.lock(), None);
    drop((view, receiving, old, new, store));
    assert_whole(&storage.store().await, GROUP, REPLICA + 1).await;
}

/// The size of the values that [`grow`] writes.
const GROWTH: u64 = 2 << 20;

/// Appends and applies entries with values that cannot be compressed.
async fn grow(group: &mut Group<Registers>) {
    let entries = (LAST + 1..=LAST + GROWTH / 4096).map(|index| {
        let noise = (0..256).flat_map(|part| xxh3_128(&(index << 8 | part).to_be_bytes()).to_be_bytes());
        entry_with(1, index, format!("{index}=").bytes().chain(noise).collect::<Vec<u8>>())
    });
    let entries: Vec<_> = entries.collect();
    append(group, entries.clone()).await;
    apply(group, entries).await.unwrap();
}

async fn size_of_the_rows_counts_before_and_after_a_flush(storage: TestStorage) {
    let store = storage.store().await;
    let small = filled(&store, NEIGHBOURS[0], REPLICA).await;
    let mut large = filled(&store, GROUP, REPLICA).await;
    grow(&mut large).await;
    for _ in 0..2 {
        let sizes = [&small, &large].map(|group| group.reader.approximate_bytes());
        assert!(sizes[0] < GROWTH / 10, "{sizes:?}");
        assert!((GROWTH * 3 / 4..GROWTH * 5 / 2).contains(&sizes[1]), "{sizes:?}");
        store.flush().await.unwrap();
    }
    let (size, free) = store.disk_space().unwrap();
    assert!(0 < free && free <= size);
}

/// The size of the files with rows and log entries. The WAL is reused or deleted with the next flush.
fn file_bytes(dir: &Path) -> u64 {
    let files = crate::engine::DATABASES
        .into_iter()
        .flat_map(|name| std::fs::read_dir(dir.join(name)).unwrap());
    let paths = files.map(|file| file.unwrap().path());
    let tables = paths.filter(|path| path.extension().is_some_and(|kind| kind == "sst" || kind == "blob"));
    tables.filter_map(|path| Some(path.metadata().ok()?.len())).sum()
}

#[tokio::test]
async fn disk_space_is_released_once_older_views_are_gone() {
    for (storage, restarts) in [(TestStorage::dir(), false), (TestStorage::encrypted(), true)] {
        let (dir, mut store) = (storage.config().dir, storage.store().await);
        let neighbour = filled(&store, NEIGHBOURS[0], REPLICA).await;
        grow(&mut filled(&store, GROUP, REPLICA).await).await;
        store.flush().await.unwrap();
        let view = neighbour.reader.view().unwrap();
        store.delete_group(GROUP, REPLICA).await.unwrap();
        assert!(file_bytes(&dir) > GROWTH / 2);
        drop(neighbour);
        if restarts {
            drop(store);
            drop(view);
            store = storage.store().await;
        } else {
            drop(view);
        }
        let released = async {
            while file_bytes(&dir) > GROWTH / 10 {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        let released = tokio::time::timeout(Duration::from_secs(60), released).await;
        assert!(released.is_ok(), "{} bytes are left", file_bytes(&dir));
        drop(store);
        assert_whole(&storage.store().await, NEIGHBOURS[0], REPLICA).await;
    }
}

/// Fails each write and each sync of a deletion in turn, and then cuts the power.
#[tokio::test(start_paused = true)]
async fn power_loss_leaves_the_whole_replica_or_nothing() {
    let (mut whole, mut finished_at_start) = (0, 0);
    for access in [Access::Write, Access::Sync] {
        for (successes, choice) in (0..5).flat_map(|successes| (0..6).map(move |choice| (successes, choice))) {
            let disk = SimDisk::new();
            let storage = TestStorage::Disk(disk.clone());
            let store = storage.store().await;
            for group in [GROUP, NEIGHBOURS[1]] {
                filled(&store, group, REPLICA).await;
            }
            disk.fail_after(access, successes);
            let is_acknowledged = store.delete_group(GROUP, REPLICA).await.is_ok();
            assert!(
                is_acknowledged || successes < 4,
                "a deletion has more steps than are tested"
            );
            disk.lose_power(choice);
            disk.heal();

            let store = storage.store().await;
            assert_whole(&store, NEIGHBOURS[1], REPLICA).await;
            if store.deleted_replica(GROUP).is_none() {
                assert!(!is_acknowledged);
                assert_whole(&store, GROUP, REPLICA).await;
                whole += 1;
                continue;
            }
            finished_at_start += u32::from(!is_acknowledged);
            drop(store);
            assert_only_tombstone(&storage, GROUP).await;
        }
    }
    assert!(whole > 0 && finished_at_start > 0, "{whole}, {finished_at_start}");
}

/// The disk becomes full at each byte of a deletion in turn, and the node stops. It is started once while the disk is
/// still full, and once with space.
#[tokio::test(start_paused = true)]
async fn deletion_on_a_full_disk_finishes_after_a_restart() {
    let (mut whole, mut with_rows_left) = (0, 0);
    for bytes in 0.. {
        let disk = SimDisk::new();
        let storage = TestStorage::Disk(disk.clone());
        let (config, reported) = config_with_hook(&disk);
        let store = storage.try_store(config).await.unwrap();
        for group in [GROUP, NEIGHBOURS[1]] {
            filled(&store, group, REPLICA).await;
        }
        disk.set_bytes_left(Some(bytes));
        if store.delete_group(GROUP, REPLICA).await.is_ok() {
            break;
        }
        let reported = reported.lock().clone();
        assert!(
            matches!(&reported[..], [what] if what.contains("No space left")),
            "{bytes}: {reported:?}"
        );
        assert!(
            store.delete_group(GROUP, REPLICA).await.is_err(),
            "{bytes}: a retry must not report success"
        );
        // The process aborts, so the operating system keeps what it has written to the log.
        disk.kill(bytes);
        let left = disk.groups().get(&GROUP).copied();
        with_rows_left += u32::from(left.is_some_and(|left| left.replica.is_none() && left.rows));

        // A full disk is no damage: the error must not advise replacing the node.
        if let Err(error) = storage.try_store(storage.config()).await {
            assert!(matches!(error, OpenError::Io { .. }), "{bytes}: {error}");
            assert!(error.to_string().contains("No space left"), "{bytes}: {error}");
        }
        disk.kill(bytes);
        disk.heal();

        let store = storage.store().await;
        // The controller repeats the deletion only if the store still lists the replica.
        if store.descriptors().contains_key(&GROUP) {
            assert_whole(&store, GROUP, REPLICA).await;
            store.delete_group(GROUP, REPLICA).await.unwrap();
            whole += 1;
        }
        disk.lose_power(bytes);
        assert_only_tombstone(&storage, GROUP).await;
        assert_whole(&storage.store().await, NEIGHBOURS[1], REPLICA).await;
    }
    assert!(whole > 0 && with_rows_left > 0, "{whole}, {with_rows_left}");
}
