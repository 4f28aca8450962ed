//! Validates hours and closed days: times, weekdays, dates, and that no two openings overlap, including past midnight and
//! from Sunday to Monday.

use std::cell::OnceCell;
use std::ops::Range;

use super::fields::Report;
use crate::catalogue::bounds::{GRID_MINUTES, MAX_CLOSED, MAX_DATES, MAX_OPENINGS};
use crate::catalogue::{DatePattern, Dates, EVERY_DAY, Opening, OpeningDescription, WEEKDAYS, clock_time};
use crate::time::{self, ServiceDay};

const MINUTES_PER_DAY: i32 = 24 * 60;
const MINUTES_PER_WEEK: i32 = 7 * MINUTES_PER_DAY;

/// The days on which openings with dates are compared: the 28 years from 2027 on, in which each date falls on each
/// weekday. The calendar shortens openings that overlap on another day.
const COMPARED_DAYS: Range<i32> = 20_819..20_819 + 10_227;

/// Validates a list of opening hours.
pub(super) fn hours(at: &str, openings: &[OpeningDescription], report: &mut Report) -> Vec<Opening> {
    report.at_most(at, openings.len(), MAX_OPENINGS, "openings");
    let mut read = Vec::new();
    for (index, opening) in openings.iter().take(MAX_OPENINGS).enumerate() {
        let at = format!("{at}/{index}");
        let (days, dates) = days_and_dates(&at, opening.days.as_deref(), opening.dates.as_deref(), report);
        let from = minute_of_day(format!("{at}/from"), &opening.from, false, report);
        let to = minute_of_day(format!("{at}/to"), &opening.to, true, report);
        // An opening with an invalid time or date is reported here and left out of the check for overlaps.
        let has_its_dates = opening.dates.is_none() || !dates.0.is_empty();
        read.push(
            from.zip(to)
                .filter(|_| has_its_dates)
                .map(|(from_minute, to_minute)| Opening {
                    days,
                    from_minute,
                    to_minute,
                    dates,
                }),
        );
    }
    overlaps(at, &read, report);
    read.into_iter().flatten().collect()
}

/// Like [`hours`], for entries that need dates.
pub(super) fn special_days(at: &str, entries: &[OpeningDescription], report: &mut Report) -> Vec<Opening> {
    for (index, entry) in entries.iter().take(MAX_OPENINGS).enumerate() {
        if entry.dates.is_none() && entry.days.is_some() {
            let detail = "is missing; name the days, such as [\"12-24\"], or move these hours to opening";
            report.add(format!("{at}/{index}/dates"), detail);
        }
    }
    hours(at, entries, report)
}

/// Validates the closed days. Returns the single days, and the other patterns.
pub(super) fn closed(at: &str, written: &[String], report: &mut Report) -> (Vec<ServiceDay>, Dates) {
    report.at_most(at, written.len(), MAX_CLOSED, "closed days");
    let mut patterns = patterns(at, written, MAX_CLOSED, report);
    // Sorted and without duplicates, so that their order in the file does not change the revision.
    patterns.sort_unstable();
    patterns.dedup();
    let (mut days, mut others) = (Vec::new(), Vec::new());
    for pattern in patterns {
        match pattern {
            DatePattern::Span(first, last) if first == last => days.push(first),
            other => others.push(other),
        }
    }
    report.at_most(at, others.len(), MAX_DATES, "spans and recurring days");
    (days, Dates(others))
}

fn patterns(at: &str, written: &[String], limit: usize, report: &mut Report) -> Vec<DatePattern> {
    let written = written.iter().take(limit).enumerate();
    let read = written.filter_map(|(index, text)| report.checked(format!("{at}/{index}"), text.parse()));
    read.collect()
}

/// Validates the field `dates` of the object at `at`.
pub(super) fn dates(at: &str, written: Option<&[String]>, report: &mut Report) -> Dates {
    let Some(written) = written else {
        return Dates::default();
    };
    let at = format!("{at}/dates");
    if written.is_empty() {
        report.add(
            &at,
            "is empty; list at least one date, or remove the field for all days",
        );
    }
    list_of_dates(&at, written, report)
}

/// Validates the dates at `at`, which may be none.
pub(super) fn list_of_dates(at: &str, written: &[String], report: &mut Report) -> Dates {
    report.at_most(at, written.len(), MAX_DATES, "dates");
    Dates(patterns(at, written, MAX_DATES, report))
}

/// Validates the fields `days` and `dates` of the object at `at`, which needs one of them.
pub(super) fn days_and_dates(
    at: &str,
    days: Option<&[String]>,
    written: Option<&[String]>,
    report: &mut Report,
) -> (u8, Dates) {
    let days = match (days, written) {
        (Some(days), _) => weekdays(&format!("{at}/days"), days, report),
        (None, Some(_)) => EVERY_DAY,
        (None, None) => {
            let detail = "is missing; list weekdays, such as [sat, sun], or give dates";
            report.add(format!("{at}/days"), detail);
            0
        }
    };
    (days, dates(at, written, report))
}

