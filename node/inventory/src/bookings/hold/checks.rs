//! The checks of the lines that a hold or an exchange requests.
//!
//! Checks come in a fixed order, first those of the request itself, then those that depend on time and sales. Each
//! check covers all lines, so a refusal names every line with the same problem.

use rotunda_booking::command::{Channel, LineRequest, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;
use smallvec::SmallVec;

use super::party::find_unit;
use super::{MAX_LINES, MAX_PERSONS, Problems, ResolvedLine};
use crate::catalogue::Catalogue;
use crate::machine::{CommandError, Transaction};
use crate::mutant::mutant;
use crate::slots::{PoolRows, SlotDemand, SlotId, pools};

/// Limits the number of lines, and with it the cost of the later checks.
#[inline]
pub(super) fn check_size(lines: &[LineRequest]) -> Result<(), Refusal> {
    if lines.is_empty() {
        return Err(Refusal::new(
            RefusalCode::QuantityOutOfRange,
            "a booking has at least one line; name a slot",
        ));
    }
    if lines.len() > MAX_LINES {
        let detail = format!("a booking has at most {MAX_LINES} lines; make several bookings");
        return Err(Refusal::new(RefusalCode::TooLarge, detail));
    }
    Ok(())
}

/// Finds the product and unit of each line.
#[inline]
pub(super) fn resolve<'a>(
    catalogue: &'a Catalogue,
    venue: VenueNo,
    requests: &'a [LineRequest],
    rules: Rules,
    lines: &mut SmallVec<[ResolvedLine<'a>; 2]>,
) -> Result<(), Refusal> {
    let [mut products, mut units]: [Problems; 2] = Default::default();
    for (number, request) in requests.iter().enumerate() {
        let Some(position) = catalogue.product(&request.slot.product) else {
            products.add(number, None, format!("there is no product {}", request.slot.product));
            continue;
        };
        let product = &catalogue.definition.products[position];
        let Some((unit, pax, is_plain)) = find_unit(catalogue, position, request, rules) else {
            units.add(number, None, format!("{} has no unit {}", product.slug, request.unit));
            continue;
        };
        lines.push(ResolvedLine {
            request,
            position,
            product,
            unit: &product.units[unit],
            pax,
            is_plain,
            unit_number: catalogue.unit_numbers[position][unit],
            id: SlotId {
                venue,
                product: catalogue.product_numbers[position],
                start: request.slot.start,
            },
        });
    }
    products.refuse_if_any(
        RefusalCode::UnknownProduct,
        "the venue has no such product; look it up in its products",
    )?;
    units.refuse_if_any(
        RefusalCode::UnknownUnit,
        "the product has no such unit; look it up in the venue's products",
    )
}

/// Finds the slots, and adds up the places of lines for the same slot.
#[inline]
pub(super) fn find_slots<'a>(
    transaction: &mut Transaction<'_>,
    lines: &[ResolvedLine<'a>],
    demands: &mut SmallVec<[SlotDemand<'a>; 2]>,
) -> Result<(), CommandError> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        let slot = transaction.slot(line.id)?;
        // The UTC offset is part of a slot's id: the same instant with another offset names no slot.
        let Some(slot) = slot.filter(|slot| slot.offset_minutes == line.request.slot.offset_minutes) else {
            problems.add(number, None, "there is no slot at this time");
            continue;
        };
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        let pax = if mutant!(FamilyCountsAsOne) { 1 } else { line.pax };
        let places = line.request.quantity.saturating_mul(pax);
        match demands.iter_mut().find(|demand| demand.id == line.id) {
            Some(demand) => demand.places = demand.places.saturating_add(places),
            None => demands.push(SlotDemand {
                id: line.id,
                slot,
                product: line.product,
                places,
            }),
        }
    }
    problems.refuse_if_any(
        RefusalCode::UnknownSlot,
        "there is no such slot; look it up in availability",
    )?;
    Ok(())
}

/// Checks quantities for each line, unit and product, and the number of persons.
#[inline]
pub(super) fn check_quantities(lines: &[ResolvedLine<'_>]) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        if line.request.quantity == 0 {
            problems.add(number, None, "a line is of at least one");
            continue;
        }
        let sum = |same: &dyn Fn(&ResolvedLine<'_>) -> bool| -> u64 {
            let quantities = lines
                .iter()
                .filter(|other| same(other))
                .map(|other| u64::from(other.request.quantity));
            quantities.sum()
        };
        let of_product = sum(&|other| other.position == line.position);
        let of_unit = sum(&|other| other.position == line.position && other.unit_number == line.unit_number);
        let (min, max) = (line.product.min_units_per_booking, line.product.max_units_per_booking);
        if let Some(unit_limit) = line.unit.max_quantity.filter(|max| of_unit > u64::from(*max)) {
            let detail = format!("at most {unit_limit} of {} in a booking", line.unit.slug);
            problems.add(number, Some(unit_limit), detail);
        } else if of_product > u64::from(max) {
            problems.add(
                number,
                Some(max),
                format!("at most {max} of {} in a booking", line.product.slug),
            );
        } else if of_product < u64::from(min) {
            problems.add(
                number,
                Some(min),
                format!("at least {min} of {} in a booking", line.product.slug),
            );
        }
    }
    problems.refuse_if_any(
        RefusalCode::QuantityOutOfRange,
        "too few or too many; see the lines for the bounds",
    )?;
    let persons: u64 = lines
        .iter()
        .map(|line| u64::from(line.request.quantity) * u64::from(line.pax))
        .sum();
    if persons > MAX_PERSONS {
        let detail = format!("a booking is for at most {MAX_PERSONS} persons; make several bookings");
        return Err(Refusal::new(RefusalCode::TooLarge, detail));
    }
    Ok(())
}

