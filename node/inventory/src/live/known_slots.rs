//! Remembers slots as a watcher last reported them, for days with sales, so that unchanged slots need not be read
//! again.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::catalogue::Catalogue;
use crate::slots::{Slot, SlotId};

/// Maximum number of remembered slots, of about 100 bytes each. When it is exceeded, all are forgotten.
const MAX_REMEMBERED: usize = 4_096;

/// Slots, by the position of their product in the catalogue.
pub(super) type ByProduct = Vec<(usize, Vec<(SlotId, Slot)>)>;

/// See the module documentation.
#[derive(Default)]
pub(super) struct KnownSlots {
    slots: BTreeMap<SlotId, Slot>,
    /// Days whose slots are all remembered as reported.
    days: BTreeSet<ServiceDay>,
}

impl KnownSlots {
    /// A slot as remembered. Its sales may have changed since, but its times have not, because that would have caused
    /// an event.
    pub(super) fn slot(&self, id: SlotId) -> Option<&Slot> {
        self.slots.get(&id)
    }

    /// Remembers a slot that was read, or whose sales have changed.
    pub(super) fn remember(&mut self, id: SlotId, slot: Slot) {
        if !self.slots.contains_key(&id) {
            self.make_room_for(1);
        }
        self.slots.insert(id, slot);
    }

    /// Forgets a slot that was changed or removed.
    pub(super) fn forget(&mut self, id: SlotId) {
        if let Some(slot) = self.slots.remove(&id) {
            self.days.remove(&slot.day);
        }
    }

    /// Replaces the remembered slots of these days.
    pub(super) fn replace_days(&mut self, days: &BTreeSet<ServiceDay>, slots: &ByProduct) {
        self.slots.retain(|_, slot| !days.contains(&slot.day));
        self.days.retain(|day| !days.contains(day));
        let slots: Vec<(SlotId, Slot)> = slots.iter().flat_map(|(_, slots)| slots).copied().collect();
        if slots.len() <= MAX_REMEMBERED {
            self.make_room_for(slots.len());
            self.slots.extend(slots);
            self.days.extend(days);
        }
    }

    fn make_room_for(&mut self, more: usize) {
        if self.slots.len() + more > MAX_REMEMBERED {
            self.slots.clear();
            self.days.clear();
        }
    }

    /// All slots of these days; `None` if some are not remembered.
    pub(super) fn slots_of(
        &self,
        venue: VenueNo,
        catalogue: &Catalogue,
        days: &BTreeSet<ServiceDay>,
    ) -> Option<ByProduct> {
        if !days.is_subset(&self.days) {
            return None;
        }
        let of_product = |product| {
            let slot = |start| SlotId { venue, product, start };
            let slots = self.slots.range(slot(Timestamp(i64::MIN))..=slot(Timestamp(i64::MAX)));
            let wanted = slots.filter(|(_, slot)| days.contains(&slot.day));
            wanted.map(|(id, slot)| (*id, *slot)).collect()
        };
        let products = catalogue.product_numbers.iter().enumerate();
        Some(
            products
                .map(|(position, product)| (position, of_product(*product)))
                .collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VENUE: VenueNo = VenueNo(1);

    fn day(day: i32, slots: i64) -> (BTreeSet<ServiceDay>, ByProduct) {
        let slot = |start| {
            let id = SlotId {
                venue: VENUE,
                product: 0,
                start: Timestamp(i64::from(day) * 1_000_000 + start),
            };
            let slot = Slot {
                end: id.start,
                occupies_until: id.start,
                day: ServiceDay(day),
                offset_minutes: 0,
                planned: 1,
                release_shifts: Default::default(),
                by_channel: Default::default(),
                operator_capacity: None,
                closed: false,
                dropped: false,
                lowered: false,
                held: 0,
                confirmed: 0,
            };
            (id, slot)
        };
        (
            BTreeSet::from([ServiceDay(day)]),
            vec![(0, (0..slots).map(slot).collect())],
        )
    }

    #[test]
    fn a_day_is_remembered_only_with_all_its_slots() {
        let mut known = KnownSlots::default();
        let (first, slots) = day(1, 3);
        known.replace_days(&first, &slots);
        assert!(first.is_subset(&known.days));
        known.forget(slots[0].1[1].0);
        assert!(known.days.is_empty());
        known.replace_days(&first, &slots);
        let (second, many) = day(2, MAX_REMEMBERED as i64 - 2);
        known.replace_days(&second, &many);
        assert_eq!(known.days, second, "the limit allows only one of the days");
        let (third, too_many) = day(3, MAX_REMEMBERED as i64 + 1);
        known.replace_days(&third, &too_many);
        assert_eq!(known.days, second, "a day with too many slots is not remembered");
        known.remember(slots[0].1[0].0, slots[0].1[0].1);
        assert_eq!(known.slots.len(), MAX_REMEMBERED - 1);
        assert_eq!(known.days, second);
    }
}
