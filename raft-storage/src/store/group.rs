//! Opens the replica of a group, or creates it: checks its id, loads its rows into the machine, and builds the parts of
//! a [`Group`].

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;

use super::{Store, StoreInner};
use crate::checkpoint::Checkpointer;
use crate::descriptor::Descriptor;
use crate::error::{DAMAGE_REMEDY, MachineError, OpenError, ReadError};
use crate::keys;
use crate::log_store::{GroupLog, LogReader, LogStore};
use crate::log_writer::Change;
use crate::machine::Machine;
use crate::metrics as names;
use crate::record::{Applied, ReplicaDescriptor};
use crate::recovery::{self, FoundGroup};
use crate::snapshot::{Disk, LogClaims, SnapshotReceiver};
use crate::state::{DeferredRows, Progress, StateDb, StateReader, StateView};
use crate::state_machine::{Core, LiveMachine, MachineState, StateMachine};
use crate::types::GroupId;

/// An open group: the parts that openraft needs, and those that the node uses itself.
pub struct Group<M: Machine> {
    /// For `openraft::Raft::new`.
    pub log: LogStore,
    /// For `openraft::Raft::new`.
    pub machine: StateMachine<M>,
    /// Creates views of the applied rows.
    pub reader: StateReader,
    /// Access to the machine between two entries.
    pub live: LiveMachine<M>,
    /// Reads the log, for audits.
    pub log_reader: LogReader,
    /// Flushes the rows and purges the log.
    pub checkpoint: Checkpointer,
    /// Receives snapshots from other replicas.
    pub snapshots: SnapshotReceiver<M>,
    /// The replica's descriptor when the group was opened.
    pub descriptor: ReplicaDescriptor,
}

/// Prevents a group from being opened twice. If it is dropped before `done` is set, the group can be opened again.
struct OpeningGuard {
    store: Arc<StoreInner>,
    group: GroupId,
    done: bool,
}

impl OpeningGuard {
    fn of(store: &Arc<StoreInner>, group: GroupId) -> Result<Self, OpenError> {
        if !store.groups.lock().open.insert(group.0) {
            return Err(OpenError::AlreadyOpen { group });
        }
        Ok(Self {
            store: Arc::clone(store),
            group,
            done: false,
        })
    }
}

impl Drop for OpeningGuard {
    fn drop(&mut self) {
        if !self.done {
            self.store.groups.lock().open.remove(&self.group.0);
        }
    }
}

fn damaged(group: GroupId, index: Option<u64>, detail: String) -> OpenError {
    OpenError::Damaged {
        group: Some(group),
        index,
        detail,
        remedy: DAMAGE_REMEDY,
    }
}

impl Store {
    /// Opens the replica of a group. The first time, creates it.
    ///
    /// # Errors
    /// If the directory has another replica of this group, or the replica is already open, deleted, damaged, or
    /// cannot be loaded.
    pub async fn open_group<M: Machine>(
        &self,
        group: GroupId,
        replica: u64,
        machine: M,
    ) -> Result<Group<M>, OpenError> {
        if group.0 >= keys::GROUP_ID_END {
            return Err(self.io_error(io::Error::other(format!("group {group} is reserved"))));
        }
        let _exclusive = self.lock_group(group).await;
        let mut opening_guard = OpeningGuard::of(&self.inner, group)?;
        let (log, descriptor) = self.claim_replica(group, replica).await?;
        let state = {
            let states = &mut self.inner.groups.lock().states;
            let new = || Arc::new(self.inner.state.for_replica());
            Arc::clone(states.entry(group.0).or_insert_with(new))
        };
        let (store, found_state) = (self.clone(), Arc::clone(&state));
        let (found_log, found) = (Arc::clone(&log), descriptor.get());
        let (machine, progress, applied) = self
            .inner
            .config
            .blocking
            .run(move || store.load(group, &found_log, &found_state, found, machine))
            .await
            .map_err(|source| self.io_error(source))??;

        let inner = &self.inner;
        let blocking = inner.config.blocking;
        let disk = Disk {
            engine: inner.config.engine.clone(),
            dir: inner.config.dir.clone(),
        };
        let snapshots = SnapshotReceiver::new(Arc::clone(&state), Arc::clone(&progress), disk, blocking);
        let core = Core {
            log: Arc::clone(&log),
            writer: Arc::clone(&inner.writer),
            state: Arc::clone(&state),
            progress: Arc::clone(&progress),
            receiver: snapshots.clone(),
            descriptor: Arc::clone(&descriptor),
            blocking,
            applied: inner.config.applied.clone(),
            latency: metrics::histogram!(names::APPLY_SECONDS.name, "shard" => group.to_string()),
            inner: Mutex::new(MachineState::new(machine, &applied).map_err(|source| self.io_error(source))?),
        };
        {
            let mut groups = inner.groups.lock();
            groups.descriptors.insert(group.0, Arc::clone(&descriptor));
            groups.logs.insert(group.0, Arc::clone(&log));
        }
        opening_guard.done = true;
        let core = Arc::new(core);
        let deferred: Arc<dyn DeferredRows> = Arc::<Core<M>>::clone(&core);
        progress.set_deferred(Arc::downgrade(&deferred));
        Ok(Group {
            log: LogStore::new(
                Arc::clone(&log),
                Arc::clone(&inner.writer),
                Arc::clone(&state),
                Arc::clone(&progress),
            ),
            live: LiveMachine::new(Arc::clone(&core)),
            machine: StateMachine::new(core),
            reader: StateReader::new(Arc::clone(&state), Arc::clone(&progress), deferred),
            log_reader: LogReader::new(Arc::clone(&log)),
            checkpoint: Checkpointer {
                state,
                progress,
                log,
                claims: LogClaims::default(),
                keep_log_entries: inner.config.keep_log_entries,
                blocking,
                engine: inner.config.engine.clone(),
                dir: inner.config.dir.clone(),
            },
            snapshots,
            descriptor: descriptor.get(),
        })
    }

