//! Validates a catalogue file: the result is either definitions that may enter the log, or a list of all problems.
//!
//! The importer (the router, or a test) calls [`validate()`] with the whole file before it changes anything. All
//! problems are reported at once, each with a JSON pointer into the file and a suggestion. This is the only part of the
//! catalogue that uses time zone and currency tables; the results are stored in the definition.
//!
//! In this module and its submodules, `at` is the JSON pointer of the checked field. If a field is invalid, its check
//! reports the problem and returns a placeholder value, so that the later checks can run. A definition with
//! placeholders is never returned.

mod bundles;
mod doors;
mod fees;
mod fields;
mod goods;
mod offer;
mod opening;
mod passes;
mod pricing;
mod products;
mod questions;
mod schedule;
mod seller;
mod storefront;
mod terms;
#[cfg(test)]
mod tests;
mod texts;
mod units;
mod urls;

use std::collections::BTreeMap;

use self::fields::Report;
use super::bounds::{
    DEFAULT_CHECKOUT_MINUTES, DEFAULT_HOLD_MINUTES, DEFAULT_MAX_UNITS_PER_BOOKING, DEFAULT_VOID_MINUTES, MAX_BUNDLES,
    MAX_CAPACITY, MAX_CHECKOUT_MINUTES, MAX_HOLD_MINUTES, MAX_PRODUCTS, MAX_UNITS_PER_BOOKING, MAX_VENUE_BYTES,
    MAX_VENUES, MAX_VOID_MINUTES,
};
use super::encoding::encode_venue;
use super::{
    BundleDefinition, Checkout, NetworkDefinition, NetworkDescription, NetworkHeader, Storefront, VenueDefinition,
    VenueDescription,
};
use crate::calendar::zone::Zone;
use crate::money::currency_digits;

/// One problem of a catalogue file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Location in the file, as a JSON pointer (RFC 6901), such as `/venues/3/products/0/units/1/price`.
    pub pointer: String,
    /// Explanation for people: the mistake, and what to write instead.
    pub detail: String,
}

/// The network's defaults for venues and products.
#[derive(Clone)]
struct Defaults {
    language: String,
    hold_minutes: u32,
    max_units_per_booking: u32,
    storefront: Storefront,
    seller: Option<seller::CheckedSeller>,
}

/// Checks a whole network and fills in its defaults.
///
/// # Errors
/// All problems. No part of the file may then enter the log.
pub fn validate(description: &NetworkDescription) -> Result<NetworkDefinition, Vec<Problem>> {
    let mut report = Report::default();
    let defaults = header(&description.network, &mut report);
    if description.venues.is_empty() {
        report.add("/venues", "is empty; add at least one venue");
    }
    report.at_most("/venues", description.venues.len(), MAX_VENUES, "venues");
    let venue_ids = description.venues.iter().map(|venue| venue.id.as_str());
    report.ids("/venues", venue_ids, "venue");
    let mut venues: Vec<VenueDefinition> = (0..)
        .zip(description.venues.iter().take(MAX_VENUES))
        .map(|(at, description)| venue(&format!("/venues/{at}"), description, &defaults, &mut report))
        .collect();
    seller::check_series(&description.venues, &venues, &mut report);
    report.at_most("/bundles", description.bundles.len(), MAX_BUNDLES, "bundles");
    report.ids(
        "/bundles",
        description.bundles.iter().map(|bundle| bundle.id.as_str()),
        "bundle",
    );
    let by_id: BTreeMap<&str, &VenueDescription> = description
        .venues
        .iter()
        .map(|venue| (venue.id.as_str(), venue))
        .collect();
    let bundles: Vec<BundleDefinition> = (0..)
        .zip(description.bundles.iter().take(MAX_BUNDLES))
        .map(|(at, description)| {
            let at = format!("/bundles/{at}");
            bundles::bundle(&at, description, &defaults.language, &by_id, &mut report)
        })
        .collect();
    for (at, venue) in venues.iter_mut().enumerate() {
        let takes_part = |bundle: &&BundleDefinition| bundle.legs.iter().any(|(leg, _)| *leg == venue.slug);
        venue.checkout.bundles = bundles.iter().filter(takes_part).cloned().collect();
        let mut encoded = Vec::new();
        encode_venue(venue, &mut encoded);
        if encoded.len() > MAX_VENUE_BYTES {
            let (size, max) = (encoded.len() / 1024, MAX_VENUE_BYTES / 1024);
            report.add(
                format!("/venues/{at}"),
                format!("has {size} KiB with all its texts, but at most {max} KiB are allowed; shorten descriptions, or remove products"),
            );
        }
    }
    report.finish(NetworkDefinition {
        id: description.network.id.clone(),
        name: description.network.name.clone(),
        venues,
        bundles,
    })
}

