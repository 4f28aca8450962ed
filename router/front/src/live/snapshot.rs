//! An immutable snapshot of a venue's calendar at a log index: days of slots, each slot with the log index of its last
//! change. A new snapshot shares the unchanged parts with its predecessor. A reader who names the last log index it has
//! seen can therefore be sent exactly the changes since then, without any state kept for that reader.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use rotunda_booking::command::Channel;
use rotunda_booking::ids::SlotRef;
use rotunda_booking::limits::SlotLimits;
use rotunda_booking::live::{ChangeSet, VenueCatalogue, has_begun};
use rotunda_booking::outcome::SlotView;
use rotunda_booking::pricing::{Sale, next_change};
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::catalogue_cache::memory_bytes;
use crate::limits::memory_budget::{Share, allocated};

/// Memory of a slot in a message of the change stream, without its product's id. The stream keeps a buffer as large as
/// its largest message, which is a whole calendar.
const MESSAGE_BYTES: usize = 48;

/// Memory of a day of a product, without its slots.
const PRODUCT_DAY_BYTES: usize = 160;

/// Maximum number of removed slots that are remembered. A reader that missed an older removal gets a full reset.
const MAX_REMOVED_SLOTS: usize = 1_024;

/// A minute in milliseconds.
const MINUTE: i64 = 60 * 1000;

/// A day in milliseconds.
const DAY: i64 = 24 * 60 * 60 * 1000;

/// A slot and its last change.
#[derive(Clone, Debug)]
pub struct SlotState {
    /// The slot.
    pub view: SlotView,
    /// Log index at which the current state was first seen.
    pub changed: u64,
    /// Whether the slot has begun. Only counters sell it then.
    pub begun: bool,
}

/// The slots of one product on one service day.
#[derive(Debug)]
pub struct ProductDay {
    /// In order of start.
    pub slots: Vec<SlotState>,
    /// Log index of the last change, including removals of slots.
    pub changed: u64,
    /// The JSON of the slots for visitors, if it has been rendered.
    rendered: OnceLock<Bytes>,
}

impl ProductDay {
    /// The JSON of the slots for visitors. It is kept for further responses if the memory share `days` has room.
    pub fn written(&self, days: &Arc<Share>, write: impl FnOnce() -> Vec<u8>) -> Bytes {
        if let Some(kept) = self.rendered.get() {
            return kept.clone();
        }
        let day = write();
        match days.reserve(allocated(day.capacity())) {
            Some(reservation) => self.rendered.get_or_init(|| reservation.into_bytes(day)).clone(),
            None => day.into(),
        }
    }
}

/// A slot that was removed from the calendar.
#[derive(Clone, Debug)]
pub struct RemovedSlot {
    /// Log index at which the removal was first seen.
    pub at: u64,
    /// Service day of the slot.
    pub day: ServiceDay,
    /// Product and start of the slot.
    pub slot: SlotRef,
}

/// The slots that a request is about, and to whom they are shown.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Range {
    /// True for the sales channel `counter`, which sells a slot that has begun until admission ends.
    pub at_counter: bool,
    /// The channel whose limits and prices are shown.
    pub channel: Channel,
    /// Position of the product in the catalogue; `None` for all products.
    pub product: Option<usize>,
    /// First service day.
    pub from: ServiceDay,
    /// Last service day, included.
    pub to: ServiceDay,
}

/// A calendar snapshot. See the module.
#[derive(Clone, Debug)]
pub struct CalendarSnapshot {
    /// Serial number of the snapshot. It grows with each new one of the venue.
    pub serial: u64,
    /// All changes after this log index are known.
    pub base: u64,
    /// The catalogue.
    pub catalogue: Arc<VenueCatalogue>,
    /// Log index at which the catalogue was first seen.
    pub catalogue_changed: u64,
    /// The first service day in the snapshot.
    pub first_day: ServiceDay,
    /// Memory of the catalogue.
    catalogue_bytes: usize,
    product_days: BTreeMap<(usize, ServiceDay), Arc<ProductDay>>,
    gone: Vec<RemovedSlot>,
}

