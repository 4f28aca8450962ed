//! A museum with one large slot.

use rotunda_booking::catalogue::{ProductDefinition, ProductKind, UnitDefinition, VenueDefinition, revision};
use rotunda_booking::command::{Channel, HoldRequest, LineRequest, Operation, SlotPlan, SlotSpec};
use rotunda_booking::ids::SlotRef;
use rotunda_booking::time::{ServiceDay, Timestamp};

const DAY: i64 = 24 * 60 * 60_000;
const PLACES: u32 = 100_000;
const VISIT: ServiceDay = ServiceDay(21_080);

/// When the tests begin.
pub(crate) const START: Timestamp = Timestamp(21_000 * DAY);

fn slot() -> SlotRef {
    SlotRef {
        product: "general".to_owned(),
        start: Timestamp(i64::from(VISIT.0) * DAY + DAY / 2),
        offset_minutes: 0,
    }
}

pub(crate) fn hold() -> Operation {
    let line = LineRequest {
        slot: slot(),
        unit: "adult".to_owned(),
        quantity: 1,
        claim: None,
    };
    Operation::Hold(HoldRequest {
        secret: 1,
        channel: Channel::Web,
        lines: vec![line],
    })
}

pub(crate) fn founding(slug: &str) -> [Operation; 2] {
    let (definition, SlotRef { product, start, .. }) = (definition(slug), slot());
    let end = start.plus_minutes(60);
    let slots = vec![SlotSpec {
        start,
        end,
        occupies_until: end,
        offset_minutes: 0,
        capacity: PLACES,
    }];
    let plan = SlotPlan {
        revision: revision(&definition),
        product,
        day: VISIT,
        release: Vec::new(),
        slots,
    };
    [Operation::ImportVenue(Box::new(definition)), Operation::SetSlots(plan)]
}

fn definition(slug: &str) -> VenueDefinition {
    let adult = UnitDefinition {
        slug: "adult".to_owned(),
        kind: "ADULT".to_owned(),
        price: 1_400,
        pax: 1,
        ..Default::default()
    };
    let general = ProductDefinition {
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
        units: vec![adult],
        ..Default::default()
    };
    VenueDefinition {
        slug: slug.to_owned(),
        name: slug.to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: PLACES,
        void_minutes: 15,
        products: vec![general],
        ..Default::default()
    }
}
