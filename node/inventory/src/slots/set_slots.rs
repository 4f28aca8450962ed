//! Set slots: replaces one product's slots on one service day with those of the plan. Slots with held or sold places
//! are kept: if the plan contains such a slot, the slot gets the plan's capacity; otherwise it is marked as dropped,
//! which closes it to further sales.

use rotunda_booking::catalogue::Offer;
use rotunda_booking::command::{SlotPlan, SlotSpec};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::time::{DAY, Timestamp};

use super::rows::{PlanRow, Slot, SlotId};
use crate::machine::{CommandError, Transaction};
use crate::{limits, outbox};

/// Maximum number of slots in a plan: more than one every five minutes on a day of 25 hours.
const MAX_SLOTS_A_DAY: usize = 512;

/// In UTC, a venue opens for a service day at the earliest one day before that date and at the latest one day after it,
/// and the slots begin up to a day after the opening. The search for the slots of a service day therefore starts
/// `DAYS_BEFORE` days before the date and ends `DAYS_AFTER` days after it, exclusive.
const DAYS_BEFORE: i64 = 1;
const DAYS_AFTER: i64 = 3;

/// Maximum duration of a visit. A longer one must be a mistake, and would change an unlimited number of rows.
const LONGEST_VISIT: i64 = 2 * DAY;

pub(crate) fn set_slots(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    plan: &SlotPlan,
) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let position = catalogue
        .product(&plan.product)
        .ok_or_else(|| Refusal::new(RefusalCode::UnknownProduct, "the venue has no such product; plan anew"))?;
    let revision = catalogue.row.revision;
    if plan.revision != revision {
        let detail = "the plan was made from another catalogue; read the catalogue and plan anew";
        return Err(Refusal::new(RefusalCode::StalePlan, detail).into());
    }
    let first = i64::from(plan.day.0)
        .saturating_mul(DAY)
        .saturating_sub(DAYS_BEFORE * DAY);
    let range = first..first.saturating_add((DAYS_BEFORE + DAYS_AFTER) * DAY);
    check_plan(plan, &range)?;
    let product = catalogue.product_numbers[position];
    let id_at = |start| SlotId { venue, product, start };

    let before = transaction.plan(venue, product)?;
    // Slots of a newly planned day need no events: watchers (see `live`) notice that the plan row has advanced.
    let planned_before = before.is_some_and(|row| row.revision == revision && plan.day <= row.through);
    let (mut added, mut removed, mut kept) = (0, 0, 0);
    for spec in &plan.slots {
        let id = id_at(spec.start);
        let before = transaction.slot(id)?;
        added += u32::from(before.is_none());
        let after = planned(before, spec, plan, &catalogue.definition.products[position].offer);
        if before != Some(after) {
            transaction.set_slot(id, Some(after))?;
            if before.is_some() || planned_before {
                outbox::emit_slot_event(transaction, id);
            }
        }
    }
    let (from, to) = (id_at(Timestamp(range.start)), id_at(Timestamp(range.end)));
    for (id, slot) in transaction.slots_between(from, to)? {
        let in_plan = plan.slots.binary_search_by_key(&id.start, |spec| spec.start).is_ok();
        if in_plan || slot.day != plan.day {
            continue;
        }
        if slot.used() == 0 {
            transaction.set_slot(id, None)?;
            outbox::emit_slot_event(transaction, id);
            removed += 1;
        } else {
            kept += 1;
            if !slot.dropped {
                transaction.set_slot(id, Some(Slot { dropped: true, ..slot }))?;
                outbox::emit_slot_event(transaction, id);
            }
        }
    }
    let through = match transaction.plan(venue, product)? {
        Some(row) if row.revision == revision => row.through.max(plan.day),
        _ => plan.day,
    };
    transaction.set_plan(venue, product, PlanRow { revision, through })?;
    Ok(Outcome::SlotsSet { added, removed, kept })
}

/// The slot according to the plan, as far as its sales permit.
fn planned(before: Option<Slot>, spec: &SlotSpec, plan: &SlotPlan, offer: &Offer) -> Slot {
    let fresh = Slot {
        end: spec.end,
        occupies_until: spec.occupies_until,
        day: plan.day,
        offset_minutes: spec.offset_minutes,
        planned: spec.capacity,
        release_shifts: limits::release_shifts(offer, plan, spec.offset_minutes),
        by_channel: Default::default(),
        operator_capacity: None,
        closed: false,
        dropped: false,
        lowered: false,
        held: 0,
        confirmed: 0,
    };
    match before {
        None => fresh,
        // Settings that staff made by hand survive a new plan.
        Some(before) if before.used() == 0 => Slot {
            operator_capacity: before.operator_capacity,
            closed: before.closed,
            ..fresh
        },
        // A slot with sales keeps its id, its service day and the time that visits occupy.
        Some(before) => {
            let mut slot = Slot {
                end: spec.end,
                planned: spec.capacity,
                release_shifts: limits::release_shifts(offer, plan, before.offset_minutes),
                dropped: false,
                ..before
            };
            slot.update_lowered();
            slot
        }
    }
}

/// Refuses plans that no correct planner produces.
fn check_plan(plan: &SlotPlan, range: &std::ops::Range<i64>) -> Result<(), Refusal> {
    let conflict = |detail: &str| Refusal::new(RefusalCode::CatalogueConflict, detail);
    if plan.slots.len() > MAX_SLOTS_A_DAY {
        return Err(conflict("more slots than a day can have"));
    }
    if !plan.slots.is_sorted_by(|a, b| a.start < b.start) {
        return Err(conflict("the slots of a plan are in order of start, each start once"));
    }
    for slot in &plan.slots {
        if !range.contains(&slot.start.0) {
            return Err(conflict("a slot of the plan lies outside its service day"));
        }
        let is_valid_end = |until: Timestamp| (0..=LONGEST_VISIT).contains(&until.0.saturating_sub(slot.start.0));
        if !is_valid_end(slot.end) || !is_valid_end(slot.occupies_until) {
            return Err(conflict(
                "a slot of the plan ends before it begins, or lasts longer than two days",
            ));
        }
    }
    Ok(())
}
