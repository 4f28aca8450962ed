//! A month as a table of links, with the state of each day in a word.

use jiff::ToSpan as _;
use jiff::civil::Date;
use maud::{Markup, html};
use rotunda_languages::{Language, t};

use super::release;
use super::schedule::Schedule;
use super::selection::DayChoice;
use crate::model::Status;

/// `link` returns the address that shows another day or month. Weeks that are over are left out.
pub(super) fn table(
    language: &Language,
    label: &str,
    schedule: &Schedule,
    link: &dyn Fn(DayChoice) -> String,
) -> Markup {
    let (today, last) = schedule.on_sale;
    let (month, end) = (schedule.month, schedule.month.last_of_month());
    let first = month.max(today);
    let start = first.saturating_sub(first.weekday().since(language.first_weekday).days());
    let weeks = start.series(1.week()).take_while(|start| *start <= end);
    let neighbours = [
        (today < month).then(|| month.saturating_sub(1.month())),
        (end < last).then(|| month.saturating_add(1.month())),
    ];
    let letters = t!(language, "weekday-letters");
    let weekdays = language.first_weekday.cycle_forward().take(7).map(|weekday| {
        let letters = letters.split(' ').nth(weekday.to_monday_zero_offset() as usize);
        (language.weekday(weekday), letters.unwrap_or_default())
    });
    html! {
        nav.part.days aria-label=(label) {
            p.turn {
                strong { (language.month_and_year(month)) } " "
                span {
                    @for other in neighbours.into_iter().flatten() {
                        a href=(link(DayChoice::Month(other))) { (language.month(other)) }
                    }
                }
            }
            table.month {
                thead { tr { @for (name, letters) in weekdays { th scope="col" { abbr title=(name) { (letters) } } } } }
                tbody {
                    @for week in weeks {
                        tr {
                            @for date in week.series(1.day()).take(7) {
                                td { @if (month..=end).contains(&date) { (day(language, schedule, date, link)) } }
                            }
                        }
                    }
                }
            }
            (release::of_month(language, schedule))
        }
    }
}

fn day(language: &Language, schedule: &Schedule, date: Date, link: &dyn Fn(DayChoice) -> String) -> Markup {
    let known = schedule.days.iter().find(|day| day.day.0 == date);
    let status = match known {
        Some(day) => day.status,
        None if date < schedule.on_sale.0 => Status::Over,
        None => Status::NotOnSale,
    };
    let content = html! { (date.day()) @if let Some(word) = word(status) { " " small { (t!(language, word)) } } };
    let current = (schedule.day == Some(date)).then_some("date");
    html! {
        @if status.can_be_booked() || known.is_some_and(|day| day.on_sale_at.is_some()) {
            a class=[(!status.can_be_booked()).then_some("later")] href=(link(DayChoice::Day(date))) aria-current=[current] { (content) }
        } @else {
            span { (content) }
        }
    }
}

/// The id of the word for the state of a day or slot.
pub(super) fn word(status: Status) -> Option<&'static str> {
    match status {
        Status::Available | Status::Over => None,
        Status::Limited => Some("few"),
        Status::SoldOut => Some("full"),
        Status::Closed => Some("closed"),
        Status::NotOnSale => Some("later"),
    }
}
