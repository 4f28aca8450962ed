//! Reads the slots of some days in the form in which a [`rotunda_booking::live::ChangeSet`] contains them.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::SlotView;
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::known_slots::ByProduct;
use super::{DayExtents, include_slot};
use crate::catalogue::Catalogue;
use crate::rows::{ReadRows, RowsError};
use crate::slots::{LoadedHours, PoolRows, pools, slots_of};

/// The slots of some days, as reported to subscribers.
pub(super) struct SlotViews {
    pub(super) slots: Vec<SlotView>,
    /// Time spans of the days that have slots.
    pub(super) days: DayExtents,
    /// The earliest time at which one of the slots changes without an event.
    pub(super) next_timed_change: Timestamp,
}

impl SlotViews {
    /// Reads the slots of the wanted days. Returns both the stored slots and their views.
    pub(super) fn read(
        rows: &dyn ReadRows,
        venue: VenueNo,
        catalogue: &Catalogue,
        wanted: &BTreeSet<ServiceDay>,
        time: Timestamp,
    ) -> Result<(ByProduct, Self), RowsError> {
        let mut slots = ByProduct::new();
        for position in 0..catalogue.definition.products.len() {
            for days in runs(wanted, |day| ServiceDay(day.0.saturating_add(1))) {
                slots.push((position, slots_of(rows, venue, catalogue, position, days)?));
            }
        }
        let mut hours = LoadedHours::around(rows, venue, slots.iter().flat_map(|(_, slots)| slots))?;
        let found = Self::of(&slots, &mut hours, catalogue, time)?;
        Ok((slots, found))
    }

    /// Builds the views of these slots.
    pub(super) fn of(
        slots: &ByProduct,
        hours: &mut impl PoolRows,
        catalogue: &Catalogue,
        time: Timestamp,
    ) -> Result<Self, RowsError> {
        let mut found = Self {
            slots: Vec::with_capacity(slots.iter().map(|(_, slots)| slots.len()).sum()),
            days: DayExtents::new(),
            next_timed_change: Timestamp(i64::MAX),
        };
        let building = catalogue.definition.building_capacity;
        for (position, slots) in slots {
            let product = &catalogue.definition.products[*position];
            for (id, slot) in slots {
                let view = pools::slot_view(hours, building, product, (*id, *slot), time)?;
                let changes = [
                    Some(slot.end),
                    product.schedule.entry_closes(id.start),
                    product.on_sale,
                    pools::cutoff_time(product, *id),
                    product.offer.notice_ends(id.start),
                    view.limits.as_ref().and_then(|limits| limits.on_sale_at),
                ];
                for change in changes.into_iter().flatten().filter(|change| *change > time) {
                    found.next_timed_change = found.next_timed_change.min(change);
                }
                include_slot(&mut found.days, *id, slot);
                found.slots.push(view);
            }
        }
        Ok(found)
    }
}

/// Joins consecutive values into ranges, so that one scan reads each range.
pub(super) fn runs<T: Copy + PartialEq>(values: &BTreeSet<T>, next: impl Fn(T) -> T) -> Vec<RangeInclusive<T>> {
    let mut runs: Vec<RangeInclusive<T>> = Vec::new();
    for value in values {
        match runs.last_mut() {
            Some(run) if next(*run.end()) == *value => *run = *run.start()..=*value,
            _ => runs.push(*value..=*value),
        }
    }
    runs
}
