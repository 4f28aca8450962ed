//! Records which slots had sales recently. Watchers, which report changes to subscribers (see [`crate::live`]), read
//! this list between two log entries instead of searching the rows. It is local to the process, does not affect
//! outcomes, and may differ between replicas.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use super::Inventory;
use crate::rows::{ReadRows, RowsError};
use crate::slots::{BuildingHour, BuildingHourId, GuideHour, GuideHourId, PoolRows, Slot, SlotId};

/// Maximum number of remembered slots. When it is exceeded, all are forgotten, and watchers have to read the rows once.
const MAX_REMEMBERED: usize = 4_096;

/// Written slots, each with the number of the last write that contained it.
#[derive(Debug, Default)]
pub(super) struct ChangedSlots {
    written: BTreeMap<SlotId, u64>,
    /// Number of the next write.
    next: u64,
    /// Number of the first write that is still remembered.
    known_from: u64,
}

impl ChangedSlots {
    /// Records the slots of one write.
    pub(super) fn record(&mut self, slots: impl Iterator<Item = SlotId>) {
        for slot in slots {
            if self.written.len() >= MAX_REMEMBERED && !self.written.contains_key(&slot) {
                self.written.clear();
                // The slots recorded for this write are gone too, so it counts as forgotten.
                self.known_from = self.next + 1;
            }
            self.written.insert(slot, self.next);
        }
        self.next += 1;
    }

    /// Forgets everything, after a load: all watchers have to read the rows again.
    pub(super) fn forget_all(self) -> Self {
        Self {
            written: BTreeMap::new(),
            next: self.next + 1,
            known_from: self.next + 1,
        }
    }
}

/// The number of writes that a watcher has seen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ChangeCursor(u64);

impl Inventory {
    /// The slots of a venue whose sales may have changed since `cursor`, which advances to now. `None` if the changes
    /// since then are no longer remembered.
    pub(crate) fn slots_changed_since(&self, venue: VenueNo, cursor: &mut ChangeCursor) -> Option<Vec<SlotId>> {
        let ChangeCursor(since) = std::mem::replace(cursor, ChangeCursor(self.changed_slots.next));
        if since < self.changed_slots.known_from {
            return None;
        }
        let written = self.changed_slots.written.range(slots_of(venue));
        let written = written.filter(|(_, last)| **last >= since).map(|(slot, _)| *slot);
        let mut slots: Vec<SlotId> = written.chain(self.slots.dirty_ids_in(slots_of(venue))).collect();
        slots.sort_unstable();
        slots.dedup();
        Some(slots)
    }

    /// The number of a venue's next event, if only sales have changed since event `seen`; `None` if a catalogue, plan
    /// or capacity may have changed too.
    pub(crate) fn next_event_if_only_places_moved(&self, venue: VenueNo, seen: u64) -> Option<u64> {
        let state = self.venues.get(&venue)?;
        (seen > state.restructured_at).then_some(state.counters.next_event)
    }
}

/// Reads the newest state: from the caches if possible, otherwise from the stored rows.
pub(crate) struct NewestState<'a> {
    pub(crate) inventory: &'a mut Inventory,
    pub(crate) rows: &'a dyn ReadRows,
}

impl NewestState<'_> {
    pub(crate) fn slot(&mut self, id: SlotId) -> Result<Option<Slot>, RowsError> {
        Ok(self.inventory.slots.get(self.rows, id)?.copied())
    }
}

impl PoolRows for NewestState<'_> {
    fn building(&mut self, id: BuildingHourId) -> Result<BuildingHour, RowsError> {
        Ok(self.inventory.building.get(self.rows, id)?.copied().unwrap_or_default())
    }

    fn guides(&mut self, id: GuideHourId) -> Result<GuideHour, RowsError> {
        Ok(self.inventory.guides.get(self.rows, id)?.copied().unwrap_or_default())
    }
}

fn slots_of(venue: VenueNo) -> RangeInclusive<SlotId> {
    let slot = |product, start| SlotId { venue, product, start };
    slot(0, Timestamp(i64::MIN))..=slot(u16::MAX, Timestamp(i64::MAX))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests may panic")]
    use super::*;
    use crate::machine::Limits;
    use crate::rows::MapRows;

    fn slot(venue: u32, start: i64) -> SlotId {
        SlotId {
            venue: VenueNo(venue),
            product: 0,
            start: Timestamp(start),
        }
    }

    #[test]
    fn slots_changed_since_the_cursor_are_those_of_the_venue() {
        let mut inventory = Inventory::new(Limits::default());
        let mut cursor = ChangeCursor::default();
        inventory.changed_slots.record([slot(1, 1), slot(2, 2)].into_iter());
        assert_eq!(
            inventory.slots_changed_since(VenueNo(1), &mut cursor),
            Some(vec![slot(1, 1)])
        );
        assert_eq!(inventory.slots_changed_since(VenueNo(1), &mut cursor), Some(Vec::new()));
        inventory.changed_slots.record([slot(1, 3), slot(1, 1)].into_iter());
        assert_eq!(
            inventory.slots_changed_since(VenueNo(1), &mut cursor),
            Some(vec![slot(1, 1), slot(1, 3)])
        );
    }

    #[test]
    fn forgotten_changes_are_reported_as_unknown() {
        let mut inventory = Inventory::new(Limits::default());
        let (mut before, mut late) = (ChangeCursor::default(), ChangeCursor::default());
        let many = MAX_REMEMBERED as i64 + 1;
        inventory.changed_slots.record((0..many).map(|start| slot(1, start)));
        assert_eq!(inventory.slots_changed_since(VenueNo(1), &mut before), None);
        inventory.changed_slots.record([slot(1, 5)].into_iter());
        assert_eq!(
            inventory.slots_changed_since(VenueNo(1), &mut before),
            Some(vec![slot(1, 5)])
        );
        assert_eq!(inventory.slots_changed_since(VenueNo(1), &mut late), None);
        inventory.load(&MapRows::new()).unwrap();
        assert_eq!(inventory.slots_changed_since(VenueNo(1), &mut before), None);
        assert_eq!(inventory.slots_changed_since(VenueNo(1), &mut before), Some(Vec::new()));
    }
}