    fn io_error(&self, source: io::Error) -> OpenError {
        OpenError::Io {
            path: self.inner.config.dir.clone(),
            source,
        }
    }

    /// Returns the log and the descriptor of a replica. For a new replica, the descriptor is written before anything
    /// else.
    async fn claim_replica(&self, group: GroupId, replica: u64) -> Result<(Arc<GroupLog>, Arc<Descriptor>), OpenError> {
        let inner = &self.inner;
        let found = inner.groups.lock().found.get(&group.0).cloned().unwrap_or_default();
        if let Some(tombstone) = found.tombstone.filter(|tombstone| replica <= tombstone.replica_id) {
            let deleted = tombstone.replica_id;
            return Err(OpenError::Deleted {
                group,
                replica,
                deleted,
            });
        }
        if let Some(descriptor) = found.descriptor.filter(|descriptor| descriptor.replica_id != replica) {
            return Err(OpenError::OtherReplica {
                group,
                found: descriptor.replica_id,
                expected: replica,
            });
        }
        if found.descriptor.is_none() && (found.bounds.last.is_some() || found.bounds.vote.is_some()) {
            return Err(damaged(group, None, "the log has no replica descriptor".to_owned()));
        }
        let log = self.new_log(group, found.bounds.clone());
        if let Some(descriptor) = found.descriptor {
            return Ok((log, Arc::new(Descriptor::found(descriptor))));
        }
        let descriptor = ReplicaDescriptor {
            replica_id: replica,
            epoch: 0,
            generation: found.tombstone.map_or(0, |tombstone| tombstone.next_generation),
        };
        inner
            .writer
            .write(&log, Change::Descriptor(descriptor))
            .await
            .map_err(|source| self.io_error(source))?;
        let found = FoundGroup {
            descriptor: Some(descriptor),
            ..found
        };
        inner.groups.lock().found.insert(group.0, found);
        Ok((log, Arc::new(Descriptor::found(descriptor))))
    }

    /// Checks the rows of a group, and loads them into the machine. Blocks.
    fn load<M: Machine>(
        &self,
        group: GroupId,
        log: &GroupLog,
        state: &StateDb,
        descriptor: ReplicaDescriptor,
        mut machine: M,
    ) -> Result<(M, Arc<Progress>, Applied), OpenError> {
        // Deletes the generations (copies of the group's rows) that are not current. They exist if a crash happened
        // before their deletion.
        let generations = recovery::generations(&state.db, group.0)
            .map_err(|error| recovery::failed(&self.inner.config.dir, Some(group.0), None, &error))?;
        for orphan in generations
            .iter()
            .filter(|generation| **generation != descriptor.generation)
        {
            state
                .delete_generation(&keys::state_prefix(group.0, *orphan))
                .map_err(|source| self.io_error(source))?;
        }
        let highest = generations.last().copied().unwrap_or(0).max(descriptor.generation);
        let prefix = keys::state_prefix(group.0, descriptor.generation);
        let applied = state.applied(&prefix).map_err(|error| match error {
            ReadError::Store(error) => recovery::failed(&self.inner.config.dir, Some(group.0), None, &error),
            ReadError::Damaged { .. } | ReadError::Deleted => damaged(group, None, error.to_string()),
        })?;
        let applied_next = applied.last.as_ref().map_or(0, |last| last.index + 1);
        if applied_next < log.purged_next() {
            return Err(damaged(
                group,
                Some(applied_next),
                format!(
                    "the state lacks this entry, and the log is purged up to {}",
                    log.purged_next() - 1
                ),
            ));
        }
        let unused = highest
            .checked_add(1)
            .ok_or_else(|| damaged(group, None, "there is no unused generation left".to_owned()))?;
        let progress = Arc::new(Progress::new(group.0, applied_next, descriptor.generation, unused));
        state.register(&progress);

        let machine_error = |source: MachineError| OpenError::Machine { group, source };
        let view = StateView::written(state, &progress).map_err(|error| machine_error(error.into()))?;
        machine.load(&view).map_err(machine_error)?;
        if applied.last.is_some() && machine.state_hash() != applied.hash {
            return Err(machine_error(MachineError::new(
                "its state hash does not match the stored one",
            )));
        }
        Ok((machine, progress, applied))
    }
}