impl CalendarSnapshot {
    /// Applies a change set at a log index. Returns the new snapshot, and whether it differs from `before`. `None` if
    /// there is no earlier snapshot and the change set is not complete.
    #[must_use]
    pub fn apply(before: Option<&Self>, index: u64, change_set: ChangeSet) -> Option<(Self, bool)> {
        let Some(venue) = change_set.venue else {
            let mut snapshot = before?.clone();
            let changed = snapshot.replace(index, &change_set.days, change_set.slots, false);
            snapshot.serial += u64::from(changed);
            return Some((snapshot, changed));
        };
        let catalogue_bytes = memory_bytes(&venue.definition);
        let catalogue = Arc::new(venue);
        let Some(before) = before else {
            let mut snapshot = Self {
                serial: 1,
                base: index,
                catalogue,
                catalogue_changed: index,
                catalogue_bytes,
                first_day: change_set.first_day,
                product_days: BTreeMap::new(),
                gone: Vec::new(),
            };
            snapshot.replace(index, &[], change_set.slots, false);
            return Some((snapshot, true));
        };
        let same_products = before.catalogue.revision == catalogue.revision;
        let mut snapshot = before.clone();
        snapshot.first_day = change_set.first_day;
        snapshot.product_days.retain(|(_, day), _| *day >= change_set.first_day);
        snapshot.gone.retain(|gone| gone.day >= change_set.first_day);
        if !same_products {
            snapshot.catalogue_changed = index;
        }
        let positions = |definition: &VenueCatalogue| -> Vec<String> {
            let products = definition.definition.products.iter();
            products.map(|product| product.slug.clone()).collect()
        };
        if positions(&snapshot.catalogue) != positions(&catalogue) {
            // Days are stored by the position of their product, which has changed, so start again. Readers with an
            // older log index get a full reset.
            snapshot.product_days.clear();
            snapshot.gone.clear();
            snapshot.base = index;
        }
        snapshot.catalogue = catalogue;
        snapshot.catalogue_bytes = catalogue_bytes;
        // The change set does not name days that have no slots left, so every known day may be one of them.
        let mut days: Vec<ServiceDay> = snapshot.product_days.keys().map(|(_, day)| *day).collect();
        days.extend(&change_set.days);
        days.sort_unstable();
        days.dedup();
        let changed = snapshot.replace(index, &days, change_set.slots, !same_products) || !same_products;
        snapshot.serial += u64::from(changed);
        Some((snapshot, changed))
    }

    /// Replaces all slots of `days`. Returns true if that changes anything.
    fn replace(&mut self, index: u64, days: &[ServiceDay], slots: Vec<SlotView>, prices_changed: bool) -> bool {
        let position_of: HashMap<String, usize> = self
            .catalogue
            .definition
            .products
            .iter()
            .enumerate()
            .map(|(position, product)| (product.slug.clone(), position))
            .collect();
        let mut new_days: BTreeMap<(usize, ServiceDay), Vec<SlotView>> = BTreeMap::new();
        for day in days {
            for position in 0..position_of.len() {
                if self.product_days.contains_key(&(position, *day)) {
                    new_days.insert((position, *day), Vec::new());
                }
            }
        }
        for slot in slots {
            if let Some(position) = position_of.get(&slot.slot.product) {
                new_days.entry((*position, slot.day)).or_default().push(slot);
            }
        }
        let mut has_changed = false;
        for (key, views) in new_days {
            has_changed |= self.replace_product_day(index, key, views, prices_changed);
        }
        has_changed
    }

