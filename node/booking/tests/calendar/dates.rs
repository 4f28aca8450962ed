//! The notation of dates against jiff's calendar and Gauss's formula for Easter, and slots on days with special hours.

use jiff::ToSpan as _;
use jiff::civil::{Date, Weekday, date};
use proptest::prelude::*;
use rotunda_booking::catalogue::encoding::{decode_venue, encode_venue};
use rotunda_booking::catalogue::{DatePattern, Dates, Opening, PriceRule, Starts, VenueDefinition, WEEKDAYS};

use super::{EVERY_DAY, around_the_clock, day, slots};

const MONTHS: [&str; 12] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];

fn year_of(year: i16) -> impl Iterator<Item = Date> {
    date(year, 1, 1)
        .series(1.day())
        .take_while(move |day| day.year() == year)
}

/// The days of a year that a text names. The text must be canonical.
fn named(text: &str, year: i16) -> Vec<Date> {
    let pattern: DatePattern = text.parse().unwrap();
    assert_eq!(pattern.to_string(), text);
    year_of(year)
        .filter(|date| pattern.contains(day(&date.to_string())))
        .collect()
}

fn easter_by_gauss(year: i16) -> Date {
    let century = year / 100;
    let moon = (15 - (13 + 8 * century) / 25 + century - century / 4) % 30;
    let full = (19 * (year % 19) + moon) % 30;
    let sunday = (2 * (year % 4) + 4 * (year % 7) + 6 * full + (4 + century - century / 4) % 7) % 7;
    let is_late = sunday == 6 && (full == 29 || full == 28 && (11 * moon + 11) % 30 < 19);
    date(year, 3, 22) + (full + sunday - 7 * i16::from(is_late)).days()
}

proptest! {
    #[test]
    fn weekday_of_a_month_is_that_of_another_calendar(
        year in 1_900..2_500_i16, week in 0..6_usize, weekday in 0..7_i8, month in prop::option::of(1..=12_i8),
    ) {
        let (word, nth) = [("first", 1), ("second", 2), ("third", 3), ("fourth", 4), ("fifth", 5), ("last", -1)][week];
        let of = month.map(|month| format!(" of {}", MONTHS[month as usize - 1])).unwrap_or_default();
        let wanted = Weekday::from_monday_zero_offset(weekday).unwrap();
        let months = month.map_or(1..=12, |month| month..=month);
        let expected: Vec<Date> = months.filter_map(|month| date(year, month, 1).nth_weekday_of_month(nth, wanted).ok()).collect();
        prop_assert_eq!(named(&format!("{word} {}{of}", WEEKDAYS[weekday as usize]), year), expected);
    }

    /// The ends are days of a leap year, and the span is walked through.
    #[test]
    fn yearly_span_has_both_ends_and_may_contain_the_new_year(year in 1_900..2_500_i16, first in 0..366_usize, more in 1..366_usize) {
        let all: Vec<String> = year_of(2_000).map(|day| day.strftime("%m-%d").to_string()).collect();
        let walked: Vec<&String> = all.iter().cycle().skip(first).take(more + 1).collect();
        let expected: Vec<Date> = year_of(year).filter(|day| walked.contains(&&day.strftime("%m-%d").to_string())).collect();
        prop_assert_eq!(named(&format!("{}..{}", walked[0], walked[more]), year), expected);
    }

    #[test]
    fn day_near_easter_is_that_of_gauss(year in 1_583..4_000_i16, offset in prop_oneof![-80..0_i16, 1..=80_i16]) {
        prop_assert_eq!(named("easter", year), [easter_by_gauss(year)]);
        prop_assert_eq!(named(&format!("easter{offset:+}"), year), [easter_by_gauss(year) + offset.days()]);
    }

    #[test]
    fn damaged_schedules_are_refused_or_canonical(from_end in 1..60_usize, xor in 1..=255_u8) {
        let mut bytes = encoded(&with_everything());
        let at = bytes.len() - from_end;
        prop_assert!(decode_venue(&bytes[..at]).is_err());
        bytes[at] ^= xor;
        if let Ok((other, length)) = decode_venue(&bytes) {
            prop_assert_eq!(encoded(&other), &bytes[..length]);
        }
    }
}

