//! Releases, fees, terms, questions and doors in a catalogue file.

use std::collections::BTreeMap;

use serde::Deserialize;
use utoipa::ToSchema;

use super::TranslationDescription;
use super::translations::{NameTranslation, by_language};

/// One batch of a day's places. It has `monthly` with `months_ahead`, `weekly` with `weeks_ahead`, `days_ahead`, or
/// `months_ahead` alone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Release")]
#[schema(as = NetworkFileRelease)]
pub struct ReleaseDescription {
    /// The day of the month on which a whole month goes on sale.
    pub monthly: Option<i64>,
    /// With `monthly`: 1 for the next month. Alone: each day goes on sale this many months before.
    pub months_ahead: Option<i64>,
    /// The weekday on which a week from Monday to Sunday goes on sale, such as `tue`.
    pub weekly: Option<String>,
    /// With `weekly`: 1 for the next week.
    pub weeks_ahead: Option<i64>,
    /// Each day goes on sale this many days before; 0 is the day itself.
    pub days_ahead: Option<i64>,
    /// The local time. Default: `00:00`.
    pub at: Option<String>,
    /// The share of each slot's places, in hundredths of a percent. Default: the rest.
    pub share_basis_points: Option<i64>,
}

/// A booking fee: a line that the buyer cannot remove.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Fee")]
#[schema(as = NetworkFileFee)]
pub struct FeeDescription {
    /// Fee id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Translations of the name, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, NameTranslation>")]
    #[schema(value_type = BTreeMap<String, NameTranslation>)]
    pub translations: Vec<TranslationDescription>,
    /// In minor units of the currency, tax included.
    pub amount: i64,
    /// `ticket` or `order`. Default: `ticket`.
    pub per: Option<String>,
    /// The channels that charge it: `web`, `kiosk`, `counter`, `reseller`, `phone`. Default: all.
    pub channels: Option<Vec<String>>,
    /// Whether free tickets cost the fee too. Default: `false`.
    pub also_free: Option<bool>,
}

/// Terms of refund or change: `never`, one deadline, or up to 5 deadlines with their fees.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(
    untagged,
    expecting = "write never, or a deadline such as { until_hours_before: 24 }"
)]
#[schema(as = NetworkFileTerms)]
pub enum TermsDescription {
    /// `never`.
    Word(String),
    /// Several deadlines. The earliest that has not passed counts.
    Steps(Vec<TermStepDescription>),
    /// One deadline.
    Step(TermStepDescription),
}

/// The fee until one deadline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct TermStep")]
#[schema(as = NetworkFileTermStep)]
pub struct TermStepDescription {
    /// The deadline, in hours before the start of the slot. Default: 0.
    pub until_hours_before: Option<i64>,
    /// The fee for each unit, in minor units. Default: 0.
    pub fee: Option<i64>,
    /// A further fee, in hundredths of a percent of the price. Default: 0.
    pub fee_basis_points: Option<i64>,
}

/// A question for the buyer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Question")]
#[schema(as = NetworkFileQuestion)]
pub struct QuestionDescription {
    /// Question id.
    pub id: String,
    /// The question as buyers read it.
    pub label: String,
    /// An explanation, such as the words of a declaration.
    pub description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default)]
    pub translations: BTreeMap<String, QuestionTranslation>,
    /// `text`, `yes_no` or `choice`. Default: `text`.
    pub kind: Option<String>,
    /// `order` or `ticket`. Default: `order`.
    pub per: Option<String>,
    /// Whether a buyer must answer. Default: `false`.
    pub required: Option<bool>,
    /// The options of a `choice`: 1 to 250.
    #[serde(default)]
    pub options: Vec<String>,
    /// Whether an online gate shows the answer. Default: `false`.
    pub show_at_gate: Option<bool>,
}

/// A question in another language.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct QuestionTranslation")]
#[schema(as = NetworkFileQuestionTranslation)]
pub struct QuestionTranslation {
    /// Translated label.
    pub label: String,
    /// Translated description.
    pub description: Option<String>,
    /// Translated options: all of them in their order, or none.
    #[serde(default)]
    pub options: Vec<String>,
}

/// A door at which a ticket admits once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Door")]
#[schema(as = NetworkFileDoor)]
pub struct DoorDescription {
    /// Door id.
    pub id: String,
    /// Display name. Default: the id.
    pub name: Option<String>,
    /// Translations of the name, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, NameTranslation>")]
    #[schema(value_type = BTreeMap<String, NameTranslation>)]
    pub translations: Vec<TranslationDescription>,
    /// `slot` or `day`: when the door admits. Default: `slot`.
    pub valid: Option<String>,
}
