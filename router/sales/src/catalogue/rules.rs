//! A product's releases, fees, questions and doors as the API shows them, with the fields of the catalogue file.

use rotunda_booking::catalogue::{Door, Fee, Question, Release, ReleaseDay, VenueDefinition, WEEKDAYS, clock_time};
use rotunda_front::language::Localizer;
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

/// One batch in which a day's places go on sale. Availability has the resulting `on_sale_at`.
#[derive(Debug, Default, Serialize, ToSchema)]
pub struct ReleaseBatch {
    /// The day of the month on which a whole month goes on sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    monthly: Option<u8>,
    /// With `monthly`: 1 for the next month. Alone: each day goes on sale this many months before.
    #[serde(skip_serializing_if = "Option::is_none")]
    months_ahead: Option<u8>,
    /// The weekday on which a week from Monday to Sunday goes on sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    weekly: Option<&'static str>,
    /// With `weekly`: 1 for the next week.
    #[serde(skip_serializing_if = "Option::is_none")]
    weeks_ahead: Option<u8>,
    /// Each day goes on sale this many days before.
    #[serde(skip_serializing_if = "Option::is_none")]
    days_ahead: Option<u16>,
    /// The local time, such as `10:00`.
    at: String,
    /// The share of each slot's places, in hundredths of a percent; missing for the rest.
    #[serde(skip_serializing_if = "Option::is_none")]
    share_basis_points: Option<u32>,
}

impl From<&Release> for ReleaseBatch {
    fn from(release: &Release) -> Self {
        let mut batch = Self {
            at: clock_time(release.at_minute),
            share_basis_points: release.share_basis_points,
            ..Self::default()
        };
        match release.day {
            ReleaseDay::Monthly { day, months_ahead } => {
                (batch.monthly, batch.months_ahead) = (Some(day), Some(months_ahead))
            }
            ReleaseDay::Weekly { weekday, weeks_ahead } => {
                (batch.weekly, batch.weeks_ahead) = (WEEKDAYS.get(usize::from(weekday)).copied(), Some(weeks_ahead));
            }
            ReleaseDay::DaysAhead(days) => batch.days_ahead = Some(days),
            ReleaseDay::MonthsAhead(months) => batch.months_ahead = Some(months),
        }
        batch
    }
}

/// A booking fee.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ProductFee<'a> {
    /// Fee id.
    id: &'a str,
    /// Name, in the chosen language.
    name: &'a str,
    /// The fee, tax included.
    amount: Money<'static>,
    /// `ticket` or `order`.
    per: &'static str,
    /// The only channels that charge it; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    channels: Vec<&'static str>,
    /// Whether free tickets cost the fee too.
    also_free: bool,
}

impl<'a> ProductFee<'a> {
    pub(crate) fn new(venue: &'a VenueDefinition, fee: &'a Fee, localizer: &mut Localizer) -> Self {
        Self {
            id: &fee.slug,
            name: localizer.name(&venue.language, &fee.name, &fee.texts),
            amount: Money::owned(fee.amount, &venue.currency),
            per: fee.per.as_str(),
            channels: fee.channels.names(),
            also_free: fee.also_free,
        }
    }
}

/// A question for the buyer.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ProductQuestion<'a> {
    /// Question id.
    id: &'a str,
    /// The question, in the chosen language.
    label: &'a str,
    /// An explanation, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// `text`, `yes_no` or `choice`.
    kind: &'static str,
    /// `order` or `ticket`.
    per: &'static str,
    /// Whether a buyer must answer.
    required: bool,
    /// The options of a `choice`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    options: Vec<QuestionOption<'a>>,
    /// Whether an online gate shows the answer.
    show_at_gate: bool,
}

/// One option of a question.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct QuestionOption<'a> {
    /// The answer that chooses it.
    pub(crate) value: &'a str,
    /// The option, in the chosen language.
    pub(crate) label: &'a str,
}

impl<'a> ProductQuestion<'a> {
    pub(crate) fn new(venue: &'a VenueDefinition, question: &'a Question, localizer: &mut Localizer) -> Self {
        let texts = localizer.texts(&venue.language, &question.label, &question.texts);
        let options = question.options.iter().map(|(value, texts)| QuestionOption {
            value,
            label: localizer.name(&venue.language, value, texts),
        });
        Self {
            id: &question.slug,
            label: texts.name,
            description: texts.description,
            kind: question.kind.as_str(),
            per: question.per.as_str(),
            required: question.required,
            options: options.collect(),
            show_at_gate: question.show_at_gate,
        }
    }
}

/// A door at which a ticket admits once.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ProductDoor<'a> {
    /// Door id, for a scan.
    id: &'a str,
    /// Name, in the chosen language.
    name: &'a str,
    /// `slot` or `day`: when the door admits.
    valid: &'static str,
}

impl<'a> ProductDoor<'a> {
    pub(crate) fn new(venue: &'a VenueDefinition, door: &'a Door, localizer: &mut Localizer) -> Self {
        Self {
            id: &door.slug,
            name: localizer.name(&venue.language, &door.name, &door.texts),
            valid: door.valid.as_str(),
        }
    }
}
