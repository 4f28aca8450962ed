//! What a gate shows about a ticket's unit, from the venue's catalogue: for all units in the gate bundle, and for one
//! in the response to a scan.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{UnitDefinition, VenueDefinition};
use rotunda_booking::ticket_key::unit_tag;
use rotunda_front::language::Localizer;
use serde::Serialize;
use utoipa::ToSchema;

/// A unit of a product, for offline gates.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GateUnit<'a> {
    /// The unit tag in the QR codes of its tickets.
    tag: u16,
    /// Product id.
    #[schema(example = "general")]
    product: &'a str,
    /// Name of the product, in the chosen language.
    product_name: &'a str,
    /// Whether visitors may leave and come back.
    re_entry: bool,
    /// True if the product's tickets bear a name, which only an online scan returns.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    named: bool,
    /// Unit id.
    #[schema(example = "student")]
    unit: &'a str,
    #[serde(flatten)]
    details: UnitDetails,
}

/// What a gate shows about a unit.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct UnitDetails {
    /// Type of the unit in the resellers' standard (OCTO).
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    #[schema(example = "STUDENT")]
    kind: Option<String>,
    /// Name of the unit in the chosen language, if the catalogue has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// Number of persons in one unit. Each of them has a ticket of their own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pax: Option<u32>,
    /// Whether staff should see an identity card, or proof of what the unit requires, such as a membership.
    #[serde(skip_serializing_if = "Option::is_none")]
    proof_required: Option<bool>,
}

impl UnitDetails {
    /// No details, for a unit that is not in the catalogue.
    pub(crate) const NONE: Self = Self {
        kind: None,
        name: None,
        pax: None,
        proof_required: None,
    };

    /// The details of the unit with these ids.
    pub(crate) fn find(venue: &VenueDefinition, product: &str, unit: &str, localizer: &mut Localizer) -> Self {
        let product = venue.products.iter().find(|known| known.slug == product);
        let unit = product.and_then(|product| product.units.iter().find(|known| known.slug == unit));
        unit.map_or(Self::NONE, |unit| Self::of(venue, unit, localizer))
    }

    fn of(venue: &VenueDefinition, unit: &UnitDefinition, localizer: &mut Localizer) -> Self {
        let name = localizer.name(&venue.language, unit.name.as_deref().unwrap_or_default(), &unit.texts);
        Self {
            kind: Some(unit.kind.clone()),
            name: (!name.is_empty()).then(|| name.to_owned()),
            pax: Some(unit.pax),
            proof_required: Some(unit.id_required || unit.requires.is_some()),
        }
    }
}

/// The units of all products, in the order of the catalogue. Units that share a tag are omitted: a gate should rather
/// show no unit than a wrong one.
pub(super) fn all<'a>(venue: &'a VenueDefinition, localizer: &mut Localizer) -> Vec<GateUnit<'a>> {
    let mut units = Vec::new();
    let mut uses: BTreeMap<u16, usize> = BTreeMap::new();
    for product in &venue.products {
        let product_name = localizer.name(&venue.language, &product.name, &product.texts);
        for unit in &product.units {
            let tag = unit_tag(&product.slug, &unit.slug);
            *uses.entry(tag).or_default() += 1;
            units.push(GateUnit {
                tag,
                product: &product.slug,
                product_name,
                re_entry: product.re_entry,
                named: product.form.names.is_some(),
                unit: &unit.slug,
                details: UnitDetails::of(venue, unit, localizer),
            });
        }
    }
    units.retain(|unit| uses.get(&unit.tag) == Some(&1));
    units
}
