//! The catalogue of the examples.

use rotunda_booking::catalogue::{Opening, ProductDefinition, ProductKind, UnitDefinition, VenueDefinition};

/// A venue with one product and one unit, which never sells out.
pub(crate) fn venue() -> VenueDefinition {
    let unit = UnitDefinition {
        slug: "adult".to_owned(),
        kind: "ADULT".to_owned(),
        price: 1_400,
        pax: 1,
        ..Default::default()
    };
    let product = ProductDefinition {
        slug: "general".to_owned(),
        name: "General admission".to_owned(),
        kind: ProductKind::Timed,
        slot_minutes: 60,
        visit_minutes: 60,
        capacity: 100_000_000,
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
        slug: "lisbon-tides".to_owned(),
        name: "Museum of Tides".to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 100_000_000,
        void_minutes: 15,
        opening: vec![Opening {
            days: 127,
            from_minute: 600,
            to_minute: 660,
            dates: Default::default(),
        }],
        products: vec![product],
        ..Default::default()
    }
}
