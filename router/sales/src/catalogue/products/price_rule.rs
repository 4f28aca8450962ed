//! A product's price rule as the API shows it, with the fields of the catalogue file.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{self, EVERY_DAY, VenueDefinition, clock_time, weekday_names};
use serde::Serialize;
use utoipa::ToSchema;

use super::Localizer;
use crate::views::Money;

/// Sets, raises or lowers the prices of the slots that meet all its conditions. A missing condition always holds. Dates
/// and times are those of the slot's start, in the venue's time.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PriceRule<'a> {
    /// Name, in the chosen language, if the catalogue has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "Early bird")]
    name: Option<&'a str>,
    /// Language of the name, as a BCP 47 tag.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
    /// Weekdays, from `mon` to `sun`.
    #[serde(skip_serializing_if = "Option::is_none")]
    days: Option<Vec<&'static str>>,
    /// The slot starts at this time or later.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "11:00")]
    from: Option<String>,
    /// The slot starts before this time. If it is earlier than `from`, the span contains midnight.
    #[serde(skip_serializing_if = "Option::is_none")]
    to: Option<String>,
    /// The slot starts on this date or later.
    #[serde(skip_serializing_if = "Option::is_none")]
    first_day: Option<String>,
    /// The slot starts on this date or earlier.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_day: Option<String>,
    /// The sale is at least this many calendar days before the slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_days_ahead: Option<u32>,
    /// The sale is at most this many calendar days before the slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    max_days_ahead: Option<u32>,
    /// At least this share of the slot's places is confirmed, in hundredths of a percent.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_sold_basis_points: Option<u32>,
    /// The change, in hundredths of a percent of each unit's `price`; 0 if the rule has `prices`.
    #[schema(example = -1000)]
    basis_points: i32,
    /// The slot starts on one of these days, in the notation of the catalogue file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["first sun"]))]
    dates: Vec<String>,
    /// Ids of the units whose prices `basis_points` changes; missing for all.
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    units: &'a [String],
    /// Prices that replace those of the units, by unit id. The last matching rule counts.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    prices: BTreeMap<String, Money<'static>>,
    /// The sale is in one of these channels.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    channels: Vec<&'static str>,
    /// The booking has at least this many tickets in the slot whose price the rule changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_quantity: Option<u32>,
}

impl<'a> PriceRule<'a> {
    pub(super) fn new(venue: &'a VenueDefinition, rule: &'a catalogue::PriceRule, localizer: &mut Localizer) -> Self {
        let texts = rule.name.as_ref();
        let texts = texts.map(|name| localizer.texts(&venue.language, name, &rule.texts));
        let price = |(unit, price): &(String, i64)| (unit.clone(), Money::owned(*price, &venue.currency));
        Self {
            name: texts.map(|texts| texts.name),
            language: texts.and_then(|texts| texts.language),
            days: (rule.days != EVERY_DAY).then(|| weekday_names(rule.days)),
            from: (rule.from_minute != 0).then(|| clock_time(rule.from_minute)),
            to: (rule.to_minute != 1_440).then(|| clock_time(rule.to_minute)),
            first_day: rule.first_day.map(|day| day.to_string()),
            last_day: rule.last_day.map(|day| day.to_string()),
            min_days_ahead: rule.min_days_ahead,
            max_days_ahead: rule.max_days_ahead,
            min_sold_basis_points: rule.min_sold_basis_points,
            basis_points: rule.basis_points,
            dates: rule.dates.texts(),
            units: &rule.units,
            channels: rule.channels.names(),
            min_quantity: rule.min_quantity,
            prices: rule.prices.iter().map(price).collect(),
        }
    }
}
