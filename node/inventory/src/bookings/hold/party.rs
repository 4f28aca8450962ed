//! The rules about who comes together: the persons on a family ticket, companions (`max_per`), and the size of a group
//! that has a group price. They hold for a request, and for what a cancellation or an exchange leaves.

use rotunda_booking::catalogue::{PriceRule, UnitDefinition};
use rotunda_booking::command::{Channel, LineRequest, Rules};
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::pricing::Basket;
use smallvec::SmallVec;

use super::{Problems, ResolvedLine};
use crate::bookings::rows::{Booking, Line, Marks};
use crate::catalogue::Catalogue;

/// The id and quantity of each unit in one slot.
type Party<'a> = SmallVec<[(&'a str, u32); 4]>;

/// The index of a line's unit in its product, the persons on one ticket, and [`ResolvedLine::is_plain`].
#[inline]
pub(super) fn find_unit(
    catalogue: &Catalogue,
    product: usize,
    request: &LineRequest,
    rules: Rules,
) -> Option<(usize, u32, bool)> {
    let units = &catalogue.definition.products[product].units;
    if let Some(index) = catalogue.unit(product, &request.unit) {
        let UnitDefinition { pax, rules, .. } = &units[index];
        return Some((
            index,
            *pax,
            rules.max_pax.is_none() && rules.suggested_price.is_none() && rules.max_per.is_empty(),
        ));
    }
    let index = catalogue
        .unit(product, request.unit_id())
        .filter(|_| rules >= Rules::V4)?;
    Some((index, request.choice().pax.unwrap_or(units[index].pax), false))
}

/// The requested party in the slot of `line`.
pub(super) fn requested<'a>(lines: &[ResolvedLine<'a>], line: &ResolvedLine<'_>) -> Party<'a> {
    let same = lines.iter().filter(|other| other.id == line.id);
    same.map(|other| (other.unit.slug.as_str(), other.request.quantity))
        .collect()
}

/// The booked party in the slot of `line`.
fn booked<'a>(catalogue: &'a Catalogue, lines: &[Line], line: &Line) -> Party<'a> {
    let same = lines
        .iter()
        .filter(|other| !other.cancelled && (other.product, other.start) == (line.product, line.start));
    same.map(|other| (catalogue.row.name(other.unit), other.quantity))
        .collect()
}

/// Checks `pax` and `max_per`. A manager may split a group, so `max_per` does not bind one.
#[cold]
pub(super) fn check_party(lines: &[ResolvedLine<'_>], by_manager: bool) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        let (least, most) = line.unit.persons().into_inner();
        if !(least..=most).contains(&line.pax) {
            problems.add(
                number,
                None,
                format!("pax of {} is from {least} to {most}", line.unit.slug),
            );
        } else if !by_manager && let Some(allowed) = line.unit.exceeded_allowance(&requested(lines, line)) {
            problems.add(number, Some(allowed), too_many(line.unit, allowed));
        }
    }
    problems.refuse_if_any(
        RefusalCode::QuantityOutOfRange,
        "too few or too many; see the lines for the bounds",
    )
}

fn too_many(unit: &UnitDefinition, allowed: u32) -> String {
    format!(
        "the other tickets in the slot allow at most {allowed} of {} (max_per)",
        unit.slug
    )
}

/// Checks the lines that a cancellation leaves. Staff may leave a group price to a group that has become too small.
pub(crate) fn check_rest(
    catalogue: &Catalogue,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
    by_staff: bool,
) -> Result<(), Refusal> {
    let mut rest = booking.lines.clone();
    for (number, line) in (0..).zip(&mut rest) {
        line.cancelled |= selected(number);
    }
    let mut problems = Problems::default();
    for (number, line) in rest.iter().enumerate().filter(|(_, line)| !line.cancelled) {
        let mut units = catalogue
            .product_of(line.product)
            .into_iter()
            .flat_map(|product| &product.units);
        if let Some(unit) = units.find(|unit| unit.slug == catalogue.row.name(line.unit))
            && let Some(allowed) = unit.exceeded_allowance(&booked(catalogue, &rest, line))
        {
            problems.add(number, Some(allowed), too_many(unit, allowed));
        } else if !by_staff && loses_group_price(catalogue, booking.channel, line, [&booking.lines, &rest]) {
            problems.add(number, None, "too few would be left for this group price");
        }
    }
    let detail = "other tickets depend on these; cancel them too, or exchange the booking for fewer tickets";
    problems.refuse_if_any(RefusalCode::QuantityOutOfRange, detail)
}

/// Whether a line has a group price, and its group falls below a minimum when the first lines become the second.
pub(crate) fn loses_group_price(catalogue: &Catalogue, channel: Channel, line: &Line, change: [&[Line]; 2]) -> bool {
    if !line.marks.has(Marks::GROUP_PRICE) {
        return false;
    }
    let parties = change.map(|lines| booked(catalogue, lines, line));
    let [before, after] = parties.each_ref().map(|units| Basket { channel, units });
    let is_lost =
        |rule: &PriceRule| rule.concerns(catalogue.row.name(line.unit)) && before.meets(rule) && !after.meets(rule);
    catalogue
        .product_of(line.product)
        .is_some_and(|product| product.pricing.rules.iter().any(is_lost))
}
