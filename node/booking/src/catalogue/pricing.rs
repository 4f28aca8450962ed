//! What a product's prices depend on besides the list prices of its units: price rules, their limits, and the tax rate.
//!
//! These are only the settings. [`crate::pricing`] evaluates them.

use super::{Channels, Dates, Texts};
use crate::time::ServiceDay;

/// The mask of [`PriceRule::days`] with all seven weekdays.
pub const EVERY_DAY: u8 = 0x7f;

/// The tax rate and price rules of a product. By default it is sold at its list prices, with the venue's tax rate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pricing {
    /// Tax included in the product's prices, in basis points; `None` for the venue's rate.
    pub tax_basis_points: Option<u32>,
    /// Price rules, in the order of the file. All that match add up.
    pub rules: Vec<PriceRule>,
    /// Floors and ceilings of the units that have one, in the order of the product's units.
    pub limits: Vec<PriceLimits>,
}

impl Pricing {
    /// The floor and ceiling of a unit, if it has either.
    #[must_use]
    pub fn limits_of(&self, unit: &str) -> Option<&PriceLimits> {
        self.limits.iter().find(|limits| limits.unit == unit)
    }
}

/// Sets, raises or lowers the prices of the slots that meet all its conditions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PriceRule {
    /// Display name, such as "Early bird".
    pub name: Option<String>,
    /// Translations of the name.
    pub texts: Texts,
    /// Weekdays of the slot's local start, as a bit mask; bit 0 is Monday.
    pub days: u8,
    /// The slot starts at this time or later, in minutes after local midnight.
    pub from_minute: u16,
    /// The slot starts before this time, in minutes after local midnight, up to 1440. If it is before `from_minute`,
    /// the span contains midnight.
    pub to_minute: u16,
    /// The slot starts on this local date or later.
    pub first_day: Option<ServiceDay>,
    /// The slot starts on this local date or earlier.
    pub last_day: Option<ServiceDay>,
    /// At least this many local dates lie between the sale and the slot: 0 is the same date, 1 the day before.
    pub min_days_ahead: Option<u32>,
    /// At most this many local dates lie between the sale and the slot.
    pub max_days_ahead: Option<u32>,
    /// At least this share of the slot's places is confirmed, in basis points.
    pub min_sold_basis_points: Option<u32>,
    /// The slot starts on one of these local dates; empty for all.
    pub dates: Dates,
    /// Ids of the units whose prices `basis_points` changes; empty for all.
    pub units: Vec<String>,
    /// The change, in basis points of a unit's list price: -1000 is 10 % less. It is 0 if the rule has `prices`.
    pub basis_points: i32,
    /// Prices that replace the list prices, by unit id.
    pub prices: Vec<(String, i64)>,
    /// The sale is in one of these channels.
    pub channels: Channels,
    /// The booking has at least this many tickets in the slot whose price the rule changes.
    pub min_quantity: Option<u32>,
}

impl PriceRule {
    /// A rule without a name that matches every slot.
    #[must_use]
    pub fn always(basis_points: i32) -> Self {
        Self {
            name: None,
            texts: Texts::default(),
            days: EVERY_DAY,
            from_minute: 0,
            to_minute: 1_440,
            first_day: None,
            last_day: None,
            min_days_ahead: None,
            max_days_ahead: None,
            min_sold_basis_points: None,
            dates: Dates::default(),
            units: Vec::new(),
            basis_points,
            prices: Vec::new(),
            channels: Channels::default(),
            min_quantity: None,
        }
    }

    /// Whether the rule changes the price of a unit.
    #[must_use]
    pub fn concerns(&self, unit: &str) -> bool {
        (self.units.is_empty() || self.units.iter().any(|id| id == unit))
            && (self.prices.is_empty() || self.price_of(unit).is_some())
    }

    /// The price that the rule sets for a unit.
    #[must_use]
    pub fn price_of(&self, unit: &str) -> Option<i64> {
        self.prices.iter().find(|(id, _)| id == unit).map(|(_, price)| *price)
    }
}

/// The range that price rules cannot take a unit's price out of. It contains the list price.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PriceLimits {
    /// Unit id.
    pub unit: String,
    /// The floor, in minor units.
    pub min_price: Option<i64>,
    /// The ceiling, in minor units.
    pub max_price: Option<i64>,
}