    /// Replaces the slots of one product on one day. Returns true if that changes anything.
    fn replace_product_day(
        &mut self,
        index: u64,
        key: (usize, ServiceDay),
        views: Vec<SlotView>,
        prices_changed: bool,
    ) -> bool {
        let before = self.product_days.get(&key).cloned();
        let known: HashMap<&SlotRef, &SlotState> = before
            .iter()
            .flat_map(|product_day| &product_day.slots)
            .map(|slot| (&slot.view.slot, slot))
            .collect();
        let mut changed = prices_changed;
        let mut still_present = 0;
        let slots: Vec<SlotState> = views
            .into_iter()
            .map(|view| {
                let old = known.get(&view.slot);
                still_present += usize::from(old.is_some());
                let same = old.filter(|old| old.view == view && !prices_changed);
                changed |= same.is_none();
                let changed = same.map_or(index, |old| old.changed);
                // The new catalogue may have changed the kind of the product, so `mark_begun` evaluates the slot again.
                let begun = old.is_some_and(|old| old.begun && !prices_changed);
                SlotState { view, changed, begun }
            })
            .collect();
        if still_present < known.len() {
            changed = true;
            let present: std::collections::HashSet<&SlotRef> = slots.iter().map(|slot| &slot.view.slot).collect();
            for slot in known.keys().filter(|slot| !present.contains(*slot)) {
                self.gone.push(RemovedSlot {
                    at: index,
                    day: key.1,
                    slot: (*slot).clone(),
                });
            }
            if self.gone.len() > MAX_REMOVED_SLOTS {
                let surplus = self.gone.len() - MAX_REMOVED_SLOTS;
                for gone in self.gone.drain(..surplus) {
                    self.base = self.base.max(gone.at);
                }
            }
        }
        if !changed {
            return false;
        }
        self.gone
            .retain(|gone| !slots.iter().any(|slot| slot.view.slot == gone.slot));
        let product_day = ProductDay {
            slots,
            changed: index,
            rendered: OnceLock::new(),
        };
        self.product_days.insert(key, Arc::new(product_day));
        true
    }

    /// Memory of the snapshot, including what its change stream buffers for it. Rendered responses are not included.
    #[must_use]
    pub fn bytes(&self) -> usize {
        let products = &self.catalogue.definition.products;
        let id = |position: usize| products.get(position).map_or(0, |product| product.slug.len());
        let product_days = self.product_days.iter().map(|((position, _), product_day)| {
            let slots = product_day.slots.len();
            let id = id(*position);
            let kept = allocated(product_day.slots.capacity() * size_of::<SlotState>()) + slots * allocated(id);
            // Once in the slot, and once in the message.
            let has_limits = product_day.slots.first().is_some_and(|slot| slot.view.limits.is_some());
            let limits = usize::from(has_limits) * 2 * allocated(size_of::<SlotLimits>());
            PRODUCT_DAY_BYTES + kept + slots * (MESSAGE_BYTES + id + limits)
        });
        self.catalogue_bytes + product_days.sum::<usize>() + self.gone.capacity() * size_of::<RemovedSlot>()
    }

    /// Marks slots that have begun since the last snapshot. `None` if there are none. Change sets do not report this,
    /// because for the counter nothing changes.
    #[must_use]
    pub fn mark_begun(&self, index: u64, time: Timestamp) -> Option<Self> {
        let today = i32::try_from(time.0.div_euclid(DAY)).unwrap_or_default();
        // In UTC, an opening may begin up to a day before its service day, and have slots up to two days after it.
        let days = ServiceDay(today.saturating_sub(2))..=ServiceDay(today.saturating_add(1));
        let mut after: Option<Self> = None;
        for (position, product) in self.catalogue.definition.products.iter().enumerate() {
            for (key, product_day) in self
                .product_days
                .range((position, *days.start())..=(position, *days.end()))
            {
                let begins = |slot: &SlotState| !slot.begun && has_begun(product, &slot.view, time);
                if !product_day.slots.iter().any(begins) {
                    continue;
                }
                let slots = product_day.slots.iter().map(|slot| match begins(slot) {
                    true => SlotState {
                        view: slot.view.clone(),
                        changed: index,
                        begun: true,
                    },
                    false => slot.clone(),
                });
                let product_day = ProductDay {
                    slots: slots.collect(),
                    changed: index,
                    rendered: OnceLock::new(),
                };
                let after = after.get_or_insert_with(|| self.clone());
                after.product_days.insert(*key, Arc::new(product_day));
            }
        }
        if let Some(after) = &mut after {
            after.serial += 1;
        }
        after
    }

