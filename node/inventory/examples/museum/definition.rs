//! The catalogue of the examples.

use rotunda_booking::catalogue::{Opening, ProductDefinition, ProductKind, UnitDefinition, VenueDefinition};

/// A venue with one product and one unit, which never sells out.
pub(crate) fn venue() -> VenueDefinition {
    let unit = UnitDefinition {
        slug: "adult".to_owned(),
        name: None,
        texts: Default::default(),
        kind: "ADULT".to_owned(),
        price: 1_400,
        pax: 1,
        min_age: None,
        max_age: None,
        accompanied_by: Vec::new(),
        max_quantity: None,
        requires: None,
        id_required: false,
    };
    let product = ProductDefinition {
        slug: "general".to_owned(),
        name: "General admission".to_owned(),
        texts: Default::default(),
        kind: ProductKind::Timed,
        slot_minutes: 60,
        visit_minutes: 60,
        capacity: 100_000_000,
        last_entry_before_close_minutes: None,
        on_sale: None,
        book_ahead_days: 90,
        hold_minutes: 10,
        min_units_per_booking: 1,
        max_units_per_booking: 20,
        min_to_run: None,
        cutoff_minutes: 60,
        guides: None,
        re_entry: false,
        early_entry_minutes: 15,
        pricing: Default::default(),
        schedule: Default::default(),
        units: vec![unit],
    };
    VenueDefinition {
        slug: "lisbon-tides".to_owned(),
        name: "Museum of Tides".to_owned(),
        language: String::new(),
        texts: Default::default(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 100_000_000,
        exits_scanned: None,
        void_minutes: 15,
        goods: Vec::new(),
        seller: None,
        special_days: Vec::new(),
        closed_dates: Default::default(),
        storefront: Default::default(),
        checkout: Default::default(),
        opening: vec![Opening {
            days: 127,
            from_minute: 600,
            to_minute: 660,
            dates: Default::default(),
        }],
        closed: Vec::new(),
        products: vec![product],
    }
}
