//! A product's unit as the API shows it.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{ProductDefinition, RatioDescription, UnitDefinition, VenueDefinition};
use serde::Serialize;
use utoipa::ToSchema;

use super::Localizer;
use crate::views::Money;

/// A unit: a ticket type of a product.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Unit<'a> {
    /// Unit id.
    id: &'a str,
    /// Name, if the catalogue has one. Otherwise shops show their own name for the `type`.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    /// Language of name and description, as a BCP 47 tag.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
    /// Description, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// Unit type as resellers use it, for example `ADULT`.
    #[serde(rename = "type")]
    kind: &'a str,
    price: Money<'static>,
    /// Price rules do not lower the price below this.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_price: Option<Money<'static>>,
    /// Price rules do not raise the price above this.
    #[serde(skip_serializing_if = "Option::is_none")]
    max_price: Option<Money<'static>>,
    /// Number of people that one unit admits. Each of them gets a ticket.
    pax: u32,
    /// Minimum age in years.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_age: Option<u32>,
    /// Maximum age in years.
    #[serde(skip_serializing_if = "Option::is_none")]
    max_age: Option<u32>,
    /// Ids of units of which at least one must be booked for the same slot.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    accompanied_by: &'a [String],
    /// Maximum quantity in one booking.
    #[serde(skip_serializing_if = "Option::is_none")]
    max_quantity: Option<u32>,
    /// What the visitor must have, such as a membership.
    #[serde(skip_serializing_if = "Option::is_none")]
    requires: Option<&'a str>,
    /// Whether the visitor must show an identity card.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    id_required: bool,
    /// The only channels that sell it; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    channels: Vec<&'static str>,
    /// With it, a line's `pax` chooses the number of people, up to this.
    #[serde(skip_serializing_if = "Option::is_none")]
    max_pax: Option<u32>,
    /// How many of this unit a booking can have for each of another unit in the same slot, by unit id.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    max_per: BTreeMap<&'a str, f64>,
    /// With it, a line's `amount` names the price, from `price` upwards.
    #[serde(skip_serializing_if = "Option::is_none")]
    suggested_price: Option<Money<'static>>,
}

impl<'a> Unit<'a> {
    pub(super) fn new(
        venue: &'a VenueDefinition,
        product: &ProductDefinition,
        unit: &'a UnitDefinition,
        localizer: &mut Localizer,
    ) -> Self {
        let limits = product.pricing.limits_of(&unit.slug);
        let money = |amount| Money::owned(amount, &venue.currency);
        // A unit without a name of its own may have a translated name.
        let has_no_texts = unit.name.is_none() && unit.texts.is_empty();
        let name = unit.name.as_deref().unwrap_or_default();
        let texts = (!has_no_texts).then(|| localizer.texts(&venue.language, name, &unit.texts));
        Self {
            id: &unit.slug,
            name: texts.map(|texts| texts.name).filter(|name| !name.is_empty()),
            language: texts.and_then(|texts| texts.language),
            description: texts.and_then(|texts| texts.description),
            kind: &unit.kind,
            price: money(unit.price),
            min_price: limits.and_then(|limits| limits.min_price).map(money),
            max_price: limits.and_then(|limits| limits.max_price).map(money),
            pax: unit.pax,
            min_age: unit.min_age,
            max_age: unit.max_age,
            accompanied_by: &unit.accompanied_by,
            max_quantity: unit.max_quantity,
            requires: unit.requires.as_deref(),
            id_required: unit.id_required,
            channels: unit.rules.channels.names(),
            max_pax: unit.rules.max_pax,
            max_per: unit
                .rules
                .max_per
                .iter()
                .map(|(id, ratio)| (id.as_str(), RatioDescription::from(*ratio).0))
                .collect(),
            suggested_price: unit.rules.suggested_price.map(money),
        }
    }
}
