//! Validates a product's tax rate, its price rules, and the floors and ceilings of its units.

use super::fields::{Report, pointer_segment};
use super::opening::{dates, minute_of_day, weekdays};
use super::texts::texts;
use crate::catalogue::bounds::{
    MAX_BOOK_AHEAD_DAYS, MAX_PRICE_RULES, MAX_UNITS, MAX_UNITS_PER_BOOKING, PRICE_RULE_BASIS_POINTS,
};
use crate::catalogue::{
    EVERY_DAY, PriceLimits, PriceRule, PriceRuleDescription, Pricing, ProductDescription, ProductKind, UnitDescription,
};

/// Validates the pricing of the product at `at`, which has `on_sale` days on sale.
pub(super) fn pricing(
    at: &str,
    product: &ProductDescription,
    on_sale: u32,
    language: &str,
    report: &mut Report,
) -> Pricing {
    let tax_at = format!("{at}/tax_basis_points");
    let tax_basis_points = product.tax_basis_points.map(|rate| report.tax_rate(tax_at, rate));
    let rules_at = format!("{at}/price_rules");
    let bound = (MAX_PRICE_RULES, "price rules");
    let rules = report.each(&rules_at, &product.price_rules, bound, |at, one, report| {
        rule(at, one, product, on_sale, language, report)
    });
    let limits = (0..)
        .zip(product.units.iter().take(MAX_UNITS))
        .filter_map(|(index, unit)| limits(&format!("{at}/units/{index}"), unit, report))
        .collect();
    Pricing {
        tax_basis_points,
        rules,
        limits,
    }
}

fn rule(
    at: &str,
    rule: &PriceRuleDescription,
    product: &ProductDescription,
    on_sale: u32,
    language: &str,
    report: &mut Report,
) -> PriceRule {
    match &rule.name {
        Some(name) => report.name(format!("{at}/name"), name),
        None if rule.translations.is_empty() => {}
        None => report.add(
            format!("{at}/name"),
            "is missing, but there are translations; enter a name",
        ),
    }
    let texts = texts(at, None, &rule.translations, language, report);
    let days = rule.days.as_ref();
    let days = days.map_or(EVERY_DAY, |days| weekdays(&format!("{at}/days"), days, report));
    let (from_minute, to_minute) = times(at, rule, product, report);
    let [first_day, last_day] = [("first_day", &rule.first_day), ("last_day", &rule.last_day)]
        .map(|(field, text)| report.date(format!("{at}/{field}"), text.as_ref()?));
    if let Some((first, last)) = first_day.zip(last_day).filter(|(first, last)| first > last) {
        report.add(
            format!("{at}/first_day"),
            format!("{first} is after the last day, {last}; swap them"),
        );
    }
    let (min_days_ahead, max_days_ahead) = days_ahead(at, rule, on_sale, report);
    let min_sold_basis_points = report.optional(
        format!("{at}/min_sold_basis_points"),
        rule.min_sold_basis_points,
        1..=9_999,
    );
    PriceRule {
        name: rule.name.clone(),
        texts,
        days,
        from_minute,
        to_minute,
        first_day,
        last_day,
        min_days_ahead,
        max_days_ahead,
        min_sold_basis_points,
        dates: dates(at, rule.dates.as_deref(), report),
        units: units(at, rule, product, report),
        basis_points: change(at, rule, report),
        prices: prices(at, rule, product, report),
        channels: super::offer::channels(at, rule.channels.as_deref(), report),
        min_quantity: report.optional(
            format!("{at}/min_quantity"),
            rule.min_quantity,
            2..=MAX_UNITS_PER_BOOKING,
        ),
    }
}

/// The rule's change in basis points; 0 if it sets prices.
fn change(at: &str, rule: &PriceRuleDescription, report: &mut Report) -> i32 {
    let at = format!("{at}/basis_points");
    match (rule.basis_points, rule.prices.is_empty()) {
        (None, false) => {}
        (None, true) => report.add(
            at,
            "is missing; a rule needs basis_points, such as -1000 for 10 % less, or prices",
        ),
        (Some(_), false) => report.add(
            at,
            "a rule has either basis_points or prices; remove one, or write two rules",
        ),
        (Some(change), true) if change == 0 || !PRICE_RULE_BASIS_POINTS.contains(&change) => {
            let (min, max) = (PRICE_RULE_BASIS_POINTS.start(), PRICE_RULE_BASIS_POINTS.end());
            let detail =
                format!("{change} is no change of a price; use {min} to {max} except 0, such as -1000 for 10 % less");
            report.add(at, detail);
        }
        (Some(change), true) => return i32::try_from(change).unwrap_or_default(),
    }
    0
}

