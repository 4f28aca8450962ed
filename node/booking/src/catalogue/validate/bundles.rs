//! Validates bundles: offers that cover several products ("legs").

use std::collections::{BTreeMap, BTreeSet};

use super::fields::{Report, pointer_segment};
use super::{currency, texts};
use crate::catalogue::bounds::{MAX_BOOK_AHEAD_DAYS, MAX_LEGS, MAX_PRICE, MAX_UNITS};
use crate::catalogue::{
    BundleDefinition, BundleDescription, BundleUnitDefinition, BundleUnitDescription, LegDescription,
    ProductDescription, VenueDescription,
};
use crate::money;

/// Validates a bundle. `language` is the network's; empty if it has none.
pub(super) fn bundle(
    at: &str,
    bundle: &BundleDescription,
    language: &str,
    venues: &BTreeMap<&str, &VenueDescription>,
    report: &mut Report,
) -> BundleDefinition {
    report.name(format!("{at}/name"), &bundle.name);
    let texts = texts::of_bundle(at, &bundle.translations, language, report);
    let legs_at = format!("{at}/legs");
    if bundle.legs.len() < 2 {
        report.add(
            &legs_at,
            "a bundle needs at least two products; add a leg, or sell a product instead",
        );
    }
    report.at_most(&legs_at, bundle.legs.len(), MAX_LEGS, "legs");
    // The product of each leg, if it exists.
    let mut products = Vec::new();
    for (index, leg) in bundle.legs.iter().take(MAX_LEGS).enumerate() {
        let at = format!("{legs_at}/{index}");
        if bundle.legs[..index].contains(leg) {
            let detail = format!("{:?} already has a leg with this product; remove one", leg.venue);
            report.add(format!("{at}/venue"), detail);
        }
        let venue = venues.get(leg.venue.as_str());
        let product = venue.and_then(|venue| venue.products.iter().find(|product| product.id == leg.product));
        if venue.is_none() {
            report.add(
                format!("{at}/venue"),
                format!("this file has no venue {:?}; name one of its venues", leg.venue),
            );
        } else if product.is_none() {
            let detail = format!(
                "venue {:?} has no product {:?}; name one of its products",
                leg.venue, leg.product
            );
            report.add(format!("{at}/product"), detail);
        }
        products.push(product);
    }
    currency(&format!("{at}/currency"), &bundle.currency, report);
    let units_at = format!("{at}/units");
    if bundle.units.is_empty() {
        report.add(&units_at, "is empty; add at least one unit");
    }
    report.at_most(&units_at, bundle.units.len(), MAX_UNITS, "units");
    report.ids(&units_at, bundle.units.iter().map(|unit| unit.id.as_str()), "unit");
    let has_one_currency = bundle.legs.iter().all(|leg| {
        let venue = venues.get(leg.venue.as_str());
        venue.is_some_and(|venue| venue.currency == bundle.currency)
    });
    let units = (0..)
        .zip(bundle.units.iter().take(MAX_UNITS))
        .map(|(index, description)| {
            let mut unit = unit(&format!("{units_at}/{index}"), description, bundle, &products, report);
            if has_one_currency {
                unit.shares = shares(&unit, bundle, &products);
            }
            unit
        })
        .collect();
    BundleDefinition {
        slug: bundle.id.clone(),
        name: bundle.name.clone(),
        // Only translations need it. Without them, an older version of the encoding can represent the bundle.
        language: if texts.is_empty() { "" } else { language }.to_owned(),
        texts,
        legs: bundle
            .legs
            .iter()
            .map(|leg| (leg.venue.clone(), leg.product.clone()))
            .collect(),
        currency: bundle.currency.clone(),
        within_days: report.optional(format!("{at}/within_days"), bundle.within_days, 1..=MAX_BOOK_AHEAD_DAYS),
        dates: super::opening::dates(at, bundle.dates.as_deref(), report),
        units,
    }
}

/// Splits a unit's price over the legs, in proportion to the prices of their own units.
fn shares(
    unit: &BundleUnitDefinition,
    bundle: &BundleDescription,
    products: &[Option<&ProductDescription>],
) -> Vec<i64> {
    let price_alone = |(product, unit): (&Option<&ProductDescription>, &String)| {
        let known = product.and_then(|product| product.units.iter().find(|known| known.id == *unit));
        known.map_or(0, |known| known.price.clamp(0, MAX_PRICE))
    };
    let weights: Vec<i64> = products.iter().zip(&unit.units).map(price_alone).collect();
    // A museum refunds its own share, so a provider must take each of them.
    let step = money::Payable::of(&bundle.currency).step;
    money::split_in_steps(unit.price.clamp(0, MAX_PRICE), &weights, step)
}

/// Validates a unit of the bundle. Its `shares` stay empty: the caller adds them if the bundle has one currency.
fn unit(
    at: &str,
    unit: &BundleUnitDescription,
    bundle: &BundleDescription,
    products: &[Option<&ProductDescription>],
    report: &mut Report,
) -> BundleUnitDefinition {
    let legs_at = format!("{at}/legs");
    let key_at = |key: &str| format!("{legs_at}/{}", pointer_segment(key));
    // The keys that name a leg, the more specific first.
    let keys = |leg: &LegDescription| [format!("{}/{}", leg.venue, leg.product), leg.venue.clone()];
    let known: BTreeSet<String> = bundle.legs.iter().flat_map(keys).collect();
    for (index, (key, _)) in unit.legs.iter().enumerate() {
        if unit.legs[..index].iter().any(|(earlier, _)| earlier == key) {
            report.add(key_at(key), format!("lists {key:?} twice; remove one"));
        } else if !known.contains(key) {
            report.add(
                key_at(key),
                format!("the bundle has no leg at {key:?}; remove this entry, or add the leg"),
            );
        }
    }
    let mut units = Vec::new();
    for (leg, product) in bundle.legs.iter().zip(products) {
        let entry = |wanted: String| unit.legs.iter().find(|(key, _)| *key == wanted);
        let Some((key, id)) = keys(leg).into_iter().find_map(entry) else {
            report.add(&legs_at, format!("has no unit for the leg at {:?}; add one", leg.venue));
            continue;
        };
        // An unknown product is reported at the leg.
        if product.is_some_and(|product| product.units.iter().all(|unit| unit.id != *id)) {
            let LegDescription { venue, product } = leg;
            report.add(
                key_at(key),
                format!("product {product:?} of {venue:?} has no unit {id:?}; name one of its units"),
            );
        }
        units.push(id.clone());
    }
    if !(0..=MAX_PRICE).contains(&unit.price) {
        let detail = format!(
            "a price of {} is out of bounds; use 0 to {MAX_PRICE} minor units",
            unit.price
        );
        report.add(format!("{at}/price"), detail);
    }
    BundleUnitDefinition {
        slug: unit.id.clone(),
        price: unit.price,
        units,
        shares: Vec::new(),
    }
}
