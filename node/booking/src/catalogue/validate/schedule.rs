//! Validates when a product takes place: its dates, its own hours or start times, and the end of entry.

use super::fields::Report;
use super::opening::{dates, days_and_dates, hours, list_of_dates, minute_of_day};
use crate::catalogue::bounds::{DEFAULT_EARLY_ENTRY_MINUTES, MAX_OPENINGS, MAX_SPAN_MINUTES, MAX_STARTS};
use crate::catalogue::{ProductDescription, ProductKind, Schedule, Starts, StartsDescription};

/// Validates the schedule of the product at `at`.
pub(super) fn schedule(at: &str, product: &ProductDescription, report: &mut Report) -> Schedule {
    let (opening_at, starts_at) = (format!("{at}/opening"), format!("{at}/starts"));
    let opening = hours(&opening_at, &product.opening, report);
    // Only the venue's own hours decide when its service day ends.
    if opening.iter().any(|hours| hours.ends_next_day() && hours.to_minute > 0) {
        let detail = "a product's own hours end by 24:00; for a longer night, extend the venue's opening";
        report.add(opening_at, detail);
    }
    if !product.starts.is_empty() {
        if product.kind == ProductKind::Day.as_str() {
            report.add(
                &starts_at,
                "a day pass has no start times; remove them, or choose another kind",
            );
        } else if !product.opening.is_empty() {
            report.add(&starts_at, "a product has either opening or starts; remove one");
        } else if product.last_entry_before_close_minutes.is_some() {
            report.add(
                format!("{at}/last_entry_before_close_minutes"),
                "has no effect with starts; remove it",
            );
        }
    }
    report.at_most(&starts_at, product.starts.len(), MAX_OPENINGS, "entries");
    let entries = product.starts.iter().take(MAX_OPENINGS).enumerate();
    let starts = entries
        .map(|(index, entry)| starts(&format!("{starts_at}/{index}"), entry, report))
        .collect();
    let late_at = format!("{at}/late_entry_minutes");
    let late = report.optional(late_at, product.late_entry_minutes, 0..=MAX_SPAN_MINUTES);
    Schedule {
        dates: dates(at, product.dates.as_deref(), report),
        opening,
        starts,
        late_entry_minutes: late.unwrap_or(0),
        entry_closes_minutes_before: entry_closes(at, product, report),
        closed: list_of_dates(&format!("{at}/closed"), &product.closed, report),
    }
}

fn entry_closes(at: &str, product: &ProductDescription, report: &mut Report) -> Option<u32> {
    let (at, minutes) = (
        format!("{at}/entry_closes_minutes_before"),
        product.entry_closes_minutes_before?,
    );
    let opens = product
        .early_entry_minutes
        .unwrap_or(DEFAULT_EARLY_ENTRY_MINUTES.into());
    if product.kind == ProductKind::Day.as_str() {
        report.add(&at, "a day pass has no start; use last_entry_before_close_minutes");
    } else if product.late_entry_minutes.is_some_and(|late| late > 0) {
        report.add(&at, "contradicts late_entry_minutes; remove one");
    } else if minutes >= opens {
        let detail =
            format!("gates open only {opens} minutes before the start; raise early_entry_minutes above {minutes}");
        report.add(&at, detail);
    }
    Some(report.number(at, minutes, 0..=MAX_SPAN_MINUTES))
}

fn starts(at: &str, starts: &StartsDescription, report: &mut Report) -> Starts {
    let (days, dates) = days_and_dates(at, starts.days.as_deref(), starts.dates.as_deref(), report);
    if starts.at.is_empty() {
        report.add(
            format!("{at}/at"),
            "is empty; list at least one time, such as \"11:00\"",
        );
    }
    report.at_most(format!("{at}/at"), starts.at.len(), MAX_STARTS, "times");
    let written = starts.at.iter().take(MAX_STARTS).enumerate();
    let mut times: Vec<u16> = written
        .filter_map(|(index, time)| minute_of_day(format!("{at}/at/{index}"), time, false, report))
        .collect();
    times.sort_unstable();
    times.dedup();
    Starts { days, dates, at: times }
}