    /// Marks the slots whose price rules give another result at `time` than at `before`, the time of the previous
    /// message. `None` if there are none. Change sets do not report this, because no row changes when a day ends.
    #[must_use]
    pub fn mark_repriced(&self, index: u64, before: Timestamp, time: Timestamp) -> Option<Self> {
        // Days ahead change at a local midnight, and UTC offsets are whole minutes.
        if before.0.div_euclid(MINUTE) == time.0.div_euclid(MINUTE) {
            return None;
        }
        let mut after: Option<Self> = None;
        let products = self.catalogue.definition.products.iter().enumerate();
        for (position, product) in products.filter(|(_, product)| !product.pricing.rules.is_empty()) {
            let is_repriced = |slot: &SlotState| {
                let change = |at| Sale::of(&slot.view, at).matching(product);
                next_change(before, slot.view.slot.offset_minutes) <= time && change(before) != change(time)
            };
            let days = (position, ServiceDay(i32::MIN))..=(position, ServiceDay(i32::MAX));
            for (key, product_day) in self.product_days.range(days) {
                if !product_day.slots.iter().any(is_repriced) {
                    continue;
                }
                let slots = product_day.slots.iter().map(|slot| SlotState {
                    changed: if is_repriced(slot) { index } else { slot.changed },
                    ..slot.clone()
                });
                let product_day = ProductDay {
                    slots: slots.collect(),
                    changed: index,
                    rendered: OnceLock::new(),
                };
                let after = after.get_or_insert_with(|| self.clone());
                after.product_days.insert(*key, Arc::new(product_day));
            }
        }
        if let Some(after) = &mut after {
            after.serial += 1;
        }
        after
    }

    /// The position of a product in the catalogue.
    #[must_use]
    #[inline]
    pub fn product(&self, slug: &str) -> Option<usize> {
        let products = &self.catalogue.definition.products;
        products.iter().position(|product| product.slug == slug)
    }

    /// The days of a range with the positions of their products, ordered by product and day.
    pub fn product_days(&self, range: &Range) -> impl Iterator<Item = (usize, &Arc<ProductDay>)> {
        let products = match range.product {
            Some(position) => position..position + 1,
            None => 0..self.catalogue.definition.products.len(),
        };
        let (from, to) = (range.from, range.to);
        products.flat_map(move |position| {
            self.product_days
                .range((position, from)..=(position, to))
                .map(|((position, _), product_day)| (*position, product_day))
        })
    }

    /// Log index at which the range last changed.
    #[must_use]
    pub fn changed(&self, range: &Range) -> u64 {
        let product_days = self
            .product_days(range)
            .map(|(_, product_day)| product_day.changed)
            .max();
        product_days.unwrap_or(self.base).max(self.catalogue_changed)
    }

    /// Slots of the range that changed after `index`, with the positions of their products.
    pub fn changes(&self, range: &Range, index: u64) -> impl Iterator<Item = (usize, &SlotState)> {
        self.product_days(range)
            .filter(move |(_, product_day)| product_day.changed > index)
            .flat_map(|(position, product_day)| product_day.slots.iter().map(move |slot| (position, slot)))
            .filter(move |(_, slot)| slot.changed > index)
    }

    /// Slots of the range that were removed after `index`.
    pub fn gone(&self, range: &Range, index: u64) -> impl Iterator<Item = &RemovedSlot> {
        let product = range
            .product
            .and_then(|position| self.catalogue.definition.products.get(position));
        let (from, to) = (range.from, range.to);
        self.gone.iter().filter(move |gone| {
            gone.at > index
                && (from..=to).contains(&gone.day)
                && product.is_none_or(|product| product.slug == gone.slot.product)
        })
    }
}

#[cfg(test)]
pub(crate) mod tests;
