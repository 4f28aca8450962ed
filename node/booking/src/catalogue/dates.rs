//! The notation that names days everywhere in a catalogue: `2027-01-06`, `04-01..10-14`, `first sun`, `easter+1`.
//!
//! Price rules evaluate it while an entry is applied, so it uses only arithmetic of the Gregorian calendar.

use std::fmt;
use std::str::FromStr;

use crate::codec::wire::Wire;
use crate::time::{ServiceDay, TimeError};

/// The weekdays as catalogues write them, in the order of [`ServiceDay::weekday`].
pub const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

const WEEKDAY_NAMES: &str = "monday tuesday wednesday thursday friday saturday sunday";
const MONTH_NAMES: &str = "january february march april may june july august september october november december";
const WEEKS: [&str; 6] = ["first", "second", "third", "fourth", "fifth", "last"];
/// The position of `last` in [`WEEKS`].
const LAST: u8 = 5;
/// Largest distance from Easter. Easter is on 22 March at the earliest, so such a day is in Easter's own year.
const MAX_FROM_EASTER: i16 = 80;

/// One element of a list of dates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
pub enum DatePattern {
    /// The first and the last day of a span, which are the same for a single day.
    #[wire(0)]
    Span(ServiceDay, ServiceDay),
    /// Month and day of the two ends of a span in every year. It contains the new year if it ends before it begins.
    #[wire(1)]
    Yearly((u8, u8), (u8, u8)),
    /// A weekday of a month.
    #[wire(2)]
    Weekday {
        /// 0 to 4 for the first to the fifth such weekday, 5 for the last.
        week: u8,
        /// 0 is Monday.
        weekday: u8,
        /// 1 is January; `None` for every month.
        month: Option<u8>,
    },
    /// A day relative to Western Easter Sunday: the offset in days.
    #[wire(3)]
    Easter(i16),
}

impl DatePattern {
    /// Whether the pattern names this day.
    #[must_use]
    pub fn contains(self, day: ServiceDay) -> bool {
        match self {
            Self::Span(first, last) => first <= day && day <= last,
            Self::Yearly(first, last) => {
                let (_, month, of_month) = day.civil();
                let (has_begun, has_ended) = ((month, of_month) >= first, (month, of_month) > last);
                match first <= last {
                    true => has_begun && !has_ended,
                    false => has_begun || !has_ended,
                }
            }
            Self::Weekday { weekday, .. } if weekday != day.weekday() => false,
            Self::Weekday { week, month, .. } => {
                let (_, actual, of_month) = day.civil();
                let is_in_week = match week {
                    LAST => day.plus_days(7).civil().1 != actual,
                    _ => (of_month - 1) / 7 == week,
                };
                is_in_week && month.is_none_or(|month| month == actual)
            }
            Self::Easter(offset) => easter(day.civil().0).is_some_and(|sunday| sunday.plus_days(offset.into()) == day),
        }
    }
}

/// Western Easter, by the anonymous Gregorian algorithm (Meeus, *Astronomical Algorithms*, chapter 8).
fn easter(year: i32) -> Option<ServiceDay> {
    let (golden, century, of_century) = (year % 19, year / 100, year % 100);
    let lunar = (century - (century + 8) / 25 + 1) / 3;
    let full_moon = (19 * golden + century - century / 4 - lunar + 15) % 30;
    let sunday = (32 + 2 * (century % 4) + 2 * (of_century / 4) - full_moon - of_century % 4) % 7;
    let correction = (golden + 11 * full_moon + 22 * sunday) / 451;
    Some(ServiceDay::from_civil(year, 3, 22)?.plus_days(full_moon + sunday - 7 * correction))
}

impl FromStr for DatePattern {
    /// The mistake, and what to write instead.
    type Err = String;

