//! The responses of the HTTP API, as far as pages read them. `router/openapi.json` describes the fields.

mod order;
mod rules;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::str::FromStr;

use jiff::civil::{Date, DateTime};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, Zoned};
use rotunda_languages::Currency;
use rotunda_languages::terms::Rule;
use serde::{Deserialize, Deserializer};

pub(crate) use self::order::*;
pub(crate) use self::rules::{Channels, Door, Fee, FeeLine, PassLimits, Per, PriceRule, SoldPass, WEB};

/// A value that the API writes as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Parsed<T>(pub(crate) T);

impl<'de, T: FromStr<Err: Display>> Deserialize<'de> for Parsed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <&str>::deserialize(deserializer)?;
        text.parse().map(Self).map_err(serde::de::Error::custom)
    }
}

/// An instant with the local time of its museum. Pages show this local time, so they agree with the slot's id even if
/// the zone's rules have changed since the slot was planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Moment {
    pub(crate) local: DateTime,
    pub(crate) offset: Offset,
    pub(crate) instant: Timestamp,
}

impl FromStr for Moment {
    type Err = jiff::Error;

    fn from_str(text: &str) -> Result<Self, jiff::Error> {
        let pieces = Pieces::parse(text)?;
        let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
        let offset = pieces.to_numeric_offset().unwrap_or(Offset::UTC);
        let instant = offset.to_timestamp(local)?;
        Ok(Self { local, offset, instant })
    }
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
pub(crate) struct Money {
    pub(crate) amount: i64,
}

#[derive(Debug, Deserialize)]
pub(crate) struct VenuePage {
    pub(crate) data: Vec<Venue>,
    pub(crate) has_more: bool,
    pub(crate) next_cursor: String,
}

/// A venue, or its shorter entry in a list.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Venue {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    pub(crate) network: Option<String>,
    pub(crate) network_name: Option<String>,
    pub(crate) city: String,
    pub(crate) address: Option<String>,
    pub(crate) time_zone: String,
    pub(crate) currency: String,
    pub(crate) currency_digits: u8,
    pub(crate) opening: Vec<Opening>,
    pub(crate) coming_hours: Option<Vec<HoursOfDay>>,
    pub(crate) closed: Vec<Parsed<Date>>,
    pub(crate) theme: Option<Theme>,
    pub(crate) links: Links,
    pub(crate) embed_origins: Vec<String>,
    pub(crate) checkout_minutes: u32,
    /// Present if the museum issues invoices.
    pub(crate) seller: Option<serde::de::IgnoredAny>,
}

