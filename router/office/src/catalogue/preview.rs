//! What an edit of the catalogue does to those who have booked. The router plans the booked days with the new
//! definition, as the shard's leader will, and asks the shard who has booked the slots that differ.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use rotunda_booking::calendar::Planner;
use rotunda_booking::catalogue::bounds::MAX_BOOK_AHEAD_DAYS;
use rotunda_booking::catalogue::{BundleDefinition, VenueDefinition};
use rotunda_booking::command::SlotSpec;
use rotunda_booking::staff::StaffSlot;
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::Call;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::views::Money;
use serde::Serialize;
use utoipa::ToSchema;

use super::changes::FieldChange;
use crate::calendar::booked::{Booked, BookedSums};
use crate::staff_queries;

/// Largest number of slots in `over_capacity`.
const MAX_LISTED_SLOTS: usize = 100;

/// What an edit changes, and for whom. Only slots that are not over count.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = CataloguePreview)]
pub(crate) struct Preview {
    /// The changed fields.
    pub(super) changes: Vec<FieldChange>,
    /// Who has booked the slots that the catalogue no longer has after the edit. Their bookings stay, and their holds
    /// can no longer be confirmed.
    dropped: Booked,
    /// The first 100 slots with more places taken than their new capacity. They stop selling; nobody loses a place.
    over_capacity: Vec<OverCapacity>,
    /// Number of all such slots.
    over_capacity_count: usize,
    /// The units whose price changes.
    old_prices: Vec<OldPrice>,
    /// The bundles that contain one of these units. They keep their own price.
    bundles: Vec<UnchangedBundle>,
}

/// A slot with more places taken than its new capacity.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OverCapacity {
    /// Slot id.
    slot: String,
    /// Product id.
    product: String,
    /// Service day.
    #[schema(format = Date)]
    day: String,
    /// When the slot begins.
    #[schema(format = DateTime)]
    starts_at: String,
    /// The new capacity.
    capacity: u32,
    /// Places in holds.
    held: u32,
    /// Places sold.
    confirmed: u32,
    /// `held` plus `confirmed` minus `capacity`.
    over: u32,
}

/// A unit whose price changes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OldPrice {
    /// Product id.
    product: String,
    /// Unit id.
    unit: String,
    /// The price before the edit.
    before: Money<'static>,
    /// The price after the edit.
    after: Money<'static>,
    /// Quantity sold for visits that are not over. These keep what they paid.
    quantity: u64,
    /// False if older bookings were not examined: `quantity` is then a lower bound.
    complete: bool,
}

/// A bundle that keeps its price.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct UnchangedBundle {
    /// Bundle id.
    id: String,
    /// Display name.
    name: String,
}

pub(super) async fn preview(
    call: &Call,
    venue: &VenueInfo,
    (before, after): (&VenueDefinition, &VenueDefinition),
    changes: Vec<FieldChange>,
) -> Result<Preview, Problem> {
    let slots = booked_slots(call, venue, before, after).await?;
    let (dropped, over_capacity) = replan(after, &slots)?;
    let dropped = BookedSums::of(call, venue, &dropped, false).await?;
    let mut old_prices = repriced(before, after);
    let is_repriced = |slot: &&StaffSlot| old_prices.iter().any(|old| old.product == slot.view.slot.product);
    let sold = BookedSums::of(call, venue, &slots.iter().filter(is_repriced).collect::<Vec<_>>(), true).await?;
    for old in &mut old_prices {
        let mut units = sold.sums.units.iter();
        let found = units.find(|((product, unit), _)| (product, unit) == (&old.product, &old.unit));
        old.quantity = found.map_or(0, |(_, quantity)| *quantity);
        old.complete = sold.is_complete;
    }
    let bundles = after.checkout.bundles.iter();
    let bundles = bundles.filter(|bundle| old_prices.iter().any(|old| contains(bundle, &after.slug, old)));
    let bundles = bundles.map(|bundle| UnchangedBundle {
        id: bundle.slug.clone(),
        name: bundle.name.clone(),
    });
    Ok(Preview {
        changes,
        dropped: dropped.json(&before.currency),
        over_capacity_count: over_capacity.len(),
        over_capacity: over_capacity.into_iter().take(MAX_LISTED_SLOTS).collect(),
        bundles: bundles.collect(),
        old_prices,
    })
}