fn header(header: &NetworkHeader, report: &mut Report) -> Defaults {
    report.id("/network/id", &header.id);
    report.name("/network/name", &header.name);
    Defaults {
        language: texts::language("/network/language", header.language.as_deref(), "", report),
        hold_minutes: report.number(
            "/network/hold_minutes",
            header.hold_minutes.unwrap_or(DEFAULT_HOLD_MINUTES),
            1..=MAX_HOLD_MINUTES,
        ),
        max_units_per_booking: report.number(
            "/network/max_units_per_booking",
            header.max_units_per_booking.unwrap_or(DEFAULT_MAX_UNITS_PER_BOOKING),
            1..=MAX_UNITS_PER_BOOKING,
        ),
        storefront: storefront::of_network(header, report),
        seller: header
            .seller
            .as_ref()
            .map(|own| seller::seller("/network/seller", own, report)),
    }
}

fn venue(at: &str, venue: &VenueDescription, defaults: &Defaults, report: &mut Report) -> VenueDefinition {
    report.name(format!("{at}/name"), &venue.name);
    let language = texts::language(
        &format!("{at}/language"),
        venue.language.as_deref(),
        &defaults.language,
        report,
    );
    let texts = texts::texts(at, venue.description.as_deref(), &venue.translations, &language, report);
    report.name(format!("{at}/city"), &venue.city);
    let zone = Zone::open(&venue.time_zone);
    if zone.is_none() {
        report.add(
            format!("{at}/time_zone"),
            format!(
                "there is no time zone {:?}; use a name of the IANA database, such as Europe/Lisbon",
                venue.time_zone
            ),
        );
    }
    let currency_digits = currency(&format!("{at}/currency"), &venue.currency, report);
    let tax_basis_points = report.tax_rate(format!("{at}/tax_basis_points"), venue.tax_basis_points);
    let building_capacity = report.number(
        format!("{at}/building_capacity"),
        venue.building_capacity,
        1..=MAX_CAPACITY,
    );
    let void_minutes = report
        .optional(format!("{at}/void_minutes"), venue.void_minutes, 0..=MAX_VOID_MINUTES)
        .unwrap_or(DEFAULT_VOID_MINUTES);
    let checkout = Checkout {
        payment_required: match venue.payment.as_deref() {
            None | Some("optional") => false,
            Some("required") => true,
            Some(other) => {
                let detail = format!("{other:?} is no setting for payments; write \"required\" or \"optional\"");
                report.add(format!("{at}/payment"), detail);
                false
            }
        },
        minutes: report
            .optional(
                format!("{at}/checkout_minutes"),
                venue.checkout_minutes,
                1..=MAX_CHECKOUT_MINUTES,
            )
            .unwrap_or(DEFAULT_CHECKOUT_MINUTES),
        bundles: Vec::new(),
    };
    let storefront = storefront::of_venue(at, venue, &defaults.storefront, report);
    let opening = opening::hours(&format!("{at}/opening"), &venue.opening, report);
    let special_days = opening::special_days(&format!("{at}/special_days"), &venue.special_days, report);
    let (closed, closed_dates) = opening::closed(&format!("{at}/closed"), &venue.closed, report);
    let products_at = format!("{at}/products");
    report.at_most(&products_at, venue.products.len(), MAX_PRODUCTS, "products");
    report.ids(
        &products_at,
        venue.products.iter().map(|product| product.id.as_str()),
        "product",
    );
    let products = (0..)
        .zip(venue.products.iter().take(MAX_PRODUCTS))
        .map(|(index, description)| {
            products::product(
                &format!("{products_at}/{index}"),
                description,
                zone.as_ref(),
                &language,
                defaults,
                report,
            )
        })
        .collect();
    let inherited = goods::Inherited {
        id: &venue.id,
        language: &language,
        currency_digits,
        tax_basis_points,
    };
    let goods = goods::goods(&format!("{at}/goods"), &venue.goods, &inherited, report);
    let seller = match &venue.seller {
        Some(own) => Some(seller::seller(&format!("{at}/seller"), own, report)),
        None => defaults.seller.clone(),
    };
    let time_zone = zone.as_ref().map(Zone::name).unwrap_or_default();
    VenueDefinition {
        slug: venue.id.clone(),
        name: venue.name.clone(),
        language,
        texts,
        city: venue.city.clone(),
        time_zone: time_zone.to_owned(),
        currency: venue.currency.clone(),
        currency_digits,
        tax_basis_points,
        building_capacity,
        exits_scanned: venue.exits_scanned,
        void_minutes,
        checkout,
        storefront,
        opening,
        special_days,
        closed,
        closed_dates,
        products,
        goods,
        terms: terms::terms(at, venue.refund.as_ref(), venue.change.as_ref(), report),
        seller: seller.map(|seller| seller.of_venue(&venue.id, time_zone)),
    }
}

/// Returns the digits of the currency's minor unit.
fn currency(at: &str, code: &str, report: &mut Report) -> u8 {
    currency_digits(code).unwrap_or_else(|| {
        report.add(
            at,
            format!("there is no currency {code:?}; use a code of ISO 4217 in capitals, such as EUR"),
        );
        0
    })
}
