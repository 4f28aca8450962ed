//! Validates who can buy a product, and from when: channels, kept places, notice and release.

use super::fields::{Report, pointer_segment};
use super::opening::minute_of_day;
use crate::catalogue::bounds::{
    DEFAULT_BOOK_AHEAD_DAYS, MAX_BATCHES, MAX_BOOK_AHEAD_DAYS, MAX_CAPACITY, MAX_HOURS_BEFORE,
};
use crate::catalogue::{Channels, Offer, ProductDescription, Release, ReleaseDay, ReleaseDescription, WEEKDAYS};
use crate::command::Channel;

/// Validates the offer of the product at `at`, whose slots have `capacity` places. Also returns the number of days on
/// sale.
pub(super) fn offer(at: &str, product: &ProductDescription, capacity: u32, report: &mut Report) -> (Offer, u32) {
    let release = batches(&format!("{at}/release"), &product.release, report);
    let days = report.optional(
        format!("{at}/book_ahead_days"),
        product.book_ahead_days,
        1..=MAX_BOOK_AHEAD_DAYS,
    );
    let written = days.unwrap_or(DEFAULT_BOOK_AHEAD_DAYS);
    // One day more, so that a batch at midnight finds its slots planned.
    let released = release.iter().map(|batch| batch.day.days_on_sale() + 1);
    let days = released.fold(written, u32::max);
    let days = days.min(MAX_BOOK_AHEAD_DAYS as u32);
    let (notice_at, hours) = (format!("{at}/min_notice_hours"), product.min_notice_hours.unwrap_or(0));
    let min_notice_hours = report.number(&notice_at, hours, 0..=MAX_HOURS_BEFORE);
    if (i64::from(days) * 24..=MAX_HOURS_BEFORE).contains(&hours) {
        let detail =
            format!("no visitor could book, because {days} days are on sale; lower it, or raise book_ahead_days");
        report.add(notice_at, detail);
    }
    let channels = channels(at, product.channels.as_deref(), report);
    let keep = keep(&format!("{at}/keep"), product, channels, capacity, report);
    let is_private = product.private.unwrap_or(false);
    if is_private && (!keep.is_empty() || release.iter().any(|batch| batch.share_basis_points.is_some())) {
        report.add(
            format!("{at}/private"),
            "one booking takes the whole slot; remove keep and the shares of release",
        );
    }
    (
        Offer {
            channels,
            keep,
            min_notice_hours,
            release,
            is_private,
            written_book_ahead_days: (written < days).then_some(written),
        },
        days,
    )
}

/// Validates the field `channels` of the object at `at`.
pub(super) fn channels(at: &str, written: Option<&[String]>, report: &mut Report) -> Channels {
    let at = format!("{at}/channels");
    if written.is_some_and(<[String]>::is_empty) {
        report.add(&at, "is empty; list at least one channel, or remove the field for all");
    }
    let bound = (Channel::ALL.len(), "channels");
    let channels = report.each(&at, written.unwrap_or_default(), bound, |at, name, report| {
        report.choice(at, Some(name), Channel::ALL, Channel::as_str)
    });
    channels.into_iter().flatten().collect()
}

fn keep(
    at: &str,
    product: &ProductDescription,
    selling: Channels,
    capacity: u32,
    report: &mut Report,
) -> Vec<(Channel, u32)> {
    let mut kept = std::collections::BTreeMap::new();
    for (name, &places) in &product.keep {
        let at = format!("{at}/{}", pointer_segment(name));
        let Some(channel) = report.choice(&at, Some(name), Channel::ALL, Channel::as_str) else {
            continue;
        };
        if !selling.allows(channel) {
            report.add(
                &at,
                format!("{name} does not sell this product; add it to channels, or remove it here"),
            );
        }
        kept.insert(channel, report.number(at, places, 1..=MAX_CAPACITY));
    }
    let sum: u32 = kept.values().sum();
    if capacity > 0 && sum > capacity {
        report.add(at, format!("keeps {sum} places, but a slot has {capacity}; keep fewer"));
    }
    kept.into_iter().collect()
}

fn batches(at: &str, written: &[ReleaseDescription], report: &mut Report) -> Vec<Release> {
    let batches = report.each(at, written, (MAX_BATCHES, "batches"), batch);
    let shared: u32 = batches.iter().filter_map(|batch| batch.share_basis_points).sum();
    let has_rest = batches.iter().any(|batch| batch.share_basis_points.is_none());
    if shared > 10_000 || shared == 10_000 && has_rest {
        report.add(
            at,
            format!("the shares add up to {shared} of 10000, which is too much for these batches; lower one"),
        );
    } else if (1..10_000).contains(&shared) && !has_rest {
        report.add(
            at,
            format!("releases only {shared} of 10000 basis points; add a batch without a share for the rest"),
        );
    }
    batches
}

fn batch(at: &str, batch: &ReleaseDescription, report: &mut Report) -> Release {
    let field = |name: &str| format!("{at}/{name}");
    let (months, weeks) = ((batch.monthly, batch.months_ahead), (&batch.weekly, batch.weeks_ahead));
    let day = match (months, weeks, batch.days_ahead) {
        ((Some(day), Some(months)), (None, None), None) => ReleaseDay::Monthly {
            day: report.number(field("monthly"), day, 1..=31) as u8,
            // The present month can only go on sale on its first day: earlier days would never be sold.
            months_ahead: report.number(field("months_ahead"), months, i64::from(day > 1)..=11) as u8,
        },
        ((None, None), (Some(name), Some(weeks)), None) => {
            let weekday = report.choice(field("weekly"), Some(name), &[0, 1, 2, 3, 4, 5, 6], |day| WEEKDAYS[day]);
            let weekday = weekday.unwrap_or(0) as u8;
            let weeks_ahead = report.number(field("weeks_ahead"), weeks, i64::from(weekday > 0)..=51) as u8;
            ReleaseDay::Weekly { weekday, weeks_ahead }
        }
        ((None, None), (None, None), Some(days)) => {
            ReleaseDay::DaysAhead(report.number(field("days_ahead"), days, 0..=MAX_BOOK_AHEAD_DAYS - 2) as u16)
        }
        ((None, Some(months)), (None, None), None) => {
            ReleaseDay::MonthsAhead(report.number(field("months_ahead"), months, 1..=11) as u8)
        }
        _ => {
            report.add(
                at,
                "write monthly with months_ahead, weekly with weeks_ahead, or only days_ahead or months_ahead",
            );
            ReleaseDay::DaysAhead(0)
        }
    };
    let time = batch.at.as_deref().unwrap_or("00:00");
    Release {
        day,
        at_minute: minute_of_day(field("at"), time, false, report).unwrap_or(0),
        share_basis_points: report.optional(field("share_basis_points"), batch.share_basis_points, 1..=10_000),
    }
}
