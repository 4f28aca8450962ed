//! Free places across all pools that a visit uses: the slot's own places, the building during every five minutes of the
//! visit (a *bucket*), and a guide. Queries and the checks of a hold use this module; `Transaction::move_places`
//! changes the pools.

use rotunda_booking::catalogue::{ProductDefinition, ProductKind};
use rotunda_booking::command::Channel;
use rotunda_booking::ids::SlotRef;
use rotunda_booking::outcome::{SlotStatus, SlotView};
use rotunda_booking::time::Timestamp;

use super::rows::hours::{BUCKETS_PER_HOUR, BuildingHour, BuildingHourId, GuideHour, GuideHourId, Span};
use super::rows::{Slot, SlotId};
use crate::limits;
use crate::rows::RowsError;

/// Returns the places taken in the building and the tours in progress: from the caches when a log entry is applied, and
/// from a snapshot of the rows when a query is answered.
pub(crate) trait PoolRows {
    /// The places taken in the building during one hour.
    fn building(&mut self, id: BuildingHourId) -> Result<BuildingHour, RowsError>;
    /// A product's tours in progress during one hour.
    fn guides(&mut self, id: GuideHourId) -> Result<GuideHour, RowsError>;
}

/// Places requested in one slot, over all lines of a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SlotDemand<'a> {
    pub(crate) id: SlotId,
    pub(crate) slot: Slot,
    pub(crate) product: &'a ProductDefinition,
    pub(crate) places: u32,
}

impl SlotDemand<'_> {
    fn span(&self) -> Span {
        self.slot.span(self.id.start)
    }

    /// Whether granting the request needs a guide that the slot does not have yet.
    fn starts_tour(&self) -> bool {
        self.slot.used() == 0 && self.places > 0
    }
}

/// The free places for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FreePlaces {
    /// Places that a booking of only this slot could get.
    pub(crate) left: u32,
    /// Whether the pools have enough places for this slot together with all other slots of the request.
    pub(crate) enough: bool,
}

/// Computes the free places for `demands[position]`, given that all `demands` are granted together or not at all.
pub(crate) fn free_places(
    pools: &mut impl PoolRows,
    building_capacity: u32,
    demands: &[SlotDemand<'_>],
    position: usize,
) -> Result<FreePlaces, RowsError> {
    let demand = &demands[position];
    let mut left = demand.slot.left();
    let mut enough = demand.places <= left;
    let venue = demand.id.venue;
    for (hour, buckets) in demand.span().hours() {
        let row = pools.building(BuildingHourId { venue, hour })?;
        if demands.len() == 1 {
            // Fast path for nearly all requests: the fullest bucket decides.
            let free = building_capacity.saturating_sub(row.peak(buckets));
            left = left.min(free);
            enough &= demand.places <= free;
            continue;
        }
        for bucket in buckets {
            let free = building_capacity.saturating_sub(row.used(bucket));
            left = left.min(free);
            let absolute = hour * BUCKETS_PER_HOUR as i64 + bucket as i64;
            let covering = demands.iter().filter(|other| other.span().covers(absolute));
            let needed: u64 = covering.map(|other| u64::from(other.places)).sum();
            enough &= needed <= u64::from(free);
        }
    }
    if let Some(guides) = demand.product.guides
        && demand.slot.used() == 0
    {
        for (hour, buckets) in demand.span().hours() {
            let row = pools.guides(GuideHourId {
                venue,
                product: demand.id.product,
                hour,
            })?;
            for bucket in buckets {
                let absolute = hour * BUCKETS_PER_HOUR as i64 + bucket as i64;
                let starting = demands.iter().filter(|other| {
                    other.id.product == demand.id.product && other.starts_tour() && other.span().covers(absolute)
                });
                let needed = u64::from(row.0[bucket]) + starting.count() as u64;
                enough &= !demand.starts_tour() || needed <= u64::from(guides);
                if row.0[bucket] >= guides {
                    left = 0;
                }
            }
        }
    }
    Ok(FreePlaces { left, enough })
}

/// Whether `channel` may no longer sell the slot: it has begun, or, for the counter and for day passes, its time for
/// entry has ended. No channel sells after the gates have closed.
pub(crate) fn is_past(product: &ProductDefinition, id: SlotId, slot: &Slot, channel: Channel, now: Timestamp) -> bool {
    let sold_until_end = channel == Channel::Counter || product.kind == ProductKind::Day;
    let usual = if sold_until_end { slot.end } else { id.start };
    now >= product.schedule.entry_closes(id.start).unwrap_or(usual)
}

/// Whether sales of the product have begun.
pub(crate) fn is_on_sale(product: &ProductDefinition, now: Timestamp) -> bool {
    product.on_sale.is_none_or(|on_sale| now >= on_sale)
}

/// The cutoff, at which it is decided whether a tour takes place; `None` if it has no minimum size.
pub(crate) fn cutoff_time(product: &ProductDefinition, id: SlotId) -> Option<Timestamp> {
    product.min_to_run?;
    Some(id.start.plus_minutes(-i64::from(product.cutoff_minutes)))
}

/// Whether the cutoff has passed and the tour has too few visitors.
pub(crate) fn is_called_off(product: &ProductDefinition, id: SlotId, slot: &Slot, now: Timestamp) -> bool {
    cutoff_time(product, id).is_some_and(|cutoff| now >= cutoff)
        && product.min_to_run.is_some_and(|needed| slot.confirmed < needed)
}

/// The public view of a slot at `now`.
pub(crate) fn slot_view(
    pools: &mut impl PoolRows,
    building_capacity: u32,
    product: &ProductDefinition,
    (id, slot): (SlotId, Slot),
    now: Timestamp,
) -> Result<SlotView, RowsError> {
    let demand = SlotDemand {
        id,
        slot,
        product,
        places: 0,
    };
    let capacity = slot.capacity();
    let closed = slot.is_closed()
        || is_past(product, id, &slot, Channel::Counter, now)
        || is_called_off(product, id, &slot, now);
    let vacancies = if closed {
        0
    } else {
        free_places(pools, building_capacity, &[demand], 0)?.left
    };
    let status = if closed {
        SlotStatus::Closed
    } else if !is_on_sale(product, now) {
        SlotStatus::NotOnSale
    } else {
        SlotStatus::of_places(vacancies, capacity)
    };
    let has_limits = product.offer.limits_slots();
    Ok(SlotView {
        limits: has_limits.then(|| Box::new(limits::of_slot(product, id.start, &slot, now))),
        slot: SlotRef {
            product: product.slug.clone(),
            start: id.start,
            offset_minutes: slot.offset_minutes,
        },
        end: slot.end,
        day: slot.day,
        status,
        capacity,
        held: slot.held,
        confirmed: slot.confirmed,
        vacancies,
    })
}
