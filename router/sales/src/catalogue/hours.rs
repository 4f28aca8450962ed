//! Opening hours, start times and closed days as the API shows them.

use rotunda_booking::catalogue::bounds::MAX_BOOK_AHEAD_DAYS;
use rotunda_booking::catalogue::{self, Opening, VenueDefinition, clock_time, weekday_names};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::venue_clock::VenueClock;
use serde::Serialize;
use utoipa::ToSchema;

const WEEK: i32 = 7;

/// Opening hours on some days, in local time.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OpeningHours {
    /// Weekdays.
    #[schema(example = json!(["tue", "wed"]))]
    days: Vec<&'static str>,
    /// The days of the year, in the notation of the catalogue file; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["04-01..10-14"]))]
    dates: Vec<String>,
    /// Opening time.
    #[schema(example = "10:00")]
    from: String,
    /// Closing time. If it is not later than `from`, it is on the next day.
    #[schema(example = "18:00")]
    to: String,
}

impl OpeningHours {
    pub(super) fn list(openings: &[Opening]) -> Vec<Self> {
        let hours = |opening: &Opening| Self {
            days: weekday_names(opening.days),
            dates: opening.dates.texts(),
            from: clock_time(opening.from_minute),
            to: clock_time(opening.to_minute),
        };
        openings.iter().map(hours).collect()
    }
}

/// Start times on some days, in local time.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StartTimes {
    /// Weekdays.
    days: Vec<&'static str>,
    /// The days of the year, in the notation of the catalogue file; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dates: Vec<String>,
    /// The times.
    #[schema(example = json!(["11:00", "14:30"]))]
    at: Vec<String>,
}

impl From<&catalogue::Starts> for StartTimes {
    fn from(starts: &catalogue::Starts) -> Self {
        Self {
            days: weekday_names(starts.days),
            dates: starts.dates.texts(),
            at: starts.at.iter().copied().map(clock_time).collect(),
        }
    }
}

/// One opening on a service day, in local time.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct HoursOfDay {
    /// The day on which the opening begins.
    #[schema(format = Date)]
    day: String,
    /// Opening time.
    #[schema(example = "10:00")]
    from: String,
    /// Closing time. If it is not later than `from`, it is on the next day.
    #[schema(example = "18:00")]
    to: String,
}

/// What a venue's dates mean on the coming days, so that no client needs to evaluate their notation.
pub(super) struct ComingDays {
    /// All single closed days, and the coming ones of spans and recurring dates.
    pub(super) closed: Vec<String>,
    /// `None` if the hours are the same in every week.
    pub(super) hours: Option<Vec<HoursOfDay>>,
    /// The present service day, if the lists depend on it. An entity tag must then do so too.
    pub(super) today: Option<ServiceDay>,
}

impl ComingDays {
    /// The days from yesterday, whose night may still last, to the last one on sale, and at least for a week.
    /// `has_all_hours` is false if the hours of that week are enough.
    pub(super) fn of(venue: &VenueDefinition, now: Timestamp, has_all_hours: bool) -> Self {
        let has_seasons = !venue.special_days.is_empty() || venue.opening.iter().any(|hours| !hours.dates.0.is_empty());
        let is_dated = has_seasons || !venue.closed_dates.0.is_empty();
        let today = is_dated.then(|| VenueClock::of(venue)?.service_day(now)).flatten();
        let on_sale = venue.products.iter().map(|product| product.book_ahead_days as i32 - 1);
        let on_sale = on_sale.fold(WEEK, i32::max).min(MAX_BOOK_AHEAD_DAYS as i32);
        let days = |ahead: i32| {
            today
                .into_iter()
                .flat_map(move |today| (-1..=ahead).map(move |days| today.plus_days(days)))
        };
        let mut closed = venue.closed.clone();
        closed.extend(days(on_sale).filter(|day| venue.closed_dates.contains(*day) && !venue.closed.contains(day)));
        closed.sort_unstable();
        let hours_on = |day: ServiceDay| {
            venue.hours_on(day).map(move |hours| HoursOfDay {
                day: day.to_string(),
                from: clock_time(hours.from_minute),
                to: clock_time(hours.to_minute),
            })
        };
        Self {
            closed: closed.iter().map(ToString::to_string).collect(),
            hours: has_seasons.then(|| {
                days(if has_all_hours { on_sale } else { WEEK })
                    .flat_map(hours_on)
                    .collect()
            }),
            today,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opening_hours_are_shown_as_in_the_catalogue_file() {
        let opening = Opening {
            days: 0b011_0000,
            from_minute: 600,
            to_minute: 1440,
            dates: Default::default(),
        };
        let hours = OpeningHours::list(&[opening]).remove(0);
        assert_eq!(
            (hours.days, hours.from.as_str(), hours.to.as_str()),
            (vec!["fri", "sat"], "10:00", "24:00")
        );
    }
}
