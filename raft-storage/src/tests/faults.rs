//! Tests with a faulty disk. The first failed write is final and is reported to the hook. Damage is reported as damage,
//! but a failed read is not.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use openraft::RaftLogReader;
use openraft::storage::{IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::vote::{RaftLeaderId, leader_id_adv::LeaderId};
use parking_lot::Mutex;

use super::{
    GROUP, REPLICA, Registers, TestStorage, append, apply, entry, entry_with, expected_rows, id, peer_snapshot, rows,
};
use crate::blocking::Blocking;
use crate::engine::sim::{Access, Damage, SimDisk};
use crate::error::OpenError;
use crate::scope::Scope;
use crate::store::{Group, Store, StoreConfig};
use crate::types::{TypeConfig, Vote};

/// A configuration for this disk, and the errors that its fatal hook has received.
pub(super) fn config_with_hook(disk: &SimDisk) -> (StoreConfig, Arc<Mutex<Vec<String>>>) {
    let reported = Arc::new(Mutex::new(Vec::new()));
    let reports = Arc::clone(&reported);
    let config = StoreConfig {
        fatal: Arc::new(move |what| reports.lock().push(what.to_owned())),
        ..TestStorage::Disk(disk.clone()).config()
    };
    (config, reported)
}

async fn append_unwaited(group: &mut Group<Registers>, index: u64) -> std::io::Result<()> {
    let (done, synced) = TypeConfig::oneshot();
    group.log.append([entry(1, index)], IOFlushed::signal(done)).await?;
    synced.await.unwrap()
}

/// Writes sixty entries, of which fifty are applied and flushed and twenty purged; then a vote; then ten entries that
/// are only in the log file.
async fn populate(disk: &SimDisk) {
    let storage = TestStorage::Disk(disk.clone());
    {
        let (store, mut group) = storage.open().await;
        append(&mut group, (0..60).map(|index| entry(1, index))).await;
        apply(&mut group, (0..50).map(|index| entry(1, index))).await.unwrap();
        store.flush().await.unwrap();
        group.log.purge(id(1, 19)).await.unwrap();
        let vote = Vote {
            leader_id: LeaderId::new(4, REPLICA),
            committed: true,
        };
        group.log.save_vote(&vote).await.unwrap();
    }
    {
        let (_store, mut group) = storage.open().await;
        for index in 60..70 {
            append(&mut group, [entry(4, index)]).await;
        }
    }
    // The log writer ends when it is next polled. After that the disk is not in use.
    tokio::time::sleep(Duration::from_millis(1)).await;
}

async fn opened(storage: &TestStorage) -> Result<(Store, Group<Registers>), OpenError> {
    let store = storage.try_store(storage.config()).await?;
    let group = store.open_group(GROUP, REPLICA, Registers::default()).await?;
    Ok((store, group))
}

async fn assert_intact(group: &mut Group<Registers>) {
    let mut reader = group.log.get_log_reader().await;
    let terms = |index| if index < 60 { 1 } else { 4 };
    let expected: Vec<_> = (20..70).map(|index| entry(terms(index), index)).collect();
    assert_eq!(reader.try_get_log_entries(..).await.unwrap(), expected);
    assert_eq!(rows(&group.reader.view().unwrap()), expected_rows(49));
}

#[tokio::test(start_paused = true)]
async fn the_first_failed_write_or_sync_is_final() {
    for fault in [Some(Access::Write), Some(Access::Sync), None] {
        let disk = SimDisk::new();
        let (config, reported) = config_with_hook(&disk);
        let storage = TestStorage::Disk(disk.clone());
        let store = storage.try_store(config).await.unwrap();
        let mut group = store.open_group(GROUP, REPLICA, Registers::default()).await.unwrap();
        append(&mut group, (0..10).map(|index| entry(1, index))).await;
        match fault {
            Some(access) => disk.fail_after(access, 0),
            None => disk.set_bytes_left(Some(20)),
        }
        append_unwaited(&mut group, 10).await.unwrap_err();
        // The disk works again now, but the store must not rely on it.
        disk.heal();
        append_unwaited(&mut group, 11).await.unwrap_err();
        apply(&mut group, [entry(1, 0)]).await.unwrap_err();
        store.flush().await.unwrap_err();
        let reported = reported.lock().clone();
        assert_eq!(reported.len(), 1, "{reported:?}");
        assert!(reported[0].contains("writing to raftdb failed"), "{reported:?}");

        disk.lose_power(7);
        let (_store, mut group) = storage.open().await;
        let last = group.log.get_log_state().await.unwrap().last_log_id.unwrap().index;
        // The failed write was not acknowledged. It may exist completely, or not at all.
        assert!(last == 9 || last == 10, "{last}");
        let counters = disk.counters();
        assert_eq!(
            counters.failed_writes + counters.failed_syncs + counters.out_of_space,
            1
        );
    }
}

/// It is not enough to sync the files. The directory that names them must be synced as well.
#[tokio::test(start_paused = true)]
async fn new_directory_survives_a_power_loss() {
    for choice in 0..10 {
        let disk = SimDisk::new();
        let storage = TestStorage::Disk(disk.clone());
        let (_store, mut group) = storage.open().await;
        append(&mut group, [entry(1, 0)]).await;
        disk.lose_power(choice);
        let (_store, mut group) = storage.open().await;
        assert_eq!(group.log.get_log_state().await.unwrap().last_log_id, Some(id(1, 0)));
    }
}

#[tokio::test(start_paused = true)]
async fn slow_sync_delays_the_acknowledgement() {
    let disk = SimDisk::new();
    let (_store, mut group) = TestStorage::Disk(disk.clone()).open().await;
    let latency = Duration::from_millis(200);
    disk.set_sync_latency(latency);
    let begun = tokio::time::Instant::now();
    append_unwaited(&mut group, 0).await.unwrap();
    assert!(begun.elapsed() >= latency);
    // Requests that arrive during a sync share the next one.
    let before = disk.counters();
    let waiting: Vec<_> = (1..50)
        .map(|index| {
            let (done, synced) = TypeConfig::oneshot();
            (index, IOFlushed::signal(done), synced)
        })
        .collect();
    let mut answers = Vec::new();
    for (index, flushed, synced) in waiting {
        group.log.append([entry(1, index)], flushed).await.unwrap();
        answers.push(synced);
    }
    for synced in answers {
        synced.await.unwrap().unwrap();
    }
    let after = disk.counters();
    assert!(after.slow_syncs - before.slow_syncs < 10, "{after:?}");
}

#[tokio::test(start_paused = true)]
async fn write_that_never_returns_stops_the_node() {
    let disk = SimDisk::new();
    let (config, reported) = config_with_hook(&disk);
    let storage = TestStorage::Disk(disk.clone());
    let store = storage.try_store(config).await.unwrap();
    let mut group = store.open_group(GROUP, REPLICA, Registers::default()).await.unwrap();
    disk.set_sync_latency(Duration::from_secs(60));
    append_unwaited(&mut group, 0).await.unwrap();
    disk.set_sync_latency(Duration::MAX / 4);
    let answer = tokio::time::timeout(Duration::from_secs(600), append_unwaited(&mut group, 1));
    assert!(answer.await.is_err(), "nothing was synced");
    let reported = reported.lock().clone();
    assert!(
        matches!(&reported[..], [what] if what.contains("a write to raftdb has neither succeeded nor failed")),
        "{reported:?}"
    );
}

/// Like a machine that is suspended for an hour in the middle of a write. Its clocks continue, or jump.
#[tokio::test(start_paused = true)]
async fn suspended_machine_does_not_look_like_a_stuck_write() {
    let (machine, disk) = (Scope::default(), SimDisk::new());
    let (config, reported) = config_with_hook(&disk);
    let storage = TestStorage::Disk(disk.clone());
    let running = machine.spawn(async move {
        let store = storage.try_store(config).await.unwrap();
        let mut group = store.open_group(GROUP, REPLICA, Registers::default()).await.unwrap();
        disk.set_sync_latency(Duration::from_secs(3));
        append_unwaited(&mut group, 0).await
    });
    tokio::time::sleep(Duration::from_secs(2)).await;
    machine.pause();
    tokio::time::sleep(Duration::from_secs(3600)).await;
    machine.resume();
    running.await.unwrap().unwrap();
    assert!(reported.lock().is_empty(), "{reported:?}");
}

#[tokio::test(start_paused = true)]
async fn damage_is_detected_in_every_file() {
    for damage in [
        Damage::LogBit,
        Damage::LogBlock,
        Damage::StateBlock,
        Damage::LogTail,
        Damage::Mark,
    ] {
        let (mut refused, mut started) = (0, 0);
        for choice in 0..60 {
            let disk = SimDisk::new();
            populate(&disk).await;
            let what = disk.damage(damage, choice).expect("there is something to damage");
            match opened(&TestStorage::Disk(disk.clone())).await {
                Err(error) => {
                    assert!(
                        matches!(error, OpenError::Damaged { .. } | OpenError::Machine { .. }),
                        "{what}: {error}"
                    );
                    assert!(error.to_string().contains("must not vote"), "{what}: {error}");
                    refused += 1;
                }
                // One intact slot of the mark is enough.
                Ok((_store, mut group)) => {
                    assert_eq!(damage, Damage::Mark, "{what} was not detected");
                    assert_intact(&mut group).await;
                    started += 1;
                }
            }
            assert_eq!(disk.counters().damages, 1);
        }
        assert!(refused > 0, "{damage:?}");
        assert_eq!(started > 0, damage == Damage::Mark, "{damage:?}");
    }
}

/// After a power loss, a log without its last batches looks like one with a torn tail, unless the high-water mark says
/// that more was synced. At most the last batch may get lost unnoticed.
#[tokio::test(start_paused = true)]
async fn lost_log_tail_of_more_than_the_last_batch_is_detected_after_a_power_loss() {
    let (mut refused, mut started) = (0, 0);
    for choice in 0..100 {
        let disk = SimDisk::new();
        let storage = TestStorage::Disk(disk.clone());
        let (_store, mut group) = storage.open().await;
        // Syncing the mark takes time as well, and is not finished when the last append is acknowledged. One of these
        // syncs takes longer than several batches.
        for index in 0..20 {
            disk.set_sync_latency(Duration::from_millis(if index == 15 { 100 } else { 3 }));
            append(&mut group, [entry(1, index)]).await;
            tokio::time::sleep(Duration::from_micros(100)).await;
        }
        disk.lose_power(choice);
        let what = disk.damage(Damage::LogTail, choice).expect("a tail to lose");
        match opened(&storage).await {
            Err(OpenError::Damaged { .. }) => refused += 1,
            Ok((_store, mut group)) => {
                let last = group.log.get_log_state().await.unwrap().last_log_id;
                assert_eq!(last, Some(id(1, 18)), "choice {choice}: {what}");
                started += 1;
            }
            Err(other) => panic!("choice {choice}: {what}, and the start gave {other:?}"),
        }
    }
    assert!(refused > 80 && started > 0, "{refused} {started}");
}

/// After a short idle time not even the last batch can get lost unnoticed, because the mark is up to date.
#[tokio::test(start_paused = true)]
async fn lost_tail_of_an_idle_log_is_always_detected_after_a_power_loss() {
    for choice in 0..40 {
        let disk = SimDisk::new();
        let storage = TestStorage::Disk(disk.clone());
        let (_store, mut group) = storage.open().await;
        for index in 0..20 {
            append(&mut group, [entry(1, index)]).await;
        }
        tokio::time::sleep(Duration::from_millis(150)).await;
        disk.lose_power(choice);
        let what = disk.damage(Damage::LogTail, choice).expect("a tail to lose");
        match opened(&storage).await.map(drop) {
            Err(OpenError::Damaged { .. }) => {}
            other => panic!("choice {choice}: {what}, and the start gave {other:?}"),
        }
    }
}

/// A vote must never get lost unnoticed, because it could then be cast a second time.
#[tokio::test(start_paused = true)]
async fn lost_vote_is_always_detected_after_a_power_loss() {
    for choice in 0..100 {
        let disk = SimDisk::new();
        let storage = TestStorage::Disk(disk.clone());
        let (_store, mut group) = storage.open().await;
        disk.set_sync_latency(Duration::from_millis(3));
        for index in 0..20 {
            append(&mut group, [entry(1, index)]).await;
        }
        let vote = Vote {
            leader_id: LeaderId::new(2, REPLICA),
            committed: false,
        };
        group.log.save_vote(&vote).await.unwrap();
        disk.lose_power(choice);
        let what = disk.damage(Damage::LogTail, choice).expect("a tail to lose");
        match opened(&storage).await.map(drop) {
            Err(OpenError::Damaged { .. }) => {}
            other => panic!("choice {choice}: {what}, and the start gave {other:?}"),
        }
    }
}

#[tokio::test(start_paused = true)]
async fn applied_hook_sees_every_entry_and_its_replay() {
    let applied = Arc::new(Mutex::new(Vec::new()));
    let reports = Arc::clone(&applied);
    let disk = SimDisk::new();
    let storage = TestStorage::Disk(disk.clone());
    let config = StoreConfig {
        applied: Some(Arc::new(move |group, entry| {
            assert_eq!(group, GROUP);
            reports.lock().push(entry.clone());
        })),
        ..storage.config()
    };
    let store = storage.try_store(config.clone()).await.unwrap();
    let mut group = store.open_group(GROUP, REPLICA, Registers::default()).await.unwrap();
    append(&mut group, (0..20).map(|index| entry(1, index))).await;
    apply(&mut group, (0..20).map(|index| entry(1, index))).await.unwrap();
    group.log.purge(id(1, 9)).await.unwrap();
    let all: Vec<_> = (0..20).map(|index| entry(1, index)).collect();
    assert_eq!(*applied.lock(), all);

    append(&mut group, [entry(1, 20)]).await;
    apply(&mut group, [entry(1, 20)]).await.unwrap();
    // The kill removes the rows that were not flushed since the purge. With this choice it removes all of them.
    disk.kill(1);
    let store = storage.try_store(config).await.unwrap();
    let mut group = store.open_group(GROUP, REPLICA, Registers::default()).await.unwrap();
    assert_eq!(group.reader.applied_index(), Some(19));
    apply(&mut group, [entry(1, 20)]).await.unwrap();
    assert_eq!(applied.lock()[20..], [entry(1, 20), entry(1, 20)]);
}

/// Returns a store with forty applied entries and some damaged rows, and the errors that its fatal hook has received.
async fn store_with_corrupted_row() -> (Store, Group<Registers>, Arc<Mutex<Vec<String>>>) {
    let disk = SimDisk::new();
    let (config, reported) = config_with_hook(&disk);
    let store = TestStorage::Disk(disk.clone()).try_store(config).await.unwrap();
    let mut group = store.open_group(GROUP, REPLICA, Registers::default()).await.unwrap();
    apply(&mut group, (0..40).map(|index| entry(1, index))).await.unwrap();
    disk.damage(Damage::StateBlock, 3).unwrap();
    (store, group, reported)
}

#[track_caller]
fn assert_stopped_by_read_error(reported: &Mutex<Vec<String>>) {
    let reported = reported.lock();
    assert!(
        matches!(&reported[..], [what] if what.contains("reading from statedb failed") && what.contains("Corruption")),
        "{reported:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn corrupted_row_is_not_served_and_stops_the_node() {
    let (_store, group, reported) = store_with_corrupted_row().await;
    let key = |register| [&[1][..], format!("r{register:02}").as_bytes()].concat();
    let read = |register: &u32| group.reader.view().and_then(|view| view.get(&key(*register)));
    let corrupted = (0..16).find(|register| read(register).is_err());
    assert!(corrupted.is_some());
    assert_stopped_by_read_error(&reported);
}

/// The seed `rotunda-chaos simulate --seed 139` found this bug: the leader failed to send the snapshot, retried
/// forever, and the follower never caught up.
#[tokio::test(start_paused = true)]
async fn unreadable_snapshot_stops_the_node() {
    let (_store, group, reported) = store_with_corrupted_row().await;
    let chunks = group.reader.view().unwrap().into_snapshot(Blocking::Inline).chunks();
    let chunks: Vec<_> = chunks.collect().await;
    assert!(chunks.last().unwrap().is_err());
    assert_stopped_by_read_error(&reported);
}

/// openraft notices the panic and stops the group, but only after a moment. Until then, nobody may read or write the
/// changes of the entry that panicked.
#[tokio::test(start_paused = true)]
async fn half_applied_entry_is_invisible_after_a_machine_panic() {
    let storage = TestStorage::disk();
    let (store, mut group) = storage.open().await;
    apply(&mut group, (0..6).map(|index| entry(1, index))).await.unwrap();
    apply(&mut group, [entry_with(1, 6, "panic")]).await.unwrap_err();
    // The rows of entries 4 and 5 are deferred: still only in the machine's memory, together with the incomplete
    // changes of the entry that panicked.
    assert!(group.reader.view().is_err());
    store.flush().await.unwrap_err();
    drop((store, group));
    let (_store, group) = storage.open().await;
    let view = group.reader.view().unwrap();
    assert_eq!(rows(&view), view.applied_index().map_or_else(Vec::new, expected_rows));
}

#[tokio::test(start_paused = true)]
async fn failed_read_is_not_reported_as_damage() {
    let (mut failed, mut opened_all_the_same) = (0, 0);
    for reads in 0..40 {
        let disk = SimDisk::new();
        populate(&disk).await;
        disk.fail_after(Access::Read, reads);
        let storage = TestStorage::Disk(disk.clone());
        match opened(&storage).await {
            Ok(_) => opened_all_the_same += 1,
            Err(OpenError::Io { .. } | OpenError::Machine { .. }) => failed += 1,
            Err(error) => panic!("read {reads}: {error}"),
        }
        disk.heal();
        let (_store, mut group) = opened(&storage)
            .await
            .unwrap_or_else(|error| panic!("read {reads}: {error}"));
        assert_intact(&mut group).await;
    }
    assert!(failed > 5 && opened_all_the_same > 5, "{failed} {opened_all_the_same}");
}

#[tokio::test(start_paused = true)]
async fn interrupted_first_start_can_be_repeated() {
    for access in [Access::Write, Access::Sync] {
        for successes in 0..8 {
            for choice in 0..8 {
                let disk = SimDisk::new();
                disk.fail_after(access, successes);
                let storage = TestStorage::Disk(disk.clone());
                let cut = opened(&storage).await.map(drop);
                disk.lose_power(choice);
                disk.heal();
                let again = opened(&storage).await.map(drop);
                assert!(again.is_ok(), "{access:?} {successes} {choice} {cut:?} {again:?}");
            }
        }
    }
}

#[tokio::test]
async fn empty_mark_file_counts_as_missing() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join(crate::high_water_mark::FILE), b"").unwrap();
    drop(super::open(dir.path()).await);
    drop(super::open(dir.path()).await);
}

