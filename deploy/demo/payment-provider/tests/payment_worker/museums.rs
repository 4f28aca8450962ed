//! Three museums in Lisbon. The first two sell a bundle, the Lisbon Pass.

use rotunda_booking::catalogue::{
    BundleDefinition, BundleUnitDefinition, Checkout, ProductDefinition, ProductKind, UnitDefinition, VenueDefinition,
    revision,
};
use rotunda_booking::command::{Operation, SlotPlan, SlotSpec};
use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::time::{ServiceDay, Timestamp};

pub(crate) const TIDES: VenueNo = VenueNo(1);
pub(crate) const AZULEJO: VenueNo = VenueNo(2);
pub(crate) const COACHES: VenueNo = VenueNo(3);
pub(crate) const MUSEUMS: [VenueNo; 3] = [TIDES, AZULEJO, COACHES];

pub(crate) const MINUTE: i64 = 60_000;
pub(crate) const HOUR: i64 = 60 * MINUTE;
pub(crate) const DAY: i64 = 24 * HOUR;

/// When the tests begin.
pub(crate) const START: Timestamp = Timestamp(20_000 * DAY + 9 * HOUR);
/// The day of all visits. It is late enough for refunds that fail weeks after they succeeded.
pub(crate) const VISIT: ServiceDay = ServiceDay(20_080);
/// Places of each slot.
pub(crate) const PLACES: u32 = 4;
/// What one adult pays for the Lisbon Pass, and the share of each museum.
pub(crate) const PASS: (i64, [i64; 2]) = (1_900, [1_023, 877]);

fn slug(venue: VenueNo) -> &'static str {
    match venue {
        TIDES => "lisbon-tides",
        AZULEJO => "lisbon-azulejo",
        _ => "lisbon-coaches",
    }
}

/// The one slot of each museum.
pub(crate) fn slot() -> SlotRef {
    SlotRef {
        product: "general".to_owned(),
        start: Timestamp(i64::from(VISIT.0) * DAY + 10 * HOUR),
        offset_minutes: 0,
    }
}

/// The commands that create a museum.
pub(crate) fn founding(venue: VenueNo) -> [Operation; 2] {
    let definition = definition(venue);
    let slot = slot();
    let end = slot.start.plus_minutes(60);
    let plan = SlotPlan {
        revision: revision(&definition),
        product: slot.product,
        day: VISIT,
        release: Vec::new(),
        slots: vec![SlotSpec {
            start: slot.start,
            end,
            occupies_until: end,
            offset_minutes: 0,
            capacity: PLACES,
        }],
    };
    [Operation::ImportVenue(Box::new(definition)), Operation::SetSlots(plan)]
}

fn definition(venue: VenueNo) -> VenueDefinition {
    let unit = UnitDefinition {
        slug: "adult".to_owned(),
        kind: "ADULT".to_owned(),
        price: [1_400, 1_200, 900][venue.0 as usize - 1],
        pax: 1,
        ..Default::default()
    };
    let product = ProductDefinition {
        slug: "general".to_owned(),
        name: "General admission".to_owned(),
        kind: ProductKind::Timed,
        slot_minutes: 60,
        visit_minutes: 60,
        capacity: PLACES,
        book_ahead_days: 90,
        hold_minutes: 10,
        min_units_per_booking: 1,
        max_units_per_booking: 20,
        cutoff_minutes: 60,
        early_entry_minutes: 15,
        units: vec![unit],
        ..Default::default()
    };
    VenueDefinition {
        slug: slug(venue).to_owned(),
        name: slug(venue).to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 1_000,
        void_minutes: 15,
        checkout: Checkout {
            payment_required: true,
            minutes: 30,
            bundles: if venue == COACHES { Vec::new() } else { vec![pass()] },
        },
        products: vec![product],
        ..Default::default()
    }
}

fn pass() -> BundleDefinition {
    let leg = |venue| (slug(venue).to_owned(), "general".to_owned());
    let (price, shares) = PASS;
    BundleDefinition {
        slug: "lisbon-pass".to_owned(),
        name: "Lisbon Pass".to_owned(),
        legs: vec![leg(TIDES), leg(AZULEJO)],
        currency: "EUR".to_owned(),
        units: vec![BundleUnitDefinition {
            slug: "adult".to_owned(),
            price,
            units: vec!["adult".to_owned(); 2],
            shares: shares.to_vec(),
        }],
        ..Default::default()
    }
}