/// Checks that accompanied units (such as children) have company in the same slot.
#[inline]
pub(super) fn check_accompanied(lines: &[ResolvedLine<'_>]) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        let companions = &line.unit.accompanied_by;
        let has_company = companions.is_empty()
            || lines
                .iter()
                .any(|other| other.id == line.id && companions.contains(&other.unit.slug));
        if !has_company {
            let detail = format!("{} comes with one of: {}", line.unit.slug, companions.join(", "));
            problems.add(number, None, detail);
        }
    }
    problems.refuse_if_any(
        RefusalCode::NotAccompanied,
        "a unit needs another one beside it in the same slot; add it",
    )
}

/// Checks that lines have the claim that their unit requires, such as a membership.
#[inline]
pub(super) fn check_claims(lines: &[ResolvedLine<'_>]) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        let Some(required) = &line.unit.requires else { continue };
        let claim = line.request.claim.as_deref().and_then(|claim| claim.split_once(':'));
        if claim.is_none_or(|(kind, _)| kind != required) {
            problems.add(number, None, format!("{} requires {required}", line.unit.slug));
        }
    }
    problems.refuse_if_any(
        RefusalCode::ClaimRequired,
        "a unit is for those who can show a claim; send it with the line, or choose another unit",
    )
}

/// Checks that the slots can be sold now: not past, on sale, open, and not called off (a tour that had too few visitors
/// at its cutoff).
#[inline]
pub(super) fn check_sale_open(
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
    channel: Channel,
    now: Timestamp,
) -> Result<(), Refusal> {
    let has_begun = |demand: &SlotDemand<'_>| pools::is_past(demand.product, demand.id, &demand.slot, channel, now);
    let is_not_on_sale = |demand: &SlotDemand<'_>| !pools::is_on_sale(demand.product, now);
    let is_closed = |demand: &SlotDemand<'_>| demand.slot.is_closed();
    let is_called_off = |demand: &SlotDemand<'_>| pools::is_called_off(demand.product, demand.id, &demand.slot, now);
    let refuse = |wrong: &dyn Fn(&SlotDemand<'_>) -> bool, code, of_line: &str, detail: &str| {
        let mut problems = Problems::default();
        for demand in demands.iter().filter(|demand| wrong(demand)) {
            for (number, _) in lines.iter().enumerate().filter(|(_, line)| line.id == demand.id) {
                problems.add(number, None, of_line);
            }
        }
        problems.0.sort_by_key(|problem| problem.line);
        problems.refuse_if_any(code, detail)
    };
    // Nearly every hold passes, so the lists of lines are built only for a refusal.
    if demands.iter().any(has_begun) {
        let detail = "the slot has begun; choose a later one";
        refuse(&has_begun, RefusalCode::SlotInPast, "the slot has begun", detail)?;
    }
    if demands.iter().any(is_not_on_sale) {
        let detail = "the product's sale has not begun; see on_sale of the product";
        refuse(
            &is_not_on_sale,
            RefusalCode::NotOnSale,
            "the sale has not begun",
            detail,
        )?;
    }
    if demands.iter().any(is_closed) {
        let detail = "the slot is closed; choose another one";
        refuse(&is_closed, RefusalCode::SlotClosed, "the slot is closed", detail)?;
    }
    if demands.iter().any(is_called_off) {
        let detail = "too few had booked the tour when it was decided; choose another one";
        refuse(
            &is_called_off,
            RefusalCode::SlotClosed,
            "the tour does not take place",
            detail,
        )?;
    }
    Ok(())
}

/// Checks that every pool has enough free places for the whole request.
#[inline]
pub(super) fn check_pools(
    pools: &mut impl PoolRows,
    building_capacity: u32,
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
) -> Result<(), CommandError> {
    let mut problems = Problems::default();
    for (position, demand) in demands.iter().enumerate() {
        let free = pools::free_places(pools, building_capacity, demands, position)?;
        if free.enough {
            continue;
        }
        for (number, line) in lines.iter().enumerate().filter(|(_, line)| line.id == demand.id) {
            let left = free.left / line.pax.max(1);
            problems.add(number, Some(left), format!("{left} left"));
        }
    }
    problems.0.sort_by_key(|problem| problem.line);
    problems.refuse_if_any(
        RefusalCode::SoldOut,
        "not enough places are left for all lines together; see what is left for each",
    )?;
    Ok(())
}