#[tokio::test(start_paused = true)]
async fn epoch_change_during_an_install_keeps_the_new_generation() {
    let disk = SimDisk::new();
    let storage = TestStorage::Disk(disk.clone());
    {
        let (store, mut group) = storage.open().await;
        disk.set_sync_latency(Duration::from_millis(5));
        let (meta, data) = peer_snapshot(4, 99).await;
        let install = group.machine.install_snapshot(&meta, data);
        let (installed, noted) = futures::join!(install, store.put_epoch(GROUP, 9));
        installed.unwrap();
        noted.unwrap();
    }
    disk.lose_power(1);
    let (store, group) = storage.open().await;
    assert_eq!(store.descriptors()[&GROUP].epoch, 9);
    assert_eq!(group.reader.applied_index(), Some(99));
}

#[tokio::test(start_paused = true)]
async fn store_starts_after_a_cancelled_install() {
    for patience in 0..12 {
        let disk = SimDisk::new();
        let storage = TestStorage::Disk(disk.clone());
        {
            let (_store, mut group) = storage.open().await;
            disk.set_sync_latency(Duration::from_millis(8));
            let (meta, data) = peer_snapshot(4, 99).await;
            let install = group.machine.install_snapshot(&meta, data);
            let patience = Duration::from_millis(patience);
            drop(tokio::time::timeout(patience, install).await);
        }
        let (_store, group) = storage.open().await;
        let applied = group.reader.applied_index();
        assert!(applied.is_none() || applied == Some(99), "{applied:?}");
    }
}
