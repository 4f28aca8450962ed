//! The days that a bundle allows for its visits. The calendar of each visit follows the days chosen above it.

use jiff::civil::Date;
use rotunda_languages::{Language, t};

use crate::model::{Bundle, Parsed};

/// The days that remain for a further visit. The default allows all.
#[derive(Clone, Debug, Default)]
pub(super) struct Window {
    within_days: Option<u32>,
    /// The days on which the earliest visit can be.
    dates: Option<Vec<Parsed<Date>>>,
    /// The earliest and the latest day of the visits so far.
    chosen: Option<(Date, Date)>,
}

impl Window {
    pub(super) fn of(bundle: &Bundle) -> Self {
        Self {
            within_days: bundle.within_days,
            dates: bundle.coming_dates.clone(),
            chosen: None,
        }
    }

    fn span_with(&self, day: Date) -> (Date, Date) {
        self.chosen
            .map_or((day, day), |(first, last)| (first.min(day), last.max(day)))
    }

    pub(super) fn allows(&self, day: Date) -> bool {
        let (first, last) = self.span_with(day);
        self.within_days
            .is_none_or(|days| (last - first).get_days().unsigned_abs() < days)
            && self.dates.as_ref().is_none_or(|dates| dates.contains(&Parsed(first)))
    }

    pub(super) fn choose(&mut self, day: Date) {
        self.chosen = Some(self.span_with(day));
    }

    /// The day at which the next calendar opens, if earlier visits limit it.
    pub(super) fn start(&self) -> Option<Date> {
        self.within_days.and(self.chosen).map(|(first, _)| first)
    }

    /// The bundle's rules in words; `None` if it has none.
    pub(super) fn sentences(&self, language: &Language) -> Option<String> {
        let within = self.within_days.map(|days| t!(language, "bundle-within", count = days));
        let dates = self.dates.as_ref().map(|_| t!(language, "bundle-dates"));
        let sentences: Vec<_> = within.into_iter().chain(dates).collect();
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}
