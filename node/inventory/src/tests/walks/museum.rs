//! The venue of the walks: variants of its catalogue, and the slots of one day.

use rotunda_booking::catalogue::{
    GoodDefinition, GoodKind, Opening, PriceRule, ProductDefinition, ProductKind, Seller, UnitDefinition,
    VenueDefinition,
};
use rotunda_booking::command::{LineRequest, SlotPlan, SlotSpec};
use rotunda_booking::ids::SlotRef;
use rotunda_booking::time::{MINUTE, Timestamp};

use super::DAY;

fn unit(slug: &str, price: i64, pax: u32) -> UnitDefinition {
    UnitDefinition {
        slug: slug.to_owned(),
        kind: "OTHER".to_owned(),
        price,
        pax,
        accompanied_by: if slug == "child" {
            vec!["adult".to_owned()]
        } else {
            Vec::new()
        },
        max_quantity: (slug == "child").then_some(3),
        ..Default::default()
    }
}

/// Gates admit visitors this many minutes before the start of a slot, so that a walk can admit them from its first step
/// on.
const EARLY: u32 = 2 * 24 * 60;

/// Minutes from a tour's cutoff to its start. The first cutoff is six minutes after the beginning of a walk.
const CUTOFF: u32 = 34 * 60 - 6;

fn product(slug: &str, kind: ProductKind, guides: Option<u32>, price: i64) -> ProductDefinition {
    ProductDefinition {
        slug: slug.to_owned(),
        name: slug.to_owned(),
        kind,
        slot_minutes: 30,
        visit_minutes: 60,
        capacity: 10,
        book_ahead_days: 90,
        hold_minutes: if guides.is_some() { 4 } else { 7 },
        min_units_per_booking: 1,
        max_units_per_booking: 9,
        cutoff_minutes: CUTOFF,
        guides,
        re_entry: guides.is_some(),
        early_entry_minutes: EARLY,
        units: vec![
            unit("adult", price, 1),
            unit("child", 0, 1),
            unit("family", 3 * price, 4),
        ],
        ..Default::default()
    }
}

/// The first variant of the catalogue that has goods and price rules.
pub(super) const WITH_GOODS: u8 = 4;

/// The ids of the goods.
pub(super) const GOODS: [&str; 3] = ["book", "donation", "gift-card"];

/// Catalogues with different capacities, guides and prices. From [`WITH_GOODS`] on, every second one has a seller.
pub(super) fn definition(variant: u8) -> VenueDefinition {
    let mut venue = plain_definition(variant);
    if variant < WITH_GOODS {
        return venue;
    }
    let kinds = [GoodKind::Item, GoodKind::Donation, GoodKind::GiftCard];
    let goods = GOODS.into_iter().zip(kinds);
    venue.goods = goods
        .map(|(slug, kind)| GoodDefinition::fixed(slug, kind, 1_999))
        .collect();
    venue.goods[0].tax_basis_points = 2_300;
    venue.seller = variant.is_multiple_of(2).then(|| Seller {
        name: "Tides Ltd".to_owned(),
        address: "Lisbon".to_owned(),
        tax_id: "PT123456789".to_owned(),
        series: format!("T{variant}"),
        ..Seller::default()
    });
    venue.products[0].pricing.rules = vec![PriceRule {
        min_sold_basis_points: Some(2_000),
        ..PriceRule::always(1_234)
    }];
    venue.products[1].pricing.tax_basis_points = Some(1_300);
    venue
}

fn plain_definition(variant: u8) -> VenueDefinition {
    VenueDefinition {
        slug: "lisbon-tides".to_owned(),
        name: "Tides".to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: [14, 9, 30, 14][usize::from(variant % 4)],
        exits_scanned: Some(true),
        void_minutes: 15,
        opening: vec![Opening {
            days: 127,
            from_minute: 600,
            to_minute: 1080,
            dates: Default::default(),
        }],
        products: vec![
            product("general", ProductKind::Timed, None, 1400 + i64::from(variant)),
            ProductDefinition {
                min_to_run: (variant == 3).then_some(4),
                ..product(
                    "tour",
                    ProductKind::Guided,
                    Some(if variant == 1 { 2 } else { 1 }),
                    3500,
                )
            },
        ],
        ..Default::default()
    }
}

/// The start of a slot. Each product has three slots, half an hour apart. Visits last an hour, so adjacent slots
/// overlap in the building.
pub(super) fn start_of(slot: u8) -> Timestamp {
    Timestamp((i64::from(DAY.0) * 24 + 10) * 60 * MINUTE + i64::from(slot % 3) * 30 * MINUTE)
}

/// The time of an offline scan. At minute 2,900 the first slot starts.
pub(super) fn device_time(minute: i64) -> Timestamp {
    Timestamp(start_of(0).0 + (minute - 2900) * MINUTE)
}

/// Slots 0 to 2 are those of the product `general`, and 3 to 5 those of `tour`.
pub(super) fn slot_ref(slot: u8) -> SlotRef {
    let product = if slot < 3 { "general" } else { "tour" };
    SlotRef {
        product: product.to_owned(),
        start: start_of(slot),
        offset_minutes: 60,
    }
}

/// Variants 1 and 2 lack one slot, 2 has a lower capacity, and 3 has longer visits.
pub(super) fn plan(revision: u64, product: u8, variant: u8) -> SlotPlan {
    let slots = (0..3)
        .filter(|slot| variant == 0 || *slot != variant)
        .map(|slot| SlotSpec {
            start: start_of(slot),
            end: start_of(slot).plus_minutes(30),
            occupies_until: start_of(slot).plus_minutes(if variant == 3 { 90 } else { 60 }),
            offset_minutes: 60,
            capacity: if variant == 2 { 6 } else { 10 },
        })
        .collect();
    let product = if product == 0 { "general" } else { "tour" }.to_owned();
    SlotPlan {
        revision,
        product,
        day: DAY,
        release: Vec::new(),
        slots,
    }
}

/// The lines of a request, each from the numbers of a slot and a unit, and a quantity.
pub(super) fn requests(lines: &[(u8, u8, u32)]) -> Vec<LineRequest> {
    let requests = lines.iter().map(|(slot, unit, quantity)| LineRequest {
        slot: slot_ref(*slot),
        unit: ["adult", "child", "family"][usize::from(*unit)].to_owned(),
        quantity: *quantity,
        claim: None,
    });
    requests.collect()
}
