//! The venues of simulated clusters. They have few slots with few places, so that many visitors compete for the same
//! places.

pub(crate) mod doors;
mod limits;
mod passes;
pub(crate) mod terms;

use rotunda_booking::catalogue::{
    BundleDefinition, BundleUnitDefinition, Checkout, Names, Opening, ProductDefinition, ProductKind, VenueDefinition,
};
use rotunda_history::samples::unit;

/// Number of venues. If there are enough shards, each venue is in a shard of its own, so this many shards are busy.
pub const VENUES: usize = 3;

/// Id of a bundle of two venues.
pub const BUNDLE: &str = "pass";
/// Id of the bundle's only unit.
pub const BUNDLE_UNIT: &str = "pass-adult";
/// Ids of the venues that sell the bundle, in the order of its legs.
pub const BUNDLE_VENUES: [&str; 2] = ["sim-0", "sim-1"];

/// Id of the venue whose rules require the name of the buyer.
pub const VENUE_WITH_NAMES: &str = "sim-2";

/// How orders are sold. Their holds are short, so that some buyers pay too late.
fn checkout(slug: &str) -> Checkout {
    let bundle = BundleDefinition {
        slug: BUNDLE.to_owned(),
        name: "Pass".to_owned(),
        legs: BUNDLE_VENUES
            .map(|venue| (venue.to_owned(), "general".to_owned()))
            .to_vec(),
        currency: "EUR".to_owned(),
        units: vec![BundleUnitDefinition {
            slug: BUNDLE_UNIT.to_owned(),
            price: 2_500,
            units: vec!["adult".to_owned(); 2],
            shares: vec![1_250; 2],
        }],
        ..Default::default()
    };
    Checkout {
        minutes: 1,
        bundles: if BUNDLE_VENUES.contains(&slug) {
            vec![bundle]
        } else {
            Vec::new()
        },
        ..Checkout::default()
    }
}

fn product(slug: &str, kind: ProductKind, capacity: u32, guides: Option<u32>) -> ProductDefinition {
    ProductDefinition {
        slug: slug.to_owned(),
        name: slug.to_owned(),
        kind,
        slot_minutes: 120,
        visit_minutes: 180,
        capacity,
        book_ahead_days: 90,
        hold_minutes: 1,
        min_units_per_booking: 1,
        max_units_per_booking: 6,
        cutoff_minutes: 60,
        guides,
        // Visitors book slots of the next day, and gates scan their tickets right after the purchase.
        early_entry_minutes: 2 * 24 * 60,
        units: vec![unit("adult", 1_400, 1), unit("family", 3_200, 4)],
        ..Default::default()
    }
}

/// Adds the rules of real museums to the venue with this number.
#[must_use]
pub fn with_rules(number: usize, mut venue: VenueDefinition) -> VenueDefinition {
    limits::add(number, &mut venue);
    passes::add(&mut venue);
    terms::add(number, &mut venue);
    doors::add(number, &mut venue);
    if venue.slug == VENUE_WITH_NAMES {
        for product in &mut venue.products {
            product.form.names = Some(Names::Buyer);
        }
    }
    rotunda_history::samples::add_fees(&mut venue);
    venue
}

/// The definition of a venue, numbered from 0.
#[must_use]
pub fn venue(number: usize) -> VenueDefinition {
    let zones = ["Europe/Lisbon", "Asia/Kathmandu", "America/St_Johns"];
    let slug = format!("sim-{number}");
    VenueDefinition {
        checkout: checkout(&slug),
        slug,
        name: format!("Sim {number}"),
        city: "Sim".to_owned(),
        time_zone: zones[number % zones.len()].to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 40,
        void_minutes: 15,
        opening: vec![Opening {
            // One bit for each day of the week.
            days: 127,
            from_minute: 600,
            to_minute: 1_080,
            dates: Default::default(),
        }],
        products: vec![
            product("general", ProductKind::Timed, 24, None),
            product("tour", ProductKind::Guided, 10, Some(1)),
        ],
        ..Default::default()
    }
}
