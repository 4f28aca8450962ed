//! The state machine of one shard: decoded caches over the stored rows, and the only code that changes them.
//!
//! The node's apply thread owns an inventory. [`Inventory::apply`] turns an entry into replies and row changes;
//! [`Inventory::load`] rebuilds the caches. Queries do not use the inventory; they read only the stored rows (see
//! `queries`).
//!
//! **Deferred writes.** Consecutive entries often change the same rows, such as the slots that are selling.
//! [`Inventory::apply_as_leader`] and [`Inventory::apply_as_follower`] therefore keep changed rows in the caches, and
//! [`Inventory::write`] writes them once for all entries since the last call. The stored rows do not depend on when it
//! is called: rows that are written only once are built entry by entry, and of all other rows only the last state
//! matters.

mod appended_rows;
mod cache;
mod changed_slots;
mod counters;
mod hash;
mod row_caches;
#[cfg(test)]
mod tests;
mod transaction;

use std::collections::BTreeMap;

use bytes::Bytes;
use rotunda_booking::codec::RepliesBuilder;
#[cfg(test)]
use rotunda_booking::command::Rules;
use rotunda_booking::command::{Command, Entry};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Reply;
use rotunda_booking::time::Timestamp;

pub(crate) use self::appended_rows::AppendedRows;
use self::cache::Cache;
use self::changed_slots::ChangedSlots;
pub(crate) use self::changed_slots::{ChangeCursor, NewestState};
pub(crate) use self::counters::Counters;
pub(crate) use self::hash::StateHash;
use self::hash::digest;
pub use self::hash::{RowsHash, recompute_state_hash};
use self::row_caches::RowCaches;
pub(crate) use self::transaction::{CommandError, PlaceMove, Transaction};
use crate::bookings::{Deadlines, Record};
use crate::catalogue::Catalogues;
use crate::commands;
use crate::idempotency::{self, CommandKeys, KeyFilter, KeyWindow};
use crate::keys::{Key, Table};
use crate::mutant::mutant;
use crate::outbox::PendingEvents;
use crate::probes::Reserve;
use crate::rows::{ReadRows, Rows, RowsError};
use crate::slots::{BuildingHour, GuideHour, PlanRow, Slot};
use crate::values::{checked_row, encode_row, read_clock, venues_in};

/// Sizes of the caches of decoded rows. They affect memory and speed, never an outcome, so replicas may differ in them.
/// The newest command keys ([`KeyWindow::bytes`]) and a few hundred bytes of counters for each venue are always in
/// memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Cached slots, about 150 bytes each. Beyond this number, slots that were not used recently are evicted.
    pub slots: usize,
    /// Cached rows that count the places taken in the building, and as many that count tours in progress: one row for
    /// each hour, about 200 bytes each.
    pub hours: usize,
    /// Cached bookings and other records, about 400 bytes each.
    pub records: usize,
    /// Approximate bytes of cached catalogues. One catalogue is kept even if it is larger.
    pub catalogue_bytes: usize,
    /// Maximum size in bytes of the Bloom filter over the command keys on disk.
    pub filter_bytes: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            slots: 32_768,
            hours: 16_384,
            records: 8_192,
            catalogue_bytes: 2 << 20,
            filter_bytes: 1 << 20,
        }
    }
}

/// The part of a venue's state that is always in memory.
#[derive(Debug)]
struct Venue {
    counters: Counters,
    /// Digest of the stored counters.
    stored_counters: u128,
    /// Whether the counters changed since they were written.
    changed: bool,
    /// The number that the next event had when something other than sales last changed (a catalogue, plan or slot). A
    /// watcher (see [`crate::live`]) that has seen a later event has missed only sales.
    restructured_at: u64,
}

impl Default for Venue {
    /// A new venue counts as just restructured, because its catalogue may have changed before it had counters.
    fn default() -> Self {
        let counters = Counters::default();
        Self {
            restructured_at: counters.next_event,
            counters,
            stored_counters: 0,
            changed: false,
        }
    }
}

