//! Which entries the calendar files of a mail have.

use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_mail::sample::Sample;

use crate::support::{english, sold};

/// For each file: its method, and the number and status of each entry.
fn files(sample: &Sample) -> Vec<String> {
    let summary = |file: &String| {
        let starts = ["METHOD:", "UID:SAMPLE-7QK2-M9-", "STATUS:"];
        let values = file
            .lines()
            .filter_map(|line| starts.iter().find_map(|start| line.strip_prefix(start)));
        values.collect::<Vec<_>>().join(" ").replace("@lisbon-tides", "")
    };
    english(sample).calendars.iter().map(summary).collect()
}

/// An order that had an earlier visit too, which an exchange has dropped.
fn after_dropping_a_visit(mut sample: Sample) -> Sample {
    let booking = &sample.legs[0].booking;
    let mut before = sold().legs.remove(0).booking.lines;
    before[1].slot = booking.lines[0].slot.clone();
    sample.legs[0].entries = CalendarEntry::after([&before, &booking.lines], booking.status);
    sample
}

#[test]
fn change_keeps_the_entry_of_a_visit_and_cancels_that_of_a_dropped_one() {
    let changed = after_dropping_a_visit(sold().moved(0, 0));
    assert_eq!(files(&changed), ["PUBLISH 0 CANCELLED 1 CONFIRMED"]);
    assert_eq!(files(&changed.reminded(0)), ["PUBLISH 1 CONFIRMED"]);
}

#[test]
fn cancellation_has_a_file_for_each_visit_that_the_order_ever_had() {
    let cancelled = after_dropping_a_visit(sold().moved(0, 0).cancelled(0, &[], false));
    assert_eq!(files(&cancelled), ["CANCEL 0 CANCELLED", "CANCEL 1 CANCELLED"]);
}