    fn from_str(written: &str) -> Result<Self, String> {
        let text = written.trim().to_ascii_lowercase();
        let unknown = || {
            format!(
                "{written:?} is not a date; write it as 2027-01-15, as 12-25 for every year, as a span such as \
                 04-01..10-14, or as first sun, last mon of may or easter+1"
            )
        };
        if let Some(rest) = text.strip_prefix("easter") {
            return match rest.replace(' ', "").parse::<i16>() {
                _ if rest.is_empty() => Ok(Self::Easter(0)),
                Ok(offset) if (-MAX_FROM_EASTER..=MAX_FROM_EASTER).contains(&offset) => Ok(Self::Easter(offset)),
                Ok(_) => Err(format!(
                    "{written:?} is too far from Easter; use at most {MAX_FROM_EASTER} days"
                )),
                Err(_) => Err(unknown()),
            };
        }
        if !text.starts_with(|first: char| first.is_ascii_digit()) {
            return weekday_of_month(&text).ok_or_else(unknown);
        }
        let (first, last) = text.split_once("..").unwrap_or((&text, &text));
        let (first, last) = (first.trim(), last.trim());
        let is_yearly = first.len() == "12-25".len();
        // A leap year has every day that any year has.
        let year = if is_yearly { "2000-" } else { "" };
        let read = |date: &str| match format!("{year}{date}").parse::<ServiceDay>() {
            Ok(day) => Ok(day),
            Err(TimeError::NoSuchDay) => Err(format!("the calendar has no {date:?}; check month and day")),
            Err(_) => Err(unknown()),
        };
        let (first, last) = (read(first)?, read(last)?);
        let in_year = |day: ServiceDay| (day.civil().1, day.civil().2);
        match is_yearly {
            true => Ok(Self::Yearly(in_year(first), in_year(last))),
            false if first > last => Err(format!("{first} is after the last day, {last}; swap them")),
            false => Ok(Self::Span(first, last)),
        }
    }
}

/// Reads `first sun` or `last monday in may`.
fn weekday_of_month(text: &str) -> Option<DatePattern> {
    let position = |names: &str, word: &str| {
        let found = names
            .split(' ')
            .position(|name| word.len() >= 3 && name.starts_with(word));
        found.map(|position| position as u8)
    };
    let (week, weekday, month) = match text.split_whitespace().collect::<Vec<_>>()[..] {
        [week, weekday] => (week, weekday, None),
        [week, weekday, "of" | "in", month] => (week, weekday, Some(position(MONTH_NAMES, month)? + 1)),
        _ => return None,
    };
    Some(DatePattern::Weekday {
        week: WEEKS.iter().position(|known| *known == week)? as u8,
        weekday: position(WEEKDAY_NAMES, weekday)?,
        month,
    })
}

/// The canonical form, which [`FromStr`] reads.
impl fmt::Display for DatePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Span(first, last) if first == last => write!(f, "{first}"),
            Self::Span(first, last) => write!(f, "{first}..{last}"),
            Self::Yearly(first, last) if first == last => write!(f, "{:02}-{:02}", first.0, first.1),
            Self::Yearly(first, last) => write!(f, "{:02}-{:02}..{:02}-{:02}", first.0, first.1, last.0, last.1),
            Self::Weekday { week, weekday, month } => {
                let name =
                    |names: &[&'static str], position: u8| names.get(usize::from(position)).map_or("?", |name| name);
                write!(f, "{} {}", name(&WEEKS, week), name(&WEEKDAYS, weekday))?;
                match month.and_then(|month| MONTH_NAMES.split(' ').nth(usize::from(month).checked_sub(1)?)) {
                    Some(month) => write!(f, " of {month:.3}"),
                    None => Ok(()),
                }
            }
            Self::Easter(0) => f.write_str("easter"),
            Self::Easter(offset) => write!(f, "easter{offset:+}"),
        }
    }
}

/// The days that any of its patterns names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Dates(pub Vec<DatePattern>);

impl Dates {
    /// Whether a pattern names this day.
    #[must_use]
    pub fn contains(&self, day: ServiceDay) -> bool {
        self.0.iter().any(|pattern| pattern.contains(day))
    }

    /// Whether the day meets these dates as a condition. An empty list is no condition.
    #[inline]
    #[must_use]
    pub fn allows(&self, day: ServiceDay) -> bool {
        self.0.is_empty() || self.contains(day)
    }

    /// The patterns as a catalogue file has them.
    #[must_use]
    pub fn texts(&self) -> Vec<String> {
        self.0.iter().map(ToString::to_string).collect()
    }
}

/// The names of the weekdays in a bit mask; bit 0 is Monday.
#[must_use]
pub fn weekday_names(days: u8) -> Vec<&'static str> {
    let named = (0..).zip(WEEKDAYS).filter(|(bit, _)| days >> bit & 1 == 1);
    named.map(|(_, name)| name).collect()
}

/// Minutes after midnight as `09:30`.
#[must_use]
pub fn clock_time(minute: u16) -> String {
    format!("{:02}:{:02}", minute / 60, minute % 60)
}
