//! Tests of the calendar, which computes slots from opening hours, with real venues and with clocks that go forward or
//! back.
//!
//! The expected values in [`stories`] were computed with another implementation of the time zone rules. [`properties`]
//! are checked against a [`clock`], a simple model without special cases for skipped and repeated times.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test may panic")]

mod clock;
mod dates;
#[path = "../support/meridian.rs"]
mod meridian;
mod properties;
mod release;
mod stories;

use rotunda_booking::calendar::plan;
use rotunda_booking::catalogue::{ProductDefinition, VenueDefinition, revision};
use rotunda_booking::command::SlotSpec;
use rotunda_booking::time::ServiceDay;

const EVERY_DAY: u8 = 0b111_1111;

fn day(text: &str) -> ServiceDay {
    text.parse().unwrap()
}

fn slots(venue: &VenueDefinition, product: &ProductDefinition, day: ServiceDay) -> Vec<SlotSpec> {
    let plan = plan(venue, product, day).unwrap();
    assert_eq!(
        (plan.product.as_str(), plan.day, plan.revision),
        (product.slug.as_str(), day, revision(venue))
    );
    plan.slots
}

/// The venue on Lord Howe, which is always open and has slots of half an hour, moved to another time zone.
fn around_the_clock(zone: &str) -> VenueDefinition {
    VenueDefinition {
        time_zone: zone.to_owned(),
        ..meridian::venue("lord-howe-reef")
    }
}