impl Venue {
    pub(crate) fn currency(&self) -> Currency<'_> {
        Currency {
            code: &self.currency,
            digits: self.currency_digits,
        }
    }

    /// An instant in the museum's time zone.
    pub(crate) fn local(&self, instant: Timestamp) -> Zoned {
        instant.to_zoned(TimeZone::get(&self.time_zone).unwrap_or(TimeZone::UTC))
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Opening {
    pub(crate) days: Vec<String>,
    pub(crate) from: String,
    pub(crate) to: String,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct HoursOfDay {
    pub(crate) day: Parsed<Date>,
    pub(crate) from: String,
    pub(crate) to: String,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Theme {
    pub(crate) colour: Option<String>,
    pub(crate) dark_colour: Option<String>,
    pub(crate) pattern: Option<String>,
    pub(crate) picture: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq)]
pub(crate) struct Links {
    pub(crate) terms: Option<String>,
    pub(crate) privacy: Option<String>,
    pub(crate) imprint: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Products {
    pub(crate) products: Vec<Product>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Product {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    pub(crate) kind: String,
    pub(crate) on_sale: Option<Parsed<Timestamp>>,
    names: Option<serde::de::IgnoredAny>,
    questions: Vec<serde::de::IgnoredAny>,
    pub(crate) book_ahead_days: i32,
    pub(crate) dates: Vec<String>,
    pub(crate) min_units_per_booking: u32,
    pub(crate) max_units_per_booking: u32,
    pub(crate) units: Vec<Unit>,
    channels: Channels,
    /// The places that only one channel sells.
    pub(crate) keep: BTreeMap<String, u32>,
    pub(crate) min_notice_hours: Option<u32>,
    pub(crate) entry_closes_minutes_before: Option<u32>,
    pub(crate) private: bool,
    /// Pages only ask whether there are batches. Days have the resulting times.
    pub(crate) release: Vec<serde::de::IgnoredAny>,
    price_rules: Vec<PriceRule>,
    pub(crate) fees: Vec<Fee>,
    pub(crate) refund: Option<Rule>,
    pub(crate) change: Option<Rule>,
    pub(crate) doors: Vec<Door>,
}

impl Product {
    /// Whether the product asks for names or answers. An order has the resulting forms.
    pub(crate) fn has_form(&self) -> bool {
        self.names.is_some() || !self.questions.is_empty()
    }

    /// The units that a channel sells.
    pub(crate) fn units_in(&self, channel: &str) -> impl Iterator<Item = &Unit> {
        let units = self.units.iter();
        units.filter(move |unit| self.channels.allow(channel) && unit.channels.allow(channel))
    }

    pub(crate) fn price_rules_in(&self, channel: &str) -> impl Iterator<Item = &PriceRule> {
        self.price_rules.iter().filter(move |rule| rule.channels.allow(channel))
    }

    /// Whether a ticket is for a whole day, not for a time.
    pub(crate) fn is_day_pass(&self) -> bool {
        self.kind == "day"
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Unit {
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) price: Money,
    pub(crate) suggested_price: Option<Money>,
    pub(crate) channels: Channels,
    pub(crate) pax: u32,
    pub(crate) max_pax: Option<u32>,
    /// How many of this unit each ticket of another one allows.
    pub(crate) max_per: BTreeMap<String, f64>,
    pub(crate) min_age: Option<u32>,
    pub(crate) max_age: Option<u32>,
    pub(crate) accompanied_by: Vec<String>,
    pub(crate) max_quantity: Option<u32>,
    pub(crate) requires: Option<String>,
    pub(crate) id_required: bool,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Goods {
    pub(crate) goods: Vec<Good>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Good {
    pub(crate) id: String,
    pub(crate) kind: GoodKind,
    pub(crate) name: String,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    /// `None` if the buyer names the amount.
    pub(crate) price: Option<Money>,
    pub(crate) min_amount: Money,
    pub(crate) max_amount: Money,
    pub(crate) suggested: Vec<Money>,
    pub(crate) max_quantity: u32,
    pub(crate) online: bool,
    pub(crate) valid_months: Option<u32>,
    stock: Option<u32>,
    stock_per_day: Option<u32>,
    dates: Vec<String>,
    /// Only in the response for a day, as is `on_sale`.
    pub(crate) left: Option<u32>,
    pub(crate) on_sale: Option<bool>,
    /// This field and the following ones describe a pass.
    pub(crate) venues: Vec<String>,
    pub(crate) days: u16,
    pub(crate) use_within_days: u16,
    pub(crate) valid_from: String,
    pub(crate) entries: String,
    #[serde(flatten)]
    pub(crate) limits: PassLimits,
}

impl Good {
    /// Whether only the response for a day says if it can be bought.
    pub(crate) fn is_limited(&self) -> bool {
        self.stock.is_some() || self.stock_per_day.is_some() || !self.dates.is_empty()
    }
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum GoodKind {
    #[default]
    Item,
    Donation,
    GiftCard,
    Pass,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Bundles {
    pub(crate) bundles: Vec<Bundle>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Bundle {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) can_be_ordered: bool,
    pub(crate) venues: Vec<BundleVenue>,
    pub(crate) units: Vec<BundleUnit>,
    pub(crate) within_days: Option<u32>,
    /// The days on which the earliest visit can be; `None` for all.
    pub(crate) coming_dates: Option<Vec<Parsed<Date>>>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct BundleVenue {
    pub(crate) venue: String,
    pub(crate) product: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct BundleUnit {
    pub(crate) id: String,
    pub(crate) price: Money,
    pub(crate) legs: Vec<String>,
    /// `None` for all.
    pub(crate) channels: Option<Vec<String>>,
}

/// The state of a day or a slot.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    Available,
    Limited,
    SoldOut,
    Closed,
    NotOnSale,
    Over,
}

impl Status {
    pub(crate) fn can_be_booked(self) -> bool {
        matches!(self, Self::Available | Self::Limited)
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Days {
    pub(crate) days: Vec<Day>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Day {
    pub(crate) day: Parsed<Date>,
    pub(crate) status: Status,
    /// When the day's next batch of places is released.
    pub(crate) on_sale_at: Option<Parsed<Moment>>,
}

impl Day {
    /// When the first batch is released, if the day waits for it.
    pub(crate) fn sale_begins(&self) -> Option<Moment> {
        self.on_sale_at
            .filter(|_| self.status == Status::NotOnSale)
            .map(|at| at.0)
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Availability {
    pub(crate) slots: Vec<Slot>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Slot {
    pub(crate) id: String,
    pub(crate) starts_at: Parsed<Moment>,
    pub(crate) ends_at: Parsed<Moment>,
    /// `None` if it is the start.
    pub(crate) bookable_until: Option<Parsed<Timestamp>>,
    pub(crate) status: Status,
    pub(crate) vacancies: u32,
    #[serde(default)]
    pub(crate) prices: Vec<UnitPrice>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct UnitPrice {
    pub(crate) unit: String,
    pub(crate) price: Money,
}
