//! Finds what is valid in a venue's catalogue, but never applies or fails later: at the payment, in an invoice, or in an
//! export. Imports and edits return these as notes. A refusal would stop catalogues that earlier releases have accepted.

use std::collections::BTreeSet;

use rotunda_booking::catalogue::{Texts, VenueDefinition};
use rotunda_booking::money::Payable;
use rotunda_documents::unprintable;
use rotunda_languages::Language;

use super::import::listed;
use crate::invoices::journal::datev;

/// The notes on each venue of a file, and on the products of its passes.
pub(super) fn of_file(venues: &[VenueDefinition]) -> Vec<String> {
    let notes = |venue| of(venue).into_iter().chain(unknown_products_of_passes(venue, venues));
    venues.iter().flat_map(notes).collect()
}

fn unknown_products_of_passes(issuer: &VenueDefinition, venues: &[VenueDefinition]) -> Option<String> {
    let mut found = Vec::new();
    for good in &issuer.goods {
        let Some(pass) = good.pass.as_ref().filter(|pass| !pass.products.is_empty()) else {
            continue;
        };
        let admitting = venues.iter().filter(|venue| pass.venues.contains(&venue.slug));
        let known: BTreeSet<_> = admitting
            .flat_map(|venue| &venue.products)
            .map(|product| &product.slug)
            .collect();
        let unknown = pass.products.iter().filter(|id| !known.contains(id));
        found.extend(unknown.map(|id| format!("`{id}` of `{}`", good.slug)));
    }
    (!found.is_empty()).then(|| {
        format!(
            "{}: Passes name products that none of their venues in this file has: {}. Check the ids.",
            issuer.slug,
            listed(&found)
        )
    })
}

/// At most one note of each kind.
pub(super) fn of(venue: &VenueDefinition) -> Vec<String> {
    let step = Payable::of(&venue.currency).step;
    let unpayable = format!(
        "These prices cannot be paid online, because providers take {} only in multiples of {step} minor units",
        venue.currency
    );
    let kinds = [
        (unpayable.as_str(), unpayable_prices(venue, step), "Round them"),
        (
            "Invoices print □ for characters of these texts",
            unprintable_texts(venue),
            "Write them in Latin letters",
        ),
        (
            "DATEV does not accept these values of `seller.accounts`",
            venue.seller.iter().flat_map(datev::wrong_settings).collect(),
            "Correct them before you export the journal",
        ),
        (
            "These rules never apply",
            unreachable_rules(venue),
            "Change or remove them",
        ),
    ];
    let found = kinds.into_iter().filter(|(_, places, _)| !places.is_empty());
    let note = |(problem, places, remedy): (&str, Vec<String>, &str)| {
        format!("{}: {problem}: {}. {remedy}.", venue.slug, listed(&places))
    };
    found.map(note).collect()
}

fn unreachable_rules(venue: &VenueDefinition) -> Vec<String> {
    let mut found = Vec::new();
    for product in &venue.products {
        let id = &product.slug;
        let mut sizes = product.pricing.rules.iter().filter_map(|rule| rule.min_quantity);
        if sizes.any(|size| size > product.max_units_per_booking) {
            found.push(format!(
                "a price of `{id}` (`min_quantity` above `max_units_per_booking`)"
            ));
        }
        for unit in &product.units {
            if unit.rules.max_pax.is_some_and(|max| max > product.capacity) {
                found.push(format!(
                    "`max_pax` of unit `{}` of `{id}` (above the capacity)",
                    unit.slug
                ));
            }
        }
        for (number, batch) in (1_u32..).zip(&product.offer.release) {
            // Even a slot at the end of the batch's last day is too near.
            if batch.day.days_on_sale() * 24 * 60 <= u32::from(batch.at_minute) + product.offer.min_notice_hours * 60 {
                found.push(format!(
                    "batch {number} of `{id}` (`min_notice_hours` ends the sale before it)"
                ));
            }
        }
    }
    found
}

/// Every venue can take orders that are paid online, also one with `payment: optional`.
fn unpayable_prices(venue: &VenueDefinition, step: i64) -> Vec<String> {
    let mut found = Vec::new();
    let mut check = |prices: &[Option<i64>], place: std::fmt::Arguments<'_>| {
        if prices.iter().flatten().any(|price| price % step != 0) {
            found.push(place.to_string());
        }
    };
    for product in &venue.products {
        let terms = product.terms_at(venue);
        let of_terms = terms.refund.iter().chain(&terms.change).flatten().map(|step| step.fee);
        let fees: Vec<_> = product
            .fees
            .iter()
            .map(|fee| fee.amount)
            .chain(of_terms)
            .map(Some)
            .collect();
        check(&fees, format_args!("fees of `{}`", product.slug));
        for unit in &product.units {
            let limits = product.pricing.limits_of(&unit.slug);
            let (min, max) = limits.map_or((None, None), |limits| (limits.min_price, limits.max_price));
            let set = product.pricing.rules.iter().map(|rule| rule.price_of(&unit.slug));
            check(
                &set.chain([Some(unit.price), min, max, unit.rules.suggested_price])
                    .collect::<Vec<_>>(),
                format_args!("unit `{}` of `{}`", unit.slug, product.slug),
            );
        }
    }
    for good in venue.goods.iter().filter(|good| good.online) {
        let prices: Vec<_> = good.suggested.iter().copied().map(Some).chain([good.price]).collect();
        check(&prices, format_args!("good `{}`", good.slug));
    }
    for bundle in venue.checkout.bundles.iter().filter(|bundle| bundle.can_be_sold()) {
        let prices: Vec<_> = bundle.units.iter().map(|unit| Some(unit.price)).collect();
        check(&prices, format_args!("bundle `{}`", bundle.slug));
    }
    found
}

/// Each with its first character that no font has.
fn unprintable_texts(venue: &VenueDefinition) -> Vec<String> {
    let Some(seller) = &venue.seller else {
        return Vec::new();
    };
    let mut found = Vec::new();
    let none = Texts::default();
    let mut check = |text: Option<&String>, texts: &Texts, place: std::fmt::Arguments<'_>| {
        // Documents exist only in the shop's languages.
        let printed = texts
            .translations
            .iter()
            .filter(|other| Language::of(&other.language).is_some());
        let mut all = text.into_iter().chain(printed.filter_map(|other| other.name.as_ref()));
        if let Some(character) = all.find_map(|text| unprintable(text)) {
            found.push(format!("{place} ({character})"));
        }
    };
    for (field, text) in [
        ("name", Some(&seller.name)),
        ("address", Some(&seller.address)),
        ("tax_id", Some(&seller.tax_id)),
        ("register", seller.register.as_ref()),
        ("email", seller.email.as_ref()),
        ("footer", seller.footer.as_ref()),
        ("tax_note", seller.tax_note.as_ref()),
    ] {
        check(text, &none, format_args!("`seller.{field}`"));
    }
    check(Some(&venue.name), &venue.texts, format_args!("the venue's name"));
    for product in &venue.products {
        check(
            Some(&product.name),
            &product.texts,
            format_args!("product `{}`", product.slug),
        );
        for unit in &product.units {
            check(
                unit.name.as_ref(),
                &unit.texts,
                format_args!("unit `{}` of `{}`", unit.slug, product.slug),
            );
        }
    }
    for good in &venue.goods {
        check(Some(&good.name), &good.texts, format_args!("good `{}`", good.slug));
    }
    found
}
