//! Converts between local days at a venue and instants.
//!
//! Reports are requested by service day, but the ledger is ordered by instant. The router converts one into the other
//! with the time zone tables of its binary. These may differ between versions, so no result of this module enters the
//! Raft log.

use std::sync::OnceLock;

use http::header::RETRY_AFTER;
use jiff::civil::Date;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::problem::{Code, Problem};

/// An hour in the unit of a [`Timestamp`].
pub const HOUR: i64 = 3_600_000;

/// A venue's time zone and opening hours.
pub struct VenueClock<'a> {
    zone: TimeZone,
    definition: &'a VenueDefinition,
}

impl<'a> VenueClock<'a> {
    /// `None` if this binary does not know the venue's time zone, because a newer router imported the venue.
    pub fn of(definition: &'a VenueDefinition) -> Option<Self> {
        // The database caches time zones that have been read.
        static BUNDLED: OnceLock<TimeZoneDatabase> = OnceLock::new();
        let tables = BUNDLED.get_or_init(TimeZoneDatabase::bundled);
        let zone = tables.get(&definition.time_zone).ok()?;
        Some(Self { zone, definition })
    }

    /// The first instant of a local day. If the clocks skip midnight, that is the moment of the change. `None` for
    /// dates out of range.
    pub fn midnight(&self, day: ServiceDay) -> Option<Timestamp> {
        let (year, month, of_month) = day.civil();
        let date = Date::new(i16::try_from(year).ok()?, month as i8, of_month as i8).ok()?;
        let first = self
            .zone
            .to_zoned(date.to_datetime(jiff::civil::Time::midnight()))
            .ok()?;
        let first = first.start_of_day().ok()?;
        Some(Timestamp(first.timestamp().as_millisecond()))
    }

    /// The offset of local time from UTC at an instant, in minutes. `None` for dates out of range.
    pub fn offset_minutes(&self, at: Timestamp) -> Option<i16> {
        let instant = jiff::Timestamp::from_millisecond(at.0).ok()?;
        i16::try_from(self.zone.to_offset(instant).seconds() / 60).ok()
    }

    /// The service day at an instant: the day on which the current opening began. If a venue is open past midnight, the
    /// hours after midnight thus belong to the day before. `None` for dates out of range.
    pub fn service_day(&self, now: Timestamp) -> Option<ServiceDay> {
        let instant = jiff::Timestamp::from_millisecond(now.0).ok()?;
        let local = self.zone.to_datetime(instant);
        let today = ServiceDay::from_civil(i32::from(local.year()), local.month() as u8, local.day() as u8)?;
        let minute = i64::from(local.hour()) * 60 + i64::from(local.minute());
        let is_last_night = minute < i64::from(day_start(self.definition, today));
        Some(if is_last_night { today.plus_days(-1) } else { today })
    }
}

/// The minute of local time at which a service day begins: midnight, unless an opening of the day before lasts longer.
/// Then the day begins at the end of that opening, or with its own first one if that is earlier.
pub fn day_start(venue: &VenueDefinition, day: ServiceDay) -> u16 {
    let last_night = venue.hours_on(day.plus_days(-1)).filter(|hours| hours.ends_next_day());
    let end = last_night.map(|hours| hours.to_minute).max();
    end.map_or(0, |end| {
        venue.hours_on(day).map(|hours| hours.from_minute).fold(end, u16::min)
    })
}

/// The error for a time zone that is missing in this router's tables: a newer router imported the venue.
pub fn unknown_zone(slug: &str) -> Problem {
    tracing::error!(
        venue = slug,
        "this router's time zone tables do not have the venue's zone; update this router"
    );
    Problem::new(
        Code::Unavailable,
        "This router is too old to know the venue's time zone. Use another router, and tell the operator to update \
         this one.",
    )
    .header(RETRY_AFTER, "60")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use rotunda_booking::catalogue::{Dates, Opening};

    use super::*;

    /// Open on Fridays from 10:00 to 02:00. In `days`, the lowest bit is Monday.
    fn fridays(zone: &str) -> VenueDefinition {
        VenueDefinition {
            time_zone: zone.to_owned(),
            opening: vec![Opening {
                days: 0b001_0000,
                from_minute: 600,
                to_minute: 120,
                dates: Dates::default(),
            }],
            ..crate::live::snapshot::tests::catalogue(1).definition
        }
    }

    fn midnight(zone: &str, day: &str) -> String {
        let venue = fridays(zone);
        let clock = VenueClock::of(&venue).unwrap();
        clock.midnight(day.parse().unwrap()).unwrap().to_rfc3339(0)
    }

    #[test]
    fn midnight_follows_the_venues_time_zone() {
        assert_eq!(midnight("Europe/Lisbon", "2026-03-29"), "2026-03-29T00:00:00+00:00");
        assert_eq!(midnight("Europe/Lisbon", "2026-03-30"), "2026-03-29T23:00:00+00:00");
        // A day of 24.5 hours.
        assert_eq!(
            midnight("Australia/Lord_Howe", "2026-04-05"),
            "2026-04-04T13:00:00+00:00"
        );
        assert_eq!(
            midnight("Australia/Lord_Howe", "2026-04-06"),
            "2026-04-05T13:30:00+00:00"
        );
        // The clocks went from 23:59 to 01:00.
        assert_eq!(midnight("Africa/Cairo", "2026-04-24"), "2026-04-23T22:00:00+00:00");
    }

    #[test]
    fn repeated_hour_has_two_offsets() {
        let offset = |zone: &str, at: &str| {
            let venue = fridays(zone);
            let clock = VenueClock::of(&venue).unwrap();
            clock.offset_minutes(Timestamp::parse_rfc3339(at).unwrap()).unwrap()
        };
        assert_eq!(offset("Europe/Lisbon", "2027-10-31T00:30:00+00:00"), 60);
        assert_eq!(offset("Europe/Lisbon", "2027-10-31T01:30:00+00:00"), 0);
        assert_eq!(offset("Australia/Lord_Howe", "2027-04-03T14:59:00+00:00"), 660);
        assert_eq!(offset("Australia/Lord_Howe", "2027-04-03T15:00:00+00:00"), 630);
    }

    #[test]
    fn opening_past_midnight_belongs_to_the_day_before() {
        let venue = fridays("America/New_York");
        let clock = VenueClock::of(&venue).unwrap();
        let day = |text: &str| {
            clock
                .service_day(Timestamp::parse_rfc3339(text).unwrap())
                .unwrap()
                .to_string()
        };
        assert_eq!(day("2027-01-15T23:59:00-05:00"), "2027-01-15"); // a Friday
        assert_eq!(day("2027-01-16T01:59:00-05:00"), "2027-01-15");
        assert_eq!(day("2027-01-16T02:00:00-05:00"), "2027-01-16");
        assert_eq!(day("2027-01-17T01:00:00-05:00"), "2027-01-17");
    }
}
