//! The parts of the API's responses that only some catalogues have: channels, price rules, fees, doors and passes.

use std::collections::BTreeMap;

use jiff::civil::Date;
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{Money, Parsed};

/// The channel of the shop's orders.
pub(crate) const WEB: &str = "web";

/// The channels to which something is limited; empty for all.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Channels(Vec<String>);

impl Channels {
    pub(crate) fn allow(&self, channel: &str) -> bool {
        self.0.is_empty() || self.0.iter().any(|own| own == channel)
    }
}

/// Pages read rules only to describe prices. Slots have the resulting ones.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct PriceRule {
    pub(crate) channels: Channels,
    pub(crate) min_quantity: Option<u32>,
    units: Vec<String>,
    pub(crate) prices: BTreeMap<String, Money>,
    pub(crate) basis_points: i64,
    #[serde(flatten)]
    others: BTreeMap<String, IgnoredAny>,
}

impl PriceRule {
    pub(crate) fn concerns(&self, unit: &str) -> bool {
        (self.units.is_empty() || self.units.iter().any(|own| own == unit))
            && (self.prices.is_empty() || self.prices.contains_key(unit))
    }

    /// Whether the channel is the rule's only condition.
    pub(crate) fn is_price_of_channel(&self) -> bool {
        let is_unconditional = self.others.keys().all(|field| field == "name" || field == "language");
        is_unconditional && self.min_quantity.is_none() && !self.channels.0.is_empty()
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Fee {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) amount: Money,
    pub(crate) per: Per,
    #[serde(default)]
    pub(crate) channels: Channels,
    pub(crate) also_free: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Per {
    Ticket,
    Order,
}

/// A fee of an order.
#[derive(Debug, Deserialize)]
pub(crate) struct FeeLine {
    pub(crate) fee: String,
    pub(crate) name: String,
    pub(crate) quantity: u32,
    pub(crate) total: Money,
    #[serde(default)]
    pub(crate) cancelled: bool,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Door {
    pub(crate) name: String,
    /// `slot` or `day`.
    pub(crate) valid: String,
}

/// The terms and the state of a pass that was sold.
#[derive(Debug, Deserialize)]
pub(crate) struct SoldPass {
    pub(crate) good: String,
    pub(crate) days: u32,
    pub(crate) entries: String,
    pub(crate) use_by: Parsed<Date>,
    pub(crate) first_day: Option<Parsed<Date>>,
    pub(crate) last_day: Option<Parsed<Date>>,
}

/// Whom a pass admits, and to which products.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct PassLimits {
    /// Empty for all.
    pub(crate) products: Vec<String>,
    pub(crate) id_required: bool,
    pub(crate) pax: u32,
}