/// Parses a list of weekdays into a bit mask; bit 0 is Monday.
pub(super) fn weekdays(at: &str, days: &[String], report: &mut Report) -> u8 {
    if days.is_empty() {
        report.add(at, "is empty; list at least one of mon, tue, wed, thu, fri, sat, sun");
    }
    let mut bits = 0;
    for (index, day) in days.iter().enumerate() {
        match WEEKDAYS.iter().position(|known| known == day) {
            None => report.add(
                format!("{at}/{index}"),
                format!("there is no weekday {day:?}; use mon, tue, wed, thu, fri, sat or sun"),
            ),
            Some(bit) if bits >> bit & 1 == 1 => {
                report.add(format!("{at}/{index}"), format!("lists {day} twice; remove one"));
            }
            Some(bit) => bits |= 1 << bit,
        }
    }
    bits
}

/// Parses a time, such as `10:00`, into minutes after midnight. `24:00` is allowed only for closing times.
pub(super) fn minute_of_day(at: String, text: &str, may_end_the_day: bool, report: &mut Report) -> Option<u16> {
    if text == "24:00" {
        if may_end_the_day {
            return Some(1_440);
        }
        report.add(at, "24:00 is allowed only as a closing time; write midnight as 00:00");
        return None;
    }
    let millis = (text.len() == 5).then(|| time::parse_clock(text).ok()).flatten();
    let Some(minute) = millis.map(|millis| millis / time::MINUTE) else {
        report.add(
            at,
            format!("{text:?} is not a time of day; write it as 09:30, in quotes, up to 24:00"),
        );
        return None;
    };
    if minute % GRID_MINUTES != 0 {
        report.add(
            at,
            format!("{text} is not a multiple of {GRID_MINUTES} minutes; use a time such as 09:30 or 09:35"),
        );
        return None;
    }
    u16::try_from(minute).ok()
}

/// Checks that openings do not overlap, because their slots would too. They may be adjacent.
fn overlaps(at: &str, openings: &[Option<Opening>], report: &mut Report) {
    let found: Vec<OnceCell<Vec<bool>>> = vec![OnceCell::new(); openings.len()];
    let days_of = |index: usize, opening: &Opening| {
        let is_on = |day| opening.is_on(ServiceDay(day));
        &found[index].get_or_init(|| COMPARED_DAYS.map(is_on).collect())[..]
    };
    for (index, later) in openings.iter().enumerate() {
        for (earlier_index, earlier) in openings[..index].iter().enumerate() {
            let (Some(earlier), Some(later)) = (earlier, later) else {
                continue;
            };
            let Some(weekday) = common_day(earlier, later) else {
                continue;
            };
            let (day, remedy) = if earlier.dates.0.is_empty() && later.dates.0.is_empty() {
                (weekday.to_owned(), "let one end before the other begins, or join them")
            } else {
                let both = [
                    (earlier, days_of(earlier_index, earlier)),
                    (later, days_of(index, later)),
                ];
                let Some(day) = common_date(both) else { continue };
                (
                    day.to_string(),
                    "give them other dates, or use special_days for hours that replace the usual ones",
                )
            };
            let (from, to) = (clock_time(earlier.from_minute), clock_time(earlier.to_minute));
            report.add(
                format!("{at}/{index}"),
                format!(
                    "overlaps on {day} with the opening at {at}/{earlier_index}, from {from} to {to}, so slots would \
                     overlap; {remedy}"
                ),
            );
        }
    }
}

/// The first day on which two openings overlap. Each comes with whether it begins on each of [`COMPARED_DAYS`].
fn common_date([a, b]: [(&Opening, &[bool]); 2]) -> Option<ServiceDay> {
    let end = |opening: &Opening| i32::from(opening.from_minute) + opening.minutes() as i32;
    let found = [(a, b, 0), (a, b, 1), (b, a, 1)].map(|((first, its_days), (second, other_days), later)| {
        let shift = later * MINUTES_PER_DAY;
        let overlaps =
            i32::from(second.from_minute) + shift < end(first) && i32::from(first.from_minute) < end(second) + shift;
        let mut days = its_days.iter().zip(&other_days[later as usize..]);
        let position = overlaps.then(|| days.position(|(one, other)| *one && *other))??;
        Some(ServiceDay(COMPARED_DAYS.start + position as i32 + later))
    });
    found.into_iter().flatten().min()
}

/// If two openings overlap, returns the weekday on which the later one begins.
fn common_day(a: &Opening, b: &Opening) -> Option<&'static str> {
    for (day_a, (from_a, to_a)) in in_week(a) {
        for (day_b, (from_b, to_b)) in in_week(b) {
            // The week is cyclic: an opening on Sunday night may overlap one on Monday morning.
            for shift in [-MINUTES_PER_WEEK, 0, MINUTES_PER_WEEK] {
                if from_a < to_b + shift && from_b + shift < to_a {
                    return Some(WEEKDAYS[if from_a < from_b + shift { day_b } else { day_a }]);
                }
            }
        }
    }
    None
}

/// For each weekday of the opening, its start and end in minutes after midnight on Monday.
fn in_week(opening: &Opening) -> impl Iterator<Item = (usize, (i32, i32))> {
    (0..7).filter(move |day| opening.days >> day & 1 == 1).map(move |day| {
        let from = day as i32 * MINUTES_PER_DAY + i32::from(opening.from_minute);
        (day, (from, from + opening.minutes() as i32))
    })
}
