//! The venues of the model cluster. Every venue sells an exhibition with timed slots. Every second venue also has
//! guided tours and a small building, so that the number of guides and the capacity of the building limit its sales,
//! too. The other venues are limited only by the capacity of each slot. All venues are open on one evening, which only
//! orders can book. They have the seller, goods and tax rates of [`crate::samples`].

use rotunda_booking::catalogue::{ProductDefinition, ProductKind, VenueDefinition, revision};
use rotunda_booking::command::{SlotPlan, SlotSpec};
use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::samples::{add_fees, unit, with_commerce};

const MINUTE: i64 = 60_000;
const DAY: i64 = 24 * 60 * MINUTE;
/// Log time at the start, in Unix milliseconds.
pub(super) const START_MS: i64 = 20_000 * DAY;
/// First day with slots, counted from 1970-01-01: 30 days after the start.
const FIRST_DAY: i32 = 20_030;
const SLOTS_A_DAY: i64 = 8;
/// How long before its slot a ticket becomes valid. This is so long that tickets are valid from the start of the run.
const EARLY_ENTRY_MINUTES: u32 = 4 * 365 * 24 * 60;

pub(super) const PRODUCTS: [&str; 2] = ["general", "tour"];
/// The product that only orders book. Its visits overlap with no others, so orders do not change what clients get.
pub(super) const EVENING: &str = "evening";
pub(super) const UNITS: [&str; 2] = ["adult", "family"];

pub(super) fn slug(venue: VenueNo) -> String {
    format!("house-{venue}")
}

fn product(slug: &str, capacity: u32, guides: Option<u32>) -> ProductDefinition {
    ProductDefinition {
        slug: slug.to_owned(),
        name: slug.to_owned(),
        kind: if guides.is_some() {
            ProductKind::Guided
        } else {
            ProductKind::Timed
        },
        slot_minutes: 60,
        visit_minutes: 90,
        capacity,
        book_ahead_days: 90,
        hold_minutes: 1,
        min_units_per_booking: 1,
        max_units_per_booking: 10,
        cutoff_minutes: 60,
        guides,
        // Gates scan tickets from the start of the run, weeks before their slots.
        early_entry_minutes: EARLY_ENTRY_MINUTES,
        units: vec![unit(UNITS[0], 1_400, 1), unit(UNITS[1], 3_100, 4)],
        ..Default::default()
    }
}

pub(super) fn definition(venue: VenueNo) -> VenueDefinition {
    let small_building = venue.0.is_multiple_of(2);
    let mut products = vec![product(PRODUCTS[0], 14, None)];
    if small_building {
        products.push(product(PRODUCTS[1], 8, Some(1)));
    }
    products.push(product(EVENING, 14, None));
    let mut definition = with_commerce(VenueDefinition {
        slug: slug(venue),
        name: "House".to_owned(),
        city: "Town".to_owned(),
        time_zone: "UTC".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: if small_building { 20 } else { 5_000 },
        void_minutes: 15,
        products,
        ..Default::default()
    });
    // Only some histories have a third venue.
    if venue.0 == 3 {
        add_fees(&mut definition);
    }
    // Clients pay the list prices, except in the afternoon.
    for product in &mut definition.products {
        product.pricing.rules.retain(|rule| rule.from_minute > 0);
    }
    definition
}

pub(super) fn plans(definition: &VenueDefinition, days: i32) -> Vec<SlotPlan> {
    let mut plans = Vec::new();
    for day in (0..days).map(|day| ServiceDay(FIRST_DAY + day)) {
        for product in &definition.products {
            // Slots begin each hour from 9:00 on. The evening begins at 18:00 on the first day.
            let hours = match (product.slug.as_str(), day.0) {
                (EVENING, FIRST_DAY) => 18..20,
                (EVENING, _) => continue,
                _ => 9..9 + SLOTS_A_DAY,
            };
            let starts = hours.map(|hour| Timestamp(i64::from(day.0) * DAY + 60 * hour * MINUTE));
            let slots = starts.map(|start| SlotSpec {
                start,
                end: start.plus_minutes(60),
                occupies_until: start.plus_minutes(90),
                offset_minutes: 0,
                capacity: product.capacity,
            });
            plans.push(SlotPlan {
                revision: revision(definition),
                product: product.slug.clone(),
                day,
                release: Vec::new(),
                slots: slots.collect(),
            });
        }
    }
    plans
}

/// References to the slots of a plan.
pub(super) fn slot_refs(plan: &SlotPlan) -> impl Iterator<Item = SlotRef> {
    plan.slots.iter().map(|spec| SlotRef {
        product: plan.product.clone(),
        start: spec.start,
        offset_minutes: spec.offset_minutes,
    })
}

/// The first and last planned day.
pub(super) fn days(days: i32) -> (ServiceDay, ServiceDay) {
    (ServiceDay(FIRST_DAY), ServiceDay(FIRST_DAY + days - 1))
}