/// The booked slots that are not over. Empty if the edit cannot affect them.
async fn booked_slots(
    call: &Call,
    venue: &VenueInfo,
    before: &VenueDefinition,
    after: &VenueDefinition,
) -> Result<Vec<StaffSlot>, Problem> {
    let [old, new] = [before, after].map(|venue| {
        let days = (&venue.special_days, &venue.closed, &venue.closed_dates);
        (&venue.opening, days, &venue.products)
    });
    if old == new {
        return Ok(Vec::new());
    }
    let now = call.state.backend.now();
    let today = VenueClock::of(before).and_then(|clock| clock.service_day(now));
    let today = today.ok_or_else(|| unknown_zone(&venue.slug))?;
    let days = (today, today.plus_days(MAX_BOOK_AHEAD_DAYS as i32));
    let (mut slots, _) = staff_queries::slots(call, venue, days, true).await?;
    slots.retain(|slot| slot.view.end > now);
    Ok(slots)
}

/// The slots that the edit drops, and those that it leaves with too many places taken.
fn replan<'a>(
    after: &VenueDefinition,
    slots: &'a [StaffSlot],
) -> Result<(Vec<&'a StaffSlot>, Vec<OverCapacity>), Problem> {
    // The plans are not proposed, so their revision does not matter.
    let planner = Planner::new(Box::new(after.clone()), 0).map_err(|_| unknown_zone(&after.slug))?;
    let mut plans: BTreeMap<(usize, ServiceDay), Vec<SlotSpec>> = BTreeMap::new();
    let (mut dropped, mut over_capacity) = (Vec::new(), Vec::new());
    for slot in slots {
        let view = &slot.view;
        let position = after.products.iter().position(|known| known.slug == view.slot.product);
        let specs: &[SlotSpec] = match position.map(|position| plans.entry((position, view.day))) {
            None => &[],
            Some(Entry::Occupied(plan)) => plan.into_mut(),
            Some(Entry::Vacant(entry)) => {
                let plan = planner.plan(entry.key().0, view.day);
                entry.insert(plan.map_err(|_| unknown_zone(&after.slug))?.slots)
            }
        };
        let taken = view.held.saturating_add(view.confirmed);
        match specs.iter().find(|spec| spec.start == view.slot.start) {
            None if !slot.dropped => dropped.push(slot),
            Some(spec) if !slot.has_own_capacity && spec.capacity < slot.planned.min(taken) => {
                over_capacity.push(OverCapacity {
                    slot: view.slot.to_text(),
                    product: view.slot.product.clone(),
                    day: view.day.to_string(),
                    starts_at: view.slot.start.to_rfc3339(view.slot.offset_minutes),
                    capacity: spec.capacity,
                    held: view.held,
                    confirmed: view.confirmed,
                    over: taken - spec.capacity,
                });
            }
            _ => {}
        }
    }
    Ok((dropped, over_capacity))
}

/// The units whose price changes, without their quantities.
fn repriced(before: &VenueDefinition, after: &VenueDefinition) -> Vec<OldPrice> {
    let mut repriced = Vec::new();
    for product in &after.products {
        let same = before.products.iter().filter(|known| known.slug == product.slug);
        for old in same.flat_map(|known| &known.units) {
            let mut units = product.units.iter();
            if let Some(new) = units.find(|unit| unit.slug == old.slug && unit.price != old.price) {
                repriced.push(OldPrice {
                    product: product.slug.clone(),
                    unit: new.slug.clone(),
                    before: Money::owned(old.price, &before.currency),
                    after: Money::owned(new.price, &after.currency),
                    quantity: 0,
                    complete: true,
                });
            }
        }
    }
    repriced
}

fn contains(bundle: &BundleDefinition, venue: &str, old: &OldPrice) -> bool {
    let mut legs = bundle.legs.iter();
    let leg = legs.position(|(at, product)| at == venue && *product == old.product);
    leg.is_some_and(|leg| bundle.units.iter().any(|unit| unit.units.get(leg) == Some(&old.unit)))
}
