//! Products in a catalogue file, with their price rules and units.

use std::collections::BTreeMap;

use serde::Deserialize;
use utoipa::ToSchema;

use super::translations::{NameTranslation, Translation, by_language};
use super::{
    BasisPoints, DoorDescription, FeeDescription, OpeningDescription, QuestionDescription, RatioDescription,
    ReleaseDescription, TermsDescription, TranslationDescription,
};

/// Start times on some days.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Starts")]
#[schema(as = NetworkFileStarts)]
pub struct StartsDescription {
    /// Weekdays: `mon`, `tue`, `wed`, `thu`, `fri`, `sat`, `sun`. With `dates`, the default is the whole week.
    pub days: Option<Vec<String>>,
    /// The days of the year, written as in the venue's `closed`. Default: all.
    pub dates: Option<Vec<String>>,
    /// The times, for example `11:00`.
    pub at: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Product")]
#[schema(as = NetworkFileProduct)]
pub struct ProductDescription {
    /// Product id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Description for visitors.
    pub description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, Translation>")]
    #[schema(value_type = BTreeMap<String, Translation>)]
    pub translations: Vec<TranslationDescription>,
    /// `timed` (time slots), `guided` (tours with a guide), `group` (groups such as schools) or `day` (day passes).
    pub kind: String,
    /// Minutes from the start of one slot to the next; not for `day`. With `starts`: how long a slot admits visitors,
    /// by default 15.
    pub slot_minutes: Option<i64>,
    /// Minutes that a visitor stays in the building; not for `day`.
    pub visit_minutes: Option<i64>,
    /// Places per slot; not for `day`.
    pub capacity_per_slot: Option<i64>,
    /// Places per day; only for `day`.
    pub capacity_per_day: Option<i64>,
    /// The last slot starts at least this many minutes before closing.
    // A day pass admits visitors until then.
    pub last_entry_before_close_minutes: Option<i64>,
    /// Start of sales in the venue's local time, for example `2027-01-15T10:00`.
    pub on_sale: Option<String>,
    /// Number of days that can be booked ahead, today included; at most 366. Default: 90.
    pub book_ahead_days: Option<i64>,
    /// Duration of a hold in minutes. Default: the network's.
    pub hold_minutes: Option<i64>,
    /// Minimum number of units in one booking. Default: 1.
    pub min_units_per_booking: Option<i64>,
    /// Maximum number of units in one booking. Default: the network's.
    pub max_units_per_booking: Option<i64>,
    /// Minimum number of visitors of a tour. A tour with fewer is cancelled at its cutoff. Only for `guided`.
    pub min_to_run: Option<i64>,
    /// Minutes from the cutoff to the start of a tour; only with `min_to_run`. Default: 60.
    pub cutoff_minutes: Option<i64>,
    /// Maximum number of simultaneous tours; only for `guided`.
    pub guides: Option<i64>,
    /// Whether visitors may leave and come back with the same ticket. Default: `false`.
    pub re_entry: Option<bool>,
    /// Gates admit visitors this many minutes before the start of their slot. Default: 15.
    pub early_entry_minutes: Option<i64>,
    /// The ticket types.
    pub units: Vec<UnitDescription>,
    /// Tax rate in hundredths of a percent. Default: the venue's.
    #[schema(inline)]
    pub tax_basis_points: Option<BasisPoints>,
    /// Price rules, at most 50. All that match a slot add up.
    #[serde(default)]
    pub price_rules: Vec<PriceRuleDescription>,
    /// The only days on which the product takes place, written as in the venue's `closed`. Default: all.
    pub dates: Option<Vec<String>>,
    /// The product's own hours, instead of the venue's `opening` and `special_days`. They end by `24:00`.
    #[serde(default)]
    pub opening: Vec<OpeningDescription>,
    /// The product's only start times, whatever the venue's hours are; not for `day`.
    #[serde(default)]
    pub starts: Vec<StartsDescription>,
    /// Gates admit visitors this many minutes after the end of their slot. Default: 0.
    pub late_entry_minutes: Option<i64>,
    /// Gates and all sales close this many minutes before the start of a slot; 0 admits no latecomers. Default: gates
    /// admit until the end of the slot.
    pub entry_closes_minutes_before: Option<i64>,
    /// Whether a booking has its slot to itself. Default: `false`.
    pub private: Option<bool>,
    /// Days on which the product does not take place, written as in the venue's `closed`.
    #[serde(default)]
    pub closed: Vec<String>,
    /// Visitors book at least this many hours before the slot; staff can book later. Default: 0.
    pub min_notice_hours: Option<i64>,
    /// When a day's places go on sale for visitors, in at most 4 batches. Default: by `book_ahead_days`.
    #[serde(default)]
    pub release: Vec<ReleaseDescription>,
    /// The channels that sell it: `web`, `kiosk`, `counter`, `reseller`, `phone`. Default: all.
    pub channels: Option<Vec<String>>,
    /// Places of each slot that only one channel sells, by channel.
    #[serde(default)]
    pub keep: BTreeMap<String, i64>,
    /// Booking fees, at most 5.
    #[serde(default)]
    pub fees: Vec<FeeDescription>,
    /// The terms on which buyers cancel. Default: the venue's.
    pub refund: Option<TermsDescription>,
    /// The terms on which buyers change their visit. Default: the venue's.
    pub change: Option<TermsDescription>,
    /// Whose names are needed: `buyer` or `each`. Default: none.
    pub names: Option<String>,
    /// Questions for the buyer, at most 10.
    #[serde(default)]
    pub questions: Vec<QuestionDescription>,
    /// The doors at each of which a ticket admits once, at most 8.
    #[serde(default)]
    pub doors: Vec<DoorDescription>,
}

/// Sets, raises or lowers the prices of the slots that meet all its conditions. Dates and times are those of the
/// slot's start, in the venue's time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct PriceRule")]
#[schema(as = NetworkFilePriceRule)]
pub struct PriceRuleDescription {
    /// Display name.
    #[schema(example = "Early bird")]
    pub name: Option<String>,
    /// Translations of the name, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, NameTranslation>")]
    #[schema(value_type = BTreeMap<String, NameTranslation>)]
    pub translations: Vec<TranslationDescription>,
    /// Weekdays: `mon`, `tue`, `wed`, `thu`, `fri`, `sat`, `sun`. Default: all.
    pub days: Option<Vec<String>>,
    /// The slot starts at this time or later, for example `11:00`. Not for a product of kind `day`.
    pub from: Option<String>,
    /// The slot starts before this time, up to `24:00`. If it is earlier than `from`, the span contains midnight.
    pub to: Option<String>,
    /// The slot starts on this date or later, for example `2027-07-01`.
    pub first_day: Option<String>,
    /// The slot starts on this date or earlier.
    pub last_day: Option<String>,
    /// The sale is at least this many calendar days before the slot.
    pub min_days_ahead: Option<i64>,
    /// The sale is at most this many calendar days before the slot; 0 is the same day.
    pub max_days_ahead: Option<i64>,
    /// At least this share of the slot's places is confirmed, in hundredths of a percent. Holds do not count.
    pub min_sold_basis_points: Option<i64>,
    /// The change, in hundredths of a percent of each unit's `price`: -1000 is 10 % less. A rule has either this or
    /// `prices`.
    pub basis_points: Option<i64>,
    /// The slot starts on one of these days, written as in the venue's `closed`.
    pub dates: Option<Vec<String>>,
    /// Ids of the units whose prices `basis_points` changes. Default: all.
    pub units: Option<Vec<String>>,
    /// Prices in minor units, by unit id. Those of the last matching rule replace the units' own, and changes apply to
    /// them.
    #[serde(default)]
    pub prices: BTreeMap<String, i64>,
    /// The sale is in one of these channels: `web`, `kiosk`, `counter`, `reseller`, `phone`. Default: all.
    pub channels: Option<Vec<String>>,
    /// The booking has at least this many tickets in the slot whose price the rule changes.
    pub min_quantity: Option<i64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Unit")]
#[schema(as = NetworkFileUnit)]
pub struct UnitDescription {
    /// Unit id.
    pub id: String,
    /// Display name. Without one, shops show their own name for the type.
    pub name: Option<String>,
    /// Description for visitors.
    pub description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, Translation>")]
    #[schema(value_type = BTreeMap<String, Translation>)]
    pub translations: Vec<TranslationDescription>,
    /// Type in the resellers' standard (OCTO), for example `ADULT`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Price in minor units of the currency, tax included, before price rules.
    pub price: i64,
    /// Price rules do not lower the price below this.
    pub min_price: Option<i64>,
    /// Price rules do not raise the price above this.
    pub max_price: Option<i64>,
    /// Number of people that one unit admits. Default: 1.
    pub pax: Option<i64>,
    /// Minimum age in years. Shown to visitors and checked by staff.
    pub min_age: Option<i64>,
    /// Maximum age in years. Shown to visitors and checked by staff.
    pub max_age: Option<i64>,
    /// Ids of units of this product, of which at least one must be booked for the same slot.
    #[serde(default)]
    pub accompanied_by: Vec<String>,
    /// Maximum quantity in one booking.
    pub max_quantity: Option<i64>,
    /// Kind of claim that the visitor must prove, for example `membership`.
    pub requires: Option<String>,
    /// Whether staff check an identity card. Default: `false`.
    pub id_required: Option<bool>,
    /// The channels that sell it: `web`, `kiosk`, `counter`, `reseller`, `phone`. Default: all.
    pub channels: Option<Vec<String>>,
    /// With it, the buyer chooses the number of people, from `pax` to this.
    pub max_pax: Option<i64>,
    /// How many of this unit a booking can have for each of another unit in the same slot, by unit id.
    #[serde(default)]
    pub max_per: BTreeMap<String, RatioDescription>,
    /// With it, the buyer names the price, from `price` upwards. Shops propose this one.
    pub suggested_price: Option<i64>,
}