fn find_unit<'a>(
    at: &str,
    id: &str,
    product: &'a ProductDescription,
    report: &mut Report,
) -> Option<&'a UnitDescription> {
    let found = product.units.iter().take(MAX_UNITS).find(|unit| unit.id == id);
    if found.is_none() {
        report.add(at, format!("this product has no unit {id:?}; name one of its units"));
    }
    found
}

fn units(at: &str, rule: &PriceRuleDescription, product: &ProductDescription, report: &mut Report) -> Vec<String> {
    let (at, Some(units)) = (format!("{at}/units"), &rule.units) else {
        return Vec::new();
    };
    if units.is_empty() {
        report.add(
            &at,
            "is empty; list at least one unit, or remove the field for all units",
        );
    } else if !rule.prices.is_empty() {
        report.add(&at, "has no effect, because prices names its own units; remove it");
    }
    report.at_most(&at, units.len(), MAX_UNITS, "units");
    for (index, id) in units.iter().take(MAX_UNITS).enumerate() {
        find_unit(&format!("{at}/{index}"), id, product, report);
    }
    units.clone()
}

fn prices(
    at: &str,
    rule: &PriceRuleDescription,
    product: &ProductDescription,
    report: &mut Report,
) -> Vec<(String, i64)> {
    report.at_most(format!("{at}/prices"), rule.prices.len(), MAX_UNITS, "prices");
    for (id, &price) in rule.prices.iter().take(MAX_UNITS) {
        let at = format!("{at}/prices/{}", pointer_segment(id));
        let unit = find_unit(&at, id, product, report);
        if let Some(unit) = unit.filter(|_| report.amount(&at, price, 0) && price > 0)
            && !(unit.min_price.unwrap_or(0)..=unit.max_price.unwrap_or(price)).contains(&price)
        {
            report.add(
                at,
                format!("{price} is outside of the unit's min_price and max_price; change one of them"),
            );
        }
    }
    rule.prices.clone().into_iter().collect()
}

/// Returns the rule's times of day, in minutes after midnight.
fn times(at: &str, rule: &PriceRuleDescription, product: &ProductDescription, report: &mut Report) -> (u16, u16) {
    let mut time = |field: &str, text: &Option<String>, default: u16| {
        let (at, Some(text)) = (format!("{at}/{field}"), text) else {
            return Some(default);
        };
        if product.kind == ProductKind::Day.as_str() {
            report.add(at, "a day pass has one price for the whole day; remove the time");
            return None;
        }
        minute_of_day(at, text, field == "to", report)
    };
    let (from, to) = (time("from", &rule.from, 0), time("to", &rule.to, 1_440));
    if from.is_some() && from == to {
        report.add(
            format!("{at}/to"),
            "is the same time as `from`; choose a later one, or remove both for the whole day",
        );
    }
    (from.unwrap_or(0), to.unwrap_or(1_440))
}

fn days_ahead(at: &str, rule: &PriceRuleDescription, on_sale: u32, report: &mut Report) -> (Option<u32>, Option<u32>) {
    let min_at = format!("{at}/min_days_ahead");
    let bounds = 0..=MAX_BOOK_AHEAD_DAYS;
    let min = report.optional(&min_at, rule.min_days_ahead, bounds.clone());
    let max = report.optional(format!("{at}/max_days_ahead"), rule.max_days_ahead, bounds.clone());
    match rule.min_days_ahead.filter(|min| bounds.contains(min)) {
        Some(min) if max.is_some_and(|max| min > max.into()) => {
            report.add(min_at, "exceeds max_days_ahead; swap them");
        }
        Some(min) if min >= on_sale.into() => report.add(
            min_at,
            format!(
                "nobody can book {min} days ahead, because {on_sale} days are on sale, today included; lower it, or \
                 raise book_ahead_days"
            ),
        ),
        _ => {}
    }
    (min, max)
}

fn limits(at: &str, unit: &UnitDescription, report: &mut Report) -> Option<PriceLimits> {
    let price = unit.price;
    let (min_at, max_at) = (format!("{at}/min_price"), format!("{at}/max_price"));
    if let Some(min) = unit.min_price
        && report.amount(&min_at, min, 0)
        && min > price
    {
        report.add(min_at, format!("the floor {min} exceeds the price {price}; lower it"));
    }
    if let Some(max) = unit.max_price
        && report.amount(&max_at, max, 0)
        && max < price
    {
        report.add(
            max_at,
            format!("the ceiling {max} is below the price {price}; raise it"),
        );
    }
    unit.min_price.or(unit.max_price).map(|_| PriceLimits {
        unit: unit.id.clone(),
        min_price: unit.min_price,
        max_price: unit.max_price,
    })
}
