//! Units: the ticket types of a product.

use std::ops::RangeInclusive;

use super::{Channels, Texts};
use crate::codec::wire::Wire;

/// A ticket type.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnitDefinition {
    /// Unit id.
    pub slug: String,
    /// Display name, if the catalogue has one.
    pub name: Option<String>,
    /// Description and translations.
    pub texts: Texts,
    /// Type in the resellers' standard (OCTO), such as `ADULT`.
    pub kind: String,
    /// List price in minor units, tax included. The product's price rules start from it.
    pub price: i64,
    /// Number of persons that one unit admits.
    pub pax: u32,
    /// Minimum age in years. Shown to visitors and checked by staff, not by the rules.
    pub min_age: Option<u32>,
    /// Maximum age in years. Shown to visitors and checked by staff, not by the rules.
    pub max_age: Option<u32>,
    /// The booking must contain at least one of these units for the same slot.
    pub accompanied_by: Vec<String>,
    /// Maximum quantity in one booking.
    pub max_quantity: Option<u32>,
    /// Kind of claim that the visitor must show, such as `membership`.
    pub requires: Option<String>,
    /// Whether staff check an identity card. Shown at the gate, not checked by the rules.
    pub id_required: bool,
    /// Channels, family size, companions and a price that the buyer names.
    pub rules: UnitRules,
}

impl UnitDefinition {
    /// The numbers of persons that a line may name for one ticket.
    #[must_use]
    pub fn persons(&self) -> RangeInclusive<u32> {
        self.pax..=self.rules.max_pax.unwrap_or(self.pax)
    }

    /// The number of this unit that `max_per` allows, if the party has more. The party is the id and quantity of each
    /// unit in one slot.
    #[must_use]
    pub fn exceeded_allowance(&self, party: &[(&str, u32)]) -> Option<u32> {
        // Fractions add up before the sum is rounded down. Each is rounded up to this scale, so three thirds are one.
        const SCALE: u128 = 1 << 48;
        if self.rules.max_per.is_empty() {
            return None;
        }
        let count = |id: &str| -> u128 {
            let lines = party.iter().filter(|(unit, _)| *unit == id);
            lines.map(|(_, quantity)| u128::from(*quantity)).sum()
        };
        let parts = self.rules.max_per.iter();
        let parts =
            parts.map(|(id, ratio)| (count(id) * u128::from(ratio.count) * SCALE).div_ceil(ratio.per.max(1).into()));
        let allowed = parts.fold(0, u128::saturating_add) / SCALE;
        (count(&self.slug) > allowed).then(|| u32::try_from(allowed).unwrap_or(u32::MAX))
    }
}

/// The settings of a unit that need version 4 of the rules.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct UnitRules {
    /// The channels that sell it.
    pub channels: Channels,
    /// If set, the buyer chooses the number of persons, from `pax` to this.
    pub max_pax: Option<u32>,
    /// Limits its quantity by that of other units in the same slot, which are named by id. Their allowances add up.
    pub max_per: Vec<(String, Ratio)>,
    /// If set, the buyer names the price, from the unit's own upwards; shops propose this one. In minor units.
    pub suggested_price: Option<i64>,
}

/// A number of one unit for a number of another, such as one teacher for ten pupils.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Ratio {
    /// The number of the limited unit.
    pub count: u32,
    /// The number of the other unit: 1 to 100.
    pub per: u32,
}