/// See the module documentation.
#[derive(Debug)]
pub struct Inventory {
    limits: Limits,
    window: KeyWindow,
    now: Timestamp,
    stored_now: Option<Timestamp>,
    hash: StateHash,
    venues: BTreeMap<VenueNo, Venue>,
    changed_venues: Vec<VenueNo>,
    keys: CommandKeys,
    catalogues: Catalogues,
    slots: Cache<Slot>,
    building: Cache<BuildingHour>,
    guides: Cache<GuideHour>,
    records: Cache<Record>,
    /// Slots whose sales changed recently, for watchers.
    changed_slots: ChangedSlots,
    /// Caches of all other rows that change. Boxed, because the futures that open a shard contain its inventory.
    row_caches: Box<RowCaches>,
    /// Rows that are written only once, waiting to be written.
    appended: AppendedRows,
    /// Deadlines of the holds that this entry made.
    deadlines: Deadlines,
    /// Events of this entry.
    events: PendingEvents,
    /// Plans changed since the last write.
    plans: BTreeMap<(VenueNo, u16), PlanRow>,
    /// The reserve (places that only probes book), if it changed since the last write.
    reserve: Option<Reserve>,
    /// Digests of the uncached rows that changed since the last write.
    replaced: BTreeMap<Vec<u8>, u128>,
    /// Whether changed rows wait to be written.
    waiting: bool,
    /// Whether the waiting rows must be written before the next entry, because a command may have to find them in the
    /// store, or because some are not cached.
    must_write: bool,
}

/// Maximum number of changed records that wait to be written. One entry may exceed it.
const MAX_WAITING_RECORDS: usize = 4_096;

impl Inventory {
    /// Creates the state of an empty shard.
    #[must_use]
    pub fn new(limits: Limits) -> Self {
        Self::with_key_window(limits, KeyWindow::default())
    }

    /// Creates the state of an empty shard with another size of the key window (the newest command keys, which are kept
    /// in memory). All replicas of a cluster must use the same size from the first entry on. For tests and simulations,
    /// which fill a small window sooner.
    #[must_use]
    pub fn with_key_window(limits: Limits, window: KeyWindow) -> Self {
        Self {
            limits,
            window,
            now: Timestamp(0),
            stored_now: None,
            hash: StateHash::default(),
            venues: BTreeMap::new(),
            changed_venues: Vec::new(),
            keys: CommandKeys::with_filter(KeyFilter::default()),
            catalogues: Catalogues::default(),
            slots: Cache::default(),
            building: Cache::default(),
            guides: Cache::default(),
            records: Cache::default(),
            changed_slots: ChangedSlots::default(),
            row_caches: Box::default(),
            appended: AppendedRows::default(),
            deadlines: Deadlines::default(),
            events: PendingEvents::default(),
            plans: BTreeMap::new(),
            reserve: None,
            replaced: BTreeMap::new(),
            waiting: false,
            must_write: false,
        }
    }

    /// Rebuilds the caches from `rows`, at start and after a snapshot was installed.
    ///
    /// # Errors
    /// If the store fails or a row is damaged.
    pub fn load(&mut self, rows: &dyn ReadRows) -> Result<(), RowsError> {
        let changed_slots = std::mem::take(&mut self.changed_slots).forget_all();
        let key_filter = self.key_filter();
        *self = Self::with_key_window(self.limits, self.window);
        self.changed_slots = changed_slots;
        self.keys = CommandKeys::with_filter(key_filter);
        self.hash = StateHash::read(rows)?;
        self.stored_now = read_clock(rows)?;
        self.now = self.stored_now.unwrap_or(Timestamp(0));
        for venue in venues_in(rows, Table::Counters)? {
            let key = Key::counters(venue);
            if let Some(bytes) = rows.get(&key)? {
                let state = self.venues.entry(venue).or_default();
                state.counters = checked_row::<Counters>(&key, &bytes)?;
                state.stored_counters = digest(&key, &bytes);
            }
        }
        let spilled = self.venues.values().map(|venue| venue.counters.spilled_keys).sum();
        self.keys.filter().reset(spilled, self.limits.filter_bytes);
        for (venue, state) in &self.venues {
            // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
            if !mutant!(KeysForgottenAtLoad) {
                self.keys.load(rows, *venue, &state.counters)?;
            }
        }
        Ok(())
    }

