//! The dates and instants at which days go on sale.

use rotunda_booking::calendar::first_release;
use rotunda_booking::catalogue::{Release, ReleaseDay};

use super::{around_the_clock, day};

#[test]
fn release_dates_cross_years_and_short_months() {
    let monthly = |day, months_ahead| ReleaseDay::Monthly { day, months_ahead };
    let tuesdays = ReleaseDay::Weekly {
        weekday: 1,
        weeks_ahead: 6,
    };
    for (rule, visit, expected) in [
        (monthly(10, 1), "2027-01-01", "2026-12-10"),
        (monthly(10, 1), "2027-01-31", "2026-12-10"),
        (monthly(31, 1), "2028-03-01", "2028-02-29"),
        (monthly(1, 0), "2027-05-01", "2027-05-01"),
        (tuesdays, "2027-01-04", "2026-11-24"),
        (tuesdays, "2027-01-10", "2026-11-24"),
        (tuesdays, "2027-01-11", "2026-12-01"),
        (ReleaseDay::MonthsAhead(2), "2027-04-30", "2027-02-28"),
        (ReleaseDay::MonthsAhead(11), "2027-01-15", "2026-02-15"),
        (ReleaseDay::DaysAhead(1), "2028-03-01", "2028-02-29"),
    ] {
        assert_eq!(rule.before(day(visit)), day(expected), "{rule:?} for {visit}");
        for visit in (0..1_500).map(|later| day(visit).plus_days(later)) {
            let date = rule.before(visit);
            assert!(date <= rule.before(visit.plus_days(1)), "{rule:?} for {visit}");
            assert!(
                (0..rule.days_on_sale() as i32).contains(&(visit.0 - date.0)),
                "{visit} has no slots on {date}"
            );
        }
    }
}

#[test]
fn release_at_a_skipped_or_repeated_time_happens_once() {
    let mut venue = around_the_clock("Europe/Berlin");
    venue.products[0].on_sale = None;
    venue.products[0].offer.release = vec![Release {
        day: ReleaseDay::DaysAhead(1),
        at_minute: 150,
        share_basis_points: None,
    }];
    let at = |visit| {
        first_release(&venue, &venue.products[0], day(visit))
            .unwrap()
            .to_rfc3339(120)
    };
    assert_eq!(at("2027-03-29"), "2027-03-28T03:00:00+02:00");
    assert_eq!(at("2027-11-01"), "2027-10-31T02:30:00+02:00");
}
