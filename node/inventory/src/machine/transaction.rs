//! The context in which a command is applied: the caches, the stored rows below them, and the entry's time and index.
//!
//! A command does all its checks before its first change, so a refused command leaves no partial change. Only its reply
//! is stored, and it may be recorded in the audit log.

use std::ops::ControlFlow;
use std::sync::Arc;

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Rules;
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::limits::ChannelPlaces;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::Inventory;
use super::counters::Counters;
use super::hash::digest;
use crate::bookings::{Booking, Deadlines, Record, RecordId};
use crate::catalogue::{Catalogue, CatalogueRow};
use crate::idempotency::CommandKeys;
use crate::keys::{self, Key};
use crate::limits;
use crate::outbox::PendingEvents;
use crate::probes::Reserve;
use crate::rows::{Rows, RowsError};
use crate::slots::{BuildingHour, BuildingHourId, GuideHour, GuideHourId, PlanRow, PoolRows, Slot, SlotId};
use crate::values::{damaged, decode_row, encode_row, read_row};

/// Sequence numbers and serials derived from the clock count from the start of 2026.
const NUMBERS_SINCE: Timestamp = Timestamp(1_767_225_600_000);

/// A new sequence number is higher than the last one, and at least the number of two-second steps since
/// [`NUMBERS_SINCE`]. A reference (the short booking code that visitors see) encodes 25 bits of the number, so
/// references repeat after two years. A venue with more than fifteen million bookings a year permanently runs ahead of
/// the clock, and its references repeat sooner. Any other venue runs ahead only during a rush, when the numbers reveal
/// how many bookings are made.
const SEQ_MILLIS: i64 = 2_000;

/// The clock advances ticket serials by one each millisecond. Their 48 bits last for nine thousand years.
const SERIAL_MILLIS: i64 = 1;

/// Limit for numbers derived from the clock: even a wrong clock uses up at most half of the numbers that fit into 48
/// bits.
const LAST_CLOCK_NUMBER: u64 = 1 << 47;

/// Why a command was not carried out.
#[derive(Debug)]
pub(crate) enum CommandError {
    /// The command is refused. The refusal is its outcome.
    Refused(Refusal),
    /// The store failed or a row is damaged, so the entry cannot be applied.
    Failed(RowsError),
}

impl From<RowsError> for CommandError {
    fn from(error: RowsError) -> Self {
        Self::Failed(error)
    }
}

impl From<Refusal> for CommandError {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

/// See the module documentation.
pub(crate) struct Transaction<'a> {
    /// Version of the rules that the entry names.
    pub(crate) rules: Rules,
    /// Log index of the entry.
    pub(crate) index: u64,
    /// Log time of the entry.
    pub(crate) now: Timestamp,
    pub(super) rows: &'a mut dyn Rows,
    pub(super) inventory: &'a mut Inventory,
    /// True if no command of the entry has a key that is on disk.
    pub(super) keys_are_new: bool,
}

/// A change of places in the pools of a slot: the slot's own places, those of the building, and the guides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PlaceMove {
    /// From free to held.
    Hold,
    /// From held to sold.
    Sell,
    /// From held to free.
    Release,
    /// From sold to free.
    Cancel,
}

impl PlaceMove {
    /// The new counts of held and confirmed places; `None` if there were fewer than `places`.
    fn apply(self, held: u32, confirmed: u32, places: u32) -> Option<(u32, u32)> {
        Some(match self {
            Self::Hold => (held.checked_add(places)?, confirmed),
            Self::Sell => (held.checked_sub(places)?, confirmed.checked_add(places)?),
            Self::Release => (held.checked_sub(places)?, confirmed),
            Self::Cancel => (held, confirmed.checked_sub(places)?),
        })
    }
}