    /// Changes the cache sizes, from the next write on.
    pub fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    /// Applies one entry and writes the changed rows to `rows`. Returns a reply for each command, in order. Applying
    /// the same entries at the same indexes to the same rows always gives the same replies and rows.
    ///
    /// # Errors
    /// If the store fails or a row is damaged. The caller must then discard `rows` and this inventory.
    pub fn apply(&mut self, rows: &mut dyn Rows, index: u64, entry: &Entry) -> Result<Vec<Reply>, RowsError> {
        let mut replies = Vec::with_capacity(entry.commands.len());
        self.run(rows, index, entry, |transaction, command| {
            replies.push(commands::apply(transaction, command)?);
            Ok(())
        })?;
        self.write(rows);
        Ok(replies)
    }

    /// Like [`Inventory::apply`], but encodes the replies as [`rotunda_booking::codec::encode_replies`] does, and
    /// defers writing rows. Call [`Inventory::write`] first if [`Inventory::must_write_before`] says so.
    ///
    /// # Errors
    /// As for [`Inventory::apply`].
    pub fn apply_as_leader(&mut self, rows: &mut dyn Rows, index: u64, entry: &Entry) -> Result<Bytes, RowsError> {
        let mut replies = RepliesBuilder::for_commands(entry.commands.len());
        self.run(rows, index, entry, |transaction, command| {
            commands::apply_encoded(transaction, command, &mut replies)
        })?;
        Ok(replies.finish())
    }

    /// Like [`Inventory::apply_as_leader`], but without replies, for replicas on which no client waits. The rows are
    /// the same.
    ///
    /// # Errors
    /// As for [`Inventory::apply`].
    pub fn apply_as_follower(&mut self, rows: &mut dyn Rows, index: u64, entry: &Entry) -> Result<(), RowsError> {
        self.run(rows, index, entry, |transaction, command| {
            commands::execute(transaction, command).map(drop)
        })
    }

