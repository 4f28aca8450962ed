//! A museum's opening hours: as a table, as a few words about now, and for the service day of a moment.

use jiff::ToSpan as _;
use jiff::civil::{Date, DateTime, Time, Weekday};
use maud::{Markup, html};
use rotunda_languages::{Language, t};

use crate::model::{Parsed, Product, Venue};

const DAY_MINUTES: i64 = 24 * 60;
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// From and to, in minutes after the midnight at which the service day begins. The end may be on the next day.
type Hours = (i64, i64);

fn minutes(text: &str) -> Option<i64> {
    let (hours, minutes) = text.split_once(':')?;
    Some(hours.parse::<i64>().ok()? * 60 + minutes.parse::<i64>().ok()?)
}

fn time_of(minutes: i64) -> Time {
    Time::midnight().wrapping_add(minutes.minutes())
}

fn weekly_hours(venue: &Venue, weekday: Weekday) -> Vec<Hours> {
    let name = WEEKDAYS[weekday.to_monday_zero_offset() as usize];
    let openings = venue
        .opening
        .iter()
        .filter(|opening| opening.days.iter().any(|day| day == name));
    sorted_hours(openings.map(|opening| (&opening.from, &opening.to)))
}

/// The hours of a service day; none if the museum is closed then.
fn hours_on(venue: &Venue, date: Date) -> Vec<Hours> {
    match &venue.coming_hours {
        Some(coming) => {
            let of_day = coming.iter().filter(|hours| hours.day.0 == date);
            sorted_hours(of_day.map(|hours| (&hours.from, &hours.to)))
        }
        None if venue.closed.contains(&Parsed(date)) => Vec::new(),
        None => weekly_hours(venue, date.weekday()),
    }
}

fn sorted_hours<'a>(times: impl Iterator<Item = (&'a String, &'a String)>) -> Vec<Hours> {
    let hours = times.filter_map(|(from, to)| Some((minutes(from)?, minutes(to)?)));
    let mut hours: Vec<Hours> = hours
        .map(|(from, to)| (from, if to <= from { to + DAY_MINUTES } else { to }))
        .collect();
    hours.sort_unstable();
    hours
}

/// The hours of a service day as local times, if the museum is not closed then.
fn openings(venue: &Venue, day: Date) -> impl Iterator<Item = (DateTime, DateTime)> {
    let hours = hours_on(venue, day).into_iter();
    let at = move |minutes: i64| DateTime::from(day).saturating_add(minutes.minutes());
    hours.map(move |(from, to)| (at(from), at(to)))
}

/// The day to which a local time belongs: the day before, as long as that day's opening lasts.
pub(super) fn service_day(venue: &Venue, local: DateTime) -> Date {
    let yesterday = local.date().saturating_sub(1.day());
    match openings(venue, yesterday).any(|(_, to)| local < to) {
        true => yesterday,
        false => local.date(),
    }
}

/// `Open to 18:00`, `Opens 10:00`, `Opens Thu`, `Always open` or `Closed`.
pub(super) fn state(language: &Language, venue: &Venue, now: DateTime) -> String {
    let mut coming = (-1..7_i64)
        .flat_map(|days| openings(venue, now.date().saturating_add(days.days())))
        .filter(|(_, to)| now < *to);
    match coming.next() {
        Some((from, mut to)) if from <= now => {
            for (next_from, next_to) in coming {
                if next_from <= to {
                    to = to.max(next_to);
                }
            }
            if to > now.saturating_add(6.days()) {
                t!(language, "always-open")
            } else if to > now.saturating_add(1.day()) {
                t!(language, "open-now")
            } else {
                t!(language, "open-until", time = language.time(to.time()))
            }
        }
        Some((from, _)) if from.date() == now.date() => t!(language, "opens-at", time = language.time(from.time())),
        Some((from, _)) => t!(language, "opens-on", day = language.short_weekday(from.weekday())),
        None => t!(language, "closed-now"),
    }
    .into_owned()
}

/// The first and last day of an element of a product's `dates`; `None` if it recurs.
fn span(dates: &str) -> Option<(Date, Date)> {
    let (first, last) = dates.split_once("..").unwrap_or((dates, dates));
    Some((first.parse().ok()?, last.parse().ok()?))
}

