//! Reads slots with their free places.

use std::collections::BTreeMap;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, MAX_AVAILABILITY_DAYS};
use rotunda_booking::time::{DAY, HOUR, ServiceDay, Timestamp};

use super::pools::{self, PoolRows};
use super::rows::hours::{BuildingHour, BuildingHourId, GuideHour, GuideHourId};
use super::rows::{Slot, SlotId};
use crate::catalogue::{Catalogue, read_catalogue};
use crate::keys::{self, Key};
use crate::rows::{ReadRows, RowsError};
use crate::values::{read_clock, scan_rows};

pub(crate) fn availability(
    rows: &dyn ReadRows,
    venue: VenueNo,
    product: Option<&str>,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    if product.is_some_and(|slug| catalogue.product(slug).is_none()) {
        return Ok(None);
    }
    let time = read_clock(rows)?.unwrap_or_default();
    let to = to.min(ServiceDay(from.0.saturating_add(MAX_AVAILABILITY_DAYS - 1)));
    let mut slots = Vec::new();
    for (position, definition) in catalogue.definition.products.iter().enumerate() {
        if product.is_none_or(|slug| slug == definition.slug) {
            slots.push((position, slots_of(rows, venue, &catalogue, position, from..=to)?));
        }
    }
    let mut hours = LoadedHours::around(rows, venue, slots.iter().flat_map(|(_, slots)| slots))?;
    let building = catalogue.definition.building_capacity;
    let mut views = Vec::with_capacity(slots.iter().map(|(_, slots)| slots.len()).sum());
    for (position, slots) in slots {
        let definition = &catalogue.definition.products[position];
        for slot in slots {
            views.push(pools::slot_view(&mut hours, building, definition, slot, time)?);
        }
    }
    Ok(Some(Answer::Availability { time, slots: views }))
}

/// For each product in catalogue order, the last service day that has slots, or the day in `at_least` if that is later.
///
/// # Errors
/// If the store fails or a row is damaged.
pub fn last_days_on_sale(
    rows: &dyn ReadRows,
    venue: VenueNo,
    at_least: &[ServiceDay],
) -> Result<Vec<ServiceDay>, RowsError> {
    let mut last = at_least.to_vec();
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(last);
    };
    for (last, product) in last.iter_mut().zip(catalogue.product_numbers) {
        let id = |start| SlotId { venue, product, start };
        // Later service days begin at the earliest at this time, because no local time is a day or more ahead of UTC.
        let (from, to) = (id(Timestamp(i64::from(last.0) * DAY)), id(Timestamp(i64::MAX)));
        scan_rows::<Slot>(rows, &Key::slot(from), &Key::slot(to), |_, slot| {
            *last = slot.day.max(*last)
        })?;
    }
    Ok(last)
}

/// The slots of a product on these service days. In UTC, slots of a service day may begin as early as the day before
/// that date, and as late as two days after it.
pub(crate) fn slots_of(
    rows: &dyn ReadRows,
    venue: VenueNo,
    catalogue: &Catalogue,
    position: usize,
    days: std::ops::RangeInclusive<ServiceDay>,
) -> Result<Vec<(SlotId, Slot)>, RowsError> {
    let product = catalogue.product_numbers[position];
    let start_of = |day: i64| Timestamp(day * DAY);
    let from = SlotId {
        venue,
        product,
        start: start_of(i64::from(days.start().0) - 1),
    };
    let to = SlotId {
        venue,
        product,
        start: start_of(i64::from(days.end().0) + 3),
    };
    let mut slots = Vec::new();
    scan_rows::<Slot>(rows, &Key::slot(from), &Key::slot(to), |key, slot| {
        if let Some(start) = keys::last_time(key)
            && days.contains(&slot.day)
        {
            slots.push((
                SlotId {
                    venue,
                    product,
                    start: Timestamp(start),
                },
                slot,
            ));
        }
    })?;
    Ok(slots)
}

/// The occupancy of the building and the use of guides, read with one scan for the building and one for each product.
/// Single reads for each slot and hour would cost more than reading the slots.
pub(crate) struct LoadedHours {
    building: BTreeMap<BuildingHourId, BuildingHour>,
    guides: BTreeMap<GuideHourId, GuideHour>,
}

impl LoadedHours {
    /// Reads the hours that these slots occupy.
    pub(crate) fn around<'a>(
        rows: &dyn ReadRows,
        venue: VenueNo,
        slots: impl Iterator<Item = &'a (SlotId, Slot)>,
    ) -> Result<Self, RowsError> {
        let mut read = Self {
            building: BTreeMap::new(),
            guides: BTreeMap::new(),
        };
        // The first and last hour of each product, because guides are counted by product.
        let mut ranges: BTreeMap<u16, (i64, i64)> = BTreeMap::new();
        for (id, slot) in slots {
            let (first, last) = (id.start.0.div_euclid(HOUR), slot.occupies_until.0.div_euclid(HOUR) + 1);
            let range = ranges.entry(id.product).or_insert((first, last));
            *range = (range.0.min(first), range.1.max(last));
        }
        let Some(first) = ranges.values().map(|range| range.0).min() else {
            return Ok(read);
        };
        let last = ranges.values().map(|range| range.1).max().unwrap_or(first);
        let (from, to) = (
            BuildingHourId { venue, hour: first },
            BuildingHourId { venue, hour: last },
        );
        scan_rows::<BuildingHour>(rows, &Key::building(from), &Key::building(to), |key, row| {
            read.building
                .extend(keys::last_time(key).map(|hour| (BuildingHourId { venue, hour }, row)));
        })?;
        for (product, (first, last)) in ranges {
            let id = |hour| GuideHourId { venue, product, hour };
            scan_rows::<GuideHour>(rows, &Key::guides(id(first)), &Key::guides(id(last)), |key, row| {
                read.guides.extend(keys::last_time(key).map(|hour| (id(hour), row)));
            })?;
        }
        Ok(read)
    }
}

impl PoolRows for LoadedHours {
    fn building(&mut self, id: BuildingHourId) -> Result<BuildingHour, RowsError> {
        Ok(self.building.get(&id).copied().unwrap_or_default())
    }

    fn guides(&mut self, id: GuideHourId) -> Result<GuideHour, RowsError> {
        Ok(self.guides.get(&id).copied().unwrap_or_default())
    }
}
