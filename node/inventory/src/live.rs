//! Change streams: reports what has changed at a venue. A node polls a [`Watcher`] with the rows of one of its
//! replicas, leader or not, and sends each result to its subscribers. This module never changes the replicated state.
//!
//! Changes are reported by whole service days, because slots of different products share the building's capacity: a
//! sale in one slot affects all slots that overlap it. The changed days are derived from the events in the outbox. All
//! days are reported again after a new catalogue or plan, and at times at which a slot changes without an event: when
//! its time for entry or its notice ends, when its sales begin or a batch is released, and when it is decided whether
//! its tour takes place.
//!
//! Polling the rows is slow for a venue that sells tickets all the time. [`Watcher::poll_cache`] gets the changed slots
//! from the replica's memory instead, and returns the same result.

mod changed_days;
mod known_slots;
mod slot_views;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::live::{ChangeSet, VenueCatalogue};
use rotunda_booking::query::MAX_AVAILABILITY_DAYS;
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};

use self::known_slots::KnownSlots;
use self::slot_views::SlotViews;
use crate::Inventory;
use crate::catalogue::{Catalogue, read_catalogue};
use crate::keys::Key;
use crate::machine::{ChangeCursor, Counters, NewestState};
use crate::rows::{ReadRows, RowsError};
use crate::slots::{PlanRow, Slot, SlotId};
use crate::values::{read_clock, read_row};

/// Number of service days before today that a watcher reports. Slots of yesterday's opening may not have ended, and
/// today's date in UTC, which is used here, may be a day ahead of the venue's.
const DAYS_BACK: i32 = 2;

/// Number of service days after today that a watcher reports: as many as one availability query covers.
const DAYS_AHEAD: i32 = MAX_AVAILABILITY_DAYS;

/// The result of polling.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PollResult {
    /// The shard does not contain the venue, or has not imported it yet.
    NoVenue,
    /// Nothing has changed since the previous poll.
    Unchanged {
        /// Log time of the state.
        time: Timestamp,
    },
    /// The venue has changed since the previous poll.
    Changed {
        /// Log time of the state.
        time: Timestamp,
        /// The changes.
        news: Box<ChangeSet>,
    },
}

/// For each service day, the time span that its slots occupy.
type DayExtents = BTreeMap<ServiceDay, (Timestamp, Timestamp)>;

fn include_slot(extents: &mut DayExtents, id: SlotId, slot: &Slot) {
    let until = slot.occupies_until.max(slot.end);
    let extent = extents.entry(slot.day).or_insert((id.start, until));
    *extent = (extent.0.min(id.start), extent.1.max(until));
}

/// The state as of the previous poll.
struct Baseline {
    /// The encoded definition, to detect a new one.
    definition: Bytes,
    catalogue: Catalogue,
    plans: Vec<Option<PlanRow>>,
    /// Number of the next event.
    next_event: u64,
    /// The next log time at which a slot changes without an event.
    next_timed_change: Timestamp,
    first_day: ServiceDay,
    days: DayExtents,
    /// Slots of days with sales.
    known: KnownSlots,
}

impl Baseline {
    /// The changed days, and all other days with slots at the same time, which a sale affects through shared pools.
    fn days_around(&self, changed_days: &DayExtents) -> BTreeSet<ServiceDay> {
        let overlaps = |(from, to): &(Timestamp, Timestamp)| {
            changed_days.values().any(|(start, until)| from <= until && start <= to)
        };
        let days = self.days.iter();
        let days = days.filter(|(day, extent)| changed_days.contains_key(day) || overlaps(extent));
        days.map(|(day, _)| *day).collect()
    }

    /// Updates the baseline with the slots of some days, and returns them as changes.
    fn change_set(&mut self, days: BTreeSet<ServiceDay>, found: SlotViews, time: Timestamp) -> PollResult {
        self.next_timed_change = self.next_timed_change.min(found.next_timed_change);
        for day in &days {
            self.days.remove(day);
        }
        self.days.extend(found.days);
        let changes = ChangeSet {
            venue: None,
            first_day: self.first_day,
            days: days.into_iter().collect(),
            slots: found.slots,
        };
        PollResult::Changed {
            time,
            news: Box::new(changes),
        }
    }
}

/// Reports the changes of one venue. The first poll reports everything. See the module documentation.
pub struct Watcher {
    venue: VenueNo,
    baseline: Option<Baseline>,
    /// Position in the replica's list of changed slots.
    cursor: ChangeCursor,
}

impl Watcher {
    /// A watcher that has not polled yet.
    #[must_use]
    pub fn new(venue: VenueNo) -> Self {
        Self {
            venue,
            baseline: None,
            cursor: ChangeCursor::default(),
        }
    }