/// Whether all dates of a product are past, as after an exhibition.
pub(super) fn has_ended(product: &Product, today: Date) -> bool {
    let is_past = |dates: &String| span(dates).is_some_and(|(_, last)| last < today);
    !product.dates.is_empty() && product.dates.iter().all(is_past)
}

/// The dates of a product, if they are one day or one span.
pub(super) fn dates_of(language: &Language, product: &Product) -> Option<String> {
    let [only] = &product.dates[..] else { return None };
    let (first, last) = span(only)?;
    let (from, to) = (language.date(first), language.date(last));
    Some(if first == last {
        from
    } else {
        format!("{from} – {to}")
    })
}

/// The museum's hours. If they depend on the date, no week is the usual one, so these are the seven days from `today`.
pub(super) fn table(language: &Language, venue: &Venue, today: Date) -> Markup {
    let coming = today.series(1.day()).take(7);
    let rows = match venue.coming_hours.is_none() {
        true => week(language, venue),
        false => coming.map(|date| (language.day(date), hours_on(venue, date))).collect(),
    };
    let hours_text = |&(from, to): &Hours| match to - from {
        DAY_MINUTES => t!(language, "all-day").into_owned(),
        _ => format!("{}–{}", language.time(time_of(from)), language.time(time_of(to))),
    };
    html! {
        dl.facts {
            @for (days, hours) in &rows {
                dt { (days) }
                dd { @if hours.is_empty() { (t!(language, "closed-all-day")) } @else { (language.list(hours.iter().map(hours_text))) } }
            }
        }
    }
}

/// The week's hours. Neighbouring days with the same hours share a row, and closed days come last.
fn week(language: &Language, venue: &Venue) -> Vec<(String, Vec<Hours>)> {
    let mut rows: Vec<(Vec<Weekday>, Vec<Hours>)> = Vec::new();
    for weekday in language.first_weekday.cycle_forward().take(7) {
        let hours = weekly_hours(venue, weekday);
        match rows.last_mut() {
            Some((days, same)) if *same == hours => days.push(weekday),
            _ => rows.push((vec![weekday], hours)),
        }
    }
    rows.sort_by_key(|(_, hours)| hours.is_empty());
    let days_text = |days: &[Weekday]| match days {
        [first, _, .., last] => {
            let (first, last) = (language.weekday(*first), language.weekday(*last));
            t!(language, "weekday-range", first = first, last = last).into_owned()
        }
        _ => language.list(days.iter().map(|day| language.weekday(*day))),
    };
    rows.into_iter()
        .map(|(days, hours)| (days_text(&days), hours))
        .collect()
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;
    use rotunda_languages::LANGUAGES;

    use super::*;
    use crate::model::Opening;

    fn venue(days: &[&str], from: &str, to: &str) -> Venue {
        let days = days.iter().map(|day| (*day).to_owned()).collect();
        let (from, to) = (from.to_owned(), to.to_owned());
        Venue {
            opening: vec![Opening { days, from, to }],
            ..Venue::default()
        }
    }

    /// A Saturday.
    const DAY: Date = date(2027, 1, 16);

    #[test]
    fn hours_after_midnight_belong_to_the_day_before() {
        let night = venue(&["fri"], "20:00", "02:00");
        assert_eq!(service_day(&night, DAY.at(1, 59, 0, 0)), date(2027, 1, 15));
        assert_eq!(service_day(&night, DAY.at(2, 0, 0, 0)), DAY);
        assert_eq!(state(&LANGUAGES[0], &night, DAY.at(1, 0, 0, 0)), "Open to 02:00");
        assert_eq!(state(&LANGUAGES[0], &night, DAY.at(3, 0, 0, 0)), "Opens Fri");
    }

    #[test]
    fn state_knows_closed_days_and_museums_that_never_close() {
        let state = |venue: &Venue| state(&LANGUAGES[0], venue, DAY.at(8, 0, 0, 0));
        let mut weekend = venue(&["sat", "sun"], "10:00", "18:00");
        assert_eq!(state(&weekend), "Opens 10:00");
        weekend.closed.push(Parsed(DAY));
        assert_eq!(state(&weekend), "Opens Sun");
        assert_eq!(state(&venue(&WEEKDAYS, "00:00", "24:00")), "Always open");
    }
}
