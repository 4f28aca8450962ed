//! The days that a bundle allows for its visits. The calendar of each visit follows the days chosen above it.

use jiff::civil::Date;
use rotunda_languages::{Language, t};

use crate::model::Bundle;

/// The days that remain for a further visit. The default allows all.
#[derive(Clone, Debug, Default)]
pub(super) struct Window {
    within_days: Option<u32>,
    /// The days on which the earliest visit can be.
    dates: Option<Vec<Date>>,
    /// The earliest and the latest day of the visits so far.
    chosen: Option<(Date, Date)>,
    /// Whether another visit is chosen after this one, and can still be the earliest.
    pub(super) has_next: bool,
}

impl Window {
    /// `fixed` has the days of the visits that a change leaves as they are.
    pub(super) fn of(bundle: &Bundle, today: Date, fixed: impl IntoIterator<Item = Date>) -> Self {
        let mut window = Self {
            within_days: bundle.within_days,
            ..Self::default()
        };
        fixed.into_iter().for_each(|day| window.choose(day));
        // A visit in the past stays the earliest, and `coming_dates` may not have its day.
        if window.chosen.is_none_or(|(first, _)| first >= today) {
            let dates = bundle.coming_dates.as_ref();
            window.dates = dates.map(|dates| dates.iter().map(|date| date.0).filter(|date| *date >= today).collect());
        }
        window
    }

    /// The last day up to `day` on which the earliest visit can be.
    fn date_until(&self, day: Date) -> Option<Date> {
        self.dates
            .as_ref()
            .map_or(Some(day), |dates| dates.iter().copied().rfind(|date| *date <= day))
    }

    fn span_with(&self, day: Date) -> (Date, Date) {
        self.chosen
            .map_or((day, day), |(first, last)| (first.min(day), last.max(day)))
    }

    pub(super) fn allows(&self, day: Date) -> bool {
        let (first, last) = self.span_with(day);
        self.date_until(first).is_some_and(|date| match self.within_days {
            Some(days) => (date == first || self.has_next) && (last - date).get_days().unsigned_abs() < days,
            None => date == first,
        })
    }

    pub(super) fn choose(&mut self, day: Date) {
        self.chosen = Some(self.span_with(day));
    }

    /// The day at which the next calendar opens, if earlier visits limit it.
    pub(super) fn start(&self) -> Option<Date> {
        self.within_days
            .and(self.chosen)
            .and_then(|(first, _)| self.date_until(first))
    }

    /// The bundle's rules in words; `None` if it has none.
    pub(super) fn sentences(&self, language: &Language) -> Option<String> {
        let within = self.within_days.map(|days| t!(language, "bundle-within", count = days));
        let dates = self.dates.as_ref().map(|_| t!(language, "bundle-dates"));
        let sentences: Vec<_> = within.into_iter().chain(dates).collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}