impl Transaction<'_> {
    /// The venue's catalogue, if it has one.
    pub(crate) fn catalogue(&mut self, venue: VenueNo) -> Result<Option<Arc<Catalogue>>, RowsError> {
        self.inventory.catalogues.get(self.rows, venue)
    }

    /// The venue's catalogue, or a refusal if it has none.
    pub(crate) fn known_catalogue(&mut self, venue: VenueNo) -> Result<Arc<Catalogue>, CommandError> {
        let catalogue = self.catalogue(venue)?;
        catalogue.ok_or_else(|| {
            let refusal = Refusal::new(
                RefusalCode::UnknownVenue,
                "the venue has no catalogue yet; import it, or correct its id",
            );
            refusal.into()
        })
    }

    /// Returns a catalogue for reuse; see `Catalogues::return_catalogue`. Only frequent commands call this; all others
    /// drop the reference.
    pub(crate) fn return_catalogue(&mut self, venue: VenueNo, catalogue: Arc<Catalogue>) {
        self.inventory.catalogues.return_catalogue(venue, catalogue);
    }

    /// Replaces the venue's catalogue.
    pub(crate) fn set_catalogue(&mut self, venue: VenueNo, catalogue: Catalogue) -> Result<(), RowsError> {
        self.replace(&Key::venue_row(venue), &encode_row(&catalogue.row))?;
        self.replace(
            &Key::catalogue(venue),
            &encode_row(&CatalogueRow(catalogue.definition.clone())),
        )?;
        self.inventory.catalogues.keep(venue, catalogue);
        self.mark_restructured(venue);
        Ok(())
    }

    /// Records that something other than sales has changed at the venue.
    fn mark_restructured(&mut self, venue: VenueNo) {
        if let Some(state) = self.inventory.venues.get_mut(&venue) {
            state.restructured_at = state.counters.next_event;
        }
    }

    pub(crate) fn counters(&self, venue: VenueNo) -> Counters {
        self.inventory
            .venues
            .get(&venue)
            .map(|venue| venue.counters)
            .unwrap_or_default()
    }

    pub(crate) fn counters_mut(&mut self, venue: VenueNo) -> &mut Counters {
        let state = self.inventory.venues.entry(venue).or_default();
        if !std::mem::replace(&mut state.changed, true) {
            self.inventory.changed_venues.push(venue);
        }
        &mut state.counters
    }

    /// Assigns the next sequence number of the venue. Ids and references reveal the number, so it also follows the
    /// clock: otherwise two bookings would show how many were made between them.
    pub(crate) fn next_record(&mut self, venue: VenueNo) -> RecordId {
        let from = self.clock_number(SEQ_MILLIS);
        let counters = self.counters_mut(venue);
        let seq = counters.next_seq.max(from);
        counters.next_seq = seq + 1;
        RecordId { venue, seq }
    }

    /// Assigns `count` consecutive ticket serials, which also follow the clock, and returns the first.
    pub(crate) fn next_serials(&mut self, venue: VenueNo, count: u64) -> u64 {
        let from = self.clock_number(SERIAL_MILLIS);
        let counters = self.counters_mut(venue);
        let first = counters.next_serial.max(from);
        counters.next_serial = first + count;
        first
    }

    /// The smallest number to assign now, if the clock advances numbers by one every `millis` milliseconds. The first
    /// release's rules count from 1, without the clock.
    fn clock_number(&self, millis: i64) -> u64 {
        if self.rules < Rules::V2 {
            return 0;
        }
        let number = self.now.0.saturating_sub(NUMBERS_SINCE.0) / millis;
        u64::try_from(number).unwrap_or(0).min(LAST_CLOCK_NUMBER)
    }

    pub(crate) fn keys(&self) -> &CommandKeys {
        &self.inventory.keys
    }

    /// Sequence number of the record for a command key.
    pub(crate) fn find_key(&self, venue: VenueNo, key: CommandKey) -> Result<Option<u64>, RowsError> {
        // A venue without counters has no keys yet.
        let Some(state) = self.inventory.venues.get(&venue) else {
            return Ok(None);
        };
        let keys = &self.inventory.keys;
        match keys.find_recent(venue, key) {
            None if !self.keys_are_new => keys.find_archived(self.rows, venue, &state.counters, key),
            found => Ok(found),
        }
    }

    pub(crate) fn keys_mut(&mut self) -> &mut CommandKeys {
        &mut self.inventory.keys
    }

    /// The venues with the number of their keys in the window, largest first.
    pub(crate) fn venues_by_window_keys(&self) -> Vec<(VenueNo, u64)> {
        let venues = self.inventory.venues.iter();
        let mut counts: Vec<_> = venues
            .map(|(venue, state)| (*venue, state.counters.window_keys))
            .collect();
        // The sort is stable, so equal counts stay in venue order on every replica.
        counts.sort_by_key(|(_, keys)| std::cmp::Reverse(*keys));
        counts
    }

    /// Grows the filter over the keys on disk if necessary.
    pub(crate) fn grow_filter(&mut self, max_bytes: usize) -> Result<(), RowsError> {
        let venues = self.inventory.venues.iter();
        let venues: Vec<(VenueNo, u64)> = venues.map(|(venue, state)| (*venue, state.counters.spills)).collect();
        self.inventory.keys.filter().grow(self.rows, &venues, max_bytes)
    }

    /// The stored rows below the caches, without the changes of this entry.
    pub(crate) fn rows(&self) -> &dyn Rows {
        self.rows
    }

    /// Writes a new row that is not read again within the entry.
    pub(crate) fn append<T: Wire>(&mut self, key: Key, value: &T) {
        self.inventory.appended.put(&mut self.inventory.hash, key, value);
    }

    /// Reads a row that was appended and is never removed, whether it is written yet or not.
    pub(crate) fn appended_row<T: Wire>(&self, key: Key) -> Result<T, RowsError> {
        let stored = self.rows.get(&key)?;
        let value = stored.as_deref().or_else(|| self.inventory.appended.get(key));
        let value = value.ok_or_else(|| damaged(&key, "the row is missing".to_owned()))?;
        decode_row(&key, value)
    }

    /// Removes a row that an earlier entry appended and that is stored as `value`. An entry must not remove the same
    /// row twice.
    pub(crate) fn remove_appended(&mut self, key: Key, value: &[u8]) {
        let stored = digest(&key, value);
        self.inventory.appended.remove(&mut self.inventory.hash, key, stored);
    }

    /// The changes to reminders that this entry has made so far.
    pub(crate) fn deadlines(&self) -> &Deadlines {
        &self.inventory.deadlines
    }

    pub(crate) fn deadlines_mut(&mut self) -> &mut Deadlines {
        &mut self.inventory.deadlines
    }

    pub(crate) fn events_mut(&mut self) -> &mut PendingEvents {
        &mut self.inventory.events
    }

    /// Writes one of the few rows that are not cached. The digest of each new value is remembered: if the row changes
    /// again before it is visible in the store, its old digest must not be subtracted twice.
    fn replace(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowsError> {
        let before = match self.inventory.replaced.get(key) {
            Some(digest) => *digest,
            None => self.rows.get(key)?.map_or(0, |bytes| digest(key, &bytes)),
        };
        let after = digest(key, value);
        if before != after {
            self.inventory.hash.replace(before, after);
            self.inventory.replaced.insert(key.to_vec(), after);
            self.rows.put(key, value);
        }
        Ok(())
    }

    pub(crate) fn slot(&mut self, id: SlotId) -> Result<Option<Slot>, RowsError> {
        Ok(self.inventory.slots.get(self.rows, id)?.copied())
    }

    /// Creates, changes or (with `None`) removes a slot. Only [`Transaction::move_places`] changes its sales.
    pub(crate) fn set_slot(&mut self, id: SlotId, slot: Option<Slot>) -> Result<(), RowsError> {
        *self.inventory.slots.get_mut(self.rows, id)? = slot;
        self.mark_restructured(id.venue);
        Ok(())
    }

    /// What each channel has taken of a slot, for modification.
    pub(crate) fn places_by_channel(&mut self, id: SlotId) -> Result<Option<&mut ChannelPlaces>, RowsError> {
        let slot = self.inventory.slots.get_mut(self.rows, id)?.as_mut();
        Ok(slot.map(|slot| &mut slot.by_channel))
    }

    /// Slots of a product whose start is in `from..to`, including changes of this entry.
    pub(crate) fn slots_between(&mut self, from: SlotId, to: SlotId) -> Result<Vec<(SlotId, Slot)>, RowsError> {
        let mut ids: Vec<SlotId> = self
            .inventory
            .slots
            .dirty_ids_in(from..=to)
            .filter(|id| *id < to)
            .collect();
        self.rows.scan(&Key::slot(from), &Key::slot(to), &mut |key, _| {
            if let Some(start) = keys::last_time(key) {
                ids.push(SlotId {
                    start: Timestamp(start),
                    ..from
                });
            }
            ControlFlow::Continue(())
        })?;
        ids.sort_unstable();
        ids.dedup();
        let mut slots = Vec::with_capacity(ids.len());
        for id in ids {
            // The scan still returns rows that this entry removed.
            if let Some(slot) = self.slot(id)? {
                slots.push((id, slot));
            }
        }
        Ok(slots)
    }

    /// The last service day for which the product's slots are planned.
    pub(crate) fn plan(&mut self, venue: VenueNo, product: u16) -> Result<Option<PlanRow>, RowsError> {
        match self.inventory.plans.get(&(venue, product)) {
            Some(plan) => Ok(Some(*plan)),
            None => read_row::<PlanRow>(self.rows, (venue, product)),
        }
    }

    pub(crate) fn set_plan(&mut self, venue: VenueNo, product: u16, plan: PlanRow) -> Result<(), RowsError> {
        self.replace(&Key::plan(venue, product), &encode_row(&plan))?;
        self.inventory.plans.insert((venue, product), plan);
        self.mark_restructured(venue);
        Ok(())
    }

    /// The shard's reserve: places that only probers hold (tasks of the routers that test whether the shard accepts
    /// bookings).
    pub(crate) fn reserve(&mut self) -> Result<Reserve, RowsError> {
        match &self.inventory.reserve {
            Some(changed) => Ok(changed.clone()),
            None => Ok(read_row::<Reserve>(self.rows, ())?.unwrap_or_default()),
        }
    }

    pub(crate) fn set_reserve(&mut self, reserve: &Reserve) -> Result<(), RowsError> {
        self.replace(&Key::reserve(), &encode_row(reserve))?;
        self.inventory.reserve = Some(reserve.clone());
        Ok(())
    }

    /// A booking or another record.
    pub(crate) fn record(&mut self, id: RecordId) -> Result<Option<&Record>, RowsError> {
        self.inventory.records.get(self.rows, id)
    }

    /// A record if it is cached. Records that this entry changed always are.
    pub(crate) fn cached_record(&self, id: RecordId) -> Option<&Record> {
        self.inventory.records.peek(id)
    }

    /// Adds a new record.
    pub(crate) fn insert_record(&mut self, id: RecordId, record: Record) {
        self.inventory.records.insert_new(id, record);
    }

    /// Stores a changed booking.
    pub(crate) fn set_booking(&mut self, id: RecordId, booking: Booking) -> Result<(), RowsError> {
        *self.inventory.records.get_mut(self.rows, id)? = Some(Record::Booking(booking));
        Ok(())
    }

    /// Changes the places in every pool of a slot: the slot's own, the building's and the guides'. No other code
    /// changes sales.
    ///
    /// # Errors
    ///
    /// If a hold would exceed a pool's capacity, or a count would become negative. The caller has checked that neither
    /// can happen, so the state must be damaged, and stopping is better than selling from it.
    pub(crate) fn move_places(
        &mut self,
        catalogue: &Catalogue,
        id: SlotId,
        places: u32,
        change: PlaceMove,
    ) -> Result<(), RowsError> {
        let inventory = &mut *self.inventory;
        let slot = inventory.slots.get_mut(self.rows, id)?.as_mut();
        let slot = slot.ok_or_else(|| damaged(&Key::slot(id), "a slot with bookings is missing".to_owned()))?;
        let before = slot.used();
        (slot.held, slot.confirmed) = change
            .apply(slot.held, slot.confirmed, places)
            .ok_or_else(|| damaged(&Key::slot(id), format!("{change:?} of {places} places does not add up")))?;
        let after = slot.used();
        if change == PlaceMove::Hold && after > slot.capacity() {
            return Err(damaged(&Key::slot(id), "a hold would overbook the slot".to_owned()));
        }
        slot.lowered &= after > slot.capacity();
        let span = slot.span(id.start);
        for (hour, buckets) in span.hours() {
            let hour_id = BuildingHourId { venue: id.venue, hour };
            let row = inventory.building.get_mut(self.rows, hour_id)?.get_or_insert_default();
            for bucket in buckets {
                let taken = &mut row.0[bucket];
                let moved = change.apply(taken.held, taken.confirmed, places);
                (taken.held, taken.confirmed) = moved.ok_or_else(|| {
                    damaged(
                        &Key::building(hour_id),
                        "the places taken in the building do not add up".to_owned(),
                    )
                })?;
                if change == PlaceMove::Hold && row.used(bucket) > catalogue.definition.building_capacity {
                    let detail = "a hold would overbook the building".to_owned();
                    return Err(damaged(&Key::building(hour_id), detail));
                }
            }
        }
        if (before == 0) != (after == 0) {
            for (hour, buckets) in span.hours() {
                let hour_id = GuideHourId {
                    venue: id.venue,
                    product: id.product,
                    hour,
                };
                let row = inventory.guides.get_mut(self.rows, hour_id)?.get_or_insert_default();
                row.change_tours(hour_id, buckets, before == 0)?;
            }
        }
        Ok(())
    }

    /// Changes the places of all remaining lines of a booking. A release also returns its goods to their stock.
    pub(crate) fn move_booking_places(
        &mut self,
        venue: VenueNo,
        booking: &Booking,
        change: PlaceMove,
    ) -> Result<(), RowsError> {
        let Some(catalogue) = self.catalogue(venue)? else {
            return Err(damaged(
                &Key::venue_row(venue),
                "a venue with bookings has no catalogue".to_owned(),
            ));
        };
        for (_, line) in booking.remaining_lines() {
            let id = SlotId {
                venue,
                product: line.product,
                start: line.start,
            };
            self.move_places(&catalogue, id, line.places(), change)?;
        }
        if change == PlaceMove::Release {
            limits::release(self, venue, booking, &|_| true)?;
        }
        Ok(())
    }
}

impl PoolRows for Transaction<'_> {
    fn building(&mut self, id: BuildingHourId) -> Result<BuildingHour, RowsError> {
        Ok(self.inventory.building.get(self.rows, id)?.copied().unwrap_or_default())
    }

    fn guides(&mut self, id: GuideHourId) -> Result<GuideHour, RowsError> {
        Ok(self.inventory.guides.get(self.rows, id)?.copied().unwrap_or_default())
    }
}
