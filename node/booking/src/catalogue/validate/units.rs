//! Validates the units (ticket types) of a product.

use super::fields::{Report, pointer_segment};
use super::offer::channels;
use super::texts::texts;
use crate::catalogue::bounds::{MAX_AGE, MAX_PAX, MAX_PRICE, MAX_UNITS, MAX_UNITS_PER_BOOKING};
use crate::catalogue::{UnitDefinition, UnitDescription, UnitRules};

/// Unit types in the resellers' standard (OCTO).
const UNIT_KINDS: [&str; 9] = [
    "ADULT", "YOUTH", "CHILD", "INFANT", "FAMILY", "SENIOR", "STUDENT", "MILITARY", "OTHER",
];

/// Validates a unit. `all` are the units of its product, which `accompanied_by` may name.
pub(super) fn unit(
    at: &str,
    unit: &UnitDescription,
    all: &[UnitDescription],
    language: &str,
    report: &mut Report,
) -> UnitDefinition {
    if let Some(name) = &unit.name {
        report.name(format!("{at}/name"), name);
    }
    let texts = texts(at, unit.description.as_deref(), &unit.translations, language, report);
    if !UNIT_KINDS.contains(&unit.kind.as_str()) {
        report.add(
            format!("{at}/type"),
            format!(
                "there is no type of unit {:?}; use one of {}",
                unit.kind,
                UNIT_KINDS.join(", ")
            ),
        );
    }
    if !(0..=MAX_PRICE).contains(&unit.price) {
        let detail = if unit.price < 0 {
            format!("a price of {} is negative; use 0 or more minor units", unit.price)
        } else {
            format!(
                "a price of {} is too high; use at most {MAX_PRICE} minor units",
                unit.price
            )
        };
        report.add(format!("{at}/price"), detail);
    }
    let pax = report.number(format!("{at}/pax"), unit.pax.unwrap_or(1), 1..=MAX_PAX);
    let min_age = report.optional(format!("{at}/min_age"), unit.min_age, 0..=MAX_AGE);
    let max_age = report.optional(format!("{at}/max_age"), unit.max_age, 0..=MAX_AGE);
    if let Some((min, max)) = min_age.zip(max_age).filter(|(min, max)| min > max) {
        report.add(
            format!("{at}/min_age"),
            format!("the minimum age {min} exceeds the maximum age {max}; swap them"),
        );
    }
    for (index, other) in unit.accompanied_by.iter().enumerate() {
        let at = format!("{at}/accompanied_by/{index}");
        if *other == unit.id {
            report.add(at, format!("{other:?} cannot accompany itself; name another unit"));
        } else if !all.iter().any(|unit| unit.id == *other) {
            report.add(at, format!("this product has no unit {other:?}; name one of its units"));
        } else if unit.accompanied_by[..index].contains(other) {
            report.add(at, format!("lists {other:?} twice; remove one"));
        }
    }
    if let Some(requires) = &unit.requires {
        report.name(format!("{at}/requires"), requires);
    }
    UnitDefinition {
        slug: unit.id.clone(),
        name: unit.name.clone(),
        texts,
        kind: unit.kind.clone(),
        price: unit.price,
        pax,
        min_age,
        max_age,
        accompanied_by: unit.accompanied_by.clone(),
        max_quantity: report.optional(
            format!("{at}/max_quantity"),
            unit.max_quantity,
            1..=MAX_UNITS_PER_BOOKING,
        ),
        requires: unit.requires.clone(),
        id_required: unit.id_required.unwrap_or(false),
        rules: rules(at, unit, pax, all, report),
    }
}

fn rules(at: &str, unit: &UnitDescription, pax: u32, all: &[UnitDescription], report: &mut Report) -> UnitRules {
    let mut max_per = Vec::new();
    report.at_most(format!("{at}/max_per"), unit.max_per.len(), MAX_UNITS, "units");
    for (other, ratio) in unit.max_per.iter().take(MAX_UNITS) {
        let at = format!("{at}/max_per/{}", pointer_segment(other));
        if *other == unit.id || all.iter().all(|unit| unit.id != *other) {
            report.add(
                &at,
                format!("this product has no other unit {other:?}; name one of its other units"),
            );
        }
        max_per.extend(report.checked(at, ratio.stored()).map(|ratio| (other.clone(), ratio)));
    }
    if let Some(price) = unit.suggested_price {
        report.amount(format!("{at}/suggested_price"), price, unit.price.max(0));
    }
    UnitRules {
        channels: channels(at, unit.channels.as_deref(), report),
        max_pax: report.optional(format!("{at}/max_pax"), unit.max_pax, pax.into()..=MAX_PAX),
        max_per,
        suggested_price: unit.suggested_price,
    }
}