    fn run(
        &mut self,
        rows: &mut dyn Rows,
        index: u64,
        entry: &Entry,
        mut command: impl FnMut(&mut Transaction<'_>, &Command) -> Result<(), RowsError>,
    ) -> Result<(), RowsError> {
        self.now = self.now.max(entry.stamp);
        let (window, filter_bytes) = (self.window, self.limits.filter_bytes);
        let keys_are_new = !self.keys.filter().may_contain_any(&entry.commands);
        let mut transaction = Transaction {
            rules: entry.rules,
            index,
            now: self.now,
            rows,
            inventory: self,
            keys_are_new,
        };
        for next in &entry.commands {
            command(&mut transaction, next)?;
        }
        let spilled = idempotency::spill(&mut transaction, window, filter_bytes)?;
        self.end_entry();
        self.must_write |= spilled || !reads_only_cached_rows(entry);
        Ok(())
    }

    /// Builds the rows that each entry writes separately: deadlines and events.
    fn end_entry(&mut self) {
        self.deadlines.flush(&mut self.appended, &mut self.hash);
        self.events.flush(&mut self.appended, &mut self.hash);
        self.waiting = true;
    }

    /// Whether [`Inventory::write`] must be called before `entry` is applied, because the entry reads rows that may
    /// have changed.
    #[must_use]
    pub fn must_write_before(&self, entry: &Entry) -> bool {
        self.waiting && !reads_only_cached_rows(entry)
    }

    /// Whether changed rows may stay unwritten after an entry: no command has to find them in the store, and there are
    /// not too many.
    #[must_use]
    pub fn may_defer_writes(&self) -> bool {
        let is_half_free = |dirty: usize, limit: usize| dirty <= limit / 2;
        !self.must_write
            && !self.appended.is_full()
            && is_half_free(self.slots.dirty_count(), self.limits.slots)
            && is_half_free(self.building.dirty_count(), self.limits.hours)
            && is_half_free(self.guides.dirty_count(), self.limits.hours)
            && is_half_free(
                self.records.dirty_count(),
                self.limits.records.min(2 * MAX_WAITING_RECORDS),
            )
            && self.row_caches.changed_orders() <= MAX_WAITING_RECORDS
    }

    /// Applies a change directly, as if it were an entry.
    #[cfg(test)]
    pub(crate) fn apply_change(
        &mut self,
        rows: &mut dyn Rows,
        stamp: Timestamp,
        change: impl FnOnce(&mut Transaction<'_>),
    ) {
        self.now = self.now.max(stamp);
        change(&mut Transaction {
            rules: Rules::NEWEST,
            index: 0,
            now: self.now,
            rows,
            inventory: self,
            keys_are_new: false,
        });
        self.end_entry();
        self.write(rows);
    }

    /// Writes all changed rows in one atomic change and shrinks the caches to their limits. Without new entries since
    /// the last call it writes nothing, because replicas call it at different times and must store the same rows.
    pub fn write(&mut self, rows: &mut dyn Rows) {
        if !self.waiting {
            return;
        }
        self.changed_slots.record(self.slots.dirty_ids());
        self.slots.flush(rows, &mut self.hash);
        self.building.flush(rows, &mut self.hash);
        self.guides.flush(rows, &mut self.hash);
        self.records.flush(rows, &mut self.hash);
        self.row_caches.flush(rows, &mut self.hash);
        self.appended.flush(rows);
        for venue in self.changed_venues.drain(..) {
            let Some(state) = self.venues.get_mut(&venue) else {
                continue;
            };
            state.changed = false;
            let (key, row) = (Key::counters(venue), encode_row(&state.counters));
            let after = digest(&key, &row);
            if after != state.stored_counters {
                self.hash.replace(state.stored_counters, after);
                state.stored_counters = after;
                rows.put(&key, &row);
            }
        }
        if self.stored_now != Some(self.now) {
            let key = Key::clock();
            let before = self.stored_now.map_or(0, |stored| digest(&key, &encode_row(&stored)));
            let row = encode_row(&self.now);
            self.hash.replace(before, digest(&key, &row));
            self.stored_now = Some(self.now);
            rows.put(&key, &row);
        }
        rows.put(&Key::hash(), &self.hash.0.to_be_bytes());
        self.slots.evict(self.limits.slots);
        self.building.evict(self.limits.hours);
        self.guides.evict(self.limits.hours);
        self.records.evict(self.limits.records);
        self.catalogues.evict(self.limits.catalogue_bytes);
        self.plans.clear();
        self.reserve = None;
        self.replaced.clear();
        (self.waiting, self.must_write) = (false, false);
    }

    /// The earliest deadline that entries have added since the last call. No hold or tour is due before the earlier of
    /// this time and the one that [`crate::queries::next_deadline`] returned last.
    pub fn take_earliest_due(&mut self) -> Option<Timestamp> {
        self.deadlines.take_earliest()
    }

    /// Memory of the Bloom filter over the command keys on disk, in bytes.
    #[must_use]
    pub fn filter_bytes(&self) -> usize {
        self.keys.filter().bytes()
    }

    /// The filter over the command keys on disk, shared with other threads. It stays valid after [`Inventory::load`].
    #[must_use]
    pub fn key_filter(&self) -> KeyFilter {
        self.keys.filter().clone()
    }

    /// Digest of all rows as last written, except for the row that stores it. Equal on all replicas at the same index.
    #[must_use]
    pub fn state_hash(&self) -> [u8; 16] {
        self.hash.0.to_be_bytes()
    }

    /// The current log time.
    #[must_use]
    pub fn now(&self) -> Timestamp {
        self.now
    }
}

fn reads_only_cached_rows(entry: &Entry) -> bool {
    entry
        .commands
        .iter()
        .all(|command| command.operation.reads_only_cached_rows())
}