    /// Polls the caches of a replica, between two entries. `rows` are the stored rows below them, which may lack
    /// changes that wait to be written. Returns `None` if the caches are not sufficient; then call
    /// [`Watcher::poll_rows`] with rows that are at least as new.
    ///
    /// # Errors
    /// If the store fails or a row is damaged.
    pub fn poll_cache(
        &mut self,
        inventory: &mut Inventory,
        rows: &dyn ReadRows,
    ) -> Result<Option<PollResult>, RowsError> {
        // Always advances the cursor: if this returns `None`, the following `poll_rows` covers all changes up to now.
        let changed_ids = inventory.slots_changed_since(self.venue, &mut self.cursor);
        let (Some(changed_ids), Some(baseline)) = (changed_ids, &mut self.baseline) else {
            return Ok(None);
        };
        let time = inventory.now();
        let next_event = inventory.next_event_if_only_places_moved(self.venue, baseline.next_event);
        let Some(next_event) = next_event.filter(|_| time < baseline.next_timed_change) else {
            return Ok(None);
        };
        let mut newest = NewestState { inventory, rows };
        let mut changed_slots = Vec::new();
        let mut changed_days = DayExtents::new();
        for id in changed_ids {
            let Some(slot) = newest.slot(id)? else {
                return Ok(None);
            };
            if slot.day < baseline.first_day || baseline.known.slot(id) == Some(&slot) {
                continue;
            }
            if !baseline.days.contains_key(&slot.day) {
                return Ok(None);
            }
            include_slot(&mut changed_days, id, &slot);
            changed_slots.push((id, slot));
        }
        for (id, slot) in changed_slots {
            baseline.known.remember(id, slot);
        }
        let days = baseline.days_around(&changed_days);
        let result = if days.is_empty() {
            PollResult::Unchanged { time }
        } else {
            let Some(slots) = baseline.known.slots_of(self.venue, &baseline.catalogue, &days) else {
                return Ok(None);
            };
            let found = SlotViews::of(&slots, &mut newest, &baseline.catalogue, time)?;
            baseline.change_set(days, found, time)
        };
        // Set only here, at the end: if this function returned `None`, `poll_rows` must still see these events.
        baseline.next_event = next_event;
        Ok(Some(result))
    }

    /// Polls a consistent view of the rows, which must not be older than in the previous poll.
    ///
    /// # Errors
    /// If the store fails or a row is damaged. The next poll then reports everything.
    pub fn poll_rows(&mut self, rows: &dyn ReadRows) -> Result<PollResult, RowsError> {
        let baseline = self.baseline.take();
        let time = read_clock(rows)?.unwrap_or_default();
        let Some(definition) = rows.get(&Key::catalogue(self.venue))? else {
            return Ok(PollResult::NoVenue);
        };
        let next_event = read_row::<Counters>(rows, self.venue)?.unwrap_or_default().next_event;
        if let Some(mut baseline) = baseline
            && baseline.definition == definition
            && time < baseline.next_timed_change
            && baseline.plans == plans(rows, self.venue, &baseline.catalogue)?
            && let Some(days) = self.days_changed(rows, &mut baseline)?
        {
            baseline.next_event = next_event;
            let baseline = self.baseline.insert(baseline);
            if days.is_empty() {
                return Ok(PollResult::Unchanged { time });
            }
            let (slots, found) = SlotViews::read(rows, self.venue, &baseline.catalogue, &days, time)?;
            baseline.known.replace_days(&days, &slots);
            return Ok(baseline.change_set(days, found, time));
        }
        self.poll_everything(rows, definition, next_event, time)
    }

    fn poll_everything(
        &mut self,
        rows: &dyn ReadRows,
        definition: Bytes,
        next_event: u64,
        time: Timestamp,
    ) -> Result<PollResult, RowsError> {
        let Some(catalogue) = read_catalogue(rows, self.venue)? else {
            return Ok(PollResult::NoVenue);
        };
        let plans = plans(rows, self.venue, &catalogue)?;
        let today = i32::try_from(time.0.div_euclid(DAY)).unwrap_or(i32::MAX - DAYS_AHEAD - DAYS_BACK);
        let first_day = ServiceDay(today - DAYS_BACK);
        let days: BTreeSet<ServiceDay> = (first_day.0..=today + DAYS_AHEAD).map(ServiceDay).collect();
        let (_, found) = SlotViews::read(rows, self.venue, &catalogue, &days, time)?;
        let revision = catalogue.row.revision;
        let through = |plan: &Option<PlanRow>| plan.filter(|plan| plan.revision == revision).map(|plan| plan.through);
        let changes = ChangeSet {
            venue: Some(VenueCatalogue {
                revision,
                planned_through: plans.iter().map(through).collect(),
                definition: catalogue.definition.clone(),
            }),
            first_day,
            days: found.days.keys().copied().collect(),
            slots: found.slots,
        };
        self.baseline = Some(Baseline {
            definition,
            catalogue,
            plans,
            next_event,
            next_timed_change: found.next_timed_change,
            first_day,
            days: found.days,
            known: KnownSlots::default(),
        });
        Ok(PollResult::Changed {
            time,
            news: Box::new(changes),
        })
    }
}

fn plans(rows: &dyn ReadRows, venue: VenueNo, catalogue: &Catalogue) -> Result<Vec<Option<PlanRow>>, RowsError> {
    let products = catalogue.product_numbers.iter();
    products
        .map(|product| read_row::<PlanRow>(rows, (venue, *product)))
        .collect()
}