#[test]
fn dates_are_read_as_people_write_them() {
    assert_eq!(named("easter", 2_027), [date(2_027, 3, 28)]);
    assert_eq!((named("02-29", 2_028).len(), named("02-29", 2_100).len()), (1, 0));
    assert_eq!(
        named("2027-12-31..2028-01-02", 2_028),
        [date(2_028, 1, 1), date(2_028, 1, 2)]
    );
    for (written, canonical) in [
        (" Fourth Thursday in November", "fourth thu of nov"),
        ("Easter - 2", "easter-2"),
        ("04-01 .. 10-14", "04-01..10-14"),
    ] {
        assert_eq!(written.parse::<DatePattern>().unwrap().to_string(), canonical);
    }
    for (wrong, remedy) in [
        ("25-12", "check month and day"),
        ("2027-02-29", "check month and day"),
        ("2027-02-02..2027-02-01", "swap them"),
        ("2027-04-01..10-14", "as a span"),
        ("first s", "as first sun"),
        ("easter+81", "at most 80"),
        ("", "is not a date"),
    ] {
        let detail = wrong.parse::<DatePattern>().unwrap_err();
        assert!(detail.contains(remedy), "{wrong}: {detail}");
    }
}

fn dates(text: &str) -> Dates {
    Dates(vec![text.parse().unwrap()])
}

fn hours(dates: Dates, from: u16, to: u16) -> Opening {
    Opening {
        days: EVERY_DAY,
        from_minute: from * 60,
        to_minute: to * 60,
        dates,
    }
}

/// The local times of the first product's slots.
fn times(venue: &VenueDefinition, date: &str) -> Vec<String> {
    let slots = slots(venue, &venue.products[0], day(date)).into_iter();
    let local =
        slots.map(|slot| [slot.start, slot.end].map(|at| at.to_rfc3339(slot.offset_minutes)[11..16].to_owned()));
    local.map(|ends| ends.join("-")).collect()
}

#[test]
fn start_times_that_a_clock_change_skips_become_one_slot() {
    let mut venue = around_the_clock("Europe/Berlin");
    let at = vec![110, 120, 150, 180, 600];
    venue.products[0].schedule.starts = vec![Starts {
        days: EVERY_DAY,
        dates: dates("last sun"),
        at,
    }];
    assert_eq!(
        times(&venue, "2027-03-28"),
        ["01:50-02:00", "03:00-03:30", "10:00-10:30"]
    );
    assert_eq!(times(&venue, "2027-10-31").len(), 5);
    assert!(times(&venue, "2027-10-24").is_empty());
}

#[test]
fn night_ends_when_a_special_day_begins() {
    let mut venue = around_the_clock("Europe/Berlin");
    venue.opening = vec![hours(Dates::default(), 23, 2)];
    venue.special_days = vec![hours(dates("01-01"), 0, 1)];
    assert_eq!(times(&venue, "2027-12-30").len(), 6);
    assert_eq!(times(&venue, "2027-12-31"), ["23:00-23:30", "23:30-00:00"]);
    assert_eq!(times(&venue, "2028-01-01"), ["00:00-00:30", "00:30-01:00"]);
}

fn encoded(venue: &VenueDefinition) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_venue(venue, &mut bytes);
    bytes
}

const SETTINGS: [fn(&mut VenueDefinition); 7] = [
    |venue| venue.opening[0].dates = dates("04-01..10-14"),
    |venue| venue.special_days = vec![hours(dates("easter"), 1, 2)],
    |venue| venue.closed_dates = dates("first mon of may"),
    |venue| venue.products[0].schedule.dates = dates("2027-01-01..2027-02-01"),
    |venue| {
        venue.products[0].pricing.rules.push(PriceRule {
            dates: dates("first sun"),
            ..PriceRule::always(1)
        })
    },
    |venue| {
        venue.products[0].pricing.rules.push(PriceRule {
            units: vec!["adult".into()],
            ..PriceRule::always(1)
        })
    },
    |venue| {
        venue.products[0].pricing.rules.push(PriceRule {
            prices: vec![("adult".into(), 1)],
            ..PriceRule::always(0)
        })
    },
];

fn with_everything() -> VenueDefinition {
    let mut venue = around_the_clock("UTC");
    SETTINGS.iter().for_each(|set| set(&mut venue));
    venue
}

#[test]
fn each_dated_setting_alone_is_stored_in_version_10() {
    for set in SETTINGS {
        let mut venue = around_the_clock("UTC");
        set(&mut venue);
        let bytes = encoded(&venue);
        assert_eq!(bytes[0], 10);
        assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
    }
}
