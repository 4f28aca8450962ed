//! Units: the ticket types of a product.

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
