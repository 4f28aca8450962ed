//! Answers the queries for footfall and no-shows. They read the slots and the counts by hour of at most a year, however
//! many tickets were sold.

use std::collections::BTreeMap;

use rotunda_booking::admission::FootfallView;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, MAX_REPORT_DAYS, NoShowRow};
use rotunda_booking::time::{HOUR, ServiceDay, Timestamp};

use crate::admission::Footfall;
use crate::catalogue::{Catalogue, read_catalogue};
use crate::keys::{self, Key};
use crate::passes::footfall_name;
use crate::rows::{ReadRows, RowsError};
use crate::slots::{Slot, SlotId, slots_of};
use crate::values::{read_clock, scan_rows};

/// Limits the range to the maximum length of a report.
fn limit_days(from: ServiceDay, to: ServiceDay) -> (ServiceDay, ServiceDay) {
    (from, to.min(ServiceDay(from.0.saturating_add(MAX_REPORT_DAYS - 1))))
}

pub(crate) fn footfall(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let (from, to) = limit_days(from, to);
    let offsets = offsets(rows, venue, &catalogue, from, to)?;
    let mut views = Vec::new();
    for_each_footfall(rows, venue, from, to, |day, hour, footfall| {
        views.push(FootfallView {
            day,
            hour: Timestamp(hour * HOUR),
            offset_minutes: offsets.get(&day).copied().unwrap_or_default(),
            product: footfall_name(&catalogue.row, footfall.product).to_owned(),
            entered: footfall.entered,
            left: footfall.left,
            visitors: footfall.visitors,
        });
    })?;
    Ok(Some(Answer::Footfall {
        time: read_clock(rows)?.unwrap_or_default(),
        building_capacity: catalogue.definition.building_capacity,
        rows: views,
    }))
}

fn for_each_footfall(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
    mut each: impl FnMut(ServiceDay, i64, crate::admission::ProductFootfall),
) -> Result<(), RowsError> {
    let first = Key::footfall(venue, from, i64::MIN);
    let last = Key::footfall(venue, ServiceDay(to.0.saturating_add(1)), i64::MIN);
    scan_rows::<Footfall>(rows, &first, &last, |key, row| {
        if let (Some(day), Some(hour)) = (keys::day_of(key), keys::last_time(key)) {
            row.0.into_iter().for_each(|footfall| each(day, hour, footfall));
        }
    })
}

/// The UTC offset of the first slot of each day.
fn offsets(
    rows: &dyn ReadRows,
    venue: VenueNo,
    catalogue: &Catalogue,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<BTreeMap<ServiceDay, i16>, RowsError> {
    let mut first: BTreeMap<ServiceDay, (Timestamp, i16)> = BTreeMap::new();
    for_each_slot(rows, venue, catalogue, from, to, |id, slot| {
        let earliest = first.entry(slot.day).or_insert((id.start, slot.offset_minutes));
        *earliest = (*earliest).min((id.start, slot.offset_minutes));
    })?;
    Ok(first.into_iter().map(|(day, (_, offset))| (day, offset)).collect())
}

fn for_each_slot(
    rows: &dyn ReadRows,
    venue: VenueNo,
    catalogue: &Catalogue,
    from: ServiceDay,
    to: ServiceDay,
    mut each: impl FnMut(SlotId, &Slot),
) -> Result<(), RowsError> {
    for position in 0..catalogue.definition.products.len() {
        for (id, slot) in slots_of(rows, venue, catalogue, position, from..=to)? {
            each(id, &slot);
        }
    }
    Ok(())
}

pub(crate) fn no_shows(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let (from, to) = limit_days(from, to);
    let time = read_clock(rows)?.unwrap_or_default();
    let mut days: BTreeMap<(ServiceDay, u16), (u64, u64)> = BTreeMap::new();
    for_each_slot(rows, venue, &catalogue, from, to, |id, slot| {
        if slot.end <= time && slot.confirmed > 0 {
            days.entry((slot.day, id.product)).or_default().0 += u64::from(slot.confirmed);
        }
    })?;
    for_each_footfall(rows, venue, from, to, |day, _, footfall| {
        // A product is left out until one of its slots on that day has ended.
        if let Some(counts) = days.get_mut(&(day, footfall.product)) {
            counts.1 += u64::from(footfall.visitors);
        }
    })?;
    let rows = days.into_iter().map(|((day, product), (sold, admitted))| NoShowRow {
        day,
        product: catalogue.row.name(product).to_owned(),
        sold,
        admitted: admitted.min(sold),
    });
    Ok(Some(Answer::NoShows {
        rows: rows.collect(),
        time,
    }))
}
